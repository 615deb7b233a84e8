// The operations that the clients call.
//
// Operation n of client c is a pure function of (seed, c, n): its kind, key,
// value and pause do not depend on earlier events, so removing a fault does not
// change the workload. Exceptions:
// - A compare-and-set expects the tag of the key that was last returned to any
//   client, so that it often succeeds.
// - A `lock` transaction depends on the lock that the client holds.
// - If the load varies over time (LoadCurve), a pause depends on when it
//   begins.
// - After the load, writes spare every second key. Otherwise the liveness phase
//   would overwrite the evidence of lost writes before the final reads.
// A scenario may also list the operations explicitly (workload.script).
//
// The value of a put or compare-and-set starts with the id of the operation
// that writes it ("v902:"), so values are unique and a person can read a dump
// of a disk. A value that is a record of fields has the id in its field `id`.
// edge_cases.h has the keys and values that do not follow this scheme.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_OP_SOURCE_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_OP_SOURCE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/shard/placement.h"
#include "engine/wire/messages.h"
#include "sim/scenario/load_curve.h"
#include "sim/scenario/workload_spec.h"
#include "sim/systems/kv/workload/key_picker.h"
#include "sim/systems/kv/workload/merge_plan.h"
#include "sim/systems/kv/workload/txn_source.h"

namespace wringer::sim {

struct PlannedOp {
  OpId id;
  wire::OpKind kind = wire::OpKind::kGet;
  std::uint64_t key_number = 0;
  std::string key;
  std::string value;           // put, cas
  std::size_t value_size = 0;  // put, cas: see ScriptedOp::value
  bool is_record = false;      // put: `value` is an encoded record
  OpId expected_tag;           // cas
  // kQuery: if false, the query scans from `key` on. If true, it counts the
  // keys that begin with `key` without its last byte.
  bool is_count_query = false;
  bool descending = false;
  std::uint32_t row_limit = 0;      // maximum number of keys to return
  std::uint32_t keys_per_page = 0;  // keys examined per page of the result
  std::string color{};              // if set: only records of this color
  PlannedTxn txn{};                 // kTxn
  // Set for a put that changes a counter or a set. `value` then describes the
  // change, for the history.
  std::optional<MergePlan> merge{};
};

class OpSource {
 public:
  // `horizon`: see LoadCurve. `placement` limits the length of keys.
  OpSource(const WorkloadSpec& spec, std::uint64_t seed,
           Nanos horizon = LoadCurve::kForever,
           shard::Placement placement = shard::Placement::kRange);

  // True if the client has an operation `ordinal`; always true without a
  // script.
  bool HasOperation(std::uint32_t client, std::uint64_t ordinal) const;
  // Returns operation `ordinal` of `client`. Operations are numbered from 0,
  // clients from 1. REQUIRES: HasOperation().
  PlannedOp Make(std::uint32_t client, std::uint64_t ordinal,
                 bool after_load = false) const;
  // Operations for preloading and final reads. The caller must choose an `id`
  // that no client uses.
  PlannedOp MakePut(std::uint64_t key_number, OpId id) const;
  PlannedOp MakeGet(std::uint64_t key_number, OpId id) const;
  // Reads all accounts, if there are any.
  std::optional<PlannedOp> MakeAudit(OpId id) const;

  // How long the client waits before operation `ordinal`: the think time
  // (closed loop), the time since the previous arrival (open loop, Poisson), or
  // the time until a scripted operation is due, where `elapsed` is the time
  // since the load began.
  Nanos PauseBefore(std::uint32_t client, std::uint64_t ordinal,
                    Nanos elapsed) const;

  // For clients that can call several operations at once: whether operation
  // `ordinal` is called together with the one before it. REQUIRES: ordinal > 0,
  // and HasOperation().
  bool IsPipelinedWithPrevious(std::uint32_t client,
                               std::uint64_t ordinal) const;

  // From now on, drawn operations come at this rate, from all clients together,
  // and spare no keys (sim/harness/liveness/fair_world.h).
  void BeginFairLoad(std::uint32_t calls_per_second) {
    fair_load_pause_ = spec_.clients * kSecond / calls_per_second;
  }

  // Records that a client has seen `tag` as the version of the key.
  void RecordSeenVersion(std::uint64_t key_number, OpId tag);

  // Records when the client's next operation is due, on the client's clock. The
  // client may call the operation later, or never if the load ends first.
  void RecordDueTime(std::uint32_t client, Nanos at) {
    schedule_[client].push_back(at);
  }
  // The due times, indexed by client and ordinal. Index 0 is unused.
  const std::vector<std::vector<Nanos>>& schedule() const { return schedule_; }

  // Small, unique, and independent of what other clients do: operation n of
  // client c has the id (n * clients) + c.
  OpId IdOf(std::uint32_t client, std::uint64_t ordinal) const {
    return OpId(ordinal * spec_.clients + client);
  }
  std::uint64_t key_count() const { return keys_.count(); }
  std::string KeyName(std::uint64_t number) const;
  const WorkloadSpec& spec() const { return spec_; }

 private:
  ScriptKind DrawKind(RandomDraw* draw) const;
  PlannedOp MakeScripted(const ScriptedOp& scripted) const;
  RandomDraw ValueDrawOf(const ScriptedOp& scripted) const;
  void DrawValue(PlannedOp* op, RandomDraw* draw) const;
  // REQUIRES: `op` is a put or compare-and-set.
  void FillValue(std::size_t size, PlannedOp* op, RandomDraw* draw) const;
  std::string FillRecord(OpId id, std::size_t size, RandomDraw* draw) const;
  void ConfigureScan(PlannedOp* op) const;
  static void ConfigureMerge(PlannedOp* op);
  std::string FillValue(OpId id, std::size_t size, RandomDraw* draw) const;

  const WorkloadSpec spec_;
  std::uint64_t seed_;
  const shard::Placement placement_;
  TxnSource transactions_;
  KeyPicker keys_;
  std::uint32_t weight_total_ = 0;
  // True if the mix or the script has transactions.
  bool has_transactions_ = spec_.mix.has_transactions();
  // The script, by client and time; empty if operations are drawn.
  std::vector<std::vector<ScriptedOp>> scripts_;
  const LoadCurve curve_;
  Nanos fair_load_pause_ = 0;         // the mean, once the load is fair
  std::vector<OpId> last_seen_tags_;  // by key number
  std::vector<std::vector<Nanos>> schedule_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_OP_SOURCE_H_

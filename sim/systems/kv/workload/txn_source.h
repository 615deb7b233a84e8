// What the transactions of the workload do.
//
//   transfer  reads two accounts, and moves money from the first to the second
//             if the first has enough. One transfer in eight reads all accounts
//             instead, as a transaction or with a snapshot query. The sum of
//             all accounts never changes.
//   multi     reads two to four keys, and writes some of them, perhaps with a
//             time to live.
//   pair      reads two registers. Then it adds to one of them, or subtracts
//             from it if their sum is large enough. So the sum stays >= 0.
//   lock      takes a lock, unless another client has it; the client's next
//             `lock` writes to the resource that the lock protects. A lock
//             expires after 20 ms. Other clients check this with their own
//             clocks, so the holder may not notice that its lock has expired.
//             Therefore each holder gets a greater number (fencing token) than
//             the previous one, and the resource refuses a token that is less
//             than the last one it has seen.
//
// The rules about sums hold if transactions are serializable. The seed and the
// id of an operation determine the transaction (`lock` also depends on the lock
// that the client holds). So a scenario that lists its operations
// (`workload.script`) need not list their keys and amounts. The keys, such as
// "k12/account3", sort between the keys of the other operations, so that they
// are spread over all shards. Other operations never use them.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_TXN_SOURCE_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_TXN_SOURCE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/txn/batch.h"
#include "sim/scenario/workload_spec.h"

namespace wringer::sim {

// What a client knows of the lock that it has taken.
struct HeldLock {
  std::string resource;    // the key that it protects
  std::int64_t token = 0;  // greater than all earlier tokens
};

struct PlannedTxn {
  ScriptKind kind = ScriptKind::kTransfer;
  std::vector<std::string> keys{};
  std::int64_t amount = 0;       // transfer, pair; 0: only reads
  std::uint32_t write_mask = 0;  // multi: one bit for each key
  Nanos ttl = 0;                 // multi: of the values that it writes; 0: none
  // Set if the transaction reads all accounts: their expected sum.
  std::optional<std::int64_t> expected_sum{};
  bool by_query = false;  // reads all accounts with one snapshot query
  // For `lock`: if `token` is 0, the transaction takes the lock. Otherwise it
  // writes to `resource`.
  std::string resource{};
  std::int64_t token = 0;
  bool fencing = true;
  Nanos now = 0;        // by the clock of the client
  bool newest = false;  // see WorkloadSpec::newest
};

class TxnSource {
 public:
  // `spec` must outlive this object.
  TxnSource(const WorkloadSpec& spec, std::uint64_t seed)
      : spec_(spec), seed_(seed) {}

  // `after_load`: see op_source.h.
  PlannedTxn Make(ScriptKind kind, OpId id, bool after_load = false) const;
  PlannedTxn MakeAudit() const;
  // Completes a plan of the kind `lock`. `held`: the lock that the client
  // holds, or null.
  static void PlanLock(const HeldLock* held, Nanos now, PlannedTxn* planned);

  static bool IsTxnKey(Slice key) { return key.find('/') != Slice::npos; }

 private:
  // Key `i` of `count` keys of this kind.
  std::string KeyName(std::uint64_t i, std::uint64_t count, Slice kind) const;

  const WorkloadSpec& spec_;
  const std::uint64_t seed_;
};

// What the transaction writes, given what it has read.
std::vector<txn::Op> DecideWrites(const PlannedTxn& planned,
                                  const std::vector<txn::Version>& read,
                                  OpId id);

// Returns the lock that the transaction has taken; nullopt if it took none.
std::optional<HeldLock> LockTaken(const PlannedTxn& planned,
                                  const std::vector<txn::Op>& writes);

// The balance of an account or register; 100 if it was never written. For a
// lock or its resource: the last token. For `multi`: 0.
std::int64_t NumberIn(const PlannedTxn& planned, const txn::Version& version);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_TXN_SOURCE_H_

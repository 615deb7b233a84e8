// What the clients do: how many, on which keys, how fast, at which levels.
#ifndef WR_SIM_SCENARIO_WORKLOAD_SPEC_H_
#define WR_SIM_SCENARIO_WORKLOAD_SPEC_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/base/types.h"
#include "engine/txn/isolation.h"
#include "sim/scenario/values.h"

namespace wringer::sim {

// How keys are picked. "uniform": at random. "ascending": each operation uses
// the next key. "zipf 0.9": the probability of the i-th most popular key is
// proportional to i^-theta, here with theta = 0.9.
struct KeyDistribution {
  enum class Kind : std::uint8_t { kUniform, kAscending, kZipf };
  Kind kind = Kind::kUniform;
  std::uint32_t theta_millionths = 0;  // kZipf; below 10,000,000
  bool operator==(const KeyDistribution&) const = default;
};

struct KeysSpec {
  std::uint64_t count = 64;
  KeyDistribution pick;
  bool operator==(const KeysSpec&) const = default;
};

// Relative weights of the operations drawn.
struct MixSpec {
  std::uint32_t get = 50;
  std::uint32_t put = 50;
  std::uint32_t del = 0;   // written `delete`
  std::uint32_t cas = 0;   // not under a quorum model: no consensus per key
  std::uint32_t scan = 0;  // of many keys at once; not under a quorum model
  // Changes of counters and sets (sim/systems/kv/workload/merge_plan.h). They
  // need a design in which several regions accept writes.
  std::uint32_t merge = 0;
  // Transactions (sim/systems/kv/workload/txn_source.h). They use separate
  // keys.
  std::uint32_t transfer = 0;
  std::uint32_t multi = 0;
  std::uint32_t pair = 0;
  std::uint32_t lock = 0;
  // Operations on one set, counter, log, queue or mutex
  // (sim/harness/workloads/collection_client.h).
  std::uint32_t set = 0;
  std::uint32_t counter = 0;
  std::uint32_t log = 0;
  std::uint32_t queue = 0;
  std::uint32_t mutex = 0;  // written `lock`

  std::uint64_t total() const {
    return std::uint64_t{get} + put + del + cas + scan + merge + transfer +
           multi + pair + lock + set + counter + log + queue + mutex;
  }
  bool has_transactions() const { return transfer + multi + pair + lock > 0; }
  bool operator==(const MixSpec&) const = default;
};

// "closed": a client sends its next operation as soon as the last one returns.
// "closed 1ms..10ms": it first waits for a time drawn from this range (think
// time). "open 500/s": clients call at random times (a Poisson process) without
// waiting for responses, at this mean rate for all clients together.
struct PaceSpec {
  enum class Kind : std::uint8_t { kClosed, kOpen };
  Kind kind = Kind::kClosed;
  NanosRange think_time{5 * kMillisecond, 5 * kMillisecond};  // kClosed
  std::uint64_t per_second = 0;                               // kOpen; > 0
  bool operator==(const PaceSpec&) const = default;
};

// A change of the load: operations come faster or slower than the pace says.
struct LoadChange {
  Nanos at = 0;                          // since the load began
  Ppm load = 1'000'000;                  // 3'000'000: three times as many
  std::optional<Nanos> duration{};       // written `for`; unset: until the end
  std::optional<Nanos> every{};          // interval at which it repeats
  std::optional<std::uint32_t> times{};  // total count; unset: no limit
  bool operator==(const LoadChange&) const = default;
};

// A daily curve: the full load at noon, less at night.
struct DailyLoadSpec {
  Nanos length = 0;   // length of a simulated day; 0: no daily curve
  Ppm low = 200'000;  // load at midnight, when the run begins
  bool operator==(const DailyLoadSpec&) const = default;
};

// How durable a write must be before it is acknowledged. kDefault: as the model
// is configured. engine/wire/levels.h explains the other write and read levels.
struct WriteLevelSpec {
  enum class Kind : std::uint8_t {
    kDefault,
    kMem,
    kOs,
    kLocal,
    kCount,  // "k(2)": synced copies
    kQuorum,
    kAll,
    kAny,
  };
  Kind kind = Kind::kDefault;
  std::uint32_t copies = 0;  // kCount; > 0
  bool operator==(const WriteLevelSpec&) const = default;
};

// True if the level asks only for a copy in memory or in the page cache.
inline bool AllowsUnsyncedCopies(const WriteLevelSpec& level) {
  return level.kind == WriteLevelSpec::Kind::kMem ||
         level.kind == WriteLevelSpec::Kind::kOs;
}
// True if the level promises copies that are synced.
inline bool RequiresSyncedCopies(const WriteLevelSpec& level) {
  using Kind = WriteLevelSpec::Kind;
  return level.kind == Kind::kLocal || level.kind == Kind::kCount ||
         level.kind == Kind::kQuorum || level.kind == Kind::kAll;
}

struct ReadLevelSpec {
  enum class Kind : std::uint8_t {
    kLocal,
    kSession,
    kBounded,  // "bounded(100ms)"
    kLeader,
    kLease,
    kQuorum,
    kStrong,
  };
  Kind kind = Kind::kStrong;
  Nanos staleness = 0;  // kBounded; > 0
  bool operator==(const ReadLevelSpec&) const = default;
};

struct LevelsSpec {
  ReadLevelSpec read;
  WriteLevelSpec write;
  txn::Isolation isolation = txn::Isolation::kSerializable;
  bool operator==(const LevelsSpec&) const = default;
};

// Where a client first sends an operation that any replica may answer, such as
// a weak read. Other operations go to the leader.
enum class ClientRoute : std::uint8_t {
  kLeader,  // the last leader that the client learned of
  kSticky,  // one node per client, another after a timeout
  kRandom,  // a node drawn for each read
};

// How the clients reach the cluster.
enum class ClientPath : std::uint8_t {
  kLibrary,  // engine/client
  kResp,     // the Redis protocol, through a gateway in front of engine/client
};

enum class ScriptKind : std::uint8_t {
  kGet,
  kPut,
  kDelete,
  kCas,
  kScan,
  kMerge,
  kTransfer,
  kMulti,
  kPair,
  kLock,
};
inline bool IsTransaction(ScriptKind kind) {
  return kind >= ScriptKind::kTransfer;
}

// One operation of a script. A client sends its operations in order of `at`.
// With a closed pace it also waits until the previous operation has returned.
// Times are absolute, so removing an operation does not shift the others.
struct ScriptedOp {
  std::uint64_t id = 1;  // unique in the script; its value has prefix "v<id>:"
  std::uint32_t client = 1;
  Nanos at = 0;  // on the client's clock, from the start of the scenario
  ScriptKind kind = ScriptKind::kGet;
  // Less than keys.count. For a scan: the first key. Transactions and merges
  // choose keys by `id`.
  std::uint64_t key = 0;
  // put, cas: the size of the value in bytes; for a record, the size of its
  // text. A cas expects the version of the key that was last returned to any
  // client.
  std::uint64_t value = 16;
  bool operator==(const ScriptedOp&) const = default;
};

struct WorkloadSpec {
  std::uint32_t clients = 8;
  // This many clients, counted from the last, each stay with one node, even if
  // their requests to it fail. Unset: the swarm's choice, or none.
  std::optional<std::uint32_t> pinned_clients;
  KeysSpec keys;
  SizeRange values{16, 128};  // bytes
  // The shared workload pads its values to at most this many bytes, and that of
  // our database pads a few. Unset: the swarm's choice, or no padding.
  std::optional<std::uint64_t> max_value_size;
  // Keys and values are also empty, binary or as long as the system allows.
  bool edge_cases = false;
  bool records = false;  // puts write records of fields, not strings
  // Records have a field `color`. At this time a client creates an index on it;
  // 0: never. If not 0, half of the scans filter by color, even before the
  // index exists.
  Nanos index_at = 0;
  std::uint32_t accounts = 16;  // number of accounts that transfers use
  // If true, locks use fencing tokens: after a client has written to the locked
  // resource, the resource refuses writes from earlier holders of the lock.
  bool fencing = true;
  // If true, transactions write with an operation that exists only in the
  // newest format (engine/base/format.h), whenever it gives the same result.
  bool newest = false;
  // The time to live of the values that half of the `multi` transactions write.
  // 0: no value expires.
  Nanos ttl = 0;
  MixSpec mix;
  PaceSpec pace;
  std::vector<LoadChange> changes;  // changes of the pace
  DailyLoadSpec day;
  LevelsSpec levels;
  ClientRoute route = ClientRoute::kLeader;
  ClientPath through = ClientPath::kLibrary;
  Nanos timeout = 1 * kSecond;  // of one attempt
  std::uint32_t retries = 3;    // further attempts, same request id
  NanosRange backoff{10 * kMillisecond, 100 * kMillisecond};
  bool preload = false;     // write every key before t = 0
  bool final_reads = true;  // read every key after settling
  // A limit for all clients together; unset: they call until run.length.
  std::optional<std::uint64_t> operations;
  // If not empty: exactly these operations; mix, values and think time are
  // ignored.
  std::vector<ScriptedOp> script;
  // If not 0, the script was recorded from a run with this number of clients.
  // The number is needed to draw the same values to write as in that run.
  std::uint32_t script_of = 0;
  bool operator==(const WorkloadSpec&) const = default;

  // The clients that are not pinned. Availability is judged by their calls, so
  // the first client always is one of them.
  std::uint32_t unpinned_clients() const {
    if (clients == 0) return 0;
    return clients - std::min(pinned_clients.value_or(0), clients - 1);
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_WORKLOAD_SPEC_H_

// What a run must satisfy. Unset fields default to what the design guarantees.
#ifndef WR_SIM_SCENARIO_EXPECT_SPEC_H_
#define WR_SIM_SCENARIO_EXPECT_SPEC_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/run_context.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/txn/isolation.h"
#include "sim/scenario/signature.h"
#include "sim/scenario/values.h"

namespace wringer::sim {

enum class Consistency : std::uint8_t {
  kLinearizable,
  kRegular,   // a read sees the last completed or a concurrent write
  kEventual,  // reads return written values, and replicas converge
  kNone,
};

// Four guarantees about the order in which the operations of one client take
// effect (Terry et al., PDIS 1994).
struct SessionGuarantees {
  bool read_your_writes = false;
  bool monotonic_reads = false;
  bool monotonic_writes = false;
  bool writes_follow_reads = false;
  bool operator==(const SessionGuarantees&) const = default;
};

// The share of operations that must be answered in every time window.
struct AvailabilitySpec {
  std::optional<Ppm> min;       // unset: not judged
  std::optional<Nanos> window;  // unset: the whole load
  bool outside_faults = false;  // windows that touch a fault do not count
  bool operator==(const AvailabilitySpec&) const = default;
};

// Time limits for 50%, 99% and all of the successful operations.
struct LatencySpec {
  std::optional<Nanos> p50;
  std::optional<Nanos> p99;
  std::optional<Nanos> max;
  bool outside_faults = false;
  bool operator==(const LatencySpec&) const = default;
};

// Successful operations per second, required in every time window.
struct ThroughputSpec {
  std::optional<std::uint64_t> min;  // unset: not judged
  Nanos window = 1 * kSecond;
  bool outside_faults = false;
  bool operator==(const ThroughputSpec&) const = default;
};

// How far replicas may be behind during the load.
struct LagSpec {
  // In log entries, or in keys if the model has no log. Unset: not judged.
  std::optional<std::uint64_t> max;
  Nanos catch_up = 0;  // how long the lag may exceed `max` without a break
  bool outside_faults = false;
  bool operator==(const LagSpec&) const = default;
};

// When a system must serve, once it has had its recovery time. The built-in
// database derives this from its design instead.
enum class ServiceExpectation : std::uint8_t {
  kWithoutFaults,
  kWithMajority,  // also while a majority of the nodes is up and connected
  kAlways,        // while clients can reach any node that is up
};

struct ExpectSpec {
  std::optional<Consistency> consistency;
  std::optional<std::uint64_t> lost_acks;  // greatest number tolerated
  SessionGuarantees sessions;  // required in addition to `consistency`
  // The required isolation level; unset: workload.levels.isolation.
  std::optional<txn::Isolation> isolation;
  // A read may miss only writes that were acknowledged at most this long before
  // it was called.
  std::optional<Nanos> staleness;
  // A violation that the run must produce, e.g. "safety/lost-ack".
  std::optional<std::string> violation;
  // Violations that may occur besides; any other fails the run.
  std::vector<std::string> also;
  std::optional<Nanos> converges;  // time limit from the start of settling
  // If true, the cluster must serve again after the faults. If false, it may
  // stay unavailable after more faults than its design can survive.
  bool survives = true;
  // If true, the cluster must also recover under the scenario's own load,
  // unless it cannot carry that load without faults. If false, only an outage
  // that continues in a fair world is a violation
  // (sim/harness/liveness/fair_world.h).
  bool recovers_under_load = true;
  ServiceExpectation serves = ServiceExpectation::kWithoutFaults;
  // After the faults, every node must become ready again, and as many nodes
  // must serve clients as before.
  bool nodes_recover = true;
  bool queue_order = false;  // a queue is first in, first out
  // The names of the nodes without any one of which the system must serve at
  // the end (sim/harness/black_box/node_loss.cc). Unset: `serves` decides.
  std::optional<std::vector<std::string>> tolerates_loss_of;
  // Programs that may die of a signal such as SIGSEGV; "*" stands for all.
  std::vector<std::string> crashes;
  AvailabilitySpec availability;
  // The longest time in which clients may wait without a successful response.
  std::optional<Nanos> write_outage;
  std::optional<Nanos> read_outage;
  LatencySpec latency;
  ThroughputSpec throughput;
  LagSpec lag;
  std::optional<Ppm> disk_free;  // share of each disk that must stay free
  std::vector<Mark> marks;       // each must be reached
  bool operator==(const ExpectSpec&) const = default;
};

// Which runs judge a key of [expect].
enum class ExpectationClass : std::uint8_t {
  kGuarantee,  // every run
  kOutcome,    // runs that have only the written faults
  kCoverage,   // it must hold in at least one run
};

// The class of a key. REQUIRES: [expect] of some system has it.
ExpectationClass ClassOfExpectation(Slice key);

// The keys of [expect] whose values differ from the defaults, in the order of
// the reference.
std::vector<Slice> NonDefaultExpectKeys(const ExpectSpec& expect);

// The part of `expect` that holds under any faults. Its expected violation is
// permitted, but no longer required.
ExpectSpec GuaranteesOnly(const ExpectSpec& expect);

// How a failure was found, so that `wringer verify` can search in the same way.
struct FoundBy {
  bool fuzzed = false;  // otherwise the scenario ran as it is written
  bool beyond = false;  // --beyond
  std::string feature{};
  std::vector<std::string> settings{};  // of --set
  // The ids of the saved faults that did not fire in the failing run.
  std::vector<std::string> unfired_faults{};

  bool operator==(const FoundBy&) const = default;
};

// Describes the fixed bug that a scenario tests. If the bug's violation appears
// again but the design allows it, the run passes with a warning.
struct RegressionSpec {
  std::string violation;
  std::string found;     // "seed 0x5eed11, 1a2b3c4"
  std::string fixed_in;  // commit
  // The scenario files that have found the failure. See
  // sim/campaign/sweep/kept_failures.h.
  std::vector<std::string> scenarios{};
  // These are as in CapsuleSpec.
  std::optional<FoundBy> found_by{};
  std::uint64_t runs = 0;
  std::uint64_t failed_runs = 0;

  bool operator==(const RegressionSpec&) const = default;
};

// [known]: the failures that do not fail a sweep.
struct KnownFailuresSpec {
  std::string reason;
  std::optional<Ppm> max_rate;  // of the runs of each scenario
  std::vector<Signature> match;

  bool operator==(const KnownFailuresSpec&) const = default;
};

// The run from which a capsule was shrunk.
struct ShrunkFrom {
  std::uint64_t seed = 0;
  std::uint64_t faults = 0;  // without heals
  std::uint64_t operations = 0;
  bool complete = false;  // false: the budget ran out

  bool operator==(const ShrunkFrom&) const = default;
};

// A record of one failing run. `wringer replay` uses it to check that the
// repeated run is identical. The record does not change the run.
struct CapsuleSpec {
  std::uint32_t format = 1;
  std::string build;  // "0.1.0 (1a2b3c4 gcc 12.2.0)"
  // The number of rows in the timeline and in the script, to detect a truncated
  // file.
  std::optional<std::uint64_t> faults;
  std::optional<std::uint64_t> operations;
  std::string digest;  // of the whole run, 16 hex digits
  std::uint64_t events = 0;
  std::string violation;                 // "safety/lost-ack"
  std::string fingerprint;               // "7f3a9c"
  std::optional<Signature> signature{};  // unset before version 0.4
  std::optional<ShrunkFrom> shrunk_from{};
  // The scenario files that have shown the failure, as the user named them.
  std::vector<std::string> scenarios{};
  // If a sweep has found it: the runs of the scenario in which it is most
  // frequent, and how many of them showed it.
  std::uint64_t runs = 0;
  std::uint64_t failed_runs = 0;
  std::optional<FoundBy> found_by{};  // unset before version 0.5
  std::string summary;
  // When the violation was seen, in scenario time; 0: at the end of the run.
  Nanos at = 0;
  // The digest at some points of the run: "event-number.simulated-ns.digest".
  std::vector<std::string> checkpoints;
  bool operator==(const CapsuleSpec&) const = default;
};

// What the run of a capsule has used of its machine, if its nodes are
// programs of that machine.
struct HostSpec {
  std::string machine;
  std::vector<std::string> files;  // "HASH PATH"
  bool operator==(const HostSpec&) const = default;
};

// Read by `wringer compare` only. Values are TOML text, checked like --set.
struct MatrixSpec {
  struct Axis {
    std::string key;  // "storage.engine"
    std::vector<std::string> values;
    bool operator==(const Axis&) const = default;
  };
  // Settings with a name, which is a value of the axis kDesignAxis.
  struct Design {
    std::string name;
    std::vector<std::pair<std::string, std::string>> settings;
    bool operator==(const Design&) const = default;
  };
  static constexpr char kDesignAxis[] = "design";

  std::vector<Axis> axes;  // sorted by key
  std::vector<Design> designs;
  std::uint64_t seeds = 16;
  std::vector<std::pair<std::string, std::string>> baseline;  // sorted by key
  std::vector<std::string> where;  // like --where and --best of `compare`
  std::vector<std::string> best;
  bool operator==(const MatrixSpec&) const = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_EXPECT_SPEC_H_

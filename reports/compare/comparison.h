// A comparison of designs under equal conditions, as plain data. Every output
// of `wringer compare` is made from it.
//
// An axis is a scenario key that the comparison varies. A cell is one design: a
// combination of one value from each axis. All cells have runs of the same
// seeds, in the same order. So the n-th runs of two cells are a pair with the
// same workload and the same planned faults. Differences are computed pair by
// pair, so the influence of the seed cancels out.
#ifndef WR_REPORTS_COMPARE_COMPARISON_H_
#define WR_REPORTS_COMPARE_COMPARISON_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/compare/measures.h"

namespace wringer::reports {

enum class GuaranteeState : std::uint8_t {
  kUntested,  // the run does not show whether it holds
  kHolds,
  kViolated,
  kUndecided,
};

// The successful reads and writes during the load, in equal periods.
struct ThroughputTimeline {
  struct Fault {
    std::string text;  // "power-loss n1"
    std::int64_t from_ns = 0;
    std::int64_t to_ns = 0;  // at most the end of the load
    bool operator==(const Fault&) const = default;
  };
  std::int64_t period_ns = 0;
  std::vector<std::int64_t> reads{};  // successful, per second
  std::vector<std::int64_t> writes{};
  std::vector<Fault> faults{};  // those that had an effect
  bool operator==(const ThroughputTimeline&) const = default;
};

struct ComparedRun {
  std::uint64_t seed = 0;
  std::uint64_t digest = 0;
  MeasuredValues values{};
  std::array<GuaranteeState, kGuaranteeCount> guarantees{};  // by Guarantees()
  std::uint64_t faults_planned = 0;
  std::uint64_t faults_effective = 0;
  // Hash of which nodes every fault hit, and when. Differs between designs if
  // a fault aims at a role, such as the leader.
  std::uint64_t fault_targets_hash = 0;
  // A bug of the database or the simulator, unacceptable in any design: a
  // crash, a broken invariant, a cluster that stays stuck. Empty: none.
  std::string defect{};
  // Why the cluster did not recover after the last fault; empty if it did. This
  // is not a bug if the faults exceeded the design's tolerance.
  std::string dead{};
  // The first entry of the scenario's [expect], such as a guarantee or a
  // latency limit, that the run did not meet or could not measure; empty if
  // there is none.
  std::string unmet_expectation{};
  // The ids of the required steps that did not happen, separated by commas.
  std::string missed_steps{};
  // `unmet_expectation` could not be measured.
  bool expectation_unmeasured = false;
  // True if the load ended during a write outage, so its length is unknown.
  bool ends_in_outage = false;
  // True if all clients were waiting for writes for a while, so that nobody
  // tried whether reads were available.
  bool reads_blocked = false;
  // One bit for each kind of fault that fired.
  std::uint64_t fired_fault_kinds = 0;
  ThroughputTimeline timeline{};

  bool operator==(const ComparedRun&) const = default;
};

// A run of a design that shows a violation, as a scenario file.
struct SavedViolation {
  std::string title;    // "durability", or the defect
  std::string command;  // replays it
};

struct ComparedCell {
  std::string name;                 // "lsm, raft"
  std::vector<std::string> values;  // value on each axis, as TOML
  std::vector<std::string> labels;  // the same values, for display
  std::string command;              // repeats a run, without its seed
  // What the design allows and another one does not, even if no run showed it:
  // "may lose acknowledged writes after a power loss". May be empty.
  std::string risk{};
  bool may_lose_writes = false;  // that is part of `risk`
  // The two parts of `name`: "lsm" and "count 1000". `load` is empty if no axis
  // is a load.
  std::string design{};
  std::string load{};
  // With Comparison::curve_axis: the number on that axis, in its smallest unit,
  // and the rest of the name, which the cells of one curve share.
  std::int64_t position = 0;
  std::string curve{};
  std::vector<ComparedRun> runs;  // by seed
  // The same seeds with generated faults too; may be empty. They only show
  // whether the design is safe, and are not part of any figure.
  std::vector<ComparedRun> fuzzed_runs{};
  // By Guarantees(): the design keeps it under crashes, power losses, and
  // faults of the network and the clocks.
  std::array<bool, kGuaranteeCount> guarantees{};
  std::vector<SavedViolation> saved_violations{};

  // `runs`, and then `fuzzed_runs`.
  std::vector<const ComparedRun*> AllRuns() const;
};

// A condition that a design must meet in every run: "lost_acks==0",
// "write_p99<5ms", or the name of a guarantee.
struct Constraint {
  enum class Op : std::uint8_t { kEq, kNe, kLt, kLe, kGt, kGe };
  std::string text;
  bool is_default = false;  // the user did not write it
  bool is_guarantee = false;
  std::size_t guarantee = 0;
  Measure measure = Measure::kLostAcks;
  Op op = Op::kEq;
  std::int64_t value = 0;
};

struct Comparison {
  std::string version;  // "wringer 0.1.0 (1a2b3c4 gcc 12.2.0)"
  std::string path;     // of the scenario
  std::string title;
  std::string about;
  std::string command;            // makes this comparison again
  std::vector<std::string> axes;  // the scenario keys that are varied
  // The index of the axis with the most values among those that are numbers.
  std::optional<std::size_t> curve_axis;
  // For each cell, the expected cost of one year (yearly.h). Empty if not
  // requested.
  std::vector<std::string> years;
  // Workload, hardware, clocks and faults of all runs, as sentences.
  std::vector<std::string> tested;
  // The short form: "Faults: crash. Settings: ..."
  std::string conditions;
  std::vector<ComparedCell> cells;
  // Combinations that the scenario format refuses, with the reason.
  std::vector<std::string> left_out;
  std::size_t baseline = 0;
  std::vector<Constraint> needs;
  // Those of Guarantees() that the scenario writes in [expect].
  std::vector<std::size_t> written_guarantees;
  // False for a black box, whose guarantees only runs can show.
  bool knows_guarantees = false;
  // The measures to choose by, the most important first. Empty: no design is
  // recommended.
  std::vector<Measure> best;
};

// Parses `text` into `*need`. Returns an empty string, or what is wrong with
// the text.
std::string ParseConstraint(Slice text, Constraint* need);
// True if the run meets the condition. An untested guarantee counts as met, an
// undecided one does not. If the run has no value for the measure, only a
// condition on lost_acks is met: without acknowledged writes, none is lost.
bool MeetsConstraint(const ComparedRun& run, const Constraint& need);
// True if some run of the cell tested the condition.
bool WasTested(const ComparedCell& cell, const Constraint& need);
// Conditions on safety also apply to the fuzzed runs.
std::vector<const ComparedRun*> RunsThatJudge(const ComparedCell& cell,
                                              const Constraint& need);
// True if a run tested the condition and no run broke it.
bool MeetsConstraint(const ComparedCell& cell, const Constraint& need);
// True if no run violated the scenario's [expect], and at least one run has
// measured all of its entries.
bool MeetsExpectations(const ComparedCell& cell);
// The written guarantees that the design lacks, or has violated in any run.
std::vector<std::size_t> MissingGuarantees(const Comparison& comparison,
                                           const ComparedCell& cell);
// True if the cell meets all needs and [expect], and no run had a defect or
// ended with a cluster that did not recover.
bool IsEligible(const Comparison& comparison, const ComparedCell& cell);

// The number of all runs of `cell` in which `guarantee` has this `state`.
std::size_t CountRunsInState(const ComparedCell& cell, std::size_t guarantee,
                             GuaranteeState state);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_COMPARISON_H_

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
#include "reports/compare/yearly.h"

namespace wringer::reports {

enum class GuaranteeState : std::uint8_t {
  kUntested,  // the run does not show whether it holds
  kHolds,
  kViolated,
  kUndecided,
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
  std::uint64_t faults_hash = 0;
  // A bug of the database or the simulator, unacceptable in any design: a
  // crash, a broken invariant, a cluster that stays stuck. Empty: none.
  std::string defect{};
  // Why the cluster did not recover after the last fault; empty if it did. This
  // is not a bug if the faults exceeded the design's tolerance.
  std::string dead{};
  // The first entry of the scenario's [expect], such as a guarantee or a
  // latency limit, that the run did not meet or could not measure; empty if
  // there is none.
  std::string unmet{};
  // The ids of the required steps that did not happen, separated by commas.
  std::string missed_steps{};
  bool unmeasured = false;  // `unmet` could not be measured
  // True if the longest write outage lasted until a client's timeout. The
  // cluster may have recovered earlier.
  bool client_decides = false;
  // True if the load ended during a write outage, so its length is unknown.
  bool ends_in_outage = false;
  // True if no read was issued during most of the longest write outage, because
  // all clients were waiting. The figures for reads then omit that time.
  bool reads_blocked = false;
  std::uint64_t kinds_fired = 0;  // one bit for each kind of fault that fired
  std::uint64_t kinds_at_leader = 0;  // those of them that hit a leader
};

struct ComparedCell {
  std::string name;                 // "lsm, raft"
  std::vector<std::string> values;  // value on each axis, as TOML
  std::vector<std::string> labels;  // the same values, for display
  std::string command;              // repeats a run, without its seed
  // What the design allows, even if no run showed it: for example "may lose
  // acknowledged writes after a power loss". Empty if there is no such risk.
  std::string risk{};
  // One bit for each cause (mostly a class of faults) for which the design may
  // lose acknowledged writes.
  std::uint32_t loses = 0;
  // An operator's command may make it lose writes. This is no bit of `loses`,
  // because downtime can outweigh it (risk_ranks.h).
  bool operator_may_lose = false;
  // For each weakness, such as late syncs or downtime: the number of designs
  // that are better in this respect.
  std::vector<std::uint32_t> risk_ranks{};
  // Parts of `name`, if some axis is a load: "lsm" and "count 1000".
  std::string design{};
  std::string load{};
  std::vector<ComparedRun> runs;  // by seed
  std::optional<Year> year{};     // if rates were given, and the runs allow it
};

// A condition that a design must meet in every run: "lost_acks==0",
// "write_p99<5ms", or the name of a guarantee.
struct Need {
  enum class Op : std::uint8_t { kEq, kNe, kLt, kLe, kGt, kGe };
  std::string text;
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
  // Indexes of the axes that are loads or other conditions, not design choices.
  std::vector<std::size_t> loads;
  // For each cell, the expected cost of one year (yearly.h). Empty if not
  // requested.
  std::vector<std::string> years;
  // Workload, hardware, clocks and faults of all runs, as sentences.
  std::vector<std::string> tested;
  std::string not_tried;  // common faults that no run had: "a crash, ..."
  std::vector<ComparedCell> cells;
  // Combinations that the scenario format refuses, with the reason.
  std::vector<std::string> left_out;
  std::size_t baseline = 0;
  std::vector<Need> needs;
  std::vector<Measure> best;  // measures to choose by, the most important first
  // An axis that is a timeout, if no run had a pause or a slow disk to test it.
  std::string untested_timeout;
};

// Parses `text` into `*need`. Returns an empty string, or what is wrong with
// the text.
std::string ParseNeed(Slice text, Need* need);
// True if the run meets the condition. An untested guarantee counts as met, an
// undecided one does not. If the run has no value for the measure, only a
// condition on lost_acks is met: without acknowledged writes, none is lost.
bool Meets(const ComparedRun& run, const Need& need);
// True if some run of the cell tested the condition.
bool Tested(const ComparedCell& cell, const Need& need);
// True if a run tested the condition and no run broke it.
bool Meets(const ComparedCell& cell, const Need& need);
// Returns the first limit that the cell misses: "[expect]", or a need such as
// "write_p99<5ms". Empty if there is none. Guarantees and "lost_acks==0" do not
// count here, because the user selects these conditions on the HTML page.
std::string MissedLimit(const Comparison& comparison, const ComparedCell& cell);
// True if the cell meets all needs, and no run had a defect, ended with a
// cluster that did not recover, or violated the scenario's [expect]. Also, at
// least one run must have measured all entries of [expect].
bool Eligible(const Comparison& comparison, const ComparedCell& cell);
// True if `a` is safer than `b`: the causes in `a.loses` are a strict subset of
// `b.loses`. If the causes are equal, `a` must be better in one of the
// `risk_ranks`, and worse in none.
bool IsSafer(const ComparedCell& a, const ComparedCell& b);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_COMPARISON_H_

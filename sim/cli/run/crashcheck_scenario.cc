// wringer crashcheck SCENARIO: runs the scenario many times, each time with one
// additional power loss.
//
// A crash point is a moment at which the disk of a replica has changed: a write
// or a sync returned, or the name or size of a file changed. If the power fails
// at this moment, each unsynced change may survive or be lost. Every
// combination that the file system allows is one state, and each run tries one
// state. The replica then recovers while the load continues, and the run is
// judged like any other.
//
// The power loss is an ordinary fault of the scenario (`power-loss` with
// `state`), so a failing run can be replayed and shrunk like any other. The
// scenario's timing and availability expectations are ignored, because they
// were written without this power loss. Safety must hold, and the cluster must
// recover.
//
// At most half of the runs try one state per crash point: the state that loses
// the most data. At most a quarter cut the power again during the recovery from
// such a crash. The other runs try further states of these points. If there are
// more points or states than runs, the runs are spread evenly over them.
#include <unistd.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_writer.h"
#include "sim/triage/worker_pool.h"
#include "sim/cli/commands.h"
#include "sim/explain/finding.h"
#include "sim/cli/investigate.h"
#include "sim/cli/load.h"
#include "sim/triage/execute.h"
#include "sim/cli/terminal.h"
#include "sim/explain/report/print_run.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/harness/run.h"
#include "sim/verdict/judge.h"
#include "sim/world/disk/crash_states.h"

namespace wringer::cli {
namespace {

using reports::Color;
using reports::Style;

constexpr std::uint64_t kNever = std::numeric_limits<std::uint64_t>::max();
// States with greater numbers lose more data. A number that is too large
// selects the last state.
constexpr std::uint64_t kLastCrashState = sim::kMaxCrashStates;
constexpr Nanos kDownFor = 20 * kMillisecond;
constexpr Slice kCrashId = "crashcheck";
constexpr Slice kSecondCrashId = "crashcheck-again";

// A power loss of `node` after the n-th change of its disk.
struct CrashCase {
  NodeId node;
  std::uint64_t change = 0;               // n; the first change is 1
  std::uint64_t state = kLastCrashState;  // see FaultSpec::state
};

sim::FaultSpec PowerLoss(const CrashCase& at, Slice id = kCrashId) {
  sim::FaultSpec fault;
  fault.id = std::string(id);
  fault.trigger.kind = sim::FaultTrigger::Kind::kEvent;
  fault.trigger.event = sim::FaultEvent::kDiskChange;
  fault.trigger.node = sim::Target::Node(at.node);
  fault.trigger.count = at.change;
  fault.kind = sim::FaultKind::kPowerLoss;
  fault.nodes = {sim::Target::Node(at.node)};
  fault.duration = NanosRange{kDownFor, kDownFor};
  fault.state = at.state;
  return fault;
}

struct Trial {
  sim::Scenario scenario;
  sim::RunResult result;
  sim::Verdict verdict;
  std::int64_t real_ns = 0;

  sim::JudgedRun judged() const { return {scenario, result, verdict}; }
};

// True if the second power loss hit `node` while it was still recovering from
// the first, that is, before it had a role again.
bool HitsRecovery(const sim::RunResult& result, NodeId node) {
  const sim::LedgerEntry& first = *result.ledger.Find(kCrashId);
  const sim::LedgerEntry& second = *result.ledger.Find(kSecondCrashId);
  if (!second.fired) return false;
  const std::string name = NodeName(node);
  for (const reports::NodeEvent& event : result.history.node_events()) {
    if (event.kind >= reports::NodeEventKind::kLeader &&
        event.ns > first.fired_at && event.ns <= second.fired_at &&
        result.history.name(event.node) == name) {
      return false;
    }
  }
  return true;
}

struct CrashCounts {
  std::uint64_t changes = 0;          // of all disks, in a run without a crash
  std::uint64_t points = 0;           // changes after which the power failed
  std::uint64_t recovery_points = 0;  // like `points`, but during a recovery
  std::uint64_t states = 0;           // runs with different digests
  std::uint64_t untried = 0;          // further states of these points
  std::uint64_t runs = 0;             // with a power loss
  std::uint64_t undecided = 0;        // runs without a verdict
  std::string undecided_because;      // the reason for the first such run
  std::vector<Mutant> unreached;      // planted bugs that no run executed

  // True if the runs tested enough for "no violation" to count as a pass.
  bool conclusive() const { return undecided < runs && unreached.empty(); }
};

// At most `most` evenly spaced numbers below `count`.
std::vector<std::uint64_t> Spread(std::uint64_t count, std::uint64_t most) {
  const std::uint64_t chosen = std::min(count, most);
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t i = 0; i < chosen; ++i) {
    numbers.push_back(i * count / chosen);
  }
  return numbers;
}

class CrashSweep {
 public:
  CrashSweep(const CommonOptions& common, const CrashcheckOptions& options,
             const sim::Scenario& scenario, std::uint64_t seed)
      : options_(options), scenario_(scenario), seed_(seed), status_(common) {
    scenario_.expect = sim::GuaranteesOnly(scenario.expect);
    scenario_.expect.staleness.reset();
    WarnOfDropped(sim::StatedKeys(scenario.expect), scenario_.expect,
                  "crashcheck does not judge");
    counts_.unreached = scenario_.mutants;
  }

  // Returns after the first run that fails.
  absl::Status Run() {
    WR_RETURN_IF_ERROR(CountChanges());
    std::vector<CrashCase> points;
    for (const std::uint64_t i :
         Spread(counts_.changes, (options_.runs + 1) / 2)) {
      points.push_back(CaseOf(i));
    }
    WR_RETURN_IF_ERROR(TryAll(points));
    WR_RETURN_IF_ERROR(TryRecoveries(points));
    std::vector<CrashCase> sample;
    for (const std::uint64_t i : Spread(
             more_.size(), options_.runs - points.size() - second_crashes_)) {
      sample.push_back(more_[i]);
    }
    counts_.untried = more_.size() - sample.size();
    return TryAll(sample);
  }

  const CrashCounts& counts() const { return counts_; }
  // The run that failed, or nullopt.
  const std::optional<Trial>& failed() const { return failed_; }

 private:
  absl::StatusOr<Trial> RunWith(const std::vector<sim::FaultSpec>& faults) {
    Trial run;
    run.scenario = scenario_;
    std::vector<sim::FaultSpec>& timeline = run.scenario.faults.timeline;
    timeline.insert(timeline.end(), faults.begin(), faults.end());
    sim::RunOptions options;
    options.seed = seed_;
    options.stacks = &stacks_;
    const std::int64_t began = sim::HostNanos();
    KeepWallLimit(run.scenario, &options);
    absl::StatusOr<sim::RunResult> result = sim::Run(run.scenario, options);
    EndWallLimit();
    if (!result.ok()) return result.status();
    run.result = *std::move(result);
    run.verdict = Judge(run.scenario, run.result);
    run.real_ns = sim::HostNanos() - began;
    for (const auto& [mutant, reached] : run.result.mutants) {
      if (reached > 0) std::erase(counts_.unreached, mutant);
    }
    return run;
  }

  // Counts the changes of each disk in a run without a power loss. Adds one
  // fault per disk, whose trigger counts the changes but never fires.
  absl::Status CountChanges() {
    std::vector<sim::FaultSpec> probes;
    for (std::uint32_t i = 1; i <= scenario_.cluster.nodes; ++i) {
      probes.push_back(PowerLoss({.node = NodeId{i}, .change = kNever}));
      absl::StrAppend(&probes.back().id, "-", i);
    }
    WR_ASSIGN_OR_RETURN(const Trial run, RunWith(probes));
    if (run.verdict.failing() != nullptr) {
      WR_ASSIGN_OR_RETURN(failed_, RunWith({}));
      return absl::OkStatus();
    }
    for (const sim::FaultSpec& probe : probes) {
      changes_.push_back(run.result.ledger.Find(probe.id)->occurred);
      counts_.changes += changes_.back();
    }
    return absl::OkStatus();
  }

  // The crash point after the change number `change`, counted from 0 over all
  // disks. REQUIRES: change < counts_.changes.
  CrashCase CaseOf(std::uint64_t change) const {
    std::uint32_t node = 0;
    for (; change >= changes_[node]; ++node) change -= changes_[node];
    return {.node = NodeId{node + 1}, .change = change + 1};
  }

  absl::Status TryAll(const std::vector<CrashCase>& cases) {
    for (const CrashCase& next : cases) {
      if (failed_) break;
      WR_RETURN_IF_ERROR(Try(next));
    }
    status_.Clear();
    return absl::OkStatus();
  }

  // Cuts the power a second time, during recovery. The delay of the second cut
  // is counted in disk changes. Each run takes the next crash point, and a
  // delay that is greater by 1 than in the previous run. If a cut comes after
  // the recovery has ended, the delay restarts at 1. So a few runs reach every
  // part of a recovery. Each new pass over the points starts with a longer
  // delay.
  absl::Status TryRecoveries(const std::vector<CrashCase>& points) {
    const std::uint64_t most = options_.runs / 4;
    std::uint64_t longest = 1;  // changes of the longest recovery so far
    for (std::uint64_t pass = 1; pass <= longest; ++pass) {
      std::uint64_t change = pass;
      for (const std::uint64_t i :
           Spread(points.size(), most - second_crashes_)) {
        if (failed_) return absl::OkStatus();
        WR_ASSIGN_OR_RETURN(const bool recovering, TryAgain(points[i], change));
        longest = std::max(longest, recovering ? change + 1 : change);
        change = recovering ? change + 1 : 1;
      }
    }
    return absl::OkStatus();
  }

  // Cuts the power at `first`, and again `changes` disk changes later. Returns
  // whether the replica was still recovering.
  absl::StatusOr<bool> TryAgain(const CrashCase& first, std::uint64_t changes) {
    ++second_crashes_;
    CrashCase second = first;
    second.change += changes;
    WR_ASSIGN_OR_RETURN(
        Trial run,
        RunWith({PowerLoss(first), PowerLoss(second, kSecondCrashId)}));
    const bool recovering = HitsRecovery(run.result, first.node);
    if (recovering) ++counts_.recovery_points;
    Note(std::move(run));
    return recovering;
  }

  absl::Status Try(const CrashCase& at) {
    WR_ASSIGN_OR_RETURN(Trial run, RunWith({PowerLoss(at)}));
    const sim::LedgerEntry& crash = *run.result.ledger.Find(kCrashId);
    const std::uint64_t states = crash.effect.crash_states;
    if (at.state == kLastCrashState && states > 0) {
      ++counts_.points;
      for (std::uint64_t state = 1; state < states; ++state) {
        more_.push_back({.node = at.node, .change = at.change, .state = state});
      }
    }
    Note(std::move(run));
    return absl::OkStatus();
  }

  void Note(Trial run) {
    if (digests_.insert(run.result.digest).second) ++counts_.states;
    ++counts_.runs;
    if (run.verdict.undecided() && ++counts_.undecided == 1) {
      counts_.undecided_because = WhyUndecided(run.judged());
    }
    if (run.verdict.failing() != nullptr) failed_ = std::move(run);
    if (!status_.Due()) return;
    status_.Show(absl::StrCat(sim::Plural(counts_.points, "crash point"), ", ",
                              sim::Plural(counts_.states, "distinct state")));
  }

  const CrashcheckOptions& options_;
  sim::Scenario scenario_;
  const std::uint64_t seed_;
  StatusLine status_;
  fiber::StackReserve stacks_;
  std::vector<std::uint64_t> changes_;  // number of changes per disk
  std::vector<CrashCase> more_;         // further states of the crash points
  std::uint64_t second_crashes_ = 0;    // runs with a second power loss
  absl::flat_hash_set<std::uint64_t> digests_;
  CrashCounts counts_;
  std::optional<Trial> failed_;
};

std::string CountLine(const CrashCounts& counts, bool failed) {
  return absl::StrCat(sim::Plural(counts.points, "crash point"), ", ",
                      sim::Plural(counts.states, "distinct state"), ", ",
                      failed ? "1 violation" : "0 violations");
}

// Says what was not tried or not decided.
std::string ScopeLines(const CrashCounts& counts) {
  std::string text;
  if (counts.recovery_points > 0) {
    absl::StrAppend(&text, "       ",
                    sim::Plural(counts.recovery_points, "more crash point"),
                    " during recovery\n");
  }
  if (counts.points < counts.changes) {
    absl::StrAppend(&text, "       sampled: the disks changed ",
                    sim::Plural(counts.changes, "time"), "\n");
  }
  if (counts.untried > 0) {
    absl::StrAppend(
        &text, "       not tried: ", sim::Plural(counts.untried, "more state"),
        " at these crash points; --runs raises the limit\n");
  }
  if (counts.undecided > 0) {
    absl::StrAppend(&text,
                    "       inconclusive: ", sim::CountText(counts.undecided),
                    " of ", sim::Plural(counts.runs, "run"), "; ",
                    counts.undecided_because, "\n");
  }
  for (const Mutant mutant : counts.unreached) {
    absl::StrAppend(&text, "       the planted bug was never executed: ",
                    Info(mutant).name, "\n");
  }
  return text;
}

std::string SweepJson(const CrashcheckOptions& options, std::uint64_t seed,
                      const CrashCounts& counts,
                      const std::optional<Trial>& failed,
                      const std::string& replay) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-crashcheck-1");
  json.Field("scenario", options.scenario);
  json.Field("seed", sim::SeedText(seed));
  json.Field("passed", !failed && counts.conclusive());
  json.Field("disk_changes", counts.changes);
  json.Field("crash_points", counts.points);
  json.Field("recovery_crash_points", counts.recovery_points);
  json.Field("distinct_states", counts.states);
  json.Field("untried_states", counts.untried);
  json.Field("inconclusive_runs", counts.undecided);
  json.Key("unreached_mutants").Array();
  for (const Mutant mutant : counts.unreached) json.String(Info(mutant).name);
  json.End();
  json.Key("violations").Array();
  if (failed) {
    const sim::Violation& violation = *failed->verdict.failing();
    json.Object().Field("id", violation.id);
    json.Field("what", SummaryOf(failed->judged(), violation));
    json.Field("repeat", replay).End();
  }
  json.End().End();
  return out + "\n";
}

}  // namespace

int CrashcheckScenario(const CommonOptions& common,
                       const CrashcheckOptions& options) {
  const auto scenario =
      LoadOrPrintError(common, options.scenario, options.settings);
  if (!scenario) return sim::kUsage;
  if (scenario->expect.violation) {
    return PrintError("this scenario expects a violation",
                      "crashcheck requires a scenario that passes");
  }
  if (options.runs == 0) return PrintError("--runs must be at least 1");
  const std::uint64_t seed = ChooseSeed(options.seed, *scenario);
  const Style style = StyleFor(common, STDOUT_FILENO);
  if (!common.json && !common.quiet) {
    OutHead(common, options.scenario, seed);
  }
  CrashSweep sweep(common, options, *scenario, seed);
  const absl::Status status = sweep.Run();
  if (!status.ok()) return PrintError(status.message());
  const std::optional<Trial>& failed = sweep.failed();
  std::string replay;
  std::string saved;
  if (failed) {
    const sim::JudgedRun run{failed->scenario, failed->result, failed->verdict};
    const absl::Status kept =
        KeepRun(common, run, Investigate(run), style, &replay, &saved);
    if (!kept.ok()) Err(absl::StrCat("warning: ", kept.message(), "\n"));
  }
  const int code = failed                        ? sim::kFinding
                   : sweep.counts().conclusive() ? sim::kHeld
                                                 : sim::kInconclusive;
  if (common.json) {
    Out(SweepJson(options, seed, sweep.counts(), failed, replay));
    return code;
  }
  if (!failed) {
    if (common.quiet) return code;
    Out(absl::StrCat(code == sim::kHeld
                         ? style.Paint(Color::kGood, "PASS")
                         : style.Paint(Color::kWarn, "INCONCLUSIVE"),
                     "   ", CountLine(sweep.counts(), false), "\n",
                     ScopeLines(sweep.counts())));
    return code;
  }
  const sim::PrintedRun printed{failed->scenario, failed->result,
                                failed->verdict,  options.scenario,
                                replay,           failed->real_ns,
                                /*ledger=*/true,  false};
  Out(absl::StrCat(sweep.counts().points == 0
                       ? "The scenario fails without a power loss.\n"
                       : CountLine(sweep.counts(), true) + "\n",
                   "\n", sim::RunText(printed, style), saved,
                   sim::RunEnding(printed, style)));
  return sim::kFinding;
}

}  // namespace wringer::cli

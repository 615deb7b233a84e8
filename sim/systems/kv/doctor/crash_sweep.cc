#include "sim/systems/kv/doctor/crash_sweep.h"

#include <algorithm>
#include <limits>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/fiber/stack_pool.h"
#include "sim/explain/verdict_messages.h"
#include "sim/world/disk/crash_states.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kNoChange = std::numeric_limits<std::uint64_t>::max();
// States with greater numbers lose more data. A number that is too large
// selects the last state.
constexpr std::uint64_t kLastCrashState = kMaxCrashStates;
constexpr Nanos kDowntime = 20 * kMillisecond;
constexpr Slice kCrashId = "crashcheck";
constexpr Slice kSecondCrashId = "crashcheck-again";

// A power loss of `node` after the n-th change of its disk.
struct CrashCase {
  NodeId node;
  std::uint64_t change = 0;               // n; the first change is 1
  std::uint64_t state = kLastCrashState;  // see FaultSpec::state
};

FaultSpec PowerLoss(const CrashCase& at, Slice id = kCrashId) {
  FaultSpec fault;
  fault.id = std::string(id);
  fault.trigger.kind = FaultTrigger::Kind::kEvent;
  fault.trigger.event = FaultEvent::kDiskChange;
  fault.trigger.node = Target::Node(at.node);
  fault.trigger.count = at.change;
  fault.kind = FaultKind::kPowerLoss;
  fault.nodes = {Target::Node(at.node)};
  fault.duration = NanosRange{kDowntime, kDowntime};
  fault.state = at.state;
  return fault;
}

// True if the second power loss hit `node` while it was still recovering from
// the first, that is, before it had a role again.
bool HitsRecovery(const RunResult& result, NodeId node) {
  const LedgerEntry& first = *result.ledger.Find(kCrashId);
  const LedgerEntry& second = *result.ledger.Find(kSecondCrashId);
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

// At most `most` evenly spaced numbers below `count`.
std::vector<std::uint64_t> EvenlySpaced(std::uint64_t count,
                                        std::uint64_t most) {
  const std::uint64_t chosen = std::min(count, most);
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t i = 0; i < chosen; ++i) {
    numbers.push_back(i * count / chosen);
  }
  return numbers;
}

class CrashSweep {
 public:
  CrashSweep(const Scenario& scenario, const CrashSweepOptions& options)
      : options_(options), scenario_(scenario) {
    counts_.unreached_mutants = scenario_.mutants;
  }

  // Returns after the first run that fails.
  absl::Status Run() {
    WR_RETURN_IF_ERROR(CountChanges());
    std::vector<CrashCase> points;
    for (const std::uint64_t i :
         EvenlySpaced(counts_.disk_changes, (options_.runs + 1) / 2)) {
      points.push_back(CaseOf(i));
    }
    WR_RETURN_IF_ERROR(TryAll(points));
    WR_RETURN_IF_ERROR(TryRecoveries(points));
    std::vector<CrashCase> sample;
    for (const std::uint64_t i :
         EvenlySpaced(remaining_cases_.size(),
                      options_.runs - points.size() - second_crashes_)) {
      sample.push_back(remaining_cases_[i]);
    }
    counts_.untried_states = remaining_cases_.size() - sample.size();
    return TryAll(sample);
  }

  const CrashCounts& counts() const { return counts_; }
  // The run that failed, or nullopt.
  const std::optional<FinishedRun>& failed() const { return failed_; }

 private:
  absl::StatusOr<FinishedRun> RunWith(const std::vector<FaultSpec>& faults) {
    Scenario scenario = scenario_;
    std::vector<FaultSpec>& timeline = scenario.faults.timeline;
    timeline.insert(timeline.end(), faults.begin(), faults.end());
    RunOptions options;
    options.seed = options_.seed;
    options.stack_cache = &stacks_;
    WR_ASSIGN_OR_RETURN(FinishedRun run, RunOnce(std::move(scenario), options));
    for (const auto& [mutant, reached] : run.result.mutants) {
      if (reached > 0) std::erase(counts_.unreached_mutants, mutant);
    }
    return run;
  }

  // Counts the changes of each disk in a run without a power loss. Adds one
  // fault per disk, whose trigger counts the changes but never fires.
  absl::Status CountChanges() {
    std::vector<FaultSpec> probes;
    for (std::uint32_t i = 1; i <= scenario_.cluster.nodes; ++i) {
      probes.push_back(PowerLoss({.node = NodeId{i}, .change = kNoChange}));
      absl::StrAppend(&probes.back().id, "-", i);
    }
    WR_ASSIGN_OR_RETURN(const FinishedRun run, RunWith(probes));
    if (run.verdict.failing_violation() != nullptr) {
      WR_ASSIGN_OR_RETURN(failed_, RunWith({}));
      return absl::OkStatus();
    }
    for (const FaultSpec& probe : probes) {
      changes_.push_back(run.result.ledger.Find(probe.id)->trigger_count);
      counts_.disk_changes += changes_.back();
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
           EvenlySpaced(points.size(), most - second_crashes_)) {
        if (failed_) return absl::OkStatus();
        WR_ASSIGN_OR_RETURN(const bool recovering,
                            TrySecondCrash(points[i], change));
        longest = std::max(longest, recovering ? change + 1 : change);
        change = recovering ? change + 1 : 1;
      }
    }
    return absl::OkStatus();
  }

  // Cuts the power at `first`, and again `changes` disk changes later. Returns
  // whether the replica was still recovering.
  absl::StatusOr<bool> TrySecondCrash(const CrashCase& first,
                                      std::uint64_t changes) {
    ++second_crashes_;
    CrashCase second = first;
    second.change += changes;
    WR_ASSIGN_OR_RETURN(
        FinishedRun run,
        RunWith({PowerLoss(first), PowerLoss(second, kSecondCrashId)}));
    const bool recovering = HitsRecovery(run.result, first.node);
    if (recovering) ++counts_.recovery_points;
    Note(std::move(run));
    return recovering;
  }

  absl::Status Try(const CrashCase& at) {
    WR_ASSIGN_OR_RETURN(FinishedRun run, RunWith({PowerLoss(at)}));
    const LedgerEntry& crash = *run.result.ledger.Find(kCrashId);
    const std::uint64_t states = crash.effect.crash_states;
    if (at.state == kLastCrashState && states > 0) {
      ++counts_.crash_points;
      for (std::uint64_t state = 1; state < states; ++state) {
        remaining_cases_.push_back(
            {.node = at.node, .change = at.change, .state = state});
      }
    }
    Note(std::move(run));
    return absl::OkStatus();
  }

  void Note(FinishedRun run) {
    if (digests_.insert(run.result.digest).second) ++counts_.distinct_states;
    ++counts_.runs;
    if (run.verdict.undecided() && ++counts_.undecided_runs == 1) {
      counts_.undecided_reason = WhyUndecided(run.judged());
    }
    if (run.verdict.failing_violation() != nullptr) failed_ = std::move(run);
    options_.on_run(counts_);
  }

  const CrashSweepOptions& options_;
  const Scenario& scenario_;
  fiber::StackSlabCache stacks_;
  std::vector<std::uint64_t> changes_;  // number of changes per disk
  // Further states of the crash points.
  std::vector<CrashCase> remaining_cases_;
  std::uint64_t second_crashes_ = 0;  // runs with a second power loss
  absl::flat_hash_set<std::uint64_t> digests_;
  CrashCounts counts_;
  std::optional<FinishedRun> failed_;
};

}  // namespace

absl::StatusOr<CrashSweepResult> SweepCrashPoints(
    const Scenario& scenario, const CrashSweepOptions& options) {
  CrashSweep sweep(scenario, options);
  WR_RETURN_IF_ERROR(sweep.Run());
  return CrashSweepResult{sweep.counts(), sweep.failed()};
}

}  // namespace wringer::sim

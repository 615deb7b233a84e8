#include "sim/harness/liveness/experiments.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "sim/harness/liveness/control_run.h"
#include "sim/harness/liveness/fault_rerun.h"
#include "sim/harness/liveness/halts.h"
#include "sim/harness/liveness/hidden_hangs.h"
#include "sim/harness/liveness/outage_facts.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {
namespace {

// Every outage without a waiver gets a rerun in a fair world. Of those with
// one, which most runs have, only the longest do.
constexpr int kMaxWaivedFairReruns = 2;

Nanos FairWorldStartTime(const TestedOutage* outage) {
  return std::min(
      InterventionTime(outage->suspicion()),
      outage->suspicion().time.to_ns - RunLoop::kDefaultPollInterval);
}

bool SeemsWaived(const TestedOutage* outage) {
  return outage->suspicion().waiver.has_value();
}

// Makes one rerun for all `outages`. If it is stuck, only the outage of that
// stream gets the result. Returns whether it is.
bool IsStuckInFairWorld(Nanos at, const std::vector<TestedOutage*>& outages,
                        const RerunInputs& inputs, RunResult* result) {
  std::set<Stream> streams;
  for (const TestedOutage* outage : outages)
    streams.insert(outage->suspicion().stream);
  Runner rerun(&inputs.scenario, &inputs.options, &inputs.plan);
  const FairRerun fair =
      rerun.RunInFairWorld(at, streams).value_or(FairRerun{});
  NoteWallLimit(rerun.result(), result);
  if (fair.result != FairRerun::kStuck) {
    for (TestedOutage* outage : outages) outage->fair = fair;
    return false;
  }
  const auto same = absl::c_find_if(outages, [&](const TestedOutage* outage) {
    return WithWritesMerged(outage->suspicion().stream) ==
           WithWritesMerged(fair.stream);
  });
  (same != outages.end() ? *same : outages.front())->fair = fair;
  return true;
}

// Outages that begin together share a rerun. Stops at the first one that is
// stuck, and then returns true.
bool FindStuckOutage(const RerunInputs& inputs, RunResult* result) {
  std::vector<TestedOutage*> todo;
  for (TestedOutage& outage : result->liveness.outages) {
    const std::optional<Waiver>& waiver = outage.suspicion().waiver;
    if (!waiver || DependsOnActiveFaults(*waiver)) todo.push_back(&outage);
  }
  std::ranges::stable_sort(todo, {}, [](const TestedOutage* outage) {
    return std::pair(SeemsWaived(outage), -outage->suspicion().time.length());
  });
  for (int waived_reruns = 0; !todo.empty();) {
    const bool waived = SeemsWaived(todo.front());
    if (waived && ++waived_reruns > kMaxWaivedFairReruns) break;
    const Nanos at = FairWorldStartTime(todo.front());
    const auto others =
        absl::c_stable_partition(todo, [&](const TestedOutage* one) {
          return SeemsWaived(one) == waived &&
                 std::abs(FairWorldStartTime(one) - at) < kSecond;
        });
    if (IsStuckInFairWorld(at, {todo.begin(), others}, inputs, result))
      return true;
    todo.erase(todo.begin(), others);
  }
  return false;
}

// False if the run fails anyway, or has no suspicion.
bool NeedsOutageExperiments(const RunResult& result) {
  const LivenessFacts& facts = result.liveness;
  const auto failed = [](const UnservedRequest& one) { return !one.waived; };
  return (result.end_reason == RunEnd::kCompleted ||
          result.end_reason == RunEnd::kStuck) &&
         absl::c_none_of(facts.unserved_requests, failed) &&
         !(facts.outages.empty() && facts.suspect_nodes.empty());
}

// A transparent system has checks for each of its nodes during the run.
bool MayHideHang(const Scenario& scenario, const RunResult& result) {
  return !TraitsOf(scenario).white_box &&
         scenario.run.ending == Ending::kFull &&
         scenario.expect.nodes_recover &&
         result.end_reason == RunEnd::kCompleted &&
         result.liveness.unserved_requests.empty() &&
         result.liveness.unready_nodes.empty() &&
         !HasFailingOutage(scenario, result);
}

void TestOutages(const ControlPlan& control, const RerunInputs& inputs,
                 RunResult* result) {
  const Scenario& scenario = inputs.scenario;
  if (TraitsOf(scenario).white_box) {
    if (FindStuckOutage(inputs, result)) return;
  } else if (scenario.run.ending == Ending::kFull &&
             !HasFailingOutage(scenario, *result)) {
    TestWaiver(inputs, result);
  }
  TestAgainstControlRun(control, inputs, result);
}

}  // namespace

void NoteWallLimit(const RunResult& rerun, RunResult* result) {
  if (rerun.end_reason == RunEnd::kWallLimit)
    result->end_reason = RunEnd::kWallLimit;
}

Nanos InterventionTime(const Suspicion& outage) {
  return std::max(outage.time.from_ns, outage.last_response) +
         InterventionDelay(outage);
}

bool DependsOnActiveFaults(Waiver waiver) {
  constexpr Waiver kWaivers[] = {Waiver::kFaultActive,     Waiver::kNoMajority,
                                 Waiver::kNoCopy,          Waiver::kNeedsNodes,
                                 Waiver::kOldNodes,        Waiver::kFaultsGoOn,
                                 Waiver::kPartialPartition};
  return absl::c_linear_search(kWaivers, waiver);
}

absl::StatusOr<RunResult> Run(const Scenario& scenario,
                              const RunOptions& options) {
  const std::vector<FaultSpec> plan = PlanFaults(scenario, options.seed);
  const RerunInputs inputs{scenario, OptionsForRerun(options), plan};
  RunResult result;
  std::vector<Halt> completions;
  std::optional<ControlPlan> control;
  {
    Runner runner(&scenario, &options, &plan);
    WR_RETURN_IF_ERROR(runner.Run());
    result = std::move(runner.result());
    completions = PossibleCompletions(result.halts, &runner);
    if (NeedsOutageExperiments(result))
      control = PlanControlRun(inputs, result, &runner.deployment());
  }
  // A system that cannot start without faults either has no verdict.
  if (!result.liveness.start_failure.empty()) {
    WR_RETURN_IF_ERROR(
        Runner(&scenario, &inputs.options, &plan).RunControl(0, {}));
  }
  WR_RETURN_IF_ERROR(TestCompletions(completions, inputs, &result));
  // The oracles of a transparent system check why its nodes halt.
  if (result.end_reason == RunEnd::kCompleted && !TraitsOf(scenario).white_box)
    TestWaivedHalts(inputs, &result);
  if (control) TestOutages(*control, inputs, &result);
  if (MayHideHang(scenario, result)) TestHiddenHangs(inputs, &result);
  return result;
}

}  // namespace wringer::sim

#include "sim/harness/liveness/control_run.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/harness/liveness/outage_facts.h"
#include "sim/harness/liveness/success_rate.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {
namespace {

// Without faults, an outage of this length shows that the load is too high.
constexpr Nanos kMinOverloadOutage = 2 * kSecond;
constexpr Nanos kLongControlFactor = 3;

class ControlExperiment {
 public:
  ControlExperiment(const ControlPlan* control, const RerunInputs* inputs,
                    RunResult* result)
      : control_(*control),
        inputs_(*inputs),
        result_(*result),
        facts_(result->liveness) {
    for (TestedOutage& outage : facts_.outages) {
      const Suspicion& seen = outage.suspicion();
      const JudgedOutage judged = JudgeOutage(outage, scenario(), result_);
      if (judged.prevents_pass() && control_.can_overload)
        failing_requests_.insert(seen.stream.request);
      if (judged.outcome == OutageOutcome::kIgnored)
        unconfirmed_.push_back(&outage);
    }
  }

  void Run() {
    const bool disturbed =
        control_.scenario.workload.changes != scenario().workload.changes ||
        std::ranges::any_of(result_.ledger.entries(), &LedgerEntry::fired);
    const bool is_needed = !failing_requests_.empty() ||
                           !unconfirmed_.empty() ||
                           !facts_.suspect_nodes.empty();
    if (disturbed && is_needed && !RunLonger(1)) RunLonger(kLongControlFactor);
    if (!failing_requests_.empty())
      facts_.control_run.carries_load = carries_load_;
  }

 private:
  const Scenario& scenario() const { return inputs_.scenario; }

  Nanos NeededLength() const {
    // Without a fault, the queues need more time to fill.
    Nanos length = failing_requests_.empty()
                       ? 0
                       : facts_.clients_stopped_at + 2 * kMinOverloadOutage;
    for (const TestedOutage* outage : unconfirmed_)
      length = std::max(length, outage->suspicion().time.to_ns);
    return facts_.suspect_nodes.empty()
               ? length
               : std::max(length, scenario().run.length);
  }

  // Runs `factor` times as long as the comparisons need. Returns false, and
  // adds no result, if a factor of 1 is not enough.
  bool RunLonger(Nanos factor) {
    const Nanos until = factor * NeededLength();
    carries_load_ = false;
    Runner run(&control_.scenario, &control_.options, &inputs_.plan);
    const bool ran = run.RunControl(until, facts_.suspect_nodes).ok();
    if (ran) NoteWallLimit(run.result(), &result_);
    if (!ran || run.result().load_ended < until) {
      facts_.control_run.lacks_rates = !unconfirmed_.empty();
      return true;
    }
    const CallsView calls = run.deployment().workload().Calls();
    carries_load_ = CarriesLoad(calls.ByStreamSince(0), NeededLength());
    const CallsByStream by_kind = calls.ByKindSince(0);
    std::vector<TestedOutage> compared;
    for (const TestedOutage* outage : unconfirmed_) {
      compared.push_back(*outage);
      compared.back().control = Compare(outage->suspicion(), by_kind, until);
      if (factor == 1 && IsDoubtful(compared.back())) return false;
    }
    for (std::size_t i = 0; i < compared.size(); ++i)
      unconfirmed_[i]->control = compared[i].control;
    facts_.control_run.samples = run.result().liveness.suspect_nodes;
    return true;
  }

  // A system with a fair world needs no test for few outages, because only one
  // that persists can fail it.
  ControlComparison Compare(const Suspicion& suspect,
                            const CallsByStream& control, Nanos end) const {
    ControlComparison comparison =
        CompareWithControl(suspect, control, end, scenario().cluster.nodes);
    if (comparison.result == ControlComparison::Result::kWorse &&
        !TraitsOf(scenario()).white_box &&
        IsBasedOnFewOutages(suspect, comparison.calls))
      comparison.result = ControlComparison::Result::kUnsteady;
    return comparison;
  }

  bool IsDoubtful(const TestedOutage& outage) const {
    return JudgeOutage(outage, scenario(), result_).prevents_pass() &&
           NeedsLongerControl(outage.suspicion(), outage.control->calls);
  }

  // True if the control run has no outage, and few failures, in the streams
  // that were down in the original run.
  bool CarriesLoad(const CallsByStream& control, Nanos end) const {
    return absl::c_none_of(control, [&](const auto& one) {
      const auto& [stream, calls] = one;
      return failing_requests_.contains(stream.request) &&
             (!calls.Outages({0, end}, kMinOverloadOutage).empty() ||
              calls.HasHighFailureRate({end / 2, end}));
    });
  }

  const ControlPlan& control_;
  const RerunInputs& inputs_;
  RunResult& result_;
  LivenessFacts& facts_;
  std::set<RequestKind> failing_requests_;  // that too high a load may explain
  std::vector<TestedOutage*> unconfirmed_;  // times of degraded service
  bool carries_load_ = false;  // an undisturbed run is its own control run
};

}  // namespace

ControlPlan PlanControlRun(const RerunInputs& inputs, const RunResult& result,
                           Deployment* deployment) {
  ControlPlan control{inputs.scenario, inputs.options,
                      deployment->workload().service_prober() != nullptr};
  std::erase_if(control.scenario.workload.changes, [&](const LoadChange& one) {
    return EndOfBursts(one) <= inputs.scenario.run.length;
  });
  const LivenessFacts& facts = result.liveness;
  const auto outage = absl::c_find_if(facts.outages, [&](const auto& one) {
    return JudgeOutage(one, inputs.scenario, result).prevents_pass();
  });
  deployment->AdaptControlRun(outage != facts.outages.end()
                                  ? outage->suspicion().time.to_ns
                                  : facts.clients_stopped_at,
                              &control.scenario, &control.options);
  return control;
}

void TestAgainstControlRun(const ControlPlan& control,
                           const RerunInputs& inputs, RunResult* result) {
  ControlExperiment(&control, &inputs, result).Run();
}

}  // namespace wringer::sim

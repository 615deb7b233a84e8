#include "sim/verdict/liveness_rules.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "absl/algorithm/container.h"
#include "sim/harness/liveness/halts.h"
#include "sim/harness/liveness/outage_facts.h"
#include "sim/harness/liveness/success_rate.h"
#include "sim/scenario/rules/guarantees.h"

namespace wringer::sim {
namespace {

using enum RuleStatus;

class LivenessRules {
 public:
  LivenessRules(const Scenario& scenario, const RunResult& result,
                Verdict* verdict)
      : scenario_(scenario),
        expect_(scenario.expect),
        result_(result),
        facts_(result.liveness),
        verdict_(verdict) {}

  void Judge() {
    if (!facts_.start_failure.empty()) {
      Add(Rule::kServes, kViolated);
      JudgeHalts();
      verdict_->recovery = Recovery::kFailed;
      return;
    }
    JudgeResponses();
    JudgeSurvival();
    JudgeSettling();
    const bool has_clients = scenario_.workload.clients > 0;
    if (has_clients) JudgeRequests();
    JudgeNodes();
    if (has_clients) JudgeOutages();
    JudgeNodeLoss();
    JudgeConvergenceTime();
    if (!result_.false_suspicion.empty()) {
      Add(Rule::kDetector, kViolated);
    } else if (result_.detectors_checked) {
      Add(Rule::kDetector, kHeld);
    }
    JudgeHalts();
    JudgeWork();
    verdict_->recovery = RecoveryOf();
  }

 private:
  void Add(Rule rule, RuleStatus status, std::optional<Waiver> waiver = {},
           Evidence evidence = {}) {
    verdict_->rules.push_back({rule, status, waiver, std::move(evidence)});
  }
  bool stuck() const { return result_.end_reason == RunEnd::kStuck; }
  std::optional<Waiver> StuckWaiver() const {
    if (!result_.stuck_waiver) return std::nullopt;
    return result_.stuck_waiver->waiver;
  }
  // The work that alone keeps a stuck cluster from settling.
  bool Blocks(const BackgroundWork& work) const {
    return stuck() && result_.only_locks_or_move_left &&
           !result_.still_making_progress &&
           (work.rule == Rule::kLocksEnd || work.rule == Rule::kMoveEnds);
  }

  void JudgeResponses() {
    // These include the final reads.
    const WorkloadCounts& ops = result_.metrics.operations;
    if (ops.called == 0 || ops.ok > 0) return;
    // The patient client has shown what the design must answer.
    const auto waived = [](const UnservedRequest& one) { return !!one.waived; };
    if (facts_.all_requests_probed &&
        absl::c_all_of(facts_.unserved_requests, waived))
      return;
    Add(Rule::kAnswers, kViolated, StuckWaiver());
  }

  void JudgeSurvival() {
    const auto dead =
        absl::c_find_if(facts_.unserved_requests, ShowsPermanentOutage);
    if (dead == facts_.unserved_requests.end()) return;
    Add(Rule::kSurvives, kViolated,
        expect_.survives ? std::nullopt : std::optional(Waiver::kScenario),
        *dead);
  }

  void JudgeSettling() {
    if (!stuck()) {
      if (result_.converged_after) Add(Rule::kSettles, kHeld);
      return;
    }
    if (result_.stuck_waiver) {
      return Add(Rule::kSettles, kViolated, StuckWaiver());
    }
    const auto blocks = [this](const auto& work) { return Blocks(work); };
    if (absl::c_any_of(facts_.unfinished_work, blocks)) {
      return Add(Rule::kSettles, kUntested);
    }
    if (!result_.still_making_progress) return Add(Rule::kSettles, kViolated);
    Add(Rule::kSettles, ExceedsLimit() ? kUntested : kUndecided);
  }

  bool ExceedsLimit() const {
    if (!expect_.converges) return false;
    if (!stuck()) return result_.converged_after > *expect_.converges;
    if (result_.stuck_waiver) {
      return expect_.survives && verdict_->Find(Rule::kSurvives) == nullptr;
    }
    return result_.still_making_progress &&
           result_.stuck_wait_time > *expect_.converges;
  }

  void JudgeConvergenceTime() {
    if (!ExceedsLimit()) {
      if (expect_.converges && !stuck()) Add(Rule::kSettlesInTime, kHeld);
      return;
    }
    // The convergence checker may have reported the delay already.
    const RuleResult* const checker = verdict_->Find(Rule::kConvergence);
    const bool reported =
        checker != nullptr && checker->status == kViolated &&
        !checker->waiver &&
        absl::c_any_of(verdict_->CheckOf(*checker)->findings,
                       [](const reports::Finding& finding) {
                         return finding.kind ==
                                reports::FindingKind::kLateConvergence;
                       });
    if (!reported) Add(Rule::kSettlesInTime, kViolated);
  }

  void JudgeRequests() {
    for (std::size_t i = 0; i < facts_.unserved_requests.size(); ++i) {
      const std::optional<DetailedWaiver>& waived =
          facts_.unserved_requests[i].waived;
      Add(Rule::kServes, kViolated,
          waived ? std::optional(waived->waiver) : std::nullopt,
          facts_.unserved_requests[i]);
    }
    if (facts_.unserved_requests.empty()) {
      Add(Rule::kServes, facts_.all_requests_probed ? kHeld : kUntested);
    }
  }

  // If the whole system is degraded, its nodes add nothing.
  std::vector<UnreadyNode> DegradedNodes() const {
    std::vector<UnreadyNode> nodes;
    const std::vector<NodeSample>& control = facts_.control_run.samples;
    if (control.empty() || HasFailingOutage(scenario_, result_)) return nodes;
    for (std::size_t i = 0; i < control.size(); ++i) {
      const auto worse = DegradationOf(facts_.suspect_nodes, control, i);
      if (!worse) continue;
      nodes.push_back({.node = worse->sample.node,
                       .why = "",
                       .waited = worse->sample.at - facts_.healed_at,
                       .degradation = worse});
    }
    return nodes;
  }

  void JudgeNodes() {
    const std::optional<Waiver> waiver =
        expect_.nodes_recover ? std::nullopt : std::optional(Waiver::kScenario);
    std::vector<UnreadyNode> nodes = facts_.unready_nodes;
    absl::c_move(DegradedNodes(), std::back_inserter(nodes));
    for (const HiddenHang& hang : facts_.hidden_hangs)
      nodes.push_back({.node = hang.node, .why = "", .hang = hang});
    for (const UnreadyNode& node : nodes) {
      Add(node.became_ready_late ? Rule::kReadyInTime : Rule::kNodesRecover,
          kViolated, waiver, node);
    }
    all_nodes_ready_ = nodes.empty();
    if (all_nodes_ready_ && facts_.nodes_checked > 0)
      Add(Rule::kNodesRecover, kHeld);
  }

  void JudgeNodeLoss() {
    const NodeLossFacts& loss = facts_.node_loss;
    if (loss.nodes_to_tolerate.empty()) return;
    if (!loss.unserved) {
      return Add(Rule::kNodeLoss,
                 loss.tolerated_count == loss.nodes_to_tolerate.size()
                     ? kHeld
                     : kUntested);
    }
    // A node whose data is gone need not rejoin.
    const bool damaged =
        absl::c_any_of(result_.ledger.entries(), [](const LedgerEntry& entry) {
          return entry.verdict() == FaultVerdict::kEffective &&
                 DestroysData(entry.fault.kind);
        });
    Add(Rule::kNodeLoss, kViolated,
        damaged ? std::optional(Waiver::kDamagedDisk) : std::nullopt,
        *loss.unserved);
  }

  RuleStatus StatusOf(const TestedOutage& outage, OutageOutcome outcome) const {
    if (outcome == OutageOutcome::kSlow)
      return outage.fair->result == FairRerun::kServed ? kHeld : kUntested;
    if (outcome != OutageOutcome::kUndecided) return kViolated;
    // A scenario that expects a violation must not become inconclusive: it
    // fails if the violation does not appear.
    return expect_.violation ? kUntested : kUndecided;
  }

  // Returns true if one of the rule's outages has no waiver.
  bool AddOutages(Rule rule) {
    bool any = false;
    for (const TestedOutage& outage : facts_.outages) {
      const JudgedOutage judged = JudgeOutage(outage, scenario_, result_);
      if (judged.rule != rule || judged.outcome == OutageOutcome::kIgnored)
        continue;
      any |= !judged.waiver;
      verdict_->slow |= judged.outcome == OutageOutcome::kSlow;
      Add(rule, StatusOf(outage, judged.outcome), judged.waiver, outage);
    }
    return any;
  }

  bool StaysStuck() const {
    return absl::c_any_of(facts_.outages, [](const TestedOutage& outage) {
      return outage.stuck() && outage.suspicion().lasted_to_end;
    });
  }

  void JudgeOutages() {
    bool broken = AddOutages(Rule::kMetastable);
    const auto fired = [](const LedgerEntry& entry) { return entry.fired; };
    if (verdict_->Find(Rule::kMetastable) == nullptr &&
        facts_.all_requests_probed && facts_.unserved_requests.empty() &&
        all_nodes_ready_ && !StaysStuck() &&
        absl::c_any_of(result_.ledger.entries(), fired)) {
      const bool measured =
          facts_.rate_measured && !facts_.control_run.lacks_rates;
      Add(Rule::kMetastable, measured ? kHeld : kUntested);
    }
    broken |= AddOutages(Rule::kRecoversInTime);
    if (AddOutages(Rule::kAvailable) || broken) return;
    const bool tested =
        facts_.longest_required_service >= facts_.recovery_time &&
        facts_.longest_required_service > 0;
    Add(Rule::kAvailable, tested ? kHeld : kUntested);
  }

  std::optional<Waiver> WaiverOf(const Halt& halt) const {
    if (halt.crashed || halt.remains_without_faults) return std::nullopt;
    if (halt.data_diverged && (verdict_->waived_guarantees & kDur) != 0) {
      return Waiver::kBeyondDesign;
    }
    if (halt.disk_was_full ||
        !FaultsThatWaive(halt, scenario_, result_.ledger).empty()) {
      return Waiver::kDamagedDisk;
    }
    return std::nullopt;
  }

  void JudgeHalts() {
    bool held = true;
    for (const Halt& halt : result_.halts) {
      if (halt.is_sanitizer_report) continue;
      const std::optional<Waiver> waiver = WaiverOf(halt);
      held &= waiver.has_value();
      Add(Rule::kNoHalt, kViolated, waiver, halt);
    }
    if (held) Add(Rule::kNoHalt, kHeld);
  }

  // Why no background work need end.
  std::optional<Waiver> WorkWaiver() const {
    if (result_.stuck_waiver) return StuckWaiver();
    const auto dead =
        absl::c_find_if(facts_.unserved_requests, ShowsPermanentOutage);
    if (dead == facts_.unserved_requests.end()) return std::nullopt;
    return dead->waived->waiver;
  }

  void JudgeWork() {
    for (const BackgroundWork& work : facts_.unfinished_work) {
      const std::optional<Waiver> waiver =
          work.waiver ? work.waiver : WorkWaiver();
      // In a stuck cluster, other work is unfinished because it is stuck.
      const bool own_fault = !stuck() || Blocks(work);
      Add(work.rule, waiver || own_fault ? kViolated : kUntested, waiver, work);
    }
    for (const Rule rule : facts_.work_seen) {
      if (verdict_->Find(rule) == nullptr) Add(rule, kHeld);
    }
  }

  Recovery RecoveryOf() const {
    if (StaysStuck()) return Recovery::kFailed;
    Recovery worst = Recovery::kRecovered;
    for (const RuleResult& result : verdict_->rules) {
      const bool of_phase = result.rule == Rule::kServes ||
                            result.rule == Rule::kMetastable ||
                            result.rule == Rule::kNodesRecover;
      const bool unmeasured = result.rule == Rule::kMetastable &&
                              result.Get<TestedOutage>() == nullptr;
      if (!of_phase || result.status == kHeld || unmeasured) continue;
      worst = std::max(worst, result.status != kViolated ? Recovery::kOverloaded
                              : result.waiver ? Recovery::kNotRequired
                                              : Recovery::kFailed);
    }
    return worst;
  }

  const Scenario& scenario_;
  const ExpectSpec& expect_;
  const RunResult& result_;
  const LivenessFacts& facts_;
  Verdict* const verdict_;
  bool all_nodes_ready_ = true;
};

}  // namespace

bool ShowsPermanentOutage(const UnservedRequest& unserved) {
  return unserved.waived && !unserved.under_faults &&
         (unserved.stream.request == RequestKind::kPut ||
          unserved.waived->waiver == Waiver::kSilentLoss);
}

void JudgeLiveness(const Scenario& scenario, const RunResult& result,
                   Verdict* verdict) {
  LivenessRules(scenario, result, verdict).Judge();
}

}  // namespace wringer::sim

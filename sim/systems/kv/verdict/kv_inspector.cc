#include "sim/systems/kv/verdict/kv_inspector.h"

#include "absl/algorithm/container.h"
#include "sim/scenario/rules/guarantees.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"
#include "sim/systems/kv/verdict/expiry.h"
#include "sim/systems/kv/verdict/lost_writes.h"
#include "sim/systems/kv/verdict/waived_responses.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/losses.h"

namespace wringer::sim {
namespace {

// Lost writes are waived if a disk failed, because writes that a region had
// not replicated yet are lost with its disk. Values that a store dropped
// (`conflicts.dropped`) are not waived by that.
RuleResult JudgeConflicts(const Scenario& scenario, const Ledger& ledger,
                          const WriteConflicts& conflicts) {
  const CopyGuarantees copies = DesignOf(scenario).GuaranteesOfCopies(scenario);
  const bool merges =
      Kv(scenario).replication.quorum.versions == VersionScheme::kMergeCrdts;
  const bool disks_failed =
      absl::c_any_of(ledger.entries(), [&](const LedgerEntry& entry) {
        const std::optional<FaultKind> kind = EffectiveKind(entry);
        if (!kind) return false;
        return CorruptsDisk(*kind) ||
               (InfoOf(*kind).fault_class == FaultClass::kPowerLoss &&
                !copies.synced);
      });
  const bool broken = conflicts.lost + conflicts.resurrected > 0 ||
                      (merges && conflicts.changes_wrong() > 0);
  RuleResult result{Rule::kConflict};
  if (broken || conflicts.dropped > 0) result.status = RuleStatus::kViolated;
  if (!copies.keeps_siblings) {
    result.waiver = Waiver::kWeakDesign;
  } else if (disks_failed && conflicts.dropped == 0) {
    result.waiver = Waiver::kBeyondDesign;
  }
  return result;
}

}  // namespace

std::uint8_t KvInspector::MayViolateAfter(const Scenario& scenario,
                                          const RunResult& result,
                                          const LedgerEntry& entry) const {
  const auto hit = [&entry](NodeId node) {
    return absl::c_linear_search(entry.nodes, node);
  };
  if (DestroysStoredData(entry) &&
      absl::c_any_of(Kv(result).nodes_with_silent_loss, hit)) {
    return kAllGuarantees;
  }
  // A replicated log that must stop for lack of entries does not promise them.
  if (DesignOf(scenario).facts().has_log && CorruptsDisk(entry.fault.kind) &&
      result.stuck_waiver && !result.converged_after &&
      Kv(result).writes_lost_from_replicas) {
    return kDur;
  }
  // A failed sync drops unsynced writes, as a power loss does.
  const bool drops = entry.fault.kind == FaultKind::kIoError &&
                     (entry.fault.on.sync || entry.fault.on.write_back ||
                      entry.fault.on.journal) &&
                     !SyncsBeforeAck(Kv(scenario).wal) &&
                     !DesignOf(scenario).facts().has_log;
  return drops ? AllowedViolations(scenario, {FaultKind::kPowerLoss}) : 0;
}

void KvInspector::ChooseChecks(const Scenario& scenario, const RunResult&,
                               std::uint8_t,
                               reports::CheckOptions* options) const {
  using enum reports::Check;
  options->checks = {kLinearizable, kLostAcks,   kPhantoms,
                     kConvergence,  kAtMostOnce, kSessions};
  const Design& design = DesignOf(scenario);
  options->weak_quorums = design.HasWeakQuorums(scenario);
  options->effects_may_be_undone |= design.ShowsUnacknowledgedWrites(scenario);
}

void KvInspector::AddChecks(const Scenario& scenario, const RunResult& result,
                            bool strict, Checks* checks) const {
  if (scenario.workload.ttl > 0 || Kv(result).purge.tombstones > 0) {
    checks->push_back(CheckExpiry(scenario, result, strict));
  }
  if (!Kv(result).term_reused || scenario.expect.violation) return;
  // If a term began twice, replicas may have different entries at one position.
  // One replica may then execute a write that the leader has refused. So waive
  // phantoms: values that are seen although no accepted write produced them.
  for (reports::CheckResult& check : *checks) {
    const bool violated = check.status == reports::CheckStatus::kViolated;
    if (violated && check.id == reports::kPhantomsCheck)
      check.guaranteed = false;
  }
}

void KvInspector::AddLostWrites(const RunResult& result, Checks* checks) const {
  const KvResult& own = Kv(result);
  if (own.writes_lost_from_replicas)
    AddWritesLostFromReplicas(result.history, *own.writes_lost_from_replicas,
                              checks);
  if (own.conflicts) AdjustForWriteConflicts(*own.conflicts, checks);
}

Inspector::Checks KvInspector::CheckUnwaived(
    const RunResult& result, Nanos from, const reports::CheckOptions& options,
    Coverage* coverage) const {
  if (!ForksDetermineWaivers(result)) {
    return Inspector::CheckUnwaived(result, from, options, coverage);
  }
  const reports::History rest = WithoutWaivedResponses(from, result, coverage);
  Checks checks = reports::CheckHistory(rest, options);
  if (!Kv(result).term_reused)
    AddWritesLostFromReplicas(rest, UnexplainedLosses(result), &checks);
  return checks;
}

void KvInspector::CompleteVerdict(const Scenario& scenario,
                                  const RunResult& result,
                                  Verdict* verdict) const {
  const KvResult& own = Kv(result);
  if (own.writes_lost_from_replicas)
    ExplainStaleReadsFromLogs(result, &verdict->checks);
  // In a leaderless group, OverlapOracle has compared each response with the
  // values that the owners held, even if faults waive it. So use its counts.
  std::optional<Coverage>& coverage = verdict->coverage;
  if (own.copy_coverage && coverage && coverage->judged < coverage->responses) {
    coverage = {.responses = own.copy_coverage->responses,
                .judged = own.copy_coverage->judged};
  }
  if (own.conflicts) {
    verdict->rules.push_back(
        JudgeConflicts(scenario, result.ledger, *own.conflicts));
  }
  if (own.healed_under_load && own.lasting_modes.empty())
    verdict->rules.push_back({Rule::kHeals});
  for (const LastingMode& mode : own.lasting_modes)
    verdict->rules.push_back({Rule::kHeals, RuleStatus::kViolated, {}, mode});
  if (!own.leaks) return;
  if (own.leaks->empty()) verdict->rules.push_back({Rule::kNoLeak});
  for (const Leak& leak : *own.leaks) {
    verdict->rules.push_back({Rule::kNoLeak, RuleStatus::kViolated, {}, leak});
  }
}

}  // namespace wringer::sim

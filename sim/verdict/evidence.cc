#include "sim/verdict/evidence.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "reports/history/exchanges.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/scenario/rules/guarantees.h"
#include "sim/verdict/inspector.h"
#include "sim/verdict/liveness_rules.h"
#include "sim/verdict/losses.h"

namespace wringer::sim {
namespace {

using reports::CheckResult;
using reports::CheckStatus;

bool SucceededDuringLoad(const RunResult& result, const auto& op) {
  return op.call_ns >= 0 && op.call_ns < result.load_ended &&
         op.outcome == reports::Outcome::kOk;
}

// Some checks need reads that ran during the load. Returns why the check `id`
// had no such read; empty if it had one, or needs none.
std::string WhyNoReads(const RunResult& result, const std::string& id) {
  const bool of_age = id == "regular" || id == "staleness";
  const bool of_own = id == "read-your-writes" || id == "monotonic-reads";
  const bool of_session =
      of_own || id == "monotonic-writes" || id == "writes-follow-reads";
  if (!of_age && !of_session) return "";
  const bool gets =
      absl::c_any_of(result.history.ops(), [&](const reports::Operation& op) {
        return op.kind == reports::OpKind::kGet &&
               SucceededDuringLoad(result, op);
      });
  const bool scans =
      absl::c_any_of(result.history.scans(), [&](const reports::Scan& scan) {
        return SucceededDuringLoad(result, scan) &&
               (of_age ? !scan.count : of_own && !scan.rows.empty());
      });
  if (gets || scans) return "";
  return CountLoad(result).reads.ok == 0 ? "nothing was read during the load"
                                         : "no read succeeded during the load";
}

bool IsCheckRequested(const ExpectSpec& expect, const std::string& id) {
  if (id == "linearizable") {
    return expect.consistency == Consistency::kLinearizable;
  }
  if (id == "regular") return expect.consistency == Consistency::kRegular;
  if (id == "lost-acks") return expect.lost_acks.has_value();
  if (id == "convergence") {
    // A scenario that expects a violation does not require this check: it may
    // be a shrunk scenario with no data left to compare.
    return !expect.violation &&
           (expect.converges || expect.consistency == Consistency::kEventual);
  }
  if (id == "staleness") return expect.staleness.has_value();
  if (id == "transactions") return expect.isolation.has_value();
  const SessionGuarantees& sessions = expect.sessions;
  return (id == "read-your-writes" && sessions.read_your_writes) ||
         (id == "monotonic-reads" && sessions.monotonic_reads) ||
         (id == "monotonic-writes" && sessions.monotonic_writes) ||
         (id == "writes-follow-reads" && sessions.writes_follow_reads);
}

// The faults that damaged the disk of the node, as indexes into
// History::faults(), which has all faults that fired.
std::vector<std::uint32_t> DiskCorruptionFaults(const RunResult& result,
                                                NodeId node) {
  std::vector<std::uint32_t> faults;
  std::uint32_t place = 0;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (!entry.fired) continue;
    if (entry.NamesDiskOf(node) && entry.effect.count > 0 &&
        DestroysStoredData(entry)) {
      faults.push_back(place);
    }
    ++place;
  }
  return faults;
}

// The Guarantee bits that the design may violate because of this fault.
std::uint8_t GuaranteesWaivedBy(const Scenario& scenario,
                                const RunResult& result,
                                const LedgerEntry& entry) {
  const std::optional<FaultKind> kind = EffectiveKind(entry);
  if (!kind) return SystemOf(scenario).MayViolate(scenario, {});
  std::uint8_t allowed = SystemOf(scenario).MayViolate(scenario, {*kind});
  if (kind == FaultKind::kClockDrift) {
    // MayViolate looks at the rates of all drift faults in the scenario. Keep
    // only this fault, because the other faults may never fire.
    Scenario alone = scenario;
    alone.faults.timeline = {entry.fault};
    alone.faults.random.reset();
    allowed = SystemOf(scenario).MayViolate(alone, {*kind});
  }
  if (entry.effect.silent_losses > 0) allowed |= kAllGuarantees;
  allowed |= InspectorOf(scenario).MayViolateAfter(scenario, result, entry);
  return allowed;
}

// The data of a system that no longer answers cannot be read. Only the stores
// of our own database can be inspected instead.
bool DataIsUnknown(const RunResult& result) {
  const LivenessFacts& facts = result.liveness;
  if (absl::c_any_of(facts.unserved_requests, ShowsPermanentOutage))
    return true;
  const auto was_read = [&facts](const reports::Operation& op) {
    return op.ObservesVersion() && op.call_ns >= facts.healed_at;
  };
  return !facts.unserved_requests.empty() &&
         !result.history.final_state().recorded &&
         absl::c_none_of(result.history.ops(), was_read);
}

}  // namespace

std::optional<FaultKind> EffectiveKind(const LedgerEntry& entry) {
  if (entry.verdict() != FaultVerdict::kEffective) return {};
  const FaultKind kind = entry.fault.kind;
  // Paused clients do not weaken the guarantees of any design.
  const bool clients =
      kind == FaultKind::kPause &&
      absl::c_all_of(entry.nodes, [](NodeId node) { return IsClient(node); });
  if (clients) return {};
  // No data was lost: the disk wrote everything before the next crash.
  if (kind == FaultKind::kIgnoredSync && entry.effect.silent_losses == 0) {
    return {};
  }
  const bool kept_all = InfoOf(kind).fault_class == FaultClass::kPowerLoss &&
                        entry.effect.lost_on_disk == 0;
  return kept_all ? FaultKind::kCrash : kind;
}

LoadCounts CountLoad(const RunResult& result) {
  LoadCounts counts;
  for (const reports::Operation& op : result.history.ops()) {
    if (op.call_ns < 0 || op.call_ns >= result.load_ended) continue;
    LoadCount& kind =
        op.kind == reports::OpKind::kGet ? counts.reads : counts.writes;
    ++kind.called;
    if (op.outcome == reports::Outcome::kOk) ++kind.ok;
  }
  for (const reports::Scan& scan : result.history.scans()) {
    if (scan.call_ns < 0 || scan.call_ns >= result.load_ended) continue;
    ++counts.reads.called;
    if (scan.outcome == reports::Outcome::kOk) ++counts.reads.ok;
  }
  for (const reports::Transaction& txn : result.history.transactions()) {
    if (txn.call_ns < 0 || txn.call_ns >= result.load_ended) continue;
    LoadCount& kind = txn.ReadsOnly() ? counts.reads : counts.writes;
    ++kind.called;
    if (txn.outcome == reports::Outcome::kOk) ++kind.ok;
  }
  for (const reports::Exchange& call : result.history.exchanges()) {
    if (call.phase != reports::Phase::kLoad) continue;
    LoadCount& kind = call.ReadsOnly() ? counts.reads : counts.writes;
    ++kind.called;
    kind.ok += reports::WasServed(result.history, call);
  }
  return counts;
}

std::optional<Nanos> WaivedFrom(const Scenario& scenario,
                                const RunResult& result) {
  const std::uint8_t without = SystemOf(scenario).MayViolate(scenario, {});
  std::optional<Nanos> first;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (GuaranteesWaivedBy(scenario, result, entry) == without) continue;
    first = std::min(first.value_or(entry.fired_at), entry.fired_at);
  }
  return first;
}

std::uint8_t WaivedGuarantees(const Scenario& scenario,
                              const RunResult& result) {
  std::uint8_t allowed = SystemOf(scenario).MayViolate(scenario, {});
  for (const LedgerEntry& entry : result.ledger.entries()) {
    allowed |= GuaranteesWaivedBy(scenario, result, entry);
  }
  return allowed;
}

void JudgeHaltedReplicas(const ExpectSpec& expect, const RunResult& result,
                         std::vector<CheckResult>* checks) {
  if (result.halted_by_corruption.empty()) return;
  const auto& replicas = result.history.final_state().replicas;
  const auto agree = absl::c_count_if(
      replicas,
      [](const reports::FinalReplica& replica) { return replica.reachable; });
  std::string names = NodeNames(result.halted_by_corruption);
  absl::StrAppend(&names,
                  result.halted_by_corruption.size() == 1 ? " is" : " are",
                  " out of service");
  for (CheckResult& check : *checks) {
    if (check.id != reports::kConvergenceCheck || !check.holds()) continue;
    check.summary =
        absl::StrCat(agree, " of ",
                     agree + std::ptrdiff_t(result.halted_by_corruption.size()),
                     " replicas, ", check.summary, "; ", names);
    if (!expect.converges) continue;
    reports::Finding finding{.kind = reports::FindingKind::kLateConvergence};
    reports::SetVisibleAtEnd(result.history, &finding);
    finding.faults =
        DiskCorruptionFaults(result, result.halted_by_corruption.front());
    finding.explanation = {
        absl::StrCat("At the end ", names, ": a fault corrupted the disk."),
        absl::StrCat("Violated property: all replicas converge within ",
                     reports::DurationText(*expect.converges), ".")};
    check.Add(std::move(finding));
    check.guaranteed = true;
  }
}

std::vector<Rule> MarkUntested(const ExpectSpec& expect,
                               const RunResult& result,
                               std::vector<CheckResult>* checks) {
  std::vector<Rule> without_data;
  if (expect.isolation && result.history.transactions().empty()) {
    checks->push_back({.name = "isolation level",
                       .id = "transactions",
                       .status = CheckStatus::kNotApplicable,
                       .summary = "no client began a transaction"});
  }
  for (CheckResult& check : *checks) {
    // Final reads do not count, because they run when all replicas already
    // agree.
    std::string why = WhyNoReads(result, check.id);
    if (!why.empty() && check.status != CheckStatus::kViolated) {
      check.status = CheckStatus::kNotApplicable;
      check.summary = std::move(why);
    }
    if (check.id == reports::kLostAcksCheck && DataIsUnknown(result)) {
      SetUntested("the cluster did not recover, so its data is unknown",
                  &check);
    }
    // Replicas may hold equal data for a moment while their logs differ.
    if (check.id == reports::kConvergenceCheck &&
        result.end_reason == RunEnd::kStuck) {
      SetUntested("the cluster did not become idle", &check);
      // A difference is then no violation, but [expect] is not met either.
      if (!check.guaranteed && IsCheckRequested(expect, check.id)) {
        check.status = CheckStatus::kNotApplicable;
      }
    }
    if (check.status == CheckStatus::kNotApplicable &&
        IsCheckRequested(expect, check.id)) {
      check.status = CheckStatus::kInconclusive;
      check.guaranteed = true;  // also if some lost writes are tolerated
      check.notes.insert(check.notes.begin(), check.summary);
      without_data.push_back(*FindRule(RuleKind::kChecker, check.id));
    }
  }
  return without_data;
}

}  // namespace wringer::sim

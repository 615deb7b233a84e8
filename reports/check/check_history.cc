#include "reports/check/check_history.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "reports/check/at_most_once.h"
#include "reports/check/classify.h"
#include "reports/check/convergence.h"
#include "reports/check/facts/index.h"
#include "reports/check/linearizable.h"
#include "reports/check/lost_acks.h"
#include "reports/check/phantoms.h"
#include "reports/check/scans.h"
#include "reports/check/sessions.h"

namespace wringer::reports {
namespace {

std::vector<CheckResult> RunCheck(const HistoryIndex& index, Check check,
                                  const CheckOptions& options) {
  switch (check) {
    case Check::kLinearizable:
      return {
          CheckLinearizable(index, {.skip_weak_reads = options.skip_weak_reads,
                                    .search = options.search})};
    case Check::kLostAcks:
      return {CheckLostAcks(
          index, options.may_diverge, options.weak_quorums,
          absl::c_linear_search(options.checks, Check::kLinearizable) &&
              absl::c_linear_search(options.guaranteed, Check::kLinearizable))};
    case Check::kPhantoms:
      return {CheckPhantoms(index, options.effects_may_be_undone)};
    case Check::kConvergence:
      return {CheckConvergence(index)};
    case Check::kAtMostOnce:
      return {CheckAtMostOnce(index)};
    case Check::kRegular:
      return {CheckRegular(index, MeasureAgesWithScans(index))};
    case Check::kStaleness:
      return {CheckStaleness(index, MeasureAgesWithScans(index),
                             options.staleness)};
    case Check::kSessions:
      return CheckSessions(index);
    case Check::kScans:
      return {CheckScans(index, options.skip_weak_reads)};
  }
  return {};
}

// True if some key ever had a value. Otherwise every read returns nothing, so
// the checks cannot find a wrong answer.
bool AnyKeyHadValue(const History& history) {
  const auto has = [](const FinalReplica& replica) {
    return absl::c_any_of(replica.entries,
                          [](const FinalEntry& entry) { return entry.found; });
  };
  const std::vector<FinalReplica>& replicas = history.final_state().replicas;
  return absl::c_any_of(history.ops(),
                        [](const Operation& op) {
                          return op.found ||
                                 (op.Writes() && op.kind != OpKind::kDelete);
                        }) ||
         absl::c_any_of(replicas, has);
}

// A read that missed a write which was then overwritten does not tell a stale
// replica from a loss. If the history proves other losses, it counts as one
// more, so that one bug does not look like two.
void MergeAmbiguousLosses(const HistoryIndex& index,
                          std::vector<CheckResult>* results) {
  const auto has_loss = [](const CheckResult& result) {
    return absl::c_any_of(result.findings, [](const Finding& one) {
      return one.kind == FindingKind::kLostAck;
    });
  };
  if (absl::c_none_of(*results, has_loss)) return;
  for (CheckResult& result : *results) {
    for (Finding& one : result.findings) {
      if (one.kind != FindingKind::kStaleRead ||
          one.cause_sentence_index == 0 || one.proof_op == kNoOp ||
          one.missed_write == kNoOp) {
        continue;
      }
      const auto stale =
          FindStaleReplica(index, one.proof_op, one.missed_write);
      std::string& reason = one.explanation[one.cause_sentence_index];
      if (!stale || stale->write_survives || stale->evidence != reason)
        continue;
      one.kind = index.history().op(one.missed_write).WriteAcknowledged()
                     ? FindingKind::kLostAck
                     : FindingKind::kDirtyRead;
      reason =
          "No client saw this write again, and other writes are known to be "
          "lost.";
    }
  }
}

}  // namespace

std::vector<CheckResult> CheckHistory(const History& history,
                                      const CheckOptions& options) {
  const HistoryIndex index(history);
  const bool had_values = AnyKeyHadValue(history);
  std::vector<CheckResult> results;
  for (const Check check : options.checks) {
    const bool guaranteed = absl::c_linear_search(options.guaranteed, check);
    for (CheckResult& result : RunCheck(index, check, options)) {
      result.guaranteed = guaranteed;
      if (!had_values) SetUntested("no key ever had a value", &result);
      results.push_back(std::move(result));
    }
  }
  MergeAmbiguousLosses(index, &results);
  return results;
}

CheckStatus OverallStatus(const std::vector<CheckResult>& results) {
  bool held = false;
  bool undecided = false;
  for (const CheckResult& result : results) {
    if (!result.guaranteed) continue;
    if (result.status == CheckStatus::kViolated) return result.status;
    held |= result.holds() && !result.is_performance_limit;
    undecided |= result.status == CheckStatus::kInconclusive;
  }
  return held && !undecided ? CheckStatus::kHolds : CheckStatus::kInconclusive;
}

const Finding* FirstFinding(const std::vector<CheckResult>& results) {
  const Finding* first = nullptr;
  for (const CheckResult& result : results) {
    if (!result.guaranteed || result.findings.empty()) continue;
    const Finding& finding = result.findings[0];
    if (first == nullptr || finding.at_ns < first->at_ns) first = &finding;
  }
  return first;
}

}  // namespace wringer::reports

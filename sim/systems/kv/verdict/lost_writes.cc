#include "sim/systems/kv/verdict/lost_writes.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "reports/check/lost_acks.h"
#include "reports/history/describe.h"
#include "reports/report/from_history.h"
#include "sim/verdict/losses.h"

namespace wringer::sim {
namespace {

using reports::CheckResult;
using reports::CheckStatus;
using reports::History;
using reports::Operation;
using reports::OpIndex;

// Returns the faults that destroyed data between the call of the write and
// `until`, the latest first.
std::vector<const LedgerEntry*> DataLossFaultsBetween(const RunResult& result,
                                                      const Operation& write,
                                                      Nanos until) {
  const auto at = [](const LedgerEntry& entry) {
    return InfoOf(entry.fault.kind).takes_effect_at_end ? entry.ended_at
                                                        : entry.fired_at;
  };
  std::vector<const LedgerEntry*> takers;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective ||
        !DestroysStoredData(entry)) {
      continue;
    }
    if (at(entry) < write.call_ns || at(entry) > until) continue;
    takers.push_back(&entry);
  }
  std::ranges::stable_sort(takers, {}, [&](auto* one) { return -at(*one); });
  return takers;
}

// True if the node that acknowledged `write` was the leader, and another node
// had replaced it by `until`.
bool LeaderChanged(const History& history, const Operation& write,
                   Nanos until) {
  const Slice node = history.name(write.node);
  std::map<std::uint32_t, bool> replaced;  // by group that the node has led
  for (const reports::ReportLeader& leader :
       reports::LeadersOf(history, until)) {
    if (Slice(leader.node) == node) {
      if (leader.from_ns <= write.return_ns) replaced[leader.group] = false;
    } else if (leader.from_ns <= until && replaced.contains(leader.group) &&
               leader.term > write.log_position.term) {
      replaced[leader.group] = true;
    }
  }
  return absl::c_any_of(replaced, [](const auto& one) { return one.second; });
}

std::string WhyLost(const RunResult& result, const reports::Finding& finding) {
  const History& history = result.history;
  const Operation& write = history.op(finding.missed_write);
  const Nanos until = finding.proof_op == reports::kNoOp
                          ? result.load_ended
                          : history.op(finding.proof_op).return_ns;
  const std::string version = reports::VersionText(write.op_id);
  const auto takers = DataLossFaultsBetween(result, write, until);
  if (takers.empty()) {
    return absl::StrCat(version, " was lost: ",
                        !write.log_position.present() ? "no replica kept it."
                        : LeaderChanged(history, write, until)
                            ? "the next leader did not have it."
                            : "the leader did not keep it.");
  }
  const LedgerEntry* taker = takers.front();
  if (takers.size() > 1) {
    constexpr std::size_t kNamed = 4;
    std::string text = absl::StrCat(
        version, " was lost in one of these faults: ", FaultText(*taker));
    for (std::size_t i = 1; i < std::min(takers.size(), kNamed); ++i) {
      absl::StrAppend(&text, ", ", FaultText(*takers[i]));
    }
    return text + (takers.size() > kNamed ? ", and more." : ".");
  }
  // Use only the text before the first comma: it says what the disk lost.
  const std::string& effect = taker->effect.text;
  return absl::StrCat(version, " was lost in a fault (", FaultText(*taker),
                      "): ", effect.substr(0, effect.find(", ")), ".");
}

// True if `op` reads at a level that must see all earlier acknowledged writes.
bool MustSeeAllWrites(const Operation& op) {
  return op.ObservesVersion() && op.tag_known &&
         (op.kind != reports::OpKind::kGet ||
          op.read_delivered >= reports::ReadLevel::kLeader);
}

// The lost writes of one key whose loss no read has shown so far. Maps the
// call_seq of each write to its return_seq.
using Unnoticed = std::multimap<std::uint64_t, std::uint64_t>;

reports::Finding LostWriteFinding(const reports::History& history,
                                  reports::OpIndex lost) {
  const Operation& write = history.op(lost);
  const bool leaderless = !write.log_position.present();
  reports::Finding finding{.kind = reports::FindingKind::kLostAck,
                           .key = write.key};
  finding.missed_write = lost;
  finding.ops.push_back(lost);
  reports::CompleteFinding(history, &finding);
  reports::SetVisibleAtEnd(history, &finding);
  finding.explanation = {
      absl::StrCat(reports::ClientText(write), "'s ",
                   reports::ActionText(history, write), " was ",
                   reports::OutcomeText(history, write), " at ",
                   reports::TimestampText(write.return_ns),
                   leaderless ? "." : ", as entry ",
                   leaderless ? "" : absl::StrCat(write.log_position.entry()),
                   leaderless ? "" : " of the log."),
      absl::StrCat(leaderless
                       ? "No replica kept it until a later write replaced it. "
                       : "At the end no replica has that entry: the log "
                         "continued without it. ",
                   "Clients may not have observed the loss."),
      "Violated property: an acknowledged write persists until it is "
      "overwritten."};
  return finding;
}

bool MentionsKey(const CheckResult& check, reports::KeyId key) {
  return absl::c_any_of(check.findings, [key](const reports::Finding& f) {
    return f.key == key;
  });
}

void AddLostWriteFindings(const reports::History& history,
                          const std::vector<reports::OpIndex>& lost,
                          CheckResult* check) {
  // Reports only the last lost write of each key; it overwrote the earlier
  // ones.
  for (auto write = lost.rbegin(); write != lost.rend(); ++write) {
    if (check->findings.size() >= CheckResult::kMaxFindings) break;
    if (!MentionsKey(*check, history.op(*write).key)) {
      check->findings.push_back(LostWriteFinding(history, *write));
    }
  }
  const bool by_logs = history.op(lost.front()).log_position.present();
  check->observed_losses =
      std::max(check->observed_losses, CountObservedLosses(history, lost));
  check->status = CheckStatus::kViolated;
  check->violations = std::max<std::uint64_t>(check->violations, lost.size());
  check->summary = absl::StrCat(lost.size(), " of ", check->coverage,
                                " acknowledged writes, according to the ",
                                by_logs ? "logs" : "stores", "; ",
                                check->observed_losses, " observed by clients");
}

}  // namespace

std::uint64_t CountObservedLosses(const History& history,
                                  const std::vector<OpIndex>& lost) {
  std::map<reports::KeyId, Unnoticed> keys;
  for (const OpIndex i : lost) {
    const Operation& write = history.op(i);
    keys[write.key].emplace(write.call_seq, write.return_seq);
  }
  // Maps the tag of each write to its return_seq.
  std::map<reports::Tag, std::uint64_t> returned;
  returned[reports::kInitialTag] = 0;
  for (const Operation& op : history.ops()) {
    if (op.Writes() && keys.contains(op.key)) {
      returned[op.op_id] = op.return_seq;
    }
  }
  std::uint64_t noticed = 0;
  for (const Operation& op : history.ops()) {
    const auto key = keys.find(op.key);
    if (key == keys.end() || !MustSeeAllWrites(op)) continue;
    const auto seen = returned.find(op.observed_tag);
    if (seen == returned.end()) continue;
    // A read that misses several writes counts once. It proves only that the
    // newest of them is lost, because that one may have overwritten the others.
    bool missed_any = false;
    Unnoticed& writes = key->second;
    for (auto at = writes.upper_bound(seen->second);
         at != writes.end() && at->first < op.call_seq;) {
      const bool missed = at->second < op.call_seq;
      missed_any |= missed;
      at = missed ? writes.erase(at) : std::next(at);
    }
    noticed += missed_any;
  }
  return noticed;
}

void ExplainStaleReadsFromLogs(const RunResult& result,
                               std::vector<reports::CheckResult>* checks) {
  // Ascending.
  const std::vector<OpIndex>& lost = *Kv(result).writes_lost_from_replicas;
  for (reports::CheckResult& check : *checks) {
    for (reports::Finding& finding : check.findings) {
      if (finding.kind != reports::FindingKind::kLostAck ||
          finding.cause_sentence_index == 0)
        continue;
      const bool is_lost =
          std::binary_search(lost.begin(), lost.end(), finding.missed_write);
      std::string& reason = finding.explanation[finding.cause_sentence_index];
      if (is_lost) {
        reason = WhyLost(result, finding);
        continue;
      }
      finding.kind = reports::FindingKind::kStaleRead;
      reason = absl::StrCat(
          "At the end the replicas have ",
          reports::VersionText(result.history.op(finding.missed_write).op_id),
          " or a later write, but the read returned an older version.");
    }
  }
}

void AdjustForWriteConflicts(const WriteConflicts& conflicts,
                             std::vector<reports::CheckResult>* checks) {
  for (reports::CheckResult& check : *checks) {
    const std::uint64_t lost = conflicts.all_lost();
    const bool judged = lost > 0 || check.status != CheckStatus::kNotApplicable;
    if (check.id != reports::kLostAcksCheck || !judged) continue;
    const std::uint64_t all = conflicts.acknowledged + conflicts.changes;
    check.violations = lost;
    check.coverage = all;
    check.method = "versions at the end";
    if (lost > 0) {
      check.status = CheckStatus::kViolated;
      check.summary = absl::StrCat(lost, " of ", all, " acknowledged writes");
      continue;
    }
    check.status = CheckStatus::kHolds;
    check.observed_losses = 0;
    check.findings.clear();
    check.notes.clear();
    check.verified_writes = all;
    check.summary = reports::VerifiedText(check);
  }
}

std::vector<reports::OpIndex> UnexplainedLosses(const RunResult& result) {
  absl::flat_hash_set<OpId> unexplained;
  for (const LogForks::DroppedOp& dropped : Kv(result).forks->dropped) {
    if (!dropped.by_failover && !dropped.was_duplicate)
      unexplained.insert(dropped.op);
  }
  std::vector<reports::OpIndex> lost;
  if (unexplained.empty() || !Kv(result).writes_lost_from_replicas) return lost;
  for (const reports::OpIndex write : *Kv(result).writes_lost_from_replicas) {
    const OpId op(result.history.op(write).op_id);
    if (unexplained.contains(op)) lost.push_back(write);
  }
  return lost;
}

void AddWritesLostFromReplicas(const reports::History& history,
                               const std::vector<reports::OpIndex>& lost,
                               std::vector<CheckResult>* checks) {
  const bool by_logs = absl::c_any_of(history.ops(), [](const Operation& op) {
    return op.log_position.present();
  });
  for (CheckResult& check : *checks) {
    if (check.id != reports::kLostAcksCheck) continue;
    if (!lost.empty()) {
      AddLostWriteFindings(history, lost, &check);
    } else if (check.status != CheckStatus::kViolated && check.coverage > 0 &&
               by_logs) {
      // Even the writes that no client read are in the logs.
      check.status = CheckStatus::kHolds;
      check.verified_writes = check.coverage;
      check.summary = reports::VerifiedText(check);
    } else if (check.status == CheckStatus::kNotApplicable &&
               check.coverage > 0) {
      check.status = CheckStatus::kHolds;
      check.summary =
          absl::StrCat(check.coverage, " acknowledged, verified in the stores");
    }
  }
}

}  // namespace wringer::sim

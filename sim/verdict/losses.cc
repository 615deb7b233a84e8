#include "sim/verdict/losses.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "sim/design/expectation.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

using reports::History;
using reports::Operation;
using reports::OpIndex;

std::string FaultText(const LedgerEntry& entry) {
  return absl::StrCat(NameOf(entry.fault.kind), " of ", entry.target, " at ",
                      reports::MomentText(entry.fired_at));
}

// Returns the last fault that destroyed data between the call of the write and
// `until`; null if there was none.
const LedgerEntry* TakerOf(const RunResult& result, const Operation& write,
                           Nanos until) {
  const LedgerEntry* taker = nullptr;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective || !TakesData(entry)) {
      continue;
    }
    if (entry.fired_at < write.call_ns || entry.fired_at > until) continue;
    if (taker == nullptr || entry.fired_at > taker->fired_at) taker = &entry;
  }
  return taker;
}

std::string WhyLost(const RunResult& result, const reports::Finding& finding) {
  const History& history = result.history;
  const Operation& write = history.op(finding.victim_op);
  const Nanos until = finding.witness_op == reports::kNoOp
                          ? result.load_ended
                          : history.op(finding.witness_op).return_ns;
  const std::string version = reports::VersionText(write.op_id);
  const LedgerEntry* taker = TakerOf(result, write, until);
  if (taker == nullptr) {
    return absl::StrCat(version, " was lost: the next leader did not have it.");
  }
  // Use only the text before the first comma: it says what the disk lost.
  const std::string& effect = taker->effect.text;
  return absl::StrCat(version, " was lost by the ", FaultText(*taker), ": ",
                      effect.substr(0, effect.find(", ")), ".");
}

// Strong enough to return every write that was acknowledged before.
bool SeesAll(const Operation& op) {
  return op.Observes() && op.tag_known &&
         (op.kind != reports::OpKind::kGet ||
          op.read_given >= reports::ReadLevel::kLeader);
}

// The lost writes of one key whose loss no read has shown so far. Maps the
// call_seq of each write to its return_seq.
using Unnoticed = std::multimap<std::uint64_t, std::uint64_t>;

}  // namespace

bool TakesData(const LedgerEntry& entry) {
  const FaultKind kind = entry.fault.kind;
  if (InfoOf(kind).breaks == FaultClass::kPowerLoss) {
    return entry.effect.lost_on_disk > 0;
  }
  if (kind == FaultKind::kIgnoredSync) return entry.effect.silent_losses > 0;
  return DamagesDisk(kind);
}

std::string DamageText(const RunResult& result) {
  std::string text;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective) continue;
    if (!TakesData(entry)) continue;
    absl::StrAppend(&text, text.empty() ? "" : ", ", FaultText(entry));
  }
  return text;
}

std::uint64_t CountNoticed(const History& history,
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
    if (key == keys.end() || !SeesAll(op)) continue;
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

void ExplainByLogs(const RunResult& result,
                   std::vector<reports::CheckResult>* checks) {
  const std::vector<OpIndex>& lost = *result.lost_by_logs;  // ascending
  for (reports::CheckResult& check : *checks) {
    for (reports::Finding& finding : check.findings) {
      if (finding.kind != "lost-ack" || finding.reason == 0) continue;
      const bool is_lost =
          std::binary_search(lost.begin(), lost.end(), finding.victim_op);
      std::string& reason = finding.explanation[finding.reason];
      if (is_lost) {
        reason = WhyLost(result, finding);
        continue;
      }
      finding.kind = "stale-read";
      reason = absl::StrCat(
          reports::VersionText(result.history.op(finding.victim_op).op_id),
          " was not lost: the replicas have it in their logs. The reader was "
          "served an old version.");
    }
  }
}

void CorrectByConflicts(const WriteConflicts& conflicts,
                        std::vector<reports::CheckResult>* checks) {
  using reports::CheckStatus;
  for (reports::CheckResult& check : *checks) {
    const bool judged = check.status != CheckStatus::kNotApplicable;
    if (check.id != "lost-acks" || !judged) continue;
    const std::uint64_t lost = conflicts.all_lost();
    const std::uint64_t all = conflicts.answered + conflicts.changes;
    check.violations = lost;
    check.coverage = all;
    check.method = "versions at the end";
    if (lost > 0) {
      check.summary = absl::StrCat(lost, " of ", all, " acknowledged writes");
      continue;
    }
    check.status = CheckStatus::kHolds;
    check.noticed = 0;
    check.findings.clear();
    check.notes.clear();
    check.summary = absl::StrCat(all, " acknowledged");
  }
}

}  // namespace wringer::sim

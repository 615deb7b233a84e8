#include "sim/verdict/losses.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/check/lost_acks.h"
#include "reports/history/describe.h"
#include "sim/scenario/names.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/rules/guarantees.h"

namespace wringer::sim {
namespace {

using reports::History;
using reports::Operation;
using reports::OpIndex;
using reports::Transaction;

std::string FaultText(const LedgerEntry& entry) {
  return absl::StrCat(NameOf(entry.fault.kind), " of ", entry.target, " at ",
                      reports::MomentText(entry.fired_at));
}

// Returns the faults that destroyed data between the call of the write and
// `until`, the latest first.
std::vector<const LedgerEntry*> TakersOf(const RunResult& result,
                                         const Operation& write, Nanos until) {
  const auto at = [](const LedgerEntry& entry) {
    return InfoOf(entry.fault.kind).at_end ? entry.ended_at : entry.fired_at;
  };
  std::vector<const LedgerEntry*> takers;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective || !TakesData(entry)) {
      continue;
    }
    if (at(entry) < write.call_ns || at(entry) > until) continue;
    takers.push_back(&entry);
  }
  std::ranges::stable_sort(takers, {}, [&](auto* one) { return -at(*one); });
  return takers;
}

std::string WhyLost(const RunResult& result, const reports::Finding& finding) {
  const History& history = result.history;
  const Operation& write = history.op(finding.victim_op);
  const Nanos until = finding.proof_op == reports::kNoOp
                          ? result.load_ended
                          : history.op(finding.proof_op).return_ns;
  const std::string version = reports::VersionText(write.op_id);
  const auto takers = TakersOf(result, write, until);
  if (takers.empty()) {
    return absl::StrCat(version, " was lost: the next leader did not have it.");
  }
  const LedgerEntry* taker = takers.front();
  if (takers.size() > 1) {
    constexpr std::size_t kNamed = 4;
    std::string text =
        absl::StrCat(version, " was lost by the ", FaultText(*taker),
                     ", or by an earlier fault: ");
    for (std::size_t i = 1; i < std::min(takers.size(), kNamed); ++i) {
      absl::StrAppend(&text, i > 1 ? ", " : "", FaultText(*takers[i]));
    }
    return text + (takers.size() > kNamed ? ", and more." : ".");
  }
  // Use only the text before the first comma: it says what the disk lost.
  const std::string& effect = taker->effect.text;
  return absl::StrCat(version, " was lost by the ", FaultText(*taker), ": ",
                      effect.substr(0, effect.find(", ")), ".");
}

// True if `op` reads at a level that must see all earlier acknowledged writes.
bool SeesAll(const Operation& op) {
  return op.Observes() && op.tag_known &&
         (op.kind != reports::OpKind::kGet ||
          op.read_given >= reports::ReadLevel::kLeader);
}

// The lost writes of one key whose loss no read has shown so far. Maps the
// call_seq of each write to its return_seq.
using Unnoticed = std::multimap<std::uint64_t, std::uint64_t>;

using KeyVersion = std::pair<reports::KeyId, reports::Tag>;
// For each version, the acknowledged transactions that replaced it.
using Successors = std::map<KeyVersion, std::vector<const Transaction*>>;

Successors SuccessorsOf(const History& history) {
  Successors successors;
  for (const Transaction& txn : history.transactions()) {
    if (txn.outcome != reports::Outcome::kOk) continue;
    for (const reports::TxnAccess& access : txn.accesses) {
      if (!access.writes || access.replaced == txn.op_id) continue;
      successors[{access.key, access.replaced}].push_back(&txn);
    }
  }
  return successors;
}

// Returns the final version of each key, the version that it replaced, and so
// on, as far back as is known. The chain of a key is complete if it contains
// kInitialTag.
std::set<KeyVersion> KeptVersions(const Scenario& scenario,
                                  const RunResult& result) {
  // At isolation levels other than "read committed", a write can replace only
  // the version that its transaction read. So the replaced version is known
  // even if the outcome of the transaction is unknown.
  const bool replaces_seen =
      scenario.workload.levels.isolation != txn::Isolation::kReadCommitted;
  std::map<KeyVersion, reports::Tag> previous;
  for (const Transaction& txn : result.history.transactions()) {
    const bool ok = txn.outcome == reports::Outcome::kOk;
    if (!txn.Writes() || (!ok && !replaces_seen)) continue;
    for (const reports::TxnAccess& access : txn.accesses) {
      if (!access.writes) continue;
      previous[{access.key, txn.op_id}] =
          ok || access.replaced != reports::kInitialTag ? access.replaced
                                                        : access.seen;
    }
  }
  std::set<KeyVersion> kept;
  for (KeyVersion version : result.txn_versions) {
    while (kept.insert(version).second && previous.contains(version)) {
      version.second = previous[version];
    }
  }
  return kept;
}

struct TxnWrite {
  const Transaction* txn = nullptr;
  reports::KeyId key = 0;
};

struct TxnLosses {
  // Maps the id of each provably lost transaction to one of its lost writes.
  std::map<reports::Tag, TxnWrite> lost;
  // Some acknowledged write is neither provably lost nor provably kept.
  bool unknown = false;
};

TxnLosses LostTransactions(const Scenario& scenario, const RunResult& result) {
  const Successors successors = SuccessorsOf(result.history);
  const std::set<KeyVersion> kept = KeptVersions(scenario, result);
  std::vector<TxnWrite> open;
  std::size_t writes = 0;  // counts those that are not provably kept
  for (const auto& [version, txns] : successors) {
    const reports::KeyId key = version.first;
    // Without a loss, each version is replaced at most once. If `kept` does not
    // show which of the successors was kept, assume the one that returned last.
    const bool shown =
        kept.contains(version) || kept.contains({key, reports::kInitialTag});
    const Transaction* last = *std::max_element(
        txns.begin(), txns.end(), [](const auto* a, const auto* b) {
          return a->return_seq < b->return_seq;
        });
    for (const Transaction* txn : txns) {
      if (kept.contains({key, txn->op_id})) continue;
      ++writes;
      if (shown || txn != last) open.push_back({txn, key});
    }
  }
  TxnLosses losses;
  std::set<KeyVersion> visited;
  while (!open.empty()) {
    const auto [txn, key] = open.back();
    open.pop_back();
    if (!visited.emplace(key, txn->op_id).second) continue;
    losses.lost.emplace(txn->op_id, TxnWrite{txn, key});
    // A write that replaced a lost version is lost, too.
    const auto next = successors.find({key, txn->op_id});
    if (next == successors.end()) continue;
    for (const Transaction* later : next->second) open.push_back({later, key});
  }
  losses.unknown = visited.size() < writes;
  return losses;
}

reports::Finding LostFinding(const History& history, const Transaction& txn,
                             reports::KeyId key) {
  reports::Finding finding{
      .kind = "lost-ack", .key = key, .calls = {txn.op_id}};
  reports::Complete(history, &finding);
  finding.at_ns = txn.return_ns;
  finding.explanation = {
      absl::StrCat("client ", txn.client, "'s transaction wrote ",
                   reports::VersionText(txn.op_id), " to ", finding.key_text,
                   ", and was acknowledged at ",
                   reports::MomentText(txn.return_ns), "."),
      "Later the key had an older version again.",
      "Rule broken: what was acknowledged stays, until it is overwritten."};
  return finding;
}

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
          "At the end the replicas have ",
          reports::VersionText(result.history.op(finding.victim_op).op_id),
          " or a later write. Yet the read returned an older version.");
    }
  }
}

void AddLostTransactions(const Scenario& scenario, const RunResult& result,
                         std::vector<reports::CheckResult>* checks) {
  using reports::CheckStatus;
  const History& history = result.history;
  const auto acknowledged = static_cast<std::uint64_t>(std::count_if(
      history.transactions().begin(), history.transactions().end(),
      [](const Transaction& txn) {
        return txn.outcome == reports::Outcome::kOk && txn.Writes();
      }));
  if (acknowledged == 0) return;
  const auto [lost, unknown] = LostTransactions(scenario, result);
  for (reports::CheckResult& check : *checks) {
    if (check.id != "lost-acks") continue;
    check.coverage += acknowledged;
    check.violations += lost.size();
    if (!lost.empty()) {
      const auto& [txn, key] = lost.begin()->second;
      check.findings.push_back(LostFinding(history, *txn, key));
    }
    if (check.violations > 0) {
      check.status = CheckStatus::kViolated;
      check.summary = absl::StrCat(check.violations, " of ", check.coverage,
                                   " acknowledged writes and transactions");
    } else if (unknown && (WaivedGuarantees(scenario, result) & kDur) != 0) {
      check.status = CheckStatus::kNotApplicable;
      check.summary = "the final data does not show which transactions it has";
    } else if (!result.txn_versions.empty() || check.holds()) {
      check.status = CheckStatus::kHolds;
      if (!unknown) check.verified += acknowledged;
      check.summary = reports::VerifiedText(check);
    }
  }
}

void CorrectByConflicts(const WriteConflicts& conflicts,
                        std::vector<reports::CheckResult>* checks) {
  using reports::CheckStatus;
  for (reports::CheckResult& check : *checks) {
    const std::uint64_t lost = conflicts.all_lost();
    const bool judged = lost > 0 || check.status != CheckStatus::kNotApplicable;
    if (check.id != "lost-acks" || !judged) continue;
    const std::uint64_t all = conflicts.answered + conflicts.changes;
    check.violations = lost;
    check.coverage = all;
    check.method = "versions at the end";
    if (lost > 0) {
      check.status = CheckStatus::kViolated;
      check.summary = absl::StrCat(lost, " of ", all, " acknowledged writes");
      continue;
    }
    check.status = CheckStatus::kHolds;
    check.noticed = 0;
    check.findings.clear();
    check.notes.clear();
    check.verified = all;
    check.summary = reports::VerifiedText(check);
  }
}

void CountLostWrites(const Scenario& scenario, const RunResult& result,
                     std::vector<reports::CheckResult>* checks) {
  if (result.lost_by_logs) {
    AddLostByLogs(result.history, *result.lost_by_logs, checks);
  }
  AddLostTransactions(scenario, result, checks);
  if (result.conflicts) CorrectByConflicts(*result.conflicts, checks);
}

}  // namespace wringer::sim

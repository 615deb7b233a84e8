#include "sim/verdict/losses.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/check/lost_acks.h"
#include "reports/history/describe.h"
#include "sim/scenario/names.h"
#include "sim/scenario/rules/guarantees.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/inspector.h"

namespace wringer::sim {
namespace {

using reports::History;
using reports::Transaction;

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
std::set<KeyVersion> SurvivingVersions(const Scenario& scenario,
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
                                                        : access.observed_tag;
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
  const std::set<KeyVersion> kept = SurvivingVersions(scenario, result);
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

reports::Finding LostTxnFinding(const History& history, const Transaction& txn,
                                reports::KeyId key) {
  reports::Finding finding{.kind = reports::FindingKind::kLostAck,
                           .key = key,
                           .proof_op_ids = {txn.op_id}};
  reports::CompleteFinding(history, &finding);
  // Only the final state shows the loss.
  finding.at_ns = std::max(txn.return_ns, history.final_state().healed_ns);
  finding.explanation = {
      absl::StrCat("client ", txn.client, "'s transaction wrote ",
                   reports::VersionText(txn.op_id), " to ", finding.key_text,
                   ", and was acknowledged at ",
                   reports::TimestampText(txn.return_ns), "."),
      "The key later reverted to an older version.",
      "Violated property: an acknowledged write persists until it is "
      "overwritten."};
  return finding;
}

}  // namespace

std::string FaultText(const LedgerEntry& entry) {
  return absl::StrCat(NameOf(entry.fault.kind), " on ", entry.target, " at ",
                      reports::TimestampText(entry.fired_at));
}

bool DestroysStoredData(const LedgerEntry& entry) {
  const FaultKind kind = entry.fault.kind;
  if (InfoOf(kind).fault_class == FaultClass::kPowerLoss) {
    return entry.effect.lost_on_disk > 0;
  }
  if (kind == FaultKind::kIgnoredSync) return entry.effect.silent_losses > 0;
  return CorruptsDisk(kind);
}

std::string DataLossFaultsText(const RunResult& result) {
  std::string text;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != FaultVerdict::kEffective) continue;
    if (!DestroysStoredData(entry)) continue;
    absl::StrAppend(&text, text.empty() ? "" : ", ", FaultText(entry));
  }
  return text;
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
    if (check.id != reports::kLostAcksCheck) continue;
    check.coverage += acknowledged;
    check.violations += lost.size();
    if (!lost.empty()) {
      const auto& [txn, key] = lost.begin()->second;
      check.findings.push_back(LostTxnFinding(history, *txn, key));
    }
    if (check.violations > 0) {
      check.status = CheckStatus::kViolated;
      check.summary = absl::StrCat(check.violations, " of ", check.coverage,
                                   " acknowledged writes and transactions");
    } else if (unknown && (WaivedGuarantees(scenario, result) & kDur) != 0) {
      check.status = CheckStatus::kNotApplicable;
      check.summary =
          "the final state does not show which transactions it contains";
    } else if (!result.txn_versions.empty() || check.holds()) {
      check.status = CheckStatus::kHolds;
      if (!unknown) check.verified_writes += acknowledged;
      check.summary = reports::VerifiedText(check);
    }
  }
}

void CountLostWrites(const Scenario& scenario, const RunResult& result,
                     std::vector<reports::CheckResult>* checks) {
  InspectorOf(scenario).AddLostWrites(result, checks);
  AddLostTransactions(scenario, result, checks);
}

}  // namespace wringer::sim

#include "reports/transactions/fencing.h"

#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

bool IsGuardedKey(Slice key) { return key.find("/guarded") != Slice::npos; }

}  // namespace

bool UsesLocks(const History& history) {
  for (KeyId key = 0; key < history.key_count(); ++key) {
    const Slice name = history.key_name(key);
    if (IsGuardedKey(name) || name.find("/lock") != Slice::npos) return true;
  }
  return false;
}

CheckResult CheckFencing(const History& history) {
  CheckResult result{.name = "locks are fenced", .id = "fencing"};
  result.method = "tokens";
  // The fencing token (fencing.h) of each version that some client has read.
  // The map is never iterated, so its order cannot change the output.
  absl::flat_hash_map<std::pair<KeyId, Tag>, std::int64_t> tokens;
  const auto each = [&history](auto visit) {
    for (const Transaction& txn : history.transactions()) {
      if (txn.outcome == Outcome::kFail) continue;
      for (const TxnAccess& access : txn.accesses) {
        if (IsGuardedKey(history.key_name(access.key))) visit(txn, access);
      }
    }
  };
  each([&](const Transaction& txn, const TxnAccess& access) {
    if (!access.reads || txn.outcome != Outcome::kOk) return;
    tokens[{access.key, access.observed_tag}] = access.number;
  });
  each([&](const Transaction& txn, const TxnAccess& access) {
    if (!access.writes) return;
    const auto before = tokens.find({access.key, access.replaced});
    const auto own = tokens.find({access.key, txn.op_id});
    const bool answered = txn.outcome == Outcome::kOk;
    if (own == tokens.end() || (answered && before == tokens.end())) return;
    ++result.coverage;
    // Without an answer, only the token that the writer had read is known.
    const std::int64_t previous = answered ? before->second : access.number;
    if (own->second >= previous) return;
    Finding finding{.kind = FindingKind::kStaleHolder,
                    .key = access.key,
                    .proof_op_ids = {txn.op_id}};
    CompleteFinding(history, &finding);
    finding.at_ns = txn.return_ns;
    finding.explanation = {
        absl::StrCat("client ", txn.client, " wrote ", finding.key_text,
                     " with token ", own->second, ", ",
                     TimestampText(txn.call_ns), " to ",
                     TimestampText(txn.return_ns), "."),
        absl::StrCat(
            "A later holder of the lock had already written with token ",
            previous, "."),
        "Violated property: once a lock has a new holder, writes by the "
        "previous holder have no effect."};
    result.Add(std::move(finding));
  });
  result.steps = result.coverage;
  result.summary = PluralizedCount(result.coverage, "write") + " under locks";
  if (result.coverage == 0)
    SetUntested("no client wrote while holding a lock", &result);
  SortAndTrimFindings(&result);
  return result;
}

}  // namespace wringer::reports

#include "reports/check/phantoms.h"

#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "reports/check/explain_zones.h"
#include "reports/check/facts/value_match.h"
#include "reports/check/zones.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

class PhantomChecker {
 public:
  PhantomChecker(const HistoryIndex& index, bool effects_may_be_undone)
      : index_(index),
        history_(index.history()),
        effects_may_be_undone_(effects_may_be_undone) {
    result_.name = "no phantom value";
    result_.id = kPhantomsCheck;
    result_.method = "tags";
  }

  CheckResult Run() {
    for (OpIndex i = 0; i < history_.size(); ++i) {
      const Operation& op = history_.op(i);
      if (op.ObservesVersion() && op.tag_known) CheckRead(i, op);
    }
    // Skips the keys that only transactions use, because the history does not
    // have the bytes that they wrote.
    absl::flat_hash_set<KeyId> of_txns;
    for (const Transaction& txn : history_.transactions()) {
      for (const TxnAccess& access : txn.accesses) {
        if (index_.OpsOnKey(access.key).empty()) of_txns.insert(access.key);
      }
    }
    for (const FinalReplica& replica : history_.final_state().replicas) {
      for (const FinalEntry& entry : replica.entries) {
        if (!of_txns.contains(entry.key)) CheckFinalEntry(replica, entry);
      }
    }
    result_.steps = result_.coverage;
    result_.summary = PluralizedCount(result_.coverage, "value") + " checked";
    if (!result_.holds()) {
      absl::StrAppend(&result_.summary, ", ",
                      PluralizedCount(result_.violations, "phantom"));
    }
    if (undone_ > 0) {
      absl::StrAppend(&result_.summary, ", ", undone_,
                      " from operations that later failed");
    }
    if (!tested_)
      SetUntested(history_.transactions().empty()
                      ? "no value was read"
                      : "no value was read outside of transactions",
                  &result_);
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  void CheckRead(OpIndex i, const Operation& op) {
    ++result_.coverage;
    tested_ |= op.found || op.observed_tag != kInitialTag;
    const OpIndex writer = index_.WriterOf(op.key, op.observed_tag);
    Conflict conflict{.time = op.return_seq, .a_write = writer};
    conflict.a_called_op = i;
    if (writer == kNoOp && op.observed_tag != kInitialTag) {
      if (effects_may_be_undone_ && WasRefused(op.key, op.observed_tag)) {
        ++undone_;
        return;
      }
      conflict.kind = ConflictKind::kNeverWritten;
      conflict.a_write = index_.FindOpById(op.observed_tag);
    } else if (!ValueMatches(history_, writer, op.found, op.observed_digest)) {
      conflict.kind = ConflictKind::kWrongValue;
    } else if (writer != kNoOp &&
               op.return_seq < history_.op(writer).call_seq) {
      conflict.kind = ConflictKind::kFutureRead;
    } else {
      return;
    }
    result_.AddOrCount(
        ExplainConflict(index_, op.key, index_.OpsOnKey(op.key), conflict));
  }

  // True if the operation with id `tag` was refused. It may still have been
  // seen: it can succeed, be undone, and be refused when it is executed again.
  bool WasRefused(KeyId key, Tag tag) const {
    const OpIndex tried = index_.FindOpById(tag);
    if (tried == kNoOp) return false;
    const Operation& op = history_.op(tried);
    return op.key == key && op.WasRefused();
  }

  void CheckFinalEntry(const FinalReplica& replica, const FinalEntry& entry) {
    ++result_.coverage;
    tested_ = true;
    const OpIndex writer = index_.WriterOf(entry.key, entry.tag);
    const bool made = writer != kNoOp || entry.tag == kInitialTag;
    if (made && ValueMatches(history_, writer, entry.found, entry.digest)) {
      return;
    }
    // The client was told that the operation was refused, but the replica holds
    // its effect. That is allowed if effects may be undone.
    if (!made && effects_may_be_undone_ && WasRefused(entry.key, entry.tag)) {
      ++undone_;
      return;
    }
    Finding finding{.kind = FindingKind::kPhantom, .key = entry.key};
    finding.missed_write = made ? writer : index_.FindOpById(entry.tag);
    if (finding.missed_write != kNoOp)
      finding.ops.push_back(finding.missed_write);
    CompleteFinding(history_, &finding);
    finding.at_ns = history_.final_state().healed_ns;
    finding.AddSentence("At the end, ", history_.name(replica.node), " holds ",
                        VersionText(entry.tag), " of ", finding.key_text, ".");
    finding.AddSentence(
        made
            ? "The value differs from the one that was written."
            : "No successful or indeterminate operation wrote it to this key.");
    finding.AddSentence(
        "Violated property: a replica holds only values that were written.");
    result_.AddOrCount(std::move(finding));
  }

  const HistoryIndex& index_;
  const History& history_;
  const bool effects_may_be_undone_;
  std::size_t undone_ = 0;
  bool tested_ = false;  // some value was seen, not only absent keys
  CheckResult result_;
};

}  // namespace

CheckResult CheckPhantoms(const HistoryIndex& index,
                          bool effects_may_be_undone) {
  return PhantomChecker(index, effects_may_be_undone).Run();
}

}  // namespace wringer::reports

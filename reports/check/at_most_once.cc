#include "reports/check/at_most_once.h"

#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/check/facts/version_order.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

class AtMostOnceChecker {
 public:
  explicit AtMostOnceChecker(const HistoryIndex& index)
      : index_(index), history_(index.history()) {
    result_.name = "at-most-once execution";
    result_.id = "at-most-once";
    result_.method = "versions that came back";
  }

  CheckResult Run() {
    for (const Operation& op : history_.ops()) {
      if (op.Writes() && op.attempts > 1) ++result_.coverage;
    }
    if (result_.coverage > 0) {
      for (const KeyId key : index_.keys()) CheckKey(key);
    }
    result_.summary = PluralizedCount(result_.coverage, "retried write");
    if (!result_.holds()) {
      result_.summary =
          absl::StrCat(result_.violations, " of ",
                       PluralizedCount(result_.coverage, "retried write"));
    }
    if (result_.coverage == 0) {
      SetUntested("no write was retried", &result_);
    } else if (!tested_) {
      SetUntested("no key was read after a retried write", &result_);
    }
    SortAndTrimFindings(&result_);
    return std::move(result_);
  }

 private:
  // Visits the answers in the order of their return, and tracks the newest
  // version seen.
  void CheckKey(KeyId key) {
    std::vector<OpIndex> seers;
    bool retried = false;
    for (const OpIndex i : index_.OpsOnKey(key)) {
      const Operation& op = history_.op(i);
      retried |= op.Writes() && op.attempts > 1;
      if (op.ObservesVersion() && op.tag_known) seers.push_back(i);
    }
    absl::c_sort(seers, [this](OpIndex a, OpIndex b) {
      return history_.op(a).return_seq < history_.op(b).return_seq;
    });
    result_.steps += seers.size();
    OpIndex newest = kNoOp;  // write of the newest version seen
    OpIndex seen_by = kNoOp;
    OpIndex blamed = kNoOp;
    for (const OpIndex i : seers) {
      const Operation& op = history_.op(i);
      const OpIndex made = index_.WriterOf(key, op.observed_tag);
      if (made == kNoOp) continue;
      // No version is certainly newer than a write without a response. So
      // replace such a write by any other version that is not older.
      if (newest == kNoOp || IsOlderVersion(history_, newest, made) ||
          (made != newest && !history_.op(newest).WriteAcknowledged() &&
           !IsOlderVersion(history_, made, newest))) {
        newest = made;
        seen_by = i;
      } else if (made != blamed && CheckReapplied(made, newest, seen_by, i)) {
        blamed = made;
        result_.Add(Explain(made, newest, seen_by, i));
      }
    }
    if (newest == kNoOp) return;
    tested_ |= retried;
    CheckFinalState(key, newest, seen_by, blamed);
  }

  // True if write `made` was applied a second time: it was retried and is older
  // than write `newest`, but the operation `late` saw it at a higher log index
  // than the index of `newest`.
  bool CheckReapplied(OpIndex made, OpIndex newest, OpIndex seen_by,
                      OpIndex late) const {
    const Operation& op = history_.op(late);
    const Operation& newer = history_.op(newest);
    if (history_.op(made).attempts < 2) return false;
    if (!IsOlderVersion(history_, made, newest)) return false;
    if (history_.op(seen_by).return_seq >= op.call_seq) return false;
    // The epoch comes from the client. A lagging replica may have missed that
    // the shard left its group and came back, and then answers for an older
    // epoch.
    const bool may_lag = op.read_delivered == ReadLevel::kLocal ||
                         op.read_delivered == ReadLevel::kBounded;
    if (may_lag && op.log_position.epoch() != newer.log_position.epoch())
      return false;
    return op.log_position.present() && newer.log_position.present() &&
           op.log_position.index > newer.log_position.index;
  }

  void CheckFinalState(KeyId key, OpIndex newest, OpIndex seen_by,
                       OpIndex blamed) {
    // A lagging replica still holds old versions, so the final state is
    // evidence only if the replicas have stopped changing.
    if (!history_.final_state().at_rest) return;
    for (const FinalReplica& replica : history_.final_state().replicas) {
      if (!replica.reachable || !replica.authoritative) continue;
      const FinalEntry* entry = replica.Find(key);
      if (entry == nullptr) continue;
      const OpIndex made = index_.WriterOf(key, entry->tag);
      if (made == kNoOp || made == blamed) continue;
      if (history_.op(made).attempts < 2) continue;
      if (!IsOlderVersion(history_, made, newest)) continue;
      result_.Add(Explain(made, newest, seen_by, kNoOp));
      return;
    }
  }

  Finding Explain(OpIndex made, OpIndex newest, OpIndex seen_by,
                  OpIndex late) const {
    const Operation& write = history_.op(made);
    const Operation& newer = history_.op(newest);
    Finding finding{.kind = FindingKind::kDuplicateApply, .key = write.key};
    finding.ops = {made, newest, seen_by};
    if (late != kNoOp) finding.ops.push_back(late);
    finding.proof_op = late;
    finding.missed_write = newest;
    CompleteFinding(history_, &finding);
    finding.AddSentence(ClientText(write), " sent ",
                        ActionText(history_, write), " ", int{write.attempts},
                        " times; it was ", OutcomeText(history_, write), ".");
    finding.AddSentence(ClientText(newer), "'s ", ActionText(history_, newer),
                        " overwrote it and was observed at ",
                        TimestampText(history_.op(seen_by).return_ns), ".");
    finding.AddSentence(
        late == kNoOp ? absl::StrCat("However, the final state has ",
                                     VersionText(write.op_id), " again.")
                      : absl::StrCat("However, at ",
                                     TimestampText(history_.op(late).return_ns),
                                     ", at a later log position, the key had ",
                                     VersionText(write.op_id), " again."));
    finding.AddSentence(
        "Violated property: a request takes effect at most once, even if it is "
        "retried.");
    return finding;
  }

  const HistoryIndex& index_;
  const History& history_;
  bool tested_ = false;  // a key with retried writes was read
  CheckResult result_;
};

}  // namespace

CheckResult CheckAtMostOnce(const HistoryIndex& index) {
  return AtMostOnceChecker(index).Run();
}

}  // namespace wringer::reports

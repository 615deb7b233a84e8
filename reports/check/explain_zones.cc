#include "reports/check/explain_zones.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/check/classify.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

class ConflictExplainer {
 public:
  ConflictExplainer(const HistoryIndex& index, KeyId key, OpSpan ops)
      : index_(index), history_(index.history()), ops_(ops) {
    finding_.key = key;
  }

  Finding Explain(Conflict conflict) {
    switch (conflict.kind) {
      case ConflictKind::kNeverWritten:
        ExplainNeverWritten(conflict);
        break;
      case ConflictKind::kWrongValue:
        ExplainWrongValue(conflict);
        break;
      case ConflictKind::kFutureRead:
        ExplainFutureRead(conflict);
        break;
      case ConflictKind::kWrongRefusal:
        ExplainWrongRefusal(conflict);
        break;
      case ConflictKind::kLostUpdate:
        ExplainLostUpdate(conflict);
        break;
      case ConflictKind::kCasCycle:
        ExplainCasCycle(conflict);
        break;
      case ConflictKind::kOutOfOrder:
        SimplifyConflict(&conflict);
        PreferLastLostWrite(&conflict);
        ExplainOutOfOrder(conflict);
        break;
    }
    CompleteFinding(history_, &finding_);
    return std::move(finding_);
  }

 private:
  void SetOps(OpIndex place, OpIndex victim) {
    finding_.proof_op = place;
    finding_.missed_write = victim;
  }

  void IncludeOp(OpIndex op) {
    if (op != kNoOp) finding_.ops.push_back(op);
  }

  std::string Key() const { return KeyText(history_, finding_.key); }

  // The version an operation made or saw.
  Tag Version(OpIndex i) const {
    if (i == kNoOp) return kInitialTag;
    const Operation& op = history_.op(i);
    return op.ObservesVersion() ? op.observed_tag : op.op_id;
  }

  std::string InvocationText(OpIndex i) const {
    const Operation& op = history_.op(i);
    return absl::StrCat(ClientText(op), " called ", ActionText(history_, op),
                        " at ", TimestampText(op.call_ns));
  }

  std::string ReturnText(OpIndex i) const {
    const Operation& op = history_.op(i);
    if (op.outcome != Outcome::kOk) return "its outcome is unknown";
    return absl::StrCat("it was ", OutcomeText(history_, op), " at ",
                        TimestampText(op.return_ns));
  }

  void DescribeOp(OpIndex i, Slice before = "") {
    finding_.AddSentence(before, InvocationText(i), "; ", ReturnText(i), ".");
  }

  void ExplainNeverWritten(const Conflict& conflict) {
    finding_.kind = FindingKind::kPhantom;
    SetOps(conflict.a_called_op, conflict.a_write);
    IncludeOp(conflict.a_called_op);
    const Operation& op = history_.op(conflict.a_called_op);
    const Tag seen = op.ObservesVersion() ? op.observed_tag : op.expected_tag;
    DescribeOp(conflict.a_called_op);
    if (conflict.a_write == kNoOp) {
      finding_.AddSentence("No operation ever wrote ", VersionText(seen), ".");
    } else {
      const Operation& made = history_.op(conflict.a_write);
      IncludeOp(conflict.a_write);
      finding_.AddSentence(
          "But ", VersionText(seen), " is ", ClientText(made), "'s ",
          ActionText(history_, made), ", which ",
          made.key == op.key
              ? absl::StrCat("was reported as ", OutcomeText(history_, made))
              : "wrote another key",
          ", so it cannot have written ", Key(), ".");
    }
    finding_.AddSentence(
        "Violated property: clients see only versions that were written.");
  }

  void ExplainWrongValue(const Conflict& conflict) {
    finding_.kind = FindingKind::kPhantom;
    SetOps(conflict.a_called_op, conflict.a_write);
    IncludeOp(conflict.a_write);
    IncludeOp(conflict.a_called_op);
    const Operation& op = history_.op(conflict.a_called_op);
    DescribeOp(conflict.a_called_op);
    finding_.AddSentence("The response carries the tag of ",
                         VersionText(op.observed_tag), ", but ",
                         op.found
                             ? absl::StrCat("a different value (digest ",
                                            absl::Hex(op.observed_digest), ").")
                             : "no value.");
    finding_.AddSentence(
        "Violated property: a read returns the value that was written.");
  }

  void ExplainFutureRead(const Conflict& conflict) {
    finding_.kind = FindingKind::kPhantom;
    SetOps(conflict.a_called_op, conflict.a_write);
    IncludeOp(conflict.a_called_op);
    IncludeOp(conflict.a_write);
    DescribeOp(conflict.a_called_op);
    finding_.AddSentence("But ", InvocationText(conflict.a_write),
                         ", after that response.");
    finding_.AddSentence(
        "Violated property: no client sees a value before its write was "
        "called.");
  }

  void ExplainWrongRefusal(const Conflict& conflict) {
    finding_.kind = FindingKind::kWrongRefusal;
    SetOps(conflict.a_called_op, conflict.a_write);
    IncludeOp(conflict.a_called_op);
    IncludeOp(conflict.a_write);
    DescribeOp(conflict.a_called_op);
    finding_.AddSentence(
        "It was refused, although the key had the expected version.");
    finding_.AddSentence(
        "Violated property: a compare-and-set succeeds if the key has the "
        "expected version.");
  }

  void ExplainLostUpdate(const Conflict& conflict) {
    finding_.kind = FindingKind::kLostUpdate;
    SetOps(conflict.a_called_op, conflict.b_called_op);
    IncludeOp(conflict.a_write);
    IncludeOp(conflict.b_called_op);
    IncludeOp(conflict.a_called_op);
    DescribeOp(conflict.b_called_op);
    DescribeOp(conflict.a_called_op);
    finding_.AddSentence(
        "Both replaced ",
        VersionText(history_.op(conflict.a_called_op).expected_tag),
        ", which was written only once: one update was lost.");
    finding_.AddSentence(
        "Violated property: a version is replaced by at most one "
        "compare-and-set.");
  }

  void ExplainCasCycle(const Conflict& conflict) {
    finding_.kind = FindingKind::kNonLinearizable;
    SetOps(conflict.a_called_op, kNoOp);
    IncludeOp(conflict.a_write);
    IncludeOp(conflict.a_called_op);
    DescribeOp(conflict.a_called_op);
    finding_.AddSentence(
        "The version that it replaced derives from its own result, through a "
        "cycle of compare-and-sets.");
    finding_.AddSentence(kLinearizableRule);
  }

  // Simplifies the conflict for the reader. The conflict names the first and
  // the last operation on each of two versions. Replaces them with the earliest
  // operations that prove the conflict, if possible with the writes themselves.
  // Does nothing for compare-and-set chains (zones.h), whose first and last
  // operations belong to different versions.
  void SimplifyConflict(Conflict* c) const {
    if (c->within_cas_chain) return;
    const Tag a = Version(c->a_called_op);
    const Tag b = Version(c->b_returned_op);
    if (Version(c->a_returned_op) != a || Version(c->b_called_op) != b) return;
    c->a_write = index_.WriterOf(finding_.key, a);
    c->b_write = index_.WriterOf(finding_.key, b);
    c->a_called_op = EarliestAfter(a, c->b_returned_op);
    c->b_called_op = EarliestAfter(b, c->a_returned_op);
    // A and B are the two versions of the conflict (the fields a_* and b_*).
    // Swap them if necessary, so that A is the version seen too late.
    const bool b_is_late = c->a_called_op != kNoOp && c->b_called_op != kNoOp &&
                           c->a_returned_op != kNoOp &&
                           history_.op(c->b_called_op).ObservesVersion() &&
                           history_.op(c->b_called_op).return_seq >
                               history_.op(c->a_called_op).return_seq;
    if (b_is_late) {
      std::swap(c->a_write, c->b_write);
      std::swap(c->a_returned_op, c->b_returned_op);
      std::swap(c->a_called_op, c->b_called_op);
    }
    if (HappensBefore(c->a_write, c->b_called_op))
      c->a_returned_op = c->a_write;
    if (HappensBefore(c->b_write, c->a_called_op))
      c->b_returned_op = c->b_write;
    if (HappensBefore(c->a_returned_op, c->b_write))
      c->b_called_op = c->b_write;
  }

  // If several writes were lost, the read should have seen the last of them.
  void PreferLastLostWrite(Conflict* c) const {
    const auto is_lost = [&](OpIndex write) {
      return write != kNoOp && Classify(index_, c->a_called_op, write).kind ==
                                   FindingKind::kLostAck;
    };
    if (c->within_cas_chain || c->a_called_op == kNoOp ||
        !history_.op(c->a_called_op).ObservesVersion() || !is_lost(c->b_write))
      return;
    const OpIndex last = LastWriteBetween(index_, history_.op(c->b_write),
                                          history_.op(c->a_called_op));
    if (is_lost(last) &&
        (c->a_returned_op == kNoOp || HappensBefore(c->a_returned_op, last)))
      c->b_write = c->b_returned_op = c->b_called_op = last;
  }

  bool HappensBefore(OpIndex x, OpIndex y) const {
    return x != kNoOp && y != kNoOp &&
           history_.op(x).return_seq < history_.op(y).call_seq;
  }

  // Among the operations on version `tag` that were called after `earlier`
  // returned (all, if `earlier` is kNoOp), finds the one that returned first.
  OpIndex EarliestAfter(Tag tag, OpIndex earlier) const {
    OpIndex best = kNoOp;
    for (const OpIndex i : ops_) {
      const Operation& op = history_.op(i);
      if ((!op.Writes() && !op.ObservesVersion()) || Version(i) != tag)
        continue;
      if (earlier != kNoOp && !HappensBefore(earlier, i)) continue;
      if (best == kNoOp || op.return_seq < history_.op(best).return_seq) {
        best = i;
      }
    }
    return best;
  }

  void ExplainOutOfOrder(const Conflict& c) {
    finding_.proof_op = c.a_called_op;
    finding_.missed_write = c.b_write;
    for (const OpIndex op : {c.a_write, c.a_returned_op, c.b_write,
                             c.b_returned_op, c.b_called_op, c.a_called_op}) {
      IncludeOp(op);
    }
    if (c.within_cas_chain) {
      ExplainCasChain(c);
    } else {
      ExplainBothOrders(c);
    }
    Classification damage{FindingKind::kNonLinearizable, ""};
    if (c.a_called_op != kNoOp &&
        history_.op(c.a_called_op).ObservesVersion() && c.b_write != kNoOp &&
        !c.within_cas_chain) {
      damage = Classify(index_, c.a_called_op, c.b_write);
    }
    finding_.kind = damage.kind;
    if (!damage.evidence.empty()) {
      finding_.cause_sentence_index = finding_.explanation.size();
      finding_.AddSentence(damage.evidence);
    }
    finding_.AddSentence(kLinearizableRule);
  }

  // Explains the contradiction: A came before B, and B came before A.
  void ExplainBothOrders(const Conflict& c) {
    if (c.a_returned_op == kNoOp) {
      finding_.AddSentence("Before the first write, ", Key(), " had no value.");
    } else {
      DescribeOp(c.a_returned_op);
    }
    DescribeOp(c.b_called_op, "Then ");
    if (c.b_returned_op != c.b_called_op) {
      DescribeOp(c.b_returned_op);
    }
    DescribeOp(c.a_called_op, "Later, ");
    const Tag a = Version(c.a_called_op);
    const Tag b = Version(c.b_called_op);
    finding_.AddSentence(
        "That operation should have seen ", VersionText(b),
        " or a newer version, because ",
        a == kInitialTag
            ? "a key cannot revert to its unwritten state."
            : absl::StrCat(VersionText(a), " had been overwritten."));
  }

  void ExplainCasChain(const Conflict& c) {
    finding_.AddSentence(
        "A chain of compare-and-sets leads from ",
        VersionText(Version(c.a_called_op)), " to ",
        VersionText(Version(c.b_returned_op)),
        ", so the former was replaced before the latter was written.");
    DescribeOp(c.b_returned_op);
    DescribeOp(c.a_called_op, "Later, ");
  }

  const HistoryIndex& index_;
  const History& history_;
  const OpSpan ops_;
  Finding finding_;
};

}  // namespace

Finding ExplainConflict(const HistoryIndex& index, KeyId key, OpSpan ops,
                        const Conflict& conflict) {
  return ConflictExplainer(index, key, ops).Explain(conflict);
}

}  // namespace wringer::reports

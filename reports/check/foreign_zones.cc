#include "reports/check/foreign_zones.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/check/facts/index.h"
#include "reports/check/zones.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

bool ChangesState(const ForeignOp& op) {
  return op.kind == ForeignKind::kWrite ||
         (op.kind == ForeignKind::kCas && op.value != op.expected);
}

// The zone test (zones.h) reports a Conflict: operations whose results
// contradict each other. This class explains a Conflict in sentences. It uses
// the values and line numbers of the history file, so that the user can find
// the operations there.
class ZoneExplainer {
 public:
  ZoneExplainer(const ForeignHistory& history, const std::vector<OpIndex>& ops)
      : history_(history), ops_(ops) {}

  Finding Explain(const Conflict& conflict) {
    finding_.kind = FindingKind::kNonLinearizable;
    switch (conflict.kind) {
      case ConflictKind::kNeverWritten:
        finding_.AddSentence(
            Text(conflict.a_called_op), " requires ",
            ObservedValue(conflict.a_called_op),
            ", which was never written; the register started as ",
            Value(history_.initial_value), ".");
        break;
      case ConflictKind::kFutureRead:
        finding_.AddSentence(
            Text(conflict.a_called_op), " completed before ",
            Text(conflict.a_write),
            " was called, and no other operation wrote this value.");
        break;
      case ConflictKind::kLostUpdate:
        finding_.AddSentence(Text(conflict.b_called_op), " and ",
                             Text(conflict.a_called_op), " both replaced ",
                             ObservedValue(conflict.a_called_op),
                             ", which the register held only once.");
        IncludeOp(conflict.a_write);
        break;
      case ConflictKind::kCasCycle:
        finding_.AddSentence(
            Text(conflict.a_called_op), " and ", Text(conflict.a_write),
            " form a cycle: each requires the value that the other wrote.");
        break;
      // kWrongRefusal needs a compare-and-set that failed. It cannot occur
      // here, because Check does not run the zone test on a key that has one.
      case ConflictKind::kWrongValue:
      case ConflictKind::kWrongRefusal:
      case ConflictKind::kOutOfOrder:
        if (!ExplainStaleRead(conflict)) ExplainBothOrders(conflict);
        break;
    }
    finding_.proof_op =
        Source(conflict.a_called_op != kNoOp ? conflict.a_called_op
                                             : conflict.b_returned_op);
    finding_.AddSentence(kLinearizableRule);
    return std::move(finding_);
  }

 private:
  OpIndex Source(OpIndex place) const {
    return place == kNoOp ? kNoOp : ops_[place];
  }
  const ForeignOp& Op(OpIndex place) const { return history_.ops[ops_[place]]; }
  std::string Value(ValueId value) const {
    return PrintableText(history_.values.Text(value).substr(0, 60));
  }
  void IncludeOp(OpIndex place) {
    if (place != kNoOp) finding_.ops.push_back(ops_[place]);
  }
  // Adds an operation to the finding, and returns its text.
  std::string Text(OpIndex place) {
    IncludeOp(place);
    return ForeignOpText(history_, Op(place));
  }
  // The value that an operation found: the one that a cas replaced or a read
  // returned.
  std::string ObservedValue(OpIndex place) const {
    const ForeignOp& op = Op(place);
    return Value(op.kind == ForeignKind::kCas ? op.expected : op.value);
  }
  // The value that an operation wrote or read.
  std::string Version(OpIndex place) const {
    return Value(place == kNoOp ? history_.initial_value : Op(place).value);
  }

  // Explains the most common conflict: A was written, then B was written, and
  // then a read returned A. False if `c` is another conflict.
  bool ExplainStaleRead(const Conflict& c) {
    if (c.within_cas_chain || c.a_called_op == kNoOp || c.b_write == kNoOp)
      return false;
    const ForeignOp& read = Op(c.a_called_op);
    const ForeignOp& newer = Op(c.b_write);
    const bool first =
        c.a_write == kNoOp || Op(c.a_write).return_seq < newer.call_seq;
    if (ChangesState(read) || !first || newer.return_seq >= read.call_seq)
      return false;
    if (c.a_write == kNoOp) {
      finding_.AddSentence("The register started as ",
                           Value(history_.initial_value), ".");
    } else {
      finding_.AddSentence(Text(c.a_write),
                           " was the only operation that wrote ",
                           Value(read.value), ".");
    }
    finding_.AddSentence(
        Text(c.b_write),
        c.a_write == kNoOp ? "" : " was called after that write and",
        " completed before line ", read.call_line, ".");
    finding_.AddSentence("So ", Text(c.a_called_op), " should have seen ",
                         Value(newer.value), " or a newer value.");
    return true;
  }

  void ExplainBothOrders(const Conflict& c) {
    const std::string a =
        Version(c.a_called_op != kNoOp ? c.a_called_op : c.a_write);
    const std::string b =
        Version(c.b_returned_op != kNoOp ? c.b_returned_op : c.b_write);
    IncludeOp(c.a_write);
    IncludeOp(c.b_write);
    if (c.within_cas_chain) {
      finding_.AddSentence("A chain of compare-and-sets leads from ", a, " to ",
                           b, ".");
    } else if (c.a_returned_op == kNoOp) {
      finding_.AddSentence("The register started as ", a, ", so ", a,
                           " came before ", b, ".");
    } else if (c.b_called_op != kNoOp) {
      finding_.AddSentence(Text(c.a_returned_op), " completed before ",
                           Text(c.b_called_op), " was called, so ", a,
                           " came before ", b, ".");
    }
    if (c.b_returned_op != kNoOp && c.a_called_op != kNoOp) {
      finding_.AddSentence(Text(c.b_returned_op), " completed before ",
                           Text(c.a_called_op), " was called, so ", b,
                           " came before ", a, ".");
    }
    finding_.AddSentence(
        "This is a contradiction, because each value was written only once.");
  }

  const ForeignHistory& history_;
  const std::vector<OpIndex>& ops_;
  Finding finding_;
};

}  // namespace

ForeignZoneChecker::Verdict ForeignZoneChecker::Check(
    const std::vector<OpIndex>& ops, Finding* finding) {
  const Verdict answer = AllValuesWrittenOnce(ops) ? RunZoneTest(ops, finding)
                                                   : Verdict::kNotApplicable;
  ClearWriters(ops);
  return answer;
}

bool ForeignZoneChecker::AllValuesWrittenOnce(const std::vector<OpIndex>& ops) {
  for (OpIndex i = 0; i < ops.size(); ++i) {
    const ForeignOp& op = history_.ops[ops[i]];
    if (op.kind == ForeignKind::kRefusedCas) return false;
    if (!ChangesState(op)) continue;
    if (op.value == history_.initial_value ||
        writer_by_value_[op.value] != kNoOp) {
      return false;
    }
    writer_by_value_[op.value] = i;
  }
  return true;
}

void ForeignZoneChecker::ClearWriters(const std::vector<OpIndex>& ops) {
  for (const OpIndex i : ops) writer_by_value_[history_.ops[i].value] = kNoOp;
}

ForeignZoneChecker::Verdict ForeignZoneChecker::RunZoneTest(
    const std::vector<OpIndex>& ops, Finding* finding) const {
  // ZoneChecker needs a History in which each written value has a number, its
  // tag. A foreign history has no tags, so this function makes a copy that has
  // them. The value that ops[i] writes gets the tag i + 1. Values that no
  // operation wrote get the tag `unwritten`, except for the initial value.
  const Tag unwritten = ops.size() + 1;
  const auto tag_of = [&](ValueId value) {
    if (value == history_.initial_value) return kInitialTag;
    return writer_by_value_[value] == kNoOp ? unwritten
                                            : Tag{writer_by_value_[value]} + 1;
  };
  History tagged;
  tagged.Reserve(ops.size());
  const KeyId key = tagged.InternKey("");
  for (OpIndex i = 0; i < ops.size(); ++i) {
    const ForeignOp& op = history_.ops[ops[i]];
    Operation copy;
    copy.op_id = Tag{i} + 1;
    copy.key = key;
    if (op.kind == ForeignKind::kWrite) {
      copy.kind = OpKind::kPut;
    } else if (ChangesState(op)) {
      copy.kind = OpKind::kCas;
      copy.expected_tag = tag_of(op.expected);
      copy.cas_succeeded = true;
    } else {
      copy.observed_tag = tag_of(op.value);
      copy.found = copy.observed_tag != kInitialTag;
    }
    const OpIndex added = tagged.Call(copy, {op.call_seq, 0});
    if (!op.outcome_unknown)
      tagged.Complete(added, Outcome::kOk, {op.return_seq, 0});
  }
  const HistoryIndex index(tagged);
  const ZoneVerdict verdict =
      ZoneChecker(index).Check(key, index.OpsOnKey(key));
  if (verdict.conflict_count == 0) return Verdict::kLegal;
  *finding = ZoneExplainer(history_, ops).Explain(verdict.first_conflict);
  return Verdict::kIllegal;
}

}  // namespace wringer::reports

#include "reports/transactions/foreign_describer.h"

#include <algorithm>
#include <numeric>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

// A value may be as long as its file.
std::string ShortText(Slice text) {
  constexpr std::size_t kMax = 60;
  return PrintableText(text.substr(0, kMax)) + (text.size() > kMax ? ".." : "");
}

}  // namespace

std::string ForeignTxnDescriber::ValueText(std::uint32_t value) const {
  return ShortText(history_.values.Text(value));
}

std::string ForeignTxnDescriber::KeyName(std::uint32_t key) const {
  return ShortText(history_.keys.Text(key));
}

std::string ForeignTxnDescriber::OriginText(std::uint32_t txn) const {
  const ForeignTxn& one = history_.txns[txn];
  if (one.line == 0) return "not in the file";
  const Slice process = history_.processes.Text(one.process);
  return absl::StrCat(
      process.empty() ? "" : absl::StrCat("process ", ShortText(process), ", "),
      "line ", one.line,
      one.outcome == Outcome::kOk     ? ""
      : one.outcome == Outcome::kFail ? ", failed"
                                      : ", outcome unknown");
}

std::vector<std::size_t> ForeignTxnDescriber::Steps(std::uint32_t txn) const {
  std::vector<std::size_t> steps(history_.txns[txn].step_count);
  std::iota(steps.begin(), steps.end(), history_.txns[txn].first_step);
  return steps;
}

std::string ForeignTxnDescriber::StepText(std::uint32_t,
                                          std::size_t step) const {
  constexpr std::size_t kElementsShown = 6;
  const TxnStep& one = history_.steps[step];
  const std::string key = KeyName(one.key);
  if (one.kind == TxnStep::Kind::kAppend) {
    return absl::StrCat("append ", ValueText(one.value), " to ", key);
  }
  if (one.kind == TxnStep::Kind::kWrite) {
    return absl::StrCat("write ", key, " = ", ValueText(one.value));
  }
  if (!one.value_known) return absl::StrCat("read ", key);
  if (!history_.is_list_append) {
    return absl::StrCat("read ", key, " = ", ValueText(one.value));
  }
  const auto list = versions_.ListOf(static_cast<std::uint32_t>(step));
  std::vector<std::string> shown;
  if (list.size() > kElementsShown) shown.emplace_back("...");
  for (const std::uint32_t value :
       list.last(std::min(list.size(), kElementsShown))) {
    shown.push_back(ValueText(value));
  }
  return absl::StrCat("read ", key, " = [", absl::StrJoin(shown, " "), "]");
}

void ForeignTxnDescriber::AddLocation(std::uint32_t txn,
                                      Finding* finding) const {
  const std::uint32_t line = history_.txns[txn].line;
  if (line != 0) finding->lines.push_back(line);
  finding->at_ns = std::max<std::int64_t>(finding->at_ns, line);
}

std::vector<std::uint32_t> ForeignTxnDescriber::StepsOnKey(std::uint32_t txn,
                                                           std::uint32_t key,
                                                           bool writes) const {
  std::vector<std::uint32_t> steps;
  const ForeignTxn& one = history_.txns[txn];
  for (std::uint32_t i = one.first_step; i < one.first_step + one.step_count;
       ++i) {
    const TxnStep& step = history_.steps[i];
    if (step.key == key && (step.kind != TxnStep::Kind::kRead) == writes) {
      steps.push_back(i);
    }
  }
  return steps;
}

TxnDescriber::Link ForeignTxnDescriber::LinkOf(const Dependency& edge,
                                               Slice from, Slice to) const {
  return history_.is_list_append ? ListLink(edge, from, to)
                                 : RegisterLink(edge, from, to);
}

// Takes the first pair of steps that shows the edge.
TxnDescriber::Link ForeignTxnDescriber::ListLink(const Dependency& edge,
                                                 Slice from, Slice to) const {
  const std::string key = KeyName(edge.key);
  const auto has = [this](std::uint32_t read, std::uint32_t append) {
    return absl::c_linear_search(versions_.ListOf(read),
                                 history_.steps[append].value);
  };
  const auto place = [&](std::uint32_t append) {
    return versions_.WriteOf(edge.key, history_.steps[append].value)
        .list_position;
  };
  for (const auto a :
       StepsOnKey(edge.from, edge.key, edge.kind != EdgeKind::kRw)) {
    for (const auto b :
         StepsOnKey(edge.to, edge.key, edge.kind != EdgeKind::kWr)) {
      if (edge.kind == EdgeKind::kWr && has(b, a)) {
        return {a, b,
                absl::StrCat(to, "'s read of ", key, " contains ",
                             ValueTextAt(a), ", which ", from, " appended")};
      }
      if (edge.kind == EdgeKind::kRw && !has(a, b)) {
        return {a, b,
                absl::StrCat(from, "'s read of ", key, " is missing ",
                             ValueTextAt(b), ", which ", to, " appended")};
      }
      if (edge.kind != EdgeKind::kWw || edge.reason_id != 0 ||
          place(a) >= place(b)) {
        continue;
      }
      const bool unread = place(b) == ForeignVersions::kNeverRead;
      return {
          a, b,
          absl::StrCat("the read of ", key, " at line ",
                       history_.txns[versions_.LongestRead(edge.key).txn].line,
                       " contains ", from, "'s ", ValueTextAt(a),
                       unread ? " but not " : " before ", to, "'s ",
                       ValueTextAt(b))};
    }
  }
  // No read shows the order, or a list has an element twice.
  return {StepsOnKey(edge.from, edge.key, edge.kind != EdgeKind::kRw).back(),
          StepsOnKey(edge.to, edge.key, edge.kind != EdgeKind::kWr).back(),
          absl::StrCat(to, "'s append to ", key, " came later")};
}

TxnDescriber::Link ForeignTxnDescriber::RegisterLink(const Dependency& edge,
                                                     Slice from,
                                                     Slice to) const {
  const std::string key = KeyName(edge.key);
  const auto writer_of = [&](std::uint32_t read) {
    return versions_.WriteOf(edge.key, history_.steps[read].value);
  };
  const std::vector<std::uint32_t> reads = StepsOnKey(edge.to, edge.key, false);
  if (edge.kind == EdgeKind::kWr) {
    const std::uint32_t read = *absl::c_find_if(
        reads, [&](std::uint32_t i) { return writer_of(i).txn == edge.from; });
    return {writer_of(read).step, read,
            absl::StrCat(to, " read ", key, " = ", ValueTextAt(read),
                         ", which ", from, " wrote")};
  }
  const bool wrote = edge.kind == EdgeKind::kWw;
  const std::vector<std::uint32_t> own = StepsOnKey(edge.from, edge.key, wrote);
  const std::uint32_t a = wrote ? own.back() : own.front();
  const std::uint32_t b = StepsOnKey(edge.to, edge.key, true).back();
  std::string why = absl::StrCat(from, wrote ? " wrote " : " read ", key, " = ",
                                 ValueTextAt(a), ", which is older than ", to,
                                 "'s ", ValueTextAt(b));
  if (edge.reason_id != 0) return {a, b, why};
  if (writer_of(a).txn == kNoTxn) {
    const bool said = history_.initial_value || history_.steps[a].value == 0;
    absl::StrAppend(&why, said ? ", because it is the initial value"
                               : ", because no transaction wrote it");
  } else if (!reads.empty() && reads[0] < b &&
             history_.steps[reads[0]].value == history_.steps[a].value) {
    absl::StrAppend(&why, ", because ", to, " read it before it wrote");
  } else {
    absl::StrAppend(&why, ", because each writer up to ", to,
                    " had read from the one before it");
  }
  return {a, b, why};
}

void ForeignTxnDescriber::ExplainOrder(const AnomalousRead& wrong,
                                       Explanation* text) const {
  const std::string reader = text->TxnName(wrong.read.txn);
  const std::string other = text->TxnName(wrong.contradicted_step.txn);
  const TxnStep& step = history_.steps[wrong.contradicted_step.step];
  if (step.kind != TxnStep::Kind::kRead) {
    text->ShowStep(wrong.contradicted_step.txn,
                   versions_.WriteOf(step.key, wrong.value).step);
    return text->AddSentence(other, " appended ", ValueText(step.value),
                             " and then ", ValueText(wrong.value), ", but ",
                             reader,
                             "'s read does not have them in this order.");
  }
  const auto list = versions_.ListOf(wrong.read.step);
  const auto longest = versions_.ListOf(wrong.contradicted_step.step);
  const auto [a, b] = absl::c_mismatch(list, longest);
  text->AddSentence(
      "Element ", a - list.begin() + 1, " of ", KeyName(step.key), " is ",
      ValueText(*a), " in ", reader, "'s read, and ", ValueText(*b), " in ",
      other,
      "'s. A list only grows, so one read must be a prefix of the other.");
}

void ForeignTxnDescriber::ExplainLostWrite(const AnomalousRead& wrong,
                                           Explanation* text) const {
  text->AddArrow(wrong.contradicted_step.txn, Explanation::kWholeTxn,
                 wrong.read.txn, Explanation::kWholeTxn, "ended before",
                 TxnDiagram::Arrow::kBefore);
  const std::uint32_t key = history_.steps[wrong.read.step].key;
  const bool ever = absl::c_any_of(versions_.reads(), [&](const auto& read) {
    return read.key == key &&
           absl::c_linear_search(versions_.ListOf(read.step), wrong.value);
  });
  text->AddSentence("T1's append of ", ValueText(wrong.value), " to ",
                    KeyName(key), " was acknowledged",
                    ever ? "." : ", but no later read contains it.");
  text->AddSentence(
      "T2 began after T1 had returned. Its read is the last one of ",
      KeyName(key), ", and it is missing ", ValueText(wrong.value), ".");
}

Finding ForeignTxnDescriber::Explain(const AnomalousRead& wrong) const {
  Explanation text(this);
  const auto [txn, step] = wrong.contradicted_step;
  const std::string other = txn == kNoTxn ? "" : text.TxnName(txn);
  const std::string reader = text.TxnName(wrong.read.txn);
  const std::string value = ValueText(wrong.value);
  const std::uint32_t key = history_.steps[wrong.read.step].key;
  std::string label = "was read by";
  switch (wrong.anomaly) {
    case Anomaly::kLostWrite:
      label = "is missing from";
      ExplainLostWrite(wrong, &text);
      break;
    case Anomaly::kG1a:
      text.AddSentence(reader, " read ", value, ", which comes from ", other,
                       ". But ", other,
                       " was reported as failed. (If it only timed out, the "
                       "client must record it as :info.)");
      break;
    case Anomaly::kInternal:
      label = "is not seen by";
      text.AddSentence(reader, " wrote ", value, " to ", KeyName(key),
                       ", but its later read does not ",
                       history_.is_list_append ? "end with its own appends."
                                               : "return that value.");
      break;
    case Anomaly::kG1b:
      text.ShowStep(txn, StepsOnKey(txn, key, true).back());
      text.AddSentence(reader, " saw ", value, " as the newest write of ",
                       KeyName(key), ", but ", other,
                       " wrote the key again before it committed.");
      break;
    case Anomaly::kFutureRead:
      text.AddSentence(reader, " read ", value, " before writing it itself.");
      break;
    case Anomaly::kDuplicateElement:
      text.AddSentence(reader, "'s read contains ", value, " twice.");
      break;
    case Anomaly::kIncompatibleOrder:
      label = "contradicts";
      ExplainOrder(wrong, &text);
      break;
    case Anomaly::kNonRepeatableRead:
      label = "differs from";
      text.AddSentence(
          reader, " read the key ", KeyName(key),
          " twice, and saw different writes by other transactions.");
      break;
    default:
      text.AddSentence("No transaction in the history wrote ", value, " to ",
                       KeyName(key), ".");
  }
  text.ShowStep(wrong.read.txn, wrong.read.step);
  if (txn != kNoTxn)
    text.AddArrow(txn, step, wrong.read.txn, wrong.read.step, label);
  text.AddSentence("Anomaly: ", AnomalyName(wrong.anomaly), " (",
                   AnomalyText(wrong.anomaly), ").");
  Finding finding = text.Finish(wrong.anomaly, key);
  finding.count = wrong.count;
  return finding;
}

}  // namespace wringer::reports

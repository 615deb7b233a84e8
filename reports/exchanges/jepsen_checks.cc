// Judges registers and transactions with the checkers for Jepsen's
// histories. These name operations by process and line, so their sentences are
// translated into clients and times.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "reports/check/check_foreign.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"
#include "reports/history/describe.h"
#include "reports/history/import.h"
#include "reports/transactions/check_foreign_txns.h"

namespace wringer::reports {
namespace {

// A line of the history: a call begins or ends.
struct HistoryLine {
  const Exchange* call;
  bool ends;

  // A call with an unknown outcome ends as soon as it has begun.
  bool returns() const { return ends && call->outcome != Outcome::kUnknown; }
  std::uint64_t seq() const {
    return returns() ? call->return_seq : call->call_seq;
  }
  std::int64_t ns() const {
    return returns() ? call->return_ns : call->call_ns;
  }
};

std::vector<HistoryLine> HistoryLines(const CallsOfType& calls) {
  std::vector<HistoryLine> lines;
  for (const Exchange& call : calls) {
    lines.push_back({&call, false});
    lines.push_back({&call, true});
  }
  std::stable_sort(
      lines.begin(), lines.end(),
      [](const auto& a, const auto& b) { return a.seq() < b.seq(); });
  return lines;
}

// The value of an event: what the reply says, or else what the request says.
std::string JepsenValue(const Json& request, const Json& reply) {
  if (TextMember(request, "type") == "cas") {
    return absl::StrCat("[", CanonicalText(Member(request, "from")), ",",
                        CanonicalText(Member(request, "to")), "]");
  }
  const Json none;
  const bool reads = request.Find("value") == nullptr;
  for (const Json* body : {reads ? &reply : &none, &request}) {
    for (const Slice name : {"txn", "value"}) {
      if (const Json* value = body->Find(name)) return CanonicalText(*value);
    }
  }
  return "null";
}

class FindingTranslator {
 public:
  explicit FindingTranslator(const CallsOfType& calls)
      : calls_(calls), lines_(HistoryLines(calls)) {}

  // `registers` is the history to which the `ops` of findings refer, if any.
  CheckResult Translate(CheckResult result, const ForeignHistory* registers) {
    std::vector<Finding> findings = std::exchange(result.findings, {});
    for (const Finding& finding : findings) {
      result.violations -= std::min(result.violations, finding.count);
      Add(finding, registers, &result);
    }
    for (std::string& note : result.notes) note = Sentence(note);
    return result;
  }

 private:
  void Add(Finding finding, const ForeignHistory* registers,
           CheckResult* result) {
    constexpr std::size_t kCallsShown = 8;
    std::vector<std::uint32_t> lines = std::exchange(finding.lines, {});
    const auto ops = std::exchange(finding.ops, {});
    std::vector<std::string> sentences = std::exchange(finding.explanation, {});
    finding.proof_op = finding.missed_write = kNoOp;
    finding.at_ns = 0;
    finding.key = 0;
    const std::string key = std::exchange(finding.key_text, "");
    if (finding.title.empty())
      finding.title = "no valid order of operations exists";
    if (!key.empty()) finding.title += " (key " + key + ")";
    for (auto& row : finding.diagram.rows)
      row.description = Sentence(row.description);
    FindingBuilder proof(&calls_.history(), std::move(finding));
    for (const std::uint32_t line : lines)
      proof.MarkCall(*lines_[line - 1].call);
    for (std::size_t i = 0; i < ops.size(); ++i) {
      const Exchange& call = *lines_[registers->ops[ops[i]].call_line - 1].call;
      i + kCallsShown < ops.size() ? proof.MarkCall(call)
                                   : proof.DescribeCall(call);
    }
    const std::string last = std::move(sentences.back());
    sentences.pop_back();
    for (const std::string& one : sentences) proof.AddSentence(Sentence(one));
    proof.FinishWithRule(
        absl::StripSuffix(absl::StripPrefix(last, "Violated property: "), "."),
        result);
  }

  // "process 3" becomes "c3", and "line 12" becomes "1.204 s".
  std::string Sentence(Slice text) const {
    std::string out;
    while (!text.empty()) {
      Slice rest = text;
      const bool process = absl::ConsumePrefix(&rest, "process ");
      const bool line = !process && absl::ConsumePrefix(&rest, "line ");
      const Slice digits = rest.substr(0, rest.find_first_not_of("0123456789"));
      std::size_t number = 0;
      if ((!process && !line) || !absl::SimpleAtoi(digits, &number) ||
          (line && (number == 0 || number > lines_.size()))) {
        out += text[0];
        text.remove_prefix(1);
        continue;
      }
      out += process ? absl::StrCat("c", number)
                     : TimestampText(lines_[number - 1].ns());
      text = rest.substr(digits.size());
    }
    return out;
  }

  const CallsOfType& calls_;
  const std::vector<HistoryLine> lines_;
};

// The importers refuse values of more than a million elements.
CheckResult ImportFailedResult(const char* id, const absl::Status& status) {
  return {.name = id,
          .id = id,
          .status = CheckStatus::kInconclusive,
          .notes = {std::string(status.message())}};
}

// The calls in Jepsen's format, as JSON with one event on each line.
std::string JepsenHistory(const CallsOfType& calls) {
  std::string text;
  for (const HistoryLine& line : HistoryLines(calls)) {
    const Exchange& call = *line.call;
    const Json request = RequestOf(call);
    const Json response = line.ends && call.ok() ? ResponseOf(call) : Json();
    const Json* const key = request.Find("key");
    const Slice type = !line.ends                       ? "invoke"
                       : call.ok()                      ? "ok"
                       : call.outcome == Outcome::kFail ? "fail"
                                                        : "info";
    absl::StrAppend(&text, "{\"process\":", call.client, ",\"type\":\"", type,
                    "\",\"f\":\"", TextMember(request, "type"), "\"",
                    key == nullptr ? "" : ",\"key\":" + JsonText(*key),
                    ",\"value\":", JepsenValue(request, response),
                    ",\"time\":", line.ns(), "}\n");
  }
  return text;
}

}  // namespace

CheckResult CheckRegisters(const CallsOfType& calls) {
  const auto history =
      ImportJepsenJson(JepsenHistory(calls), {.initial_value = "null",
                                              .nil_read_is_absent = true,
                                              .order = EventOrder::kLines});
  if (!history.ok())
    return ImportFailedResult("linearizable", history.status());
  CheckResult result =
      FindingTranslator(calls).Translate(CheckForeign(*history), &*history);
  if (result.holds()) CheckRefusedCompareAndSets(calls, &result);
  return result;
}

CheckResult CheckTxns(const CallsOfType& calls, TxnLevel level) {
  const bool lists = calls.type() == DataType::kListTxns;
  TxnImportOptions options{.order = EventOrder::kLines};
  if (!lists) options.initial_value = "null";
  const auto history =
      ImportTxns(JepsenHistory(calls), EdnDialect::kJson, lists, options);
  if (!history.ok())
    return ImportFailedResult("transactions", history.status());
  auto result = CheckForeignTxns(*history, level);
  if (!result.ok()) return ImportFailedResult("transactions", result.status());
  result->name = TxnLevelName(level);
  return FindingTranslator(calls).Translate(*std::move(result), nullptr);
}

}  // namespace wringer::reports

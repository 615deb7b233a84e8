// Judges lin-kv and the transactions with the checkers for Jepsen's histories.
// These name operations by process and line, so their sentences are translated
// into clients and times.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "reports/check/check_foreign.h"
#include "reports/exchanges/proof.h"
#include "reports/exchanges/workload_checks.h"
#include "reports/history/describe.h"
#include "reports/history/import.h"
#include "reports/transactions/judge_imported.h"

namespace wringer::sim::maelstrom {
namespace {

// A line of the history: a call begins or ends.
struct HistoryLine {
  const Call* call;
  bool ends;
  EventIndex event;
};

// A call without a reply ends as unknown when it has begun.
std::vector<HistoryLine> HistoryLines(const Transcript& transcript) {
  std::vector<HistoryLine> lines;
  for (const Call& call : transcript.calls) {
    lines.push_back({&call, false, call.request});
    lines.push_back({&call, true, call.reply.value_or(call.request)});
  }
  std::stable_sort(
      lines.begin(), lines.end(),
      [](const auto& a, const auto& b) { return a.event < b.event; });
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
    for (const Slice name : {"txn", "value", "messages", "message", "element",
                             "delta", "echo", "id", "msgs", "offsets"}) {
      if (const Json* value = body->Find(name)) return CanonicalText(*value);
    }
  }
  if (request.Find("msg") == nullptr) return "null";
  return absl::StrCat("[", JsonText(Member(reply, "offset")), ",",
                      JsonText(Member(request, "msg")), "]");
}

class Translator {
 public:
  explicit Translator(const Transcript& transcript)
      : transcript_(transcript), lines_(HistoryLines(transcript)) {}

  // `registers` is the history to which the `ops` of findings refer, if any.
  reports::CheckResult Translate(reports::CheckResult result,
                                 const reports::ForeignHistory* registers) {
    std::vector<reports::Finding> findings = std::exchange(result.findings, {});
    for (const reports::Finding& finding : findings) {
      result.violations -= std::min(result.violations, finding.count);
      Add(finding, registers, &result);
    }
    for (std::string& note : result.notes) note = Sentence(note);
    return result;
  }

 private:
  void Add(reports::Finding finding, const reports::ForeignHistory* registers,
           reports::CheckResult* result) {
    constexpr std::size_t kCallsShown = 8;
    std::vector<std::uint32_t> lines = std::exchange(finding.lines, {});
    const auto ops = std::exchange(finding.ops, {});
    std::vector<std::string> sentences = std::exchange(finding.explanation, {});
    finding.proof_op = finding.victim_op = reports::kNoOp;
    finding.at_ns = 0;
    finding.key = 0;
    const std::string key = std::exchange(finding.key_text, "");
    if (finding.title.empty()) finding.title = "no order explains the answers";
    if (!key.empty()) finding.title += " (key " + key + ")";
    for (auto& row : finding.picture.rows) row.about = Sentence(row.about);
    Proof proof(&transcript_, std::move(finding));
    for (const std::uint32_t line : lines) proof.Mark(*lines_[line - 1].call);
    for (std::size_t i = 0; i < ops.size(); ++i) {
      const Call& call = *lines_[registers->ops[ops[i]].call_line - 1].call;
      i + kCallsShown < ops.size() ? proof.Mark(call) : proof.Show(call);
    }
    const std::string last = std::move(sentences.back());
    sentences.pop_back();
    for (const std::string& one : sentences) proof.Say(Sentence(one));
    proof.Breaks(
        absl::StripSuffix(absl::StripPrefix(last, "Rule broken: "), "."),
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
                     : reports::MomentText(
                           transcript_.events[lines_[number - 1].event].at);
      text = rest.substr(digits.size());
    }
    return out;
  }

  const Transcript& transcript_;
  const std::vector<HistoryLine> lines_;
};

// The importers refuse values of more than a million elements.
reports::CheckResult NotImported(const char* id, const absl::Status& status) {
  return {.name = id,
          .id = id,
          .status = reports::CheckStatus::kInconclusive,
          .notes = {std::string(status.message())}};
}

}  // namespace

std::string JepsenHistory(const Transcript& transcript) {
  std::string text;
  for (const auto& [call, ends, event] : HistoryLines(transcript)) {
    const Json request = RequestOf(transcript, *call);
    const Json reply =
        ends && IsOk(*call) ? ReplyOf(transcript, *call) : Json();
    const Json* const key = request.Find("key");
    const Slice type = !ends                                      ? "invoke"
                       : IsOk(*call)                              ? "ok"
                       : call->outcome == reports::Outcome::kFail ? "fail"
                                                                  : "info";
    absl::StrAppend(&text, "{\"process\":", call->op.client, ",\"type\":\"",
                    type, "\",\"f\":\"", TextMember(request, "type"), "\"",
                    key == nullptr ? "" : ",\"key\":" + JsonText(*key),
                    ",\"value\":", JepsenValue(request, reply), ",\"node\":\"",
                    NodeName(call->node),
                    "\",\"time\":", transcript.events[event].at, "}\n");
  }
  return text;
}

reports::CheckResult CheckRegisters(const Transcript& transcript) {
  const auto history = reports::ImportJepsenJson(
      JepsenHistory(transcript), {.initial = "null",
                                  .nil_read_is_absent = true,
                                  .order = reports::EventOrder::kLines});
  if (!history.ok()) return NotImported("linearizable", history.status());
  return Translator(transcript)
      .Translate(reports::CheckForeign(*history), &*history);
}

reports::CheckResult CheckTxns(const Transcript& transcript, bool lists,
                               reports::TxnLevel level) {
  reports::TxnImportOptions options{.order = reports::EventOrder::kLines};
  if (!lists) options.initial = "null";
  const auto history = reports::ImportTxns(
      JepsenHistory(transcript), reports::EdnDialect::kJson, lists, options);
  if (!history.ok()) return NotImported("transactions", history.status());
  auto result = reports::CheckForeignTxns(*history, level);
  WR_CHECK_MSG(result.ok(), result.status().ToString());
  result->name = reports::TxnLevelName(level);
  return Translator(transcript).Translate(*std::move(result), nullptr);
}

}  // namespace wringer::sim::maelstrom

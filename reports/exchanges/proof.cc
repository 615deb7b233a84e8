#include "reports/exchanges/proof.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

// A body without its ids, and with spaces at which a terminal can break it.
std::string BodyWithoutIds(const Json& body) {
  std::string text(TextMember(body, "type"));
  Slice separator = " ";
  for (std::size_t i = 0; i < body.names.size(); ++i) {
    const std::string& name = body.names[i];
    if (name == "type" || name == "msg_id" || name == "in_reply_to") continue;
    absl::StrAppend(&text, std::exchange(separator, ", "), name, " ",
                    Excerpt(JsonText(body.items[i])));
  }
  return "`" + PrintableText(text) + "`";
}

}  // namespace

std::string Excerpt(Slice text) {
  constexpr std::size_t kEnds = 40;
  if (text.size() <= 2 * kEnds + 10) return PrintableText(text);
  return absl::StrCat(PrintableText(text.substr(0, kEnds)), " ... ",
                      PrintableText(text.substr(text.size() - kEnds)));
}

Slice ServerName(const History& history, const Exchange& call) {
  return call.node == 0 ? "the server" : history.name(call.node);
}

FindingBuilder& FindingBuilder::DescribeCall(const Exchange& call) {
  Slice server = ServerName(history_, call);
  const std::string sent =
      absl::StrCat("At ", TimestampText(call.call_ns), " c", call.client,
                   " sent ", BodyWithoutIds(RequestOf(call)), " to ", server);
  MarkCall(call);
  finding_.exchanges.push_back(
      {finding_.explanation.size(), call.client, call.call_ns, call.return_ns});
  if (call.response.empty()) {
    return call.outcome == Outcome::kFail
               ? AddSentence(sent, ". It failed: ",
                             Excerpt(history_.name(call.error)), ".")
               : AddSentence(sent, " and got no response.");
  }
  // The request may have been forwarded to another node.
  if (call.response_message) {
    server = history_.message_log().messages[*call.response_message].from;
  }
  const Json response = ResponseOf(call);
  const std::string result = call.type == DataType::kApplication
                                 ? Excerpt(JsonText(Member(response, "value")))
                                 : BodyWithoutIds(response);
  return AddSentence(sent, ". ", server == "the server" ? "It" : server,
                     " returned ", result, " at ",
                     TimestampText(call.return_ns), ".");
}

FindingBuilder& FindingBuilder::MarkCall(const Exchange& call) {
  MarkTime(call.call_ns);
  if (call.outcome != Outcome::kUnknown) MarkTime(call.return_ns);
  if (call.request_message) MarkCall(*call.request_message);
  if (call.response_message) MarkCall(*call.response_message);
  return *this;
}

FindingBuilder& FindingBuilder::MarkCall(MessageIndex message) {
  finding_.messages.push_back(message);
  MarkTime(history_.message_log().messages[message].ns);
  return *this;
}

FindingBuilder& FindingBuilder::NoteStricterThanMaelstrom() {
  if (history_.message_log().messages.empty()) return *this;
  return AddSentence("Maelstrom does not check this.");
}

void FindingBuilder::MarkTime(std::int64_t ns) {
  first_ns_ = std::min(first_ns_, ns);
  finding_.at_ns = std::max(finding_.at_ns, ns);
}

void FindingBuilder::FinishWithRule(Slice rule, CheckResult* result) {
  // A fault that ended shortly before the proof may still be its cause.
  constexpr std::int64_t kBeforeNs = 500'000'000;
  const std::int64_t from =
      first_ns_ == kNeverNs ? 0 : std::max(first_ns_, kBeforeNs) - kBeforeNs;
  const std::vector<FaultWindow>& faults = history_.faults();
  for (std::uint32_t i = 0; i < faults.size(); ++i) {
    if (faults[i].kind != "heal" && faults[i].start_ns <= finding_.at_ns &&
        faults[i].stop_ns >= from) {
      finding_.faults.push_back(i);
    }
  }
  SortUnique(finding_.messages);
  if (result->findings.empty()) result->summary = finding_.title;
  finding_.AddSentence("Violated property: ", rule, ".");
  result->AddExample(std::move(finding_));
}

}  // namespace wringer::reports

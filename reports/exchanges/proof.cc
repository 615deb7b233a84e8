#include "reports/exchanges/proof.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "reports/history/utf8.h"

namespace wringer::sim::maelstrom {
namespace {

// A body without its ids, and with spaces at which a terminal can break it.
std::string Gist(const Json& body) {
  std::string text(TextMember(body, "type"));
  Slice separator = " ";
  for (std::size_t i = 0; i < body.names.size(); ++i) {
    const std::string& name = body.names[i];
    if (name == "type" || name == "msg_id" || name == "in_reply_to") continue;
    absl::StrAppend(&text, std::exchange(separator, ", "), name, " ",
                    Excerpt(JsonText(body.items[i])));
  }
  return "`" + reports::PrintableText(text) + "`";
}

}  // namespace

Json RequestOf(const Transcript& transcript, const Call& call) {
  return JsonOf(transcript.events[call.request].text);
}

Json ReplyOf(const Transcript& transcript, const Call& call) {
  return call.reply ? JsonOf(transcript.events[*call.reply].text) : Json();
}

std::string Excerpt(Slice text) {
  constexpr std::size_t kEnds = 40;
  if (text.size() <= 2 * kEnds + 10) return reports::PrintableText(text);
  return absl::StrCat(reports::PrintableText(text.substr(0, kEnds)), " ... ",
                      reports::PrintableText(text.substr(text.size() - kEnds)));
}

Proof& Proof::Show(const Call& call) {
  const Event& request = transcript_.events[call.request];
  const std::string sent = absl::StrCat(
      "At ", reports::MomentText(request.at), " ", request.from, " sent ",
      Gist(RequestOf(transcript_, call)), " to ", request.to);
  if (!call.reply) return Mark(call).Say(sent, ", and got no answer.");
  const Event& reply = transcript_.events[*call.reply];
  return Mark(call).Say(sent, ". ", reply.from, " answered ",
                        Gist(ReplyOf(transcript_, call)), " at ",
                        reports::MomentText(reply.at), ".");
}

Proof& Proof::Mark(const Call& call) {
  return Mark(call.request).Mark(call.reply.value_or(call.request));
}

Proof& Proof::Mark(EventIndex event) {
  finding_.calls.push_back(event);
  finding_.at_ns = std::max(finding_.at_ns, transcript_.events[event].at);
  return *this;
}

void Proof::Breaks(Slice rule, reports::CheckResult* result) {
  if (result->findings.empty()) result->summary = finding_.title;
  finding_.Say("Rule broken: ", rule, ".");
  result->AddExample(std::move(finding_));
}

}  // namespace wringer::sim::maelstrom

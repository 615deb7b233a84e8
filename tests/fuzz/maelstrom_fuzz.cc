// A line that a program of a student writes. It goes to each service, and, as
// the reply to each kind of request, through the check of each workload.
#include <cstddef>
#include <cstdint>

#include "engine/base/check.h"
#include "reports/exchanges/checks.h"
#include "sim/maelstrom/protocol/services.h"
#include "sim/maelstrom/protocol/workloads.h"

namespace wringer::sim::maelstrom {
namespace {

void JudgeAsReply(Workload workload, const Json& reply) {
  Scenario scenario;
  scenario.own.As<Exercise>().workload = workload;
  RequestMaker maker(&scenario);
  Transcript transcript;
  for (const bool final : {false, true}) {
    for (const ScriptKind kind : KindsOf(workload)) {
      const ScriptedOp op{.id = transcript.calls.size() + 1, .kind = kind};
      const std::string text = "{" + maker.Members(op) + "}";
      Call call{op, NodeId(1), final, transcript.events.size()};
      transcript.events.push_back({0, "c1", "n1", text});
      if (TextMember(reply, "type") != "error" &&
          ProblemOfReply(workload, JsonOf(text), reply).empty()) {
        maker.Learn(op, JsonOf(text), reply);
        call.reply = transcript.events.size();
        call.outcome = reports::Outcome::kOk;
        transcript.events.push_back({0, "n1", "c1", JsonText(reply)});
      }
      transcript.calls.push_back(call);
    }
  }
  JudgeTranscript(ExerciseOf(scenario), transcript, {});
}

void TakeLine(Slice line) {
  absl::StatusOr<Envelope> message = ParseEnvelope(line);
  if (!message.ok()) return;
  const std::string text = CanonicalText(message->body);
  WR_CHECK(CanonicalText(JsonOf(text)) == text);
  Services services(1);
  for (const Slice name : kServiceNames) {
    message->dest = std::string(name);
    for (int i = 0; i < 2; ++i) JsonOf(services.Answer(*message));
  }
  for (int i = 0; i <= int(Workload::kTxnListAppend); ++i) {
    JudgeAsReply(Workload(i), message->body);
  }
}

}  // namespace
}  // namespace wringer::sim::maelstrom

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data,
                                      std::size_t size) {
  wringer::sim::maelstrom::TakeLine(
      {reinterpret_cast<const char*>(data), size});
  return 0;
}

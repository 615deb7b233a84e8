// A line that a program of a student writes. It goes to each service, and, as
// the reply to each kind of request, through the check of each workload.
#include <cstddef>
#include <cstdint>

#include "engine/base/check.h"
#include "reports/exchanges/check_exchanges.h"
#include "reports/history/exchanges.h"
#include "sim/systems/maelstrom/protocol/services.h"
#include "sim/systems/maelstrom/protocol/workloads.h"

namespace wringer::sim::maelstrom {
namespace {

void JudgeAsReply(Workload workload, const Json& reply) {
  Scenario scenario;
  scenario.system_data.As<Exercise>().workload = workload;
  RequestBuilder maker(&scenario);
  reports::History history;
  history.requirements().fresh_reads = true;
  for (const auto phase : {reports::Phase::kLoad, reports::Phase::kFinal}) {
    for (const ScriptKind kind : KindsOf(workload)) {
      const ScriptedOp op{.id = history.call_count() + 1, .kind = kind};
      const std::string text = "{" + maker.BodyMembers(op) + "}";
      const std::size_t call =
          history.CallExchange({.op_id = op.id,
                                .type = DataTypeOf(workload),
                                .kind = ExchangeKindOf(workload, kind),
                                .phase = phase,
                                .request = text},
                               {2 * op.id, 0});
      if (TextMember(reply, "type") == "error" ||
          !reports::ResponseFormatError(DataTypeOf(workload), JsonOf(text),
                                        reply)
               .empty())
        continue;
      maker.OnReply(op, JsonOf(text), reply);
      history.exchange(call).response = JsonText(reply);
      history.CompleteExchange(call, reports::Outcome::kOk, {2 * op.id + 1, 0});
    }
  }
  reports::CheckExchanges(history);
}

void TakeLine(Slice line) {
  absl::StatusOr<Envelope> message = ParseEnvelope(line);
  if (!message.ok()) return;
  const std::string text = CanonicalText(message->body);
  WR_CHECK(CanonicalText(JsonOf(text)) == text);
  Services services(1);
  for (const Slice name : kServiceNames) {
    message->dest = std::string(name);
    for (int i = 0; i < 2; ++i) JsonOf(services.HandleRequest(*message));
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

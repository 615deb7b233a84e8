#include "sim/systems/library/library_model.h"

#include <exception>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "reports/history/exchanges.h"
#include "reports/history/json_writer.h"
#include "reports/models/user_model.h"

namespace wringer::sim {
namespace {

std::string UnescapedCallText(Slice text) {
  std::string bytes;
  absl::CUnescape(text, &bytes);
  return bytes;
}

std::string JsonOfCallResult(Slice result) {
  std::string text;
  reports::JsonWriter(&text).String(absl::CEscape(result));
  return text;
}

Call CallOfExchange(const reports::Exchange& exchange) {
  const reports::Json request = reports::RequestOf(exchange);
  Call call{.op = UnescapedCallText(reports::TextMember(request, "type")),
            .read_only = exchange.ReadsOnly()};
  for (const reports::Json& arg : reports::Member(request, "args").items)
    call.args.push_back(UnescapedCallText(arg.text));
  if (exchange.ok()) {
    call.result = UnescapedCallText(
        reports::TextMember(reports::ResponseOf(exchange), "value"));
  }
  return call;
}

class TypedModel final : public reports::UserModel {
 public:
  TypedModel(const reports::History& history, ModelStates* states)
      : states_(*states) {
    for (const reports::Exchange& exchange : history.exchanges())
      calls_.push_back(CallOfExchange(exchange));
  }

  absl::StatusOr<std::string> PartitionOf(
      const reports::ModelCall& call) override {
    return states_.Partition(calls_[call.source]);
  }
  absl::StatusOr<Transition> Step(reports::StateId state,
                                  const reports::ModelCall& call) override {
    const auto [next, result] = states_.Step(state, calls_[call.source]);
    return Transition{reports::StateId(next), JsonOfCallResult(result)};
  }
  std::string StateText(reports::StateId state) const override {
    return states_.Text(state);
  }
  std::size_t bytes() const override {
    constexpr std::size_t kAssumedStateBytes = 256;
    return states_.size() * kAssumedStateBytes;
  }

 private:
  ModelStates& states_;
  std::vector<Call> calls_;  // by exchange
};

}  // namespace

std::string RequestBodyOf(const Call& call) {
  std::string text;
  reports::JsonWriter json(&text);
  json.Object().Field("type", absl::CEscape(call.op)).Key("args").Array();
  for (const std::string& arg : call.args) json.String(absl::CEscape(arg));
  json.End().End();
  return text;
}

std::string ResponseBodyOf(Slice result) {
  return absl::StrCat(R"({"type":"ok","value":)", JsonOfCallResult(result),
                      "}");
}

absl::StatusOr<reports::ModelVerdict> JudgeCalls(
    const reports::History& history, ModelStates* states) {
  // A step of C++ code costs much less than one of a program.
  constexpr std::uint64_t kBudgetFactor = 5;
  TypedModel model(history, states);
  const std::vector<reports::ModelCall> calls = reports::ModelCallsOf(history);
  try {
    return reports::JudgeWithModel(
        calls, &model,
        kBudgetFactor * reports::DefaultModelSteps(calls.size()));
  } catch (const std::exception& error) {
    return absl::InvalidArgumentError(
        absl::StrCat("the model threw an exception: ", error.what()));
  }
}

}  // namespace wringer::sim

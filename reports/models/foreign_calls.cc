#include "reports/models/foreign_calls.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/json_values.h"
#include "reports/history/op_pairing.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

struct JepsenCall {
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};
  std::string process{};
  std::string f{};
  Json arguments{};
  Json result{};
  Outcome outcome = Outcome::kUnknown;
  std::uint64_t call_seq = 0;
  std::uint64_t return_seq = kNever;
  std::uint32_t line = 0;  // of the response, else of the call
};

Json JsonOfEdn(const Edn& value) {
  Json json;
  if (value.type == Edn::Type::kMap) {
    json.type = Json::Type::kObject;
    for (std::size_t i = 0; i + 1 < value.items.size(); i += 2) {
      const Edn& key = value.items[i];
      json.names.push_back(key.IsName() ? key.text : EdnText(key));
      json.items.push_back(JsonOfEdn(value.items[i + 1]));
    }
  } else if (value.IsSequence() || value.type == Edn::Type::kSet) {
    json.type = Json::Type::kArray;
    for (const Edn& item : value.items) json.items.push_back(JsonOfEdn(item));
  } else if (!value.IsNil()) {
    if (!value.IsName()) json = JsonOf(EdnText(value));
    if (json.type != Json::Type::kNull) return json;
    json.type = Json::Type::kString;
    json.text = value.text;
  }
  return json;
}

absl::Status ReadJepsenEvent(const Edn& map, const PairedEvent& event,
                             JepsenCall* call) {
  const Edn* const f = map.Find("f");
  if (f == nullptr || !f->IsName())
    return LineError(event.line, "missing :f (the operation name)");
  call->line = event.line;
  if (event.is_first_event) {
    call->f = f->text;
    call->call_seq = event.position;
    call->arguments.type = Json::Type::kObject;
    for (const char* name : {"key", "value"}) {
      if (map.Find(name) == nullptr) continue;
      call->arguments.names.emplace_back(name);
      call->arguments.items.push_back(JsonOfEdn(*map.Find(name)));
    }
  } else if (event.type != EventType::kInfo) {
    call->return_seq = event.position;
    call->outcome =
        event.type == EventType::kOk ? Outcome::kOk : Outcome::kFail;
    if (const Edn* value = map.Find("value")) call->result = JsonOfEdn(*value);
  }
  return absl::OkStatus();
}

Finding JepsenModelFinding(const std::vector<JepsenCall>& calls,
                           const ModelVerdict& verdict) {
  constexpr std::size_t kShownBytes = 120;
  const auto shown = [](const Json& value) {
    return PrintableText(JsonText(value).substr(0, kShownBytes));
  };
  Finding finding{.title = ModelFindingTitle(calls[verdict.failed_call].f)};
  for (const std::size_t index : verdict.shown_calls) {
    const JepsenCall& call = calls[index];
    finding.lines.push_back(call.line);
    finding.AddSentence(
        "Line ", call.line, ": process ", PrintableText(call.process),
        " called ", PrintableText(call.f), " ", shown(call.arguments),
        call.outcome == Outcome::kOk ? ", which returned " + shown(call.result)
                                     : ", with an unknown outcome",
        index == verdict.failed_call ? ". This is the wrong response." : ".");
  }
  std::ranges::sort(finding.lines);
  for (const std::string& sentence : ModelSentences(verdict))
    finding.AddSentence(sentence);
  finding.AddSentence("Violated property: ", kModelRule, ".");
  return finding;
}

}  // namespace

absl::StatusOr<CheckResult> CheckForeignWithModel(
    Slice text, EdnDialect dialect, EventOrder order, UserModel* model,
    std::uint64_t max_model_steps) {
  std::vector<JepsenCall> read;
  Interner processes;
  EventPairing pairing(&processes, /*needs_call=*/true);
  const auto add = [&](const Edn& map, const PairedEvent& event) {
    if (event.is_first_event)
      read.push_back({.process = std::string(processes.Text(event.process))});
    return ReadJepsenEvent(map, event, &read[event.op]);
  };
  if (absl::Status status = pairing.AddAll(text, dialect, add, IsSetup);
      !status.ok())
    return status;
  auto ordering = pairing.Finish(order);
  if (!ordering.ok()) return ordering.status();
  if (ordering->real_time_source == RealTimeSource::kUnknown) {
    return absl::InvalidArgumentError(
        "the order of the events in real time is unknown; choose it with "
        "--sort-by");
  }
  ordering->Apply(&read);
  std::vector<ModelCall> calls;
  for (std::size_t i = 0; i < read.size(); ++i) {
    const JepsenCall& one = read[i];
    if (one.outcome == Outcome::kFail) continue;
    ModelCall& call = calls.emplace_back(
        MakeModelCall(one.f, one.arguments,
                      one.outcome == Outcome::kOk ? &one.result : nullptr));
    call.call = one.call_seq;
    call.ret = one.return_seq;
    call.source = i;
  }
  if (max_model_steps == 0) max_model_steps = DefaultModelSteps(calls.size());
  auto verdict = JudgeWithModel(calls, model, max_model_steps);
  if (!verdict.ok()) return verdict.status();
  CheckResult check = ModelCheck(*verdict);
  check.notes.insert(check.notes.end(), ordering->notes.begin(),
                     ordering->notes.end());
  if (verdict->result == ModelVerdict::Result::kIllegal) {
    check.Add(JepsenModelFinding(read, *verdict));
    check.summary = check.findings[0].title;
  }
  return check;
}

}  // namespace wringer::reports

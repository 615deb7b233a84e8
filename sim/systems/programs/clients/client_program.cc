#include "sim/systems/programs/clients/client_program.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_values.h"
#include "reports/history/json_writer.h"
#include "reports/history/utf8.h"
#include "sim/linux/net/alarm.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

// So that a program that exits at once does not use up the real time.
constexpr Nanos kRestartPause = 100 * kMillisecond;

// "" if the member is missing, or is no string.
std::string StringMemberOf(const reports::Json& object, Slice name) {
  const reports::Json* const member = object.Find(name);
  return member != nullptr && member->type == reports::Json::Type::kString
             ? member->text
             : "";
}

// Unset unless `list` is an array of integers.
std::optional<std::vector<std::int64_t>> IntegersIn(const reports::Json& list) {
  if (list.type != reports::Json::Type::kArray) return std::nullopt;
  std::vector<std::int64_t> numbers;
  for (const reports::Json& item : list.items) {
    if (!item.GetInt(&numbers.emplace_back())) return std::nullopt;
  }
  return numbers;
}

}  // namespace

ClientProgram::ClientProgram(const Scenario* scenario, std::string command,
                             NodeRuntime* runtime, guest::Guests* guests,
                             DeferredCalls* deferred,
                             absl::Status* protocol_error)
    : scenario_(*scenario),
      command_(std::move(command)),
      runtime_(*runtime),
      guests_(*guests),
      deferred_(*deferred),
      protocol_error_(*protocol_error) {
  Launch();
}

void ClientProgram::Launch() {
  protocol_error_.Update(guests_.Start(runtime_.id()));
  if (!guests_.IsUp(runtime_.id())) return;
  const auto started = guests_.RunCommand(runtime_.id(), command_);
  protocol_error_.Update(started.status());
  running_command_ = started.value_or(guest::CommandId{});
}

bool ClientProgram::IsCurrent(const guest::Command& command) const {
  return guests_.IsUp(command.node) && running_command_ == command.id;
}

bool ClientProgram::TakeResponse(const guest::OutputLine& line) {
  if (line.is_stderr || !absl::StartsWith(line.text, "{")) return false;
  if (!IsCurrent(line.command) || !restart_reason_.empty()) return true;
  if (!waiter_ || response_) {
    ReportProtocolError("printed a response without a request: " + line.text)
        .IgnoreError();
    return true;
  }
  response_ = line.text;
  runtime_.Unpark(*waiter_);
  return true;
}

void ClientProgram::OnExit(const guest::CommandExit& exit) {
  if (!IsCurrent(exit.command)) return;
  restart_reason_ = absl::StrCat("the client exited with code ", exit.code);
  if (waiter_) runtime_.Unpark(*waiter_);
}

absl::Status ClientProgram::ReportProtocolError(Slice what) {
  protocol_error_.Update(absl::InvalidArgumentError(absl::StrCat(
      "the client ", NodeName(runtime_.id()), " ", what,
      "\n  Each request needs one line such as {\"type\": \"ok\", \"value\": "
      "\"v7\"}; \"type\" is \"ok\", \"fail\" or \"unknown\"")));
  return UnknownEffect("an invalid response");
}

// Processes cannot be started on a fiber.
void ClientProgram::Restart() {
  deferred_.Schedule(
      0, [this, runtime = &runtime_, life = runtime_.incarnation()] {
        // If the node was powered off meanwhile, this object may be gone.
        if (!runtime->alive() || runtime->incarnation() != life) return;
        if (guests_.IsUp(runtime->id())) guests_.Kill(runtime->id());
        Launch();
      });
  restart_reason_.clear();
  runtime_.Sleep(kRestartPause);
}

absl::StatusOr<std::string> ClientProgram::Exchange(
    const std::string& request) {
  if (!restart_reason_.empty() && in_transaction_)
    return NoEffect(restart_reason_);
  if (!restart_reason_.empty()) Restart();
  if (!guests_.IsUp(runtime_.id())) return NoEffect("the client is down");
  const Nanos deadline = runtime_.Monotonic() + scenario_.workload.timeout;
  waiter_ = runtime_.self();
  guest::Alarm alarm(&runtime_, [this] { runtime_.Unpark(*waiter_); });
  alarm.Set(deadline);
  guests_.WriteLine(running_command_, request);
  while (!response_ && restart_reason_.empty() &&
         runtime_.Monotonic() < deadline) {
    runtime_.Park();
  }
  waiter_.reset();
  if (response_) return *std::exchange(response_, std::nullopt);
  if (restart_reason_.empty()) {
    restart_reason_ =
        "the client printed no response in time (does it flush its output?)";
  }
  return UnknownEffect(restart_reason_);
}

absl::StatusOr<reports::Json> ClientProgram::SendRequest(Fields request) {
  std::string line;
  reports::JsonWriter json(&line);
  json.Object();
  for (const auto& field : request) {
    std::visit([&](auto value) { json.Field(field.first, value); },
               field.second);
  }
  json.End();
  server_ = kNoNode;
  const absl::StatusOr<std::string> text = Exchange(line);
  const bool was_in_transaction = std::exchange(in_transaction_, false);
  if (!text.ok()) return text.status();
  absl::StatusOr<reports::Json> answer = reports::ParseJson(*text);
  const std::string type = answer.ok() ? StringMemberOf(*answer, "type") : "";
  if (type == "fatal") {
    protocol_error_.Update(absl::InvalidArgumentError(absl::StrCat(
        "the client ", NodeName(runtime_.id()), " cannot execute ", line,
        guest::kAdvicePrefix,
        reports::PrintableText(StringMemberOf(*answer, "error")))));
    return UnknownEffect("an error in the client");
  }
  if (type != "ok" && type != "fail" && type != "unknown") {
    return ReportProtocolError(
        absl::StrCat("responded to ", line, " with ", *text));
  }
  const NodeId node = ParseNodeName(StringMemberOf(*answer, "node"));
  if (IsReplica(node) && node.value() <= scenario_.cluster.nodes)
    server_ = node;
  const std::string error = StringMemberOf(*answer, "error");
  if (type == "fail") return NoEffect(error.empty() ? "failed" : error);
  if (type == "unknown") return UnknownEffect(error);
  in_transaction_ = was_in_transaction;
  return answer;
}

absl::StatusOr<std::string> ClientProgram::RequestValue(Fields request) {
  using Type = reports::Json::Type;
  WR_ASSIGN_OR_RETURN(const reports::Json answer, SendRequest(request));
  const reports::Json* const value = answer.Find("value");
  if (value == nullptr ||
      (value->type != Type::kString && value->type != Type::kNull)) {
    return ReportWrongValue(request, "a string or null");
  }
  return value->text;
}

absl::StatusOr<std::int64_t> ClientProgram::RequestInteger(Fields request) {
  WR_ASSIGN_OR_RETURN(const reports::Json answer, SendRequest(request));
  const std::optional<std::int64_t> value =
      reports::IntegerMember(answer, "value");
  if (!value) return ReportWrongValue(request, "an integer");
  return *value;
}

absl::Status ClientProgram::ReportWrongValue(Fields request, Slice form) {
  return ReportProtocolError(
      absl::StrCat("responded to \"", std::get<Slice>(request.begin()->second),
                   "\" without a \"value\" that is ", form));
}

absl::Status ClientProgram::Prepare() {
  return SendRequest({{"op", "prepare"}}).status();
}

absl::StatusOr<std::string> ClientProgram::Get(Slice key, bool local) {
  return RequestValue(
      {{"op", "get"}, {"key", key}, {"level", local ? "local" : "strong"}});
}

absl::Status ClientProgram::Put(Slice key, Slice value) {
  return SendRequest({{"op", "put"}, {"key", key}, {"value", value}}).status();
}

absl::Status ClientProgram::Delete(Slice key) {
  return SendRequest({{"op", "delete"}, {"key", key}}).status();
}

absl::StatusOr<bool> ClientProgram::CompareAndSet(Slice key, Slice expected,
                                                  Slice value) {
  WR_RETURN_IF_ERROR(SendRequest({{"op", "cas"},
                                  {"key", key},
                                  {"expected", expected},
                                  {"value", value}})
                         .status());
  return true;
}

absl::Status ClientProgram::Begin() {
  const absl::Status begun =
      SendRequest({{"op", "begin"},
                   {"isolation",
                    settings::NameOf(scenario_.workload.levels.isolation)}})
          .status();
  in_transaction_ = begun.ok();
  return begun;
}

absl::StatusOr<std::string> ClientProgram::Append(Slice key, Slice text) {
  return RequestValue({{"op", "append"}, {"key", key}, {"value", text}});
}

absl::Status ClientProgram::Commit() {
  const absl::Status committed = SendRequest({{"op", "commit"}}).status();
  in_transaction_ = false;
  return committed;
}

absl::Status ClientProgram::AddToSet(Slice key, std::int64_t element) {
  return SendRequest({{"op", "set-add"}, {"key", key}, {"value", element}})
      .status();
}

absl::StatusOr<std::vector<std::int64_t>> ClientProgram::ReadSet(Slice key) {
  const Fields request = {{"op", "set-read"}, {"key", key}};
  WR_ASSIGN_OR_RETURN(const reports::Json answer, SendRequest(request));
  const auto elements = IntegersIn(reports::Member(answer, "value"));
  if (!elements) return ReportWrongValue(request, "a list of integers");
  return *elements;
}

absl::Status ClientProgram::Increment(Slice key, std::int64_t delta) {
  return SendRequest({{"op", "counter-add"}, {"key", key}, {"value", delta}})
      .status();
}

absl::StatusOr<std::int64_t> ClientProgram::ReadCounter(Slice key) {
  return RequestInteger({{"op", "counter-read"}, {"key", key}});
}

absl::StatusOr<std::int64_t> ClientProgram::AppendToLog(Slice key,
                                                        std::int64_t value) {
  return RequestInteger({{"op", "log-append"}, {"key", key}, {"value", value}});
}

absl::StatusOr<LogEntries> ClientProgram::ReadLog(Slice key,
                                                  std::int64_t from) {
  constexpr Slice kForm = "a list of [offset, value], both integers";
  const Fields request = {{"op", "log-read"}, {"key", key}, {"from", from}};
  WR_ASSIGN_OR_RETURN(const reports::Json answer, SendRequest(request));
  const reports::Json& list = reports::Member(answer, "value");
  if (list.type != reports::Json::Type::kArray)
    return ReportWrongValue(request, kForm);
  LogEntries entries{.start =
                         reports::IntegerMember(answer, "start").value_or(0)};
  for (const reports::Json& item : list.items) {
    const auto pair = IntegersIn(item);
    if (!pair || pair->size() != 2) return ReportWrongValue(request, kForm);
    entries.records.push_back({pair->front(), pair->back()});
  }
  return entries;
}

absl::Status ClientProgram::Enqueue(Slice key, std::int64_t element) {
  return SendRequest({{"op", "enqueue"}, {"key", key}, {"value", element}})
      .status();
}

absl::StatusOr<std::optional<std::int64_t>> ClientProgram::Dequeue(Slice key) {
  const Fields request = {{"op", "dequeue"}, {"key", key}};
  WR_ASSIGN_OR_RETURN(const reports::Json answer, SendRequest(request));
  const reports::Json* const value = answer.Find("value");
  if (value == nullptr || (value->type != reports::Json::Type::kNull &&
                           !reports::IntegerOf(*value))) {
    return ReportWrongValue(request, "an integer or null");
  }
  return reports::IntegerOf(*value);
}

absl::StatusOr<bool> ClientProgram::Acquire(Slice key, std::int64_t owner) {
  const Fields request = {{"op", "acquire"}, {"key", key}, {"owner", owner}};
  WR_ASSIGN_OR_RETURN(const reports::Json answer, SendRequest(request));
  const reports::Json& granted = reports::Member(answer, "value");
  if (granted.type != reports::Json::Type::kBool) {
    return ReportWrongValue(request, "true or false");
  }
  return granted.boolean;
}

absl::Status ClientProgram::Release(Slice key, std::int64_t owner) {
  return SendRequest({{"op", "release"}, {"key", key}, {"owner", owner}})
      .status();
}

}  // namespace wringer::sim

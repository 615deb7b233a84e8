#include "sim/systems/programs/drivers/operation_log.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_values.h"
#include "reports/history/json_writer.h"
#include "sim/harness/workloads/outcome.h"
#include "sim/harness/workloads/store.h"

namespace wringer::sim {
namespace {

using reports::DataType;
using reports::ExchangeKind;
using reports::Json;

// An operation that is recorded as an exchange (reports/history/exchanges.h).
struct LoggedExchange {
  Slice op;
  DataType type;
  ExchangeKind kind;
  Slice request;
  Slice argument{};  // the member of the request that gets "value"
};
constexpr LoggedExchange kLoggedExchanges[] = {
    {"set-add", DataType::kSet, ExchangeKind::kWrite, "add", "element"},
    {"set-read", DataType::kSet, ExchangeKind::kRead, "read"},
    {"counter-add", DataType::kCounter, ExchangeKind::kWrite, "add", "delta"},
    {"counter-read", DataType::kCounter, ExchangeKind::kRead, "read"},
    {"enqueue", DataType::kQueue, ExchangeKind::kWrite, "enqueue", "element"},
    {"dequeue", DataType::kQueue, ExchangeKind::kDequeue, "dequeue"},
    {"acquire", DataType::kLock, ExchangeKind::kWrite, "acquire"},
    {"release", DataType::kLock, ExchangeKind::kRelease, "release"}};

const LoggedExchange* FindLoggedExchange(Slice op) {
  const auto found =
      std::ranges::find(kLoggedExchanges, op, &LoggedExchange::op);
  return found == std::end(kLoggedExchanges) ? nullptr : found;
}

absl::Status MissingMemberError(Slice op, Slice member, Slice form) {
  return absl::InvalidArgumentError(
      absl::StrCat("\"", op, "\" requires \"", member, "\": ", form));
}

absl::Status RepeatedValueError(const Json& value) {
  return absl::InvalidArgumentError(absl::StrCat(
      "the value ", reports::JsonText(value),
      " was written before. The checkers need unique values, so log a request "
      "and its retries as one operation"));
}

// What the response has besides its type.
absl::StatusOr<std::string> ResponseMembers(Slice op, const Json* value) {
  const auto is = [value](Json::Type type) {
    return value != nullptr && value->type == type;
  };
  const bool integer = value != nullptr && reports::IntegerOf(*value);
  if (op == "acquire") {
    if (!is(Json::Type::kBool))
      return MissingMemberError(op, "value", "true or false");
    return absl::StrCat(R"(,"granted":)", reports::JsonText(*value));
  }
  if (op == "dequeue") {
    if (!integer && !is(Json::Type::kNull))
      return MissingMemberError(op, "value", "an integer or null");
  } else if (op == "counter-read") {
    if (!integer) return MissingMemberError(op, "value", "an integer");
  } else if (op == "set-read") {
    if (!is(Json::Type::kArray) ||
        !std::ranges::all_of(value->items, [](const Json& item) {
          return reports::IntegerOf(item).has_value();
        })) {
      return MissingMemberError(op, "value", "a list of integers");
    }
  } else {
    return "";
  }
  return absl::StrCat(R"(,"value":)", reports::JsonText(*value));
}

std::vector<Slice> BuiltInOps() {
  std::vector<Slice> names = {"get", "put", "cas"};
  for (const LoggedExchange& one : kLoggedExchanges) names.push_back(one.op);
  return names;
}

std::string JsonString(Slice text) {
  std::string json;
  reports::JsonWriter(&json).String(text);
  return json;
}

// The members of an invocation that are arguments, each followed by a comma.
std::string ArgumentMembers(const Json& line) {
  std::string members;
  for (std::size_t i = 0; i < line.names.size(); ++i) {
    const std::string& name = line.names[i];
    if (name == "type" || name == "process" || name == "op" ||
        name == "read_only")
      continue;
    absl::StrAppend(&members, JsonString(name), ":",
                    reports::JsonText(line.items[i]), ",");
  }
  return members;
}

}  // namespace

std::optional<Slice> FindLoggedOperation(Slice line) {
  constexpr Slice kMarker = "WRINGER {";
  const std::size_t at = line.find(kMarker);
  if (at == Slice::npos) return std::nullopt;
  return line.substr(at + kMarker.size() - 1);
}

absl::Status OperationLog::Add(std::uint64_t source, Slice text,
                               reports::Phase phase, Nanos now) {
  WR_ASSIGN_OR_RETURN(const Json line, reports::ParseJson(text));
  const auto [found, is_new] = clients_.try_emplace(
      {source, reports::CanonicalText(reports::Member(line, "process"))});
  Client& client = found->second;
  if (is_new) {
    client.id = NodeId(kClientNodeBase + std::uint32_t(clients_.size()));
  }
  const Slice type = reports::TextMember(line, "type");
  if (type == "invoke") {
    WR_RETURN_IF_ERROR(Invoke(&client, line, phase));
    client.last_record = records_.size();
    records_.push_back({.invocation = absl::StrCat(
                            R"("op":)", JsonString(client.pending->op), ",",
                            ArgumentMembers(line), R"("call_ns":)", now, ","),
                        .client = client.id.value() - kClientNodeBase});
    return absl::OkStatus();
  }
  if (type != "ok" && type != "fail" && type != "unknown") {
    return absl::InvalidArgumentError(
        R"("type" must be "invoke", "ok", "fail" or "unknown")");
  }
  if (!client.pending) {
    return absl::InvalidArgumentError(
        "this \"process\" has no operation in flight");
  }
  const PendingCall call = *std::exchange(client.pending, std::nullopt);
  std::string& completion = records_[client.last_record].completion;
  completion = absl::StrCat(R"("outcome":")", type, "\",");
  if (type != "unknown")
    absl::StrAppend(&completion, R"("return_ns":)", now, ",");
  if (type == "ok") {
    absl::StrAppend(&completion, R"("result":)",
                    reports::JsonText(reports::Member(line, "value")), ",");
    return Succeed(call, line);
  }
  const Slice error = reports::TextMember(line, "error");
  Fail(call, type == "fail" ? NoEffect(error.empty() ? "failed" : error)
                            : UnknownEffect(error));
  return absl::OkStatus();
}

absl::Status OperationLog::Invoke(Client* client, const Json& line,
                                  reports::Phase phase) {
  if (client->pending) {
    return absl::InvalidArgumentError(
        "this \"process\" already has an operation in flight. Give each thread "
        "its own, and log \"unknown\" after a timeout");
  }
  PendingCall call{std::string(reports::TextMember(line, "op")),
                   std::string(reports::TextMember(line, "key"))};
  const std::vector<Slice> built_in = BuiltInOps();
  call.is_application =
      has_model_ || std::ranges::count(built_in, call.op) == 0;
  const std::string& own = call.is_application ? call.op : application_op_;
  const std::string& checked = call.is_application ? built_in_op_ : call.op;
  if (!own.empty() && !checked.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the check of \"", checked, "\" cannot know what \"", own,
        "\" does. Add a [model], or use only ", absl::StrJoin(built_in, ", ")));
  }
  (call.is_application ? application_op_ : built_in_op_) = call.op;
  if (call.is_application) {
    WR_ASSIGN_OR_RETURN(call.index,
                        InvokeApplication(client->id, call.op, line, phase));
    client->pending = std::move(call);
    return absl::OkStatus();
  }
  const Json::Type key_type = reports::Member(line, "key").type;
  if (key_type != Json::Type::kString && key_type != Json::Type::kNull) {
    return MissingMemberError(call.op, "key", "a string");
  }
  WR_ASSIGN_OR_RETURN(
      call.index,
      FindLoggedExchange(call.op) != nullptr
          ? InvokeExchange(client->id, call.op, call.key, line, phase)
          : InvokeOnRegister(client->id, call.op, call.key, line));
  client->pending = std::move(call);
  return absl::OkStatus();
}

std::string OperationLog::RecordedValue(const std::string& key,
                                        const Json& value) const {
  if (value.type == Json::Type::kNull) return "";
  const std::string text = reports::CanonicalText(value);
  const auto found = recorded_values_.find({key, text});
  return found == recorded_values_.end() ? text : found->second;
}

absl::StatusOr<std::size_t> OperationLog::InvokeOnRegister(
    NodeId client, Slice op, const std::string& key, const Json& line) {
  using reports::OpKind;
  if (key.empty()) return MissingMemberError(op, "key", "a string");
  if (op == "get") return call_recorder_.Begin(client, OpKind::kGet, key);
  const Json& value = reports::Member(line, "value");
  if (value.type == Json::Type::kNull) {
    return MissingMemberError(op, "value", "anything but null");
  }
  if (op == "cas" && line.Find("expected") == nullptr) {
    return MissingMemberError(op, "expected", "a value, or null");
  }
  std::pair name(key, reports::CanonicalText(value));
  if (recorded_values_.contains(name)) return RepeatedValueError(value);
  const reports::OpIndex index =
      op == "put"
          ? call_recorder_.Begin(client, OpKind::kPut, key)
          : call_recorder_.Begin(client, OpKind::kCas, key,
                                 RecordedValue(key, *line.Find("expected")));
  recorded_values_[std::move(name)] = call_recorder_.ValueOf(index);
  return index;
}

absl::StatusOr<std::size_t> OperationLog::InvokeExchange(NodeId client,
                                                         Slice op,
                                                         const std::string& key,
                                                         const Json& line,
                                                         reports::Phase phase) {
  const LoggedExchange& form = *FindLoggedExchange(op);
  std::string request = absl::StrCat(R"({"type":")", form.request, "\"");
  if (form.type == DataType::kLock) {
    const auto owner = reports::IntegerMember(line, "owner");
    if (!owner) return MissingMemberError(op, "owner", "an integer");
    if (key.empty()) return MissingMemberError(op, "key", "a string");
    absl::StrAppend(&request, R"(,"key":)",
                    reports::JsonText(*line.Find("key")), R"(,"owner":)",
                    *owner);
  } else if (key_by_data_type_.try_emplace(form.type, key).first->second !=
             key) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a run can check only one ", reports::DataTypeName(form.type),
        ", but this line has a different \"key\""));
  }
  if (!form.argument.empty()) {
    const auto value = reports::IntegerMember(line, "value");
    if (!value) return MissingMemberError(op, "value", "an integer");
    if (form.type != DataType::kCounter &&
        !elements_.emplace(form.type, *value).second) {
      return RepeatedValueError(*line.Find("value"));
    }
    absl::StrAppend(&request, ",\"", form.argument, "\":", *value);
  }
  return call_recorder_.BeginExchange(client, {.type = form.type,
                                               .kind = form.kind,
                                               .phase = phase,
                                               .request = request + "}"});
}

absl::StatusOr<std::size_t> OperationLog::InvokeApplication(
    NodeId client, Slice op, const Json& line, reports::Phase phase) {
  if (op.empty()) return MissingMemberError("invoke", "op", "a name");
  const Json& read_only = reports::Member(line, "read_only");
  if (read_only.type != Json::Type::kNull &&
      read_only.type != Json::Type::kBool) {
    return MissingMemberError(op, "read_only", "true or false");
  }
  for (const Slice name : {"result", "outcome", "call_ns", "return_ns"}) {
    if (line.Find(name) == nullptr) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "Wringer uses the name \"", name, "\", so rename this argument"));
  }
  std::string request =
      absl::StrCat(R"({"type":)", JsonString(op), ",", ArgumentMembers(line));
  request.back() = '}';
  return call_recorder_.BeginExchange(
      client,
      {.type = DataType::kApplication,
       .kind = read_only.boolean ? ExchangeKind::kRead : ExchangeKind::kWrite,
       .phase = phase,
       .request = std::move(request)});
}

std::string OperationLog::AsJsonLines() const {
  std::string text;
  for (const Record& record : records_) {
    absl::StrAppend(&text, "{", record.invocation, record.completion,
                    R"("process":)", record.client, "}\n");
  }
  return text;
}

absl::Status OperationLog::Succeed(const PendingCall& call, const Json& line) {
  const Json* const value = line.Find("value");
  if (call.is_application) {
    call_recorder_.EndExchange(
        call.index, kNoNode,
        absl::StrCat(R"({"type":"ok","value":)",
                     reports::JsonText(reports::Member(line, "value")), "}"));
  } else if (const LoggedExchange* const form = FindLoggedExchange(call.op)) {
    WR_ASSIGN_OR_RETURN(const std::string members,
                        ResponseMembers(call.op, value));
    call_recorder_.EndExchange(
        call.index, kNoNode,
        absl::StrCat(R"({"type":")", form->request, "_ok\"", members, "}"));
  } else if (call.op == "cas" && value != nullptr &&
             value->type == Json::Type::kBool && !value->boolean) {
    Fail(call, NoEffect(kConflictError));
  } else if (call.op != "get") {
    call_recorder_.EndWrite(reports::OpIndex(call.index), kNoNode);
    has_register_write_ = true;
  } else if (value != nullptr) {
    read_after_write_ = has_register_write_;
    call_recorder_.EndRead(reports::OpIndex(call.index), kNoNode,
                           RecordedValue(call.key, *value));
  } else {
    return MissingMemberError(call.op, "value",
                              "the value that was read, or null");
  }
  return absl::OkStatus();
}

void OperationLog::Fail(const PendingCall& call, const absl::Status& error) {
  if (call.is_application || FindLoggedExchange(call.op) != nullptr) {
    call_recorder_.EndExchange(call.index, kNoNode, error);
  } else if (HadNoEffect(error)) {
    call_recorder_.EndAsFailed(reports::OpIndex(call.index), kNoNode,
                               error.message());
  } else {
    call_recorder_.EndAsAbandoned(reports::OpIndex(call.index),
                                  error.message());
  }
}

}  // namespace wringer::sim

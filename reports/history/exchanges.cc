#include "reports/history/exchanges.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::reports {
namespace {

bool IsNull(const Json& value) { return value.type == Json::Type::kNull; }
bool IsInteger(const Json& value) { return IntegerOf(value).has_value(); }
bool IsList(const Json& value) { return value.type == Json::Type::kArray; }
bool IsIntegerOrNull(const Json& value) {
  return IsInteger(value) || IsNull(value);
}
bool IsBoolean(const Json& value) { return value.type == Json::Type::kBool; }
// Go writes an empty slice as null, and Maelstrom accepts that.
bool IsListOrNull(const Json& value) { return IsList(value) || IsNull(value); }
bool IsAnything(const Json&) { return true; }

bool IsOffsets(const Json& value) {
  return value.type == Json::Type::kObject &&
         absl::c_all_of(value.items, IsInteger);
}

bool IsPollResult(const Json& value) {
  const auto is_entry = [](const Json& pair) {
    return IsList(pair) && pair.items.size() == 2 && IsInteger(pair.items[0]);
  };
  return value.type == Json::Type::kObject &&
         absl::c_all_of(value.items, [&](const Json& log) {
           return IsListOrNull(log) && absl::c_all_of(log.items, is_entry);
         });
}

struct ResponseField {
  Slice name{};  // empty: the response needs none
  bool (*fits)(const Json&) = nullptr;
  Slice form{};
};

ResponseField FieldOfResponse(DataType data_type, Slice type) {
  if (type == "echo") return {"echo", IsAnything, "the payload"};
  if (type == "generate") return {"id", IsAnything, "any value"};
  if (type == "send") return {"offset", IsInteger, "an integer"};
  if (type == "txn") return {"txn", IsList, "a list"};
  if (type == "dequeue")
    return {"value", IsIntegerOrNull, "an integer or null"};
  if (type == "acquire") return {"granted", IsBoolean, "true or false"};
  if (type == "poll") {
    return {"msgs", IsPollResult, "an object with lists of [offset, message]"};
  }
  if (type == "list_committed_offsets") {
    return {"offsets", IsOffsets, "an object with integers"};
  }
  if (type != "read") return {};
  if (data_type == DataType::kBroadcast)
    return {"messages", IsListOrNull, "a list"};
  if (data_type == DataType::kSet) return {"value", IsListOrNull, "a list"};
  if (data_type == DataType::kCounter)
    return {"value", IsInteger, "an integer"};
  return {"value", IsAnything, "the value of the key"};
}

std::string TxnStepsFormatError(bool lists, const Json& asked,
                                const Json& done) {
  if (asked.items.size() != done.items.size()) {
    return absl::StrCat("\"txn\" must have as many steps as the request (",
                        asked.items.size(), ")");
  }
  for (std::size_t i = 0; i < asked.items.size(); ++i) {
    const bool reads = asked.items[i].items[0].text == "r";
    Json step = done.items[i];
    if (reads && IsList(step) && step.items.size() == 3) {
      const Json& value = step.items[2];
      const bool fits =
          lists ? IsList(value) && absl::c_all_of(value.items, IsInteger)
                : IsInteger(value);
      if (fits) step.items[2] = {};
    }
    if (JsonText(step) == JsonText(asked.items[i])) continue;
    return absl::StrCat(
        "step ", i + 1, " of \"txn\" must be ", JsonText(asked.items[i]),
        !reads  ? ""
        : lists ? ", with a list of integers or null as its value"
                : ", with an integer or null as its value");
  }
  return "";
}

bool IsText(const Json& value) { return value.type == Json::Type::kString; }

// The counter check enumerates the possible sums, so deltas must be small.
bool IsDelta(const Json& value) {
  return IntegerOf(value) >= -100 && IntegerOf(value) <= 100;
}

bool IsTxnStepList(const Json& value) {
  return IsList(value) && absl::c_all_of(value.items, [](const Json& step) {
           return IsList(step) && step.items.size() == 3;
         });
}

struct RequestForm {
  DataType data_type;
  ExchangeKind kind;
  Slice type;
  Slice member{};  // empty: the checks need none
  bool (*fits)(const Json&) = nullptr;
};

constexpr RequestForm kRequestForms[] = {
    {DataType::kEcho, ExchangeKind::kWrite, "echo"},
    {DataType::kUniqueIds, ExchangeKind::kWrite, "generate"},
    {DataType::kBroadcast, ExchangeKind::kWrite, "broadcast", "message",
     IsInteger},
    {DataType::kBroadcast, ExchangeKind::kRead, "read"},
    {DataType::kSet, ExchangeKind::kWrite, "add", "element", IsInteger},
    {DataType::kSet, ExchangeKind::kRead, "read"},
    {DataType::kCounter, ExchangeKind::kWrite, "add", "delta", IsDelta},
    {DataType::kCounter, ExchangeKind::kRead, "read"},
    {DataType::kLog, ExchangeKind::kWrite, "send", "key", IsText},
    {DataType::kLog, ExchangeKind::kWrite, "send", "msg", IsInteger},
    {DataType::kLog, ExchangeKind::kRead, "poll", "offsets", IsOffsets},
    {DataType::kLog, ExchangeKind::kCommitOffsets, "commit_offsets", "offsets",
     IsOffsets},
    {DataType::kLog, ExchangeKind::kListOffsets, "list_committed_offsets"},
    {DataType::kQueue, ExchangeKind::kWrite, "enqueue", "element", IsInteger},
    {DataType::kQueue, ExchangeKind::kDequeue, "dequeue"},
    {DataType::kLock, ExchangeKind::kWrite, "acquire", "key", IsText},
    {DataType::kLock, ExchangeKind::kWrite, "acquire", "owner", IsInteger},
    {DataType::kLock, ExchangeKind::kRelease, "release", "owner", IsInteger},
    {DataType::kRegister, ExchangeKind::kWrite, "write"},
    {DataType::kRegister, ExchangeKind::kRead, "read"},
    {DataType::kRegister, ExchangeKind::kCas, "cas"},
    {DataType::kRegisterTxns, ExchangeKind::kTxn, "txn", "txn", IsTxnStepList},
    {DataType::kListTxns, ExchangeKind::kTxn, "txn", "txn", IsTxnStepList}};

}  // namespace

bool WasServed(const History& history, const Exchange& exchange) {
  return exchange.ok() || (exchange.kind == ExchangeKind::kCas &&
                           history.name(exchange.error) == "conflict");
}

std::string ResponseFormatError(DataType data_type, const Json& request,
                                const Json& response) {
  const Slice asked = TextMember(request, "type");
  const Slice type = TextMember(response, "type");
  if (type == "error") {
    return IntegerMember(response, "code")
               ? ""
               : "an error requires an integer \"code\"";
  }
  if (type != absl::StrCat(asked, "_ok")) {
    return absl::StrCat("the response to \"", asked, "\" must have the type \"",
                        asked, "_ok\" or \"error\"");
  }
  const ResponseField field = FieldOfResponse(data_type, asked);
  if (field.name.empty()) return "";
  const Json* const value = response.Find(field.name);
  if (value == nullptr || !field.fits(*value)) {
    return absl::StrCat("\"", type, "\" requires \"", field.name,
                        "\": ", field.form);
  }
  if (asked != "txn") return "";
  return TxnStepsFormatError(data_type == DataType::kListTxns,
                             Member(request, "txn"), *value);
}

std::string ExchangeFormatError(const Exchange& exchange) {
  const Json request = RequestOf(exchange);
  if (exchange.type == DataType::kApplication) {
    if (TextMember(request, "type").empty())
      return "the request requires the name of its operation as \"type\"";
    return exchange.kind == ExchangeKind::kWrite || exchange.ReadsOnly()
               ? ""
               : "an application's operation is a write or a read";
  }
  bool known = false;
  for (const RequestForm& form : kRequestForms) {
    if (form.data_type != exchange.type || form.kind != exchange.kind) continue;
    known = TextMember(request, "type") == form.type;
    if (!form.member.empty() && !form.fits(Member(request, form.member))) {
      return absl::StrCat("the request requires a valid \"", form.member, "\"");
    }
  }
  if (!known) {
    return absl::StrCat("the request is not a ",
                        ExchangeKindName(exchange.kind), " of the data type ",
                        DataTypeName(exchange.type));
  }
  if (const Json* to_end = request.Find("to_end");
      to_end && !IsBoolean(*to_end))
    return "\"to_end\" must be true or false";
  if (!exchange.ok()) return "";
  const Json response = ResponseOf(exchange);
  // A read of a missing register succeeds with an error.
  const bool reads_register =
      exchange.type == DataType::kRegister && exchange.ReadsOnly();
  if (TextMember(response, "type") == "error" && !reads_register) {
    return "the outcome is ok, but the response is an error";
  }
  return ResponseFormatError(exchange.type, request, response);
}

}  // namespace wringer::reports

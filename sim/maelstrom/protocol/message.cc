#include "sim/maelstrom/protocol/message.h"

#include <numeric>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "reports/history/json_writer.h"

namespace wringer::sim::maelstrom {
namespace {

void WriteValue(const Json& value, bool sorted, reports::JsonWriter* out) {
  switch (value.type) {
    case Json::Type::kNull:
      out->Null();
      return;
    case Json::Type::kBool:
      out->Bool(value.boolean);
      return;
    case Json::Type::kInteger:
      out->Decimal(absl::StrCat(value.negative ? "-" : "", value.magnitude));
      return;
    case Json::Type::kReal:
      out->Decimal(value.text);
      return;
    case Json::Type::kString:
      out->String(value.text);
      return;
    case Json::Type::kArray:
      out->Array();
      for (const Json& item : value.items) WriteValue(item, sorted, out);
      out->End();
      return;
    case Json::Type::kObject:
      break;
  }
  std::vector<std::size_t> order(value.items.size());
  std::iota(order.begin(), order.end(), 0);
  if (sorted) {
    absl::c_sort(order, [&value](std::size_t a, std::size_t b) {
      return value.names[a] < value.names[b];
    });
  }
  out->Object();
  for (const std::size_t i : order) {
    WriteValue(value.items[i], sorted, &out->Key(value.names[i]));
  }
  out->End();
}

std::string TextOfValue(const Json& value, bool sorted) {
  std::string text;
  reports::JsonWriter out(&text);
  WriteValue(value, sorted, &out);
  return text;
}

}  // namespace

bool IsDefinite(std::int64_t code) {
  constexpr std::int64_t kDefinite[] = {1, 10, 11, 12, 14, 20, 21, 22, 30};
  return absl::c_linear_search(kDefinite, code);
}

absl::StatusOr<Envelope> ParseEnvelope(Slice line) {
  absl::StatusOr<Json> json = reports::ParseJson(line);
  if (!json.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("it is not JSON (", json.status().message(),
                     "); write logs to stderr, and each message on one line"));
  }
  if (json->type != Json::Type::kObject) {
    return absl::InvalidArgumentError(
        "it is no JSON object; write logs to stderr");
  }
  for (const char* name : {"src", "dest"}) {
    if (Member(*json, name).type == Json::Type::kString) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("\"", name, "\" must be a string that names a node"));
  }
  if (Member(*json, "body").type != Json::Type::kObject) {
    return absl::InvalidArgumentError("\"body\" must be an object");
  }
  const auto body = absl::c_find(json->names, "body") - json->names.begin();
  return Envelope{std::string(TextMember(*json, "src")),
                  std::string(TextMember(*json, "dest")),
                  std::move(json->items[std::size_t(body)])};
}

std::string EnvelopeLine(Slice src, Slice dest, Slice body) {
  return absl::StrCat(R"({"src":")", src, R"(","dest":")", dest, R"(","body":)",
                      body, "}");
}

std::string JsonText(const Json& value) { return TextOfValue(value, false); }

std::string CanonicalText(const Json& value) {
  return TextOfValue(value, true);
}

Json JsonOf(Slice text) {
  absl::StatusOr<Json> json = reports::ParseJson(text);
  WR_CHECK_MSG(json.ok(), std::string(text));
  return *std::move(json);
}

const Json& Member(const Json& object, Slice name) {
  static const Json kNull;
  const Json* const member = object.Find(name);
  return member == nullptr ? kNull : *member;
}

Slice TextMember(const Json& object, Slice name) {
  const Json& member = Member(object, name);
  return member.type == Json::Type::kString ? Slice(member.text) : Slice();
}

std::optional<std::int64_t> IntegerOf(const Json& value) {
  std::int64_t number = 0;
  if (!value.GetInt(&number)) return std::nullopt;
  return number;
}

}  // namespace wringer::sim::maelstrom

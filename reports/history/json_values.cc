#include "reports/history/json_values.h"

#include <numeric>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/json_writer.h"

namespace wringer::reports {
namespace {

void WriteValue(const Json& value, bool sorted, JsonWriter* out) {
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
  JsonWriter out(&text);
  WriteValue(value, sorted, &out);
  return text;
}

}  // namespace

std::string JsonText(const Json& value) { return TextOfValue(value, false); }

std::string CanonicalText(const Json& value) {
  return TextOfValue(value, true);
}

Json JsonOf(Slice text) {
  absl::StatusOr<Json> json = ParseJson(text);
  return json.ok() ? *std::move(json) : Json();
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

}  // namespace wringer::reports

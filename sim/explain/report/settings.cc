#include "sim/explain/report/settings.h"

#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {
namespace {

using settings::Field;
using settings::Table;

constexpr Slice kKeysShownElsewhere[] = {
    "format", "system", "name",       "about",   "tags",
    "seed",   "faults", "expect",     "capsule", "regression",
    "known",  "matrix", "deployment", "host"};

// Returns the value as in TOML, but strings without quotes.
std::string UnquotedValue(const std::optional<std::string>& text) {
  if (!text) return "unset";
  if (text->size() >= 2 && text->front() == '"' && text->back() == '"') {
    return text->substr(1, text->size() - 2);
  }
  return *text;
}

// True if `options` is the table of an implementation, such as a storage
// engine, and another key of `table` selects a different one.
bool IsUnselected(const Table& table, const void* object,
                  const Field& options) {
  const std::string name = absl::StrCat("\"", options.key, "\"");
  return absl::c_any_of(table.fields, [&](const Field& choice) {
    return choice.form == Field::Form::kValue &&
           absl::StrContains(choice.json_schema(choice), name) &&
           choice.write(object) != name;
  });
}

void CollectSettings(const Table& table, const void* object,
                     const void* default_value, const std::string& path,
                     std::vector<reports::ReportSetting>* out) {
  for (const Field& field : table.fields) {
    const bool top = path.empty();
    if (top && absl::c_linear_search(kKeysShownElsewhere, field.key)) {
      continue;
    }
    const std::string key =
        top ? std::string(field.key) : absl::StrCat(path, ".", field.key);
    if (field.form == Field::Form::kTable) {
      const void* inner = field.find(object);
      const void* usual = field.find(default_value);
      if (inner == nullptr || (!top && IsUnselected(table, object, field)))
        continue;
      CollectSettings(field.table(), inner,
                      usual != nullptr ? usual : field.table().defaults(), key,
                      out);
    } else if (field.form == Field::Form::kRows) {
      const std::size_t rows = field.row_count(object);
      if (rows > 0)
        out->push_back({key,
                        absl::StrCat(rows, rows == 1 ? " entry" : " entries"),
                        "none", true});
    } else {
      const auto value = field.write(object);
      const auto usual = field.write(default_value);
      if (value != usual)
        out->push_back({key, UnquotedValue(value), UnquotedValue(usual)});
    }
  }
}

}  // namespace

std::vector<reports::ReportSetting> SettingsOf(const Scenario& scenario) {
  std::vector<reports::ReportSetting> out;
  const Table& table = SystemOf(scenario).table();
  CollectSettings(table, &scenario, table.defaults(), "", &out);
  return out;
}

}  // namespace wringer::sim

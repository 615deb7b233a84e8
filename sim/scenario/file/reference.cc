// The reference page of the format, in Markdown: one table of keys for every
// table of the file.
#include "sim/scenario/file/reference.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/schema.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim {
namespace {

constexpr Slice kTableHeader =
    "\n| key | type | default | meaning | example |\n|---|---|---|---|---|\n";

// Only Wringer writes these tables, so their keys are not listed.
constexpr Slice kInternalTables[] = {"bundle", "capsule", "host"};

std::string MarkdownCell(Slice text) {
  return absl::StrReplaceAll(text, {{"|", "\\|"}});
}

std::string MarkdownCode(Slice text) {
  return text.empty() ? "" : absl::StrCat("`", MarkdownCell(text), "`");
}

// The words of a choice, from its JSON schema: `{"enum": ["a", "b"]}`.
std::string Choices(const Field& field) {
  const std::string json = field.json_schema(field);
  constexpr Slice kOpening = "{\"enum\": [";
  if (!absl::StartsWith(json, kOpening)) {
    return "";
  }
  return absl::StrReplaceAll(
      Slice(json).substr(kOpening.size(), json.size() - kOpening.size() - 2),
      {{"\"", ""}});
}

std::string KindsText(std::uint64_t kinds) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    if ((kinds & (std::uint64_t{1} << i)) != 0) {
      names.emplace_back(NameOf(static_cast<FaultKind>(i)));
    }
  }
  return names.size() == kFaultKindCount      ? "all types"
         : names.size() > kFaultKindCount / 2 ? "most types"
                                              : absl::StrJoin(names, ", ");
}

// The row of a key. `types` are the fault types to which it is limited, if any.
std::string KeyRow(const Table& table, const Field& field, Slice types) {
  std::string about(field.description);
  const std::string choices =
      field.type == Slice("choice") ? Choices(field) : "";
  if (!choices.empty()) absl::StrAppend(&about, "; one of: ", choices);
  if (!types.empty()) absl::StrAppend(&about, " (", types, ")");
  const auto text = field.write(table.defaults());
  const std::string standard = field.required ? "required"
                               : text         ? MarkdownCode(*text)
                                              : "unset";
  return absl::StrCat("| `", field.key, "` | ", MarkdownCell(field.type), " | ",
                      standard, " | ", MarkdownCell(about), " | ",
                      MarkdownCode(field.example), " |\n");
}

// True for a table such as [faults.random.crash].
bool IsRandomFault(const Field& field) {
  return field.form == Field::Form::kTable &&
         field.table().Find("weight") != nullptr;
}

// The tables of the fault types have most keys in common, so they share one
// section, in which equal rows appear once.
void DescribeRandomFaults(const Table& parent, const std::string& path,
                          std::string* out) {
  struct Key {
    const Table* table;
    const Field* field;
    std::vector<Slice> types;
  };
  std::vector<Slice> types;
  std::vector<Key> keys;
  for (const Field& type : parent.fields) {
    if (!IsRandomFault(type)) continue;
    types.push_back(type.key);
    for (const Field& field : type.table().fields) {
      const std::string row = KeyRow(type.table(), field, "");
      const auto same = absl::c_find_if(keys, [&row](const Key& key) {
        return KeyRow(*key.table, *key.field, "") == row;
      });
      if (same == keys.end()) {
        keys.push_back({&type.table(), &field, {type.key}});
      } else {
        same->types.push_back(type.key);
      }
    }
  }
  if (types.empty()) return;
  absl::StrAppend(out, "\n### `[", path, ".TYPE]`\n\n",
                  "One table for each fault type to inject: ",
                  absl::StrJoin(types, ", "), ".\n", kTableHeader);
  for (const Key& key : keys) {
    *out += KeyRow(
        *key.table, *key.field,
        key.types == types ? "all types" : absl::StrJoin(key.types, ", "));
  }
}

void DescribeTable(const Table& table, const std::string& path, bool row,
                   std::string* out) {
  if (!path.empty()) {
    absl::StrAppend(out, "\n### `", row ? "[[" : "[", path, row ? "]]" : "]",
                    "`\n\n", table.description, "\n");
  }
  if (absl::c_linear_search(kInternalTables, path)) return;
  const auto is_value = [](const Field& field) {
    return field.form == Field::Form::kValue;
  };
  if (absl::c_any_of(table.fields, is_value))
    absl::StrAppend(out, kTableHeader);
  for (const Field& field : table.fields) {
    if (!is_value(field)) continue;
    *out += KeyRow(table, field,
                   table.kinds_of != nullptr ? KindsText(field.kinds) : "");
  }
  for (const Field& field : table.fields) {
    if (is_value(field) || IsRandomFault(field)) continue;
    const std::string inner = path.empty() ? std::string(field.key)
                                           : absl::StrCat(path, ".", field.key);
    DescribeTable(field.table(), inner, field.form == Field::Form::kRows, out);
  }
  DescribeRandomFaults(table, path, out);
}

}  // namespace

std::string ScenarioReference() {
  std::string out;
  DescribeTable(DefaultSchema().table(), "", false, &out);
  return out;
}

std::string ReferenceOf(const SystemSchema& system) {
  Table own = system.table();
  std::erase_if(own.fields, [](const Field& field) {
    const Field* const usual = DefaultSchema().table().Find(field.key);
    return usual != nullptr && usual->table == field.table;
  });
  std::string out;
  DescribeTable(own, "", false, &out);
  return out;
}

}  // namespace wringer::sim

// The reference page of the format, in Markdown: one table of keys for every
// table of the file.
#include "sim/scenario/file/reference.h"

#include <string>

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

std::string Cell(Slice text) {
  return absl::StrReplaceAll(text, {{"|", "\\|"}});
}

std::string Code(Slice text) {
  return text.empty() ? "" : absl::StrCat("`", Cell(text), "`");
}

// The words of a choice, from its JSON schema: `{"enum": ["a", "b"]}`.
std::string Choices(const Field& field) {
  const std::string json = field.json(field);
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

std::string About(const Field& field, bool kinds) {
  std::string about(field.about);
  const std::string choices =
      field.type == Slice("choice") ? Choices(field) : "";
  if (!choices.empty()) {
    absl::StrAppend(&about, "; one of: ", choices);
  }
  if (kinds) {
    absl::StrAppend(&about, " (", KindsText(field.kinds), ")");
  }
  return Cell(about);
}

void Describe(const Table& table, const std::string& path, bool row,
              std::string* out) {
  const bool kinds = table.kinds_of != nullptr;
  if (!path.empty()) {
    absl::StrAppend(out, "\n### `", row ? "[[" : "[", path, row ? "]]" : "]",
                    "`\n\n", table.about, "\n");
  }
  const auto is_value = [](const Field& field) {
    return field.form == Field::Form::kValue;
  };
  if (absl::c_any_of(table.fields, is_value)) {
    absl::StrAppend(out,
                    "\n| key | type | default | meaning | example |\n"
                    "|---|---|---|---|---|\n");
  }
  const void* defaults = table.defaults();
  for (const Field& field : table.fields) {
    if (field.form != Field::Form::kValue) {
      continue;
    }
    const auto text = field.write(defaults);
    const std::string standard = field.required ? "required"
                                 : text         ? Code(*text)
                                                : "unset";
    absl::StrAppend(out, "| `", field.key, "` | ", Cell(field.type), " | ",
                    standard, " | ", About(field, kinds), " | ",
                    Code(field.example), " |\n");
  }
  for (const Field& field : table.fields) {
    if (field.form == Field::Form::kValue) {
      continue;
    }
    const std::string inner = path.empty() ? std::string(field.key)
                                           : absl::StrCat(path, ".", field.key);
    Describe(field.table(), inner, field.form == Field::Form::kRows, out);
  }
}

}  // namespace

std::string ScenarioReference() {
  std::string out;
  Describe(DefaultSchema().table(), "", false, &out);
  return out;
}

std::string ReferenceOf(const SystemSchema& system) {
  Table own = system.table();
  std::erase_if(own.fields, [](const Field& field) {
    const Field* const usual = DefaultSchema().table().Find(field.key);
    return usual != nullptr && usual->table == field.table;
  });
  std::string out;
  Describe(own, "", false, &out);
  return out;
}

}  // namespace wringer::sim

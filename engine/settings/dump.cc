#include "engine/settings/dump.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "engine/settings/toml_text.h"

namespace wringer::settings {
namespace {

bool IsSection(const Field& field) {
  return field.form == Field::Form::kTable &&
         field.table().style == TableStyle::kSection;
}

// Returns the text of a field of `object`, or nullopt if it is unset or the
// same in `standard`. Required keys and lists of rows are not compared; an
// empty list is left out. If `standard` is null, only unset fields are left
// out.
std::optional<std::string> FieldText(const Field& field, const void* object,
                                     const void* standard);

std::string InlineText(const Table& table, const void* object,
                       const void* standard) {
  const std::uint64_t kinds = table.kinds_of_object != nullptr
                                  ? table.kinds_of_object(object)
                                  : ~std::uint64_t{0};
  std::vector<std::string> parts;
  for (const Field& field : table.fields) {
    if ((field.kinds & kinds) == 0) continue;
    if (const auto text = FieldText(field, object, standard)) {
      parts.push_back(absl::StrCat(KeyText(field.key), " = ", *text));
    }
  }
  return InlineTableText(parts);
}

// Returns the part of `standard` with which the nested table `field` is
// compared.
const void* DefaultsOf(const Field& field, const void* standard) {
  if (standard == nullptr) return nullptr;
  const void* usual = field.find(standard);
  return usual != nullptr ? usual : field.table().defaults();
}

std::optional<std::string> FieldText(const Field& field, const void* object,
                                     const void* standard) {
  const bool all = standard == nullptr;
  if (field.form == Field::Form::kRows) {
    if (field.row_count(object) == 0) {
      return all ? std::optional<std::string>("[]") : std::nullopt;
    }
    const Table& table = field.table();
    std::string out = "[\n";
    for (std::size_t i = 0; i < field.row_count(object); ++i) {
      absl::StrAppend(&out, "  ",
                      InlineText(table, field.row_at(object, i),
                                 all ? nullptr : table.defaults()),
                      ",\n");
    }
    return out + "]";
  }
  if (field.form == Field::Form::kTable) {
    const void* inner = field.find(object);
    if (inner == nullptr) return std::nullopt;
    const std::string text =
        InlineText(field.table(), inner, DefaultsOf(field, standard));
    if (!all && text == "{}") return std::nullopt;
    return text;
  }
  const auto text = field.write(object);
  // "at" is the time of a fault. Write it even if it is the default, because a
  // fault without a time or a trigger is invalid.
  const bool needed = all || field.required || field.key == "at";
  if (!needed && text == field.write(standard)) return std::nullopt;
  return text;
}

// Plain keys come first: a key after a [header] would belong to that table.
void DumpTable(const Table& table, const void* object, const void* standard,
               const std::string& path, std::string* out) {
  std::string keys;
  for (const Field& field : table.fields) {
    if (IsSection(field)) continue;
    if (const auto text = FieldText(field, object, standard)) {
      absl::StrAppend(&keys, KeyText(field.key), " = ", *text, "\n");
    }
  }
  const bool named = standard == nullptr || !keys.empty();
  if (!path.empty() && named) absl::StrAppend(out, "\n[", path, "]\n");
  absl::StrAppend(out, keys);
  for (const Field& field : table.fields) {
    if (!IsSection(field)) continue;
    const void* inner = field.find(object);
    if (inner == nullptr) continue;
    const std::string key = KeyText(field.key);
    DumpTable(field.table(), inner, DefaultsOf(field, standard),
              path.empty() ? key : absl::StrCat(path, ".", key), out);
  }
}

}  // namespace

std::string Dump(const Table& top, const void* object) {
  std::string out;
  DumpTable(top, object, /*standard=*/nullptr, "", &out);
  return out;
}

std::string DumpDifferences(const Table& top, const void* object,
                            const void* standard) {
  std::string out;
  DumpTable(top, object, standard, "", &out);
  return out;
}

}  // namespace wringer::settings

#include "sim/scenario/file/settings.h"

#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/settings/binder.h"
#include "engine/settings/parse_toml.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

// The field that a path names. `element` is true if the field is an array of
// tables and the path names one of these tables.
struct TargetField {
  const Field* field = nullptr;
  bool element = false;
};

TargetField FindTargetField(const Table& top, const std::vector<Slice>& path) {
  const Table* table = &top;
  TargetField goal;
  for (std::size_t i = 0; i < path.size(); ++i) {
    if (table == nullptr) {
      return {};
    }
    goal.field = table->Find(path[i]);
    if (goal.field == nullptr) {
      return {};
    }
    table = goal.field->form == Field::Form::kValue ? nullptr
                                                    : &goal.field->table();
    if (goal.field->form == Field::Form::kRows && i + 1 < path.size()) {
      ++i;  // the element: a position or an id
      goal.element = i + 1 == path.size();
    }
  }
  return goal;
}

// Returns the element of `array` that has `name` as its id or name, or else the
// element at the position `name`. Returns null if there is none.
DocValue* ElementOf(DocValue* array, Slice name) {
  for (DocValue& item : array->items) {
    const DocEntry* id = item.Find("id");
    if (id == nullptr) id = item.Find("name");
    if (id != nullptr && id->value.kind == DocValue::Kind::kString &&
        id->value.text == name) {
      return &item;
    }
  }
  std::uint64_t index = 0;
  if (!absl::SimpleAtoi(name, &index) || index >= array->items.size())
    return nullptr;
  return &array->items[index];
}

// The value at `path` in the document; missing tables are created. Null if the
// path names an element that does not exist.
DocValue* FindOrCreateValue(const std::vector<Slice>& path, Span span,
                            DocValue* document) {
  DocValue* at = document;
  for (Slice key : path) {
    if (at->is_array()) {
      at = ElementOf(at, key);
      if (at == nullptr) {
        return nullptr;
      }
      continue;
    }
    if (!at->is_table()) {  // replaces a wrong value of the file
      *at = DocValue{};
      at->span = span;
    }
    DocEntry* entry = at->Find(key);
    if (entry == nullptr) {
      DocValue empty;
      empty.span = span;
      at->entries.push_back({std::string(key), span, std::move(empty)});
      entry = &at->entries.back();
    }
    at = &entry->value;
  }
  return at;
}

// The element of an array of tables at `path`. It is added if its id is new.
// Null if the path names a position that does not exist.
DocValue* FindOrCreateElement(std::vector<Slice> path, Span span,
                              DocValue* document) {
  const Slice name = path.back();
  path.pop_back();
  DocValue* rows = FindOrCreateValue(path, span, document);
  if (rows == nullptr) return nullptr;
  rows->kind = DocValue::Kind::kArray;
  if (DocValue* known = ElementOf(rows, name)) return known;
  std::uint64_t position = 0;
  if (absl::SimpleAtoi(name, &position)) return nullptr;
  return &rows->items.emplace_back();
}

void SetAllSpans(Span span, DocValue* value) {
  value->span = span;
  for (DocValue& item : value->items) {
    SetAllSpans(span, &item);
  }
  for (DocEntry& entry : value->entries) {
    entry.span = span;
    SetAllSpans(span, &entry.value);
  }
}

// Reads VALUE as TOML. But if the field takes a string (`textual`) and VALUE
// does not begin with a quote, bracket or brace, VALUE itself is the string.
bool ReadValue(Slice text, bool textual, Span span, DocValue* value,
               DiagnosticLog* log) {
  const bool quoted = !text.empty() && (text[0] == '"' || text[0] == '\'' ||
                                        text[0] == '[' || text[0] == '{');
  if (textual && !quoted) {
    *value = DocValue::String(std::string(text), span);
    return true;
  }
  DocValue parsed;
  const auto error = ParseToml(absl::StrCat("x = ", text), 0, &parsed);
  if (error || parsed.entries.size() != 1) {
    log->Error(span, absl::StrCat("invalid TOML value \"", text, "\""),
               "write integers and booleans without quotes, and lists as "
               "[\"a\", \"b\"]");
    return false;
  }
  *value = std::move(parsed.entries[0].value);
  SetAllSpans(span, value);
  return true;
}

std::uint32_t Length(Slice text) {
  return text.empty() ? 1 : static_cast<std::uint32_t>(text.size());
}

}  // namespace

void ApplySetting(const Table& top, Slice setting, std::uint32_t source,
                  DocValue* document, DiagnosticLog* log) {
  const std::size_t equals = setting.find('=');
  const Span whole{source, 1, 1, Length(setting)};
  if (equals == Slice::npos || equals == 0) {
    log->Error(whole, "--set takes KEY=VALUE",
               "for example --set replication.model=raft");
    return;
  }
  const Slice text = setting.substr(equals + 1);
  const Span key_span{source, 1, 1, Length(setting.substr(0, equals))};
  const std::string key(setting.substr(0, equals));
  const std::vector<Slice> path = absl::StrSplit(key, '.');
  const TargetField goal = FindTargetField(top, path);
  if (goal.field == nullptr) {
    log->Error(key_span, absl::StrCat("unknown key `", key, "`"),
               HelpForUnknownPath(top, key));
    return;
  }
  if (goal.field->form == Field::Form::kTable) {
    const std::string first(goal.field->table().Keys().front());
    log->Error(
        key_span, absl::StrCat("`", key, "` is a table"),
        absl::StrCat("set its keys one by one: ", key, ".", first, "=..."));
    return;
  }
  const Span value_span{source, 1, static_cast<std::uint32_t>(equals) + 2,
                        Length(text)};
  DocValue value;
  if (!ReadValue(text, goal.field->is_toml_string, value_span, &value, log)) {
    return;
  }
  const bool element = goal.element && value.is_table();
  if (element && value.Find("id") == nullptr &&
      goal.field->table().Find("id") != nullptr) {
    value.entries.push_back(
        {"id", key_span, DocValue::String(std::string(path.back()), key_span)});
  }
  DocValue* place = element ? FindOrCreateElement(path, value_span, document)
                            : FindOrCreateValue(path, value_span, document);
  if (place == nullptr) {
    log->Error(key_span, absl::StrCat("`", key, "` does not match any entry"),
               "select an entry by ID, name or zero-based index");
    return;
  }
  *place = std::move(value);
}

}  // namespace wringer::sim

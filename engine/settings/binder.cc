#include "engine/settings/binder.h"

#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/check.h"
#include "engine/base/counted.h"
#include "engine/base/suggest.h"
#include "engine/settings/names.h"
#include "engine/settings/parse_toml.h"

namespace wringer::settings {
namespace {

// Finds lines of a text. REQUIRES: ascending line numbers.
class LineFinder {
 public:
  explicit LineFinder(Slice text) : rest_(text) {}
  Slice Line(std::uint32_t line) {
    for (; at_ < line; ++at_) {
      const std::size_t end = rest_.find('\n');
      rest_ = end == Slice::npos ? Slice() : rest_.substr(end + 1);
    }
    return LineOf(rest_, 1);
  }

 private:
  Slice rest_;
  std::uint32_t at_ = 1;
};

// The table being read, for messages.
struct Place {
  const Table& top;  // the table of the whole file
  const Table& table;
  std::string name;                         // "replication.raft"; "" at the top
  bool row = false;                         // an element of an array of tables
  std::uint64_t kinds = ~std::uint64_t{0};  // if `row`: bit mask of its kinds
};

// Lists all keys, or only the first few if there are many.
std::string ListSomeKeys(std::vector<Slice> keys) {
  constexpr std::size_t kMax = 14;
  if (keys.size() <= kMax) return CommaList(keys);
  keys.resize(kMax / 2);
  return absl::StrCat(CommaList(keys), ", ...");
}

std::string TableHeaderText(const Place& place) {
  return place.name.empty() ? "at the top of the file"
                            : absl::StrCat("in [", place.name, "]");
}

// Returns a short form such as "faults = [...]", to show the user what to move.
std::string AbbreviateEntry(const DocEntry& entry) {
  switch (entry.value.kind) {
    case DocValue::Kind::kArray:
      return absl::StrCat(entry.key, " = [...]");
    case DocValue::Kind::kTable:
      return absl::StrCat("[", entry.key, "]");
    default:
      return absl::StrCat(entry.key, " = ...");
  }
}

// Reports a key of the file's top level that is inside a table, because TOML
// puts every key after a [header] into that table.
bool ReportMisplaced(const DocEntry& entry, const DocValue& table,
                     const Place& place, DiagnosticLog* log) {
  if (place.name.empty() || place.row || place.top.Find(entry.key) == nullptr) {
    return false;
  }
  log->Error(
      entry.span,
      absl::StrCat("`", entry.key,
                   "` belongs at the top of the file, but it is inside [",
                   place.name, "]"),
      absl::StrCat(
          "TOML puts every key after a [header] into that table; move `",
          AbbreviateEntry(entry), "` above line ", table.span.line));
  return true;
}

// Reports a key that is allowed only in rows (array elements) of another kind.
bool ReportOtherKind(const DocEntry& entry, const Place& place,
                     DiagnosticLog* log) {
  const Field* other = place.table.Find(entry.key);
  if (other == nullptr || place.table.kind_names == nullptr) return false;
  const EnumNames& names = place.table.kind_names();
  std::vector<Slice> takers;
  Slice kind;
  for (std::size_t i = 0; i < names.choices.size(); ++i) {
    const std::uint64_t bit = std::uint64_t{1} << i;
    const Slice name = names.at(i).name;
    if (place.kinds == bit) {
      kind = name;
    }
    if (place.table.Find(entry.key, bit) != nullptr) {
      takers.push_back(name);
    }
  }
  log->Error(
      entry.span,
      absl::StrCat(names.noun, " \"", kind, "\" does not support `", entry.key,
                   "`"),
      absl::StrCat("`", entry.key, "` is for ", CommaList(takers), "; ", kind,
                   " takes ", CommaList(place.table.Keys(place.kinds))));
  return true;
}

// Returns for example "did you mean `election` in [replication.raft]?", or "".
std::string SuggestInOtherTable(const Table& top, const std::string& key) {
  std::vector<std::string> keys;
  for (const std::string& path : AllPaths(top)) {
    keys.push_back(path.substr(path.rfind('.') + 1));
  }
  const auto near = NearestWord(key, {keys.begin(), keys.end()});
  const std::vector<std::string> tables =
      near ? TablesWith(top, *near) : std::vector<std::string>();
  return tables.empty() || tables.size() > 3
             ? ""
             : absl::StrCat("did you mean `", *near, "` in ",
                            absl::StrJoin(tables, " or "), "?");
}

void ReportUnknown(const DocEntry& entry, const DocValue& table,
                   const Place& place, DiagnosticLog* log) {
  if (log->full()) return log->CountDroppedError();
  if (ReportMisplaced(entry, table, place, log) ||
      (place.row && ReportOtherKind(entry, place, log))) {
    return;
  }
  const std::vector<Slice> keys = place.table.Keys(place.kinds);
  const std::vector<std::string> elsewhere = TablesWith(place.top, entry.key);
  std::string help;
  if (auto near = NearestWord(entry.key, keys)) {
    help = absl::StrCat("did you mean `", *near, "`?");
  } else if (!elsewhere.empty() && elsewhere.size() <= 3) {
    help = absl::StrCat("`", entry.key, "` belongs in ",
                        absl::StrJoin(elsewhere, " or "));
    // A short word may mean something else here.
    if (!place.name.empty())
      absl::StrAppend(&help, "; known here: ", ListSomeKeys(keys));
  } else if (auto far = SuggestInOtherTable(place.top, entry.key);
             !far.empty()) {
    help = std::move(far);
  } else {
    help = absl::StrCat("known ", TableHeaderText(place), ": ",
                        ListSomeKeys(keys));
  }
  log->Error(
      entry.span,
      absl::StrCat("unknown key `", entry.key, "` ", TableHeaderText(place)),
      std::move(help));
}

void BindTable(const DocValue& value, const Place& place, void* object,
               DiagnosticLog* log);

void BindRows(const DocEntry& entry, const Field& field, const Table& top,
              const std::string& name, void* object, DiagnosticLog* log) {
  if (!entry.value.is_array()) {
    log->Error(entry.value.span,
               absl::StrCat("`", entry.key, "` must be a list of tables, not ",
                            Describe(entry.value)),
               absl::StrCat("write ", entry.key,
                            " = [ { ... }, { ... } ], one per line"));
    return;
  }
  const Table& table = field.table();
  for (const DocValue& item : entry.value.items) {
    Place place{top, table, name, true};
    if (item.is_table() && table.kinds_of != nullptr) {
      place.kinds = table.kinds_of(item);
    }
    BindTable(item, place, field.append_row(object), log);
  }
}

void BindEntry(const DocEntry& entry, const Field& field, const Place& place,
               void* object, DiagnosticLog* log) {
  const std::string name =
      place.name.empty() ? entry.key : absl::StrCat(place.name, ".", entry.key);
  switch (field.form) {
    case Field::Form::kValue:
      field.read(entry.value, field, object, log);
      break;
    case Field::Form::kTable:
      BindTable(entry.value, {place.top, field.table(), name},
                field.find_or_create(object), log);
      break;
    case Field::Form::kRows:
      BindRows(entry, field, place.top, name, object, log);
      break;
  }
}

void BindTable(const DocValue& value, const Place& place, void* object,
               DiagnosticLog* log) {
  if (!value.is_table()) {
    log->Error(
        value.span,
        absl::StrCat("[", place.name, "] ",
                     place.row ? "entries must be tables" : "must be a table",
                     ", not ", Describe(value)),
        absl::StrCat("write { key = value, ... } with ",
                     ListSomeKeys(place.table.Keys(place.kinds))));
    return;
  }
  for (const DocEntry& entry : value.entries) {
    if (place.table.Find(entry.key, place.kinds) == nullptr) {
      ReportUnknown(entry, value, place, log);
    }
  }
  // Bind in the order of the schema. A key such as the network's `profile` sets
  // several members, so it must be read before the keys that override them.
  for (const Field& field : place.table.fields) {
    if ((field.kinds & place.kinds) == 0) continue;
    const DocEntry* entry = value.Find(field.key);
    if (entry != nullptr &&
        place.table.Find(field.key, place.kinds) == &field) {
      BindEntry(*entry, field, place, object, log);
    } else if (entry == nullptr && field.required) {
      log->Error(
          value.span,
          absl::StrCat("`", field.key, "` is missing ", TableHeaderText(place)),
          absl::StrCat("add ", field.key, " = ",
                       field.example.empty() ? *field.write(object)
                                             : std::string(field.example)));
    }
  }
  if (place.table.validate != nullptr) {
    place.table.validate(value, object, log);
  }
}

}  // namespace

void Bind(const Table& top, const DocValue& document, void* object,
          DiagnosticLog* log) {
  BindTable(document, {top, top, ""}, object, log);
}

void BindValue(const Table& top, Slice path, const DocValue& value,
               void* object, DiagnosticLog* log) {
  const Table* table = &top;
  for (Slice key : absl::StrSplit(path, '.')) {
    const Field* field = table->Find(key);
    WR_CHECK(field != nullptr);
    if (field->form == Field::Form::kValue) {
      field->read(value, *field, object, log);
      return;
    }
    WR_CHECK(field->form == Field::Form::kTable);
    object = field->find_or_create(object);
    table = &field->table();
  }
}

std::string HelpForUnknownPath(const Table& top, Slice path) {
  const std::vector<std::string> all = AllPaths(top);
  const std::size_t dot = path.rfind('.');
  const Slice last = dot == Slice::npos ? path : path.substr(dot + 1);
  std::vector<std::string> ends;
  for (const std::string& known : all) {
    if (absl::EndsWith(known, absl::StrCat(".", last))) {
      ends.push_back(absl::StrCat("`", known, "`"));
    }
  }
  if (auto near = NearestWord(path, {all.begin(), all.end()})) {
    return absl::StrCat("did you mean `", *near, "`?");
  }
  if (!ends.empty() && ends.size() <= 4) {
    return absl::StrCat("did you mean ", absl::StrJoin(ends, " or "), "?");
  }
  return "use the full dotted path, such as replication.model";
}

std::vector<Diagnostic> DiagnosticsOf(
    const DiagnosticLog& log, Slice text, Slice file,
    const std::vector<std::string>& settings) {
  std::vector<DiagnosticLog::Entry> sorted = log.entries();
  absl::c_sort(sorted, [](const auto& a, const auto& b) {
    return std::tie(a.span.source, a.span.line, a.span.column, a.message) <
           std::tie(b.span.source, b.span.line, b.span.column, b.message);
  });
  std::vector<Diagnostic> out;
  LineFinder lines(text);
  for (const DiagnosticLog::Entry& p : sorted) {
    Diagnostic d;
    d.severity = p.severity;
    d.line = p.span.line;
    d.column = p.span.column;
    d.length = p.span.length;
    d.message = p.message;
    d.help = p.help;
    if (p.span.source == 0) {
      d.file = std::string(file);
      d.source_line = std::string(lines.Line(p.span.line));
    } else {
      d.file = "--set";
      d.source_line = settings[p.span.source - 1];
    }
    out.push_back(std::move(d));
  }
  if (log.dropped() > 0 && !out.empty()) {
    Diagnostic more = out.back();
    more.severity = Severity::kError;
    more.message = absl::StrCat("and ", Pluralize(log.dropped(), "more error"));
    more.help = "fix the errors above first";
    out.push_back(std::move(more));
  }
  return out;
}

}  // namespace wringer::settings

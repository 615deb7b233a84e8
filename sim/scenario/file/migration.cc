#include "sim/scenario/file/migration.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "engine/base/check.h"
#include "engine/base/slice.h"
#include "engine/settings/parse_toml.h"

namespace wringer::sim {
namespace {

using settings::DiagnosticLog;
using settings::DocEntry;
using settings::DocValue;
using settings::Span;

struct RenamedKey {
  Slice table;  // how the path of the key begins; a row's name may follow
  Slice from;   // how it ends
  Slice to;
};

// The keys of 0.3. `wringer init` wrote some of them, too, and its files cannot
// be told from those that people have written.
constexpr RenamedKey kRenamedKeys[] = {
    {.table = "cluster.balancer.", .from = "rest", .to = "cooldown"},
    {.table = "cpu.", .from = "kib", .to = "per_kib"},
    {.table = "guests.", .from = "leader_says", .to = "leader_log"},
    {.table = "guests.", .from = "ready.says", .to = "ready.log"},
    {.table = "guests.", .from = "spare_from", .to = "exclude_faults"},
    {.table = "replication.primary_backup.", .from = "ship", .to = "topology"},
    {.table = "workload.", .from = "through", .to = "protocol"},
};

// The options of each limit of [expect], with the defaults of 0.3.
constexpr std::pair<Slice, Slice> kLimitOptionsOf03[] = {
    {"availability", R"({ window = "1s", outside_faults = true })"},
    {"latency", R"({ outside_faults = true })"},
    {"throughput", R"({ window = "1s", outside_faults = true })"},
    {"lag", R"({ catch_up = "0s", outside_faults = true })"},
};

// Null if the dotted path is not in the document.
DocValue* WrittenValueAt(DocValue* value, Slice path) {
  for (const Slice key : absl::StrSplit(path, '.')) {
    DocEntry* const entry = value->Find(key);
    if (entry == nullptr) return nullptr;
    value = &entry->value;
  }
  return value;
}

void SetSpansTo(const Span& span, DocValue* value) {
  value->span = span;
  for (DocValue& item : value->items) SetSpansTo(span, &item);
  for (DocEntry& entry : value->entries) {
    entry.span = span;
    SetSpansTo(span, &entry.value);
  }
}

// Parses a TOML value. Messages about it point to `span`.
DocValue ConstantAt(const Span& span, Slice toml) {
  DocValue document;
  const bool malformed =
      settings::ParseToml(absl::StrCat("value = ", toml), 0, &document)
          .has_value();
  WR_CHECK(!malformed);
  SetSpansTo(span, &document);
  return std::move(document.entries.front().value);
}

// Adds the keys of `defaults` that `table` lacks, also in nested tables.
void AddOmittedKeys(const DocValue& defaults, DocValue* table) {
  if (!table->is_table()) return;
  for (const DocEntry& entry : defaults.entries) {
    if (DocEntry* const written = table->Find(entry.key)) {
      AddOmittedKeys(entry.value, &written->value);
    } else {
      table->entries.push_back(entry);
    }
  }
}

std::string CurrentPathOf(Slice path) {
  for (const auto& [table, from, to] : kRenamedKeys) {
    if (!absl::StartsWith(path, table) || !absl::EndsWith(path, from)) continue;
    const Slice start = path.substr(0, path.size() - from.size());
    if (absl::EndsWith(start, ".")) return absl::StrCat(start, to);
  }
  return std::string(path);
}

struct Renaming {
  Span span;
  std::string from;
  std::string to;
};

void RenameKeysIn(DocValue* value, const std::string& prefix,
                  std::vector<Renaming>* renamed, DiagnosticLog* log) {
  for (DocValue& row : value->items) RenameKeysIn(&row, prefix, renamed, log);
  for (DocEntry& entry : value->entries) {
    const std::string path = prefix + entry.key;
    if (!entry.value.entries.empty() || !entry.value.items.empty()) {
      RenameKeysIn(&entry.value, path + ".", renamed, log);
    }
    // The keys of a comparison's axes are paths themselves.
    const bool is_path =
        prefix == "matrix.axes." || prefix == "matrix.baseline.";
    const Slice old_path = is_path ? entry.key : path;
    const std::string current = CurrentPathOf(old_path);
    if (current == old_path) continue;
    std::string key =
        is_path ? current : current.substr(current.rfind('.') + 1);
    if (value->Find(key) != nullptr) {
      log->Error(
          entry.span,
          absl::StrCat("`", entry.key, "` and `", key, "` are the same key"),
          absl::StrCat("remove `", entry.key, "`"));
    }
    renamed->push_back({.span = entry.span, .from = entry.key, .to = key});
    entry.key = std::move(key);
  }
}

void RenameMetricsIn(DocValue* list, std::vector<Renaming>* renamed) {
  if (list == nullptr) return;
  for (DocValue& item : list->items) {
    std::string current =
        absl::StrReplaceAll(item.text, {{"can_read", "read_availability"},
                                        {"can_write", "write_availability"},
                                        {"settles", "convergence_time"}});
    if (current == item.text) continue;
    renamed->push_back({.span = item.span, .from = item.text, .to = current});
    item.text = std::move(current);
  }
}

// A dump of 0.3 lists the options of the limits that it does not set. Returns
// true if there were any.
bool DropUnsetLimitsOf03(DocValue* document) {
  DocValue* const expect = WrittenValueAt(document, "expect");
  if (expect == nullptr) return false;
  const auto is_unset = [](const DocEntry& entry) {
    return std::ranges::any_of(kLimitOptionsOf03, [&](const auto& limit) {
      return entry.key == limit.first &&
             SameContents(entry.value, ConstantAt({}, limit.second));
    });
  };
  return std::erase_if(expect->entries, is_unset) > 0;
}

// True if the file has the keys that every dump of 0.3 has in [expect], and
// that hardly any other file has together.
bool ListsAllLimitOptions(const DocValue& document) {
  return IsWritten(document, "expect.availability.window") &&
         IsWritten(document, "expect.availability.outside_faults") &&
         IsWritten(document, "expect.latency.outside_faults");
}

// Only 0.3 named its shrunk files like "Shrunk: lost-ack (7f3a9c)". One that
// was given another name still has the commit of that release.
bool IsShrunkFileOf03(const DocValue& document) {
  // A later dump of such a file has the same name, but it has all keys.
  if (IsWritten(document, "expect.latency.outside_faults") &&
      IsWritten(document, "run.limits.events")) {
    return false;
  }
  const std::string& name = Locate(document, "name").text;
  const std::string& found = Locate(document, "regression.found").text;
  const std::vector<std::string> words = absl::StrSplit(name, ' ');
  const auto is_fingerprint = [](std::string_view word) {
    return word.size() > 2 && word.front() == '(' && word.back() == ')' &&
           word.find_first_not_of("0123456789abcdef", 1) == word.size() - 1;
  };
  return (words.size() == 3 && words[0] == "Shrunk:" &&
          is_fingerprint(words[2])) ||
         found.contains(", eda6034");
}

// A shrunk file has only the values that differed from the defaults.
void AddDefaultsOf03(DocValue* document) {
  const auto add = [document](const std::string& path, Slice defaults) {
    if (DocValue* const table = WrittenValueAt(document, path)) {
      AddOmittedKeys(ConstantAt(table->span, defaults), table);
    }
  };
  add("workload.mix", "{ get = 50, put = 50 }");
  for (const auto& [limit, options] : kLimitOptionsOf03) {
    add(absl::StrCat("expect.", limit), options);
  }
  if (const DocValue* const ack =
          WrittenValueAt(document, "replication.primary_backup.ack")) {
    AddOmittedKeys(
        ConstantAt(ack->span, R"({ workload.levels.read = "strong" })"),
        document);
  }
}

// In 0.3, a group had one volume, and started when all earlier ones were ready.
void MigrateGuestsOf03(DocValue* document) {
  DocValue* const groups = WrittenValueAt(document, "guests");
  if (groups == nullptr) return;
  DocValue earlier_nodes = ConstantAt(groups->span, "[]");
  for (DocValue& group : groups->items) {
    if (DocEntry* const volume = group.Find("volume")) {
      DocValue volumes = ConstantAt(volume->value.span, "[]");
      volumes.items.push_back(std::move(volume->value));
      volume->key = "volumes";
      volume->value = std::move(volumes);
    }
    if (group.is_table() && group.Find("depends_on") == nullptr &&
        !earlier_nodes.items.empty()) {
      group.entries.push_back(
          {.key = "depends_on", .span = group.span, .value = earlier_nodes});
    }
    if (const DocEntry* const nodes = group.Find("nodes")) {
      earlier_nodes.items.insert(earlier_nodes.items.end(),
                                 nodes->value.items.begin(),
                                 nodes->value.items.end());
    }
  }
}

}  // namespace

void MigrateScenario(DocValue* document, DiagnosticLog* log) {
  std::vector<Renaming> renamed;
  RenameKeysIn(document, "", &renamed, log);
  RenameMetricsIn(WrittenValueAt(document, "matrix.where"), &renamed);
  RenameMetricsIn(WrittenValueAt(document, "matrix.best"), &renamed);
  const bool is_dump =
      IsWritten(*document, "capsule") || ListsAllLimitOptions(*document);
  const bool is_old_dump =
      is_dump && (DropUnsetLimitsOf03(document) || !renamed.empty());
  const bool is_shrunk = IsShrunkFileOf03(*document);
  if (is_shrunk) AddDefaultsOf03(document);
  if (is_old_dump || is_shrunk) {
    MigrateGuestsOf03(document);
    return;
  }
  for (const auto& [span, from, to] : renamed) {
    log->Warning(span, absl::StrCat("`", from, "` has been renamed"),
                 absl::StrCat("write `", to, "`"));
  }
}

}  // namespace wringer::sim

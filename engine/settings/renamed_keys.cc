#include "engine/settings/renamed_keys.h"

#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace wringer::settings {
namespace {

struct RenamedKey {
  Slice table;  // how the path of the key begins; a row's name may follow
  Slice from;   // how it ends
  Slice to;
};

constexpr RenamedKey kRenamedKeys[] = {
    {"cluster.balancer.", "rest", "cooldown"},
    {"cpu.", "kib", "per_kib"},
    {"guests.", "leader_says", "leader_log"},
    {"guests.", "ready.says", "ready.log"},
    {"guests.", "spare_from", "exclude_faults"},
    {"metric.", "can_read", "read_availability"},  // of `wringer compare`
    {"metric.", "can_write", "write_availability"},
    {"metric.", "settles", "convergence_time"},
    {"replication.primary_backup.", "ship", "topology"},
    {"workload.", "through", "protocol"},
};

Slice LastKeyOf(Slice path) { return path.substr(path.rfind('.') + 1); }

void RenameKeysIn(DocValue* value, const std::string& prefix,
                  DiagnosticLog* log) {
  for (DocValue& row : value->items) RenameKeysIn(&row, prefix, log);
  for (DocEntry& entry : value->entries) {
    const std::string path = prefix + entry.key;
    if (!entry.value.entries.empty() || !entry.value.items.empty()) {
      RenameKeysIn(&entry.value, path + ".", log);
    }
    // The keys of a comparison's axes are paths themselves.
    const bool is_path =
        prefix == "matrix.axes." || prefix == "matrix.baseline.";
    const Slice old_path = is_path ? entry.key : path;
    const std::string current = RenamePath(old_path, entry.span, log);
    if (current == old_path) continue;
    std::string key(is_path ? Slice(current) : LastKeyOf(current));
    if (value->Find(key) != nullptr) {
      log->Error(
          entry.span,
          absl::StrCat("`", entry.key, "` and `", key, "` are the same key"),
          absl::StrCat("remove `", entry.key, "`"));
    }
    entry.key = std::move(key);
  }
}

}  // namespace

std::string CurrentPath(Slice path) {
  for (const auto& [table, from, to] : kRenamedKeys) {
    if (!absl::StartsWith(path, table) || !absl::EndsWith(path, from)) continue;
    const Slice start = path.substr(0, path.size() - from.size());
    if (absl::EndsWith(start, ".")) return absl::StrCat(start, to);
  }
  return std::string(path);
}

std::string RenamePath(Slice path, Span span, DiagnosticLog* log) {
  std::string current = CurrentPath(path);
  if (current != path) {
    log->Warning(span, absl::StrCat("`", LastKeyOf(path), "` has been renamed"),
                 absl::StrCat("write `", LastKeyOf(current), "`"));
  }
  return current;
}

void RenameKeys(DocValue* document, DiagnosticLog* log) {
  RenameKeysIn(document, "", log);
}

}  // namespace wringer::settings

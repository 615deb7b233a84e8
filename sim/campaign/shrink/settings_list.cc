#include "sim/campaign/shrink/settings_list.h"

#include <string_view>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/kv/design/design.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/schema.h"
#include "sim/system/system.h"

namespace wringer::sim {
namespace {

constexpr std::string_view kSections[] = {
    "cluster", "storage", "wal",    "replication", "overload",
    "network", "disk",    "clocks", "cpu",         "workload"};
// Settings that have shrinking passes of their own, or must not change.
constexpr std::string_view kKept[] = {
    "replication.model",  "cluster.nodes",       "workload.clients",
    "workload.script_of", "workload.keys.count", "workload.operations",
    "cluster.zones"};

void Walk(const Table& table, const void* object, const void* standard,
          const std::string& path, std::vector<ChangedSetting>* out) {
  for (const Field& field : table.fields) {
    const std::string at = absl::StrCat(path, ".", field.key);
    if (absl::c_linear_search(kKept, at)) continue;
    if (field.form == Field::Form::kTable) {
      const void* inner = field.find(object);
      const void* other = field.find(standard);
      if (inner != nullptr && other != nullptr) {
        Walk(field.table(), inner, other, at, out);
      }
    } else if (field.form == Field::Form::kValue) {
      const auto value = field.write(object);
      const auto usual = field.write(standard);
      if (value && usual && *value != *usual) {
        out->push_back({at, *value, *usual});
      }
    }
  }
}

// True if the run uses the option at `path` even when the option's own model or
// engine is not selected.
bool HasSecondUse(const Scenario& scenario, std::string_view path) {
  const ConfigServiceKind config = scenario.cluster.config_service;
  if (config != ConfigServiceKind::kNone &&
      DesignOf(scenario).TakesEpochsOf(scenario)) {
    // The config service takes its timeouts from the options of the failure
    // detector. If it uses Raft, it also reads the options of Raft.
    if (path.starts_with("replication.detector.")) return true;
    if (path.starts_with("replication.raft.")) {
      return config == ConfigServiceKind::kRaft;
    }
  }
  // All engines use these.
  return path == "storage.memory.checkpoint_every" || path == "storage.scrub";
}

// Whether the run has no use for the setting at `path`.
bool IsUnused(const Scenario& scenario, std::string_view path) {
  if (HasSecondUse(scenario, path)) return false;
  const auto below = [path](std::string_view table) {
    return path.size() > table.size() && path[table.size()] == '.' &&
           path.substr(0, table.size()) == table;
  };
  for (const ReplicationModel model : AllModels()) {
    if (model == scenario.replication.model) continue;
    if (below(absl::StrCat("replication.", NameOf(model)))) return true;
  }
  const bool of_an_engine = below("storage") && path != "storage.engine";
  if (of_an_engine && !below("storage." + scenario.storage.engine)) return true;
  return below("replication.detector") && !RunsDetector(scenario);
}

}  // namespace

Scenario WithoutUnusedOptions(const Scenario& scenario) {
  std::vector<ChangedSetting> unused = ChangedSettings(scenario);
  std::erase_if(unused, [&scenario](const ChangedSetting& setting) {
    return !IsUnused(scenario, setting.path);
  });
  return WithDefaults(scenario, unused).value_or(scenario);
}

std::vector<ChangedSetting> ChangedSettings(const Scenario& scenario) {
  std::vector<ChangedSetting> out;
  const Table& top = SystemOf(scenario).table();
  const void* standard = top.defaults();
  for (const Field& field : top.fields) {
    const std::string_view key(field.key.data(), field.key.size());
    if (!absl::c_linear_search(kSections, key)) continue;
    Walk(field.table(), field.find(&scenario), field.find(standard),
         std::string(key), &out);
  }
  return out;
}

std::optional<Scenario> WithDefaults(const Scenario& scenario,
                                     const std::vector<ChangedSetting>& which) {
  ParseOptions options;
  for (const ChangedSetting& setting : which) {
    options.settings.push_back(
        absl::StrCat(setting.path, "=", setting.standard));
  }
  return ParseScenario(DumpScenario(scenario), "proposal", options).scenario;
}

}  // namespace wringer::sim

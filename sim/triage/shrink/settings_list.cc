#include "sim/triage/shrink/settings_list.h"

#include <string_view>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

// Tables that do not describe the system or its world.
constexpr std::string_view kExcludedTables[] = {"run", "faults", "expect"};
// Settings that have shrinking passes of their own, or must not change.
constexpr std::string_view kExcludedSettings[] = {
    "replication.model",  "cluster.nodes",       "workload.clients",
    "workload.script_of", "workload.keys.count", "workload.operations",
    "cluster.zones"};

void CollectChangedSettings(const Table& table, const void* object,
                            const void* default_value, const std::string& path,
                            std::vector<ChangedSetting>* out) {
  for (const Field& field : table.fields) {
    const std::string at = absl::StrCat(path, ".", field.key);
    if (absl::c_linear_search(kExcludedSettings, at)) continue;
    if (field.form == Field::Form::kTable) {
      const void* inner = field.find(object);
      const void* other = field.find(default_value);
      if (inner != nullptr && other != nullptr) {
        CollectChangedSettings(field.table(), inner, other, at, out);
      }
    } else if (field.form == Field::Form::kValue) {
      const auto value = field.write(object);
      const auto usual = field.write(default_value);
      if (!field.required && value && usual && *value != *usual) {
        out->push_back({at, *value, *usual});
      }
    }
  }
}

}  // namespace

Scenario WithoutUnusedOptions(const Scenario& scenario) {
  std::vector<ChangedSetting> unused = ChangedSettings(scenario);
  std::erase_if(unused, [&scenario](const ChangedSetting& setting) {
    return !SystemOf(scenario).IsUnusedSetting(scenario, setting.path);
  });
  return WithDefaults(scenario, unused).value_or(scenario);
}

std::vector<ChangedSetting> ChangedSettings(const Scenario& scenario) {
  std::vector<ChangedSetting> out;
  const Table& top = SystemOf(scenario).table();
  const void* default_value = top.defaults();
  for (const Field& field : top.fields) {
    const std::string_view key(field.key.data(), field.key.size());
    if (field.form != Field::Form::kTable ||
        absl::c_linear_search(kExcludedTables, key))
      continue;
    // Null for an optional table.
    const void* usual = field.find(default_value);
    if (usual == nullptr) continue;
    CollectChangedSettings(field.table(), field.find(&scenario), usual,
                           std::string(key), &out);
  }
  return out;
}

std::optional<Scenario> WithDefaults(const Scenario& scenario,
                                     const std::vector<ChangedSetting>& which) {
  ParseOptions options;
  for (const ChangedSetting& setting : which) {
    options.settings.push_back(
        absl::StrCat(setting.path, "=", setting.default_value));
  }
  return ParseScenario(DumpScenario(scenario), "proposal", options).scenario;
}

}  // namespace wringer::sim

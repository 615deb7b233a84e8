#include "sim/harness/system/fixed_keys.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {
namespace {

using settings::Field;

// True if a link, a zone, a script or a fault needs a certain client.
bool NamesAClient(const Scenario& s) {
  bool found = !s.network.links.empty() || !s.workload.script.empty();
  for (const Zone& zone : s.cluster.zones) {
    found |= absl::c_any_of(zone.nodes, IsClient);
  }
  for (FaultSpec fault : s.faults.timeline) {
    ForEachTarget(&fault, [&found](const Target& target) {
      found |= target.kind == Target::Kind::kNode && IsClient(target.node);
    });
  }
  return found;
}

}  // namespace

FixedKeys::FixedKeys(const Scenario* base, bool is_valid)
    : base_(*base), base_is_valid_(is_valid) {
  CollectKeys(SystemOf(base_).table(), base, {});
}

void FixedKeys::CollectKeys(const settings::Table& table, const void* object,
                            const Key& at) {
  for (const Field& field : table.fields) {
    Key key = at;
    absl::StrAppend(&key.path, at.path.empty() ? "" : ".", field.key);
    key.fields.push_back(&field);
    if (at.path.empty() &&
        !absl::c_linear_search(SystemOf(base_).FuzzableKeys(), field.key)) {
      continue;
    }
    if (field.form != Field::Form::kTable) {
      if (field.assign != nullptr && IsFixed(key.path)) keys_.push_back(key);
    } else if (const void* inner = field.find(object)) {
      CollectKeys(field.table(), inner, key);
    }
  }
}

// True if another written key decides the value of this one.
bool FixedKeys::IsImplied(Slice path) const {
  constexpr Slice kOfProfile[] = {"network.latency",    "network.loss",
                                  "network.duplicate",  "network.reorder",
                                  "network.reorder_by", "network.bandwidth"};
  if (absl::c_linear_search(kOfProfile, path)) return Has("network.profile");
  if (path == "network.links" || path == "cluster.zones") {
    return base_.source.IsWritten("network.regions");
  }
  return path == "workload.clients" && NamesAClient(base_);
}

bool FixedKeys::IsFixed(const std::string& path) const {
  const ScenarioSource& source = base_.source;
  const System& system = SystemOf(base_);
  if (source.IsSetOnCommandLine(path) || IsImplied(path)) return true;
  // The innermost table counts: "workload" does not release "workload.levels".
  Slice table;
  for (const Slice name : system.FuzzableKeys()) {
    const bool inside =
        path == name || path.starts_with(absl::StrCat(name, "."));
    if (inside && name.size() > table.size()) table = name;
  }
  if (base_.fuzz && absl::c_linear_search(base_.fuzz->vary, table))
    return false;
  return source.has_file() &&
         (source.IsWritten(path) || !system.IsEnvironmentSetting(path));
}

bool FixedKeys::Has(Slice path) const {
  return std::ranges::find(keys_, path, &Key::path) != keys_.end();
}

std::vector<std::string> FixedKeys::Restore(Scenario* scenario) const {
  std::vector<std::string> changed;
  for (const Key& key : keys_) {
    const void* from = &base_;
    void* to = scenario;
    for (std::size_t i = 0; i + 1 < key.fields.size(); ++i) {
      from = key.fields[i]->find(from);
      to = key.fields[i]->find_or_create(to);
    }
    if (key.fields.back()->assign(from, to)) changed.push_back(key.path);
  }
  return changed;
}

std::string FixedKeys::AdjustUnfixedKeys(absl::FunctionRef<void(Scenario*)> fit,
                                         Scenario* scenario) const {
  fit(scenario);
  const std::vector<std::string> changed = Restore(scenario);
  std::vector<std::string> own_choices;
  if (base_is_valid_ && !changed.empty()) {
    Scenario fitted = base_;
    fit(&fitted);
    own_choices = Restore(&fitted);
  }
  for (const std::string& path : changed) {
    if (!absl::c_linear_search(own_choices, path) &&
        !SystemOf(base_).IsUnusedSetting(*scenario, path)) {
      return path;
    }
  }
  return "";
}

}  // namespace wringer::sim

#include "sim/scenario/system_schema.h"

#include "engine/base/check.h"

namespace wringer::sim {
namespace {

// The newest comes first.
std::vector<const SystemRegistration*>& Registrations() {
  static auto* const all = new std::vector<const SystemRegistration*>;
  return *all;
}

}  // namespace

SystemRegistration::SystemRegistration(const SystemSchema* known,
                                       Selection how) noexcept
    : system(known), selection(how) {
  Registrations().insert(Registrations().begin(), this);
}

SystemRegistration::~SystemRegistration() { std::erase(Registrations(), this); }

const SystemSchema* FindSchema(Slice name) {
  for (const SystemRegistration* one : Registrations()) {
    if (one->system->name() == name) return one->system;
  }
  return nullptr;
}

std::vector<Slice> SystemNames() {
  std::vector<Slice> names;
  for (const SystemRegistration* one : Registrations()) {
    names.push_back(one->system->name());
  }
  return names;
}

const SystemSchema& DefaultSchema() {
  const SystemSchema* found = nullptr;
  for (const SystemRegistration* one : Registrations()) {
    if (found == nullptr && one->selection == SystemRegistration::kDefault) {
      found = one->system;
    }
  }
  WR_CHECK_MSG(found != nullptr, "no system under test: link sim_kv");
  return *found;
}

const SystemSchema& SchemaOf(const Scenario& scenario) {
  if (!scenario.system) return DefaultSchema();
  const SystemSchema* const system = FindSchema(*scenario.system);
  WR_CHECK_MSG(system != nullptr, *scenario.system);
  return *system;
}

std::vector<NodeId> ConfigNodesOf(const Scenario& scenario) {
  if (scenario.cluster.config_service == ConfigServiceKind::kNone ||
      !TraitsOf(scenario).uses_config_service)
    return {};
  const bool group =
      scenario.cluster.config_service == ConfigServiceKind::kRaft;
  const std::uint32_t count = group ? scenario.cluster.config_nodes : 1;
  std::vector<NodeId> nodes;
  for (std::uint32_t i = 1; i <= count; ++i) {
    nodes.push_back(NodeId(kConfigNodeBase + i));
  }
  return nodes;
}

}  // namespace wringer::sim

// Unmodified programs as a system under test. A program that links this library
// knows `system = "programs"`.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/harness/system/fixed_keys.h"
#include "sim/linux/deployment/guest_system.h"
#include "sim/scenario/named_nodes.h"
#include "sim/scenario/names.h"
#include "sim/systems/programs/programs_deployment.h"
#include "sim/systems/programs/programs_swarm.h"
#include "sim/systems/programs/spec/programs_checks.h"
#include "sim/systems/programs/spec/programs_schema.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

class ProgramsSystem final : public GuestSystem, public NodeNameProvider {
 public:
  Slice name() const override { return "programs"; }
  const settings::Table& table() const override { return ProgramsTable(); }

  void SetDefaults(const settings::DocValue& document,
                   Scenario* scenario) const override {
    BlackBoxSystem::SetDefaults(document, scenario);
    scenario->cluster.nodes =
        std::max(std::uint32_t{1}, std::uint32_t(HostNames(*scenario).size()));
    if (!ProgramsSpecOf(*scenario).client &&
        !IsWritten(document, "workload.clients")) {
      scenario->workload.clients = 0;
    }
    if (!IsWritten(document, "run.limits.wall")) {
      scenario->run.limits.wall = kProgramsWallLimit;
    }
  }

  std::vector<std::string> NodeNamesOf(
      const Scenario& scenario) const override {
    std::vector<std::string> names = HostNames(scenario);
    bool numbered = true;
    for (std::size_t i = 0; i < names.size(); ++i) {
      const std::string usual = absl::StrCat("n", i + 1);
      if (names[i].empty()) names[i] = usual;
      numbered &= names[i] == usual;
    }
    return numbered ? std::vector<std::string>() : names;
  }

  std::vector<CrossCheck> SystemChecks() const override {
    std::vector<CrossCheck> checks = BlackBoxSystem::SystemChecks();
    for (const CrossCheck& check : ProgramsChecks()) checks.push_back(check);
    return checks;
  }

  absl::StatusOr<std::unique_ptr<Deployment>> Deploy(
      Testbed* testbed) const override {
    return DeployPrograms(testbed, &setups_, &images_);
  }

  SystemDescription DescriptionOf(const Scenario& scenario) const override {
    const ProgramsSpec& spec = ProgramsSpecOf(scenario);
    std::string summary = "unmodified programs";
    if (!spec.variant.empty())
      absl::StrAppend(&summary, ", variant ", spec.variant);
    for (const OptionSpec& option : spec.options) {
      if (!option.value) continue;
      absl::StrAppend(&summary, ", ", option.name, "=", *option.value);
    }
    if (spec.client && spec.client->protocol != "command") {
      absl::StrAppend(&summary, ", ", spec.client->protocol, " protocol");
    }
    return {scenario.cluster.nodes == 1 ? "The server" : "The cluster",
            summary};
  }

  std::vector<SettingsChange> OtherOptionValues(
      const Scenario& scenario) const override {
    std::vector<SettingsChange> others;
    for (const OptionSpec& option : ProgramsSpecOf(scenario).options) {
      for (const std::string& value : option.values) {
        if (value == option.value.value_or(option.values.front())) continue;
        others.push_back(
            {{absl::StrCat("options.", option.name, ".value=", value)},
             absl::StrCat("Set ", option.name, " to \"", value, "\".")});
      }
    }
    return others;
  }

  std::vector<ServiceNodes> ServicesOf(
      const Scenario& scenario) const override {
    return ServicesOfGroups(scenario);
  }

  NemesisFacts NemesisFactsOf(const Scenario& scenario) const override {
    NemesisFacts facts = GuestSystem::NemesisFactsOf(scenario);
    facts.has_leader = facts.has_failover = KnowsLeader(scenario);
    facts.has_connections = facts.follows_workload_mix = true;
    facts.handles_io_errors = true;  // a program may exit after one
    const std::optional<GuestClientSpec>& client =
        ProgramsSpecOf(scenario).client;
    // A command client is a process, which a built-in one is not.
    const bool built_in = client && client->protocol != "command";
    if (built_in) {
      facts.max_value_size = 64 << 10;
      facts.max_clients = 24;
    }
    if (CanPinClients(scenario))
      facts.max_pinned_clients_per_node = built_in ? 16 : 1;
    return facts;
  }

  // `options` is not listed: only the values that it leaves open are drawn.
  std::vector<Slice> FuzzableKeys() const override {
    std::vector<Slice> keys = BlackBoxSystem::FuzzableKeys();
    keys.insert(keys.end(), {"commands", "sync_before_load"});
    return keys;
  }
  DefaultFaults DefaultFaultsOf(
      const FixedKeys& fixed, const GenerationOptions& choice) const override {
    DefaultFaults faults = GuestSystem::DefaultFaultsOf(fixed, choice);
    MarkKindsSparedEverywhere(fixed.base(), &faults);
    return faults;
  }
  void FinishSwarm(std::uint64_t seed, bool faults_drawn,
                   Scenario* scenario) const override {
    FinishProgramsSwarm(seed, faults_drawn, scenario);
  }

  // Commands and configuration files name the nodes.
  bool RemoveNode(NodeId, Scenario*) const override { return false; }

  void RecordHostInfo(const RunResult& result,
                      Scenario* capsule) const override {
    GuestSystem::RecordHostInfo(result, capsule);
    for (GuestSpec& group : capsule->system_data.As<ProgramsSpec>().guests) {
      if (group.image.empty()) continue;
      const auto image = images_.Get(*capsule, group);
      if (image.ok()) group.image_digest = (*image)->digest;
    }
  }

  void RemoveHostInfo(Scenario* capsule) const override {
    GuestSystem::RemoveHostInfo(capsule);
    if (ProgramsSpecOf(*capsule).bundle)
      return;  // it finds its images by their digests
    for (GuestSpec& group : capsule->system_data.As<ProgramsSpec>().guests)
      group.image_digest.clear();
  }

  std::vector<std::string> HostChanges(const Scenario& capsule) const override {
    std::vector<std::string> changes = GuestSystem::HostChanges(capsule);
    for (const GuestSpec& group : ProgramsSpecOf(capsule).guests) {
      if (group.image.empty() || group.image_digest.empty()) continue;
      // The run reports an error.
      const auto image = images_.Get(capsule, group);
      if (!image.ok() || (*image)->digest == group.image_digest) continue;
      changes.push_back(
          absl::StrCat("the image ", group.image, " is ", (*image)->digest,
                       "; the recorded run used ", group.image_digest));
    }
    return changes;
  }

  std::vector<std::string> ExposedPaths(
      const Scenario& scenario) const override {
    return HostPathsOf(scenario);
  }

 private:
  guest::HostView HostViewOf(const Scenario& scenario) const override {
    return sim::HostViewOf(scenario);
  }

  mutable SetupCache setups_;
  mutable ImageStore images_;
};

const ProgramsSystem kPrograms;

}  // namespace

// The linker keeps this object because CMakeLists.txt asks for its name.
extern "C" const SystemRegistration wringer_programs_system;
const SystemRegistration wringer_programs_system(&kPrograms,
                                                 SystemRegistration::kByName);

}  // namespace wringer::sim

// Our database as a system under test. A program that links this library has it
// as its default system.
#include "absl/strings/match.h"
#include "sim/harness/record/recorders.h"
#include "sim/harness/system/system.h"
#include "sim/systems/kv/campaign_support.h"
#include "sim/systems/kv/check/checks.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/explain/kv_explainer.h"
#include "sim/systems/kv/record/cluster_copy_recorder.h"
#include "sim/systems/kv/record/cluster_scene.h"
#include "sim/systems/kv/record/cluster_story.h"
#include "sim/systems/kv/record/entry_path.h"
#include "sim/systems/kv/report_support.h"
#include "sim/systems/kv/run/kv_deployment.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/schema.h"
#include "sim/systems/kv/scenario/synced_store.h"
#include "sim/systems/kv/site_targeting.h"
#include "sim/systems/kv/swarm/draws.h"
#include "sim/systems/kv/swarm/features.h"
#include "sim/systems/kv/swarm/swarm.h"
#include "sim/systems/kv/swarm/withheld_faults.h"
#include "sim/systems/kv/verdict/kv_inspector.h"

namespace wringer::sim {
namespace {

class ClusterRecorders final : public RecorderFactory {
  std::unique_ptr<SceneRecorder> NewSceneRecorder(
      const Scenario& scenario,
      const SceneRecorder::Options& options) const override {
    return std::make_unique<ClusterScene>(scenario, options);
  }
  std::unique_ptr<CausalPath> NewCausalPath(
      const CausalPathQuery& question) const override {
    return std::make_unique<EntryPath>(question);
  }
  std::unique_ptr<StoryRecorder> NewStoryRecorder(
      const Scenario& scenario, const StoryQuery& question) const override {
    return std::make_unique<ClusterStory>(scenario, question);
  }
  std::unique_ptr<WriteCopyRecorder> NewWriteCopyRecorder(
      const std::vector<WriteCopyRecorder::Entry>& entries,
      const std::vector<NodeId>& nodes) const override {
    return std::make_unique<ClusterCopyRecorder>(entries, nodes);
  }
};

class KvSystem final : public System {
 public:
  Slice name() const override { return "kv"; }
  const Table& table() const override { return ScenarioTable(); }

  void SetDefaults(const DocValue& document,
                   Scenario* scenario) const override {
    // With `gather`, which `defaults` may have set, a delay has no effect.
    if (IsWritten(document, "wal.delay") &&
        !IsWritten(document, "wal.gather")) {
      Kv(*scenario).wal.gather = false;
    }
    // The server's failure detector suits only the models that it runs.
    if (!DesignOf(*scenario).facts().deployable &&
        !IsWritten(document, "replication.detector.kind")) {
      Kv(*scenario).replication.detector.kind = DetectorOptions().kind;
    }
    DesignOf(*scenario).SetDefaults(document, scenario);
  }

  std::vector<CrossCheck> SystemChecks() const override {
    return {
        {CheckDesign, {"cluster", "wal", "replication", "expect"}},
        {CheckWorkload, {"run", "cluster", "wal", "replication", "workload"}},
        {CheckDeployment,
         {"cluster", "storage", "wal", "replication", "deployment"}},
        {CheckKvFaults,
         {"run", "cluster", "workload"},
         /*reads_valid_faults=*/true}};
  }

  // Removes the whole [deployment] table, so that a saved copy of the scenario
  // cannot be deployed without its passwords. It does not change a run.
  void RemoveSecrets(Scenario* scenario) const override {
    std::optional<DeploymentSpec>& table = Kv(*scenario).deployment;
    if (table && !(table->password.empty() && table->users.empty())) {
      table.reset();
    }
  }

  absl::StatusOr<std::unique_ptr<Deployment>> Deploy(
      Testbed* testbed) const override {
    return DeployCluster(testbed);
  }

  SystemTraits TraitsOf(const Scenario& scenario) const override {
    const Design& design = DesignOf(scenario);
    const Design::LeaderTimeout patience = design.LeaderTimeoutOf(scenario);
    return {.white_box = true,
            .has_log = design.facts().has_log,
            .has_leader = design.facts().has_leader,
            .sharded = Kv(scenario.cluster).groups > 1,
            .has_single_copy = design.ReplicationFactor(scenario) == 1,
            .uses_config_service = design.UsesConfigEpochs(scenario),
            // Overload protection cannot help clients that evict each other.
            .sheds_load =
                Kv(scenario).overload.protection &&
                Kv(scenario.cluster).sessions >= scenario.workload.clients,
            .syncs_before_ack = SyncsBeforeAck(Kv(scenario).wal),
            .syncs_its_store = SyncsItsStore(Kv(scenario).storage),
            .node_timeout = patience.duration,
            .node_timeout_key = patience.key};
  }

  std::uint8_t MayViolate(const Scenario& scenario,
                          const std::vector<FaultKind>& kinds) const override {
    return sim::AllowedViolations(scenario, kinds);
  }

  const Inspector* inspector() const override { return &inspector_; }

  InputError SinglePointOfFailure(const Scenario& scenario,
                                  bool reads) const override {
    return DesignOf(scenario).SinglePointOfFailure(scenario, reads);
  }

  SystemDescription DescriptionOf(const Scenario& scenario) const override {
    return DescribeDesign(scenario);
  }
  const RecorderFactory& recorders() const override { return recorders_; }
  const Explainer* explainer() const override { return &explainer_; }
  std::vector<SettingsChange> SuggestedFixes(const Scenario& scenario,
                                             Slice violation) const override {
    return SaferSettings(scenario, violation);
  }

  NemesisFacts NemesisFactsOf(const Scenario& scenario) const override {
    return swarm::DesignNemesisFacts(scenario);
  }
  std::vector<Slice> FuzzableKeys() const override {
    return {"run",     "cluster", "storage", "wal",      "replication",
            "network", "disk",    "clocks",  "workload", "workload.levels"};
  }
  bool IsEnvironmentSetting(Slice path) const override {
    const Slice table = path.substr(0, path.find('.'));
    return table == "network" || table == "disk" || table == "clocks" ||
           (table == "workload" && !absl::StartsWith(path, "workload.levels."));
  }
  GeneratedScenario DrawSwarm(const FixedKeys& fixed, std::uint64_t seed,
                              const GenerationOptions& choice) const override {
    return sim::DrawSwarm(fixed, seed,
                          {.beyond_tolerance = choice.beyond_tolerance,
                           .feature = FindFeature(choice.feature)});
  }
  DefaultFaults DefaultFaultsOf(
      const FixedKeys& fixed, const GenerationOptions& choice) const override {
    return swarm::KindsOfSwarm(fixed,
                               {.beyond_tolerance = choice.beyond_tolerance,
                                .feature = FindFeature(choice.feature)});
  }
  void RetargetFaults(std::size_t first, Scenario* scenario) const override {
    RetargetToReachedSites(*scenario->seed, first, scenario);
  }
  std::vector<std::string> features() const override {
    std::vector<std::string> names;
    for (const Feature& one : AllFeatures()) names.emplace_back(one.name);
    return names;
  }
  bool CanReachMark(const Scenario& scenario, Slice mark) const override {
    return sim::CanReachMark(scenario, mark);
  }

  std::vector<ScriptedOp> ScriptOf(const Scenario& scenario,
                                   const RunResult& result) const override {
    return OperationsOf(scenario, result);
  }
  bool IsUnusedSetting(const Scenario& scenario, Slice path) const override {
    return sim::IsUnusedSetting(scenario, path);
  }
  bool RemoveNode(NodeId node, Scenario* scenario) const override {
    return RemoveReplica(node, scenario);
  }
  std::vector<std::pair<std::string, Scenario>> EquivalentVariants(
      const Scenario& scenario) const override {
    return WithOtherEngines(scenario);
  }

 private:
  const ClusterRecorders recorders_{};
  const KvExplainer explainer_{};
  const KvInspector inspector_{};
};

const KvSystem kKv;

}  // namespace

// The linker keeps this object because CMakeLists.txt asks for its name.
extern "C" const SystemRegistration wringer_kv_system;
const SystemRegistration wringer_kv_system(&kKv, SystemRegistration::kDefault);

}  // namespace wringer::sim

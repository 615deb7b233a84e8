// "toy": one node, which knows strong reads only. See tests/recipes.
#include <string>

#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

constexpr DesignFacts kToyFacts = {
    .has_log = true,
    .has_leader = true,
    .leader_changes = false,
    .has_elections = false,
    .supports_sharding = false,
    .supports_cas = false,
    .deployable = false,
};

constexpr Expectation kToy = {
    "toy",
    // no fault, crash, power loss, partition, clocks, damage, orders
    {{kNothing, kNothing, kNothing, kNothing, kNothing, kLose, kNothing}}};

class Toy final : public Design {
 public:
  const DesignFacts& facts() const override { return kToyFacts; }
  std::string Summary(const Scenario&) const override { return "toy"; }
  std::string Title(const Scenario&) const override { return "The toy"; }

  void CheckOptions(const Scenario& s,
                    DiagnosticsByPath* diagnostics) const override {
    if (s.cluster.nodes == 1) return;
    diagnostics->Error("cluster.nodes", "model \"toy\" is one node",
                       "set cluster.nodes to 1");
  }
  InputError NeedsEveryNode(const Scenario& s) const override {
    return NeedsEveryNodeError(s);
  }
  std::uint32_t ReplicationFactor(const Scenario&) const override { return 1; }
  WriteLevels WriteLevelsOf(const Scenario&) const override {
    return {WriteLevelSpec::Kind::kDefault, WriteLevelSpec::Kind::kLocal};
  }
  InputError CheckReadLevel(const Scenario& s) const override {
    if (s.workload.levels.read.kind == ReadLevelSpec::Kind::kStrong) return {};
    return UnsupportedReadsError(s, "it is a toy", "use \"strong\"");
  }
  bool UsesFailureDetector(const Scenario&) const override { return false; }

  OracleGuarantees GuaranteesForOracles(const Scenario&) const override {
    return {.is_single_replica = true};
  }
  Expectations ExpectationsOf(const Scenario&) const override {
    return {&kToy};
  }

  Nanos RepairTime(const Scenario&) const override { return 0; }
  bool ToleratesLostNodes(const Scenario&, const ClusterState&) const override {
    return false;
  }
  bool WithstandsOneWayLinks(const Scenario&) const override { return false; }
  std::optional<DetailedWaiver> WhyNoRecovery(
      const Scenario&, const ClusterState& state) const override {
    return CorruptNodesWaiver(state);
  }

  void AdaptScenario(Scenario* s) const override {
    s->cluster.nodes = 1;
    s->cluster.config_service = ConfigServiceKind::kNone;
    Kv(*s).replication.detector.kind = DetectorKind::kNone;
    s->workload.mix.cas = 0;
  }
};

}  // namespace

const Design& ToyDesign() {
  static const Toy kDesign{};
  return kDesign;
}

}  // namespace wringer::sim

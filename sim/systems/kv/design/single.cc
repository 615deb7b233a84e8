// "single": one node, which executes the entries of its log. There are no
// copies, so a damaged disk loses data, and a failure of the node stops the
// cluster.
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/settings/document.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

using Write = WriteLevelSpec::Kind;
using Read = ReadLevelSpec::Kind;

constexpr DesignFacts kSingleFacts = {
    .has_log = true,
    .has_leader = true,
    .leader_changes = false,
    .has_elections = false,
    .supports_sharding = false,
    .supports_cas = true,
    .deployable = false,
};

// The column "commands" is for those of an operator (expectation.h).
// clang-format off
// what may be violated:      no fault  crash     power     partition clocks    damage    commands
constexpr Expectation kSingleSynced = {"single, synced WAL",
                            {{kNothing, kNothing, kNothing, kNothing, kNothing, kLose,    kNothing}}};
constexpr Expectation kSingleUnsynced = {"single, unsynced WAL",
                            {{kNothing, kNothing, kLose,    kNothing, kNothing, kLose,    kNothing}}};
constexpr Expectation kSingleMemory = {"single, writes in memory",
                            {{kNothing, kLose,    kNothing, kNothing, kNothing, kNothing, kNothing}}};
// clang-format on

class Single final : public Design {
 public:
  const DesignFacts& facts() const override { return kSingleFacts; }

  std::string Summary(const Scenario&) const override {
    return "no replication";
  }
  std::string Title(const Scenario&) const override { return "A single node"; }

  void SetDefaults(const DocValue& document, Scenario* s) const override {
    if (!IsWritten(document, "cluster.nodes")) s->cluster.nodes = 1;
  }

  void CheckOptions(const Scenario& s,
                    DiagnosticsByPath* diagnostics) const override {
    WarnAboutDetector(s, diagnostics);
    if (s.cluster.nodes == 1) return;
    diagnostics->Error(
        "cluster.nodes",
        absl::StrCat(
            "model \"single\" requires one node, but cluster.nodes is ",
            s.cluster.nodes),
        "set cluster.nodes to 1, omit it, or choose another model");
  }

  InputError NeedsEveryNode(const Scenario& s) const override {
    return NeedsEveryNodeError(s);
  }

  std::uint32_t ReplicationFactor(const Scenario& s) const override {
    return s.cluster.nodes;
  }

  WriteLevels WriteLevelsOf(const Scenario&) const override {
    return {Write::kDefault, Write::kMem, Write::kOs, Write::kLocal};
  }

  InputError CheckReadLevel(const Scenario& s) const override {
    const Read read = s.workload.levels.read.kind;
    if (read == Read::kLease || read == Read::kBounded) {
      return UnsupportedReadsError(s, "there is only one copy of the data",
                                   "use \"local\" or \"strong\"");
    }
    return CheckLogModelReadLevel(s);
  }

  bool UsesFailureDetector(const Scenario&) const override { return false; }

  OracleGuarantees GuaranteesForOracles(const Scenario& s) const override {
    return {.synced = SyncsBeforeAck(Kv(s).wal),
            // At the levels below `local` the node answers and executes a write
            // before it is durable.
            .applied_is_final = !AllowsUnsyncedCopies(s.workload.levels.write),
            .is_single_replica = true};
  }

  Expectations ExpectationsOf(const Scenario& s) const override {
    if (s.workload.levels.write.kind == WriteLevelSpec::Kind::kMem) {
      return {&kSingleUnsynced, &kSingleMemory};
    }
    const bool synced = SyncsBeforeAck(Kv(s).wal) &&
                        !AllowsUnsyncedCopies(s.workload.levels.write);
    return {synced ? &kSingleSynced : &kSingleUnsynced};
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
  }
};

}  // namespace

const Design& SingleDesign() {
  static const Single kDesign{};
  return kDesign;
}

}  // namespace wringer::sim

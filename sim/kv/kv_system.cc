// Our database as a system under test. A program that links this library has it
// as its default system.
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "sim/kv/design/design.h"
#include "sim/kv/run/run_cluster.h"
#include "sim/scenario/file/checks.h"
#include "sim/scenario/schema/schema.h"
#include "sim/system/system.h"

namespace wringer::sim {
namespace {

std::string WalWords(const WalOptions& wal) {
  using reports::DurationText;
  switch (wal.sync) {
    case SyncPolicy::kEvery:
      return "wal synced every record";
    case SyncPolicy::kGroup:
      return wal.gather ? "wal group"
                        : absl::StrCat("wal group ", DurationText(wal.delay));
    case SyncPolicy::kInterval:
      return absl::StrCat("wal synced every ", DurationText(wal.delay));
    case SyncPolicy::kNone:
      break;
  }
  return "wal never synced";
}

class KvSystem final : public System {
 public:
  Slice name() const override { return "kv"; }
  const Table& table() const override { return ScenarioTable(); }

  void SetDefaults(const DocValue& document,
                   Scenario* scenario) const override {
    DesignOf(*scenario).SetDefaults(document, scenario);
  }

  std::vector<CrossCheck> Checks() const override {
    return {
        {CheckDesign, {"cluster", "wal", "replication", "expect"}},
        {CheckWorkload, {"run", "cluster", "wal", "replication", "workload"}},
        {CheckDeployment,
         {"cluster", "storage", "wal", "replication", "deployment"}}};
  }

  absl::StatusOr<RunResult> Run(const Scenario& scenario,
                                const RunOptions& options) const override {
    return RunCluster(scenario, options);
  }

  SystemTraits TraitsOf(const Scenario& scenario) const override {
    const Design& design = DesignOf(scenario);
    return {.transparent = true,
            .has_log = design.facts().has_log,
            .has_leader = design.facts().has_leader,
            .votes = design.facts().votes,
            .shows_unacknowledged_writes =
                design.ShowsUnacknowledgedWrites(scenario),
            .weak_quorums = design.HasWeakQuorums(scenario)};
  }

  std::uint8_t MayViolate(const Scenario& scenario,
                          const std::vector<FaultKind>& kinds) const override {
    return sim::MayViolate(scenario, kinds);
  }

  InputError WhyOneStops(const Scenario& scenario, bool reads) const override {
    return DesignOf(scenario).WhyOneStops(scenario, reads);
  }

  SystemWords WordsFor(const Scenario& scenario) const override {
    const Design& design = DesignOf(scenario);
    return {
        design.Title(scenario),
        absl::StrCat(design.Summary(scenario), ", ", WalWords(scenario.wal)),
        ExpectationNames(scenario)};
  }
};

const KvSystem kKv;

}  // namespace

// The linker keeps this object because CMakeLists.txt asks for its name.
extern "C" const SystemRegistration wringer_kv_system;
const SystemRegistration wringer_kv_system(&kKv, SystemRegistration::kDefault);

}  // namespace wringer::sim

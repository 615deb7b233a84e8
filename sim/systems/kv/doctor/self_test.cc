#include "sim/systems/kv/doctor/self_test.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/marks.h"
#include "sim/harness/run.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kSeed = 7;

Scenario SmallScenario() {
  Scenario scenario;
  scenario.name = "self-test";
  scenario.seed = kSeed;
  scenario.run.length = 2 * kSecond;
  scenario.run.settle = 10 * kSecond;
  scenario.run.limits.events = 500'000;
  scenario.workload.clients = 4;
  scenario.workload.keys.count = 16;
  return scenario;
}

FaultSpec FaultOf(FaultKind kind) {
  FaultSpec fault;
  fault.id = "checked";
  fault.kind = kind;
  fault.trigger.at = 300 * kMillisecond;
  fault.nodes = {Target::Node(NodeId(2))};
  fault.duration = NanosRange{300 * kMillisecond, 300 * kMillisecond};
  fault.by = -400 * kMillisecond;
  fault.rate = 500;
  fault.keep = 0;
  fault.factor = 20;
  fault.on.sync = true;
  fault.writes = 0;
  fault.reads = 0;
  return fault;
}

}  // namespace

std::vector<FaultKind> CheckedKinds() {
  std::vector<FaultKind> kinds;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    if (FaultKind(i) == FaultKind::kHeal || kFaultKinds[i].needs_guests)
      continue;
    kinds.push_back(FaultKind(i));
  }
  return kinds;
}

Scenario ScenarioForCheck(FaultKind kind) {
  Scenario scenario = SmallScenario();
  FaultSpec fault = FaultOf(kind);
  switch (kind) {
    case FaultKind::kPartition:
      fault.nodes.clear();
      fault.partition.shape = PartitionShape::kIsolate;
      fault.partition.isolate = {Target::Of(Role::kLeader)};
      break;
    case FaultKind::kLink:
      fault.nodes.clear();
      fault.link.from = {Target::Of(Role::kLeader)};
      fault.link.to = {Target::Of(Role::kOthers)};
      fault.link.delay = {kMillisecond, 2 * kMillisecond, 0};
      break;
    case FaultKind::kMembership:
      // Only Raft groups can change their members.
      Kv(scenario).replication.model = ReplicationModel::kRaft;
      scenario.cluster.config_service = ConfigServiceKind::kNone;
      fault.membership_action = MembershipAction::kTransferLeader;
      fault.duration.reset();
      break;
    case FaultKind::kSplitShard:
    case FaultKind::kMoveShard:
    case FaultKind::kMergeShard:
      Kv(scenario).replication.model = ReplicationModel::kRaft;
      scenario.cluster.config_service = ConfigServiceKind::kNone;
      Kv(scenario.cluster).groups = 2;
      fault.nodes.clear();
      fault.duration.reset();
      fault.key = "k1";
      fault.group = 3;
      break;
    default:
      break;
  }
  scenario.faults.timeline = {std::move(fault)};
  if (kind == FaultKind::kMergeShard) {  // a merge needs two shards
    FaultSpec split = scenario.faults.timeline.front();
    split.id = "split";
    split.kind = FaultKind::kSplitShard;
    split.trigger.at /= 2;
    scenario.faults.timeline.push_back(std::move(split));
  }
  if (kind == FaultKind::kMisdirectedRead) {  // nodes read the disk at boot
    FaultSpec restart = scenario.faults.timeline.front();
    restart.id = "restart";
    restart.kind = FaultKind::kPowerLoss;
    restart.trigger.at += 100 * kMillisecond;
    restart.duration = NanosRange{100 * kMillisecond, 100 * kMillisecond};
    scenario.faults.timeline.push_back(std::move(restart));
  }
  return scenario;
}

FaultCheck CheckFault(FaultKind kind) {
  FaultCheck check;
  const Scenario scenario = ScenarioForCheck(kind);
  RunOptions options;
  options.seed = kSeed;
  const auto result = Run(scenario, options);
  if (!result.ok()) {
    check.effect = std::string(result.status().message());
    return check;
  }
  const LedgerEntry& entry = result->ledger.entries().at(0);
  check.had_effect = entry.verdict() == FaultVerdict::kEffective;
  check.effect = check.had_effect
                     ? entry.effect.text
                     : std::string(FaultVerdictName(entry.verdict()));
  options.disabled_fault_kind = kind;
  const auto inert = Run(scenario, options);
  if (!inert.ok()) return check;
  const std::vector<FaultKind> without_effect =
      inert->ledger.KindsWithoutEffect();
  check.no_effect_when_disabled = absl::c_linear_search(without_effect, kind);
  return check;
}

Scenario CanaryScenario() {
  Scenario scenario = SmallScenario();
  FaultSpec fault = FaultOf(FaultKind::kPowerLoss);
  fault.nodes = {Target::Of(Role::kAll)};
  scenario.faults.timeline = {std::move(fault)};
  scenario.mutants = {Mutant::kWalAckBeforeSync};
  return scenario;
}

}  // namespace wringer::sim

#include "sim/harness/black_box/black_box_system.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/harness/nemesis/swarm.h"
#include "sim/harness/record/recorders.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

void RefuseCommands(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const std::vector<FaultSpec>& timeline = scenario.faults.timeline;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    const FaultSpec& fault = timeline[i];
    const std::string path = absl::StrCat("faults.timeline.", i);
    if (fault.kind == FaultKind::kConfig ||
        fault.kind == FaultKind::kMembership || IsShardFault(fault.kind)) {
      diagnostics->Error(
          path + ".do",
          absl::StrCat(NameOf(fault.kind),
                       " is a command to Wringer's own database"),
          "use a fault of the world, such as crash, partition or power-loss");
    }
    if (fault.trigger.kind == FaultTrigger::Kind::kMark) {
      diagnostics->Error(path + ".when",
                         "this mark belongs to Wringer's own database",
                         "name one of your own `sometimes` assertions");
    }
    const bool holds_thread = HoldsThread(fault.trigger);
    if ((holds_thread || InfoOf(fault.kind).needs_guests) &&
        !SystemOf(scenario).NemesisFactsOf(scenario).has_guests) {
      diagnostics->Error(
          path,
          "only unmodified programs have syscalls, signals and connections",
          "use another trigger or kind of fault");
    } else if (fault.kind == FaultKind::kStall &&
               (!holds_thread ||
                fault.nodes != std::vector{Target::Of(Role::kSame)})) {
      diagnostics->Error(path,
                         "a stall holds the thread that sets off its trigger",
                         "write when = { call = \"fsync\" }, node = \"same\"");
    }
  }
}

void CheckWorkload(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& workload = scenario.workload;
  if (workload.mix.total() == 0) {
    diagnostics->Error("workload.mix", "no operation has a weight",
                       "give put a weight");
  }
  if (workload.pace.kind == PaceSpec::Kind::kOpen) {
    diagnostics->Error("workload.pace", "these clients wait for each answer",
                       "use a closed pace: \"closed 50ms\"");
  }
}

}  // namespace

const Table& BlackBoxSystem::table() const { return BlackBoxTable(); }

void BlackBoxSystem::SetDefaults(const DocValue&, Scenario* scenario) const {
  scenario->system = std::string(name());
  scenario->cluster.config_service = ConfigServiceKind::kNone;
}

std::vector<CrossCheck> BlackBoxSystem::Checks() const {
  return {{RefuseCommands, {"faults"}}, {CheckWorkload, {"workload"}}};
}

const Recorders& BlackBoxSystem::recorders() const {
  static const Recorders kOfTheWorld;
  return kOfTheWorld;
}

NemesisFacts BlackBoxSystem::NemesisFactsOf(const Scenario& scenario) const {
  // The nemesis' own times suit a load of this length.
  constexpr Nanos kUsualLength = 4 * kSecond;
  // A load that is longer than this gets more faults, instead of longer ones.
  constexpr Nanos kMaxLength = 30 * kSecond;
  const Nanos length = std::min(scenario.run.length, kMaxLength);
  return {
      .time_scale_percent = std::max<Nanos>(1, length / (kUsualLength / 100)),
      .long_fault = 2 * scenario.run.settle + 2 * kSecond};
}

Scenario BlackBoxSystem::DrawSwarm(const Scenario& base, std::uint64_t seed,
                                   const SwarmChoice& choice) const {
  return DrawWorldSwarm(base, seed, choice);
}

}  // namespace wringer::sim

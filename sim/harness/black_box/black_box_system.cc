#include "sim/harness/black_box/black_box_system.h"

#include "absl/strings/str_cat.h"
#include "sim/harness/black_box/world_swarm.h"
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
                         "marks exist only in Wringer's own database",
                         "wait for a time, an event or a role");
    }
  }
}

}  // namespace

const Table& BlackBoxSystem::table() const { return BlackBoxTable(); }

void BlackBoxSystem::SetDefaults(const DocValue&, Scenario* scenario) const {
  scenario->system = std::string(name());
  scenario->cluster.config_service = ConfigServiceKind::kNone;
}

std::vector<CrossCheck> BlackBoxSystem::Checks() const {
  return {{RefuseCommands, {"faults"}}};
}

const Recorders& BlackBoxSystem::recorders() const {
  static const Recorders kOfTheWorld;
  return kOfTheWorld;
}

Scenario BlackBoxSystem::DrawSwarm(const Scenario& base, std::uint64_t seed,
                                   const SwarmChoice& choice) const {
  Scenario set = base;
  if (!choice.adjust) return DrawWorldSwarm(set, seed, choice.beyond);
  // The draws must fit the user's counts and times. A setting in a drawn table
  // replaces only its own value.
  choice.adjust(&set);
  set.network = base.network;
  set.clocks = base.clocks;
  set.faults = base.faults;
  Scenario drawn = DrawWorldSwarm(set, seed, choice.beyond);
  choice.adjust(&drawn);
  return drawn;
}

}  // namespace wringer::sim

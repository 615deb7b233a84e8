#include "sim/harness/run_parts.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/world/fault/fault_plan.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {

absl::StatusOr<RunResult> Run(const Scenario& scenario,
                              const RunOptions& options) {
  return SystemOf(scenario).Run(scenario, options);
}

std::vector<FaultSpec> PlanFaults(const Scenario& scenario,
                                  std::uint64_t seed) {
  return BuildFaultPlan(scenario.faults,
                        {.seed = seed,
                         .replicas = ReplicasOf(scenario),
                         .has_leader = TraitsOf(scenario).has_leader,
                         .run_length = scenario.run.length,
                         .config_nodes = scenario.cluster.config_service ==
                                                 ConfigServiceKind::kRaft
                                             ? ConfigNodesOf(scenario)
                                             : std::vector<NodeId>{}});
}

WorldOptions WorldOptionsOf(const Scenario& scenario, const RunOptions& options,
                            fiber::StackReserve* stacks) {
  WorldOptions result;
  result.stacks = options.stacks != nullptr ? options.stacks : stacks;
  result.seed = options.seed;
  result.max_events = scenario.run.limits.events;
  return result;
}

void Watch(const RunOptions& options, World* world) {
  world->set_replay_line(options.replay_line);
  world->set_on_check_failed(options.on_check_failed,
                             options.on_check_failed_object);
  for (WorldObserver* observer : options.observers) {
    world->AddObserver(observer);
  }
}

bool WantsDiskEvents(const std::vector<FaultSpec>& plan) {
  return absl::c_any_of(plan, [](const FaultSpec& fault) {
    return fault.trigger.kind == FaultTrigger::Kind::kEvent &&
           (fault.trigger.event == FaultEvent::kDiskWrite ||
            fault.trigger.event == FaultEvent::kDiskSync ||
            fault.trigger.event == FaultEvent::kDiskChange);
  });
}

void CollectFaults(const Ledger& ledger, RunResult* result) {
  result->ledger = ledger;
  for (const LedgerEntry& entry : result->ledger.entries()) {
    if (!entry.fired) continue;
    reports::FaultWindow window;
    window.id = entry.fault.id;
    window.kind = std::string(NameOf(entry.fault.kind));
    window.target = entry.target;
    window.effect = entry.effect.text;
    window.start_ns = entry.fired_at;
    // Delayed messages block their links after the fault has ended.
    const Nanos longer =
        entry.fault.kind == FaultKind::kLink ? entry.effect.lasted_longer : 0;
    if (entry.ended_at >= 0) window.stop_ns = entry.ended_at + longer;
    window.effective = entry.verdict() == FaultVerdict::kEffective;
    result->history.AddFault(std::move(window));
  }
}

void CollectWorld(const World& world, RunResult* result) {
  result->digest = world.digest();
  result->digest_marks = world.digest_marks();
  result->events = world.events_run();
  result->ended = world.now();
  for (std::size_t i = 0; i < kMarkCount; ++i) {
    if (world.mark_counts[i] > 0) {
      result->marks.push_back({Mark(i), world.mark_counts[i]});
    }
  }
  for (std::size_t i = 0; i < kAllMutants; ++i) {
    if (world.mutant_on[i]) {
      result->mutants.push_back({Mutant(i), world.mutant_counts[i]});
    }
  }
}

}  // namespace wringer::sim

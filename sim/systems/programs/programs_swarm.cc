#include "sim/systems/programs/programs_swarm.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/run.h"
#include "sim/scenario/names.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

using swarm::Draw;
using swarm::Site;

constexpr std::size_t kMaxProbes = 3;

std::vector<OptionSpec>& OptionsOf(Scenario* s) {
  return s->own.As<ProgramsSpec>().options;
}

// Probe run i has the i-th value of every option.
void SetOptionsOfProbe(std::size_t probe, Scenario* s) {
  for (OptionSpec& option : OptionsOf(s)) {
    if (!option.value)
      option.value = option.values[probe % option.values.size()];
  }
}

void DrawOptions(std::uint64_t seed, Scenario* s) {
  Draw draw(seed, SwarmGroup::kOptions);
  for (OptionSpec& option : OptionsOf(s)) {
    const std::size_t drawn =
        draw.Count(0, std::uint32_t(option.values.size() - 1));
    if (!option.value) option.value = option.values[drawn];
  }
}

// One command may hide the effects of another, or of a fault: a compaction
// removes the evidence, or a cleanup writes lost pages again. Without clients,
// the commands are the load.
void DisableSomeCommands(std::uint64_t seed, Scenario* s) {
  if (s->workload.clients == 0) return;
  Draw draw(seed, SwarmGroup::kOptions, 1);
  std::vector<CommandSpec>& commands = s->own.As<ProgramsSpec>().commands;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (commands[i].at.phase == CommandTime::Phase::kRandom &&
        draw.Percent(30) &&
        !s->source.IsSetting(absl::StrCat("commands.", i, ".copies"))) {
      commands[i].copies = 0;
    }
  }
}

bool Spares(const GuestSpec& row, FaultKind kind) {
  return (RoleOf(row) != NodeRole::kServer &&
          InfoOf(kind).breaks != FaultClass::kPartition) ||
         absl::c_linear_search(row.spare_from, "*") ||
         absl::c_linear_search(row.spare_from, InfoOf(kind).name);
}

// Returns false if the fault must be dropped.
bool AvoidSparedNodes(Draw* draw, const Scenario& s, FaultSpec* fault) {
  // Otherwise GenerateRun would replace it later, on a node that may be spared.
  if (s.fuzz && absl::c_linear_search(s.fuzz->exclude, fault->kind)) {
    return false;
  }
  std::vector<Target> allowed;
  bool any_leader = true;
  for (const GuestSpec& row : Programs(s).guests) {
    const bool spared = Spares(row, fault->kind);
    any_leader &= !spared || row.leader_says.empty();
    for (const std::string& name : row.nodes) {
      if (!spared) allowed.push_back(Target::Node(NodeNamed(s, name)));
    }
  }
  if (allowed.size() == s.cluster.nodes) return true;
  if (allowed.empty()) return false;
  const Target drawn =
      allowed[draw->Count(0, std::uint32_t(allowed.size() - 1))];
  if (fault->nodes == std::vector{Target::Of(Role::kAll)})
    fault->nodes = allowed;
  FaultTrigger& trigger = fault->trigger;
  bool safe = true;
  ForEachTarget(fault, [&](Target& target) {
    if (target.kind == Target::Kind::kNode) {
      safe &= IsClient(target.node) || absl::c_linear_search(allowed, target);
    } else if (target.role == Role::kLeader ||
               target.role == Role::kOldLeader) {
      safe &= any_leader;
    } else if (target.role == Role::kSame) {
      // Otherwise "same" is the node of the earlier fault.
      if (!WaitsForFault(trigger)) trigger.node = drawn;
    } else if (target.role != Role::kOthers && target.role != Role::kClients) {
      target = drawn;
    }
  });
  return safe;
}

// A fault would have no effect on a job or a driver, so a server takes its
// place. It is the same one in all faults, which keeps patterns intact.
void ReplaceDrivers(std::uint64_t seed, Scenario* s) {
  std::vector<NodeId> servers;
  std::vector<NodeId> drivers;
  for (const GuestSpec& row : Programs(*s).guests) {
    for (const std::string& name : row.nodes) {
      (RoleOf(row) == NodeRole::kServer ? servers : drivers)
          .push_back(NodeNamed(*s, name));
    }
  }
  if (drivers.empty() || servers.empty()) return;
  Draw draw(seed, SwarmGroup::kPatterns, 2);
  const NodeId server =
      servers[draw.Count(0, std::uint32_t(servers.size() - 1))];
  const auto replace = [&](Target& target) {
    if (target.kind == Target::Kind::kNode &&
        absl::c_linear_search(drivers, target.node)) {
      target.node = server;
    }
  };
  std::vector<FaultSpec> plan = PlanFaults(*s, seed);
  for (FaultSpec& fault : plan) {
    if (fault.trigger.node) replace(*fault.trigger.node);
    if (InfoOf(fault.kind).breaks == FaultClass::kPartition) continue;
    for (Target target : std::exchange(fault.nodes, {})) {
      replace(target);
      if (!absl::c_linear_search(fault.nodes, target))
        fault.nodes.push_back(target);
    }
  }
  s->faults = {.timeline = std::move(plan), .random = {}};
}

void SpareNodes(std::uint64_t seed, Scenario* s) {
  const auto spares = [](const GuestSpec& row) {
    return !row.spare_from.empty();
  };
  if (absl::c_none_of(Programs(*s).guests, spares)) return;
  Draw draw(seed, SwarmGroup::kPatterns, 1);
  std::vector<FaultSpec> kept;
  for (FaultSpec& fault : PlanFaults(*s, seed)) {
    if (AvoidSparedNodes(&draw, *s, &fault) ||
        (swarm::ReplaceByCrash(&fault) &&
         AvoidSparedNodes(&draw, *s, &fault))) {
      kept.push_back(std::move(fault));
    }
  }
  swarm::DropDependents(&kept);
  s->faults = {.timeline = std::move(kept), .random = {}};
}

// Only a server with a restart policy can survive the death of any process. The
// kills replace the deaths of whole nodes, whose restart would hide a hang.
void AddProcessKills(std::uint64_t seed, Scenario* s) {
  std::vector<NodeId> nodes;
  for (const GuestSpec& row : Programs(*s).guests) {
    if (row.restart == RestartPolicy::kNo || Spares(row, FaultKind::kCrash) ||
        Spares(row, FaultKind::kKillProcess)) {
      continue;
    }
    for (const std::string& name : row.nodes)
      nodes.push_back(NodeNamed(*s, name));
  }
  Draw draw(seed, SwarmGroup::kProcessFaults, 7);
  if (nodes.empty() || !draw.Percent(30)) return;
  s->faults = {.timeline = PlanFaults(*s, seed), .random = {}};
  std::erase_if(s->faults.timeline, [](const FaultSpec& fault) {
    return InfoOf(fault.kind).causes >= NodeState::kCrashed;
  });
  swarm::DropDependents(&s->faults.timeline);
  for (std::uint32_t left = draw.Count(1, 3); left > 0; --left) {
    FaultSpec& fault = s->faults.timeline.emplace_back();
    fault.id = absl::StrCat("kill-one-", left);
    fault.kind = FaultKind::kKillProcess;
    fault.trigger.at = draw.Between(0, s->run.length - 1);
    fault.nodes = {
        Target::Node(nodes[draw.Count(0, std::uint32_t(nodes.size() - 1))])};
  }
}

}  // namespace

std::vector<Scenario> ProbesWithOptions(Scenario s) {
  std::size_t count = 1;
  for (const OptionSpec& option : OptionsOf(&s)) {
    if (!option.value) count = std::max(count, option.values.size());
  }
  std::vector<Scenario> probes(std::min(count, kMaxProbes), s);
  for (std::size_t i = 0; i < probes.size(); ++i)
    SetOptionsOfProbe(i, &probes[i]);
  return probes;
}

void FinishProgramsSwarm(std::uint64_t seed, const DrawnFaults& faults,
                         Scenario* s) {
  if (const std::optional<swarm::Aim>& aim = faults.aim) {
    if (aim->site.probe) SetOptionsOfProbe(*aim->site.probe, s);
    if (aim->site.phase == Site::Phase::kFirstStart)
      s->own.As<ProgramsSpec>().sync_before_load = false;
  }
  // It is not known which command leads to a site of the load.
  if (!faults.aim || faults.aim->site.phase == Site::Phase::kFirstStart)
    DisableSomeCommands(seed, s);
  if (faults.drawn) {
    ReplaceDrivers(seed, s);
    SpareNodes(seed, s);
    if (!faults.aim) AddProcessKills(seed, s);
  }
  DrawOptions(seed, s);
}

}  // namespace wringer::sim

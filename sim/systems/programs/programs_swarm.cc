#include "sim/systems/programs/programs_swarm.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/nemesis/faults.h"
#include "sim/harness/nemesis/search.h"
#include "sim/harness/run.h"
#include "sim/scenario/names.h"
#include "sim/systems/programs/external_faults.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

using swarm::Draw;

// The probes go through all values of each option. Each pass but the first
// begins at a random value, so that they also combine the options differently.
std::size_t OptionValueOfProbe(std::uint64_t seed, std::size_t option,
                               std::size_t values) {
  const std::uint64_t pass = (seed - 1) / values;
  Draw draw(pass, SwarmGroup::kOptions, 2 + option);
  const std::uint64_t first =
      pass == 0 ? 0 : draw.CountBetween(0, std::uint32_t(values - 1));
  return (first + seed - 1) % values;
}

void DrawOptions(std::uint64_t seed, Scenario* s) {
  Draw draw(seed, SwarmGroup::kOptions);
  std::vector<OptionSpec>& options = s->system_data.As<ProgramsSpec>().options;
  for (std::size_t i = 0; i < options.size(); ++i) {
    OptionSpec& option = options[i];
    const std::size_t count = option.values.size();
    const std::size_t drawn =
        swarm::IsProbeSeed(seed)
            ? OptionValueOfProbe(seed, i, count)
            : draw.CountBetween(0, std::uint32_t(count - 1));
    if (!option.value) option.value = option.values[drawn];
  }
}

// A gap is at most twice `every`, so each command then begins in the first two
// thirds of the load.
void LimitCommandIntervals(Scenario* s) {
  std::vector<CommandSpec>& commands =
      s->system_data.As<ProgramsSpec>().commands;
  const Nanos longest = std::max(s->run.length / 3, kMillisecond);
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (commands[i].at.phase == CommandTime::Phase::kRandom &&
        !s->source.IsSetOnCommandLine(absl::StrCat("commands.", i, ".every"))) {
      commands[i].every = std::min(commands[i].every, longest);
    }
  }
}

// One command may hide the effects of another, or of a fault: a compaction
// removes the evidence, or a cleanup writes lost pages again. Without clients,
// the commands are the load.
void DisableSomeCommands(std::uint64_t seed, Scenario* s) {
  if (s->workload.clients == 0) return;
  Draw draw(seed, SwarmGroup::kOptions, 1);
  std::vector<CommandSpec>& commands =
      s->system_data.As<ProgramsSpec>().commands;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (commands[i].at.phase == CommandTime::Phase::kRandom &&
        draw.PercentChance(20) &&
        !s->source.IsSetOnCommandLine(
            absl::StrCat("commands.", i, ".copies"))) {
      commands[i].copies = 0;
    }
  }
}

// The names and host paths of the volumes of a group's nodes.
StringSet VolumeSources(const Scenario& s, const GuestSpec& group) {
  StringSet sources;
  for (const std::string& text : group.volumes) {
    const VolumeSpec volume = *ParseVolume(text);
    if (volume.source.empty()) continue;
    for (const std::string& name : group.nodes) {
      const std::string source =
          ExpandPlaceholders(s, NodeNamed(s, name), volume.source);
      sources.insert(volume.is_host_path() ? GuestPathOf(s, source) : source);
    }
  }
  return sources;
}

bool Overlap(const StringSet& sources, const StringSet& others) {
  return absl::c_any_of(sources, [&](const std::string& a) {
    return absl::c_any_of(others, [&](const std::string& b) {
      return guest::IsAtOrUnder(a, b) || guest::IsAtOrUnder(b, a);
    });
  });
}

// `row`, and the other groups that a fault of `kind` hits together with it.
std::vector<const GuestSpec*> GroupsHitTogether(const Scenario& s,
                                                const GuestSpec& row,
                                                FaultKind kind) {
  std::vector<const GuestSpec*> hit = {&row};
  const FaultClass breaks = InfoOf(kind).fault_class;
  const bool hits_disk =
      breaks == FaultClass::kPowerLoss || breaks == FaultClass::kDiskDamage ||
      kind == FaultKind::kIoHang || kind == FaultKind::kSlowDisk;
  for (std::size_t i = 0; hits_disk && i < hit.size(); ++i) {
    const StringSet own = VolumeSources(s, *hit[i]);
    if (own.empty()) continue;
    for (const GuestSpec& other : ProgramsSpecOf(s).guests) {
      if (!absl::c_linear_search(hit, &other) &&
          Overlap(own, VolumeSources(s, other)))
        hit.push_back(&other);
    }
  }
  return hit;
}

bool IsExemptFrom(const Scenario& s, const GuestSpec& row, FaultKind kind) {
  const auto excludes = [kind](const GuestSpec* one) {
    return absl::c_linear_search(one->spare_from, "*") ||
           absl::c_any_of(one->spare_from, [kind](Slice name) {
             return settings::FindName<FaultKind>(name) == kind;
           });
  };
  return (RoleOf(row) != NodeRole::kServer &&
          InfoOf(kind).fault_class != FaultClass::kPartition) ||
         absl::c_any_of(GroupsHitTogether(s, row, kind), excludes);
}

// Returns false if the fault must be dropped.
bool AvoidSparedNodes(Draw* draw, const Scenario& s, FaultSpec* fault) {
  // Otherwise GenerateRun would replace it later, on a node that may be spared.
  if (s.fuzz && absl::c_linear_search(s.fuzz->exclude, fault->kind)) {
    return false;
  }
  std::vector<Target> allowed;
  bool any_leader = true;
  for (const GuestSpec& row : ProgramsSpecOf(s).guests) {
    const bool spared = IsExemptFrom(s, row, fault->kind);
    any_leader &= !spared || row.leader_says.empty();
    for (const std::string& name : row.nodes) {
      if (!spared) allowed.push_back(Target::Node(NodeNamed(s, name)));
    }
  }
  if (allowed.size() == s.cluster.nodes) return true;
  if (allowed.empty()) return false;
  const Target drawn =
      allowed[draw->CountBetween(0, std::uint32_t(allowed.size() - 1))];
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
    } else if (target.role == Role::kTriggerNode) {
      // Otherwise "same" is the node of the earlier fault.
      if (WaitsForFault(trigger)) return;
      if (!trigger.node) trigger.node = drawn;
      safe &= absl::c_linear_search(allowed, *trigger.node);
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
  for (const GuestSpec& row : ProgramsSpecOf(*s).guests) {
    for (const std::string& name : row.nodes) {
      (RoleOf(row) == NodeRole::kServer ? servers : drivers)
          .push_back(NodeNamed(*s, name));
    }
  }
  if (drivers.empty() || servers.empty()) return;
  Draw draw(seed, SwarmGroup::kPatterns, 2);
  const NodeId server =
      servers[draw.CountBetween(0, std::uint32_t(servers.size() - 1))];
  const auto replace = [&](Target& target) {
    if (target.kind == Target::Kind::kNode &&
        absl::c_linear_search(drivers, target.node)) {
      target.node = server;
    }
  };
  std::vector<FaultSpec> plan = PlanFaults(*s, seed);
  for (FaultSpec& fault : plan) {
    if (fault.trigger.node) replace(*fault.trigger.node);
    if (InfoOf(fault.kind).fault_class == FaultClass::kPartition) continue;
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
  if (absl::c_none_of(ProgramsSpecOf(*s).guests, spares)) return;
  Draw draw(seed, SwarmGroup::kPatterns, 1);
  std::vector<FaultSpec> kept;
  for (FaultSpec& fault : PlanFaults(*s, seed)) {
    if (AvoidSparedNodes(&draw, *s, &fault) ||
        (swarm::ReplaceByCrash(&fault) &&
         AvoidSparedNodes(&draw, *s, &fault))) {
      kept.push_back(std::move(fault));
    }
  }
  swarm::DropOrphanedFaults(&kept);
  s->faults = {.timeline = std::move(kept), .random = {}};
}

// The nodes of the groups that `fits`, unless the user has excluded one of
// `kinds`, for them or for all.
std::vector<NodeId> EligibleNodes(const Scenario& s,
                                  std::initializer_list<FaultKind> kinds,
                                  bool (*fits)(const GuestSpec&)) {
  std::vector<NodeId> nodes;
  for (const GuestSpec& row : ProgramsSpecOf(s).guests) {
    const auto is_excluded = [&](FaultKind kind) {
      return IsExemptFrom(s, row, kind) ||
             (s.fuzz && absl::c_linear_search(s.fuzz->exclude, kind));
    };
    if (!fits(row) || absl::c_any_of(kinds, is_excluded)) continue;
    for (const std::string& name : row.nodes)
      nodes.push_back(NodeNamed(s, name));
  }
  return nodes;
}

// Replaces the deaths of whole nodes by one to three faults of `kind`, because
// the restart of a node would hide its hang or its stale address. Returns the
// new faults.
std::span<FaultSpec> ReplaceNodeCrashes(FaultKind kind, Slice id,
                                        const std::vector<NodeId>& nodes,
                                        std::uint64_t seed, Draw* draw,
                                        Scenario* s) {
  s->faults = {.timeline = PlanFaults(*s, seed), .random = {}};
  std::vector<FaultSpec>& timeline = s->faults.timeline;
  std::erase_if(timeline, [](const FaultSpec& fault) {
    return InfoOf(fault.kind).resulting_state >= NodeState::kCrashed;
  });
  swarm::DropOrphanedFaults(&timeline);
  const std::uint32_t count = draw->CountBetween(1, 3);
  for (std::uint32_t left = count; left > 0; --left) {
    FaultSpec& fault = timeline.emplace_back();
    fault.id = absl::StrCat(id, "-", left);
    fault.kind = kind;
    fault.trigger.at = draw->Between(0, s->run.length - 1);
    fault.nodes = {Target::Node(
        nodes[draw->CountBetween(0, std::uint32_t(nodes.size() - 1))])};
  }
  return std::span(timeline).last(count);
}

// Only a server with a restart policy can survive the death of any process.
// Returns false if this seed has no such fault.
bool AddProcessKills(std::uint64_t seed, Scenario* s) {
  const std::vector<NodeId> nodes = EligibleNodes(
      *s, {FaultKind::kKillProcess, FaultKind::kCrash},
      [](const GuestSpec& row) { return row.restart != RestartPolicy::kNo; });
  Draw draw(seed, SwarmGroup::kProcessFaults, 7);
  if (nodes.empty() || !draw.PercentChance(20)) return false;
  ReplaceNodeCrashes(FaultKind::kKillProcess, "kill-one", nodes, seed, &draw,
                     s);
  return true;
}

// A named or anonymous volume says where a container keeps its data. Without
// one, its root may be that place. A command may leave files there too.
bool MayStoreDataInRoot(const Scenario& s, NodeId node) {
  const auto is_for_data = [](const std::string& text) {
    const VolumeSpec volume = *ParseVolume(text);
    return !volume.is_host_path() && !volume.read_only;
  };
  const auto runs_there_early = [&](const CommandSpec& command) {
    const NodeId named = NodeNamed(s, command.node);
    return command.at.phase != CommandTime::Phase::kEnd &&
           (named == node || named == kNoNode);
  };
  return absl::c_none_of(GuestOf(s, node).volumes, is_for_data) ||
         absl::c_any_of(ProgramsSpecOf(s).commands, runs_there_early);
}

// 25 % of the seeds that the kills have left are about as many as they have.
void AddRecreations(std::uint64_t seed, Scenario* s) {
  const std::vector<NodeId> nodes = EligibleNodes(
      *s, {FaultKind::kRecreate, FaultKind::kShutdown, FaultKind::kCrash},
      [](const GuestSpec& row) { return !row.image.empty(); });
  Draw draw(seed, SwarmGroup::kProcessFaults, 8);
  if (nodes.empty() || !draw.PercentChance(25)) return;
  for (FaultSpec& fault : ReplaceNodeCrashes(FaultKind::kRecreate, "recreate",
                                             nodes, seed, &draw, s)) {
    const Nanos length = draw.Between(1, 20) * 100 * kMillisecond;
    fault.duration = NanosRange{length, length};
    fault.keep_root = MayStoreDataInRoot(*s, fault.nodes.front().node);
  }
}

}  // namespace

std::vector<ServiceNodes> ServicesOfGroups(const Scenario& s) {
  const auto is_server = [](const GuestSpec& row) {
    return RoleOf(row) == NodeRole::kServer;
  };
  const bool has_servers = absl::c_any_of(ProgramsSpecOf(s).guests, is_server);
  std::vector<ServiceNodes> services;
  for (const GuestSpec& row : ProgramsSpecOf(s).guests) {
    if (row.nodes.empty() || absl::c_linear_search(row.spare_from, "*") ||
        (has_servers && !is_server(row))) {
      continue;
    }
    ServiceNodes& service = services.emplace_back();
    service.name = row.nodes.front();
    for (const std::string& name : row.nodes)
      service.nodes.push_back(NodeNamed(s, name));
  }
  if (services.size() == 1) services.front().name.clear();
  return services;
}

void MarkKindsSparedEverywhere(const Scenario& s, DefaultFaults* faults) {
  for (auto& [kind, reason] : faults->kinds) {
    const auto is_spared = [&](const GuestSpec& row) {
      return IsExemptFrom(s, row, kind);
    };
    if (!reason && absl::c_all_of(ProgramsSpecOf(s).guests, is_spared))
      reason = LeftOutReason::kNodesProtected;
  }
}

void FinishProgramsSwarm(std::uint64_t seed, bool faults_drawn, Scenario* s) {
  // The probes must reach the code of every command, and of recovery.
  const bool is_probe = swarm::IsProbeSeed(seed);
  LimitCommandIntervals(s);
  if (!is_probe) DisableSomeCommands(seed, s);
  if (faults_drawn) {
    ReplaceDrivers(seed, s);
    SpareNodes(seed, s);
    if (!is_probe && !AddProcessKills(seed, s)) AddRecreations(seed, s);
    if (!is_probe) AddFaultsOfExternalServices(seed, s);
  }
  if (absl::c_any_of(s->faults.timeline, swarm::MayHitFirstStart))
    s->system_data.As<ProgramsSpec>().sync_before_load = false;
  DrawOptions(seed, s);
}

}  // namespace wringer::sim

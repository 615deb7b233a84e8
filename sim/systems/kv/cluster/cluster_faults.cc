// The part of Cluster that injects faults.
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

CommandResult Done(std::string text) { return {true, std::move(text)}; }
CommandResult Refused(absl::string_view why) {
  return {false, std::string(why)};
}

struct GroupCommand {
  GroupId group;
  std::function<CommandResult()> submit;  // the result has `goal_holds`
};

// Gives each group its command, and combines the results.
CommandResult SubmitToAllGroups(const std::vector<GroupCommand>& commands) {
  CommandResult all;
  std::vector<GroupCommand> refused;
  for (const GroupCommand& command : commands) {
    const CommandResult one = command.submit();
    all.done |= one.done;
    if (!one.done && !one.goal_holds()) refused.push_back(command);
    all.goal_holds = [here = one.goal_holds, elsewhere = all.goal_holds] {
      return here() && (!elsewhere || elsewhere());
    };
    if (one.happened) {
      all.happened = [here = one.happened, elsewhere = all.happened] {
        return here() || (elsewhere && elsewhere());
      };
    }
    absl::StrAppend(&all.text, all.text.empty() ? "" : "; ", "group ",
                    command.group.value(), ": ", one.text);
  }
  if (!refused.empty())
    all.retry = [refused] { return SubmitToAllGroups(refused); };
  return all;
}

// The members of a Raft group, as an operator would list them.
struct Group {
  std::vector<NodeId> voters;  // including those that are still catching up
  std::vector<NodeId> learners;

  std::string Text() const {
    std::string text = "voters";
    for (const NodeId node : voters) {
      absl::StrAppend(&text, " ", NodeName(node));
    }
    if (!learners.empty()) absl::StrAppend(&text, ", learners");
    for (const NodeId node : learners) {
      absl::StrAppend(&text, " ", NodeName(node));
    }
    return text;
  }
};

// The members after `action` was applied to `nodes`.
Group MembersAfter(const replication::Status& now, MembershipAction action,
                   const std::vector<NodeId>& nodes) {
  Group group{now.voters, now.learners};
  group.voters.insert(group.voters.end(), now.demoted.begin(),
                      now.demoted.end());
  for (const NodeId node : nodes) {
    std::erase(group.voters, node);
    std::erase(group.learners, node);
  }
  const bool listen = action == MembershipAction::kAddLearner;
  if (action == MembershipAction::kSetVoters) group.voters.clear();
  if (action != MembershipAction::kRemove) {
    std::vector<NodeId>& list = listen ? group.learners : group.voters;
    list.insert(list.end(), nodes.begin(), nodes.end());
  }
  absl::c_sort(group.voters);
  absl::c_sort(group.learners);
  return group;
}

std::vector<NodeId> VotersOf(const replication::Status& now) {
  return MembersAfter(now, MembershipAction::kRemove, {}).voters;
}

// True if the group that the node `self` leads with `leader` is in the state
// that the command asks for, and has committed that.
bool IsChangeCommitted(MembershipAction action,
                       const std::vector<NodeId>& nodes,
                       const replica::Replica& leader, NodeId self) {
  if (action == MembershipAction::kTransferLeader) return self == nodes.front();
  const replication::Status* const now = leader.status();
  if (now == nullptr || !now->membership_settled) return false;
  const Group members = MembersAfter(*now, MembershipAction::kRemove, {});
  const Group wanted = MembersAfter(*now, action, nodes);
  return members.voters == wanted.voters && members.learners == wanted.learners;
}

// Tells `watch` the current state of the replica in `process`. `process` is
// null for a scripted config service, which has no replica.
void ReportStateToMonitor(const SimNode* process, GroupMonitor* watch) {
  if (process == nullptr) return;
  const replica::Replica* const replica = process->FindReplica(watch->group());
  if (replica != nullptr) watch->NoteState(replica->Inspect());
}

}  // namespace

std::vector<NodeId> Cluster::Zone(Slice name) const {
  return ZoneOf(scenario_, name);
}

bool Cluster::Up(NodeId node) const {
  // Faults never kill clients.
  if (IsClient(node)) return world_->node(node) != nullptr;
  if (const SimNode* process = FindProcess(node)) return process->up();
  return IsConfigNode(node) && config_host_ != nullptr && config_host_->up();
}

bool Cluster::Paused(NodeId node) const {
  const NodeRuntime* runtime = world_->node(node);
  return runtime != nullptr && runtime->paused();
}

NodeCrashReport Cluster::Kill(NodeId node, CrashType death,
                              const PowerLossChoice& choice) {
  NodeCrashReport report;
  SimNode* process = FindProcess(node);
  // If the node is already down, boot it and kill it before its first step. For
  // its disk and the oracles, that looks like an interrupted start.
  const bool was_up = Up(node);
  if (!was_up) Boot(process);
  // A read-only file system must be mounted again before the process can
  // restart. That loses the data not yet written back, so treat it as an OS
  // crash.
  const bool mounts = death == CrashType::kProcess && process != nullptr &&
                      process->disk().read_only();
  if (mounts) death = CrashType::kOsCrash;
  if (process == nullptr) {
    config_host_->Kill();
  } else {
    const Incarnation incarnation = process->runtime().incarnation();
    ForEachGroupMonitor(node, [&](GroupMonitor* watch) {
      ReportStateToMonitor(process, watch);
    });
    report = process->Kill(death, choice);
    if (death == CrashType::kProcess) network_.RefuseConnections(node);
    process->node_disk().NotifyDataLoss();
    const NodeCrashEvent notice{.node = node,
                                .incarnation = incarnation,
                                .power_lost = death != CrashType::kProcess,
                                .disk_wiped = death == CrashType::kWipe};
    ForEachGroupMonitor(node, [&](GroupMonitor* watch) {
      if (watch->HasServed(node)) process->MarkBootstrapped(watch->group());
      followers_.erase({node, watch->group()});
      watch->OnDeath(notice);
    });
  }
  if (!was_up) return report;
  nodes_ever_down_.insert(node);
  RecordNodeEvent(node, reports::NodeEventKind::kDown);
  if (driver_ != nullptr) driver_->OnEvent(FaultEvent::kNodeDown, node);
  return report;
}

void Cluster::Restart(NodeId node) {
  WR_CHECK(!Up(node));
  RecordNodeEvent(node, reports::NodeEventKind::kUp);
  SimNode* process = FindProcess(node);
  if (process == nullptr) {
    config_host_->Boot();
    return;
  }
  Boot(process);
}

void Cluster::Boot(SimNode* process) {
  WR_CHECK(process != nullptr);
  process->Boot();
  const NodeId node = process->id();
  const Incarnation incarnation = process->runtime().incarnation();
  ForEachOracle(node,
                [&](Oracle* oracle) { oracle->OnBoot(node, incarnation); });
}

void Cluster::Pause(NodeId node) {
  RecordNodeEvent(node, reports::NodeEventKind::kPaused);
  world_->node(node)->Pause();
}

std::uint64_t Cluster::Resume(NodeId node) {
  RecordNodeEvent(node, reports::NodeEventKind::kResumed);
  const std::uint64_t waited = network_.CountWaitingMessages(node);
  world_->node(node)->Resume();
  return waited;
}

NodeRuntime* Cluster::Runtime(NodeId node) { return world_->node(node); }

void Cluster::NotifyDiskCorrupted(NodeId node) {
  ForEachOracle(node,
                [node](Oracle* oracle) { oracle->OnDiskCorrupted(node); });
}

void Cluster::OnCorruptRead(const SimNode& process, Slice path) const {
  // Tell the oracles when a scrub reads damaged bytes. Do so only for LSM
  // tables without direct I/O, because there every byte matters. In other
  // files, some damage is harmless: in the zero padding of direct I/O, or in
  // the second header of a B-tree.
  const bool matters = absl::StrContains(path, "/table-") &&
                       !Kv(scenario_).storage.lsm.direct_io;
  if (!matters) return;
  const NodeRuntime& runtime = process.runtime();
  const std::vector<FiberInfo> fibers = runtime.fibers();
  const bool scrubs = absl::c_any_of(fibers, [&](const FiberInfo& fiber) {
    return fiber.id == runtime.self() && fiber.name == "scrub";
  });
  if (!scrubs) return;
  for (const auto& replica : process.replicas()) {
    const std::string& data = replica->options().engine.directory;
    if (!absl::StartsWith(path, absl::StrCat(data, "/"))) continue;
    for (Oracle* oracle : MonitorOf(replica->group()).observers()) {
      oracle->OnCorruptionScrubbed(process.id());
    }
  }
}

void Cluster::NotifyDataLoss(NodeId node, const DiskLosses& losses) {
  if (losses.locations > 0) NotifyDiskCorrupted(node);
  // With losses in several places, the node may have lost both a record and the
  // later record that would reveal this loss. Report the damage a second time,
  // so that the oracles do not require the node to notice the loss.
  if (losses.locations > 1) NotifyDiskCorrupted(node);
  if (losses.silent > 0) NotifySilentLoss(node, /*only_log=*/false);
}

void Cluster::NotifySilentLoss(NodeId node, bool only_log) const {
  ForEachGroupMonitor(
      node, [=](GroupMonitor* watch) { watch->OnSilentLoss(node, only_log); });
}

void Cluster::NotifyUnsyncedLoss(GroupId group) const {
  for (Oracle* oracle : MonitorOf(group).observers()) oracle->OnUnsyncedLoss();
}

// Tells the oracles of all groups, also if `node` is a config node: its clock
// matters for the leases of the replicas.
void Cluster::NoteClockFault(NodeId node, const FaultSpec& fault) {
  constexpr std::int64_t kStopped = -1'000'000;  // ppm
  if (IsClient(node)) return;
  const bool stops = fault.kind == FaultKind::kClockFreeze;
  for (const auto& watch : monitors_) {
    for (Oracle* oracle : watch->observers()) {
      if (fault.kind == FaultKind::kClockStep) {
        oracle->OnClockStep(node);
      } else {
        oracle->OnClockDrift(stops ? kStopped : fault.rate);
      }
    }
  }
}

NodeDisk* Cluster::Disk(NodeId node) {
  SimNode* process = FindProcess(node);
  return process == nullptr ? nullptr : &process->node_disk();
}

void Cluster::NoteDiskCopied(NodeId node) {
  if (store_mirror_ != nullptr) store_mirror_->NoteDiskCopied(node);
}

bool Cluster::NoteDiskReplaced(NodeId node, bool old_copy) {
  bool any = false;
  const auto note = [&](GroupId group, const std::vector<NodeId>& members) {
    if (!absl::c_linear_search(members, node)) return;
    GroupMonitor* const watch = &MonitorOf(group);
    for (const NodeId id : members)
      ReportStateToMonitor(FindProcess(id), watch);
    any |= watch->OnDiskReplaced(node, old_copy, members);
  };
  for (client::GroupNodes group : possible_members_) {
    std::erase_if(group.nodes,
                  [&](NodeId id) { return !HostsReplica(id, group.group); });
    note(group.group, group.nodes);
  }
  note(kClusterGroup, config_nodes_);
  return any;
}

CommandResult Cluster::ChangeConfig(ConfigAction action, NodeId node,
                                    const std::vector<NodeId>& in_sync) {
  CommandResult result = action == ConfigAction::kGrant
                             ? GrantEpoch(node, in_sync)
                             : Promote(node);
  if (!result.done)
    result.goal_holds = [this, node] { return Leader() == node; };
  return result;
}

CommandResult Cluster::GrantEpoch(NodeId node,
                                  const std::vector<NodeId>& in_sync) {
  if (!capabilities_.needs_config_service) {
    return Refused(
        "replicas do not use the config service with this failover rule");
  }
  if (config_host_ == nullptr) return AppointViaConfigLeader(node, in_sync);
  ConfigHost& config = *config_host_;
  if (!config.up()) return Refused("the config service is down");
  const Epoch before = config.view().epoch;
  if (!config.Grant(node, in_sync)) {
    return Refused("the config service appoints only nodes that are in sync");
  }
  if (config.view().epoch == before) {
    return Done(absl::StrCat(NodeName(node),
                             " will be appointed when the lease has expired"));
  }
  return Done(absl::StrCat("epoch ", config.view().epoch.value(),
                           " granted to ", NodeName(node)));
}

CommandResult Cluster::AppointViaConfigLeader(
    NodeId node, const std::vector<NodeId>& in_sync) {
  SimNode* const leader = FindProcess(ConfigLeader());
  if (leader == nullptr || !leader->serving()) {
    return Refused("the config service has no leader");
  }
  const WorldScope scope(world_, leader->id());
  if (!leader->first_replica().Appoint(node, in_sync)) {
    return Refused(absl::StrCat(NodeName(leader->id()),
                                " is not the leader, or ", NodeName(node),
                                " is not in sync"));
  }
  return Done(absl::StrCat(NodeName(leader->id()), " asked to appoint ",
                           NodeName(node)));
}

CommandResult Cluster::Promote(NodeId node) {
  SimNode* replica = FindNode(node);
  if (replica == nullptr || !replica->serving() || Paused(node)) {
    return Refused(absl::StrCat(NodeName(node), " is not serving"));
  }
  const WorldScope scope(world_, node);
  const Slice refused = replica->first_replica().Promote();
  if (!refused.empty()) {
    return Refused(absl::StrCat(NodeName(node), " ", refused));
  }
  return Done(
      absl::StrCat(NodeName(node), " promoted without fencing other leaders"));
}

std::vector<NodeId> Cluster::Leaders() const {
  std::vector<NodeId> leaders;
  for (const auto& watch : monitors_) {
    if (watch->leader() != kNoNode) leaders.push_back(watch->leader());
  }
  absl::c_sort(leaders);
  leaders.erase(std::unique(leaders.begin(), leaders.end()), leaders.end());
  return leaders;
}

// Normally a node can be a member only of its initial groups. If the balancer
// replaces dead members, every node may join every group. Even then, a group
// gets new nodes only if `only` names that group.
CommandResult Cluster::ChangeMembership(MembershipAction action,
                                        const std::vector<NodeId>& nodes,
                                        GroupId only) {
  WR_CHECK(!nodes.empty());
  const auto change = [this, action](const std::vector<NodeId>& members,
                                     GroupId group) {
    CommandResult result = ChangeGroupMembers(action, members, group);
    result.goal_holds = [this, action, members, group] {
      const SimNode* const leader = FindProcess(MonitorOf(group).leader());
      return leader != nullptr && leader->Serves(group) &&
             IsChangeCommitted(action, members, *leader->FindReplica(group),
                               leader->id());
    };
    return result;
  };
  if (!sharded()) return change(nodes, kFirstDataGroup);
  std::vector<GroupCommand> commands;
  for (const client::GroupNodes& group : initial_members_) {
    if (only != GroupId() && group.group != only) continue;
    std::vector<NodeId> members;
    if (replaces_dead_members() && only != GroupId()) {
      members = nodes;
    } else {
      std::set_intersection(nodes.begin(), nodes.end(), group.nodes.begin(),
                            group.nodes.end(), std::back_inserter(members));
    }
    if (members.empty()) continue;
    commands.push_back({group.group, [change, members, id = group.group] {
                          return change(members, id);
                        }});
  }
  if (commands.empty()) {
    return Refused(absl::StrCat(NodeName(nodes.front()), " hosts no replica"));
  }
  return SubmitToAllGroups(commands);
}

CommandResult Cluster::ChangeGroupMembers(MembershipAction action,
                                          const std::vector<NodeId>& nodes,
                                          GroupId group) {
  const NodeId leading = MonitorOf(group).leader();
  if (leading == kNoNode) return Refused("there is no leader");
  SimNode* leader = FindNode(leading);
  if (!leader->Serves(group) || Paused(leading)) {
    return Refused(
        absl::StrCat(NodeName(leading), " is the leader but is not serving"));
  }
  const WorldScope scope(world_, leading);
  replica::Replica& replica = *leader->FindReplica(group);
  Slice refused;
  std::string done;
  if (action == MembershipAction::kTransferLeader) {
    refused = replica.TransferLeadership(nodes.front());
    done = absl::StrCat("asked to transfer leadership to ",
                        NodeName(nodes.front()));
  } else {
    const Group members = MembersAfter(*replica.status(), action, nodes);
    const bool adds = action == MembershipAction::kAdd ||
                      action == MembershipAction::kSetVoters;
    if (adds && replaces_dead_members()) {
      // Go through the directory, because new members may first need a replica
      // and its data.
      operator_->SetVoters(group, InitialMembers(group), members.voters);
      // True if a node has joined or left `voters` as this command asks.
      const auto follows = [before = VotersOf(*replica.status()),
                            wanted = members.voters](const auto& voters) {
        std::vector<NodeId> asked;
        absl::c_set_symmetric_difference(before, wanted,
                                         std::back_inserter(asked));
        return absl::c_any_of(asked, [&](NodeId node) {
          return absl::c_linear_search(voters, node) ==
                 absl::c_linear_search(wanted, node);
        });
      };
      const std::size_t known = directory_.MembershipHistory().size();
      const auto happened = [this, group, follows, known] {
        const std::vector<TimestampedMembers> rows =
            directory_.MembershipHistory();
        for (std::size_t i = known; i < rows.size(); ++i) {
          if (rows[i].group == group && follows(rows[i].members)) return true;
        }
        // The directory learns of a change later than the group's leader.
        const SimNode* node = FindProcess(MonitorOf(group).leader());
        const auto* now = node == nullptr ? nullptr : node->FindReplica(group);
        return now != nullptr && now->status() != nullptr &&
               follows(VotersOf(*now->status()));
      };
      return {true, absl::StrCat("the directory requests ", members.Text()),
              happened};
    }
    for (const NodeId id : nodes) {
      // A node with an older program would halt at an entry of a newer format.
      const SimNode* const node = FindProcess(id);
      const auto* const own =
          node == nullptr ? nullptr : node->FindReplica(group);
      if (action != MembershipAction::kRemove && own != nullptr &&
          own->options().newest_format < replica.format()) {
        return Refused(absl::StrCat(NodeName(id), " must be upgraded first"));
      }
    }
    refused = replica.ChangeMembers(
        {.ticket = {}, .voters = members.voters, .learners = members.learners});
    done = absl::StrCat("started a membership change to ", members.Text());
  }
  if (refused.empty()) return Done(absl::StrCat(NodeName(leading), " ", done));
  return Refused(absl::StrCat(NodeName(leading), " ", refused));
}

CommandResult Cluster::ChangeShards(const FaultSpec& command) {
  if (operator_ == nullptr) return Refused("there are no shards");
  const WorldScope scope(world_, kNoNode);
  using Kind = shard::Command::Kind;
  const Kind kind = command.kind == FaultKind::kSplitShard  ? Kind::kSplit
                    : command.kind == FaultKind::kMoveShard ? Kind::kMove
                                                            : Kind::kMerge;
  // A hash slot is never split, so with hash placement the command applies to
  // the key's whole slot.
  const std::string key = shard_table().placement() == shard::Placement::kHash
                              ? shard::FirstOfSlot(shard::SlotOf(command.key))
                              : command.key;
  return operator_->SubmitCommand(
      {.kind = kind, .key = key, .to = GroupId(command.group)},
      directory_.directory());
}

}  // namespace wringer::sim

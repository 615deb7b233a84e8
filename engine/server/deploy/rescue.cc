// wringer deploy rescue: creates a new cluster from the remaining data of a
// cluster that has lost most of its disks.
//
//   1. Each node that has data writes it to a file (`wringerd export`). The
//      node cannot run again afterwards.
//   2. These files are merged into the backup FOLDER.rescued. The data of each
//      group comes from the node that has the latest log of that group.
//   3. That backup is restored. The old directories are renamed, not deleted.
//
// Acknowledged writes are lost if only the lost disks had them. So the command
// refuses to run while a majority of the nodes still has its data, unless a
// witness blocks the election or an earlier `rescue` was interrupted.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "engine/posix/small_files.h"
#include "engine/server/daemon/export_summary.h"
#include "engine/server/deploy/import.h"
#include "engine/server/deploy/local_state.h"
#include "engine/server/deploy/processes.h"
#include "engine/server/deploy/request.h"
#include "engine/server/deploy/tasks.h"

namespace wringer::deploy {
namespace {

// The latest state of each group, and the node that has it.
struct LatestGroups {
  daemon::ExportedGroups groups;
  std::map<GroupId, const DeployedNode*> nodes;
  StringMap<daemon::IndexCommands> indexes;  // by node

  void Add(const DeployedNode& node, GroupId id,
           const daemon::ExportedGroup& group) {
    const auto known = groups.find(id);
    if (known != groups.end() &&
        std::tie(known->second.applied.term, known->second.applied.index) >=
            std::tie(group.applied.term, group.applied.index)) {
      return;
    }
    groups[id] = group;
    nodes[id] = &node;
  }
};

// Stops the nodes that have data, and lets each one write its file.
absl::StatusOr<LatestGroups> ExportAll(const Request& request,
                                       const std::vector<NodeState>& states) {
  const Deployment& deployment = request.deployment;
  LatestGroups latest;
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (!states[i].has_served) continue;
    const DeployedNode& node = deployment.nodes[i];
    WR_RETURN_IF_ERROR(Stop(deployment, node));
    const bool witness = request.settings.replication.raft.witness &&
                         states.size() >= 3 && i + 1 == states.size();
    if (witness) continue;
    const absl::StatusOr<std::string> summary =
        deployment.RunOn(node, "export");
    const auto groups =
        summary.ok() ? daemon::ReadGroupLines(*summary) : std::nullopt;
    if (!groups || groups->empty()) {
      return absl::UnavailableError(
          absl::StrCat(node.name, ": ", summary.status().message(),
                       ". It may have the newest data, so repeat this command. "
                       "To continue without it, rename its directory"));
    }
    for (const auto& [id, group] : *groups) latest.Add(node, id, group);
    latest.indexes[node.name] = daemon::ReadIndexLines(*summary);
  }
  if (!latest.groups.empty()) return latest;
  return absl::DataLossError("no node has readable data");
}

// Appends the commands of one group. They are in the file of `node`.
absl::Status CopyGroup(const DeployedNode& node,
                       const daemon::ExportedGroup& group,
                       const std::string& scratch, std::ofstream* out) {
  const std::string file = node.folder + "/saved.resp";
  if (!node.host.empty())
    WR_RETURN_IF_ERROR(deploy::Fetch(node.host, file, scratch));
  std::ifstream in(node.host.empty() ? file : scratch, std::ios::binary);
  std::remove(scratch.c_str());
  in.seekg(std::streamoff(group.offset));
  std::string part;
  for (std::uint64_t left = group.bytes; left > 0 && in; left -= part.size()) {
    part.resize(std::min<std::uint64_t>(left, 1 << 20));
    if (in.read(part.data(), std::streamsize(part.size()))) *out << part;
  }
  return in ? absl::OkStatus()
            : absl::DataLossError(absl::StrCat("cannot read ", file));
}

absl::StatusOr<CommandFile> MergeExports(const Request& request,
                                         const LatestGroups& latest,
                                         const std::string& folder) {
  WR_RETURN_IF_ERROR(posix::MakeDurableDir(folder));
  const std::string file = folder + "/data.resp";
  CommandFile commands{.file = file};
  WR_RETURN_IF_ERROR(
      posix::ReplaceFile(file, ""));  // only the owner may read it
  std::ofstream out(file, std::ios::binary);
  for (const auto& [id, group] : latest.groups) {
    const DeployedNode* const node = latest.nodes.at(id);
    request.print_progress(absl::StrCat(
        "  ",
        latest.groups.size() > 1 ? absl::StrCat("group ", id.value(), ": ")
                                 : "",
        node->name, " has the latest log, up to entry ",
        group.applied.index.value(), ", with ", Pluralize(group.keys, "key"),
        "\n"));
    if (group.may_lack_entries) {
      request.print_progress(absl::StrCat(
          "  warning: ", node->name, " has lost later entries of this log\n"));
    }
    WR_RETURN_IF_ERROR(CopyGroup(*node, group, file + ".part", &out));
    commands.keys += group.keys;
    const daemon::IndexCommands& indexes = latest.indexes.at(node->name);
    commands.indexes.insert(indexes.begin(), indexes.end());
  }
  out << daemon::CommittedWrites(latest.groups);
  out.close();
  if (!out) return absl::UnavailableError("cannot write " + file);
  WR_RETURN_IF_ERROR(
      SaveUsers(request.deployment, request.deployment.nodes, folder));
  WR_RETURN_IF_ERROR(WriteManifest(folder, commands));
  return commands;
}

// Renames the backup of an earlier rescue, because it may have data that the
// remaining nodes lack.
absl::Status KeepEarlierBackup(const Request& request,
                               const std::string& backup) {
  WR_ASSIGN_OR_RETURN(
      const std::string moved,
      DoTask({"move", backup, "earlier"}, "", request.deployment.binary));
  if (!moved.empty()) {
    request.print_progress(absl::StrCat(
        "  the backup from the previous rescue was moved to ", moved, "\n"));
  }
  return absl::OkStatus();
}

// Prints how old the rescued data is, because the remaining nodes may have been
// behind for a long time.
void WarnOfLoss(const Request& request, const std::vector<NodeState>& states,
                const LatestGroups& latest) {
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (states[i].commit_hint_time == 0) continue;
    request.print_progress(absl::StrCat(
        "  the data of ", request.deployment.nodes[i].name, " is from ",
        absl::FormatTime("%Y-%m-%d %H:%M:%S UTC",
                         absl::FromUnixSeconds(states[i].commit_hint_time),
                         absl::UTCTimeZone()),
        " or earlier\n"));
  }
  request.print_progress(
      "  warning: acknowledged writes are lost if only the lost disks had "
      "them. A backup may have newer data\n");
  if (latest.groups.size() > 1) {
    request.print_progress(
        "  warning: if only the lost disks had part of a cross-group "
        "transaction, that transaction is incomplete\n");
  }
}

// True if all nodes run, but a witness seems to prevent an election. A witness
// has no data, so it cannot lead. It votes only for a node whose log is as new
// as its own. The only node with so new a log may have lost its disk.
bool WitnessBlocks(const Request& request,
                   const std::vector<NodeState>& states) {
  const auto runs = [](const NodeState& state) { return state.pid != 0; };
  if (!request.settings.replication.raft.witness ||
      !absl::c_all_of(states, runs)) {
    return false;
  }
  return !WaitUntil(TimeoutWithElections(request, kElectionSeconds), [&] {
    return absl::c_any_of(
        request.deployment.InspectAll(),
        [](const NodeState& now) { return now.is_serving(); });
  });
}

}  // namespace

Outcome Rescue(const Request& request) {
  const std::vector<DeployedNode>& nodes = request.deployment.nodes;
  if (request.settings.model() != "raft") {
    return request.Refuse("rescue requires the model \"raft\"",
                          "restore the lost directories from copies");
  }
  const bool repeated = IsRescuing(request);
  if (!repeated && RejectWhileUnfinished(request)) return Outcome::kRefused;
  std::vector<NodeState> states = OldAndNewNodes(request).InspectAll();
  for (const NodeState& state : states) {
    if (state.unreachable_reason.empty()) continue;
    return request.Refuse(
        state.unreachable_reason,
        "list another machine in deployment.hosts if this one "
        "is lost");
  }
  states.resize(nodes.size());
  if (const std::optional<Refusal> wrong = CheckIdentities(nodes, states)) {
    return request.Refuse(wrong->what, wrong->remedy);
  }
  const auto served = [](const NodeState& state) { return state.has_served; };
  // Do not count a node that is still recovering its data from the others.
  const auto left = std::size_t(
      std::count_if(states.begin(), states.end(), [](const NodeState& state) {
        return state.has_served && !(state.pid == 0 ? state.is_empty_replacement
                                                    : state.is_recovering());
      }));
  if (std::none_of(states.begin(), states.end(), served)) {
    return request.Refuse("no node has data",
                          "restore a directory from a backup");
  }
  if (!repeated &&
      nodes.size() - left <= ToleratedFailures(request, nodes.size()) &&
      (left == nodes.size() || !WitnessBlocks(request, states))) {
    return request.Refuse(
        absl::StrCat("no rescue needed: data is present on ", left, " of ",
                     Pluralize(nodes.size(), "node")),
        absl::StrCat("use ", request.CommandFor("up")));
  }
  // Do this before the note exists: a repeated command overwrites the backup,
  // because it is then the incomplete one of the interrupted command.
  const std::string backup = request.spec.folder + ".rescued";
  if (const absl::Status kept =
          repeated ? absl::OkStatus() : KeepEarlierBackup(request, backup);
      !kept.ok()) {
    return request.Fail(kept);
  }
  const absl::Status noted = RecordUnfinished(request, {});
  if (!noted.ok()) return request.Fail(noted);
  const absl::StatusOr<LatestGroups> latest = ExportAll(request, states);
  if (!latest.ok()) return request.Fail(latest.status());
  const absl::StatusOr<CommandFile> commands =
      MergeExports(request, *latest, backup);
  if (!commands.ok()) return request.Fail(commands.status());
  WarnOfLoss(request, states, *latest);
  return CreateClusterFrom(request, {*commands}, "lost");
}

}  // namespace wringer::deploy

#include "engine/server/deploy/deployment.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace wringer::deploy {
namespace {

// Refuses the quorum settings with which the node itself would not start.
void CheckQuorum(const DeployedNode& node,
                 const replication::QuorumOptions& before,
                 std::vector<Refusal>* refusals) {
  const replication::QuorumOptions& now = node.options.replication.quorum;
  if (const auto unsafe = daemon::CheckQuorumChange(before, now)) {
    refusals->push_back(
        {absl::StrCat(node.name, " ", unsafe->reason), unsafe->remedy});
  }
  const Slice stored = settings::NameOf(before.versions);
  const Slice wanted = settings::NameOf(now.versions);
  if (daemon::CanReadVersions(wanted, stored)) return;
  refusals->push_back(
      {absl::StrCat(node.name, " has stored keys with versions = \"", stored,
                    "\", but the file specifies \"", wanted, "\""),
       absl::StrCat("set replication.quorum.versions = \"", stored, "\"")});
}

void CheckDataDir(const DeployedNode& node, const NodeState& state,
                  std::vector<Refusal>* refusals) {
  if (state.name.empty()) return;  // CheckIdentities reports it
  if (state.name != node.name) {
    refusals->push_back({absl::StrCat(node.folder, " is the directory of ",
                                      state.name, ", not of ", node.name),
                         "move it, or change deployment.folder"});
    return;
  }
  // Without a readable node.toml, `state.options` has only defaults.
  if (state.options.members.empty() &&
      (state.options.model() != node.options.model() ||
       state.options.split_at != node.options.split_at ||
       state.options.storage.engine != node.options.storage.engine)) {
    refusals->push_back(
        {node.folder + "/node.toml cannot be read, or has no members",
         "correct it, or copy it from another node"});
    return;
  }
  if (state.options.model() != node.options.model()) {
    refusals->push_back(
        {absl::StrCat(node.name, " was created for the replication model \"",
                      state.options.model(), "\", but the file specifies \"",
                      node.options.model(), "\""),
         absl::StrCat("set replication.model = \"", state.options.model(),
                      "\", or change deployment.folder")});
  }
  if (!state.has_served) return;  // the checks below protect stored data
  if (const std::optional<Refusal> split = CheckSplit(node, state)) {
    refusals->push_back(*split);
  }
  if (state.options.model() == "quorum" && node.options.model() == "quorum") {
    CheckQuorum(node, state.options.replication.quorum, refusals);
  }
  if (state.options.storage.engine != node.options.storage.engine) {
    refusals->push_back(
        {absl::StrCat(node.name, " keeps its data in the storage engine \"",
                      state.options.storage.engine,
                      "\", but the file specifies \"",
                      node.options.storage.engine, "\""),
         absl::StrCat("set storage.engine = \"", state.options.storage.engine,
                      "\"")});
  }
}

// If more than `spare` nodes have lost their data, writes may be lost too.
void CheckNodesWithDataLoss(const std::vector<const DeployedNode*>& lost,
                            std::size_t spare, std::vector<Refusal>* refusals) {
  if (lost.size() <= spare) return;
  const DeployedNode& first = *lost.front();
  std::string remedy =
      "recover their directories, or restore them from a backup";
  if (first.options.model() == "raft") {
    remedy +=
        ". If that is impossible, `wringer deploy rescue FILE` creates a new "
        "cluster from the remaining data";
  } else if (lost.size() == 1) {  // it copies the data from all other nodes
    absl::StrAppend(
        &remedy,
        ". To continue with the remaining data, copy the directory of another "
        "node to OTHER, and run `wringerd format --data ",
        first.folder, " --node ", first.number,
        " --like OTHER --config OTHER/node.toml --lost`, then `up`");
  }
  const auto name = [](std::string* out, const DeployedNode* node) {
    *out += node->name;
  };
  refusals->push_back(
      {absl::StrCat(
           absl::StrJoin(lost, ", ", name),
           " have lost their data, and the others may not have all of it"),
       remedy});
}

}  // namespace

std::vector<DeployedNode> NodesOf(const DeploymentSpec& spec,
                                  const daemon::NodeFile& settings,
                                  const Roster& roster) {
  daemon::NodeFile common = settings;
  common.password = spec.password;
  common.users = spec.users;
  common.redirect = spec.redirect;
  common.command_timeout = spec.command_timeout;
  common.split_at = spec.split_at;
  common.format = spec.format;
  const std::vector<std::string> hosts = HostsOf(spec);
  for (const std::uint32_t n : roster.nodes) {
    absl::StrAppend(&common.members, common.members.empty() ? "" : " ", "n", n,
                    "=", PublicAddressOf(spec, spec.peers, n));
    absl::StrAppend(&common.announce, common.announce.empty() ? "" : " ", "n",
                    n, "=", PublicAddressOf(spec, spec.clients, n));
  }
  std::vector<DeployedNode> nodes;
  for (const std::uint32_t n : roster.nodes) {
    DeployedNode& node = nodes.emplace_back();
    node.number = n;
    node.name = absl::StrCat("n", n);
    node.folder = absl::StrCat(spec.folder, "/", node.name);
    node.options = common;
    node.systemd = spec.systemd;
    if (!hosts.empty()) {
      if (n <= hosts.size()) node.host = hosts[n - 1];
      const std::string& certificates =
          spec.certificates.empty() ? node.folder : spec.certificates;
      node.options.tls = {.certificate = certificates + "/node.pem",
                          .key = certificates + "/node.key",
                          .authority = certificates + "/ca.pem"};
    }
    node.options.listen.clients = PublicAddressOf(spec, spec.clients, n);
    node.options.listen.metrics = AddressOfNode(spec.metrics, n);
    if (n == roster.joining)
      node.membership = DeployedNode::Membership::kJoining;
    if (n == roster.leaving)
      node.membership = DeployedNode::Membership::kLeaving;
  }
  return nodes;
}

std::string PeerAddressOf(const DeployedNode& node) {
  const std::string& members = node.options.members;
  const std::size_t own = members.find(node.name + "=") + node.name.size() + 1;
  return members.substr(own, members.find(' ', own) - own);
}

bool HasPeerAddress(const DeployedNode& node, const NodeState& state) {
  return absl::StrContains(state.options.members + " ",
                           node.name + "=" + PeerAddressOf(node) + " ");
}

std::optional<Refusal> CheckSettings(const DeployedNode& node) {
  daemon::NodeFile read;
  absl::Status status = daemon::ReadNodeFile(daemon::NodeFileText(node.options),
                                             "node.toml", &read);
  status.Update(daemon::ReadUsers(node.options.users).status());
  if (status.ok()) return std::nullopt;
  return Refusal{"the nodes would not start with these settings",
                 std::string(status.message())};
}

std::optional<Refusal> CheckAddresses(const std::vector<DeployedNode>& nodes) {
  std::vector<std::string> taken;
  for (const DeployedNode& node : nodes) {
    const std::string peers = PeerAddressOf(node);
    for (const Slice address :
         {Slice(node.options.listen.clients), Slice(peers),
          Slice(node.options.listen.metrics)}) {
      const bool twice =
          std::find(taken.begin(), taken.end(), address) != taken.end();
      if (!address.empty() && !twice) {
        taken.emplace_back(address);
        continue;
      }
      return Refusal{
          twice ? absl::StrCat(node.name, " would need ", address,
                               ", which another node uses")
                : absl::StrCat("there is no address for ", node.name),
          "leave more ports between the addresses in [deployment], and list a "
          "machine for each node if `hosts` is set; then use `down` and `up`"};
    }
  }
  return {};
}

std::optional<Refusal> CheckIdentities(const std::vector<DeployedNode>& nodes,
                                       const std::vector<NodeState>& states) {
  StringMap<std::string> clusters;  // cluster id -> names of its nodes
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const DeployedNode& node = nodes[i];
    if (states[i].formatted && states[i].name.empty() &&
        node.membership == DeployedNode::Membership::kStable) {
      return Refusal{
          absl::StrCat("wringerd cannot read ", node.folder,
                       ", the directory of ", node.name),
          absl::StrCat(
              "wringerd show --data ", node.folder,
              " shows the reason. The directory may have the newest data: "
              "restore its node.id from a copy. To continue without that "
              "data, rename the directory")};
    }
    if (states[i].cluster.empty()) continue;
    absl::StrAppend(&clusters[states[i].cluster], " ", node.name);
  }
  if (clusters.size() <= 1) return std::nullopt;
  return Refusal{
      absl::StrCat("the directories belong to different clusters: ",
                   absl::StrJoin(clusters, ", ", absl::PairFormatter(" has"))),
      "stop the nodes of the wrong cluster, and move their directories away"};
}

std::optional<Refusal> CheckSplit(const DeployedNode& node,
                                  const NodeState& state) {
  if (!state.has_served || state.options.split_at == node.options.split_at) {
    return std::nullopt;
  }
  return Refusal{
      absl::StrCat(node.name, " has divided its keys among groups at \"",
                   state.options.split_at, "\", but the file specifies \"",
                   node.options.split_at, "\""),
      "restore the previous cluster.groups and deployment.split_at. To change "
      "them, write a backup and restore it in another directory"};
}

// A leader refuses the write level of a node that differs from it in whether it
// syncs. And a leader sends no data to its witness, which must then never lead.
std::optional<Refusal> CheckRunning(const std::vector<DeployedNode>& nodes,
                                    const std::vector<NodeState>& states) {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const daemon::NodeFile& was = states[i].options;
    const daemon::NodeFile& now = nodes[i].options;
    if (states[i].pid == 0 || was.model() != "raft") continue;
    const bool syncs = (was.wal.sync == wal::SyncPolicy::kNone) !=
                       (now.wal.sync == wal::SyncPolicy::kNone);
    if (!syncs &&
        was.replication.raft.witness == now.replication.raft.witness) {
      continue;
    }
    return Refusal{
        absl::StrCat(
            nodes[i].name, " is running with a different ",
            syncs ? "wal.sync" : "replication.raft.witness",
            ", and nodes that differ in this way cannot work together"),
        "restore the previous value, or change all nodes at once: `wringer "
        "deploy down FILE`, then `up`"};
  }
  return std::nullopt;
}

std::string ChangedOptions(const DeployedNode& node, const NodeState& state) {
  if (!state.formatted) return "";
  return absl::StrJoin(daemon::DifferingSettings(state.options, node.options),
                       ", ");
}

Plan MakePlan(const std::vector<DeployedNode>& nodes,
              const std::vector<NodeState>& states, std::size_t spare) {
  Plan plan;
  if (const std::optional<Refusal> wrong = CheckIdentities(nodes, states)) {
    plan.refusals.push_back(*wrong);
  }
  const std::optional<Refusal> mixed = CheckRunning(nodes, states);
  if (mixed && nodes.size() > 1) plan.refusals.push_back(*mixed);
  const bool served =
      std::any_of(states.begin(), states.end(),
                  [](const NodeState& state) { return state.has_served; });
  std::vector<const DeployedNode*> lost;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const NodeState& state = states[i];
    if (nodes[i].membership != DeployedNode::Membership::kStable) {
      plan.steps.push_back(Step::kJoinOrLeave);
      continue;
    }
    if (!state.unreachable_reason.empty()) {
      plan.steps.push_back(Step::kUnreachable);
      continue;
    }
    if (!state.formatted) {
      plan.steps.push_back(served ? Step::kRestore : Step::kCreate);
      if (served) lost.push_back(&nodes[i]);
      continue;
    }
    CheckDataDir(nodes[i], state, &plan.refusals);
    plan.steps.push_back(state.hangs      ? Step::kUnresponsive
                         : state.pid == 0 ? Step::kStart
                         : ChangedOptions(nodes[i], state).empty()
                             ? Step::kNothing
                             : Step::kRestart);
  }
  CheckNodesWithDataLoss(lost, spare, &plan.refusals);
  if (plan.Has(Step::kCreate) && plan.Has(Step::kUnreachable)) {
    plan.refusals.push_back(
        {"cannot create a new cluster while a machine is unreachable, "
         "because that machine may have data",
         "see `wringer deploy status FILE`"});
  }
  return plan;
}

ServiceStatus ComputeServiceStatus(
    const std::vector<DeployedNode>& nodes,
    const std::vector<NodeState>& states,
    const std::function<std::size_t(std::size_t)>& spare) {
  const auto leader = std::find_if(
      states.begin(), states.end(),
      [](const NodeState& state) { return state.leads_first_group(); });
  ServiceStatus service;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    // If no node leads, the roles are unknown. Then assume that all nodes vote,
    // except one that joins.
    const std::string role =
        leader == states.end() ? "" : leader->RoleOf(nodes[i].name);
    const bool votes = role.empty() ? leader == states.end() &&
                                          nodes[i].membership !=
                                              DeployedNode::Membership::kJoining
                                    : role == "voter" || role == "next_voter";
    if (!votes) continue;
    ++service.voters;
    if (states[i].is_serving() && !states[i].is_recovering())
      ++service.serving_voters;
  }
  service.required_voters = service.voters - spare(service.voters);
  service.available = service.serving_voters >= service.required_voters;
  return service;
}

}  // namespace wringer::deploy

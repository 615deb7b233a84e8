// wringer deploy up: creates new nodes, starts stopped nodes, and waits until
// the cluster serves. Can be interrupted anywhere, and run again.
#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/status_macros.h"
#include "engine/server/deploy/local_state.h"
#include "engine/server/deploy/request.h"
#include "engine/server/deploy/tasks.h"

namespace wringer::deploy {
namespace {

constexpr int kServeSeconds = 30;

// True if a running node knows an old address of another node, and the address
// of no running node has changed. A running node can change its own address
// only by a restart.
bool OnlyStoppedNodesMoved(const std::vector<DeployedNode>& nodes,
                           const std::vector<NodeState>& states) {
  bool moved = false;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (states[i].pid == 0) continue;
    if (!HasPeerAddress(nodes[i], states[i])) return false;
    const std::string& members = states[i].options.members;
    // If the node knows another number of members, the roster on this machine
    // may be out of date. So do not overwrite the node's member list.
    if (absl::c_count(members, '=') != std::ssize(nodes)) return false;
    moved |= members != nodes[i].options.members;
  }
  return moved;
}

// Creates all directories before any node starts. Nodes that are created
// together start with empty logs and may vote at once. A node that is created
// after the cluster has served counts as having lost its data.
absl::Status CreateDataDirs(const Request& request, const Plan& plan,
                            const std::vector<NodeState>& states) {
  const std::vector<DeployedNode>& nodes = request.deployment.nodes;
  const DeployedNode* like = nullptr;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    RecordServed(request, states[i]);
    if (!states[i].name.empty() && like == nullptr) like = &nodes[i];
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (plan.steps[i] == Step::kJoinOrLeave ||
        plan.steps[i] == Step::kUnreachable) {
      continue;
    }
    WR_RETURN_IF_ERROR(PrepareDataDir(request.deployment, nodes[i], states[i],
                                      like, plan.steps[i] == Step::kRestore));
    if (like == nullptr) like = &nodes[i];
    if (!request.users.empty() && !states[i].formatted) {
      WR_RETURN_IF_ERROR(request.deployment
                             .RunOn(nodes[i], "certify", {},
                                    EncodeFileLine("users", request.users))
                             .status());
    }
    if (states[i].importing == request.is_importing) continue;
    WR_RETURN_IF_ERROR(
        request.deployment
            .RunOn(nodes[i], "clients", {request.is_importing ? "off" : "on"})
            .status());
  }
  return OnlyStoppedNodesMoved(nodes, states)
             ? DistributeAddresses(request.deployment)
             : absl::OkStatus();
}

// Waits until nodes that had lost data can vote again; only then is it safe for
// another node to fail. If copying the data takes too long, prints a note and
// stops waiting.
void AwaitRecovery(const Request& request,
                   const std::vector<std::size_t>& started) {
  for (const std::size_t i : started) {
    const auto recovered = [&] {
      const NodeState state = request.deployment.Inspect(i);
      return !state.metrics.empty() && !state.is_recovering();
    };
    if (WaitUntil(TimeoutWithElections(request, kServeSeconds), recovered))
      continue;
    request.print_progress(
        absl::StrCat("  ! ", request.deployment.nodes[i].name,
                     " is still recovering lost data; to check its progress: ",
                     request.CommandFor("status"), "\n"));
  }
}

// Waits until the nodes serve, or one of them has ended.
Outcome AwaitService(const Request& request,
                     const std::vector<std::size_t>& started) {
  const Deployment& deployment = request.deployment;
  const auto begin = std::chrono::steady_clock::now();
  std::uint64_t leader = 0;
  std::size_t dead = deployment.nodes.size();
  const int seconds = TimeoutWithElections(request, kServeSeconds);
  const bool done = WaitUntil(seconds, [&] {
    for (const std::size_t i : started) {
      const NodeState state = deployment.Inspect(i);
      RecordServed(request, state);
      leader = state.leader();
      // Under systemd, a node writes its pid a moment after it has started.
      const auto age = std::chrono::steady_clock::now() - begin;
      if (state.pid == 0 && age > std::chrono::seconds(1)) dead = i;
      if (!state.is_serving()) return dead < deployment.nodes.size();
    }
    return true;
  });
  if (dead < deployment.nodes.size()) {
    request.PrintError(absl::StrCat(
        deployment.nodes[dead].name,
        " exited: ", LastLogLine(deployment, deployment.nodes[dead])));
    return Outcome::kUnhealthy;
  }
  if (!done) {
    const bool copies =
        absl::c_any_of(deployment.InspectAll(), [](const NodeState& state) {
          return state.is_restored_copy() && state.is_recovering();
        });
    request.PrintError(
        absl::StrCat("the nodes are not serving after ", seconds, " s"),
        absl::StrCat(copies ? "nodes that were restored from copies may wait "
                              "until all nodes are running: "
                            : "a majority must be running: ",
                     request.CommandFor("status")));
    return Outcome::kUnhealthy;
  }
  const auto took = std::chrono::steady_clock::now() - begin;
  request.print_progress(absl::StrCat(
      leader == 0 ? "  serving" : absl::StrCat("  n", leader, " is the leader"),
      " after ",
      absl::FormatDuration(absl::FromChrono(
          std::chrono::round<std::chrono::milliseconds>(took))),
      "\n"));
  AwaitRecovery(request, started);
  return Outcome::kDone;
}

}  // namespace

Outcome Up(const Request& request) {
  const Deployment& deployment = request.deployment;
  const std::vector<NodeState> states = deployment.InspectAll();
  const Plan plan = PlanOf(request, states);
  if (RejectPlan(request, plan)) return Outcome::kRefused;
  absl::Status status = SaveRoster(request.spec.folder, request.roster);
  if (status.ok()) status = CreateDataDirs(request, plan, states);
  std::vector<std::size_t> started;
  std::string text;
  bool hangs = false;
  for (const std::size_t i : request.selected_nodes) {
    const DeployedNode& node = deployment.nodes[i];
    if (!status.ok()) return request.Fail(status);
    // Look again, because CreateDataDirs may have told the node new addresses.
    const bool outdated = plan.steps[i] == Step::kRestart;
    const std::string changed =
        ChangedOptions(node, outdated ? deployment.Inspect(i) : states[i]);
    if (outdated && !changed.empty()) {
      absl::StrAppend(&text, "  ", node.name,
                      " is running with different options (", changed,
                      "); to apply the file's options: ",
                      request.CommandFor("restart"), "\n");
    }
    if (plan.steps[i] == Step::kUnreachable) {
      absl::StrAppend(&text, "  ! ", node.name, ": ",
                      states[i].unreachable_reason, "\n");
      hangs = true;
      continue;
    }
    if (states[i].hangs) {
      text += KillInstructions(request, node, states[i].pid);
      hangs = true;
    }
    // Start a leaving node too, because the others may need its vote.
    const bool changes = plan.steps[i] == Step::kJoinOrLeave;
    if (changes) {
      absl::StrAppend(
          &text, "  ", node.name,
          " is being added or removed; to continue: ", request.program,
          " deploy ", ResumeCommand(request.roster, request.file), "\n");
    }
    if (states[i].pid != 0 && !states[i].is_serving() && !changes &&
        !states[i].hangs) {
      absl::StrAppend(&text, "  ", node.name,
                      " is running, but not serving yet\n");
      started.push_back(i);
    }
    if (states[i].pid != 0 || (changes && !states[i].formatted)) continue;
    status = Start(deployment, node);
    if (!changes) started.push_back(i);
    absl::StrAppend(&text, "  ", node.name, " started   ",
                    node.options.listen.clients,
                    changed.empty() ? "" : "   changed: ", changed, "\n");
  }
  if (!status.ok()) return request.Fail(status);
  if (!started.empty() && !deployment.authority_dir.empty()) {
    absl::StrAppend(&text, "  clients need --tls --cacert ",
                    deployment.authority_dir, "/ca.pem\n");
  }
  request.print_progress(
      text.empty() ? "  all nodes are running; nothing to do\n" : text);
  const Outcome code =
      started.empty() ? Outcome::kDone : AwaitService(request, started);
  return hangs ? Outcome::kUnhealthy : code;
}

}  // namespace wringer::deploy

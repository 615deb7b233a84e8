// wringer deploy restart: restarts one node at a time, the leader last. A node
// hands over its leadership before it stops, and must catch up before the next
// node stops. So a cluster that tolerates one failure serves all the time.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/server/deploy/local_state.h"
#include "engine/server/deploy/request.h"

namespace wringer::deploy {
namespace {

constexpr int kCatchUpSeconds = 60;
// A node that is at most this many log entries behind has caught up.
constexpr std::uint64_t kMaxRestartLagEntries = 1'000;
// After this many polls, the command prints what it is waiting for.
constexpr int kPollsBeforeMessage = 50;

std::uint64_t MaxTotalApplied(const std::vector<NodeState>& states) {
  std::uint64_t newest = 0;
  for (const NodeState& state : states) {
    newest = std::max(newest, state.total_applied());
  }
  return newest;
}

// The node named `stops` may stop only when all others are ready. Returns why
// the node with `state` is not ready, or "" if it is.
std::string WhyNotReady(const NodeState& state, Slice stops,
                        std::uint64_t newest) {
  if (!state.is_serving()) return "is not serving yet";
  if (state.is_recovering()) return "is recovering lost data from its peers";
  if (state.Metric("disk_hangs") == 1) return "has a stalled disk";
  if (state.leader() == 0 && !state.ReachesAllExcept(stops)) {
    return "is not connected to all of its peers";
  }
  if (state.total_applied() + kMaxRestartLagEntries >= newest) return {};
  return absl::StrCat("is ", newest - state.total_applied(),
                      " log entries behind");
}

// Waits until all nodes except `except` are ready, and prints what it waits
// for. Returns "" on success. On a timeout it returns the reason, which begins
// with the name of a node.
std::string AwaitOthers(const Request& request, std::size_t except) {
  const Deployment& deployment = request.deployment;
  const std::vector<DeployedNode>& nodes = deployment.nodes;
  const Slice stops = except < nodes.size() ? Slice(nodes[except].name) : "";
  std::string reason;
  int looks = 0;
  std::string said;
  const auto ready = [&] {
    const std::vector<NodeState> states = deployment.InspectAll();
    const std::uint64_t newest = MaxTotalApplied(states);
    reason.clear();
    for (std::size_t i = 0; i < states.size() && reason.empty(); ++i) {
      if (i == except) continue;
      const std::string why = WhyNotReady(states[i], stops, newest);
      if (!why.empty()) reason = absl::StrCat(nodes[i].name, " ", why);
    }
    // Most waits are short: do not mention them.
    if (!reason.empty() && ++looks > kPollsBeforeMessage && reason != said) {
      said = reason;
      request.print_warning(absl::StrCat("  waiting: ", reason, "\n"));
    }
    return reason.empty();
  };
  return WaitUntil(TimeoutWithElections(request, kCatchUpSeconds), ready)
             ? ""
             : reason;
}

absl::Status RestartOne(const Request& request, std::size_t i) {
  const Deployment& deployment = request.deployment;
  const DeployedNode& node = deployment.nodes[i];
  const std::string reason = AwaitOthers(request, i);
  if (!reason.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(reason, ", so ", node.name, " cannot be stopped now"));
  }
  const absl::Status stopped = Stop(deployment, node);
  return stopped.ok() ? Start(deployment, node) : stopped;
}

// Reports an error and returns true if a node is down, because no other node
// may stop while one is down. Exception: exactly one node is down, and it is
// among the nodes to restart.
bool RejectDownNodes(const Request& request,
                     const std::vector<NodeState>& states) {
  std::vector<std::string> down;
  bool all_chosen = true;
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (states[i].pid != 0 && !states[i].hangs) continue;
    down.push_back(request.deployment.nodes[i].name);
    all_chosen &=
        std::find(request.selected_nodes.begin(), request.selected_nodes.end(),
                  i) != request.selected_nodes.end();
  }
  if (down.empty() || (down.size() == 1 && all_chosen)) return false;
  request.PrintError(absl::StrCat(absl::StrJoin(down, " and "),
                                  down.size() == 1 ? " is" : " are",
                                  " down, so no other node can be stopped now"),
                     absl::StrCat("start the stopped nodes first: ",
                                  request.CommandFor("up")));
  return true;
}

}  // namespace

Outcome Restart(const Request& request) {
  const Deployment& deployment = request.deployment;
  if (RejectWhileChanging(request)) return Outcome::kRefused;
  const std::vector<NodeState> states = deployment.InspectAll();
  for (const NodeState& state : states) RecordServed(request, state);
  const std::size_t spare = ToleratedDataLosses(request);
  if (RejectPlan(request, MakePlan(deployment.nodes, states, spare)))
    return Outcome::kRefused;
  for (std::size_t i = 0; i < states.size() && states.size() > 1; ++i) {
    const DeployedNode& node = deployment.nodes[i];
    if (states[i].pid == 0 || states[i].options.members.empty()) continue;
    if (HasPeerAddress(node, states[i])) continue;
    return request.Refuse(
        node.name + " would get an address that the other nodes do not know",
        "change all nodes at once: `down`, then `up`");
  }
  if (RejectDownNodes(request, states)) return Outcome::kUnhealthy;
  std::vector<std::size_t> turns = request.selected_nodes;
  std::stable_partition(turns.begin(), turns.end(), [&states](std::size_t i) {
    return !states[i].leads_first_group();
  });
  std::stable_partition(turns.begin(), turns.end(), [&states](std::size_t i) {
    return states[i].pid == 0;
  });
  for (const std::size_t i : turns) {
    const absl::Status done = RestartOne(request, i);
    if (!done.ok()) {
      request.PrintError(
          done.message(),
          absl::StrCat(request.CommandFor("status"), " shows details"));
      return Outcome::kUnhealthy;
    }
    const std::string reason = AwaitOthers(request, states.size());
    if (!reason.empty()) {
      request.PrintError(
          absl::StrCat("after the restart of ", deployment.nodes[i].name, ": ",
                       reason),
          absl::StrCat("its log ends with: ",
                       LastLogLine(deployment, deployment.nodes[i])));
      return Outcome::kUnhealthy;
    }
    const std::string changed = ChangedOptions(deployment.nodes[i], states[i]);
    request.print_progress(
        absl::StrCat("  ", deployment.nodes[i].name, " restarted",
                     changed.empty() ? "" : "   changed: ", changed, "\n"));
  }
  return Outcome::kDone;
}

}  // namespace wringer::deploy

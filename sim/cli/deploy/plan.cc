// wringer deploy plan: shows what `up` would do, and how many node failures the
// cluster would survive.

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/settings/names.h"
#include "reports/render/style.h"
#include "sim/cli/deploy/show.h"

namespace wringer::cli {
namespace {

using namespace deploy;  // NOLINT(google-build-using-namespace)

std::string TextOf(Step step, const DeployedNode& node,
                   const NodeState& state) {
  const std::string changed = ChangedOptions(node, state);
  switch (step) {
    case Step::kNothing:
      return "is running; nothing to do";
    case Step::kStart:
      return absl::StrCat("is down: would be started",
                          changed.empty() ? "" : "; that changes ", changed);
    case Step::kCreate:
      return "new: would be created and started";
    case Step::kRestore:
      return "has lost its data: would be recreated from the other nodes";
    case Step::kRestart:
      return absl::StrCat("is running with different options (pid ", state.pid,
                          "): `restart` changes ", changed);
    case Step::kUnreachable:
      return state.unreachable_reason;
    case Step::kUnresponsive:
      return absl::StrCat("is not responding (pid ", state.pid, ")");
    case Step::kJoinOrLeave:
      return "is being added or removed";
  }
  return "";
}

}  // namespace

Outcome ShowPlan(const Request& request) {
  if (request.change) return ChangeNodes(request);
  const std::vector<DeployedNode>& nodes = request.deployment.nodes;
  const std::vector<NodeState> states = request.deployment.InspectAll();
  const std::size_t spare = ToleratedFailures(request, nodes.size());
  const Plan plan = PlanOf(request, states);
  // Do not list steps that `up` would refuse.
  if (RejectPlan(request, plan)) return Outcome::kRefused;
  std::string text = absl::StrCat(
      request.name, "   ", Pluralize(nodes.size(), "node"), ", ",
      nodes.front().options.model(), ", ", request.settings.storage.engine,
      ", wal.sync ", settings::NameOf(nodes.front().options.wal.sync),
      "   tolerates ", Pluralize(spare, "node failure"), "\n");
  for (const std::size_t i : request.selected_nodes) {
    absl::StrAppend(&text, "  ", reports::PadRight(nodes[i].name, 5),
                    reports::PadRight(nodes[i].options.listen.clients, 18),
                    TextOf(plan.steps[i], nodes[i], states[i]), "\n");
  }
  if (nodes.size() != request.initial_node_count) {
    absl::StrAppend(
        &text, "  ! the scenario has ",
        Pluralize(request.initial_node_count, "node"),
        ", but `add` or `remove` changed the cluster; set cluster.nodes = ",
        nodes.size(), " to simulate it\n");
  }
  if (nodes.size() > 1 && request.spec.hosts.empty()) {
    absl::StrAppend(&text,
                    "  ! all nodes are on this machine: they fail together if "
                    "it loses power or its disk\n");
  }
  if (nodes.front().options.wal.sync == wal::SyncPolicy::kNone) {
    absl::StrAppend(
        &text,
        "  ! wal.sync = \"none\": a power loss may lose acknowledged writes\n");
  }
  for (const std::size_t i : request.selected_nodes) {
    if (states[i].hangs)
      text += KillInstructions(request, nodes[i], states[i].pid);
  }
  request.print_progress(text);
  return RejectWhileChanging(request) ? Outcome::kUnhealthy : Outcome::kDone;
}

}  // namespace wringer::cli

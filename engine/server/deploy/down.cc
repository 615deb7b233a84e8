// wringer deploy down: stops nodes. Their data stays.
#include "absl/strings/str_cat.h"
#include "engine/server/deploy/local_state.h"
#include "engine/server/deploy/request.h"

namespace wringer::deploy {

Outcome Down(const Request& request) {
  Outcome code = Outcome::kDone;
  for (const std::size_t i : request.selected_nodes) {
    const DeployedNode& node = request.deployment.nodes[i];
    const NodeState state = request.deployment.Inspect(i);
    RecordServed(request, state);
    if (!state.unreachable_reason.empty()) {
      request.PrintError(
          absl::StrCat(node.name, ": ", state.unreachable_reason));
      code = Outcome::kUnhealthy;
    }
    // systemd restarts a crashed node. So disable it even if it does not run.
    if (state.pid == 0 && !(node.systemd && state.formatted)) continue;
    const absl::Status stopped = Stop(request.deployment, node);
    if (!stopped.ok()) {
      request.PrintError(stopped.message());
      code = Outcome::kUnhealthy;
    } else if (state.pid != 0) {
      request.print_progress(absl::StrCat("  ", node.name, " stopped\n"));
    }
  }
  return code;
}

}  // namespace wringer::deploy

// wringer deploy down: stops nodes. Their data stays.
#include "absl/strings/str_cat.h"
#include "engine/server/deploy/notes.h"
#include "engine/server/deploy/order.h"

namespace wringer::deploy {

Outcome Down(const Order& order) {
  Outcome code = Outcome::kDone;
  for (const std::size_t i : order.chosen) {
    const DeployedNode& node = order.deployment.nodes[i];
    const NodeState state = order.deployment.Look(i);
    NoteServed(order, state);
    if (!state.unreachable.empty()) {
      order.Complain(absl::StrCat(node.name, ": ", state.unreachable));
      code = Outcome::kUnhealthy;
    }
    // systemd restarts a crashed node. So disable it even if it does not run.
    if (state.pid == 0 && !(node.systemd && state.formatted)) continue;
    const absl::Status stopped = Stop(order.deployment, node);
    if (!stopped.ok()) {
      order.Complain(stopped.message());
      code = Outcome::kUnhealthy;
    } else if (state.pid != 0) {
      order.say(absl::StrCat("  ", node.name, " stopped\n"));
    }
  }
  return code;
}

}  // namespace wringer::deploy

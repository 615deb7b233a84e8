#include "sim/systems/kv/cluster/supervisor.h"

namespace wringer::sim {

void Supervisor::OnHalted(NodeId node) {
  if (restart_delay_ == 0 || stopped_ || pending_restarts_.contains(node))
    return;
  Schedule(node);
}

void Supervisor::Stop() {
  stopped_ = true;
  for (const auto& [node, event] : pending_restarts_)
    cluster_->world().Cancel(event);
  pending_restarts_.clear();
}

void Supervisor::Schedule(NodeId node) {
  World& world = cluster_->world();
  pending_restarts_[node] = world.Schedule({.at = world.now() + restart_delay_,
                                            .kind = EventKind::kCluster,
                                            .node = {},
                                            .incarnation = {},
                                            .op = node.value(),
                                            .fn = &Supervisor::OnRestartTimer,
                                            .object = this,
                                            .arg = node.value()});
}

void Supervisor::OnRestartTimer(void* supervisor, std::uint64_t node) {
  static_cast<Supervisor*>(supervisor)
      ->Restart(NodeId(static_cast<std::uint32_t>(node)));
}

void Supervisor::Restart(NodeId node) {
  pending_restarts_.erase(node);
  // A fault may have restarted the node meanwhile, or may keep it down.
  if (!is_halted_(node)) return;
  // A paused node cannot be stopped now; try again later.
  if (cluster_->Paused(node)) return Schedule(node);
  cluster_->Kill(node, CrashType::kProcess, {});
  cluster_->Restart(node);
}

}  // namespace wringer::sim

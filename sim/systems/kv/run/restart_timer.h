// Measures how long restarted replicas need to catch up: until they serve, and
// have executed every entry that their group had executed at the restart.
#ifndef WR_SIM_SYSTEMS_KV_RUN_RESTART_TIMER_H_
#define WR_SIM_SYSTEMS_KV_RUN_RESTART_TIMER_H_

#include <map>
#include <optional>
#include <utility>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "sim/systems/kv/cluster/cluster.h"

namespace wringer::sim {

class RestartTimer {
 public:
  // Measures the restarts from now on. REQUIRES: the model has a log, and
  // `cluster` outlives this object.
  explicit RestartTimer(const Cluster* cluster);

  // The time between two calls is the resolution of the result.
  void Poll();
  // Unset if no restarted replica has caught up.
  std::optional<Nanos> longest_catch_up() const { return longest_catch_up_; }

 private:
  void NoteRestart(const SimNode& node);

  const Cluster& cluster_;
  std::map<NodeId, Incarnation> last_incarnations_;
  std::map<std::pair<NodeId, GroupId>, LogIndex> catch_up_targets_;
  std::optional<Nanos> longest_catch_up_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_RESTART_TIMER_H_

// A config service on a single node that never crashes, for teaching and tests.
// FailoverController decides when the view must change, and produces a command.
// This class executes the command at once (config_state.h). The real config
// service is a Raft group. It uses the same code, but its commands first go
// through a replicated log (engine/replica/links/config_member.h).
//
// The service grants each epoch only once, to one primary, and epochs only
// grow. So an old primary is fenced after a failover.
//
// This class does no I/O. Its inputs are heartbeats, proposals and the time;
// its outputs are the replies to send.
#ifndef WR_ENGINE_CONFIG_SERVICE_CONFIG_SERVICE_H_
#define WR_ENGINE_CONFIG_SERVICE_CONFIG_SERVICE_H_

#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "engine/config_service/config_messages.h"
#include "engine/config_service/config_state.h"
#include "engine/config_service/failover_controller.h"
#include "engine/replication/replicator.h"

namespace wringer::config_service {

class ConfigService {
 public:
  using Output = std::vector<std::pair<NodeId, ConfigReply>>;

  explicit ConfigService(const ConfigServiceOptions& options);

  // Handles a message from a replica that was sent in its `incarnation`. `now`
  // is monotonic time.
  void OnRequest(Nanos now, Incarnation incarnation,
                 const ConfigRequest& request, Output* out);
  // Call at least every failover_after / 4.
  void OnTick(Nanos now, Output* out);
  // Appoints `primary` for the next epoch at the request of an operator, as
  // soon as no lease forbids it. If `in_sync` is empty, the service chooses the
  // set. Returns false if the rules of config_state.h forbid it, for example if
  // `primary` or a node of `in_sync` is not in sync now.
  bool AppointPrimary(Nanos now, NodeId primary, std::vector<NodeId> in_sync,
                      Output* out);

  const replication::ClusterView& view() const { return view_; }

 private:
  void Install(Nanos now, const ConfigCommand& command, Output* out);

  FailoverController controller_;
  replication::ClusterView view_;
};

}  // namespace wringer::config_service

#endif  // WR_ENGINE_CONFIG_SERVICE_CONFIG_SERVICE_H_

// The messages between replicas and the config service (the bodies of frames
// kConfigRequest and kConfigReply).
//
// A replica sends a request as heartbeat, and whenever it wants to change the
// view. The service answers with the current view, and sends it to every member
// when it changes. These messages may be lost: the next heartbeat repeats the
// request. If a member of the config group does not lead the group, it answers
// with the id of the leader.
#ifndef WR_ENGINE_CONFIG_SERVICE_CONFIG_MESSAGES_H_
#define WR_ENGINE_CONFIG_SERVICE_CONFIG_MESSAGES_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/replication/replicator.h"

namespace wringer::config_service {

struct ConfigRequest {
  NodeId from;
  Epoch known_epoch;  // epoch of the view that the sender knows
  // Epoch that the sender has stored; it accepts nothing older.
  Epoch stored_epoch;
  LogPosition durable_position;  // how far the sender's log is durable
  // True if the sender acts as primary of epoch `known_epoch`. False for a
  // primary that has restarted: it may have lost writes, and waits for a new
  // epoch.
  bool acts_as_primary = false;
  // True if the sender knows that it has lost data that it had acknowledged.
  bool lost_data = false;
  // Set to ask for a lease. The value is the send time by the sender's clock,
  // plus an offset that only the sender knows. The lease is counted from that
  // time (Gray, Cheriton 1989). The response returns the value.
  std::optional<Nanos> lease_requested_at;
  // Set to ask for a new view. Granted only if epoch `expected` is still
  // current.
  std::optional<replication::ConfigPropose> proposal;
};

// The promise that, for `duration` after `requested_at`, no other primary is
// appointed. With `shared_leases` (failover_controller.h), backups get leases
// too. The promise is then that the replica stays in the in-sync set for this
// time.
struct LeaseGrant {
  Incarnation incarnation;  // incarnation of the replica that asked
  Nanos requested_at = 0;   // ConfigRequest::lease_requested_at
  Nanos duration = 0;       // by the service's clock
  bool operator==(const LeaseGrant&) const = default;
};

struct ConfigReply {
  // The current view. Its epoch is 0 if the sender does not lead the config
  // group.
  replication::ClusterView view;
  // The leader of the config group, if the sender does not lead it.
  NodeId leader{};
  std::optional<LeaseGrant> lease{};
};

void EncodeConfigRequest(const ConfigRequest& request, std::string* out);
absl::Status DecodeConfigRequest(Slice body, ConfigRequest* request);
void EncodeConfigReply(const ConfigReply& reply, std::string* out);
absl::Status DecodeConfigReply(Slice body, ConfigReply* reply);

}  // namespace wringer::config_service

#endif  // WR_ENGINE_CONFIG_SERVICE_CONFIG_MESSAGES_H_

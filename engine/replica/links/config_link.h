// Connects the node to the config service: sends a heartbeat with what the
// service needs for its decisions, and receives leases and views. While the
// disk hangs or is full, it sends nothing, so that the service treats the node
// as down.
//
// The node talks to one member of the service at a time: the one that it
// believes is the leader. It follows a redirect at once, but only once per
// heartbeat, because two members may redirect to each other. If a member does
// not respond for a few heartbeats, the next member is tried. Losing a message
// is harmless: the model's proposal for a new view is repeated with every
// heartbeat until a view of a later epoch arrives.
#ifndef WR_ENGINE_REPLICA_LINKS_CONFIG_LINK_H_
#define WR_ENGINE_REPLICA_LINKS_CONFIG_LINK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/config_service/config_messages.h"
#include "engine/env/env.h"
#include "engine/log_store/log_store.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/links/outbox.h"
#include "engine/replication/replicator.h"

namespace wringer::replica {

class ConfigLink : private env::TimerTarget {
 public:
  ConfigLink(const ReplicaOptions& options, env::Env* env, Outbox* outbox,
             const log_store::LogStore* log,
             const replication::Replicator* replicator, Host* host);

  // Sends the first heartbeat. Does nothing if there is no config service.
  void Start();
  void Stop() { stopped_ = true; }
  // Replaces any earlier proposal that is still unanswered. No method of this
  // class yields.
  void Propose(replication::ConfigPropose propose);
  // False if the body is malformed, or `from` is no member of the service.
  bool OnReply(NodeId from, Slice body);

 private:
  // Heartbeats without a response before the next member is tried.
  static constexpr std::uint32_t kMaxMissedHeartbeats = 3;

  void OnTimer(std::uint64_t cookie) override;
  void SendRequest();
  void FollowRedirect(NodeId leader);
  // Returns when the lease ends on this node's clock, or 0 if the lease was
  // granted to an earlier process.
  Nanos LeaseUntil(const config_service::LeaseGrant& lease) const;
  Nanos LeaseClock() const;

  const ReplicaOptions& options_;
  env::Env* const env_;
  Outbox* const outbox_;
  const log_store::LogStore* const log_;
  const replication::Replicator* const replicator_;
  Host* const host_;
  // A random number that is added to the time in requests for a lease. It
  // distinguishes this process from earlier ones, even if an empty or old disk
  // repeats their incarnation.
  const Nanos lease_offset_;
  bool stopped_ = false;
  // The member to ask, in options_.config_nodes.
  std::size_t target_member_index_ = 0;
  std::uint32_t missed_heartbeats_ = 0;
  bool redirected_ = false;  // since the last heartbeat
  // The newest view received since the boot.
  std::optional<replication::ClusterView> view_;
  std::optional<replication::ConfigPropose> pending_proposal_;
  std::string body_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_LINKS_CONFIG_LINK_H_

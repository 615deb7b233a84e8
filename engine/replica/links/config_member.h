// One member of the config group: group 1, which runs the config service.
//
// The leader of the group makes the decisions
// (config_service/failover_controller.h): it receives the replicas' heartbeats,
// and proposes commands to the group's log. Every member executes the committed
// commands (config_machine.h), and the leader sends the new view to the
// replicas. Other members answer with the id of the leader.
//
// A leader may have been replaced without knowing it. Two rules make such a
// leader harmless. First, a command names the epoch that it replaces, and
// commands are executed in log order. Second, after a lease request the leader
// does a strong read in the group (a "read round") to confirm that it still
// leads, and only then grants the lease. So any later leader was elected after
// the request, and waits for the length of a lease before it appoints another
// primary.
//
// A leader decides only after it has executed the first entry of its own term,
// because then it has executed all commands of earlier leaders. Nothing here
// yields.
#ifndef WR_ENGINE_REPLICA_LINKS_CONFIG_MEMBER_H_
#define WR_ENGINE_REPLICA_LINKS_CONFIG_MEMBER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/config_service/config_messages.h"
#include "engine/config_service/failover_controller.h"
#include "engine/env/env.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/links/outbox.h"
#include "engine/replica/state/applier.h"
#include "engine/replica/state/config_machine.h"
#include "engine/replication/replicator.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

class ConfigMember : private env::TimerTarget {
 public:
  // Passes a request that this member makes itself to the group's replicator.
  using SubmitFn =
      std::function<void(wire::ClientRequest request, Slice payload)>;

  // REQUIRES: options.config_group is set. Pointers must outlive this member.
  ConfigMember(const ReplicaOptions& options, env::Env* env, Outbox* outbox,
               ReplicaObserver* observer,
               const replication::Replicator* replicator,
               const Applier* applier, ConfigMachine* machine, SubmitFn submit);

  void Start();
  void Stop() { stopped_ = true; }

  // Handles a replica's heartbeat. False if the body is malformed.
  bool OnRequest(NodeId from, Incarnation incarnation, Slice body);
  // Handles the response to a request that this member submitted itself.
  void OnResponse(const wire::ClientReply& reply);
  // Makes `primary` the primary at an operator's request, as soon as no lease
  // forbids it. If `in_sync` is empty, FailoverController decides which
  // replicas are in sync. False if FailoverController refuses, or if this
  // member may not decide now (see above).
  bool Appoint(NodeId primary, std::vector<NodeId> in_sync);

  const replication::ClusterView& view() const { return machine_->view(); }

 private:
  struct PendingLease {  // a lease that waits for a read round
    NodeId replica;
    config_service::LeaseGrant grant;
  };

  void OnTimer(std::uint64_t cookie) override;
  bool IsLeader() const;
  // True if this member may make decisions now. Resets the controller in a new
  // term.
  bool EnsureActiveLeader();
  void Propose(const config_service::ConfigCommand& command);
  void ConfirmLeadership(const PendingLease& asked);
  wire::ClientRequest MakeInternalRequest(wire::OpKind kind);
  void OnInstalled(const config_service::ConfigCommand& command);
  void Reply(NodeId to, const config_service::ConfigReply& reply);

  const ReplicaOptions& options_;
  env::Env* const env_;
  Outbox* const outbox_;
  ReplicaObserver* const observer_;
  const replication::Replicator* const replicator_;
  const Applier* const applier_;
  ConfigMachine* const machine_;
  const SubmitFn submit_;
  bool stopped_ = false;

  config_service::FailoverController controller_;
  Term active_term_;  // the term in which this member decides; 0: none
  RequestSeq seq_;    // number of this member's last request
  // The command that is in the log but not executed yet; 0: none. Until it is
  // executed, no other command is proposed, and no lease is granted.
  RequestSeq pending_command_seq_;
  std::map<RequestSeq, PendingLease> pending_leases_;
  std::string body_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_LINKS_CONFIG_MEMBER_H_

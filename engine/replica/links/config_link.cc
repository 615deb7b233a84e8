#include "engine/replica/links/config_link.h"

#include <algorithm>
#include <utility>

#include "engine/base/marks.h"
#include "engine/base/random.h"

namespace wringer::replica {

using config_service::ConfigReply;
using config_service::ConfigRequest;
using config_service::LeaseGrant;

ConfigLink::ConfigLink(const ReplicaOptions& options, env::Env* env,
                       Outbox* outbox, const log_store::LogStore* log,
                       const replication::Replicator* replicator, Host* host)
    : options_(options),
      env_(env),
      outbox_(outbox),
      log_(log),
      replicator_(replicator),
      host_(host),
      lease_offset_(Nanos(
          RandomKey(env->entropy, PurposeId("lease.offset"), 0, 0) >> 3)) {}

void ConfigLink::Start() {
  if (!options_.config_nodes.empty()) OnTimer(0);
}

void ConfigLink::OnTimer(std::uint64_t cookie) {
  if (stopped_) return;
  redirected_ = false;
  if (++missed_heartbeats_ > kMaxMissedHeartbeats) {
    missed_heartbeats_ = 1;
    target_member_index_ =
        (target_member_index_ + 1) % options_.config_nodes.size();
  }
  SendRequest();
  env_->fibers->ArmTimer(options_.config_heartbeat, this, cookie);
}

void ConfigLink::Propose(replication::ConfigPropose propose) {
  pending_proposal_ = std::move(propose);
  SendRequest();
}

Nanos ConfigLink::LeaseClock() const {
  return WR_MUTANT(kLeaseOnWallClock) ? env_->clock->Wall()
                                      : env_->clock->Monotonic();
}

void ConfigLink::SendRequest() {
  const replication::Status& status = replicator_->status();
  // Send nothing if the disk hangs or is full: the service then treats this
  // node as down and can appoint another primary. The disk counts as full when
  // a primary would refuse all writes (Replica::LacksSpace).
  const bool full = env_->files->FreeBytes() < options_.checkpoint_bytes;
  if (status.disk_hangs || full) return;
  ConfigRequest request;
  request.from = options_.replication.self;
  if (view_.has_value()) request.known_epoch = view_->epoch;
  request.stored_epoch = status.stored_epoch;
  request.durable_position = log_->durable().log;
  request.acts_as_primary = status.role == replication::Role::kLeader &&
                            status.term.value() == request.known_epoch.value();
  request.lost_data = status.lost_data;
  const auto& pb = options_.replication.primary_backup;
  const bool reads = request.acts_as_primary || replication::IsChain(pb.ship);
  if (pb.lease_reads && reads)
    request.lease_requested_at = LeaseClock() + lease_offset_;
  request.proposal = pending_proposal_;
  body_.clear();
  config_service::EncodeConfigRequest(request, &body_);
  outbox_->SendTo(kClusterGroup, options_.config_nodes[target_member_index_],
                  wire::FrameKind::kConfigRequest, body_);
}

bool ConfigLink::OnReply(NodeId from, Slice body) {
  const auto& known = options_.config_nodes;
  const auto sender = std::find(known.begin(), known.end(), from);
  if (sender == known.end()) return false;
  ConfigReply reply;
  if (!config_service::DecodeConfigReply(body, &reply).ok()) return false;
  if (reply.view.epoch == Epoch{0}) {
    FollowRedirect(reply.leader);
    return true;
  }
  missed_heartbeats_ = 0;
  // Only the leader of the config group sends a view, so ask this member next.
  target_member_index_ = static_cast<std::size_t>(sender - known.begin());
  if (view_.has_value() && reply.view.epoch < view_->epoch) return true;
  if (pending_proposal_.has_value() &&
      reply.view.epoch > pending_proposal_->expected) {
    pending_proposal_.reset();
  }
  const Nanos lease_until = reply.lease ? LeaseUntil(*reply.lease) : 0;
  const bool news = !view_.has_value() || reply.view != *view_;
  // A primary needs every confirmation (rule 9 in primary_backup.h).
  const bool leads = replicator_->status().role == replication::Role::kLeader;
  if (!news && lease_until == 0 && !leads) return true;
  view_ = reply.view;
  host_->Step(replication::ConfigChanged{.view = std::move(reply.view),
                                         .lease_until = lease_until});
  return true;
}

void ConfigLink::FollowRedirect(NodeId leader) {
  const auto& known = options_.config_nodes;
  const auto it = std::find(known.begin(), known.end(), leader);
  if (it == known.end() || redirected_) return;
  redirected_ = true;
  target_member_index_ = static_cast<std::size_t>(it - known.begin());
  missed_heartbeats_ = 0;
  SendRequest();
}

Nanos ConfigLink::LeaseUntil(const LeaseGrant& lease) const {
  if (lease.incarnation != outbox_->incarnation()) return 0;
  if (lease.requested_at < lease_offset_ ||
      lease.requested_at - lease_offset_ > LeaseClock()) {
    return 0;
  }
  // Count the lease from when the request was sent, which is before the service
  // granted it (Gray, Cheriton 1989). Subtract twice the maximum clock drift,
  // because the clocks of both sides may drift.
  Nanos from = lease.requested_at - lease_offset_;
  if (WR_MUTANT(kLeaseFromReceipt)) from = LeaseClock();
  const Nanos margin = lease.duration / 1'000'000 * 2 *
                           options_.replication.primary_backup.drift_bound +
                       1;
  return from + lease.duration - margin;
}

}  // namespace wringer::replica

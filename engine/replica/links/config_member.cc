#include "engine/replica/links/config_member.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"

namespace wringer::replica {

using config_service::ConfigCommand;
using config_service::ConfigReply;
using config_service::ConfigRequest;
using config_service::LeaseGrant;
using replication::Role;
using wire::OpKind;
using wire::Outcome;

namespace {

// Before it grants a lease, the leader confirms by a strong read (a "round")
// that it still leads. While this many rounds are open, replicas get the view
// without a lease.
constexpr std::size_t kMaxPendingLeases = 64;

}  // namespace

ConfigMember::ConfigMember(const ReplicaOptions& options, env::Env* env,
                           Outbox* outbox, ReplicaObserver* observer,
                           const replication::Replicator* replicator,
                           const Applier* applier, ConfigMachine* machine,
                           SubmitFn submit)
    : options_(options),
      env_(env),
      outbox_(outbox),
      observer_(observer),
      replicator_(replicator),
      applier_(applier),
      machine_(machine),
      submit_(std::move(submit)),
      controller_(*options.config_group) {
  machine_->set_on_installed(
      [this](const ConfigCommand& command) { OnInstalled(command); });
}

void ConfigMember::Start() { OnTimer(0); }

void ConfigMember::OnTimer(std::uint64_t cookie) {
  if (stopped_) return;
  if (EnsureActiveLeader() && pending_command_seq_ == RequestSeq{0}) {
    const auto command = controller_.OnTick(env_->clock->Monotonic(), view());
    if (command) Propose(*command);
  }
  const Nanos period = options_.config_group->failover_after / 4;
  env_->fibers->ArmTimer(std::max<Nanos>(period, 1), this, cookie);
}

bool ConfigMember::IsLeader() const {
  const replication::Status& status = replicator_->status();
  return status.role == Role::kLeader &&
         applier_->applied().term == status.term;
}

bool ConfigMember::EnsureActiveLeader() {
  if (!IsLeader()) {
    active_term_ = Term{0};
    return false;
  }
  const Term term = replicator_->status().term;
  if (active_term_ == term) return true;
  WR_MARK(kConfigLeaderChanged);
  active_term_ = term;
  pending_command_seq_ = RequestSeq{0};
  pending_leases_.clear();
  controller_.Begin(env_->clock->Monotonic(), /*successor=*/true);
  return true;
}

bool ConfigMember::OnRequest(NodeId from, Incarnation incarnation, Slice body) {
  ConfigRequest request;
  if (!config_service::DecodeConfigRequest(body, &request).ok()) return false;
  if (request.from != from) return false;
  if (!config_service::Contains(view().members, from)) return true;
  if (!EnsureActiveLeader()) {
    const NodeId leader = replicator_->status().leader;
    if (leader != kNoNode && leader != options_.replication.self) {
      Reply(from, {.view = {}, .leader = leader});
    }
    return true;
  }
  const Nanos now = env_->clock->Monotonic();
  const auto command = controller_.OnRequest(now, request, view());
  const bool idle = pending_command_seq_ == RequestSeq{0};
  if (command && idle) {
    Propose(*command);
    return true;  // the new view will be the response
  }
  if (idle && pending_leases_.size() < kMaxPendingLeases &&
      controller_.GrantLease(now, request, view())) {
    ConfirmLeadership(
        {from, LeaseGrant{incarnation, *request.lease_requested_at,
                          controller_.lease()}});
    return true;
  }
  Reply(from, {.view = view()});
  return true;
}

bool ConfigMember::Appoint(NodeId primary, std::vector<NodeId> in_sync) {
  if (stopped_ || !EnsureActiveLeader()) return false;
  return controller_.Appoint(view(), primary, std::move(in_sync));
}

wire::ClientRequest ConfigMember::MakeInternalRequest(OpKind kind) {
  ++seq_;
  wire::ClientRequest request;
  request.command.seq = seq_;
  request.command.kind = kind;
  request.command.key = kViewKey;
  // The default level waits for a sync only if the WAL's sync policy does.
  request.write_level = replicator_->capabilities().default_write_level;
  request.read_level = {wire::ReadLevelKind::kStrong, 0};
  return request;
}

void ConfigMember::Propose(const ConfigCommand& command) {
  wire::ClientRequest request = MakeInternalRequest(OpKind::kPut);
  pending_command_seq_ = seq_;
  std::string payload;
  config_service::EncodeConfigCommand(command, &payload);
  submit_(std::move(request), payload);
}

void ConfigMember::ConfirmLeadership(const PendingLease& asked) {
  wire::ClientRequest request = MakeInternalRequest(OpKind::kGet);
  pending_leases_.emplace(seq_, asked);
  submit_(std::move(request), Slice());
}

void ConfigMember::OnResponse(const wire::ClientReply& reply) {
  if (stopped_) return;
  if (reply.seq == pending_command_seq_) {
    pending_command_seq_ = RequestSeq{0};
    // A command that failed may still take effect. So reset the judge, as in a
    // new term. The judge then waits before its next decision.
    if (reply.outcome != Outcome::kOk) active_term_ = Term{0};
    return;
  }
  const auto it = pending_leases_.find(reply.seq);
  if (it == pending_leases_.end()) return;
  const PendingLease asked = it->second;
  pending_leases_.erase(it);
  if (reply.outcome != Outcome::kOk || !EnsureActiveLeader()) return;
  ConfigReply response{.view = view()};
  const bool holds =
      options_.config_group->shared_leases
          ? config_service::Contains(view().in_sync, asked.replica)
          : view().primary == asked.replica;
  if (holds) response.lease = asked.grant;
  Reply(asked.replica, response);
}

void ConfigMember::OnInstalled(const ConfigCommand& command) {
  observer_->OnViewInstalled({.node = options_.replication.self,
                              .incarnation = outbox_->incarnation(),
                              .view = &view()});
  if (stopped_ || active_term_ == Term{0} || !IsLeader()) return;
  controller_.OnInstalled(env_->clock->Monotonic(), command);
  if (env_->trace->enabled(env::Component::kMembership)) {
    env_->trace->Log(env::Component::kMembership, "config.view",
                     absl::StrCat("epoch ", view().epoch.value(), " to ",
                                  NodeName(view().primary), ", ",
                                  view().in_sync.size(), " in sync"));
  }
  for (const NodeId node : view().members) Reply(node, {.view = view()});
}

void ConfigMember::Reply(NodeId to, const ConfigReply& reply) {
  body_.clear();
  config_service::EncodeConfigReply(reply, &body_);
  // Models that use a config service keep all data in one group.
  outbox_->SendTo(kFirstDataGroup, to, wire::FrameKind::kConfigReply, body_);
}

}  // namespace wringer::replica

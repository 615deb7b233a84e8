#include "engine/config_service/failover_controller.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"

namespace wringer::config_service {

using failure_detector::PhiEstimator;

FailoverController::FailoverController(const ConfigServiceOptions& options)
    : options_(options), primary_heartbeats_(options.heartbeat) {
  WR_CHECK(Contains(options.members, options.first_primary));
  for (NodeId node : options.members) {
    members_.emplace(node, options.heartbeat);
  }
}

void FailoverController::Begin(Nanos now, bool successor) {
  for (auto& [node, member] : members_) member = Member(options_.heartbeat);
  primary_heartbeats_ = PhiEstimator(options_.heartbeat);
  requested_appointment_.reset();
  started_at_ = now;
  primary_seen_at_ = -1;
  leased_until_ = -1;
  pending_in_sync_until_ = -1;
  // The service has a new leader, which does not know the leases that the
  // former one granted. To be safe, assume that one was granted just now.
  if (successor && options_.lease > 0 && !WR_MUTANT(kConfigForgetsLease)) {
    leased_until_ = now + options_.lease;
  }
}

std::optional<ConfigCommand> FailoverController::OnRequest(
    Nanos now, const ConfigRequest& request, const View& view) {
  if (started_at_ < 0) started_at_ = now;
  if (!members_.contains(request.from)) return std::nullopt;
  RecordRequest(now, request, view);
  if (!request.proposal || request.from != view.primary) return std::nullopt;
  if (IsViewOutdated(view)) return std::nullopt;
  // Only the current primary may change its in-sync set, and it cannot appoint
  // another primary this way.
  const View& asked = request.proposal->view;
  if (asked.primary != view.primary || asked.members != view.members) {
    return std::nullopt;
  }
  ConfigCommand command{ConfigCommand::Kind::kInSync,
                        request.proposal->expected, view.primary,
                        asked.in_sync};
  command.primary_log_end = request.durable_position;
  if (CheckCommand(command, view) != ConfigResult::kInstalled)
    return std::nullopt;
  if (LeaseForbids(now, view, view.primary, asked.in_sync)) return std::nullopt;
  return command;
}

bool FailoverController::LeaseForbids(Nanos now, const View& view,
                                      NodeId primary,
                                      const std::vector<NodeId>& in_sync) {
  bool forbids = primary != view.primary && now < leased_until_;
  if (options_.shared_leases) {
    forbids =
        std::any_of(view.in_sync.begin(), view.in_sync.end(), [&](NodeId node) {
          const Nanos until =
              std::max(members_.at(node).leased_until, leased_until_);
          return !Contains(in_sync, node) && now < until;
        });
    if (forbids) {
      pending_in_sync_ = in_sync;
      // The leaving members must get no new lease before the change is tried
      // again. The next try may come later than `2 * lease`, so withhold their
      // leases for at least `failover_after`.
      pending_in_sync_until_ =
          now + std::max(2 * options_.lease, options_.failover_after);
    }
  }
  if (forbids) WR_MARK(kConfigWaitsForLease);
  return forbids;
}

void FailoverController::RecordRequest(Nanos now, const ConfigRequest& request,
                                       const View& view) {
  Member& member = members_.at(request.from);
  member.arrivals.OnArrival(now);
  member.heard_at = now;
  member.known_epoch = request.known_epoch;
  member.stored_epoch = request.stored_epoch;
  member.acts_as_primary = request.acts_as_primary;
  member.reports_lost_data = request.lost_data;
  if (request.durable_position < member.durable_position) {
    member.has_lost_entries = true;
    member.position_before_loss =
        std::max(member.position_before_loss, member.durable_position);
  } else if (member.has_lost_entries &&
             request.durable_position >= member.position_before_loss) {
    member.has_lost_entries = false;
  }
  member.durable_position = request.durable_position;
  if (request.from == view.primary && request.acts_as_primary &&
      request.known_epoch == view.epoch) {
    primary_heartbeats_.OnArrival(now);
    primary_seen_at_ = now;
    epoch_started_ = true;
    unstarted_epochs_ = 0;
  }
}

std::optional<ConfigCommand> FailoverController::OnTick(Nanos now,
                                                        const View& view) {
  if (started_at_ < 0) started_at_ = now;
  if (requested_appointment_)
    return Propose(now, requested_appointment_->primary,
                   requested_appointment_->in_sync, view);
  if (!options_.automatic_failover) return std::nullopt;
  // Shortly after its start, the service cannot know yet who is silent.
  if (now - started_at_ < options_.failover_after) return std::nullopt;
  const bool sealed = view.primary == kNoNode;
  if (!sealed && !IsPrimarySilent(now)) return std::nullopt;
  if (IsViewOutdated(view) || view.in_sync.empty())
    return NextRestoreStep(now, view);
  NodeId candidate = ChooseCandidate(now, view, sealed);
  if (candidate == kNoNode && options_.acks_before_sync) {
    candidate = LastResortCandidate(now, view, sealed);
  }
  if (candidate == kNoNode) return std::nullopt;
  if (NeedsCountRule() && !sealed && !PrimaryHasResigned(now, view)) {
    WR_MARK(kConfigSeals);
    ConfigCommand seal{ConfigCommand::Kind::kSeal, view.epoch, kNoNode,
                       view.in_sync};
    seal.epoch_floor = HighestUnknownEpoch(view);
    return seal;
  }
  return Propose(now, candidate, {}, view);
}

bool FailoverController::Appoint(const View& view, NodeId primary,
                                 std::vector<NodeId> in_sync) {
  const std::vector<NodeId> set =
      in_sync.empty() ? std::vector{primary} : in_sync;
  const ConfigCommand command{ConfigCommand::Kind::kAppoint, view.epoch,
                              primary, set};
  if (CheckCommand(command, view) != ConfigResult::kInstalled) return false;
  // A member without its data never leads, and no other would be in sync.
  const auto member = members_.find(primary);
  if (view.in_sync.empty() && member != members_.end() &&
      member->second.reports_lost_data) {
    return false;
  }
  requested_appointment_ = Appointment{primary, std::move(in_sync)};
  return true;
}

std::optional<ConfigCommand> FailoverController::Propose(
    Nanos now, NodeId primary, std::vector<NodeId> in_sync, const View& view) {
  if (in_sync.empty() && IsViewOutdated(view)) in_sync = {primary};
  // Silent members leave the in-sync set with this change, so that the new
  // epoch can acknowledge writes. They rejoin once they have caught up.
  if (in_sync.empty()) {
    for (NodeId node : view.members) {
      const bool stored_epoch =
          node == primary ||
          (Contains(view.in_sync, node) && MayLead(node, now));
      if (stored_epoch) in_sync.push_back(node);
    }
  }
  if (LeaseForbids(now, view, primary, in_sync)) return std::nullopt;
  requested_appointment_.reset();
  ConfigCommand command{ConfigCommand::Kind::kAppoint, view.epoch, primary,
                        std::move(in_sync)};
  command.epoch_floor = HighestUnknownEpoch(view);
  command.primary_log_end = members_.at(primary).durable_position;
  if (CheckCommand(command, view) != ConfigResult::kInstalled)
    return std::nullopt;
  return command;
}

bool FailoverController::GrantLease(Nanos now, const ConfigRequest& request,
                                    const View& view) {
  // An operator has chosen another primary, which must wait until this lease
  // expires. So do not renew the lease.
  if (requested_appointment_ && !options_.shared_leases &&
      requested_appointment_->primary != view.primary) {
    return false;
  }
  const bool leads = request.acts_as_primary && request.from == view.primary;
  const bool member = options_.shared_leases && !request.lost_data &&
                      Contains(view.in_sync, request.from) &&
                      (now >= pending_in_sync_until_ ||
                       Contains(pending_in_sync_, request.from));
  const bool may = options_.lease > 0 &&
                   request.lease_requested_at.has_value() &&
                   (options_.shared_leases ? member : leads) &&
                   request.known_epoch == view.epoch && !IsViewOutdated(view);
  if (!may) return false;
  Nanos& until = options_.shared_leases ? members_.at(request.from).leased_until
                                        : leased_until_;
  until = std::max(until, now + options_.lease);
  return true;
}

void FailoverController::OnInstalled(Nanos now, const ConfigCommand& command) {
  pending_in_sync_until_ = -1;
  if (command.kind != ConfigCommand::Kind::kAppoint) return;
  WR_MARK(kConfigAppointed);
  // Give the new primary the full time to send its first heartbeat.
  primary_seen_at_ = now;
  if (!epoch_started_) ++unstarted_epochs_;
  epoch_started_ = false;
  primary_heartbeats_ = PhiEstimator(options_.heartbeat);
  primary_heartbeats_.OnArrival(now);
}

Epoch FailoverController::HighestUnknownEpoch(const View& view) const {
  Epoch taken{0};
  for (const auto& [node, member] : members_) {
    if (member.stored_epoch > view.epoch)
      taken = std::max(taken, member.stored_epoch);
  }
  return taken;
}

bool FailoverController::IsViewOutdated(const View& view) const {
  // Epochs come in ranges of kEpochsPerRound. The service grants the first half
  // of a range; a replica that an operator promotes uses the second half. So if
  // a member has a newer epoch from a first half, the service granted it and
  // then forgot it: the service was restored from an old copy.
  constexpr std::uint64_t kRound = replication::kEpochsPerRound;
  return std::any_of(members_.begin(), members_.end(), [&](const auto& one) {
    const Epoch stored_epoch = one.second.stored_epoch;
    return stored_epoch > view.epoch &&
           stored_epoch.value() % kRound < kRound / 2;
  });
}

std::optional<ConfigCommand> FailoverController::NextRestoreStep(
    Nanos now, const View& view) {
  NodeId best = members_.begin()->first;
  bool fenced = true;
  for (const auto& [node, member] : members_) {
    if (IsSilent(now, member.heard_at, member.arrivals)) return std::nullopt;
    fenced &= member.stored_epoch >= view.epoch;
    const auto& longest = members_.at(best).durable_position;
    if (member.durable_position > longest ||
        (member.durable_position == longest && !MayLead(best, now))) {
      best = node;
    }
  }
  const bool last_resort =
      options_.acks_before_sync && !members_.at(best).reports_lost_data;
  if (!MayLead(best, now) && !last_resort) return std::nullopt;
  if (!IsViewOutdated(view))
    return fenced ? Propose(now, best, {}, view) : std::nullopt;
  if (LeaseForbids(now, view, kNoNode, {})) return std::nullopt;
  WR_MARK(kConfigSeals);
  ConfigCommand seal{ConfigCommand::Kind::kSeal, view.epoch, kNoNode, {}};
  seal.epoch_floor = HighestUnknownEpoch(view);
  return seal;
}

bool FailoverController::IsSilent(Nanos now, Nanos heard_at,
                                  const PhiEstimator& arrivals) const {
  if (heard_at < 0) return true;
  if (options_.phi > 0)
    return arrivals.Phi(now) >= options_.phi * failure_detector::kPhiUnit;
  return now - heard_at >= options_.failover_after;
}

bool FailoverController::IsPrimarySilent(Nanos now) const {
  // If the network delay is longer than failover_after, no primary could ever
  // begin its epoch in time. So each newly appointed primary gets twice the
  // time of the previous one that failed to begin, up to a limit.
  constexpr int kMaxDoublings = 6;
  const Nanos grace = options_.failover_after
                      << std::min(unstarted_epochs_, kMaxDoublings);
  if (!epoch_started_ && unstarted_epochs_ > 0 &&
      now - primary_seen_at_ < grace)
    return false;
  return IsSilent(now, primary_seen_at_, primary_heartbeats_);
}

bool FailoverController::MayLead(NodeId node, Nanos now) const {
  const Member& member = members_.at(node);
  return !IsSilent(now, member.heard_at, member.arrivals) &&
         !member.has_lost_entries && !member.reports_lost_data;
}

bool FailoverController::PrimaryHasResigned(Nanos now, const View& view) const {
  if (view.primary == kNoNode || !MayLead(view.primary, now)) return false;
  const Member& primary = members_.at(view.primary);
  return primary.known_epoch == view.epoch && !primary.acts_as_primary;
}

NodeId FailoverController::ChooseCandidate(Nanos now, const View& view,
                                           bool fenced) const {
  NodeId best = kNoNode;
  std::size_t heard = 0;
  for (NodeId node : view.in_sync) {
    const Member& member = members_.at(node);
    const bool open = fenced && member.stored_epoch < view.epoch &&
                      !WR_PLANTED(kPbAppointsBeforeFence);
    if (!MayLead(node, now) || open) continue;
    ++heard;
    const bool longer =
        best != kNoNode &&
        member.durable_position > members_.at(best).durable_position;
    if (best == kNoNode || (longer && !WR_MUTANT(kConfigAppointsLagging))) {
      best = node;
    }
  }
  if (best == kNoNode || !NeedsCountRule()) return best;
  if (members_.at(best).durable_position < view.min_primary_log) return kNoNode;
  // The primary has stopped and holds every acknowledged write. The log of
  // `best` is at least as long, so no more reports are needed.
  if (PrimaryHasResigned(now, view)) return best;
  const std::size_t members = view.in_sync.size();
  const std::size_t needed = members > options_.required_backup_acks + 1
                                 ? members - options_.required_backup_acks
                                 : 1;
  return heard >= needed ? best : kNoNode;
}

NodeId FailoverController::LastResortCandidate(Nanos now, const View& view,
                                               bool fenced) const {
  NodeId best = kNoNode;
  for (NodeId node : view.in_sync) {
    const Member& member = members_.at(node);
    if (IsSilent(now, member.heard_at, member.arrivals)) return kNoNode;
    if (member.reports_lost_data) continue;
    // Wait until this member has stored the new epoch, which has no primary.
    // Until then, it may accept entries from the old primary.
    if (fenced && member.stored_epoch < view.epoch) return kNoNode;
    if (best == kNoNode ||
        member.durable_position > members_.at(best).durable_position) {
      best = node;
    }
  }
  if (best != kNoNode) WR_MARK(kConfigLastResort);
  return best;
}

}  // namespace wringer::config_service

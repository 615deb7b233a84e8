// Membership changes and leadership transfer. The numbered rules are in raft.h.
#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "engine/base/marks.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {

using wire::Outcome;

namespace {

std::vector<NodeId> Sorted(std::vector<NodeId> nodes) {
  std::sort(nodes.begin(), nodes.end());
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

std::vector<NodeId> Without(const std::vector<NodeId>& nodes, NodeId node) {
  std::vector<NodeId> out;
  std::remove_copy(nodes.begin(), nodes.end(), std::back_inserter(out), node);
  return out;
}

std::vector<NodeId> With(const std::vector<NodeId>& nodes, NodeId node) {
  std::vector<NodeId> out = nodes;
  out.push_back(node);
  return Sorted(std::move(out));
}

// Rule 8: removes one voter that is leaving the group, if enough voters remain
// for the group's intended size.
void RemoveReplaced(Membership* next) {
  std::vector<NodeId>& voters = next->voters.incoming;
  const std::size_t wanted =
      voters.size() - next->leaving.size() + next->demoted.size();
  if (next->leaving.empty() || voters.size() <= wanted) return;
  voters = Without(voters, next->leaving.front());
  next->leaving.erase(next->leaving.begin());
}

std::size_t CountDifferences(const std::vector<NodeId>& a,
                             const std::vector<NodeId>& b) {
  std::vector<NodeId> different;
  std::set_symmetric_difference(a.begin(), a.end(), b.begin(), b.end(),
                                std::back_inserter(different));
  return different.size();
}

}  // namespace

Slice Raft::ChangeRefusalReason() const {
  const bool in_term =
      CommittedInTerm() || (leads() && WR_MUTANT(kRaftChangeBeforeTermCommit));
  if (!in_term) return "has committed nothing in its term yet";
  const bool settled = membership_log_.current_index() <= commit_index_;
  if (!settled || voters().joint() || change_ticket_ != Ticket{0}) {
    return "has not committed the change before this one yet";
  }
  if (transfer_to_ != kNoNode) return "is handing its leadership over";
  return "";
}

Membership Raft::RequestedMembership(const ChangeMembers& change) const {
  const Membership& now = membership_log_.current();
  const std::vector<NodeId> learners = Sorted(change.learners);
  std::vector<NodeId> leaving;
  for (const NodeId node : now.voters.incoming) {
    const bool stays =
        Contains(change.voters, node) || Contains(learners, node);
    if (!stays) leaving.push_back(node);
  }
  bool replaces = !now.leaving.empty();
  Membership next;
  for (NodeId node : Sorted(change.voters)) {
    const auto demoted = now.demoted.find(node);
    const auto progress = progress_.find(node);
    // Rule 7: a demoted node votes again only when it has caught up. An
    // operator cannot force that.
    if (demoted != now.demoted.end()) {
      next.learners.push_back(node);
      next.demoted.insert(*demoted);
      continue;
    }
    // A new member without data also stays a learner until it has caught up. As
    // a voter it would raise the size of the majority, but its responses would
    // not count yet (scenarios/regressions/empty-node-gets-a-vote.toml).
    const bool empty =
        progress != progress_.end() && progress->second.lost_data;
    const bool behind = !leaving.empty() && HasResponded(node) &&
                        progress->second.match < commit_index_;
    if ((empty || behind) && !now.voters.Includes(node)) {
      replaces = true;
      next.learners.push_back(node);
      next.demoted.emplace(node, progress->second.loss_id);
      continue;
    }
    next.voters.incoming.push_back(node);
  }
  if (replaces && !next.demoted.empty()) {
    for (const NodeId node : leaving) {
      next.voters.incoming = With(next.voters.incoming, node);
    }
    next.leaving = std::move(leaving);
  }
  for (NodeId node : learners) {
    const bool votes = Contains(next.voters.incoming, node);
    if (!votes) next.learners = With(next.learners, node);
  }
  return next;
}

bool Raft::HasResponded(NodeId node) const {
  const auto progress = progress_.find(node);
  return progress != progress_.end() && progress->second.responded;
}

void Raft::OnChangeMembers(const ChangeMembers& change, Ready& ready) {
  if (!leads()) {
    status_.refusal_reason = "does not lead";
    Refuse(change.ticket, Outcome::kNotLeader, ready);
    return;
  }
  Membership next = RequestedMembership(change);
  const std::size_t differing =
      CountDifferences(voters().incoming, next.voters.incoming);
  status_.refusal_reason = ChangeRefusalReason();
  if (next.voters.incoming.empty()) {
    status_.refusal_reason = "needs at least one voter";
  } else if (next == membership_log_.current()) {
    status_.refusal_reason = "has these members already";
  } else if (differing > 1 && !raft_options_.joint_membership) {
    status_.refusal_reason =
        "changes one voter at a time without joint_membership";
  } else if (change.require_voter_response &&
             !std::all_of(next.voters.incoming.begin(),
                          next.voters.incoming.end(), [this](NodeId node) {
                            return voters().Includes(node) ||
                                   HasResponded(node);
                          })) {
    status_.refusal_reason = "has not heard from a new voter yet";
  }
  if (!status_.refusal_reason.empty()) {
    Refuse(change.ticket, Outcome::kUnavailable, ready);
    return;
  }
  change_ticket_ = change.ticket;
  if (differing > 1) next.voters.outgoing = voters().incoming;
  ProposeMembership(std::move(next), ready);
}

void Raft::ProposeMembership(Membership next, Ready& ready) {
  std::string payload;
  EncodeMembership(next, &payload);
  AppendEntry(EntryKind::kConfig, payload, ready);
  membership_log_.Append(log_.last().index, std::move(next));
  WR_MARK(kRaftMembershipChange);
  OnMembershipChanged(ready);
  BroadcastAppend(ready);
}

void Raft::OnMembershipChanged(Ready& ready) {
  ClearLossOnceDemoted(ready);
  const Membership& now = membership_log_.current();
  if (!leads()) {
    const bool learner = Contains(now.learners, options_.self);
    if (status_.role == Role::kFollower && learner) {
      status_.role = Role::kLearner;
    } else if (status_.role == Role::kLearner && !learner) {
      status_.role = Role::kFollower;
    }
    return;
  }
  const std::vector<NodeId> all = now.All();
  for (NodeId node : all) {
    if (node == options_.self || progress_.contains(node)) continue;
    progress_[node].next = log_.last().index.next();
    progress_[node].recently_active = true;
  }
  std::erase_if(progress_,
                [&](const auto& item) { return !Contains(all, item.first); });
}

// Rule 7: a node that has lost its disk (`loss_`) asks to be demoted to a
// learner. Clears `loss_` once this demotion is committed. From then on the
// membership in the log decides when the node may vote. An uncommitted demotion
// does not count: a leader of a later term may know neither the demotion nor
// the entries that this node had acknowledged before it lost its disk
// (scenarios/regressions/demotion-not-committed.toml).
void Raft::ClearLossOnceDemoted(Ready& ready) {
  if (!loss_.happened()) return;
  for (const auto& [index, membership] : membership_log_.changes()) {
    // Rule 5: a change begins only after the previous one is committed. So all
    // changes before the newest one are committed.
    const bool committed =
        index <= commit_index_ || index < membership_log_.current_index();
    if (!committed || index > durable_index_) return;
    const auto mine = membership.demoted.find(options_.self);
    const bool demoted =
        mine != membership.demoted.end() && mine->second == loss_.Encode();
    const bool believes = WR_MUTANT(kRaftReusedIdReplays) &&
                          index > LogIndex{0} &&
                          membership.voters.Includes(options_.self);
    if (!demoted && !believes) continue;
    loss_ = {};
    PersistMeta(ready);
    return;
  }
}

void Raft::OnMembershipCommitted(Ready& ready) {
  if (!leads() || membership_log_.current_index() > commit_index_) return;
  const Membership& now = membership_log_.current();
  if (now.voters.joint()) {
    // The joint configuration is committed: leave it (dissertation, 4.3).
    Membership next = now;
    next.voters.outgoing.clear();
    ProposeMembership(std::move(next), ready);
    return;
  }
  if (change_ticket_ != Ticket{0}) {
    Refuse(change_ticket_, Outcome::kOk, ready);
    change_ticket_ = Ticket{0};
  }
  if (!now.voters.Includes(options_.self)) {
    ReplyToCommittedWrites(ready);
    // This leader was removed; the remaining members elect a new one.
    BecomeFollower(term_, kNoNode, ready);
  }
}

void Raft::AdvanceMembership(Ready& ready) {
  if (!ChangeRefusalReason().empty()) return;
  const Membership& now = membership_log_.current();
  if (!now.leaving.empty()) {
    Membership next = now;
    RemoveReplaced(&next);
    if (next != now) return ProposeMembership(std::move(next), ready);
  }
  for (const auto& [node, progress] : progress_) {
    if (progress.lost_data && IsVoteRestored(node, progress)) continue;
    // A member that reports the loss of its disk is demoted. `demoted` keeps
    // the number that identifies this loss. A demoted member that has caught up
    // becomes a voter again.
    const auto demoted = now.demoted.find(node);
    const bool as_another_life =
        demoted != now.demoted.end() && demoted->second != progress.loss_id;
    const bool votes =
        Contains(now.voters.incoming, node) && now.voters.incoming.size() > 1;
    if (progress.lost_data && (votes || as_another_life)) {
      WR_MARK(kRaftDemoted);
      Membership next = now;
      next.voters.incoming = Without(now.voters.incoming, node);
      next.leaving = Without(now.leaving, node);
      if (next.leaving == now.leaving) {
        next.learners = With(now.learners, node);
        next.demoted[node] = progress.loss_id;
      }
      ProposeMembership(std::move(next), ready);
      return;
    }
    // Under load a witness never has the newest committed entry, because it
    // gets entries last.
    const bool has_log =
        node == witness_ ? IsKeepingUp(progress) &&
                               progress.match >= membership_log_.current_index()
                         : progress.match >= commit_index_;
    const bool caught_up = !progress.lost_data && has_log;
    if (demoted != now.demoted.end() && caught_up) {
      WR_MARK(kRaftPromoted);
      Membership next = now;
      next.voters.incoming = With(now.voters.incoming, node);
      next.learners = Without(now.learners, node);
      next.demoted.erase(node);
      if (raft_options_.joint_membership) RemoveReplaced(&next);
      if (CountDifferences(now.voters.incoming, next.voters.incoming) > 1) {
        next.voters.outgoing = now.voters.incoming;
      }
      ProposeMembership(std::move(next), ready);
      return;
    }
  }
}

void Raft::OnTransfer(const TransferLeadership& transfer, Ready& ready) {
  status_.refusal_reason = "";
  if (!leads()) status_.refusal_reason = "does not lead";
  if (transfer_to_ != kNoNode) {
    status_.refusal_reason = "is handing its leadership over";
  }
  if (!status_.refusal_reason.empty()) return;
  NodeId best = transfer.to;
  if (best == kNoNode) {
    for (const auto& [node, progress] : progress_) {
      // If two logs are equal, take the node that answered most recently.
      const bool better = best == kNoNode ||
                          std::tie(progress.match, progress.acked_read_round) >
                              std::tie(progress_.at(best).match,
                                       progress_.at(best).acked_read_round);
      if (voters().Includes(node) && node != witness_ && better) best = node;
    }
  }
  if (best == options_.self) {
    status_.refusal_reason = "leads already";
    return;
  }
  if (!progress_.contains(best) || !voters().Includes(best) ||
      best == witness_) {
    status_.refusal_reason = "hands over to voters with data only";
    return;
  }
  WR_MARK(kRaftTransfer);
  // From here on serve no lease reads and accept no writes, because the next
  // leader may be elected at any time.
  transfer_to_ = best;
  if (!WR_MUTANT(kRaftTransferKeepsLease)) lease_until_ = 0;
  ArmTimer(kTransfer, raft_options_.election.high, ready);
  ContinueTransfer(ready);
}

void Raft::ContinueTransfer(Ready& ready) {
  if (transfer_to_ == kNoNode) return;
  const auto it = progress_.find(transfer_to_);
  if (it == progress_.end() || it->second.match < log_.last().index) return;
  Send(transfer_to_, {term_, TimeoutNow{}}, MetaPromise(), ready);
  transfer_term_ = term_;
  if (!WR_MUTANT(kRaftTransferKeepsLease)) lease_until_ = 0;
}

}  // namespace wringer::replication::raft

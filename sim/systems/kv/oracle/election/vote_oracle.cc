#include "sim/systems/kv/oracle/election/vote_oracle.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

// Votes are counted soon after they are given, so old ones can be dropped.
constexpr std::size_t kVotesKept = 16;

}  // namespace

void VoteOracle::OnRoleChanged(const replica::RoleChanged& role) {
  if (role.role == replication::Role::kLeader) new_leader_ = role.node;
}

void VoteOracle::Check(NodeId node, const replication::Status* status) {
  if (status == nullptr) {
    new_leader_.reset();
    return;
  }
  Voter& voter = voters_[node];
  if (voter.term != status->term || voter.candidate != status->voted_for) {
    RecordVote(node, *status);
  }
  if (voter.has_unsynced_vote) NoteDurable(probe_->DurableMetaOf(node), &voter);
  if (new_leader_ == node) CheckElected(node, *status);
  new_leader_.reset();
}

void VoteOracle::RecordVote(NodeId node, const replication::Status& status) {
  Voter& voter = voters_[node];
  voter.term = status.term;
  voter.candidate = status.voted_for;
  if (status.voted_for == kNoNode) return;
  for (const Vote& vote : voter.votes) {
    if (vote.term != status.term || !vote.binding) continue;
    // This is not a new vote: the node has read it from disk at a boot.
    if (vote.candidate == status.voted_for) return;
    findings_->Add(
        node, "election",
        absl::StrCat("voted for ", NodeName(status.voted_for), " in term ",
                     status.term.value(), " after already voting for ",
                     NodeName(vote.candidate)));
  }
  if (voter.votes.size() == kVotesKept) voter.votes.erase(voter.votes.begin());
  voter.votes.push_back({status.term, status.voted_for,
                         probe_->ElectionOf(node).hard_state_version});
  voter.has_unsynced_vote = true;
}

void VoteOracle::NoteDurable(MetaVersion durable, Voter* voter) {
  voter->has_unsynced_vote = false;
  for (Vote& vote : voter->votes) {
    vote.durable |= durable >= vote.version;
    voter->has_unsynced_vote |= !vote.durable;
  }
}

void VoteOracle::CheckElected(NodeId leader,
                              const replication::Status& status) {
  ++check_count_;
  findings_->MarkChecked(Rule::kElection);
  for (const auto* set : {&status.voters, &status.voters_next}) {
    if (set->empty()) continue;
    const auto votes = absl::c_count_if(
        *set, [&](NodeId node) { return VotedFor(node, status.term, leader); });
    const std::size_t majority = set->size() / 2 + 1;
    if (static_cast<std::size_t>(votes) >= majority) continue;
    findings_->Add(
        leader, "election",
        absl::StrCat("won term ", status.term.value(), " with only ", votes,
                     " of ", set->size(), " votes persisted"));
  }
}

bool VoteOracle::VotedFor(NodeId voter, Term term, NodeId candidate) {
  const std::vector<Vote>& votes = voters_[voter].votes;
  return absl::c_any_of(votes, [&](const Vote& vote) {
    return vote.durable && vote.term == term && vote.candidate == candidate;
  });
}

void VoteOracle::ReleaseVotes(NodeId node) {
  for (Vote& vote : voters_[node].votes) vote.binding = false;
}

// Forgets the votes that were not durable, because a node must not send a vote
// before it is durable.
void VoteOracle::OnDeath(const NodeCrashEvent& death) {
  Voter& voter = voters_[death.node];
  std::erase_if(voter.votes, [](const Vote& vote) { return !vote.durable; });
  voter.term = Term();
  voter.candidate = kNoNode;
  voter.has_unsynced_vote = false;
  if (death.disk_wiped) ReleaseVotes(death.node);
}

}  // namespace wringer::sim

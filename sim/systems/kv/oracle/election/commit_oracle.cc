#include "sim/systems/kv/oracle/election/commit_oracle.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {
namespace {

// CheckCompetingCandidates tries all subsets of the voters, so it is limited to
// small groups.
constexpr std::size_t kMaxNodesForPairCheck = 10;

// Returns a predicate that tells whether bit i of `set` is set.
auto InBitmask(std::uint64_t set) {
  return [set](std::size_t i) { return ((set >> i) & 1) != 0; };
}

bool SameVoters(const replication::Status& a, const replication::Status& b) {
  return a.voters == b.voters && a.voters_next == b.voters_next;
}

// A position covered by a snapshot counts as held.
bool LogContains(const replication::LogView& log, const LogPosition& position) {
  return position.index <= log.base().index || log.Contains(position);
}

}  // namespace

void CommitOracle::AfterEvent(NodeId node, const replication::Status* status) {
  if (!enabled_) return;
  if (status != nullptr && status->commit > committed_.index) {
    const replication::LogView& log = *probe_->ElectionOf(node).log;
    const Term term = log.TermAt(status->commit);
    if (term >= min_checked_term_) {
      committed_ = {term, status->commit};
      committed_by_ = node;
      needs_check_ = true;
    }
  } else if (status != nullptr && CommitWasLost(node, *status)) {
    committed_ = {status->term, status->commit};
    committed_by_ = node;
  }
  if (needs_check_ && committed_ != LogPosition()) Check();
  needs_check_ = false;
}

// If a damaged disk lost entries and its node could not notice (a "silent
// loss"), a leader may have been elected without the last committed entry. Once
// this leader has committed an entry of its own term, the old entry is lost
// forever.
bool CommitOracle::CommitWasLost(NodeId node,
                                 const replication::Status& status) const {
  if (status.term <= committed_.term || status.commit >= committed_.index) {
    return false;
  }
  if (!SilentLossReachedCommit()) return false;
  const replication::LogView& log = *probe_->ElectionOf(node).log;
  return log.TermAt(status.commit) == status.term;
}

// True if a node may have silently lost the last committed entry. A leader of a
// later term may then lack that entry, and may have replaced it on other nodes.
bool CommitOracle::SilentLossReachedCommit() const {
  return absl::c_any_of(nodes_, [this](NodeId one) {
    return silent_losses_->LogEndBeforeLoss(one) >= committed_;
  });
}

void CommitOracle::Check() {
  ++check_count_;
  findings_->MarkChecked(Rule::kCommit);
  findings_->MarkChecked(Rule::kQuorum);
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    voter_states_[i] = {probe_->StatusOf(nodes_[i]),
                        probe_->ElectionOf(nodes_[i])};
  }
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const VoterState& candidate = voter_states_[i];
    if (candidate.status == nullptr || !candidate.election.may_lead) continue;
    const replication::LogView& log = *candidate.election.log;
    if (LogContains(log, committed_)) continue;
    if (log.last().term > committed_.term && SilentLossReachedCommit())
      continue;
    const NodeId node = nodes_[i];
    const auto votes = [&](std::size_t voter) {
      return VotesFor(voter, i) && !LostCommittedEntry(voter) &&
             log.last() >= silent_losses_->LogEndBeforeLoss(nodes_[voter]);
    };
    if (!IsMajority(*candidate.status, votes)) continue;
    findings_->Add(
        node, "commit",
        absl::StrCat(
            "could be elected by ", VoterNames(votes),
            log.last().index == LogIndex()
                ? ", although its log is empty"
                : ", although its log ends at " + PositionText(log.last()),
            " and lacks ", PositionText(committed_), ", which ",
            NodeName(committed_by_), " committed"),
        committed_.index);
  }
  CheckCompetingCandidates();
}

void CommitOracle::CheckCompetingCandidates() {
  if (nodes_.size() > kMaxNodesForPairCheck || AgreeOnVoters()) return;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    for (std::size_t j = i + 1; j < nodes_.size(); ++j) {
      const std::optional<VoteSplit> votes = FindVotesElectingBoth(i, j);
      if (!votes) continue;
      findings_->Add(
          nodes_[i], "quorum",
          absl::StrCat("could be elected by ",
                       VoterNames(InBitmask(votes->first_voters)), ", while ",
                       NodeName(nodes_[j]), " could be elected by ",
                       VoterNames(InBitmask(votes->second_voters)),
                       " in the same term"));
    }
  }
}

// If all nodes know the same voters, any two majorities overlap.
bool CommitOracle::AgreeOnVoters() const {
  const replication::Status* first = nullptr;
  for (const VoterState& elector : voter_states_) {
    const replication::Status* const status = elector.status;
    if (status == nullptr) continue;
    if (first == nullptr) first = status;
    if (!SameVoters(*first, *status)) return false;
  }
  return true;
}

std::optional<CommitOracle::VoteSplit> CommitOracle::FindVotesElectingBoth(
    std::size_t one, std::size_t other) const {
  const replication::Status* const a = voter_states_[one].status;
  const replication::Status* const b = voter_states_[other].status;
  if (a == nullptr || b == nullptr) return {};
  if (SameVoters(*a, *b)) return {};
  if (!voter_states_[one].election.may_lead) return {};
  if (!voter_states_[other].election.may_lead) return {};
  const std::uint64_t for_one = VotersFor(one) & ~(std::uint64_t{1} << other);
  const std::uint64_t for_other = VotersFor(other) & ~(std::uint64_t{1} << one);
  const std::uint64_t either = for_one & for_other;
  // Try every split of the voters that would vote for either candidate.
  std::uint64_t part = either;
  while (true) {
    const VoteSplit votes{
        .first_voters = (for_one & ~either) | part,
        .second_voters = (for_other & ~either) | (either & ~part)};
    if (IsMajority(*a, InBitmask(votes.first_voters)) &&
        IsMajority(*b, InBitmask(votes.second_voters))) {
      return votes;
    }
    if (part == 0) return {};
    part = (part - 1) & either;
  }
}

bool CommitOracle::VotesFor(std::size_t voter, std::size_t candidate) const {
  const auto& floor = voter_states_[voter].election.min_log_for_vote;
  return floor.has_value() &&
         *floor <= voter_states_[candidate].election.log->last();
}

bool CommitOracle::LostCommittedEntry(std::size_t voter) const {
  return silent_losses_->LogEndBeforeLoss(nodes_[voter]) >= committed_ &&
         !LogContains(*voter_states_[voter].election.log, committed_);
}

std::uint64_t CommitOracle::VotersFor(std::size_t candidate) const {
  WR_CHECK(nodes_.size() <= kMaxNodesForPairCheck);
  std::uint64_t votes = 0;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    votes |= std::uint64_t{VotesFor(i, candidate)} << i;
  }
  return votes;
}

bool CommitOracle::IsMajority(const replication::Status& status,
                              VoterPredicate votes) const {
  for (const auto* set : {&status.voters, &status.voters_next}) {
    std::size_t won = 0;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const bool counts = absl::c_linear_search(*set, nodes_[i]);
      won += counts && votes(i);
    }
    if (!set->empty() && won < set->size() / 2 + 1) return false;
  }
  return true;
}

std::string CommitOracle::VoterNames(VoterPredicate votes) const {
  std::string names;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (!votes(i)) continue;
    absl::StrAppend(&names, names.empty() ? "" : ", ", NodeName(nodes_[i]));
  }
  return names;
}

}  // namespace wringer::sim

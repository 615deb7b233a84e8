#include "sim/systems/kv/oracle/election/membership_oracle.h"

#include <algorithm>
#include <limits>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/replication/log_view.h"
#include "engine/replication/raft/membership.h"

namespace wringer::sim {
namespace {

constexpr Term kLastTerm{std::numeric_limits<std::uint64_t>::max()};

std::string NamesOf(const std::vector<NodeId>& nodes) {
  return absl::StrJoin(nodes, " ", [](std::string* out, NodeId node) {
    absl::StrAppend(out, NodeName(node));
  });
}

std::string VotersText(const std::vector<NodeId>& now,
                       const std::vector<NodeId>& next) {
  std::string text = NamesOf(now);
  if (!next.empty())
    absl::StrAppend(&text, " (changing to ", NamesOf(next), ")");
  return text;
}

}  // namespace

void MembershipOracle::OnAppended(const replica::EntriesAppended& appended) {
  for (const replication::LogEntry& entry : *appended.entries) {
    if (entry.kind != replication::EntryKind::kConfig) continue;
    replication::raft::Membership members;
    if (!replication::raft::DecodeMembership(entry.payload, &members).ok()) {
      continue;
    }
    replication::VoterSets& sets = members.voters;
    Voters voters{std::move(sets.incoming), {}, false};
    if (sets.joint()) {
      voters.next = std::move(voters.current);
      voters.current = std::move(sets.outgoing);
    }
    changes_.emplace(std::pair(entry.index, entry.term), std::move(voters));
  }
}

void MembershipOracle::OnApplied(const replica::EntryApplied& applied) {
  if (applied.kind != replication::EntryKind::kConfig) return;
  const auto change =
      changes_.find({applied.position.index, applied.position.term});
  if (change != changes_.end()) change->second.executed = true;
}

auto MembershipOracle::VotersInLog(const replication::LogView& log) const
    -> const Voters& {
  for (auto it = changes_.rbegin(); it != changes_.rend(); ++it) {
    const auto& [index, term] = it->first;
    const bool held = index < log.base().index
                          ? it->second.executed && term <= log.base().term
                          : log.Contains({term, index});
    if (held) return it->second;
  }
  return initial_voters_;
}

// True if the node is certainly a voter. It must be a voter in the last
// executed membership change, and in all later ones up to the commit index,
// because the oracle does not know which of the later ones were committed.
bool MembershipOracle::IsCommittedMember(NodeId node) const {
  const auto votes = [node](const Voters& voters) {
    const auto in = [node](const std::vector<NodeId>& nodes) {
      return absl::c_linear_search(nodes, node);
    };
    return in(voters.current) || in(voters.next);
  };
  auto change = changes_.upper_bound({committed_, kLastTerm});
  while (change != changes_.begin()) {
    --change;
    if (!votes(change->second)) return false;
    if (change->second.executed) return true;
  }
  return votes(initial_voters_);
}

void MembershipOracle::OnDeleted(const replica::ReplicaDeleted& deleted) {
  deleted_replicas_.insert(deleted.node);
  if (!enabled_) return;
  findings_->MarkChecked(Rule::kDeparture);
  if (!IsCommittedMember(deleted.node)) return;
  findings_->Add(
      deleted.node, "departure",
      absl::StrCat("deleted its replica of group ", deleted.group.value(),
                   " while it was still a voter"),
      committed_);
}

// A leader's commit index only grows. So if it is too small after the event,
// it was too small when the leader appended the change.
void MembershipOracle::CheckChange(NodeId node,
                                   const replication::Status& status) {
  const replication::LogView& log = *probe_->ElectionOf(node).log;
  int uncommitted = 0;
  LogIndex own;  // the last uncommitted change that this leader has appended
  for (auto it = changes_.upper_bound({status.commit, kLastTerm});
       it != changes_.end(); ++it) {
    const auto& [index, term] = it->first;
    if (index <= log.base().index || !log.Contains({term, index})) continue;
    ++uncommitted;
    if (term == status.term) own = index;
  }
  if (own == LogIndex()) return;
  findings_->MarkChecked(Rule::kChange);
  const bool in_term = log.TermAt(status.commit) == status.term;
  if (in_term && uncommitted == 1) return;
  findings_->Add(node, "change",
                 absl::StrCat("changed the membership at entry ", own.value(),
                              " before it had committed ",
                              in_term ? "the previous change"
                                      : "an entry of its own term"),
                 own);
}

void MembershipOracle::AfterEvent(NodeId node,
                                  const replication::Status* status) {
  if (!enabled_ || status == nullptr) return;
  committed_ = std::max(committed_, status->commit);
  if (status->role == replication::Role::kStarting) return;
  CheckedState& seen = last_checked_[node];
  if (seen.last == status->last_log &&
      seen.voters_version == status->voters_version) {
    return;
  }
  ++check_count_;
  findings_->MarkChecked(Rule::kVoters);
  if (seen.voters_version != status->voters_version && !changes_.empty() &&
      status->role == replication::Role::kLeader) {
    CheckChange(node, *status);
  }
  seen = {status->last_log, status->voters_version};
  const Voters& voters = changes_.empty()
                             ? initial_voters_
                             : VotersInLog(*probe_->ElectionOf(node).log);
  // A node that rejoins starts with the current members, not with
  // initial_voters_.
  if (&voters == &initial_voters_ && deleted_replicas_.contains(node)) return;
  if (voters.current == status->voters && voters.next == status->voters_next) {
    return;
  }
  findings_->Add(node, "voters",
                 absl::StrCat("uses the voter set ",
                              VotersText(status->voters, status->voters_next),
                              ", but its log specifies ",
                              VotersText(voters.current, voters.next)),
                 status->last_log.index);
}

}  // namespace wringer::sim

#include "sim/systems/kv/record/raft_story.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/replication/raft/messages.h"
#include "engine/wire/messages.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {
namespace {

namespace raft = replication::raft;

}  // namespace

void RaftStory::OnLeader(Nanos now, NodeId node, Term term) {
  // The first election is no news.
  if (term > Term(1) && now >= question_.from && now <= question_.first_wrong) {
    votes_ = elections_[{node, term}].votes;
  }
}

void RaftStory::OnSent(Nanos now, const MessageSent& message) {
  wire::FrameHeader header;
  Slice body;
  raft::Message decoded;
  if (now > question_.first_wrong ||
      !wire::DecodeFrame(message.bytes, &header, &body).ok() ||
      header.kind != wire::FrameKind::kReplication ||
      header.group != question_.group || !raft::Decode(body, &decoded).ok()) {
    return;
  }
  const std::string from = NodeName(message.from);
  const std::string to = NodeName(message.to);
  if (const auto* asks = std::get_if<raft::VoteRequest>(&decoded.body)) {
    if (!asks->pre)
      elections_[{message.from, decoded.term}].candidate_end = asks->last;
  } else if (const auto* vote = std::get_if<raft::VoteReply>(&decoded.body)) {
    if (vote->pre || !vote->granted) return;
    Election& election = elections_[{message.to, decoded.term}];
    election.votes.push_back(
        {now, message.from,
         absl::StrCat(from, " votes for ", to, " in term ",
                      decoded.term.value(), "."),
         absl::StrCat("Its log ends at ", PositionText(log_ends_[message.from]),
                      ", and that of ", to, " at ",
                      PositionText(election.candidate_end), ".")});
  } else if (const auto* append = std::get_if<raft::Append>(&decoded.body)) {
    if (!question_.about_applying || message.to != question_.node ||
        append->commit < question_.entry)
      return;
    const LogIndex checked = append->entries.empty()
                                 ? append->prev.index
                                 : append->entries.back().index;
    commits_[message.id] = {
        0, message.to,
        absl::StrCat(to, " learns from ", from, " that the commit index is ",
                     append->commit.value(), "."),
        absl::StrCat("The message shows the log of ", from,
                     " only up to entry ", checked.value(), ".")};
  }
}

void RaftStory::OnArrived(Nanos now, std::uint64_t id) {
  const auto message = commits_.extract(id);
  if (message.empty() || !commit_.empty() || now > question_.first_wrong)
    return;
  commit_.push_back(message.mapped());
  commit_.back().at = now;
}

void RaftStory::AddTo(NodeAccount* account) const {
  // They cause the steps of the same moment, so they come first.
  account->steps.insert(account->steps.begin(), commit_.begin(), commit_.end());
  if (!question_.waiting) account->votes = votes_;
}

}  // namespace wringer::sim

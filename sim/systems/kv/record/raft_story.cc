#include "sim/systems/kv/record/raft_story.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/replication/raft/messages.h"
#include "engine/wire/messages.h"
#include "reports/history/describe.h"
#include "sim/systems/kv/oracle/position_text.h"

namespace wringer::sim {
namespace {

namespace raft = replication::raft;

constexpr std::size_t kMaxMessagesShown = 14;

// Leaves out ids and rounds, so that all heartbeats have the same text.
struct RaftMessageText {
  static std::string Place(LogPosition position) {
    return absl::StrCat(position.index.value(), " (term ",
                        position.term.value(), ")");
  }
  std::string operator()(const raft::VoteRequest& m) const {
    return absl::StrCat(m.is_pre_vote ? "PreVote" : "RequestVote",
                        ", last entry ", Place(m.last_log));
  }
  std::string operator()(const raft::VoteReply& m) const {
    return absl::StrCat(m.is_pre_vote ? "pre-vote " : "vote ",
                        m.granted ? "granted" : "refused");
  }
  std::string operator()(const raft::Append& m) const {
    return absl::StrCat("AppendEntries with ", m.entries.size(),
                        m.entries.size() == 1 ? " entry" : " entries",
                        " after ", Place(m.prev), ", commit ",
                        m.commit.value());
  }
  std::string operator()(const raft::AppendReply& m) const {
    return m.ok ? absl::StrCat("entries accepted up to ", m.match.value())
                : absl::StrCat("entries after ", m.rejected_index.value(),
                               " rejected");
  }
  std::string operator()(const raft::SnapshotChunk& m) const {
    return absl::StrCat("snapshot as of ", Place(m.position), ", from byte ",
                        m.offset, m.last ? ", last chunk" : "");
  }
  std::string operator()(const raft::SnapshotReply& m) const {
    return m.installed ? "snapshot installed" : "snapshot chunk received";
  }
  std::string operator()(const raft::TimeoutNow&) const { return "TimeoutNow"; }
  std::string operator()(const raft::RestoreVote&) const {
    return "may vote again";
  }
  std::string operator()(const raft::ReadIndexRequest&) const {
    return "ReadIndex request";
  }
  std::string operator()(const raft::ReadIndexReply& m) const {
    return m.ok ? absl::StrCat("read index is ", m.index.value())
                : "ReadIndex refused";
  }
};

}  // namespace

void RaftStory::OnLeader(Nanos now, NodeId node, Term term) {
  // The first election is no news.
  if (term > Term(1) && now >= question_.from &&
      now <= question_.first_violation_at) {
    winning_votes_ = elections_[{node, term}].votes;
  }
}

void RaftStory::OnSent(Nanos now, const MessageSent& message) {
  incoming_.erase(message.id);
  wire::FrameHeader header;
  Slice body;
  raft::Message decoded;
  if (now > question_.first_violation_at ||
      !wire::DecodeFrame(message.bytes, &header, &body).ok() ||
      header.kind != wire::FrameKind::kReplication ||
      header.group != question_.group || !raft::Decode(body, &decoded).ok()) {
    return;
  }
  const std::string from = NodeName(message.from);
  const std::string to = NodeName(message.to);
  if (message.from == question_.node || message.to == question_.node) {
    std::string text =
        absl::StrCat("term ", decoded.term.value(), ": ",
                     std::visit(RaftMessageText(), decoded.body));
    if (message.from == question_.node) {
      NoteMessage(now, "to " + to, text);
    } else {
      // If the network duplicates a message, the copy gets the next id.
      incoming_[message.id + 1] = {message.from, text + " (a duplicate)"};
      incoming_[message.id] = {message.from, std::move(text)};
    }
  }
  if (const auto* asks = std::get_if<raft::VoteRequest>(&decoded.body)) {
    if (!asks->is_pre_vote)
      elections_[{message.from, decoded.term}].candidate_log_end =
          asks->last_log;
  } else if (const auto* vote = std::get_if<raft::VoteReply>(&decoded.body)) {
    if (vote->is_pre_vote || !vote->granted) return;
    Election& election = elections_[{message.to, decoded.term}];
    election.votes.push_back(
        {now, message.from,
         absl::StrCat(from, " votes for ", to, " in term ",
                      decoded.term.value(), "."),
         absl::StrCat("Its log ends at ", PositionText(log_ends_[message.from]),
                      ", and ", to, "'s log ends at ",
                      PositionText(election.candidate_log_end), ".")});
  } else if (const auto* append = std::get_if<raft::Append>(&decoded.body)) {
    if (!question_.about_applying || message.to != question_.node ||
        append->commit < question_.entry)
      return;
    const LogIndex checked = append->entries.empty()
                                 ? append->prev.index
                                 : append->entries.back().index;
    commits_in_flight_[message.id] = {
        0, message.to,
        absl::StrCat(to, " learns from ", from, " that the commit index is ",
                     append->commit.value(), "."),
        absl::StrCat("The message covers the log of ", from,
                     " only up to entry ", checked.value(), ".")};
  }
}

// A replica that is stuck repeats a few messages in turn. So then each text is
// shown once, at its last time.
void RaftStory::NoteMessage(Nanos now, const std::string& way,
                            const std::string& text) {
  MessageLine line{now, absl::StrFormat("%-7s  %s", way, text)};
  if (question_.about_missing_progress) {
    const auto same =
        std::ranges::find(messages_, line.text, &MessageLine::text);
    if (same != messages_.end()) {
      line.count += same->count;
      messages_.erase(same);
    }
  } else if (std::exchange(last_text_[way], text) == text) {
    return;
  }
  messages_.push_back(std::move(line));
  if (messages_.size() > kMaxMessagesShown) messages_.pop_front();
}

void RaftStory::OnArrived(Nanos now, std::uint64_t id) {
  if (const auto found = incoming_.extract(id);
      !found.empty() && now <= question_.first_violation_at) {
    NoteMessage(now, "from " + NodeName(found.mapped().from),
                found.mapped().text);
  }
  const auto message = commits_in_flight_.extract(id);
  if (message.empty() || !first_arrived_commit_.empty() ||
      now > question_.first_violation_at)
    return;
  first_arrived_commit_.push_back(message.mapped());
  first_arrived_commit_.back().at = now;
}

void RaftStory::AddTo(NodeNarrative* account) const {
  // They cause the steps of the same moment, so they come first.
  account->steps.insert(account->steps.begin(), first_arrived_commit_.begin(),
                        first_arrived_commit_.end());
  if (!question_.about_missing_progress) account->votes = winning_votes_;
  if (messages_.empty()) return;
  std::vector<std::string> lines;
  for (const auto& [at, text, count] : messages_) {
    lines.push_back(
        absl::StrCat(reports::TimestampText(at), "  ", text,
                     count > 1 ? absl::StrCat("  (", count, " times)") : ""));
  }
  account->observations.push_back(
      {absl::StrCat("The last Raft messages of ", NodeName(question_.node),
                    " (repeats omitted)"),
       std::move(lines)});
}

}  // namespace wringer::sim

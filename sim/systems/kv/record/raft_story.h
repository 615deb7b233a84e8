// The messages of Raft that decide a story: the votes for the last leader
// before the wrong step, the message that made the blamed node commit the
// entry, and the last messages of that node.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_RAFT_STORY_H_
#define WR_SIM_SYSTEMS_KV_RECORD_RAFT_STORY_H_

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "sim/harness/record/story_recorder.h"
#include "sim/world/core/message_watcher.h"

namespace wringer::sim {

class RaftStory {
 public:
  // `question` must outlive this object.
  explicit RaftStory(const StoryQuery* question) : question_(*question) {}

  // These two are only for the group of the question.
  void OnLogEnd(NodeId node, LogPosition last) { log_ends_[node] = last; }
  void OnLeader(Nanos now, NodeId node, Term term);

  // REQUIRES: the data groups use Raft.
  void OnSent(Nanos now, const MessageSent& message);
  void OnArrived(Nanos now, std::uint64_t id);
  void AddTo(NodeNarrative* account) const;

 private:
  struct Election {
    LogPosition candidate_log_end;
    std::vector<NodeStep> votes;
  };

  struct IncomingMessage {
    NodeId from;
    std::string text;
  };

  struct MessageLine {
    Nanos at = 0;
    std::string text;
    std::uint64_t count = 1;
  };

  void NoteMessage(Nanos now, const std::string& way, const std::string& text);

  const StoryQuery& question_;
  std::map<std::uint64_t, IncomingMessage> incoming_;  // by message
  std::map<std::string, std::string> last_text_;       // by direction and peer
  std::deque<MessageLine> messages_;
  std::map<NodeId, LogPosition> log_ends_;
  std::map<std::pair<NodeId, Term>, Election> elections_;  // by candidate
  std::vector<NodeStep> winning_votes_;  // of the last one that was won
  // On their way, by message.
  std::map<std::uint64_t, NodeStep> commits_in_flight_;
  std::vector<NodeStep> first_arrived_commit_;  // the first that has arrived
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_RAFT_STORY_H_

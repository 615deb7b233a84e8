// Reconstructs the state of each Raft node from the messages that it has sent
// and received, and finds the steps that break a rule of Raft (Ongaro and
// Ousterhout 2014, figure 2).
//
// The reconstructed log holds the entries that a node must have, because it has
// acknowledged or sent them. The result only explains a run; it is a heuristic
// and never changes a verdict.
#ifndef WR_REPORTS_REPORT_RAFT_REPLAY_H_
#define WR_REPORTS_REPORT_RAFT_REPLAY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "reports/history/history.h"
#include "reports/report/raft/messages.h"

namespace wringer::reports::raft {

struct NodeState {
  std::string role = "follower";
  bool down = false;
  Term term = 0;  // the highest that it has sent
  // The candidate that it voted for.
  std::map<Term, std::string> voted_for_by_term;
  std::map<Index, Term> log;  // may have gaps
  Index commit_index = 0;
};

using ClusterState = std::map<std::string, NodeState>;

enum class RaftRule : std::uint8_t {
  kPersistTerm,
  kRejectOldTerm,
  kStepDown,
  kVoteOnce,
  kVoteUpToDate,
  kElectByMajority,
  kCheckPrevious,
  kKeepEntries,
  kCommitByMajority,
  kCommitOwnTerm,
  kApplyCommitted,
  kRespondAfterCommit,
  kHandleAnyMessage,
};

// The rule as a sentence, with its section in the paper.
Slice RuleText(RaftRule rule);

// A step of a node that breaks a rule.
struct Deviation {
  RaftRule rule{};
  std::string node{};
  MessageIndex evidence = 0;  // the message or log line that reveals it
  std::string text{};         // what the node did: "votes for n2 in term 3..."
  // The message that the node handled wrongly, and when it arrived.
  std::optional<MessageIndex> cause{};
  std::int64_t cause_ns = 0;
  ClusterState state_before{};
};

struct Replay {
  std::vector<Deviation> deviations;  // the first of each rule, by time
  ClusterState final_state;
};

// Replays the messages before `end`. `protocol` describes those of `history`.
Replay ReplayRaft(const History& history, const Protocol& protocol,
                  MessageIndex end);

}  // namespace wringer::reports::raft

#endif  // WR_REPORTS_REPORT_RAFT_REPLAY_H_

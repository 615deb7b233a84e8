// Explains a run of a Raft program to its author: the first step that breaks a
// rule of Raft, the message that caused it, and each node's term and log.
#ifndef WR_REPORTS_REPORT_RAFT_EXPLAIN_H_
#define WR_REPORTS_REPORT_RAFT_EXPLAIN_H_

#include <vector>

#include "reports/history/history.h"
#include "reports/scene/section.h"

namespace wringer::reports::raft {

struct Explanation {
  std::vector<ReportSection> sections;
  // The cause and the evidence of the first wrong step; sorted.
  std::vector<MessageIndex> marked_messages;
  // For each message: true for heartbeats, repeated messages, refused client
  // requests, and the responses to these.
  std::vector<bool> is_routine_message;
};

// Explains the messages before `end`. All parts of the result are empty if the
// messages do not look like Raft.
Explanation Explain(const History& history, MessageIndex end);

}  // namespace wringer::reports::raft

#endif  // WR_REPORTS_REPORT_RAFT_EXPLAIN_H_

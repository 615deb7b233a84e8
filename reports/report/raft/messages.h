// Recognizes Raft's RPCs among the messages of a black-box program.
//
// Programs name their types and fields freely. Requests are recognized by the
// words in their field names: `prevLogIndex`, `prev_idx` and `prefixLen` all
// work, also inside a nested object. A response is a message with a Boolean
// field; it belongs to the kind of request that its type usually follows.
#ifndef WR_REPORTS_REPORT_RAFT_MESSAGES_H_
#define WR_REPORTS_REPORT_RAFT_MESSAGES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "reports/history/history.h"

namespace wringer::reports::raft {

using Index = std::int64_t;
using Term = std::int64_t;

// The position of a log entry. A term below 1 stands for the empty log.
struct Position {
  Term term = 0;
  Index index = 0;

  auto operator<=>(const Position&) const = default;
};

// The meaning of one message or log line.
struct Rpc {
  enum Kind : std::uint8_t {
    kOther,
    kVoteRequest,
    kVoteResponse,
    kAppendRequest,
    kAppendResponse,
    kSnapshot,
    kClientRequest,
    kClientResponse,
    kRoleLine,    // "wringer-state leader"; `type` is the role
    kCommitLine,  // "wringer-agree the committed entry at index 7 = ..."
    kExitLine,    // the program has exited by itself
  };
  Kind kind = kOther;
  std::string type{};
  std::optional<Term> term{};  // always set in a request between nodes
  // The last entry of a candidate, the entry before `entry_terms`, or the entry
  // of a kCommitLine, whose term is 0 if the line does not name it.
  Position position{};
  std::vector<Term> entry_terms{};
  std::optional<Index> commit_index{};
  std::optional<Index> match_index{};  // the index that a response acknowledges
  bool ok = false;                     // granted, accepted, or served
  std::optional<std::int64_t> msg_id{};
  std::optional<std::int64_t> in_reply_to{};

  // The index of the last entry that an append request covers.
  Index last_index() const {
    return position.index + Index(entry_terms.size());
  }
};

struct Protocol {
  std::vector<Rpc> rpcs;  // one for each message of the log
  // For each recognized kind of RPC, its type and the fields that were used.
  std::map<Rpc::Kind, std::string> inferred_formats;

  bool Has(Rpc::Kind kind) const { return inferred_formats.contains(kind); }
};

// True for "n0", "n1" and so on.
bool IsNode(Slice name);

// Classifies all messages. `inferred_formats` is empty if they do not look like
// Raft. Accepts any text.
Protocol InferProtocol(const std::vector<Message>& messages);

// "`append` (term 3, after entry 4 of term 2, entries 5-6, commit 4)".
std::string Describe(const Rpc& rpc);
// "entry 4 of term 2", or "no entry".
std::string Describe(Position position);

}  // namespace wringer::reports::raft

#endif  // WR_REPORTS_REPORT_RAFT_MESSAGES_H_

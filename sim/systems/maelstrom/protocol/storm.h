// Detects a message storm, such as two nodes that answer each other's replies
// forever. Such a run would use up its real time without a verdict.
#ifndef WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_STORM_H_
#define WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_STORM_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "reports/history/history.h"
#include "reports/history/json_reader.h"

namespace wringer::sim::maelstrom {

// Counts messages in each second of simulated time. The limit leaves room for
// heartbeats, and for flooding each request to all nodes many times over.
// Reaching it takes many seconds of real time, so one message that bounces
// between two nodes has a much lower limit of its own.
class StormDetector {
 public:
  explicit StormDetector(std::uint32_t nodes) : node_count_(nodes) {}

  void NoteRequest(Nanos now);
  // For a message between two nodes. Call it before NoteMessage.
  void NoteBody(Nanos now, NodeId from, NodeId to, const reports::Json& body);
  // For a message between nodes or services. Returns true if it is too many.
  bool NoteMessage(Nanos now);
  std::uint64_t messages() const { return messages_; }  // in this second

 private:
  struct Bounces {
    NodeId last_sender = kNoNode;
    std::uint64_t count = 0;
  };
  // The messages between two nodes since the last one of another type.
  struct Conversation {
    std::string type;
    std::map<std::uint64_t, Bounces> bodies;  // by their hash, without ids
  };

  void Advance(Nanos now);

  const std::uint64_t node_count_;
  Nanos current_second_ = 0;
  std::uint64_t messages_ = 0;
  std::uint64_t requests_ = 0;
  std::uint64_t max_requests_ = 0;  // of any second: retries may come later
  std::map<std::pair<NodeId, NodeId>, Conversation> conversations_;
  bool has_message_loop_ = false;
};

// Names the most frequent type among the last `count` messages between servers,
// and the two nodes that exchanged most of those. REQUIRES: there is one.
std::string DescribeTraffic(const std::vector<reports::Message>& messages,
                            std::uint64_t count);
// The same, as the reason for which the run has stopped.
std::string DescribeStorm(const std::vector<reports::Message>& messages,
                          std::uint64_t count);

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_PROTOCOL_STORM_H_

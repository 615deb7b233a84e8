// The clients of a run. Client i talks to node i, counting on from the first
// after the last. Each has one request under way, and gives it up after
// workload.timeout. If an operation is due while its client is busy, the next
// free client makes it; if all are busy, it is left out.
#ifndef WR_SIM_MAELSTROM_CLIENTS_H_
#define WR_SIM_MAELSTROM_CLIENTS_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/maelstrom/protocol/transcript.h"
#include "sim/maelstrom/protocol/workloads.h"
#include "sim/world/core/world.h"

namespace wringer::sim::maelstrom {

class WorkloadClients {
 public:
  // Sends a body from a client to a node, and returns the event of the message.
  using Send = std::function<EventIndex(NodeId, NodeId, const std::string&)>;

  // All pointers must outlive this object. The world must not run after it.
  WorkloadClients(const Scenario* scenario, World* world,
                  Transcript* transcript, Send send);

  void StartLoad();
  void StopLoad() { stopped_ = true; }
  // The operations that the load has made.
  std::vector<ScriptedOp> Script() const;

  // The first client makes this call. Its result is Transcript::calls.back().
  void CallFinal(const FinalRequest& request, NodeId node);
  // True if the last reply was that of a poll which has moved on.
  bool has_more() const { return has_more_; }

  // Takes a message that has reached a client. Returns what is wrong with it,
  // or "". A reply that comes too late is ignored.
  std::string OnReply(NodeId client, EventIndex event, const Json& body);
  void set_on_write_acked(std::function<void(NodeId server)> tell) {
    on_write_acked_ = std::move(tell);
  }

 private:
  struct Client {
    std::int64_t last_msg_id = 0;
    std::optional<std::size_t> pending;  // index into Transcript::calls
    Nanos deadline = 0;
  };

  void ScheduleNext();
  void CallNext();
  void Begin(const ScriptedOp& op, NodeId node, bool final);

  const Scenario& scenario_;
  World& world_;
  Transcript& transcript_;
  const Send send_;
  std::function<void(NodeId)> on_write_acked_;
  RequestMaker maker_;
  const std::vector<ScriptedOp> plan_;
  std::size_t next_ = 0;
  std::uint64_t last_id_ = 0;
  std::vector<Client> clients_;
  bool stopped_ = false;
  bool has_more_ = false;
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_CLIENTS_H_

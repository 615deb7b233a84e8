// The clients of Maelstrom nodes, for the harness's ClientWorkload. They turn
// operations into messages, and record them in the history.
//
// Client i talks to node i, modulo the number of nodes, and abandons a request
// after workload.timeout. After the load, it moves on to the next node when a
// call fails, unless all nodes served during the load.
#ifndef WR_SIM_SYSTEMS_MAELSTROM_CLIENTS_H_
#define WR_SIM_SYSTEMS_MAELSTROM_CLIENTS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/env/fibers.h"
#include "sim/harness/deployment.h"
#include "sim/harness/workloads/client.h"
#include "sim/systems/maelstrom/protocol/workloads.h"

namespace wringer::sim::maelstrom {

// What the clients need from the deployment. Nothing here yields.
class Transport {
 public:
  // Starts the machine of a client, or stops it and unwinds its fibers.
  virtual void PowerOn(NodeId client) = 0;
  virtual void PowerOff(NodeId client) = 0;
  // Returns the index of the message in the history.
  virtual reports::MessageIndex Send(NodeId client, NodeId node,
                                     const std::string& body) = 0;
  virtual void OnWriteAcked(NodeId node) = 0;
  // True after a protocol error, once the run has lost its verdict, and while a
  // node is down or too late with its response to `init`.
  virtual bool HasFailed() const = 0;

 protected:
  ~Transport() = default;
};

// The client that makes the final requests. It takes no part in the load.
inline NodeId FinalClient(const Scenario& scenario) {
  return NodeId(kClientNodeBase + scenario.workload.clients + 1);
}

WorkloadPlan PlanOf(const Scenario& scenario);

class ExerciseClients final : public ClientProcesses, private env::TimerTarget {
 public:
  // Both must outlive this object.
  ExerciseClients(Testbed* testbed, Transport* transport);

  // ---- ClientProcesses ----
  std::vector<NodeId> ServersOf(NodeId client) const override;
  NodeId FinalClientMachine() const override { return FinalClient(scenario_); }
  NodeRequirement RequirementOfEachNode() const override;
  void Launch(const Context& context,
              std::function<void(Client*)> body) override;
  // A call in flight gets an unknown outcome.
  void StopClient(NodeId machine) override;
  bool Aborted() const override { return transport_.HasFailed(); }

  // The operations that were made before run.length.
  const std::vector<ScriptedOp>& script() const { return script_; }

  // Takes a message that has reached a client. Returns what is wrong with it,
  // or "". A response that comes too late is ignored.
  std::string OnResponse(NodeId client, reports::MessageIndex message,
                         const Json& body);

 private:
  class Process;
  // The state of a client's machine, which outlasts its processes.
  struct Session {
    bool running = false;
    std::int64_t last_msg_id = 0;
    // Index into History::exchanges.
    std::optional<std::size_t> pending_exchange;
    ScriptedOp op;  // of that call
    env::FiberId caller{};
    bool has_more = false;  // the last response was a poll that made progress
  };

  // Sends `op` to `node`, and waits for the response. Yields.
  const reports::Exchange& Call(const ScriptedOp& op, NodeId node,
                                reports::Phase phase);
  void OnTimer(std::uint64_t client) override;
  void Abandon(Session* session);
  // Sets the error of `call`, and returns its outcome.
  reports::Outcome NoteError(const Json& body, reports::Exchange* call);
  // True if the load has a stretch of calls that all satisfy `did`, and that
  // goes round this many nodes several times. Changes of a leader that alone
  // serves do not produce such a stretch, because calls fail in between.
  bool NodesServedInRotation(
      std::uint32_t nodes,
      absl::FunctionRef<bool(const reports::Exchange&)> did) const;
  bool NodesServedConcurrently(std::uint32_t nodes) const;
  // True if, before the first fault, only one node served, and another call
  // failed after it had begun to.
  bool OnlyOneServedWithoutFaults() const;

  const Testbed& testbed_;
  const Scenario& scenario_;
  const maelstrom::Workload workload_;
  World& world_;
  reports::History& history_;
  Transport& transport_;
  RequestBuilder builder_;
  std::vector<ScriptedOp> script_;
  std::uint64_t last_id_ = 0;
  std::map<NodeId, Session> sessions_;
  std::optional<bool> fails_over_;  // decided after the load
  NodeId last_server_{1};           // the final client asks it first
  int log_wait_count_ = 0;
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_CLIENTS_H_

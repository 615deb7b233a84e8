// The clients of a run, which record their calls in its history. Client i talks
// to node i, modulo the number of nodes. After the load, a client moves on to
// the next node when a call fails, unless all nodes served during the load.
//
// Each client has at most one request in flight, and abandons it after
// workload.timeout. If an operation is due while its client is busy, the next
// free client makes it; if all are busy, it is skipped.
#ifndef WR_SIM_SYSTEMS_MAELSTROM_CLIENTS_H_
#define WR_SIM_SYSTEMS_MAELSTROM_CLIENTS_H_

#include <optional>
#include <string>
#include <vector>

#include "sim/harness/deployment.h"
#include "sim/systems/maelstrom/protocol/workloads.h"

namespace wringer::sim::maelstrom {

// What the clients need from the deployment.
class Transport {
 public:
  // Returns the index of the message in the history.
  virtual reports::MessageIndex Send(NodeId client, NodeId node,
                                     const std::string& body) = 0;
  virtual void OnWriteAcked(NodeId node) = 0;
  // True after a protocol error, or once the run has lost its verdict.
  virtual bool Broken() const = 0;
  // True if a node is down, or is too late with its response to `init`.
  virtual bool HasFailedNode() const = 0;
  // Runs the world until every running node has responded to `init`. One that
  // takes too long causes a protocol error.
  virtual void AwaitInit() = 0;
  // Runs the world for at most `time`, until `done` or Broken.
  virtual void Wait(Nanos time, absl::FunctionRef<bool()> done) = 0;

 protected:
  ~Transport() = default;
};

// The client that makes the final requests. It takes no part in the load.
inline NodeId FinalClient(const Scenario& scenario) {
  return NodeId(kClientNodeBase + scenario.workload.clients + 1);
}

class WorkloadClients {
 public:
  // Both must outlive this object. The world must not run after it.
  WorkloadClients(Testbed* testbed, Transport* transport);

  void StartLoad();
  void StopLoad() { stopped_ = true; }
  // False if no more operations are scheduled.
  bool running() const { return next_.has_value() && !stopped_; }
  // The operations that were made before run.length.
  const std::vector<ScriptedOp>& script() const { return script_; }

  // True if the load has a stretch of calls that all satisfy `did`, and that
  // goes round all nodes several times. Changes of a leader that alone serves
  // do not produce such a stretch, because calls fail in between.
  bool AllNodesDid(absl::FunctionRef<bool(const reports::Exchange&)> did) const;
  bool AllNodesServed() const;

  // FinalClient makes this call, which becomes the last exchange of the
  // history. REQUIRES: it has no call in flight.
  void CallFinal(ScriptKind kind, std::uint64_t key, NodeId node);
  // True if the last response was that of a poll which has made progress.
  bool has_more() const { return has_more_; }
  // The next polls begin at offset 0.
  // True if the final client has not polled all acknowledged messages of a log.
  bool LagsBehind(std::uint64_t key) const {
    return maker_.LagsBehind(std::uint32_t(clients_.size()), key);
  }
  void Rewind() { maker_.Rewind(); }

  // True if a call made at `since` or later may still get its response. The
  // time counts from the start of the load.
  bool HasCallsInFlight(Nanos since) const;
  // Records all calls in flight as unknown, and ignores their responses.
  void AbandonCalls() { ExpireCalls(kNever); }

  // Takes a message that has reached a client. Returns what is wrong with it,
  // or "". A response that comes too late is ignored.
  std::string OnResponse(NodeId client, reports::MessageIndex message,
                         const Json& body);

 private:
  struct Client {
    std::uint32_t server = 0;  // from 0
    std::int64_t last_msg_id = 0;
    std::optional<std::size_t> pending;  // index into History::exchanges
    ScriptedOp op;                       // of that call
    Nanos deadline = 0;                  // since the start of the load
  };

  void ScheduleNext();
  void CallNext();
  void Begin(const ScriptedOp& op, NodeId node, reports::Phase phase);
  // Abandons the calls whose deadline is not after `time`.
  void ExpireCalls(Nanos time);
  void FailOver(Client* client);
  // Sets the error of `call`, and returns its outcome.
  reports::Outcome NoteError(const Json& body, reports::Exchange* call);

  const Scenario& scenario_;
  World& world_;
  reports::History& history_;
  Transport& transport_;
  LoadGenerator generator_;
  RequestMaker maker_;
  std::optional<ScriptedOp> next_;
  std::vector<ScriptedOp> script_;
  std::uint64_t last_id_ = 0;
  std::vector<Client> clients_;     // the last one is FinalClient
  std::optional<bool> fails_over_;  // decided after the load
  bool stopped_ = false;
  bool has_more_ = false;
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_CLIENTS_H_

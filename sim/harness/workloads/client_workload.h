// The workload of every system but our database: it runs the system's clients
// (client.h) under the load of a OperationGenerator. After the clients have
// stopped:
//
//   1. A fresh client probes each node. As many nodes must serve reads, and
//      writes, as before the load; which ones may have changed with the leader.
//      A read counts for the node that served it, not for one that redirected
//      it. After faults, a node with errors or high latency is measured for a
//      while.
//   2. The system is left idle for a while.
//   3. For each node, a fresh client that knows only this node reads every key.
//      Whether a node may refuse depends on its NodeRequirement. Some client
//      must read all keys.
//   4. Every key of the load is written again, and read back.
//
// If step 3 or 4 takes long, several clients share its keys.
//
// A short ending takes these steps early if reads must be fresh anyway. If a
// request fails then, they are repeated at the time of a full ending.
#ifndef WR_SIM_HARNESS_WORKLOADS_CLIENT_WORKLOAD_H_
#define WR_SIM_HARNESS_WORKLOADS_CLIENT_WORKLOAD_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/harness/deployment.h"
#include "sim/harness/workloads/call_recorder.h"
#include "sim/harness/workloads/open_loop.h"
#include "sim/harness/workloads/retrying_client.h"

namespace wringer::sim {

class ClientWorkload final : public Workload {
 public:
  // The pointers must outlive this object.
  ClientWorkload(Testbed* testbed, const CallRecorder* calls,
                 ClientProcesses* clients, WorkloadPlan plan);

  // Runs the world until a first request has succeeded, for at most 60 s or
  // until `give_up`, and then notes which nodes serve. Returns the last error.
  absl::Status AwaitFirstRequest(absl::FunctionRef<bool()> give_up);
  // Kills all clients.
  void ShutDown();

  void Start() override;
  void Stop() override;
  bool Finished() const override;
  WorkloadCounts Counts() const override { return call_recorder_.Counts(); }
  CallsView Calls() const override;
  void RunFinalReadPhase() override;
  bool UsesAllNodes() const override;
  std::optional<UnservedRequest> TestServiceWithout(NodeId lost,
                                                    Nanos time) override;
  void ProbeRequests() override;
  NodeSample Resample(const NodeSample& sample) override;

 private:
  using Failure = RetryingClient::Failure;
  using Task = std::function<std::optional<Failure>(RetryingClient*)>;
  struct Success {
    NodeId node;  // kNoNode if unknown
    Nanos latency = 0;
  };

  void Spawn(NodeId machine, std::vector<NodeId> servers, NodeId id,
             std::function<void(Client*)> body);
  void StartLoadClient(NodeId client);
  // Waits `slowdown` times as long as workload.pace and workload.changes say,
  // on average. Yields.
  void WaitThinkTime(NodeId client, std::uint32_t slowdown);
  // The node `only`, or all nodes if that is kNoNode.
  std::vector<NodeId> ServersFor(NodeId only) const;
  // Runs the world until each of `count` new clients, which know only
  // `servers`, has done `task`. Returns one of their failures.
  std::optional<Failure> RunFreshClients(const std::vector<NodeId>& servers,
                                         std::uint32_t count, const Task& task);
  // The same for one client of ServersFor(only).
  std::optional<Failure> RunFreshClient(NodeId only, const Task& task);
  // Runs the world until new clients have made all requests, or one has failed.
  std::optional<Failure> MakeRequests(const std::vector<NodeId>& servers,
                                      RetryLimit limit,
                                      const RequestList& list);
  // The nodes to ask one by one; empty if that adds nothing.
  std::vector<NodeId> PinnedNodes() const;
  // For a request that must succeed.
  RetryLimit RequiredRetryLimit(bool any_node) const;
  // The successful requests of this kind before the first fault.
  std::vector<Success> SuccessesBeforeFaults(RequestKind request) const;
  void AddNodesThatServedLater();
  // Returns the first request that failed although the node had to serve it.
  // It has a key if the node refuses only that write.
  std::optional<Failure> ProbeNode(
      NodeId node, RetryingClient* visitor,
      std::map<RequestKind, UnreadyNode>* first_lost);
  void ProbeNodes();
  bool HasNodeThatNeverServed() const;
  void NoteNewRedirections();
  void CountServingNodes();
  void SampleNodes();
  // The lowest latency of such a request in the load; 0 if there was none.
  Nanos LowestLatency(RequestKind request) const;
  void NoteRefusal(const UnservedRequest& refused);
  void NoteFailedRead(const Failure& failure);
  bool ReadEachNode();
  void CompareNodes(const std::map<NodeId, StringMap<std::string>>& values);
  bool AllServed() const {
    return facts_.unserved_requests.empty() && facts_.unready_nodes.empty();
  }
  // Steps 1 to 3.
  void ProbeAndReadNodes(Nanos idle_time);
  // Returns false, and leaves the facts unchanged, if a request fails or a node
  // is not ready.
  bool TryProbeAndReadEarly();
  bool has_ended_early() const {
    return testbed_.loop.has_ended_early() || clients_.Aborted();
  }

  Testbed& testbed_;
  const CallRecorder& call_recorder_;
  ClientProcesses& clients_;
  const WorkloadPlan plan_;
  LivenessFacts& facts_;
  OperationGenerator generator_;
  std::optional<OpenLoop> open_loop_;
  std::vector<NodeId> load_client_ids_;
  // Of the process on each machine.
  std::map<NodeId, RandomStream> random_streams_;
  // Set after the load.
  NodeRequirement node_requirement_ = NodeRequirement::kServeAsBeforeLoad;
  std::map<RequestKind, std::set<NodeId>> served_at_start_;
  // After the faults.
  std::map<RequestKind, std::set<NodeId>> serving_after_faults_;
  // Of these, the nodes that serve reads themselves, and do not redirect them.
  std::set<NodeId> read_servers_at_start_;
  std::set<NodeId> read_servers_after_faults_;
  std::uint32_t fresh_client_count_ = 0;
  std::size_t running_load_clients_ = 0;  // clients of the load
  bool stopped_ = false;
  bool is_probing_early_ = false;  // see TryProbeAndReadEarly
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_CLIENT_WORKLOAD_H_

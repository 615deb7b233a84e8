// What a system supplies to ClientWorkload: clients that execute operations.
// The workload decides when they call, and what happens after the load.
//
// Most systems implement the simpler Store instead (store_client.h).
#ifndef WR_SIM_HARNESS_WORKLOADS_CLIENT_H_
#define WR_SIM_HARNESS_WORKLOADS_CLIENT_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sim/harness/liveness_facts.h"
#include "sim/harness/workloads/generator.h"

namespace wringer::sim {

// A request after the load. The workload repeats it until it succeeds.
struct FinalRequest {
  RequestKind request = RequestKind::kGet;
  std::string key;
  std::function<absl::Status()> send;  // valid while its Client exists
};

// Every function may yield, and runs on a fiber of the client's machine. Errors
// are as in outcome.h.
class Client {
 public:
  virtual ~Client() = default;

  // Creates what the other functions need. It is repeated until it succeeds.
  virtual absl::Status Prepare() { return absl::OkStatus(); }
  // Makes an operation of the load, and records it in the history.
  virtual void Execute(const Operation& op) = 0;
  // Follows the last of these operations, unless the client is killed first.
  virtual void Finish() {}

  // Makes one request of WorkloadPlan::pings, to see whether the system
  // serves. It must not overwrite any data of the load.
  virtual absl::Status Ping(RequestKind request) = 0;
  // Writes of each kind to new keys, for a client that knows only `node`. The
  // final reads must find their effects. Empty if Ping already writes such
  // keys.
  virtual std::vector<FinalRequest> WritesViaNode(NodeId /*node*/) {
    return {};
  }
  // Repeats one of those or of FinalReads, to measure how often it fails.
  virtual absl::Status RepeatRequest(RequestKind request,
                                     const std::string& key) = 0;

  // Requests that read all data. They may add the values of registers to
  // `values`, which must outlive them.
  virtual std::vector<FinalRequest> FinalReads(
      StringMap<std::string>* values) = 0;
  // Requests that change the data of the load, in every way that the load does.
  virtual std::vector<FinalRequest> FinalWrites() = 0;

  // Requests that show whether the system still works as a whole. They may come
  // after the final reads, and before or instead of FinalWrites.
  virtual std::vector<FinalRequest> ServiceCheckRequests(
      StringMap<std::string>* /*values*/) {
    return FinalWrites();
  }

  // The node that served the last request, after any redirection; kNoNode if
  // that is not known. Does not yield.
  virtual NodeId LastServer() const { return kNoNode; }
};

// What every single node must do after the faults.
enum class NodeRequirement : std::uint8_t {
  kNothing,
  kRespond,  // it may refuse, as a follower or standby does
  // It must respond, and as many nodes must serve as before the load.
  kServeAsBeforeLoad,
  kServeAsInControlRun,  // as many nodes must serve as in the control run
  kServe,
};

struct WorkloadPlan {
  std::vector<MixEntry> mix;
  // The arguments of Client::Ping; the last one shows that the system is up.
  std::vector<RequestKind> pings;
  // If set, operations are due at this mean interval, or as workload.script
  // says (open_loop.h). Otherwise each client pauses as workload.pace says.
  std::optional<Nanos> open_loop_interval{};
  Nanos idle_time = 0;  // before the final reads
  // The reads of the load must never be stale. The final reads then need no
  // idle time to be right.
  bool has_fresh_reads = false;
  // If set, a request that must succeed is retried for this long, instead of a
  // fixed number of times.
  std::optional<Nanos> retry_time{};
  // Up to this many clients may share the final requests, on the machines from
  // ClientProcesses::FinalClientMachine on. Each must list the same requests.
  std::uint32_t max_final_clients = 1;
};

// Starts and stops the client processes of a run. Nothing here yields.
class ClientProcesses {
 public:
  // What a process is given. The pointers outlive it.
  struct Context {
    NodeId machine;
    NodeId id;                    // in the history; new for each final client
    std::vector<NodeId> servers;  // the only nodes that it knows
    OperationGenerator* generator = nullptr;
    RandomStream* random = nullptr;
  };

  // The nodes that `client` connects to, the preferred one first.
  virtual std::vector<NodeId> ServersOf(NodeId client) const = 0;
  // False if the client code cannot be told which nodes to use.
  virtual bool CanPinClients() const { return true; }
  // The machine of the clients that come before and after the load.
  virtual NodeId FinalClientMachine() const {
    return NodeId(kClientNodeBase + 1);
  }
  // Called after the load.
  virtual NodeRequirement RequirementOfEachNode() const {
    return NodeRequirement::kServeAsBeforeLoad;
  }

  // Starts a new process, and calls `body` on a fiber of it. REQUIRES: no
  // process runs on the machine.
  virtual void Launch(const Context& context,
                      std::function<void(Client*)> body) = 0;
  // Kills the process on this machine, if any, and unwinds the fiber.
  virtual void StopClient(NodeId machine) = 0;
  // True if the run has already failed or can have no verdict, so that waiting
  // for responses is pointless.
  virtual bool Aborted() const { return false; }

 protected:
  ~ClientProcesses() = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_CLIENT_H_

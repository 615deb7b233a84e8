// Maelstrom's workloads under the harness's end-of-run protocol. The load
// continues through the liveness phase, unless it is a script. Then:
//
//   1. The nodes get maelstrom.recovery to converge.
//   2. A new client reads every key from every node. For sets, counters, echo
//      and unique-ids, each node must serve. For the other workloads, a node
//      may refuse unless all nodes served side by side during the load.
//   3. It makes a request of each other kind, and writes every contended
//      register again. Nodes that served side by side must each accept a write.
#ifndef WR_SIM_SYSTEMS_MAELSTROM_MAELSTROM_WORKLOAD_H_
#define WR_SIM_SYSTEMS_MAELSTROM_MAELSTROM_WORKLOAD_H_

#include <cstdint>
#include <set>

#include "sim/harness/workloads/call_recorder.h"
#include "sim/systems/maelstrom/clients.h"

namespace wringer::sim::maelstrom {

class ExerciseWorkload final : public sim::Workload {
 public:
  // All arguments must outlive this object.
  ExerciseWorkload(Testbed* testbed, const CallRecorder* calls,
                   Transport* transport);

  WorkloadClients& clients() { return clients_; }

  void Start() override;
  void Stop() override { clients_.StopLoad(); }
  bool Finished() const override { return !clients_.running() || CutShort(); }
  WorkloadCounts Counts() const override { return calls_.Counts(); }
  CallsView Calls() const override;
  void ReadEverything() override;
  void ProbeRequests() override;

 private:
  // What a node must do with a final request.
  enum class Demand : std::uint8_t { kNothing, kResponse, kService };
  enum class Result : std::uint8_t {
    kServed,
    kRefused,  // as the demand allows
    kFailed,   // it is in LivenessFacts::unanswered, or the run was cut short
  };

  // Runs the world, and retries for at most run.settle. With kNoNode, each
  // retry goes to the next node.
  Result Ask(ScriptKind kind, std::uint64_t key, NodeId only, Demand demand);
  bool Serves(ScriptKind kind, std::uint64_t key, NodeId only = kNoNode);
  Result ReadKeys(NodeId only, Demand demand);
  // What every node did during the load, and so must do again.
  Demand DemandOnEachNode() const;
  std::set<std::uint64_t> KeysUsed() const;
  bool RewriteRegister(std::uint64_t key, NodeId only);
  bool CutShort() const;

  Testbed& testbed_;
  const Scenario& scenario_;
  const maelstrom::Workload workload_;
  const CallRecorder& calls_;
  const reports::History& history_;
  LivenessFacts& facts_;
  Transport& transport_;
  WorkloadClients clients_;
  int waits_for_logs_ = 0;
  std::set<std::uint64_t> keys_;  // used before the final reads
  std::uint32_t next_node_ = 0;   // the last one that has served, from 0
};

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_MAELSTROM_WORKLOAD_H_

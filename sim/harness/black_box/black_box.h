// One run of a system into which the simulator cannot look. This class has the
// world, the machines, the faults and the phases. A subclass supplies the
// processes, which tell it their states, invariants and operations.
//
//   boot      every server starts
//   load      the clients start; faults strike for run.length
//   liveness  all faults end. Within run.settle, each kind of operation that
//   the
//             clients call must succeed, and then EndHolds() must become true
//             within the same time. The clients stop between the two
#ifndef WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_H_
#define WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/harness/run.h"
#include "sim/harness/run_loop.h"
#include "sim/harness/workloads/call_recorder.h"
#include "sim/world/fault/fault_driver.h"
#include "sim/world/machine/machine.h"

namespace wringer::sim {

class BlackBox : public FaultTarget {
 public:
  // Both arguments must outlive this object.
  BlackBox(const Scenario* scenario, const RunOptions* options);

  // Call it once. It ends all processes before it returns.
  absl::StatusOr<RunResult> Run();

  // ---- what processes tell; none of these yields or changes the digest ----
  void Log(NodeId node, Slice text);
  // The page shows the state until the next one. Faults can aim at the states
  // "leader" and "follower".
  void NoteState(NodeId node, Slice state);
  // Records one evaluation of an invariant. `detail` is kept if it is the first
  // failure; a false Rule::kSometimes is none.
  void Check(Rule rule, Slice name, bool condition, NodeId node, Slice detail);
  CallRecorder& calls() { return calls_; }

  // ---- FaultTarget ----
  const std::vector<NodeId>& Replicas() const override { return servers_; }
  const std::vector<NodeId>& ConfigNodes() const override { return none_; }
  const std::vector<NodeId>& Clients() const override { return clients_; }
  std::vector<NodeId> Zone(Slice name) const override;
  NodeId Leader() const override { return leader_; }
  NodeId FormerLeader() const override { return former_leader_; }
  bool Up(NodeId node) const override;
  bool Paused(NodeId node) const override;
  DeathReport Kill(NodeId node, Death death,
                   const PowerLossChoice& choice) override;
  void Restart(NodeId node) override;
  void Pause(NodeId node) override;
  std::uint64_t Resume(NodeId node) override;
  World& world() override { return world_; }
  SimNetwork& network() override { return network_; }
  NodeRuntime* Runtime(NodeId node) override { return world_.node(node); }
  NodeDisk* Disk(NodeId node) override;
  CommandResult ChangeConfig(ConfigAction, NodeId,
                             const std::vector<NodeId>&) override;
  CommandResult ChangeMembership(MembershipAction, const std::vector<NodeId>&,
                                 GroupId) override;

 protected:
  // Called once, when the machines exist. An error ends the run.
  virtual absl::Status Prepare() { return absl::OkStatus(); }
  // Starts the process of a server or client.
  virtual void StartNode(Machine* host) = 0;
  // Ends it, and hits its disk. A server may be down already.
  virtual DeathReport StopNode(Machine* host, Death death,
                               const PowerLossChoice& choice) = 0;
  virtual void SetPaused(Machine* host, bool paused);
  // Starts the servers, and calls AwaitReady. An error ends the run.
  virtual absl::Status Boot();
  // Runs loop() until the load may begin.
  virtual void AwaitReady() {}
  // True if no client will call anything any more.
  virtual bool ClientsFinished() const = 0;
  // May run loop() for final reads, before the clients are stopped.
  virtual void ReadEverything() {}
  // Evaluates the invariants of Rule::kInTheEnd; with `record`, by Check.
  virtual bool EndHolds(bool /*record*/) { return true; }
  // Adds to the result what only the subclass knows.
  virtual void Report(RunResult*) {}

  // Fires the faults that wait for this event.
  void Trigger(FaultEvent event, NodeId node);
  // Writes a trace line of env::Component::kNode.
  void Trace(NodeId node, Slice word, Slice detail);
  RunLoop& loop() { return loop_; }
  const Scenario& scenario() const { return scenario_; }
  Machine& machine(NodeId node) const { return *machines_.at(node); }

 private:
  absl::Status SetUp();
  void Load();
  void AwaitService();
  void StopClients();
  void AwaitEnd();
  void Collect();
  void Note(NodeId node, reports::NodeEventKind kind, Slice note = {});
  LoadWork WorkSoFar() const;

  const Scenario& scenario_;
  const RunOptions& options_;
  fiber::StackReserve stacks_;
  RunResult result_;
  World world_;
  TraceHub trace_;
  RunLoop loop_;
  SimNetwork network_;
  CallRecorder calls_;
  const std::vector<NodeId> servers_;
  const std::vector<NodeId> none_;
  std::vector<NodeId> clients_;
  std::map<NodeId, std::unique_ptr<Machine>> machines_;
  std::unique_ptr<FaultDriver> driver_;
  std::map<NodeId, std::string> states_;
  std::map<Rule, StringMap<Invariant>> invariants_;
  NodeId leader_;
  NodeId former_leader_;
  std::uint64_t leaderships_ = 0;
  bool booting_ = true;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_H_

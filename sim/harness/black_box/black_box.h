// The base of every deployment whose nodes the simulator cannot inspect. It has
// the network and the machines, and applies faults to them. A subclass supplies
// the processes and the workload.
#ifndef WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_H_
#define WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_H_

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/harness/deployment.h"
#include "sim/harness/workloads/call_recorder.h"
#include "sim/world/machine/machine.h"

namespace wringer::sim {

// True if generated faults left the system so little time to serve that the run
// says little about it.
bool IsStarved(const RunResult& result);
inline constexpr char kStarvedText[] =
    "the system hardly served: under the faults, fewer than 10 operations "
    "succeeded";

class BlackBox : public Deployment, public FaultTarget {
 public:
  // Creates the machines: the servers, the workload's clients, and
  // `extra_clients` more, which no fault hits. Call it once, first.
  absl::Status CreateMachines(std::uint32_t extra_clients = 0);

  // ---- what processes report; none of these yields, but faults may wait for
  // them ----
  void Log(NodeId node, Slice text);
  void Assert(const Assertion& assertion, NodeId node);
  // The report shows the state until the next one. Faults can aim at the states
  // "leader" and "follower".
  void NoteState(NodeId node, Slice state);
  Assertions& assertions() { return testbed_.assertions; }
  CallRecorder& calls() { return calls_; }

  // ---- Deployment ----
  FaultTarget& nodes() final { return *this; }
  RecoveryPolicy recovery_policy() const override;
  ServiceRequirement RequiredService(const FaultState& faults) override;
  Nanos HealFaults() final;
  bool RestartNodes() final;
  void AwaitConvergence() override;
  void TestNodeLoss() final;
  absl::Status Report() override;
  void ShutDown() override;

  // ---- FaultTarget ----
  const std::vector<NodeId>& Replicas() const final { return servers_; }
  const std::vector<NodeId>& ConfigNodes() const final { return no_nodes_; }
  const std::vector<NodeId>& Clients() const final { return clients_; }
  std::vector<NodeId> Zone(Slice name) const final;
  NodeId Leader() const final { return leader_; }
  NodeId FormerLeader() const final { return former_leader_; }
  bool Up(NodeId node) const override;
  bool Paused(NodeId node) const override;
  NodeCrashReport Kill(NodeId node, CrashType death,
                       const PowerLossChoice& choice) final;
  void Restart(NodeId node) final;
  void Pause(NodeId node) final;
  std::uint64_t Resume(NodeId node) final;
  World& world() final { return testbed_.world; }
  SimNetwork& network() final { return *network_; }
  NodeRuntime* Runtime(NodeId node) final { return world().node(node); }
  NodeDisk* Disk(NodeId node) final;
  CommandResult ChangeConfig(ConfigAction, NodeId,
                             const std::vector<NodeId>&) final;
  CommandResult ChangeMembership(MembershipAction, const std::vector<NodeId>&,
                                 GroupId) final;

 protected:
  // `testbed` must outlive this object.
  explicit BlackBox(Testbed* testbed);

  // Starts the processes of a server.
  virtual void StartServer(Machine* host) = 0;
  // Kills the processes of a server, and applies the crash to the disk. The
  // server may be down already.
  virtual NodeCrashReport StopServer(Machine* host, CrashType death,
                                     const PowerLossChoice& choice) = 0;
  // For a server or a client.
  virtual void SetPaused(Machine* host, bool paused);

  // The world's latest time at which TestNodeLoss had a node stopped, or 0.
  Nanos LastNodeLossTime() const {
    return std::min(node_lost_until_, testbed_.world.now());
  }

  // Fires the faults that wait for this event.
  void TriggerFaults(FaultEvent event, NodeId node);
  // True if an observer or a fault needs the calls of OnSyscallSite.
  bool NeedsSyscallSites() const;
  // `node` will make `call` on `file` at the world's time `at`. Returns true if
  // it must wait until `release` is called, from a later event.
  bool OnSyscallSite(NodeId node, Slice call, Slice file, Nanos at,
                     std::function<void()> release);
  // Records the files of a server whose program has just stopped.
  void RecordDiskAtStop(Machine* host);
  // Writes a trace line of env::Component::kNode.
  void Trace(NodeId node, Slice word, Slice detail);
  Testbed& testbed() const { return testbed_; }
  RunLoop& loop() const { return testbed_.loop; }
  const Scenario& scenario() const { return testbed_.scenario; }
  Machine& machine(NodeId node) const { return *machines_.at(node); }
  // From now on, `node` uses the disk of `owner` in place of its own.
  void ShareDisk(NodeId node, NodeId owner) { disk_owners_[node] = owner; }
  Machine& DiskOwner(NodeId node) const {
    const auto owner = disk_owners_.find(node);
    return machine(owner == disk_owners_.end() ? node : owner->second);
  }

 private:
  void RecordNodeEvent(NodeId node, reports::NodeEventKind kind,
                       Slice note = {});
  // Calls RunOptions::on_site. REQUIRES: the run has its fault driver.
  void ReportSite(NodeId node, Slice call, Slice file);
  std::vector<NodeId> NodesThatMayBeLost();
  bool AllNodesAreReady() const;
  std::optional<UnservedRequest> TestServiceWithout(NodeId node);

  Testbed& testbed_;
  std::unique_ptr<SimNetwork> network_;
  CallRecorder calls_;
  const std::vector<NodeId> servers_;
  const std::vector<NodeId> no_nodes_;
  std::vector<NodeId> clients_;
  std::map<NodeId, std::unique_ptr<Machine>> machines_;
  std::map<NodeId, NodeId> disk_owners_;
  std::map<NodeId, std::string> states_;
  // What is known of the server that Kill stops.
  DiskAtStop pending_disk_at_stop_;
  NodeId leader_;
  NodeId former_leader_;
  std::uint64_t leader_term_ = 0;
  Nanos node_lost_until_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_BLACK_BOX_BLACK_BOX_H_

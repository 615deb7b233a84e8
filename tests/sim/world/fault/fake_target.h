// A small cluster: n1..n5, m1, c1. Clocks, network and disks are those of the
// simulator. The processes of n1 to n5 only write, sync and read a file.
#ifndef WR_TESTS_SIM_WORLD_FAULT_FAKE_TARGET_H_
#define WR_TESTS_SIM_WORLD_FAULT_FAKE_TARGET_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/core/world.h"
#include "sim/world/disk/world_binding.h"
#include "sim/world/fault/fault_driver.h"
#include "sim/world/fault/fault_target.h"
#include "sim/world/fault/node_disk.h"
#include "sim/world/net/sim_bus.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

inline NodeId N(std::uint32_t i) { return NodeId(i); }
inline NodeId M(std::uint32_t i) { return NodeId(kConfigNodeBase + i); }
inline NodeId C(std::uint32_t i) { return NodeId(kClientNodeBase + i); }

class FakeTarget : public FaultTarget {
 public:
  explicit FakeTarget(std::uint64_t seed = 7)
      : world_({.seed = seed}),
        network_(&world_, {.servers = {N(1), N(2), N(3), N(4), N(5), M(1)},
                           .clients = 1}) {
    for (const NodeId id : replicas_) {
      DiskOptions options = *MakeDiskOptions("ext4-ordered", "nvme-consumer");
      options.disk_id = id.value();
      machines_[id].disk = MakeDisk(&world_, options);
      machines_[id].node_disk =
          std::make_unique<NodeDisk>(machines_[id].disk.get());
    }
    for (const NodeId id : {N(1), N(2), N(3), N(4), N(5), M(1), C(1)}) {
      runtimes_[id] = std::make_unique<NodeRuntime>(&world_, id);
      Restart(id);
    }
    log.clear();
  }
  ~FakeTarget() override {
    buses_.clear();
    for (const auto& [node, runtime] : runtimes_) {
      if (!runtime->alive()) continue;
      runtime->Fence();
      runtime->UnwindFibers();
    }
  }

  std::set<NodeId> refuses;  // nodes that an operator cannot promote

  const std::vector<NodeId>& Replicas() const override { return replicas_; }
  const std::vector<NodeId>& ConfigNodes() const override { return config_; }
  const std::vector<NodeId>& Clients() const override { return clients_; }
  std::vector<NodeId> Zone(Slice name) const override {
    return name == "east" ? std::vector<NodeId>{N(1), N(2)}
                          : std::vector<NodeId>{};
  }
  NodeId Leader() const override { return leader; }
  NodeId FormerLeader() const override { return former; }

  bool Up(NodeId node) const override { return runtimes_.at(node)->alive(); }
  bool Paused(NodeId node) const override {
    return runtimes_.at(node)->paused();
  }
  NodeCrashReport Kill(NodeId node, CrashType death,
                       const PowerLossChoice&) override {
    log.push_back(absl::StrCat("kill ", NodeName(node), " ", int(death)));
    if (!Up(node)) runtimes_.at(node)->Boot();
    buses_.erase(node);
    runtimes_.at(node)->Fence();
    Machine* const machine = MachineOf(node);
    if (machine != nullptr) StopDisk(death, machine->disk.get());
    runtimes_.at(node)->UnwindFibers();
    if (machine != nullptr) machine->files.reset();
    runtimes_.at(node)->CheckNothingLeft();
    NodeCrashReport report;
    report.log_entries_lost = 3;
    report.units_lost = death == CrashType::kPowerLoss ? 4 : 0;
    report.bytes_lost = death == CrashType::kPowerLoss ? 412 : 0;
    report.files = death == CrashType::kWipe ? files : 0;
    report.files_erased = erases ? report.files : 0;
    return report;
  }
  void Restart(NodeId node) override {
    log.push_back(absl::StrCat("restart ", NodeName(node)));
    runtimes_.at(node)->Boot();
    buses_[node] =
        std::make_unique<SimBus>(&network_, runtimes_.at(node).get());
    if (MachineOf(node) != nullptr) UseDisk(node);
  }
  void Pause(NodeId node) override { runtimes_.at(node)->Pause(); }
  std::uint64_t Resume(NodeId node) override {
    runtimes_.at(node)->Resume();
    return 5;
  }

  World& world() override { return world_; }
  SimNetwork& network() override { return network_; }
  NodeRuntime* Runtime(NodeId node) override {
    return runtimes_.at(node).get();
  }

  NodeDisk* Disk(NodeId node) override {
    Machine* const machine = MachineOf(node);
    return machine == nullptr ? nullptr : machine->node_disk.get();
  }
  CommandResult ChangeConfig(ConfigAction, NodeId node,
                             const std::vector<NodeId>&) override {
    if (refuses.contains(node)) {
      return {false, absl::StrCat(NodeName(node), " is not in sync")};
    }
    return {true, absl::StrCat("epoch 2 to ", NodeName(node))};
  }
  CommandResult ChangeMembership(MembershipAction,
                                 const std::vector<NodeId>& nodes,
                                 GroupId) override {
    return {true, absl::StrCat(nodes.size(), " change")};
  }
  CommandResult ChangeShards(const FaultSpec&) override {
    return {true, "a shard changed"};
  }

  // Every party sends a message to every other.
  void Chatter() {
    for (const auto& [from, bus] : buses_) {
      for (const auto& [to, runtime] : runtimes_) {
        if (from != to) bus->Send(to, "hello");
      }
    }
  }
  // Runs to `at`. The event there keeps the world from ending earlier.
  void RunTo(Nanos at) {
    world_.Schedule({.at = at,
                     .kind = EventKind::kCluster,
                     .node = {},
                     .incarnation = {},
                     .fn = [](void*, std::uint64_t) {}});
    world_.RunUntil(at);
  }

  std::vector<std::string> log;
  NodeId leader = N(1);
  bool uses_disks = true;   // false: no node makes a file call
  std::uint64_t files = 7;  // on a disk before it is wiped
  bool erases = true;       // false: a wipe leaves them
  NodeId former;

 private:
  struct Machine {
    std::unique_ptr<SimDisk> disk;
    std::unique_ptr<NodeDisk> node_disk;
    std::unique_ptr<env::FileSystem> files;  // while the node is up
  };

  Machine* MachineOf(NodeId node) {
    const auto machine = machines_.find(node);
    return machine == machines_.end() ? nullptr : &machine->second;
  }
  static void StopDisk(CrashType death, SimDisk* disk) {
    if (death == CrashType::kWipe) {
      disk->Wipe();
    } else if (death == CrashType::kProcess) {
      disk->ProcessKill();
    } else {
      disk->PowerLoss();
    }
  }
  // Each millisecond a page more, and one read from the device.
  void UseDisk(NodeId node) {
    Machine& machine = machines_.at(node);
    NodeRuntime* const runtime = runtimes_.at(node).get();
    machine.files = MakeFileSystem(machine.disk.get(), runtime);
    runtime->Spawn("disk", [this, &machine, runtime] {
      machine.files->MakeDirectory("/log").IgnoreError();
      const auto file = machine.files->Open("/log/wal-1", {.create = true});
      if (!file.ok()) return;
      std::string read;
      for (char page = 'a';; page = page == 'z' ? 'a' : char(page + 1)) {
        runtime->Sleep(kMillisecond);
        if (!uses_disks) continue;
        (*file)
            ->WriteAt((*file)->Size(), std::string(4096, page))
            .IgnoreError();
        (*file)->Sync().IgnoreError();
        machine.disk->DropCaches();
        (*file)->ReadAt(0, 4096, &read).IgnoreError();
      }
    });
  }

  World world_;
  SimNetwork network_;
  std::vector<NodeId> replicas_{N(1), N(2), N(3), N(4), N(5)};
  std::vector<NodeId> config_{M(1)};
  std::vector<NodeId> clients_{C(1)};
  std::map<NodeId, std::unique_ptr<NodeRuntime>> runtimes_;
  std::map<NodeId, std::unique_ptr<SimBus>> buses_;
  std::map<NodeId, Machine> machines_;
};

inline FaultSpec Timed(std::string id, FaultKind kind, Nanos at,
                       std::vector<Target> nodes = {},
                       std::optional<Nanos> length = std::nullopt) {
  FaultSpec fault;
  fault.id = std::move(id);
  fault.kind = kind;
  fault.trigger.at = at;
  fault.nodes = std::move(nodes);
  if (length) fault.duration = NanosRange{*length, *length};
  return fault;
}

}  // namespace wringer::sim

#endif  // WR_TESTS_SIM_WORLD_FAULT_FAKE_TARGET_H_

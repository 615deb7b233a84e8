// The interface through which faults act on the cluster: which nodes exist,
// which one leads, and what can be done to a node. Implemented by
// sim/systems/kv/cluster and, for tests, by a small fake.
//
// The functions that change a node are never called from a node's handler or
// fiber, so the node is always between two of its steps.
#ifndef WR_SIM_WORLD_FAULT_FAULT_TARGET_H_
#define WR_SIM_WORLD_FAULT_FAULT_TARGET_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "sim/scenario/fault_spec.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/core/world.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

class NodeDisk;

// How a node crashes.
enum class CrashType : std::uint8_t {
  kProcess,    // memory lost, page cache survives
  kPowerLoss,  // also loses a random part of the unsynced bytes
  kOsCrash,    // like kPowerLoss, but bytes on the device survive
  kWipe,       // the disk comes back empty
};

// Chooses the state of the disk after a power loss or an OS crash.
struct PowerLossChoice {
  std::uint64_t random_key = 0;  // key of the random draws
  Ppm keep = 0;                  // probability that an unsynced piece survives
  // Only for power losses. If not 0, nothing is drawn: this is the number of a
  // state in LegalCrashStates (called with the limit kMaxCrashStates). If
  // there are fewer states, the last one is used.
  std::uint64_t state = 0;
};

// What a node's crash destroyed: evidence for the fault ledger.
struct NodeCrashReport {
  std::uint64_t messages_lost = 0;     // lost with the node's connections
  std::uint64_t log_entries_lost = 0;  // accepted, but not yet durable
  std::uint64_t units_lost = 0;        // lost disk changes, not yet durable
  std::uint64_t bytes_lost = 0;
  std::uint64_t sectors_torn = 0;
  std::uint64_t crash_states = 0;  // number of choices for `state`
  std::uint64_t files = 0;         // on a disk before it was wiped
  std::uint64_t files_erased = 0;
};

// The result of an operator command.
struct CommandResult {
  bool done = false;
  std::string text;  // what was changed, or why nothing was
  // Set if the command only asks for a change that the cluster makes later.
  // Returns true if the change, or a part of it, has happened by now.
  std::function<bool()> happened{};
  // Returns true if the cluster is now in the state that the command asks for.
  // Unset: it is as soon as the command is `done`.
  std::function<bool()> goal_holds{};
  // Set if some groups refused the command. Resubmits it to those groups.
  std::function<CommandResult()> retry{};
};

class FaultTarget {
 public:
  virtual ~FaultTarget() = default;

  // ---- nodes and roles ----
  virtual const std::vector<NodeId>& Replicas() const = 0;     // ascending
  virtual const std::vector<NodeId>& ConfigNodes() const = 0;  // ascending
  virtual const std::vector<NodeId>& Clients() const = 0;      // ascending
  virtual std::vector<NodeId> Zone(Slice name) const = 0;
  // The node that has led the first data group in the highest term or epoch,
  // even if it is down now; kNoNode if that group never had a leader.
  virtual NodeId Leader() const = 0;
  // The leaders of all groups, each once, ascending.
  virtual std::vector<NodeId> Leaders() const {
    return Leader() == kNoNode ? std::vector<NodeId>{} : std::vector{Leader()};
  }
  // The leader before Leader(); kNoNode if there was none.
  virtual NodeId FormerLeader() const = 0;

  // False if the replication model has no leader and no followers.
  virtual bool HasRoles() const { return true; }

  // True if the node runs the test, not the system under test. Only faults of
  // the network hit it.
  virtual bool IsDriver(NodeId) const { return false; }
  // True for a driver that stands in for a service. Its sends trigger faults.
  virtual bool IsExternal(NodeId) const { return false; }

  // The member that leads a raft config service; kNoNode if there is none.
  virtual NodeId ConfigLeader() const { return kNoNode; }

  // ---- processes ----
  virtual bool Up(NodeId node) const = 0;  // booted, perhaps paused
  virtual bool Paused(NodeId node) const = 0;
  // `choice` is for kPowerLoss and kOsCrash. If the node is already down, only
  // its disk is hit. REQUIRES: Up(node) || Disk(node) != nullptr.
  virtual NodeCrashReport Kill(NodeId node, CrashType death,
                               const PowerLossChoice& choice) = 0;
  // REQUIRES: !Up(node).
  virtual void Restart(NodeId node) = 0;
  // REQUIRES: Up(node) && !Paused(node).
  virtual void Pause(NodeId node) = 0;
  // Returns the number of messages that were queued during the pause. REQUIRES:
  // Paused(node).
  virtual std::uint64_t Resume(NodeId node) = 0;

  // These are only for guests. REQUIRES: Up(node).
  // Sends the stop signal. The node may stay up until it is killed.
  virtual void Terminate(NodeId) {}
  // Returns how many TCP connections were reset.
  virtual std::uint64_t ResetConnections(NodeId) { return 0; }
  // Kills one of the server's processes, which `random_key` selects among those
  // whose name matches `pattern` (empty: all). Returns "postgres (process 7)",
  // or "" if there is none.
  virtual std::string KillProcess(NodeId, Slice /*pattern*/,
                                  std::uint64_t /*key*/) {
    return "";
  }

  virtual bool IsContainer(NodeId) const { return false; }
  // Prepares the next start as that of a new container. Returns what that has:
  // "a fresh root and the address 10.0.128.2". REQUIRES: IsContainer(node) &&
  // !Up(node).
  virtual std::string Recreate(NodeId, bool /*keep_root*/) { return ""; }

  // ---- parts of the world ----
  virtual World& world() = 0;
  virtual SimNetwork& network() = 0;
  // The node's runtime, whose clocks survive its crashes; null for an unknown
  // node.
  virtual NodeRuntime* Runtime(NodeId node) = 0;
  // Call it before `fault` changes the clocks of the node.
  virtual void NoteClockFault(NodeId /*node*/, const FaultSpec& /*fault*/) {}

  // The node's disk, which survives its crashes; null if it has none.
  virtual NodeDisk* Disk(NodeId node) = 0;
  // Call it when the disk of the node is copied, to be restored later.
  virtual void NoteDiskCopied(NodeId) {}
  // Call it when the disk of the node was wiped, or replaced by an old copy.
  // Returns true if so many disks of one of the node's groups are replaced that
  // the group must go back to an old copy (GroupMonitor::OnDiskReplaced).
  virtual bool NoteDiskReplaced(NodeId, bool /*old_copy*/) { return false; }

  // ---- configuration ----
  virtual CommandResult ChangeConfig(ConfigAction action, NodeId node,
                                     const std::vector<NodeId>& in_sync) = 0;
  // Makes one change for all `nodes` in `group`. If `group` is 0, changes each
  // group in which these nodes have a replica. REQUIRES: `nodes` is ascending
  // and not empty.
  virtual CommandResult ChangeMembership(MembershipAction action,
                                         const std::vector<NodeId>& nodes,
                                         GroupId group) = 0;
  // Begins a split, move or merge of shards.
  // REQUIRES: IsShardFault(command.kind).
  virtual CommandResult ChangeShards(const FaultSpec& command) {
    return {false, command.id + ": there are no shards"};
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_FAULT_TARGET_H_

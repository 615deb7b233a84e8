// Lets oracles, timelines and tests observe a replica, through a view of its
// state between events and through callbacks. Observing changes nothing.
#ifndef WR_ENGINE_REPLICA_CONTRACT_INTROSPECTION_H_
#define WR_ENGINE_REPLICA_CONTRACT_INTROSPECTION_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/log_store/log_store.h"
#include "engine/replication/replicator.h"
#include "engine/session/result.h"
#include "engine/shard/ownership.h"

namespace wringer::replica {

enum class ReplicaState : std::uint8_t {
  kBooting,  // reads its disk; ignores all frames
  kServing,
  kHalted,  // after a failure of its disk or data; refuses all requests
};

struct ReplicaCounters {
  std::uint64_t frames_malformed = 0;  // dropped as invalid
  std::uint64_t requests = 0;
  std::uint64_t requests_shed = 0;         // refused because of overload
  std::uint64_t requests_expired = 0;      // dropped: their deadline had passed
  std::uint64_t retries_deduplicated = 0;  // from the session table
  std::uint64_t entries_applied = 0;
};

// How long the fibers that use the storage engine were busy since the replica
// started, including their waits for the disk.
struct BusyTimes {
  Nanos reads = 0;   // the mean of the fibers that read keys for clients
  Nanos writes = 0;  // the one fiber that executes writes, without its syncs
};

struct ReplicaView {
  NodeId id;
  Incarnation incarnation;
  ReplicaState state = ReplicaState::kBooting;
  // Null while booting. Valid until the next event of the node.
  const replication::Status* replication = nullptr;
  LogPosition log_base;
  LogPosition log_last;  // the last entry given to the log
  log_store::DurablePoint durable;
  LogPosition log_loss_detectable_upto;  // see LogStore::loss_detectable_upto
  // Entries that the last recovery reported as corrupt, ascending. Null while
  // booting.
  const std::vector<LogIndex>* corrupt_entries = nullptr;
  LogPosition applied;
  // Digest of the user data, at `applied` (log models) or now (leaderless). 0
  // if the replica keeps no digest.
  std::uint64_t state_digest = 0;
  std::uint64_t snapshot_progress = 0;  // see SnapshotReceiver::received_bytes
  std::size_t open_requests = 0;
  std::size_t sessions = 0;
};

// The resources that a replica holds for unfinished work.
struct ResourceUsage {
  std::size_t requests = 0;          // open client requests
  std::uint64_t oldest_request = 0;  // an id of the oldest one
  std::size_t messages = 0;          // messages that wait for a promise
  std::size_t locks = 0;             // queued transactions and reserved keys
  std::size_t arriving_snapshots = 0;
  std::size_t read_views = 0;  // kept for a query, or to send a snapshot
  bool has_maintenance_work = false;
};

// A message or reply with a promise is about to be sent.
struct PromiseSent {
  NodeId node;
  Incarnation incarnation;
  NodeId to;
  std::size_t receivers = 1;  // `to`, and others that get the same message
  bool is_reply = false;      // to a client
  const replication::Promise* promise = nullptr;
};

// Entries were given to the log to be written, after an entry of term
// `previous_term`.
struct EntriesAppended {
  NodeId node;
  Incarnation incarnation;
  Term previous_term;  // 0: there is no such entry, or the log no longer has it
  const std::vector<replication::LogEntry>* entries = nullptr;  // not empty
  bool is_leader = false;  // the node has made these entries itself
};

// One log entry was executed. Its effects, its session record and the applied
// position are in the engine.
struct EntryApplied {
  NodeId node;
  Incarnation incarnation;
  LogPosition position;
  replication::EntryKind kind = replication::EntryKind::kNoop;
  Slice payload;  // valid during the call
  std::uint64_t payload_hash = 0;
  std::uint64_t state_digest = 0;  // after this entry
  // Valid during the call. A retry is not executed again: it has the result and
  // the log position of the first attempt.
  const session::Result* result = nullptr;
};

struct Tombstone {
  std::string key;  // a routing key (engine/shard/placement.h)
  OpId tag;
  bool operator==(const Tombstone&) const = default;
};

// The log entry at `position` is about to purge tombstones. The node reports
// this before the write, because a crash could prevent a later report.
struct TombstonesPurging {
  NodeId node;
  LogPosition position;
  const std::vector<Tombstone>* tombstones = nullptr;  // not empty
};

// A key in the store of a leaderless node has changed. The node reports this
// after the write, which is synced only if the sync policy requires it. But it
// reports the removal of a tombstone before the write, because a crash could
// prevent a later report. If watches_store() is true, a boot reports every key.
struct StoreChanged {
  NodeId node;
  replication::StoreSpace space = replication::StoreSpace::kData;
  NodeId owner;  // kHint: the node the hint is for
  Slice key;
  const replication::VersionedValue* value = nullptr;  // null: removed
};

// A leaderless node has read its store, to answer with the result.
struct StoreRead {
  NodeId node;
  Slice key;
  const replication::VersionedValue* value = nullptr;  // null: not found
};

// A coordinator or leader acknowledges a write.
struct WriteAcknowledged {
  NodeId node;
  Slice key;
  replication::Version version;  // leaderless
  LogPosition position;          // models with a log: the entry
  wire::WriteLevel requested_level;
  wire::WriteLevel delivered_level;
};

struct RoleChanged {
  NodeId node;
  Incarnation incarnation;
  replication::Role role = replication::Role::kStarting;
  Term term;
  NodeId leader;  // according to this node
  // The last meta data that was given to the disk before this change.
  MetaVersion meta;
};

// A replica snapshot is about to replace the state and the log. A node that
// dies before it reports SnapshotInstallFinished may restart with either state.
struct SnapshotInstalling {
  NodeId node;
  Incarnation incarnation;
  LogPosition position;
};

struct SnapshotInstallFinished {
  NodeId node;
  Incarnation incarnation;
  LogPosition position;
  std::uint64_t state_digest = 0;
};

// A member of the config group executed a command that changed the view.
struct ViewInstalled {
  NodeId node;
  Incarnation incarnation;
  const replication::ClusterView* view = nullptr;
};

// A replica executed a change of the key ranges that its group owns.
struct OwnershipChanged {
  NodeId node;
  GroupId group;
  LogPosition position;                   // of the change
  const shard::Change* change = nullptr;  // without its records
  const shard::Ownership* owned = nullptr;
  // A summary of the group's records in the range. Set only if watches_store()
  // is true and the group stops (freeze) or begins (grant) to own the range.
  shard::RangeSummary range_contents{};
};

struct ReplicaHalted {
  NodeId node;
  Incarnation incarnation;
  absl::Status why;
  // The data is intact, but has entries that the other replicas have lost.
  bool diverged = false;
};

// The node has left the group and deletes its replica. If the node becomes a
// member again, it starts with an empty replica.
struct ReplicaDeleted {
  NodeId node;
  GroupId group;
};

// Calls come from inside the node's events. Observers must not call back into
// the node, draw random numbers, schedule events or change anything.
class ReplicaObserver {
 public:
  virtual ~ReplicaObserver() = default;
  virtual void OnServing(const ReplicaView&) {}
  virtual void OnPromise(const PromiseSent&) {}
  virtual void OnAppended(const EntriesAppended&) {}
  virtual void OnApplied(const EntryApplied&) {}
  virtual void OnPurging(const TombstonesPurging&) {}
  // True if the replica must report its stored data, which is expensive: each
  // boot of a leaderless node reports every item, and a moving range is
  // reported with its contents. For simulations.
  virtual bool watches_store() const { return false; }
  virtual void OnStoreChanged(const StoreChanged&) {}
  virtual void OnStoreRead(const StoreRead&) {}
  // The replica found `damage` and is about to move its data to another
  // directory. After the next start it has no data, and gets it from the other
  // replicas. The status kAborted means that the replica has executed entries
  // that the other replicas have lost; then the log is moved too.
  virtual void OnStateLost(NodeId, const absl::Status& /*damage*/) {}
  // The replica refused a replica snapshot, because the received data is
  // corrupt.
  virtual void OnSnapshotCorrupt(NodeId, const absl::Status& /*why*/) {}
  // The replica has read a part of its data again, and found no corruption.
  virtual void OnScrubbed(NodeId) {}
  virtual void OnWriteAcknowledged(const WriteAcknowledged&) {}
  virtual void OnSnapshotInstalling(const SnapshotInstalling&) {}
  virtual void OnSnapshotInstalled(const SnapshotInstallFinished&) {}
  virtual void OnRoleChanged(const RoleChanged&) {}
  virtual void OnViewInstalled(const ViewInstalled&) {}
  virtual void OnOwnershipChanged(const OwnershipChanged&) {}
  virtual void OnHalted(const ReplicaHalted&) {}
  // Called again if the node dies before all files are deleted.
  virtual void OnDeleted(const ReplicaDeleted&) {}
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_CONTRACT_INTROSPECTION_H_

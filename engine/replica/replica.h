// One node's copy of one group. This class creates the parts and connects them;
// no part knows all the others. engine/node passes it the frames (network
// messages) of its group.
//
//   frames in ──> OnFrame ────> Driver ──> Replicator::Step (pure)
//                                 │ its outputs (struct Ready), in order
//        ┌──────────┬─────────────┼───────────┬──────────────┐
//     LogStore   Promises      Outbox      Applier /      Responder
//     (WAL)      (wait for     (frames     MergeApplier   (tickets,
//                 durable)      out)       (engine)        replies)
//
// Frames, timers and completions are handled by functions that never wait. Each
// task that may wait has its own fiber: boot, WAL writer (in the log store),
// applier, readers, maintenance, snapshots, fetches from disk.
//
// When its node crashes, the fibers of a replica are unwound where they wait,
// and this object is destroyed. The destructor uses no other objects.
#ifndef WR_ENGINE_REPLICA_REPLICA_H_
#define WR_ENGINE_REPLICA_REPLICA_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/driver.h"
#include "engine/replica/parts.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

class Replica {
 public:
  // kInvalidArgument if the options are invalid. `env` and `observer` (which
  // may be null) must outlive the replica.
  static absl::StatusOr<std::unique_ptr<Replica>> Create(
      const ReplicaOptions& options, env::Env* env, ReplicaObserver* observer);

  // Starts recovery on a fiber; frames are dropped until recovery is done.
  // Does not yield. Call once.
  void Boot();

  // Handles a frame; does not yield. A malformed body is counted and dropped.
  // REQUIRES: the frame belongs to this cluster and group.
  void OnFrame(NodeId from, const wire::FrameHeader& header, Slice body);

  // Reads the newest version of a key immediately, with the guarantees of level
  // `strong`. Returns false if that needs other replicas, the disk, or an entry
  // that is not executed yet, and always in a cluster with shards; then send a
  // request instead. A missing key is returned as a tombstone. Does not yield.
  // `found->value` is valid until the next event.
  bool ReadNow(Slice key, StoredValue* found);

  // Commands from outside the protocol. None yields.
  // A command returns an empty text if it was accepted. Otherwise it returns
  // the reason, as the rest of a sentence that starts with the node's name. The
  // next two work only with Raft; with other models their result means nothing.
  Slice ChangeMembers(replication::ChangeMembers change);
  Slice TransferLeadership(NodeId to);
  // False until `node` is known to run a program that can execute this group's
  // log (Upgrader::MayJoin). REQUIRES: the model has a log.
  bool MayJoin(NodeId node) { return parts_.upgrader->MayJoin(node); }
  // Makes `primary` the primary, at the request of an operator
  // (config_member.h). Works only on a member of the config group.
  bool Appoint(NodeId primary, std::vector<NodeId> in_sync);
  // Primary-backup: an operator makes this replica the primary, without the
  // config service. The old primary goes on until it learns of the new epoch.
  Slice Promote();

  // Changes ReplicaOptions::keep_tombstones. Does not yield.
  // REQUIRES: `time` > 0.
  void KeepTombstonesFor(Nanos time);

  // Stops the replica, because the node has left the group. Waiting fibers
  // remain; the owner of `env` ends them.
  void Close() { driver_->Close(); }

  GroupId group() const { return parts_.options.group; }
  const ReplicaOptions& options() const { return parts_.options; }

  // The format of the group's log; 0 while the replica starts.
  Format format() const {
    return driver_->started() && parts_.applier != nullptr
               ? parts_.applier->format()
               : 0;
  }
  ReplicaView Inspect() const;
  // REQUIRES: the replica serves.
  ResourceUsage resource_usage() const { return driver_->resource_usage(); }
  // Appends the modes of all components. REQUIRES: the replica serves.
  void ListDegradedModes(DegradedModes* modes) const {
    parts_.replicator->ListDegradedModes(modes);
    driver_->admission().ListDegradedModes(modes);
    parts_.maintenance->ListDegradedModes(modes);
  }
  // Faster than Inspect: sets only `id`, `state`, `replication`, `durable` and
  // the fields about the log.
  ReplicaView InspectLog() const;
  // The same as Inspect().replication.
  const replication::Status* status() const {
    return driver_->started() ? &parts_.replicator->status() : nullptr;
  }
  bool is_leader() const {
    return status() != nullptr && status()->role == replication::Role::kLeader;
  }
  // If this number is unchanged, status(), election() and log() are unchanged.
  std::uint64_t change_count() const { return driver_->change_count(); }
  const log_store::LogStore& log() const { return *parts_.log; }
  // The same as Inspect().applied.
  LogPosition applied() const;
  replication::ElectionView election() const {
    return driver_->started() ? parts_.replicator->election()
                              : replication::ElectionView{};
  }
  // True if the failure detector suspects that `peer` is dead; false without a
  // detector.
  bool Suspects(NodeId peer) const {
    return parts_.detector != nullptr && parts_.detector->Suspects(peer);
  }
  MetaVersion durable_meta() const { return parts_.log->durable().meta; }
  const ReplicaCounters& counters() const { return parts_.counters; }
  const replication::Capabilities& capabilities() const {
    return parts_.replicator->capabilities();
  }
  // The records of transactions over several groups. Null while the replica
  // starts, and for leaderless models.
  const txn::Participant::Records* transactions() const {
    return driver_->started() && parts_.applier != nullptr
               ? &parts_.applier->transactions()
               : nullptr;
  }
  // The key ranges of the group. Null in the same cases as transactions().
  const shard::Ownership* owned_ranges() const {
    return transactions() != nullptr ? &parts_.applier->owned_ranges()
                                     : nullptr;
  }
  // The indexes of the group. Null in the same cases as transactions().
  const IndexState::Indexes* indexes() const {
    return transactions() != nullptr ? &parts_.applier->indexes() : nullptr;
  }
  // The cluster view that this replica has applied last. Null unless this
  // replica is a member of the config group.
  const replication::ClusterView* config_view() const {
    return parts_.config_member == nullptr ? nullptr
                                           : &parts_.config_member->view();
  }
  // See Applier::keys_expired; 0 for leaderless models.
  std::uint64_t keys_expired() const {
    return parts_.applier == nullptr ? 0 : parts_.applier->keys_expired();
  }
  BusyTimes busy_times() const;
  storage::EngineStats engine_stats() const { return parts_.engine->stats(); }
  // Use only to read, on a fiber of this node, for a final check of the data.
  storage::StorageEngine* engine() const { return parts_.engine.get(); }

 private:
  Replica(const ReplicaOptions& options, env::Env* env,
          ReplicaObserver* observer);
  absl::Status Build();
  // Builds the parts that only models with a log have.
  void BuildLogParts();
  void BuildConfigMember();
  // Proposes the deletion of these values.
  void ProposeExpiry(const std::vector<ExpiredValue>& values);
  // Proposes the next step of building this index.
  void ProposeIndexBuildStep(const std::string& name);
  // Proposes an internal command, which clients may not send.
  void ProposeInternal(wire::OpKind kind, std::string value);
  void RunBoot();
  void OnClientRequest(NodeId from, Nanos timeout, Slice body);
  Admission::Request MakeAdmissionRequest(wire::OpKind kind, std::size_t bytes,
                                          Nanos timeout) const;
  // Refuses a request for which the replica has no capacity. If it is `stuck`,
  // its client is told to try another node.
  void Shed(NodeId from, const wire::ClientRequest& request, bool stuck);
  void RecordLoad(const wire::Command& command);
  // For leaderless models. False if the request must not be executed, because a
  // duplicate of it may have been executed already.
  bool CheckNotDuplicate(NodeId from, const wire::ClientRequest& request);
  bool SupportsOperation(wire::OpKind kind) const;
  // True if this replica leads, and so many log entries wait to be executed
  // that it must refuse writes.
  bool BacklogIsFull() const;
  bool WithinLimits(const wire::ClientRequest& request) const;
  // True if the disk has too little free space for this request. Some space is
  // reserved for the log and the storage engine, which would halt without it.
  bool LacksSpace(const wire::Command& command);
  // Transfers leadership to another voter, whose disk may have space.
  void StepDownForFullDisk();

  ReplicaComponents parts_;
  ReplicaObserver null_observer_;
  std::unique_ptr<Driver> driver_;
  bool recovery_finished_ = false;     // also set if recovery failed
  std::uint64_t free_bytes_ = 0;       // free disk space at the last check
  Nanos next_space_check_ = 0;         // time of the next check
  std::size_t transfer_attempts_ = 0;  // attempts of StepDownForFullDisk
  Nanos next_transfer_at_ = 0;         // earliest time of the next attempt
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_REPLICA_H_

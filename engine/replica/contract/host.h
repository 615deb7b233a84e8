// The interface through which the parts of a replica report to the Driver
// (engine/replica/driver.h), which runs the replication model. No call yields.
#ifndef WR_ENGINE_REPLICA_CONTRACT_HOST_H_
#define WR_ENGINE_REPLICA_CONTRACT_HOST_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/types.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replication/replicator.h"
#include "engine/session/result.h"

namespace wringer::replica {

// The result of a read. Unless it is a read of one key, `found` is true and
// `value` is the encoded result.
struct ReadResult {
  bool found = false;
  OpId tag;  // tag of the value or tombstone
  std::string value;
  bool is_record = false;  // `value` is an encoded record of fields
  LogPosition position;    // the state it was read from
};

class Host {
 public:
  virtual ~Host() = default;

  // Gives the model one input and carries out its outputs.
  virtual void Step(replication::InputBody body) = 0;

  // True if a client of this node waits for the entry at `position`.
  virtual bool IsAwaited(LogPosition position) const = 0;
  // `entry` was executed. If `result.outcome` is not kOk, it was refused and
  // changed no user data.
  virtual void OnExecuted(const replication::LogEntry& entry,
                          const session::Result& result) = 0;
  // The entry at this position is about to remove these tombstones.
  virtual void OnPurging(LogPosition, const std::vector<Tombstone>&) {}
  // Everything up to `applied` was executed.
  virtual void OnAppliedUpTo(LogPosition applied) = 0;
  // A replica snapshot is about to replace the engine's contents.
  virtual void OnSnapshotInstalling(LogPosition at) = 0;
  // A replica snapshot replaced the engine's contents, or was refused.
  virtual void OnSnapshotInstalled(LogPosition at, bool ok) = 0;
  // The received part of a replica snapshot is corrupt, and was refused.
  virtual void OnSnapshotCorrupt(const absl::Status& why) = 0;
  // A step of the scrub found no corruption.
  virtual void OnScrubbed() = 0;
  // The log is about to be reset: it loses all entries and its start position.
  virtual void OnLogRestarting() = 0;

  // Ends the read of `ticket` and returns true, if its client no longer waits.
  virtual bool DropIfExpired(replication::Ticket) { return false; }
  // The result of the read that `ticket` asked for.
  virtual void OnRead(replication::Ticket ticket,
                      absl::StatusOr<ReadResult> response) = 0;
  // A merge (a write to a leaderless store) is durable, so the messages and
  // replies that waited for it may be sent.
  virtual void OnMerged(replication::StoreOpId op,
                        const replication::Version& winner) = 0;
  // See ReplicaObserver::watches_store.
  virtual bool WatchesStore() const = 0;
  // The store now holds `held` under `stored_key`; null: no value. The change
  // is as durable as the sync policy makes it.
  virtual void OnStoreChanged(Slice stored_key,
                              const replication::VersionedValue* held) = 0;
  // `key` was read, and the response is about to be sent.
  virtual void OnStoreRead(Slice key,
                           const replication::VersionedValue* held) = 0;
  // A merge failed because the disk is full. The messages and replies that
  // waited for it are dropped.
  virtual void OnMergeFailed(replication::StoreOpId op) = 0;

  // The disk failed or data is corrupt. The replica stops serving until a
  // restart.
  virtual void Halt(const absl::Status& why) = 0;
  // Like Halt, after a call of the storage engine failed. If its data is
  // corrupt and other replicas can restore it, the files are quarantined first
  // (quarantine.h).
  virtual void OnStorageEngineFailed(const absl::Status& why) = 0;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_CONTRACT_HOST_H_

// Receives a replica snapshot: stores the parts as they arrive, on a fiber of
// its own. Then it gives the complete snapshot to the applier, which installs
// it between two log entries. Until then the replica continues with its old
// state.
//
// The parts go into a storage::Replacement, so the engine decides whether they
// wait on disk or in memory. This class holds at most one part and one record.
#ifndef WR_ENGINE_REPLICA_STATE_SNAPSHOT_RECEIVER_H_
#define WR_ENGINE_REPLICA_STATE_SNAPSHOT_RECEIVER_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "engine/env/env.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/state/applier.h"
#include "engine/replica/state/snapshot_stream.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

class SnapshotReceiver {
 public:
  // After this time the sender has released its read view, and cannot continue.
  static constexpr Nanos kAbandonedAfter = 60 * kSecond;

  SnapshotReceiver(const ReplicaOptions& options, env::Env* env,
                   storage::StorageEngine* engine, Applier* applier,
                   Host* host);
  ~SnapshotReceiver();
  SnapshotReceiver(const SnapshotReceiver&) = delete;
  SnapshotReceiver& operator=(const SnapshotReceiver&) = delete;
  void Start();
  // Does not yield. A part at offset 0 begins a new snapshot. Later, the
  // replication model gets the input SnapshotStored; after the last part,
  // Host::OnSnapshotInstalled is called instead. A part is refused if it is
  // corrupt, does not follow the part before it, or does not fit on the disk.
  // Then the model gets SnapshotInstalled with ok = false.
  void Submit(replication::SnapshotWrite part);
  // Frees an incomplete snapshot whose parts have stopped coming, for example
  // because a new leader sends entries instead. A later part is refused. Does
  // not yield.
  void DropAbandoned();
  bool receiving() const { return incoming_.has_value(); }
  void Stop() { stopped_ = true; }

  // Bytes of snapshots stored since the boot. If a transfer restarts, bytes
  // that were stored before are not counted again, so this grows only with real
  // progress.
  std::uint64_t received_bytes() const { return received_bytes_; }

 private:
  struct IncomingSnapshot {
    LogPosition position;
    bool diverged = false;
    std::uint64_t stored_bytes = 0;
    SnapshotReader reader;
    std::unique_ptr<storage::Replacement> contents;
  };

  void Run();
  // An error means that the engine failed, and halts the replica. A full disk
  // is not an error: the snapshot is refused, and the sender tries again later.
  absl::Status Store(const replication::SnapshotWrite& part);
  void RecordProgress();
  void Refuse(LogPosition at, const absl::Status& why);
  void RefuseForSpace(LogPosition at, const absl::Status& why);  // may yield

  const ReplicaOptions& options_;
  env::Env* const env_;
  storage::StorageEngine* const engine_;
  Applier* const applier_;
  Host* const host_;
  bool stopped_ = false;
  bool storing_ = false;
  Nanos last_part_at_ = 0;  // when the last part had been stored
  env::Mailbox<replication::SnapshotWrite> parts_;
  std::optional<IncomingSnapshot> incoming_;
  storage::WriteBatch record_batch_;  // a member to reuse its memory
  std::uint64_t received_bytes_ = 0;
  // The newest snapshot that began to arrive, and how many bytes were stored.
  LogPosition newest_snapshot_;
  std::uint64_t newest_stored_bytes_ = 0;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_SNAPSHOT_RECEIVER_H_

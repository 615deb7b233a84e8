// Executes the committed log, in order, on a fiber of its own.
//
// Each entry is written as one storage::WriteBatch. The batch has the entry's
// effects, the session record that prevents a second execution, and the cursor:
// the last applied position, plus the digest of the data if the replica keeps
// one. So state, sessions and cursor always agree after a recovery, and a boot
// reads the cursor instead of all data.
//
// The engine orders batches by sequence numbers. The number of a batch is
// computed from its log index, so the engine's durable sequence number tells
// which entries a checkpoint covers. The offset between the two numberings
// changes only when a replica snapshot replaces the contents; Load then
// computes it again.
#ifndef WR_ENGINE_REPLICA_STATE_APPLIER_H_
#define WR_ENGINE_REPLICA_STATE_APPLIER_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/log_store/log_store.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/state/config_machine.h"
#include "engine/replica/state/index_state.h"
#include "engine/replica/state/shard_state.h"
#include "engine/replica/state/stored_value.h"
#include "engine/replica/state/txn_state.h"
#include "engine/session/session_table.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

// A replica snapshot that has fully arrived. It holds the sender's contents at
// `position`, including the cursor. It is stored and checked, but not installed
// yet.
struct ReceivedSnapshot {
  LogPosition position;
  std::unique_ptr<storage::Replacement> contents;
  bool diverged = false;  // see SnapshotWrite
};

class Applier {
 public:
  // All pointers must outlive the applier. If `machine` is set, the log holds
  // config commands, and there is no user data.
  Applier(const ReplicaOptions& options, env::Env* env,
          storage::StorageEngine* engine, log_store::LogStore* log, Host* host,
          ConfigMachine* machine = nullptr);

  // Reads cursor, sessions and digest from the opened engine. May yield.
  absl::Status Load();
  // Starts the fiber. REQUIRES: Load() has succeeded.
  void Start();
  // Entries up to `upto` may be executed. Does not yield.
  void Commit(LogIndex upto);
  // Installs `snapshot` once the current entry is executed. Does not yield;
  // Host::OnSnapshotInstalled reports the result.
  void Install(ReceivedSnapshot snapshot);
  // Call when more of the log is durable.
  void OnDurable() {
    if (waits_for_log_) work_available_.WakeOne();
  }
  void Stop() {
    stopped_ = true;
    OnDurable();
  }

  LogPosition applied() const { return applied_; }
  // The number of committed entries that are not yet executed.
  std::uint64_t backlog() const {
    return commit_index_ > applied_.index
               ? commit_index_.value() - applied_.index.value()
               : 0;
  }
  // The time to execute the entries up to `index`, at the recent speed.
  Nanos EstimateTimeToApply(LogIndex index) const;
  // The total time that executing entries has taken, until now.
  Nanos busy_time() const;
  // 0 if the replica keeps no digest.
  std::uint64_t state_digest() const { return digest_.value(); }
  // Payload of the last executed kConfig entry, which lists the group's
  // members.
  const std::string& config() const { return config_; }
  const session::SessionTable& sessions() const { return sessions_; }
  // The key ranges that the group owns at applied().
  const shard::Ownership& owned_ranges() const { return shards_.owned(); }
  // Transactions over several groups at applied(), and the keys that they have
  // locked.
  const txn::Participant::Records& transactions() const {
    return txns_.records();
  }
  const txn::LockTable& locks() const { return txns_.locks(); }
  // The format of the group at applied().
  Format format() const { return format_; }
  const IndexState::Indexes& indexes() const { return indexes_.indexes(); }
  // The shard::Change made by the last executed entry; null if there was none.
  const shard::Change* ownership_change() const {
    return ownership_changed_ ? &shards_.last_change() : nullptr;
  }
  // See ShardState::range_contents().
  const shard::RangeSummary& range_contents() const {
    return shards_.range_contents();
  }
  std::uint64_t bytes_applied() const { return bytes_applied_; }
  // Lower bound of all expiry times, in ms since 1970. 0: no value expires.
  std::int64_t earliest_expiry() const { return earliest_expiry_; }
  // For the Expirer (engine/replica/expirer.h). It calls ResetEarliestExpiry
  // before it scans the expiry records, and RecordExpiry with the earliest time
  // found. Writes during the scan also call RecordExpiry, so no expiry time is
  // missed.
  void ResetEarliestExpiry() { earliest_expiry_ = 0; }
  void RecordExpiry(std::int64_t time) {
    if (earliest_expiry_ == 0 || time < earliest_expiry_)
      earliest_expiry_ = time;
  }
  // Number of expiry times that were written since the start.
  std::uint64_t expiries_written() const { return expiries_written_; }
  // No tombstone was written after this index.
  LogIndex last_tombstone() const { return last_tombstone_; }
  // Number of expired values that were deleted since the start.
  std::uint64_t keys_expired() const { return keys_expired_; }
  // Number of tombstones that were purged since the start.
  std::uint64_t tombstones_purged() const { return tombstones_purged_; }
  // What a command sees at the time `now`, in ms since 1970.
  ReadContext ReadContextAt(std::int64_t now) const {
    return ReadContext(now, purge_mark());
  }

  // A replica snapshot replaces the engine's contents first, and then Load
  // reads ownership, locks and indexes from the engine. Between the two steps,
  // the copies in memory are out of date. So a read saves snapshot_installs()
  // before it begins, and is invalid if StateReplacedSince(installs) is true
  // afterwards.
  std::uint64_t snapshot_installs() const { return snapshot_installs_; }
  bool StateReplacedSince(std::uint64_t installs) const {
    return installs != snapshot_installs_ ||
           (installing_ && engine_->last_sequence() != applied_sequence_);
  }

  // The position whose effects are in the engine at `sequence`.
  // REQUIRES: `sequence` is the engine's last sequence number now.
  LogPosition PositionAt(SequenceNumber sequence) const;
  // The greatest index that is fully written at `sequence`; at most applied().
  LogIndex IndexAt(SequenceNumber sequence) const;

 private:
  void Run();
  absl::Status ApplyPage();
  // `average_entry_time_`, after one more entry that took `took`.
  Nanos UpdatedEntryTime(Nanos took) const;
  absl::Status ApplyEntry(const replication::LogEntry& entry);
  // Collects the effects in `batch_` and `digest_delta_`. Before the call only
  // the position of `*result` is set.
  absl::Status Execute(const replication::LogEntry& entry,
                       session::Result* result);
  // Sets the format. Fails if this program does not support it.
  absl::Status ApplyFormat(Slice number);
  absl::Status ExecuteOnce(const wire::CommandView& command,
                           session::Result* result);
  // Before format 6, commands see expired values until they are deleted.
  ReadContext ReadContextOf(const wire::CommandView& command) const {
    return ReadContextAt(format_ >= 6 ? command.time.value_or(0) : 0);
  }
  absl::Status LoadPurgeMark();
  void StorePurgeMark();
  // Identifies the purges so far: see wire::AbsentTag.
  LogIndex purge_mark() const {
    return LogIndex(purged_upto_.value() + inherited_purge_mark_);
  }
  absl::Status ExecutePurge(const wire::CommandView& command,
                            LogPosition position);
  absl::Status ExecuteShardChange(const wire::CommandView& command,
                                  session::Result* result);
  // Notes the tombstones and counts the expiry times in `batch_`. Returns the
  // earliest of these times, or 0.
  std::int64_t TrackWrites(LogIndex index);
  // True if the command must be refused: the group does not own the key, or got
  // it only after the client chose the group, or a transaction has locked it.
  bool MustRefuse(const wire::CommandView& command,
                  session::Result* result) const;
  // REQUIRES: `key_` is the data key of the command.
  absl::Status ExecuteWrite(const wire::CommandView& command,
                            session::Result* result);
  absl::Status Write(const replication::LogEntry& entry);
  // Restarts the log at `at`, and waits until that is durable.
  void RestartLog(LogPosition at);
  absl::Status RunInstall(ReceivedSnapshot snapshot);
  absl::Status ReplaceState(const ReceivedSnapshot& snapshot, bool wait);
  SequenceNumber SequenceOf(LogIndex index) const;

  const ReplicaOptions& options_;
  env::Env* const env_;
  storage::StorageEngine* const engine_;
  log_store::LogStore* const log_;
  Host* const host_;
  ConfigMachine* const config_machine_;

  session::SessionTable sessions_;
  ShardState shards_;
  TxnState txns_;
  IndexState indexes_;
  bool ownership_changed_ = false;
  bool keeps_digest_ = true;
  StateDigest digest_;
  std::string config_;
  Format format_ = kFirstFormat;
  bool stopped_ = false;
  bool waits_for_log_ = false;  // until the log restart is durable

  LogIndex commit_index_;
  LogPosition applied_;
  SequenceNumber applied_sequence_;
  // The entry whose batch is being written. It may or may not be visible.
  LogPosition applying_;
  SequenceNumber applying_sequence_;
  // Sequence number = 2 * index + offset, wrapping.
  std::uint64_t sequence_offset_ = 0;
  std::uint64_t bytes_applied_ = 0;
  Nanos busy_time_ = 0;
  // Moving average of the time to execute an entry.
  Nanos average_entry_time_ = 0;
  Nanos timed_entries_ = 0;           // in that average
  std::optional<Nanos> entry_began_;  // of the entry that is being executed
  std::int64_t earliest_expiry_ = 0;
  std::uint64_t expiries_written_ = 0;
  LogIndex last_tombstone_;
  // The value of kPurgedKey.
  LogIndex purged_upto_;
  std::uint64_t inherited_purge_mark_ = 0;
  std::uint64_t keys_expired_ = 0;
  std::uint64_t tombstones_purged_ = 0;

  std::optional<ReceivedSnapshot> pending_snapshot_;
  bool installing_ = false;
  std::uint64_t snapshot_installs_ = 0;
  env::WaitQueue work_available_;

  // Data of the entries being executed; members to reuse their memory.
  std::vector<replication::LogEntry> entry_page_;
  storage::WriteBatch batch_;
  StateDigest digest_delta_;
  std::string key_;
  std::string value_buffer_;  // buffer for values the engine reads from files
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_APPLIER_H_

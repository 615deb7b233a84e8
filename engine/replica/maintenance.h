// Background work that the storage engine asks for, such as checkpoints and
// compactions. It runs on a fiber of its own, one step at a time. Another fiber
// looks for corruption in the files of the engine
// (ReplicaOptions::scrub_bytes_per_second).
//
// After a checkpoint the replicated log can be truncated. The model gets the
// input Checkpointed, and decides how many of the covered entries to keep.
#ifndef WR_ENGINE_REPLICA_MAINTENANCE_H_
#define WR_ENGINE_REPLICA_MAINTENANCE_H_

#include "absl/status/status.h"
#include "engine/base/degraded_mode.h"
#include "engine/env/env.h"
#include "engine/log_store/log_store.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/state/applier.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

class Maintenance {
 public:
  // Apart from keep_log, the retained log may take at most
  // 1/kRetainedLogSpaceDivisor of the free disk space.
  static constexpr std::uint64_t kRetainedLogSpaceDivisor = 8;
  // The longest pause between two attempts to free space on a nearly full disk.
  static constexpr Nanos kMaxReclaimPause = 60 * kSecond;

  // `applier` is null for leaderless models, which have no log to truncate.
  Maintenance(const ReplicaOptions& options, env::Env* env,
              storage::StorageEngine* engine, const log_store::LogStore* log,
              const Applier* applier, Host* host);
  ~Maintenance();
  Maintenance(const Maintenance&) = delete;
  Maintenance& operator=(const Maintenance&) = delete;
  void Start();
  // Call after a write was applied: wakes the fiber if there is work. Does not
  // yield.
  void MaybeSchedule();
  // The engine also gets work without a write: the end of a read view frees
  // files. Does not yield.
  void WakeIfEngineHasWork() {
    if (!work_available_.empty() && engine_->HasWork())
      work_available_.WakeOne();
  }
  // Waits until the log is durable up to the last entry that had been applied
  // when the storage engine was at `sequence`. This is needed because a leader
  // may execute entries that only other replicas have made durable. May yield.
  void AwaitLog(SequenceNumber sequence);
  // Call when more of the log is durable. Does not yield.
  void OnDurable() { log_waiters_.WakeAll(); }
  void Stop() { stopped_ = true; }
  std::uint64_t checkpoints() const { return checkpoints_; }
  bool HasWork() const { return engine_->HasWork() || CheckpointDue(); }
  void ListDegradedModes(DegradedModes* modes) const;

 private:
  void Run();
  void Scrub();
  // Forces checkpoints while the disk is nearly full, to free space.
  void FreeDiskSpace();
  // Lets the engine free the space of purged keys once the purge has ended.
  void ReclaimPurged();
  bool IsDiskNearlyFull() const;
  void OnScrubCorruption(const absl::Status& corruption);
  bool CheckpointDue() const;
  absl::Status DoWork();
  // Tells the model which log prefix it may drop. `keep` bytes of log must
  // remain.
  void ReportDroppablePrefix(std::uint64_t keep);
  // The highest index up to `upto` that has at least `keep` bytes of log after
  // it.
  LogIndex DropLimit(LogIndex upto, std::uint64_t keep) const;

  const ReplicaOptions& options_;
  env::Env* const env_;
  storage::StorageEngine* const engine_;
  const log_store::LogStore* const log_;
  const Applier* const applier_;
  Host* const host_;
  bool stopped_ = false;
  bool writing_ = false;             // the engine is writing files
  bool freeing_disk_space_ = false;  // FreeDiskSpace is running
  bool no_space_ = false;            // the last work failed for lack of space
  // Asks for a checkpoint, and then for StorageEngine::Reclaim.
  bool reclaim_due_ = false;
  bool awaits_purge_ = false;  // ReclaimPurged is running
  // Applier::tombstones_purged() when ReclaimPurged last looked, and when it
  // last asked for a checkpoint.
  std::uint64_t purged_at_last_check_ = 0;
  std::uint64_t purged_at_last_reclaim_ = 0;
  Nanos next_space_check_ = 0;  // when the free space is checked next
  std::uint64_t bytes_at_checkpoint_ = 0;
  std::uint64_t log_bytes_at_checkpoint_ = 0;
  LogIndex index_at_checkpoint_;
  std::uint64_t checkpoints_ = 0;
  LogIndex reported_droppable_index_;
  env::WaitQueue work_available_;
  env::WaitQueue log_waiters_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_MAINTENANCE_H_

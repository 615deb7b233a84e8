#include "engine/replica/maintenance.h"

#include <algorithm>

#include "engine/base/marks.h"
#include "engine/base/mul_div.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"

namespace wringer::replica {

namespace {

// Bytes that one scrub step reads.
constexpr std::uint64_t kScrubStepBytes = 256 << 10;
// The scrub pauses 9 times as long as a step took, so it uses at most 10% of a
// slow disk's time.
constexpr Nanos kScrubPauseFactor = 9;
// How often a nearly full disk is checked for space that can be freed.
constexpr Nanos kReclaimInterval = kSecond;
// A purge has ended if it has removed nothing for this long.
constexpr Nanos kPurgeIdleTime = kSecond;
// Reclaiming space reads all data. It is worth that only if one in this many
// entries of the engine was purged.
constexpr std::uint64_t kMaxKeysPerPurgedKey = 8;

}  // namespace

using env::Component;

Maintenance::Maintenance(const ReplicaOptions& options, env::Env* env,
                         storage::StorageEngine* engine,
                         const log_store::LogStore* log, const Applier* applier,
                         Host* host)
    : options_(options),
      env_(env),
      engine_(engine),
      log_(log),
      applier_(applier),
      host_(host),
      work_available_(env->fibers),
      log_waiters_(env->fibers) {}

Maintenance::~Maintenance() {
  if (writing_) WR_MARK(kCheckpointInterrupted);
}

void Maintenance::Start() {
  if (applier_ != nullptr) index_at_checkpoint_ = applier_->applied().index;
  env_->fibers->Spawn("maintenance", [this] { Run(); });
  if (options_.scrub_bytes_per_second > 0)
    env_->fibers->Spawn("scrub", [this] { Scrub(); });
}

bool Maintenance::CheckpointDue() const {
  if (applier_ == nullptr) return false;
  if (reclaim_due_) return true;
  const std::uint64_t entries = options_.checkpoint_entries;
  if (entries > 0 && applier_->applied().index.value() >=
                         index_at_checkpoint_.value() + entries) {
    return true;
  }
  // A small entry that is synced alone may be padded to a whole sector. Less
  // than a segment frees nothing.
  const std::uint64_t max_log_growth =
      std::max(2 * options_.checkpoint_bytes, options_.log.wal.segment);
  if (applier_->applied().index > index_at_checkpoint_ &&
      log_->bytes_written() >= log_bytes_at_checkpoint_ + max_log_growth) {
    return true;
  }
  return applier_->bytes_applied() >=
         bytes_at_checkpoint_ + options_.checkpoint_bytes;
}

bool Maintenance::IsDiskNearlyFull() const {
  return env_->files->FreeBytes() < options_.reserve_bytes();
}

// Forces checkpoints, to free space. Usually a checkpoint starts after enough
// bytes were written. But a nearly full disk accepts little more than
// deletions, and they are too small to reach that limit.
void Maintenance::FreeDiskSpace() {
  LogIndex done;
  while (!stopped_ && IsDiskNearlyFull()) {
    const Nanos began = env_->clock->Monotonic();
    if (done != applier_->applied().index) {
      done = applier_->applied().index;
      reclaim_due_ = true;
      work_available_.WakeOne();
      // Wait for the checkpoint and for the engine's other work. Do not wait
      // for work that failed on a full disk: it may need the space that the
      // next forced checkpoint frees.
      while (!stopped_ &&
             (reclaim_due_ || (engine_->HasWork() && !no_space_))) {
        env_->fibers->Sleep(kReclaimInterval / 10);
      }
    }
    const Nanos took = env_->clock->Monotonic() - began;
    env_->fibers->Sleep(std::clamp(kScrubPauseFactor * took, kReclaimInterval,
                                   kMaxReclaimPause));
  }
  freeing_disk_space_ = false;
}

// Without further writes, no checkpoint would come, and the engine's files
// would keep the purged keys and their old values.
void Maintenance::ReclaimPurged() {
  while (purged_at_last_check_ != applier_->tombstones_purged()) {
    purged_at_last_check_ = applier_->tombstones_purged();
    env_->fibers->Sleep(kPurgeIdleTime);
  }
  awaits_purge_ = false;
  const std::uint64_t purged = purged_at_last_check_ - purged_at_last_reclaim_;
  if (stopped_ || kMaxKeysPerPurgedKey * purged < engine_->stats().keys) return;
  purged_at_last_reclaim_ = purged_at_last_check_;
  reclaim_due_ = true;
  work_available_.WakeOne();
}

void Maintenance::MaybeSchedule() {
  if (applier_ != nullptr && !awaits_purge_ &&
      purged_at_last_check_ != applier_->tombstones_purged()) {
    awaits_purge_ = true;
    env_->fibers->Spawn("reclaim", [this] { ReclaimPurged(); });
  }
  const Nanos now = env_->clock->Monotonic();
  if (now >= next_space_check_ && applier_ != nullptr && !freeing_disk_space_) {
    next_space_check_ = now + kReclaimInterval / 10;
    freeing_disk_space_ = IsDiskNearlyFull();
    if (freeing_disk_space_)
      env_->fibers->Spawn("make-room", [this] { FreeDiskSpace(); });
  }
  if (work_available_.empty())
    return;  // the fiber is busy and will check again
  if (HasWork()) work_available_.WakeOne();
}

void Maintenance::ListDegradedModes(DegradedModes* modes) const {
  using enum DegradedMode::Kind;
  if (freeing_disk_space_) modes->push_back({kFreesDiskSpace});
  if (!writing_ && HasWork()) modes->push_back({kPostponesWork});
}

void Maintenance::AwaitLog(SequenceNumber sequence) {
  const LogIndex upto = applier_->IndexAt(sequence);
  // A replica snapshot may have restarted the log so that it ends before
  // `upto`. Then wait only until the restarted log is durable.
  const auto behind = [&] {
    const LogIndex end = std::min(upto, log_->last().index);
    return log_->durable().log.index < end && log_->base().index < upto;
  };
  if (behind()) WR_MARK(kCheckpointAwaitedLog);
  while (behind()) log_waiters_.Wait();
}

void Maintenance::Run() {
  while (!stopped_) {
    if (!HasWork()) {
      work_available_.Wait();
      continue;
    }
    writing_ = true;
    const absl::Status status = DoWork();
    writing_ = false;
    no_space_ = absl::IsResourceExhausted(status);
    if (no_space_) {
      // The disk is full. The log keeps the entries that the checkpoint would
      // have covered. Try again later.
      WR_MARK(kCheckpointNoSpace);
      env_->trace->Log(Component::kNode, "node.checkpoint_failed",
                       status.message());
      ReportDroppablePrefix(/*keep=*/0);
      env_->fibers->Sleep(WR_PLANTED(kMaintenanceGivesUp)
                              ? 3600 * kSecond
                              : options_.checkpoint_retry);
      continue;
    }
    if (!status.ok()) return host_->OnStorageEngineFailed(status);
    // Give up the kept log well before the replica must refuse writes.
    const bool tight = freeing_disk_space_ ||
                       env_->files->FreeBytes() < 2 * options_.reserve_bytes();
    const bool halves = options_.keep_log > 0 && WR_PLANTED(kLogKeepsHalf);
    ReportDroppablePrefix(tight ? 0 : options_.keep_log / (halves ? 2 : 1));
  }
}

void Maintenance::OnScrubCorruption(const absl::Status& corruption) {
  WR_MARK(kScrubFoundDamage);
  if (options_.replication.members.size() > 1) {
    return host_->OnStorageEngineFailed(corruption);
  }
  // This is the only replica, and its other data is still readable, so only log
  // the corruption.
  env_->trace->Log(Component::kNode, "node.damaged", corruption.message());
}

void Maintenance::Scrub() {
  while (!stopped_) {
    const Nanos began = env_->clock->Now().monotonic;
    absl::StatusOr<storage::VerifyResult> verified =
        engine_->Verify(kScrubStepBytes);
    // Retry once, because the read error may be transient.
    if (absl::IsDataLoss(verified.status())) {
      verified = engine_->Verify(kScrubStepBytes);
    }
    if (absl::IsDataLoss(verified.status())) {
      if (!WR_PLANTED(kScrubSkipsChecksums)) {
        return OnScrubCorruption(verified.status());
      }
      verified = storage::VerifyResult();
    }
    std::uint64_t bytes = kScrubStepBytes;
    if (verified.ok()) {
      host_->OnScrubbed();
      bytes = std::max(bytes, verified->bytes);
      if (verified->round_done) WR_MARK(kScrubCompleted);
    } else {
      // Not corruption; the disk may be busy. The next call retries the same
      // bytes.
      env_->trace->Log(Component::kNode, "node.scrub_failed",
                       verified.status().message());
    }
    const auto at_rate = static_cast<Nanos>(
        MulDivUp(bytes, kSecond, options_.scrub_bytes_per_second));
    const Nanos took = env_->clock->Now().monotonic - began;
    env_->fibers->Sleep(std::max(at_rate, kScrubPauseFactor * took));
  }
}

absl::Status Maintenance::DoWork() {
  const bool checkpoint = CheckpointDue();
  const bool room = reclaim_due_;
  const std::uint64_t bytes =
      applier_ == nullptr ? 0 : applier_->bytes_applied();
  const LogIndex index =
      applier_ == nullptr ? LogIndex{0} : applier_->applied().index;
  const std::uint64_t log_bytes =
      applier_ == nullptr ? 0 : log_->bytes_written();
  const std::uint64_t before = engine_->stats().checkpoints;
  const absl::Status worked =
      engine_->HasWork() ? engine_->Work() : absl::OkStatus();
  if (!room || !absl::IsResourceExhausted(worked)) WR_RETURN_IF_ERROR(worked);
  // The engine may have made a checkpoint in Work.
  if (room || (checkpoint && engine_->stats().checkpoints == before)) {
    WR_RETURN_IF_ERROR(engine_->Checkpoint());
  }
  if (room) {
    reclaim_due_ = false;
    engine_->Reclaim();
  }
  if (engine_->stats().checkpoints == before) return absl::OkStatus();
  bytes_at_checkpoint_ = bytes;
  log_bytes_at_checkpoint_ = log_bytes;
  index_at_checkpoint_ = index;
  ++checkpoints_;
  return absl::OkStatus();
}

LogIndex Maintenance::DropLimit(LogIndex upto, std::uint64_t keep) const {
  if (keep == 0 || upto <= log_->base().index) return upto;
  std::uint64_t low = log_->base().index.value();
  std::uint64_t high = upto.value();
  while (low < high) {
    const std::uint64_t middle = high - (high - low) / 2;
    if (log_->BytesAfter(LogIndex(middle)) >= keep) {
      low = middle;
    } else {
      high = middle - 1;
    }
  }
  return LogIndex(low);
}

void Maintenance::ReportDroppablePrefix(std::uint64_t keep) {
  if (applier_ == nullptr) return;
  const LogIndex upto =
      DropLimit(applier_->IndexAt(engine_->durable_sequence()), keep);
  // Report the same position again only if the disk is nearly full, because
  // `must_drop_upto` then makes the model drop more entries.
  if (upto < reported_droppable_index_ ||
      (upto == reported_droppable_index_ && !freeing_disk_space_))
    return;
  reported_droppable_index_ = upto;
  const Term term = log_->TermAt(upto);
  // A replica snapshot has replaced the log, which no longer has the entry.
  if (term.value() == 0) return;
  // The entries that the model keeps for other replicas must not fill the disk.
  // But even on a nearly full disk, keep a short log. Then a replica that is
  // only a little behind needs no snapshot.
  const std::uint64_t spare =
      freeing_disk_space_ ? 0
                          : env_->files->FreeBytes() / kRetainedLogSpaceDivisor;
  const LogIndex at_least =
      DropLimit(upto, std::max(spare, options_.checkpoint_bytes / 4));
  host_->Step(replication::Checkpointed{.upto = {term, upto},
                                        .must_drop_upto = at_least});
}

}  // namespace wringer::replica

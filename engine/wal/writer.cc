// In this file, a "group" is a set of records that are written together. A
// "seal" is the last record of a segment; it says that another segment follows.
#include "engine/wal/writer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/wal/segment.h"

namespace wringer::wal {
namespace {

constexpr std::uint64_t kIntervalTimer = 1;
constexpr std::uint64_t kMarkerTimer = 2;
// The largest physical sector of any device that we support.
constexpr std::uint64_t kMaxSectorBytes = 4096;

// A sync that failed because the disk was full has an unknown outcome, like any
// failed sync. So report kUnavailable, not kResourceExhausted.
absl::Status UnknownOutcome(const absl::Status& cause, Slice what) {
  return absl::UnavailableError(absl::StrCat(
      "WAL ", what, " failed, outcome unknown: ", cause.message()));
}

WalId RandomWalId(const env::Env& env, Slice directory) {
  // Use the entropy, so that a new WAL on a wiped disk gets a different id than
  // the old WAL.
  std::uint64_t entity = env.entropy;
  for (const char c : directory) {
    entity = Mix64(entity ^ static_cast<unsigned char>(c));
  }
  const std::uint64_t id = env.Stream(PurposeId("wal.id"), entity).Next();
  return WalId(id == 0 ? 1 : id);
}

}  // namespace

WalWriter::WalWriter(const WalOptions& options, std::string directory,
                     env::Env* env, WalListener* listener)
    : options_(options),
      directory_(std::move(directory)),
      env_(env),
      listener_(listener),
      writer_wakeup_(env->fibers),
      sync_wakeup_(env->fibers),
      sync_mutex_(env->fibers),
      queue_(options, env->files->Device()) {
  WR_CHECK(listener != nullptr);
  WR_CHECK(options_.segment > kSegmentHeaderBytes);
}

absl::StatusOr<RecoveredWal> WalWriter::Open(RecordSink* sink,
                                             std::optional<WalId> expected) {
  WR_CHECK(file_ == nullptr);
  WR_RETURN_IF_ERROR(MakeDirectory(env_->files, directory_));
  const bool keeps_promises = options_.sync != SyncPolicy::kNone;
  WR_ASSIGN_OR_RETURN(
      RecoveredWal found,
      RecoverWal(env_->files, directory_, expected,
                 keeps_promises ? TailPolicy::kRewrite : TailPolicy::kLeave,
                 sink));
  // The WAL is lost. Fail before a segment is created, because the next boot
  // would find that segment and not notice the loss.
  if (expected.has_value() && found.segments.empty() &&
      found.corruption.empty()) {
    return absl::DataLossError(
        absl::StrCat("the WAL in ", directory_, " is missing"));
  }
  id_ = found.wal.has_value() ? *found.wal : RandomWalId(*env_, directory_);
  found.wal = id_;
  if (WR_PLANTED(kWalTrustsPageCache)) found.tail.clear();
  WR_RETURN_IF_ERROR(RepairWal(env_->files, directory_, found));
  found.tail.clear();
  written_lsn_ = durable_lsn_ = found.end;
  synced_lsn_ = keeps_promises ? found.end : found.synced_watermark;
  WR_RETURN_IF_ERROR(StartSegment(found));
  if (env_->trace->enabled(env::Component::kLog)) {
    env_->trace->Log(env::Component::kLog, "wal.open",
                     absl::StrCat(directory_, " end=", found.end.value(),
                                  " torn=", found.torn_bytes,
                                  " damaged=", found.corruption.size()));
  }
  return found;
}

// Every boot writes to a new segment. So the segment holds no bytes of an
// earlier boot, and its file descriptor has no earlier I/O error.
absl::Status WalWriter::StartSegment(const RecoveredWal& found) {
  const SegmentHeader header{.wal = id_,
                             .number = found.next_segment_number,
                             .start_lsn = found.end,
                             .durable_lsn = synced_lsn_};
  WR_ASSIGN_OR_RETURN(file_, CreateSegment(env_->files, directory_, header));
  ++stats_.segments_created;
  stats_.bytes_written += kSegmentHeaderBytes;
  ++stats_.syncs;
  recorded_durable_lsn_ = synced_data_end_ = synced_lsn_;
  next_detectable_lsn_ = loss_detectable_lsn_ = synced_lsn_;
  segments_.assign(found.segments.begin(), found.segments.end());
  if (options_.sync != SyncPolicy::kNone) {
    WR_RETURN_IF_ERROR(SealLastSegment(found, header.number));
  }
  RemoveEmptySegments(found);
  segments_.push_back({header.number, header.start_lsn});
  queue_.Restart(id_, header.number, kSegmentHeaderBytes, header.start_lsn);
  return absl::OkStatus();
}

absl::Status WalWriter::SealLastSegment(const RecoveredWal& found,
                                        SegmentNumber next) {
  if (found.segments.empty()) return absl::OkStatus();
  const RecoveredSegment& last = found.segments.back();
  if (last.start_lsn == found.end) return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(
      auto file, env_->files->Open(SegmentPath(directory_, last.number), {}));
  const std::uint64_t end = kSegmentHeaderBytes + (found.end - last.start_lsn);
  // If the size differs, the segment is already sealed or its end is missing.
  // In both cases recovery can detect that another segment follows.
  if (file->Size() != end) return absl::OkStatus();
  // Do not write a seal into a sector with synced records: a power loss during
  // the write could destroy them. The end can be inside a sector if a torn
  // write has cut off the padding of the last group.
  const env::DeviceInfo device = env_->files->Device();
  if (!device.power_safe_overwrite && end % device.physical_sector != 0) {
    return absl::OkStatus();
  }
  return SealSegment(file.get(), SegmentIdentity(id_, last.number), end, next);
}

// Removes segments without records, left by boots that wrote nothing.
void WalWriter::RemoveEmptySegments(const RecoveredWal& found) {
  while (!segments_.empty() && segments_.back().start_lsn == found.end) {
    const absl::Status removed =
        env_->files->Remove(SegmentPath(directory_, segments_.back().number));
    if (!removed.ok() && !absl::IsNotFound(removed)) return;
    segments_.pop_back();
  }
}

RecordLocation WalWriter::Submit(RecordDurability promise, Slice head,
                                 Slice body) {
  if (!status_.ok()) return {.end = kNeverDurable};
  GroupQueue::RecordOptions spec{
      .needs_sync = promise == RecordDurability::kDurable,
      .durable_lsn = std::min(synced_lsn_, queue_.submitted_lsn())};
  if (queue_.NeedsRoll(head.size() + body.size())) {
    queue_.PushRoll();
    const std::string preamble = listener_->SegmentPreamble();
    if (!preamble.empty()) queue_.PushRecord(spec, preamble, Slice());
  }
  recorded_durable_lsn_ = std::max(recorded_durable_lsn_, spec.durable_lsn);
  const RecordLocation place = queue_.PushRecord(spec, head, body);
  writer_wakeup_.WakeOne();
  return place;
}

void WalWriter::SubmitAction(absl::AnyInvocable<absl::Status()> action) {
  if (!status_.ok()) return;
  queue_.PushAction(std::move(action));
  writer_wakeup_.WakeOne();
}

void WalWriter::SubmitDropBefore(Lsn lsn) {
  SubmitAction([this, lsn] {
    RemoveBefore(lsn);
    return absl::OkStatus();
  });
}

void WalWriter::Resume() {
  if (!absl::IsResourceExhausted(status_) || !resumable_) return;
  WR_MARK(kWalResumedAfterNoSpace);
  status_ = absl::OkStatus();
}

void WalWriter::Run() {
  while (true) {
    if (queue_.empty() && !closing_) OnQueueDrained();
    const auto sync_failed = [this] {
      return !sync_error_.ok() && status_.ok();
    };
    while (queue_.empty() && !sync_failed() && !closing_) writer_wakeup_.Wait();
    if (closing_) return;
    if (sync_failed()) {
      resumable_ = false;
      LatchError(sync_error_);
      continue;
    }
    if (options_.sync == SyncPolicy::kGroup && queue_.size() == 1) {
      WaitForMoreRecords();
      if (closing_) return;
    }
    WorkItem item = queue_.Pop();
    busy_ = true;
    const absl::Status done = Process(&item);
    if (closing_) return;
    if (!done.ok()) LatchError(done);
  }
}

void WalWriter::RunSyncs() {
  while (sync_error_.ok()) {
    while (!sync_due_ && !closing_) sync_wakeup_.Wait();
    const env::MutexLock lock(&sync_mutex_);
    if (closing_) return;
    sync_due_ = false;
    if (!status_.ok()) continue;
    sync_error_ = SyncWritten();
    if (closing_) return;
    if (sync_error_.ok() && status_.ok()) ArmMarkerTimer();
  }
  writer_wakeup_.WakeOne();
}

void WalWriter::OnQueueDrained() {
  busy_ = false;
  if (std::exchange(marker_deferred_, false)) ArmMarkerTimer();
}

// Lets more records join the group that is written next.
void WalWriter::WaitForMoreRecords() {
  if (!options_.gather) {
    if (options_.delay > 0) env_->fibers->Sleep(options_.delay);
    return;
  }
  // Do not wait if the next item is an action (SubmitAction), because records
  // cannot share its sync. Waiting would also delay elections, because storing
  // a vote is an action.
  if (queue_.records_to_sync() == 0) return;
  if (groups_without_wait_ > 0) {
    --groups_without_wait_;
    return;
  }
  constexpr int kLooks = 4;
  constexpr int kBusyGroups = 64;
  const Nanos began = env_->clock->Monotonic();
  const Nanos pause = last_sync_duration_ / 8 / kLooks;
  for (int i = 0;
       i < kLooks && !closing_ && queue_.records_to_sync() < expected_records_;
       ++i) {
    env_->fibers->Sleep(pause);
  }
  // A late wake-up means that the node is busy. Then it is faster to write the
  // next groups at once, so that the disk and the CPU work in parallel.
  const Nanos waited = env_->clock->Monotonic() - began;
  if (waited > last_sync_duration_ / 2) groups_without_wait_ = kBusyGroups;
}

absl::Status WalWriter::Process(WorkItem* item) {
  resumable_ = false;
  switch (item->kind) {
    case WorkItem::Kind::kGroup: {
      const absl::Status written = WriteGroup(*item);
      queue_.Recycle(std::move(item->bytes));
      return written;
    }
    case WorkItem::Kind::kRoll:
      return Roll(*item);
    case WorkItem::Kind::kAction: {
      const env::MutexLock lock(&sync_mutex_);
      WR_RETURN_IF_ERROR(SyncWritten());
      return closing_ ? absl::OkStatus() : item->action();
    }
  }
  return absl::OkStatus();
}

absl::Status WalWriter::WriteGroup(const WorkItem& item) {
  WR_CHECK(item.begin == written_lsn_);
  WR_CHECK(item.segment == segments_.back().number);
  if (WR_MUTANT(kWalAckBeforeSync)) ReportDurable(item.end);
  const bool syncs = SyncsBeforeAck(options_) && item.records_to_sync > 0;
  if (syncs && options_.prefill > 0) {
    WR_RETURN_IF_ERROR(Prefill(item));
    if (closing_) return absl::OkStatus();
  }
  std::optional<absl::Status> synced;
  const auto now = [this] {  // only WalOptions::gather needs the time of a sync
    return options_.gather ? env_->clock->Monotonic() : 0;
  };
  Nanos began = now();
  const absl::Status wrote =
      syncs ? file_->WriteBeforeSync(item.offset, item.bytes, &synced)
            : file_->WriteAt(item.offset, item.bytes);
  if (closing_) return absl::OkStatus();
  if (absl::IsResourceExhausted(wrote)) return RollBackGroup(item, wrote);
  if (!wrote.ok()) return UnknownOutcome(wrote, "write");
  ++stats_.groups;
  stats_.bytes_written += item.bytes.size();
  written_lsn_ = item.end;
  if (item.has_data) data_end_ = item.end;
  AdvanceLossDetectableLsn(item);
  listener_->OnWritten(written_lsn_);
  if (syncs) {
    if (!synced.has_value()) began = now();
    WR_RETURN_IF_ERROR(SyncFile(std::move(synced)));
    last_sync_duration_ = now() - began;
    expected_records_ = item.records_to_sync + queue_.records_to_sync();
    ArmMarkerTimer();
    return absl::OkStatus();
  }
  if (SyncsBeforeAck(options_)) return absl::OkStatus();
  ReportDurable(written_lsn_);
  if (options_.sync == SyncPolicy::kInterval && !interval_timer_.value()) {
    interval_timer_ =
        env_->fibers->ArmTimer(options_.delay, this, kIntervalTimer);
  }
  return absl::OkStatus();
}

// Writes zeros after a group that extends the file. Later groups overwrite the
// zeros, so their syncs need not update the file size. Skips large groups,
// because writing their space twice takes longer than that update.
absl::Status WalWriter::Prefill(const WorkItem& group) {
  constexpr std::uint64_t kMinGroups = 8;
  const std::uint64_t end = group.offset + group.bytes.size();
  if (end <= prefilled_end_ || end >= options_.segment ||
      group.bytes.size() > options_.prefill / kMinGroups) {
    return absl::OkStatus();
  }
  prefilled_end_ = std::min(end + options_.prefill, options_.segment);
  const absl::Status wrote =
      file_->WriteAt(end, std::string(prefilled_end_ - end, 0));
  // The group may still fit on a disk that has no room for the zeros.
  if (wrote.ok() || absl::IsResourceExhausted(wrote)) return absl::OkStatus();
  return UnknownOutcome(wrote, "write");
}

absl::Status WalWriter::SyncWritten() {
  WR_RETURN_IF_ERROR(sync_error_);
  const bool needed =
      options_.sync != SyncPolicy::kNone && synced_lsn_ < written_lsn_;
  return needed && !closing_ ? SyncFile() : absl::OkStatus();
}

absl::Status WalWriter::SyncFile(std::optional<absl::Status> done) {
  // The sync makes durable only what was written before it began.
  const Lsn target = written_lsn_;
  const Lsn proving = next_detectable_lsn_;
  WR_CHECK(synced_lsn_ <= target);
  absl::Status synced = done.has_value() ? *std::move(done) : file_->DataSync();
  if (!synced.ok() && WR_MUTANT(kWalRetryFailedSync)) {
    synced = file_->DataSync();
  }
  if (closing_) return absl::OkStatus();
  if (!synced.ok()) {
    WR_MARK(kWalSyncFailed);
    return UnknownOutcome(synced, "sync");
  }
  ++stats_.syncs;
  synced_lsn_ = target;
  loss_detectable_lsn_ = proving;
  ReportDurable(WR_MUTANT(kWalDurableIsAppended) ? queue_.submitted_lsn()
                                                 : target);
  return absl::OkStatus();
}

// Each group stores how far the WAL was synced (`durable_lsn`). If recovery
// reads the stamp but misses an earlier record, it knows that the record was
// lost. next_detectable_lsn_ is the LSN up to which this works once `group` is
// synced. It stays at least one sector before the group, because a corrupt
// sector would destroy both the record and the stamp.
void WalWriter::AdvanceLossDetectableLsn(const WorkItem& group) {
  const Lsn reach(std::min(group.begin.value(), kMaxSectorBytes));
  const Lsn clear(group.begin.value() - reach.value());
  next_detectable_lsn_ =
      std::max(next_detectable_lsn_, std::min(group.durable_lsn, clear));
}

// Handles a full disk: removes the group durably before its records are
// reported as refused, so that they cannot reappear after a crash.
absl::Status WalWriter::RollBackGroup(const WorkItem& item,
                                      const absl::Status& cause) {
  WR_MARK(kWalNoSpace);
  const env::MutexLock lock(&sync_mutex_);
  if (closing_) return absl::OkStatus();
  WR_RETURN_IF_ERROR(sync_error_);
  prefilled_end_ = 0;
  absl::Status undone = file_->Truncate(item.offset);
  if (undone.ok()) undone = file_->DataSync();
  if (!undone.ok()) return UnknownOutcome(undone, "undo of a failed write");
  if (closing_) return absl::OkStatus();
  ++stats_.syncs;
  synced_lsn_ = written_lsn_;
  ReportDurable(written_lsn_);
  resumable_ = true;
  return absl::ResourceExhaustedError(
      absl::StrCat("WAL write: ", cause.message()));
}

absl::Status WalWriter::Roll(const WorkItem& item) {
  const env::MutexLock lock(&sync_mutex_);
  WR_RETURN_IF_ERROR(SyncWritten());
  if (closing_) return absl::OkStatus();
  const SegmentHeader header{.wal = id_,
                             .number = item.segment,
                             .start_lsn = item.begin,
                             .durable_lsn = std::min(synced_lsn_, item.begin)};
  auto created = CreateSegment(env_->files, directory_, header);
  if (closing_) return absl::OkStatus();
  if (absl::IsResourceExhausted(created.status())) {
    WR_MARK(kWalNoSpace);
    const absl::Status removed =
        env_->files->Remove(SegmentPath(directory_, item.segment));
    // Make the removal durable. If the file reappeared after a power loss, its
    // header would make recovery ignore all later records of the old segment.
    resumable_ = absl::IsNotFound(removed) ||
                 (removed.ok() && env_->files->SyncDirectory(directory_).ok());
    if (resumable_) return created.status();
  }
  if (!created.ok()) return UnknownOutcome(created.status(), "new segment");
  removal_unsynced_ = false;  // creating syncs the directory
  next_detectable_lsn_ = loss_detectable_lsn_ =
      std::max(loss_detectable_lsn_, header.durable_lsn);
  ++stats_.segments_created;
  ++stats_.syncs;
  stats_.bytes_written += kSegmentHeaderBytes;
  std::unique_ptr<env::File> old = std::exchange(file_, *std::move(created));
  prefilled_end_ = 0;
  const RecoveredSegment previous = segments_.back();
  segments_.push_back({item.segment, item.begin});
  if (options_.sync == SyncPolicy::kNone) return absl::OkStatus();
  const absl::Status sealed = SealSegment(
      old.get(), SegmentIdentity(id_, previous.number),
      kSegmentHeaderBytes + (item.begin - previous.start_lsn), item.segment);
  ++stats_.syncs;
  // The seal only helps recovery to detect a missing segment. Continue without
  // it if the disk is full.
  if (absl::IsResourceExhausted(sealed)) return absl::OkStatus();
  if (!sealed.ok()) return UnknownOutcome(sealed, "seal");
  return absl::OkStatus();
}

// A power loss may undo a removal but keep a later one, which would leave a
// hole. So each removal is made durable before the next one. After an error the
// remaining segments are kept until the next call.
void WalWriter::RemoveBefore(Lsn lsn) {
  while (segments_.size() > 1 && segments_[1].start_lsn <= lsn) {
    if (removal_unsynced_ && !env_->files->SyncDirectory(directory_).ok()) {
      return;
    }
    const absl::Status removed =
        env_->files->Remove(SegmentPath(directory_, segments_.front().number));
    if (!removed.ok() && !absl::IsNotFound(removed)) return;
    WR_MARK(kWalSegmentDropped);
    removal_unsynced_ = true;
    segments_.pop_front();
  }
}

void WalWriter::ReportDurable(Lsn end) {
  if (closing_ || end <= durable_lsn_) return;
  durable_lsn_ = end;
  listener_->OnDurable(end);
}

void WalWriter::LatchError(const absl::Status& status) {
  WR_CHECK(!status.ok());
  status_ = status;
  const RecoveredSegment& segment = segments_.back();
  queue_.Restart(id_, segment.number,
                 kSegmentHeaderBytes + (written_lsn_ - segment.start_lsn),
                 written_lsn_);
  if (env_->trace->enabled(env::Component::kLog)) {
    env_->trace->Log(env::Component::kLog, "wal.latch", status.message());
  }
  listener_->OnWalError(status);
}

void WalWriter::Close() {
  closing_ = true;
  listener_ = nullptr;
  env_->fibers->CancelTimer(interval_timer_);
  env_->fibers->CancelTimer(marker_timer_);
  writer_wakeup_.WakeAll();
  sync_wakeup_.WakeAll();
}

void WalWriter::OnTimer(std::uint64_t cookie) {
  // Clear the id even after an error, so that the writer can arm the timer
  // again when it resumes.
  (cookie == kIntervalTimer ? interval_timer_ : marker_timer_) = env::TimerId{};
  if (closing_ || !status_.ok()) return;
  if (cookie == kIntervalTimer) {
    sync_due_ = synced_lsn_ < written_lsn_;
    sync_wakeup_.WakeOne();
    return;
  }
  WR_CHECK(cookie == kMarkerTimer);
  // A later record acts as the marker.
  if (recorded_durable_lsn_ >= synced_data_end_) return;
  if (busy_) {
    // A marker would wait behind the backlog and be out of date by the time it
    // is written. One marker after the backlog covers all of it.
    marker_deferred_ = true;
  } else if (queue_.submitted_lsn() == marker_armed_lsn_) {
    PushMarker();
  } else {
    ArmMarkerTimer();
  }
}

// Starts the timer for a marker record (log_format.h), if no record shows yet
// that the synced data is durable. If records arrive before the timer fires,
// OnTimer calls this again.
void WalWriter::ArmMarkerTimer() {
  synced_data_end_ = std::min(synced_lsn_, data_end_);
  if (recorded_durable_lsn_ >= synced_data_end_) return;
  if (options_.marker_delay <= 0 || marker_timer_.value() != 0) return;
  marker_armed_lsn_ = queue_.submitted_lsn();
  marker_timer_ =
      env_->fibers->ArmTimer(options_.marker_delay, this, kMarkerTimer);
}

void WalWriter::PushMarker() {
  WR_MARK(kWalMarker);
  recorded_durable_lsn_ = synced_lsn_;
  queue_.PushRecord({.type = RecordType::kMarker,
                     .needs_sync = true,
                     .durable_lsn = synced_lsn_},
                    Slice(), Slice());
  writer_wakeup_.WakeOne();
}

}  // namespace wringer::wal

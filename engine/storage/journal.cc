#include "engine/storage/journal.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/storage/journal_record.h"

namespace wringer::storage {

// Replays the records after the checkpoint (Base). An unreadable part of the
// journal matters only if it may contain batches that the checkpoint lacks.
class Journal::Replayer : public wal::RecordSink {
 public:
  Replayer(Journal* journal, ReplayFn replay)
      : journal_(journal), replay_(replay) {}

  void OnRecord(const wal::RecordLocation& place, Slice payload) override {
    JournalRecordHeader head;
    if (!DecodeJournalRecord(payload, &head, &batch_)) {
      Corruption(
          absl::StrCat("malformed record before LSN ", place.end.value()));
      return;
    }
    if (head.generation < journal_->generation_) {
      // All data of the engine was replaced after this record was written. So
      // the record is not needed, and corruption before it does not matter.
      in_gap_.clear();
      return;
    }
    const bool follows = head.previous_sequence <= journal_->last_sequence_ &&
                         head.generation == journal_->generation_;
    if (!follows) {
      Corruption(absl::StrCat("batches between ",
                              journal_->last_sequence_.value(), " and ",
                              head.sequence.value(), " are missing"));
      if (lost_.empty()) lost_ = in_gap_;
      return;
    }
    in_gap_.clear();
    journal_->end_ = place.end;
    if (head.sequence <= journal_->last_sequence_)
      return;  // already checkpointed
    journal_->last_sequence_ = head.sequence;
    replay_(&batch_, head.sequence, payload.size());
  }

  void OnCorruption(const wal::Corruption& corruption) override {
    const std::string what = absl::StrCat(
        "journal LSN ", corruption.begin.value(), " to ",
        corruption.end.value(),
        corruption.kind == wal::CorruptionKind::kMissing ? " is missing"
                                                         : " is corrupt");
    ranges_.push_back(what);
    Corruption(what);
  }

  // Describes an unreadable part that was needed; empty if there is none.
  const std::string& lost() const { return lost_.empty() ? in_gap_ : lost_; }
  std::vector<std::string> TakeRanges() { return std::move(ranges_); }

 private:
  void Corruption(const std::string& what) {
    if (in_gap_.empty()) in_gap_ = what;
  }

  Journal* const journal_;
  const ReplayFn replay_;
  WriteBatch batch_;
  std::string in_gap_;  // corruption since the last record that could be used
  std::string lost_;
  std::vector<std::string> ranges_;
};

Journal::Journal(bool keep, const wal::WalOptions& options,
                 std::string directory, env::Env* env)
    : options_(options), env_(env), progress_waiters_(env->fibers) {
  if (keep) {
    wal::WalListener* const listener = this;
    wal_ = std::make_unique<wal::Wal>(options, std::move(directory), env,
                                      listener);
  }
}

absl::Status Journal::Open(const BaseCheckpoint& base, ReplayFn replay,
                           RecoveryReport* report) {
  generation_ = base.generation;
  last_sequence_ = base.sequence;
  synced_sequence_ = base.sequence;
  if (wal_ == nullptr) return absl::OkStatus();
  std::optional<wal::WalId> expected;
  if (base.wal_id != wal::WalId{}) expected = base.wal_id;
  Replayer replayer(this, replay);
  WR_RETURN_IF_ERROR(wal_->Open(&replayer, expected).status());
  report->quarantined = replayer.TakeRanges();
  if (!replayer.lost().empty()) return absl::DataLossError(replayer.lost());
  // With SyncPolicy::kNone the journal makes nothing durable, even at boot.
  if (options_.sync != wal::SyncPolicy::kNone)
    synced_sequence_ = last_sequence_;
  return absl::OkStatus();
}

absl::Status Journal::Append(const WriteBatch& batch, SequenceNumber seq,
                             Durability durability) {
  WR_CHECK(seq > last_sequence_);
  WR_RETURN_IF_ERROR(latched_error());
  if (wal_ != nullptr) {
    if (!wal_->status().ok()) {
      wal_->Resume();
      // On a full disk the WAL has discarded our requests to delete old
      // segments. Ask again, because that may free space.
      DropBefore(covered_lsn_);
    }
    WR_RETURN_IF_ERROR(CurrentError());
    std::string record;
    EncodeJournalRecord({.generation = generation_,
                         .previous_sequence = last_sequence_,
                         .sequence = seq},
                        batch, &record);
    const bool durable = durability == Durability::kDurable;
    const Lsn end = wal_->Submit(durable ? wal::RecordDurability::kDurable
                                         : wal::RecordDurability::kBuffered,
                                 record)
                        .end;
    if (durability != Durability::kMemory) {
      WR_RETURN_IF_ERROR(Await(end, durable));
    }
    end_ = end;
    // Without syncs, unsynced_ would grow forever.
    if (options_.sync != wal::SyncPolicy::kNone)
      unsynced_.push_back({end, seq});
  }
  last_sequence_ = seq;
  AdvanceSynced();
  return absl::OkStatus();
}

absl::Status Journal::Await(Lsn end, bool durable) {
  while (true) {
    if ((durable ? wal_->durable_lsn() : wal_->written_lsn()) >= end) {
      return absl::OkStatus();
    }
    WR_RETURN_IF_ERROR(CurrentError());
    progress_waiters_.Wait();
  }
}

// The error for writes that are waiting; OK if the journal works.
absl::Status Journal::CurrentError() const {
  return latched_error_.ok() ? wal_->status() : latched_error_;
}

absl::Status Journal::latched_error() const {
  return latched_error_.ok()
             ? latched_error_
             : absl::FailedPreconditionError(latched_error_.message());
}

void Journal::StartGeneration(SequenceNumber seq) {
  ++generation_;
  last_sequence_ = seq;
  synced_sequence_ = seq;
  unsynced_.clear();
  if (wal_ != nullptr) end_ = wal_->submitted_lsn();
}

void Journal::DropBefore(Lsn covered) {
  covered_lsn_ = std::max(covered_lsn_, covered);
  if (wal_ != nullptr) wal_->SubmitDropBefore(covered);
  bytes_written_at_drop_ = stats().bytes_written;
}

// Less than a segment frees nothing.
bool Journal::NeedsEarlyCheckpoint(std::uint64_t checkpoint_bytes) const {
  const std::uint64_t growth = stats().bytes_written - bytes_written_at_drop_;
  return growth / 2 >= checkpoint_bytes && growth >= options_.segment;
}

void Journal::OnDurable(Lsn) {
  AdvanceSynced();
  progress_waiters_.WakeAll();
}

void Journal::OnWritten(Lsn) { progress_waiters_.WakeAll(); }

void Journal::OnWalError(const absl::Status& status) {
  // On a full disk the waiting writes fail, which does no harm. But if a batch
  // was applied without waiting, it is now missing from the journal, so latch.
  const bool harmless =
      absl::IsResourceExhausted(status) && end_ <= wal_->written_lsn();
  if (!harmless) Latch(status);
  AdvanceSynced();  // the WAL syncs when it undoes a failed write
  progress_waiters_.WakeAll();
}

void Journal::Latch(const absl::Status& why) {
  WR_MARK(kStorageLatched);
  latched_error_ = absl::UnavailableError(why.message());
  env_->trace->Log(env::Component::kStorage, "storage.latch", why.message());
}

void Journal::AdvanceSynced() {
  if (wal_ == nullptr) return;
  const Lsn synced = wal_->synced_lsn();
  while (!unsynced_.empty() && unsynced_.front().end <= synced) {
    synced_sequence_ = unsynced_.front().seq;
    unsynced_.pop_front();
  }
}

wal::WalId Journal::id() const {
  return wal_ == nullptr ? wal::WalId{} : wal_->id();
}

wal::WalStats Journal::stats() const {
  return wal_ == nullptr ? wal::WalStats{} : wal_->stats();
}

}  // namespace wringer::storage

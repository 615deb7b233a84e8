#include "engine/log_store/log_store_impl.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/log_store/log_replay.h"
#include "engine/wal/segment.h"

namespace wringer::log_store {

using replication::EntryState;
using replication::LogEntry;

std::unique_ptr<LogStore> NewLogStore(const LogStoreOptions& options,
                                      env::Env* env) {
  return std::make_unique<LogStoreImpl>(options, env);
}

LogStoreImpl::LogStoreImpl(const LogStoreOptions& options, env::Env* env)
    : options_(options),
      env_(env),
      wal_(options.wal, options.directory + "/wal", env, this) {}

LogStoreImpl::~LogStoreImpl() { *alive_ = false; }

// ---- start ----

absl::StatusOr<RecoveryResult> LogStoreImpl::Open(LogStoreListener* listener) {
  WR_CHECK(listener != nullptr);
  WR_CHECK(listener_ == nullptr);
  listener_ = listener;
  WR_RETURN_IF_ERROR(OpenMetaCell());
  LogReplay replay;
  WR_ASSIGN_OR_RETURN(const wal::RecoveredWal found, OpenWal(&replay));
  replay.Finish();
  image_ = replay.image();
  history_ = replay.history();
  RecoveryResult recovery;
  recovery.log = replay.TakeLog();
  recovery.log.torn_bytes = found.torn_bytes;
  WR_RETURN_IF_ERROR(IncrementIncarnation());
  recovery.log.promises_unknown = meta_.lost_data || meta_.restored_from_copy;
  recovery.meta = meta_.meta;
  recovery.incarnation = meta_.incarnation;
  durable_ = {.log = image_.last(), .meta = meta_.meta.version};
  written_ = loss_detectable_upto_ = durable_.log;
  wal_.Submit(wal::RecordDurability::kBuffered, SegmentPreamble());
  const std::size_t warm =
      std::min(options_.cached_entries, recovery.log.entries.size());
  cache_.assign(recovery.log.entries.end() - static_cast<std::ptrdiff_t>(warm),
                recovery.log.entries.end());
  return recovery;
}

absl::Status LogStoreImpl::OpenMetaCell() {
  WR_RETURN_IF_ERROR(wal::MakeDirectories(env_->files, options_.directory));
  WR_ASSIGN_OR_RETURN(
      meta_cell_, MetaCell::Open(env_->files, options_.directory + "/meta"));
  meta_ = meta_cell_->contents();
  const NodeId owner = meta_.node;
  if (owner == NodeId{} || owner == env_->self) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "log store: ", options_.directory, " belongs to ", NodeName(owner),
      ", but this is ", NodeName(env_->self), ": give each node its own disk"));
}

absl::StatusOr<wal::RecoveredWal> LogStoreImpl::OpenWal(LogReplay* replay) {
  std::optional<wal::WalId> expected;
  if (meta_.wal != wal::WalId{}) expected = meta_.wal;
  WR_ASSIGN_OR_RETURN(wal::RecoveredWal found, wal_.Open(replay, expected));
  const bool has_wal = !found.segments.empty();
  // Open creates the meta cell before the WAL, and increments the incarnation
  // after both. So each of the following states means that files were lost.
  if (meta_cell_->created() && has_wal) {
    return absl::DataLossError(
        "log store: the WAL exists, but its meta cell is missing");
  }
  if (meta_.incarnation != Incarnation{} && !has_wal) {
    return absl::DataLossError(
        "log store: the meta cell exists, but its WAL is missing");
  }
  return found;
}

// Increments the incarnation durably. Also stores whether the disk was empty or
// is an old copy: if the node crashes before the replication model has recorded
// that, the next start must still know it.
absl::Status LogStoreImpl::IncrementIncarnation() {
  const bool empty = meta_.incarnation == Incarnation{};
  meta_.lost_data |= empty && !options_.bootstrap;
  const std::string restored =
      absl::StrCat(options_.directory, "/", kRestoredMarkerFile);
  const absl::Status found = env_->files->Stat(restored).status();
  if (!found.ok() && !absl::IsNotFound(found)) return found;
  const bool copied = found.ok();
  meta_.restored_from_copy |= copied && !empty;
  ++meta_.incarnation;
  meta_.wal = wal_.id();
  meta_.node = env_->self;
  const absl::Status put = meta_cell_->Put(meta_);
  return put.ok() && copied ? env_->files->Remove(restored) : put;
}

// ---- submission ----

void LogStoreImpl::SubmitAppend(std::vector<LogEntry>&& entries) {
  if (latched_ || entries.empty()) return;
  WriteHiddenCut();
  Lsn end;
  for (LogEntry& entry : entries) {
    WR_CHECK(entry.index == image_.last().index.next());
    WR_CHECK(entry.term >= image_.last().term);
    scratch_.clear();
    EncodeEntryHeader(history_, entry, &scratch_);
    const wal::RecordLocation place =
        wal_.Submit(wal::RecordDurability::kDurable, scratch_, entry.payload);
    image_.Append({.term = entry.term, .location = place});
    cache_.push_back(std::move(entry));
    end = place.end;
  }
  TrackPendingWrite(end, image_.last());
}

void LogStoreImpl::SubmitTruncateSuffix(LogIndex after) {
  WR_CHECK(after >= image_.base().index);
  if (latched_ || after >= image_.last().index) return;
  WriteHiddenCut();
  TruncateImage(after);
  WriteTruncation();
}

void LogStoreImpl::TruncateImage(LogIndex after) {
  const std::uint64_t dropped = image_.last().index - after;
  image_.TruncateSuffix(after);
  cache_.resize(cache_.size() -
                std::min<std::uint64_t>(dropped, cache_.size()));
  history_ = {.truncations = history_.truncations + 1,
              .last_kept_index = after};
  LowerDurableTo(image_.last());
}

void LogStoreImpl::WriteTruncation() {
  LogPosition kept = image_.last();
  if (kept != image_.base() && WR_MUTANT(kLogRecordsDeeperCut)) {
    kept = {image_.TermAt(kept.index.prev()), kept.index.prev()};
  }
  const wal::RecordLocation place = wal_.Submit(wal::RecordDurability::kDurable,
                                                EncodeTruncate(history_, kept));
  TrackPendingWrite(place.end, image_.last());
}

void LogStoreImpl::SubmitMeta(replication::Meta meta) {
  WR_CHECK(meta.version > meta_.meta.version);
  WR_CHECK(meta.bytes.size() <= kMetaBytesMax);
  if (latched_) return;
  meta_.meta = std::move(meta);
  meta_.lost_data = false;
  meta_.restored_from_copy = false;
  wal_.SubmitAction([this, alive = alive_, cell = meta_cell_,
                     contents = meta_]() -> absl::Status {
    const absl::Status put = cell->Put(contents);
    if (*alive && put.ok()) OnMetaDurable(contents.meta.version);
    if (put.ok()) return put;
    return absl::Status(put.code(), absl::StrCat("meta cell: ", put.message()));
  });
}

absl::Status LogStoreImpl::RecordStateLost() {
  // Wait until the WAL's fiber has written the last submitted hard state.
  while (!latched_ && durable_.meta < meta_.meta.version) {
    env_->fibers->Sleep(kMillisecond);
  }
  meta_.lost_data = true;
  return meta_cell_->Put(meta_);
}

void LogStoreImpl::SubmitDropPrefix(LogPosition upto) {
  if (latched_ || upto.index <= image_.base().index) return;
  if (image_.TermAt(upto.index) != upto.term) WriteHiddenCut();
  const std::size_t before = image_.size();
  const LogPosition old_last = image_.last();
  image_.DropPrefix(upto);
  if (image_.size() == 0) cache_.clear();
  if (image_.size() == 0 && before > 0 && old_last != upto) {
    // The old log was replaced, not shortened. Count it as a truncation of all
    // entries, so that replay removes them.
    history_ = {.truncations = history_.truncations + 1,
                .last_kept_index = LogIndex{}};
  }
  while (cache_.size() > image_.size()) cache_.pop_front();
  if (old_last.index > image_.last().index) LowerDurableTo(image_.last());
  // The record of the base would also name the last entry. A later one will.
  if (!hidden_cut_) WriteBase();
}

void LogStoreImpl::WriteBase() {
  const wal::RecordLocation place =
      wal_.Submit(wal::RecordDurability::kDurable, SegmentPreamble());
  TrackPendingWrite(place.end, image_.last(), /*drop=*/true);
}

void LogStoreImpl::SubmitRestart(LogPosition base) {
  if (latched_) return;
  WriteHiddenCut();
  RestartImage(base);
  WriteBase();
}

void LogStoreImpl::RestartImage(LogPosition base) {
  image_.Restart(base);
  cache_.clear();
  history_ = {.truncations = history_.truncations + 1,
              .last_kept_index = LogIndex{}};
  LowerDurableTo(LogPosition{});
}

void LogStoreImpl::HideAfter(LogIndex after) {
  if (latched_ || after >= image_.last().index) return;
  WriteHiddenCut();
  hidden_cut_ = HiddenCut{.restarts = after < image_.base().index,
                          .preamble = SegmentPreamble()};
  if (hidden_cut_->restarts) {
    RestartImage(LogPosition{});
  } else {
    TruncateImage(after);
  }
}

void LogStoreImpl::WriteHiddenCut() {
  if (!hidden_cut_) return;
  const bool restarts = hidden_cut_->restarts;
  hidden_cut_.reset();
  restarts ? WriteBase() : WriteTruncation();
}

void LogStoreImpl::DiscardHidden() {
  if (latched_ || !hidden_cut_) return;
  WriteHiddenCut();
  const Lsn end = pending_.back().wal_end;
  while (!latched_ && !pending_.empty() && pending_.front().wal_end <= end) {
    env_->fibers->Sleep(kMillisecond);
  }
}

std::string LogStoreImpl::SegmentPreamble() {
  if (hidden_cut_) return hidden_cut_->preamble;
  return EncodeState(history_, image_.base(), image_.last());
}

// ---- reports to the listener ----

void LogStoreImpl::TrackPendingWrite(Lsn end, LogPosition log, bool drop) {
  pending_.push_back({.wal_end = end, .log_end = log, .drops_prefix = drop});
}

// Lowers every reported or pending log position to at most `position`.
void LogStoreImpl::LowerDurableTo(LogPosition position) {
  if (durable_.log.index > position.index) durable_.log = position;
  if (written_.index > position.index) written_ = position;
  if (loss_detectable_upto_.index > position.index)
    loss_detectable_upto_ = position;
  for (auto* queue : {&pending_, &not_yet_detectable_}) {
    for (PendingWrite& p : *queue) {
      if (p.log_end.index > position.index) p.log_end = position;
    }
  }
}

void LogStoreImpl::OnWritten(Lsn end) {
  const std::size_t before = pending_written_count_;
  while (pending_written_count_ < pending_.size() &&
         pending_[pending_written_count_].wal_end <= end) {
    written_ = pending_[pending_written_count_++].log_end;
  }
  if (pending_written_count_ != before) listener_->OnWritten();
}

void LogStoreImpl::OnDurable(Lsn end) {
  const DurablePoint before = durable_;
  bool reached = false;
  bool drop = false;
  while (!pending_.empty() && pending_.front().wal_end <= end) {
    durable_.log = pending_.front().log_end;
    drop |= pending_.front().drops_prefix;
    pending_.pop_front();
    if (pending_written_count_ > 0) --pending_written_count_;
    reached = true;
  }
  if (!reached) return;
  // Without syncs, wal_.loss_detectable_lsn() never advances, so
  // `not_yet_detectable_` would grow forever.
  if (options_.wal.sync != wal::SyncPolicy::kNone) {
    not_yet_detectable_.push_back({.wal_end = end, .log_end = durable_.log});
    AdvanceLossDetectable();
  }
  EvictCache();
  if (drop && !WR_PLANTED(kWalKeepsSegments)) DropSegments();
  if (durable_ != before || drop) listener_->OnDurable(durable_);
}

void LogStoreImpl::AdvanceLossDetectable() {
  const Lsn proven = wal_.loss_detectable_lsn();
  while (!not_yet_detectable_.empty() &&
         not_yet_detectable_.front().wal_end <= proven) {
    loss_detectable_upto_ = not_yet_detectable_.front().log_end;
    not_yet_detectable_.pop_front();
  }
}

void LogStoreImpl::OnMetaDurable(MetaVersion version) {
  WR_CHECK(version > durable_.meta);
  durable_.meta = version;
  listener_->OnDurable(durable_);
}

void LogStoreImpl::OnWalError(const absl::Status& status) {
  if (latched_) return;
  latched_ = true;
  pending_.clear();
  pending_written_count_ = 0;
  listener_->OnLogError(status);
}

void LogStoreImpl::EvictCache() {
  const std::uint64_t unsafe =
      image_.last().index - std::min(durable_.log.index, image_.last().index);
  while (cache_.size() > options_.cached_entries + unsafe) cache_.pop_front();
  replication::PrefetchOldest(cache_);
}

// Removes the WAL segments that hold none of the remaining entries.
void LogStoreImpl::DropSegments() {
  if (hidden_cut_) return;  // the image lacks entries that are still needed
  for (LogIndex i = image_.base().index.next(); image_.Contains(i); ++i) {
    const LogSlot& slot = image_.At(i);
    if (slot.state != EntryState::kOk) continue;
    const bool beyond = WR_PLANTED(kWalDropsLiveSegment);
    wal_.SubmitDropBefore(slot.location.end -
                          (beyond ? 0 : slot.location.size));
    return;
  }
  wal_.SubmitDropBefore(wal_.durable_lsn());
}

// ---- reading ----

std::uint64_t LogStoreImpl::BytesAfter(LogIndex index) const {
  // Skip corrupt entries: their position in the WAL is unknown.
  const auto intact = [this](LogIndex i) {
    return image_.At(i).state == EntryState::kOk;
  };
  LogIndex first = std::max(index, image_.base().index).next();
  LogIndex last = image_.last().index;
  while (first < last && !intact(first)) ++first;
  while (first < last && !intact(last)) last = last.prev();
  if (first > last || !intact(first) || !intact(last)) return 0;
  const wal::RecordLocation& from = image_.At(first).location;
  return image_.At(last).location.end.value() - (from.end.value() - from.size);
}

bool LogStoreImpl::IsCached(LogIndex from, LogIndex to) const {
  return from <= to && InCache(from) && InCache(to);
}

const LogEntry& LogStoreImpl::CacheAt(LogIndex index) const {
  WR_CHECK(InCache(index));
  return cache_[cache_.size() - 1 - (image_.last().index - index)];
}

absl::Status LogStoreImpl::ReadEntries(LogIndex from, LogIndex to,
                                       std::size_t max_bytes,
                                       std::vector<LogEntry>* out) {
  WR_CHECK(out->empty());
  WR_CHECK(from > image_.base().index);
  WR_CHECK(from <= to);
  WR_CHECK(to <= image_.last().index);
  std::size_t bytes = 0;
  while (from <= to && (out->empty() || bytes < max_bytes)) {
    if (!image_.Contains(from)) break;  // removed while we were reading
    if (image_.At(from).state != EntryState::kOk) {
      if (!out->empty()) break;
      return absl::DataLossError(
          absl::StrCat("log entry ", from.value(), " is corrupt"));
    }
    const std::size_t had = out->size();
    if (InCache(from)) {
      out->push_back(CacheAt(from));
    } else {
      WR_RETURN_IF_ERROR(ReadFromSegment(from, to, max_bytes - bytes, out));
    }
    for (std::size_t i = had; i < out->size(); ++i) {
      bytes += (*out)[i].payload.size();
    }
    from += out->size() - had;
  }
  return absl::OkStatus();
}

absl::Status LogStoreImpl::ReadFromSegment(LogIndex from, LogIndex to,
                                           std::size_t max_bytes,
                                           std::vector<LogEntry>* out) {
  // Copy the slots first: the log may change during the read.
  std::vector<LogSlot> run;
  for (LogIndex i = from; i <= to && image_.Contains(i) && !InCache(i); ++i) {
    const LogSlot& slot = image_.At(i);
    if (slot.state != EntryState::kOk) break;
    if (!run.empty()) {
      const wal::RecordLocation& first = run.front().location;
      if (slot.location.segment != first.segment) break;
      const std::uint64_t span =
          slot.location.offset + slot.location.size - first.offset;
      if (span > max_bytes) break;
    }
    run.push_back(slot);
  }
  WR_CHECK(!run.empty());
  const wal::RecordLocation first = run.front().location;
  const wal::RecordLocation last = run.back().location;
  WR_ASSIGN_OR_RETURN(const std::shared_ptr<env::File> file,
                      OpenSegment(first.segment));
  std::string bytes;
  WR_RETURN_IF_ERROR(file->ReadAt(
      first.offset, last.offset + last.size - first.offset, &bytes));
  const wal::SegmentIdentity identity(wal_.id(), first.segment);
  for (const LogSlot& slot : run) {
    const std::uint64_t at = slot.location.offset - first.offset;
    const Slice rest =
        Slice(bytes).substr(std::min<std::uint64_t>(at, bytes.size()));
    const auto raw = wal::ParseRecord(identity, slot.location.offset, rest);
    const auto record =
        raw.has_value() ? DecodeRecord(raw->payload) : std::nullopt;
    if (!record.has_value() || record->kind != RecordKind::kEntry ||
        record->last != LogPosition{slot.term, from}) {
      return absl::DataLossError(
          absl::StrCat("log entry ", from.value(), " is corrupt on disk"));
    }
    out->push_back({.term = slot.term,
                    .index = from,
                    .kind = record->entry_kind,
                    .payload = record->payload});
    ++from;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<env::File>> LogStoreImpl::OpenSegment(
    wal::SegmentNumber number) {
  if (open_segment_file_ != nullptr && open_segment_number_ == number)
    return open_segment_file_;
  WR_ASSIGN_OR_RETURN(
      std::shared_ptr<env::File> file,
      env_->files->Open(wal_.SegmentPathOf(number), {.read_only = true}));
  open_segment_file_ = file;
  open_segment_number_ = number;
  return file;
}

}  // namespace wringer::log_store

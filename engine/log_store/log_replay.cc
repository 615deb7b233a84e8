#include "engine/log_store/log_replay.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"

namespace wringer::log_store {

using replication::EntryState;

void LogReplay::OnCorruption(const wal::Corruption& corruption) {
  in_gap_ = true;
  gap_state_ = corruption.kind == wal::CorruptionKind::kMissing
                   ? EntryState::kMissing
                   : EntryState::kCorrupt;
}

void LogReplay::OnRecord(const wal::RecordLocation& place, Slice payload) {
  const auto record = DecodeRecord(payload);
  if (!record.has_value()) {
    // The record is intact but in an unknown format.
    in_gap_ = true;
    gap_state_ = EntryState::kCorrupt;
    return;
  }
  switch (record->kind) {
    case RecordKind::kEntry:
      OnEntry(*record, place);
      break;
    case RecordKind::kTruncate:
      OnTruncate(*record);
      break;
    case RecordKind::kState:
      OnState(*record);
      break;
  }
  history_ = record->history;
  in_gap_ = false;
}

void LogReplay::OnEntry(const LogRecord& record,
                        const wal::RecordLocation& place) {
  const LogIndex index = record.last.index;
  if (index <= image_.base().index) return;
  restarted_ = false;
  ResolveGap(record);
  // An entry for an existing index means that the log was truncated here, even
  // if the record of the truncation is lost.
  if (index <= image_.last().index) TruncateTo(index.prev());
  // The disk may have lost a truncation record without any sign of corruption.
  // Terms never decrease along a log, so earlier entries with a higher term
  // than this one must have been truncated.
  if (record.last.term < image_.base().term) return;
  while (image_.last().term > record.last.term) {
    TruncateTo(image_.last().index.prev());
  }
  FillWithCorruptEntries(index.prev());
  // Ignore the entry if its index is too far ahead to be right.
  if (index != image_.last().index.next()) return;
  image_.Append({.term = record.last.term, .location = place});
  entries_.push_back({.entry = {.term = record.last.term,
                                .index = index,
                                .kind = record.entry_kind,
                                .payload = {}},
                      .payload_view = record.payload});
}

void LogReplay::OnSegmentEnd() {
  for (auto it = entries_.rbegin(); it != entries_.rend(); ++it) {
    if (!it->entry.payload.empty()) return;  // of an earlier segment
    it->entry.payload = std::exchange(it->payload_view, {});
  }
}

void LogReplay::OnTruncate(const LogRecord& record) {
  ResolveGap(record);
  FillWithCorruptEntries(record.last.index);
  TruncateTo(std::max(record.last.index, image_.base().index));
}

void LogReplay::OnState(const LogRecord& record) {
  ResolveGap(record);
  // The base (the position before the first entry) moves backward only through
  // LogStore::SubmitRestart, which also changes the history (the count of
  // truncations). An older base with an unchanged history is ignored: it was
  // written by a boot that could not read the record with the newer base.
  const LogPosition base = image_.base();
  const bool restarted = record.history != history_;
  if ((restarted && record.base.index < base.index) ||
      (record.base.index == base.index && record.base != base)) {
    image_.Restart(record.base);
    entries_.clear();
    restarted_ = true;
  }
  const LogIndex old_base = image_.base().index;
  image_.DropPrefix(record.base);
  const std::uint64_t dropped =
      std::min<std::uint64_t>(image_.base().index - old_base, entries_.size());
  entries_.erase(entries_.begin(),
                 entries_.begin() + static_cast<std::ptrdiff_t>(dropped));
  if (image_.size() == 0) entries_.clear();
  FillWithCorruptEntries(record.last.index);
  TruncateTo(std::max(record.last.index, image_.base().index));
}

// Applies the truncations whose records were lost in the corrupt part before
// `record`. Its history counts all truncations so far, and names the last index
// that the latest one kept.
void LogReplay::ResolveGap(const LogRecord& record) {
  if (!in_gap_) return;
  std::uint64_t expected = history_.truncations;
  if (record.kind == RecordKind::kTruncate) ++expected;
  if (record.history.truncations <= expected) return;
  // If one truncation is missing, the history says which entries it kept. If
  // several are missing, it says so only for the latest. An earlier one may
  // have removed more, so drop everything after the base.
  const bool one = record.history.truncations == expected + 1 &&
                   record.kind != RecordKind::kTruncate;
  const LogIndex base = image_.base().index;
  TruncateTo(one ? std::max(record.history.last_kept_index, base) : base);
}

void LogReplay::FillWithCorruptEntries(LogIndex until) {
  image_.AppendCorrupt(until, in_gap_ ? gap_state_ : EntryState::kMissing);
  while (entries_.size() < image_.size()) {
    const LogIndex index = image_.base().index + (entries_.size() + 1);
    entries_.push_back({.entry = {.term = image_.TermAt(index),
                                  .index = index,
                                  .kind = replication::EntryKind::kNoop,
                                  .payload = {}}});
  }
}

void LogReplay::TruncateTo(LogIndex after) {
  if (after >= image_.last().index) return;
  image_.TruncateSuffix(after);
  entries_.resize(image_.size());
}

void LogReplay::Finish() {
  // The number of entries lost at the very end is unknown. Mark at least the
  // next one as corrupt.
  end_lost_ = in_gap_;
  if (in_gap_) FillWithCorruptEntries(image_.last().index.next());
  in_gap_ = false;
  if (!WR_MUTANT(kLogTruncateAtCorrupt)) return;
  end_lost_ = false;
  for (LogIndex i = image_.base().index.next(); image_.Contains(i); ++i) {
    if (image_.At(i).state != EntryState::kOk) TruncateTo(i.prev());
  }
}

replication::RecoveredLog LogReplay::TakeLog() {
  WR_CHECK(entries_.size() == image_.size());
  replication::RecoveredLog log;
  log.base = image_.base();
  log.was_reset = restarted_;
  log.end_lost = end_lost_;
  log.entries.reserve(entries_.size());
  for (ReplayedEntry& replayed : entries_) {
    WR_CHECK(replayed.payload_view.empty());
    log.entries.push_back(std::move(replayed.entry));
  }
  entries_.clear();
  for (LogIndex i = log.base.index.next(); image_.Contains(i); ++i) {
    if (image_.At(i).state == EntryState::kOk) continue;
    WR_MARK(kLogSlotDamaged);
    log.corrupt.push_back(i);
    log.entries[i - log.base.index - 1].term = image_.At(i).term;
  }
  return log;
}

}  // namespace wringer::log_store

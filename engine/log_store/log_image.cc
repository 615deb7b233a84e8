#include "engine/log_store/log_image.h"

#include <algorithm>

#include "engine/base/check.h"

namespace wringer::log_store {

// Updates last_ after a change of the slots or the base.
void LogImage::UpdateLastPosition() {
  last_ = base_;
  if (slots_.empty()) return;
  last_ = {slots_.back().term, base_.index + slots_.size()};
}

const LogSlot& LogImage::At(LogIndex index) const {
  WR_CHECK(Contains(index));
  return slots_[index - base_.index - 1];
}

Term LogImage::TermAt(LogIndex index) const {
  if (index == last_.index) return last_.term;
  if (index == base_.index) return base_.term;
  return Contains(index) ? At(index).term : Term{};
}

void LogImage::AppendCorrupt(LogIndex until, replication::EntryState verdict) {
  WR_CHECK(verdict != replication::EntryState::kOk);
  const LogSlot slot{.term = last().term, .state = verdict};
  if (until <= last().index) return;
  const std::uint64_t count =
      std::min(until - last().index, kMaxCorruptEntries);
  slots_.insert(slots_.end(), count, slot);
  UpdateLastPosition();
}

void LogImage::TruncateSuffix(LogIndex after) {
  WR_CHECK(after >= base_.index);
  if (after >= last_.index) return;
  slots_.resize(after - base_.index);
  UpdateLastPosition();
}

void LogImage::DropPrefix(LogPosition upto) {
  if (upto.index <= base_.index) return;
  // Keep the entries after `upto` only if the log holds the entry at `upto`
  // (Raft, section 7: retain the entries that follow a matching one). If that
  // entry is corrupt, its term is unknown. Then keep the later entries too,
  // because they may have been acknowledged.
  const bool continues =
      Contains(upto.index) &&
      (At(upto.index).state != replication::EntryState::kOk ||
       At(upto.index).term == upto.term);
  if (continues) {
    const auto count = static_cast<std::ptrdiff_t>(upto.index - base_.index);
    slots_.erase(slots_.begin(), slots_.begin() + count);
  } else {
    slots_.clear();
  }
  base_ = upto;
  // The term of a corrupt entry is only a lower bound, copied from the entry
  // before it. Terms never decrease along a log, so raise it to upto.term.
  for (LogSlot& slot : slots_) {
    if (slot.state == replication::EntryState::kOk) break;
    slot.term = std::max(slot.term, upto.term);
  }
  UpdateLastPosition();
}

void LogImage::Restart(LogPosition base) {
  slots_.clear();
  base_ = base;
  UpdateLastPosition();
}

}  // namespace wringer::log_store

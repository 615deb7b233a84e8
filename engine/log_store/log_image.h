// An in-memory index of the replicated log. It has one slot for every entry:
// the term, whether the entry is corrupt, and the position of its record in the
// WAL. This class does no I/O.
//
// base() is the position just before the first entry. The slots cover all later
// indexes up to last(), without gaps.
#ifndef WR_ENGINE_LOG_STORE_LOG_IMAGE_H_
#define WR_ENGINE_LOG_STORE_LOG_IMAGE_H_

#include <cstddef>
#include <deque>

#include "engine/base/types.h"
#include "engine/replication/types.h"
#include "engine/wal/recovery.h"

namespace wringer::log_store {

struct LogSlot {
  Term term{};
  replication::EntryState state = replication::EntryState::kOk;
  wal::RecordLocation location{};  // valid only if the entry is intact
};

class LogImage {
 public:
  LogPosition base() const { return base_; }
  LogPosition last() const { return last_; }
  std::size_t size() const { return slots_.size(); }
  bool Contains(LogIndex index) const {
    return index > base_.index && index <= last().index;
  }
  // REQUIRES: Holds(index).
  const LogSlot& At(LogIndex index) const;
  // Returns the term of the entry at `index`, which may be the base. Returns 0
  // if the log does not hold the entry.
  Term TermAt(LogIndex index) const;

  // Adds the entry after last().
  void Append(const LogSlot& slot) {
    slots_.push_back(slot);
    last_ = {slot.term, last_.index.next()};
  }
  // Adds corrupt entries until last().index == `until`. Each takes the term of
  // the entry before it. Adds at most kMaxCorruptEntries, so that a corrupt
  // index cannot exhaust the memory.
  void AppendCorrupt(LogIndex until, replication::EntryState verdict);
  // Removes all entries after `after`. REQUIRES: after >= base().index.
  void TruncateSuffix(LogIndex after);
  // Removes the entries up to `upto`, which becomes the base. Does nothing if
  // `upto` is not after the base. Removes all entries if the entry at that
  // index is absent, or is intact and has another term. Corrupt entries
  // directly after `upto` have their term raised to at least upto.term.
  void DropPrefix(LogPosition upto);
  // Makes the log empty with a new base, which may be before or after the old
  // one.
  void Restart(LogPosition base);

  static constexpr std::uint64_t kMaxCorruptEntries = 1 << 20;

 private:
  void UpdateLastPosition();

  LogPosition base_;
  LogPosition last_;  // position of the last entry, or base_ if there is none
  std::deque<LogSlot> slots_;
};

}  // namespace wringer::log_store

#endif  // WR_ENGINE_LOG_STORE_LOG_IMAGE_H_

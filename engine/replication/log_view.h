// The part of the log that a model keeps in memory: the terms of all entries,
// and the payloads of the newest ones.
//
// Consecutive entries with the same term are stored as one TermRun (first
// index, term). So LastAtOrBelow can skip whole terms when it looks for the
// point up to which two logs agree. Older payloads are requested with
// Ready::fetches.
#ifndef WR_ENGINE_REPLICATION_LOG_VIEW_H_
#define WR_ENGINE_REPLICATION_LOG_VIEW_H_

#include <cstddef>
#include <deque>
#include <vector>

#include "engine/base/types.h"
#include "engine/replication/types.h"

namespace wringer::replication {

class LogView {
 public:
  // Keeps the payloads of about `cached_entries` entries.
  explicit LogView(std::size_t cached_entries = 4096)
      : max_cached_entries_(cached_entries) {}

  void Reset(const RecoveredLog& log);

  // base() is the position before the first entry; last() is the position of
  // the last entry.
  // Invariant: base().index <= last().index.
  LogPosition base() const { return base_; }
  LogPosition last() const { return last_; }
  bool empty() const { return base_.index == last_.index; }

  // Term at `index`; 0 outside [base, last].
  Term TermAt(LogIndex index) const;
  // True if the log contains exactly this entry, or `position` is the base.
  bool Contains(LogPosition position) const {
    return position.index >= base_.index && position.index <= last_.index &&
           TermAt(position.index) == position.term;
  }
  // The largest position <= `index` whose term is <= `term`; at least base().
  // It is the last position where this log may match a log whose last term is
  // `term`.
  LogPosition LastAtOrBelow(Term term, LogIndex index) const;

  // REQUIRES: entry.index == last().index + 1 and the term does not decrease.
  void Append(LogEntry entry);
  // REQUIRES: base().index <= after <= last().index.
  void TruncateAfter(LogIndex after);
  // Drops entries up to `upto`. If `upto` is beyond last(), the log becomes
  // empty with its base at `upto`.
  void DropPrefix(LogPosition upto);

  // Whether the payloads of [from, last] are in memory.
  bool IsCachedFrom(LogIndex from) const { return from >= first_cached(); }
  // REQUIRES: Cached(index) and index <= last().index.
  const LogEntry& At(LogIndex index) const;
  // The last index of a batch that starts at `from`: at least one entry, about
  // `max_bytes` of payload, at most `max_entries`. REQUIRES: Cached(from) and
  // from <= last().index.
  LogIndex BatchEnd(LogIndex from, std::size_t max_bytes,
                    std::size_t max_entries) const;

 private:
  struct TermRun {
    LogIndex first;
    Term term;
  };
  LogIndex first_cached() const {
    return LogIndex(last_.index.value() + 1 - cache_.size());
  }

  std::size_t max_cached_entries_;
  LogPosition base_;
  LogPosition last_;
  std::vector<TermRun> term_runs_;  // cover (base, last], ascending
  std::deque<LogEntry> cache_;
};

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_LOG_VIEW_H_

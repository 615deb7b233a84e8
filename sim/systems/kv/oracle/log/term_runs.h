// A log, stored as the terms of its entries. This is enough to compare two
// logs: if both have an entry of the same index and term, then this entry and
// all entries before it are equal (Raft, section 5.3).
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_TERM_RUNS_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_TERM_RUNS_H_

#include <cstddef>
#include <vector>

#include "engine/base/types.h"

namespace wringer::sim {

class TermRuns {
 public:
  // Drops the whole log. The new one begins with `base`, of which only the
  // position is known.
  void ResetTo(LogPosition base);
  // Records that the log has an entry with the index and term of `at`.
  //
  // If the log already has another term at this index, the new entry replaces
  // the old one, and all later entries are dropped. Only in this case is the
  // result false.
  //
  // `at` may skip indexes after the end of the log. The skipped entries are
  // assumed to have the term of the entry that was last before this call.
  bool Append(LogPosition at);
  void TruncateAfter(LogIndex index);

  LogPosition last() const;
  // 0 if the entry is not held, or not known.
  Term TermAt(LogIndex index) const;
  // Calls `visit` with the last entry of each term that ends before `upto`.
  template <typename Visit>
  void ForEachTermEndBefore(LogPosition upto, Visit visit) const {
    for (std::size_t i = 1; i < runs_.size(); ++i) {
      if (runs_[i].first > upto.index) return;
      visit(LogPosition{runs_[i - 1].term, runs_[i].first.prev()});
    }
  }
  // Returns the last position that both logs hold, or {}.
  LogPosition LastCommonPosition(const TermRuns& other) const;

 private:
  struct Run {
    LogIndex first;
    Term term;
  };
  // Returns the Run (consecutive entries of one term) that contains `index`;
  // null if there is none.
  const Run* Find(LogIndex index) const;

  std::vector<Run> runs_;  // by ascending `first`
  LogIndex last_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_TERM_RUNS_H_

// Decides for each answer whether the faults of the run excuse it.
//
// A design that may lose writes in a failover may lose only the writes that the
// next leader does not have. The logs of the replicas show which writes these
// were. So only these answers are excused:
//
//   writes   whose entry the next leader did not have; also compare-and-sets
//            and deletions that changed nothing at first, but that the next
//            leader executed again with success
//   reads    that saw such a write; or were answered by a leader whose term
//            left no entry in the log, or after another node had become leader
//
// All other answers must be as correct as without faults. If the logs do not
// show what was lost, every violation that the design allows under a fault is
// excused from the time of the first such fault.
#ifndef WR_SIM_VERDICT_EXCUSES_H_
#define WR_SIM_VERDICT_EXCUSES_H_

#include <cstdint>

#include "reports/history/history.h"
#include "sim/run/run.h"

namespace wringer::sim {

// Counts the answers that give a guarantee: acknowledged writes, refused
// compare-and-sets, and reads at a level that guarantees an order.
struct Coverage {
  std::uint64_t answers = 0;
  // The answers that were checked: a lost write or a wrong result among them
  // would have failed the run.
  std::uint64_t judged = 0;
};

// Counts all answers of the run. If `judged`, they all count as judged.
Coverage CoverageOf(const reports::History& history, bool judged);

// True if the entries that the logs lost (RunResult::forks) show which answers
// are excused. False if these entries are unknown, or if an old-disk fault may
// bring back data that a wipe or another old-disk fault has removed.
bool ForksExplain(const RunResult& result);

// Returns the history without the excused answers: an excused write gets an
// unknown outcome, and an excused read counts as failed. Sets `*coverage`; only
// the remaining answers count as judged. `from_ns` is the time of the first
// fault that can excuse an answer. If a term was used twice, the logs are
// ambiguous, so the history ends at the first fault that destroyed data.
// REQUIRES: ForksExplain(result).
reports::History WithoutExcused(std::int64_t from_ns, const RunResult& result,
                                Coverage* coverage);

// The history until `ns`; see History::CutAt.
reports::History Before(std::int64_t ns, const RunResult& result,
                        Coverage* coverage);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_EXCUSES_H_

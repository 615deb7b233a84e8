// What the faults of a run excuse, one answer at a time.
//
// A design that may lose writes in a failover loses those that the next leader
// does not have, and no others. The logs of the replicas show which these were.
// So only these answers are excused:
//
//   writes   whose entry the next leader did not have; also compare-and-sets
//            and deletions that changed nothing, and that the next leader
//            executed again, with success
//   reads    that saw such a write, or were answered by a leader of whose term
//            nothing is left, or after another node had become leader
//
// All others must look as if no fault had struck. Where the logs do not show
// what was lost, everything after the first fault is excused that the design
// may violate under it.
#ifndef WR_SIM_VERDICT_EXCUSES_H_
#define WR_SIM_VERDICT_EXCUSES_H_

#include <cstdint>

#include "reports/history/history.h"
#include "sim/run/run.h"

namespace wringer::sim {

// Answers that promise something: acknowledged writes, refused compare-and-sets
// and reads that claim an order.
struct Coverage {
  std::uint64_t answers = 0;
  // If one of these had lost its write, or returned something wrong, the run
  // would have failed.
  std::uint64_t judged = 0;
};

// All answers of the run, judged if `judged`.
Coverage CoverageOf(const reports::History& history, bool judged);

// The history without what faults excuse: such writes become writes of unknown
// outcome, such reads fail. `*coverage` counts what is left.
// `from_ns`: when the first fault struck that excuses something.
// REQUIRES: result.forks.
reports::History WithoutExcused(std::int64_t from_ns, const RunResult& result,
                                Coverage* coverage);

// The history until `ns`; see History::CutAt.
reports::History Before(std::int64_t ns, const RunResult& result,
                        Coverage* coverage);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_EXCUSES_H_

// Measures how well the search and the check find mistakes: drops or delays
// each sync of a correct program in turn, and tests the changed recording.
//
// Not every change does harm. A change that the search does not find is tested
// again by a wider one, which also varies the files that the check never reads
// and tries more combinations. If that finds a failure, the change was missed.
#ifndef WR_SIM_CRASHCHECK_VERDICT_SCORE_H_
#define WR_SIM_CRASHCHECK_VERDICT_SCORE_H_

#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/verdict/program_runner.h"

namespace wringer::sim {

// A sync is delayed until after the next acknowledgement, change of a name, or
// change of another file. Changes after the end of `budget` stay undecided.
absl::StatusOr<std::vector<SyncChange>> ScoreSyncs(ProgramRunner* runner,
                                                   const TestedRun& run,
                                                   Budget budget);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_VERDICT_SCORE_H_

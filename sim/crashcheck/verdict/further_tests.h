// The tests that follow the search of the first run: other modification times,
// and those of --also and --real. Each takes a sample of a fixed size.
#ifndef WR_SIM_CRASHCHECK_VERDICT_FURTHER_TESTS_H_
#define WR_SIM_CRASHCHECK_VERDICT_FURTHER_TESTS_H_

#include "absl/status/status.h"
#include "sim/crashcheck/verdict/program_runner.h"

namespace wringer::sim {

// Adds the counts and findings of the tests to `result`, and each test that
// `budget` did not allow to finish to its `cut_short`.
absl::Status RunFurtherTests(ProgramRunner* runner, const TestedRun& run,
                             Budget budget, ProgramCheckResult* result);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_VERDICT_FURTHER_TESTS_H_

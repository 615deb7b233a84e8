// Runs the check on many states, several at a time, and groups the failures.
// program_check.h explains "check", "state" and "promise".
#ifndef WR_SIM_CRASHCHECK_PROGRAM_CHECK_STATES_H_
#define WR_SIM_CRASHCHECK_PROGRAM_CHECK_STATES_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/program/crash_points.h"
#include "sim/crashcheck/program/verifier.h"

namespace wringer::sim {

// Replaces each number in `message` by '#'. Two failures are of the same kind
// if this function returns the same text for both.
std::string KindOfMessage(const std::string& message);

struct FailedStates {
  std::string message;  // from the first of `crashes`
  // Indexes into the argument `crashes` of CheckStates. The crash that lost the
  // fewest unsynced changes comes first.
  std::vector<std::size_t> crashes;
};

struct StateVerdicts {
  std::size_t verified = 0;
  std::size_t failed = 0;
  std::size_t flaky = 0;  // failed first, but passed the second check
  std::map<std::string, FailedStates> failures;  // by kind
};

// Checks `crashes` in order until `is_over` returns true. A state that fails is
// checked a second time. `crashes` were found in `recording`. `progress` is
// called after each state, unless its verdict was cached. `is_over` and
// `progress` may be empty.
absl::StatusOr<StateVerdicts> CheckStates(
    const Recording& recording, const std::vector<ProgramCrash>& crashes,
    const Promises& promises, Verifier* verifier,
    const std::function<bool()>& is_over,
    const std::function<void(const StateVerdicts&)>& progress);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_CHECK_STATES_H_

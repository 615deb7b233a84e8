// Runs the check on many crash states, several at a time.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_CHECK_STATES_H_
#define WR_SIM_CRASHCHECK_PROGRAM_CHECK_STATES_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/program/budget.h"
#include "sim/crashcheck/program/crash_search.h"
#include "sim/crashcheck/program/verifier.h"

namespace wringer::sim {

// Replaces each number in `message` by '#'. Two failures are of the same kind
// if this function returns the same text for both.
std::string MessagePattern(const std::string& message);

// A state counts as failed only if it fails twice.
struct CheckedStates {
  std::vector<ProgramCrash> crashes;          // some may not have been checked
  std::vector<std::size_t> passed;            // indexes of `crashes`, sorted
  std::map<std::size_t, std::string> failed;  // the messages, by index
  std::size_t flaky_count = 0;  // failed first, but passed the second check
  std::size_t slow_count = 0;   // timed out first, but passed the second check
  SearchCoverage coverage;
  bool complete = false;  // no limit ended the search

  std::size_t checked() const { return passed.size() + failed.size(); }
};

struct CheckLimits {
  // A state that has failed once gets its second check even after this.
  Budget budget{};
  // After the first failure, use only this part of the time that is left.
  int percent_after_failure = 100;
  std::size_t max_states = 0;  // 0: no limit
  bool stop_at_first_failure = false;
  bool vary_unread_files = false;  // also vary files that the check never reads
};

// Searches the crash states of `recording` and checks them. If a check reads a
// file that no check has read before, the search is repeated with that file.
// `progress` is called after each state, without `crashes`, and may be empty.
absl::StatusOr<CheckedStates> SearchAndCheck(
    const Recording& recording, const Acks& acknowledgements,
    const CrashSearchOptions& options, const CheckLimits& limits,
    Verifier* verifier,
    const std::function<void(const CheckedStates&)>& progress = {});

// Checks `crashes`, which were found in `recording` with `options`.
absl::StatusOr<CheckedStates> CheckStates(const Recording& recording,
                                          const Acks& acknowledgements,
                                          const CrashSearchOptions& options,
                                          std::vector<ProgramCrash> crashes,
                                          Budget budget, Verifier* verifier);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_CHECK_STATES_H_

// Tests whether a fix works: a sweep of the saved faults with varied timing,
// and of enough fresh seeds for the rate at which the failure was seen. Both
// use the scenario file as it is now, because the fix may be an edit of that
// file.
#ifndef WR_SIM_CAMPAIGN_SWEEP_VERIFICATION_H_
#define WR_SIM_CAMPAIGN_SWEEP_VERIFICATION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/campaign/sweep/options.h"
#include "sim/campaign/sweep/sweep_outcome.h"

namespace wringer::sim {

struct VerifyRequest {
  std::string path;  // of a capsule or a kept failure
  // Its `settings` are added to those with which the failure was found. Seeds
  // and budgets that are unset follow from the failure.
  SweepOptions sweep;
  std::string directory;  // for the scenario files of the saved faults
};

struct Verification {
  Signature failure;  // a pattern
  SweepOptions options;
  std::vector<PlannedScenario> scenarios;
  // The path of the scenario with the smallest set of faults, and the ids of
  // those that must fire. If the path is empty, the faults do not fit the
  // scenario any more, and `misfit` says why.
  std::string saved_path;
  std::vector<std::string> needed_faults;
  std::string misfit;
  // Empty if the failure does not record how it was found.
  std::string fresh_path;
  // It was seen in `failed_runs` of `runs`; both are 0 if one run has found it.
  std::uint64_t runs = 0;
  std::uint64_t failed_runs = 0;
};

// Writes files into request.directory. Returns kInvalidArgument if the file is
// no saved failure, or if a scenario has errors, which are then in
// `diagnostics`. Returns kUnavailable if a file cannot be written.
absl::StatusOr<Verification> PlanVerification(
    const VerifyRequest& request,
    std::vector<settings::Diagnostic>* diagnostics);

struct VerifyResult {
  enum Answer : std::uint8_t {
    kStillFails,
    kFailsOtherwise,
    kFaultsDoNotFire,
    kTooFewRuns,     // fewer than kMinExpectedFailures were expected
    kUnknownOrigin,  // there were no fresh seeds
    kNoVerdict,      // the sweep itself has none
    kNotSeen,
  };
  Answer answer = kNotSeen;
  std::uint64_t saved_runs = 0;
  std::uint64_t saved_failures = 0;
  std::uint64_t fresh_runs = 0;
  std::uint64_t fresh_failures = 0;
  std::optional<std::uint64_t> expected_failures;  // among the fresh runs
  std::vector<std::string> unfired_faults;         // in every saved run
  ExitCode exit_code = kHeld;
};

// Chance then hides an unfixed bug in one of twenty verifications.
inline constexpr std::uint64_t kMinExpectedFailures = 3;

VerifyResult JudgeVerification(const Verification& verification,
                               const SweepOutcome& outcome);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_VERIFICATION_H_

// Runs the user's commands in the tested directory, and holds the shared state
// of a test. program_check.h explains "check", "state" and "acknowledgement".
//
// Each function that takes a budget returns kDeadlineExceeded if it ends first.
#ifndef WR_SIM_CRASHCHECK_VERDICT_PROGRAM_RUNNER_H_
#define WR_SIM_CRASHCHECK_VERDICT_PROGRAM_RUNNER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/program/check_states.h"
#include "sim/crashcheck/program/work_directory.h"
#include "sim/crashcheck/verdict/program_check.h"
#include "sim/linux/tracer/tracer.h"

namespace wringer::sim {

// One recorded run, and the results of checking its crash states.
struct TestedRun {
  Recording recording;
  std::string last_output;  // its last line of output
  Acks acknowledgements;
  CheckedStates states;
  std::string during;  // ProgramFinding::during
  std::string advice;  // for all its findings, instead of a search for a fix

  // Sets `acknowledgements` to `before` and those of the recording. If
  // `ended_well`, first adds the program's exit to the recording as the
  // acknowledgement "done".
  void CollectAcks(bool ended_well, const std::string& before = "");
};

// kFailedPrecondition unless `code` is 0. `option` names the command.
absl::Status CommandStatus(Slice option, int code,
                           const std::string& last_output);

class ProgramRunner {
 public:
  // REQUIRES: `options` outlives this object.
  ProgramRunner(const ProgramCheckOptions& options,
                std::unique_ptr<WorkDirectory> home);

  const ProgramCheckOptions& options() const { return options_; }
  const CrashSearchOptions& search_options() const { return search_options_; }
  const WorkDirectory& work_directory() const { return *work_directory_; }
  // REQUIRES: StartVerifier has succeeded.
  Verifier& verifier() { return *verifier_; }
  ShellCommand CommandInDirectory(const std::string& command) const;

  // Empties the directory and runs the setup command.
  absl::Status SetUp(Budget budget);
  // Puts a crash state and its acknowledgements into the directory.
  absl::Status Restore(const DurableImage& state,
                       const std::string& acknowledgements);
  void WriteAcks(const std::string& acknowledgements);

  // Runs `command` without the tracer. It fails after timeout_seconds().
  absl::Status RunUntraced(Slice option, const std::string& command,
                           Budget budget);
  // Runs `command` under the tracer, and kills it after `seconds`.
  absl::Status Trace(const std::string& command,
                     const SyscallFaultPlan& failing, int seconds,
                     Budget budget, TestedRun* run);
  // Returns the last state of `run`, or kDataLoss if it differs from the
  // directory. Adds to `untracked` what the tracer or the virtual disk could
  // not follow.
  absl::StatusOr<DurableImage> VerifyReplay(
      const TestedRun& run, std::vector<std::string>* untracked);

  // `first`: the state after the setup.
  absl::Status StartVerifier(const DurableImage& first);

  // The timeout of a command that may hang after a crash.
  int timeout_seconds() const { return timeout_seconds_; }
  // Raises that timeout for a command that took `milliseconds` without a crash.
  void RaiseTimeoutFor(std::int64_t milliseconds);

  SavedCase MakeSavedCase(DurableImage state,
                          std::string acknowledgements) const;

 private:
  absl::Status Run(Slice option, const std::string& command, int seconds,
                   Budget budget);

  const ProgramCheckOptions& options_;
  const CrashSearchOptions search_options_;
  const std::unique_ptr<WorkDirectory> work_directory_;
  std::unique_ptr<Verifier> verifier_;
  int timeout_seconds_;
};

// The timeout for a command that took `milliseconds` without a crash.
int TimeoutSecondsFor(std::int64_t milliseconds);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_VERDICT_PROGRAM_RUNNER_H_

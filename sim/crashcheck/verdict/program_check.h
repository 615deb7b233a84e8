// Tests how an unmodified program survives power losses.
//
//   ProgramCheckOptions options;
//   options.run = "python3 save.py";
//   options.verify = "python3 load.py";
//   absl::StatusOr<ProgramCheckResult> result = CheckProgram(options, {});
//
// An *acknowledgement* is a line that the program appends to the file
// $WRINGER_ACKS to say what must not be lost. If the program makes no
// acknowledgement, its successful exit counts as the acknowledgement "done".
// The *check* is the command `verify`. A *state* is the contents of the
// directory after a power loss.
//
// The program runs once, under a tracer. Its file operations are repeated on
// the virtual disk, and the check runs on the states that a power loss may
// leave. These steps prevent false findings:
//   1. the replay must equal the real directory, byte for byte;
//   2. the check must succeed twice on the intact directory, and a state
//   that
//      fails must fail twice;
//   3. lost changes are put back while the check still fails, so that only
//      those that cause the failure are reported;
//   4. a sync is reported as the fix only after a retest with it (causes.h);
//   5. on request, power is cut on real file systems as well.
// These prevent false passes:
//   6. an acknowledgement is dated by its cause (tracer/ack_backdater.h);
//   7. the check must fail on an empty and on a stale directory
//   (sanity_checks.h);
//   8. the search must reach its end, which does not depend on time
//      (program/crash_search.h).
#ifndef WR_SIM_CRASHCHECK_VERDICT_PROGRAM_CHECK_H_
#define WR_SIM_CRASHCHECK_VERDICT_PROGRAM_CHECK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/program/crash_search.h"
#include "sim/crashcheck/program/saved_case.h"

namespace wringer::sim {

struct ProgramCheckOptions {
  std::string setup;   // runs first; its result counts as synced
  std::string run;     // the program
  std::string verify;  // must exit with 0 if all acknowledged data is there
  // Acknowledgements that `run` prints: see PrintedAckCollector. Empty: it
  // writes them to $WRINGER_ACKS.
  std::string ack_pattern;
  // Where a command may find scripts of the user: $WRINGER_FROM.
  std::string user_directory;
  std::vector<std::string> profiles = {"ext4-ordered", "xfs-like", "btrfs"};
  std::size_t states_per_point = 64;
  std::size_t max_states = 0;  // for one search; 0: no limit
  int seconds = 60;            // for the whole test; 0: no limit
  int run_seconds = 0;  // for `run`; 0: two thirds of the time, at most 600 s
  int verify_seconds = 30;  // for one check
  bool host_network = false;
  // Real file systems on which the findings are repeated: ext4, xfs, btrfs.
  std::vector<std::string> real_file_systems;
  // A second power loss during the recovery.
  bool test_crash_in_recovery = false;
  bool test_rerun = false;      // `run` a second time, after the recovery
  bool test_full_disk = false;  // a full disk, and syncs that fail
  bool score = false;           // after a pass: see score.h
};

// A missing sync, tested by adding it to the recording.
struct TestedSync {
  std::string what;                   // empty: no missing sync was found
  std::size_t checked = 0;            // states checked with the sync added
  std::size_t failed = 0;             // of these, for any reason
  std::size_t failed_same_cause = 0;  // of these, for the same cause
  bool complete = false;            // the retest reached the end of its search
  bool with_earlier_fixes = false;  // it also had the syncs of earlier findings
};

// What the program did before the power failed.
struct ProgramStep {
  std::string text;
  bool lost = false;
};

// The states that fail for one cause, and the smallest loss that shows it. At
// most five findings are explained; the others have only a message and counts.
struct ProgramFinding {
  std::string message;
  std::string during;  // names an extra test: "during recovery from ..."
  std::size_t states = 0;
  std::size_t checked = 0;  // states checked in the same test
  // `states`, counted per file system.
  std::vector<std::size_t> states_by_profile;
  std::string when;  // the last operation before the power loss
  std::vector<std::string> lost;
  // See LossDescription::kept.
  std::vector<std::string> kept;
  std::vector<ProgramStep> steps;  // the last steps, and all lost steps
  // False: nothing was lost, so a process kill at this moment is enough.
  bool needs_power_loss = true;
  TestedSync fix;
  std::string advice;  // replaces `fix` where no sync helps
  // Real file systems with this failure.
  std::vector<std::string> reproduced_on;
  SavedCase saved_case;  // the smallest state
};

// The result of power losses on a real, not simulated, file system.
struct RealFileSystemResult {
  std::string file_system;
  bool reordering = false;  // on a disk that finishes writes out of order
  std::size_t crashes = 0;
  std::size_t failed = 0;
  std::string message;  // of the first that failed, or why there are no crashes
};

// A sync that was dropped or delayed on purpose (score.h).
struct SyncChange {
  enum class Outcome : std::uint8_t { kFound, kMissed, kHarmless, kUndecided };
  std::string what;
  Outcome outcome = Outcome::kUndecided;
  std::size_t states = 0;  // up to the first that failed
};

struct ProgramCheckResult {
  std::size_t operations = 0;
  std::size_t syncs = 0;
  std::size_t acknowledgements = 0;
  // ---- the search of the first run ----
  SearchCoverage coverage;
  bool complete = false;
  std::size_t checked = 0;  // states
  std::size_t failed = 0;
  // ---- all tests ----
  std::size_t flaky = 0;  // failed first, but passed the second check
  std::size_t slow = 0;   // timed out first, but passed the second check
  // Why a success of the check proves nothing, each with a remedy.
  std::vector<std::string> inconclusive_reasons;
  // The tests that a time limit or a state limit interrupted.
  std::vector<std::string> cut_short;
  // The program made no acknowledgement, and the check accepts the directory as
  // it was before. So only atomicity was tested, and not durability.
  bool accepts_initial_state = false;
  bool finding_causes = false;  // checks are done; causes are being searched
  // Actions of the program that could not be recorded or replayed exactly.
  std::vector<std::string> untracked_actions;
  // A file elsewhere that the program wrote; empty: none.
  std::string file_written_outside;
  bool tried_async_io =
      false;                   // tried io_uring or io_submit (both are refused)
  bool mapped_writes = false;  // see Recording::has_mapped_writes
  // Says which processes were killed at the end of `run`; empty: none.
  std::string left_running;
  // Findings that need no power loss come first.
  std::vector<ProgramFinding> findings;
  std::vector<RealFileSystemResult> real;
  std::vector<SyncChange> score;
  std::size_t recoveries = 0;      // recoveries tested with a second power loss
  std::size_t reruns = 0;          // reruns of `run` after a recovery
  std::string rerun_problem;       // why `run` cannot be repeated
  std::size_t io_error_runs = 0;   // runs with failing writes or syncs
  std::size_t further_states = 0;  // checked in these extra runs
  std::size_t mtime_states = 0;   // checked again with other modification times
  std::int64_t milliseconds = 0;  // real time for the whole test
};

// Of several that apply, the first one wins.
enum class ProgramVerdict : std::uint8_t {
  kFail,
  kInconclusive,  // more time would not help
  kCutShort,
  kPass,
};
ProgramVerdict VerdictOf(const ProgramCheckResult& result);

// kInvalidArgument: `ack_pattern` is invalid. kNotFound: a profile is unknown.
// kFailedPrecondition: the test is impossible, for example because a command
// fails without any crash, the program changes nothing, or this system does not
// permit ptrace. kDataLoss: the replay differs from the real directory.
// `progress` is called after each check and may be empty.
absl::StatusOr<ProgramCheckResult> CheckProgram(
    const ProgramCheckOptions& options,
    const std::function<void(const ProgramCheckResult&)>& progress);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_VERDICT_PROGRAM_CHECK_H_

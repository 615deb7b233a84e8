// Tests how an unmodified program survives power losses.
//
//   ProgramCheckOptions options;
//   options.run = "python3 save.py";
//   options.verify = "python3 load.py";
//   absl::StatusOr<ProgramCheckResult> result = CheckProgram(options, {});
//
// A *promise* is a line that the program appends to the file $WRINGER_ACKS to
// say what must not be lost. If the program makes no promise, its successful
// exit counts as the promise "done". The *check* is the command `verify`. A
// *state* is the contents of the folder after a power loss. A *piece* is a
// persist unit: one unsynced change, which the power loss keeps or loses.
//
// The program runs once, under a tracer. Its file operations are repeated on
// the virtual disk, and the check runs on the folders that a power loss may
// leave. These steps prevent false findings:
//   1. the replay must equal the real folder, byte for byte;
//   2. the check must succeed twice on the undamaged folder, and a state that
//      fails must fail twice;
//   3. lost pieces are put back while the check still fails, so that only
//      those that cause the failure are reported;
//   4. a sync is called missing only if the failures vanish with it;
//   5. on request, power is cut on real file systems as well.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_PROGRAM_CHECK_H_
#define WR_SIM_CRASHCHECK_PROGRAM_PROGRAM_CHECK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/program/saved_case.h"

namespace wringer::sim {

struct ProgramCheckOptions {
  std::string setup;   // runs first; its result counts as synced
  std::string run;     // the program
  std::string verify;  // must exit with 0 if all promised data is there
  // Promises that `run` prints: see PrintedAcks. Empty: it writes them to
  // $WRINGER_ACKS.
  std::string printed_acks;
  // Where a command may find scripts of the user: $WRINGER_FROM.
  std::string from;
  std::vector<std::string> profiles = {"ext4-ordered", "xfs-like", "btrfs"};
  std::uint32_t tear_bytes = 4096;
  std::size_t states_per_point = 64;
  int seconds = 60;         // for checks; 0: until all states are checked
  int verify_seconds = 30;  // for one check
  bool host_network = false;
  // Real file systems on which the findings are repeated: ext4, xfs, btrfs.
  std::vector<std::string> real;
  bool also_recovery = false;  // a second power loss during the recovery
  bool also_again = false;     // `run` a second time, after the recovery
  bool also_full = false;      // a full disk, and syncs that fail
};

// A missing sync, tested by adding it to the recording.
struct TestedSync {
  std::string what;            // empty: no missing sync was found
  std::size_t checked = 0;     // states checked with the sync added
  std::size_t still_fail = 0;  // states that still fail in the same way
  std::size_t other_fail = 0;  // states that fail with another message
};

// What the program did before the power failed.
struct ProgramStep {
  std::string text;
  bool lost = false;
};

// States that fail with the same kind of message (KindOfMessage). For at most
// five findings, it also describes the smallest loss that was found to cause
// the failure.
struct ProgramFinding {
  std::string message;
  std::string during;  // names an extra test: "while it recovers from ..."
  std::size_t states = 0;
  std::size_t checked = 0;              // states checked in the same test
  std::vector<std::size_t> by_profile;  // `states`, counted per file system
  std::string when;  // the last operation before the power loss
  std::vector<std::string> lost;
  // See LossStory::kept.
  std::vector<std::string> kept;
  std::vector<ProgramStep> steps;  // the last steps, and all lost steps
  // False: nothing was lost, so a process kill at this moment is enough.
  bool needs_power_loss = true;
  TestedSync cure;
  std::string advice;  // replaces `cure` if writes or syncs failed
  std::vector<std::string> seen_on;  // real file systems with this failure
  SavedCase saved;                   // the smallest state
};

// The result of power losses on a real, not simulated, file system.
struct RealResult {
  std::string file_system;
  std::size_t crashes = 0;
  std::size_t failed = 0;
  std::string message;  // of the first that failed
};

struct ProgramCheckResult {
  std::size_t operations = 0;
  std::size_t syncs = 0;
  std::size_t promises = 0;
  std::size_t points = 0;    // moments at which the power was cut
  std::size_t states = 0;    // distinct disk states found
  std::size_t verified = 0;  // states that were checked
  std::size_t sampled = 0;   // moments with too many states to try all
  std::size_t left_out = 0;  // moments that were not tried
  std::size_t failed = 0;
  std::size_t flaky = 0;  // failed first, but passed the second check
  bool explains = false;  // checks are done; causes are being searched
  // Actions of the program that could not be recorded or replayed exactly.
  std::vector<std::string> unfollowed;
  std::string outside;  // a file elsewhere that the program wrote; empty: none
  bool asynchronous = false;   // tried io_uring or io_submit (both are refused)
  bool mapped_writes = false;  // see Recording::mapped_writes
  // Findings that need no power loss come first, then the most frequent ones.
  std::vector<ProgramFinding> findings;
  std::vector<RealResult> real;
  std::int64_t search_us = 0;      // CPU time, to find the states
  std::size_t recoveries = 0;      // recoveries tested with a second power loss
  std::size_t repeats = 0;         // reruns of `run` after a recovery
  std::string not_repeated;        // why `run` cannot be repeated
  std::size_t failing_runs = 0;    // runs with failing writes or syncs
  std::size_t further_states = 0;  // checked in these extra runs
  std::size_t time_states = 0;    // checked again with other modification times
  std::int64_t milliseconds = 0;  // real time for the `verified` states
};

// kInvalidArgument: `printed_acks` is invalid. kNotFound: a profile is unknown.
// kFailedPrecondition: the test is impossible, for example because a command
// fails without any crash, the program changes nothing, or this system does not
// permit ptrace. kDataLoss: the replay differs from the real folder. `progress`
// is called after each check and may be empty.
absl::StatusOr<ProgramCheckResult> CheckProgram(
    const ProgramCheckOptions& options,
    const std::function<void(const ProgramCheckResult&)>& progress);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_PROGRAM_CHECK_H_

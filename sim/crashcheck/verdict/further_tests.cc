#include "sim/crashcheck/verdict/further_tests.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/file_times.h"
#include "sim/crashcheck/verdict/causes.h"
#include "sim/crashcheck/verdict/real_file_system.h"
#include "sim/linux/tracer/state_directory.h"

namespace wringer::sim {
namespace {

// The sizes of the samples: crash states after which the program recovers or
// runs again, and the states from which they are chosen; runs in which calls
// fail; states of each such run; states with other times.
constexpr std::size_t kMaxRecoveryTests = 8;
constexpr std::size_t kMaxCandidateStates = 400;
constexpr std::size_t kMaxIoErrorRuns = 32;
constexpr std::size_t kMaxStatesPerExtraRun = 48;
constexpr std::size_t kMaxMtimeStates = 24;

// Returns the numbers below `count` in the order in which an extra test tries
// them: the first one of each kind, then the rest. The rest is shuffled,
// because a fixed step could always hit the same part of the program's loop.
std::vector<std::size_t> DistinctKindsFirst(
    std::size_t count, const std::function<std::string(std::size_t)>& kind_of) {
  std::set<std::uint64_t> kinds;
  std::vector<std::size_t> firsts;
  std::vector<std::size_t> others;
  for (std::size_t i = 0; i < count; ++i) {
    const bool is_new = kinds.insert(Hash64(MessagePattern(kind_of(i)))).second;
    (is_new ? firsts : others).push_back(i);
  }
  absl::c_sort(others, [](std::uint64_t a, std::uint64_t b) {
    return a * 0x9e3779b97f4a7c15u < b * 0x9e3779b97f4a7c15u;
  });
  firsts.insert(firsts.end(), others.begin(), others.end());
  return firsts;
}

class FurtherTests {
 public:
  FurtherTests(ProgramRunner* runner, const TestedRun& run, Budget budget,
               ProgramCheckResult* result)
      : runner_(*runner),
        options_(runner->options()),
        run_(run),
        budget_(budget),
        result_(*result) {}

  absl::Status Run() {
    const std::string times = "the modification time test";
    WR_RETURN_IF_ERROR(NoteIfTimedOut(times, CheckTimes(/*old=*/true)));
    WR_RETURN_IF_ERROR(NoteIfTimedOut(times, CheckTimes(/*old=*/false)));
    if (options_.test_crash_in_recovery) {
      WR_RETURN_IF_ERROR(
          NoteIfTimedOut("--also recovery",
                         ForEachPassingState(&FurtherTests::CheckRecovery)));
    }
    if (options_.test_rerun)
      WR_RETURN_IF_ERROR(NoteIfTimedOut("--also again", CheckReruns()));
    if (options_.test_full_disk)
      WR_RETURN_IF_ERROR(NoteIfTimedOut("--also full", CheckFullDisk()));
    for (const std::string& name : options_.real_file_systems) {
      WR_RETURN_IF_ERROR(
          NoteIfTimedOut("--real " + name, TestOnRealFileSystem(name, false)));
      WR_RETURN_IF_ERROR(
          NoteIfTimedOut("--real " + name, TestOnRealFileSystem(name, true)));
    }
    return absl::OkStatus();
  }

 private:
  absl::Status NoteIfTimedOut(const std::string& test,
                              const absl::Status& status) {
    if (!absl::IsDeadlineExceeded(status)) return status;
    NoteCutShort(absl::StrCat("time ran out before ", test, " finished"));
    return absl::OkStatus();
  }

  void NoteCutShort(const std::string& text) {
    if (absl::c_linear_search(result_.cut_short, text)) return;
    result_.cut_short.push_back(text);
  }

  absl::Status CheckBudget() const {
    return budget_.IsOver() ? absl::DeadlineExceededError("")
                            : absl::OkStatus();
  }

  // Finds programs that take a modification time as proof of the bytes. Tests
  // new bytes with `old` times, or else old bytes with new times.
  absl::Status CheckTimes(bool old) {
    const StaleMtimeFinder old_times(run_.recording, options_.profiles);
    const RelevanceFilter relevance(run_.recording, runner_.verifier().reads());
    std::vector<ProgramCrash> crashes;
    for (const std::size_t i : run_.states.passed) {
      const ProgramCrash& passed = run_.states.crashes[i];
      auto crash = old ? old_times.Apply(passed)
                       : WithNextWriteTime(run_.recording, relevance, passed);
      if (crash) crashes.push_back(*std::move(crash));
      if (crashes.size() == kMaxMtimeStates) break;
    }
    WR_ASSIGN_OR_RETURN(
        const CheckedStates states,
        CheckStates(run_.recording, run_.acknowledgements,
                    runner_.search_options(), std::move(crashes), budget_,
                    &runner_.verifier()));
    result_.mtime_states += states.checked();
    result_.flaky += states.flaky_count;
    result_.slow += states.slow_count;
    if (!states.failed.empty())
      WR_RETURN_IF_ERROR(NoteTimeFinding(states, old));
    return states.complete ? absl::OkStatus() : absl::DeadlineExceededError("");
  }

  absl::Status NoteTimeFinding(const CheckedStates& states, bool old) {
    std::vector<std::size_t> failed;
    for (const auto& [crash, message] : states.failed) failed.push_back(crash);
    ProgramFinding finding =
        FindingOf(states, failed, options_.profiles.size());
    finding.needs_power_loss = true;
    finding.during =
        old ? "with old modification times" : "with a new modification time";
    finding.lost = {
        old ? "the new modification time of overwritten files"
            : "the bytes of a write, but not its modification time"};
    finding.advice = absl::StrCat(
        "compare contents or a version number, not times: ",
        old ? "new data can reach the disk before its modification time, which "
              "fdatasync does not persist"
            : "a new modification time can reach the disk before the data");
    const ProgramCrash& crash = states.crashes[failed.front()];
    WR_ASSIGN_OR_RETURN(
        DurableImage state,
        CrashReplay(run_.recording, runner_.search_options()).StateOf(crash));
    finding.saved_case = runner_.MakeSavedCase(
        std::move(state), run_.acknowledgements[crash.acknowledgements]);
    result_.findings.push_back(std::move(finding));
    return absl::OkStatus();
  }

  // Returns true if the state counts towards kMaxRecoveryTests.
  using Test = absl::StatusOr<bool> (FurtherTests::*)(const ProgramCrash&,
                                                      const DurableImage&);

  // Runs `test` on some states that pass the check. They also differ in files
  // that the check does not read, because the program may read them.
  absl::Status ForEachPassingState(Test test) {
    CrashSearch search(run_.recording, runner_.search_options());
    std::vector<std::string> names;
    WR_RETURN_IF_ERROR(search.Run(
        ReadSet::Everything(),
        [&](std::size_t, const DurableImage& state) {
          names.push_back(absl::StrCat(absl::StrJoin(state.directories(), " "),
                                       " ", absl::StrJoin(state.Files(), " ")));
        },
        [&] {
          return names.size() >= kMaxCandidateStates || budget_.IsOver();
        }));
    WR_RETURN_IF_ERROR(CheckBudget());
    CrashReplay replay(run_.recording, runner_.search_options());
    std::size_t done = 0;
    for (const std::size_t i : DistinctKindsFirst(
             names.size(), [&](std::size_t n) { return names[n]; })) {
      if (done == kMaxRecoveryTests) break;
      const ProgramCrash& crash = search.crashes()[i];
      const std::string acknowledgements =
          run_.acknowledgements[crash.acknowledgements];
      WR_ASSIGN_OR_RETURN(const DurableImage state, replay.StateOf(crash));
      WR_ASSIGN_OR_RETURN(
          const CheckOutcome verdict,
          runner_.verifier().Check(state, acknowledgements, budget_));
      if (!verdict.passed) continue;
      WR_RETURN_IF_ERROR(runner_.Restore(state, acknowledgements));
      WR_ASSIGN_OR_RETURN(const bool counts, (this->*test)(crash, state));
      done += counts;
    }
    return absl::OkStatus();
  }

  // Cuts the power a second time, while the check recovers the program.
  absl::StatusOr<bool> CheckRecovery(const ProgramCrash& crash,
                                     const DurableImage&) {
    TestedRun recovery;
    recovery.during = "during recovery from an earlier power loss";
    WR_RETURN_IF_ERROR(runner_.Trace(
        options_.verify, {}, runner_.timeout_seconds(), budget_, &recovery));
    result_.slow += recovery.recording.timed_out;
    // If the recovery changes no file, a second power loss has no effect.
    if (recovery.recording.operations.size() ==
        recovery.recording.setup_operations)
      return false;
    ++result_.recoveries;
    // The verify command may write more data and append its own
    // acknowledgements to the earlier ones.
    recovery.CollectAcks(false, run_.acknowledgements[crash.acknowledgements]);
    WR_RETURN_IF_ERROR(CheckRun(&recovery));
    return true;
  }

  // If `run` does not work a second time when no power was lost, it is not
  // required to work after a power loss either.
  absl::Status CheckReruns() {
    WR_RETURN_IF_ERROR(CheckBudget());
    const std::size_t end = run_.recording.operations.size();
    CrashReplay replays(run_.recording, runner_.search_options());
    WR_ASSIGN_OR_RETURN(Replay* const replay, replays.ReplayAt({}, end));
    WR_RETURN_IF_ERROR(
        runner_.Restore(WithModificationTimes(run_.recording, end,
                                              replay->disk().VisibleImage()),
                        run_.acknowledgements[run_.acknowledgements.count()]));
    const absl::Status again =
        runner_.RunUntraced("the second --run", options_.run, budget_);
    if (again.ok()) return ForEachPassingState(&FurtherTests::CheckRerun);
    if (!absl::IsFailedPrecondition(again)) return again;
    result_.rerun_problem = std::string(again.message());
    return absl::OkStatus();
  }

  // Recovers the program, runs it again, and cuts the power in this second run.
  absl::StatusOr<bool> CheckRerun(const ProgramCrash& crash,
                                  const DurableImage& state) {
    const absl::Status recovered =
        runner_.RunUntraced("--verify", options_.verify, budget_);
    if (absl::IsFailedPrecondition(recovered)) {
      ++result_.flaky;  // it has just passed
      return false;
    }
    WR_RETURN_IF_ERROR(recovered);
    runner_.WriteAcks("");
    TestedRun repeat;
    repeat.during = "during a second run after an earlier power loss";
    WR_RETURN_IF_ERROR(runner_.Trace(
        options_.run, {}, runner_.timeout_seconds(), budget_, &repeat));
    if (repeat.recording.exit_code != 0) {
      ReportFailedRerun(crash, state, repeat.last_output);
      return repeat.recording.timed_out;
    }
    ++result_.reruns;
    repeat.CollectAcks(result_.acknowledgements == 0);
    WR_RETURN_IF_ERROR(CheckRun(&repeat));
    return true;
  }

  void ReportFailedRerun(const ProgramCrash& crash, const DurableImage& state,
                         const std::string& last_output) {
    ProgramFinding finding;
    finding.message = absl::StrCat("the second --run failed: ", last_output);
    for (const ProgramFinding& known : result_.findings) {
      if (MessagePattern(known.message) == MessagePattern(finding.message))
        return;
    }
    finding.during = "after recovery";
    finding.states = finding.checked = 1;
    finding.states_by_profile.resize(options_.profiles.size());
    finding.states_by_profile[crash.file_system] = 1;
    finding.needs_power_loss = crash.lost_unit_count > 0;
    finding.advice =
        "make the program remove or reuse what an interrupted run leaves "
        "behind, such "
        "as lock files and temporary files";
    finding.saved_case = runner_.MakeSavedCase(
        state, run_.acknowledgements[crash.acknowledgements]);
    finding.saved_case.verify_command =
        absl::StrCat("(", options_.verify, ") && (", options_.run, ")");
    finding.saved_case.timeout_seconds = runner_.timeout_seconds();
    result_.findings.push_back(std::move(finding));
  }

  absl::Status CheckFullDisk() {
    if (std::ranges::any_of(run_.recording.operations,
                            &FileOperation::moved_in)) {
      result_.untracked_actions.push_back(
          "failing writes and syncs of a file that was moved in. Create it "
          "in $WRINGER_DIR");
    }
    WR_RETURN_IF_ERROR(CheckFailingSyscall(SyscallFaultPlan::Kind::kDiskFull));
    return CheckFailingSyscall(SyscallFaultPlan::Kind::kSyncFails);
  }

  // Returns the operation of the original run that would fail first if call
  // number `from` failed; null if there is none. `from` counts the calls that
  // need space if `full` is true, and otherwise the syncs.
  const FileOperation* FirstFailingOperation(bool full,
                                             std::size_t from) const {
    const Recording& recording = run_.recording;
    const auto& all = recording.operations;
    const auto found = std::find_if(
        all.begin() + std::ptrdiff_t((full ? recording.allocating_syscalls
                                           : recording.sync_syscalls)[from]),
        all.end(), [full](const FileOperation& op) {
          // Skip kCreate: the file has no name yet. A later operation names it.
          return full ? op.kind != FileOperation::Kind::kCreate : op.is_sync();
        });
    return found == all.end() ? nullptr : &*found;
  }

  // Reruns the program with a disk that becomes full, or with one failing sync.
  // All acknowledged data must still be there afterwards.
  absl::Status CheckFailingSyscall(SyscallFaultPlan::Kind kind) {
    const bool full = kind == SyscallFaultPlan::Kind::kDiskFull;
    const std::size_t calls = (full ? run_.recording.allocating_syscalls
                                    : run_.recording.sync_syscalls)
                                  .size();
    const auto describe = [&](std::size_t call) {
      const FileOperation* op = FirstFailingOperation(full, call);
      return op == nullptr ? "call" : Describe(*op);
    };
    std::vector<std::size_t> order = DistinctKindsFirst(calls, describe);
    order.resize(std::min(calls, kMaxIoErrorRuns));
    for (const std::size_t from : order) {
      WR_RETURN_IF_ERROR(runner_.SetUp(budget_));
      TestedRun run;
      const FileOperation* first = FirstFailingOperation(full, from);
      const std::string what = describe(from);
      run.during = full ? absl::StrCat("if the disk fills up at the ", what)
                        : absl::StrCat("if only sync number ", from + 1,
                                       " fails (", what, ")");
      run.advice =
          full ? "check the result of each call, and acknowledge only what was "
                 "written"
          : first != nullptr && first->kind == FileOperation::Kind::kSyncAll
              ? "use fsync or syncfs, and check the result: sync() does not "
                "report errors"
              : "stop when a sync fails, or write everything again: the next "
                "sync succeeds without the lost bytes";
      // A program may try for ever to write to a full disk.
      WR_RETURN_IF_ERROR(runner_.Trace(options_.run, {kind, from},
                                       runner_.timeout_seconds(), budget_,
                                       &run));
      ++result_.io_error_runs;
      // If the program makes no explicit acknowledgements, exit code 0 counts
      // as an acknowledgement.
      run.CollectAcks(run.recording.exit_code == 0 &&
                      result_.acknowledgements == 0);
      WR_RETURN_IF_ERROR(CheckRun(&run));
    }
    return absl::OkStatus();
  }

  absl::Status CheckRun(TestedRun* run) {
    WR_RETURN_IF_ERROR(
        runner_.VerifyReplay(*run, &result_.untracked_actions).status());
    const bool fewer =
        options_.max_states > 0 && options_.max_states < kMaxStatesPerExtraRun;
    const std::size_t states =
        fewer ? options_.max_states : kMaxStatesPerExtraRun;
    WR_ASSIGN_OR_RETURN(
        run->states, SearchAndCheck(run->recording, run->acknowledgements,
                                    runner_.search_options(),
                                    {.budget = budget_, .max_states = states},
                                    &runner_.verifier()));
    if (fewer && !run->states.complete)
      NoteCutShort("--also needs more crash states than --runs allows");
    result_.further_states += run->states.checked();
    result_.flaky += run->states.flaky_count;
    result_.slow += run->states.slow_count;
    WR_RETURN_IF_ERROR(FindCauses(&runner_, run, budget_, &result_.findings));
    return CheckBudget();
  }

  absl::Status TestOnRealFileSystem(const std::string& file_system,
                                    bool reordering) {
    WR_RETURN_IF_ERROR(CheckBudget());
    ClearDirectory(runner_.work_directory().directory());
    TraceOptions run{runner_.CommandInDirectory(options_.run)};
    run.acks_path = runner_.work_directory().acks();
    run.printed_ack_pattern = options_.ack_pattern;
    RealFileSystemResult real;
    real.file_system = file_system;
    real.reordering = reordering;
    const auto crashes = CrashRealFileSystem(file_system, reordering,
                                             options_.setup, run, budget_);
    if (absl::IsUnavailable(crashes.status())) {
      real.message = std::string(crashes.status().message());
      result_.real.push_back(std::move(real));
      return absl::OkStatus();
    }
    WR_RETURN_IF_ERROR(crashes.status());
    RealFileSystemResult& noted = result_.real.emplace_back(std::move(real));
    for (const RealCrash& crash : *crashes) {
      WR_ASSIGN_OR_RETURN(const CheckOutcome verdict,
                          runner_.verifier().Check(
                              crash.state, crash.acknowledgements, budget_));
      ++noted.crashes;
      if (verdict.passed) continue;
      if (noted.failed++ == 0) noted.message = verdict.message;
      for (ProgramFinding& finding : result_.findings) {
        if (MessagePattern(finding.message) ==
                MessagePattern(verdict.message) &&
            !absl::c_linear_search(finding.reproduced_on, file_system)) {
          finding.reproduced_on.push_back(file_system);
        }
      }
    }
    return absl::OkStatus();
  }

  ProgramRunner& runner_;
  const ProgramCheckOptions& options_;
  const TestedRun& run_;
  const Budget budget_;
  ProgramCheckResult& result_;
};

}  // namespace

absl::Status RunFurtherTests(ProgramRunner* runner, const TestedRun& run,
                             Budget budget, ProgramCheckResult* result) {
  return FurtherTests(runner, run, budget, result).Run();
}

}  // namespace wringer::sim

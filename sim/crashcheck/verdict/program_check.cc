#include "sim/crashcheck/verdict/program_check.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/file_times.h"
#include "sim/crashcheck/verdict/causes.h"
#include "sim/crashcheck/verdict/further_tests.h"
#include "sim/crashcheck/verdict/program_runner.h"
#include "sim/crashcheck/verdict/sanity_checks.h"
#include "sim/crashcheck/verdict/score.h"

namespace wringer::sim {
namespace {

// The parts of the remaining time that these steps may use.
constexpr int kPercentForRun = 66;
constexpr int kPercentBeforeFurtherTests = 66;
constexpr int kPercentAfterFailure = 33;
// The limit of the program's run if there is no other.
constexpr int kMaxRunSeconds = 600;

std::string LeftRunningText(const std::vector<std::string>& commands) {
  if (commands.empty()) return "";
  const bool one = commands.size() == 1;
  return absl::StrCat(commands.size(), one ? " process was" : " processes were",
                      " still running and ", one ? "was" : "were",
                      " killed when --run ended (", one ? "" : "such as ",
                      commands[0],
                      "). If there was more to write, make --run wait for it");
}

class ProgramCheck {
 public:
  ProgramCheck(const ProgramCheckOptions& options,
               std::unique_ptr<WorkDirectory> home,
               const std::function<void(const ProgramCheckResult&)>& progress)
      : options_(options),
        progress_(progress),
        runner_(options, std::move(home)),
        budget_(options.seconds) {}

  absl::StatusOr<ProgramCheckResult> Run() {
    const std::int64_t start = Budget::NowMs();
    const absl::Status prepared = Prepare();
    if (absl::IsDeadlineExceeded(prepared)) {
      result_.cut_short.push_back(absl::StrCat(
          "no crash state was checked, because ",
          prepared.message() == "--setup" ? "time ran out during --setup"
          : budget_.IsOver() ? "time ran out during the first runs of --verify"
                             : absl::StrCat("--verify ", prepared.message())));
    } else {
      WR_RETURN_IF_ERROR(prepared);
      WR_RETURN_IF_ERROR(Test());
    }
    if (result_.slow > 0) {
      result_.cut_short.push_back(
          "a check timed out once, but passed when it was repeated. The "
          "machine may be busy; --verify-limit gives it more time");
    }
    if (options_.score && VerdictOf(result_) == ProgramVerdict::kPass) {
      WR_ASSIGN_OR_RETURN(result_.score, ScoreSyncs(&runner_, run_, budget_));
    }
    // Show findings that need no power loss first, because programs are killed
    // more often than computers lose power.
    absl::c_stable_sort(result_.findings,
                        [](const ProgramFinding& a, const ProgramFinding& b) {
                          return a.needs_power_loss < b.needs_power_loss;
                        });
    result_.milliseconds = Budget::NowMs() - start;
    return std::move(result_);
  }

 private:
  // Records the program, and tests the recording and the check.
  absl::Status Prepare() {
    WR_RETURN_IF_ERROR(runner_.SetUp(budget_));
    WR_RETURN_IF_ERROR(TraceRun());
    const Recording& recording = run_.recording;
    WR_ASSIGN_OR_RETURN(DurableImage last,
                        runner_.VerifyReplay(run_, &result_.untracked_actions));
    last = WithModificationTimes(recording, recording.operations.size(),
                                 std::move(last));
    ProgramCrash start;
    start.operations_done = recording.setup_operations;
    WR_ASSIGN_OR_RETURN(
        const DurableImage first,
        CrashReplay(recording, runner_.search_options()).StateOf(start));
    WR_RETURN_IF_ERROR(runner_.StartVerifier(first));
    WR_RETURN_IF_ERROR(
        CheckAcceptsIntactStates(&runner_, run_, first, last, budget_));
    if (recording.timed_out) return absl::OkStatus();  // it cannot pass anyway
    const absl::Status probed =
        CheckRejectsBadStates(&runner_, run_, first, budget_, &result_);
    if (!absl::IsDeadlineExceeded(probed) || budget_.IsOver()) return probed;
    // The search may still find a failure.
    result_.cut_short.push_back(absl::StrCat(
        "the check must fail on an empty or stale directory, but it ",
        probed.message()));
    return absl::OkStatus();
  }

  absl::Status TraceRun() {
    const Recording& recording = run_.recording;
    const int seconds = options_.run_seconds > 0
                            ? budget_.SecondsLeftUpTo(options_.run_seconds)
                            : budget_.Fraction(kPercentForRun)
                                      .SecondsLeftUpTo(kMaxRunSeconds + 1) -
                                  1;
    const int limit = std::max(seconds, 1);
    const std::int64_t start = Budget::NowMs();
    WR_RETURN_IF_ERROR(runner_.Trace(options_.run, {}, limit, Budget(), &run_));
    runner_.RaiseTimeoutFor(Budget::NowMs() - start);
    const auto& all = recording.operations;
    for (std::size_t i = recording.setup_operations; i < all.size(); ++i) {
      result_.acknowledgements += all[i].kind == FileOperation::Kind::kAck;
      result_.syncs += all[i].is_sync();
    }
    result_.operations = all.size() - recording.setup_operations -
                         result_.acknowledgements - result_.syncs;
    result_.tried_async_io = recording.requested_async_io;
    result_.mapped_writes = recording.has_mapped_writes;
    result_.left_running = LeftRunningText(recording.leftover_processes);
    result_.file_written_outside = FirstFileWrittenOutside(runner_, recording);
    run_.CollectAcks(result_.acknowledgements == 0 && !recording.timed_out);
    if (!recording.timed_out) return CheckProgramExit();
    result_.cut_short.push_back(absl::StrCat(
        "--run did not end within ", limit,
        " s, so it was killed, and only its operations up to that point were "
        "tested. Start a "
        "server in the background (server & client), or give it more time with "
        "--for "
        "and --run-limit"));
    return absl::OkStatus();
  }

  // kFailedPrecondition if the program failed, or did nothing to test.
  absl::Status CheckProgramExit() const {
    std::string last_output = run_.last_output;
    if (result_.tried_async_io) {
      absl::StrAppend(&last_output, last_output.empty() ? "" : ". ",
                      "It requested asynchronous I/O (io_uring or io_submit), "
                      "which is refused because it cannot be traced. Disable "
                      "it if the program has an option for that");
    }
    WR_RETURN_IF_ERROR(
        CommandStatus("--run", run_.recording.exit_code, last_output));
    if (result_.operations == 0) {
      return absl::FailedPreconditionError(absl::StrCat(
          "--run changed nothing in its directory, $WRINGER_DIR",
          result_.file_written_outside.empty()
              ? ""
              : absl::StrCat(", but it wrote ", result_.file_written_outside,
                             ". Make it use the directory, for instance with "
                             "HOME=$WRINGER_DIR"),
          result_.left_running.empty() ? "" : ". ", result_.left_running));
    }
    if (result_.acknowledgements == 0 && !options_.ack_pattern.empty()) {
      return absl::FailedPreconditionError(
          "--ack matches no complete line that --run printed");
    }
    return absl::OkStatus();
  }

  absl::Status Test() {
    const bool further = options_.test_crash_in_recovery ||
                         options_.test_rerun || options_.test_full_disk ||
                         !options_.real_file_systems.empty();
    const Budget budget =
        budget_.Fraction(further ? kPercentBeforeFurtherTests : 100);
    const auto note = [this](const CheckedStates& states) {
      result_.checked = states.checked();
      result_.failed = states.failed.size();
      if (progress_) progress_(result_);
    };
    WR_ASSIGN_OR_RETURN(
        run_.states,
        SearchAndCheck(run_.recording, run_.acknowledgements,
                       runner_.search_options(),
                       {.budget = budget,
                        .percent_after_failure = kPercentAfterFailure,
                        .max_states = options_.max_states},
                       &runner_.verifier(), note));
    result_.coverage = run_.states.coverage;
    result_.flaky = run_.states.flaky_count;
    result_.slow = run_.states.slow_count;
    result_.complete = run_.states.complete;
    if (!result_.complete) {
      result_.cut_short.push_back(
          options_.max_states > 0 && result_.checked >= options_.max_states
              ? "the search needs more crash states than --runs allows"
              : "the search needs more time (--for 0: no limit)");
    }
    if (!run_.states.failed.empty()) {
      result_.finding_causes = true;
      if (progress_) progress_(result_);
      TestedRun cured = run_;
      WR_RETURN_IF_ERROR(
          FindCauses(&runner_, &cured, budget, &result_.findings));
    }
    if (!run_.recording.timed_out) {
      WR_RETURN_IF_ERROR(RunFurtherTests(&runner_, run_, budget_, &result_));
    }
    CheckForOutsideReads(&runner_, run_.recording, &result_);
    return absl::OkStatus();
  }

  const ProgramCheckOptions& options_;
  const std::function<void(const ProgramCheckResult&)>& progress_;
  ProgramRunner runner_;
  const Budget budget_;
  TestedRun run_;
  ProgramCheckResult result_;
};

}  // namespace

ProgramVerdict VerdictOf(const ProgramCheckResult& result) {
  const auto failed = [](const RealFileSystemResult& real) {
    return real.failed > 0;
  };
  if (!result.findings.empty() || absl::c_any_of(result.real, failed)) {
    return ProgramVerdict::kFail;
  }
  if (!result.inconclusive_reasons.empty() ||
      !result.untracked_actions.empty() || result.flaky > 0) {
    return ProgramVerdict::kInconclusive;
  }
  return result.cut_short.empty() ? ProgramVerdict::kPass
                                  : ProgramVerdict::kCutShort;
}

absl::StatusOr<ProgramCheckResult> CheckProgram(
    const ProgramCheckOptions& options,
    const std::function<void(const ProgramCheckResult&)>& progress) {
  WR_ASSIGN_OR_RETURN(std::unique_ptr<WorkDirectory> home,
                      WorkDirectory::Make());
  return ProgramCheck(options, std::move(home), progress).Run();
}

}  // namespace wringer::sim

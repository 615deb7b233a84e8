#include "sim/crashcheck/verdict/sanity_checks.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {
namespace {

// The check does not see the other files in the runner's directory, and it does
// not depend on Python's cache.
bool MayBeData(const ProgramRunner& runner, const std::string& path) {
  return !absl::StartsWith(path, runner.work_directory().path() + "/") &&
         !absl::StrContains(path, "__pycache__");
}

// A timeout says nothing about a check: the machine may be busy.
absl::StatusOr<CheckOutcome> RunSanityCheck(Verifier* verifier,
                                            const DurableImage& state,
                                            const std::string& acknowledgements,
                                            Budget budget) {
  auto verdict = verifier->Check(state, acknowledgements, budget);
  if (!verdict.ok() || !verdict->timed_out) return verdict;
  return absl::DeadlineExceededError(verdict->message);
}

}  // namespace

absl::Status CheckAcceptsIntactStates(ProgramRunner* runner,
                                      const TestedRun& run,
                                      const DurableImage& first,
                                      const DurableImage& last, Budget budget) {
  Verifier& verifier = runner->verifier();
  int seconds = runner->options().verify_seconds;
  // A short limit is meant for checks that hang after a crash.
  verifier.set_timeout_seconds(
      std::max(seconds, VerifierOptions().timeout_seconds));
  const auto check = [&](const DurableImage& state,
                         std::size_t acknowledgements) {
    const std::int64_t start = Budget::NowMs();
    auto verdict = RunSanityCheck(
        &verifier, state, run.acknowledgements[acknowledgements], budget);
    seconds = std::max(seconds, TimeoutSecondsFor(Budget::NowMs() - start));
    runner->RaiseTimeoutFor(Budget::NowMs() - start);
    return verdict;
  };
  // The last state of a program that was killed is a crash state.
  for (int i = 0; i < 2 && !run.recording.timed_out; ++i) {
    WR_ASSIGN_OR_RETURN(const CheckOutcome verdict,
                        check(last, run.acknowledgements.count()));
    if (verdict.passed) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "--verify fails even without a power loss: ", verdict.message));
  }
  WR_ASSIGN_OR_RETURN(const CheckOutcome verdict, check(first, 0));
  verifier.set_timeout_seconds(seconds);
  if (verdict.passed) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("--verify fails on the directory as it was before --run: ",
                   verdict.message,
                   ". Require only the data that $WRINGER_ACKS lists, or "
                   "create the initial state with --setup"));
}

absl::Status CheckRejectsBadStates(ProgramRunner* runner, const TestedRun& run,
                                   const DurableImage& first, Budget budget,
                                   ProgramCheckResult* result) {
  Verifier& verifier = runner->verifier();
  const std::string acknowledgements =
      run.acknowledgements[run.acknowledgements.count()];
  DurableImage nothing;
  nothing.SetAttributes("/", first.Attributes("/"));
  WR_ASSIGN_OR_RETURN(
      const CheckOutcome empty,
      RunSanityCheck(&verifier, nothing, acknowledgements, budget));
  if (empty.passed) {
    result->inconclusive_reasons.push_back(
        "the check also passes on an empty directory. It must exit with an "
        "error "
        "if data is missing; a pipe has the exit code of its last command");
    return absl::OkStatus();
  }
  if (first.files().empty() && first.directories().empty()) {
    return absl::OkStatus();
  }
  WR_ASSIGN_OR_RETURN(
      const CheckOutcome stale,
      RunSanityCheck(&verifier, first, acknowledgements, budget));
  if (!stale.passed) return absl::OkStatus();
  if (result->acknowledgements == 0) {
    result->accepts_initial_state = true;
    return absl::OkStatus();
  }
  const ReadSet& reads = verifier.reads();
  const bool reads_acks =
      reads.may_read_everything() ||
      reads.outside_files().contains(runner->work_directory().acks());
  result->inconclusive_reasons.push_back(absl::StrCat(
      reads_acks ? "the check ignores the acknowledgements"
                 : "the check never read $WRINGER_ACKS",
      ": it also passes if everything that --run acknowledged is lost. It must "
      "fail if the data for a line in $WRINGER_ACKS is missing"));
  return absl::OkStatus();
}

std::string FirstFileWrittenOutside(const ProgramRunner& runner,
                                    const Recording& recording) {
  std::string first;
  for (const auto& [key, path] : recording.outside_files) {
    if (!MayBeData(runner, path) || ::access(path.c_str(), F_OK) != 0) continue;
    if (first.empty() || path < first) first = path;
  }
  return first;
}

// Compares inode numbers, because the program may have renamed the file.
void CheckForOutsideReads(ProgramRunner* runner, const Recording& recording,
                          ProgramCheckResult* result) {
  for (const std::string& path : runner->verifier().reads().outside_files()) {
    struct stat file;
    if (!MayBeData(*runner, path) || ::stat(path.c_str(), &file) != 0 ||
        !recording.outside_files.contains(KeyOf(file))) {
      continue;
    }
    result->inconclusive_reasons.push_back(
        absl::StrCat("--run wrote and --verify read ", path,
                     ", which is not tested. Keep it in $WRINGER_DIR, for "
                     "instance with HOME=$WRINGER_DIR"));
    return;
  }
}

}  // namespace wringer::sim

#include "sim/crashcheck/program/check_states.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/file_times.h"

namespace wringer::sim {
namespace {

// A state keeps the pages of its replay alive while the next replay makes its
// own. So if a program wrote more than this, states are checked one at a time.
constexpr std::uint64_t kMaxParallelBytes = 32 << 20;

std::uint64_t BytesWritten(const Recording& recording) {
  std::uint64_t bytes = 0;
  for (std::size_t i = recording.setup_operations;
       i < recording.operations.size(); ++i) {
    bytes += recording.operations[i].data.size();
  }
  return bytes;
}

class StateChecker {
 public:
  StateChecker(const Recording& recording, const CheckLimits& limits,
               Verifier* verifier,
               std::function<void(const CheckedStates&)> progress)
      : one_at_a_time_(BytesWritten(recording) > kMaxParallelBytes),
        limits_(limits),
        verifier_(*verifier),
        progress_(std::move(progress)) {}
  ~StateChecker() { verifier_.KillRunningChecks(); }
  StateChecker(const StateChecker&) = delete;
  StateChecker& operator=(const StateChecker&) = delete;

  // Starts the check of a state, unless a limit forbids it. Blocks while too
  // many checks run.
  void Submit(std::size_t crash, DurableImage state,
              std::string acknowledgements) {
    if (limits_.max_states > 0 && submitted_ == limits_.max_states)
      skipped_state_ = true;
    while (!IsOver() && running_.size() >= verifier_.max_parallel_checks())
      WaitForOneCheck();
    if (IsOver()) {
      skipped_state_ = true;
      return;
    }
    ++submitted_;
    if (const CheckOutcome* known =
            verifier_.CachedOutcome(state, acknowledgements)) {
      return RecordOutcome(crash, *known);
    }
    status_.Update(verifier_.Start(crash, state, acknowledgements));
    running_[crash] = {std::move(state), std::move(acknowledgements),
                       std::nullopt};
    if (one_at_a_time_) Drain().IgnoreError();  // `status_` keeps it
  }

  bool IsOver() const {
    return skipped_state_ || !status_.ok() || limits_.budget.IsOver() ||
           (limits_.stop_at_first_failure && !result_.failed.empty());
  }

  // Waits for the running checks. Returns true if all states were checked.
  absl::StatusOr<bool> Drain() {
    while (status_.ok() && !running_.empty() && WaitForOneCheck()) continue;
    WR_RETURN_IF_ERROR(status_);
    return !skipped_state_ && running_.empty();
  }

  CheckedStates TakeResult(std::vector<ProgramCrash> crashes, bool complete) {
    result_.crashes = std::move(crashes);
    result_.complete = complete;
    absl::c_sort(result_.passed);
    return std::move(result_);
  }

 private:
  struct RunningCheck {
    DurableImage state;
    std::string acknowledgements;
    std::optional<CheckOutcome> first;  // set during the second check
  };

  // Waits for one check. Returns false if the budget ended first.
  bool WaitForOneCheck() {
    const bool confirms = absl::c_any_of(running_, [](const auto& run) {
      return run.second.first && !run.second.first->timed_out;
    });
    const auto ended = verifier_.Wait(confirms ? Budget() : limits_.budget);
    if (!ended) return false;
    const auto& [crash, verdict] = *ended;
    RunningCheck& run = running_.at(crash);
    if (verdict.failed_to_start) {
      status_.Update(absl::InternalError(verdict.message));
    } else if (!verdict.passed && !run.first) {
      // Unwatched, so that the watcher can never cause a finding.
      run.first = verdict;
      status_.Update(verifier_.Start(crash, run.state, run.acknowledgements,
                                     /*watched=*/false));
      return true;
    } else if (verdict.passed && run.first) {
      ++(run.first->timed_out ? result_.slow_count : result_.flaky_count);
      RecordOutcome(crash, verdict);
    } else {
      verifier_.CacheOutcome(run.state, run.acknowledgements, verdict);
      RecordOutcome(crash, verdict);
    }
    running_.erase(crash);
    return true;
  }

  void RecordOutcome(std::size_t crash, const CheckOutcome& verdict) {
    if (verdict.passed) {
      result_.passed.push_back(crash);
    } else {
      if (result_.failed.empty()) {
        limits_.budget = limits_.budget.Fraction(limits_.percent_after_failure);
      }
      result_.failed[crash] = verdict.message;
    }
    if (progress_) progress_(result_);
  }

  const bool one_at_a_time_;
  CheckLimits limits_;
  Verifier& verifier_;
  const std::function<void(const CheckedStates&)> progress_;
  std::map<std::size_t, RunningCheck> running_;
  std::size_t submitted_ = 0;
  bool skipped_state_ = false;  // a state was left out
  absl::Status status_;
  CheckedStates result_;
};

}  // namespace

std::string MessagePattern(const std::string& message) {
  std::string kind;
  for (const char c : message) {
    const bool digit = std::isdigit(static_cast<unsigned char>(c)) != 0;
    if (digit && !kind.empty() && kind.back() == '#') continue;
    kind += digit ? '#' : c;
  }
  return kind;
}

absl::StatusOr<CheckedStates> SearchAndCheck(
    const Recording& recording, const Acks& acknowledgements,
    const CrashSearchOptions& options, const CheckLimits& limits,
    Verifier* verifier,
    const std::function<void(const CheckedStates&)>& progress) {
  StateChecker checker(recording, limits, verifier, progress);
  CrashSearch search(recording, options);
  const auto visit = [&](std::size_t index, DurableImage state) {
    const ProgramCrash& crash = search.crashes()[index];
    checker.Submit(index,
                   WithModificationTimes(recording, crash.operations_done,
                                         std::move(state)),
                   acknowledgements[crash.acknowledgements]);
  };
  const ReadSet all = ReadSet::Everything();
  const ReadSet& reads = limits.vary_unread_files ? all : verifier->reads();
  bool complete = true;
  for (std::optional<std::size_t> known; complete && known != reads.size();) {
    known = reads.size();
    WR_RETURN_IF_ERROR(
        search.Run(reads, visit, [&] { return checker.IsOver(); }));
    WR_ASSIGN_OR_RETURN(complete, checker.Drain());
    complete = complete && search.coverage().stage == SearchStage::kDone;
  }
  CheckedStates result = checker.TakeResult(search.crashes(), complete);
  result.coverage = search.coverage();
  // A stage is covered only if the checks of all its states have ended.
  for (std::size_t i = 0; !complete && i < result.crashes.size(); ++i) {
    if (result.failed.contains(i) || absl::c_binary_search(result.passed, i)) {
      continue;
    }
    result.coverage.stage =
        std::min(result.coverage.stage, result.crashes[i].stage);
  }
  return result;
}

absl::StatusOr<CheckedStates> CheckStates(const Recording& recording,
                                          const Acks& acknowledgements,
                                          const CrashSearchOptions& options,
                                          std::vector<ProgramCrash> crashes,
                                          Budget budget, Verifier* verifier) {
  absl::c_stable_sort(crashes,
                      [](const ProgramCrash& a, const ProgramCrash& b) {
                        return std::pair(a.file_system, a.operations_done) <
                               std::pair(b.file_system, b.operations_done);
                      });
  StateChecker checker(recording, {.budget = budget}, verifier, {});
  CrashReplay replay(recording, options);
  std::size_t next = 0;
  for (; next < crashes.size() && !checker.IsOver(); ++next) {
    WR_ASSIGN_OR_RETURN(DurableImage state, replay.StateOf(crashes[next]));
    checker.Submit(next, std::move(state),
                   acknowledgements[crashes[next].acknowledgements]);
  }
  WR_ASSIGN_OR_RETURN(const bool drained, checker.Drain());
  const bool complete = drained && next == crashes.size();
  return checker.TakeResult(std::move(crashes), complete);
}

}  // namespace wringer::sim

#include "sim/crashcheck/verdict/score.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::sim {
namespace {

using Op = FileOperation;

// The wider search tries this many times as many combinations.
constexpr std::size_t kWideSearchFactor = 4;

// The operation after which sync number `index` comes if it is delayed.
std::optional<std::size_t> DelayedPosition(const Recording& recording,
                                           std::size_t index) {
  const auto& all = recording.operations;
  const Op& sync = all[index];
  for (std::size_t i = index + 1; i < all.size(); ++i) {
    const Op& op = all[i];
    // The replay finds a directory by its path.
    if (sync.kind == Op::Kind::kSyncDirectory && op.changes_name() &&
        absl::StartsWith(sync.path + "/", op.path + "/")) {
      break;
    }
    const bool writes =
        op.kind == Op::Kind::kWrite || op.kind == Op::Kind::kResize;
    if (op.kind == Op::Kind::kAck || op.changes_name() ||
        (writes && op.file != sync.file)) {
      return i;
    }
  }
  return std::nullopt;
}

absl::StatusOr<SyncChange> TestChange(ProgramRunner* runner,
                                      const TestedRun& run, RecordingEdit edit,
                                      std::string what, Budget budget) {
  using Outcome = SyncChange::Outcome;
  SyncChange change = {.what = std::move(what)};
  if (budget.IsOver()) return change;
  Recording changed = run.recording;
  ApplyEdit(std::move(edit), &changed);
  CrashSearchOptions search = runner->search_options();
  CheckLimits limits = {.budget = budget,
                        .max_states = runner->options().max_states,
                        .stop_at_first_failure = true};
  for (const Outcome if_failed : {Outcome::kFound, Outcome::kMissed}) {
    WR_ASSIGN_OR_RETURN(const CheckedStates states,
                        SearchAndCheck(changed, run.acknowledgements, search,
                                       limits, &runner->verifier()));
    if (!states.failed.empty()) {
      change.outcome = if_failed;
      change.states = states.failed.begin()->first + 1;
      return change;
    }
    change.outcome = states.complete ? Outcome::kHarmless : Outcome::kUndecided;
    search.states_per_point *= kWideSearchFactor;
    limits.max_states = 0;
    limits.vary_unread_files = true;
  }
  return change;
}

}  // namespace

absl::StatusOr<std::vector<SyncChange>> ScoreSyncs(ProgramRunner* runner,
                                                   const TestedRun& run,
                                                   Budget budget) {
  const auto& all = run.recording.operations;
  std::vector<SyncChange> changes;
  std::size_t number = 0;
  for (std::size_t i = run.recording.setup_operations; i < all.size(); ++i) {
    if (!all[i].is_sync()) continue;
    const std::string sync =
        absl::StrCat("sync ", ++number, " (", Describe(all[i]), ")");
    RecordingEdit edit;
    edit.removed = {i};
    WR_ASSIGN_OR_RETURN(
        changes.emplace_back(),
        TestChange(runner, run, edit, absl::StrCat(sync, " dropped"), budget));
    const std::optional<std::size_t> after = DelayedPosition(run.recording, i);
    if (!after) continue;
    edit.added.emplace(*after + 1, all[i]);
    WR_ASSIGN_OR_RETURN(
        changes.emplace_back(),
        TestChange(runner, run, edit,
                   absl::StrCat(sync, " after the ", Describe(all[*after])),
                   budget));
  }
  return changes;
}

}  // namespace wringer::sim

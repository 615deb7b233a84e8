#include "sim/crashcheck/verdict/smallest_loss.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "sim/crashcheck/program/check_states.h"
#include "sim/crashcheck/program/file_times.h"
#include "sim/world/disk/crash_choice.h"
#include "sim/world/disk/crash_states.h"

namespace wringer::sim {
namespace {

// For restoring the changes of one failure.
constexpr std::size_t kMaxReductionChecks = 60;
// Only this many lost changes are searched for the cause of another one.
constexpr std::size_t kMaxRootLosses = 256;

bool IsSizeChange(const CrashUnit& unit) {
  return unit.kind == CrashUnit::Kind::kExtend ||
         unit.kind == CrashUnit::Kind::kTruncate;
}

// Removes the changes that were lost only because an earlier change was lost.
// Exception: a lost size change stays if data of the same file was lost,
// because the size shows how many bytes were lost.
void DropDependentLosses(const DiskProfile& profile,
                         std::vector<CrashUnit>* units) {
  std::vector<CrashUnit> lost;
  absl::c_copy_if(*units, std::back_inserter(lost),
                  [](const CrashUnit& unit) { return !unit.kept; });
  lost.resize(std::min(lost.size(), kMaxRootLosses));
  std::erase_if(*units, [&](const CrashUnit& unit) {
    if (unit.kept) return false;
    bool follows = false;
    for (const CrashUnit& other : lost) {
      if (!MustPrecede(profile, other, unit)) continue;
      if (IsSizeChange(unit) && other.inode == unit.inode) return false;
      follows = true;
    }
    return follows;
  });
}

std::set<UnitSeq> LostChangesIn(const std::vector<CrashUnit>& units) {
  std::set<UnitSeq> lost;
  for (const CrashUnit& unit : units) {
    if (!unit.kept) lost.insert(unit.seq);
  }
  return lost;
}

bool LeavesZeros(const std::vector<CrashUnit>& units) {
  std::set<InodeId> with_gap;
  for (const CrashUnit& unit : units) {
    if (!unit.kept && unit.extends_file) with_gap.insert(unit.inode);
    if (unit.kept && unit.kind == CrashUnit::Kind::kExtend &&
        with_gap.contains(unit.inode))
      return true;
  }
  return false;
}

}  // namespace

absl::StatusOr<SmallestLoss> LossReducer::Reduce(const ProgramCrash& crash,
                                                 const std::string& message) {
  crash_ = crash;
  message_ = message;
  message_pattern_ = MessagePattern(message);
  checks_ = 0;
  WR_RETURN_IF_ERROR(ReplayUntil(crash.operations_done));
  std::vector<CrashUnit> units = replay_->disk().PendingUnits();
  KeepUnits(crash.unit_kept, &units);
  LostChanges lost = LostChangesIn(units);
  WR_RETURN_IF_ERROR(RestoreLostChanges(&lost));
  SmallestLoss out;
  out.operations_done = crash.operations_done;
  WR_RETURN_IF_ERROR(MoveCrashEarlier(lost, &out.operations_done));

  WR_RETURN_IF_ERROR(ReplayUntil(out.operations_done));
  lost = LostChangesIn(UnitsWithout(lost));
  WR_RETURN_IF_ERROR(RestoreLostChanges(&lost));
  units = UnitsWithout(lost);
  out.leaves_zeros = LeavesZeros(units);
  out.acknowledgements = AcksBefore(out.operations_done);
  out.message = message_;
  out.state = StateOf(units);
  DropDependentLosses(replay_->disk().options().profile, &units);
  out.description = DescribeLostChanges(recording_, replay_, units);
  for (const CrashUnit& unit : units) {
    if (unit.kept) continue;
    const std::size_t operation = replay_->OperationOf(unit.seq);
    if (out.lost_operations.empty() ||
        out.lost_operations.back() != operation) {
      out.lost_operations.push_back(operation);
    }
  }
  return out;
}

DurableImage LossReducer::StateOf(const std::vector<CrashUnit>& units) {
  return WithModificationTimes(recording_, replay_->operations_done(),
                               replay_->disk().ImageWithSurvivors(units));
}

absl::Status LossReducer::ReplayUntil(std::size_t operation) {
  WR_ASSIGN_OR_RETURN(replay_, replays_.ReplayAt(crash_, operation));
  return absl::OkStatus();
}

std::vector<CrashUnit> LossReducer::UnitsWithout(const LostChanges& lost) {
  std::vector<CrashUnit> units = replay_->disk().PendingUnits();
  for (CrashUnit& unit : units) unit.kept = !lost.contains(unit.seq);
  DropUnitsWithoutPredecessors(replay_->disk().options().profile, &units);
  return units;
}

std::size_t LossReducer::AcksBefore(std::size_t operation) const {
  const auto& all = recording_.operations;
  return std::size_t(std::count_if(
      all.begin() + std::ptrdiff_t(recording_.setup_operations),
      all.begin() +
          std::ptrdiff_t(std::max(operation, recording_.setup_operations)),
      [](const FileOperation& op) {
        return op.kind == FileOperation::Kind::kAck;
      }));
}

absl::StatusOr<bool> LossReducer::StillFails(
    const std::vector<CrashUnit>& units) {
  const DurableImage state = StateOf(units);
  const std::string acknowledgements =
      acknowledgements_[AcksBefore(replay_->operations_done())];
  CheckOutcome verdict;
  if (const CheckOutcome* known =
          verifier_.CachedOutcome(state, acknowledgements)) {
    verdict = *known;
  } else {
    ++checks_;
    if (budget_.IsOver()) return false;
    const auto checked = verifier_.Check(state, acknowledgements, budget_);
    if (absl::IsDeadlineExceeded(checked.status())) return false;
    WR_ASSIGN_OR_RETURN(verdict, checked);
    if (verdict.passed)
      verifier_.CacheOutcome(state, acknowledgements, verdict);
  }
  if (verdict.passed || MessagePattern(verdict.message) != message_pattern_)
    return false;
  message_ = verdict.message;
  return true;
}

// Restores lost changes for as long as the check still fails: first in large
// groups, then in smaller ones.
absl::Status LossReducer::RestoreLostChanges(LostChanges* lost) {
  const auto is_over = [this] {
    return checks_ >= kMaxReductionChecks || budget_.IsOver();
  };
  std::size_t step = std::max<std::size_t>(1, lost->size() / 2);
  for (bool again = true; again && !is_over();) {
    again = false;
    const std::vector<UnitSeq> pieces(lost->begin(), lost->end());
    for (std::size_t i = 0; i < pieces.size() && !is_over(); i += step) {
      LostChanges less = *lost;
      for (std::size_t n = i; n < std::min(i + step, pieces.size()); ++n) {
        less.erase(pieces[n]);
      }
      if (less.size() == lost->size()) continue;
      const std::vector<CrashUnit> units = UnitsWithout(less);
      // With the changes that depend on these.
      LostChanges closed = LostChangesIn(units);
      if (closed.size() >= lost->size()) continue;
      WR_ASSIGN_OR_RETURN(const bool fails, StillFails(units));
      if (!fails) continue;
      *lost = std::move(closed);
      again = true;
    }
    if (step > 1) again = true;
    step = std::max<std::size_t>(1, step / 2);
  }
  return absl::OkStatus();
}

// Binary search for the earliest failing moment. Assumes that the check also
// fails at all later moments.
absl::Status LossReducer::MoveCrashEarlier(const LostChanges& lost,
                                           std::size_t* operation) {
  std::size_t low = recording_.setup_operations;
  if (!lost.empty()) low = replay_->OperationOf(*lost.begin());
  while (low < *operation && !budget_.IsOver()) {
    const std::size_t middle = low + (*operation - low) / 2;
    WR_RETURN_IF_ERROR(ReplayUntil(middle));
    WR_ASSIGN_OR_RETURN(const bool fails, StillFails(UnitsWithout(lost)));
    if (fails) {
      *operation = middle;
    } else {
      low = middle + 1;
    }
  }
  return absl::OkStatus();
}

}  // namespace wringer::sim

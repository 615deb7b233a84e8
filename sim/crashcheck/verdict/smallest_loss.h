// Searches for the smallest set of changes that a power loss must lose for the
// check of a program to fail. The search has a limit of checks and of time, so
// a smaller set may exist.
#ifndef WR_SIM_CRASHCHECK_VERDICT_SMALLEST_LOSS_H_
#define WR_SIM_CRASHCHECK_VERDICT_SMALLEST_LOSS_H_

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/program/crash_search.h"
#include "sim/crashcheck/program/replay.h"
#include "sim/crashcheck/program/verifier.h"
#include "sim/crashcheck/verdict/explain.h"

namespace wringer::sim {

struct SmallestLoss {
  // The power fails after this many operations.
  std::size_t operations_done = 0;
  // Lines written to $WRINGER_ACKS until then.
  std::size_t acknowledgements = 0;
  std::string message;
  LossDescription description;
  // The operations whose changes were lost, in order. Omits an operation that
  // was lost only because it depends on an earlier lost operation. Empty:
  // nothing was lost, so a process kill at this moment is enough.
  std::vector<std::size_t> lost_operations;
  // A file has kept a new size, but lost appended bytes before that end.
  bool leaves_zeros = false;
  DurableImage state;
};

class LossReducer {
 public:
  // All arguments must outlive this object. After `budget`, it runs no further
  // check, and returns what it has.
  LossReducer(const Recording& recording, const Acks& acknowledgements,
              const CrashSearchOptions& options, Verifier* verifier,
              Budget budget)
      : recording_(recording),
        acknowledgements_(acknowledgements),
        verifier_(*verifier),
        budget_(budget),
        replays_(recording, options) {}

  // First restores lost changes, then moves the power loss to an earlier
  // moment, for as long as the check fails with the same kind of `message`.
  absl::StatusOr<SmallestLoss> Reduce(const ProgramCrash& crash,
                                      const std::string& message);

 private:
  // Changes that are lost, by their numbers.
  using LostChanges = std::set<UnitSeq>;

  absl::Status ReplayUntil(std::size_t operation);
  std::vector<CrashUnit> UnitsWithout(const LostChanges& lost);
  DurableImage StateOf(const std::vector<CrashUnit>& units);
  std::size_t AcksBefore(std::size_t operation) const;
  absl::StatusOr<bool> StillFails(const std::vector<CrashUnit>& units);
  absl::Status RestoreLostChanges(LostChanges* lost);
  absl::Status MoveCrashEarlier(const LostChanges& lost,
                                std::size_t* operation);

  const Recording& recording_;
  const Acks& acknowledgements_;
  Verifier& verifier_;
  const Budget budget_;
  CrashReplay replays_;
  ProgramCrash crash_;
  std::string message_;
  std::string message_pattern_;
  Replay* replay_ = nullptr;
  std::size_t checks_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_VERDICT_SMALLEST_LOSS_H_

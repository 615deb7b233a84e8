// Searches for the smallest set of changes that a power loss must lose for the
// check of a program to fail. The search has a limit of checks and of time, so
// a smaller set may exist.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_SMALLEST_LOSS_H_
#define WR_SIM_CRASHCHECK_PROGRAM_SMALLEST_LOSS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/crashcheck/program/crash_points.h"
#include "sim/crashcheck/program/explain.h"
#include "sim/crashcheck/program/replay.h"
#include "sim/crashcheck/program/verifier.h"

namespace wringer::sim {

struct SmallestLoss {
  std::size_t operation = 0;  // the power fails after this many operations
  std::size_t promises = 0;   // lines written to $WRINGER_ACKS until then
  std::string message;
  LossStory story;
  // The operations whose changes were lost, in order. Omits an operation that
  // was lost only because it depends on an earlier lost operation. Empty:
  // nothing was lost, so a process kill at this moment is enough.
  std::vector<std::size_t> lost;
  DurableImage state;
};

class LossReducer {
 public:
  // All arguments must outlive this object.
  // `is_over` returns true when the time for reducing is over; it may be empty.
  LossReducer(const Recording& recording, const Promises& promises,
              std::uint32_t tear_bytes, Verifier* verifier,
              std::function<bool()> is_over)
      : recording_(recording),
        promises_(promises),
        tear_bytes_(tear_bytes),
        verifier_(*verifier),
        is_over_(std::move(is_over)) {}

  // First restores lost changes, then moves the power loss to an earlier
  // moment, for as long as the check fails with the same kind of `message`.
  absl::StatusOr<SmallestLoss> Reduce(const ProgramCrash& crash,
                                      const std::string& profile,
                                      const std::string& message);

 private:
  // Changes that are lost, by their numbers.
  using Lost = std::set<UnitSeq>;

  absl::Status GoTo(std::size_t operation);
  std::vector<CrashUnit> Without(const Lost& lost);
  DurableImage StateOf(const std::vector<CrashUnit>& units);
  std::size_t PromisesBefore(std::size_t operation) const;
  absl::StatusOr<bool> StillFails(const std::vector<CrashUnit>& units);
  absl::Status GiveBack(Lost* lost);
  bool IsOver() const;
  absl::Status MoveEarlier(const Lost& lost, std::size_t* operation);

  const Recording& recording_;
  const Promises& promises_;
  const std::uint32_t tear_bytes_;
  Verifier& verifier_;
  const std::function<bool()> is_over_;
  std::string profile_;
  std::size_t commit_ = 0;  // ProgramCrash::commit
  std::string message_;
  std::string kind_;
  std::unique_ptr<Replay> replay_;
  std::size_t checks_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_SMALLEST_LOSS_H_

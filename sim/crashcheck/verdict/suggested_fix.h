// Suggests a fix for a failure, from what the power loss lost and what it kept.
//
// The smallest loss ends at the earliest moment at which the check fails. So
// its last operation, the *trigger*, relies on the lost ones, and they must be
// synced before it. If nothing before the trigger was lost, no sync can help.
#ifndef WR_SIM_CRASHCHECK_VERDICT_SUGGESTED_FIX_H_
#define WR_SIM_CRASHCHECK_VERDICT_SUGGESTED_FIX_H_

#include <string>

#include "sim/crashcheck/verdict/smallest_loss.h"
#include "sim/linux/tracer/recording.h"

namespace wringer::sim {

struct SuggestedFix {
  // Equal for failures with the same cause, also in other rounds of a loop.
  std::string cause_key;
  std::string trigger;  // the pattern of the trigger (crash_points.h)
  // Exactly one of these two is not empty.
  std::string sync_description;  // "sync a.new before it is renamed to a"
  std::string advice;            // what to do where no sync helps
  // Adds `sync_description` at all similar places.
  RecordingEdit recording_edit;
};

SuggestedFix SuggestFix(const Recording& recording, const SmallestLoss& loss);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_VERDICT_SUGGESTED_FIX_H_

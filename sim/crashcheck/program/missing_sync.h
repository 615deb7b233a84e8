// Proposes the sync that a program lacks, and adds it to the recording, so that
// the proposal can be tested.
#ifndef WR_SIM_CRASHCHECK_PROGRAM_MISSING_SYNC_H_
#define WR_SIM_CRASHCHECK_PROGRAM_MISSING_SYNC_H_

#include <optional>
#include <string>

#include "sim/crashcheck/program/smallest_loss.h"
#include "sim/crashcheck/tracer/recording.h"

namespace wringer::sim {

struct MissingSync {
  std::string what;     // "sync a.new before it is renamed to a"
  Recording recording;  // with this sync at all similar places
};

// Returns nullopt if none of the lost operations changes the contents or the
// name of a file or folder.
std::optional<MissingSync> ProposeSync(const Recording& recording,
                                       const SmallestLoss& loss);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_MISSING_SYNC_H_

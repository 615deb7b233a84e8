// What a driver can ask of the run, and learn about it, besides its operations
// and assertions (docs/how-to/containers.md).
#ifndef WR_SIM_SYSTEMS_PROGRAMS_DRIVER_REQUESTS_H_
#define WR_SIM_SYSTEMS_PROGRAMS_DRIVER_REQUESTS_H_

#include "absl/status/status.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/linux/guests.h"

namespace wringer::sim {

// Empty files in guest::kRecordDirectory. The second appears run.settle after
// the first.
inline constexpr char kFaultsEndedFile[] = "faults-ended";
inline constexpr char kSettledFile[] = "settled";

// Creates one of them on each of `nodes` that is up.
void AnnouncePhase(Slice file, const std::vector<NodeId>& nodes,
                   guest::Guests* guests);

// Acts on a line with "WRINGER quiet 2s", and ignores any other. Returns
// kInvalidArgument if the duration is malformed.
absl::Status HandleQuietRequest(Slice line, Testbed* testbed);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_DRIVER_REQUESTS_H_

// The client's side of SCRAM-SHA-256 (RFC 5802 and RFC 7677), without channel
// binding. It is only for the simulator: its nonce is constant, and it does not
// authenticate the server.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_WIRE_SCRAM_H_
#define WR_SIM_SYSTEMS_PROGRAMS_WIRE_SCRAM_H_

#include <string>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"

namespace wringer::sim::guest {

std::string ScramFirstMessage();

// Returns kDataLoss if `server_first` is malformed.
absl::StatusOr<std::string> ScramFinalMessage(Slice server_first,
                                              Slice password);

}  // namespace wringer::sim::guest

#endif  // WR_SIM_SYSTEMS_PROGRAMS_WIRE_SCRAM_H_

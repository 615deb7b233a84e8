// Connects the Calls and the model of C++ code with the history and its check.
#ifndef WR_SIM_SYSTEMS_LIBRARY_LIBRARY_MODEL_H_
#define WR_SIM_SYSTEMS_LIBRARY_LIBRARY_MODEL_H_

#include <string>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "reports/history/history.h"
#include "reports/history/model_verdict.h"
#include "sim/systems/library/model.h"

namespace wringer::sim {

// The bodies of an exchange. Any bytes survive the way back to a Call.
std::string RequestBodyOf(const Call& call);
std::string ResponseBodyOf(Slice result);

// Returns kInvalidArgument if the model throws, or changes its state in a
// read-only call.
absl::StatusOr<reports::ModelVerdict> JudgeCalls(
    const reports::History& history, ModelStates* states);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_LIBRARY_LIBRARY_MODEL_H_

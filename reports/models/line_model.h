// A model that is a program. It reads one JSON request on each line, and prints
// one response (docs/reference/clients.md):
//
//   {"type":"init"}                   {"state":S, "read_only":[...], "split":B}
//   {"type":"key","op":OP}            {"key":K}, only after "split":true
//   {"type":"step","state":S,"op":OP} {"state":S, "result":R}
#ifndef WR_REPORTS_MODELS_LINE_MODEL_H_
#define WR_REPORTS_MODELS_LINE_MODEL_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "reports/models/user_model.h"

namespace wringer::reports {

// Sends a line to the program, and blocks until it has responded.
using AskModel = std::function<absl::StatusOr<std::string>(Slice request)>;

// Sends "init". A malformed response, now or later, is kInvalidArgument.
absl::StatusOr<std::unique_ptr<UserModel>> ConnectLineModel(AskModel ask);

}  // namespace wringer::reports

#endif  // WR_REPORTS_MODELS_LINE_MODEL_H_

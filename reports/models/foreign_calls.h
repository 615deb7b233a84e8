// Checks a Jepsen history with a user's model, whatever its operations are.
#ifndef WR_REPORTS_MODELS_FOREIGN_CALLS_H_
#define WR_REPORTS_MODELS_FOREIGN_CALLS_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "reports/history/edn_reader.h"
#include "reports/history/foreign.h"
#include "reports/models/user_model.h"

namespace wringer::reports {

// The model gets the :f of a call as "op", its :key and :value under these
// names, and the :value of its :ok as "result". Keywords become strings.
// `max_model_steps` 0 is the default. Returns the errors of the model, and
// kInvalidArgument "line N: ..." if `text` is malformed.
absl::StatusOr<CheckResult> CheckForeignWithModel(
    Slice text, EdnDialect dialect, EventOrder order, UserModel* model,
    std::uint64_t max_model_steps);

}  // namespace wringer::reports

#endif  // WR_REPORTS_MODELS_FOREIGN_CALLS_H_

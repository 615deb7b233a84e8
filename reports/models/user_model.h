// Checks the operations of an application for linearizability, against a model
// that the user has written: an initial state and a step function.
#ifndef WR_REPORTS_MODELS_USER_MODEL_H_
#define WR_REPORTS_MODELS_USER_MODEL_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/check/check_result.h"
#include "reports/check/search/model.h"
#include "reports/history/history.h"
#include "reports/history/json_reader.h"
#include "reports/history/model_verdict.h"

namespace wringer::reports {

// An operation that has succeeded, or may have. Failed ones have no effect.
struct ModelCall {
  std::string name{};
  // A canonical JSON object: the name as "op", the arguments, and the "result"
  // if there is one.
  std::string text{};
  std::optional<std::string> result{};  // canonical JSON; unset: unknown
  bool read_only = false;
  std::uint64_t call = 0;  // positions in the order of all events
  std::uint64_t ret = 0;
  std::size_t source = 0;  // the caller's number for it
};

// Fills in the first three members. `arguments` is an object, whose member
// "type" is ignored. `result` is null if the outcome is unknown.
ModelCall MakeModelCall(Slice name, Json arguments, const Json* result);

// The exchanges of DataType::kApplication, with their indexes as sources.
std::vector<ModelCall> ModelCallsOf(const History& history);

// The model numbers its states, so that equal states have equal numbers. Each
// partition begins in kInitialState. Any function may block.
class UserModel {
 public:
  struct Transition {
    StateId state = kNoState;
    std::string result{};  // canonical JSON
  };

  virtual ~UserModel() = default;
  // Calls with different partitions never affect each other.
  virtual absl::StatusOr<std::string> PartitionOf(const ModelCall& call) = 0;
  // True if the model says that operations of this name change no state.
  virtual bool IsReadOnly(Slice /*name*/) const { return false; }
  // What the call does and returns. It must depend on nothing else.
  virtual absl::StatusOr<Transition> Step(StateId state,
                                          const ModelCall& call) = 0;
  virtual std::string StateText(StateId state) const = 0;
  // The memory of the states so far.
  virtual std::size_t bytes() const = 0;
};

// The default of `max_model_steps`, for a history with `calls` operations.
constexpr std::uint64_t DefaultModelSteps(std::size_t calls) {
  return 200'000 + 20 * std::uint64_t{calls};
}

// Asks the model at most once about each state and call. After
// `max_model_steps` such questions, the result is kUndecided. Returns the
// model's errors, and kInvalidArgument if a read-only call changes a state.
absl::StatusOr<ModelVerdict> JudgeWithModel(const std::vector<ModelCall>& calls,
                                            UserModel* model,
                                            std::uint64_t max_model_steps);

// The check's name, status and summary. For kIllegal the caller adds a finding,
// with the calls, ModelSentences, and kModelRule.
CheckResult ModelCheck(const ModelVerdict& verdict);
std::vector<std::string> ModelSentences(const ModelVerdict& verdict);
inline constexpr char kModelRule[] =
    "each operation takes effect atomically between its call and its response, "
    "and returns what the model returns";
// The title of that finding.
std::string ModelFindingTitle(Slice operation);

}  // namespace wringer::reports

#endif  // WR_REPORTS_MODELS_USER_MODEL_H_

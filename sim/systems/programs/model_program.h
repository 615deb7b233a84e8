// Runs the [model] of a scenario as a guest, and judges the history with it.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_MODEL_PROGRAM_H_
#define WR_SIM_SYSTEMS_PROGRAMS_MODEL_PROGRAM_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "reports/history/model_verdict.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/linux/deployment/node_output.h"
#include "sim/linux/guests.h"

namespace wringer::sim {

class ModelProgram {
 public:
  // All arguments must outlive this object. REQUIRES: the scenario has a model.
  ModelProgram(Testbed* testbed, RunLoop* loop, guest::Guests* guests)
      : testbed_(*testbed), loop_(*loop), guests_(*guests) {}

  // Runs the world until the model has answered everything, and sets
  // RunResult::model unless the run ends early. Returns kInvalidArgument if the
  // program exits, stays silent or breaks the protocol.
  absl::Status Judge();

  // Both return true if the event belongs to the model, and is dealt with.
  bool TakeLine(const guest::OutputLine& line);
  bool TakeExit(const guest::CommandExit& exit);

 private:
  NodeId Node() const;
  absl::StatusOr<std::string> Ask(Slice request);

  Testbed& testbed_;
  RunLoop& loop_;
  guest::Guests& guests_;
  std::optional<guest::CommandId> command_;
  std::optional<std::string> response_;
  bool has_extra_response_ = false;
  std::optional<int> exit_code_;
  NodeOutput output_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_MODEL_PROGRAM_H_

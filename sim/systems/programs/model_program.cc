#include "sim/systems/programs/model_program.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "reports/history/utf8.h"
#include "reports/models/line_model.h"
#include "sim/scenario/names.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {

NodeId ModelProgram::Node() const {
  const Scenario& scenario = testbed_.scenario;
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
  if (spec.model && !spec.model->node.empty())
    return NodeNamed(scenario, spec.model->node);
  for (const GuestSpec& group : spec.guests) {
    if (RoleOf(group) == NodeRole::kDriver)
      return NodeNamed(scenario, group.nodes.front());
  }
  return NodeNamed(scenario, spec.guests.front().nodes.front());
}

absl::Status ModelProgram::Judge() {
  const std::optional<ModelSpec>& spec =
      ProgramsSpecOf(testbed_.scenario).model;
  // A node that is down has already failed the run.
  if (!spec || loop_.has_ended_early() || !guests_.IsUp(Node()))
    return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(
      command_,
      guests_.RunCommand(
          Node(), ExpandPlaceholders(testbed_.scenario, Node(), spec->run)));
  const auto judge = [this]() -> absl::Status {
    WR_ASSIGN_OR_RETURN(const auto model,
                        reports::ConnectLineModel(
                            [this](Slice request) { return Ask(request); }));
    const auto calls = reports::ModelCallsOf(testbed_.result.history);
    WR_ASSIGN_OR_RETURN(
        testbed_.result.model,
        reports::JudgeWithModel(calls, model.get(),
                                reports::DefaultModelSteps(calls.size())));
    return absl::OkStatus();
  };
  const absl::Status status = judge();
  if (status.ok() || loop_.has_ended_early()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      status.message(), output_.Tail(), guest::kAdvicePrefix,
      "correct the model; docs/reference/clients.md describes its protocol"));
}

absl::StatusOr<std::string> ModelProgram::Ask(Slice request) {
  constexpr Nanos kLimit = 60 * kSecond;
  // The servers run meanwhile, so a step must take little simulated time.
  constexpr Nanos kFirstPoll = 20 * kMicrosecond;
  constexpr std::size_t kShownBytes = 300;
  const auto has_reacted = [this] { return response_ || exit_code_; };
  if (!has_reacted())
    guests_.WriteLine(command_.value_or(guest::CommandId{}), request);
  for (Nanos wait = kFirstPoll;
       !has_reacted() && wait < kLimit && !loop_.has_ended_early(); wait *= 2) {
    loop_.RunUntil(testbed_.world.now() + wait, has_reacted);
  }
  if (response_ && !has_extra_response_)
    return std::exchange(response_, std::nullopt).value_or("");
  return absl::InvalidArgumentError(absl::StrCat(
      "the model ",
      has_extra_response_ ? "printed several responses"
      : exit_code_        ? absl::StrCat("exited with code ", *exit_code_)
                          : "printed no response (does it flush its output?)",
      " after the request ",
      reports::PrintableText(request.substr(0, kShownBytes))));
}

bool ModelProgram::TakeLine(const guest::OutputLine& line) {
  if (command_ != line.command.id) return false;
  if (line.is_stderr || !line.text.starts_with('{')) {
    output_.Add(line.at, line.text, /*keep=*/false);
  } else {
    has_extra_response_ |= response_.has_value();
    response_ = line.text;
  }
  return true;
}

bool ModelProgram::TakeExit(const guest::CommandExit& exit) {
  if (command_ != exit.command.id) return false;
  exit_code_ = exit.code;
  return true;
}

}  // namespace wringer::sim

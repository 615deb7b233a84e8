#include "sim/systems/programs/operator_commands.h"

#include <functional>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/base/counted.h"
#include "engine/settings/units.h"
#include "reports/history/describe.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

constexpr Nanos kNodePollInterval = 100 * kMillisecond;

std::string SuccessInvariantName(const CommandSpec& spec) {
  return absl::StrCat("\"", spec.name, "\" succeeds");
}

// The titles of the failures of SuccessInvariantName(spec).
std::string FailureTitle(const CommandSpec& spec) {
  return absl::StrCat("command \"", spec.name, "\" failed");
}
std::string TimeoutTitle(const CommandSpec& spec) {
  return absl::StrCat("command \"", spec.name, "\" did not succeed in time");
}

bool IsRandom(const CommandSpec& spec) {
  return spec.at.phase == CommandTime::Phase::kRandom;
}

}  // namespace

OperatorCommands::OperatorCommands(const Testbed* testbed, BlackBox* run,
                                   guest::Guests* guests,
                                   DeferredCalls* deferred,
                                   std::function<bool(NodeId)> is_ready,
                                   const OperationLog* operations)
    : testbed_(*testbed),
      scenario_(testbed->scenario),
      black_box_(*run),
      guests_(*guests),
      deferred_(*deferred),
      is_ready_(std::move(is_ready)),
      operations_(*operations),
      random_(run->world().seed(), PurposeId("programs.commands")) {
  for (const CommandSpec& spec : ProgramsSpecOf(scenario_).commands) {
    for (const NodeId node : spec.node == "all"
                                 ? black_box_.Replicas()
                                 : std::vector{ParseNodeName(spec.node)}) {
      for (std::uint32_t copy = 1; copy <= spec.copies; ++copy) {
        commands_.push_back({.spec = &spec,
                             .target = node,
                             .copy_number = copy,
                             .result = "its node was never up"});
      }
    }
  }
}

void OperatorCommands::Begin(CommandTime::Phase phase) {
  for (Command& command : commands_) {
    const CommandTime& at = command.spec->at;
    if (at.phase != phase || command.state != State::kNew) continue;
    if (IsRandom(*command.spec)) {
      ScheduleAtRandom(&command);
      continue;
    }
    Schedule(&command, at.since_load);
    if (phase != CommandTime::Phase::kLoad) return;
  }
}

bool OperatorCommands::busy() const {
  return absl::c_any_of(commands_, [](const Command& command) {
    return !IsRandom(*command.spec) &&
           (command.state == State::kDue || command.state == State::kRunning);
  });
}

Nanos OperatorCommands::TotalTimeoutOf(CommandTime::Phase phase) const {
  Nanos sum = 0;
  for (const Command& command : commands_) {
    if (command.spec->at.phase == phase)
      sum += command.spec->timeout.value_or(0);
  }
  return sum;
}

bool OperatorCommands::IsFinalCheck(guest::CommandId id) const {
  return absl::c_any_of(commands_, [id](const Command& command) {
    return command.id == id &&
           command.spec->at.phase == CommandTime::Phase::kEnd;
  });
}

void OperatorCommands::Schedule(Command* command, Nanos delay) {
  command->state = State::kDue;
  deferred_.Schedule(delay, [this, command] { Launch(command); });
}

void OperatorCommands::ScheduleAtRandom(Command* command) {
  const Nanos gap = random_.Between(0, 2 * command->spec->every);
  command->state = State::kDone;
  if (black_box_.world().scenario_now() + gap < scenario_.run.length)
    Schedule(command, gap);
}

NodeId OperatorCommands::NodeFor(const Command& command) {
  if (command.target != kNoNode) return command.target;
  if (command.spec->node == "leader") return black_box_.Leader();
  return black_box_.Replicas()[random_.Below(black_box_.Replicas().size())];
}

void OperatorCommands::Launch(Command* command) {
  if (command->state != State::kDue) return;
  const CommandSpec& spec = *command->spec;
  const NodeId node = NodeFor(*command);
  if (node == kNoNode || !guests_.IsUp(node) ||
      (command->interrupted && !is_ready_(node))) {
    if (IsRandom(spec)) return ScheduleAtRandom(command);
    return Schedule(command, kNodePollInterval);
  }
  command->node = node;
  ++command->starts;
  command->interrupted = false;
  command->fault_changes = testbed_.driver->change_count();
  black_box_.Log(
      node, absl::StrCat(kHarnessLinePrefix, "\"", spec.name, "\" begins"));
  if (spec.timeout && (IsRandom(spec) || command->starts == 1)) {
    deferred_.Schedule(*spec.timeout, [this, command, start = command->starts] {
      const bool same_start =
          command->starts == start && command->state == State::kRunning;
      if (same_start || !IsRandom(*command->spec)) TimeOut(command);
    });
  }
  const std::string text = ExpandPlaceholders(scenario_, node, spec.run);
  command->junit_directory = UsesPlaceholder(text, kReportsPlaceholder)
                                 ? guests_.NewDirectory(node)
                                 : "";
  constexpr Slice kHistoryFile = "history.ndjson";
  if (UsesPlaceholder(text, kHistoryPlaceholder))
    guests_.PutFile(node, kHistoryFile, operations_.AsJsonLines());
  // After a dollar sign, the shell means a variable.
  const auto id = guests_.RunCommand(
      node,
      absl::StrReplaceAll(
          text, {{"${", "${"},
                 {"{copy}", absl::StrCat(command->copy_number)},
                 {kHistoryPlaceholder,
                  absl::StrCat(guest::kRecordDirectory, "/", kHistoryFile)},
                 {kReportsPlaceholder, command->junit_directory}}));
  command->state = id.ok() ? State::kRunning : State::kFailed;
  command->id = id.value_or(guest::CommandId{});
  command->result = id.ok() ? "still running" : id.status().ToString();
}

void OperatorCommands::Succeed(Command* command) {
  ++command->successes;
  if (IsRandom(*command->spec)) return ScheduleAtRandom(command);
  const CommandTime::Phase phase = command->spec->at.phase;
  command->state = State::kDone;
  command->succeeded_at = black_box_.world().scenario_now();
  command->result = absl::StrCat(
      "succeeded on ", NodeName(command->node), " at ",
      reports::TimestampText(black_box_.world().scenario_now()),
      command->starts > 1 ? absl::StrCat(", on attempt ", command->starts)
                          : "");
  if (phase != CommandTime::Phase::kLoad) Begin(phase);
}

void OperatorCommands::Fail(Command* command) {
  command->state = State::kFailed;
  if (command->spec->at.phase == CommandTime::Phase::kEnd) {
    Begin(CommandTime::Phase::kEnd);
  }
}

void OperatorCommands::TimeOut(Command* command) {
  if (command->state != State::kRunning && command->state != State::kDue)
    return;
  const CommandSpec& spec = *command->spec;
  const std::string limit =
      settings::FormatQuantity(*spec.timeout, settings::Dimension::kDuration);
  if (command->state == State::kRunning) {
    guests_.KillCommand(command->node, std::exchange(command->id, {}));
    command->result = absl::StrCat("timed out after ", limit);
  }
  black_box_.Log(command->node,
                 absl::StrCat(kHarnessLinePrefix, "\"", spec.name,
                              "\" timed out after ", limit));
  if (IsRandom(spec)) return ScheduleAtRandom(command);
  black_box_.assertions().Check(
      {Rule::kInTheEnd, false, SuccessInvariantName(spec), command->result,
       TimeoutTitle(spec)},
      command->node);
  Fail(command);
}

absl::StatusOr<std::vector<JUnitTest>> OperatorCommands::TestsOf(
    const Command& command) const {
  std::vector<JUnitTest> all;
  if (command.junit_directory.empty()) return all;
  for (const auto& [name, xml] :
       guests_.ReadDirectory(command.node, command.junit_directory)) {
    if (!name.ends_with(".xml")) continue;
    if (xml.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("{reports}/", name, " is empty, or a symbolic link"));
    }
    const absl::StatusOr<std::vector<JUnitTest>> tests = ParseJUnit(xml);
    if (!tests.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "{reports}/", name, " is malformed: ", tests.status().message()));
    }
    all.insert(all.end(), tests->begin(), tests->end());
  }
  if (all.empty()) return absl::NotFoundError("no test ran in {reports}/*.xml");
  return all;
}

void OperatorCommands::OnLine(const guest::OutputLine& line) {
  for (Command& command : commands_) {
    if (command.id != line.command.id) continue;
    command.output.Add(line.at, line.text, /*keep=*/false);
  }
}

void OperatorCommands::OnExit(const guest::CommandExit& exit,
                              bool in_shutdown) {
  const auto found = absl::c_find_if(commands_, [&](const Command& command) {
    return command.id == exit.command.id;
  });
  if (found == commands_.end()) return;
  const CommandSpec& spec = *found->spec;
  black_box_.Log(found->node,
                 absl::StrCat(kHarnessLinePrefix, "\"", spec.name,
                              "\" ends with exit code ", exit.code));
  // A fault has just taken the reports away, and the command runs again.
  if (!found->junit_directory.empty() && found->state != State::kRunning)
    return;
  // Set-up commands are not written to expect faults, not even on other nodes.
  const bool disturbed =
      spec.at.phase == CommandTime::Phase::kStart &&
      found->fault_changes != testbed_.driver->change_count();
  if (exit.code != 0 && (in_shutdown || disturbed)) return Interrupt(&*found);
  const absl::StatusOr<std::vector<JUnitTest>> tests = TestsOf(*found);
  const std::vector<JUnitTest> reported =
      tests.value_or(std::vector<JUnitTest>());
  const bool passed = absl::c_all_of(reported, std::mem_fn(&JUnitTest::passed));
  const bool succeeded = exit.code == 0 && tests.ok() && passed;
  if (!succeeded) {
    const std::string said = found->output.LastLine();
    found->result =
        exit.code == 0 && !tests.ok()
            ? std::string(tests.status().message())
            : absl::StrCat("exit code ", exit.code,
                           said.empty() ? "" : " after printing: ", said);
    if (!passed) {
      const JUnitTest& test = *absl::c_find_if(
          reported, [](const JUnitTest& one) { return !one.passed; });
      found->result =
          absl::StrCat("the test ", test.name, " failed: ", test.message);
    }
    if (IsRandom(spec)) return ScheduleAtRandom(&*found);
    if (spec.retry) return Schedule(&*found, kSecond);
  }
  for (const JUnitTest& test : reported) {
    black_box_.assertions().Check(
        {Rule::kAlways, test.passed, test.name, test.message}, found->node);
  }
  if (succeeded) return Succeed(&*found);
  if (passed) {  // otherwise a test explains the exit code
    black_box_.assertions().Check(
        {Rule::kAlways, false, SuccessInvariantName(spec), found->result,
         FailureTitle(spec)},
        found->node);
  }
  Fail(&*found);
}

void OperatorCommands::OnNodeStopped(NodeId node) {
  for (Command& command : commands_) {
    if (command.state == State::kRunning && command.node == node) {
      Interrupt(&command);
    }
  }
}

void OperatorCommands::Interrupt(Command* command) {
  command->result = "killed by a fault";
  if (IsRandom(*command->spec)) return ScheduleAtRandom(command);
  command->interrupted = true;
  Schedule(command, kNodePollInterval);
}

std::string OperatorCommands::FirstProblem(CommandTime::Phase phase) const {
  for (const Command& command : commands_) {
    if (command.spec->at.phase != phase || command.state == State::kDone) {
      continue;
    }
    return absl::StrCat("the command \"", command.spec->name,
                        "\" did not succeed: ", command.result,
                        command.output.Tail());
  }
  return "";
}

std::optional<Nanos> OperatorCommands::LoadCommandsEndTime() const {
  std::optional<Nanos> end;
  for (const Command& command : commands_) {
    if (command.spec->at.phase != CommandTime::Phase::kLoad) continue;
    end = std::max(end.value_or(0), command.succeeded_at);
  }
  return end;
}

std::vector<std::pair<std::string, std::string>> OperatorCommands::Conclude()
    const {
  std::vector<std::pair<std::string, std::string>> remarks;
  for (const Command& command : commands_) {
    const CommandSpec& spec = *command.spec;
    const bool done = command.state == State::kDone;
    if (IsRandom(spec)) {
      // A sweep fails if the command never works, as when it has a typo.
      black_box_.assertions().Check(
          {Rule::kSometimes, command.successes > 0, SuccessInvariantName(spec)},
          kNoNode);
      remarks.emplace_back(
          spec.name,
          absl::StrCat("succeeded in ", command.successes, " of ",
                       Pluralize(std::uint64_t(command.starts), "attempt"),
                       command.successes == 0 && command.starts > 0
                           ? "; " + command.result
                           : ""));
    } else if (command.state == State::kDue ||
               command.state == State::kRunning) {
      black_box_.assertions().Check(
          {Rule::kInTheEnd, false, SuccessInvariantName(spec), command.result,
           TimeoutTitle(spec)},
          kNoNode);
    } else if (done && spec.at.phase == CommandTime::Phase::kEnd) {
      black_box_.assertions().Check(
          {Rule::kAlways, true, SuccessInvariantName(spec)}, command.node);
    } else if (done && spec.at.phase == CommandTime::Phase::kLoad &&
               command.copy_number == 1) {
      remarks.emplace_back(spec.name, command.result);
    }
  }
  return remarks;
}

}  // namespace wringer::sim

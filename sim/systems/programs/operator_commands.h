// Runs the [[commands]] of a scenario: those of test drivers and of operators.
//
// A command waits until its node is up. If a fault kills it, it runs again.
// A command at random times may fail, because it may meet any fault.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_OPERATOR_COMMANDS_H_
#define WR_SIM_SYSTEMS_PROGRAMS_OPERATOR_COMMANDS_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/harness/black_box/deferred_calls.h"
#include "sim/linux/deployment/node_output.h"
#include "sim/linux/guests.h"
#include "sim/systems/programs/drivers/junit.h"
#include "sim/systems/programs/drivers/operation_log.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {

class OperatorCommands {
 public:
  // All arguments must outlive this object.
  // A command that a fault has interrupted runs again once `is_ready` holds for
  // its node.
  OperatorCommands(const Testbed* testbed, BlackBox* run, guest::Guests* guests,
                   DeferredCalls* deferred,
                   std::function<bool(NodeId)> is_ready,
                   const OperationLog* operations);

  // The commands of the load begin at their times, counted from now. Those
  // before and after it begin at once, one after the other. Before the load,
  // a failure stops the rest.
  void Begin(CommandTime::Phase phase);
  // True while a command that was begun has neither succeeded nor failed.
  bool busy() const;
  // The sum of the timeouts of that phase's commands.
  Nanos TotalTimeoutOf(CommandTime::Phase phase) const;
  // True if this is a running command of the phase kEnd.
  bool IsFinalCheck(guest::CommandId id) const;
  // Why the first command of that phase has not succeeded, with its last lines;
  // "" if all have.
  std::string FirstProblem(CommandTime::Phase phase) const;
  // When the last command of the load succeeded; kNever if one has not. Nothing
  // if there is no such command.
  std::optional<Nanos> LoadCommandsEndTime() const;

  void OnLine(const guest::OutputLine& line);
  // `in_shutdown`: a fault has sent SIGTERM to the node's processes.
  void OnExit(const guest::CommandExit& exit, bool in_shutdown);
  void OnNodeStopped(NodeId node);

  // Records the commands as invariants of the run, except those that have
  // succeeded before the end. For these it returns a name and a text each.
  std::vector<std::pair<std::string, std::string>> Conclude() const;

 private:
  enum class State : std::uint8_t { kNew, kDue, kRunning, kDone, kFailed };
  struct Command {
    const CommandSpec* spec = nullptr;
    NodeId target{};  // kNoNode: the leader, or any node
    std::uint32_t copy_number = 1;
    State state = State::kNew;
    NodeId node{};
    guest::CommandId id{};
    int starts = 0;
    int successes = 0;
    std::uint64_t fault_changes = 0;  // at its last start
    bool interrupted = false;         // its last start, by a fault
    Nanos succeeded_at = kNever;      // with success, since the load began
    // The directory of its JUnit files, if it has one.
    std::string junit_directory{};
    NodeOutput output{};
    std::string result{};  // of its last start: "exit code 1"
  };

  void Schedule(Command* command, Nanos delay);
  void ScheduleAtRandom(Command* command);
  NodeId NodeFor(const Command& command);
  void Launch(Command* command);
  void Succeed(Command* command);
  void Fail(Command* command);
  void Interrupt(Command* command);
  void TimeOut(Command* command);
  // Returns the tests that the command has reported, or what is wrong with its
  // JUnit files.
  absl::StatusOr<std::vector<JUnitTest>> TestsOf(const Command& command) const;

  const Testbed& testbed_;
  const Scenario& scenario_;
  BlackBox& black_box_;
  guest::Guests& guests_;
  DeferredCalls& deferred_;
  const std::function<bool(NodeId)> is_ready_;
  const OperationLog& operations_;
  RandomStream random_;
  std::vector<Command> commands_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_OPERATOR_COMMANDS_H_

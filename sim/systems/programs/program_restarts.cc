#include "sim/systems/programs/program_restarts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/utf8.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

constexpr Nanos kMinRestartDelay = 100 * kMillisecond;
constexpr Nanos kMaxRestartDelay = kSecond;
// After this uptime, earlier exits no longer count, as in Docker.
constexpr Nanos kStableUptime = 10 * kSecond;
constexpr int kFailuresOfCrashLoop = 3;

}  // namespace

bool ProgramRestarts::OnExit(const guest::CommandExit& exit,
                             const std::string& last_output,
                             Nanos last_shutdown) {
  const NodeId node = exit.command.node;
  const RestartPolicy policy = GuestOf(testbed_.scenario, node).restart;
  if (policy == RestartPolicy::kNo ||
      (policy == RestartPolicy::kOnFailure && exit.code == 0)) {
    return false;
  }
  Program& program = programs_[node];
  const std::string how = absl::StrCat("exited with code ", exit.code);
  ++program.exits;
  program.last_exit =
      !last_output.empty()
          ? absl::StrCat(
                how, " after printing: ", reports::PrintableText(last_output))
          : how;
  const bool was_stable = exit.at - program.restarted_at >= kStableUptime;
  if (was_stable) program.failures_without_fault = 0;
  if (CountFailure(&program, last_shutdown)) {
    program.in_crash_loop = true;
    return false;
  }
  if (was_stable) program.delay = 0;
  program.exited_command = exit.command.id;
  program.delay =
      std::clamp(2 * program.delay, kMinRestartDelay, kMaxRestartDelay);
  black_box_.Log(node, absl::StrCat(kHarnessLinePrefix, "the program ", how,
                                    ", and restarts"));
  guests_.KillCommand(node, exit.command.id);
  deferred_.Schedule(
      program.delay, [this, node, &program, id = exit.command.id] {
        if (program.exited_command != id || !IsWaiting(node, program)) return;
        program.restarted_at = testbed_.world.now();
        status_.Update(guests_.RestartMain(node));
        on_restart_(node);
      });
  return true;
}

void ProgramRestarts::OnPortClosed(NodeId node, std::uint16_t port,
                                   Nanos last_shutdown) {
  Program& server = wrapped_servers_[node];
  const Nanos now = testbed_.world.now();
  if (now - std::exchange(server.restarted_at, now) >= kStableUptime)
    server.failures_without_fault = 0;
  if (server.in_crash_loop || !CountFailure(&server, last_shutdown)) return;
  server.in_crash_loop = true;
  server.last_exit = absl::StrCat(
      "is in a crash loop: it stopped listening on port ", port, " ",
      Pluralize(std::uint64_t(server.failures_without_fault), "time"),
      " without a fault");
}

// A fault may have killed the node, or restarted it, since the exit.
bool ProgramRestarts::IsWaiting(NodeId node, const Program& program) const {
  return guests_.IsUp(node) &&
         guests_.MainCommand(node) == program.exited_command;
}

// A program may fail while it waits for another one, which is still starting or
// recovering.
bool ProgramRestarts::CountFailure(Program* program,
                                   Nanos last_shutdown) const {
  FaultDriver& faults = *testbed_.driver;
  if (!faults.started() || !faults.ActiveFaults().empty()) return false;
  if (std::exchange(program->fault_changes, faults.change_count()) !=
      faults.change_count()) {
    program->failures_without_fault = 0;
  }
  Nanos quiet_since =
      std::max<Nanos>(last_shutdown - testbed_.result.load_began, 0);
  for (const LedgerEntry& entry : faults.UpdateLedger().entries()) {
    if (entry.fired)
      quiet_since = std::max({quiet_since, entry.fired_at, entry.ended_at});
  }
  return ++program->failures_without_fault >= kFailuresOfCrashLoop &&
         testbed_.world.scenario_now() >
             quiet_since + testbed_.scenario.run.settle;
}

std::string ProgramRestarts::PendingFailure(NodeId node) const {
  if (const auto wrapped = wrapped_servers_.find(node);
      wrapped != wrapped_servers_.end() && wrapped->second.in_crash_loop)
    return wrapped->second.last_exit;
  const auto found = programs_.find(node);
  return found != programs_.end() && IsWaiting(node, found->second)
             ? found->second.last_exit
             : "";
}

bool ProgramRestarts::AwaitStablePrograms() const {
  const auto is_settled = [this](const auto& entry) {
    const auto& [node, program] = entry;
    return program.failures_without_fault == 0 || program.in_crash_loop ||
           program.fault_changes != testbed_.driver->change_count() ||
           !guests_.IsUp(node) ||
           (!IsWaiting(node, program) &&
            testbed_.world.now() >= program.restarted_at + kStableUptime);
  };
  const auto all_settled = [&] {
    return std::ranges::all_of(programs_, is_settled) &&
           std::ranges::all_of(wrapped_servers_, is_settled);
  };
  if (all_settled()) return false;
  const Nanos limit = testbed_.scenario.run.settle +
                      kFailuresOfCrashLoop * (kStableUptime + kMaxRestartDelay);
  testbed_.loop.RunFor(limit, all_settled);
  return true;
}

std::map<NodeId, std::string> ProgramRestarts::Summaries() const {
  std::map<NodeId, std::string> summaries;
  for (const auto& [node, program] : programs_) {
    summaries[node] = absl::StrCat(
        "the program on ", NodeName(node), " exited ",
        Pluralize(program.exits, "time"),
        program.in_crash_loop ? " in a crash loop, and was not restarted again"
                              : "; most recently it " + program.last_exit);
  }
  return summaries;
}

}  // namespace wringer::sim

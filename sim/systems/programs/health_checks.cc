#include "sim/systems/programs/health_checks.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/settings/units.h"
#include "reports/history/utf8.h"

namespace wringer::sim {
namespace {

// Small against a recovery time of seconds, yet few enough processes.
constexpr Nanos kPollInterval = 250 * kMillisecond;

}  // namespace

HealthChecks::HealthChecks(const Testbed* testbed,
                           const std::map<NodeId, HealthSpec>* specs,
                           guest::Guests* guests, DeferredCalls* deferred)
    : testbed_(*testbed), guests_(*guests), deferred_(*deferred) {
  for (const auto& [node, spec] : *specs) {
    if (!spec.command.empty()) checks_[node] = {node, &spec};
  }
  if (!checks_.empty()) deferred_.Schedule(kPollInterval, [this] { Poll(); });
}

bool HealthChecks::IsFirstStart() const {
  return !testbed_.driver->started() && testbed_.driver->change_count() == 0;
}

bool HealthChecks::HasPassed(const Check& check) const {
  return check.passed && check.fault_changes == testbed_.driver->change_count();
}

bool HealthChecks::FollowsInterval(const Check& check) const {
  return check.spec->interval && (IsFirstStart() || HasPassed(check));
}

void HealthChecks::SetTimer(Check* check, Nanos delay,
                            void (HealthChecks::*fire)(Check*)) {
  check->timer_id = ++last_timer_id_;
  deferred_.Schedule(
      delay, [this, node = check->node, fire, timer = check->timer_id] {
        const auto found = checks_.find(node);
        if (found != checks_.end() && found->second.timer_id == timer &&
            guests_.IsUp(node)) {
          (this->*fire)(&found->second);
        }
      });
}

void HealthChecks::Poll() {
  deferred_.Schedule(kPollInterval, [this] { Poll(); });
  const FaultDriver& faults = *testbed_.driver;
  if (faults.started() && !faults.ActiveFaults().empty()) return;
  for (auto& [node, check] : checks_) {
    if (!guests_.IsUp(node) || HasPassed(check) || FollowsInterval(check))
      continue;
    // An attempt that has met a fault may hang, and would prove nothing.
    if (check.fault_changes != faults.change_count()) KillAttempt(&check);
    if (check.running_command == guest::CommandId{}) StartAttempt(&check);
  }
}

void HealthChecks::OnStart(NodeId node) {
  const auto found = checks_.find(node);
  if (found == checks_.end() || !FollowsInterval(found->second)) return;
  Check& check = found->second;
  check.start_period_end = testbed_.world.now() + check.spec->start_period;
  ScheduleNextAttempt(&check);
}

void HealthChecks::ScheduleNextAttempt(Check* check) {
  const bool starting =
      !check->passed && testbed_.world.now() < check->start_period_end;
  SetTimer(check,
           starting ? check->spec->start_interval : *check->spec->interval,
           &HealthChecks::OnInterval);
}

void HealthChecks::OnInterval(Check* check) {
  if (FollowsInterval(*check) && testbed_.driver->ActiveFaults().empty())
    StartAttempt(check);
}

void HealthChecks::StartAttempt(Check* check) {
  check->passed = HasPassed(*check);
  check->fault_changes = testbed_.driver->change_count();
  check->attempt_started_at = testbed_.world.now();
  check->last_line.clear();
  const absl::StatusOr<guest::CommandId> id =
      guests_.RunCommand(check->node, check->spec->command);
  if (!id.ok()) return FinishAttempt(check, std::string(id.status().message()));
  check->running_command = *id;
  SetTimer(check, check->spec->timeout, &HealthChecks::OnTimeout);
}

void HealthChecks::KillAttempt(Check* check) {
  const guest::CommandId id = std::exchange(check->running_command, {});
  if (id != guest::CommandId{} && guests_.IsUp(check->node))
    guests_.KillCommand(check->node, id);
}

void HealthChecks::OnTimeout(Check* check) {
  if (check->fault_changes != testbed_.driver->change_count())
    return;  // see Poll
  KillAttempt(check);
  FinishAttempt(check,
                "no result within " +
                    settings::FormatQuantity(check->spec->timeout,
                                             settings::Dimension::kDuration));
}

void HealthChecks::FinishAttempt(Check* check, std::string failure) {
  check->running_command = {};
  check->timer_id = 0;
  check->failure = std::move(failure);
  if (check->failure.empty()) {
    check->passed = true;
    check->consecutive_failures = 0;
  } else if (FollowsInterval(*check) &&
             (check->passed ||
              check->attempt_started_at >= check->start_period_end) &&
             ++check->consecutive_failures >= check->spec->retries) {
    if (std::exchange(check->passed, false))
      relapses_[check->node] = check->failure;
    return;
  }
  if (FollowsInterval(*check)) ScheduleNextAttempt(check);
}

std::string HealthChecks::WhyUnhealthy(NodeId node) const {
  const auto found = checks_.find(node);
  if (found == checks_.end() || HasPassed(found->second)) return "";
  const std::string& failure = found->second.failure;
  return failure.empty()
             ? "has not passed its health check"
             : absl::StrCat("fails its health check (", failure, ")");
}

NodeId HealthChecks::UnhealthyAtStart() const {
  for (const auto& [node, check] : checks_) {
    if (IsFirstStart() && check.spec->interval &&
        check.consecutive_failures >= check.spec->retries)
      return node;
  }
  return kNoNode;
}

void HealthChecks::Reset(NodeId node) {
  const auto found = checks_.find(node);
  if (found == checks_.end()) return;
  Check& check = found->second;
  KillAttempt(&check);
  check = {node, check.spec};
}

void HealthChecks::Remove(NodeId node) {
  Reset(node);
  checks_.erase(node);
}

void HealthChecks::ResetAll() {
  for (const auto& [node, check] : checks_) Reset(node);
}

HealthChecks::Check* HealthChecks::Find(const guest::Command& command) {
  const auto found = checks_.find(command.node);
  return found != checks_.end() && found->second.running_command == command.id
             ? &found->second
             : nullptr;
}

bool HealthChecks::TakeLine(const guest::OutputLine& line) {
  constexpr std::size_t kMaxBytes = 200;
  Check* const check = Find(line.command);
  if (check != nullptr && !line.text.empty()) {
    check->last_line = reports::PrintableText(line.text.substr(0, kMaxBytes));
  }
  return check != nullptr;
}

bool HealthChecks::TakeExit(const guest::CommandExit& exit) {
  Check* const check = Find(exit.command);
  if (check == nullptr) return false;
  FinishAttempt(check, exit.code == 0
                           ? ""
                           : absl::StrCat("exit code ", exit.code,
                                          check->last_line.empty() ? "" : ": ",
                                          check->last_line));
  return true;
}

}  // namespace wringer::sim

#include "sim/systems/programs/health_checks.h"

#include "absl/strings/str_cat.h"
#include "engine/settings/units.h"
#include "reports/history/utf8.h"
#include "sim/systems/programs/spec/programs_spec.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

constexpr Nanos kHealthInterval = 250 * kMillisecond;

}  // namespace

HealthChecks::HealthChecks(const Testbed* testbed, guest::Guests* guests,
                           Later* later)
    : testbed_(*testbed), guests_(*guests), later_(*later) {
  const Scenario& scenario = testbed_.scenario;
  for (const NodeId node : ReplicasOf(scenario)) {
    const std::string& command = GuestOf(scenario, node).ready.command;
    if (!command.empty())
      checks_[node] = {ExpandPlaceholders(scenario, node, command)};
  }
  if (!checks_.empty()) later_.Call(kHealthInterval, [this] { Poll(); });
}

bool HealthChecks::HasPassed(const Check& check) const {
  return check.passed && check.fault_changes == testbed_.driver->changes();
}

void HealthChecks::Poll() {
  later_.Call(kHealthInterval, [this] { Poll(); });
  const FaultDriver& faults = *testbed_.driver;
  if (faults.started() && !faults.InForce().empty()) return;
  const Nanos now = testbed_.world.now();
  for (auto& [node, check] : checks_) {
    if (!guests_.Up(node) || HasPassed(check)) continue;
    if (check.running != guest::CommandId{}) {
      // An attempt that has met a fault may hang, and would prove nothing.
      const bool stale = check.fault_changes != faults.changes();
      const Nanos timeout = GuestOf(testbed_.scenario, node).ready.timeout;
      if (!stale && now < check.started + timeout) continue;
      guests_.KillCommand(node, check.running);
      if (!stale) {
        check.failure =
            "no result within " +
            settings::FormatQuantity(timeout, settings::Dimension::kDuration);
      }
    }
    const auto id = guests_.Run(node, check.command);
    check = {.command = check.command,
             .running = id.value_or(guest::CommandId{}),
             .started = now,
             .fault_changes = faults.changes(),
             .failure =
                 id.ok() ? check.failure : std::string(id.status().message())};
  }
}

std::string HealthChecks::WhyUnhealthy(NodeId node) const {
  const auto found = checks_.find(node);
  if (found == checks_.end() || HasPassed(found->second)) return "";
  const std::string& failure = found->second.failure;
  return failure.empty()
             ? "has not passed its health check"
             : absl::StrCat("fails its health check (", failure, ")");
}

void HealthChecks::Reset(NodeId node) {
  const auto found = checks_.find(node);
  if (found == checks_.end()) return;
  Check& check = found->second;
  if (guests_.Up(node) && check.running != guest::CommandId{}) {
    guests_.KillCommand(node, check.running);
  }
  check = {check.command};
}

void HealthChecks::ResetAll() {
  for (const auto& [node, check] : checks_) Reset(node);
}

HealthChecks::Check* HealthChecks::Find(const guest::Command& command) {
  const auto found = checks_.find(command.node);
  return found != checks_.end() && found->second.running == command.id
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
  check->running = {};
  check->passed = exit.code == 0;
  check->failure = check->passed
                       ? ""
                       : absl::StrCat("exit code ", exit.code,
                                      check->last_line.empty() ? "" : ": ",
                                      check->last_line);
  return true;
}

}  // namespace wringer::sim

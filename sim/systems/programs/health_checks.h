// Runs the health checks (health_spec.h) of the nodes.
//
// A check with an `interval` follows Docker's schedule, and makes its node
// unhealthy after `retries` failures in a row. Starting a process costs real
// time, so a check without one is not repeated once it has passed.
//
// Any check must pass again after each start of its program, whenever the
// faults have ended, and before the final checks. Except at a first start by
// Docker's schedule, it is then repeated quickly, so that the time until it
// passes is the node's recovery time and not the interval.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_HEALTH_CHECKS_H_
#define WR_SIM_SYSTEMS_PROGRAMS_HEALTH_CHECKS_H_

#include <cstdint>
#include <map>
#include <string>

#include "sim/harness/black_box/deferred_calls.h"
#include "sim/harness/deployment.h"
#include "sim/linux/guests.h"
#include "sim/systems/programs/health_spec.h"

namespace wringer::sim {

class HealthChecks {
 public:
  // All arguments must outlive this object.
  HealthChecks(const Testbed* testbed,
               const std::map<NodeId, HealthSpec>* specs, guest::Guests* guests,
               DeferredCalls* deferred);

  // Returns "" if the node is healthy or has no check; otherwise a phrase such
  // as "fails its health check (exit code 1)".
  std::string WhyUnhealthy(NodeId node) const;
  // A node that has become unhealthy before the load and before any fault, or
  // kNoNode.
  NodeId UnhealthyAtStart() const;
  // The nodes that have gone from healthy to unhealthy without a fault, each
  // with its last failure.
  const std::map<NodeId, std::string>& relapses() const { return relapses_; }

  // Call it when the boot or a restart policy has started the node's program.
  void OnStart(NodeId node);
  // Call it when the node's program has stopped.
  void Reset(NodeId node);
  // Call it when the node's program has completed. It then has no check.
  void Remove(NodeId node);
  // Makes all checks run again.
  void ResetAll();
  // Both return true if the argument belongs to a check.
  bool TakeLine(const guest::OutputLine& line);
  bool TakeExit(const guest::CommandExit& exit);

 private:
  struct Check {
    NodeId node;
    const HealthSpec* spec = nullptr;
    Nanos start_period_end = 0;
    guest::CommandId running_command{};
    Nanos attempt_started_at = 0;  // of the latest attempt
    // FaultDriver::change_count() at the start of the latest attempt.
    std::uint64_t fault_changes = 0;
    std::uint64_t timer_id = 0;  // the only one that counts; 0: none
    bool passed = false;
    std::uint32_t consecutive_failures = 0;  // in a row, of those that count
    std::string last_line{};
    std::string failure{};
  };

  bool IsFirstStart() const;
  bool HasPassed(const Check& check) const;
  bool FollowsInterval(const Check& check) const;
  void SetTimer(Check* check, Nanos delay, void (HealthChecks::*fire)(Check*));
  void Poll();
  void ScheduleNextAttempt(Check* check);
  void OnInterval(Check* check);
  void StartAttempt(Check* check);
  void KillAttempt(Check* check);
  void OnTimeout(Check* check);
  // An empty `failure` means that the attempt has passed.
  void FinishAttempt(Check* check, std::string failure);
  Check* Find(const guest::Command& command);

  const Testbed& testbed_;
  guest::Guests& guests_;
  DeferredCalls& deferred_;
  std::map<NodeId, Check> checks_;
  std::uint64_t last_timer_id_ = 0;
  std::map<NodeId, std::string> relapses_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_HEALTH_CHECKS_H_

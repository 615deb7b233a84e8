// Runs the health checks (`ready.command`) of the nodes.
//
// Starting a process costs real time, so a check does not run all the time. It
// is repeated until it passes: after each start of its program, whenever the
// faults have ended, and before the final checks.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_HEALTH_CHECKS_H_
#define WR_SIM_SYSTEMS_PROGRAMS_HEALTH_CHECKS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sim/harness/black_box/later.h"
#include "sim/harness/deployment.h"
#include "sim/linux/guests.h"

namespace wringer::sim {

class HealthChecks {
 public:
  // All arguments must outlive this object.
  HealthChecks(const Testbed* testbed, guest::Guests* guests, Later* later);

  // Returns "" if the node is healthy or has no check; otherwise a phrase such
  // as "fails its health check (exit code 1)".
  std::string WhyUnhealthy(NodeId node) const;
  // Call it when the node's program has stopped.
  void Reset(NodeId node);
  // Makes all checks run again.
  void ResetAll();
  // Both return true if the argument belongs to a check.
  bool TakeLine(const guest::OutputLine& line);
  bool TakeExit(const guest::CommandExit& exit);

 private:
  struct Check {
    std::string command;
    guest::CommandId running{};
    Nanos started = 0;
    // FaultDriver::changes() at the start of the latest attempt.
    std::uint64_t fault_changes = 0;
    bool passed = false;
    std::string last_line{};
    std::string failure{};
  };

  void Poll();
  Check* Find(const guest::Command& command);
  bool HasPassed(const Check& check) const;

  const Testbed& testbed_;
  guest::Guests& guests_;
  Later& later_;
  std::map<NodeId, Check> checks_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_HEALTH_CHECKS_H_

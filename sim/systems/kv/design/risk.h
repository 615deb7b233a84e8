// What a design may lose under ANY fault, including faults that the scenario
// does not contain. Advice to the user needs this: a run without a power loss
// shows nothing about power losses, so the advice uses the design's guarantees.
#ifndef WR_SIM_SYSTEMS_KV_DESIGN_RISK_H_
#define WR_SIM_SYSTEMS_KV_DESIGN_RISK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/scenario/names.h"
#include "sim/scenario/rules/rules.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/design/expectation.h"

namespace wringer::sim {

struct Risk {
  // Bits of fault classes, 1 << FaultClass, under which the design may lose
  // acknowledged writes. kNone: also without a fault.
  std::uint32_t data_loss_causes = 0;
  // The fault classes under which reads may return old values.
  std::uint32_t stale_read_causes = 0;
  // Set in `data_loss_causes` and `stale_read_causes` if R + W <= N: a read may
  // then ask only nodes that do not have the last write.
  static constexpr std::uint32_t kNoQuorumOverlap = 1u << 16;
  // Set in `data_loss_causes` if the storage engine cannot detect that the disk
  // dropped a write and left the old page.
  static constexpr std::uint32_t kLostWrite = 1u << 17;
  // Set in `data_loss_causes` if the isolation level allows write skew in this
  // workload: two transactions commit, although each missed the write of the
  // other.
  static constexpr std::uint32_t kWriteSkew = 1u << 18;
  // Set in `data_loss_causes` if the clients use locks without fencing tokens,
  // so that a client whose lock has expired can still write.
  static constexpr std::uint32_t kNoFencing = 1u << 19;
  // The design has several nodes, but cannot write while one of them is down.
  bool has_spof_for_writes = false;
  bool has_spof_for_reads = false;  // the same for reads
};

Risk RiskOf(const Scenario& scenario);

// The risks of designs that are compared, without those that all of them have.
std::vector<Risk> RisksOf(const std::vector<Scenario>& designs);

// "may lose acknowledged writes after a power loss or the loss of a disk".
// Empty if there is no risk.
std::string RiskText(const Risk& risk);

// The checks that the design must pass under crashes, power losses, and faults
// of the network and the clocks. It may pass others too, but by chance.
std::vector<Rule> GuaranteedRules(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_DESIGN_RISK_H_

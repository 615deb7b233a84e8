// What a design guarantees under each class of faults, as data.
//
// Each file of sim/systems/kv/design has one or more rows for its model, with
// one cell per FaultClass. (The column "commands" is kConfig: the commands of
// an operator.) A cell lists the properties that MAY be violated under faults
// of that class. If a scenario does not say what must hold, the cells decide
// it. The report prints them. A cell with kNothing is a guarantee that every
// sweep checks. For every other cell, a stored scenario shows the violation.
#ifndef WR_SIM_SYSTEMS_KV_DESIGN_EXPECTATION_H_
#define WR_SIM_SYSTEMS_KV_DESIGN_EXPECTATION_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/scenario/rules/guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {

inline constexpr std::size_t kFaultClassCount =
    std::size_t(FaultClass::kConfig) + 1;

struct Expectation {
  const char* design;  // "raft, lease reads"
  // Bits of Guarantee.
  std::array<std::uint8_t, kFaultClassCount> allowed_violations;
  // Returns true for a fault kind of the class kClocks that this design
  // tolerates despite the cell. Null: the cell applies to all kinds of the
  // class.
  bool (*tolerates_clock_fault)(const Scenario&, FaultKind) = nullptr;
};

// The names of the rows that apply to a scenario. Several rows apply if it
// combines independent choices, such as unsynced copies and leader reads.
std::string ExpectationNames(const Scenario& scenario);

// What may be violated in a run of `scenario` in which faults of these kinds
// may happen: the union over the rows that apply.
std::uint8_t AllowedViolations(const Scenario& scenario,
                               const std::vector<FaultKind>& kinds);

// The guarantees that [expect] states explicitly, as bits of Guarantee.
// Keys that it leaves to the design, or that only permit something, add none.
std::uint8_t WrittenGuarantees(const Scenario& scenario);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_DESIGN_EXPECTATION_H_

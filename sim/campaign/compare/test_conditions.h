// Describes in words what a comparison tested. The result of a comparison is
// valid only for its workload, hardware, clocks and faults.
#ifndef WR_SIM_CAMPAIGN_COMPARE_TEST_CONDITIONS_H_
#define WR_SIM_CAMPAIGN_COMPARE_TEST_CONDITIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "sim/campaign/compare/cells.h"

namespace wringer::sim {

// `key` is the name of a scenario setting, such as "workload.clients". Returns
// true if the setting describes what the database must cope with: the work of
// the clients, the faults, the clocks, or the run (its length, for example).
// Returns false for all other settings. These include how clients use the
// database, such as their read level or their timeout.
bool IsTestConditionKey(Slice key);

// The bit of `kind` in ComparedRun::fired_fault_kinds.
inline std::uint64_t FaultKindBit(FaultKind kind) {
  return std::uint64_t{1} << static_cast<int>(kind);
}

// Returns one sentence each for workload, hardware, clocks and faults, and one
// for the classes of faults that were not tried. Values that differ between the
// designs are called "varied", but faults and regions are taken from the first
// design. Also says if a part of [expect] is not used. `kinds_fired` has the
// kinds of faults that fired in at least one run; only those count as tried.
std::vector<std::string> DescribeTestConditions(
    const std::vector<DesignCell>& cells, std::uint64_t kinds_fired);

// The short form: "Faults: crash, link. Settings: ..."
std::string TestConditionsSummary(const std::vector<DesignCell>& cells,
                                  std::uint64_t kinds_fired);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_COMPARE_TEST_CONDITIONS_H_

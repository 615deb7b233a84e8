// Describes in words what a comparison tested. The result of a comparison is
// valid only for its workload, hardware, clocks and faults.
#ifndef WR_SIM_CAMPAIGN_COMPARE_TESTED_H_
#define WR_SIM_CAMPAIGN_COMPARE_TESTED_H_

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
bool IsLoad(Slice key);

// The bit of `kind` in ComparedRun::kinds_fired.
inline std::uint64_t BitOf(FaultKind kind) {
  return std::uint64_t{1} << static_cast<int>(kind);
}

// Names the common accidents that the scenario does not try: crash, power loss,
// partition, wrong clock and lost disk. Only the kinds listed below count as a
// try; for example, a slow disk does not count as "a wrong clock".
std::string NotTried(std::uint64_t kinds_fired);

// Returns one sentence each for workload, hardware, clocks and faults, and one
// for the classes of faults that were not tried. Values that differ between the
// designs are called "varied", but faults and regions are taken from the first
// design. Also says if a part of [expect] is not used. `kinds_fired` has the
// kinds of faults that fired in at least one run; only those count as tried.
std::vector<std::string> WhatWasTested(const std::vector<DesignCell>& cells,
                                       std::uint64_t kinds_fired);

// Returns the first axis that varies a timeout, unless a pause or a slow disk
// is among `kinds_fired`. For a timeout that replaces a leader, it must be
// among `kinds_at_leader`. Returns "" if there is no such axis.
std::string UntestedTimeout(const DesignMatrix& matrix,
                            std::uint64_t kinds_fired,
                            std::uint64_t kinds_at_leader);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_COMPARE_TESTED_H_

// Building blocks for the generated faults of any system. All functions are
// pure.
#ifndef WR_SIM_HARNESS_NEMESIS_FAULTS_H_
#define WR_SIM_HARNESS_NEMESIS_FAULTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/harness/nemesis/draw.h"
#include "sim/harness/system/nemesis_facts.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim::swarm {

// The prefix of many fault ids. It only helps a reader of the scenario.
inline constexpr char kTriggeredFaultPrefix[] = "swarm-moment-";

// ---- long_faults.cc ----
// A fault that makes `victim` useless to the other nodes for facts.long_fault.
FaultSpec LongFault(Draw* draw, const Target& victim,
                    const NemesisFacts& facts);

// ---- faults.cc: building blocks ----
// A fault that lasts for `length`, and one that has no duration.
FaultSpec FaultWithDuration(const std::string& name, FaultKind kind,
                            Nanos length);
FaultSpec InstantFault(const std::string& name, FaultKind kind);
// Triggers `fault` when `first` fires (kFault) or ends (kEnd), plus `after`.
void TriggerAfter(const FaultSpec& first, FaultTrigger::Kind kind, Nanos after,
                  FaultSpec* fault);
// For a kind of fault that the user does not want: turns a power loss, or an
// I/O error at a site, into a crash at the same moment. Returns false for
// others.
bool ReplaceByCrash(FaultSpec* fault);
// Removes faults that wait for a removed fault, or heal only removed faults.
void DropOrphanedFaults(std::vector<FaultSpec>* timeline);

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_HARNESS_NEMESIS_FAULTS_H_

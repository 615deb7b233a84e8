// The nemesis: draws random faults from the seed, before the run starts, into
// an explicit list that can be dumped, read, and shrunk.
//
// First it draws a sequence of points in time (slots), `gap` apart. Then it
// chooses one kind of fault per slot: each kind draws an exponentially
// distributed number and divides it by the kind's weight; the smallest result
// wins. So each kind wins in proportion to its weight. The victim, duration and
// parameters come from a separate random stream per kind and slot. So disabling
// a kind changes only the slots that this kind had won.
//
// A drawn fault that would exceed `at_most` is dropped; the others do not
// change. If `at_most.with_timeline` is set, the faults of the timeline count
// too, also those that begin later. A fault that waits for a trigger has no
// known time, so it counts only for `at_most.wiped`.
#ifndef WR_SIM_WORLD_FAULT_NEMESIS_H_
#define WR_SIM_WORLD_FAULT_NEMESIS_H_

#include <cstdint>
#include <vector>

#include "engine/base/types.h"
#include "sim/scenario/fault_spec.h"

namespace wringer::sim {

struct NemesisInput {
  std::uint64_t seed = 0;
  std::vector<NodeId> replicas;  // ascending
  bool has_leader = true;        // the replication model has a leader
  Nanos run_length = 0;
  // Members of a raft config service, ascending; empty if there is none.
  std::vector<NodeId> config_nodes{};
};

// Returns the drawn faults in order of time. Their ids name the kind and the
// slot: "crash-r7". `timeline` must list each repetition as a separate fault.
std::vector<FaultSpec> DrawFaults(const RandomFaultsSpec& spec,
                                  const NemesisInput& input,
                                  const std::vector<FaultSpec>& timeline = {});

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_NEMESIS_H_

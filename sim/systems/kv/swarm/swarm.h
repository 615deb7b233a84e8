// The swarm: draws the whole design, load and faults of a run from its seed.
//
// Tests that leave out features at random find more bugs than tests that always
// use all features (Groce, Zhang, Eide, Chen, Regehr: Swarm Testing, ISSTA
// 2012). So each seed draws nodes, model and options, consistency levels, load,
// network, disks and clocks, and turns each family of faults on or off. Each
// seed is also given to one feature, whose options it gets (features.h).
//
//   Scenario s = DrawSwarm(seed, options);   // plain data, seed set
//
// Every group of options has its own random stream, keyed by (seed, group), and
// always draws all its values. So the random values of a group stay the same if
// the base scenario sets another group. Reconcile then makes the groups fit
// together (for example, no more owners than nodes); it draws nothing.
//
// Pure functions: equal arguments give an equal scenario.
#ifndef WR_SIM_SYSTEMS_KV_SWARM_SWARM_H_
#define WR_SIM_SYSTEMS_KV_SWARM_SWARM_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "sim/harness/nemesis/draw.h"
#include "sim/harness/system/fixed_keys.h"
#include "sim/harness/system/system.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {

struct Feature;

struct SwarmOptions {
  // Also generate faults that the design need not survive: a majority
  // down, clocks beyond the assumed drift, damage on several nodes.
  bool beyond_tolerance = false;
  std::optional<ReplicationModel> model{};  // if set, always use this model
  const Feature* feature = nullptr;         // if set, always use this feature
};

// Draws the scenario of `seed`, with the seed set. It keeps the `fixed` keys.
// Its faults are the generated ones; they fit the written ones, which the
// caller must add.
GeneratedScenario DrawSwarm(const FixedKeys& fixed, std::uint64_t seed,
                            const SwarmOptions& options);

// Draws a scenario without any fixed key.
Scenario DrawSwarm(std::uint64_t seed, const SwarmOptions& options = {});

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_SWARM_SWARM_H_

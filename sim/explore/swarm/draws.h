// The random draws of the swarm, one function per SwarmGroup, and the functions
// that make their results fit together.
//
// Each function fills in its part of the scenario from its own random stream.
// So a change to one function does not change the random values of the others.
#ifndef WR_SIM_EXPLORE_SWARM_DRAWS_H_
#define WR_SIM_EXPLORE_SWARM_DRAWS_H_

#include <algorithm>
#include <cstdint>
#include <string>

#include "engine/base/random.h"
#include "sim/design/draw.h"
#include "sim/explore/swarm/swarm.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim::swarm {

inline constexpr Nanos kQuiet = 300 * kMillisecond;  // before the first fault
// Prefix of the ids of faults that belong to SwarmGroup::kMoments.
inline constexpr char kMomentPrefix[] = "swarm-moment-";
// Prefix of the ids of node failures that last until the node is replaced
// (draw_shards.cc).
inline constexpr char kAbsencePrefix[] = "swarm-moment-absent-";

// Whether there is so much data that a checkpoint or a snapshot takes long.
inline bool HasLargeState(const WorkloadSpec& workload) {
  return workload.preload && workload.keys.count >= 200;
}

// Draws the values of one SwarmGroup. `part` selects one of its random streams.
// A new option should get its own part, so that the other draws do not change.
class Draw : public Chooser {
 public:
  Draw(std::uint64_t seed, SwarmGroup group, std::uint64_t part = 0)
      : Chooser(
            RandomStream(seed, Purpose("swarm"), std::uint64_t(group), part)) {}

  // A random time for a fault between kQuiet and `last`. Returns `last` if it
  // is below kQuiet.
  Nanos Moment(Nanos last) { return Between(std::min(kQuiet, last), last); }
};

void DrawRun(std::uint64_t seed, RunSpec* run);
CoreRule DrawCore(std::uint64_t seed);
void DrawCluster(std::uint64_t seed, ClusterSpec* cluster);
// Gives the cluster several groups in some runs.
void DrawGroups(std::uint64_t seed, ClusterSpec* cluster);
// If the balancer replaces dead members, makes sure that a spare node exists.
void LeaveRoom(ClusterSpec* cluster);
ReplicationModel DrawModel(std::uint64_t seed);
void DrawReplication(std::uint64_t seed, ReplicationSpec* replication);
void DrawStorage(std::uint64_t seed, StorageSpec* storage);
void DrawWal(std::uint64_t seed, WalOptions* wal);
void DrawWorkload(std::uint64_t seed, WorkloadSpec* workload);
// Enables transactions in `percent` of the runs. If a seed gets transactions,
// it also gets them with any higher `percent`.
void DrawTransactions(std::uint64_t seed, std::uint32_t percent,
                      WorkloadSpec* workload);
// In some runs, sets many keys with large values.
void DrawLargeState(std::uint64_t seed, WorkloadSpec* workload);
void DrawLevels(std::uint64_t seed, LevelsSpec* levels);
void DrawNetwork(std::uint64_t seed, NetworkSpec* network);
// If the state is large, picks a network and a disk that are fast enough, and
// raises thresholds so that the state is not rewritten every few entries.
// Changes nothing if the state is small.
void FitLargeState(Scenario* scenario);
// Lets an engine on a hard disk use the page cache. The drawn caches of the
// engines are tiny, so with direct I/O nearly every read needs a seek. The disk
// is then too slow for the drawn load, and a correct design fails to serve.
void FitHardDisk(Scenario* scenario);
void DrawDisk(std::uint64_t seed, DiskSpec* disk);
void DrawClocks(std::uint64_t seed, ClockSpec* clocks);
// REQUIRES: nodes, model and run are final, because they limit targets and
// times.
void DrawFaults(std::uint64_t seed, const SwarmOptions& options,
                Scenario* scenario);
// The part of DrawFaults that concerns shards. REQUIRES: FitGroups was called.
void DrawShards(std::uint64_t seed, Scenario* scenario);
// The part of DrawFaults that draws faults which wait for an event.
void DrawMoments(std::uint64_t seed, Scenario* scenario);
// The part of DrawFaults that draws combinations of faults, such as nodes that
// fail one after another.
void DrawSituations(std::uint64_t seed, Scenario* scenario);
// Draws a failure of the leader or another node that follows right after the
// fault `id`.
FaultSpec FailureBehind(Draw* draw, const std::string& id, const Scenario& s);
// The SwarmGroup to which a timeline fault belongs.
SwarmGroup GroupOf(const FaultSpec& fault);

// Uses one group if the design has no shards, the WAL does not sync, or there
// are fewer than three nodes. If several groups remain, adds groups until every
// node can hold a replica.
void FitGroups(Scenario* scenario);
// Makes the parts fit together, so that the scenario is valid and, unless
// `options.beyond` is set, the design promises to survive all faults.
void Reconcile(const SwarmOptions& options, Scenario* scenario);
// The part of Reconcile that deals with faults.
void ReconcileFaults(const SwarmOptions& options, Scenario* scenario);
// Removes faults that wait for a removed fault, or heal only removed faults.
void DropDependents(std::vector<FaultSpec>* timeline);

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_EXPLORE_SWARM_DRAWS_H_

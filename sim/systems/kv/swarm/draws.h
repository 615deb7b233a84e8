// The random draws of the swarm, one function per SwarmGroup, and the functions
// that make their results fit together.
//
// Each function fills in its part of the scenario from its own random stream.
// So a change to one function does not change the random values of the others.
#ifndef WR_SIM_SYSTEMS_KV_SWARM_DRAWS_H_
#define WR_SIM_SYSTEMS_KV_SWARM_DRAWS_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "sim/harness/nemesis/faults.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/swarm/features.h"
#include "sim/systems/kv/swarm/swarm.h"

namespace wringer::sim::swarm {

// The draws whose faults Reconcile must tell apart from others.
enum class FaultOrigin : std::uint8_t {
  kOther,            // any other draw
  kUserScenario,     // the user's scenario; such a fault is never removed
  kDiskDamage,       // a lost or damaged disk, and the restarts that reveal it
  kLostWrites,       // lost writes, and the power loss that reveals them
  kLongNodeFailure,  // a node is down until it is replaced
  kRollingFailures,  // this and the following: see draw_situations.cc
  kOldLeaderRejoin,
  kChainMemberIsolation,
};

// Remembers which draw has added each fault to the timeline.
class FaultOrigins {
 public:
  // Calls `draw`, which appends faults to the timeline of `s`.
  template <typename Function>
  void Track(FaultOrigin origin, const Scenario& s, Function draw) {
    const std::size_t before = s.faults.timeline.size();
    draw();
    for (std::size_t i = before; i < s.faults.timeline.size(); ++i) {
      origins_[s.faults.timeline[i].id] = origin;
    }
  }
  void NoteWritten(const std::vector<FaultSpec>& written) {
    for (const FaultSpec& fault : written)
      origins_[fault.id] = FaultOrigin::kUserScenario;
  }

  // Removes the generated faults for which `matches` returns true.
  template <typename Predicate>
  void Remove(std::vector<FaultSpec>* timeline, Predicate matches) const {
    std::erase_if(*timeline, [&](const FaultSpec& fault) {
      return OriginOf(fault) != FaultOrigin::kUserScenario && matches(fault);
    });
  }

  FaultOrigin OriginOf(const FaultSpec& fault) const {
    const auto found = origins_.find(fault.id);
    return found == origins_.end() ? FaultOrigin::kOther : found->second;
  }
  // Removes the faults of `origin` from the timeline.
  void Drop(FaultOrigin origin, std::vector<FaultSpec>* timeline) const {
    std::erase_if(*timeline, [&](const FaultSpec& fault) {
      return OriginOf(fault) == origin;
    });
  }

  // By id.
 private:
  std::map<std::string, FaultOrigin> origins_;
};

// Whether there is so much data that a checkpoint or a snapshot takes long.
inline bool HasLargeState(const WorkloadSpec& workload) {
  return (workload.preload && workload.keys.count >= 200) ||
         workload.max_value_size > 0u;
}

void DrawRun(std::uint64_t seed, RunSpec* run);
HealedCore DrawCore(std::uint64_t seed);
void DrawCluster(std::uint64_t seed, ClusterSpec* cluster);
// Gives the cluster several groups in `percent` of the runs.
void DrawGroups(std::uint64_t seed, std::uint32_t percent,
                ClusterSpec* cluster);
// Lets the leader purge tombstones under load in `percent` of the runs.
void DrawPurge(std::uint64_t seed, std::uint32_t percent, ClusterSpec* cluster);
// If the balancer replaces dead members, makes sure that a spare node exists.
void EnsureSpareNode(ClusterSpec* cluster);
// Draws one of the models that have the feature.
ReplicationModel DrawModel(std::uint64_t seed, const Feature& feature);
void DrawReplication(std::uint64_t seed, ReplicationSpec* replication);
void DrawStorage(std::uint64_t seed, StorageSpec* storage);
void DrawWal(std::uint64_t seed, WalOptions* wal);
void DrawWorkload(std::uint64_t seed, WorkloadSpec* workload);
// Enables transactions in `percent` of the runs. If a seed gets transactions,
// it also gets them with any higher `percent`.
void DrawTransactions(std::uint64_t seed, std::uint32_t percent,
                      WorkloadSpec* workload);
// If the workload writes records, creates an index in `percent` of the runs.
void DrawIndex(std::uint64_t seed, std::uint32_t percent,
               WorkloadSpec* workload);
// In some runs, sets many keys with large values.
void DrawLargeState(std::uint64_t seed, WorkloadSpec* workload);
// In some runs, uses keys and values at the limits of the database.
void DrawEdgeCases(std::uint64_t seed, WorkloadSpec* workload);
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
FaultOrigins DrawFaults(std::uint64_t seed, const SwarmOptions& options,
                        const Feature& feature, Scenario* scenario);
// Which families of faults at random times are active, how often and how long.
// With `beyond`, also faults that the design need not survive.
RandomFaultsSpec DrawRandomFaultFamilies(std::uint64_t seed, bool beyond);
// Turns off all random faults.
void DisableRandomFaults(Scenario* scenario);
// Appends faults that wait for an event, and sometimes a power loss of all
// nodes.
void DrawTriggeredFaults(std::uint64_t seed, const NemesisFacts& facts,
                         Scenario* scenario);
// A failure of the leader or another node that follows right after the fault
// `id`.
FaultSpec FailureAfter(Draw* draw, const std::string& id,
                       const NemesisFacts& facts, const Scenario& s);
// A crash, power loss, stall or I/O error at the first sync after `from`, and
// maybe a later crash. The ids of the faults begin with `id`.
std::vector<FaultSpec> DrawFaultAtSync(Draw* draw, const std::string& id,
                                       FaultKind kind, Nanos from,
                                       const Scenario& scenario);
// The part of DrawFaults that concerns shards. REQUIRES: FitGroups was called.
void DrawShards(std::uint64_t seed, Scenario* scenario, FaultOrigins* origins);
// What the shared nemesis must know of the drawn design.
NemesisFacts DesignNemesisFacts(const Scenario& scenario);
// The part of DrawFaults that draws combinations of faults, such as nodes that
// fail one after another.
void DrawSituations(std::uint64_t seed, Scenario* scenario,
                    FaultOrigins* origins);
// The situations of Feature::stage_faults. tests/sim/cli/features_test.py names
// the planted bugs that each of them exposes.
inline Draw DrawForStagedFaults(std::uint64_t seed) {
  return Draw(seed, SwarmGroup::kFeature, 2);
}
// Bits flip in old data, so that only a scrub finds the damage.
void StageBitRotForScrub(std::uint64_t seed, Scenario* scenario);
// A primary loses entries that its backups have acknowledged, gets a new epoch,
// and receives these acknowledgements only then.
void StageOldEpoch(std::uint64_t seed, Scenario* scenario);
// Shards move, and a node fails in each move.
void StageShardMoves(std::uint64_t seed, Scenario* scenario);
// The situations "late" and "parts" of draw_situations.cc, undisturbed.
void StageLateResponses(std::uint64_t seed, Scenario* scenario);
void StageLateTxnMessages(std::uint64_t seed, Scenario* scenario);
// A lease depends on one follower, which restarts while others ask for its
// vote.
void StageRestartUnderLease(std::uint64_t seed, Scenario* scenario);
// Clients become unreachable while they commit, and often the groups lose
// contact too.
void StageAbandonedTransactions(std::uint64_t seed, Scenario* scenario);
// The client that creates an index gets no reply, and gives up.
void StageAbandonedIndex(std::uint64_t seed, Scenario* scenario);
// A node or a minority fails for much longer than the recovery time.
void StageLongFault(std::uint64_t seed, Scenario* scenario);
// The same happens to a node to which the leader hands its leadership.
void StageLostSuccessor(std::uint64_t seed, Scenario* scenario);
// All nodes but one are upgraded. The last follows much later, or never.
void StageSlowUpgrade(std::uint64_t seed, Scenario* scenario);
// All nodes take their data for corrupt for a while.
void StageRejectedData(std::uint64_t seed, Scenario* scenario);
// If a guarantee of [expect] rests on leases, on the leader's own view or on
// clocks, some seeds replace their faults by a sequence against that mechanism.
// REQUIRES: DrawFaults was called, and the design and run.length are final.
void MaybeStageChallenge(std::uint64_t seed, Scenario* scenario);

// Sets the length of the run, and slows down clients and scrub, so that the run
// costs about as much as before.
void ExtendRun(Nanos length, Scenario* scenario);
// Lowers an open pace and raises the clients' timeout, until the cluster can
// carry the load if there is no fault. Also slows down a load that would take
// much CPU time to simulate.
void FitLoad(Scenario* scenario);

// Uses one group if the design has no shards, the WAL does not sync, or there
// are fewer than three nodes. If several groups remain, adds groups until every
// node can hold a replica.
void FitGroups(Scenario* scenario);
// Makes the separately drawn settings fit together, so that they are valid.
void FitDesign(const SwarmOptions& options, Scenario* scenario);

// Removes generated faults that the design cannot have and, unless
// `options.beyond` is set, those that it need not survive.
void ReconcileFaults(const SwarmOptions& options, const FixedKeys& fixed,
                     const FaultOrigins& origins, Scenario* scenario);

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_SYSTEMS_KV_SWARM_DRAWS_H_

#include "sim/explore/swarm/swarm.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/explore/swarm/draws.h"

namespace wringer::sim {
namespace {

// Replaces the drawn part by that of the base scenario, if the base sets it.
// `unset` is the default value of the part.
template <typename Part>
void Keep(const Part& base, Part* drawn, const Part& unset = Part{}) {
  if (!(base == unset)) *drawn = base;
}

// The balancer is drawn even if the base sets other cluster options.
void KeepCluster(const ClusterSpec& base, ClusterSpec* drawn) {
  const shard::BalancerOptions balancer = drawn->balancer;
  Keep(base, drawn);
  if (base.balancer == shard::BalancerOptions{}) drawn->balancer = balancer;
}

void KeepWorkload(const WorkloadSpec& base, WorkloadSpec* drawn) {
  const LevelsSpec levels = drawn->levels;
  WorkloadSpec stated = base;
  stated.levels = LevelsSpec{};
  Keep(stated, drawn);
  drawn->levels = levels;
  Keep(base.levels, &drawn->levels);
}

// If the base chooses an engine but sets no options, the drawn options are
// used.
void KeepStorage(const StorageSpec& base, StorageSpec* drawn) {
  Keep(base.memory, &drawn->memory);
  Keep(base.lsm, &drawn->lsm);
  Keep(base.btree, &drawn->btree);
  Keep(base.sqlite, &drawn->sqlite);
  Keep(base.scrub, &drawn->scrub);
  if (!(base == StorageSpec{})) drawn->engine = base.engine;
}

void KeepReplication(const ReplicationSpec& base, const SwarmOptions& options,
                     ReplicationSpec* drawn) {
  Keep(base.primary_backup, &drawn->primary_backup);
  Keep(base.raft, &drawn->raft);
  Keep(base.quorum, &drawn->quorum);
  Keep(base.detector, &drawn->detector);
  Keep(base.keep_log, &drawn->keep_log);
  if (!(base == ReplicationSpec{})) drawn->model = base.model;
  if (options.model) drawn->model = *options.model;
}

// The latest time at which the scenario begins a fault or changes its load.
Nanos LastPlanned(const Scenario& s) {
  Nanos last = s.workload.index_at;
  if (s.faults.random) last = std::max(last, s.faults.random->from);
  for (const FaultSpec& fault : s.faults.timeline) {
    last = std::max(last, fault.trigger.at);
  }
  for (const LoadChange& change : s.workload.changes) {
    last = std::max(last, change.at);
  }
  return last;
}

}  // namespace

Scenario DrawSwarm(const Scenario& base, std::uint64_t seed,
                   const SwarmOptions& options) {
  Scenario s = base;
  s.seed = seed;
  // The expectations in the base file apply only to its own design. The drawn
  // design is checked against its own guarantees.
  s.expect = {};
  // The nemesis may cause more faults than the design survives.
  s.expect.survives = false;
  if (s.name.empty()) s.name = absl::StrCat("swarm ", seed);
  s.replication.model = swarm::DrawModel(seed);
  swarm::DrawReplication(seed, &s.replication);
  swarm::DrawRun(seed, &s.run);
  s.run.limits = base.run.limits;
  const CoreRule core = swarm::DrawCore(seed);
  const Nanos settle = s.run.settle;
  Keep(base.run, &s.run);
  if (LastPlanned(base) >= s.run.length) s.run.length = base.run.length;
  // A drawn design may need more time to settle than the file allows for.
  s.run.settle = std::max(s.run.settle, settle);
  if (base.run.core == CoreRule::kAll) s.run.core = core;
  swarm::DrawCluster(seed, &s.cluster);
  swarm::DrawGroups(seed, &s.cluster);
  KeepCluster(base.cluster, &s.cluster);
  swarm::DrawStorage(seed, &s.storage);
  swarm::DrawWal(seed, &s.wal);
  Keep(base.wal, &s.wal, settings::DefaultWal());
  swarm::DrawWorkload(seed, &s.workload);
  swarm::DrawLevels(seed, &s.workload.levels);
  swarm::DrawNetwork(seed, &s.network);
  swarm::DrawLargeState(seed, &s.workload);
  KeepWorkload(base.workload, &s.workload);
  // Links name clients, for example to place them in regions.
  if (!base.network.links.empty()) s.workload.clients = base.workload.clients;
  swarm::DrawDisk(seed, &s.disk);
  swarm::FitLargeState(&s);
  swarm::FitHardDisk(&s);
  KeepReplication(base.replication, options, &s.replication);
  KeepStorage(base.storage, &s.storage);
  Keep(base.network, &s.network);
  Keep(base.disk, &s.disk);
  swarm::DrawClocks(seed, &s.clocks);
  Keep(base.clocks, &s.clocks);
  // Faults depend on the nodes and groups, so these must be final.
  if (options.adjust) options.adjust(&s);
  swarm::FitGroups(&s);
  if (base.cluster == ClusterSpec{}) swarm::LeaveRoom(&s.cluster);
  if (options.adjust) options.adjust(&s);
  swarm::FitGroups(&s);
  if (base.faults == FaultsSpec{}) {
    swarm::DrawFaults(seed, options, &s);
    // DrawFaults may change options too, so restore those of the base again.
    KeepReplication(base.replication, options, &s.replication);
    KeepStorage(base.storage, &s.storage);
    Keep(base.wal, &s.wal, settings::DefaultWal());
    Keep(base.network, &s.network);
    KeepWorkload(base.workload, &s.workload);
  }
  if (options.adjust) options.adjust(&s);
  swarm::Reconcile(options, &s);
  return s;
}

}  // namespace wringer::sim

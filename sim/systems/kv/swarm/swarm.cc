#include "sim/systems/kv/swarm/swarm.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim {
namespace {

// Replaces the drawn part by that of the base scenario, if the base sets it.
// `unset` is the default value of the part.
template <typename Part>
void Keep(const Part& base, Part* drawn, const Part& unset = Part{}) {
  if (!(base == unset)) *drawn = base;
}

// The balancer and the purge are drawn even if the base sets other cluster
// options.
void KeepCluster(const ClusterSpec& base, ClusterSpec* drawn) {
  KvCluster own = Kv(*drawn);
  Keep(Kv(base).balancer, &own.balancer);
  Keep(Kv(base).keep_tombstones, &own.keep_tombstones);
  Keep(base, drawn);
  Kv(*drawn).balancer = own.balancer;
  Kv(*drawn).keep_tombstones = own.keep_tombstones;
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

// The model, if the user has chosen it.
std::optional<ReplicationModel> ChosenModel(const Scenario& base,
                                            const SwarmOptions& options) {
  if (options.model || Kv(base).replication == ReplicationSpec{}) {
    return options.model;
  }
  return Kv(base).replication.model;
}

// Draws all but the faults.
void DrawOptions(std::uint64_t seed, const Feature& feature, Scenario* s) {
  Kv(*s).replication.model = swarm::DrawModel(seed, feature);
  swarm::DrawReplication(seed, &Kv(*s).replication);
  swarm::DrawRun(seed, &s->run);
  swarm::DrawCluster(seed, &s->cluster);
  swarm::DrawGroups(seed, /*percent=*/40, &s->cluster);
  swarm::DrawStorage(seed, &Kv(*s).storage);
  swarm::DrawWal(seed, &Kv(*s).wal);
  swarm::DrawWorkload(seed, &s->workload);
  swarm::DrawLevels(seed, &s->workload.levels);
  swarm::DrawNetwork(seed, &s->network);
  swarm::DrawLargeState(seed, &s->workload);
  swarm::DrawDisk(seed, &s->disk);
  swarm::DrawClocks(seed, &s->clocks);
  feature.set_options(seed, s);
}

void KeepRun(const Scenario& base, std::uint64_t seed, RunSpec* run) {
  const Nanos settle = run->settle;
  Keep(base.run, run);
  if (LastPlanned(base) >= run->length) run->length = base.run.length;
  // A drawn design may need more time to settle than the file allows for.
  run->settle = std::max(run->settle, settle);
  if (base.run.core == CoreRule::kAll) run->core = swarm::DrawCore(seed);
}

// Restores the parts that the draws of faults may change, too.
void KeepOptions(const Scenario& base, const SwarmOptions& options,
                 Scenario* s) {
  KeepReplication(Kv(base).replication, options, &Kv(*s).replication);
  KeepStorage(Kv(base).storage, &Kv(*s).storage);
  Keep(Kv(base).wal, &Kv(*s).wal, settings::DefaultWal());
  Keep(Kv(base.cluster).sessions, &Kv(s->cluster).sessions,
       KvCluster{}.sessions);
  Keep(base.network, &s->network);
  KeepWorkload(base.workload, &s->workload);
}

// A feature may have planned for a longer run than the user allows.
void CutToLength(Scenario* s) {
  const Nanos length = s->run.length;
  std::erase_if(s->faults.timeline, [length](const FaultSpec& fault) {
    return fault.trigger.at >= length;
  });
  swarm::DropDependents(&s->faults.timeline);
  std::erase_if(s->workload.changes, [length](const LoadChange& change) {
    return change.at >= length;
  });
  for (FaultSpec& fault : s->faults.timeline) {
    if (fault.trigger.from >= length) fault.trigger.from = length / 2;
  }
  auto& random = s->faults.random;
  if (random && random->until > length) random->until.reset();
  if (s->workload.index_at >= length) s->workload.index_at = length / 2;
}

}  // namespace

Scenario DrawSwarm(const Scenario& base, std::uint64_t seed,
                   const SwarmOptions& options) {
  const Feature& feature = options.feature != nullptr
                               ? *options.feature
                               : DrawFeature(seed, ChosenModel(base, options));
  Scenario s = base;
  s.seed = seed;
  // The expectations in the base file apply only to its own design. The drawn
  // design is checked against its own guarantees.
  s.expect = {};
  // The nemesis may cause more faults than the design survives.
  s.expect.survives = false;
  if (s.name.empty()) s.name = absl::StrCat("swarm ", seed);
  s.tags.emplace_back(feature.name);
  DrawOptions(seed, feature, &s);
  KeepRun(base, seed, &s.run);
  KeepCluster(base.cluster, &s.cluster);
  KeepWorkload(base.workload, &s.workload);
  swarm::FitLargeState(&s);
  swarm::FitHardDisk(&s);
  KeepOptions(base, options, &s);
  // Links name clients, for example to place them in regions.
  if (!base.network.links.empty()) s.workload.clients = base.workload.clients;
  Keep(base.disk, &s.disk);
  Keep(base.clocks, &s.clocks);
  const auto adjust = [&] {
    if (options.adjust) options.adjust(&s);
  };
  // Faults depend on the nodes and groups, so these must be final.
  adjust();
  swarm::FitGroups(&s);
  if (base.cluster == ClusterSpec{}) swarm::LeaveRoom(&s.cluster);
  adjust();
  swarm::FitGroups(&s);
  const bool draws_faults = base.faults == FaultsSpec{};
  swarm::FaultOrigins origins;
  if (draws_faults) {
    const Nanos length = s.run.length;
    origins = swarm::DrawFaults(seed, options, feature, &s);
    const bool planned = base.run != RunSpec{} || LastPlanned(base) > 0;
    if (planned) s.run.length = length;
    KeepOptions(base, options, &s);
  }
  swarm::FitLoad(&s);
  KeepWorkload(base.workload, &s.workload);
  adjust();
  if (draws_faults) CutToLength(&s);
  swarm::Reconcile(options, origins, &s);
  return s;
}

}  // namespace wringer::sim

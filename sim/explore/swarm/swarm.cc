#include "sim/explore/swarm/swarm.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/explore/swarm/draws.h"

namespace wringer::sim {
namespace {

// Restores the values from the base scenario for settings that it sets
// explicitly, and for groups that must not be drawn.
class Restorer {
 public:
  Restorer(const Scenario& base, const SwarmOptions& options)
      : base_(base), options_(options) {}

  // Keeps a part of the base if its group is not drawn, or if the part differs
  // from `unset`, its default value.
  template <typename Part>
  void Keep(SwarmGroup group, const Part& base, Part* drawn,
            const Part& unset = Part{}) const {
    if (Without(group) || !(base == unset)) *drawn = base;
  }

  void KeepWal(WalOptions* drawn) const {
    Keep(SwarmGroup::kWal, base_.wal, drawn, settings::DefaultWal());
  }

  // The balancer is drawn even if the base sets other cluster options.
  void KeepCluster(ClusterSpec* drawn) const {
    const shard::BalancerOptions balancer = drawn->balancer;
    Keep(SwarmGroup::kCluster, base_.cluster, drawn);
    const bool stated = !(base_.cluster.balancer == shard::BalancerOptions{});
    if (!stated && !Without(SwarmGroup::kCluster)) drawn->balancer = balancer;
  }

  void KeepWorkload(WorkloadSpec* drawn) const {
    const LevelsSpec levels = drawn->levels;
    WorkloadSpec stated = base_.workload;
    stated.levels = LevelsSpec{};
    Keep(SwarmGroup::kWorkload, stated, drawn);
    drawn->levels = levels;
    Keep(SwarmGroup::kLevels, base_.workload.levels, &drawn->levels);
  }

  // An engine chosen by the base is used with drawn thresholds, unless the
  // base sets them, too.
  void KeepStorage(StorageSpec* drawn) const {
    const StorageSpec& base = base_.storage;
    const SwarmGroup group = SwarmGroup::kStorage;
    Keep(group, base.memory, &drawn->memory);
    Keep(group, base.lsm, &drawn->lsm);
    Keep(group, base.btree, &drawn->btree);
    Keep(group, base.sqlite, &drawn->sqlite);
    Keep(group, base.scrub, &drawn->scrub);
    if (Without(group) || !(base == StorageSpec{})) drawn->engine = base.engine;
  }

  void KeepReplication(ReplicationSpec* drawn) const {
    const ReplicationSpec& base = base_.replication;
    const SwarmGroup group = SwarmGroup::kReplication;
    Keep(group, base.primary_backup, &drawn->primary_backup);
    Keep(group, base.raft, &drawn->raft);
    Keep(group, base.quorum, &drawn->quorum);
    Keep(group, base.detector, &drawn->detector);
    Keep(group, base.keep_log, &drawn->keep_log);
    const bool stated = !(base == ReplicationSpec{});
    if (stated || Without(SwarmGroup::kModel)) drawn->model = base.model;
    if (options_.model) drawn->model = *options_.model;
  }

  bool Without(SwarmGroup group) const {
    return options_.without.contains(group);
  }

 private:
  const Scenario& base_;
  const SwarmOptions& options_;
};

// Removes the faults of families that are left out. The other faults stay the
// same.
void DropFamilies(const Restorer& restorer, FaultsSpec* faults) {
  RandomFaultsSpec& random = *faults->random;
  if (restorer.Without(SwarmGroup::kProcessFaults)) {
    random.crash.weight = 0;
    random.power_loss.weight = 0;
    random.os_crash.weight = 0;
    random.pause.weight = 0;
  }
  if (restorer.Without(SwarmGroup::kNetworkFaults)) {
    random.partition.weight = 0;
    random.link.weight = 0;
  }
  if (restorer.Without(SwarmGroup::kClockFaults)) {
    random.clock_step.weight = 0;
    random.clock_drift.weight = 0;
    random.clock_freeze.weight = 0;
  }
  if (restorer.Without(SwarmGroup::kDiskFaults)) {
    random.slow_disk.weight = 0;
    random.io_error.weight = 0;
    random.io_hang.weight = 0;
    random.disk_full.weight = 0;
  }
  if (restorer.Without(SwarmGroup::kDamage)) {
    random.lost_write.weight = 0;
    random.ignored_sync.weight = 0;
    random.old_disk.weight = 0;
  }
  std::erase_if(faults->timeline, [&](const FaultSpec& fault) {
    return restorer.Without(swarm::GroupOf(fault));
  });
}

}  // namespace

Scenario DrawSwarm(const Scenario& base, std::uint64_t seed,
                   const SwarmOptions& options) {
  const Restorer restorer(base, options);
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
  restorer.KeepReplication(&s.replication);
  swarm::DrawRun(seed, &s.run);
  s.run.limits = base.run.limits;
  const CoreRule core = swarm::DrawCore(seed);
  const Nanos settle = s.run.settle;
  restorer.Keep(SwarmGroup::kRun, base.run, &s.run);
  // A drawn design may need more time to settle than the file allows for.
  s.run.settle = std::max(s.run.settle, settle);
  if (base.run.core == CoreRule::kAll && !restorer.Without(SwarmGroup::kCore)) {
    s.run.core = core;
  }
  swarm::DrawCluster(seed, &s.cluster);
  swarm::DrawGroups(seed, &s.cluster);
  restorer.KeepCluster(&s.cluster);
  swarm::DrawStorage(seed, &s.storage);
  restorer.KeepStorage(&s.storage);
  swarm::DrawWal(seed, &s.wal);
  restorer.KeepWal(&s.wal);
  swarm::DrawWorkload(seed, &s.workload);
  swarm::DrawLevels(seed, &s.workload.levels);
  restorer.KeepWorkload(&s.workload);
  swarm::DrawNetwork(seed, &s.network);
  restorer.Keep(SwarmGroup::kNetwork, base.network, &s.network);
  swarm::DrawLargeState(seed, &s.workload);
  restorer.KeepWorkload(&s.workload);
  swarm::DrawDisk(seed, &s.disk);
  restorer.Keep(SwarmGroup::kDisk, base.disk, &s.disk);
  swarm::FitLargeState(&s);
  restorer.KeepReplication(&s.replication);
  restorer.KeepStorage(&s.storage);
  restorer.Keep(SwarmGroup::kNetwork, base.network, &s.network);
  restorer.Keep(SwarmGroup::kDisk, base.disk, &s.disk);
  swarm::DrawClocks(seed, &s.clocks);
  restorer.Keep(SwarmGroup::kClocks, base.clocks, &s.clocks);
  // Faults depend on the nodes and groups, so these must be final.
  if (options.adjust) options.adjust(&s);
  swarm::FitGroups(&s);
  if (base.cluster == ClusterSpec{}) swarm::LeaveRoom(&s.cluster);
  if (options.adjust) options.adjust(&s);
  swarm::FitGroups(&s);
  if (base.faults == FaultsSpec{}) {
    swarm::DrawFaults(seed, options, &s);
    // DrawFaults may change options too, so restore those of the base again.
    restorer.KeepReplication(&s.replication);
    restorer.KeepStorage(&s.storage);
    restorer.KeepWal(&s.wal);
    restorer.Keep(SwarmGroup::kNetwork, base.network, &s.network);
    restorer.KeepWorkload(&s.workload);
    DropFamilies(restorer, &s.faults);
  }
  if (options.adjust) options.adjust(&s);
  swarm::Reconcile(options, &s);
  return s;
}

}  // namespace wringer::sim

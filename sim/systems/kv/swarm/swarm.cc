#include "sim/systems/kv/swarm/swarm.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim {
namespace {

// The latest time at which the scenario begins a fault or changes its load.
Nanos LastPlannedEventTime(const Scenario& s) {
  Nanos last = s.workload.index_at;
  if (s.faults.random) last = std::max(last, s.faults.random->from);
  for (const FaultSpec& fault : s.faults.timeline) {
    const Nanos repeats = fault.times.value_or(1) - 1;
    last = std::max(last, fault.trigger.at + repeats * fault.every.value_or(0));
  }
  for (const LoadChange& change : s.workload.changes) {
    last = std::max(last, change.at);
  }
  return last;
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
  swarm::DrawEdgeCases(seed, &s->workload);
  swarm::DrawDisk(seed, &s->disk);
  swarm::DrawClocks(seed, &s->clocks);
  feature.set_options(seed, s);
}

// A feature may have planned for a longer run than the user allows.
void TruncateToRunLength(Scenario* s) {
  const Nanos length = s->run.length;
  std::erase_if(s->faults.timeline, [length](const FaultSpec& fault) {
    return fault.trigger.at >= length;
  });
  swarm::DropOrphanedFaults(&s->faults.timeline);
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

// One attempt to draw a scenario around the fixed keys.
class ScenarioDraft {
 public:
  ScenarioDraft(const FixedKeys& fixed, std::uint64_t seed,
                const SwarmOptions& options)
      : fixed_(fixed),
        base_(fixed.base()),
        seed_(seed),
        options_(options),
        feature_was_chosen_(options.feature != nullptr) {
    if (fixed.Has("replication.model")) {
      options_.model = Kv(base_).replication.model;
    }
    if (options_.feature == nullptr) {
      options_.feature = &DrawFeature(seed, options_.model);
    }
  }

  GeneratedScenario Draw() && {
    DrawSettings();
    CheckFeature();
    Fit(swarm::FitLargeState);
    Fit(swarm::FitHardDisk);
    // Faults depend on the nodes and groups, so these must be final.
    Fit(swarm::FitGroups);
    Fit([](Scenario* s) { swarm::EnsureSpareNode(&s->cluster); });
    Fit(swarm::FitGroups);
    if (!base_.faults.random) {
      origins_ = swarm::DrawFaults(seed_, options_, *options_.feature, &s_);
      KeepFixedKeys();
      if (!feature_was_chosen_) swarm::MaybeStageChallenge(seed_, &s_);
    }
    KeepFixedKeys();
    Fit(swarm::FitLoad);
    const std::size_t planned = s_.faults.timeline.size();
    TruncateToRunLength(&s_);
    if (NeedsItsFaults() && s_.faults.timeline.size() < planned)
      Conflict("run.length");
    Reconcile();
    // A store that is not synced can become unusable in a power loss. Its
    // writes are then lost, although no read shows that.
    if (base_.expect.lost_acks && !SyncsItsStore(Kv(s_).storage))
      s_.expect.survives = base_.expect.survives;
    return {std::move(s_), std::move(conflict_)};
  }

 private:
  void DrawSettings() {
    s_.seed = seed_;
    s_.faults = {};
    s_.expect.survives &= base_.source.IsWritten("expect.survives");
    s_.expect.recovers_under_load &=
        base_.source.IsWritten("expect.recovers_under_load");
    if (s_.name.empty()) s_.name = absl::StrCat("swarm ", seed_);
    s_.tags.emplace_back(options_.feature->name);
    DrawOptions(seed_, *options_.feature, &s_);
    s_.run.core = swarm::DrawCore(seed_);
    KeepFixedKeys();
  }

  void KeepFixedKeys() {
    if (options_.model) Kv(s_).replication.model = *options_.model;
    if (LastPlannedEventTime(base_) >= s_.run.length)
      s_.run.length = base_.run.length;
    fixed_.Restore(&s_);
  }

  bool NeedsItsFaults() const {
    return feature_was_chosen_ && !fixed_.empty() &&
           options_.feature->stage_faults != nullptr;
  }

  // A feature needs the design that it sets, and its situation needs three
  // nodes. One that the user has chosen also needs its workload and its faults.
  void CheckFeature() {
    if (fixed_.empty()) return;
    const Feature& feature = *options_.feature;
    if (!feature.is_supported_by(DesignOf(s_).facts()))
      Conflict("replication.model");
    if (feature.stage_faults != nullptr && s_.cluster.nodes < 3 &&
        fixed_.Has("cluster.nodes")) {
      Conflict("cluster.nodes");
    }
    if (NeedsItsFaults() && base_.faults.random) Conflict("faults.random");
    Scenario wanted = s_;
    feature.set_options(seed_, &wanted);
    for (const std::string& path : fixed_.Restore(&wanted)) {
      const System& system = SystemOf(s_);
      if ((feature_was_chosen_ || !system.IsEnvironmentSetting(path)) &&
          !system.IsUnusedSetting(s_, path)) {
        Conflict(path);
      }
    }
  }

  // The written faults take part, but only generated ones give way.
  void Reconcile() {
    Fit([this](Scenario* s) { swarm::FitDesign(options_, s); });
    std::vector<FaultSpec>& timeline = s_.faults.timeline;
    const std::vector<FaultSpec>& written = base_.faults.timeline;
    origins_.NoteWritten(written);
    const auto is_written = [this](const FaultSpec& fault) {
      return origins_.OriginOf(fault) == swarm::FaultOrigin::kUserScenario;
    };
    std::erase_if(timeline, is_written);  // generated ones with the same id
    timeline.insert(timeline.begin(), written.begin(), written.end());
    if (base_.faults.random) s_.faults.random = base_.faults.random;
    Fit([this](Scenario* s) {
      swarm::ReconcileFaults(options_, fixed_, origins_, s);
    });
    std::erase_if(timeline, is_written);
    if (base_.faults.random) s_.faults.random.reset();
  }

  void Fit(absl::FunctionRef<void(Scenario*)> fit) {
    Conflict(fixed_.AdjustUnfixedKeys(fit, &s_));
  }

  void Conflict(const std::string& path) {
    if (conflict_.empty()) conflict_ = path;
  }

  const FixedKeys& fixed_;
  const Scenario& base_;
  const std::uint64_t seed_;
  SwarmOptions options_;
  const bool feature_was_chosen_;  // by the user
  Scenario s_ = base_;
  swarm::FaultOrigins origins_;
  std::string conflict_;
};

}  // namespace

GeneratedScenario DrawSwarm(const FixedKeys& fixed, std::uint64_t seed,
                            const SwarmOptions& options) {
  return ScenarioDraft(fixed, seed, options).Draw();
}

Scenario DrawSwarm(std::uint64_t seed, const SwarmOptions& options) {
  const Scenario defaults;
  return DrawSwarm(FixedKeys(&defaults), seed, options).scenario;
}

}  // namespace wringer::sim

#include "sim/systems/kv/swarm/swarm.h"

#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/harness/run.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/random_kinds.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/design/expectation.h"
#include "sim/systems/kv/run/settling.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/features.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kDraws = 1'000;

Scenario DrawnScenario(std::uint64_t seed) { return DrawSwarm(seed); }

// The run that `wringer fuzz` without a file generates for these values of
// --set.
Scenario DrawnWith(const std::vector<std::string>& settings,
                   std::uint64_t seed) {
  const ParseResult base = LoadSwarm("", settings);
  WR_CHECK_MSG(base.ok(), Render(base.diagnostics));
  const ParseResult run =
      GenerateRun(*base.scenario, seed, {.makes_probe_runs = false});
  WR_CHECK_MSG(run.ok(), Render(run.diagnostics));
  return *run.scenario;
}

TEST(Swarm, SameSeedGeneratesTheSameScenario) {
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    EXPECT_EQ(DrawnScenario(seed), DrawnScenario(seed));
  }
}

TEST(Swarm, EveryGeneratedScenarioPassesValidation) {
  for (const bool beyond : {false, true}) {
    SwarmOptions options;
    options.beyond_tolerance = beyond;
    for (std::uint64_t seed = 1; seed <= 2 * kDraws; ++seed) {
      const Scenario drawn = DrawSwarm(seed, options);
      const ParseResult parsed = ParseScenario(DumpScenario(drawn), "drawn");
      ASSERT_TRUE(parsed.ok())
          << seed << "\n"
          << DumpScenario(drawn)
          << (parsed.diagnostics.empty() ? "" : parsed.diagnostics[0].message);
      ASSERT_EQ(*parsed.scenario, drawn) << seed;
    }
  }
}

// With fewer sessions, the clients evict each other so often that a correct
// cluster serves hardly any write.
TEST(Swarm, SessionLimitExceedsHalfTheNumberOfClients) {
  int scarce = 0;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    const Scenario drawn = DrawnScenario(seed);
    EXPECT_GT(2 * Kv(drawn.cluster).sessions, drawn.workload.clients) << seed;
    scarce += Kv(drawn.cluster).sessions < drawn.workload.clients;
  }
  EXPECT_GT(scarce, 0) << "no scenario evicts sessions";
}

// The drawn commands may name other groups, and not every drawn design can have
// several.
TEST(Swarm, GeneratedScenariosAreValidWithAnOverriddenSetting) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const Scenario drawn = DrawnWith({"cluster.groups=2"}, seed);
    const ParseResult parsed = ParseScenario(DumpScenario(drawn), "drawn");
    ASSERT_TRUE(parsed.ok()) << seed << parsed.diagnostics.back().message;
    EXPECT_EQ(Kv(drawn.cluster).groups, 2u) << seed;
    EXPECT_TRUE(SyncsBeforeAck(Kv(drawn).wal)) << seed;
  }
}

TEST(Swarm, OverridingOneSettingLeavesOtherSettingsUnchanged) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Scenario all = DrawnWith({"disk.capacity=8GiB"}, seed);
    all.disk.page_cache = 7 * kMiB;
    ASSERT_EQ(DrawnWith({"disk.capacity=8GiB", "disk.page_cache=7MiB"}, seed),
              all)
        << seed;
  }
}

TEST(Swarm, NeverGeneratesDirectIoOnAHardDisk) {
  std::set<DiskDevice> direct;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    const Scenario s = DrawnScenario(seed);
    if (Kv(s).storage.lsm.direct_io || Kv(s).storage.btree.direct_io) {
      direct.insert(s.disk.device);
    }
  }
  EXPECT_FALSE(direct.contains(DiskDevice::kHdd7200));
  EXPECT_TRUE(direct.contains(DiskDevice::kCloudVolume));
}

TEST(Swarm, ExplicitDirectIoExcludesHardDisks) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Scenario s =
        DrawnWith({"storage.engine=lsm", "storage.lsm.direct_io=true"}, seed);
    EXPECT_TRUE(Kv(s).storage.lsm.direct_io) << seed;
    EXPECT_NE(s.disk.device, DiskDevice::kHdd7200) << seed;
  }
}

TEST(Swarm, GeneratedClockDriftIsSafeForConfiguredLeaseReads) {
  const ParseResult base = ParseScenario(
      "name = 'x'\nreplication.model = 'raft'\nworkload.levels.read = 'lease'",
      "base");
  int drifting = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Scenario s =
        *GenerateRun(*base.scenario, seed, {.makes_probe_runs = false})
             .scenario;
    EXPECT_EQ(AllowedViolations(s, {FaultKind::kClockDrift}) & kLin, 0) << seed;
    drifting += s.clocks.drift.high > 0;
  }
  EXPECT_GT(drifting, 50);
}

TEST(Swarm, GeneratesDiskWipesForEveryReplicatedModel) {
  std::set<ReplicationModel> models;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    const Scenario drawn = DrawnScenario(seed);
    for (const FaultSpec& fault : drawn.faults.timeline) {
      if (fault.kind != FaultKind::kWipe) continue;
      models.insert(Kv(drawn).replication.model);
    }
  }
  EXPECT_EQ(models,
            (std::set{ReplicationModel::kPrimaryBackup, ReplicationModel::kRaft,
                      ReplicationModel::kQuorum}));
}

TEST(Swarm, GeneratesEveryKindOfFaultTrigger) {
  std::set<FaultTrigger::Kind> kinds;
  std::set<FaultEvent> events;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    for (const FaultSpec& fault : DrawnScenario(seed).faults.timeline) {
      kinds.insert(fault.trigger.kind);
      events.insert(fault.trigger.event);
    }
  }
  using Kind = FaultTrigger::Kind;
  EXPECT_EQ(kinds, (std::set{Kind::kAt, Kind::kMark, Kind::kEvent, Kind::kFault,
                             Kind::kFaultEnd, Kind::kCall}));
  EXPECT_EQ(events,
            (std::set{FaultEvent::kWriteAcked, FaultEvent::kLeaderChanged,
                      FaultEvent::kDiskWrite, FaultEvent::kDiskSync,
                      FaultEvent::kShardFrozen, FaultEvent::kShardGranted}));
}

TEST(Swarm, GeneratesFaultsThatTargetANewlyElectedLeader) {
  const Target leader = Target::Of(Role::kLeader);
  int aimed = 0;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    for (const FaultSpec& fault : DrawnScenario(seed).faults.timeline) {
      aimed +=
          fault.trigger.node == leader && fault.nodes == std::vector{leader};
    }
  }
  EXPECT_GT(aimed, 0);
}

// Without syncs nothing tells damage from a torn tail.
TEST(Swarm, GeneratesDiskCorruptionOnlyIfTheWalIsSynced) {
  std::size_t rot = 0;
  std::size_t unreadable = 0;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    const Scenario drawn = DrawnScenario(seed);
    for (const FaultSpec& fault : drawn.faults.timeline) {
      rot += fault.kind == FaultKind::kBitRot;
      unreadable += fault.kind == FaultKind::kBadSector;
      if (fault.kind != FaultKind::kBitRot &&
          fault.kind != FaultKind::kBadSector) {
        continue;
      }
      EXPECT_TRUE(Kv(drawn).wal.sync == SyncPolicy::kEvery ||
                  Kv(drawn).wal.sync == SyncPolicy::kGroup)
          << seed;
    }
  }
  EXPECT_GT(rot, 0u);
  EXPECT_GT(unreadable, 0u);
}

TEST(Swarm, NeverCombinesWalBitRotWithClockFreezesOrIoErrors) {
  std::size_t rotten = 0;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    const Scenario drawn = DrawnScenario(seed);
    bool rots = false;
    bool freezes = drawn.faults.random.has_value() &&
                   drawn.faults.random->clock_freeze.weight +
                           drawn.faults.random->io_error.weight >
                       0;
    for (const FaultSpec& fault : drawn.faults.timeline) {
      freezes |= fault.kind == FaultKind::kClockFreeze ||
                 fault.kind == FaultKind::kIoError;
      rots |=
          fault.kind == FaultKind::kBitRot && fault.files == FileClass::kWal;
    }
    rotten += rots;
    ASSERT_FALSE(rots && freezes) << seed;
  }
  EXPECT_GT(rotten, 0u);
}

TEST(Swarm, LostWriteFaultsAreOptInAndFollowedByPowerLoss) {
  SwarmOptions options;
  options.beyond_tolerance = true;
  std::size_t lost = 0;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    Nanos end = 0;
    Nanos unplugged = 0;
    const Scenario drawn = DrawSwarm(seed, options);
    for (const FaultSpec& fault : drawn.faults.timeline) {
      const bool loses = fault.kind == FaultKind::kLostWrite;
      if (loses) end = fault.trigger.at + fault.duration->high;
      if (fault.id == "swarm-unplugged") unplugged = fault.trigger.at;
    }
    if (end == 0) continue;
    ++lost;
    EXPECT_GT(unplugged, end) << seed;
    for (const FaultSpec& fault : DrawnScenario(seed).faults.timeline) {
      EXPECT_NE(fault.kind, FaultKind::kLostWrite) << seed;
    }
  }
  EXPECT_GT(lost, kDraws / 50);
}

TEST(Swarm, UserFaultsAndLinksStayValidInEveryGeneratedScenario) {
  for (
      const Slice tables : {
          R"(faults.timeline = [
             { id = "third", at = "1s", do = "crash", node = "n3" },
             { id = "h", at = "2s", do = "heal", faults = ["third"] }])",
          R"(faults.timeline = [
             { id = "a", at = "1s", do = "link", between = ["c8", "n3"], hold = true },
             { id = "b", at = "8s", do = "partition", from = "n1", to = "n3" }])",
          R"(faults.timeline = [
             { id = "a", at = "1s", do = "link", from = "c7", to = "c8", hold = true },
             { id = "b", at = "2s", do = "partition", isolate = "leader" }])",
          R"(network.links = [{ from = ["n1", "n2"], to = ["n1", "n3"], loss = "1%" }])",
          R"(network.regions = "three-continents")",
          R"(cluster.zones = { east = ["n1"], west = ["n3"] }
           network.links = [{ between = ["zone:east", "zone:west"], loss = "1%" }])",
          R"(network.links = [{ between = ["n1", "n3"], loss = "1%" }])",
      }) {
    const ParseResult base =
        ParseScenario(absl::StrCat("name = 'base'\nfuzz.vary = ['cluster', "
                                   "'replication', 'workload']\n",
                                   tables),
                      "base");
    ASSERT_TRUE(base.ok()) << Render(base.diagnostics);
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      const ParseResult run =
          GenerateRun(*base.scenario, seed, {.makes_probe_runs = false});
      ASSERT_TRUE(run.ok()) << tables << seed << Render(run.diagnostics);
      const Scenario& drawn = *run.scenario;
      const ParseResult parsed = ParseScenario(DumpScenario(drawn), "drawn");
      ASSERT_TRUE(parsed.ok()) << seed << Render(parsed.diagnostics);
      const std::vector<FaultSpec>& written = base.scenario->faults.timeline;
      EXPECT_TRUE(std::equal(written.begin(), written.end(),
                             drawn.faults.timeline.begin()));
    }
  }
}

TEST(Swarm, SchedulesFaultsBeforeTheEndOfAShortRun) {
  for (const Nanos length : {50 * kMillisecond, 200 * kMillisecond}) {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      const Scenario drawn =
          DrawnWith({absl::StrCat("run.length=", length, "ns")}, seed);
      for (const FaultSpec& fault : drawn.faults.timeline) {
        if (fault.trigger.kind != FaultTrigger::Kind::kAt) continue;
        EXPECT_GE(fault.trigger.at, 0) << seed << " " << fault.id;
        EXPECT_LT(fault.trigger.at, length) << seed << " " << fault.id;
      }
    }
  }
}

bool HasDeadlyKind(Scenario s) {
  if (!s.faults.random) return false;
  for (const auto& [kind, fault] : RandomKindsOf(&*s.faults.random)) {
    if (fault->weight > 0 && (AllowedViolations(s, {kind}) & kConv) != 0)
      return true;
  }
  return false;
}

TEST(Swarm, FaultsThatTheDesignCannotTolerateAreOptIn) {
  SwarmOptions options;
  options.beyond_tolerance = true;
  bool beyond_has_one = false;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    EXPECT_FALSE(HasDeadlyKind(DrawnScenario(seed))) << seed;
    beyond_has_one |= HasDeadlyKind(DrawSwarm(seed, options));
  }
  EXPECT_TRUE(beyond_has_one);
}

// The kinds of faults in the first runs that are generated from a file.
std::set<FaultKind> KindsGeneratedFrom(const Scenario& base,
                                       std::uint64_t seeds) {
  std::set<FaultKind> kinds;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const ParseResult run =
        GenerateRun(base, seed, {.makes_probe_runs = false});
    WR_CHECK_MSG(run.ok(), Render(run.diagnostics));
    for (const FaultSpec& fault : PlanFaults(*run.scenario, seed))
      kinds.insert(fault.kind);
  }
  return kinds;
}

Scenario FileWith(const std::vector<std::string>& settings) {
  const ParseResult file =
      ParseScenario("name = \"test\"\n", "test.toml", {.settings = settings});
  WR_CHECK_MSG(file.ok(), Render(file.diagnostics));
  return *file.scenario;
}

TEST(Swarm, DefaultKindHasAReasonExactlyIfNoSeedGeneratesIt) {
  const std::vector<std::string> files[] = {
      {"replication.model=raft"},
      {"replication.model=raft", "wal.sync=none"},
      {"replication.model=raft", "wal.sync=none", "expect.lost_acks=0"},
      {"replication.model=quorum", "wal.sync=interval"},
      {"replication.model=quorum", "disk.after_fsync_error=sticky"},
      {"replication.model=single", "fuzz.exclude=[\"pause\"]"},
      {"replication.primary_backup.degrade=shrink"},
      {"replication.primary_backup.degrade=block"},
      {"faults.random.crash.weight=1", "faults.random.gap=100ms"}};
  for (const std::vector<std::string>& settings : files) {
    const Scenario base = FileWith(settings);
    const std::set<FaultKind> generated = KindsGeneratedFrom(base, 150);
    for (const auto& [kind, reason] : KindsOfGeneratedRuns(base).kinds) {
      EXPECT_NE(generated.contains(kind), reason.has_value())
          << InfoOf(kind).name << " with " << absl::StrJoin(settings, " ");
    }
  }
}

TEST(Swarm, WrittenGuaranteeAddsTheFaultsThatThreatenIt) {
  const auto has_power_loss = [](const std::string& model,
                                 const std::string& key) {
    const Scenario base = FileWith(
        {"replication.model=" + model, "wal.sync=none", "expect." + key});
    return KindsGeneratedFrom(base, 10).contains(FaultKind::kPowerLoss);
  };
  for (const char* model : {"raft", "quorum"}) {
    for (const char* key :
         {"lost_acks=0", "lost_acks=5", "consistency=linearizable",
          "consistency=regular", "consistency=eventual", "staleness=1s",
          "sessions=[\"read-your-writes\"]", "survives=true"}) {
      EXPECT_TRUE(has_power_loss(model, key)) << model << " " << key;
    }
    for (const char* key :
         {"consistency=none", "survives=false", "write_outage=1s"}) {
      EXPECT_FALSE(has_power_loss(model, key)) << model << " " << key;
    }
  }
}

TEST(Swarm, DriftExceedsAFixedLeaseBoundOnlyForAWrittenGuarantee) {
  const auto exceeds = [](const std::string& expectation) {
    const Scenario base =
        FileWith({"replication.model=raft", "workload.levels.read=lease",
                  "replication.raft.drift_bound=10ppm", expectation});
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
      const ParseResult run =
          GenerateRun(base, seed, {.makes_probe_runs = false});
      if ((AllowedViolations(*run.scenario, {FaultKind::kClockDrift}) & kLin) !=
          0) {
        return true;
      }
    }
    return false;
  };
  EXPECT_FALSE(exceeds("expect.lost_acks=0"));
  EXPECT_TRUE(exceeds("expect.consistency=linearizable"));
}

// Counts the final scenarios, because fitting may take a feature away again.
TEST(Swarm, EveryFeatureAppearsInAtLeastOnePercentOfRuns) {
  std::map<std::string, std::uint64_t> runs;
  for (std::uint64_t seed = 1; seed <= kDraws; ++seed) {
    const Scenario s = DrawnScenario(seed);
    const WorkloadSpec& load = s.workload;
    const bool transactions = load.mix.has_transactions();
    ++runs[s.tags.back()];
    runs["merges of sets"] +=
        load.mix.merge > 0 &&
        Kv(s).replication.quorum.versions == VersionScheme::kMergeCrdts;
    runs["transactions over groups"] +=
        transactions && Kv(s.cluster).groups > 1;
    runs["transactions on snapshots"] +=
        transactions && load.levels.isolation == txn::Isolation::kSnapshot;
    runs["values that expire"] += load.ttl > 0;
    runs["edge cases with scans"] += load.edge_cases && load.mix.scan > 0;
    runs["large values"] += load.max_value_size > 0u;
    runs["an index in many steps"] +=
        load.index_at > 0 && load.keys.count > 500;
  }
  for (const Feature& feature : AllFeatures()) {
    EXPECT_TRUE(runs.contains(std::string(feature.name))) << feature.name;
  }
  for (const auto& [name, count] : runs) EXPECT_GE(count, kDraws / 100) << name;
}

TEST(Swarm, EveryFeatureIsValidWithEveryReplicationModel) {
  for (const Feature& feature : AllFeatures()) {
    for (const ReplicationModel model : AllModels()) {
      SwarmOptions options;
      options.model = model;
      options.feature = &feature;
      for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        const Scenario drawn = DrawSwarm(seed, options);
        const ParseResult parsed = ParseScenario(DumpScenario(drawn), "drawn");
        ASSERT_TRUE(parsed.ok()) << feature.name << Render(parsed.diagnostics);
      }
    }
  }
}

TEST(Swarm, ALongFaultOutlastsTheRecoveryTime) {
  SwarmOptions options;
  options.feature = FindFeature("long-fault");
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Scenario s = DrawSwarm(seed, options);
    ASSERT_EQ(s.faults.timeline.size(), 1u) << seed;
    const FaultSpec& fault = s.faults.timeline.front();
    EXPECT_GT(fault.duration->low, RecoveryTimeOf(s, /*silent=*/2) + kSecond);
    EXPECT_LT(fault.trigger.at + fault.duration->high, s.run.length);
  }
}

TEST(Swarm, OpenLoopRateStaysWithinHardDiskCapacity) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Scenario s =
        DrawnWith({"disk.device=hdd-7200", "wal.sync=every"}, seed);
    EXPECT_LT(s.workload.pace.per_second, 60u) << seed;
  }
}

TEST(Swarm, GeneratesEveryReplicationModel) {
  std::set<ReplicationModel> models;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    models.insert(Kv(DrawnScenario(seed)).replication.model);
  }
  EXPECT_EQ(models.size(), 4u);
}

// Written out, with every fault the nemesis drew, it is the same run.
TEST(Swarm, DumpedScenarioReplaysWithTheSameDigest) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Scenario drawn = DrawnScenario(seed);
    RunOptions options;
    options.seed = seed;
    const auto straight = sim::Run(drawn, options);
    ASSERT_TRUE(straight.ok());
    drawn.faults.timeline = PlanFaults(drawn, seed);
    drawn.faults.random.reset();
    const ParseResult parsed = ParseScenario(DumpScenario(drawn), "dumped");
    ASSERT_TRUE(parsed.ok()) << seed;
    const auto dumped = sim::Run(*parsed.scenario, options);
    ASSERT_TRUE(dumped.ok());
    EXPECT_EQ(straight->digest, dumped->digest) << seed;
  }
}

}  // namespace
}  // namespace wringer::sim

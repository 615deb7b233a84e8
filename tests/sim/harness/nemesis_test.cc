// Properties of the faults that are generated for a black box. They need no
// guests. tests/sim/systems/library/probes_test.cc runs such faults.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "gtest/gtest.h"
#include "sim/harness/nemesis/patterns.h"
#include "sim/harness/nemesis/search.h"
#include "sim/harness/nemesis/sites.h"
#include "sim/world/disk/disk_fault.h"

namespace wringer::sim::swarm {
namespace {

using K = FaultKind;
using Faults = std::vector<FaultSpec>;

constexpr std::uint64_t kFirstSeed = kLastProbe + 1;
constexpr std::uint64_t kSeeds = 400;

Scenario ScenarioOfCluster(std::uint32_t nodes, Nanos length = 10 * kSecond) {
  Scenario scenario;
  scenario.cluster.nodes = nodes;
  scenario.run.length = length;
  return scenario;
}

NemesisFacts ProgramFacts(const Scenario& s) {
  ServiceNodes all;
  for (std::uint32_t i = 1; i <= s.cluster.nodes; ++i)
    all.nodes.push_back(NodeId(i));
  return {.has_leader = true,
          .has_failover = true,
          .has_guests = true,
          .has_connections = true,
          .services = {all},
          .handles_io_errors = true,
          .long_fault_duration = 12 * kSecond};
}

std::vector<Site> UsualSites() {
  return {{"", "fsync", "wal", 10'000, 2},
          {"", "log", "[wringer] \"tidy\" begins", 8, 0},
          {"", "log", "sending snapshot", 8, 0},
          {"", "mkdir", "db", 0, 1},
          {"", "read", "wal", 50, 50},
          {"", "rename", "meta.tmp", 100, 0},
          {"", "write", "socket on 80", 10'000, 1}};
}

// A system, and the faults that its seeds get.
struct Subject {
  explicit Subject(std::uint32_t nodes, Nanos length = 10 * kSecond)
      : scenario(ScenarioOfCluster(nodes, length)),
        facts(ProgramFacts(scenario)) {}

  Faults Of(std::uint64_t seed, Slice feature = "") const {
    return DrawTimeline({seed, scenario, facts, sites, beyond}, feature)
        .value();
  }
  // The faults of many seeds that are no probes.
  Faults OfMany(Slice feature = "") const {
    Faults all;
    for (std::uint64_t seed = kFirstSeed; seed < kFirstSeed + kSeeds; ++seed) {
      for (FaultSpec& fault : Of(seed, feature))
        all.push_back(std::move(fault));
    }
    return all;
  }

  Scenario scenario;
  NemesisFacts facts;
  std::vector<Site> sites = UsualSites();
  bool beyond = false;
};

std::set<K> KindsIn(const Faults& faults) {
  std::set<K> kinds;
  for (const FaultSpec& fault : faults) kinds.insert(fault.kind);
  return kinds;
}

bool IsAtSite(const FaultSpec& fault) { return WatchesProgram(fault.trigger); }

template <typename Predicate>
std::int64_t PercentOf(const Faults& faults, Predicate is) {
  return 100 * std::ranges::count_if(faults, is) / std::ssize(faults);
}

// ---- sites ----

TEST(FaultSites, PathPatternsReplaceNumbersWithWildcards) {
  EXPECT_EQ(PathPatternOf("wal/00a7-0001.log"), "wal/*-*.log");
  EXPECT_EQ(PathPatternOf("db/meta.inf"), "db/meta.inf");
  EXPECT_EQ(PathPatternOf("."), ".");
  EXPECT_EQ(PathPatternOf("7/a/v2"), "*/a/*");
  EXPECT_TRUE(MatchesPattern("wal/9-f3.log", "wal/*-*.log"));
  EXPECT_FALSE(MatchesPattern("wal/9-f3.log.tmp", "wal/*-*.log"));
  EXPECT_FALSE(MatchesPattern("db/meta.inf.tmp", "db/meta.inf"));
  EXPECT_FALSE(MatchesPattern("aba", "ab*ba"));
  EXPECT_TRUE(MatchesPattern("", "*"));
}

std::vector<Site> Merge(const std::vector<std::vector<Site>>& runs) {
  SiteTable table;
  for (const std::vector<Site>& run : runs) table.AddRun(run);
  return table.Merged();
}

TEST(FaultSites, RandomFileNamesMergeIntoOneSitePerSyscall) {
  std::vector<std::vector<Site>> runs;
  for (const char* name : {"tmp-onFymI", "tmp-bxyZgv", "tmp-*"}) {
    runs.push_back({{"", "fsync", name, 1},
                    {"", "rename", name, 1},
                    {"", "log", std::string("created the file ") + name, 1}});
  }
  runs.back().pop_back();
  const std::vector<Site> expected = {{"", "fsync", "tmp-*", 3},
                                      {"", "log", "created the file tmp-", 2},
                                      {"", "rename", "tmp-*", 3}};
  EXPECT_EQ(Merge(runs), expected);
  std::ranges::reverse(runs);
  EXPECT_EQ(Merge(runs), expected);
}

TEST(FaultSites, StableOrUnrelatedFileNamesAreNotMerged) {
  const std::vector<Site> both = {{"", "fsync", "meta.inf", 1},
                                  {"", "fsync", "meta.sum", 1}};
  EXPECT_EQ(Merge({both, both}).size(), 2u);
  EXPECT_EQ(Merge({both}).size(), 2u);
  const auto sites_of = [](const Site& a, const Site& b) {
    return Merge({{a}, {b}}).size();
  };
  EXPECT_EQ(sites_of({"", "fsync", "a.log"}, {"", "fsync", "b.tmp"}), 2u);
  EXPECT_EQ(sites_of({"db", "fsync", "a.log"}, {"api", "fsync", "b.log"}), 2u);
  EXPECT_EQ(
      sites_of({"", "write", "socket to 80"}, {"", "write", "socket to 81"}),
      2u);
}

TEST(FaultSites, IoErrorAffectsOnlyTheTargetedKindOfSyscall) {
  const auto failing = [](const char* call, const char* file) {
    return IoCallsToFailAt({"", call, file}, {{"", "pwrite64", "db/a"}});
  };
  EXPECT_EQ(failing("pwrite64", "db/a"), IoCalls{.write = true});
  EXPECT_EQ(failing("pread64", "db/a"), IoCalls{.read = true});
  EXPECT_EQ(failing("fsync", "db/a"), IoCalls{.sync = true});
  EXPECT_EQ(failing("rename", "db/a"), IoCalls{.names = true});
  EXPECT_EQ(failing("fsync", "db"), IoCalls{.names = true});
  EXPECT_EQ(failing("fsync", "unknown"),
            (IoCalls{.sync = true, .names = true}));
}

// ---- the rule ----

void ExpectWellFormed(const Faults& faults, const Scenario& s) {
  EXPECT_FALSE(faults.empty());
  std::set<std::string> ids;
  for (FaultSpec fault : faults) {
    const FaultTrigger& trigger = fault.trigger;
    EXPECT_LT(trigger.from.value_or(trigger.at), s.run.length) << fault.id;
    EXPECT_TRUE(!WaitsForFault(trigger) || ids.contains(trigger.fault));
    EXPECT_TRUE(ids.insert(fault.id).second) << fault.id;
    EXPECT_EQ(fault.duration.has_value(), !InfoOf(fault.kind).is_instant);
    EXPECT_TRUE(!fault.duration || fault.duration->low > 0);
    EXPECT_TRUE(fault.kind != K::kStall || IsAtSite(fault));
    ForEachTarget(&fault, [&](const Target& target) {
      if (target == Target::Of(Role::kTriggerNode)) {
        EXPECT_NE(trigger.kind, FaultTrigger::Kind::kAt);
      } else if (target.kind == Target::Kind::kNode && !IsClient(target.node)) {
        EXPECT_LE(target.node.value(), s.cluster.nodes);
      }
    });
  }
}

TEST(FaultGenerator, SchedulesAreWellFormedAndDeterministic) {
  for (const std::uint32_t nodes : {1u, 2u, 5u}) {
    for (std::uint64_t seed = 0; seed < 300; ++seed) {
      SCOPED_TRACE(testing::Message() << nodes << " nodes, seed " << seed);
      Subject subject(nodes, seed % 3 == 0 ? 50 * kMillisecond : 10 * kSecond);
      subject.beyond = seed % 2 == 0;
      if (seed % 5 == 0) subject.sites.clear();
      if (seed % 7 == 0) subject.scenario.workload.clients = 0;
      ExpectWellFormed(subject.Of(seed), subject.scenario);
      EXPECT_EQ(subject.Of(seed), subject.Of(seed));
    }
  }
}

TEST(FaultGenerator, FirstSeedsUseOneRestartThenAllFaultsButIoErrors) {
  Subject subject(3);
  subject.sites.clear();
  ASSERT_EQ(subject.Of(1).size(), 1u);
  EXPECT_EQ(subject.Of(1)[0].nodes, std::vector{Target::Of(Role::kAll)});
  EXPECT_EQ(KindsIn(subject.Of(2)), std::set{K::kPowerLoss});
  Faults broad = subject.Of(3);
  for (const FaultSpec& fault : subject.Of(4)) broad.push_back(fault);
  EXPECT_EQ(KindsIn(broad), (std::set{K::kCrash, K::kPowerLoss, K::kPause,
                                      K::kPartition, K::kLink}));
  for (std::uint64_t seed = 1; seed <= kLastProbe; ++seed) {
    EXPECT_EQ(subject.Of(seed, "isolate"), subject.Of(seed));
    EXPECT_LT(LastProbeFor(seed), seed);
  }
}

bool FollowsAnotherFault(const FaultSpec& fault) {
  return !fault.trigger.fault.empty();
}

std::ptrdiff_t CountIndependent(const Faults& faults) {
  return std::ssize(faults) - absl::c_count_if(faults, FollowsAnotherFault);
}

TEST(FaultGenerator, NarrowRunsHaveManyShortFaultsOrAFewLongOnes) {
  const Subject subject(3);
  std::uint64_t dense_runs = 0;
  std::set<std::set<K>> subsets;
  for (std::uint64_t seed = kFirstSeed; seed < kFirstSeed + kSeeds; ++seed) {
    const Faults faults = subject.Of(seed, "narrow");
    const bool is_dense = absl::c_any_of(faults, [](const FaultSpec& fault) {
      return fault.trigger.kind == FaultTrigger::Kind::kLog &&
             fault.kind != K::kStall && fault.trigger.from;
    });
    dense_runs += is_dense;
    EXPECT_GE(faults.size(), is_dense ? 3u * 7 : 4u);
    EXPECT_LE(CountIndependent(faults), 3 * 42 + 2);  // with the two restarts
    subsets.insert(KindsIn(faults));
  }
  EXPECT_GT(dense_runs, kSeeds / 3);
  EXPECT_LT(dense_runs, kSeeds * 3 / 4);
  EXPECT_GT(subsets.size(), 25u);
  EXPECT_TRUE(subsets.contains({K::kPartition, K::kLink})) << "no restart";
}

TEST(FaultGenerator, SomeClusterRunsRestartANodeAfterEachOfItsIoErrors) {
  const Subject subject(3);
  std::uint64_t runs = 0;
  std::set<bool> timed_errors_hit_writes;
  for (std::uint64_t seed = kFirstSeed; seed < kFirstSeed + kSeeds; ++seed) {
    std::set<std::string> errors, followed;
    for (const FaultSpec& fault : subject.Of(seed, "narrow")) {
      if (FollowsAnotherFault(fault)) {
        EXPECT_EQ(fault.kind, K::kCrash);
        followed.insert(fault.trigger.fault);
      }
      if (fault.kind != K::kIoError) continue;
      errors.insert(fault.id);
      if (!IsAtSite(fault)) timed_errors_hit_writes.insert(fault.on.write);
    }
    EXPECT_TRUE(followed.empty() || followed == errors) << seed;
    runs += !followed.empty();
  }
  EXPECT_GT(runs, kSeeds / 6);
  EXPECT_LT(runs, kSeeds / 2);
  EXPECT_EQ(timed_errors_hit_writes.size(), 2u);
}

TEST(FaultGenerator, LongerRunsGetMoreFaultsUpToALimit) {
  const auto count = [](Nanos length) {
    return CountIndependent(Subject(3, length).Of(kFirstSeed, "narrow"));
  };
  EXPECT_GT(count(120 * kSecond), 3 * count(30 * kSecond));
  EXPECT_LE(count(86'400 * kSecond), 1002);
}

TEST(FaultGenerator, GeneratesOnlyFaultKindsThatTheSystemSupports) {
  Subject subject(3);
  const std::set<K> of_any_code = {K::kCrash,     K::kPowerLoss, K::kOsCrash,
                                   K::kPause,     K::kPartition, K::kLink,
                                   K::kClockStep, K::kSlowDisk,  K::kStall};
  std::set<K> expected = of_any_code;
  expected.insert({K::kIoError, K::kShutdown, K::kResetConnections});
  EXPECT_EQ(KindsIn(subject.OfMany("wide")), expected);
  subject.facts = {.services = subject.facts.services,
                   .long_fault_duration = kSecond};
  EXPECT_EQ(KindsIn(subject.OfMany()), of_any_code);
  subject.beyond = true;
  expected = of_any_code;
  expected.insert({K::kWipe, K::kBitRot, K::kDiskFull, K::kIoError, K::kIoHang,
                   K::kClockDrift, K::kClockFreeze});
  EXPECT_EQ(KindsIn(subject.OfMany()), expected);
}

TEST(FaultGenerator, SkipsWipesAndNetworkFaultsOnALoneNode) {
  Subject subject(1);
  subject.beyond = true;
  EXPECT_TRUE(KindsIn(subject.OfMany()).contains(K::kLink));
  subject.scenario.workload.clients = 0;
  for (const K kind : {K::kWipe, K::kLink, K::kPartition})
    EXPECT_FALSE(KindsIn(subject.OfMany()).contains(kind));
}

TEST(FaultGenerator, SingleNodeGetsMoreSyscallTriggersThanACluster) {
  Faults faults = Subject(3).OfMany("narrow");
  std::erase_if(faults, FollowsAnotherFault);
  const std::int64_t cluster = PercentOf(faults, IsAtSite);
  EXPECT_GT(cluster, 45);
  EXPECT_LT(cluster, 55);
  EXPECT_GT(PercentOf(Subject(1).OfMany("single"), IsAtSite), 80);
}

TEST(FaultGenerator, FavorsRareSyscallsMoreInClustersThanOnOneNode) {
  const auto faults_at = [](const Faults& faults, Slice call) {
    return std::ranges::count_if(faults, [call](const FaultSpec& fault) {
      return fault.kind == K::kCrash && fault.trigger.from &&
             fault.trigger.text == call;
    });
  };
  // The square root of the ratio of their visits is 10.
  const Faults cluster = Subject(3).OfMany("narrow");
  EXPECT_GT(faults_at(cluster, "rename"), 6 * faults_at(cluster, "fsync"));
  EXPECT_LT(faults_at(cluster, "rename"), 16 * faults_at(cluster, "fsync"));
  const Faults single = Subject(1).OfMany("single");
  EXPECT_GT(2 * faults_at(single, "fsync"), faults_at(single, "rename"));
}

TEST(FaultGenerator, ChoosesFaultKindsThatSuitEachSyscall) {
  std::map<std::string, std::set<K>> kinds;
  for (const FaultSpec& fault : Subject(1).OfMany("single")) {
    const FaultTrigger& trigger = fault.trigger;
    if (!IsAtSite(fault)) continue;
    kinds[trigger.text].insert(fault.kind);
    EXPECT_TRUE(trigger.text != "mkdir" || MayHitFirstStart(fault));
    if (fault.kind != K::kIoError && fault.kind != K::kStall) continue;
    EXPECT_EQ(trigger.after, 0);
    EXPECT_FALSE(MayHitFirstStart(fault));
    EXPECT_TRUE(fault.kind == K::kStall || fault.path == trigger.file);
  }
  EXPECT_EQ(kinds["read"], std::set{K::kIoError});
  EXPECT_EQ(kinds["mkdir"], (std::set{K::kCrash, K::kPowerLoss}));
  EXPECT_FALSE(kinds["write"].contains(K::kIoError));
  EXPECT_TRUE(kinds["sending snapshot"].contains(K::kStall));
  EXPECT_EQ(kinds["[wringer] \"tidy\" begins"],
            (std::set{K::kCrash, K::kPowerLoss, K::kShutdown}));
}

TEST(FaultGenerator, RestartsSingleNodeLateAndSometimesDuringStartup) {
  const Subject subject(1);
  std::uint64_t first_starts = 0;
  for (std::uint64_t seed = kFirstSeed; seed < kFirstSeed + kSeeds; ++seed) {
    const Faults faults = subject.Of(seed);
    first_starts += std::ranges::any_of(faults, MayHitFirstStart);
    const auto is_late_restart = [](const FaultSpec& fault) {
      return InfoOf(fault.kind).resulting_state >= NodeState::kCrashed &&
             fault.trigger.at >= 5 * kSecond && !fault.trigger.service_clock;
    };
    EXPECT_TRUE(std::ranges::any_of(faults, is_late_restart)) << seed;
  }
  EXPECT_GT(first_starts, kSeeds / 6);
  EXPECT_LT(first_starts, kSeeds / 3);
}

TEST(FaultGenerator, AnchorsFaultsToRecoveryOnlyIfClientsWrite) {
  const auto on_clock = [](const Subject& subject) {
    return PercentOf(subject.OfMany(), [](const FaultSpec& fault) {
      return fault.trigger.service_clock;
    });
  };
  Subject subject(1);
  EXPECT_GT(on_clock(subject), 85);
  subject.scenario.workload.mix.put = 0;
  ASSERT_EQ(subject.scenario.workload.mix.total(),
            subject.scenario.workload.mix.get);
  EXPECT_EQ(on_clock(subject), 0);
  subject = Subject(1);
  subject.scenario.workload.clients = 0;
  EXPECT_EQ(on_clock(subject), 0);
}

TEST(FaultGenerator, SpreadsFaultsEvenlyAcrossServices) {
  Subject subject(3);
  subject.facts.services = {{"db", {NodeId(1)}}, {"api", {NodeId(2)}}};
  subject.sites = {{"api", "sendto", "socket to 5432", 100}};
  for (int i = 0; i < 171; ++i)
    subject.sites.push_back({"db", "fsync", std::to_string(i), 1});
  const Faults faults = subject.OfMany("narrow");
  const auto at_call = [&faults](Slice call) {
    return PercentOf(faults, [call](const FaultSpec& fault) {
      return fault.trigger.text == call;
    });
  };
  EXPECT_GT(3 * at_call("sendto"), 2 * at_call("fsync"));
  for (const FaultSpec& fault : faults) {
    EXPECT_NE(fault.nodes, std::vector{Target::Node(NodeId(3))});
    if (!IsAtSite(fault)) continue;
    EXPECT_EQ(WatchedNode(fault.trigger),
              NodeId(fault.trigger.text == "fsync" ? 1 : 2));
  }
}

TEST(FaultGenerator, NewInjectionSitesDoNotChangeFaultTimesOrKinds) {
  Subject other(3);
  other.sites.push_back({"", "unlink", "old", 3});
  const auto outline = [](const Faults& faults) {
    std::set<std::pair<std::string, Nanos>> all;
    for (const FaultSpec& fault : faults)
      all.emplace(fault.id, fault.trigger.from.value_or(fault.trigger.at));
    return all;
  };
  for (std::uint64_t seed = kFirstSeed; seed < kFirstSeed + 50; ++seed)
    EXPECT_EQ(outline(other.Of(seed, "wide")),
              outline(Subject(3).Of(seed, "wide")));
}

// ---- patterns ----

Faults PatternsOf(std::uint64_t seed, const Scenario& s) {
  return DrawPatterns({seed, s, ProgramFacts(s), {}}).value();
}

TEST(FaultPatterns, AreUsedInAQuarterOfClusterRuns) {
  const Subject cluster(3);
  std::uint64_t seeds = 0;
  for (std::uint64_t seed = kFirstSeed; seed < kFirstSeed + kSeeds; ++seed)
    seeds += cluster.Of(seed) == cluster.Of(seed, "patterns");
  EXPECT_GT(seeds, kSeeds / 6);
  EXPECT_LT(seeds, kSeeds / 3);
  const Subject single(1);
  EXPECT_FALSE(DrawTimeline(
      {kFirstSeed, single.scenario, single.facts, single.sites}, "patterns"));
}

TEST(FaultPatterns, EachPatternRunsAloneAndPrefixesItsFaultIds) {
  const Subject subject(3);
  for (const std::string& name : PatternNames()) {
    SCOPED_TRACE(name);
    for (std::uint64_t seed = kFirstSeed; seed < kFirstSeed + 20; ++seed) {
      const Faults faults = subject.Of(seed, name);
      ExpectWellFormed(faults, subject.scenario);
      for (const FaultSpec& fault : faults) {
        EXPECT_TRUE(fault.id.starts_with(name) ||
                    fault.id.starts_with("stragglers"));
      }
    }
  }
}

TEST(FaultPatterns, StallThreadsAtSocketWritesAndLogMessages) {
  std::set<std::string> sites;
  for (const FaultSpec& fault : Subject(3).OfMany("stall-often")) {
    if (fault.kind == K::kStall) sites.insert(fault.trigger.text);
  }
  EXPECT_EQ(sites, (std::set<std::string>{"sending snapshot", "write"}));
}

TEST(FaultPatterns, HealOldLeaderPartitionAfterAnElection) {
  int swaps = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    std::map<std::string, FaultSpec> by_id;
    for (const FaultSpec& fault : PatternsOf(seed, ScenarioOfCluster(3))) {
      by_id[fault.id] = fault;
      if (fault.kind != FaultKind::kHeal) continue;
      ++swaps;
      EXPECT_TRUE(WaitsForAnyElection(by_id.at(fault.trigger.fault).trigger));
      EXPECT_EQ(by_id.at(fault.faults.at(0)).kind, FaultKind::kPartition);
    }
  }
  EXPECT_GT(swaps, 50);
}

TEST(FaultPatterns, KillNodesEarlyInAPartition) {
  int seeds = 0;
  for (std::uint64_t seed = 0; seed < 400; ++seed) {
    const auto faults = PatternsOf(seed, ScenarioOfCluster(3));
    seeds += std::ranges::any_of(faults, [&](const FaultSpec& cut) {
      return cut.kind == FaultKind::kPartition &&
             std::ranges::any_of(faults, [&](const FaultSpec& death) {
               const Nanos after = death.trigger.at - cut.trigger.at;
               return StopsNodes(death.kind) && after > 0 &&
                      after < cut.duration->low / 2;
             });
    });
  }
  EXPECT_GE(seeds, 5);
}

TEST(FaultPatterns, RestartAllNodesExceptTheIsolatedOne) {
  int seeds = 0;
  for (std::uint64_t seed = 0; seed < 400; ++seed) {
    const auto faults = PatternsOf(seed, ScenarioOfCluster(5));
    seeds += std::ranges::any_of(faults, [&](const FaultSpec& cut) {
      if (cut.partition.isolate.empty() || cut.trigger.at == 0) return false;
      std::set<NodeId> restarted;
      for (const FaultSpec& death : faults) {
        const Nanos after = death.trigger.at - cut.trigger.at;
        if (StopsNodes(death.kind) && after > 0 &&
            after + death.duration->low < cut.duration->low &&
            death.nodes[0].kind == Target::Kind::kNode) {
          restarted.insert(death.nodes[0].node);
        }
      }
      return restarted.size() == 4 &&
             !restarted.contains(cut.partition.isolate[0].node);
    });
  }
  EXPECT_GE(seeds, 15);
}

TEST(FaultPatterns, SomeSeedsUseCrashesButNoPowerLosses) {
  int only_crashes = 0;
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    std::map<FaultKind, int> deaths;
    for (const FaultSpec& fault :
         PatternsOf(seed, ScenarioOfCluster(3, 60 * kSecond))) {
      if (StopsNodes(fault.kind)) ++deaths[fault.kind];
    }
    only_crashes += deaths.size() == 1 && deaths[FaultKind::kCrash] >= 8;
  }
  EXPECT_GT(only_crashes, 20);
}

TEST(FaultPatterns, DelaySingleMessagesOnlyIfNetworkMayReorder) {
  const auto seeds_with_stragglers = [](MessageOrder order) {
    Scenario s = ScenarioOfCluster(3);
    s.network.order = order;
    int count = 0;
    for (std::uint64_t seed = 0; seed < 100; ++seed) {
      for (const FaultSpec& fault : PatternsOf(seed, s)) {
        count += fault.link.stragglers.has_value();
      }
    }
    return count;
  };
  EXPECT_EQ(seeds_with_stragglers(MessageOrder::kFifo), 0);
  EXPECT_GT(seeds_with_stragglers(MessageOrder::kAny), 50);
}

}  // namespace
}  // namespace wringer::sim::swarm

// The generators of patterns and of strikes at sites. They need no guests.
#include <map>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/harness/nemesis/aimed.h"
#include "sim/harness/nemesis/patterns.h"
#include "sim/harness/nemesis/sites.h"
#include "sim/world/disk/disk_fault.h"

namespace wringer::sim::swarm {
namespace {

Scenario Cluster(std::uint32_t nodes, Nanos length = 10 * kSecond) {
  Scenario scenario;
  scenario.cluster.nodes = nodes;
  scenario.run.length = length;
  return scenario;
}

const NemesisFacts kFacts{.has_leader = true,
                          .has_guests = true,
                          .has_connections = true,
                          .has_sites = true,
                          .independent_every = 8};

TEST(Sites, APatternMatchesItsPathAndOtherNumbers) {
  EXPECT_EQ(PatternOf("wal/00a7-0001.log"), "wal/*-*.log");
  EXPECT_EQ(PatternOf("db/meta.inf"), "db/meta.inf");
  EXPECT_EQ(PatternOf("."), ".");
  EXPECT_TRUE(MatchesPattern("wal/9-f3.log", "wal/*-*.log"));
  EXPECT_FALSE(MatchesPattern("wal/9-f3.log.tmp", "wal/*-*.log"));
  EXPECT_FALSE(MatchesPattern("db/meta.inf.tmp", "db/meta.inf"));
  EXPECT_FALSE(MatchesPattern("aba", "ab*ba"));
  EXPECT_TRUE(MatchesPattern("", "*"));
}

TEST(Sites, FourRoundsUseFourKindsOfFault) {
  const auto kinds = [](const Site& site) {
    std::set<FaultKind> all;
    for (std::uint64_t round = 0; round < 4; ++round) {
      for (const FaultSpec& fault : DrawStrikes(1, site, round, Cluster(3))) {
        if (fault.trigger.kind != FaultTrigger::Kind::kCall) continue;
        EXPECT_EQ(fault.trigger.text, site.call);
        EXPECT_EQ(fault.trigger.file, site.file);
        EXPECT_EQ(fault.trigger.from.has_value(),
                  site.phase != Site::Phase::kFirstStart);
        all.insert(fault.kind);
      }
    }
    return all;
  };
  using K = FaultKind;
  EXPECT_EQ(kinds({Site::Phase::kLoad, "fsync", "log", 500}),
            (std::set{K::kCrash, K::kPowerLoss, K::kStall, K::kIoError}));
  EXPECT_EQ(
      kinds({Site::Phase::kLoad, "write", "socket", 500}),
      (std::set{K::kCrash, K::kPowerLoss, K::kStall, K::kResetConnections}));
  EXPECT_EQ(kinds({Site::Phase::kFirstStart, "mkdir", "db", 1}),
            (std::set{K::kCrash, K::kPowerLoss}));
}

TEST(Sites, ARareSiteGetsOneStrikeThatCanFire) {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    const auto faults = DrawStrikes(
        seed, {Site::Phase::kLoad, "rename", "a", 6}, 2, Cluster(3));
    EXPECT_TRUE(faults.size() == 1 || WaitsForFault(faults[1].trigger));
    EXPECT_EQ(faults[0].trigger.from, 0);
    EXPECT_LE(faults[0].trigger.count, 2u);
  }
}

TEST(Sites, APowerLossMayFollowTheRestartAfterACrash) {
  int seeds = 0;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    const FaultSpec last =
        DrawStrikes(seed, {Site::Phase::kLoad, "rename", "a", 6}, 2, Cluster(1))
            .back();
    seeds += last.kind == FaultKind::kPowerLoss &&
             last.trigger.kind == FaultTrigger::Kind::kEnd;
  }
  EXPECT_GT(seeds, 10);
}

TEST(Sites, ErrorsHitLaterCallsOfATaskAndPrecedeBothKindsOfDeath) {
  std::set<std::uint64_t> counts;
  std::set<FaultKind> deaths;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    Draw draw(seed, SwarmGroup::kSites);
    const auto faults =
        DrawStrike(&draw, "site", {Site::Phase::kLoad, "fsync", "a", 50},
                   /*round=*/1, /*from=*/0, Cluster(1));
    ASSERT_GE(faults.size(), 2u);
    counts.insert(faults[0].trigger.count);
    deaths.insert(faults[faults[1].kind == FaultKind::kPause ? 2 : 1].kind);
  }
  EXPECT_EQ(counts, (std::set<std::uint64_t>{1, 2, 3}));
  EXPECT_EQ(deaths, (std::set{FaultKind::kCrash, FaultKind::kPowerLoss}));
}

TEST(Sites, OnlyTheKindOfCallAtTheSiteFails) {
  const std::vector<Site> all = {{Site::Phase::kLoad, "pwrite64", "db/a", 9}};
  const auto failing = [&](const char* call, const char* file) {
    Site site{Site::Phase::kLoad, call, file, 9};
    site.is_directory = IsDirectory(file, all);
    Draw draw(1, SwarmGroup::kSites);
    return DrawStrike(&draw, "site", site, /*round=*/1, 0, Cluster(1))[0].on;
  };
  EXPECT_EQ(failing("pwrite64", "db/a"), IoCalls{.write = true});
  EXPECT_EQ(failing("fsync", "db/a"), IoCalls{.sync = true});
  EXPECT_EQ(failing("rename", "db/a"), IoCalls{.names = true});
  EXPECT_EQ(failing("fsync", "db"), IoCalls{.names = true});
  EXPECT_EQ(failing("fsync", "unknown"),
            (IoCalls{.sync = true, .names = true}));
}

TEST(Sites, ClientsMayPauseFromAnErrorUntilTheDeath) {
  const auto pauses = [](std::uint32_t clients) {
    Scenario s = Cluster(1);
    s.workload.clients = clients;
    int count = 0;
    for (std::uint64_t seed = 0; seed < 100; ++seed) {
      Draw draw(seed, SwarmGroup::kSites);
      const auto faults =
          DrawStrike(&draw, "site", {Site::Phase::kLoad, "fsync", "a", 50},
                     /*round=*/1, /*from=*/0, s);
      if (faults[1].kind != FaultKind::kPause) continue;
      ++count;
      EXPECT_EQ(faults[1].nodes, std::vector{Target::Of(Role::kClients)});
      EXPECT_EQ(faults[1].duration->low, faults[2].trigger.after);
    }
    return count;
  };
  EXPECT_GT(pauses(3), 10);
  EXPECT_EQ(pauses(0), 0);
}

TEST(Sites, TheFirstRunAtAFrequentSiteAlreadyHasAnIoError) {
  std::set<FaultKind> kinds;
  for (const FaultSpec& fault :
       DrawStrikes(1, {Site::Phase::kLoad, "fsync", "a", 50}, 0, Cluster(3))) {
    kinds.insert(fault.kind);
  }
  using K = FaultKind;
  EXPECT_EQ(kinds, (std::set{K::kPowerLoss, K::kIoError, K::kCrash}));
}

TEST(Sites, ASiteOfRecoveryFollowsARestart) {
  const auto faults =
      DrawStrikes(7, {Site::Phase::kRecovery, "unlink", "a", 3}, 0, Cluster(3));
  ASSERT_EQ(faults.size(), 2u);
  EXPECT_TRUE(StopsNodes(faults[0].kind));
  EXPECT_EQ(faults[1].trigger.from, faults[0].trigger.at);
}

TEST(Sites, ConsecutiveSeedsAimAtEverySiteInTurn) {
  const std::vector<Site> sites = {{Site::Phase::kLoad, "rename", "a", 1},
                                   {Site::Phase::kLoad, "fsync", "b", 9},
                                   {Site::Phase::kRecovery, "unlink", "c", 1}};
  for (const bool beyond : {false, true}) {
    std::map<std::string, std::vector<std::uint64_t>> rounds;
    std::uint64_t kept = 0;
    for (std::uint64_t seed = 1; seed <= (beyond ? 28 : 16); ++seed) {
      Scenario s = Cluster(3);
      const auto aim =
          AimFaults(seed, beyond, kFacts, [&] { return sites; }, &s);
      if (aim) rounds[aim->site.call].push_back(aim->round);
      kept += s.faults.timeline.empty();
    }
    EXPECT_EQ(kept, beyond ? 14u : 2u);
    EXPECT_EQ(rounds["rename"], (std::vector<std::uint64_t>{0, 1}));
    EXPECT_EQ(rounds["fsync"], (std::vector<std::uint64_t>{0, 1}));
    EXPECT_EQ(rounds["unlink"], (std::vector<std::uint64_t>{0, 1, 2, 3}));
  }
}

TEST(Sites, PatternsBesideAStrikeDoNotRestartItsVictim) {
  const std::vector<Site> sites = {{Site::Phase::kLoad, "rename", "a", 1},
                                   {Site::Phase::kFirstStart, "mkdir", "b", 1}};
  std::map<Site::Phase, std::set<FaultKind>> kinds;
  int alone = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Scenario s = Cluster(3);
    const auto aim = AimFaults(seed, false, kFacts, [&] { return sites; }, &s);
    if (!aim) continue;
    std::set<std::string> ids;
    for (const FaultSpec& fault : s.faults.timeline) {
      EXPECT_TRUE(ids.insert(fault.id).second) << fault.id;
      if (!fault.id.starts_with("site"))
        kinds[aim->site.phase].insert(fault.kind);
    }
    alone += s.faults.timeline.back().id.starts_with("site");
  }
  EXPECT_GT(alone, 10);
  EXPECT_EQ(kinds[Site::Phase::kLoad],
            (std::set{FaultKind::kPartition, FaultKind::kLink}));
  EXPECT_TRUE(kinds[Site::Phase::kFirstStart].contains(FaultKind::kPowerLoss));
}

TEST(Sites, ANodeStallsAtAMessageOrDiesSoonAfter) {
  const Site site{
      .call = "", .file = "", .count = 3, .message = "compaction begins"};
  std::set<FaultKind> kinds;
  for (std::uint64_t round = 0; round < 8; ++round) {
    const auto faults = DrawStrikes(round, site, round, Cluster(3));
    EXPECT_EQ(faults[0].trigger.kind, FaultTrigger::Kind::kLog);
    EXPECT_EQ(faults[0].trigger.text, site.message);
    EXPECT_EQ(faults[0].trigger.after > 0, StopsNodes(faults[0].kind));
    kinds.insert(faults[0].kind);
  }
  EXPECT_EQ(kinds, (std::set{FaultKind::kCrash, FaultKind::kPowerLoss,
                             FaultKind::kStall}));
}

TEST(Patterns, ANewLeaderChangesPlacesWithTheIsolatedOne) {
  NemesisFacts facts = kFacts;
  facts.leader_changes = true;
  int swaps = 0;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    std::map<std::string, FaultSpec> by_id;
    for (const FaultSpec& fault : DrawPatterns(seed, facts, {}, Cluster(3))) {
      by_id[fault.id] = fault;
      if (fault.kind != FaultKind::kHeal) continue;
      ++swaps;
      EXPECT_TRUE(WaitsForAnyElection(by_id.at(fault.trigger.fault).trigger));
      EXPECT_EQ(by_id.at(fault.faults.at(0)).kind, FaultKind::kPartition);
    }
  }
  EXPECT_GT(swaps, 50);
}

TEST(Patterns, NodesDieEarlyInAPartition) {
  int seeds = 0;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const auto faults = DrawPatterns(seed, kFacts, {}, Cluster(3));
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

TEST(Patterns, AllNodesButAnIsolatedOneRestart) {
  int seeds = 0;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    const auto faults = DrawPatterns(seed, kFacts, {}, Cluster(5));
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

TEST(Patterns, SyncsWithChangesToLoseFailMostOften) {
  std::vector<Site> sites = {{Site::Phase::kLoad, "fsync", "constant", 1},
                             {Site::Phase::kLoad, "fsync", "db", 1}};
  for (std::uint64_t i = 1; i <= 10; ++i) {
    sites.push_back(
        {Site::Phase::kLoad, "write", "db/" + std::to_string(i), i});
  }
  std::map<std::string, int> errors;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    for (const FaultSpec& f : DrawPatterns(seed, kFacts, sites, Cluster(1))) {
      errors[f.trigger.file] += f.kind == FaultKind::kIoError;
    }
  }
  EXPECT_GT(errors["constant"], 0);
  EXPECT_GT(errors["db"], 4 * errors["constant"]);
}

TEST(Patterns, RareSyncsFailMoreOftenThanRareWrites) {
  std::vector<Site> sites = {{Site::Phase::kLoad, "fsync", "rare", 1}};
  for (std::uint64_t i = 1; i <= 10; ++i) {
    sites.push_back({Site::Phase::kLoad, "write", std::to_string(i), i});
  }
  std::map<std::string, int> errors;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    for (const FaultSpec& f : DrawPatterns(seed, kFacts, sites, Cluster(1))) {
      errors[f.trigger.file] += f.kind == FaultKind::kIoError;
    }
  }
  EXPECT_GT(errors["rare"], 30);
  EXPECT_GT(errors["rare"], 5 * errors["1"]);
}

TEST(Patterns, FrequentFileOperationsGetMostStrikes) {
  std::vector<Site> sites;
  for (std::uint64_t i = 1; i <= 30; ++i) {
    sites.push_back({Site::Phase::kLoad, "fsync", std::to_string(i), i});
  }
  sites.push_back({Site::Phase::kLoad, "write", "socket", 999});
  std::map<std::string, int> strikes;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    for (const FaultSpec& f : DrawPatterns(seed, kFacts, sites, Cluster(1))) {
      strikes[f.trigger.file] += f.kind != FaultKind::kStall;
    }
  }
  EXPECT_GT(strikes["30"], 3 * strikes["20"]);
  EXPECT_GT(strikes["30"], 3 * strikes["socket"]);
}

TEST(Patterns, SomeSeedsOnlyStallThreadsAtSockets) {
  const std::vector<Site> sites = {{Site::Phase::kLoad, "write", "socket", 99}};
  int only_stalls = 0;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    const auto faults = DrawPatterns(seed, kFacts, sites, Cluster(3));
    only_stalls += faults.size() >= 8 &&
                   std::ranges::all_of(faults, [](const FaultSpec& fault) {
                     return fault.kind == FaultKind::kStall;
                   });
  }
  EXPECT_GE(only_stalls, 3);
}

TEST(Patterns, SomeSeedsUseOnlyOneKindOfDeath) {
  int only_crashes = 0;
  for (std::uint64_t seed = 0; seed < 1000; ++seed) {
    std::map<FaultKind, int> deaths;
    for (const FaultSpec& fault :
         DrawPatterns(seed, kFacts, {}, Cluster(3, 60 * kSecond))) {
      if (StopsNodes(fault.kind)) ++deaths[fault.kind];
    }
    only_crashes += deaths.size() == 1 && deaths[FaultKind::kCrash] >= 8;
  }
  EXPECT_GT(only_crashes, 20);
}

TEST(Patterns, CodeWithoutSignalsAndConnectionsGetsNoSuchFaults) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    for (const FaultSpec& fault : DrawPatterns(seed, {}, {}, Cluster(3))) {
      EXPECT_FALSE(InfoOf(fault.kind).needs_guests) << seed;
    }
  }
}

TEST(Patterns, StragglersNeedANetworkThatMayReorder) {
  const auto seeds_with_stragglers = [](MessageOrder order) {
    Scenario s = Cluster(3);
    s.network.order = order;
    int count = 0;
    for (std::uint64_t seed = 0; seed < 100; ++seed) {
      for (const FaultSpec& fault : DrawPatterns(seed, kFacts, {}, s)) {
        count += fault.link.stragglers.has_value();
      }
    }
    return count;
  };
  EXPECT_EQ(seeds_with_stragglers(MessageOrder::kFifo), 0);
  EXPECT_GT(seeds_with_stragglers(MessageOrder::kAny), 50);
}

TEST(Sites, OnlyCodeThatCanExitGetsIoErrors) {
  const Site site{
      .call = "fsync", .file = "log", .count = 500, .may_fail = false};
  for (std::uint64_t round = 0; round < 8; ++round) {
    for (const FaultSpec& fault : DrawStrikes(1, site, round, Cluster(3))) {
      EXPECT_NE(fault.kind, FaultKind::kIoError);
    }
  }
}

TEST(Patterns, EverySeedHasFaultsThatFitTheRun) {
  std::set<FaultKind> kinds;
  const std::vector<Site> sites = {{Site::Phase::kLoad, "fsync", "log", 99}};
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    const auto faults = DrawPatterns(seed, kFacts, sites, Cluster(3));
    EXPECT_FALSE(faults.empty()) << seed;
    EXPECT_EQ(faults, DrawPatterns(seed, kFacts, sites, Cluster(3)));
    std::set<std::string> ids;
    for (const FaultSpec& fault : faults) {
      EXPECT_LT(fault.trigger.at, 10 * kSecond);
      EXPECT_TRUE(!WaitsForFault(fault.trigger) ||
                  ids.contains(fault.trigger.fault));
      EXPECT_TRUE(ids.insert(fault.id).second) << fault.id;
      kinds.insert(fault.kind);
    }
  }
  using K = FaultKind;
  EXPECT_EQ(kinds, (std::set{K::kCrash, K::kPowerLoss, K::kPause, K::kPartition,
                             K::kLink, K::kIoError, K::kStall, K::kShutdown,
                             K::kResetConnections, K::kClockStep}));
}

TEST(Patterns, NeedNoLeaderAndNoSecondNode) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    for (FaultSpec fault :
         DrawPatterns(seed, {.has_guests = true}, {}, Cluster(1))) {
      ForEachTarget(&fault, [](const Target& target) {
        EXPECT_NE(target, Target::Of(Role::kLeader));
        EXPECT_NE(target, Target::Of(Role::kOthers));
      });
    }
  }
}

}  // namespace
}  // namespace wringer::sim::swarm

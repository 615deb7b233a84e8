// Tests the passes with a fake prober that knows what the failure needs.
// Nothing is simulated.
#include "sim/triage/shrink/shrinker.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/schema.h"
#include "sim/triage/shrink/edits.h"
#include "sim/triage/shrink/needed_faults.h"
#include "sim/triage/shrink/ranges.h"

namespace wringer::sim {
namespace {

class FakeProber final : public VariantRunner {
 public:
  using Fails = std::function<bool(const Scenario&)>;
  explicit FakeProber(Fails fails) : fails_(std::move(fails)) {}

  std::vector<Trial> Try(const std::vector<Scenario>& proposals,
                         const Accept& accept) override {
    std::vector<Trial> trials;
    for (const Scenario& one : proposals) {
      if (stopped() || (!trials.empty() && accept(trials.back()))) break;
      ++runs_;
      // Like the real prober, accept only valid scenarios.
      const ParseResult read = ParseScenario(DumpScenario(one), "proposal");
      Trial& trial = trials.emplace_back();
      trial.can_replace_original = read.ok() && fails_(*read.scenario);
      trial.events = events(one);
    }
    return trials;
  }
  bool stopped() const override { return runs_ >= limit_; }
  std::uint64_t runs() const override { return runs_; }
  void StopAfter(std::uint64_t runs) { limit_ = runs; }

  std::function<std::uint64_t(const Scenario&)> events = [](const Scenario&) {
    return 1;
  };

 private:
  Fails fails_;
  std::uint64_t runs_ = 0;
  std::uint64_t limit_ = 1'000'000;
};

FaultSpec FaultOf(const std::string& id, FaultKind kind, Nanos at,
                  std::uint32_t node) {
  FaultSpec fault;
  fault.id = id;
  fault.kind = kind;
  fault.trigger.at = at;
  fault.nodes = {Target::Node(NodeId(node))};
  fault.duration = NanosRange{1600 * kMillisecond, 1600 * kMillisecond};
  return fault;
}

// Five nodes, four faults, 200 operations of six clients.
Scenario Large() {
  Scenario s;
  s.name = "large";
  s.seed = 77;
  s.mutants = {Mutant::kWalAckBeforeSync, Mutant::kRaftForgetsVote};
  s.run.length = 20 * kSecond;
  s.cluster.nodes = 5;
  Kv(s).replication.model = ReplicationModel::kRaft;
  Kv(s).replication.raft.keep_entries = 20;
  Kv(s).wal.delay = 7 * kMillisecond;
  s.workload.clients = 6;
  s.workload.keys.count = 12;
  for (std::uint64_t i = 0; i < 200; ++i) {
    s.workload.script.push_back(
        {.id = i + 1,
         .client = static_cast<std::uint32_t>(i % 6 + 1),
         .at = static_cast<Nanos>(i) * 50 * kMillisecond + 333,
         .kind = i % 3 == 0 ? ScriptKind::kPut : ScriptKind::kCas,
         .key = i % 12,
         .value = 100});
  }
  s.faults.timeline = {
      FaultOf("a", FaultKind::kPowerLoss, 1 * kSecond, 2),
      FaultOf("b", FaultKind::kPause, 4 * kSecond, 1),
      FaultOf("c", FaultKind::kPowerLoss, 7 * kSecond + 123, 4),
      FaultOf("d", FaultKind::kSlowDisk, 9 * kSecond, 3)};
  return s;
}

bool HasFault(const Scenario& s, FaultKind kind) {
  return std::any_of(s.faults.timeline.begin(), s.faults.timeline.end(),
                     [kind](const FaultSpec& f) { return f.kind == kind; });
}

std::size_t Writes(const Scenario& s, ScriptKind kind) {
  return static_cast<std::size_t>(
      std::count_if(s.workload.script.begin(), s.workload.script.end(),
                    [kind](const ScriptedOp& op) { return op.kind == kind; }));
}

TEST(Shrinker, KeepsOnlyWhatIsNeededToReproduceTheFailure) {
  FakeProber runner([](const Scenario& s) {
    return HasFault(s, FaultKind::kPowerLoss) &&
           Writes(s, ScriptKind::kPut) >= 2 && s.cluster.nodes >= 3 &&
           Kv(s).wal.delay == 7 * kMillisecond && !s.mutants.empty() &&
           s.mutants[0] == Mutant::kWalAckBeforeSync;
  });
  Shrinker shrinker(&runner, {}, nullptr);
  const ShrinkResult result = shrinker.Run(Large());
  ASSERT_TRUE(result.reproduced);
  EXPECT_TRUE(result.complete);
  EXPECT_EQ(result.after.faults, 1u);
  EXPECT_EQ(result.after.operations, 2u);
  EXPECT_EQ(result.after.clients, 1u);
  EXPECT_EQ(result.after.nodes, 3u);
  EXPECT_EQ(Kv(result.scenario).wal.delay, 7 * kMillisecond);
  EXPECT_EQ(Kv(result.scenario).replication.raft.keep_entries,
            RaftOptions{}.keep_entries);
  EXPECT_EQ(result.scenario.mutants.size(), 1u);
  EXPECT_EQ(result.mutants_dropped,
            std::vector<std::string>{"raft_forgets_vote"});
  EXPECT_LE(result.scenario.run.length, 100 * kMillisecond);
  EXPECT_EQ(result.scenario.workload.keys.count, 1u);
  EXPECT_EQ(result.scenario.seed, 1u);
  EXPECT_EQ(result.faults_dropped.size(), 3u);
}

TEST(Shrinker, MergedFaultIsNotReportedAsDropped) {
  FakeProber runner([](const Scenario& s) {
    std::size_t hit = 0;
    for (const FaultSpec& fault : s.faults.timeline) {
      if (fault.kind == FaultKind::kPowerLoss) hit += fault.nodes.size();
    }
    return hit >= 2;
  });
  const ShrinkResult result = Shrinker(&runner, {}, nullptr).Run(Large());
  ASSERT_EQ(result.after.faults, 1u);
  EXPECT_EQ(result.faults_dropped.size(), 2u);
}

TEST(Shrinker, PicksTheMildestFaultThatStillFails) {
  FakeProber runner([](const Scenario& s) {
    return HasFault(s, FaultKind::kPowerLoss) || HasFault(s, FaultKind::kCrash);
  });
  Shrinker shrinker(&runner, {}, nullptr);
  const ShrinkResult result = shrinker.Run(Large());
  ASSERT_EQ(result.after.faults, 1u);
  EXPECT_EQ(result.scenario.faults.timeline[0].kind, FaultKind::kCrash);
  EXPECT_LE(result.scenario.faults.timeline[0].duration->high,
            10 * kMillisecond);
}

// A fault of any kind, with every parameter away from its simplest value.
FaultSpec StrongFault() {
  FaultSpec fault = FaultOf("a", FaultKind::kCrash, kSecond, 1);
  fault.every = 2 * kSecond;
  fault.times = 5;
  fault.link.delay = {kMillisecond, kSecond, kMillisecond};
  fault.link.loss = fault.link.duplicate = fault.link.reorder = 100'000;
  fault.link.bandwidth = 1000;
  fault.link.stragglers = 100'000;
  fault.link.hold = true;
  fault.keep = 300'000;
  fault.state = 5;
  fault.by = fault.rate = 5000;
  fault.spare = fault.errors = fault.writes = fault.reads = 5;
  fault.misdirected = fault.sticky = fault.snapshot = true;
  fault.on = {true, true, true, true, true};
  fault.factor = 50;
  fault.bits = {5, 8};
  return fault;
}

TEST(Shrinker, CanWeakenEveryParameterOfEveryFault) {
  // These keys say what the fault hits, not how hard.
  const std::set<Slice> targets = {
      "id",      "at",      "when",     "do",           "node",    "sides",
      "isolate", "except",  "from",     "to",           "between", "bridge",
      "path",    "files",   "action",   "in_sync",      "key",     "group",
      "faults",  "process", "optional", "service_clock"};
  Scenario scenario = Large();
  scenario.faults.timeline = {StrongFault()};
  FaultSpec& fault = scenario.faults.timeline[0];
  for (std::size_t kind = 0; kind < kFaultKindCount; ++kind) {
    fault.kind = FaultKind(kind);
    const std::vector<Scenario> weaker = WeakerFaults(scenario, 0);
    for (const Field& field : FindField("faults.timeline")->table().fields) {
      const bool takes = (field.kinds >> kind & 1) != 0;
      if (!takes || targets.contains(field.key)) continue;
      const auto old = field.write(&fault);
      EXPECT_TRUE(std::any_of(weaker.begin(), weaker.end(),
                              [&](const Scenario& one) {
                                return field.write(&one.faults.timeline[0]) !=
                                       old;
                              }))
          << "fault_edits.cc has no edit for `" << field.key << "` of "
          << NameOf(fault.kind);
    }
  }
}

TEST(Shrinker, KeepsAtLeastOneScriptedOperation) {
  // Without a script the operations would be drawn at random again.
  FakeProber runner([](const Scenario&) { return true; });
  Shrinker shrinker(&runner, {}, nullptr);
  const ShrinkResult result = shrinker.Run(Large());
  EXPECT_EQ(result.after.operations, 1u);
  EXPECT_EQ(result.after.faults, 0u);
}

TEST(Shrinker, FallsBackToRandomWorkloadIfTheScriptPasses) {
  FakeProber runner([](const Scenario& s) {
    return s.workload.script.empty() && s.workload.clients >= 2 &&
           HasFault(s, FaultKind::kPowerLoss);
  });
  Scenario drawn = Large();
  drawn.workload.script.clear();
  Shrinker shrinker(&runner, {}, nullptr);
  const ShrinkResult result = shrinker.RunFirstFailing({Large(), drawn});
  EXPECT_TRUE(result.reproduced);
  EXPECT_TRUE(result.complete);
  EXPECT_EQ(result.candidate_index, 1u);
  EXPECT_EQ(result.after.faults, 1u);
  EXPECT_EQ(result.after.clients, 2u);
  EXPECT_LE(result.after.nodes, 2u);  // the fault hits n2
  EXPECT_EQ(result.after.settings, 0u);
  EXPECT_LT(result.after.length, 1 * kSecond);
}

TEST(Shrinker, RemovesPinnedClientsButKeepsALowRequestRate) {
  Scenario s = Large();
  s.workload.script.clear();
  s.workload.pinned_clients = 5;
  s = *ParseScenario(DumpScenario(s), "slow",
                     {.settings = {"workload.pace=closed 200ms"}})
           .scenario;
  FakeProber runner([](const Scenario&) { return true; });
  runner.events = [&](const Scenario& one) {
    return one.workload.pace == s.workload.pace ? 100u : 4000u;
  };
  const Scenario small = Shrinker(&runner, {}, nullptr).Run(s).scenario;
  EXPECT_EQ(small.workload.clients, 1u);
  EXPECT_EQ(small.workload.pace, s.workload.pace);
}

TEST(Shrinker, KeepsOptionOfUnselectedModelIfFailureNeedsIt) {
  const auto fails = [](const Scenario& s) {
    return Kv(s).replication.raft.keep_entries == 20;
  };
  FakeProber runner(fails);
  Scenario scenario = Large();
  Kv(scenario).replication.model = ReplicationModel::kPrimaryBackup;
  Shrinker shrinker(&runner, {}, nullptr);
  const ShrinkResult result = shrinker.Run(scenario);
  EXPECT_TRUE(result.reproduced);
  EXPECT_TRUE(fails(result.scenario));
}

TEST(Shrinker, ReturnsBestResultSoFarWhenStopped) {
  const auto fails = [](const Scenario& s) {
    return HasFault(s, FaultKind::kPowerLoss) &&
           Writes(s, ScriptKind::kPut) >= 2;
  };
  FakeProber runner(fails);
  runner.StopAfter(12);
  Shrinker shrinker(&runner, {}, nullptr);
  const ShrinkResult result = shrinker.Run(Large());
  EXPECT_TRUE(result.reproduced);
  EXPECT_FALSE(result.complete);
  EXPECT_TRUE(fails(result.scenario));
  EXPECT_LT(result.after.faults, 4u);
}

// Each round can remove only two faults and two operations.
TEST(Shrinker, ReportsIncompleteIfLastRoundStillMadeProgress) {
  Scenario scenario = Large();
  scenario.workload.script.resize(20);
  for (Nanos i = 4; i < 20; ++i) {
    scenario.faults.timeline.push_back(
        FaultOf("f" + std::to_string(i), FaultKind::kPause, i * kSecond, 1));
  }
  FakeProber runner([](const Scenario& s) {
    return std::abs(std::ssize(s.faults.timeline) -
                    std::ssize(s.workload.script)) <= 1 &&
           s.faults.timeline.size() + s.workload.script.size() > 0;
  });
  const ShrinkResult result = Shrinker(&runner, {}, nullptr).Run(scenario);
  EXPECT_TRUE(result.reproduced);
  EXPECT_FALSE(result.complete);
}

TEST(Shrinker, ReportsFailureThatDoesNotReproduce) {
  FakeProber runner([](const Scenario&) { return false; });
  Shrinker shrinker(&runner, {}, nullptr);
  EXPECT_FALSE(shrinker.Run(Large()).reproduced);
}

TEST(Shrinker, ResultRoundTripsThroughAShortScenarioFile) {
  FakeProber runner(
      [](const Scenario& s) { return HasFault(s, FaultKind::kSlowDisk); });
  Shrinker shrinker(&runner, {}, nullptr);
  const Scenario small = shrinker.Run(Large()).scenario;
  const std::string text = DumpDifferences(small);
  EXPECT_EQ(*ParseScenario(text, "small").scenario, small);
  EXPECT_LT(text.size(), 700u) << text;
}

TEST(ShrinkEdits, RemovingANodeRenumbersTheRemainingNodes) {
  const auto next = WithoutNode(Large(), NodeId(3));
  ASSERT_TRUE(next);
  EXPECT_EQ(next->cluster.nodes, 4u);
  // The slow disk was on n3, which was removed. The fault on n4 now hits n3.
  ASSERT_EQ(next->faults.timeline.size(), 3u);
  EXPECT_EQ(next->faults.timeline[2].nodes[0], Target::Node(NodeId(3)));
}

TEST(ShrinkEdits, RemovingANodeRenumbersPartitionExemptions) {
  FaultSpec cut;
  cut.kind = FaultKind::kPartition;
  cut.partition.shape = PartitionShape::kIsolate;
  cut.partition.isolate = {Target::Node(NodeId(1))};
  cut.partition.except = {Target::Node(NodeId(3)), Target::Node(NodeId(5))};
  Scenario scenario = Large();
  scenario.faults.timeline = {cut};
  const auto next = WithoutNode(scenario, NodeId(3));
  ASSERT_TRUE(next);
  EXPECT_EQ(next->faults.timeline.at(0).partition.except,
            std::vector{Target::Node(NodeId(4))});
}

TEST(ShrinkEdits, MergesTwoFaultsOfOneKindIntoOneInterval) {
  const std::vector<Scenario> merged = MergedFaults(Large());
  // Only the two power losses are of the same kind.
  ASSERT_EQ(merged.size(), 1u);
  const FaultSpec& one = merged[0].faults.timeline[0];
  EXPECT_EQ(merged[0].faults.timeline.size(), 3u);
  EXPECT_EQ(one.nodes.size(), 2u);
  EXPECT_EQ(one.trigger.at, 1 * kSecond);
  EXPECT_EQ(one.trigger.at + one.duration->high,
            7 * kSecond + 123 + 1600 * kMillisecond);
}

TEST(ShrinkEdits, TimeShiftPreservesSpacingOfLaterEvents) {
  const Scenario before = Large();
  const Scenario after =
      WithTimesShiftedEarlier(before, 4 * kSecond, 2 * kSecond);
  EXPECT_EQ(after.faults.timeline[0].trigger.at, 1 * kSecond);
  EXPECT_EQ(after.faults.timeline[1].trigger.at, 2 * kSecond);
  EXPECT_EQ(after.run.length, before.run.length - 2 * kSecond);
  EXPECT_EQ(after.workload.script[0].at, before.workload.script[0].at);
  EXPECT_EQ(after.workload.script[199].at,
            before.workload.script[199].at - 2 * kSecond);
}

TEST(ShrinkEdits, RenumbersClientsAndKeysWithoutGaps) {
  Scenario s = WithClients(Large(), {1, 4});  // c2 and c5
  s = Renumbered(s);
  EXPECT_EQ(s.workload.clients, 2u);
  EXPECT_EQ(s.workload.script[0].id, 1u);
  for (const ScriptedOp& op : s.workload.script) {
    EXPECT_LE(op.client, 2u);
    EXPECT_LT(op.key, s.workload.keys.count);
  }
}

TEST(ShrinkEdits, RemovingAFaultRemovesItFromHealSteps) {
  Scenario s = Large();
  FaultSpec heal;
  heal.id = "heal";
  heal.kind = FaultKind::kHeal;
  heal.faults = {"a", "b"};
  s.faults.timeline.push_back(heal);
  EXPECT_EQ(WithOnlyFaults(s, {}, {"b"}).faults.timeline.at(1).faults,
            std::vector<std::string>{"b"});
  EXPECT_EQ(WithOnlyFaults(s, {}, {"c"}).faults.timeline.size(), 1u);
}

// The hints of the trial are misleading for most sets: the failure was
// detected before the last faults, and every third fault had no effect.
TEST(NeededFaults, AreExactlyTheFaultsRequiredForTheFailure) {
  Scenario s;
  Trial trial{{.detected_at = 8 * kSecond}};
  for (Nanos i = 0; i < 12; ++i) {
    s.faults.timeline.push_back(
        FaultOf("f" + std::to_string(i), FaultKind::kPause, i * kSecond, 1));
    trial.fired_faults["f" + std::to_string(i)] = {i * kSecond, i % 3 != 0};
  }
  s.name = "twelve";
  s.run.length = 20 * kSecond;
  const auto search = [&](const std::set<std::string>& needed,
                          std::uint64_t budget) {
    FakeProber runner([&](const Scenario& one) {
      return std::ranges::all_of(needed, [&](const std::string& id) {
        return std::ranges::count(one.faults.timeline, id, &FaultSpec::id) > 0;
      });
    });
    runner.StopAfter(budget);
    return NeededFaults(s, trial, &runner, [](const Trial& one) {
      return one.can_replace_original;
    });
  };
  for (unsigned bits = 0; bits < 1 << 12; bits += 131) {
    std::set<std::string> needed;
    for (unsigned i = 0; i < 12; ++i) {
      if (bits >> i & 1) needed.insert("f" + std::to_string(i));
    }
    EXPECT_EQ(search(needed, 1000), needed);
    EXPECT_TRUE(std::ranges::includes(search(needed, 4), needed));
  }
  // The last effective fault before the failure takes two runs.
  EXPECT_EQ(search({"f8"}, 2), std::set<std::string>{"f8"});
}

TEST(ShrinkTolerance, FindsTimeRangeInWhichAFaultStillFails) {
  Scenario s = Large();
  s.faults.timeline.resize(1);
  s.workload.script.resize(1);
  FakeProber runner([](const Scenario& one) {
    const Nanos at = one.faults.timeline[0].trigger.at;
    return at >= 990 * kMillisecond && at <= 1050 * kMillisecond;
  });
  const Tolerance tolerance = ProbeTolerance(s, &runner);
  EXPECT_EQ(RangeText(tolerance.fault_times[0], 1 * kSecond),
            "also fails at 990ms and 1050ms");
  EXPECT_GT(tolerance.operation_times[0].last, s.workload.script[0].at);
  EXPECT_TRUE(tolerance.fails_with_any_size[0]);
  EXPECT_EQ(tolerance.seeds_failing, tolerance.seeds_tried);
}

}  // namespace
}  // namespace wringer::sim

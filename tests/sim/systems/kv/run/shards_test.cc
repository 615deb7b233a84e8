// Several groups in one cluster, and shards that move between them.
#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/marks.h"
#include "engine/query/parser.h"
#include "sim/systems/kv/run/kv_deployment.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "tests/sim/systems/kv/run/scenarios.h"

namespace wringer::sim {
namespace {

constexpr Nanos kMoveAt = 300 * kMillisecond;

Scenario Sharded() {
  Scenario scenario = Small();
  scenario.cluster.nodes = 4;
  Kv(scenario.cluster).groups = 2;
  scenario.cluster.config_service = ConfigServiceKind::kNone;
  Kv(scenario).replication.model = ReplicationModel::kRaft;
  return scenario;
}

// All keys of the first group go to the second.
Scenario Moving() {
  Scenario scenario = Sharded();
  FaultSpec move = At("move", FaultKind::kMoveShard, kMoveAt, {});
  move.key = "k0";
  move.group = 3;
  scenario.faults.timeline = {move};
  return scenario;
}

// Sets of nodes that hold some keys at the end.
std::size_t Places(const RunResult& result) {
  std::set<std::vector<reports::NameId>> places;
  for (const auto& owners : result.history.final_state().owners) {
    places.insert(owners.nodes);
  }
  return places.size();
}

TEST(Shards, EachGroupServesItsKeysFromItsOwnLog) {
  const RunResult result = MustRun(Sharded());
  ExpectHealthy(result);
  EXPECT_GT(result.metrics.operations.ok, 200u);
  EXPECT_EQ(result.metrics.operations.failed, 0u);
  const auto& owners = result.history.final_state().owners;
  EXPECT_EQ(owners.size(), 16u);
  EXPECT_EQ(Places(result), 2u);
}

TEST(Shards, ShardMovesUnderWriteLoad) {
  const RunResult result = MustRun(Moving());
  ExpectHealthy(result);
  EXPECT_EQ(result.ledger.entries()[0].verdict(), FaultVerdict::kEffective);
  EXPECT_EQ(Places(result), 1u);
}

// Crashes the leader of the old group, or a node that has replicas of both
// groups.
TEST(Shards, MoveSurvivesACrashAtAnyStep) {
  for (const Target& victim :
       {Target::Of(Role::kLeader), Target::Node(NodeId{3})}) {
    for (const Nanos after : {1, 3, 6, 10}) {
      SCOPED_TRACE(after);
      Scenario scenario = Moving();
      scenario.run.length = 2 * kSecond;
      scenario.faults.timeline.push_back(At("crash", FaultKind::kCrash,
                                            kMoveAt + after * kMillisecond,
                                            {victim}, 400 * kMillisecond));
      const RunResult result = MustRun(scenario);
      ExpectHealthy(result);
      EXPECT_EQ(Places(result), 1u);
    }
  }
}

// The node that carries out the move also dies. It is the leader of group 1.
TEST(Shards, MoveResumesAfterDirectoryLeaderCrash) {
  for (const FaultEvent event :
       {FaultEvent::kShardFrozen, FaultEvent::kShardGranted}) {
    Scenario scenario = Moving();
    scenario.run.length = 2 * kSecond;
    FaultSpec crash = At("crash", FaultKind::kCrash, 0,
                         {Target::Of(Role::kLeaders)}, 400 * kMillisecond);
    crash.trigger.kind = FaultTrigger::Kind::kEvent;
    crash.trigger.event = event;
    scenario.faults.timeline.push_back(crash);
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    EXPECT_EQ(Places(result), 1u);
    EXPECT_EQ(result.ledger.entries()[1].verdict(), FaultVerdict::kEffective);
  }
}

// The new group has no majority for two seconds, so the keys stay frozen.
TEST(Shards, ClientsBackOffWhileAMoveIsBlocked) {
  Scenario scenario = Moving();
  scenario.run.length = 3 * kSecond;
  FaultSpec crash =
      At("crash", FaultKind::kPowerLoss, 0,
         {Target::Node(NodeId{3}), Target::Node(NodeId{4})}, 2 * kSecond);
  crash.trigger.kind = FaultTrigger::Kind::kEvent;
  crash.trigger.event = FaultEvent::kShardFrozen;
  scenario.faults.timeline.push_back(crash);
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  int most = 0;
  for (const reports::Operation& op : result.history.ops()) {
    most = std::max<int>(most, op.attempts);
  }
  EXPECT_GT(most, 12);
  EXPECT_LT(most, 60);  // 130 with a pause of 5 ms
}

TEST(Shards, SplitMoveAndMergeCommandsRunSequentially) {
  Scenario scenario = Moving();
  const auto order = [&](std::string id, FaultKind kind, std::string key,
                         std::uint32_t group = 0) {
    FaultSpec next = scenario.faults.timeline.front();
    next.id = std::move(id);
    next.kind = kind;
    next.key = std::move(key);
    next.group = group;
    next.trigger.at += kMillisecond;  // the first one is under way
    scenario.faults.timeline.push_back(next);
  };
  order("split", FaultKind::kSplitShard, "k12");
  order("back", FaultKind::kMoveShard, "k12", 2);
  order("again", FaultKind::kMoveShard, "k12", 3);
  order("merge", FaultKind::kMergeShard, "k12");
  order("futile", FaultKind::kMergeShard, "k12");
  scenario.faults.timeline.back().optional = true;  // so it is not retried
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_EQ(Places(result), 1u);
  for (std::size_t i = 0; i < 5; ++i) {
    EXPECT_EQ(result.ledger.entries()[i].verdict(), FaultVerdict::kEffective);
  }
  EXPECT_EQ(result.ledger.entries()[5].verdict(), FaultVerdict::kMasked);
}

TEST(Shards, BalancerSplitsAnOverloadedShard) {
  Scenario scenario = Sharded();
  scenario.run.length = 3 * kSecond;
  Kv(scenario.cluster).shards = 1;
  Kv(scenario.cluster).balancer = {.on = true,
                                   .every = 100 * kMillisecond,
                                   .rest = 500 * kMillisecond,
                                   .split_above = 64 << 20,
                                   .hot = 50};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_EQ(Places(result), 2u);
}

Scenario Hashed(Scenario scenario) {
  Kv(scenario.cluster).placement = shard::Placement::kHash;
  return scenario;
}

TEST(Shards, KeysPlacedByHashMoveWithTheirSlots) {
  Scenario scenario = Hashed(Moving());
  scenario.faults.timeline.front().key = "k2";
  scenario.workload.mix = {
      .get = 30, .put = 30, .del = 10, .cas = 10, .scan = 20};
  scenario.workload.records = true;
  FaultSpec split = At("split", FaultKind::kSplitShard, kMoveAt / 2, {});
  split.key = "k7";
  scenario.faults.timeline.push_back(split);
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_GT(result.metrics.operations.ok, 200u);
  EXPECT_EQ(Places(result), 2u);
  const auto& ledger = result.ledger.entries();
  EXPECT_EQ(ledger[0].verdict(), FaultVerdict::kEffective);
  EXPECT_EQ(ledger[1].effect.text,
            absl::StrCat("requested a split at slot ", shard::SlotOf("k7")));
  const ShardMap& map = *result.shard_map_history.back().map;
  EXPECT_EQ(map.GroupOf("k2"), 3u);
  EXPECT_EQ(map.GroupOf("k3"), 2u);
}

TEST(Shards, BalancerSplitsAnOverloadedHashSlotRange) {
  Scenario scenario = Hashed(Sharded());
  scenario.run.length = 3 * kSecond;
  Kv(scenario.cluster).shards = 1;
  Kv(scenario.cluster).balancer = {.on = true,
                                   .every = 100 * kMillisecond,
                                   .rest = 500 * kMillisecond,
                                   .split_above = 64 << 20,
                                   .hot = 50};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_EQ(Places(result), 2u);
  for (const ShardMap::Shard& shard :
       result.shard_map_history.back().map->Shards()) {
    EXPECT_TRUE(shard.begin.empty() || shard.begin.starts_with("slot "));
  }
}

// The part of the operations, in percent, that the busiest group gets while the
// clients go through 100 neighbouring keys.
std::size_t BusiestGroup(Scenario scenario) {
  Kv(scenario.cluster).groups = 4;
  scenario.workload.keys = {.count = 1000,
                            .pick = {KeyDistribution::Kind::kAscending}};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  std::map<GroupId, std::size_t> operations;
  std::size_t all = 0;
  for (const reports::Operation& op : result.history.ops()) {
    const Slice key = result.history.key_name(op.key);
    if (op.op_id > 1000 || key.size() != 4 || key[1] != '2') continue;
    ++operations[GroupId(result.shard_map_history.back().map->GroupOf(key))];
    ++all;
  }
  EXPECT_EQ(all, 100u);
  std::size_t most = 0;
  for (const auto& [group, count] : operations) most = std::max(most, count);
  return 100 * most / all;
}

TEST(Shards, HashPlacementSpreadsSequentialKeys) {
  EXPECT_EQ(BusiestGroup(Sharded()), 100u);
  EXPECT_LT(BusiestGroup(Hashed(Sharded())), 40u);
}

TEST(Shards, MoveSucceedsIfSourceDisksAreNearlyFull) {
  Scenario scenario = Moving();
  scenario.cluster.nodes = 6;
  scenario.workload.preload = true;
  FaultSpec full = At("full", FaultKind::kDiskFull, kMoveAt / 2,
                      {Target::Node(NodeId{1}), Target::Node(NodeId{2}),
                       Target::Node(NodeId{3})},
                      10 * kSecond);
  full.spare = 8 << 20;
  FaultSpec granted = At("granted", FaultKind::kPause, 0,
                         {Target::Node(NodeId{6})}, kMillisecond);
  granted.trigger.kind = FaultTrigger::Kind::kEvent;
  granted.trigger.event = FaultEvent::kShardGranted;
  scenario.faults.timeline.insert(scenario.faults.timeline.end(),
                                  {full, granted});
  EXPECT_EQ(MustRun(scenario).ledger.entries()[2].verdict(),
            FaultVerdict::kEffective);
}

TEST(Shards, IndexIsAlsoCreatedInEmptyGroups) {
  Scenario scenario = Moving();
  Kv(scenario.cluster).shards = 1;
  scenario.workload.records = true;
  scenario.workload.index_at = 1;  // even before the client has started
  RunOptions options;
  options.system_options.As<KvOptions>().query =
      *query::Parse("explain count k* where color = 'red'");
  const RunResult result = MustRun(scenario, options);
  EXPECT_TRUE(
      absl::StrContains(absl::StrJoin((*Kv(result).query_result)->plan, "\n"),
                        "by_color in group 3"));
}

query::QueryResult AnswerOf(Scenario scenario, const char* text) {
  scenario.run.length = 100 * kMillisecond;
  scenario.workload.preload = true;
  scenario.workload.keys.count = 100;
  scenario.workload.mix = {.get = 1, .put = 0};
  RunOptions options;
  options.system_options.As<KvOptions>().query = *query::Parse(text);
  const RunResult result = MustRun(scenario, options);
  EXPECT_TRUE(Kv(result).query_result.has_value() &&
              Kv(result).query_result->ok())
      << text;
  return **Kv(result).query_result;
}

TEST(Shards, QueryResultsMatchForRangeAndHashPlacement) {
  for (const char* text :
       {"scan k1* limit 7", "scan * after k42 limit 30", "scan k* desc limit 9",
        "scan * desc after k7", "scan * where key starts 'k5' and value != ''",
        "count [k2, k7)", "max value *", "count * by key"}) {
    SCOPED_TRACE(text);
    const query::QueryResult range = AnswerOf(Sharded(), text);
    const query::QueryResult hash = AnswerOf(Hashed(Sharded()), text);
    EXPECT_EQ(range.rows, hash.rows);
    EXPECT_EQ(range.continue_after, hash.continue_after);
    EXPECT_EQ(range.aggregates, hash.aggregates);
    EXPECT_GT(range.rows.size() + range.aggregates.size(), 0u);
  }
}

TEST(Shards, EveryGroupSurvivesPermanentMinorityFailures) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Scenario scenario = Moving();
    scenario.run.core = HealedCore::kSmallest;
    RunOptions options;
    options.seed = seed;
    const RunResult result = MustRun(scenario, options);
    EXPECT_EQ(result.end_reason, RunEnd::kCompleted) << result.stuck_on;
    EXPECT_TRUE(result.findings.empty());
    EXPECT_FALSE(result.lost_nodes.empty());
  }
}

TEST(Shards, ANodeLeavesAllItsGroupsAndJoinsThemAgain) {
  Scenario scenario = Moving();
  Kv(scenario.cluster).copies = 4;
  FaultSpec leaves = At("leaves", FaultKind::kMembership, 200 * kMillisecond,
                        {Target::Node(NodeId{3})});
  leaves.membership_action = MembershipAction::kRemove;
  FaultSpec joins = leaves;
  joins.id = "joins";
  joins.trigger.at = 800 * kMillisecond;
  joins.membership_action = MembershipAction::kAdd;
  scenario.faults.timeline.push_back(leaves);
  for (const bool returns : {false, true}) {
    if (returns) scenario.faults.timeline.push_back(joins);
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    const auto& owners = result.history.final_state().owners;
    EXPECT_EQ(owners.front().nodes.size(), returns ? 4u : 3u);
  }
}

// All nodes have replicas of both groups.
TEST(Shards, VoterChangeAffectsOnlyTheNamedGroup) {
  Scenario scenario = Sharded();
  Kv(scenario.cluster).copies = 4;
  FaultSpec voters = At("voters", FaultKind::kMembership, 300 * kMillisecond,
                        {Target::Node(NodeId{1}), Target::Node(NodeId{2}),
                         Target::Node(NodeId{4})});
  voters.membership_action = MembershipAction::kSetVoters;
  voters.group = 3;
  scenario.faults.timeline = {voters};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_EQ(result.ledger.entries()[0].verdict(), FaultVerdict::kEffective);
  std::set<std::size_t> copies;
  for (const auto& owners : result.history.final_state().owners) {
    copies.insert(owners.nodes.size());
  }
  EXPECT_EQ(copies, (std::set<std::size_t>{3, 4}));
}

// n2 dies for good and is replaced in all its groups.
Scenario WithoutN2() {
  Scenario scenario = Sharded();
  scenario.run.length = 3 * kSecond;
  scenario.cluster.nodes = 5;
  Kv(scenario.cluster).groups = 3;
  Kv(scenario.cluster).balancer.replace_after = 300 * kMillisecond;
  scenario.faults.timeline = {At("dead", FaultKind::kCrash, 300 * kMillisecond,
                                 {Target::Node(NodeId{2})})};
  return scenario;
}

void ExpectThreeCopiesWithoutN2(const RunResult& result) {
  for (const auto& owners : result.history.final_state().owners) {
    EXPECT_EQ(owners.nodes.size(), 3u);
    for (const reports::NameId node : owners.nodes) {
      EXPECT_NE(result.history.name(node), "n2");
    }
  }
}

TEST(Shards, DeadNodesReplicasAreRecreatedOnOtherNodes) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    SCOPED_TRACE(seed);
    RunOptions options;
    options.seed = seed;
    const RunResult result = MustRun(WithoutN2(), options);
    ExpectHealthy(result);
    ExpectThreeCopiesWithoutN2(result);
  }
}

// The nodes find the replicas that they have created while they ran.
TEST(Shards, ReplacedMembersSurviveAPowerLossOfTheCluster) {
  Scenario scenario = WithoutN2();
  std::vector<Target> others;
  for (const std::uint32_t node : {1u, 3u, 4u, 5u}) {
    others.push_back(Target::Node(NodeId{node}));
  }
  scenario.faults.timeline.push_back(At(
      "dark", FaultKind::kPowerLoss, 2 * kSecond, others, 200 * kMillisecond));
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  ExpectThreeCopiesWithoutN2(result);
}

bool Reached(const RunResult& result, Mark mark) {
  return std::any_of(result.marks.begin(), result.marks.end(),
                     [mark](const auto& one) { return one.first == mark; });
}

// The places of n2 in its groups are taken. Then it returns.
Scenario N2Returns() {
  Scenario scenario = WithoutN2();
  scenario.run.length = 4 * kSecond;
  scenario.faults.timeline.front().duration =
      NanosRange{2 * kSecond, 2 * kSecond};
  return scenario;
}

TEST(Shards, AReplacedNodeThatReturnsDeletesItsReplicas) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    SCOPED_TRACE(seed);
    RunOptions options;
    options.seed = seed;
    const RunResult result = MustRun(N2Returns(), options);
    ExpectHealthy(result);
    ExpectThreeCopiesWithoutN2(result);
    EXPECT_TRUE(Reached(result, Mark::kReplacedNodeReturned));
    EXPECT_TRUE(Reached(result, Mark::kReplicaDeleted));
  }
}

// Also while it deletes them.
TEST(Shards, ReplacedNodeMayCrashWhileDeletingItsReplicas) {
  for (const Nanos after : {10, 50, 60, 70, 100}) {
    SCOPED_TRACE(after);
    Scenario scenario = N2Returns();
    scenario.faults.timeline.push_back(
        At("again", FaultKind::kPowerLoss,
           2300 * kMillisecond + after * kMillisecond,
           {Target::Node(NodeId{2})}, 100 * kMillisecond));
    const RunResult result = MustRun(scenario);
    ExpectHealthy(result);
    ExpectThreeCopiesWithoutN2(result);
    EXPECT_TRUE(Reached(result, Mark::kReplicaDeleted));
  }
}

// An operator moves the replicas of a group to other nodes, and back.
TEST(Shards, RemovedNodeRejoinsAGroupWithAFreshReplica) {
  Scenario scenario = WithoutN2();
  scenario.run.length = 4 * kSecond;
  FaultSpec others = At("others", FaultKind::kMembership, 500 * kMillisecond,
                        {Target::Node(NodeId{3}), Target::Node(NodeId{4}),
                         Target::Node(NodeId{5})});
  others.membership_action = MembershipAction::kSetVoters;
  others.group = 2;
  FaultSpec back = others;
  back.id = "back";
  back.trigger.at = 2 * kSecond;
  back.nodes = {Target::Node(NodeId{1}), Target::Node(NodeId{2}),
                Target::Node(NodeId{3})};
  scenario.faults.timeline = {others, back};
  const RunResult result = MustRun(scenario);
  ExpectHealthy(result);
  EXPECT_TRUE(Reached(result, Mark::kReplicaDeleted));
  EXPECT_TRUE(Reached(result, Mark::kGroupRejoined));
}

// n2 finds one of its groups damaged and stops that replica. It continues in
// the other group, which it may lead.
TEST(Shards, HaltedReplicaDoesNotStopOtherGroupsOnItsNode) {
  Scenario scenario = Sharded();
  scenario.run.length = 2 * kSecond;
  scenario.run.settle = 3 * kSecond;
  Kv(scenario).storage.memory.checkpoint_every = 4 * kKiB;
  const Target n2 = Target::Node(NodeId{2});
  FaultSpec rot = At("rot", FaultKind::kBitRot, kSecond, {n2});
  rot.files = FileClass::kStorage;
  rot.bits = {40, 40};
  FaultSpec lead =
      At("lead", FaultKind::kMembership, 1600 * kMillisecond, {n2});
  lead.membership_action = MembershipAction::kTransferLeader;
  scenario.faults.timeline = {At("down", FaultKind::kCrash, 900 * kMillisecond,
                                 {n2}, 300 * kMillisecond),
                              rot, lead};
  for (const std::uint64_t seed : {15u, 21u, 26u}) {  // n2 leads in the end
    SCOPED_TRACE(seed);
    RunOptions options;
    options.seed = seed;
    const RunResult result = MustRun(scenario, options);
    ExpectHealthy(result);
    EXPECT_EQ(result.halts.size(), 1u);
  }
}

}  // namespace
}  // namespace wringer::sim

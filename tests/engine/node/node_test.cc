// Two groups on the same three nodes. Each has its own log and its own data.
#include "engine/node/node.h"

#include <gtest/gtest.h>

#include "engine/node/shard_balancer.h"
#include "engine/txn/step.h"
#include "tests/engine/replica/test_cluster.h"
#include "tests/engine/test_node.h"

namespace wringer::node {
namespace {

using client::OpOutcome;
using replica::ReplicaState;
using replica::TestCluster;
using replica::TestClusterOptions;

constexpr GroupId kOther{3};

// Groups 2 and 3. The cluster's client uses group 3.
TestClusterOptions TwoGroups() {
  TestClusterOptions options;
  options.model = "raft";
  options.nodes = 3;
  options.adjust_node = [](NodeOptions* node) {
    replica::ReplicaOptions& first = node->replicas.front();
    // With equal random timeouts, the nodes would split their votes.
    first.replication.random_key = first.replication.self.value();
    replica::ReplicaOptions other = first;
    other.group = kOther;
    other.log.directory = "/g3-log";
    other.engine.directory = "/g3-data";
    other.replication.random_key += 100;
    node->replicas.push_back(other);
  };
  options.adjust_client = [](client::ClientOptions* client) {
    client->group = kOther;
  };
  return options;
}

TEST(Node, WriteToOneReplicaGroupDoesNotAffectAnother) {
  TestCluster cluster(TwoGroups());
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  EXPECT_EQ(cluster.Get("k").reply.value, "v");
  cluster.Run(1 * kSecond);
  for (std::uint32_t i = 1; i <= 3; ++i) {
    const Node& node = cluster.process(NodeId{i});
    EXPECT_EQ(node.Find(kFirstDataGroup)->Inspect().state_digest, 0u);
    EXPECT_NE(node.Find(kOther)->Inspect().state_digest, 0u);
    EXPECT_EQ(node.counters().unknown_group_frames, 0u);
  }
  EXPECT_EQ(cluster.process(NodeId{1}).Find(GroupId{9}), nullptr);
}

TEST(Node, EveryGroupSurvivesAPowerLoss) {
  TestCluster cluster(TwoGroups());
  cluster.BootAll();
  ASSERT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  for (std::uint32_t i = 1; i <= 3; ++i) cluster.PowerLoss(NodeId{i});
  for (std::uint32_t i = 1; i <= 3; ++i) cluster.Boot(NodeId{i});
  EXPECT_EQ(cluster.Get("k").reply.value, "v");
  EXPECT_EQ(cluster.defects(), 0u);
}

// A new leader of group 2 must write to its log, and fails.
void HaltFirstGroup(TestCluster& cluster) {
  sim::IoFault fault;
  fault.op = sim::DiskOp::kSync;
  fault.path = "/log";
  for (std::uint32_t i = 1; i <= 3; ++i) {
    cluster.disk(NodeId{i}).AddFault(fault);
    cluster.process(NodeId{i})
        .Find(kFirstDataGroup)
        ->TransferLeadership(kNoNode);
  }
  EXPECT_TRUE(
      cluster.RunUntil([&] { return !cluster.recorder().halts.empty(); }));
}

TEST(Node, HaltedReplicaGroupDoesNotAffectOtherGroups) {
  TestCluster cluster(TwoGroups());
  cluster.BootAll();
  HaltFirstGroup(cluster);
  EXPECT_EQ(cluster.Put("k", "v").op_outcome, OpOutcome::kOk);
  for (std::uint32_t i = 1; i <= 3; ++i) {
    EXPECT_EQ(cluster.process(NodeId{i}).Find(kOther)->Inspect().state,
              ReplicaState::kServing);
  }
}

// The nodes end transactions whose clients have died.
TestClusterOptions WithTransactions() {
  TestClusterOptions options = TwoGroups();
  options.adjust_node = [groups = options.adjust_node](NodeOptions* node) {
    groups(node);
    const std::vector<NodeId> nodes = {NodeId{1}, NodeId{2}, NodeId{3}};
    client::ShardedOptions client;
    client.client.cluster = node->replicas.front().cluster;
    client.client.nodes = client.directory_nodes = nodes;
    client.client.session_open_level = {wire::WriteLevelKind::kQuorum, 0};
    client.groups = {{kFirstDataGroup, nodes}, {kOther, nodes}};
    node->txn_resolver = {.client = client, .first_op = OpId{10'000}};
  };
  return options;
}

// A replica of group 3 has locks of this transaction.
bool HasLocks(TestCluster& cluster, OpId id) {
  for (std::uint32_t i = 1; i <= 3; ++i) {
    const auto* const records =
        cluster.process(NodeId{i}).Find(kOther)->transactions();
    const auto record = records->find(id);
    if (record != records->end() &&
        record->second.state == txn::TxnRecord::State::kPrepared) {
      return true;
    }
  }
  return false;
}

// A client dies when group 3 has its part of a transaction.
void Leave(TestCluster& cluster, std::uint64_t number,
           const std::vector<GroupId>& groups = {kFirstDataGroup, kOther}) {
  std::string part;
  txn::EncodeStep({.txns = {OpId{2 * number}},
                   .groups = groups,
                   .part = {.expects = {},
                            .ops = {{.op = OpId{2 * number + 1},
                                     .key = "k" + std::to_string(number)}}}},
                  &part);
  const OpId op = cluster.Start(wire::OpKind::kTxn, "", part);
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.done.contains(op); }));
}

// Then group 2 halts.
void LeaveWithoutFirstGroup(TestCluster& cluster, std::uint64_t transactions) {
  cluster.BootAll();
  Leave(cluster, transactions + 1);  // so that the nodes have their sessions
  cluster.Run(5 * kSecond);
  HaltFirstGroup(cluster);
  for (std::uint64_t i = 1; i <= transactions; ++i) Leave(cluster, i);
}

// The requests that group 2 gets for so many transactions. It answers none.
std::uint64_t RequestsFor(std::uint64_t transactions) {
  TestCluster cluster(WithTransactions());
  LeaveWithoutFirstGroup(cluster, transactions);
  cluster.Run(20 * kSecond);
  std::uint64_t requests = 0;
  for (std::uint32_t i = 1; i <= 3; ++i) {
    requests +=
        cluster.process(NodeId{i}).Find(kFirstDataGroup)->counters().requests;
  }
  return requests;
}

// Else a group with too much work would get more and more of it.
TEST(Node, LimitsConcurrentRecoveryOfAbandonedTransactions) {
  const std::uint64_t requests = RequestsFor(20);
  EXPECT_GT(requests, 100u);
  EXPECT_LT(RequestsFor(200), 2 * requests);
}

TEST(Node, UnresponsiveGroupDelaysOnlyItsOwnTransactions) {
  constexpr std::uint64_t kMany = 100;
  TestCluster cluster(WithTransactions());
  LeaveWithoutFirstGroup(cluster, kMany);
  cluster.Run(5 * kSecond);
  Leave(cluster, kMany + 2, {kOther});
  const auto locked = [&] { return HasLocks(cluster, OpId{2 * kMany + 4}); };
  EXPECT_TRUE(locked());
  EXPECT_TRUE(cluster.RunUntil([&] { return !locked(); }));
}

// Every node of the old list has left the cluster.
TEST(Node, RecoversAbandonedTransactionsAfterAllNodesAreReplaced) {
  TestClusterOptions options = TwoGroups();
  options.adjust_node = [groups = options.adjust_node](NodeOptions* node) {
    groups(node);
    const std::vector<NodeId> gone = {NodeId{8}, NodeId{9}};
    client::ShardedOptions client;
    client.client.cluster = node->replicas.front().cluster;
    client.client.nodes = client.directory_nodes = gone;
    client.client.session_open_level = {wire::WriteLevelKind::kQuorum, 0};
    client.client.deadline = 600 * kSecond;
    client.client.max_attempts = 10'000;
    client.groups = {{kFirstDataGroup, gone}, {kOther, gone}};
    node->txn_resolver = {.client = client, .first_op = OpId{1000}};
  };
  TestCluster cluster(options);
  cluster.BootAll();
  // A client dies before group 2 gets its part.
  std::string part;
  txn::EncodeStep(
      {.txns = {OpId{500}},
       .groups = {kFirstDataGroup, kOther},
       .part = {.expects = {}, .ops = {{.op = OpId{501}, .key = "k"}}}},
      &part);
  const OpId op = cluster.Start(wire::OpKind::kTxn, "", part);
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.done.contains(op); }));
  const auto locked = [&] { return HasLocks(cluster, OpId{500}); };
  cluster.Run(5 * kSecond);
  EXPECT_TRUE(locked());
  for (std::uint32_t i = 1; i <= 3; ++i) {
    cluster.process(NodeId{i}).SetNodes({NodeId{1}, NodeId{2}, NodeId{3}});
  }
  EXPECT_TRUE(cluster.RunUntil([&] { return !locked(); }));
}

// A network that loses every message, so that all operations fail.
struct LostSurveys : env::MessageBus, client::CompletionSink {
  std::string AcquireBuffer() override { return {}; }
  void SetReceiver(env::MessageReceiver*) override {}
  void Send(NodeId, std::string) override {}
  void OnCompleted(client::Completion& completion) override {
    ++ended;
    balancer->OnCompleted(completion);
  }
  std::optional<ShardBalancer> balancer;
  int ended = 0;
};

TEST(ShardBalancer, IgnoresLoadReportsRequestedInAnEarlierTerm) {
  fakes::TestNode node(nullptr);
  LostSurveys lost;
  node.env()->bus = &lost;
  client::ShardedOptions options;
  options.client.nodes = options.directory_nodes = {NodeId{1}};
  options.groups = {{kFirstDataGroup, {NodeId{1}}}};
  client::ShardedClient client(options, node.env(), &lost);
  client.Start();
  const shard::BalancerOptions balance;
  const std::vector<GroupId> groups = {kFirstDataGroup};
  lost.balancer.emplace(balance, groups, Term{1}, node.env(), &client);
  node.Wait(balance.every);
  lost.balancer->Poll();
  lost.balancer.emplace(balance, groups, Term{2}, node.env(), &client);
  node.Wait(balance.every + 20 * kSecond);
  ASSERT_EQ(lost.ended, 1);
  lost.balancer->Poll();
  node.Wait(20 * kSecond);
  EXPECT_EQ(lost.ended, 2);
}

TEST(NodeOptions, ConflictingReplicaOptionsAreRejected) {
  replica::ReplicaOptions one;
  one.replication.self = NodeId{1};
  one.log.directory = "/a";
  one.engine.directory = "/b";
  replica::ReplicaOptions other = one;
  other.group = kOther;
  EXPECT_FALSE(Validate({}).ok());
  EXPECT_TRUE(Validate({.replicas = {one}}).ok());
  EXPECT_FALSE(Validate({.replicas = {one, one}}).ok());
  // Both use the same directory.
  EXPECT_FALSE(Validate({.replicas = {one, other}}).ok());
  other.log.directory = "/c";
  other.engine.directory = "/d";
  EXPECT_TRUE(Validate({.replicas = {one, other}}).ok());
  other.cluster = 7;
  EXPECT_FALSE(Validate({.replicas = {one, other}}).ok());
}

}  // namespace
}  // namespace wringer::node

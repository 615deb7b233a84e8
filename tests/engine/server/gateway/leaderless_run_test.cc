// Redis commands on a leaderless cluster, which has neither batches nor
// conditions.
#include "engine/server/gateway/leaderless_run.h"

#include <gtest/gtest.h>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "tests/engine/server/gateway/fake_cluster.h"

namespace wringer::gateway {
namespace {

using client::OpOutcome;
using wire::OpKind;
using Kinds = std::vector<OpKind>;

GatewayOptions Leaderless() {
  GatewayOptions options;
  options.leaderless = true;
  options.read_level = {wire::ReadLevelKind::kStrong, 0};
  return options;
}

TEST(LeaderlessGateway, ExecutesOperationsSequentially) {
  FakeClient client(Leaderless());
  client.connection.Feed(
      Encode({"SET", "a", "1"}) + Encode({"MSET", "b", "2"}) +
      Encode({"PING"}) + Encode({"MGET", "a", "x", "b"}) +
      Encode({"EXISTS", "a", "x"}) + Encode({"STRLEN", "a"}));
  EXPECT_EQ(client.cluster.waiting(), 1u);
  while (client.cluster.Step()) {
    EXPECT_LE(client.cluster.waiting(), 1u);
  }
  EXPECT_EQ(client.replies,
            "+OK\r\n+OK\r\n+PONG\r\n*3\r\n$1\r\n1\r\n$-1\r\n$1\r\n2\r\n:1\r\n"
            ":1\r\n");
}

TEST(LeaderlessGateway, DeleteCountsTheKeysThatHadAValue) {
  FakeClient client(Leaderless());
  client.Ask({"SET", "a", "1"});
  client.cluster.executed.clear();
  EXPECT_EQ(client.Ask({"DEL", "a", "x", "a"}), ":1\r\n");
  EXPECT_EQ(client.cluster.executed,
            (Kinds{OpKind::kGet, OpKind::kDelete, OpKind::kGet, OpKind::kGet}));
  EXPECT_EQ(client.Ask({"GET", "a"}), "$-1\r\n");
}

TEST(LeaderlessGateway, DeleteWritesATombstoneEvenIfAWeakReadFindsNothing) {
  for (const auto level :
       {wire::ReadLevelKind::kLocal, wire::ReadLevelKind::kQuorum}) {
    GatewayOptions options = Leaderless();
    options.read_level = {level, 0};
    FakeClient client(options);
    client.Ask({"SET", "a", "1"});
    client.cluster.executed.clear();
    EXPECT_EQ(client.Ask({"DEL", "a", "x"}), ":1\r\n");
    EXPECT_EQ(client.cluster.executed, (Kinds{OpKind::kGet, OpKind::kDelete,
                                              OpKind::kGet, OpKind::kDelete}));
  }
}

TEST(LeaderlessGateway, ReadonlyCommandHasNoEffect) {
  FakeClient client(Leaderless());
  const std::string levels = client.Ask({"LEVELS"});
  EXPECT_EQ(client.Ask({"READONLY"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"LEVELS"}), levels);
  EXPECT_EQ(client.Ask({"READWRITE"}), "+OK\r\n");
}

TEST(LeaderlessGateway, UnsupportedCommandsAreRejectedByName) {
  FakeClient client(Leaderless());
  const std::vector<std::vector<std::string>> commands = {
      {"INCR", "n"},
      {"DECRBY", "n", "2"},
      {"APPEND", "k", "v"},
      {"GETSET", "k", "v"},
      {"GETDEL", "k"},
      {"SETNX", "k", "v"},
      {"MSETNX", "k", "v"},
      {"HSET", "h", "f", "v"},
      {"HDEL", "h", "f"},
      {"SET", "k", "v", "NX"},
      {"SET", "k", "v", "GET"},
      {"MSET", "a", "1", "b", "2"},
      {"KEYS", "*"},
      {"SCAN", "0"},
      {"DBSIZE"},
      {"QUERY", "count *"}};
  for (const std::vector<std::string>& command : commands) {
    const std::string reply = client.Ask(command);
    EXPECT_TRUE(absl::StartsWith(reply, "-ERR '")) << reply;
    EXPECT_TRUE(absl::StrContains(reply, absl::AsciiStrToLower(command[0])))
        << reply;
    EXPECT_TRUE(absl::StrContains(reply, "model = \"raft\"")) << reply;
  }
  EXPECT_TRUE(client.cluster.executed.empty());
}

TEST(LeaderlessGateway, IncrIsSupportedWithMergeableCounters) {
  GatewayOptions options = Leaderless();
  options.merges_counters = true;
  FakeClient client(options);
  EXPECT_EQ(client.Ask({"INCR", "n"}), ":1\r\n");
  EXPECT_EQ(client.Ask({"DECRBY", "n", "5"}), ":-4\r\n");
  EXPECT_EQ(client.cluster.executed, (Kinds{OpKind::kBatch, OpKind::kBatch}));
  EXPECT_TRUE(absl::StartsWith(client.Ask({"APPEND", "n", "5"}), "-ERR '"));
}

TEST(LeaderlessGateway, VersionsCommandReturnsAllConcurrentValues) {
  FakeClient client(Leaderless());
  EXPECT_EQ(client.Ask({"VERSIONS", "k"}), "*0\r\n");
  client.Ask({"SET", "k", "a"});
  EXPECT_EQ(client.Ask({"VERSIONS", "k"}), "*1\r\n$1\r\na\r\n");
  client.cluster.others = {"b", "c"};
  EXPECT_EQ(client.Ask({"VERSIONS", "k"}),
            "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n");
  EXPECT_EQ(client.Ask({"GET", "k"}), "$1\r\na\r\n");
}

TEST(LeaderlessGateway, MultiAllowsOnlyOneOperation) {
  FakeClient client(Leaderless());
  client.Ask({"MULTI"});
  client.Ask({"SET", "a", "1"});
  EXPECT_EQ(client.Ask({"EXEC"}), "*1\r\n+OK\r\n");
  client.Ask({"MULTI"});
  client.Ask({"SET", "a", "2"});
  EXPECT_TRUE(absl::StartsWith(client.Ask({"SET", "b", "2"}), "-ERR MULTI"));
  EXPECT_TRUE(absl::StartsWith(client.Ask({"EXEC"}), "-EXECABORT"));
  EXPECT_EQ(client.Ask({"MGET", "a", "b"}), "*2\r\n$1\r\n1\r\n$-1\r\n");
}

TEST(LeaderlessGateway, TryagainIsReturnedOnlyForUnexecutedCommands) {
  FakeClient client(Leaderless());
  client.connection.Feed(Encode({"SET", "a", "1"}) + Encode({"SET", "b", "1"}) +
                         Encode({"SET", "c", "1"}));
  client.cluster.Step();
  client.cluster.Step(OpOutcome::kUnknown);
  EXPECT_TRUE(absl::StartsWith(client.replies, "+OK\r\n-UNKNOWN "));
  EXPECT_TRUE(absl::StrContains(client.replies, "\r\n-TRYAGAIN not executed"));
  EXPECT_FALSE(client.cluster.Step());

  // Some keys are deleted, so the command was executed in part.
  client.replies.clear();
  client.connection.Feed(Encode({"DEL", "a", "b"}));
  client.cluster.Step();
  client.cluster.Step();
  client.cluster.Step(OpOutcome::kFailed);
  EXPECT_TRUE(absl::StartsWith(client.replies, "-UNKNOWN ")) << client.replies;
}

TEST(LeaderlessGateway, PipelineStopsWhenTheClientDisconnects) {
  FakeClient client(Leaderless());
  client.connection.Feed(Encode({"SET", "a", "1"}) + Encode({"SET", "b", "1"}));
  client.connection.Kill();
  while (client.cluster.Step()) {
  }
  EXPECT_EQ(client.cluster.executed, Kinds{OpKind::kPut});
}

}  // namespace
}  // namespace wringer::gateway

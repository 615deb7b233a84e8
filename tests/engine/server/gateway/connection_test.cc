// Runs, transactions, and what clients are told when the cluster fails.
#include "engine/server/gateway/connection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/server/gateway/glob.h"
#include "engine/txn/decimal.h"
#include "tests/engine/server/gateway/fake_cluster.h"

namespace wringer::gateway {
namespace {

using client::OpOutcome;
using wire::OpKind;
using Kinds = std::vector<OpKind>;

std::string Repeat(const std::vector<std::string>& words, int times) {
  std::string bytes;
  for (int i = 0; i < times; ++i) bytes += Encode(words);
  return bytes;
}

TEST(Pipeline, ConsecutiveCommandsAreBatchedIntoOneOperation) {
  FakeClient client;
  client.connection.Feed(Repeat({"INCR", "n"}, 16) + Encode({"PING"}) +
                         Encode({"DEL", "a", "b"}) + Repeat({"GET", "n"}, 9));
  while (client.cluster.Step()) {
  }
  EXPECT_EQ(client.cluster.executed, (Kinds{OpKind::kBatch, OpKind::kRead}));
  EXPECT_TRUE(absl::StrContains(client.replies, ":16\r\n+PONG\r\n:0\r\n$2"));
  // Deleting a key without a value stores no tombstone.
  EXPECT_EQ(client.cluster.data.size(), 1u);
  client.connection.Feed(Repeat({"SET", "k", "v"}, 300));
  while (client.cluster.Step()) {
  }
  EXPECT_EQ(client.cluster.executed.size(), 2u + 3u);
}

TEST(Ttl, ExpiryCommandsReplyAsInRedis) {
  FakeClient client;
  const auto ask = [&](Slice line) {
    return client.Ask(absl::StrSplit(line, ' '));
  };
  const std::vector<std::pair<Slice, Slice>> asked = {
      {"SET k v EX 100", "+OK"},
      {"TTL k", ":100"},
      {"PTTL k", ":100000"},
      {"EXPIRETIME k", ":1000100"},
      {"APPEND k w", ":2"},
      {"TTL k", ":100"},
      {"SET k v KEEPTTL", "+OK"},
      {"TTL k", ":100"},
      {"EXPIRE k 50 GT", ":0"},
      {"EXPIRE k 50 LT", ":1"},
      {"PERSIST k", ":1"},
      {"PERSIST k", ":0"},
      {"TTL k", ":-1"},
      {"TTL none", ":-2"},
      {"GETEX k PX 9000", "$1\r\nv"},
      {"TTL k", ":9"},
      {"RENAME k l", "+OK"},
      {"TTL l", ":9"},
      {"SETRANGE l 1 w", ":2"},
      {"TTL l", ":9"},
      {"EXPIRE l -1", ":1"},
      {"EXISTS l", ":0"},
      {"SETEX k 0 v", "-ERR invalid expire time in 'setex' command"},
      {"SET k v EX 1 PX 1", "-ERR syntax error"},
      {"SET k v EX", "-ERR syntax error"},
      {"EXPIRE k 1 NX GT",
       "-ERR NX and XX, GT or LT options at the same time are not compatible"},
      {"EXPIRE k 9223372036854775807",
       "-ERR invalid expire time in 'expire' command"}};
  for (const auto& [line, reply] : asked) {
    EXPECT_EQ(ask(line), absl::StrCat(reply, "\r\n")) << line;
  }
}

TEST(Ttl, InsideMultiIsComputedAtExecTime) {
  FakeClient client;
  client.Ask({"SET", "k", "v", "EX", "100"});
  client.Ask({"MULTI"});
  client.Ask({"TTL", "k"});
  client.clock.now += 30 * kSecond;
  EXPECT_EQ(client.Ask({"EXEC"}), "*1\r\n:70\r\n");
}

TEST(Pipeline, WriteBeforeResetKeepsItsDurabilityLevel) {
  GatewayOptions options;
  options.write_levels = {wire::WriteLevelKind::kAll};
  FakeClient client(options);
  client.Ask({"LEVELS", "WRITE", "all"});
  client.connection.Feed(Encode({"SET", "k", "v"}) + Encode({"RESET"}));
  EXPECT_EQ(client.cluster.write_level.kind, wire::WriteLevelKind::kAll);
  client.cluster.Step();
}

TEST(FlushAll, ReportsAPartialDeletion) {
  FakeClient client;
  client.Ask({"MSET", "a", "1", "b", "2"});
  client.cluster.max_items = 1;
  for (const int steps : {1, 2}) {  // the second step deletes a key
    client.replies.clear();
    client.connection.Feed(Encode({"FLUSHALL"}));
    for (int i = 0; i < steps; ++i) client.cluster.Step();
    client.cluster.Step(OpOutcome::kFailed);
    EXPECT_TRUE(absl::StartsWith(
        client.replies, steps == 1 ? "-TRYAGAIN" : "-UNKNOWN only some keys"));
  }
}

TEST(FlushAll, AWrongArgumentDeletesNothing) {
  FakeClient client;
  client.Ask({"SET", "a", "1"});
  EXPECT_EQ(client.Ask({"FLUSHDB", "3"}), "-ERR syntax error\r\n");
  EXPECT_EQ(client.Ask({"EXISTS", "a"}), ":1\r\n");
  EXPECT_EQ(client.Ask({"FLUSHALL", "async"}), "+OK\r\n");
}

TEST(SlowLog, RecordsCommandsSlowerThanTheThreshold) {
  FakeClient client;
  client.connection.Feed(Encode({"SET", "k", std::string(200, 'x')}));
  client.clock.now += 20 * kMillisecond;
  client.cluster.Step();
  EXPECT_EQ(client.Ask({"SLOWLOG", "LEN"}), ":1\r\n");
  const std::string shown = client.Ask({"SLOWLOG", "GET"});
  EXPECT_TRUE(absl::StrContains(shown, ":20000\r\n*3\r\n$3\r\nSET\r\n"));
  EXPECT_TRUE(absl::StrContains(shown, "x... (72 more bytes)"));
  client.Ask({"CONFIG", "SET", "slowlog-log-slower-than", "0"});
  client.Ask({"PING"});
  EXPECT_TRUE(absl::StrContains(client.Ask({"SLOWLOG", "GET", "1"}),
                                "*1\r\n$4\r\nPING\r\n"));
  EXPECT_EQ(client.Ask({"CONFIG", "SET", "slowlog-max-len", "0"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"SLOWLOG", "GET"}), "*0\r\n");
}

TEST(SlowLog, RedactsPasswords) {
  FakeClient client;
  client.Ask({"CONFIG", "SET", "slowlog-log-slower-than", "0"});
  client.Ask({"AUTH", "default", "s3cret"});
  client.Ask({"HELLO", "2", "AUTH", "default", "s3cret"});
  client.Ask({"CONFIG", "SET", "requirepass", "s3cret"});
  client.Ask({"ACL", "SETUSER", "ann", ">s3cret"});
  client.accounts.waiting->Finish("+OK\r\n");
  const std::string shown = client.Ask({"SLOWLOG", "GET"});
  EXPECT_TRUE(absl::StrContains(shown, "AUTH\r\n$10\r\n(redacted)")) << shown;
  EXPECT_FALSE(absl::StrContains(shown, "s3cret")) << shown;
}

TEST(Pipeline, SingleGetOrSetIsNotWrappedInABatch) {
  FakeClient client;
  const std::string longest(1 << 20, 'x');
  EXPECT_EQ(client.Ask({"SET", "k", longest}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"GET", "k"}).size(), longest.size() + 12);
  EXPECT_EQ(client.cluster.executed, (Kinds{OpKind::kPut, OpKind::kGet}));
  EXPECT_EQ(client.Ask({"SET", "k", longest + "x"}),
            "-ERR value of 1048577 bytes: at most 1048576\r\n");
}

TEST(Pipeline, EachCommandReportsAFailedOrUnknownOutcome) {
  FakeClient client;
  client.connection.Feed(Repeat({"INCR", "n"}, 2) + Encode({"PING"}));
  client.cluster.Step(OpOutcome::kUnknown);
  const std::string unknown =
      "-UNKNOWN it may have taken effect: no response for 3 s\r\n";
  EXPECT_EQ(client.replies, unknown + unknown + "+PONG\r\n");
  client.replies.clear();
  client.connection.Feed(Encode({"MULTI"}) + Repeat({"INCR", "n"}, 2) +
                         Encode({"EXEC"}));
  client.cluster.Step(OpOutcome::kFailed);
  EXPECT_EQ(client.replies,
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n"
            "-TRYAGAIN not executed: no leader for 3 s\r\n");
}

TEST(Pipeline, ExecAbortsAfterAFailedWatch) {
  FakeClient client;
  client.connection.Feed(Encode({"WATCH", "a"}));
  client.cluster.Step(OpOutcome::kFailed);
  client.Ask({"MULTI"});
  client.Ask({"SET", "a", "1"});
  EXPECT_EQ(client.Ask({"EXEC"}), "*-1\r\n");
}

TEST(Pipeline, ExecAbortsAfterARejectedWatch) {
  std::vector<std::string> many(Connection::kMaxQueued + 2, "a");
  many.front() = "WATCH";
  const std::vector<std::pair<bool, std::vector<std::string>>> cases = {
      {true, {"WATCH", "a"}},
      {false, {"WATCH", "a", std::string(5000, 'k')}},
      {false, many}};
  for (const auto& [leaderless, watch] : cases) {
    FakeClient client;
    client.options().leaderless = leaderless;
    const auto transaction = [&client] {
      client.Ask({"MULTI"});
      client.Ask({"SET", "a", "1"});
      return client.Ask({"EXEC"});
    };
    EXPECT_TRUE(absl::StartsWith(client.Ask(watch), "-ERR"));
    EXPECT_TRUE(absl::StartsWith(transaction(), "-EXECABORT"));
    EXPECT_TRUE(client.cluster.data.empty());
    EXPECT_EQ(transaction(), "*1\r\n+OK\r\n");
    client.Ask(watch);
    client.Ask({"UNWATCH"});
    EXPECT_EQ(transaction(), "*1\r\n+OK\r\n");
  }
}

TEST(Pipeline, PlainSetsKeepTheirOrderAmongOtherCommands) {
  FakeClient client;
  const std::string pipeline =
      Encode({"PING"}) + Encode({"SET", "a", "1"}) + Encode({"SET", "a", "2"}) +
      Encode({"ECHO", "x"}) + Encode({"SET", std::string(5000, 'k'), "v"}) +
      Encode({"SET", "b", "3"}) + Encode({"INCR", "a"}) +
      Encode({"SET", "b", "4", "NX"}) + Encode({"SET", "c", "5"});
  client.connection.Feed(pipeline);
  while (client.cluster.Step()) {
  }
  EXPECT_EQ(client.replies,
            "+PONG\r\n+OK\r\n+OK\r\n$1\r\nx\r\n"
            "-ERR key of 5000 bytes: at most 4096\r\n"
            "+OK\r\n:3\r\n$-1\r\n+OK\r\n");
  EXPECT_EQ(client.cluster.data["a"].value, "3");
  EXPECT_EQ(client.cluster.data["b"].value, "3");
  EXPECT_EQ(client.cluster.data["c"].value, "5");
  client.replies.clear();
  client.connection.Feed(Repeat({"SET", "a", "1"}, 3) + Encode({"PING"}));
  client.cluster.Step(OpOutcome::kFailed);
  const std::string failed = "-TRYAGAIN not executed: no leader for 3 s\r\n";
  EXPECT_EQ(client.replies, failed + failed + failed + "+PONG\r\n");
}

// A client with five values, of which the cluster returns two at a time.
class LongReply : public testing::Test {
 protected:
  LongReply() {
    for (int i = 0; i < 5; ++i) {
      const std::string key = absl::StrCat("k", i);
      client_.cluster.data[key] = {.tag = OpId{1}, .value = "v"};
      keys_.push_back(key);
    }
    keys_.push_back("gone");
    client_.cluster.max_items = 2;
    client_.reads = false;
  }
  std::string Command(const std::string& name) const {
    std::vector<std::string> words = keys_;
    words.insert(words.begin(), name);
    return Encode(words);
  }

  FakeClient client_;
  std::vector<std::string> keys_;
};

TEST_F(LongReply, IsStreamedWithBackpressure) {
  client_.connection.Feed(Command("MGET") + Encode({"PING"}));
  const std::string value = "$1\r\nv\r\n";
  std::string expected = "*6\r\n" + value + value;
  for (int page = 0; page < 2; ++page) {
    EXPECT_TRUE(client_.cluster.Step());
    EXPECT_EQ(client_.replies, expected);
    EXPECT_FALSE(client_.cluster.Step()) << "it must wait for the client";
    client_.connection.OnRepliesDrained();
    expected += value + value;
  }
  EXPECT_TRUE(client_.cluster.Step());
  expected.resize(expected.size() - value.size());
  EXPECT_EQ(client_.replies, expected + "$-1\r\n");
  client_.reads = true;
  client_.connection.OnRepliesDrained();
  EXPECT_EQ(client_.replies, expected + "$-1\r\n+PONG\r\n");
}

TEST_F(LongReply, MultiPageExistsReturnsASingleCount) {
  client_.reads = true;
  client_.connection.Feed(Command("EXISTS"));
  while (client_.cluster.Step()) {
  }
  EXPECT_EQ(client_.replies, ":5\r\n");
}

TEST_F(LongReply, StopsWhenTheClientDisconnects) {
  client_.connection.Feed(Command("MGET"));
  EXPECT_TRUE(client_.cluster.Step());
  client_.connection.Kill();  // while the task waits for the client
  EXPECT_FALSE(client_.cluster.Step());

  FakeClient other;
  other.cluster.max_items = 2;
  other.connection.Feed(Command("MGET"));
  other.connection.Kill();  // while the cluster reads
  EXPECT_TRUE(other.cluster.Step());
  EXPECT_FALSE(other.cluster.Step());
  EXPECT_EQ(other.replies, "");
}

TEST_F(LongReply, FailureMidReplyClosesTheConnection) {
  client_.reads = true;
  client_.connection.Feed(Command("MGET"));
  EXPECT_TRUE(client_.cluster.Step());
  EXPECT_FALSE(client_.closed);
  EXPECT_TRUE(client_.cluster.Step(OpOutcome::kFailed));
  EXPECT_TRUE(client_.closed);
  // Before the first part, an error is a whole reply.
  FakeClient other;
  other.connection.Feed(Command("MGET"));
  EXPECT_TRUE(other.cluster.Step(OpOutcome::kFailed));
  EXPECT_EQ(other.replies, "-TRYAGAIN not executed: no leader for 3 s\r\n");
  EXPECT_FALSE(other.closed);
}

TEST(ReadModifyWrite, SetrangeIncrbyfloatAndHsetnxUpdateValues) {
  FakeClient client;
  EXPECT_EQ(client.Ask({"SET", "k", "hello"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"SETRANGE", "k", "7", "you"}), ":10\r\n");
  EXPECT_EQ(client.cluster.data["k"].value, std::string("hello\0\0you", 10));
  EXPECT_EQ(client.Ask({"SETRANGE", "k", "3", ""}), ":10\r\n");
  EXPECT_EQ(client.Ask({"SETRANGE", "k", "-1", "x"}),
            "-ERR offset is out of range\r\n");
  EXPECT_EQ(client.Ask({"INCRBYFLOAT", "k", "1"}),
            "-ERR value is not a valid float\r\n");
  EXPECT_EQ(client.Ask({"INCRBYFLOAT", "n", "10.5"}), "$4\r\n10.5\r\n");
  EXPECT_EQ(client.Ask({"INCRBYFLOAT", "n", "0.1"}), "$4\r\n10.6\r\n");
  EXPECT_EQ(client.Ask({"HSETNX", "h", "f", "1"}), ":1\r\n");
  EXPECT_EQ(client.Ask({"HSETNX", "h", "f", "2"}), ":0\r\n");
  EXPECT_EQ(client.Ask({"HGET", "h", "f"}), "$1\r\n1\r\n");
  EXPECT_TRUE(
      absl::StrContains(client.Ask({"HSETNX", "k", "f", "1"}), "-WRONGTYPE"));
}

TEST(ReadModifyWrite, IsRetriedAfterAConcurrentWrite) {
  FakeClient client;
  EXPECT_EQ(client.Ask({"SET", "n", "1"}), "+OK\r\n");
  client.connection.Feed(Encode({"INCRBYFLOAT", "n", "1.5"}));
  EXPECT_TRUE(client.cluster.Step());  // it has read 1
  client.cluster.data["n"] = {.tag = OpId{999}, .value = "10"};
  while (client.cluster.Step()) {
  }
  EXPECT_TRUE(absl::StrContains(client.replies, "11.5"));
  EXPECT_EQ(client.cluster.data["n"].value, "11.5");
}

TEST(ReadModifyWrite, RenameMovesAValueToAnotherKey) {
  FakeClient client;
  EXPECT_EQ(client.Ask({"RENAME", "a", "b"}), "-ERR no such key\r\n");
  EXPECT_EQ(client.Ask({"HSET", "a", "f", "1"}), ":1\r\n");
  EXPECT_EQ(client.Ask({"SET", "b", "old"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"RENAMENX", "a", "b"}), ":0\r\n");
  EXPECT_EQ(client.Ask({"RENAME", "a", "b"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"HGET", "b", "f"}), "$1\r\n1\r\n");
  EXPECT_EQ(client.Ask({"EXISTS", "a"}), ":0\r\n");
  EXPECT_EQ(client.Ask({"RENAME", "b", "b"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"FLUSHALL"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"EXISTS", "b"}), ":0\r\n");
}

TEST(Request, SupportsGetrangeObjectMemoryAndHscan) {
  FakeClient client;
  client.Ask({"SET", "k", "This is a string"});
  for (const auto& [range, part] :
       {std::pair("0 3", "This"), std::pair("-3 -1", "ing"),
        std::pair("0 -1", "This is a string"), std::pair("10 100", "string"),
        std::pair("5 3", ""), std::pair("-1 -5", "")}) {
    const std::vector<std::string> ends = absl::StrSplit(range, ' ');
    const std::string text = part;
    EXPECT_EQ(client.Ask({"GETRANGE", "k", ends[0], ends[1]}),
              absl::StrCat("$", text.size(), "\r\n", text, "\r\n"))
        << range;
  }
  EXPECT_EQ(client.Ask({"OBJECT", "ENCODING", "k"}), "$6\r\nembstr\r\n");
  EXPECT_EQ(client.Ask({"OBJECT", "ENCODING", "no"}), "$-1\r\n");
  EXPECT_EQ(client.Ask({"MEMORY", "USAGE", "k"}), ":33\r\n");
  EXPECT_TRUE(absl::StrContains(client.Ask({"OBJECT", "FREQ", "k"}),
                                "supported: ENCODING"));
  client.Ask({"HSET", "h", "name", "x", "other", "y"});
  EXPECT_EQ(client.Ask({"HSCAN", "h", "0", "NOVALUES"}),
            "-ERR syntax error\r\n");
  EXPECT_EQ(client.Ask({"HSCAN", "h", "0", "MATCH", "n*"}),
            "*2\r\n$1\r\n0\r\n*2\r\n$4\r\nname\r\n$1\r\nx\r\n");
  EXPECT_EQ(client.Ask({"HSTRLEN", "h", "name"}), ":1\r\n");
}

TEST(Decimal, SumsAreExact) {
  for (const auto& [a, b, sum] :
       {std::tuple("0.1", "0.2", "0.3"), std::tuple("5.0e3", "200", "5200"),
        std::tuple("-1.5", "1.5", "0"),
        std::tuple("1e-17", "0", "0.00000000000000001"),
        std::tuple("1e-18", "3", "3"), std::tuple(".5", "+2.", "2.5")}) {
    EXPECT_EQ(txn::SumOfDecimals(a, b), std::string(sum)) << a << " " << b;
  }
  for (const char* const text : {"", ".", "-", "1 ", "0x1", "1e", "1.2.3",
                                 "1e30", "inf", "nan", "1e5000"}) {
    EXPECT_EQ(txn::SumOfDecimals(text, "1"), std::nullopt) << text;
  }
}

TEST(Pipeline, OversizedCommandIsRejectedWithoutClosingTheConnection) {
  FakeClient client;
  const std::string refused =
      "-ERR value of 16777216 bytes: at most 1048576\r\n";
  client.connection.Feed(Encode({"SET", "a", "1"}) +
                         Encode({"SET", "k", std::string(16 << 20, 'x')}) +
                         Encode({"GET", "a"}));
  while (client.cluster.Step()) {
  }
  EXPECT_EQ(client.replies, "+OK\r\n" + refused + "$1\r\n1\r\n");
  EXPECT_FALSE(client.closed);
  client.Ask({"MULTI"});
  EXPECT_EQ(client.Ask({"SET", "k", std::string(16 << 20, 'x')}), refused);
  EXPECT_TRUE(absl::StartsWith(client.Ask({"EXEC"}), "-EXECABORT"));
}

TEST(Pipeline, LargeMgetIsSplitIntoSeveralReads) {
  FakeClient client;
  client.cluster.max_items = 1 << 20;
  std::vector<std::string> words = {"MGET"};
  for (int i = 0; i < 40'000; ++i) words.push_back(absl::StrCat("k", i));
  client.Ask({"SET", "k39999", "last"});
  client.cluster.executed.clear();
  const std::string reply = client.Ask(words);
  EXPECT_TRUE(absl::StartsWith(reply, "*40000\r\n$-1\r\n"));
  EXPECT_TRUE(absl::EndsWith(reply, "$-1\r\n$4\r\nlast\r\n"));
  EXPECT_EQ(client.cluster.executed, Kinds(3, OpKind::kRead));
}

TEST(Pipeline, SubmittedWriteCompletesAfterTheClientDisconnects) {
  auto client = std::make_unique<FakeClient>();
  client->connection.Feed(Encode({"INCR", "n"}));
  client->connection.Kill();
  EXPECT_TRUE(client->closed);
  EXPECT_TRUE(client->cluster.Step());
  EXPECT_EQ(client->replies, "");
  EXPECT_EQ(client->cluster.data["n"].value, "1");
}

TEST(Pipeline, QuitIsAnsweredAfterEarlierCommands) {
  FakeClient client;
  client.connection.Feed(Encode({"INCR", "n"}) + Encode({"QUIT"}) +
                         Encode({"INCR", "n"}));
  EXPECT_FALSE(client.closed);
  client.cluster.Step();
  EXPECT_EQ(client.replies, ":1\r\n+OK\r\n");
  EXPECT_TRUE(client.closed);
  EXPECT_FALSE(client.cluster.Step());
}

// A web page can make a browser send an HTTP request to any port, with commands
// in its body.
TEST(Connection, AnHttpRequestIsNotExecuted) {
  for (const std::string request :
       {"POST / HTTP/1.1\r\nHost: x\r\n\r\nSET k v\r\n",
        "PUT / HTTP/1.1\r\nhOsT: x\r\n\r\nSET k v\r\n"}) {
    FakeClient client;
    for (const char byte : request) {
      if (!client.closed) client.connection.Feed(Slice(&byte, 1));
    }
    while (client.cluster.Step()) {
    }
    EXPECT_TRUE(client.closed) << request;
    EXPECT_EQ(client.web_request, "test");
    EXPECT_TRUE(client.cluster.data.empty());
  }
}

TEST(ConsistencyLevels, AreSetPerConnection) {
  using wire::ReadLevelKind;
  using wire::WriteLevelKind;
  GatewayOptions options;
  options.read_level = {.kind = ReadLevelKind::kStrong};
  options.write_level = {.kind = WriteLevelKind::kQuorum};
  options.read_levels = {ReadLevelKind::kSession, ReadLevelKind::kBounded,
                         ReadLevelKind::kStrong};
  options.write_levels = {WriteLevelKind::kCopies, WriteLevelKind::kAll};
  FakeClient client(options);
  EXPECT_EQ(client.Ask({"LEVELS"}),
            "*4\r\n$4\r\nread\r\n$6\r\nstrong\r\n$5\r\nwrite\r\n$6\r\nquorum"
            "\r\n");
  EXPECT_EQ(client.Ask({"LEVELS", "write", "k(2)", "READ", "Bounded(50ms)"}),
            "+OK\r\n");
  client.Ask({"GET", "k"});
  EXPECT_EQ(client.cluster.read_level.max_staleness, 50 * kMillisecond);
  client.Ask({"INCR", "k"});
  EXPECT_EQ(client.cluster.write_level.copies, 2u);
  client.Ask({"RENAME", "missing", "other"});  // a write reads new data
  EXPECT_EQ(client.cluster.read_level.kind, ReadLevelKind::kStrong);
  // A command that is refused changes nothing.
  EXPECT_EQ(
      client.Ask({"LEVELS", "READ", "session", "WRITE", "quorum"}),
      "-ERR level 'quorum' is not supported; the levels are: k(2) all\r\n");
  client.Ask({"MGET", "a", "b"});
  EXPECT_EQ(client.cluster.read_level.kind, ReadLevelKind::kBounded);
  client.Ask({"READWRITE"});
  // Earlier commands keep their level.
  client.connection.Feed(Encode({"GET", "k"}) + Encode({"READONLY"}) +
                         Encode({"GET", "k"}));
  EXPECT_EQ(client.cluster.read_level.kind, ReadLevelKind::kStrong);
  client.cluster.Step();
  EXPECT_EQ(client.cluster.read_level.kind, ReadLevelKind::kSession);
  client.cluster.Step();
  EXPECT_EQ(FakeClient().Ask({"READONLY"}).substr(0, 4), "-ERR");
}

TEST(GroupCommand, IsRestrictedToOperators) {
  GatewayOptions options;
  options.node = "n1";
  options.users = UsersWith({{"default", "+@all"}});
  FakeClient client(options, /*is_operator=*/true);
  EXPECT_EQ(client.Ask({"GROUP", "MEMBERS", "n1", "n12", "LEARNERS", "n4"}),
            "+OK\r\n");
  EXPECT_EQ(client.order, "voters 1 12 +4");
  EXPECT_EQ(client.Ask({"GROUP", "LEADER", "n2"}), "+OK\r\n");
  EXPECT_EQ(client.order, "leader 2");
  client.refusal = "does not lead";
  EXPECT_EQ(client.Ask({"GROUP", "LEADER"}), "-REFUSED n1 does not lead\r\n");
  client.order.clear();
  for (const std::string bad : {"n0", "2", "n1000", "LEARNERS"}) {
    EXPECT_TRUE(
        absl::StartsWith(client.Ask({"GROUP", "MEMBERS", bad}), "-ERR"));
  }
  options.users = DefaultUsers();
  FakeClient stranger(options);
  EXPECT_TRUE(
      absl::StartsWith(stranger.Ask({"GROUP", "LEADER"}), "-NOPERM GROUP"));
  EXPECT_EQ(client.order + stranger.order, "");
}

TEST(Transaction, ExecutesAsOneBatchOrNotAtAll) {
  FakeClient client;
  client.Ask({"MULTI"});
  client.Ask({"INCR", "a"});
  client.Ask({"GET", "a"});
  EXPECT_TRUE(client.cluster.executed.empty());
  EXPECT_EQ(client.Ask({"EXEC"}), "*2\r\n:1\r\n$1\r\n1\r\n");
  EXPECT_EQ(client.cluster.executed, Kinds{OpKind::kBatch});

  client.Ask({"MULTI"});
  client.Ask({"INCR", "a"});
  EXPECT_TRUE(absl::StartsWith(client.Ask({"LPUSH", "a", "b"}), "-ERR"));
  EXPECT_TRUE(absl::StartsWith(client.Ask({"EXEC"}), "-EXECABORT"));
  client.Ask({"MULTI"});
  client.Ask({"INCR", "a"});
  EXPECT_EQ(client.Ask({"DISCARD"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"EXEC"}), "-ERR EXEC without MULTI\r\n");
  EXPECT_EQ(client.Ask({"GET", "a"}), "$1\r\n1\r\n");
}

TEST(Transaction, SupportsIncrbyfloatSetrangeAndHsetnx) {
  FakeClient client;
  client.Ask({"MULTI"});
  client.Ask({"INCRBYFLOAT", "n", "1.5"});
  client.Ask({"SETRANGE", "k", "2", "x"});
  client.Ask({"HSETNX", "h", "f", "1"});
  client.Ask({"HSETNX", "h", "f", "2"});
  EXPECT_EQ(client.Ask({"EXEC"}), "*4\r\n$3\r\n1.5\r\n:3\r\n:1\r\n:0\r\n");
  EXPECT_EQ(client.cluster.executed, Kinds{OpKind::kBatch});
}

TEST(Transaction, RenameSeesEarlierWritesOfTheSameTransaction) {
  FakeClient client;
  client.Ask({"HSET", "h", "f", "1"});
  client.Ask({"MULTI"});
  client.Ask({"SET", "a", "1", "EX", "100"});
  client.Ask({"INCR", "a"});
  client.Ask({"RENAME", "a", "b"});
  client.Ask({"RENAMENX", "b", "h"});
  client.Ask({"RENAME", "a", "c"});
  client.Ask({"RENAME", "h", "a"});
  client.Ask({"TTL", "b"});
  EXPECT_EQ(client.Ask({"EXEC"}),
            "*7\r\n+OK\r\n:2\r\n+OK\r\n:0\r\n-ERR no such key\r\n+OK\r\n"
            ":100\r\n");
  EXPECT_EQ(client.Ask({"HGET", "a", "f"}), "$1\r\n1\r\n");
  EXPECT_EQ(client.Ask({"MGET", "b", "c", "h"}),
            "*3\r\n$1\r\n2\r\n$-1\r\n$-1\r\n");
}

TEST(Transaction, WithRenameLimitsTheBytesOfCopiedValues) {
  FakeClient client;
  client.Ask({"SET", "a", std::string(900'000, 'v')});
  client.Ask({"MULTI"});
  for (int i = 0; i < 100; ++i) client.Ask({"APPEND", "a", "x"});
  client.Ask({"RENAME", "a", "b"});
  EXPECT_TRUE(absl::StrContains(client.Ask({"EXEC"}), "64 MiB of values"));
  client.Ask({"MULTI"});  // A hash that is built field by field counts once.
  for (int i = 0; i < 1000; ++i) {
    client.Ask({"HSET", "new", std::to_string(i), std::string(150, 'v')});
  }
  client.Ask({"RENAME", "new", "live"});
  client.Ask({"EXEC"});
  EXPECT_EQ(client.Ask({"HLEN", "live"}), ":1000\r\n");
}

TEST(Transaction, QueuedCommandsCountAsConnectionMemory) {
  FakeClient client;
  client.Ask({"MULTI"});
  std::vector<std::string> words(1001, "a");
  words[0] = "EXISTS";
  client.Ask(words);
  EXPECT_GT(client.connection.buffered_bytes(), 1000 * sizeof(txn::Op));
}

TEST(Transaction, RenameIsRetriedAfterAConcurrentWrite) {
  FakeClient client;
  client.Ask({"SET", "a", "1"});
  client.Ask({"WATCH", "w"});
  client.Ask({"MULTI"});
  client.Ask({"RENAME", "a", "b"});
  client.Ask({"APPEND", "b", "!"});
  client.connection.Feed(Encode({"EXEC"}));
  EXPECT_TRUE(client.cluster.Step());  // it has read 1
  client.cluster.data["a"] = {.tag = OpId{999}, .value = "new"};
  while (client.cluster.Step()) {
  }
  EXPECT_EQ(client.Ask({"GET", "b"}), "$4\r\nnew!\r\n");

  client.Ask({"WATCH", "w"});
  client.Ask({"SET", "w", "1"});
  client.Ask({"MULTI"});
  client.Ask({"RENAME", "b", "a"});
  EXPECT_EQ(client.Ask({"EXEC"}), "*-1\r\n");
  EXPECT_EQ(client.Ask({"EXISTS", "b"}), ":1\r\n");
}

TEST(Transaction, DoesNothingIfAWatchedKeyHasChanged) {
  FakeClient client;
  const auto transaction = [&client](const std::vector<std::string>& command) {
    client.Ask({"MULTI"});
    client.Ask(command);
    return client.Ask({"EXEC"});
  };
  client.Ask({"SET", "a", "1"});
  EXPECT_EQ(client.Ask({"WATCH", "a", "b"}), "+OK\r\n");
  EXPECT_EQ(transaction({"INCR", "a"}), "*1\r\n:2\r\n");
  // EXEC has forgotten the keys.
  client.Ask({"SET", "a", "5"});
  EXPECT_EQ(transaction({"INCR", "a"}), "*1\r\n:6\r\n");

  client.Ask({"WATCH", "a"});
  client.Ask({"SET", "a", "6"});  // the same value is a change, too
  EXPECT_EQ(transaction({"INCR", "a"}), "*-1\r\n");
  client.Ask({"WATCH", "a"});
  client.Ask({"DEL", "a"});
  EXPECT_EQ(transaction({"GET", "a"}), "*-1\r\n");
  client.Ask({"WATCH", "a"});
  client.Ask({"SET", "a", "7"});
  EXPECT_EQ(client.Ask({"UNWATCH"}), "+OK\r\n");
  EXPECT_EQ(transaction({"GET", "a"}), "*1\r\n$1\r\n7\r\n");
  EXPECT_EQ(transaction({"UNWATCH"}), "*1\r\n+OK\r\n");
}

TEST(Limits, CommandsWaitWhileTheClientReadsNothing) {
  FakeClient client;
  client.reads = false;
  client.connection.Feed("PING\r\nPING\r\nPING\r\n");
  client.connection.EndInput();
  EXPECT_EQ(client.replies, "+PONG\r\n");
  EXPECT_FALSE(client.closed);
  client.reads = true;
  client.connection.OnRepliesDrained();
  EXPECT_EQ(client.replies, "+PONG\r\n+PONG\r\n+PONG\r\n");
  EXPECT_TRUE(client.closed);
}

TEST(Limits, NextCommandWaitsUntilTheClientReadsItsReplies) {
  FakeClient client;
  client.connection.Feed("SET k v\r\nGET k\r\n");
  client.reads = false;
  client.cluster.Step();
  client.connection.Feed("PING\r\n");
  EXPECT_GT(client.connection.waiting_bytes(), 0u);
  EXPECT_EQ(client.cluster.waiting(), 0u);
  client.reads = true;
  client.connection.OnRepliesDrained();
  EXPECT_EQ(client.cluster.waiting(), 1u);
  client.cluster.Step();  // a task is freed when its operation completes
}

TEST(Limits, SetrangePaddingCountsTowardsTheTransactionSizeLimit) {
  FakeClient client;
  client.Ask({"MULTI"});
  client.Ask({"RENAME", "a", "b"});
  for (int i = 0; i < 100; ++i) {
    client.Ask({"GET", std::to_string(i)});
    client.Ask({"SETRANGE", std::to_string(i), "1048575", "x"});
  }
  EXPECT_TRUE(absl::StrContains(client.Ask({"EXEC"}), "with RENAME"));
}

TEST(Limits, TotalSizeOfWatchedKeysIsLimited) {
  FakeClient client;
  std::string reply;
  for (int i = 0; i < 1100; ++i) {
    reply = client.Ask({"WATCH", absl::StrCat(i, std::string(4000, 'k'))});
  }
  EXPECT_TRUE(absl::StartsWith(reply, "-ERR too many watched keys"));
  client.Ask({"MULTI"});
  EXPECT_TRUE(absl::StartsWith(client.Ask({"EXEC"}), "-EXECABORT"));
}

TEST(Limits, WatchedKeysCountAsMemoryOfTheConnection) {
  FakeClient client;
  const std::string key(1000, 'k');
  client.Ask({"WATCH", key});
  client.Ask({"WATCH", key});
  EXPECT_EQ(client.connection.buffered_bytes() / 1000, 1u);
  client.Ask({"UNWATCH"});
  EXPECT_LT(client.connection.buffered_bytes(), 1000u);
}

TEST(Limits, GlobPatternLengthIsLimitedExceptForItsLiteralPrefix) {
  FakeClient client;
  const std::string text(1000, 'a');
  EXPECT_EQ(client.Ask({"KEYS", text + "*"}), "*0\r\n");
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{
           {"KEYS", "*" + text},
           {"CONFIG", "GET", "*" + text},
           {"SCAN", "0", "MATCH", "*" + text},
           {"HSCAN", "h", "0", "MATCH", "*" + text}}) {
    EXPECT_TRUE(absl::StartsWith(client.Ask(words), "-ERR pattern too long"));
  }
}

TEST(HashCommands, HmgetReplySizeIsLimited) {
  FakeClient client;
  ASSERT_EQ(client.Ask({"HSET", "u", "f", std::string(100'000, 'v')}),
            ":1\r\n");
  std::vector<std::string> words = {"HMGET", "u"};
  words.resize(1'000, "f");
  EXPECT_TRUE(
      absl::StartsWith(client.Ask(words), "-ERR the reply is too large"));
}

TEST(Multi, AbortedTransactionStopsQueueingCommands) {
  FakeClient client;
  client.Ask({"MULTI"});
  client.Ask({"NOSUCH"});
  for (int i = 0; i < 100; ++i) client.Ask({"ECHO", std::string(1000, 'x')});
  EXPECT_LT(client.connection.buffered_bytes(), 10'000u);
  EXPECT_TRUE(absl::StartsWith(client.Ask({"EXEC"}), "-EXECABORT"));
}

TEST(HashCommands, ReplyAsInRedis) {
  FakeClient client;
  EXPECT_EQ(client.Ask({"HSET", "u", "city", "Oslo", "age", "30"}), ":2\r\n");
  EXPECT_EQ(client.Ask({"HSET", "u", "age", "31", "vip", "1"}), ":1\r\n");
  EXPECT_EQ(client.Ask({"HINCRBY", "u", "age", "-1"}), ":30\r\n");
  EXPECT_EQ(client.Ask({"HINCRBY", "u", "city", "1"}),
            "-ERR hash value is not an integer\r\n");
  EXPECT_EQ(client.Ask({"HGET", "u", "city"}), "$4\r\nOslo\r\n");
  EXPECT_EQ(client.Ask({"HMGET", "u", "vip", "x"}), "*2\r\n$1\r\n1\r\n$-1\r\n");
  EXPECT_EQ(client.Ask({"HEXISTS", "u", "x"}), ":0\r\n");
  EXPECT_EQ(client.Ask({"HLEN", "u"}), ":3\r\n");
  EXPECT_EQ(client.Ask({"HDEL", "u", "vip", "x"}), ":1\r\n");
  EXPECT_EQ(client.Ask({"HKEYS", "u"}), "*2\r\n$3\r\nage\r\n$4\r\ncity\r\n");
  EXPECT_EQ(client.Ask({"HVALS", "u"}), "*2\r\n$2\r\n30\r\n$4\r\nOslo\r\n");
  EXPECT_EQ(client.Ask({"HGETALL", "u"}),
            "*4\r\n$3\r\nage\r\n$2\r\n30\r\n$4\r\ncity\r\n$4\r\nOslo\r\n");
  EXPECT_EQ(client.Ask({"TYPE", "u"}), "+hash\r\n");
  EXPECT_EQ(client.Ask({"HGETALL", "none"}), "*0\r\n");
  // The last field takes the key with it.
  client.Ask({"HDEL", "u", "age", "city"});
  EXPECT_EQ(client.Ask({"EXISTS", "u"}), ":0\r\n");
  EXPECT_TRUE(absl::StartsWith(client.Ask({"HSET", "u", "a"}), "-ERR wrong"));
}

TEST(HashCommands, MixingStringsAndHashesReturnsWrongtype) {
  FakeClient client;
  client.Ask({"SET", "s", "v"});
  client.Ask({"HSET", "h", "f", "v"});
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"HSET", "s", "f", "v"},
                                             {"HGET", "s", "f"},
                                             {"HDEL", "s", "f"},
                                             {"HINCRBY", "s", "f", "1"},
                                             {"GET", "h"},
                                             {"STRLEN", "h"},
                                             {"APPEND", "h", "v"},
                                             {"INCR", "h"},
                                             {"GETSET", "h", "v"},
                                             {"GETDEL", "h"}}) {
    EXPECT_TRUE(absl::StartsWith(client.Ask(words), "-WRONGTYPE")) << words[0];
  }
  EXPECT_EQ(client.Ask({"MGET", "s", "h"}), "*2\r\n$1\r\nv\r\n$-1\r\n");
  EXPECT_EQ(client.Ask({"SCAN", "0", "TYPE", "hash"}),
            "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nh\r\n");
  EXPECT_EQ(client.Ask({"SET", "h", "v"}), "+OK\r\n");
  EXPECT_EQ(client.Ask({"GET", "h"}), "$1\r\nv\r\n");
}

TEST(Query, RepliesInPipelineOrder) {
  FakeClient client;
  client.Ask({"HSET", "u1", "age", "30"});
  client.Ask({"HSET", "u2", "age", "44"});
  client.connection.Feed(Encode({"SET", "u3", "x"}) +
                         Encode({"QUERY", "count u*"}) + Encode({"PING"}));
  client.replies.clear();
  while (client.cluster.Step()) {
  }
  EXPECT_EQ(client.replies, "+OK\r\n:3\r\n+PONG\r\n");
  EXPECT_EQ(client.Ask({"QUERY", "scan u* where age exists limit 1"}),
            "*2\r\n$2\r\nu1\r\n*1\r\n*2\r\n$2\r\nu1\r\n*2\r\n$3\r\nage\r\n"
            "$2\r\n30\r\n");
  EXPECT_EQ(client.Ask({"QUERY", "sum age * by age"}),
            "*3\r\n*2\r\n$-1\r\n:0\r\n*2\r\n$2\r\n30\r\n:30\r\n*2\r\n$2\r\n44"
            "\r\n:44\r\n");
  EXPECT_EQ(client.Ask({"QUERY", "max age u*"}), "$2\r\n44\r\n");
  EXPECT_EQ(client.Ask({"QUERY", "count [x, x1)"}), ":0\r\n");
  EXPECT_TRUE(
      absl::StartsWith(client.Ask({"QUERY", "explain count u*"}), "*3"));
  EXPECT_EQ(client.Ask({"QUERY", "cuont u*"}),
            "-ERR query: unknown keyword \"cuont\" at character 1: >cuont< u*; "
            "did you mean "
            "\"count\"?\r\n");
}

TEST(Query, AddsDecimalsExactly) {
  FakeClient client;
  client.Ask({"HSET", "o1", "total", "19.99"});
  client.Ask({"HSET", "o2", "total", "5"});
  client.Ask({"HSET", "o3", "total", "100.01"});
  client.Ask({"HSET", "o4", "total", "unknown"});
  EXPECT_EQ(client.Ask({"QUERY", "sum total o*"}), ":125\r\n");
  EXPECT_EQ(client.Ask({"QUERY", "sum total o* where total < 100"}),
            "$5\r\n24.99\r\n");
  EXPECT_EQ(client.Ask({"QUERY", "max total [o1, o4)"}), "$6\r\n100.01\r\n");
}

TEST(Query, StopsWhenTheClientDisconnects) {
  FakeClient client;
  client.Ask({"SET", "k", "v"});
  client.connection.Feed(Encode({"QUERY", "count *"}));
  client.connection.Kill();
  EXPECT_TRUE(client.cluster.Step());
  EXPECT_FALSE(client.cluster.Step());
}

TEST(Glob, MatchesAsRedisDoes) {
  EXPECT_TRUE(Glob("*").Matches(""));
  EXPECT_TRUE(Glob("a*b*c").Matches("a-b-b-c"));
  EXPECT_FALSE(Glob("a*b*c").Matches("a-b-b"));
  EXPECT_TRUE(Glob("*[ab]").Matches("xxa"));
  EXPECT_TRUE(Glob("h[^a-d]llo").Matches("hello"));
  EXPECT_FALSE(Glob("h[^a-e]llo").Matches("hello"));
  EXPECT_TRUE(Glob("\\*?").Matches("*x"));
  EXPECT_FALSE(Glob("\\*").Matches("x"));
  EXPECT_FALSE(Glob("[").Matches("x"));
  EXPECT_TRUE(Glob("a[\\.-]*").Matches("a-b"));
  EXPECT_FALSE(Glob("a[\\.-]*").Matches("a7"));
  Glob longest("k*" + std::string(254, 'a') + "b");
  EXPECT_TRUE(longest.Matches("k" + std::string(5000, 'a') + "b"));
  EXPECT_FALSE(longest.Matches("k" + std::string(253, 'a') + "b"));
  EXPECT_TRUE(Glob(std::string(256, '?')).Matches(std::string(256, 'x')));
  EXPECT_FALSE(Glob(std::string(256, '?')).Matches(std::string(257, 'x')));
  EXPECT_EQ(PrefixOf("a\\*b?c"), "a*b");
}

}  // namespace
}  // namespace wringer::gateway

// SCAN and KEYS.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/engine/server/gateway/fake_cluster.h"

namespace wringer::gateway {
namespace {

// The cursor in the reply to SCAN.
std::string CursorOf(const std::string& reply) {
  const std::size_t begin = reply.find('\n', reply.find('$')) + 1;
  return reply.substr(begin, reply.find('\r', begin) - begin);
}

TEST(Scan, ListsEachKeyOnce) {
  FakeClient client;
  for (int i = 0; i < 25; ++i) {
    client.Ask({"SET", absl::StrCat("user:", 10 + i), "v"});
  }
  client.Ask({"MSET", "a", "1", "z", "1"});
  std::string cursor = "0";
  std::string all;
  int steps = 0;
  do {
    const std::string reply =
        client.Ask({"SCAN", cursor, "MATCH", "user:*", "COUNT", "7"});
    cursor = CursorOf(reply);
    all += reply;
    ++steps;
  } while (cursor != "0");
  EXPECT_EQ(steps, 4);
  for (int i = 0; i < 25; ++i) {
    const std::string key = absl::StrCat("user:", 10 + i);
    EXPECT_NE(all.find(key), std::string::npos) << key;
    EXPECT_EQ(all.find(key), all.rfind(key)) << key;
  }
  EXPECT_EQ(client.Ask({"KEYS", "[a-b]"}), "*1\r\n$1\r\na\r\n");
  EXPECT_EQ(client.Ask({"SCAN", "0", "TYPE", "hash", "COUNT", "99"}),
            "*2\r\n$1\r\n0\r\n*0\r\n");
}

TEST(Scan, KeysCommandStreamsLargeResultsInSmallChunks) {
  constexpr int kKeys = 20'000;
  FakeClient client;
  std::string all = absl::StrCat("*", kKeys, "\r\n");
  for (int i = 0; i < kKeys; ++i) {
    const std::string key = absl::StrCat(100'000 + i);
    client.cluster.data[key].value = "v";
    absl::StrAppend(&all, "$6\r\n", key, "\r\n");
  }
  client.reads = false;
  std::string replies = client.Ask({"KEYS", "*"});
  // Other clients wait for one of these reads at most.
  EXPECT_GE(client.cluster.executed.size(), kKeys / 1000);
  for (int parts = 1; replies.size() < all.size(); ++parts) {
    ASSERT_LE(client.replies.size(), 16 << 10);
    ASSERT_LT(parts, kKeys);
    client.replies.clear();
    client.connection.OnRepliesDrained();
    replies += client.replies;
  }
  EXPECT_EQ(replies, all);
  client.reads = true;
  EXPECT_EQ(client.Ask({"PING"}), "+PONG\r\n");
  EXPECT_EQ(client.Ask({"KEYS", "x*"}), "*0\r\n");
}

TEST(Scan, KeysCommandFailsAboveTheMemoryLimit) {
  GatewayOptions options;
  options.limits.keys_reply_bytes = 1 << 20;
  FakeClient client(options);
  for (int i = 0; i < 1024; ++i) {
    client.cluster.data[absl::StrCat(1000 + i, std::string(1020, 'x'))].value =
        "v";
  }
  EXPECT_EQ(client.Ask({"KEYS", "*"}),
            "-ERR the keys need more than 1 MiB: use SCAN\r\n");
  // What the first command has collected does not count any more.
  EXPECT_TRUE(absl::StartsWith(client.Ask({"KEYS", "1*"}), "*1000\r\n"));
}

TEST(Scan, CursorsAreReusableAndUnknownCursorsAreRejected) {
  FakeClient client;
  client.Ask({"MSET", "a", "1", "b", "1"});
  const std::string cursor = CursorOf(client.Ask({"SCAN", "0", "COUNT", "1"}));
  EXPECT_EQ(CursorOf(client.Ask({"SCAN", cursor})), "0");
  EXPECT_EQ(CursorOf(client.Ask({"SCAN", cursor})), "0");
  EXPECT_TRUE(absl::StartsWith(client.Ask({"SCAN", cursor + "0"}),
                               "-ERR unknown cursor"));
  EXPECT_EQ(client.Ask({"SCAN", "x"}), "-ERR invalid cursor\r\n");
}

TEST(Scan, OneClientCannotEvictTheCursorsOfAnother) {
  Cursors cursors{env::Env()};
  const std::uint64_t slow = cursors.Create(1, "a");
  const std::string key(4000, 'k');
  const std::uint64_t first = cursors.Create(2, key);
  std::uint64_t last = 0;
  for (std::size_t bytes = 0; bytes < Cursors::kMaxBytes; bytes += key.size()) {
    last = cursors.Create(2, key);
  }
  const std::uint64_t late = cursors.Create(3, key);
  EXPECT_EQ(cursors.Find(first), nullptr);
  for (const std::uint64_t cursor : {slow, last, late}) {
    EXPECT_NE(cursors.Find(cursor), nullptr);
  }
}

TEST(Scan, NodesThatStartTogetherHaveDifferentCursors) {
  FakeClock clock;
  env::Env env;
  env.clock = &clock;
  env.entropy = 0x1234'5678'9abc'def0;
  Gateway one({}, &env, nullptr, nullptr);
  env.entropy = ~std::uint64_t{0};
  Gateway other({}, &env, nullptr, nullptr);
  EXPECT_LT(other.cursors.Create(1, "z"), std::uint64_t{1} << 53);
  EXPECT_EQ(other.cursors.Find(one.cursors.Create(1, "a")), nullptr);
}

}  // namespace
}  // namespace wringer::gateway

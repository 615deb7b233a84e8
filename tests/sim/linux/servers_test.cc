// Real servers as guests: Redis with Sentinel in a partition, and wringerd in a
// power loss.
#include <gtest/gtest.h>

#include <filesystem>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/systems/programs/wire/redis_client.h"
#include "tests/sim/linux/guest_cluster.h"

namespace wringer::sim::guest {
namespace {

// The package redis-tools has the server, which acts by the name that it is
// called with. The package redis-server would start a service.
constexpr char kLinkRedis[] = "ln -s /usr/bin/redis-check-rdb redis-server";

// Three machines, each with a server and a Sentinel. n1 is the primary.
std::vector<GuestNode> SentinelNodes() {
  std::vector<GuestNode> nodes(3);
  for (GuestNode& node : nodes) {
    node.setup = absl::StrCat(kLinkRedis, R"(; echo '
        protected-mode no
        sentinel monitor m 10.0.0.1 6379 2
        sentinel down-after-milliseconds m 1000
        sentinel failover-timeout m 2000' > sentinel.conf)");
    node.command = absl::StrCat(
        "./redis-server sentinel.conf --sentinel & exec ./redis-server "
        "--protected-mode no --repl-diskless-sync-delay 0",
        &node == &nodes[0] ? "" : " --replicaof 10.0.0.1 6379");
  }
  return nodes;
}

struct PartitionStory {
  std::size_t acknowledged = 0;
  std::size_t lost = 0;
  std::string digests;
};

// A client adds numbers to a set, while it and the primary are cut off from the
// others. If `waits`, a write counts only when a replica has it.
PartitionStory PartitionThePrimary(std::uint64_t seed, bool waits, bool audit) {
  GuestCluster cluster(seed, SentinelNodes(), {.audit = audit});
  RedisClientOptions options{.primary_name = "m"};
  for (const NodeId node : {kN1, kN2, NodeId(3)}) {
    options.servers.push_back({AddressOf(node), 26379});
  }
  std::set<std::string> missing;
  PartitionStory story;
  cluster.RunClient([&] {
    RedisClient redis(cluster.client_network(), options);
    int number = 0;
    const auto write_until = [&](Nanos end) {
      while (cluster.world().now() < end) {
        cluster.client().Sleep(100 * kMillisecond);
        const std::string member = absl::StrCat(++number);
        if (!redis.Call({"SADD", "set", member}).ok()) continue;
        if (waits) {
          const auto replicas = redis.Call({"WAIT", "2", "100"});
          if (!replicas.ok() || replicas->text != "2") continue;
        }
        missing.insert(member);
      }
    };
    // The Sentinels learn of the replicas from the primary, every 10 s.
    write_until(12 * kSecond);
    const LinkFaultId partition = cluster.Isolate({kN1, kC1});
    write_until(17 * kSecond);
    cluster.Heal(partition);
    cluster.client().Sleep(3 * kSecond);

    story.acknowledged = missing.size();
    const auto kept = RedisClient(cluster.client_network(), options)
                          .Call({"SMEMBERS", "set"});
    ASSERT_EQ(kept.status(), absl::OkStatus());
    for (const RedisReply& member : kept->items) missing.erase(member.text);
    story.lost = missing.size();
  });
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
  EXPECT_TRUE(std::any_of(
      cluster.lines.begin(), cluster.lines.end(), [](const OutputLine& line) {
        return absl::StrContains(line.text, "+switch-master");
      }));
  const Audit& evidence = cluster.guests().audit();
  story.digests = absl::StrCat(cluster.world().digest(), " ", evidence.digest(),
                               " ", evidence.full_digest());
  return story;
}

TEST(RedisAsGuest, SentinelLosesAcknowledgedWritesInAPartitionEveryTime) {
  const PartitionStory story = PartitionThePrimary(1, false, /*audit=*/true);
  std::printf("%zu of %zu acknowledged writes are lost\n", story.lost,
              story.acknowledged);
  EXPECT_GE(story.lost, 45u);
  EXPECT_GE(story.acknowledged - story.lost, 100u);
  EXPECT_EQ(PartitionThePrimary(1, false, true).digests, story.digests);
  EXPECT_EQ(
      AsPlainUser([] { return PartitionThePrimary(1, false, true).digests; }),
      story.digests);
}

TEST(RedisAsGuest, WritesThatWaitForTheReplicasSurvive) {
  const PartitionStory story = PartitionThePrimary(1, true, /*audit=*/false);
  EXPECT_GE(story.acknowledged, 90u);
  EXPECT_EQ(story.lost, 0u);
}

TEST(RedisAsGuest, ClientsSeeRealisticErrorsForEachFault) {
  GuestCluster cluster(1, {{.setup = kLinkRedis,
                            .command = "./redis-server --protected-mode no"}});
  Guests& guests = cluster.guests();
  TcpStream stream(cluster.client_network());
  // Connects if asked to, sends PING, and returns the answer or the error.
  const auto ping = [&](bool connects) {
    std::string answer;
    cluster.RunFor(10 * kMillisecond);
    cluster.RunClient([&] {
      const Nanos deadline = cluster.client().Monotonic() + kSecond;
      absl::Status status =
          connects ? stream.Connect({AddressOf(kN1), 6379}, deadline)
                   : absl::OkStatus();
      if (status.ok()) status = stream.Write("PING\r\n", deadline);
      const auto line =
          status.ok() ? stream.ReadUntil("\r\n", deadline) : status;
      answer = line.ok() ? *line : std::string(line.status().message());
    });
    return answer;
  };
  cluster.RunFor(100 * kMillisecond);
  EXPECT_EQ(ping(true), "+PONG");
  EXPECT_EQ(guests.ResetConnections(kN1), 1u);
  EXPECT_EQ(ping(false), "connection reset");
  guests.Pause(kN1);
  EXPECT_EQ(ping(true), "no response in time");
  EXPECT_TRUE(stream.connected());
  guests.Resume(kN1);
  EXPECT_EQ(ping(true), "+PONG");
  guests.Kill(kN1);
  EXPECT_EQ(ping(false), "connection closed by the peer");
  EXPECT_EQ(ping(true), "connection refused");
  guests.PowerLoss(kN1, {});
  EXPECT_EQ(ping(true), "no response in time");
  EXPECT_FALSE(stream.connected());
}

// Returns how many acknowledged writes are gone after a power loss that comes
// during a write.
std::size_t LostInAPowerLoss(GuestCluster& cluster) {
  RedisClient redis(
      cluster.client_network(),
      {.servers = {{AddressOf(kN1), 6379}}, .password = "secret"});
  const auto await_server = [&] {
    for (int i = 0; i < 100 && !redis.Call({"SET", "ready", "1"}).ok(); ++i) {
      cluster.client().Sleep(50 * kMillisecond);
    }
  };
  cluster.RunClient(await_server);
  std::vector<std::string> acknowledged;
  bool writing = true;
  cluster.client().Spawn("writer", [&] {
    while (writing) {
      const std::string key = absl::StrCat(acknowledged.size());
      writing = redis.Call({"SET", key, key}).ok();
      if (writing) acknowledged.push_back(key);
    }
  });
  while (writing && acknowledged.size() < 20) cluster.RunFor(kMillisecond);
  EXPECT_TRUE(writing);
  cluster.guests().PowerLoss(kN1, {.keep_ppm = 0});
  cluster.RunFor(2 * kSecond);
  EXPECT_FALSE(writing);
  cluster.Start(kN1);
  std::size_t lost = 0;
  cluster.RunClient([&] {
    await_server();
    for (const std::string& key : acknowledged) {
      const auto value = redis.Call({"GET", key});
      ASSERT_EQ(value.status(), absl::OkStatus());
      lost += value->text != key;
    }
  });
  EXPECT_TRUE(cluster.guests().unsupported_features().empty());
  return lost;
}

TEST(RedisAsGuest, PowerLossDiscardsUnsyncedWrites) {
  GuestCluster cluster(1, {{.setup = kLinkRedis,
                            .command = "./redis-server --requirepass secret "
                                       "--appendonly yes --appendfsync no"}});
  EXPECT_GT(LostInAPowerLoss(cluster), 0u);
}

TEST(WringerdAsGuest, KeepsAcknowledgedWritesThroughAPowerLoss) {
  const std::filesystem::path server = kBuiltWringerd;
  std::set<std::uint64_t> digests;
  for (const std::uint64_t seed : {1u, 1u, 2u}) {
    GuestCluster cluster(
        seed,
        {{.setup = "echo 'password = \"secret\"' > /tmp/options; "
                   "\"$SERVER\" format --data db --config /tmp/options",
          .command = "exec \"$SERVER\" run --data db --clients 0.0.0.0:6379",
          .environment = {"SERVER=" + server.string(),
                          "ASAN_OPTIONS=detect_leaks=0"}}},
        {.host_directories = {server.parent_path()}, .audit = true});
    EXPECT_EQ(LostInAPowerLoss(cluster), 0u);
    // It ends cleanly on SIGTERM, which it reads from a signalfd.
    cluster.Shell(kN1, "kill -TERM -1");
    const std::string log = cluster.Finish(cluster.guests().MainCommand(kN1));
    EXPECT_FALSE(absl::StrContains(log, "exit")) << log;
    digests.insert(cluster.guests().audit().full_digest());
  }
  EXPECT_EQ(digests.size(), 2u);
}

}  // namespace
}  // namespace wringer::sim::guest

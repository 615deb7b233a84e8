// TCP between parties of the simulator, and the built-in clients against
// scripted servers. No real program runs here.
#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/linux/net/tcp_stream.h"
#include "sim/systems/programs/wire/etcd_client.h"
#include "sim/systems/programs/wire/redis_client.h"
#include "tests/sim/linux/two_machines.h"

namespace wringer::sim::guest {
namespace {

void Echo(TcpConnection& connection) {
  const Slice bytes = connection.received().substr(0, connection.send_space());
  connection.Send(bytes);
  connection.Consume(bytes.size());
}

TEST(GuestTcp, AClientMachineConnectsToItself) {
  World world({.seed = 1});
  SimNetwork network(&world, {.servers = {kServer}, .clients = 1});
  NodeRuntime runtime(&world, NodeId(kClientNodeBase + 1));
  runtime.Boot();
  NetworkStack stack(&network, &runtime);
  int accepted = 0;
  stack.Listen({kAnyAddress, 80}, [&](auto) { ++accepted; });
  stack.Connect({kLoopbackAddress, 80});
  stack.DeliverLoopback();
  EXPECT_EQ(accepted, 1);
  stack.Connect({stack.address(), 80});
  while (accepted < 2) ASSERT_TRUE(world.RunOne());
  EXPECT_LT(world.now(), kMillisecond);
}

TEST(GuestUdp, SenderIsNotifiedOfAClosedRemotePort) {
  TwoMachines net;
  std::vector<Endpoint> refused;
  net.client->SetRefusalHandler(7, [&](Endpoint to) { refused.push_back(to); });
  net.server->StartReceiving({kAnyAddress, 53}, [](Endpoint, Slice) {});
  net.client->SendDatagram({kAnyAddress, 4000}, {kPort80.address, 53}, "x", 7);
  net.client->SendDatagram({kAnyAddress, 4001}, kPort80, "x");
  net.client->SendDatagram({kAnyAddress, 4000}, kPort80, "x", 7);
  while (net.world.RunOne()) {
  }
  EXPECT_EQ(refused, std::vector{kPort80});
}

TEST(GuestTcp, DeliversStreamIntactDespiteLossReorderingAndCorruption) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    TwoMachines net(seed, /*fifo=*/false);
    const LinkFaultId fault = net.Add({.kind = LinkFault::Kind::kDegraded,
                                       .degradation = {.loss_ppm = 100'000,
                                                       .duplicate_ppm = 100'000,
                                                       .reorder_ppm = 300'000,
                                                       .corrupt_ppm = 50'000}});
    net.Serve(Echo);
    net.Run([&] {
      TcpStream stream(&*net.client);
      ASSERT_EQ(stream.Connect(kPort80, kNever), absl::OkStatus());
      RandomStream random(seed);
      std::string sent;
      while (sent.size() < 900'000) {
        const std::string part(random.Below(30'000), char(random.Next()));
        ASSERT_EQ(stream.Write(part, kNever), absl::OkStatus());
        sent += part;
      }
      EXPECT_TRUE(stream.Read(sent.size(), kNever).value() == sent);
    });
    EXPECT_GT(net.network.effect(fault).lost, 0u);
  }
}

TEST(GuestTcp, PartitionCausesRetransmitBackoffThenTimeout) {
  TwoMachines net;
  net.Serve(Echo);
  net.Run([&] {
    TcpStream stream(&*net.client);
    ASSERT_TRUE(stream.Connect(kPort80, kNever).ok());
    const LinkFaultId cut = net.Add({});
    ASSERT_TRUE(stream.Write("a", kNever).ok());
    EXPECT_TRUE(
        absl::IsDeadlineExceeded(stream.Read(1, net.In(4 * kSecond)).status()));
    net.network.RemoveFault(cut);
    EXPECT_EQ(stream.Read(1, kNever).value(), "a");
    // Retransmissions at 0.2, 0.6, 1.4, 3.0 and 6.2 s.
    EXPECT_EQ(net.world.now() / (100 * kMillisecond), 62);

    net.Add({});
    ASSERT_TRUE(stream.Write("b", kNever).ok());
    EXPECT_EQ(stream.Read(1, kNever).status().message(),
              "connection timed out");
    EXPECT_EQ(net.world.now() / (60 * kSecond), 15);
    const Nanos start = net.world.now();
    EXPECT_EQ(stream.Connect(kPort80, kNever).message(),
              "connection timed out");
    EXPECT_EQ(net.world.now() - start, 127 * kSecond);
  });
}

TEST(GuestTcp, FullReceiveWindowBlocksWithoutTimingOut) {
  TwoMachines net;
  net.Serve([](TcpConnection&) {});
  net.Run([&] {
    TcpStream stream(&*net.client);
    ASSERT_TRUE(stream.Connect(kPort80, kNever).ok());
    const std::string much(2 * TcpConnection::kBufferBytes + 1, 'x');
    EXPECT_TRUE(
        absl::IsDeadlineExceeded(stream.Write(much, net.In(2000 * kSecond))));
    EXPECT_EQ(net.accepted[0]->received().size(), TcpConnection::kBufferBytes);
    net.accepted[0]->Consume(TcpConnection::kBufferBytes);
    EXPECT_TRUE(stream.Write("x", net.In(10 * kMillisecond)).ok());
  });
}

TEST(GuestTcp, PeerPowerLossSendsNoResetUntilReboot) {
  TwoMachines net;
  net.Serve(Echo);
  net.Run([&] {
    TcpStream stream(&*net.client);
    ASSERT_TRUE(stream.Connect(kPort80, kNever).ok());
    const auto watching = net.client->Connect(kPort80);
    watching->set_timeouts({.keepalive = true,
                            .keepalive_idle = 5 * kSecond,
                            .keepalive_interval = kSecond,
                            .keepalive_probes = 3});
    net.runtime.Sleep(60 * kSecond);
    EXPECT_EQ(watching->state(), TcpConnection::State::kOpen);
    net.accepted.clear();
    net.PowerOffServer();
    EXPECT_TRUE(
        absl::IsDeadlineExceeded(stream.Read(1, net.In(9 * kSecond)).status()));
    EXPECT_EQ(watching->error(), TcpError::kTimedOut);
    net.BootServer();
    ASSERT_TRUE(stream.Write("a", kNever).ok());
    EXPECT_EQ(stream.Read(1, kNever).status().message(), "connection reset");
    EXPECT_EQ(stream.Connect(kPort80, kNever).message(), "connection refused");
  });
}

TEST(GuestTcp, AClosedConnectionLeavesNoTimer) {
  TwoMachines net;
  net.Serve([](TcpConnection& connection) {
    if (connection.receive_closed()) connection.Close();
  });
  net.Run([&] {
    ASSERT_TRUE(TcpStream(&*net.client).Connect(kPort80, kNever).ok());
    net.runtime.Sleep(10 * kMillisecond);
  });
  EXPECT_EQ(net.accepted.at(0)->error(), TcpError::kNone);
  EXPECT_EQ(net.world.events_pending(), 0u);
}

TEST(GuestTcp, ActiveCloserKeepsItsPortInTimeWait) {
  TwoMachines net;
  net.Serve([](TcpConnection& connection) {
    if (connection.receive_closed()) connection.Close();
  });
  net.Run([&] {
    const auto connection = net.client->Connect(kPort80);
    const Endpoint local = connection->local();
    net.runtime.Sleep(10 * kMillisecond);
    connection->Close();
    net.runtime.Sleep(59 * kSecond);
    EXPECT_TRUE(net.client->IsHeldByConnection(local, /*reuses=*/false));
    EXPECT_FALSE(net.client->IsHeldByConnection(local, /*reuses=*/true));
    EXPECT_FALSE(net.server->IsHeldByConnection(kPort80, /*reuses=*/false));
    net.runtime.Sleep(2 * kSecond);
    EXPECT_FALSE(net.client->IsHeldByConnection(local, /*reuses=*/false));
  });
}

TEST(GuestTcp, ListenersOnASharedPortSplitConnectionsEvenly) {
  TwoMachines net;
  int accepted[2] = {};
  for (const std::uint64_t owner : {1u, 2u}) {
    const auto count = [&accepted, owner](auto) { ++accepted[owner - 1]; };
    EXPECT_TRUE(net.server->Listen(kPort80, count, owner));
  }
  EXPECT_FALSE(net.server->Listen(kPort80, [](auto) {}));
  const auto connect_ten_times = [&] {
    for (int i = 0; i < 10; ++i) net.client->Connect(kPort80);
    net.runtime.Sleep(kSecond);
  };
  net.Run(connect_ten_times);
  EXPECT_EQ(accepted[0], 5);
  EXPECT_EQ(accepted[1], 5);
  net.server->StopListening(kPort80, 1);
  net.Run(connect_ten_times);
  EXPECT_EQ(accepted[1], 15);
}

TEST(RedisClient, FollowsRedirectsAndClassifiesErrorOutcomes) {
  TwoMachines net;
  net.Script({"-MOVED 7 10.0.0.1:81\r\n", "-READONLY a replica\r\n"});
  net.Script({"-ASK 7 10.0.0.1:82\r\n"}, 81);
  net.Script({"+OK\r\n", "*3\r\n:5\r\n$-1\r\n$3\r\na\r\n\r\n", "-ERR x\r\n"},
             82);
  net.Run([&] {
    RedisClient redis(&*net.client, {.servers = {kPort80}});
    const RedisReply reply = redis.Call({"MGET", "a"}).value();
    ASSERT_EQ(reply.items.size(), 3u);
    EXPECT_EQ(reply.items[0].text, "5");
    EXPECT_EQ(reply.items[1].type, RedisReply::Type::kNull);
    EXPECT_EQ(reply.items[2].text, "a\r\n");
    EXPECT_EQ(net.requests[2], "*1\r\n$6\r\nASKING\r\n");
    EXPECT_EQ(redis.Call({"X"}).status(), UnknownEffect("ERR x"));
    // After an error, the client connects again.
    EXPECT_EQ(redis.Call({"X"}).status(), NoEffect("READONLY a replica"));
    EXPECT_EQ(redis.Call({"X"}).status(), UnknownEffect("no response in time"));
    net.server->StopListening({kAnyAddress, 80});
    EXPECT_EQ(redis.Call({"X"}).status(), NoEffect("connection refused"));
  });
}

constexpr char kChunkedValue[] =
    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
    "8\r\n{\"kvs\":[\r\n11\r\n{\"value\":\"dg==\"}]\r\n1\r\n}\r\n"
    "0\r\nGrpc-Trailer: x\r\n\r\n";

TEST(EtcdClient, ParsesJsonGatewayResponses) {
  TwoMachines net;
  net.Script({kChunkedValue, Http("{}"), Http(R"({"succeeded":true})"),
              Http("{}"), Http(R"({"header":{"member_id":"7"},"leader":"7"})"),
              Http("timed out", "503 Service Unavailable")});
  net.Run([&] {
    EtcdClient etcd(&*net.client, {.servers = {kPort80}});
    EXPECT_EQ(etcd.Get("k").value(), "v");
    EXPECT_TRUE(absl::EndsWith(net.requests[0],
                               R"({"key":"aw==","serializable":false})"));
    EXPECT_EQ(etcd.Get("k").value(), std::nullopt);
    EXPECT_TRUE(etcd.CompareAndSet("k", "v", "w").value());
    EXPECT_FALSE(etcd.CompareAndSet("k", "v", "w").value());
    EXPECT_TRUE(etcd.IsLeader().value());
    EXPECT_EQ(etcd.Put("k", "v").status(), UnknownEffect("timed out"));
  });
}

TEST(EtcdClient, FollowsAWatchAcrossCallsAndCompactions) {
  TwoMachines net;
  net.Script(
      {Revision(5), Watch({"{\"result\":{\"compact_revision\":\"5\"}}\n"}),
       Watch({"{\"result\":{\"created\":true}}\n{\"result\":{\"events\":[",
              R"({"kv":{"key":"aw==","value":"dg==","mod_revision":"5"}}]}})",
              "\n{\"result\":{\"events\":[{\"type\":\"DELETE\",\"kv\":",
              "{\"key\":\"aw==\",\"mod_revision\":\"6\"}}]}}\n"}),
       Revision(6), Revision(7)});
  net.Run([&] {
    EtcdClient etcd(&*net.client, {.servers = {kPort80}});
    const EtcdChanges first = etcd.ChangesSince(0).value();
    EXPECT_EQ(first.compact_revision, 5);
    ASSERT_EQ(first.events.size(), 1u);
    EXPECT_EQ(first.events[0].value, "v");
    EXPECT_TRUE(absl::EndsWith(net.requests[2], R"("start_revision":5}})"));
    const EtcdChanges second = etcd.ChangesSince(6).value();
    ASSERT_EQ(second.events.size(), 1u);
    EXPECT_TRUE(second.events[0].deleted);
    EXPECT_EQ(second.events[0].revision, 6);
    EXPECT_FALSE(etcd.ChangesSince(7).ok());  // the event never comes
    EXPECT_EQ(net.requests.size(), 5u);
  });
}

TEST(GuestClients, HandleCorruptResponsesWithoutCrashing) {
  RandomStream random(1);
  const auto damaged = [&](std::string bytes) {
    constexpr Slice kLetters = "*$:+-19f\r\n\"{[ ";
    for (std::uint64_t n = 1 + random.Below(3); n > 0; --n) {
      bytes.replace(random.Below(bytes.size()), random.Below(2),
                    1 + random.Below(2) * random.Below(20),
                    kLetters[random.Below(kLetters.size())]);
    }
    return bytes;
  };
  int errors = 0;
  for (int i = 0; i < 500; ++i) {
    TwoMachines net;
    net.Script({damaged(kChunkedValue)});
    net.Script({damaged("*2\r\n$8\r\n10.0.0.1\r\n$2\r\n81\r\n"),
                damaged("*1\r\n$6\r\nmaster\r\n"),
                damaged("-MOVED 1 10.0.0.1:81\r\n")},
               81);
    net.Run([&] {
      errors += !EtcdClient(&*net.client, {{kPort80}}).Get("k").ok();
      errors += !RedisClient(&*net.client, {{{kPort80.address, 81}}, "m"})
                     .Call({"GET", "k"})
                     .ok();
    });
  }
  EXPECT_GT(errors, 500);
}

}  // namespace
}  // namespace wringer::sim::guest

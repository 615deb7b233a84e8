// Connections between processes that break, are refused, or are too slow.
#include "engine/posix/network.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "engine/posix/crypto.h"
#include "engine/posix/log_trace.h"
#include "engine/posix/peer_link.h"
#include "engine/posix/small_files.h"

namespace wringer::posix {
namespace {

constexpr NodeId kN1{1};
constexpr NodeId kN2{2};

class Ear final : public env::MessageReceiver {
 public:
  void OnMessage(NodeId, Slice bytes) override { heard.emplace_back(bytes); }
  void OnDisconnected(NodeId node) override { disconnected.push_back(node); }
  std::vector<std::string> heard;
  std::vector<NodeId> disconnected;
};

class NetworkTest : public testing::Test {
 protected:
  std::unique_ptr<Network> Make(NodeId self, std::uint64_t cluster = 7,
                                std::string listen = "127.0.0.1:0") {
    NetworkOptions options{.self = self, .cluster = cluster};
    options.listen_address = std::move(listen);
    options.secret = secret_;
    options.redial_min = 1 * kMillisecond;
    options.redial_max = 4 * kMillisecond;
    options.dial_timeout = dial_timeout_;
    options.max_queue_bytes = 1 << 20;
    auto network = Network::Create(options, loop_.get(), pool_.get(), &log_);
    EXPECT_TRUE(network.ok()) << network.status();
    return std::move(network).value();
  }
  template <typename Done>
  void RunUntil(Done done) {
    for (int i = 0; i < 5000 && !done(); ++i) loop_->Turn(kMillisecond);
    EXPECT_TRUE(done());
  }
  void TearDown() override {
    pool_->Stop();
    loop_->UnwindFibers();
  }

  std::unique_ptr<Loop> loop_ = Loop::Create().value();
  std::unique_ptr<DiskPool> pool_ = DiskPool::Create(loop_.get(), 1).value();
  LogTrace log_{loop_.get(), "test"};
  std::string secret_ = "equal on both nodes";
  Nanos dial_timeout_ = NetworkOptions().dial_timeout;
};

// `out_` sends from n1, and `ear_` receives on n2.
class TwoNodesTest : public NetworkTest {
 protected:
  TwoNodesTest() {
    n1_->SetPeer(kN2, n2_->listen_address());
    in_->SetReceiver(&ear_);
  }

  const std::unique_ptr<Network> n1_ = Make(kN1);
  const std::unique_ptr<Network> n2_ = Make(kN2);
  const std::unique_ptr<env::MessageBus> out_ = n1_->Join(kN1);
  Ear ear_;
  const std::unique_ptr<env::MessageBus> in_ = n2_->Join(kN2);
};

TEST_F(NetworkTest, ReconnectsAfterThePeerRestarts) {
  const auto n1 = Make(kN1);
  auto n2 = Make(kN2);
  const std::string address = n2->listen_address();
  n1->SetPeer(kN2, address);
  const auto out = n1->Join(kN1);
  Ear ear;
  auto in = n2->Join(kN2);
  in->SetReceiver(&ear);
  out->Send(kN2, "before");
  RunUntil([&] { return ear.heard.size() == 1; });

  in.reset();
  n2.reset();
  RunUntil([&] { return !n1->connected(kN2); });
  EXPECT_EQ(n1->stats().dropped, 0u);  // "before" has arrived
  n2 = Make(kN2, 7, address);
  in = n2->Join(kN2);
  in->SetReceiver(&ear);
  RunUntil([&] {  // messages sent meanwhile may be lost, but never arrive twice
    if (ear.heard.size() == 1) out->Send(kN2, "after");
    return ear.heard.size() > 1;
  });
  EXPECT_EQ(ear.heard[1], "after");
}

TEST_F(NetworkTest, ClientIsNotifiedWhenThePeerDisconnects) {
  const auto n1 = Make(kN1);
  auto n2 = Make(kN2);
  n1->SetPeer(kN2, n2->listen_address());
  Ear ear;
  const auto client = n1->Join(FirstClientOf(kN1));
  client->SetReceiver(&ear);
  client->Send(kN2, "request");
  RunUntil([&] { return n1->connected(kN2); });
  EXPECT_TRUE(ear.disconnected.empty());
  n2.reset();
  RunUntil([&] { return !ear.disconnected.empty(); });
  EXPECT_EQ(ear.disconnected.at(0), kN2);
  ear.disconnected.clear();
  client->Send(kN2, "again");
  RunUntil([&] { return !ear.disconnected.empty(); });
}

TEST_F(TwoNodesTest, PriorityMessagesUseASeparateConnection) {
  out_->Send(kN2, "first");
  RunUntil([&] { return ear_.heard.size() == 1; });
  out_->Send(kN2, std::string(500'000, 'b'));
  EXPECT_TRUE(out_->IsBacklogged(kN2));
  out_->SendUrgent(kN2, "heartbeat");
  RunUntil([&] { return ear_.heard.size() == 3 && !out_->IsBacklogged(kN2); });
  EXPECT_EQ(n1_->stats().connects, 2u);
}

// As a machine that loses power after it has accepted the connection.
TEST_F(NetworkTest, ReconnectsAfterAHandshakeTimeout) {
  dial_timeout_ = 200 * kMillisecond;
  std::vector<int> accepted;
  const auto silent =
      Listener::Create(loop_.get(), ResolveAddress("127.0.0.1:0").value(),
                       [&](int fd, const Address&) { accepted.push_back(fd); })
          .value();
  const auto n1 = Make(kN1);
  const auto n2 = Make(kN2);
  n1->SetPeer(kN2, AddressText(silent->address()));
  const auto out = n1->Join(kN1);
  out->Send(kN2, "lost");
  RunUntil([&] { return !accepted.empty(); });
  n1->SetPeer(kN2, n2->listen_address());
  RunUntil([&] {
    out->Send(kN2, "again");
    return n1->connected(kN2);
  });
  // The limit does not apply to an open connection.
  const Nanos end = loop_->Monotonic() + 2 * dial_timeout_;
  RunUntil([&] { return loop_->Monotonic() > end; });
  EXPECT_TRUE(n1->connected(kN2));
  for (const int fd : accepted) ::close(fd);
}

TEST_F(NetworkTest, NodesOfAnotherClusterAreRefused) {
  const auto n1 = Make(kN1, 7);
  const auto n2 = Make(kN2, 8);
  n1->SetPeer(kN2, n2->listen_address());
  const auto out = n1->Join(kN1);
  Ear ear;
  const auto in = n2->Join(kN2);
  in->SetReceiver(&ear);
  out->Send(kN2, "for a stranger");
  RunUntil([&] { return n2->stats().refused > 0 && n1->stats().dropped > 0; });
  EXPECT_TRUE(ear.heard.empty());
}

TEST_F(NetworkTest, BothSidesMustKnowTheSecret) {
  const auto n1 = Make(kN1);
  secret_ = "another secret";
  const auto n2 = Make(kN2);
  n1->SetPeer(kN2, n2->listen_address());
  const auto out = n1->Join(kN1);
  Ear ear;
  const auto in = n2->Join(kN2);
  in->SetReceiver(&ear);
  out->Send(kN2, "for a node that knows the secret");
  // n1 checks first, and never sends its own proof.
  RunUntil([&] { return n1->stats().refused > 0 && n1->stats().dropped > 0; });
  EXPECT_FALSE(n1->connected(kN2));
  EXPECT_EQ(n2->stats().connects, 0u);
  EXPECT_TRUE(ear.heard.empty());
}

TEST_F(NetworkTest, SharedSecretCanBeRotatedOneNodeAtATime) {
  const auto n1 = Make(kN1);
  const auto n2 = Make(kN2);
  n1->SetPeer(kN2, n2->listen_address());
  const auto out = n1->Join(kN1);
  const auto connect = [&](Slice of_n1, Slice of_n2) {
    n2->SetSecret("closes the connection");
    RunUntil([&] { return !n1->connected(kN2); });
    n1->SetSecret(of_n1);
    n2->SetSecret(of_n2);
    const std::uint64_t before = n2->stats().connects;
    RunUntil([&] {
      out->Send(kN2, "x");
      return n2->stats().connects > before;
    });
  };
  connect("old", "old\nnew");
  connect("old\nnew", "new\nold");
  connect("new\nold", "old\nnew");
  connect("new", "new\nold");
  EXPECT_EQ(n1->stats().refused + n2->stats().refused, 0u);
}

// Connections that never say who they are.
TEST_F(NetworkTest, UnauthenticatedConnectionsDoNotBlockPeers) {
  const auto n1 = Make(kN1);
  const auto n2 = Make(kN2);
  class Stranger final : public SocketHandler {
   public:
    Stranger(Loop* loop, const Address& to) : socket(loop, to, this) {}
    void OnBytes(Slice) override {}
    void OnClosed(const absl::Status&) override { closed = true; }
    bool closed = false;
    Socket socket;
  };
  const Address address = ResolveAddress(n2->listen_address()).value();
  std::vector<std::unique_ptr<Stranger>> strangers;
  const auto closed = [&] {
    return std::count_if(strangers.begin(), strangers.end(),
                         [](const auto& one) { return one->closed; });
  };
  for (int i = 0; i < 100; ++i) {
    strangers.push_back(std::make_unique<Stranger>(loop_.get(), address));
    loop_->Turn(0);
  }
  RunUntil([&] { return closed() >= 30; });
  EXPECT_LT(closed(), 50);  // the newest ones may still be nodes
  n1->SetPeer(kN2, n2->listen_address());
  const auto out = n1->Join(kN1);
  const auto in = n2->Join(kN2);
  Ear ear;
  in->SetReceiver(&ear);
  out->Send(kN2, "hello");
  RunUntil([&] { return ear.heard.size() == 1; });
}

TEST_F(NetworkTest, ConnectionFloodIsAcceptedOverSeveralLoopIterations) {
  std::vector<Fd> accepted;
  const auto listener =
      Listener::Create(
          loop_.get(), ResolveAddress("127.0.0.1:0").value(),
          [&](int fd, const Address&) { accepted.emplace_back(fd); })
          .value();
  const Address& to = listener->address();
  for (int i = 0; i < 100; ++i) {
    const Fd fd(::socket(AF_INET, SOCK_STREAM, 0));
    ASSERT_EQ(::connect(fd.get(), AsSockaddr(to), to.size), 0);
  }
  loop_->Turn(0);
  EXPECT_LT(accepted.size(), 50u);
  RunUntil([&] { return accepted.size() == 100; });
}

TEST_F(TwoNodesTest, SendQueueOverflowDropsAllQueuedMessages) {
  for (int i = 0; i < 40; ++i) {  // 4 MiB into a queue of 1 MiB
    out_->Send(kN2, std::string(100 << 10, char('a' + i % 26)));
  }
  EXPECT_GT(n1_->stats().dropped, 0u);
  RunUntil([&] {
    out_->Send(kN2, "last");
    return !ear_.heard.empty() && ear_.heard.back() == "last";
  });
  // The messages that arrived are the last ones that were sent.
  EXPECT_LT(ear_.heard.size(), 40u);
}

TEST_F(TwoNodesTest, ClientTrafficDoesNotOverflowThePeerConnection) {
  const auto client = n1_->Join(FirstClientOf(kN1));
  out_->Send(kN2, "first");
  client->Send(kN2, std::string(600 << 10, 'x'));  // more than half the queue
  for (int i = 0; i < 20; ++i) {
    out_->Send(FirstClientOf(kN2), std::string(100 << 10, 'r'));
    client->Send(kN2, std::string(100 << 10, 'q'));
  }
  out_->Send(kN2, "last");
  RunUntil([&] { return !ear_.heard.empty() && ear_.heard.back() == "last"; });
  ASSERT_EQ(ear_.heard.size(), 3u);
  EXPECT_EQ(ear_.heard[0], "first");
}

TEST_F(NetworkTest, MessagesToAClientAreRoutedThroughItsHostNode) {
  const auto n1 = Make(kN1);
  const auto n2 = Make(kN2);
  n1->SetPeer(kN2, n2->listen_address());
  const NodeId client = FirstClientOf(kN2);
  EXPECT_EQ(HostOf(client), kN2);
  const auto out = n1->Join(kN1);
  const auto in = n2->Join(client);
  Ear ear;
  in->SetReceiver(&ear);
  out->Send(client, "hello");
  RunUntil([&] { return !ear.heard.empty(); });
}

TEST(LogTrace, DropsAndCountsLinesWhenStderrIsFull) {
  const auto loop = Loop::Create().value();
  LogTrace log(loop.get(), "n1");
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const Fd in(ends[0]), out(ends[1]), saved(::dup(STDERR_FILENO));
  std::string text(std::size_t(::fcntl(out.get(), F_GETPIPE_SZ)), 'x');
  ASSERT_TRUE(WriteAll(out.get(), text, "pipe").ok());
  ::dup2(out.get(), STDERR_FILENO);
  log.LogAlways("lost", "");
  log.LogAlways("lost", "");
  EXPECT_GT(::read(in.get(), text.data(), text.size()), 0);
  log.LogAlways("kept", "");
  ::dup2(saved.get(), STDERR_FILENO);
  text.resize(std::size_t(::read(in.get(), text.data(), text.size())));
  EXPECT_NE(text.find("n1 log.dropped lines=2\n"), std::string::npos) << text;
  EXPECT_TRUE(text.ends_with("n1 kept\n")) << text;
}

TEST(Handshake, ProofIsValidForOnlyOneConnectionAndDirection) {
  const Handshake a{.cluster = 9, .self = kN1, .peer = kN2, .nonce = {1, 2}};
  const Handshake b{.cluster = 9, .self = kN2, .peer = kN1, .nonce = {3, 4}};
  Handshake later = b;
  later.nonce[1] = 5;
  const std::string proof = HandshakeMac("s", Side::kConnected, a, b, "");
  EXPECT_NE(proof, HandshakeMac("s", Side::kAccepted, a, b, ""));
  EXPECT_NE(proof, HandshakeMac("s", Side::kConnected, a, later, ""));
  EXPECT_NE(proof, HandshakeMac("t", Side::kConnected, a, b, ""));
  EXPECT_EQ(proof, HandshakeMac("s", Side::kConnected, a, b, ""));
}

TEST(Handshake, ProofCoversTheTlsChannelBindingWhateverThePeerSends) {
  const Handshake any{.self = kN1, .peer = kN2, .nonce = {1, 2}};
  EXPECT_NE(HandshakeMac("s", Side::kConnected, any, any, "tls"),
            HandshakeMac("s", Side::kConnected, any, any, "other"));
}

TEST(HandshakeProof, IsHmacSha256) {  // RFC 4231, test case 2
  EXPECT_EQ(absl::BytesToHexString(
                HmacSha256("Jefe", "what do ya want for nothing?")),
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}

TEST(Handshake, OnlyValidMessagesAreDecoded) {
  std::string bytes;
  EncodeHandshake({.cluster = 9, .self = kN1, .peer = kN2}, &bytes);
  ASSERT_EQ(bytes.size(), Handshake::kBytes);
  const auto opening = DecodeHandshake(bytes);
  ASSERT_TRUE(opening.has_value());
  EXPECT_EQ(opening->cluster, 9u);
  EXPECT_EQ(opening->peer, kN2);
  bytes[0] = 'G';
  EXPECT_FALSE(DecodeHandshake(bytes).has_value());
}

}  // namespace
}  // namespace wringer::posix

// Tests that the server survives too many clients, and clients that are too
// slow.
#include "engine/server/daemon/client_server.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/server/daemon/status_server.h"
#include "tests/engine/posix/temporary_folder.h"
#include "tests/engine/server/gateway/fake_accounts.h"

namespace wringer::daemon {
namespace {

// Connects with a small buffer for what is received. Else the operating system
// takes megabytes for a client that reads nothing.
int ConnectTo(const std::string& address) {
  constexpr int kBuffer = 128 << 10;
  const posix::Address to = posix::ResolveAddress(address).value();
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ::setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &kBuffer, sizeof kBuffer);
  const auto* plain = reinterpret_cast<const sockaddr*>(&to.storage);
  EXPECT_EQ(::connect(fd, plain, to.size), 0);
  EXPECT_EQ(::fcntl(fd, F_SETFL, O_NONBLOCK), 0);
  return fd;
}

class Guest final : private posix::SocketHandler {
 public:
  Guest(posix::Loop* loop, const std::string& address)
      : socket(loop, ConnectTo(address), this) {}

 private:
  void OnBytes(Slice bytes) override { absl::StrAppend(&got, bytes); }
  void OnClosed(const absl::Status&) override { closed = true; }

 public:
  std::string got;
  bool closed = false;
  posix::Socket socket;
};

class ClientServerTest : public testing::Test, private gateway::GatewayHost {
 protected:
  ClientServerTest() {
    options_.address = posix::ResolveAddress("127.0.0.1:0").value();
    options_.folder = folder_.path();
    env_.clock = loop_.get();
  }
  void Start() {
    gateway::GatewayHost* const host = this;
    gateway_ = std::make_unique<gateway::Gateway>(gateway::GatewayOptions{},
                                                  &env_, host, nullptr);
    server_ =
        ClientServer::Create(options_, loop_.get(), gateway_.get()).value();
  }
  void DemandPassword() {
    gateway_->options.users = gateway::UsersWith({{"default", "+@all"}});
    gateway_->accounts = &accounts_;
  }
  void TearDown() override {
    server_.reset();
    loop_->Turn(0);  // destroys the connections that were closed
  }
  std::unique_ptr<Guest> Connect() {
    return std::make_unique<Guest>(loop_.get(), server_->listen_address());
  }
  template <typename Done>
  void RunUntil(Done done) {
    for (int i = 0; i < 5000 && !done(); ++i) loop_->Turn(kMillisecond);
    EXPECT_TRUE(done());
  }
  // Asks for 8 MiB, more than the operating system buffers, and reads nothing.
  std::unique_ptr<Guest> ConnectSlowClient() {
    std::unique_ptr<Guest> guest = Connect();
    guest->socket.SetReading(false);
    const std::string text(256 << 10, 'x');
    for (int i = 0; i < 32; ++i) {
      absl::StrAppend(guest->socket.output(), "*2\r\n$4\r\nECHO\r\n$",
                      text.size(), "\r\n", text, "\r\n");
    }
    guest->socket.Flush();
    return guest;
  }

  const TemporaryFolder folder_;
  std::unique_ptr<posix::Loop> loop_ = posix::Loop::Create().value();
  gateway::FakeAccounts accounts_;
  ClientServerOptions options_;
  env::Env env_;
  std::unique_ptr<gateway::Gateway> gateway_;
  std::unique_ptr<ClientServer> server_;

 private:
  std::vector<Section> Info() override { return {}; }
};

TEST(ClientServerOptions, ClientsCannotUseAllFileDescriptors) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit low{.rlim_cur = 200, .rlim_max = before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  EXPECT_EQ(ClientServerOptions{}.max_connections, 100u);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST_F(ClientServerTest, ConnectionsBeyondTheLimitAreRejected) {
  options_.max_connections = 2;
  Start();
  const auto one = Connect();
  const auto two = Connect();
  RunUntil([&] { return server_->connection_count() == 2; });
  const auto three = Connect();
  RunUntil([&] { return three->closed; });
  EXPECT_EQ(three->got, "-ERR max number of clients reached\r\n");
  EXPECT_EQ(server_->rejected_connections(), 1u);
  one->socket.Close();
  RunUntil([&] { return server_->connection_count() == 1; });
  const auto four = Connect();
  four->socket.output()->append("PING\r\n");
  four->socket.Flush();
  RunUntil([&] { return four->got == "+PONG\r\n"; });
}

TEST_F(ClientServerTest, NewClientEvictsTheOldestUnauthenticatedClient) {
  options_.max_connections = 3;
  Start();
  DemandPassword();
  const auto log_in = [&] {
    auto guest = Connect();
    guest->socket.output()->append("AUTH default\r\n");
    guest->socket.Flush();
    RunUntil([&] { return guest->got == "+OK\r\n"; });
    return guest;
  };
  const auto first = log_in();
  const auto older = Connect();
  const auto newer = Connect();
  const auto second = log_in();
  RunUntil([&] { return older->closed; });
  EXPECT_FALSE(first->closed || newer->closed);
  EXPECT_EQ(server_->connection_count(), 3u);
}

TEST_F(ClientServerTest, IdleConnectionsDoNotBlockTheStatusPort) {
  const auto status =
      StatusServer::Create(options_.address, loop_.get(), [](Slice) {
        return Page{};
      }).value();
  std::vector<std::unique_ptr<Guest>> idle;
  for (int i = 0; i < 100; ++i) {
    idle.push_back(
        std::make_unique<Guest>(loop_.get(), status->listen_address()));
  }
  Guest monitor(loop_.get(), status->listen_address());
  monitor.socket.output()->append("GET /health HTTP/1.0\r\n\r\n");
  monitor.socket.Flush();
  RunUntil([&] { return monitor.closed && idle.front()->closed; });
  EXPECT_TRUE(monitor.got.starts_with("HTTP/1.0 200")) << monitor.got;
  EXPECT_FALSE(idle.back()->closed);
}

TEST_F(ClientServerTest, SlowReaderGetsBackpressureAndStaysConnected) {
  Start();
  const auto slow = ConnectSlowClient();
  RunUntil([&] {
    return server_->unread_reply_bytes() > options_.max_unread_bytes;
  });
  for (int i = 0; i < 20; ++i) loop_->Turn(kMillisecond);
  EXPECT_LT(server_->unread_reply_bytes(), 4u << 20);
  slow->socket.SetReading(true);
  RunUntil([&] { return slow->got.size() > 8u << 20; });
  EXPECT_EQ(server_->slow_clients_closed(), 0u);
}

TEST_F(ClientServerTest, UnauthenticatedClientCannotBufferALongPipeline) {
  options_.max_waiting_bytes = options_.max_unread_bytes = 1 << 10;
  Start();
  DemandPassword();
  const auto stranger = Connect();
  stranger->socket.SetReading(false);
  for (int i = 0; i < 1 << 20; ++i)
    stranger->socket.output()->append("GET k\n");
  stranger->socket.Flush();
  RunUntil([&] {
    return server_->unread_reply_bytes() > options_.max_unread_bytes;
  });
  for (int i = 0; i < 100; ++i) loop_->Turn(kMillisecond);
  EXPECT_LT(server_->buffered_bytes(), 2u << 20);
}

TEST_F(ClientServerTest, AClientThatReadsNothingIsDisconnected) {
  options_.slow_client_timeout = 5 * kMillisecond;
  Start();
  const auto slow = ConnectSlowClient();
  RunUntil([&] { return server_->slow_clients_closed() == 1; });
  RunUntil([&] { return server_->connection_count() == 0; });
}

// Commands that never become complete.
TEST_F(ClientServerTest, TotalClientBufferMemoryIsLimited) {
  options_.max_total_bytes = 2 << 20;
  Start();
  const auto small = Connect();
  std::vector<std::unique_ptr<Guest>> large;
  for (int i = 0; i < 8; ++i) {
    large.push_back(Connect());
    absl::StrAppend(large.back()->socket.output(),
                    "*2\r\n$4\r\nECHO\r\n$1000000\r\n",
                    std::string(600 << 10, 'x'));
    large.back()->socket.Flush();
  }
  RunUntil([&] { return server_->large_clients_closed() == 5; });
  EXPECT_LE(server_->buffered_bytes(), options_.max_total_bytes);
  small->socket.output()->append("PING\r\n");
  small->socket.Flush();
  RunUntil([&] { return small->got == "+PONG\r\n"; });
}

}  // namespace
}  // namespace wringer::daemon

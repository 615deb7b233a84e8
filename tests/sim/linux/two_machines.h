// A client and a server on the simulated network, for tests of TCP and of the
// built-in clients. The server answers from a script; no real program runs.
#ifndef WR_TESTS_SIM_LINUX_TWO_MACHINES_H_
#define WR_TESTS_SIM_LINUX_TWO_MACHINES_H_

#include <gtest/gtest.h>

#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/linux/net/network_stack.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim::guest {

inline constexpr NodeId kServer{1};
inline constexpr NodeId kClient{2};
inline const Endpoint kPort80{AddressOf(kServer), 80};

class TwoMachines {
 public:
  explicit TwoMachines(std::uint64_t seed = 1, bool fifo = true)
      : world({.seed = seed}),
        network(&world, {.fifo = fifo, .servers = {kServer, kClient}}),
        server_runtime(&world, kServer),
        runtime(&world, kClient) {
    BootServer();
    runtime.Boot();
    client.emplace(&network, &runtime);
  }

  void BootServer() {
    server_runtime.Boot();
    server.emplace(&network, &server_runtime);
  }
  void PowerOffServer() {
    server->PowerOff();
    server.reset();
    server_runtime.Fence();
  }
  // `serve` is called whenever a connection to the port has changed.
  void Serve(std::function<void(TcpConnection&)> serve,
             std::uint16_t port = 80) {
    server->Listen({kAnyAddress, port}, [this, serve](auto connection) {
      connection->set_on_change(
          [serve, one = connection.get()] { serve(*one); });
      accepted.push_back(connection);
    });
  }
  // Answers each request with the next of `replies`.
  void Script(std::vector<std::string> replies, std::uint16_t port = 80) {
    auto next = std::make_shared<std::size_t>();
    Serve(
        [this, replies, next](TcpConnection& connection) {
          if (connection.received().empty()) return;
          requests.emplace_back(connection.received());
          connection.Consume(connection.received().size());
          if (*next < replies.size()) connection.Send(replies[(*next)++]);
        },
        port);
  }
  void Run(std::function<void()> body) {
    bool done = false;
    runtime.Spawn("client", [&] {
      body();
      done = true;
    });
    while (!done) ASSERT_TRUE(world.RunOne());
  }
  LinkFaultId Add(const LinkFault& fault) {
    return network.AddFault(fault, {{kServer, kClient}, {kClient, kServer}});
  }
  Nanos In(Nanos time) const { return runtime.Monotonic() + time; }

  World world;
  SimNetwork network;
  NodeRuntime server_runtime;
  NodeRuntime runtime;
  std::optional<NetworkStack> server;
  std::optional<NetworkStack> client;
  std::vector<std::shared_ptr<TcpConnection>> accepted;
  std::vector<std::string> requests;
};

// ---- replies of etcd's JSON gateway ----

inline std::string Http(Slice body, Slice status = "200 OK") {
  return absl::StrCat("HTTP/1.1 ", status, "\r\nContent-Length: ", body.size(),
                      "\r\n\r\n", body);
}

inline std::string Revision(int revision) {
  return Http(absl::StrCat(R"({"header":{"revision":")", revision, "\"}}"));
}

// The start of a stream, with one chunk for each text.
inline std::string Watch(std::initializer_list<Slice> chunks) {
  std::string text = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (const Slice chunk : chunks) {
    absl::StrAppend(&text, absl::Hex(chunk.size()), "\r\n", chunk, "\r\n");
  }
  return text;
}

}  // namespace wringer::sim::guest

#endif  // WR_TESTS_SIM_LINUX_TWO_MACHINES_H_

// TCP and UDP of one machine, from its boot to its power loss.
//
// Every packet is a message of sim/world/net, so all link faults apply and
// count their effects. The stack outlives the processes of the machine: after a
// kill it still sends their FINs, and refuses new connections.
#ifndef WR_SIM_GUEST_NET_NETWORK_STACK_H_
#define WR_SIM_GUEST_NET_NETWORK_STACK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "sim/guest/net/packet.h"
#include "sim/guest/net/tcp_connection.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/net/sim_bus.h"

namespace wringer::sim::guest {

class NetworkStack final : private env::MessageReceiver {
 public:
  // Gets a connection whose handshake is complete.
  using Acceptor = std::function<void(std::shared_ptr<TcpConnection>)>;
  using DatagramReceiver = std::function<void(Endpoint from, Slice data)>;

  // REQUIRES: runtime->alive(), and the node has no other SimBus. The stack
  // must outlive every use of its connections.
  NetworkStack(SimNetwork* network, NodeRuntime* runtime);

  NodeRuntime* runtime() const { return runtime_; }
  Address address() const { return AddressOf(runtime_->id()); }
  bool IsLocal(Address to) const {
    return to == kAnyAddress || IsLoopback(to) || to == address();
  }
  // The address from which packets to `to` are sent.
  Address SourceFor(Address to) const;
  // An ephemeral port on which nothing listens or receives.
  std::uint16_t NextPort();

  // Begins a handshake. An empty part of `local` is chosen here. An address of
  // no node never answers.
  std::shared_ptr<TcpConnection> Connect(Endpoint remote, Endpoint local = {});

  // Listen and Receive return false if the endpoint is in use.
  bool IsListening(Endpoint local) const;
  bool Listen(Endpoint local, Acceptor acceptor);
  void StopListening(Endpoint local) { acceptors_.erase(local); }
  bool Receive(Endpoint local, DatagramReceiver receiver);
  void StopReceiving(Endpoint local) { receivers_.erase(local); }
  void SendDatagram(Endpoint from, Endpoint to, Slice data);

  // Aborts all connections with other machines, and returns their number.
  std::size_t ResetConnections();
  // No packet leaves or arrives any more.
  void PowerOff();

 private:
  friend class TcpConnection;

  void OnMessage(NodeId from, Slice bytes) override;
  void Send(const Packet& packet);
  std::shared_ptr<TcpConnection> Add(std::uint64_t id, Endpoint local,
                                     Endpoint remote,
                                     TcpConnection::State state);
  // Returns false if nobody listens any more.
  bool Accept(std::shared_ptr<TcpConnection> connection);
  void Forget(std::uint64_t id) { connections_.erase(id); }

  NodeRuntime* const runtime_;
  SimBus bus_;
  bool powered_ = true;
  std::uint64_t last_id_;
  std::uint16_t last_port_ = 0;
  std::map<std::uint64_t, std::shared_ptr<TcpConnection>> connections_;
  std::map<Endpoint, Acceptor> acceptors_;
  std::map<Endpoint, DatagramReceiver> receivers_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_GUEST_NET_NETWORK_STACK_H_

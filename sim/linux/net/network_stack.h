// TCP and UDP of one machine, from its boot to its power loss.
//
// Every packet to another machine is a message of sim/world/net, so all link
// faults apply and count their effects. Packets to the machine itself take no
// time. The stack outlives the processes of the machine: after a kill it still
// sends their FINs, and refuses new connections.
#ifndef WR_SIM_LINUX_NET_NETWORK_STACK_H_
#define WR_SIM_LINUX_NET_NETWORK_STACK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "sim/linux/net/name_server.h"
#include "sim/linux/net/packet.h"
#include "sim/linux/net/tcp_connection.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/net/sim_bus.h"

namespace wringer::sim::guest {

class NetworkStack final : private env::MessageReceiver {
 public:
  // Gets a connection whose handshake is complete.
  using Acceptor = std::function<void(std::shared_ptr<TcpConnection>)>;
  using DatagramReceiver = std::function<void(Endpoint from, Slice data)>;
  // Called when a datagram to `to` is refused (ICMP port unreachable).
  using RefusalHandler = std::function<void(Endpoint to)>;

  // REQUIRES: runtime->alive(), and the node has no other SimBus. The stack
  // must outlive every use of its connections.
  NetworkStack(SimNetwork* network, NodeRuntime* runtime, TcpBehavior tcp = {});

  NodeRuntime* runtime() const { return runtime_; }
  Address address() const { return address_; }
  // The old address then refuses connections and datagrams, as if another
  // machine had taken it.
  void set_address(Address address) { address_ = address; }
  bool IsLocal(Address to) const {
    return to == kAnyAddress || IsLoopback(to) || to == address();
  }
  // The address from which packets to `to` are sent.
  Address SourceAddressFor(Address to) const;
  // An ephemeral port on which nothing listens or receives.
  std::uint16_t NextEphemeralPort();

  // Begins a handshake. An empty part of `local` is chosen here. If no node has
  // the address, the connection times out.
  std::shared_ptr<TcpConnection> Connect(Endpoint remote, Endpoint local = {});

  // Several listeners or receivers can share an endpoint, as with SO_REUSEPORT.
  // Each passes a different `owner` above 0, and checks for conflicts itself.
  // The sender's endpoint then decides which of them gets a connection or
  // datagram. With `owner` 0, Listen and StartReceiving return false if the
  // endpoint is in use.
  bool Listen(Endpoint local, Acceptor acceptor, std::uint64_t owner = 0);
  void StopListening(Endpoint local, std::uint64_t owner = 0);
  bool IsListening(Endpoint local) const;
  // How often the last listener on this TCP port has closed.
  std::uint64_t CountClosings(std::uint16_t port) const;
  // All endpoints that accept connections, in ascending order.
  std::vector<Endpoint> Listeners() const;
  bool StartReceiving(Endpoint local, DatagramReceiver receiver,
                      std::uint64_t owner = 0);
  void StopReceiving(Endpoint local, std::uint64_t owner = 0);
  bool IsReceiving(Endpoint local) const;
  // True if a connection, or one in TIME_WAIT, keeps a socket from binding to
  // `local`. `reuses`: that socket has SO_REUSEADDR.
  bool IsHeldByConnection(Endpoint local, bool reuses) const;
  // The present connections may still finish, but no longer keep a socket from
  // binding.
  void ReleasePorts();
  // If `owner` is above 0 and nobody receives at `to`, that machine reports it
  // to the owner's RefusalHandler.
  void SendDatagram(Endpoint from, Endpoint to, Slice data,
                    std::uint64_t owner = 0);
  // The handler stays until the owner's StopReceiving.
  void SetRefusalHandler(std::uint64_t owner, RefusalHandler handler);

  // From now on, the machine answers DNS queries to kNameServer with what
  // `hosts` returns at that moment. Programs can still bind to port 53.
  // `on_literal_address` gets each address that the machine contacts although
  // it has neither looked it up nor received a datagram from it.
  void StartDnsServer(std::function<std::vector<HostRecord>()> hosts,
                      std::function<void(Address)> on_literal_address) {
    dns_records_callback_ = std::move(hosts);
    on_literal_address_ = std::move(on_literal_address);
  }

  // Resolves "HOST:PORT", with an address or a name that the DNS server knows.
  std::optional<Endpoint> Resolve(Slice host_and_port);

  // Delivers the packets that the machine has sent to itself, and their
  // responses. Linux does that before the sending syscall returns. Without this
  // call, it happens in the node's next event.
  void DeliverLoopback();

  // Aborts all connections with other machines, and returns their number.
  std::size_t ResetConnections();
  // No packet leaves or arrives any more.
  void PowerOff();

 private:
  friend class TcpConnection;

  void OnMessage(NodeId from, Slice bytes) override;
  void OnPacket(Slice bytes);
  void OnDnsQuery(const Packet& query);
  void Send(const Packet& packet);
  std::shared_ptr<TcpConnection> AddConnection(std::uint64_t id, Endpoint local,
                                               Endpoint remote,
                                               TcpConnection::State state);
  // Returns false if nobody listens any more.
  bool Accept(std::shared_ptr<TcpConnection> connection);
  void RemoveConnection(std::uint64_t id) {
    connections_.erase(id);
    port_released_connections_.erase(id);
  }
  void EnterTimeWait(std::uint64_t id, const TcpConnection& connection);

  template <typename Handler>
  using Bindings = std::map<Endpoint, std::map<std::uint64_t, Handler>>;

  NodeRuntime* const runtime_;
  const TcpBehavior tcp_behavior_;
  RandomStream split_random_;
  Address address_;
  SimBus bus_;
  bool powered_ = true;
  std::uint64_t last_connection_id_;
  std::uint16_t last_port_ = 0;
  std::map<std::uint64_t, std::shared_ptr<TcpConnection>> connections_;
  std::set<std::uint64_t> port_released_connections_;  // see ReleasePorts
  Bindings<Acceptor> acceptors_;
  std::map<std::uint16_t, std::uint64_t> closings_;
  Bindings<DatagramReceiver> receivers_;
  std::map<std::uint64_t, RefusalHandler> refusal_handlers_;  // by owner
  std::deque<std::string> loopback_;                          // encoded packets
  Alarm loopback_alarm_;
  // See StartDnsServer.
  std::function<std::vector<HostRecord>()> dns_records_callback_;
  std::function<void(Address)> on_literal_address_;
  std::set<Address> resolved_addresses_;  // from lookups and datagrams
  // When TIME_WAIT ends, by local endpoint and TcpConnection::reuses_address.
  std::map<std::pair<Endpoint, bool>, Nanos> time_wait_ends_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_NET_NETWORK_STACK_H_

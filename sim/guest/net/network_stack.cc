#include "sim/guest/net/network_stack.h"

#include <optional>
#include <utility>
#include <vector>

namespace wringer::sim::guest {
namespace {

constexpr std::uint16_t kFirstEphemeralPort = 32768;
constexpr std::uint16_t kLastEphemeralPort = 60999;

// Who is bound to `to`, or to its port on all addresses; null if nobody is.
template <typename Owner>
const Owner* OwnerOf(const std::map<Endpoint, Owner>& bound, Endpoint to) {
  auto found = bound.find(to);
  if (found == bound.end()) found = bound.find({kAnyAddress, to.port});
  return found == bound.end() ? nullptr : &found->second;
}

template <typename Owner>
bool InUse(const std::map<Endpoint, Owner>& bound, Endpoint wanted) {
  if (wanted.address != kAnyAddress) return OwnerOf(bound, wanted) != nullptr;
  for (const auto& [endpoint, owner] : bound) {
    if (endpoint.port == wanted.port) return true;
  }
  return false;
}

}  // namespace

NetworkStack::NetworkStack(SimNetwork* network, NodeRuntime* runtime)
    : runtime_(runtime),
      bus_(network, runtime),
      last_id_(std::uint64_t{runtime->id().value()} << 48 |
               std::uint64_t{runtime->incarnation().value()} << 32) {
  bus_.SetReceiver(this);
}

Address NetworkStack::SourceFor(Address to) const {
  return to == kAnyAddress || IsLoopback(to) ? kLoopbackAddress : address();
}

std::uint16_t NetworkStack::NextPort() {
  do {
    const bool inside =
        last_port_ >= kFirstEphemeralPort && last_port_ < kLastEphemeralPort;
    last_port_ = inside ? std::uint16_t(last_port_ + 1) : kFirstEphemeralPort;
  } while (InUse(acceptors_, {kAnyAddress, last_port_}) ||
           InUse(receivers_, {kAnyAddress, last_port_}));
  return last_port_;
}

std::shared_ptr<TcpConnection> NetworkStack::Add(std::uint64_t id,
                                                 Endpoint local,
                                                 Endpoint remote,
                                                 TcpConnection::State state) {
  auto added = std::make_shared<TcpConnection>(this, id, local, remote, state);
  connections_[id] = added;
  added->Begin();
  return added;
}

std::shared_ptr<TcpConnection> NetworkStack::Connect(Endpoint remote,
                                                     Endpoint local) {
  if (remote.address == kAnyAddress) remote.address = kLoopbackAddress;
  if (local.address == kAnyAddress) local.address = SourceFor(remote.address);
  if (local.port == 0) local.port = NextPort();
  last_id_ += 2;
  return Add(last_id_, local, remote, TcpConnection::State::kConnecting);
}

bool NetworkStack::IsListening(Endpoint local) const {
  return InUse(acceptors_, local);
}

bool NetworkStack::Listen(Endpoint local, Acceptor acceptor) {
  if (IsListening(local)) return false;
  acceptors_[local] = std::move(acceptor);
  return true;
}

bool NetworkStack::Accept(std::shared_ptr<TcpConnection> connection) {
  const Acceptor* acceptor = OwnerOf(acceptors_, connection->local());
  if (acceptor != nullptr) (*acceptor)(std::move(connection));
  return acceptor != nullptr;
}

bool NetworkStack::Receive(Endpoint local, DatagramReceiver receiver) {
  if (InUse(receivers_, local)) return false;
  receivers_[local] = std::move(receiver);
  return true;
}

void NetworkStack::SendDatagram(Endpoint from, Endpoint to, Slice data) {
  if (from.address == kAnyAddress) from.address = SourceFor(to.address);
  Send({.kind = Packet::Kind::kDatagram, .from = from, .to = to, .data = data});
}

std::size_t NetworkStack::ResetConnections() {
  std::vector<std::shared_ptr<TcpConnection>> remote;
  for (const auto& [id, connection] : connections_) {
    if (!IsLocal(connection->remote().address)) remote.push_back(connection);
  }
  for (const auto& connection : remote) connection->Abort();
  return remote.size();
}

void NetworkStack::PowerOff() {
  powered_ = false;
  bus_.Fence();
}

void NetworkStack::Send(const Packet& packet) {
  if (!powered_ || !runtime_->alive()) return;
  const Address to = packet.to.address;
  bus_.Send(IsLocal(to) ? runtime_->id() : NodeId(to - kClusterNetwork),
            Encode(packet));
}

void NetworkStack::OnMessage(NodeId, Slice bytes) {
  using Kind = Packet::Kind;
  const std::optional<Packet> packet = DecodePacket(bytes);
  if (!packet) return;
  if (packet->kind == Kind::kDatagram) {
    const DatagramReceiver* receiver = OwnerOf(receivers_, packet->to);
    if (receiver != nullptr) (*receiver)(packet->from, packet->data);
    return;
  }
  const auto known = connections_.find(packet->connection);
  if (known != connections_.end()) {
    const std::shared_ptr<TcpConnection> connection = known->second;
    connection->OnPacket(*packet);
  } else if (packet->kind == Kind::kSyn &&
             OwnerOf(acceptors_, packet->to) != nullptr) {
    Add(packet->connection, packet->to, packet->from,
        TcpConnection::State::kAccepting);
  } else if (packet->kind != Kind::kReset) {
    Send({.kind = Kind::kReset,
          .from = packet->to,
          .to = packet->from,
          .connection = packet->connection ^ 1});
  }
}

}  // namespace wringer::sim::guest

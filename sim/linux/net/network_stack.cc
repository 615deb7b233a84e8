#include "sim/linux/net/network_stack.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"

namespace wringer::sim::guest {
namespace {

constexpr std::uint16_t kFirstEphemeralPort = 32768;
constexpr std::uint16_t kLastEphemeralPort = 60999;

constexpr Nanos kTimeWait = 60 * kSecond;

// The handler that gets a packet from `from` to `to`; null if there is none.
template <typename Handler>
const Handler* OwnerOf(
    const std::map<Endpoint, std::map<std::uint64_t, Handler>>& bound,
    Endpoint to, Endpoint from) {
  auto found = bound.find(to);
  if (found == bound.end()) found = bound.find({kAnyAddress, to.port});
  if (found == bound.end()) return nullptr;
  const auto& owners = found->second;
  const std::size_t index = (from.address + from.port) % owners.size();
  return &std::next(owners.begin(), std::ptrdiff_t(index))->second;
}

template <typename Bindings>
bool InUse(const Bindings& bound, Endpoint wanted) {
  return std::any_of(bound.begin(), bound.end(), [&](const auto& binding) {
    return EndpointsOverlap(binding.first, wanted);
  });
}

template <typename Bindings>
void Unbind(Endpoint local, std::uint64_t owner, Bindings* bound) {
  auto& owners = (*bound)[local];
  owners.erase(owner);
  if (owners.empty()) bound->erase(local);
}

}  // namespace

NetworkStack::NetworkStack(SimNetwork* network, NodeRuntime* runtime,
                           TcpBehavior tcp)
    : runtime_(runtime),
      tcp_behavior_(tcp),
      split_random_(runtime->world()->seed(), PurposeId("tcp.split"),
                    std::uint64_t{runtime->id().value()} << 32 |
                        runtime->incarnation().value()),
      address_(AddressOf(runtime->id())),
      bus_(network, runtime),
      last_connection_id_(std::uint64_t{runtime->id().value()} << 48 |
                          std::uint64_t{runtime->incarnation().value()} << 32),
      loopback_alarm_(runtime, [this] { DeliverLoopback(); }) {
  bus_.SetReceiver(this);
}

Address NetworkStack::SourceAddressFor(Address to) const {
  return to == kAnyAddress || IsLoopback(to) ? kLoopbackAddress : address();
}

std::uint16_t NetworkStack::NextEphemeralPort() {
  do {
    const bool inside =
        last_port_ >= kFirstEphemeralPort && last_port_ < kLastEphemeralPort;
    last_port_ = inside ? std::uint16_t(last_port_ + 1) : kFirstEphemeralPort;
  } while (InUse(acceptors_, {kAnyAddress, last_port_}) ||
           InUse(receivers_, {kAnyAddress, last_port_}));
  return last_port_;
}

std::shared_ptr<TcpConnection> NetworkStack::AddConnection(
    std::uint64_t id, Endpoint local, Endpoint remote,
    TcpConnection::State state) {
  auto added = std::make_shared<TcpConnection>(this, id, local, remote, state);
  connections_[id] = added;
  added->BeginHandshake();
  return added;
}

std::shared_ptr<TcpConnection> NetworkStack::Connect(Endpoint remote,
                                                     Endpoint local) {
  if (remote.address == kAnyAddress) remote.address = kLoopbackAddress;
  if (local.address == kAnyAddress)
    local.address = SourceAddressFor(remote.address);
  if (local.port == 0) local.port = NextEphemeralPort();
  last_connection_id_ += 2;
  return AddConnection(last_connection_id_, local, remote,
                       TcpConnection::State::kConnecting);
}

bool NetworkStack::IsListening(Endpoint local) const {
  return InUse(acceptors_, local);
}

std::uint64_t NetworkStack::CountClosings(std::uint16_t port) const {
  const auto found = closings_.find(port);
  return found == closings_.end() ? 0 : found->second;
}

std::vector<Endpoint> NetworkStack::Listeners() const {
  std::vector<Endpoint> all;
  for (const auto& [local, owners] : acceptors_) all.push_back(local);
  return all;
}

bool NetworkStack::Listen(Endpoint local, Acceptor acceptor,
                          std::uint64_t owner) {
  if (owner == 0 && IsListening(local)) return false;
  acceptors_[local][owner] = std::move(acceptor);
  return true;
}

void NetworkStack::StopListening(Endpoint local, std::uint64_t owner) {
  Unbind(local, owner, &acceptors_);
  if (!IsListening({kAnyAddress, local.port})) ++closings_[local.port];
}

bool NetworkStack::Accept(std::shared_ptr<TcpConnection> connection) {
  const Acceptor* acceptor =
      OwnerOf(acceptors_, connection->local(), connection->remote());
  if (acceptor != nullptr) (*acceptor)(std::move(connection));
  return acceptor != nullptr;
}

bool NetworkStack::IsReceiving(Endpoint local) const {
  return InUse(receivers_, local);
}

bool NetworkStack::StartReceiving(Endpoint local, DatagramReceiver receiver,
                                  std::uint64_t owner) {
  if (owner == 0 && IsReceiving(local)) return false;
  receivers_[local][owner] = std::move(receiver);
  return true;
}

void NetworkStack::StopReceiving(Endpoint local, std::uint64_t owner) {
  Unbind(local, owner, &receivers_);
  refusal_handlers_.erase(owner);
}

void NetworkStack::SetRefusalHandler(std::uint64_t owner,
                                     RefusalHandler handler) {
  refusal_handlers_[owner] = std::move(handler);
}

void NetworkStack::ReleasePorts() {
  time_wait_ends_.clear();
  for (const auto& [id, connection] : connections_)
    port_released_connections_.insert(id);
}

void NetworkStack::EnterTimeWait(std::uint64_t id,
                                 const TcpConnection& connection) {
  if (port_released_connections_.contains(id)) return;
  time_wait_ends_[{connection.local(), connection.reuses_address()}] =
      runtime_->Monotonic() + kTimeWait;
}

bool NetworkStack::IsHeldByConnection(Endpoint local, bool reuses) const {
  const auto holds = [&](Endpoint other, bool other_reuses) {
    return EndpointsOverlap(other, local) && !(reuses && other_reuses);
  };
  for (const auto& [id, connection] : connections_) {
    if (!port_released_connections_.contains(id) &&
        holds(connection->local(), connection->reuses_address()))
      return true;
  }
  for (const auto& [key, end] : time_wait_ends_) {
    if (holds(key.first, key.second) && runtime_->Monotonic() < end)
      return true;
  }
  return false;
}

void NetworkStack::SendDatagram(Endpoint from, Endpoint to, Slice data,
                                std::uint64_t owner) {
  if (from.address == kAnyAddress) from.address = SourceAddressFor(to.address);
  Send({.kind = Packet::Kind::kDatagram,
        .from = from,
        .to = to,
        .connection_id = owner,
        .data = data});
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
  loopback_.clear();
  loopback_alarm_.Cancel();
  bus_.Fence();
}

void NetworkStack::Send(const Packet& packet) {
  if (!powered_ || !runtime_->alive()) return;
  const Address to = packet.to.address;
  // The machine itself refuses what it sends to an old address of its own.
  if (!IsLocal(to) && NodeOfAddress(to) != runtime_->id()) {
    const bool initiates = packet.kind == Packet::Kind::kSyn ||
                           packet.kind == Packet::Kind::kDatagram;
    if (initiates && on_literal_address_ && !resolved_addresses_.contains(to))
      on_literal_address_(to);
    return bus_.Send(NodeOfAddress(to), Encode(packet));
  }
  loopback_.push_back(Encode(packet));
  if (!loopback_alarm_.is_set()) loopback_alarm_.SetAfter(0);
  // This copy is for traces and packet captures. Clients have no link for it.
  if (!IsClient(runtime_->id())) bus_.Send(runtime_->id(), loopback_.back());
}

void NetworkStack::DeliverLoopback() {
  while (!loopback_.empty()) {
    const std::string bytes = std::move(loopback_.front());
    loopback_.pop_front();
    OnPacket(bytes);
  }
  loopback_alarm_.Cancel();
}

void NetworkStack::OnMessage(NodeId from, Slice bytes) {
  if (from != runtime_->id()) OnPacket(bytes);
}

std::optional<Endpoint> NetworkStack::Resolve(Slice host_and_port) {
  if (const std::optional<Endpoint> literal = ParseEndpoint(host_and_port))
    return literal;
  const std::size_t colon = host_and_port.rfind(':');
  if (colon == Slice::npos || !dns_records_callback_) return std::nullopt;
  for (const HostRecord& host : dns_records_callback_()) {
    for (const std::string& name : host.names) {
      if (!absl::EqualsIgnoreCase(name, host_and_port.substr(0, colon)))
        continue;
      return ParseEndpoint(
          absl::StrCat(AddressText(host.address), host_and_port.substr(colon)));
    }
  }
  return std::nullopt;
}

void NetworkStack::OnDnsQuery(const Packet& query) {
  const std::vector<HostRecord> hosts = dns_records_callback_();
  for (const Address address : QueriedAddresses(query.data, hosts))
    resolved_addresses_.insert(address);
  // A counter would repeat itself with a fixed pattern of queries.
  const std::optional<std::string> response = RespondToDnsQuery(
      query.data, hosts, Mix64(std::uint64_t(runtime_->busy_until())) >> 32);
  if (response) SendDatagram(kNameServer, query.from, *response);
}

void NetworkStack::OnPacket(Slice bytes) {
  using Kind = Packet::Kind;
  const std::optional<Packet> packet = DecodePacket(bytes);
  if (!packet) return;
  if (packet->kind == Kind::kDatagram && packet->to == kNameServer &&
      dns_records_callback_)
    return OnDnsQuery(*packet);
  const bool is_ours = IsLocal(packet->to.address);
  if (packet->kind == Kind::kDatagram) {
    resolved_addresses_.insert(packet->from.address);
    const DatagramReceiver* receiver =
        is_ours ? OwnerOf(receivers_, packet->to, packet->from) : nullptr;
    if (receiver != nullptr) return (*receiver)(packet->from, packet->data);
    if (packet->connection_id == 0) return;
    return Send({.kind = Kind::kUnreachable,
                 .from = packet->to,
                 .to = packet->from,
                 .connection_id = packet->connection_id});
  }
  if (packet->kind == Kind::kUnreachable) {
    const auto handler = refusal_handlers_.find(packet->connection_id);
    if (handler != refusal_handlers_.end()) handler->second(packet->from);
    return;
  }
  const auto known = connections_.find(packet->connection_id);
  if (known != connections_.end()) {
    const std::shared_ptr<TcpConnection> connection = known->second;
    connection->OnPacket(*packet);
  } else if (packet->kind == Kind::kSyn && is_ours &&
             OwnerOf(acceptors_, packet->to, packet->from) != nullptr) {
    AddConnection(packet->connection_id, packet->to, packet->from,
                  TcpConnection::State::kAccepting);
  } else if (packet->kind != Kind::kReset) {
    Send({.kind = Kind::kReset,
          .from = packet->to,
          .to = packet->from,
          .connection_id = packet->connection_id ^ 1});
  }
}

}  // namespace wringer::sim::guest

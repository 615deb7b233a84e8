#include "engine/posix/network.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "engine/posix/peer_link.h"

namespace wringer::posix {
namespace {

// How many buffers are kept for reuse, and the size of the largest one kept.
constexpr std::size_t kMaxPooledBuffers = 256;
constexpr std::size_t kMaxPooledBufferBytes = 64 << 10;
// Limits for incoming connections that have not authenticated yet. Each new
// connection closes the oldest ones if there are too many, and those that have
// taken too long.
constexpr std::size_t kMaxUnauthenticated = 64;
constexpr Nanos kAuthTimeout = 10 * kSecond;

}  // namespace

class PosixBus final : public env::MessageBus {
 public:
  PosixBus(Network* network, NodeId endpoint)
      : network_(network), endpoint_(endpoint) {
    const bool added =
        network_->endpoints_.try_emplace(endpoint, nullptr).second;
    WR_CHECK(added);
  }
  ~PosixBus() override { network_->endpoints_.erase(endpoint_); }

  std::string AcquireBuffer() override { return network_->TakeBuffer(); }
  void Send(NodeId to, std::string bytes) override {
    network_->Send(endpoint_, to, std::move(bytes));
  }
  bool IsBacklogged(NodeId) const override { return network_->IsBacklogged(); }
  void SendUrgent(NodeId to, std::string bytes) override {
    network_->Send(endpoint_, to, std::move(bytes), /*ahead=*/true);
  }
  void SetReceiver(env::MessageReceiver* receiver) override {
    network_->endpoints_[endpoint_] = receiver;
  }
  Nanos QueueingDelay() const override {
    return network_->loop_->Monotonic() - network_->message_arrived_at_;
  }

 private:
  Network* const network_;
  const NodeId endpoint_;
};

absl::StatusOr<std::unique_ptr<Network>> Network::Create(
    const NetworkOptions& options, Loop* loop, DiskPool* pool,
    env::Trace* trace) {
  std::unique_ptr<Network> network(new Network(options, loop, pool, trace));
  if (options.listen_address.empty()) return network;
  WR_ASSIGN_OR_RETURN(const Address address,
                      ResolveAddress(options.listen_address));
  WR_ASSIGN_OR_RETURN(
      network->listener_,
      Listener::Create(loop, address,
                       [raw = network.get()](int fd, const Address&) {
                         raw->OnAccept(fd);
                       }));
  return network;
}

Network::Network(const NetworkOptions& options, Loop* loop, DiskPool* pool,
                 env::Trace* trace)
    : options_(options), loop_(loop), pool_(pool), trace_(trace) {
  SetSecret(options_.secret);
  for (const auto& [node, address] : options_.peers) SetPeer(node, address);
}

Network::~Network() { WR_CHECK(endpoints_.empty()); }

std::unique_ptr<env::MessageBus> Network::Join(NodeId endpoint) {
  WR_CHECK(HostOf(endpoint) == options_.self);
  return std::make_unique<PosixBus>(this, endpoint);
}

void Network::SetPeer(NodeId node, std::string address) {
  for (auto* const links : {&links_, &urgent_links_}) {
    std::unique_ptr<PeerLink>& link = (*links)[node];
    if (link == nullptr) link = std::make_unique<PeerLink>(this, node, address);
    link->set_address(address);
  }
}

void Network::SetSecret(Slice lines) {
  secrets_.clear();
  for (const Slice line : absl::StrSplit(lines, '\n', absl::SkipWhitespace())) {
    secrets_.emplace_back(absl::StripAsciiWhitespace(line));
  }
  if (secrets_.empty()) secrets_.emplace_back();  // a node without peers
  for (const auto* const links : {&links_, &urgent_links_}) {
    for (const auto& [node, link] : *links) {
      if (!link->connected() || absl::c_linear_search(secrets_, link->secret()))
        continue;
      link->Disconnect(absl::UnavailableError("the secret has changed"));
    }
  }
  for (const auto& link : incoming_) {
    if (!link->secret().empty() &&
        !absl::c_linear_search(secrets_, link->secret()))
      link->Close();
  }
}

std::string Network::listen_address() const {
  return listener_ == nullptr ? "" : AddressText(listener_->address());
}

bool Network::connected(NodeId peer) const {
  const auto link = links_.find(peer);
  return link != links_.end() && link->second->connected();
}

// ---- messages ----

// Data for any node counts, because all connections share the network port.
bool Network::IsBacklogged() {
  constexpr std::size_t kNoticeable = 64 << 10;
  constexpr Nanos kMeasureEvery = 10 * kMillisecond;  // it needs system calls
  if (loop_->woke_at() >= measure_backlog_at_) {
    measure_backlog_at_ = loop_->woke_at() + kMeasureEvery;
    backlogged_ = false;
    for (const auto& [node, link] : links_) {
      backlogged_ |= link->backlog() > kNoticeable;
    }
  }
  return backlogged_;
}

void Network::Send(NodeId from, NodeId to, std::string bytes, bool ahead) {
  ++stats_.sent;
  if (HostOf(to) == options_.self) {
    if (local_messages_.empty()) loop_->Post([this] { DeliverLocal(); });
    local_messages_.push_back({from, to, std::move(bytes), loop_->Monotonic()});
    return;
  }
  const auto& links = ahead ? urgent_links_ : links_;
  const auto link = links.find(HostOf(to));
  if (link != links.end()) {
    link->second->Send(from, to, bytes);
  } else {
    ++stats_.dropped;
  }
  RecycleBuffer(std::move(bytes));
}

void Network::DeliverLocal() {
  // Messages that the receivers send now wait for the next DeliverLocal.
  std::deque<LocalMessage> messages;
  messages.swap(local_messages_);
  for (LocalMessage& message : messages) {
    Deliver(message.from, message.to, message.bytes, message.sent_at);
    RecycleBuffer(std::move(message.bytes));
  }
}

void Network::Deliver(NodeId from, NodeId to, Slice bytes, Nanos arrived) {
  const auto endpoint = endpoints_.find(to);
  if (endpoint == endpoints_.end() || endpoint->second == nullptr) {
    ++stats_.dropped;
    return;
  }
  ++stats_.received;
  message_arrived_at_ = arrived;
  endpoint->second->OnMessage(from, bytes);
}

void Network::ReportDisconnected(NodeId peer) {
  if (!disconnected_.insert(peer).second) return;
  loop_->Post([this, peer] {
    disconnected_.erase(peer);
    // A receiver may add or remove parties.
    for (auto it = endpoints_.begin(); it != endpoints_.end();) {
      const auto [endpoint, receiver] = *it;
      if (IsClient(endpoint) && receiver != nullptr)
        receiver->OnDisconnected(peer);
      it = endpoints_.upper_bound(endpoint);
    }
  });
}

std::string Network::TakeBuffer() {
  if (buffer_pool_.empty()) return {};
  std::string buffer = std::move(buffer_pool_.back());
  buffer_pool_.pop_back();
  return buffer;
}

void Network::RecycleBuffer(std::string buffer) {
  if (buffer_pool_.size() >= kMaxPooledBuffers ||
      buffer.capacity() > kMaxPooledBufferBytes)
    return;
  buffer.clear();
  buffer_pool_.push_back(std::move(buffer));
}

// ---- incoming connections ----

void Network::OnAccept(int fd) {
  const Nanos now = loop_->Monotonic();
  std::size_t strangers = 0;
  for (auto it = incoming_.rbegin(); it != incoming_.rend(); ++it) {
    if ((*it)->authenticated()) continue;
    const bool late = now - (*it)->accepted_at() > kAuthTimeout;
    if (++strangers >= kMaxUnauthenticated || late) (*it)->Close();
  }
  incoming_.push_back(std::make_unique<IncomingLink>(this, fd));
}

void Network::Drop(IncomingLink* link) {
  const auto it = std::find_if(incoming_.begin(), incoming_.end(),
                               [link](const std::unique_ptr<IncomingLink>& c) {
                                 return c.get() == link;
                               });
  WR_CHECK(it != incoming_.end());
  // The link's own socket calls Drop, and the socket must exist until the call
  // returns. So destroy the link later.
  loop_->Post([dead = std::move(*it)]() mutable { dead.reset(); });
  incoming_.erase(it);
}

void Network::LogAlways(Slice word, Slice detail) {
  if (trace_->enabled(env::Component::kNetwork)) {
    trace_->Log(env::Component::kNetwork, word, detail);
  }
}

void Network::Warn(NodeId peer, Slice why) {
  const Nanos now = loop_->Monotonic();
  Nanos& next = next_warning_[peer];
  if (now < next) return LogAlways("peer.refused", why);
  next = now + 60 * kSecond;
  trace_->Log(env::Component::kNetwork, "peer.refused", why);
}

}  // namespace wringer::posix

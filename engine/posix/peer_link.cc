#include "engine/posix/peer_link.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/posix/crypto.h"
#include "engine/posix/world.h"

namespace wringer::posix {
namespace {

constexpr std::uint32_t kMagic = 0x31505257;  // "WRP1", little-endian
constexpr std::size_t kHeaderBytes = 3 * sizeof(std::uint32_t);
// The upper half of the first nonce. Version 0.4.0 binds its proof to the TLS
// channel only if it finds this.
constexpr std::uint64_t kBindingMarker = 0x444e4942;  // "BIND"

Handshake NewHandshake(const NetworkOptions& options, NodeId other) {
  return {.cluster = options.cluster,
          .self = options.self,
          .peer = other,
          .nonce = {kBindingMarker << 32 | Entropy() >> 32, Entropy()}};
}

}  // namespace

void EncodeHandshake(const Handshake& opening, std::string* out) {
  Writer writer(out);
  writer.U32(kMagic);
  writer.U64(opening.cluster);
  writer.U32(opening.self.value());
  writer.U32(opening.peer.value());
  for (const std::uint64_t random : opening.nonce) writer.U64(random);
}

std::optional<Handshake> DecodeHandshake(Slice bytes) {
  Reader in(bytes);
  if (in.U32() != kMagic) return std::nullopt;
  Handshake opening;
  opening.cluster = in.U64();
  opening.self = NodeId(in.U32());
  opening.peer = NodeId(in.U32());
  for (std::uint64_t& random : opening.nonce) random = in.U64();
  if (!in.ok()) return std::nullopt;
  return opening;
}

std::string HandshakeMac(Slice secret, Side side, const Handshake& connected,
                         const Handshake& accepted, Slice binding) {
  std::string text(1, char(side));
  EncodeHandshake(connected, &text);
  EncodeHandshake(accepted, &text);
  absl::StrAppend(&text, binding);
  return HmacSha256(secret, text);
}

// ---- outgoing connections ----

PeerLink::PeerLink(Network* network, NodeId peer, std::string address)
    : network_(network),
      peer_(peer),
      address_(std::move(address)),
      jitter_(RandomStream(network->options_.cluster, PurposeId("posix.redial"),
                           network->options_.self.value(), peer.value())) {}

PeerLink::~PeerLink() { network_->loop_->CancelTimer(timer_); }

void PeerLink::Send(NodeId from, NodeId to, Slice bytes) {
  std::string* const out = connected() ? socket_->output() : &queue_;
  const std::size_t waiting =
      connected() ? socket_->unsent_bytes() : queue_.size();
  // Clients send a request again if they get no reply. Their messages must not
  // fill the queue, because a broken connection between replicas causes
  // elections.
  if ((IsClient(from) || IsClient(to)) &&
      waiting > network_->options_.max_queue_bytes / 2) {
    ++network_->stats_.dropped;
    return;
  }
  if (waiting + bytes.size() > network_->options_.max_queue_bytes) {
    ++network_->stats_.dropped;
    return Disconnect(absl::ResourceExhaustedError("the send queue is full"));
  }
  {
    Writer writer(out);
    writer.U32(std::uint32_t(bytes.size()));
    writer.U32(from.value());
    writer.U32(to.value());
  }
  out->append(bytes.data(), bytes.size());
  ++unsent_messages_;
  if (connected()) return socket_->Flush();
  if (state_ == State::kIdle) Dial();
  // The client should not wait for the next attempt to connect.
  if (state_ == State::kBackoff && IsClient(from)) {
    network_->ReportDisconnected(peer_);
  }
}

void PeerLink::Dial() {
  state_ = State::kResolving;
  // `this` stays valid: links live as long as the network, which outlives the
  // fibers.
  network_->loop_->Spawn("dial", [this] {
    absl::StatusOr<Address> address = absl::UnknownError("");
    // Copy the address, because set_address() may change it while a thread of
    // `pool_` resolves it.
    const std::string text = address_;
    network_->pool_->Run([&text, &address] { address = ResolveAddress(text); });
    OnResolved(address);
  });
}

void PeerLink::OnResolved(const absl::StatusOr<Address>& address) {
  if (state_ != State::kResolving) return;  // disconnected meanwhile
  if (!address.ok()) return Disconnect(address.status());
  state_ = State::kDialling;
  peer_handshake_.clear();
  SocketHandler* const user = this;
  socket_ = std::make_unique<Socket>(
      network_->loop_, *address, user,
      network_->TlsFor(TlsStream::Role::kConnectingPeer));
  // We need our own timeout: if the peer loses power after it has received the
  // opening, TCP has nothing to retransmit and reports no error.
  timer_ = network_->loop_->ArmTimer(network_->options_.dial_timeout, this, 0);
}

void PeerLink::OnConnected() {
  if (state_ != State::kDialling) return;  // disconnected meanwhile
  handshake_ = NewHandshake(network_->options_, peer_);
  EncodeHandshake(handshake_, socket_->output());
  socket_->Flush();
}

void PeerLink::OnBytes(Slice bytes) {
  // The peer sends nothing after its proof.
  if (state_ != State::kDialling) return;
  peer_handshake_.append(bytes.data(), bytes.size());
  if (peer_handshake_.size() < Handshake::kBytes + kHmacBytes) return;
  const std::optional<Handshake> opening = DecodeHandshake(peer_handshake_);
  const NetworkOptions& options = network_->options_;
  if (!opening || opening->cluster != options.cluster ||
      opening->self != peer_ || opening->peer != options.self) {
    ++network_->stats_.refused;
    return Disconnect(
        absl::PermissionDeniedError("the address belongs to another node"));
  }
  const Slice proof = Slice(peer_handshake_).substr(Handshake::kBytes);
  const std::string binding = socket_->ChannelBinding();
  const std::vector<std::string>& secrets = network_->secrets_;
  const auto secret =
      std::find_if(secrets.begin(), secrets.end(), [&](Slice one) {
        return ConstantTimeEquals(
            proof,
            HandshakeMac(one, Side::kAccepted, handshake_, *opening, binding));
      });
  if (secret == secrets.end()) {
    ++network_->stats_.refused;
    return Disconnect(absl::PermissionDeniedError(absl::StrCat(
        "the peer has the wrong cluster secret",
        binding.empty() ? "" : ", or a proxy decrypts the connection")));
  }
  secret_ = *secret;
  socket_->output()->append(
      HandshakeMac(secret_, Side::kConnected, handshake_, *opening, binding));
  state_ = State::kOpen;
  network_->loop_->CancelTimer(timer_);
  redial_backoff_ = 0;
  ++network_->stats_.connects;
  network_->LogAlways("peer.up", NodeName(peer_));
  socket_->output()->append(queue_);
  queue_.clear();
  socket_->Flush();
}

void PeerLink::OnSent() {
  if (connected()) unsent_messages_ = 0;
}

void PeerLink::OnClosed(const absl::Status& why) { Disconnect(why); }

// All queued messages are lost with the connection, as described in network.h.
void PeerLink::Disconnect(const absl::Status& why) {
  network_->stats_.dropped += unsent_messages_;
  unsent_messages_ = 0;
  queue_.clear();
  if (state_ == State::kBackoff) return;
  if (absl::IsPermissionDenied(why)) {
    network_->Warn(peer_, absl::StrCat("connection to ", NodeName(peer_), ": ",
                                       why.message()));
  }
  if (connected() || redial_backoff_ == 0) {
    network_->LogAlways("peer.down",
                        absl::StrCat(NodeName(peer_), ": ",
                                     why.ok() ? "closed" : why.message()));
  }
  state_ = State::kBackoff;
  network_->ReportDisconnected(peer_);
  network_->loop_->CancelTimer(timer_);
  if (socket_ != nullptr) {
    // The socket itself may have called `Disconnect`, so destroy the socket
    // later.
    network_->loop_->Post(
        [dead = std::move(socket_)]() mutable { dead.reset(); });
  }
  const NetworkOptions& options = network_->options_;
  redial_backoff_ =
      std::clamp(redial_backoff_ * 2, options.redial_min, options.redial_max);
  timer_ = network_->loop_->ArmTimer(
      jitter_.Between(redial_backoff_ / 2, redial_backoff_), this, 0);
}

void PeerLink::OnTimer(std::uint64_t) {
  timer_ = env::TimerId{};
  if (state_ == State::kDialling) {
    return Disconnect(absl::DeadlineExceededError("handshake timed out"));
  }
  state_ = State::kIdle;
  if (!queue_.empty()) Dial();
}

// ---- incoming connections ----

void IncomingLink::OnBytes(Slice bytes) {
  input_.append(bytes.data(), bytes.size());
  if (peer_ == kNoNode && !ReceiveHandshake()) return;
  if (!expected_mac_.empty() && !VerifyMac()) return;
  std::size_t at = 0;
  while (!socket_.closed() && DeliverNextMessage(&at)) {
  }
  input_.erase(0, at);
}

bool IncomingLink::ReceiveHandshake() {
  if (input_.size() < Handshake::kBytes) return false;
  const std::optional<Handshake> opening = DecodeHandshake(input_);
  const NetworkOptions& options = network_->options_;
  if (!opening || opening->cluster != options.cluster ||
      opening->peer != options.self || !IsReplica(opening->self)) {
    Refuse(opening
               ? absl::StrCat(
                     NodeName(opening->self),
                     " belongs to another cluster or expected a different node")
               : "invalid handshake: the peer is not a wringer node");
    return false;
  }
  peer_ = opening->self;
  input_.erase(0, Handshake::kBytes);
  const Handshake own = NewHandshake(options, peer_);
  const std::string binding = socket_.ChannelBinding();
  secret_ = network_->secrets_.front();
  EncodeHandshake(own, socket_.output());
  socket_.output()->append(
      HandshakeMac(secret_, Side::kAccepted, *opening, own, binding));
  socket_.Flush();
  expected_mac_ =
      HandshakeMac(secret_, Side::kConnected, *opening, own, binding);
  return true;
}

bool IncomingLink::VerifyMac() {
  if (input_.size() < kHmacBytes) return false;
  if (!ConstantTimeEquals(Slice(input_).substr(0, kHmacBytes), expected_mac_)) {
    Refuse(absl::StrCat(NodeName(peer_), " has the wrong cluster secret"));
    return false;
  }
  expected_mac_.clear();
  input_.erase(0, kHmacBytes);
  ++network_->stats_.connects;
  return true;
}

void IncomingLink::Refuse(Slice why) {
  ++network_->stats_.refused;
  network_->Warn(kNoNode, why);
  socket_.Close();
}

bool IncomingLink::DeliverNextMessage(std::size_t* at) {
  const Slice rest = Slice(input_).substr(*at);
  if (rest.size() < kHeaderBytes) return false;
  Reader in(rest);
  const std::uint32_t size = in.U32();
  const NodeId from(in.U32());
  const NodeId to(in.U32());
  const std::size_t limit = network_->options_.max_message_bytes;
  if (size > limit) {
    Refuse(absl::StrCat(NodeName(peer_), " sent a message of ", size,
                        " bytes; the limit is ", limit));
    return false;
  }
  if (HostOf(from) != peer_) {
    Refuse(absl::StrCat(NodeName(peer_),
                        " sent a message with another node's ID"));
    return false;
  }
  if (rest.size() - kHeaderBytes < size) return false;
  *at += kHeaderBytes + size;
  network_->Deliver(from, to, rest.substr(kHeaderBytes, size),
                    network_->loop_->woke_at());
  return true;
}

void IncomingLink::OnClosed(const absl::Status& why) {
  if (absl::IsPermissionDenied(why)) {
    network_->Warn(kNoNode,
                   absl::StrCat("incoming connection: ", why.message()));
  }
  network_->Drop(this);
}

}  // namespace wringer::posix

// The two ends of a connection between nodes. PeerLink connects and sends;
// IncomingLink is the accepted connection and receives.
#ifndef WR_ENGINE_POSIX_PEER_LINK_H_
#define WR_ENGINE_POSIX_PEER_LINK_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "engine/base/random.h"
#include "engine/env/fibers.h"
#include "engine/posix/network.h"
#include "engine/posix/socket.h"

namespace wringer::posix {

// The first message that each side sends.
struct Handshake {
  static constexpr std::size_t kBytes = 4 + 8 + 4 + 4 + 2 * 8;
  std::uint64_t cluster = 0;
  NodeId self;
  NodeId peer;
  // New for each connection, so that an old proof cannot be used again.
  std::array<std::uint64_t, 2> nonce{};
};
void EncodeHandshake(const Handshake& opening, std::string* out);
// Returns nullopt if the bytes do not begin with a valid handshake.
std::optional<Handshake> DecodeHandshake(Slice bytes);

enum class Side : char { kConnected = 'C', kAccepted = 'A' };
// Returns the HMAC that `side` sends to prove that it knows the secret. The
// HMAC covers `binding` (Socket::ChannelBinding). So
// an attacker between two nodes cannot forward it from one TLS connection to
// another.
std::string HandshakeMac(Slice secret, Side side, const Handshake& connected,
                         const Handshake& accepted, Slice binding);

// The connection to one peer. Connects when there is something to send.
class PeerLink final : private SocketHandler, private env::TimerTarget {
 public:
  PeerLink(Network* network, NodeId peer, std::string address);
  ~PeerLink() override;

  // Queues the message. If the queue is full, closes the connection instead.
  void Send(NodeId from, NodeId to, Slice bytes);
  bool connected() const { return state_ == State::kOpen; }
  // Bytes that an open connection has not sent yet, including those in the
  // kernel's buffer.
  std::size_t backlog() const { return connected() ? socket_->backlog() : 0; }
  void set_address(std::string address) { address_ = std::move(address); }
  // The secret with which the connection was opened.
  const std::string& secret() const { return secret_; }
  // Closes the connection. The next message opens a new one, after a pause.
  void Disconnect(const absl::Status& why);

 private:
  enum class State : std::uint8_t {
    kIdle,       // no connection, and nothing to send
    kResolving,  // looking up the address, on a fiber
    kDialling,   // connecting, or waiting for the other side's proof
    kOpen,
    kBackoff,  // pausing before the next attempt
  };

  void Dial();
  void OnResolved(const absl::StatusOr<Address>& address);

  void OnConnected() override;
  void OnBytes(Slice bytes) override;
  void OnSent() override;
  void OnClosed(const absl::Status& why) override;
  void OnTimer(std::uint64_t cookie) override;

  Network* const network_;
  const NodeId peer_;
  std::string address_;
  std::string secret_;
  State state_ = State::kIdle;
  RandomStream jitter_;
  Nanos redial_backoff_ = 0;
  env::TimerId timer_;  // ends kDialling or kBackoff
  std::unique_ptr<Socket> socket_;
  Handshake handshake_;         // sent on this connection
  std::string queue_;           // messages that wait for the connection
  std::string peer_handshake_;  // handshake and proof of the peer, so far
  // Messages in queue_, and those given to the socket since it was last empty.
  std::uint64_t unsent_messages_ = 0;
};

// A connection that another node opened to this one.
class IncomingLink final : private SocketHandler {
 public:
  IncomingLink(Network* network, int fd)
      : network_(network),
        accepted_at_(network->loop_->Monotonic()),
        socket_(network->loop_, fd, this,
                network->TlsFor(TlsStream::Role::kAcceptingPeer)) {}

  // True once the other side has proved that it is a node of this cluster.
  bool authenticated() const {
    return peer_ != kNoNode && expected_mac_.empty();
  }
  Nanos accepted_at() const { return accepted_at_; }
  void Close() { socket_.Close(); }
  // The secret with which the connection is opened; at first "".
  const std::string& secret() const { return secret_; }

 private:
  bool ReceiveHandshake();
  // Checks the proof. Returns false if it is wrong or not complete.
  bool VerifyMac();
  void Refuse(Slice why);
  // Delivers the message that begins at `*at` in input_. Returns false if it is
  // not complete.
  bool DeliverNextMessage(std::size_t* at);

  void OnBytes(Slice bytes) override;
  void OnClosed(const absl::Status& why) override;

  Network* const network_;
  const Nanos accepted_at_;
  Socket socket_;
  NodeId peer_;               // 0 until the handshake was received
  std::string expected_mac_;  // expected from the peer; empty once received
  std::string secret_;
  std::string input_;
};

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_PEER_LINK_H_

// Sends messages between processes over TCP, and within one process directly.
//
// A process is a node (n1..n999) and may also host clients: node n hosts the
// client ids from FirstClientOf(n) on. Each node or client is an endpoint, and
// Join() returns its env::MessageBus. All messages to the endpoints of another
// node use one connection, which this node opens and only the other node reads.
// So messages from one sender to one receiver arrive in order (`fifo` in
// env/message_bus.h). If the connection breaks or its queue is full, all queued
// messages are lost, and never only some from the middle. The exception are
// messages from and to clients: they are dropped while the queue is more than
// half full.
//
// SendUrgent uses a second connection to the node, which is opened on first
// use. TCP gives it its own share of the bandwidth.
//
// Both sides prove that they know the secret of the cluster before any message
// is sent or accepted. Messages are encrypted only if NetworkOptions::tls is
// set.
//
// Format, little-endian:
//   handshake, from both sides: "WRP1" · cluster u64 · own node u32 · other
//     node u32 · two random numbers u64
//   proof, from both sides: 32 bytes, HMAC-SHA256 with the secret as the key.
//     Its input is the sender's letter ("C" for the side that connected, "A"
//     for the side that accepted), then the handshakes of C and of A, then the
//     channel binding of TLS (see HandshakeMac in peer_link.h)
//   then, only from the side that connected: length u32 · from u32 · to u32 ·
//     bytes
// C sends its handshake; A responds with its handshake and proof; C sends its
// proof. While the secret is replaced, a node has several. A uses its first
// one, and C answers with the same one.
#ifndef WR_ENGINE_POSIX_NETWORK_H_
#define WR_ENGINE_POSIX_NETWORK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/env/message_bus.h"
#include "engine/env/trace.h"
#include "engine/posix/disk_pool.h"
#include "engine/posix/loop.h"
#include "engine/posix/socket.h"

namespace wringer::posix {

inline constexpr std::uint32_t kClientsPerNode = 64;
// The first of the kClientsPerNode client ids that `node` hosts.
inline NodeId FirstClientOf(NodeId node) {
  return NodeId(kClientNodeBase + 1 + node.value() * kClientsPerNode);
}
// The node whose process hosts `endpoint`.
inline NodeId HostOf(NodeId endpoint) {
  if (!IsClient(endpoint)) return endpoint;
  return NodeId((endpoint.value() - kClientNodeBase - 1) / kClientsPerNode);
}

struct NetworkOptions {
  NodeId self;
  std::uint64_t cluster = 0;
  // One secret in each line. Two nodes can connect if each has the first one of
  // the other.
  std::string secret{};
  std::shared_ptr<const TlsContext> tls{};  // null: nothing is encrypted
  // Address for other nodes to connect to; empty: none.
  std::string listen_address{};
  // Addresses of the other nodes. Host names are allowed.
  std::map<NodeId, std::string> peers{};
  std::size_t max_queue_bytes = 64 << 20;  // limit for the queue to one peer
  std::size_t max_message_bytes = 16 << 20;
  // Timeout for connecting and receiving the proof of the peer.
  Nanos dial_timeout = 5 * kSecond;
  // Pause before connecting again, doubled after each failure.
  Nanos redial_min = 50 * kMillisecond;
  Nanos redial_max = 1 * kSecond;
};

struct NetworkStats {
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
  std::uint64_t dropped = 0;   // connection broken, queue full, or no receiver
  std::uint64_t refused = 0;   // connections closed because of invalid data
  std::uint64_t connects = 0;  // completed handshakes, in both directions
};

class PeerLink;
class IncomingLink;

class Network {
 public:
  // `loop`, `pool` and `trace` must outlive the network.
  static absl::StatusOr<std::unique_ptr<Network>> Create(
      const NetworkOptions& options, Loop* loop, DiskPool* pool,
      env::Trace* trace);
  ~Network();

  // Adds `endpoint` and returns its bus. Destroying the bus removes the
  // endpoint. REQUIRES: HostOf(`endpoint`) is this node, and the endpoint was
  // not added before.
  std::unique_ptr<env::MessageBus> Join(NodeId endpoint);

  void SetPeer(NodeId node, std::string address);
  // Replaces NetworkOptions::secret, and closes the connections that were
  // opened with a secret that is no longer there.
  void SetSecret(Slice lines);
  // The address to which other nodes connect; "" if there is none.
  std::string listen_address() const;
  const NetworkStats& stats() const { return stats_; }
  bool connected(NodeId peer) const;

 private:
  friend class PosixBus;
  friend class PeerLink;
  friend class IncomingLink;
  struct LocalMessage {
    NodeId from;
    NodeId to;
    std::string bytes;
    Nanos sent_at = 0;
  };

  Network(const NetworkOptions& options, Loop* loop, DiskPool* pool,
          env::Trace* trace);
  void Send(NodeId from, NodeId to, std::string bytes, bool ahead = false);
  bool IsBacklogged();
  void DeliverLocal();
  // `arrived`: the message has been at this machine at least since then.
  void Deliver(NodeId from, NodeId to, Slice bytes, Nanos arrived);
  // Soon calls OnDisconnected(peer) for the clients of this process.
  void ReportDisconnected(NodeId peer);
  std::string TakeBuffer();
  void RecycleBuffer(std::string buffer);
  Socket::Tls TlsFor(TlsStream::Role role) const {
    return options_.tls == nullptr
               ? nullptr
               : std::make_unique<TlsStream>(options_.tls, role);
  }
  void OnAccept(int fd);
  void Drop(IncomingLink* link);
  void LogAlways(Slice word, Slice detail);
  // Logs a refused connection at every log level, at most once a minute for
  // each `peer`. All incoming connections count as one peer, kNoNode.
  void Warn(NodeId peer, Slice why);

  const NetworkOptions options_;
  Loop* const loop_;
  DiskPool* const pool_;
  env::Trace* const trace_;
  std::vector<std::string> secrets_;  // never empty
  NetworkStats stats_;
  Nanos message_arrived_at_ = 0;  // of the message that is being delivered
  std::map<NodeId, env::MessageReceiver*> endpoints_;
  // Between endpoints of this process.
  std::deque<LocalMessage> local_messages_;
  std::set<NodeId> disconnected_;  // peers that are about to be reported
  std::vector<std::string> buffer_pool_;
  std::map<NodeId, std::unique_ptr<PeerLink>> links_;
  std::map<NodeId, std::unique_ptr<PeerLink>> urgent_links_;
  bool backlogged_ = false;
  Nanos measure_backlog_at_ = 0;
  std::vector<std::unique_ptr<IncomingLink>> incoming_;
  std::map<NodeId, Nanos> next_warning_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_NETWORK_H_

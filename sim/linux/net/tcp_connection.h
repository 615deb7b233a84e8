// One end of a TCP connection: handshake, acknowledgements, retransmission,
// flow control, keepalive, FIN and RST (RFC 9293), with the timers of Linux.
//
// There is no congestion control and no fast retransmit: a lost segment costs
// one retransmission timeout. No function blocks.
#ifndef WR_SIM_LINUX_NET_TCP_CONNECTION_H_
#define WR_SIM_LINUX_NET_TCP_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "engine/base/slice.h"
#include "sim/linux/net/alarm.h"
#include "sim/linux/net/packet.h"

namespace wringer::sim::guest {

class NetworkStack;

enum class TcpError : std::uint8_t {
  kNone,
  kRefused,
  kReset,
  kTimedOut,
  kUnreachable,
};

// What a network may do, and a given run does.
struct TcpBehavior {
  // The share of the segments to other machines that are cut at a seeded point.
  // The rest follows after a short pause.
  std::uint32_t split_ppm = 0;
  // As if nobody answered ARP for a machine that does not respond.
  bool reports_unreachable = false;
};

// The socket options that decide when a silent peer counts as gone. The
// defaults are those of Linux.
struct TcpTimeouts {
  bool keepalive = false;
  Nanos keepalive_idle = 7200 * kSecond;
  Nanos keepalive_interval = 75 * kSecond;
  int keepalive_probes = 9;
  Nanos user_timeout = 0;  // TCP_USER_TIMEOUT; 0: 15 retransmissions
};

class TcpConnection : public std::enable_shared_from_this<TcpConnection> {
 public:
  // The size of the send buffer, and of the receive buffer.
  static constexpr std::size_t kBufferBytes = 512 << 10;

  enum class State : std::uint8_t { kConnecting, kAccepting, kOpen, kEnded };

  // NetworkStack makes connections.
  TcpConnection(NetworkStack* stack, std::uint64_t id, Endpoint local,
                Endpoint remote, State state);

  // Called as a handler after a packet or a timer may have changed what the
  // functions below return.
  void set_on_change(std::function<void()> f) { on_change_ = std::move(f); }
  void set_timeouts(const TcpTimeouts& timeouts);
  // SO_REUSEADDR; see NetworkStack::IsHeldByConnection.
  void set_reuses_address(bool reuses) { reuses_address_ = reuses; }
  bool reuses_address() const { return reuses_address_; }

  State state() const { return state_; }
  TcpError error() const { return error_; }
  const Endpoint& local() const { return local_; }
  const Endpoint& remote() const { return remote_; }

  // For TCP_INFO and SIOCOUTQ.
  Nanos round_trip() const { return round_trip_; }
  int retries() const { return retries_; }
  std::size_t unacknowledged_bytes() const { return send_buffer_.size(); }

  // The free space in the send buffer; 0 unless the connection is open for
  // sending.
  std::size_t send_space() const;
  bool send_closed() const { return fin_queued_; }
  // REQUIRES: bytes.size() <= send_space().
  void Send(Slice bytes);
  // Sends a FIN after the bytes.
  void CloseSend();

  Slice received() const { return receive_buffer_; }
  // True if nothing follows received(), because the peer has sent a FIN.
  bool receive_closed() const { return fin_received_; }
  void Consume(std::size_t n);

  // Like close(). The stack still delivers what was sent. If received bytes are
  // unread, it aborts instead.
  void Close();
  // Sends a RST and ends with kReset.
  void Abort();

 private:
  friend class NetworkStack;

  void BeginHandshake();
  void OnPacket(const Packet& packet);
  void OnAcknowledged(const Packet& packet);
  void OnData(const Packet& packet);
  void OnAlarm();
  void SendControl(Packet::Kind kind);
  void SendPacket(Packet packet);
  // Sends one segment of [from, to), and returns its end.
  std::uint64_t SendSegment(std::uint64_t from, std::uint64_t to);
  void Transmit();
  // Restarts the timeouts after a packet from the peer.
  void RestartAlarm();
  void SetAlarm();
  // How long the connection may wait for a response to its data or its SYN.
  Nanos PatienceForResponse() const;
  bool HasTimedOut() const;
  void End(TcpError error);
  void NotifyOwner();
  // The position after all that the owner has given us to send.
  std::uint64_t queued_end() const {
    return total_queued_bytes_ + (fin_queued_ ? 1 : 0);
  }
  std::uint64_t window_end() const {
    return next_expected_offset_ - receive_buffer_.size() + kBufferBytes;
  }

  NetworkStack* const stack_;
  const std::uint64_t id_;
  const Endpoint local_;
  const Endpoint remote_;
  State state_;
  TcpError error_ = TcpError::kNone;
  bool closed_by_owner_ = false;
  bool is_active_closer_ = false;  // our FIN came before the peer's
  bool reuses_address_ = true;
  std::function<void()> on_change_;

  std::string send_buffer_;  // the last bytes before total_queued_bytes_
  std::uint64_t total_queued_bytes_ = 0;  // all that Send has taken
  bool fin_queued_ = false;
  std::uint64_t acknowledged_offset_ = 0;
  std::uint64_t transmitted_offset_ = 0;
  std::uint64_t peer_window_end_ = 0;
  // After a timeout, each acknowledgement below this position shows the next
  // hole (RFC 6582).
  std::uint64_t recovery_end_ = 0;

  std::string receive_buffer_;
  std::uint64_t next_expected_offset_ = 0;
  std::uint64_t announced_window_end_ = 0;
  bool fin_received_ = false;
  struct OutOfOrderSegment {
    std::string data;
    bool fin = false;
  };
  std::map<std::uint64_t, OutOfOrderSegment> out_of_order_;  // by offset

  TcpTimeouts timeouts_;
  Alarm alarm_;
  Alarm pause_;  // while it is set, the rest of a split segment waits
  int retries_ = 0;
  Nanos waiting_since_ = 0;  // for the oldest unacknowledged byte
  Nanos round_trip_ = 0;     // of the handshake
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_NET_TCP_CONNECTION_H_

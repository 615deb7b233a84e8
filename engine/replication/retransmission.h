// Decides when to send unacknowledged messages again, counted in heartbeats.
//
// The timeout is at least twice the time that recent acknowledgements took, so
// that a large message on a slow link is not mistaken for a lost one. Only
// messages that were sent once are measured (Karn and Partridge, "Improving
// Round-Trip Time Estimates", SIGCOMM 1987).
//
// Each retransmission doubles the timeout, up to 64 heartbeats. If a link is
// slower than its load, messages wait in a queue, and retransmissions at a
// fixed rate would keep that queue full (Jacobson, "Congestion Avoidance and
// Control", SIGCOMM 1988, section 2). Each heartbeat with an acknowledgement
// reduces the timeout by one again.
#ifndef WR_ENGINE_REPLICATION_RETRANSMISSION_H_
#define WR_ENGINE_REPLICATION_RETRANSMISSION_H_

#include <algorithm>
#include <cstdint>

namespace wringer::replication {

class RetransmitTimer {
 public:
  // Called at every heartbeat. `acknowledged` must change with every
  // acknowledgement that reports progress. `complete`: everything is
  // acknowledged. Returns true if it is time to send again.
  bool ShouldRetransmit(std::uint64_t acknowledged, bool complete) {
    const bool moved = acknowledged != acknowledged_;
    acknowledged_ = acknowledged;
    if (moved && !retransmitted_) {
      min_timeout_ = std::max(min_timeout_ - 1, MeasuredTimeout());
    }
    if (moved || complete) {
      idle_heartbeats_ = 0;
      retransmitted_ = false;
      timeout_ = std::max(timeout_ - 1, min_timeout_);
      return false;
    }
    if (++idle_heartbeats_ < timeout_) return false;
    idle_heartbeats_ = 0;
    retransmitted_ = true;
    timeout_ = std::min(2 * timeout_, kMaxTimeout);
    return true;
  }

  // Call when a message was answered without a retransmission. Ends the
  // backoff.
  void OnAckWithoutRetry() { timeout_ = min_timeout_ = MeasuredTimeout(); }

  // Call when the peer answers after a silence. The retransmissions were then
  // lost, and did not wait in a queue.
  void EndBackoff() { timeout_ = min_timeout_; }

 private:
  // The first heartbeat may come immediately after the message was sent.
  static constexpr int kMinTimeout = 2;
  static constexpr int kMaxTimeout = 64;

  int MeasuredTimeout() const {
    return std::min(kMinTimeout + 2 * idle_heartbeats_, kMaxTimeout);
  }

  std::uint64_t acknowledged_ = 0;
  // Heartbeats since the last progress or retransmission.
  int idle_heartbeats_ = 0;
  bool retransmitted_ = false;     // since the last progress
  int min_timeout_ = kMinTimeout;  // from recent acknowledgements
  int timeout_ = kMinTimeout;      // including the backoff
};

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_RETRANSMISSION_H_

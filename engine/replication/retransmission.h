// Decides when to send unacknowledged messages again, counted in heartbeats.
//
// The first retransmission comes after one heartbeat without an
// acknowledgement, the next after two, then four, and so on up to 64. Each
// heartbeat with an acknowledgement reduces the delay by one. If a link is
// slower than its load, messages wait in a queue, and retransmissions at a
// fixed rate would keep that queue full (Jacobson, "Congestion Avoidance and
// Control", SIGCOMM 1988, section 2: exponential backoff). The answer to a
// message that was sent only once shows the real delay of the link, and ends
// the backoff (Karn and Partridge, "Improving Round-Trip Time Estimates",
// SIGCOMM 1987).
#ifndef WR_ENGINE_REPLICATION_RETRANSMISSION_H_
#define WR_ENGINE_REPLICATION_RETRANSMISSION_H_

#include <algorithm>
#include <cstdint>

namespace wringer::replication {

class Retransmission {
 public:
  // Called at every heartbeat. `acknowledged` must change with every
  // acknowledgement that reports progress. `complete`: everything is
  // acknowledged. Returns true if it is time to send again.
  bool Due(std::uint64_t acknowledged, bool complete) {
    const bool moved = acknowledged != acknowledged_;
    acknowledged_ = acknowledged;
    if (moved || complete) {
      quiet_ = 0;
      patience_ = std::max(patience_ - 1, 1);
      return false;
    }
    if (++quiet_ < patience_) return false;
    quiet_ = 0;
    patience_ = std::min(2 * patience_, kMostHeartbeats);
    return true;
  }

  // Call when a message was answered without a retransmission.
  void AnsweredAtOnce() { patience_ = std::min(patience_, quiet_ + 2); }

 private:
  static constexpr int kMostHeartbeats = 64;

  std::uint64_t acknowledged_ = 0;
  int quiet_ = 0;     // heartbeats since the last progress or retransmission
  int patience_ = 1;  // heartbeats to wait before the next retransmission
};

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_RETRANSMISSION_H_

// Admission control: decides which client requests a replica accepts, so that
// it completes them in time even if more arrive than it can execute.
//
// A request says how long its client waits (wire::FrameHeader::timeout). The
// replica counts that time from the arrival at its own machine, so no clock is
// compared with another.
//
//  1. A request whose timeout has passed is dropped, because its client no
//     longer waits for a response.
//  2. A request is refused while requests wait long for the CPU. The limit is
//     low, because heartbeats wait in the same queue.
//  3. A request is refused while answers are late, if the open requests before
//     it would make it late too. By Little's law, they need their number
//     divided by the rate of responses. This covers every queue behind the CPU:
//     the log, the network, other replicas and the storage engine.
//  4. A write is refused while this node's storage engine is behind. Rule 3
//     cannot see that queue if responses are rare, if a leaderless coordinator
//     times out all writes, or if a new leader has inherited the queue.
//  5. A request is refused at once if the open requests before it need its
//     whole timeout. A large burst reaches this limit before the first response
//     is late.
//  6. A write is refused if the uncommitted entries before it need more round
//     trips than it has time for, or if many of them have waited that long.
//     Behind such a backlog every write times out, so rules 3 and 5 get no
//     responses to measure, and new writes would keep the backlog from
//     shrinking.
//  7. A leaderless coordinator limits its open requests while more responses
//     arrive after their timeout than requests succeed. That work still fills
//     the queues of the network and the disks, but no other rule sees it. The
//     limit halves once in each such timeout, and grows with successes
//     (Jacobson, "Congestion Avoidance and Control", 1988, section 3).
//
// In rules 2 to 4, only a delay that has lasted for some time counts,
// because a small burst or a pause leaves a queue that soon drains (Nichols and
// Jacobson, "Controlling Queue Delay", 2012). Rules 2 to 5 always admit a few
// requests, so a replica that is slow for another reason still serves. A
// request without a timeout is always admitted. Nothing here yields.
#ifndef WR_ENGINE_REPLICA_ADMISSION_H_
#define WR_ENGINE_REPLICA_ADMISSION_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "engine/base/degraded_mode.h"
#include "engine/base/types.h"
#include "engine/env/clock.h"

namespace wringer::replica {

class Admission {
 public:
  // The limit of rule 7 ends if it was not lowered for this many timeouts.
  static constexpr Nanos kWindowLifetimeInTimeouts = 10;

  // Each kind of work has its own queue and its own usual latency.
  enum class WorkKind : std::uint8_t { kWrite, kRead, kQuery };
  enum class Decision : std::uint8_t {
    kAdmit,
    kDrop,
    kRefuse,
    kRefuseAsStuck,  // refuse, and let the client look for another leader
  };

  struct Request {
    WorkKind kind = WorkKind::kWrite;
    Nanos timeout = 0;   // 0: none
    Nanos cpu_wait = 0;  // for the CPU, since it reached this machine
    // The model gives up on a request after this time; 0: never.
    Nanos model_timeout = 0;
    std::uint64_t overdue_responses = 0;  // for rule 7: see replication::Status
    // For rule 4: how long a write waits for the storage engine, and the number
    // of committed log entries that wait for it.
    Nanos store_delay = 0;
    std::uint64_t store_backlog = 0;
    // For rule 6; all 0 unless this is a write at the leader. The window is
    // that of replication::Capabilities.
    LogIndex log_end{};
    LogIndex committed{};
    std::uint64_t window_messages = 0;
    std::uint64_t message_bytes = 0;
    std::uint64_t bytes = 0;      // of this request
    bool would_redirect = false;  // this replica would only name the leader
  };

  // The state of an admitted request until it is completed.
  struct AdmittedRequest {
    WorkKind kind = WorkKind::kWrite;
    Nanos admitted_at = 0;
    Nanos deadline = 0;  // by the monotonic clock; 0: none
    std::uint64_t sequence = 0;
    std::uint64_t served_before = 0;
    bool saw_no_queue = false;  // few requests were ahead of it
  };

  explicit Admission(const env::Clock* clock) : clock_(clock) {}

  Decision Decide(const Request& request);
  AdmittedRequest Admit(const Request& request);
  // Call once for each result of Admit. `served`: the request was executed.
  void OnResponded(const AdmittedRequest& admitted, bool served);

  // True if the client of this request no longer waits.
  bool Expired(const AdmittedRequest& admitted) const;
  // True if such a request was executed within twice the timeout of this one. A
  // replica that executes nothing is not overloaded but stuck, and its clients
  // should look for another leader.
  bool IsMakingProgress(const Request& request) const;

  // A limit is raised only by a request, so an idle replica reports none.
  void ListDegradedModes(DegradedModes* modes) const;

 private:
  // Distinguishes a persistent delay from a short one.
  class DelayTracker {
   public:
    void Record(Nanos now);
    bool IsPersistent(Nanos now) const;

   private:
    Nanos first_seen_at_ = 0;
    Nanos last_seen_at_ = 0;
  };

  struct Queue {
    // Of the admitted requests from number `first_sequence` on; 0 after the
    // response.
    std::deque<Nanos> deadlines;
    std::uint64_t first_sequence = 0;
    std::size_t open_requests = 0;
    std::uint64_t served_count = 0;
    std::uint64_t newest_served_sequence = 0;  // the number of that request
    Nanos last_served_at = 0;
    // Moving averages: the latency, the latency without a queue, and the time
    // between two responses.
    Nanos latency = 0;
    Nanos base_latency = 0;
    Nanos response_interval = 0;
    DelayTracker late_responses;

    void DropStuckRequests(Nanos now, bool serves);
    // The latency above which a response counts as late.
    Nanos TargetLatency(Nanos timeout) const;
  };

  bool LogIsBehind(const Request& request, Nanos base_latency, Nanos max_delay);
  bool ExceedsWindow(const Request& request);

  const env::Clock* const clock_;
  DelayTracker cpu_delay_;
  DelayTracker store_delay_;
  DelayTracker log_delay_;
  // Rule 7.
  struct WindowRound {  // the totals when it began
    Nanos started_at = 0;
    std::uint64_t overdue_at_start = 0;
    std::uint64_t served_at_start = 0;
  } round_;
  std::size_t window_ = 0;  // 0: no limit
  std::size_t served_in_window_ = 0;
  Nanos window_reduced_at_ = 0;
  Nanos window_used_at_ = 0;
  std::int64_t average_write_bytes_ = 0;  // a moving average
  // The last entry of one window at a time is timed until its commit.
  LogIndex timed_entry_;
  Nanos timed_since_ = 0;
  std::array<Queue, 3> queues_;  // by `WorkKind`
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_ADMISSION_H_

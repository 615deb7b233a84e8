// Detects spin loops in a thread that makes no syscall. Only one thread runs at
// a time, so a loop that waits for another thread to change memory would never
// end.
//
// The time of each poll depends on the host's speed, so it must have no effect
// that the guest can see. Hence a thread is preempted only if
//  1. its whole state (all registers and all memory that it writes) repeats,
//     which proves that it would never leave the loop by itself; and
//  2. it has been moved to a point of that cycle which depends only on the
//     cycle: the lowest instruction address, with the smallest state there.
// A computation that makes progress is never preempted.
//
// Waiting loops often update statistics, such as the number of times that a
// mutex was locked. A 64-bit word that the loop only increments, and never
// reads, does not count as state. Such a counter is advanced to the next
// multiple of 2^40, as if the loop had run for that long.
#ifndef WR_SIM_LINUX_HOST_SPIN_DETECTOR_H_
#define WR_SIM_LINUX_HOST_SPIN_DETECTOR_H_

#include <cstdint>
#include <optional>

#include "sim/linux/host/tracee.h"

namespace wringer::sim::guest {

class SpinDetector {
 public:
  enum class PollResult : std::uint8_t {
    kNoSpin,    // the thread runs on, or has stopped for a reason of its own
    kSpinning,  // it is stopped at the canonical point of an endless loop
    kOverCpuLimit,  // it runs, and has used more CPU time than `limit`
  };

  // `*effort` remembers for a thread how long its last loop was, so that the
  // next one is found sooner. It starts at 0, and affects only real time.
  SpinDetector(Nanos limit, std::int64_t* effort)
      : cpu_limit_(limit), search_effort_(*effort) {}

  // Usually waits for about 10 ms. REQUIRES: the thread is running.
  PollResult Poll(Tracee& tracee);

 private:
  const Nanos cpu_limit_;
  std::int64_t& search_effort_;
  std::optional<Nanos> first_cpu_time_;
  Nanos next_probe_cpu_time_ = 0;  // in CPU time since the first look
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_HOST_SPIN_DETECTOR_H_

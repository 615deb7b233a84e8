// Watches a thread that makes no system call. Only one thread runs at a time,
// so a loop that waits for another thread to change memory would never end.
#ifndef WR_SIM_GUEST_HOST_SPIN_PROBE_H_
#define WR_SIM_GUEST_HOST_SPIN_PROBE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sim/guest/host/tracee.h"

namespace wringer::sim::guest {

class SpinWatch {
 public:
  enum class Finding : std::uint8_t {
    kNothing,  // the thread runs on, or has stopped for a reason of its own
    // It is stopped in a loop whose registers repeat. It stands in the smallest
    // state of that cycle, so the real moment of the finding has no effect.
    kSpins,
    kEndless,  // it runs, and has used more CPU time than `limit`
  };

  explicit SpinWatch(Nanos limit) : limit_(limit) {}

  // Waits for about 10 ms at most. REQUIRES: the thread is running.
  Finding Look(Tracee& tracee);

 private:
  const Nanos limit_;
  std::optional<Nanos> first_cpu_time_;
  Nanos next_probe_ = 0;  // in CPU time since the first look
  std::string cycle_;
  int equal_probes_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_GUEST_HOST_SPIN_PROBE_H_

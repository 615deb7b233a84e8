#include "sim/harness/load_work.h"

#include <algorithm>

namespace wringer::sim {

LoadCounters LoadCounters::Since(const LoadCounters& before) const {
  const auto subtract = [](auto* from, auto amount) {
    *from -= std::min(*from, amount);
  };
  LoadCounters work = *this;
  for (const auto count :
       {&LoadCounters::operations, &LoadCounters::writes,
        &LoadCounters::value_bytes_written, &LoadCounters::messages,
        &LoadCounters::message_bytes, &LoadCounters::syncs,
        &LoadCounters::file_bytes_written, &LoadCounters::device_bytes_written,
        &LoadCounters::device_bytes_read, &LoadCounters::device_requests,
        &LoadCounters::engine_bytes_written, &LoadCounters::cache_hits,
        &LoadCounters::cache_misses}) {
    subtract(&(work.*count), before.*count);
  }
  subtract(&work.elapsed, before.elapsed);
  subtract(&work.device_read_time, before.device_read_time);
  for (const auto& [instance, earlier] : before.busy_time) {
    subtract(&work.busy_time[instance], earlier);
  }
  return work;
}

}  // namespace wringer::sim

#include "sim/harness/load_work.h"

#include <algorithm>

namespace wringer::sim {

LoadWork LoadWork::Since(const LoadWork& before) const {
  const auto subtract = [](auto* from, auto amount) {
    *from -= std::min(*from, amount);
  };
  LoadWork work = *this;
  for (const auto count :
       {&LoadWork::operations, &LoadWork::writes,
        &LoadWork::value_bytes_written, &LoadWork::messages,
        &LoadWork::message_bytes, &LoadWork::syncs,
        &LoadWork::file_bytes_written, &LoadWork::device_bytes_written,
        &LoadWork::device_bytes_read, &LoadWork::device_requests,
        &LoadWork::engine_bytes_written, &LoadWork::cache_hits,
        &LoadWork::cache_misses}) {
    subtract(&(work.*count), before.*count);
  }
  subtract(&work.time, before.time);
  subtract(&work.device_read_time, before.device_read_time);
  for (const auto& [instance, earlier] : before.busy) {
    subtract(&work.busy[instance], earlier);
  }
  return work;
}

}  // namespace wringer::sim

// How the operations of the clients ended.
#ifndef WR_SIM_HARNESS_WORKLOAD_COUNTS_H_
#define WR_SIM_HARNESS_WORKLOAD_COUNTS_H_

#include <cstdint>

namespace wringer::sim {

struct WorkloadCounts {
  std::uint64_t called = 0;
  std::uint64_t ok = 0;
  std::uint64_t failed = 0;
  std::uint64_t unknown = 0;
  std::uint64_t writes_ok = 0;
  std::uint64_t retries = 0;  // attempts beyond the first
  // Size of the values of acknowledged writes, without transactions.
  std::uint64_t bytes_written = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOAD_COUNTS_H_

// What the clients, the network and the nodes did during the load: the costs of
// a design, and how busy its resources were.
#ifndef WR_SIM_HARNESS_LOAD_WORK_H_
#define WR_SIM_HARNESS_LOAD_WORK_H_

#include <cstdint>
#include <map>
#include <utility>

#include "engine/base/types.h"

namespace wringer::sim {

// What can limit the throughput of a system.
enum class Resource : std::uint8_t {
  kCpu,
  kDisk,
  kNetwork,
  kEngineReads,
  kEngineWrites,
  kSyncs,
};

// Counters since the start of the run, or the difference of two such moments.
struct LoadCounters {
  Nanos elapsed = 0;
  std::uint64_t operations = 0;           // successful
  std::uint64_t writes = 0;               // acknowledged
  std::uint64_t value_bytes_written = 0;  // by them, except transactions
  std::uint64_t messages = 0;
  std::uint64_t message_bytes = 0;
  std::uint64_t syncs = 0;                 // fsync calls on files
  std::uint64_t file_bytes_written = 0;    // by write calls
  std::uint64_t device_bytes_written = 0;  // by the page cache, in whole pages
  std::uint64_t device_bytes_read = 0;

  // The rest is measured only with RunOptions::measures_usage.
  std::uint64_t device_requests = 0;
  Nanos device_read_time = 0;  // in which a disk had a read; sum of all disks
  // Of the storage engines, if the simulator sees inside the nodes.
  std::uint64_t engine_bytes_written = 0;
  std::uint64_t cache_hits = 0;
  std::uint64_t cache_misses = 0;
  // How long each instance of a resource was busy. The number only tells the
  // instances apart.
  std::map<std::pair<Resource, std::uint64_t>, Nanos> busy_time{};

  // The work since `before`. A counter that was reset in between gives 0.
  LoadCounters Since(const LoadCounters& before) const;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LOAD_WORK_H_

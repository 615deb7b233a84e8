// All that the nemesis (sim/harness/nemesis) needs to know about a system.
#ifndef WR_SIM_HARNESS_SYSTEM_NEMESIS_FACTS_H_
#define WR_SIM_HARNESS_SYSTEM_NEMESIS_FACTS_H_

#include <cstdint>

#include "engine/base/types.h"

namespace wringer::sim {

struct NemesisFacts {
  bool has_leader = false;       // faults can aim at "leader"
  bool leader_changes = false;   // another node takes over after a fault
  bool several_groups = false;   // each with its own leader
  bool has_marks = false;        // faults can wait for coverage probes
  bool has_guests = false;       // see FaultKindInfo::needs_guests
  bool has_connections = false;  // TCP connections, which can be reset
  bool has_sites = false;        // faults can wait for calls (nemesis/sites.h)
  bool reports_disk_writes = true;  // FaultEvent::kDiskWrite
  // If false, a fault that waits for an event counts events from the boot on,
  // and expects hundreds of them. If true, it counts from a random time of the
  // load, so that it fires whatever the rate, and never during the first start.
  bool counts_from_random_time = true;
  // The system detects a failed or full disk, and a stopped or drifting clock.
  // If false, only `--beyond` draws these faults.
  bool tolerates_bad_hardware = false;
  bool tolerates_one_way_links = false;
  // Scales the gaps between faults and their durations. At 100, a fault lasts
  // up to about two seconds.
  std::int64_t time_scale_percent = 100;
  // Well beyond the time that the system may take to recover from a fault.
  Nanos long_fault = 0;
  // One in so many seeds has independent faults; the others have aimed ones.
  std::uint64_t independent_every = 2;
  // The clients follow workload.mix and workload.changes.
  bool has_shared_load = false;
  // The system is known to accept values of this size; 0: of a few bytes.
  std::uint64_t max_value_size = 0;
  // The swarm may add up to this many pinned clients for each node.
  std::uint32_t max_pinned_per_node = 0;
  // Otherwise it may divide the load among up to this many clients.
  std::uint32_t max_clients = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SYSTEM_NEMESIS_FACTS_H_

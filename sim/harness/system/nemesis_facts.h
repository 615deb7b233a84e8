// All that the nemesis (sim/harness/nemesis) needs to know about a system.
#ifndef WR_SIM_HARNESS_SYSTEM_NEMESIS_FACTS_H_
#define WR_SIM_HARNESS_SYSTEM_NEMESIS_FACTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/types.h"

namespace wringer::sim {

// Nodes that run the same program, and so have the same sites.
struct ServiceNodes {
  std::string name;  // empty if the system has no other service
  std::vector<NodeId> nodes;
};

struct NemesisFacts {
  bool has_leader = false;           // faults can aim at "leader"
  bool has_failover = false;         // another node takes over after a fault
  bool has_multiple_groups = false;  // each with its own leader
  bool has_guests = false;           // see FaultKindInfo::needs_guests
  bool has_connections = false;      // TCP connections, which can be reset
  std::vector<ServiceNodes> services{};  // see System::ServicesOf
  // A node survives a failed disk call, or stops in an orderly way. If false,
  // only `--beyond` draws such faults.
  bool handles_io_errors = false;
  // The system detects a disk that hangs.
  bool tolerates_bad_hardware = false;
  bool tolerates_one_way_links = false;
  // Well beyond the time that the system may take to recover from a fault.
  Nanos long_fault_duration = 0;
  // The clients follow workload.mix and workload.changes.
  bool follows_workload_mix = false;
  // The system is known to accept values of this size; 0: of a few bytes.
  std::uint64_t max_value_size = 0;
  // The swarm may add up to this many pinned clients for each node.
  std::uint32_t max_pinned_clients_per_node = 0;
  // Otherwise it may divide the load among up to this many clients.
  std::uint32_t max_clients = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SYSTEM_NEMESIS_FACTS_H_

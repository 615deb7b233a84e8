// The protocols that the simulator speaks itself: Redis, etcd and PostgreSQL.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_CLIENTS_BUILT_IN_STORES_H_
#define WR_SIM_SYSTEMS_PROGRAMS_CLIENTS_BUILT_IN_STORES_H_

#include <memory>
#include <vector>

#include "sim/harness/workloads/store.h"
#include "sim/linux/net/network_stack.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Both arguments must outlive the result. REQUIRES: client.protocol of the
// scenario is one of the three.
std::unique_ptr<Store> NewBuiltInStore(const Scenario& scenario,
                                       const std::vector<NodeId>& servers,
                                       guest::NetworkStack* stack);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_CLIENTS_BUILT_IN_STORES_H_

// The simulated host of one client: its clock, its connection to the network
// and the client itself. Faults never kill client hosts.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_CLIENT_HOST_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_CLIENT_HOST_H_

#include <memory>

#include "engine/env/env.h"
#include "sim/systems/kv/workload/sim_client.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/net/sim_bus.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

class ClientHost {
 public:
  // Pointers must outlive the host.
  ClientHost(World* world, SimNetwork* network, env::Trace* trace,
             const SimClientOptions& options, OpSource* source,
             Recorder* recorder);
  ~ClientHost();
  ClientHost(const ClientHost&) = delete;
  ClientHost& operator=(const ClientHost&) = delete;

  SimClient& client() { return *client_; }
  const SimClient& client() const { return *client_; }

 private:
  NodeRuntime runtime_;
  std::unique_ptr<SimBus> bus_;
  env::Env env_;
  std::unique_ptr<SimClient> client_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_CLIENT_HOST_H_

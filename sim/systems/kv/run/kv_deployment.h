// The built-in database as a Deployment. The simulator sees inside its nodes,
// so it adds to the runner's phases (sim/harness/runner.h):
//   boot         keys are preloaded if the scenario asks for it
//   load         oracles check every replica after each event
//   liveness     with run.core = "smallest", only the nodes of the core are
//                healed (healthy_core.h)
//   convergence  the replicas of the core come to agree, and background work
//                ends. The phase also ends at a time limit, or without progress
//                for at least run.settle (settling.h)
//   final reads  besides a client's reads (workload.final_reads), the data of
//                every replica in the core is dumped
//   probes       a retrying client sends each kind of request that has not been
//                answered since the core was healed (probe_client.h)
#ifndef WR_SIM_SYSTEMS_KV_RUN_KV_DEPLOYMENT_H_
#define WR_SIM_SYSTEMS_KV_RUN_KV_DEPLOYMENT_H_

#include <memory>
#include <optional>

#include "engine/query/query.h"
#include "engine/shard/table.h"
#include "sim/harness/deployment.h"
#include "sim/systems/kv/run/kv_result.h"

namespace wringer::sim {

// In RunOptions::system_options.
struct KvOptions {
  // A query to send after the cluster has settled, instead of the final reads.
  std::optional<wringer::query::Query> query;
  // The initial shard table; unset: that of the scenario.
  std::optional<shard::Table> shards;
};

// Returns kInvalidArgument if the scenario needs a model or engine that this
// build lacks. `testbed` must outlive the result.
absl::StatusOr<std::unique_ptr<Deployment>> DeployCluster(Testbed* testbed);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_KV_DEPLOYMENT_H_

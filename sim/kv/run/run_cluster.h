// One run of our database. Call sim::Run instead, which works for every system.
//   boot      every replica and config node starts; keys are preloaded if asked
//   load      lasts run.length; faults are active, and clients start when the
//             cluster is ready; times in scenarios and results count from here
//   liveness  the clients go on, first under the permanent faults, then with a
//             healed core, until they are served (liveness.h). With run.core =
//             "smallest", only the nodes of the core are healed
//   settle    the clients finish, the replicas of the core come to agree, and
//             background work ends. The phase also ends at a time limit, or
//             without progress for at least run.settle (settling.h)
//   last look every key is read once more (workload.final_reads), and the data
//             of every replica in the core is dumped
//   probe     a patient client sends each kind of request that has not been
//             answered since the core was healed
#ifndef WR_SIM_KV_RUN_RUN_CLUSTER_H_
#define WR_SIM_KV_RUN_RUN_CLUSTER_H_

#include "engine/query/query.h"
#include "engine/query/run.h"
#include "sim/harness/run.h"

namespace wringer::sim {

// In RunOptions::own.
struct KvOptions {
  // A query to send after the cluster has settled, instead of the final reads.
  std::optional<wringer::query::Query> query;
};

// In RunResult::own.
struct KvResult {
  // The answer to the query, and how long it took. Unset if there was none.
  std::optional<absl::StatusOr<query::Answer>> answer;
  Nanos answer_took = 0;
};

// Returns kInvalidArgument if the scenario needs a model or engine that this
// build lacks. If the run ends in an overload, this also makes the control run.
absl::StatusOr<RunResult> RunCluster(const Scenario& scenario,
                                     const RunOptions& options);

}  // namespace wringer::sim

#endif  // WR_SIM_KV_RUN_RUN_CLUSTER_H_

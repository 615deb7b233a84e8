// Finds the acknowledged writes that no replica has at the end of a run, and
// sets KvResult::writes_lost_from_replicas.
#ifndef WR_SIM_SYSTEMS_KV_RUN_LOST_WRITES_H_
#define WR_SIM_SYSTEMS_KV_RUN_LOST_WRITES_H_

#include <memory>
#include <vector>

#include "sim/harness/run.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/run/recoverability.h"
#include "sim/systems/kv/run/run_oracles.h"

namespace wringer::sim {

// REQUIRES: the replicas of `core` agree, and there are oracles.
void CountLostWrites(
    const Cluster& cluster, const Recoverability& core,
    const std::vector<std::unique_ptr<RunOracles>>& all_oracles,
    RunResult* result);

// Replicas that do not agree cannot show which writes are kept. But a write is
// lost if no replica's log reaches its entry. REQUIRES: one group, with a log.
void CountLostBeyondAllLogs(const Cluster& cluster, RunResult* result);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_LOST_WRITES_H_

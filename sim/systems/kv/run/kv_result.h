// The part of a RunResult that only our database fills.
#ifndef WR_SIM_SYSTEMS_KV_RUN_KV_RESULT_H_
#define WR_SIM_SYSTEMS_KV_RUN_KV_RESULT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "engine/query/run.h"
#include "sim/harness/run.h"
#include "sim/systems/kv/oracle/oracle_facts.h"
#include "sim/systems/kv/workload/expiry_read.h"

namespace wringer::sim {

struct KvResult {
  // When each operation was due, by client and ordinal.
  std::vector<std::vector<Nanos>> schedule;
  // Nodes whose damaged disks lost the end of a log in an undetectable way.
  std::vector<NodeId> nodes_with_silent_loss;
  // A group has used a term again after a silent loss.
  bool term_reused = false;

  // Acknowledged writes that no replica has at the end: no replica has their
  // log entry or, in leaderless models, their version or a newer one. Unset if
  // the losses are unknown, because the run did not settle or had no oracles.
  std::optional<std::vector<reports::OpIndex>> writes_lost_from_replicas;
  // Unset if unknown: for example, if the run did not settle, or the cluster
  // has shards or no log.
  std::optional<LogForks> forks;
  // The keys of transactions whose last version has expired.
  std::set<reports::KeyId> expired_txn_keys;
  std::vector<ExpiryRead> expiry_reads;
  // Only in runs with times to live or with cluster.keep_tombstones.
  PurgeResult purge;
  std::vector<LastingMode> lasting_modes;
  // A degraded mode has ended under load, so the rule was tested.
  bool healed_under_load = false;
  // Unset unless the cluster became idle and served.
  std::optional<std::vector<Leak>> leaks;
  // Set only for leaderless models.
  std::optional<CopyCoverage> copy_coverage;
  // Statistics of write conflicts, if several leaders accept writes.
  std::optional<WriteConflicts> conflicts;

  // How long writes waited for background work of the storage engine, since the
  // last boot of each node.
  std::map<NodeId, Nanos> write_stall_time;
  std::uint64_t promises_checked = 0;
  std::uint64_t shadow_recoveries = 0;  // recoveries on a copy of a disk
  std::uint64_t entries_checked = 0;

  // The result of the query, and how long it took. Unset if there was none.
  std::optional<absl::StatusOr<query::QueryResult>> query_result;
  Nanos query_duration = 0;
};

inline const KvResult& Kv(const RunResult& result) {
  return result.system_results.As<KvResult>();
}
inline KvResult& Kv(RunResult& result) {
  return result.system_results.As<KvResult>();
}

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_KV_RESULT_H_

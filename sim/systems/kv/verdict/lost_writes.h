// Finds lost writes in the logs and stores of the replicas. The history checks
// see only the responses that clients got. The logs show whether a missed write
// is really lost, and the fault ledger shows which fault destroyed it.
#ifndef WR_SIM_SYSTEMS_KV_VERDICT_LOST_WRITES_H_
#define WR_SIM_SYSTEMS_KV_VERDICT_LOST_WRITES_H_

#include <cstdint>
#include <vector>

#include "reports/check/check_result.h"
#include "sim/systems/kv/run/kv_result.h"

namespace wringer::sim {

// Counts the lost writes that a later compare-and-set, or a read of the level
// kLeader or stronger, should have seen but did not. Several writes that one
// read missed count once.
std::uint64_t CountObservedLosses(const reports::History& history,
                                  const std::vector<reports::OpIndex>& lost);

// Updates the findings in which a client saw an old value: says whether the
// newer write was lost, and why. REQUIRES: KvResult::writes_lost_from_replicas.
void ExplainStaleReadsFromLogs(const RunResult& result,
                               std::vector<reports::CheckResult>* checks);

// With several leaders, a read may return any of the concurrent values, so the
// responses to clients do not show which writes are lost. This function
// replaces the result of "lost-acks" by the losses found in the stores at the
// end.
void AdjustForWriteConflicts(const WriteConflicts& conflicts,
                             std::vector<reports::CheckResult>* checks);

// Returns the acknowledged writes that are in no log at the end, although a
// leader had them when its term began. No failover explains such a loss.
// REQUIRES: KvResult::forks is set.
std::vector<reports::OpIndex> UnexplainedLosses(const RunResult& result);

// The check "lost-acks" uses only the responses that clients got. This function
// adds `lost`, the acknowledged writes that no log has, to that check. If
// `lost` is empty and writes were acknowledged, a check that had no reads to
// judge now holds.
void AddWritesLostFromReplicas(const reports::History& history,
                               const std::vector<reports::OpIndex>& lost,
                               std::vector<reports::CheckResult>* checks);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_VERDICT_LOST_WRITES_H_

// Explains wrong answers with the logs of the replicas. The history checks see
// only the answers that clients got. The logs show whether a missed write is
// really lost, and the fault ledger shows which fault destroyed it.
#ifndef WR_SIM_VERDICT_LOSSES_H_
#define WR_SIM_VERDICT_LOSSES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "sim/harness/run.h"

namespace wringer::sim {

// True if the fault can destroy stored data. A power loss, an OS crash or an
// ignored sync counts only if it really lost data.
bool TakesData(const LedgerEntry& entry);
// Lists all faults that destroyed data: "wipe of n1 n2 at 1.000 s".
std::string DamageText(const RunResult& result);

// Counts the lost writes that a later compare-and-set, or a read of the level
// kLeader or stronger, should have seen but did not. Several writes that one
// read missed count once.
std::uint64_t CountNoticed(const reports::History& history,
                           const std::vector<reports::OpIndex>& lost);

// Updates the findings in which a client saw an old value: says whether the
// newer write was lost, and why. REQUIRES: result.lost_by_logs.
void ExplainByLogs(const RunResult& result,
                   std::vector<reports::CheckResult>* checks);

// Completes the check "lost-acks", which sees only the answers to single
// writes, with all that the replicas show: AddLostByLogs (evidence.h) and the
// two functions below.
void CountLostWrites(const Scenario& scenario, const RunResult& result,
                     std::vector<reports::CheckResult>* checks);

// The check "lost-acks" covers only single writes. This function adds the
// transactions that write. A transaction is lost if the final version of a key
// does not descend from its write. If that cannot be decided, and the faults
// allow the design to lose writes, the result is "not checked".
void AddLostTransactions(const Scenario& scenario, const RunResult& result,
                         std::vector<reports::CheckResult>* checks);

// With several leaders, a read may return any of the concurrent values, so the
// answers to clients do not show which writes are lost. This function replaces
// the result of "lost-acks" by the losses found in the stores at the end.
void CorrectByConflicts(const WriteConflicts& conflicts,
                        std::vector<reports::CheckResult>* checks);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_LOSSES_H_

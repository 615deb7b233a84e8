// The evidence that a verdict uses in addition to the checks: which operations
// clients made during the load, which guarantees the faults have waived,
// and which checks had nothing to check. A check without evidence never
// counts as passed.
#ifndef WR_SIM_VERDICT_EVIDENCE_H_
#define WR_SIM_VERDICT_EVIDENCE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Counts the operations called during the load. Preload writes and final reads
// do not count.
struct LoadCount {
  std::uint64_t called = 0;
  std::uint64_t ok = 0;
};
struct LoadCounts {
  LoadCount reads;
  LoadCount writes;
  std::uint64_t called() const { return reads.called + writes.called; }
  std::uint64_t ok() const { return reads.ok + writes.ok; }
};
LoadCounts CountLoad(const RunResult& result);

// The guarantees that the design may violate under the faults of the run, as
// bits of Guarantee (sim/scenario/rules/guarantees.h).
std::uint8_t WaivedGuarantees(const Scenario& scenario,
                              const RunResult& result);
// Some faults allow violations that the design must not show without faults.
// Returns the time of the first such fault, or nullopt if there was none.
std::optional<Nanos> WaivedFrom(const Scenario& scenario,
                                const RunResult& result);

// Returns the kind of fault that the design effectively had to withstand: a
// power loss or an OS crash that lost nothing on disk counts as a process
// crash. Returns nullopt if the fault had no effect on the replicas.
std::optional<FaultKind> EffectiveKind(const LedgerEntry& entry);

// Adds to the convergence check which replicas no longer serve because a fault
// damaged their disks. If the scenario sets a time limit for convergence, these
// replicas violate it.
void JudgeHaltedReplicas(const ExpectSpec& expect, const RunResult& result,
                         std::vector<reports::CheckResult>* checks);

// Changes "holds" to "not checked" where a check had no evidence: nothing was
// read during the load, or the cluster did not recover. If the scenario asks
// for a check that did not take place, its result is "undecided". Returns the
// rules of those checks.
std::vector<Rule> MarkUntested(const ExpectSpec& expect,
                               const RunResult& result,
                               std::vector<reports::CheckResult>* checks);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_EVIDENCE_H_

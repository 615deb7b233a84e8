// The inputs of a verdict's fingerprint, which decide its failure bucket. They
// depend on this run only, so a bucket has the same name in every sweep.
#ifndef WR_SIM_TRIAGE_SIGNATURE_H_
#define WR_SIM_TRIAGE_SIGNATURE_H_

#include <cstdint>
#include <string>

#include "sim/harness/run.h"
#include "sim/verdict/verdict.h"

namespace wringer::sim {

// Sets the rule of the first violation of the verdict. If that violation is the
// first finding of the oracles, also sets the role and the phase ("recovering"
// or "serving") of its node. Checkers see only the answers that clients got,
// so they blame no node.
//
// Also sets `message` to MessageOf the violation. If that is not specific,
// `circumstance` is the first of these that exists:
//   - for a log, queue, set, counter or lock: which of these it is;
//   - for a lost write of a black box: what became of its value
//     (lost_values.h), or else the worst kind of fault;
//   - for an outage: a new error in the log of a node, or else the design, the
//     operations that failed, their error, and whether a node led;
//   - that the first start failed;
//   - where a program with one thread is blocked;
//   - the file at which a fault struck.
void Sign(const Scenario& scenario, const RunResult& result, Verdict* verdict);

// The template (see LogTemplate) of what the system itself said about a
// violated rule: a panic message or the top stack frames, the error behind the
// finding of an oracle, or the name of an assertion. May be empty.
std::string MessageOf(const RunResult& result, const RuleResult& violated);
// For a phantom read of a black box, where its value came from; otherwise
// empty.
std::string MessageOf(const Scenario& scenario, const RunResult& result,
                      const reports::Finding& finding);

// LostValue::Cause, and whether a disk fault may explain it.
std::string CauseOf(const RunResult& result, const LostValue& value);

// Ranks the failures of one bucket; the highest is the best example. Wrong or
// lost data outranks a permanent outage, which outranks everything else. Among
// these, the order of magnitude of the damage decides.
std::uint64_t SeverityOf(const RunResult& result, const Verdict& verdict);

// The invariant of the first violation; null if that is of another kind.
const Invariant* BrokenInvariant(const RunResult& result,
                                 const Verdict& verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_SIGNATURE_H_

// The inputs of a verdict's fingerprint: the rule that was broken, and the role
// and phase of the node that broke it.
#ifndef WR_SIM_VERDICT_SIGNATURE_H_
#define WR_SIM_VERDICT_SIGNATURE_H_

#include "sim/run/run.h"
#include "sim/verdict/judge.h"

namespace wringer::sim {

// Sets rule, role and phase of a verdict whose violations are known. Prefers
// the finding of an oracle, which watched the node itself, to that of a check,
// which sees only the answers that clients got.
void Sign(const RunResult& result, Verdict* verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_SIGNATURE_H_

// The inputs of a verdict's fingerprint: the rule that was broken, and the role
// and phase of the node that broke it.
#ifndef WR_SIM_VERDICT_SIGNATURE_H_
#define WR_SIM_VERDICT_SIGNATURE_H_

#include "sim/harness/run.h"
#include "sim/verdict/verdict.h"

namespace wringer::sim {

// Sets the rule of the first violation of the verdict. If that violation is the
// first finding of the oracles, also sets the role and the phase ("recovering"
// or "serving") of its node. Checkers see only the answers that clients got,
// so they blame no node.
void Sign(const RunResult& result, Verdict* verdict);

// The invariant of the first violation; null if that is of another kind.
const Invariant* BrokenInvariant(const RunResult& result,
                                 const Verdict& verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_SIGNATURE_H_

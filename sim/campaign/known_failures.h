// Decides which failed runs are known. Only committed files make a failure
// known (sweep/kept_failures.h); the results of earlier sweeps never do.
#ifndef WR_SIM_CAMPAIGN_KNOWN_FAILURES_H_
#define WR_SIM_CAMPAIGN_KNOWN_FAILURES_H_

#include <cstdint>
#include <span>
#include <string>

#include "sim/campaign/run_record.h"
#include "sim/verdict/verdict.h"

namespace wringer::sim {

struct KnownFailure {
  std::string path;  // of its file
  KnownFailuresSpec spec;
};

// Sets the verdict, the signatures and the known files of a failed run. It is
// known only if each of its violations matches a file whose first row the run
// has; otherwise it is filed under the first one that does not.
void ClassifyFailure(const Verdict& verdict,
                     std::span<const KnownFailure> known, RunRecord* record);
// The same for a failure that is no Violation, such as a crash of the worker.
void ClassifyFailure(const Signature& signature,
                     std::span<const KnownFailure> known, RunRecord* record);

// True if chance explains `count` or more of `runs` with a probability below
// 0.001, when the true rate is `rate` (one-sided binomial test).
bool ExceedsRate(std::uint64_t count, std::uint64_t runs, Ppm rate);
// A max_rate for a failure that `count` of `runs` have shown: the lowest whole
// percentage that is so high that this count would be unlikely (p < 0.001).
Ppm MaxRateOf(std::uint64_t count, std::uint64_t runs);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_KNOWN_FAILURES_H_

// How many of the responses of a run were judged, so that a waiver cannot
// quietly turn a check off.
#ifndef WR_SIM_VERDICT_COVERAGE_H_
#define WR_SIM_VERDICT_COVERAGE_H_

#include <cstdint>

#include "reports/history/history.h"

namespace wringer::sim {

// Counts the responses that give a guarantee: acknowledged writes, refused
// compare-and-sets, and reads at a level that guarantees an order.
struct Coverage {
  std::uint64_t responses = 0;
  // The responses that were checked: a lost write or a wrong result among them
  // would have failed the run.
  std::uint64_t judged = 0;
};

// True if Coverage counts this operation.
bool HasGuarantee(const reports::Operation& op);

// Counts all responses of the run. If `judged`, they all count as judged.
Coverage CoverageOf(const reports::History& history, bool judged);

// The history until `ns`; see History::TruncateAt. Sets `*coverage`.
reports::History HistoryBefore(std::int64_t ns, const reports::History& history,
                               Coverage* coverage);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_COVERAGE_H_

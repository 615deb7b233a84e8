// Computes the measures of a run that follow from the history of its clients.
#ifndef WR_REPORTS_COMPARE_MEASURE_HISTORY_H_
#define WR_REPORTS_COMPARE_MEASURE_HISTORY_H_

#include <cstddef>
#include <cstdint>

#include "reports/compare/measures.h"
#include "reports/history/history.h"

namespace wringer::reports {

// Uses the operations called in [from_ns, to_ns). Fills in latency, throughput
// and staleness; leaves the rest of `*values` unchanged. Read (or write)
// measures are kNoValue if no read (or write) was answered. Without any write,
// staleness is left unchanged. REQUIRES: the history is sealed.
//
// Throughput and latency leave out the start: the time before the first call,
// and usually the time until the first answer.
//
// Client n is in region (n - 1) % regions. `regions` is 0 if there are none.
// Regions are measured only if there are at most three.
void MeasureHistory(const History& history, std::int64_t from_ns,
                    std::int64_t to_ns, std::size_t regions,
                    MeasuredValues* values);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_MEASURE_HISTORY_H_

// Adds what the runs have shown to what is known about the designs, so that
// anomalies, downtime and losses decide before speed does.
#ifndef WR_REPORTS_COMPARE_RISK_RANKS_H_
#define WR_REPORTS_COMPARE_RISK_RANKS_H_

#include "reports/compare/comparison.h"

namespace wringer::reports {

// Appends to the `risk_ranks` of every cell. A design is worse than another
//  * if it violated a guarantee in some run, and the other did not;
//  * if it has ten times the downtime in a year, and five minutes more;
//  * if it loses data ten times as often, and more often than once in 10,000
//    years;
//  * if an operator's command may make it lose writes, unless the other has
//    far more downtime.
// Call once, after the runs and the years are filled in.
void AddRiskRanks(Comparison* comparison);

}  // namespace wringer::reports

#endif  // WR_REPORTS_COMPARE_RISK_RANKS_H_

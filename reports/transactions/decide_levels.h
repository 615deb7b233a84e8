// Decides the levels that the known dependencies of a history leave open,
// because the order of some writes is not known.
//
// From snapshot isolation up, it first looks for a valid order near real time.
// Then it derives the forced orders of writes (forced_order.h), and only then
// searches (serial_order.h). Read atomic and causal need no search
// (visibility.h). Strong levels come first, because one that holds decides all
// weaker ones.
#ifndef WR_REPORTS_TRANSACTIONS_DECIDE_LEVELS_H_
#define WR_REPORTS_TRANSACTIONS_DECIDE_LEVELS_H_

#include <cstdint>
#include <vector>

#include "reports/transactions/dependency_graph.h"
#include "reports/transactions/explanation.h"
#include "reports/transactions/foreign_versions.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

struct FoundAnomaly {
  Anomaly anomaly = Anomaly::kG0;
  Finding finding{};
};

struct DecideOptions {
  // Gets more effort than the others.
  TxnLevel requested_level = TxnLevel::kStrict;
  TxnOrder known_order = TxnOrder::kRealTime;  // stronger orders stay open
  // Steps of each search; 0: by the history's size.
  std::uint64_t step_budget = 0;
};

// Decides the open levels of `*verdicts` that its budgets allow, and returns
// the anomalies that refute the weakest of them. `graph` has the known
// dependencies. REQUIRES: each open level allows all known anomalies.
std::vector<FoundAnomaly> DecideLevels(const ForeignVersions& versions,
                                       const DependencyGraph& graph,
                                       const TxnDescriber& words,
                                       const DecideOptions& options,
                                       LevelVerdicts* verdicts);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_DECIDE_LEVELS_H_

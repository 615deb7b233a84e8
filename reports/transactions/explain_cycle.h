// Explains a cycle of dependencies as text.
#ifndef WR_REPORTS_TRANSACTIONS_EXPLAIN_CYCLE_H_
#define WR_REPORTS_TRANSACTIONS_EXPLAIN_CYCLE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "reports/transactions/dependency_graph.h"

namespace wringer::reports {

struct TxnWords {
  // "client 3 read x = v5 and wrote y, 1.204 s to 1.215 s"
  std::function<std::string(std::uint32_t txn)> transaction;
  std::function<std::string(std::uint32_t key)> key;
};

// One sentence for each transaction, one for each edge, and the conclusion.
std::vector<std::string> ExplainCycle(const Cycle& cycle,
                                      const TxnWords& words);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_EXPLAIN_CYCLE_H_

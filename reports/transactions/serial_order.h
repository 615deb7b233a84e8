// Searches for a serial order of transactions on registers, in which each read
// returns the newest write. This finds anomalies that the dependency graph
// misses because the order of two writes is not known.
//
// The rules are those of Biswas and Enea ("On the Complexity of Checking
// Transactional Consistency", OOPSLA 2019, section 4). A transaction may come
// next if all versions that it reads exist, and if it replaces no version that
// another transaction still has to read.
//
// If some transactions wait for each other, the search remembers which writes
// caused this dead end, and goes back to the last of these writes. So it does
// not try all orders of the transactions that have no part in the problem.
#ifndef WR_REPORTS_TRANSACTIONS_SERIAL_ORDER_H_
#define WR_REPORTS_TRANSACTIONS_SERIAL_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "reports/transactions/dependency_graph.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

struct RegisterTxn {
  static constexpr std::uint32_t kInitial = ~std::uint32_t{0};
  struct Read {
    std::uint32_t key = 0;
    std::uint32_t writer = kInitial;  // index of another transaction
  };
  TxnTimes times;
  std::vector<Read> reads{};
  std::vector<std::uint32_t> writes{};  // each key at most once
};

struct SerialOrder {
  enum class Result : std::uint8_t { kFound, kNone, kOutOfBudget };
  Result result = Result::kFound;
  // For kNone: the transactions of the last dead end, sorted.
  std::vector<std::uint32_t> stuck{};
};

// `level` is kSnapshot or a higher one. At kSnapshot, a transaction may read at
// an earlier moment than it writes. Runs up to four searches of `budget` steps.
// REQUIRES: all keys are below `keys`, and the transactions of each process are
// in the order of their calls.
SerialOrder FindSerialOrder(const std::vector<RegisterTxn>& txns,
                            std::size_t keys, TxnLevel level,
                            std::uint64_t budget);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_SERIAL_ORDER_H_

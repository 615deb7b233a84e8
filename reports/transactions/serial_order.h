// Searches for a serial order of transactions on registers, in which each read
// returns the newest write. This finds anomalies that the dependency graph
// misses because the order of two writes is not known.
//
// The search is that of Biswas and Enea ("On the Complexity of Checking
// Transactional Consistency", OOPSLA 2019, section 4). A transaction may come
// next if all versions that it reads exist, and if it replaces no version that
// another transaction still has to read. Whether an order can be completed then
// depends only on the set of its transactions, so each set is tried once.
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
  std::vector<Read> reads{};            // each key at most once
  std::vector<std::uint32_t> writes{};  // each key at most once
};

struct SerialOrder {
  enum class Result : std::uint8_t { kFound, kNone, kOutOfBudget };
  Result result = Result::kFound;
  // For kNone: the length of the longest order, and the first transactions that
  // it lacks.
  std::size_t longest = 0;
  std::vector<std::uint32_t> left{};
};

// `level` is kSerializable, kStrongSession or kStrict. Looks at a transaction
// at most `budget` times. REQUIRES: all keys are below `keys`.
SerialOrder FindSerialOrder(const std::vector<RegisterTxn>& txns,
                            std::size_t keys, TxnLevel level,
                            std::uint64_t budget);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_SERIAL_ORDER_H_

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
  struct Read {
    std::uint32_t key = 0;
    std::uint32_t writer = kNoTxn;  // another transaction; none: initial value
    // True if this stands for an append that follows this version, not for a
    // read.
    bool implied_by_append = false;
  };
  TxnTimes times{};
  std::vector<Read> reads{};
  std::vector<std::uint32_t> writes{};  // each key at most once
  // They come before it in every order.
  std::vector<std::uint32_t> predecessors{};
};

// What is known before the search (forced_order.h).
struct OrderHints {
  // For each node, those that come before it in every order. The nodes are the
  // transactions; under snapshot isolation, the start (2 * i) and the commit
  // (2 * i + 1) of each.
  std::vector<std::vector<std::uint32_t>> predecessors{};
  std::vector<std::uint32_t> preferred_positions{};  // the order to try first
};

struct SerialOrder {
  enum class Result : std::uint8_t { kFound, kNone, kOutOfBudget };
  Result result = Result::kFound;
  // For kNone: the transactions of the last dead end, sorted.
  std::vector<std::uint32_t> dead_end_txns{};
};

// For both functions, the isolation of `level` is kSnapshot or stronger. At
// kSnapshot, a transaction may read at an earlier moment than it writes.
// REQUIRES: all keys are below `keys`, and the transactions of each process are
// in the order of their calls.

// True if a valid order exists in which the writes roughly follow real time.
// Most databases commit them in that order, even if their reads are stale, and
// such an order is easy to find. Runs up to three searches of `budget` steps.
bool HasOrderNearRealTime(const std::vector<RegisterTxn>& txns,
                          std::size_t keys, TxnLevel level,
                          std::uint64_t budget);

// Searches all orders, in at most `budget` steps.
SerialOrder FindSerialOrder(const std::vector<RegisterTxn>& txns,
                            std::size_t keys, TxnLevel level,
                            const OrderHints& hints, std::uint64_t budget);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_SERIAL_ORDER_H_

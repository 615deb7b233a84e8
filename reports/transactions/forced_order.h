// Derives the order of writes that a level forces, so that the search for an
// order (serial_order.h) has few choices left, or is not needed at all.
//
// Of two writes of a key, one is the older, and all its readers come before the
// other. If one of the two choices would close a cycle, the other is forced.
// Its edges may force more choices, so this is repeated. The method is that of
// Cobra (Tan et al., OSDI 2020, section 3.3), and for snapshot isolation that
// of PolySI (Huang et al., VLDB 2023, section 4.3).
//
// Under snapshot isolation a transaction is two nodes, its start and its
// commit. An rw edge leads from a start to a commit, and every other edge from
// a commit to a start. So these nodes have a cycle exactly if the transactions
// have one without two rw edges in a row.
//
// Memory is bounded. In a large history, only writes that are near each other
// in a topological order are compared. Then less is derived, but nothing wrong.
#ifndef WR_REPORTS_TRANSACTIONS_FORCED_ORDER_H_
#define WR_REPORTS_TRANSACTIONS_FORCED_ORDER_H_

#include <cstdint>
#include <vector>

#include "reports/transactions/dependency_graph.h"
#include "reports/transactions/serial_order.h"

namespace wringer::reports {

// The edges of a DependencyGraph that a level has, in a topological order.
class TopologicalOrder {
 public:
  // Below snapshot isolation, leaves out the rw edges. Among nodes that may
  // come next, takes the one whose transaction returned first.
  TopologicalOrder(const DependencyGraph& graph, TxnLevel level);

  // The nodes of a transaction; they differ only under snapshot isolation.
  std::uint32_t StartNode(std::uint32_t txn) const {
    return txn << txn_split_shift_;
  }
  std::uint32_t CommitNode(std::uint32_t txn) const {
    return StartNode(txn) + txn_split_shift_;
  }

  bool cyclic() const { return nodes_.size() < position_.size(); }
  // The next three REQUIRE: !cyclic().
  const std::vector<std::uint32_t>& nodes() const { return nodes_; }
  std::uint32_t PositionOf(std::uint32_t node) const { return position_[node]; }
  absl::Span<const std::uint32_t> Successors(std::uint32_t node) const {
    return {successors_.data() + successor_offsets_[node],
            successor_offsets_[node + 1] - successor_offsets_[node]};
  }

 private:
  std::uint32_t txn_split_shift_;
  // By node: index in `successors_`.
  std::vector<std::uint32_t> successor_offsets_;
  std::vector<std::uint32_t> successors_;
  std::vector<std::uint32_t> nodes_;
  std::vector<std::uint32_t> position_;
};

struct ForcedOrder {
  bool cyclic = false;      // true: the level is violated
  std::uint32_t round = 0;  // if cyclic: of the reasons that closed the cycle
  OrderHints hints{};       // otherwise
};

// Adds the forced edges to `*graph`, which has the known edges of `txns`. Ends
// after the round in which it has made `budget` steps. REQUIRES: the isolation
// of `level` is kSnapshot or stronger.
ForcedOrder DeriveForcedOrder(const std::vector<RegisterTxn>& txns,
                              std::size_t keys, TxnLevel level,
                              std::uint64_t budget, DependencyGraph* graph);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_FORCED_ORDER_H_

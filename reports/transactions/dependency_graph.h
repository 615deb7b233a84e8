// A graph of which transaction must come before which, and why. A cycle shows
// that no valid order exists (levels.h).
//
// The real-time order would need n^2 edges. Instead, each return of a
// transaction gets an extra "time node". The time nodes are linked in order,
// and each transaction gets an edge from the last time node before its call.
// This needs only 3 * n edges. A cycle may pass through time nodes, but they
// are not part of the result.
#ifndef WR_REPORTS_TRANSACTIONS_DEPENDENCY_GRAPH_H_
#define WR_REPORTS_TRANSACTIONS_DEPENDENCY_GRAPH_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

inline constexpr std::uint32_t kNoTxn = ~std::uint32_t{0};

// Packs two numbers into one key of a hash table.
inline std::uint64_t PackPair(std::uint32_t first, std::uint32_t second) {
  return std::uint64_t{first} << 32 | second;
}

enum class EdgeKind : std::uint8_t {
  kWw = 0,  // `to` wrote a newer version than `from`
  kWr = 1,  // `to` read a version that `from` wrote
  kRw = 2,  // `to` wrote a newer version than the one that `from` read
  kProcess = 3,
  kRealtime = 4,
};

struct TxnTimes {
  std::uint32_t process = 0;
  std::uint64_t call_seq = 0;
  std::uint64_t return_seq = 0;  // kNeverSeq: it never returned
  // True if the process makes one transaction at a time. Its order is then
  // known even if a coarse clock lets its transactions overlap.
  bool sequential = false;
};

// `from` comes before `to`.
struct Dependency {
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  EdgeKind kind = EdgeKind::kWw;
  // Only levels with this order have it.
  TxnOrder required_order = TxnOrder::kNone;
  std::uint32_t key = 0;  // unused for kProcess and kRealtime
  // From AddReason; 0: the history shows it directly.
  std::uint32_t reason_id = 0;

  bool IsSessionOrRealTime() const { return kind >= EdgeKind::kProcess; }
};

// Why one write of a key is older than another, if no read shows that. Either
// `older` comes before `newer`, or it comes before a reader of `newer`'s write.
struct WriteOrder {
  std::uint32_t older = 0;
  std::uint32_t newer = 0;
  std::uint32_t key = 0;
  std::uint32_t reader = kNoTxn;
  TxnLevel level = TxnLevel::kStrict;  // it holds at this level
  // It rests only on reasons of earlier rounds.
  std::uint32_t inference_round = 1;
};

struct Cycle {
  Anomaly anomaly = Anomaly::kG0;
  std::vector<Dependency> edges{};  // each begins where the one before it ends
  std::uint64_t count = 1;          // see DependencyGraph::CountAnomalies
  bool count_is_complete = false;
};

class DependencyGraph {
 public:
  // Transactions are numbered from 0. Adds the edges of the orders up to
  // `known`.
  explicit DependencyGraph(std::vector<TxnTimes> transactions,
                           TxnOrder known = TxnOrder::kRealTime);

  // Ignores an edge from a transaction to itself.
  void Add(const Dependency& edge);
  std::uint32_t AddReason(const WriteOrder& reason);
  const WriteOrder& reason(std::uint32_t number) const {
    return reasons_[number];
  }

  // Returns the shortest cycle found for each kind of anomaly. A kind has
  // variants, such as G0, G0-process and G0-realtime (levels.h). Only the first
  // variant that the graph has is returned, because it violates the most
  // isolation levels. Each search visits at most `max_steps` edges, but enough
  // to find G0 and G1c. Sets `*all_tried` to false if a search reached this
  // limit without finding a cycle.
  std::vector<Cycle> FindCycles(std::uint64_t max_steps, bool* all_tried);

  // Counts the cases of the kinds in `*cycles` that `level` forbids, and keeps
  // the shortest example. With `add_kinds`, adds the other forbidden kinds that
  // it meets. One wrong read can be part of thousands of cycles. So the count
  // takes short cycles first, blames one transaction of each, and goes on
  // without the edges of that transaction.
  void CountAnomalies(TxnLevel level, bool add_kinds,
                      std::vector<Cycle>* cycles);

  // Returns a short cycle that `level` forbids, through an edge with a reason
  // of `round`; with 0, through any edge.
  std::optional<Cycle> FindCycle(TxnLevel level, std::uint32_t round);
  // Returns the shortest cycle that `level` forbids and that begins with
  // `edge`, which need not be in the graph. At read atomic and causal, the
  // other edges say what was seen, so none is kWw. Empty if there is none.
  std::vector<Dependency> CycleThrough(const Dependency& edge, TxnLevel level);
  // The path from the older writer to the newer one, or to its reader.
  std::vector<Dependency> PathOf(const WriteOrder& reason);

  std::size_t txn_count() const { return txns_.size(); }
  std::size_t node_count() const { return node_count_; }  // with the time nodes
  const TxnTimes& times(std::uint32_t txn) const { return txns_[txn]; }
  const std::vector<Dependency>& edges() const { return edges_; }

 private:
  // What a cycle must look like.
  struct CyclePattern {
    // Its first edge; any dependency if unset.
    std::optional<EdgeKind> first_edge{};
    bool allows_ww = true;  // it may have other edges of these kinds
    bool allows_wr = true;
    enum class Rw : std::uint8_t { kNone, kNonAdjacent, kAny } rw = Rw::kNone;
    TxnOrder order = TxnOrder::kNone;
    // The first edge is of this round or later.
    std::uint32_t first_edge_min_round = 0;
    // The others are of rounds below this one.
    std::uint32_t round_limit = kNoTxn;
  };

  static CyclePattern PatternOfLevel(TxnLevel level);
  static std::vector<CyclePattern> AnomalyPatterns();
  static Cycle Classify(std::vector<Dependency> edges);

  void AddSessionEdges();
  void AddRealTimeEdges();
  // Sorts the edges, and resets the components and the excluded nodes.
  void PrepareSearch();
  absl::Span<const Dependency> OutgoingEdges(std::uint32_t node) const {
    return {edges_.data() + edge_offsets_[node],
            edge_offsets_[node + 1] - edge_offsets_[node]};
  }
  bool Allows(const CyclePattern& shape, const Dependency& edge) const;
  // True if `edge` can be the first edge of a cycle.
  bool CanBeginCycle(const CyclePattern& shape, const Dependency& edge) const;
  bool InComponent(const Dependency& edge) const {
    return component_[edge.from] != 0 &&
           component_[edge.from] == component_[edge.to];
  }
  // Numbers the strongly connected components, using only the edges that
  // `shape` allows. Single-node components get 0. Returns false if all
  // components are single nodes.
  bool FindComponents(const CyclePattern& shape);
  // The same for all edges up to `order`. Later calls of FindComponents look
  // only at the nodes that are in a component now.
  bool FindCyclicNodes(TxnOrder order);
  // The edge that makes a cycle of two with `edge`, if there is one.
  std::optional<Dependency> FindClosingEdge(const CyclePattern& shape,
                                            const Dependency& edge);
  // The shortest cycle of `shape` that begins with `start`; empty unless it has
  // fewer than `below` edges.
  std::vector<Dependency> FindShortestCycle(const CyclePattern& shape,
                                            const Dependency& start,
                                            std::size_t below);
  std::vector<Dependency> ReconstructCycle(const Dependency& start,
                                           const Dependency& closing,
                                           std::uint64_t last) const;
  std::vector<Dependency> CycleOfPatternThrough(const CyclePattern& shape,
                                                const Dependency& edge);
  std::vector<Dependency> FindPattern(const CyclePattern& shape);
  void RecordCycle(std::vector<Dependency> edges, TxnLevel level,
                   bool add_kinds, std::vector<Cycle>* cycles);
  bool IsTimeNode(std::uint32_t node) const { return node >= txns_.size(); }

  std::vector<TxnTimes> txns_;
  TxnOrder known_order_;
  std::size_t node_count_ = 0;
  std::vector<Dependency> edges_;            // by `from` after PrepareSearch
  std::vector<std::uint32_t> edge_offsets_;  // index of each node's first edge
  std::vector<WriteOrder> reasons_;          // number 0 has round 0
  std::vector<std::uint32_t> component_;
  std::vector<bool> excluded_;  // blamed nodes, and those outside all cycles
  std::uint64_t steps_left_ = 0;
  // The next three vectors are indexed by search state. The state is node * 2,
  // plus 1 if the node was reached over an rw edge.
  std::vector<std::uint32_t>
      visited_in_search_;  // the last search that reached the state
  std::vector<std::uint32_t> parent_edge_;
  std::vector<std::uint64_t> parent_state_;
  std::uint32_t search_id_ = 0;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_DEPENDENCY_GRAPH_H_

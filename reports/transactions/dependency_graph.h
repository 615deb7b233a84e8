// A graph of which transaction must come before which, and why. A cycle shows
// that no valid order exists (levels.h).
//
// The real-time order would need n^2 edges. Instead, each return of a
// transaction gets an extra "time node". The time nodes are linked in order,
// and each transaction gets an edge from the last time node before its call.
// This needs only 3 * n edges. A cycle may pass through time nodes.
#ifndef WR_REPORTS_TRANSACTIONS_DEPENDENCY_GRAPH_H_
#define WR_REPORTS_TRANSACTIONS_DEPENDENCY_GRAPH_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "reports/transactions/levels.h"

namespace wringer::reports {

enum class EdgeKind : std::uint8_t {
  kWw = 0,  // `to` overwrote a version that `from` wrote
  kWr = 1,  // `to` read a version that `from` wrote
  kRw = 2,  // `to` overwrote a version that `from` read
  kProcess = 3,
  kRealtime = 4,
};

struct TxnTimes {
  std::uint32_t process = 0;
  std::uint64_t call = 0;
  std::uint64_t ret = 0;  // UINT64_MAX: it never returned
};

struct CycleStep {
  std::uint32_t txn = 0;
  EdgeKind kind = EdgeKind::kWw;  // to the transaction of the next step
  std::uint32_t key = 0;          // unused for kProcess and kRealtime
  bool by_time = false;           // see DependencyGraph::Add
};

struct Cycle {
  Anomaly anomaly = Anomaly::kG0;
  std::vector<CycleStep> steps{};  // each transaction once
};

class DependencyGraph {
 public:
  // Transactions are numbered from 0.
  explicit DependencyGraph(std::vector<TxnTimes> transactions);

  // `from` comes before `to`. Edges from a transaction to itself are ignored.
  // `by_time` is true if the order of the two versions is known only from real
  // time.
  void Add(std::uint32_t from, std::uint32_t to, EdgeKind kind,
           std::uint32_t key, bool by_time = false);

  // Returns the shortest cycle found for each kind of anomaly. A kind has
  // variants, such as G0, G0-process and G0-realtime (levels.h). Only the first
  // variant that the graph has is returned, because it violates the most
  // isolation levels. Call only once. Each search visits at most `most_steps`
  // edges. Sets `*all_tried` to false if a search reached this limit without
  // finding a cycle.
  std::vector<Cycle> FindCycles(std::uint64_t most_steps, bool* all_tried);

  std::size_t edges() const { return edges_.size(); }

 private:
  struct Edge {
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::uint32_t key = 0;
    EdgeKind kind = EdgeKind::kWw;
    bool by_time = false;
  };
  // What a cycle must look like.
  struct Shape {
    EdgeKind must = EdgeKind::kWw;  // it has an edge of this kind
    bool wr = false;                // it may have wr edges
    enum class Rw : std::uint8_t { kNone, kApart, kAny } rw = Rw::kNone;
    bool process = false;
    bool realtime = false;
  };

  void AddTimes();
  void Sort();
  // Whether a cycle may also have kProcess edges, or kProcess and kRealtime
  // edges.
  enum class Variant : std::uint8_t { kPlain, kProcess, kRealtime };

  // Numbers the strongly connected components, using only the edges that
  // `shape` allows. Single-node components get 0. Returns false if all
  // components are single nodes.
  bool FindComponents(const Shape& shape);
  static Anomaly Classify(const Cycle& cycle, Variant variant);
  static bool Allows(const Shape& shape, const Edge& edge);
  // True if `edge` can be the required edge (Shape::must) of the cycle.
  static bool Begins(const Shape& shape, const Edge& edge);
  // Finds the shortest cycle of `shape` through edge `first`, if it has fewer
  // than `below` steps.
  bool FindThrough(const Shape& shape, std::uint32_t first, std::size_t below,
                   std::vector<CycleStep>* steps);
  bool FindShape(const Shape& shape, Cycle* cycle);
  void Collect(std::uint32_t closing, std::uint64_t last,
               std::vector<CycleStep>* steps) const;
  bool IsTime(std::uint32_t node) const { return node >= txns_.size(); }

  const std::vector<TxnTimes> txns_;
  std::size_t nodes_ = 0;
  std::vector<Edge> edges_;           // by `from` once sorted
  std::vector<std::uint32_t> first_;  // index of each node's first edge
  std::vector<std::uint32_t> component_;
  std::uint64_t steps_left_ = 0;
  // The next three vectors are indexed by search state. The state is node * 2,
  // plus 1 if the node was reached over an rw edge.
  std::vector<std::uint32_t> seen_;  // the last search that reached the state
  std::vector<std::uint32_t> came_by_;
  std::vector<std::uint64_t> came_from_;
  std::uint32_t search_ = 0;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_DEPENDENCY_GRAPH_H_

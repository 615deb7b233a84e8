#include "reports/transactions/dependency_graph.h"

#include <algorithm>
#include <deque>
#include <limits>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"

namespace wringer::reports {
namespace {

constexpr std::uint64_t kNeverReturned =
    std::numeric_limits<std::uint64_t>::max();
// After a cycle is found, up to this many edges are tried for a shorter one.
constexpr std::size_t kTriedForShorter = 256;

}  // namespace

DependencyGraph::DependencyGraph(std::vector<TxnTimes> transactions)
    : txns_(std::move(transactions)), nodes_(txns_.size()) {}

void DependencyGraph::Add(std::uint32_t from, std::uint32_t to, EdgeKind kind,
                          std::uint32_t key, bool by_time) {
  if (from != to) edges_.push_back({from, to, key, kind, by_time});
}

void DependencyGraph::AddTimes() {
  const std::size_t count = txns_.size();
  std::vector<std::uint32_t> order(count);
  for (std::uint32_t i = 0; i < count; ++i) order[i] = i;
  const auto by_return = [this](std::uint32_t a, std::uint32_t b) {
    return std::pair(txns_[a].ret, a) < std::pair(txns_[b].ret, b);
  };
  absl::c_sort(order, by_return);
  std::vector<std::uint64_t> returns;
  for (const std::uint32_t txn : order) {
    if (txns_[txn].ret == kNeverReturned) break;
    const auto moment = static_cast<std::uint32_t>(count + returns.size());
    returns.push_back(txns_[txn].ret);
    edges_.push_back({txn, moment, 0, EdgeKind::kRealtime});
    if (returns.size() > 1) {
      edges_.push_back({moment - 1, moment, 0, EdgeKind::kRealtime});
    }
  }
  nodes_ = count + returns.size();
  for (std::uint32_t txn = 0; txn < count; ++txn) {
    const auto before =
        absl::c_lower_bound(returns, txns_[txn].call) - returns.begin();
    if (before == 0) continue;
    const auto moment = static_cast<std::uint32_t>(
        count + static_cast<std::size_t>(before) - 1);
    edges_.push_back({moment, txn, 0, EdgeKind::kRealtime});
  }
  // Add an edge from each transaction to the next one of the same client.
  absl::c_sort(order, [this](std::uint32_t a, std::uint32_t b) {
    return std::tuple(txns_[a].process, txns_[a].call, a) <
           std::tuple(txns_[b].process, txns_[b].call, b);
  });
  // No edge leaves a transaction that never returned, because it may take
  // effect at any later time.
  for (std::size_t last = 0, i = 1; i < count; ++i) {
    const TxnTimes& before = txns_[order[last]];
    const TxnTimes& after = txns_[order[i]];
    if (before.process == after.process && before.ret <= after.call) {
      edges_.push_back({order[last], order[i], 0, EdgeKind::kProcess});
    }
    if (after.ret != kNeverReturned) last = i;
  }
}

void DependencyGraph::Sort() {
  first_.assign(nodes_ + 1, 0);
  for (const Edge& edge : edges_) ++first_[edge.from + 1];
  for (std::size_t i = 1; i <= nodes_; ++i) first_[i] += first_[i - 1];
  std::vector<Edge> sorted(edges_.size());
  std::vector<std::uint32_t> next(first_.begin(), first_.end() - 1);
  for (const Edge& edge : edges_) sorted[next[edge.from]++] = edge;
  edges_ = std::move(sorted);
}

// Tarjan's algorithm ("Depth-first search and linear graph algorithms", 1972),
// without recursion.
bool DependencyGraph::FindComponents(const Shape& shape) {
  constexpr std::uint32_t kNew = 0;
  component_.assign(nodes_, 0);
  std::vector<std::uint32_t> number(nodes_, kNew);
  std::vector<std::uint32_t> low(nodes_, 0);
  std::vector<bool> open(nodes_, false);
  std::vector<std::uint32_t> stack;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> path;  // node, next edge
  std::uint32_t last = 0;
  std::uint32_t components = 0;
  const auto enter = [&](std::uint32_t node) {
    number[node] = low[node] = ++last;
    stack.push_back(node);
    open[node] = true;
    path.emplace_back(node, first_[node]);
  };
  const auto leave = [&](std::uint32_t node) {
    if (low[node] != number[node]) return;
    const bool alone = stack.back() == node;
    if (!alone) ++components;
    while (open[node]) {
      const std::uint32_t member = stack.back();
      stack.pop_back();
      open[member] = false;
      component_[member] = alone ? 0 : components;
    }
  };
  for (std::uint32_t root = 0; root < nodes_; ++root) {
    if (number[root] != kNew) continue;
    enter(root);
    while (!path.empty()) {
      const std::uint32_t node = path.back().first;
      if (path.back().second == first_[node + 1]) {
        path.pop_back();
        leave(node);
        if (!path.empty()) {
          std::uint32_t& above = low[path.back().first];
          above = std::min(above, low[node]);
        }
        continue;
      }
      const Edge& edge = edges_[path.back().second++];
      if (!Begins(shape, edge) && !Allows(shape, edge)) continue;
      const std::uint32_t to = edge.to;
      if (number[to] == kNew) {
        enter(to);
      } else if (open[to]) {
        low[node] = std::min(low[node], number[to]);
      }
    }
  }
  return components > 0;
}

bool DependencyGraph::Begins(const Shape& shape, const Edge& edge) {
  return edge.kind == shape.must && (shape.realtime || !edge.by_time);
}

bool DependencyGraph::Allows(const Shape& shape, const Edge& edge) {
  if (edge.by_time && !shape.realtime) return false;
  switch (edge.kind) {
    case EdgeKind::kWw:
      return true;
    case EdgeKind::kWr:
      return shape.wr;
    case EdgeKind::kRw:
      return shape.rw != Shape::Rw::kNone;
    case EdgeKind::kProcess:
      return shape.process;
    case EdgeKind::kRealtime:
      return shape.realtime;
  }
  return false;
}

// Breadth-first search from the end of the first edge back to its beginning.
// Edges to time nodes have length 0, so the cycle has the fewest transactions.
bool DependencyGraph::FindThrough(const Shape& shape, std::uint32_t first,
                                  std::size_t below,
                                  std::vector<CycleStep>* steps) {
  const Edge& start = edges_[first];
  const bool apart = shape.rw == Shape::Rw::kApart;
  ++search_;
  std::deque<std::pair<std::uint64_t, std::size_t>> queue;  // state, length
  const std::uint64_t begin =
      std::uint64_t{start.to} * 2 + (start.kind == EdgeKind::kRw ? 1 : 0);
  seen_[begin] = search_;
  came_by_[begin] = first;
  came_from_[begin] = begin;
  queue.emplace_back(begin, 1);
  while (!queue.empty()) {
    const auto [state, length] = queue.front();
    queue.pop_front();
    const auto node = static_cast<std::uint32_t>(state / 2);
    if (length + 1 >= below) return false;
    for (std::uint32_t i = first_[node]; i < first_[node + 1]; ++i) {
      const Edge& edge = edges_[i];
      if (steps_left_ == 0) return false;
      --steps_left_;
      const bool is_rw = edge.kind == EdgeKind::kRw;
      if (!Allows(shape, edge) ||
          component_[edge.to] != component_[start.from] ||
          (apart && is_rw && state % 2 == 1)) {
        continue;
      }
      if (edge.to == start.from) {
        // In the cycle, this last edge is adjacent to the first edge.
        if (apart && is_rw && start.kind == EdgeKind::kRw) continue;
        Collect(i, state, steps);
        return true;
      }
      const std::uint64_t next = std::uint64_t{edge.to} * 2 + (is_rw ? 1 : 0);
      if (seen_[next] == search_) continue;
      seen_[next] = search_;
      came_by_[next] = i;
      came_from_[next] = state;
      if (IsTime(edge.to)) {
        queue.emplace_front(next, length);
      } else {
        queue.emplace_back(next, length + 1);
      }
    }
  }
  return false;
}

// Builds `steps` by following the search backwards from the state `last`. The
// edge `closing` leads from `last` back to the start of the cycle.
void DependencyGraph::Collect(std::uint32_t closing, std::uint64_t last,
                              std::vector<CycleStep>* steps) const {
  std::vector<std::uint32_t> edges = {closing};
  std::uint64_t state = last;
  while (came_from_[state] != state) {
    edges.push_back(came_by_[state]);
    state = came_from_[state];
  }
  edges.push_back(came_by_[state]);
  absl::c_reverse(edges);
  for (const std::uint32_t i : edges) {
    const Edge& edge = edges_[i];
    if (IsTime(edge.from)) continue;  // a time node is not a step
    steps->push_back({.txn = edge.from,
                      .kind = edge.kind,
                      .key = edge.key,
                      .by_time = edge.by_time});
  }
}

bool DependencyGraph::FindShape(const Shape& shape, Cycle* cycle) {
  std::size_t tried = 0;
  std::size_t below = std::numeric_limits<std::size_t>::max();
  for (std::uint32_t i = 0; i < edges_.size(); ++i) {
    const Edge& edge = edges_[i];
    const std::uint32_t component = component_[edge.from];
    if (!Begins(shape, edge) || component == 0 ||
        component_[edge.to] != component) {
      continue;
    }
    if (steps_left_ == 0) break;
    std::vector<CycleStep> steps;
    if (FindThrough(shape, i, below, &steps)) {
      below = steps.size();
      cycle->steps = std::move(steps);
    }
    const bool found = !cycle->steps.empty();
    if (found && (below <= 2 || ++tried == kTriedForShorter)) break;
  }
  return !cycle->steps.empty();
}

// The anomaly that the cycle shows, by its wr and rw edges and its variant.
Anomaly DependencyGraph::Classify(const Cycle& cycle, Variant variant) {
  const std::vector<CycleStep>& steps = cycle.steps;
  std::size_t rw = 0;
  bool adjacent = false;
  bool wr = false;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const bool is_rw = steps[i].kind == EdgeKind::kRw;
    rw += is_rw;
    wr |= steps[i].kind == EdgeKind::kWr;
    adjacent |= is_rw && steps[(i + 1) % steps.size()].kind == EdgeKind::kRw;
  }
  const bool one_key = absl::c_all_of(
      steps, [&](const auto& s) { return s.key == steps.front().key; });
  const std::size_t kind = rw > 1    ? (adjacent ? 4 : 3)
                           : rw == 1 ? 2
                           : wr      ? 1
                                     : 0;
  constexpr Anomaly kAnomalies[][3] = {
      {Anomaly::kG0, Anomaly::kG0Process, Anomaly::kG0Realtime},
      {Anomaly::kG1c, Anomaly::kG1cProcess, Anomaly::kG1cRealtime},
      {Anomaly::kGSingle, Anomaly::kGSingleProcess, Anomaly::kGSingleRealtime},
      {Anomaly::kGNonadjacent, Anomaly::kGNonadjacentProcess,
       Anomaly::kGNonadjacentRealtime},
      {Anomaly::kG2, Anomaly::kG2Process, Anomaly::kG2Realtime}};
  // A lost update: one transaction read a key, the other replaced that version,
  // and the first then wrote the key too.
  const bool lost = rw > 0 && steps.size() == 2 && !wr && one_key &&
                    variant == Variant::kPlain;
  return lost ? Anomaly::kLostUpdate : kAnomalies[kind][std::size_t(variant)];
}

std::vector<Cycle> DependencyGraph::FindCycles(std::uint64_t most_steps,
                                               bool* all_tried) {
  AddTimes();
  Sort();
  *all_tried = true;
  std::vector<Cycle> cycles;
  using Rw = Shape::Rw;
  const Shape all{.must = EdgeKind::kRw,
                  .wr = true,
                  .rw = Rw::kAny,
                  .process = true,
                  .realtime = true};
  if (!FindComponents(all)) return cycles;
  seen_.assign(nodes_ * 2, 0);
  came_by_.assign(nodes_ * 2, 0);
  came_from_.assign(nodes_ * 2, 0);
  const Shape shapes[] = {{.must = EdgeKind::kWw},
                          {.must = EdgeKind::kWr, .wr = true},
                          {.must = EdgeKind::kRw, .wr = true},
                          {.must = EdgeKind::kRw, .wr = true, .rw = Rw::kApart},
                          {.must = EdgeKind::kRw, .wr = true, .rw = Rw::kAny}};
  for (Shape shape : shapes) {
    for (const Variant variant :
         {Variant::kPlain, Variant::kProcess, Variant::kRealtime}) {
      shape.process = variant != Variant::kPlain;
      shape.realtime = variant == Variant::kRealtime;
      if (!FindComponents(shape)) continue;
      steps_left_ = most_steps;
      Cycle cycle;
      const bool found = FindShape(shape, &cycle);
      *all_tried &= found || steps_left_ > 0;
      if (!found) continue;
      cycle.anomaly = Classify(cycle, variant);
      const bool known = absl::c_any_of(cycles, [&](const Cycle& other) {
        return other.anomaly == cycle.anomaly;
      });
      if (!known) cycles.push_back(std::move(cycle));
      break;
    }
  }
  // Cycles without kProcess or kRealtime edges come first, because they violate
  // more isolation levels. Cycles with a kWw edge that is known only from real
  // time come last. They explain the error as two writes in the wrong order,
  // which is harder to understand than a stale read.
  const auto place = [](const Cycle& cycle) {
    const bool writes = absl::c_any_of(cycle.steps, [](const CycleStep& step) {
      return step.by_time && step.kind == EdgeKind::kWw;
    });
    return std::pair(writes, cycle.anomaly);
  };
  absl::c_sort(cycles, [&](const Cycle& a, const Cycle& b) {
    return place(a) < place(b);
  });
  return cycles;
}

}  // namespace wringer::reports

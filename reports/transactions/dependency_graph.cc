#include "reports/transactions/dependency_graph.h"

#include <algorithm>
#include <deque>
#include <limits>
#include <numeric>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

// After a cycle is found, up to this many edges are tried for a shorter one.
constexpr std::size_t kMaxTriesForShorterCycle = 256;
constexpr std::uint64_t kCountingStepBudget = 500'000;
constexpr std::uint64_t kExplanationStepBudget = 20'000'000;
constexpr std::size_t kAnyLength = std::numeric_limits<std::size_t>::max();

bool InSessionOrder(const TxnTimes& a, const TxnTimes& b) {
  return a.process == b.process && a.return_seq != kNeverSeq &&
         (a.sequential ? a.call_seq < b.call_seq : a.return_seq <= b.call_seq);
}

// Joins neighbours that say no more than one edge would: two of an order, or a
// chain of ever newer versions of one key. The first `kept` edges stay.
std::vector<Dependency> JoinEdges(const std::vector<Dependency>& edges,
                                  std::size_t kept) {
  std::vector<Dependency> joined;
  for (std::size_t i = 0; i < edges.size(); ++i) {
    const Dependency& edge = edges[i];
    const Dependency& next = edges[(i + 1) % edges.size()];
    Dependency* const last = joined.size() > kept ? &joined.back() : nullptr;
    const auto shown = [](const Dependency& one) {
      return one.reason_id == 0 && one.required_order == TxnOrder::kNone;
    };
    const bool joins =
        last != nullptr && last->from != edge.to &&
        (edge.IsSessionOrRealTime()
             ? last->IsSessionOrRealTime()
             : edge.kind == EdgeKind::kWw && edge.key == last->key &&
                   last->kind != EdgeKind::kWr && shown(edge) && shown(*last));
    // If the versions form a circle, the chain may end at the one that was
    // read.
    const bool circles = joins && !edge.IsSessionOrRealTime() &&
                         next.kind == EdgeKind::kWr && next.key == edge.key &&
                         next.to == last->from;
    if (!joins || circles) {
      joined.push_back(edge);
      continue;
    }
    last->to = edge.to;
    last->kind = std::max(last->kind, edge.kind);
    last->required_order = std::max(last->required_order, edge.required_order);
  }
  return joined;
}

}  // namespace

DependencyGraph::DependencyGraph(std::vector<TxnTimes> transactions,
                                 TxnOrder known)
    : txns_(std::move(transactions)),
      known_order_(known),
      node_count_(txns_.size()),
      reasons_{{.inference_round = 0}} {
  if (known >= TxnOrder::kSession) AddSessionEdges();
  if (known == TxnOrder::kRealTime) AddRealTimeEdges();
}

void DependencyGraph::Add(const Dependency& edge) {
  if (edge.from != edge.to) edges_.push_back(edge);
}

std::uint32_t DependencyGraph::AddReason(const WriteOrder& reason) {
  reasons_.push_back(reason);
  return static_cast<std::uint32_t>(reasons_.size() - 1);
}

// No edge leaves a transaction that never returned, because it may take effect
// at any later time.
void DependencyGraph::AddSessionEdges() {
  std::vector<std::uint32_t> order(txns_.size());
  std::iota(order.begin(), order.end(), 0);
  SortBy(order, [this](std::uint32_t i) {
    return std::tuple(txns_[i].process, txns_[i].call_seq, i);
  });
  for (std::size_t last = 0, i = 1; i < order.size(); ++i) {
    const TxnTimes& after = txns_[order[i]];
    if (InSessionOrder(txns_[order[last]], after)) {
      Add({order[last], order[i], EdgeKind::kProcess, TxnOrder::kSession});
    }
    if (after.return_seq != kNeverSeq) last = i;
  }
}

void DependencyGraph::AddRealTimeEdges() {
  const auto count = static_cast<std::uint32_t>(txns_.size());
  const auto add = [this](std::uint32_t from, std::uint32_t to) {
    Add({from, to, EdgeKind::kRealtime, TxnOrder::kRealTime});
  };
  std::vector<std::uint32_t> order(count);
  std::iota(order.begin(), order.end(), 0);
  SortBy(order,
         [this](std::uint32_t i) { return std::pair(txns_[i].return_seq, i); });
  std::vector<std::uint64_t> returns;
  for (const std::uint32_t txn : order) {
    if (txns_[txn].return_seq == kNeverSeq) break;
    const auto moment = static_cast<std::uint32_t>(node_count_++);
    returns.push_back(txns_[txn].return_seq);
    add(txn, moment);
    if (returns.size() > 1) add(moment - 1, moment);
  }
  for (std::uint32_t txn = 0; txn < count; ++txn) {
    const auto before = static_cast<std::uint32_t>(
        absl::c_lower_bound(returns, txns_[txn].call_seq) - returns.begin());
    if (before > 0) add(count + before - 1, txn);
  }
}

void DependencyGraph::PrepareSearch() {
  excluded_.assign(node_count_, false);
  component_.assign(node_count_, 1);
  if (!edge_offsets_.empty() && edge_offsets_.back() == edges_.size()) return;
  edge_offsets_.assign(node_count_ + 1, 0);
  for (const Dependency& edge : edges_) ++edge_offsets_[edge.from + 1];
  for (std::size_t i = 1; i <= node_count_; ++i)
    edge_offsets_[i] += edge_offsets_[i - 1];
  std::vector<Dependency> sorted(edges_.size());
  std::vector<std::uint32_t> next(edge_offsets_.begin(),
                                  edge_offsets_.end() - 1);
  // Of two cycles of equal length, the search then takes the one of data.
  for (const bool order : {false, true}) {
    for (const Dependency& edge : edges_) {
      if (edge.IsSessionOrRealTime() == order) sorted[next[edge.from]++] = edge;
    }
  }
  edges_ = std::move(sorted);
}

// Tarjan's algorithm ("Depth-first search and linear graph algorithms", 1972),
// without recursion.
bool DependencyGraph::FindComponents(const CyclePattern& shape) {
  constexpr std::uint32_t kNew = 0;
  component_.assign(node_count_, 0);
  std::vector<std::uint32_t> number(node_count_, kNew);
  std::vector<std::uint32_t> low(node_count_, 0);
  std::vector<bool> open(node_count_, false);
  std::vector<std::uint32_t> stack;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> path;  // node, next edge
  std::uint32_t last = 0;
  std::uint32_t components = 0;
  const auto enter = [&](std::uint32_t node) {
    number[node] = low[node] = ++last;
    stack.push_back(node);
    open[node] = true;
    path.emplace_back(node, edge_offsets_[node]);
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
  for (std::uint32_t root = 0; root < node_count_; ++root) {
    if (number[root] != kNew || excluded_[root]) continue;
    enter(root);
    while (!path.empty()) {
      const std::uint32_t node = path.back().first;
      if (path.back().second == edge_offsets_[node + 1]) {
        path.pop_back();
        leave(node);
        if (!path.empty()) {
          std::uint32_t& above = low[path.back().first];
          above = std::min(above, low[node]);
        }
        continue;
      }
      const Dependency& edge = edges_[path.back().second++];
      if (!Allows(shape, edge) && !CanBeginCycle(shape, edge)) continue;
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

bool DependencyGraph::FindCyclicNodes(TxnOrder order) {
  if (!FindComponents({.rw = CyclePattern::Rw::kAny, .order = order}))
    return false;
  for (std::size_t i = 0; i < node_count_; ++i)
    excluded_[i] = component_[i] == 0;
  return true;
}

bool DependencyGraph::CanBeginCycle(const CyclePattern& shape,
                                    const Dependency& edge) const {
  const bool fits = shape.first_edge
                        ? edge.kind == *shape.first_edge
                        : !edge.IsSessionOrRealTime() && Allows(shape, edge);
  return fits && edge.required_order <= shape.order && !excluded_[edge.from] &&
         !excluded_[edge.to] &&
         reasons_[edge.reason_id].inference_round >= shape.first_edge_min_round;
}

bool DependencyGraph::Allows(const CyclePattern& shape,
                             const Dependency& edge) const {
  const bool fits = edge.kind == EdgeKind::kWw   ? shape.allows_ww
                    : edge.kind == EdgeKind::kWr ? shape.allows_wr
                    : edge.kind == EdgeKind::kRw
                        ? shape.rw != CyclePattern::Rw::kNone
                        : true;
  return fits && edge.required_order <= shape.order && !excluded_[edge.to] &&
         reasons_[edge.reason_id].inference_round < shape.round_limit;
}

DependencyGraph::CyclePattern DependencyGraph::PatternOfLevel(TxnLevel level) {
  const TxnIsolation isolation = IsolationOf(level);
  return {.allows_wr = isolation > TxnIsolation::kReadUncommitted,
          .rw = isolation < TxnIsolation::kSnapshot ? CyclePattern::Rw::kNone
                : isolation == TxnIsolation::kSnapshot
                    ? CyclePattern::Rw::kNonAdjacent
                    : CyclePattern::Rw::kAny,
          .order = OrderOf(level)};
}

// Of G0, G1c, G-single, G-nonadjacent and G2.
std::vector<DependencyGraph::CyclePattern> DependencyGraph::AnomalyPatterns() {
  return {{.first_edge = EdgeKind::kWw, .allows_wr = false},
          {.first_edge = EdgeKind::kWr},
          {.first_edge = EdgeKind::kRw},
          {.first_edge = EdgeKind::kRw, .rw = CyclePattern::Rw::kNonAdjacent},
          {.first_edge = EdgeKind::kRw, .rw = CyclePattern::Rw::kAny}};
}

// An order is the simplest reason, and a second rw edge the weakest.
std::optional<Dependency> DependencyGraph::FindClosingEdge(
    const CyclePattern& shape, const Dependency& edge) {
  const TxnTimes& first = txns_[edge.to];
  const TxnTimes& second = txns_[edge.from];
  const TxnOrder order = std::min(shape.order, known_order_);
  if (order >= TxnOrder::kSession && InSessionOrder(first, second)) {
    return Dependency{edge.to, edge.from, EdgeKind::kProcess,
                      TxnOrder::kSession};
  }
  if (order == TxnOrder::kRealTime && first.return_seq < second.call_seq) {
    return Dependency{edge.to, edge.from, EdgeKind::kRealtime, order};
  }
  std::optional<Dependency> closing;
  for (const Dependency& back : OutgoingEdges(edge.to)) {
    if (steps_left_ == 0) break;
    --steps_left_;
    if (back.to != edge.from || !Allows(shape, back)) continue;
    if (back.kind != EdgeKind::kRw) return back;
    if (shape.rw == CyclePattern::Rw::kAny || edge.kind != EdgeKind::kRw) {
      closing = back;
    }
  }
  return closing;
}

// Breadth-first search from the end of the first edge back to its beginning.
// Edges to time nodes have length 0, so the cycle has the fewest transactions.
std::vector<Dependency> DependencyGraph::FindShortestCycle(
    const CyclePattern& shape, const Dependency& start, std::size_t below) {
  const bool apart = shape.rw == CyclePattern::Rw::kNonAdjacent;
  visited_in_search_.resize(node_count_ * 2);
  parent_edge_.resize(node_count_ * 2);
  parent_state_.resize(node_count_ * 2);
  ++search_id_;
  std::deque<std::pair<std::uint64_t, std::size_t>> queue;  // state, length
  const std::uint64_t begin =
      std::uint64_t{start.to} * 2 + (start.kind == EdgeKind::kRw ? 1 : 0);
  visited_in_search_[begin] = search_id_;
  parent_state_[begin] = begin;
  queue.emplace_back(begin, 1);
  while (!queue.empty()) {
    const auto [state, length] = queue.front();
    queue.pop_front();
    const auto node = static_cast<std::uint32_t>(state / 2);
    if (length + 1 >= below) return {};
    for (std::uint32_t i = edge_offsets_[node]; i < edge_offsets_[node + 1];
         ++i) {
      const Dependency& edge = edges_[i];
      if (steps_left_ == 0) return {};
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
        return ReconstructCycle(start, edge, state);
      }
      const std::uint64_t next = std::uint64_t{edge.to} * 2 + (is_rw ? 1 : 0);
      if (visited_in_search_[next] == search_id_) continue;
      visited_in_search_[next] = search_id_;
      parent_edge_[next] = i;
      parent_state_[next] = state;
      if (IsTimeNode(edge.to)) {
        queue.emplace_front(next, length);
      } else {
        queue.emplace_back(next, length + 1);
      }
    }
  }
  return {};
}

// Follows the search backwards from the state `last`, from which `closing`
// leads back to the start of the cycle.
std::vector<Dependency> DependencyGraph::ReconstructCycle(
    const Dependency& start, const Dependency& closing,
    std::uint64_t last) const {
  std::vector<Dependency> edges = {closing};
  for (std::uint64_t state = last; parent_state_[state] != state;
       state = parent_state_[state]) {
    const Dependency& edge = edges_[parent_edge_[state]];
    if (IsTimeNode(edge.to)) {
      edges.back().from = edge.from;
    } else {
      edges.push_back(edge);
    }
  }
  edges.push_back(start);
  absl::c_reverse(edges);
  return edges;
}

std::vector<Dependency> DependencyGraph::FindPattern(
    const CyclePattern& shape) {
  std::size_t tried = 0;
  std::vector<Dependency> best;
  for (const Dependency& edge : edges_) {
    if (!InComponent(edge) || !CanBeginCycle(shape, edge)) continue;
    if (steps_left_ == 0) break;
    std::vector<Dependency> found =
        FindShortestCycle(shape, edge, best.empty() ? kAnyLength : best.size());
    if (!found.empty()) best = std::move(found);
    if (!best.empty() &&
        (best.size() <= 2 || ++tried == kMaxTriesForShorterCycle)) {
      break;
    }
  }
  return best;
}

// Names the cycle by its wr and rw edges, and by the order that it needs.
Cycle DependencyGraph::Classify(std::vector<Dependency> edges) {
  std::size_t rw = 0;
  bool adjacent = false;
  bool wr = false;
  TxnOrder order = TxnOrder::kNone;
  for (std::size_t i = 0; i < edges.size(); ++i) {
    const bool is_rw = edges[i].kind == EdgeKind::kRw;
    rw += is_rw;
    wr |= edges[i].kind == EdgeKind::kWr;
    adjacent |= is_rw && edges[(i + 1) % edges.size()].kind == EdgeKind::kRw;
    order = std::max(order, edges[i].required_order);
  }
  const Anomaly kind = adjacent  ? Anomaly::kG2
                       : rw > 1  ? Anomaly::kGNonadjacent
                       : rw == 1 ? Anomaly::kGSingle
                       : wr      ? Anomaly::kG1c
                                 : Anomaly::kG0;
  // A lost update: one transaction read a key, the other replaced that version,
  // and the first then wrote the key too.
  const bool lost = rw > 0 && edges.size() == 2 && !wr &&
                    edges[0].key == edges[1].key && order == TxnOrder::kNone;
  return {lost ? Anomaly::kLostUpdate : AnomalyVariant(kind, order),
          JoinEdges(edges, 0)};
}

std::vector<Cycle> DependencyGraph::FindCycles(std::uint64_t max_steps,
                                               bool* all_tried) {
  PrepareSearch();
  *all_tried = true;
  std::vector<Cycle> cycles;
  if (!FindCyclicNodes(known_order_)) return cycles;
  for (CyclePattern shape : AnomalyPatterns()) {
    for (const TxnOrder order : kTxnOrders) {
      shape.order = order;
      if (order > known_order_ || !FindComponents(shape)) continue;
      steps_left_ = std::max<std::uint64_t>(max_steps, 4 * edges_.size());
      std::vector<Dependency> edges = FindPattern(shape);
      *all_tried &= !edges.empty() || steps_left_ > 0;
      if (edges.empty()) continue;
      Cycle cycle = Classify(std::move(edges));
      const bool known = absl::c_any_of(cycles, [&](const Cycle& other) {
        return other.anomaly == cycle.anomaly;
      });
      if (!known) cycles.push_back(std::move(cycle));
      break;
    }
  }
  return cycles;
}

void DependencyGraph::RecordCycle(std::vector<Dependency> edges, TxnLevel level,
                                  bool add_kinds, std::vector<Cycle>* cycles) {
  if (edges.empty()) return;
  Cycle cycle = Classify(std::move(edges));
  const auto same = absl::c_find_if(*cycles, [&](const Cycle& other) {
    return other.anomaly == cycle.anomaly;
  });
  if (!Forbids(level, cycle.anomaly) || (same == cycles->end() && !add_kinds)) {
    return;
  }
  excluded_[cycle.edges[0].from] = true;
  if (same == cycles->end()) return cycles->push_back(std::move(cycle));
  ++same->count;
  if (cycle.edges.size() < same->edges.size()) same->edges = cycle.edges;
}

void DependencyGraph::CountAnomalies(TxnLevel level, bool add_kinds,
                                     std::vector<Cycle>* cycles) {
  PrepareSearch();
  for (Cycle& cycle : *cycles) cycle.count = 0;
  steps_left_ = kCountingStepBudget + 8 * edges_.size();
  CyclePattern widest = PatternOfLevel(level);
  FindCyclicNodes(widest.order);
  for (const EdgeKind kind : {EdgeKind::kRw, EdgeKind::kWr, EdgeKind::kWw}) {
    widest.first_edge = kind;
    for (const Dependency& edge : edges_) {
      if (!InComponent(edge) || !CanBeginCycle(widest, edge)) continue;
      if (const auto closing = FindClosingEdge(widest, edge)) {
        RecordCycle({edge, *closing}, level, add_kinds, cycles);
      }
    }
  }
  for (const TxnOrder order : kTxnOrders) {
    for (CyclePattern shape : AnomalyPatterns()) {
      shape.order = order;
      const bool forbidden = order <= widest.order &&
                             shape.allows_wr <= widest.allows_wr &&
                             shape.rw <= widest.rw &&
                             (shape.first_edge != EdgeKind::kRw ||
                              widest.rw != CyclePattern::Rw::kNone);
      if (!forbidden || steps_left_ == 0 || !FindComponents(shape)) continue;
      for (const Dependency& edge : edges_) {
        if (steps_left_ == 0) break;
        if (!InComponent(edge) || !CanBeginCycle(shape, edge)) continue;
        RecordCycle(FindShortestCycle(shape, edge, kAnyLength), level,
                    add_kinds, cycles);
      }
    }
  }
  for (Cycle& cycle : *cycles) {
    cycle.count = std::max<std::uint64_t>(cycle.count, 1);
    cycle.count_is_complete = steps_left_ > 0;
  }
}

std::optional<Cycle> DependencyGraph::FindCycle(TxnLevel level,
                                                std::uint32_t round) {
  PrepareSearch();
  CyclePattern shape = PatternOfLevel(level);
  shape.first_edge_min_round = round;
  if (!FindComponents(shape)) return std::nullopt;
  steps_left_ = kExplanationStepBudget;
  for (const Dependency& edge : edges_) {
    if (!InComponent(edge) || !CanBeginCycle(shape, edge)) continue;
    if (const auto back = FindClosingEdge(shape, edge))
      return Classify({edge, *back});
  }
  steps_left_ = kExplanationStepBudget;
  std::vector<Dependency> edges = FindPattern(shape);
  if (edges.empty()) return std::nullopt;
  return Classify(std::move(edges));
}

std::vector<Dependency> DependencyGraph::CycleOfPatternThrough(
    const CyclePattern& shape, const Dependency& edge) {
  PrepareSearch();
  steps_left_ = 4 * edges_.size() + 1;
  if (const auto closing = FindClosingEdge(shape, edge))
    return {edge, *closing};
  return JoinEdges(FindShortestCycle(shape, edge, kAnyLength), 1);
}

std::vector<Dependency> DependencyGraph::CycleThrough(const Dependency& edge,
                                                      TxnLevel level) {
  CyclePattern shape = PatternOfLevel(level);
  shape.allows_ww = IsolationOf(level) >= TxnIsolation::kSnapshot;
  return CycleOfPatternThrough(shape, edge);
}

// The path is the rest of the cycle that the opposite order would close.
std::vector<Dependency> DependencyGraph::PathOf(const WriteOrder& reason) {
  CyclePattern shape = PatternOfLevel(reason.level);
  shape.allows_ww = IsolationOf(reason.level) >= TxnIsolation::kSnapshot;
  shape.round_limit = reason.inference_round;
  std::vector<Dependency> path = CycleOfPatternThrough(
      shape, reason.reader == kNoTxn
                 ? Dependency{reason.newer, reason.older, EdgeKind::kWw}
                 : Dependency{reason.reader, reason.older, EdgeKind::kRw});
  if (!path.empty()) path.erase(path.begin());
  return path;
}

}  // namespace wringer::reports

#include "reports/transactions/forced_order.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <queue>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

// Which node leads to which. For each node it has one bit for each of the next
// nodes in the topological order, as many as the memory allows.
class Reachability {
 public:
  explicit Reachability(const TopologicalOrder& order) : order_(order) {
    constexpr std::size_t kMaxWords = 8 << 20;
    const std::size_t count = order.nodes().size();
    width_ =
        std::clamp<std::size_t>(kMaxWords / (count + 1), 2, count / 64 + 2);
    bits_.resize(count * width_);
    for (std::size_t from = count; from-- > 0;) {
      std::uint64_t* const row = &bits_[from * width_];
      for (const std::uint32_t node : order.Successors(order.nodes()[from])) {
        const std::size_t to = order.PositionOf(node);
        const std::size_t shift = to / 64 - from / 64;
        if (shift >= width_ || (row[shift] >> to % 64 & 1) != 0) continue;
        row[shift] |= std::uint64_t{1} << to % 64;
        const std::uint64_t* const next = &bits_[to * width_];
        for (std::size_t i = shift; i < width_; ++i) row[i] |= next[i - shift];
      }
    }
  }

  // False if `b` is so far after `a` that Reaches() is always false.
  bool IsInWindow(std::uint32_t a, std::uint32_t b) const {
    return order_.PositionOf(b) / 64 < order_.PositionOf(a) / 64 + width_;
  }
  bool Reaches(std::uint32_t a, std::uint32_t b) const {
    const std::size_t from = order_.PositionOf(a);
    const std::size_t to = order_.PositionOf(b);
    return from < to && IsInWindow(a, b) &&
           (bits_[from * width_ + to / 64 - from / 64] >> to % 64 & 1) != 0;
  }

 private:
  const TopologicalOrder& order_;
  std::size_t width_ = 0;  // words of one node
  std::vector<std::uint64_t> bits_;
};

class WriteOrderDeriver {
 public:
  WriteOrderDeriver(const std::vector<RegisterTxn>& txns, std::size_t keys,
                    TxnLevel level, DependencyGraph* graph)
      : level_(level), graph_(graph), versions_(keys) {
    constexpr std::size_t kPairsOfARound = 8'000'000;
    absl::flat_hash_map<std::uint64_t, std::size_t> index;  // by writer and key
    for (std::uint32_t i = 0; i < txns.size(); ++i) {
      for (const std::uint32_t key : txns[i].writes) {
        index[PackPair(i, key)] = versions_[key].size();
        versions_[key].push_back({i});
      }
    }
    for (std::uint32_t i = 0; i < txns.size(); ++i) {
      for (const RegisterTxn::Read& read : txns[i].reads) {
        if (read.writer == kNoTxn || read.implied_by_append) continue;
        versions_[read.key][index.at(PackPair(read.writer, read.key))]
            .readers.push_back(i);
      }
    }
    window_ = std::max<std::size_t>(32, kPairsOfARound / (index.size() + 1));
  }

  ForcedOrder Run(std::uint64_t budget) {
    for (bool grew = true;;) {
      if (grew) order_.emplace(*graph_, level_);
      if (order_->cyclic()) return {.cyclic = true, .round = round_};
      if (!grew || steps_ > budget) return {.hints = Hints()};
      ++round_;
      const std::size_t before = graph_->edges().size();
      steps_ += before;
      const Reachability reach(*order_);
      for (std::uint32_t key = 0; key < versions_.size(); ++key) {
        CompareWrites(reach, key);
      }
      grew = graph_->edges().size() > before;
    }
  }

 private:
  struct KeyVersion {
    std::uint32_t writer = 0;
    std::vector<std::uint32_t> readers{};
  };

  std::uint32_t Start(std::uint32_t txn) const {
    return order_->StartNode(txn);
  }
  std::uint32_t Commit(std::uint32_t txn) const {
    return order_->CommitNode(txn);
  }

  void CompareWrites(const Reachability& reach, std::uint32_t key) {
    std::vector<KeyVersion>& versions = versions_[key];
    SortBy(versions, [this](const KeyVersion& version) {
      return order_->PositionOf(Commit(version.writer));
    });
    std::vector<std::uint32_t> next;  // writers that are known to follow `a`
    for (std::size_t i = 0; i < versions.size(); ++i) {
      const KeyVersion& a = versions[i];
      next.clear();
      for (const KeyVersion& b :
           absl::MakeConstSpan(versions).subspan(i + 1, window_)) {
        if (!reach.IsInWindow(Commit(a.writer), Commit(b.writer))) break;
        const auto before_b = [&](std::uint32_t txn) {
          ++steps_;
          return reach.Reaches(Commit(txn), Start(b.writer));
        };
        if (absl::c_any_of(next, before_b)) continue;
        if (before_b(a.writer)) next.push_back(b.writer);
        Compare(reach, key, a, b);
      }
    }
  }

  // A path between the writers is easier to explain than one to a reader.
  void Compare(const Reachability& reach, std::uint32_t key,
               const KeyVersion& a, const KeyVersion& b) {
    const std::pair<const KeyVersion*, const KeyVersion*> choices[] = {
        {&a, &b}, {&b, &a}};
    for (const auto& [older, newer] : choices) {
      if (reach.Reaches(Start(older->writer), Commit(newer->writer))) {
        return ForceOrder(reach, key, *older, newer->writer, kNoTxn);
      }
    }
    for (const auto& [older, newer] : choices) {
      for (const std::uint32_t reader : newer->readers) {
        ++steps_;
        if (reach.Reaches(Commit(older->writer), Start(reader))) {
          return ForceOrder(reach, key, *older, newer->writer, reader);
        }
      }
    }
  }

  void ForceOrder(const Reachability& reach, std::uint32_t key,
                  const KeyVersion& older, std::uint32_t newer,
                  std::uint32_t newer_reader) {
    if (forced_.contains(std::tuple(older.writer, newer, key))) return;
    std::uint32_t reason = 0;
    const auto add = [&](std::uint32_t from, EdgeKind kind) {
      if (reason == 0) {
        forced_.emplace(older.writer, newer, key);
        reason = graph_->AddReason(
            {older.writer, newer, key, newer_reader, level_, round_});
      }
      graph_->Add({from, newer, kind, OrderOf(level_), key, reason});
    };
    if (!reach.Reaches(Commit(older.writer), Start(newer))) {
      add(older.writer, EdgeKind::kWw);
    }
    for (const std::uint32_t reader : older.readers) {
      ++steps_;
      if (reader != newer && !reach.Reaches(Start(reader), Commit(newer))) {
        add(reader, EdgeKind::kRw);
      }
    }
  }

  OrderHints Hints() const {
    const auto count = static_cast<std::uint32_t>(graph_->txn_count());
    OrderHints hints;
    hints.predecessors.resize(Start(count));
    for (std::uint32_t node = 0; node < Start(count); ++node) {
      for (const std::uint32_t later : order_->Successors(node)) {
        if (later < Start(count)) hints.predecessors[later].push_back(node);
      }
    }
    for (std::uint32_t txn = 0; txn < count; ++txn) {
      hints.preferred_positions.push_back(order_->PositionOf(Commit(txn)));
    }
    return hints;
  }

  const TxnLevel level_;
  DependencyGraph* const graph_;
  std::vector<std::vector<KeyVersion>> versions_;  // by key
  std::size_t window_ = 0;  // a write is compared with so many later ones
  std::optional<TopologicalOrder> order_;
  absl::flat_hash_set<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>>
      forced_;
  std::uint32_t round_ = 1;  // round 1 is for reasons that the graph came with
  std::uint64_t steps_ = 0;
};

}  // namespace

// Kahn's algorithm ("Topological sorting of large networks", 1962).
TopologicalOrder::TopologicalOrder(const DependencyGraph& graph, TxnLevel level)
    : txn_split_shift_(IsolationOf(level) == TxnIsolation::kSnapshot ? 1 : 0) {
  const auto count = static_cast<std::uint32_t>(graph.node_count());
  const bool with_rw = IsolationOf(level) >= TxnIsolation::kSnapshot;
  const auto for_each_edge = [&](auto visit) {
    for (std::uint32_t i = 0; txn_split_shift_ == 1 && i < count; ++i) {
      visit(StartNode(i), CommitNode(i));
    }
    for (const Dependency& edge : graph.edges()) {
      if (edge.required_order > OrderOf(level)) continue;
      if (edge.kind != EdgeKind::kRw) {
        visit(CommitNode(edge.from), StartNode(edge.to));
      } else if (with_rw) {
        visit(StartNode(edge.from), CommitNode(edge.to));
      }
    }
  };
  position_.resize(StartNode(count));
  successor_offsets_.resize(position_.size() + 1);
  std::vector<std::uint32_t> waits(position_.size());
  for_each_edge([&](std::uint32_t from, std::uint32_t to) {
    ++successor_offsets_[from];
    ++waits[to];
  });
  for (std::size_t i = 1; i < successor_offsets_.size(); ++i)
    successor_offsets_[i] += successor_offsets_[i - 1];
  successors_.resize(successor_offsets_.back());
  for_each_edge([&](std::uint32_t from, std::uint32_t to) {
    successors_[--successor_offsets_[from]] = to;
  });

  using Ready = std::pair<std::uint64_t, std::uint32_t>;  // time, node
  std::priority_queue<Ready, std::vector<Ready>, std::greater<>> ready;
  const auto add = [&](std::uint32_t node) {
    const std::uint32_t txn = node >> txn_split_shift_;
    if (txn >= graph.txn_count()) return ready.emplace(0, node);
    const TxnTimes& times = graph.times(txn);
    ready.emplace(
        times.return_seq == kNeverSeq ? times.call_seq : times.return_seq,
        node);
  };
  for (std::uint32_t node = 0; node < waits.size(); ++node) {
    if (waits[node] == 0) add(node);
  }
  while (!ready.empty()) {
    const std::uint32_t node = ready.top().second;
    ready.pop();
    position_[node] = static_cast<std::uint32_t>(nodes_.size());
    nodes_.push_back(node);
    for (const std::uint32_t later : Successors(node)) {
      if (--waits[later] == 0) add(later);
    }
  }
}

ForcedOrder DeriveForcedOrder(const std::vector<RegisterTxn>& txns,
                              std::size_t keys, TxnLevel level,
                              std::uint64_t budget, DependencyGraph* graph) {
  ForcedOrder forced = WriteOrderDeriver(txns, keys, level, graph).Run(budget);
  if (forced.round == 1) forced.round = 0;  // the graph came with its cycle
  return forced;
}

}  // namespace wringer::reports

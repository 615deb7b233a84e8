#include "reports/transactions/visibility.h"

#include <algorithm>
#include <array>
#include <bit>

#include "absl/container/flat_hash_set.h"
#include "reports/history/sort_by.h"
#include "reports/transactions/forced_order.h"

namespace wringer::reports {
namespace {

// A set of the writers of one block.
struct WriterSet {
  static constexpr std::size_t kSize = 512;
  std::array<std::uint64_t, kSize / 64> words{};

  void Insert(std::size_t i) { words[i / 64] |= std::uint64_t{1} << i % 64; }
  void Insert(const WriterSet& other) {
    for (std::size_t i = 0; i < words.size(); ++i) words[i] |= other.words[i];
  }
};

// Takes the writers in blocks, and finds for each block in one pass over the
// graph which of its writers each transaction must see.
class VisibilityChecker {
 public:
  VisibilityChecker(const std::vector<RegisterTxn>& txns,
                    const VersionRanks& places, TxnLevel level,
                    DependencyGraph* graph)
      : txns_(txns),
        version_ranks_(places),
        level_(level),
        causal_(IsolationOf(level) == TxnIsolation::kCausal),
        graph_(graph),
        order_(*graph, level) {}

  Visibility Run(std::uint64_t budget) {
    if (order_.cyclic()) return {CheckStatus::kInconclusive};
    for (const Dependency& edge : graph_->edges()) {
      if (edge.required_order > OrderOf(level_)) continue;
      if (edge.IsSessionOrRealTime() || edge.kind == EdgeKind::kWr)
        edges_.push_back(edge);
    }
    StableSortBy(edges_, [this](const Dependency& edge) {
      return order_.PositionOf(edge.from);
    });
    std::vector<std::uint32_t> writers;
    for (const std::uint32_t node : order_.nodes()) {
      if (node < txns_.size() && !txns_[node].writes.empty()) {
        writers.push_back(node);
      }
    }
    std::size_t done = 0;
    for (; done < writers.size() && steps_ <= budget;
         done += WriterSet::kSize) {
      block_ = absl::MakeConstSpan(writers).subspan(done, WriterSet::kSize);
      PropagateVisibility();
      CheckReads();
    }
    return Result(/*complete=*/done >= writers.size() && steps_ <= budget);
  }

 private:
  // Fills `visible_writers_`. At causal, a writer is in its own set.
  void PropagateVisibility() {
    visible_writers_.assign(graph_->node_count(), {});
    // At read atomic: the node itself, and what the order puts before it.
    std::vector<WriterSet> ordered(causal_ ? 0 : graph_->node_count());
    absl::flat_hash_map<std::uint32_t, std::size_t> bit_of;
    for (std::size_t i = 0; i < block_.size(); ++i) {
      (causal_ ? visible_writers_ : ordered)[block_[i]].Insert(i);
      bit_of[block_[i]] = i;
    }
    const std::uint32_t first = order_.PositionOf(block_[0]);
    const auto before = [&](const Dependency& edge) {
      return order_.PositionOf(edge.from) < first;
    };
    for (auto edge = std::ranges::partition_point(edges_, before);
         edge != edges_.end(); ++edge, ++steps_) {
      if (causal_) {
        visible_writers_[edge->to].Insert(visible_writers_[edge->from]);
      } else if (edge->IsSessionOrRealTime()) {
        ordered[edge->to].Insert(ordered[edge->from]);
        visible_writers_[edge->to].Insert(ordered[edge->from]);
      } else if (const auto bit = bit_of.find(edge->from);
                 bit != bit_of.end()) {
        visible_writers_[edge->to].Insert(bit->second);
      }
    }
  }

  void CheckReads() {
    absl::flat_hash_map<std::uint32_t, WriterSet> of_key;
    for (std::size_t i = 0; i < block_.size(); ++i) {
      for (const std::uint32_t key : txns_[block_[i]].writes) {
        of_key[key].Insert(i);
      }
    }
    for (std::uint32_t reader = 0; reader < txns_.size(); ++reader) {
      for (const RegisterTxn::Read& read : txns_[reader].reads) {
        ++steps_;
        const auto writers = of_key.find(read.key);
        if (read.implied_by_append || writers == of_key.end()) continue;
        for (std::size_t i = 0; i < writers->second.words.size(); ++i) {
          std::uint64_t bits =
              writers->second.words[i] & visible_writers_[reader].words[i];
          // What the writer of the version had to see is older anyway.
          if (read.writer != kNoTxn)
            bits &= ~visible_writers_[read.writer].words[i];
          for (; bits != 0; bits &= bits - 1) {
            const auto bit = static_cast<std::size_t>(std::countr_zero(bits));
            RequireOlderWrite(block_[i * 64 + bit], reader, read);
          }
        }
      }
    }
  }

  void RequireOlderWrite(std::uint32_t writer, std::uint32_t reader,
                         const RegisterTxn::Read& read) {
    if (writer == reader || writer == read.writer) return;
    ++steps_;
    const auto place = version_ranks_.find(PackPair(writer, read.key));
    const auto seen = version_ranks_.find(PackPair(read.writer, read.key));
    const bool known =
        place != version_ranks_.end() && seen != version_ranks_.end();
    if (read.writer == kNoTxn || (known && place->second > seen->second)) {
      if (!missed_) {
        missed_ = {reader, writer, EdgeKind::kRw, TxnOrder::kNone, read.key};
      }
      wrong_readers_.insert(reader);
    } else if (!known && !missed_ &&
               ordered_.insert(PackPair(writer, read.writer)).second) {
      constexpr std::uint64_t kStepsOfAnEdge = 50;  // limits the memory
      steps_ += kStepsOfAnEdge;
      graph_->Add({writer, read.writer, EdgeKind::kWw, OrderOf(level_),
                   read.key,
                   graph_->AddReason(
                       {writer, read.writer, read.key, reader, level_, 2})});
    }
  }

  Visibility Result(bool complete) {
    std::optional<Cycle> cycle;
    if (missed_) {
      cycle = {.edges = graph_->CycleThrough(*missed_, level_),
               .count = wrong_readers_.size()};
    } else {
      cycle = graph_->FindCycle(level_, 2);
    }
    if (!cycle) {
      return {complete ? CheckStatus::kHolds : CheckStatus::kInconclusive};
    }
    cycle->anomaly =
        AnomalyVariant(causal_ ? Anomaly::kCausality : Anomaly::kFracturedRead,
                       OrderOf(level_));
    return {CheckStatus::kViolated, std::move(cycle)};
  }

  const std::vector<RegisterTxn>& txns_;
  const VersionRanks& version_ranks_;
  const TxnLevel level_;
  const bool causal_;
  DependencyGraph* const graph_;
  const TopologicalOrder order_;
  std::vector<Dependency> edges_;  // those along which something is seen
  absl::Span<const std::uint32_t> block_;
  std::vector<WriterSet> visible_writers_;  // by node
  // The first read that is known to have missed a write that it had to see.
  std::optional<Dependency> missed_;
  absl::flat_hash_set<std::uint32_t> wrong_readers_;
  absl::flat_hash_set<std::uint64_t> ordered_;  // pairs of writers
  std::uint64_t steps_ = 0;
};

}  // namespace

Visibility CheckVisibility(const std::vector<RegisterTxn>& txns,
                           const VersionRanks& places, TxnLevel level,
                           std::uint64_t budget, DependencyGraph* graph) {
  return VisibilityChecker(txns, places, level, graph).Run(budget);
}

}  // namespace wringer::reports

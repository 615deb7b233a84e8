#include "reports/transactions/serial_order.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/types/span.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kMaxDeadEnds = 1'000'000;  // limits the memory

using Txns = absl::Span<const std::uint32_t>;

class OrderSearch {
 public:
  // `in_time`: the order must follow real time.
  OrderSearch(const std::vector<RegisterTxn>& txns, std::size_t keys,
              bool in_time)
      : txns_(txns),
        in_time_(in_time),
        nodes_(txns.size()),
        versions_(keys),
        newest_(keys),
        by_return_(txns.size()) {
    std::iota(newest_.begin(), newest_.end(), 0);
    std::iota(by_return_.begin(), by_return_.end(), 0);
    SortBy(by_return_, [&](std::uint32_t i) {
      return std::pair(txns[i].times.return_seq, i);
    });
    for (std::uint32_t rank = 0; rank < txns.size(); ++rank) {
      nodes_[by_return_[rank]].rank = rank;
    }
    AddVersions();
  }

  // Places the transactions, that is, appends them to `order_`. Tries them in
  // the order of their returns. If a transaction has to wait for other
  // transactions, places these first.
  SerialOrder Run(std::uint64_t budget) {
    while (order_.size() < nodes_.size()) {
      if (steps_ > budget || dead_ends_.size() > kMaxDeadEnds) {
        return {.result = SerialOrder::Result::kOutOfBudget};
      }
      while (Placed(by_return_[first_unplaced_])) ++first_unplaced_;
      while (!path_.empty() && Placed(path_.back())) Pop();
      if (path_.empty()) Push(by_return_[first_unplaced_]);
      const Txns awaited = BlockReasonOf(path_.back()).any_of;
      const auto next = absl::c_find_if(
          awaited, [this](std::uint32_t txn) { return !nodes_[txn].on_path; });
      DeadEnd end;
      if (awaited.empty()) {
        Place(path_.back());
      } else if (next != awaited.end()) {
        Push(*next);
      } else if (const auto ready = FindReady(path_.back(), &end)) {
        Place(*ready);
      } else if (end.causes.empty()) {
        return {SerialOrder::Result::kNone, InvolvedTxns(end)};
      } else {
        Backjump(std::move(end));
      }
    }
    return {};
  }

 private:
  struct Version {
    std::uint32_t writer = kNoTxn;
    std::vector<std::uint32_t> readers{};
    std::size_t done = 0;  // the readers before this index are placed
  };
  struct Write {
    std::uint32_t key = 0;
    // The version that this write creates. While the transaction is in the
    // order, this holds the version that the write replaced (see Toggle).
    std::uint32_t version = 0;
  };
  struct Node {
    std::vector<std::uint32_t> earlier{};  // they come before it in every order
    std::vector<std::uint32_t> reads{};    // indexes in `versions_`
    std::vector<Write> writes{};
    // Indexes of the `dead_ends_` that have this transaction in `causes`.
    std::vector<std::uint32_t> dead_ends{};
    std::uint32_t rank = 0;  // index in `by_return_`
    bool placed = false;
    bool on_path = false;
  };
  // Transactions that wait for each other. `order_` cannot be completed if it
  // contains all of `causes` and none of `blocked`.
  struct DeadEnd {
    std::vector<std::uint32_t> causes{};
    std::vector<std::uint32_t> blocked{};
    std::vector<std::uint32_t> stuck{};  // `blocked` and those that they await
  };
  // Why a transaction cannot come next: one of `any_of` must come first.
  struct BlockReason {
    Txns any_of{};  // empty: it can come next
    Txns causes{};  // it waits because these are placed; empty: it always waits
    Txns stuck{};   // for the explanation
  };

  void AddVersions() {
    // Maps (writer, key) to the index in `versions_`.
    absl::flat_hash_map<std::pair<std::uint32_t, std::uint32_t>, std::uint32_t>
        written;
    for (std::uint32_t i = 0; i < txns_.size(); ++i) {
      for (const std::uint32_t key : txns_[i].writes) {
        written[{i, key}] = std::uint32_t(versions_.size());
        nodes_[i].writes.push_back({key, std::uint32_t(versions_.size())});
        versions_.push_back({.writer = i});
      }
    }
    for (const std::uint32_t i : by_return_) {
      nodes_[i].earlier = txns_[i].predecessors;
      for (const auto& [key, writer, implied] : txns_[i].reads) {
        const bool initial = writer == kNoTxn;
        if (!initial) nodes_[i].earlier.push_back(writer);
        nodes_[i].reads.push_back(initial ? key : written.at({writer, key}));
        versions_[nodes_[i].reads.back()].readers.push_back(i);
      }
    }
  }

  bool Placed(std::uint32_t txn) const { return nodes_[txn].placed; }

  BlockReason BlockReasonOf(std::uint32_t txn) {
    ++steps_;
    const Node& node = nodes_[txn];
    const std::uint32_t& first = by_return_[first_unplaced_];
    if (in_time_ && txns_[first].times.return_seq < txns_[txn].times.call_seq) {
      return {.any_of = {&first, 1}};
    }
    for (const std::uint32_t& earlier : node.earlier) {
      if (!Placed(earlier)) return {.any_of = {&earlier, 1}};
    }
    for (const Write& write : node.writes) {
      Version& old = versions_[newest_[write.key]];
      const bool initial = old.writer == kNoTxn;
      for (std::size_t i = old.done; i < old.readers.size(); ++i, ++steps_) {
        if (Placed(old.readers[i])) {
          old.done += old.done == i;
        } else if (old.readers[i] != txn) {
          return {{&old.readers[i], 1}, {&old.writer, initial ? 0u : 1u}};
        }
      }
    }
    for (const std::uint32_t i : node.dead_ends) {
      const DeadEnd& end = dead_ends_[i];
      const auto placed = [&](std::uint32_t other) {
        ++steps_;
        return other == txn || Placed(other);
      };
      if (absl::c_none_of(end.blocked, placed) &&
          absl::c_all_of(end.causes, placed)) {
        return {end.blocked, end.causes, end.stuck};
      }
    }
    return {};
  }

  // Returns a transaction that can come next and that `from` waits for,
  // directly or not. If there is none, describes the dead end in `*end`.
  std::optional<std::uint32_t> FindReady(std::uint32_t from, DeadEnd* end) {
    absl::flat_hash_set<std::uint32_t> seen = {from};
    end->stuck = {from};
    for (std::size_t i = 0; i < end->stuck.size(); ++i) {
      const std::uint32_t txn = end->stuck[i];
      const BlockReason wait = BlockReasonOf(txn);
      if (wait.any_of.empty()) return txn;
      for (const std::uint32_t other : wait.any_of) {
        if (seen.insert(other).second) end->stuck.push_back(other);
      }
      if (!wait.causes.empty()) end->blocked.push_back(txn);
      for (const std::uint32_t cause : wait.causes) {
        if (cause != txn) end->causes.push_back(cause);
      }
    }
    SortUnique(end->causes);
    return std::nullopt;
  }

  // Returns the transactions of `end`, plus the transactions of each earlier
  // dead end that blocks one of them.
  std::vector<std::uint32_t> InvolvedTxns(const DeadEnd& end) {
    std::vector<std::uint32_t> txns = end.stuck;
    for (const std::uint32_t txn : end.blocked) {
      const Txns more = BlockReasonOf(txn).stuck;
      txns.insert(txns.end(), more.begin(), more.end());
    }
    SortUnique(txns);
    return txns;
  }

  // Removes transactions from the end of the order until it has removed a cause
  // of `end`. Remembers `end`, so that the search avoids it from now on.
  void Backjump(DeadEnd end) {
    while (!path_.empty()) Pop();
    for (bool gone = false; !gone; order_.pop_back()) {
      Node& node = nodes_[order_.back()];
      TogglePlaced(&node);
      for (const std::uint32_t read : node.reads) versions_[read].done = 0;
      first_unplaced_ = std::min(first_unplaced_, node.rank);
      gone = absl::c_binary_search(end.causes, order_.back());
    }
    for (const std::uint32_t cause : end.causes) {
      nodes_[cause].dead_ends.push_back(std::uint32_t(dead_ends_.size()));
    }
    dead_ends_.push_back(std::move(end));
  }

  void Place(std::uint32_t txn) {
    order_.push_back(txn);
    TogglePlaced(&nodes_[txn]);
  }
  void TogglePlaced(Node* node) {
    node->placed = !node->placed;
    for (Write& write : node->writes) {
      std::swap(newest_[write.key], write.version);
    }
  }

  void Push(std::uint32_t txn) {
    path_.push_back(txn);
    nodes_[txn].on_path = true;
  }
  void Pop() {
    nodes_[path_.back()].on_path = false;
    path_.pop_back();
  }

  const std::vector<RegisterTxn>& txns_;
  const bool in_time_;
  std::vector<Node> nodes_;
  std::vector<Version> versions_;      // the initial ones come first, by key
  std::vector<std::uint32_t> newest_;  // for each key: index in `versions_`
  std::vector<std::uint32_t> by_return_;
  // In `by_return_`: the first that is not placed.
  std::uint32_t first_unplaced_ = 0;
  std::vector<std::uint32_t> order_;
  std::vector<std::uint32_t> path_;  // each transaction waits for the next one
  std::vector<DeadEnd> dead_ends_;
  std::uint64_t steps_ = 0;
};

// Splits transaction i into its reads (2 * i) and its writes (2 * i + 1). Two
// writers of a key must not overlap, so each key gets a second register as a
// lock. The first half writes the lock, and the second half must read the same
// version of it. So no other writer of the key can come between them.
std::vector<RegisterTxn> SplitReadsAndWrites(
    const std::vector<RegisterTxn>& txns, std::uint32_t keys) {
  std::vector<RegisterTxn> halves;
  for (std::uint32_t i = 0; i < txns.size(); ++i) {
    RegisterTxn first{.times = txns[i].times, .reads = txns[i].reads};
    RegisterTxn second{.times = txns[i].times, .writes = txns[i].writes};
    for (RegisterTxn::Read& read : first.reads) {
      if (read.writer != kNoTxn) read.writer = 2 * read.writer + 1;
    }
    for (const std::uint32_t txn : txns[i].predecessors) {
      first.predecessors.push_back(2 * txn + 1);
    }
    second.predecessors.push_back(2 * i);
    for (const std::uint32_t key : second.writes) {
      first.writes.push_back(keys + key);
      second.reads.push_back({keys + key, 2 * i});
    }
    halves.push_back(std::move(first));
    halves.push_back(std::move(second));
  }
  return halves;
}

// Returns what the search has to place at `level`. Doubles `*keys` for halves.
std::vector<RegisterTxn> SearchNodesAt(TxnLevel level,
                                       std::vector<RegisterTxn> txns,
                                       std::size_t* keys) {
  absl::flat_hash_map<std::uint32_t, std::uint32_t> last_of_process;
  for (std::uint32_t i = 0;
       i < txns.size() && OrderOf(level) != TxnOrder::kNone; ++i) {
    const TxnTimes& times = txns[i].times;
    const auto last = last_of_process.find(times.process);
    if (last != last_of_process.end())
      txns[i].predecessors.push_back(last->second);
    if (times.return_seq != kNeverSeq) last_of_process[times.process] = i;
  }
  if (IsolationOf(level) != TxnIsolation::kSnapshot) return txns;
  return SplitReadsAndWrites(txns,
                             std::uint32_t(std::exchange(*keys, *keys * 2)));
}

}  // namespace

// The recorded times may be inexact, so each further search moves all calls
// earlier by another `slack` events.
bool HasOrderNearRealTime(const std::vector<RegisterTxn>& txns,
                          std::size_t keys, TxnLevel level,
                          std::uint64_t budget) {
  std::vector<RegisterTxn> nodes = SearchNodesAt(level, txns, &keys);
  const auto found = [&] {
    return OrderSearch(nodes, keys, /*in_time=*/true).Run(budget).result ==
           SerialOrder::Result::kFound;
  };
  if (OrderOf(level) == TxnOrder::kRealTime) return found();
  const bool halves = nodes.size() > txns.size();
  for (const std::uint64_t slack : {0u, 16u, 48u}) {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      const bool reads = halves ? i % 2 == 0 : nodes[i].writes.empty();
      std::uint64_t& call = nodes[i].times.call_seq;
      call = reads ? 0 : call - std::min(call, slack);
    }
    if (found()) return true;
  }
  return false;
}

SerialOrder FindSerialOrder(const std::vector<RegisterTxn>& txns,
                            std::size_t keys, TxnLevel level,
                            const OrderHints& hints, std::uint64_t budget) {
  std::vector<RegisterTxn> nodes = SearchNodesAt(level, txns, &keys);
  const std::uint32_t parts = nodes.size() > txns.size() ? 2 : 1;
  const bool in_time = OrderOf(level) == TxnOrder::kRealTime;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].predecessors = hints.predecessors[i];
    if (!in_time)
      nodes[i].times.return_seq = hints.preferred_positions[i / parts];
  }
  SerialOrder order = OrderSearch(nodes, keys, in_time).Run(budget);
  for (std::uint32_t& node : order.dead_end_txns) node /= parts;
  SortUnique(order.dead_end_txns);
  return order;
}

}  // namespace wringer::reports

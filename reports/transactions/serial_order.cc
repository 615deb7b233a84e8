#include "reports/transactions/serial_order.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"

namespace wringer::reports {
namespace {

constexpr std::uint64_t kNever = std::numeric_limits<std::uint64_t>::max();
// How many transactions Choose() tests with IsFree() before it gives up.
constexpr std::size_t kLookAhead = 64;
constexpr std::size_t kMostFailed = 2'000'000;  // limits the memory
constexpr std::size_t kMostLeft = 6;

// SplitMix64 (Steele, Lea and Flood, OOPSLA 2014).
std::uint64_t Mix(std::uint64_t x) {
  x *= 0x9e3779b97f4a7c15;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return x ^ (x >> 31);
}

class Search {
 public:
  Search(const std::vector<RegisterTxn>& txns, std::size_t keys, TxnLevel level)
      : txns_(txns),
        strict_(level == TxnLevel::kStrict),
        end_(std::uint32_t(txns.size())),
        nodes_(txns.size() + 1),
        unread_(keys) {
    std::vector<std::uint32_t> by_call(end_);
    std::iota(by_call.begin(), by_call.end(), 0);
    absl::c_stable_sort(by_call, [&](std::uint32_t a, std::uint32_t b) {
      return txns[a].times.call < txns[b].times.call;
    });
    absl::flat_hash_map<std::uint32_t, std::uint32_t> last_of_process;
    nodes_[end_].next = nodes_[end_].previous = end_;
    for (const std::uint32_t i : by_call) {
      nodes_[i].hash = {Mix(2 * i + 1ull), Mix(2 * i + 2ull)};
      nodes_[i].previous = nodes_[end_].previous;
      nodes_[i].next = end_;
      nodes_[nodes_[i].previous].next = nodes_[end_].previous = i;
      for (const std::uint32_t key : txns[i].writes) {
        nodes_[i].writes.push_back({.key = key});
      }
      if (level == TxnLevel::kSerializable) continue;
      const TxnTimes& times = txns[i].times;
      const auto [last, is_first] =
          last_of_process.try_emplace(times.process, i);
      const std::uint32_t before = std::exchange(last->second, i);
      if (!is_first && txns[before].times.ret <= times.call) Order(before, i);
    }
    for (const std::uint32_t i : by_call) AddReads(i);
  }

  SerialOrder Run(std::uint64_t budget) {
    SerialOrder found{.result = SerialOrder::Result::kNone};
    std::uint32_t after = end_;  // the last choice that was tried in this state
    while (order_.size() < end_) {
      if (looks_ > budget || failed_.size() > kMostFailed) {
        return {.result = SerialOrder::Result::kOutOfBudget};
      }
      const Choice choice = Choose(after);
      if (choice.txn != end_) {
        order_.push_back(choice);
        Apply(choice.txn, +1);
        after = end_;
        if (!failed_.contains(hash_)) continue;
      }
      if (order_.size() >= found.longest) Describe(&found);
      for (bool free = true; free; order_.pop_back()) {
        if (order_.empty()) return found;
        failed_.insert(hash_);
        after = order_.back().txn;
        free = order_.back().free;
        Apply(after, -1);
      }
    }
    return {};
  }

 private:
  using Hash = std::pair<std::uint64_t, std::uint64_t>;
  struct Write {
    std::uint32_t key = 0;
    int readers = 0;     // of the new version
    bool reads = false;  // the transaction has read the version before
  };
  struct Node {
    std::uint32_t previous = 0;  // in the list of transactions that are left
    std::uint32_t next = 0;
    int awaited = 0;  // unplaced transactions that must come before it
    std::vector<std::uint32_t> later{};
    std::vector<Write> writes{};
    Hash hash{};
  };
  struct Choice {
    std::uint32_t txn = 0;
    bool free = false;  // no other choice can be better
  };

  void Order(std::uint32_t first, std::uint32_t second) {
    nodes_[first].later.push_back(second);
    ++nodes_[second].awaited;
  }

  void AddReads(std::uint32_t txn) {
    for (const RegisterTxn::Read& read : txns_[txn].reads) {
      for (Write& own : nodes_[txn].writes) own.reads |= own.key == read.key;
      if (read.writer == RegisterTxn::kInitial) {
        ++unread_[read.key];
        continue;
      }
      Order(read.writer, txn);
      for (Write& write : nodes_[read.writer].writes) {
        write.readers += write.key == read.key;
      }
    }
  }

  bool MayComeNext(const Node& node) const {
    return node.awaited == 0 &&
           absl::c_all_of(node.writes, [this](const Write& write) {
             return unread_[write.key] == int{write.reads};
           });
  }

  // A transaction is "free" if placing it next excludes no valid order. After
  // its write, other writes of the key must wait until the new version has been
  // read. That does no harm if the version has no readers, or if the
  // transaction also reads the key: then the other writes had to wait for it
  // anyway.
  static bool IsFree(const Node& node) {
    return absl::c_all_of(node.writes, [](const Write& write) {
      return write.readers == 0 || write.reads;
    });
  }

  // Returns a free transaction, or else the first possible one that follows
  // `after` in the list; `end_` if there is none.
  Choice Choose(std::uint32_t after) {
    Choice choice{.txn = end_};
    const bool is_new = after == end_;
    bool passed = is_new;
    std::uint64_t first_return = kNever;
    std::size_t seen = 0;
    for (std::uint32_t i = nodes_[end_].next; i != end_; i = nodes_[i].next) {
      if (strict_ && txns_[i].times.call > first_return) break;
      first_return = std::min(first_return, txns_[i].times.ret);
      ++looks_;
      if (passed && MayComeNext(nodes_[i])) {
        if (IsFree(nodes_[i])) return {.txn = i, .free = true};
        if (choice.txn == end_) choice.txn = i;
      }
      passed |= i == after;
      if (choice.txn != end_ && (!is_new || ++seen > kLookAhead)) break;
    }
    return choice;
  }

  // Appends the transaction to the order (+1), or takes it back (-1).
  void Apply(std::uint32_t txn, int sign) {
    const Node& node = nodes_[txn];
    nodes_[node.previous].next = sign > 0 ? node.next : txn;
    nodes_[node.next].previous = sign > 0 ? node.previous : txn;
    for (const std::uint32_t later : node.later) nodes_[later].awaited -= sign;
    for (const auto& read : txns_[txn].reads) unread_[read.key] -= sign;
    for (const Write& write : node.writes) {
      unread_[write.key] += sign * write.readers;
    }
    hash_ = {hash_.first ^ node.hash.first, hash_.second ^ node.hash.second};
  }

  void Describe(SerialOrder* found) const {
    found->longest = order_.size();
    found->left.clear();
    for (std::uint32_t i = nodes_[end_].next;
         i != end_ && found->left.size() < kMostLeft; i = nodes_[i].next) {
      found->left.push_back(i);
    }
  }

  const std::vector<RegisterTxn>& txns_;
  const bool strict_;
  const std::uint32_t end_;  // the head of the list, which is sorted by call
  std::vector<Node> nodes_;
  // For each key: how many transactions must still read its newest version.
  std::vector<int> unread_;
  std::vector<Choice> order_;
  Hash hash_{};  // of the set of transactions in `order_`
  absl::flat_hash_set<Hash> failed_;
  std::uint64_t looks_ = 0;
};

}  // namespace

SerialOrder FindSerialOrder(const std::vector<RegisterTxn>& txns,
                            std::size_t keys, TxnLevel level,
                            std::uint64_t budget) {
  return Search(txns, keys, level).Run(budget);
}

}  // namespace wringer::reports

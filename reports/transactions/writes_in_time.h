// The writes of a register, sorted by time. Finds the writes that need an edge
// in a DependencyGraph because of their order in real time. A write is "done"
// when its transaction has returned, or when a read that saw the write has
// returned.
#ifndef WR_REPORTS_TRANSACTIONS_WRITES_IN_TIME_H_
#define WR_REPORTS_TRANSACTIONS_WRITES_IN_TIME_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {

class WritesInTime {
 public:
  using Txns = absl::Span<const std::uint32_t>;

  void Add(std::uint32_t txn, std::uint64_t call, std::uint64_t done) {
    by_call_.push_back({txn, call, done});
  }

  // Call this after the last Add.
  void Sort() {
    by_done_ = by_call_;
    StableSortBy(by_call_, &Write::call);
    StableSortBy(by_done_, &Write::done);
    for (const Write& write : by_call_) txns_by_call_.push_back(write.txn);
    for (const Write& write : by_done_) txns_by_done_.push_back(write.txn);
    for (std::size_t i = by_call_.size(); i-- > 1;) {
      by_call_[i - 1].done = std::min(by_call_[i - 1].done, by_call_[i].done);
    }
    for (std::size_t i = 1; i < by_done_.size(); ++i) {
      by_done_[i].call = std::max(by_done_[i].call, by_done_[i - 1].call);
    }
  }

  // Returns the writes called after `time`. Omits a write B if another of these
  // writes, A, was done before B was called. B follows A anyway, so it needs no
  // edge.
  Txns FirstAfter(std::uint64_t time) const {
    const std::size_t begin = CalledUntil(time);
    if (begin == by_call_.size()) return {};
    const std::size_t end = std::max(begin, CalledUntil(by_call_[begin].done));
    return Txns(txns_by_call_).subspan(begin, end - begin);
  }
  // Returns the writes done before `time`. Omits a write A if another of these
  // writes, B, was called after A was done. A precedes B anyway, so it needs no
  // edge.
  Txns LastBefore(std::uint64_t time) const {
    const std::size_t end = DoneBefore(time);
    if (end == 0) return {};
    const std::size_t begin = std::min(end, DoneBefore(by_done_[end - 1].call));
    return Txns(txns_by_done_).subspan(begin, end - begin);
  }

 private:
  struct Write {
    std::uint32_t txn = 0;
    std::uint64_t call = 0;
    std::uint64_t done = 0;
  };

  std::size_t CalledUntil(std::uint64_t time) const {
    const auto called = [time](const Write& one) { return one.call <= time; };
    return std::size_t(absl::c_partition_point(by_call_, called) -
                       by_call_.begin());
  }
  std::size_t DoneBefore(std::uint64_t time) const {
    const auto done = [time](const Write& one) { return one.done < time; };
    return std::size_t(absl::c_partition_point(by_done_, done) -
                       by_done_.begin());
  }

  std::vector<Write> by_call_;  // `done`: the earliest from here to the end
  std::vector<Write> by_done_;  // `call`: the latest from the start to here
  std::vector<std::uint32_t> txns_by_call_;
  std::vector<std::uint32_t> txns_by_done_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_WRITES_IN_TIME_H_

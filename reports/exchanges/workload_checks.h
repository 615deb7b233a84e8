// The check of each data type. Findings are built as proof.h says.
// REQUIRES: each exchange passes ExchangeFormatError.
#ifndef WR_REPORTS_EXCHANGES_WORKLOAD_CHECKS_H_
#define WR_REPORTS_EXCHANGES_WORKLOAD_CHECKS_H_

#include <cstdint>
#include <functional>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {

// The exchanges of one data type, in the order of their calls.
class CallsOfType {
 public:
  // `history` must outlive this object.
  CallsOfType(const History* history, DataType type)
      : history_(*history), type_(type) {
    for (const Exchange& call : history->exchanges()) {
      if (call.type == type) calls_.emplace_back(call);
    }
  }

  const History& history() const { return history_; }
  DataType type() const { return type_; }
  bool empty() const { return calls_.empty(); }
  const Exchange& operator[](std::size_t i) const { return calls_[i]; }
  auto begin() const { return calls_.begin(); }
  auto end() const { return calls_.end(); }

 private:
  const History& history_;
  DataType type_;
  std::vector<std::reference_wrapper<const Exchange>> calls_;
};

// ---- value_checks.cc ----
CheckResult CheckEcho(const CallsOfType& calls);
CheckResult CheckUniqueIds(const CallsOfType& calls);

// ---- collection_checks.cc ----
// The final read of each node has every element that was acknowledged or read,
// and no read has an element that nobody added. Fills `stable_latencies_ns`,
// ascending: for each element of the load, the time from when it was first
// known to be in the set until the last read began that lacked it.
CheckResult CheckSet(const CallsOfType& calls,
                     std::vector<std::int64_t>* stable_latencies_ns);
// The final read of each node is the sum of all acknowledged adds and of some
// whose outcome is unknown. Any other read is within the range that the adds
// before it allow.
CheckResult CheckCounter(const CallsOfType& calls);
// Every read of a set or counter includes the adds acknowledged before it.
CheckResult CheckFreshReads(const CallsOfType& calls);
// Only enqueued elements are dequeued. If a final dequeue finds the queue
// empty, every acknowledged element has come out, except one for each dequeue
// with an unknown outcome. With Requirements::fresh_reads, no element comes out
// twice.
CheckResult CheckQueue(const CallsOfType& calls);

// ---- queue_order.cc ----
// If an element was acknowledged before another was sent, the other does not
// come out entirely before it. With Requirements::fresh_reads, a dequeue does
// not find the queue empty either. Without it, each dequeue with an unknown
// outcome may have been the first delivery of one element.
CheckResult CheckQueueOrder(const CallsOfType& calls);

// ---- log_check.cc ----
// Each offset has one message, and each message one offset. A poll returns
// ascending offsets without skipping any. It may end early, unless its request
// has "to_end": true. If its response has "starts": {KEY: OFFSET}, the system
// has trimmed the entries before that offset. The final polls return every
// acknowledged message, and some node lists each committed offset in the end.
CheckResult CheckLog(const CallsOfType& calls);

// ---- lock_check.cc ----
// An owner holds a lock from the response that grants it until its first
// release is sent. No two owners hold a lock at once. With
// Requirements::fresh_reads, a lock is refused only if someone may hold it.
CheckResult CheckLocks(const CallsOfType& calls);

// ---- refusal_check.cc ----
// Adds a finding for each compare-and-set that was refused because of the
// register's value, although no order of the other calls explains that.
void CheckRefusedCompareAndSets(const CallsOfType& calls, CheckResult* result);

// ---- jepsen_checks.cc: these use the checkers for Jepsen's histories ----
CheckResult CheckRegisters(const CallsOfType& calls);
// Inconclusive if many writes were acknowledged, and no transaction has read a
// write of another one. The weakest levels would allow that.
CheckResult CheckTxns(const CallsOfType& calls, TxnLevel level);

// For a check whose final read is missing. If a write has been acknowledged,
// the result is inconclusive, because no other check would notice its loss.
void NoteMissingFinalRead(const CallsOfType& calls, std::string why,
                          CheckResult* result);

}  // namespace wringer::reports

#endif  // WR_REPORTS_EXCHANGES_WORKLOAD_CHECKS_H_

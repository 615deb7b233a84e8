// A transaction on lists, and its record in the history.
//
// A value is a list that only grows, as in Elle (Kingsbury and Alvaro, 2020):
// " v3:0 v17:95". Each element names the transaction that appended it, and has
// a number. So a read shows which version it saw, and an append shows which
// version it replaced.
#ifndef WR_SIM_HARNESS_WORKLOADS_LIST_TRANSACTION_H_
#define WR_SIM_HARNESS_WORKLOADS_LIST_TRANSACTION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sim/harness/assertions.h"
#include "sim/harness/workloads/call_recorder.h"
#include "sim/harness/workloads/store.h"

namespace wringer::sim {

// For each key and element that any client has seen: the element before it.
using ListPredecessors =
    absl::flat_hash_map<std::pair<reports::KeyId, reports::Tag>, reports::Tag>;

// All functions may yield. After an error of the store, the others do nothing,
// and Commit records the failure.
class ListTransaction {
 public:
  // Records the call, and begins the transaction. The pointers must outlive
  // this object.
  ListTransaction(CallRecorder* calls, Assertions* assertions, Store* store,
                  ListPredecessors* order, NodeId client);

  // Returns the number of the last element, or `initial` if there is none.
  // REQUIRES: this is the first use of the key.
  std::int64_t Read(Slice key, std::int64_t initial);
  // REQUIRES: this is the first append to the key.
  void Append(Slice key, std::int64_t number);
  // The numbers that were read must have this sum.
  void ExpectSum(std::int64_t sum) { record().expected_sum = sum; }
  // The versions that it has read, by key.
  const std::vector<reports::TxnAccess>& accesses() {
    return record().accesses;
  }
  // Call it once.
  absl::Status Commit();

 private:
  struct Tail {
    reports::Tag last = reports::kInitialTag;
    reports::Tag before_last = reports::kInitialTag;
    std::optional<std::int64_t> number{};
  };

  // Both results are valid until the next yield.
  reports::Transaction& record() { return call_recorder_.txn(txn_index_); }
  reports::TxnAccess& AccessOf(Slice key) {
    return call_recorder_.AccessOf(txn_index_, key);
  }
  // Also checks that the list has the order of all that were seen before.
  Tail Parse(Slice key, Slice list);

  CallRecorder& call_recorder_;
  Assertions& assertions_;
  Store& store_;
  ListPredecessors& predecessors_;
  const NodeId client_;
  const std::size_t txn_index_;
  absl::Status status_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_LIST_TRANSACTION_H_

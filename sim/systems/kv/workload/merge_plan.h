// The `merge` operations of the workload. They change counters and sets that
// several regions write at the same time.
//
// Half of them add 1 to a counter, and a quarter insert a unique element into a
// set. The others insert or remove an element that operations with nearby ids
// share, so that elements are removed, and inserted again. The id of an
// operation determines all of this. So a scenario that lists its operations
// needs only their ids.
//
// In the history, `found` of an acknowledged change of a set says whether the
// set had the element just before the change.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_MERGE_PLAN_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_MERGE_PLAN_H_

#include <cstdint>
#include <map>
#include <string>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/txn/batch.h"
#include "reports/history/history.h"

namespace wringer::sim {

struct MergePlan {
  std::string key;        // "counter/0" or "set/1"
  std::string element{};  // of the set
  bool removes = false;   // removes the element
};

MergePlan PlanMerge(OpId id);
// Returns the operation that makes the change, for designs that can merge.
txn::Op MergeOpOf(const MergePlan& plan, OpId id);
// For designs that cannot merge: the new value to write after a client has read
// `value`, which is empty if the key has no value.
std::string ApplyMergePlan(const MergePlan& plan, const std::string& value);
bool IsSetKey(Slice key);
// Whether the set `value` has the element of `plan`.
bool HasElement(const MergePlan& plan, const std::string& value);

struct MergeLosses {
  std::uint64_t acknowledged = 0;   // acknowledged changes
  std::uint64_t missing = 0;        // acknowledged, but missing at the end
  std::uint64_t applied_twice = 0;  // additions that took effect twice
};
// `values`: what the counters and sets hold at the end, by key. A removal takes
// out only the insertions that it has seen (an observed-remove set). So an
// element must be present if it was inserted after all its removals had ended.
// It must be absent if a removal has seen its only insertion. Otherwise both
// are right.
MergeLosses CompareMerges(const reports::History& history,
                          const std::map<std::string, std::string>& values);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_MERGE_PLAN_H_

// The operations of one client on the set, the counter and the log of a
// workload, under the keys "set", "counter" and "log". They are recorded as
// exchanges, which reports/exchanges checks.
#ifndef WR_SIM_HARNESS_WORKLOADS_COLLECTION_CLIENT_H_
#define WR_SIM_HARNESS_WORKLOADS_COLLECTION_CLIENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/harness/workloads/call_recorder.h"
#include "sim/harness/workloads/store.h"

namespace wringer::sim {

// The data types that have a weight in `mix`.
std::vector<reports::DataType> CollectionsOf(const MixSpec& mix);

// Every function may yield. `type` is kSet, kCounter or kLog, and errors are as
// in outcome.h.
class CollectionClient {
 public:
  // The pointers must outlive this object.
  CollectionClient(CallRecorder* calls, Store* store, NodeId client)
      : calls_(*calls), store_(*store), client_(client) {}

  // Adds a new element, a small delta, or a new entry.
  absl::Status Write(reports::DataType type, reports::Phase phase);
  // Reads everything; of the log, what this client has not read yet.
  absl::Status Read(reports::DataType type, reports::Phase phase);

 private:
  // Each returns the response, as JSON.
  absl::StatusOr<std::string> SendWrite(reports::DataType type,
                                        std::int64_t value);
  absl::StatusOr<std::string> SendRead(reports::DataType type);

  CallRecorder& calls_;
  Store& store_;
  const NodeId client_;
  std::int64_t next_offset_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_COLLECTION_CLIENT_H_

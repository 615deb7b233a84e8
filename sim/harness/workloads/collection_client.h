// The operations of one client on the set, counter, log, queue and lock of a
// workload. Their keys are "set", "counter", "log", "queue", and "lock1",
// "lock2" and so on. They are recorded as exchanges, which reports/exchanges
// checks.
#ifndef WR_SIM_HARNESS_WORKLOADS_COLLECTION_CLIENT_H_
#define WR_SIM_HARNESS_WORKLOADS_COLLECTION_CLIENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/random.h"
#include "sim/harness/workloads/call_recorder.h"
#include "sim/harness/workloads/store.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim {

struct WeightedType {
  reports::DataType type;
  std::uint32_t weight;
};
// The data types that have a weight in `mix`.
std::vector<WeightedType> CollectionsOf(const MixSpec& mix);

// The lock for which all clients contend.
struct SharedLock {
  std::uint64_t number = 1;
  int holders = 0;
  int refusals_without_holder = 0;
};

// Every function may yield. `type` is one of CollectionsOf, and errors are as
// in outcome.h.
class CollectionClient {
 public:
  // All must outlive the client.
  struct Dependencies {
    CallRecorder* call_recorder = nullptr;
    Store* store = nullptr;
    NodeRuntime* runtime = nullptr;
    RandomStream* random = nullptr;
    SharedLock* lock = nullptr;
    NodeId client{};
    Nanos max_lock_hold_time = 0;  // of a lock
  };
  explicit CollectionClient(const Dependencies& parts)
      : deps_(parts), store_(*parts.store) {}

  // Makes one operation of the load. The lock ignores `writes`.
  void RunOperation(reports::DataType type, bool writes, reports::Phase phase);
  // If this client has read from the log, it reads the rest. The final reads
  // have new clients, which cannot show that a consumer's position is broken.
  void ReadRestOfLog();
  // Reads everything, or drains the queue. Does nothing for the lock.
  absl::Status FinalRead(reports::DataType type);
  // Adds something, or acquires and releases a new lock.
  absl::Status FinalWrite(reports::DataType type);

  // These two record nothing. PingRead changes no recorded object. PingWrite
  // REQUIRES a key that the workload does not use.
  absl::Status PingRead(reports::DataType type, Slice key);
  absl::Status PingWrite(reports::DataType type, Slice key);

 private:
  // Records `request`, a JSON object, and the response that `send` returns.
  absl::Status Record(reports::DataType type, reports::ExchangeKind kind,
                      reports::Phase phase, std::string request,
                      absl::FunctionRef<absl::StatusOr<std::string>()> send);
  std::int64_t UniqueValue() const;
  absl::Status Write(reports::DataType type, reports::Phase phase);
  absl::Status Read(reports::DataType type, reports::Phase phase);
  absl::StatusOr<std::string> SendWrite(reports::DataType type, Slice key,
                                        std::int64_t value);
  absl::StatusOr<std::string> SendRead(reports::DataType type);
  // Returns false if the queue is empty.
  absl::StatusOr<bool> Dequeue(reports::Phase phase);
  absl::Status UseLock(reports::Phase phase, Nanos hold);

  const Dependencies deps_;
  Store& store_;
  std::int64_t next_offset_ = 0;  // of the log
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_COLLECTION_CLIENT_H_

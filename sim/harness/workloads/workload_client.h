// A client that draws the operations of [workload], asks a Store for them, and
// records what it sees. Registers ("k3"), lists ("list3") and accounts
// ("account3") are separate keys.
#ifndef WR_SIM_HARNESS_WORKLOADS_WORKLOAD_CLIENT_H_
#define WR_SIM_HARNESS_WORKLOADS_WORKLOAD_CLIENT_H_

#include <string>

#include "engine/base/random.h"
#include "sim/harness/workloads/list_transaction.h"

namespace wringer::sim {

// What the clients of a run share.
struct WorkloadState {
  StringSet registers;  // the keys that were used
  StringSet lists;
  ListOrder order;
};

// Every function may yield, and must run on a fiber of `runtime`.
class WorkloadClient {
 public:
  // All must outlive the client.
  struct Parts {
    const Scenario* scenario = nullptr;
    BlackBox* run = nullptr;
    NodeRuntime* runtime = nullptr;
    Store* store = nullptr;
    WorkloadState* state = nullptr;
    NodeId recorded_as{};
  };
  explicit WorkloadClient(const Parts& parts);

  // After a pause, prepares the store and tries a write. Records nothing.
  absl::Status Prepare();
  // Waits as workload.pace says, and makes one operation of workload.mix.
  void CallNext();
  // Reads every key that was used. After several failures in a row, it gives up
  // and returns the last.
  absl::Status ReadAll();

 private:
  absl::StatusOr<std::string> Get(const std::string& key, bool local);
  void Put(const std::string& key);
  void CompareAndSet(const std::string& key);
  // Returns false after it has recorded the error.
  bool Succeeded(reports::OpIndex op, const absl::Status& status);
  ListTransaction NewTransaction();
  void UseLists();
  void Transfer();
  absl::Status ReadAccounts();

  const Parts parts_;
  const WorkloadSpec& workload_;
  CallRecorder& calls_;
  Store& store_;
  RandomStream random_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_WORKLOAD_CLIENT_H_

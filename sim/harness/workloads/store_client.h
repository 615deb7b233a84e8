// The clients of a system that implements Store: they turn the operations of
// workload.mix into its calls, and record what they see.
//
// Registers, lists ("list3") and accounts ("account3") are separate keys. The
// names of registers show their use (generator.h):
//
//   k3    contended
//   w17   kept
//   f3    fresh
//   c5    written once, and then changed by every fourth compare-and-set
//   d9    written, deleted, and perhaps written and deleted again
//
// A list is replaced by a new one after a few appends, because creating a key
// takes other code than changing it.
#ifndef WR_SIM_HARNESS_WORKLOADS_STORE_CLIENT_H_
#define WR_SIM_HARNESS_WORKLOADS_STORE_CLIENT_H_

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/harness/deployment.h"
#include "sim/harness/workloads/client.h"
#include "sim/harness/workloads/collection_client.h"
#include "sim/harness/workloads/list_transaction.h"

namespace wringer::sim {

// The plan for a ClientWorkload with StoreClients.
WorkloadPlan StorePlanOf(const Scenario& scenario);

class StoreClients : public ClientProcesses {
 public:
  // What the clients of a run share.
  struct State {
    StringSet register_keys;  // the keys that were used
    StringSet list_keys;
    ListPredecessors list_predecessors;
    std::uint64_t compare_and_sets = 0;
    // Keys of the delete workload that no client is using, with and without a
    // value.
    std::deque<std::string> keys_to_delete;
    std::deque<std::string> deleted_keys;
    std::uint64_t short_lived_key_count = 0;
    struct ListSlot {
      std::uint64_t generation = 0;
      std::uint64_t appends = 0;
    };
    std::map<std::uint64_t, ListSlot> list_slots;
    std::uint64_t max_list_length = 0;
    SharedLock lock;
  };

  void Launch(const Context& context, std::function<void(Client*)> body) final;

 protected:
  // Both must outlive this object.
  StoreClients(Testbed* testbed, CallRecorder* calls);
  ~StoreClients() = default;

  // Starts a new process on `machine`, which knows only `servers`, and calls
  // `body` on a fiber of it. REQUIRES: no process runs there.
  virtual void StartClient(NodeId machine, std::vector<NodeId> servers,
                           std::function<void(Store*)> body) = 0;

 private:
  Testbed* const testbed_;
  CallRecorder* const recorder_;
  State state_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_STORE_CLIENT_H_

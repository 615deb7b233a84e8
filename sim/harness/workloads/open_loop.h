// A load whose operations are due at times that do not depend on responses:
// at random intervals, or as workload.script says.
//
// A client has at most one operation in flight. If it is busy when one is due,
// the next free client takes it. If all are busy, the operation is skipped.
#ifndef WR_SIM_HARNESS_WORKLOADS_OPEN_LOOP_H_
#define WR_SIM_HARNESS_WORKLOADS_OPEN_LOOP_H_

#include <optional>
#include <vector>

#include "engine/base/random.h"
#include "engine/env/fibers.h"
#include "sim/harness/workloads/generator.h"
#include "sim/scenario/scenario.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class OpenLoop {
 public:
  // `gap` is the mean time between two operations; 0 gives none. The pointers
  // must outlive this object, and the world must not run after it.
  OpenLoop(World* world, const Scenario* scenario,
           const OperationGenerator* generator, Nanos gap);

  // Call it when the load begins, after the clients' fibers were spawned.
  void Start() { ScheduleNext(); }
  // Wakes the clients that wait. Does not yield.
  void Stop();
  // False if no more operations will be due. Only a script has an end.
  bool running() const { return running_; }

  // Parks the calling fiber of `client` until it has an operation. Returns
  // nothing after Stop.
  std::optional<Operation> AwaitOperation(NodeId client);

 private:
  struct ClientSlot {
    env::FiberId waiting_fiber{};
    std::optional<Operation> op{};
  };

  void ScheduleNext();
  void Dispatch();
  void Wake(std::size_t client);

  World& world_;
  const Scenario& scenario_;
  const OperationGenerator& generator_;
  const Nanos mean_interval_;
  RandomStream random_;
  std::vector<ScriptedOp> script_;  // in order of time
  std::size_t script_position_ = 0;
  std::vector<ClientSlot> slots_;  // by client, from 0
  Nanos next_due_at_ = 0;          // since the start of the load
  bool running_ = false;
  bool stopped_ = false;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_WORKLOADS_OPEN_LOOP_H_

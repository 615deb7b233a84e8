// Records a run for a later report: gets everything that oracles get, every
// event and every message, and may inspect nodes between events.
#ifndef WR_SIM_ORACLE_WITNESS_H_
#define WR_SIM_ORACLE_WITNESS_H_

#include <functional>
#include <optional>

#include "engine/replica/contract/introspection.h"
#include "sim/core/message_watcher.h"
#include "sim/core/world.h"
#include "sim/oracle/oracle.h"

namespace wringer::sim {

class RunWitness : public Oracle, public WorldObserver, public MessageWatcher {
 public:
  // Returns nullopt for a node that is down. Valid while the run lasts.
  using LookAt = std::function<std::optional<replica::ReplicaView>(NodeId)>;

  // Called before the first event. A witness must never change the run.
  virtual void Attach(const World*, LookAt) {}
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_WITNESS_H_

// env::MessageBus of one party (a replica, a config-service member or a client)
// for one incarnation.
//
// The constructor connects the party to the network. Fence() disconnects it; it
// is called at the instant of a crash, before anything of the node is
// destroyed. A message that the dead node still tries to send is dropped and
// recorded as a defect.
#ifndef WR_SIM_WORLD_NET_SIM_BUS_H_
#define WR_SIM_WORLD_NET_SIM_BUS_H_

#include <string>

#include "engine/env/message_bus.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

class SimBus final : public env::MessageBus {
 public:
  // REQUIRES: runtime->alive(), the network has the party, and no other bus of
  // the party is attached. `network` and `runtime` must outlive the bus.
  SimBus(SimNetwork* network, NodeRuntime* runtime);
  ~SimBus() override;  // calls Fence()
  SimBus(const SimBus&) = delete;
  SimBus& operator=(const SimBus&) = delete;

  void Fence();

  // env::MessageBus.
  std::string AcquireBuffer() override;
  void Send(NodeId to, std::string bytes) override;
  bool IsBacklogged(NodeId to) const override;
  void SendUrgent(NodeId to, std::string bytes) override;
  void SetReceiver(env::MessageReceiver* receiver) override;
  Nanos QueueingDelay() const override;

 private:
  friend class SimNetwork;

  SimNetwork* network_;
  NodeRuntime* runtime_;
  std::uint32_t party_index_ = 0;
  Incarnation incarnation_;
  env::MessageReceiver* receiver_ = nullptr;
  Nanos arrival_time_ = 0;  // true time, of the message that is being delivered
  bool fenced_ = false;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_NET_SIM_BUS_H_

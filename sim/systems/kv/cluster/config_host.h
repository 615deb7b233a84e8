// Runs the "scripted" config service: a simplified service that is not
// replicated. It has only one node, named m1.
//
// The state of this service is never lost. While m1 is down, the service just
// does not answer.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_CONFIG_HOST_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_CONFIG_HOST_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/config_service/config_service.h"
#include "engine/env/message_bus.h"
#include "sim/world/core/node_runtime.h"
#include "sim/world/net/sim_bus.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

class ConfigHost final : private env::MessageReceiver,
                         private env::TimerTarget {
 public:
  ConfigHost(World* world, SimNetwork* network, env::Trace* trace, NodeId id,
             const config_service::ConfigServiceOptions& options,
             std::uint64_t cluster);
  ~ConfigHost() override;

  void Boot();
  void Kill();
  bool up() const { return bus_ != nullptr; }
  const replication::ClusterView& view() const { return service_.view(); }
  // `hook` is called with every view that the service installs. It must not
  // change anything.
  void set_on_view(std::function<void(const replication::ClusterView&)> hook) {
    on_view_ = std::move(hook);
  }

  // Appoints `primary` in the next epoch, as soon as no other lease is valid.
  // `in_sync` names the new in-sync replicas; if it is empty, the service
  // chooses them. Returns false if `primary` or a node of `in_sync` is not in
  // sync now, or if a non-empty `in_sync` lacks `primary`. REQUIRES: up().
  bool Grant(NodeId primary, const std::vector<NodeId>& in_sync);

 private:
  void OnMessage(NodeId from, Slice bytes) override;
  void OnTimer(std::uint64_t cookie) override;
  void ReportNewView();
  void SendAll(const config_service::ConfigService::Output& output);

  SimNetwork* network_;
  env::Trace* trace_;
  config_service::ConfigServiceOptions options_;
  std::uint64_t cluster_id_;
  NodeRuntime runtime_;
  config_service::ConfigService service_;
  std::unique_ptr<SimBus> bus_;
  std::function<void(const replication::ClusterView&)> on_view_;
  Epoch reported_epoch_;
  std::string reply_buffer_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_CONFIG_HOST_H_

// The state of a replica in one line.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_REPLICA_TEXT_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_REPLICA_TEXT_H_

#include <optional>
#include <string>

#include "engine/replica/contract/introspection.h"

namespace wringer::sim {

// Its role and term, and how far its log is written, durable and applied. An
// empty `view` means that the node is down.
std::string ReplicaText(const std::optional<replica::ReplicaView>& view);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_REPLICA_TEXT_H_

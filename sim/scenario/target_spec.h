// What a fault or a link override applies to: a node by name, the nodes of a
// zone, or a role, which is resolved at the moment when the fault fires.
//
// Written "n3", "m1" (config service), "c2" (client), "zone:east", "leader".
#ifndef WR_SIM_SCENARIO_TARGET_SPEC_H_
#define WR_SIM_SCENARIO_TARGET_SPEC_H_

#include <cstdint>
#include <string>

#include "engine/base/types.h"

namespace wringer::sim {

enum class Role : std::uint8_t {
  kLeader,        // leader or primary with the highest term or epoch
  kOldLeader,     // the last leader that a fault hit, or else the former leader
  kFollowers,     // every replica except the leader
  kFollower,      // one of them that is running, drawn
  kOthers,        // every replica that the fault does not name elsewhere
  kMinority,      // (n - 1) / 2 of the n replicas, drawn
  kAny,           // a random replica
  kAll,           // every replica
  kClients,       // every client
  kConfig,        // every member of the config service
  kConfigLeader,  // the member that leads a raft config service
  kLeaders,       // every node that leads a group
  kTriggerNode,   // the node on which the fault's trigger occurred
};

struct Target {
  enum class Kind : std::uint8_t { kNode, kZone, kRole };
  Kind kind = Kind::kNode;
  NodeId node = kNoNode;   // kNode
  std::string zone;        // kZone
  Role role = Role::kAny;  // kRole
  bool operator==(const Target&) const = default;

  static Target Node(NodeId id) { return {Kind::kNode, id, {}, Role::kAny}; }
  static Target Of(Role role) { return {Kind::kRole, kNoNode, {}, role}; }
  static Target InZone(std::string name) {
    return {Kind::kZone, kNoNode, std::move(name), Role::kAny};
  }
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_TARGET_SPEC_H_

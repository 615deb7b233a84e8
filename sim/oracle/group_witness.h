// GroupWitness is an extra interface for a RunWitness in a cluster with shards.
// It lets the witness get the reports of all groups, not only of the first one.
#ifndef WR_SIM_ORACLE_GROUP_WITNESS_H_
#define WR_SIM_ORACLE_GROUP_WITNESS_H_

#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/shard/table.h"
#include "sim/oracle/oracle.h"

namespace wringer::sim {

// The initial state of a group.
struct FirstGroup {
  GroupId group;
  std::vector<NodeId> nodes;
  std::vector<shard::KeyRange> keys;  // the keys that the group owns
};

class GroupWitness {
 public:
  virtual ~GroupWitness() = default;
  // Called before the first event, once for each data group, in order. Returns
  // the oracle that gets the group's reports during the run; null for the first
  // group.
  virtual Oracle* AttachGroup(const FirstGroup& group) = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_GROUP_WITNESS_H_

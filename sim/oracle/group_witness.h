// A RunWitness (witness.h) watches a run and records what happens. It has
// nothing to do with a Raft witness. Replicas report to it what they do, for
// example that they appended a log entry. But it gets these reports only from
// the first data group. To get them from the other data groups too, a
// RunWitness also implements GroupWitness.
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
  // Called once for each data group, in order, before the run begins. Returns
  // the object to which the replicas of this group will report. Returns null
  // for the first data group, because that group already reports to the
  // RunWitness itself.
  virtual Oracle* AttachGroup(const FirstGroup& group) = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_GROUP_WITNESS_H_

// Records over time which group owned which keys, and which nodes were the
// members of each group.
#ifndef WR_SIM_KV_CLUSTER_DATED_TABLE_H_
#define WR_SIM_KV_CLUSTER_DATED_TABLE_H_

#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/shard/table.h"

namespace wringer::sim {

struct DatedTable {
  Nanos since = 0;  // 0 is the start of the load
  shard::Table table;
};

struct DatedMembers {
  Nanos since = 0;  // 0 is the start of the load
  GroupId group;
  std::vector<NodeId> members;  // ascending
};

}  // namespace wringer::sim

#endif  // WR_SIM_KV_CLUSTER_DATED_TABLE_H_

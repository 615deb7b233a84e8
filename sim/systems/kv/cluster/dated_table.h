// The history of which group owned which keys.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_DATED_TABLE_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_DATED_TABLE_H_

#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/shard/table.h"
#include "sim/harness/shard_map.h"

namespace wringer::sim {

struct TimestampedTable {
  Nanos since = 0;  // 0 is the start of the load
  shard::Table table;
};

// The same for RunResult::shard_map_history.
std::vector<TimestampedShardMap> ShardMapsOf(
    std::vector<TimestampedTable> tables);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_DATED_TABLE_H_

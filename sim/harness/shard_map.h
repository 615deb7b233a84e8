// If a system divides its keys among groups of nodes: which group owned which
// keys over time, and which nodes were its members.
#ifndef WR_SIM_HARNESS_SHARD_MAP_H_
#define WR_SIM_HARNESS_SHARD_MAP_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::sim {

class ShardMap {
 public:
  struct Shard {
    // Texts that sort as the shards do; empty: no bound.
    std::string begin;
    std::string end;
    std::string range_description;  // the range in words
    std::uint32_t group = 0;
  };

  virtual ~ShardMap() = default;
  virtual std::vector<Shard> Shards() const = 0;
  virtual std::uint32_t GroupOf(Slice key) const = 0;
  // The group at which a scan from `bound` begins; 0 if it uses all groups.
  virtual std::uint32_t FirstGroupOfScan(Slice bound) const = 0;
};

struct TimestampedShardMap {
  Nanos since = 0;  // 0 is the start of the load
  std::shared_ptr<const ShardMap> map;
};

struct TimestampedMembers {
  Nanos since = 0;  // 0 is the start of the load
  GroupId group;
  std::vector<NodeId> members;  // ascending
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_SHARD_MAP_H_

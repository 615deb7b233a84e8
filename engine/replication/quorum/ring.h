// Finds the owners of a key: the next N nodes on a hash ring (consistent
// hashing; Karger et al. 1997, Dynamo section 4.2).
#ifndef WR_ENGINE_REPLICATION_QUORUM_RING_H_
#define WR_ENGINE_REPLICATION_QUORUM_RING_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::replication::quorum {

class Ring {
 public:
  // REQUIRES: 0 < owners <= members.size().
  Ring(const std::vector<NodeId>& members, std::size_t owners);

  // The owners of `key`, in ring order; or `members` if all own every key.
  const std::vector<NodeId>& Owners(Slice key) const;
  bool Owns(NodeId node, Slice key) const;

 private:
  std::vector<std::uint64_t> points_;  // ascending; empty if all own every key
  // For each point, the owners of the keys up to it. Without points, all
  // members.
  std::vector<std::vector<NodeId>> owners_;
};

}  // namespace wringer::replication::quorum

#endif  // WR_ENGINE_REPLICATION_QUORUM_RING_H_

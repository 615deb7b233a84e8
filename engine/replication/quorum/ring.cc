#include "engine/replication/quorum/ring.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/base/random.h"

namespace wringer::replication::quorum {

namespace {
// The number of points of each node on the ring. More points give more equal
// shares.
constexpr std::uint64_t kPointsPerNode = 16;
}  // namespace

Ring::Ring(const std::vector<NodeId>& members, std::size_t owners) {
  WR_CHECK(owners > 0);
  WR_CHECK(owners <= members.size());
  if (owners == members.size()) {
    owners_.push_back(members);
    return;
  }
  std::vector<std::pair<std::uint64_t, NodeId>> ring;
  for (NodeId node : members) {
    for (std::uint64_t i = 0; i < kPointsPerNode; ++i) {
      ring.emplace_back(Mix64(node.value() * kPointsPerNode + i), node);
    }
  }
  std::sort(ring.begin(), ring.end());
  for (std::size_t first = 0; first < ring.size(); ++first) {
    points_.push_back(ring[first].first);
    std::vector<NodeId>& next = owners_.emplace_back();
    for (std::size_t i = first; next.size() < owners; ++i) {
      const NodeId node = ring[i % ring.size()].second;
      if (!absl::c_linear_search(next, node)) next.push_back(node);
    }
  }
}

const std::vector<NodeId>& Ring::Owners(Slice key) const {
  if (points_.empty()) return owners_.front();
  const auto at = std::lower_bound(points_.begin(), points_.end(), Hash64(key));
  return owners_[at == points_.end() ? 0 : std::size_t(at - points_.begin())];
}

bool Ring::Owns(NodeId node, Slice key) const {
  return absl::c_linear_search(Owners(key), node);
}

}  // namespace wringer::replication::quorum

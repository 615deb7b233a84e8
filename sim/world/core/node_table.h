// Finds a node by its id with two memory reads.
#ifndef WR_SIM_WORLD_CORE_NODE_TABLE_H_
#define WR_SIM_WORLD_CORE_NODE_TABLE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "engine/base/check.h"
#include "engine/base/types.h"

namespace wringer::sim {

class NodeRuntime;

class NodeTable {
 public:
  static constexpr std::uint32_t kNodeIdMax = 1u << 20;

  // Returns null if no node has this id.
  NodeRuntime* Find(NodeId id) const {
    const std::size_t page = id.value() / kNodesPerPage;
    if (page >= pages_.size() || pages_[page] == nullptr) return nullptr;
    return (*pages_[page])[id.value() % kNodesPerPage];
  }

  // Registers a node, or removes it if `node` is null. REQUIRES: the id is free
  // when registering, and in use when removing.
  void Set(NodeId id, NodeRuntime* node) {
    WR_CHECK(id != kNoNode);
    WR_CHECK(id.value() < kNodeIdMax);
    const std::size_t page = id.value() / kNodesPerPage;
    if (page >= pages_.size()) pages_.resize(page + 1);
    if (pages_[page] == nullptr) pages_[page] = std::make_unique<Page>();
    NodeRuntime*& entry = (*pages_[page])[id.value() % kNodesPerPage];
    WR_CHECK((entry == nullptr) != (node == nullptr));
    entry = node;
  }

  // Returns the nodes sorted by id.
  std::vector<NodeRuntime*> All() const {
    std::vector<NodeRuntime*> all;
    for (const std::unique_ptr<Page>& page : pages_) {
      if (page == nullptr) continue;
      for (NodeRuntime* node : *page) {
        if (node != nullptr) all.push_back(node);
      }
    }
    return all;
  }

 private:
  static constexpr std::uint32_t kNodesPerPage = 64;
  using Page = std::array<NodeRuntime*, kNodesPerPage>;
  std::vector<std::unique_ptr<Page>> pages_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_NODE_TABLE_H_

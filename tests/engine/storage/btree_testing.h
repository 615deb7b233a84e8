// Shared by the tests of the B-tree engine: a check of every page of a tree.
#ifndef WR_TESTS_ENGINE_STORAGE_BTREE_TESTING_H_
#define WR_TESTS_ENGINE_STORAGE_BTREE_TESTING_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/storage/btree/btree_engine.h"
#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage::btree {

inline BtreeEngine& Btree(EngineBoot& boot) {
  return static_cast<BtreeEngine&>(boot.engine());
}

// Checks one version of the tree: order, counts, levels, how full nodes are,
// and that every page has one owner.
class TreeCheck {
 public:
  explicit TreeCheck(PageStore* store) : store_(store) {}

  // REQUIRES: called on a fiber, and no subtree waits to be freed.
  void Run(const NodePointer& root) {
    if (!root.is_null()) Visit(root, "", std::nullopt);
    for (std::uint32_t page = 0; page < store_->map().end(); ++page) {
      EXPECT_EQ(store_->map().in_tree(page), pages_.count(page) == 1)
          << "page " << page;
    }
    // The last node of a level may be nearly empty, and those beside a key that
    // needs several pages.
    for (std::size_t level = 0; level < small_.size(); ++level) {
      EXPECT_LE(small_[level], 1 + 2 * long_nodes_) << "level " << level;
    }
  }
  std::size_t pages() const { return pages_.size(); }
  std::size_t levels() const { return small_.size(); }

 private:
  void Own(const Extent& extent) {
    for (std::uint32_t i = 0; i < extent.page_count; ++i) {
      EXPECT_TRUE(pages_.insert(extent.first_page + i).second) << "two owners";
    }
  }
  void Visit(const NodePointer& tree, const std::string& begin,
             const std::optional<std::string>& end) {
    Own(tree.extent());
    if (tree.page_count > 1) ++long_nodes_;
    auto loaded = store_->Load(tree);
    ASSERT_TRUE(loaded.ok()) << loaded.status();
    const Node& node = **loaded;
    const auto level = static_cast<std::size_t>(tree.level);
    if (small_.size() <= level) small_.resize(level + 1);
    NodePointer sum{.page = tree.page,
                    .crc = tree.crc,
                    .page_count = tree.page_count,
                    .level = tree.level};
    std::size_t bytes = kNodeHeaderBytes;
    for (std::size_t i = 0; i < node.size(); ++i) {
      std::string key;
      node.KeyAt(i, &key);
      if (level > 0 && i == 0) key = begin;
      EXPECT_GE(key, begin);
      if (end.has_value()) {
        EXPECT_LT(key, *end);
      }
      if (level == 0) {
        const Value value = node.ValueAt(i);
        bytes += EntryBytes(0, {.key = node.Suffix(i), .value = value});
        ++sum.entries;
        sum.has_overflow_values |= value.overflow;
        if (value.overflow) Own(store_->ExtentOf(value));
        continue;
      }
      const NodePointer child = node.ChildAt(i);
      bytes += EntryBytes(1, {.key = node.Suffix(i)});
      std::optional<std::string> next = end;
      if (i + 1 < node.size()) node.KeyAt(i + 1, &next.emplace());
      Visit(child, key, next);
      sum.entries += child.entries;
      sum.has_overflow_values |= child.has_overflow_values;
    }
    EXPECT_EQ(sum, tree);
    if (bytes < store_->page_bytes() / 5) ++small_[level];
  }

  PageStore* const store_;
  std::set<std::uint32_t> pages_;
  int long_nodes_ = 0;
  std::vector<int> small_;  // nodes of each level that are nearly empty
};

inline TreeCheck CheckTree(EngineBoot& boot) {
  TreeCheck check(&Btree(boot).store());
  boot.Do([&](StorageEngine&) { check.Run(Btree(boot).root()); });
  return check;
}

inline void WorkToTheEnd(EngineBoot& boot) {
  boot.Do([](StorageEngine& e) {
    while (e.HasWork()) ASSERT_TRUE(e.Work().ok());
  });
}

inline void MakeCheckpoint(EngineBoot& boot) {
  boot.Do([](StorageEngine& e) {
    const absl::Status status = e.Checkpoint();
    ASSERT_TRUE(status.ok()) << status;
  });
}

}  // namespace wringer::storage::btree

#endif  // WR_TESTS_ENGINE_STORAGE_BTREE_TESTING_H_

// One step of vacuum: moves pages from the end of the file to free pages nearer
// to its start, so that the file can shrink.
//
// A page does not record which node points to it, so the step walks the tree in
// key order. Inner nodes hold the page numbers of their children, so a leaf is
// read only if it must move or has values in separate pages. Every node that
// points to a moved page is rewritten with the new page number.
#ifndef WR_ENGINE_STORAGE_BTREE_VACUUM_H_
#define WR_ENGINE_STORAGE_BTREE_VACUUM_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/storage/btree/page_store.h"

namespace wringer::storage::btree {

class VacuumStep {
 public:
  // Moves nodes and values that use a page number >= `limit`. The step ends
  // after about `pages` moved pages, or after kNodesPerStep inner nodes.
  VacuumStep(PageStore* store, Edit* edit, std::uint32_t limit,
             std::uint32_t pages)
      : store_(store), edit_(edit), page_limit_(limit), page_budget_(pages) {}

  // Starts at the key `from`. Returns the new root, or the old root if nothing
  // was moved. May yield.
  absl::StatusOr<NodePointer> Run(const NodePointer& root, Slice from);
  // The key where the next step begins; none if the whole tree was visited.
  const std::optional<std::string>& resume_key() const { return resume_key_; }
  std::uint64_t moved_pages() const { return moved_pages_; }

 private:
  absl::StatusOr<NodePointer> Visit(const NodePointer& tree, Slice from);
  absl::StatusOr<NodePointer> VisitChildren(const NodePointer& tree,
                                            Slice from);
  absl::StatusOr<NodePointer> VisitValues(const NodePointer& leaf);
  absl::StatusOr<NodePointer> Move(const NodePointer& tree);
  absl::StatusOr<NodePointer> Rewrite(const NodePointer& tree,
                                      std::string image);
  bool IsBeyondLimit(const Extent& extent) const {
    return extent.first_page + extent.page_count > page_limit_;
  }
  bool BudgetExhausted() const {
    return moved_pages_ >= page_budget_ || visited_nodes_ >= kNodesPerStep;
  }

  static constexpr std::uint32_t kNodesPerStep = 64;

  PageStore* const store_;
  Edit* const edit_;
  const std::uint32_t page_limit_;
  const std::uint32_t page_budget_;
  std::uint32_t visited_nodes_ = 0;  // inner nodes visited so far
  std::uint64_t moved_pages_ = 0;
  std::optional<std::string> resume_key_;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_VACUUM_H_

#include "engine/storage/btree/vacuum.h"

#include <cstddef>
#include <cstring>
#include <utility>

#include "engine/base/marks.h"
#include "engine/base/status_macros.h"

namespace wringer::storage::btree {

absl::StatusOr<NodePointer> VacuumStep::Run(const NodePointer& root,
                                            Slice from) {
  if (root.is_null()) return root;
  WR_ASSIGN_OR_RETURN(const NodePointer moved, Visit(root, from));
  WR_RETURN_IF_ERROR(edit_->Flush());
  return moved;
}

absl::StatusOr<NodePointer> VacuumStep::Visit(const NodePointer& tree,
                                              Slice from) {
  if (tree.level > 0) return VisitChildren(tree, from);
  if (tree.has_overflow_values) return VisitValues(tree);
  return Move(tree);
}

absl::StatusOr<NodePointer> VacuumStep::VisitChildren(const NodePointer& tree,
                                                      Slice from) {
  WR_ASSIGN_OR_RETURN(const NodeRef node, store_->Load(tree));
  ++visited_nodes_;
  std::string image;
  const std::size_t first = node->ChildOf(from);
  for (std::size_t i = first; i < node->size() && !resume_key_.has_value();
       ++i) {
    if (i > first && BudgetExhausted()) {
      node->KeyAt(i, &resume_key_.emplace());
      break;
    }
    const NodePointer child = node->ChildAt(i);
    WR_ASSIGN_OR_RETURN(const NodePointer moved,
                        Visit(child, i == first ? from : Slice()));
    if (moved == child) continue;
    if (image.empty()) image.assign(node.image().data(), node.image().size());
    EncodePointer(moved, image.data() + node->ChildOffset(i));
  }
  return image.empty() ? Move(tree) : Rewrite(tree, std::move(image));
}

absl::StatusOr<NodePointer> VacuumStep::VisitValues(const NodePointer& leaf) {
  WR_ASSIGN_OR_RETURN(const NodeRef node, store_->Load(leaf));
  std::string image;
  std::string bytes;
  for (std::size_t i = 0; i < node->size(); ++i) {
    const Value value = node->ValueAt(i);
    if (!value.overflow || !IsBeyondLimit(store_->ExtentOf(value))) continue;
    WR_RETURN_IF_ERROR(store_->ReadValue(value, &bytes));
    Value moved;
    WR_ASSIGN_OR_RETURN(const bool placed,
                        edit_->WriteValue(bytes, &moved, page_limit_));
    if (!placed) continue;
    WR_MARK(kBtreePageMoved);
    edit_->Remove(store_->ExtentOf(value));
    moved_pages_ += store_->ExtentOf(value).page_count;
    if (image.empty()) image.assign(node.image().data(), node.image().size());
    std::memcpy(image.data() + node->ValueOffset(i), &moved.page, 4);
  }
  return image.empty() ? Move(leaf) : Rewrite(leaf, std::move(image));
}

// If the node ends after page `page_limit_`, copies it to free pages before
// that page. Returns `tree` if the node need not or cannot move.
absl::StatusOr<NodePointer> VacuumStep::Move(const NodePointer& tree) {
  if (!IsBeyondLimit(tree.extent())) return tree;
  WR_ASSIGN_OR_RETURN(const NodeRef node, store_->Load(tree));
  const Slice image = node.image();
  WR_ASSIGN_OR_RETURN(
      const NodePointer moved,
      edit_->WriteImage(tree, std::string(image.data(), image.size()),
                        page_limit_));
  if (moved.is_null()) return tree;
  WR_MARK(kBtreePageMoved);
  edit_->Remove(tree.extent());
  moved_pages_ += tree.page_count;
  return moved;
}

absl::StatusOr<NodePointer> VacuumStep::Rewrite(const NodePointer& tree,
                                                std::string image) {
  edit_->Remove(tree.extent());
  return edit_->WriteImage(tree, std::move(image));
}

}  // namespace wringer::storage::btree

#include "engine/storage/btree/scrub.h"

#include <memory>

#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/storage/btree/btree_engine.h"

namespace wringer::storage::btree {
namespace {

constexpr std::size_t kMaxBytesPerRead = 64 << 10;

}  // namespace

absl::Status ScrubStep::Visit(const NodePointer& tree, Slice from) {
  std::string image;
  WR_RETURN_IF_ERROR(CopyPages(tree.extent(), &image));
  Node node;
  if (Crc32c(image) != tree.crc) {
    return PageCorruptionError(tree.extent(), "wrong checksum");
  }
  if (!Node::Parse(image, &node) || node.level() != tree.level) {
    return PageCorruptionError(tree.extent(), "not a node");
  }
  if (tree.level > 0) return VisitChildren(node, from);
  return tree.has_overflow_values ? VisitValues(node, from) : absl::OkStatus();
}

absl::Status ScrubStep::VisitChildren(const Node& node, Slice from) {
  const std::size_t first = node.ChildOf(from);
  for (std::size_t i = first; i < node.size() && !resume_key_.has_value();
       ++i) {
    if (i > first && BudgetExhausted()) {
      node.KeyAt(i, &resume_key_.emplace());
      break;
    }
    if (node.level() == 1) WR_RETURN_IF_ERROR(ReadAhead(node, i));
    WR_RETURN_IF_ERROR(Visit(node.ChildAt(i), i == first ? from : Slice()));
  }
  return absl::OkStatus();
}

absl::Status ScrubStep::VisitValues(const Node& leaf, Slice from) {
  std::string bytes;
  bool first = true;
  for (std::size_t i = leaf.LowerBound(from); i < leaf.size(); ++i) {
    const Value value = leaf.ValueAt(i);
    if (!value.overflow) continue;
    if (!first && BudgetExhausted()) {
      leaf.KeyAt(i, &resume_key_.emplace());
      break;
    }
    first = false;
    const Extent extent = store_->ExtentOf(value);
    WR_RETURN_IF_ERROR(CopyPages(extent, &bytes));
    if (Crc32c(Slice(bytes).substr(0, value.length)) != value.crc) {
      return PageCorruptionError(extent, "wrong checksum of a value");
    }
  }
  return absl::OkStatus();
}

absl::Status ScrubStep::ReadAhead(const Node& parent, std::size_t i) {
  Extent run = parent.ChildAt(i).extent();
  if (run.first_page >= buffered_extent_.first_page &&
      run.first_page <
          buffered_extent_.first_page + buffered_extent_.page_count) {
    return absl::OkStatus();
  }
  while (++i < parent.size() &&
         run.page_count * store_->page_bytes() < kMaxBytesPerRead) {
    const Extent next = parent.ChildAt(i).extent();
    if (next.first_page != run.first_page + run.page_count) break;
    run.page_count += next.page_count;
  }
  return Read(run);
}

absl::Status ScrubStep::Read(const Extent& extent) {
  const std::size_t bytes = extent.page_count * store_->page_bytes();
  buffered_extent_ = {};
  WR_RETURN_IF_ERROR(file_->ReadAt(extent.first_page * store_->page_bytes(),
                                   bytes, &buffered_pages_));
  bytes_read_ += bytes;
  if (buffered_pages_.size() < bytes) {
    return PageCorruptionError(extent, "beyond the end of the file");
  }
  buffered_extent_ = extent;
  return absl::OkStatus();
}

absl::Status ScrubStep::CopyPages(const Extent& extent, std::string* out) {
  const bool there =
      extent.first_page >= buffered_extent_.first_page &&
      extent.first_page + extent.page_count <=
          buffered_extent_.first_page + buffered_extent_.page_count;
  if (!there) WR_RETURN_IF_ERROR(Read(extent));
  const std::size_t page_bytes = store_->page_bytes();
  out->assign(buffered_pages_,
              (extent.first_page - buffered_extent_.first_page) * page_bytes,
              extent.page_count * page_bytes);
  return absl::OkStatus();
}

absl::StatusOr<VerifyResult> BtreeEngine::Verify(std::uint64_t budget) {
  WR_ASSIGN_OR_RETURN(const std::unique_ptr<DeviceFile> file,
                      store_->OpenOnDevice());
  VerifyResult verified;
  if (!verify_from_.has_value()) {
    env::MutexLock lock(&work_mutex_);
    WR_RETURN_IF_ERROR(store_->VerifyHeader(file.get(), &verified.bytes));
    verify_from_.emplace();
  }
  const NodePointer root = tree_.root;  // a copy: merges continue meanwhile
  const PinnedView pin(store_, {.version = tree_.version});
  ScrubStep step(store_.get(), file.get(), budget);
  WR_RETURN_IF_ERROR(step.Run(root, *verify_from_));
  verify_from_ = step.resume_key();
  verified.bytes += step.bytes_read();
  verified.round_done = !verify_from_.has_value();
  return verified;
}

}  // namespace wringer::storage::btree

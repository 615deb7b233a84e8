// The background work of the B-tree engine: merging recent writes into the
// tree, checkpoints, and vacuum (moving pages so that the file can shrink).
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/storage/btree/btree_engine.h"
#include "engine/storage/btree/merge.h"
#include "engine/storage/btree/vacuum.h"

namespace wringer::storage::btree {
namespace {

constexpr std::size_t kKeysPerStep = 256;
constexpr std::size_t kBytesPerStep = 256 << 10;
constexpr std::size_t kSubtreesPerStep = 64;

}  // namespace

bool BtreeEngine::HasWork() const {
  return merging_ != nullptr || !removed_subtrees_.empty() || commit_due_ ||
         MemoryFull() || CheckpointDue() || vacuum_.has_value() ||
         ShouldVacuum();
}

absl::Status BtreeEngine::Work() {
  env::MutexLock lock(&work_mutex_);
  if (!HasWork()) return absl::OkStatus();
  WR_RETURN_IF_ERROR(journal_.latched_error());
  const bool idle =
      merging_ == nullptr && removed_subtrees_.empty() && !commit_due_;
  if (idle && CheckpointDue()) {
    commit_due_ = true;
    vacuum_allowed_ = true;
    bytes_since_checkpoint_ = 0;
    BeginMerge();
  } else if (idle && MemoryFull()) {
    BeginMerge();
  }
  return DoStep();
}

absl::Status BtreeEngine::Checkpoint() {
  env::MutexLock lock(&work_mutex_);
  WR_RETURN_IF_ERROR(journal_.latched_error());
  while (merging_ != nullptr) WR_RETURN_IF_ERROR(DoStep());
  commit_due_ = true;
  vacuum_allowed_ = true;
  bytes_since_checkpoint_ = 0;
  BeginMerge();
  while (commit_due_) WR_RETURN_IF_ERROR(DoStep());
  return absl::OkStatus();
}

absl::Status BtreeEngine::DoStep() {
  absl::Status status;
  if (merging_ != nullptr) {
    status = MergeStep();
  } else if (!removed_subtrees_.empty()) {
    status = FreeSubtreesStep();
  } else if (commit_due_) {
    status = CommitVersion();
  } else {
    status = Vacuum();
  }
  if (!status.ok()) Trace("storage.work_failed", status.message());
  return status;
}

void BtreeEngine::Install(Edit* edit, const NodePointer& root) {
  // Removed subtrees are not read, so the bytes in them are estimated.
  const std::uint64_t entries = tree_.root.entries;
  const std::uint64_t average = entries == 0 ? 0 : tree_.live_bytes / entries;
  for (const NodePointer& removed : edit->TakeRemovedTrees()) {
    edit->live_bytes_delta -=
        static_cast<std::int64_t>(removed.entries * average);
    removed_subtrees_.push_back(removed);
  }
  const auto live =
      static_cast<std::int64_t>(tree_.live_bytes) + edit->live_bytes_delta;
  tree_.live_bytes =
      static_cast<std::uint64_t>(std::max<std::int64_t>(live, 0));
  tree_.root = root;
  store_->Install(edit, ++tree_.version);
}

// ---- merging ----

void BtreeEngine::BeginMerge() {
  merge_ = {.range_deletes = recent_->RangeDeletes(),
            .keys = recent_->Keys(),
            .sequence = last_sequence_,
            .covered_lsn = journal_.end()};
  merging_ = std::exchange(recent_, std::make_shared<Changes>());
  if (TraceEnabled()) Trace("storage.checkpoint", "begins");
}

absl::Status BtreeEngine::MergeStep() {
  std::size_t end = merge_.next_key_index;
  for (std::size_t bytes = 0;
       end < merge_.keys.size() && end - merge_.next_key_index < kKeysPerStep &&
       bytes < kBytesPerStep;
       ++end) {
    bytes += merge_.keys[end].value.size();
  }
  if (!merge_.keys.empty() || !merge_.range_deletes.empty()) {
    WR_RETURN_IF_ERROR(MergeKeys(end));
  }
  if (end < merge_.keys.size()) return absl::OkStatus();
  tree_.sequence =
      WR_PLANTED(kBtreeHeadClaimsNewer) ? last_sequence_ : merge_.sequence;
  tree_.covered_lsn = merge_.covered_lsn;
  merge_ = {};
  merging_ = nullptr;
  return absl::OkStatus();
}

// Merges the keys before index `end`, and the deleted ranges below that key.
absl::Status BtreeEngine::MergeKeys(std::size_t end) {
  std::vector<RangeDelete> now;
  std::vector<RangeDelete> later;
  if (end == merge_.keys.size()) {
    now = merge_.range_deletes;
  } else {
    const Slice limit = merge_.keys[end].key;
    for (const RangeDelete& range : merge_.range_deletes) {
      if (range.begin < limit) {
        now.push_back({range.begin, std::min(range.end, limit)});
      }
      if (limit < range.end) {
        later.push_back({std::max(range.begin, limit), range.end});
      }
    }
  }
  Edit edit(store_);
  const absl::Span<const KeyChange> keys(merge_.keys);
  Merge merge(store_.get(), &edit, now,
              keys.subspan(merge_.next_key_index, end - merge_.next_key_index));
  if (WR_PLANTED(kBtreeSkipsFailedStep)) merge_.next_key_index = end;
  WR_ASSIGN_OR_RETURN(const NodePointer root, merge.Run(tree_.root));
  Install(&edit, root);
  merge_.range_deletes = std::move(later);
  merge_.next_key_index = end;
  return absl::OkStatus();
}

// ---- removed subtrees ----

absl::Status BtreeEngine::FreeSubtreesStep() {
  for (std::size_t n = 0; n < kSubtreesPerStep && !removed_subtrees_.empty();
       ++n) {
    const NodePointer tree = removed_subtrees_.back();
    removed_subtrees_.pop_back();
    const absl::Status freed = FreeTree(tree);
    if (freed.ok()) continue;
    removed_subtrees_.push_back(tree);
    return freed;
  }
  return absl::OkStatus();
}

// Releases the pages of the subtree's root and queues its children. Reads a
// leaf only if some of its values are stored in separate pages.
absl::Status BtreeEngine::FreeTree(const NodePointer& tree) {
  if (tree.level > 0 || tree.has_overflow_values) {
    WR_ASSIGN_OR_RETURN(const NodeRef node, store_->Load(tree));
    for (std::size_t i = 0; i < node->size(); ++i) {
      if (tree.level > 0) {
        removed_subtrees_.push_back(node->ChildAt(i));
      } else if (const Value value = node->ValueAt(i); value.overflow) {
        store_->Retire(store_->ExtentOf(value), tree_.version);
      }
    }
  }
  store_->Retire(tree.extent(), tree_.version);
  return absl::OkStatus();
}

absl::StatusOr<std::uint64_t> BtreeEngine::CountUnusedBytes() {
  env::MutexLock lock(&work_mutex_);
  std::uint64_t used = 0;
  std::vector<NodePointer> trees = removed_subtrees_;
  if (!tree_.root.is_null()) trees.push_back(tree_.root);
  while (!trees.empty()) {
    const NodePointer tree = trees.back();
    trees.pop_back();
    used += tree.extent().page_count;
    if (tree.level == 0 && !tree.has_overflow_values) continue;
    WR_ASSIGN_OR_RETURN(const NodeRef node, store_->Load(tree));
    for (std::size_t i = 0; i < node->size(); ++i) {
      if (tree.level > 0) {
        trees.push_back(node->ChildAt(i));
      } else if (const Value value = node->ValueAt(i); value.overflow) {
        used += store_->ExtentOf(value).page_count;
      }
    }
  }
  used += store_->PagesForRecovery();
  const std::uint64_t allocated = store_->map().allocated_pages();
  return (allocated - std::min(allocated, used)) * store_->page_bytes();
}

// ---- checkpoints ----

absl::Status BtreeEngine::CommitVersion() {
  if (barrier_) barrier_(tree_.sequence);
  FileHeader head{.generation = journal_.generation(),
                  .sequence = tree_.sequence,
                  .journal_id = journal_.id().value(),
                  .root = tree_.root,
                  .live_bytes = tree_.live_bytes};
  const absl::Status published = store_->CommitVersion(&head, tree_.version);
  if (!published.ok()) {
    if (store_->failed()) journal_.Latch(published);
    return published;
  }
  commit_due_ = false;
  checkpoint_sequence_ = tree_.sequence;
  ++checkpoints_;
  WR_MARK(kStorageCheckpoint);
  if (TraceEnabled()) {
    Trace("storage.checkpoint",
          absl::StrCat("checkpoint=", head.commit_number,
                       " of sequence=", head.sequence.value()));
  }
  journal_.DropBefore(tree_.covered_lsn);
  if (options_.btree.vacuum_pages == 0) return absl::OkStatus();
  env::MutexLock lock(&shrink_mutex_);
  return store_->Shrink();
}

// ---- vacuum ----

bool BtreeEngine::ShouldVacuum() const {
  const PageMap& map = store_->map();
  return vacuum_allowed_ && options_.btree.vacuum_pages > 0 &&
         map.free_pages() >=
             std::max<std::uint32_t>(8, map.allocated_pages() / 4);
}

absl::Status BtreeEngine::Vacuum() {
  const std::uint32_t pages = options_.btree.vacuum_pages;
  if (!vacuum_.has_value()) {
    const PageMap& map = store_->map();
    // Add `pages` of room for parent nodes, which are rewritten when a child
    // moves.
    vacuum_ = {.page_limit = map.end() - map.free_pages() + pages};
    vacuum_allowed_ = false;
  }
  Edit edit(store_);
  VacuumStep step(store_.get(), &edit, vacuum_->page_limit, pages);
  WR_ASSIGN_OR_RETURN(const NodePointer root,
                      step.Run(tree_.root, vacuum_->resume_key));
  vacuumed_bytes_ += step.moved_pages() * store_->page_bytes();
  if (root != tree_.root) Install(&edit, root);
  if (step.resume_key().has_value()) {
    vacuum_->resume_key = *step.resume_key();
    return absl::OkStatus();
  }
  // Make a checkpoint, because the old pages become free only after that.
  vacuum_.reset();
  commit_due_ = true;
  return absl::OkStatus();
}

}  // namespace wringer::storage::btree

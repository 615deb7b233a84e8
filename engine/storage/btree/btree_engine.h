// The B-tree engine: recent writes in memory, everything else in a tree of
// pages that never change while they are in use. README.md follows a key
// through the engine.
//
// A batch goes to the journal and then into a list in memory. When the list is
// full, a new list begins, and the old one is merged into the tree in steps:
// each step writes new pages and makes a new version of the tree in memory. So
// memory is freed without a checkpoint. A checkpoint merges everything, syncs,
// and records the newest version in the file header (`Head`), from which
// recovery starts. A "vacuum" moves pages to the front of the file, so that the
// file can shrink.
//
// Invariants:
//   1. A page that recovery or a read view may need is not written again.
//   2. The header names a version that holds all batches up to some sequence
//      number, and no later ones.
//   3. Every page that is read is checked against the checksum in its parent.
#ifndef WR_ENGINE_STORAGE_BTREE_BTREE_ENGINE_H_
#define WR_ENGINE_STORAGE_BTREE_BTREE_ENGINE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/storage/btree/changes.h"
#include "engine/storage/btree/page_store.h"
#include "engine/storage/btree/read_view.h"
#include "engine/storage/journal.h"
#include "engine/storage/options.h"
#include "engine/storage/storage_engine.h"

namespace wringer::storage::btree {

class BtreeEngine : public StorageEngine {
 public:
  BtreeEngine(const EngineOptions& options, env::Env* env, LogBarrier barrier);

  absl::StatusOr<RecoveryReport> Open() override;
  absl::Status Apply(const WriteBatch& batch, SequenceNumber seq,
                     Durability durability) override;
  absl::StatusOr<std::optional<std::string>> Get(Slice key,
                                                 const ReadView* view) override;
  absl::StatusOr<std::optional<Slice>> Find(Slice key,
                                            std::string* buffer) override;
  std::unique_ptr<ReadView> NewReadView() override;
  std::unique_ptr<Iterator> NewIterator(const ReadView* view) override;
  absl::Status Checkpoint() override;
  SequenceNumber durable_sequence() const override;
  SequenceNumber last_sequence() const override { return last_sequence_; }
  std::unique_ptr<Replacement> Replace() override;
  bool HasWork() const override;
  absl::Status Work() override;
  absl::StatusOr<VerifyResult> Verify(std::uint64_t budget) override;
  absl::StatusOr<std::uint64_t> CountUnusedBytes() override;
  EngineStats stats() const override;

  // For tests: the file, and the newest version of the tree in it.
  PageStore& store() { return *store_; }
  const NodePointer& root() const { return tree_.root; }

 private:
  friend class TreeReplacement;

  // The newest version of the tree.
  struct Tree {
    NodePointer root;
    std::uint64_t version = 0;
    std::uint64_t live_bytes = 0;
    SequenceNumber sequence{};  // the last batch in the tree
    Lsn covered_lsn{};          // the tree has all batches before this LSN
  };
  // The part of `merging_` that is not merged yet.
  struct MergeState {
    std::vector<RangeDelete> range_deletes;
    std::vector<KeyChange> keys;
    std::size_t next_key_index = 0;  // index into `keys`
    SequenceNumber sequence{};
    Lsn covered_lsn;
  };
  struct VacuumState {
    std::uint32_t page_limit = 0;  // pages from this number on are moved
    std::string resume_key{};
  };

  ViewState CurrentContents() const;
  // The value of `key` in the tree. False if it has none. May yield.
  absl::StatusOr<bool> ReadTree(NodePointer at, std::uint64_t version,
                                Slice key, std::string* value);
  absl::StatusOr<bool> ReadTreeFromFile(NodePointer at, std::uint64_t version,
                                        Slice key, std::string* value);
  absl::Status MakeRoom();

  // Steps of background work. REQUIRES: work_mutex_ is held.
  bool CheckpointDue() const {
    return bytes_since_checkpoint_ >= options_.checkpoint_bytes ||
           journal_.NeedsEarlyCheckpoint(options_.checkpoint_bytes);
  }
  bool MemoryFull() const { return recent_->bytes() >= merge_threshold_bytes_; }
  bool ShouldVacuum() const;
  absl::Status DoStep();
  void BeginMerge();
  absl::Status MergeStep();
  absl::Status MergeKeys(std::size_t end);
  absl::Status FreeSubtreesStep();
  absl::Status FreeTree(const NodePointer& tree);
  absl::Status CommitVersion();
  absl::Status Vacuum();
  void Install(Edit* edit, const NodePointer& root);
  absl::Status ReplaceContents(Edit* edit, const NodePointer& root,
                               SequenceNumber seq);

  bool TraceEnabled() const {
    return env_->trace->enabled(env::Component::kStorage);
  }
  void Trace(Slice word, Slice detail) const {
    env_->trace->Log(env::Component::kStorage, word, detail);
  }

  const EngineOptions options_;
  env::Env* const env_;
  const LogBarrier barrier_;
  const std::size_t merge_threshold_bytes_;  // changes are merged at this size
  const std::shared_ptr<PageStore> store_;
  Journal journal_;
  SequenceNumber last_sequence_;

  std::shared_ptr<Changes> recent_ = std::make_shared<Changes>();
  std::shared_ptr<const Changes> merging_;  // null: nothing is merged now
  Tree tree_;

  env::Mutex work_mutex_;
  // Held while the file is truncated, and while a Replacement (see Replace)
  // allocates pages. Otherwise the truncation could remove pages that were
  // allocated after it began.
  env::Mutex shrink_mutex_;
  MergeState merge_;
  // Their pages are still to be freed.
  std::vector<NodePointer> removed_subtrees_;
  std::optional<VacuumState> vacuum_;
  bool commit_due_ = false;  // write a new header after merging and freeing
  // Set by each checkpoint, except the one that ends a vacuum. Otherwise
  // vacuums could repeat forever.
  bool vacuum_allowed_ = false;
  std::uint64_t bytes_since_checkpoint_ = 0;
  // The key where the next Verify begins; unset: it begins a new pass.
  std::optional<std::string> verify_from_;

  SequenceNumber checkpoint_sequence_;
  std::uint64_t checkpoints_ = 0;
  std::uint64_t vacuumed_bytes_ = 0;
  // After a merge failed on a full disk: how many extra bytes must accumulate
  // in memory before a write tries to merge again.
  std::size_t merge_retry_bytes_ = 0;
  Nanos total_stall_time_ = 0;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_BTREE_ENGINE_H_

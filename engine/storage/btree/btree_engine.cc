#include "engine/storage/btree/btree_engine.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "engine/storage/btree/tree_builder.h"
#include "engine/storage/cpu_costs.h"

namespace wringer::storage::btree {
namespace {

// REQUIRES: an engine of this kind made `view`.
const ViewState& ViewStateOf(const ReadView* view) {
  return static_cast<const PinnedView*>(view)->state();
}

}  // namespace

// Builds the new tree beside the old one, on free pages.
class TreeReplacement : public Replacement {
 public:
  explicit TreeReplacement(BtreeEngine* engine)
      : engine_(engine),
        edit_(engine->store_),
        builder_(&edit_, engine->store_->page_bytes()) {}

  absl::Status Add(const WriteBatch& run) override {
    env::MutexLock lock(&engine_->shrink_mutex_);
    for (const Write& write : run.writes()) {
      WR_CHECK(write.kind == Write::Kind::kPut);
      if (!status_.ok()) break;
      edit_.live_bytes_delta +=
          static_cast<std::int64_t>(write.key.size() + write.value.size());
      status_ = builder_.Add(Slice(write.key), Slice(write.value));
    }
    return status_;
  }
  absl::Status Prepare() override {
    if (prepared_ || !status_.ok()) return status_;
    env::MutexLock lock(&engine_->shrink_mutex_);
    const absl::StatusOr<NodePointer> root = builder_.Finish();
    status_ = root.ok() ? edit_.Flush() : root.status();
    if (!status_.ok()) return status_;
    root_ = *root;
    prepared_ = true;
    return absl::OkStatus();
  }
  absl::Status Commit(SequenceNumber seq) override {
    WR_RETURN_IF_ERROR(Prepare());
    return engine_->ReplaceContents(&edit_, root_, seq);
  }

 private:
  BtreeEngine* const engine_;
  Edit edit_;
  TreeBuilder builder_;
  absl::Status status_;  // the first error; it makes the new tree unusable
  bool prepared_ = false;
  NodePointer root_;  // once prepared
};

BtreeEngine::BtreeEngine(const EngineOptions& options, env::Env* env,
                         LogBarrier barrier)
    : options_(options),
      env_(env),
      barrier_(std::move(barrier)),
      merge_threshold_bytes_(
          std::max<std::size_t>(options.btree.cache_bytes / 2, 4096)),
      store_(
          std::make_shared<PageStore>(options.btree, options.directory, env)),
      journal_(options.journal, options.wal, options.directory + "/journal",
               env),
      work_mutex_(env->fibers),
      shrink_mutex_(env->fibers) {}

// ---- boot ----

absl::StatusOr<RecoveryReport> BtreeEngine::Open() {
  FileHeader head;
  WR_RETURN_IF_ERROR(store_->Open(&head));
  tree_ = {.root = head.root,
           .live_bytes = head.live_bytes,
           .sequence = head.sequence};
  last_sequence_ = checkpoint_sequence_ = head.sequence;
  RecoveryReport report;
  absl::Status merged;
  const auto replay = [&](WriteBatch* batch, SequenceNumber seq,
                          std::size_t bytes) {
    recent_->Apply(*batch);
    last_sequence_ = seq;
    bytes_since_checkpoint_ += bytes;
    // The journal may hold more than fits into memory: merge while reading it.
    while (merged.ok() && MemoryFull()) {
      if (merging_ == nullptr) BeginMerge();
      while (merged.ok() && merging_ != nullptr) merged = MergeStep();
    }
  };
  WR_RETURN_IF_ERROR(journal_.Open({.generation = head.generation,
                                    .sequence = head.sequence,
                                    .wal_id = wal::WalId(head.journal_id)},
                                   replay, &report));
  // A full disk must not prevent a start: unmerged changes stay in memory.
  if (!absl::IsResourceExhausted(merged)) WR_RETURN_IF_ERROR(merged);
  report.recovered_sequence = last_sequence_;
  if (TraceEnabled()) {
    Trace("storage.open",
          absl::StrCat(options_.directory, " sequence=", last_sequence_.value(),
                       " checkpoint=", head.commit_number,
                       " of sequence=", head.sequence.value()));
  }
  return report;
}

// ---- writes ----

absl::Status BtreeEngine::Apply(const WriteBatch& batch, SequenceNumber seq,
                                Durability durability) {
  WR_RETURN_IF_ERROR(journal_.latched_error());
  WR_RETURN_IF_ERROR(MakeRoom());
  WR_RETURN_IF_ERROR(journal_.Append(batch, seq, durability));
  for (const Write& write : batch.writes()) {
    bytes_since_checkpoint_ += write.key.size() + write.value.size();
  }
  if (TraceEnabled()) {
    Trace("storage.apply", absl::StrCat("sequence=", seq.value(),
                                        " writes=", batch.writes().size()));
  }
  recent_->Apply(batch);
  last_sequence_ = seq;
  return absl::OkStatus();
}

// If batches arrive faster than they are merged, the writer does some merging.
absl::Status BtreeEngine::MakeRoom() {
  if (recent_->bytes() < 4 * merge_threshold_bytes_ + merge_retry_bytes_) {
    return absl::OkStatus();
  }
  const Nanos begin = env_->clock->Monotonic();
  if (TraceEnabled()) {
    Trace("storage.stall", absl::StrCat("begins: ", recent_->bytes(),
                                        " bytes wait for a checkpoint"));
  }
  absl::Status status;
  while (status.ok() && MemoryFull()) status = Work();
  const Nanos took = env_->clock->Monotonic() - begin;
  total_stall_time_ += took;
  if (TraceEnabled()) {
    Trace("storage.stall",
          absl::StrCat("ends after ", took / kMicrosecond, " us"));
  }
  merge_retry_bytes_ = 0;
  if (!absl::IsResourceExhausted(status)) return status;
  // The disk is full. Do not fail here: the journal rejects the batches that do
  // not fit. Without a journal, the replicated log is on the full disk too, and
  // that limits the growth of `recent_`.
  merge_retry_bytes_ = recent_->bytes();
  return absl::OkStatus();
}

SequenceNumber BtreeEngine::durable_sequence() const {
  return std::max(checkpoint_sequence_, journal_.synced_sequence());
}

// ---- reads ----

ViewState BtreeEngine::CurrentContents() const {
  return {.recent = recent_,
          .visible_upto = recent_->last_write(),
          .merging = merging_,
          .root = tree_.root,
          .version = tree_.version,
          .sequence = last_sequence_};
}

absl::StatusOr<std::optional<std::string>> BtreeEngine::Get(
    Slice key, const ReadView* view) {
  std::string value;
  if (view == nullptr) {
    WR_ASSIGN_OR_RETURN(const auto found, Find(key, &value));
    if (!found.has_value()) return std::optional<std::string>();
    return std::optional<std::string>(std::move(value));
  }
  const ViewState& contents = ViewStateOf(view);
  Slice changed;
  auto found = contents.recent->Find(key, contents.visible_upto, &changed);
  if (found == Changes::LookupResult::kNothing && contents.merging != nullptr) {
    found =
        contents.merging->Find(key, contents.merging->last_write(), &changed);
  }
  if (found == Changes::LookupResult::kDeleted)
    return std::optional<std::string>();
  if (found == Changes::LookupResult::kPut) {
    return std::optional<std::string>(std::in_place, changed.data(),
                                      changed.size());
  }
  WR_ASSIGN_OR_RETURN(const bool held,
                      ReadTree(contents.root, contents.version, key, &value));
  if (!held) return std::optional<std::string>();
  return std::optional<std::string>(std::move(value));
}

absl::StatusOr<std::optional<Slice>> BtreeEngine::Find(Slice key,
                                                       std::string* buffer) {
  Slice changed;
  auto found = recent_->Find(key, recent_->last_write(), &changed);
  if (found == Changes::LookupResult::kNothing && merging_ != nullptr) {
    found = merging_->Find(key, merging_->last_write(), &changed);
  }
  if (found == Changes::LookupResult::kDeleted) return std::optional<Slice>();
  if (found == Changes::LookupResult::kPut) {
    // The result must stay valid until the next write, but a merge may free
    // these changes earlier. So copy the value.
    buffer->assign(changed.data(), changed.size());
    return std::optional<Slice>(*buffer);
  }
  WR_ASSIGN_OR_RETURN(const bool held,
                      ReadTree(tree_.root, tree_.version, key, buffer));
  if (!held) return std::optional<Slice>();
  return std::optional<Slice>(*buffer);
}

absl::StatusOr<bool> BtreeEngine::ReadTree(NodePointer at,
                                           std::uint64_t version, Slice key,
                                           std::string* value) {
  if (!at.is_null()) env_->cpu->Charge(cpu::kSearch);
  while (!at.is_null()) {
    const Node* const node = store_->Cached(at);
    if (node == nullptr) return ReadTreeFromFile(at, version, key, value);
    if (node->level() > 0) {
      at = node->ChildAt(node->ChildOf(key));
      continue;
    }
    const std::size_t i = node->Find(key);
    if (i == node->size()) return false;
    const Value found = node->ValueAt(i);
    if (found.overflow) return ReadTreeFromFile(at, version, key, value);
    value->assign(found.bytes.data(), found.bytes.size());
    return true;
  }
  return false;
}

// A newer version of the tree may replace `version` during the disk read. So
// `pin` keeps the pages of `version` from being reused.
absl::StatusOr<bool> BtreeEngine::ReadTreeFromFile(NodePointer at,
                                                   std::uint64_t version,
                                                   Slice key,
                                                   std::string* value) {
  const PinnedView pin(store_, {.version = version});
  while (true) {
    WR_ASSIGN_OR_RETURN(const NodeRef node, store_->Load(at));
    if (node->level() > 0) {
      at = node->ChildAt(node->ChildOf(key));
      continue;
    }
    const std::size_t i = node->Find(key);
    if (i == node->size()) return false;
    WR_RETURN_IF_ERROR(store_->ReadValue(node->ValueAt(i), value));
    return true;
  }
}

std::unique_ptr<ReadView> BtreeEngine::NewReadView() {
  return std::make_unique<PinnedView>(store_, CurrentContents());
}

std::unique_ptr<Iterator> BtreeEngine::NewIterator(const ReadView* view) {
  return std::make_unique<BtreeIterator>(
      store_, view == nullptr ? CurrentContents() : ViewStateOf(view));
}

// ---- new contents ----

std::unique_ptr<Replacement> BtreeEngine::Replace() {
  return std::make_unique<TreeReplacement>(this);
}

absl::Status BtreeEngine::ReplaceContents(Edit* edit, const NodePointer& root,
                                          SequenceNumber seq) {
  env::MutexLock lock(&work_mutex_);
  // A checkpoint may have failed meanwhile; its failed sync may have lost pages
  // of `edit` too.
  WR_RETURN_IF_ERROR(journal_.latched_error());
  const Tree next{
      .root = root,
      .version = tree_.version + 1,
      .live_bytes = static_cast<std::uint64_t>(edit->live_bytes_delta),
      .sequence = seq,
      .covered_lsn = journal_.end()};
  FileHeader head{.generation = journal_.generation() + 1,
                  .sequence = seq,
                  .journal_id = journal_.id().value(),
                  .root = root,
                  .live_bytes = next.live_bytes};
  const absl::Status published =
      store_->CommitReplacement(&head, edit, next.version);
  if (!published.ok()) {
    if (store_->failed()) journal_.Latch(published);
    return published;
  }
  tree_ = next;
  recent_ = std::make_shared<Changes>();
  merging_ = nullptr;
  merge_ = {};
  removed_subtrees_.clear();
  vacuum_.reset();
  commit_due_ = false;
  vacuum_allowed_ = true;
  bytes_since_checkpoint_ = 0;
  last_sequence_ = checkpoint_sequence_ = seq;
  ++checkpoints_;
  journal_.DropBefore(next.covered_lsn);
  journal_.StartGeneration(seq);
  if (TraceEnabled()) {
    Trace("storage.replace",
          absl::StrCat("sequence=", seq.value(), " keys=", root.entries));
  }
  return absl::OkStatus();
}

EngineStats BtreeEngine::stats() const {
  const PageStats& pages = store_->stats();
  const wal::WalStats journal = journal_.stats();
  return {.keys = tree_.root.entries + recent_->live_keys() +
                  (merging_ == nullptr ? 0 : merging_->live_keys()),
          .live_bytes = tree_.live_bytes + recent_->bytes(),
          .disk_bytes = store_->file_bytes(),
          .files = 1,
          .bytes_written = pages.bytes_written + journal.bytes_written,
          .syncs = pages.syncs + journal.syncs,
          .checkpoints = checkpoints_,
          .cache_hits = pages.hits,
          .cache_misses = pages.misses,
          .merged_bytes = vacuumed_bytes_,
          .stall_time = total_stall_time_};
}

std::unique_ptr<StorageEngine> NewEngine(const EngineOptions& options,
                                         env::Env* env, LogBarrier barrier) {
  return std::make_unique<BtreeEngine>(options, env, std::move(barrier));
}

}  // namespace wringer::storage::btree

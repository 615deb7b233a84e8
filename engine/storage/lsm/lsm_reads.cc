// Reads of the LSM engine.
#include <utility>

#include "engine/base/hash.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/storage/lsm/lsm_engine.h"
#include "engine/storage/lsm/merger.h"

namespace wringer::storage::lsm {
namespace {

class LsmView : public ReadView {
 public:
  LsmView(StateRef state, Ordinal ordinal, SequenceNumber seq)
      : state_(std::move(state)), ordinal_(ordinal), seq_(seq) {}
  SequenceNumber sequence() const override { return seq_; }
  const StateRef& state() const { return state_; }
  Ordinal ordinal() const { return ordinal_; }

 private:
  const StateRef state_;
  const Ordinal ordinal_;
  const SequenceNumber seq_;
};

// REQUIRES: an LsmEngine made `view`.
const LsmView& LsmViewOf(const ReadView* view) {
  return *static_cast<const LsmView*>(view);
}

class LsmIterator : public Iterator {
 public:
  LsmIterator(StateRef state, Ordinal at)
      : state_(std::move(state)), at_(at), merger_(state_->Sources(at)) {}
  void Seek(Slice target) override {
    backward_.reset();
    merger_.Seek(target);
    SkipToVisible(&merger_);
  }
  void SeekToFirst() override {
    backward_.reset();
    merger_.SeekToFirst();
    SkipToVisible(&merger_);
  }
  void Next() override {
    if (backward_ != nullptr) [[unlikely]] {
      return Seek(KeyAfter(entry_->key));
    }
    merger_.Next();
    SkipToVisible(&merger_);
  }
  void SeekBefore(Slice target) override {
    Backward().Seek(target);
    SkipToVisible(backward_.get());
  }
  void SeekToLast() override {
    Backward().SeekToFirst();
    SkipToVisible(backward_.get());
  }
  void Prev() override {
    if (backward_ == nullptr) return SeekBefore(entry_->key);
    backward_->Next();
    SkipToVisible(backward_.get());
  }
  bool Valid() const override { return entry_ != nullptr; }
  Slice key() const override { return entry_->key; }
  Slice value() const override { return entry_->value; }
  absl::Status status() const override {
    return backward_ != nullptr ? backward_->status() : merger_.status();
  }

 private:
  BackwardMerger& Backward() {
    if (backward_ == nullptr) {
      backward_ = std::make_unique<BackwardMerger>(state_->Sources(at_));
    }
    return *backward_;
  }
  // Skips deleted keys.
  template <typename AnyMerger>
  void SkipToVisible(AnyMerger* merger) {
    for (;; merger->Next()) {
      entry_ = merger->valid() ? &merger->entry() : nullptr;
      if (entry_ == nullptr || !entry_->deleted) return;
    }
  }

  const StateRef state_;
  const Ordinal at_;
  Merger merger_;
  std::unique_ptr<BackwardMerger> backward_;  // null: the last move was forward
  const Entry* entry_ = nullptr;              // current entry, or null
};

// Calls `look` for each table that may hold the key, newest first. Stops when
// `look` returns false.
template <typename Look>
void VisitTables(const TableSet& tables, Slice key, Look look) {
  for (const std::vector<RunRef>& runs : tables.levels) {
    for (const RunRef& run : runs) {
      const std::size_t at = run->Find(key);
      if (at >= run->tables.size()) continue;
      Table& table = *run->tables[at];
      if (WR_PLANTED(kLsmMissesLastKey) && KeyAfter(key) == table.meta().end) {
        continue;
      }
      if (CompareKeys(key, table.meta().begin) >= 0 && !look(table)) return;
    }
  }
}

// Searches the tables only. `*value` points into the block that `*pin` holds.
// The caller keeps `tables` alive. May yield.
absl::Status FindInTables(const TableSet& tables, Slice key, std::uint64_t hash,
                          KeyLookupResult* found, Slice* value, BlockPin* pin) {
  *found = KeyLookupResult::kNotFound;
  absl::Status status;
  VisitTables(tables, key, [&](Table& table) {
    status = table.Get(key, hash, found, value, pin);
    return status.ok() && *found == KeyLookupResult::kNotFound;
  });
  return status;
}

KeyLookupResult FindInMemory(const State& state, Slice key, std::uint64_t hash,
                             Ordinal at, Slice* value) {
  for (const auto& memtable : state.memtables) {
    const KeyLookupResult found = memtable->Get(key, hash, at, value);
    if (found != KeyLookupResult::kNotFound || WR_PLANTED(kLsmHidesFrozen))
      return found;
  }
  return KeyLookupResult::kNotFound;
}

}  // namespace

std::vector<std::unique_ptr<Source>> State::Sources(Ordinal at) const {
  std::vector<std::unique_ptr<Source>> sources;
  for (const auto& memtable : memtables) {
    if (memtable->empty() && memtable->range_tombstones().empty()) continue;
    sources.push_back(std::make_unique<MemTableSource>(memtable, at));
  }
  for (const std::vector<RunRef>& runs : tables->levels) {
    for (const RunRef& run : runs) {
      sources.push_back(std::make_unique<RunSource>(run, /*fill_cache=*/true));
    }
  }
  return sources;
}

absl::StatusOr<std::optional<std::string>> LsmEngine::Get(
    Slice key, const ReadView* view) {
  const StateRef state = view == nullptr ? state_ : LsmViewOf(view).state();
  const Ordinal at =
      view == nullptr ? last_ordinal_ : LsmViewOf(view).ordinal();
  const std::uint64_t hash = Hash64(key);
  Slice value;
  BlockPin pin;
  KeyLookupResult found = FindInMemory(*state, key, hash, at, &value);
  if (found == KeyLookupResult::kNotFound) {
    WR_RETURN_IF_ERROR(
        FindInTables(*state->tables, key, hash, &found, &value, &pin));
  }
  if (found != KeyLookupResult::kValue) return std::optional<std::string>();
  return std::optional<std::string>(std::in_place, value.data(), value.size());
}

absl::StatusOr<std::optional<Slice>> LsmEngine::Find(Slice key,
                                                     std::string* buffer) {
  const std::uint64_t hash = Hash64(key);
  Slice value;
  KeyLookupResult found =
      FindInMemory(*state_, key, hash, last_ordinal_, &value);
  if (found == KeyLookupResult::kValue) return std::optional<Slice>(value);
  if (found == KeyLookupResult::kDeleted) return std::optional<Slice>();
  const std::shared_ptr<const TableSet> tables = state_->tables;
  BlockPin pin;
  WR_RETURN_IF_ERROR(FindInTables(*tables, key, hash, &found, &value, &pin));
  if (found != KeyLookupResult::kValue) return std::optional<Slice>();
  buffer->assign(value.data(), value.size());
  return std::optional<Slice>(*buffer);
}

bool LsmEngine::TryFindInMemory(Slice key, std::string* buffer,
                                std::optional<Slice>* value) {
  const std::uint64_t hash = Hash64(key);
  Slice held;
  BlockPin pin;
  KeyLookupResult found =
      FindInMemory(*state_, key, hash, last_ordinal_, &held);
  const bool in_tables = found == KeyLookupResult::kNotFound;
  if (in_tables) {
    bool known = true;
    VisitTables(*state_->tables, key, [&](Table& table) {
      known = table.TryGetCached(key, hash, &found, &held, &pin);
      return known && found == KeyLookupResult::kNotFound;
    });
    if (!known) return false;
  }
  value->reset();
  if (found != KeyLookupResult::kValue) return true;
  if (in_tables) {  // copy, because the cache may evict the block
    buffer->assign(held.data(), held.size());
    held = *buffer;
  }
  *value = held;
  return true;
}

std::unique_ptr<ReadView> LsmEngine::NewReadView() {
  return std::make_unique<LsmView>(state_, last_ordinal_, last_sequence_);
}

std::unique_ptr<Iterator> LsmEngine::NewIterator(const ReadView* view) {
  if (view == nullptr)
    return std::make_unique<LsmIterator>(state_, last_ordinal_);
  const LsmView& at = LsmViewOf(view);
  return std::make_unique<LsmIterator>(at.state(), at.ordinal());
}

absl::StatusOr<VerifyResult> LsmEngine::Verify(std::uint64_t budget) {
  std::uint64_t manifest = 0;
  if (scrub_.at_start()) {
    env::MutexLock lock(&work_mutex_);
    WR_RETURN_IF_ERROR(manifest_.Verify(&manifest));
  }
  // This reference keeps the table files from being removed during the scrub.
  const std::shared_ptr<const TableSet> tables = state_->tables;
  WR_ASSIGN_OR_RETURN(VerifyResult verified, scrub_.Step(*tables, budget));
  verified.bytes += manifest;
  return verified;
}

}  // namespace wringer::storage::lsm

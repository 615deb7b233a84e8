#include "engine/replica/state/index_state.h"

#include <algorithm>
#include <cstddef>
#include <memory>

#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/slice.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"
#include "engine/txn/step.h"

namespace wringer::replica {
namespace {

using query::Index;
using query::IndexCommand;
using query::IndexResult;

// Returns the key of a stored value in the index (its "place"), or nullopt if
// the value is not a record that this index covers.
absl::StatusOr<std::optional<std::string>> IndexKeyOf(const Index& index,
                                                      Slice data_key,
                                                      Slice stored) {
  StoredValue held;
  if (!DecodeStored(stored, &held)) {
    return absl::DataLossError("a stored value cannot be read");
  }
  if (held.tombstone || !held.is_record) return std::nullopt;
  return query::IndexKeyOfRecord(index.spec, data_key.substr(1), held.value);
}

}  // namespace

absl::Status IndexState::Load(storage::StorageEngine* engine) {
  indexes_.clear();
  pending_indexes_.reset();
  const std::unique_ptr<storage::ReadView> view = engine->NewReadView();
  const auto it = engine->NewIterator(view.get());
  for (it->Seek(kIndexPrefix); it->Valid() && IsIndexKey(it->key());
       it->Next()) {
    if (!query::DecodeIndex(it->value(), &indexes_.emplace_back())) {
      return absl::DataLossError("the description of an index cannot be read");
    }
  }
  return it->status();
}

void IndexState::Store(const Index& index, storage::WriteBatch* effects) {
  std::string key;
  MakeIndexKey(index.spec.name, &key);
  query::EncodeIndex(index, effects->PutAt(key));
}

absl::Status IndexState::Execute(const wire::CommandView& command,
                                 storage::StorageEngine* engine,
                                 session::Result* result,
                                 storage::WriteBatch* effects) {
  txn::Step step;
  IndexCommand order;
  if (!txn::DecodeStep(command.value, &step).ok() ||
      !query::DecodeIndexCommand(step.index_command, &order).ok()) {
    result->outcome = wire::Outcome::kUnsupported;
    return absl::OkStatus();
  }
  pending_indexes_ = indexes_;
  IndexResult response;
  const auto index = std::lower_bound(
      pending_indexes_->begin(), pending_indexes_->end(), order.spec.name,
      [](const Index& one, const std::string& name) {
        return one.spec.name < name;
      });
  const bool known =
      index != pending_indexes_->end() && index->spec.name == order.spec.name;
  if (order.kind == IndexCommand::Kind::kCreate) {
    if (known) {
      const bool same = index->spec == order.spec;
      if (!same) response.status = IndexResult::Status::kSpecConflict;
    } else if (pending_indexes_->size() == query::kMaxIndexes) {
      response.status = IndexResult::Status::kTooManyIndexes;
    } else {
      Store(*pending_indexes_->insert(index, Index{.spec = order.spec}),
            effects);
    }
  } else if (order.kind != IndexCommand::Kind::kList && !known) {
    response.status = IndexResult::Status::kNotFound;
  } else if (order.kind == IndexCommand::Kind::kBuild) {
    WR_RETURN_IF_ERROR(
        RunBuildStep(result->position.index, engine, effects, &*index));
  } else if (order.kind == IndexCommand::Kind::kDrop) {
    std::string first;
    std::string end;
    MakeIndexKey(order.spec.name, &first);
    effects->Delete(first);
    MakeIndexEntryKey(order.spec.name, Slice(), &first);
    MakeIndexEntryKey(order.spec.name, "\xff", &end);
    effects->DeleteRange(first, end);
    pending_indexes_->erase(index);
    // Update `indexes_` now, because queries may see the drop before Commit.
    indexes_ = *pending_indexes_;
  }
  response.indexes = *pending_indexes_;
  result->tag = command.op;
  result->value = query::EncodeIndexResult(response);
  return absl::OkStatus();
}

// One build step: reads the next kIndexBuildBatch keys, and indexes those that
// the index covers.
absl::Status IndexState::RunBuildStep(LogIndex entry,
                                      storage::StorageEngine* engine,
                                      storage::WriteBatch* effects,
                                      Index* index) {
  if (index->completed_at != LogIndex{}) return absl::OkStatus();
  std::string first;
  MakeDataKey(index->build_cursor, &first);
  const std::unique_ptr<storage::ReadView> view = engine->NewReadView();
  const auto it = engine->NewIterator(view.get());
  std::size_t read = 0;
  std::string key;
  for (it->Seek(first); it->Valid() && IsDataKey(it->key()); it->Next()) {
    if (read++ == query::kIndexBuildBatch) {
      if (WR_MUTANT(kIndexCompleteEarly)) break;
      const Slice next = it->key().substr(1);
      index->build_cursor.assign(next.data(), next.size());
      Store(*index, effects);
      return absl::OkStatus();
    }
    WR_ASSIGN_OR_RETURN(const std::optional<std::string> place,
                        IndexKeyOf(*index, it->key(), it->value()));
    if (!place) continue;
    MakeIndexEntryKey(index->spec.name, *place, &key);
    effects->PutAt(key);
  }
  WR_RETURN_IF_ERROR(it->status());
  index->completed_at = entry;
  index->build_cursor.clear();
  Store(*index, effects);
  return absl::OkStatus();
}

absl::Status IndexState::AppendIndexUpdates(
    storage::StorageEngine* engine, storage::WriteBatch* effects) const {
  if (indexes_.empty()) return absl::OkStatus();
  // Keep only the last write of each key.
  StringMap<std::optional<std::string>> after;
  for (const storage::Write& write : effects->writes()) {
    if (!IsDataKey(write.key)) continue;
    auto& value = after[write.key];
    value.reset();
    if (write.kind == storage::Write::Kind::kPut) value = write.value;
  }
  std::vector<std::string> gone;
  std::vector<std::string> added;
  for (const auto& [data_key, value] : after) {
    WR_ASSIGN_OR_RETURN(const std::optional<std::string> before,
                        engine->Get(data_key));
    for (const Index& index : indexes_) {
      std::optional<std::string> from;
      std::optional<std::string> to;
      if (before) {
        WR_ASSIGN_OR_RETURN(from, IndexKeyOf(index, data_key, *before));
      }
      if (value) {
        WR_ASSIGN_OR_RETURN(to, IndexKeyOf(index, data_key, *value));
      }
      if (from == to) continue;
      if (from) MakeIndexEntryKey(index.spec.name, *from, &gone.emplace_back());
      if (to) MakeIndexEntryKey(index.spec.name, *to, &added.emplace_back());
    }
  }
  if (WR_MUTANT(kIndexKeepsOldPlace)) gone.clear();
  for (const std::string& key : gone) effects->Delete(key);
  for (const std::string& key : added) effects->PutAt(key);
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::vector<std::string>>> FindByIndex(
    const IndexState::Indexes& indexes, const query::Page& page, LogIndex at,
    storage::StorageEngine* engine, const storage::ReadView* view,
    std::string* name) {
  const auto use = query::ChooseIndex(indexes, page, at);
  if (!use) return std::nullopt;
  std::vector<std::string> keys;
  const auto now = WR_PLANTED(kIndexReadsNow) ? engine->NewReadView() : nullptr;
  const auto it = engine->NewIterator(now != nullptr ? now.get() : view);
  std::string begin;
  std::string end;
  MakeIndexEntryKey(use->name, Slice(), &begin);
  const std::size_t prefix = begin.size();
  std::uint32_t examined = 0;
  for (const shard::KeyRange& key_ranges : use->key_ranges) {
    MakeIndexEntryKey(use->name, key_ranges.begin, &begin);
    MakeIndexEntryKey(use->name, key_ranges.end, &end);
    for (it->Seek(begin); it->Valid() && it->key() < Slice(end); it->Next()) {
      // Count entries outside the page's keys too: this loop may never yield.
      if (++examined > query::kMaxExamined) return std::nullopt;
      const Slice key = query::RecordKeyOf(it->key().substr(prefix));
      const bool wanted = std::any_of(
          page.keys.begin(), page.keys.end(),
          [key](const shard::KeyRange& range) { return range.Contains(key); });
      if (wanted) keys.emplace_back(key.data(), key.size());
    }
    WR_RETURN_IF_ERROR(it->status());
  }
  std::sort(keys.begin(), keys.end());
  *name = use->name;
  return keys;
}

}  // namespace wringer::replica

#include "engine/replica/audit/index_audit.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/slice.h"
#include "engine/base/status_macros.h"
#include "engine/query/index.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"
#include "engine/shard/placement.h"
#include "engine/txn/record.h"

namespace wringer::replica {
namespace {

using query::Index;

// "entry 17 has set its color to blue".
std::string DescribeLastChange(const Index& index, const StoredValue& held) {
  const auto value = held.tombstone || !held.is_record
                         ? std::nullopt
                         : txn::FindField(held.value, index.spec.field);
  return absl::StrCat(
      "entry ", held.position.index.value(),
      held.tombstone ? " has deleted it"
      : value ? absl::StrCat(" has set its ", index.spec.field, " to ", *value)
              : absl::StrCat(" has left it without ", index.spec.field));
}

// `what` stands between the names of the index and of the key.
absl::Status IndexMismatchError(const Index& index, Slice what, Slice key,
                                storage::Iterator* it) {
  std::string data_key;
  MakeDataKey(key, &data_key);
  std::string text =
      absl::StrCat("index ", index.spec.name, " ", what, " \"",
                   shard::UserKey(index.spec.placement, key), "\", although ");
  it->Seek(data_key);
  StoredValue held;
  const bool stored = it->Valid() && it->key() == Slice(data_key) &&
                      DecodeStored(it->value(), &held);
  return absl::InternalError(text + (stored ? DescribeLastChange(index, held)
                                            : "the key does not exist"));
}

absl::Status AuditIndex(const Index& index, storage::StorageEngine* engine,
                        const storage::ReadView* view) {
  const auto it = engine->NewIterator(view);
  StringSet due;
  const std::string data(1, kDataPrefix);
  for (it->Seek(data); it->Valid() && IsDataKey(it->key()); it->Next()) {
    StoredValue held;
    if (!DecodeStored(it->value(), &held)) {
      return absl::DataLossError("a stored value cannot be read");
    }
    if (held.tombstone || !held.is_record) continue;
    auto place =
        query::IndexKeyOfRecord(index.spec, it->key().substr(1), held.value);
    if (place) due.insert(*std::move(place));
  }
  WR_RETURN_IF_ERROR(it->status());
  std::string first;
  MakeIndexEntryKey(index.spec.name, Slice(), &first);
  for (it->Seek(first);
       it->Valid() && it->key().substr(0, first.size()) == first; it->Next()) {
    const Slice place = it->key().substr(first.size());
    if (due.erase(std::string(place.data(), place.size())) == 0) {
      return IndexMismatchError(index, "still lists an old value of",
                                query::RecordKeyOf(place), it.get());
    }
  }
  WR_RETURN_IF_ERROR(it->status());
  const bool complete = index.completed_at != LogIndex{};
  for (const std::string& place : due) {
    const Slice key = query::RecordKeyOf(place);
    if (complete || key < Slice(index.build_cursor)) {
      return IndexMismatchError(index, "does not list", key, it.get());
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status AuditIndexes(storage::StorageEngine* engine,
                          const storage::ReadView* view) {
  std::vector<Index> indexes;
  const auto it = engine->NewIterator(view);
  for (it->Seek(kIndexPrefix); it->Valid() && IsIndexKey(it->key());
       it->Next()) {
    if (!query::DecodeIndex(it->value(), &indexes.emplace_back())) {
      return absl::DataLossError("the description of an index cannot be read");
    }
  }
  WR_RETURN_IF_ERROR(it->status());
  for (const Index& index : indexes) {
    WR_RETURN_IF_ERROR(AuditIndex(index, engine, view));
  }
  return absl::OkStatus();
}

}  // namespace wringer::replica

#include "engine/replica/state/multi_reader.h"

#include <optional>
#include <string>
#include <utility>

#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"
#include "engine/shard/change.h"

namespace wringer::replica {
namespace {

using txn::MultiRead;
using txn::MultiReadResult;
using txn::ReadItem;

// How many stored keys one answer may read, deleted ones included.
constexpr std::size_t kMaxExamined = 10'000;
// Time limit for reading one part of a range that moves to another group.
// Without it, the request for a large part could time out again and again on a
// slow disk.
constexpr Nanos kMaxPartTime = 100 * kMillisecond;

absl::StatusOr<ReadItem> ItemOf(std::optional<Slice> stored,
                                ReadContext* read_context) {
  StoredValue held;
  if (!read_context->Decode(stored, &held)) {
    return absl::DataLossError("a stored value cannot be read");
  }
  ReadItem item;
  item.found = !held.tombstone;
  item.tag = held.tag;
  item.value.assign(held.value.data(), held.value.size());
  item.is_record = held.is_record;
  item.expires_at_ms = held.expires;
  return item;
}

absl::StatusOr<MultiReadResult> ReadKeys(storage::StorageEngine* engine,
                                         const storage::ReadView& view,
                                         const MultiRead& read,
                                         ReadContext* read_context) {
  MultiReadResult result;
  std::string data_key;
  std::size_t bytes = 0;
  for (const std::string& key : read.keys) {
    if (bytes >= txn::kMaxResponseBytes) {
      result.has_more = true;
      break;
    }
    MakeDataKey(key, &data_key);
    WR_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                        engine->Get(data_key, &view));
    WR_ASSIGN_OR_RETURN(ReadItem item, ItemOf(stored, read_context));
    bytes += item.value.size();
    result.items.push_back(std::move(item));
  }
  return result;
}

absl::StatusOr<MultiReadResult> ReadRange(storage::StorageEngine* engine,
                                          const storage::ReadView& view,
                                          const MultiRead& read,
                                          ReadContext* read_context) {
  MultiReadResult result;
  std::string first;
  MakeDataKey(read.begin, &first);
  std::size_t bytes = 0;
  std::size_t examined = 0;
  if (WR_PLANTED(kRangeSeesExpired)) *read_context = ReadContext();
  const auto it = engine->NewIterator(&view);
  for (it->Seek(first); it->Valid() && IsDataKey(it->key()); it->Next()) {
    const Slice key = it->key().substr(1);
    if (!read.end.empty() && key >= Slice(read.end)) break;
    if (result.items.size() >= read.limit || bytes >= txn::kMaxResponseBytes ||
        examined == kMaxExamined) {
      result.has_more = true;
      result.next_key.assign(key.data(), key.size());
      break;
    }
    ++examined;
    WR_ASSIGN_OR_RETURN(ReadItem item, ItemOf(it->value(), read_context));
    if (!item.found) continue;
    item.key.assign(key.data(), key.size());
    bytes += item.key.size() + item.value.size();
    result.items.push_back(std::move(item));
  }
  WR_RETURN_IF_ERROR(it->status());
  return result;
}

// Reads the next part of a range that moves to another group. Counts all
// records of the part, but returns only those written after the log index
// `changed_after`.
absl::StatusOr<MultiReadResult> ReadMovingRange(const env::Clock& clock,
                                                storage::StorageEngine* engine,
                                                const storage::ReadView& view,
                                                const MultiRead& read) {
  MultiReadResult result;
  shard::RangeSummary contents;
  const shard::KeyRange range{read.begin, read.end};
  std::string first;
  MakeDataKey(read.begin, &first);
  std::size_t bytes = 0;
  const Nanos end = clock.Monotonic() + kMaxPartTime;
  const auto it = engine->NewIterator(&view);
  for (it->Seek(first); it->Valid() && IsDataKey(it->key()); it->Next()) {
    const Slice key = it->key().substr(1);
    if (!range.Contains(key)) break;
    const bool late = contents.count > 0 && clock.Monotonic() >= end;
    const bool full =
        bytes >= shard::kImportPartBytes || result.items.size() >= read.limit;
    if (full || contents.count == kMaxExamined || late) {
      result.has_more = true;
      result.next_key.assign(key.data(), key.size());
      break;
    }
    StoredValue held;
    if (!DecodeStored(it->value(), &held)) {
      return absl::DataLossError("a stored value cannot be read");
    }
    contents.Add(key, held.tombstone, held.tag, held.value, held.is_record,
                 held.expires);
    if (held.position.index <= *read.changed_after) continue;
    result.items.push_back({.key = std::string(key),
                            .found = !held.tombstone,
                            .tag = held.tag,
                            .value = std::string(held.value),
                            .is_record = held.is_record,
                            .expires_at_ms = held.expires});
    bytes += key.size() + held.value.size();
  }
  WR_RETURN_IF_ERROR(it->status());
  result.count = contents.count;
  result.digest = contents.digest;
  return result;
}

}  // namespace

absl::StatusOr<MultiReadResult> ReadMany(const env::Clock& clock,
                                         storage::StorageEngine* engine,
                                         const storage::ReadView& view,
                                         const MultiRead& read,
                                         ReadContext* read_context) {
  if (read.changed_after.has_value())
    return ReadMovingRange(clock, engine, view, read);
  return read.keys.empty() ? ReadRange(engine, view, read, read_context)
                           : ReadKeys(engine, view, read, read_context);
}

}  // namespace wringer::replica

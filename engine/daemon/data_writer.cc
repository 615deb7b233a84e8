#include "engine/daemon/data_writer.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/query/index.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"
#include "engine/resp/reply.h"
#include "engine/txn/record.h"

namespace wringer::daemon {
namespace {

constexpr std::size_t kBufferBytes = 1 << 20;
// Number of keys after which other fibers run.
constexpr std::uint64_t kSlice = 1024;

void AppendValue(Slice key, const replica::StoredValue& stored,
                 std::string* out) {
  const std::string end = absl::StrCat(stored.expires);
  if (!stored.is_record && stored.expires != 0) {
    return resp::AppendCommand({"SET", key, stored.value, "PXAT", end}, out);
  }
  if (!stored.is_record) {
    return resp::AppendCommand({"SET", key, stored.value}, out);
  }
  std::vector<Slice> words = {"HSET", key};
  for (txn::FieldReader field(stored.value); field.Next();) {
    words.push_back(field.name());
    words.push_back(field.value());
  }
  resp::AppendCommand(words, out);
  if (stored.expires != 0) resp::AppendCommand({"PEXPIREAT", key, end}, out);
}

absl::Status ReadIndexes(storage::Iterator* it, IndexOrders* indexes) {
  for (it->Seek(replica::kIndexPrefix);
       it->Valid() && replica::IsIndexKey(it->key()); it->Next()) {
    query::Index index;
    if (!query::DecodeIndex(it->value(), &index)) {
      return absl::DataLossError("the description of an index cannot be read");
    }
    indexes->insert(query::OrderToCreate(index.spec));
  }
  return it->status();
}

}  // namespace

void AppendVersion(Slice key, const txn::Version& version, std::string* out) {
  // Delete the key first, because HSET would keep its old fields.
  if (!version.value || version.is_record) {
    resp::AppendCommand({"DEL", key}, out);
  }
  if (!version.value) return;
  replica::StoredValue stored;
  stored.value = *version.value;
  stored.is_record = version.is_record;
  stored.expires = version.expires;
  AppendValue(key, stored, out);
}

absl::Status WriteData(storage::StorageEngine* engine,
                       const storage::ReadView* view, LogIndex after,
                       absl::FunctionRef<absl::Status(Slice bytes)> put,
                       absl::FunctionRef<void()> pause, WrittenData* written) {
  std::string commands;
  const auto flush = [&]() -> absl::Status {
    written->bytes += commands.size();
    written->crc = Crc32c(commands, written->crc);
    const absl::Status done = put(commands);
    commands.clear();
    return done;
  };
  const auto it = engine->NewIterator(view);
  WR_RETURN_IF_ERROR(ReadIndexes(it.get(), &written->indexes));
  std::uint64_t seen = 0;
  for (it->Seek(Slice(&replica::kDataPrefix, 1));
       it->Valid() && replica::IsDataKey(it->key()); it->Next()) {
    if (++seen % kSlice == 0) pause();
    replica::StoredValue stored;
    if (!replica::DecodeStored(it->value(), &stored)) {
      return absl::DataLossError("a stored value cannot be read");
    }
    const bool all = after == LogIndex{0};
    if (all ? stored.tombstone : stored.position.index <= after) continue;
    ++written->keys;
    const Slice key = it->key().substr(1);
    // Delete the key first, because HSET would keep its old fields.
    if (!all && (stored.tombstone || stored.is_record)) {
      resp::AppendCommand({"DEL", key}, &commands);
    }
    if (!stored.tombstone) AppendValue(key, stored, &commands);
    if (commands.size() >= kBufferBytes) WR_RETURN_IF_ERROR(flush());
  }
  WR_RETURN_IF_ERROR(it->status());
  return flush();
}

}  // namespace wringer::daemon

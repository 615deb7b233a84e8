#include "engine/server/daemon/data_writer.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/query/index.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"
#include "engine/server/resp/reply.h"
#include "engine/txn/record.h"

namespace wringer::daemon {
namespace {

constexpr std::size_t kBufferBytes = 1 << 20;
// Number of keys after which other fibers run.
constexpr std::uint64_t kKeysPerPause = 1024;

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

absl::Status ReadIndexes(storage::Iterator* it, IndexCommands* indexes) {
  for (it->Seek(replica::kIndexPrefix);
       it->Valid() && replica::IsIndexKey(it->key()); it->Next()) {
    query::Index index;
    if (!query::DecodeIndex(it->value(), &index)) {
      return absl::DataLossError("cannot decode an index definition");
    }
    indexes->insert(query::CreateCommandText(index.spec));
  }
  return it->status();
}

// Calls `append` for each value that was written after the entry `after`.
absl::Status WriteValues(
    storage::Iterator* it, LogIndex after,
    absl::FunctionRef<void(Slice key, const replica::StoredValue&,
                           std::string*)>
        append,
    absl::FunctionRef<absl::Status(Slice bytes)> put,
    absl::FunctionRef<void()> pause, WrittenData* written) {
  std::string buffer;
  const auto flush = [&]() -> absl::Status {
    written->bytes += buffer.size();
    written->crc = Crc32c(buffer, written->crc);
    const absl::Status done = put(buffer);
    buffer.clear();
    return done;
  };
  std::uint64_t seen = 0;
  for (it->Seek(Slice(&replica::kDataPrefix, 1));
       it->Valid() && replica::IsDataKey(it->key()); it->Next()) {
    if (++seen % kKeysPerPause == 0) pause();
    replica::StoredValue stored;
    if (!replica::DecodeStored(it->value(), &stored)) {
      return absl::DataLossError("cannot decode a stored value");
    }
    if (stored.tombstone || stored.position.index <= after) continue;
    ++written->keys;
    append(it->key().substr(1), stored, &buffer);
    if (buffer.size() >= kBufferBytes) WR_RETURN_IF_ERROR(flush());
  }
  WR_RETURN_IF_ERROR(it->status());
  return flush();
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
  stored.expires = version.expires_at_ms;
  AppendValue(key, stored, out);
}

absl::Status WriteData(storage::StorageEngine* engine,
                       const storage::ReadView* view, LogIndex after,
                       absl::FunctionRef<absl::Status(Slice bytes)> put,
                       absl::FunctionRef<void()> pause, WrittenData* written) {
  const auto it = engine->NewIterator(view);
  WR_RETURN_IF_ERROR(ReadIndexes(it.get(), &written->indexes));
  const auto append = [after](Slice key, const replica::StoredValue& stored,
                              std::string* out) {
    // Delete the key first, because HSET would keep its old fields.
    if (after != LogIndex{0} && stored.is_record) {
      resp::AppendCommand({"DEL", key}, out);
    }
    AppendValue(key, stored, out);
  };
  return WriteValues(it.get(), after, append, put, pause, written);
}

absl::Status WriteKeys(storage::StorageEngine* engine,
                       const storage::ReadView* view,
                       absl::FunctionRef<absl::Status(Slice bytes)> put,
                       absl::FunctionRef<void()> pause, WrittenData* written) {
  const auto append = [](Slice key, const replica::StoredValue&,
                         std::string* out) {
    Writer writer(out);
    writer.U32(std::uint32_t(key.size()));
    writer.Raw(key);
  };
  return WriteValues(engine->NewIterator(view).get(), LogIndex{0}, append, put,
                     pause, written);
}

}  // namespace wringer::daemon

#include "engine/txn/multi_read.h"

#include "engine/base/coding.h"
#include "engine/base/presence.h"

namespace wringer::txn {

void EncodeMultiRead(const MultiRead& read, std::string* out) {
  Writer writer(out);
  writer.Varint(read.keys.size());
  for (const std::string& key : read.keys) writer.Bytes(key);
  writer.Bytes(read.begin);
  writer.Bytes(read.end);
  writer.Varint(read.limit);
  writer.Varint(read.changed_after ? read.changed_after->value() + 1 : 0);
}

absl::Status DecodeMultiRead(Slice bytes, MultiRead* read) {
  Reader in(bytes);
  *read = {};
  for (std::size_t n = in.Count(1); n > 0 && in.ok(); --n) {
    read->keys.push_back(in.String());
  }
  read->begin = in.String();
  read->end = in.String();
  read->limit = in.Varint32();
  const std::uint64_t after = in.Varint();
  if (after > 0) read->changed_after = LogIndex(after - 1);
  return in.Finish("read");
}

void EncodeMultiReadResult(const MultiReadResult& result, std::string* out) {
  Writer writer(out);
  writer.Bool(result.has_more);
  writer.Bytes(result.next_key);
  writer.Varint(result.items.size());
  for (const ReadItem& item : result.items) {
    writer.Bytes(item.key);
    WritePresence(item.found, item.is_record, writer);
    writer.Id(item.tag);
    writer.Bytes(item.value);
  }
  writer.Varint(result.count);
  writer.U64(result.digest);
  std::size_t since = 0;
  for (const ReadItem& item : result.items) {
    ++since;
    if (item.expires_at_ms == 0) continue;
    writer.Varint(since);
    writer.Varint(std::uint64_t(item.expires_at_ms));
    since = 0;
  }
}

absl::Status DecodeMultiReadResult(Slice bytes, MultiReadResult* result) {
  Reader in(bytes);
  *result = {};
  result->has_more = in.Bool();
  result->next_key = in.String();
  for (std::size_t n = in.Count(4); n > 0 && in.ok(); --n) {
    ReadItem& item = result->items.emplace_back();
    item.key = in.String();
    ReadPresence(in, &item.found, &item.is_record);
    item.tag = in.ReadId<OpId>();
    item.value = in.String();
  }
  result->count = in.Varint();
  result->digest = in.U64();
  for (std::size_t place = 0; in.ok() && in.remaining() > 0;) {
    const std::uint64_t since = in.Varint();
    if (since == 0 || since > result->items.size() - place) in.Fail();
    if (!in.ok()) break;
    place += since;
    result->items[place - 1].expires_at_ms = std::int64_t(in.Varint());
  }
  return in.Finish("read result");
}

}  // namespace wringer::txn

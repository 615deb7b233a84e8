#include "engine/shard/change.h"

#include "engine/base/coding.h"
#include "engine/base/hash.h"
#include "engine/base/random.h"

namespace wringer::shard {
namespace {

std::uint64_t DigestOf(Slice key, bool tombstone, OpId tag, Slice value,
                       bool is_record, std::int64_t expires) {
  std::uint64_t head = Hash64(key, tag.value() * 2 + (tombstone ? 1 : 0));
  if (expires != 0) head = Mix64(head + std::uint64_t(expires));
  return Mix64(Hash64(value, is_record ? Mix64(head) : head));
}

void ReadImport(Reader& in, Change* change) {
  change->term = in.ReadId<Term>();
  change->part_number = in.Varint();
  for (std::size_t n = in.Count(4); n > 0 && in.ok(); --n) {
    Record& record = change->records.emplace_back();
    record.key = in.String();
    const std::uint8_t form = in.U8();
    const bool ends = (form & 4) != 0;
    if (form > 6 || (form & 3) == 3 || form == 5) in.Fail();
    record.tombstone = form == 1;
    record.is_record = (form & 2) != 0;
    record.tag = in.ReadId<OpId>();
    record.value = in.String();
    if (ends) record.expires_at_ms = std::int64_t(in.Varint());
    if (!change->keys.Contains(record.key)) in.Fail();
  }
}

std::uint64_t ReadPurgeMark(Reader& in) {
  if (in.remaining() == 0) return 0;
  const std::uint64_t mark = in.Varint();
  if (mark == 0) in.Fail();
  return mark;
}

}  // namespace

void RangeSummary::Add(Slice key, bool tombstone, OpId tag, Slice value,
                       bool is_record, std::int64_t expires) {
  ++count;
  digest += DigestOf(key, tombstone, tag, value, is_record, expires);
}

void RangeSummary::Remove(Slice key, bool tombstone, OpId tag, Slice value,
                          bool is_record, std::int64_t expires) {
  --count;
  digest -= DigestOf(key, tombstone, tag, value, is_record, expires);
}

void EncodeChange(const Change& change, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(change.kind));
  writer.Bytes(change.keys.begin);
  writer.Bytes(change.keys.end);
  writer.Id(change.epoch);
  switch (change.kind) {
    case Change::Kind::kImport:
      writer.Id(change.term);
      writer.Varint(change.part_number);
      writer.Varint(change.records.size());
      for (const Record& record : change.records) {
        writer.Bytes(record.key);
        const int type = record.tombstone ? 1 : record.is_record ? 2 : 0;
        const bool ends = record.expires_at_ms != 0;
        writer.U8(std::uint8_t(type + (ends ? 4 : 0)));
        writer.Id(record.tag);
        writer.Bytes(record.value);
        if (ends) writer.Varint(std::uint64_t(record.expires_at_ms));
      }
      return;
    case Change::Kind::kGrant:
      writer.Varint(change.summary.count);
      writer.U64(change.summary.digest);
      if (change.purge_mark > 0) writer.Varint(change.purge_mark);
      return;
    case Change::Kind::kFreeze:
      writer.Id(change.to);
      return;
    case Change::Kind::kDrop:
      return;
  }
}

absl::Status DecodeChange(Slice bytes, Change* change) {
  Reader in(bytes);
  *change = {};
  const std::uint8_t kind = in.U8();
  change->kind = Change::Kind(kind);
  change->keys.begin = in.String();
  change->keys.end = in.String();
  change->epoch = in.ReadId<ShardEpoch>();
  const KeyRange& keys = change->keys;
  if (!keys.end.empty() && keys.begin >= keys.end) in.Fail();
  switch (change->kind) {
    case Change::Kind::kImport:
      ReadImport(in, change);
      break;
    case Change::Kind::kGrant:
      change->summary.count = in.Varint();
      change->summary.digest = in.U64();
      change->purge_mark = ReadPurgeMark(in);
      break;
    case Change::Kind::kFreeze:
      change->to = in.ReadId<GroupId>();
      break;
    case Change::Kind::kDrop:
      break;
    default:
      in.Fail();
  }
  return in.Finish("change of a shard");
}

bool IsImport(Slice change) {
  return Reader(change).U8() == std::uint8_t(Change::Kind::kImport);
}

void EncodeChangeResult(const ChangeResult& result, std::string* out) {
  Writer writer(out);
  writer.U8(std::uint8_t(result.status));
  writer.Bool(result.more);
  if (result.purge_mark > 0) writer.Varint(result.purge_mark);
}

absl::Status DecodeChangeResult(Slice bytes, ChangeResult* result) {
  Reader in(bytes);
  result->status = in.Enum(ChangeResult::Status::kSummaryMismatch);
  result->more = in.Bool();
  result->purge_mark = ReadPurgeMark(in);
  return in.Finish("result of a change");
}

}  // namespace wringer::shard

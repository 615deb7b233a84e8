#include "engine/replica/state/stored_value.h"

#include "engine/base/coding.h"
#include "engine/base/planted.h"

namespace wringer::replica {
namespace {

constexpr std::uint8_t kTombstoneFlag = 1;
constexpr std::uint8_t kHasExpiryFlag = 2;
constexpr std::uint8_t kHasDotsFlag = 2;  // only for leaderless models
// Only for leaderless models.
constexpr std::uint8_t kVersionedHasExpiryFlag = 8;
constexpr std::uint8_t kIsRecordFlag = 4;

}  // namespace

void EncodeStored(const StoredValue& stored, std::string* out) {
  out->clear();
  Writer writer(out);
  const bool ends = stored.expires != 0 && !stored.tombstone;
  writer.U8(std::uint8_t(
      (stored.tombstone ? kTombstoneFlag : 0) | (ends ? kHasExpiryFlag : 0) |
      (stored.is_record && !stored.tombstone ? kIsRecordFlag : 0)));
  writer.Id(stored.tag);
  writer.Id(stored.position.term);
  writer.Id(stored.position.index);
  if (ends) writer.Varint(std::uint64_t(stored.expires));
  writer.Raw(stored.value);
}

bool DecodeStored(Slice bytes, StoredValue* stored) {
  Reader in(bytes);
  const std::uint8_t flags = in.U8();
  if (flags != kTombstoneFlag &&
      (flags & ~(kHasExpiryFlag | kIsRecordFlag)) != 0)
    in.Fail();
  stored->tombstone = flags == kTombstoneFlag;
  stored->is_record = (flags & kIsRecordFlag) != 0;
  stored->tag = in.ReadId<OpId>();
  stored->position.term = in.ReadId<Term>();
  stored->position.index = in.ReadId<LogIndex>();
  stored->expires = 0;
  if ((flags & kHasExpiryFlag) != 0) {
    stored->expires = std::int64_t(in.Varint());
    if (stored->expires == 0) in.Fail();
  }
  stored->value = in.Raw(in.remaining());
  return in.ok();
}

bool IsTombstone(Slice bytes) {
  return !bytes.empty() && std::uint8_t(bytes[0]) == kTombstoneFlag;
}

void ReadContext::ConvertToTombstone(StoredValue* expired) {
  if (WR_PLANTED(kExpiryWaitsForDeletion)) return;
  saw_expired_ = true;
  *expired = {.tombstone = true,
              .tag = wire::ExpiredTag(expired->tag),
              .position = expired->position,
              .value = {}};
}

void EncodeVersioned(const replication::VersionedValue& v, std::string* out) {
  out->clear();
  Writer writer(out);
  const std::uint8_t dots = v.dots.empty() ? 0 : kHasDotsFlag;
  const std::uint8_t ends =
      v.expires_at_ms == 0 || v.tombstone ? 0 : kVersionedHasExpiryFlag;
  writer.U8(std::uint8_t((v.tombstone ? kTombstoneFlag : 0) | dots | ends));
  writer.Varint(v.version.time);
  writer.Id(v.version.node);
  writer.Id(v.version.op);
  if (dots != 0) writer.Bytes(v.dots);
  if (ends != 0) writer.Varint(std::uint64_t(v.expires_at_ms));
  writer.Raw(v.value);
}

bool DecodeVersioned(Slice bytes, replication::VersionedValue* v) {
  Reader in(bytes);
  const std::uint8_t flags = in.U8();
  if ((flags & ~(kTombstoneFlag | kHasDotsFlag | kVersionedHasExpiryFlag)) != 0)
    in.Fail();
  v->tombstone = (flags & kTombstoneFlag) != 0;
  v->version.time = in.Varint();
  v->version.node = in.ReadId<NodeId>();
  v->version.op = in.ReadId<OpId>();
  v->dots.clear();
  if ((flags & kHasDotsFlag) != 0) {
    v->dots = in.String();
    if (v->dots.empty()) in.Fail();
  }
  v->expires_at_ms = 0;
  if ((flags & kVersionedHasExpiryFlag) != 0) {
    v->expires_at_ms = std::int64_t(in.Varint());
    if (v->expires_at_ms == 0 || v->tombstone) in.Fail();
  }
  const Slice value = in.Raw(in.remaining());
  v->value.assign(value.data(), value.size());
  return in.ok();
}

void EncodeCursor(const AppliedCursor& cursor, std::string* out) {
  out->clear();
  Writer writer(out);
  writer.Id(cursor.applied.term);
  writer.Id(cursor.applied.index);
  if (cursor.digest.has_value()) writer.U64(cursor.digest->value());
}

bool DecodeCursor(Slice bytes, AppliedCursor* cursor) {
  Reader in(bytes);
  cursor->applied.term = in.ReadId<Term>();
  cursor->applied.index = in.ReadId<LogIndex>();
  cursor->digest.reset();
  if (in.remaining() > 0) cursor->digest.emplace().Set(in.U64());
  return in.done();
}

void EncodeSummary(const StoreSummary& summary, std::string* out) {
  out->clear();
  Writer writer(out);
  writer.Varint(summary.max_version_time);
  writer.U64(summary.digest.value());
}

bool DecodeSummary(Slice bytes, StoreSummary* summary) {
  Reader in(bytes);
  summary->max_version_time = in.Varint();
  summary->digest.Set(in.U64());
  return in.done();
}

}  // namespace wringer::replica

#include "engine/base/coding.h"
#include "engine/base/presence.h"
#include "engine/txn/batch.h"
#include "engine/txn/record.h"

namespace wringer::txn {
namespace {

bool HasValue(Op::Kind kind) {
  return kind == Op::Kind::kPut || kind == Op::Kind::kPutWithExpiry ||
         kind == Op::Kind::kAppend || kind == Op::Kind::kPutPart ||
         kind == Op::Kind::kAddDecimal;
}

bool HasNumber(Op::Kind kind) {
  return kind == Op::Kind::kAdd || kind == Op::Kind::kAddField ||
         kind == Op::Kind::kPutPart;
}

bool SetsFields(Op::Kind kind) {
  return kind == Op::Kind::kSetFields || kind == Op::Kind::kSetNewFields;
}

Op::Kind LastOpKindOf(Format format) {
  return format == kFirstFormat ? Op::Kind::kGetExpiry
                                : Op::Kind::kSetNewFields;
}

// Marks a blind put (Op::is_blind_write), which does not read the old value.
// The mark uses the bits of Op::when, because a blind put has no condition.
constexpr std::uint8_t kBlindWriteMarker = 3;
constexpr std::uint8_t kBlindPutHeader =
    std::uint8_t(std::uint8_t(Op::Kind::kPut) | kBlindWriteMarker << 4);
constexpr std::uint8_t kIsRecordFlag = 1 << 7;
// In the place of Op::kind: Op::match comes first, and then the operation.
constexpr std::uint8_t kMatchMarker = 15;

bool HasFields(Op::Kind kind) {
  return SetsFields(kind) || kind == Op::Kind::kDropFields ||
         kind == Op::Kind::kAddField;
}

// Kind, condition and the two flags share a byte.
std::uint8_t OpHeaderByte(const Op& op) {
  const std::uint8_t when =
      op.is_blind_write ? kBlindWriteMarker : std::uint8_t(op.when);
  return std::uint8_t(std::uint8_t(op.kind) | when << 4 |
                      (op.returns_old ? 1 << 6 : 0) |
                      (op.is_record ? kIsRecordFlag : 0));
}

// Reads the match, if there is one. Returns the head of the operation.
std::uint8_t DecodeMatch(Reader& in, Format format, Op::Match* match) {
  const std::uint8_t first = in.U8();
  if ((first & 0xf) != kMatchMarker || format < 6) return first;
  const int kind = first >> 4;
  if (kind == 0 || kind > int(Op::Match::Kind::kDigestDifferent)) {
    in.Fail();
    return first;
  }
  match->kind = Op::Match::Kind(kind);
  match->value = in.String(kMaxValueBytes);
  return in.U8();
}

void DecodeOpHeader(Reader& in, Format format, Op* op) {
  const std::uint8_t head = DecodeMatch(in, format, &op->match);
  const std::uint8_t kind = head & 0xf;
  const std::uint8_t when = head >> 4 & 3;
  op->is_blind_write = (head & ~kIsRecordFlag) == kBlindPutHeader;
  if (kind > std::uint8_t(LastOpKindOf(format)) ||
      (when == kBlindWriteMarker && !op->is_blind_write)) {
    return in.Fail();
  }
  op->kind = Op::Kind{kind};
  op->is_record = (head & kIsRecordFlag) != 0;
  if (op->is_record && op->kind != Op::Kind::kPut) in.Fail();
  if (!op->is_blind_write) op->when = Op::When{when};
  op->returns_old = (head >> 6 & 1) != 0;
  const bool may_compare =
      (op->kind == Op::Kind::kPut && !op->is_blind_write) ||
      op->kind == Op::Kind::kPutWithExpiry || op->kind == Op::Kind::kDelete;
  if (op->has_match_condition() && !may_compare) in.Fail();
}

Expect DecodeExpect(Reader& in) {
  Expect expect;
  expect.kind = in.Enum(Expect::Kind::kNoWriter);
  expect.key = in.String(kMaxKeyBytes);
  if (expect.kind == Expect::Kind::kTag) expect.tag = in.ReadId<OpId>();
  return expect;
}

void DecodeFields(Reader& in, Op* op) {
  const bool sets = SetsFields(op->kind);
  for (std::size_t n = in.Count(sets ? 2 : 1); n > 0 && in.ok(); --n) {
    Field& field = op->fields.emplace_back();
    field.name = in.String(kMaxValueBytes);
    if (sets) field.value = in.String(kMaxValueBytes);
  }
  if (op->fields.empty()) in.Fail();
  if (op->kind == Op::Kind::kAddField && op->fields.size() != 1) in.Fail();
}

void EncodeExpiry(const Op::Expiry& end, Writer& writer) {
  writer.U8(std::uint8_t((end.from_now ? 1 : 0) | (end.if_no_expiry ? 2 : 0) |
                         (end.if_has_expiry ? 4 : 0) | (end.if_later ? 8 : 0) |
                         (end.if_earlier ? 16 : 0)));
  writer.SignedVarint(end.time);
}

Op::Expiry DecodeExpiry(Reader& in) {
  const std::uint8_t bits = in.U8();
  if (bits > 31) in.Fail();
  return {.time = in.SignedVarint(),
          .from_now = (bits & 1) != 0,
          .if_no_expiry = (bits & 2) != 0,
          .if_has_expiry = (bits & 4) != 0,
          .if_later = (bits & 8) != 0,
          .if_earlier = (bits & 16) != 0};
}

Op DecodeOp(Reader& in, Format format) {
  Op op;
  DecodeOpHeader(in, format, &op);
  op.op = in.ReadId<OpId>();
  op.key = in.String(kMaxKeyBytes);
  if (HasValue(op.kind)) op.value = in.String(kMaxValueBytes);
  if (op.is_record && !IsRecord(op.value)) in.Fail();
  if (HasNumber(op.kind)) op.number = in.SignedVarint();
  if (op.kind == Op::Kind::kPutPart && op.number < 0) in.Fail();
  if (HasFields(op.kind)) DecodeFields(in, &op);
  if (NeedsTime(op)) op.expiry = DecodeExpiry(in);
  return op;
}

void EncodeOp(const Op& op, Writer& writer) {
  if (op.has_match_condition()) {
    writer.U8(std::uint8_t(kMatchMarker | std::uint8_t(op.match.kind) << 4));
    writer.Bytes(op.match.value);
  }
  writer.U8(OpHeaderByte(op));
  writer.Id(op.op);
  writer.Bytes(op.key);
  if (HasValue(op.kind)) writer.Bytes(op.value);
  if (HasNumber(op.kind)) writer.SignedVarint(op.number);
  if (NeedsTime(op)) EncodeExpiry(op.expiry, writer);
  if (!HasFields(op.kind)) return;
  writer.Varint(op.fields.size());
  for (const Field& field : op.fields) {
    writer.Bytes(field.name);
    if (SetsFields(op.kind)) writer.Bytes(field.value);
  }
}

}  // namespace

void EncodeBatch(const Batch& batch, std::string* out) {
  BeginBatch(batch.expects, batch.ops.size(), out);
  Writer writer(out);
  for (const Op& op : batch.ops) EncodeOp(op, writer);
}

void BeginBatch(absl::Span<const Expect> expects, std::size_t ops,
                std::string* out) {
  Writer writer(out);
  writer.Varint(expects.size());
  for (const Expect& expect : expects) {
    writer.U8(std::uint8_t(expect.kind));
    writer.Bytes(expect.key);
    if (expect.kind == Expect::Kind::kTag) writer.Id(expect.tag);
  }
  writer.Varint(ops);
}

void AppendOp(const Op& op, std::string* out) {
  Writer writer(out);
  EncodeOp(op, writer);
}

void AppendBlindPut(OpId op, Slice key, Slice value, std::string* out) {
  Writer writer(out);
  writer.U8(kBlindPutHeader);
  writer.Id(op);
  writer.Bytes(key);
  writer.Bytes(value);
}

absl::Status DecodeBatch(Slice bytes, Batch* batch, Format format) {
  Reader in(bytes);
  *batch = {};
  batch->format = format;
  for (std::size_t n = in.Count(2); n > 0 && in.ok(); --n) {
    batch->expects.push_back(DecodeExpect(in));
  }
  for (std::size_t n = in.Count(3); n > 0 && in.ok(); --n) {
    batch->ops.push_back(DecodeOp(in, format));
  }
  return in.Finish("batch");
}

bool DecodeBlindPuts(Slice bytes, std::vector<BlindPut>* puts) {
  puts->clear();
  Reader in(bytes);
  if (in.Varint() != 0) return false;  // the batch has expectations
  std::size_t n = in.Count(3);
  puts->reserve(n);
  for (; n > 0 && in.ok(); --n) {
    const std::uint8_t head = in.U8();
    if ((head & ~kIsRecordFlag) != kBlindPutHeader) return false;
    BlindPut& put = puts->emplace_back();
    put.is_record = (head & kIsRecordFlag) != 0;
    put.op = in.ReadId<OpId>();
    put.key = in.Bytes();
    put.value = in.Bytes();
    if (put.key.size() > kMaxKeyBytes || put.value.size() > kMaxValueBytes ||
        (put.is_record && !IsRecord(put.value))) {
      return false;
    }
  }
  return in.done() && !puts->empty();
}

void EncodeBatchResult(const BatchResult& result, std::string* out) {
  Writer writer(out);
  writer.Varint(result.failed_expect_index.has_value()
                    ? *result.failed_expect_index + 1
                    : 0);
  writer.Varint(result.results.size());
  for (const OpResult& one : result.results) {
    writer.U8(std::uint8_t(one.status));
    WritePresence(one.found, one.is_record, writer);
    writer.Id(one.tag);
    writer.Bytes(one.value);
    writer.SignedVarint(one.number);
  }
}

absl::Status DecodeBatchResult(Slice bytes, BatchResult* result) {
  Reader in(bytes);
  *result = {};
  const std::uint64_t failed = in.Varint();
  if (failed > 0) result->failed_expect_index = failed - 1;
  std::size_t n = in.Count(5);
  result->results.reserve(n);
  for (; n > 0 && in.ok(); --n) {
    OpResult& one = result->results.emplace_back();
    one.status = in.Enum(OpResult::Status::kWrongType);
    ReadPresence(in, &one.found, &one.is_record);
    one.tag = in.ReadId<OpId>();
    one.value = in.String(kMaxReturnedBytes);
    one.number = in.SignedVarint();
  }
  return in.Finish("batch result");
}

}  // namespace wringer::txn

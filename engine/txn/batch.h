// A batch: conditions on keys and operations on keys, executed together as one
// log entry.
//
//   Batch transfer{.expects = {{Expect::Kind::kPresent, "a"}},
//                  .ops = {{.kind = Op::Kind::kAdd, .op = id1, .key = "a",
//                           .number = -30},
//                          {.kind = Op::Kind::kAdd, .op = id2, .key = "b",
//                           .number = 30}}};
//
// If an expectation (a condition in `expects`) does not hold, nothing is
// executed, and the result names that expectation. Otherwise the operations are
// executed in order, and each sees the effects of the earlier ones. An
// operation that is invalid for the value (kAdd to "abc") fails without
// affecting the others, as in Redis. Each changed key is written once, with the
// tag of the last operation that changed it.
// A value is a string or a record of fields (record.h).
//
// Every replica must get the same result, so execution depends only on the
// batch and on the values it reads. That is why the limits below are constants,
// not options.
#ifndef WR_ENGINE_TXN_BATCH_H_
#define WR_ENGINE_TXN_BATCH_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/base/format.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::txn {

inline constexpr std::size_t kMaxKeyBytes = 4 << 10;
inline constexpr std::size_t kMaxValueBytes = 1 << 20;
// Limit for all values that one batch returns, because the session keeps them
// for retries.
inline constexpr std::size_t kMaxReturnedBytes = 1 << 20;
// Limit for all values that one batch writes. A short operation can write a
// long value, and all written values are in memory until the batch ends.
inline constexpr std::size_t kMaxWrittenBytes = 64 << 20;
// Limit for the work of one batch on values, in units of one copied byte. A
// short operation can read, fill or parse a long value, and the node does
// nothing else meanwhile. The way in which batch.cc counts this work is part of
// the log format.
inline constexpr std::size_t kMaxBatchWorkBytes = 1 << 30;

struct Expect {
  enum class Kind : std::uint8_t {
    kTag = 0,     // the newest version has this tag
    kAbsent = 1,  // the key has no value
    kPresent = 2,
    // Always holds, and `key` is empty. In a transaction it locks all keys of
    // the group against writes (pin.h).
    kNoWriter = 3,
  };
  Kind kind = Kind::kTag;
  std::string key;
  OpId tag{};  // kTag
  bool operator==(const Expect&) const = default;
};

struct Field {
  std::string name;
  std::string value{};  // kSetFields
  bool operator==(const Field&) const = default;
};

struct Op {
  enum class Kind : std::uint8_t {
    kGet = 0,
    kPut = 1,
    kDelete = 2,
    kAdd = 3,     // adds `number` to a decimal int64 (0 if absent)
    kAppend = 4,  // appends `value`; an absent key counts as empty
    kLength = 5,  // reads the length of the value only
    // Operations on records. An absent key counts as a record without fields.
    kSetFields = 6,  // sets `fields`
    // Removes the fields in `fields`; deletes the key if none is left.
    kDropFields = 7,
    kAddField = 8,  // adds `number` to the one field in `fields`, like kAdd
    // Times to live (TTL). They need the time of the log entry: Batch::now.
    kExpire = 9,  // sets the expiry time to `expiry`, or removes it
    // kPut with expiry time `expiry`; 0 keeps the old time.
    kPutWithExpiry = 10,
    kGetExpiry = 11,  // reads only the expiry time
    // The following kinds exist since format 2 (engine/base/format.h).
    // Writes `value` into the string at byte offset `number`. Fills a gap with
    // zero bytes. Changes nothing if `value` is empty.
    kPutPart = 12,
    kAddDecimal = 13,    // adds the decimal number `value` (decimal.h)
    kSetNewFields = 14,  // kSetFields, but only for fields that do not exist
  };
  // The expiry time of a value. The caller of Execute hides expired values
  // (Viewpoint in engine/replica/state/stored_value.h).
  struct Expiry {
    // In ms since 1970, where 0 sets no time; with `from_now`, in ms since
    // Batch::now. A time that is not after Batch::now deletes the value at
    // once.
    std::int64_t time = 0;
    bool from_now = false;
    // kExpire does nothing unless all of these hold.
    bool if_no_expiry = false;   // the value has no expiry time
    bool if_has_expiry = false;  // the value has an expiry time
    bool if_later = false;       // there is an expiry, and `time` is later
    bool if_earlier = false;     // `time` is earlier, or there is no expiry
    bool operator==(const Expiry&) const = default;
  };
  // Whether the key must have a value, or must have none. An operation whose
  // condition does not hold changes nothing, and the others are still executed.
  enum class When : std::uint8_t { kAlways = 0, kAbsent = 1, kPresent = 2 };
  // A condition on the old value, like `when`; since format 6. A missing value
  // differs from all others. For a record, the result is kWrongType.
  struct Match {
    enum class Kind : std::uint8_t {
      kAny = 0,  // no condition
      kEqual = 1,
      kDifferent = 2,
      kDigestEqual = 3,  // compares DigestOf the old value
      kDigestDifferent = 4,
    };
    Kind kind = Kind::kAny;
    std::string value{};
    bool operator==(const Match&) const = default;
  };
  Kind kind = Kind::kGet;
  OpId op{};  // becomes the tag of the version it writes
  std::string key;
  std::string value{};      // kPut..., kAppend, kAddDecimal
  std::int64_t number = 0;  // kAdd, kAddField, kPutPart
  When when = When::kAlways;
  // Also returns the old value, as kGet does. If the old value is too long for
  // the response, the batch is not executed, because that value would be lost.
  // Before format 4, only this operation is not executed.
  bool returns_old = false;
  // Only if is_plain_put(). The result does not describe the old value, so a
  // replica need not read it.
  bool is_blind_write = false;
  bool is_record = false;       // kPut: `value` is an encoded record
  std::vector<Field> fields{};  // k...Fields; kAddField: one
  Expiry expiry{};              // kExpire, kPutWithExpiry
  Match match{};                // kPut, kPutWithExpiry, kDelete

  bool has_match_condition() const { return match.kind != Match::Kind::kAny; }
  // True for a kPut that need not read the old value.
  bool is_plain_put() const {
    return kind == Kind::kPut && when == When::kAlways && !returns_old &&
           !has_match_condition();
  }
  bool operator==(const Op&) const = default;
};

// XXH3-64 of `value` as 16 lowercase hex digits, like DIGEST in Redis.
std::string DigestOf(Slice value);

struct Batch {
  std::vector<Expect> expects;
  std::vector<Op> ops;
  // The time of the log entry, in ms since 1970. It is not part of the encoded
  // batch: see wire::Command::time.
  std::int64_t now = 0;
  Format format = kNewestFormat;  // the log's format; not encoded either
  bool operator==(const Batch&) const = default;
};

inline bool NeedsTime(const Op& op) {
  return op.kind == Op::Kind::kExpire || op.kind == Op::Kind::kPutWithExpiry;
}

struct OpResult {
  enum class Status : std::uint8_t {
    kDone = 0,
    kNotANumber = 1,
    kOverflow = 2,
    kTooLong = 3,    // the new value or the batch's response is too long
    kWrongType = 4,  // a record where a string is needed, or the reverse
  };
  Status status = Status::kDone;
  // The state before the operation, unless it was blind: whether the key had a
  // value, and the tag of its newest version. For a deleted key this is the tag
  // of the deletion; for a key that was never written it is 0.
  bool found = false;
  OpId tag{};
  std::string value{};  // kGet, or Op::returns_old; kAddDecimal: the sum
  // kAdd, kAddField: the sum; kAppend, kLength, kPutPart: the length;
  // kSetFields, kSetNewFields: how many fields are new; kDropFields: how many
  // were removed; kExpire: 1 if it took effect; kGetExpiry: the expiry time, or
  // 0; an operation that has_match_condition(): 1 if it took effect.
  std::int64_t number = 0;
  bool is_record = false;  // the key held a record
  bool operator==(const OpResult&) const = default;
};

struct BatchResult {
  // The first expectation that did not hold.
  std::optional<std::size_t> failed_expect_index;
  std::vector<OpResult> results;  // one per operation, if executed
  // Not encoded. True if nothing was executed, because of kMaxWrittenBytes,
  // kMaxReturnedBytes or kMaxBatchWorkBytes.
  bool too_large = false;
  bool operator==(const BatchResult&) const = default;
};

// The newest version of a key. Without a value, the key was deleted or (if the
// tag is 0) never written.
struct Version {
  OpId tag{};
  std::optional<std::string> value{};
  bool is_record = false;
  std::int64_t expires_at_ms = 0;  // expiry time in ms since 1970; 0: never
  bool operator==(const Version&) const = default;
};

// Calls `read` for each key whose old version is needed. Reads a key twice only
// if the values read exceed kMaxWrittenBytes. Then calls `write` once for each
// changed key, in key order. Fails only if `read` does; then nothing is
// written.
absl::StatusOr<BatchResult> Execute(
    const Batch& batch, absl::FunctionRef<absl::StatusOr<Version>(Slice)> read,
    absl::FunctionRef<void(Slice key, const Version&)> write);

// batch:   count · expects · count · ops
// expect:  kind u8 · key bytes · tag varint (kTag only)
// op:      (kind + 16 * when (3: blind) + 64 * returns + 128 * is_record) u8 ·
//          op varint · key bytes, then depending on the kind:
//          - kPut, kPutWithExpiry, kAppend, kPutPart, kAddDecimal: value bytes
//          - kAdd, kAddField, kPutPart: number zig-zag varint
//          - kExpire, kPutWithExpiry: (1 from_now + 2 if_no_expiry + 4
//          if_has_expiry + 8
//            if_later + 16 if_earlier) u8 · time zig-zag varint
//          - k...Field(s): count, then for each field: name bytes, and for
//            kSet...Fields also value bytes
//          If the operation has_match_condition(), it is preceded by:
//          (15 + 16 * kind of match) u8 · value of match bytes
// result:  (failed + 1) varint (0: none) · count, then for each operation:
//          status u8 · presence (engine/base/presence.h) · tag varint ·
//          value bytes · number zig-zag varint
//
// Decoding returns kInvalidArgument for malformed input, for keys and values
// that are too long, and for operations that `format` does not have.
void EncodeBatch(const Batch& batch, std::string* out);
// Encodes a batch in parts: call BeginBatch, then append `ops` operations.
void BeginBatch(absl::Span<const Expect> expects, std::size_t ops,
                std::string* out);
void AppendOp(const Op& op, std::string* out);
void AppendBlindPut(OpId op, Slice key, Slice value, std::string* out);
absl::Status DecodeBatch(Slice bytes, Batch* batch,
                         Format format = kNewestFormat);
// DecodeBlindPuts decodes a batch that contains only blind puts. Keys and
// values are not copied: they point into `bytes`. It returns false for any
// other batch, and for invalid bytes.
struct BlindPut {
  OpId op;
  Slice key;
  Slice value;
  bool is_record = false;
};
bool DecodeBlindPuts(Slice bytes, std::vector<BlindPut>* puts);
void EncodeBatchResult(const BatchResult& result, std::string* out);
absl::Status DecodeBatchResult(Slice bytes, BatchResult* result);

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_BATCH_H_

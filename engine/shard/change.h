// Changes of the keys that a group owns, as entries of the group's own log
// (OpKind::kShard).
//
// A range moves from group A to group B in these steps. All steps use the same
// epoch, which is greater than any earlier one:
//
//   B  import  copies the records in parts, while A still serves them
//   A  freeze  stops reading and writing the range
//   B  import  copies the records that were written in the meantime
//   B  grant   becomes the owner, if its records equal those of A
//   A  drop    deletes the records, a limited number per log entry
//
// ownership.h defines which change is possible in which state.
#ifndef WR_ENGINE_SHARD_CHANGE_H_
#define WR_ENGINE_SHARD_CHANGE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/shard/table.h"

namespace wringer::shard {

// One import is one log entry. No more records are added to it once it has at
// least this many bytes.
inline constexpr std::size_t kImportPartBytes = 256 << 10;
// How many records one drop removes.
inline constexpr std::size_t kDropBatchRecords = 1000;

// A key with its newest version, which may be a deletion.
struct Record {
  std::string key;
  bool tombstone = false;
  OpId tag;
  std::string value;
  bool is_record = false;          // `value` is an encoded record of fields
  std::int64_t expires_at_ms = 0;  // expiry time in ms since 1970; 0: never
  bool operator==(const Record&) const = default;
};

// Summary of the records of a range. It depends on the set of records only, not
// on their order or their positions in a log.
struct RangeSummary {
  std::uint64_t count = 0;
  std::uint64_t digest = 0;

  void Add(Slice key, bool tombstone, OpId tag, Slice value, bool is_record,
           std::int64_t expires = 0);
  void Remove(Slice key, bool tombstone, OpId tag, Slice value, bool is_record,
              std::int64_t expires = 0);
  void Merge(const RangeSummary& other) {
    count += other.count;
    digest += other.digest;
  }
  bool operator==(const RangeSummary&) const = default;
};

struct Change {
  enum class Kind : std::uint8_t {
    kImport = 0,
    kGrant = 1,
    kFreeze = 2,
    kDrop = 3,
  };
  Kind kind = Kind::kImport;
  KeyRange keys;
  ShardEpoch epoch;  // of the move
  // For kImport. Parts are numbered from 0. A mover (mover.h) that starts the
  // move again uses a greater term; later parts from the older mover are
  // refused.
  Term term{};
  std::uint64_t part_number = 0;
  std::vector<Record> records{};
  GroupId to{};            // kFreeze: the group that gets the range
  RangeSummary summary{};  // kGrant: summary of the frozen range
  // kGrant: the old owner's ChangeResult::purge_mark. The new owner adds it to
  // its own, so that an absent key never gets a tag again that it had before a
  // purge (wire::AbsentTag). This needs no new format: wringerd moves no
  // ranges, so no older program gets such an entry.
  std::uint64_t purge_mark = 0;
  bool operator==(const Change&) const = default;
};

struct ChangeResult {
  enum class Status : std::uint8_t {
    kDone = 0,
    kAlreadyDone = 1,  // done before, or outdated: nothing was changed
    kRefused = 2,      // not possible in this state of the range
    // kGrant: the group's records do not match `summary`, for example because
    // the old owner has purged a tombstone. The group then deletes them, so
    // that the move can begin again. As with `purge_mark`, this needs no new
    // format.
    kSummaryMismatch = 3,
  };
  Status status = Status::kDone;
  // kDrop, kSummaryMismatch: records are left to delete; send the change again.
  bool more = false;
  // kFreeze: the number from which the group derives the tag of absent keys.
  std::uint64_t purge_mark = 0;
  bool operator==(const ChangeResult&) const = default;
};

// change:  kind u8 · begin bytes · end bytes · epoch varint, then
//          import: term varint · part varint · count, records: key bytes ·
//                  form u8 (0 a string, 1 a deletion, 2 a record of fields;
//                  +4: the value expires) · tag varint · value bytes ·
//                  expiry time varint (only with +4)
//          grant:  count varint · digest u64 · purge_mark varint (unless 0)
//          freeze: to varint
// result:  status u8 · more bool · purge_mark varint (unless 0)
//
// Decoding returns kInvalidArgument for anything else.
void EncodeChange(const Change& change, std::string* out);
absl::Status DecodeChange(Slice bytes, Change* change);
// True if the encoded change is a kImport. Decodes only the kind.
bool IsImport(Slice change);
void EncodeChangeResult(const ChangeResult& result, std::string* out);
absl::Status DecodeChangeResult(Slice bytes, ChangeResult* result);

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_CHANGE_H_

// Secondary indexes: which records have which value in a field.
//
//   create index by_city on user:* field city
//
// Every group indexes its own records and stores the index next to them. The
// log entry that changes a record also updates the index. So both always agree,
// and a query that uses an index sees data as fresh as any other query. Only
// records (values with named fields) are indexed, never plain strings.
//
// An index is built in steps, each one a log entry, while clients read and
// write. Queries use it when it is complete.
//
// Every indexed record has one index key. It begins with the field's value, in
// one of two encodings:
//
//   number   0x01, then number * 10^9 (16 bytes, big-endian, sign bit inverted)
//   text     0x02, then the first 64 bytes (0x00 is escaped as 0x00 0xff), then
//            the end marker 0x00 0x01
//
// A number with more than nine decimals has the encoding of a text.
//
// The record's key follows. So the index keys of equal values are adjacent and
// sorted by record key, and a range of values is a range of index keys. An
// index only finds candidates: the query then reads the records and checks its
// whole condition.
#ifndef WR_ENGINE_QUERY_INDEX_H_
#define WR_ENGINE_QUERY_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/query/page.h"
#include "engine/query/query.h"
#include "engine/shard/table.h"

namespace wringer::query {

inline constexpr std::size_t kMaxIndexes = 16;
inline constexpr std::size_t kMaxIndexNameBytes = 64;
// Number of records that one build step reads.
inline constexpr std::size_t kIndexBuildBatch = 500;

struct IndexSpec {
  std::string name;
  std::string prefix{};  // only keys with this prefix are indexed
  std::string field{};
  shard::Placement placement = shard::Placement::kRange;
  bool operator==(const IndexSpec&) const = default;
};

// The state of an index in one group.
struct Index {
  IndexSpec spec;
  // The log entry that completed the index; 0 during the build.
  LogIndex completed_at{};
  // During the build: records before this routing key (shard/placement.h) are
  // indexed. A record after it is indexed too if a write changes its index key.
  std::string build_cursor{};
  bool operator==(const Index&) const = default;
};

// A command to create, build, drop or list indexes of a group
// (txn::Step::Kind::kIndex).
struct IndexCommand {
  enum class Kind : std::uint8_t { kCreate = 0, kBuild = 1, kDrop = 2, kList };
  Kind kind = Kind::kList;
  IndexSpec spec{};  // kBuild and kDrop use only the name
  bool operator==(const IndexCommand&) const = default;
};
struct IndexResult {
  enum class Status : std::uint8_t {
    kDone = 0,
    kSpecConflict = 1,    // kCreate: an index of this name has another spec
    kNotFound = 2,        // there is no index with this name
    kTooManyIndexes = 3,  // kCreate: the limit kMaxIndexes is reached
  };
  Status status = Status::kDone;
  std::vector<Index> indexes{};  // the group's indexes after the command
  bool operator==(const IndexResult&) const = default;
};

// True if the text is an index command, not a query. Then use
// ParseIndexCommand.
bool IsIndexCommand(Slice text);
// Parses "create index NAME on KEYS field FIELD", "drop index NAME" or
// "indexes".
absl::StatusOr<IndexCommand> ParseIndexCommand(Slice text);
// Returns the text of the command that creates this index.
std::string CreateCommandText(const IndexSpec& spec);

// spec:    name bytes · prefix bytes · field bytes · placement u8
// index:   spec · complete varint · build_cursor bytes
// command: kind u8 · spec
// result:  status u8 · count, indexes
void EncodeIndex(const Index& index, std::string* out);
bool DecodeIndex(Slice bytes, Index* index);
std::string EncodeIndexCommand(const IndexCommand& command);
absl::Status DecodeIndexCommand(Slice bytes, IndexCommand* command);
std::string EncodeIndexResult(const IndexResult& answer);
absl::Status DecodeIndexResult(Slice bytes, IndexResult* answer);

// Returns the first part of an index key: the encoded value, without the
// record's key.
std::string IndexKeyOfValue(Slice value);
// Returns the index key of a record, or nullopt if its key lacks the index's
// prefix or the record lacks the field.
std::optional<std::string> IndexKeyOfRecord(const IndexSpec& spec,
                                            Slice routing_key, Slice record);
// The routing key at the end of an index key. Empty if the index key is
// corrupt.
Slice RecordKeyOf(Slice place);

// The index, and the ranges of index keys, that a query must read.
struct IndexScan {
  std::string name;
  std::vector<shard::KeyRange> key_ranges{};  // ascending, no overlap
};
// Chooses the index that probably finds the fewest candidates for `page`, or
// nullopt if none helps. `at` is the log index of the state that is read.
std::optional<IndexScan> ChooseIndex(const std::vector<Index>& indexes,
                                     const Page& page, LogIndex at);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_INDEX_H_

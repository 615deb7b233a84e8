// The request of a query to one group, and its response. Each request reads one
// page: some of the group's keys. The group filters them and returns rows, with
// only the requested fields, or counts and sums.
//
// All pages of a query read the same state of the group. The first page reads
// the newest state, and its response names the log position of that state.
// Later pages ask for this position. If a replica no longer has that state, it
// answers kViewExpired, and the query starts again at this group. A log
// position always names the same state, so any replica may answer, and a
// request may arrive twice.
#ifndef WR_ENGINE_QUERY_PAGE_H_
#define WR_ENGINE_QUERY_PAGE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/query/query.h"
#include "engine/query/totals.h"
#include "engine/shard/table.h"

namespace wringer::query {

// Limits of one page: the number of keys that it reads (including deleted
// ones), and the bytes of its rows. One row may exceed the byte limit.
inline constexpr std::uint32_t kMaxExamined = 10'000;
inline constexpr std::size_t kMaxPageBytes = 1 << 20;

struct Page {
  std::vector<shard::KeyRange> keys;  // routing keys; ascending, no overlap
  shard::Placement placement = shard::Placement::kRange;
  // With hash placement, a routing key begins with a hash slot
  // (shard/placement.h). Then `keys` are whole slots, and this is the wanted
  // range of user keys.
  shard::KeyRange user_keys{};
  Selection select;
  LogPosition read_position{};  // the state to read; index 0: the newest
  // The client gives up after this time, so the replica may stop then. 0: no
  // limit.
  Nanos time_limit = 0;
  // Limit of keys to read. 0: reads nothing, and only reports which index it
  // would use.
  std::uint32_t max_examined = kMaxExamined;
  bool operator==(const Page&) const = default;
};

// Whether a group reads its keys in the order in which the scan returns them,
// so that it can stop when it has enough rows.
inline bool ReadsInOrder(shard::Placement placement) {
  return placement == shard::Placement::kRange;
}
// Whether a group reads its keys from last to first.
inline bool ReadsBackward(const Selection& select, shard::Placement placement) {
  return select.descending && ReadsInOrder(placement);
}

struct Row {
  std::string key;
  OpId tag;
  bool is_record = false;
  std::string value{};  // for a record: only the requested fields
  bool operator==(const Row&) const = default;
};

struct PageResult {
  enum class Status : std::uint8_t {
    kDone = 0,
    // The replica does not have the state of Page::read_position.
    kViewExpired = 1,
    kTimedOut = 2,           // Page::time_limit has passed
    kTooManyAggregates = 3,  // see Aggregator::exceeds_limits
  };
  Status status = Status::kDone;
  std::vector<Row> rows{};              // kScan, by key
  std::vector<Aggregate> aggregates{};  // all other verbs
  std::uint64_t keys_examined = 0;
  bool has_more = false;
  // If `has_more`, some keys are not read yet, and the next page begins with
  // this routing key.
  std::string next_key{};
  // True if matching rows were read but did not fit into the page; this happens
  // only with hash placement. The missing rows come after the last of `rows`,
  // or before the first in a descending scan.
  bool dropped_rows = false;
  std::string index_name{};  // the index used (index.h); empty: full scan
  bool operator==(const PageResult&) const = default;
};

// operand:    kind u8 · field bytes (kField only)
// condition:  kind u8, then kAll, kAny, kNot: count, conditions;
//             others: operand · count, literals: text bytes · is number bool
// page:       count, ranges: begin bytes · end bytes ·
//             verb u8 · operand (kSum, kMin, kMax) · condition ·
//             count, fields: bytes · descending bool · limit varint ·
//             has by bool · operand (if it has) ·
//             term varint · index varint · within varint · examine varint,
//             and with hash placement: begin bytes · end bytes of the user keys
// result:     status u8 · examined varint · more bool · next bytes ·
//             dropped bool ·
//             count, rows: key bytes · tag varint · is record bool ·
//             value bytes ·
//             count, totals: has by bool · by bytes (if it has) ·
//             count varint · texts varint · sum: whole zig-zag varint ·
//             billionths zig-zag varint · overflowed bool · extreme bytes,
//             then index bytes
//
// Decoding returns kInvalidArgument for bytes that are not in this format.
void EncodePage(const Page& page, std::string* out);
absl::Status DecodePage(Slice bytes, Page* page);
void EncodePageResult(const PageResult& result, std::string* out);
absl::Status DecodePageResult(Slice bytes, PageResult* result);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_PAGE_H_

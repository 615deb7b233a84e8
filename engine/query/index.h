// Secondary indexes: which records have which value in a field.
//
//   create index by_city on user:* field city
//
// Every group has an index of its own records, beside them. The log entry that
// changes a record also changes its place in the index, so both always agree,
// and a query by index is as new as any other. Only records have fields;
// strings are in no index.
//
// An index is built in steps, each one a log entry, while clients read and
// write. Queries use it when it is complete.
//
// Every indexed record has one place:
//
//   number(16, BE)   0x01 and the value as a number, if it is one
//   text             0x02 and the first 64 bytes, 0x00 as 0x00 0xff, and then
//                    0x00 0x01
//
// followed by the key. So the places of equal values lie together, in the order
// of keys, and those of a range of values, too. An index only finds candidates:
// the query then reads the records and checks its whole condition.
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

inline constexpr std::size_t kMostIndexes = 16;
inline constexpr std::size_t kMostIndexNameBytes = 64;
// Records that one step of building reads.
inline constexpr std::size_t kIndexedAtOnce = 500;

struct IndexSpec {
  std::string name;
  std::string prefix{};  // of the keys whose records it has
  std::string field{};
  shard::Placement placement = shard::Placement::kRange;
  bool operator==(const IndexSpec&) const = default;
};

// An index, as one group has it.
struct Index {
  IndexSpec spec;
  // The log entry that completed it; 0: it is being built.
  LogIndex complete{};
  // Until then: records before this routing key are in it. Later writes are in
  // it everywhere.
  std::string built_to{};
  bool operator==(const Index&) const = default;
};

// Orders to a group (txn::Step::Kind::kIndex).
struct IndexOrder {
  enum class Kind : std::uint8_t { kCreate = 0, kBuild = 1, kDrop = 2, kList };
  Kind kind = Kind::kList;
  IndexSpec spec{};  // kBuild, kDrop: the name only
  bool operator==(const IndexOrder&) const = default;
};
struct IndexAnswer {
  enum class Status : std::uint8_t {
    kDone = 0,
    kOther = 1,    // kCreate: there is another index with this name
    kUnknown = 2,  // there is none with this name
    kTooMany = 3,  // kCreate: there are kMostIndexes
  };
  Status status = Status::kDone;
  std::vector<Index> indexes{};  // all of the group, after the order
  bool operator==(const IndexAnswer&) const = default;
};

// True if the text is an order and not a query: then use ParseIndexOrder.
bool IsIndexOrder(Slice text);
// create index NAME on KEYS field FIELD · drop index NAME · indexes
absl::StatusOr<IndexOrder> ParseIndexOrder(Slice text);
// The text of the order that creates this index.
std::string OrderToCreate(const IndexSpec& spec);

// spec:    name bytes · prefix bytes · field bytes · placement u8
// index:   spec · complete varint · built_to bytes
// order:   kind u8 · spec
// answer:  status u8 · count, indexes
void EncodeIndex(const Index& index, std::string* out);
bool DecodeIndex(Slice bytes, Index* index);
std::string EncodeIndexOrder(const IndexOrder& order);
absl::Status DecodeIndexOrder(Slice bytes, IndexOrder* order);
std::string EncodeIndexAnswer(const IndexAnswer& answer);
absl::Status DecodeIndexAnswer(Slice bytes, IndexAnswer* answer);

// The place of a value, without the key.
std::string PlaceOfValue(Slice value);
// The place of a record; nothing if it does not belong into the index.
std::optional<std::string> PlaceOfRecord(const IndexSpec& spec,
                                         Slice routing_key, Slice record);
// The routing key at the end of a place. Empty if the place is damaged.
Slice KeyOfPlace(Slice place);

// The places that one query must look at.
struct IndexUse {
  std::string name;
  std::vector<shard::KeyRange> places{};  // ascending, no overlap
};
// The index that helps most with a page; nothing if none does. `at`: the state
// that is read.
std::optional<IndexUse> ChooseIndex(const std::vector<Index>& indexes,
                                    const Page& page, LogIndex at);

}  // namespace wringer::query

#endif  // WR_ENGINE_QUERY_INDEX_H_

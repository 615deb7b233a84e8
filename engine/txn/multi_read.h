// Reading many keys, or a range of keys, from one point in time.
//
// The size of a response is limited. If not all items fit, `has_more` is true.
// The caller then asks again for the missing keys, or for the range from
// `next_key` on. The next response shows a later point in time.
#ifndef WR_ENGINE_TXN_MULTI_READ_H_
#define WR_ENGINE_TXN_MULTI_READ_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::txn {

inline constexpr std::size_t kMaxResponseBytes = 4 << 20;

struct MultiRead {
  std::vector<std::string> keys;  // if empty, [begin, end) is read
  std::string begin{};            // with `keys`: empty, or see lock_request.h
  std::string end{};              // excluded; empty: no upper bound
  std::uint32_t limit = 1000;     // maximum number of keys of a range
  // Set when a range moves to another group. The read then returns only the
  // keys that were written or deleted after this log index, because all other
  // keys are already copied. This also works for keys that the group no longer
  // serves.
  std::optional<LogIndex> changed_after{};
  bool operator==(const MultiRead&) const = default;
};

struct ReadItem {
  // Set only for a range read. For a list of keys, the items are in list order.
  std::string key{};
  bool found = false;  // always true for a range without `changed_after`
  OpId tag{};          // of the value, or of the deletion
  std::string value{};
  bool is_record = false;          // `value` is an encoded record of fields
  std::int64_t expires_at_ms = 0;  // Version::expires_at_ms
  bool operator==(const ReadItem&) const = default;
};

struct MultiReadResult {
  std::vector<ReadItem> items;
  bool has_more = false;
  std::string next_key{};  // a range with `has_more`: the first key not read
  // With `changed_after`: the number and the hash of all keys that were read,
  // even those not returned (Contents in engine/shard/change.h).
  std::uint64_t count = 0;
  std::uint64_t digest = 0;
  bool operator==(const MultiReadResult&) const = default;
};

// read:    count, keys: bytes · begin bytes · end bytes · limit varint ·
//          (changed_after + 1) varint (0: none)
// result:  more bool · next bytes · count, items · `count` varint ·
//          digest u64 · for each item that expires: distance in items from
//          the previous such item varint · expiry time varint
// item:    key bytes · presence (engine/base/presence.h) · tag varint ·
//          value bytes
//
// Decoding returns kInvalidArgument for malformed input.
void EncodeMultiRead(const MultiRead& read, std::string* out);
absl::Status DecodeMultiRead(Slice bytes, MultiRead* read);
void EncodeMultiReadResult(const MultiReadResult& result, std::string* out);
absl::Status DecodeMultiReadResult(Slice bytes, MultiReadResult* result);

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_MULTI_READ_H_

// Deleted ranges of keys.
//
// A memtable must record when each range was deleted, because read views may be
// older than the deletion (RangeTombstones). A table holds one point in time,
// so it needs only the set of deleted keys (KeyRanges). The entries of a table
// are newer than its deleted ranges, so these ranges hide only keys of older
// tables.
#ifndef WR_ENGINE_STORAGE_LSM_KEY_RANGES_H_
#define WR_ENGINE_STORAGE_LSM_KEY_RANGES_H_

#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/storage/lsm/key.h"

namespace wringer::storage::lsm {

struct KeyRange {
  std::string begin;
  std::string end;  // excluded
  bool operator==(const KeyRange&) const = default;
};

// A set of keys, stored as sorted ranges that neither overlap nor touch.
class KeyRanges {
 public:
  // Adds every key in [begin, end). Ignores an empty range.
  void Add(Slice begin, Slice end);
  void AddAll(const KeyRanges& other);
  // If true, `*range`, if not null, gets the range that holds `key`.
  bool Contains(Slice key, KeyRange* range = nullptr) const;
  // Returns the keys in [begin, *end). A null `end` means no upper limit.
  KeyRanges Within(Slice begin, const Slice* end) const;
  bool empty() const { return ranges_.empty(); }
  const std::vector<KeyRange>& ranges() const { return ranges_; }

  // varint count, then for each range: bytes begin, bytes end.
  std::string Encode() const;
  // Returns false if `bytes` is malformed or has trailing bytes.
  bool Decode(Slice bytes);

 private:
  std::vector<KeyRange> ranges_;
};

// Ranges with the sequence numbers (ordinals) of the writes that deleted them.
class RangeTombstones {
 public:
  // REQUIRES: calls come in ascending order of `ordinal`.
  void Add(Slice begin, Slice end, Ordinal ordinal);
  // The ordinal of the newest deletion of `key` at or before `at`; 0 if none.
  Ordinal NewestCovering(Slice key, Ordinal at) const;
  // The keys around `key` that have the same deletions. REQUIRES: it has one.
  KeyRange FragmentOf(Slice key) const;
  bool empty() const { return fragments_.empty(); }
  // Every key deleted at or before `at`.
  KeyRanges DeletedRangesAt(Ordinal at) const;

  // Ascending.
 private:
  using Ordinals = std::vector<Ordinal>;
  // Splits the piece that holds `key`, so that a piece begins at `key`.
  void SplitAt(Slice key);

  // Each piece covers the keys from its map key up to the next map key. The
  // last piece has no ordinals.
  StringMap<Ordinals> fragments_;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_KEY_RANGES_H_

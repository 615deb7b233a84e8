// Batches that are not in the tree yet: a skip list of versions in an arena.
//
// Each write gets a `WriteNumber`: 1, 2, 3 and so on. Entries are never
// removed, so later writes do not disturb a reader: it ignores all writes with
// a stamp above the one that it started with. An entry is overridden by a newer
// entry of its key, or by a later range delete.
#ifndef WR_ENGINE_STORAGE_BTREE_CHANGES_H_
#define WR_ENGINE_STORAGE_BTREE_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/storage/write_batch.h"

namespace wringer::storage::btree {

// The change of one key (KeyChange), or of the keys in [begin, end)
// (RangeDelete).
struct KeyChange {
  Slice key;
  Slice value;
  bool put = false;  // else deleted
};
struct RangeDelete {
  Slice begin;
  Slice end;
};

class Changes {
 public:
  using WriteNumber = std::uint64_t;
  enum class LookupResult : std::uint8_t { kNothing, kPut, kDeleted };
  class Cursor;

  Changes();
  Changes(const Changes&) = delete;
  Changes& operator=(const Changes&) = delete;

  void Apply(const WriteBatch& batch);

  // The newest change of `key` up to the stamp `at`.
  LookupResult Find(Slice key, WriteNumber at, Slice* value) const {
    if (empty() || (range_deletes_.empty() && !FilterMayContain(key)))
      return LookupResult::kNothing;
    return Search(key, at, value);
  }
  // Returns the last range delete up to stamp `at` that contains `key`, or a
  // part of that range that contains `key`. It overrides all older changes of
  // its keys. Valid until the next batch.
  std::optional<RangeDelete> CoveringRangeDelete(Slice key,
                                                 WriteNumber at) const {
    const CoveringDelete deleted = LastCoveringDelete(key, at);
    return deleted.write_number == 0
               ? std::nullopt
               : std::optional<RangeDelete>(deleted.range);
  }
  bool has_range_deletes() const { return !range_deletes_.empty(); }

  WriteNumber last_write() const { return last_write_; }
  bool empty() const { return last_write_ == 0; }
  std::size_t bytes() const { return bytes_; }
  // Keys that these changes put and did not delete.
  std::uint64_t live_keys() const { return live_keys_; }

  // These list all changes in key order. Apply the ranges first, which do not
  // overlap, and then the keys.
  std::vector<RangeDelete> RangeDeletes() const;
  std::vector<KeyChange> Keys() const;

 private:
  static constexpr int kMaxHeight = 12;
  static constexpr std::size_t kFilterWords = 1 << 10;
  static constexpr std::size_t kBlockBytes = 16 << 10;

  // The assumed sizes of a link and of a range delete. The size of the changes
  // decides when they are merged, so it must not depend on machine or library.
  static constexpr std::size_t kLinkBytes = 8;
  static constexpr std::size_t kRangeBytes = 72;

  // Followed in memory by `height` links, the key and the value.
  struct Item {
    WriteNumber write_number;
    std::uint64_t key_bytes;
    std::uint64_t value_bytes;
    std::uint32_t height;
    bool put;

    Item** links() { return reinterpret_cast<Item**>(this + 1); }
    Item* next() const { return const_cast<Item*>(this)->links()[0]; }
    const char* bytes() const {
      return reinterpret_cast<const char*>(this + 1) + height * kLinkBytes;
    }
    Slice key() const { return {bytes(), std::size_t(key_bytes)}; }
    Slice value() const {
      return {bytes() + key_bytes, std::size_t(value_bytes)};
    }
  };
  struct RangeDeleteRecord {
    std::string begin;
    std::string end;
    WriteNumber write_number;
  };

  void AddKey(Slice key, Slice value, bool put);
  void AddRangeDelete(Slice begin, Slice end);
  // The first item with a key >= `key`. The versions of a key are sorted newest
  // first. If `before` is not null, it receives the result's predecessor at
  // every height.
  Item* Seek(Slice key, Item** before) const;
  // The last item with a key < `*key`, or the last of all items if `key` is
  // null. Returns null if there is none.
  const Item* LastItemBefore(const Slice* key) const;
  LookupResult Search(Slice key, WriteNumber at, Slice* value) const;
  // The last range delete up to `at` that contains `key`; stamp 0: none.
  struct CoveringDelete {
    RangeDelete range{};
    WriteNumber write_number = 0;
  };
  CoveringDelete LastCoveringDelete(Slice key, WriteNumber at) const;
  void IndexRangeDelete(Slice begin, Slice end);
  bool Visible(const Item& item) const {
    return item.put &&
           LastCoveringDelete(item.key(), last_write_).write_number <
               item.write_number;
  }
  char* Allocate(std::size_t bytes);
  Item* NewItem(Slice key, Slice value, bool put, std::uint32_t height);
  bool FilterMayContain(Slice key) const;
  void AddToFilter(Slice key);

  Item* head_ = nullptr;
  WriteNumber last_write_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t live_keys_ = 0;
  // In write order, for older readers.
  std::vector<RangeDeleteRecord> range_deletes_;
  // The newest range delete of every key, as parts that do not overlap.
  struct DeleteFragment {
    std::string end;
    WriteNumber write_number;
  };
  StringMap<DeleteFragment> delete_fragments_;  // by first key
  std::vector<std::uint64_t> filter_;           // Bloom filter of the keys
  std::vector<std::unique_ptr<char[]>> blocks_;
  char* alloc_ptr_ = nullptr;
  std::size_t free_bytes_ = 0;
};

// Visits the keys that were put or deleted one by one (not only by a range
// delete) up to a stamp, with the newest change of each.
class Changes::Cursor {
 public:
  Cursor(const Changes* changes, WriteNumber at)
      : changes_(changes), visible_upto_(at) {}
  void Seek(Slice key) {
    item_ = changes_->Seek(key, nullptr);
    SkipToVisible();
  }
  void Next();
  // Goes to the last key below `*key`, or to the last one if `key` is null.
  void SeekBefore(const Slice* key);
  void Prev() {
    const Slice key = item_->key();
    SeekBefore(&key);
  }
  bool valid() const { return item_ != nullptr; }
  Slice key() const { return item_->key(); }
  Slice value() const { return item_->value(); }
  bool put() const { return put_; }

 private:
  // Skips versions that are too new.
  void SkipToVisible();

  const Changes* const changes_;
  const WriteNumber visible_upto_;
  const Item* item_ = nullptr;
  bool put_ = false;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_CHANGES_H_

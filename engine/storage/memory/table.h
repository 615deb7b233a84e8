// The ordered map of the memory engine, which can be read at older points in
// time.
//
// The newest value of a key is stored in its Node, so reading it takes one
// lookup in a hash index. Only iterators use the ordered map. A reader "pins"
// the sequence number at which it reads. An overwritten version is kept if a
// pinned reader can see it. Versions are freed when the oldest pin is removed.
// No function does I/O or yields.
#ifndef WR_ENGINE_STORAGE_MEMORY_TABLE_H_
#define WR_ENGINE_STORAGE_MEMORY_TABLE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_set.h"
#include "engine/base/hash.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/storage/write_batch.h"

namespace wringer::storage::memory {

// One version of a key. `older` is the version before it.
struct Version {
  SequenceNumber seq;
  bool has_value = false;
  std::string value;
  std::unique_ptr<Version> older;

  // Frees the list in a loop, because recursion over thousands of versions
  // would overflow the stack of a fiber.
  ~Version() {
    while (older != nullptr) older = std::move(older->older);
  }
};
struct Node {
  explicit Node(Slice k) : key(k.data(), k.size()) {}

  // The fields that each lookup reads are together, for the CPU cache.
  const std::string key;
  bool has_value = false;  // false: a tombstone, kept for pinned readers
  SequenceNumber seq;
  std::string value;
  std::unique_ptr<Version> older;
};

class Table {
 public:
  Table() = default;
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  // REQUIRES: `seq` never decreases from call to call, and is above every pin.
  void Apply(const WriteBatch& batch, SequenceNumber seq) {
    WriteBatch copy = batch;
    Consume(&copy, seq);
  }
  // Like Apply, but takes the values out of `batch`. Afterwards `batch` may
  // hold the overwritten values.
  void Consume(WriteBatch* batch, SequenceNumber seq);

  // The newest value, or null.
  const std::string* Get(Slice key) const;
  // The value at `at`, or null. REQUIRES: `at` is pinned, or nothing newer has
  // been applied.
  const std::string* GetAt(Slice key, SequenceNumber at) const;

  // Keeps the versions that a reader at `at` can see. REQUIRES: `at` is pinned
  // already, or nothing newer has been applied.
  void Pin(SequenceNumber at) { ++pin_counts_[at]; }
  // REQUIRES: `at` is pinned.
  void Unpin(SequenceNumber at);

  std::uint64_t key_count() const { return key_count_; }
  std::uint64_t live_bytes() const { return live_bytes_; }
  // The number of older versions that are kept for pinned readers; for tests.
  std::uint64_t old_versions() const { return old_versions_; }

  // Visits the keys as they were at `at`. REQUIRES: `at` is pinned, or nothing
  // newer is applied before or while the cursor is used.
  class Cursor {
   public:
    Cursor(const Table* table, SequenceNumber at)
        : table_(table), read_sequence_(at) {}
    void Seek(Slice target);
    void Next();
    // Goes to the last key below `*target`, or to the last one if it is null.
    void SeekBefore(const Slice* target);
    void Prev() { SeekBefore(&key_); }  // REQUIRES: valid()
    bool valid() const { return valid_; }
    // Both stay valid until the cursor moves, even if the table changes.
    Slice key() const { return key_; }
    Slice value() const { return value_; }

    // A node with its key.
   private:
    using KeyAndNode = std::pair<Slice, const Node*>;

    void SkipToVisible();
    void PrefetchNodes();
    void SetCurrent(Slice key, const std::string& value);

    const Table* table_;
    SequenceNumber read_sequence_;
    bool valid_ = false;
    Slice key_;
    Slice value_;
    std::string short_value_;  // copy of a short value; see `SetCurrent`
    // prefetched_[prefetched_next_, prefetched_end_) are prefetched nodes, and
    // it_ is the position after them. They are valid while structure_version_
    // equals the table's structure_version_.
    std::array<KeyAndNode, 8> prefetched_;
    std::size_t prefetched_next_ = 0;
    std::size_t prefetched_end_ = 0;
    absl::btree_map<Slice, std::unique_ptr<Node>>::const_iterator it_;
    std::uint64_t structure_version_ = 0;
  };

 private:
  friend class Cursor;

  void Put(Slice key, std::string* value, SequenceNumber seq);
  void Delete(Slice key, SequenceNumber seq);
  void DeleteRange(Slice begin, Slice end, SequenceNumber seq);
  // The keys are slices of Node::key.
  using Map = absl::btree_map<Slice, std::unique_ptr<Node>>;
  // Deletes the key at `it`. Also erases its node if no pin needs an older
  // version. Returns the iterator to the next node.
  Map::iterator DeleteAt(Map::iterator it, SequenceNumber seq);
  Map::iterator Erase(Map::iterator it);
  // Null if `key` has no node.
  Node* Find(Slice key) const;
  // Moves the newest version to the list of older ones if a pinned reader can
  // see it. The caller must then set a new value.
  void PreserveForReaders(Node& node);
  void TrimOldVersions(const std::string& key, SequenceNumber oldest);
  bool IsVisibleToReader(SequenceNumber seq) const {
    return !pin_counts_.empty() && pin_counts_.rbegin()->first >= seq;
  }

  static Slice KeyOf(Slice key) { return key; }
  static Slice KeyOf(const Node* node) { return node->key; }
  struct KeyHash {
    using is_transparent = void;
    std::size_t operator()(auto key) const { return Hash64(KeyOf(key)); }
  };
  struct SameKey {
    using is_transparent = void;
    bool operator()(auto a, auto b) const { return KeyOf(a) == KeyOf(b); }
  };

  Map map_;
  // Never iterated.
  absl::flat_hash_set<Node*, KeyHash, SameKey> nodes_by_key_;
  std::map<SequenceNumber, std::uint64_t> pin_counts_;
  // Keys with older versions or tombstones, to be trimmed when pins are
  // removed.
  StringSet keys_to_trim_;
  // Incremented when iterators become invalid.
  std::uint64_t structure_version_ = 0;
  std::uint64_t key_count_ = 0;
  std::uint64_t live_bytes_ = 0;
  std::uint64_t old_versions_ = 0;
};

}  // namespace wringer::storage::memory

#endif  // WR_ENGINE_STORAGE_MEMORY_TABLE_H_

// Sorted entries packed into one block of a table.
//
//   entry     varint shared, varint tail, varint value size + 1 (0: the key is
//             deleted), the last `tail` bytes of the key, the value
//   restarts  u32 offset of each restart entry, u32 count
// A key is the first `shared` bytes of the previous key, followed by its own
// tail. Every 16th entry is a "restart": it stores its whole key, so a search
// can begin there.
#ifndef WR_ENGINE_STORAGE_LSM_BLOCK_H_
#define WR_ENGINE_STORAGE_LSM_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/storage/lsm/key.h"

namespace wringer::storage::lsm {

class BlockBuilder {
 public:
  // REQUIRES: keys are added in ascending order.
  void Add(const Entry& entry);
  // Adds the restarts. The block is valid until Clear().
  Slice Finish();
  void Clear();
  bool empty() const { return count_ == 0; }
  std::size_t bytes() const { return bytes_.size() + 4 * restarts_.size() + 4; }
  Slice last_key() const { return last_key_; }

 private:
  std::string bytes_;
  std::vector<std::uint32_t> restarts_;
  std::string last_key_;
  std::size_t count_ = 0;
};

// Looks up `key` without reconstructing the other keys of the block. `*value`
// points into the block. Returns false if the block is malformed.
bool FindInBlock(Slice block, Slice key, Found* found, Slice* value);

// Visits the entries of a block. On malformed bytes it stops, and damaged() is
// true.
class BlockCursor {
 public:
  BlockCursor() = default;
  // `block` must stay valid while the cursor is used.
  void Reset(Slice block);
  void SeekToFirst();
  // Positions at the first key >= target.
  void Seek(Slice target);
  void Next();  // REQUIRES: valid()
  // Positions at the last key < target, or at the last one.
  void SeekBefore(Slice target);
  void SeekToLast();
  void Prev();  // REQUIRES: valid()
  bool valid() const { return valid_; }
  bool damaged() const { return damaged_; }
  const Entry& entry() const { return entry_; }

 private:
  // Moves to the entry at `restart`. Null means that the block is malformed.
  void Begin(const char* restart);
  void Decode();
  void Stop(bool damaged);
  char* Buffer(std::size_t bytes, std::size_t keep);

  Slice block_;
  const char* at_ = nullptr;
  const char* end_ = nullptr;  // end of the entries
  std::uint32_t restarts_ = 0;
  Entry entry_;
  bool valid_ = false;
  bool damaged_ = false;
  // Holds the current key if the block does not store it in one piece.
  std::unique_ptr<char[]> buffer_;
  std::size_t capacity_ = 0;
  std::string former_;  // the current key before a call of Prev
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_BLOCK_H_

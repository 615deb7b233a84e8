// Writes and reads a block: the part of a table file that is read at once. A
// block holds entries, sorted by key. An entry is a key with its value, or with
// a note that the key is deleted.
//
// Neighbouring keys often begin with the same bytes. To save space, an entry
// stores only how many bytes its key shares with the previous key, and the rest
// of the key, its "tail". Every 16th entry stores its whole key, so that a
// search can begin there. Such an entry is called a "restart".
//
// The bytes of one entry (a varint is an integer of variable length):
//   varint  number of shared bytes
//   varint  size of the tail
//   varint  size of the value + 1, or 0 if the key is deleted
//   the tail, then the value
// After the last entry:
//   u32     for each restart, its offset in the block
//   u32     number of restarts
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
  bool empty() const { return entry_count_ == 0; }
  std::size_t bytes() const { return bytes_.size() + 4 * restarts_.size() + 4; }
  Slice last_key() const { return last_key_; }

 private:
  std::string bytes_;
  std::vector<std::uint32_t> restarts_;
  std::string last_key_;
  std::size_t entry_count_ = 0;
};

// Looks up `key` without reconstructing the other keys of the block. `*value`
// points into the block. Returns false if the block is malformed.
bool FindInBlock(Slice block, Slice key, KeyLookupResult* found, Slice* value);

// Visits the entries of a block. On malformed bytes it stops, and corrupt() is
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
  // SeekBefore moves to the greatest key that is less than `target`; if there
  // is none, valid() becomes false. SeekToLast moves to the block's last key.
  void SeekBefore(Slice target);
  void SeekToLast();
  void Prev();  // REQUIRES: valid()
  bool valid() const { return valid_; }
  bool corrupt() const { return corrupt_; }
  const Entry& entry() const { return entry_; }

 private:
  // Moves to the entry at `restart`. Null means that the block is malformed.
  void SeekToRestart(const char* restart);
  void DecodeEntry();
  void Stop(bool corrupt);
  char* ReserveKeyBuffer(std::size_t bytes, std::size_t keep);

  Slice block_;
  const char* position_ = nullptr;
  const char* end_ = nullptr;  // end of the entries
  std::uint32_t restart_count_ = 0;
  Entry entry_;
  bool valid_ = false;
  bool corrupt_ = false;
  // Holds the current key if the block does not store it in one piece.
  std::unique_ptr<char[]> key_buffer_;
  std::size_t key_capacity_ = 0;
  std::string previous_key_;  // the current key before a call of Prev
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_BLOCK_H_

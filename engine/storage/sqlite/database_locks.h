// State that the connections of one process share for a database: its locks,
// and the memory for the index of the write-ahead log.
//
// The rules are the same as in SQLite's own file layer for Unix, within one
// process. A file lock goes up through the levels shared, reserved, pending and
// exclusive. The index has eight locks, each shared or exclusive. No call
// waits.
#ifndef WR_ENGINE_STORAGE_SQLITE_DATABASE_LOCKS_H_
#define WR_ENGINE_STORAGE_SQLITE_DATABASE_LOCKS_H_

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

namespace wringer::storage::sqlite {

class LockHolder;

struct DatabaseLocks {
  int open_handles = 0;  // open handles
  int shared_count = 0;
  const LockHolder* reserved_holder = nullptr;
  const LockHolder* pending_holder = nullptr;  // also set for an exclusive lock

  static constexpr int kIndexLocks = 8;
  // Number of holders; -1: exclusive.
  std::array<int, kIndexLocks> index_lock_counts{};
  int index_users = 0;
  std::vector<std::unique_ptr<char[]>> index_memory;
};

// The locks of one file handle. The functions return SQLite's result codes.
class LockHolder {
 public:
  explicit LockHolder(DatabaseLocks* locks) : locks_(locks) {
    ++locks->open_handles;
  }
  ~LockHolder();
  LockHolder(const LockHolder&) = delete;
  LockHolder& operator=(const LockHolder&) = delete;

  int Lock(int level);
  int Unlock(int level);
  bool HasWriter() const;

  // Returns one region of the index's shared memory. All regions have the same
  // size. Returns null if the region does not exist and `extend` is false.
  volatile void* MapIndex(int region, int bytes, bool extend);
  void UnmapIndex();
  int LockIndex(int first, int count, int flags);

 private:
  DatabaseLocks* const locks_;
  int level_ = 0;
  bool uses_index_ = false;
  std::uint32_t index_shared_mask_ = 0;  // one bit per lock
  std::uint32_t index_exclusive_mask_ = 0;
};

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_DATABASE_LOCKS_H_

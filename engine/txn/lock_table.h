// The locks of the transactions that a group has prepared (step.h), and that
// wait for their decision. A key has one writer or any number of readers. An
// operation that conflicts with a lock is refused. Transactions then wait for
// their turn at the leader (engine/replica/locks/lock_queue.h).
#ifndef WR_ENGINE_TXN_LOCK_TABLE_H_
#define WR_ENGINE_TXN_LOCK_TABLE_H_

#include <cstdint>
#include <string>

#include "engine/base/slice.h"

namespace wringer::txn {

class LockTable {
 public:
  bool empty() const { return locks_.empty() && all_keys_reader_count_ == 0; }

  bool MayRead(Slice key) const {
    const auto lock = locks_.find(key);
    return lock == locks_.end() || !lock->second.write_locked;
  }
  bool MayWrite(Slice key) const {
    return all_keys_reader_count_ == 0 && !locks_.contains(key);
  }
  // These check all keys in [begin, end). An empty `end` means no upper bound.
  bool MayReadAll(Slice begin, Slice end) const {
    return !AnyLockIn(begin, end, /*only_written=*/true);
  }
  bool MayWriteAll(Slice begin, Slice end) const {
    return all_keys_reader_count_ == 0 &&
           !AnyLockIn(begin, end, /*only_written=*/false);
  }

  // REQUIRES: MayWrite(key) or MayRead(key), respectively.
  void LockToWrite(Slice key) { locks_[std::string(key)].write_locked = true; }
  void LockToRead(Slice key) { ++locks_[std::string(key)].readers; }
  void LockAllToRead() { ++all_keys_reader_count_; }
  void UnlockAllToRead() {
    --all_keys_reader_count_;
  }  // undoes one LockAllToRead
  void Unlock(Slice key) {
    const auto lock = locks_.find(key);
    if (lock == locks_.end()) return;
    if (lock->second.write_locked || --lock->second.readers == 0) {
      locks_.erase(lock);
    }
  }

 private:
  struct Lock {
    bool write_locked = false;
    std::uint32_t readers = 0;  // if not written
  };

  bool AnyLockIn(Slice begin, Slice end, bool only_written) const {
    for (auto lock = locks_.lower_bound(begin); lock != locks_.end(); ++lock) {
      if (!end.empty() && Slice(lock->first) >= end) return false;
      if (lock->second.write_locked || !only_written) return true;
    }
    return false;
  }

  StringMap<Lock> locks_;
  std::uint32_t all_keys_reader_count_ = 0;
};

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_LOCK_TABLE_H_

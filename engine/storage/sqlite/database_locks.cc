#include "engine/storage/sqlite/database_locks.h"

#include <sqlite3.h>

namespace wringer::storage::sqlite {

LockHolder::~LockHolder() {
  UnmapIndex();
  Unlock(SQLITE_LOCK_NONE);
  --locks_->open_handles;
}

int LockHolder::Lock(int level) {
  if (level <= level_) return SQLITE_OK;
  const bool other_waits =
      locks_->pending_holder != nullptr && locks_->pending_holder != this;
  if (level_ == SQLITE_LOCK_NONE) {
    if (other_waits) return SQLITE_BUSY;
    ++locks_->shared_count;
    level_ = SQLITE_LOCK_SHARED;
  }
  if (level == SQLITE_LOCK_RESERVED) {
    if (locks_->reserved_holder != nullptr || other_waits) return SQLITE_BUSY;
    locks_->reserved_holder = this;
  }
  if (level == SQLITE_LOCK_EXCLUSIVE) {
    if (other_waits) return SQLITE_BUSY;
    if (locks_->reserved_holder != nullptr && locks_->reserved_holder != this) {
      return SQLITE_BUSY;
    }
    locks_->pending_holder = this;  // keeps new readers out
    level_ = SQLITE_LOCK_PENDING;
    if (locks_->shared_count > 1) return SQLITE_BUSY;
  }
  level_ = level;
  return SQLITE_OK;
}

int LockHolder::Unlock(int level) {
  if (level >= level_) return SQLITE_OK;
  if (locks_->reserved_holder == this) locks_->reserved_holder = nullptr;
  if (locks_->pending_holder == this) locks_->pending_holder = nullptr;
  if (level == SQLITE_LOCK_NONE) --locks_->shared_count;
  level_ = level;
  return SQLITE_OK;
}

bool LockHolder::HasWriter() const {
  return locks_->reserved_holder != nullptr ||
         locks_->pending_holder != nullptr;
}

volatile void* LockHolder::MapIndex(int region, int bytes, bool extend) {
  if (!uses_index_) {
    uses_index_ = true;
    ++locks_->index_users;
  }
  auto& memory = locks_->index_memory;
  const auto wanted = static_cast<std::size_t>(region);
  while (extend && memory.size() <= wanted) {
    memory.push_back(
        std::make_unique<char[]>(static_cast<std::size_t>(bytes)));  // zeros
  }
  return wanted < memory.size() ? memory[wanted].get() : nullptr;
}

void LockHolder::UnmapIndex() {
  if (!uses_index_) return;
  LockIndex(0, DatabaseLocks::kIndexLocks, SQLITE_SHM_UNLOCK);
  uses_index_ = false;
  // The next connection rebuilds the index from the log.
  if (--locks_->index_users == 0) locks_->index_memory.clear();
}

int LockHolder::LockIndex(int first, int count, int flags) {
  const bool unlock = (flags & SQLITE_SHM_UNLOCK) != 0;
  const bool exclusive = (flags & SQLITE_SHM_EXCLUSIVE) != 0;
  for (int i = first; i < first + count && !unlock; ++i) {
    const int holders = locks_->index_lock_counts[static_cast<std::size_t>(i)];
    const std::uint32_t bit = 1u << i;
    const bool mine =
        ((exclusive ? index_exclusive_mask_ : index_shared_mask_) & bit);
    if (!mine && (exclusive ? holders != 0 : holders < 0)) return SQLITE_BUSY;
  }
  for (int i = first; i < first + count; ++i) {
    int& holders = locks_->index_lock_counts[static_cast<std::size_t>(i)];
    const std::uint32_t bit = 1u << i;
    if (unlock) {
      if ((index_exclusive_mask_ & bit) != 0) holders = 0;
      if ((index_shared_mask_ & bit) != 0) --holders;
      index_exclusive_mask_ &= ~bit;
      index_shared_mask_ &= ~bit;
    } else if (exclusive) {
      holders = -1;
      index_exclusive_mask_ |= bit;
    } else if ((index_shared_mask_ & bit) == 0) {
      ++holders;
      index_shared_mask_ |= bit;
    }
  }
  return SQLITE_OK;
}

}  // namespace wringer::storage::sqlite

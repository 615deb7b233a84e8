// Sorted entries, one for each key: the input of a merge.
//
// A source moves in only one direction until the next seek.
//
// The current entry is a field of the base class, so that a merge compares keys
// without a virtual call.
#ifndef WR_ENGINE_STORAGE_LSM_SOURCE_H_
#define WR_ENGINE_STORAGE_LSM_SOURCE_H_

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/storage/lsm/key.h"
#include "engine/storage/lsm/key_ranges.h"

namespace wringer::storage::lsm {

class Source {
 public:
  virtual ~Source() = default;
  // Each of these moves to an entry. valid() becomes false at the end and after
  // an error. May yield.
  virtual void Seek(Slice target) = 0;
  virtual void SeekToFirst() = 0;
  virtual void Next() = 0;  // REQUIRES: valid()
  // Like the functions above, but backwards. SeekBefore excludes `target`.
  virtual void SeekBefore(Slice target) = 0;
  virtual void SeekToLast() = 0;
  virtual void Prev() = 0;  // REQUIRES: valid()

  // True if a range deletion in this source deletes `key` from older sources.
  // Then `*range`, if not null, gets a deleted range that holds `key`. Call it
  // only if has_range_deletes(). May yield.
  virtual bool RangeDeletionCovers(Slice key, KeyRange* range) = 0;
  bool has_range_deletes() const { return has_range_deletes_; }

  bool valid() const { return valid_; }
  // Valid until the source moves.
  const Entry& entry() const { return entry_; }
  const absl::Status& status() const { return status_; }

 protected:
  Entry entry_;
  bool valid_ = false;
  bool has_range_deletes_ = false;
  absl::Status status_;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_SOURCE_H_

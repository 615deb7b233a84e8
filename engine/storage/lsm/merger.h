// Merges sorted sources. Visits every key once, with its newest entry, which
// may be a tombstone. Skips entries that a newer range deletion has deleted.
//
// A BackwardMerger visits the same entries in reverse order. For it, "first" in
// the names and comments below means the highest key.
#ifndef WR_ENGINE_STORAGE_LSM_MERGER_H_
#define WR_ENGINE_STORAGE_LSM_MERGER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/storage/lsm/source.h"

namespace wringer::storage::lsm {

template <bool kBackward>
class DirectedMerger {
 public:
  // `sources` are ordered from the newest to the oldest.
  explicit DirectedMerger(std::vector<std::unique_ptr<Source>> sources)
      : sources_(std::move(sources)) {}

  // Moves to the lowest key >= target; backwards, to the highest key < target.
  void Seek(Slice target);  // each of these may yield
  void SeekToFirst();
  void Next() {  // REQUIRES: valid()
    Source* const first = heap_.front().source;
    StepSource(first);
    // Usually the source that had the last key has the next one, too.
    const bool still_first =
        first->valid() && range_delete_sources_.empty() &&
        (second_source_ == nullptr ||
         Compare(first->entry().key, second_source_->entry().key) < 0);
    if (!still_first) FixHeapTop();
  }
  bool valid() const { return !heap_.empty(); }
  const Entry& entry() const { return heap_.front().source->entry(); }
  // After an error there are no more entries.
  const absl::Status& status() const { return status_; }

 private:
  static int Compare(Slice a, Slice b) {
    return kBackward ? CompareKeys(b, a) : CompareKeys(a, b);
  }
  static void StepSource(Source* source) {
    kBackward ? source->Prev() : source->Next();
  }

  struct HeapItem {
    Source* source;
    std::size_t source_index;  // index in sources_
    bool Before(const HeapItem& other) const {
      const int order = Compare(source->entry().key, other.source->entry().key);
      return order < 0 || (order == 0 && source_index < other.source_index);
    }
  };

  void BuildHeap();
  // Restores the heap after the source at its top has moved.
  void FixHeapTop();
  // Moves the source at index `place` to its next entry, and restores the heap.
  void Advance(std::size_t place);
  // Restores the heap after the source at index `place` has moved.
  void FixHeapAt(std::size_t place);
  void SiftDown(std::size_t place);
  // Skips older entries of the first key. Also skips the first entry if a range
  // deletion has deleted it.
  void SkipToVisible();
  // True if a newer source has deleted a range that contains the item's key. In
  // that case, sets `*range` to that range.
  bool IsRangeDeleted(const HeapItem& item, KeyRange* range);
  void Fail(const absl::Status& status);
  void UpdateSecondSource();

  const std::vector<std::unique_ptr<Source>> sources_;
  std::vector<HeapItem> heap_;  // ordered by key, then newest first
  // The second source in heap order, or null if there is none.
  const Source* second_source_ = nullptr;
  // Sources with range deletions, newest first.
  std::vector<HeapItem> range_delete_sources_;
  absl::Status status_;
};

using Merger = DirectedMerger</*kBackward=*/false>;
using BackwardMerger = DirectedMerger</*kBackward=*/true>;

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_MERGER_H_

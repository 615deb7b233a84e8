#include "engine/storage/lsm/merger.h"

namespace wringer::storage::lsm {

template <bool kBackward>
void DirectedMerger<kBackward>::Seek(Slice target) {
  for (const auto& source : sources_) {
    kBackward ? source->SeekBefore(target) : source->Seek(target);
  }
  BuildHeap();
}

template <bool kBackward>
void DirectedMerger<kBackward>::SeekToFirst() {
  for (const auto& source : sources_) {
    kBackward ? source->SeekToLast() : source->SeekToFirst();
  }
  BuildHeap();
}

template <bool kBackward>
void DirectedMerger<kBackward>::BuildHeap() {
  status_ = absl::OkStatus();
  heap_.clear();
  range_delete_sources_.clear();
  for (std::size_t age = 0; age < sources_.size(); ++age) {
    Source* const source = sources_[age].get();
    if (!source->status().ok()) return Fail(source->status());
    if (source->valid()) heap_.push_back({source, age});
    if (source->has_range_deletes())
      range_delete_sources_.push_back({source, age});
  }
  for (std::size_t i = heap_.size() / 2; i-- > 0;) SiftDown(i);
  SkipToVisible();
}

template <bool kBackward>
void DirectedMerger<kBackward>::FixHeapTop() {
  FixHeapAt(0);
  SkipToVisible();
}

template <bool kBackward>
void DirectedMerger<kBackward>::Advance(std::size_t place) {
  StepSource(heap_[place].source);
  FixHeapAt(place);
}

template <bool kBackward>
void DirectedMerger<kBackward>::FixHeapAt(std::size_t place) {
  Source* const source = heap_[place].source;
  if (!source->valid()) {
    if (!source->status().ok()) return Fail(source->status());
    heap_[place] = heap_.back();
    heap_.pop_back();
    if (place >= heap_.size()) return;
  }
  SiftDown(place);
}

template <bool kBackward>
void DirectedMerger<kBackward>::SiftDown(std::size_t place) {
  const HeapItem item = heap_[place];
  while (true) {
    std::size_t child = 2 * place + 1;
    if (child >= heap_.size()) break;
    if (child + 1 < heap_.size() && heap_[child + 1].Before(heap_[child])) {
      ++child;
    }
    if (!heap_[child].Before(item)) break;
    heap_[place] = heap_[child];
    place = child;
  }
  heap_[place] = item;
}

template <bool kBackward>
void DirectedMerger<kBackward>::SkipToVisible() {
  // A seek costs more than a step, so only long deleted ranges are skipped with
  // a seek.
  constexpr std::size_t kStepsBeforeSeek = 32;
  for (std::size_t skipped = 0; !heap_.empty(); ++skipped) {
    // Older entries of the first key are the children of the heap's root.
    for (const std::size_t child : {std::size_t{1}, std::size_t{2}}) {
      while (child < heap_.size() &&
             CompareKeys(heap_[child].source->entry().key, entry().key) == 0) {
        Advance(child);
      }
    }
    if (heap_.empty()) return;
    if (range_delete_sources_.empty()) return UpdateSecondSource();
    const bool seeks = skipped >= kStepsBeforeSeek;
    KeyRange range;
    if (!IsRangeDeleted(heap_.front(), seeks ? &range : nullptr))
      return UpdateSecondSource();
    Source* const source = heap_.front().source;
    if (seeks) {
      kBackward ? source->SeekBefore(range.begin) : source->Seek(range.end);
    } else {
      StepSource(source);
    }
    FixHeapAt(0);
  }
}

template <bool kBackward>
void DirectedMerger<kBackward>::UpdateSecondSource() {
  second_source_ = nullptr;
  if (heap_.size() < 2) return;
  const bool right = heap_.size() > 2 && heap_[2].Before(heap_[1]);
  second_source_ = heap_[right ? 2 : 1].source;
}

template <bool kBackward>
bool DirectedMerger<kBackward>::IsRangeDeleted(const HeapItem& item,
                                               KeyRange* range) {
  for (const HeapItem& ranged : range_delete_sources_) {
    if (ranged.source_index >= item.source_index) break;
    const bool covers =
        ranged.source->RangeDeletionCovers(item.source->entry().key, range);
    if (!ranged.source->status().ok()) {
      Fail(ranged.source->status());
      return false;
    }
    if (covers) return true;
  }
  return false;
}

template <bool kBackward>
void DirectedMerger<kBackward>::Fail(const absl::Status& status) {
  status_ = status;
  heap_.clear();
}

template class DirectedMerger<false>;
template class DirectedMerger<true>;

}  // namespace wringer::storage::lsm

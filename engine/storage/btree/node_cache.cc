#include "engine/storage/btree/node_cache.h"

#include <memory>

namespace wringer::storage::btree {

NodeCache::~NodeCache() {
  while (!clock_.empty()) Drop(clock_.back());
}

std::unique_ptr<Frame> NodeCache::NewFrame(const NodePointer& pointer,
                                           std::string image) {
  std::unique_ptr<Frame> frame;
  if (spares_.empty()) {
    frame = std::make_unique<Frame>();
  } else {
    frame = std::move(spares_.back());
    spares_.pop_back();
  }
  frame->image = std::move(image);
  if (!Node::Parse(frame->image, &frame->node)) return nullptr;
  frame->owner_cache = this;
  frame->page = pointer.page;
  frame->crc = pointer.crc;
  frame->cached = true;
  return frame;
}

NodeRef NodeCache::InsertIfAdmitted(const NodePointer& pointer,
                                    std::string image) {
  const std::uint64_t key = std::uint64_t{pointer.page} << 32 | pointer.crc;
  if (recent_misses_.RecordMiss(key) ||
      bytes_ + image.size() + kFrameBytes < capacity_bytes_) {
    return Insert(pointer, std::move(image), /*used=*/false);
  }
  std::unique_ptr<Frame> frame = NewFrame(pointer, std::move(image));
  if (frame == nullptr) return NodeRef();
  frame->cached = false;
  return NodeRef(frame.release());
}

NodeRef NodeCache::Insert(const NodePointer& pointer, std::string image,
                          bool used) {
  std::unique_ptr<Frame> owned = NewFrame(pointer, std::move(image));
  if (owned == nullptr) return NodeRef();
  for (Frame* former = *BucketOf(pointer.page); former != nullptr;
       former = former->next) {
    if (former->page != pointer.page) continue;
    Drop(former);
    break;
  }
  Frame* const frame = owned.release();
  frame->referenced = used;
  frame->clock_index = clock_.size();
  bytes_ += frame->image.size() + kFrameBytes;
  clock_.push_back(frame);
  if (clock_.size() > buckets_.size()) GrowBuckets();
  Frame** const bucket = BucketOf(frame->page);
  frame->next = std::exchange(*bucket, frame);
  NodeRef ref(frame);
  EvictToBudget();
  return ref;
}

void NodeCache::GrowBuckets() {
  std::vector<Frame*> former(buckets_.size() * 4);
  former.swap(buckets_);
  for (Frame* frame : former) {
    while (frame != nullptr) {
      Frame** const bucket = BucketOf(frame->page);
      Frame* const next = std::exchange(frame->next, *bucket);
      *bucket = frame;
      frame = next;
    }
  }
}

void NodeCache::Drop(Frame* frame) {
  bytes_ -= frame->image.size() + kFrameBytes;
  Frame** link = BucketOf(frame->page);
  while (*link != frame) link = &(*link)->next;
  *link = frame->next;
  clock_.back()->clock_index = frame->clock_index;
  clock_[frame->clock_index] = clock_.back();
  clock_.pop_back();
  frame->cached = false;
  if (frame->pins == 0) Recycle(frame);
}

void NodeCache::Recycle(Frame* frame) {
  std::unique_ptr<Frame> owned(frame);
  if (spares_.size() < kMaxSpares && owned->image.size() <= kMaxSpareBytes) {
    spares_.push_back(std::move(owned));
  }
}

void NodeCache::EvictToBudget() {
  // Visit each frame about twice: the first visit may only clear `referenced`.
  for (std::size_t steps = 2 * clock_.size();
       bytes_ > capacity_bytes_ && steps > 0; --steps) {
    if (hand_ >= clock_.size()) hand_ = 0;
    Frame* const frame = clock_[hand_];
    if (frame->pins > 0 || frame->referenced) {
      frame->referenced = false;
      ++hand_;
    } else {
      Drop(frame);
      ++hand_;  // skips the newest frame, which replaced this one
    }
  }
}

}  // namespace wringer::storage::btree

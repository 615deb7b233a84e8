// Keeps B-tree nodes in memory, up to a budget in bytes.
//
// Nodes never change, so the cache never writes them back. It first evicts
// nodes that were not used recently (the CLOCK algorithm). A full cache admits
// a leaf only when it is read from disk a second time. So leaves that are
// needed once do not evict other nodes. Leaves that were written or read ahead
// are always admitted. A NodeRef keeps its node in memory ("pins" it); without
// a NodeRef, a node is valid until the next call that may yield.
#ifndef WR_ENGINE_STORAGE_BTREE_NODE_CACHE_H_
#define WR_ENGINE_STORAGE_BTREE_NODE_CACHE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/storage/btree/format.h"
#include "engine/storage/btree/node.h"
#include "engine/storage/recent_misses.h"

namespace wringer::storage::btree {

class NodeCache;

// A node in memory. All fields that a lookup reads are in one cache line.
struct alignas(64) Frame {
  Node node;  // a view of `image`
  std::uint32_t page = 0;
  std::uint32_t crc = 0;
  Frame* next = nullptr;  // next frame in the hash bucket
  std::uint32_t pins = 0;
  bool referenced = false;      // used since the CLOCK hand passed
  bool cached = true;           // false: freed when it is unpinned
  std::size_t clock_index = 0;  // index in `clock_`
  std::string image;
  NodeCache* owner_cache = nullptr;
};

class NodeRef {
 public:
  NodeRef() = default;
  explicit NodeRef(Frame* frame) : frame_(frame) { ++frame_->pins; }
  NodeRef(NodeRef&& other) noexcept
      : frame_(std::exchange(other.frame_, nullptr)) {}
  NodeRef& operator=(NodeRef&& other) noexcept {
    std::swap(frame_, other.frame_);
    return *this;
  }
  inline ~NodeRef();
  explicit operator bool() const { return frame_ != nullptr; }
  const Node& operator*() const { return frame_->node; }
  const Node* operator->() const { return &frame_->node; }
  Slice image() const { return frame_->image; }

 private:
  Frame* frame_ = nullptr;
};

class NodeCache {
 public:
  explicit NodeCache(std::size_t budget)
      : capacity_bytes_(budget),
        buckets_(16),
        recent_misses_(budget / kTypicalNodeBytes) {}
  ~NodeCache();
  NodeCache(const NodeCache&) = delete;
  NodeCache& operator=(const NodeCache&) = delete;

  // The node that `pointer` leads to, or null. Compares the checksum too: a
  // page may have been used again for another node.
  Frame* Find(const NodePointer& pointer) {
    Frame* frame = *BucketOf(pointer.page);
    while (frame != nullptr && frame->page != pointer.page) {
      frame = frame->next;
    }
    if (frame == nullptr || frame->crc != pointer.crc) return nullptr;
    frame->referenced = true;
    return frame;
  }
  // Caches a node, replacing the former node of its page. Returns an empty
  // reference if `image` is not a node. With `used` false the node is among the
  // first to be evicted.
  NodeRef Insert(const NodePointer& pointer, std::string image, bool used);
  // Like Insert for a leaf that was just read, but a full cache may not admit
  // the leaf. Then it lives only as long as the returned reference.
  NodeRef InsertIfAdmitted(const NodePointer& pointer, std::string image);
  // Frees a frame that is neither cached nor pinned, or keeps it for reuse.
  void Recycle(Frame* frame);
  // Returns the buffer of an evicted node, to read the next node into. Its
  // contents are unspecified.
  std::string SpareImage() {
    return spares_.empty() ? std::string() : std::move(spares_.back()->image);
  }

  // Memory without the image.
 private:
  static constexpr std::size_t kFrameBytes = 200;
  static constexpr std::size_t kTypicalNodeBytes = 4 << 10;
  static constexpr std::size_t kMaxSpares = 8;
  static constexpr std::size_t kMaxSpareBytes = 64 << 10;
  // The low bits are a good hash, because most page numbers are consecutive.
  Frame** BucketOf(std::uint32_t page) {
    return &buckets_[page & (buckets_.size() - 1)];
  }
  // Null if `image` is not a node.
  std::unique_ptr<Frame> NewFrame(const NodePointer& pointer,
                                  std::string image);
  void GrowBuckets();
  void Drop(Frame* frame);
  void EvictToBudget();

  const std::size_t capacity_bytes_;
  std::vector<Frame*> buckets_;  // the size is a power of two
  std::vector<Frame*> clock_;
  std::size_t hand_ = 0;
  std::size_t bytes_ = 0;
  RecentMisses recent_misses_;
  std::vector<std::unique_ptr<Frame>> spares_;  // for reuse
};

inline NodeRef::~NodeRef() {
  if (frame_ != nullptr && --frame_->pins == 0 && !frame_->cached) {
    frame_->owner_cache->Recycle(frame_);
  }
}

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_NODE_CACHE_H_

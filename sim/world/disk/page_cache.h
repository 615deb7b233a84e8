// The page cache: which pages are in memory, and which are read ahead.
//
// The pages are in two lists, inactive and active. A new page is inactive; its
// second use makes it active. The oldest inactive page is evicted first. Dirty
// pages (changed, but not written back yet) are never evicted.
//
// The cache knows only which pages are resident; the bytes live in the inodes.
// A page whose write-back failed counts as clean and may be evicted. After
// that, reads return the old bytes from the disk.
#ifndef WR_SIM_WORLD_DISK_PAGE_CACHE_H_
#define WR_SIM_WORLD_DISK_PAGE_CACHE_H_

#include <cstdint>
#include <vector>

#include "engine/env/file_system.h"
#include "sim/world/disk/file_tree.h"

namespace wringer::sim {

class PageCache {
 public:
  using EvictHook = void (*)(void* object, Inode& inode, std::uint64_t page);

  // `on_evict` is called when a page is evicted, but only if its file has
  // writes whose write-back failed (Inode::lost_units).
  PageCache(FileTree* tree, std::uint64_t capacity_pages, EvictHook on_evict,
            void* object);

  // Makes the page resident, or records that it was used again. May evict
  // others.
  void Touch(Inode& inode, std::uint64_t page) {
    std::uint32_t& slot = inode.pages[page].cache_slot;
    if (slot == 0) {
      Insert(inode, page, true);
    } else if (nodes_[slot].list == kInactive) {
      if (nodes_[slot].touched) Promote(slot);
      nodes_[slot].touched = true;
    }
  }
  // Makes the page resident before it is used (read-ahead).
  void Prefetch(Inode& inode, std::uint64_t page) {
    if (inode.pages[page].cache_slot == 0) Insert(inode, page, false);
  }
  // Evicts pages down to the capacity, unless too many are dirty. Call it after
  // dirty pages became clean.
  void Trim() {
    if (resident_ > capacity_) Shrink();
  }
  // Drops one clean page; a dirty one stays. REQUIRES: resident.
  void Drop(Inode& inode, std::uint64_t page);
  // Drops all clean pages of the file.
  void DropClean(Inode& inode);
  // Removes page `first` and all later pages, even dirty ones. Used for
  // truncation.
  void TruncateFrom(Inode& inode, std::uint64_t first);
  // Removes all pages without calling hooks. Used after a crash.
  void Clear();

  std::uint64_t resident() const { return resident_; }
  std::uint64_t capacity() const { return capacity_; }

 private:
  enum List : std::uint8_t { kInactive, kActive };
  struct Node {
    std::uint32_t previous = 0;
    std::uint32_t next = 0;
    InodeId inode;
    std::uint32_t page = 0;
    List list = kInactive;
    bool touched = false;
  };
  struct ListEnds {
    std::uint32_t head = 0;  // most recently used
    std::uint32_t tail = 0;
    std::uint64_t size = 0;
  };

  void Insert(Inode& inode, std::uint64_t page, bool touched);
  void Promote(std::uint32_t slot);
  void PushFront(std::uint32_t slot, List list);
  void Unlink(std::uint32_t slot);
  void Release(std::uint32_t slot);
  void Shrink();
  bool IsDirty(const Node& node) const;

  FileTree* tree_;
  std::uint64_t capacity_;
  EvictHook on_evict_;
  void* on_evict_object_;
  std::vector<Node> nodes_;  // index 0 means no node
  std::vector<std::uint32_t> free_slots_;
  ListEnds lists_[2];
  std::uint64_t resident_ = 0;
};

// ------------------------------------------------------------ read-ahead

// Decides which pages to read ahead, like Linux's on-demand algorithm
// (mm/readahead.c). Each open file has its own state.
//
// A read is sequential if it is at page 0, continues the previous read or
// window, or is very large. Any other read loads only the requested pages and
// does not change the window (the range that is read ahead). The window grows
// by a factor of 4, then 2, up to the maximum. One page of the window is the
// marker: reading it starts loading the next window in the background, so that
// a steady reader rarely waits.
struct PageRange {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
};

class ReadAhead {
  // 128 KiB.
 public:
  static constexpr std::uint64_t kPagesMax = 32;

  // kRandom turns read-ahead off. kSequential doubles the maximum window.
  void Advise(env::Advice advice);
  // Returns the pages to read when a request for `count` pages misses `page`.
  PageRange OnMiss(std::uint64_t page, std::uint64_t count);
  // Returns the pages to read in the background after [page, page + count) was
  // read from the cache. The range may be empty.
  PageRange OnTouch(std::uint64_t page, std::uint64_t count);

 private:
  std::uint64_t InitialWindow(std::uint64_t count) const;
  std::uint64_t NextWindow() const;

  std::uint64_t pages_max_ = kPagesMax;
  std::uint64_t last_page_ = ~std::uint64_t{0} - 1;
  std::uint64_t window_start_ = 0;
  std::uint64_t window_size_ = 0;
  std::uint64_t async_size_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_PAGE_CACHE_H_

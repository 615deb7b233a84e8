// The bytes of one file: a table of shared 4 KiB pages, copied when written.
//
// Copying a table shares all pages, so a copy costs one pointer per page. A
// missing page is a hole of zeros. Bytes beyond size() are zeros.
#ifndef WR_SIM_WORLD_DISK_PAGE_TABLE_H_
#define WR_SIM_WORLD_DISK_PAGE_TABLE_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::sim {

inline constexpr std::uint64_t kPageBytes = 4096;
inline constexpr std::uint64_t PagesFor(std::uint64_t bytes) {
  return (bytes + kPageBytes - 1) / kPageBytes;
}

// Bytes of a directory that a name takes on ext4 (ext4_dir_entry_2).
constexpr std::uint64_t DirectoryEntryBytes(Slice name) {
  return 8 + (name.size() + 3) / 4 * 4;
}
// True if a directory whose names take `name_bytes` needs another page for
// `name`. The first page is allocated together with the inode.
constexpr bool DirectoryMustGrow(std::uint64_t name_bytes, Slice name) {
  return (name_bytes + DirectoryEntryBytes(name)) / kPageBytes >
         name_bytes / kPageBytes;
}

// A reference to a shared page. The count is not atomic, because a simulation
// has one thread.
class PageRef {
 public:
  PageRef() = default;
  PageRef(const PageRef& other) : page_(other.page_) {
    if (page_ != nullptr) ++page_->references;
  }
  PageRef(PageRef&& other) noexcept
      : page_(std::exchange(other.page_, nullptr)) {}
  PageRef& operator=(PageRef other) noexcept {
    std::swap(page_, other.page_);
    return *this;
  }
  ~PageRef() {
    if (page_ != nullptr && --page_->references == 0) delete page_;
  }

  // A new page with undefined contents.
  static PageRef Make() {
    PageRef ref;
    ref.page_ = new Page;
    return ref;
  }
  explicit operator bool() const { return page_ != nullptr; }
  bool shared() const { return page_->references > 1; }
  // Forgets the digest, because the caller may change the bytes.
  char* bytes() {
    page_->digest = 0;
    return page_->bytes;
  }
  const char* bytes() const { return page_->bytes; }
  // Computed once per version of the page. 0 if all bytes are zeros, as in a
  // hole.
  std::uint64_t Digest() const;
  // Loads the first bytes into the CPU cache.
  void Prefetch() const;

 private:
  struct Page {
    // First, because copies between aligned addresses are faster.
    char bytes[kPageBytes];
    std::uint64_t references = 1;
    std::uint64_t digest = 0;  // 0: not computed yet
  };
  Page* page_ = nullptr;
};

class PageTable {
 public:
  std::uint64_t size() const { return size_; }
  // Truncates the file, or extends it with a hole.
  void Resize(std::uint64_t size);
  // Replaces `*out` by bytes [offset, offset + n), clipped to size().
  void Read(std::uint64_t offset, std::size_t n, std::string* out) const;
  // Extends the file as needed; a gap becomes a hole.
  void Write(std::uint64_t offset, Slice bytes);
  // Makes [low, high) zeros without changing the size.
  void Zero(std::uint64_t low, std::uint64_t high);
  // Xors one byte. REQUIRES: offset < size().
  void Xor(std::uint64_t offset, char mask);
  // Equal for equal bytes. Reads only pages that changed since the last call.
  std::uint64_t Digest() const;
  // Pages that hold bytes; holes do not count.
  std::uint64_t pages_held() const;
  // The offset from which on the file has only holes.
  std::uint64_t EndOfData() const {
    std::uint64_t n = pages_.size();
    while (n > 0 && !pages_[n - 1]) --n;
    return std::min(size_, n * kPageBytes);
  }

 private:
  // Returns the page for writing, after copying it if it is shared. If
  // `overwrite` is true, the caller will write the whole page, so its contents
  // may be undefined.
  char* MutablePage(std::uint64_t page, bool overwrite);

  std::vector<PageRef> pages_;
  std::uint64_t size_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_PAGE_TABLE_H_

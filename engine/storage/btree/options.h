// The options of the B-tree engine: plain data.
#ifndef WR_ENGINE_STORAGE_BTREE_OPTIONS_H_
#define WR_ENGINE_STORAGE_BTREE_OPTIONS_H_

#include <cstdint>

namespace wringer::storage::btree {

struct Options {
  std::uint64_t page_bytes = 4 << 10;   // a power of two, 1 KiB to 64 KiB
  std::uint64_t cache_bytes = 8 << 20;  // for nodes; recent writes are extra
  // To shrink the file, the engine moves pages towards its front ("vacuum"),
  // this many in one step. 0: the file never shrinks.
  std::uint32_t vacuum_pages = 16;
  bool direct_io = false;  // pages bypass the page cache of the system
  bool operator==(const Options&) const = default;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_OPTIONS_H_

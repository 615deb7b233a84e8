// The options of the LSM engine: plain data.
#ifndef WR_ENGINE_STORAGE_LSM_OPTIONS_H_
#define WR_ENGINE_STORAGE_LSM_OPTIONS_H_

#include <cstdint>

namespace wringer::storage::lsm {

enum class Compaction : std::uint8_t {
  kLeveled,  // one sorted run per level: less space, cheaper reads
  kTiered,   // several sorted runs per level: fewer bytes written
};
enum class Compression : std::uint8_t { kNone, kZstd };

struct Options {
  std::uint64_t memtable_bytes = 4 << 20;  // size that triggers a flush
  std::uint64_t block_bytes = 4 << 10;     // block size before compression
  std::uint64_t table_bytes = 2 << 20;     // size of one table file
  std::uint64_t cache_bytes = 8 << 20;     // size of the block cache
  // Maximum number of tables whose file, filter and index are kept open. Other
  // tables are reopened when they are read.
  std::uint32_t open_tables = 1000;
  std::uint32_t bloom_bits = 10;  // Bloom filter bits per key; 0: no filter
  Compression compression = Compression::kNone;
  Compaction compaction = Compaction::kLeveled;
  std::uint64_t level_bytes = 10 << 20;  // kLeveled: size limit of level 1
  // kLeveled: each further level may be this many times larger. kTiered: a
  // level other than 0 is merged when it has this many sorted runs.
  std::uint32_t level_ratio = 10;
  // Numbers of sorted runs in level 0 at which a compaction starts, writes slow
  // down, and writes stop.
  std::uint32_t level0_compact = 4;
  std::uint32_t level0_slow = 8;
  std::uint32_t level0_stop = 12;
  bool direct_io = false;  // tables bypass the page cache
  // Maximum size of one sequential read by a merge, or by a scan with direct
  // I/O. 0: one block at a time.
  std::uint64_t read_ahead_bytes = 256 << 10;
  bool operator==(const Options&) const = default;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_OPTIONS_H_

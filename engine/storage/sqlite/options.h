// The options of the SQLite engine: plain data, with SQLite's own names.
#ifndef WR_ENGINE_STORAGE_SQLITE_OPTIONS_H_
#define WR_ENGINE_STORAGE_SQLITE_OPTIONS_H_

#include <cstdint>

namespace wringer::storage::sqlite {

enum class JournalMode : std::uint8_t { kWal, kDelete, kTruncate, kPersist };
// The engine treats kFull as kExtra; connection.cc gives the reason.
enum class Synchronous : std::uint8_t { kOff, kNormal, kFull, kExtra };

struct Options {
  std::uint64_t page_bytes = 4 << 10;
  std::uint64_t cache_bytes = 8 << 20;
  JournalMode journal_mode = JournalMode::kWal;
  Synchronous synchronous = Synchronous::kFull;
  bool operator==(const Options&) const = default;
};

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_OPTIONS_H_

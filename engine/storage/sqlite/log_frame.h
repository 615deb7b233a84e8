// The format of SQLite's write-ahead log, and checked reads of its pages. The
// log is a header followed by "frames". A frame holds one changed page. The
// "salt" is a random value in the header, which every valid frame repeats.
//
//   header  32 bytes: magic, version, page size, ..., salt, checksum
//   frame   24 bytes (page number, commit, salt, checksum), then one page
// See https://www.sqlite.org/fileformat2.html#walformat. The checksum of a
// frame starts from the checksum of the previous frame.
//
// SQLite checks the frames when it opens a log, but not when it reads a page
// from the log later.
#ifndef WR_ENGINE_STORAGE_SQLITE_LOG_FRAME_H_
#define WR_ENGINE_STORAGE_SQLITE_LOG_FRAME_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/env/file_system.h"

namespace wringer::storage::sqlite {

inline constexpr std::size_t kLogHeaderBytes = 32;
inline constexpr std::size_t kFrameHeaderBytes = 24;
inline constexpr std::size_t kLogSaltBytes = 8;
inline constexpr std::size_t kHeaderSaltOffset = 16;
inline constexpr std::size_t kFrameSaltOffset = 8;
inline constexpr std::size_t kHeaderChecksumOffset = 24;
inline constexpr std::size_t kFrameChecksumOffset = 16;

std::uint32_t LoadBigEndian32(Slice bytes, std::size_t at);

// The running checksum of a log.
class LogChecksum {
 public:
  // `big_endian` is the byte order in which words are read. The log's magic
  // number determines it.
  explicit LogChecksum(bool big_endian) : big_endian_(big_endian) {}
  // Starts from the checksum in the 8 bytes `stored`.
  LogChecksum(bool big_endian, Slice stored)
      : big_endian_(big_endian),
        first_sum_(LoadBigEndian32(stored, 0)),
        second_sum_(LoadBigEndian32(stored, 4)) {}
  void Add(Slice bytes);
  void AddFrame(Slice frame) {
    Add(frame.substr(0, 8));
    Add(frame.substr(kFrameHeaderBytes));
  }
  bool Matches(Slice bytes, std::size_t at) const {
    return LoadBigEndian32(bytes, at) == first_sum_ &&
           LoadBigEndian32(bytes, at + 4) == second_sum_;
  }

 private:
  std::uint32_t LoadWord(Slice bytes, std::size_t at) const;

  bool big_endian_;
  std::uint32_t first_sum_ = 0;
  std::uint32_t second_sum_ = 0;
};

// True if a read of `n` bytes at `offset` is exactly the page of one frame.
bool IsPageOfLog(std::uint64_t offset, std::size_t n);
// Reads the page of a frame, and checks the frame. `salt` comes from the log's
// header. May yield. Returns kDataLoss if the frame is corrupt.
absl::Status ReadPageOfLog(env::File* log, Slice salt, std::uint64_t offset,
                           std::size_t n, std::string* out);

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_LOG_FRAME_H_

#include "engine/storage/sqlite/log_frame.h"

#include <bit>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/sqlite/page_checksum.h"

namespace wringer::storage::sqlite {
namespace {

constexpr std::size_t kChecksumBytes = 8;

}  // namespace

std::uint32_t LoadBigEndian32(Slice bytes, std::size_t at) {
  std::uint32_t word = 0;
  std::memcpy(&word, bytes.data() + at, sizeof word);
  return std::byteswap(word);
}

void LogChecksum::Add(Slice bytes) {
  for (std::size_t at = 0; at + 8 <= bytes.size(); at += 8) {
    first_sum_ += LoadWord(bytes, at) + second_sum_;
    second_sum_ += LoadWord(bytes, at + 4) + first_sum_;
  }
}

std::uint32_t LogChecksum::LoadWord(Slice bytes, std::size_t at) const {
  const std::uint32_t word = LoadBigEndian32(bytes, at);
  return big_endian_ ? word : std::byteswap(word);
}

bool IsPageOfLog(std::uint64_t offset, std::size_t n) {
  constexpr std::size_t kFirst = kLogHeaderBytes + kFrameHeaderBytes;
  return n >= kMinPageBytes && std::has_single_bit(n) && offset >= kFirst &&
         (offset - kFirst) % (n + kFrameHeaderBytes) == 0;
}

absl::Status ReadPageOfLog(env::File* log, Slice salt, std::uint64_t offset,
                           std::size_t n, std::string* out) {
  const std::uint64_t frame = offset - kFrameHeaderBytes;
  const std::uint64_t before =
      frame == kLogHeaderBytes
          ? kHeaderChecksumOffset
          : frame - n - kFrameHeaderBytes + kFrameChecksumOffset;
  std::string stored;
  WR_RETURN_IF_ERROR(log->ReadAt(before, kChecksumBytes, &stored));
  WR_RETURN_IF_ERROR(log->ReadAt(frame, kFrameHeaderBytes + n, out));
  bool valid = stored.size() == kChecksumBytes &&
               out->size() == kFrameHeaderBytes + n &&
               Slice(*out).substr(kFrameSaltOffset, kLogSaltBytes) == salt;
  if (valid) {
    // A log has the byte order of the computer that wrote it. That is almost
    // always little-endian, so try it first.
    LogChecksum little(/*big_endian=*/false, stored);
    little.AddFrame(*out);
    LogChecksum big(/*big_endian=*/true, stored);
    if (!little.Matches(*out, kFrameChecksumOffset)) big.AddFrame(*out);
    valid = little.Matches(*out, kFrameChecksumOffset) ||
            big.Matches(*out, kFrameChecksumOffset);
  }
  if (!valid) {
    return absl::DataLossError(absl::StrCat(
        "the frame at ", frame, " of the write-ahead log is corrupt"));
  }
  out->erase(0, kFrameHeaderBytes);
  return absl::OkStatus();
}

}  // namespace wringer::storage::sqlite

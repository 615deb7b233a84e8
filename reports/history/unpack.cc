#include "reports/history/unpack.h"

#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "reports/history/slice.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kBlock = std::size_t{1} << 18;

absl::Status CorruptArchiveError(Slice packer) {
  return absl::InvalidArgumentError(absl::StrCat(
      "the file is compressed with ", packer, " but is corrupt or truncated"));
}

absl::Status TooLargeError(std::size_t most) {
  return absl::InvalidArgumentError(
      absl::StrCat("the decompressed file exceeds ", most, " bytes"));
}

// A gzip file may have several members, one after the other.
absl::StatusOr<std::string> Gunzip(Slice packed, std::size_t most) {
  constexpr int kGzipOnly = 16 + MAX_WBITS;
  z_stream stream{};
  if (inflateInit2(&stream, kGzipOnly) != Z_OK) {
    return absl::ResourceExhaustedError(
        "out of memory while decompressing the file");
  }
  const std::unique_ptr<z_stream, int (*)(z_stream*)> end(&stream, inflateEnd);
  std::string text;
  std::string block(kBlock, '\0');
  int result = Z_OK;
  while (result != Z_STREAM_END || !packed.empty()) {
    if (result == Z_STREAM_END && inflateReset(&stream) != Z_OK) break;
    const std::size_t taken = std::min(packed.size(), kBlock);
    // zlib only reads the bytes, but its interface has no const.
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    stream.avail_in = static_cast<uInt>(taken);
    stream.next_out = reinterpret_cast<Bytef*>(block.data());
    stream.avail_out = static_cast<uInt>(kBlock);
    result = inflate(&stream, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END)
      return CorruptArchiveError("gzip");
    packed.remove_prefix(taken - stream.avail_in);
    text.append(block.data(), kBlock - stream.avail_out);
    if (text.size() > most) return TooLargeError(most);
  }
  return text;
}

absl::StatusOr<std::string> Unzstd(Slice packed, std::size_t most) {
  const std::unique_ptr<ZSTD_DStream, std::size_t (*)(ZSTD_DStream*)> stream(
      ZSTD_createDStream(), ZSTD_freeDStream);
  std::string text;
  std::string block(kBlock, '\0');
  ZSTD_inBuffer in{packed.data(), packed.size(), 0};
  std::size_t missing = 1;  // 0 at the end of a frame
  bool full = false;        // the decoder has more output than fitted
  while (in.pos < in.size || full) {
    ZSTD_outBuffer out{block.data(), block.size(), 0};
    missing = ZSTD_decompressStream(stream.get(), &out, &in);
    if (ZSTD_isError(missing) != 0) return CorruptArchiveError("zstd");
    text.append(block.data(), out.pos);
    if (text.size() > most) return TooLargeError(most);
    full = out.pos == out.size && missing != 0;
  }
  if (missing != 0) return CorruptArchiveError("zstd");
  return text;
}

struct UnsupportedFormat {
  Slice start;
  const char* problem;
};
constexpr UnsupportedFormat kUnsupportedFormats[] = {
    {{"\xff\xfe", 2},
     "the file is UTF-16, but histories must be UTF-8; convert it: iconv -f "
     "UTF-16 "
     "-t UTF-8"},
    {{"\xfe\xff", 2},
     "the file is UTF-16, but histories must be UTF-8; convert it: iconv -f "
     "UTF-16 "
     "-t UTF-8"},
    {{"\xfd\x37zXZ", 5},
     "the file is compressed with xz; decompress it: xz -d"},
    {{"BZh", 3}, "the file is compressed with bzip2; decompress it: bzip2 -d"},
    {{"PK\x03\x04", 4}, "the file is a zip archive; extract it: unzip"},
};

// UTF-16 without a byte order mark: every second byte of plain text is zero.
bool LooksLikeUtf16(Slice text) {
  return text.size() >= 4 && (text[0] == '\0') != (text[1] == '\0') &&
         (text[0] == '\0') == (text[2] == '\0') &&
         (text[1] == '\0') == (text[3] == '\0');
}

}  // namespace

absl::StatusOr<std::string> UnpackHistory(std::string bytes, std::size_t most) {
  std::string text = std::move(bytes);
  const bool gzip = absl::StartsWith(text, "\x1f\x8b");
  if (gzip || absl::StartsWith(text, "\x28\xb5\x2f\xfd")) {
    absl::StatusOr<std::string> unpacked =
        gzip ? Gunzip(text, most) : Unzstd(text, most);
    if (!unpacked.ok()) return unpacked.status();
    text = *std::move(unpacked);
  }
  for (const UnsupportedFormat& foreign : kUnsupportedFormats) {
    if (absl::StartsWith(text, foreign.start)) {
      return absl::InvalidArgumentError(foreign.problem);
    }
  }
  if (LooksLikeUtf16(text)) {
    return absl::InvalidArgumentError(kUnsupportedFormats[0].problem);
  }
  if (absl::StartsWith(text, "\xef\xbb\xbf")) text.erase(0, 3);
  return text;
}

}  // namespace wringer::reports

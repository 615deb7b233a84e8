#include "engine/wal/log_format.h"

#include <algorithm>
#include <bit>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"

namespace wringer::wal {
namespace {

constexpr std::size_t kHeaderFieldBytes = 8 + 4 + 4 * 8;

template <std::size_t kWords>
Slice BytesOf(const std::uint64_t (&words)[kWords]) {
  static_assert(std::endian::native == std::endian::little);
  return {reinterpret_cast<const char*>(words), sizeof words};
}

std::optional<SegmentHeader> DecodeHeaderCopy(Slice copy) {
  Reader r(copy);
  const std::uint64_t magic = r.U64();
  const std::uint32_t version = r.U32();
  SegmentHeader header;
  header.wal = WalId(r.U64());
  header.number = SegmentNumber(r.U64());
  header.start_lsn = Lsn(r.U64());
  header.durable_lsn = Lsn(r.U64());
  const std::uint32_t crc = r.U32();
  if (!r.ok() || magic != kSegmentMagic || version != kFormatVersion) {
    return std::nullopt;
  }
  if (crc != Crc32c(copy.substr(0, kHeaderFieldBytes))) return std::nullopt;
  return header;
}

}  // namespace

std::string EncodeSegmentHeader(const SegmentHeader& header) {
  std::string copy;
  Writer w(&copy);
  w.U64(kSegmentMagic);
  w.U32(kFormatVersion);
  w.U64(header.wal.value());
  w.U64(header.number.value());
  w.U64(header.start_lsn.value());
  w.U64(header.durable_lsn.value());
  w.Flush();
  WR_CHECK(copy.size() == kHeaderFieldBytes);
  w.U32(Crc32c(copy));
  w.Flush();
  copy.resize(kHeaderCopyBytes, '\0');
  return copy + copy;
}

std::optional<SegmentHeader> DecodeSegmentHeader(Slice segment) {
  for (std::uint64_t at : {std::uint64_t{0}, kHeaderCopyBytes}) {
    if (at >= segment.size()) break;
    const auto header = DecodeHeaderCopy(segment.substr(at, kHeaderCopyBytes));
    if (header.has_value()) return header;
  }
  return std::nullopt;
}

SegmentIdentity::SegmentIdentity(WalId wal, SegmentNumber segment) {
  std::string bytes;
  Writer w(&bytes);
  w.U64(wal.value());
  w.U64(segment.value());
  w.Flush();
  seed_ = Crc32c(bytes);
}

void EncodeFramedRecord(const SegmentIdentity& identity, const RecordSpec& spec,
                        Slice head, Slice body, std::string* out) {
  const std::uint64_t length = head.size() + body.size();
  WR_CHECK(length <= kPayloadBytesMax);
  const std::uint64_t unsynced =
      std::min<std::uint64_t>(spec.unsynced_bytes, kUnsyncedUnknown);
  const auto type = static_cast<std::uint64_t>(spec.type);
  // Build the header from whole words: the CPU would stall if the checksum read
  // words that were just written byte by byte.
  const std::uint64_t covered[] = {spec.file_offset, length | unsynced << 32,
                                   type};
  std::uint32_t crc = Crc32c(
      BytesOf(covered).substr(0, 8 + kRecordHeaderBytes - 4), identity.seed());
  crc = Crc32c(body, Crc32c(head, crc));
  const std::uint64_t header[] = {crc | length << 32, unsynced | type << 32};
  static_assert(sizeof header == kRecordHeaderBytes);
  const std::size_t start = out->size();
  out->resize(start + kRecordHeaderBytes + length);
  char* const at = out->data() + start;
  BytesOf(header).copy(at, kRecordHeaderBytes);
  head.copy(at + kRecordHeaderBytes, head.size());
  body.copy(at + kRecordHeaderBytes + head.size(), body.size());
}

std::optional<RecordView> ParseUnchecked(Slice rest) {
  if (rest.size() < kRecordHeaderBytes) return std::nullopt;
  // Cheap checks first: in a corrupt area, recovery tries every byte offset.
  const auto type = static_cast<std::uint8_t>(rest[12]);
  if (type < 1 || type > 4) return std::nullopt;
  if (rest[13] != 0 || rest[14] != 0 || rest[15] != 0) return std::nullopt;
  Reader r(rest.substr(4));
  const std::uint64_t length = r.U32();
  RecordView record;
  record.unsynced_bytes = r.U32();
  record.type = static_cast<RecordType>(type);
  if (length > rest.size() - kRecordHeaderBytes) return std::nullopt;
  record.payload = rest.substr(kRecordHeaderBytes, length);
  return record;
}

std::optional<RecordView> ParseRecord(const SegmentIdentity& identity,
                                      std::uint64_t file_offset, Slice rest,
                                      CrcFunction crc) {
  const std::optional<RecordView> record = ParseUnchecked(rest);
  if (!record.has_value()) return std::nullopt;
  // One call covers the rest of the header and the payload, because they are
  // adjacent.
  const std::uint64_t place[] = {file_offset};
  const std::uint32_t want = crc(rest.substr(4, record->size() - 4),
                                 Crc32c(BytesOf(place), identity.seed()));
  return Reader(rest).U32() == want ? record : std::nullopt;
}

std::string SegmentFileName(SegmentNumber number) {
  return absl::StrFormat("wal-%08d.seg", number.value());
}

std::optional<SegmentNumber> ParseSegmentFileName(Slice name) {
  if (!absl::StartsWith(name, "wal-") || !absl::EndsWith(name, ".seg")) {
    return std::nullopt;
  }
  std::uint64_t number = 0;
  if (!absl::SimpleAtoi(name.substr(4, name.size() - 8), &number)) {
    return std::nullopt;
  }
  // Accept only the name that we would write, not " 1" or "+1".
  if (SegmentFileName(SegmentNumber(number)) != name) return std::nullopt;
  return SegmentNumber(number);
}

}  // namespace wringer::wal

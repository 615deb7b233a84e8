// The byte format of a WAL: segment header and record. README.md in this
// directory is the specification. No other code encodes or decodes this format.
//
// The checksum of a record includes its position (WAL id, segment, file
// offset). So intact bytes at the wrong position are not accepted as a record.
// Such bytes can come from an older file or from a write that the disk put in
// the wrong place.
//
// Headers and records store the "durable LSN": how far the WAL was synced when
// they were encoded. recovery.h explains its use.
//
// These are pure functions; none yields. The parsers accept any bytes and
// return nullopt for invalid input.
#ifndef WR_ENGINE_WAL_LOG_FORMAT_H_
#define WR_ENGINE_WAL_LOG_FORMAT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "engine/base/crc32c.h"
#include "engine/base/slice.h"
#include "engine/base/strong_int.h"
#include "engine/base/types.h"

namespace wringer::wal {

// Random id chosen when a WAL is created, so that recovery never accepts
// records of another WAL.
using WalId = StrongInt<struct WalIdTag>;
// Segments are numbered from 1, in the order of their creation.
using SegmentNumber = StrongInt<struct SegmentNumberTag>;

inline constexpr std::uint64_t kSegmentMagic = 0x314745534c415257;  // WRALSEG1
inline constexpr std::uint32_t kFormatVersion = 1;
// The header is written twice, each copy in a physical sector of its own.
inline constexpr std::uint64_t kHeaderCopyBytes = 4096;
inline constexpr std::uint64_t kSegmentHeaderBytes = 2 * kHeaderCopyBytes;
inline constexpr std::uint64_t kRecordHeaderBytes = 16;
// A seal is the record that ends a segment. It holds the next segment's number.
inline constexpr std::uint64_t kSealBytes = kRecordHeaderBytes + 8;
inline constexpr std::uint64_t kPayloadBytesMax = 1 << 30;

enum class RecordType : std::uint8_t {
  kData = 1,    // a record that was passed to Wal::Submit
  kPad = 2,     // fills the rest of a sector
  kMarker = 3,  // only stores how far the WAL is durable
  kSeal = 4,    // says that another segment follows; has no LSN
};

struct SegmentHeader {
  WalId wal;
  SegmentNumber number;
  // LSN of the first record byte in this segment.
  Lsn start_lsn;
  // Durable LSN when the segment was created.
  Lsn durable_lsn;
  bool operator==(const SegmentHeader&) const = default;
};

// The result is exactly kSegmentHeaderBytes long.
std::string EncodeSegmentHeader(const SegmentHeader& header);
// Returns the first intact copy of the header at the start of `segment`, or
// nullopt. Does not check that the header belongs to this file.
std::optional<SegmentHeader> DecodeSegmentHeader(Slice segment);

// The hash of a WAL id and a segment number. It is computed once per segment,
// and is the seed of each record's checksum.
class SegmentIdentity {
 public:
  SegmentIdentity() = default;
  SegmentIdentity(WalId wal, SegmentNumber segment);
  std::uint32_t seed() const { return seed_; }

 private:
  std::uint32_t seed_ = 0;
};

// A parsed record. `payload` points into the bytes it was parsed from.
struct RecordView {
  RecordType type = RecordType::kData;
  // LSN of this record minus the durable LSN when it was encoded.
  std::uint32_t unsynced_bytes = 0;
  Slice payload;
  std::uint64_t size() const { return kRecordHeaderBytes + payload.size(); }
};
// Value of `unsynced_bytes` in padding, and if the difference does not fit.
inline constexpr std::uint32_t kUnsyncedUnknown = 0xffffffff;

struct RecordSpec {
  std::uint64_t file_offset = 0;
  RecordType type = RecordType::kData;
  std::uint64_t unsynced_bytes = 0;  // clamped to kUnsyncedUnknown
};

// Appends one record, whose payload is `head` then `body`, to `*out`.
// REQUIRES: their sizes sum to at most kPayloadBytesMax.
void EncodeFramedRecord(const SegmentIdentity& identity, const RecordSpec& spec,
                        Slice head, Slice body, std::string* out);

// Parses the record at `file_offset`, where `rest` begins. Returns nullopt if
// these bytes are not a record written to exactly that position. `crc` gets a
// part of `rest`, and must return the same as Crc32c.
using CrcFunction = absl::FunctionRef<std::uint32_t(Slice, std::uint32_t)>;
std::optional<RecordView> ParseRecord(const SegmentIdentity& identity,
                                      std::uint64_t file_offset, Slice rest,
                                      CrcFunction crc = Crc32c);
// Like ParseRecord, but does not look at the checksum.
std::optional<RecordView> ParseUnchecked(Slice rest);

// Returns "wal-00000012.seg". ParseSegmentFileName accepts exactly such names.
std::string SegmentFileName(SegmentNumber number);
std::optional<SegmentNumber> ParseSegmentFileName(Slice name);

}  // namespace wringer::wal

#endif  // WR_ENGINE_WAL_LOG_FORMAT_H_

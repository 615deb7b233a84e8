// Iterates over the bytes of one segment and separates records from gaps.
//
// After invalid bytes, the scanner searches for the next offset with a valid
// record. The checksum of a record includes its position, so such a record was
// really written there. The scanner reads no file, and the caller decides
// whether a gap is corruption.
#ifndef WR_ENGINE_WAL_SCANNER_H_
#define WR_ENGINE_WAL_SCANNER_H_

#include <cstdint>
#include <vector>

#include "engine/base/slice.h"
#include "engine/wal/log_format.h"

namespace wringer::wal {

class SegmentScanner {
 public:
  // `segment` holds the file from its first byte and must outlive the scanner.
  // Offsets from `limit` on are ignored. Checksums before the offset `intact`
  // are not computed, because an earlier scan of the same bytes has checked
  // them.
  SegmentScanner(const SegmentIdentity& identity, Slice segment,
                 std::uint64_t limit, std::uint64_t intact = 0);

  // Moves to the next item. Returns false at the end of the segment or at a
  // seal (the record that closes a segment).
  bool Next();

  // The current item: a record, or a gap [begin, end) without a readable
  // record.
  bool is_gap() const { return is_gap_; }
  std::uint64_t begin() const { return begin_; }
  std::uint64_t end() const { return end_; }
  const RecordView& record() const { return record_; }  // REQUIRES: !is_gap()

  // Whether the scan ended at a seal.
  bool sealed() const { return sealed_; }

 private:
  bool ParseAt(std::uint64_t offset, CrcFunction crc);
  std::uint32_t CrcOfPart(Slice part, std::uint32_t seed);
  std::uint32_t CrcOfPrefix(std::size_t length);

  const SegmentIdentity identity_;
  const Slice bytes_;
  const std::uint64_t verified_end_;
  bool is_gap_ = false;
  bool sealed_ = false;
  std::uint64_t begin_ = 0;
  std::uint64_t end_ = kSegmentHeaderBytes;
  RecordView record_;
  // The CRCs of the first 0, 1, 2, ... times kPrefixCrcStepBytes bytes.
  std::vector<std::uint32_t> prefix_crcs_{0};
};

}  // namespace wringer::wal

#endif  // WR_ENGINE_WAL_SCANNER_H_

// Recovers the records of a WAL after a crash, in order, and reports which ones
// are lost.
//
// Headers and records store how far the WAL was durable when they were written.
// W is the highest such LSN found. With W, recovery distinguishes three cases:
//   * torn tail: the first unreadable position is at or after W. Nothing
//     shows that it was synced, so recovery assumes a torn write, and truncates
//     the WAL there.
//   * corruption: an unreadable position before W. It had been synced, so its
//     records may have been acknowledged. Recovery reports the range of LSNs
//     and continues with the records after it. A position after W is also
//     corruption if the device returns an error for a sector there or later. A
//     torn write never causes such an error, and the sector may have stored a
//     higher W.
//   * missing segment: there is a hole in the LSNs between two segments, or a
//     segment ends with a seal (log_format.h) but has no successor, or the
//     first readable segment comes after a file that has records but an
//     unreadable header. Recovery reports this like corruption.
// Only a later write can show that records were synced. If the node crashes
// before that write, corruption in the last synced records looks like a torn
// tail. WalOptions::marker_delay limits the time in which this can happen.
#ifndef WR_ENGINE_WAL_RECOVERY_H_
#define WR_ENGINE_WAL_RECOVERY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/file_system.h"
#include "engine/wal/log_format.h"

namespace wringer::wal {

enum class CorruptionKind : std::uint8_t { kCorrupt, kMissing };

// The LSNs [begin, end) cannot be read although they had been synced. An empty
// range stands for an unknown number of lost records at that position. If the
// last segments are missing, `end` is only an estimate.
struct Corruption {
  Lsn begin;
  Lsn end;
  CorruptionKind kind = CorruptionKind::kCorrupt;
  bool operator==(const Corruption&) const = default;
};

struct RecordLocation {
  SegmentNumber segment{};
  std::uint64_t offset = 0;
  std::uint64_t size = 0;  // header included
  Lsn end{};               // LSN after the record
};

// Receives the records and the corruption in order, on the fiber of RecoverWal.
class RecordSink {
 public:
  virtual ~RecordSink() = default;
  // `payload` stays valid until the next call of OnSegmentEnd has returned.
  virtual void OnRecord(const RecordLocation& place, Slice payload) = 0;
  virtual void OnCorruption(const Corruption& corruption) = 0;
  virtual void OnSegmentEnd() {}
};

struct RecoveredSegment {
  SegmentNumber number;
  Lsn start_lsn;
};

struct SegmentBytes {
  SegmentNumber segment;
  std::uint64_t offset = 0;
  std::string bytes;
};

struct RecoveredWal {
  // `expected` if it was given; else the id in the first intact header, if any.
  std::optional<WalId> wal;
  // The WAL holds LSNs [begin, end). Records before `begin` were either removed
  // as obsolete or lost; only the caller can know which.
  Lsn begin;
  Lsn end;
  // W (see above): the highest LSN known to have been synced before this boot.
  Lsn synced_watermark;
  std::vector<Corruption> corruption;
  std::uint64_t torn_bytes = 0;
  // Readable segments that hold [begin, end), ascending.
  std::vector<RecoveredSegment> segments;
  // Higher than the number of any existing file.
  SegmentNumber next_segment_number{1};
  // The changes with which RepairWal makes the truncation permanent.
  std::vector<SegmentNumber> segments_to_remove;
  std::optional<SegmentNumber> segment_to_truncate;
  std::uint64_t truncate_offset = 0;
  // Only with TailPolicy::kRewrite: the bytes of [watermark, end), as they were
  // when their records were passed to the sink.
  std::vector<SegmentBytes> tail;
};

// What RepairWal does with the records that may never have been synced.
enum class TailPolicy : std::uint8_t {
  kLeave,    // nothing: they may be lost in a power loss
  kRewrite,  // makes them durable
};

// Reads the segments of `directory`, which must exist, and passes their records
// to `sink`. If `expected` is given, segments of another WAL count as
// unreadable. Changes nothing on disk. Accepts any bytes: it returns only file
// system errors, and never kDataLoss. May yield.
absl::StatusOr<RecoveredWal> RecoverWal(env::FileSystem* files, Slice directory,
                                        std::optional<WalId> expected,
                                        TailPolicy tail, RecordSink* sink);

// Performs the truncation that `recovered` describes, and writes
// `recovered.tail` again. A sync alone does not make the tail durable: after a
// failed sync the page cache holds pages that it marks as written, although
// they never reached the disk (Rebello et al., ATC 2020). The cache can drop
// these pages at any time, so the tail is taken from `recovered` and not read
// again. If the node crashes during this call, the next recovery finds the same
// records, except that part of the tail may be missing. May yield.
absl::Status RepairWal(env::FileSystem* files, Slice directory,
                       const RecoveredWal& recovered);

}  // namespace wringer::wal

#endif  // WR_ENGINE_WAL_RECOVERY_H_

#include "engine/wal/recovery.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/wal/scanner.h"
#include "engine/wal/segment.h"

namespace wringer::wal {
namespace {

// One segment file as recovery sees it.
struct Candidate {
  SegmentNumber number;
  std::uint64_t size = 0;  // file size
  std::optional<SegmentHeader> header;
};

// The state of one recovery. The "watermark" is W of recovery.h: the highest
// LSN that is known to have been synced. A "gap" is a range of bytes without a
// valid record.
class Recoverer {
 public:
  Recoverer(env::FileSystem* files, Slice directory,
            std::optional<WalId> expected, TailPolicy tail, RecordSink* sink)
      : files_(files), directory_(directory), tail_(tail), sink_(sink) {
    result_.wal = expected;
  }

  absl::StatusOr<RecoveredWal> Run();

 private:
  absl::Status LoadHeaders();
  void DiscardUnfinishedSegments();
  absl::Status FindWatermark();
  absl::Status Replay(std::size_t i);
  void Scan(std::size_t i, Slice bytes);
  void KeepTail(const Candidate& c, Slice bytes);
  void CheckAfterLastSegment(const Candidate& last, Lsn data_end, bool sealed);
  void ReportLostBeginning(std::size_t first);
  void OnHole(Lsn begin, Lsn end, CorruptionKind kind, bool promised);
  void ReportCorruption(const Corruption& corruption);
  void TruncateAt(std::size_t i, std::uint64_t offset);

  // Reads the file of candidate i, and sets unreadable_ and intact_.
  absl::StatusOr<std::string> ReadAll(std::size_t i);
  absl::Status ReadGapsAgain(std::size_t i, env::File* file,
                             std::string* bytes);
  // True if the most recently read segment has an unreadable sector at or after
  // `offset`. A torn write never makes a sector unreadable. So the records in
  // that sector may have been synced, and may have stored a higher durable LSN.
  bool UnreadableFrom(std::uint64_t offset) const {
    return !unreadable_.empty() && offset < unreadable_.back().end;
  }
  // The next candidate with a readable header, or null.
  const Candidate* NextReadable(std::size_t i) const;
  // The file offset at which the LSNs of the next readable segment would begin
  // in candidate i. The file size if there is no such segment.
  std::uint64_t SegmentEndOffset(std::size_t i) const;
  static Lsn LsnAt(const Candidate& c, std::uint64_t offset) {
    return c.header->start_lsn + (offset - kSegmentHeaderBytes);
  }
  SegmentIdentity IdentityOf(const Candidate& c) const {
    return {*result_.wal, c.number};
  }

  env::FileSystem* const files_;
  const std::string directory_;
  const TailPolicy tail_;
  RecordSink* const sink_;
  std::vector<Candidate> candidates_;
  Lsn cursor_;        // everything before it has been delivered or reported
  bool cut_ = false;  // the torn tail was found
  std::vector<FileRange> unreadable_;  // sectors, ascending
  std::uint64_t intact_ = 0;  // offset of the first gap in the first read
  RecoveredWal result_;
};

absl::StatusOr<RecoveredWal> Recoverer::Run() {
  WR_RETURN_IF_ERROR(LoadHeaders());
  DiscardUnfinishedSegments();
  WR_RETURN_IF_ERROR(FindWatermark());
  bool begun = false;
  for (std::size_t i = 0; i < candidates_.size() && !cut_; ++i) {
    if (!candidates_[i].header.has_value()) continue;
    if (!begun) {
      cursor_ = result_.begin = candidates_[i].header->start_lsn;
      ReportLostBeginning(i);
    }
    begun = true;
    WR_RETURN_IF_ERROR(Replay(i));
  }
  if (!begun && !candidates_.empty()) CheckAfterLastSegment({}, Lsn(0), false);
  if (!cut_ && cursor_ < result_.synced_watermark) {
    OnHole(cursor_, result_.synced_watermark, CorruptionKind::kMissing,
           /*promised=*/true);
  }
  result_.end = std::max(cursor_, result_.synced_watermark);
  return std::move(result_);
}

absl::Status Recoverer::LoadHeaders() {
  WR_ASSIGN_OR_RETURN(const auto numbers, ListSegments(files_, directory_));
  Lsn start;
  for (const SegmentNumber number : numbers) {
    result_.next_segment_number = number.next();
    Candidate c{.number = number, .header = std::nullopt};
    WR_ASSIGN_OR_RETURN(auto file, files_->Open(SegmentPath(directory_, number),
                                                {.read_only = true}));
    c.size = file->Size();
    WR_ASSIGN_OR_RETURN(
        const std::string bytes,
        ReadSkippingBadSectors(file.get(), 0, kSegmentHeaderBytes));
    c.header = DecodeSegmentHeader(bytes);
    if (c.header.has_value()) {
      if (!result_.wal.has_value()) result_.wal = c.header->wal;
      // Reject a header that is intact but belongs to another WAL, another
      // file, or an older version of this file.
      const bool ours = c.header->wal == *result_.wal &&
                        c.header->number == number &&
                        c.header->start_lsn >= start;
      if (!ours) c.header.reset();
    }
    if (c.header.has_value()) {
      start = c.header->start_lsn;
    } else {
      WR_MARK(kWalHeaderUnreadable);
    }
    candidates_.push_back(std::move(c));
  }
  return absl::OkStatus();
}

// Lists for removal the unreadable segments at the end that are no larger than
// a header. They were being created when the node crashed. They hold no
// records, because a segment is used only after its header is durable.
void Recoverer::DiscardUnfinishedSegments() {
  while (!candidates_.empty()) {
    const Candidate& last = candidates_.back();
    if (last.header.has_value() || last.size > kSegmentHeaderBytes) break;
    result_.segments_to_remove.push_back(last.number);
    candidates_.pop_back();
  }
}

absl::Status Recoverer::FindWatermark() {
  for (const Candidate& c : candidates_) {
    if (!c.header.has_value()) continue;
    result_.synced_watermark =
        std::max(result_.synced_watermark, c.header->durable_lsn);
  }
  // Records may store a higher durable LSN than the headers. Segments that end
  // at or before the watermark cannot raise it, so skip them.
  for (std::size_t i = 0; i < candidates_.size(); ++i) {
    const Candidate& c = candidates_[i];
    if (!c.header.has_value()) continue;
    const Candidate* next = NextReadable(i);
    if (next != nullptr && next->header->start_lsn <= result_.synced_watermark)
      continue;
    WR_ASSIGN_OR_RETURN(const std::string bytes, ReadAll(i));
    SegmentScanner scanner(IdentityOf(c), bytes, SegmentEndOffset(i), intact_);
    while (scanner.Next()) {
      if (scanner.is_gap()) continue;
      const Lsn lsn = LsnAt(c, scanner.begin());
      const std::uint32_t unsynced = scanner.record().unsynced_bytes;
      if (unsynced == kUnsyncedUnknown || unsynced > lsn.value()) continue;
      result_.synced_watermark =
          std::max(result_.synced_watermark, lsn - unsynced);
    }
  }
  return absl::OkStatus();
}

absl::Status Recoverer::Replay(std::size_t i) {
  const Candidate& c = candidates_[i];
  result_.segments.push_back({c.number, c.header->start_lsn});
  WR_ASSIGN_OR_RETURN(const std::string bytes, ReadAll(i));
  Scan(i, bytes);
  sink_->OnSegmentEnd();
  if (tail_ == TailPolicy::kRewrite) KeepTail(c, bytes);
  return absl::OkStatus();
}

void Recoverer::Scan(std::size_t i, Slice bytes) {
  const Candidate& c = candidates_[i];
  SegmentScanner scanner(IdentityOf(c), bytes, SegmentEndOffset(i), intact_);
  while (scanner.Next()) {
    const Lsn begin = LsnAt(c, scanner.begin());
    const Lsn end = LsnAt(c, scanner.end());
    if (scanner.is_gap()) {
      // Zeros up to the end of the file are unused space, not records.
      const Slice rest = bytes.substr(scanner.begin());
      if (scanner.end() == bytes.size() &&
          rest.find_first_not_of('\0') == Slice::npos &&
          begin >= result_.synced_watermark && NextReadable(i) == nullptr &&
          !UnreadableFrom(scanner.begin())) {
        result_.segment_to_truncate = c.number;
        result_.truncate_offset = scanner.begin();
        break;
      }
      OnHole(
          begin, end, CorruptionKind::kCorrupt,
          begin < result_.synced_watermark || UnreadableFrom(scanner.begin()));
      if (cut_) {
        TruncateAt(i, scanner.begin());
        return;
      }
      continue;
    }
    cursor_ = end;
    if (scanner.record().type != RecordType::kData) continue;
    sink_->OnRecord({c.number, scanner.begin(), scanner.record().size(), end},
                    scanner.record().payload);
  }
  const Candidate* next = NextReadable(i);
  if (next == nullptr) {
    CheckAfterLastSegment(c, cursor_, scanner.sealed());
  } else if (cursor_ < next->header->start_lsn) {
    const bool adjacent = next->number == c.number.next();
    OnHole(cursor_, next->header->start_lsn,
           adjacent ? CorruptionKind::kCorrupt : CorruptionKind::kMissing,
           cursor_ < result_.synced_watermark);
    if (cut_)
      TruncateAt(i, kSegmentHeaderBytes + (cursor_ - c.header->start_lsn));
  }
}

// Copies the bytes of `c` between the watermark and the last delivered record
// to result_.tail. Skips unreadable sectors, so that they are not overwritten
// and the next recovery detects them too.
void Recoverer::KeepTail(const Candidate& c, Slice bytes) {
  const Lsn begin = std::max(c.header->start_lsn, result_.synced_watermark);
  if (begin >= cursor_) return;
  const auto keep = [&](std::uint64_t from, std::uint64_t to) {
    if (from >= to) return;
    result_.tail.push_back(
        {c.number, from, std::string(bytes.substr(from, to - from))});
  };
  std::uint64_t from = kSegmentHeaderBytes + (begin - c.header->start_lsn);
  const std::uint64_t to =
      std::min<std::uint64_t>(bytes.size(), from + (cursor_ - begin));
  for (const FileRange& sector : unreadable_) {
    keep(from, std::min(to, sector.begin));
    from = std::max(from, sector.end);
  }
  keep(from, to);
}

// Reports lost records if unreadable segments precede the first readable one.
// An earlier boot may have found the same loss and then created the readable
// segment, so the loss must be reported again. The number of lost records is
// unknown. A file that is no larger than a header never had records.
void Recoverer::ReportLostBeginning(std::size_t first) {
  const bool lost = std::any_of(
      candidates_.begin(), candidates_.begin() + std::ptrdiff_t(first),
      [](const Candidate& c) { return c.size > kSegmentHeaderBytes; });
  if (!lost) return;
  ReportCorruption({cursor_, cursor_, CorruptionKind::kMissing});
}

// Checks whether segments after the last readable one are missing.
void Recoverer::CheckAfterLastSegment(const Candidate& last, Lsn data_end,
                                      bool sealed) {
  std::uint64_t lost_bytes = 0;
  bool lost = sealed;
  for (const Candidate& c : candidates_) {
    if (c.number <= last.number) continue;
    lost = true;
    lost_bytes += c.size;
  }
  if (!lost) return;
  // Give the missing segment a range of LSNs, so that later recoveries still
  // see the hole. The range must be at least as large as the seal.
  const Lsn end = data_end + std::max(lost_bytes, kSealBytes);
  ReportCorruption({data_end, end, CorruptionKind::kMissing});
  result_.next_segment_number =
      std::max(result_.next_segment_number, last.number + 2);
}

// Handles a range [begin, end) without records. It is corruption if `promised`
// (its records may have been acknowledged), and otherwise a torn tail.
void Recoverer::OnHole(Lsn begin, Lsn end, CorruptionKind kind, bool promised) {
  if (!promised || WR_MUTANT(kWalStopAtCorruptMiddle)) {
    cut_ = true;
    return;
  }
  ReportCorruption({begin, end, kind});
}

void Recoverer::ReportCorruption(const Corruption& corruption) {
  if (corruption.kind == CorruptionKind::kCorrupt) {
    WR_MARK(kWalDamagedMiddle);
  } else {
    WR_MARK(kWalSegmentMissing);
  }
  result_.corruption.push_back(corruption);
  sink_->OnCorruption(corruption);
  cursor_ = corruption.end;
}

void Recoverer::TruncateAt(std::size_t i, std::uint64_t offset) {
  WR_MARK(kWalTornTail);
  const Candidate& c = candidates_[i];
  cursor_ = LsnAt(c, offset);
  result_.synced_watermark = std::min(result_.synced_watermark, cursor_);
  if (WR_MUTANT(kWalAppendAfterTornTail)) {
    // The planted bug: continues at the end of the file, after the torn bytes.
    cursor_ = LsnAt(c, std::max(offset, c.size));
    result_.synced_watermark = cursor_;
    return;
  }
  result_.torn_bytes = c.size - std::min(offset, c.size);
  result_.segment_to_truncate = c.number;
  result_.truncate_offset = offset;
  for (std::size_t j = i + 1; j < candidates_.size(); ++j) {
    const std::uint64_t size = candidates_[j].size;
    result_.torn_bytes += size - std::min(size, kSegmentHeaderBytes);
    result_.segments_to_remove.push_back(candidates_[j].number);
  }
}

absl::StatusOr<std::string> Recoverer::ReadAll(std::size_t i) {
  const std::string path = SegmentPath(directory_, candidates_[i].number);
  WR_ASSIGN_OR_RETURN(auto file, files_->Open(path, {.read_only = true}));
  file->Advise(env::Advice::kSequential);
  WR_ASSIGN_OR_RETURN(std::string bytes,
                      ReadSkippingBadSectors(file.get(), 0, file->Size()));
  unreadable_.clear();
  WR_RETURN_IF_ERROR(ReadGapsAgain(i, file.get(), &bytes));
  return bytes;
}

// Drops the file from the page cache and reads the gaps again, because a disk
// may return wrong bytes once. At the end of the WAL, wrong bytes would look
// like a torn tail, and good records would be truncated. Valid records are not
// read again, because they may have existed only in the page cache.
absl::Status Recoverer::ReadGapsAgain(std::size_t i, env::File* file,
                                      std::string* bytes) {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps;
  SegmentScanner scanner(IdentityOf(candidates_[i]), *bytes,
                         SegmentEndOffset(i));
  while (scanner.Next()) {
    if (scanner.is_gap()) gaps.emplace_back(scanner.begin(), scanner.end());
  }
  intact_ = gaps.empty() ? scanner.begin() : gaps.front().first;
  if (!gaps.empty()) file->Advise(env::Advice::kDontNeed);
  for (const auto& [begin, end] : gaps) {
    WR_ASSIGN_OR_RETURN(const std::string again,
                        ReadSkippingBadSectors(file, begin, end, &unreadable_));
    bytes->replace(begin, again.size(), again);
  }
  return absl::OkStatus();
}

const Candidate* Recoverer::NextReadable(std::size_t i) const {
  for (++i; i < candidates_.size(); ++i) {
    if (candidates_[i].header.has_value()) return &candidates_[i];
  }
  return nullptr;
}

std::uint64_t Recoverer::SegmentEndOffset(std::size_t i) const {
  const Candidate* next = NextReadable(i);
  if (next == nullptr) return candidates_[i].size;
  return kSegmentHeaderBytes +
         (next->header->start_lsn - candidates_[i].header->start_lsn);
}

}  // namespace

absl::StatusOr<RecoveredWal> RecoverWal(env::FileSystem* files, Slice directory,
                                        std::optional<WalId> expected,
                                        TailPolicy tail, RecordSink* sink) {
  return Recoverer(files, directory, expected, tail, sink).Run();
}

absl::Status RepairWal(env::FileSystem* files, Slice directory,
                       const RecoveredWal& recovered) {
  for (const SegmentNumber number : recovered.segments_to_remove) {
    WR_RETURN_IF_ERROR(files->Remove(SegmentPath(directory, number)));
  }
  // The removal must be durable before a new segment reuses one of the numbers.
  if (!recovered.segments_to_remove.empty()) {
    WR_RETURN_IF_ERROR(files->SyncDirectory(directory));
  }
  for (const RecoveredSegment& segment : recovered.segments) {
    const auto ours = [&](const SegmentBytes& t) {
      return t.segment == segment.number;
    };
    const bool rewrite =
        std::any_of(recovered.tail.begin(), recovered.tail.end(), ours);
    const bool truncate = recovered.segment_to_truncate == segment.number;
    if (!rewrite && !truncate) continue;
    WR_ASSIGN_OR_RETURN(
        auto file, files->Open(SegmentPath(directory, segment.number), {}));
    if (truncate) WR_RETURN_IF_ERROR(file->Truncate(recovered.truncate_offset));
    for (const SegmentBytes& part : recovered.tail) {
      if (!ours(part)) continue;
      WR_CHECK(part.offset >= kSegmentHeaderBytes);
      WR_RETURN_IF_ERROR(
          RewriteForSync(file.get(), part.offset, part.bytes, files->Device()));
    }
    WR_RETURN_IF_ERROR(file->DataSync());
  }
  return absl::OkStatus();
}

}  // namespace wringer::wal

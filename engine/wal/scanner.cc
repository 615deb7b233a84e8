#include "engine/wal/scanner.h"

#include <algorithm>

namespace wringer::wal {

SegmentScanner::SegmentScanner(const SegmentIdentity& identity, Slice segment,
                               std::uint64_t limit, std::uint64_t intact)
    : identity_(identity), bytes_(segment.substr(0, limit)), intact_(intact) {}

bool SegmentScanner::Next() {
  begin_ = end_;
  if (sealed_ || begin_ >= bytes_.size()) return false;
  if (ParseAt(begin_)) {
    is_gap_ = false;
    sealed_ = record_.type == RecordType::kSeal;
    end_ = begin_ + record_.size();
    return !sealed_;
  }
  is_gap_ = true;
  end_ = begin_ + 1;
  // Skip runs of zeros, because a record header is never all zeros.
  const std::size_t used = bytes_.find_first_not_of('\0', end_);
  if (used == Slice::npos) {
    end_ = bytes_.size();
  } else if (used > end_ + kRecordHeaderBytes) {
    end_ = used - kRecordHeaderBytes;
  }
  while (end_ < bytes_.size() && !ParseAt(end_)) ++end_;
  return true;
}

bool SegmentScanner::ParseAt(std::uint64_t offset) {
  const Slice rest = bytes_.substr(offset);
  const auto record = offset < intact_ ? ParseUnchecked(rest)
                                       : ParseRecord(identity_, offset, rest);
  if (!record.has_value()) return false;
  record_ = *record;
  return true;
}

bool AllZero(Slice bytes) {
  return std::all_of(bytes.begin(), bytes.end(),
                     [](char c) { return c == '\0'; });
}

}  // namespace wringer::wal

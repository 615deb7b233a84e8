#include "sim/systems/kv/cluster/journal_end.h"

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "engine/wal/scanner.h"

namespace wringer::sim {

bool LooksLikeTornJournalTail(const DurableImage& image,
                              const DetectableLoss& place) {
  if (!absl::StrContains(place.path, "/journal/")) return false;
  const absl::StatusOr<std::string> bytes = image.Read(place.path);
  if (!bytes.ok()) return false;
  const auto header = wal::DecodeSegmentHeader(*bytes);
  if (!header.has_value()) return false;
  const auto lsn_at = [&header](std::uint64_t offset) {
    return header->start_lsn + offset - wal::kSegmentHeaderBytes;
  };
  Lsn durable = header->durable_lsn;
  wal::SegmentScanner scanner({header->wal, header->number}, *bytes,
                              bytes->size());
  while (scanner.Next()) {
    if (scanner.is_gap()) continue;
    const std::uint32_t unsynced = scanner.record().unsynced_bytes;
    if (unsynced == wal::kUnsyncedUnknown) continue;
    durable = std::max(durable, lsn_at(scanner.begin()) - unsynced);
  }
  return lsn_at(place.offset) >= durable;
}

}  // namespace wringer::sim

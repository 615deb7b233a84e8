// Encodes the common parts of messages, such as log entries and positions.
#ifndef WR_ENGINE_REPLICATION_ENTRY_CODEC_H_
#define WR_ENGINE_REPLICATION_ENTRY_CODEC_H_

#include <cstddef>
#include <variant>
#include <vector>

#include "engine/base/coding.h"
#include "engine/replication/log_view.h"
#include "engine/replication/types.h"

namespace wringer::replication {

void EncodePosition(LogPosition position, Writer& w);
LogPosition DecodePosition(Reader& r);

// Encodes contiguous entries. Indexes are not stored: they follow from the
// position before the first entry. REQUIRES: entries are contiguous.
void EncodeEntries(const std::vector<LogEntry>& entries, Writer& w);
// Like above, for the entries [from, to] of `log`; no entries if to < from.
void EncodeEntries(const LogView& log, LogIndex from, LogIndex to, Writer& w);
// Decodes the entries after `prev`. Fails the reader if a term decreases or a
// kind is unknown.
std::vector<LogEntry> DecodeEntries(Reader& r, LogPosition prev);

// Makes `*variant` hold a new value of its alternative number `index`. False if
// there is no such alternative.
template <std::size_t kIndex = 0, typename Variant>
bool EmplaceByIndex(std::size_t index, Variant* variant) {
  if constexpr (kIndex < std::variant_size_v<Variant>) {
    if (index != kIndex) return EmplaceByIndex<kIndex + 1>(index, variant);
    variant->template emplace<kIndex>();
    return true;
  }
  return false;
}

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_ENTRY_CODEC_H_

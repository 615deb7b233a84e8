// The records of the log store, which are the payloads of WAL records.
//
//   entry     u8 1, history, term, index, u8 entry kind, payload to the end
//   truncate  u8 2, history, term and index of the new last entry
//   state     u8 3, history, base (term, index), last (term, index). The base
//             is the position just before the first entry. If it is before the
//             current base and the history has changed, the log is emptied and
//             restarts there
// Integers are varints. A state record is written at the start of every
// segment, at every start of the node, and to drop a prefix of the log. It
// describes the whole log except the entries.
//
// A `TruncationHistory` is a pair: the number of truncations so far, and the
// last index kept by the latest truncation. It lets replay detect a truncation
// whose record was corrupted.
#ifndef WR_ENGINE_LOG_STORE_LOG_RECORDS_H_
#define WR_ENGINE_LOG_STORE_LOG_RECORDS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/replication/types.h"

namespace wringer::log_store {

struct TruncationHistory {
  std::uint64_t truncations = 0;
  LogIndex last_kept_index{};
  bool operator==(const TruncationHistory&) const = default;
};

enum class RecordKind : std::uint8_t { kEntry = 1, kTruncate = 2, kState = 3 };

struct LogRecord {
  RecordKind kind = RecordKind::kEntry;
  TruncationHistory history;
  // kEntry: position of this entry. kTruncate, kState: position of the last
  // entry.
  LogPosition last;
  LogPosition base;  // only for kState
  replication::EntryKind entry_kind = replication::EntryKind::kNoop;
  Slice payload;  // for kEntry; points into the decoded bytes
};

// Appends to `*out` everything in an entry's record before its payload.
void EncodeEntryHeader(const TruncationHistory& history,
                       const replication::LogEntry& entry, std::string* out);
std::string EncodeTruncate(const TruncationHistory& history, LogPosition last);
std::string EncodeState(const TruncationHistory& history, LogPosition base,
                        LogPosition last);

// Returns nullopt if the bytes are not a valid record.
std::optional<LogRecord> DecodeRecord(Slice bytes);

}  // namespace wringer::log_store

#endif  // WR_ENGINE_LOG_STORE_LOG_RECORDS_H_

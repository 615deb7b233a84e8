// Rebuilds the replicated log from the records that WAL recovery delivers.
//
// WAL recovery reports corruption as a range of bytes. This class finds out
// which entries were there. It uses three facts (see log_records.h):
// - Indexes have no gaps.
// - Every record says how often the log was truncated so far
// (`TruncationHistory`).
// - Some records repeat where the log begins (its "base") and where it ends.
// If that is not enough to decide, an entry counts as corrupt, not as absent.
// That is always safe, because an entry that may have been acknowledged is not
// forgotten (see "Protocol-Aware Recovery", Alagappan et al., FAST 2018).
#ifndef WR_ENGINE_LOG_STORE_LOG_REPLAY_H_
#define WR_ENGINE_LOG_STORE_LOG_REPLAY_H_

#include <deque>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/log_store/log_image.h"
#include "engine/log_store/log_records.h"
#include "engine/replication/types.h"
#include "engine/wal/recovery.h"

namespace wringer::log_store {

class LogReplay : public wal::RecordSink {
 public:
  void OnRecord(const wal::RecordLocation& place, Slice payload) override;
  void OnCorruption(const wal::Corruption& corruption) override;
  // Copies the payloads. Copying is deferred until now, because a later record
  // of the segment has often dropped most of its entries.
  void OnSegmentEnd() override;
  // Call once, after the last segment.
  void Finish();

  const LogImage& image() const { return image_; }
  const TruncationHistory& history() const { return history_; }
  // Returns the base, the entries and which of them are corrupt. Does not set
  // `torn_bytes`.
  replication::RecoveredLog TakeLog();

 private:
  struct ReplayedEntry {
    replication::LogEntry entry;
    Slice payload_view{};  // the payload, until it is copied into `entry`
  };

  void OnEntry(const LogRecord& record, const wal::RecordLocation& place);
  void OnTruncate(const LogRecord& record);
  void OnState(const LogRecord& record);
  void ResolveGap(const LogRecord& record);
  void FillWithCorruptEntries(LogIndex until);
  void TruncateTo(LogIndex after);

  LogImage image_;
  // One per slot of `image_`. Corrupt entries have no payload.
  std::deque<ReplayedEntry> entries_;
  TruncationHistory history_;
  bool restarted_ = false;  // the log was restarted and has no new entry
  bool end_lost_ = false;
  // Corruption was reported; the next record tells how many entries it covers.
  bool in_gap_ = false;
  replication::EntryState gap_state_ = replication::EntryState::kMissing;
};

}  // namespace wringer::log_store

#endif  // WR_ENGINE_LOG_STORE_LOG_REPLAY_H_

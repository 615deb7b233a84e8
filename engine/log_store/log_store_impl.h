// Implements LogStore (log_store.h) with a Wal and a MetaCell.
//
// Every change becomes a WAL record or, for the hard state, an action in the
// WAL's queue. So a single writer carries out all changes in order. A queue of
// pairs (LSN, log position) translates the WAL's durable LSN (byte position)
// into a position in the log.
#ifndef WR_ENGINE_LOG_STORE_LOG_STORE_IMPL_H_
#define WR_ENGINE_LOG_STORE_LOG_STORE_IMPL_H_

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/containers/flat_queue.h"
#include "engine/base/types.h"
#include "engine/env/env.h"
#include "engine/log_store/log_image.h"
#include "engine/log_store/log_records.h"
#include "engine/log_store/log_store.h"
#include "engine/log_store/meta_cell.h"
#include "engine/wal/wal.h"

namespace wringer::log_store {

class LogStoreImpl : public LogStore, private wal::WalListener {
 public:
  LogStoreImpl(const LogStoreOptions& options, env::Env* env);
  ~LogStoreImpl() override;

  absl::StatusOr<RecoveryResult> Open(LogStoreListener* listener) override;

  void SubmitAppend(std::vector<replication::LogEntry>&& entries) override;
  void SubmitTruncateSuffix(LogIndex after) override;
  void SubmitMeta(replication::Meta meta) override;
  void SubmitDropPrefix(LogPosition upto) override;
  void SubmitRestart(LogPosition base) override;
  void HideAfter(LogIndex after) override;
  void DiscardHidden() override;
  absl::Status RecordStateLost() override;

  LogPosition base() const override { return image_.base(); }
  LogPosition last() const override { return image_.last(); }
  Term TermAt(LogIndex index) const override { return image_.TermAt(index); }
  DurablePoint durable() const override { return durable_; }
  LogPosition written() const override { return written_; }
  LogPosition loss_detectable_upto() const override {
    return loss_detectable_upto_;
  }
  std::uint64_t BytesAfter(LogIndex index) const override;
  std::uint64_t bytes_written() const override {
    return wal_.stats().bytes_written;
  }

  absl::Status ReadEntries(LogIndex from, LogIndex to, std::size_t max_bytes,
                           std::vector<replication::LogEntry>* out) override;
  bool IsCached(LogIndex from, LogIndex to) const override;

 private:
  // The log is durable up to `log_end` once the WAL is durable up to `wal_end`.
  struct PendingWrite {
    Lsn wal_end;
    LogPosition log_end;
    // A prefix was dropped, so segments can be removed.
    bool drops_prefix = false;
  };

  // A cut of the log that `image_` has, but the WAL does not.
  struct HiddenCut {
    bool restarts = false;
    std::string preamble;  // describes the log without the cut
  };

  // WalListener.
  void OnDurable(Lsn end) override;
  void OnWritten(Lsn end) override;
  void OnWalError(const absl::Status& status) override;
  std::string SegmentPreamble() override;

  absl::Status OpenMetaCell();
  absl::StatusOr<wal::RecoveredWal> OpenWal(class LogReplay* replay);
  absl::Status IncrementIncarnation();
  // These change only the log in memory.
  void TruncateImage(LogIndex after);
  void RestartImage(LogPosition base);
  // These submit the records of such changes.
  void WriteTruncation();
  void WriteBase();
  void WriteHiddenCut();
  void OnMetaDurable(MetaVersion version);
  void TrackPendingWrite(Lsn end, LogPosition log, bool drop = false);
  void LowerDurableTo(LogPosition position);
  void AdvanceLossDetectable();
  void EvictCache();
  void DropSegments();

  bool InCache(LogIndex index) const {
    return index > image_.last().index - cache_.size() &&
           index <= image_.last().index;
  }
  const replication::LogEntry& CacheAt(LogIndex index) const;
  // Reads entries starting at `from`, as long as they are in the same segment.
  // May yield.
  absl::Status ReadFromSegment(LogIndex from, LogIndex to,
                               std::size_t max_bytes,
                               std::vector<replication::LogEntry>* out);
  absl::StatusOr<std::shared_ptr<env::File>> OpenSegment(
      wal::SegmentNumber number);

  const LogStoreOptions options_;
  env::Env* const env_;
  LogStoreListener* listener_ = nullptr;
  // Tells queued WAL actions whether this object still exists.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::shared_ptr<MetaCell> meta_cell_;
  wal::Wal wal_;
  bool latched_ = false;

  // Includes submitted changes that are not yet durable.
  LogImage image_;
  TruncationHistory history_;
  MetaContents meta_;
  std::optional<HiddenCut> hidden_cut_;

  // durable_ and written_ are the values last reported to the listener.
  // `pending_` is ordered by LSN.
  DurablePoint durable_;
  LogPosition written_;
  FlatQueue<PendingWrite> pending_;
  // Number of elements at the front of pending_ that are already written.
  std::size_t pending_written_count_ = 0;
  LogPosition loss_detectable_upto_;
  // Durable, but not yet covered by loss_detectable_upto().
  FlatQueue<PendingWrite> not_yet_detectable_;

  // The last entries of the log, without gaps: all that are not yet durable,
  // and up to cached_entries durable ones.
  std::deque<replication::LogEntry> cache_;
  // The segment file that was read last.
  wal::SegmentNumber open_segment_number_;
  std::shared_ptr<env::File> open_segment_file_;
  std::string scratch_;
};

}  // namespace wringer::log_store

#endif  // WR_ENGINE_LOG_STORE_LOG_STORE_IMPL_H_

// The implementation of Wal: the queue, the fiber that writes it to disk, and
// the error state. The Wal and its fiber share ownership of this object.
#ifndef WR_ENGINE_WAL_WRITER_H_
#define WR_ENGINE_WAL_WRITER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/env.h"
#include "engine/wal/group_queue.h"
#include "engine/wal/wal.h"

namespace wringer::wal {

class WalWriter : public env::TimerTarget {
 public:
  WalWriter(const WalOptions& options, std::string directory, env::Env* env,
            WalListener* listener);

  absl::StatusOr<RecoveredWal> Open(RecordSink* sink,
                                    std::optional<WalId> expected);
  // The writer fiber's body: returns after Close().
  void Run();
  // The body of a second fiber for kInterval, so that writes go on during a
  // sync. Returns after Close().
  void RunSyncs();
  bool syncs_in_background() const {
    return options_.sync == SyncPolicy::kInterval;
  }
  // Ends both fibers at their next step. The listener is not called any more.
  void Close();

  RecordLocation Submit(RecordDurability promise, Slice head, Slice body);
  void SubmitAction(absl::AnyInvocable<absl::Status()> action);
  void SubmitDropBefore(Lsn lsn);
  void Resume();

  env::Env* env() const { return env_; }
  const absl::Status& status() const { return status_; }
  const std::string& directory() const { return directory_; }
  WalId id() const { return id_; }
  Lsn submitted_lsn() const { return queue_.submitted_lsn(); }
  Lsn written_lsn() const { return written_lsn_; }
  Lsn durable_lsn() const { return durable_lsn_; }
  Lsn synced_lsn() const { return synced_lsn_; }
  Lsn loss_detectable_lsn() const { return loss_detectable_lsn_; }
  const WalStats& stats() const { return stats_; }

  void OnTimer(std::uint64_t cookie) override;

 private:
  // Steps of Open.
  absl::Status StartSegment(const RecoveredWal& found);
  absl::Status SealLastSegment(const RecoveredWal& found, SegmentNumber next);
  void RemoveEmptySegments(const RecoveredWal& found);

  // Steps of Run. After an error the WAL accepts nothing more.
  void OnQueueDrained();
  void WaitForMoreRecords();
  absl::Status Process(WorkItem* item);
  absl::Status WriteGroup(const WorkItem& item);
  absl::Status Prefill(const WorkItem& group);
  absl::Status Roll(const WorkItem& item);
  // `done` is the result of the sync if the last write already included one.
  absl::Status SyncFile(std::optional<absl::Status> done = std::nullopt);
  // Syncs what was written, unless the policy is kNone. REQUIRES: sync_mutex_
  // is locked.
  absl::Status SyncWritten();
  absl::Status RollBackGroup(const WorkItem& item, const absl::Status& cause);
  void RemoveBefore(Lsn lsn);

  void AdvanceLossDetectableLsn(const WorkItem& group);
  void ReportDurable(Lsn end);
  void LatchError(const absl::Status& status);
  void ArmMarkerTimer();
  void PushMarker();

  const WalOptions options_;
  const std::string directory_;
  env::Env* const env_;
  WalListener* listener_;  // null once closed
  env::WaitQueue writer_wakeup_;
  env::WaitQueue sync_wakeup_;
  // Keeps RunSyncs out while Run syncs, truncates or replaces file_.
  env::Mutex sync_mutex_;
  GroupQueue queue_;

  WalId id_;
  std::unique_ptr<env::File> file_;  // the last segment
  std::uint64_t prefilled_end_ = 0;  // end of the prefilled zeros in file_
  // Segments on disk, oldest first. Records are written to the last one.
  std::deque<RecoveredSegment> segments_;
  bool removal_unsynced_ = false;  // last segment removal is not synced

  // Invariant: submitted >= written >= synced. `durable_lsn_` is what was
  // reported: synced_lsn_ under kEvery and kGroup, written_lsn_ under the other
  // policies.
  Lsn written_lsn_;
  Lsn synced_lsn_;
  Lsn durable_lsn_;

  absl::Status status_;
  bool resumable_ = false;
  bool closing_ = false;
  bool sync_due_ = false;  // kInterval: a sync is due
  // An error of RunSyncs, which Run latches between two writes. No later sync
  // may be trusted: it can succeed although this one has lost data.
  absl::Status sync_error_;
  env::TimerId interval_timer_;

  // Each record stores the LSN up to which the WAL was durable, so that
  // recovery can detect lost data. If no record follows the last synced data,
  // a timer appends a "marker": a record that stores only this LSN.
  env::TimerId marker_timer_;
  Lsn recorded_durable_lsn_;  // highest durable LSN stored in any record
  Lsn data_end_;              // end of the last group that held data
  Lsn synced_data_end_;       // the next marker must store at least this LSN
  Lsn marker_armed_lsn_;      // submitted_lsn() when the timer was armed
  bool busy_ = false;         // the writer is working through the queue
  bool marker_deferred_ = false;  // the timer fired while the writer was busy

  // For WalOptions::gather: how long the last sync took, and how many records
  // it made durable or left waiting.
  Nanos last_sync_duration_ = 0;
  std::uint32_t expected_records_ = 0;
  int groups_without_wait_ = 0;  // how many more groups skip WaitForMoreRecords

  // Recovery can detect the loss of records up to loss_detectable_lsn_ (see
  // Wal::loss_detectable_lsn). The next sync raises loss_detectable_lsn_ to
  // next_detectable_lsn_.
  Lsn next_detectable_lsn_;
  Lsn loss_detectable_lsn_;

  WalStats stats_;
};

}  // namespace wringer::wal

#endif  // WR_ENGINE_WAL_WRITER_H_

// Primary-backup log shipping: one appointed primary orders all writes and
// ships its log to the backups.
//
// Its rules, the most important first:
//  1. A node accepts no message from an epoch older than the greatest one it
//     has stored. It stores an epoch before it acknowledges anything in that
//     epoch.
//  2. A primary never resumes an epoch after a restart. It has lost its
//     unsynced entries, and new entries at the same index would give one
//     (epoch, index) two contents. So it asks the config service for a new
//     epoch (fenced), or chooses one itself.
//  3. A backup acknowledges as durable only entries that agree with the
//     primary's log of that epoch: (epoch, index) of the entry before must
//     match, as in Raft's log matching. Kafka does the same with leader epochs
//     (KIP-101).
//  4. The ack rule (AckRule) says which backups must acknowledge an entry. When
//     they have, the entry is "safe": reads may see it. With kBeforeAck or
//     kAsync, an entry is safe as soon as the primary has synced it.
//  5. A backup cannot undo executed entries. If they differ from the primary's
//     log, the backup is rebuilt from a replica snapshot.
//  6. A node with an empty disk, except at the first start of the cluster, may
//     have lost data that it acknowledged. It does not lead until a primary
//     has brought it up to date. Nor does a node begin an epoch if it has lost
//     the end of the log for which it was appointed (ClusterView::primary_log).
//  7. A primary whose disk hangs steps down, because its heartbeats would
//     prevent a failover forever. It may not lead again until the disk works.
//     This rule applies only with kFenced and kUnfenced.
//  8. A lease read relies on the config service, which appoints no other
//     primary before the lease has expired. The lease is checked again after
//     reading.
//  9. An asynchronous primary with kFenced refuses writes once neither the
//     config service nor all in-sync backups have answered it for the duration
//     of a lease. It may have been replaced, and the writes would then be lost.
//
// The primary sends entries to each backup, or lets the in-sync backups forward
// them (relay.cc). One form of forwarding is chain replication: the last backup
// acknowledges for all, and backups also answer reads (chain.cc).
//
// Failover: kNone (only by an operator), kUnfenced (a backup that gets no
// messages promotes itself; this can cause two primaries at once), kFenced (the
// config service grants epochs; see engine/config_service/config_service.h),
// kScripted (like kFenced, but only when the scenario says so). In all modes an
// operator may promote a replica by hand; the old primary then goes on until it
// learns of the new epoch.
#ifndef WR_ENGINE_REPLICATION_PRIMARY_BACKUP_PRIMARY_BACKUP_H_
#define WR_ENGINE_REPLICATION_PRIMARY_BACKUP_PRIMARY_BACKUP_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "engine/base/containers/flat_queue.h"
#include "engine/base/types.h"
#include "engine/replication/log_view.h"
#include "engine/replication/options.h"
#include "engine/replication/primary_backup/messages.h"
#include "engine/replication/replicator.h"
#include "engine/replication/shipping.h"
#include "engine/replication/snapshot_intake.h"

namespace wringer::replication::primary_backup {

// The primary's state for one backup.
struct Progress : FollowerProgress {
  LogIndex written;  // accepted by the backup in this epoch
  LogIndex applied;
  std::uint64_t acked_read_round = 0;  // newest read round acknowledged
  bool diverged = false;  // the base of its log is not in the primary's log
  // For a backup that is not in sync: the safe index at the time
  // `catch_up_set_at`.
  LogIndex catch_up_index;
  Nanos catch_up_set_at = 0;
};

Capabilities PrimaryBackupCapabilities(const ReplicationOptions& options);

class PrimaryBackup : public Replicator {
 public:
  explicit PrimaryBackup(const ReplicationOptions& options);

  void Step(const Input& input, Ready& ready) override;
  const Status& status() const override { return status_; }
  const Capabilities& capabilities() const override { return capabilities_; }
  std::optional<replication::Send> UrgentHeartbeat(NodeId to) const override;
  bool SendsSnapshotTo(NodeId peer) const override {
    const auto progress = progress_.find(peer);
    return progress != progress_.end() && progress->second.snapshotting;
  }
  void ListDegradedModes(DegradedModes* modes) const override;

  // For tests and the promise oracle.
  const ClusterView& view() const { return view_; }
  LogIndex safe_index() const { return safe_index_; }

 private:
  struct PendingWrite {
    Ticket ticket;
    LogPosition position;
    wire::WriteLevel requested_level;
    Nanos since = 0;  // monotonic time of submission
  };
  // A read that waits for a read round: an exchange with all in-sync backups
  // that confirms the leadership. The read comes from a client, or from a
  // backup that serves a bounded read.
  struct PendingRead {
    Ticket ticket;  // 0: asked by `backup`
    LogIndex read_index;
    std::uint64_t read_round = 0;  // all in-sync backups must answer this round
    Nanos since = 0;               // monotonic time of submission
    NodeId backup{};
    std::uint64_t request_id = 0;  // id of the backup's request
  };
  // At a backup: the reads that share one ReadIndexRequest. They wait for the
  // response, and then until the log matches the primary's up to `index`.
  struct ReadIndexWait {
    std::uint64_t id = 0;
    Nanos asked_at = 0;
    bool responded = false;
    LogIndex index;
    std::vector<std::pair<Ticket, wire::ReadLevel>> reads;
    bool to_chain_tail = false;  // sent to the last backup (chain.cc)
  };
  enum TimerId : std::uint8_t {
    kHeartbeat = 0,
    kFailover = 1,
    kDegrade = 2,
    kReadIndex = 3,
  };

  // primary_backup.cc: dispatches inputs; start, epochs and failover.
  void OnStart(const Start& start, Ready& ready);
  void OnApplied(LogPosition upto, Ready& ready);
  void OnReceive(const Receive& receive, Ready& ready);
  void OnMessage(NodeId from, const Message& message, Ready& ready);
  void OnTimer(const Timer& timer, Ready& ready);
  void OnConfig(const ConfigChanged& change, Ready& ready);
  // An operator makes this replica the primary. The config service is not
  // asked.
  void OnPromotion(Ready& ready);
  void OnView(const ClusterView& view, Ready& ready);
  void OnPeerChanged(const PeerChanged& change, Ready& ready);
  void OnFailoverTimer(Ready& ready);
  // Counts the heartbeats during which pending disk work made no progress, and
  // gives up leadership after too many.
  void CheckDisk(Ready& ready);
  bool DiskHangs() const;
  // Arms the failover timer. The delay depends on the node's position in the
  // member list, so that usually only one backup promotes itself.
  void ArmFailoverTimer(Nanos silence, Ready& ready) const;
  // Adopts a greater epoch: stores it and drops the state of the old
  // leadership.
  void AdoptView(ClusterView view, Ready& ready);
  void BecomePrimary(Ready& ready);
  void BecomeBackup(Ready& ready);
  // Makes this replica the primary of a new epoch. Neither another replica nor
  // the config service can choose the same number: see kEpochsPerRound.
  void PromoteItself(Ready& ready);
  void PersistView(Ready& ready);
  void RecoverLog(const Start& start, Ready& ready);
  void SetLostData(bool lost_data, Ready& ready);
  bool MayPromoteItself() const;

  // primary.cc: writes, shipping, the ack rule.
  void OnSubmit(const Submit& submit, Ready& ready);
  void OnAck(NodeId from, const Ack& ack, Ready& ready);
  void OnReject(NodeId from, const Reject& reject, Ready& ready);
  void OnHeartbeat(Ready& ready);
  void OnDegradeTimer(Ready& ready);
  void MaybeStartWithoutBackups(Ready& ready);
  void MaybeShrinkInSyncForReads(Ready& ready);
  // Handles backups that have not acknowledged `index` in time. Depending on
  // DegradeRule, answers without them or asks to remove them from the view.
  void HandleLateBackups(LogIndex index, Ready& ready);
  void AppendEntry(EntryKind kind, SharedBytes payload, Ready& ready);
  void BroadcastAppend(Ready& ready);
  // Sends the entries that `to` lacks, within the limits of flow control. With
  // `probe`, sends an empty Append if there are no entries to send.
  void ReplicateTo(NodeId to, Progress& progress, bool probe, Ready& ready);
  static void ResetAcks(Progress& progress);
  void SendEntries(NodeId to, LogIndex before, LogIndex upto, Ready& ready);
  void OnFetched(const EntriesFetched& fetched, Ready& ready);
  // Raises `safe` and answers the writes and reads that were waiting for it.
  void AdvanceSafeIndex(Ready& ready);
  void RecomputeSafeIndex(Ready& ready);
  // The field of Progress that must reach `index` before the ack rule counts
  // it.
  LogIndex Progress::* RequiredAckField(LogIndex index) const;
  // The last index at which the ack rule holds, measured by the given field.
  LogIndex AckedIndex(LogIndex Progress::* position) const;
  LogIndex AckedIndexAmong(const std::vector<NodeId>& in_sync,
                           LogIndex Progress::* position) const;
  std::size_t RequiredAcks(std::size_t backups_in_sync) const;
  bool AckRuleIsOff() const;
  std::uint32_t SyncedCopies(LogIndex index) const;
  bool AllSynced(LogIndex index) const;
  bool MeetsWriteLevel(const wire::WriteLevel& level, LogIndex index) const;
  // The level that the reply to a write may claim; false if the write must
  // still wait for the level it asked for.
  bool DeliveredLevel(const PendingWrite& write, wire::WriteLevel* out) const;
  void ReplyToAckedWrites(Ready& ready);
  bool MayHaveBeenReplaced() const;  // see rule 9
  LogIndex LimitByJoinPause(LogIndex acked) const;
  void MaybeAddToInSync(Ready& ready);
  void MaybePauseForJoin(Ready& ready);
  // Ends degraded mode once the backups have caught up and the write level
  // `timed_out_level_` can be met again.
  void MaybeEndDegradedMode();
  void ProposeInSync(std::vector<NodeId> in_sync, Ready& ready);

  // relay.cc: entries go down a chain of backups.
  // The first backup of the chain; kNoNode: there is no chain.
  NodeId ChainHead() const;
  // True if `node` is in sync and needs no probe, fetch or snapshot, so that it
  // can take its entries from the chain.
  bool InChain(NodeId node, const Progress& progress) const;
  // True if `to` gets its missing entries through the chain.
  bool GetsEntriesFromChain(NodeId to, const Progress& progress) const;
  // Sends (before, upto] to `head`, and through it to the rest of the chain.
  void SendDownChain(NodeId head, LogIndex before, LogIndex upto, Ready& ready);
  void OnRelay(Term epoch, const Relay& relay, Ready& ready);

  // chain.cc: chain replication, and reads at its nodes.
  bool chained() const { return IsChain(model_options_.ship); }
  // The last backup that is in sync; the primary if there is none.
  NodeId ChainTail() const;
  // Forwards or acknowledges the accepted entries of `current_relay_`, up to
  // `end`.
  void ForwardOrAck(LogPosition end, Ready& ready);
  void OnChainAck(const ChainAck& ack, Ready& ready);
  // Sends the unacknowledged entries directly to the successors of `rejecting`.
  void RepairChainAfter(NodeId rejecting, Ready& ready);
  void SubmitChainRead(const Submit& submit, Ready& ready);
  // The highest index that may have been acknowledged.
  LogIndex MaxAcknowledged() const;
  // True if an entry that may be acknowledged, but is not known to be
  // committed, changes the data that `command` reads.
  bool IsReadDirty(const wire::Command& command) const;
  // Clears `may_lack_acked_` once this log has all entries that the primary had
  // at some time after this node's restart.
  void MaybeClearMayLackAcked(bool caught_up, Ready& ready);
  void OnChainReadIndexReply(const ChainReadIndexReply& response, Ready& ready);

  // reads.cc.
  void SubmitRead(const Submit& submit, Ready& ready);
  void StartReadRound(Ready& ready);
  // The newest round that every in-sync backup has answered.
  std::uint64_t ConfirmedReadRound() const;
  void ServeConfirmedReads(Ready& ready);
  // The newest entry that may be committed. If `command` is given, only entries
  // that change the data it reads count. REQUIRES: leads().
  LogIndex MaxCommitted(const wire::Command* command) const;
  // While this is true, the config service has appointed no other primary.
  bool HasValidLease() const;
  void OnReadDone(const ReadDone& done, Ready& ready);

  // bounded.cc: reads at a backup with a maximum age.
  void SubmitBoundedRead(Ticket ticket, wire::ReadLevel level, Ready& ready);
  // Asks `node` for the log index that the pending reads must wait for.
  ReadIndexWait& RequestReadIndex(NodeId node, Ready& ready);
  void OnReadIndexRequest(NodeId from, const ReadIndexRequest& ask,
                          Ready& ready);
  void SendReadIndex(NodeId to, std::uint64_t id, LogIndex index, Ready& ready);
  void OnReadIndexReply(const ReadIndexReply& response, Ready& ready);
  void ServeBoundedReads(Ready& ready);
  // Refuses the reads whose ReadIndexRequest has timed out.
  void OnReadIndexTimer(Ready& ready);

  // backup.cc.
  void OnAppend(NodeId from, const Append& append, Ready& ready);
  void OnPrimaryContact(Ready& ready);
  bool LogMatches(NodeId from, const Append& append, Ready& ready);
  bool AcceptEntries(NodeId from, const Append& append, Ready& ready);
  // Commits the entries that are safe, durable and agree with the primary's
  // log.
  void AdvanceBackupCommit(Ready& ready);
  void Acknowledge(NodeId to, LogIndex written, LogIndex durable,
                   Promise promise, Ready& ready);
  bool MatchesAtBase(const Append& append) const;
  Reject AskForSnapshot(LogIndex rejected) const;
  void SendReject(NodeId to, Reject reject, Ready& ready);
  bool SkipSnapshotIfHeld(LogPosition at);
  void OnSnapshotChunk(NodeId from, const SnapshotChunk& chunk, Ready& ready);
  // Tells `to` how many bytes of the snapshot at `at` are stored here.
  void SendSnapshotAck(NodeId to, LogPosition at, Ready& ready);
  void OnSnapshotStored(const SnapshotStored& stored, Ready& ready);
  void OnSnapshotInstalled(const SnapshotInstalled& installed, Ready& ready);

  // snapshot.cc: the primary's side.
  void StartSnapshot(NodeId to, Ready& ready);
  void OnSnapshotPart(const SnapshotPart& part, Ready& ready);
  void OnSnapshotAck(NodeId from, const SnapshotAck& ack, Ready& ready);

  // Helpers.
  void Send(NodeId to, const Message& message, Promise promise, Ready& ready);
  void Refuse(Ticket ticket, wire::Outcome outcome, Ready& ready) const;
  void FailPending(Ready& ready);
  void SetSafeIndex(LogIndex safe, Ready& ready);
  Term epoch() const { return Term(view_.epoch.value()); }
  bool leads() const { return status_.role == Role::kLeader; }
  Promise MetaPromise() const { return {{}, meta_version_, {}}; }
  bool InSync(NodeId node) const;
  void UpdateStatus();

  const ReplicationOptions options_;
  const PrimaryBackupOptions& model_options_;
  const Capabilities capabilities_;
  Status status_;

  ClusterView view_;  // of the greatest epoch seen
  MetaVersion meta_version_;
  LogView log_;
  LogIndex durable_index_;  // durable end of this node's log
  LogIndex applied_index_;
  Term applied_term_;  // of the entry at `applied_index_`
  LogIndex safe_index_;
  // The disk was lost or corrupted. This node may not lead until it has been
  // brought up to date.
  bool lost_data_ = false;
  // With `lost_data_`: where the log ended before this node gave up a part of
  // it, if that is known. An intact log with this end lacks nothing.
  std::optional<LogPosition> end_before_loss_;
  bool got_view_ = false;  // from the config service, since boot
  // This node may have lost entries that it had acknowledged, with its disk or
  // because it did not sync them. It has not compared its log with the
  // primary's since. Only chains use this.
  bool may_lack_acked_ = false;
  bool log_failed_ = false;  // the log store failed
  // Consecutive heartbeats with pending work but no progress: in making the log
  // or the view durable (log_stall_beats_), and in executing entries
  // (apply_stall_beats_). Only a primary counts them.
  std::int64_t log_stall_beats_ = 0;
  std::int64_t apply_stall_beats_ = 0;

  // Primary.
  std::map<NodeId, Progress> progress_;
  Broadcast broadcast_;
  FlatQueue<PendingWrite> writes_;  // by index
  FlatQueue<PendingRead> reads_;
  Term primary_since_;          // the epoch in which this node became primary
  LogIndex epoch_start_index_;  // the first entry of this epoch, which is empty
  Nanos epoch_began_ = 0;       // monotonic time when this epoch began
  std::uint64_t read_round_ = 0;
  Nanos round_began_ = 0;  // monotonic

  // The primary answers without waiting for backups; each reply names the write
  // level that was really reached.
  bool degraded_ = false;
  wire::WriteLevel timed_out_level_;  // the level of the write that timed out
  ClockReadings now_;                 // time of the current input
  // No other primary is appointed before this time, on the node's monotonic
  // clock.
  Nanos lease_until_ = 0;
  Nanos confirmed_at_ = 0;  // when the config service last named this primary
  // An in-sync set that was proposed and not granted yet. The config service
  // may use the old or the new set, so a write must satisfy the ack rule in
  // both (like Kafka's "maximal ISR").
  std::vector<NodeId> proposed_in_sync_;
  // Chain replication: the last entry that the end of the chain may commit
  // before this primary learns of the commit. A replica that joins the chain
  // must hold this entry.
  LogIndex chain_max_index_;
  // True if a replica could join, except that it lacks entries up to
  // `chain_max_index_`. Until it has them, the end of the chain may not commit
  // further entries.
  bool join_pending_ = false;
  // Set while a backup that keeps up is fetching the entries up to `index`, to
  // join the in-sync set. Later entries are not acknowledged meanwhile.
  struct JoinPause {
    LogIndex index;
    Nanos until = 0;
  };
  std::optional<JoinPause> join_pause_;

  // Backup.
  // Up to here the log agrees with that of this epoch's primary; 0: unknown.
  LogIndex match_index_;
  LogIndex primary_safe_index_;  // as last reported by the primary
  std::uint64_t last_seen_round_ = 0;
  std::set<NodeId> suspected_;  // by the failure detector
  // How often this backup has postponed its promotion because the failure
  // detector did not suspect the primary.
  std::uint32_t postponed_promotions_ = 0;
  const Relay* current_relay_ = nullptr;  // chains: the message being handled
  std::deque<ReadIndexWait> read_index_waits_;
  std::uint64_t read_index_id_ = 0;
  // The log up to `fresh_index_` has all entries that were committed before the
  // time `fresh_at_` (-1: unknown).
  Nanos fresh_at_ = -1;
  LogIndex fresh_index_;
  bool wants_snapshot_ = false;
  SnapshotDownload snapshot_download_;
  Epoch install_epoch_;  // the epoch whose primary sent the snapshot
};

}  // namespace wringer::replication::primary_backup

#endif  // WR_ENGINE_REPLICATION_PRIMARY_BACKUP_PRIMARY_BACKUP_H_

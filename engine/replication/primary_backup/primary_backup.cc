#include "engine/replication/primary_backup/primary_backup.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/replication/majority.h"

namespace wringer::replication::primary_backup {
namespace {

using wire::OpKind;
using wire::ReadLevelKind;
using wire::WriteLevel;
using wire::WriteLevelKind;

std::string EncodeMeta(const ClusterView& view, bool lost_data,
                       const std::optional<LogPosition>& end_before_loss) {
  std::string bytes;
  Writer w(&bytes);
  w.Id(view.epoch);
  w.Id(view.primary);
  EncodeNodes(view.in_sync, w);
  w.U8(lost_data ? 1 : 0);
  if (end_before_loss) {
    w.Id(end_before_loss->term);
    w.Id(end_before_loss->index);
  }
  w.Flush();
  return bytes;
}

// The meta cell has a checksum, so invalid bytes here are a bug of this code.
void DecodeMeta(Slice bytes, ClusterView* view, bool* lost_data,
                std::optional<LogPosition>* end_before_loss) {
  Reader r(bytes);
  view->epoch = r.ReadId<Epoch>();
  view->primary = r.ReadId<NodeId>();
  view->in_sync = DecodeNodes(r);
  *lost_data = r.U8() != 0;
  if (r.remaining() > 0) {
    *end_before_loss = LogPosition{r.ReadId<Term>(), r.ReadId<LogIndex>()};
  }
  WR_CHECK(r.done());
}

WriteLevel DefaultWriteLevel(const ReplicationOptions& options) {
  const PrimaryBackupOptions& pb = options.primary_backup;
  const bool synced = pb.acked_by != AckedBy::kRemoteWrite &&
                      options.durable_level == WriteLevelKind::kLocal;
  if (pb.ack == AckRule::kAsync || !synced) return {options.durable_level, 0};
  if (pb.ack == AckRule::kSync) return {WriteLevelKind::kAll, 0};
  return {WriteLevelKind::kCopies, pb.k + 1};
}

}  // namespace

Capabilities PrimaryBackupCapabilities(const ReplicationOptions& options) {
  Capabilities c;
  c.operations = {OpKind::kGet,
                  OpKind::kPut,
                  OpKind::kDelete,
                  OpKind::kCas,
                  OpKind::kRegisterSession,
                  OpKind::kBatch,
                  OpKind::kRead,
                  OpKind::kQuery};
  c.window_messages = options.primary_backup.max_inflight;
  c.message_bytes = options.primary_backup.max_batch;
  c.write_levels = {WriteLevelKind::kMem, WriteLevelKind::kOs};
  if (options.durable_level == WriteLevelKind::kLocal) {
    c.write_levels.insert(c.write_levels.end(),
                          {WriteLevelKind::kLocal, WriteLevelKind::kCopies,
                           WriteLevelKind::kQuorum, WriteLevelKind::kAll});
  }
  c.read_levels = {ReadLevelKind::kLocal, ReadLevelKind::kSession,
                   ReadLevelKind::kBounded, ReadLevelKind::kLeader,
                   ReadLevelKind::kStrong};
  // Leases need a config service that grants them.
  if (UsesConfigService(options.primary_backup) &&
      options.primary_backup.lease_reads) {
    c.read_levels.push_back(ReadLevelKind::kLease);
    const ShipTopology ship = options.primary_backup.ship;
    if (ship == ShipTopology::kChain) {
      c.lease_reader = wire::LeaseReader::kOneReplica;
    } else if (ship == ShipTopology::kCraq) {
      c.lease_reader = wire::LeaseReader::kAnyReplica;
    }
  }
  c.needs_config_service = UsesConfigService(options.primary_backup);
  c.restores_state = options.members.size() > 1;
  c.default_write_level = DefaultWriteLevel(options);
  c.default_read_level = {ReadLevelKind::kStrong, 0};
  return c;
}

PrimaryBackup::PrimaryBackup(const ReplicationOptions& options)
    : options_(options),
      model_options_(options_.primary_backup),
      capabilities_(PrimaryBackupCapabilities(options)) {
  view_.members = options_.members;
  view_.in_sync = options_.members;
  status_.voters = options_.members;
}

void PrimaryBackup::Step(const Input& input, Ready& ready) {
  now_ = input.now;
  broadcast_.BeginStep();
  struct Dispatch {
    PrimaryBackup& self;
    Ready& ready;
    void operator()(const Start& in) const { self.OnStart(in, ready); }
    void operator()(const Submit& in) const { self.OnSubmit(in, ready); }
    void operator()(const Receive& in) const { self.OnReceive(in, ready); }
    void operator()(const Timer& in) const { self.OnTimer(in, ready); }
    void operator()(const Durable& in) const {
      self.durable_index_ = in.log.index;
      self.log_stall_beats_ = 0;
      if (in.meta >= self.meta_version_) {
        self.status_.stored_epoch = self.view_.epoch;
      }
      if (self.leads()) {
        self.AdvanceSafeIndex(ready);
      } else {
        self.AdvanceBackupCommit(ready);
      }
    }
    void operator()(const LogFailed&) const {
      self.log_failed_ = true;
      if (self.leads()) self.BecomeBackup(ready);
    }
    void operator()(const EntriesFetched& in) const {
      self.OnFetched(in, ready);
    }
    void operator()(const Applied& in) const { self.OnApplied(in.upto, ready); }
    void operator()(const ConfigChanged& in) const { self.OnConfig(in, ready); }
    void operator()(const SnapshotPart& in) const {
      self.OnSnapshotPart(in, ready);
    }
    void operator()(const SnapshotStored& in) const {
      self.OnSnapshotStored(in, ready);
    }
    void operator()(const SnapshotInstalled& in) const {
      self.OnSnapshotInstalled(in, ready);
    }
    void operator()(const Checkpointed& in) const {
      // Drop no entries while a snapshot is being installed: if this log has
      // diverged, the snapshot may end before this checkpoint.
      if (self.snapshot_download_.installing()) return;
      const LogIndex index =
          DroppablePrefixEnd(in, kPrimaryBackupKeptEntries,
                             self.log_.last().index, &self.progress_);
      if (index <= self.log_.base().index) return;
      const LogPosition upto{self.log_.TermAt(index), index};
      self.log_.DropPrefix(upto);
      ready.drop_prefix = upto;
    }
    void operator()(const ReadDone& in) const { self.OnReadDone(in, ready); }
    void operator()(const PeerChanged& in) const {
      self.OnPeerChanged(in, ready);
    }
    // Inputs for leaderless models.
    void operator()(const MergeDone&) const {}
    void operator()(const StoreReadDone&) const {}
    void operator()(const StoreScanDone&) const {}
    void operator()(const ChangeMembers& in) const {
      self.Refuse(in.ticket, wire::Outcome::kUnsupported, ready);
    }
    void operator()(const TransferLeadership&) const {}
  };
  std::visit(Dispatch{*this, ready}, input.body);
  UpdateStatus();
}

void PrimaryBackup::OnApplied(LogPosition upto, Ready& ready) {
  applied_index_ = upto.index;
  applied_term_ = upto.term;
  apply_stall_beats_ = 0;
  const bool tell = model_options_.acked_by == AckedBy::kRemoteApply;
  if (tell && !leads() && view_.primary != kNoNode) {
    const LogIndex held = std::min(durable_index_, match_index_);
    Acknowledge(view_.primary, held, held, {}, ready);
  }
}

// A corrupt entry may have been acknowledged, and its content is lost. Keeps
// the entries before it, truncates the rest and sets `lost_data_`, as after a
// disk loss. If the state before the log is lost, drops all entries. The driver
// leaves them on disk until a primary replaces them, so a later start may find
// that nothing is lost.
void PrimaryBackup::RecoverLog(const Start& start, Ready& ready) {
  const RecoveredLog& found = start.log;
  const LogPosition end = log_.last();
  if (found.state_lost) {
    log_.Reset(RecoveredLog{});
    ready.truncate_after = LogIndex{0};
  } else if (!found.corrupt.empty()) {
    log_.TruncateAfter(found.corrupt.front().prev());
    ready.truncate_after = log_.last().index;
  }
  const bool blank = found.promises_unknown && !options_.bootstrap;
  if (blank || found.end_lost) {
    if (std::exchange(end_before_loss_, std::nullopt)) PersistView(ready);
    SetLostData(true, ready);
  } else if (ready.truncate_after) {
    // The term of a corrupt entry is unknown.
    const bool known =
        found.corrupt.empty() || found.corrupt.back() < end.index;
    if (!lost_data_ ||
        (end_before_loss_ && (!known || *end_before_loss_ < end))) {
      end_before_loss_ = known ? std::optional(end) : std::nullopt;
      if (lost_data_) PersistView(ready);
    }
    SetLostData(true, ready);
  } else if (end_before_loss_ == end) {
    SetLostData(false, ready);
  }
}

void PrimaryBackup::OnStart(const Start& start, Ready& ready) {
  WR_CHECK(status_.role == Role::kStarting);
  read_index_id_ = FirstRequestId(start);
  log_.Reset(start.log);
  meta_version_ = start.meta.version;
  if (!start.meta.bytes.empty()) {
    DecodeMeta(start.meta.bytes, &view_, &lost_data_, &end_before_loss_);
  }
  RecoverLog(start, ready);
  const bool acks_unsynced =
      model_options_.acked_by == AckedBy::kRemoteWrite ||
      options_.durable_level != wire::WriteLevelKind::kLocal;
  may_lack_acked_ =
      lost_data_ || (acks_unsynced && start.incarnation != Incarnation{1});
  // The log may have an entry of a newer epoch than the stored one. Adopt that
  // epoch, so that this node follows no primary of an older one.
  if (log_.last().term.value() > view_.epoch.value()) {
    view_.epoch = Epoch(log_.last().term.value());
    view_.primary = kNoNode;
    PersistView(ready);
  }
  durable_index_ = log_.last().index;
  applied_index_ = start.applied.index;
  applied_term_ = start.applied.term;
  safe_index_ = std::max(applied_index_, log_.base().index);
  status_.stored_epoch = view_.epoch;

  status_.role = Role::kFollower;
  const bool first = options_.self == model_options_.primary;
  switch (model_options_.failover) {
    case FailoverRule::kNone:
      // The primary takes a new epoch at every boot (rule 2 in the header). The
      // primary is the configured node, or the node that an operator has
      // promoted since.
      if (MayPromoteItself() && (view_.primary == options_.self ||
                                 (first && view_.primary == kNoNode))) {
        PromoteItself(ready);
      }
      break;
    case FailoverRule::kUnfenced:
      if (first && options_.bootstrap) {
        PromoteItself(ready);
      } else {
        BecomeBackup(ready);
      }
      break;
    case FailoverRule::kScripted:
    // The config service will send a view.
    case FailoverRule::kFenced:
      break;
  }
}

void PrimaryBackup::OnReceive(const Receive& receive, Ready& ready) {
  Message message;
  if (!Decode(receive.body, &message).ok()) return;
  if (const auto* relay = std::get_if<Relay>(&message.body)) {
    OnRelay(message.epoch, *relay, ready);
  } else {
    OnMessage(receive.from, message, ready);
  }
}

void PrimaryBackup::OnMessage(NodeId from, const Message& message,
                              Ready& ready) {
  if (!Contains(view_.members, from) || from == options_.self) return;
  const bool from_primary = std::holds_alternative<Append>(message.body) ||
                            std::holds_alternative<SnapshotChunk>(message.body);
  if (message.epoch < epoch()) {
    // Fencing: a primary of an older epoch is told that there is a newer one.
    if (from_primary) {
      Send(from, {epoch(), StaleEpoch{}}, MetaPromise(), ready);
    } else if (leads() && message.epoch < primary_since_) {
      WR_MARK(kPrimaryBackupLateAnswer);
      const auto* ack = std::get_if<Ack>(&message.body);
      if (ack != nullptr && WR_PLANTED(kPbAcceptsOldAck)) {
        OnAck(from, *ack, ready);
      }
    }
    return;
  }
  if (message.epoch > epoch()) {
    AdoptView({Epoch(message.epoch.value()), from_primary ? from : kNoNode,
               view_.members, view_.in_sync},
              ready);
  }
  if (const auto* append = std::get_if<Append>(&message.body)) {
    OnAppend(from, *append, ready);
  } else if (const auto* ack = std::get_if<Ack>(&message.body)) {
    if (leads()) OnAck(from, *ack, ready);
  } else if (const auto* reject = std::get_if<Reject>(&message.body)) {
    if (leads()) OnReject(from, *reject, ready);
  } else if (const auto* chunk = std::get_if<SnapshotChunk>(&message.body)) {
    OnSnapshotChunk(from, *chunk, ready);
  } else if (const auto* done = std::get_if<SnapshotAck>(&message.body)) {
    if (leads()) OnSnapshotAck(from, *done, ready);
  } else if (const auto* ask = std::get_if<ReadIndexRequest>(&message.body)) {
    if (leads()) {
      OnReadIndexRequest(from, *ask, ready);
    } else if (chained() && !may_lack_acked_ && !lost_data_) {
      Send(from,
           {epoch(),
            ChainReadIndexReply{ask->id, MaxAcknowledged(), safe_index_}},
           MetaPromise(), ready);
    }
  } else if (const auto* fresh = std::get_if<ReadIndexReply>(&message.body)) {
    if (from == view_.primary) OnReadIndexReply(*fresh, ready);
  } else if (const auto* held = std::get_if<ChainAck>(&message.body)) {
    if (leads()) OnChainAck(*held, ready);
  } else if (const auto* response =
                 std::get_if<ChainReadIndexReply>(&message.body)) {
    if (!leads()) OnChainReadIndexReply(*response, ready);
  }
}

void PrimaryBackup::OnTimer(const Timer& timer, Ready& ready) {
  switch (static_cast<TimerId>(timer.id)) {
    case kHeartbeat:
      if (leads()) CheckDisk(ready);
      if (leads()) {
        OnHeartbeat(ready);
        MaybeStartWithoutBackups(ready);
        MaybeShrinkInSyncForReads(ready);
      }
      break;
    case kFailover:
      if (!leads()) OnFailoverTimer(ready);
      break;
    case kDegrade:
      if (leads()) OnDegradeTimer(ready);
      break;
    case kReadIndex:
      OnReadIndexTimer(ready);
      break;
  }
}

void PrimaryBackup::CheckDisk(Ready& ready) {
  // Without an automatic failover, no other node would become primary.
  const bool replaced = model_options_.failover == FailoverRule::kFenced ||
                        model_options_.failover == FailoverRule::kUnfenced;
  if (!replaced) return;
  // While the view is not durable, the primary may send nothing to the backups.
  const bool writes =
      durable_index_ < log_.last().index || status_.stored_epoch != view_.epoch;
  log_stall_beats_ = writes ? log_stall_beats_ + 1 : 0;
  apply_stall_beats_ =
      applied_index_ < safe_index_ ? apply_stall_beats_ + 1 : 0;
  if (!DiskHangs()) return;
  WR_MARK(kPrimaryBackupDiskHangs);
  BecomeBackup(ready);
}

bool PrimaryBackup::DiskHangs() const {
  // Wait much longer than for a missing heartbeat: the disk may only be slow,
  // and the disk of the next primary may be just as slow.
  constexpr Nanos kTimeouts = 10;
  return std::max(log_stall_beats_, apply_stall_beats_) *
             model_options_.heartbeat >=
         kTimeouts * model_options_.failover_timeout;
}

void PrimaryBackup::OnFailoverTimer(Ready& ready) {
  if (!MayPromoteItself()) {
    BecomeBackup(ready);
    return;
  }
  // Wait longer if the failure detector says that the primary is alive. But a
  // live node may no longer lead, so wait for at most kPatience timeouts.
  constexpr std::uint32_t kPatience = 4;
  const bool lives = view_.primary != kNoNode &&
                     view_.primary != options_.self &&
                     !suspected_.contains(view_.primary);
  if (model_options_.uses_detector && lives &&
      ++postponed_promotions_ < kPatience) {
    ArmFailoverTimer(model_options_.failover_timeout, ready);
    return;
  }
  WR_MARK(kPrimaryBackupSelfPromotion);
  PromoteItself(ready);
}

void PrimaryBackup::OnPeerChanged(const PeerChanged& change, Ready& ready) {
  if (change.alive) {
    suspected_.erase(change.peer);
    return;
  }
  suspected_.insert(change.peer);
  const bool mine_to_do = model_options_.failover == FailoverRule::kUnfenced &&
                          model_options_.uses_detector;
  if (mine_to_do && !leads() && change.peer == view_.primary) {
    ArmFailoverTimer(1, ready);
  }
}

void PrimaryBackup::ArmFailoverTimer(Nanos silence, Ready& ready) const {
  const auto rank =
      std::find(view_.members.begin(), view_.members.end(), options_.self) -
      view_.members.begin();
  ArmTimer(kFailover, silence + rank * 2 * model_options_.heartbeat, ready);
}

void PrimaryBackup::OnConfig(const ConfigChanged& change, Ready& ready) {
  if (change.is_manual_promotion) return OnPromotion(ready);
  if (!UsesConfigService(model_options_) || log_failed_) return;
  got_view_ = true;
  OnView(change.view, ready);
  // A longer lease from an earlier message stays valid.
  const bool holds = leads() ? change.view.primary == options_.self
                             : Contains(change.view.in_sync, options_.self);
  if (holds && (leads() || chained()) && change.view.epoch == view_.epoch) {
    lease_until_ = std::max(lease_until_, change.lease_until);
    confirmed_at_ = now_.monotonic;
  }
}

void PrimaryBackup::OnPromotion(Ready& ready) {
  status_.refusal_reason = "";
  if (leads()) {
    status_.refusal_reason = "leads already";
  } else if (!MayPromoteItself()) {
    status_.refusal_reason =
        "has lost data, and must first be brought up to date";
  }
  if (!status_.refusal_reason.empty()) return;
  PromoteItself(ready);
}

void PrimaryBackup::OnView(const ClusterView& view, Ready& ready) {
  if (view.epoch < view_.epoch) return;
  if (view.epoch == view_.epoch) {
    // This node knew the epoch already, from a message or from before a
    // restart. A primary that has restarted does not resume its epoch (rule 2
    // in the header): it waits for a new one.
    if (view_.primary == kNoNode && view.primary == options_.self) {
      AdoptView(view, ready);
    } else if (!leads()) {
      view_ = view;
    }
    return;
  }
  AdoptView(view, ready);
}

void PrimaryBackup::AdoptView(ClusterView view, Ready& ready) {
  WR_CHECK(view.epoch >= view_.epoch);
  const bool led = leads();
  const bool same_primary = led && view.primary == options_.self;
  view_ = std::move(view);
  PersistView(ready);
  proposed_in_sync_.clear();
  // Rule 6 in the header.
  const bool kept_log =
      log_.last() >= view_.primary_log || WR_MUTANT(kPbBlankPrimaryLeads);
  if (WR_MUTANT(kPbTruncateToSafe) && !same_primary &&
      safe_index_ < log_.last().index && safe_index_ >= log_.base().index) {
    log_.TruncateAfter(safe_index_);
    ready.truncate_after = safe_index_;
    durable_index_ = std::min(durable_index_, safe_index_);
  }
  if (view_.primary == options_.self && kept_log && MayPromoteItself()) {
    BecomePrimary(ready);
  } else {
    BecomeBackup(ready);
  }
}

void PrimaryBackup::BecomePrimary(Ready& ready) {
  const bool led = leads();
  status_.role = Role::kLeader;
  if (!led) {
    FailPending(ready);
    WR_MARK(kPrimaryBackupPromoted);
    primary_since_ = epoch();
    read_round_ = 0;
    degraded_ = false;
  }
  std::map<NodeId, Progress> former;
  former.swap(progress_);
  for (NodeId node : view_.members) {
    if (node == options_.self) continue;
    Progress& progress = progress_[node];
    progress.next = log_.last().index.next();
    // Keep only a running snapshot transfer. The backups must acknowledge their
    // entries again in the new epoch (rule 3 in the header).
    if (led) progress.snapshotting = former[node].snapshotting;
  }
  // Begin the epoch with an empty entry, as Raft begins a term. Once reads may
  // see this entry (it is "safe"), they may see all earlier ones.
  AppendEntry(EntryKind::kNoop, {}, ready);
  epoch_start_index_ = log_.last().index;
  epoch_began_ = now_.monotonic;
  chain_max_index_ = epoch_start_index_;
  join_pending_ = false;
  join_pause_.reset();
  DisarmTimer(kFailover, ready);
  ArmTimer(kHeartbeat, model_options_.heartbeat, ready);
  BroadcastAppend(ready);
  AdvanceSafeIndex(ready);
}

void PrimaryBackup::BecomeBackup(Ready& ready) {
  FailPending(ready);
  status_.role = Role::kFollower;
  lease_until_ = 0;
  match_index_ = LogIndex{0};
  fresh_at_ = -1;
  postponed_promotions_ = 0;
  progress_.clear();
  primary_safe_index_ = safe_index_;
  last_seen_round_ = 0;
  wants_snapshot_ = false;
  // Keep a partly received snapshot if the primary is the same, because the
  // epoch also changes whenever the in-sync set changes.
  if (!snapshot_download_.installing() &&
      snapshot_download_.sender() != view_.primary)
    snapshot_download_.Reset();
  DisarmTimer(kHeartbeat, ready);
  DisarmTimer(kDegrade, ready);
  if (model_options_.failover == FailoverRule::kUnfenced) {
    ArmFailoverTimer(model_options_.failover_timeout, ready);
  }
}

void PrimaryBackup::PromoteItself(Ready& ready) {
  // Entries of an epoch may be on disk before the epoch itself is.
  const std::uint64_t known =
      std::max(view_.epoch.value(), log_.last().term.value());
  const std::uint64_t round = known / kEpochsPerRound + 1;
  // A round is a block of kEpochsPerRound epoch numbers. If there is a config
  // service, it uses the first half of each block, so take the second half.
  const bool shared = UsesConfigService(model_options_);
  const std::uint64_t first = shared ? kEpochsPerRound / 2 : 0;
  const Epoch next(round * kEpochsPerRound + first + options_.self.value());
  AdoptView({next, options_.self, view_.members, view_.members}, ready);
}

void PrimaryBackup::PersistView(Ready& ready) {
  ++meta_version_;
  ready.meta =
      Meta{meta_version_, EncodeMeta(view_, lost_data_, end_before_loss_)};
}

// The flag is stored on disk, because after the next boot the loss may not be
// visible: the disk is no longer empty, or the corrupt entries were removed.
void PrimaryBackup::SetLostData(bool lost_data, Ready& ready) {
  if (lost_data_ == lost_data) return;
  lost_data_ = lost_data;
  if (!lost_data) end_before_loss_.reset();
  PersistView(ready);
}

bool PrimaryBackup::MayPromoteItself() const {
  // A node is appointed because of its log. A snapshot that is being installed
  // replaces that log.
  if (log_failed_ || DiskHangs() || snapshot_download_.installing())
    return false;
  // A primary that has lost its data would make its backups delete theirs when
  // they copy from it, as the documentation of Redis warns.
  return !lost_data_ || WR_MUTANT(kPbBlankPrimaryLeads);
}

// ---- Helpers ----------------------------------------------------------------

void PrimaryBackup::Send(NodeId to, const Message& message, Promise promise,
                         Ready& ready) {
  replication::Send& send = ready.sends.emplace_back();
  send.to = to;
  send.promise = promise;
  Encode(message, &send.body);
}

void PrimaryBackup::Refuse(Ticket ticket, wire::Outcome outcome,
                           Ready& ready) const {
  Reply& reply = ready.replies.emplace_back();
  reply.ticket = ticket;
  reply.reply.outcome = outcome;
  if (view_.primary != options_.self) reply.reply.leader_hint = view_.primary;
}

void PrimaryBackup::FailPending(Ready& ready) {
  // The entries may survive in the next epoch, so the outcome is unknown.
  for (const PendingWrite& write : writes_) {
    Refuse(write.ticket, wire::Outcome::kUnknown, ready);
  }
  for (const PendingRead& read : reads_) {
    // Ticket 0 means that a backup asked. That question times out at the
    // backup.
    if (read.ticket == Ticket{0}) continue;
    Refuse(read.ticket, wire::Outcome::kNotLeader, ready);
  }
  for (const ReadIndexWait& wait : read_index_waits_) {
    for (const auto& [ticket, level] : wait.reads) {
      Refuse(ticket, wire::Outcome::kNotLeader, ready);
    }
  }
  writes_.clear();
  reads_.clear();
  read_index_waits_.clear();
}

void PrimaryBackup::SetSafeIndex(LogIndex safe, Ready& ready) {
  if (safe <= safe_index_) return;
  safe_index_ = safe;
  ready.commit = safe;
}

bool PrimaryBackup::InSync(NodeId node) const {
  return Contains(view_.in_sync, node) || (Contains(proposed_in_sync_, node) &&
                                           !WR_PLANTED(kPbJoinerNotAwaited));
}

void PrimaryBackup::ListDegradedModes(DegradedModes* modes) const {
  using enum DegradedMode::Kind;
  if (DiskHangs()) modes->push_back({kRefusesToLead});
  if (!leads()) return;
  if (degraded_) modes->push_back({kAcksWithoutBackups});
  for (const auto& [node, progress] : progress_) {
    if (UsesConfigService(model_options_) && !InSync(node))
      modes->push_back({kPeerDoesNotCount, node});
    if (progress.probing) modes->push_back({kPeerIsProbed, node});
  }
}

void PrimaryBackup::UpdateStatus() {
  status_.term = epoch();
  status_.leader = view_.primary;
  status_.last_log = log_.last();
  status_.commit = safe_index_;
  status_.lease_until = leads() || chained() ? lease_until_ : 0;
  status_.lost_data = lost_data_;
  status_.disk_hangs = DiskHangs();
}

}  // namespace wringer::replication::primary_backup

#include "engine/replication/quorum/quorum_replicator.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"

namespace wringer::replication::quorum {

using wire::OpKind;
using wire::Outcome;
using wire::ReadLevelKind;
using wire::WriteLevelKind;

namespace {

// The meta cell, as ExtendBound writes it.
struct QuorumHardState {
  std::uint64_t clock_bound = 0;
  std::uint64_t rebuild_id = 0;  // 0: no rebuild
};

// The meta cell has a checksum, so invalid bytes here are a bug of this code.
QuorumHardState DecodeQuorumHardState(Slice bytes) {
  if (bytes.empty()) return {};
  Reader r(bytes);
  const QuorumHardState state{.clock_bound = r.U64(), .rebuild_id = r.U64()};
  WR_CHECK(r.done());
  return state;
}

// See Rebuild::rebuild_id. Never 0.
std::uint64_t RebuildIdOf(std::uint64_t random, bool old_copy) {
  const std::uint64_t odd = random | 1;
  if (!old_copy) return odd;
  return odd == 1 ? 2 : odd - 1;
}

}  // namespace

Capabilities QuorumCapabilities(const ReplicationOptions& options) {
  Capabilities c;
  const QuorumOptions& q = options.quorum;
  c.operations = {OpKind::kGet, OpKind::kPut, OpKind::kDelete,
                  OpKind::kRegisterSession};
  if (q.versions == VersionScheme::kMergeCrdts) {
    c.operations.push_back(OpKind::kBatch);
  }
  c.write_levels = {WriteLevelKind::kOs};
  c.default_write_level = {WriteLevelKind::kOs, 0};
  if (options.durable_level == WriteLevelKind::kLocal) {
    c.write_levels = {WriteLevelKind::kLocal, WriteLevelKind::kCopies,
                      WriteLevelKind::kQuorum, WriteLevelKind::kAll};
    if (q.hints) c.write_levels.push_back(WriteLevelKind::kAny);
    c.default_write_level = {WriteLevelKind::kQuorum, 0};
  }
  c.read_levels = {ReadLevelKind::kLocal, ReadLevelKind::kQuorum};
  c.default_read_level = {ReadLevelKind::kQuorum, 0};
  if (q.versions == VersionScheme::kAbd && q.r + q.w > q.n) {
    c.read_levels.push_back(ReadLevelKind::kStrong);
    c.default_read_level = {ReadLevelKind::kStrong, 0};
  }
  c.has_log = false;
  c.has_leader = false;
  c.restores_state = options.members.size() > 1 && q.n > 1;
  return c;
}

QuorumReplicator::QuorumReplicator(const ReplicationOptions& options)
    : options_(options),
      quorum_options_(options_.quorum),
      capabilities_(QuorumCapabilities(options)),
      ring_(options.members,
            std::min<std::size_t>(options.quorum.n, options.members.size())),
      stream_(options.random_key, PurposeId("quorum.anti_entropy")) {
  status_.voters = options_.members;
}

void QuorumReplicator::Step(const Input& input, Ready& ready) {
  now_ = input.now;
  struct Dispatch {
    QuorumReplicator& self;
    Ready& ready;
    void operator()(const Start& in) const { self.OnStart(in, ready); }
    void operator()(const Submit& in) const { self.OnSubmit(in, ready); }
    void operator()(const Receive& in) const { self.OnReceive(in, ready); }
    void operator()(const Timer& in) const { self.OnTimer(in, ready); }
    void operator()(const Durable& in) const {
      auto it = self.pending_clock_bounds_.begin();
      while (it != self.pending_clock_bounds_.end() && it->first <= in.meta) {
        self.durable_clock_bound_ =
            std::max(self.durable_clock_bound_, it->second);
        it = self.pending_clock_bounds_.erase(it);
      }
      self.WakeClockWaiters(ready);
    }
    void operator()(const LogFailed&) const { self.log_failed_ = true; }
    void operator()(const MergeDone& in) const { self.OnMerged(in, ready); }
    void operator()(const StoreReadDone& in) const {
      self.OnStoreRead(in, ready);
    }
    void operator()(const StoreScanDone& in) const {
      self.OnStoreScan(in, ready);
    }
    void operator()(const PeerChanged& in) const {
      if (in.alive) self.ReplayHints(ready);
    }
    void operator()(const ChangeMembers& in) const {
      self.Refuse(in.ticket, Outcome::kUnsupported, ready);
    }
    // Inputs for models with a log.
    void operator()(const EntriesFetched&) const {}
    void operator()(const Applied&) const {}
    void operator()(const ReadDone&) const {}
    void operator()(const ConfigChanged&) const {}
    void operator()(const SnapshotPart&) const {}
    void operator()(const SnapshotStored&) const {}
    void operator()(const SnapshotInstalled&) const {}
    void operator()(const Checkpointed&) const {}
    void operator()(const TransferLeadership&) const {}
  };
  std::visit(Dispatch{*this, ready}, input.body);
}

bool QuorumReplicator::RecordsLostStore(Slice meta) const {
  return DecodeQuorumHardState(meta).rebuild_id != 0;
}

void QuorumReplicator::OnStart(const Start& start, Ready& ready) {
  WR_CHECK(status_.role == Role::kStarting);
  status_.role = Role::kPeer;
  meta_version_ = start.meta.version;
  next_id_ = FirstRequestId(start);
  const QuorumHardState stored = DecodeQuorumHardState(start.meta.bytes);
  // Versions up to the stored bound may have been used before the restart, so
  // continue above it (rule 3 in quorum_replicator.h).
  last_timestamp_ = durable_clock_bound_ = clock_bound_ = stored.clock_bound;
  if (stored.rebuild_id != 0) rebuild_.emplace().rebuild_id = stored.rebuild_id;
  if (start.log.promises_unknown && !options_.bootstrap && !rebuilding()) {
    WR_MARK(kQuorumForgot);
    rebuild_.emplace().rebuild_id =
        RebuildIdOf(start.entropy, start.newest_version_time > 0);
  }
  // Other nodes rebuild from an old copy, so it must have all that was kept.
  if (rebuilding() && (start.log.state_lost || start.log.state_reinstated)) {
    rebuild_->rebuild_id =
        RebuildIdOf(rebuild_->rebuild_id, start.log.state_reinstated);
  }
  // Versions in the store may come from clocks that were ahead of this one;
  // new versions must be greater than those as well.
  AdvanceClockTo({start.newest_version_time, NodeId{}, OpId{}});
  ExtendBound(ready);
  if (quorum_options_.hints) {
    for (NodeId node : options_.members) {
      if (node != options_.self) hint_scans_[node] = {};
    }
    ArmTimer(kHints, quorum_options_.hint_replay, ready);
  }
  if (quorum_options_.anti_entropy > 0) {
    ArmTimer(kAntiEntropy,
             stream_.Between(quorum_options_.anti_entropy / 2,
                             quorum_options_.anti_entropy),
             ready);
  }
  if (rebuilding()) {
    status_.lost_data = true;
    // Put the incarnation into the ids of the requests, so that answers to
    // requests from before the restart are ignored.
    rebuild_->rounds = std::uint64_t{start.incarnation.value()} << 32;
    rebuild_->second_pass_at =
        now_.monotonic + AckValidityPeriod() + AckValidityPeriod() / 4;
    AskForRebuild(ready);
  }
}

void QuorumReplicator::OnReceive(const Receive& receive, Ready& ready) {
  Message message;
  if (log_failed_ || !Decode(receive.body, &message).ok()) return;
  const auto& members = options_.members;
  const bool member =
      std::binary_search(members.begin(), members.end(), receive.from);
  if (!member || receive.from == options_.self) return;
  silent_owners_.erase(receive.from);
  struct Dispatch {
    QuorumReplicator& self;
    NodeId from;
    Ready& ready;
    void operator()(WriteRequest& m) const {
      self.OnWriteRequest(from, std::move(m), ready);
    }
    void operator()(WriteAck& m) const {
      if (self.OnItemsStored(from, m.id, ready)) return;
      if (self.hint_writes_.contains(m.id)) {
        return self.OnHintAcknowledged(m.id, ready);
      }
      self.OnOwnerStored(m.id, from, ready);
    }
    void operator()(ReadRequest& m) const {
      self.OnReadRequest(from, m, ready);
    }
    void operator()(ReadReply& m) const { self.OnReadReply(from, m, ready); }
    void operator()(TreeOffer& m) const {
      self.OnTreeOffer(from, std::move(m), ready);
    }
    void operator()(TreeDiff& m) const { self.OnTreeDiff(from, m, ready); }
    void operator()(Items& m) const { self.OnItems(std::move(m), ready); }
    void operator()(RebuildRequest& m) const {
      self.OnRebuildRequest(from, m, ready);
    }
    void operator()(RebuildReply& m) const {
      self.OnRebuildReply(from, std::move(m), ready);
    }
  };
  std::visit(Dispatch{*this, receive.from, ready}, message);
}

void QuorumReplicator::OnTimer(const Timer& timer, Ready& ready) {
  if (log_failed_) return;
  switch (static_cast<TimerId>(timer.id)) {
    case kDeadline:
      deadline_armed_ = false;
      ExpireOperations(ready);
      break;
    case kHints:
      ReplayHints(ready);
      ArmTimer(kHints, quorum_options_.hint_replay, ready);
      break;
    case kAntiEntropy:
      if (!rebuilding()) StartExchange(ready);
      ArmTimer(kAntiEntropy,
               stream_.Between(quorum_options_.anti_entropy / 2,
                               quorum_options_.anti_entropy),
               ready);
      break;
    case kRebuild:
      if (rebuilding()) AskForRebuild(ready);
      break;
  }
}

void QuorumReplicator::OnMerged(const MergeDone& merged, Ready& ready) {
  const auto it = pending_store_work_.find(merged.op);
  if (it == pending_store_work_.end()) return;
  const StoreWork work = it->second;
  pending_store_work_.erase(it);
  if (merged.ok) AdvanceClockTo(merged.winner);
  switch (work.kind) {
    case StoreWork::Kind::kOwnWrite:
      if (merged.ok) OnOwnerStored(work.id, options_.self, ready);
      break;
    case StoreWork::Kind::kHint:
      if (!merged.ok) break;
      hint_scans_[work.peer].may_miss_hints = true;
      hint_scans_[work.peer].unchanged_since.reset();
      OnHintStored(work.id, work.peer, ready);
      break;
    case StoreWork::Kind::kHintRemoval:
      if (merged.ok) OnHintRemoved(work.peer, merged.op, ready);
      break;
    case StoreWork::Kind::kRebuildItem:
      if (rebuilding()) {
        --rebuild_->pending_merges;
        rebuild_->must_repeat |= !merged.ok;
        MaybeFinishRebuild(ready);
      }
      break;
    default:
      // Nothing waits here for other merges. If another node needs an ack, it
      // is already queued, and is sent when the merge is durable
      // (Promise::merge).
      break;
  }
}

void QuorumReplicator::OnStoreRead(const StoreReadDone& done, Ready& ready) {
  const auto it = pending_store_work_.find(done.op);
  if (it == pending_store_work_.end()) return;
  const StoreWork work = it->second;
  pending_store_work_.erase(it);
  if (!done.ok) {
    ++status_.overdue_work_count;
    return;
  }
  const ReadReply reply{work.id, done.stored_value};
  if (work.kind == StoreWork::Kind::kOwnRead) {
    OnReadReply(options_.self, reply, ready);
  } else {
    Send(work.peer, reply, {}, ready);
  }
}

void QuorumReplicator::OnStoreScan(const StoreScanDone& done, Ready& ready) {
  const auto it = pending_store_work_.find(done.op);
  if (it == pending_store_work_.end()) return;
  const StoreWork work = it->second;
  pending_store_work_.erase(it);
  switch (work.kind) {
    case StoreWork::Kind::kHintScan:
      OnHintScan(work.peer, done, ready);
      break;
    case StoreWork::Kind::kTreeScan:
      if (done.ok) OnTreeScanPage(work, done, ready);
      break;
    case StoreWork::Kind::kDiffScan:
      if (done.ok) OnDiffScanPage(work, done, ready);
      break;
    case StoreWork::Kind::kRebuildScan:
      rebuild_scan_peers_.erase(work.peer);
      if (!done.ok) break;
      Send(work.peer,
           RebuildReply{work.id, done.items, done.more, has_old_copy()}, {},
           ready);
      break;
    default:
      break;
  }
}

// ---- Helpers ----------------------------------------------------------------

void QuorumReplicator::Send(NodeId to, const Message& message, Promise promise,
                            Ready& ready) {
  replication::Send& send = ready.sends.emplace_back();
  send.to = to;
  send.promise = promise;
  Encode(message, &send.body);
}

StoreOpId QuorumReplicator::MergeItem(StoreWork work, std::string key,
                                      VersionedValue value, Ready& ready) {
  Merge& merge = ready.merges.emplace_back();
  merge.op = StoreOpId(++next_store_op_);
  merge.key = std::move(key);
  merge.value = std::move(value);
  pending_store_work_[merge.op] = work;
  return merge.op;
}

StoreOpId QuorumReplicator::Scan(StoreWork work, StoreSpace space,
                                 std::string from, Ready& ready) {
  constexpr std::size_t kPage = 128;
  StoreScan& scan = ready.store_scans.emplace_back();
  scan.op = StoreOpId(++next_store_op_);
  scan.space = space;
  if (space == StoreSpace::kHint) scan.owner = work.peer;
  scan.start_key = std::move(from);
  scan.limit = kPage;
  pending_store_work_[scan.op] = work;
  return scan.op;
}

void QuorumReplicator::Refuse(Ticket ticket, Outcome outcome,
                              Ready& ready) const {
  if (ticket == Ticket{0}) return;
  Reply& reply = ready.replies.emplace_back();
  reply.ticket = ticket;
  reply.reply.outcome = outcome;
}

}  // namespace wringer::replication::quorum

#include "engine/replica/replica.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/replica/recovery.h"
#include "engine/replication/factory.h"
#include "engine/shard/change.h"
#include "engine/storage/factory.h"
#include "engine/txn/batch.h"
#include "engine/txn/step.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

using env::Component;
using wire::FrameKind;

namespace {

bool GrowsAnIndex(const txn::Step& step) {
  query::IndexCommand order;
  return query::DecodeIndexCommand(step.index_command, &order).ok() &&
         (order.kind == query::IndexCommand::Kind::kCreate ||
          order.kind == query::IndexCommand::Kind::kBuild);
}

bool OnlyDeletes(const txn::Batch& batch) {
  return std::all_of(batch.ops.begin(), batch.ops.end(), [](const txn::Op& op) {
    return op.kind == txn::Op::Kind::kDelete ||
           op.kind == txn::Op::Kind::kDropFields;
  });
}

// True for commands that may run on a nearly full disk. Deletions and moves of
// shards to other groups free space. Transactions must finish to unlock their
// keys. A user must be deletable at any time.
bool MayUseReservedSpace(const wire::Command& command) {
  txn::Step step;
  switch (command.kind) {
    case wire::OpKind::kDelete:
    case wire::OpKind::kUsers:
      return true;
    case wire::OpKind::kBatch:
      return txn::DecodeBatch(command.value, &step.part).ok() &&
             OnlyDeletes(step.part);
    case wire::OpKind::kTxn:
      return txn::DecodeStep(command.value, &step).ok() &&
             !GrowsAnIndex(step) && OnlyDeletes(step.part);
    case wire::OpKind::kShard:
      return !shard::IsImport(command.value);
    default:
      return false;
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<Replica>> Replica::Create(
    const ReplicaOptions& options, env::Env* env, ReplicaObserver* observer) {
  WR_RETURN_IF_ERROR(Validate(options));
  WR_ASSIGN_OR_RETURN(const replication::Capabilities capabilities,
                      replication::ModelCapabilities(options.replication));
  std::unique_ptr<Replica> node(new Replica(options, env, observer));
  // No reply may claim more durability than the WAL's sync policy gives.
  const wal::WalOptions& wal =
      capabilities.has_log ? options.log.wal : options.engine.wal;
  node->parts_.options.replication.durable_level =
      SyncsBeforeAck(wal) ? wire::WriteLevelKind::kLocal
                          : wire::WriteLevelKind::kOs;
  WR_RETURN_IF_ERROR(node->Build());
  return node;
}

Replica::Replica(const ReplicaOptions& options, env::Env* env,
                 ReplicaObserver* observer) {
  parts_.options = options;
  parts_.env = env;
  parts_.observer = observer == nullptr ? &null_observer_ : observer;
}

absl::Status Replica::Build() {
  ReplicaComponents& p = parts_;
  WR_ASSIGN_OR_RETURN(p.replicator,
                      replication::NewReplicator(p.options.replication));
  storage::LogBarrier barrier;
  if (p.has_log()) {
    barrier = [this](SequenceNumber sequence) {
      parts_.maintenance->AwaitLog(sequence);
    };
  }
  WR_ASSIGN_OR_RETURN(
      p.engine,
      storage::NewStorageEngine(p.options.engine, p.env, std::move(barrier)));
  log_store::LogStoreOptions log = p.options.log;
  log.bootstrap = p.options.replication.bootstrap;
  p.log = log_store::NewLogStore(log, p.env);
  p.outbox = std::make_unique<Outbox>(p.options, p.env);
  driver_ = std::make_unique<Driver>(&p);
  Driver* const host = driver_.get();
  p.config_link = std::make_unique<ConfigLink>(
      p.options, p.env, p.outbox.get(), p.log.get(), p.replicator.get(), host);
  if (p.options.detector.kind != failure_detector::DetectorKind::kNone) {
    p.detector = std::make_unique<DetectorLink>(p.options.detector, p.env,
                                                p.outbox.get(), host);
  }
  if (p.options.config_group) {
    p.config_machine = std::make_unique<ConfigMachine>(*p.options.config_group);
  }
  if (p.has_log()) {
    BuildLogParts();
  } else {
    p.merge_applier =
        std::make_unique<MergeApplier>(p.options, p.env, p.engine.get(), host);
  }
  p.maintenance = std::make_unique<Maintenance>(
      p.options, p.env, p.engine.get(), p.log.get(), p.applier.get(), host);
  if (p.config_machine != nullptr) BuildConfigMember();
  return absl::OkStatus();
}

void Replica::BuildLogParts() {
  ReplicaComponents& p = parts_;
  Driver* const host = driver_.get();
  p.applier =
      std::make_unique<Applier>(p.options, p.env, p.engine.get(), p.log.get(),
                                host, p.config_machine.get());
  p.reader = std::make_unique<KeyReader>(p.options, p.env, p.engine.get(),
                                         p.applier.get(), p.replicator.get(),
                                         host, &p.load_meter);
  p.expirer = std::make_unique<Expirer>(
      p.env, p.engine.get(), p.applier.get(), p.replicator.get(), host,
      [this](const std::vector<ExpiredValue>& values) {
        ProposeExpiry(values);
      });
  p.purger = std::make_unique<Purger>(
      p.options, p.env, p.engine.get(), p.applier.get(), p.replicator.get(),
      host, [this](const Purge& purge) {
        std::string value;
        EncodePurge(purge, &value);
        ProposeInternal(wire::OpKind::kPurge, std::move(value));
      });
  p.upgrader = std::make_unique<Upgrader>(
      p.options, p.env, p.applier.get(), p.replicator.get(), p.outbox.get(),
      [this](Format format) {
        std::string value;
        Writer(&value).Varint(format);
        ProposeInternal(wire::OpKind::kFormat, std::move(value));
      });
  p.index_builder = std::make_unique<IndexBuilder>(
      p.env, p.applier.get(), p.replicator.get(),
      [this](const std::string& name) { ProposeIndexBuildStep(name); });
  p.snapshot_sender =
      std::make_unique<SnapshotSender>(p.env, p.engine.get(), host);
  p.snapshot_receiver = std::make_unique<SnapshotReceiver>(
      p.options, p.env, p.engine.get(), p.applier.get(), host);
}

void Replica::BuildConfigMember() {
  ReplicaComponents& p = parts_;
  const NodeId self = p.options.replication.self;
  p.config_member = std::make_unique<ConfigMember>(
      p.options, p.env, p.outbox.get(), p.observer, p.replicator.get(),
      p.applier.get(), p.config_machine.get(),
      [this, self](wire::ClientRequest request, Slice payload) {
        driver_->Submit(self, std::move(request), payload);
      });
  driver_->responder().set_local_handler(
      self, [this](const wire::ClientReply& reply) {
        parts_.config_member->OnResponse(reply);
      });
}

void Replica::ProposeExpiry(const std::vector<ExpiredValue>& values) {
  std::string order;
  EncodeExpiredValues(values, &order);
  ProposeInternal(wire::OpKind::kExpire, std::move(order));
}

void Replica::ProposeIndexBuildStep(const std::string& name) {
  wire::Command write;
  write.kind = wire::OpKind::kPut;
  if (LacksSpace(write)) return;  // the builder tries again later
  const query::IndexCommand step{.kind = query::IndexCommand::Kind::kBuild,
                                 .spec = {.name = name}};
  std::string order;
  txn::EncodeStep({.kind = txn::Step::Kind::kIndex,
                   .txns = {},
                   .index_command = query::EncodeIndexCommand(step)},
                  &order);
  ProposeInternal(wire::OpKind::kTxn, std::move(order));
}

void Replica::ProposeInternal(wire::OpKind kind, std::string value) {
  wire::ClientRequest request;
  request.command.kind = kind;
  // Use the highest shard epoch, so that the command is never refused for an
  // old shard table. Its execution still checks that the group owns the keys.
  request.command.epoch = ShardEpoch(~ShardEpoch::rep{0});
  request.command.value = std::move(value);
  request.write_level = capabilities().default_write_level;
  std::string payload;
  wire::EncodeCommand(request.command, &payload);
  driver_->Submit(kNoNode, std::move(request), payload);
}

// ---- boot ----

void Replica::Boot() {
  parts_.env->fibers->Spawn("boot", [this] { RunBoot(); });
}

void Replica::RunBoot() {
  absl::StatusOr<log_store::RecoveryResult> log =
      parts_.log->Open(driver_.get());
  absl::StatusOr<replication::Start> start;
  if (log.ok()) {
    parts_.outbox->set_incarnation(log->incarnation);
    start = RecoverState(parts_, std::move(*log));
  }
  // From here on requests are answered, even if the node halts and refuses
  // them.
  recovery_finished_ = true;
  if (!log.ok()) return driver_->Halt(log.status());
  if (!start.ok()) return driver_->OnStorageEngineFailed(start.status());
  if (driver_->halted()) return;  // the log failed while it was opened
  if (parts_.applier != nullptr) {
    parts_.applier->Start();
    parts_.reader->Start();
    parts_.snapshot_sender->Start();
    parts_.snapshot_receiver->Start();
  } else {
    parts_.merge_applier->Start();
  }
  parts_.maintenance->Start();
  driver_->Start(std::move(*start));
  if (driver_->halted()) return;
  parts_.config_link->Start();
  if (parts_.config_member != nullptr) parts_.config_member->Start();
  if (parts_.detector != nullptr) parts_.detector->Start();
  parts_.observer->OnServing(Inspect());
}

// ---- frames ----

void Replica::OnFrame(NodeId from, const wire::FrameHeader& header,
                      Slice body) {
  if (!recovery_finished_) return;
  ReplicaCounters& counters = parts_.counters;
  switch (header.kind) {
    case FrameKind::kClientRequest:
      return OnClientRequest(from, header.timeout, body);
    case FrameKind::kReplication:
      return driver_->StepWith(
          replication::Receive{.from = from, .body = body});
    case FrameKind::kConfigReply:
      if (driver_->halted()) return;
      if (!parts_.config_link->OnReply(from, body)) ++counters.frames_malformed;
      return;
    case FrameKind::kConfigRequest:
      if (driver_->halted()) return;
      if (parts_.config_member == nullptr ||
          !parts_.config_member->OnRequest(from, header.incarnation, body)) {
        ++counters.frames_malformed;
      }
      return;
    case FrameKind::kDetector:
      // Ignore detector messages if this replica runs no failure detector.
      if (parts_.detector != nullptr) parts_.detector->OnMessage(from, body);
      return;
    case FrameKind::kFormat:
      if (driver_->halted()) return;
      if (parts_.upgrader == nullptr ||
          !parts_.upgrader->OnMessage(from, body)) {
        ++counters.frames_malformed;
      }
      return;
    case FrameKind::kClientReply:
    case FrameKind::kDirectoryRequest:
    case FrameKind::kDirectoryReply:
    case FrameKind::kMembersRequest:
    // Not for a replica.
    case FrameKind::kMembersReply:
      ++counters.frames_malformed;
      return;
  }
}

void Replica::OnClientRequest(NodeId from, Nanos timeout, Slice body) {
  wire::ClientRequest request;
  Slice command;
  if (!wire::DecodeRequest(body, &request, &command).ok()) {
    ++parts_.counters.frames_malformed;
    return;
  }
  ++parts_.counters.requests;
  Admission& admission = driver_->admission();
  const Admission::Request work =
      MakeAdmissionRequest(request.command.kind, command.size(), timeout);
  const Admission::Decision decision = admission.Decide(work);
  if (decision == Admission::Decision::kDrop) {
    WR_MARK(kRequestExpired);
    ++parts_.counters.requests_expired;
    return;
  }
  if (!parts_.has_log() && !CheckNotDuplicate(from, request)) return;
  if (parts_.config_member != nullptr) {  // stores no client data
    return driver_->Refuse(from, request, wire::Outcome::kUnsupported);
  }
  if (driver_->halted()) {
    return driver_->Refuse(from, request, wire::Outcome::kUnavailable);
  }
  if (parts_.options.overload_protection && is_leader() &&
      driver_->responder().JoinEarlierAttempt(from, request, status()->term)) {
    return;
  }
  if (driver_->open_requests() >= parts_.options.limits.open_requests) {
    return Shed(from, request, /*stuck=*/!admission.IsMakingProgress(work));
  }
  if (!SupportsOperation(request.command.kind) || !WithinLimits(request)) {
    return driver_->Refuse(from, request, wire::Outcome::kUnsupported);
  }
  if (decision != Admission::Decision::kAdmit) {
    WR_MARK(kRequestShed);
    return Shed(from, request, decision == Admission::Decision::kRefuseAsStuck);
  }
  if (BacklogIsFull() && !wire::IsRead(request.command.kind)) {
    WR_MARK(kWriteShed);
    return Shed(from, request, /*stuck=*/!admission.IsMakingProgress(work));
  }
  if (!wire::IsRead(request.command.kind) && LacksSpace(request.command)) {
    // Start the work that frees space. Usually an executed write starts it, but
    // this write is refused.
    parts_.maintenance->MaybeSchedule();
    StepDownForFullDisk();
    return driver_->Refuse(from, request, wire::Outcome::kNoSpace);
  }
  if (driver_->HandleLockRequest(from, request, timeout)) return;
  if (parts_.options.initial_ranges.has_value()) RecordLoad(request.command);
  driver_->Submit(from, std::move(request), command, admission.Admit(work));
}

Admission::Request Replica::MakeAdmissionRequest(wire::OpKind kind,
                                                 std::size_t bytes,
                                                 Nanos timeout) const {
  if (!parts_.options.overload_protection) return {};
  Admission::Request work{.timeout = timeout,
                          .cpu_wait = parts_.env->bus->QueueingDelay()};
  const bool read = wire::IsRead(kind);
  if (read) {
    const bool scans =
        kind == wire::OpKind::kQuery || kind == wire::OpKind::kMeasure;
    work.kind =
        scans ? Admission::WorkKind::kQuery : Admission::WorkKind::kRead;
  }
  if (parts_.has_log()) {
    const NodeId leader = parts_.replicator->status().leader;
    work.would_redirect = !is_leader() && (!read || leader == kNoNode);
    if (!read && is_leader() && parts_.applier != nullptr) {
      work.store_delay =
          parts_.applier->EstimateTimeToApply(status()->last_log.index);
      work.store_backlog = parts_.applier->backlog();
      work.log_end = status()->last_log.index;
      work.committed = status()->commit;
      work.window_messages = capabilities().window_messages;
      work.message_bytes = capabilities().message_bytes;
      work.bytes = bytes;
    }
  } else {
    work.model_timeout = parts_.options.replication.quorum.request_timeout;
    work.overdue_responses = parts_.replicator->status().overdue_work_count;
    if (!read) work.store_delay = parts_.merge_applier->oldest_merge_delay();
  }
  return work;
}

void Replica::Shed(NodeId from, const wire::ClientRequest& request,
                   bool stuck) {
  ++parts_.counters.requests_shed;
  if (stuck) return driver_->Refuse(from, request, wire::Outcome::kUnavailable);
  const NodeId leader = is_leader() ? parts_.options.replication.self
                                    : parts_.replicator->status().leader;
  driver_->responder().Refuse(from, request, wire::Outcome::kOverloaded,
                              /*boot=*/0, leader);
}

// A part of a transaction counts as one request for its first key.
void Replica::RecordLoad(const wire::Command& command) {
  Slice key = command.key;
  txn::Step step;
  if (key.empty() && command.kind == wire::OpKind::kTxn &&
      txn::DecodeStep(command.value, &step).ok() && !step.part.ops.empty()) {
    key = step.part.ops.front().key;
  }
  if (!key.empty()) parts_.load_meter.Add(key, parts_.env->clock->Monotonic());
}

bool Replica::CheckNotDuplicate(NodeId from,
                                const wire::ClientRequest& request) {
  // Refuse writes that were meant for an earlier boot, because
  // `recent_requests` does not know what the node executed before its restart.
  const env::Env& env = *parts_.env;
  const auto boot = static_cast<std::uint32_t>(
      RandomKey(env.entropy, PurposeId("replica.boot"), env.self.value()) | 1);
  if (!wire::IsRead(request.command.kind) && request.boot_id != boot) {
    if (request.boot_id != 0) WR_MARK(kRequestOfAnotherBoot);
    driver_->responder().Refuse(from, request, wire::Outcome::kWrongBootId,
                                boot);
    return false;
  }
  if (parts_.recent_requests.InsertIfNew(request)) return true;
  // This is a duplicate. The first copy is being executed or was answered, so
  // send no response.
  WR_MARK(kRequestDoubled);
  return false;
}

// A leader that is the only voter need not confirm its leadership: no other
// replica can have been elected, so it has every acknowledged write.
bool Replica::ReadNow(Slice key, StoredValue* found) {
  if (!driver_->started() || driver_->halted() || parts_.reader == nullptr ||
      parts_.config_member != nullptr || parts_.options.initial_ranges) {
    return false;
  }
  const replication::Status& status = parts_.replicator->status();
  const bool alone = status.role == replication::Role::kLeader &&
                     status.membership_settled && status.voters.size() == 1 &&
                     status.voters.front() == parts_.options.replication.self;
  // Until an entry of its term has committed, a leader does not know which
  // entries are committed.
  return alone && parts_.applier->applied().index >= status.commit &&
         parts_.log->TermAt(status.commit) == status.term &&
         parts_.reader->ReadNow(key, found);
}

bool Replica::SupportsOperation(wire::OpKind kind) const {
  if (kind == wire::OpKind::kUsers) return format() >= kFormatWithUsers;
  return absl::c_linear_search(capabilities().operations, kind);
}

bool Replica::BacklogIsFull() const {
  if (parts_.applier == nullptr) return false;
  // Other replicas do not refuse: they redirect the client to the leader.
  const replication::Status& status = parts_.replicator->status();
  if (status.role != replication::Role::kLeader) return false;
  const std::uint64_t last = parts_.log->last().index.value();
  const std::uint64_t executed = parts_.applier->applied().index.value();
  return last > executed + parts_.options.limits.backlog_entries;
}

bool Replica::LacksSpace(const wire::Command& command) {
  // Other replicas do not refuse: they redirect the client to the leader.
  const replication::Role role = parts_.replicator->status().role;
  if (role != replication::Role::kLeader && role != replication::Role::kPeer) {
    return false;
  }
  constexpr Nanos kSpaceCheckInterval = 100 * kMillisecond;
  const Nanos now = parts_.env->clock->Monotonic();
  if (now >= next_space_check_) {
    free_bytes_ = parts_.env->files->FreeBytes();
    next_space_check_ = now + kSpaceCheckInterval;
  }
  const std::uint64_t reserve = parts_.options.reserve_bytes();
  // A client may always open a session: sessions are small and limited in
  // number, and a client usually needs one even to read.
  if (free_bytes_ >= reserve || command.kind == wire::OpKind::kRegisterSession)
    return false;
  // The directory is small, and a shard cannot move without writes to it.
  const bool may =
      MayUseReservedSpace(command) || parts_.options.group == kClusterGroup;
  return !may || free_bytes_ < reserve / 4;
}

// Transfers leadership away from this node, whose disk is full. If the next
// voter's disk is also full, that voter does the same, so each voter is tried.
// Works only with Raft; with primary-backup, the config service appoints
// another primary (ConfigLink::SendRequest).
void Replica::StepDownForFullDisk() {
  constexpr Nanos kHandOverEvery = 5 * kSecond;
  const Nanos now = parts_.env->clock->Monotonic();
  if (now < next_transfer_at_) return;
  std::vector<NodeId> voters = parts_.replicator->status().voters;
  const auto self =
      std::find(voters.begin(), voters.end(), parts_.options.replication.self);
  if (self == voters.end() || voters.size() == 1) return;
  next_transfer_at_ = now + kHandOverEvery;
  std::rotate(voters.begin(), self, voters.end());
  for (std::size_t i = 1; i < voters.size(); ++i) {
    // Try another voter each time, because the last one may be down.
    const NodeId to = voters[1 + transfer_attempts_++ % (voters.size() - 1)];
    if (TransferLeadership(to).empty()) return;
  }
}

bool Replica::WithinLimits(const wire::ClientRequest& request) const {
  const ReplicaLimits& limits = parts_.options.limits;
  std::size_t value_bytes = limits.value_bytes;
  // A shard moves in parts. The last record of a part may end beyond
  // kImportPartBytes, so allow extra space.
  if (request.command.kind == wire::OpKind::kShard) {
    value_bytes += 2 * shard::kImportPartBytes;
  }
  return request.command.key.size() <= limits.key_bytes &&
         request.command.value.size() <= value_bytes;
}

// ---- commands ----

Slice Replica::ChangeMembers(replication::ChangeMembers change) {
  driver_->Step(std::move(change));
  return parts_.replicator->status().refusal_reason;
}

Slice Replica::TransferLeadership(NodeId to) {
  driver_->Step(replication::TransferLeadership{.to = to});
  return parts_.replicator->status().refusal_reason;
}

bool Replica::Appoint(NodeId primary, std::vector<NodeId> in_sync) {
  return parts_.config_member != nullptr && driver_->started() &&
         parts_.config_member->Appoint(primary, std::move(in_sync));
}

Slice Replica::Promote() {
  driver_->Step(replication::ConfigChanged{
      .view = {}, .lease_until = 0, .is_manual_promotion = true});
  return parts_.replicator->status().refusal_reason;
}

void Replica::KeepTombstonesFor(Nanos time) {
  parts_.options.keep_tombstones = time;
  if (driver_->started() && parts_.purger != nullptr)
    parts_.purger->MaybeSchedule();
}

// ---- introspection ----

LogPosition Replica::applied() const {
  return driver_->started() && parts_.applier != nullptr
             ? parts_.applier->applied()
             : LogPosition{};
}

BusyTimes Replica::busy_times() const {
  if (parts_.merge_applier != nullptr) {
    return {parts_.merge_applier->read_time(),
            parts_.merge_applier->lookup_time() + engine_stats().stall_time};
  }
  if (parts_.applier == nullptr || parts_.reader == nullptr) return {};
  return {parts_.reader->busy_time() / Nanos(options().limits.read_fibers),
          parts_.applier->busy_time()};
}

ReplicaView Replica::InspectLog() const {
  ReplicaView view;
  view.id = parts_.options.replication.self;
  if (driver_->halted()) {
    view.state = ReplicaState::kHalted;
  } else if (driver_->started()) {
    view.state = ReplicaState::kServing;
  }
  if (!driver_->started()) return view;
  view.replication = &parts_.replicator->status();
  view.log_base = parts_.log->base();
  view.log_last = parts_.log->last();
  view.durable = parts_.log->durable();
  view.log_loss_detectable_upto = parts_.log->loss_detectable_upto();
  view.corrupt_entries = &parts_.corrupt_entries;
  return view;
}

ReplicaView Replica::Inspect() const {
  ReplicaView view = InspectLog();
  view.incarnation = parts_.outbox->incarnation();
  view.open_requests = driver_->open_requests();
  if (!driver_->started()) return view;
  if (parts_.applier != nullptr) {
    view.applied = parts_.applier->applied();
    view.state_digest = parts_.applier->state_digest();
    view.sessions = parts_.applier->sessions().size();
    view.snapshot_progress = parts_.snapshot_receiver->received_bytes();
  } else {
    view.state_digest = parts_.merge_applier->state_digest();
  }
  return view;
}

}  // namespace wringer::replica

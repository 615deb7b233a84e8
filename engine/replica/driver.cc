#include "engine/replica/driver.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/replica/quarantine.h"
#include "engine/replica/state/keyspace.h"
#include "engine/txn/batch.h"
#include "engine/txn/multi_read.h"
#include "engine/txn/participant.h"
#include "engine/txn/step.h"

namespace wringer::replica {

using env::Component;
using replication::Ready;
using replication::ReplyAfterApply;
using replication::Role;
using wire::ClientReply;
using wire::Outcome;

namespace {

// Cookie of lock_timer_. The other timers are those of the model.
constexpr std::uint64_t kLockTimer = replication::kMaxTimers;

// Rare enough to cost nothing, and more often than the timeouts that it checks.
constexpr Nanos kCleanUpInterval = 500 * kMillisecond;

// True if the execution of the command may depend on the time.
bool NeedsTime(const wire::Command& command) {
  return command.time.has_value() || command.kind == wire::OpKind::kDelete ||
         command.kind == wire::OpKind::kCas ||
         command.kind == wire::OpKind::kBatch ||
         command.kind == wire::OpKind::kTxn;
}

// True for a write that would queue behind others, and whose keys are locked
// now. The leader refuses it without a log entry. Otherwise the retries of such
// writes fill the log, and delay the entries that release the locks. A leader
// that executes nothing may have been replaced, so its locks say nothing.
bool WouldFindKeysLocked(const ReplicaComponents& parts,
                         const Admission& admission,
                         const Admission::AdmittedRequest& admitted,
                         const wire::Command& command) {
  if (admitted.deadline == 0 || admitted.saw_no_queue ||
      parts.applier == nullptr || parts.applier->locks().empty() ||
      parts.replicator->status().role != Role::kLeader ||
      !admission.IsMakingProgress(
          {.timeout = admitted.deadline - admitted.admitted_at})) {
    return false;
  }
  const txn::LockTable& locks = parts.applier->locks();
  txn::Batch batch;
  switch (command.kind) {
    case wire::OpKind::kPut:
    case wire::OpKind::kDelete:
    case wire::OpKind::kCas:
      return !locks.MayWrite(command.key);
    case wire::OpKind::kBatch:
      return txn::DecodeBatch(command.value, &batch).ok() &&
             !txn::MayExecute(batch, locks);
    default:
      return false;
  }
}

}  // namespace

Driver::Driver(ReplicaComponents* parts)
    : parts_(parts),
      admission_(parts->env->clock),
      responder_(parts->outbox.get(), &parts->counters, &admission_),
      lock_waiters_(parts->env->clock),
      promises_(parts->log.get()) {}

// ---- inputs ----

replication::ClockReadings Driver::Now() const {
  const env::Instant now = parts_->env->clock->Now();
  return {.monotonic = now.monotonic, .wall = now.wall};
}

void Driver::Start(replication::Start start) {
  WR_CHECK(!started_);
  started_ = true;
  last_meta_ = start.meta.version;
  hides_next_truncation_ =
      (start.log.state_lost || !start.log.corrupt.empty()) &&
      !WR_MUTANT(kReplicaDropsRejectedData);
  started_without_data_ = parts_->state_lost;
  StepWith(std::move(start));
  started_without_data_ |= parts_->replicator->status().lost_data;
  // If the model is still in kStarting, it found corruption in its log that it
  // must not ignore. Halt, as after any other failure.
  if (parts_->replicator->status().role == replication::Role::kStarting) {
    return Halt(absl::DataLossError(
        "the log is corrupt, and acknowledged entries may be missing"));
  }
  if (durable_before_start_) OnDurable(parts_->log->durable());
}

void Driver::ProcessInput(const replication::Input& input) {
  if (halted_ || !started_) return;
  parts_->replicator->Step(input, *collecting_);
  ++change_count_;
  may_have_outputs_ = true;
  if (in_output_loop_) return;
  in_output_loop_ = true;
  while (std::exchange(may_have_outputs_, false) && !collecting_->empty() &&
         !halted_) {
    std::swap(collecting_, executing_);
    ExecuteOutputs(*executing_);
    executing_->Clear();
    // Use the same Ready again if possible, because it is in the CPU cache.
    if (!may_have_outputs_) std::swap(collecting_, executing_);
  }
  in_output_loop_ = false;
  const bool had_role = last_role_.role != Role::kStarting;
  ReportRoleChange();
  if (had_role && last_role_.role == Role::kStarting) return OnDiverged();
  if (parts_->state_lost) RemoveQuarantineIfRestored();
  if (input.now.monotonic >= clean_up_at_) CleanUp(input.now.monotonic);
}

// It needs no timer, because heartbeats step the model even without clients.
void Driver::CleanUp(Nanos now) {
  clean_up_at_ = now + kCleanUpInterval;
  if (halted_) return;
  parts_->maintenance->WakeIfEngineHasWork();
  if (parts_->applier == nullptr) return;
  lock_waiters_.DropExpired();
  responder_.FailWaitersAfter(parts_->replicator->status().last_log.index);
  parts_->snapshot_sender->DropFinished(*parts_->replicator);
  parts_->snapshot_receiver->DropAbandoned();
  for (const replication::Ticket ticket :
       parts_->reader->DropOverdue(parts_->log->last().index)) {
    // So late a response would only make the client try this replica again.
    if (OpenRequest* open = responder_.Find(ticket)) open->from = kNoNode;
    responder_.Respond(ticket, Outcome::kUnavailable);
  }
}

ResourceUsage Driver::resource_usage() const {
  ResourceUsage held{.requests = responder_.open_requests(),
                     .oldest_request = responder_.oldest_ticket().value(),
                     .messages = promises_.held_count(),
                     .locks = lock_waiters_.size(),
                     .has_maintenance_work = parts_->maintenance->HasWork()};
  if (parts_->applier == nullptr) return held;
  held.arriving_snapshots = parts_->snapshot_receiver->receiving() ? 1 : 0;
  held.read_views = parts_->snapshot_sender->open_streams() +
                    parts_->reader->retained_view_count();
  return held;
}

void Driver::Submit(NodeId from, wire::ClientRequest request, Slice payload,
                    const Admission::AdmittedRequest& admitted) {
  const replication::Ticket ticket = responder_.Open(from, request, admitted);
  if (WouldFindKeysLocked(*parts_, admission_, admitted, request.command)) {
    OpenRequest& open = *responder_.Find(ticket);
    admission_.OnResponded(std::exchange(open.admitted, {}), /*served=*/false);
    lock_waiters_.OnResponse(open, Outcome::kLocked);
    return responder_.Respond(ticket, Outcome::kLocked);
  }
  std::string overruled;
  if (lock_waiters_.VoteNoIfReserved(&request.command)) {
    wire::EncodeCommand(request.command, &overruled);
    payload = overruled;
  }
  std::string timed;
  if (NeedsTime(request.command) && parts_->has_log() &&
      parts_->config_machine == nullptr) {
    const std::int64_t now = parts_->env->clock->Wall() / kMillisecond;
    timed = wire::WithTime(payload, request.command.time.has_value(), now);
    payload = timed;
    request.command.time = now;
  }
  const LogIndex next = parts_->replicator->status().last_log.index.next();
  StepWith(replication::Submit{
      .ticket = ticket, .request = std::move(request), .payload = payload});
  const LogPosition last = parts_->replicator->status().last_log;
  if (last.index >= next) responder_.OnAppended(ticket, {last.term, next});
}

void Driver::Refuse(NodeId from, const wire::ClientRequest& request,
                    Outcome outcome) {
  responder_.Refuse(from, request,
                    halted_by_full_disk_ ? Outcome::kNoSpace : outcome);
}

void Driver::OnTimer(std::uint64_t cookie) {
  if (cookie == kLockTimer) return ServeLockQueue();
  timers_[cookie] = env::TimerId{};
  StepWith(replication::Timer{.id = static_cast<std::uint8_t>(cookie)});
  SendUrgentHeartbeats();
}

// A leader's timer fires at least once for each heartbeat. Only voters can
// replace the leader.
void Driver::SendUrgentHeartbeats() {
  const replication::Status& status = parts_->replicator->status();
  if (status.role != Role::kLeader) return;
  for (const NodeId to : status.voters) {
    if (!parts_->env->bus->IsBacklogged(to)) continue;
    if (auto send = parts_->replicator->UrgentHeartbeat(to)) SendOrHold(*send);
  }
}

void Driver::OnDurable(const log_store::DurablePoint& mark) {
  ++change_count_;
  // Recovery may write to the log before Start. Start() then calls OnDurable
  // again.
  if (!started_) durable_before_start_ = true;
  if (!started_ || halted_) return;
  if (parts_->applier != nullptr) parts_->applier->OnDurable();
  parts_->maintenance->OnDurable();
  SendFulfilledOutputs();
  StepWith(replication::Durable{.log = mark.log, .meta = mark.meta});
}

void Driver::OnWritten() {
  if (promises_.waits_for_writes()) SendFulfilledOutputs();
}

void Driver::OnLogError(const absl::Status& status) { Halt(status); }

// ---- outputs, in order ----

void Driver::ExecuteOutputs(Ready& ready) {
  Persist(ready);
  SendOutputs(ready);
  if (ready.commit.value() != 0) parts_->applier->Commit(ready.commit);
  ResumeApplying(ready);
  HandleSnapshotOutputs(ready);
  if (ready.drop_prefix.has_value()) DropPrefix(*ready.drop_prefix);
  if (ready.propose_config.has_value()) {
    parts_->config_link->Propose(std::move(*ready.propose_config));
  }
}

// 1. Writes that must become durable.
void Driver::Persist(Ready& ready) {
  if (ready.truncate_after.has_value()) {
    // Store the meta data before truncating the log: a model that found
    // corruption records there that it lost entries.
    if (ready.meta.has_value()) PersistMeta(ready);
    promises_.OnTruncated(*ready.truncate_after, &unfulfillable_outputs_);
    DropUnfulfillable(unfulfillable_outputs_);
    if (std::exchange(hides_next_truncation_, false)) {
      parts_->log->HideAfter(*ready.truncate_after);
    } else if (*ready.truncate_after < parts_->log->base().index) {
      parts_->log->SubmitRestart(LogPosition{});
    } else {
      parts_->log->SubmitTruncateSuffix(*ready.truncate_after);
    }
  }
  if (!ready.append.empty()) {
    const LogIndex before{ready.append.front().index.value() - 1};
    const replication::Role role = parts_->replicator->status().role;
    parts_->observer->OnAppended(
        {.node = parts_->options.replication.self,
         .incarnation = parts_->outbox->incarnation(),
         .previous_term = parts_->log->TermAt(before),
         .entries = &ready.append,
         .is_leader = role == replication::Role::kLeader});
    parts_->log->SubmitAppend(std::move(ready.append));
  }
  if (ready.meta.has_value()) PersistMeta(ready);
  for (replication::Merge& merge : ready.merges) {
    promises_.OnMergeStarted(merge.op);
    parts_->merge_applier->Submit(std::move(merge));
  }
}

void Driver::PersistMeta(Ready& ready) {
  last_meta_ = ready.meta->version;
  parts_->log->SubmitMeta(std::move(*ready.meta));
  ready.meta.reset();
}

// 2. Messages and replies, each when its promise holds.
void Driver::SendOutputs(Ready& ready) {
  for (replication::Send& send : ready.sends) SendOrHold(send);
  for (replication::Reply& reply : ready.replies) SendOrHold(reply);
  for (ReplyAfterApply& waiter : ready.replies_after_apply) {
    AwaitApply(std::move(waiter));
  }
}

// 3. Reads, timers and fetches. The numbers are those of the list in driver.h.
void Driver::ResumeApplying(Ready& ready) {
  for (const replication::Read& read : ready.reads) StartRead(read);
  for (const auto& verdict : ready.read_confirmations)
    FinishConfirmedRead(verdict);
  for (const auto& command : ready.timers) SetTimer(command);
  for (const replication::Fetch& fetch : ready.fetches) Fetch(fetch);
  for (replication::StoreRead& read : ready.store_reads) {
    parts_->merge_applier->Submit(std::move(read));
  }
  for (replication::StoreScan& scan : ready.store_scans) {
    parts_->merge_applier->Submit(std::move(scan));
  }
}

void Driver::HandleSnapshotOutputs(Ready& ready) {
  for (replication::SnapshotRead& read : ready.snapshot_reads) {
    parts_->snapshot_sender->Submit(std::move(read));
  }
  for (replication::SnapshotWrite& part : ready.snapshot_writes) {
    parts_->snapshot_receiver->Submit(std::move(part));
  }
}

// ---- promises ----

template <typename Output>
void Driver::SendOrHold(Output& output) {
  if (halted_) return;
  switch (promises_.Classify(output.promise)) {
    case Promises::Disposition::kSend:
      return SendNow(output);
    case Promises::Disposition::kHeld:
      return promises_.Hold(std::move(output));
    case Promises::Disposition::kBroken:
      unfulfillable_outputs_.push_back(std::move(output));
      return DropUnfulfillable(unfulfillable_outputs_);
  }
}

void Driver::SendFulfilledOutputs() {
  promises_.Release(&released_outputs_, &unfulfillable_outputs_);
  for (Promises::Output& output : released_outputs_) {
    std::visit([this](auto& o) { SendNow(o); }, output);
  }
  released_outputs_.clear();
  DropUnfulfillable(unfulfillable_outputs_);
}

void Driver::SendNow(replication::Send& send) {
  if (!send.promise.empty()) {
    parts_->observer->OnPromise({.node = parts_->options.replication.self,
                                 .incarnation = parts_->outbox->incarnation(),
                                 .to = send.to,
                                 .receivers = 1 + send.extra_receivers.size(),
                                 .promise = &send.promise});
  }
  parts_->outbox->Send(send.to, wire::FrameKind::kReplication, send.body,
                       send.extra_receivers, send.urgent);
}

void Driver::SendNow(replication::Reply& reply) {
  const OpenRequest* open = responder_.Find(reply.ticket);
  if (open == nullptr) return;
  if (!reply.promise.empty()) {
    parts_->observer->OnPromise({.node = parts_->options.replication.self,
                                 .incarnation = parts_->outbox->incarnation(),
                                 .to = open->from,
                                 .is_reply = true,
                                 .promise = &reply.promise});
  }
  ReportWriteAck(*open, reply.reply);
  lock_waiters_.OnResponse(*open, reply.reply.outcome);
  LockQueue& queue = lock_waiters_.queue();
  if (!queue.empty() && !wire::IsRead(open->kind)) {
    queue.OnCommitted(open->op, reply.reply.cas_applied,
                      parts_->env->clock->Monotonic());
    ScheduleLockQueue();
  }
  responder_.Respond(reply.ticket, std::move(reply.reply));
}

void Driver::ReportWriteAck(const OpenRequest& open, const ClientReply& reply) {
  const bool write = !wire::IsRead(open.kind) && open.from != kNoNode &&
                     open.kind != wire::OpKind::kRegisterSession;
  if (!write || reply.outcome != Outcome::kOk) return;
  const NodeId self = parts_->options.replication.self;
  parts_->observer->OnWriteAcknowledged(
      {.node = self,
       .key = open.key,
       .version = {reply.token.version, self, reply.tag},
       .position = reply.position,
       .requested_level = open.requested_write_level,
       .delivered_level = reply.write_level});
}

// Drops outputs whose promise can no longer hold. Dropping a message is safe,
// because the network may also lose it. A client gets kUnknown: this log has
// lost the entry, but other replicas may still have it.
void Driver::DropUnfulfillable(Promises::Outputs& broken) {
  for (const Promises::Output& output : broken) {
    WR_MARK(kPromiseBroken);
    const auto* reply = std::get_if<replication::Reply>(&output);
    if (reply != nullptr) responder_.Respond(reply->ticket, Outcome::kUnknown);
  }
  broken.clear();
}

// ---- execution ----

void Driver::AwaitApply(ReplyAfterApply waiter) {
  if (waiter.position.index > parts_->applier->applied().index) {
    return responder_.AwaitApply(std::move(waiter));
  }
  // The entry is already executed, so its effects were visible before this
  // acknowledgement.
  replication::Reply reply;
  reply.reply = responder_.TakeDeferredReply(waiter);
  reply.ticket = waiter.ticket;
  reply.promise = waiter.promise;
  if (reply.reply.outcome != Outcome::kOk) reply.promise = {};
  SendOrHold(reply);
}

void Driver::OnExecuted(const replication::LogEntry& entry,
                        const session::Result& result) {
  ++parts_->counters.entries_applied;
  parts_->observer->OnApplied(
      {.node = parts_->options.replication.self,
       .incarnation = parts_->outbox->incarnation(),
       .position = entry.position(),
       .kind = entry.kind,
       .payload = entry.payload,
       .payload_hash = Hash64(entry.payload, std::uint64_t(entry.kind)),
       .state_digest = parts_->applier->state_digest(),
       .result = &result});
  if (const shard::Change* change = parts_->applier->ownership_change()) {
    parts_->observer->OnOwnershipChanged(
        {.node = parts_->options.replication.self,
         .group = parts_->options.group,
         .position = entry.position(),
         .change = change,
         .owned = &parts_->applier->owned_ranges(),
         .range_contents = parts_->applier->range_contents()});
  }
  responder_.OnExecuted(entry.position(), result, &executed_replies_);
  for (replication::Reply& reply : executed_replies_) SendOrHold(reply);
  executed_replies_.clear();
  parts_->maintenance->MaybeSchedule();
}

void Driver::OnPurging(LogPosition position,
                       const std::vector<Tombstone>& tombstones) {
  parts_->observer->OnPurging({.node = parts_->options.replication.self,
                               .position = position,
                               .tombstones = &tombstones});
}

void Driver::OnAppliedUpTo(LogPosition applied) {
  parts_->reader->OnApplied(applied.index);
  parts_->expirer->MaybeSchedule();
  parts_->purger->MaybeSchedule();
  parts_->upgrader->MaybeSchedule();
  parts_->index_builder->MaybeSchedule();
  ScheduleLockQueue();
  StepWith(replication::Applied{.upto = applied});
}

void Driver::OnLogRestarting() {
  promises_.OnTruncated(LogIndex{0}, &unfulfillable_outputs_);
  DropUnfulfillable(unfulfillable_outputs_);
}

void Driver::OnSnapshotInstalling(LogPosition at) {
  parts_->observer->OnSnapshotInstalling(
      {.node = parts_->options.replication.self,
       .incarnation = parts_->outbox->incarnation(),
       .position = at});
}

void Driver::OnSnapshotInstalled(LogPosition at, bool ok) {
  if (ok) {
    // The snapshot is durable and replaces the old log, so delete that log.
    log_store::LogStore& log = *parts_->log;
    if (log.last().index > log.base().index) {
      promises_.OnTruncated(log.base().index, &unfulfillable_outputs_);
      DropUnfulfillable(unfulfillable_outputs_);
      log.SubmitTruncateSuffix(log.base().index);
    }
    log.SubmitDropPrefix(at);
    responder_.FailWaitersAfter(LogIndex{});
    parts_->observer->OnSnapshotInstalled(
        {.node = parts_->options.replication.self,
         .incarnation = parts_->outbox->incarnation(),
         .position = at,
         .state_digest = parts_->applier->state_digest()});
    parts_->reader->OnApplied(at.index);
  }
  Step(replication::SnapshotInstalled{.position = at, .ok = ok});
}

void Driver::OnSnapshotCorrupt(const absl::Status& why) {
  parts_->observer->OnSnapshotCorrupt(parts_->options.replication.self, why);
}

void Driver::OnScrubbed() {
  parts_->observer->OnScrubbed(parts_->options.replication.self);
}

// ---- reads ----

void Driver::StartRead(const replication::Read& read) {
  OpenRequest* open = responder_.Find(read.ticket);
  if (open == nullptr) return;
  open->delivered_read_level = read.delivered_level;
  open->needs_confirmation = read.needs_confirmation;
  parts_->reader->Submit({.ticket = read.ticket,
                          .min_applied_index = read.read_index,
                          .kind = open->kind,
                          .key = open->key,
                          .encoded_request = open->encoded_read,
                          .epoch = open->epoch,
                          .refuses_locked_keys = read.delivered_level.kind !=
                                                 wire::ReadLevelKind::kLocal,
                          .linearizable = read.delivered_level.kind >=
                                          wire::ReadLevelKind::kLease});
  // A read may wait for a log index that was lost in a failover. Only new
  // writes make the log reach this index again. So waiting reads may use only
  // half of the allowed open requests, and the rest stays free for writes.
  const std::size_t most = parts_->options.limits.open_requests / 2;
  if (const auto ticket = parts_->reader->DropExcessWaiter(most)) {
    responder_.Respond(*ticket, Outcome::kUnavailable);
  }
}

bool Driver::DropIfExpired(replication::Ticket ticket) {
  const OpenRequest* open = responder_.Find(ticket);
  if (open == nullptr || !admission_.Expired(open->admitted)) return false;
  WR_MARK(kRequestExpired);
  ++parts_->counters.requests_expired;
  responder_.Respond(ticket, Outcome::kOverloaded);
  return true;
}

void Driver::OnRead(replication::Ticket ticket,
                    absl::StatusOr<ReadResult> response) {
  // kFailedPrecondition: the engine has stopped, because a write failed.
  if (IsRestorable(response.status()) ||
      absl::IsFailedPrecondition(response.status())) {
    return OnStorageEngineFailed(response.status());
  }
  OpenRequest* open = responder_.Find(ticket);
  if (open == nullptr) return;
  const absl::Status& why = response.status();
  const Outcome outcome = why.ok()                       ? Outcome::kOk
                          : absl::IsInvalidArgument(why) ? Outcome::kUnsupported
                          : absl::IsOutOfRange(why)      ? Outcome::kWrongShard
                          : absl::IsAborted(why) ? Outcome::kLocked
                                                 : Outcome::kUnavailable;
  lock_waiters_.OnResponse(*open, outcome);
  if (!open->keys_to_reserve.empty()) ScheduleLockQueue();
  if (!response.ok()) return responder_.Respond(ticket, outcome);
  ClientReply reply = Responder::ReplyOf(*response, open->delivered_read_level);
  if (!open->needs_confirmation)
    return responder_.Respond(ticket, std::move(reply));
  open->deferred_reply = std::move(reply);
  StepWith(replication::ReadDone{.ticket = ticket});
}

void Driver::FinishConfirmedRead(const replication::ReadConfirmation& verdict) {
  OpenRequest* open = responder_.Find(verdict.ticket);
  if (open == nullptr) return;
  if (!verdict.ok) {
    return responder_.Respond(verdict.ticket, Outcome::kNotLeader,
                              verdict.leader_hint);
  }
  responder_.Respond(verdict.ticket, std::move(open->deferred_reply));
}

// ---- the queue for locks ----

bool Driver::HandleLockRequest(NodeId from, wire::ClientRequest& request,
                               Nanos timeout) {
  using Kind = txn::LockRequest::Kind;
  if (parts_->applier == nullptr) return false;
  const wire::Command& command = request.command;
  const bool pin =
      command.kind == wire::OpKind::kTxn && txn::IsPinProbe(command.value);
  if (!pin && command.kind != wire::OpKind::kRead) return false;
  const std::optional<txn::LockRequest> lock =
      pin ? txn::LockRequest{.age = LockQueue::AgeOfPin(command.op)}
          : txn::FindLockRequest(command.value);
  txn::MultiRead read;
  if (!pin && !(lock && txn::DecodeMultiRead(command.value, &read).ok())) {
    return false;
  }
  const replication::Status& status = parts_->replicator->status();
  LockQueue& queue = lock_waiters_.queue();
  if (status.role != Role::kLeader) {
    responder_.Refuse(from, request, Outcome::kNotLeader, 0, status.leader);
  } else if (lock->kind == Kind::kUnlock) {
    queue.Remove(lock->age);
    ReplyToLockRequest(from, request);
  } else if (!queue.HasRoom(lock->age, parts_->options.limits.open_requests)) {
    responder_.Refuse(from, request, Outcome::kOverloaded, 0, status.leader);
  } else {
    const Nanos now = parts_->env->clock->Monotonic();
    const Nanos until = now + txn::MaxLockWait(timeout);
    LockQueue::Waiter waiter{
        .from = from,
        .request = std::move(request),
        .arrived_at = now,
        .executes_when_granted = pin || lock->kind == Kind::kLockAndRead};
    pin ? queue.AddPin(std::move(waiter), until)
        : queue.Add(*lock, std::move(read.keys), std::move(waiter), until);
  }
  ScheduleLockQueue();
  return true;
}

void Driver::ScheduleLockQueue(Nanos after) {
  if (lock_waiters_.queue().empty()) return;
  env::Fibers* const fibers = parts_->env->fibers;
  if (lock_timer_.value() != 0) fibers->CancelTimer(lock_timer_);
  lock_timer_ = fibers->ArmTimer(after, this, kLockTimer);
}

void Driver::ServeLockQueue() {
  lock_timer_ = env::TimerId{};
  LockQueue& queue = lock_waiters_.queue();
  const Nanos now = parts_->env->clock->Monotonic();
  const auto is_free = [this](const std::string& key) {
    return parts_->applier->locks().MayWrite(key) &&
           parts_->applier->owned_ranges().AcceptsTransactions(key) &&
           !lock_waiters_.IsReserved(key);
  };
  for (LockQueue::Waiter& waiter : queue.TakeReadyWaiters(
           now, is_free, lock_waiters_.OldestReservationTime())) {
    if (halted_ || !waiter.granted) {
      Refuse(waiter.from, waiter.request,
             halted_ ? Outcome::kUnavailable : Outcome::kLocked);
    } else if (waiter.executes_when_granted) {
      std::string payload;
      wire::EncodeCommand(waiter.request.command, &payload);
      Submit(waiter.from, std::move(waiter.request), payload);
    } else {
      ReplyToLockRequest(waiter.from, waiter.request);
    }
  }
  if (lock_timer_.value() == 0 && !queue.empty()) {
    ScheduleLockQueue(queue.next_deadline() - now);
  }
}

void Driver::ReplyToLockRequest(NodeId from,
                                const wire::ClientRequest& request) {
  ClientReply reply;
  reply.found = true;
  txn::EncodeMultiReadResult({}, &reply.value);
  responder_.Respond(responder_.Open(from, request), std::move(reply));
}

// ---- leaderless store ----

void Driver::OnMerged(replication::StoreOpId op,
                      const replication::Version& winner) {
  promises_.OnMerged(op);
  SendFulfilledOutputs();
  StepWith(replication::MergeDone{.op = op, .winner = winner});
  parts_->maintenance->MaybeSchedule();
}

void Driver::OnStoreChanged(Slice stored_key,
                            const replication::VersionedValue* held) {
  const bool hint = IsHintKey(stored_key);
  parts_->observer->OnStoreChanged(
      {.node = parts_->options.replication.self,
       .space = hint ? replication::StoreSpace::kHint
                     : replication::StoreSpace::kData,
       .owner = hint ? OwnerOfHint(stored_key) : kNoNode,
       .key = hint ? KeyOfHint(stored_key) : stored_key.substr(1),
       .value = held});
}

void Driver::OnStoreRead(Slice key, const replication::VersionedValue* held) {
  parts_->observer->OnStoreRead(
      {.node = parts_->options.replication.self, .key = key, .value = held});
}

void Driver::OnMergeFailed(replication::StoreOpId op) {
  promises_.OnMergeFailed(op, &unfulfillable_outputs_);
  DropUnfulfillable(unfulfillable_outputs_);
  Step(replication::MergeDone{.op = op, .winner = {}, .ok = false});
}

// ---- the rest ----

void Driver::SetTimer(const replication::TimerCommand& command) {
  WR_CHECK(command.id < timers_.size());
  env::TimerId& timer = timers_[command.id];
  if (timer.value() != 0) parts_->env->fibers->CancelTimer(timer);
  timer = command.armed
              ? parts_->env->fibers->ArmTimer(command.delay, this, command.id)
              : env::TimerId{};
}

void Driver::Fetch(const replication::Fetch& fetch) {
  log_store::LogStore* log = parts_->log.get();
  // The log may have been truncated since the model asked; send only what is
  // left. This can also happen before the fiber starts.
  const auto last = [log, fetch] {
    return std::min(fetch.to, log->last().index);
  };
  const auto gone = [log, fetch, last] {
    return fetch.from <= log->base().index || fetch.from > last();
  };
  auto read = [this, log, fetch, last, gone] {
    replication::EntriesFetched fetched{.peer = fetch.peer, .entries = {}};
    if (gone() ||
        !log->ReadEntries(fetch.from, last(), fetch.max_bytes, &fetched.entries)
             .ok()) {
      fetched.entries.clear();
    }
    Step(std::move(fetched));
  };
  if (gone() || log->IsCached(fetch.from, last())) return read();
  parts_->env->fibers->Spawn("log fetch", std::move(read));
}

void Driver::DropPrefix(LogPosition upto) {
  // Only entries that a durable checkpoint covers may be deleted.
  WR_CHECK(upto.index <=
           parts_->applier->IndexAt(parts_->engine->durable_sequence()));
  parts_->log->SubmitDropPrefix(upto);
}

void Driver::ReportRoleChange() {
  const replication::Status& status = parts_->replicator->status();
  if (last_role_.role == status.role && last_role_.term == status.term &&
      last_role_.leader == status.leader) {
    return;
  }
  last_role_ = {.node = parts_->options.replication.self,
                .incarnation = parts_->outbox->incarnation(),
                .role = status.role,
                .term = status.term,
                .leader = status.leader,
                .meta = last_meta_};
  parts_->observer->OnRoleChanged(last_role_);
  if (parts_->env->trace->enabled(Component::kReplication)) {
    parts_->env->trace->Log(Component::kReplication, "node.role",
                            absl::StrCat(replication::RoleName(status.role),
                                         " term=", status.term.value(),
                                         " leader=", NodeName(status.leader)));
  }
  if (parts_->expirer == nullptr) return;
  parts_->expirer->MaybeSchedule();
  parts_->purger->MaybeSchedule();
  parts_->upgrader->MaybeSchedule();
  parts_->index_builder->MaybeSchedule();
}

void Driver::StopParts() {
  ++change_count_;
  // Tell the model, so that its status is correct. Its outputs are dropped.
  if (started_) {
    parts_->replicator->Step({.now = Now(), .body = replication::LogFailed{}},
                             *collecting_);
  }
  halted_ = true;
  collecting_->Clear();
  promises_.DropAll();
  responder_.FailAll();
  parts_->maintenance->Stop();
  if (parts_->expirer != nullptr) parts_->expirer->Stop();
  if (parts_->purger != nullptr) parts_->purger->Stop();
  if (parts_->index_builder != nullptr) parts_->index_builder->Stop();
  parts_->config_link->Stop();
  if (parts_->config_member != nullptr) parts_->config_member->Stop();
  if (parts_->detector != nullptr) parts_->detector->Stop();
  if (parts_->applier != nullptr) parts_->applier->Stop();
  if (parts_->reader != nullptr) parts_->reader->Stop();
  if (parts_->snapshot_sender != nullptr) parts_->snapshot_sender->Stop();
  if (parts_->snapshot_receiver != nullptr) parts_->snapshot_receiver->Stop();
  if (parts_->merge_applier != nullptr) parts_->merge_applier->Stop();
}

void Driver::Halt(const absl::Status& why) {
  if (halted_) return;
  halted_by_full_disk_ = absl::IsResourceExhausted(why);
  StopParts();
  ReportHalt(why);
}

bool Driver::IsRestorable(const absl::Status& failure) const {
  return absl::IsDataLoss(failure) &&
         parts_->replicator->capabilities().restores_state &&
         !parts_->options.executes_whole_log;
}

absl::Status Driver::SetStateAside(bool was_complete) {
  env::FileSystem* const files = parts_->env->files;
  const ReplicaOptions& options = parts_->options;
  // Record the loss on disk. With a log this is not needed: recovery finds an
  // empty state and a log whose first entries are gone.
  if (!parts_->has_log()) WR_RETURN_IF_ERROR(parts_->log->RecordStateLost());
  if (was_complete || WR_MUTANT(kReplicaDropsRejectedData)) {
    WR_ASSIGN_OR_RETURN(const auto earlier, ListQuarantined(files, options));
    WR_RETURN_IF_ERROR(RemoveQuarantined(files, options, earlier));
  }
  return Quarantine(files, options,
                    parts_->reinstated ? QuarantineReason::kCorruptAgain
                                       : QuarantineReason::kCorrupt)
      .status();
}

void Driver::OnStorageEngineFailed(const absl::Status& why) {
  if (halted_ || !IsRestorable(why)) return Halt(why);
  // If the replica started without its data, its earlier copies are either
  // still needed, or are removed by RemoveQuarantineIfRestored.
  const bool was_complete = started_ && !started_without_data_;
  StopParts();
  parts_->env->fibers->Spawn("damaged copy", [this, why, was_complete] {
    parts_->observer->OnStateLost(parts_->options.replication.self, why);
    const absl::Status aside = SetStateAside(was_complete);
    if (!aside.ok()) return ReportHalt(why);
    WR_MARK(kDamagedStateSetAside);
    ReportHalt(
        absl::DataLossError(absl::StrCat(why.message(),
                                         "; after a restart, the node recovers "
                                         "its data from the other replicas")));
  });
}

// Moves both the state and the log aside, so that recovery finds neither: both
// contain entries that the group has lost. They are not deleted, because they
// may hold the only copy of an acknowledged write.
void Driver::OnDiverged() {
  const absl::Status why = absl::DataLossError(
      "this node has applied entries that the other nodes do not have");
  if (!IsRestorable(why)) return Halt(why);
  StopParts();
  parts_->env->fibers->Spawn("damaged copy", [this, why] {
    // kAborted instead of kDataLoss tells the observer that the log is lost
    // too.
    parts_->observer->OnStateLost(parts_->options.replication.self,
                                  absl::AbortedError(why.message()));
    const ReplicaOptions& options = parts_->options;
    const absl::StatusOr<std::string> suffix =
        Quarantine(parts_->env->files, options, QuarantineReason::kDiverged);
    if (!suffix.ok()) return ReportHalt(why, /*diverged=*/true);
    ReportHalt(
        absl::DataLossError(absl::StrCat(
            why.message(),
            "; after a restart, it recovers its data from them. The old data "
            "is kept in ",
            options.log.directory, *suffix, " and ", options.engine.directory,
            *suffix)),
        /*diverged=*/true);
  });
}

void Driver::RemoveQuarantineIfRestored() {
  if (parts_->replicator->status().lost_data) return;
  parts_->state_lost = false;
  parts_->env->fibers->Spawn("damaged copy", [this] {
    env::FileSystem* const files = parts_->env->files;
    const auto copies = ListQuarantined(files, parts_->options);
    if (halted_) return;  // the list may include the data that it had got back
    const absl::Status removed =
        copies.ok() ? RemoveQuarantined(files, parts_->options, *copies)
                    : copies.status();
    if (removed.ok()) return;
    parts_->env->trace->Log(Component::kNode, "node.damaged_copy_left",
                            removed.message());
  });
}

void Driver::ReportHalt(const absl::Status& why, bool diverged) {
  WR_MARK(kNodeHalted);
  parts_->env->trace->Log(Component::kNode, "node.halt", why.ToString());
  ReportRoleChange();
  parts_->observer->OnHalted({.node = parts_->options.replication.self,
                              .incarnation = parts_->outbox->incarnation(),
                              .why = why,
                              .diverged = diverged});
}

}  // namespace wringer::replica

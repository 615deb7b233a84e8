#include "engine/client/client.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/txn/lock_request.h"
#include "engine/txn/step.h"

namespace wringer::client {

using env::Component;
using wire::ClientReply;
using wire::OpKind;
using wire::Outcome;
using NodeCondition = RetryBudget::NodeCondition;

namespace {

// Cookie of queue_timer_. All other timer cookies are sequence numbers of
// requests, which begin at 1.
constexpr std::uint64_t kQueueTimer = 0;
// Limit of the first pause before a retry on a locked key. It doubles with each
// retry, up to backoff_max. Transactions hold their locks for about two round
// trips.
constexpr Nanos kFirstLockRetryPause = 1 * kMillisecond;
// Each retry is a log entry. So for each such number of requests that wait for
// locks, the pause may grow by another backoff_max.
constexpr Nanos kWaitersPerBackoffStep = 4;
// A request for locks normally waits at the leader. If it was refused at once,
// the next attempt follows after this time.
constexpr Nanos kMinLockRequestInterval = 10 * kMillisecond;
// A step of a transaction is repeated after this many usual latencies, and
// after twice as long each further time.
constexpr Nanos kRepeatAfterLatencies = 4;
constexpr Nanos kMinRepeatDelay = 20 * kMillisecond;
// A write that cannot be sent again is given up after this many timeouts. By
// then a live coordinator has answered, if only with an error.
constexpr Nanos kLastAttemptTimeoutFactor = 3;
// After a broken connection, a pause is at most this fraction of the time that
// has passed, so the client notices a new leader at most that much later.
constexpr Nanos kFailoverPauseDivisor = 8;
constexpr Nanos kMinFailoverPause = 10 * kMillisecond;
// Under load, some key of a range may always be locked. So a query waits for
// locks only this many times. Then it starts again with a pin (query_runner.h).
constexpr std::uint32_t kQueryLockRetries = 4;

// Returns an id that is unique across clients, restarts and sessions. It is
// random because a counter on disk could repeat after a restore from a backup,
// and a new session would then get the responses of an old one. The id has only
// 55 bits, which saves two bytes in its varint encoding.
ClientId MakeClientId(const env::Env& env, const ClientOptions& options,
                      std::uint32_t generation) {
  const std::uint64_t life = options.incarnation.value();
  const std::uint64_t key =
      RandomKey(env.entropy, PurposeId("client.session"), env.self.value(),
                life << 32 | std::uint64_t{options.lane} << 28 | generation);
  return ClientId{key >> 9 | 1};
}

// False for requests that use or release locks, or move shards. Other requests
// wait for them, so refusing them would make an overload worse.
bool MayBeShed(const Operation& operation) {
  if (operation.may_wait_for_locks) return true;
  if (operation.urgent) return false;
  if (operation.kind != OpKind::kTxn) return operation.kind != OpKind::kShard;
  return txn::IsIndexStep(operation.value) ||
         operation.value.starts_with(char(txn::Step::Kind::kPrepare));
}

// A large write is slower, so it gets several timeouts.
Nanos TimeoutFactorFor(const Operation& operation) {
  return Nanos(1 + operation.value.size() / (256 << 10));
}

RetryBudget::BucketKey ServiceAt(NodeId node, const Operation& operation) {
  return {.node = node, .for_reads = wire::IsRead(operation.kind)};
}

}  // namespace

const char* OpOutcomeName(OpOutcome op_outcome) {
  switch (op_outcome) {
    case OpOutcome::kOk:
      return "ok";
    case OpOutcome::kFailed:
      return "failed";
    case OpOutcome::kUnknown:
      return "unknown";
  }
  return "?";
}

Client::Client(const ClientOptions& options, env::Env* env,
               CompletionSink* sink)
    : options_(options),
      env_(env),
      sink_(sink),
      backoff_random_(env->Stream(PurposeId("client.backoff"))),
      router_(options_, env->self, env->Stream(PurposeId("client.route"))),
      token_(options.shared_tokens == nullptr
                 ? own_token_
                 : (*options.shared_tokens)[options.group]) {
  WR_CHECK(Validate(options).ok());
}

void Client::Start() {
  env_->bus->SetReceiver(this);
  if (options_.uses_sessions) {
    session_deferred_ = options_.session_on_demand && queued_.empty();
    if (session_deferred_) return;
    OpenSession(/*pause=*/0);
    return LaunchSessionlessReads();
  }
  client_id_ = MakeClientId(*env_, options_, ++session_generation_);
  registered_ = true;
  LaunchQueued();
}

void Client::LaunchSessionlessReads() {
  std::deque<QueuedOperation> early;
  early.swap(queued_);
  for (QueuedOperation& queued : early) {
    if (MayLaunch(queued.operation)) {
      Launch(std::move(queued), /*pause=*/0);
    } else {
      queued_.push_back(std::move(queued));
    }
  }
}

void Client::SetNodes(std::vector<NodeId> nodes) {
  options_.nodes = std::move(nodes);
  router_.OnNodesChanged();
}

// ---- sessions ----

void Client::OpenSession(Nanos pause) {
  registered_ = false;
  client_id_ = MakeClientId(*env_, options_, ++session_generation_);
  QueuedOperation registration;
  registration.operation.kind = OpKind::kRegisterSession;
  registration.operation.write_level = options_.session_open_level;
  registration.submitted_at = env_->clock->Monotonic();
  Launch(std::move(registration), pause);
}

// If opening a session failed, try again with a new id: the cluster may have
// evicted the old session, or may still open it later.
void Client::OnSessionOpened(bool ok) {
  if (!ok) return OpenSession(Backoff(session_generation_));
  registered_ = true;
  LaunchQueued();
}

void Client::OnSessionUnknown(Requests::iterator it) {
  const PendingRequest& request = it->second;
  const bool ours = request.client == client_id_ && registered_;
  if (ours) registered_ = false;  // launch nothing more in this session
  // A new session cannot detect a duplicate of an attempt in the old one.
  const bool again = request.operation.kind != OpKind::kRegisterSession &&
                     (request.open_attempts.empty() ||
                      WR_PLANTED(kClientResendsInNewSession)) &&
                     HasAttemptsLeft(request);
  again ? Requeue(it) : GiveUp(it);
  if (ours) OpenSession(/*pause=*/0);
}

void Client::Requeue(Requests::iterator it) {
  PendingRequest& request = it->second;
  env_->fibers->CancelTimer(request.timer);
  const auto later = std::find_if(
      queued_.begin(), queued_.end(), [&](const QueuedOperation& queued) {
        return queued.submitted_at > request.submitted_at;
      });
  queued_.insert(later, {.operation = std::move(request.operation),
                         .submitted_at = request.submitted_at,
                         .attempts = request.attempts,
                         .lock_refusals = request.lock_refusals});
  pending_.erase(it);
  // The timer may be set for a later deadline.
  if (queue_timer_.value() != 0) env_->fibers->CancelTimer(queue_timer_);
  queue_timer_ = env::TimerId{};
  LaunchQueued();
  ArmQueueTimer();
}

// ---- launching ----

void Client::Submit(Operation operation) {
  WR_CHECK(operation.kind != OpKind::kRegisterSession);
  if (std::exchange(session_deferred_, false)) OpenSession(/*pause=*/0);
  const Nanos called = operation.submitted_at != 0 ? operation.submitted_at
                                                   : env_->clock->Monotonic();
  QueuedOperation next{.operation = std::move(operation),
                       .submitted_at = called};
  const bool first = queued_.empty() || !registered_;
  if ((first && MayLaunch(next.operation)) || MayBypassQueue(next.operation)) {
    return Launch(std::move(next), /*pause=*/0);
  }
  queued_.push_back(std::move(next));
  LaunchQueued();
  ArmQueueTimer();
}

bool Client::MayLaunch(const Operation& operation) const {
  const bool ready =
      registered_ ||
      (options_.reads_before_session && session_generation_ > 0 &&
       wire::IsRead(operation.kind) && router_.AnyNodeMayServe(operation));
  return ready && pending_.size() < options_.max_outstanding;
}

// Requests that wait for a lock must not keep out the requests of its holder.
// Otherwise the lock would stay until a leader ends the transaction, and even
// more requests would wait.
bool Client::MayBypassQueue(const Operation& operation) const {
  if (!registered_) return false;
  const bool may_hold_locks = operation.urgent ||
                              operation.kind == OpKind::kTxn ||
                              operation.kind == OpKind::kQuery;
  const std::size_t waiting = may_hold_locks ? CountLockWaiters() : 0;
  return waiting > 0 &&
         pending_.size() - waiting <= options_.max_outstanding / 2;
}

std::size_t Client::CountLockWaiters() const {
  return static_cast<std::size_t>(
      absl::c_count_if(pending_, [](const auto& one) {
        return one.second.lock_refusals > 0 ||
               one.second.operation.may_wait_for_locks;
      }));
}

void Client::LaunchQueued() {
  while (!queued_.empty() && MayLaunch(queued_.front().operation)) {
    QueuedOperation queued = std::move(queued_.front());
    queued_.pop_front();
    Launch(std::move(queued), /*pause=*/0);
  }
}

// If a full queue sent only operations that are about to expire, none of them
// would succeed.
Nanos Client::QueueTimeout() const {
  const bool full = pending_.size() >= options_.max_outstanding;
  return options_.overload_protection && full ? options_.deadline / 2
                                              : options_.deadline;
}

void Client::ExpireQueued() {
  const Nanos now = env_->clock->Monotonic();
  while (!queued_.empty() &&
         queued_.front().submitted_at + QueueTimeout() <= now) {
    QueuedOperation queued = std::move(queued_.front());
    queued_.pop_front();
    const Outcome reason =
        queued.attempts == 0 ? Outcome::kUnavailable : Outcome::kSessionUnknown;
    FailQueued(std::move(queued), reason);
  }
  ArmQueueTimer();
}

void Client::FailQueued(QueuedOperation queued, Outcome reason) {
  Completion completion;
  completion.op = queued.operation.op;
  completion.op_outcome = OpOutcome::kFailed;  // it has no open attempt
  completion.reason = reason;
  completion.attempts = queued.attempts;
  completion.submitted_at = queued.submitted_at;
  completion.completed_at = env_->clock->Monotonic();
  completion.group = options_.group;
  completion.operation = std::move(queued.operation);
  sink_->OnCompleted(completion);
}

// The sink may submit operations, so each search begins again.
void Client::CancelMoved(absl::FunctionRef<bool(const Operation&)> moved) {
  while (true) {
    const auto it = absl::c_find_if(queued_, [&](const QueuedOperation& one) {
      return moved(one.operation);
    });
    if (it == queued_.end()) break;
    QueuedOperation queued = std::move(*it);
    queued_.erase(it);
    FailQueued(std::move(queued), Outcome::kWrongShard);
  }
  while (true) {
    const auto it = absl::c_find_if(pending_, [&](const auto& one) {
      const Operation& operation = one.second.operation;
      return operation.kind != OpKind::kRegisterSession && moved(operation);
    });
    if (it == pending_.end()) break;
    it->second.last_refusal = Outcome::kWrongShard;
    GiveUp(it);
  }
}

void Client::ArmQueueTimer() {
  if (queued_.empty() || queue_timer_.value() != 0) return;
  const Nanos left =
      queued_.front().submitted_at + QueueTimeout() - env_->clock->Monotonic();
  queue_timer_ =
      env_->fibers->ArmTimer(std::max<Nanos>(0, left), this, kQueueTimer);
}

void Client::Launch(QueuedOperation&& queued, Nanos pause) {
  const RequestSeq seq = next_seq_;
  ++next_seq_;
  PendingRequest& request = pending_.try_emplace(pending_.end(), seq)->second;
  request.operation = std::move(queued.operation);
  request.client = client_id_;
  request.submitted_at = queued.submitted_at;
  request.attempts = queued.attempts;
  request.lock_refusals = queued.lock_refusals;
  request.target =
      request.operation.node != kNoNode
          ? request.operation.node
          : router_.FirstTarget(request.operation, env_->clock->Monotonic());
  request.search.ring_position = request.target;
  SendDueProbes(request.operation);
  if (pause == 0) return StartAttempt(seq, request);
  request.in_backoff = true;
  RearmTimer(seq, request, pause);
}

void Client::StartAttempt(RequestSeq seq, PendingRequest& request) {
  const Nanos now = env_->clock->Monotonic();
  const auto service = ServiceAt(request.target, request.operation);
  const NodeCondition trouble = budget_.ConditionOf(service, now);
  const bool exempt =
      trouble == NodeCondition::kOverloaded && !MayBeShed(request.operation);
  if (exempt || budget_.TrySpend(service, now)) {
    return SendAttempt(seq, request);
  }
  WR_MARK(kClientThrottled);
  ++request.withheld_attempts;
  request.withhold_reason = trouble;
  request.in_backoff = true;
  if (trouble == NodeCondition::kSilent) {
    return RearmTimer(seq, request, AttemptTimeout(request));
  }
  request.last_refusal = Outcome::kOverloaded;
  RearmTimer(seq, request, RetryPause(request));
}

void Client::OnWithheldAttemptEnd(Requests::iterator it) {
  PendingRequest& request = it->second;
  if (!HasAttemptsLeft(request)) return GiveUp(it);
  const Nanos now = env_->clock->Monotonic();
  const auto service = ServiceAt(request.target, request.operation);
  if (budget_.ConditionOf(service, now) == NodeCondition::kSilent) {
    request.target = router_.NextTarget(request.operation, request.target,
                                        kNoNode, now, &request.search);
  } else if (request.operation.node == kNoNode) {
    request.target = router_.FirstTarget(request.operation, now);
  }
  it = AssignNewSeq(it);
  StartAttempt(it->first, it->second);
}

void Client::SendAttempt(RequestSeq seq, PendingRequest& request) {
  request.sent_at = env_->clock->Monotonic();
  if (request.sent_at < request.failover_until) ++request.failover_attempts;
  Transmit(seq, request, AttemptTimeout(request));
}

// A leader that still has the first attempt only adds this one to it.
void Client::RepeatAttempt(RequestSeq seq, PendingRequest& request) {
  const Nanos waited = env_->clock->Monotonic() - request.sent_at;
  ++request.repeats;
  Transmit(seq, request,
           std::min(options_.attempt_timeout - waited, TimeLeft(request)));
}

void Client::Transmit(RequestSeq seq, PendingRequest& request, Nanos wait) {
  const Operation& operation = request.operation;
  ++request.attempts;
  request.in_backoff = false;
  request.withhold_reason = NodeCondition::kNone;
  request.open_attempts.push_back(request.attempts);
  request_.command.client = request.client;
  request_.command.seq = seq;
  request_.command.op = operation.op;
  request_.command.kind = operation.kind;
  request_.command.key = operation.key;
  request_.command.value = operation.value;
  request_.command.expected_tag = operation.expected_tag;
  request_.command.acknowledged_seq = AcknowledgedSeq();
  request_.command.epoch = operation.epoch;
  request_.command.time = operation.time;
  request_.write_level = operation.write_level;
  request_.read_level = operation.read_level;
  // A shard may have left this group and come back. A replica that missed both
  // moves would satisfy the token, but lacks the writes in between. So after a
  // move, read at level `strong` until one such read has succeeded.
  if (operation.read_level.kind == wire::ReadLevelKind::kSession &&
      operation.owned_since.value() > 1 &&
      !seen_move_epochs_.contains(operation.owned_since)) {
    request_.read_level = {.kind = wire::ReadLevelKind::kStrong};
  }
  request_.token = token_;
  if (WR_MUTANT(kClientForgetsToken)) request_.token.index = {};
  request_.attempt = request.attempts;
  request_.boot_id = request.target_boot =
      BootOf(request.target, operation.kind);
  // If the request will not be sent again, the client waits to the end.
  const bool last = !MaySendAgain(request) && HasAttemptsLeft(request);
  const Nanos timeout = std::max<Nanos>(1, last ? TimeLeft(request) : wait);
  const bool timed = operation.may_wait_for_locks ||
                     (options_.overload_protection && MayBeShed(operation));
  SendRequest(request.target, timed ? timeout : 0);
  const Nanos overdue =
      (operation.may_wait_for_locks ? txn::MaxLockWait(timeout) : 0) +
      ExponentialBackoff(
          std::max(kMinRepeatDelay, kRepeatAfterLatencies * write_latency_),
          request.repeats, wait);
  const bool repeats = (operation.kind == OpKind::kTxn || operation.urgent) &&
                       write_latency_ > 0 && options_.uses_sessions &&
                       2 * overdue <= wait;
  RearmTimer(seq, request, repeats ? overdue : wait);
  request.repeat_due = repeats;
}

void Client::SendRequest(NodeId node, Nanos timeout) {
  body_.clear();
  wire::EncodeRequest(request_, &body_);
  std::string frame = env_->bus->AcquireBuffer();
  wire::EncodeFrame({.kind = wire::FrameKind::kClientRequest,
                     .cluster = options_.cluster,
                     .incarnation = options_.incarnation,
                     .group = options_.group,
                     .timeout = timeout},
                    body_, &frame);
  env_->bus->Send(node, std::move(frame));
}

// Each probe has an attempt number of its own, or a node would take it for a
// duplicate. The number is odd if it seeks the leader.
void Client::SendDueProbes(const Operation& operation) {
  for (const Router::Probe& probe :
       router_.TakeDueProbes(operation, env_->clock->Monotonic())) {
    request_ = {};
    request_.command.client = client_id_;
    request_.command.kind = OpKind::kGet;
    request_.command.key = operation.key.empty() ? "probe" : operation.key;
    request_.command.epoch = operation.epoch;
    request_.read_level = probe.level;
    request_.token = token_;
    request_.attempt = 2 * ++probes_sent_ + (probe.seeks_leader ? 1 : 0);
    SendRequest(probe.node,
                options_.overload_protection ? options_.attempt_timeout : 0);
  }
}

// Wait longer for a large write, because it is slower and each retry would
// add it to the log again. But leave time to ask other nodes.
Nanos Client::AttemptTimeout(const PendingRequest& request) const {
  const Nanos usual = options_.attempt_timeout;
  const Nanos by_size = usual * TimeoutFactorFor(request.operation);
  const Nanos wait = std::max(usual, std::min(by_size, options_.deadline / 3));
  return std::min(wait, TimeLeft(request));
}

std::uint32_t Client::BootOf(NodeId node, OpKind kind) const {
  if (options_.uses_sessions || wire::IsRead(kind)) return 0;
  const auto known = boot_by_node_.find(node);
  return known == boot_by_node_.end() ? 0 : known->second;
}

RequestSeq Client::AcknowledgedSeq() const {
  return pending_.empty() ? next_seq_.prev() : pending_.begin()->first.prev();
}

// ---- timeouts ----

Nanos Client::TimeLeft(const PendingRequest& request) const {
  Nanos end = request.submitted_at + options_.deadline;
  if (!MaySendAgain(request)) {
    end = std::min(end,
                   request.sent_at + kLastAttemptTimeoutFactor *
                                         TimeoutFactorFor(request.operation) *
                                         options_.attempt_timeout);
  }
  return std::max<Nanos>(0, end - env_->clock->Monotonic());
}

void Client::RearmTimer(RequestSeq seq, PendingRequest& request, Nanos after) {
  if (request.timer.value() != 0) env_->fibers->CancelTimer(request.timer);
  request.timer = env_->fibers->ArmTimer(after, this, seq.value());
  request.repeat_due = false;
}

Nanos Client::Backoff(std::uint32_t attempts) {
  Nanos bound = options_.backoff_min;
  for (std::uint32_t i = 1; i < attempts && bound < options_.backoff_max; ++i) {
    bound *= 2;
  }
  bound = std::min(bound, options_.backoff_max);
  return backoff_random_.Between(bound / 4, bound);
}

// The queue of an overloaded node needs time to drain, even if the options ask
// for no backoff.
Nanos Client::RetryPause(const PendingRequest& request) {
  Nanos pause = 0;
  if (IsFailingOver(request)) {
    const Nanos passed = env_->clock->Monotonic() - request.failover_until +
                         options_.attempt_timeout;
    const Nanos bound =
        std::max(kMinFailoverPause, passed / kFailoverPauseDivisor);
    pause = backoff_random_.Between(bound / 2, bound);
  } else {
    pause = Backoff(request.attempts + request.withheld_attempts -
                    request.failover_attempts);
  }
  if (request.last_refusal == Outcome::kOverloaded) {
    const Nanos bound = options_.attempt_timeout / 4;
    pause = std::max(pause, backoff_random_.Between(bound / 2, bound));
  }
  return std::min(pause, TimeLeft(request));
}

void Client::OnTimer(std::uint64_t cookie) {
  if (cookie == kQueueTimer) {
    queue_timer_ = env::TimerId{};
    return ExpireQueued();
  }
  const auto it = pending_.find(RequestSeq{cookie});
  if (it == pending_.end()) return;
  PendingRequest& request = it->second;
  request.timer = env::TimerId{};
  const Nanos now = env_->clock->Monotonic();
  if (!request.in_backoff &&
      now - request.sent_at >= options_.attempt_timeout) {
    router_.OnNoResponse(request.operation, request.target);
    SendDueProbes(request.operation);
  }
  if (TimeLeft(request) == 0) return GiveUp(it);
  // After a pause of the client, the timeout may have passed as well.
  if (request.repeat_due && now - request.sent_at < options_.attempt_timeout) {
    return RepeatAttempt(it->first, request);
  }
  if (request.withhold_reason != NodeCondition::kNone)
    return OnWithheldAttemptEnd(it);
  if (request.in_backoff) {
    const bool overtaken = request.lock_refusals > 0 ||
                           request.last_refusal == Outcome::kOverloaded;
    if (!overtaken && request.operation.node == kNoNode) {
      request.target = router_.ReviseTarget(request.operation, request.target,
                                            now, &request.search);
    }
    const auto next = overtaken ? AssignNewSeq(it) : it;
    return StartAttempt(next->first, next->second);
  }
  // The attempt stays open: it may still be executed.
  if (options_.overload_protection)
    budget_.OnTimeout(ServiceAt(request.target, request.operation), now);
  boot_by_node_.erase(request.target);  // the node may be restarting
  const NodeId next = router_.NextTarget(request.operation, request.target,
                                         kNoNode, now, &request.search);
  Retry(it, next, /*prompt=*/true);
}

// ---- broken connections ----

void Client::OnDisconnected(NodeId node) {
  const bool expected = router_.IsSilent(node);
  router_.OnDisconnected(node);
  // The sink may submit operations, which changes pending_.
  std::vector<RequestSeq> broken;
  for (const auto& [seq, request] : pending_) {
    if (request.target == node && !request.in_backoff) broken.push_back(seq);
  }
  for (const RequestSeq seq : broken) {
    const auto it = pending_.find(seq);
    if (it != pending_.end()) OnConnectionBroken(it, expected);
  }
}

void Client::OnConnectionBroken(Requests::iterator it, bool expected) {
  PendingRequest& request = it->second;
  // Such an operation ends with its timeout. Otherwise the caller's operations
  // would fail in a tight loop while the node is down, each with an unknown
  // outcome.
  const bool last = !HasAttemptsLeft(request) || !MaySendAgain(request);
  if (last && expected) return;
  const Nanos now = env_->clock->Monotonic();
  const NodeId node = request.target;
  router_.OnNoResponse(request.operation, node);
  SendDueProbes(request.operation);
  boot_by_node_.erase(node);
  const NodeId next = router_.NextTarget(request.operation, node, kNoNode, now,
                                         &request.search);
  if (last) return GiveUp(it);
  if (!IsFailingOver(request)) {
    request.failover_until = request.sent_at + options_.attempt_timeout;
  }
  Retry(it, next, /*prompt=*/!expected);
}

bool Client::IsFailingOver(const PendingRequest& request) const {
  return request.failover_until != 0 &&
         env_->clock->Monotonic() < request.failover_until;
}

// ---- answers ----

void Client::OnMessage(NodeId from, Slice bytes) {
  wire::FrameHeader header;
  Slice body;
  if (!wire::DecodeFrame(bytes, &header, &body).ok()) return;
  if (header.cluster != options_.cluster) return;
  if (header.group != options_.group) return;
  if (header.kind != wire::FrameKind::kClientReply) return;
  ClientReply reply;
  if (!wire::DecodeReply(body, &reply).ok()) return;
  OnReply(from, std::move(reply));
}

void Client::OnReply(NodeId from, ClientReply reply) {
  router_.OnMessageFrom(from);
  budget_.OnMessageFrom(from);
  if (reply.outcome == Outcome::kWrongBootId)
    boot_by_node_[from] = reply.boot_id;
  if (reply.seq == RequestSeq{})
    return router_.OnProbeReply(from, reply.attempt % 2 == 1, reply);
  const auto it = pending_.find(reply.seq);
  if (it == pending_.end() || it->second.client != reply.client) return;
  PendingRequest& request = it->second;
  budget_.OnOutcome(ServiceAt(from, request.operation), reply.outcome,
                    env_->clock->Monotonic());
  if (reply.outcome != Outcome::kOk) return OnRefused(it, from, reply);
  if (!wire::IsRead(request.operation.kind)) {
    const Nanos took = env_->clock->Monotonic() - request.sent_at;
    write_latency_ += write_latency_ == 0 ? took : (took - write_latency_) / 8;
  }
  // After a failover that lost entries, a newer token has a lower index.
  if (std::pair(token_.version, token_.index) <
      std::pair(reply.token.version, reply.token.index)) {
    token_ = reply.token;
  }
  if (request.operation.owned_since.value() > 1 &&
      reply.read_level.kind == wire::ReadLevelKind::kStrong &&
      wire::IsRead(request.operation.kind)) {
    seen_move_epochs_.insert(request.operation.owned_since);
  }
  // A node that the caller chose may not be the leader, so its response does
  // not tell which node leads.
  if (request.operation.node == kNoNode) {
    router_.OnExecutedBy(request.operation, from, reply.token.version);
  }
  Finish(it, OpOutcome::kOk, from, &reply);
}

void Client::OnRefused(Requests::iterator it, NodeId from,
                       const ClientReply& reply) {
  PendingRequest& request = it->second;
  const Outcome outcome = reply.outcome;
  // After "no space" from the leader, the client asks the followers. Keep that
  // reason, because their "not leader" would hide it. A node that only tells a
  // new client its boot number has not restarted.
  const bool first_contact =
      outcome == Outcome::kWrongBootId && request.target_boot == 0;
  if (!first_contact && (outcome != Outcome::kNotLeader ||
                         request.last_refusal != Outcome::kNoSpace)) {
    request.last_refusal = outcome;
  }
  // `never`: the refusal proves that this attempt will never be executed. For
  // kWrongBootId, that holds only if the write carried no boot number. A write
  // with an earlier number may have been executed before the node restarted.
  const bool never =
      outcome == Outcome::kWrongBootId
          ? request.target_boot == 0 && reply.attempt == request.attempts
          : outcome != Outcome::kUnknown && !options_.network_may_duplicate;
  if (never) {
    const auto answered = std::find(request.open_attempts.begin(),
                                    request.open_attempts.end(), reply.attempt);
    if (answered != request.open_attempts.end())
      request.open_attempts.erase(answered);
  }
  if (outcome == Outcome::kSessionUnknown) return OnSessionUnknown(it);
  // A full disk is final only with a single node. Otherwise another node may
  // have space, so retry.
  const bool full = outcome == Outcome::kNoSpace && options_.nodes.size() == 1;
  if (outcome == Outcome::kUnsupported || full) return GiveUp(it);
  if (outcome == Outcome::kWrongShard) {
    // The group's log already contains the entry that moves the key to another
    // group, so the group will refuse all earlier attempts too.
    request.open_attempts.clear();
    return GiveUp(it);
  }
  if (outcome == Outcome::kNotLeader && WR_MUTANT(kClientNotLeaderIsFailure)) {
    return Finish(it, OpOutcome::kFailed, from, nullptr);
  }
  // Ignore the refusal if it is not for the attempt that is in flight.
  if (request.in_backoff || reply.attempt != request.attempts) return;
  if (outcome == Outcome::kLocked) return AwaitUnlock(it);
  if (outcome == Outcome::kWrongBootId) return ResendWithNewBoot(it);
  RetryAfterRefusal(it, from, reply);
}

void Client::RetryAfterRefusal(Requests::iterator it, NodeId from,
                               const ClientReply& reply) {
  PendingRequest& request = it->second;
  const Outcome outcome = reply.outcome;
  const bool overloaded = outcome == Outcome::kOverloaded;
  // No other node can do the work of an overloaded leader.
  const bool stays = overloaded && reply.leader_hint == from &&
                     !router_.AnyNodeMayServe(request.operation);
  const NodeId hint = reply.leader_hint;
  const Nanos now = env_->clock->Monotonic();
  if (!overloaded) {
    router_.OnRefused(request.operation, from, hint);
    SendDueProbes(request.operation);
  }
  const NodeId next = stays ? from
                            : router_.NextTarget(request.operation, from, hint,
                                                 now, &request.search);
  // Without sessions, a write that may have been executed is not sent again.
  if (!MaySendAgain(request)) return GiveUp(it);
  // Without a limit on their rate, free refusals would overload the nodes.
  constexpr Nanos kFreeRefusalInterval = 20 * kMillisecond;
  const auto free_refusals =
      2 * options_.nodes.size() +
      std::size_t((now - request.submitted_at) / kFreeRefusalInterval);
  const bool is_free = request.prompt_refusals < free_refusals &&
                       (outcome == Outcome::kNotLeader ||
                        (outcome == Outcome::kUnavailable &&
                         now - request.sent_at < options_.attempt_timeout / 2));
  // Rule 10 has exempted the attempts before `failover_until` already.
  request.prompt_refusals +=
      is_free && request.sent_at >= request.failover_until;
  const bool prompt = !overloaded && next == hint &&
                      ++request.redirects <= options_.immediate_redirects;
  Retry(it, next, prompt);
}

// A session keeps only the results of its newest requests, and refuses a
// request with an older number. So a request that has waited long for a lock or
// an overloaded node gets a new number. That is safe only if all its attempts
// were certainly not executed and never will be.
Client::Requests::iterator Client::AssignNewSeq(Requests::iterator it) {
  constexpr std::uint64_t kMaxOvertaken = 128;
  if (!it->second.open_attempts.empty() || it->second.client != client_id_ ||
      next_seq_.value() - it->first.value() <= kMaxOvertaken) {
    return it;
  }
  PendingRequest moved = std::move(it->second);
  pending_.erase(it);
  const RequestSeq seq = next_seq_;
  ++next_seq_;
  return pending_.emplace(seq, std::move(moved)).first;
}

void Client::AwaitUnlock(Requests::iterator it) {
  PendingRequest& request = it->second;
  if (request.operation.kind == wire::OpKind::kQuery &&
      request.lock_refusals == kQueryLockRetries) {
    return GiveUp(it);
  }
  if (request.operation.may_wait_for_locks) {
    if (TimeLeft(request) < options_.deadline / 2) return GiveUp(it);
    ++request.lock_refusals;
    request.in_backoff = true;
    const Nanos waited = env_->clock->Monotonic() - request.sent_at;
    return RearmTimer(it->first, request,
                      std::max<Nanos>(0, kMinLockRequestInterval - waited));
  }
  const Nanos crowd = 1 + Nanos(CountLockWaiters()) / kWaitersPerBackoffStep;
  const Nanos bound =
      ExponentialBackoff(kFirstLockRetryPause, request.lock_refusals,
                         crowd * options_.backoff_max);
  ++request.lock_refusals;
  request.in_backoff = true;
  RearmTimer(
      it->first, request,
      std::min(backoff_random_.Between(bound / 2, bound), TimeLeft(request)));
}

void Client::ResendWithNewBoot(Requests::iterator it) {
  if (!MaySendAgain(it->second)) return GiveUp(it);
  ++it->second.boot_mismatches;
  SendAttempt(it->first, it->second);
}

bool Client::MaySendAgain(const PendingRequest& request) const {
  return options_.uses_sessions || wire::IsRead(request.operation.kind) ||
         request.open_attempts.empty();
}

bool Client::HasAttemptsLeft(const PendingRequest& request) const {
  const std::uint32_t free = request.lock_refusals + request.boot_mismatches +
                             request.prompt_refusals + request.repeats +
                             request.failover_attempts;
  return std::uint64_t{request.attempts} + request.withheld_attempts <
         std::uint64_t{options_.max_attempts} + free;
}

void Client::Retry(Requests::iterator it, NodeId next, bool prompt) {
  PendingRequest& request = it->second;
  if (!HasAttemptsLeft(request)) return GiveUp(it);
  if (!MaySendAgain(request)) {  // a response may still arrive
    return RearmTimer(it->first, request, TimeLeft(request));
  }
  request.target = next;
  if (prompt) return StartAttempt(it->first, request);
  request.in_backoff = true;
  RearmTimer(it->first, request, RetryPause(request));
}

// ---- completion ----

void Client::GiveUp(Requests::iterator it) {
  const PendingRequest& request = it->second;
  const bool harmless =
      wire::IsRead(request.operation.kind) || request.open_attempts.empty();
  Finish(it, harmless ? OpOutcome::kFailed : OpOutcome::kUnknown, kNoNode,
         nullptr);
}

void Client::Finish(Requests::iterator it, OpOutcome op_outcome, NodeId node,
                    ClientReply* reply) {
  PendingRequest& request = it->second;
  if (request.timer.value() != 0) env_->fibers->CancelTimer(request.timer);
  Completion completion;
  completion.op = request.operation.op;
  completion.op_outcome = op_outcome;
  completion.reason =
      op_outcome == OpOutcome::kOk ? Outcome::kOk : request.last_refusal;
  completion.submitted_at = request.submitted_at;
  completion.completed_at = env_->clock->Monotonic();
  completion.group = options_.group;
  completion.node = node;
  completion.attempts = request.attempts - request.boot_mismatches +
                        request.operation.refused_attempts;
  completion.client = request.client;
  completion.seq = it->first;
  if (reply != nullptr) completion.reply = std::move(*reply);
  const OpKind kind = request.operation.kind;
  const bool current = request.client == client_id_;
  completion.operation = std::move(request.operation);
  pending_.erase(it);
  if (kind == OpKind::kRegisterSession) {
    if (current) OnSessionOpened(op_outcome == OpOutcome::kOk);
    return;
  }
  if (env_->trace->enabled(Component::kClient)) {
    env_->trace->Log(Component::kClient, "op.done",
                     absl::StrCat("op=", completion.op.value(), " ",
                                  OpOutcomeName(op_outcome),
                                  " attempts=", completion.attempts));
  }
  sink_->OnCompleted(completion);
  LaunchQueued();
}

}  // namespace wringer::client

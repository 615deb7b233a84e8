#include "engine/client/txn_client.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/client/batches.h"
#include "engine/client/options.h"
#include "engine/txn/step.h"

namespace wringer::client {
namespace {

using txn::Coordinator;
using txn::LockRequest;
using wire::OpKind;
using wire::Outcome;

// Cookie of forget_timer_. All other timer cookies are keys of runs_.
constexpr std::uint64_t kForgetTimer = 0;
// How often groups are told which transactions they may forget.
constexpr Nanos kForgetInterval = 100 * kMillisecond;
// Up to this many restarts begin at once, because they wait at the locks.
constexpr std::uint32_t kImmediateRestarts = 4;
// Limit of the first pause before an unanswered request is sent again. It
// doubles each time, so that retries do not add load to an overloaded group.
constexpr Nanos kResendPause = 20 * kMillisecond;
constexpr Nanos kMaxResendPause = 5 * kSecond;

Coordinator::OpOutcome OutcomeOf(const Completion& completion) {
  switch (completion.op_outcome) {
    case OpOutcome::kOk:
      return Coordinator::OpOutcome::kAnswered;
    case OpOutcome::kFailed:
      return Coordinator::OpOutcome::kRefused;
    case OpOutcome::kUnknown:
      break;
  }
  return Coordinator::OpOutcome::kUnknown;
}

}  // namespace

TxnClient::TxnClient(const TxnOptions& options, env::Env* env,
                     GroupAccess* groups)
    : options_(options),
      env_(env),
      groups_(groups),
      backoff_random_(env->Stream(PurposeId("client.txn"))),
      last_txn_(options.txn_id_base) {}

TxnClient::~TxnClient() {
  for (const auto& [id, run] : runs_) {
    if (run.timer.value() != 0) env_->fibers->CancelTimer(run.timer);
  }
  if (forget_timer_.value() != 0) env_->fibers->CancelTimer(forget_timer_);
}

void TxnClient::Execute(OpId op, txn::Batch batch, Done done,
                        std::optional<wire::WriteLevel> level) {
  WR_CHECK(!batch.expects.empty() || !batch.ops.empty());
  const std::uint64_t id = ++last_run_id_;
  RunningTxn& run = runs_[id];
  run.op = op;
  run.batch = std::move(batch);
  run.level = level;
  run.done = std::move(done);
  run.started_at = env_->clock->Monotonic();
  run.locks = NewLocks(op);
  Begin(id, run);
}

void TxnClient::ExecuteOnce(txn::Batch batch, const TxnLocks& locks,
                            Done done) {
  WR_CHECK(!batch.expects.empty() || !batch.ops.empty());
  const std::uint64_t id = ++last_run_id_;
  RunningTxn& run = runs_[id];
  run.op = locks.age.op;
  run.batch = std::move(batch);
  run.done = std::move(done);
  run.started_at = env_->clock->Monotonic();
  run.locks.txn = locks.txn;
  run.single_attempt = true;
  Begin(id, run);
}

void TxnClient::ResolveOrphan(OpId txn, const std::vector<GroupId>& groups,
                              bool committed, absl::AnyInvocable<void()> done) {
  const std::uint64_t id = ++last_run_id_;
  RunningTxn& run = runs_[id];
  run.op = txn;
  run.ended = std::move(done);
  run.coordinator = std::make_unique<Coordinator>(
      Coordinator::ForRecovery(txn, groups, committed));
  SendSteps(id, run);
}

// ---- locks ----

TxnLocks TxnClient::NewLocks(OpId op) const {
  return {.age = {.start_time = env_->clock->Wall(), .op = op}};
}

// No lock tells when a moving shard has arrived, so such a restart pauses. So
// does a transaction that fails again and again although it has its locks.
Nanos TxnClient::Restart(TxnLocks& locks, std::uint32_t attempts,
                         Outcome reason) {
  locks.txn = ++last_txn_;
  if (reason != Outcome::kWrongShard && attempts <= kImmediateRestarts)
    return 0;
  const Nanos bound = PauseForMove(attempts);
  return backoff_random_.Between(bound / 4, bound);
}

Operation TxnClient::LockOperation(LockRequest::Kind kind, TxnLocks& locks,
                                   GroupId group,
                                   std::vector<std::string> keys) {
  locks.key_by_asked_group[group] = keys.front();
  txn::MultiRead read{.keys = std::move(keys)};
  txn::EncodeLockRequest({.kind = kind, .age = locks.age, .txn = locks.txn},
                         &read.begin);
  Operation operation =
      ReadOperation(locks.txn, read, {wire::ReadLevelKind::kStrong, 0});
  operation.urgent = true;
  operation.may_wait_for_locks = kind != LockRequest::Kind::kUnlock;
  return operation;
}

// A group in which the transaction has committed has released its locks.
void TxnClient::Unlock(TxnLocks locks, std::size_t groups) {
  if (groups >= locks.key_by_asked_group.size()) return;
  for (const auto& [group, key] : std::exchange(locks.key_by_asked_group, {})) {
    Submit(/*run=*/0, group,
           LockOperation(LockRequest::Kind::kUnlock, locks, group, {key}));
  }
}

void TxnClient::Lock(std::uint64_t id, RunningTxn& run) {
  const Coordinator::Parts parts = SplitByGroup(run);
  if (parts.size() == 1) return Begin(id, run);
  run.pending_lock_requests = parts.size();
  for (const auto& [group, part] : parts) {
    std::vector<std::string> keys;
    for (const txn::Expect& expect : part.expects) keys.push_back(expect.key);
    for (const txn::Op& op : part.ops) keys.push_back(op.key);
    Operation operation = LockOperation(LockRequest::Kind::kLock, run.locks,
                                        group, std::move(keys));
    operation.submitted_at = run.started_at;
    Submit(id, group, std::move(operation));
  }
}

void TxnClient::OnLocked(std::uint64_t id, RunningTxn& run,
                         const Completion& completion) {
  // If a key has moved, its `prepare` is refused too, and restarts the attempt.
  if (completion.op_outcome != OpOutcome::kOk &&
      completion.reason != Outcome::kWrongShard) {
    run.lock_failed = true;
    run.result.reason = completion.reason;
  }
  if (--run.pending_lock_requests > 0) return;
  if (!run.lock_failed) return Begin(id, run);
  NotifyCaller(run, OpOutcome::kFailed);
  runs_.erase(id);
}

// ---- the parts ----

Coordinator::Parts TxnClient::SplitByGroup(RunningTxn& run) const {
  const shard::Table& table = groups_->Table();
  Coordinator::Parts parts;
  const auto place = [&](std::string* key) -> GroupId {
    *key = shard::RoutingKey(table.placement(), *key);
    return table.Find(*key).group;
  };
  run.expect_positions.clear();
  run.op_positions.clear();
  for (txn::Expect expect : run.batch.expects) {
    const GroupId group = place(&expect.key);
    run.expect_positions.push_back({group, parts[group].expects.size()});
    parts[group].expects.push_back(std::move(expect));
  }
  for (txn::Op op : run.batch.ops) {
    const GroupId group = place(&op.key);
    run.op_positions.push_back({group, parts[group].ops.size()});
    parts[group].ops.push_back(std::move(op));
  }
  return parts;
}

void TxnClient::Begin(std::uint64_t id, RunningTxn& run) {
  ++run.result.attempts;
  Coordinator::Parts parts = SplitByGroup(run);
  run.result.group_count = static_cast<std::uint32_t>(parts.size());
  if (parts.size() == 1) {
    return SendBatch(id, parts.begin()->first, parts.begin()->second);
  }
  const OpId txn = run.locks.txn != OpId{} ? run.locks.txn : ++last_txn_;
  run.coordinator = std::make_unique<Coordinator>(txn, std::move(parts));
  SendSteps(id, run);
}

void TxnClient::SendBatch(std::uint64_t id, GroupId group,
                          const txn::Batch& batch) {
  RunningTxn& run = runs_.at(id);
  Operation operation =
      BatchOperation(run.op, batch, run.level.value_or(options_.write_level));
  operation.submitted_at = run.started_at;
  operation.urgent = run.locks.txn != OpId{};  // others may wait for its locks
  Submit(id, group, std::move(operation));
}

void TxnClient::SendSteps(std::uint64_t id, RunningTxn& run) {
  for (Coordinator::StepRequest& request : run.coordinator->TakeRequests()) {
    Operation operation = StepOperation(run.coordinator->txn(), request.step,
                                        options_.vote_level);
    const std::vector<txn::Op>& ops = request.step.part.ops;
    if (std::any_of(ops.begin(), ops.end(), txn::NeedsTime)) operation.time = 0;
    if (request.step.kind == txn::Step::Kind::kPrepare) {
      operation.submitted_at = run.started_at;
      operation.urgent = run.locks.txn != OpId{};  // as in SendBatch
      if (run.level) operation.write_level = *run.level;
    }
    Submit(id, request.group, std::move(operation));
  }
}

void TxnClient::Submit(std::uint64_t run, GroupId group, Operation operation) {
  operation.epoch = groups_->Table().epoch();
  operation.cookie = ++last_cookie_;
  sent_requests_[last_cookie_] = {run, group};
  groups_->SubmitTo(group, std::move(operation));
}

// ---- answers ----

bool TxnClient::HandleCompletion(const Completion& completion) {
  const OpKind kind = completion.operation.kind;
  if (!completion.operation.addressed_to_group) return false;
  if (kind == OpKind::kRead) {
    const auto lock = txn::FindLockRequest(completion.operation.value);
    if (!lock || lock->kind == LockRequest::Kind::kLockAndRead) return false;
  } else if (kind != OpKind::kTxn && kind != OpKind::kBatch) {
    return false;
  }
  const auto sent = sent_requests_.find(completion.operation.cookie);
  if (sent == sent_requests_.end()) return true;
  const auto [id, group] = sent->second;
  sent_requests_.erase(sent);
  const auto run = runs_.find(id);
  if (run == runs_.end()) return true;  // it was "forget" or "unlock"
  if (completion.node != kNoNode) run->second.result.node = completion.node;
  if (kind == OpKind::kRead) {
    OnLocked(id, run->second, completion);
  } else if (run->second.coordinator == nullptr) {
    OnBatch(id, run->second, completion);
  } else {
    OnStep(id, run->second, group, completion);
  }
  return true;
}

void TxnClient::OnBatch(std::uint64_t id, RunningTxn& run,
                        const Completion& completion) {
  if (completion.op_outcome != OpOutcome::kOk) {
    const bool moved = completion.op_outcome == OpOutcome::kFailed &&
                       completion.reason == Outcome::kWrongShard;
    if (moved) return RestartTransaction(id, run, completion.reason);
    run.result.reason = completion.reason;
    NotifyCaller(run, completion.op_outcome);
  } else {
    const auto result = BatchResultOf(completion);
    if (result.ok()) run.result.batch = *result;
    NotifyCaller(run, result.ok() ? OpOutcome::kOk : OpOutcome::kUnknown);
  }
  runs_.erase(id);
}

void TxnClient::OnStep(std::uint64_t id, RunningTxn& run, GroupId group,
                       const Completion& completion) {
  txn::StepResult result;
  Coordinator::OpOutcome op_outcome = OutcomeOf(completion);
  if (op_outcome == Coordinator::OpOutcome::kAnswered &&
      !txn::DecodeStepResult(completion.reply.value, &result).ok()) {
    op_outcome = Coordinator::OpOutcome::kUnknown;
  }
  const bool asks_again = op_outcome != Coordinator::OpOutcome::kAnswered;
  if (asks_again) run.result.reason = completion.reason;
  run.coordinator->OnResponse(group, op_outcome, std::move(result));
  for (const GroupId forgetful : run.coordinator->TakeGroupsToForget()) {
    Forget(forgetful, run.coordinator->txn());
  }
  if (run.done) FinishOrRetry(id, run);
  // A group that has refused the part can say how it voted on an earlier
  // attempt. A silent group is left to the leaders, which end abandoned
  // transactions.
  const bool refused = run.result.reason == Outcome::kSessionUnknown ||
                       run.result.reason == Outcome::kUnsupported;
  if (run.coordinator->outcome() == Coordinator::Outcome::kUnknown && refused) {
    *run.coordinator = Coordinator::ForRecovery(
        run.coordinator->txn(), run.coordinator->groups(), /*committed=*/false);
    return SendSteps(id, run);
  }
  if (run.coordinator->done()) {
    absl::AnyInvocable<void()> ended = std::move(run.ended);
    if (run.timer.value() != 0) env_->fibers->CancelTimer(run.timer);
    runs_.erase(id);
    if (ended) ended();
    return;
  }
  if (!asks_again) return SendSteps(id, run);
  if (run.timer.value() != 0) return;
  const Nanos bound =
      ExponentialBackoff(kResendPause, run.timeouts++, kMaxResendPause);
  run.timer = env_->fibers->ArmTimer(backoff_random_.Between(bound / 2, bound),
                                     this, id);
}

void TxnClient::FinishOrRetry(std::uint64_t id, RunningTxn& run) {
  switch (run.coordinator->outcome()) {
    case Coordinator::Outcome::kOpen:
      return;
    case Coordinator::Outcome::kCommitted:
      WR_MARK(kTxnCommitted);
      CollectResults(run);
      return NotifyCaller(run, OpOutcome::kOk);
    case Coordinator::Outcome::kUnknown:
      return NotifyCaller(run, OpOutcome::kUnknown);
    case Coordinator::Outcome::kAborted:
      break;
  }
  switch (run.coordinator->abort_reason()) {
    case Coordinator::AbortReason::kLocked:
      WR_MARK(kTxnConflict);
      return RestartTransaction(id, run, Outcome::kLocked);
    case Coordinator::AbortReason::kRefused:
      if (run.result.reason == Outcome::kWrongShard) {
        return RestartTransaction(id, run, Outcome::kWrongShard);
      }
      return NotifyCaller(run, OpOutcome::kFailed);
    case Coordinator::AbortReason::kVotedNo:
    case Coordinator::AbortReason::kNone:
      break;
  }
  CollectResults(run);
  // If no expectation failed, a group's leader has aborted the transaction, so
  // try again. The leader believed that this client was dead, or others
  // wait for one of the keys (engine/replica/lock_waiters.h).
  if (!run.result.batch.failed_expect_index)
    return RestartTransaction(id, run, Outcome::kUnavailable);
  NotifyCaller(run, OpOutcome::kOk);
}

// Puts the responses of the groups into the order of the batch.
void TxnClient::CollectResults(RunningTxn& run) const {
  const auto& results = run.coordinator->results();
  txn::BatchResult& all = run.result.batch;
  all = {};
  for (std::size_t i = 0; i < run.expect_positions.size(); ++i) {
    const auto part = results.find(run.expect_positions[i].group);
    if (part != results.end() && part->second.failed_expect_index ==
                                     run.expect_positions[i].index_in_part) {
      all.failed_expect_index = i;
      return;
    }
  }
  for (const PartPosition& place : run.op_positions) {
    const auto part = results.find(place.group);
    const bool known = part != results.end() &&
                       place.index_in_part < part->second.results.size();
    all.results.push_back(known ? part->second.results[place.index_in_part]
                                : txn::OpResult());
  }
}

void TxnClient::NotifyCaller(RunningTxn& run, OpOutcome op_outcome) {
  run.result.op_outcome = op_outcome;
  if (op_outcome == OpOutcome::kOk) run.result.reason = Outcome::kOk;
  const bool committed =
      op_outcome == OpOutcome::kOk && !run.result.batch.failed_expect_index;
  Unlock(std::exchange(run.locks, {}), committed ? run.result.group_count : 0);
  Done done = std::exchange(run.done, {});
  if (done) done(run.result);
}

// Retries the transaction in a later event, under a new id. The coordinator of
// the aborted attempt stays under `id` until all groups know of the abort.
void TxnClient::RestartTransaction(std::uint64_t id, RunningTxn& run,
                                   Outcome reason) {
  const Nanos left =
      run.started_at + options_.deadline - env_->clock->Monotonic();
  const Nanos pause =
      run.single_attempt ? 0 : Restart(run.locks, run.result.attempts, reason);
  run.result.reason = reason;
  const bool over = run.coordinator == nullptr;
  if (run.single_attempt || left <= pause) {
    run.result.may_restart = run.single_attempt;
    NotifyCaller(run, OpOutcome::kFailed);
    if (over) runs_.erase(id);
    return;
  }
  RunningTxn next{.op = run.op,
                  .batch = std::move(run.batch),
                  .level = run.level,
                  .done = std::exchange(run.done, {}),
                  .started_at = run.started_at,
                  .result = run.result,
                  .locks = std::move(run.locks),
                  .restart_pending = true};
  if (over) runs_.erase(id);
  const std::uint64_t next_id = ++last_run_id_;
  next.timer = env_->fibers->ArmTimer(pause, this, next_id);
  runs_.emplace(next_id, std::move(next));
}

void TxnClient::OnTimer(std::uint64_t cookie) {
  if (cookie == kForgetTimer) return SendForgets();
  const auto run = runs_.find(cookie);
  if (run == runs_.end()) return;
  run->second.timer = env::TimerId{};
  if (std::exchange(run->second.restart_pending, false)) {
    return Lock(cookie, run->second);
  }
  SendSteps(cookie, run->second);
}

// ---- forgetting ----

void TxnClient::Forget(GroupId group, OpId txn) {
  pending_forgets_[group].push_back(txn);
  if (forget_timer_.value() != 0) return;
  forget_timer_ = env_->fibers->ArmTimer(kForgetInterval, this, kForgetTimer);
}

// If this request is lost, the group's leader cleans up the records later.
void TxnClient::SendForgets() {
  forget_timer_ = env::TimerId{};
  for (auto& [group, txns] : std::exchange(pending_forgets_, {})) {
    const txn::Step step{.kind = txn::Step::Kind::kForget, .txns = txns};
    Submit(/*run=*/0, group,
           StepOperation(txns.front(), step, options_.vote_level));
  }
}

}  // namespace wringer::client

#include "engine/client/txn_client.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/client/batches.h"
#include "engine/client/options.h"
#include "engine/txn/step.h"

namespace wringer::client {
namespace {

using txn::Coordinator;
using wire::OpKind;
using wire::Outcome;

// Cookie of forget_timer_. All other timer cookies are keys of runs_.
constexpr std::uint64_t kForgetTimer = 0;
// How often groups are told which transactions they may forget.
constexpr Nanos kForgetEvery = 100 * kMillisecond;
// Limit of the first pause after a conflict. It doubles with each conflict.
constexpr Nanos kConflictPause = 2 * kMillisecond;
constexpr Nanos kLongestPause = 50 * kMillisecond;
// Both limits hold while fewer than this many transactions are restarting.
constexpr Nanos kFewRestarting = 2;
// If attempts are slow, a pause may last as long as this many of them.
constexpr Nanos kMaxAttemptTimes = 8;
// It still takes at most this part of the time until the deadline.
constexpr Nanos kMaxPausePart = 8;
// After more than this many conflicts, the client asks the groups one at a
// time. Then one of the conflicting transactions succeeds
// (engine/txn/coordinator.h).
constexpr std::uint32_t kConflictsAtOnce = 2;
// Limit of the first pause before an unanswered request is sent again. It
// doubles each time, so that retries do not add load to an overloaded group.
constexpr Nanos kAskAgain = 20 * kMillisecond;
constexpr Nanos kMaxAskAgainPause = 5 * kSecond;

Coordinator::Fate FateOf(const Completion& completion) {
  switch (completion.fate) {
    case Fate::kOk:
      return Coordinator::Fate::kAnswered;
    case Fate::kFailed:
      return Coordinator::Fate::kRefused;
    case Fate::kUnknown:
      break;
  }
  return Coordinator::Fate::kUnknown;
}

}  // namespace

TxnClient::TxnClient(const TxnOptions& options, env::Env* env,
                     QueryGroups* groups)
    : options_(options),
      env_(env),
      groups_(groups),
      pauses_(env->Stream(Purpose("client.txn"))),
      last_txn_(options.first_txn) {}

TxnClient::~TxnClient() {
  for (const auto& [id, run] : runs_) {
    if (run.timer.value() != 0) env_->fibers->CancelTimer(run.timer);
  }
  if (forget_timer_.value() != 0) env_->fibers->CancelTimer(forget_timer_);
}

void TxnClient::Execute(OpId op, txn::Batch batch, Done done,
                        std::optional<wire::WriteLevel> level) {
  WR_CHECK(!batch.expects.empty() || !batch.ops.empty());
  const std::uint64_t id = ++last_run_;
  Run& run = runs_[id];
  run.op = op;
  run.batch = std::move(batch);
  run.level = level;
  run.done = std::move(done);
  run.began = env_->clock->Monotonic();
  Begin(id, run);
}

void TxnClient::End(OpId txn, const std::vector<GroupId>& groups,
                    bool committed, absl::AnyInvocable<void()> done) {
  const std::uint64_t id = ++last_run_;
  Run& run = runs_[id];
  run.op = txn;
  run.ended = std::move(done);
  run.coordinator = std::make_unique<Coordinator>(
      Coordinator::Ending(txn, groups, committed));
  Ask(id, run);
}

// ---- the parts ----

Coordinator::Parts TxnClient::Divide(Run& run) const {
  const shard::Table& table = groups_->Table();
  Coordinator::Parts parts;
  const auto place = [&](std::string* key) -> GroupId {
    *key = shard::RoutingKey(table.placement(), *key);
    return table.Find(*key).group;
  };
  run.expects.clear();
  run.ops.clear();
  for (txn::Expect expect : run.batch.expects) {
    const GroupId group = place(&expect.key);
    run.expects.push_back({group, parts[group].expects.size()});
    parts[group].expects.push_back(std::move(expect));
  }
  for (txn::Op op : run.batch.ops) {
    const GroupId group = place(&op.key);
    run.ops.push_back({group, parts[group].ops.size()});
    parts[group].ops.push_back(std::move(op));
  }
  return parts;
}

void TxnClient::Begin(std::uint64_t id, Run& run) {
  ++run.result.attempts;
  run.attempt_began = env_->clock->Monotonic();
  Coordinator::Parts parts = Divide(run);
  run.result.groups = static_cast<std::uint32_t>(parts.size());
  if (parts.size() == 1) {
    return SendBatch(id, parts.begin()->first, parts.begin()->second);
  }
  run.coordinator = std::make_unique<Coordinator>(
      ++last_txn_, std::move(parts), run.conflicts > kConflictsAtOnce);
  Ask(id, run);
}

void TxnClient::SendBatch(std::uint64_t id, GroupId group,
                          const txn::Batch& batch) {
  Run& run = runs_.at(id);
  Operation operation =
      BatchOperation(run.op, batch, run.level.value_or(options_.write_level));
  operation.called = run.began;
  Submit(id, group, std::move(operation));
}

void TxnClient::Ask(std::uint64_t id, Run& run) {
  for (Coordinator::Question& question : run.coordinator->TakeQuestions()) {
    Operation operation = StepOperation(run.coordinator->txn(), question.step,
                                        options_.vote_level);
    const std::vector<txn::Op>& ops = question.step.part.ops;
    if (std::any_of(ops.begin(), ops.end(), txn::NeedsTime)) operation.time = 0;
    if (question.step.kind == txn::Step::Kind::kPrepare) {
      operation.called = run.began;
      if (run.level) operation.write_level = *run.level;
    }
    Submit(id, question.group, std::move(operation));
  }
}

void TxnClient::Submit(std::uint64_t run, GroupId group, Operation operation) {
  operation.epoch = groups_->Table().epoch();
  operation.cookie = ++last_sent_;
  sent_[last_sent_] = {run, group};
  groups_->SubmitTo(group, std::move(operation));
}

// ---- answers ----

bool TxnClient::Takes(const Completion& completion) {
  const OpKind kind = completion.operation.kind;
  const bool ours = completion.operation.to_group &&
                    (kind == OpKind::kTxn || kind == OpKind::kBatch);
  if (!ours) return false;
  const auto sent = sent_.find(completion.operation.cookie);
  if (sent == sent_.end()) return true;
  const auto [id, group] = sent->second;
  sent_.erase(sent);
  const auto run = runs_.find(id);
  if (run == runs_.end()) return true;  // the answer to a forget request
  if (completion.node != kNoNode) run->second.result.node = completion.node;
  if (run->second.coordinator == nullptr) {
    OnBatch(id, run->second, completion);
  } else {
    OnStep(id, run->second, group, completion);
  }
  return true;
}

void TxnClient::OnBatch(std::uint64_t id, Run& run,
                        const Completion& completion) {
  if (completion.fate != Fate::kOk) {
    const bool moved = completion.fate == Fate::kFailed &&
                       completion.reason == Outcome::kWrongShard;
    if (moved) return BeginAnew(id, run, completion.reason);
    run.result.reason = completion.reason;
    Answer(run, completion.fate);
  } else {
    const auto result = BatchResultOf(completion);
    if (result.ok()) run.result.batch = *result;
    Answer(run, result.ok() ? Fate::kOk : Fate::kUnknown);
  }
  runs_.erase(id);
}

void TxnClient::OnStep(std::uint64_t id, Run& run, GroupId group,
                       const Completion& completion) {
  txn::StepResult result;
  Coordinator::Fate fate = FateOf(completion);
  if (fate == Coordinator::Fate::kAnswered &&
      !txn::DecodeStepResult(completion.reply.value, &result).ok()) {
    fate = Coordinator::Fate::kUnknown;
  }
  const bool asks_again = fate != Coordinator::Fate::kAnswered;
  if (asks_again) run.result.reason = completion.reason;
  run.coordinator->OnAnswer(group, fate, std::move(result));
  for (const GroupId forgetful : run.coordinator->TakeForgetful()) {
    Forget(forgetful, run.coordinator->txn());
  }
  if (run.done) Conclude(id, run);
  // A group that has refused the part can say how it voted on an earlier
  // attempt. A silent group is left to the leaders, which end abandoned
  // transactions.
  const bool refused = run.result.reason == Outcome::kSessionUnknown ||
                       run.result.reason == Outcome::kUnsupported;
  if (run.coordinator->outcome() == Coordinator::Outcome::kUnknown && refused) {
    *run.coordinator = Coordinator::Ending(
        run.coordinator->txn(), run.coordinator->groups(), /*committed=*/false);
    return Ask(id, run);
  }
  if (run.coordinator->done()) {
    absl::AnyInvocable<void()> ended = std::move(run.ended);
    if (run.timer.value() != 0) env_->fibers->CancelTimer(run.timer);
    const bool got_through =
        run.conflicts > 0 && run.result.reason == Outcome::kOk;
    const Nanos took = env_->clock->Monotonic() - run.attempt_began;
    runs_.erase(id);
    last_attempt_took_ = took;
    ShortenNextPause(got_through, took);
    if (ended) ended();
    return;
  }
  if (!asks_again) return Ask(id, run);
  if (run.timer.value() != 0) return;
  const Nanos bound = Doubled(kAskAgain, run.unanswered++, kMaxAskAgainPause);
  run.timer =
      env_->fibers->ArmTimer(pauses_.Between(bound / 2, bound), this, id);
}

void TxnClient::Conclude(std::uint64_t id, Run& run) {
  switch (run.coordinator->outcome()) {
    case Coordinator::Outcome::kOpen:
      return;
    case Coordinator::Outcome::kCommitted:
      WR_MARK(kTxnCommitted);
      Collect(run);
      return Answer(run, Fate::kOk);
    case Coordinator::Outcome::kUnknown:
      return Answer(run, Fate::kUnknown);
    case Coordinator::Outcome::kAborted:
      break;
  }
  switch (run.coordinator->reason()) {
    case Coordinator::Reason::kLocked:
      WR_MARK(kTxnConflict);
      return BeginAnew(id, run, Outcome::kLocked);
    case Coordinator::Reason::kRefused:
      if (run.result.reason == Outcome::kWrongShard) {
        return BeginAnew(id, run, Outcome::kWrongShard);
      }
      return Answer(run, Fate::kFailed);
    case Coordinator::Reason::kNo:
    case Coordinator::Reason::kNone:
      break;
  }
  Collect(run);
  // If no expectation failed, a group's leader has aborted the transaction, so
  // try again. The leader believed that this client was dead, or it had
  // reserved one of the keys (engine/replica/lock_waiters.h).
  if (!run.result.batch.failed)
    return BeginAnew(id, run, Outcome::kUnavailable);
  Answer(run, Fate::kOk);
}

// Puts the answers of the groups into the order of the batch.
void TxnClient::Collect(Run& run) const {
  const auto& results = run.coordinator->results();
  txn::BatchResult& all = run.result.batch;
  all = {};
  for (std::size_t i = 0; i < run.expects.size(); ++i) {
    const auto part = results.find(run.expects[i].group);
    if (part != results.end() && part->second.failed == run.expects[i].at) {
      all.failed = i;
      return;
    }
  }
  for (const Place& place : run.ops) {
    const auto part = results.find(place.group);
    const bool known =
        part != results.end() && place.at < part->second.results.size();
    all.results.push_back(known ? part->second.results[place.at]
                                : txn::OpResult());
  }
}

void TxnClient::Answer(Run& run, Fate fate) {
  run.result.fate = fate;
  if (fate == Fate::kOk) run.result.reason = Outcome::kOk;
  Done done = std::exchange(run.done, {});
  if (done) done(run.result);
}

// Each restart costs log entries and locks, and so causes more conflicts. Two
// rules keep that from sustaining an overload. The pause grows with the number
// of transactions that are restarting, so together they keep about the same
// rate. And it grows with the time that the attempt took, because the holder of
// the lock waits in the same queues. That part is limited, and needs two slow
// attempts, because an attempt may have spanned an outage that is over.
Nanos TxnClient::PauseAfterConflict(const Run& run, Nanos left) {
  const auto restarts = [](const auto& one) {
    return one.second.conflicts > 0;
  };
  const Nanos crowd = 1 + absl::c_count_if(runs_, restarts) / kFewRestarting;
  const Nanos took = std::min(env_->clock->Monotonic() - run.attempt_began,
                              last_attempt_took_);
  const Nanos slow = Doubled(took, run.conflicts, kMaxAttemptTimes * took);
  const Nanos bound =
      crowd * std::max(Doubled(kConflictPause, run.conflicts, kLongestPause),
                       std::min(slow, left / kMaxPausePart));
  return pauses_.Between(bound / 4, bound);
}

// Retries the transaction after a pause, under a new id. The coordinator of the
// aborted attempt stays under `id` until all groups know of the abort.
void TxnClient::BeginAnew(std::uint64_t id, Run& run, Outcome reason) {
  const Nanos left = run.began + options_.deadline - env_->clock->Monotonic();
  const Nanos pause = PauseAfterConflict(run, left);
  run.result.reason = reason;
  const bool over = run.coordinator == nullptr;
  if (left <= pause) {
    Answer(run, Fate::kFailed);
    if (over) runs_.erase(id);
    return;
  }
  Run next{.op = run.op,
           .batch = std::move(run.batch),
           .level = run.level,
           .done = std::exchange(run.done, {}),
           .began = run.began,
           .result = run.result,
           .conflicts = run.conflicts + 1,
           .begins_anew = true,
           .restart_at = env_->clock->Monotonic() + pause};
  if (over) runs_.erase(id);
  const std::uint64_t next_id = ++last_run_;
  next.timer = env_->fibers->ArmTimer(pause, this, next_id);
  runs_.emplace(next_id, std::move(next));
}

// Pauses are chosen for the worst moment of a backlog, and may last seconds.
// They must not outlast the conflicts. So a restarted transaction that gets a
// result (`got_through`) ends the pause of the next one, and if no restart is
// running, the next one begins soon. `took` is the duration of the attempt that
// has just ended. If it was slow, the groups are congested and the pause stays
// long.
void TxnClient::ShortenNextPause(bool got_through, Nanos took) {
  const auto is_running = [](const auto& one) {
    const Run& run = one.second;
    return run.conflicts > 0 && !run.begins_anew &&
           run.coordinator != nullptr && run.done;
  };
  if (!got_through && absl::c_any_of(runs_, is_running)) return;
  const Nanos now = env_->clock->Monotonic();
  const auto next = absl::c_find_if(runs_, [now](const auto& one) {
    return one.second.begins_anew && one.second.restart_at > now;
  });
  const Nanos pause = got_through && took < kLongestPause
                          ? 0
                          : std::max(kLongestPause, kMaxAttemptTimes * took);
  if (next == runs_.end() || next->second.restart_at <= now + pause) return;
  env_->fibers->CancelTimer(next->second.timer);
  next->second.timer = env_->fibers->ArmTimer(pause, this, next->first);
  next->second.restart_at = now + pause;
}

void TxnClient::ShedRestarts() {
  for (auto& [id, run] : runs_) {
    if (!run.begins_anew || run.shed) continue;
    run.shed = true;
    run.restart_at = env_->clock->Monotonic();
    env_->fibers->CancelTimer(run.timer);
    run.timer = env_->fibers->ArmTimer(0, this, id);
  }
}

void TxnClient::OnTimer(std::uint64_t cookie) {
  if (cookie == kForgetTimer) return SendForgets();
  const auto run = runs_.find(cookie);
  if (run == runs_.end()) return;
  run->second.timer = env::TimerId{};
  if (run->second.shed) {
    auto ended = runs_.extract(run);
    ended.mapped().result.reason = Outcome::kOverloaded;
    return Answer(ended.mapped(), Fate::kFailed);
  }
  if (std::exchange(run->second.begins_anew, false)) {
    return Begin(cookie, run->second);
  }
  Ask(cookie, run->second);
}

// ---- forgetting ----

void TxnClient::Forget(GroupId group, OpId txn) {
  forgets_[group].push_back(txn);
  if (forget_timer_.value() != 0) return;
  forget_timer_ = env_->fibers->ArmTimer(kForgetEvery, this, kForgetTimer);
}

// If this request is lost, the group's leader cleans up the records later.
void TxnClient::SendForgets() {
  forget_timer_ = env::TimerId{};
  for (auto& [group, txns] : std::exchange(forgets_, {})) {
    const txn::Step step{.kind = txn::Step::Kind::kForget, .txns = txns};
    Submit(/*run=*/0, group,
           StepOperation(txns.front(), step, options_.vote_level));
  }
}

}  // namespace wringer::client

#include "engine/client/query_runner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/random.h"
#include "engine/client/batches.h"
#include "engine/client/options.h"
#include "engine/query/page.h"

namespace wringer::client {
namespace {

using wire::Outcome;
using wire::ReadLevelKind;

std::uint64_t CookieOf(std::uint32_t round, GroupId group) {
  return std::uint64_t{round} << 32 | group.value();
}

}  // namespace

QueryRunner::QueryRunner(query::Query query, const QueryOptions& options,
                         env::Env* env, GroupAccess* groups)
    : query_(std::move(query)),
      options_(options),
      env_(env),
      groups_(groups),
      delivered_level_{ReadLevelKind::kStrong, 0} {}

void QueryRunner::Start(OpId op, Done done) {
  op_ = op;
  done_ = std::move(done);
  started_at_ = env_->clock->Monotonic();
  if (query_.time_limit > 0) {
    deadline_timer_ =
        env_->fibers->ArmTimer(query_.time_limit, this, kDeadline);
  }
  BeginRound();
}

Nanos QueryRunner::TimeLeft() const {
  const Nanos limit =
      query_.time_limit > 0 ? query_.time_limit : options_.deadline;
  return started_at_ + limit - env_->clock->Monotonic();
}

void QueryRunner::BeginRound() {
  ++round_;
  run_ = std::make_unique<query::Execution>(query_, groups_->Table(),
                                            options_.max_examined);
  if (run_->done()) {  // no requests; `done` must be called later
    pause_timer_ = env_->fibers->ArmTimer(0, this, kPause);
    return;
  }
  std::vector<GroupId> groups = GroupsToPin();
  if (groups.empty()) return Advance();
  unread_pinned_groups_ = {groups.begin(), groups.end()};
  const std::uint64_t number =
      Mix64(op_.value() + (std::uint64_t{round_} << 56));
  pin_.emplace(OpId{number}, std::move(groups));
  SendPinSteps();
}

std::vector<GroupId> QueryRunner::GroupsToPin() const {
  if (query_.snapshot && !query_.explain && run_->group_count() > 1) {
    return run_->PendingGroups();
  }
  if (locked_groups_.empty() || round_ < first_pin_round_) return {};
  std::vector<GroupId> groups = run_->PendingGroups();
  std::erase_if(groups, [this](GroupId group) {
    return !locked_groups_.contains(group);
  });
  return groups;
}

void QueryRunner::SendPinSteps() {
  const ShardEpoch epoch = groups_->Table().epoch();
  for (const auto& [group, step] : pin_->TakeSteps()) {
    Operation operation = StepOperation(op_, step, options_.pin_level);
    operation.epoch = epoch;
    operation.cookie = CookieOf(round_, group);
    // Overload control may refuse the probe. Later steps keep writers waiting.
    operation.urgent = !operation.may_wait_for_locks;
    if (operation.may_wait_for_locks && query_.time_limit == 0)
      operation.submitted_at = started_at_;
    groups_->SubmitTo(group, std::move(operation));
  }
}

void QueryRunner::OnPinStepResponse(const Completion& completion) {
  const Operation& step = completion.operation;
  // The probe has waited for as long as it may (rule 9 in client.h).
  if (step.may_wait_for_locks && query_.time_limit == 0 &&
      completion.reason == Outcome::kLocked) {
    locked_groups_.insert(GroupId(std::uint32_t(step.cookie)));
    return Finish(absl::DeadlineExceededError(
        "transactions had locked its keys for too long; nothing is returned"));
  }
  const auto result = StepResultOf(completion);
  pin_->OnResponse(GroupId(std::uint32_t(step.cookie)),
                   result ? &*result : nullptr);
  SendPinSteps();
  switch (pin_->state()) {
    case txn::Pin::State::kHeld:
    case txn::Pin::State::kReleased:
      return Advance();
    case txn::Pin::State::kRefused:
    case txn::Pin::State::kBroken:
      // A pin blocks writers, and it fails again and again if a transaction
      // cannot end. So if attempt n of the query fails to pin, do not pin again
      // before attempt 2n. (Snapshot queries pin in every attempt.)
      first_pin_round_ = 2 * round_;
      return Restart();
    case txn::Pin::State::kProbing:
    case txn::Pin::State::kLocking:
    case txn::Pin::State::kReleasing:
      return;
  }
}

void QueryRunner::Restart() {
  const Nanos pause = PauseForMove(round_);
  if (TimeLeft() <= pause) return Finish(DeadlineError());
  if (pin_) {
    pin_->Release();
    SendPinSteps();
    pin_.reset();
  }
  run_.reset();
  pause_timer_ = env_->fibers->ArmTimer(pause, this, kPause);
}

void QueryRunner::Advance() {
  if (run_->snapshot_lost()) return Restart();
  const bool read = unread_pinned_groups_.empty() || run_->done() ||
                    WR_MUTANT(kPinReleasedEarly);
  if (pin_ && pin_->state() == txn::Pin::State::kHeld && read) {
    pin_->Release();
    SendPinSteps();
  }
  const bool certain = !pin_ || pin_->state() == txn::Pin::State::kReleased;
  if (run_->done() && certain) return Finish(run_->Finish());
  for (query::PageRequest& request : run_->TakeRequests()) {
    request.page.time_limit = std::max<Nanos>(1, TimeLeft());
    Operation operation;
    operation.op = op_;
    operation.kind = wire::OpKind::kQuery;
    query::EncodePage(request.page, &operation.value);
    operation.epoch = request.epoch;
    operation.cookie = CookieOf(round_, request.group);
    operation.read_level = query_.snapshot
                               ? wire::ReadLevel{ReadLevelKind::kStrong, 0}
                               : query_.level.value_or(options_.level);
    // The first page was read at the requested level. Later pages read the same
    // state, so the node may answer them even if it is no longer the leader.
    if (request.node != kNoNode) {
      operation.node = request.node;
      operation.read_level = {ReadLevelKind::kLocal, 0};
    }
    // Writers wait for this page, so a lost message must not cost a timeout.
    operation.urgent = pin_ && pin_->state() == txn::Pin::State::kHeld;
    if (query_.time_limit == 0) operation.submitted_at = started_at_;
    groups_->SubmitTo(request.group, std::move(operation));
  }
}

void QueryRunner::OnCompleted(Completion& completion) {
  const std::uint64_t cookie = completion.operation.cookie;
  if (run_ == nullptr || cookie >> 32 != round_) return;
  if (completion.operation.kind == wire::OpKind::kTxn) {
    if (pin_) OnPinStepResponse(completion);
    return;
  }
  if (completion.op_outcome != OpOutcome::kOk) return OnRefused(completion);
  query::PageResult result;
  const absl::Status decoded =
      query::DecodePageResult(completion.reply.value, &result);
  if (!decoded.ok()) return Finish(decoded);
  if (completion.operation.node == kNoNode &&
      completion.reply.read_level.kind < delivered_level_.kind) {
    delivered_level_ = completion.reply.read_level;
  }
  unread_pinned_groups_.erase(GroupId(std::uint32_t(cookie)));
  run_->OnPage(GroupId(std::uint32_t(cookie)), completion.node,
               completion.reply.position, std::move(result));
  Advance();
}

void QueryRunner::OnRefused(const Completion& completion) {
  switch (completion.reason) {
    case Outcome::kUnsupported:
      return Finish(absl::UnimplementedError(absl::StrCat(
          "this cluster does not support queries at level ",
          wire::LevelName(query_.level.value_or(options_.level)),
          "; the available levels depend on the replication model")));
    case Outcome::kWrongShard:
      WR_MARK(kQueryRoutedAgain);
      break;
    case Outcome::kLocked:
      locked_groups_.insert(
          GroupId(std::uint32_t(completion.operation.cookie)));
      break;
    case Outcome::kSessionUnknown:  // a new session is being opened
      break;
    default:
      return Finish(TimeLeft() <= 0
                        ? DeadlineError()
                        : absl::UnavailableError("no response from any group"));
  }
  Restart();
}

namespace {

std::string TimeLimitText(Nanos limit) {
  return limit % kMillisecond == 0 ? absl::StrCat(limit / kMillisecond, " ms")
                                   : absl::StrCat(limit / kMicrosecond, " us");
}

}  // namespace

absl::Status QueryRunner::DeadlineError() const {
  const Nanos limit =
      query_.time_limit > 0 ? query_.time_limit : options_.deadline;
  std::string done = "a shard was still moving";
  if (hit_locks()) {
    done = "transactions had locked its keys";
  } else if (run_ != nullptr) {
    done = absl::StrCat(run_->finished_groups(), " of ", run_->group_count(),
                        " groups had responded");
  }
  return absl::DeadlineExceededError(
      absl::StrCat("no response within ", TimeLimitText(limit), ": ", done,
                   "; nothing is returned"));
}

void QueryRunner::OnTimer(std::uint64_t cookie) {
  if (cookie == kDeadline) {
    deadline_timer_ = env::TimerId{};
    return Finish(DeadlineError());
  }
  pause_timer_ = env::TimerId{};
  if (run_ == nullptr) return BeginRound();
  Finish(run_->Finish());
}

void QueryRunner::Cancel() {
  if (deadline_timer_.value() != 0) env_->fibers->CancelTimer(deadline_timer_);
  if (pause_timer_.value() != 0) env_->fibers->CancelTimer(pause_timer_);
  deadline_timer_ = pause_timer_ = env::TimerId{};
  if (pin_) {
    pin_->Release();
    SendPinSteps();
    pin_.reset();
  }
  run_.reset();
  ++round_;
}

void QueryRunner::Finish(absl::StatusOr<query::QueryResult> response) {
  Cancel();
  Done done = std::move(done_);
  done(std::move(response), delivered_level_);
}

}  // namespace wringer::client

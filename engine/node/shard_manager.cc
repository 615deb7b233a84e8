#include "engine/node/shard_manager.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/client/batches.h"
#include "engine/node/node_frames.h"

namespace wringer::node {
namespace {

constexpr Nanos kPollInterval = 20 * kMillisecond;
// Cookie of the timer that calls Poll(). Other cookies are numbers of movers.
constexpr std::uint64_t kPollTimer = 0;
// The wait before a step without a definite response is tried again.
constexpr Nanos kStepRetryDelay = 10 * kMillisecond;
// Move::term must be greater for each new mover (shard/mover.h). So it is the
// leader's term, with the mover's number in this many low bits.
constexpr int kMoverBits = 20;

}  // namespace

ShardManager::ShardManager(const ShardManagerOptions& options, env::Env* env)
    : options_(options),
      bus_(env->bus),
      env_(*env),
      last_op_(options.first_op) {
  env_.bus = &bus_;
}

void ShardManager::SetDirectory(const replica::Replica* directory) {
  directory_replica_ = directory;
  if (poll_timer_.value() != 0) env_.fibers->CancelTimer(poll_timer_);
  poll_timer_ = {};
  if (directory_replica_ != nullptr) {
    poll_timer_ = env_.fibers->ArmTimer(kPollInterval, this, kPollTimer);
  } else {
    SwitchToTerm(Term());
  }
}

void ShardManager::OnMessage(NodeId from, Slice bytes) {
  if (client_ != nullptr) client_->OnMessage(from, bytes);
}

bool ShardManager::OnReport(NodeId from, Slice body) {
  std::vector<shard::GroupReport> reports;
  if (!replacer_.has_value() || LeaderTerm() != term_ ||
      !shard::DecodeReports(body, &reports).ok()) {
    return false;
  }
  replacer_->OnReport(from, reports);
  std::string rows;
  shard::EncodeMembers(client_->directory().cached_directory().groups(), &rows);
  SendToNode(&env_, options_.client.client.cluster, kClusterGroup, from,
             wire::FrameKind::kDirectoryReply, rows);
  return true;
}

void ShardManager::OnTimer(std::uint64_t cookie) {
  if (cookie != kPollTimer) {
    if (FindMover(cookie) != nullptr) RunMoverStep(cookie);
    return;
  }
  poll_timer_ = env_.fibers->ArmTimer(kPollInterval, this, kPollTimer);
  Poll();
}

Term ShardManager::LeaderTerm() const {
  const bool leads =
      directory_replica_ != nullptr && directory_replica_->is_leader();
  return leads ? directory_replica_->status()->term : Term();
}

void ShardManager::SwitchToTerm(Term term) {
  term_ = term;
  movers_.clear();
  tasks_read_at_index_ = LogIndex();
  balancer_.reset();
  replacer_.reset();
  if (term_ != Term()) Begin();
}

void ShardManager::Poll() {
  const Term term = LeaderTerm();
  if (term != term_) SwitchToTerm(term);
  if (replacer_.has_value()) replacer_->Poll();
  const bool busy = movers_.size() == shard::kMaxConcurrentMoves;
  if (term_ == Term() || busy || reading_tasks_) return;
  if (directory_replica_->applied().index != tasks_read_at_index_)
    return ReadTasks();
  if (balancer_.has_value()) balancer_->Poll();
}

void ShardManager::Begin() {
  if (client_ == nullptr) {
    client::ShardedOptions options = options_.client;
    options.next_op = [this] { return ++last_op_; };
    client::CompletionSink* const sink = this;
    client_ = std::make_unique<client::ShardedClient>(options, &env_, sink);
    client_->Start();
  }
  // The initial members of group 1 may all have been replaced, so give the
  // client the current voters.
  client_->directory().SetNodes(directory_replica_->status()->voters);
  if (shard::ReplacesDeadNodes(options_.balancer)) {
    replacer_.emplace(options_, &env_, client_.get());
  }
  if (!options_.balancer.on) return;
  std::vector<GroupId> groups;
  for (const client::GroupNodes& group : options_.client.groups) {
    groups.push_back(group.group);
  }
  balancer_.emplace(options_.balancer, std::move(groups), term_, &env_,
                    client_.get());
}

void ShardManager::ReadTasks() {
  if (reading_tasks_) return;
  reading_tasks_ = true;
  const LogIndex at = directory_replica_->applied().index;
  client_->directory().Refresh(
      /*called=*/0, [this, at, term = term_,
                     finished = finished_tasks_](const absl::Status& status) {
        reading_tasks_ = false;
        // If a task finished during the read, the result may still list that
        // task.
        const bool old = term != term_ || finished != finished_tasks_;
        if (!status.ok() || old) return;
        tasks_read_at_index_ = at;
        BeginTasks();
      });
}

void ShardManager::BeginTasks() {
  for (const shard::Task& task :
       client_->directory().cached_directory().tasks()) {
    if (task.epoch == ShardEpoch()) return;  // not started, nor are later tasks
    const bool has_mover =
        std::any_of(movers_.begin(), movers_.end(), [&task](const auto& mover) {
          return mover.second.move().epoch == task.epoch;
        });
    if (!has_mover) BeginTask(task);
  }
}

void ShardManager::BeginTask(const shard::Task& task) {
  const std::uint64_t number = ++last_mover_id_;
  const shard::Mover& mover =
      movers_
          .emplace(
              number,
              shard::Move{.keys = task.keys,
                          .from = task.from,
                          .to = task.to,
                          .epoch = task.epoch,
                          .term = Term{term_.value() << kMoverBits | number},
                          .published = task.published})
          .first->second;
  if (movers_.size() > 1) WR_MARK(kShardsMoveAtOnce);
  Log("shard.move", mover);
  RunMoverStep(number);
}

shard::Mover* ShardManager::FindMover(std::uint64_t number) {
  const auto mover = movers_.find(number);
  return mover == movers_.end() ? nullptr : &mover->second;
}

void ShardManager::RunMoverStep(std::uint64_t mover) {
  const shard::Step& step = FindMover(mover)->step();
  const bool drops = step.kind == shard::Step::Kind::kChange &&
                     step.change.kind == shard::Change::Kind::kDrop;
  if (drops && WR_PLANTED(kShardMoveNeverEnds)) return;
  switch (step.kind) {
    case shard::Step::Kind::kRead:
    case shard::Step::Kind::kChange:
      return Submit(mover, step);
    case shard::Step::Kind::kPublish:
      return PublishMove(mover);
    case shard::Step::Kind::kDone:
      return FinishMove(mover);
    case shard::Step::Kind::kFailed:
      return RestartMove(mover);
  }
}

void ShardManager::Submit(std::uint64_t mover, const shard::Step& step) {
  const OpId op = ++last_op_;
  client::Operation operation;
  if (step.kind == shard::Step::Kind::kRead) {
    operation =
        client::ReadOperation(op, step.read, {wire::ReadLevelKind::kStrong, 0});
  } else {
    operation.op = op;
    operation.kind = wire::OpKind::kShard;
    operation.write_level = options_.client.client.session_open_level;
    shard::EncodeChange(step.change, &operation.value);
  }
  operation.cookie = mover;
  operation.urgent = FindMover(mover)->StepIsUrgent();
  client_->SubmitTo(step.group, std::move(operation));
}

void ShardManager::OnCompleted(client::Completion& completion) {
  if (completion.operation.kind == wire::OpKind::kMeasure) {
    if (balancer_.has_value()) balancer_->OnCompleted(completion);
    return;
  }
  const std::uint64_t mover = completion.operation.cookie;
  if (FindMover(mover) == nullptr) return;
  if (completion.op_outcome == client::OpOutcome::kOk)
    return OnStepResponse(completion);
  // The step may have been executed. Sending it again is safe, because the
  // group records the progress of the move.
  ScheduleMoverStep(mover);
}

void ShardManager::ScheduleMoverStep(std::uint64_t mover) {
  env_.fibers->ArmTimer(kStepRetryDelay, this, mover);
}

void ShardManager::OnStepResponse(const client::Completion& completion) {
  const std::uint64_t number = completion.operation.cookie;
  shard::Mover* const mover = FindMover(number);
  if (mover->step().kind == shard::Step::Kind::kRead) {
    const auto result = client::ReadResultOf(completion);
    if (!result.ok()) return RestartMove(number);
    mover->OnRead(*result, completion.reply.position.index);
  } else {
    shard::ChangeResult result;
    if (!shard::DecodeChangeResult(completion.reply.value, &result).ok()) {
      return RestartMove(number);
    }
    mover->OnChanged(result, completion.completed_at - completion.submitted_at);
  }
  RunMoverStep(number);
}

void ShardManager::PublishMove(std::uint64_t mover) {
  client_->directory().Change(
      [epoch = FindMover(mover)->move().epoch](shard::Directory* directory) {
        directory->Publish(epoch);
        return absl::OkStatus();
      },
      [this, mover](const absl::Status& status) {
        if (FindMover(mover) == nullptr) return;
        if (!status.ok()) return ScheduleMoverStep(mover);
        FindMover(mover)->OnPublished();
        RunMoverStep(mover);
      });
}

void ShardManager::FinishMove(std::uint64_t number) {
  client_->directory().Change(
      [epoch = FindMover(number)->move().epoch](shard::Directory* directory) {
        directory->Finish(epoch);
        return absl::OkStatus();
      },
      [this, number](const absl::Status& status) {
        const shard::Mover* const mover = FindMover(number);
        if (mover == nullptr) return;
        if (!status.ok()) return ScheduleMoverStep(number);
        Log("shard.moved", *mover);
        if (mover->move().from == mover->move().to) WR_MARK(kShardMerged);
        movers_.erase(number);
        ++finished_tasks_;
        ReadTasks();
      });
}

// Drops the mover, so that the tasks are read again. If another manager is
// active, this node has lost leadership and will notice it soon.
void ShardManager::RestartMove(std::uint64_t mover) {
  WR_MARK(kShardMoveBegunAnew);
  Log("shard.move_refused", *FindMover(mover));
  movers_.erase(mover);
  tasks_read_at_index_ = LogIndex();
}

void ShardManager::Log(Slice event, const shard::Mover& mover) const {
  if (!env_.trace->enabled(env::Component::kMembership)) return;
  const shard::Move& move = mover.move();
  env_.trace->Log(
      env::Component::kMembership, event,
      absl::StrCat(shard::RangeText(move.keys, client_->Table().placement()),
                   " group ", move.from.value(), " -> ", move.to.value(),
                   " epoch=", move.epoch.value(),
                   " records=", mover.records_sent()));
}

}  // namespace wringer::node

#include "engine/client/update_runner.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/client/batches.h"

namespace wringer::client {
namespace {

using txn::Isolation;
using wire::OpKind;
using wire::Outcome;
using wire::ReadLevelKind;

}  // namespace

UpdateRunner::UpdateRunner(const UpdateOptions& options, env::Env* env,
                           GroupAccess* groups)
    : options_(options),
      env_(env),
      groups_(groups),
      transactions_(options.txn, env, groups) {}

UpdateRunner::~UpdateRunner() {
  for (const auto& [id, update] : updates_) {
    if (update.timer.value() != 0) env_->fibers->CancelTimer(update.timer);
  }
}

void UpdateRunner::Run(OpId op, std::vector<std::string> keys,
                       ComputeWritesFn decide, Done done) {
  const bool any_replica = options_.isolation == Isolation::kReadCommitted;
  Begin({.op = op,
         .keys = std::move(keys),
         .compute_writes = std::move(decide),
         .done = std::move(done),
         .isolation = options_.isolation,
         .level = any_replica ? wire::ReadLevel{ReadLevelKind::kLocal, 0}
                              : options_.read_level,
         .may_lock = !any_replica});
}

void UpdateRunner::Read(OpId op, std::vector<std::string> keys,
                        wire::ReadLevel level, Done done) {
  const bool strong = level.kind == ReadLevelKind::kStrong;
  Begin({.op = op,
         .keys = std::move(keys),
         .compute_writes = [](const auto&) { return std::vector<txn::Op>(); },
         .done = std::move(done),
         .isolation =
             strong ? Isolation::kSerializable : Isolation::kReadCommitted,
         .level = level});
}

void UpdateRunner::Begin(Update begun) {
  WR_CHECK(!begun.keys.empty());
  begun.started_at = env_->clock->Monotonic();
  begun.result.attempts = 1;
  begun.locks = transactions_.NewLocks(begun.op);
  updates_.emplace(++last_update_id_, std::move(begun));
  ReadKeys(last_update_id_);
}

// ---- reading ----

void UpdateRunner::ReadKeys(std::uint64_t id) {
  Update& update = updates_.at(id);
  const shard::Table& table = groups_->Table();
  struct Part {
    txn::MultiRead read;
    std::vector<std::size_t> keys;
  };
  std::map<GroupId, Part> parts;
  for (std::size_t i = 0; i < update.keys.size(); ++i) {
    std::string key = shard::RoutingKey(table.placement(), update.keys[i]);
    Part& part = parts[table.Find(key).group];
    part.read.keys.push_back(std::move(key));
    part.keys.push_back(i);
  }
  update.result.read_versions.assign(update.keys.size(), {});
  update.result.group_count = static_cast<std::uint32_t>(parts.size());
  update.missing_responses = parts.size();
  update.read_failed = false;
  const wire::ReadLevel level = update.level;
  const ShardEpoch epoch = table.epoch();
  const OpId op = update.op;
  const Nanos began = update.started_at;
  const bool locks = update.may_lock && update.result.attempts > 1;
  for (auto& [group, part] : parts) {
    Operation operation =
        locks ? TxnClient::LockOperation(txn::LockRequest::Kind::kLockAndRead,
                                         update.locks, group,
                                         std::move(part.read.keys))
              : ReadOperation(op, part.read, level);
    operation.op = op;
    operation.submitted_at = began;
    operation.epoch = epoch;
    operation.cookie = ++last_read_id_;
    pending_reads_[last_read_id_] = {id, std::move(part.keys)};
    groups_->SubmitTo(group, std::move(operation));
  }
}

bool UpdateRunner::HandleCompletion(const Completion& completion) {
  const Operation& operation = completion.operation;
  if (transactions_.HandleCompletion(completion)) return true;
  if (!operation.addressed_to_group || operation.kind != OpKind::kRead)
    return false;
  const auto asked = pending_reads_.find(operation.cookie);
  if (asked == pending_reads_.end()) return true;
  const PendingRead one = std::move(asked->second);
  pending_reads_.erase(asked);
  OnRead(one, completion);
  return true;
}

void UpdateRunner::OnRead(const PendingRead& asked,
                          const Completion& completion) {
  Update& update = updates_.at(asked.update_id);
  --update.missing_responses;
  if (completion.node != kNoNode) update.result.node = completion.node;
  txn::MultiReadResult items;
  if (completion.op_outcome == OpOutcome::kOk) {
    auto result = ReadResultOf(completion);
    if (result.ok()) items = *std::move(result);
  }
  // A response that lacks keys because it was too large also counts as a
  // failure.
  if (items.items.size() != asked.key_indexes.size()) {
    update.read_failed = true;
    update.result.reason = completion.reason;
  } else {
    for (std::size_t i = 0; i < asked.key_indexes.size(); ++i) {
      update.result.read_versions[asked.key_indexes[i]] =
          VersionOf(std::move(items.items[i]));
    }
  }
  if (update.missing_responses == 0) OnAllRead(asked.update_id);
}

void UpdateRunner::OnAllRead(std::uint64_t id) {
  Update& update = updates_.at(id);
  if (update.read_failed) {
    if (update.result.reason == Outcome::kWrongShard) return ReadAgain(id);
    return Finish(id, OpOutcome::kFailed);
  }
  update.result.writes = update.compute_writes(update.result.read_versions);
  for (txn::Op& write : update.result.writes) write.op = update.op;
  const bool one_moment = update.isolation == Isolation::kSnapshot ||
                          (update.isolation == Isolation::kSerializable &&
                           update.result.writes.empty());
  if (one_moment && update.result.group_count > 1 &&
      !WR_PLANTED(kTxnReadsOnce)) {
    std::vector<OpId> tags;
    for (const txn::Version& version : update.result.read_versions) {
      tags.push_back(version.tag);
    }
    if (tags != update.previous_read_tags) {
      if (!update.previous_read_tags.empty()) WR_MARK(kTxnReadAgain);
      update.previous_read_tags = std::move(tags);
      return ReadKeys(id);
    }
  }
  if (update.result.writes.empty()) return Finish(id, OpOutcome::kOk);
  Commit(id);
}

void UpdateRunner::ReadAgain(std::uint64_t id) {
  Update& update = updates_.at(id);
  const Nanos pause = transactions_.Restart(
      update.locks, update.result.attempts, update.result.reason);
  const Nanos end = update.started_at + options_.txn.deadline;
  if (env_->clock->Monotonic() + pause >= end)
    return Finish(id, OpOutcome::kFailed);
  ++update.result.attempts;
  update.previous_read_tags.clear();
  update.timer = env_->fibers->ArmTimer(pause, this, id);
}

void UpdateRunner::OnTimer(std::uint64_t cookie) {
  Update& update = updates_.at(cookie);
  update.timer = env::TimerId{};
  ReadKeys(cookie);
}

// ---- writing ----

void UpdateRunner::Commit(std::uint64_t id) {
  const Update& update = updates_.at(id);
  txn::Batch batch{.expects = {}, .ops = update.result.writes};
  for (std::size_t i = 0; i < update.keys.size(); ++i) {
    const std::string& key = update.keys[i];
    const bool written =
        std::any_of(batch.ops.begin(), batch.ops.end(),
                    [&key](const txn::Op& write) { return write.key == key; });
    const bool expects = update.isolation == Isolation::kSerializable ||
                         (update.isolation == Isolation::kSnapshot && written);
    if (!expects) continue;
    batch.expects.push_back({.kind = txn::Expect::Kind::kTag,
                             .key = key,
                             .tag = update.result.read_versions[i].tag});
  }
  auto done = [this, id](TxnResult result) {
    OnCommitted(id, std::move(result));
  };
  if (batch.expects.empty()) {  // a restart need not read again
    return transactions_.Execute(update.op, std::move(batch), done);
  }
  transactions_.ExecuteOnce(std::move(batch), update.locks, done);
}

void UpdateRunner::OnCommitted(std::uint64_t id, TxnResult committed) {
  UpdateResult& result = updates_.at(id).result;
  result.reason = committed.reason;
  result.group_count = std::max(result.group_count, committed.group_count);
  if (committed.node != kNoNode) result.node = committed.node;
  if (committed.may_restart) return ReadAgain(id);
  if (committed.op_outcome == OpOutcome::kOk &&
      committed.batch.failed_expect_index.has_value()) {
    WR_MARK(kTxnConflict);
    if (WR_PLANTED(kTxnRetriesBlindly)) {
      updates_.at(id).isolation = Isolation::kReadCommitted;
      return Commit(id);
    }
    return ReadAgain(id);
  }
  if (committed.op_outcome == OpOutcome::kOk) {
    transactions_.Unlock(std::exchange(updates_.at(id).locks, {}),
                         committed.group_count);
    for (const txn::OpResult& one : committed.batch.results) {
      result.replaced_tags.push_back(one.tag);
    }
  }
  Finish(id, committed.op_outcome);
}

void UpdateRunner::Finish(std::uint64_t id, OpOutcome op_outcome) {
  const auto at = updates_.find(id);
  Update update = std::move(at->second);
  updates_.erase(at);
  transactions_.Unlock(std::move(update.locks), /*groups=*/0);
  update.result.op_outcome = op_outcome;
  update.done(std::move(update.result));
}

}  // namespace wringer::client

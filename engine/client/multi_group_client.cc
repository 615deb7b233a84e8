#include "engine/client/multi_group_client.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "engine/client/batches.h"

namespace wringer::client {
namespace {

using txn::MultiRead;
using txn::MultiReadResult;
using wire::OpKind;
using wire::ReadLevelKind;

MultiReadResult ItemsOf(query::QueryResult response) {
  MultiReadResult result;
  for (query::Row& row : response.rows) {
    result.items.push_back({.key = std::move(row.key),
                            .found = true,
                            .tag = row.tag,
                            .value = std::move(row.value),
                            .is_record = row.is_record});
  }
  result.has_more = response.continue_after.has_value();
  if (result.has_more) result.next_key = *response.continue_after + '\0';
  return result;
}

// Returns `asked` if it may need more copies than the level `usual`. Level k(n)
// waits for n copies. Raft always waits for a quorum too, so k(n) is never
// weaker than `quorum`.
std::optional<wire::WriteLevel> LevelIfStronger(wire::WriteLevel asked,
                                                wire::WriteLevel usual) {
  using Kind = wire::WriteLevelKind;
  const bool stronger =
      asked.kind == Kind::kAll ||
      (asked.kind == Kind::kCopies && usual.kind == Kind::kQuorum);
  return stronger ? std::optional(asked) : std::nullopt;
}

}  // namespace

MultiGroupClient::MultiGroupClient(const ShardedOptions& options,
                                   OpId first_txn, env::Env* env,
                                   CompletionSink* sink)
    : options_(options),
      env_(env),
      sink_(sink),
      client_(options, env, this),
      updates_({.txn = {.write_level = options.client.session_open_level,
                        .vote_level = options.client.session_open_level,
                        .deadline = options.client.deadline,
                        .txn_id_base = first_txn},
                .read_level = {ReadLevelKind::kStrong, 0}},
               env, this) {}

void MultiGroupClient::Submit(Operation operation) {
  if (!client_.sharded()) return client_.Submit(std::move(operation));
  if (operation.kind == OpKind::kBatch) {
    return SubmitBatch(std::move(operation));
  }
  if (operation.kind == OpKind::kRead) return SubmitRead(std::move(operation));
  client_.Submit(std::move(operation));
}

void MultiGroupClient::SendTo(GroupId group, Operation operation) {
  direct_ops_.insert(operation.op);
  client_.SubmitTo(group, std::move(operation));
}

bool MultiGroupClient::SpansGroups(const std::vector<std::string>& keys) const {
  const shard::Table& table = client_.Table();
  const GroupId first = table.FindUserKey(keys.front()).group;
  return std::any_of(keys.begin(), keys.end(), [&](const std::string& key) {
    return table.FindUserKey(key).group != first;
  });
}

void MultiGroupClient::SubmitBatch(Operation operation) {
  txn::Batch batch;
  std::vector<std::string> keys;
  const bool valid = txn::DecodeBatch(operation.value, &batch).ok();
  for (const txn::Expect& expect : batch.expects) keys.push_back(expect.key);
  for (const txn::Op& op : batch.ops) keys.push_back(op.key);
  if (!valid || keys.empty() || !SpansGroups(keys)) {
    operation.is_multi_key = keys.size() > 1;
    if (!keys.empty()) operation.key = std::move(keys.front());
    return client_.Submit(std::move(operation));
  }
  const OpId op = operation.op;
  const Nanos called = env_->clock->Monotonic();
  const std::optional<wire::WriteLevel> level = LevelIfStronger(
      operation.write_level, options_.client.session_open_level);
  updates_.transactions().Execute(
      op, std::move(batch),
      [this, called, operation = std::move(operation)](TxnResult done) mutable {
        Completion completion;
        completion.op_outcome = done.op_outcome;
        completion.reason = done.reason;
        completion.node = done.node;
        completion.attempts = done.attempts;
        completion.reply.cas_applied =
            !done.batch.failed_expect_index.has_value();
        txn::EncodeBatchResult(done.batch, &completion.reply.value);
        Finish(std::move(operation), called, std::move(completion));
      },
      level);
}

void MultiGroupClient::SubmitRead(Operation operation) {
  MultiRead read;
  if (!txn::DecodeMultiRead(operation.value, &read).ok()) {
    return client_.Submit(std::move(operation));
  }
  if (read.keys.empty()) return ReadRange(std::move(operation), read);
  if (SpansGroups(read.keys)) {
    return ReadKeys(std::move(operation), std::move(read.keys), /*more=*/false);
  }
  operation.is_multi_key = read.keys.size() > 1;
  operation.key = std::move(read.keys.front());
  client_.Submit(std::move(operation));
}

void MultiGroupClient::ReadKeys(Operation operation,
                                std::vector<std::string> wanted, bool more) {
  // A key may be named twice, and is then read once.
  std::vector<std::string> keys = wanted;
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  const OpId op = operation.op;
  const wire::ReadLevel level = operation.read_level;
  const Nanos called = env_->clock->Monotonic();
  updates_.Read(
      op, keys, level,
      [this, called, keys, more, wanted = std::move(wanted),
       operation = std::move(operation)](const UpdateResult& done) mutable {
        const bool too_long = done.op_outcome != OpOutcome::kOk &&
                              done.reason == wire::Outcome::kOk &&
                              wanted.size() > 1;
        if (too_long) {  // too large for one answer: return fewer keys
          wanted.resize(wanted.size() / 2);
          return ReadKeys(std::move(operation), std::move(wanted),
                          /*more=*/true);
        }
        Completion completion;
        completion.op_outcome = done.op_outcome;
        completion.reason = done.reason;
        completion.node = done.node;
        completion.attempts = done.attempts;
        MultiReadResult result;
        std::size_t bytes = 0;
        for (const std::string& key : wanted) {
          // Stop at the size limit; the caller asks again for the rest. The
          // limit can be reached here because a key may be named many times.
          result.has_more = bytes >= txn::kMaxResponseBytes;
          if (result.has_more) break;
          const auto at = std::lower_bound(keys.begin(), keys.end(), key);
          const txn::Version& version =
              done.read_versions[static_cast<std::size_t>(at - keys.begin())];
          result.items.push_back({.found = version.value.has_value(),
                                  .tag = version.tag,
                                  .value = version.value.value_or(""),
                                  .is_record = version.is_record,
                                  .expires_at_ms = version.expires_at_ms});
          bytes += result.items.back().value.size();
        }
        result.has_more |= more;
        txn::EncodeMultiReadResult(result, &completion.reply.value);
        Finish(std::move(operation), called, std::move(completion));
      });
}

void MultiGroupClient::ReadRange(Operation operation, const MultiRead& read) {
  query::Query scan;
  scan.keys = {read.begin, read.end};
  scan.select.limit = std::min(read.limit, query::kMaxRows);
  const OpId op = operation.op;
  const Nanos called = env_->clock->Monotonic();
  GroupAccess* const groups = this;
  auto& runner = scans_[op];
  runner = std::make_unique<QueryRunner>(
      scan,
      QueryOptions{.level = operation.read_level,
                   .deadline = options_.client.deadline,
                   .pin_level = options_.client.session_open_level},
      env_, groups);
  runner->Start(op, [this, op, called, operation = std::move(operation)](
                        absl::StatusOr<query::QueryResult> response,
                        wire::ReadLevel) mutable {
    const auto ended = scans_.extract(op);  // keeps the runner alive
    Completion completion;
    completion.op_outcome = response.ok() ? OpOutcome::kOk : OpOutcome::kFailed;
    completion.attempts = 1;
    if (response.ok()) {
      txn::EncodeMultiReadResult(ItemsOf(*std::move(response)),
                                 &completion.reply.value);
    } else {
      completion.reason = absl::IsUnimplemented(response.status())
                              ? wire::Outcome::kUnsupported
                          : absl::IsDeadlineExceeded(response.status()) &&
                                  ended.mapped()->hit_locks()
                              ? wire::Outcome::kLocked
                              : wire::Outcome::kUnavailable;
    }
    Finish(std::move(operation), called, std::move(completion));
  });
}

void MultiGroupClient::Finish(Operation operation, Nanos called,
                              Completion completion) {
  completion.op = operation.op;
  completion.submitted_at = called;
  completion.completed_at = env_->clock->Monotonic();
  completion.reply.found = true;
  completion.reply.tag = operation.op;
  completion.reply.write_level = options_.client.session_open_level;
  completion.reply.read_level = operation.read_level;
  completion.operation = std::move(operation);
  sink_->OnCompleted(completion);
}

void MultiGroupClient::OnCompleted(Completion& completion) {
  Operation& operation = completion.operation;
  const bool moved = completion.op_outcome == OpOutcome::kFailed &&
                     completion.reason == wire::Outcome::kWrongShard &&
                     operation.is_multi_key;
  if (moved && completion.completed_at + PauseForMove(completion.attempts) <
                   completion.submitted_at + options_.client.deadline) {
    operation.submitted_at = completion.submitted_at;
    operation.refused_attempts = completion.attempts;
    return Submit(std::move(operation));
  }
  if (!operation.addressed_to_group) return sink_->OnCompleted(completion);
  if (direct_ops_.erase(completion.op) > 0)
    return sink_->OnCompleted(completion);
  const auto scan = scans_.find(completion.op);
  if (scan != scans_.end()) return scan->second->OnCompleted(completion);
  if (part_observer_) part_observer_(completion);
  updates_.HandleCompletion(completion);
}

}  // namespace wringer::client

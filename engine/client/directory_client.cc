#include "engine/client/directory_client.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/client/batches.h"

namespace wringer::client {
namespace {

ClientOptions AdjustOptions(ClientOptions options, bool writes) {
  options.uses_sessions = writes;
  options.read_routing = ReadRouting::kLeader;
  return options;
}

}  // namespace

DirectoryClient::DirectoryClient(ClientOptions options,
                                 shard::Table initial_shards,
                                 OpIdGenerator next_op, env::Env* env)
    : next_op_(std::move(next_op)),
      write_level_(options.session_open_level),
      deadline_(options.deadline),
      env_(env),
      client_(AdjustOptions(std::move(options), next_op_ != nullptr), env,
              this),
      initial_shards_(std::move(initial_shards)),
      cached_directory_(initial_shards_) {}

void DirectoryClient::Start() { client_.Start(); }

// ---- reading ----

void DirectoryClient::Refresh(Nanos called, Done done) {
  next_read_waiters_.emplace_back(called, std::move(done));
  if (!read_.has_value()) BeginRead();
}

void DirectoryClient::BeginRead() {
  read_requested_at_ = next_read_waiters_.front().first;
  for (auto& [since, done] : std::exchange(next_read_waiters_, {})) {
    current_read_waiters_.push_back(std::move(done));
  }
  read_.emplace(cached_directory_, &initial_shards_);
  SendRead();
}

void DirectoryClient::SendRead() {
  Operation operation = ReadOperation(OpId(), read_->request(),
                                      {wire::ReadLevelKind::kStrong, 0});
  operation.submitted_at = read_requested_at_;
  operation.urgent = !changes_.empty();
  client_.Submit(std::move(operation));
}

void DirectoryClient::OnCompleted(Completion& completion) {
  completion.operation.kind == wire::OpKind::kRead ? OnRead(completion)
                                                   : OnWritten(completion);
}

void DirectoryClient::OnRead(const Completion& completion) {
  bool more = false;
  const absl::Status status = ProcessResponse(completion, &more);
  if (status.ok() && more) return SendRead();
  if (completion.op_outcome != OpOutcome::kOk &&
      std::exchange(read_requested_at_, 0) != 0) {
    // The caller's time is up, but the read goes on. Otherwise a client whose
    // deadline is too short for all requests would never learn of a move.
    SendRead();
    for (Done& done : std::exchange(current_read_waiters_, {})) done(status);
    return;
  }
  if (status.ok()) {
    if (read_->result().table().epoch() >= table().epoch()) {
      newer_table_.reset();
    } else if (!newer_table_) {
      newer_table_ = cached_directory_.table();
    }
    cached_directory_ = read_->result();
  }
  for (const shard::GroupMembers& row : cached_directory_.groups()) {
    if (row.group == kClusterGroup) client_.SetNodes(row.AllNodes());
  }
  read_.reset();
  for (Done& done : std::exchange(current_read_waiters_, {})) done(status);
  if (!next_read_waiters_.empty() && !read_.has_value()) BeginRead();
}

absl::Status DirectoryClient::ProcessResponse(const Completion& completion,
                                              bool* more) {
  if (completion.op_outcome != OpOutcome::kOk) {
    return absl::UnavailableError("no response from group 1");
  }
  WR_ASSIGN_OR_RETURN(const txn::MultiReadResult response,
                      ReadResultOf(completion));
  WR_ASSIGN_OR_RETURN(const bool done, read_->OnResponse(response));
  *more = !done;
  return absl::OkStatus();
}

// ---- changing ----

void DirectoryClient::Change(Edit edit, Done done) {
  WR_CHECK(next_op_ != nullptr);
  changes_.push_back({std::move(edit),
                      std::move(done),
                      env_->clock->Monotonic() + deadline_,
                      {}});
  if (changes_.size() == 1) BeginChange();
}

void DirectoryClient::BeginChange() {
  Refresh(/*called=*/0, [this](const absl::Status& status) {
    status.ok() ? WriteChange() : EndChange(status);
  });
}

void DirectoryClient::WriteChange() {
  PendingChange& work = changes_.front();
  const auto& written = work.sent_write_ids;
  if (std::find(written.begin(), written.end(), cached_directory_.version()) !=
      written.end()) {
    return EndChange(absl::OkStatus());  // written; the response was lost
  }
  edited_directory_ = cached_directory_;
  const absl::Status edited = work.edit(&edited_directory_);
  if (!edited.ok() || edited_directory_ == cached_directory_)
    return EndChange(edited);
  if (!written.empty() && env_->clock->Monotonic() >= work.deadline) {
    return EndChange(
        absl::UnavailableError("group 1 did not accept the change in time"));
  }
  work.sent_write_ids.push_back(next_op_());
  const OpId op = work.sent_write_ids.back();
  Operation operation = BatchOperation(
      op, edited_directory_.DiffBatchFrom(cached_directory_, op), write_level_);
  operation.urgent = true;  // a frozen shard may wait for its new owner
  client_.Submit(std::move(operation));
}

void DirectoryClient::OnWritten(const Completion& completion) {
  // After a conflict, a failure or an unknown outcome, read the directory
  // again. If its last change is ours, we are done. Otherwise `edit` runs
  // again, perhaps on a directory that already has our change.
  if (completion.op_outcome == OpOutcome::kOk) {
    const absl::StatusOr<txn::BatchResult> result = BatchResultOf(completion);
    if (!result.ok()) return EndChange(result.status());
    if (!result->failed_expect_index) return EndChange(absl::OkStatus());
    WR_MARK(kDirectoryContended);
  }
  BeginChange();
}

void DirectoryClient::EndChange(const absl::Status& status) {
  PendingChange work = std::move(changes_.front());
  changes_.pop_front();
  if (!changes_.empty()) BeginChange();
  work.done(status);
}

}  // namespace wringer::client

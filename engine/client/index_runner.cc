#include "engine/client/index_runner.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/slice.h"
#include "engine/client/batches.h"
#include "engine/txn/step.h"

namespace wringer::client {
namespace {

using query::Index;
using query::IndexCommand;
using query::IndexResult;

absl::Status StatusOf(const IndexCommand& command, IndexResult::Status status) {
  const std::string& name = command.spec.name;
  switch (status) {
    case IndexResult::Status::kDone:
      break;
    case IndexResult::Status::kSpecConflict:
      return absl::AlreadyExistsError(
          absl::StrCat("index \"", name,
                       "\" already exists with a different definition: drop it "
                       "first, or choose another name"));
    case IndexResult::Status::kNotFound:
      return absl::NotFoundError(
          absl::StrCat("index \"", name,
                       "\" does not exist; list indexes with \"indexes\""));
    case IndexResult::Status::kTooManyIndexes:
      return absl::ResourceExhaustedError(absl::StrCat(
          "too many indexes (max ", query::kMaxIndexes, "): drop one first"));
  }
  return absl::OkStatus();
}

absl::Status FailureOf(const Completion& completion) {
  if (completion.reason == wire::Outcome::kUnsupported) {
    return absl::UnimplementedError(
        "indexes require replication.model = \"raft\"");
  }
  if (completion.reason == wire::Outcome::kNoSpace) {
    return absl::UnavailableError(
        "a disk is almost full: delete keys or drop the index, and repeat the "
        "command");
  }
  return absl::UnavailableError(
      absl::StrCat("group ", completion.group.value(),
                   " did not respond: repeat the command"));
}

const Index* FindIndex(const std::vector<Index>& indexes,
                       const std::string& name) {
  const auto index =
      std::find_if(indexes.begin(), indexes.end(),
                   [&name](const Index& one) { return one.spec.name == name; });
  return index == indexes.end() ? nullptr : &*index;
}

}  // namespace

IndexRunner::IndexRunner(IndexCommand command, wire::WriteLevel level,
                         GroupAccess* groups)
    : command_(std::move(command)), level_(level), groups_(groups) {
  command_.spec.placement = groups->Table().placement();
}

void IndexRunner::Start(OpId op, Done done) {
  op_ = op;
  done_ = std::move(done);
  // A group without keys needs the index too: a shard may move there later.
  const std::vector<GroupId> all = groups_->Groups();
  std::set<GroupId> groups(all.begin(), all.end());
  for (const shard::Row& row : groups_->Table().rows()) {
    groups.insert(row.group);
  }
  unfinished_groups_ = groups.size();
  for (const GroupId group : groups) Send(group, command_);
}

void IndexRunner::Send(GroupId group, const IndexCommand& command) {
  const txn::Step step{.kind = txn::Step::Kind::kIndex,
                       .txns = {},
                       .index_command = query::EncodeIndexCommand(command)};
  Operation operation = StepOperation(op_, step, level_);
  operation.epoch = groups_->Table().epoch();
  operation.cookie = group.value();
  groups_->SubmitTo(group, std::move(operation));
}

void IndexRunner::OnCompleted(const Completion& completion) {
  if (!done_) return;  // the runner has already failed
  const GroupId group(std::uint32_t(completion.operation.cookie));
  IndexResult response;
  const bool answered =
      completion.op_outcome == OpOutcome::kOk &&
      query::DecodeIndexResult(completion.reply.value, &response).ok();
  if (!answered) return Finish(FailureOf(completion));
  const absl::Status status = StatusOf(command_, response.status);
  // After an interrupted command, only some groups may have the index.
  const bool dropped_before =
      command_.kind == IndexCommand::Kind::kDrop && absl::IsNotFound(status);
  if (!status.ok() && !dropped_before) return Finish(status);
  any_group_executed_ |= status.ok();
  const Index* const index = FindIndex(response.indexes, command_.spec.name);
  const bool incomplete = command_.kind == IndexCommand::Kind::kCreate &&
                          index != nullptr && index->completed_at == LogIndex{};
  if (incomplete) {
    return Send(group, {.kind = IndexCommand::Kind::kBuild,
                        .spec = {.name = command_.spec.name}});
  }
  indexes_[group] = std::move(response.indexes);
  if (--unfinished_groups_ == 0)
    Finish(any_group_executed_ ? absl::OkStatus() : status);
}

std::vector<std::string> IndexRunner::DescribeIndexes() const {
  StringMap<std::string> lines;
  for (const auto& [group, indexes] : indexes_) {
    for (const Index& index : indexes) {
      const query::IndexSpec& spec = index.spec;
      std::string& line = lines[spec.name];
      const bool complete = index.completed_at != LogIndex{};
      if (!line.empty() && complete) continue;
      line =
          absl::StrCat(spec.name, " on ", spec.prefix, "* field ", spec.field,
                       complete ? "   complete" : "   being built");
    }
  }
  std::vector<std::string> all;
  for (auto& [name, line] : lines) all.push_back(line);
  return all;
}

void IndexRunner::Finish(const absl::Status& status) {
  Done done = std::exchange(done_, nullptr);
  status.ok() ? done(DescribeIndexes()) : done(status);
}

}  // namespace wringer::client

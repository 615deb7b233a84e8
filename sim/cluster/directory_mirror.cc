#include "sim/cluster/directory_mirror.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "engine/base/check.h"
#include "engine/session/result.h"
#include "engine/wire/messages.h"

namespace wringer::sim {

void DirectoryMirror::OnApplied(const replica::EntryApplied& applied) {
  const LogIndex index = applied.position.index;
  const std::pair entry(applied.position.term, applied.payload_hash);
  if (index.value() <= executed_.size()) {
    // A restored group executes other entries in place of those that it lost.
    if (!restored_ || executed_[index.value() - 1] == entry) return;
    GoBackBefore(index);
  }
  executed_.resize(index.value());
  executed_.back() = entry;
  // Skip batches that the group did not execute: a retry, a batch whose session
  // had expired, or a batch whose precondition failed.
  const session::Result& result = *applied.result;
  const bool executed = result.outcome == wire::Outcome::kOk &&
                        result.position == applied.position &&
                        result.cas_applied;
  if (!executed || applied.kind != replication::EntryKind::kCommand) return;
  wire::CommandView command;
  txn::Batch batch;
  if (!wire::DecodeCommand(applied.payload, &command).ok() ||
      command.kind != wire::OpKind::kBatch ||
      !txn::DecodeBatch(command.value, &batch).ok()) {
    return;
  }
  const auto done = txn::Execute(
      batch,
      [this](Slice key) -> absl::StatusOr<txn::Version> {
        const auto item = items_.find(key);
        return item == items_.end() ? txn::Version() : item->second;
      },
      [this, index](Slice key, const txn::Version& version) {
        txn::Version& item = items_[std::string(key)];
        undo_.push_back(
            {index, std::string(key), std::exchange(item, version)});
      });
  // Fails only if the group has lost entries that it had executed.
  if (done.ok() && !done->failed) Publish();
}

void DirectoryMirror::GoBackBefore(LogIndex index) {
  for (; !undo_.empty() && undo_.back().index >= index; undo_.pop_back()) {
    items_[undo_.back().key] = undo_.back().before;
  }
  directory_ = shard::Directory(born_);
  Publish();
}

void DirectoryMirror::Publish() {
  shard::DirectoryRead read(directory_);
  for (absl::StatusOr<bool> all = false; !*all;) {
    all = read.OnAnswer(Answer(read.request()));
    WR_CHECK(all.ok());
  }
  directory_ = read.result();
  if (!(directory_.table() == tables_.back().table)) {
    tables_.push_back({world_->now(), directory_.table()});
  }
  NoteMembers();
  if (on_change_) on_change_(directory_);
}

std::vector<DatedTable> DirectoryMirror::Tables() const {
  std::vector<DatedTable> tables;
  for (const DatedTable& one : tables_) {
    const Nanos since = InScenario(one.since);
    if (since == 0) tables.clear();
    tables.push_back({since, one.table});
  }
  return tables;
}

std::vector<DatedMembers> DirectoryMirror::Members() const {
  std::vector<DatedMembers> members = members_;
  for (DatedMembers& one : members) one.since = InScenario(one.since);
  return members;
}

void DirectoryMirror::NoteMembers() {
  for (const shard::GroupMembers& row : directory_.groups()) {
    const auto last = std::find_if(
        members_.rbegin(), members_.rend(),
        [&row](const auto& one) { return one.group == row.group; });
    if (last != members_.rend() && last->members == row.members) continue;
    members_.push_back({world_->now(), row.group, row.members});
  }
}

txn::MultiReadResult DirectoryMirror::Answer(
    const txn::MultiRead& request) const {
  txn::MultiReadResult result;
  const auto add = [&](const std::string& key, const txn::Version& version) {
    result.items.push_back({.key = key,
                            .found = version.value.has_value(),
                            .tag = version.tag,
                            .value = version.value.value_or("")});
  };
  for (const std::string& key : request.keys) {
    const auto item = items_.find(key);
    add(key, item == items_.end() ? txn::Version() : item->second);
  }
  if (!request.keys.empty()) return result;
  for (auto item = items_.lower_bound(request.begin);
       item != items_.end() && item->first < request.end; ++item) {
    if (item->second.value.has_value()) add(item->first, item->second);
  }
  return result;
}

}  // namespace wringer::sim

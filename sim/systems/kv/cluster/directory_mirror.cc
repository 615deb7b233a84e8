#include "sim/systems/kv/cluster/directory_mirror.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "engine/base/check.h"
#include "engine/session/result.h"
#include "engine/wire/messages.h"

namespace wringer::sim {
namespace {

// The batch that the entry has executed. There is none for a retry, for a batch
// whose session had expired, or for a batch whose precondition failed.
std::optional<txn::Batch> ExecutedBatch(const replica::EntryApplied& applied) {
  const session::Result& result = *applied.result;
  const bool executed = result.outcome == wire::Outcome::kOk &&
                        result.position == applied.position &&
                        result.cas_applied;
  if (!executed || applied.kind != replication::EntryKind::kCommand) return {};
  wire::CommandView command;
  txn::Batch batch;
  if (!wire::DecodeCommand(applied.payload, &command).ok() ||
      command.kind != wire::OpKind::kBatch ||
      !txn::DecodeBatch(command.value, &batch).ok()) {
    return {};
  }
  return batch;
}

}  // namespace

void DirectoryMirror::OnAppended(const replica::EntriesAppended& appended) {
  const LogPosition first = appended.entries->front().position();
  if (!appended.is_leader || first.term == appended.previous_term) return;
  position_before_term_[first.term] = {appended.previous_term,
                                       first.index.prev()};
}

void DirectoryMirror::OnApplied(const replica::EntryApplied& applied) {
  const LogPosition at = applied.position;
  newest_applied_ = std::max(newest_applied_, at);
  if (step_by_position_.contains(at)) return;
  const auto before = position_before_term_.find(at.term);
  const bool begins = before != position_before_term_.end() &&
                      before->second.index.next() == at.index;
  const std::optional<txn::Batch> batch = ExecutedBatch(applied);
  if (!begins && !batch) return;
  RestoreStep(StepAt(begins ? before->second : at));
  Items& written = steps_.emplace_back(Step{current_step_, {}}).written_items;
  step_by_position_[at] = current_step_ = steps_.size() - 1;
  if (batch) {
    // Execute fails only if the group has lost entries that it had executed.
    txn::Execute(
        *batch,
        [this](Slice key) -> absl::StatusOr<txn::Version> {
          const auto item = items_.find(key);
          return item == items_.end() ? txn::Version() : item->second;
        },
        [&](Slice key, const txn::Version& version) {
          written[std::string(key)] = items_[std::string(key)] = version;
        })
        .IgnoreError();
  }
  if (at == newest_applied_) Publish();
}

void DirectoryMirror::RestoreStep(std::size_t step) {
  if (std::exchange(current_step_, step) == step) return;
  items_.clear();
  // The newest write of a key comes first, and `insert` keeps it.
  for (; step != 0; step = steps_[step].previous_step) {
    items_.insert(steps_[step].written_items.begin(),
                  steps_[step].written_items.end());
  }
}

// Forgets the data of `term`, because the group may write different entries
// with the same term number.
void DirectoryMirror::OnEntriesLost(Term term) {
  std::erase_if(step_by_position_,
                [term](const auto& one) { return one.first.term == term; });
  newest_applied_ = {term, LogIndex()};
}

void DirectoryMirror::Publish() {
  shard::DirectoryRead read(shard::Directory(initial_shards_),
                            &initial_shards_);
  for (absl::StatusOr<bool> all = false; !*all;) {
    all = read.OnResponse(ServeMultiRead(read.request()));
    WR_CHECK(all.ok());
  }
  directory_ = read.result();
  if (!(directory_.table() == table_history_.back().table)) {
    table_history_.push_back({world_->now(), directory_.table()});
  }
  NoteMembers();
  if (on_change_) on_change_(directory_);
}

std::vector<TimestampedTable> DirectoryMirror::TableHistory() const {
  std::vector<TimestampedTable> tables;
  for (const TimestampedTable& one : table_history_) {
    const Nanos since = ToScenarioTime(one.since);
    if (since == 0) tables.clear();
    tables.push_back({since, one.table});
  }
  return tables;
}

std::vector<TimestampedMembers> DirectoryMirror::MembershipHistory() const {
  std::vector<TimestampedMembers> members = membership_history_;
  for (TimestampedMembers& one : members) one.since = ToScenarioTime(one.since);
  return members;
}

void DirectoryMirror::NoteMembers() {
  for (const shard::GroupMembers& row : directory_.groups()) {
    const auto last = std::find_if(
        membership_history_.rbegin(), membership_history_.rend(),
        [&row](const auto& one) { return one.group == row.group; });
    if (last != membership_history_.rend() && last->members == row.members)
      continue;
    membership_history_.push_back({world_->now(), row.group, row.members});
  }
}

txn::MultiReadResult DirectoryMirror::ServeMultiRead(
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

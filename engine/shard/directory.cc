#include "engine/shard/directory.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/status_macros.h"

namespace wringer::shard {
namespace {

constexpr Slice kClusterRecordKey = "cluster";
constexpr Slice kGroupPrefix = "group/";
constexpr Slice kRowPrefix = "shard/";
constexpr std::uint8_t kFormat = 1;

std::string RowKey(const Row& row) {
  return absl::StrCat(kRowPrefix, row.keys.begin);
}

std::string EncodeRow(const Row& row) {
  std::string bytes;
  Writer writer(&bytes);
  writer.Bytes(row.keys.end);
  writer.Id(row.group);
  writer.Id(row.since_epoch);
  writer.Flush();
  return bytes;
}

std::string EncodeClusterRecord(ShardEpoch last, bool paused,
                                const std::vector<Task>& tasks) {
  std::string bytes;
  Writer writer(&bytes);
  writer.U8(kFormat);
  writer.Id(last);
  writer.Bool(paused);
  writer.Varint(tasks.size());
  for (const Task& task : tasks) {
    writer.U8(std::uint8_t(task.command.kind));
    writer.Bytes(task.command.key);
    writer.Id(task.command.to);
    writer.Id(task.epoch);
    writer.Bytes(task.keys.begin);
    writer.Bytes(task.keys.end);
    writer.Id(task.from);
    writer.Id(task.to);
    writer.Bool(task.published);
  }
  writer.Flush();
  return bytes;
}

bool DecodeClusterRecord(Slice bytes, ShardEpoch* last, bool* paused,
                         std::vector<Task>* tasks) {
  Reader in(bytes);
  if (in.U8() != kFormat) return false;
  *last = in.ReadId<ShardEpoch>();
  *paused = in.Bool();
  for (std::size_t n = in.Count(9); n > 0 && in.ok(); --n) {
    Task& task = tasks->emplace_back();
    task.command.kind = in.Enum(Command::Kind::kMerge);
    task.command.key = in.String();
    task.command.to = in.ReadId<GroupId>();
    task.epoch = in.ReadId<ShardEpoch>();
    task.keys.begin = in.String();
    task.keys.end = in.String();
    task.from = in.ReadId<GroupId>();
    task.to = in.ReadId<GroupId>();
    task.published = in.Bool();
  }
  return in.done();
}

// Why the command has no effect on the table; empty if it has one.
std::string WhyNoEffect(const Table& table, const Command& command) {
  const Row& row = table.Find(command.key);
  switch (command.kind) {
    case Command::Kind::kSplit:
      return row.keys.begin == command.key
                 ? absl::StrCat("a shard already begins at ",
                                KeyText(command.key, table.placement()))
                 : "";
    case Command::Kind::kMove:
      return row.group == command.to
                 ? absl::StrCat("the shard already belongs to group ",
                                command.to.value())
                 : "";
    case Command::Kind::kMerge:
      break;
  }
  if (&row == &table.rows().front())
    return "the first shard has no previous shard";
  const Row& before = *(&row - 1);
  return before.group == row.group
             ? ""
             : absl::StrCat("group ", before.group.value(),
                            " owns the shard before, group ", row.group.value(),
                            " this one: move one of them first");
}

}  // namespace

std::string CommandText(const Command& command, Placement placement) {
  const std::string key = KeyText(command.key, placement);
  switch (command.kind) {
    case Command::Kind::kSplit:
      return absl::StrCat("requested a split at ", key);
    case Command::Kind::kMove:
      return absl::StrCat("requested a move of the shard of ", key,
                          " to group ", command.to.value());
    case Command::Kind::kMerge:
      return absl::StrCat("requested a merge of the shard of ", key,
                          " with the previous one");
  }
  return "";
}

// ---- commands ----

absl::Status Directory::Add(Command command) {
  static_assert(kRowPrefix.size() + kMaxFirstKeyBytes == txn::kMaxKeyBytes);
  if (command.kind == Command::Kind::kSplit) {
    command.key.resize(std::min(command.key.size(), kMaxFirstKeyBytes));
  }
  const std::string futile = WhyNoEffect(FinalTable(), command);
  if (!futile.empty()) return absl::FailedPreconditionError(futile);
  tasks_.push_back({.command = command, .epoch = {}});
  BeginTasks();
  return absl::OkStatus();
}

Table Directory::FinalTable() const {
  Directory later = *this;
  while (!later.tasks_.empty()) {
    const ShardEpoch epoch = later.tasks_.front().epoch;
    later.Publish(epoch);
    later.Finish(epoch);
  }
  return later.table_;
}

void Directory::BeginTasks() {
  std::size_t place = 0;
  while (place < std::min(tasks_.size(), kMaxConcurrentMoves)) {
    Task& task = tasks_[place];
    const bool waits = task.epoch == ShardEpoch();
    // If this task must wait, later tasks wait too, to keep the queue's order.
    if (waits && MustWait(task.command, place)) return;
    if (!waits || Begin(&task)) {
      ++place;
    } else {
      tasks_.erase(tasks_.begin() + std::ptrdiff_t(place));
    }
  }
}

bool Directory::MustWait(const Command& command,
                         std::size_t running_count) const {
  const Row& row = table_.Find(command.key);
  const bool merge = command.kind == Command::Kind::kMerge;
  const bool first = &row == &table_.rows().front();
  const std::string& begin =
      merge && !first ? (&row - 1)->keys.begin : row.keys.begin;
  const GroupId to =
      command.kind == Command::Kind::kMove ? command.to : row.group;
  return std::any_of(
      tasks_.begin(), tasks_.begin() + std::ptrdiff_t(running_count),
      [&](const Task& task) {
        const bool before =
            !row.keys.end.empty() && row.keys.end <= task.keys.begin;
        const bool behind = !task.keys.end.empty() && task.keys.end <= begin;
        const bool busy = task.from == row.group || task.to == to;
        return (!before && !behind) ||
               (busy && command.kind != Command::Kind::kSplit);
      });
}

std::vector<Task>::iterator Directory::Find(ShardEpoch epoch) {
  return std::find_if(tasks_.begin(), tasks_.end(), [epoch](const Task& task) {
    return task.epoch == epoch && epoch != ShardEpoch();
  });
}

// Returns false if the task is already done, because it needs no work from the
// groups.
bool Directory::Begin(Task* task) {
  const Command& command = task->command;
  if (!WhyNoEffect(table_, command).empty()) return false;
  const Row& row = table_.Find(command.key);
  switch (command.kind) {
    case Command::Kind::kSplit:
      table_.Split(command.key);
      return false;
    case Command::Kind::kMove:
      task->keys = row.keys;
      task->to = command.to;
      break;
    case Command::Kind::kMerge: {
      const Row& before = *(&row - 1);
      if (before.since_epoch == row.since_epoch) {
        table_.Merge(std::string(row.keys.begin));
        return false;
      }
      task->keys = {before.keys.begin, row.keys.end};
      task->to = row.group;
      break;
    }
  }
  task->from = row.group;
  task->epoch = ++last_epoch_;
  return true;
}

bool Directory::SetMembers(GroupMembers row) {
  auto place = std::lower_bound(
      groups_.begin(), groups_.end(), row.group,
      [](const GroupMembers& one, GroupId group) { return one.group < group; });
  const bool known = place != groups_.end() && place->group == row.group;
  if (row.version != (known ? place->version : 0)) return false;
  if (!known) place = groups_.insert(place, GroupMembers());
  ++row.version;
  *place = std::move(row);
  return true;
}

void Directory::Publish(ShardEpoch epoch) {
  const auto found = Find(epoch);
  if (found == tasks_.end()) return;
  Task& task = *found;
  if (std::exchange(task.published, true)) return;
  const std::string& begin = task.keys.begin;
  if (task.command.kind == Command::Kind::kMerge) {
    table_.Merge(std::string(table_.Find(begin).keys.end));
  }
  table_.Assign(begin, task.to, epoch);
}

void Directory::Finish(ShardEpoch epoch) {
  const auto found = Find(epoch);
  if (found == tasks_.end()) return;
  tasks_.erase(found);
  BeginTasks();
}

// ---- storage in group 1 ----

txn::Batch Directory::DiffBatchFrom(const Directory& before, OpId op) const {
  txn::Batch batch;
  batch.expects.push_back(
      {.key = std::string(kClusterRecordKey), .tag = before.version_});
  const auto put = [&](std::string key, std::string value) {
    batch.ops.push_back({.kind = txn::Op::Kind::kPut,
                         .op = op,
                         .key = std::move(key),
                         .value = std::move(value)});
  };
  put(std::string(kClusterRecordKey),
      EncodeClusterRecord(last_epoch_, paused_, tasks_));
  // Write the groups that have changed. A group's row is never removed.
  for (const GroupMembers& group : groups_) {
    const auto& old = before.groups_;
    if (std::find(old.begin(), old.end(), group) != old.end()) continue;
    std::string row;
    {
      Writer writer(&row);
      EncodeRow(group, writer);
    }
    put(absl::StrCat(kGroupPrefix, group.group.value()), std::move(row));
  }
  const bool first = before.version_ == OpId();
  // Both tables ascend by first key.
  auto old = before.table_.rows().begin();
  const auto end = before.table_.rows().end();
  const auto drop = [&] {
    if (first) return;
    batch.ops.push_back(
        {.kind = txn::Op::Kind::kDelete, .op = op, .key = RowKey(*old)});
  };
  for (const Row& row : table_.rows()) {
    for (; old != end && old->keys.begin < row.keys.begin; ++old) drop();
    const bool same = old != end && *old == row;
    if (first || !same) put(RowKey(row), EncodeRow(row));
    if (old != end && old->keys.begin == row.keys.begin) ++old;
  }
  for (; old != end; ++old) drop();
  return batch;
}

DirectoryRead::DirectoryRead(Directory known, const Table* initial_shards)
    : directory_(std::move(known)), initial_shards_(initial_shards) {
  PrepareRead(Part::kHead);
}

void DirectoryRead::PrepareRead(Part part, const std::string& from) {
  constexpr std::uint32_t kMaxRows = 100'000;
  part_ = part;
  request_ = {};
  if (part != Part::kRows) {
    request_.keys.emplace_back(kClusterRecordKey);
    return;
  }
  const KeyRange rows = RangeOfPrefix(kRowPrefix);
  request_.begin = from.empty() ? std::string(kClusterRecordKey) : from;
  request_.end = rows.end;
  request_.limit = kMaxRows;
}

absl::StatusOr<bool> DirectoryRead::OnResponse(
    const txn::MultiReadResult& response) {
  if (part_ != Part::kRows) {
    if (response.items.size() != 1) {
      return absl::DataLossError("no response from the directory");
    }
    const OpId tag = response.items.front().tag;
    const OpId known = part_ == Part::kHead ? directory_.version_
                                            : partial_directory_->version_;
    if (tag == known) return part_ == Part::kHead ? true : Finish();
    // No directory is stored any more: group 1 was restored from a backup that
    // is older than the first change. Use the initial table again.
    if (tag == OpId()) {
      directory_ = Directory(*initial_shards_);
      return true;
    }
    partial_directory_.emplace();
    rows_.clear();
    has_multiple_pages_ = false;
    PrepareRead(Part::kRows);
    return false;
  }
  for (const txn::ReadItem& item : response.items) {
    WR_RETURN_IF_ERROR(ParseRow(item));
  }
  if (response.has_more) {
    has_multiple_pages_ = true;
    PrepareRead(Part::kRows, response.next_key);
    return false;
  }
  if (!has_multiple_pages_) return Finish();
  PrepareRead(Part::kHeadAgain);
  return false;
}

absl::Status DirectoryRead::ParseRow(const txn::ReadItem& item) {
  const absl::Status damaged = absl::DataLossError(
      absl::StrCat("the directory has a corrupt entry, ", item.key));
  if (item.key == kClusterRecordKey) {
    partial_directory_->version_ = item.tag;
    return DecodeClusterRecord(item.value, &partial_directory_->last_epoch_,
                               &partial_directory_->paused_,
                               &partial_directory_->tasks_)
               ? absl::OkStatus()
               : damaged;
  }
  if (absl::StartsWith(item.key, kGroupPrefix)) {
    return ParseGroup(item) ? absl::OkStatus() : damaged;
  }
  if (!absl::StartsWith(item.key, kRowPrefix)) return absl::OkStatus();
  Reader in(item.value);
  Row& row = rows_.emplace_back();
  row.keys.begin = item.key.substr(kRowPrefix.size());
  row.keys.end = in.String();
  row.group = in.ReadId<GroupId>();
  row.since_epoch = in.ReadId<ShardEpoch>();
  return in.done() ? absl::OkStatus() : damaged;
}

bool DirectoryRead::ParseGroup(const txn::ReadItem& item) {
  std::uint32_t number = 0;
  GroupMembers& group = partial_directory_->groups_.emplace_back();
  Reader in(item.value);
  DecodeRow(in, &group);
  if (!in.done() ||
      !absl::SimpleAtoi(item.key.substr(kGroupPrefix.size()), &number)) {
    return false;
  }
  group.group = GroupId(number);
  return true;
}

absl::StatusOr<bool> DirectoryRead::Finish() {
  // Sort by number, because as text "group/10" is less than "group/2".
  std::sort(partial_directory_->groups_.begin(),
            partial_directory_->groups_.end(),
            [](const auto& a, const auto& b) { return a.group < b.group; });
  WR_ASSIGN_OR_RETURN(
      partial_directory_->table_,
      Table::FromRows(std::move(rows_), directory_.table_.placement()));
  directory_ = *std::move(partial_directory_);
  return true;
}

}  // namespace wringer::shard

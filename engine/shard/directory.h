// The directory of a cluster with shards: which group owns which keys, which
// nodes are members of which group, and which changes are still to be done.
//
// Each change of a shard's owner gets a new number, its epoch (table.h). The
// directory is ordinary data of group 1:
//
//   cluster             the last epoch and the tasks; written by every change
//   group/ + number     the members of a group, if they have ever changed
//   shard/ + first key  a shard: its end key, its group and its epoch
//
// A change is computed from the directory that the caller has read. It is
// written as one batch, which fails unless `cluster` still has the version that
// was read. So concurrent changes never mix, and reading one key shows whether
// anything has changed. Before the first change nothing is stored, and all
// nodes and clients use the cluster's initial table.
//
// A Command requests a split, a move or a merge; a Task is a Command in the
// queue. Tasks begin first in, first out, and up to two run at a time. Running
// tasks have disjoint keys, and each group sends at most one range and receives
// at most one. Their state is stored here and in the logs of the groups
// (mover.h), so if the node that executes them dies, another node continues.
// This file does no I/O.
#ifndef WR_ENGINE_SHARD_DIRECTORY_H_
#define WR_ENGINE_SHARD_DIRECTORY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/shard/members.h"
#include "engine/shard/table.h"
#include "engine/txn/batch.h"
#include "engine/txn/multi_read.h"

namespace wringer::shard {

// A shard's first key is a part of the key of its row in group 1.
inline constexpr std::size_t kMaxFirstKeyBytes = txn::kMaxKeyBytes - 6;

// How many ranges move at the same time.
inline constexpr std::size_t kMaxConcurrentMoves = 2;

struct Command {
  enum class Kind : std::uint8_t {
    kSplit = 0,  // `key` becomes the first key of a shard
    kMove = 1,   // the shard of `key` goes to group `to`
    kMerge = 2,  // the shard of `key` is joined with the one before it
  };
  Kind kind = Kind::kMove;
  std::string key;  // a routing key (placement.h)
  GroupId to{};
  bool operator==(const Command&) const = default;
};

// Returns for example "the shard of k5 is to go to group 3".
std::string CommandText(const Command& command,
                        Placement placement = Placement::kRange);

struct Task {
  Command command;
  // Set when the task begins. A merge has `from` equal to `to`.
  ShardEpoch epoch;  // 0: the task is still waiting
  KeyRange keys{};
  GroupId from{};
  GroupId to{};
  // The table has the new owner; the old one still has to drop its records.
  bool published = false;
  bool operator==(const Task&) const = default;
};

class Directory {
 public:
  explicit Directory(Table initial_shards = {})
      : table_(std::move(initial_shards)) {}

  const Table& table() const { return table_; }
  // Running tasks come first.
  const std::vector<Task>& tasks() const { return tasks_; }
  // The groups whose members have changed since the cluster began, ascending.
  const std::vector<GroupMembers>& groups() const { return groups_; }
  // Replaces the stored members of `row.group` by `row`. False if they have
  // changed since `row` was read (the versions differ).
  bool SetMembers(GroupMembers row);
  // While paused, the balancer starts no splits, moves or merges, and no
  // replacement of a member begins.
  bool paused() const { return paused_; }
  void set_paused(bool paused) { paused_ = paused; }
  // Tag of the last change; 0: nothing was ever changed.
  OpId version() const { return version_; }
  // The table as it will be when all tasks are done.
  Table FinalTable() const;

  // Queues `command`. Returns kFailedPrecondition, with a reason for users, if
  // it would have no effect once all earlier tasks are done. A split at a key
  // that is longer than kMaxFirstKeyBytes happens at a prefix of that key.
  absl::Status Add(Command command);
  // Writes the new owner of the range that moves with `epoch` into the table.
  // Like Finish, does nothing if that was done before.
  void Publish(ShardEpoch epoch);
  // Removes the finished task with `epoch`, so that waiting tasks may begin.
  void Finish(ShardEpoch epoch);

  // The batch that turns `before`, which was read, into this directory.
  // Everything that it writes gets the tag `op`.
  txn::Batch DiffBatchFrom(const Directory& before, OpId op) const;

  bool operator==(const Directory&) const = default;

 private:
  friend class DirectoryRead;

  // Begins as many tasks as possible. Removes the tasks that have no effect,
  // and those that only change the table and so are done at once (such as
  // splits).
  void BeginTasks();
  // True if `command` conflicts with one of the first `running_count` tasks.
  bool MustWait(const Command& command, std::size_t running_count) const;
  bool Begin(Task* task);
  // The running task with `epoch`; end() if it is done.
  std::vector<Task>::iterator Find(ShardEpoch epoch);

  Table table_;
  ShardEpoch last_epoch_;  // includes the epochs of running moves
  std::vector<Task> tasks_;
  std::vector<GroupMembers> groups_;
  bool paused_ = false;
  OpId version_;
};

// Reads the newest directory from group 1: first `cluster`, and the rest only
// if `cluster` has changed. If the rows need several reads, which see different
// points in time, `cluster` is read again at the end to check that nothing has
// changed.
class DirectoryRead {
 public:
  // `initial_shards` is the initial table, and must outlive this object.
  DirectoryRead(Directory known, const Table* initial_shards);

  // The next read to send.
  const txn::MultiRead& request() const { return request_; }
  // Returns true if there is nothing more to read; kDataLoss if a row or the
  // response is corrupt; kInvalidArgument if the shards do not cover all keys.
  absl::StatusOr<bool> OnResponse(const txn::MultiReadResult& response);
  // REQUIRES: OnResponse returned true.
  const Directory& result() const { return directory_; }

 private:
  enum class Part : std::uint8_t { kHead, kRows, kHeadAgain };

  void PrepareRead(Part part, const std::string& from = "");
  absl::Status ParseRow(const txn::ReadItem& item);
  // False if the item is corrupt.
  bool ParseGroup(const txn::ReadItem& item);
  absl::StatusOr<bool> Finish();

  Directory directory_;
  const Table* initial_shards_;
  Part part_ = Part::kHead;
  txn::MultiRead request_;
  bool has_multiple_pages_ = false;
  std::optional<Directory> partial_directory_;  // the part that was read so far
  std::vector<Row> rows_;
};

// cluster:   1 u8 · last epoch varint · paused bool · count, tasks: kind u8 ·
//            key bytes · to varint · epoch varint · begin bytes · end bytes ·
//            from varint · to varint · published bool
// group/...: as in members.h
// shard/...: end bytes · group varint · since varint

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_DIRECTORY_H_

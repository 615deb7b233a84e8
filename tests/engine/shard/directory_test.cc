// The directory as clients read and change it. Group 1 is a map here.
#include "engine/shard/directory.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "tests/engine/shard/shard_testing.h"

namespace wringer::shard {
namespace {

const Directory kBorn(Table({"m"}));

class Group1 {
 public:
  // False if the directory had changed since `before` was read.
  bool Write(const Directory& before, const Directory& after) {
    const auto result = txn::Execute(
        after.DiffBatchFrom(before, OpId{++last_op_}),
        [this](Slice key) -> absl::StatusOr<txn::Version> {
          return items_[std::string(key)];
        },
        [this](Slice key, const txn::Version& version) {
          items_[std::string(key)] = version;
        });
    EXPECT_TRUE(result.ok());
    return !result->failed_expect_index;
  }

  // Answers a range with `at_once` items at most.
  txn::MultiReadResult Answer(const txn::MultiRead& read,
                              std::size_t at_once = 100) {
    ++reads;
    txn::MultiReadResult result;
    if (!read.keys.empty()) {
      const txn::Version& head = items_[read.keys[0]];
      result.items.push_back(
          {.found = head.value.has_value(), .tag = head.tag});
      return result;
    }
    for (const auto& [key, version] : items_) {
      if (key < read.begin || key >= read.end || !version.value) continue;
      if (result.items.size() == at_once) {
        result.has_more = true;
        result.next_key = key;
        break;
      }
      result.items.push_back({key, true, version.tag, *version.value});
    }
    return result;
  }

  Directory Read(const Directory& known, std::size_t at_once = 100) {
    DirectoryRead read(known, &kBorn.table());
    for (;;) {
      const auto done = read.OnResponse(Answer(read.request(), at_once));
      EXPECT_TRUE(done.ok()) << done.status();
      if (!done.ok() || *done) return read.result();
    }
  }

  int reads = 0;

 private:
  std::map<std::string, txn::Version> items_;
  std::uint64_t last_op_ = 0;
};

Directory With(Directory directory, const Command& command) {
  EXPECT_TRUE(directory.Add(command).ok());
  return directory;
}
void Complete(Directory* directory) {
  const ShardEpoch epoch = directory->tasks().front().epoch;
  directory->Publish(epoch);
  directory->Finish(epoch);
}

TEST(ShardDirectory, EmptyDirectoryYieldsTheInitialShardTable) {
  Group1 group;
  EXPECT_EQ(group.Read(kBorn), kBorn);
  EXPECT_EQ(group.reads, 1);
}

TEST(ShardDirectory, ChangesRoundTripThroughPagedReads) {
  Group1 group;
  Directory split = With(kBorn, {Command::Kind::kSplit, "d"});
  ASSERT_TRUE(group.Write(kBorn, split));
  const Directory read = group.Read(kBorn);
  EXPECT_EQ(read.table(), split.table());
  EXPECT_EQ(read.table().rows().size(), 3u);
  Directory moving = With(read, {Command::Kind::kMove, "e", kB});
  ASSERT_TRUE(group.Write(read, moving));
  for (const std::size_t at_once : {1u, 2u, 100u}) {
    const Directory newer = group.Read(read, at_once);
    EXPECT_EQ(newer.table(), moving.table());
    EXPECT_EQ(newer.tasks(), moving.tasks());
  }
}

// Group 1 would refuse a longer key, and so every later change.
TEST(ShardDirectory, SplitAtAMaximumLengthKeyFitsTheKeySizeLimit) {
  const std::string key(txn::kMaxKeyBytes, 'd');
  const Directory split = With(kBorn, {Command::Kind::kSplit, key});
  EXPECT_EQ(split.table().rows().size(), 3u);
  for (const txn::Op& op : split.DiffBatchFrom(kBorn, OpId(1)).ops) {
    EXPECT_LE(op.key.size(), txn::kMaxKeyBytes);
  }
}

TEST(ShardDirectory, RefreshingAnUnchangedDirectoryCostsOneRead) {
  Group1 group;
  ASSERT_TRUE(group.Write(kBorn, With(kBorn, {Command::Kind::kSplit, "d"})));
  const Directory read = group.Read(kBorn);
  group.reads = 0;
  EXPECT_EQ(group.Read(read), read);
  EXPECT_EQ(group.reads, 1);
}

TEST(ShardDirectory, OnlyTheFirstOfTwoConcurrentUpdatesSucceeds) {
  Group1 group;
  EXPECT_TRUE(group.Write(kBorn, With(kBorn, {Command::Kind::kSplit, "d"})));
  EXPECT_FALSE(group.Write(kBorn, With(kBorn, {Command::Kind::kSplit, "e"})));
  EXPECT_EQ(group.Read(kBorn).table().rows()[1].keys.begin, "d");
}

TEST(ShardDirectory, PagedReadRestartsAfterAConcurrentUpdate) {
  Group1 group;
  Directory first = With(kBorn, {Command::Kind::kSplit, "d"});
  ASSERT_TRUE(group.Write(kBorn, first));
  first = group.Read(kBorn);
  DirectoryRead read(kBorn, &kBorn.table());
  for (int i = 0; i < 3; ++i) {
    ASSERT_FALSE(*read.OnResponse(group.Answer(read.request(), 1)));
  }
  const Directory second = With(first, {Command::Kind::kMove, "a", kB});
  ASSERT_TRUE(group.Write(first, second));
  while (!*read.OnResponse(group.Answer(read.request(), 1))) {
  }
  EXPECT_EQ(read.result().tasks(), second.tasks());
}

TEST(ShardDirectory, CommandsAreExecutedInSubmissionOrder) {
  Directory directory = With(kBorn, {Command::Kind::kMove, "a", kB});
  directory = With(directory, {Command::Kind::kSplit, "d"});
  directory = With(directory, {Command::Kind::kMove, "a", kA});
  ASSERT_EQ(directory.tasks().size(), 3u);
  EXPECT_EQ(directory.tasks()[0].keys, (KeyRange{"", "m"}));
  EXPECT_EQ(directory.tasks()[0].epoch, ShardEpoch{1});
  EXPECT_EQ(directory.table(), kBorn.table());
  Complete(&directory);
  // A split changes only the directory, so it is done at once, and the next
  // move has begun.
  ASSERT_EQ(directory.tasks().size(), 1u);
  EXPECT_EQ(directory.tasks()[0].keys, (KeyRange{"", "d"}));
  Complete(&directory);
  EXPECT_EQ(directory.table().Find("a").group, kA);
  EXPECT_EQ(directory.table().Find("e").group, kB);
  EXPECT_EQ(directory.table().epoch(), ShardEpoch{2});
}

// Groups 2, 3, 4 and 5 own a, e, i and n.
const Directory kFour(Table({"d", "h", "m"}));

std::size_t UnderWay(const Directory& directory) {
  std::size_t count = 0;
  for (const Task& task : directory.tasks()) {
    if (task.epoch != ShardEpoch()) ++count;
  }
  return count;
}

TEST(ShardDirectory, ConcurrentMovesCanFinishInAnyOrder) {
  Directory directory = With(kFour, {Command::Kind::kMove, "a", GroupId{4}});
  directory = With(directory, {Command::Kind::kMove, "e", GroupId{5}});
  directory = With(directory, {Command::Kind::kMove, "i", GroupId{2}});
  EXPECT_EQ(directory.tasks().size(), 3u);
  EXPECT_EQ(UnderWay(directory), 2u);
  directory.Publish(ShardEpoch{2});
  directory.Publish(ShardEpoch{1});
  EXPECT_EQ(directory.table().Find("a").since_epoch, ShardEpoch{1});
  EXPECT_EQ(directory.table().Find("e").group, GroupId{5});
  EXPECT_EQ(directory.table().epoch(), ShardEpoch{2});
  directory.Finish(ShardEpoch{2});
  EXPECT_EQ(directory.tasks()[0].epoch, ShardEpoch{1});
  EXPECT_EQ(directory.tasks()[1].epoch, ShardEpoch{3});
}

TEST(ShardDirectory, EachGroupSendsAndReceivesOneRangeAtATime) {
  const Directory first = With(kFour, {Command::Kind::kMove, "a", GroupId{4}});
  const Command to_same{Command::Kind::kMove, "e", GroupId{4}};
  EXPECT_EQ(UnderWay(With(first, to_same)), 1u);
  const Command back{Command::Kind::kMove, "i", GroupId{2}};
  EXPECT_EQ(UnderWay(With(first, back)), 2u);
  const Directory split = With(kFour, {Command::Kind::kSplit, "b"});
  const Command from_same{Command::Kind::kMove, "b", GroupId{5}};
  EXPECT_EQ(UnderWay(With(With(split, {Command::Kind::kMove, "a", GroupId{4}}),
                          from_same)),
            1u);
}

TEST(ShardDirectory, SplitWaitsWhileItsRangeIsMoving) {
  const Directory moving = With(kFour, {Command::Kind::kMove, "a", GroupId{4}});
  EXPECT_EQ(With(moving, {Command::Kind::kSplit, "b"}).tasks().size(), 2u);
  const Directory other = With(moving, {Command::Kind::kSplit, "e"});
  EXPECT_EQ(other.tasks().size(), 1u);
  EXPECT_EQ(other.table().rows().size(), 5u);
}

TEST(ShardDirectory, NoOpAndInvalidCommandsAreRejected) {
  Directory directory = With(kBorn, {Command::Kind::kMove, "a", kB});
  EXPECT_FALSE(directory.Add({Command::Kind::kMove, "b", kB}).ok());
  EXPECT_FALSE(directory.Add({Command::Kind::kSplit, "m"}).ok());
  EXPECT_FALSE(directory.Add({Command::Kind::kMerge, "a"}).ok());
  EXPECT_TRUE(directory.Add({Command::Kind::kMerge, "m"}).ok());
  EXPECT_FALSE(kBorn.tasks().size() > 0 ||
               Directory(kBorn).Add({Command::Kind::kMerge, "m"}).ok());
}

TEST(ShardDirectory, MergingShardsOfDifferentEpochsNeedsATaskInTheirGroup) {
  Directory directory = With(kBorn, {Command::Kind::kMove, "a", kB});
  Complete(&directory);
  directory = With(directory, {Command::Kind::kMerge, "n"});
  ASSERT_EQ(directory.tasks().size(), 1u);
  EXPECT_EQ(directory.tasks()[0].keys, KeyRange{});
  EXPECT_EQ(directory.tasks()[0].from, kB);
  Complete(&directory);
  ASSERT_EQ(directory.table().rows().size(), 1u);
  EXPECT_EQ(directory.table().rows()[0].since_epoch, ShardEpoch{2});
  directory = With(directory, {Command::Kind::kSplit, "d"});
  directory = With(directory, {Command::Kind::kMerge, "d"});
  EXPECT_TRUE(directory.tasks().empty());  // of one epoch: only the table
  EXPECT_EQ(directory.table().rows().size(), 1u);
}

TEST(ShardDirectory, PublishAndFinishAreIdempotent) {
  Directory directory = With(kBorn, {Command::Kind::kMove, "a", kB});
  directory.Publish(ShardEpoch{1});
  const Directory published = directory;
  directory.Publish(ShardEpoch{1});
  EXPECT_EQ(directory, published);
  directory.Finish(ShardEpoch{1});
  const Directory finished = directory;
  directory.Publish(ShardEpoch{1});
  directory.Finish(ShardEpoch{1});
  EXPECT_EQ(directory, finished);
}

TEST(ShardDirectory, StoresGroupMembershipAndRejectsStaleUpdates) {
  Group1 group;
  const GroupMembers ten{GroupId{10}, 0, {NodeId{1}, NodeId{2}}, {NodeId{3}}};
  const GroupMembers two{GroupId{2}, 0, {NodeId{4}}, {}};
  Directory changed = kBorn;
  EXPECT_TRUE(changed.SetMembers(ten));
  EXPECT_TRUE(changed.SetMembers(two));
  ASSERT_TRUE(group.Write(kBorn, changed));
  Directory read = group.Read(kBorn);
  EXPECT_EQ(read.groups(), changed.groups());
  ASSERT_EQ(read.groups().size(), 2u);
  EXPECT_EQ(read.groups()[0].group, GroupId{2});
  EXPECT_EQ(read.table(), kBorn.table());
  // A change of an older row is refused.
  EXPECT_FALSE(read.SetMembers(two));
  GroupMembers newer = read.groups()[0];
  newer.members = {NodeId{5}};
  const Directory before = read;
  EXPECT_TRUE(read.SetMembers(newer));
  ASSERT_TRUE(group.Write(before, read));
  EXPECT_EQ(group.Read(before).groups(), read.groups());
}

TEST(ShardDirectory, ReaderRevertsToTheInitialTableAfterARestore) {
  Group1 group;
  ASSERT_TRUE(group.Write(kBorn, With(kBorn, {Command::Kind::kSplit, "d"})));
  EXPECT_EQ(Group1().Read(group.Read(kBorn)), kBorn);
}

TEST(ShardDirectory, CorruptRowsAreRejected) {
  DirectoryRead read(kBorn, &kBorn.table());
  ASSERT_FALSE(*read.OnResponse({.items = {{.found = true, .tag = OpId{1}}}}));
  txn::MultiReadResult rows;
  rows.items.push_back({"cluster", true, OpId{1}, "nonsense"});
  EXPECT_FALSE(read.OnResponse(rows).ok());
}

}  // namespace
}  // namespace wringer::shard

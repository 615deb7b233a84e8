// A mover between two groups, which are maps here. Everything written during
// the move, the new group ends with the records of the old one.
#include "engine/shard/mover.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/shard/ownership.h"
#include "tests/engine/shard/shard_testing.h"

namespace wringer::shard {
namespace {

struct Item {
  OpId tag;
  std::string value;
  LogIndex at;
};

class Group {
 public:
  explicit Group(const std::vector<KeyRange>& initial_shards)
      : owned(initial_shards) {}

  bool Put(const std::string& key, std::string value) {
    if (!owned.Owns(key, ShardEpoch{0})) return false;
    ++last;
    items[key] = {OpId{last.value()}, std::move(value), last};
    return true;
  }

  txn::MultiReadResult Read(const txn::MultiRead& read) const {
    constexpr std::size_t kAtOnce = 10;
    txn::MultiReadResult result;
    RangeSummary contents;
    for (const auto& [key, item] : items) {
      if (!KeyRange{read.begin, read.end}.Contains(key)) continue;
      if (contents.count == kAtOnce) {
        result.has_more = true;
        result.next_key = key;
        break;
      }
      contents.Add(key, false, item.tag, item.value, false);
      if (item.at <= *read.changed_after) continue;
      result.items.push_back({key, true, item.tag, item.value});
    }
    result.count = contents.count;
    result.digest = contents.digest;
    return result;
  }

  ChangeResult Execute(const Change& change) {
    ++last;
    ChangeResult result{.status = owned.Apply(change)};
    if (result.status != ChangeResult::Status::kDone) return result;
    if (change.kind == Change::Kind::kImport) {
      for (const Record& r : change.records)
        items[r.key] = {r.tag, r.value, last};
      RangeSummary contents;
      for (const auto& [key, item] : items) {
        if (change.keys.Contains(key)) {
          contents.Add(key, false, item.tag, item.value, false);
        }
      }
      owned.SetSummary(change.keys.begin, contents);
    }
    if (change.kind == Change::Kind::kDrop) {
      std::erase_if(items, [&](const auto& item) {
        return change.keys.Contains(item.first);
      });
      owned.OnEmptied(change.keys.begin);
    }
    return result;
  }

  Ownership owned;
  std::map<std::string, Item> items;
  LogIndex last;
};

TEST(ShardMover, CopiesConcurrentWritesAndToleratesRepeatedSteps) {
  Group a(std::vector<KeyRange>{{.begin = "", .end = "p"}});
  Group b(std::vector<KeyRange>{{.begin = "p", .end = ""}});
  for (int i = 0; i < 95; ++i) ASSERT_TRUE(a.Put(absl::StrCat("k", i), "old"));
  ASSERT_TRUE(a.Put("a", "stays"));
  std::map<std::string, std::string> written;
  Mover mover(
      {.keys = {"k", "l"}, .from = kA, .to = kB, .epoch = ShardEpoch{1}});
  int steps = 0;
  for (; mover.step().kind != Step::Kind::kDone; ++steps) {
    ASSERT_LT(steps, 1000);
    ASSERT_NE(mover.step().kind, Step::Kind::kFailed);
    EXPECT_FALSE(a.owned.Owns("k1", ShardEpoch{9}) &&
                 b.owned.Owns("k1", ShardEpoch{9}));
    const std::string key = absl::StrCat("k", steps * 7 % 120);
    if (a.Put(key, absl::StrCat("new", steps))) {
      written[key] = absl::StrCat("new", steps);
    }
    const Step step = mover.step();
    Group& group = step.group == kA ? a : b;
    if (step.kind == Step::Kind::kPublish) {
      mover.OnPublished();
    } else if (step.kind == Step::Kind::kRead) {
      mover.OnRead(group.Read(step.read), group.last);
    } else {
      group.Execute(step.change);  // the answer is lost, and it is sent again
      mover.OnChanged(group.Execute(step.change));
    }
  }
  EXPECT_GT(written.size(), 10u);
  for (const auto& [key, value] : written) EXPECT_EQ(b.items[key].value, value);
  EXPECT_GE(b.items.size(), 95u);
  EXPECT_EQ(a.items.size(), 1u);
  EXPECT_TRUE(b.owned.Owns("k1", ShardEpoch{1}));
  EXPECT_TRUE(a.owned.Owns("a", ShardEpoch{0}));
}

TEST(PartSizeController, ChunkSizeGrowsUntilItCausesQueueing) {
  // The size after 20 parts, if a record takes `each` on the link.
  const auto reached = [](Nanos round_trip, Nanos each) {
    PartSizeController size;
    for (int i = 0; i < 20; ++i) {
      const std::uint32_t records = std::min(size.records(), 4096u);
      size.OnImported(records, round_trip + records * each);
    }
    return size.records();
  };
  EXPECT_GE(reached(kMillisecond, kMicrosecond), 4096u);
  EXPECT_GE(reached(300 * kMillisecond, kMicrosecond), 4096u);
  EXPECT_GE(reached(kMillisecond, kMillisecond), 32u);
  EXPECT_LE(reached(kMillisecond, kMillisecond), 64u);
  EXPECT_EQ(reached(kMillisecond, 20 * kMillisecond), 8u);
}

TEST(ShardMover, RecopiesTheRangeIfATombstoneWasPurgedDuringTheMove) {
  Group a(std::vector<KeyRange>{KeyRange{}});
  Group b(std::vector<KeyRange>{});
  ASSERT_TRUE(a.Put("j", "purged") && a.Put("k", "v"));
  Mover mover({.keys = {}, .from = kA, .to = kB, .epoch = ShardEpoch{1}});
  std::string steps;  // the urgent ones in upper case
  while (mover.step().kind == Step::Kind::kRead ||
         mover.step().kind == Step::Kind::kChange) {
    const Step step = mover.step();
    Group& group = step.group == kA ? a : b;
    const bool reads = step.kind == Step::Kind::kRead;
    steps += mover.StepIsUrgent() ? (reads ? 'R' : 'C') : (reads ? 'r' : 'c');
    if (reads) {
      mover.OnRead(group.Read(step.read), group.last);
      a.items.erase("j");
      continue;
    }
    const ChangeResult result = group.Execute(step.change);
    if (result.status == ChangeResult::Status::kSummaryMismatch)
      b.items.clear();
    mover.OnChanged(result);
  }
  // Read, import, freeze, read, grant; then read, import, grant.
  EXPECT_EQ(steps, "rcCRCrcC");
  EXPECT_EQ(mover.step().kind, Step::Kind::kPublish);
  EXPECT_EQ(b.items.size(), 1u);
}

TEST(ShardMover, FailsIfTheDestinationHoldsUnexpectedData) {
  Group a(std::vector<KeyRange>{KeyRange{}});
  Group b(std::vector<KeyRange>{});
  ASSERT_TRUE(a.Put("k", "v"));
  b.items["j"] = {OpId{5}, "left behind", LogIndex{1}};
  Mover mover({.keys = {}, .from = kA, .to = kB, .epoch = ShardEpoch{1}});
  while (mover.step().kind == Step::Kind::kRead ||
         mover.step().kind == Step::Kind::kChange) {
    const Step step = mover.step();
    Group& group = step.group == kA ? a : b;
    if (step.kind == Step::Kind::kRead) {
      mover.OnRead(group.Read(step.read), group.last);
    } else {
      mover.OnChanged(group.Execute(step.change));
    }
  }
  EXPECT_EQ(mover.step().kind, Step::Kind::kFailed);
  EXPECT_FALSE(b.owned.Owns("k", ShardEpoch{9}));
}

}  // namespace
}  // namespace wringer::shard

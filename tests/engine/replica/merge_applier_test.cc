#include "engine/replica/state/merge_applier.h"

#include <gtest/gtest.h>

#include "engine/replication/dotted.h"
#include "tests/engine/replica/parts_fixture.h"

namespace wringer::replica {
namespace {

using replication::Merge;
using replication::StoreOpId;
using replication::StoreReadDone;
using replication::StoreScanDone;
using replication::StoreSpace;
using replication::Version;
using replication::VersionedValue;

Version V(std::uint64_t time, std::uint32_t node = 1) {
  return {.time = time, .node = NodeId{node}, .op = OpId{time}};
}

class MergeApplierTest : public ::testing::Test {
 protected:
  void SetUp() override {
    options_.engine.wal.sync = wal::SyncPolicy::kGroup;
    node_.Run([&] {
      ASSERT_TRUE(engine_.Open().ok());
      ASSERT_TRUE(applier_.Load().ok());
      applier_.Start();
    });
  }
  ~MergeApplierTest() override { node_.Kill(); }

  StoreOpId Put(const std::string& key, Version version,
                const std::string& value, bool tombstone = false) {
    return Give({.op = next_,
                 .space = StoreSpace::kData,
                 .owner = {},
                 .key = key,
                 .value = {version, tombstone, value},
                 .remove = false});
  }
  // Removes the tombstone of that version.
  StoreOpId Collect(const std::string& key, Version version) {
    return Give({.op = {},
                 .space = StoreSpace::kData,
                 .owner = {},
                 .key = key,
                 .value = {version, true, ""},
                 .remove = true});
  }
  StoreOpId Give(Merge merge) {
    merge.op = next_;
    ++next_;
    applier_.Submit(merge);
    return merge.op;
  }
  void Settle() { node_.Wait(100 * kMillisecond); }
  std::optional<VersionedValue> Read(const std::string& key) {
    applier_.Submit(replication::StoreRead{.op = next_, .key = key});
    ++next_;
    Settle();
    return host_.Steps<StoreReadDone>().back().stored_value;
  }
  StoreScanDone Scan(StoreSpace space, NodeId owner, const std::string& from,
                     std::size_t limit) {
    applier_.Submit(replication::StoreScan{.op = next_,
                                           .space = space,
                                           .owner = owner,
                                           .start_key = from,
                                           .limit = limit});
    ++next_;
    Settle();
    return host_.Steps<StoreScanDone>().back();
  }

  fakes::TestNode node_{nullptr};
  ReplicaOptions options_;
  fakes::FakeEngine::Image image_;
  fakes::FakeEngine engine_{&image_};
  RecordingHost host_;
  MergeApplier applier_{options_, node_.env(), &engine_, &host_};
  StoreOpId next_{1};
};

TEST_F(MergeApplierTest, TheGreaterVersionWinsInAnyOrder) {
  Put("k", V(2), "new");
  Put("k", V(1), "old");
  Settle();
  EXPECT_EQ(Read("k")->value, "new");
  Put("k", V(3), "newer");
  Settle();
  EXPECT_EQ(Read("k")->value, "newer");
}

TEST_F(MergeApplierTest, AReadIsDroppedAfterItsDeadline) {
  Put("k", V(1), "v");
  Settle();
  applier_.Submit(
      replication::StoreRead{.op = StoreOpId{9}, .key = "k", .deadline = 0});
  Settle();
  ASSERT_EQ(host_.Steps<StoreReadDone>().size(), 1u);
  EXPECT_FALSE(host_.Steps<StoreReadDone>().back().ok);
  EXPECT_EQ(Read("k")->value, "v");
}

TEST_F(MergeApplierTest, ContinuousWritesToAKeyDoNotStarveReads) {
  std::uint64_t time = 1;
  engine_.while_applying = [&] {
    node_.env()->fibers->Sleep(10 * kMillisecond);
    Put("k", V(++time), "v");
  };
  Put("k", V(time), "v");
  node_.Wait(5 * kMillisecond);
  applier_.Submit(replication::StoreRead{.op = StoreOpId{99}, .key = "k"});
  Settle();
  ASSERT_EQ(host_.Steps<StoreReadDone>().size(), 1u);
  EXPECT_EQ(host_.Steps<StoreReadDone>().back().stored_value->version, V(1));
}

TEST_F(MergeApplierTest, MergeResultReportsTheWinningVersion) {
  const StoreOpId first = Put("k", V(5), "a");
  const StoreOpId second = Put("k", V(3), "b");
  Settle();
  ASSERT_EQ(host_.merged.size(), 2u);
  EXPECT_EQ(host_.merged[0], std::make_pair(first, V(5)));
  EXPECT_EQ(host_.merged[1], std::make_pair(second, V(5)));
}

TEST_F(MergeApplierTest, QueuedMergesShareOneWriteBatch) {
  const std::uint64_t before = engine_.batches;
  for (std::uint64_t i = 1; i <= 10; ++i) {
    Put("k" + std::to_string(i % 3), V(i), "v");
  }
  Settle();
  EXPECT_EQ(engine_.batches, before + 1);
  EXPECT_EQ(host_.merged.size(), 10u);
}

TEST_F(MergeApplierTest, RepeatingAMergeChangesNothing) {
  Put("k", V(1), "v");
  Settle();
  const std::uint64_t digest = applier_.state_digest();
  const std::uint64_t batches = engine_.batches;
  Put("k", V(1), "v");
  Settle();
  EXPECT_EQ(applier_.state_digest(), digest);
  EXPECT_EQ(engine_.batches, batches);
  EXPECT_EQ(host_.merged.size(), 2u);
}

TEST_F(MergeApplierTest, TombstoneWinsOverAnOlderValue) {
  Put("k", V(1), "v");
  Put("k", V(2), "", /*tombstone=*/true);
  Put("k", V(1), "v");
  Settle();
  EXPECT_TRUE(Read("k")->tombstone);
}

TEST_F(MergeApplierTest, PurgeDoesNotRemoveANewerVersion) {
  Put("k", V(5), "", true);
  Settle();
  Collect("k", V(4));
  Settle();
  EXPECT_TRUE(Read("k").has_value());
  Collect("k", V(5));
  Settle();
  EXPECT_FALSE(Read("k").has_value());
  EXPECT_EQ(applier_.state_digest(), 0u);
}

// A scan finds a deletion whose time is over. Before it is removed, a write
// that did not know of the deletion joins it.
TEST_F(MergeApplierTest, PurgeKeepsAConcurrentValue) {
  const VersionedValue deletion =
      replication::ApplyWrite({}, {V(5), /*tombstone=*/true, ""}, false);
  const auto give = [this](const VersionedValue& value, bool remove) {
    Give({.op = {},
          .space = StoreSpace::kData,
          .owner = {},
          .key = "k",
          .value = value,
          .remove = remove});
    Settle();
  };
  give(deletion, false);
  give(replication::ApplyWrite({}, {V(4, /*node=*/2), false, "v"}, false),
       false);
  give(deletion, /*remove=*/true);
  ASSERT_TRUE(Read("k").has_value());
  EXPECT_EQ(replication::RegisterVersions(*Read("k")).size(), 2u);
}

TEST_F(MergeApplierTest, ReportsAPurgeEvenIfAnOlderValueIsWrittenNext) {
  Put("k", V(5), "", /*tombstone=*/true);
  Settle();
  host_.changes.clear();
  const std::uint64_t before = engine_.batches;
  Collect("k", V(5));
  Put("k", V(1), "old");
  Settle();
  EXPECT_EQ(engine_.batches, before + 1);
  EXPECT_EQ(host_.changes, (std::vector<Version>{V(5), Version{}, V(1)}));
}

// Two scans may find the same tombstone. In between, another owner may bring
// the deleted value back, and the second removal deletes it again.
TEST_F(MergeApplierTest, ReportsTheTombstoneWhenAPurgeDeletesAnOlderValue) {
  Put("k", V(1), "old");
  Settle();
  host_.changes.clear();
  Collect("k", V(5));
  Settle();
  EXPECT_FALSE(Read("k").has_value());
  EXPECT_EQ(host_.changes, (std::vector<Version>{V(5), Version{}}));
}

TEST_F(MergeApplierTest, ReportsAPurgeEvenIfItsWriteHasAnUnknownOutcome) {
  Put("k", V(5), "", /*tombstone=*/true);
  Settle();
  engine_.apply_status = absl::DataLossError("the outcome is unknown");
  Collect("k", V(5));
  Settle();
  EXPECT_FALSE(host_.halted.ok());
  EXPECT_EQ(host_.stored.at("\1k"), Version{});
}

TEST_F(MergeApplierTest, PurgeOnAFullDiskReportsTheTombstoneAsKept) {
  Put("k", V(5), "", /*tombstone=*/true);
  Settle();
  engine_.apply_status = absl::ResourceExhaustedError("full");
  Collect("k", V(5));
  Settle();
  EXPECT_EQ(host_.stored.at("\1k"), V(5));
}

TEST_F(MergeApplierTest, HintsAreStoredPerNodeAndExcludedFromTheDigest) {
  const auto hint = [&](std::uint32_t owner, const std::string& key) {
    Give({.op = {},
          .space = StoreSpace::kHint,
          .owner = NodeId{owner},
          .key = key,
          .value = {V(1), false, "v"},
          .remove = false});
  };
  hint(2, "a");
  hint(2, "b");
  hint(3, "c");
  Settle();
  const StoreScanDone scan = Scan(StoreSpace::kHint, NodeId{2}, "", 10);
  ASSERT_EQ(scan.items.size(), 2u);
  EXPECT_EQ(scan.items[0].first, "a");
  EXPECT_EQ(scan.items[1].first, "b");
  EXPECT_FALSE(scan.more);
  EXPECT_EQ(applier_.state_digest(), 0u);
}

TEST_F(MergeApplierTest, ReportsStoredValuesOnceTheyAreDurable) {
  Put("k", V(5), "a");
  EXPECT_TRUE(host_.stored.empty());
  Settle();
  EXPECT_EQ(host_.stored.at("\1k"), V(5));
  Put("k", V(4), "older");
  Settle();
  EXPECT_EQ(host_.stored.at("\1k"), V(5));
  RecordingHost after;
  MergeApplier boot(options_, node_.env(), &engine_, &after);
  node_.Run([&] { ASSERT_TRUE(boot.Load().ok()); });
  EXPECT_EQ(after.stored.at("\1k"), V(5));
}

TEST_F(MergeApplierTest, ScanStopsAtItsLimitAndReportsMoreRows) {
  for (const char* key : {"a", "b", "c"}) Put(key, V(1), "v");
  Settle();
  const StoreScanDone first = Scan(StoreSpace::kData, {}, "", 2);
  ASSERT_EQ(first.items.size(), 2u);
  EXPECT_TRUE(first.more);
  const StoreScanDone rest = Scan(StoreSpace::kData, {}, "c", 2);
  ASSERT_EQ(rest.items.size(), 1u);
  EXPECT_FALSE(rest.more);
}

TEST_F(MergeApplierTest, ScanPageOfLargeValuesFitsInOneMessage) {
  Put("a", V(1), std::string(2 << 20, 'v'));
  for (const char* key : {"b", "c", "d"}) {
    Put(key, V(1), std::string(600 << 10, 'v'));
  }
  Settle();
  const StoreScanDone first = Scan(StoreSpace::kData, {}, "", 128);
  EXPECT_EQ(first.items.size(), 1u);  // a page is never empty
  EXPECT_TRUE(first.more);
  const StoreScanDone second = Scan(StoreSpace::kData, {}, "b", 128);
  EXPECT_EQ(second.items.size(), 2u);
  EXPECT_TRUE(second.more);
}

TEST_F(MergeApplierTest, QueuedScansDoNotStarveReads) {
  constexpr std::size_t kScans = 10;
  Settle();
  for (std::size_t i = 0; i < kScans; ++i) {
    applier_.Submit(replication::StoreScan{
        .op = StoreOpId{i + 1}, .owner = {}, .start_key = "", .limit = 1});
  }
  applier_.Submit(replication::StoreRead{.op = StoreOpId{99}, .key = "k"});
  Settle();
  ASSERT_EQ(host_.steps.size(), kScans + 1);
  EXPECT_TRUE(std::holds_alternative<StoreScanDone>(host_.steps.back()));
}

TEST_F(MergeApplierTest, MergeFailsOnAFullDiskAndSucceedsOnRetry) {
  engine_.apply_status = absl::ResourceExhaustedError("full");
  const StoreOpId op = Put("k", V(1), "v");
  Settle();
  EXPECT_TRUE(host_.merged.empty());
  EXPECT_EQ(host_.failed, std::vector<StoreOpId>{op});
  EXPECT_TRUE(host_.halted.ok());
  engine_.apply_status = absl::OkStatus();
  Put("k", V(1), "v");
  Settle();
  EXPECT_EQ(host_.merged.size(), 1u);
}

TEST_F(MergeApplierTest, DigestIsUnchangedAfterAReload) {
  Put("a", V(1), "1");
  Put("b", V(2), "2");
  Settle();
  const std::uint64_t kept = applier_.state_digest();
  node_.Run([&] { ASSERT_TRUE(applier_.Load().ok()); });
  EXPECT_EQ(applier_.state_digest(), kept);
}

}  // namespace
}  // namespace wringer::replica

// What faults do to the disk of a node, and what the node may notice.
#include "sim/world/fault/node_disk.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/sim/world/disk/disk_fixture.h"

namespace wringer::sim {
namespace {

class NodeDiskTest : public testing::Test {
 protected:
  NodeDiskTest() {
    node_.on_losses = [this](const DiskLosses& losses) {
      told_.push_back(losses);
    };
  }
  IoFaultId AddFault(DiskOp op, Slice path) {
    IoFault fault;
    fault.op = op;
    fault.path = std::string(path);
    return d_.disk().AddFault(fault);
  }

  void Overwrite(Slice path, Slice bytes) {
    auto file = d_.Open(path);
    ASSERT_TRUE(file->WriteAt(0, bytes).ok());
    ASSERT_TRUE(file->DataSync().ok());
  }

  TestDisk d_;
  NodeDisk node_{&d_.disk()};
  std::vector<DiskLosses> told_;
};

TEST_F(NodeDiskTest, StrictestOfOverlappingSpaceLimitsApplies) {
  const DiskCondition roomy{.spare_bytes = 1 << 20};
  const DiskCondition full{.spare_bytes = 0};
  const std::uint64_t before = d_.disk().free_bytes();
  node_.AddCondition(&roomy);
  EXPECT_LE(d_.disk().free_bytes(), std::uint64_t{1} << 20);
  node_.AddCondition(&full);
  EXPECT_EQ(d_.disk().free_bytes(), 0u);
  node_.RemoveCondition(&full);
  EXPECT_GT(d_.disk().free_bytes(), 0u);
  node_.RemoveCondition(&roomy);
  EXPECT_EQ(d_.disk().free_bytes(), before);
}

TEST_F(NodeDiskTest, SecondDiskFullFaultDoesNotFreeSpace) {
  const DiskCondition first{.spare_bytes = 16 << 10};
  const DiskCondition second{.spare_bytes = 8 << 10};
  node_.AddCondition(&first);
  d_.Install("/file", Fill('a', 12 << 10));
  ASSERT_EQ(d_.disk().free_bytes(), 4096u);
  node_.AddCondition(&second);
  EXPECT_EQ(d_.disk().free_bytes(), 4096u);
}

TEST_F(NodeDiskTest, IgnoredSyncsLoseDataAtTheNextPowerLoss) {
  DiskCondition lies;
  lies.ignores_syncs = true;
  d_.Install("/old", "kept");
  node_.AddCondition(&lies);
  d_.Install("/new", "gone");
  EXPECT_FALSE(node_.corrupt());
  node_.NoteCrash(d_.PowerLoss(/*keep_ppm=*/0));
  EXPECT_TRUE(node_.corrupt());
  EXPECT_GT(node_.lost_synced_count(), 0u);
  EXPECT_EQ(d_.Read("/old"), "kept");
  EXPECT_EQ(d_.Read("/new"), "<absent>");
  node_.NotifyDataLoss();
  ASSERT_EQ(told_.size(), 1u);
  EXPECT_EQ(told_[0].silent, node_.lost_synced_count());
  node_.NotifyDataLoss();  // each loss is told once
  EXPECT_EQ(told_[1].locations, 0u);
}

TEST_F(NodeDiskTest, LostWriteIsUndetectableOnlyAtTheLogTail) {
  ASSERT_TRUE(d_.fs().MakeDirectory("/log").ok());
  d_.Install("/log/wal-1", Fill('a', 4096));
  ASSERT_TRUE(d_.fs().SyncDirectory("/log").ok());
  d_.Install("/table", Fill('a', 4096));
  const IoFaultId table = AddFault(DiskOp::kLoseWrite, "/table");
  Overwrite("/table", Fill('b', 4096));
  d_.PowerLoss();
  node_.NotifyDataLoss();
  ASSERT_EQ(told_.size(), 1u);
  EXPECT_EQ(told_[0].locations, 1u);
  EXPECT_EQ(told_[0].silent, 0u);
  EXPECT_EQ(node_.SilentLossesOf(table), 0u);

  const IoFaultId log = AddFault(DiskOp::kLoseWrite, "/log/wal");
  Overwrite("/log/wal-1", Fill('b', 4096));
  d_.PowerLoss();
  node_.NotifyDataLoss();
  ASSERT_EQ(told_.size(), 2u);
  EXPECT_EQ(told_[1].silent, 1u);
  EXPECT_EQ(node_.SilentLossesOf(log), 1u);
}

TEST_F(NodeDiskTest, BitRotIsReportedToObserversImmediately) {
  node_.NoteFlippedBits({.fault = {}, .path = "/table"});
  ASSERT_EQ(told_.size(), 1u);
  EXPECT_EQ(told_[0].locations, 1u);
  EXPECT_TRUE(node_.corrupt());
}

TEST_F(NodeDiskTest, SqliteWalBitRotIsUndetectableAfterPowerLoss) {
  d_.Install("/db-wal", "frames");
  d_.Install("/table", "keys");
  node_.NoteFlippedBits({.fault = {}, .path = "/db-wal"});
  node_.NoteKill();
  node_.NotifyDataLoss();
  EXPECT_EQ(told_.back().silent, 0u);
  node_.NoteFlippedBits({.fault = {}, .path = "/db-wal"});
  node_.NoteFlippedBits({.fault = {}, .path = "/table"});
  node_.NoteCrash(d_.PowerLoss());
  node_.NotifyDataLoss();
  EXPECT_EQ(told_.back().silent, 1u);
}

TEST_F(NodeDiskTest, DiskRollbackCountsAsLossOfSyncedData) {
  node_.NoteRolledBack(0, /*noticed=*/false);
  EXPECT_FALSE(node_.corrupt());
  node_.NoteRolledBack(2, /*noticed=*/false);
  node_.NotifyDataLoss();
  ASSERT_EQ(told_.size(), 1u);
  EXPECT_EQ(told_[0].silent, 2u);
}

}  // namespace
}  // namespace wringer::sim

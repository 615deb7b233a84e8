// Injected errors of calls, and running out of space.
#include "tests/sim/world/disk/disk_fixture.h"

namespace wringer::sim {
namespace {

IoFault On(DiskOp op) {
  IoFault fault;
  fault.op = op;
  return fault;
}

TEST(IoFaults, OneShotFaultFailsOnlyOneCall) {
  TestDisk d;
  d.Install("/f", "x");
  const IoFaultId id = d.disk().AddFault(On(DiskOp::kRead));
  EXPECT_EQ(d.Read("/f"), "<error>");
  EXPECT_EQ(d.Read("/f"), "x");
  EXPECT_EQ(d.disk().fault_count(id).fired, 1u);
}

TEST(IoFaults, OpeningStatAndListingCanFail) {
  TestDisk d;
  d.Install("/f", "x");
  IoFault fault = On(DiskOp::kLookup);
  fault.count = 3;
  d.disk().AddFault(fault);
  EXPECT_TRUE(absl::IsUnavailable(d.fs().Open("/f", {}).status()));
  EXPECT_TRUE(absl::IsUnavailable(d.fs().Stat("/absent").status()));
  EXPECT_TRUE(absl::IsUnavailable(d.fs().List("/").status()));
  EXPECT_EQ(d.Read("/f"), "x");
}

TEST(IoFaults, FailsNthMatchingWriteWithoutChangingTheFile) {
  TestDisk d;
  IoFault fault = On(DiskOp::kWrite);
  fault.path = "wal/";
  fault.skip = 2;
  d.disk().AddFault(fault);
  ASSERT_TRUE(d.fs().MakeDirectory("/wal").ok());
  auto other = d.Open("/other");
  auto file = d.Open("/wal/1");
  EXPECT_TRUE(file->WriteAt(0, "a").ok());
  EXPECT_TRUE(other->WriteAt(0, "a").ok());
  EXPECT_TRUE(file->WriteAt(1, "b").ok());
  EXPECT_EQ(file->WriteAt(2, "c").code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(d.Read("/wal/1"), "ab");
  EXPECT_TRUE(file->WriteAt(2, "d").ok());
}

TEST(IoFaults, PersistentFaultFailsCallsUntilRemoved) {
  TestDisk d;
  d.Install("/f", "x");
  IoFault fault = On(DiskOp::kSync);
  fault.count = 0;
  const IoFaultId id = d.disk().AddFault(fault);
  auto file = d.Open("/f");
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(file->Sync().ok());
  d.disk().RemoveFault(id);
  EXPECT_TRUE(file->Sync().ok());
  EXPECT_EQ(d.disk().fault_count(id).fired, 5u);
}

TEST(IoFaults, MetadataFaultFailsDirectoryOperations) {
  TestDisk d;
  d.Install("/f", "x");
  IoFault fault = On(DiskOp::kMetadata);
  fault.count = 5;
  d.disk().AddFault(fault);
  EXPECT_FALSE(d.fs().Rename("/f", "/g").ok());
  EXPECT_FALSE(d.fs().Remove("/f").ok());
  EXPECT_FALSE(d.fs().Link("/f", "/g").ok());
  EXPECT_FALSE(d.fs().MakeDirectory("/d").ok());
  EXPECT_FALSE(d.fs().SyncDirectory("/").ok());
  EXPECT_EQ(d.Read("/f"), "x");
  EXPECT_TRUE(d.fs().Rename("/f", "/g").ok());
}

TEST(IoFaults, ProbabilisticFaultFiresAtTheConfiguredRate) {
  TestDisk d;
  d.Install("/f", "x");
  IoFault fault = On(DiskOp::kRead);
  fault.count = 0;
  fault.fire_ppm = 250'000;
  const IoFaultId id = d.disk().AddFault(fault);
  for (int i = 0; i < 1000; ++i) d.Read("/f");
  EXPECT_EQ(d.disk().fault_count(id).matched, 1000u);
  EXPECT_GT(d.disk().fault_count(id).fired, 200u);
  EXPECT_LT(d.disk().fault_count(id).fired, 300u);
}

TEST(DiskSpace, RunningOutOfSpaceLeavesAShortWriteVisible) {
  TestDisk d;
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(0, Fill('a', 1000)).ok());
  d.disk().SetFull(4096);
  const absl::Status status = file->WriteAt(1000, Fill('b', 20000));
  EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(d.Read("/f"), Fill('a', 1000) + Fill('b', 2 * 4096 - 1000));
  EXPECT_EQ(d.fs().FreeBytes(), 0u);
  EXPECT_EQ(d.fs().Open("/new", {.create = true}).status().code(),
            absl::StatusCode::kResourceExhausted);
  EXPECT_TRUE(file->WriteAt(0, "overwrite").ok());
}

TEST(DiskSpace, FreeingSpaceLetsWritesProceed) {
  TestDisk d;
  d.Install("/big", Fill('a', 40960));
  auto file = d.Open("/f");
  d.disk().SetFull();
  EXPECT_FALSE(file->WriteAt(0, "x").ok());
  ASSERT_TRUE(d.fs().Remove("/big").ok());
  EXPECT_TRUE(file->WriteAt(0, Fill('x', 40960)).ok());
  EXPECT_FALSE(file->WriteAt(40960, "x").ok());
  d.disk().SetNotFull();
  EXPECT_TRUE(file->WriteAt(40960, "x").ok());
}

TEST(DiskSpace, WritesToPreallocatedSpaceSucceedOnAFullDisk) {
  TestDisk d;
  auto file = d.Open("/f");
  ASSERT_TRUE(file->Allocate(100'000).ok());
  EXPECT_EQ(file->Size(), 0u);
  d.disk().SetFull();
  EXPECT_TRUE(file->WriteAt(0, Fill('x', 100'000)).ok());
  EXPECT_FALSE(file->WriteAt(110'000, "x").ok());
}

// As ext4 and XFS: a new inode needs space, and so does a directory that has no
// room for one more name.
TEST(DiskSpace, FullDiskRejectsNewFilesAndDirectoryGrowth) {
  TestDisk d;
  d.Install("/f", "x");
  d.Install("/g", "y");
  d.disk().SetFull();
  const auto full = absl::StatusCode::kResourceExhausted;
  EXPECT_EQ(d.fs().MakeDirectory("/d").code(), full);
  EXPECT_EQ(d.fs().Open("/new", {.create = true}).status().code(), full);
  EXPECT_TRUE(d.fs().Rename("/f", "/h").ok());
  int names = 0;
  while (d.fs().Link("/h", absl::StrCat("/", Fill('n', 200), names)).ok()) {
    ++names;
  }
  EXPECT_EQ(names, 4096 / 212);
  EXPECT_EQ(d.fs().Rename("/h", "/" + Fill('m', 200)).code(), full);
  EXPECT_TRUE(d.fs().Rename("/h", "/g").ok());
  EXPECT_TRUE(d.fs().Remove("/g").ok());
  d.disk().SetNotFull();
  const std::uint64_t used = d.disk().used_bytes();
  EXPECT_TRUE(d.fs().MakeDirectory("/" + Fill('m', 200)).ok());
  EXPECT_EQ(d.disk().used_bytes(), used + 4096);
}

TEST(DiskSpace, OnBtrfsAnOverwriteNeedsSpace) {
  for (const char* profile : {"ext4-ordered", "btrfs"}) {
    TestDisk d(profile, 1);
    d.Install("/f", Fill('x', 10'000));
    const bool copies = d.disk().options().profile.copies_on_write;
    auto file = d.Open("/f");
    d.disk().SetFull();
    EXPECT_EQ(file->WriteAt(0, "y").ok(), !copies);
    d.disk().SetFull(4096);
    EXPECT_EQ(file->WriteAt(100, Fill('y', 5000)).ok(), !copies);
    EXPECT_EQ(d.Read("/f").substr(4095, 2), copies ? "yx" : "yy");
    EXPECT_TRUE(file->WriteAt(0, "y").ok());
    EXPECT_TRUE(d.fs().Remove("/f").ok());
  }
}

TEST(DiskSpace, WriteBeyondCapacityIsTruncatedAndFails) {
  DiskOptions options = TestOptions();
  options.capacity_bytes = 1 << 20;
  TestDisk d(options);
  EXPECT_FALSE(d.Open("/f")->WriteAt(0, Fill('x', 2 << 20)).ok());
  EXPECT_EQ(d.fs().Stat("/f")->size, 1u << 20);
  EXPECT_EQ(d.disk().stats().no_space_errors, 1u);
}

}  // namespace
}  // namespace wringer::sim

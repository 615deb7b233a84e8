// What a failed sync leaves behind.
#include <set>
#include <utility>

#include "tests/sim/world/disk/disk_fixture.h"

namespace wringer::sim {
namespace {

IoFault SyncFault() {
  IoFault fault;
  fault.op = DiskOp::kSync;
  return fault;
}

TestDisk WithFailure(SyncFailure failure) {
  DiskOptions options = TestOptions();
  options.profile.sync_failure = failure;
  return TestDisk(options);
}

TEST(SyncFailure, RetrySucceedsButDataIsNotDurable) {
  TestDisk d;
  d.Install("/f", "old");
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(0, "new").ok());
  const IoFaultId id = d.disk().AddFault(SyncFault());
  const absl::Status failed = file->DataSync();
  EXPECT_EQ(failed.code(), absl::StatusCode::kUnavailable);
  EXPECT_NE(failed.ToString().find("fault 1"), std::string::npos) << failed;
  EXPECT_EQ(d.disk().fault_count(id).fired, 1u);
  EXPECT_EQ(d.Read("/f"), "new");
  EXPECT_TRUE(file->DataSync().ok());
  d.PowerLoss(1'000'000);
  EXPECT_EQ(d.Read("/f"), "old");
}

TEST(SyncFailure, FailedAppendPersistsFileSizeButNotData) {
  TestDisk d;
  d.Install("/f", "old");
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(3, "new").ok());
  d.disk().AddFault(SyncFault());
  EXPECT_FALSE(file->Sync().ok());
  EXPECT_TRUE(file->Sync().ok());
  d.PowerLoss(0);
  EXPECT_EQ(d.Read("/f"), std::string("old\0\0\0", 6));
}

TEST(SyncFailure, RewritingThePageAlsoPersistsTheFailedWrite) {
  TestDisk d;
  d.Install("/f", Fill('a', 8192));
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(100, "lost").ok());
  ASSERT_TRUE(file->WriteAt(5000, "lost").ok());
  d.disk().AddFault(SyncFault());
  EXPECT_FALSE(file->DataSync().ok());
  ASSERT_TRUE(file->WriteAt(2000, "again").ok());
  ASSERT_TRUE(file->DataSync().ok());
  d.PowerLoss(0);
  EXPECT_EQ(d.Read("/f").substr(100, 4), "lost");
  EXPECT_EQ(d.Read("/f").substr(5000, 4), "aaaa");
}

TEST(SyncFailure, EachOpenDescriptorSeesTheErrorOnce) {
  TestDisk d;
  d.Install("/f", "old");
  auto one = d.Open("/f");
  auto two = d.Open("/f");
  ASSERT_TRUE(one->WriteAt(0, "new").ok());
  d.disk().AddFault(SyncFault());
  EXPECT_FALSE(one->Sync().ok());
  auto late = d.Open("/f");
  EXPECT_TRUE(one->Sync().ok());
  EXPECT_FALSE(two->Sync().ok());
  EXPECT_TRUE(two->Sync().ok());
  EXPECT_TRUE(late->Sync().ok());
}

TEST(SyncFailure, UnreportedErrorGoesToTheNextOpenedDescriptor) {
  TestDisk d;
  d.Install("/f", "old");
  {
    auto file = d.Open("/f");
    ASSERT_TRUE(file->WriteAt(0, "new").ok());
  }
  IoFault fault;
  fault.op = DiskOp::kWriteBack;
  d.disk().AddFault(fault);
  d.untimed().AdvanceTo(60 * kSecond);
  EXPECT_EQ(d.disk().stats().syncs_failed, 1u);
  EXPECT_FALSE(d.Open("/f")->Sync().ok());
  EXPECT_TRUE(d.Open("/f")->Sync().ok());
}

TEST(SyncFailure, OlderKernelsReportOnlyToTheFirstCaller) {
  DiskOptions options = TestOptions();
  options.sync_reporting = SyncReporting::kFirstOnly;
  TestDisk d(options);
  d.Install("/f", "old");
  auto one = d.Open("/f");
  auto two = d.Open("/f");
  ASSERT_TRUE(one->WriteAt(0, "new").ok());
  d.disk().AddFault(SyncFault());
  EXPECT_FALSE(one->Sync().ok());
  EXPECT_TRUE(two->Sync().ok());
}

TEST(SyncFailure, LateReportingReturnsTheErrorAtTheNextSync) {
  DiskOptions options = TestOptions();
  options.sync_reporting = SyncReporting::kLate;
  TestDisk d(options);
  d.Install("/f", "old");
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(0, "new").ok());
  d.disk().AddFault(SyncFault());
  EXPECT_TRUE(file->Sync().ok());
  EXPECT_FALSE(file->Sync().ok());
  EXPECT_TRUE(file->Sync().ok());
}

TEST(SyncFailure, AfterEvictionAFailedPageReadsOldBytes) {
  TestDisk d;
  d.Install("/f", Fill('a', 8192));
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(10, Fill('b', 6000)).ok());
  d.disk().AddFault(SyncFault());
  EXPECT_FALSE(file->Sync().ok());
  EXPECT_EQ(d.Read("/f").substr(10, 6000), Fill('b', 6000));
  file->Advise(env::Advice::kDontNeed);
  EXPECT_EQ(d.Read("/f"), Fill('a', 8192));
  d.PowerLoss(1'000'000);
  EXPECT_EQ(d.Read("/f"), Fill('a', 8192));
}

TEST(SyncFailure, BtrfsRevertsToOldDataImmediately) {
  TestDisk d("btrfs", 1);
  d.Install("/f", "old");
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(0, "newer").ok());
  d.disk().AddFault(SyncFault());
  EXPECT_FALSE(file->Sync().ok());
  EXPECT_EQ(d.Read("/f"), "old");
  EXPECT_EQ(d.disk().dirty_pages(), 0u);
}

TEST(SyncFailure, StaysDirtyModeRewritesPagesOnRetry) {
  TestDisk d = WithFailure(SyncFailure::kStaysDirty);
  d.Install("/f", "old");
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(0, "new").ok());
  d.disk().AddFault(SyncFault());
  EXPECT_FALSE(file->Sync().ok());
  EXPECT_TRUE(file->Sync().ok());
  d.PowerLoss(0);
  EXPECT_EQ(d.Read("/f"), "new");
}

TEST(SyncFailure, StickyModeFailsEverySyncUntilRemount) {
  TestDisk d = WithFailure(SyncFailure::kSticky);
  d.Install("/f", "old");
  auto file = d.Open("/f");
  ASSERT_TRUE(file->WriteAt(0, "new").ok());
  d.disk().AddFault(SyncFault());
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(file->Sync().ok());
  d.PowerLoss(0);
  EXPECT_EQ(d.Read("/f"), "old");
  EXPECT_TRUE(d.Open("/f")->Sync().ok());
}

TEST(SyncFailure, PartialFailureLosesOnlySomePages) {
  std::set<char> first;
  std::set<char> second;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    TestDisk d("ext4-ordered", seed);
    d.Install("/f", Fill('a', 8192));
    auto file = d.Open("/f");
    ASSERT_TRUE(file->WriteAt(0, Fill('b', 8192)).ok());
    IoFault fault = SyncFault();
    fault.lose_ppm = 500'000;
    d.disk().AddFault(fault);
    EXPECT_FALSE(file->Sync().ok());
    d.PowerLoss(0);
    first.insert(d.Read("/f")[0]);
    second.insert(d.Read("/f")[5000]);
  }
  EXPECT_EQ(first.size(), 2u);
  EXPECT_EQ(second.size(), 2u);
}

TEST(SyncFailure, FailedDirectorySyncLeavesRenameUnsynced) {
  TestDisk d("posix-strict", 1);
  d.Install("/f", "x");
  ASSERT_TRUE(d.fs().Rename("/f", "/g").ok());
  d.disk().AddFault(SyncFault());
  EXPECT_FALSE(d.fs().SyncDirectory("/").ok());
  d.PowerLoss(0);
  EXPECT_TRUE(d.Exists("/f"));
}

TEST(SyncFailure, AFailedJournalWriteTurnsTheFileSystemReadOnly) {
  TestDisk d;
  d.Install("/f", "x");
  auto file = d.Open("/g");
  ASSERT_TRUE(file->WriteAt(0, "y").ok());
  IoFault fault;
  fault.op = DiskOp::kJournal;
  d.disk().AddFault(fault);
  EXPECT_FALSE(file->Sync().ok());
  EXPECT_FALSE(file->WriteAt(0, "z").ok());
  EXPECT_FALSE(d.fs().Remove("/f").ok());
  EXPECT_EQ(d.Read("/f"), "x");
  d.PowerLoss(0);
  EXPECT_FALSE(d.Exists("/g"));
  EXPECT_TRUE(d.fs().Remove("/f").ok());
}

TEST(SyncFailure, WriteDuringAFailedSyncIsDurableAfterNextSync) {
  for (const DiskOp op : {DiskOp::kSync, DiskOp::kLoseWrite}) {
    TestDisk d("ext4-ordered", 1, "sata-ssd");
    d.Install("/f", "aaa");
    auto file = d.Open("/f");
    ASSERT_TRUE(file->WriteAt(0, "bb").ok());
    IoFault fault;
    fault.op = op;
    d.disk().AddFault(fault);
    env::File* writer = file.get();
    d.untimed().set_on_wait(
        [](void* object) {
          env::File* once =
              std::exchange(*static_cast<env::File**>(object), nullptr);
          EXPECT_TRUE(once == nullptr || once->WriteAt(1, "c").ok());
        },
        &writer);
    EXPECT_EQ(file->DataSync().ok(), op == DiskOp::kLoseWrite);
    ASSERT_TRUE(file->DataSync().ok());
    d.PowerLoss(0);
    EXPECT_EQ(d.Read("/f"), "bca");
  }
}

TEST(SyncFailure, TruncationDiscardsDataOfAFailedSync) {
  for (const std::int32_t keep : {0, 1'000'000}) {
    TestDisk d;
    d.Install("/f", Fill('a', 8192));
    auto file = d.Open("/f");
    ASSERT_TRUE(file->WriteAt(4096, Fill('b', 4096)).ok());
    d.disk().AddFault(SyncFault());
    EXPECT_FALSE(file->Sync().ok());
    ASSERT_TRUE(file->Truncate(4000).ok());
    ASSERT_TRUE(file->Truncate(8192).ok());
    EXPECT_EQ(d.Read("/f"), Fill('a', 4000) + Fill('\0', 4192));
    d.disk().DropCaches();
    EXPECT_EQ(d.Read("/f"), Fill('a', 4000) + Fill('\0', 4192));
    d.PowerLoss(keep);
    EXPECT_EQ(d.Read("/f"),
              keep == 0 ? Fill('a', 8192) : Fill('a', 4000) + Fill('\0', 4192));
  }
}

TEST(SyncFailure, AnAbortedJournalCommitsNothingMore) {
  TestDisk d;
  d.Install("/a", "x");
  IoFault fault;
  fault.op = DiskOp::kJournal;
  d.disk().AddFault(fault);
  ASSERT_TRUE(d.fs().Rename("/a", "/b").ok());
  EXPECT_FALSE(d.fs().SyncDirectory("/").ok());
  d.untimed().AdvanceTo(d.untimed().now() + 11 * kSecond);
  d.PowerLoss(0);
  EXPECT_TRUE(d.Exists("/a"));
}

TEST(SyncFailure, RealFlushPersistsFilesOfAnIgnoredSync) {
  TestDisk d("posix-strict", 1);
  d.Install("/other", "x");
  d.disk().SetIgnoresSyncs(true);
  d.Install("/f", "new");
  d.disk().SetIgnoresSyncs(false);
  ASSERT_TRUE(d.Open("/other")->Sync().ok());
  EXPECT_EQ(d.PowerLoss(0).lost_after_ignored_sync, 0u);
  EXPECT_EQ(d.Read("/f"), "new");
}

}  // namespace
}  // namespace wringer::sim

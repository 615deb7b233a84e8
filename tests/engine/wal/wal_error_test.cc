// engine/wal: after a failed write or sync the WAL accepts nothing more. After
// a full disk it can resume.
#include <algorithm>
#include <string>
#include <vector>

#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "tests/engine/wal/wal_testing.h"

namespace wringer::wal {
namespace {

using fakes::FakeDisk;
using Records = std::vector<std::string>;

// Fails the next `n` calls of one kind.
void FailNext(FakeDisk* disk, FakeDisk::Op op, int n, absl::Status error) {
  disk->set_hook([=, left = n](FakeDisk::Op o, const std::string&) mutable {
    if (o != op || left == 0) return absl::OkStatus();
    --left;
    return error;
  });
}

TEST(WalErrors, FailedSyncStopsWritesAndIsNotRetried) {
  FakeDisk disk;
  WalBoot boot(&disk);
  boot.Put("good");
  FailNext(&disk, FakeDisk::Op::kSync, 1, absl::UnavailableError("EIO"));
  const std::uint64_t syncs = disk.syncs();
  boot.Put("unknown");
  EXPECT_EQ(disk.syncs(), syncs);
  EXPECT_EQ(boot.reported(), 1u);
  ASSERT_EQ(boot.listener().errors.size(), 1u);
  EXPECT_TRUE(absl::IsUnavailable(boot.listener().errors[0]));
  boot.wal().Resume();
  boot.Put("refused");
  EXPECT_EQ(boot.reported(), 1u);
  EXPECT_EQ(boot.listener().errors.size(), 1u);
}

TEST(WalErrors, FailedWritePutsTheWalInAnErrorState) {
  FakeDisk disk;
  WalBoot boot(&disk);
  FailNext(&disk, FakeDisk::Op::kWrite, 1, absl::UnavailableError("EIO"));
  boot.Put("unknown");
  EXPECT_TRUE(absl::IsUnavailable(boot.wal().status()));
  EXPECT_EQ(boot.reported(), 0u);
}

// After a failed sync, the page cache keeps the new bytes and marks them as
// clean. A restarted process reads them from there, but they are not on disk
// until it writes them again.
TEST(WalErrors, RecordsRecoveredAfterAFailedSyncAreMadeDurable) {
  FakeDisk disk;
  {
    WalBoot boot(&disk);
    boot.Put("good");
    FailNext(&disk, FakeDisk::Op::kSync, 1, absl::UnavailableError("EIO"));
    boot.Put("in the cache only");
  }
  disk.set_hook(nullptr);
  Records recovered;
  {
    WalBoot boot(&disk);
    ASSERT_TRUE(boot.opened());
    recovered = boot.sink().records;
  }
  disk.Crash([] { return false; });
  EXPECT_EQ(Look(&disk).sink.records, recovered);
}

// The page cache may drop such a page at any moment of the recovery. Then only
// the recovering process still has the records that it read before.
TEST(WalErrors, RecoveredRecordsStayDurableDespitePageCacheEviction) {
  std::size_t most = 0;
  int calls = 0;
  for (int drop_at = 0; drop_at <= calls; ++drop_at) {
    FakeDisk disk;
    {
      WalBoot boot(&disk);
      boot.Put("good");
      FailNext(&disk, FakeDisk::Op::kSync, 1, absl::UnavailableError("EIO"));
      boot.Put("in the cache only");
    }
    calls = 0;
    disk.set_hook([&](FakeDisk::Op, const std::string&) {
      if (calls++ == drop_at) disk.DropCaches();
      return absl::OkStatus();
    });
    Records recovered;
    {
      WalBoot boot(&disk);
      ASSERT_TRUE(boot.opened());
      recovered = boot.sink().records;
    }
    disk.set_hook(nullptr);
    disk.Crash([] { return false; });
    EXPECT_EQ(Look(&disk).sink.records, recovered) << drop_at;
    most = std::max(most, recovered.size());
  }
  EXPECT_EQ(most, 2u);
}

TEST(WalErrors, FullDiskRollsBackTheWriteAndCanResume) {
  FakeDisk disk;
  {
    WalBoot boot(&disk);
    boot.Put("good");
    disk.set_capacity(disk.Contents("/wal/wal-00000001.seg").size() + 30);
    boot.Put(std::string(100, 'x'));
    EXPECT_EQ(boot.reported(), 1u);
    ASSERT_EQ(boot.listener().errors.size(), 1u);
    EXPECT_TRUE(absl::IsResourceExhausted(boot.listener().errors[0]));
    boot.Put("refused while latched");
    disk.set_capacity(1 << 20);
    boot.wal().Resume();
    boot.node().Run([&] { boot.Submit("after"); });
    EXPECT_EQ(boot.listener().durable, boot.wal().submitted_lsn());
  }
  disk.Crash([] { return false; });
  const Seen seen = Look(&disk);
  EXPECT_EQ(seen.sink.records, (Records{"good", "after"}));
  EXPECT_TRUE(seen.found->corruption.empty());
}

TEST(WalErrors, IntervalSyncsResumeAfterAFullDisk) {
  FakeDisk disk;
  WalBoot boot(&disk, {.sync = SyncPolicy::kInterval,
                       .delay = 100 * kMillisecond,
                       .marker_delay = 0});
  boot.Put("good");
  disk.set_capacity(disk.Contents("/wal/wal-00000001.seg").size() + 30);
  boot.Put(std::string(100, 'x'));
  boot.Wait(kSecond);  // the timer fires while the writer is latched
  disk.set_capacity(1 << 20);
  boot.wal().Resume();
  boot.Put("after");
  boot.Wait(kSecond);
  EXPECT_EQ(boot.wal().synced_lsn(), boot.wal().submitted_lsn());
}

TEST(WalErrors, AppendSucceedsWithoutSpaceForPreallocation) {
  FakeDisk disk;
  WalBoot boot(&disk, {.prefill = 4 * kKiB});
  disk.set_capacity(disk.Contents("/wal/wal-00000001.seg").size() + 100);
  boot.Put("fits");
  EXPECT_EQ(boot.reported(), 1u);
  EXPECT_TRUE(boot.listener().errors.empty());
}

TEST(WalErrors, RecordsRejectedOnAFullDiskAreNeverRecovered) {
  FakeDisk disk;
  {
    WalBoot boot(&disk);
    boot.Put("good");
    disk.set_capacity(disk.Contents("/wal/wal-00000001.seg").size() + 150);
    // The first record of the group fits as a whole; the group does not.
    boot.node().Run([&] {
      boot.Submit(std::string(60, 'a'));
      boot.Submit(std::string(200, 'b'));
    });
    EXPECT_EQ(boot.reported(), 1u);
  }
  auto kept = disk.Clone();
  kept->Crash([] { return true; });
  EXPECT_EQ(Look(kept.get()).sink.records, (Records{"good"}));
}

TEST(WalErrors, ResumesAfterAFullDiskDuringSegmentRollover) {
  FakeDisk disk;
  const WalOptions options{.segment = kSegmentHeaderBytes + 100};
  {
    WalBoot boot(&disk, options);
    boot.Put(std::string(60, 'a'));
    disk.set_capacity(disk.Contents("/wal/wal-00000001.seg").size() + 100);
    boot.Put(std::string(60, 'b'));
    ASSERT_EQ(boot.listener().errors.size(), 1u);
    EXPECT_TRUE(absl::IsResourceExhausted(boot.listener().errors[0]));
    EXPECT_EQ(disk.Files().size(), 1u);
    EXPECT_EQ(disk.unsynced_units(), 0u) << "the new file must not come back";
    disk.set_capacity(1 << 20);
    boot.wal().Resume();
    boot.node().Run([&] { boot.Submit(std::string(60, 'c')); });
    EXPECT_EQ(boot.listener().durable, boot.wal().submitted_lsn());
  }
  EXPECT_EQ(Look(&disk).sink.records,
            (Records{std::string(60, 'a'), std::string(60, 'c')}));
}

TEST(WalErrors, FailedCallbackStopsLaterWrites) {
  FakeDisk disk;
  WalBoot boot(&disk);
  boot.node().Run([&] {
    boot.wal().SubmitAction([] { return absl::UnavailableError("meta"); });
    boot.Submit("never written");
  });
  EXPECT_EQ(boot.reported(), 0u);
  EXPECT_EQ(boot.listener().errors.size(), 1u);
}

// ---- planted bugs: each one is detected, but only while it is on ----

TEST(WalMutants, RetryingAFailedSyncLosesAcknowledgedRecords) {
  for (const bool on : {false, true}) {
    FakeDisk disk;
    std::size_t reported = 0;
    {
      WalBoot boot(&disk, {.marker_delay = 0});
      if (on) boot.Switch(Mutant::kWalRetryFailedSync);
      FailNext(&disk, FakeDisk::Op::kSync, 1, absl::UnavailableError("EIO"));
      boot.Put("record");
      reported = boot.reported();
    }
    disk.Crash([] { return false; });
    const std::size_t kept = Look(&disk).sink.records.size();
    EXPECT_EQ(reported > kept, on);
  }
}

TEST(WalMutants, AckBeforeSyncLosesAcknowledgedRecords) {
  for (const bool on : {false, true}) {
    FakeDisk disk;
    std::size_t reported = 0;
    {
      WalBoot boot(&disk);
      if (on) boot.Switch(Mutant::kWalAckBeforeSync);
      disk.FreezeAt(disk.mutations());
      boot.Put("record");
      reported = boot.reported();
    }
    disk.Crash([] { return false; });
    EXPECT_EQ(reported > Look(&disk).sink.records.size(), on);
  }
}

TEST(WalMutants, SkippingTheDirectorySyncLosesASegment) {
  for (const bool on : {false, true}) {
    FakeDisk disk;
    const WalOptions options{.segment = kSegmentHeaderBytes + 100};
    std::size_t reported = 0;
    {
      WalBoot boot(&disk, options);
      if (on) boot.Switch(Mutant::kWalNoDirectorySync);
      for (int i = 0; i < 4; ++i) boot.Put(std::string(60, 'x'));
      reported = boot.reported();
    }
    disk.Crash([] { return false; });
    EXPECT_EQ(reported > Look(&disk).sink.records.size(), on);
  }
}

TEST(WalMutants, RecordAppendedDuringASyncIsWronglyReportedDurable) {
  for (const bool on : {false, true}) {
    FakeDisk disk;
    WalBoot boot(&disk, {.marker_delay = 0});
    if (on) boot.Switch(Mutant::kWalDurableIsAppended);
    // A second record is submitted during the sync of the first one.
    int syncs = 0;
    disk.set_hook([&](FakeDisk::Op op, const std::string&) {
      if (op == FakeDisk::Op::kSync && ++syncs == 1) boot.Submit("late");
      return syncs > 1 ? absl::UnavailableError("EIO") : absl::OkStatus();
    });
    boot.node().Run([&] { boot.Submit("early"); });
    const bool late_reported =
        boot.listener().durable == boot.wal().submitted_lsn() &&
        boot.reported() == 2;
    EXPECT_EQ(late_reported, on);
  }
}

TEST(WalMutants, StoppingAtACorruptRecordSilentlyDropsLaterOnes) {
  for (const bool on : {false, true}) {
    FakeDisk disk;
    {
      WalBoot boot(&disk);
      for (int i = 0; i < 3; ++i) boot.Put("record " + std::to_string(i));
    }
    const std::string path = "/wal/wal-00000001.seg";
    std::string bytes = disk.Contents(path);
    bytes[kSegmentHeaderBytes + 30] ^= 1;  // in the second record
    disk.SetContents(path, bytes);
    fakes::TestNode node(&disk);
    node.world().mutant_on[std::size_t(Mutant::kWalStopAtCorruptMiddle)] = on;
    const Seen seen = Look(&disk);
    EXPECT_EQ(seen.sink.corruption.empty(), on);
    EXPECT_EQ(seen.sink.records.size(), on ? 1u : 2u);
  }
}

// With the bug, the torn bytes stay between the old and the new records.
TEST(WalMutants, AppendAfterTornTailLeavesGarbageInTheMiddle) {
  for (const bool on : {false, true}) {
    FakeDisk disk;
    {
      WalBoot boot(&disk);
      boot.Put("one");
    }
    const std::string path = "/wal/wal-00000001.seg";
    disk.SetContents(path, disk.Contents(path) + "torn");
    {
      fakes::TestNode node(&disk);
      node.world().mutant_on[std::size_t(Mutant::kWalAppendAfterTornTail)] = on;
      MemoryListener listener;
      MemorySink sink;
      Wal wal({}, kWalDirectory, node.env(), &listener);
      node.Run([&] { ASSERT_TRUE(wal.Open(&sink).ok()); });
      node.Run([&] { wal.Submit(RecordDurability::kDurable, "two"); });
      node.Kill();
    }
    const Seen seen = Look(&disk);
    EXPECT_EQ(seen.sink.corruption.empty(), !on);
    if (!on) {
      EXPECT_EQ(seen.sink.records, (Records{"one", "two"}));
    }
  }
}

// The first sync takes a second and fails. A second sync would succeed, but
// must not make the lost records count as synced.
TEST(WalErrors, WritesContinueDuringAnIntervalSyncAndStopIfItFails) {
  for (const bool action : {false, true}) {
    FakeDisk disk;
    WalBoot boot(&disk, {.sync = SyncPolicy::kInterval, .delay = kMillisecond});
    const Lsn synced = boot.wal().synced_lsn();
    int syncs = 0;
    disk.set_hook([&](FakeDisk::Op op, const std::string&) {
      if (op != FakeDisk::Op::kSync || ++syncs > 1) return absl::OkStatus();
      boot.node().env()->fibers->Sleep(kSecond);
      return absl::UnavailableError("EIO");
    });
    for (int i = 0; i < 10; ++i) boot.Put("record");
    EXPECT_EQ(syncs, 1);
    EXPECT_EQ(boot.reported(), 10u);
    if (action) {
      boot.wal().SubmitAction([] {
        ADD_FAILURE() << "the records before this action are not durable";
        return absl::OkStatus();
      });
    }
    boot.Wait(2 * kSecond);
    EXPECT_EQ(syncs, 1);
    EXPECT_EQ(boot.wal().synced_lsn(), synced);
    EXPECT_EQ(boot.listener().errors.size(), 1u);
  }
}

}  // namespace
}  // namespace wringer::wal

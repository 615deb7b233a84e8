// engine/log_store: one ordered stream of entries, truncations and hard state.
#include "engine/log_store/log_store.h"

#include <string>
#include <vector>

#include "engine/log_store/meta_cell.h"
#include "gtest/gtest.h"
#include "tests/engine/log_store/log_store_testing.h"

namespace wringer::log_store {
namespace {

using fakes::FakeDisk;

TEST(LogStore, NewReplicaDoesNotCountAsWiped) {
  FakeDisk disk;
  {
    LogBoot boot(&disk, {}, 4096, /*bootstrap=*/true);
    ASSERT_TRUE(boot.opened()) << boot.status();
    EXPECT_FALSE(boot.recovery().log.promises_unknown);
    EXPECT_EQ(boot.recovery().incarnation, Incarnation{1});
    EXPECT_EQ(boot.store().last(), LogPosition{});
  }
  LogBoot again(&disk);
  ASSERT_TRUE(again.opened());
  EXPECT_FALSE(again.recovery().log.promises_unknown);
  EXPECT_EQ(again.recovery().incarnation, Incarnation{2});
}

// The node may crash after the start was counted, but before the model has
// stored anything. The next start must still know that the disk was empty.
TEST(LogStore, EmptyDiskCountsAsWipedUntilHardStateIsStored) {
  FakeDisk disk;
  for (std::uint32_t life = 1; life <= 3; ++life) {
    LogBoot boot(&disk);
    ASSERT_TRUE(boot.opened()) << boot.status();
    EXPECT_TRUE(boot.recovery().log.promises_unknown) << life;
    EXPECT_EQ(boot.recovery().incarnation, Incarnation{life});
    if (life < 3) boot.Append(1, life, life);
    if (life == 3) boot.Do([](LogStore& s) { s.SubmitMeta(MetaOf(1)); });
  }
  LogBoot boot(&disk);
  EXPECT_FALSE(boot.recovery().log.promises_unknown);
}

TEST(LogStore, WipedDiskIsDetected) {
  FakeDisk disk;
  {
    LogBoot boot(&disk);
  }
  FakeDisk wiped;
  LogBoot again(&wiped);
  EXPECT_TRUE(again.recovery().log.promises_unknown);
}

// Whoever starts a node with restored files puts a file beside the log. The
// entries stay, but the model must learn that some may be missing.
TEST(LogStore, RestoredBackupCountsAsWipedUntilHardStateIsStored) {
  const std::string mark = std::string(kDirectory) + "/" + kRestoredMarkerFile;
  FakeDisk disk;
  {
    LogBoot boot(&disk, {}, 4096, /*bootstrap=*/true);
    boot.Append(1, 1, 3);
    boot.Do([](LogStore& s) { s.SubmitMeta(MetaOf(1)); });
  }
  ASSERT_TRUE(disk.Open(mark, {.create = true}).ok());
  for (int life = 0; life < 2; ++life) {
    LogBoot boot(&disk);
    ASSERT_TRUE(boot.opened()) << boot.status();
    EXPECT_TRUE(boot.recovery().log.promises_unknown) << life;
    EXPECT_EQ(boot.recovery().log.entries.size(), 3u);
    EXPECT_EQ(boot.recovery().meta, MetaOf(1));
    EXPECT_FALSE(disk.Stat(mark).ok());
  }
  {
    LogBoot boot(&disk);
    boot.Do([](LogStore& s) { s.SubmitMeta(MetaOf(2)); });
  }
  LogBoot boot(&disk);
  EXPECT_FALSE(boot.recovery().log.promises_unknown);
}

TEST(LogStore, AppendedEntriesAreReportedDurableAndRecovered) {
  FakeDisk disk;
  {
    LogBoot boot(&disk);
    boot.Append(1, 1, 3);
    EXPECT_EQ(boot.listener().last().log, At(1, 3));
    EXPECT_EQ(boot.store().durable().log, At(1, 3));
    EXPECT_EQ(boot.store().TermAt(LogIndex{2}), Term{1});
    EXPECT_EQ(boot.store().TermAt(LogIndex{4}), Term{0});
  }
  disk.Crash([] { return false; });
  LogBoot again(&disk);
  EXPECT_EQ(again.recovery().log.entries, Entries(1, 1, 3));
  EXPECT_EQ(again.store().durable().log, At(1, 3));
}

TEST(LogStore, EntriesAreNotReportedDurableBeforeTheSync) {
  FakeDisk disk;
  LogBoot boot(&disk);
  disk.set_hook([&](FakeDisk::Op op, const std::string&) {
    if (op == FakeDisk::Op::kSync) {
      EXPECT_LT(boot.store().durable().log.index, LogIndex{1});
    }
    return absl::OkStatus();
  });
  boot.Append(1, 1, 1);
  EXPECT_EQ(boot.store().durable().log, At(1, 1));
}

TEST(LogStore, HardStateIsDurableInOrderWithEntries) {
  FakeDisk disk;
  LogBoot boot(&disk);
  boot.Do([](LogStore& s) {
    s.SubmitAppend(Entries(1, 1, 1));
    s.SubmitMeta(MetaOf(1));
    s.SubmitAppend(Entries(1, 2, 2));
  });
  ASSERT_EQ(boot.listener().marks.size(), 3u);
  EXPECT_EQ(boot.listener().marks[0], (DurablePoint{At(1, 1), MetaVersion{0}}));
  EXPECT_EQ(boot.listener().marks[1], (DurablePoint{At(1, 1), MetaVersion{1}}));
  EXPECT_EQ(boot.listener().marks[2], (DurablePoint{At(1, 2), MetaVersion{1}}));
}

TEST(LogStore, HardStateSurvivesAPowerLoss) {
  FakeDisk disk;
  {
    LogBoot boot(&disk);
    for (std::uint64_t v = 1; v <= 3; ++v) {
      boot.Do([v](LogStore& s) { s.SubmitMeta(MetaOf(v)); });
    }
    EXPECT_EQ(boot.store().durable().meta, MetaVersion{3});
  }
  disk.Crash([] { return false; });
  LogBoot again(&disk);
  EXPECT_EQ(again.recovery().meta, MetaOf(3));
}

TEST(LogStore, TruncationLowersTheDurableIndexAndSurvivesACrash) {
  FakeDisk disk;
  {
    LogBoot boot(&disk);
    boot.Append(1, 1, 5);
    boot.Do([&](LogStore& s) {
      s.SubmitTruncateSuffix(LogIndex{2});
      EXPECT_EQ(s.durable().log, At(1, 2));
      EXPECT_EQ(s.last(), At(1, 2));
    });
    EXPECT_EQ(boot.store().durable().log, At(1, 2));
  }
  disk.Crash([] { return false; });
  LogBoot again(&disk);
  EXPECT_EQ(again.recovery().log.entries, Entries(1, 1, 2));
}

// The entries are large, so that each lies in another sector than the record
// which says that it is durable.
TEST(LogStore, LossDetectionWatermarkTrailsTheDurableIndex) {
  FakeDisk disk;
  LogBoot boot(&disk);
  ASSERT_TRUE(boot.opened());
  const auto append = [&](std::uint64_t term, std::uint64_t index) {
    boot.Do([&](LogStore& s) {
      replication::LogEntry entry = Entry(term, index);
      entry.payload = std::string(5000, 'x');
      std::vector<replication::LogEntry> entries;
      entries.push_back(std::move(entry));
      s.SubmitAppend(std::move(entries));
    });
  };
  for (std::uint64_t i = 1; i <= 6; ++i) append(1, i);
  boot.Do([](LogStore& s) {
    EXPECT_EQ(s.durable().log, At(1, 6));
    EXPECT_GE(s.loss_detectable_upto(), At(1, 3));
    EXPECT_LT(s.loss_detectable_upto(), At(1, 6));
  });
  boot.Do([](LogStore& s) { s.SubmitTruncateSuffix(LogIndex{2}); });
  boot.Do([](LogStore& s) { EXPECT_EQ(s.loss_detectable_upto(), At(1, 2)); });
  for (std::uint64_t i = 3; i <= 9; ++i) append(2, i);
  boot.Do([](LogStore& s) {
    EXPECT_GE(s.loss_detectable_upto(), At(2, 5));
    EXPECT_LT(s.loss_detectable_upto(), At(2, 9));
  });
}

TEST(LogStore, EntriesTruncatedBeforeSyncAreNeverReportedDurable) {
  FakeDisk disk;
  LogBoot boot(&disk);
  boot.Do([](LogStore& s) {
    s.SubmitAppend(Entries(1, 1, 4));
    s.SubmitTruncateSuffix(LogIndex{1});
    s.SubmitAppend(Entries(2, 2, 2));
  });
  for (const DurablePoint& mark : boot.listener().marks) {
    EXPECT_TRUE(mark.log == At(1, 1) || mark.log == At(2, 2));
  }
  EXPECT_EQ(boot.store().durable().log, At(2, 2));
}

TEST(LogStore, DroppedPrefixIsGoneAfterRestart) {
  FakeDisk disk;
  {
    LogBoot boot(&disk);
    boot.Append(1, 1, 6);
    boot.Do([](LogStore& s) { s.SubmitDropPrefix(At(1, 4)); });
    EXPECT_EQ(boot.store().base(), At(1, 4));
    EXPECT_EQ(boot.store().TermAt(LogIndex{4}), Term{1});
    EXPECT_EQ(boot.store().last(), At(1, 6));
  }
  disk.Crash([] { return false; });
  LogBoot again(&disk);
  EXPECT_EQ(again.recovery().log.base, At(1, 4));
  EXPECT_EQ(again.recovery().log.entries, Entries(1, 5, 6));
}

TEST(LogStore, HiddenEntriesStayOnDiskUntilTheyAreReplaced) {
  // Hides the whole log, or the entries after index 4.
  for (const std::uint64_t after : {0U, 4U}) {
    FakeDisk disk;
    {
      LogBoot boot(&disk);
      boot.Append(1, 1, 6);
      boot.Do([](LogStore& s) { s.SubmitDropPrefix(At(1, 2)); });
      boot.Do([&](LogStore& s) { s.HideAfter(LogIndex{after}); });
      EXPECT_EQ(boot.store().last().index, LogIndex{after});
      EXPECT_EQ(boot.store().durable().log, boot.store().last());
      if (after > 0) boot.Do([](LogStore& s) { s.SubmitDropPrefix(At(1, 3)); });
      boot.Do([](LogStore& s) { s.SubmitMeta({MetaVersion{1}, "vote"}); });
    }
    {
      LogBoot boot(&disk);
      EXPECT_EQ(boot.recovery().log.entries, Entries(1, 3, 6));
      boot.Do([&](LogStore& s) { s.HideAfter(LogIndex{after}); });
      boot.Append(2, after + 1, after + 1);
    }
    disk.Crash([] { return false; });
    LogBoot boot(&disk);
    EXPECT_EQ(boot.store().last(), At(2, after + 1));
    EXPECT_EQ(boot.store().base(), after == 0 ? LogPosition{} : At(1, 2));
    EXPECT_TRUE(boot.recovery().log.corrupt.empty());
  }
}

TEST(LogStore, ReportsTheDiskUsageOfItsEntries) {
  FakeDisk disk;
  std::uint64_t all = 0;
  {
    LogBoot boot(&disk);
    EXPECT_EQ(boot.store().BytesAfter(LogIndex{0}), 0u);
    boot.Append(1, 1, 100);
    all = boot.store().BytesAfter(LogIndex{0});
    EXPECT_GT(all, 100 * Entry(1, 1).payload.size());
    const std::uint64_t half = boot.store().BytesAfter(LogIndex{50});
    EXPECT_GT(half, all / 3);
    EXPECT_LT(half, all * 2 / 3);
    EXPECT_EQ(boot.store().BytesAfter(LogIndex{100}), 0u);
  }
  LogBoot boot(&disk);
  EXPECT_EQ(boot.store().BytesAfter(LogIndex{0}), all);
  boot.Do([](LogStore& s) { s.SubmitDropPrefix(At(1, 90)); });
  EXPECT_LT(boot.store().BytesAfter(LogIndex{0}), all / 5);
}

TEST(LogStore, DroppingAPrefixBeyondTheLastEntryResetsTheLog) {
  FakeDisk disk;
  {
    LogBoot boot(&disk);
    boot.Append(1, 1, 3);
    boot.Do([](LogStore& s) { s.SubmitDropPrefix(At(4, 10)); });
    EXPECT_EQ(boot.store().last(), At(4, 10));
    EXPECT_EQ(boot.store().durable().log, At(4, 10));
    boot.Append(4, 11, 11);
  }
  LogBoot again(&disk);
  EXPECT_EQ(again.recovery().log.base, At(4, 10));
  EXPECT_EQ(again.recovery().log.entries, Entries(4, 11, 11));
}

TEST(LogStore, DroppingAPrefixWithAConflictingTermResetsTheLog) {
  FakeDisk disk;
  LogBoot boot(&disk);
  boot.Append(1, 1, 5);
  boot.Do([](LogStore& s) { s.SubmitDropPrefix(At(2, 3)); });
  EXPECT_EQ(boot.store().base(), At(2, 3));
  EXPECT_EQ(boot.store().last(), At(2, 3));
}

TEST(LogStore, SegmentsOfADroppedPrefixAreDeleted) {
  FakeDisk disk;
  const wal::WalOptions options{.segment = wal::kSegmentHeaderBytes + 200};
  LogBoot boot(&disk, options);
  for (std::uint64_t i = 1; i <= 40; ++i) boot.Append(1, i, i);
  const std::size_t before = disk.Files().size();
  boot.Do([](LogStore& s) { s.SubmitDropPrefix(At(1, 35)); });
  EXPECT_LT(disk.Files().size(), before / 2);
  boot.Do([](LogStore& s) { s.SubmitDropPrefix(At(1, 40)); });
  EXPECT_LE(disk.Files().size(), 3u);
  disk.Crash([] { return true; });
  LogBoot again(&disk, options);
  EXPECT_EQ(again.recovery().log.base, At(1, 40));
  EXPECT_TRUE(again.recovery().log.corrupt.empty());
}

TEST(LogStore, OldEntriesAreReadBackFromDisk) {
  FakeDisk disk;
  const wal::WalOptions options{.segment = wal::kSegmentHeaderBytes + 300};
  LogBoot boot(&disk, options, /*cached=*/4);
  for (std::uint64_t i = 1; i <= 30; ++i) boot.Append(1, i, i);
  EXPECT_FALSE(boot.store().IsCached(LogIndex{20}, LogIndex{30}));
  EXPECT_TRUE(boot.store().IsCached(LogIndex{27}, LogIndex{30}));
  boot.Do([](LogStore& s) {
    const auto all = Read(s, 1, 30);
    ASSERT_TRUE(all.ok()) << all.status();
    EXPECT_EQ(*all, Entries(1, 1, 30));
    const auto one = Read(s, 5, 30, 1);
    EXPECT_EQ(*one, Entries(1, 5, 5));
  });
}

TEST(LogStore, ReadStopsAtAConcurrentTruncation) {
  FakeDisk disk;
  const wal::WalOptions options{.segment = wal::kSegmentHeaderBytes + 300};
  LogBoot boot(&disk, options, /*cached=*/4);
  for (std::uint64_t i = 1; i <= 30; ++i) boot.Append(1, i, i);
  disk.set_hook([&](FakeDisk::Op op, const std::string&) {
    if (op == FakeDisk::Op::kRead && boot.store().last() == At(1, 30)) {
      boot.store().SubmitTruncateSuffix(LogIndex{20});
    }
    return absl::OkStatus();
  });
  boot.Do([](LogStore& s) {
    EXPECT_EQ(Read(s, 1, 30).value(), Entries(1, 1, 20));
  });
}

TEST(LogStore, ReadingACorruptEntryReturnsDataLoss) {
  FakeDisk disk;
  LogBoot boot(&disk, {}, /*cached=*/1);
  boot.Append(1, 1, 3);
  const std::string path = disk.Files().back();
  disk.set_hook(nullptr);
  auto file = disk.Open(path, {});
  const std::string bytes = disk.Contents(path);
  const std::size_t at = bytes.find("e1.2");
  ASSERT_NE(at, std::string::npos);
  ASSERT_TRUE((*file)->WriteAt(at, "XXXX").ok());
  boot.Do([](LogStore& s) {
    const auto read = Read(s, 2, 3);
    EXPECT_TRUE(absl::IsDataLoss(read.status()));
  });
}

TEST(LogStore, FailedSyncIsReportedOnceAndStopsAllWrites) {
  FakeDisk disk;
  LogBoot boot(&disk);
  boot.Append(1, 1, 1);
  disk.set_hook([](FakeDisk::Op op, const std::string&) {
    return op == FakeDisk::Op::kSync ? absl::UnavailableError("EIO")
                                     : absl::OkStatus();
  });
  boot.Append(1, 2, 2);
  disk.set_hook(nullptr);
  EXPECT_EQ(boot.listener().errors.size(), 1u);
  EXPECT_EQ(boot.store().durable().log, At(1, 1));
  boot.Append(1, 3, 3);
  boot.Do([](LogStore& s) { s.SubmitMeta(MetaOf(1)); });
  EXPECT_EQ(boot.listener().errors.size(), 1u);
  EXPECT_EQ(boot.store().durable(), (DurablePoint{At(1, 1), MetaVersion{0}}));
}

TEST(LogStore, FailedHardStateWriteStopsLaterAppends) {
  FakeDisk disk;
  LogBoot boot(&disk);
  disk.set_hook([](FakeDisk::Op op, const std::string& path) {
    const bool hit =
        op == FakeDisk::Op::kSync && path.find("meta") != std::string::npos;
    return hit ? absl::UnavailableError("EIO") : absl::OkStatus();
  });
  boot.Do([](LogStore& s) {
    s.SubmitMeta(MetaOf(1));
    s.SubmitAppend(Entries(1, 1, 1));
  });
  EXPECT_EQ(boot.listener().errors.size(), 1u);
  EXPECT_EQ(boot.store().durable(), DurablePoint{});
}

TEST(LogStore, FullDiskReturnsADistinctErrorAndRestartRecovers) {
  FakeDisk disk;
  {
    LogBoot boot(&disk);
    boot.Append(1, 1, 1);
    disk.set_capacity(1);
    boot.Append(1, 2, 2);
    ASSERT_EQ(boot.listener().errors.size(), 1u);
    EXPECT_TRUE(absl::IsResourceExhausted(boot.listener().errors[0]));
  }
  disk.set_capacity(1 << 30);
  LogBoot again(&disk);
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_EQ(again.recovery().log.entries, Entries(1, 1, 1));
  again.Append(1, 2, 2);
  EXPECT_EQ(again.store().durable().log, At(1, 2));
}

}  // namespace
}  // namespace wringer::log_store

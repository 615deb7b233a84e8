// engine/log_store: what a damaged disk means for entries and hard state.
#include <string>
#include <vector>

#include "engine/base/marks.h"
#include "engine/log_store/meta_cell.h"
#include "gtest/gtest.h"
#include "tests/engine/log_store/log_store_testing.h"

namespace wringer::log_store {
namespace {

using fakes::FakeDisk;

// Ten entries. Only the WAL's marker follows the last one.
void TenEntries(FakeDisk* disk, const wal::WalOptions& options = {}) {
  LogBoot boot(disk, options);
  for (std::uint64_t i = 1; i <= 10; ++i) boot.Append(1, i, i);
  boot.node().Wait(kSecond);
}

void FlipByteOf(FakeDisk* disk, const std::string& payload) {
  for (const std::string& path : disk->Files()) {
    std::string bytes = disk->Contents(path);
    const std::size_t at = bytes.find(payload);
    if (at == std::string::npos) continue;
    bytes[at] = static_cast<char>(bytes[at] ^ 1);
    disk->SetContents(path, bytes);
    return;
  }
  FAIL() << payload << " is nowhere";
}

TEST(LogStoreRecovery, CorruptEntryIsReportedAndEarlierEntriesAreReadable) {
  for (std::uint64_t i = 1; i <= 10; ++i) {
    FakeDisk disk;
    TenEntries(&disk);
    FlipByteOf(&disk, i == 10 ? "e1.10" : "e1." + std::to_string(i));
    LogBoot boot(&disk);
    ASSERT_TRUE(boot.opened());
    const auto& log = boot.recovery().log;
    EXPECT_EQ(log.corrupt, std::vector<LogIndex>{LogIndex{i}});
    EXPECT_EQ(log.entries.size(), 10u);
    EXPECT_EQ(log.torn_bytes, 0u);
    boot.Do([i](LogStore& s) {
      EXPECT_TRUE(absl::IsDataLoss(Read(s, i, 10).status()));
      if (i > 1) {
        EXPECT_EQ(*Read(s, 1, 10), Entries(1, 1, i - 1));
      }
    });
  }
}

TEST(LogStoreRecovery, CorruptEntryIsRepairedByTruncatingAndAppending) {
  FakeDisk disk;
  TenEntries(&disk);
  FlipByteOf(&disk, "e1.7");
  {
    LogBoot boot(&disk);
    boot.Do([](LogStore& s) {
      s.SubmitTruncateSuffix(LogIndex{6});
      s.SubmitAppend(Entries(1, 7, 10));
    });
  }
  LogBoot again(&disk);
  EXPECT_TRUE(again.recovery().log.corrupt.empty());
  EXPECT_EQ(again.recovery().log.entries, Entries(1, 1, 10));
}

TEST(LogStoreRecovery, EntriesOfAMissingSegmentAreMarkedAsCorrupt) {
  const wal::WalOptions options{.segment = wal::kSegmentHeaderBytes + 100};
  FakeDisk disk;
  TenEntries(&disk, options);
  const auto files = disk.Files();
  ASSERT_GT(files.size(), 4u);
  // /n1/log/meta sorts first; the first segment holds the first entries.
  for (std::size_t f = 1; f < files.size(); ++f) {
    auto copy = disk.Clone();
    copy->Erase(files[f]);
    LogBoot boot(copy.get(), options);
    ASSERT_TRUE(boot.opened()) << boot.status();
    const auto& log = boot.recovery().log;
    EXPECT_FALSE(log.corrupt.empty()) << files[f];
    for (const auto& entry : log.entries) {
      const bool corrupt = std::find(log.corrupt.begin(), log.corrupt.end(),
                                     entry.index) != log.corrupt.end();
      if (!corrupt) {
        EXPECT_EQ(entry, Entry(1, entry.index.value()));
      }
    }
  }
}

TEST(LogStoreRecovery, MissingWalOrMetadataFileIsDataLoss) {
  FakeDisk disk;
  TenEntries(&disk);
  auto no_wal = disk.Clone();
  auto no_cell = disk.Clone();
  for (const std::string& path : disk.Files()) {
    (path == "/n1/log/meta" ? no_cell : no_wal)->Erase(path);
  }
  auto empty_wal = disk.Clone();
  empty_wal->SetContents(disk.Files().back(), "");
  for (int boot = 0; boot < 2; ++boot) {
    EXPECT_TRUE(absl::IsDataLoss(LogBoot(no_wal.get()).status()));
    EXPECT_TRUE(absl::IsDataLoss(LogBoot(empty_wal.get()).status()));
  }
  EXPECT_TRUE(absl::IsDataLoss(LogBoot(no_cell.get()).status()));
  // The second boot finds a new cell, so the replica knows that it lost data.
  LogBoot again(no_cell.get());
  ASSERT_TRUE(again.status().ok()) << again.status();
  EXPECT_TRUE(again.recovery().log.promises_unknown);
}

TEST(LogStoreRecovery, TornTailIsTruncatedAndItsSizeReported) {
  FakeDisk disk;
  TenEntries(&disk);
  const std::string path = disk.Files().back();
  disk.SetContents(path, disk.Contents(path) + "half a reco");
  LogBoot boot(&disk);
  EXPECT_EQ(boot.recovery().log.torn_bytes, 11u);
  EXPECT_TRUE(boot.recovery().log.corrupt.empty());
  EXPECT_EQ(boot.recovery().log.entries, Entries(1, 1, 10));
}

TEST(LogStoreRecovery, PlantedBugTruncatesTheLogAtTheFirstCorruptEntry) {
  for (const bool on : {false, true}) {
    FakeDisk disk;
    TenEntries(&disk);
    FlipByteOf(&disk, "e1.4");
    fakes::TestNode node(&disk);
    node.world().mutant_on[std::size_t(Mutant::kLogTruncateAtCorrupt)] = on;
    MemoryLogListener listener;
    auto store = NewLogStore({.directory = kDirectory, .wal = {}}, node.env());
    node.Run([&] {
      const auto recovery = store->Open(&listener);
      ASSERT_TRUE(recovery.ok());
      EXPECT_EQ(recovery->log.entries.size(), on ? 3u : 10u);
      EXPECT_EQ(recovery->log.corrupt.empty(), on);
    });
    node.Kill();
    store.reset();
  }
}

// Otherwise a node with restored files would vote as if it had lost nothing.
TEST(LogStoreRecovery, IoErrorOnTheRestoreMarkerFailsStartup) {
  const std::string mark = std::string(kDirectory) + "/" + kRestoredMarkerFile;
  FakeDisk disk;
  TenEntries(&disk);
  ASSERT_TRUE(disk.Open(mark, {.create = true}).ok());
  disk.set_hook([&mark](FakeDisk::Op, const std::string& path) {
    return path == mark ? absl::UnavailableError("I/O error")
                        : absl::OkStatus();
  });
  const LogBoot boot(&disk);
  EXPECT_TRUE(absl::IsUnavailable(boot.status())) << boot.status();
}

}  // namespace
}  // namespace wringer::log_store

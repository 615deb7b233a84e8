// engine/storage/memory: journal and checkpoint together, and damage to them.
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage {
namespace {

using fakes::FakeDisk;

const EngineOptions kOptions = [] {
  EngineOptions options;
  options.wal.segment = 9000;
  return options;
}();

std::string OnlyFile(const FakeDisk& disk, const std::string& part) {
  std::string found;
  for (const std::string& path : disk.Files()) {
    if (path.find(part) == std::string::npos) continue;
    EXPECT_TRUE(found.empty()) << part << " is not unique";
    found = path;
  }
  return found;
}

TEST(MemoryEngine, CheckpointDeletesOldJournalAndCheckpointFiles) {
  FakeDisk disk;
  {
    EngineBoot boot(&disk, kOptions);
    for (std::uint64_t seq = 1; seq <= 40; ++seq) {
      ASSERT_TRUE(boot.Put("k", std::string(300, 'v'), seq).ok());
    }
    const std::size_t before = disk.Files().size();
    for (int i = 0; i < 2; ++i) {
      boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
    }
    EXPECT_LT(disk.Files().size(), before);
    EXPECT_FALSE(OnlyFile(disk, "checkpoint-").empty());
    ASSERT_TRUE(boot.Put("after", "1", 41).ok());
  }
  disk.Crash([] { return true; });
  EngineBoot again(&disk, kOptions);
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_EQ(again.report().recovered_sequence, Seq(41));
  EXPECT_EQ(again.Contents().size(), 2u);
}

TEST(MemoryEngine, CheckpointWaitsUntilTheLogIsDurable) {
  FakeDisk disk;
  EngineOptions options = kOptions;
  options.journal = false;
  std::vector<SequenceNumber> asked;
  std::size_t published = 0;
  const auto barrier = [&](SequenceNumber upto) {
    asked.push_back(upto);
    for (const std::string& path : disk.Files()) {
      if (!absl::EndsWith(path, ".tmp")) ++published;
    }
  };
  EngineBoot boot(&disk, options, barrier);
  ASSERT_TRUE(boot.Put("k", "v", 7).ok());
  boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  EXPECT_EQ(asked, std::vector<SequenceNumber>{Seq(7)});
  EXPECT_EQ(published, 0u);
  EXPECT_FALSE(OnlyFile(disk, "checkpoint-").empty());
}

TEST(MemoryEngine, WritesContinueDuringACheckpoint) {
  FakeDisk disk;
  EngineOptions options = kOptions;
  options.checkpoint_bytes = 100;
  Model model;
  {
    EngineBoot boot(&disk, options);
    for (int i = 0; i < 2000; ++i) {
      model["key" + std::to_string(10000 + i)] = std::string(300, 'a');
    }
    ASSERT_TRUE(boot.Apply(BatchOf(model), 1).ok());
    std::uint64_t seq = 2;
    boot.Do([&](StorageEngine& e) {
      int steps = 0;
      while (e.HasWork() && steps++ < 50) {
        ASSERT_TRUE(e.Work().ok());
        if (steps > 3) continue;
        WriteBatch batch;
        batch.DeleteRange("key1" + std::to_string(steps),
                          "key1" + std::to_string(steps + 1));
        batch.Put("step" + std::to_string(steps), "x");
        ApplyToModel(batch, &model);
        ASSERT_TRUE(e.Apply(batch, Seq(seq++), Durability::kDurable).ok());
      }
    });
    EXPECT_GE(boot.engine().stats().checkpoints, 1u);
  }
  disk.Crash([] { return false; });
  EngineBoot again(&disk, options);
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_EQ(again.Contents(), model);
}

// Each short view keeps a version of the key, until the oldest view is dropped.
TEST(MemoryEngine, FreeingManyVersionsDoesNotOverflowTheStack) {
  FakeDisk disk;
  EngineBoot boot(&disk, SmallOptions("memory", /*journal=*/false, 1 << 30));
  boot.Do([](StorageEngine& e) {
    std::unique_ptr<ReadView> oldest;
    for (std::uint64_t seq = 1; seq <= 30'000; ++seq) {
      std::unique_ptr<ReadView> view = e.NewReadView();
      WriteBatch batch;
      batch.Put("k", "v");
      ASSERT_TRUE(e.Apply(batch, Seq(seq), Durability::kMemory).ok());
      if (seq == 2) oldest = std::move(view);
    }
  });
  EXPECT_EQ(boot.Get("k"), "v");
}

TEST(MemoryEngine, CorruptCheckpointIsDataLoss) {
  FakeDisk disk;
  {
    EngineBoot boot(&disk, kOptions);
    ASSERT_TRUE(boot.Put("a", "1", 1).ok());
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  }
  const std::string path = OnlyFile(disk, "checkpoint-");
  std::string bytes = disk.Contents(path);
  bytes[bytes.size() / 2] ^= 1;
  disk.SetContents(path, bytes);
  EXPECT_TRUE(absl::IsDataLoss(EngineBoot(&disk, kOptions).status()));
}

TEST(MemoryEngine, JournalCorruptionIsDataLossOnlyAfterTheCheckpoint) {
  for (const bool behind : {false, true}) {
    FakeDisk disk;
    {
      EngineBoot boot(&disk, kOptions);
      ASSERT_TRUE(boot.Put("a", "first", 1).ok());
      ASSERT_TRUE(boot.Put("b", "second", 2).ok());
      boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
      ASSERT_TRUE(boot.Put("c", "third", 3).ok());
      ASSERT_TRUE(boot.Put("d", "fourth", 4).ok());
      boot.node().Wait(kSecond);
    }
    const std::string path = OnlyFile(disk, "wal-");
    std::string bytes = disk.Contents(path);
    bytes[bytes.find(behind ? "third" : "first")] ^= 1;
    disk.SetContents(path, bytes);
    EngineBoot again(&disk, kOptions);
    EXPECT_EQ(absl::IsDataLoss(again.status()), behind) << again.status();
    if (behind) continue;
    EXPECT_EQ(again.Contents().size(), 4u);
    EXPECT_EQ(again.report().quarantined.size(), 1u);
  }
}

TEST(MemoryEngine, MissingJournalWithACheckpointIsDataLoss) {
  FakeDisk disk;
  {
    EngineBoot boot(&disk, kOptions);
    ASSERT_TRUE(boot.Put("a", "1", 1).ok());
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  }
  disk.Erase(OnlyFile(disk, "wal-"));
  for (int boot = 0; boot < 2; ++boot) {
    EXPECT_TRUE(absl::IsDataLoss(EngineBoot(&disk, kOptions).status()));
  }
}

TEST(MemoryEngine, FullDiskDuringACheckpointKeepsThePreviousOne) {
  FakeDisk disk;
  EngineBoot boot(&disk, kOptions);
  ASSERT_TRUE(boot.Put("a", std::string(200, 'x'), 1).ok());
  boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  const std::string former = OnlyFile(disk, "checkpoint-");
  disk.set_capacity(1);
  boot.Do([](StorageEngine& e) {
    EXPECT_TRUE(absl::IsResourceExhausted(e.Checkpoint()));
  });
  EXPECT_EQ(OnlyFile(disk, "checkpoint-"), former);
  disk.set_capacity(1 << 24);
  boot.Do([](StorageEngine& e) { EXPECT_TRUE(e.Checkpoint().ok()); });
  ASSERT_TRUE(boot.Put("b", "2", 2).ok());
}

// A write that did not wait for the disk is already in the map when the disk
// refuses its journal record. The engine must then accept no later write,
// because a recovery would have the later write without the earlier one.
TEST(MemoryEngine, FailedAsyncJournalWriteRejectsLaterWrites) {
  FakeDisk disk;
  EngineBoot boot(&disk, kOptions);
  disk.set_capacity(1);
  EXPECT_TRUE(boot.Put("a", "1", 1, Durability::kMemory).ok());
  disk.set_capacity(1 << 24);
  EXPECT_TRUE(absl::IsFailedPrecondition(boot.Put("b", "2", 2)));
}

TEST(MemoryEngine, WithoutJournalSyncOnlyCheckpointsAreDurable) {
  FakeDisk disk;
  EngineOptions options = kOptions;
  options.wal.sync = wal::SyncPolicy::kNone;
  EngineBoot boot(&disk, options);
  ASSERT_TRUE(boot.Put("a", "1", 1).ok());
  EXPECT_EQ(boot.engine().durable_sequence(), Seq(0));
  boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  EXPECT_EQ(boot.engine().durable_sequence(), Seq(1));
}

TEST(MemoryEngine, FailedFileDeletionIsRetriedAtTheNextCheckpoint) {
  FakeDisk disk;
  EngineBoot boot(&disk, kOptions);
  bool fails = true;
  disk.set_hook([&fails](FakeDisk::Op op, const std::string&) {
    return fails && op == FakeDisk::Op::kRemove
               ? absl::UnavailableError("I/O error")
               : absl::OkStatus();
  });
  for (std::uint64_t seq = 1; seq <= 3; ++seq) {
    fails = seq < 3;
    ASSERT_TRUE(boot.Put("k", "v", seq).ok());
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
    EXPECT_EQ(boot.engine().stats().files, seq == 2 ? 2u : 1u);
  }
  EXPECT_FALSE(OnlyFile(disk, "checkpoint-").empty());
  disk.set_hook(nullptr);
}

}  // namespace
}  // namespace wringer::storage

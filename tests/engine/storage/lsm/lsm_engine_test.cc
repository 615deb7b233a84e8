// engine/storage/lsm: what only this engine promises. The rest is in
// tests/engine/storage/conformance.h.
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "engine/base/marks.h"
#include "gtest/gtest.h"
#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage {
namespace {

using fakes::FakeDisk;

EngineOptions LsmOptions(bool journal = true) {
  return SmallOptions("lsm", journal, /*checkpoint_bytes=*/1500);
}

std::uint64_t MarksOf(EngineBoot* boot, Mark mark) {
  return boot->node().world().mark_counts[std::size_t(mark)];
}

void WorkOff(EngineBoot* boot) {
  boot->Do([](StorageEngine& e) {
    while (e.HasWork()) ASSERT_TRUE(e.Work().ok());
  });
}

std::size_t TablesOn(const FakeDisk& disk) {
  std::size_t tables = 0;
  for (const std::string& path : disk.Files()) {
    if (absl::StrContains(path, "/table-")) ++tables;
  }
  return tables;
}

// One database, opened again and again with other options: every boot must read
// what the boots before it wrote.
TEST(LsmEngine, DataStaysCorrectWhenReopenedWithDifferentOptions) {
  const std::vector<std::function<void(lsm::Options*)>> variants = {
      [](lsm::Options*) {},
      [](lsm::Options* o) { o->compaction = lsm::Compaction::kTiered; },
      [](lsm::Options* o) { o->compression = lsm::Compression::kZstd; },
      [](lsm::Options* o) { o->bloom_bits = 0; },
      [](lsm::Options* o) { o->direct_io = true; },
      [](lsm::Options* o) { o->cache_bytes = 0; },
      [](lsm::Options* o) { o->block_bytes = o->table_bytes = 1; },
  };
  FakeDisk disk;
  Model model;
  RandomStream random(1, PurposeId("test.lsm_options"));
  std::uint64_t seq = 0;
  for (int round = 0; round < 2; ++round) {
    for (const auto& vary : variants) {
      EngineOptions options = LsmOptions();
      vary(&options.lsm);
      EngineBoot boot(&disk, options);
      ASSERT_TRUE(boot.opened()) << boot.status();
      ASSERT_EQ(boot.Contents(), model);
      for (int i = 0; i < 150; ++i) {
        const WriteBatch batch = RandomBatch(&random, ++seq);
        ASSERT_TRUE(boot.Apply(batch, seq, Durability::kBuffered).ok());
        ApplyToModel(batch, &model);
        if (i % 10 == 0) WorkOff(&boot);
        const std::string key = "k" + std::to_string(random.Below(20));
        ASSERT_EQ(boot.Get(key).has_value(), model.contains(key)) << key;
      }
      ASSERT_EQ(boot.Contents(), model);
      EXPECT_GT(MarksOf(&boot, Mark::kLsmFlushed), 0u);
      EXPECT_GT(MarksOf(&boot, Mark::kLsmCompacted), 0u);
    }
  }
}

TEST(LsmEngine, StalledWritesRunFlushAndCompactionThemselves) {
  FakeDisk disk;
  EngineBoot boot(&disk, LsmOptions(/*journal=*/false));
  Model model;
  for (std::uint64_t seq = 1; seq <= 600; ++seq) {
    const std::string key = "k" + std::to_string(seq * 7919 % 500);
    ASSERT_TRUE(
        boot.Put(key, std::string(60, 'v'), seq, Durability::kMemory).ok());
    model[key] = std::string(60, 'v');
  }
  EXPECT_GT(MarksOf(&boot, Mark::kLsmStalled), 0u);
  EXPECT_GT(boot.engine().stats().merged_bytes, 0u);
  EXPECT_GT(boot.engine().durable_sequence(), Seq(400));
  EXPECT_EQ(boot.Contents(), model);
}

TEST(LsmEngine, OneFlushTakesAllFullMemtables) {
  FakeDisk disk;
  const EngineOptions options = LsmOptions(/*journal=*/false);
  const std::string large(options.lsm.memtable_bytes, 'v');
  {
    EngineBoot boot(&disk, options);
    ASSERT_TRUE(boot.Put("a", large, 1, Durability::kMemory).ok());
    WriteBatch batch;
    batch.DeleteRange("a", "c");
    batch.Put("b", large);
    ASSERT_TRUE(boot.Apply(batch, 2, Durability::kMemory).ok());
    ASSERT_TRUE(boot.Put("b", large + "!", 3, Durability::kMemory).ok());
    WorkOff(&boot);
    EXPECT_EQ(MarksOf(&boot, Mark::kLsmFlushed), 1u);
    EXPECT_EQ(boot.engine().durable_sequence(), Seq(3));
  }
  EXPECT_EQ(EngineBoot(&disk, options).Contents(), Model({{"b", large + "!"}}));
}

TEST(LsmEngine, SequentialKeysAreCompactedByTrivialMoves) {
  FakeDisk disk;
  EngineBoot boot(&disk, LsmOptions());
  for (std::uint64_t seq = 1; seq <= 300; ++seq) {
    ASSERT_TRUE(boot.Put("k" + std::to_string(1000 + seq), std::string(60, 'v'),
                         seq, Durability::kMemory)
                    .ok());
    if (seq % 10 == 0) WorkOff(&boot);
  }
  EXPECT_GT(MarksOf(&boot, Mark::kLsmMoved), 0u);
  EXPECT_EQ(boot.engine().stats().merged_bytes, 0u);
  EXPECT_EQ(boot.Contents().size(), 300u);
}

TEST(LsmEngine, FlushWaitsUntilTheLogIsDurable) {
  FakeDisk disk;
  std::vector<SequenceNumber> asked;
  std::string manifest;
  EngineBoot boot(&disk, LsmOptions(/*journal=*/false),
                  [&](SequenceNumber upto) {
                    asked.push_back(upto);
                    EXPECT_EQ(disk.Contents("/n1/data/manifest"), manifest);
                  });
  manifest = disk.Contents("/n1/data/manifest");
  ASSERT_TRUE(boot.Put("k", "v", 7).ok());
  boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  EXPECT_EQ(asked, std::vector<SequenceNumber>{Seq(7)});
  EXPECT_NE(disk.Contents("/n1/data/manifest"), manifest);
}

TEST(LsmEngine, StartupReadsNoTableFiles) {
  FakeDisk disk;
  {
    EngineBoot boot(&disk, LsmOptions());
    for (std::uint64_t seq = 1; seq <= 200; ++seq) {
      ASSERT_TRUE(boot.Put("k" + std::to_string(seq), std::string(60, 'v'), seq,
                           Durability::kMemory)
                      .ok());
    }
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
    WorkOff(&boot);
  }
  ASSERT_GT(TablesOn(disk), 3u);
  int reads = 0;
  disk.set_hook([&](FakeDisk::Op op, const std::string& path) {
    if (op == FakeDisk::Op::kRead && absl::StrContains(path, "/table-")) {
      ++reads;
    }
    return absl::OkStatus();
  });
  EngineBoot boot(&disk, LsmOptions());
  EXPECT_EQ(reads, 0);
  EXPECT_TRUE(boot.Get("k77").has_value());
  EXPECT_GT(reads, 0);
  EXPECT_LT(reads, 12) << "one table for a level, one block of each";
}

TEST(LsmEngine, AScanDoesNotReadTheTablesOfADeletedRange) {
  FakeDisk disk;
  EngineOptions options = LsmOptions();
  options.lsm.cache_bytes = 0;
  EngineBoot boot(&disk, options);
  for (std::uint64_t seq = 1; seq <= 1000; ++seq) {
    ASSERT_TRUE(boot.Put("k" + std::to_string(1000 + seq), std::string(60, 'v'),
                         seq, Durability::kMemory)
                    .ok());
  }
  WriteBatch batch;
  batch.DeleteRange("k1002", "k2000");
  ASSERT_TRUE(boot.Apply(batch, 1001, Durability::kMemory).ok());
  // The range is first in a memtable, and then in a table.
  for (int round = 0; round < 2; ++round) {
    boot.Do([](StorageEngine& e) {
      const std::uint64_t before = e.stats().cache_misses;
      std::string keys;
      const auto it = e.NewIterator();
      for (it->SeekToFirst(); it->Valid(); it->Next()) keys += ToStd(it->key());
      for (it->SeekToLast(); it->Valid(); it->Prev()) keys += ToStd(it->key());
      EXPECT_EQ(keys, "k1001k2000k2000k1001");
      EXPECT_LT(e.stats().cache_misses - before, 100u);
      ASSERT_TRUE(e.Checkpoint().ok());
    });
  }
}

TEST(LsmEngine, ReadViewKeepsDataAfterRangeDeleteAndSnapshotInstall) {
  FakeDisk disk;
  EngineBoot boot(&disk, LsmOptions());
  std::uint64_t seq = 0;
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(boot.Put("k" + std::to_string(i), std::string(60, 'v'), ++seq,
                         Durability::kMemory)
                    .ok());
  }
  WorkOff(&boot);
  const auto view = boot.engine().NewReadView();
  WriteBatch all;
  all.DeleteRange("k", "l");
  ASSERT_TRUE(boot.Apply(all, ++seq).ok());
  EXPECT_TRUE(boot.Contents().empty());
  boot.Do([&](StorageEngine& e) {
    ASSERT_TRUE(ReplaceContents(e, {{"only", "one"}}, Seq(++seq)).ok());
  });
  EXPECT_EQ(boot.Contents(view.get()).size(), 200u);
}

std::size_t TableBytes(FakeDisk& disk) {
  std::size_t bytes = 0;
  for (const std::string& path : disk.Files()) {
    if (absl::StrContains(path, "/table-")) bytes += disk.Contents(path).size();
  }
  return bytes;
}

TEST(LsmEngine, ReclaimFreesTheSpaceOfOverwrittenValues) {
  for (const auto compaction :
       {lsm::Compaction::kLeveled, lsm::Compaction::kTiered}) {
    FakeDisk disk;
    EngineOptions options = LsmOptions();
    options.lsm.compaction = compaction;
    EngineBoot boot(&disk, options);
    std::uint64_t seq = 0;
    for (const std::string& value :
         {std::string(2000, 'v'), std::string("x")}) {
      for (int i = 100; i < 130; ++i) {
        if (value == "x" && i % 10 == 0) continue;
        ASSERT_TRUE(
            boot.Put("k" + std::to_string(i), value, ++seq, Durability::kMemory)
                .ok());
      }
      boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
      WorkOff(&boot);
    }
    const auto contents = boot.Contents();
    const std::size_t before = TableBytes(disk);
    boot.engine().Reclaim();
    WorkOff(&boot);
    EXPECT_LT(TableBytes(disk), before / 2);
    EXPECT_EQ(boot.Contents(), contents);
  }
}

// Writes 30 large values, and then a table with the given batch.
void FillThenApply(EngineBoot* boot, const WriteBatch& batch) {
  for (std::uint64_t i = 1; i <= 30; ++i) {
    ASSERT_TRUE(boot->Put("k" + std::to_string(100 + i), std::string(2000, 'v'),
                          i, Durability::kMemory)
                    .ok());
  }
  boot->Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  WorkOff(boot);
  ASSERT_TRUE(boot->Apply(batch, 31).ok());
  boot->Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  WorkOff(boot);
}

TEST(LsmEngine, ReclaimRewritesNoTableThatHasNothingToDrop) {
  FakeDisk disk;
  EngineBoot boot(&disk, LsmOptions());
  WriteBatch around;
  around.Put("a", "1");
  around.Put("z", "1");
  FillThenApply(&boot, around);
  const std::uint64_t before = boot.engine().stats().merged_bytes;
  boot.engine().Reclaim();
  WorkOff(&boot);
  EXPECT_EQ(boot.engine().stats().merged_bytes, before);
}

TEST(LsmEngine, ReclaimFreesTheSpaceOfADeletedRange) {
  FakeDisk disk;
  EngineBoot boot(&disk, LsmOptions());
  WriteBatch range;
  range.DeleteRange("k103", "k129");
  FillThenApply(&boot, range);
  boot.engine().Reclaim();
  WorkOff(&boot);
  EXPECT_LT(TableBytes(disk), 6 * 2500u);
  EXPECT_EQ(boot.Contents().size(), 4u);
}

TEST(LsmEngine, TablesWithinADeletedRangeAreRemovedWithoutReclaim) {
  FakeDisk disk;
  EngineBoot boot(&disk, LsmOptions());
  WriteBatch range;
  range.DeleteRange("k", "l");
  range.Put("k110", "new");
  FillThenApply(&boot, range);
  EXPECT_LT(TableBytes(disk), 2000u);
  EXPECT_EQ(boot.Contents().size(), 1u);
}

TEST(LsmEngine, CompactionOnAFullDiskWaitsForFreeSpace) {
  FakeDisk disk;
  EngineOptions options = LsmOptions(/*journal=*/false);
  options.lsm.level0_compact = 2;
  options.lsm.memtable_bytes = options.lsm.level_bytes = 1 << 20;
  options.lsm.level0_slow = options.lsm.level0_stop = 100;
  EngineBoot boot(&disk, options);
  for (std::uint64_t i = 1; i <= 4; ++i) {
    WriteBatch batch;
    batch.Put("a" + std::to_string(i), std::string(50'000, 'v'));
    batch.Put("a", "v");  // so that the tables overlap
    ASSERT_TRUE(boot.Apply(batch, i).ok());
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  }
  const std::size_t before = TableBytes(disk);
  disk.set_capacity(before + 120'000);
  boot.Do([&](StorageEngine& e) {
    absl::Status status;
    while (status.ok() && e.HasWork()) status = e.Work();
    ASSERT_TRUE(absl::IsResourceExhausted(status)) << status;
    EXPECT_EQ(TableBytes(disk), before);
    const std::uint64_t written = e.stats().bytes_written;
    EXPECT_TRUE(absl::IsResourceExhausted(e.Work()));
    EXPECT_EQ(e.stats().bytes_written, written);
  });
  disk.set_capacity(10 * before);
  WorkOff(&boot);
  EXPECT_EQ(boot.Contents().size(), 5u);
}

TEST(LsmEngine, SpaceReclamationDoesNotDelayAResumedCompaction) {
  FakeDisk disk;
  EngineOptions options = LsmOptions(/*journal=*/false);
  options.lsm.compaction = lsm::Compaction::kTiered;
  options.lsm.memtable_bytes = 1 << 20;
  options.lsm.level0_slow = options.lsm.level0_stop = 100;
  EngineBoot boot(&disk, options);
  for (std::uint64_t i = 1; i <= 30; ++i) {
    WriteBatch batch;
    batch.Put("a" + std::to_string(i), std::string(500, 'v'));
    batch.Put("a", "v");  // so that the tables overlap
    ASSERT_TRUE(boot.Apply(batch, i).ok());
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  }
  const std::size_t before = TableBytes(disk);
  disk.set_capacity(before);
  boot.Do([&](StorageEngine& e) {
    ASSERT_TRUE(absl::IsResourceExhausted(e.Work()));
    e.Reclaim();
    disk.set_capacity(10 * before);
    for (int step = 0; step < 3; ++step) ASSERT_TRUE(e.Work().ok());
    EXPECT_GT(e.stats().merged_bytes, before / 2);
  });
}

TEST(LsmEngine, FilesShrinkAfterDeletionsOfSingleKeys) {
  for (const auto compaction :
       {lsm::Compaction::kLeveled, lsm::Compaction::kTiered}) {
    FakeDisk disk;
    EngineOptions options = LsmOptions();
    options.lsm.compaction = compaction;
    EngineBoot boot(&disk, options);
    std::uint64_t seq = 0;
    for (int i = 100; i < 300; ++i) {
      ASSERT_TRUE(boot.Put("k" + std::to_string(i), std::string(90, 'v'), ++seq,
                           Durability::kMemory)
                      .ok());
    }
    WorkOff(&boot);
    const std::size_t before = TableBytes(disk);
    for (int i = 100; i < 280; ++i) {
      WriteBatch batch;
      batch.Delete("k" + std::to_string(i));
      ASSERT_TRUE(boot.Apply(batch, ++seq).ok());
    }
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
    WorkOff(&boot);
    EXPECT_EQ(boot.Contents().size(), 20u);
    EXPECT_LT(TableBytes(disk), before / 4);
  }
}

TEST(LsmEngine, MissingFilesAreDataLoss) {
  FakeDisk disk;
  {
    EngineBoot boot(&disk, LsmOptions());
    ASSERT_TRUE(boot.Put("a", "1", 1).ok());
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  }
  for (const std::string part : {"/table-", "/manifest", "/wal-"}) {
    const auto corrupt = disk.Clone();
    for (const std::string& path : disk.Files()) {
      if (absl::StrContains(path, part)) corrupt->Erase(path);
    }
    EXPECT_TRUE(
        absl::IsDataLoss(EngineBoot(corrupt.get(), LsmOptions()).status()))
        << part;
  }
}

TEST(LsmEngine, TornManifestIsLeftUnchangedUntilTheNextEdit) {
  const std::string path = "/n1/data/manifest";
  const EngineOptions options = LsmOptions(/*journal=*/false);
  const auto flush = [](EngineBoot* boot) {
    ASSERT_TRUE(boot->Put("a", "1", 1).ok());
    boot->Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
    WorkOff(boot);
  };
  FakeDisk disk;
  {
    EngineBoot boot(&disk, options);
    flush(&boot);
  }
  std::string torn = disk.Contents(path);
  torn.replace(torn.size() - 12, 12, 12, '\0');
  disk.SetContents(path, torn);
  EngineBoot boot(&disk, options);
  ASSERT_TRUE(boot.opened()) << boot.status();
  WorkOff(&boot);
  EXPECT_EQ(disk.Contents(path), torn);
  EXPECT_EQ(TablesOn(disk), 1u);
  flush(&boot);
  EXPECT_EQ(TablesOn(disk), 1u) << "only the new table is left";
}

TEST(LsmEngine, AJournalLargerThanMemoryIsReplayedInParts) {
  FakeDisk disk;
  EngineOptions options = LsmOptions();
  options.lsm.memtable_bytes = 1 << 20;
  Model model;
  {
    EngineBoot boot(&disk, options);
    for (std::uint64_t seq = 1; seq <= 300; ++seq) {
      const std::string key = "k" + std::to_string(seq % 90);
      model[key] = std::to_string(seq) + std::string(60, 'v');
      ASSERT_TRUE(boot.Put(key, model[key], seq, Durability::kBuffered).ok());
    }
  }
  options = LsmOptions();
  for (int boots = 0; boots < 3; ++boots) {
    EngineBoot boot(&disk, options);
    ASSERT_TRUE(boot.opened()) << boot.status();
    EXPECT_EQ(boot.report().recovered_sequence, Seq(300));
    EXPECT_EQ(boot.Contents(), model);
    if (boots == 0) {
      EXPECT_GT(MarksOf(&boot, Mark::kLsmFlushed), 2u);
    }
  }
}

TEST(LsmEngine, FailedFileDeletionIsRetriedLater) {
  FakeDisk disk;
  EngineBoot boot(&disk, LsmOptions(/*journal=*/false));
  bool fails = true;
  disk.set_hook([&fails](FakeDisk::Op op, const std::string&) {
    return fails && op == FakeDisk::Op::kRemove
               ? absl::UnavailableError("I/O error")
               : absl::OkStatus();
  });
  std::size_t while_failing = 0;
  for (std::uint64_t seq = 1; seq <= 200; ++seq) {
    fails = seq <= 100;
    ASSERT_TRUE(
        boot.Put("k", std::string(1500, 'v'), seq, Durability::kMemory).ok());
    WorkOff(&boot);
    ASSERT_EQ(TablesOn(disk) + 1, boot.engine().stats().files) << seq;
    if (fails) while_failing = TablesOn(disk);
  }
  EXPECT_LT(TablesOn(disk), while_failing / 4);
  disk.set_hook(nullptr);
}

}  // namespace
}  // namespace wringer::storage

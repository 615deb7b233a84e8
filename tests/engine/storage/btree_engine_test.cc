// The B-tree engine beyond the contract: the shape of its tree, vacuum, damage,
// memory. Pages are tiny, so that a few hundred keys make several levels.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tests/engine/storage/btree_testing.h"

namespace wringer::storage::btree {
namespace {

using fakes::FakeDisk;

constexpr char kFile[] = "/n1/data/tree";

EngineOptions Tiny(std::uint64_t checkpoint_bytes = 1 << 20) {
  return SmallOptions("btree", /*journal=*/true, checkpoint_bytes);
}

std::string Key(std::uint64_t n) {
  std::string digits = std::to_string(n);
  return "key" + std::string(6 - digits.size(), '0') + digits;
}

// Every third value is large and has pages of its own; some keys need more than
// a page.
WriteBatch Random(RandomStream* random, std::uint64_t seq) {
  WriteBatch batch;
  for (int i = 0; i < 30; ++i) {
    const std::uint64_t n = random->Below(900);
    std::string key = Key(n);
    if (n % 97 == 0) key += std::string(1500, 'l');
    switch (random->Below(12)) {
      case 0:
        batch.DeleteRange(key, Key(n + random->Below(60)));
        break;
      case 1:
      case 2:
      case 3:
        batch.Delete(key);
        break;
      default:
        batch.Put(key,
                  std::to_string(seq) + std::string(random->Below(3) == 0
                                                        ? random->Below(3000)
                                                        : random->Below(60),
                                                    'v'));
    }
  }
  return batch;
}

TEST(BtreeEngine, TreeInvariantsHoldUnderRandomWrites) {
  FakeDisk disk;
  EngineBoot boot(&disk, Tiny(20'000));
  RandomStream random(5, PurposeId("test.btree_tree"));
  Model model;
  for (std::uint64_t n = 1000; n < 3000; ++n) model[Key(n)] = "0123456789";
  ASSERT_TRUE(boot.Apply(BatchOf(model), 1).ok());
  std::size_t levels = 0;
  for (std::uint64_t seq = 2; seq <= 120; ++seq) {
    const WriteBatch batch = Random(&random, seq);
    ASSERT_TRUE(boot.Apply(batch, seq, Durability::kMemory).ok());
    ApplyToModel(batch, &model);
    if (seq % 4 == 0) {
      boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Work().ok()); });
    }
    if (seq % 10 != 0) continue;
    MakeCheckpoint(boot);
    levels = std::max(levels, CheckTree(boot).levels());
    ASSERT_EQ(boot.Contents(), model) << seq;
    EXPECT_EQ(boot.engine().stats().keys, model.size());
    if (::testing::Test::HasFailure()) return;
  }
  EXPECT_GE(levels, 3u);
}

TEST(BtreeEngine, SequentialInsertsFillPagesCompletely) {
  FakeDisk disk;
  EngineBoot boot(&disk, Tiny());
  WriteBatch batch;
  for (std::uint64_t n = 0; n < 2000; ++n) batch.Put(Key(n), "0123456789");
  ASSERT_TRUE(boot.Apply(batch, 1).ok());
  MakeCheckpoint(boot);
  // An entry takes at most 8 + 2 + 4 + 10 bytes, as most of its key is shared.
  EXPECT_LT(CheckTree(boot).pages(), 2000u * 24 / 1024 * 11 / 10 + 4);
}

TEST(BtreeEngine, DropsWholeSubtreesOfADeletedRange) {
  FakeDisk disk;
  EngineBoot boot(&disk, Tiny());
  WriteBatch batch;
  for (std::uint64_t n = 0; n < 5000; ++n) batch.Put(Key(n), "0123456789");
  ASSERT_TRUE(boot.Apply(batch, 1).ok());
  MakeCheckpoint(boot);
  const std::size_t pages = CheckTree(boot).pages();
  batch.Clear();
  batch.DeleteRange(Key(10), Key(4990));
  ASSERT_TRUE(boot.Apply(batch, 2).ok());
  const EngineStats before = boot.engine().stats();
  MakeCheckpoint(boot);
  const EngineStats after = boot.engine().stats();
  EXPECT_LT(after.cache_misses + after.cache_hits,
            before.cache_misses + before.cache_hits + pages / 5)
      << "leaves are not read to be freed";
  EXPECT_EQ(CheckTree(boot).pages(), 1u);
  EXPECT_EQ(boot.Contents().size(), 20u);
}

// New contents are written in key order, so the leaves follow each other.
TEST(BtreeEngine, ScanPrefetchesLeafPages) {
  FakeDisk disk;
  EngineOptions options = Tiny();
  options.btree.cache_bytes = 64 << 10;
  Model model;
  for (std::uint64_t n = 0; n < 5000; ++n) model[Key(n)] = "0123456789";
  std::size_t pages = 0;
  {
    EngineBoot boot(&disk, options);
    boot.Do([&](StorageEngine& e) {
      ASSERT_TRUE(ReplaceContents(e, model, Seq(1)).ok());
    });
    pages = CheckTree(boot).pages();
  }
  EngineBoot boot(&disk, options);
  EXPECT_EQ(boot.Contents(), model);
  EXPECT_LT(boot.engine().stats().cache_misses, pages / 4);
}

// A later range delete cuts an earlier one; an old reader still sees that one.
TEST(BtreeChanges, RangeDeleteHidesOnlyEarlierWrites) {
  RandomStream random(7, PurposeId("test.btree_ranges"));
  Changes changes;
  Model model;
  std::vector<std::pair<Changes::WriteNumber, Model>> history;
  for (int round = 0; round < 300; ++round) {
    WriteBatch batch;
    const std::string key = Key(random.Below(40));
    if (random.Below(3) == 0) {
      batch.DeleteRange(key, Key(random.Below(45)));
    } else {
      batch.Put(key, std::to_string(round));
    }
    changes.Apply(batch);
    ApplyToModel(batch, &model);
    EXPECT_EQ(changes.live_keys(), model.size());
    history.emplace_back(changes.last_write(), model);
    const auto& [at, then] = history[random.Below(history.size())];
    for (std::uint64_t n = 0; n < 45; ++n) {
      Slice value;
      const auto found = changes.Find(Key(n), at, &value);
      const auto it = then.find(Key(n));
      ASSERT_EQ(found == Changes::LookupResult::kPut, it != then.end())
          << round;
      if (it != then.end()) {
        ASSERT_EQ(value, it->second);
      }
    }
  }
}

TEST(BtreeEngine, VacuumTruncatesFreePagesAtTheEndOfTheFile) {
  FakeDisk disk;
  Model model;
  {
    EngineBoot boot(&disk, Tiny(50'000));
    std::uint64_t seq = 0;
    for (std::uint64_t n = 0; n < 3000; n += 100) {
      WriteBatch batch;
      for (std::uint64_t i = n; i < n + 100; ++i) {
        batch.Put(Key(i), std::string(i % 50 == 0 ? 2000 : 50, 'v'));
      }
      ApplyToModel(batch, &model);
      ASSERT_TRUE(boot.Apply(batch, ++seq).ok());
    }
    WorkToTheEnd(boot);
    const std::uint64_t full = boot.engine().stats().disk_bytes;
    WriteBatch batch;
    for (std::uint64_t n = 0; n < 3000; ++n) {
      if (n % 10 != 0) batch.Delete(Key(n));
    }
    ApplyToModel(batch, &model);
    ASSERT_TRUE(boot.Apply(batch, ++seq).ok());
    MakeCheckpoint(boot);
    EXPECT_TRUE(boot.engine().HasWork());
    WorkToTheEnd(boot);
    EXPECT_LT(boot.engine().stats().disk_bytes, full / 2);
    EXPECT_GT(boot.engine().stats().merged_bytes, 0u);
    CheckTree(boot);
    EXPECT_EQ(boot.Contents(), model);
  }
  disk.Crash([] { return false; });
  EngineBoot again(&disk, Tiny());
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_EQ(again.Contents(), model);
  CheckTree(again);
}

// 200 KB of new contents, which are also entered in `model`.
WriteBatch NewContents(Model* model) {
  WriteBatch run;
  for (std::uint64_t i = 0; i < 100; ++i)
    run.Put(Key(i), std::string(2000, 'n'));
  ApplyToModel(run, model);
  return run;
}

TEST(BtreeEngine, SlowFileTruncationKeepsAConcurrentSnapshotInstall) {
  FakeDisk disk;
  Model model;
  {
    EngineBoot boot(&disk, Tiny(50'000));
    env::Fibers* const fibers = boot.node().env()->fibers;
    const std::unique_ptr<Replacement> next = boot.engine().Replace();
    ASSERT_TRUE(boot.Put("k", std::string(20'000, 'v'), 1).ok());
    MakeCheckpoint(boot);
    ASSERT_TRUE(boot.Put("k", "short", 2).ok());
    disk.set_hook([&](FakeDisk::Op op, const std::string& path) {
      const bool pages = path.find("journal") == std::string::npos;
      if (op == FakeDisk::Op::kTruncate && pages && model.empty()) {
        fibers->Spawn("receiver", [&] {
          EXPECT_TRUE(next->Add(NewContents(&model)).ok());
          EXPECT_TRUE(next->Prepare().ok());
        });
        fibers->Sleep(kMicrosecond);
      }
      return absl::OkStatus();
    });
    MakeCheckpoint(boot);
    WorkToTheEnd(boot);
    ASSERT_FALSE(model.empty()) << "the file was not cut";
    boot.Do([&](StorageEngine&) { ASSERT_TRUE(next->Commit(Seq(9)).ok()); });
    disk.set_hook(nullptr);
  }
  EngineBoot again(&disk, Tiny());
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_TRUE(again.Contents() == model);
}

// The failed sync drops the pages of the new contents, too.
TEST(BtreeEngine, SnapshotInstallFailsIfAConcurrentCheckpointFails) {
  FakeDisk disk;
  EngineBoot boot(&disk, Tiny(50'000));
  env::Fibers* const fibers = boot.node().env()->fibers;
  ASSERT_TRUE(boot.Put("k", "old", 1).ok());
  const std::unique_ptr<Replacement> next = boot.engine().Replace();
  std::optional<absl::Status> committed;
  bool failed = false;
  disk.set_hook([&](FakeDisk::Op op, const std::string& path) {
    const bool pages = path.find("journal") == std::string::npos;
    if (op != FakeDisk::Op::kSync || !pages || failed) return absl::OkStatus();
    failed = true;
    fibers->Spawn("receiver", [&] { committed = next->Commit(Seq(9)); });
    fibers->Sleep(kMicrosecond);
    return absl::UnavailableError("I/O error");
  });
  boot.Do([&](StorageEngine& e) {
    Model model;
    ASSERT_TRUE(next->Add(NewContents(&model)).ok());
    ASSERT_TRUE(next->Prepare().ok());
    EXPECT_FALSE(e.Checkpoint().ok());
  });
  disk.set_hook(nullptr);
  ASSERT_TRUE(committed.has_value());
  EXPECT_FALSE(committed->ok());
}

TEST(BtreeEngine, AReadViewKeepsItsPagesDuringMergesAndVacuum) {
  FakeDisk disk;
  EngineBoot boot(&disk, Tiny(5'000));
  RandomStream random(6, PurposeId("test.btree_views"));
  Model model;
  std::unique_ptr<ReadView> view;
  Model at_view;
  for (std::uint64_t seq = 1; seq <= 60; ++seq) {
    const WriteBatch batch = Random(&random, seq);
    ASSERT_TRUE(boot.Apply(batch, seq, Durability::kMemory).ok());
    ApplyToModel(batch, &model);
    if (seq == 20) {
      view = boot.engine().NewReadView();
      at_view = model;
    }
    WorkToTheEnd(boot);
  }
  EXPECT_EQ(boot.Contents(view.get()), at_view);
  const std::uint32_t taken = Btree(boot).store().map().allocated_pages();
  view.reset();
  EXPECT_LT(Btree(boot).store().map().allocated_pages(), taken);
  EXPECT_EQ(boot.Contents(), model);
}

// The head on disk, the read view and the newest version need a copy of each
// page. All versions between them need none.
TEST(BtreeEngine, TheFileStaysSmallUnderRandomOverwrites) {
  FakeDisk disk;
  EngineBoot boot(&disk, Tiny(/*checkpoint_bytes=*/1 << 30));
  RandomStream random(8, PurposeId("test.btree_growth"));
  std::uint64_t seq = 0;
  const auto write = [&](const auto& next_key) {
    WriteBatch batch;
    for (int i = 0; i < 100; ++i) {
      batch.Put(Key(next_key()), std::string(50, char('a' + seq % 26)));
    }
    ASSERT_TRUE(boot.Apply(batch, ++seq, Durability::kMemory).ok());
    WorkToTheEnd(boot);
  };
  for (std::uint64_t n = 0; n < 3000;) write([&] { return n++; });
  MakeCheckpoint(boot);
  const std::uint64_t once = CheckTree(boot).pages() * 1024;
  std::unique_ptr<ReadView> view;
  Model at_view;
  for (int i = 0; i < 400; ++i) {
    write([&] { return random.Below(3000); });
    if (i == 100) {
      EXPECT_LT(boot.engine().stats().disk_bytes, 3 * once);
      view = boot.engine().NewReadView();
      at_view = boot.Contents();
    }
  }
  EXPECT_EQ(boot.engine().stats().checkpoints, 1u);
  EXPECT_LT(boot.engine().stats().disk_bytes, 4 * once);
  EXPECT_EQ(boot.Contents(view.get()), at_view);
  CheckTree(boot);
}

TEST(BtreeEngine, WritesPagesEarlyWhenMemoryIsFull) {
  FakeDisk disk;
  Model model;
  {
    EngineBoot boot(&disk, Tiny());
    for (std::uint64_t seq = 1; seq <= 300; ++seq) {
      WriteBatch batch;
      for (std::uint64_t i = 0; i < 5; ++i) {
        batch.Put(Key((seq * 5 + i) * 7919 % 1500), std::string(100, 'v'));
      }
      ApplyToModel(batch, &model);
      ASSERT_TRUE(boot.Apply(batch, seq, Durability::kBuffered).ok());
    }
    EXPECT_EQ(boot.engine().stats().checkpoints, 0u);
    EXPECT_GT(boot.engine().stats().disk_bytes, 100'000u);
    EXPECT_EQ(boot.Contents(), model);
    CheckTree(boot);
  }
  // No head names those pages, so recovery needs the journal.
  EngineBoot again(&disk, Tiny());
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_EQ(again.report().recovered_sequence, Seq(300));
  EXPECT_EQ(again.Contents(), model);
  MakeCheckpoint(again);
  CheckTree(again);
}

// A checkpoint of keys with large and small values.
Model Fill(FakeDisk* disk) {
  Model model;
  for (std::uint64_t n = 0; n < 300; ++n) {
    model[Key(n)] = std::string(n % 40 == 0 ? 1500 : 30, 'v');
  }
  EngineBoot boot(disk, Tiny());
  EXPECT_TRUE(boot.Apply(BatchOf(model), 1).ok());
  MakeCheckpoint(boot);
  return model;
}

TEST(BtreeEngine, CorruptionIsReportedAndNeverServed) {
  FakeDisk disk;
  const Model model = Fill(&disk);
  const std::string good = disk.Contents(kFile);
  std::size_t found = 0;
  for (std::size_t at = 8192 + 100; at < good.size(); at += 1024) {
    std::string bad = good;
    bad[at] ^= 1;
    disk.SetContents(kFile, bad);
    EngineBoot boot(&disk, Tiny());
    if (!boot.opened()) {
      EXPECT_TRUE(absl::IsDataLoss(boot.status())) << boot.status();
      ++found;
      continue;
    }
    boot.Do([&](StorageEngine& e) {
      bool damaged = false;
      for (const auto& [key, value] : model) {
        const auto got = e.Get(key);
        damaged |= absl::IsDataLoss(got.status());
        if (got.ok()) {
          EXPECT_EQ(**got, value);
        }
      }
      const auto it = e.NewIterator();
      for (it->SeekToFirst(); it->Valid(); it->Next()) {
      }
      EXPECT_EQ(!it->status().ok(), damaged);
      found += damaged ? 1 : 0;
    });
  }
  // All pages are in use, except for old copies of the map.
  EXPECT_GT(found, (good.size() / 1024 - 8) * 8 / 10);
}

// The replicated log that feeds the engine is full as well, which bounds what
// gathers in memory.
TEST(BtreeEngine, WithoutAJournalWritesContinueOnAFullDisk) {
  FakeDisk disk;
  const EngineOptions options =
      SmallOptions("btree", /*journal=*/false, /*checkpoint_bytes=*/1 << 20);
  Model model;
  {
    EngineBoot boot(&disk, options);
    disk.set_capacity(1);
    for (std::uint64_t seq = 1; seq <= 300; ++seq) {
      model[Key(seq)] = std::string(300, 'v');
      ASSERT_TRUE(
          boot.Put(Key(seq), model[Key(seq)], seq, Durability::kMemory).ok());
    }
    EXPECT_EQ(boot.Contents(), model);
    disk.set_capacity(1 << 24);
    MakeCheckpoint(boot);
  }
  disk.Crash([] { return false; });
  EngineBoot again(&disk, options);
  EXPECT_EQ(again.Contents(), model);
}

TEST(BtreeEngine, DirectIoRoundsThePageSizeUpToASector) {
  FakeDisk disk;
  disk.set_device({.logical_sector = 4096});
  EngineOptions options = Tiny();
  options.btree.direct_io = true;
  const EngineBoot boot(&disk, options);
  FileHeader head;
  ASSERT_TRUE(DecodeFileHeader(disk.Contents(kFile).substr(0, kHeaderSlotBytes),
                               &head));
  EXPECT_EQ(head.page_bytes, 4096u);
}

TEST(BtreeEngine, LostPageWriteIsDetected) {
  FakeDisk disk;
  Fill(&disk);
  const std::string before = disk.Contents(kFile);
  {
    EngineBoot boot(&disk, Tiny());
    ASSERT_TRUE(boot.Put(Key(7), "new", 2).ok());
    MakeCheckpoint(boot);
  }
  // The disk lost the write of the new leaf: its page has the old bytes.
  std::string after = disk.Contents(kFile);
  const std::size_t leaf = after.find("new");
  ASSERT_NE(leaf, std::string::npos);
  const std::size_t page = leaf / 1024 * 1024;
  const std::string old =
      page < before.size() ? before.substr(page, 1024) : std::string(1024, 0);
  after.replace(page, 1024, old);
  disk.SetContents(kFile, after);
  EngineBoot boot(&disk, Tiny());
  ASSERT_TRUE(boot.opened()) << boot.status();
  boot.Do([](StorageEngine& e) {
    EXPECT_TRUE(absl::IsDataLoss(e.Get(Key(7)).status()));
  });
}

TEST(BtreeEngine, OneCorruptHeaderCopyLosesNoData) {
  for (const std::size_t slot : {0u, 4096u}) {
    FakeDisk disk;
    const Model model = Fill(&disk);
    disk.Crash([] { return false; });
    std::string bytes = disk.Contents(kFile);
    EXPECT_TRUE(bytes.substr(0, 4096) == bytes.substr(4096, 4096));
    bytes[slot + 20] ^= 1;
    disk.SetContents(kFile, bytes);
    {
      EngineBoot boot(&disk, Tiny());
      ASSERT_TRUE(boot.opened()) << boot.status();
      EXPECT_EQ(boot.Contents(), model);
    }
    bytes = disk.Contents(kFile);
    EXPECT_EQ(bytes.substr(0, 4096), bytes.substr(4096, 4096)) << "repaired";
    bytes[20] ^= 1;
    bytes[4096 + 20] ^= 1;
    disk.SetContents(kFile, bytes);
    EngineBoot boot(&disk, Tiny());
    EXPECT_TRUE(absl::IsDataLoss(boot.status()));
  }
}

TEST(BtreeEngine, TransientReadErrorDoesNotSelectAStaleHeader) {
  for (const int nth : {1, 2}) {
    FakeDisk disk;
    const Model model = Fill(&disk);
    // The power failed before the copy of the head was durable.
    const std::string older =
        EncodeFileHeader({.page_bytes = 1024, .commit_number = 1});
    disk.SetContents(kFile,
                     disk.Contents(kFile).replace(4096, older.size(), older));
    int reads = 0;
    disk.set_hook([&](FakeDisk::Op op, const std::string& path) {
      const bool fails =
          op == FakeDisk::Op::kRead && path == kFile && ++reads == nth;
      return fails ? absl::DataLossError("bad read") : absl::OkStatus();
    });
    EngineOptions options = Tiny();
    options.journal = false;  // a journal would hide the old head
    EngineBoot boot(&disk, options);
    ASSERT_TRUE(boot.opened()) << boot.status();
    EXPECT_TRUE(boot.Contents() == model);
  }
}

// Only one slot has the newest head, so the boot must not write that one again.
TEST(BtreeEngine, TornSectorsDuringStartupKeepTheNewestHeader) {
  EngineOptions options = Tiny();
  options.journal = false;  // a journal would hide the old head
  FakeDisk before;
  before.set_device({.power_safe_overwrite = false});
  std::string old_head;
  {
    EngineBoot boot(&before, options);
    for (std::uint64_t seq = 1; seq <= 2; ++seq) {
      old_head = before.Contents(kFile).substr(0, 4096);
      ASSERT_TRUE(
          boot.Put("k", std::to_string(seq), seq, Durability::kMemory).ok());
      MakeCheckpoint(boot);
    }
  }
  for (const std::size_t slot : {0u, 4096u}) {
    for (std::uint64_t point = 0; point < 8; ++point) {
      const auto disk = before.Clone();
      disk->SetContents(kFile,
                        before.Contents(kFile).replace(slot, 4096, old_head));
      disk->FreezeAt(disk->mutations() + point);
      EngineBoot{disk.get(), options};
      disk->CrashAndTear();
      EngineBoot boot(disk.get(), options);
      ASSERT_TRUE(boot.opened()) << point << ": " << boot.status();
      EXPECT_EQ(boot.Get("k"), "2") << slot << " " << point;
    }
  }
}

TEST(BtreeEngine, AFullDiskStopsACheckpointUntilSpaceIsFreed) {
  FakeDisk disk;
  Model model = Fill(&disk);
  {
    EngineBoot boot(&disk, Tiny());
    WriteBatch batch;
    for (std::uint64_t n = 1000; n < 1200; ++n) batch.Put(Key(n), Key(n));
    ApplyToModel(batch, &model);
    ASSERT_TRUE(boot.Apply(batch, 2).ok());
    disk.set_capacity(1);
    boot.Do([](StorageEngine& e) {
      EXPECT_TRUE(absl::IsResourceExhausted(e.Checkpoint()));
    });
    EXPECT_EQ(boot.Contents(), model);
    disk.set_capacity(1 << 24);
    MakeCheckpoint(boot);
    CheckTree(boot);
    ASSERT_TRUE(boot.Put("more", "1", 3).ok());
    model["more"] = "1";
  }
  disk.Crash([] { return false; });
  EngineBoot again(&disk, Tiny());
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_EQ(again.Contents(), model);
}

// Crashes anywhere, also while the file is opened again, with a tree of several
// levels, a map that changes, and vacuum at work. No page may be lost.
TEST(BtreeEngine, ACrashAtAnyPointLeavesACompleteTree) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    FakeDisk disk;
    RandomStream random(seed, PurposeId("test.btree_crash"));
    EngineOptions options = SmallOptions("btree", seed % 2 == 0, 6'000);
    options.btree.vacuum_pages = 4;
    std::vector<Model> history(1);
    for (int boots = 0; boots < 8; ++boots) {
      const bool last = boots == 7;
      if (!last) disk.FreezeAt(disk.mutations() + random.Below(90));
      {
        EngineBoot boot(&disk, options);
        if (boot.opened() && !disk.frozen()) {
          const std::uint64_t n = boot.report().recovered_sequence.value();
          ASSERT_LT(n, history.size());
          ASSERT_EQ(boot.Contents(), history[n]) << seed << " " << boots;
          CheckTree(boot);
          history.resize(n + 1);
        }
        ASSERT_TRUE(boot.opened() || !last) << boot.status();
        for (int i = 0; boot.opened() && !disk.frozen() && i < 30; ++i) {
          const std::uint64_t seq = history.size();
          const WriteBatch batch = Random(&random, seq);
          history.push_back(history.back());
          ApplyToModel(batch, &history.back());
          if (!boot.Apply(batch, seq, Durability::kBuffered).ok()) break;
          boot.Do([](StorageEngine& e) {
            while (e.HasWork() && e.Work().ok()) {
            }
          });
        }
      }
      disk.Crash([&] { return random.Below(2) == 0; });
    }
  }
}

TEST(BtreeEngine, AbandonedSnapshotInstallLeaksNoPages) {
  FakeDisk disk;
  const Model model = Fill(&disk);
  EngineBoot boot(&disk, Tiny());
  const std::uint32_t taken = Btree(boot).store().map().allocated_pages();
  boot.Do([&](StorageEngine& e) {
    const auto replacement = e.Replace();
    ASSERT_TRUE(replacement->Add(BatchOf(model)).ok());
    EXPECT_GT(Btree(boot).store().map().allocated_pages(), taken);
  });
  EXPECT_EQ(Btree(boot).store().map().allocated_pages(), taken);
  EXPECT_EQ(boot.Contents(), model);
}

TEST(BtreeEngine, CheckpointWaitsUntilTheLogIsDurable) {
  FakeDisk disk;
  std::vector<std::uint64_t> asked;
  EngineBoot boot(&disk, Tiny(), [&](SequenceNumber seq) {
    asked.push_back(seq.value());
    EXPECT_LT(boot.engine().stats().checkpoints, asked.size());
  });
  ASSERT_TRUE(boot.Put("a", "1", 7).ok());
  MakeCheckpoint(boot);
  EXPECT_EQ(asked, std::vector<std::uint64_t>{7});
}

}  // namespace
}  // namespace wringer::storage::btree

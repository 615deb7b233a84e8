// engine/storage/sqlite: what the tests for all engines do not cover. Crashes
// while SQLite waits for the disk, every journal mode, and equal writes for
// equal seeds.
#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "engine/storage/device_file.h"
#include "engine/storage/sqlite/free_pages.h"
#include "engine/storage/sqlite/log_seal.h"
#include "engine/storage/sqlite/page_checksum.h"
#include "engine/storage/sqlite/snapshots.h"
#include "sim/world/disk/world_binding.h"
#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage {
namespace {

using fakes::FakeDisk;
using sqlite::JournalMode;

constexpr JournalMode kJournalModes[] = {
    JournalMode::kWal, JournalMode::kDelete, JournalMode::kTruncate,
    JournalMode::kPersist};

EngineOptions OptionsFor(JournalMode mode) {
  EngineOptions options = SmallOptions("sqlite", /*journal=*/true, 2000);
  options.directory = "/n1/data";
  options.sqlite.journal_mode = mode;
  return options;
}

// One node on a simulated disk whose requests take time.
class SlowDiskNode {
 public:
  explicit SlowDiskNode(std::uint64_t seed)
      : world_({.seed = seed}), runtime_(&world_, NodeId{1}) {
    sim::DiskOptions options =
        sim::MakeDiskOptions("posix-strict", "nvme-consumer").value();
    options.seed = seed;
    options.keeps_trace_hash = true;
    disk_ = sim::MakeDisk(&world_, options);
  }

  // Applies batches durably until the power is lost `life` from now. Returns
  // the last sequence number that was acknowledged.
  std::uint64_t Live(const EngineOptions& options, Nanos life) {
    Boot(options);
    std::uint64_t acknowledged = 0;
    runtime_.Spawn("writer", [&] {
      const auto report = engine_->Open();
      if (!report.ok()) return;
      recovered_ = report->recovered_sequence.value();
      runtime_.Spawn("reader", [this] { ReadOften(); });
      for (std::uint64_t seq = recovered_ + 1;; ++seq) {
        WriteBatch batch;
        batch.Put("k" + std::to_string(seq % 50), std::string(300, 'v'));
        batch.Put("last", std::to_string(seq));
        if (!engine_->Apply(batch, Seq(seq), Durability::kDurable).ok()) return;
        acknowledged = seq;
        if (engine_->HasWork()) engine_->Work().IgnoreError();
      }
    });
    world_.RunUntil(world_.now() + life);
    Die();
    return acknowledged;
  }
  // Recovers, and returns the value of "last".
  std::string Recover(const EngineOptions& options) {
    Boot(options);
    std::string last;
    runtime_.Spawn("reader", [&] {
      const auto report = engine_->Open();
      ASSERT_TRUE(report.ok()) << report.status();
      recovered_ = report->recovered_sequence.value();
      const auto value = engine_->Get("last");
      ASSERT_TRUE(value.ok()) << value.status();
      last = value->value_or("0");
    });
    world_.RunUntil(world_.now() + 10 * kSecond);
    Die();
    return last;
  }
  // A write waits for the engine's lock, and a reader gets the lock before it.
  // The power is lost when the write is acknowledged.
  void WriteBehindAReader(const EngineOptions& options) {
    Boot(options);
    const auto write = [this](std::uint64_t seq) {
      WriteBatch batch;
      batch.Put("last", std::to_string(seq));
      ASSERT_TRUE(engine_->Apply(batch, Seq(seq), Durability::kDurable).ok());
    };
    runtime_.Spawn("reader", [&] {
      ASSERT_TRUE(engine_->Open().ok());
      write(1);
      runtime_.Spawn("writer", [&] {
        write(2);
        world_.RequestStop();
      });
      ASSERT_TRUE(engine_->Checkpoint().ok());
      const auto view = engine_->NewReadView();
      ASSERT_TRUE(engine_->Get("last", view.get()).ok());
    });
    world_.RunUntil(world_.now() + 10 * kSecond);
    Die();
  }
  // Copies the database for each of `views` views. Returns how many files have
  // names whose changes are not durable afterwards.
  std::size_t FilesKeptAfter(const EngineOptions& options, int views) {
    Boot(options);
    int done = 0;
    runtime_.Spawn("writer", [&] {
      ASSERT_TRUE(engine_->Open().ok());
      for (; done < views; ++done) {
        const auto view = engine_->NewReadView();
        WriteBatch batch;
        batch.Put("k", std::to_string(done));
        const SequenceNumber next = engine_->last_sequence().next();
        ASSERT_TRUE(engine_->Apply(batch, next, Durability::kDurable).ok());
      }
    });
    world_.RunUntil(world_.now() + 10 * kSecond);
    EXPECT_EQ(done, views);
    std::set<std::uint32_t> files;
    for (const sim::CrashUnit& unit : disk_->PendingUnits()) {
      if (unit.kind != sim::CrashUnit::Kind::kName) continue;
      files.insert(unit.inode.value());
    }
    Die();
    return files.size();
  }
  std::uint64_t recovered() const { return recovered_; }
  std::uint64_t trace() const { return disk_->trace_hash(); }
  const std::vector<std::string>& defects() const { return runtime_.defects(); }

 private:
  void Boot(const EngineOptions& options) {
    recovered_ = 0;
    runtime_.Boot();
    files_ = sim::MakeFileSystem(disk_.get(), &runtime_);
    env_.self = NodeId{1};
    env_.clock = &runtime_;
    env_.fibers = &runtime_;
    env_.files = files_.get();
    env_.cpu = &runtime_;
    env_.trace = &trace_;
    env_.entropy = runtime_.Entropy();
    engine_ = NewStorageEngine(options, &env_).value();
  }
  void ReadOften() {
    while (true) {
      runtime_.Sleep(700 * kMicrosecond);
      const auto view = engine_->NewReadView();
      engine_->Get("last", view.get()).IgnoreError();
    }
  }
  void Die() {
    runtime_.Fence();
    disk_->PowerLoss();
    runtime_.UnwindFibers();
    engine_.reset();
    files_.reset();
    runtime_.CheckNothingLeft();
  }

  sim::World world_;
  sim::NodeRuntime runtime_;
  std::unique_ptr<sim::SimDisk> disk_;
  std::unique_ptr<env::FileSystem> files_;
  fakes::SilentTrace trace_;
  env::Env env_;
  std::unique_ptr<StorageEngine> engine_;
  std::uint64_t recovered_ = 0;
};

// Syncs of 20 commits.
std::uint64_t SyncsOf(JournalMode mode, bool safe_append,
                      bool power_safe_overwrite = true) {
  FakeDisk disk;
  disk.set_device({.power_safe_overwrite = power_safe_overwrite,
                   .safe_append = safe_append});
  EngineBoot boot(&disk, OptionsFor(mode));
  const std::uint64_t before = disk.syncs();
  for (std::uint64_t seq = 1; seq <= 20; ++seq) {
    EXPECT_TRUE(boot.Put("k", std::to_string(seq), seq).ok());
  }
  return disk.syncs() - before;
}

// A commit writes whole pages to the log, also if it only deletes a short key.
TEST(SqliteEngine, WalSizeStaysBoundedWithSmallWrites) {
  FakeDisk disk;
  EngineOptions options = OptionsFor(JournalMode::kWal);
  options.checkpoint_bytes = 100 << 10;
  EngineBoot boot(&disk, options);
  std::size_t longest = 0;
  boot.Do([&](StorageEngine& e) {
    for (std::uint64_t seq = 1; seq <= 600; ++seq) {
      WriteBatch batch;
      const std::string key = "k" + std::to_string(seq % 300);
      seq <= 300 ? batch.Put(key, "v") : batch.Delete(key);
      ASSERT_TRUE(e.Apply(batch, Seq(seq), Durability::kBuffered).ok());
      if (e.HasWork()) {
        ASSERT_TRUE(e.Work().ok());
      }
      longest =
          std::max(longest, disk.Contents("/n1/data/sqlite.db-wal").size());
    }
  });
  EXPECT_GT(longest, 50u << 10);
  EXPECT_LT(longest, 150u << 10);
}

TEST(SqliteEngine, SafeAppendSavesOneJournalSyncPerCommit) {
  for (const JournalMode mode :
       {JournalMode::kDelete, JournalMode::kTruncate}) {
    EXPECT_EQ(SyncsOf(mode, false), SyncsOf(mode, true) + 20);
  }
  EXPECT_EQ(SyncsOf(JournalMode::kPersist, false),
            SyncsOf(JournalMode::kPersist, true));
}

// Without that sync, SQLite would roll back journal records that a power loss
// has turned into garbage.
TEST(SqliteEngine, SafeAppendIsDisabledWithoutPowersafeOverwrite) {
  for (const JournalMode mode :
       {JournalMode::kDelete, JournalMode::kTruncate}) {
    EXPECT_EQ(SyncsOf(mode, true, /*power_safe_overwrite=*/false),
              SyncsOf(mode, false, /*power_safe_overwrite=*/false));
  }
}

TEST(SqliteEngine, CrashDuringDiskIoLosesNoAcknowledgedWrite) {
  for (const JournalMode mode : kJournalModes) {
    const EngineOptions options = OptionsFor(mode);
    std::uint64_t batches = 0;
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
      SlowDiskNode node(seed);
      RandomStream random(seed, PurposeId("test.sqlite_death"));
      std::uint64_t acknowledged = 0;
      for (int life = 0; life < 4; ++life) {
        const std::uint64_t now = node.Live(
            options, static_cast<Nanos>(random.Below(120 * kMillisecond)));
        acknowledged = std::max(acknowledged, now);
      }
      const std::string last = node.Recover(options);
      EXPECT_EQ(last, std::to_string(node.recovered()));
      EXPECT_GE(node.recovered(), acknowledged) << "seed " << seed;
      EXPECT_TRUE(node.defects().empty()) << node.defects().front();
      batches += acknowledged;
    }
    EXPECT_GT(batches, 50u);
  }
}

TEST(SqliteEngine, ConcurrentReaderDoesNotSkipTheSyncOfADurableWrite) {
  const EngineOptions options = OptionsFor(JournalMode::kWal);
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SlowDiskNode node(seed);
    node.WriteBehindAReader(options);
    EXPECT_EQ(node.Recover(options), "2") << "seed " << seed;
  }
}

TEST(SqliteEngine, DiskWritesAreDeterministicForASeed) {
  const EngineOptions options = OptionsFor(JournalMode::kWal);
  const auto trace = [&](std::uint64_t seed) {
    SlowDiskNode node(seed);
    node.Live(options, 100 * kMillisecond);
    node.Live(options, 100 * kMillisecond);
    return node.trace();
  };
  const std::uint64_t first = trace(1);
  EXPECT_NE(first, trace(2));  // also changes the state of SQLite's generator
  EXPECT_EQ(first, trace(1));
}

TEST(SqliteEngine, ReadViewsAndRecoveryWorkInEveryJournalMode) {
  for (const JournalMode mode : kJournalModes) {
    fakes::FakeDisk disk;
    const EngineOptions options = OptionsFor(mode);
    Model model;
    {
      EngineBoot boot(&disk, options);
      RandomStream random(5, PurposeId("test.sqlite_modes"));
      std::unique_ptr<ReadView> view;
      Model seen;
      for (std::uint64_t seq = 1; seq <= 60; ++seq) {
        const WriteBatch batch = RandomBatch(&random, seq);
        const auto durability = static_cast<Durability>(random.Below(3));
        ASSERT_TRUE(boot.Apply(batch, seq, durability).ok());
        ApplyToModel(batch, &model);
        if (seq % 10 == 0) {
          view = boot.engine().NewReadView();
          seen = model;
        }
        if (seq % 10 == 5 && view != nullptr) {
          EXPECT_EQ(boot.Contents(view.get()), seen);
        }
      }
      view.reset();
      boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
      EXPECT_EQ(boot.Contents(), model);
    }
    disk.Crash([] { return false; });
    EngineBoot again(&disk, options);
    ASSERT_TRUE(again.opened()) << again.status();
    EXPECT_EQ(again.Contents(), model);
  }
}

// SQLite syncs its log only if it copies a page from there, and an old reader
// lets it copy none.
TEST(SqliteEngine, CheckpointIsDurableWhileAnOldReadViewIsOpen) {
  for (const auto synchronous :
       {sqlite::Synchronous::kFull, sqlite::Synchronous::kNormal}) {
    fakes::FakeDisk disk;
    EngineOptions options = OptionsFor(JournalMode::kWal);
    options.sqlite.synchronous = synchronous;
    {
      EngineBoot boot(&disk, options);
      std::vector<std::unique_ptr<ReadView>> views;
      for (std::uint64_t seq = 1; seq <= 3; ++seq) {
        WriteBatch batch;
        batch.Put("k", std::to_string(seq));
        ASSERT_TRUE(boot.Apply(batch, seq, Durability::kMemory).ok());
        views.push_back(boot.engine().NewReadView());
        boot.Contents(views.back().get());  // commits without a sync
        boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
      }
    }
    disk.Crash([] { return false; });
    EngineBoot again(&disk, options);
    ASSERT_TRUE(again.opened()) << again.status();
    EXPECT_EQ(again.Get("k"), "3");
  }
}

// With a rollback journal a view reads a copy of the database. SQLite frees
// pages while it copies, and its cache is too small to keep them.
TEST(SqliteEngine, ALargeDatabaseCanBeCopiedWithASmallCache) {
  fakes::FakeDisk disk;
  EngineOptions options = OptionsFor(JournalMode::kPersist);
  options.sqlite.page_bytes = 8 << 10;
  options.sqlite.cache_bytes = 8 << 10;
  EngineBoot boot(&disk, options);
  RandomStream random(1, PurposeId("test.sqlite_copy"));
  Model model;
  for (std::uint64_t seq = 1; seq <= 20; ++seq) {
    WriteBatch batch;
    for (std::uint64_t i = 0; i < 30; ++i) {
      const std::size_t size = 1024 + random.Below(3072);
      batch.Put("k" + std::to_string(30 * seq + i), std::string(size, 'v'));
    }
    ASSERT_TRUE(boot.Apply(batch, seq, Durability::kBuffered).ok());
    ApplyToModel(batch, &model);
  }
  const auto syncs_of_put = [&](std::uint64_t seq) {
    const std::uint64_t syncs = boot.engine().stats().syncs;
    EXPECT_TRUE(boot.Put("k", "v", seq).ok());
    return boot.engine().stats().syncs - syncs;
  };
  const std::uint64_t syncs = syncs_of_put(21);
  EXPECT_GT(syncs, 0u);
  model["k"] = "v";
  const auto view = boot.engine().NewReadView();
  // The copy needs no sync, because a boot removes it.
  EXPECT_EQ(syncs_of_put(22), syncs);
  EXPECT_TRUE(boot.Contents(view.get()) == model);
}

// A commit fails, and so does its rollback. The journal then stays, and the
// next reader rolls the database back. Here that reader copies it for a view.
TEST(SqliteEngine, ReadViewCopyAfterAFailedRollbackKeepsTheJournal) {
  for (const JournalMode mode :
       {JournalMode::kDelete, JournalMode::kTruncate, JournalMode::kPersist}) {
    fakes::FakeDisk disk;
    EngineBoot boot(&disk, OptionsFor(mode));
    ASSERT_TRUE(boot.Put("k", "old", 1).ok());
    int failures = 2;
    int syncs = 0;
    disk.set_hook([&](FakeDisk::Op op, const std::string& path) {
      if (op != FakeDisk::Op::kSync || !path.ends_with("sqlite.db")) {
        return absl::OkStatus();
      }
      if (failures-- > 0) return absl::UnavailableError("I/O error");
      ++syncs;
      return absl::OkStatus();
    });
    ASSERT_FALSE(boot.Put("k", "new", 2).ok());
    ASSERT_EQ(failures, 0);
    const auto view = boot.engine().NewReadView();
    boot.Do(
        [](StorageEngine& e) { e.Replace()->Commit(Seq(3)).IgnoreError(); });
    EXPECT_GT(syncs, 0) << "the journal was dropped before a sync";
    EXPECT_EQ(boot.Get("k", view.get()), "old");
  }
}

TEST(SqliteEngine, ReadViewCopiesTheDatabaseOnlyIfAWriteFollows) {
  fakes::FakeDisk disk;
  EngineBoot boot(&disk, OptionsFor(JournalMode::kTruncate));
  for (std::uint64_t seq = 1; seq <= 200; ++seq) {
    ASSERT_TRUE(boot.Put("k" + std::to_string(seq), "old", seq).ok());
  }
  const auto view = boot.engine().NewReadView();
  const std::uint64_t written = boot.engine().stats().bytes_written;
  const Model model = boot.Contents(view.get());
  EXPECT_EQ(model.size(), 200u);
  EXPECT_EQ(boot.engine().stats().bytes_written, written);
  ASSERT_TRUE(boot.Put("k1", "new", 201).ok());
  EXPECT_GT(boot.engine().stats().bytes_written, written);
  EXPECT_EQ(boot.Get("k1"), "new");
  EXPECT_TRUE(boot.Contents(view.get()) == model);
}

// This file system keeps a removed file until its directory is synced, because
// a power loss may bring the file back.
TEST(SqliteEngine, DeletedReadViewCopiesDoNotFillTheDisk) {
  SlowDiskNode node(1);
  EXPECT_LT(node.FilesKeptAfter(OptionsFor(JournalMode::kTruncate), 200),
            2 * sqlite::SnapshotPool::kRemovalsPerSync);
}

TEST(SqliteEngine, NothingIsCommittedBeforeTheLogIsDurable) {
  fakes::FakeDisk disk;
  EngineOptions options = OptionsFor(JournalMode::kWal);
  options.journal = false;
  std::vector<SequenceNumber> asked;
  EngineBoot boot(&disk, options,
                  [&](SequenceNumber seq) { asked.push_back(seq); });
  for (std::uint64_t seq = 1; seq <= 3; ++seq) {
    ASSERT_TRUE(boot.Put("k", std::to_string(seq), seq).ok());
    EXPECT_EQ(boot.Get("k"), std::to_string(seq));
  }
  EXPECT_TRUE(asked.empty());
  const auto view = boot.engine().NewReadView();
  ASSERT_TRUE(boot.Put("k", "4", 4).ok());
  EXPECT_EQ(boot.Get("k", view.get()), "3");  // a view needs a commit
  EXPECT_EQ(asked, std::vector<SequenceNumber>{Seq(3)});
  boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  EXPECT_EQ(asked, (std::vector<SequenceNumber>{Seq(3), Seq(4)}));
}

TEST(SqliteEngine, CorruptPagesAreReportedAsDataLoss) {
  fakes::FakeDisk disk;
  const EngineOptions options = OptionsFor(JournalMode::kWal);
  {
    EngineBoot boot(&disk, options);
    ASSERT_TRUE(boot.Put("k", "v", 1).ok());
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
  }
  disk.Kill();
  const std::string path = "/n1/data/sqlite.db";
  disk.SetContents(path, std::string(disk.Contents(path).size(), 'x'));
  disk.Erase(path + "-wal");
  EngineBoot again(&disk, options);
  EXPECT_TRUE(absl::IsDataLoss(again.status())) << again.status();
}

// A replica takes a missing log for lost data (engine/replica/recovery.cc).
TEST(SqliteEngine, FailedStartupKeepsTheWalFile) {
  const EngineOptions options = OptionsFor(JournalMode::kWal);
  const std::string path = "/n1/data/sqlite.db";
  FakeDisk before;
  ASSERT_TRUE(EngineBoot(&before, options).Put("k", "v", 1).ok());
  int failed_starts = 0;
  for (int first = 0; first < 10; ++first) {
    const std::unique_ptr<FakeDisk> disk = before.Clone();
    int reads = 0;
    disk->set_hook([&](FakeDisk::Op op, const std::string& file) {
      if (op != FakeDisk::Op::kRead || file != path) return absl::OkStatus();
      const int read = reads++;  // the engine repeats a failed read once
      return read == first || read == first + 1 ? absl::DataLossError("EIO")
                                                : absl::OkStatus();
    });
    failed_starts += EngineBoot(disk.get(), options).status().ok() ? 0 : 1;
    disk->set_hook(nullptr);
    EXPECT_TRUE(disk->Stat(path + "-wal").ok()) << first;
    EXPECT_EQ(EngineBoot(disk.get(), options).Get("k"), "v") << first;
  }
  EXPECT_GT(failed_starts, 0);
}

// After a checkpoint, SQLite begins the log again with a new header. If its
// sync fails, the old header returns when the page leaves the page cache.
TEST(SqliteEngine, StartupToleratesAWalHeaderRevertingAfterAFailedSync) {
  const EngineOptions options = OptionsFor(JournalMode::kWal);
  FakeDisk before;
  {
    EngineBoot boot(&before, options);
    ASSERT_TRUE(boot.Put("k", "old", 1).ok());
    boot.Do([](StorageEngine& e) { ASSERT_TRUE(e.Checkpoint().ok()); });
    before.set_hook([](FakeDisk::Op op, const std::string& file) {
      const bool fails = op == FakeDisk::Op::kSync && file.ends_with("-wal");
      return fails ? absl::UnavailableError("I/O error") : absl::OkStatus();
    });
    ASSERT_FALSE(boot.Put("k", "new", 2).ok());
  }
  before.set_hook(nullptr);
  for (int drop_at = 0; drop_at < 12; ++drop_at) {
    const std::unique_ptr<FakeDisk> disk = before.Clone();
    int reads = 0;
    disk->set_hook([&](FakeDisk::Op op, const std::string& file) {
      const bool counts = op == FakeDisk::Op::kRead && file.ends_with("-wal");
      if (counts && reads++ == drop_at) disk->DropCaches();
      return absl::OkStatus();
    });
    EngineBoot again(disk.get(), options);
    ASSERT_TRUE(again.opened()) << drop_at << ": " << again.status();
    EXPECT_EQ(again.Get("k"), "old") << drop_at;
  }
}

// A page that became free may have been torn by a power loss before.
TEST(SqliteEngine, ScrubSkipsFreePages) {
  fakes::FakeDisk disk;
  const std::string path = "/n1/data/sqlite.db";
  EngineBoot boot(&disk, OptionsFor(JournalMode::kTruncate));
  std::uint64_t seq = 0;
  for (int i = 0; i < 100; ++i) {
    const std::string key = "k" + std::to_string(i);
    ASSERT_TRUE(boot.Put(key, std::string(500, 'v'), ++seq).ok());
  }
  WriteBatch batch;
  for (int i = 0; i < 80; ++i) batch.Delete("k" + std::to_string(i));
  ASSERT_TRUE(boot.Apply(batch, ++seq).ok());
  boot.Do([&](StorageEngine& e) {
    ASSERT_TRUE(e.Checkpoint().ok());
    const std::size_t page = sqlite::PageBytesOf(disk.Contents(path));
    const auto file = DeviceFile::Open(boot.node().env()->files, path);
    ASSERT_TRUE(file.ok());
    const auto free = sqlite::ReadFreePages(file->get(), page);
    ASSERT_TRUE(free.ok() && free->size() > 3) << free.status();
    int found = 0;
    for (std::uint64_t at = 0; at < disk.Contents(path).size(); at += page) {
      disk.FlipBit(path, at + 200);
      const absl::Status status = VerifyAll(e);
      EXPECT_EQ(status.ok(), free->contains(at)) << at << ": " << status;
      found += absl::IsDataLoss(status) ? 1 : 0;
      disk.FlipBit(path, at + 200);
    }
    EXPECT_GT(found, 3);
  });
}

// SQLite ends its log at the first damaged frame, and all commits behind it
// would be missing without an error.
TEST(SqliteEngine, WalCorruptionIsReportedAfterAPowerLoss) {
  fakes::FakeDisk disk;
  const EngineOptions options = OptionsFor(JournalMode::kWal);
  {
    EngineBoot boot(&disk, options);
    for (std::uint64_t seq = 1; seq <= 10; ++seq) {
      ASSERT_TRUE(boot.Put("k", std::to_string(seq), seq).ok());
      boot.node().Run(
          [&] { boot.node().env()->fibers->Sleep(sqlite::kSealSyncPeriod); });
    }
  }
  disk.Crash([] { return false; });
  const std::string path = "/n1/data/sqlite.db-wal";
  std::string log = disk.Contents(path);
  log[log.size() / 2] ^= 1;
  disk.SetContents(path, log);
  EngineBoot again(&disk, options);
  EXPECT_TRUE(absl::IsDataLoss(again.status())) << again.status();
}

TEST(SqliteEngine, ReopensAfterAWalWriteFailedOnAFullDisk) {
  const EngineOptions options = OptionsFor(JournalMode::kWal);
  for (std::uint64_t room = 0; room < 3000; room += 500) {
    FakeDisk disk;
    {
      EngineBoot boot(&disk, options);
      ASSERT_TRUE(boot.Put("k", "old", 1, Durability::kBuffered).ok());
      disk.set_capacity(~std::uint64_t{0} - disk.FreeBytes() + room);
      boot.Put("k", std::string(30'000, 'n'), 2).IgnoreError();
      disk.set_capacity(~std::uint64_t{0});
      boot.Do([](StorageEngine& e) { e.Checkpoint().IgnoreError(); });
    }
    EngineBoot again(&disk, options);
    ASSERT_TRUE(again.opened()) << room << ": " << again.status();
  }
}

// SQLite's own checksum covers only every 200th byte of a page in the journal.
TEST(SqliteEngine, CorruptJournalPageIsNotUsedForRollback) {
  const EngineOptions options = OptionsFor(JournalMode::kDelete);
  const std::string old(100, 'o');
  const std::string path = "/n1/data/sqlite.db-journal";
  int reported = 0;
  for (std::uint64_t point = 0; point < 40; ++point) {
    FakeDisk disk;
    {
      EngineBoot boot(&disk, options);
      ASSERT_TRUE(boot.Put("k", old, 1).ok());
      disk.FreezeAt(disk.mutations() + point);
      boot.Put("k", "new", 2).IgnoreError();
    }
    disk.Kill();
    if (!disk.Stat(path).ok()) continue;
    const std::size_t at = disk.Contents(path).find(old);
    if (at == std::string::npos) continue;
    disk.FlipBit(path, at + 1);
    EngineBoot again(&disk, options);
    reported += absl::IsDataLoss(again.status());
    if (!again.opened()) continue;
    const auto value = again.Get("k");
    EXPECT_TRUE(value == old || value == "new") << point;
  }
  EXPECT_GT(reported, 0);
}

}  // namespace
}  // namespace wringer::storage

// What every storage engine must do when its disk fails: part of the tests in
// conformance.h.
#ifndef WR_TESTS_ENGINE_STORAGE_FAULTS_H_
#define WR_TESTS_ENGINE_STORAGE_FAULTS_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage {

class StorageFaults : public ::testing::TestWithParam<std::string> {
 protected:
  using Op = fakes::FakeDisk::Op;

  EngineOptions Options() const {
    EngineOptions options =
        SmallOptions(GetParam(), /*journal=*/true, /*checkpoint_bytes=*/900);
    options.wal.segment = 8192 + 600;
    return options;
  }
  static WriteBatch BatchAt(std::uint64_t seq) {
    RandomStream random(seq, PurposeId("test.storage_faults"));
    return RandomBatch(&random, seq);
  }
  // The contents after each of the first `count` batches.
  static std::vector<Model> History(std::uint64_t count) {
    std::vector<Model> history(1);
    for (std::uint64_t seq = 1; seq <= count; ++seq) {
      history.push_back(history.back());
      ApplyToModel(BatchAt(seq), &history.back());
    }
    return history;
  }
  // Applies batches until one is refused; after every fourth, does all
  // background work. Returns how many were applied.
  static std::uint64_t Write(EngineBoot* boot, std::uint64_t count) {
    for (std::uint64_t seq = 1; seq <= count; ++seq) {
      if (!boot->Apply(BatchAt(seq), seq).ok()) return seq - 1;
      if (seq % 4 > 0) continue;
      boot->Do([](StorageEngine& e) {
        for (int i = 0; i < 50 && e.HasWork(); ++i) {
          if (!e.Work().ok()) break;
        }
      });
    }
    return count;
  }

  // Batches whose contents do not fit into the caches of the engines, so that
  // reads need the disk.
  static WriteBatch LargeBatchAt(std::uint64_t seq) {
    WriteBatch batch = BatchAt(seq);
    for (std::uint64_t i = 0; i < 3; ++i) {
      batch.Put("large" + std::to_string((7 * seq + i) % 40),
                std::to_string(seq) + std::string(400, 'v'));
    }
    return batch;
  }

  fakes::FakeDisk disk_;
};

TEST_P(StorageFaults, NoSingleIoErrorLosesADurableBatch) {
  constexpr std::uint64_t kBatches = 40;
  const std::vector<Model> history = History(kBatches);
  bool failed = true;
  for (std::uint64_t nth = 1; failed; nth += 3) {
    fakes::FakeDisk disk;
    std::uint64_t calls = 0;
    disk.set_hook([&](Op, const std::string&) {
      return ++calls == nth ? absl::UnavailableError("EIO") : absl::OkStatus();
    });
    std::uint64_t applied = 0;
    {
      EngineBoot boot(&disk, Options());
      if (boot.opened()) applied = Write(&boot, kBatches);
    }
    failed = calls >= nth;
    disk.set_hook(nullptr);
    disk.Crash([] { return false; });
    EngineBoot again(&disk, Options());
    ASSERT_TRUE(again.opened()) << again.status() << " after call " << nth;
    const std::uint64_t n = again.report().recovered_sequence.value();
    ASSERT_GE(n, applied) << "after call " << nth;
    ASSERT_LE(n, kBatches);
    ASSERT_EQ(again.Contents(), history[n]) << "after call " << nth;
  }
}

// After a failed sync, the restarted process finds bytes in the page cache that
// are not on the disk. It must write them again before it counts them as
// durable.
TEST_P(StorageFaults, DataReportedDurableAfterAnIoErrorSurvivesACrash) {
  constexpr std::uint64_t kBatches = 40;
  const std::vector<Model> history = History(kBatches);
  for (const bool journal : {true, false}) {
    EngineOptions options = Options();
    options.journal = journal;
    bool failed = true;
    for (std::uint64_t nth = 1; failed; ++nth) {
      SCOPED_TRACE("after call " + std::to_string(nth));
      fakes::FakeDisk disk;
      std::uint64_t calls = 0;
      disk.set_hook([&](Op, const std::string&) {
        return ++calls == nth ? absl::UnavailableError("EIO")
                              : absl::OkStatus();
      });
      {
        EngineBoot boot(&disk, options);
        if (boot.opened()) Write(&boot, kBatches);
      }
      failed = calls >= nth;
      disk.set_hook(nullptr);
      std::uint64_t durable = 0;
      {
        EngineBoot boot(&disk, options);
        ASSERT_TRUE(boot.opened()) << boot.status();
        durable = boot.engine().durable_sequence().value();
      }
      disk.Crash([] { return false; });
      EngineBoot boot(&disk, options);
      ASSERT_TRUE(boot.opened()) << boot.status();
      const std::uint64_t n = boot.report().recovered_sequence.value();
      ASSERT_GE(n, durable);
      ASSERT_EQ(boot.Contents(), history[n]);
    }
  }
}

// Writes and reads in turns, while a few calls on files fail. Every read may
// fail, but none may give wrong data.
class ReadsWithFaults {
 public:
  // `history` has the contents after each batch, and batch_at() the batches.
  using BatchAt = WriteBatch (*)(std::uint64_t seq);
  ReadsWithFaults(EngineBoot* boot, const std::vector<Model>* history,
                  BatchAt batch_at)
      : boot_(boot), history_(*history), batch_at_(batch_at) {}

  // Ends when the engine refuses a batch. Returns how many were applied.
  std::uint64_t Run() {
    for (std::uint64_t seq = 1; seq < history_.size(); ++seq) {
      if (!boot_->Apply(batch_at_(seq), seq, Durability::kMemory).ok()) {
        return seq - 1;
      }
      CheckFind("large" + std::to_string(11 * seq % 40), history_[seq]);
      if (seq % 6 == 1) {
        view_ = boot_->engine().NewReadView();
        viewed_ = seq;
      }
      if (seq % 3 == 0) CheckContents(view_.get(), history_[viewed_]);
      if (seq % 5 == 0) {
        boot_->Do([](StorageEngine& e) { e.Checkpoint().IgnoreError(); });
      }
    }
    return history_.size() - 1;
  }
  // Call when no more calls fail. The view must still be what it was.
  void CheckView() { CheckContents(view_.get(), history_[viewed_]); }

 private:
  void CheckFind(const std::string& key, const Model& model) {
    boot_->Do([&](StorageEngine& e) {
      std::string buffer;
      const auto found = e.Find(key, &buffer);
      if (!found.ok()) return;
      const auto expected = model.find(key);
      ASSERT_EQ(found->has_value(), expected != model.end()) << key;
      if (found->has_value()) {
        ASSERT_EQ(**found, expected->second) << key;
      }
      std::optional<Slice> near;
      std::string block;
      if (!e.TryFindInMemory(key, &block, &near)) return;
      ASSERT_EQ(near.has_value(), found->has_value()) << key;
      if (near.has_value()) {
        ASSERT_EQ(*near, **found) << key;
      }
    });
  }
  void CheckContents(const ReadView* view, const Model& model) {
    const absl::StatusOr<Model> contents = boot_->Read(view);
    if (contents.ok()) {
      ASSERT_TRUE(*contents == model);
    }
  }

  EngineBoot* const boot_;
  const std::vector<Model>& history_;
  const BatchAt batch_at_;
  std::unique_ptr<ReadView> view_;
  std::uint64_t viewed_ = 0;
};

// Two calls in a row fail: an engine may have to read again to clean up.
TEST_P(StorageFaults, ReadsStayCorrectAfterIoErrors) {
  std::vector<Model> history(1);
  for (std::uint64_t seq = 1; seq <= 30; ++seq) {
    history.push_back(history.back());
    ApplyToModel(LargeBatchAt(seq), &history.back());
  }
  EngineOptions options = Options();
  options.journal = false;
  options.sqlite.cache_bytes = 4 << 10;
  bool failed = true;
  for (std::uint64_t nth = 1; failed && !HasFailure(); nth += 7) {
    SCOPED_TRACE("call " + std::to_string(nth) + " and the next one fail");
    fakes::FakeDisk disk;
    std::uint64_t applied = 0;
    {
      EngineBoot boot(&disk, options);
      std::uint64_t calls = 0;
      disk.set_hook([&](Op, const std::string&) {
        const bool fails = ++calls == nth || calls == nth + 1;
        return fails ? absl::UnavailableError("EIO") : absl::OkStatus();
      });
      ReadsWithFaults life(&boot, &history, LargeBatchAt);
      applied = life.Run();
      failed = calls >= nth;
      disk.set_hook(nullptr);
      life.CheckView();
      // An engine that has stopped to write may also refuse to read.
      if (boot.Apply(WriteBatch(), applied + 1, Durability::kMemory).ok()) {
        ASSERT_TRUE(boot.Contents() == history[applied]);
      }
    }
    disk.Crash([] { return false; });
    EngineBoot again(&disk, options);
    ASSERT_TRUE(again.opened()) << again.status();
    const std::uint64_t n = again.report().recovered_sequence.value();
    ASSERT_TRUE(again.Contents() == history[std::min(n, applied)]);
  }
}

TEST_P(StorageFaults, WritesResumeWithoutRestartOnceDiskSpaceIsFreed) {
  constexpr std::uint64_t kBatches = 120;
  Model model;
  {
    EngineBoot boot(&disk_, Options());
    std::uint64_t refused = 0;
    for (std::uint64_t seq = 1; seq <= kBatches; ++seq) {
      const bool full = seq % 20 >= 14;
      disk_.set_capacity(full ? 1 : 1 << 24);
      const WriteBatch batch = BatchAt(seq);
      const absl::Status status = boot.Apply(batch, seq);
      ASSERT_TRUE(status.ok() || (full && absl::IsResourceExhausted(status)))
          << status << " at batch " << seq;
      if (status.ok()) {
        ApplyToModel(batch, &model);
      } else {
        ++refused;
      }
      boot.Do([&](StorageEngine& e) {
        for (int i = 0; i < 50 && e.HasWork(); ++i) {
          const absl::Status worked = e.Work();
          ASSERT_TRUE(worked.ok() || full) << worked;
          if (!worked.ok()) break;
        }
      });
      ASSERT_EQ(boot.Contents(), model) << "at batch " << seq;
    }
    EXPECT_GT(refused, 0u);
  }
  disk_.set_capacity(1 << 24);
  disk_.Crash([] { return false; });
  EngineBoot again(&disk_, Options());
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_EQ(again.Contents(), model);
}

// The old contents stay until there is space for the rest of the new ones.
TEST_P(StorageFaults, SnapshotInstallCanCommitOnceDiskSpaceIsFreed) {
  const Model replaced{{"x", std::string(700, '1')}, {"y", "2"}};
  {
    EngineBoot boot(&disk_, Options());
    ASSERT_TRUE(boot.Put("old", "v", 1).ok());
    boot.Do([&](StorageEngine& e) {
      const auto replacement = e.Replace();
      ASSERT_TRUE(replacement->Add(BatchOf(replaced)).ok());
      ASSERT_TRUE(replacement->Prepare().ok());
      disk_.set_capacity(1);
      absl::Status status = replacement->Commit(SequenceNumber{9});
      if (!status.ok()) {  // else the engine wrote to space that it had
        ASSERT_TRUE(absl::IsResourceExhausted(status)) << status;
        const auto old = e.Get("old");
        ASSERT_TRUE(old.ok() && old->has_value());
        disk_.set_capacity(1 << 24);
        status = replacement->Commit(SequenceNumber{9});
      }
      ASSERT_TRUE(status.ok()) << status;
    });
    EXPECT_EQ(boot.Contents(), replaced);
  }
  disk_.Crash([] { return false; });
  EngineBoot again(&disk_, Options());
  ASSERT_TRUE(again.opened()) << again.status();
  EXPECT_EQ(again.Contents(), replaced);
}

// What a boot on damaged files may do: refuse to open, or refuse to read, or
// give what was written.
TEST_P(StorageFaults, CorruptionIsReportedAndNeverServed) {
  constexpr std::uint64_t kBatches = 60;
  const Model written = History(kBatches).back();
  {
    EngineBoot boot(&disk_, Options());
    ASSERT_EQ(Write(&boot, kBatches), kBatches);
    boot.node().Wait(kSecond);
  }
  int noticed = 0;
  for (const std::string& path : disk_.Files()) {
    const std::string sound = disk_.Contents(path);
    for (std::size_t at = 0; at < sound.size(); at += 1 + sound.size() / 40) {
      const auto disk = disk_.Clone();
      std::string damaged = sound;
      damaged[at] = static_cast<char>(damaged[at] ^ 0x10);
      disk->SetContents(path, damaged);
      EngineBoot boot(disk.get(), Options());
      if (!boot.opened()) {
        ASSERT_TRUE(absl::IsDataLoss(boot.status())) << boot.status();
        ++noticed;
        continue;
      }
      Model read;
      absl::Status status;
      boot.Do([&](StorageEngine& e) {
        const auto it = e.NewIterator(nullptr);
        for (it->SeekToFirst(); it->Valid(); it->Next()) {
          read[std::string(it->key())] = std::string(it->value());
        }
        status = it->status();
      });
      if (!status.ok()) {
        ASSERT_TRUE(absl::IsDataLoss(status)) << status;
        ++noticed;
        continue;
      }
      ASSERT_EQ(read, written) << "byte " << at << " of " << path;
    }
  }
  EXPECT_GT(noticed, 0);
}

}  // namespace wringer::storage

#endif  // WR_TESTS_ENGINE_STORAGE_FAULTS_H_

// What Verify must find, and what it must not take for damage: part of the
// tests in conformance.h.
#ifndef WR_TESTS_ENGINE_STORAGE_SCRUBBING_H_
#define WR_TESTS_ENGINE_STORAGE_SCRUBBING_H_

#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage {

class StorageScrubbing : public ::testing::TestWithParam<std::string> {
 protected:
  EngineOptions Options() const {
    return SmallOptions(GetParam(), /*journal=*/true,
                        /*checkpoint_bytes=*/2000);
  }
  static WriteBatch BatchAt(std::uint64_t seq) {
    RandomStream random(seq, PurposeId("test.storage_scrubbing"));
    WriteBatch batch = RandomBatch(&random, seq);
    batch.Put("large" + std::to_string(7 * seq % 30),
              std::to_string(seq) + std::string(random.Below(2000), 'v'));
    return batch;
  }
  static bool IsJournal(const std::string& path) {
    return absl::StrContains(path, "/journal/") ||
           absl::StrContains(path, "-wal");
  }
  void ScrubWhileWriting(std::uint64_t seed);

  fakes::FakeDisk disk_;
};

// The damage is in a file that the engine has open, and its caches have the
// good bytes. It may overlook only what no boot needs.
TEST_P(StorageScrubbing, DetectsABitFlipWithinOnePass) {
  constexpr std::uint64_t kBatches = 60;
  Model written;
  {
    EngineBoot boot(&disk_, Options());
    for (std::uint64_t seq = 1; seq <= kBatches; ++seq) {
      ASSERT_TRUE(boot.Apply(BatchAt(seq), seq).ok());
      ApplyToModel(BatchAt(seq), &written);
    }
    boot.Do([](StorageEngine& e) {
      ASSERT_TRUE(e.Checkpoint().ok());
      while (e.HasWork()) ASSERT_TRUE(e.Work().ok());
    });
  }
  int found = 0;
  for (const std::string& path : disk_.Files()) {
    if (IsJournal(path)) continue;
    const std::size_t bytes = disk_.Contents(path).size();
    for (std::size_t at = 0; at < bytes; at += 1 + bytes / 20) {
      SCOPED_TRACE("byte " + std::to_string(at) + " of " + path);
      const auto disk = disk_.Clone();
      {
        EngineBoot boot(disk.get(), Options());
        ASSERT_EQ(boot.Contents(), written);
        absl::Status before;
        absl::Status after;
        boot.Do([&](StorageEngine& e) {
          before = VerifyAll(e);
          disk->FlipBit(path, at);
          after = VerifyAll(e);
        });
        ASSERT_TRUE(before.ok()) << before;
        if (!after.ok()) {
          ASSERT_TRUE(absl::IsDataLoss(after)) << after;
          ++found;
          continue;
        }
      }
      EngineBoot boot(disk.get(), Options());
      ASSERT_TRUE(boot.opened()) << boot.status();
      ASSERT_EQ(boot.Contents(), written);
    }
  }
  EXPECT_GT(found, 5);
}

// Every call on a file waits, so a scrub meets flushes, merges, vacuums and
// replacements at every point.
TEST_P(StorageScrubbing, ReportsNoFalseCorruptionUnderConcurrentWrites) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    ScrubWhileWriting(seed);
  }
}

void StorageScrubbing::ScrubWhileWriting(std::uint64_t seed) {
  fakes::FakeDisk disk;
  EngineBoot boot(&disk, Options());
  ASSERT_TRUE(boot.opened());
  env::Fibers* const fibers = boot.node().env()->fibers;
  RandomStream waits(seed, PurposeId("test.storage_scrubbing_waits"));
  disk.set_hook([&](fakes::FakeDisk::Op, const std::string&) {
    fibers->Sleep(static_cast<Nanos>(waits.Below(5)) * kMicrosecond);
    return absl::OkStatus();
  });
  Model model;
  bool writing = true;
  int rounds = 0;
  fibers->Spawn("scrub", [&] {
    while (writing || rounds < 5) {
      const absl::Status status = VerifyAll(boot.engine());
      ASSERT_TRUE(status.ok()) << status;
      ++rounds;
      fibers->Sleep(kMicrosecond);
    }
  });
  boot.node().Run([&] {
    StorageEngine& engine = boot.engine();
    for (std::uint64_t seq = 1; seq <= 400; ++seq) {
      const WriteBatch batch = BatchAt(seq);
      ASSERT_TRUE(engine.Apply(batch, Seq(seq), Durability::kBuffered).ok());
      ApplyToModel(batch, &model);
      while (engine.HasWork()) ASSERT_TRUE(engine.Work().ok());
      if (seq % 150 > 0) continue;
      model = {{"replaced", std::string(3000, 'r')}};
      ASSERT_TRUE(ReplaceContents(engine, model, Seq(seq)).ok());
    }
    writing = false;
  });
  EXPECT_FALSE(writing);
  EXPECT_GE(rounds, 5);
  disk.set_hook(nullptr);
  EXPECT_EQ(boot.Contents(), model);
}

}  // namespace wringer::storage

#endif  // WR_TESTS_ENGINE_STORAGE_SCRUBBING_H_

// engine/log_store: crashes after every disk operation of a short run, on a
// file system that gives no more guarantees than it must. Everything reported
// durable must be recovered in order, and no truncated entry may come back.
#include <algorithm>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/engine/log_store/log_store_testing.h"

namespace wringer::log_store {
namespace {

using fakes::FakeDisk;

// The expected log and hard state after one step of the run.
struct Step {
  LogPosition base;
  std::vector<replication::LogEntry> entries;
  std::uint64_t meta = 0;
};

std::vector<Step> Steps() {
  std::vector<Step> steps(1);
  const auto add = [&](auto change) {
    steps.push_back(steps.back());
    change(steps.back());
  };
  add([](Step& s) { s.entries = Entries(1, 1, 3); });
  add([](Step& s) { s.meta = 1; });
  add([](Step& s) { s.entries.resize(1); });
  add([](Step& s) {
    s.entries.push_back(Entry(2, 2));
    s.entries.push_back(Entry(2, 3));
  });
  add([](Step& s) {
    s.base = At(1, 1);
    s.entries.erase(s.entries.begin());
  });
  add([](Step& s) { s.meta = 2; });
  add([](Step& s) { s.entries.push_back(Entry(2, 4)); });
  add([](Step& s) {
    s.base = At(2, 4);
    s.entries.clear();
  });
  // A restart of the log before its old base, with other entries.
  add([](Step& s) { s.base = At(1, 2); });
  add([](Step& s) { s.entries = Entries(5, 3, 4); });
  return steps;
}

// Submits step `n`.
void Submit(LogStore& store, std::size_t n) {
  switch (n) {
    case 1:
      return store.SubmitAppend(Entries(1, 1, 3));
    case 2:
      return store.SubmitMeta(MetaOf(1));
    case 3:
      return store.SubmitTruncateSuffix(LogIndex{1});
    case 4:
      return store.SubmitAppend(Entries(2, 2, 3));
    case 5:
      return store.SubmitDropPrefix(At(1, 1));
    case 6:
      return store.SubmitMeta(MetaOf(2));
    case 7:
      return store.SubmitAppend(Entries(2, 4, 4));
    case 8:
      return store.SubmitDropPrefix(At(2, 4));
    case 9:
      return store.SubmitRestart(At(1, 2));
    case 10:
      return store.SubmitAppend(Entries(5, 3, 4));
  }
}

constexpr std::size_t kSteps = 10;

// Runs all steps until the disk fails. Returns how many steps were reported
// durable.
std::size_t Live(FakeDisk* disk, const wal::WalOptions& options) {
  LogBoot boot(disk, options);
  if (!boot.opened()) return 0;
  for (std::size_t n = 1; n <= kSteps; ++n) {
    boot.Do([n](LogStore& s) { Submit(s, n); });
    if (!boot.listener().errors.empty()) return n - 1;
  }
  return kSteps;
}

bool Matches(const RecoveryResult& found, const Step& step) {
  return found.log.base == step.base && found.log.entries == step.entries &&
         found.meta.version.value() == step.meta;
}

// An interrupted step may have stored only the first entries of its append.
bool MatchesInPart(const RecoveryResult& found, const Step& from,
                   const Step& to) {
  const auto& entries = found.log.entries;
  return found.log.base == to.base && from.base == to.base &&
         found.meta.version.value() == to.meta &&
         entries.size() >= from.entries.size() &&
         entries.size() <= to.entries.size() &&
         std::equal(entries.begin(), entries.end(), to.entries.begin());
}

class LogStoreCrash : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  const wal::WalOptions options_{.segment =
                                     wal::kSegmentHeaderBytes + GetParam()};
};

TEST_P(LogStoreCrash, EveryCrashPointRecoversTheStateBeforeOrAfterAStep) {
  const std::vector<Step> steps = Steps();
  FakeDisk whole;
  ASSERT_EQ(Live(&whole, options_), kSteps);
  RandomStream random(11, PurposeId("test.log_store_crash"));
  for (std::uint64_t k = 0; k <= whole.mutations(); ++k) {
    for (std::uint64_t image = 0; image < 8; ++image) {
      FakeDisk disk;
      disk.FreezeAt(k);
      const std::size_t done = Live(&disk, options_);
      disk.Crash([&] {
        if (image < 2) return image == 1;
        return random.Below(2) == 0;
      });
      if (image % 4 == 3) {  // crash a second time, during recovery
        disk.FreezeAt(disk.mutations() + random.Below(20));
        {
          LogBoot boot(&disk, options_);
        }
        disk.Crash([&] { return random.Below(2) == 0; });
      }
      LogBoot boot(&disk, options_);
      ASSERT_TRUE(boot.opened()) << boot.status() << " at " << k;
      const RecoveryResult& found = boot.recovery();
      ASSERT_TRUE(found.log.corrupt.empty()) << k;
      // Until the model has stored something, the disk must still count as
      // blank.
      EXPECT_EQ(found.log.promises_unknown, found.meta.version == MetaVersion{})
          << k;
      const Step& reached = steps[done];
      const Step& next = steps[std::min(done + 1, kSteps)];
      EXPECT_TRUE(Matches(found, reached) || Matches(found, next) ||
                  MatchesInPart(found, reached, next))
          << "crash at " << k << " after " << done << " steps: last "
          << found.log.entries.size() << " meta " << found.meta.version;
    }
  }
}

// The first start created files but crashed before it synced their names. The
// second start finds them in the page cache. It must sync them, or a power loss
// removes them.
TEST_P(LogStoreCrash, RestartSyncsFilesLeftUnsyncedByAKilledFirstStart) {
  const std::vector<Step> steps = Steps();
  FakeDisk whole;
  {
    LogBoot boot(&whole, options_);
  }
  for (std::uint64_t k = 0; k <= whole.mutations(); ++k) {
    FakeDisk disk;
    disk.FreezeAt(k);
    {
      LogBoot boot(&disk, options_);
    }
    disk.Kill();
    ASSERT_EQ(Live(&disk, options_), kSteps) << k;
    disk.Crash([] { return false; });
    LogBoot boot(&disk, options_);
    ASSERT_TRUE(boot.opened()) << boot.status() << " at " << k;
    EXPECT_TRUE(Matches(boot.recovery(), steps[kSteps])) << k;
  }
}

INSTANTIATE_TEST_SUITE_P(SegmentSizes, LogStoreCrash,
                         ::testing::Values(60, 120, 1 << 20));

TEST(LogStoreCrashes, IncarnationNumberIsNeverReused) {
  FakeDisk disk;
  RandomStream random(5, PurposeId("test.incarnation"));
  Incarnation highest;
  for (int boots = 0; boots < 60; ++boots) {
    disk.FreezeAt(disk.mutations() + random.Below(25));
    {
      LogBoot boot(&disk);
      if (boot.opened()) {
        ASSERT_GT(boot.recovery().incarnation, highest);
        highest = boot.recovery().incarnation;
      }
    }
    disk.Crash([&] { return random.Below(2) == 0; });
  }
  EXPECT_GT(highest, Incarnation{5});
}

}  // namespace
}  // namespace wringer::log_store

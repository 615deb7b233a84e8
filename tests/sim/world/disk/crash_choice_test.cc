// Choose picks only sets that are closed under the pairwise edges, and
// `DropUnitsWithoutPredecessors` drops nothing that it could keep.
#include "sim/world/disk/crash_choice.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/sim/world/disk/disk_fixture.h"

namespace wringer::sim {
namespace {

// A pair of units that breaks an edge, or "".
std::string Violation(const DiskProfile& profile,
                      const std::vector<CrashUnit>& units) {
  for (const CrashUnit& b : units) {
    if (!b.kept || b.must_survive) continue;
    for (const CrashUnit& a : units) {
      if (a.kept || a.write_back_failed || &a == &b) continue;
      if (MustPrecede(profile, a, b)) {
        return "unit " + std::to_string(b.seq) + " without " +
               std::to_string(a.seq);
      }
    }
  }
  return "";
}

DiskOptions AtomicOptions(Slice profile, std::uint64_t seed) {
  DiskOptions options = TestOptions(profile, "perfect", seed);
  options.device.atomic_write_max = 2048;
  return options;
}

// A random mix of everything that makes units.
void Churn(TestDisk* d, std::uint64_t seed, int operations) {
  RandomStream random(seed, PurposeId("test.churn"));
  d->Install("/a", Fill('.', 5000));
  d->Install("/b", Fill('.', 600));
  const std::string paths[] = {"/a", "/b", "/c", "/d"};
  for (int i = 0; i < operations; ++i) {
    const std::string& path = paths[random.Below(4)];
    const std::string& other = paths[random.Below(4)];
    const std::uint64_t offset = random.Below(3000);
    const std::uint64_t n = 1 + random.Below(1500);
    switch (random.Below(10)) {
      case 0:
        d->fs().Rename(path, other).IgnoreError();
        break;
      case 1:
        d->fs().Remove(path).IgnoreError();
        break;
      case 2:
        d->Open(path)->Truncate(offset).IgnoreError();
        break;
      case 3: {
        env::OpenOptions options;
        options.truncate = true;
        d->Open(path, options)->WriteAt(0, Fill('r', n)).IgnoreError();
        break;
      }
      case 4:
        if (random.Chance(300'000)) d->Open(path)->Sync().IgnoreError();
        break;
      case 5:
        d->Open(path, {.direct = true})
            ->WriteAtomically(offset / 1024 * 1024, Fill('w', 1024))
            .IgnoreError();
        break;
      default:
        d->Open(path)->WriteAt(offset, Fill('w', n)).IgnoreError();
    }
  }
}

class CrashChoice : public testing::TestWithParam<std::string> {};

TEST_P(CrashChoice, RespectsWriteOrderingConstraints) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    TestDisk d(AtomicOptions(GetParam(), seed));
    Churn(&d, seed, 14);
    std::vector<CrashUnit> units = d.disk().PendingUnits();
    for (std::uint64_t key = 1; key <= 6; ++key) {
      ChooseSurvivors(d.disk().options().profile, {}, key, &units);
      ASSERT_EQ(Violation(d.disk().options().profile, units), "")
          << "seed " << seed << " key " << key;
    }
  }
}

TEST_P(CrashChoice, DropsOnlyWritesThatDependOnLostWrites) {
  const DiskProfile profile = FindDiskProfile(GetParam()).value();
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    TestDisk d(AtomicOptions(GetParam(), seed));
    Churn(&d, seed, 8);
    std::vector<CrashUnit> units = d.disk().PendingUnits();
    RandomStream random(seed, PurposeId("test.wish"));
    for (CrashUnit& u : units) u.kept = random.Chance(800'000);
    std::vector<CrashUnit> closed = units;
    DropUnitsWithoutPredecessors(profile, &closed);
    // The largest closed subset, by repeated removal.
    for (bool changed = true; changed;) {
      changed = false;
      for (CrashUnit& b : units) {
        if (!b.kept) continue;
        for (const CrashUnit& a : units) {
          if (&a == &b || a.kept || a.write_back_failed) continue;
          if (!MustPrecede(profile, a, b)) continue;
          b.kept = false;
          changed = true;
          break;
        }
      }
    }
    for (std::size_t i = 0; i < units.size(); ++i) {
      ASSERT_EQ(closed[i].kept, units[i].kept)
          << "seed " << seed << " unit " << units[i].seq;
    }
  }
}

TEST_P(CrashChoice, PowerLossLeavesNoDirtyState) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    TestDisk d(AtomicOptions(GetParam(), seed));
    for (int crash = 0; crash < 3; ++crash) {
      Churn(&d, seed * 10 + std::uint64_t(crash), 20);
      const DurableImage before = d.disk().SyncedImage();
      d.PowerLoss();
      // What is visible now is durable, and bytes and tables agree.
      ASSERT_EQ(d.disk().SyncedImage().Digest(),
                d.disk().VisibleImage().Digest());
      ASSERT_EQ(d.disk().PendingUnits().size(), 0u);
      ASSERT_EQ(d.disk().dirty_pages(), 0u);
    }
  }
}

TEST_P(CrashChoice, LosingAllUnsyncedWritesGivesTheSyncedImage) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    TestDisk d(AtomicOptions(GetParam(), seed));
    Churn(&d, seed, 20);
    const std::uint64_t synced = d.disk().SyncedImage().Digest();
    d.PowerLoss(0);
    ASSERT_EQ(d.disk().VisibleImage().Digest(), synced) << "seed " << seed;
  }
}

TEST_P(CrashChoice, KeepingAllUnsyncedWritesGivesTheVisibleImage) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    TestDisk d(AtomicOptions(GetParam(), seed));
    Churn(&d, seed, 20);
    const std::uint64_t visible = d.disk().VisibleImage().Digest();
    d.PowerLoss(1'000'000);
    ASSERT_EQ(d.disk().VisibleImage().Digest(), visible) << "seed " << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Profiles, CrashChoice,
                         testing::ValuesIn(DiskProfileNames()),
                         [](const auto& param_info) {
                           std::string name = param_info.param;
                           for (char& c : name) c = c == '-' ? '_' : c;
                           return name;
                         });

}  // namespace
}  // namespace wringer::sim

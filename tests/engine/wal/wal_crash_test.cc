// engine/wal: crashes after every disk operation of a short run, on a file
// system that gives no more guarantees than it must.
//
// Contract: recovery returns a prefix of the submitted records that contains
// everything reported durable. This holds for every subset of the unsynced
// sectors, file sizes and names that survives, and also after crashes during
// recovery.
#include <memory>
#include <string>
#include <vector>

#include "engine/base/marks.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/engine/wal/wal_testing.h"

namespace wringer::wal {
namespace {

using fakes::FakeDisk;

constexpr std::size_t kAppendedRecords = 5;
constexpr std::size_t kSubsetsMax = 48;

WalOptions SmallSegments(SyncPolicy sync) {
  return {.sync = sync,
          .delay = sync == SyncPolicy::kInterval ? 2 * kMillisecond : 0,
          .segment = kSegmentHeaderBytes + 90};
}

// Submits five records, one or two at a time. Returns how many were reported
// durable.
std::size_t Workload(FakeDisk* disk, const WalOptions& options) {
  WalBoot boot(disk, options);
  if (!boot.opened()) return 0;
  boot.Put(NumberedRecord(0));
  boot.node().Run([&] {
    boot.Submit(NumberedRecord(1));
    boot.Submit(NumberedRecord(2));
  });
  boot.Put(NumberedRecord(3));
  boot.Put(NumberedRecord(4));
  boot.Wait(kSecond);
  return boot.reported();
}

// Calls `check` for every subset of the unsynced units if there are few, else
// for a random sample that includes the empty and the full set.
template <typename Check>
void ForEachImage(const FakeDisk& disk, std::uint64_t seed, Check check) {
  const std::size_t units = disk.unsynced_units();
  const bool all = units <= 5;
  const std::uint64_t images = all ? std::uint64_t{1} << units : kSubsetsMax;
  RandomStream random(seed, PurposeId("test.wal_crash"));
  for (std::uint64_t image = 0; image < images; ++image) {
    auto copy = disk.Clone();
    std::uint64_t bit = 0;
    copy->Crash([&] {
      if (all) return ((image >> bit++) & 1) != 0;
      if (image < 2) return image == 1;
      return random.Below(2) == 0;
    });
    check(copy.get());
    if (::testing::Test::HasFatalFailure()) return;
  }
}

void ExpectPrefix(const MemorySink& sink, std::size_t at_least) {
  ASSERT_TRUE(sink.corruption.empty()) << "damage without a media fault";
  ASSERT_GE(sink.records.size(), at_least) << "a promised record is gone";
  ASSERT_LE(sink.records.size(), kAppendedRecords);
  for (std::size_t i = 0; i < sink.records.size(); ++i) {
    ASSERT_EQ(sink.records[i], NumberedRecord(i));
  }
}

class WalCrash : public ::testing::TestWithParam<SyncPolicy> {
 protected:
  // How many of the `reported` records must survive a power loss under the
  // policy.
  std::size_t Promised(std::size_t reported) const {
    const bool keeps =
        GetParam() == SyncPolicy::kEvery || GetParam() == SyncPolicy::kGroup;
    return keeps ? reported : 0;
  }
};

void ExpectPrefixAtEveryCrashPoint(const WalOptions& options) {
  FakeDisk whole;
  ASSERT_EQ(Workload(&whole, options), kAppendedRecords);
  const std::uint64_t mutations = whole.mutations();
  for (std::uint64_t k = 0; k <= mutations; ++k) {
    FakeDisk disk;
    disk.FreezeAt(k);
    const std::size_t reported = Workload(&disk, options);
    ForEachImage(disk, k, [&](FakeDisk* image) {
      SCOPED_TRACE(k);
      if (!image->Stat(kWalDirectory).ok()) {
        ASSERT_EQ(reported, 0u);
        return;
      }
      const Seen seen = Look(image);
      ASSERT_TRUE(seen.found.ok());
      ExpectPrefix(seen.sink, SyncsBeforeAck(options) ? reported : 0);
    });
    if (::testing::Test::HasFatalFailure()) return;
  }
}

TEST_P(WalCrash, EveryCrashPointRecoversAllAcknowledgedRecords) {
  ExpectPrefixAtEveryCrashPoint(SmallSegments(GetParam()));
}

TEST_P(WalCrash, PreallocatedZerosAreNotReportedAsCorruption) {
  WalOptions options = SmallSegments(GetParam());
  options.prefill = 1 * kKiB;
  ExpectPrefixAtEveryCrashPoint(options);
  options.segment = 1 * kMiB;
  ExpectPrefixAtEveryCrashPoint(options);
}

TEST_P(WalCrash, ProcessCrashKeepsEverythingWritten) {
  const WalOptions options = SmallSegments(GetParam());
  FakeDisk whole;
  Workload(&whole, options);
  for (std::uint64_t k = 0; k <= whole.mutations(); ++k) {
    FakeDisk disk;
    disk.FreezeAt(k);
    const std::size_t reported = Workload(&disk, options);
    disk.Crash([] { return true; });
    if (!disk.Stat(kWalDirectory).ok()) continue;
    ExpectPrefix(Look(&disk).sink, reported);
    if (HasFatalFailure()) return;
  }
}

// Crashes in the workload, then in recovery, then in the next recovery.
TEST_P(WalCrash, SurvivesRepeatedCrashesDuringRecovery) {
  const WalOptions options = SmallSegments(GetParam());
  FakeDisk whole;
  Workload(&whole, options);
  RandomStream random(3, PurposeId("test.wal_recrash"));
  const auto coin = [&] { return random.Below(2) == 0; };
  const auto crash_in_open = [&](FakeDisk* disk) {
    disk->FreezeAt(disk->mutations() + random.Below(14));
    {
      WalBoot boot(disk, options);
    }
    disk->Crash(coin);
  };
  for (std::uint64_t k = 0; k <= whole.mutations(); ++k) {
    for (int round = 0; round < 6; ++round) {
      FakeDisk disk;
      disk.FreezeAt(k);
      const std::size_t reported = Workload(&disk, options);
      disk.Crash(coin);
      crash_in_open(&disk);
      crash_in_open(&disk);
      WalBoot boot(&disk, options);
      ASSERT_TRUE(boot.opened()) << boot.found().status();
      ExpectPrefix(boot.sink(), Promised(reported));
      if (HasFatalFailure()) return;
      // Recovered records now count as reported durable.
      const std::size_t recovered = boot.sink().records.size();
      disk.Crash(coin);
      ExpectPrefix(Look(&disk).sink, Promised(recovered));
      if (HasFatalFailure()) return;
    }
  }
}

// If a power loss undid an earlier removal but kept a later one, a segment
// would be missing in the middle, and recovery would report lost records.
TEST_P(WalCrash, CrashDuringSegmentDeletionLeavesNoGap) {
  FakeDisk whole;
  const auto drop_all = [&](FakeDisk* disk) {
    WalBoot boot(disk, SmallSegments(GetParam()));
    if (!boot.opened()) return;
    for (std::size_t i = 0; i < 3 * kAppendedRecords; ++i)
      boot.Put(NumberedRecord(i));
    boot.wal().SubmitDropBefore(boot.wal().submitted_lsn());
    boot.Wait(kMillisecond);
  };
  drop_all(&whole);
  for (std::uint64_t k = 0; k <= whole.mutations(); ++k) {
    FakeDisk disk;
    disk.FreezeAt(k);
    drop_all(&disk);
    ForEachImage(disk, k, [&](FakeDisk* image) {
      SCOPED_TRACE(k);
      if (!image->Stat(kWalDirectory).ok()) return;
      ASSERT_TRUE(Look(image).sink.corruption.empty());
    });
    if (HasFatalFailure()) return;
  }
}

INSTANTIATE_TEST_SUITE_P(Policies, WalCrash,
                         ::testing::Values(SyncPolicy::kEvery,
                                           SyncPolicy::kGroup,
                                           SyncPolicy::kInterval,
                                           SyncPolicy::kNone));

// With a planted bug the same checks must fail. Otherwise they prove nothing.
TEST(WalCrashSweep, DetectsAPlantedMissingDirectorySync) {
  const WalOptions options = SmallSegments(SyncPolicy::kGroup);
  FakeDisk disk;
  std::size_t reported = 0;
  {
    WalBoot boot(&disk, options);
    boot.Switch(Mutant::kWalNoDirectorySync);
    for (std::size_t i = 0; i < kAppendedRecords; ++i)
      boot.Put(NumberedRecord(i));
    reported = boot.reported();
  }
  bool lost = false;
  ForEachImage(disk, 1, [&](FakeDisk* image) {
    lost |= Look(image).sink.records.size() < reported;
  });
  EXPECT_TRUE(lost);
}

// The last record ends inside a sector, as after a torn write. A boot must
// neither write that record again nor put a seal behind it.
TEST(WalTornSectors, PowerLossDuringStartupLosesNoRecord) {
  FakeDisk before;
  WalBoot(&before).Put("acknowledged");
  before.set_device({.power_safe_overwrite = false});
  for (std::uint64_t point = 0;; ++point) {
    const auto disk = before.Clone();
    disk->FreezeAt(disk->mutations() + point);
    WalBoot{disk.get()};
    if (!disk->frozen()) break;
    disk->CrashAndTear();
    EXPECT_EQ(WalBoot(disk.get()).sink().records,
              std::vector<std::string>{"acknowledged"})
        << point;
  }
}

}  // namespace
}  // namespace wringer::wal

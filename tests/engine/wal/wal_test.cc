// engine/wal: group commit, sync policies, segments, markers.
#include "engine/wal/wal.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/wal/wal_testing.h"

namespace wringer::wal {
namespace {

using fakes::FakeDisk;
using Records = std::vector<std::string>;

// A power loss that loses everything unsynced.
void LosePower(FakeDisk* disk) {
  disk->Crash([] { return false; });
}

TEST(Wal, AcknowledgedRecordsSurviveAPowerLoss) {
  FakeDisk disk;
  {
    WalBoot boot(&disk);
    ASSERT_TRUE(boot.opened()) << boot.found().status();
    boot.Put("one");
    boot.Put("two");
    EXPECT_EQ(boot.reported(), 2u);
  }
  LosePower(&disk);
  WalBoot again(&disk);
  ASSERT_TRUE(again.opened());
  EXPECT_EQ(again.sink().records, (Records{"one", "two"}));
  EXPECT_EQ(again.found()->torn_bytes, 0u);
  EXPECT_TRUE(again.found()->corruption.empty());
}

TEST(Wal, RecordsSubmittedTogetherShareOneSync) {
  FakeDisk disk;
  WalBoot boot(&disk, {.marker_delay = 0});
  const std::uint64_t before = disk.syncs();
  boot.node().Run([&] {
    for (int i = 0; i < 10; ++i) boot.Submit("record");
  });
  EXPECT_EQ(disk.syncs() - before, 1u);
  EXPECT_EQ(boot.reported(), 10u);
  EXPECT_EQ(boot.wal().stats().groups, 1u);
}

TEST(Wal, SyncPolicyEverySyncsEachRecord) {
  FakeDisk disk;
  WalBoot boot(&disk, {.sync = SyncPolicy::kEvery, .marker_delay = 0});
  const std::uint64_t before = disk.syncs();
  boot.node().Run([&] {
    for (int i = 0; i < 10; ++i) boot.Submit("record");
  });
  EXPECT_EQ(disk.syncs() - before, 10u);
  EXPECT_EQ(boot.listener().reports, 10);
}

TEST(Wal, BufferedRecordsWaitForTheNextSync) {
  FakeDisk disk;
  WalBoot boot(&disk, {.marker_delay = 0});
  boot.node().Run(
      [&] { boot.Submit("buffered", RecordDurability::kBuffered); });
  EXPECT_EQ(boot.reported(), 0u);
  EXPECT_EQ(boot.listener().written, boot.wal().submitted_lsn());
  boot.Put("durable");
  EXPECT_EQ(boot.reported(), 2u);
}

TEST(Wal, SyncPolicyNoneAcknowledgesWithoutSyncing) {
  FakeDisk disk;
  WalBoot boot(&disk, {.sync = SyncPolicy::kNone});
  const std::uint64_t before = disk.syncs();
  boot.Put("one");
  EXPECT_EQ(boot.reported(), 1u);
  EXPECT_EQ(disk.syncs(), before);
  EXPECT_LT(boot.wal().synced_lsn(), boot.wal().durable_lsn());
}

TEST(Wal, SyncPolicyIntervalSyncsOncePerInterval) {
  FakeDisk disk;
  WalBoot boot(&disk, {.sync = SyncPolicy::kInterval,
                       .delay = 100 * kMillisecond,
                       .marker_delay = 0});
  const std::uint64_t before = disk.syncs();
  for (int i = 0; i < 5; ++i) boot.Put("record");
  EXPECT_EQ(boot.reported(), 5u);
  EXPECT_EQ(disk.syncs(), before);
  boot.Wait(kSecond);
  EXPECT_EQ(disk.syncs(), before + 1);
  EXPECT_EQ(boot.wal().synced_lsn(), boot.wal().submitted_lsn());
}

TEST(Wal, GroupCommitDelayWaitsForMoreRecords) {
  FakeDisk disk;
  WalBoot boot(&disk, {.delay = 2 * kMillisecond, .marker_delay = 0});
  const std::uint64_t before = disk.syncs();
  boot.node().Run([&] {
    boot.Submit("first");
    boot.node().env()->fibers->Sleep(kMillisecond);
    boot.Submit("second");
  });
  EXPECT_EQ(boot.reported(), 2u);
  EXPECT_EQ(disk.syncs(), before + 1);
}

constexpr Nanos kSlowSync = 8 * kMillisecond;

void MakeSyncsSlow(FakeDisk* disk, env::Fibers* fibers) {
  disk->set_hook([fibers](FakeDisk::Op op, const std::string&) {
    if (op == FakeDisk::Op::kSync) fibers->Sleep(kSlowSync);
    return absl::OkStatus();
  });
}

// The clock of a node that is so busy that everything is late.
class LateClock final : public env::Clock {
 public:
  explicit LateClock(const env::Clock* clock) : clock_(clock) {}
  Nanos Monotonic() const override {
    return clock_->Monotonic() + ++looks_ * 3 * kSlowSync;
  }
  Nanos Wall() const override { return clock_->Wall(); }
  env::Instant Now() const override { return clock_->Now(); }

 private:
  const env::Clock* const clock_;
  mutable std::int64_t looks_ = 0;
};

// Clients write again as soon as they are answered.
std::uint64_t SyncsOfBusyClients(bool gather, bool late = false) {
  constexpr int kClients = 8;
  constexpr int kWrites = 20;
  FakeDisk disk;
  WalBoot boot(&disk, {.gather = gather, .marker_delay = 0});
  env::Env* const env = boot.node().env();
  LateClock late_clock(env->clock);
  if (late) env->clock = &late_clock;
  env::Fibers* const fibers = env->fibers;
  MakeSyncsSlow(&disk, fibers);
  const std::uint64_t before = disk.syncs();
  for (int client = 0; client < kClients; ++client) {
    fibers->Spawn("client", [&boot, fibers, client] {
      for (int i = 0; i < kWrites; ++i) {
        fibers->Sleep((1 + client) * 50 * kMicrosecond);
        const Lsn end =
            boot.wal().Submit(RecordDurability::kDurable, "record").end;
        while (boot.listener().durable < end) {
          fibers->Sleep(10 * kMicrosecond);
        }
      }
    });
  }
  boot.Wait(kSecond);
  return disk.syncs() - before;
}

TEST(Wal, AdaptiveGroupCommitLetsConcurrentClientsShareASync) {
  EXPECT_GE(SyncsOfBusyClients(false), 39u);  // two syncs per write
  EXPECT_LE(SyncsOfBusyClients(true), 22u);
}

TEST(Wal, AdaptiveGroupCommitDoesNotWaitOnABusyNode) {
  EXPECT_GE(SyncsOfBusyClients(true, /*late=*/true), 38u);
}

TEST(Wal, AdaptiveGroupCommitDoesNotDelayASingleWriter) {
  FakeDisk disk;
  WalBoot boot(&disk, {.gather = true, .marker_delay = 0});
  MakeSyncsSlow(&disk, boot.node().env()->fibers);
  for (std::size_t i = 1; i <= 3; ++i) {
    boot.node().Run([&] { boot.Submit("record"); }, kSlowSync + kMicrosecond);
    EXPECT_EQ(boot.reported(), i);
  }
}

TEST(Wal, AdaptiveGroupCommitDoesNotDelayACallback) {
  FakeDisk disk;
  WalBoot boot(&disk, {.gather = true, .marker_delay = 0});
  MakeSyncsSlow(&disk, boot.node().env()->fibers);
  boot.node().Run([&] {
    boot.Submit("one");
    boot.Submit("two");
  });
  boot.Wait(kSecond);
  bool done = false;
  const auto action = [&done] {
    done = true;
    return absl::OkStatus();
  };
  boot.node().Run([&] { boot.wal().SubmitAction(action); }, kMicrosecond);
  EXPECT_TRUE(done);
}

TEST(Wal, SmallWritesUsePreallocatedSpaceAndLargeOnesExtendTheFile) {
  FakeDisk disk;
  const auto size = [&disk] {
    return disk.Contents("/wal/wal-00000001.seg").size();
  };
  const std::string large(8 * kKiB, 'x');
  {
    WalBoot boot(&disk, {.prefill = 4 * kKiB, .marker_delay = 0});
    boot.Put("one");
    const std::size_t filled = size();
    EXPECT_GT(filled, kSegmentHeaderBytes + 4 * kKiB);
    boot.Put("two");
    EXPECT_EQ(size(), filled);
    boot.Put(large);
    EXPECT_EQ(size(), kSegmentHeaderBytes + boot.wal().written_lsn().value());
    boot.Put("three");
  }
  LosePower(&disk);
  WalBoot again(&disk);
  ASSERT_TRUE(again.opened());
  EXPECT_EQ(again.sink().records, (Records{"one", "two", large, "three"}));
  EXPECT_EQ(again.found()->torn_bytes, 0u);
}

TEST(Wal, EachNewSegmentBeginsWithThePreamble) {
  FakeDisk disk;
  const WalOptions options{.segment = kSegmentHeaderBytes + 200};
  Records want;
  {
    WalBoot boot(&disk, options);
    boot.listener().preamble = "state";
    for (int i = 0; i < 8; ++i) boot.Put(std::string(60, 'x'));
    EXPECT_GT(boot.wal().stats().segments_created, 3u);
    EXPECT_EQ(boot.reported(), 8u);
  }
  LosePower(&disk);
  WalBoot again(&disk, options);
  ASSERT_TRUE(again.opened());
  std::size_t states = 0;
  for (const std::string& r : again.sink().records) states += r == "state";
  EXPECT_EQ(again.sink().records.size(), 8 + states);
  EXPECT_GT(states, 2u);
  EXPECT_TRUE(again.found()->corruption.empty());
}

TEST(Wal, OversizedRecordGetsItsOwnSegment) {
  FakeDisk disk;
  const WalOptions options{.segment = kSegmentHeaderBytes + 64};
  const std::string large(5000, 'l');
  {
    WalBoot boot(&disk, options);
    boot.Put("small");
    boot.Put(large);
    boot.Put("small");
  }
  EXPECT_EQ(Look(&disk).sink.records, (Records{"small", large, "small"}));
}

TEST(Wal, DropBeforeRemovesOnlyWholeSegments) {
  FakeDisk disk;
  const WalOptions options{.segment = kSegmentHeaderBytes + 100};
  {
    WalBoot boot(&disk, options);
    for (std::size_t i = 0; i < 6; ++i) {
      boot.Put(NumberedRecord(i) + std::string(50, '.'));
    }
    const std::size_t files = disk.Files().size();
    boot.node().Run(
        [&] { boot.wal().SubmitDropBefore(boot.wal().durable_lsn()); });
    EXPECT_LT(disk.Files().size(), files);
  }
  const Seen seen = Look(&disk);
  ASSERT_FALSE(seen.sink.records.empty());
  EXPECT_EQ(seen.sink.records.back(), NumberedRecord(5) + std::string(50, '.'));
  EXPECT_GT(seen.found->begin, Lsn{0});
  EXPECT_TRUE(seen.found->corruption.empty());
}

TEST(Wal, IdleWalWritesOneSyncMarker) {
  FakeDisk disk;
  WalBoot boot(&disk, {.marker_delay = 10 * kMillisecond});
  boot.Put("last");
  const Lsn data_end = boot.wal().durable_lsn();
  EXPECT_LT(Look(&disk).found->synced_watermark, data_end);
  boot.Wait(kSecond);
  EXPECT_GE(Look(&disk).found->synced_watermark, data_end);
  // Only one marker is written, not one per period.
  const Lsn marked = boot.wal().submitted_lsn();
  boot.Wait(kSecond);
  EXPECT_EQ(boot.wal().submitted_lsn(), marked);
}

TEST(Wal, SyncMarkerDoesNotTriggerAnotherMarker) {
  FakeDisk disk;
  WalBoot boot(&disk, {.sync = SyncPolicy::kInterval});
  boot.Put("last");
  boot.Wait(kSecond);
  const std::uint64_t events = boot.node().world().events_run();
  boot.Wait(100 * kSecond);
  EXPECT_EQ(boot.node().world().events_run(), events);
  EXPECT_EQ(boot.wal().stats().groups, 2u);
}

TEST(Wal, WritesAreSectorAlignedWithoutPowersafeOverwrite) {
  FakeDisk disk;
  disk.set_device({.power_safe_overwrite = false});
  {
    WalBoot boot(&disk, {.marker_delay = 0});
    boot.Put("one");
    boot.Put("two");
    EXPECT_EQ(boot.wal().submitted_lsn().value() % 4096, 0u);
    EXPECT_EQ(boot.reported(), 2u);
  }
  EXPECT_EQ(Look(&disk).sink.records, (Records{"one", "two"}));
}

TEST(Wal, RestartsWithoutWritesCreateNoNewSegments) {
  FakeDisk disk;
  for (int i = 0; i < 5; ++i) {
    WalBoot boot(&disk);
    ASSERT_TRUE(boot.opened());
  }
  EXPECT_EQ(disk.Files().size(), 1u);
}

TEST(Wal, CallbacksRunInSubmissionOrderWithRecords) {
  FakeDisk disk;
  WalBoot boot(&disk);
  Lsn durable_at_action;
  Lsn first_end;
  boot.node().Run([&] {
    boot.Submit("before");
    first_end = boot.wal().submitted_lsn();
    boot.wal().SubmitAction([&] {
      durable_at_action = boot.listener().durable;
      return absl::OkStatus();
    });
    boot.Submit("after");
  });
  EXPECT_EQ(durable_at_action, first_end);
  EXPECT_EQ(boot.reported(), 2u);
}

TEST(Wal, ClosingWithoutACrashStopsTheWriter) {
  FakeDisk disk;
  fakes::TestNode node(&disk);
  MemoryListener listener;
  auto wal =
      std::make_unique<Wal>(WalOptions{}, kWalDirectory, node.env(), &listener);
  MemorySink sink;
  node.Run([&] {
    ASSERT_TRUE(wal->Open(&sink).ok());
    wal->Submit(RecordDurability::kDurable, "lost or kept");
    wal.reset();
  });
  EXPECT_TRUE(node.runtime().fibers().empty());
}

}  // namespace
}  // namespace wringer::wal

// Every kind of fault has an effect and describes it. A kind that does nothing
// is noticed.
#include <cstdlib>

#include "gtest/gtest.h"
#include "sim/scenario/names.h"
#include "tests/sim/world/fault/fake_target.h"

namespace wringer::sim {
namespace {

// One fault of `kind` for 10 ms at t = 10 ms, with traffic all the time.
FaultSpec SampleFault(FaultKind kind) {
  FaultSpec fault = Timed("sample", kind, 10 * kMillisecond,
                          {Target::Node(N(2))}, 10 * kMillisecond);
  fault.by = -400 * kMillisecond;
  fault.rate = 500;
  fault.on.write = true;
  if (kind == FaultKind::kPartition) {
    fault.nodes.clear();
    fault.partition.shape = PartitionShape::kIsolate;
    fault.partition.isolate = {Target::Node(N(2))};
  }
  if (kind == FaultKind::kLink) {
    fault.nodes.clear();
    fault.link.from = {Target::Node(N(2))};
    fault.link.to = {Target::Of(Role::kOthers)};
    fault.link.delay = {kMillisecond, kMillisecond, 0};
  }
  return fault;
}

LedgerEntry RunOne(const FaultSpec& fault, std::optional<FaultKind> inert) {
  FakeTarget cluster;
  std::vector<FaultSpec> plan{fault};
  if (fault.kind == FaultKind::kHeal) {
    plan.push_back(Timed("victim", FaultKind::kCrash, 1, {Target::Node(N(3))}));
  }
  FaultDriver driver(&cluster, plan, {.inert_kind = inert});
  driver.Start();
  for (Nanos t = kMillisecond; t <= 40 * kMillisecond; t += kMillisecond) {
    cluster.Chatter();
    cluster.RunTo(t);
  }
  return driver.UpdateLedger().entries()[0];
}

class EveryFaultKind : public ::testing::TestWithParam<FaultKind> {};

TEST_P(EveryFaultKind, IsRecordedAsEffective) {
  const LedgerEntry entry = RunOne(SampleFault(GetParam()), std::nullopt);
  EXPECT_EQ(entry.verdict(), FaultVerdict::kEffective);
  EXPECT_NE(entry.effect.text, "");
  EXPECT_TRUE(entry.fired);
}

TEST_P(EveryFaultKind, IsRecordedAsIneffectiveWhenDisabled) {
  const LedgerEntry entry = RunOne(SampleFault(GetParam()), GetParam());
  EXPECT_TRUE(entry.fired);
  EXPECT_EQ(entry.verdict(), FaultVerdict::kIdle);
  Ledger ledger;
  ledger.entries().push_back(entry);
  EXPECT_EQ(ledger.KindsWithoutEffect(), std::vector<FaultKind>{GetParam()});
}

std::vector<FaultKind> AllKinds() {
  std::vector<FaultKind> kinds;
  for (std::size_t i = 0; i < kFaultKindCount; ++i) {
    // tests/sim/cli/search_test.py has the others.
    if (!kFaultKinds[i].needs_guests) kinds.push_back(FaultKind(i));
  }
  return kinds;
}

std::string KindName(const ::testing::TestParamInfo<FaultKind>& info) {
  std::string name(NameOf(info.param));
  for (char& c : name) {
    if (c == '-') c = '_';
  }
  return name;
}

INSTANTIATE_TEST_SUITE_P(Kinds, EveryFaultKind, ::testing::ValuesIn(AllKinds()),
                         KindName);

std::string EffectOf(FaultKind kind) {
  return RunOne(SampleFault(kind), std::nullopt).effect.text;
}

TEST(FaultEffects, HaveHumanReadableDescriptions) {
  EXPECT_EQ(EffectOf(FaultKind::kPowerLoss),
            "3 unsynced log entries lost, 4 unsynced changes lost (412 "
            "bytes)");
  EXPECT_EQ(EffectOf(FaultKind::kWipe),
            "7 files erased, 3 unsynced log entries lost");
  EXPECT_EQ(EffectOf(FaultKind::kPause),
            "was paused for 10 ms while 5 messages waited");
  EXPECT_EQ(EffectOf(FaultKind::kClockStep), "wall clock behind by 400 ms");
  EXPECT_EQ(EffectOf(FaultKind::kClockDrift), "wall clock ahead by 5 us");
  EXPECT_EQ(EffectOf(FaultKind::kClockFreeze), "wall clock behind by 10 ms");
  EXPECT_EQ(EffectOf(FaultKind::kIoError), "1 syscall failed");
  EXPECT_EQ(EffectOf(FaultKind::kIoHang), "1 syscall never returned");
  EXPECT_EQ(EffectOf(FaultKind::kBitRot),
            "1 bit flipped in /log/wal-1 at 2714");
  EXPECT_EQ(EffectOf(FaultKind::kBadSector),
            "unreadable sector in /log/wal-1 at 2010");
  EXPECT_EQ(EffectOf(FaultKind::kIgnoredSync), "1 sync ignored");
  EXPECT_EQ(EffectOf(FaultKind::kOldDisk), "1 file rolled back by 10 ms");
  EXPECT_EQ(EffectOf(FaultKind::kMisdirectedRead),
            "1 read returned wrong data");
  EXPECT_EQ(EffectOf(FaultKind::kLostWrite), "1 write lost");
  EXPECT_EQ(EffectOf(FaultKind::kConfig), "epoch 2 to n2");
}

TEST(FaultEffects, SettingVotersCountsAsOneChange) {
  FaultSpec fault = SampleFault(FaultKind::kMembership);
  fault.membership_action = MembershipAction::kSetVoters;
  fault.nodes = {Target::Node(N(1)), Target::Node(N(2))};
  const LedgerEntry entry = RunOne(fault, std::nullopt);
  EXPECT_EQ(entry.effect.text, "2 change");
  EXPECT_EQ(entry.effect.count, 1u);
  EXPECT_EQ(entry.verdict(), FaultVerdict::kEffective);
  // If no node carries out the change, the ledger shows it.
  const LedgerEntry inert = RunOne(fault, FaultKind::kMembership);
  EXPECT_EQ(inert.verdict(), FaultVerdict::kIdle);
}

TEST(FaultEffects, WipeIsEffectiveOnlyIfFilesAreErased) {
  const auto verdict = [](std::uint64_t files, bool erases) {
    FakeTarget cluster;
    cluster.files = files;
    cluster.erases = erases;
    FaultDriver driver(&cluster, {SampleFault(FaultKind::kWipe)}, {});
    driver.Start();
    cluster.RunTo(kSecond);
    return driver.UpdateLedger().entries().front().verdict();
  };
  EXPECT_EQ(verdict(7, true), FaultVerdict::kEffective);
  EXPECT_EQ(verdict(7, false), FaultVerdict::kIdle);
  EXPECT_EQ(verdict(0, true), FaultVerdict::kMasked);
}

TEST(FaultEffects, IoErrorWithoutMatchingSyscallsHasNoEffect) {
  for (const FaultKind kind : {FaultKind::kIoError, FaultKind::kIoHang}) {
    FakeTarget cluster;
    cluster.uses_disks = false;
    FaultDriver driver(&cluster, {SampleFault(kind)}, {});
    driver.Start();
    cluster.RunTo(kSecond);
    const LedgerEntry entry = driver.UpdateLedger().entries().front();
    EXPECT_EQ(entry.verdict(), FaultVerdict::kMasked);
    EXPECT_EQ(entry.effect.mask_reason, "no matching syscall was made");
  }
}

TEST(FaultEffects, SlowDiskWithoutIoHasNoEffect) {
  FakeTarget cluster;
  cluster.uses_disks = false;
  FaultDriver driver(&cluster, {SampleFault(FaultKind::kSlowDisk)}, {});
  driver.Start();
  cluster.RunTo(kSecond);
  EXPECT_EQ(driver.UpdateLedger().entries().front().verdict(),
            FaultVerdict::kMasked);
}

TEST(FaultEffects, CountDroppedAndDelayedMessages) {
  // Ten rounds, five links each way; client traffic passes.
  EXPECT_EQ(EffectOf(FaultKind::kPartition), "100 messages dropped");
  EXPECT_EQ(EffectOf(FaultKind::kLink),
            "40 messages delayed (by 1000 us on average)");
}

TEST(ClockFaultEffects, OriginalDriftIsRestoredAfterTheFault) {
  for (const FaultKind kind :
       {FaultKind::kClockDrift, FaultKind::kClockFreeze}) {
    FakeTarget cluster;
    cluster.Runtime(N(2))->SetDrift(7000);
    FaultDriver driver(&cluster, {SampleFault(kind)}, {});
    driver.Start();
    cluster.RunTo(kSecond);
    driver.UpdateLedger();
    EXPECT_EQ(cluster.Runtime(N(2))->drift(), 7000);
    const Nanos before = cluster.Runtime(N(2))->Wall();
    cluster.RunTo(2 * kSecond);
    EXPECT_EQ(cluster.Runtime(N(2))->Wall() - before, kSecond + 7000);
  }
}

// Two faults on n2: from 1 s to 3 s, and from 2 s to 4 s.
std::vector<FaultSpec> Overlapping(FaultKind kind) {
  return {Timed("a", kind, kSecond, {Target::Node(N(2))}, 2 * kSecond),
          Timed("b", kind, 2 * kSecond, {Target::Node(N(2))}, 2 * kSecond)};
}

TEST(ClockFaultEffects, LatestOfOverlappingDriftsAppliesUntilItEnds) {
  FakeTarget cluster;
  cluster.uses_disks = false;
  cluster.Runtime(N(2))->SetDrift(7000);
  std::vector<FaultSpec> plan = Overlapping(FaultKind::kClockDrift);
  plan[0].rate = 500;
  plan[1].rate = 1;
  FaultDriver driver(&cluster, plan, {});
  driver.Start();
  cluster.RunTo(3 * kSecond);
  EXPECT_EQ(cluster.Runtime(N(2))->drift(), 1000);
  cluster.RunTo(4 * kSecond);
  EXPECT_EQ(cluster.Runtime(N(2))->drift(), 7000);
}

TEST(ClockFaultEffects, ClockStaysFrozenUntilTheLastFreezeEnds) {
  FakeTarget cluster;
  cluster.uses_disks = false;
  FaultDriver driver(&cluster, Overlapping(FaultKind::kClockFreeze), {});
  driver.Start();
  cluster.RunTo(kSecond);
  const Nanos frozen = cluster.Runtime(N(2))->Wall();
  cluster.RunTo(4 * kSecond - 1);
  EXPECT_EQ(cluster.Runtime(N(2))->Wall(), frozen);
  cluster.RunTo(4 * kSecond);
  EXPECT_EQ(cluster.Runtime(N(2))->Wall(), frozen + 3 * kSecond);
}

}  // namespace
}  // namespace wringer::sim

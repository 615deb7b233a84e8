// A WAL on a disk that reports writes as synced, and loses them.
//
// Recovery detects a lost record if something written later says that it had
// been durable. Nothing can say this of the last record: it looks like a write
// that a crash interrupted.
#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <string>

#include "sim/world/disk/untimed_disk.h"
#include "tests/engine/wal/wal_testing.h"

namespace wringer::wal {
namespace {

constexpr std::size_t kAppended = 20;

class WalOnLossyDisk {
 public:
  // The seed decides which page of a write is lost.
  explicit WalOnLossyDisk(std::uint64_t seed)
      : untimed_(OptionsFor(seed)), files_(untimed_.Mount()) {}

  // Writes all records, waits, and loses power. The disk loses write number
  // `nth`. Returns false if there were fewer.
  bool Write(sim::DiskOp op, std::uint64_t nth, Nanos wait) {
    sim::IoFault fault;
    fault.op = op;
    fault.path = "/wal";
    fault.skip = nth;
    const sim::IoFaultId id = untimed_.disk().AddFault(fault);
    {
      WalBoot boot(files_.get());
      for (std::size_t i = 0; i < kAppended; ++i) {
        boot.Put(std::string(900, static_cast<char>('a' + i)));
      }
      EXPECT_EQ(boot.reported(), kAppended);
      boot.Wait(wait);
    }
    files_.reset();
    untimed_.disk().PowerLoss({.keep_ppm = 1'000'000});
    files_ = untimed_.Mount();
    return untimed_.disk().fault_count(id).fired > 0;
  }
  // Device read number `nth` from now on returns the bytes of another page.
  sim::IoFaultId MisdirectRead(std::uint64_t nth) {
    sim::IoFault fault;
    fault.op = sim::DiskOp::kMisdirectRead;
    fault.skip = nth;
    return untimed_.disk().AddFault(fault);
  }
  Seen Recovered() { return Look(files_.get()); }
  sim::SimDisk& disk() { return untimed_.disk(); }

 private:
  static sim::DiskOptions OptionsFor(std::uint64_t seed) {
    sim::DiskOptions options =
        sim::MakeDiskOptions("ext4-ordered", "perfect").value();
    options.seed = seed;
    return options;
  }

  sim::UntimedDisk untimed_;
  std::unique_ptr<env::FileSystem> files_;
};

class LostWalWrites : public ::testing::TestWithParam<sim::DiskOp> {};

TEST_P(LostWalWrites, EveryMissingWalRecordIsReported) {
  int reported = 0;
  bool lost = true;
  for (std::uint64_t nth = 0; lost; ++nth) {
    SCOPED_TRACE("write " + std::to_string(nth));
    WalOnLossyDisk disk(/*seed=*/nth);
    lost = disk.Write(GetParam(), nth, kSecond);
    const Seen seen = disk.Recovered();
    ASSERT_TRUE(seen.found.ok()) << seen.found.status();
    std::size_t next = 0;
    for (const std::string& record : seen.sink.records) {
      while (next < kAppended && record[0] != static_cast<char>('a' + next)) {
        ++next;
      }
      ASSERT_LT(next++, kAppended) << "a record that was never written";
      ASSERT_EQ(record, std::string(900, record[0]));
    }
    reported += seen.sink.corruption.empty() ? 0 : 1;
    if (seen.sink.corruption.empty()) {
      ASSERT_EQ(seen.sink.records.size(), kAppended);
    }
  }
  EXPECT_GT(reported, 0);
}

INSTANTIATE_TEST_SUITE_P(Kinds, LostWalWrites,
                         ::testing::Values(sim::DiskOp::kLoseWrite,
                                           sim::DiskOp::kMisdirect),
                         [](const auto& kind) {
                           return kind.param == sim::DiskOp::kMisdirect
                                      ? "Misdirected"
                                      : "Lost";
                         });

TEST(LostWalWrites, LostLastWalRecordLooksLikeATornTail) {
  bool missing = false;
  bool lost = true;
  for (std::uint64_t nth = 0; lost; ++nth) {
    WalOnLossyDisk disk(/*seed=*/nth);
    lost = disk.Write(sim::DiskOp::kLoseWrite, nth, /*wait=*/0);
    const Seen seen = disk.Recovered();
    const bool silent =
        seen.sink.corruption.empty() && seen.sink.records.size() < kAppended;
    if (!silent) continue;
    EXPECT_EQ(seen.sink.records.size(), kAppended - 1);
    missing = true;
  }
  EXPECT_TRUE(missing);
}

// A disk that returns the bytes of another page once must not make recovery cut
// off the end of the WAL.
TEST(MisdirectedRead, WalRecoveryLosesNoRecord) {
  bool fired = true;
  int effects = 0;
  for (std::uint64_t nth = 0; fired; ++nth) {
    SCOPED_TRACE("read " + std::to_string(nth));
    WalOnLossyDisk disk(/*seed=*/nth);
    disk.Write(sim::DiskOp::kLoseWrite, /*nth=*/1000, /*wait=*/0);
    const sim::IoFaultId id = disk.MisdirectRead(nth);
    const Seen seen = disk.Recovered();
    ASSERT_TRUE(seen.found.ok()) << seen.found.status();
    EXPECT_TRUE(seen.sink.corruption.empty());
    EXPECT_EQ(seen.sink.records.size(), kAppended);
    fired = disk.disk().fault_count(id).fired > 0;
    effects += disk.disk().corrupt_reads(id) > 0 ? 1 : 0;
  }
  EXPECT_GT(effects, 0);
}

// The first start after the loss begins a new segment. That must not hide the
// loss from later starts.
TEST(LostWalWrites, UnreadableWalHeaderIsReportedAtEveryStartup) {
  fakes::FakeDisk disk;
  WalBoot(&disk).Put("lost");
  const std::string path = "/wal/" + SegmentFileName(SegmentNumber{1});
  std::string bytes = disk.Contents(path);
  disk.SetContents(path, bytes.replace(0, kSegmentHeaderBytes,
                                       std::string(kSegmentHeaderBytes, 'x')));
  for (int start = 1; start <= 3; ++start) {
    const WalBoot boot(&disk);
    ASSERT_TRUE(boot.opened());
    EXPECT_FALSE(boot.sink().corruption.empty()) << "start " << start;
  }
}

}  // namespace
}  // namespace wringer::wal

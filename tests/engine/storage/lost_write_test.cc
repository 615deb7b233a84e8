// Every storage engine on a disk that reports writes as synced, and loses them
// or writes them to another place.
//
// An engine must notice this and return kDataLoss, or have repaired it. It must
// never serve the old data. SQLite cannot notice all of it: see
// engine/storage/sqlite/sqlite_engine.h.
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "engine/storage/names.h"
#include "sim/world/disk/untimed_disk.h"
#include "tests/engine/storage/history.h"

namespace wringer::storage {
namespace {

// One disk that loses write number `nth`.
class LossyLife {
 public:
  LossyLife(const std::string& engine, bool journal, sim::DiskOp op,
            std::uint64_t nth)
      : options_(SmallOptions(engine, journal, /*checkpoint_bytes=*/2000)),
        untimed_(DiskFor(/*seed=*/nth)),
        files_(untimed_.Mount()) {
    sim::IoFault fault;
    fault.op = op;
    fault.skip = nth;
    fault_ = untimed_.disk().AddFault(fault);
  }

  // Writes all batches, and returns what the running engine then reads from the
  // disk.
  Outcome Write() {
    EngineBoot boot(files_.get(), options_);
    if (!boot.opened()) return OutcomeOf(boot.status());
    for (std::uint64_t seq = 1; seq <= kBatches; ++seq) {
      const absl::Status status = boot.Apply(BatchAt(seq), seq);
      if (!status.ok()) return OutcomeOf(status);
      if (seq % 4 == 0) DoWork(&boot);
    }
    boot.Do([](StorageEngine& e) { e.Checkpoint().IgnoreError(); });
    boot.node().Wait(kSecond);
    absl::Status verified;
    boot.Do([&](StorageEngine& e) { verified = VerifyAll(e); });
    untimed_.disk().DropCaches();
    const Outcome read = ReadAt(&boot, kBatches);
    if (DetectsLostWrites(options_.engine)) {
      EXPECT_TRUE(read != Outcome::kNoticed || !verified.ok())
          << "Verify has overlooked what a read finds";
    }
    return read;
  }
  // Without a journal, an engine may come back with an older checkpoint. The
  // replicated log has the batches after it, or lacks them and reports that.
  Outcome ReadAfterAPowerLoss() {
    files_.reset();
    untimed_.disk().PowerLoss({.keep_ppm = 1'000'000});
    files_ = untimed_.Mount();
    EngineBoot boot(files_.get(), options_);
    if (!boot.opened()) return OutcomeOf(boot.status());
    return ReadAt(&boot, options_.journal
                             ? kBatches
                             : boot.report().recovered_sequence.value());
  }
  bool lost() const { return untimed_.disk().fault_count(fault_).fired > 0; }

 private:
  const EngineOptions options_;
  mutable sim::UntimedDisk untimed_;
  std::unique_ptr<env::FileSystem> files_;
  sim::IoFaultId fault_;
};

struct Tally {
  int right = 0;
  int noticed = 0;
  std::vector<std::uint64_t> wrong;  // the writes that were lost
};

// Loses each write of a life in turn.
Tally LoseEachWrite(const std::string& engine, bool journal, sim::DiskOp op) {
  Tally tally;
  bool lost = true;
  for (std::uint64_t nth = 0; lost; ++nth) {
    LossyLife life(engine, journal, op, nth);
    for (const Outcome outcome : {life.Write(), life.ReadAfterAPowerLoss()}) {
      if (outcome == Outcome::kRight) ++tally.right;
      if (outcome == Outcome::kNoticed) ++tally.noticed;
      if (outcome == Outcome::kWrong) tally.wrong.push_back(nth);
    }
    lost = life.lost();
  }
  return tally;
}

class LostWrites
    : public ::testing::TestWithParam<std::tuple<std::string, sim::DiskOp>> {};

TEST_P(LostWrites, OldDataIsNeverServed) {
  const auto& [engine, op] = GetParam();
  for (const bool journal : {true, false}) {
    const Tally tally = LoseEachWrite(engine, journal, op);
    EXPECT_GT(tally.right, 0);
    EXPECT_GT(tally.noticed, 0);
    if (engine == "sqlite") continue;
    EXPECT_EQ(tally.wrong, std::vector<std::uint64_t>())
        << "journal " << journal;
  }
}

INSTANTIATE_TEST_SUITE_P(
    Engines, LostWrites,
    ::testing::Combine(::testing::ValuesIn(StorageEngineNames()),
                       ::testing::Values(sim::DiskOp::kLoseWrite,
                                         sim::DiskOp::kMisdirect)),
    [](const auto& test) {
      const bool lost = std::get<1>(test.param) == sim::DiskOp::kLoseWrite;
      return std::get<0>(test.param) + (lost ? "Lost" : "Misdirected");
    });

// The limit that sqlite_engine.h names. If this test fails, SQLite now detects
// lost pages, and belongs to the test above.
TEST(SqliteOnALossyDisk, CanServeAStalePageAfterALostWrite) {
  EXPECT_FALSE(
      LoseEachWrite("sqlite", true, sim::DiskOp::kLoseWrite).wrong.empty());
}

}  // namespace
}  // namespace wringer::storage

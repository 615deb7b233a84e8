// Every storage engine on a disk that once returns the bytes of another page.
//
// An engine must notice it and return kDataLoss, or read again. It must never
// serve wrong data, nor write it to another place.
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "engine/storage/sqlite/page_checksum.h"
#include "sim/world/disk/untimed_disk.h"
#include "tests/engine/storage/history.h"

namespace wringer::storage {
namespace {

// One disk on which device read number `nth` returns wrong bytes.
class MisreadLife {
 public:
  MisreadLife(const std::string& engine, bool journal, bool sticky,
              std::uint64_t nth)
      : options_(SmallOptions(engine, journal, /*checkpoint_bytes=*/2000)),
        untimed_(DiskFor(/*seed=*/nth)),
        files_(untimed_.Mount()) {
    sim::IoFault fault;
    fault.op = sim::DiskOp::kMisdirectRead;
    fault.skip = nth;
    fault.sticky = sticky;
    fault_ = untimed_.disk().AddFault(fault);
  }

  // Writes all batches and reads them now and then. Stops at the first read or
  // write that is not right.
  Outcome Write() {
    EngineBoot boot(files_.get(), options_);
    if (!boot.opened()) return OutcomeOf(boot.status());
    for (std::uint64_t seq = 1; seq <= kBatches; ++seq) {
      const absl::Status status = boot.Apply(BatchAt(seq), seq);
      if (!status.ok()) return OutcomeOf(status);
      written_ = seq;
      if (seq % 4 == 0) DoWork(&boot);
      if (seq % 8 != 3) continue;
      untimed_.disk().DropCaches();
      const Outcome read = ReadAt(&boot, seq);
      if (read != Outcome::kRight) return read;
    }
    // Now a marker in the journal says that the last batch was durable.
    boot.node().Wait(kSecond);
    return Outcome::kRight;
  }
  // Without a journal, an engine comes back with its last checkpoint.
  Outcome ReadAfterARestart() {
    files_.reset();
    untimed_.disk().PowerLoss({.keep_ppm = 1'000'000});
    files_ = untimed_.Mount();
    EngineBoot boot(files_.get(), options_);
    if (!boot.opened()) return OutcomeOf(boot.status());
    const std::uint64_t recovered = boot.report().recovered_sequence.value();
    if (options_.journal && recovered < written_) return Outcome::kWrong;
    return ReadAt(&boot, recovered);
  }
  bool fired() const { return untimed_.disk().fault_count(fault_).fired > 0; }
  bool had_effect() const { return untimed_.disk().corrupt_reads(fault_) > 0; }

 private:
  const EngineOptions options_;
  mutable sim::UntimedDisk untimed_;
  std::unique_ptr<env::FileSystem> files_;
  sim::IoFaultId fault_;
  std::uint64_t written_ = 0;
};

struct MisreadTally {
  int effects = 0;
  int noticed = 0;
  std::vector<std::uint64_t> wrong;  // the reads that were misdirected
};

// Misdirects each read of a life in turn.
MisreadTally MisdirectEachRead(const std::string& engine, bool journal,
                               bool sticky) {
  MisreadTally tally;
  bool fired = true;
  for (std::uint64_t nth = 0; fired; ++nth) {
    MisreadLife life(engine, journal, sticky, nth);
    for (const Outcome outcome : {life.Write(), life.ReadAfterARestart()}) {
      if (outcome == Outcome::kNoticed) ++tally.noticed;
      if (outcome == Outcome::kWrong) tally.wrong.push_back(nth);
    }
    fired = life.fired();
    if (life.had_effect()) ++tally.effects;
  }
  return tally;
}

class MisdirectedReads
    : public ::testing::TestWithParam<std::tuple<std::string, bool>> {};

TEST_P(MisdirectedReads, WrongDataIsNeverServed) {
  const auto& [engine, sticky] = GetParam();
  for (const bool journal : {true, false}) {
    const MisreadTally tally = MisdirectEachRead(engine, journal, sticky);
    EXPECT_GT(tally.effects, 0);
    EXPECT_EQ(tally.wrong, std::vector<std::uint64_t>())
        << "journal " << journal;
    // A second read is right. But if a write changes a part of the page before
    // that, the wrong bytes around it stay.
    if (!sticky) {
      EXPECT_LT(10 * tally.noticed, tally.effects);
    } else {
      EXPECT_GT(tally.noticed, 0);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(
    Engines, MisdirectedReads,
    ::testing::Combine(::testing::ValuesIn(StorageEngineNames()),
                       ::testing::Bool()),
    [](const auto& test) {
      return std::get<0>(test.param) +
             (std::get<1>(test.param) ? "Sticky" : "Once");
    });

TEST(SqlitePage, ChecksumDetectsAPageFromAnotherFileOrOffset) {
  constexpr std::uint64_t kOffset = 8192;
  const sqlite::FileSeed one = sqlite::SeedOf("/group-1/sqlite.db");
  const sqlite::FileSeed two = sqlite::SeedOf("/group-2/sqlite.db");
  std::string page(4096, 'x');
  sqlite::SetPageChecksum(one, kOffset, &page);
  EXPECT_TRUE(sqlite::CheckPage(one, kOffset, page).ok());
  EXPECT_TRUE(absl::IsDataLoss(sqlite::CheckPage(two, kOffset, page)));
  EXPECT_TRUE(absl::IsDataLoss(sqlite::CheckPage(one, 4096, page)));
}

}  // namespace
}  // namespace wringer::storage

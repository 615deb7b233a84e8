// engine/log_store/meta_cell: a single fault never brings back an older value.
#include "engine/log_store/meta_cell.h"

#include <memory>
#include <optional>
#include <string>

#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "gtest/gtest.h"
#include "tests/engine/fake_disk.h"

namespace wringer::log_store {
namespace {

using fakes::FakeDisk;

constexpr char kPath[] = "/meta";

MetaContents Contents(std::uint64_t version) {
  return {.incarnation = Incarnation{1},
          .wal = wal::WalId{9},
          .meta = {MetaVersion{version}, "vote " + std::to_string(version)}};
}

MetaContents Reopened(FakeDisk* disk) {
  const auto cell = MetaCell::Open(disk, kPath);
  EXPECT_TRUE(cell.ok()) << cell.status();
  return cell.ok() ? (*cell)->contents() : MetaContents{};
}

std::unique_ptr<FakeDisk> WithPuts(std::uint64_t n) {
  auto disk = std::make_unique<FakeDisk>();
  const auto cell = MetaCell::Open(disk.get(), kPath);
  for (std::uint64_t v = 1; v <= n; ++v) {
    EXPECT_TRUE((*cell)->Put(Contents(v)).ok());
  }
  return disk;
}

TEST(MetaCell, NewFileIsEmptyAndReportedAsCreated) {
  FakeDisk disk;
  const auto cell = MetaCell::Open(&disk, kPath);
  ASSERT_TRUE(cell.ok());
  EXPECT_TRUE((*cell)->created());
  EXPECT_EQ((*cell)->contents(), MetaContents{});
  const auto again = MetaCell::Open(&disk, kPath);
  EXPECT_FALSE((*again)->created());
}

TEST(MetaCell, PutSurvivesAPowerLoss) {
  for (std::uint64_t n = 1; n <= 4; ++n) {
    const auto disk = WithPuts(n);
    disk->Crash([] { return false; });
    EXPECT_EQ(Reopened(disk.get()), Contents(n));
  }
}

// Every subset of the unsynced sectors of the third put, including none.
TEST(MetaCell, TornPutLeavesTheOldOrTheNewValue) {
  auto base = WithPuts(2);
  auto cell = MetaCell::Open(base.get(), kPath);
  // Freeze at the write, not at the sync.
  base->FreezeAt(base->mutations() + 1);
  EXPECT_FALSE((*cell)->Put(Contents(3)).ok());
  const std::size_t units = base->unsynced_units();
  ASSERT_LE(units, 16u);
  int older = 0, newer = 0;
  for (std::uint64_t mask = 0; mask < (std::uint64_t{1} << units); ++mask) {
    auto image = base->Clone();
    std::uint64_t bit = 0;
    image->Crash([&] { return ((mask >> bit++) & 1) != 0; });
    const MetaContents found = Reopened(image.get());
    ASSERT_TRUE(found == Contents(2) || found == Contents(3)) << mask;
    ++(found == Contents(2) ? older : newer);
  }
  EXPECT_GT(older, 0);
  EXPECT_GT(newer, 0);
}

TEST(MetaCell, SingleCorruptByteNeverRestoresAnOlderValue) {
  const auto base = WithPuts(3);
  const std::string bytes = base->Contents(kPath);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string bad = bytes;
    bad[at] = static_cast<char>(bad[at] ^ 4);
    base->SetContents(kPath, bad);
    ASSERT_EQ(Reopened(base.get()), Contents(3)) << at;
  }
}

TEST(MetaCell, TruncatedFileOpensOrReportsDataLoss) {
  const auto base = WithPuts(3);
  const std::string bytes = base->Contents(kPath);
  for (std::size_t n = 0; n < bytes.size(); n += 37) {
    base->SetContents(kPath, bytes.substr(0, n));
    const auto cell = MetaCell::Open(base.get(), kPath);
    if (!cell.ok()) {
      EXPECT_TRUE(absl::IsDataLoss(cell.status())) << n;
    }
  }
}

TEST(MetaCell, FullyCorruptFileIsDataLoss) {
  FakeDisk disk;
  disk.SetContents(kPath, std::string(4 * kMetaCopyBytes, '\x5a'));
  EXPECT_TRUE(absl::IsDataLoss(MetaCell::Open(&disk, kPath).status()));
}

// As after a misdirected write of the disk.
TEST(MetaCell, MisdirectedWriteIsDetected) {
  const std::string copy = EncodeMetaCopy({"/g1/meta", 1}, 7, Contents(3));
  EXPECT_TRUE(DecodeMetaCopy({"/g1/meta", 1}, copy).has_value());
  EXPECT_FALSE(DecodeMetaCopy({"/g1/meta", 0}, copy).has_value());
  EXPECT_FALSE(DecodeMetaCopy({"/g2/meta", 1}, copy).has_value());
}

// Version 2 had no path in its checksum, and neither 2 nor 3 named the node.
TEST(MetaCell, OlderFormatVersionsAreReadable) {
  for (const std::uint32_t version : {2u, 3u}) {
    const MetaCopyLocation place{"/g1/meta", 1};
    std::string payload;
    Writer p(&payload);
    p.U64(7);  // generation
    p.U32(5);  // incarnation
    p.U64(9);  // WAL id
    p.U8(0);
    p.U64(3);  // meta version
    p.Raw("vote");
    p.Flush();
    std::string number;
    Writer(&number).U32(place.copy_index);
    const Slice path = version == 2 ? Slice() : Slice(place.path);
    std::string copy;
    Writer w(&copy);
    w.U64(0x314154454d5257);
    w.U32(version);
    w.U32(static_cast<std::uint32_t>(payload.size()));
    w.U32(Crc32c(payload, Crc32c(number, Crc32c(path))));
    w.Raw(payload);
    w.Flush();
    const std::optional<MetaCopy> read = DecodeMetaCopy(place, copy);
    ASSERT_TRUE(read.has_value()) << version;
    EXPECT_EQ(read->generation, 7u);
    EXPECT_EQ(read->contents.wal, wal::WalId(9));
    EXPECT_EQ(read->contents.node, NodeId{});
    EXPECT_EQ(read->contents.meta.version, MetaVersion(3));
    EXPECT_EQ(read->contents.meta.bytes, "vote");
  }
}

TEST(MetaCell, FailedWriteRejectsLaterWrites) {
  FakeDisk disk;
  const auto cell = MetaCell::Open(&disk, kPath);
  disk.set_hook([](FakeDisk::Op op, const std::string&) {
    return op == FakeDisk::Op::kSync ? absl::UnavailableError("EIO")
                                     : absl::OkStatus();
  });
  EXPECT_FALSE((*cell)->Put(Contents(1)).ok());
  disk.set_hook(nullptr);
  EXPECT_TRUE(absl::IsFailedPrecondition((*cell)->Put(Contents(2))));
}

TEST(MetaCell, ReopeningSyncsDataLeftInThePageCache) {
  FakeDisk disk;
  {
    const auto cell = MetaCell::Open(&disk, kPath);
    ASSERT_TRUE((*cell)->Put(Contents(1)).ok());
    disk.set_hook([](FakeDisk::Op op, const std::string&) {
      return op == FakeDisk::Op::kSync ? absl::UnavailableError("EIO")
                                       : absl::OkStatus();
    });
    EXPECT_FALSE((*cell)->Put(Contents(2)).ok());
    disk.set_hook(nullptr);
  }
  const MetaContents seen = Reopened(&disk);
  disk.Crash([] { return false; });
  EXPECT_EQ(Reopened(&disk), seen);
}

TEST(MetaCell, TornSectorsDuringStartupLoseNoData) {
  for (std::uint64_t point = 0; point < 6; ++point) {
    const auto disk = WithPuts(3);
    disk->set_device({.power_safe_overwrite = false});
    disk->FreezeAt(disk->mutations() + point);
    MetaCell::Open(disk.get(), kPath).IgnoreError();
    disk->CrashAndTear();
    EXPECT_EQ(Reopened(disk.get()), Contents(3)) << point;
  }
}

}  // namespace
}  // namespace wringer::log_store

// Every storage engine on a disk whose power loss destroys each physical sector
// that is being written. No such sector may hold data that is still needed.
#include <cstdint>
#include <string>

#include "engine/storage/names.h"
#include "engine/storage/sqlite/page_checksum.h"
#include "tests/engine/storage/storage_testing.h"

namespace wringer::storage {
namespace {

constexpr env::DeviceInfo kTearingDevice{.power_safe_overwrite = false,
                                         .safe_append = true};

std::string ValueNumber(std::uint64_t n) {
  return std::string(300, char('a' + n));
}

// Boots twice, and writes in each life. Returns the last acknowledged write.
std::uint64_t WriteAcrossRestart(fakes::FakeDisk* disk,
                                 const EngineOptions& options) {
  std::uint64_t n = 0;
  for (int life = 0; life < 2; ++life) {
    EngineBoot boot(disk, options);
    if (!boot.opened()) return n;
    for (int i = 0; i < 3; ++i) {
      const std::uint64_t next = n + 1;
      if (!boot.Put(std::to_string(next), ValueNumber(next), next).ok()) {
        return n;
      }
      n = next;
      if (i != 1) continue;
      boot.Do([](StorageEngine& e) { e.Checkpoint().IgnoreError(); });
    }
  }
  return n;
}

void ExpectNoLossAtAnyCrashPoint(const EngineOptions& options) {
  for (std::uint64_t point = 0;; ++point) {
    fakes::FakeDisk disk;
    disk.set_device(kTearingDevice);
    disk.FreezeAt(point);
    const std::uint64_t acknowledged = WriteAcrossRestart(&disk, options);
    if (!disk.frozen()) return;
    disk.CrashAndTear();
    EngineBoot boot(&disk, options);
    ASSERT_TRUE(boot.opened()) << point << ": " << boot.status();
    for (std::uint64_t n = 1; n <= acknowledged; ++n) {
      ASSERT_EQ(boot.Get(std::to_string(n)), ValueNumber(n)) << point;
    }
  }
}

TEST(TornSectors, NoEngineLosesAnAcknowledgedWrite) {
  for (const auto& engine : StorageEngineNames()) {
    SCOPED_TRACE(engine);
    ExpectNoLossAtAnyCrashPoint(SmallOptions(engine, /*journal=*/true, 2000));
  }
}

TEST(TornSectors, SqliteLosesNoWriteWithAnyJournalMode) {
  using sqlite::JournalMode;
  for (const JournalMode mode :
       {JournalMode::kWal, JournalMode::kDelete, JournalMode::kTruncate,
        JournalMode::kPersist}) {
    SCOPED_TRACE(int(mode));
    EngineOptions options = SmallOptions("sqlite", /*journal=*/true, 1 << 20);
    options.sqlite.journal_mode = mode;
    ExpectNoLossAtAnyCrashPoint(options);
  }
}

// SQLite reads all pages of a sector before it changes one, even free pages
// that have no checksum.
TEST(TornSectors, SqlitePageSizeEqualsThePhysicalSectorSize) {
  fakes::FakeDisk disk;
  disk.set_device(kTearingDevice);
  WriteAcrossRestart(&disk, SmallOptions("sqlite", /*journal=*/true, 2000));
  EXPECT_EQ(sqlite::PageBytesOf(disk.Contents("/n1/data/sqlite.db")),
            kTearingDevice.physical_sector);
}

}  // namespace
}  // namespace wringer::storage

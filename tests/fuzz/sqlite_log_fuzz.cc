// The seal of SQLite's log, and the log that it describes, on hostile bytes:
// the first bytes are the seal, the others the log.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/check.h"
#include "engine/storage/sqlite/log_seal.h"
#include "tests/engine/fake_disk.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data,
                                      std::size_t size) {
  using namespace wringer;  // NOLINT: a fuzz target is one function
  constexpr std::size_t kSealBytes = 20;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  wringer::fakes::FakeDisk disk;
  disk.SetContents("/log-seal", bytes.substr(0, kSealBytes));
  disk.SetContents("/log", bytes.substr(std::min(size, kSealBytes)));
  // Only Sync reads the clock.
  storage::sqlite::LogSeal seal(&disk, /*clock=*/nullptr, "/log");
  const absl::Status checked = seal.Check();
  WR_CHECK(checked.ok() || absl::IsDataLoss(checked));
  if (!checked.ok()) return 0;
  // A log may always be begun again.
  WR_CHECK(seal.BeforeTruncate(0).ok());
  disk.SetContents("/log", "");
  WR_CHECK(storage::sqlite::LogSeal(&disk, nullptr, "/log").Check().ok());
  return 0;
}

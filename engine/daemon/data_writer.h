// Writes the data of a replica as commands that create them, for any other
// cluster or for Redis.
#ifndef WR_ENGINE_DAEMON_DATA_WRITER_H_
#define WR_ENGINE_DAEMON_DATA_WRITER_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/daemon/export_summary.h"
#include "engine/storage/storage_engine.h"
#include "engine/txn/batch.h"

namespace wringer::daemon {

struct WrittenData {
  std::uint64_t keys = 0;  // deleted ones included
  std::uint64_t bytes = 0;
  std::uint32_t crc = 0;  // CRC-32C of these bytes
  // All indexes. They are not among the commands, because Redis has none.
  IndexOrders indexes{};
};

// Writes the state in `view`, while the replica goes on, and adds to
// `*written`. If `after` is not 0, writes only what has changed after this log
// entry, deletions too, for a cluster that has the state as it was then. Gives
// the bytes to `put`, about 1 MiB at a time, and lets other fibers run in
// between. Fails if `put` does, or if a value cannot be read. May yield.
absl::Status WriteData(storage::StorageEngine* engine,
                       const storage::ReadView* view, LogIndex after,
                       absl::FunctionRef<absl::Status(Slice bytes)> put,
                       absl::FunctionRef<void()> pause, WrittenData* written);

// Appends the commands that give the key this version.
void AppendVersion(Slice key, const txn::Version& version, std::string* out);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_DAEMON_DATA_WRITER_H_

// Writes the data of a stopped node as Redis commands:
//
//   wringerd export --data n1 --to saved.resp
//   redis-cli --pipe < saved.resp      loads it into another cluster or Redis
//
// The export needs no other node, so it can also rescue the data of a cluster
// that has lost the majority of its disks. The log does not show which of its
// last entries were committed, so all of them are executed. An acknowledged
// write is lost only if this node did not have it. If the cluster has other
// nodes, this node can never run again (it *retires*), because it may have
// executed entries that they never commit.
#ifndef WR_ENGINE_SERVER_DAEMON_EXPORT_H_
#define WR_ENGINE_SERVER_DAEMON_EXPORT_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "engine/server/daemon/data_dir.h"
#include "engine/server/daemon/export_summary.h"
#include "engine/server/daemon/node_file.h"

namespace wringer::daemon {

struct ExportResult {
  std::uint64_t keys = 0;
  IndexCommands indexes{};  // not in the file, because Redis has none
  ExportedGroups groups{};
};

// Returns kAlreadyExists if the file `to` exists, and kUnimplemented for
// leaderless nodes. Returns kFailedPrecondition if the cluster has further
// nodes, unless `may_retire` is set. Removes the incomplete file if the export
// fails.
absl::StatusOr<ExportResult> Export(std::unique_ptr<DataDir> folder,
                                    const NodeFile& options,
                                    const std::string& to, bool may_retire);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_EXPORT_H_

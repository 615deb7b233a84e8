// A backup of a running node: its data at one point in time.
//
//   backup/data.resp     commands that create the data (data_writer.h)
//   backup/keys          the names of all keys, also in an incremental backup
//   backup/backup.toml   key count, sizes and CRC-32Cs of these files, and the
//                        BackupPosition: the cluster id and the last executed
//                        log entry of each group. Written last, so a directory
//                        without this file is incomplete
//   backup/failed        the error message; written instead of backup.toml
//
// An incremental backup lacks the deletions, because the node may have purged
// their tombstones. It has `format = 2`, so that nobody restores it. `wringer
// deploy` compares its keys with those of the earlier backup, adds the
// deletions, and changes the format to 1.
#ifndef WR_ENGINE_SERVER_DAEMON_BACKUP_H_
#define WR_ENGINE_SERVER_DAEMON_BACKUP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/posix/world.h"
#include "engine/server/daemon/consistent_views.h"

namespace wringer::daemon {

// A point in the logs of a cluster. "5f21c0:2=1700,3=90@1800000000000" means
// cluster 5f21c0, entry 1700 of group 2 and entry 90 of group 3. The number
// after "@" is the Unix time of the read in milliseconds.
struct BackupPosition {
  std::uint64_t cluster = 0;
  std::map<GroupId, LogIndex> index_by_group{};
  std::int64_t unix_ms = 0;  // 0 if written by an older version of Wringer
};
std::string BackupPositionText(const BackupPosition& place);
// Returns nullopt if `text` is not in the format of BackupPositionText.
std::optional<BackupPosition> ParseBackupPosition(Slice text);

// Replaces the contents of `dir` with a backup of the data from `views`. If
// `after` has entries, writes only the changes made after them. `after.cluster`
// must always be set: the backup stores it as its cluster id. May yield.
absl::Status WriteBackup(
    posix::World* world,
    absl::FunctionRef<absl::StatusOr<std::vector<GroupView>>()> views,
    const BackupPosition& after, const std::string& dir);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_BACKUP_H_

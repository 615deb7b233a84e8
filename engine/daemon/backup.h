// A backup of a running node: its data at one point in time.
//
//   backup/data.resp     commands that create the data (data_writer.h)
//   backup/backup.toml   how many keys and bytes data.resp has, its CRC-32C,
//                        and its place: the cluster, and the log entry up to
//                        which each group had been executed. Written last, so a
//                        folder without it is not complete
//   backup/failed        instead of backup.toml: why there is no backup
#ifndef WR_ENGINE_DAEMON_BACKUP_H_
#define WR_ENGINE_DAEMON_BACKUP_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/daemon/moment.h"
#include "engine/posix/world.h"

namespace wringer::daemon {

// A point in the logs of a cluster: "5f21c0:2=1700,3=90@1800000000000" is entry
// 1700 of group 2 and 90 of group 3, read at that time.
struct BackupPlace {
  std::uint64_t cluster = 0;
  absl::btree_map<GroupId, LogIndex> entries{};
  std::int64_t unix_ms = 0;  // 0: an earlier version did not record it
};
std::string PlaceText(const BackupPlace& place);
// Nothing if the text is no place.
std::optional<BackupPlace> ReadPlace(Slice text);

// Writes what `views` returns into `folder`, and removes what was there before.
// Only what has changed after the entries in `after`, if it has any. May yield.
absl::Status WriteBackup(
    posix::World* world,
    absl::FunctionRef<absl::StatusOr<std::vector<GroupView>>()> views,
    const BackupPlace& after, const std::string& folder);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_DAEMON_BACKUP_H_

// Begins a new cluster with data from a file of commands, for `restore` and
// `rescue`.
#ifndef WR_ENGINE_SERVER_DEPLOY_IMPORT_H_
#define WR_ENGINE_SERVER_DEPLOY_IMPORT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/server/daemon/export_summary.h"
#include "engine/server/deploy/request.h"

namespace wringer::deploy {

struct CommandFile {
  std::string file;
  std::uint64_t keys = 0;           // keys that the commands create or change
  daemon::IndexCommands indexes{};  // all indexes that the cluster had
};

// The nodes of the deployment, followed by the new nodes that CreateClusterFrom
// would create.
Deployment OldAndNewNodes(const Request& request);

// Copies the newest list of users that one of `nodes` has into the backup in
// `folder`. Writes nothing if they have none.
absl::Status SaveUsers(const Deployment& deployment,
                       const std::vector<DeployedNode>& nodes,
                       const std::string& folder);

// Makes `folder` a backup by writing the backup.toml for its data.resp.
absl::Status WriteManifest(const std::string& folder,
                           const CommandFile& commands);

// Renames the directory of the deployment to FOLDER.`why`-N on all machines.
// Creates a cluster with the initial number of nodes, and imports `files` in
// order; each is the data of a backup. The cluster gets the indexes and users
// of the last file. Changes nothing if the replication model cannot store the
// data. REQUIRES: no node runs.
Outcome CreateClusterFrom(const Request& request,
                          const std::vector<CommandFile>& files, Slice why);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_IMPORT_H_

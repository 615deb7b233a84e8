// Begins a new cluster with data from a file of commands, for `restore` and
// `rescue`.
#ifndef WR_ENGINE_DEPLOY_IMPORT_H_
#define WR_ENGINE_DEPLOY_IMPORT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/daemon/export_summary.h"
#include "engine/deploy/order.h"

namespace wringer::deploy {

struct Commands {
  std::string file;
  std::uint64_t keys = 0;         // keys that the commands create or change
  daemon::IndexOrders indexes{};  // all indexes that the cluster had
};

// The nodes of the deployment, and those that BeginWith would add to them.
Deployment OldAndNewNodes(const Order& order);

// Creates a cluster with the initial number of nodes, and imports `files` in
// order. The cluster gets the indexes of the last file. REQUIRES: the folders
// of the nodes do not exist.
Outcome BeginWith(const Order& order, const std::vector<Commands>& files);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_DEPLOY_IMPORT_H_

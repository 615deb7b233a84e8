// A consistent view of a node's data, for a backup: one read view for each
// group.
//
// With one group, a strong read shows how far the log is committed. With
// several, a pin (engine/txn/pin.h) stops the writes of all groups for some
// milliseconds. The node waits until its own replicas have executed all earlier
// entries, and then opens a read view on each.
#ifndef WR_ENGINE_SERVER_DAEMON_CONSISTENT_VIEWS_H_
#define WR_ENGINE_SERVER_DAEMON_CONSISTENT_VIEWS_H_

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/types.h"
#include "engine/posix/world.h"
#include "engine/replica/replica.h"
#include "engine/server/gateway/cluster.h"
#include "engine/storage/storage_engine.h"

namespace wringer::daemon {

struct GroupView {
  GroupId group;
  LogPosition applied;  // the log was executed up to here
  storage::StorageEngine* engine = nullptr;
  std::unique_ptr<const storage::ReadView> view{};
};

// `replicas` are the replicas of the data groups. Blocks the calling fiber.
// Returns kUnavailable if transactions, failures or a slow replica prevent a
// consistent view. With several groups it tries 50 times, with one group only
// once.
absl::StatusOr<std::vector<GroupView>> OpenConsistentViews(
    posix::World* world, gateway::Cluster* cluster,
    const std::vector<replica::Replica*>& replicas);

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_CONSISTENT_VIEWS_H_

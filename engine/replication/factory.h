// Creates replication models by the names that scenarios use.
#ifndef WR_ENGINE_REPLICATION_FACTORY_H_
#define WR_ENGINE_REPLICATION_FACTORY_H_

#include <memory>

#include "absl/status/statusor.h"
#include "engine/replication/options.h"
#include "engine/replication/replicator.h"

namespace wringer::replication {

// Returns kInvalidArgument if the model is unknown (the message lists the known
// ones), `self` is not set, or `members` is not ascending.
absl::StatusOr<std::unique_ptr<Replicator>> NewReplicator(
    const ReplicationOptions& options);

// What the model named in `options` can do, without creating an instance.
absl::StatusOr<Capabilities> ModelCapabilities(
    const ReplicationOptions& options);

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_FACTORY_H_

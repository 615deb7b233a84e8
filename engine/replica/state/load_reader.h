// Measures the size and load of key ranges. The balancer uses these numbers to
// decide which shards to split or move.
#ifndef WR_ENGINE_REPLICA_STATE_LOAD_READER_H_
#define WR_ENGINE_REPLICA_STATE_LOAD_READER_H_

#include <vector>

#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/replica/contract/options.h"
#include "engine/shard/load.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

// Reads every record of the ranges. Yields regularly, so that the replica can
// do other work.
absl::StatusOr<std::vector<shard::Load>> MeasureLoads(
    const std::vector<shard::KeyRange>& ranges, const shard::LoadMeter& meter,
    const ReplicaOptions& options, env::Env* env,
    storage::StorageEngine* engine);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_LOAD_READER_H_

// Creates a storage engine by its name.
#ifndef WR_ENGINE_STORAGE_FACTORY_H_
#define WR_ENGINE_STORAGE_FACTORY_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/storage/options.h"
#include "engine/storage/storage_engine.h"

namespace wringer::storage {

// The names of all engines, sorted. An error for an unknown name lists them.
std::vector<std::string> StorageEngineNames();

// `barrier` waits until the replicated log is durable (see LogBarrier); null
// without such a log. Returns kInvalidArgument for an unknown name.
absl::StatusOr<std::unique_ptr<StorageEngine>> NewStorageEngine(
    const EngineOptions& options, env::Env* env, LogBarrier barrier = nullptr);

}  // namespace wringer::storage

#endif  // WR_ENGINE_STORAGE_FACTORY_H_

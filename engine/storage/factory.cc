#include "engine/storage/factory.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/storage/names.h"

namespace wringer::storage {

// Declares the function that each engine's directory defines.
#define WR_STORAGE_ENGINE(name, about)                                         \
  namespace name {                                                             \
  std::unique_ptr<StorageEngine> NewEngine(const EngineOptions& options,       \
                                           env::Env* env, LogBarrier barrier); \
  }
#include "engine/storage/engines.def"
#undef WR_STORAGE_ENGINE

std::vector<std::string> StorageEngineNames() {
  std::vector<std::string> names;
  for (const EngineName& engine : kEngineNames) {
    names.emplace_back(engine.name);
  }
  return names;
}

absl::StatusOr<std::unique_ptr<StorageEngine>> NewStorageEngine(
    const EngineOptions& options, env::Env* env, LogBarrier barrier) {
#define WR_STORAGE_ENGINE(name, about)                        \
  if (options.engine == #name) {                              \
    return name::NewEngine(options, env, std::move(barrier)); \
  }
#include "engine/storage/engines.def"
#undef WR_STORAGE_ENGINE
  return absl::InvalidArgumentError(
      absl::StrCat("unknown storage engine \"", options.engine,
                   "\"; known: ", absl::StrJoin(StorageEngineNames(), ", ")));
}

}  // namespace wringer::storage

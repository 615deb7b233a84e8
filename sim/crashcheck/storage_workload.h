// The workload of a storage crash check: a few operations drawn from a seed,
// and the expected contents after each of them.
#ifndef WR_SIM_CRASHCHECK_STORAGE_WORKLOAD_H_
#define WR_SIM_CRASHCHECK_STORAGE_WORKLOAD_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/storage/options.h"
#include "engine/storage/storage_engine.h"
#include "engine/storage/write_batch.h"

namespace wringer::sim {

struct StorageOperation {
  enum class Kind : std::uint8_t {
    kApply,
    kReplace,     // replaces all contents by the puts of `batch`
    kCheckpoint,  // checkpoints, then runs all background work
  };
  Kind kind = Kind::kApply;
  storage::WriteBatch batch;
  storage::Durability durability = storage::Durability::kDurable;
  std::uint64_t sequence = 0;  // batch number; kCheckpoint: the last batch
};

using StorageContents = StringMap<std::string>;

struct StorageWorkload {
  std::vector<StorageOperation> operations;
  std::vector<StorageContents> contents;  // [n]: after batch n
};

// Equal arguments give equal workloads. A longer workload begins with the
// operations of a shorter one.
StorageWorkload DrawStorageWorkload(std::uint64_t seed,
                                    std::uint32_t operations);

// "batch 3, durable: put k7, delete k2".
std::string ToText(const StorageOperation& operation);

// Returns options with thresholds so small that a dozen operations cause
// flushes, compactions, splits and checkpoints. The engine's files are in
// /data.
storage::EngineOptions TinyEngineOptions(const std::string& engine,
                                         bool journal);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_STORAGE_WORKLOAD_H_

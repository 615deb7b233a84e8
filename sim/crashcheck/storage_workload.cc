#include "sim/crashcheck/storage_workload.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"

namespace wringer::sim {
namespace {

using storage::Write;
using Kind = StorageOperation::Kind;

constexpr std::uint64_t kKeys = 12;

std::string DrawKey(RandomDraw* draw) {
  return absl::StrCat("k", draw->Below(kKeys));
}

std::string DrawValue(RandomDraw* draw, std::uint64_t sequence) {
  return absl::StrCat("v", sequence, ".", std::string(draw->Below(60), 'x'));
}

void DrawBatch(RandomDraw* draw, StorageOperation* operation) {
  const std::uint64_t writes = 1 + draw->Below(4);
  for (std::uint64_t i = 0; i < writes; ++i) {
    const std::string key = DrawKey(draw);
    const std::uint64_t kind = draw->Below(10);
    if (kind == 0) {
      operation->batch.DeleteRange(key, DrawKey(draw));
    } else if (kind < 3) {
      operation->batch.Delete(key);
    } else {
      operation->batch.Put(key, DrawValue(draw, operation->sequence));
    }
  }
  constexpr storage::Durability kDrawn[] = {
      storage::Durability::kDurable, storage::Durability::kDurable,
      storage::Durability::kBuffered, storage::Durability::kMemory};
  operation->durability = kDrawn[draw->Below(4)];
}

void ApplyTo(const storage::WriteBatch& batch, StorageContents* contents) {
  for (const Write& write : batch.writes()) {
    switch (write.kind) {
      case Write::Kind::kPut:
        (*contents)[write.key] = write.value;
        break;
      case Write::Kind::kDelete:
        contents->erase(write.key);
        break;
      case Write::Kind::kDeleteRange:
        if (write.key < write.value) {
          contents->erase(contents->lower_bound(write.key),
                          contents->lower_bound(write.value));
        }
        break;
    }
  }
}

}  // namespace

StorageWorkload DrawStorageWorkload(std::uint64_t seed,
                                    std::uint32_t operations) {
  const Random random(seed, PurposeId("crashcheck.workload"));
  StorageWorkload workload;
  workload.contents.emplace_back();
  for (std::uint32_t i = 0; i < operations; ++i) {
    RandomDraw draw = random.At(i);
    const std::uint64_t kind = draw.Below(16);
    StorageOperation operation;
    // The first operations write, so that there is something to lose.
    if (i >= 2 && kind < 5) {
      operation.kind = Kind::kCheckpoint;
      operation.sequence = workload.contents.size() - 1;
      workload.operations.push_back(std::move(operation));
      continue;
    }
    operation.sequence = workload.contents.size();
    StorageContents next = workload.contents.back();
    if (i >= 2 && kind == 5) {
      operation.kind = Kind::kReplace;
      operation.batch.Put("k1", DrawValue(&draw, operation.sequence));
      operation.batch.Put("k2", DrawValue(&draw, operation.sequence));
      next.clear();
    } else {
      DrawBatch(&draw, &operation);
    }
    ApplyTo(operation.batch, &next);
    workload.operations.push_back(std::move(operation));
    workload.contents.push_back(std::move(next));
  }
  return workload;
}

std::string ToText(const StorageOperation& operation) {
  if (operation.kind == Kind::kCheckpoint) {
    return "checkpoint, and background work";
  }
  std::string text = absl::StrCat("batch ", operation.sequence);
  if (operation.kind == Kind::kReplace) {
    absl::StrAppend(&text, ", replaces everything:");
  } else {
    constexpr const char* kNames[] = {"in memory", "buffered", "durable"};
    absl::StrAppend(&text, ", ", kNames[std::size_t(operation.durability)],
                    ":");
  }
  const char* comma = " ";
  for (const Write& write : operation.batch.writes()) {
    absl::StrAppend(&text, comma);
    comma = ", ";
    switch (write.kind) {
      case Write::Kind::kPut:
        absl::StrAppend(&text, "put ", write.key);
        break;
      case Write::Kind::kDelete:
        absl::StrAppend(&text, "delete ", write.key);
        break;
      case Write::Kind::kDeleteRange:
        absl::StrAppend(&text, "delete ", write.key, " to ", write.value);
        break;
    }
  }
  return text;
}

storage::EngineOptions TinyEngineOptions(const std::string& engine,
                                         bool journal) {
  storage::EngineOptions options;
  options.engine = engine;
  options.directory = "/data";
  options.journal = journal;
  // A segment has three sectors for records after its header, so that a power
  // loss can leave only a part of a record.
  options.wal.segment = 8192 + 3 * 512;
  options.checkpoint_bytes = 400;
  options.lsm.memtable_bytes = 400;
  options.lsm.block_bytes = 256;
  options.lsm.table_bytes = 1 << 10;
  options.lsm.cache_bytes = 2 << 10;
  options.lsm.open_tables = 2;
  options.lsm.level_bytes = 2 << 10;
  options.lsm.level_ratio = 2;
  options.lsm.level0_compact = 2;
  options.btree.page_bytes = 1 << 10;
  options.btree.cache_bytes = 8 << 10;
  options.sqlite.page_bytes = 1 << 10;
  options.sqlite.cache_bytes = 20 << 10;
  return options;
}

}  // namespace wringer::sim

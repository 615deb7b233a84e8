// The options of the storage engines: plain data.
//
// Scenarios and node files select one engine but keep the options of all, so
// that a comparison changes only the name of the engine.
#ifndef WR_ENGINE_STORAGE_OPTIONS_H_
#define WR_ENGINE_STORAGE_OPTIONS_H_

#include <cstdint>
#include <string>

#include "engine/storage/btree/options.h"
#include "engine/storage/lsm/options.h"
#include "engine/storage/sqlite/options.h"
#include "engine/wal/options.h"

namespace wringer::storage {

struct EngineOptions {
  std::string engine = "memory";  // a name of StorageEngineNames()
  std::string directory;          // absolute; created if absent
  // Whether the engine keeps its own journal. False if it gets its batches from
  // a replicated log, which can replay them.
  bool journal = true;
  wal::WalOptions wal;  // options of the journal
  // HasWork() asks for a checkpoint after this many applied bytes. The LSM
  // engine uses lsm.memtable_bytes instead.
  std::uint64_t checkpoint_bytes = 1 << 20;
  lsm::Options lsm;
  btree::Options btree;
  sqlite::Options sqlite;
};

}  // namespace wringer::storage

#endif  // WR_ENGINE_STORAGE_OPTIONS_H_

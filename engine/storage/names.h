// The names of the storage engines, for code that does not link the engines.
#ifndef WR_ENGINE_STORAGE_NAMES_H_
#define WR_ENGINE_STORAGE_NAMES_H_

#include "engine/base/slice.h"
#include "engine/storage/sqlite/options.h"

namespace wringer::storage {

struct EngineName {
  Slice name;
  Slice description;
};

// Sorted by name.
inline constexpr EngineName kEngineNames[] = {
#define WR_STORAGE_ENGINE(name, about) {#name, about},
#include "engine/storage/engines.def"
#undef WR_STORAGE_ENGINE
};

// False only for SQLite with synchronous = "off". It never syncs, so a power
// loss may corrupt its files.
inline bool SyncsFiles(Slice engine, const sqlite::Options& sqlite) {
  return engine != "sqlite" || sqlite.synchronous != sqlite::Synchronous::kOff;
}

// False if SQLite's options let a power loss undo writes that the engine has
// reported as durable; WalOptions::sync is not considered. With synchronous =
// "normal", only the checkpoints of SQLite's write-ahead log are durable. That
// is enough if a replicated log (`beside_log`) has the later writes.
inline bool KeepsDurableWrites(Slice engine, const sqlite::Options& sqlite,
                               bool beside_log) {
  if (engine != "sqlite") return true;
  return sqlite.synchronous == sqlite::Synchronous::kNormal
             ? beside_log && sqlite.journal_mode == sqlite::JournalMode::kWal
             : sqlite.synchronous != sqlite::Synchronous::kOff;
}

// False if the engine may serve a page with old bytes after the disk has lost
// the newer ones. SQLite finds a page by its number, and nothing else says
// which version of the page is the newest.
inline bool DetectsLostWrites(Slice engine) { return engine != "sqlite"; }

// False if the engine's journal has no timer for SyncPolicy::kInterval.
inline bool SyncsAtIntervals(Slice engine) { return engine != "sqlite"; }

}  // namespace wringer::storage

#endif  // WR_ENGINE_STORAGE_NAMES_H_

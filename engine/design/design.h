// The settings of a database: storage engine, WAL and replication model, and
// their tables in the files of scenarios and of real nodes.
//
// The options are the engine's own structs. The options of engines and models
// that are not chosen are kept too, so that one file works with each of them.
#ifndef WR_ENGINE_DESIGN_DESIGN_H_
#define WR_ENGINE_DESIGN_DESIGN_H_

#include <cstdint>
#include <string>

#include "engine/base/quantities.h"
#include "engine/failure_detector/options.h"
#include "engine/replication/options.h"
#include "engine/settings/names.h"
#include "engine/storage/options.h"
#include "engine/wal/options.h"

namespace wringer::settings {

// Options of the memory engine: an ordered map with a journal and checkpoints.
struct MemoryStorageSpec {
  // A checkpoint starts when this many bytes were applied since the last one.
  // The B-tree and SQLite engines use this value too.
  std::uint64_t checkpoint_every = 1 * kMiB;
  bool operator==(const MemoryStorageSpec&) const = default;
};

struct StorageSpec {
  std::string engine = "memory";  // a name that the engine's factory knows
  MemoryStorageSpec memory;
  storage::lsm::Options lsm;
  storage::btree::Options btree;
  storage::sqlite::Options sqlite;
  std::uint64_t scrub = 0;  // bytes per second
  bool operator==(const StorageSpec&) const = default;
};

// By default, WAL records wait a little so that they can share a sync.
inline wal::WalOptions DefaultWal() {
  wal::WalOptions wal;
  wal.delay = 2 * kMillisecond;
  return wal;
}

// Real nodes support only kRaft and kQuorum.
enum class ReplicationModel : std::uint8_t {
  kSingle,
  kPrimaryBackup,
  kRaft,
  kQuorum,
};

struct ReplicationSpec {
  ReplicationModel model = ReplicationModel::kPrimaryBackup;
  std::uint64_t keep_log = 0;  // bytes; see ReplicaOptions
  replication::PrimaryBackupOptions primary_backup;
  replication::RaftOptions raft;
  replication::QuorumOptions quorum;
  failure_detector::DetectorOptions detector;
  bool operator==(const ReplicationSpec&) const = default;
};

struct OverloadSpec {
  // See engine/replica/admission.h and engine/client/retry_budget.h.
  bool protection = true;
  bool operator==(const OverloadSpec&) const = default;
};

// Builds all options of the engine except its directory and `journal`.
storage::EngineOptions EngineOptionsOf(const StorageSpec& storage,
                                       const wal::WalOptions& wal);

// The storage engines that the factory knows.
const EnumNames& StorageEngineChoices();

struct Table;
const Table& StorageOptionTable();
const Table& WalOptionTable();
const Table& ReplicationOptionTable();
const Table& OverloadOptionTable();

}  // namespace wringer::settings

#endif  // WR_ENGINE_DESIGN_DESIGN_H_

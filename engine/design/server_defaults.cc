#include "engine/design/server_defaults.h"

namespace wringer::settings {

ServerDefaults::ServerDefaults() {
  constexpr std::uint64_t kCache = 64 * kMiB;
  storage.engine = "lsm";
  storage.scrub = 2 * kMiB;
  storage.memory.checkpoint_every = 64 * kMiB;
  storage.lsm.cache_bytes = kCache;
  storage.lsm.memtable_bytes = 16 * kMiB;
  storage.btree.cache_bytes = kCache;
  storage.sqlite.cache_bytes = kCache;
  wal.segment = 16 * kMiB;
  wal.gather = true;
  wal.prefill = 256 * kKiB;
  replication.model = ReplicationModel::kRaft;
  // A follower needs the entries that were written while it got a snapshot.
  // Without them, it needs the next snapshot, and never catches up.
  replication.keep_log = 128 * kMiB;
  replication.raft.thrifty = 2 * kMillisecond;
  replication.quorum.versions = replication::VersionScheme::kAbd;
  // Never remove tombstones, because real nodes may be down for days.
  replication.quorum.gc_grace = 0;
  replication.detector.kind = failure_detector::DetectorKind::kSwim;
  replication.detector.interval = 100 * kMillisecond;
  replication.detector.timeout = 1 * kSecond;
}

}  // namespace wringer::settings

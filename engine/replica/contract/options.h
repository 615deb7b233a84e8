// The options of a replica, and the limits that can be configured.
#ifndef WR_ENGINE_REPLICA_CONTRACT_OPTIONS_H_
#define WR_ENGINE_REPLICA_CONTRACT_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/format.h"
#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/config_service/failover_controller.h"
#include "engine/failure_detector/detector.h"
#include "engine/log_store/log_store.h"
#include "engine/replication/options.h"
#include "engine/session/session_table.h"
#include "engine/shard/table.h"
#include "engine/storage/options.h"

namespace wringer::replica {

// CPU time that simulated work takes, so that a node can be saturated. The
// scenario sets it. It is never measured, so it is the same on every machine.
struct CpuCosts {
  Nanos per_message = 2 * kMicrosecond;  // received or sent
  Nanos per_kib = 500;                   // of a message, or of an entry applied
  Nanos per_apply = 2 * kMicrosecond;    // an entry, or a leaderless write
  Nanos per_read = 1 * kMicrosecond;
  Nanos per_scanned = 100;  // per key that a query examines
};

struct ReplicaLimits {
  std::size_t key_bytes = 4 << 10;
  std::size_t value_bytes = 1 << 20;
  std::size_t open_requests = 10'000;  // more are refused
  // How many log entries may wait to be executed. Above this, writes are
  // refused. Without a limit, the queue could grow until no
  // client gets a response in time (etcd: "too many requests").
  std::size_t backlog_entries = 512;
  std::size_t apply_page_bytes = 256 << 10;
  // The applier yields after this many executed entries.
  std::size_t apply_slice_entries = 64;
  std::size_t read_fibers = 2;
  std::size_t query_fibers = 4;  // query pages read concurrently
  // A query yields after reading this many keys.
  std::size_t query_slice_keys = 256;
  std::size_t query_views = 64;  // read views kept for later pages
  // Maximum size of one record in a replica snapshot; a longer one is treated
  // as corruption.
  std::size_t snapshot_record_bytes = std::size_t{1} << 30;
};

struct ReplicaOptions {
  // Frames of another cluster are dropped.
  std::uint64_t cluster = 0;
  GroupId group = kFirstDataGroup;
  // How many replicas of the group this node had before, and deleted.
  std::uint32_t deleted_replicas = 0;
  // In a cluster with shards: the key ranges that the group owns initially.
  // They are equal on all replicas of the group. Unset if there are no shards;
  // the group then always owns all keys.
  std::optional<std::vector<shard::KeyRange>> initial_ranges;
  // A log position known to be committed, if the creator of the replica has
  // one. The replica can then execute the log up to it without asking a leader.
  LogPosition known_committed;
  // The log was once committed and durable up to this index. A shorter log has
  // lost entries, even if its files look intact. Only Raft uses this.
  LogIndex known_durable;
  // Executes the whole log, even entries that may never have been committed.
  // Used to rescue the data of a node that will never join its group again.
  bool executes_whole_log = false;
  // The format with which the group was created (equal on all its replicas),
  // and the newest format that this program supports (engine/base/format.h).
  Format initial_format = kNewestFormat;
  Format newest_format = kNewestFormat;
  replication::ReplicationOptions replication;
  log_store::LogStoreOptions log;
  storage::EngineOptions engine;
  session::SessionOptions sessions;
  // The members of the config service; empty: there is none.
  std::vector<NodeId> config_nodes;
  Nanos config_heartbeat = 50 * kMillisecond;
  // Set if this replica is a member of the config group. Such a replica
  // executes config commands, serves other replicas and refuses clients.
  std::optional<config_service::ConfigServiceOptions> config_group;
  failure_detector::DetectorOptions detector;
  // Keeps a hash of the user data, to compare replicas and to verify snapshots
  // and stored data. Each write must then read the version that it replaces.
  // Data that was once written with this option off never gets a digest.
  bool keeps_digest = true;
  // A checkpoint is made after this many applied bytes, or earlier if the
  // engine asks for one or the log has grown by twice as much.
  std::uint64_t checkpoint_bytes = 4 << 20;
  // With less free space than this, the disk counts as nearly full.
  std::uint64_t reserve_bytes() const { return 4 * checkpoint_bytes; }
  // Like checkpoint_bytes, but counts entries. 0: no limit.
  std::uint64_t checkpoint_entries = 0;
  // When a checkpoint truncates the log, this many bytes of log are kept. A
  // replica that was down can then catch up from the log instead of a snapshot.
  // All replicas keep these bytes, because each may become leader. The bytes
  // are freed if less than 2 * reserve_bytes() of the disk is free.
  std::uint64_t keep_log = 0;
  // Pause after a checkpoint or replica snapshot that failed because the disk
  // was full.
  Nanos checkpoint_retry = 1 * kSecond;
  // Bytes per second that the scrub reads to find corruption in rarely read
  // parts of the storage engine's files. 0: no scrub.
  std::uint64_t scrub_bytes_per_second = 0;
  // If false, the deadlines of requests are ignored (../admission.h), and only
  // `limits` bounds the queues.
  bool overload_protection = true;
  // With a log: how long a tombstone stays at least, before the leader purges
  // it (engine/replica/purger.h). 0: for ever.
  Nanos keep_tombstones = 0;
  CpuCosts cpu;
  ReplicaLimits limits;
};

// How long wringerd keeps a tombstone.
inline constexpr Nanos kServerTombstoneRetention = 10 * kSecond;
// Sets the options of wringerd that trade self-checks for speed. No setting of
// the server changes them.
void TuneForServer(ReplicaOptions* options);

// Returns kInvalidArgument with the name of the first invalid field.
absl::Status Validate(const ReplicaOptions& options);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_CONTRACT_OPTIONS_H_

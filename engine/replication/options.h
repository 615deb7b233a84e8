// The options of the replication models: plain data, one struct per model.
//
// Scenario files can set most of them, under the same names.
#ifndef WR_ENGINE_REPLICATION_OPTIONS_H_
#define WR_ENGINE_REPLICATION_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/quantities.h"
#include "engine/base/types.h"
#include "engine/wire/levels.h"

namespace wringer::replication {

// The backups that the primary waits for before it answers.
enum class AckRule : std::uint8_t {
  kAsync,     // none
  kSemiSync,  // `k` backups
  // All that are in sync. If none is in sync, the primary still waits for one
  // backup, except with DegradeRule::kShrink.
  kSync,
};
// What a backup must have done before its acknowledgement counts: written the
// entry to the operating system's cache, made it durable, or also executed it.
enum class AckedBy : std::uint8_t { kRemoteWrite, kRemoteSync, kRemoteApply };
// When other clients may read a write at the primary: before or after the
// backups have acknowledged it (MySQL: AFTER_COMMIT, AFTER_SYNC).
enum class Visibility : std::uint8_t { kBeforeAck, kAfterAck };
// What the primary does if the backups that it waits for do not respond.
enum class DegradeRule : std::uint8_t {
  kBlock,   // wait without a limit
  kAsync,   // after `degrade_after`, answer at the level that was reached
  kShrink,  // after `degrade_after`, ask to remove them from the view
};
// How log entries reach the backups that are in sync, and which replica answers
// lease reads.
enum class ShipTopology : std::uint8_t {
  kStar,   // the primary sends them to each backup
  kRelay,  // each backup forwards them to the next one at once
  // Chain replication: each backup forwards the entries once they are durable.
  // The last backup acknowledges them for all, and answers the reads.
  kChain,
  kCraq,  // like kChain, but every replica in sync answers reads
};
inline constexpr bool IsChain(ShipTopology ship) {
  return ship == ShipTopology::kChain || ship == ShipTopology::kCraq;
}
enum class FailoverRule : std::uint8_t {
  kNone,
  kScripted,  // the config service appoints only when the scenario says so
  // After a timeout, a backup promotes itself. The old primary is not stopped.
  kUnfenced,
  kFenced,  // the config service grants epochs, only to nodes in sync
};

struct PrimaryBackupOptions {
  AckRule ack = AckRule::kSync;
  std::uint32_t k = 1;  // semi-sync: backups to wait for
  AckedBy acked_by = AckedBy::kRemoteSync;
  Visibility visible = Visibility::kAfterAck;
  DegradeRule degrade = DegradeRule::kBlock;
  Nanos degrade_after = 1 * kSecond;
  FailoverRule failover = FailoverRule::kFenced;
  Nanos heartbeat = 50 * kMillisecond;
  // Time without messages before a failover.
  Nanos failover_timeout = 500 * kMillisecond;
  Nanos lease = 300 * kMillisecond;  // granted by the config service
  bool lease_reads = false;          // the primary uses leases for reads
  Ppm drift_bound = 200;             // clock rate error that leases allow for
  NodeId primary{1};                 // the primary of the first epoch
  std::uint64_t max_batch = 64 * kKiB;  // bytes of entries in one message
  std::uint32_t max_inflight = 16;      // unacknowledged messages per backup
  ShipTopology ship = ShipTopology::kStar;
  // Use a failure detector: a backup does not promote itself while the detector
  // says that the primary is alive, unless the primary stays silent for too
  // long.
  bool uses_detector = false;
  bool operator==(const PrimaryBackupOptions&) const = default;
};

// Whether the config service decides which replica is primary and which are in
// sync.
inline bool UsesConfigService(const PrimaryBackupOptions& pb) {
  return pb.failover == FailoverRule::kFenced ||
         pb.failover == FailoverRule::kScripted;
}

// What a Raft node does with log entries that it finds corrupt.
enum class CorruptEntryRule : std::uint8_t {
  kHalt,
  kRepair,    // ask the other nodes for them; vote only after that
  kTruncate,  // drop them silently; wrong on purpose, for tests
};

struct RaftOptions {
  NanosRange election{150 * kMillisecond, 300 * kMillisecond};
  Nanos heartbeat = 50 * kMillisecond;
  bool pre_vote = true;
  bool check_quorum = true;
  std::uint64_t max_batch = 64 * kKiB;  // bytes of entries in one message
  std::uint32_t max_batch_entries = 256;
  std::uint32_t max_inflight = 16;  // unacknowledged messages per follower
  // Followers that the quorum does not need get new entries in batches, once
  // per this interval. 0: all followers get each entry at once.
  Nanos thrifty = 0;
  // A checkpoint is made after this many applied entries at the latest. 0: no
  // such limit.
  std::uint64_t snapshot_every = 0;
  std::uint64_t snapshot_chunk = 64 * kKiB;
  // How many of the entries that a checkpoint covers stay in the log, for slow
  // followers.
  std::uint64_t keep_entries = 1'000;
  Nanos lease = 100 * kMillisecond;  // before the drift bound is subtracted
  bool lease_reads = false;          // the leader answers reads by its lease
  Ppm drift_bound = 200;             // clock rate error that leases allow for
  CorruptEntryRule on_corrupt_entry = CorruptEntryRule::kRepair;
  bool joint_membership = true;  // false: change one node at a time
  // The last of at least three members is a witness: it votes but stores no
  // data.
  bool witness = false;
  bool operator==(const RaftOptions&) const = default;
};

enum class VersionScheme : std::uint8_t {
  kLastWriterWins,  // hybrid logical clock of the coordinator, last writer wins
  kAbd,  // read a quorum's greatest version, then write a greater one
  // The next two detect concurrent writes (dotted.h).
  kKeepSiblings,  // concurrent values are kept for the client
  kMergeCrdts,    // concurrent changes of counters and sets are merged
};
// The owners that `w` and `r` count.
enum class QuorumScope : std::uint8_t {
  kAll,
  // Only the owners in the coordinator's region. The other regions get writes
  // afterwards, so each region acts as a leader (multi-leader replication).
  kRegion,
};
enum class RepairRule : std::uint8_t {
  kNone,
  kAsync,     // answer first, repair stale replicas afterwards
  kBlocking,  // answer only after a quorum holds the value
};

struct QuorumOptions {
  std::uint32_t n = 3;  // owners of a key
  std::uint32_t w = 2;
  std::uint32_t r = 2;
  QuorumScope scope = QuorumScope::kAll;
  VersionScheme versions = VersionScheme::kLastWriterWins;
  RepairRule repair = RepairRule::kAsync;
  bool hints = true;    // keep writes for owners that do not respond
  bool sloppy = false;  // hints count toward w
  Nanos request_timeout = 300 * kMillisecond;
  Nanos hint_ttl = 30 * kSecond;      // older hints are dropped
  Nanos hint_replay = 1 * kSecond;    // pause between attempts
  Nanos anti_entropy = 10 * kSecond;  // pause between comparisons; 0: never
  // Age at which tombstones are dropped; 0: never.
  Nanos gc_grace = 60 * kSecond;
  bool operator==(const QuorumOptions&) const = default;
};

struct ReplicationOptions {
  std::string model = "single";  // single | primary_backup | raft | quorum
  NodeId self;
  // Ascending; members of the first configuration.
  std::vector<NodeId> members;
  // True if `members` also lists the nodes that joined later. In a deployment,
  // the operator updates the list.
  bool members_are_current = false;
  std::uint64_t random_key = 0;  // key of this replica's random streams
  // True if the cluster starts for the first time, so an empty disk is
  // expected. At any later boot an empty disk means that earlier promises are
  // lost.
  bool bootstrap = false;
  // What "durable" means under the sync policy of the WAL: kLocal (synced) or
  // kOs (in the page cache). A reply may not claim a higher write level.
  wire::WriteLevelKind durable_level = wire::WriteLevelKind::kLocal;
  // The members in the region of `self`, ascending. Empty: only `self`.
  std::vector<NodeId> region_members{};
  PrimaryBackupOptions primary_backup;
  RaftOptions raft;
  QuorumOptions quorum;
};

// Entries kept in the log after a checkpoint, for slow backups.
inline constexpr std::uint64_t kPrimaryBackupKeptEntries = 1000;

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_OPTIONS_H_

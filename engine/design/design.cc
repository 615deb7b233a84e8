// The schema of [storage], [wal], [replication] and [overload].
#include "engine/design/design.h"

#include "engine/settings/codecs.h"
#include "engine/settings/schema.h"

namespace wringer::settings {
namespace {

// The name of a storage engine. The engine factory has the list of names.
struct StorageEngineCodec {
  using Type = std::string;
  static constexpr Slice kType = "choice";
  static constexpr bool kTextual = true;
  static void Read(const DocValue& value, const Field& field, std::string* out,
                   DiagnosticLog* log) {
    const EnumNames& names = StorageEngineChoices();
    if (auto i = ReadChoice(value, field, names, log)) {
      *out = std::string(names.at(*i).name);
    }
  }
  static std::optional<std::string> Write(const std::string& value) {
    return Quoted(value);
  }
  static std::string Json(const Field&) {
    return ChoiceSchema(StorageEngineChoices().ImplementedNames());
  }
};

using failure_detector::DetectorKind;
using failure_detector::DetectorOptions;
using replication::AckedBy;
using replication::AckRule;
using replication::CorruptEntryRule;
using replication::DegradeRule;
using replication::FailoverRule;
using replication::PrimaryBackupOptions;
using replication::QuorumOptions;
using replication::QuorumScope;
using replication::RaftOptions;
using replication::RepairRule;
using replication::ShipTopology;
using replication::VersionScheme;
using replication::Visibility;
using storage::lsm::Compaction;
using storage::lsm::Compression;
using storage::sqlite::JournalMode;
using storage::sqlite::Synchronous;
using wal::SyncPolicy;
using wal::WalOptions;

const Table& MemoryOptionTable() {
  using S = MemoryStorageSpec;
  static const Table kTable = InlineTable<S>(
      "Checkpoint settings of the memory, B-tree and SQLite engines. With any "
      "engine, a replica with a log also starts a checkpoint after "
      "`checkpoint_every`, and reserves four times as much disk space; for "
      "these two purposes, the simulator uses at least 4MiB.",
      {Value<SizeCodec, &S::checkpoint_every>(
           "checkpoint_every", "amount of WAL written between checkpoints")
           .AtLeast(4 * 1024)});
  return kTable;
}

const Table& LsmOptionTable() {
  using S = storage::lsm::Options;
  static const Table kTable = InlineTable<S>(
      "LSM engine settings.",
      {Value<SizeCodec, &S::memtable_bytes>(
           "memtable", "size at which the memtable is flushed to a table file")
           .Between(1 << 10, 1 << 30),
       Value<SizeCodec, &S::block_bytes>("block",
                                         "uncompressed size of a table block")
           .Between(128, 1 << 20),
       Value<SizeCodec, &S::table_bytes>(
           "table", "target size of the files that compaction writes")
           .Between(1 << 10, 1 << 30),
       Value<SizeCodec, &S::cache_bytes>("cache", "size of the block cache"),
       Value<Count32, &S::open_tables>(
           "open_tables",
           "max number of tables whose file, filter and index are kept open")
           .AtLeast(1),
       Value<Count32, &S::bloom_bits>(
           "bloom_bits", "Bloom filter bits per key; 0 disables the filter")
           .Between(0, 32),
       Value<ChoiceCodec<Compression>, &S::compression>("compression",
                                                        "block compression"),
       Value<ChoiceCodec<Compaction>, &S::compaction>("compaction",
                                                      "compaction strategy"),
       Value<SizeCodec, &S::level_bytes>("level", "size of level 1")
           .AtLeast(1 << 10),
       Value<Count32, &S::level_ratio>("level_ratio",
                                       "size ratio between adjacent levels")
           .Between(2, 100),
       Value<Count32, &S::level0_compact>(
           "level0_compact",
           "number of level 0 tables that triggers a compaction")
           .Between(1, 1000),
       Value<Count32, &S::level0_slow>(
           "level0_slow",
           "number of level 0 tables at which writes are throttled")
           .Between(2, 1000),
       Value<Count32, &S::level0_stop>(
           "level0_stop",
           "number of level 0 tables at which writes are blocked")
           .Between(3, 1000),
       Value<FlagCodec, &S::direct_io>(
           "direct_io", "bypass the OS page cache for table files"),
       Value<SizeCodec, &S::read_ahead_bytes>(
           "read_ahead",
           "read-ahead size for compactions, and for scans with direct_io; 0B "
           "reads one block at a time")});
  return kTable;
}

const Table& BtreeOptionTable() {
  using S = storage::btree::Options;
  static const Table kTable = InlineTable<S>(
      "B-tree engine settings.",
      {Value<SizeCodec, &S::page_bytes>("page", "page size, a power of two")
           .Between(1 << 10, 64 << 10)
           .PowerOfTwo(),
       Value<SizeCodec, &S::cache_bytes>("cache",
                                         "size of the engine's page cache"),
       Value<Count32, &S::vacuum_pages>("vacuum_pages",
                                        "number of pages moved per vacuum "
                                        "step; with 0, the file never shrinks"),
       Value<FlagCodec, &S::direct_io>("direct_io",
                                       "bypass the OS page cache")});
  return kTable;
}

const Table& SqliteOptionTable() {
  using S = storage::sqlite::Options;
  static const Table kTable = InlineTable<S>(
      "SQLite settings, using SQLite's own names.",
      {Value<SizeCodec, &S::page_bytes>("page", "page size, a power of two")
           .Between(512, 64 << 10)
           .PowerOfTwo(),
       Value<SizeCodec, &S::cache_bytes>("cache",
                                         "size of SQLite's page cache"),
       Value<ChoiceCodec<JournalMode>, &S::journal_mode>(
           "journal_mode", "value of PRAGMA journal_mode"),
       Value<ChoiceCodec<Synchronous>, &S::synchronous>(
           "synchronous", "value of PRAGMA synchronous")});
  return kTable;
}

const Table& PrimaryBackupOptionTable() {
  using S = PrimaryBackupOptions;
  static const Table kTable = Section<S>(
      "Primary-backup replication settings.",
      {Value<ChoiceCodec<AckRule>, &S::ack>(
           "ack",
           "which backups the primary waits for before it acknowledges a "
           "write"),
       Value<Count32, &S::k>("k",
                             "number of backups to wait for with semi-sync")
           .Between(1, 998),
       Value<ChoiceCodec<AckedBy>, &S::acked_by>(
           "acked_by", "point at which a backup acknowledges an entry"),
       Value<ChoiceCodec<Visibility>, &S::visible>(
           "visible", "when a write becomes visible on the primary"),
       Value<ChoiceCodec<DegradeRule>, &S::degrade>(
           "degrade", "behavior when backups do not respond"),
       Value<DurationCodec, &S::degrade_after>(
           "degrade_after", "time without a response before `degrade` applies")
           .AtLeast(1),
       Value<ChoiceCodec<FailoverRule>, &S::failover>(
           "failover", "how an unresponsive primary is replaced"),
       Value<DurationCodec, &S::heartbeat>("heartbeat",
                                           "heartbeat interval of the primary")
           .AtLeast(1),
       Value<DurationCodec, &S::failover_timeout>(
           "failover_timeout",
           "time without a heartbeat before a failover starts")
           .AtLeast(1),
       Value<DurationCodec, &S::lease>(
           "lease",
           "duration of the lease that the config "
           "service grants for lease reads; an isolated asynchronous primary "
           "with fenced failover accepts writes for this long")
           .AtLeast(1),
       Value<ShareCodec, &S::drift_bound>(
           "drift_bound",
           "max clock drift between two nodes that leases tolerate")
           .Between(0, 400'000),
       Value<NodeCodec, &S::primary>("primary", "initial primary"),
       Value<SizeCodec, &S::max_batch>("max_batch",
                                       "max size of the entries in one message")
           .AtLeast(1024),
       Value<Count32, &S::max_inflight>(
           "max_inflight", "max unacknowledged messages per backup")
           .Between(1, 100'000),
       Value<ChoiceCodec<ShipTopology>, &S::ship>(
           "topology", "replication topology for in-sync backups")});
  return kTable;
}

const Table& RaftOptionTable() {
  using S = RaftOptions;
  static const Table kTable = Section<S>(
      "Raft settings.",
      {Value<DurationRangeCodec, &S::election>(
           "election", "election timeout, chosen at random each time")
           .AtLeast(1),
       Value<DurationCodec, &S::heartbeat>("heartbeat",
                                           "heartbeat interval of the leader")
           .AtLeast(1),
       Value<FlagCodec, &S::pre_vote>(
           "pre_vote", "run a pre-vote before incrementing the term"),
       Value<FlagCodec, &S::check_quorum>(
           "check_quorum",
           "make the leader step down if a majority does not respond"),
       Value<SizeCodec, &S::max_batch>("max_batch",
                                       "max size of the entries in one message")
           .AtLeast(1024),
       Value<Count32, &S::max_inflight>(
           "max_inflight", "max unacknowledged messages per follower")
           .Between(1, 100'000),
       Value<DurationCodec, &S::thrifty>(
           "thrifty",
           "batching interval for followers that are not needed for the "
           "quorum; saves messages and syncs, but a follower failure delays "
           "writes by up to twice this time; 0 disables it"),
       Value<Count64, &S::snapshot_every>(
           "snapshot_every",
           "number of applied entries that triggers a checkpoint and log "
           "truncation; with 0, only the storage engine triggers them"),
       Value<SizeCodec, &S::snapshot_chunk>(
           "snapshot_chunk", "max size of the snapshot data in one message")
           .AtLeast(256),
       Value<Count64, &S::keep_entries>(
           "keep_entries",
           "number of entries to retain before a snapshot, for slow followers"),
       Value<DurationCodec, &S::lease>(
           "lease",
           "duration of the leader lease, before the drift bound is subtracted")
           .AtLeast(1),
       Value<ShareCodec, &S::drift_bound>(
           "drift_bound",
           "max clock drift between two nodes that leases tolerate")
           .Between(0, 500'000),
       Value<ChoiceCodec<CorruptEntryRule>, &S::on_corrupt_entry>(
           "on_corrupt_entry",
           "action on corrupt log entries that the node may have acknowledged "
           "and that are not yet in its state"),
       Value<FlagCodec, &S::joint_membership>(
           "joint_membership",
           "use joint consensus for membership changes; if false, change one "
           "node at a time"),
       Value<FlagCodec, &S::witness>(
           "witness",
           "make the last node a witness, which votes but stores no data, so "
           "that three nodes tolerate one failure with two copies")});
  return kTable;
}

const Table& QuorumOptionTable() {
  using S = QuorumOptions;
  static const Table kTable = Section<S>(
      "Leaderless quorum replication settings.",
      {Value<Count32, &S::n>("n", "number of replicas (owners) per key")
           .Between(1, 999),
       Value<Count32, &S::w>("w",
                             "number of durable copies that a write waits for")
           .Between(1, 999),
       Value<Count32, &S::r>(
           "r", "number of responses that a read waits for and merges")
           .Between(1, 999),
       Value<ChoiceCodec<QuorumScope>, &S::scope>(
           "scope", "which replicas count toward w and r"),
       Value<ChoiceCodec<VersionScheme>, &S::versions>(
           "versions",
           "conflict resolution for concurrent writes (with strong reads, the "
           "default is abd)"),
       Value<ChoiceCodec<RepairRule>, &S::repair>("repair", "read repair mode"),
       Value<FlagCodec, &S::hints>("hints",
                                   "enable hinted handoff: store writes for "
                                   "replicas that do not respond"),
       Value<FlagCodec, &S::sloppy>(
           "sloppy",
           "count hints toward w; reads still query only the key's replicas"),
       Value<DurationCodec, &S::request_timeout>(
           "request_timeout",
           "how long an operation waits for replicas to respond")
           .AtLeast(1),
       Value<DurationCodec, &S::hint_ttl>("hint_ttl",
                                          "age at which hints are dropped")
           .AtLeast(1),
       Value<DurationCodec, &S::hint_replay>(
           "hint_replay", "interval between attempts to deliver hints")
           .AtLeast(1),
       Value<DurationCodec, &S::anti_entropy>(
           "anti_entropy",
           "interval between Merkle tree comparisons; 0s disables them"),
       Value<DurationCodec, &S::gc_grace>(
           "gc_grace", "age at which tombstones may be collected")});
  return kTable;
}

const Table& DetectorOptionTable() {
  using S = DetectorOptions;
  static const Table kTable = Section<S>(
      "The failure detector. It only marks nodes as suspected; the replication "
      "model decides how to react.",
      {Value<ChoiceCodec<DetectorKind>, &S::kind>("kind",
                                                  "detection algorithm"),
       Value<DurationCodec, &S::interval>(
           "interval", "interval between heartbeats or probes")
           .AtLeast(1),
       Value<DurationCodec, &S::timeout>(
           "timeout",
           "time without a response before a node is suspected (timeout and "
           "swim only)")
           .AtLeast(1),
       Value<Count32, &S::phi>(
           "phi", "threshold at which a node is suspected (phi only)")
           .Between(1, 100),
       Value<Count32, &S::indirect>(
           "indirect",
           "number of nodes asked to send an indirect ping (swim only)")
           .Between(0, 100)});
  return kTable;
}

}  // namespace

const Table& StorageOptionTable() {
  using S = StorageSpec;
  static const Table kTable = Section<S>(
      "The storage engine of every node.",
      {Value<StorageEngineCodec, &S::engine>("engine", "storage engine"),
       Value<SizeCodec, &S::scrub>(
           "scrub",
           "bytes per second that each replica reads in the background to "
           "detect corruption; 0 disables scrubbing"),
       SubTable<&S::memory>("memory", MemoryOptionTable),
       SubTable<&S::lsm>("lsm", LsmOptionTable),
       SubTable<&S::btree>("btree", BtreeOptionTable),
       SubTable<&S::sqlite>("sqlite", SqliteOptionTable)});
  return kTable;
}

const Table& WalOptionTable() {
  using S = WalOptions;
  static const Table kTable{
      .description = "The write-ahead log of every node.",
      .fields =
          {
              Value<ChoiceCodec<SyncPolicy>, &S::sync>("sync", "sync policy"),
              Value<DurationCodec, &S::delay>(
                  "delay",
                  "with sync = \"group\", max time that a record waits for "
                  "others; with \"interval\", time between syncs"),
              Value<FlagCodec, &S::gather>(
                  "gather",
                  "with sync = \"group\", ignore `delay` and wait for the "
                  "writers from the previous sync, for at most 1/8 of the sync "
                  "time"),
              Value<SizeCodec, &S::segment>("segment",
                                            "size of a WAL segment file")
                  .Between(16 * 1024, std::int64_t{1} << 30),
              Value<SizeCodec, &S::prefill>(
                  "prefill",
                  "space to fill with zeros after the last record, so that "
                  "most syncs do not need to update the file size")
                  .Between(0, std::int64_t{16} << 20),
          },
      .defaults = [] {
        static const S kDefault = DefaultWal();
        return static_cast<const void*>(&kDefault);
      }};
  return kTable;
}

const Table& ReplicationOptionTable() {
  using S = ReplicationSpec;
  static const Table kTable = Section<S>(
      "The replication model. Settings for other models are allowed, so that "
      "`compare` can switch between models.",
      {Value<ChoiceCodec<ReplicationModel>, &S::model>("model",
                                                       "replication model"),
       Value<SizeCodec, &S::keep_log>(
           "keep_log",
           "min amount of log that each replica retains, so that a replica "
           "that was down can catch up without a full snapshot"),
       SubTable<&S::primary_backup>("primary_backup", PrimaryBackupOptionTable),
       SubTable<&S::raft>("raft", RaftOptionTable),
       SubTable<&S::quorum>("quorum", QuorumOptionTable),
       SubTable<&S::detector>("detector", DetectorOptionTable)});
  return kTable;
}

const Table& OverloadOptionTable() {
  using S = OverloadSpec;
  static const Table kTable = Section<S>(
      "Behavior of nodes and clients under overload.",
      {Value<FlagCodec, &S::protection>(
          "protection",
          "enable request deadlines, load shedding for requests that cannot be "
          "served in time, and client retry budgets")});
  return kTable;
}

storage::EngineOptions EngineOptionsOf(const StorageSpec& storage,
                                       const wal::WalOptions& wal) {
  storage::EngineOptions options;
  options.engine = storage.engine;
  options.wal = wal;
  options.checkpoint_bytes = storage.memory.checkpoint_every;
  options.lsm = storage.lsm;
  options.btree = storage.btree;
  options.sqlite = storage.sqlite;
  return options;
}

}  // namespace wringer::settings

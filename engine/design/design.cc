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
    return JsonChoice(StorageEngineChoices().Built());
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
using replication::ShipRule;
using replication::VersionScheme;
using replication::Visibility;
using storage::lsm::Compaction;
using storage::lsm::Compression;
using storage::sqlite::JournalMode;
using storage::sqlite::Synchronous;
using wal::SyncPolicy;
using wal::WalOptions;

const Table& MemoryTable() {
  using S = MemoryStorageSpec;
  static const Table kTable = InlineTable<S>(
      "The memory, B-tree and SQLite engines start a checkpoint after "
      "`checkpoint_every`. With every engine, a replica with a log also starts "
      "one after this size, and keeps four times as much disk space free; for "
      "these two purposes, the simulator uses at least 4MiB.",
      {Value<SizeCodec, &S::checkpoint_every>(
           "checkpoint_every",
           "a checkpoint starts when this much WAL was written since "
           "the last")
           .AtLeast(4 * 1024)});
  return kTable;
}

const Table& LsmTable() {
  using S = storage::lsm::Options;
  static const Table kTable = InlineTable<S>(
      "Options of the LSM engine.",
      {Value<SizeCodec, &S::memtable_bytes>(
           "memtable", "a full memtable is written to a table file")
           .Between(1 << 10, 1 << 30),
       Value<SizeCodec, &S::block_bytes>(
           "block", "size of a table's block, before compression")
           .Between(128, 1 << 20),
       Value<SizeCodec, &S::table_bytes>(
           "table", "size of a file that compaction writes")
           .Between(1 << 10, 1 << 30),
       Value<SizeCodec, &S::cache_bytes>("cache", "size of the block cache"),
       Value<Count32, &S::open_tables>(
           "open_tables", "tables whose file, filter and index are kept open")
           .AtLeast(1),
       Value<Count32, &S::bloom_bits>(
           "bloom_bits", "bits of the Bloom filter for each key; 0: no filter")
           .Between(0, 32),
       Value<ChoiceCodec<Compression>, &S::compression>(
           "compression", "how blocks are compressed"),
       Value<ChoiceCodec<Compaction>, &S::compaction>("compaction",
                                                      "how tables are merged"),
       Value<SizeCodec, &S::level_bytes>("level", "size of level 1")
           .AtLeast(1 << 10),
       Value<Count32, &S::level_ratio>(
           "level_ratio",
           "how many times larger a level is than the one above it")
           .Between(2, 100),
       Value<Count32, &S::level0_compact>(
           "level0_compact", "tables in level 0 that start a compaction")
           .Between(1, 1000),
       Value<Count32, &S::level0_slow>(
           "level0_slow", "tables in level 0 that slow writes down")
           .Between(2, 1000),
       Value<Count32, &S::level0_stop>("level0_stop",
                                       "tables in level 0 that stop writes")
           .Between(3, 1000),
       Value<FlagCodec, &S::direct_io>("direct_io",
                                       "tables bypass the page cache"),
       Value<SizeCodec, &S::read_ahead_bytes>(
           "read_ahead",
           "how much a scan with direct_io, or a merge, reads at once; "
           "0B: one block")});
  return kTable;
}

const Table& BtreeTable() {
  using S = storage::btree::Options;
  static const Table kTable = InlineTable<S>(
      "Options of the B-tree engine.",
      {Value<SizeCodec, &S::page_bytes>("page", "page size, a power of two")
           .Between(1 << 10, 64 << 10)
           .PowerOfTwo(),
       Value<SizeCodec, &S::cache_bytes>("cache",
                                         "size of the engine's page cache"),
       Value<Count32, &S::vacuum_pages>(
           "vacuum_pages",
           "pages that one step moves to the front; 0: the file never "
           "shrinks"),
       Value<FlagCodec, &S::direct_io>(
           "direct_io", "pages bypass the page cache of the system")});
  return kTable;
}

const Table& SqliteTable() {
  using S = storage::sqlite::Options;
  static const Table kTable = InlineTable<S>(
      "Options of SQLite, with SQLite's own names.",
      {Value<SizeCodec, &S::page_bytes>("page", "page size, a power of two")
           .Between(512, 64 << 10)
           .PowerOfTwo(),
       Value<SizeCodec, &S::cache_bytes>("cache",
                                         "size of SQLite's page cache"),
       Value<ChoiceCodec<JournalMode>, &S::journal_mode>(
           "journal_mode", "how a commit is made atomic"),
       Value<ChoiceCodec<Synchronous>, &S::synchronous>(
           "synchronous", "what is synced, and when")});
  return kTable;
}

const Table& PrimaryBackupTable() {
  using S = PrimaryBackupOptions;
  static const Table kTable = Section<S>(
      "Options of primary-backup log shipping.",
      {Value<ChoiceCodec<AckRule>, &S::ack>(
           "ack", "which backups the primary waits for before it acknowledges"),
       Value<Count32, &S::k>("k", "semi-sync: backups to wait for")
           .Between(1, 998),
       Value<ChoiceCodec<AckedBy>, &S::acked_by>(
           "acked_by", "what a backup has done when it acknowledges"),
       Value<ChoiceCodec<Visibility>, &S::visible>(
           "visible", "when a write may be read at the primary"),
       Value<ChoiceCodec<DegradeRule>, &S::degrade>(
           "degrade", "what happens when backups do not answer"),
       Value<DurationCodec, &S::degrade_after>(
           "degrade_after",
           "time without a response until the degrade rule applies")
           .AtLeast(1),
       Value<ChoiceCodec<FailoverRule>, &S::failover>(
           "failover", "how a primary is replaced that does not answer"),
       Value<DurationCodec, &S::heartbeat>(
           "heartbeat", "pause between the primary's heartbeats")
           .AtLeast(1),
       Value<DurationCodec, &S::failover_timeout>(
           "failover_timeout", "time without a heartbeat until a failover")
           .AtLeast(1),
       Value<DurationCodec, &S::lease>(
           "lease", "lease granted by the config service, for lease reads")
           .AtLeast(1),
       Value<ShareCodec, &S::drift_bound>(
           "drift_bound",
           "largest difference in rate between two clocks that leases "
           "allow for")
           .Between(0, 400'000),
       Value<NodeCodec, &S::primary>("primary", "primary of the first epoch"),
       Value<SizeCodec, &S::max_batch>("max_batch",
                                       "bytes of entries in one message")
           .AtLeast(1024),
       Value<Count32, &S::max_inflight>("max_inflight",
                                        "unacknowledged messages per backup")
           .Between(1, 100'000),
       Value<ChoiceCodec<ShipRule>, &S::ship>(
           "ship", "how entries reach the backups that are in sync")});
  return kTable;
}

const Table& RaftTable() {
  using S = RaftOptions;
  static const Table kTable = Section<S>(
      "Options of Raft.",
      {Value<DurationRangeCodec, &S::election>(
           "election", "election timeout, chosen at random each time")
           .AtLeast(1),
       Value<DurationCodec, &S::heartbeat>(
           "heartbeat", "pause between the leader's heartbeats")
           .AtLeast(1),
       Value<FlagCodec, &S::pre_vote>("pre_vote",
                                      "ask for votes before raising the term"),
       Value<FlagCodec, &S::check_quorum>(
           "check_quorum", "a leader steps down if no majority answers it"),
       Value<SizeCodec, &S::max_batch>("max_batch",
                                       "bytes of entries in one message")
           .AtLeast(1024),
       Value<Count32, &S::max_inflight>("max_inflight",
                                        "unacknowledged messages per follower")
           .Between(1, 100'000),
       Value<DurationCodec, &S::thrifty>(
           "thrifty",
           "followers that the quorum does not need get new entries "
           "together, once in this time: fewer messages and syncs, but "
           "a follower that fails delays writes by up to twice this "
           "time; 0: at once"),
       Value<Count64, &S::snapshot_every>(
           "snapshot_every",
           "applied entries after which a checkpoint is made and the "
           "log before it is truncated; 0: only when the storage engine "
           "asks"),
       Value<SizeCodec, &S::snapshot_chunk>(
           "snapshot_chunk", "bytes of a snapshot in one message")
           .AtLeast(256),
       Value<Count64, &S::keep_entries>(
           "keep_entries",
           "entries before a snapshot that are kept for slow followers"),
       Value<DurationCodec, &S::lease>(
           "lease", "leader lease, before the drift bound is subtracted")
           .AtLeast(1),
       Value<ShareCodec, &S::drift_bound>(
           "drift_bound",
           "largest difference in rate between two clocks that leases "
           "allow for")
           .Between(0, 500'000),
       Value<ChoiceCodec<CorruptEntryRule>, &S::on_corrupt_entry>(
           "on_corrupt_entry",
           "what a node does with damaged entries it may have "
           "acknowledged, unless its state already contains them"),
       Value<FlagCodec, &S::joint_membership>(
           "joint_membership", "joint quorums; false: one node at a time"),
       Value<FlagCodec, &S::witness>(
           "witness",
           "the last node votes and keeps no data: three nodes survive "
           "one failure with two copies")});
  return kTable;
}

const Table& QuorumTable() {
  using S = QuorumOptions;
  static const Table kTable = Section<S>(
      "Options of the leaderless quorum model.",
      {Value<Count32, &S::n>("n", "owners of a key").Between(1, 999),
       Value<Count32, &S::w>("w", "durable copies a write waits for")
           .Between(1, 999),
       Value<Count32, &S::r>("r", "answers that a read waits for and merges")
           .Between(1, 999),
       Value<ChoiceCodec<QuorumScope>, &S::scope>(
           "scope", "the owners that w and r count"),
       Value<ChoiceCodec<VersionScheme>, &S::versions>(
           "versions",
           "what becomes of concurrent writes; if unset with strong "
           "reads: abd"),
       Value<ChoiceCodec<RepairRule>, &S::repair>(
           "repair", "when a read repairs stale replicas"),
       Value<FlagCodec, &S::hints>("hints",
                                   "keep writes for owners that do not answer"),
       Value<FlagCodec, &S::sloppy>(
           "sloppy", "hints count toward w; reads ask only owners"),
       Value<DurationCodec, &S::request_timeout>(
           "request_timeout", "how long an operation waits for copies")
           .AtLeast(1),
       Value<DurationCodec, &S::hint_ttl>("hint_ttl",
                                          "age at which hints are dropped")
           .AtLeast(1),
       Value<DurationCodec, &S::hint_replay>(
           "hint_replay", "pause between attempts to deliver hints")
           .AtLeast(1),
       Value<DurationCodec, &S::anti_entropy>(
           "anti_entropy", "pause between Merkle comparisons; 0s: none"),
       Value<DurationCodec, &S::gc_grace>(
           "gc_grace", "age at which tombstones may be collected")});
  return kTable;
}

const Table& DetectorTable() {
  using S = DetectorOptions;
  static const Table kTable = Section<S>(
      "The failure detector. It only suspects nodes; the replication model "
      "decides what follows.",
      {Value<ChoiceCodec<DetectorKind>, &S::kind>("kind",
                                                  "how failures are detected"),
       Value<DurationCodec, &S::interval>("interval",
                                          "pause between heartbeats or probes")
           .AtLeast(1),
       Value<DurationCodec, &S::timeout>(
           "timeout",
           "timeout, swim: time without a response until a node is "
           "suspected")
           .AtLeast(1),
       Value<Count32, &S::phi>("phi",
                               "phi: level from which a node is suspected")
           .Between(1, 100),
       Value<Count32, &S::indirect>(
           "indirect", "swim: how many other nodes are asked to ping")
           .Between(0, 100)});
  return kTable;
}

}  // namespace

const Table& StorageTable() {
  using S = StorageSpec;
  static const Table kTable = Section<S>(
      "The storage engine of every node.",
      {Value<StorageEngineCodec, &S::engine>("engine", "name of the engine"),
       Value<SizeCodec, &S::scrub>(
           "scrub",
           "how much of its files each replica reads a second, to find "
           "damage before a client does; 0: nothing"),
       SubTable<&S::memory>("memory", MemoryTable),
       SubTable<&S::lsm>("lsm", LsmTable),
       SubTable<&S::btree>("btree", BtreeTable),
       SubTable<&S::sqlite>("sqlite", SqliteTable)});
  return kTable;
}

const Table& WalTable() {
  using S = WalOptions;
  static const Table kTable{
      .about = "The write-ahead log of every node.",
      .fields =
          {
              Value<ChoiceCodec<SyncPolicy>, &S::sync>("sync",
                                                       "when it is synced"),
              Value<DurationCodec, &S::delay>(
                  "delay",
                  "group: longest time that a record waits for others; "
                  "interval: pause between syncs"),
              Value<FlagCodec, &S::gather>(
                  "gather",
                  "group: instead of `delay`, wait for the writers that the "
                  "last sync answered, at most an eighth of a sync's time"),
              Value<SizeCodec, &S::segment>("segment", "size of one file")
                  .Between(16 * 1024, std::int64_t{1} << 30),
              Value<SizeCodec, &S::prefill>(
                  "prefill",
                  "zeros that are written behind the last record, so that "
                  "most syncs need not store a new size of the file")
                  .Between(0, std::int64_t{16} << 20),
          },
      .defaults = [] {
        static const S kDefault = DefaultWal();
        return static_cast<const void*>(&kDefault);
      }};
  return kTable;
}

const Table& ReplicationTable() {
  using S = ReplicationSpec;
  static const Table kTable = Section<S>(
      "The replication model. Options of the models that are not "
      "chosen may stay, so that `compare` can switch.",
      {Value<ChoiceCodec<ReplicationModel>, &S::model>("model",
                                                       "name of the model"),
       Value<SizeCodec, &S::keep_log>(
           "keep_log",
           "how much of its log each replica keeps at least, so that "
           "one that was down gets what it missed, and not all data"),
       SubTable<&S::primary_backup>("primary_backup", PrimaryBackupTable),
       SubTable<&S::raft>("raft", RaftTable),
       SubTable<&S::quorum>("quorum", QuorumTable),
       SubTable<&S::detector>("detector", DetectorTable)});
  return kTable;
}

const Table& OverloadTable() {
  using S = OverloadSpec;
  static const Table kTable = Section<S>(
      "What nodes and clients do if there is more work than the nodes can do.",
      {Value<FlagCodec, &S::protection>(
          "protection",
          "requests carry their deadline, nodes drop or refuse what they "
          "cannot answer in time, and clients have a retry budget")});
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

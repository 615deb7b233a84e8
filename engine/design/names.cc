// The names of the choices of a design, as files write them.
#include "engine/storage/names.h"

#include <array>
#include <iterator>

#include "engine/design/design.h"
#include "engine/settings/enum_names.h"

namespace wringer::settings {

using failure_detector::DetectorKind;
using replication::AckedBy;
using replication::AckRule;
using replication::CorruptEntryRule;
using replication::DegradeRule;
using replication::FailoverRule;
using replication::QuorumScope;
using replication::RepairRule;
using replication::ShipTopology;
using replication::VersionScheme;
using replication::Visibility;
using storage::lsm::Compaction;
using storage::lsm::Compression;
using storage::sqlite::JournalMode;
using storage::sqlite::Synchronous;
using wal::SyncPolicy;

const EnumNames& StorageEngineChoices() {
  static constexpr std::size_t kSize = std::size(storage::kEngineNames);
  static constexpr auto kNames = [] {
    std::array<EnumName, kSize> names{};
    for (std::size_t i = 0; i < kSize; ++i) {
      names[i] = {storage::kEngineNames[i].name,
                  storage::kEngineNames[i].description};
    }
    return names;
  }();
  static constexpr EnumNames kAll{"storage engine", kNames};
  return kAll;
}

WR_ENUM_NAMES(SyncPolicy, kNone, "WAL sync policy",
              {"every", "one sync per record"},
              {"group", "records wait up to `delay` and share a sync"},
              {"interval", "a sync every `delay`; level `os`"},
              {"none", "never synced; level `os`"})
WR_ENUM_NAMES(
    ReplicationModel, kQuorum, "replication model", {"single", "one node, n1"},
    {"primary_backup", "log shipping from an appointed primary"},
    {"raft", "an elected leader and majorities"},
    {"quorum", "leaderless N/R/W"},
    {"chain",
     "use primary_backup with primary_backup.topology = \"chain\" or \"craq\"",
     false},
    {"multi_leader", "use quorum with quorum.scope = \"region\"", false})
WR_ENUM_NAMES(AckRule, kSync, "ack rule", {"async", "waits for no backup"},
              {"semi-sync", "waits for `k` backups"},
              {"sync", "waits for the whole in-sync set"})
WR_ENUM_NAMES(AckedBy, kRemoteApply, "backup ack level",
              {"remote-write", "the backup has written it, not synced"},
              {"remote-sync", "the backup has synced it"},
              {"remote-apply", "the backup has synced and applied it"})
WR_ENUM_NAMES(Visibility, kAfterAck, "visibility rule",
              {"before-ack", "readable at the primary at once"},
              {"after-ack", "readable once the backups have it"})
WR_ENUM_NAMES(
    DegradeRule, kShrink, "degrade rule", {"block", "wait for ever"},
    {"async",
     "after `degrade_after` the primary acknowledges alone, at level local"},
    {"shrink", "after `degrade_after` they leave the in-sync set"})
WR_ENUM_NAMES(ShipTopology, kCraq, "replication topology",
              {"star", "the primary sends entries to each backup"},
              {"relay",
               "each backup passes entries on to the next one at once"},
              {"chain",
               "chain replication: each backup passes synced entries on, and "
               "the last one acknowledges them and answers lease reads"},
              {"craq",
               "like chain, but every replica in sync answers lease reads"})
WR_ENUM_NAMES(FailoverRule, kFenced, "failover rule", {"none", "never"},
              {"scripted", "only by faults of kind config"},
              {"unfenced", "by the detector; the old primary is not told"},
              {"fenced", "by an epoch of the config service"})
WR_ENUM_NAMES(CorruptEntryRule, kTruncate, "corrupt entry policy",
              {"halt", "the node stops"},
              {"repair", "fetched again from peers before it votes"},
              {"truncate",
               "use halt or repair: dropping them loses acknowledged writes",
               false})
WR_ENUM_NAMES(
    VersionScheme, kMergeCrdts, "version scheme",
    {"lww", "last writer wins by hybrid logical clock"},
    {"abd", "two phases over a quorum"},
    {"keep", "values of concurrent writes are kept for the client"},
    {"merge", "concurrent changes of counters (7) and sets ({a,b}) are merged"})
WR_ENUM_NAMES(QuorumScope, kRegion, "quorum scope",
              {"all", "all owners of a key"},
              {"region",
               "those in the region of the coordinator: each region is a "
               "leader, and the others get its writes afterwards"})
WR_ENUM_NAMES(RepairRule, kBlocking, "read repair rule", {"none", "never"},
              {"async", "after the answer"},
              {"blocking",
               "a quorum stores the value before the client gets it"})
WR_ENUM_NAMES(DetectorKind, kSwim, "failure detector",
              {"none", "the model's own timeouts"},
              {"timeout", "suspects after a fixed time without a heartbeat"},
              {"phi", "suspects by the distribution of past heartbeats"},
              {"swim", "ping, indirect ping, gossip"})
WR_ENUM_NAMES(Compaction, kTiered, "compaction policy",
              {"leveled", "one sorted run a level"},
              {"tiered", "several runs a level, fewer bytes written"})
WR_ENUM_NAMES(Compression, kZstd, "compression method", {"none", "as it is"},
              {"zstd", "Zstandard"})
WR_ENUM_NAMES(JournalMode, kPersist, "SQLite journal mode",
              {"wal", "a write-ahead log"},
              {"delete", "a rollback journal, removed at each commit"},
              {"truncate", "a rollback journal, cut at each commit"},
              {"persist", "a rollback journal, its header cleared"})
WR_ENUM_NAMES(Synchronous, kExtra, "SQLite synchronous level",
              {"off", "never syncs"}, {"normal", "syncs at checkpoints"},
              {"full", "syncs at each commit"}, {"extra", "the same as full"})

}  // namespace wringer::settings

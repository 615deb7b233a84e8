// Types that all replication models share.
#ifndef WR_ENGINE_REPLICATION_TYPES_H_
#define WR_ENGINE_REPLICATION_TYPES_H_

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "engine/base/shared_bytes.h"
#include "engine/base/types.h"

namespace wringer::replication {

enum class EntryKind : std::uint8_t {
  kNoop = 0,     // a leader's first entry; no effect
  kCommand = 1,  // payload: wire::Command
  kConfig = 2,   // payload: the model's own membership record
};

struct LogEntry {
  Term term;
  LogIndex index;
  EntryKind kind = EntryKind::kNoop;
  SharedBytes payload;

  LogPosition position() const { return {term, index}; }
  bool operator==(const LogEntry&) const = default;
};

// Prefetches the entries that a cache will evict next. They were last used long
// ago, so they are probably not in the CPU cache.
inline void PrefetchOldest(const std::deque<LogEntry>& cache) {
  if (cache.size() < 8) return;
  cache[1].payload.Prefetch();
  __builtin_prefetch(&cache[4]);
}

// The bytes that a model keeps in its node's MetaCell (term and vote, epoch,
// clock bound ...), and their version. Only the model knows their format.
struct Meta {
  MetaVersion version;
  std::string bytes;
  bool operator==(const Meta&) const = default;
};

// The condition of one entry of the replicated log after recovery.
enum class EntryState : std::uint8_t {
  kOk,
  // The entry is corrupt. It may have been promised: this replica may have told
  // another node that the entry is durable here.
  kCorrupt,
  kMissing,  // not found in any segment; it may have been promised
};

// The contents of a replica's log after a boot.
struct RecoveredLog {
  // The position just before the first of `entries`. A snapshot or checkpoint
  // covers the log up to here.
  LogPosition base;
  std::vector<LogEntry> entries;
  // The indexes of the corrupt entries, ascending. In `entries` they have kind
  // kNoop, an empty payload and the term of the entry before.
  std::vector<LogIndex> corrupt;
  // The end of the log is lost, and its length is unknown. So entries after the
  // last of `entries` may have been promised.
  bool end_lost = false;
  // Bytes of an incomplete last write that were removed. They were never
  // synced, so never promised.
  std::uint64_t torn_bytes = 0;
  // The log was emptied and begun again at `base`, to follow the history of
  // another replica, and no entry was appended since. The state may not have
  // been replaced yet.
  bool was_reset = false;
  // The node's earlier promises are unknown. Possible causes: the disk is empty
  // although the node ran before; the disk is an old copy; the node never had
  // this log; it lost its leaderless store. The flag is cleared once the model
  // stores meta; from then on the model must remember the loss itself.
  bool promises_unknown = false;
  // The state before `base` is lost, so the entries cannot be executed and the
  // replica needs a replica snapshot. The entries may have been promised.
  // Without a log: data that the replica has set aside is missing in its store.
  bool state_lost = false;
  // Without a log: all data that the replica had set aside is in its store
  // again.
  bool state_reinstated = false;
};

// Epoch numbers are divided into ranges of this size, called rounds. The config
// service grants only epochs in the first half of a round. A replica that
// becomes primary without a grant (unfenced failover, or an operator's command)
// takes as its epoch: the start of the next round + its node number. If there
// is a config service, it also adds half a round. So two leaders never share an
// epoch, even if they do not know of each other.
inline constexpr std::uint64_t kEpochsPerRound = 1024;

// The roles of the nodes, as granted by the config service.
struct ClusterView {
  Epoch epoch;
  NodeId primary;  // 0: none yet, or the old one is fenced but not replaced
  std::vector<NodeId> members;  // ascending
  std::vector<NodeId> in_sync;  // ascending; subset of members
  // A new primary must hold the log at least up to here. Needed if writes wait
  // for only some of the in-sync replicas: then only the primary is sure to
  // have all acknowledged writes. The value is the highest `primary_log` so
  // far.
  LogPosition min_primary_log{};
  // The end of the primary's durable log, as it last reported it before this
  // epoch was granted. With a shorter log, it must not begin the epoch.
  LogPosition primary_log{};
  bool operator==(const ClusterView&) const = default;
};

}  // namespace wringer::replication

#endif  // WR_ENGINE_REPLICATION_TYPES_H_

// The replicated log and the hard state (such as term and vote) of one replica,
// on disk.
//
// All changes form one stream: entries, truncations and the hard state become
// durable in the order in which they were submitted, although they are stored
// in different files. So a vote that was submitted before an entry is never
// lost while the entry is kept (openraft calls this "io ordering").
//
// Only Open, ReadEntries, RecordStateLost and DiscardHidden may yield. The
// Submit functions queue work for the writer fiber. `listener` is told, in
// order, how far the stream is durable. This depends on the WAL's sync policy:
// with kNone and kInterval, "durable" only means that the data is in the page
// cache.
//
// After a failed write or sync the store calls OnLogError once and ignores all
// later Submit calls until the node restarts.
#ifndef WR_ENGINE_LOG_STORE_LOG_STORE_H_
#define WR_ENGINE_LOG_STORE_LOG_STORE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/types.h"
#include "engine/env/env.h"
#include "engine/replication/types.h"
#include "engine/wal/options.h"

namespace wringer::log_store {

struct LogStoreOptions {
  std::string directory;  // absolute; created if absent
  // True if the replica starts for the first time, so an empty disk is
  // expected.
  bool bootstrap = false;
  wal::WalOptions wal;
  // How many durable entries are kept in memory. Older ones are read from disk.
  std::size_t cached_entries = 4096;
};

// How far the stream is durable. Both values only grow, except that `log` is
// lowered when durable entries at the end of the log are removed.
struct DurablePoint {
  LogPosition log;
  MetaVersion meta;
  bool operator==(const DurablePoint&) const = default;
};

class LogStoreListener {
 public:
  virtual ~LogStoreListener() = default;
  // These functions are handlers: they must not yield.
  virtual void OnDurable(const DurablePoint& mark) = 0;
  // Called when written() has changed.
  virtual void OnWritten() {}
  virtual void OnLogError(const absl::Status& status) = 0;
};

struct RecoveryResult {
  replication::RecoveredLog log;
  replication::Meta meta;
  // How often this replica was started, including this time. Durable before
  // Open returns.
  Incarnation incarnation;
};

class LogStore {
 public:
  virtual ~LogStore() = default;

  // Reads the log, removes a torn tail, and increments the incarnation. Call
  // once, on a fiber; may yield. Corrupt entries are listed in the result.
  // Returns kDataLoss if only one of the meta cell and the WAL is left or no
  // copy in the meta cell is intact, and kFailedPrecondition if the files
  // belong to another node.
  virtual absl::StatusOr<RecoveryResult> Open(LogStoreListener* listener) = 0;

  // Appends entries that directly follow last(). Does not yield.
  virtual void SubmitAppend(std::vector<replication::LogEntry>&& entries) = 0;
  // Removes all entries after `after`. REQUIRES: after >= base().
  virtual void SubmitTruncateSuffix(LogIndex after) = 0;
  // Replaces the hard state. REQUIRES: its version is higher than the last one.
  virtual void SubmitMeta(replication::Meta meta) = 0;
  // Durably records that the replica's data (its state apart from the log) is
  // lost. Open then sets RecoveredLog::promises_unknown, until the replication
  // model has stored new hard state. Call it after the last SubmitMeta. May
  // yield.
  virtual absl::Status RecordStateLost() = 0;
  // Removes the entries up to `upto`, which a durable checkpoint or snapshot
  // covers. If `upto` is beyond last(), or the intact entry there has another
  // term, the log is empty afterwards and base() == upto.
  virtual void SubmitDropPrefix(LogPosition upto) = 0;
  // Replaces the log by an empty one that begins after `base`, which may lie
  // before the current base. Used by a replica whose log turned out to conflict
  // with its leader's. The removed entries no longer count as acknowledged.
  virtual void SubmitRestart(LogPosition base) = 0;
  // Like SubmitTruncateSuffix; or, if `after` is before base(), like
  // SubmitRestart at index 0. But the entries stay on disk, and the next Open
  // finds them again, until something replaces them: an append, another
  // truncation, or a base beyond last().
  virtual void HideAfter(LogIndex after) = 0;
  // Durably removes the entries that HideAfter has kept. Yields only if there
  // are any.
  virtual void DiscardHidden() = 0;

  // base(), last() and TermAt() include submitted changes that are not yet
  // durable. base() is the position just before the first entry.
  virtual LogPosition base() const = 0;
  virtual LogPosition last() const = 0;
  // Returns the term at `index`, which may be base(); 0 if the log lacks it.
  virtual Term TermAt(LogIndex index) const = 0;
  virtual DurablePoint durable() const = 0;
  // How far the log is in the page cache, and so survives a crash of the
  // process. At least durable().log.
  virtual LogPosition written() const = 0;
  // How far the log is protected against silent loss: if any single sector up
  // to this position were lost, recovery would detect it. At most
  // durable().log.
  virtual LogPosition loss_detectable_upto() const = 0;

  // Approximate size on disk of the entries after `index`.
  virtual std::uint64_t BytesAfter(LogIndex index) const = 0;
  // Since Open, with the headers and the padding of all records.
  virtual std::uint64_t bytes_written() const = 0;

  // Appends the entries [from, to] to `*out`, which must be empty. Stops after
  // about `max_bytes`, but reads at least one entry. Also stops before an entry
  // that is known to be corrupted or was removed meanwhile. Returns kDataLoss
  // if the first entry is corrupt, or the read finds new corruption. Does not
  // yield if the entries are cached. REQUIRES: base().index < from <= to <=
  // last().index.
  virtual absl::Status ReadEntries(LogIndex from, LogIndex to,
                                   std::size_t max_bytes,
                                   std::vector<replication::LogEntry>* out) = 0;
  // Whether ReadEntries of [from, to] would not yield.
  virtual bool IsCached(LogIndex from, LogIndex to) const = 0;
};

std::unique_ptr<LogStore> NewLogStore(const LogStoreOptions& options,
                                      env::Env* env);

}  // namespace wringer::log_store

#endif  // WR_ENGINE_LOG_STORE_LOG_STORE_H_

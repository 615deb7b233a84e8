// The contract of every storage engine: an ordered map of byte strings with
// atomic batches, read views, and a durable point from which it can recover.
//
// Engines may hold more data than memory. So every call that may have to read
// or write a file says "may yield", and must be made on a fiber of the node.
// The caller runs one write at a time; readers may run while a write has
// yielded.
//
// Order: the caller gives each batch a strictly increasing sequence number.
// After recovery the engine reports a number n, and holds exactly the batches
// up to n, without gaps. With `journal = true` this includes every batch
// applied with Durability::kDurable. With `journal = false` the engine has no
// log: n is at least the number of the last checkpoint, and the caller replays
// the rest from the replicated log.
//
// Errors: kResourceExhausted (no space: nothing was applied), kDataLoss
// (corruption found: corrupt data is never served), kUnavailable (I/O error; if
// it leaves the durable state unknown, the engine "latches": it refuses writes
// until it is reopened), kFailedPrecondition (already latched). Engines know
// nothing of terms, replicas or sessions.
#ifndef WR_ENGINE_STORAGE_STORAGE_ENGINE_H_
#define WR_ENGINE_STORAGE_STORAGE_ENGINE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/storage/write_batch.h"

namespace wringer::storage {

// The guarantee that a batch has when Apply returns. With `journal = false`,
// all values act like kMemory. Options that sync less (WalOptions::sync,
// sqlite::Options::synchronous) weaken kDurable.
enum class Durability : std::uint8_t {
  kMemory,    // visible to reads
  kBuffered,  // also handed to the page cache: survives a process crash
  kDurable,   // also synced: survives a power loss
};

struct RecoveryReport {
  // The last sequence number the recovered state contains.
  SequenceNumber recovered_sequence;
  // Describes the corrupt parts of the journal. Recovery did not need them.
  std::vector<std::string> quarantined;
};

// A point in time to read from. Released on destruction.
class ReadView {
 public:
  virtual ~ReadView() = default;
  virtual SequenceNumber sequence() const = 0;
};

// Visits keys in byte order, or backwards, as of one point in time. Later
// writes neither change nor invalidate it. Every call that moves it may yield.
class Iterator {
 public:
  virtual ~Iterator() = default;
  // Positions at the first key >= target, or at the first key.
  virtual void Seek(Slice target) = 0;
  virtual void SeekToFirst() = 0;
  // Positions at the last key < target, or at the last key.
  virtual void SeekBefore(Slice target) = 0;
  virtual void SeekToLast() = 0;
  // Next and Prev may follow any other call. Changing direction costs a search.
  // REQUIRES: Valid()
  virtual void Next() = 0;
  virtual void Prev() = 0;
  virtual bool Valid() const = 0;
  virtual Slice key() const = 0;
  virtual Slice value() const = 0;
  virtual absl::Status status() const = 0;
};

// Fields that an engine does not count stay 0.
struct EngineStats {
  std::uint64_t keys = 0;        // live keys; may be an estimate
  std::uint64_t live_bytes = 0;  // live keys and values; an estimate
  std::uint64_t disk_bytes = 0;  // files in use, without the journal
  // Files in the engine's directory that hold its current state, or that it
  // knows it must still remove.
  std::uint64_t files = 0;
  std::uint64_t bytes_written = 0;  // to files, journal included
  std::uint64_t syncs = 0;
  std::uint64_t checkpoints = 0;
  std::uint64_t cache_hits = 0;  // blocks or pages found in the engine's cache
  std::uint64_t cache_misses = 0;  // blocks or pages read from a file
  std::uint64_t merged_bytes = 0;  // written by compaction or vacuum
  Nanos stall_time = 0;            // how long writes waited for background work
};

// What one call of Verify did.
struct VerifyResult {
  std::uint64_t bytes = 0;  // read from the device
  // True if a full pass over the data is complete. The next call starts a new
  // one.
  bool round_done = false;
};

// New contents that are added in sorted batches and then replace the old
// contents at once. Replica snapshots are installed this way. Until Commit the
// engine reads and writes its old contents. Destroying a Replacement without
// Commit drops what was added, and does not yield.
class Replacement {
 public:
  virtual ~Replacement() = default;
  // Adds a batch of puts. Keys must ascend over all calls. May yield.
  virtual absl::Status Add(const WriteBatch& run) = 0;
  // Writes the added data to disk, as far as possible while the old contents
  // still exist. Commit calls this if the caller did not. May yield.
  virtual absl::Status Prepare() { return absl::OkStatus(); }
  // Replaces the contents, durably and atomically: after a crash either the old
  // or the new ones are there. `seq` becomes the last sequence number, even if
  // it is lower. Read views made before keep the old contents. May yield. After
  // kResourceExhausted nothing has changed, and if Prepare had succeeded,
  // Commit may be called again.
  virtual absl::Status Commit(SequenceNumber seq) = 0;
};

// If the batches come from a replicated log, the engine's durable state must
// not be ahead of that log. So the engine calls this before it makes its state
// up to a batch durable. The call returns once the log is durable up to that
// batch. May yield. Null without such a log.
using LogBarrier = std::function<void(SequenceNumber)>;

class StorageEngine {
 public:
  virtual ~StorageEngine() = default;

  // Recovers the state on disk. Call once, before everything else. May yield.
  virtual absl::StatusOr<RecoveryReport> Open() = 0;

  // Applies all of `batch` or nothing of it. May yield, even with kMemory: an
  // engine on disk may have to make room first. REQUIRES: seq >
  // last_sequence().
  virtual absl::Status Apply(const WriteBatch& batch, SequenceNumber seq,
                             Durability durability) = 0;
  // Like Apply, but may take the values out of the batch instead of copying
  // them. Clear the batch before it is used again.
  virtual absl::Status Consume(WriteBatch* batch, SequenceNumber seq,
                               Durability durability) {
    return Apply(*batch, seq, durability);
  }

  // Returns the value of `key` in `view` (null: the newest state), or nullopt.
  // May yield.
  virtual absl::StatusOr<std::optional<std::string>> Get(
      Slice key, const ReadView* view = nullptr) = 0;
  // Like Get for the newest version, without a copy where the engine has the
  // value in memory: returns a view into `*buffer` or into the engine. Valid
  // until `*buffer` changes or the next write to the engine. May yield.
  virtual absl::StatusOr<std::optional<Slice>> Find(Slice key,
                                                    std::string* buffer) = 0;
  // Like Find, for callers that must not yield. Returns false if the response
  // is not in memory: then use Find.
  virtual bool TryFindInMemory(Slice /*key*/, std::string* /*buffer*/,
                               std::optional<Slice>* /*value*/) {
    return false;
  }
  // Does not yield.
  virtual std::unique_ptr<ReadView> NewReadView() = 0;
  // Does not yield. The iterator must not outlive the engine.
  virtual std::unique_ptr<Iterator> NewIterator(
      const ReadView* view = nullptr) = 0;

  // Makes everything applied so far durable as a point to recover from, and
  // frees files that it makes obsolete. May yield; writes may continue
  // meanwhile.
  virtual absl::Status Checkpoint() = 0;
  // The last sequence number that would survive a power loss now.
  virtual SequenceNumber durable_sequence() const = 0;
  virtual SequenceNumber last_sequence() const = 0;

  // Starts to replace the whole contents. One at a time: an earlier one must be
  // destroyed first. Does not yield.
  virtual std::unique_ptr<Replacement> Replace() = 0;

  // HasWork returns true if background work (such as a checkpoint or a
  // compaction) is pending. Work does one step of it and may yield. The step is
  // short, except that SQLite makes a whole checkpoint.
  virtual bool HasWork() const = 0;
  virtual absl::Status Work() = 0;
  // Call when the disk is nearly full. Work then frees the space of overwritten
  // values, in steps that need little extra space. Only the LSM engine
  // implements this. Does not yield.
  virtual void Reclaim() {}

  // Finds corruption in data that is rarely read. Reads about `budget` more
  // bytes of the files in use from the device, not from a cache, and checks
  // their checksums. One full pass covers all data that stays in use during the
  // whole pass. If something is corrupt, returns kDataLoss with its location;
  // the next call checks that location again. Journals are skipped: recovery
  // checks them, and checkpoints remove them. May yield; other calls may
  // continue meanwhile.
  virtual absl::StatusOr<VerifyResult> Verify(std::uint64_t budget) = 0;

  // The bytes inside the engine's files that are neither free, nor needed by
  // its contents or by recovery. Read views and a Replacement hold such bytes,
  // too. An engine that frees only whole files has none (EngineStats::files).
  // May read all data, and yield.
  virtual absl::StatusOr<std::uint64_t> CountUnusedBytes() { return 0; }

  virtual EngineStats stats() const = 0;
};

}  // namespace wringer::storage

#endif  // WR_ENGINE_STORAGE_STORAGE_ENGINE_H_

// A node's write-ahead log. It accepts records and reports to a listener which
// of them are durable.
//
//   Wal wal(options, "/n1/log", env, &listener);
//   WR_ASSIGN_OR_RETURN(Recovered found, wal.Open(&sink));      // boot
//   wal.Submit({}, "record");          // does not yield
//   ... listener.OnDurable(lsn)        // from the writer fiber, in order
//
// One fiber writes. The records that are submitted while it is busy form the
// next "group". A group takes one WriteAt. Under SyncPolicy::kEvery and kGroup,
// it also takes one DataSync if it has a RecordDurability::kDurable record. A
// sync makes durable only the data written before it began, so a record that
// arrives during a sync waits for the next sync.
//
// After a failed write or sync the WAL accepts nothing more, because the
// contents of its tail are unknown: a second sync on the file may succeed
// without having written anything (known from PostgreSQL as "fsyncgate"). Only
// a full disk is handled: the writer durably removes the incomplete group, the
// listener gets kResourceExhausted, and Resume() continues after the last
// complete group.
#ifndef WR_ENGINE_WAL_WAL_H_
#define WR_ENGINE_WAL_WAL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/env/env.h"
#include "engine/wal/log_format.h"
#include "engine/wal/options.h"
#include "engine/wal/recovery.h"

namespace wringer::wal {

// All functions except SegmentPreamble are called on the writer fiber. None may
// yield or destroy the Wal. They may call Submit.
class WalListener {
 public:
  virtual ~WalListener() = default;
  // Every record that ends at or before `end` is durable, or as durable as the
  // sync policy makes it. `end` only grows.
  virtual void OnDurable(Lsn end) = 0;
  // Every record that ends at or before `end` has reached the page cache.
  virtual void OnWritten(Lsn end) { static_cast<void>(end); }
  // The WAL stopped accepting records. The state of records not yet reported is
  // unknown. With kResourceExhausted they are certainly not in the WAL and
  // never will be.
  virtual void OnWalError(const absl::Status& status) = 0;
  // Returns a record to write at the start of a new segment, or an empty string
  // for none. The record saves state that would be lost when older segments are
  // removed. Submit calls this before it encodes its own record.
  virtual std::string SegmentPreamble() { return {}; }
};

// The `end` of a refused record.
inline constexpr Lsn kNeverDurable{~std::uint64_t{0}};

enum class RecordDurability : std::uint8_t {
  kDurable,   // sync the record's group, if the policy syncs groups
  kBuffered,  // only write it; a later sync will include it
};

struct WalStats {
  std::uint64_t groups = 0;
  std::uint64_t syncs = 0;
  std::uint64_t bytes_written = 0;
  std::uint64_t segments_created = 0;
};

class WalWriter;

class Wal {
 public:
  // `directory` is an absolute path. It is created if it does not exist; its
  // parent must exist and be durable. `listener` must outlive the Wal.
  Wal(const WalOptions& options, std::string directory, env::Env* env,
      WalListener* listener);
  // Stops the writer without waiting for it. Records not yet written are lost.
  ~Wal();
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;

  // Recovers the records (see RecoverWal), makes them durable (except with
  // SyncPolicy::kNone), and starts a new segment. Call once, on a fiber. May
  // yield. Corrupt records are reported to `sink`, not as an error: the caller
  // decides whether the loss is acceptable. Returns kDataLoss if nothing is
  // left of the `expected` WAL; later starts then fail in the same way.
  absl::StatusOr<RecoveredWal> Open(
      RecordSink* sink, std::optional<WalId> expected = std::nullopt);

  // Appends a record of `head` then `body` and returns its position. Does not
  // yield. After an error the record is refused: `end` is kNeverDurable.
  RecordLocation Submit(RecordDurability promise, Slice head,
                        Slice body = Slice());
  // Calls `action` on the writer fiber; `action` may yield. At that time, all
  // earlier records are as durable as the policy makes them (kInterval:
  // synced), and no later record has been written. If `action` returns an
  // error, the WAL stops accepting records. If the WAL stops before it reaches
  // `action`, `action` is never called.
  void SubmitAction(absl::AnyInvocable<absl::Status()> action);
  // Submits an action that removes the segments that end at or before `lsn`.
  // The current segment always stays.
  void SubmitDropBefore(Lsn lsn);

  // OK, or the reason why the WAL accepts nothing.
  absl::Status status() const;
  // Accepts work again after a write found the disk full. Does nothing after
  // other errors, and after any error of an action.
  void Resume();

  WalId id() const;
  Lsn submitted_lsn() const;
  Lsn written_lsn() const;
  // The LSN last reported to OnDurable.
  Lsn durable_lsn() const;
  // The end of the records that would survive a power loss now. Does not depend
  // on what was reported to OnDurable.
  Lsn synced_lsn() const;
  // Recovery would detect the loss of any record that ends at or before this
  // LSN. This holds even if one sector of the WAL is corrupt, because another
  // sector stores that the record was durable.
  Lsn loss_detectable_lsn() const;
  WalStats stats() const;
  std::string SegmentPathOf(SegmentNumber segment) const;

 private:
  std::shared_ptr<WalWriter> writer_;
};

}  // namespace wringer::wal

#endif  // WR_ENGINE_WAL_WAL_H_

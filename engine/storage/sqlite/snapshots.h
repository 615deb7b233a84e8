// Read views of the SQLite engine, and the connections that hold them. (A
// snapshot is a point in time here, not a replica snapshot.)
//
// Making a snapshot touches no file: at first it is only a sequence number.
// When the database has committed that number, the engine "pins" the snapshot.
// In journal mode WAL, this begins a read transaction on a separate connection.
// In other modes a reader would block commits, so the engine copies the
// database. A snapshot may be destroyed where yielding is not allowed. So its
// destructor only marks the connection as free, and the next Recycle ends the
// transaction.
//
// A file system may keep the space of a removed file until its directory is
// synced. So Recycle syncs the directory after every kRemovalsPerSync removed
// copies.
#ifndef WR_ENGINE_STORAGE_SQLITE_SNAPSHOTS_H_
#define WR_ENGINE_STORAGE_SQLITE_SNAPSHOTS_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/types.h"
#include "engine/env/env.h"
#include "engine/storage/sqlite/connection.h"
#include "engine/storage/sqlite/vfs.h"

namespace wringer::storage::sqlite {

// A read-only connection that serves one snapshot at a time.
struct Reader {
  explicit Reader(env::Fibers* fibers) : mutex(fibers) {}
  std::unique_ptr<Connection> connection;
  std::string copy_path;  // path of the database copy that it reads, if any
  env::Mutex mutex;       // held during a query
};

class Snapshot {
 public:
  using ReleasedReaders = std::vector<Reader*>;

  Snapshot(SequenceNumber seq, std::shared_ptr<ReleasedReaders> released)
      : sequence(seq), released_readers_(std::move(released)) {}
  ~Snapshot() {
    if (reader != nullptr) released_readers_->push_back(reader);
  }
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  SequenceNumber sequence;
  Reader* reader = nullptr;  // null until pinned

 private:
  const std::shared_ptr<ReleasedReaders> released_readers_;
};

class SnapshotPool {
 public:
  static constexpr int kRemovalsPerSync = 16;

  // `path` is the database file. The names of copies begin with `path`.
  SnapshotPool(const Options& options, std::string path, Vfs* vfs,
               env::Env* env);

  // Whether Pin copies the database.
  bool copies_database() const {
    return options_.journal_mode != JournalMode::kWal;
  }

  // Returns a snapshot at `seq`, the newest sequence number. Does not yield.
  std::shared_ptr<Snapshot> SnapshotAt(SequenceNumber seq);
  // The oldest snapshot that is in use and not pinned, or null.
  std::shared_ptr<Snapshot> NextToPin();
  // Call if the newest batch failed. Snapshots that include this batch are
  // moved back to the sequence number `seq`.
  void FallBackTo(SequenceNumber seq);
  // Call before sequence numbers are reused. REQUIRES: NextToPin() is null.
  void ForgetNewest() { newest_.reset(); }

  // REQUIRES: `writer` has committed exactly the state that the snapshot shows,
  // and has no open transaction. May yield.
  absl::Status Pin(Snapshot* snapshot, Connection* writer);
  // Ends the transactions of snapshots that are no longer in use. May yield.
  absl::Status Recycle();
  // Removes copies that were left behind by a crash. May yield.
  absl::Status RemoveCopies(const std::string& directory);

 private:
  absl::Status PinReader(Reader* reader, Connection* writer);
  absl::Status RemoveCopy(Reader* reader);

  const Options options_;
  const std::string path_;
  Vfs* const vfs_;
  env::Env* const env_;

  std::weak_ptr<Snapshot> newest_;
  std::deque<std::weak_ptr<Snapshot>> unpinned_snapshots_;  // oldest first
  std::vector<std::unique_ptr<Reader>> readers_;
  std::vector<Reader*> idle_readers_;
  std::shared_ptr<Snapshot::ReleasedReaders> released_readers_;
  std::uint64_t last_copy_number_ = 0;  // number of the last copy
  int unsynced_removals_ = 0;
};

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_SNAPSHOTS_H_

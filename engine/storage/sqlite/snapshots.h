// Read views of the SQLite engine, and the connections that hold them. (A
// snapshot is a point in time here, not a replica snapshot.)
//
// Making a snapshot touches no file: at first it is only a sequence number. The
// engine pins it when the database has reached that number. Then it is a read
// transaction on a connection of its own (journal mode WAL), or a copy of the
// database (all other modes, in which a reader would block commits). A snapshot
// may be destroyed where waiting is not allowed. So its destructor only notes
// that the connection is free, and the next Recycle ends the transaction.
//
// A file system may keep the space of a removed file until its directory is
// synced. So Recycle syncs the directory after every kRemovalsPerSync copies.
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
  std::string copy;  // the file it reads, if that is a copy
  env::Mutex mutex;  // held during a query
};

class Snapshot {
 public:
  using Released = std::vector<Reader*>;

  Snapshot(SequenceNumber seq, std::shared_ptr<Released> released)
      : sequence(seq), released_(std::move(released)) {}
  ~Snapshot() {
    if (reader != nullptr) released_->push_back(reader);
  }
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;

  SequenceNumber sequence;
  Reader* reader = nullptr;  // null until pinned

 private:
  const std::shared_ptr<Released> released_;
};

class SnapshotPool {
 public:
  static constexpr int kRemovalsPerSync = 16;

  // The database is at `path`; copies get names that begin with it.
  SnapshotPool(const Options& options, std::string path, Vfs* vfs,
               env::Env* env);

  // Whether Pin copies the database.
  bool copies() const { return options_.journal_mode != JournalMode::kWal; }

  // Returns a snapshot at `seq`, the newest sequence number. Does not yield.
  std::shared_ptr<Snapshot> At(SequenceNumber seq);
  // The oldest snapshot that is in use and not pinned, or null.
  std::shared_ptr<Snapshot> NextToPin();
  // Call if the newest batch failed. Snapshots that would have shown it now
  // show the state after `seq`.
  void FallBackTo(SequenceNumber seq);
  // Call before sequence numbers are reused. REQUIRES: NextToPin() is null.
  void Forget() { newest_.reset(); }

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
  std::deque<std::weak_ptr<Snapshot>> waiting_;  // oldest first
  std::vector<std::unique_ptr<Reader>> readers_;
  std::vector<Reader*> idle_;
  std::shared_ptr<Snapshot::Released> released_;
  std::uint64_t last_copy_ = 0;  // number of the last copy
  int unsynced_removals_ = 0;
};

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_SNAPSHOTS_H_

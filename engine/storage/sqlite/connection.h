// One connection to the database of an engine, with all SQL that it uses.
//
//   entries(key BLOB PRIMARY KEY, value BLOB) WITHOUT ROWID    the contents
//   state(sequence, keys)                                      one row
//   staged                                                     new contents
//
// `state` changes in the same transaction as `entries`. It holds the sequence
// number of the last applied batch and the number of keys. To replace all
// contents at once, the engine fills `staged` and renames it to `entries`.
//
// Every function must be called inside Vfs::Run. Only the destructor may also
// be called after Vfs::FailAllIo. Error codes have the same meaning as in
// StorageEngine.
#ifndef WR_ENGINE_STORAGE_SQLITE_CONNECTION_H_
#define WR_ENGINE_STORAGE_SQLITE_CONNECTION_H_

#include <sqlite3.h>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/storage/sqlite/options.h"
#include "engine/storage/sqlite/vfs.h"
#include "engine/storage/write_batch.h"

namespace wringer::storage::sqlite {

// The row of `state`.
struct DatabaseState {
  SequenceNumber sequence;
  std::uint64_t key_count = 0;
};

using Row = std::pair<std::string, std::string>;

class Connection {
 public:
  // Opens the database. If `create` is true, creates it if it does not exist.
  static absl::StatusOr<std::unique_ptr<Connection>> Open(
      Vfs* vfs, const std::string& path, const Options& options, bool create);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // ---- transactions ----
  absl::Status CreateTables();
  // If `synced`, Commit returns only when the transaction is durable, unless
  // the options tell SQLite to sync less.
  absl::Status BeginWrite(bool synced);
  absl::Status Commit(const DatabaseState& state);
  absl::Status CommitTransaction() { return Execute("COMMIT"); }
  // Ignores errors, because SQLite may have rolled back already. SQLite rolls
  // back when any statement of the transaction fails with an I/O error, even a
  // SELECT.
  void Rollback();
  bool in_transaction() const { return sqlite3_get_autocommit(db_) == 0; }

  // ---- inside a write transaction ----
  // Also updates `*keys`, the number of keys.
  absl::Status Apply(const WriteBatch& batch, std::uint64_t* keys);
  // Writes the puts of `run` to `staged`.
  absl::Status WriteToStagingTable(const WriteBatch& run);
  absl::Status ClearStagingTable();
  // Replaces `entries` by `staged`.
  absl::Status SwitchToStagingTable();

  // ---- reading ----
  // Starts a snapshot: until EndRead, all reads of this connection see the same
  // state, even if one of them fails.
  absl::Status BeginRead() { return StartReadState().status(); }
  void EndRead() { sqlite3_reset(statements_[kReadState]); }
  absl::StatusOr<DatabaseState> ReadState();
  absl::Status Get(Slice key, std::string* value, bool* found);
  // Reads some rows from key `from` on. If `*end` is then true, no rows follow;
  // if it is false, more rows may follow.
  absl::Status Scan(Slice from, std::vector<Row>* rows, bool* end);
  // Reads some rows directly before key `*before`, or the last rows if it is
  // null. The rows are returned in ascending order.
  absl::Status ScanBack(const Slice* before, std::vector<Row>* rows);

  // ---- maintenance, outside of transactions ----
  // Copies the write-ahead log into the database, as far as readers allow.
  // Afterwards all commits are durable, even those that were not copied, unless
  // the option `synchronous` is off.
  absl::Status CheckpointWal();
  // After a checkpoint, the log file is truncated to at most `bytes`.
  absl::Status SetLogSizeLimit(std::uint64_t bytes);
  // Writes a copy of the database as it is now.
  absl::Status CopyTo(const std::string& path);

 private:
  // In the order of kSql.
  enum Query : std::uint8_t {
    kGet,
    kScan,
    kScanBack,
    kScanLast,
    kUpdate,
    kInsert,
    kDelete,
    kDeleteRange,
    kStage,
    kReadState,
    kWriteState,
    kQueryCount,
  };

  Connection(Vfs* vfs, const Options& options) : vfs_(vfs), options_(options) {}
  absl::Status Configure();
  absl::Status Execute(const std::string& sql);
  absl::Status SetSyncOnCommit(bool synced);
  // A statement ready to be bound; prepared at its first use.
  absl::StatusOr<sqlite3_stmt*> Prepare(Query query);
  // Runs a statement that returns no rows; returns how many rows it changed.
  absl::StatusOr<std::uint64_t> Run(Query query, Slice first, Slice second);
  absl::Status Put(Slice key, Slice value, std::uint64_t* keys);
  // Runs a statement that returns keys and values, up to some number of rows.
  absl::Status ReadRows(sqlite3_stmt* statement, std::vector<Row>* rows,
                        bool* end);
  // Returns the statement positioned on the row of `state`. The caller must
  // reset it.
  absl::StatusOr<sqlite3_stmt*> StartReadState();
  absl::Status Error(int code) const;

  Vfs* const vfs_;
  const Options options_;
  sqlite3* db_ = nullptr;
  std::array<sqlite3_stmt*, kQueryCount> statements_{};
  std::optional<bool> sync_on_commit_;  // last `PRAGMA synchronous` setting
};

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_CONNECTION_H_

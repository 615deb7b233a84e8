#include "engine/storage/sqlite/connection.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "engine/storage/sqlite/page_checksum.h"

namespace wringer::storage::sqlite {
namespace {

constexpr std::array<const char*, 11> kSql = {
    "SELECT value FROM entries WHERE key = ?1",
    "SELECT key, value FROM entries WHERE key >= ?1 ORDER BY key",
    "SELECT key, value FROM entries WHERE key < ?1 ORDER BY key DESC",
    "SELECT key, value FROM entries ORDER BY key DESC",
    "UPDATE entries SET value = ?2 WHERE key = ?1",
    "INSERT INTO entries VALUES (?1, ?2)",
    "DELETE FROM entries WHERE key = ?1",
    "DELETE FROM entries WHERE key >= ?1 AND key < ?2",
    "INSERT INTO staged VALUES (?1, ?2)",
    "SELECT sequence, keys FROM state",
    "UPDATE state SET sequence = ?1, keys = ?2",
};

constexpr std::size_t kMaxScanRows = 64;
constexpr std::size_t kMaxScanBytes = 16 << 10;

const char* JournalModeName(JournalMode mode) {
  switch (mode) {
    case JournalMode::kWal:
      return "WAL";
    case JournalMode::kDelete:
      return "DELETE";
    case JournalMode::kTruncate:
      return "TRUNCATE";
    case JournalMode::kPersist:
      return "PERSIST";
  }
  WR_CHECK(false);
}

const char* SynchronousName(Synchronous synchronous) {
  switch (synchronous) {
    case Synchronous::kOff:
      return "OFF";
    case Synchronous::kNormal:
      return "NORMAL";
    // With FULL, a removed rollback journal can reappear after a power loss,
    // and SQLite then undoes the last commit. EXTRA is FULL plus a sync that
    // prevents this.
    case Synchronous::kFull:
    case Synchronous::kExtra:
      return "EXTRA";
  }
  WR_CHECK(false);
}

int Bind(sqlite3_stmt* statement, int index, Slice bytes) {
  // A null pointer would bind NULL instead of an empty value.
  const char* const data = bytes.empty() ? "" : bytes.data();
  return sqlite3_bind_blob64(statement, index, data, bytes.size(),
                             SQLITE_STATIC);
}

Slice Column(sqlite3_stmt* statement, int column) {
  const void* const data = sqlite3_column_blob(statement, column);
  const int size = sqlite3_column_bytes(statement, column);
  if (size == 0) return {};
  return {static_cast<const char*>(data), static_cast<std::size_t>(size)};
}

}  // namespace

// ---- opening and closing ----

absl::StatusOr<std::unique_ptr<Connection>> Connection::Open(
    Vfs* vfs, const std::string& path, const Options& options, bool create) {
  static_assert(kSql.size() == kQueryCount);
  std::unique_ptr<Connection> connection(new Connection(vfs, options));
  // The engine uses one thread, so SQLite needs no lock for a connection.
  const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX |
                    SQLITE_OPEN_EXRESCODE | (create ? SQLITE_OPEN_CREATE : 0);
  vfs->TakeError().IgnoreError();
  const int code =
      sqlite3_open_v2(path.c_str(), &connection->db_, flags, vfs->name());
  if (code != SQLITE_OK) return connection->Error(code);
  // Make no checkpoint on close. It would delete the write-ahead log after a
  // failed start, and the next start would report that file as lost.
  sqlite3_db_config(connection->db_, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1,
                    nullptr);
  WR_RETURN_IF_ERROR(connection->Configure());
  return connection;
}

Connection::~Connection() {
  for (sqlite3_stmt* statement : statements_) sqlite3_finalize(statement);
  WR_CHECK(sqlite3_close(db_) == SQLITE_OK);
}

// Turns off SQLite's automatic checkpoints, because the engine makes them in
// Work. Also turns off cache spills (writing dirty pages before the commit),
// because the engine keeps a transaction's batches in memory anyway.
absl::Status Connection::Configure() {
  // Reserve room for the checksum in every page. This takes effect when the
  // database is created.
  int reserved = kPageChecksumBytes;
  sqlite3_file_control(db_, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
  // The cache size is given in pages. With a size in bytes, the number of pages
  // would depend on the platform's size of SQLite's own structures.
  WR_RETURN_IF_ERROR(Execute(absl::StrCat(
      "PRAGMA page_size = ", options_.page_bytes, "; PRAGMA cache_size = ",
      std::max<std::uint64_t>(options_.cache_bytes / options_.page_bytes, 1),
      "; PRAGMA temp_store = MEMORY; PRAGMA secure_delete = OFF"
      "; PRAGMA cache_spill = OFF; PRAGMA wal_autocheckpoint = 0")));
  return Execute(absl::StrCat("PRAGMA journal_mode = ",
                              JournalModeName(options_.journal_mode)));
}

absl::Status Connection::CreateTables() {
  WR_RETURN_IF_ERROR(BeginWrite(/*synced=*/true));
  WR_RETURN_IF_ERROR(Execute(
      "CREATE TABLE IF NOT EXISTS entries("
      "key BLOB PRIMARY KEY NOT NULL, value BLOB NOT NULL) WITHOUT ROWID;"
      "CREATE TABLE IF NOT EXISTS state("
      "id INTEGER PRIMARY KEY, sequence INTEGER, keys INTEGER);"
      "INSERT OR IGNORE INTO state VALUES (1, 0, 0);"
      "DROP TABLE IF EXISTS staged"));
  return CommitTransaction();
}

// ---- errors ----

absl::Status Connection::Error(int code) const {
  const absl::Status file = vfs_->TakeError();
  const std::string text = absl::StrCat(
      "SQLite: ", db_ != nullptr ? sqlite3_errmsg(db_) : sqlite3_errstr(code),
      file.ok() ? "" : ": ", file.message());
  if (code == SQLITE_FULL) return absl::ResourceExhaustedError(text);
  if (code == SQLITE_IOERR_DATA) return absl::DataLossError(text);
  switch (code & 0xff) {
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return absl::DataLossError(text);
    case SQLITE_CANTOPEN:
      return absl::IsResourceExhausted(file)
                 ? absl::ResourceExhaustedError(text)
                 : absl::UnavailableError(text);
    case SQLITE_IOERR:
    case SQLITE_BUSY:
      return absl::UnavailableError(text);
    default:
      return absl::InternalError(text);
  }
}

// ---- statements ----

absl::Status Connection::Execute(const std::string& sql) {
  const int code = sqlite3_exec(db_, sql.c_str(), nullptr, nullptr, nullptr);
  return code == SQLITE_OK ? absl::OkStatus() : Error(code);
}

absl::StatusOr<sqlite3_stmt*> Connection::Prepare(Query query) {
  sqlite3_stmt*& statement = statements_[query];
  if (statement == nullptr) {
    const int code = sqlite3_prepare_v3(
        db_, kSql[query], -1, SQLITE_PREPARE_PERSISTENT, &statement, nullptr);
    if (code != SQLITE_OK) return Error(code);
  }
  return statement;
}

absl::StatusOr<std::uint64_t> Connection::Run(Query query, Slice first,
                                              Slice second) {
  WR_ASSIGN_OR_RETURN(sqlite3_stmt* const statement, Prepare(query));
  Bind(statement, 1, first);
  if (sqlite3_bind_parameter_count(statement) > 1) Bind(statement, 2, second);
  const int code = sqlite3_step(statement);
  // Error() reads the message of the last call, so it comes before the reset.
  const absl::Status status =
      code == SQLITE_DONE ? absl::OkStatus() : Error(code);
  sqlite3_reset(statement);
  if (!status.ok()) return status;
  return static_cast<std::uint64_t>(sqlite3_changes64(db_));
}

// ---- transactions ----

// In WAL mode, commits become durable in order even if they are not synced. A
// rollback journal does not guarantee that, so it is always synced.
absl::Status Connection::SetSyncOnCommit(bool synced) {
  const bool lower = !synced && options_.journal_mode == JournalMode::kWal &&
                     options_.synchronous > Synchronous::kNormal;
  if (sync_on_commit_ == !lower) return absl::OkStatus();
  WR_RETURN_IF_ERROR(Execute(absl::StrCat(
      "PRAGMA synchronous = ",
      SynchronousName(lower ? Synchronous::kNormal : options_.synchronous))));
  sync_on_commit_ = !lower;
  return absl::OkStatus();
}

absl::Status Connection::BeginWrite(bool synced) {
  WR_RETURN_IF_ERROR(SetSyncOnCommit(synced));
  return Execute("BEGIN IMMEDIATE");
}

absl::Status Connection::Commit(const DatabaseState& state) {
  WR_ASSIGN_OR_RETURN(sqlite3_stmt* const statement, Prepare(kWriteState));
  sqlite3_bind_int64(statement, 1,
                     static_cast<sqlite3_int64>(state.sequence.value()));
  sqlite3_bind_int64(statement, 2, static_cast<sqlite3_int64>(state.key_count));
  const int code = sqlite3_step(statement);
  const absl::Status status =
      code == SQLITE_DONE ? absl::OkStatus() : Error(code);
  sqlite3_reset(statement);
  WR_RETURN_IF_ERROR(status);
  return CommitTransaction();
}

void Connection::Rollback() {
  if (in_transaction()) Execute("ROLLBACK").IgnoreError();
}

// ---- writing ----

absl::Status Connection::Put(Slice key, Slice value, std::uint64_t* keys) {
  WR_ASSIGN_OR_RETURN(const std::uint64_t updated, Run(kUpdate, key, value));
  if (updated > 0) return absl::OkStatus();
  ++*keys;
  return Run(kInsert, key, value).status();
}

absl::Status Connection::Apply(const WriteBatch& batch, std::uint64_t* keys) {
  for (const Write& write : batch.writes()) {
    if (write.kind == Write::Kind::kPut) {
      WR_RETURN_IF_ERROR(Put(write.key, write.value, keys));
      continue;
    }
    const Query query =
        write.kind == Write::Kind::kDelete ? kDelete : kDeleteRange;
    WR_ASSIGN_OR_RETURN(const std::uint64_t deleted,
                        Run(query, write.key, write.value));
    *keys -= deleted;
  }
  return absl::OkStatus();
}

absl::Status Connection::WriteToStagingTable(const WriteBatch& run) {
  for (const Write& write : run.writes()) {
    WR_CHECK(write.kind == Write::Kind::kPut);
    WR_RETURN_IF_ERROR(Run(kStage, write.key, write.value).status());
  }
  return absl::OkStatus();
}

absl::Status Connection::ClearStagingTable() {
  return Execute(
      "DROP TABLE IF EXISTS staged; CREATE TABLE staged("
      "key BLOB PRIMARY KEY NOT NULL, value BLOB NOT NULL) WITHOUT ROWID");
}

absl::Status Connection::SwitchToStagingTable() {
  return Execute("DROP TABLE entries; ALTER TABLE staged RENAME TO entries");
}

// ---- reading ----

// While one statement is active, all statements of the connection see the same
// state. BEGIN is not enough: SQLite ends that transaction when a read fails,
// and the next read would see the newest state.
absl::StatusOr<sqlite3_stmt*> Connection::StartReadState() {
  WR_ASSIGN_OR_RETURN(sqlite3_stmt* const statement, Prepare(kReadState));
  const int code = sqlite3_step(statement);
  if (code == SQLITE_ROW) return statement;
  const absl::Status status = code == SQLITE_DONE
                                  ? absl::DataLossError("SQLite: no state row")
                                  : Error(code);
  sqlite3_reset(statement);
  return status;
}

absl::StatusOr<DatabaseState> Connection::ReadState() {
  WR_ASSIGN_OR_RETURN(sqlite3_stmt* const statement, StartReadState());
  DatabaseState state;
  state.sequence = SequenceNumber{
      static_cast<std::uint64_t>(sqlite3_column_int64(statement, 0))};
  state.key_count =
      static_cast<std::uint64_t>(sqlite3_column_int64(statement, 1));
  sqlite3_reset(statement);
  return state;
}

absl::Status Connection::Get(Slice key, std::string* value, bool* found) {
  WR_ASSIGN_OR_RETURN(sqlite3_stmt* const statement, Prepare(kGet));
  Bind(statement, 1, key);
  const int code = sqlite3_step(statement);
  *found = code == SQLITE_ROW;
  absl::Status status = absl::OkStatus();
  if (*found) {
    const Slice bytes = Column(statement, 0);
    value->assign(bytes.data(), bytes.size());
  } else if (code != SQLITE_DONE) {
    status = Error(code);
  }
  sqlite3_reset(statement);
  return status;
}

absl::Status Connection::Scan(Slice from, std::vector<Row>* rows, bool* end) {
  rows->clear();
  WR_ASSIGN_OR_RETURN(sqlite3_stmt* const statement, Prepare(kScan));
  Bind(statement, 1, from);
  return ReadRows(statement, rows, end);
}

absl::Status Connection::ScanBack(const Slice* before, std::vector<Row>* rows) {
  rows->clear();
  WR_ASSIGN_OR_RETURN(sqlite3_stmt* const statement,
                      Prepare(before == nullptr ? kScanLast : kScanBack));
  if (before != nullptr) Bind(statement, 1, *before);
  bool end = false;
  WR_RETURN_IF_ERROR(ReadRows(statement, rows, &end));
  std::reverse(rows->begin(), rows->end());
  return absl::OkStatus();
}

absl::Status Connection::ReadRows(sqlite3_stmt* statement,
                                  std::vector<Row>* rows, bool* end) {
  std::size_t bytes = 0;
  int code = SQLITE_ROW;
  while (rows->size() < kMaxScanRows && bytes < kMaxScanBytes) {
    code = sqlite3_step(statement);
    if (code != SQLITE_ROW) break;
    const Slice key = Column(statement, 0);
    const Slice value = Column(statement, 1);
    rows->emplace_back(std::string(key), std::string(value));
    bytes += key.size() + value.size();
  }
  const absl::Status status = code == SQLITE_ROW || code == SQLITE_DONE
                                  ? absl::OkStatus()
                                  : Error(code);
  *end = code != SQLITE_ROW;
  sqlite3_reset(statement);
  return status;
}

// ---- maintenance ----

absl::Status Connection::CheckpointWal() {
  int frames = 0;
  int copied = 0;
  int code = sqlite3_wal_checkpoint_v2(db_, nullptr, SQLITE_CHECKPOINT_PASSIVE,
                                       &frames, &copied);
  // SQLite does not sync the log if an old reader prevents all copying, so sync
  // it here.
  const bool syncs = options_.synchronous != Synchronous::kOff;
  if (code == SQLITE_OK && copied < frames && syncs) {
    sqlite3_file* log = nullptr;
    sqlite3_file_control(db_, "main", SQLITE_FCNTL_JOURNAL_POINTER,
                         static_cast<void*>(&log));
    code = log->pMethods->xSync(log, SQLITE_SYNC_NORMAL);
  }
  return code == SQLITE_OK ? absl::OkStatus() : Error(code);
}

absl::Status Connection::SetLogSizeLimit(std::uint64_t bytes) {
  return Execute(absl::StrCat("PRAGMA journal_size_limit = ", bytes));
}

// During the copy, SQLite frees pages and reuses them. A free page that the
// cache evicts is not written, but it is read again later, and then has no
// valid checksum. With secure_delete, SQLite writes such pages too.
//
// The copy needs no syncs, because the next boot removes it.
absl::Status Connection::CopyTo(const std::string& path) {
  // After a failed rollback, the next read repeats it from the journal. Do this
  // while syncs are on, or a power loss leaves half a transaction.
  WR_RETURN_IF_ERROR(ReadState().status());
  sync_on_commit_.reset();
  WR_RETURN_IF_ERROR(
      Execute("PRAGMA secure_delete = ON; PRAGMA synchronous = OFF"));
  const absl::Status copied = Execute(absl::StrCat("VACUUM INTO '", path, "'"));
  absl::Status restored = Execute("PRAGMA secure_delete = OFF");
  restored.Update(SetSyncOnCommit(true));
  return copied.ok() ? restored : copied;
}

}  // namespace wringer::storage::sqlite

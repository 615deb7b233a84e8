// SQLite's interface to the operating system (a "VFS") for one node: files,
// time, and random numbers.
//
//   Vfs vfs(env);
//   vfs.Run([&] { sqlite3_open_v2(path, &db, flags, vfs.name()); ... });
//
// Call SQLite inside Run whenever it may use a file. There it can wait for I/O,
// and a crash of the node does not unwind its C stack frames
// (separate_stack.h).
//
// Files behave as in SQLite's VFS for Unix, but use env::FileSystem. The first
// sync of a journal also syncs its directory, even if an earlier process
// created the file. The locks and the index of the write-ahead log are shared
// only within one Vfs, so a database must not be opened through two Vfs
// objects.
//
// Corruption: SQLite detects corruption to the structure of a page, but not a
// changed value. So every page of a database ends with a checksum, also in a
// rollback journal (page_checksum.h). The frames of the write-ahead log have
// checksums, which are also checked when a page is read from the log
// (log_frame.h). A seal file records how much of the log was synced, so that
// corruption is not mistaken for a torn write at the end of the log
// (log_seal.h).
//
// Random numbers: SQLite has one generator for the whole process, which all
// simulated nodes share. It is seeded anew, from the node's entropy and a
// counter, whenever control returns to SQLite. So the numbers that a node gets
// do not depend on other nodes.
#ifndef WR_ENGINE_STORAGE_SQLITE_VFS_H_
#define WR_ENGINE_STORAGE_SQLITE_VFS_H_

#include <sqlite3.h>

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/env/env.h"
#include "engine/storage/sqlite/database_locks.h"
#include "engine/storage/sqlite/log_seal.h"
#include "engine/storage/sqlite/separate_stack.h"

namespace wringer::storage::sqlite {

struct VfsStats {
  std::uint64_t bytes_written = 0;
  std::uint64_t syncs = 0;
};

class Vfs {
 public:
  // With `checksums`, every connection must reserve kPageChecksumBytes.
  explicit Vfs(env::Env* env, bool checksums = true);
  // REQUIRES: every connection was closed.
  ~Vfs();
  Vfs(const Vfs&) = delete;
  Vfs& operator=(const Vfs&) = delete;

  // Call this if SQLite appends every rollback journal to an empty file, which
  // it does in all modes except PERSIST. With DeviceInfo::safe_append, this
  // saves one sync per commit.
  void set_appends_journals() { appends_journals_ = true; }

  // For sqlite3_open_v2.
  const char* name() const { return name_.c_str(); }

  // Runs `body` to its end. May yield.
  void Run(absl::FunctionRef<void()> body);
  // From now on every call on a file fails and changes nothing, as if the
  // process had died. Connections can then be closed outside of Run.
  void FailAllIo() { stack_.FailAllIo(); }

  // Call before the database is opened for the first time. kDataLoss if its
  // write-ahead log lost commits that had been synced. May yield.
  absl::Status CheckLogOf(const std::string& database);

  // The first file error since the last call, with the details that SQLite's
  // result codes lack. OK if there was none.
  absl::Status TakeError();
  const VfsStats& stats() const { return stats_; }

 private:
  friend class VfsFile;
  friend struct VfsCalls;

  // Does `work` on the node's fiber and returns its status; kUnavailable if the
  // node crashed. Errors are kept for TakeError.
  absl::Status RunOnCallerStack(absl::FunctionRef<absl::Status()> work);
  void Reseed();
  DatabaseLocks* LocksOf(const std::string& path);
  LogSeal* SealOf(const std::string& log);

  env::Env* const env_;
  const bool use_checksums_;
  bool appends_journals_ = false;
  const std::string name_;
  sqlite3_vfs sqlite_vfs_{};
  SeparateStack stack_;
  StringMap<std::unique_ptr<DatabaseLocks>> locks_;
  StringMap<std::unique_ptr<LogSeal>> seals_;
  absl::Status error_;
  std::uint64_t seed_counter_ = 0;
  std::uint64_t temporary_file_count_ = 0;
  VfsStats stats_;
};

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_VFS_H_

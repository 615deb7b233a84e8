#include "engine/storage/sqlite/vfs.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/storage/read_twice.h"
#include "engine/storage/sqlite/log_frame.h"
#include "engine/storage/sqlite/page_checksum.h"

namespace wringer::storage::sqlite {
namespace {

std::string DirectoryOf(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 ? "/" : path.substr(0, slash);
}

// SQLite finds a VFS by name, so each node in the process needs a unique name.
std::string UniqueVfsName() {
  for (int i = 1;; ++i) {
    std::string name = absl::StrCat("wringer-", i);
    if (sqlite3_vfs_find(name.c_str()) == nullptr) return name;
  }
}

}  // namespace

// One open file. SQLite allocates a Handle for it and passes that to the
// callbacks.
class VfsFile {
 public:
  struct Handle {
    sqlite3_file base;
    VfsFile* file;
  };

  VfsFile(Vfs* vfs, std::string path, int flags,
          std::unique_ptr<env::File> file)
      : vfs_(vfs),
        directory_(DirectoryOf(path)),
        seed_(SeedOf(path)),
        file_(std::move(file)),
        // The name of a journal must be durable too; SyncAll ensures that.
        must_sync_directory_(
            (flags & (SQLITE_OPEN_MAIN_JOURNAL | SQLITE_OPEN_WAL |
                      SQLITE_OPEN_SUPER_JOURNAL)) != 0) {
    if ((flags & SQLITE_OPEN_MAIN_DB) != 0) {
      locks_ = std::make_unique<LockHolder>(vfs->LocksOf(path));
    }
    if ((flags & SQLITE_OPEN_WAL) != 0) seal_ = vfs->SealOf(path);
    seals_journal_ =
        vfs->use_checksums_ && (flags & SQLITE_OPEN_MAIN_JOURNAL) != 0;
  }

  int Read(void* to, int n, sqlite3_int64 offset);
  int Write(const void* from, int n, sqlite3_int64 offset);
  int Truncate(sqlite3_int64 size);
  int Sync();
  absl::Status SyncAll();
  // Reads into buffer_. kDataLoss if a checksum is wrong.
  absl::Status ReadChecked(std::uint64_t offset, std::size_t n);
  // Like ReadChecked, for the beginning of a page that is not the first.
  absl::Status ReadWithinPage(std::uint64_t offset, std::size_t n);
  // True if this file is a database whose pages have checksums.
  bool HasChecksums() const {
    return vfs_->use_checksums_ && locks_ != nullptr;
  }
  sqlite3_int64 Size() const {
    return static_cast<sqlite3_int64>(file_->Size());
  }
  LockHolder* locks() { return locks_.get(); }
  env::DeviceInfo Device() const { return vfs_->env_->files->Device(); }
  bool AppendsJournalsSafely() const {
    // If this is true, SQLite assumes that a power loss leaves no garbage in
    // appended bytes.
    const env::DeviceInfo device = Device();
    return vfs_->appends_journals_ && device.safe_append &&
           device.power_safe_overwrite;
  }

 private:
  Vfs* const vfs_;
  const std::string directory_;
  const FileSeed seed_;
  const std::unique_ptr<env::File> file_;
  std::unique_ptr<LockHolder> locks_;  // only for a database file
  LogSeal* seal_ = nullptr;            // only for a write-ahead log
  bool must_sync_directory_;
  bool seals_journal_ = false;
  // Only for a rollback journal: the data of the last 4-byte read or write.
  // Just before a page is read or written, this is the number of that page.
  std::string number_;
  std::size_t page_bytes_ = 0;  // of a database; 0: not known yet
  std::string buffer_;
};

int VfsFile::Read(void* to, int n, sqlite3_int64 offset) {
  const auto wanted = static_cast<std::size_t>(n);
  const auto at = static_cast<std::uint64_t>(offset);
  const absl::Status read = vfs_->RunOnCallerStack([&] {
    return ReadTwice(file_.get(), [&] { return ReadChecked(at, wanted); });
  });
  if (!read.ok()) {
    return absl::IsDataLoss(read) ? SQLITE_IOERR_DATA : SQLITE_IOERR_READ;
  }
  std::memcpy(to, buffer_.data(), buffer_.size());
  if (buffer_.size() == wanted) return SQLITE_OK;
  std::memset(static_cast<char*>(to) + buffer_.size(), 0,
              wanted - buffer_.size());
  return SQLITE_IOERR_SHORT_READ;
}

absl::Status VfsFile::ReadChecked(std::uint64_t offset, std::size_t n) {
  if (vfs_->use_checksums_ && seal_ != nullptr && IsPageOfLog(offset, n)) {
    return ReadPageOfLog(file_.get(), seal_->salt(), offset, n, &buffer_);
  }
  // Since 3.45, SQLite reads only the used part of an overflow page.
  if (HasChecksums() && offset > 0 && offset % kMinPageBytes == 0 &&
      sqlite3_libversion_number() >= 3'045'000) {
    return ReadWithinPage(offset, n);
  }
  WR_RETURN_IF_ERROR(file_->ReadAt(offset, n, &buffer_));
  if (seals_journal_ && n == 4) number_ = buffer_;
  if (seals_journal_ && IsPageOfJournal(offset, n) && buffer_.size() == n) {
    return CheckJournalPage(number_, buffer_);
  }
  if (HasChecksums() && offset == 0 && !HasDatabaseMagic(buffer_)) {
    // A wrong header is not an error: a crash can leave one, and SQLite repairs
    // the file from its journal. But read again, in case the disk returned
    // wrong bytes.
    file_->Advise(env::Advice::kDontNeed);
    WR_RETURN_IF_ERROR(file_->ReadAt(offset, n, &buffer_));
  }
  return HasChecksums() ? CheckPage(seed_, offset, buffer_) : absl::OkStatus();
}

absl::Status VfsFile::ReadWithinPage(std::uint64_t offset, std::size_t n) {
  std::size_t page_bytes = page_bytes_;
  if (page_bytes == 0) {
    WR_RETURN_IF_ERROR(file_->ReadAt(0, kMinPageBytes, &buffer_));
    page_bytes = std::max(PageBytesOf(buffer_), n);
  }
  WR_RETURN_IF_ERROR(file_->ReadAt(offset, page_bytes, &buffer_));
  if (buffer_.empty()) return absl::OkStatus();  // beyond the end of the file
  if (!IsPage(offset, buffer_)) {
    return absl::DataLossError(
        absl::StrCat("the page at ", offset, " is cut off"));
  }
  WR_RETURN_IF_ERROR(CheckPage(seed_, offset, buffer_));
  page_bytes_ = page_bytes;  // the checksum has confirmed it
  buffer_.resize(std::min(n, buffer_.size()));
  return absl::OkStatus();
}

int VfsFile::Write(const void* from, int n, sqlite3_int64 offset) {
  Slice bytes(static_cast<const char*>(from), static_cast<std::size_t>(n));
  const auto at = static_cast<std::uint64_t>(offset);
  if (HasChecksums() && IsPage(at, bytes)) {
    buffer_.assign(bytes.data(), bytes.size());
    SetPageChecksum(seed_, at, &buffer_);
    bytes = buffer_;
  }
  if (seals_journal_ && n == 4) number_.assign(bytes.data(), bytes.size());
  if (seals_journal_ && IsPageOfJournal(at, bytes.size())) {
    buffer_.assign(bytes.data(), bytes.size());
    SetJournalPageChecksum(number_, &buffer_);
    bytes = buffer_;
  }
  const absl::Status written = vfs_->RunOnCallerStack([&] {
    if (seal_ != nullptr) WR_RETURN_IF_ERROR(seal_->BeforeWrite(at, bytes));
    return file_->WriteAt(at, bytes);
  });
  if (seal_ != nullptr && !written.ok()) seal_->OnWriteFailed();
  if (absl::IsResourceExhausted(written)) return SQLITE_FULL;
  if (!written.ok()) return SQLITE_IOERR_WRITE;
  vfs_->stats_.bytes_written += bytes.size();
  return SQLITE_OK;
}

int VfsFile::Truncate(sqlite3_int64 size) {
  const auto to = static_cast<std::uint64_t>(size);
  const absl::Status done = vfs_->RunOnCallerStack([&] {
    if (seal_ != nullptr) WR_RETURN_IF_ERROR(seal_->BeforeTruncate(to));
    return file_->Truncate(to);
  });
  return done.ok() ? SQLITE_OK : SQLITE_IOERR_TRUNCATE;
}

int VfsFile::Sync() {
  const absl::Status synced = vfs_->RunOnCallerStack([&] {
    const auto sync = [this] { return SyncAll(); };
    return seal_ != nullptr ? seal_->Sync(sync) : sync();
  });
  return synced.ok() ? SQLITE_OK : SQLITE_IOERR_FSYNC;
}

absl::Status VfsFile::SyncAll() {
  WR_RETURN_IF_ERROR(file_->DataSync());
  ++vfs_->stats_.syncs;
  if (!must_sync_directory_) return absl::OkStatus();
  WR_RETURN_IF_ERROR(vfs_->env_->files->SyncDirectory(directory_));
  ++vfs_->stats_.syncs;
  must_sync_directory_ = false;
  return absl::OkStatus();
}

// ---- SQLite's file callbacks, in the order of sqlite3_io_methods ----

namespace {

VfsFile* FileOf(sqlite3_file* file) {
  return reinterpret_cast<VfsFile::Handle*>(file)->file;
}

int Close(sqlite3_file* file) {
  delete std::exchange(reinterpret_cast<VfsFile::Handle*>(file)->file, nullptr);
  return SQLITE_OK;
}
int Read(sqlite3_file* file, void* to, int n, sqlite3_int64 offset) {
  return FileOf(file)->Read(to, n, offset);
}
int Write(sqlite3_file* file, const void* from, int n, sqlite3_int64 offset) {
  return FileOf(file)->Write(from, n, offset);
}
int Truncate(sqlite3_file* file, sqlite3_int64 size) {
  return FileOf(file)->Truncate(size);
}
int Sync(sqlite3_file* file, int) { return FileOf(file)->Sync(); }
int FileSize(sqlite3_file* file, sqlite3_int64* size) {
  *size = FileOf(file)->Size();
  return SQLITE_OK;
}
int Lock(sqlite3_file* file, int level) {
  LockHolder* const locks = FileOf(file)->locks();
  return locks == nullptr ? SQLITE_OK : locks->Lock(level);
}
int Unlock(sqlite3_file* file, int level) {
  LockHolder* const locks = FileOf(file)->locks();
  return locks == nullptr ? SQLITE_OK : locks->Unlock(level);
}
int CheckReservedLock(sqlite3_file* file, int* reserved) {
  LockHolder* const locks = FileOf(file)->locks();
  *reserved = locks != nullptr && locks->HasWriter() ? 1 : 0;
  return SQLITE_OK;
}
int FileControl(sqlite3_file*, int, void*) { return SQLITE_NOTFOUND; }
int SectorSize(sqlite3_file* file) {
  return static_cast<int>(FileOf(file)->Device().physical_sector);
}
int DeviceCharacteristics(sqlite3_file* handle) {
  const VfsFile* const file = FileOf(handle);
  int flags = 0;
  if (file->Device().power_safe_overwrite) {
    flags |= SQLITE_IOCAP_POWERSAFE_OVERWRITE;
  }
  if (file->AppendsJournalsSafely()) flags |= SQLITE_IOCAP_SAFE_APPEND;
  return flags;
}
int ShmMap(sqlite3_file* file, int region, int bytes, int extend,
           void volatile** memory) {
  *memory = FileOf(file)->locks()->MapIndex(region, bytes, extend != 0);
  return SQLITE_OK;
}
int ShmLock(sqlite3_file* file, int first, int count, int flags) {
  return FileOf(file)->locks()->LockIndex(first, count, flags);
}
void ShmBarrier(sqlite3_file*) {}  // all connections use one thread
int ShmUnmap(sqlite3_file* file, int) {
  FileOf(file)->locks()->UnmapIndex();
  return SQLITE_OK;
}

constexpr sqlite3_io_methods kIoMethods = {
    .iVersion = 2,  // with shared memory, without mapped files
    .xClose = Close,
    .xRead = Read,
    .xWrite = Write,
    .xTruncate = Truncate,
    .xSync = Sync,
    .xFileSize = FileSize,
    .xLock = Lock,
    .xUnlock = Unlock,
    .xCheckReservedLock = CheckReservedLock,
    .xFileControl = FileControl,
    .xSectorSize = SectorSize,
    .xDeviceCharacteristics = DeviceCharacteristics,
    .xShmMap = ShmMap,
    .xShmLock = ShmLock,
    .xShmBarrier = ShmBarrier,
    .xShmUnmap = ShmUnmap,
    .xFetch = nullptr,
    .xUnfetch = nullptr,
};

}  // namespace

struct VfsCalls {
  static Vfs* Of(sqlite3_vfs* vfs) { return static_cast<Vfs*>(vfs->pAppData); }

  static int Open(sqlite3_vfs* self, const char* name, sqlite3_file* file,
                  int flags, int* out_flags) {
    Vfs* const vfs = Of(self);
    file->pMethods = nullptr;  // nothing to close yet
    const std::string path =
        name != nullptr
            ? std::string(name)
            : absl::StrCat("/temporary-", vfs->temporary_file_count_++);
    env::OpenOptions options;
    options.create = (flags & SQLITE_OPEN_CREATE) != 0;
    options.exclusive = (flags & SQLITE_OPEN_EXCLUSIVE) != 0;
    options.read_only = (flags & SQLITE_OPEN_READONLY) != 0;
    std::unique_ptr<env::File> opened;
    const absl::Status status = vfs->RunOnCallerStack([&] {
      auto result = vfs->env_->files->Open(path, options);
      if (!result.ok()) return result.status();
      opened = *std::move(result);
      if ((flags & SQLITE_OPEN_DELETEONCLOSE) == 0) return absl::OkStatus();
      return vfs->env_->files->Remove(path);
    });
    if (!status.ok()) return SQLITE_CANTOPEN;
    file->pMethods = &kIoMethods;
    reinterpret_cast<VfsFile::Handle*>(file)->file =
        new VfsFile(vfs, path, flags, std::move(opened));
    if (out_flags != nullptr) *out_flags = flags;
    return SQLITE_OK;
  }

  static int Delete(sqlite3_vfs* self, const char* path, int sync_directory) {
    Vfs* const vfs = Of(self);
    bool absent = false;
    const absl::Status removed = vfs->RunOnCallerStack([&] {
      const auto seal = vfs->seals_.find(path);
      if (seal != vfs->seals_.end()) {
        WR_RETURN_IF_ERROR(seal->second->BeforeTruncate(0));
      }
      const absl::Status status = vfs->env_->files->Remove(path);
      absent = absl::IsNotFound(status);
      return absent ? absl::OkStatus() : status;
    });
    if (absent) return SQLITE_IOERR_DELETE_NOENT;
    if (!removed.ok()) return SQLITE_IOERR_DELETE;
    if (sync_directory == 0) return SQLITE_OK;
    const absl::Status synced = vfs->RunOnCallerStack(
        [&] { return vfs->env_->files->SyncDirectory(DirectoryOf(path)); });
    if (!synced.ok()) return SQLITE_IOERR_DIR_FSYNC;
    ++vfs->stats_.syncs;
    return SQLITE_OK;
  }

  static int Access(sqlite3_vfs* self, const char* path, int, int* result) {
    Vfs* const vfs = Of(self);
    *result = 0;
    const absl::Status status = vfs->RunOnCallerStack([&] {
      const auto stat = vfs->env_->files->Stat(path);
      if (absl::IsNotFound(stat.status())) return absl::OkStatus();
      // An empty file counts as absent, as in SQLite's VFS for Unix.
      if (stat.ok() && (stat->is_directory || stat->size > 0)) *result = 1;
      return stat.status();
    });
    return status.ok() ? SQLITE_OK : SQLITE_IOERR_ACCESS;
  }

  static int FullPathname(sqlite3_vfs*, const char* path, int size, char* out) {
    const std::size_t n = std::strlen(path) + 1;
    if (n > static_cast<std::size_t>(size)) return SQLITE_CANTOPEN;
    std::memcpy(out, path, n);
    return SQLITE_OK;
  }

  static int Randomness(sqlite3_vfs* self, int n, char* out) {
    Vfs* const vfs = Of(self);
    RandomStream random(vfs->env_->entropy, PurposeId("sqlite.randomness"),
                        vfs->seed_counter_++);
    for (int i = 0; i < n; ++i) out[i] = static_cast<char>(random.Below(256));
    return n;
  }

  static int Sleep(sqlite3_vfs* self, int microseconds) {
    Vfs* const vfs = Of(self);
    const bool slept =
        vfs->RunOnCallerStack([&] {
             vfs->env_->fibers->Sleep(microseconds * kMicrosecond);
             return absl::OkStatus();
           })
            .ok();
    return slept ? microseconds : 0;
  }

  static int GetLastError(sqlite3_vfs*, int, char*) { return 0; }

  // Milliseconds since noon in Greenwich on November 24, 4714 B.C.
  static int CurrentTime(sqlite3_vfs* self, sqlite3_int64* time) {
    constexpr sqlite3_int64 kUnixEpoch = 210866760000000;
    *time = kUnixEpoch + Of(self)->env_->clock->Wall() / kMillisecond;
    return SQLITE_OK;
  }
};

// ---- Vfs ----

Vfs::Vfs(env::Env* env, bool checksums)
    : env_(env), use_checksums_(checksums), name_(UniqueVfsName()) {
  sqlite_vfs_.iVersion = 2;
  sqlite_vfs_.szOsFile = sizeof(VfsFile::Handle);
  sqlite_vfs_.mxPathname = 512;
  sqlite_vfs_.zName = name_.c_str();
  sqlite_vfs_.pAppData = this;
  sqlite_vfs_.xOpen = VfsCalls::Open;
  sqlite_vfs_.xDelete = VfsCalls::Delete;
  sqlite_vfs_.xAccess = VfsCalls::Access;
  sqlite_vfs_.xFullPathname = VfsCalls::FullPathname;
  sqlite_vfs_.xRandomness = VfsCalls::Randomness;
  sqlite_vfs_.xSleep = VfsCalls::Sleep;
  sqlite_vfs_.xGetLastError = VfsCalls::GetLastError;
  sqlite_vfs_.xCurrentTimeInt64 = VfsCalls::CurrentTime;
  WR_CHECK(sqlite3_vfs_register(&sqlite_vfs_, /*makeDflt=*/0) == SQLITE_OK);
}

Vfs::~Vfs() {
  for (const auto& [path, locks] : locks_) WR_CHECK(locks->open_handles == 0);
  WR_CHECK(sqlite3_vfs_unregister(&sqlite_vfs_) == SQLITE_OK);
}

DatabaseLocks* Vfs::LocksOf(const std::string& path) {
  std::unique_ptr<DatabaseLocks>& locks = locks_[path];
  if (locks == nullptr) locks = std::make_unique<DatabaseLocks>();
  return locks.get();
}

LogSeal* Vfs::SealOf(const std::string& log) {
  std::unique_ptr<LogSeal>& seal = seals_[log];
  if (seal == nullptr) {
    seal = std::make_unique<LogSeal>(env_->files, env_->clock, log);
  }
  return seal.get();
}

absl::Status Vfs::CheckLogOf(const std::string& database) {
  return SealOf(absl::StrCat(database, "-wal"))->Check();
}

void Vfs::Run(absl::FunctionRef<void()> body) {
  Reseed();
  stack_.Run(body);
}

absl::Status Vfs::TakeError() { return std::exchange(error_, {}); }

absl::Status Vfs::RunOnCallerStack(absl::FunctionRef<absl::Status()> work) {
  absl::Status status;
  if (!stack_.RunOnCallerStack([&] { status = work(); })) {
    return absl::UnavailableError("the node died");
  }
  Reseed();
  if (!status.ok() && error_.ok()) error_ = status;
  return status;
}

void Vfs::Reseed() {
  const std::uint64_t key =
      RandomKey(env_->entropy, PurposeId("sqlite.random"), seed_counter_++, 0);
  // Avoid seed 0, which makes SQLite use the operating system's entropy.
  const int seed = static_cast<int>(key | 1);
  sqlite3_test_control(SQLITE_TESTCTRL_PRNG_SEED, seed, nullptr);
}

}  // namespace wringer::storage::sqlite

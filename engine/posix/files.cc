#include "engine/posix/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "engine/posix/errors.h"

namespace wringer::posix {
namespace {

constexpr mode_t kFileMode = 0600;
constexpr mode_t kDirectoryMode = 0700;
// Direct I/O needs memory, offsets and lengths that are multiples of a sector.
constexpr std::size_t kDirectAlignment = 4096;
// Larger writes are slow enough to need a disk thread.
constexpr std::size_t kMaxInlineWriteBytes = 64 << 10;

// Memory for direct I/O.
class AlignedBuffer {
 public:
  explicit AlignedBuffer(std::size_t n)
      : memory_(static_cast<char*>(std::aligned_alloc(
            kDirectAlignment, (n / kDirectAlignment + 1) * kDirectAlignment))) {
  }
  ~AlignedBuffer() { std::free(memory_); }
  AlignedBuffer(const AlignedBuffer&) = delete;
  AlignedBuffer& operator=(const AlignedBuffer&) = delete;
  char* data() { return memory_; }

 private:
  char* memory_;
};

// Returns 0 or an errno. Reading fewer than `n` bytes means end of file.
int ReadFully(int fd, std::uint64_t offset, std::size_t n, char* out,
              std::size_t* got) {
  *got = 0;
  while (*got < n) {
    const ssize_t done =
        ::pread(fd, out + *got, n - *got, off_t(offset + *got));
    if (done < 0 && errno == EINTR) continue;
    if (done < 0) return errno;
    if (done == 0) break;
    *got += std::size_t(done);
  }
  return 0;
}

int WriteFully(int fd, std::uint64_t offset, const char* bytes, std::size_t n) {
  for (std::size_t put = 0; put < n;) {
    const ssize_t done =
        ::pwrite(fd, bytes + put, n - put, off_t(offset + put));
    if (done < 0 && errno == EINTR) continue;
    if (done < 0) return errno;
    put += std::size_t(done);
  }
  return 0;
}

bool IsInMemory(int fd) {
  constexpr long kTmpfs = 0x01021994;  // TMPFS_MAGIC, see man 2 statfs
  struct statfs info{};
  return ::fstatfs(fd, &info) == 0 && info.f_type == kTmpfs;
}

// Counts a sync and the time that it takes.
class SyncTime {
 public:
  explicit SyncTime(DiskPool* pool) : pool_(pool), began_(pool->Now()) {}
  ~SyncTime() { pool_->stats.sync_durations.Add(pool_->Now() - began_); }
  SyncTime(const SyncTime&) = delete;
  SyncTime& operator=(const SyncTime&) = delete;

 private:
  DiskPool* const pool_;
  const Nanos began_;
};

class PosixFile final : public env::File {
 public:
  // `in_memory`: on a file system without a disk, such as /dev/shm.
  PosixFile(DiskPool* pool, int fd, std::string path, bool direct,
            bool in_memory)
      : pool_(pool),
        fd_(fd),
        path_(std::move(path)),
        direct_(direct),
        in_memory_(in_memory) {}
  // Closes on a disk thread: the last close of a removed file frees its blocks,
  // which may take long.
  ~PosixFile() override {
    pool_->RunDetached([fd = fd_] { ::close(fd); });
  }

  absl::Status ReadAt(std::uint64_t offset, std::size_t n,
                      std::string* out) override {
    out->resize(n);
    if (ReadCached(offset, n, out)) return absl::OkStatus();
    std::size_t got = 0;
    int error = 0;
    pool_->Run([&] {
      if (!direct_) {
        error = ReadFully(fd_, offset, n, out->data(), &got);
        return;
      }
      AlignedBuffer buffer(n);
      error = ReadFully(fd_, offset, n, buffer.data(), &got);
      std::memcpy(out->data(), buffer.data(), got);
    });
    out->resize(got);
    if (error == EIO) {
      return absl::DataLossError(
          absl::StrCat("read ", path_, " at ", offset, ": bad sector"));
    }
    return Result(error, "read");
  }

  absl::Status WriteAt(std::uint64_t offset, Slice bytes) override {
    pool_->stats.bytes_written += bytes.size();
    if (!direct_ && bytes.size() <= kMaxInlineWriteBytes) {
      int error = 0;
      pool_->RunInlineIfFast(
          [&] { error = WriteFully(fd_, offset, bytes.data(), bytes.size()); });
      return Result(error, "write");
    }
    return Call("write", [&] {
      if (!direct_) return WriteFully(fd_, offset, bytes.data(), bytes.size());
      AlignedBuffer buffer(bytes.size());
      std::memcpy(buffer.data(), bytes.data(), bytes.size());
      return WriteFully(fd_, offset, buffer.data(), bytes.size());
    });
  }
  // Writes and syncs in one job, because the handoff to a disk thread and back
  // takes longer than most writes.
  absl::Status WriteBeforeSync(std::uint64_t offset, Slice bytes,
                               std::optional<absl::Status>* synced) override {
    synced->reset();
    if (direct_) return WriteAt(offset, bytes);
    pool_->stats.bytes_written += bytes.size();
    const SyncTime counted(pool_);
    int write_error = 0;
    int sync_error = 0;
    pool_->Run([&] {
      write_error = WriteFully(fd_, offset, bytes.data(), bytes.size());
      if (write_error == 0) sync_error = Errno(::fdatasync(fd_));
    });
    if (write_error == 0) synced->emplace(Result(sync_error, "fdatasync"));
    return Result(write_error, "write");
  }
  absl::Status Truncate(std::uint64_t size) override {
    return Call("truncate",
                [&] { return Errno(::ftruncate(fd_, off_t(size))); });
  }
  absl::Status Allocate(std::uint64_t size) override {
    return Call("allocate", [&] {
      const int error =
          Errno(::fallocate(fd_, FALLOC_FL_KEEP_SIZE, 0, off_t(size)));
      // Some file systems cannot reserve space. Then later writes may fail if
      // the disk is full.
      return error == EOPNOTSUPP ? 0 : error;
    });
  }
  absl::Status Sync() override {
    const SyncTime counted(pool_);
    return Call("fsync", [&] { return Errno(::fsync(fd_)); });
  }
  absl::Status DataSync() override {
    const SyncTime counted(pool_);
    return Call("fdatasync", [&] { return Errno(::fdatasync(fd_)); });
  }
  std::uint64_t Size() const override {
    struct stat info{};
    return ::fstat(fd_, &info) == 0 ? std::uint64_t(info.st_size) : 0;
  }
  void Advise(env::Advice advice) override {
    ::posix_fadvise(fd_, 0, 0, AdviceOf(advice));
  }

 private:
  static int Errno(int result) { return result == 0 ? 0 : errno; }
  static int AdviceOf(env::Advice advice) {
    switch (advice) {
      case env::Advice::kNormal:
        return POSIX_FADV_NORMAL;
      case env::Advice::kSequential:
        return POSIX_FADV_SEQUENTIAL;
      case env::Advice::kRandom:
        return POSIX_FADV_RANDOM;
      case env::Advice::kWillNeed:
        return POSIX_FADV_WILLNEED;
      case env::Advice::kDontNeed:
        return POSIX_FADV_DONTNEED;
    }
    return POSIX_FADV_NORMAL;
  }

  // Returns whether all `n` bytes were in the page cache. Never waits for the
  // disk.
  bool ReadCached(std::uint64_t offset, std::size_t n, std::string* out) const {
    if (direct_ || n == 0) return n == 0;
    // In-memory file systems do not support RWF_NOWAIT, and never wait for a
    // disk.
    if (in_memory_)
      return ::pread(fd_, out->data(), n, off_t(offset)) == ssize_t(n);
    const iovec part{out->data(), n};
    return ::preadv2(fd_, &part, 1, off_t(offset), RWF_NOWAIT) == ssize_t(n);
  }
  absl::Status Result(int error, Slice call) const {
    if (error == 0) return absl::OkStatus();
    return StatusFromErrno(error, absl::StrCat(call, " ", path_));
  }
  template <typename Body>
  absl::Status Call(Slice name, Body body) {
    int error = 0;
    pool_->Run([&] { error = body(); });
    return Result(error, name);
  }

  DiskPool* const pool_;
  const int fd_;
  const std::string path_;
  const bool direct_;
  const bool in_memory_;
};

class PosixFiles final : public env::FileSystem {
 public:
  PosixFiles(DiskPool* pool, int dir)
      : pool_(pool), dir_(dir), in_memory_(IsInMemory(dir)) {}
  ~PosixFiles() override { ::close(dir_); }

  absl::StatusOr<std::unique_ptr<env::File>> Open(
      Slice path, const env::OpenOptions& options) override {
    WR_ASSIGN_OR_RETURN(const std::string place, Locate(path));
    int fd = -1;
    WR_RETURN_IF_ERROR(Call("open", path, [&] {
      fd = ::openat(dir_, place.c_str(), FlagsOf(options), kFileMode);
      return fd;
    }));
    struct stat info{};
    if (::fstat(fd, &info) == 0 && S_ISDIR(info.st_mode)) {
      ::close(fd);
      return StatusFromErrno(EISDIR, absl::StrCat("open ", path));
    }
    return std::make_unique<PosixFile>(pool_, fd, std::string(path),
                                       options.direct, in_memory_);
  }
  absl::Status Remove(Slice path) override {
    WR_ASSIGN_OR_RETURN(const std::string place, Locate(path));
    return Call("remove", path, [&] {
      const int done = ::unlinkat(dir_, place.c_str(), 0);
      if (done == 0 || errno != EISDIR) return done;
      return ::unlinkat(dir_, place.c_str(), AT_REMOVEDIR);
    });
  }
  absl::Status Rename(Slice from, Slice to) override {
    WR_ASSIGN_OR_RETURN(const std::string old_place, Locate(from));
    WR_ASSIGN_OR_RETURN(const std::string new_place, Locate(to));
    return Call("rename", from, [&] {
      return ::renameat(dir_, old_place.c_str(), dir_, new_place.c_str());
    });
  }
  absl::Status Link(Slice from, Slice to) override {
    WR_ASSIGN_OR_RETURN(const std::string old_place, Locate(from));
    WR_ASSIGN_OR_RETURN(const std::string new_place, Locate(to));
    return Call("link", from, [&] {
      return ::linkat(dir_, old_place.c_str(), dir_, new_place.c_str(), 0);
    });
  }
  absl::Status MakeDirectory(Slice path) override {
    WR_ASSIGN_OR_RETURN(const std::string place, Locate(path));
    return Call("mkdir", path,
                [&] { return ::mkdirat(dir_, place.c_str(), kDirectoryMode); });
  }
  absl::StatusOr<std::vector<std::string>> List(Slice path) override {
    WR_ASSIGN_OR_RETURN(const std::string place, Locate(path));
    std::vector<std::string> names;
    WR_RETURN_IF_ERROR(
        Call("list", path, [&] { return ReadNames(place, &names); }));
    std::sort(names.begin(), names.end());
    return names;
  }
  absl::StatusOr<env::FileStat> Stat(Slice path) override {
    WR_ASSIGN_OR_RETURN(const std::string place, Locate(path));
    struct stat info{};
    WR_RETURN_IF_ERROR(Call("stat", path, [&] {
      return ::fstatat(dir_, place.c_str(), &info, AT_SYMLINK_NOFOLLOW);
    }));
    return env::FileStat{.size = std::uint64_t(info.st_size),
                         .is_directory = S_ISDIR(info.st_mode)};
  }
  absl::Status SyncDirectory(Slice path) override {
    WR_ASSIGN_OR_RETURN(const std::string place, Locate(path));
    return Call("sync", path, [&] {
      const int fd = OpenDirectory(place);
      if (fd < 0) return fd;
      const int done = ::fsync(fd);
      const int error = errno;
      ::close(fd);
      errno = error;
      return done;
    });
  }
  std::uint64_t FreeBytes() const override {
    struct statvfs info{};
    if (::fstatvfs(dir_, &info) != 0) return 0;
    return std::uint64_t{info.f_bavail} * info.f_frsize;
  }
  // The file system does not report the properties of its device, so return the
  // defaults of DeviceInfo.
  env::DeviceInfo Device() const override { return {}; }

 private:
  static int FlagsOf(const env::OpenOptions& options) {
    int flags = O_CLOEXEC | O_NOFOLLOW;
    flags |= options.read_only ? O_RDONLY : O_RDWR;
    if (options.create) flags |= O_CREAT;
    if (options.create && options.exclusive) flags |= O_EXCL;
    if (options.truncate) flags |= O_TRUNC;
    if (options.direct) flags |= O_DIRECT;
    if (options.data_sync) flags |= O_DSYNC;
    return flags;
  }
  // Returns `path` relative to the directory, as openat and similar calls need
  // it.
  static absl::StatusOr<std::string> Locate(Slice path) {
    const auto refuse = [path] {
      return absl::InvalidArgumentError(
          absl::StrCat("invalid path \"", path,
                       "\": it must be absolute, without . and .."));
    };
    if (path.empty() || path[0] != '/') return refuse();
    if (path == "/") return std::string(".");
    const Slice inside = path.substr(1);
    for (const Slice name : absl::StrSplit(inside, '/')) {
      if (name.empty() || name == "." || name == "..") return refuse();
    }
    return std::string(inside);
  }
  int OpenDirectory(const std::string& place) const {
    return ::openat(dir_, place.c_str(),
                    O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
  }
  int ReadNames(const std::string& place,
                std::vector<std::string>* names) const {
    const int fd = OpenDirectory(place);
    if (fd < 0) return fd;
    DIR* const directory = ::fdopendir(fd);
    if (directory == nullptr) return -1;
    errno = 0;
    while (const dirent* entry = ::readdir(directory)) {
      const Slice name(entry->d_name);
      if (name != "." && name != "..") names->emplace_back(name);
    }
    const int error = errno;
    ::closedir(directory);
    errno = error;
    return error == 0 ? 0 : -1;
  }
  // `body` returns a negative number, and sets errno, if it fails.
  template <typename Body>
  absl::Status Call(Slice name, Slice path, Body body) {
    int error = 0;
    pool_->Run([&] { error = body() < 0 ? errno : 0; });
    if (error == 0) return absl::OkStatus();
    return StatusFromErrno(error, absl::StrCat(name, " ", path));
  }

  DiskPool* const pool_;
  const int dir_;
  const bool in_memory_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<env::FileSystem>> OpenFileSystem(
    const std::string& dir, DiskPool* pool) {
  const int fd = ::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return StatusFromErrno(errno, absl::StrCat("open ", dir));
  return std::make_unique<PosixFiles>(pool, fd);
}

}  // namespace wringer::posix

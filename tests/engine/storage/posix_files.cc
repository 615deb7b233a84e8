#include "tests/engine/storage/posix_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "absl/status/status.h"

namespace wringer::fakes {
namespace {

absl::Status Checked(int result, Slice what) {
  return result >= 0 ? absl::OkStatus() : absl::ErrnoToStatus(errno, what);
}

class PosixFile final : public env::File {
 public:
  PosixFile(int fd, std::uint64_t size) : fd_(fd), size_(size) {}
  ~PosixFile() override {
    Unmap();
    ::close(fd_);
  }

  absl::Status ReadAt(std::uint64_t offset, std::size_t n,
                      std::string* out) override {
    out->resize(offset < size_ ? std::min<std::uint64_t>(n, size_ - offset)
                               : 0);
    if (out->empty()) return absl::OkStatus();
    if (offset + out->size() > mapped_ && !Map()) {
      return absl::ErrnoToStatus(errno, "mmap");
    }
    std::memcpy(out->data(), map_ + offset, out->size());
    return absl::OkStatus();
  }
  absl::Status WriteAt(std::uint64_t offset, Slice bytes) override {
    const ssize_t put =
        ::pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (put != static_cast<ssize_t>(bytes.size())) {
      return absl::ErrnoToStatus(errno, "pwrite");
    }
    size_ = std::max(size_, offset + bytes.size());
    return absl::OkStatus();
  }
  absl::Status Truncate(std::uint64_t size) override {
    size_ = size;
    return Checked(::ftruncate(fd_, static_cast<off_t>(size)), "ftruncate");
  }
  // Does nothing: reserved space would count as used, and tmpfs does not need
  // it.
  absl::Status Allocate(std::uint64_t) override { return absl::OkStatus(); }
  absl::Status Sync() override { return Checked(::fsync(fd_), "fsync"); }
  absl::Status DataSync() override {
    return Checked(::fdatasync(fd_), "fdatasync");
  }
  std::uint64_t Size() const override { return size_; }
  void Advise(env::Advice) override {}

 private:
  // Maps more than the file has, so that it can grow without a new mapping.
  // Nobody reads behind the end of the file.
  bool Map() {
    Unmap();
    const std::uint64_t bytes = std::max<std::uint64_t>(2 * size_, 1 << 20);
    void* const map = ::mmap(nullptr, bytes, PROT_READ, MAP_SHARED, fd_, 0);
    if (map == MAP_FAILED) return false;
    map_ = static_cast<const char*>(map);
    mapped_ = bytes;
    return true;
  }
  void Unmap() {
    if (mapped_ > 0) ::munmap(const_cast<char*>(map_), mapped_);
    mapped_ = 0;
  }

  const int fd_;
  std::uint64_t size_;
  const char* map_ = nullptr;
  std::uint64_t mapped_ = 0;
};

class PosixFiles final : public env::FileSystem {
 public:
  explicit PosixFiles(std::string root) : root_(std::move(root)) {}

  absl::StatusOr<std::unique_ptr<env::File>> Open(
      Slice path, const env::OpenOptions& options) override {
    int flags = options.read_only ? O_RDONLY : O_RDWR;
    if (options.create) flags |= O_CREAT;
    if (options.exclusive) flags |= O_EXCL;
    if (options.truncate) flags |= O_TRUNC;
    const int fd = ::open(Full(path).c_str(), flags | O_CLOEXEC, 0644);
    if (fd < 0) return absl::ErrnoToStatus(errno, path);
    struct stat found = {};
    ::fstat(fd, &found);
    return std::make_unique<PosixFile>(
        fd, static_cast<std::uint64_t>(found.st_size));
  }
  absl::Status Remove(Slice path) override {
    return Checked(::remove(Full(path).c_str()), path);
  }
  absl::Status Rename(Slice from, Slice to) override {
    return Checked(::rename(Full(from).c_str(), Full(to).c_str()), from);
  }
  absl::Status Link(Slice from, Slice to) override {
    return Checked(::link(Full(from).c_str(), Full(to).c_str()), from);
  }
  absl::Status MakeDirectory(Slice path) override {
    return Checked(::mkdir(Full(path).c_str(), 0755), path);
  }
  absl::StatusOr<std::vector<std::string>> List(Slice path) override {
    DIR* const directory = ::opendir(Full(path).c_str());
    if (directory == nullptr) return absl::ErrnoToStatus(errno, path);
    std::vector<std::string> names;
    while (const dirent* entry = ::readdir(directory)) {
      const std::string name = entry->d_name;
      if (name != "." && name != "..") names.push_back(name);
    }
    ::closedir(directory);
    std::sort(names.begin(), names.end());
    return names;
  }
  absl::StatusOr<env::FileStat> Stat(Slice path) override {
    struct stat found = {};
    const absl::Status status =
        Checked(::stat(Full(path).c_str(), &found), path);
    if (!status.ok()) return status;
    return env::FileStat{.size = static_cast<std::uint64_t>(found.st_size),
                         .is_directory = S_ISDIR(found.st_mode)};
  }
  absl::Status SyncDirectory(Slice) override { return absl::OkStatus(); }
  std::uint64_t FreeBytes() const override { return std::uint64_t{1} << 40; }
  env::DeviceInfo Device() const override { return {}; }

 private:
  std::string Full(Slice path) const { return root_ + std::string(path); }

  const std::string root_;
};

}  // namespace

std::unique_ptr<env::FileSystem> NewPosixFiles(std::string directory) {
  return std::make_unique<PosixFiles>(std::move(directory));
}

}  // namespace wringer::fakes

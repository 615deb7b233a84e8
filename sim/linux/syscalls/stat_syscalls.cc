// Syscalls that describe files or set their times. They are real, but
// times, device numbers and inode numbers differ from run to run, and are
// replaced.
#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "sim/linux/syscalls/syscalls.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

constexpr unsigned kForeignDeviceNumber = 100;
constexpr std::uint64_t kBytesWithoutDisk = std::uint64_t{16} << 30;

struct FileIdentity {
  dev_t device = 0;
  std::uint64_t inode = 0;
  timespec modified{};
  // These three equal `modified` if they are unset.
  std::optional<timespec> changed{};
  std::optional<timespec> accessed{};
  std::optional<timespec> created{};
  // Of the host's users, a sandbox knows only the one who runs the supervisor.
  // So that it does not matter who that is, root owns all files of the host.
  unsigned owner = kGuestUser;
  // A backup of the host may add links to its files, so each shows one.
  nlink_t links = 1;
};

// What guests see in place of the real values in `status`.
FileIdentity IdentityOf(Kernel& kernel, const struct stat& status) {
  const int own = kernel.sandbox().NumberOfDevice(status.st_dev);
  const bool in_procfs = kernel.sandbox().IsProcfs(status.st_dev);
  FileIdentity identity{
      .device = makedev(0, own == 0 ? kForeignDeviceNumber : unsigned(own)),
      .inode = in_procfs  ? 1
               : own != 0 ? status.st_ino  // a new tmpfs counts from 1
                          : kernel.InodeNumber(KeyOf(status)),
      .modified = ToTimespec(kernel.started_at())};
  const DataDirectory* data = kernel.data_directory();
  if (const MirrorFile* file = data == nullptr ? nullptr : data->Find(status)) {
    identity.modified = ToTimespec(data->ModifiedAt(*file));
    if (const std::optional<FileOrigin> origin = data->OriginOf(*file)) {
      identity.inode = origin->inode;
      identity.created = ToTimespec(origin->created);
    }
  }
  if (const auto assigned = kernel.explicit_times().find(KeyOf(status));
      assigned != kernel.explicit_times().end()) {
    identity.accessed = assigned->second.accessed;
    identity.modified = assigned->second.modified.value_or(identity.modified);
    const std::optional<timespec>& changed = assigned->second.changed;
    if (changed && (assigned->second.modified ||
                    ToNanos(*changed) > ToNanos(identity.modified))) {
      identity.changed = changed;
    }
  }
  // Files of the host keep their times, because caches such as Python's compare
  // them. Those of directories differ between copies, and a file that a
  // container has written has a real time.
  const bool stored = S_ISDIR(status.st_mode) || S_ISLNK(status.st_mode) ||
                      (S_ISREG(status.st_mode) && status.st_nlink > 0);
  const Sandbox& sandbox = kernel.sandbox();
  const bool written = sandbox.container() != nullptr &&
                       sandbox.IsAfterRootCreation(status.st_mtim) &&
                       sandbox.IsAfterRootCreation(status.st_ctim);
  if (own == 0 && stored && !written && !S_ISDIR(status.st_mode)) {
    identity.modified = status.st_mtim;
  }
  if ((own != 0 && !in_procfs) || !stored) identity.links = status.st_nlink;
  if (own == 0 && (stored || S_ISCHR(status.st_mode))) identity.owner = 0;
  return identity;
}

// Hides what kind of file system the host keeps a file on.
void NormaliseSizes(mode_t mode, auto& size, auto& blocks, auto& block_size) {
  if (!S_ISDIR(mode) && !S_ISREG(mode) && !S_ISLNK(mode)) return;
  if (S_ISDIR(mode)) size = 4096;
  blocks = (size + 4095) / 4096 * 8;
  block_size = 4096;
}

// chown does nothing in a container, so each file belongs to whoever asks.
void SetOwner(const Thread& thread, const FileIdentity& identity, auto& user,
              auto& group) {
  const bool in_container = thread.kernel.sandbox().container() != nullptr;
  user = in_container ? thread.process.user_ids[1] : identity.owner;
  group = in_container ? thread.process.group_ids[1] : identity.owner;
}

Outcome Stat(Thread& thread) {
  // fstat never fails because of a path.
  const std::int64_t result =
      RunPathSyscall(thread, thread.call.number == SYS_newfstatat);
  if (result != 0) return result;
  const std::uint64_t at =
      thread.arg(thread.call.number == SYS_newfstatat ? 2 : 1);
  auto status = thread.tracee.Read<struct stat>(at);
  const FileIdentity identity = IdentityOf(thread.kernel, status);
  if (thread.kernel.sandbox().NumberOfDevice(status.st_dev) == 0) {
    NormaliseSizes(status.st_mode, status.st_size, status.st_blocks,
                   status.st_blksize);
  }
  status.st_dev = identity.device;
  status.st_ino = identity.inode;
  status.st_nlink = identity.links;
  SetOwner(thread, identity, status.st_uid, status.st_gid);
  status.st_mtim = identity.modified;
  status.st_ctim = identity.changed.value_or(identity.modified);
  status.st_atim = identity.accessed.value_or(identity.modified);
  thread.tracee.Write(at, status);
  return 0;
}

Outcome Statx(Thread& thread) {
  const std::int64_t result = RunPathSyscall(thread, /*has_dirfd=*/true);
  if (result != 0) return result;
  auto extended = thread.tracee.Read<struct statx>(thread.arg(4));
  struct stat status{};
  status.st_dev = makedev(extended.stx_dev_major, extended.stx_dev_minor);
  status.st_ino = extended.stx_ino;
  status.st_mode = extended.stx_mode;
  status.st_nlink = extended.stx_nlink;
  status.st_mtim = {extended.stx_mtime.tv_sec, extended.stx_mtime.tv_nsec};
  status.st_ctim = {extended.stx_ctime.tv_sec, extended.stx_ctime.tv_nsec};
  const FileIdentity identity = IdentityOf(thread.kernel, status);
  extended.stx_mask &= STATX_BASIC_STATS | STATX_BTIME;
  if (thread.kernel.sandbox().NumberOfDevice(status.st_dev) == 0) {
    NormaliseSizes(status.st_mode, extended.stx_size, extended.stx_blocks,
                   extended.stx_blksize);
    extended.stx_mask = STATX_BASIC_STATS | STATX_BTIME;
    extended.stx_attributes = extended.stx_attributes_mask = 0;
  }
  extended.stx_dev_major = major(identity.device);
  extended.stx_dev_minor = minor(identity.device);
  extended.stx_ino = identity.inode;
  extended.stx_nlink = std::uint32_t(identity.links);
  SetOwner(thread, identity, extended.stx_uid, extended.stx_gid);
  const auto stamp = [&](const std::optional<timespec>& time) {
    const timespec value = time.value_or(identity.modified);
    return statx_timestamp{value.tv_sec, std::uint32_t(value.tv_nsec), 0};
  };
  extended.stx_mtime = stamp(identity.modified);
  extended.stx_ctime = stamp(identity.changed);
  extended.stx_atime = stamp(identity.accessed);
  extended.stx_btime = stamp(identity.created);
  // The id of the mount, and newer fields, follow the device.
  std::string bytes(reinterpret_cast<const char*>(&extended),
                    offsetof(struct statx, stx_dev_minor) + 4);
  bytes.resize(sizeof extended);
  thread.tracee.WriteBytes(thread.arg(4), bytes);
  return 0;
}

// The access time (`index` 0) or modification time (1) in the array at `times`,
// in the format of the thread's call. Nothing for UTIME_OMIT.
std::optional<timespec> RequestedTime(const Thread& thread, std::uint64_t times,
                                      std::uint64_t index) {
  const Tracee& tracee = thread.tracee;
  timespec time{0, UTIME_NOW};
  if (times != 0 && thread.call.number == SYS_utimensat) {
    time = tracee.Read<timespec>(times + index * sizeof(timespec));
  } else if (times != 0 && thread.call.number == SYS_utime) {
    time = {tracee.Read<time_t>(times + index * sizeof(time_t)), 0};
  } else if (times != 0) {
    const auto value = tracee.Read<timeval>(times + index * sizeof(timeval));
    time = {value.tv_sec, value.tv_usec * kMicrosecond};
  }
  if (time.tv_nsec == UTIME_OMIT) return std::nullopt;
  if (time.tv_nsec != UTIME_NOW) return time;
  return ToTimespec(thread.kernel.clocks().Read(CLOCK_REALTIME));
}

// Updates the change time of the file, and returns its times. Returns null if
// it is missing, or on a file system that may reuse its inode number.
ExplicitFileTimes* UpdateChangeTime(Kernel& kernel,
                                    const std::optional<struct stat>& status) {
  const Sandbox& sandbox = kernel.sandbox();
  if (!status || (sandbox.NumberOfDevice(status->st_dev) == 0 &&
                  sandbox.container() == nullptr)) {
    return nullptr;
  }
  ExplicitFileTimes& times = kernel.explicit_times()[KeyOf(*status)];
  times.changed = ToTimespec(kernel.clocks().Read(CLOCK_REALTIME));
  return &times;
}

// The disk keeps the time of a file for as long as that has a name.
void SetModified(Kernel& kernel, const struct stat& status, timespec time,
                 ExplicitFileTimes* assigned) {
  DataDirectory* const data = kernel.data_directory();
  const MirrorFile* const file = data == nullptr ? nullptr : data->Find(status);
  if (file != nullptr && status.st_nlink > 0) {
    data->SetModified(*file, ToNanos(time));
    assigned->modified.reset();
  } else {
    assigned->modified = time;
  }
}

// Some servers use the change time of a file as the heartbeat of a worker.
Outcome Chmod(Thread& thread) {
  Outcome outcome = RunDiskSyscall(thread);
  if (outcome.kind == Outcome::Kind::kPassThrough)
    outcome = thread.tracee.RunSyscall();
  if (outcome.blocks() || outcome.result != 0) return outcome;
  const long number = thread.call.number;
  UpdateChangeTime(
      thread.kernel,
      number == SYS_fchmod
          ? OpenFile(thread, thread.int_arg(0)).status
          : thread.kernel.sandbox().Stat(
                number == SYS_chmod
                    ? GuestPath(thread, AT_FDCWD, thread.arg(0))
                    : GuestPath(thread, thread.int_arg(0), thread.arg(1))));
  return outcome;
}

// utimensat, futimesat, utimes and utime.
Outcome Utimensat(Thread& thread) {
  Kernel& kernel = thread.kernel;
  const long number = thread.call.number;
  const bool has_dirfd = number == SYS_utimensat || number == SYS_futimesat;
  const int folder = has_dirfd ? thread.int_arg(0) : AT_FDCWD;
  const std::uint64_t path = thread.arg(has_dirfd ? 1 : 0);
  const std::uint64_t times = thread.arg(has_dirfd ? 2 : 1);
  if (const std::int64_t result = thread.tracee.RunSyscall(); result != 0) {
    return result;
  }
  const bool follows =
      number != SYS_utimensat || (thread.arg(3) & AT_SYMLINK_NOFOLLOW) == 0;
  const std::optional<struct stat> status =
      path == 0 ? OpenFile(thread, folder).status
                : kernel.sandbox().Stat(GuestPath(thread, folder, path),
                                        follows ? 0 : O_NOFOLLOW);
  ExplicitFileTimes* const noted = UpdateChangeTime(kernel, status);
  if (noted == nullptr) return 0;
  const FileIdentity before = IdentityOf(kernel, *status);
  ExplicitFileTimes& assigned = *noted;
  assigned.accessed = RequestedTime(thread, times, 0)
                          .value_or(before.accessed.value_or(before.modified));
  const std::optional<timespec> modified = RequestedTime(thread, times, 1);
  if (!modified) return 0;
  SetModified(kernel, *status, *modified, &assigned);
  return 0;
}

// Every file system looks like the node's disk.
Outcome Statfs(Thread& thread) {
  const std::int64_t result = thread.tracee.RunSyscall();
  if (result != 0) return result;
  const DataDirectory* data = thread.kernel.data_directory();
  const std::uint64_t all =
      data == nullptr ? kBytesWithoutDisk : data->TotalBytes();
  struct statfs facts{};
  facts.f_type = EXT4_SUPER_MAGIC;
  facts.f_bsize = facts.f_frsize = kPageBytes;
  facts.f_blocks = facts.f_files = all / kPageBytes;
  facts.f_bfree = facts.f_bavail = facts.f_ffree =
      (data == nullptr ? all : data->FreeBytes()) / kPageBytes;
  facts.f_namelen = NAME_MAX;
  thread.tracee.Write(thread.arg(1), facts);
  return 0;
}

// The position after an entry in a directory of the host or of an image. All
// file systems can seek that far.
constexpr off_t kEndOfListing = (off_t{1} << 40) + 3;
off_t ListingPosition(Slice name) {
  return name == "." ? 1 : name == ".." ? 2 : off_t(Hash64(name) >> 24) + 3;
}

// The real order depends on the file system, and on the history of the copy. So
// entries are listed by the hash of their name. The real descriptor keeps the
// last hash, which stays valid if files are removed between two calls.
Outcome ListInFixedOrder(Thread& thread, const OpenFile& folder) {
  const int directory = folder.descriptor_copy.get();
  off_t position = ::lseek(directory, 0, SEEK_CUR);
  if (position < 0) return -errno;
  if (position == kEndOfListing) return 0;
  DIR* const real =
      ::opendir(absl::StrCat("/proc/self/fd/", directory).c_str());
  if (real == nullptr) return -errno;
  std::set<std::pair<off_t, std::string>> left;
  while (const dirent* entry = ::readdir(real)) {
    const off_t next = ListingPosition(entry->d_name);
    if (next > position) left.emplace(next, entry->d_name);
  }
  ::closedir(real);
  NoteHostFile(thread, &HostUsage::listed_directories,
               GuestPath(thread, thread.int_arg(0), ""), folder.status);
  std::string bytes;
  for (; !left.empty(); left.erase(left.begin())) {
    const auto& [next, name] = *left.begin();
    const std::size_t size =
        (offsetof(dirent64, d_name) + name.size() + 8) / 8 * 8;
    if (bytes.size() + size > std::uint32_t(thread.arg(2))) break;
    struct stat status{};
    ::fstatat(directory, name.c_str(), &status, AT_SYMLINK_NOFOLLOW);
    dirent64 entry{};
    entry.d_ino = IdentityOf(thread.kernel, status).inode;
    entry.d_off = position = next;
    entry.d_reclen = std::uint16_t(size);
    entry.d_type = std::uint8_t(IFTODT(status.st_mode));
    name.copy(entry.d_name, NAME_MAX);
    bytes.append(reinterpret_cast<const char*>(&entry), size);
  }
  if (bytes.empty()) return left.empty() ? 0 : -EINVAL;
  if (!thread.tracee.WriteBytes(thread.arg(1), bytes)) return -EFAULT;
  if (::lseek(directory, left.empty() ? kEndOfListing : position, SEEK_SET) <
      0) {
    return thread.FailAsUnsupported("a non-seekable directory", errno);
  }
  return std::int64_t(bytes.size());
}

Outcome Getdents64(Thread& thread) {
  const OpenFile folder(thread, thread.int_arg(0));
  if (S_ISDIR(folder.status.st_mode) &&
      thread.kernel.sandbox().NumberOfDevice(folder.status.st_dev) == 0) {
    return ListInFixedOrder(thread, folder);
  }
  const std::int64_t size = thread.tracee.RunSyscall();
  struct stat listed = folder.status;
  for (std::int64_t at = 0; at < size;) {
    const std::uint64_t entry = thread.arg(1) + std::uint64_t(at);
    listed.st_ino = thread.tracee.Read<ino64_t>(entry);
    thread.tracee.Write(entry,
                        ino64_t{IdentityOf(thread.kernel, listed).inode});
    at +=
        thread.tracee.Read<std::uint16_t>(entry + offsetof(dirent64, d_reclen));
  }
  return size;
}

// A link in /proc/PID/fd may be "pipe:[1234]", with a real inode number. Its
// length depends on the host, so the guest's buffer is restored first.
Outcome Readlink(Thread& thread) {
  const bool has_dirfd = thread.call.number == SYS_readlinkat;
  const std::uint64_t at = thread.arg(has_dirfd ? 2 : 1);
  constexpr std::size_t kMaxTargetBytes = 32;
  const std::string before = thread.tracee.ReadBytes(
      at, std::min<std::size_t>(kMaxTargetBytes,
                                std::uint32_t(thread.arg(has_dirfd ? 3 : 2))));
  const std::int64_t size = RunPathSyscall(thread, has_dirfd);
  if (size <= 0) return size;
  const std::string target = thread.tracee.ReadBytes(at, std::size_t(size));
  if (!absl::StartsWith(target, "pipe:[") &&
      !absl::StartsWith(target, "socket:[")) {
    return size;
  }
  const std::optional<struct stat> status =
      StatAsThread(thread.tracee.id(), has_dirfd ? thread.int_arg(0) : AT_FDCWD,
                   thread.tracee.ReadPath(thread.arg(has_dirfd ? 1 : 0)));
  if (!status) return size;
  const std::string replaced =
      absl::StrCat(target.substr(0, target.find('[') + 1),
                   thread.kernel.InodeNumber(KeyOf(*status)), "]")
          .substr(0, before.size());
  thread.tracee.WriteBytes(at, replaced + before.substr(replaced.size()));
  return std::int64_t(replaced.size());
}

}  // namespace

void TouchAfterTruncate(Kernel& kernel, const std::string& path) {
  const std::optional<struct stat> status = kernel.sandbox().Stat(path);
  if (!status || S_ISCHR(status->st_mode)) return;
  if (ExplicitFileTimes* const times = UpdateChangeTime(kernel, status)) {
    SetModified(kernel, *status, *times->changed, times);
  }
}

void NoteWrite(Kernel& kernel, const OpenFile& file) {
  if (!file.valid() || !S_ISREG(file.status.st_mode) ||
      (::fcntl(file.descriptor_copy.get(), F_GETFL) & O_ACCMODE) == O_RDONLY) {
    return;
  }
  const DataDirectory* const data = kernel.data_directory();
  if (data != nullptr && file.status.st_nlink > 0 &&
      data->Find(file.status) != nullptr) {
    // The disk keeps the time, even if the file had no name before.
    const auto assigned = kernel.explicit_times().find(KeyOf(file.status));
    if (assigned != kernel.explicit_times().end())
      assigned->second.modified.reset();
  } else if (ExplicitFileTimes* const times =
                 UpdateChangeTime(kernel, file.status)) {
    times->modified = times->changed;
  }
}

void AddStatSyscalls(SyscallTable* table) {
  constexpr SupportStatus kSimulatedTimes = Partial(
      "Outside the disk, as in `/tmp`, writes through a mapping and changes of "
      "a directory's entries do not update the modification time. "
      "The change time is updated with it, and by "
      "`chmod` and `utimensat`, but not by `chown`, links or renames. The "
      "access time equals the modification time until a program sets it. A "
      "restart resets the change and access times.");
  table->Handle({SYS_stat, SYS_lstat, SYS_fstat, SYS_newfstatat}, Stat,
                kSimulatedTimes);
  table->Handle({SYS_statx}, Statx, kSimulatedTimes);
  table->Handle({SYS_utimensat, SYS_futimesat, SYS_utimes, SYS_utime},
                Utimensat);
  table->Handle({SYS_chmod, SYS_fchmod, SYS_fchmodat, kFchmodat2}, Chmod);
  table->Handle(
      {SYS_statfs, SYS_fstatfs}, Statfs,
      Partial("Every file system looks like the node's disk, with ext4."));
  table->MarkUnsupported({SYS_getdents}, kNotImplemented);
  table->Handle({SYS_getdents64}, Getdents64);
  table->Handle({SYS_readlink, SYS_readlinkat}, Readlink);
}

}  // namespace wringer::sim::guest

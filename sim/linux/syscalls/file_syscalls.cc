// Syscalls that open, name, map, lock and sync files.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "sim/linux/kernel/closed_files.h"
#include "sim/linux/syscalls/internet_socket.h"
#include "sim/linux/syscalls/proc_files.h"
#include "sim/linux/syscalls/sync_errors.h"
#include "sim/linux/syscalls/syscalls.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::guest {
namespace {

// The path on the node's disk; nothing if `path` is not in the data directory
// or a volume.
std::optional<std::string> PathOnDisk(const Thread& thread, Slice path) {
  const Container* const container = thread.kernel.sandbox().container();
  if (container == nullptr) {
    if (!IsAtOrUnder(path, kDataMountPoint)) return std::nullopt;
    path.remove_prefix(Slice(kDataMountPoint).size());
    return path.empty() ? "/" : std::string(path);
  }
  std::size_t innermost = 0;
  const auto covers = [&](const std::string& target) {
    if (target.size() <= innermost || !IsAtOrUnder(path, target)) return false;
    innermost = target.size();
    return true;
  };
  for (const BindMount& mount : container->mounts) covers(mount.target);
  for (const std::string& target : container->tmpfs) covers(target);
  std::optional<std::string> found;
  for (const Volume& volume : container->volumes) {
    if (covers(volume.target))
      found = absl::StrCat(volume.path_on_disk, path.substr(innermost));
  }
  return found == "" ? "/" : found;
}

bool SetsModificationTime(long number) {
  constexpr long kCalls[] = {SYS_open,  SYS_openat,  SYS_creat,
                             SYS_mkdir, SYS_mkdirat, SYS_truncate};
  return std::ranges::count(kCalls, number) != 0;
}

// Faults select a rename or a link by its `old_path`, as triggers do.
Outcome ChangeDirectoryEntry(Thread& thread, const std::string& guest_path,
                             const std::string& old_path = "") {
  const Outcome outcome = RunDiskSyscall(
      thread, [&](DataDirectory& data, const TracedSyscall& call) {
        const std::optional<std::string> path = PathOnDisk(thread, guest_path);
        return path ? data.CheckBeforeNameChange(
                          call, *path,
                          PathOnDisk(thread, old_path).value_or(*path))
                    : nullptr;
      });
  if (outcome.blocks()) return outcome;
  const std::int64_t result = outcome.kind == Outcome::Kind::kPassThrough
                                  ? thread.tracee.RunSyscall()
                                  : outcome.result;
  if (result == -ENOENT) {
    thread.kernel.start_log().AddFailedWrite(thread.process.program,
                                             guest_path);
  }
  if (result >= 0 && SetsModificationTime(thread.call.number)) {
    TouchAfterTruncate(thread.kernel, guest_path);
  }
  return NotePathError(thread, guest_path, result);
}

// The arguments kPaths are the paths that the call changes. If kAt, the
// descriptor of its directory comes before each.
template <bool kAt, std::size_t... kPaths>
Outcome DirectoryEntrySyscall(Thread& thread) {
  if (thread.call.one_time_work_done) return RunDiskSyscall(thread);
  std::string path;
  std::string old_path;
  for (const std::size_t argument : {kPaths...}) {
    const int directory = kAt ? thread.int_arg(argument - 1) : AT_FDCWD;
    old_path =
        std::exchange(path, GuestPath(thread, directory, thread.arg(argument)));
  }
  return ChangeDirectoryEntry(thread, path, old_path);
}

// --------------------------------------------------------------------- open

bool IsHostFile(const Thread& thread, const struct stat& status) {
  const Sandbox& sandbox = thread.kernel.sandbox();
  return S_ISREG(status.st_mode) && status.st_nlink > 0 &&
         sandbox.NumberOfDevice(status.st_dev) == 0;
}

// True if the FIFO has a writer, or has had one since `reader` was opened.
bool FifoHasHadWriter(const Descriptor& reader) {
  if (reader.Poll(POLLIN) != 0) return true;
  // The FIFO is empty, so this consumes nothing. Without a writer it returns 0.
  char byte = 0;
  return ::read(reader.get(), &byte, 1) != 0;
}

// The real call runs with O_NONBLOCK. A writer repeats it until there is a
// reader. A reader keeps its descriptor in call.result until there is a writer.
// Both wait for WakeEvent::kResourceReleased. `at` is the index of the path
// argument.
Outcome OpenFifo(Thread& thread, std::size_t at, int flags) {
  SyscallState& call = thread.call;
  const bool waits = (flags & (O_NONBLOCK | O_PATH)) == 0;
  if (call.items_done == 0) {
    if (IsInHostDirectory(thread, at == 1 ? thread.int_arg(0) : AT_FDCWD,
                          thread.tracee.ReadPath(thread.arg(at)))) {
      return thread.Refuse("open of a FIFO on the host", EACCES);
    }
    call.result = thread.tracee.RunOtherSyscall(
        SYS_openat, {at == 1 ? thread.arg(0) : std::uint64_t(AT_FDCWD),
                     thread.arg(at), std::uint64_t(flags | O_NONBLOCK)});
    if (call.result == -ENXIO && waits)
      return thread.BlockUntil(WakeEvent::kResourceReleased);
    if (call.result < 0) return call.result;
    thread.kernel.WakeAll(WakeEvent::kResourceReleased);
    if (!waits) return call.result;
    call.items_done = 1;
    thread.tracee.ReenterSyscall();
  }
  const OpenFile file(thread, int(call.result));
  if ((flags & O_ACCMODE) != O_RDONLY ||
      FifoHasHadWriter(file.descriptor_copy)) {
    ::fcntl(file.descriptor_copy.get(), F_SETFL,
            ::fcntl(file.descriptor_copy.get(), F_GETFL) & ~O_NONBLOCK);
    return call.result;
  }
  if (thread.HasSignal()) {
    thread.tracee.RunOtherSyscall(SYS_close, {std::uint64_t(call.result)});
    thread.tracee.ReenterSyscall();
    return thread.Interrupt(/*restarts=*/true);
  }
  call.awaited_event = WakeEvent::kResourceReleased;
  return Outcome::Block();
}

Outcome Open(Thread& thread) {
  if (thread.call.one_time_work_done) return RunDiskSyscall(thread);
  const long number = thread.call.number;
  const std::size_t at = number == SYS_openat ? 1 : 0;
  const int flags =
      number == SYS_creat ? O_WRONLY | O_TRUNC : thread.int_arg(at + 1);
  if (thread.call.items_done != 0) return OpenFifo(thread, at, flags);
  const std::string path =
      GuestPath(thread, at == 1 ? thread.int_arg(0) : AT_FDCWD, thread.arg(at));
  if (const std::optional<Outcome> outcome =
          OpenProcFile(thread, path, flags)) {
    return *outcome;
  }
  const std::optional<struct stat> status = thread.kernel.sandbox().Stat(path);
  if (status && S_ISFIFO(status->st_mode)) return OpenFifo(thread, at, flags);
  if ((flags & O_TRUNC) != 0 || (flags & O_TMPFILE) == O_TMPFILE ||
      ((flags & O_CREAT) != 0 && !status)) {
    return ChangeDirectoryEntry(thread, path);
  }
  const std::int64_t result =
      NotePathError(thread, path, thread.tracee.RunSyscall());
  if (result < 0) return result;
  if (const OpenFile file(thread, int(result));
      IsHostFile(thread, file.status)) {
    NoteHostFile(thread, &HostUsage::opened_files,
                 GuestPath(thread, int(result), ""), file.status);
  }
  return result;
}

// ------------------------------------------------------------- other changes

Outcome FtruncateOrFallocate(Thread& thread) {
  if (thread.call.number == SYS_fallocate &&
      (thread.arg(1) & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE)) !=
          0) {
    return thread.Refuse("fallocate that collapses or inserts a range",
                         EOPNOTSUPP);
  }
  if (!thread.call.one_time_work_done)
    NoteWrite(thread.kernel, OpenFile(thread, thread.int_arg(0)));
  return RunDiskSyscall(
      thread, [&](DataDirectory& data, const TracedSyscall& call) {
        const bool allocates = call.number == SYS_fallocate &&
                               (thread.arg(1) & FALLOC_FL_PUNCH_HOLE) == 0;
        return data.CheckBeforeWrite(
            *call.file, allocates ? thread.arg(2) + thread.arg(3) : 0);
      });
}

Outcome Chown(Thread& thread) {
  const Outcome outcome = RunDiskSyscall(thread);
  return DenyUnmappedIds(thread, outcome.kind == Outcome::Kind::kPassThrough
                                     ? thread.tracee.RunSyscall()
                                     : outcome);
}

// The real calls would sync the disks of the host.
Outcome Sync(Thread& thread) {
  DataDirectory* const data = thread.kernel.data_directory();
  if (data == nullptr) return 0;
  data->SyncAll();
  if (thread.call.number != SYS_syncfs) return 0;
  const OpenFile file(thread, thread.int_arg(0));
  if (!file.valid()) return -EBADF;
  if (data->Find(file.status) == nullptr || !data->TakeWriteBackFailure())
    return 0;
  thread.kernel.NoteDiskError("syncfs", "", EIO);
  return -EIO;
}

Outcome InotifyAddWatch(Thread& thread) {
  DataDirectory* const data = thread.kernel.data_directory();
  const std::optional<struct stat> status =
      thread.kernel.sandbox().Stat(GuestPath(thread, AT_FDCWD, thread.arg(1)));
  if (data != nullptr && status) data->NoteWatch(*status);
  return Outcome::PassThrough();
}

Outcome Mmap(Thread& thread) {
  if ((thread.arg(3) & MAP_ANONYMOUS) != 0) return Outcome::PassThrough();
  if ((thread.arg(3) & MAP_SHARED) != 0) return RunDiskSyscall(thread);
  const std::int64_t address = thread.tracee.RunSyscall();
  if (address < 0) return address;
  RegisterCodeMapping(thread, {.path = GuestPath(thread, thread.int_arg(4), ""),
                               .address = std::uint64_t(address),
                               .size = thread.arg(1),
                               .offset = thread.arg(5)});
  return address;
}

void HoldFilesBeforeClose(Thread& thread) {
  const auto first = std::uint32_t(thread.arg(0));
  const auto second = std::uint32_t(thread.arg(1));
  if (thread.call.number == SYS_close) {
    HoldFilesOfBlockedSyscalls(thread.process, first, first);
  } else if (thread.call.number != SYS_close_range) {
    if (first != second)
      HoldFilesOfBlockedSyscalls(thread.process, second, second);
  } else if (thread.int_arg(2) == 0) {
    // With a flag, close_range leaves the descriptors of other threads open.
    HoldFilesOfBlockedSyscalls(thread.process, first, second);
  }
}

Outcome Close(Thread& thread) {
  HoldFilesBeforeClose(thread);
  if (thread.call.number != SYS_close_range) {
    thread.process.unreported_sync_errors.erase(
        thread.int_arg(thread.call.number == SYS_close ? 0 : 1));
  }
  thread.kernel.WakeAll(WakeEvent::kResourceReleased);
  const bool closes_socket =
      thread.call.number == SYS_close && !thread.call.one_time_work_done &&
      OpenFile(thread, thread.int_arg(0)).As<InternetSocket>() != nullptr;
  if (closes_socket) {
    // The next call must find the port free, and a local peer at its end.
    const std::int64_t result = thread.tracee.RunSyscall();
    thread.kernel.virtual_files().RemoveClosed();
    return result;
  }
  return thread.call.number == SYS_close_range ? Outcome::PassThrough()
                                               : RunDiskSyscall(thread);
}

// -------------------------------------------------------------------- locks

// `trying` is the call that fails where the guest's would wait.
Outcome WaitForLock(Thread& thread, const Arguments& trying) {
  const std::int64_t result =
      thread.tracee.RunOtherSyscall(thread.call.number, trying);
  if (result == -EAGAIN) return thread.BlockUntil(WakeEvent::kResourceReleased);
  thread.kernel.WakeAll(WakeEvent::kResourceReleased);
  return result;
}

Outcome Flock(Thread& thread) {
  if ((thread.arg(1) & LOCK_NB) == 0) {
    return WaitForLock(thread, {thread.arg(0), thread.arg(1) | LOCK_NB});
  }
  thread.kernel.WakeAll(WakeEvent::kResourceReleased);
  return Outcome::PassThrough();
}

// True if the process `holder` waits, directly or through others, for a record
// lock of the thread's process. A woken waiter checks this for itself.
bool WouldDeadlock(const Thread& thread, int holder) {
  std::vector<int> unvisited = {holder};
  std::set<int> visited;
  while (!unvisited.empty()) {
    const int id = unvisited.back();
    unvisited.pop_back();
    if (id == thread.process.id) return true;
    if (!visited.insert(id).second) continue;
    for (const auto& process : thread.kernel.processes()) {
      if (process->id != id) continue;
      for (const auto& waiter : process->threads) {
        if (waiter->state != Thread::State::kBlocked) continue;
        unvisited.push_back(waiter->call.lock_holder);
      }
    }
  }
  return false;
}

// F_SETLKW. Linux detects deadlocks only for this kind of lock.
Outcome WaitForRecordLock(Thread& thread) {
  Tracee& tracee = thread.tracee;
  const std::int64_t result = tracee.RunOtherSyscall(
      SYS_fcntl, {thread.arg(0), F_SETLK, thread.arg(2)});
  if (result != -EAGAIN) {
    thread.kernel.WakeAll(WakeEvent::kResourceReleased);
    // As on Linux, the lock is dropped if its descriptor has been closed.
    return thread.call.closed_files.empty() ? result : -EBADF;
  }
  char* const scratch = thread.kernel.sandbox().shared_page().scratch;
  auto lock = tracee.Read<struct flock>(thread.arg(2));
  std::memcpy(scratch, &lock, sizeof lock);
  tracee.InjectSyscall(kSyscallInstruction, SYS_fcntl,
                       {thread.arg(0), F_GETLK, kScratchAddress});
  std::memcpy(&lock, scratch, sizeof lock);
  thread.call.lock_holder = lock.l_type == F_UNLCK ? 0 : lock.l_pid;
  if (WouldDeadlock(thread, thread.call.lock_holder)) return -EDEADLK;
  return thread.BlockUntil(WakeEvent::kResourceReleased);
}

// `owner` is a process or thread, or a process group if it is negative. Any
// process may join a group.
void RecordSigioOwner(const Thread& thread, int owner) {
  for (const auto& process : thread.kernel.processes()) {
    for (const auto& member : process->threads) {
      if (owner < 0 || member->id == owner) process->may_receive_sigio = true;
    }
  }
}

Outcome Fcntl(Thread& thread) {
  switch (thread.int_arg(1)) {
    case F_SETLKW:
      return WaitForRecordLock(thread);
    case F_OFD_SETLKW:
      return WaitForLock(thread, {thread.arg(0), F_OFD_SETLK, thread.arg(2)});
    case F_SETLK:
    case F_OFD_SETLK:
      thread.kernel.WakeAll(WakeEvent::kResourceReleased);
      break;
    // Linux can be built or configured without these, and then says EINVAL.
    case F_SETLEASE:
      return thread.Refuse("fcntl with F_SETLEASE", EINVAL);
    case F_NOTIFY:
      return thread.Refuse("fcntl with F_NOTIFY", EINVAL);
    case F_SETOWN:
      RecordSigioOwner(thread, thread.int_arg(2));
      break;
    case F_SETOWN_EX: {
      const auto owner = thread.tracee.Read<f_owner_ex>(thread.arg(2));
      RecordSigioOwner(thread,
                       owner.type == F_OWNER_PGRP ? -owner.pid : owner.pid);
      break;
    }
    default:
      break;
  }
  return Outcome::PassThrough();
}

// The simulated disk reserves the space of an fallocate. The real file needs
// only the size, so it gets the last byte. tmpfs cannot zero a range, but a
// hole reads the same.
std::int64_t RunSparseFallocate(Thread& thread) {
  const auto offset = std::int64_t(thread.arg(2));
  const auto length = std::int64_t(thread.arg(3));
  const int mode = thread.int_arg(1);
  const bool zeroes = (mode & ~FALLOC_FL_KEEP_SIZE) == FALLOC_FL_ZERO_RANGE;
  if (thread.call.number != SYS_fallocate || (mode != 0 && !zeroes) ||
      offset < 0 || length <= 0) {
    return thread.tracee.RunSyscall();
  }
  if (zeroes) {
    const std::int64_t result = thread.tracee.RunOtherSyscall(
        SYS_fallocate,
        {thread.arg(0), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
         thread.arg(2), thread.arg(3)});
    if (result < 0 || (mode & FALLOC_FL_KEEP_SIZE) != 0) return result;
    thread.tracee.ReenterSyscall();
  }
  return thread.tracee.RunOtherSyscall(
      SYS_fallocate, {thread.arg(0), 0, thread.arg(2) + thread.arg(3) - 1, 1});
}

// -------------------------------------------------------------------- sites

// A connection is named after the server's port, because the client's differs
// from run to run.
std::string ConnectionName(const InternetSocket& socket) {
  if (socket.serving_port() != 0)
    return absl::StrCat(kSocketFile, " on ", socket.serving_port());
  const std::optional<Endpoint> peer = socket.peer();
  return peer ? absl::StrCat(kSocketFile, " to ", peer->port) : kSocketFile;
}

// The path that the call reads, changes or syncs; "" if there is none.
std::string AccessedPath(const Thread& thread) {
  using File = SiteSyscall::FileArgument;
  const auto site =
      std::ranges::find(kSiteSyscalls, Slice(SyscallName(thread.call.number)),
                        &SiteSyscall::name);
  if (site == kSiteSyscalls.end()) return "";
  if (site->file_argument == File::kDescriptor) {
    const OpenFile file(thread, thread.int_arg(0));
    if (const InternetSocket* const socket = file.As<InternetSocket>())
      return site->is_read_call ? "" : ConnectionName(*socket);
    if (file.virtual_file != nullptr && file.virtual_file->IsLogOutput())
      return site->is_read_call ? "" : kOutputFile;
    const bool on_disk =
        file.valid() && file.status.st_nlink > 0 &&
        thread.kernel.data_directory()->Find(file.status) != nullptr;
    return on_disk ? GuestPath(thread, thread.int_arg(0), "") : "";
  }
  const bool at = site->file_argument == File::kPathAt;
  const std::size_t path = at ? 1 : 0;
  if (site->is_open_call &&
      (thread.int_arg(path + 1) & (O_CREAT | O_TRUNC)) == 0) {
    return "";
  }
  return GuestPath(thread, at ? thread.int_arg(0) : AT_FDCWD, thread.arg(path));
}

}  // namespace

std::string SiteOfSyscall(const Thread& thread) {
  const std::string path = AccessedPath(thread);
  if (path.starts_with(kSocketFile) || path == kOutputFile) return path;
  const std::optional<std::string> on_disk = PathOnDisk(thread, path);
  return !on_disk ? "" : *on_disk == "/" ? "." : on_disk->substr(1);
}

std::string GuestPath(const Thread& thread, int directory,
                      const std::string& path) {
  std::filesystem::path full = path;
  if (!full.is_absolute()) {
    std::error_code error;
    const std::string link =
        directory == AT_FDCWD ? "cwd" : absl::StrCat("fd/", directory);
    full = std::filesystem::read_symlink(thread.tracee.ProcPath(link), error) /
           full;
  }
  std::string normal = full.lexically_normal();
  if (normal.size() > 1 && normal.back() == '/') normal.pop_back();
  return normal;
}

std::string GuestPath(const Thread& thread, int directory, std::uint64_t path) {
  return GuestPath(thread, directory, thread.tracee.ReadPath(path));
}

bool IsInHostDirectory(const Thread& thread, int directory,
                       const std::string& path) {
  const Descriptor file(
      OpenAsThread(thread.tracee.id(), directory, path, true));
  struct statvfs mount;
  struct stat status;
  return ::fstat(file.get(), &status) == 0 &&
         thread.kernel.sandbox().NumberOfDevice(status.st_dev) == 0 &&
         ::fstatvfs(file.get(), &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
}

std::int64_t NotePathError(Thread& thread, const std::string& path,
                           std::int64_t result) {
  if (result == -EROFS) thread.Refuse(absl::StrCat("write to ", path), EROFS);
  if (result == -ENOENT) {
    thread.kernel.start_log().AddMissingPath(thread.process.program, path);
    if (IsAtOrUnder(thread.kernel.sandbox().GuestPathOf(path),
                    kProjectDirectory)) {
      NoteHostPath(thread, &HostUsage::missing_paths, path);
    }
  }
  return result;
}

std::int64_t RunPathSyscall(Thread& thread, bool has_dirfd) {
  const std::int64_t result = thread.tracee.RunSyscall();
  if (result != -ENOENT && result != -EROFS) return result;
  const int directory = has_dirfd ? thread.int_arg(0) : AT_FDCWD;
  return NotePathError(
      thread, GuestPath(thread, directory, thread.arg(has_dirfd ? 1 : 0)),
      result);
}

void RegisterCodeMapping(Thread& thread, const CodeMapping& mapping) {
  const std::optional<struct stat> status =
      thread.kernel.sandbox().Stat(mapping.path);
  if (!status) return;
  if (IsHostFile(thread, *status)) {
    NoteHostFile(thread, &HostUsage::opened_files, mapping.path, *status);
    // A container can replace its files, or mount others over them.
    const Container* const container = thread.kernel.sandbox().container();
    thread.kernel.shared_state().random_device_patcher.Patch(
        thread.kernel.sandbox(), thread.tracee, mapping,
        container == nullptr
            ? ""
            : absl::StrCat(container->root, " ", status->st_size, " ",
                           status->st_mtime));
  }
  InsertBreakpoints(thread, mapping);
}

std::shared_ptr<DiskRequest> ApplyToDisk(Thread& thread,
                                         const TracedSyscall& call,
                                         std::int64_t result) {
  DataDirectory& data = *thread.kernel.data_directory();
  std::shared_ptr<DiskRequest> request = data.EndSyscall(call, result);
  if (const std::string problem = data.MismatchReason(); !problem.empty()) {
    thread.kernel.ReportUnsupported(
        thread.process,
        "a file change that the simulated disk cannot track: " + problem);
  }
  return request;
}

Outcome RunDiskSyscall(Thread& thread, DiskPrecheck admit) {
  DataDirectory* data = thread.kernel.data_directory();
  if (data == nullptr) return Outcome::PassThrough();
  SyscallState& call = thread.call;
  if (!call.one_time_work_done) {
    TracedSyscall traced;
    traced.thread = thread.tracee.id();
    traced.number = call.number;
    traced.arguments = call.arguments;
    if (!data->BeginSyscall(&traced)) return Outcome::PassThrough();
    if (call.disk_request == nullptr) call.disk_request = admit(*data, traced);
    if (call.disk_request != nullptr && !call.disk_request->done)
      return thread.WaitForDisk();
    if (call.disk_request != nullptr && call.disk_request->error == ENOSPC) {
      return thread.Refuse("allocation beyond the node's disk capacity",
                           ENOSPC);
    }
    if (call.disk_request != nullptr && call.disk_request->error != 0)
      return -call.disk_request->error;
    call.one_time_work_done = true;
    call.result = call.has_other_arguments ? thread.tracee.RunOtherSyscall(
                                                 call.number, call.arguments)
                                           : RunSparseFallocate(thread);
    call.disk_request =
        call.result < 0 ? nullptr : ApplyToDisk(thread, traced, call.result);
  }
  if (call.disk_request == nullptr) return call.result;
  if (!call.disk_request->done) return thread.WaitForDisk();
  if (const FileNumber synced = call.disk_request->synced_file;
      synced != 0 && TakeSyncErrorOfDescriptor(thread, synced))
    call.disk_request->error = EIO;
  return call.disk_request->error != 0 ? -call.disk_request->error
                                       : call.result;
}

Outcome RunDiskSyscall(Thread& thread) {
  return RunDiskSyscall(thread, [](DataDirectory&, const TracedSyscall&) {
    return std::shared_ptr<DiskRequest>();
  });
}

void AddFileSyscalls(SyscallTable* table) {
  const SyscallTable::Handler on_disk = RunDiskSyscall;
  table->Handle({SYS_open, SYS_openat, SYS_creat}, Open,
                Partial("A thread that waits to open a FIFO for writing does "
                        "not yet count as its writer, and can miss a reader "
                        "that closes the FIFO again at once."));
  table->Handle({SYS_mkdir, SYS_rmdir, SYS_unlink, SYS_mknod, SYS_truncate},
                DirectoryEntrySyscall<false, 0>);
  table->Handle({SYS_link, SYS_symlink}, DirectoryEntrySyscall<false, 1>);
  table->Handle({SYS_rename}, DirectoryEntrySyscall<false, 0, 1>);
  table->Handle({SYS_mkdirat, SYS_unlinkat, SYS_mknodat},
                DirectoryEntrySyscall<true, 1>);
  table->Handle({SYS_symlinkat}, DirectoryEntrySyscall<true, 2>);
  table->Handle({SYS_linkat}, DirectoryEntrySyscall<true, 3>);
  table->Handle({SYS_renameat, SYS_renameat2},
                DirectoryEntrySyscall<true, 1, 3>);
  table->Handle({SYS_ftruncate}, FtruncateOrFallocate);
  table->Handle({SYS_fallocate}, FtruncateOrFallocate,
                Partial("`FALLOC_FL_COLLAPSE_RANGE` and "
                        "`FALLOC_FL_INSERT_RANGE` are refused, as on Btrfs."));
  table->Handle(
      {SYS_fsync, SYS_fdatasync, SYS_msync, SYS_setxattr, SYS_lsetxattr,
       SYS_fsetxattr, SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr},
      on_disk);
  table->Handle({SYS_chown, SYS_fchown, SYS_lchown, SYS_fchownat}, Chown);
  table->Handle({SYS_sync, SYS_syncfs}, Sync,
                Partial("Takes no simulated time, and its own writes never "
                        "fail. `syncfs` reports earlier failures."));
  table->Handle({SYS_close, SYS_close_range, SYS_dup2, SYS_dup3}, Close);
  table->Handle({SYS_flock}, Flock);
  table->Handle(
      {SYS_fcntl}, Fcntl,
      Partial("`F_SETLEASE` and `F_NOTIFY` are refused. With `O_ASYNC`, a TCP "
              "or UDP socket may send more `SIGIO` than on Linux. If the owner "
              "is a process group, members that start after the `F_SETOWN` may "
              "be woken late."));
  table->HandleIf(
      SYS_mmap,
      {{3, MAP_SHARED | MAP_ANONYMOUS, MAP_SHARED}, {2, PROT_EXEC, PROT_EXEC}},
      Mmap,
      Partial("Reads through a mapping bypass the simulated disk. Writes reach "
              "it at the next sync, rename or crash."));
  // It may make a shared mapping of a file writable.
  table->HandleIf(SYS_mprotect, {{2, PROT_WRITE, PROT_WRITE}}, on_disk);
  table->Ignore({SYS_sync_file_range, SYS_fadvise64, SYS_readahead},
                "It is a hint, and guarantees nothing about durability.");
  table->LeaveUntrapped({SYS_lseek, SYS_getcwd});
  table->Handle({SYS_access, SYS_chdir}, [](Thread& thread) {
    return Outcome(RunPathSyscall(thread, /*has_dirfd=*/false));
  });
  table->Handle({SYS_faccessat, SYS_faccessat2}, [](Thread& thread) {
    return Outcome(RunPathSyscall(thread, /*has_dirfd=*/true));
  });
  table->PassThrough({SYS_dup, SYS_fchdir, SYS_getxattr, SYS_lgetxattr,
                      SYS_fgetxattr, SYS_listxattr, SYS_llistxattr,
                      SYS_flistxattr, SYS_memfd_create, SYS_inotify_init,
                      SYS_inotify_init1, SYS_inotify_rm_watch});
  table->Handle(
      {SYS_inotify_add_watch}, InotifyAddWatch,
      Partial("The supervisor reads files on the node's disk after they "
              "change, which causes extra events such as `IN_ACCESS`."));
  table->Refuse({SYS_openat2, SYS_name_to_handle_at}, kHasOlderAlternativeNote);
}

}  // namespace wringer::sim::guest

#include "sim/linux/tracer/syscall_failures.h"

#include <dirent.h>
#include <linux/kcmp.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

using OpenFile = WritebackErrors::OpenFile;

bool ShareDescriptors(pid_t a, pid_t b) {
  return a == b || ::syscall(SYS_kcmp, a, b, KCMP_FILES, 0, 0) == 0;
}

// Whether both descriptors came from the same open, through dup or fork.
bool IsSameOpenFile(const OpenFile& a, const OpenFile& b) {
  if (a.descriptor < 0 || b.descriptor < 0) {  // msync
    return ShareDescriptors(a.thread, b.thread);
  }
  if (a.descriptor == b.descriptor && ShareDescriptors(a.thread, b.thread)) {
    return true;
  }
  return ::syscall(SYS_kcmp, a.thread, b.thread, KCMP_FILE, a.descriptor,
                   b.descriptor) == 0;
}

std::set<FileNumber> UnsyncedFiles(const Recording& recording) {
  using Kind = FileOperation::Kind;
  std::set<FileNumber> files;
  for (const FileOperation& op : recording.operations) {
    if (op.kind == Kind::kWrite) {
      files.insert(op.file);
    } else if (op.kind == Kind::kSyncAll) {
      files.clear();
    } else if (op.is_sync() || op.kind == Kind::kFailedSync) {
      files.erase(op.file);
    }
  }
  return files;
}

// The descriptor through which a call syncs; -1: none.
int SyncedDescriptor(const TracedSyscall& call) {
  return call.number == SYS_msync || call.number == SYS_sync
             ? -1
             : int(call.arguments[0]);
}

}  // namespace

void WritebackErrors::Add(FileNumber file, std::vector<OpenFile> open,
                          std::optional<OpenFile> reported) {
  if (reported) {
    std::erase_if(
        open, [&](const OpenFile& o) { return IsSameOpenFile(o, *reported); });
  }
  losses_.push_back({file, std::move(open), reported.has_value()});
}

bool WritebackErrors::TakeError(FileNumber file, const OpenFile& caller) {
  bool fails = false;
  for (Loss& loss : losses_) {
    if (loss.file != file) continue;
    const std::size_t waited = std::erase_if(
        loss.unreported_descriptors,
        [&](const OpenFile& o) { return IsSameOpenFile(o, caller); });
    fails |= waited > 0 || !loss.reported;
    loss.reported = true;
  }
  return fails;
}

void WritebackErrors::NoteClose(const OpenFile& closed) {
  for (Loss& loss : losses_) {
    std::erase_if(loss.unreported_descriptors, [&](const OpenFile& o) {
      return o.descriptor == closed.descriptor &&
             ShareDescriptors(o.thread, closed.thread);
    });
  }
}

std::optional<long> SyscallFaultInjector::InjectedResult(
    const TracedSyscall& call, const std::set<pid_t>& processes) {
  // The tested program lists in a separate file what it acknowledges as
  // durable. Calls on this file do not fail, because it is outside the tested
  // directory. The exception is syncfs, which syncs the tested directory too.
  if (call.is_ack_file && call.number != SYS_syncfs) return std::nullopt;
  if (reader_.IsSync(call)) {
    const std::optional<long> result = InjectedSyncResult(call, processes);
    if (result) return result;
  }
  if (!reader_.NeedsSpace(call)) return std::nullopt;
  const std::size_t index = recording_.allocating_syscalls.size();
  recording_.allocating_syscalls.push_back(mirror_.operation_count());
  if (plan_.kind != SyscallFaultPlan::Kind::kDiskFull ||
      index < plan_.first_failing_call) {
    return std::nullopt;
  }
  // The write that fills the disk stores the pages that still fit.
  const std::uint64_t fits =
      index == plan_.first_failing_call ? reader_.BytesBeforeLastPage(call) : 0;
  return fits > 0 ? long(fits) : -ENOSPC;
}

std::optional<long> SyscallFaultInjector::InjectedSyncResult(
    const TracedSyscall& call, const std::set<pid_t>& processes) {
  const bool fails =
      plan_.kind == SyscallFaultPlan::Kind::kSyncFails &&
      recording_.sync_syscalls.size() == plan_.first_failing_call;
  recording_.sync_syscalls.push_back(mirror_.operation_count());
  if (fails) {
    LoseWrites(call, processes);
    // sync() has no result, so it cannot report an error.
    return call.number == SYS_sync ? 0 : -EIO;
  }
  if (writeback_errors_.empty() || call.number == SYS_sync) return std::nullopt;
  const FileNumber file =
      call.number == SYS_syncfs || call.file == nullptr ? 0 : call.file->number;
  return writeback_errors_.TakeError(file,
                                     {call.thread, SyncedDescriptor(call)})
             ? std::optional<long>(-EIO)
             : std::nullopt;
}

void SyscallFaultInjector::LoseWrites(const TracedSyscall& call,
                                      const std::set<pid_t>& processes) {
  const std::optional<OpenFile> caller =
      OpenFile{call.thread, SyncedDescriptor(call)};
  if (call.number == SYS_sync || call.number == SYS_syncfs) {
    for (const FileNumber file : UnsyncedFiles(recording_)) {
      writeback_errors_.Add(file, OpenDescriptorsOf(file, processes),
                            std::nullopt);
    }
    writeback_errors_.Add(0, OpenDescriptorsOf(0, processes),
                          call.number == SYS_sync ? std::nullopt : caller);
    return mirror_.NoteSync(nullptr, FileOperation::Kind::kFailedSync,
                            call.preceding_operations);
  }
  // A failed write with O_SYNC loses nothing: the call is skipped, so its bytes
  // are never recorded.
  if (!reader_.IsPlainSync(call)) return;
  writeback_errors_.Add(call.file->number,
                        OpenDescriptorsOf(call.file->number, processes),
                        caller);
  writeback_errors_.Add(0, OpenDescriptorsOf(0, processes), std::nullopt);
  mirror_.NoteSync(call.file, FileOperation::Kind::kFailedSync,
                   call.preceding_operations);
}

// Returns the descriptors that have `file` open. File 0 means any file of the
// directory.
std::vector<OpenFile> SyscallFaultInjector::OpenDescriptorsOf(
    FileNumber file, const std::set<pid_t>& processes) const {
  std::vector<OpenFile> found;
  for (const pid_t process : processes) {
    const std::string directory = absl::StrCat("/proc/", process, "/fd");
    DIR* const entries = ::opendir(directory.c_str());
    if (entries == nullptr) continue;
    while (const dirent* entry = ::readdir(entries)) {
      struct stat stat;
      int descriptor = 0;
      if (!absl::SimpleAtoi(entry->d_name, &descriptor) ||
          ::fstatat(::dirfd(entries), entry->d_name, &stat, 0) != 0) {
        continue;
      }
      const MirrorFile* open = mirror_.Find(KeyOf(stat));
      if (open == nullptr || (file != 0 && open->number != file)) continue;
      found.push_back({process, descriptor});
    }
    ::closedir(entries);
  }
  return found;
}

void SyscallFaultInjector::NoteClose(const TracedSyscall& call) {
  if (writeback_errors_.empty()) return;
  switch (call.number) {
    case SYS_close:
      return writeback_errors_.NoteClose({call.thread, int(call.arguments[0])});
#ifdef SYS_dup2
    case SYS_dup2:
#endif
    case SYS_dup3:
      return writeback_errors_.NoteClose({call.thread, int(call.arguments[1])});
    default:
      return;
  }
}

}  // namespace wringer::sim

#include "sim/linux/tracer/syscall_reader.h"

#include <fcntl.h>
#include <linux/falloc.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "sim/linux/tracer/host_io.h"
#include "sim/linux/tracer/script_lines.h"

namespace wringer::sim {
namespace {

const auto kPageOffsetMask = std::uint64_t(::getpagesize() - 1);  // a mask

using Kind = FileOperation::Kind;

std::uint64_t ReadTraceeUint64(pid_t thread, std::uint64_t address) {
  std::uint64_t value = 0;
  const std::size_t n = ReadMemory(thread, address, &value, sizeof value);
  return n == sizeof value ? value : 0;
}

// The path of the socket that a call of bind() creates; see ReadSocketPath.
std::string SocketPath(const TracedSyscall& call) {
  return ReadSocketPath(call.thread, call.arguments[1], call.arguments[2]);
}

constexpr std::uint64_t kAtFdCwd = std::uint64_t(AT_FDCWD);

bool WritesBytes(long call) {
  switch (call) {
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_fallocate:
    case SYS_copy_file_range:
    case SYS_sendfile:
    case SYS_splice:
      return true;
    default:
      return false;
  }
}

bool AddsNameOnly(long call) {
  switch (call) {
#ifdef SYS_open
    case SYS_link:
    case SYS_rename:
#endif
#ifdef SYS_renameat
    case SYS_renameat:
#endif
    case SYS_renameat2:
    case SYS_linkat:
      return true;
    default:
      return false;
  }
}

}  // namespace

SyscallReader::SyscallReader(TracedDirectoryMirror* mirror,
                             const std::string& acks,
                             PrintedAckCollector* printed)
    : mirror_(mirror),
      printed_acks_(printed),
      acks_fd_(::open(acks.c_str(), O_RDONLY | O_CLOEXEC)) {
  struct stat stat{};
  if (::fstat(acks_fd_, &stat) != 0) return;
  acks_file_key_ = KeyOf(stat);
  acks_bytes_read_ = std::uint64_t(stat.st_size);
}

SyscallReader::~SyscallReader() { ::close(acks_fd_); }

void SyscallReader::ReadAcks() {
  if (printed_acks_ != nullptr) printed_acks_->CopyNewAcks();
  const std::size_t before = acknowledgements_;
  char buffer[4096];
  ssize_t n = 0;
  while ((n = ::pread(acks_fd_, buffer, sizeof buffer,
                      off_t(acks_bytes_read_))) > 0) {
    acks_bytes_read_ += std::uint64_t(n);
    for (const char c : Slice(buffer, std::size_t(n))) {
      if (c != '\n') {
        partial_ack_line_ += c;
        continue;
      }
      mirror_->RecordMappedWrites(true);
      mirror_->NoteAck(std::move(partial_ack_line_));
      ++acknowledgements_;
      partial_ack_line_.clear();
    }
  }
  if (acknowledgements_ > before + 1) saw_buffered_acks_ = true;
}

// The program writes a line (an "acknowledgement") to $WRINGER_ACKS to say that
// its data is durable. If it truncates that file (">" instead of ">>"), reading
// must continue at the new end.
void SyscallReader::NoteSizeOfAcks() {
  if (printed_acks_ != nullptr) printed_acks_->NotePossibleTruncation();
  struct stat stat;
  if (::fstat(acks_fd_, &stat) != 0) return;
  acks_bytes_read_ = std::min(acks_bytes_read_, std::uint64_t(stat.st_size));
}

void SyscallReader::EndAck(std::uint64_t n) {
  const auto bytes_read = [this] {
    return acks_bytes_read_ +
           (printed_acks_ == nullptr ? 0 : printed_acks_->bytes_read());
  };
  const std::uint64_t before = bytes_read();
  ReadAcks();
  if (bytes_read() - before < n) saw_overwritten_ack_ = true;
}

std::string SyscallReader::AckProblem() const {
  struct stat stat;
  if (saw_overwritten_ack_ ||
      (::fstat(acks_fd_, &stat) == 0 && stat.st_nlink == 0)) {
    return "the acknowledgements file was overwritten or replaced. "
           "Append to "
           "it, for instance with >>";
  }
  if (!partial_ack_line_.empty() ||
      (printed_acks_ != nullptr && printed_acks_->EndsInAck())) {
    return "the last acknowledgement does not end with a newline";
  }
  if (printed_acks_ != nullptr && printed_acks_->output_seems_buffered()) {
    return "many lines were printed at once, so the output is probably "
           "buffered. Flush after each line. If the lines are one "
           "acknowledgement, let "
           "--ack match only the last line";
  }
  if (!saw_buffered_acks_) return "";
  return "many lines were written to $WRINGER_ACKS at once, so the file is "
         "probably buffered. Flush after each line. If the lines are one "
         "acknowledgement, write them as one line";
}

// ------------------------------------------------------------------- paths

MirrorFile* SyscallReader::FileOf(pid_t thread, std::uint64_t descriptor) {
  struct stat stat;
  const std::string path = DescriptorPath(thread, descriptor);
  return ::stat(path.c_str(), &stat) == 0 ? mirror_->Find(KeyOf(stat))
                                          : nullptr;
}

MirrorFile* SyscallReader::FileNamed(pid_t thread, std::uint64_t at,
                                     const std::string& path, bool follow) {
  const auto stat = StatAsThread(thread, int(at), path, follow);
  return stat ? mirror_->Find(KeyOf(*stat)) : nullptr;
}

SyscallReader::DirectoryEntry SyscallReader::EntryAt(pid_t thread,
                                                     std::uint64_t at,
                                                     std::uint64_t path) {
  return EntryAtPath(thread, at, ReadString(thread, path));
}

SyscallReader::DirectoryEntry SyscallReader::EntryAtPath(pid_t thread,
                                                         std::uint64_t at,
                                                         std::string text) {
  while (text.size() > 1 && text.back() == '/') text.pop_back();
  const std::size_t slash = text.rfind('/');
  DirectoryEntry place;
  place.name = slash == std::string::npos ? text : text.substr(slash + 1);
  const std::string directory =
      slash == std::string::npos ? "." : text.substr(0, slash + 1);
  place.directory = FileNamed(thread, at, directory, true);
  return place;
}

MirrorFile* SyscallReader::FileAt(pid_t thread, std::uint64_t at,
                                  std::uint64_t path, bool follow) {
  return FileNamed(thread, at, ReadString(thread, path), follow);
}

SyscallReader::DescriptorInfo SyscallReader::DescriptorInfoOf(
    pid_t thread, std::uint64_t descriptor) {
  const std::string text =
      ReadText(absl::StrCat("/proc/", thread, "/fdinfo/", int(descriptor)));
  DescriptorInfo position;
  std::uint64_t offset = 0;
  unsigned flags = 0;
  // The kernel's numbers are in range.
  // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion)
  if (std::sscanf(text.c_str(), "pos: %" SCNu64 " flags: %o", &offset,
                  &flags) == 2) {
    position.offset = offset;
    position.flags = int(flags);
  }
  return position;
}

// /proc/PID/maps: "7f00-7f10 rw-s 00000000 fe:00 1234  /path".
MirrorFile* SyscallReader::FileMappedAt(pid_t thread, std::uint64_t address,
                                        std::uint64_t* offset) {
  const std::string maps = ReadText(absl::StrCat("/proc/", thread, "/maps"));
  for (std::size_t at = 0; at < maps.size(); at = maps.find('\n', at) + 1) {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    char mode[5] = "";
    unsigned device[2] = {};
    std::uint64_t inode = 0;
    // The kernel's numbers are in range.
    // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion)
    if (std::sscanf(maps.c_str() + at,
                    "%" SCNx64 "-%" SCNx64 " %4s %" SCNx64 " %x:%x %" SCNu64,
                    &low, &high, mode, offset, &device[0], &device[1],
                    &inode) != 7) {
      break;
    }
    if (address < low || address >= high) continue;
    if (mode[3] != 's') return nullptr;
    *offset += address - low;
    const FileKey key(makedev(device[0], device[1]), inode);
    if (MirrorFile* file = mirror_->Find(key)) return file;
    // On btrfs and overlayfs, stat may give another device number. Only root
    // may follow the link, and the path fails if this name was removed.
    char range[64];
    std::snprintf(range, sizeof range, "%" PRIx64 "-%" PRIx64, low, high);
    struct stat stat;
    const std::string link =
        absl::StrCat("/proc/", thread, "/map_files/", range);
    if (::stat(link.c_str(), &stat) == 0) return mirror_->Find(KeyOf(stat));
    const std::size_t path = maps.find('/', at);
    const std::size_t end = maps.find('\n', at);
    if (path >= end) return nullptr;
    return FileNamed(thread, kAtFdCwd, maps.substr(path, end - path), true);
  }
  return nullptr;
}

// ------------------------------------------------------------------- begin

bool SyscallReader::BeginOnDescriptor(TracedSyscall* call,
                                      std::uint64_t descriptor) {
  struct stat stat;
  const std::string path = DescriptorPath(call->thread, descriptor);
  if (::stat(path.c_str(), &stat) != 0) return false;
  // Bytes in a pipe are not stored, and the write may wait for a reader.
  if (S_ISFIFO(stat.st_mode) && WritesBytes(call->number)) return false;
  call->file = mirror_->Find(KeyOf(stat));
  call->is_ack_file =
      KeyOf(stat) == acks_file_key_ ||
      (printed_acks_ != nullptr && printed_acks_->IsOutput(stat));
  if (call->number == SYS_syncfs) {
    if (call->file == nullptr && !mirror_->outside_files().IsOnDevice(stat)) {
      return false;
    }
    mirror_->outside_files().NoteSyncOfAll();
    return true;
  }
  if (call->file != nullptr || call->is_ack_file) return true;
  BeginOnOutsideFile(*call, descriptor, stat);
  return false;
}

void SyscallReader::BeginOnOutsideFile(const TracedSyscall& call,
                                       std::uint64_t descriptor,
                                       const struct stat& file) {
  if (WritesBytes(call.number) || call.number == SYS_ftruncate) {
    mirror_->NoteOutsideFile(file, DescriptorPath(call.thread, descriptor));
  }
  OutsideFiles& outside = mirror_->outside_files();
  if (!outside.CanMoveIn(file)) return;
  if (IsPlainSync(call)) return outside.NoteSync(file);
  if (call.number == SYS_ftruncate || call.number == SYS_ioctl) {
    return outside.NoteWrite(file, false);
  }
  if (!WritesBytes(call.number)) return;
  const bool each = call.number == SYS_pwritev2 &&
                    (call.arguments[5] & (RWF_SYNC | RWF_DSYNC)) != 0;
  outside.NoteWrite(
      file,
      each || (DescriptorInfoOf(call.thread, descriptor).flags & O_DSYNC) != 0);
}

// The written text is a path, a zero byte, and the script's source line
// (script_lines.h).
void SyscallReader::NoteSourceLine(const TracedSyscall& call) {
  const std::uint64_t text = call.arguments[1];
  const std::string path = ReadString(call.thread, text);
  std::string line = ReadString(call.thread, text + path.size() + 1);
  line.resize(std::min<std::size_t>(
      line.size(),
      call.arguments[2] -
          std::min<std::uint64_t>(call.arguments[2], path.size() + 1)));
  source_lines_by_path_[path] = std::move(line);
}

std::string SyscallReader::TakeSourceLine(const TracedSyscall& call) {
  if (source_lines_by_path_.empty()) return "";
  const auto& a = call.arguments;
  // Find the first argument that is a path. In calls such as openat(), it comes
  // after a directory descriptor.
  bool at = true;
#ifdef SYS_open
  for (const long without : {SYS_open, SYS_creat, SYS_rename, SYS_link,
                             SYS_symlink, SYS_unlink, SYS_rmdir, SYS_mkdir}) {
    at = at && call.number != without;
  }
#endif
  const auto found =
      source_lines_by_path_.find(ReadString(call.thread, a[at ? 1 : 0]));
  if (found == source_lines_by_path_.end()) return "";
  std::string line = std::move(found->second);
  source_lines_by_path_.erase(found);
  return line;
}

// The sync also covers earlier writes through mappings, so record them first.
void SyscallReader::BeginSync(TracedSyscall* call) {
  mirror_->RecordMappedWrites(true);
  call->preceding_operations = mirror_->operation_count();
}

void SyscallReader::BeginMmap(const TracedSyscall& call) {
  const auto& a = call.arguments;
  struct stat stat;
  if (::stat(DescriptorPath(call.thread, a[4]).c_str(), &stat) != 0) return;
  const int flags = DescriptorInfoOf(call.thread, a[4]).flags;
  if ((flags & O_ACCMODE) != O_RDWR) return;
  const bool writable = (a[2] & PROT_WRITE) != 0;
  if (MirrorFile* file = mirror_->Find(KeyOf(stat))) {
    mirror_->NoteMapping(*file, writable);
  } else if (writable) {
    mirror_->NoteOutsideFile(stat, DescriptorPath(call.thread, a[4]));
    if (mirror_->outside_files().CanMoveIn(stat))
      mirror_->outside_files().NoteMapping(stat);
  }
}

bool SyscallReader::Begin(TracedSyscall* call) {
  call->preceding_operations = mirror_->operation_count();
  const auto& a = call->arguments;
  switch (call->number) {
    case SYS_write:
      if (std::uint32_t(a[0]) == kSourceLineDescriptor) {
        NoteSourceLine(*call);
        return false;
      }
      return BeginOnDescriptor(call, a[0]);
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
    case SYS_ftruncate:
    case SYS_fallocate:
    case SYS_fchmod:
    case SYS_fchown:
    case SYS_fsetxattr:
    case SYS_fremovexattr:
    case SYS_sendfile:
    case SYS_ioctl:
      return BeginOnDescriptor(call, a[0]);
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_syncfs:
      if (!BeginOnDescriptor(call, a[0])) return false;
      BeginSync(call);
      return true;
    case SYS_sync:
      mirror_->outside_files().NoteSyncOfAll();
      BeginSync(call);
      return true;
    case SYS_msync:
      if ((a[2] & MS_SYNC) == 0 || a[1] == 0) return false;
      call->file = FileMappedAt(call->thread, a[0], &call->synced_range.low);
      if (call->file == nullptr) return false;
      // The kernel syncs whole pages, which may be larger than the disk's.
      call->synced_range.high =
          call->synced_range.low + ((a[1] - 1) | kPageOffsetMask) + 1;
      BeginSync(call);
      return true;
    case SYS_copy_file_range:
    case SYS_splice:
      return BeginOnDescriptor(call, a[2]);
    case SYS_bind:
      return !SocketPath(*call).empty();
    case SYS_mmap:
      // Note the mapping before the call, because the program can write to it
      // as soon as the call is complete.
      BeginMmap(*call);
      return false;
    case SYS_mprotect:
    case SYS_pkey_mprotect:
      return !mirror_->ReadOnlyMappings().empty();
    case SYS_close:
#ifdef SYS_open
    case SYS_dup2:  // closes its second argument
#endif
    case SYS_dup3:
      if (!mirror_->awaits_close()) return false;
      if (MirrorFile* file =
              FileOf(call->thread, a[call->number == SYS_close ? 0 : 1])) {
        mirror_->NoteClose(*file);
      }
      return false;
    default:
      return true;
  }
}

bool SyscallReader::MayBlock(const TracedSyscall& call) {
  const auto& a = call.arguments;
  std::optional<struct stat> opened;
  switch (call.number) {
    case SYS_splice:
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_syncfs:
    case SYS_sync:
    case SYS_msync:
      return true;
#ifdef SYS_open
    case SYS_open:
    case SYS_creat:
      opened =
          StatAsThread(call.thread, AT_FDCWD, ReadString(call.thread, a[0]));
      break;
#endif
    case SYS_openat:
    case SYS_openat2:
      opened =
          StatAsThread(call.thread, int(a[0]), ReadString(call.thread, a[1]));
      break;
    default:
      return false;
  }
  // Opening a pipe blocks until its other end is open.
  return opened && !S_ISREG(opened->st_mode);
}

SyscallReader::DirectoryEntry SyscallReader::EntryAddedBy(
    const TracedSyscall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
#ifdef SYS_open
    case SYS_open:
    case SYS_creat:
    case SYS_mkdir:
    case SYS_mknod:
      return EntryAt(call.thread, kAtFdCwd, a[0]);
    case SYS_link:
    case SYS_symlink:
    case SYS_rename:
      return EntryAt(call.thread, kAtFdCwd, a[1]);
#endif
    case SYS_openat:
    case SYS_openat2:
    case SYS_mkdirat:
    case SYS_mknodat:
      return EntryAt(call.thread, a[0], a[1]);
    case SYS_bind:
      return EntryAtPath(call.thread, kAtFdCwd, SocketPath(call));
    case SYS_symlinkat:
      return EntryAt(call.thread, a[1], a[2]);
#ifdef SYS_renameat
    case SYS_renameat:
#endif
    case SYS_renameat2:
    case SYS_linkat:
      return EntryAt(call.thread, a[2], a[3]);
    default:
      return {};
  }
}

bool SyscallReader::IsPlainSync(const TracedSyscall& call) {
  switch (call.number) {
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_msync:
    case SYS_sync:
    case SYS_syncfs:
      return true;
    default:
      return false;
  }
}

bool SyscallReader::IsSync(const TracedSyscall& call) {
  if (IsPlainSync(call)) return true;
  if (call.file == nullptr || !WritesBytes(call.number)) return false;
  const auto& a = call.arguments;
  const bool copies =
      call.number == SYS_copy_file_range || call.number == SYS_splice;
  const bool each =
      call.number == SYS_pwritev2 && (a[5] & (RWF_SYNC | RWF_DSYNC)) != 0;
  return each || (DescriptorInfoOf(call.thread, a[copies ? 2 : 0]).flags &
                  O_DSYNC) != 0;
}

bool SyscallReader::NeedsSpace(const TracedSyscall& call) {
  if (WritesBytes(call.number)) return call.file != nullptr;
  const auto& a = call.arguments;
  std::uint64_t flags = O_CREAT;  // of a call that opens a file
  std::uint64_t directory = kAtFdCwd;
  std::uint64_t path = a[0];
  switch (call.number) {
    case SYS_fsetxattr:
      return call.file != nullptr;
    case SYS_setxattr:
    case SYS_lsetxattr:
      return FileAt(call.thread, kAtFdCwd, path, true) != nullptr;
#ifdef SYS_open
    case SYS_open:
      flags = a[1];
      break;
#endif
    case SYS_openat:
    case SYS_openat2:
      flags = call.number == SYS_openat ? a[2]
                                        : ReadTraceeUint64(call.thread, a[2]);
      directory = a[0];
      path = a[1];
      break;
    default:
      break;
  }
  if ((flags & O_TMPFILE) == O_TMPFILE) {
    return FileAt(call.thread, directory, path, true) != nullptr;
  }
  if ((flags & O_CREAT) == 0) return false;
  const DirectoryEntry added = EntryAddedBy(call);
  if (added.directory == nullptr) return false;
  if (TracedDirectoryMirror::Child(*added.directory, added.name) != nullptr)
    return false;
  return !AddsNameOnly(call.number) ||
         DirectoryMustGrow(added.directory->entry_bytes, added.name);
}

std::uint64_t SyscallReader::BytesBeforeLastPage(const TracedSyscall& call) {
  const auto& a = call.arguments;
  if (call.number != SYS_write && call.number != SYS_pwrite64) return 0;
  if (call.file == nullptr || a[2] == 0) return 0;
  const DescriptorInfo position = DescriptorInfoOf(call.thread, a[0]);
  const std::uint64_t low = (position.flags & O_APPEND) != 0
                                ? call.file->bytes.size()
                            : call.number == SYS_write ? position.offset
                                                       : a[3];
  return std::max(low, (low + a[2] - 1) / kPageBytes * kPageBytes) - low;
}

// --------------------------------------------------------------------- end

void SyscallReader::End(const TracedSyscall& call, std::int64_t result,
                        bool alone) {
  mirror_->RecordMappedWrites(AddsNameOnly(call.number));
  NoteSizeOfAcks();
  const std::uint64_t n = std::uint64_t(result);
  switch (call.number) {
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_pwritev2:
      if (call.is_ack_file) return EndAck(n);
      return EndWrite(call, n);
    case SYS_sendfile:
    case SYS_copy_file_range:
    case SYS_splice:
      if (call.is_ack_file) return ReadAcks();
      return EndCopy(call, n);
    case SYS_ftruncate:
      if (call.file != nullptr) mirror_->NoteSize(*call.file);
      return;
    case SYS_fallocate:
      if (call.file != nullptr) EndFallocate(call);
      return;
    case SYS_ioctl:  // FICLONE, FICLONERANGE
      if (call.file == nullptr) return;
      mirror_->NoteSize(*call.file);
      mirror_->NoteChanges(*call.file, 0, ~std::uint64_t{0});
      return;
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_msync:
    case SYS_sync:
    case SYS_syncfs:
      return EndSync(call);
    case SYS_mprotect:
    case SYS_pkey_mprotect:
      return EndMprotect(call);
#ifdef SYS_open
    case SYS_open:
    case SYS_creat:
#endif
    case SYS_openat:
    case SYS_openat2:
      return EndOpen(call, result);
#ifdef SYS_rename
    case SYS_rename:
#endif
#ifdef SYS_renameat
    case SYS_renameat:
#endif
    case SYS_renameat2:
      return EndRename(call, alone);
    default:
      return EndPathSyscall(call, alone);
  }
}

void SyscallReader::EndWrite(const TracedSyscall& call, std::uint64_t n) {
  if (call.file == nullptr || n == 0) return;
  const auto& a = call.arguments;
  const DescriptorInfo position = DescriptorInfoOf(call.thread, a[0]);
  bool at_offset = call.number != SYS_write && call.number != SYS_writev;
  if (call.number == SYS_pwritev2 && std::int64_t(a[3]) == -1)
    at_offset = false;
  std::uint64_t low = at_offset ? a[3] : position.offset - n;
  constexpr std::uint64_t kNoAppend = 0x20;  // RWF_NOAPPEND, since Linux 6.9
  const std::uint64_t flags = call.number == SYS_pwritev2 ? a[5] : 0;
  const bool appends =
      ((position.flags & O_APPEND) != 0 && (flags & kNoAppend) == 0) ||
      (flags & RWF_APPEND) != 0;
  // In append mode, Linux appends even if the call gives an offset.
  if (at_offset && appends) low = call.file->bytes.size();
  mirror_->NoteWrite(*call.file, low, low + n,
                     (position.flags & O_DIRECT) != 0);
  NoteSyncOfWrite(call.file, {low, low + n}, position.flags, flags);
}

void SyscallReader::NoteSyncOfWrite(MirrorFile* file, ByteRange written,
                                    int open_flags, std::uint64_t flags) {
  if ((open_flags & O_SYNC) == O_SYNC || (flags & RWF_SYNC) != 0) {
    mirror_->NoteSync(file, Kind::kSync, mirror_->operation_count(), written);
  } else if ((open_flags & O_DSYNC) != 0 || (flags & RWF_DSYNC) != 0) {
    mirror_->NoteSync(file, Kind::kDataSync, mirror_->operation_count(),
                      written);
  }
}

void SyscallReader::EndKilledSyscall(const TracedSyscall& call) {
  // A sync changes no file, and other calls may be running beside it.
  if (IsPlainSync(call)) return;
  if (call.is_ack_file) return ReadAcks();
  if (call.file == nullptr) return mirror_->Rescan();
  mirror_->NoteAppends(*call.file);
  mirror_->NoteSize(*call.file);
  mirror_->NoteChanges(*call.file, 0, ~std::uint64_t{0});
  mirror_->NoteMode(*call.file);
}

void SyscallReader::EndCopy(const TracedSyscall& call, std::uint64_t n) {
  if (call.file == nullptr || n == 0) return;
  const auto& a = call.arguments;
  const bool to_offset = call.number != SYS_sendfile && a[3] != 0;
  const std::uint64_t target = call.number == SYS_sendfile ? a[0] : a[2];
  const DescriptorInfo position = DescriptorInfoOf(call.thread, target);
  const std::uint64_t end =
      to_offset ? ReadTraceeUint64(call.thread, a[3]) : position.offset;
  mirror_->NoteWrite(*call.file, end - n, end, false);
  NoteSyncOfWrite(call.file, {end - n, end}, position.flags, 0);
}

void SyscallReader::EndFallocate(const TracedSyscall& call) {
  const auto& a = call.arguments;
  mirror_->NoteSize(*call.file);
  if ((a[1] & ~std::uint64_t{FALLOC_FL_KEEP_SIZE}) == 0) return;
  const bool moves =
      (a[1] & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE)) != 0;
  mirror_->NoteChanges(*call.file, a[2],
                       moves ? ~std::uint64_t{0} : a[2] + a[3]);
}

void SyscallReader::EndMprotect(const TracedSyscall& call) {
  const std::string maps =
      ReadText(absl::StrCat("/proc/", call.thread, "/maps"));
  for (MirrorFile* file : mirror_->ReadOnlyMappings()) {
    // "7f00-7f10 rw-s 00000000 fe:00 1234  /path"
    const std::string inode = absl::StrCat(" ", file->key.second, " ");
    for (std::size_t at = maps.find(inode); at != std::string::npos;
         at = maps.find(inode, at + 1)) {
      const std::size_t start = maps.rfind('\n', at) + 1;
      const std::string mode = maps.substr(maps.find(' ', start) + 1, 4);
      if (mode[1] == 'w' && mode[3] == 's') mirror_->NoteMapping(*file, true);
    }
  }
}

void SyscallReader::EndSync(const TracedSyscall& call) {
  const bool all = call.number == SYS_sync || call.number == SYS_syncfs;
  const bool data = call.number == SYS_fdatasync || call.number == SYS_msync;
  if (!all && call.file == nullptr) return;
  mirror_->NoteSync(all ? nullptr : call.file,
                    all    ? Kind::kSyncAll
                    : data ? Kind::kDataSync
                           : Kind::kSync,
                    call.preceding_operations, call.synced_range);
}

void SyscallReader::EndOpen(const TracedSyscall& call, std::int64_t result) {
  const std::uint64_t descriptor = std::uint64_t(result);
  const std::string link = DescriptorPath(call.thread, descriptor);
  if (MirrorFile* known = FileOf(call.thread, descriptor)) {
    mirror_->NoteSize(*known);  // O_TRUNC
    if (known->link_count > 0) return;
  }
  struct stat stat;
  if (::stat(link.c_str(), &stat) != 0 || !S_ISREG(stat.st_mode)) return;
  const std::string path = LinkTarget(link);
  const std::size_t slash = path.rfind('/');
  if (slash == std::string::npos) return;
  const auto above =
      StatAsThread(call.thread, AT_FDCWD, path.substr(0, slash + 1));
  if (!above) return;
  MirrorFile* parent = mirror_->Find(KeyOf(*above));
  if (parent == nullptr) return mirror_->NoteOutsideFile(stat, link);
  if (stat.st_nlink == 0) return mirror_->NoteUnnamedFile(link);
  mirror_->NoteNewName(*parent, path.substr(slash + 1));
}

void SyscallReader::EndRename(const TracedSyscall& call, bool alone) {
  const auto& a = call.arguments;
#ifdef SYS_rename
  const bool at = call.number != SYS_rename;
#else
  const bool at = true;
#endif
  const DirectoryEntry from = at ? EntryAt(call.thread, a[0], a[1])
                                 : EntryAt(call.thread, kAtFdCwd, a[0]);
  const DirectoryEntry to = EntryAddedBy(call);
  const bool exchange =
      call.number == SYS_renameat2 && (a[4] & RENAME_EXCHANGE) != 0;
  if (from.directory == nullptr) {
    if (to.directory != nullptr) mirror_->NoteNewName(*to.directory, to.name);
    return;
  }
  MirrorFile* file = TracedDirectoryMirror::Child(*from.directory, from.name);
  if (alone && file != nullptr) mirror_->CompareWithRecording(*file);
  mirror_->NoteRename(*from.directory, from.name, to.directory, to.name,
                      exchange);
}

// Calls that add or remove a name, and those that change attributes.
void SyscallReader::EndPathSyscall(const TracedSyscall& call, bool alone) {
  const DirectoryEntry added = EntryAddedBy(call);
  if (added.directory != nullptr)
    mirror_->NoteNewName(*added.directory, added.name);
  if (!added.name.empty()) return;
  const auto& a = call.arguments;
  DirectoryEntry removed;
  switch (call.number) {
#ifdef SYS_open
    case SYS_unlink:
    case SYS_rmdir:
      removed = EntryAt(call.thread, kAtFdCwd, a[0]);
      break;
#endif
    case SYS_unlinkat:
      removed = EntryAt(call.thread, a[0], a[1]);
      break;
    case SYS_truncate:
      if (MirrorFile* file = FileAt(call.thread, kAtFdCwd, a[0], true)) {
        mirror_->NoteSize(*file);
      }
      return;
    default:
      return EndAttributeChange(call);
  }
  if (removed.directory == nullptr) return;
  MirrorFile* file =
      TracedDirectoryMirror::Child(*removed.directory, removed.name);
  if (alone && file != nullptr) mirror_->CompareWithRecording(*file);
  mirror_->NoteRemoval(*removed.directory, removed.name);
}

void SyscallReader::EndAttributeChange(const TracedSyscall& call) {
  const auto& a = call.arguments;
  MirrorFile* file = call.file;
  switch (call.number) {
    case SYS_fchmod:
    case SYS_fchown:
    case SYS_fsetxattr:
    case SYS_fremovexattr:
      break;
    case SYS_fchmodat:
    case SYS_fchownat:
    case SYS_utimensat:
    case 452: {  // fchmodat2
      const std::uint64_t flags = call.number == SYS_fchownat ? a[4] : a[3];
      const bool follow =
          call.number == SYS_fchmodat || (flags & AT_SYMLINK_NOFOLLOW) == 0;
      file = FileAt(call.thread, a[0], a[1], follow);
      break;
    }
#ifdef SYS_open
    case SYS_futimesat:
      file = FileAt(call.thread, a[0], a[1], true);
      break;
    case SYS_lchown:
#endif
    case SYS_lsetxattr:
    case SYS_lremovexattr:
      file = FileAt(call.thread, kAtFdCwd, a[0], false);
      break;
    default:  // chmod, chown, utime, utimes, setxattr, removexattr
      file = FileAt(call.thread, kAtFdCwd, a[0], true);
  }
  if (file != nullptr) mirror_->NoteAttributes(*file);
}

}  // namespace wringer::sim

// Finds out what one syscall of the traced program changed. It asks the
// kernel, through /proc/PID, and never keeps tables of descriptors or paths.
//
// An "acknowledgement" here is a line that the program appends to the acks
// file, to say that some data is now durable.
#ifndef WR_SIM_LINUX_TRACER_SYSCALL_READER_H_
#define WR_SIM_LINUX_TRACER_SYSCALL_READER_H_

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <string>

#include "engine/base/slice.h"
#include "sim/linux/tracer/directory_mirror.h"
#include "sim/linux/tracer/printed_acks.h"

namespace wringer::sim {

struct TracedSyscall {
  pid_t thread = 0;
  long number = 0;  // SYS_write, ...
  std::array<std::uint64_t, 6> arguments{};
  CallerLocation caller_location;
  // ---- filled in by Begin ----
  // The file of the call's descriptor (for msync: of its address). Null if
  // there is none, or if the file is outside the tested directory.
  MirrorFile* file = nullptr;
  bool is_ack_file = false;  // the descriptor is the file of acknowledgements
  std::size_t preceding_operations = 0;  // operations completed before the call
  ByteRange synced_range;                // the range that msync syncs
  // The tracer has lowered the count of this write.
  bool write_shortened = false;
};

class SyscallReader {
 public:
  // `acks`: the file whose lines are acknowledgements. REQUIRES: it exists.
  // `printed` may be null.
  SyscallReader(TracedDirectoryMirror* mirror, const std::string& acks,
                PrintedAckCollector* printed);
  ~SyscallReader();
  SyscallReader(const SyscallReader&) = delete;
  SyscallReader& operator=(const SyscallReader&) = delete;

  // Call it before the kernel executes `call`. Returns false if End is not
  // needed.
  bool Begin(TracedSyscall* call);
  // True if the call may block, waiting for another process or for the disk.
  bool MayBlock(const TracedSyscall& call);
  // True if the call makes bytes durable. This includes writes with O_SYNC.
  bool IsSync(const TracedSyscall& call);
  // Like IsSync, but false for writes.
  static bool IsPlainSync(const TracedSyscall& call);
  // Whether the call fails on a full disk: it writes, makes a new file or
  // directory, or adds a name to a directory that has no room for it.
  bool NeedsSpace(const TracedSyscall& call);
  // For write and pwrite: the number of bytes before the last page boundary
  // that the call crosses. 0 if it crosses none, and for other calls.
  std::uint64_t BytesBeforeLastPage(const TracedSyscall& call);
  // Called after the call succeeded with `result`. `alone`: no other traced
  // call is running, so files can be compared with the recording.
  void End(const TracedSyscall& call, std::int64_t result, bool alone);
  // Call it if the thread was killed during `call`. Any part of the call may
  // have taken effect.
  void EndKilledSyscall(const TracedSyscall& call);
  // Reads the acknowledgements that were written since the last ReadAcks.
  void ReadAcks();
  std::size_t acknowledgements() const { return acknowledgements_; }
  // Call it after the last ReadAcks. Returns why acknowledgements were missed
  // or seen too late, or "" if they were not.
  std::string AckProblem() const;
  // The source line that a script reported (script_lines.h) just before this
  // call.
  std::string TakeSourceLine(const TracedSyscall& call);

 private:
  // The parent directory and the name that a path argument refers to.
  // `directory` is null if the path is outside the tested directory.
  struct DirectoryEntry {
    MirrorFile* directory = nullptr;
    std::string name;
  };
  struct DescriptorInfo {
    std::uint64_t offset = 0;  // after the call
    int flags = 0;             // the flags of open()
  };

  // Returns the name that the call adds or replaces. `name` is empty if the
  // call does neither.
  DirectoryEntry EntryAddedBy(const TracedSyscall& call);
  bool BeginOnDescriptor(TracedSyscall* call, std::uint64_t descriptor);
  void BeginOnOutsideFile(const TracedSyscall& call, std::uint64_t descriptor,
                          const struct stat& file);
  void BeginSync(TracedSyscall* call);
  void NoteSizeOfAcks();
  void EndAck(std::uint64_t n);
  void EndMprotect(const TracedSyscall& call);
  void BeginMmap(const TracedSyscall& call);
  void NoteSourceLine(const TracedSyscall& call);
  void NoteSyncOfWrite(MirrorFile* file, ByteRange written, int open_flags,
                       std::uint64_t flags);
  void EndOpen(const TracedSyscall& call, std::int64_t result);
  void EndWrite(const TracedSyscall& call, std::uint64_t n);
  void EndCopy(const TracedSyscall& call, std::uint64_t n);
  void EndFallocate(const TracedSyscall& call);
  void EndRename(const TracedSyscall& call, bool alone);
  void EndSync(const TracedSyscall& call);
  void EndPathSyscall(const TracedSyscall& call, bool alone);
  void EndAttributeChange(const TracedSyscall& call);

  // `at`: the descriptor of a directory, or AT_FDCWD.
  MirrorFile* FileNamed(pid_t thread, std::uint64_t at, const std::string& path,
                        bool follow);
  DirectoryEntry EntryAt(pid_t thread, std::uint64_t at, std::uint64_t path);
  DirectoryEntry EntryAtPath(pid_t thread, std::uint64_t at, std::string text);
  MirrorFile* FileAt(pid_t thread, std::uint64_t at, std::uint64_t path,
                     bool follow);
  MirrorFile* FileOf(pid_t thread, std::uint64_t descriptor);
  // Returns null unless the mapping is shared. Sets `offset` to the file offset
  // of `address`.
  MirrorFile* FileMappedAt(pid_t thread, std::uint64_t address,
                           std::uint64_t* offset);
  DescriptorInfo DescriptorInfoOf(pid_t thread, std::uint64_t descriptor);

  TracedDirectoryMirror* mirror_;
  PrintedAckCollector* const printed_acks_;
  // Source lines of scripts, by the path that the program gave to the kernel.
  StringMap<std::string> source_lines_by_path_;
  int acks_fd_ = -1;
  FileKey acks_file_key_;
  std::uint64_t acks_bytes_read_ = 0;
  std::string partial_ack_line_;  // the last, incomplete line of the acks file
  std::size_t acknowledgements_ = 0;
  bool saw_buffered_acks_ = false;  // several acknowledgements arrived at once
  // An acknowledgement was not appended at the end.
  bool saw_overwritten_ack_ = false;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_SYSCALL_READER_H_

// Injects the syscall errors of a full or failing disk into a traced program.
#ifndef WR_SIM_LINUX_TRACER_SYSCALL_FAILURES_H_
#define WR_SIM_LINUX_TRACER_SYSCALL_FAILURES_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "sim/linux/tracer/directory_mirror.h"
#include "sim/linux/tracer/recording.h"
#include "sim/linux/tracer/syscall_reader.h"

namespace wringer::sim {

struct SyscallFaultPlan {
  // kDiskFull: call number `first_failing_call` and all later calls that need
  // free space fail. kSyncFails: only sync number `first_failing_call` fails,
  // and its data is lost.
  enum class Kind : std::uint8_t { kNone, kDiskFull, kSyncFails };
  Kind kind = Kind::kNone;
  // Index in Recording::allocating_syscalls or sync_syscalls.
  std::size_t first_failing_call = 0;
};

// Tracks which descriptors must still get an error for lost writes. On Linux,
// each descriptor that was open at the time of the loss gets the error once, at
// its next sync. A descriptor that is opened later gets the error only if no
// descriptor has got it yet (errseq in the kernel, since 4.13; 5.8 for syncfs).
class WritebackErrors {
 public:
  struct OpenFile {
    pid_t thread = 0;  // any thread of the process
    int descriptor = -1;
  };

  // Records that writes to `file` were lost. File 0 means the whole file
  // system, whose errors syncfs reports. `open` lists the descriptors that have
  // the file open. `reported` is the descriptor that gets the error now, if
  // any.
  void Add(FileNumber file, std::vector<OpenFile> open,
           std::optional<OpenFile> reported);
  // True if a sync by this descriptor must fail because of earlier losses.
  bool TakeError(FileNumber file, const OpenFile& caller);
  void NoteClose(const OpenFile& closed);
  bool empty() const { return losses_.empty(); }

 private:
  struct Loss {
    FileNumber file = 0;
    std::vector<OpenFile> unreported_descriptors;
    bool reported = false;
  };
  std::vector<Loss> losses_;
};

class SyscallFaultInjector {
 public:
  // All pointers must outlive this object.
  SyscallFaultInjector(const SyscallFaultPlan& failing, SyscallReader* reader,
                       TracedDirectoryMirror* mirror, Recording* recording)
      : plan_(failing),
        reader_(*reader),
        mirror_(*mirror),
        recording_(*recording) {}

  // Counts the call. Call it after SyscallReader::Begin. If the call is to
  // fail, returns the result that the program gets; the kernel must then skip
  // the call. A result above 0 is a short write: the kernel must write only so
  // many bytes. `processes` are all traced processes.
  std::optional<long> InjectedResult(const TracedSyscall& call,
                                     const std::set<pid_t>& processes);
  void NoteClose(const TracedSyscall& call);

 private:
  std::optional<long> InjectedSyncResult(const TracedSyscall& call,
                                         const std::set<pid_t>& processes);
  void LoseWrites(const TracedSyscall& call, const std::set<pid_t>& processes);
  std::vector<WritebackErrors::OpenFile> OpenDescriptorsOf(
      FileNumber file, const std::set<pid_t>& processes) const;

  const SyscallFaultPlan plan_;
  SyscallReader& reader_;
  TracedDirectoryMirror& mirror_;
  Recording& recording_;
  WritebackErrors writeback_errors_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_SYSCALL_FAILURES_H_

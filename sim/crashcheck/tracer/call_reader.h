// Finds out what one system call of the traced program changed. It asks the
// kernel, through /proc/PID, and never keeps tables of descriptors or paths.
#ifndef WR_SIM_CRASHCHECK_TRACER_CALL_READER_H_
#define WR_SIM_CRASHCHECK_TRACER_CALL_READER_H_

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <string>

#include "absl/container/btree_map.h"
#include "sim/crashcheck/tracer/folder_mirror.h"
#include "sim/crashcheck/tracer/printed_acks.h"

namespace wringer::sim {

struct TracedCall {
  pid_t thread = 0;
  long number = 0;  // SYS_write, ...
  std::array<std::uint64_t, 6> arguments{};
  SourcePlace place;
  // ---- filled in by Begin ----
  MirrorFile* file = nullptr;  // of a call on a descriptor
  bool acknowledges = false;   // it writes to the file of acknowledgements
  std::size_t covers = 0;      // operations that were complete
  ByteRange synced;            // by msync
};

class CallReader {
 public:
  // `acks`: the file whose lines are promises. REQUIRES: it exists. `printed`
  // may be null.
  CallReader(FolderMirror* mirror, const std::string& acks,
             PrintedAcks* printed);
  ~CallReader();
  CallReader(const CallReader&) = delete;
  CallReader& operator=(const CallReader&) = delete;

  // Called before the kernel executes the call. False if End need not be
  // called.
  bool Begin(TracedCall* call);
  // True if the call may last until another process does something, or until
  // the disk has written.
  bool MayWait(const TracedCall& call);
  // Whether the call makes bytes durable; a write does with O_SYNC.
  bool IsSync(const TracedCall& call);
  static bool IsPlainSync(const TracedCall& call);
  // Whether the call fails on a full disk: it writes, makes a new file or
  // folder, or adds a name to a folder that has no room for it.
  bool NeedsSpace(const TracedCall& call);
  // Called after the call succeeded with `result`. `alone`: no other traced
  // call is running, so files can be compared with the recording.
  void End(const TracedCall& call, std::int64_t result, bool alone);
  // The thread was killed during the call, so any part of it may have been
  // done.
  void EndOfKilled(const TracedCall& call);
  // Reads acknowledgements that were written since the last call.
  void ReadAcks();
  std::size_t promises() const { return promises_; }
  // The source line that a script reported (script_lines.h) just before this
  // call.
  std::string TakeLine(const TracedCall& call);

 private:
  // A place in the folder that a path argument names. `folder` is null if it is
  // outside.
  struct Place {
    MirrorFile* folder = nullptr;
    std::string name;
  };
  struct Position {
    std::uint64_t offset = 0;  // after the call
    int flags = 0;             // of open
  };

  // Where the call adds or replaces a name. Without a name if it does neither.
  Place PlaceAddedBy(const TracedCall& call);
  bool BeginOnDescriptor(TracedCall* call, std::uint64_t descriptor);
  void BeginOutside(const TracedCall& call, std::uint64_t descriptor,
                    const struct stat& file);
  void BeginOfSync(TracedCall* call);
  void BeginOfMapping(const TracedCall& call);
  void NoteLine(const TracedCall& call);
  void NoteSyncOfWrite(MirrorFile* file, ByteRange written, int open_flags,
                       std::uint64_t flags);
  void EndOfOpen(const TracedCall& call, std::int64_t result);
  void EndOfWrite(const TracedCall& call, std::uint64_t n);
  void EndOfCopy(const TracedCall& call, std::uint64_t n);
  void EndOfFallocate(const TracedCall& call);
  void EndOfRename(const TracedCall& call, bool alone);
  void EndOfSync(const TracedCall& call);
  void EndOfPath(const TracedCall& call, bool alone);
  void EndOfAttributes(const TracedCall& call);

  // `at`: the descriptor of a folder, or AT_FDCWD.
  std::string ProcPath(pid_t thread, std::uint64_t at, const std::string& path);
  Place PlaceOf(pid_t thread, std::uint64_t at, std::uint64_t path);
  Place PlaceOfText(pid_t thread, std::uint64_t at, std::string text);
  MirrorFile* FileAt(pid_t thread, std::uint64_t at, std::uint64_t path,
                     bool follow);
  MirrorFile* FileOf(pid_t thread, std::uint64_t descriptor);
  // Null unless the mapping is shared. `offset`: of `address` in the file.
  MirrorFile* FileMappedAt(pid_t thread, std::uint64_t address,
                           std::uint64_t* offset);
  Position PositionOf(pid_t thread, std::uint64_t descriptor);

  FolderMirror* mirror_;
  PrintedAcks* const printed_;
  // Source lines of scripts, by the path that the program gave to the kernel.
  absl::btree_map<std::string, std::string> lines_;
  int acks_ = -1;
  FileKey acks_key_;
  std::uint64_t acks_read_ = 0;
  std::string line_;  // the beginning of an acknowledgement
  std::size_t promises_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_TRACER_CALL_READER_H_

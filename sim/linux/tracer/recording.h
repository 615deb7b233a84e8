// What a traced program did to one directory: plain data, in the order in which
// the calls were completed.
#ifndef WR_SIM_LINUX_TRACER_RECORDING_H_
#define WR_SIM_LINUX_TRACER_RECORDING_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"

namespace wringer::sim {

// Identifies a file or directory of a recording, even after a rename. Numbers
// start at 1.
using FileNumber = std::uint32_t;

// Device and inode number.
using FileKey = std::pair<std::uint64_t, std::uint64_t>;

// An address within an executable file.
struct CodeAddress {
  std::uint32_t file = 0;  // index in Recording::code_files
  std::uint64_t offset = 0;
};

// Where in the source a call came from, as far as that is known.
struct CallerLocation {
  std::vector<CodeAddress> callers;  // the innermost first
  // "save.py:9 in save". A script reports it, or FindSourceLines sets it.
  std::string source_line;

  bool known() const { return !callers.empty() || !source_line.empty(); }
};

// Bytes [low, high) of a file.
struct ByteRange {
  std::uint64_t low = 0;
  std::uint64_t high = ~std::uint64_t{0};

  bool is_whole() const { return high == ~std::uint64_t{0}; }
};

struct FileOperation {
  enum class Kind : std::uint8_t {
    // An empty file, symbolic link, socket or pipe, without a name; `data`:
    // attributes.
    kCreate,
    kMakeDirectory,  // at `path`; `data`: attributes
    kLink,           // `path` is a new name of the file
    kRename,         // `path` to `new_path`
    kExchange,       // `path` with `new_path`
    kRemove,         // `path`, a name of a file or an empty directory
    kWrite,          // `data` at `offset`
    kResize,         // to `offset` bytes
    // `data`: all attributes, of the file or the directory at `path`.
    kAttributes,
    kClose,          // of a file that was emptied and written again; some file
                     // systems then start to write its data to disk
    kSync,           // fsync of a file
    kDataSync,       // fdatasync
    kSyncDirectory,  // fsync of the directory at `path`
    kSyncAll,
    // Loses the unsynced data of `file`. If `file` is 0, all files lose theirs,
    // but changes of names become durable.
    kFailedSync,
    kAck,  // `data`: a line that the program wrote to $WRINGER_ACKS
  };

  Kind kind = Kind::kWrite;
  FileNumber file = 0;
  std::string path;  // within the directory: "/a/b"; "/" is the directory
  std::string new_path;
  std::uint64_t offset = 0;
  std::string data;
  // For syncs, including failed ones: the number of operations that were
  // complete when the call began. The sync covers only these operations.
  std::size_t covered_operations = 0;
  // kSync, kDataSync: the bytes that are synced. It is the whole file, except
  // for msync and a write with O_SYNC, which sync only the pages they touch.
  ByteRange synced_range;
  bool direct = false;         // kWrite: with O_DIRECT
  bool is_first_link = false;  // kLink: the first name of a new file
  // kLink: the file comes from outside, and replaces any file of this name in
  // one step.
  bool moved_in = false;
  // True if this operation creates or fills a file that was synced outside the
  // directory and then moved in. Its contents are already durable, so the
  // replay applies the operation with the setup (Recording::setup_operations).
  bool already_durable = false;
  // kAck: it was backdated to the response that caused it (ack_backdater.h).
  bool is_backdated = false;
  // kWrite, kResize: the modification time afterwards, in ns since 1970.
  std::int64_t modified_ns = 0;
  std::uint32_t command_index = 0;  // index in Recording::command_lines
  // The source line that changed the name or truncated the file. For a write
  // whose own line is unknown, the source line that created the file.
  CallerLocation caller_location;

  bool is_sync() const {
    return kind == Kind::kSync || kind == Kind::kDataSync ||
           kind == Kind::kSyncDirectory || kind == Kind::kSyncAll;
  }
  bool changes_name() const {
    return kind == Kind::kLink || kind == Kind::kRename ||
           kind == Kind::kExchange || kind == Kind::kRemove ||
           kind == Kind::kMakeDirectory;
  }
};

struct Recording {
  // The first `setup_operations` operations make the directory as it was before
  // the program started; they count as synced.
  std::vector<FileOperation> operations;
  std::size_t setup_operations = 0;
  std::vector<std::string> command_lines = {
      ""};  // command lines of the callers
  std::vector<std::string> code_files;
  // Descriptions of the actions that the tracer could not record. If there are
  // any, the check cannot pass.
  std::vector<std::string> untracked_actions;
  // The paths of the files outside the directory that the program wrote.
  std::map<FileKey, std::string> outside_files;
  // The program asked for asynchronous I/O, and was refused.
  bool requested_async_io = false;
  // Bytes changed in a file that had a writable shared mapping (mmap).
  bool has_mapped_writes = false;
  int exit_code = 0;       // 128 + signal if a signal killed the program
  bool timed_out = false;  // the tracer killed it at its time limit
  // The command lines of the processes that were killed because they were
  // still running when the program ended.
  std::vector<std::string> leftover_processes;
  // One element per call that needed free space, and one per call that synced.
  // Each is the number of operations recorded before that call.
  std::vector<std::size_t> allocating_syscalls;
  std::vector<std::size_t> sync_syscalls;
};

// Changes of a recording, by the indexes that its operations have before them.
struct RecordingEdit {
  // Each comes before the operation with this index. An added sync covers all
  // operations before it.
  std::multimap<std::size_t, FileOperation> added;
  std::set<std::size_t> removed;
};
// The other syncs still cover what they covered. REQUIRES: the edit leaves the
// setup alone.
void ApplyEdit(RecordingEdit edit, Recording* recording);

// Everything about a file except its name and contents.
struct FileAttributes {
  enum class Type : char {
    kFile = 'f',
    kDirectory = 'd',
    kLink = 'l',
    kSocket = 's',
    kPipe = 'p',
  };
  Type type = Type::kFile;
  std::uint32_t mode = 0644;  // permissions
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  std::int64_t modified_ns = 0;  // ns since 1970
  FileNumber file = 0;           // the file that has these attributes
  // The number of writes and resizes of this file before `modified_ns` was
  // read.
  std::uint64_t change_count = 0;
  std::string target;  // of a symbolic link
  std::vector<std::pair<std::string, std::string>> xattrs;

  bool operator==(const FileAttributes&) const = default;
};
// The type for a mode from stat. Devices count as files.
FileAttributes::Type TypeOfMode(std::uint32_t mode);
std::string PackAttributes(const FileAttributes& attributes);
// REQUIRES: a result of PackAttributes.
FileAttributes UnpackAttributes(Slice packed);

// "/data" for "/data/log".
std::string ParentDirectoryOf(const std::string& path);
// A path within the directory, for people: "data/log" for "/data/log".
std::string DisplayPath(const std::string& path);
// "write of 512 bytes at 0 of data/log", for people.
std::string Describe(const FileOperation& operation);

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_RECORDING_H_

// Keeps an in-memory copy of the traced directory. Updates the copy after each
// syscall of the program, and adds the changes to the recording.
//
// After a call that may have changed a file, the mirror reads the state of the
// real file. Files are identified by device and inode number, not by path, and
// the bytes of a write are read back from the file. The mirror holds an open
// descriptor for each known file, so the kernel cannot reuse its inode number.
// If more than 500 files were removed, the mirror forgets the oldest of them.
//
// A difference that no recorded call explains is a mistake of the tracer. It is
// reported (`mismatch`), because results after it would be wrong.
#ifndef WR_SIM_LINUX_TRACER_DIRECTORY_MIRROR_H_
#define WR_SIM_LINUX_TRACER_DIRECTORY_MIRROR_H_

#include <sys/stat.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "sim/linux/tracer/outside_files.h"
#include "sim/linux/tracer/recording.h"
#include "sim/world/disk/page_table.h"

namespace wringer::sim {

inline FileKey KeyOf(const struct stat& stat) {
  return {stat.st_dev, stat.st_ino};
}

struct MirrorFile {
  FileNumber number = 0;
  FileKey key;
  FileAttributes::Type type = FileAttributes::Type::kFile;
  // Open for reading if this is a regular file; otherwise opened with O_PATH.
  // -1: not open.
  int descriptor = -1;
  FileAttributes attributes;
  PageTable bytes;
  std::uint64_t change_count = 0;  // number of recorded writes and resizes
  // True if the program can change bytes without a syscall, through a
  // writable shared mapping (mmap).
  bool has_writable_mapping = false;
  bool has_read_only_mapping = false;  // mprotect may make it writable
  bool is_watched = false;             // see NoteWatch
  bool changed_since_compare = false;  // since the last comparison
  bool awaits_close = false;  // was truncated to zero since the last close
  // Its last name is `name` in this directory.
  MirrorFile* parent_directory = nullptr;
  std::string name;
  std::uint32_t link_count = 0;
  CallerLocation created_at_line;
  // ---- only for directories ----
  StringMap<MirrorFile*> entries;
  std::uint64_t entry_bytes = 0;  // the sum of EntryBytes() of its entries
};

class TracedDirectoryMirror {
 public:
  // REQUIRES: `recording` outlives this object.
  TracedDirectoryMirror(std::string directory, Recording* recording);
  ~TracedDirectoryMirror();
  TracedDirectoryMirror(const TracedDirectoryMirror&) = delete;
  TracedDirectoryMirror& operator=(const TracedDirectoryMirror&) = delete;

  // Records the present contents as the state before the program starts.
  absl::Status Import();

  // Returns null if the file is not in the directory.
  MirrorFile* Find(const FileKey& key) const;
  const MirrorFile& file(FileNumber number) const {
    return *files_[number - 1];
  }
  static MirrorFile* Child(const MirrorFile& directory,
                           const std::string& name);
  static std::string PathOf(const MirrorFile& file);

  // The Note functions record the effect of a completed call. Each reads the
  // result from the file system.
  //
  // Records a new name. It may belong to a new file or directory, to a known
  // file, or to a file that was moved in from outside.
  void NoteNewName(MirrorFile& directory, const std::string& name);
  // Records a new file without a name. `link` is its path /proc/PID/fd/N.
  void NoteUnnamedFile(const std::string& link);
  // Adds a file to Recording::outside_files. `link` is its path /proc/PID/fd/N.
  void NoteOutsideFile(const struct stat& file, const std::string& link);
  // `to_directory` is null if the file left the traced directory.
  void NoteRename(MirrorFile& from_directory, const std::string& from,
                  MirrorFile* to_directory, const std::string& to,
                  bool exchange);
  void NoteRemoval(MirrorFile& directory, const std::string& name);
  // The call wrote bytes [low, high), perhaps with O_DIRECT.
  void NoteWrite(MirrorFile& file, std::uint64_t low, std::uint64_t high,
                 bool direct);
  // Bytes were appended, perhaps by several calls.
  void NoteAppends(MirrorFile& file);
  // The call may have changed the size, or any bytes in [low, high).
  void NoteSize(MirrorFile& file);
  void NoteChanges(MirrorFile& file, std::uint64_t low, std::uint64_t high);
  void NoteAttributes(MirrorFile& file);
  // Like NoteAttributes, but only if the permissions have changed.
  void NoteMode(MirrorFile& file);
  void NoteClose(MirrorFile& file);
  // A process has ended, and its files are closed.
  void NoteExit();
  // `file` is null for a sync of all files.
  void NoteSync(MirrorFile* file, FileOperation::Kind kind, std::size_t covers,
                ByteRange bytes = {});
  void NoteAck(std::string line);

  // The program can change the bytes of this file without a call; if not
  // `writable`, only after mprotect.
  void NoteMapping(MirrorFile& file, bool writable);
  // inotify watches the file, if it is one of ours. IN_DELETE_SELF comes only
  // when its last descriptor closes, so ours is closed with its last name.
  void NoteWatch(const FileKey& key);
  // Files for which NoteMapping was called only with !writable.
  std::vector<MirrorFile*> ReadOnlyMappings() const;
  // Records the bytes that changed through mappings. Large files are checked
  // only if `all` is true, because that is slow.
  void RecordMappedWrites(bool all);

  // Rescans all names, sizes and permissions. Needed after a thread was killed
  // during a call.
  void Rescan();

  // Compares the file with the recorded bytes if it changed, and sets
  // mismatch() if they differ. Skips mapped files and files above 1 MiB. Call
  // it only while no other call changes the file.
  void CompareWithRecording(MirrorFile& file);

  // Sets the command (index in Recording::command_lines) of the following
  // operations.
  void set_command_index(std::uint32_t origin) { command_index_ = origin; }
  void set_location(CallerLocation place) { location_ = std::move(place); }
  OutsideFiles& outside_files() { return outside_files_; }
  bool awaits_close() const { return files_awaiting_close_ > 0; }
  std::size_t operation_count() const { return recording_->operations.size(); }
  // The first difference that no recorded call explains; empty: none.
  const std::string& mismatch() const { return mismatch_; }

 private:
  // Returns the file at `path`. A new file is added with its contents, but
  // without a name. Returns null if the file does not exist or is a device.
  MirrorFile* ImportFile(int directory, const std::string& path, bool* is_new);
  void ImportContents(MirrorFile& file, const struct stat& stat,
                      const std::string& name);
  void ImportEntries(MirrorFile& directory);
  void RescanDirectory(MirrorFile& directory);
  void RecordMoveOut(MirrorFile& directory, const std::string& name);
  void SetName(MirrorFile& directory, const std::string& name,
               MirrorFile& file);
  // `moves`: the file gets another name at once, so it is not removed.
  void DropName(MirrorFile& directory, const std::string& name,
                bool moves = false);
  void ForgetRemoved(MirrorFile& file);
  FileOperation& Record(FileOperation::Kind kind, const MirrorFile* file);
  // Records a write or a resize.
  FileOperation& RecordChange(FileOperation::Kind kind, MirrorFile& file,
                              std::uint64_t offset);
  void WriteBytes(MirrorFile& file, std::uint64_t offset, std::string bytes,
                  bool direct = false);
  std::string ReadBytes(const MirrorFile& file, std::uint64_t low,
                        std::uint64_t high);

  const std::string directory_;
  Recording* recording_;
  std::vector<std::unique_ptr<MirrorFile>> files_;  // by number - 1
  std::map<FileKey, MirrorFile*> by_key_;
  std::vector<MirrorFile*> mapped_files_;
  // Removed files, the oldest first. The program may still have them open.
  std::deque<MirrorFile*> removed_files_;
  OutsideFiles outside_files_;
  std::uint32_t files_awaiting_close_ = 0;
  std::uint32_t command_index_ = 0;
  CallerLocation location_;
  std::string mismatch_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_TRACER_DIRECTORY_MIRROR_H_

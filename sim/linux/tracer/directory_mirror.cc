#include "sim/linux/tracer/directory_mirror.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim {
namespace {

using Kind = FileOperation::Kind;
using Type = FileAttributes::Type;

constexpr std::uint64_t kChunk = std::uint64_t{1} << 20;
// A file above this size is compared with its recorded copy only after the
// program has ended. Mapped files above this size are compared only at syncs,
// renames and links, and when the program writes a line to $WRINGER_ACKS.
constexpr std::uint64_t kQuickBytes = std::uint64_t{1} << 20;
constexpr std::size_t kMaxRemovedFiles = 500;

std::string ReadSymlinkTarget(int descriptor) {
  char target[PATH_MAX];
  const ssize_t n = ::readlinkat(descriptor, "", target, sizeof target);
  return n < 0 ? "" : std::string(target, std::size_t(n));
}

// Reads only the extended attributes in the "user" namespace, because the
// others need privileges.
std::vector<std::pair<std::string, std::string>> ReadXattrs(int descriptor) {
  std::vector<std::pair<std::string, std::string>> out;
  const std::string path = OwnDescriptorPath(descriptor);
  char names[4096];
  const ssize_t n = ::listxattr(path.c_str(), names, sizeof names);
  for (ssize_t at = 0; at < n; at += ssize_t(std::strlen(names + at)) + 1) {
    const std::string name = names + at;
    if (!absl::StartsWith(name, "user.")) continue;
    std::string value(XATTR_SIZE_MAX, '\0');
    const ssize_t size =
        ::getxattr(path.c_str(), name.c_str(), value.data(), value.size());
    if (size < 0) continue;
    value.resize(std::size_t(size));
    out.emplace_back(name, value);
  }
  absl::c_sort(out);
  return out;
}

std::int64_t ModifiedAt(const struct stat& stat) {
  return stat.st_mtim.tv_sec * std::int64_t{1'000'000'000} +
         stat.st_mtim.tv_nsec;
}

std::string PathIn(const MirrorFile& directory, const std::string& name) {
  const std::string above = TracedDirectoryMirror::PathOf(directory);
  return absl::StrCat(above == "/" ? "" : above, "/", name);
}

// Calls on a removed directory are not recorded. The replay finds directories
// by their path, and this path may now belong to another directory.
bool IsRemovedDirectory(const MirrorFile& file) {
  return file.type == Type::kDirectory && file.parent_directory != nullptr &&
         file.link_count == 0;
}

FileAttributes ReadAttributes(int descriptor, const struct stat& stat) {
  FileAttributes out;
  out.type = TypeOfMode(stat.st_mode);
  out.mode = stat.st_mode & 07777;
  out.user = stat.st_uid;
  out.group = stat.st_gid;
  out.modified_ns = ModifiedAt(stat);
  if (out.type == Type::kLink) {
    out.target = ReadSymlinkTarget(descriptor);
  } else {
    out.xattrs = ReadXattrs(descriptor);
  }
  return out;
}

}  // namespace

TracedDirectoryMirror::TracedDirectoryMirror(std::string directory,
                                             Recording* recording)
    : directory_(std::move(directory)), recording_(recording) {}

TracedDirectoryMirror::~TracedDirectoryMirror() {
  for (const auto& file : files_) {
    if (file->descriptor >= 0) ::close(file->descriptor);
  }
}

absl::Status TracedDirectoryMirror::Import() {
  bool is_new = false;
  MirrorFile* top = ImportFile(AT_FDCWD, directory_, &is_new);
  if (top == nullptr || top->type != Type::kDirectory) {
    return absl::NotFoundError(absl::StrCat("no such directory: ", directory_));
  }
  outside_files_.set_device(top->key.first);
  Record(Kind::kAttributes, top).data = PackAttributes(top->attributes);
  ImportEntries(*top);
  NoteSync(nullptr, Kind::kSyncAll, operation_count());
  recording_->setup_operations = operation_count();
  return absl::OkStatus();
}

MirrorFile* TracedDirectoryMirror::Find(const FileKey& key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : found->second;
}

MirrorFile* TracedDirectoryMirror::Child(const MirrorFile& directory,
                                         const std::string& name) {
  const auto found = directory.entries.find(name);
  return found == directory.entries.end() ? nullptr : found->second;
}

std::string TracedDirectoryMirror::PathOf(const MirrorFile& file) {
  if (file.parent_directory == nullptr) return file.number == 1 ? "/" : "";
  return PathIn(*file.parent_directory, file.name);
}

FileOperation& TracedDirectoryMirror::Record(Kind kind,
                                             const MirrorFile* file) {
  FileOperation& op = recording_->operations.emplace_back();
  op.kind = kind;
  op.command_index = command_index_;
  op.caller_location = location_;
  if (file != nullptr) {
    op.file = file->number;
    op.path = PathOf(*file);
    if (!location_.known() && kind == Kind::kWrite)
      op.caller_location = file->created_at_line;
  }
  return op;
}

// ------------------------------------------------------------------ names

MirrorFile* TracedDirectoryMirror::ImportFile(int directory,
                                              const std::string& path,
                                              bool* is_new) {
  *is_new = false;
  // A path in /proc is a symbolic link to an open file, so follow it.
  const int follow = absl::StartsWith(path, "/proc/") ? 0 : O_NOFOLLOW;
  int descriptor =
      ::openat(directory, path.c_str(), O_PATH | O_CLOEXEC | follow);
  struct stat stat;
  if (descriptor < 0 || ::fstat(descriptor, &stat) != 0) return nullptr;
  MirrorFile* known = Find(KeyOf(stat));
  const bool followed = !S_ISCHR(stat.st_mode) && !S_ISBLK(stat.st_mode);
  if (known != nullptr || !followed) {
    ::close(descriptor);
    return known;
  }
  *is_new = true;
  auto file = std::make_unique<MirrorFile>();
  file->attributes = ReadAttributes(descriptor, stat);
  file->type = file->attributes.type;
  file->key = KeyOf(stat);
  if (file->type == Type::kFile) {
    const int reader = ::open(OwnDescriptorPath(descriptor).c_str(),
                              O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ::close(descriptor);
    descriptor = reader;
    if (reader < 0) {
      recording_->untracked_actions.push_back(
          absl::StrCat("the contents of ", path, ": ", std::strerror(errno)));
    }
  }
  file->descriptor = descriptor;
  files_.push_back(std::move(file));
  MirrorFile& added = *files_.back();
  added.number = FileNumber(files_.size());
  added.attributes.file = added.number;
  added.created_at_line = location_;
  by_key_[added.key] = &added;
  if (added.type == Type::kDirectory) return &added;
  Record(Kind::kCreate, &added).data = PackAttributes(added.attributes);
  if (stat.st_size > 0 && added.type == Type::kFile) {
    ImportContents(added, stat, path);
  }
  return &added;
}

// Records bytes that were written before the program started, or outside the
// directory. REQUIRES: the last operation is the creation of `file`.
void TracedDirectoryMirror::ImportContents(MirrorFile& file,
                                           const struct stat& stat,
                                           const std::string& name) {
  using State = OutsideFiles::State;
  const State state = outside_files_.StateOf(stat);
  if (state == State::kUnsynced) return NoteAppends(file);
  if (state != State::kSynced) {
    recording_->untracked_actions.push_back(absl::StrCat(
        "which bytes of ", name, " are synced: it was ",
        state == State::kMapped ? "mapped" : "partly synced",
        " outside the directory and then moved in. Create it in $WRINGER_DIR"));
  }
  const std::size_t creation = operation_count() - 1;
  NoteSize(file);
  NoteChanges(file, 0, file.bytes.size());  // pages of zeros stay holes
  if (recording_->setup_operations == 0) return;
  for (std::size_t i = creation; i < operation_count(); ++i) {
    recording_->operations[i].already_durable = true;
  }
}

void TracedDirectoryMirror::ImportEntries(MirrorFile& directory) {
  const int reader = ::openat(directory.descriptor, ".", O_RDONLY | O_CLOEXEC);
  DIR* const entries = reader < 0 ? nullptr : ::fdopendir(reader);
  if (entries == nullptr) return;
  std::vector<std::string> names;
  while (const dirent* entry = ::readdir(entries)) {
    const std::string name = entry->d_name;
    if (name != "." && name != "..") names.push_back(name);
  }
  ::closedir(entries);
  absl::c_sort(names);
  for (const std::string& name : names) NoteNewName(directory, name);
}

void TracedDirectoryMirror::Rescan() { RescanDirectory(*files_.front()); }

void TracedDirectoryMirror::RescanDirectory(MirrorFile& directory) {
  ImportEntries(directory);
  const auto entries = directory.entries;
  for (const auto& [name, file] : entries) {
    NoteRemoval(directory, name);
    if (file->link_count == 0) continue;
    NoteSize(*file);  // truncate(), or open() with O_TRUNC
    NoteMode(*file);
    if (file->type == Type::kDirectory) RescanDirectory(*file);
  }
}

void TracedDirectoryMirror::SetName(MirrorFile& directory,
                                    const std::string& name, MirrorFile& file) {
  directory.entries[name] = &file;
  directory.entry_bytes += DirectoryEntryBytes(name);
  file.parent_directory = &directory;
  file.name = name;
  ++file.link_count;
}

void TracedDirectoryMirror::DropName(MirrorFile& directory,
                                     const std::string& name, bool moves) {
  MirrorFile* file = Child(directory, name);
  if (file == nullptr) return;
  directory.entries.erase(name);
  directory.entry_bytes -= DirectoryEntryBytes(name);
  if (--file->link_count == 0 && !moves) ForgetRemoved(*file);
}

// A program may create and remove more files than this process can keep open.
// So if there are more than kMaxRemovedFiles removed files, this closes the
// oldest one, unless it is mapped or has a name again.
void TracedDirectoryMirror::ForgetRemoved(MirrorFile& file) {
  file.is_watched ? removed_files_.push_front(&file)
                  : removed_files_.push_back(&file);
  if (removed_files_.size() <= kMaxRemovedFiles && !file.is_watched) return;
  MirrorFile& oldest = *removed_files_.front();
  removed_files_.pop_front();
  if (oldest.link_count > 0 || oldest.has_writable_mapping ||
      oldest.descriptor < 0)
    return;
  by_key_.erase(oldest.key);
  ::close(oldest.descriptor);
  oldest.descriptor = -1;
}

void TracedDirectoryMirror::NoteWatch(const FileKey& key) {
  if (MirrorFile* const file = Find(key)) file->is_watched = true;
}

void TracedDirectoryMirror::NoteNewName(MirrorFile& directory,
                                        const std::string& name) {
  // The name comes from the program's memory, which may have changed since.
  if (name.empty() || name == "." || name == "..") return;
  bool is_new = false;
  const std::size_t before = operation_count();
  MirrorFile* file = ImportFile(directory.descriptor, name, &is_new);
  const std::size_t adopted = operation_count();
  if (file != nullptr && Child(directory, name) == file) return;
  const MirrorFile* old = Child(directory, name);
  const bool replaces = file != nullptr && file->type != Type::kDirectory &&
                        old != nullptr && old->type != Type::kDirectory;
  if (replaces) DropName(directory, name);
  // The mirror ignores devices, but a device may have replaced a known file.
  if (Child(directory, name) != nullptr) RecordMoveOut(directory, name);
  if (file == nullptr) return;
  // A directory has only one name, so a known directory with a new name was
  // renamed. The rename was not recorded, because the thread was killed during
  // the call.
  if (file->type == Type::kDirectory && file->link_count > 0) {
    return NoteRename(*file->parent_directory, file->name, &directory, name,
                      false);
  }
  SetName(directory, name, *file);
  if (file->type != Type::kDirectory) {
    FileOperation& link = Record(Kind::kLink, file);
    link.is_first_link = is_new;
    // If Adopt has recorded more than the creation, the file already had
    // contents, so it came from outside the directory.
    link.moved_in =
        replaces || (adopted > before + 1 && recording_->setup_operations > 0);
    for (std::size_t i = before + 1; i < adopted; ++i) {
      recording_->operations[i].path = link.path;
    }
    return;
  }
  Record(Kind::kMakeDirectory, file).data = PackAttributes(file->attributes);
  ImportEntries(*file);
}

void TracedDirectoryMirror::NoteUnnamedFile(const std::string& link) {
  bool is_new = false;
  ImportFile(AT_FDCWD, link, &is_new);
}

void TracedDirectoryMirror::NoteOutsideFile(const struct stat& file,
                                            const std::string& link) {
  if (!S_ISREG(file.st_mode) || file.st_nlink == 0) return;
  if (recording_->outside_files.contains(KeyOf(file))) return;
  const std::string path = LinkTarget(link);
  if (absl::StartsWith(path, "/proc/")) return;
  recording_->outside_files[KeyOf(file)] = path;
}

void TracedDirectoryMirror::NoteRename(MirrorFile& from_directory,
                                       const std::string& from,
                                       MirrorFile* to_directory,
                                       const std::string& to, bool exchange) {
  MirrorFile* file = Child(from_directory, from);
  if (to_directory == nullptr) {
    if (exchange) return NoteNewName(from_directory, from);
    return RecordMoveOut(from_directory, from);
  }
  MirrorFile* replaced = Child(*to_directory, to);
  if (file == nullptr) return NoteNewName(*to_directory, to);
  if (file == replaced) return;
  FileOperation& op = Record(exchange ? Kind::kExchange : Kind::kRename, file);
  op.path = PathIn(from_directory, from);
  DropName(from_directory, from, /*moves=*/true);
  DropName(*to_directory, to, /*moves=*/exchange);
  SetName(*to_directory, to, *file);
  if (exchange && replaced != nullptr) SetName(from_directory, from, *replaced);
  op.new_path = PathOf(*file);
}

void TracedDirectoryMirror::NoteRemoval(MirrorFile& directory,
                                        const std::string& name) {
  const MirrorFile* file = Child(directory, name);
  if (file == nullptr) return;
  struct stat stat;
  // Another thread may have made the name again meanwhile.
  if (::fstatat(directory.descriptor, name.c_str(), &stat,
                AT_SYMLINK_NOFOLLOW) == 0 &&
      KeyOf(stat) == file->key) {
    return;
  }
  RecordMoveOut(directory, name);
}

// Removes a name. If it names a directory, first removes everything in the
// directory.
void TracedDirectoryMirror::RecordMoveOut(MirrorFile& directory,
                                          const std::string& name) {
  MirrorFile* file = Child(directory, name);
  if (file == nullptr) return;
  while (!file->entries.empty()) {
    RecordMoveOut(*file, std::string(file->entries.begin()->first));
  }
  Record(Kind::kRemove, file).path = PathIn(directory, name);
  DropName(directory, name);
}

// --------------------------------------------------------------- contents

std::string TracedDirectoryMirror::ReadBytes(const MirrorFile& file,
                                             std::uint64_t low,
                                             std::uint64_t high) {
  std::string bytes(high - low, '\0');
  std::size_t done = 0;
  while (done < bytes.size()) {
    const ssize_t n = ::pread(file.descriptor, bytes.data() + done,
                              bytes.size() - done, off_t(low + done));
    if (n <= 0) break;
    done += std::size_t(n);
  }
  bytes.resize(done);
  return bytes;
}

FileOperation& TracedDirectoryMirror::RecordChange(Kind kind, MirrorFile& file,
                                                   std::uint64_t offset) {
  file.changed_since_compare = true;
  ++file.change_count;
  FileOperation& op = Record(kind, &file);
  op.offset = offset;
  struct stat stat;
  if (::fstat(file.descriptor, &stat) == 0) op.modified_ns = ModifiedAt(stat);
  return op;
}

void TracedDirectoryMirror::WriteBytes(MirrorFile& file, std::uint64_t offset,
                                       std::string bytes, bool direct) {
  if (bytes.empty()) return;
  file.bytes.Write(offset, bytes);
  FileOperation& op = RecordChange(Kind::kWrite, file, offset);
  op.direct = direct;
  op.data = std::move(bytes);
}

void TracedDirectoryMirror::NoteWrite(MirrorFile& file, std::uint64_t low,
                                      std::uint64_t high, bool direct) {
  if (file.descriptor < 0 || file.type != Type::kFile || low >= high) return;
  WriteBytes(file, low, ReadBytes(file, low, high), direct);
}

void TracedDirectoryMirror::NoteAppends(MirrorFile& file) {
  struct stat stat;
  if (file.descriptor < 0 || ::fstat(file.descriptor, &stat) != 0) return;
  NoteWrite(file, file.bytes.size(), std::uint64_t(stat.st_size), false);
}

void TracedDirectoryMirror::NoteSize(MirrorFile& file) {
  struct stat stat;
  if (file.type != Type::kFile || ::fstat(file.descriptor, &stat) != 0) return;
  const std::uint64_t size = std::uint64_t(stat.st_size);
  if (size == file.bytes.size()) {
    // Truncating an empty file, as in `: > stamp`, changes only its time.
    if (size == 0 && file.change_count == 0) NoteAttributes(file);
    return;
  }
  if (size == 0 && !file.awaits_close) {
    file.awaits_close = true;
    ++files_awaiting_close_;
  }
  file.bytes.Resize(size);
  RecordChange(Kind::kResize, file, size);
}

void TracedDirectoryMirror::NoteChanges(MirrorFile& file, std::uint64_t low,
                                        std::uint64_t high) {
  high = std::min(high, file.bytes.size());
  std::string known;
  const std::uint64_t known_end = file.bytes.EndOfData();
  for (low = low / kPageBytes * kPageBytes; low < high; low += kChunk) {
    if (low >= known_end) {
      // Where both have a hole, there is nothing to compare.
      const off_t data = ::lseek(file.descriptor, off_t(low), SEEK_DATA);
      if (data < 0 ? errno == ENXIO : std::uint64_t(data) >= high) break;
    }
    const std::string now = ReadBytes(file, low, std::min(high, low + kChunk));
    file.bytes.Read(low, now.size(), &known);
    if (now == known) continue;
    // One write for each run of pages that differ.
    const auto differs = [&](std::size_t at) {
      return Slice(now).substr(at, kPageBytes) !=
             Slice(known).substr(at, kPageBytes);
    };
    for (std::size_t at = 0; at < now.size(); at += kPageBytes) {
      if (!differs(at)) continue;
      std::size_t end = at + kPageBytes;
      while (end < now.size() && differs(end)) end += kPageBytes;
      WriteBytes(file, low + at, now.substr(at, end - at));
      at = end;
    }
  }
}

void TracedDirectoryMirror::NoteAttributes(MirrorFile& file) {
  struct stat stat;
  if (file.descriptor < 0 || ::fstat(file.descriptor, &stat) != 0) return;
  FileAttributes now = ReadAttributes(file.descriptor, stat);
  now.file = file.number;
  now.change_count = file.change_count;
  if (now == file.attributes) return;
  file.attributes = std::move(now);
  if (IsRemovedDirectory(file)) return;
  Record(Kind::kAttributes, &file).data = PackAttributes(file.attributes);
}

void TracedDirectoryMirror::NoteMode(MirrorFile& file) {
  struct stat stat;
  if (::fstat(file.descriptor, &stat) != 0) return;
  if ((stat.st_mode & 07777) != file.attributes.mode) NoteAttributes(file);
}

void TracedDirectoryMirror::NoteClose(MirrorFile& file) {
  if (!file.awaits_close || file.bytes.size() == 0) return;
  file.awaits_close = false;
  --files_awaiting_close_;
  Record(Kind::kClose, &file);
}

void TracedDirectoryMirror::NoteExit() {
  if (files_awaiting_close_ == 0) return;
  for (const auto& file : files_) NoteClose(*file);
}

void TracedDirectoryMirror::NoteSync(MirrorFile* file, Kind kind,
                                     std::size_t covers, ByteRange bytes) {
  if (file != nullptr && file->type == Type::kDirectory) {
    // A failed sync loses no names: they can still reach the disk later.
    if (kind == Kind::kFailedSync) return;
    if (IsRemovedDirectory(*file)) return;
    kind = Kind::kSyncDirectory;
  }
  FileOperation& op = Record(kind, file);
  op.covered_operations = covers;
  if (bytes.is_whole()) return;
  op.synced_range = {bytes.low / kPageBytes * kPageBytes,
                     PagesFor(bytes.high) * kPageBytes};
}

void TracedDirectoryMirror::NoteAck(std::string line) {
  Record(Kind::kAck, nullptr).data = std::move(line);
}

// --------------------------------------------------------------- mappings

void TracedDirectoryMirror::NoteMapping(MirrorFile& file, bool writable) {
  if (file.has_writable_mapping || file.type != Type::kFile) return;
  file.has_read_only_mapping = !writable;
  if (!writable) return;
  file.has_writable_mapping = true;
  mapped_files_.push_back(&file);
}

std::vector<MirrorFile*> TracedDirectoryMirror::ReadOnlyMappings() const {
  std::vector<MirrorFile*> found;
  for (const auto& file : files_) {
    if (file->has_read_only_mapping) found.push_back(file.get());
  }
  return found;
}

void TracedDirectoryMirror::RecordMappedWrites(bool all) {
  for (MirrorFile* file : mapped_files_) {
    if (!all && file->bytes.size() > kQuickBytes) continue;
    const std::size_t before = operation_count();
    NoteChanges(*file, 0, file->bytes.size());
    recording_->has_mapped_writes |= operation_count() > before;
  }
}

void TracedDirectoryMirror::CompareWithRecording(MirrorFile& file) {
  if (!file.changed_since_compare || file.has_writable_mapping ||
      file.type != Type::kFile)
    return;
  if (file.bytes.size() > kQuickBytes || file.descriptor < 0) return;
  if (!mismatch_.empty()) return;
  file.changed_since_compare = false;
  std::string known;
  file.bytes.Read(0, file.bytes.size(), &known);
  // Read one extra byte to detect a file that is longer than recorded.
  const std::string now = ReadBytes(file, 0, file.bytes.size() + 1);
  if (now == known) return;
  const std::size_t same =
      std::size_t(absl::c_mismatch(now, known).first - now.begin());
  mismatch_ = absl::StrCat(PathOf(file), " has ", now.size(),
                           " bytes, but the recorded syscalls produce ",
                           known.size(), "; first difference at byte ", same);
}

}  // namespace wringer::sim

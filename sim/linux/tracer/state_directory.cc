#include "sim/linux/tracer/state_directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/tracer/recording.h"

namespace wringer::sim {
namespace {

namespace fs = std::filesystem;
using Type = FileAttributes::Type;

constexpr std::uint64_t kWriteChunk = std::uint64_t{1} << 20;

absl::Status SystemError(const std::string& path) {
  return absl::InternalError(absl::StrCat(path, ": ", std::strerror(errno)));
}

FileAttributes AttributesOf(const DurableImage& state, const std::string& path,
                            Type type) {
  const std::string packed = state.Attributes(path);
  if (!packed.empty()) return UnpackAttributes(packed);
  FileAttributes standard;
  standard.type = type;
  if (type == Type::kDirectory) standard.mode = 0755;
  return standard;
}

absl::Status WriteContents(const PageTable& bytes, const std::string& path) {
  const int file =
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0) return SystemError(path);
  std::string chunk;
  bool good = true;
  const std::uint64_t end = bytes.EndOfData();
  for (std::uint64_t at = 0; good && at < end; at += kWriteChunk) {
    bytes.Read(at, kWriteChunk, &chunk);
    if (chunk.find_first_not_of('\0') == std::string::npos) continue;
    good = ::pwrite(file, chunk.data(), chunk.size(), off_t(at)) ==
           ssize_t(chunk.size());
  }
  good = good && ::ftruncate(file, off_t(bytes.size())) == 0;
  const absl::Status result = good ? absl::OkStatus() : SystemError(path);
  ::close(file);
  return result;
}

// Ignores errors. lchown fails if we are not root, but in that case all files
// already have the right owner.
void ApplyAttributes(const FileAttributes& attributes,
                     const std::string& path) {
  (void)!::lchown(path.c_str(), attributes.user, attributes.group);
  if (attributes.type != Type::kLink) {
    ::chmod(path.c_str(), attributes.mode);
    for (const auto& [name, value] : attributes.xattrs) {
      ::setxattr(path.c_str(), name.c_str(), value.data(), value.size(), 0);
    }
  }
  const timespec time{attributes.modified_ns / 1'000'000'000,
                      attributes.modified_ns % 1'000'000'000};
  const timespec times[2] = {time, time};
  ::utimensat(AT_FDCWD, path.c_str(), times, AT_SYMLINK_NOFOLLOW);
}

absl::Status WriteFile(const DurableImage& state, const std::string& path,
                       const std::string& full, std::size_t contents,
                       std::vector<std::string>* written) {
  std::string& first = (*written)[contents];
  if (!first.empty()) {  // another name of the same file
    return ::link(first.c_str(), full.c_str()) == 0 ? absl::OkStatus()
                                                    : SystemError(full);
  }
  first = full;
  const FileAttributes attributes = AttributesOf(state, path, Type::kFile);
  if (attributes.type == Type::kLink) {
    if (::symlink(attributes.target.c_str(), full.c_str()) != 0) {
      return SystemError(full);
    }
  } else if (attributes.type != Type::kFile) {
    const mode_t type = attributes.type == Type::kPipe ? S_IFIFO : S_IFSOCK;
    if (::mknod(full.c_str(), type | 0600, 0) != 0) return SystemError(full);
  } else {
    WR_RETURN_IF_ERROR(WriteContents(state.contents()[contents], full));
  }
  ApplyAttributes(attributes, full);
  return absl::OkStatus();
}

// ----------------------------------------------------------------- compare

std::string CompareFile(const DurableImage& state, const std::string& path,
                        const std::string& full, const struct stat& stat) {
  const FileAttributes known = AttributesOf(state, path, Type::kFile);
  if (TypeOfMode(stat.st_mode) != known.type) {
    return absl::StrCat(path, " has a different file type");
  }
  if (known.type == Type::kLink) {
    std::error_code error;
    return fs::read_symlink(full, error) == known.target
               ? ""
               : absl::StrCat(path, " has a different link target");
  }
  if (known.mode != (stat.st_mode & 07777)) {
    return absl::StrCat(path, " has a different mode");
  }
  if (known.type != Type::kFile) return "";
  const PageTable& bytes = state.contents()[state.files().at(path)];
  std::ifstream file(full, std::ios::binary);
  std::string replayed;
  for (std::uint64_t at = 0; at <= bytes.size(); at += kWriteChunk) {
    bytes.Read(at, kWriteChunk, &replayed);
    // One more byte at the end shows whether the file is longer.
    std::string real(std::min<std::uint64_t>(replayed.size() + 1, kWriteChunk),
                     '\0');
    file.read(real.data(), std::streamsize(real.size()));
    real.resize(std::size_t(file.gcount()));
    if (real == replayed) continue;
    const auto same = absl::c_mismatch(real, replayed).first - real.begin();
    return absl::StrCat(
        path, " has ", stat.st_size, " bytes, but the replay produces ",
        bytes.size(), "; first difference at byte ", at + std::uint64_t(same));
  }
  return "";
}

std::set<std::string> DirectoriesOf(const DurableImage& state) {
  return {state.directories().begin(), state.directories().end()};
}

// Returns the files that need not be written again: their bytes and attributes
// are unchanged, and they have only one name.
std::set<std::string> UnchangedFiles(const DurableImage& before,
                                     const DurableImage& state) {
  const auto count_names = [](const DurableImage& image) {
    std::vector<std::size_t> names(image.contents().size());
    for (const auto& [path, contents] : image.files()) ++names[contents];
    return names;
  };
  const std::vector<std::size_t> names_before = count_names(before);
  const std::vector<std::size_t> names = count_names(state);
  std::set<std::string> same;
  for (const auto& [path, old] : before.files()) {
    const auto now = state.files().find(path);
    if (now == state.files().end()) continue;
    if (names_before[old] == 1 && names[now->second] == 1 &&
        before.Attributes(path) == state.Attributes(path) &&
        before.contents()[old].Digest() ==
            state.contents()[now->second].Digest()) {
      same.insert(path);
    }
  }
  return same;
}

// Every file is created exclusively. So if each parent is one of the state's
// own directories, no write can pass through a link or leave the tree.
absl::Status CheckIsTree(const DurableImage& state) {
  const std::set<std::string> folders = DirectoriesOf(state);
  for (const auto& paths : {state.directories(), state.Files()}) {
    for (const std::string& path : paths) {
      const std::size_t slash = path.rfind('/');
      if (slash == 0 ||
          (path.starts_with('/') && folders.contains(path.substr(0, slash)))) {
        continue;
      }
      return absl::InternalError(path + " is not in a directory of the disk");
    }
  }
  return absl::OkStatus();
}

FileAttributes UnprivilegedAttributes(const FileAttributes& original,
                                      Type type) {
  FileAttributes harmless;
  harmless.type = type;
  harmless.mode =
      (original.mode & 0755) | (type == Type::kDirectory ? 0700 : 0600);
  harmless.user = ::geteuid();
  harmless.group = ::getegid();
  harmless.modified_ns = original.modified_ns;
  if (type == Type::kLink) harmless.target = original.target;
  return harmless;
}

}  // namespace

DurableImage WithoutPrivileges(const DurableImage& state) {
  DurableImage safe;
  const auto set = [&](const std::string& path, const FileAttributes& original,
                       Type type) {
    safe.SetAttributes(path,
                       PackAttributes(UnprivilegedAttributes(original, type)));
  };
  set("/", AttributesOf(state, "/", Type::kDirectory), Type::kDirectory);
  for (const std::string& path : state.directories()) {
    safe.AddDirectory(path);
    set(path, AttributesOf(state, path, Type::kDirectory), Type::kDirectory);
  }
  for (const PageTable& bytes : state.contents()) safe.AddContents(bytes);
  for (const auto& [path, contents] : state.files()) {
    FileAttributes original = AttributesOf(state, path, Type::kFile);
    const std::string& target = original.target;
    const bool stays_inside = original.type == Type::kLink &&
                              !target.starts_with('/') &&
                              !absl::StrContains("/" + target + "/", "/../");
    if (original.type == Type::kFile || stays_inside) {
      safe.AddFile(path, contents);
      set(path, original, original.type);
      continue;
    }
    PageTable text;
    if (!target.empty()) text.Write(0, target);
    safe.AddFile(path, safe.AddContents(std::move(text)));
    original.mode = 0644;
    set(path, original, Type::kFile);
  }
  return safe;
}

absl::Status WriteState(const DurableImage& state, const std::string& directory,
                        const DurableImage& before) {
  WR_RETURN_IF_ERROR(CheckIsTree(state));
  const std::set<std::string> same = UnchangedFiles(before, state);
  for (const auto& [path, contents] : before.files()) {
    if (!same.contains(path)) ::unlink((directory + path).c_str());
  }
  const std::set<std::string> folders = DirectoriesOf(state);
  const std::vector<std::string>& old = before.directories();
  for (auto path = old.rbegin(); path != old.rend(); ++path) {
    if (!folders.contains(*path)) ::rmdir((directory + *path).c_str());
  }
  const std::set<std::string> folders_before = DirectoriesOf(before);
  for (const std::string& path : state.directories()) {
    const std::string full = directory + path;
    if (folders_before.contains(path)) continue;
    if (::mkdir(full.c_str(), 0700) != 0) return SystemError(full);
  }
  std::vector<std::string> written(state.contents().size());
  for (const auto& [path, contents] : state.files()) {
    if (same.contains(path)) continue;
    WR_RETURN_IF_ERROR(
        WriteFile(state, path, directory + path, contents, &written));
  }
  // Children before parents: a new file changes the time of its directory.
  const std::vector<std::string>& all = state.directories();
  for (auto path = all.rbegin(); path != all.rend(); ++path) {
    ApplyAttributes(AttributesOf(state, *path, Type::kDirectory),
                    directory + *path);
  }
  ApplyAttributes(AttributesOf(state, "/", Type::kDirectory), directory);
  return absl::OkStatus();
}

std::string DescribeStateDifference(const DurableImage& state,
                                    const std::string& directory) {
  std::set<std::string> left;
  for (const std::string& path : state.directories()) left.insert(path);
  for (const auto& [path, contents] : state.files()) left.insert(path);
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory, error), end; at != end;
       at.increment(error)) {
    const std::string full = at->path().string();
    const std::string path = full.substr(directory.size());
    struct stat stat;
    if (::lstat(full.c_str(), &stat) != 0) continue;
    if (left.erase(path) == 0) {
      return absl::StrCat(path, " exists, but not in the replay");
    }
    if (S_ISDIR(stat.st_mode)) continue;
    if (!state.Contains(path)) return absl::StrCat(path, " is not a directory");
    const std::string difference = CompareFile(state, path, full, stat);
    if (!difference.empty()) return difference;
  }
  if (left.empty()) return "";
  return absl::StrCat(*left.begin(), " exists only in the replay");
}

void ClearDirectory(const std::string& directory) {
  std::error_code error;
  // The program may have left a directory that is read-only.
  fs::permissions(directory, fs::perms::owner_all, fs::perm_options::add,
                  error);
  std::vector<fs::path> entries;
  for (const auto& entry : fs::directory_iterator(directory, error)) {
    entries.push_back(entry.path());
  }
  for (const fs::path& path : entries) RemoveTree(path.string());
}

void RemoveTree(const std::string& path) {
  std::error_code error;
  if (fs::is_directory(fs::symlink_status(path, error))) ClearDirectory(path);
  fs::remove(path, error);
}

}  // namespace wringer::sim

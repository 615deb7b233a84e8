#include "sim/linux/image/bundle.h"

#include <elf.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "sim/linux/host/descriptor.h"
#include "sim/linux/image/cache.h"
#include "sim/linux/image/resolve_path.h"
#include "sim/linux/image/tar_reader.h"
#include "sim/linux/image/tar_writer.h"

namespace wringer::sim::image {
namespace {

std::string ReadRange(const std::string& path, std::uint64_t offset,
                      std::size_t size) {
  const guest::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string bytes(size, '\0');
  const ssize_t count = ::pread(file.get(), bytes.data(), size, off_t(offset));
  bytes.resize(std::size_t(std::max<ssize_t>(count, 0)));
  return bytes;
}

template <typename T>
T ReadStruct(const std::string& path, std::uint64_t offset) {
  T value{};
  const std::string bytes = ReadRange(path, offset, sizeof value);
  std::memcpy(&value, bytes.data(), bytes.size());
  return value;
}

// The program that the kernel opens to execute this file, without a syscall
// that the supervisor could see; "" if there is none.
std::string InterpreterOf(const std::string& path) {
  constexpr std::size_t kMaxPath = 256;
  const std::string head = ReadRange(path, 0, kMaxPath);
  if (head.starts_with("#!")) {
    const std::vector<std::string> words = absl::StrSplit(
        head.substr(2), absl::ByAnyChar(" \t\n"), absl::SkipEmpty());
    return words.empty() ? "" : words.front();
  }
  if (!head.starts_with(ELFMAG)) return "";
  const auto file = ReadStruct<Elf64_Ehdr>(path, 0);
  for (std::size_t i = 0; i < file.e_phnum; ++i) {
    const auto segment =
        ReadStruct<Elf64_Phdr>(path, file.e_phoff + i * sizeof(Elf64_Phdr));
    if (segment.p_type != PT_INTERP) continue;
    return ReadRange(path, segment.p_offset, kMaxPath).c_str();
  }
  return "";
}

// Collects the files that the guests passed on the way to each path.
class HostSubset {
 public:
  explicit HostSubset(const guest::HostUsage& use) : use_(use) {
    for (const StringSet* paths :
         {&use.exposed_paths, &use.looked_up_paths, &use.listed_directories}) {
      for (const std::string& path : *paths) Visit(path);
    }
    for (const std::string& directory : use.listed_directories) {
      std::error_code error;
      for (const auto& entry : std::filesystem::directory_iterator(
               use.view.RealPath(directory), error)) {
        Add(absl::StrCat(directory, "/", entry.path().filename().string()));
      }
    }
    for (const std::string& path : use.opened_files) {
      const auto file = files_.find(Visit(path));
      if (file == files_.end()) continue;
      opened_.emplace(file->second.st_dev, file->second.st_ino);
      Visit(InterpreterOf(use.view.RealPath(file->first)));
    }
  }

  void WriteTo(TarWriter* writer, BundleContents* contents) const {
    for (auto [path, status] : files_) {
      const std::string real =
          use_.view.RealPath(path, !S_ISLNK(status.st_mode));
      const bool opened = opened_.contains({status.st_dev, status.st_ino});
      if (S_ISREG(status.st_mode)) {
        // Whoever replays will own the file, and must have the same rights.
        status.st_mode &= ~mode_t{S_IRUSR | S_IXUSR};
        if (::access(real.c_str(), R_OK) == 0) status.st_mode |= S_IRUSR;
        if (::access(real.c_str(), X_OK) == 0) status.st_mode |= S_IXUSR;
        if (opened) contents->file_sizes[path] = std::uint64_t(status.st_size);
        contents->placeholder_count += !opened;
      }
      writer->AddFile("root" + path, real, status, opened);
    }
  }

 private:
  std::string Visit(const std::string& path) {
    return ResolvePath(path,
                       [this](const std::string& step) { return Add(step); })
        .value_or("");
  }

  // Returns the target if the guests see a link there.
  std::optional<std::string> Add(const std::string& path) {
    const auto covers = [&path](const auto& directory) {
      return guest::IsAtOrUnder(path, directory);
    };
    const bool in_system =
        use_.mounts_system && absl::c_any_of(guest::kSystemDirectories, covers);
    if (!in_system && absl::c_none_of(use_.exposed_paths, covers))
      return std::nullopt;
    // A mount shows the target of a link.
    const bool is_mount = !in_system && use_.exposed_paths.contains(path);
    const std::string real = use_.view.RealPath(path, is_mount);
    struct stat status;
    if ((is_mount ? ::stat : ::lstat)(real.c_str(), &status) != 0)
      return std::nullopt;
    files_[path] = status;
    return S_ISLNK(status.st_mode) ? ReadLinkTarget(real) : std::nullopt;
  }

  const guest::HostUsage& use_;
  StringMap<struct stat> files_;  // by the guests' path
  std::set<std::pair<dev_t, ino_t>> opened_;
};

std::string BundledImagePath(Slice digest) {
  return absl::StrCat("images/", absl::StripPrefix(digest, "sha256:"));
}

}  // namespace

absl::StatusOr<BundleContents> WriteBundle(const std::string& path,
                                           Slice capsule,
                                           const guest::HostUsage& use,
                                           const std::vector<Image>& images) {
  BundleContents contents;
  TarWriter writer(path, TarWriter::Compression::kZstd);
  writer.AddText("capsule.toml", capsule);
  for (const Image& image : images) {
    if (contents.image_sizes.contains(image.digest)) continue;
    contents.image_sizes[image.digest] =
        writer.AddTree(BundledImagePath(image.digest), image.directory);
  }
  HostSubset(use).WriteTo(&writer, &contents);
  std::string list;
  for (const auto& [file, size] : contents.file_sizes)
    absl::StrAppend(&list, file, "\n");
  writer.AddText("contents.txt", list);
  WR_RETURN_IF_ERROR(writer.Finish());
  return contents;
}

bool IsBundle(const std::string& path) {
  constexpr char kZstdMagic[] = "\x28\xb5\x2f\xfd";
  std::error_code error;
  return std::filesystem::is_regular_file(path, error) &&
         ReadRange(path, 0, 4) == kZstdMagic;
}

absl::StatusOr<std::string> UnpackBundle(const std::string& path,
                                         const std::string& cache) {
  WR_ASSIGN_OR_RETURN(const std::string version, FileVersion(path));
  const auto unpack = [&](const std::string& result,
                          const std::string&) -> absl::StatusOr<std::string> {
    WR_ASSIGN_OR_RETURN(const std::string hash, ExtractTar(path, result, {}));
    // contents.txt is the last entry.
    for (const char* name : {"/capsule.toml", "/contents.txt"}) {
      std::error_code error;
      if (!std::filesystem::is_regular_file(
              std::filesystem::symlink_status(result + name, error))) {
        return absl::InvalidArgumentError(absl::StrCat(
            name + 1, " is missing; the file is truncated or not a bundle"));
      }
    }
    return "bundle-" + hash;
  };
  return GetOrUnpack(cache, "bundle " + version, unpack);
}

absl::StatusOr<Image> OpenBundledImage(const std::string& bundle,
                                       Slice digest) {
  WR_ASSIGN_OR_RETURN(const std::string path,
                      ResolveInRoot(bundle, BundledImagePath(digest)));
  return OpenUnpackedImage(bundle + path);
}

}  // namespace wringer::sim::image

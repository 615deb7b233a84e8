#include "sim/linux/image/cache.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/linux/host/descriptor.h"
#include "sim/linux/image/sha256.h"
#include "sim/linux/tracer/host_io.h"

namespace wringer::sim::image {
namespace {

absl::Status CacheError(const std::string& path, int error) {
  return absl::UnavailableError(
      absl::StrCat("cannot write ", path, ": ", std::strerror(error),
                   ". Set WRINGER_CACHE to a writable directory"));
}

// Other users must not reach the world-writable directories of an image.
absl::Status MakePrivateDirectory(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return CacheError(path, error.value());
  return ::chmod(path.c_str(), S_IRWXU) == 0 ? absl::OkStatus()
                                             : CacheError(path, errno);
}

absl::StatusOr<std::string> UnpackInto(const std::string& trees,
                                       const std::string& work,
                                       Unpacker unpack) {
  const std::string result = work + "/result";
  WR_RETURN_IF_ERROR(MakePrivateDirectory(result));
  WR_RETURN_IF_ERROR(MakePrivateDirectory(work + "/scratch"));
  WR_ASSIGN_OR_RETURN(std::string name, unpack(result, work + "/scratch"));
  // Another source may have had the same contents.
  if (::rename(result.c_str(), (trees + name).c_str()) != 0 &&
      errno != EEXIST && errno != ENOTEMPTY) {
    return CacheError(trees + name, errno);
  }
  return name;
}

}  // namespace

std::string DefaultCacheDirectory() {
  for (const auto& [variable, below] :
       {std::pair("WRINGER_CACHE", ""), std::pair("XDG_CACHE_HOME", "/wringer"),
        std::pair("HOME", "/.cache/wringer")}) {
    const char* const value = std::getenv(variable);
    if (value == nullptr || *value == '\0') continue;
    std::error_code error;
    return std::filesystem::absolute(absl::StrCat(value, below), error);
  }
  return "";
}

absl::StatusOr<std::string> FileVersion(const std::string& path) {
  struct stat status;
  if (::stat(path.c_str(), &status) != 0) {
    return absl::NotFoundError(std::strerror(errno));
  }
  return absl::StrCat(status.st_dev, " ", status.st_ino, " ", status.st_size,
                      " ", status.st_ctim.tv_sec, ".", status.st_ctim.tv_nsec,
                      "\n");
}

absl::StatusOr<std::string> GetOrUnpack(const std::string& cache, Slice source,
                                        Unpacker unpack) {
  if (cache.empty()) {
    return absl::FailedPreconditionError(
        "no cache directory. Set HOME or WRINGER_CACHE");
  }
  const std::string trees = cache + "/trees/";
  WR_RETURN_IF_ERROR(MakePrivateDirectory(trees));
  WR_RETURN_IF_ERROR(MakePrivateDirectory(cache + "/sources"));
  // This file has the name of the tree, and is also the lock.
  const std::string index = absl::StrCat(cache, "/sources/", Sha256Of(source));
  const guest::Descriptor lock(
      ::open(index.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  while (::flock(lock.get(), LOCK_EX) != 0) {
    if (errno != EINTR) return CacheError(index, lock.valid() ? errno : EACCES);
  }
  std::error_code error;
  const std::string known = ReadText(index);
  if (!known.empty() && std::filesystem::is_directory(trees + known, error)) {
    return trees + known;
  }
  const std::string work = index + ".work";
  std::filesystem::remove_all(work, error);
  const absl::StatusOr<std::string> name = UnpackInto(trees, work, unpack);
  std::filesystem::remove_all(work, error);
  WR_RETURN_IF_ERROR(name.status());
  WR_RETURN_IF_ERROR(WriteText(index, *name));
  return trees + *name;
}

}  // namespace wringer::sim::image

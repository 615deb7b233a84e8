#include "engine/deploy/text_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"

namespace wringer::deploy {

absl::StatusOr<std::string> ReadFile(const std::string& path) {
  std::ifstream in(path);
  std::ostringstream text;
  text << in.rdbuf();
  if (in.good()) return text.str();
  return absl::NotFoundError(absl::StrCat(path, ": cannot be read"));
}

absl::Status SyncFile(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const bool done = file >= 0 && ::fsync(file) == 0;
  const int error = errno;
  if (file >= 0) ::close(file);
  if (done) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot sync ", path, ": ", std::strerror(error)));
}

absl::Status ReplaceFile(const std::string& path, Slice text) {
  const std::string folder = path.substr(0, path.rfind('/') + 1);
  const std::string draft = path + ".tmp";
  // Root may write here into the folder of a service. So do not follow a link,
  // and give the file to the owner of the folder.
  ::unlink(draft.c_str());
  const int file =
      ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  const int place = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  struct stat owner{};
  const bool done =
      file >= 0 && place >= 0 && ::fstat(place, &owner) == 0 &&
      (::geteuid() != 0 || owner.st_uid == 0 ||
       ::fchown(file, owner.st_uid, owner.st_gid) == 0) &&
      ::write(file, text.data(), text.size()) == ssize_t(text.size()) &&
      ::fsync(file) == 0 && std::rename(draft.c_str(), path.c_str()) == 0 &&
      ::fsync(place) == 0;
  const int error = errno;
  if (file >= 0) ::close(file);
  if (place >= 0) ::close(place);
  if (done) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot write ", path, ": ", std::strerror(error)));
}

}  // namespace wringer::deploy

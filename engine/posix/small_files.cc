#include "engine/posix/small_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "engine/base/status_macros.h"
#include "engine/posix/errors.h"

namespace wringer::posix {

Fd::~Fd() {
  if (ok()) ::close(fd_);
}

Fd OpenFile(const std::string& path, int flags) {
  return Fd(::open(path.c_str(), flags | O_CLOEXEC, 0600));
}

absl::StatusOr<std::string> ReadFile(const std::string& path,
                                     std::size_t most) {
  const Fd file = OpenFile(path, O_RDONLY);
  if (!file.ok()) return StatusFromErrno(errno, path);
  std::string text;
  for (char buffer[4096];;) {
    const ssize_t got =
        ::read(file.get(), buffer, std::min(sizeof buffer, most - text.size()));
    if (got == 0) return text;
    if (got > 0) text.append(buffer, std::size_t(got));
    if (got < 0 && errno != EINTR) return StatusFromErrno(errno, path);
  }
}

absl::Status WriteAll(int fd, Slice bytes, Slice what) {
  while (!bytes.empty()) {
    const ssize_t put = ::write(fd, bytes.data(), bytes.size());
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return StatusFromErrno(errno, what);
    bytes.remove_prefix(std::size_t(put));
  }
  return absl::OkStatus();
}

absl::Status SyncPath(const std::string& path) {
  const std::string what = "cannot sync " + path;
  const Fd file = OpenFile(path, O_RDONLY);
  const bool done = file.ok() && ::fsync(file.get()) == 0;
  return done ? absl::OkStatus() : StatusFromErrno(errno, what);
}

absl::Status MakeDurableDir(const std::string& path) {
  for (std::size_t end = 0; end < path.size();) {
    end = path.find('/', end + 1);
    const std::string dir = path.substr(0, end);
    if (::mkdir(dir.c_str(), 0777) == 0) {
      WR_RETURN_IF_ERROR(SyncPath(dir + "/.."));
    } else if (errno != EEXIST) {
      return StatusFromErrno(errno, dir);
    }
  }
  return absl::OkStatus();
}

absl::Status ReplaceFile(const std::string& path, Slice text, Owner owner) {
  const std::string what = "cannot write " + path;
  const std::string dir = path.substr(0, path.rfind('/') + 1);
  const std::string draft = path + ".tmp";
  // Root may be writing into a directory of another user, who could have put a
  // link there. So remove the old draft, and create a new file.
  ::unlink(draft.c_str());
  const Fd file = OpenFile(draft, O_WRONLY | O_CREAT | O_EXCL);
  const Fd place = OpenFile(dir, O_RDONLY | O_DIRECTORY);
  struct stat info{};
  const bool created =
      file.ok() && place.ok() && ::fstat(place.get(), &info) == 0 &&
      (owner == Owner::kThisUser || ::geteuid() != 0 || info.st_uid == 0 ||
       ::fchown(file.get(), info.st_uid, info.st_gid) == 0);
  if (!created) return StatusFromErrno(errno, what);
  WR_RETURN_IF_ERROR(WriteAll(file.get(), text, what));
  const bool done = ::fsync(file.get()) == 0 &&
                    std::rename(draft.c_str(), path.c_str()) == 0 &&
                    ::fsync(place.get()) == 0;
  return done ? absl::OkStatus() : StatusFromErrno(errno, what);
}

}  // namespace wringer::posix

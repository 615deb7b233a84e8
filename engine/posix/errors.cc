#include "engine/posix/errors.h"

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"

namespace wringer::posix {
namespace {

absl::StatusCode StatusCodeOfErrno(int number) {
  switch (number) {
    case ENOENT:
      return absl::StatusCode::kNotFound;
    case EEXIST:
      return absl::StatusCode::kAlreadyExists;
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
    // EMFILE and ENFILE (too many open files) get the same code as a full disk:
    // in both cases nothing was written, and a later call may succeed.
    case EMFILE:
    case ENFILE:
      return absl::StatusCode::kResourceExhausted;
    case EBADF:
    case EINVAL:
    case EISDIR:
    case ELOOP:
    case ENAMETOOLONG:
    case ENOTDIR:
    case ENOTEMPTY:
    case EXDEV:
      return absl::StatusCode::kInvalidArgument;
    case EACCES:
    case EPERM:
    case EROFS:
      return absl::StatusCode::kPermissionDenied;
    default:
      return absl::StatusCode::kUnavailable;
  }
}

}  // namespace

absl::Status StatusFromErrno(int number, Slice what) {
  char text[128];
  // This is the GNU version: it is thread-safe and may return a constant string
  // instead of using `text`.
  const char* const words = ::strerror_r(number, text, sizeof text);
  const char* const hint =
      number == EMFILE   ? " (raise `ulimit -Hn` or LimitNOFILE)"
      : number == ENFILE ? " (raise the sysctl fs.file-max)"
                         : "";
  return {StatusCodeOfErrno(number), absl::StrCat(what, ": ", words, hint)};
}

}  // namespace wringer::posix

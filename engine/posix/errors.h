// Converts errno values to the error codes of env/file_system.h.
#ifndef WR_ENGINE_POSIX_ERRORS_H_
#define WR_ENGINE_POSIX_ERRORS_H_

#include "absl/status/status.h"
#include "engine/base/slice.h"

namespace wringer::posix {

// Returns a status such as "fdatasync /g2/log/1: Input/output error". `number`
// is an errno. EIO becomes kUnavailable; after a read, the caller must turn it
// into kDataLoss.
absl::Status StatusFromErrno(int number, Slice what);

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_ERRORS_H_

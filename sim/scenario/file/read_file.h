// Reads a file that the user has named, with errors that say what is wrong.
#ifndef WR_SIM_SCENARIO_FILE_READ_FILE_H_
#define WR_SIM_SCENARIO_FILE_READ_FILE_H_

#include <string>

#include "absl/status/statusor.h"

namespace wringer::sim {

// Returns the whole contents of a file, pipe or device. Fails with kNotFound if
// it cannot be opened, kInvalidArgument if it is a directory, kUnavailable if
// reading fails.
absl::StatusOr<std::string> ReadWholeFile(const std::string& path);

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_FILE_READ_FILE_H_

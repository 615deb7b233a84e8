// One power loss that a program does not survive, saved for people:
//
//   state/      the directory as the power loss left it
//   acks        what the program had reported as durable until then
//   verify      the command that fails
//   from        the directory in which the user started wringer
//   limit       the timeout of the command, in seconds
//   network     "host" if the command used the network of this machine
//   origin      identifies this directory, but no copy of it
//   README.txt  what went wrong
#ifndef WR_SIM_CRASHCHECK_PROGRAM_SAVED_CASE_H_
#define WR_SIM_CRASHCHECK_PROGRAM_SAVED_CASE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "sim/crashcheck/program/verifier.h"
#include "sim/world/disk/durable_image.h"

namespace wringer::sim {

struct SavedCase {
  DurableImage state;
  std::string acknowledgements;
  std::string verify_command;
  std::string user_directory;
  int timeout_seconds = VerifierOptions().timeout_seconds;
  bool host_network = false;
};

// The present contents of a real directory.
absl::StatusOr<DurableImage> ReadState(const std::string& directory);

// Makes `directory`, which must not exist.
absl::Status SaveCase(const SavedCase& saved, Slice readme,
                      const std::string& directory);
bool IsSavedCase(const std::string& directory);
// False for a copy, which may come from anybody.
bool WasSavedHere(const std::string& directory);
// kNotFound if the directory has no saved case.
absl::StatusOr<SavedCase> LoadCase(const std::string& directory);

// Runs the check again.
absl::StatusOr<CheckOutcome> RunCase(const SavedCase& saved);
// Starts $SHELL in a copy of the state, and returns its exit code.
absl::StatusOr<int> OpenShellInCase(const SavedCase& saved);

}  // namespace wringer::sim

#endif  // WR_SIM_CRASHCHECK_PROGRAM_SAVED_CASE_H_

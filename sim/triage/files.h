// Reads scenarios, and reads and writes the files of campaigns.
#ifndef WR_SIM_TRIAGE_FILES_H_
#define WR_SIM_TRIAGE_FILES_H_

#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::sim {

// Commands copy the scenario into their results, so it must have no passwords.
ParseResult WithoutPasswords(ParseResult result);

// Reads a scenario and applies WithoutPasswords.
ParseResult LoadScenarioFile(const std::string& path,
                             const std::vector<std::string>& settings);

// The executable of this process; empty if it is not known.
std::filesystem::path ExecutablePath();

// Reads a whole file; fails like ReadWholeFile.
absl::StatusOr<std::string> ReadFile(const std::string& path);

// Creates the directory and its parents. Fails with kUnavailable.
absl::Status CreateDirectories(const std::string& path);

// Returns the file to write for `path`. For a regular or new file, that is a
// temporary file which is renamed later, so that readers never see half of the
// text. For a device, a pipe or a link, it is `path` itself.
std::string StagingPathOf(const std::string& path);
absl::Status WriteFile(const std::string& path, Slice text);
// The same, but only if the text loads as a scenario. Otherwise it returns
// kFailedPrecondition, and the old file stays.
absl::Status WriteScenarioFile(const std::string& path, Slice text);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_FILES_H_

#include "sim/triage/files.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/base/status_macros.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/read_file.h"
#include "sim/scenario/file/scenario_directory.h"

namespace wringer::sim {

std::string StagingPathOf(const std::string& path) {
  std::error_code error;
  const auto there = std::filesystem::symlink_status(path, error);
  const bool replace = !std::filesystem::exists(there) ||
                       std::filesystem::is_regular_file(there);
  // The name has the process id, so that no file of the user is overwritten.
  return replace ? absl::StrCat(path, ".", ::getpid(), ".tmp") : path;
}

ParseResult WithoutPasswords(ParseResult result) {
  if (result.scenario)
    SystemOf(*result.scenario).RemoveSecrets(&*result.scenario);
  return result;
}

ParseResult LoadScenarioFile(const std::string& path,
                             const std::vector<std::string>& settings) {
  return WithoutPasswords(LoadScenario(path, {.settings = settings}));
}

std::filesystem::path ExecutablePath() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error);
}

absl::StatusOr<std::string> ReadFile(const std::string& path) {
  return ReadWholeFile(path);
}

absl::Status CreateDirectories(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot create \"", path, "\": ", error.message()));
}

absl::Status WriteFile(const std::string& path, Slice text) {
  const std::string target = StagingPathOf(path);
  const bool replace = target != path;
  std::ofstream file(target, std::ios::binary | std::ios::trunc);
  const int open_error = file ? 0 : errno;
  // Keep the permissions of the old file, because it may contain passwords.
  std::error_code error;
  const auto old = std::filesystem::status(path, error);
  if (replace && !error) {
    std::filesystem::permissions(target, old.permissions(), error);
  }
  file.write(text.data(), static_cast<std::streamsize>(text.size()));
  file.close();
  const bool written =
      file && (!replace || std::rename(target.c_str(), path.c_str()) == 0);
  if (written) return absl::OkStatus();
  const std::string why = std::strerror(open_error != 0 ? open_error : errno);
  if (replace) std::remove(target.c_str());
  return absl::UnavailableError(
      absl::StrCat("cannot write \"", path, "\": ", why));
}

absl::Status WriteScenarioFile(const std::string& path, Slice text) {
  if (const std::string trial = StagingPathOf(path); trial != path) {
    WR_RETURN_IF_ERROR(WriteFile(trial, text));
    const ParseResult loaded = LoadScenario(trial, {});
    std::remove(trial.c_str());
    const auto problem = std::ranges::find(
        loaded.diagnostics, settings::Severity::kError, &Diagnostic::severity);
    if (problem != loaded.diagnostics.end()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "\"", path, "\" was not written, because it would not load: ",
          absl::StrReplaceAll(problem->message, {{trial, "it"}})));
    }
  }
  return WriteFile(path, text);
}

}  // namespace wringer::sim

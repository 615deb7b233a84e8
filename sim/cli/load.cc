#include "sim/cli/load.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <random>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "sim/cli/terminal.h"
#include "sim/scenario/file/read_file.h"
#include "sim/scenario/file/scenario_folder.h"

namespace wringer::cli {
namespace {

// Returns the file to write for `path`. For a regular or new file, that is a
// temporary file which is renamed later, so that readers never see half of the
// text. For a device, a pipe or a link, it is `path` itself.
std::string FirstTargetOf(const std::string& path) {
  std::error_code error;
  const auto there = std::filesystem::symlink_status(path, error);
  const bool replace = !std::filesystem::exists(there) ||
                       std::filesystem::is_regular_file(there);
  // The name has the process id, so that no file of the user is overwritten.
  return replace ? absl::StrCat(path, ".", ::getpid(), ".tmp") : path;
}

}  // namespace

sim::ParseResult WithoutPasswords(sim::ParseResult result) {
  if (!result.scenario) return result;
  // Remove the whole [deployment] table, so that a saved copy of the scenario
  // cannot be deployed without its passwords.
  std::optional<sim::DeploymentSpec>& table = result.scenario->deployment;
  if (table && !(table->password.empty() && table->users.empty()))
    table.reset();
  return result;
}

sim::ParseResult Load(const std::string& path,
                      const std::vector<std::string>& settings) {
  return WithoutPasswords(sim::LoadScenario(path, {.settings = settings}));
}

std::optional<sim::Scenario> LoadOrComplain(
    const CommonOptions& common, const std::string& path,
    const std::vector<std::string>& settings) {
  sim::ParseResult result = Load(path, settings);
  PrintDiagnostics(common, result.diagnostics);
  return std::move(result.scenario);
}

std::uint64_t ChooseSeed(const std::optional<std::uint64_t>& asked,
                         const sim::Scenario& scenario) {
  if (asked) return *asked;
  if (scenario.capsule && scenario.seed) return *scenario.seed;
  const char* given = std::getenv("WRINGER_SEED");
  if (given != nullptr) {
    if (const auto seed = ParseSeed(given)) return *seed;
  }
  if (scenario.seed) return *scenario.seed;
  // This is the only real randomness in a simulated run. The commands print the
  // seed, so that the run can be repeated.
  std::random_device device;
  const std::uint64_t high = device();
  return (high << 32) | device();
}

std::filesystem::path OwnPath() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error);
}

absl::StatusOr<std::string> ReadFile(const std::string& path) {
  return sim::ReadWholeFile(path);
}

absl::Status MakeFolder(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (!error) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot make \"", path, "\": ", error.message()));
}

absl::Status WriteFile(const std::string& path, Slice text) {
  const std::string target = FirstTargetOf(path);
  const bool replace = target != path;
  std::ofstream file(target, std::ios::binary | std::ios::trunc);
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
  if (replace) std::remove(target.c_str());
  return absl::UnavailableError(absl::StrCat("cannot write \"", path, "\""));
}

bool CanWriteTo(const std::string& path, const std::string& flag) {
  if (path.empty()) return true;
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) {
    Complain(absl::StrCat(flag, ": \"", path, "\" is a directory"),
             "give the path of a file");
    return false;
  }
  // In `sweep --html *.toml`, the first scenario becomes the value of the flag.
  if (path.ends_with(".toml") && std::filesystem::exists(path, error)) {
    Complain(absl::StrCat(flag, " would overwrite the scenario \"", path, "\""),
             absl::StrCat("give the name of the output file after ", flag));
    return false;
  }
  // Do not open `path` itself, so that an existing file is kept until the new
  // content is ready. ENOENT is accepted, because `path` may be a link to a
  // file that does not exist yet.
  const std::string target = FirstTargetOf(path);
  const bool writable =
      target == path ? ::access(path.c_str(), W_OK) == 0 || errno == ENOENT
                     : std::ofstream(target).is_open();
  if (target != path) std::filesystem::remove(target, error);
  if (writable) return true;
  Complain(absl::StrCat(flag, ": cannot write \"", path, "\""),
           "give a file in a directory that exists and can be written");
  return false;
}

bool MayBeSaved(const std::vector<std::string>& settings) {
  for (const std::string& setting : settings) {
    if (!setting.starts_with("deployment")) continue;
    Complain("[deployment] has no effect on simulated runs",
             "leave out --set deployment...");
    return false;
  }
  return true;
}

}  // namespace wringer::cli

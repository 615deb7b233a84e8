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
#include "absl/strings/str_join.h"
#include "sim/cli/terminal.h"
#include "sim/scenario/file/read_file.h"
#include "sim/scenario/file/scenario_directory.h"

namespace wringer::cli {

std::optional<sim::Scenario> LoadOrPrintError(
    const CommonOptions& common, const std::string& path,
    const std::vector<std::string>& settings) {
  sim::ParseResult result = sim::LoadScenarioFile(path, settings);
  PrintDiagnostics(common, result.diagnostics);
  return std::move(result.scenario);
}

std::uint64_t ChooseSeed(const std::optional<std::uint64_t>& asked,
                         const sim::Scenario& scenario) {
  if (asked) return *asked;
  const char* const given = std::getenv("WRINGER_SEED");
  const auto of_environment =
      given == nullptr ? std::nullopt : sim::ParseSeed(given);
  if (of_environment && !(scenario.capsule && scenario.seed)) {
    sim::UseSeedNotationOf(given);
    return *of_environment;
  }
  if (scenario.seed) {
    sim::UseSeedNotationOf(scenario.source.TextOf("seed"));
    return *scenario.seed;
  }
  // This is the only real randomness in a simulated run. The commands print the
  // seed, so that the run can be repeated.
  return std::random_device()();
}

bool CanWriteTo(const std::string& path, const std::string& flag) {
  if (path.empty()) return true;
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) {
    PrintError(absl::StrCat(flag, ": \"", path, "\" is a directory"),
               "give the path of a file");
    return false;
  }
  // In `sweep --html *.toml`, the first scenario becomes the value of the flag.
  if (path.ends_with(".toml") && std::filesystem::exists(path, error)) {
    PrintError(
        absl::StrCat(flag, " would overwrite the scenario \"", path, "\""),
        absl::StrCat("give the name of the output file after ", flag));
    return false;
  }
  // Do not open `path` itself, so that an existing file is kept until the new
  // content is ready. ENOENT is accepted, because `path` may be a link to a
  // file that does not exist yet.
  const std::string target = sim::StagingPathOf(path);
  const bool writable =
      target == path ? ::access(path.c_str(), W_OK) == 0 || errno == ENOENT
                     : std::ofstream(target).is_open();
  if (target != path) std::filesystem::remove(target, error);
  if (writable) return true;
  PrintError(absl::StrCat(flag, ": cannot write \"", path, "\""),
             "the directory must exist and be writable");
  return false;
}

void WarnOfDroppedExpectations(std::vector<Slice> stated,
                               const sim::ExpectSpec& kept, Slice why) {
  for (const Slice key : sim::NonDefaultExpectKeys(kept))
    std::erase(stated, key);
  if (stated.empty()) return;
  PrintStderr(absl::StrCat("note: ", why, " expect.",
                           absl::StrJoin(stated, ", expect."), "\n"));
}

bool AreSafeToSave(const std::vector<std::string>& settings) {
  for (const std::string& setting : settings) {
    if (!setting.starts_with("deployment")) continue;
    PrintError("[deployment] has no effect on simulated runs",
               "omit --set deployment...");
    return false;
  }
  return true;
}

}  // namespace wringer::cli

#include "sim/cli/failure_reference.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/campaign/results_dir.h"
#include "sim/cli/terminal.h"
#include "sim/explain/finding.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;

// The directories below `results`/findings that have a capsule.
std::set<fs::path> FindingsIn(const fs::path& results) {
  std::set<fs::path> folders;
  std::error_code error;
  for (fs::directory_iterator it(results / "findings", error), end;
       !error && it != end; it.increment(error)) {
    std::error_code ignored;
    if (fs::exists(it->path() / sim::kCapsuleFile, ignored))
      folders.insert(it->path());
  }
  return folders;
}

std::string FindingNames(const std::set<fs::path>& findings) {
  std::vector<std::string> names;
  for (const fs::path& one : findings) names.push_back(one.filename().string());
  return absl::StrJoin(names, ", ");
}

}  // namespace

std::optional<std::string> FileOfFailure(const CommonOptions& common,
                                         const std::string& name) {
  std::error_code error;
  if (name.empty()) return name;
  const fs::path path(name);
  if (fs::exists(path / sim::kCapsuleFile, error))
    return (path / sim::kCapsuleFile).string();
  if (fs::exists(path, error)) {
    const std::set<fs::path> folders = FindingsIn(path);
    if (folders.empty() && fs::exists(path / "summary.json", error)) {
      // wringer-ci copies the summary of its latest results to their parent.
      if (const auto inside = sim::ListResults(name); !inside.empty())
        return FileOfFailure(common, inside.front());
      PrintError(absl::StrCat(name, " has no saved failure"),
                 "to use a failure of an earlier sweep, give its name");
      return std::nullopt;
    }
    if (folders.empty()) return name;
    if (folders.size() == 1)
      return (*folders.begin() / sim::kCapsuleFile).string();
    PrintError(absl::StrCat(name, " has ", folders.size(), " failures"),
               "specify one of: " + FindingNames(folders));
    return std::nullopt;
  }
  // Two commands may have started in the same second.
  std::vector<std::string> all = sim::ListResults(common.output_directory);
  all.insert(all.begin(),
             sim::ResolveResultsPath(common.output_directory + "/latest"));
  // A name means the failure as it was found, not what `verify` saw of it
  // later.
  std::ranges::stable_partition(all, [](const std::string& results) {
    return !fs::path(results).filename().string().contains("-verify-");
  });
  for (const std::string& results : all) {
    std::set<fs::path> labeled;  // see FailuresOf
    for (const fs::path& folder : FindingsIn(results)) {
      const std::string own = folder.filename().string();
      if (own == name || own.ends_with("-" + name)) {
        return (folder / sim::kCapsuleFile).string();
      }
      if (own.starts_with(name + "-")) labeled.insert(folder);
    }
    if (labeled.size() > 1) {
      PrintError(absl::StrCat("\"", name, "\" is ambiguous"),
                 "specify one of: " + FindingNames(labeled));
      return std::nullopt;
    }
  }
  // Only the name of a failure has neither a directory nor an extension.
  if (name.find_first_of("./") != std::string::npos) return name;
  const std::set<fs::path> latest =
      FindingsIn(fs::path(common.output_directory) / "latest");
  PrintError(
      absl::StrCat("\"", name, "\" is neither a file nor a saved failure"),
      latest.empty()
          ? absl::StrCat("to list the saved failures: ls ",
                         ShellQuoted(common.output_directory), "/*/findings")
          : "failures in the latest results: " + FindingNames(latest));
  return std::nullopt;
}

std::string FailureReference(const CommonOptions& common,
                             const std::string& name,
                             const std::string& directory) {
  return common.has_output_directory ? ShellQuoted(directory) : name;
}

std::string ReplayCommandLine(const CommonOptions& common,
                              const std::string& name,
                              const std::string& directory) {
  return sim::ReplayCommand(common.has_output_directory ? directory : name);
}

}  // namespace wringer::cli

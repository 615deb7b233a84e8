// wringer init: writes a first scenario, or the whole gallery.
#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "engine/base/suggest.h"
#include "sim/cli/commands.h"
#include "sim/cli/start/embedded_files.h"
#include "sim/cli/start/start_date.h"
#include "sim/cli/terminal.h"
#include "sim/triage/files.h"

namespace wringer::cli {
namespace {

bool PathExists(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::exists(std::filesystem::symlink_status(path, error));
}

// Repeats the `# Install:` comments of a scenario; "" if it has none.
std::string InstallSteps(Slice text) {
  std::string steps;
  for (Slice line : absl::StrSplit(text, '\n')) {
    if (absl::ConsumePrefix(&line, "# Install: ")) {
      absl::StrAppend(&steps, "  ", line, "\n");
    }
  }
  if (steps.empty()) return "";
  return "First install the required programs in the scenario's directory:\n" +
         steps;
}

int WriteStarterScenario(Slice source, const std::string& path) {
  if (PathExists(path)) {
    return PrintError(absl::StrCat("\"", path, "\" already exists"),
                      "choose another name with -o FILE");
  }
  const auto all = EmbeddedScenarios();
  const auto file = absl::c_find_if(
      all, [source](const EmbeddedFile& one) { return one.path == source; });
  WR_CHECK(file != all.end());
  const absl::Status written = sim::WriteFile(
      path, absl::StrReplaceAll(file->text,
                                {{"start_date = \"2024-01-01\"",
                                  "start_date = \"" + NewStartDate() + "\""}}));
  if (!written.ok()) {
    return PrintError(
        written.message(),
        "the directory of the -o file must exist and be writable");
  }
  PrintStdout(absl::StrCat(
      "Wrote ", path, ". See its comments for things to try. To run it:\n  ",
      sim::ProgramName(), " ", ShellQuoted(path), "\n",
      InstallSteps(file->text)));
  return sim::kHeld;
}

// Writes the scenario of the programs' gallery that is called `name`, or the
// only one that is called `name-SOMETHING`.
int WriteSystem(const std::string& name, const std::string& path) {
  std::vector<Slice> known = {"kv", "programs", "gallery"};
  std::vector<Slice> close;
  Slice close_source;
  for (const EmbeddedFile& file : EmbeddedScenarios()) {
    Slice stem = file.path;
    const bool is_system =
        absl::ConsumePrefix(&stem, "scenarios/programs/gallery/") ||
        absl::ConsumePrefix(&stem, "scenarios/programs/systems/");
    if (!is_system || !absl::ConsumeSuffix(&stem, ".toml")) continue;
    if (stem == name) return WriteStarterScenario(file.path, path);
    known.push_back(stem);
    if (name.empty() || !absl::StartsWith(stem, name)) continue;
    close.push_back(stem);
    if (stem[name.size()] == '-') close_source = file.path;
  }
  if (close.size() == 1 && !close_source.empty()) {
    return WriteStarterScenario(close_source, path);
  }
  return PrintError(
      absl::StrCat("unknown example \"", name, "\""),
      close.size() > 1
          ? absl::StrCat("choose one of: ", CommaList(close))
          : WithSuggestion(name, known,
                           absl::StrCat("known: ", CommaList(known))));
}

// The files get the paths that they have in the source tree, so that the
// commands of the documents work as they stand.
int WriteGallery(const std::filesystem::path& directory) {
  std::size_t kept = 0;
  for (const EmbeddedFile& file : EmbeddedScenarios()) {
    const std::filesystem::path path = directory / std::string(file.path);
    if (PathExists(path)) {
      ++kept;
      continue;
    }
    absl::Status status = sim::CreateDirectories(path.parent_path());
    if (status.ok()) status = sim::WriteFile(path, file.text);
    if (!status.ok()) {
      return PrintError(status.message(),
                        "give -o a directory that can be written");
    }
  }
  PrintStdout(absl::StrCat(
      "Wrote ", sim::Plural(EmbeddedScenarios().size() - kept, "file"),
      " into ", (directory / "scenarios").string(),
      kept == 0 ? "" : absl::StrCat("; kept ", kept, " that were there"),
      ". To see them by topic:\n  ", sim::ProgramName(), " scenario list ",
      ShellQuoted((directory / "scenarios/gallery").string()), "\n"));
  return sim::kHeld;
}

}  // namespace

int Init(const CommonOptions&, const InitOptions& options) {
  if (options.template_name == "gallery") return WriteGallery(options.output);
  // `init mine.toml` needs no -o.
  const bool named =
      options.template_name.ends_with(".toml") && options.output.empty();
  const std::string path = named                    ? options.template_name
                           : options.output.empty() ? "first.toml"
                                                    : options.output;
  if (named || options.template_name == "kv")
    return WriteStarterScenario("scenarios/first.toml", path);
  if (options.template_name == "programs")
    return WriteStarterScenario("scenarios/programs/first.toml", path);
  return WriteSystem(options.template_name, path);
}

}  // namespace wringer::cli

// wringer init --from: writes a scenario for a Compose application.
#include <unistd.h>

#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "engine/posix/subprocess.h"
#include "sim/cli/services.h"
#include "sim/cli/services/host_paths.h"
#include "sim/cli/start/start_date.h"
#include "sim/cli/terminal.h"
#include "sim/scenario/file/read_file.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/programs/compose/compose.h"
#include "sim/triage/files.h"

namespace wringer::cli {
namespace {

struct ComposeFiles {
  std::string json;
  std::string original;
  std::vector<std::string> all_services;
};

// Compose merges the override file by itself only if no file is named.
std::vector<std::string> WithOverrideFile(const std::filesystem::path& path) {
  std::error_code error;
  if (path.stem() != "compose" && path.stem() != "docker-compose")
    return {path};
  for (const char* extension : {".override.yaml", ".override.yml"}) {
    const auto other = std::filesystem::path(path).replace_extension(extension);
    if (std::filesystem::exists(other, error)) return {path, other};
  }
  return {path};
}

// Compose resolves the files without a Docker engine. Its own errors go to
// stderr.
absl::StatusOr<ComposeFiles> ResolveComposeFile(const std::string& path) {
  ComposeFiles files;
  std::string options;
  for (const std::string& file : WithOverrideFile(path)) {
    WR_ASSIGN_OR_RETURN(const std::string text, sim::ReadWholeFile(file));
    files.original += text;
    options += " -f " + ShellQuoted(file);
  }
  for (const std::string tool : {"docker compose", "docker-compose"}) {
    const auto call = [&tool](const std::string& arguments) {
      return posix::RunProgram({{"sh", "-c", tool + arguments}});
    };
    if (!call(" version 2>&1").ok()) continue;
    posix::ProcessResult resolved = call(options + " config --format json");
    if (!resolved.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("`", tool, " config` failed"));
    }
    files.json = std::move(resolved.stdout_text);
    files.all_services = absl::StrSplit(
        call(options + " --profile '*' config --services").stdout_text, '\n',
        absl::SkipEmpty());
    return files;
  }
  return absl::NotFoundError(
      "neither `docker compose` nor `docker-compose` is installed");
}

std::vector<std::string> EnvironmentValues() {
  std::vector<std::string> values;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const Slice text = *entry;
    values.emplace_back(text.substr(text.find('=') + 1));
  }
  return values;
}

// What a run would reject, each with its remedy.
std::vector<std::string> NeededEdits(const sim::ComposeScenario& scenario,
                                     const std::string& output) {
  std::vector<std::string> edits;
  const sim::ParseResult parsed = sim::ParseScenario(scenario.toml, output);
  for (const auto& found : parsed.diagnostics) {
    edits.push_back(absl::StrCat(found.message, ": ", found.help));
  }
  std::error_code error;
  for (const std::string& path : scenario.mount_sources) {
    if (std::filesystem::is_directory(path, error) ||
        std::filesystem::is_regular_file(path, error))
      continue;
    edits.push_back(
        path +
        " is not a file or directory: create it, or remove it from `mounts`");
  }
  if (!parsed.scenario) return edits;
  for (std::string& problem :
       CopyProblems(scenario.volume_sources, parsed.scenario->disk.capacity))
    edits.push_back(std::move(problem));
  return edits;
}

std::string NextSteps(const sim::ComposeScenario& scenario,
                      const std::string& output) {
  std::string text = absl::StrCat("Wrote ", output, ".\n");
  if (!scenario.unsupported.empty()) {
    absl::StrAppend(&text, "\nNot imported from the Compose file:\n  ",
                    absl::StrJoin(scenario.unsupported, "\n  "), "\n");
  }
  if (const auto edits = NeededEdits(scenario, output); !edits.empty()) {
    absl::StrAppend(&text, "\nCorrect this before the first run:\n  ",
                    absl::StrJoin(edits, "\n  "), "\n");
  }
  text += "\nBuild or pull the images, and save them:\n  mkdir -p images\n";
  for (const auto& [path, image] : scenario.images) {
    absl::StrAppend(&text, "  docker save -o ", ShellQuoted(path), " ",
                    ShellQuoted(image), "\n");
  }
  return absl::StrCat(
      text,
      "\nThen add a test driver, as shown at the end of the file, and run:\n"
      "  ",
      sim::ProgramName(), " run ", ShellQuoted(output), " --log node\n");
}

}  // namespace

int InitFromCompose(const ComposeOptions& options, const std::string& output) {
  std::error_code error;
  if (std::filesystem::exists(std::filesystem::symlink_status(output, error))) {
    return PrintError(absl::StrCat("\"", output, "\" already exists"),
                      "choose another name with -o FILE");
  }
  const absl::StatusOr<std::string> text = sim::ReadWholeFile(options.from);
  if (!text.ok())
    return PrintError(text.status().message(), "name a Compose file");
  const bool is_resolved =
      absl::StartsWith(absl::StripAsciiWhitespace(*text), "{");
  const absl::StatusOr<ComposeFiles> files =
      is_resolved ? ComposeFiles{*text, *text, {}}
                  : ResolveComposeFile(options.from);
  const absl::StatusOr<sim::ComposeScenario> scenario =
      files.ok() ? sim::ConvertCompose(
                       {.json = files->json,
                        .original_text = files->original,
                        .directory = std::filesystem::current_path(error),
                        .all_services = files->all_services,
                        .start_date = NewStartDate(),
                        .environment = EnvironmentValues(),
                        .host_path_kind = KindOfHostPath})
                 : files.status();
  if (!scenario.ok()) {
    return PrintError(absl::StrCat("cannot use \"", options.from,
                                   "\": ", scenario.status().message()),
                      "--from also takes a file with the output of `docker "
                      "compose config --format json` (Compose 2 or later)");
  }
  if (!scenario->secrets.empty() && !options.keep_secrets) {
    return PrintError(
        absl::StrCat(
            "these values come from your environment, and may be secrets:\n  ",
            absl::StrJoin(scenario->secrets, "\n  "),
            "\nThey would be in the scenario, and in every capsule "
            "and report. Nothing was written"),
        "set them to test values, and add --keep-secrets");
  }
  if (const absl::Status written = sim::WriteFile(output, scenario->toml);
      !written.ok()) {
    return PrintError(
        written.message(),
        "the directory of the -o file must exist and be writable");
  }
  PrintStdout(NextSteps(*scenario, output));
  return sim::kHeld;
}

}  // namespace wringer::cli

// wringer bundle: packs a finding with its files. Also unpacks such archives.
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/counted.h"
#include "sim/cli/failure_reference.h"
#include "sim/cli/load.h"
#include "sim/cli/services.h"
#include "sim/cli/terminal.h"
#include "sim/explain/finding.h"
#include "sim/linux/image/bundle.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/programs/bundles.h"
#include "sim/systems/programs/containers.h"
#include "sim/triage/capsule.h"
#include "sim/triage/files.h"
#include "sim/triage/rerun.h"

namespace wringer::cli {
namespace {

std::string SizeText(std::uint64_t bytes) {
  if (bytes < 1000) return absl::StrCat(bytes, " B");
  return bytes < 1'000'000 ? absl::StrFormat("%.1f kB", double(bytes) / 1e3)
                           : absl::StrFormat("%.1f MB", double(bytes) / 1e6);
}

// The system's programs and libraries are only counted, unless `verbose`.
std::string ContentsText(const sim::Scenario& capsule,
                         const sim::image::BundleContents& contents,
                         bool verbose) {
  std::string text;
  const auto add = [&text](std::uint64_t bytes, Slice what) {
    absl::StrAppendFormat(&text, "  %9s  %s\n", SizeText(bytes), what);
  };
  StringSet listed;
  for (const sim::GuestSpec& group : sim::ProgramsSpecOf(capsule).guests) {
    if (group.image.empty() || !listed.insert(group.image_digest).second)
      continue;
    add(contents.image_sizes.at(group.image_digest),
        absl::StrCat("the image ", group.image, " (",
                     group.image_digest.substr(0, 19), ")"));
  }
  std::uint64_t system_files = 0;
  std::uint64_t system_bytes = 0;
  for (const auto& [path, bytes] : contents.file_sizes) {
    if (verbose || !(path.starts_with("/usr/") || path.starts_with("/lib"))) {
      add(bytes, path);
    } else {
      ++system_files;
      system_bytes += bytes;
    }
  }
  if (system_files > 0) {
    add(system_bytes,
        Pluralize(system_files, "file") + " in /usr and /lib; -v lists them");
  }
  if (contents.placeholder_count > 0) {
    absl::StrAppend(&text, "  and the names, sizes and times of ",
                    Pluralize(contents.placeholder_count, "file"),
                    " that the run did not open\n");
  }
  return text;
}

}  // namespace

std::optional<std::string> OpenBundle(const CommonOptions&,
                                      const std::string& path) {
  if (!sim::image::IsBundle(path)) return path;
  const absl::StatusOr<sim::Scenario> capsule = sim::UnpackFailure(path);
  absl::Status status = capsule.status();
  if (status.ok()) {
    // Beside the bundle's files, because any of those may be a link.
    const std::string file =
        sim::ProgramsSpecOf(*capsule).bundle->directory + ".toml";
    status = sim::WriteFile(file, sim::DumpScenario(*capsule));
    if (status.ok()) return file;
  }
  PrintError(
      absl::StrCat("cannot open the bundle \"", path, "\": ", status.message()),
      "use a complete file created by `wringer bundle`");
  return std::nullopt;
}

int Bundle(const CommonOptions& common, const BundleOptions& options) {
  if (sim::image::IsBundle(options.finding)) {
    return PrintError(
        absl::StrCat("\"", options.finding, "\" is already a bundle"),
        "specify a finding, such as results/latest");
  }
  const std::optional<std::string> file =
      FileOfFailure(common, options.finding);
  if (!file) return sim::kUsage;
  std::optional<sim::Scenario> capsule = LoadOrPrintError(common, *file, {});
  if (!capsule) return sim::kUsage;
  if (capsule->system != "programs") {
    return PrintError("only findings with system = \"programs\" can be bundled",
                      absl::StrCat("send ", *file, " itself"));
  }
  if (!capsule->capsule || !capsule->seed) {
    absl::StatusOr<sim::Scenario> made =
        sim::CapsuleOfScenario(*file, *capsule);
    if (!made.ok())
      return PrintError(made.status().message(),
                        "specify a failure, such as results/latest");
    capsule = *std::move(made);
  }
  const std::string path =
      options.output.empty()
          ? absl::StrCat("bundle-", capsule->capsule->fingerprint, ".tar.zst")
          : options.output;
  if (!CanWriteTo(path, "-o")) return sim::kUsage;
  const absl::StatusOr<sim::RunResult> result =
      sim::RepeatCapsule(*capsule, /*audit=*/true);
  if (!result.ok()) {
    PrintError(absl::StrCat("the finding does not replay here: ",
                            result.status().message()),
               "bundle it in the directory and on the machine where it was "
               "found; `replay` shows the differences");
    return absl::IsAborted(result.status()) ? sim::kNotDeterministic
                                            : sim::kUsage;
  }
  const auto contents = sim::PackFailure(path, &*capsule, *result);
  std::error_code error;
  if (!contents.ok()) {
    if (std::filesystem::is_regular_file(path, error))
      std::filesystem::remove(path, error);
    return PrintError(absl::StrCat("cannot write \"", path,
                                   "\": ", contents.status().message()),
                      "check the free space and the permissions");
  }
  PrintStdout(absl::StrCat(
      "Wrote ", path, " (", SizeText(std::filesystem::file_size(path, error)),
      "). It contains the capsule and:\n",
      ContentsText(*capsule, *contents, common.verbose > 0),
      "Check the list and the capsule's variables for secrets "
      "before you share it.\n"));
  const absl::StatusOr<sim::Scenario> unpacked = sim::UnpackFailure(path);
  const absl::Status same =
      unpacked.ok() ? sim::RepeatCapsule(*unpacked, /*audit=*/false).status()
                    : unpacked.status();
  if (!same.ok()) {
    PrintError(
        absl::StrCat("the bundle does not replay: ", same.message()),
        "please report this; `replay --syscalls FILE` of the bundle and of the "
        "finding shows the first difference");
    return sim::kNotDeterministic;
  }
  PrintStdout(
      absl::StrCat("Verified: with only these files, the run has the same "
                   "digest. To replay it:\n  ",
                   sim::ReplayCommand(path), "\n"));
  return sim::kHeld;
}

}  // namespace wringer::cli

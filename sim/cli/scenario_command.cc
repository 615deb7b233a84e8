// wringer scenario check|dump|list|schema|reference|fmt: tools for authors of
// scenarios.
#include <filesystem>
#include <map>
#include <string>
#include <system_error>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/suggest.h"
#include "reports/history/json_writer.h"
#include "reports/render/gallery.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/cli/commands.h"
#include "sim/cli/errors.h"
#include "sim/cli/load.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/harness/run.h"
#include "sim/scenario/file/reference.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/materialise.h"

namespace wringer::cli {
namespace {

int CheckFilesJson(const ScenarioOptions& options) {
  bool bad = false;
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-scenario-check-1");
  json.Key("files").Array();
  for (const std::string& path : options.paths) {
    const sim::ParseResult result =
        sim::LoadScenarioFile(path, options.settings);
    json.Object().Field("path", path).Field("ok", result.ok());
    json.Key("diagnostics");
    WriteDiagnostics(result.diagnostics, &json);
    json.End();
    bad |= !result.ok();
  }
  json.End().Field("passed", !bad).End();
  PrintStdout(out + "\n");
  return bad ? sim::kUsage : sim::kHeld;
}

int CheckFiles(const CommonOptions& common, const ScenarioOptions& options) {
  if (common.json) return CheckFilesJson(options);
  bool bad = false;
  for (const std::string& path : options.paths) {
    const sim::ParseResult result =
        sim::LoadScenarioFile(path, options.settings);
    PrintDiagnostics(common, result.diagnostics);
    if (result.ok() && !common.quiet) PrintStdout(absl::StrCat(path, ": ok\n"));
    bad |= !result.ok();
  }
  return bad ? sim::kUsage : sim::kHeld;
}

// An argument names the system whose own keys are wanted.
int Reference(const ScenarioOptions& options) {
  if (options.paths.empty()) PrintStdout(sim::ScenarioReference());
  for (const std::string& name : options.paths) {
    const sim::SystemSchema* const system = sim::FindSchema(name);
    if (system == nullptr) {
      return PrintError(absl::StrCat("unknown system \"", name, "\""),
                        "known: " + CommaList(sim::SystemNames()));
    }
    PrintStdout(sim::ReferenceOf(*system));
  }
  return sim::kHeld;
}

int Dump(const CommonOptions& common, const ScenarioOptions& options) {
  for (const std::string& path : options.paths) {
    auto scenario = LoadOrPrintError(common, path, options.settings);
    if (!scenario) return sim::kUsage;
    if (!options.seed) {
      PrintStdout(sim::DumpScenario(*scenario));
      continue;
    }
    // A seed determines all random faults, so write them out one by one.
    PrintStdout(
        sim::DumpScenario(sim::WithPlannedFaults(*scenario, *options.seed)));
  }
  return sim::kHeld;
}

// Keeps the scenarios that have all of `tags`. Returns the number of scenarios
// per tag, counted before the filtering.
std::map<std::string, int> KeepTagged(
    const std::vector<std::string>& tags,
    std::vector<sim::ScenarioEntry>* entries) {
  std::map<std::string, int> known;
  for (const sim::ScenarioEntry& entry : *entries) {
    for (const std::string& tag : entry.tags) ++known[tag];
  }
  std::erase_if(*entries, [&](const sim::ScenarioEntry& entry) {
    return absl::c_any_of(tags, [&](const std::string& tag) {
      return !absl::c_linear_search(entry.tags, tag);
    });
  });
  return known;
}

// "abd (1), clocks (5), ...", in lines that fit a terminal.
std::string TagsText(const std::map<std::string, int>& tags) {
  constexpr std::size_t kLineWidth = 72;
  std::string text;
  std::size_t line = 0;
  for (const auto& [tag, scenarios] : tags) {
    const std::string word = absl::StrCat(tag, " (", scenarios, ")");
    const bool full = line > 0 && line + word.size() + 2 > kLineWidth;
    absl::StrAppend(&text, text.empty() ? "" : full ? ",\n  " : ", ", word);
    line = full ? word.size() : line + word.size() + 2;
  }
  return text;
}

int ListJson(const std::vector<sim::ScenarioEntry>& entries) {
  bool bad = false;
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-scenario-list-1");
  json.Key("scenarios").Array();
  for (const sim::ScenarioEntry& entry : entries) {
    bad |= !entry.ok;
    json.Object().Field("path", entry.path).Field("ok", entry.ok);
    json.Field("name", entry.name)
        .Field("tags", entry.tags)
        .Field("violation", entry.violation.value_or(""));
    json.Field("regression", entry.regression);
    json.Key("diagnostics");
    WriteDiagnostics(entry.diagnostics, &json);
    json.End();
  }
  json.End().End();
  PrintStdout(out + "\n");
  return bad ? sim::kUsage : sim::kHeld;
}

std::vector<reports::GalleryItem> GalleryOf(
    const std::vector<sim::ScenarioEntry>& entries, const std::string& page) {
  namespace fs = std::filesystem;
  std::vector<reports::GalleryItem> items;
  for (const sim::ScenarioEntry& entry : entries) {
    const std::string own = fs::path(entry.path).stem().string() + ".html";
    std::error_code error;
    const bool has_page = fs::exists(fs::path(page).parent_path() / own, error);
    items.push_back(
        {.path = entry.path,
         .name = entry.name,
         .about = entry.about,
         .tags = entry.tags,
         .shown_violation = entry.violation.value_or(""),
         .command = absl::StrCat(sim::ProgramName(), " run ", entry.path),
         .page_url = has_page ? own : ""});
  }
  return items;
}

bool IsGallery(const std::vector<sim::ScenarioEntry>& entries) {
  return absl::c_all_of(entries, [](const auto& entry) {
    return entry.ok && absl::c_count(entry.tags, "gallery") > 0;
  });
}

int List(const CommonOptions& common, const ScenarioOptions& options) {
  const std::string place =
      options.paths.empty() ? "scenarios" : options.paths[0];
  auto entries = sim::ListScenarios(place);
  if (!entries.ok()) {
    return PrintError(entries.status().message(), sim::kMissingScenarioHelp);
  }
  const auto tags = KeepTagged(options.tags, &*entries);
  if (entries->empty() && !options.tags.empty()) {
    return PrintError(
        absl::StrCat("no scenario in ", place, " has the tag ",
                     absl::StrJoin(options.tags, " and the tag ")),
        absl::StrCat("known: ", TagsText(tags)));
  }
  if (!options.html.empty()) {
    const absl::Status written = sim::WriteFile(
        options.html, reports::GalleryPage(GalleryOf(*entries, options.html)));
    if (!written.ok()) return PrintToolError(written);
  }
  if (common.json) return ListJson(*entries);
  const reports::Style style = StyleFor(common, 1);
  bool bad = false;
  const bool gallery = IsGallery(*entries);
  if (gallery)
    PrintStdout(reports::GalleryText(GalleryOf(*entries, ""), style));
  for (const sim::ScenarioEntry& entry : *entries) {
    if (gallery) break;
    bad |= !entry.ok;
    std::string line = absl::StrCat(
        reports::PadRight(entry.path, 48), "  ",
        entry.ok ? entry.name
                 : style.Colorize(reports::Color::kBad, "has errors"));
    if (entry.violation) {
      absl::StrAppend(&line, "  [shows ", *entry.violation, "]");
    }
    PrintStdout(line + "\n");
  }
  if (options.tags.empty() && !common.quiet && !tags.empty()) {
    PrintStdout(absl::StrCat("\n--tag NAME shows one topic:\n  ",
                             TagsText(tags), "\n"));
  }
  return bad ? sim::kUsage : sim::kHeld;
}

int Format(const ScenarioOptions& options) {
  for (const std::string& path : options.paths) {
    const auto text = sim::ReadFile(path);
    if (!text.ok()) return PrintError(text.status().message());
    const auto formatted = sim::FormatScenario(*text);
    if (!formatted.ok()) {
      return PrintError(formatted.status().message(),
                        absl::StrCat("run `", sim::ProgramName(),
                                     " scenario check ", path, "`"));
    }
    if (*formatted == *text) continue;
    const absl::Status written = sim::WriteFile(path, *formatted);
    if (!written.ok()) return PrintError(written.message());
    PrintStdout(absl::StrCat(path, ": formatted\n"));
  }
  return sim::kHeld;
}

}  // namespace

int DumpGeneratedScenario(const CommonOptions& common,
                          const RunOptionsCli& options) {
  if (common.json) return PrintError("--dump prints TOML", "omit --json");
  const auto run = ChooseRun(common, "fuzz", options.scenario, options.swarm,
                             options.settings, options.seed);
  if (!run) return sim::kUsage;
  PrintStdout(sim::DumpScenario(sim::WithRandomFaultsListed(run->scenario)));
  return sim::kHeld;
}

int ScenarioTool(const CommonOptions& common, const ScenarioOptions& options) {
  const bool speaks_toml = options.verb == "dump" || options.verb == "fmt" ||
                           options.verb == "reference";
  if (common.json && speaks_toml) {
    return PrintError(
        absl::StrCat("scenario ", options.verb, " does not support --json"),
        "`scenario check`, `list` and `schema` write JSON");
  }
  const bool wants_paths = options.verb == "check" || options.verb == "dump" ||
                           options.verb == "fmt";
  if (wants_paths && options.paths.empty()) {
    return PrintError(
        absl::StrCat("scenario ", options.verb, " requires a scenario file"),
        "for example scenarios/gallery/async-failover.toml");
  }
  if (options.verb == "check") return CheckFiles(common, options);
  if (options.verb == "dump") return Dump(common, options);
  if (options.verb == "list") return List(common, options);
  if (options.verb == "fmt") return Format(options);
  if (options.verb == "schema") {
    PrintStdout(sim::ScenarioJsonSchema());
    return sim::kHeld;
  }
  if (options.verb == "reference") return Reference(options);
  const std::vector<Slice> verbs = {"check", "dump",   "list",
                                    "fmt",   "schema", "reference"};
  return PrintError(
      absl::StrCat("unknown scenario subcommand \"", options.verb, "\""),
      DidYouMean(options.verb, verbs, "known: " + CommaList(verbs)));
}

}  // namespace wringer::cli

// wringer corpus: keeps scenarios and seeds of known bugs and runs them again.
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "reports/history/json_writer.h"
#include "sim/campaign/fingerprint.h"
#include "sim/cli/campaign/corpus_files.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/campaign/run_and_judge.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;
using reports::Color;
using reports::JsonWriter;
using sim::CorpusSeed;
using sim::RunVerdict;

// Starts a JSON document. All verbs use the same format name.
JsonWriter& Open(JsonWriter& json) {
  return json.Object().Field("format", "wringer-corpus-1");
}

std::string ListJson(const Corpus& corpus) {
  std::string out;
  JsonWriter json(&out);
  Open(json).Key("regressions").Array();
  for (const sim::PlannedScenario& planned : corpus.regressions) {
    const sim::RegressionSpec about =
        planned.scenario.regression.value_or(sim::RegressionSpec());
    json.Object().Field("path", planned.path);
    json.Field("name", planned.scenario.name);
    json.Field("violation", about.violation);
    json.Field("found", about.found);
    json.Field("fixed_in", about.fixed_in).End();
  }
  json.End().Key("seeds").Array();
  for (const CorpusSeed& seed : corpus.seeds) {
    json.Object().Field("scenario", SourceOf(seed));
    json.Field("seed", sim::SeedText(seed.seed));
    json.Field("violation", seed.why).End();
  }
  json.End().End();
  return out + "\n";
}

int List(const CommonOptions& common, const CorpusOptions& options) {
  const auto corpus = LoadCorpus(common, options);
  if (!corpus) return sim::kUsage;
  if (common.json) {
    Out(ListJson(*corpus));
    return sim::kHeld;
  }
  for (const sim::PlannedScenario& planned : corpus->regressions) {
    const auto& regression = planned.scenario.regression;
    Out(absl::StrCat("  ", planned.path, "   ", planned.scenario.name, "\n"));
    if (!regression) continue;
    Out(absl::StrCat("      ", regression->violation, "   found ",
                     regression->found));
    if (!regression->fixed_in.empty()) {
      Out(absl::StrCat("   fixed in ", regression->fixed_in));
    }
    Out("\n");
  }
  for (const CorpusSeed& seed : corpus->seeds) {
    Out(absl::StrCat("  ", SourceOf(seed), " seed ", sim::SeedText(seed.seed),
                     "   ", seed.why, "\n"));
  }
  Out(absl::StrCat(sim::Plural(corpus->regressions.size(), "regression"),
                   " in ", options.folder, ", ",
                   sim::Plural(corpus->seeds.size(), "seed"), " in ",
                   options.seeds_file, "\n"));
  return sim::kHeld;
}

void SayAdded(const CommonOptions& common, const std::string& place,
              const std::string& violation, const std::string& text) {
  if (!common.json) return Out(text);
  std::string out;
  JsonWriter json(&out);
  Open(json).Field("added", place);
  json.Field("violation", violation).End();
  Out(out + "\n");
}

// Adds one seed of a scenario to the corpus, with the violation that it shows
// now.
int AddSeed(const CommonOptions& common, const CorpusOptions& options,
            const std::string& file, const sim::Scenario& scenario) {
  const sim::RunRecord record = sim::RunAndJudge({scenario, *options.seed, ""});
  if (record.verdict != RunVerdict::kFailed) {
    const bool passed = record.verdict == RunVerdict::kPassed;
    return PrintError(absl::StrCat(file, passed ? " passes" : " has no verdict",
                                   " with seed ", sim::SeedText(*options.seed),
                                   passed ? "" : ": ", record.summary),
                      "only a seed that fails can be added");
  }
  auto corpus = LoadCorpus(common, options);
  if (!corpus) return sim::kUsage;
  corpus->seeds.push_back({file, *options.seed, record.violation, {}});
  const absl::Status written =
      WriteSeeds(options.seeds_file, std::move(corpus->seeds));
  if (!written.ok()) return FailTool(written);
  SayAdded(common, options.seeds_file, record.violation,
           absl::StrCat("kept seed ", sim::SeedText(*options.seed), " of ",
                        file, " for ", record.violation, " in ",
                        options.seeds_file, "\n"));
  return sim::kHeld;
}

// Returns the violation that the file names, or else the violation of `record`,
// a run with the file's mutants. A capsule names the violation of its run, even
// if its scenario does not expect a violation.
std::string ViolationOf(const sim::Scenario& scenario,
                        const sim::RunRecord& record) {
  if (scenario.regression) return scenario.regression->violation;
  if (scenario.capsule && !scenario.capsule->violation.empty()) {
    return scenario.capsule->violation;
  }
  if (scenario.expect.violation) return *scenario.expect.violation;
  return record.violation;
}

// True if the scenario expects the violation and still shows it without planted
// bugs. This needs its own run: if the design allows the violation, the
// regression file passes although the violation occurs.
bool ShowsAsExpected(sim::Scenario scenario, std::uint64_t seed,
                     const std::string& violation) {
  if (scenario.expect.violation != violation) return false;
  scenario.mutants.clear();
  return sim::RunAndJudge({scenario, seed, ""}).verdict == RunVerdict::kPassed;
}

int AddRegression(const CommonOptions& common, const CorpusOptions& options,
                  const std::string& file, const sim::Scenario& scenario) {
  const std::uint64_t seed = scenario.seed.value_or(1);
  const std::string violation =
      ViolationOf(scenario, sim::RunAndJudge({scenario, seed, ""}));
  if (violation.empty()) {
    return PrintError(
        absl::StrCat(file,
                     " passes and does not name the violation it once showed"),
        "add [regression] violation = \"safety/...\"");
  }
  if (!options.force && ShowsAsExpected(scenario, seed, violation)) {
    PrintError(
        absl::StrCat(file, " still shows ", violation),
        "fix the bug first; if the design allows this, it is not a regression");
    return sim::kFinding;
  }
  // Copy the file unchanged if it already is a regression and has no passwords.
  // `scenario` has no passwords, so a file that has some differs from it.
  const auto own = sim::ReadFile(file);
  if (!own.ok()) return PrintError(own.status().message());
  std::string text = *own;
  sim::Scenario wanted = scenario;
  if (wanted.regression && !options.fixed_in.empty()) {
    wanted.regression->fixed_in = options.fixed_in;
    // A key may occur only once, so remove the old line.
    if (const auto at = text.find("\nfixed_in"); at != std::string::npos) {
      text.erase(at, text.find('\n', at + 1) - at);
    }
    constexpr char kTable[] = "\n[regression]\n";
    absl::StrReplaceAll({{kTable, absl::StrCat(kTable, "fixed_in = \"",
                                               options.fixed_in, "\"\n")}},
                        &text);
  }
  if (!scenario.regression ||
      sim::ParseScenario(text, file).scenario != wanted) {
    text = RegressionText(scenario, seed, violation, options.fixed_in);
  }
  const sim::ParseResult parsed = sim::ParseScenario(text, file);
  if (!parsed.ok())
    return PrintError("cannot parse the generated regression scenario");
  const sim::RunRecord now = sim::RunAndJudge({*parsed.scenario, seed, ""});
  if (now.verdict == RunVerdict::kInconclusive && !options.force) {
    PrintError(absl::StrCat(file, " is inconclusive: ", now.summary),
               "a regression must test something; add it anyway with --force");
    return sim::kInconclusive;
  }
  if (now.verdict != RunVerdict::kPassed && !options.force) {
    PrintError(
        absl::StrCat(file, " still fails: ", now.violation, ", ", now.summary),
        "fix the bug first, or add it anyway with --force");
    return sim::kFinding;
  }
  const std::string name =
      options.name.empty() ? fs::path(file).stem().string() : options.name;
  const std::string target = absl::StrCat(options.folder, "/", name, ".toml");
  std::error_code error;
  if (fs::exists(target, error)) {
    return PrintError(absl::StrCat(target, " already exists"),
                      "choose another --name");
  }
  fs::create_directories(options.folder, error);
  const absl::Status written = sim::WriteFile(target, text);
  if (!written.ok()) return FailTool(written);
  SayAdded(common, target, violation,
           absl::StrCat("added ", target, ", a regression test for ", violation,
                        "; `corpus verify` runs it\n"));
  return sim::kHeld;
}

int Add(const CommonOptions& common, const CorpusOptions& options) {
  if (options.files.empty()) {
    return PrintError("corpus add requires a file",
                      "give a scenario or a capsule");
  }
  if (common.json && options.files.size() > 1) {
    return PrintError("corpus add --json takes one file at a time");
  }
  for (const std::string& file : options.files) {
    const auto scenario = LoadOrPrintError(common, file, {});
    if (!scenario) return sim::kUsage;
    const int code = options.seed
                         ? AddSeed(common, options, file, *scenario)
                         : AddRegression(common, options, file, *scenario);
    if (code != sim::kHeld) return code;
  }
  return sim::kHeld;
}

// The result of one regression. `run` is null if the regression was not run.
struct Verified {
  std::string path;
  const sim::RunRecord* run = nullptr;
  bool held() const {
    return run != nullptr && run->verdict == RunVerdict::kPassed;
  }
  bool failed() const {
    return run != nullptr && run->verdict == RunVerdict::kFailed;
  }
  // Why the regression neither passed nor failed.
  std::string gap() const {
    return run == nullptr ? "it did not run" : run->summary;
  }
};

std::string VerifiedLine(const Verified& one, const reports::Style& style) {
  if (one.held() && !one.run->summary.empty()) {
    return absl::StrCat("  ", style.Paint(Color::kWarn, "!"), " ", one.path,
                        "   ", one.run->summary, "\n");
  }
  if (one.held()) {
    return absl::StrCat("  ",
                        style.Paint(Color::kGood, style.Sign("\u2713", "+")),
                        " ", one.path, "\n");
  }
  if (one.failed()) {
    return absl::StrCat(
        "  ", style.Paint(Color::kBad, style.Sign("\u2717", "x")), " ",
        one.path, "   ", one.run->violation, ": ", one.run->summary, "\n");
  }
  return absl::StrCat("  ", style.Paint(Color::kWarn, "!"), " ", one.path,
                      "   inconclusive: ", one.gap(), "\n");
}

std::string VerifiedJson(const std::vector<Verified>& all, std::size_t showing,
                         std::size_t seeds, int code) {
  std::string out;
  JsonWriter json(&out);
  Open(json).Field("passed", code == sim::kHeld).Key("regressions").Array();
  for (const Verified& one : all) {
    json.Object().Field("path", one.path).Field("passed", one.held());
    json.Field("inconclusive", !one.held() && !one.failed());
    json.Field("violation", one.run == nullptr ? Slice() : one.run->violation);
    json.Field("summary", one.run == nullptr ? Slice() : one.run->summary);
    json.End();
  }
  json.End().Field("seeds", std::uint64_t{seeds});
  json.Field("seeds_still_failing", std::uint64_t{showing}).End();
  return out + "\n";
}

// Prints an error and returns false if the scenario of a seed exists but has
// errors. Such a seed cannot run, so it is not known whether it still fails.
bool SourcesLoad(const Corpus& corpus) {
  for (const CorpusSeed& seed : corpus.seeds) {
    if (corpus.sources.count(SourceOf(seed)) > 0) continue;
    std::error_code error;
    const bool gone = !fs::exists(seed.scenario, error) && !error;
    if (gone && seed.scenario != sim::kSwarmPath) continue;
    PrintError(absl::StrCat("cannot load ", SourceOf(seed),
                            ", so its seeds cannot run"),
               "correct the scenario or its flags, or delete the lines of its "
               "seeds");
    return false;
  }
  return true;
}

int Verify(const CommonOptions& common, const CorpusOptions& options) {
  const auto corpus = LoadCorpus(common, options);
  if (!corpus || !SourcesLoad(*corpus)) return sim::kUsage;
  const auto runs = RunCorpus(*corpus, /*seeds_only=*/false);
  if (!runs.ok()) return FailTool(runs.status());
  std::vector<Verified> all;
  std::size_t failed = 0;
  std::size_t open = 0;
  for (const sim::PlannedScenario& planned : corpus->regressions) {
    const auto run = runs->find({planned.path, *planned.pinned});
    all.push_back({planned.path, run == runs->end() ? nullptr : &run->second});
    if (all.back().failed()) {
      ++failed;
    } else if (!all.back().held()) {
      ++open;
    }
  }
  std::size_t showing = 0;
  for (const CorpusSeed& seed : corpus->seeds) {
    const auto run = runs->find({SourceOf(seed), seed.seed});
    if (run != runs->end() && StillShows(seed, run->second)) ++showing;
  }
  // If there was nothing to verify, do not report success. If the user gave a
  // directory, it must contain a regression.
  const bool named = options.folder != CorpusOptions().folder;
  const bool idle = runs->empty() || (named && corpus->regressions.empty());
  const int code = failed > 0         ? sim::kFinding
                   : idle || open > 0 ? sim::kInconclusive
                                      : sim::kHeld;
  if (common.json) {
    Out(VerifiedJson(all, showing, corpus->seeds.size(), code));
    return code;
  }
  const reports::Style style = StyleFor(common, 1);
  for (const Verified& one : all) {
    if (!one.held() || !common.quiet) Out(VerifiedLine(one, style));
  }
  Out(absl::StrCat(
      sim::Plural(all.size(), "regression test"), ", ", failed, " failed",
      open > 0 ? absl::StrCat(", ", open, " inconclusive") : "",
      corpus->seeds.empty()
          ? ""
          : absl::StrCat("; ", showing, " of ",
                         sim::Plural(corpus->seeds.size(), "seed"),
                         " still failing with the recorded violation"),
      "\n"));
  return code;
}

// Prints an error and returns false if the scenario of a seed is not found. The
// path is often relative, so the file may exist in another working directory.
bool SourcesExist(const Corpus& corpus) {
  for (const CorpusSeed& seed : corpus.seeds) {
    if (corpus.sources.count(SourceOf(seed)) > 0) continue;
    PrintError(
        absl::StrCat("cannot find ", seed.scenario,
                     ", which the seeds file refers to"),
        "run this in the directory where they were added; if the scenario "
        "was deleted, --force drops them");
    return false;
  }
  return true;
}

int Prune(const CommonOptions& common, const CorpusOptions& options) {
  auto corpus = LoadCorpus(common, options);
  if (!corpus || !SourcesLoad(*corpus)) return sim::kUsage;
  if (!options.force && !SourcesExist(*corpus)) return sim::kUsage;
  const auto runs = RunCorpus(*corpus, /*seeds_only=*/true);
  if (!runs.ok()) return FailTool(runs.status());
  const std::size_t before = corpus->seeds.size();
  std::vector<std::string> dropped;
  std::erase_if(corpus->seeds, [&](const CorpusSeed& seed) {
    const auto run = runs->find({SourceOf(seed), seed.seed});
    // If the scenario exists but the run has no record, its worker was killed
    // from outside. The seed may still fail, so keep it. Also keep a seed that
    // fails in another way or has no verdict, because that may hide the bug.
    const bool keep = run == runs->end()
                          ? corpus->sources.count(SourceOf(seed)) > 0
                          : StillShows(seed, run->second) ||
                                run->second.verdict != RunVerdict::kPassed;
    if (keep) return false;
    dropped.push_back(absl::StrCat(
        SourceOf(seed), " seed ", sim::SeedText(seed.seed), ": ",
        run == runs->end() ? "scenario not found" : "no longer shows ",
        run == runs->end() ? "" : seed.why));
    return true;
  });
  const std::size_t gone = before - corpus->seeds.size();
  if (gone > 0) {
    const absl::Status written =
        WriteSeeds(options.seeds_file, std::move(corpus->seeds));
    if (!written.ok()) return FailTool(written);
  }
  if (common.json) {
    std::string out;
    JsonWriter json(&out);
    Open(json)
        .Field("dropped", dropped)
        .Field("left", std::uint64_t{before - gone})
        .End();
    Out(out + "\n");
    return sim::kHeld;
  }
  for (const std::string& one : dropped) {
    Out(absl::StrCat("  dropped ", one, "\n"));
  }
  Out(absl::StrCat(gone, " of ", sim::Plural(before, "seed"),
                   " dropped; regressions are never pruned\n"));
  return sim::kHeld;
}

}  // namespace

int CorpusTool(const CommonOptions& common, const CorpusOptions& options) {
  if (options.verb == "add") return Add(common, options);
  if (!options.files.empty() || options.seed) {
    return PrintError(
        "only `corpus add` takes files and --seed",
        "specify the corpus with --dir DIR and --seeds-file FILE");
  }
  if (options.verb == "list") return List(common, options);
  if (options.verb == "verify") return Verify(common, options);
  if (options.verb == "prune") return Prune(common, options);
  return PrintError(
      absl::StrCat("unknown corpus subcommand \"", options.verb, "\""),
      "known: list, add, verify, prune");
}

}  // namespace wringer::cli

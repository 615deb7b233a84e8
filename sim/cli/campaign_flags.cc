#include "sim/cli/campaign_flags.h"

#include <cstdlib>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "engine/settings/units.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"

namespace wringer::cli {
namespace {

template <typename T>
void AddQuantity(CLI::App* app, const char* name, settings::Dimension dimension,
                 std::optional<T>* out, const char* about) {
  AddParsedOption(app, name, about, [dimension, out](const std::string& text) {
    std::int64_t value = 0;
    const settings::InputError said =
        settings::ParseQuantity(text, dimension, &value);
    *out = static_cast<T>(value);
    return said.ok() ? "" : absl::StrCat(said.message, "; ", said.help);
  });
}

std::string CheckSeed(const std::string& text) {
  if (sim::ParseSeed(text)) return "";
  return "invalid seed \"" + text +
         "\": expected a number up to 2^64-1, or 0x...";
}

std::string EnvironmentValue(const char* name) {
  const char* text = std::getenv(name);
  return text == nullptr ? "" : text;
}

// Accepts "7..9", or "100" for the first 100. Returns an error message, or "".
std::string ReadSeedRange(const std::string& text, std::uint64_t* first_seed,
                          std::uint64_t* last_seed) {
  const std::size_t dots = text.find("..");
  const bool range = dots != std::string::npos;
  const auto first =
      range ? sim::ParseSeed(text.substr(0, dots)) : std::uint64_t{1};
  const auto last = sim::ParseSeed(range ? text.substr(dots + 2) : text);
  if (!first || !last || *first > *last) {
    return absl::StrCat("invalid seed range \"", text,
                        "\": expected A..B or a count");
  }
  *first_seed = *first;
  *last_seed = *last;
  return "";
}

// Accepts a range of seeds, or "commit". Returns an error message, or "".
std::string ReadSweepSeeds(const std::string& text, sim::SweepOptions* sweep) {
  if (text == "commit") {
    sweep->seeds_from_commit = true;
    return "";
  }
  sim::UseSeedNotationOf(text);
  return ReadSeedRange(text, &sweep->first_seed, &sweep->last_seed.emplace());
}

}  // namespace

void AddNegatedFlag(CLI::App* app, const char* flag, bool* on,
                    const char* about) {
  app->add_flag_callback(flag, [on] { *on = false; }, about);
}

int ValidateAndRunSweep(const CommonOptions& common,
                        const sim::SweepOptions& sweep) {
  // A resumed sweep reads its runs from the results directory.
  const bool chooses_runs =
      sweep.last_seed || sweep.seeds_from_commit || !sweep.settings.empty() ||
      sweep.swarm.beyond_fault_tolerance || !sweep.swarm.feature.empty();
  if (!sweep.resume.empty() && chooses_runs) {
    return PrintError(
        "--resume uses the sweep's original options: omit --seeds, "
        "--set, --beyond and --feature, or start a new sweep");
  }
  const bool named = !sweep.scenarios.empty() || sweep.swarm.enabled;
  if (named == sweep.resume.empty()) return SweepScenarios(common, sweep);
  return PrintError(
      named ? "--resume takes no scenarios" : "sweep requires a scenario",
      "give scenarios or directories, or --resume RESULTS; `fuzz` needs no "
      "scenario");
}

void AddSweep(CommandLine* line) {
  const auto sweep = std::make_shared<sim::SweepOptions>();
  CLI::App* app =
      line->Add("sweep", "Run scenarios as they are written, with many seeds",
                ValidateAndRunSweep, sweep);
  AddCampaignOptions(app, sweep.get());
  line->AddCommon(app);
}

void AddCampaignOptions(CLI::App* app, sim::SweepOptions* sweep) {
  app->add_option("scenarios", sweep->scenarios, "Files or directories");
  AddParsedOption(
      app, "--seeds",
      "A..B (inclusive), N for the first N, or commit for seeds that are "
      "derived from the current commit",
      [sweep](const std::string& text) { return ReadSweepSeeds(text, sweep); });
  AddDuration(app, "--for", &sweep->time_budget_ns, "Wall-clock time budget");
  AddCountOption(
      app, "--runs", &sweep->runs,
      "Number of runs; 0: only create the results directory, for --part");
  AddCountOption(app, "-j,--jobs", &sweep->workers,
                 "Number of workers (default: one per core)");
  AddQuantity(app, "--worker-memory", settings::Dimension::kSize,
              &sweep->worker_bytes,
              "Memory limit per worker and its programs, such as 2GiB; "
              "exceeding it is a failure");
  AddDuration(app, "--run-limit", &sweep->run_limit_ns,
              "Wall-clock time limit per run; exceeding it is a failure");
  AddSettings(app, &sweep->settings);
  AddMutants(app, &sweep->settings);
  app->add_option("--resume", sweep->resume,
                  "Continue the interrupted sweep in this results directory");
  app->add_flag("--force", sweep->force, "Resume even if the build differs");
  AddPartOptions(app, &sweep->parts);
  app->add_flag("--fail-fast", sweep->fail_fast,
                "Stop at the first failure that is not known")
      ->excludes("--parts")
      ->excludes("--part");
  AddReruns(app, &sweep->reruns);
  app->add_option("--junit", sweep->junit, "Write JUnit XML to this file");
  app->add_option("--html", sweep->html, "Write an HTML report to this file");
  app->add_flag("--github", sweep->github,
                "Print annotations for GitHub Actions");
  app->add_flag("--jsonl", sweep->jsonl,
                "Print each run on stdout when it ends");
}

std::string CheckCount(const std::string& text) {
  std::uint32_t count = 0;
  if (absl::SimpleAtoi(text, &count)) return "";
  return "\"" + text + "\" is not a valid number";
}

CLI::Option* AddRepeatedOption(CLI::App* app, const char* name,
                               std::vector<std::string>* values,
                               const char* about) {
  // By default, CLI11 would take all following words, such as the scenario.
  return app->add_option(name, *values, about)
      ->take_all()
      ->expected(1)
      ->allow_extra_args(false);
}

void AddReruns(CLI::App* app, std::optional<std::uint64_t>* reruns) {
  AddCountOption(
      app, "--reruns", reruns,
      "Reruns to shrink and explain each failure; 0: none (default: 3 to 300, "
      "fewer for long runs)");
}

void AddSettings(CLI::App* app, std::vector<std::string>* settings) {
  AddRepeatedOption(app, "--set", settings,
                    "KEY=VALUE, such as replication.model=raft");
}

void AddMutants(CLI::App* app, std::vector<std::string>* settings) {
  if (sim::DefaultSystem().table().Find("mutants") == nullptr) return;
  const auto add = [settings](const std::vector<std::string>& names) {
    settings->push_back(
        absl::StrCat("mutants=[\"", absl::StrJoin(names, "\",\""), "\"]"));
  };
  app->add_option_function<std::vector<std::string>>(
         "--mutant", add,
         "Built-in database: enable a planted bug; `mutants` lists them")
      ->take_all()
      ->expected(1)
      ->allow_extra_args(false);
}

void AddPartOptions(CLI::App* app, sim::PartFlags* flags) {
  app->add_option(
         "--runner", flags->runner,
         "How to start the parts: local (one after another), slurm, or "
         "parallel (GNU parallel)")
      ->check(CLI::IsMember({"local", "slurm", "parallel"}));
  AddCountOption(
      app, "--parts", &flags->parts,
      "Divide the runs into N parts, which may run on other machines");
  app->add_option("--sshlogin", flags->hosts,
                  "A file of hosts for --runner parallel, one per line")
      ->check(CLI::ExistingFile);
  app->add_option("--part", flags->part, "K/N: run only part K, with --resume");
  for (const char* flag : {"--runner", "--parts", "--sshlogin", "--part"}) {
    app->get_option(flag)->group("Distributed runs");
  }
}

void AddGeneratorOptions(CLI::App* app, sim::SwarmFlags* flags) {
  app->add_flag(
      "--beyond", flags->beyond_fault_tolerance,
      "Also generate faults that the design is not required to tolerate");
  AddFeature(app, &flags->feature);
}

CLI::Option* AddFeature(CLI::App* app, std::string* feature) {
  return app->add_option(
      "--feature", *feature,
      absl::StrCat("Focus all runs on one feature. For the default system: ",
                   absl::StrJoin(sim::DefaultSystem().features(), ", ")));
}

void AddSeed(CLI::App* app, std::optional<std::uint64_t>* seed,
             const char* about) {
  AddParsedOption(app, "--seed", about, [seed](const std::string& text) {
    *seed = sim::ParseSeed(text);
    sim::UseSeedNotationOf(text);
    return CheckSeed(text);
  });
}

void AddSeeds(CLI::App* app, const char* about,
              std::function<void(std::uint64_t, std::uint64_t)> store) {
  AddParsedOption(app, "--seeds", about, [store](const std::string& text) {
    constexpr std::uint64_t kMaxSeeds = 1'000'000;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::string error = ReadSeedRange(text, &first, &last);
    if (!error.empty()) return error;
    if (last - first >= kMaxSeeds) {
      return absl::StrCat("expected at most ", kMaxSeeds, " seeds");
    }
    store(first, last - first + 1);
    return error;
  });
}

void AddParsedOption(CLI::App* app, const char* name, const char* about,
                     std::function<std::string(const std::string&)> read) {
  // Rejects an empty value: most often a script forgot to set a variable.
  app->add_option(name, CLI::callback_t(), about)
      ->type_name("TEXT")
      ->check([read](const std::string& text) {
        return text.empty() ? "the value is empty" : read(text);
      });
}

void AddDuration(CLI::App* app, const char* name,
                 std::optional<std::int64_t>* ns, const char* about) {
  AddQuantity(app, name, settings::Dimension::kDuration, ns, about);
}

void AddSeconds(CLI::App* app, const char* name, int* seconds, int min,
                const char* about) {
  const auto read = [seconds, min](const std::string& text) -> std::string {
    constexpr int kMax = 1'000'000;
    const bool bare = text.find_first_not_of("0123456789") == std::string::npos;
    Nanos ns = 0;
    const settings::InputError error = settings::ParseQuantity(
        bare ? text + "s" : text, settings::Dimension::kDuration, &ns);
    if (!error.ok()) return absl::StrCat(error.message, "; ", error.help);
    if (ns < min * kSecond || ns > kMax * kSecond) {
      return absl::StrCat("must be between ", min, "s and ", kMax, "s");
    }
    *seconds = static_cast<int>((ns + kSecond - 1) / kSecond);
    return "";
  };
  AddParsedOption(app, name, about, read);
}

CommandLine::CommandLine(CLI::App* top) : root_app_(top) {
  const std::string out = EnvironmentValue("WRINGER_OUT");
  if (!out.empty()) common_.output_directory = out;
}

void CommandLine::AddCommon(CLI::App* app) {
  const auto set_color = [this](const std::string& mode) {
    common_.color = mode == "always"  ? ColorMode::kAlways
                    : mode == "never" ? ColorMode::kNever
                                      : ColorMode::kAuto;
  };
  const auto set_out = [this](const std::string& out) {
    if (out.empty()) return;
    common_.output_directory = out;
    common_.has_output_directory = true;
  };
  app->add_option_function<std::string>("--color", set_color,
                                        "auto, always or never")
      ->check(CLI::IsMember({"auto", "always", "never"}));
  app->add_flag("--json", common_.json, "Print one JSON document on stdout");
  app->add_flag("-q,--quiet", common_.quiet, "Print less, and no progress");
  // Not bound to the number: CLI11 2.4 lets each other subcommand reset it.
  app->add_flag_function(
      "-v",
      [this](std::int64_t count) { common_.verbose = static_cast<int>(count); },
      "Also print internal details");
  app->add_option_function<std::string>(
      "--out", set_out,
      "Directory for results (default: $WRINGER_OUT or results)");
  for (const char* flag : {"--color", "--json", "-q", "-v", "--out"}) {
    app->get_option(flag)->group("Output");
  }
}

int CommandLine::Run() const {
  const CLI::App* app = root_app_->get_subcommands().front();
  // --seed takes precedence over the environment.
  const CLI::Option* asked = app->get_option_no_throw("--seed");
  const std::string seed = EnvironmentValue("WRINGER_SEED");
  if ((asked == nullptr || asked->empty()) && !seed.empty() &&
      !sim::ParseSeed(seed)) {
    return PrintError(absl::StrCat("WRINGER_SEED: ", CheckSeed(seed)));
  }
  return actions_.at(app->get_name())();
}

}  // namespace wringer::cli

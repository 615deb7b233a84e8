// Parses the command line, with the commands that every system has. Only the
// files of the library sim_cli_main and wringer.cc use CLI11.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <memory>
#include <sstream>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "engine/settings/units.h"
#include "sim/cli/campaign_flags.h"
#include "sim/cli/command_line.h"
#include "sim/cli/commands.h"
#include "sim/cli/errors.h"
#include "sim/cli/failure_reference.h"
#include "sim/cli/help_texts.h"
#include "sim/cli/hints.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

// Accepts "7.0s..7.5s". Returns an error message, or "".
std::string ParseTraceWindow(const std::string& text, RunOptionsCli* options) {
  const auto read = [](const std::string& time,
                       std::optional<std::int64_t>* ns) {
    return settings::ParseQuantity(time, settings::Dimension::kDuration,
                                   &ns->emplace())
        .ok();
  };
  const std::size_t dots = text.find("..");
  if (dots == std::string::npos ||
      !read(text.substr(0, dots), &options->log_from) ||
      !read(text.substr(dots + 2), &options->log_to)) {
    return absl::StrCat("invalid time window \"", text,
                        "\": expected FROM..TO, such as 7.0s..7.5s");
  }
  if (options->log_from <= options->log_to) return "";
  return absl::StrCat("\"", text, "\" ends before it begins");
}

// Lets a command take a failure by any name that the program prints for it.
template <typename Options, typename Function>
auto AcceptFailureReference(const CliExtensions& extras, Function run) {
  return [&extras, run](const CommonOptions& common, Options options) -> int {
    auto capsule = FileOfFailure(common, options.scenario);
    if (capsule && extras.open_bundle)
      capsule = extras.open_bundle(common, *capsule);
    if (!capsule) return sim::kUsage;
    options.scenario = *capsule;
    if (!extras.is_crashcheck_finding ||
        !extras.is_crashcheck_finding(*capsule))
      return run(common, options);
    if constexpr (std::is_same_v<Options, RunOptionsCli>) {
      return extras.replay_crashcheck_finding(common, options);
    } else {
      return PrintError(
          absl::StrCat(*capsule,
                       " is a crashcheck finding, which has no scenario"),
          "use `replay` on it, or repeat the crashcheck command as a "
          "regression test");
    }
  };
}

// The options of `run` and `replay` about the trace and the output.
void AddRunOutput(CLI::App* app, RunOptionsCli* options) {
  AddRepeatedOption(
      app, "--log", &options->log_filter,
      "Print the trace of nodes and components, such as n2,replication")
      ->delimiter(',');
  AddDuration(app, "--until", &options->until, "Stop at this simulated time");
  AddParsedOption(app, "--trace-window",
                  "Simulated time range to trace: FROM..TO",
                  [options](const std::string& text) {
                    return ParseTraceWindow(text, options);
                  });
  app->add_option(
      "--history", options->history,
      "Write the history to this file; FILE.edn is in Jepsen's format");
  if (app->get_option_no_throw("--html") == nullptr) {
    app->add_option("--html", options->files.html,
                    "Write an HTML report to this file");
  }
  app->add_option("--perfetto", options->files.perfetto,
                  "Write a trace for ui.perfetto.dev to this file");
  app->add_option("--syscalls", options->syscalls,
                  "Programs: write a syscall trace to this file");
  app->add_option("--pcap", options->pcap,
                  "Programs: write a packet capture to this file");
  app->add_option("--node", options->node,
                  "Programs: trace or debug only this server");
  if (app->get_option_no_throw("--reruns") == nullptr)
    AddReruns(app, &options->reruns);
  app->add_flag("--twice", options->compare_two_runs,
                "Test determinism: run twice and compare every event");
  AddNegatedFlag(app, "--no-expect", &options->use_expectations,
                 "Ignore [expect] and check only the design's guarantees");
  AddNegatedFlag(app, "--no-keep", &options->save_findings,
                 "Do not save a failure");
}

// The options that select one run: a scenario, a seed and settings.
template <typename Options>
void AddRunSelectionOptions(CLI::App* app, Options* options,
                            const char* about = "A TOML scenario") {
  app->add_option("scenario", options->scenario, about);
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
  AddMutants(app, &options->settings);
}

void AddRun(CommandLine* line) {
  const auto options = std::make_shared<RunOptionsCli>();
  CLI::App* app = line->Add("run", "Run a scenario once and print its verdict",
                            RunScenario, options);
  AddRunSelectionOptions(app, options.get());
  line->AddCommon(app);
  AddRunOutput(app, options.get());
}

struct FuzzOptions {
  sim::SweepOptions campaign;
  RunOptionsCli run;  // with --seed
  bool dump = false;
};

int Fuzz(const CommonOptions& common, FuzzOptions options) {
  constexpr std::int64_t kDefaultBudget = 60 * kSecond;
  sim::SweepOptions& campaign = options.campaign;
  campaign.swarm.enabled = campaign.resume.empty();
  RunOptionsCli& run = options.run;
  if (!run.seed) {
    if (campaign.swarm.enabled && !campaign.last_seed && !campaign.runs &&
        !campaign.time_budget_ns) {
      campaign.time_budget_ns = kDefaultBudget;
    }
    return ValidateAndRunSweep(common, campaign);
  }
  if (campaign.scenarios.size() > 1) {
    return PrintError("--seed repeats one run", "give one scenario, or none");
  }
  if (!campaign.scenarios.empty()) run.scenario = campaign.scenarios[0];
  run.swarm = campaign.swarm;
  run.settings = campaign.settings;
  if (options.dump) return DumpGeneratedScenario(common, run);
  run.files.html = campaign.html;
  run.reruns = campaign.reruns;
  return RunScenario(common, run);
}

void AddFuzz(CommandLine* line) {
  const auto options = std::make_shared<FuzzOptions>();
  CLI::App* app = line->Add(
      "fuzz", "Add generated faults to scenarios, for a minute by default",
      Fuzz, options);
  AddCampaignOptions(app, &options->campaign);
  const std::vector<CLI::Option*> of_campaigns = app->get_options();
  AddGeneratorOptions(app, &options->campaign.swarm);
  line->AddCommon(app);
  const std::size_t before = app->get_options().size();
  AddSeed(app, &options->run.seed, "Repeat only the run of this seed");
  app->add_flag("--dump", options->dump,
                "Print the run's scenario instead of running it");
  AddRunOutput(app, &options->run);
  CLI::Option* const seed = app->get_option("--seed");
  const std::vector<CLI::Option*> all = app->get_options();
  for (CLI::Option* option : absl::MakeConstSpan(all).subspan(before)) {
    option->group("One run, with --seed");
    if (option != seed) option->needs(seed);
  }
  constexpr Slice kOfBoth[] = {"--help", "scenarios", "--set", "--mutant",
                               "--html", "--reruns",  "--jobs"};
  for (CLI::Option* option : of_campaigns) {
    if (!absl::c_linear_search(kOfBoth, option->get_name()))
      option->excludes(seed);
  }
}

void AddReplay(CommandLine* line, const CliExtensions& extras) {
  const auto options = std::make_shared<RunOptionsCli>();
  CLI::App* app = line->Add(
      "replay", "Repeat a failure and explain it",
      AcceptFailureReference<RunOptionsCli>(extras, ReplayScenario), options);
  app->add_option("failure", options->scenario, kFailureHelp)->required();
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
  AddMutants(app, &options->settings);
  line->AddCommon(app);
  AddRunOutput(app, options.get());
  app->add_flag("--force", options->force,
                "Continue even if the run differs from the capsule, or a "
                "crashcheck finding comes from elsewhere");
  app->add_flag("--gdb", options->gdb,
                "Run in the debugger and stop shortly before the violation");
  app->add_flag("--shell", options->shell,
                "Programs: open a shell on a node, or in a crash state");
  app->add_option(
      "--stop-at", options->stop_at,
      "Event number or time to stop at; writes core dumps of programs");
}

void AddKeep(CommandLine* line, const CliExtensions& extras) {
  const auto options = std::make_shared<KeepOptions>();
  CLI::App* app = line->Add(
      "keep", "Write a failure as a scenario to commit; sweeps run it first",
      AcceptFailureReference<KeepOptions>(extras, KeepFailure), options);
  app->add_option("failure", options->scenario, kFailureHelp)->required();
  app->add_flag("--known", options->mark_as_known,
                "Runs that show this failure do not fail a sweep");
  app->add_option("-o", options->output,
                  "Output file (default: kept/NAME.toml next to the scenario)");
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
  line->AddCommon(app);
}

void AddVerify(CommandLine* line, const CliExtensions& extras) {
  const auto options = std::make_shared<VerifyOptions>();
  CLI::App* app = line->Add(
      "verify",
      "Test whether a failure is fixed, with its faults and fresh seeds",
      AcceptFailureReference<VerifyOptions>(extras, VerifyFix), options);
  sim::SweepOptions* const sweep = &options->sweep;
  app->add_option("failure", options->scenario,
                  "A failure's name or directory, or a file in `kept`")
      ->required();
  AddSettings(app, &sweep->settings);
  AddSeeds(app,
           "Fresh seeds: A..B, or N for the first N (default: enough for the "
           "failure's rate)",
           [sweep](std::uint64_t first, std::uint64_t count) {
             sweep->first_seed = first;
             sweep->last_seed = first + count - 1;
           });
  AddDuration(app, "--for", &sweep->time_budget_ns, "Wall-clock time budget");
  AddCountOption(app, "-j,--jobs", &sweep->workers,
                 "Number of workers (default: one per core)");
  AddReruns(app, &sweep->reruns);
  line->AddCommon(app);
}

void AddShrink(CommandLine* line, const CliExtensions& extras) {
  const auto options = std::make_shared<ShrinkOptionsCli>();
  CLI::App* app = line->Add(
      "shrink", "Shrink a failure to the smallest scenario that still shows it",
      AcceptFailureReference<ShrinkOptionsCli>(extras, ShrinkScenario),
      options);
  AddRunSelectionOptions(app, options.get(), kFailureHelp);
  AddDuration(
      app, "--for", &options->time_budget_ns,
      "Wall-clock time budget (default: 5min); probing takes up to 30s more");
  AddCountOption(app, "-j,--jobs", &options->workers,
                 "Number of workers (default: one per core)");
  app->add_option("-o", options->output, "Output file");
  AddNegatedFlag(app, "--no-probe", &options->probe_sensitivity,
                 "Do not test which times and values matter");
  line->AddCommon(app);
}

void AddScenario(CommandLine* line) {
  const auto options = std::make_shared<ScenarioOptions>();
  CLI::App* app = line->Add("scenario", "Check, list or format scenario files",
                            ScenarioTool, options);
  app->add_option("verb", options->verb)
      ->required()
      ->option_text("check|dump|list|fmt|schema|reference");
  app->add_option("paths", options->paths, "Scenario files");
  AddRepeatedOption(app, "--tag", &options->tags,
                    "list: only scenarios with this tag");
  app->add_option("--html", options->html,
                  "list: write an HTML index by topic");
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
  line->AddCommon(app);
}

// The words after the program's name. `wringer FILE` means `wringer run FILE`,
// and `wringer` alone means `wringer --help`.
std::vector<std::string> NormalizedArguments(const CLI::App& top, int argc,
                                             char** argv) {
  std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  if (words.empty()) return {"--help"};
  if (words[0].starts_with('-')) return words;
  const auto is_named = [&words](const CLI::App* command) {
    return command->get_name() == words[0];
  };
  std::error_code error;
  const bool is_file = words[0].ends_with(".toml") ||
                       std::filesystem::is_regular_file(words[0], error);
  if (is_file && absl::c_none_of(top.get_subcommands({}), is_named))
    words.insert(words.begin(), "run");
  return words;
}

// With --json, a program that reads stdout must find the errors there.
int Finish(int code, bool json) {
  if (json) PrintStdout(ErrorsJson(code));
  return FinalExitCode(code);
}

}  // namespace

int Main(int argc, char** argv, const CliExtensions& extras) {
  sim::SetProgramName(argc > 0 ? argv[0] : "wringer");
  CLI::App top(
      "Deterministic simulation and fault injection for testing distributed "
      "systems.");
  top.name(sim::ProgramName());
  top.require_subcommand(1);
  top.set_version_flag("--version", sim::BuildLine());
  CommandLine line(&top);
  AddRun(&line);
  AddReplay(&line, extras);
  AddFuzz(&line);
  AddSweep(&line);
  AddShrink(&line, extras);
  AddVerify(&line, extras);
  AddKeep(&line, extras);
  if (extras.add_commands) extras.add_commands(&line);
  AddScenario(&line);
  AddHelp(&top, &line);
  extras.add_help_texts(&top);
  const std::vector<std::string> words = NormalizedArguments(top, argc, argv);
  const bool json = absl::c_linear_search(words, "--json");
  try {
    top.parse(std::vector<std::string>(words.rbegin(), words.rend()));
  } catch (const CLI::Success& done) {  // --help, --version
    std::ostringstream text;
    const int code = top.exit(done, text, text) == 0 ? sim::kHeld : sim::kUsage;
    PrintStdout(text.str());
    return FinalExitCode(code);
  } catch (const CLI::ParseError& error) {
    return Finish(PrintUsageError(top, words, error), json);
  }
  return Finish(line.Run(), json);
}

int MainOfOneSystem(int argc, char** argv) {
  CliExtensions extras;
  extras.add_help_texts = [](CLI::App* top) {
    top->description(
        "Test this system with deterministic simulation and fault injection.");
    top->footer(absl::StrCat(
        "To get started:\n  ", sim::ProgramName(), " fuzz\n\n",
        "To run a server outside the simulator:\n  ", sim::ProgramName(),
        " serve n1 DIR ADDRESS-OF-n1 ADDRESS-OF-n2 ... [--client]"));
  };
  return Main(argc, argv, extras);
}

}  // namespace wringer::cli

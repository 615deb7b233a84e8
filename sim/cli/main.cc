// `wringer`: parses the command line. Only this file, campaign_flags.cc and
// help_texts.cc use CLI11; the other files get plain structs.
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <sstream>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/suggest.h"
#include "engine/settings/units.h"
#include "sim/cli/campaign_flags.h"
#include "sim/cli/commands.h"
#include "sim/cli/compare_designs.h"
#include "sim/cli/crashcheck_program.h"
#include "sim/cli/errors.h"
#include "sim/cli/examples.h"
#include "sim/cli/help_texts.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

struct AllOptions {
  CommonOptions common;
  std::string color = "auto";
  std::string out;
  std::string seed;
  std::string until;
  std::string window;
  std::string duration;
  RunOptionsCli run;
  VerifyOptions verify;
  CampaignFlags campaign;
  CompareOptions compare;
  ShrinkOptionsCli shrink;
  CheckOptionsCli check;
  CrashcheckOptions crashcheck;
  ProgramOptionsCli program;
  QueryOptionsCli query;
  ScenarioOptions scenario;
  PlaygroundOptions playground;
  DeployOptions deploy;
  HelpOptions help;
};

std::string CheckSeed(const std::string& text) {
  if (ParseSeed(text)) return "";
  return "\"" + text + "\" is not a seed: give a number up to 2^64-1, or 0x...";
}

std::string CheckDuration(const std::string& text) {
  std::int64_t value = 0;
  const settings::Mistake mistake =
      settings::ParseQuantity(text, settings::Dimension::kDuration, &value);
  return mistake.ok() ? "" : mistake.message + "; " + mistake.help;
}

std::int64_t Duration(const std::string& text) {
  std::int64_t value = 0;
  settings::ParseQuantity(text, settings::Dimension::kDuration, &value);
  return value;
}

// Adds a flag that sets `*on` to false. CLI11's own notation for this,
// "!--flag", would show "--flag{false}" to users.
void AddOff(CLI::App* app, const char* flag, bool* on, const char* about) {
  app->add_flag_callback(flag, [on] { *on = false; }, about);
}

void AddCommon(CLI::App* app, AllOptions* all) {
  app->add_option("--color", all->color, "auto, always or never")
      ->check(CLI::IsMember({"auto", "always", "never"}));
  app->add_flag("--ascii", all->common.ascii, "Print only ASCII characters");
  app->add_flag("--json", all->common.json, "One JSON document on stdout");
  app->add_flag("-q,--quiet", all->common.quiet, "Print only problems");
  app->add_flag("-v", all->common.verbose, "Print more");
  app->add_option("--out", all->out,
                  "Directory for findings ($WRINGER_OUT, or results)");
}

void AddSeed(CLI::App* app, AllOptions* all) {
  app->add_option("--seed", all->seed, "Decimal or 0x...")->check(CheckSeed);
}

CLI::App* AddRun(CLI::App* top, AllOptions* all, const char* name,
                 const char* about) {
  CLI::App* app = top->add_subcommand(name, about);
  CLI::Option* scenario =
      app->add_option("scenario", all->run.scenario, "A TOML scenario");
  if (std::string(name) == "replay") {
    scenario->required();
  } else {
    AddSwarm(app, &all->run.swarm);
  }
  AddSeed(app, all);
  AddSettings(app, &all->run.settings);
  AddCommon(app, all);
  // `explain` chooses the trace lines itself.
  if (std::string(name) == "explain") return app;
  AddRepeated(app, "--log", &all->run.log,
              "Print the trace of nodes and parts, such as n2,replication")
      ->delimiter(',');
  app->add_option("--until", all->until, "Stop at this simulated time")
      ->check(CheckDuration);
  app->add_option("--trace-window", all->window,
                  "FROM..TO of simulated time to trace");
  app->add_option("--history", all->run.history,
                  "Write the history here; FILE.edn is in Jepsen's format");
  app->add_option("--html", all->run.files.html,
                  "Write an HTML page about the run here");
  app->add_option("--perfetto", all->run.files.perfetto,
                  "Write a trace for ui.perfetto.dev here");
  app->add_flag("--ledger", all->run.ledger, "List every fault");
  AddOff(app, "--no-expect", &all->run.expect,
         "Ignore [expect]: judge by what the design promises");
  AddOff(app, "--no-keep", &all->run.keep, "Save no findings");
  return app;
}

void AddShrink(CLI::App* top, AllOptions* all) {
  CLI::App* app = top->add_subcommand(
      "shrink", "The smallest scenario that still fails in the same way");
  app->add_option("scenario", all->shrink.scenario, "A capsule or a scenario");
  AddSwarm(app, &all->shrink.swarm);
  AddSeed(app, all);
  AddSettings(app, &all->shrink.settings);
  app->add_option("--for", all->duration, "Real time to spend (5min)")
      ->check(CheckDuration);
  AddCount(app, "-j", &all->shrink.workers, "Workers (one per core)");
  app->add_option("-o", all->shrink.output, "Where to write the result");
  AddOff(app, "--no-probe", &all->shrink.probe,
         "Do not test which times and values matter");
  AddCommon(app, all);
}

void AddQuery(CLI::App* top, AllOptions* all) {
  CLI::App* app = top->add_subcommand(
      "query", "Run a scenario, then ask the cluster what it holds");
  app->add_option("scenario", all->query.scenario, "A TOML scenario")
      ->required();
  app->add_option("query", all->query.query,
                  "scan, count, sum, min or max, and keys: *, k1* or [k1, k5)")
      ->required();
  AddSeed(app, all);
  AddSettings(app, &all->query.settings);
  AddCommon(app, all);
}

void AddProgram(CLI::App* app, ProgramOptionsCli* options) {
  app->add_option("--setup", options->setup,
                  "Command that prepares the folder; counts as synced");
  app->add_option("--run", options->run, "Command to test");
  app->add_option("--verify", options->verify,
                  "Command that fails if something is damaged or lost");
  app->add_option(
      "--ack", options->ack,
      "Printed lines that match this regular expression are promises, too");
  app->add_option("--also", options->also,
                  "Also test: recovery (a second power loss), again (a second "
                  "run after it), full (a full disk, and syncs that fail)")
      ->delimiter(',')
      ->check(CLI::IsMember({"recovery", "again", "full"}));
  app->add_option("--html", options->html, "Write an HTML page here");
  app->add_option("--junit", options->junit, "Write JUnit XML here");
  app->add_option(
      "--real", options->real,
      "Also cut the power on real file systems, as root: ext4,xfs,btrfs");
  app->add_option("--open", options->open,
                  "Start a shell in the folder that a finding is about");
  app->add_option("--for", options->seconds,
                  "Seconds for all checks of a program; 0: no limit (60)");
  app->add_option("--verify-limit", options->verify_seconds,
                  "Seconds for one check of a program (30)");
  app->add_option("--tear", options->tear_bytes,
                  "Bytes that are written as a whole, 512 or 4096 (4096)")
      ->check(CLI::IsMember({512, 4096}));
  app->add_flag("--network", options->host_network,
                "Let the commands use the network of this machine");
}

void AddCrashcheck(CLI::App* top, AllOptions* all) {
  CrashcheckOptions* options = &all->crashcheck;
  CLI::App* app =
      top->add_subcommand("crashcheck",
                          "Test any program, a storage engine or a scenario "
                          "with every crash its disks allow");
  app->footer(
      "With --run and --verify: tests any Linux program. It runs once, and the "
      "check runs on\nthe folders that a power loss may leave. Both run in a "
      "folder of their own,\n$WRINGER_DIR. Each line that the program appends "
      "to $WRINGER_ACKS is a promise, and\nthe check gets the promises back: "
      "sim/crashcheck/README.md.\n\nWithout: runs a few operations and cuts "
      "the power at every event that changes the disk.\nWhat is not synced may "
      "be lost, piece by piece: each legal state is recovered, and\nmust hold "
      "every durable batch and nothing out of order.\n\nWith a scenario: runs "
      "it many times, each time with one additional power loss of a\nreplica, "
      "some with a second one during its recovery. Takes --seed, --set and "
      "--runs;\nall other options are for a storage engine.");
  app->add_option("scenario", options->scenario, "A TOML scenario");
  AddProgram(app, &all->program);
  AddSettings(app, &options->settings);
  AddCount(app, "--runs", &options->runs,
           "Greatest number of runs of the scenario (500)");
  app->add_option("--engine", options->engine, "lsm, btree, sqlite or memory");
  AddCount(app, "--ops", &options->operations, "Operations (24)");
  app->add_option("--journal", options->journal, "on, or off as in a replica");
  app->add_option("--file-system", options->file_system,
                  "posix-strict, ext4-ordered, xfs-like, ...; for a program "
                  "also several, such as ext4,xfs,btrfs");
  app->add_option("--depth", options->depth,
                  "Successive power losses, each during the last recovery (1)");
  AddCount(app, "--states", &options->states,
           "States to try per crash point, a sample if there are more (64)");
  AddSeed(app, all);
  AddRepeated(app, "--mutant", &options->mutants, "Switch on a planted bug");
  app->add_option("--case", options->only, "Run a single case, such as 17.5");
  app->parse_complete_callback([app, options] {
    for (const CLI::Option* option : app->get_options()) {
      if (option->count() > 0) options->given.push_back(option->get_name());
    }
  });
  AddCommon(app, all);
}

CLI::App* AddCompare(CLI::App* top, CompareOptions* options) {
  CLI::App* app = top->add_subcommand(
      "compare", "Compare designs under equal workloads and faults");
  app->add_option("scenario", options->scenario, "A TOML scenario")->required();
  AddRepeated(app, "--axis", &options->axes,
              "KEY=A,B: what to vary, such as storage.engine=btree,lsm (the "
              "file's [matrix])");
  AddRepeated(app, "--baseline", &options->baseline,
              "KEY=VALUE: the design that others are compared with");
  AddSettings(app, &options->settings);
  AddCount(app, "--seeds", &options->seeds, "Runs of each design");
  app->add_option("--first-seed", options->first_seed, "First seed (1)");
  AddRepeated(app, "--where", &options->needs,
              "What a design must keep in every run: lost_acks==0, "
              "write_p99<5ms, linearizable");
  AddRepeated(app, "--best", &options->best,
              "Measures to choose by, such as write_p99,disk_written");
  app->add_option("--a-year", options->rates,
                  "Add up a year, from how often a node fails: "
                  "failures=4,repair=1h,disks=1.57%,rebuild=6h");
  AddCount(app, "-j", &options->workers, "Workers (one per core)");
  app->add_option("--format", options->format, "text, json, csv or md")
      ->check(CLI::IsMember({"text", "json", "csv", "md"}));
  app->add_option("--html", options->html, "Write an HTML page here");
  AddShards(app, &options->shards);
  app->add_option("--resume", options->resume,
                  "Use the runs of this results directory, which the shards of "
                  "an equal comparison have made");
  return app;
}

void AddDeploy(CLI::App* top, AllOptions* all) {
  DeployOptions* const options = &all->deploy;
  CLI::App* app = top->add_subcommand(
      "deploy", "Runs the nodes of a scenario for real: plan, up, status ...");
  app->footer(
      "  plan     what `up` would do, and what the result survives; with add, "
      "replace n3\n"
      "           or remove n3: what that would do\n"
      "  up       creates and starts what does not run yet\n"
      "  status   how each node is doing; exit code 1 if one is not well\n"
      "  restart  one node at a time, the leader last\n"
      "  add      a new node joins\n"
      "  replace  a new node takes the place of another, as n3\n"
      "  remove   a node leaves\n"
      "  down     stops the nodes; their data stays\n"
      "  rescue   most disks are lost: a new cluster with the data that is "
      "left\n"
      "  backup   writes all data of the running cluster into a new folder, as "
      "`backup FILE saved`;\n"
      "           with an earlier one, only what has changed since: `backup "
      "FILE new saved`\n"
      "  restore  a new cluster with the data of a backup, as `restore FILE "
      "saved new`");
  app->add_option("verb", options->verb, "What to do")->required();
  app->add_option("scenario", options->scenario,
                  "A TOML scenario with a [deployment] table")
      ->required();
  app->add_option("nodes", options->nodes,
                  "Only these nodes, as n2 n3; or the folder of a backup");
  app->add_option("--binary", options->binary,
                  "wringerd (the one of this build)");
  AddSettings(app, &options->settings);
  AddCommon(app, all);
}

void AddPlayground(CLI::App* top, PlaygroundOptions* options) {
  CLI::App* app = top->add_subcommand(
      "playground", "Watch a cluster in the browser, and break it there");
  app->add_option("--dir", options->folder, "The folder to serve");
  app->add_option("--port", options->port, "Port on this machine (8931)")
      ->check(CLI::Range(1, 65535));
  AddOff(app, "--no-open", &options->open, "Do not open a browser");
}

void AddCheck(CLI::App* top, AllOptions* all) {
  CLI::App* check = top->add_subcommand("check", "Judge a history from a file");
  check->add_option("history", all->check.history, "A history file, or -")
      ->required();
  check->add_option(
      "--model", all->check.model,
      "Model of a Jepsen history: cas-register, multi-register, mutex, kv; of "
      "transactions: list-append, rw-register, bank, set, counter, queue");
  check->add_option("--level", all->check.level, "linearizable or all");
  check->add_option(
      "--format", all->check.format,
      "wringer, jepsen-edn, jepsen-json, jepsen-log, porcupine-kv; detected by "
      "default. The file may be packed by gzip or zstd");
  check->add_option("--initial", all->check.initial,
                    "Initial value of a register; nil by default");
  check->add_option(
      "--nil-reads", all->check.nil_reads,
      "What a Jepsen read of nil means: any value (any), or no value (absent)");
  check->add_option(
      "--isolation", all->check.isolation,
      "What transactions must satisfy: strict-serializable (the default), "
      "serializable, snapshot-isolation, repeatable-read, read-committed, ...");
  check->add_option("--budget", all->check.budget, "Steps of search");
  AddCommon(check, all);
}

void AddAll(CLI::App* top, AllOptions* all) {
  AddRun(top, all, "run", "One run of a scenario, and its verdict");
  CLI::App* replay =
      AddRun(top, all, "replay", "Repeat a run from a capsule or a seed");
  replay->add_flag("--force", all->run.force,
                   "Continue although the run differs from the capsule");
  replay->add_flag("--gdb", all->run.gdb,
                   "Run in the debugger and stop shortly before the violation");
  replay->add_option("--stop-at", all->run.stop_at,
                     "Event number or simulated time to stop the debugger at");
  AddRun(top, all, "explain", "Explain a failure step by step");
  CLI::App* verify =
      top->add_subcommand("verify", "Run twice and compare every event");
  verify->add_option("scenario", all->verify.scenario, "A TOML scenario");
  AddSwarm(verify, &all->verify.swarm);
  AddSeed(verify, all);
  AddSettings(verify, &all->verify.settings);
  AddCommon(verify, all);

  AddCampaignCommands(
      top, [all](CLI::App* app) { AddCommon(app, all); }, &all->campaign);

  AddCommon(AddCompare(top, &all->compare), all);
  AddShrink(top, all);
  AddCrashcheck(top, all);
  AddQuery(top, all);
  AddDeploy(top, all);
  AddPlayground(top, &all->playground);

  AddCheck(top, all);
  CLI::App* scenario =
      top->add_subcommand("scenario", "check, dump, list, fmt, schema");
  scenario->add_option("verb", all->scenario.verb, "What to do")->required();
  scenario->add_option("paths", all->scenario.paths, "Scenario files");
  AddRepeated(scenario, "--tag", &all->scenario.tags,
              "list: only scenarios with this tag");
  scenario->add_option("--html", all->scenario.html,
                       "list: write an index by topic as a page");
  AddSwarm(scenario, &all->scenario.swarm);
  AddSeed(scenario, all);
  AddSettings(scenario, &all->scenario.settings);
  AddCommon(scenario, all);
  AddHelp(top, &all->help);

  for (CLI::App* app : top->get_subcommands({})) {
    const std::string more = app->get_footer();
    app->footer(absl::StrCat(more, more.empty() ? "" : "\n\n",
                             ExamplesOf(app->get_name())));
  }
}

std::string Suggestion(const CLI::App& app, const std::string& word) {
  std::vector<std::string> names;
  if (word.size() > 1 && word[0] == '-') {
    for (const CLI::Option* option : app.get_options()) {
      for (const std::string& name : option->get_lnames()) {
        names.push_back("--" + name);
      }
    }
  } else {
    for (const CLI::App* sub : app.get_subcommands({})) {
      names.push_back(sub->get_name());
    }
  }
  std::vector<Slice> known(names.begin(), names.end());
  const std::string bare = word.substr(0, word.find('='));
  return DidYouMean(bare, known, "known: " + Listed(known));
}

// CLI11's error messages are written for programmers. Ours name the wrong word
// and suggest a correction.
int ComplainOf(const CLI::App& top, const std::vector<std::string>& words,
               const CLI::ParseError& error) {
  const CLI::App* app = &top;
  if (!top.get_subcommands().empty()) app = top.get_subcommands().front();
  const bool unknown_command =
      app == &top && !words.empty() && words[0][0] != '-';
  if (unknown_command) {
    return Complain(absl::StrCat("unknown command \"", words[0], "\""),
                    Suggestion(top, words[0]));
  }
  if (app == &top && words.empty()) {
    return Complain("a command is needed", Suggestion(top, ""));
  }
  const std::vector<std::string> extra = app->remaining(true);
  for (const std::string& word : extra) {
    if (word.size() > 1 && word[0] == '-') {
      return Complain(
          absl::StrCat("unknown option \"", word, "\" of ", app->get_name()),
          Suggestion(*app, word));
    }
  }
  return Complain(error.what(), absl::StrCat("see ", ProgramName(), " ",
                                             app->get_name(), " --help"));
}

// Reads the environment variables. Command-line options take precedence.
bool SettleEnvironment(AllOptions* all, std::string* complaint) {
  const auto value = [](const char* name) {
    const char* text = std::getenv(name);
    return std::string(text == nullptr ? "" : text);
  };
  if (all->out.empty()) all->out = value("WRINGER_OUT");
  if (!all->out.empty()) all->common.out = all->out;
  const std::string seed = value("WRINGER_SEED");
  const bool asked = !all->seed.empty() || !all->campaign.seed.empty();
  if (asked || seed.empty() || ParseSeed(seed)) return true;
  *complaint = absl::StrCat("WRINGER_SEED: ", CheckSeed(seed));
  return false;
}

bool Settle(AllOptions* all, std::string* complaint) {
  if (!SettleEnvironment(all, complaint)) return false;
  all->common.color = all->color == "always"  ? ColorMode::kAlways
                      : all->color == "never" ? ColorMode::kNever
                                              : ColorMode::kAuto;
  if (!all->seed.empty()) {
    all->run.seed = ParseSeed(all->seed);
    all->verify.seed = all->run.seed;
    all->scenario.seed = all->run.seed;
    all->shrink.seed = all->run.seed;
    all->crashcheck.seed = all->run.seed;
    all->query.seed = all->run.seed;
  }
  if (!all->until.empty()) all->run.until = Duration(all->until);
  if (!all->duration.empty()) all->shrink.real_ns = Duration(all->duration);
  if (!all->window.empty()) {
    const std::size_t dots = all->window.find("..");
    const std::string from = all->window.substr(0, dots);
    const std::string to =
        dots == std::string::npos ? "" : all->window.substr(dots + 2);
    if (!CheckDuration(from).empty() || !CheckDuration(to).empty()) {
      *complaint = absl::StrCat(
          "\"", all->window,
          "\" is not a time window: give FROM..TO, such as 7.0s..7.5s");
      return false;
    }
    all->run.log_from = Duration(from);
    all->run.log_to = Duration(to);
    if (*all->run.log_from > *all->run.log_to) {
      *complaint = absl::StrCat("\"", all->window, "\" ends before it begins");
      return false;
    }
  }
  return SettleCampaign(&all->campaign, complaint);
}

int Dispatch(const CLI::App& top, const AllOptions& all) {
  const std::string name = top.get_subcommands().front()->get_name();
  if (name == "run") return RunScenario(all.common, all.run);
  if (name == "replay" && IsProgramFinding(all.run.scenario)) {
    return ReplayProgram(all.common, all.run.scenario);
  }
  if (name == "replay") return ReplayScenario(all.common, all.run);
  if (name == "explain") return ExplainScenario(all.common, all.run);
  if (name == "verify") return VerifyScenario(all.common, all.verify);
  if (const auto code = RunCampaignCommand(name, all.common, all.campaign)) {
    return *code;
  }
  if (name == "compare") return CompareDesigns(all.common, all.compare);
  if (name == "shrink") return ShrinkScenario(all.common, all.shrink);
  if (name == "crashcheck" && all.program.any()) {
    return CrashcheckProgram(all.common, all.program, all.crashcheck);
  }
  if (name == "crashcheck") return Crashcheck(all.common, all.crashcheck);
  if (name == "query") return QueryScenario(all.common, all.query);
  if (name == "deploy") return Deploy(all.common, all.deploy);
  if (name == "help") return PrintHelp(top, all.help);
  if (name == "playground") return ServePlayground(all.playground);
  if (name == "check") return CheckHistoryFile(all.common, all.check);
  return ScenarioTool(all.common, all.scenario);
}

// With --json, a program that reads stdout must find the errors there.
int Finish(int code, bool json) {
  if (json) Out(ErrorsJson(code));
  return CodeAfterOutput(code);
}

int Main(int argc, char** argv) {
  SetProgramName(argc > 0 ? argv[0] : "wringer");
  CLI::App top("Puts a distributed database through the wringer.");
  top.name(ProgramName());
  top.require_subcommand(1);
  top.set_version_flag("--version", BuildLine());
  AllOptions all;
  AddAll(&top, &all);
  const std::vector<std::string> words(argv + 1, argv + argc);
  const bool json = absl::c_linear_search(words, "--json");
  try {
    top.parse(argc, argv);
  } catch (const CLI::Success& done) {  // --help, --version
    std::ostringstream text;
    const int code = top.exit(done, text, text) == 0 ? kHeld : kUsage;
    Out(text.str());
    return CodeAfterOutput(code);
  } catch (const CLI::ParseError& error) {
    return Finish(ComplainOf(top, words, error), json);
  }
  std::string complaint;
  if (!Settle(&all, &complaint)) return Finish(Complain(complaint), json);
  return Finish(Dispatch(top, all), json);
}

}  // namespace
}  // namespace wringer::cli

int main(int argc, char** argv) { return wringer::cli::Main(argc, argv); }

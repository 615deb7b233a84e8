// `wringer`: parses the command line. Only this file, campaign_flags.cc and
// help_texts.cc use CLI11; the other files get plain structs.
#include <CLI/CLI.hpp>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/suggest.h"
#include "engine/settings/units.h"
#include "sim/cli/campaign_flags.h"
#include "sim/cli/command_line.h"
#include "sim/cli/commands.h"
#include "sim/cli/compare_designs.h"
#include "sim/cli/crashcheck_program.h"
#include "sim/cli/errors.h"
#include "sim/cli/examples.h"
#include "sim/cli/help_texts.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

// Accepts "7.0s..7.5s". Returns an error message, or "".
std::string ReadWindow(const std::string& text, RunOptionsCli* options) {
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
    return absl::StrCat(
        "\"", text,
        "\" is not a time window: give FROM..TO, such as 7.0s..7.5s");
  }
  if (options->log_from <= options->log_to) return "";
  return absl::StrCat("\"", text, "\" ends before it begins");
}

// Adds a flag that sets `*on` to false. CLI11's own notation for this,
// "!--flag", would show "--flag{false}" to users.
void AddOff(CLI::App* app, const char* flag, bool* on, const char* about) {
  app->add_flag_callback(flag, [on] { *on = false; }, about);
}

// The options of `run` and `replay` about the trace and the output.
void AddRunOutput(CLI::App* app, RunOptionsCli* options) {
  AddRepeated(app, "--log", &options->log,
              "Print the trace of nodes and parts, such as n2,replication")
      ->delimiter(',');
  AddDuration(app, "--until", &options->until, "Stop at this simulated time");
  AddParsed(
      app, "--trace-window", "FROM..TO of simulated time to trace",
      [options](const std::string& text) { return ReadWindow(text, options); });
  app->add_option("--history", options->history,
                  "Write the history here; FILE.edn is in Jepsen's format");
  app->add_option("--html", options->files.html,
                  "Write an HTML page about the run here");
  app->add_option("--perfetto", options->files.perfetto,
                  "Write a trace for ui.perfetto.dev here");
  app->add_flag("--ledger", options->ledger, "List every fault");
  AddOff(app, "--no-expect", &options->expect,
         "Ignore [expect]: judge by what the design promises");
  AddOff(app, "--no-keep", &options->keep, "Save no findings");
}

// The options of a command whose scenario is a file, or is drawn by --swarm.
template <typename Options>
void AddChosenRun(CLI::App* app, Options* options,
                  const char* about = "A TOML scenario") {
  app->add_option("scenario", options->scenario, about);
  AddSwarm(app, &options->swarm);
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
}

void AddRun(CommandLine* line) {
  const auto options = std::make_shared<RunOptionsCli>();
  CLI::App* app = line->Add("run", "One run of a scenario, and its verdict",
                            RunScenario, options);
  AddChosenRun(app, options.get());
  line->AddCommon(app);
  AddRunOutput(app, options.get());
}

void AddReplay(CommandLine* line) {
  const auto run = [](const CommonOptions& common, const RunOptionsCli& given) {
    return IsProgramFinding(given.scenario)
               ? ReplayProgram(common, given.scenario)
               : ReplayScenario(common, given);
  };
  const auto options = std::make_shared<RunOptionsCli>();
  CLI::App* app = line->Add("replay", "Repeat a run from a capsule or a seed",
                            run, options);
  app->add_option("scenario", options->scenario, "A capsule or a scenario")
      ->required();
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
  line->AddCommon(app);
  AddRunOutput(app, options.get());
  app->add_flag("--force", options->force,
                "Continue although the run differs from the capsule");
  app->add_flag("--gdb", options->gdb,
                "Run in the debugger and stop shortly before the violation");
  app->add_option("--stop-at", options->stop_at,
                  "Event number or simulated time to stop the debugger at");
}

void AddExplain(CommandLine* line) {
  const auto options = std::make_shared<RunOptionsCli>();
  CLI::App* app = line->Add("explain", "Explain a failure step by step",
                            ExplainScenario, options);
  AddChosenRun(app, options.get(), "A capsule or a scenario");
  line->AddCommon(app);
}

void AddVerify(CommandLine* line) {
  const auto options = std::make_shared<VerifyOptions>();
  CLI::App* app = line->Add("verify", "Run twice and compare every event",
                            VerifyScenario, options);
  AddChosenRun(app, options.get(), "A capsule or a scenario");
  line->AddCommon(app);
}

void AddShrink(CommandLine* line) {
  const auto options = std::make_shared<ShrinkOptionsCli>();
  CLI::App* app = line->Add(
      "shrink", "The smallest scenario that still fails in the same way",
      ShrinkScenario, options);
  AddChosenRun(app, options.get(), "A capsule or a scenario");
  AddDuration(app, "--for", &options->real_ns,
              "Real time for shrinking (5min); probing takes up to 30s more");
  AddCount(app, "-j", &options->workers, "Workers (one per core)");
  app->add_option("-o", options->output, "Where to write the result");
  AddOff(app, "--no-probe", &options->probe,
         "Do not test which times and values matter");
  line->AddCommon(app);
}

void AddQuery(CommandLine* line) {
  const auto options = std::make_shared<QueryOptionsCli>();
  CLI::App* app =
      line->Add("query", "Run a scenario, then ask the cluster what it holds",
                QueryScenario, options);
  app->add_option("scenario", options->scenario, "A TOML scenario")->required();
  app->add_option("query", options->query,
                  "scan, count, sum, min or max, and keys: *, k1* or [k1, k5)")
      ->required();
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
  line->AddCommon(app);
}

void AddProgram(CLI::App* app, ProgramOptionsCli* options) {
  app->add_option("--setup", options->setup,
                  "Command that prepares the folder; counts as synced");
  app->add_option("--run", options->run, "Command to test");
  app->add_option("--verify", options->verify,
                  "Command that fails if something is damaged or lost");
  app->add_option("--ack", options->ack,
                  "Printed lines that match this regular expression are "
                  "acknowledgements, too");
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
                  "Seconds for the whole test of a program; 0: no limit (60)")
      ->check(CLI::Range(0, 1'000'000).description(""));
  app->add_option("--run-limit", options->run_seconds,
                  "Seconds after which --run is killed (two thirds of --for, "
                  "at most 600)")
      ->check(CLI::Range(1, 1'000'000).description(""));
  AddCount(app, "--max-states", &options->states_max,
           "Crash states of a program after which the search is cut short");
  app->add_flag("--score", options->score,
                "After a pass, drop or delay each sync in turn, and count the "
                "harmful changes that are found");
  app->add_option("--verify-limit", options->verify_seconds,
                  "Seconds for one check of a program (30)");
  app->add_option("--tear", options->tear_bytes,
                  "Bytes that are written as a whole, 512 or 4096 (4096)")
      ->check(CLI::IsMember({512, 4096}));
  app->add_flag("--network", options->host_network,
                "Let the commands use the network of this machine");
}

void AddCrashcheck(CommandLine* line) {
  const auto program = std::make_shared<ProgramOptionsCli>();
  const auto run = [program](const CommonOptions& common,
                             const CrashcheckOptions& given) {
    return program->any() ? CrashcheckProgram(common, *program, given)
                          : Crashcheck(common, given);
  };
  const auto options = std::make_shared<CrashcheckOptions>();
  CLI::App* app = line->Add("crashcheck",
                            "Test any program, a storage engine or a scenario "
                            "with every crash its disks allow",
                            run, options);
  app->footer(
      "With --run and --verify: tests any Linux program. It runs once, and the "
      "check runs on\nthe crash states that a power loss may leave. Both run "
      "in a "
      "folder of their own,\n$WRINGER_DIR. Each line that the program appends "
      "to $WRINGER_ACKS is an acknowledgement,\nand the check gets these lines "
      "back: "
      "sim/crashcheck/README.md.\n\nWithout: runs a few operations and cuts "
      "the power at every event that changes the disk.\nWhat is not synced may "
      "be lost, piece by piece: each legal state is recovered, and\nmust hold "
      "every durable batch and nothing out of order.\n\nWith a scenario: runs "
      "it many times, each time with one additional power loss of a\nreplica, "
      "some with a second one during its recovery. Takes --seed, --set and "
      "--runs;\nall other options are for a storage engine.");
  app->add_option("scenario", options->scenario, "A TOML scenario");
  AddProgram(app, program.get());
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
  AddSeed(app, &options->seed);
  AddRepeated(app, "--mutant", &options->mutants, "Switch on a planted bug");
  app->add_option("--case", options->only, "Run a single case, such as 17.5");
  app->parse_complete_callback([app, options] {
    for (const CLI::Option* option : app->get_options()) {
      if (option->count() > 0) options->given.push_back(option->get_name());
    }
  });
  line->AddCommon(app);
}

void AddCompare(CommandLine* line) {
  const auto options = std::make_shared<CompareOptions>();
  CLI::App* app =
      line->Add("compare", "Compare designs under equal workloads and faults",
                CompareDesigns, options);
  app->add_option("scenario", options->scenario, "A TOML scenario")->required();
  AddRepeated(app, "--axis", &options->axes,
              "KEY=A,B: what to vary, such as storage.engine=btree,lsm (the "
              "file's [matrix])");
  AddRepeated(app, "--baseline", &options->baseline,
              "KEY=VALUE: the design that others are compared with");
  AddSettings(app, &options->settings);
  app->add_option("--seeds", options->seeds, "Runs of each design")
      ->check(CheckCount)
      ->check(CLI::Range(0, 1'000'000).description(""));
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
  line->AddCommon(app);
}

void AddDeploy(CommandLine* line) {
  const auto options = std::make_shared<DeployOptions>();
  CLI::App* app = line->Add(
      "deploy", "Run the nodes of a scenario for real: plan, up, status ...",
      Deploy, options);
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
      "  rotate   replaces keys while the nodes serve, as `rotate FILE "
      "secret`;\n"
      "           or certificates, or authority\n"
      "  down     stops the nodes; their data stays\n"
      "  rescue   most disks are lost: a new cluster with the data that is "
      "left\n"
      "  backup   writes all data of the running cluster into a new folder, as "
      "`backup FILE saved`;\n"
      "           with an earlier one, only what has changed since: `backup "
      "FILE new saved`\n"
      "  restore  a new cluster with the data of a backup, as `restore FILE "
      "saved new`");
  app->add_option("verb", options->verb)
      ->required()
      ->option_text(
          "plan|up|status|restart|add|replace|remove|rotate|down|rescue|backup|"
          "restore");
  app->add_option("scenario", options->scenario,
                  "A TOML scenario with a [deployment] table")
      ->required();
  app->add_option("nodes", options->nodes,
                  "Only these nodes, as n2 n3; or the folder of a backup");
  app->add_option("--binary", options->binary,
                  "wringerd (the one of this build)");
  AddSettings(app, &options->settings);
  line->AddCommon(app);
}

void AddPlayground(CommandLine* line) {
  const auto run = [](const CommonOptions&, const PlaygroundOptions& given) {
    return ServePlayground(given);
  };
  const auto options = std::make_shared<PlaygroundOptions>();
  CLI::App* app = line->Add(
      "playground", "Watch a cluster in the browser, and break it there", run,
      options);
  app->add_option("--dir", options->folder, "The folder to serve");
  app->add_option("--port", options->port, "Port on this machine (8931)")
      ->check(CLI::Range(1, 65535));
  AddOff(app, "--no-open", &options->open, "Do not open a browser");
}

void AddCheck(CommandLine* line) {
  const auto options = std::make_shared<CheckOptionsCli>();
  CLI::App* app = line->Add("check", "Judge a history from a file",
                            CheckHistoryFile, options);
  app->add_option("history", options->history, "A history file, or -")
      ->required();
  app->add_option(
      "--model", options->model,
      "Model of a Jepsen history: cas-register, multi-register, mutex, kv; of "
      "transactions: list-append, rw-register, bank, set, set-full, counter, "
      "queue");
  app->add_option("--level", options->level,
                  "linearizable (the default) or all");
  app->add_option(
      "--format", options->format,
      "wringer, jepsen-edn, jepsen-json, jepsen-log, porcupine-kv; detected by "
      "default. The file may be packed by gzip or zstd");
  app->add_option("--initial", options->initial,
                  "Initial value of a register (nil by default) or a counter "
                  "(0), or the sum of a bank");
  app->add_option(
      "--nil-reads", options->nil_reads,
      "What a Jepsen read of nil means: any value (any, the default), or no "
      "value (absent)");
  app->add_option(
      "--isolation", options->isolation,
      "What transactions must satisfy: strict-serializable (the default), "
      "serializable, snapshot-isolation, repeatable-read, causal, read-atomic, "
      "read-committed, read-uncommitted, or a name of Elle");
  app->add_option("--order", options->order,
                  "The order that transactions must also respect: none, "
                  "session or real-time");
  app->add_option("--sort-by", options->sort_by,
                  "What orders the events of a Jepsen history: lines or time. "
                  "By default the lines, unless :time contradicts them");
  app->add_option("--html", options->html,
                  "Write a page with a picture of each finding");
  app->add_option("--budget", options->budget, "Steps of search");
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
  AddRepeated(app, "--tag", &options->tags,
              "list: only scenarios with this tag");
  app->add_option("--html", options->html,
                  "list: write an index by topic as a page");
  AddSwarm(app, &options->swarm);
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
  line->AddCommon(app);
}

void AddAll(CLI::App* top, CommandLine* line) {
  AddRun(line);
  AddReplay(line);
  AddExplain(line);
  AddVerify(line);
  AddCampaignCommands(line);
  AddCompare(line);
  AddShrink(line);
  AddCrashcheck(line);
  AddQuery(line);
  AddDeploy(line);
  AddPlayground(line);
  AddCheck(line);
  AddScenario(line);
  AddHelp(top, line);
}

void KeepCommandsOfOneSystem(CLI::App* top) {
  constexpr Slice kKept[] = {"run",   "replay", "explain",  "verify",
                             "sweep", "shrink", "scenario", "help"};
  for (CLI::App* app : top->get_subcommands({})) {
    if (!absl::c_linear_search(kKept, app->get_name())) {
      top->remove_subcommand(app);
      continue;
    }
    for (const char* flag : {"--model", "--feature", "--guided"}) {
      CLI::Option* const option = app->get_option_no_throw(flag);
      if (option != nullptr) app->remove_option(option);
    }
  }
  top->description("Tests this system in a simulated world with faults.");
  top->footer(absl::StrCat(
      "To begin:\n  ", ProgramName(), " sweep --swarm --seeds 1..300\n\n",
      "To run a server for real:\n  ", ProgramName(),
      " serve n1 FOLDER ADDRESS-OF-n1 ADDRESS-OF-n2 ... [--client]"));
}

void AddExamples(CLI::App* top) {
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

// With --json, a program that reads stdout must find the errors there.
int Finish(int code, bool json) {
  if (json) Out(ErrorsJson(code));
  return CodeAfterOutput(code);
}

}  // namespace

int Main(int argc, char** argv, Commands commands) {
  SetProgramName(argc > 0 ? argv[0] : "wringer");
  CLI::App top("Puts a distributed database through the wringer.");
  top.name(ProgramName());
  top.require_subcommand(1);
  top.set_version_flag("--version", BuildLine());
  CommandLine line(&top);
  AddAll(&top, &line);
  commands == Commands::kAll ? AddExamples(&top)
                             : KeepCommandsOfOneSystem(&top);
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
  return Finish(line.Run(), json);
}

}  // namespace wringer::cli

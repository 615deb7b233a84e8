// The program `wringer`, and the commands that only it has.
#include <CLI/CLI.hpp>
#include <memory>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sim/cli/campaign_flags.h"
#include "sim/cli/compare_designs.h"
#include "sim/cli/crashcheck_program.h"
#include "sim/cli/examples.h"
#include "sim/cli/maelstrom_flags.h"
#include "sim/cli/services.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/system.h"

namespace wringer::cli {
namespace {

void AddInit(CommandLine* line) {
  const auto options = std::make_shared<InitOptions>();
  const auto compose = std::make_shared<ComposeOptions>();
  const auto run = [compose](const CommonOptions& common,
                             const InitOptions& given) {
    if (compose->from.empty()) return Init(common, given);
    return InitFromCompose(*compose,
                           given.output.empty() ? "first.toml" : given.output);
  };
  CLI::App* app =
      line->Add("init", "Write a commented example scenario", run, options);
  app->add_option("verb", options->template_name,
                  "kv: the built-in database (default); programs: unmodified "
                  "Linux programs; SYSTEM: a supported system, such as consul "
                  "or mongodb; gallery: a directory of example scenarios")
      ->option_text("kv|programs|SYSTEM|gallery");
  app->add_option("-o", options->output,
                  "Output file (default: first.toml); for gallery, the output "
                  "directory (default: .)");
  CLI::Option* from =
      app->add_option(
             "--from", compose->from,
             "Convert a Compose file, or the JSON of `docker compose config`")
          ->excludes("verb");
  app->add_flag("--keep-secrets", compose->keep_secrets,
                "With --from: also write values from your environment")
      ->needs(from);
}

void AddBundle(CommandLine* line) {
  const auto options = std::make_shared<BundleOptions>();
  CLI::App* app = line->Add(
      "bundle", "Pack a finding and its files for replay on another machine",
      Bundle, options);
  app->add_option(
         "finding", options->finding,
         "A finding or capsule from a scenario with system = \"programs\"")
      ->required();
  app->add_option("-o", options->output,
                  "Output file (default: bundle-ID.tar.zst)");
  line->AddCommon(app);
}

void AddMutantList(CommandLine* line) {
  const auto options = std::make_shared<MutantsOptions>();
  CLI::App* app =
      line->Add("mutants", "List the planted bugs that --mutant enables",
                ListMutants, options);
  app->add_option("word", options->filter,
                  "List only the bugs that mention this word");
  line->AddCommon(app);
}

void AddScore(CommandLine* line) {
  const auto score = std::make_shared<sim::ScoreOptions>();
  CLI::App* app =
      line->Add("score", "Test how many planted bugs the swarm finds",
                ScoreMutants, score);
  AddRepeatedOption(app, "--mutant", &score->mutants,
                    "A planted bug to score (default: all)");
  AddCountOption(app, "--runs", &score->runs,
                 "Max runs per planted bug (default: 100)");
  AddSeeds(app, "Seeds for each planted bug, instead of --runs: A..B",
           [score](std::uint64_t first, std::uint64_t count) {
             score->first_seed = first;
             score->runs = count;
           });
  app->get_option("--seeds")->excludes("--runs");
  AddDuration(app, "--for", &score->time_budget_ns, "Wall-clock time budget");
  AddCountOption(app, "-j,--jobs", &score->workers,
                 "Number of workers (default: one per core)");
  AddFeature(app, &score->feature)
      ->check(CLI::IsMember(sim::DefaultSystem().features()).description(""));
  AddSettings(app, &score->settings);
  line->AddCommon(app);
}

void AddDoctor(CommandLine* line) {
  const auto run = [](const CommonOptions& common, std::monostate) {
    return Doctor(common);
  };
  CLI::App* app =
      line->Add("doctor", "Check that this build gives reliable verdicts", run,
                std::make_shared<std::monostate>());
  line->AddCommon(app);
}

void AddQuery(CommandLine* line) {
  const auto options = std::make_shared<QueryOptionsCli>();
  CLI::App* app =
      line->Add("query", "Run a scenario, then query the cluster's data",
                QueryScenario, options);
  app->add_option("scenario", options->scenario, "A TOML scenario")->required();
  app->add_option(
         "query", options->query,
         "scan, count, sum, min or max, followed by keys: *, k1* or [k1, k5)")
      ->required();
  AddSeed(app, &options->seed);
  AddSettings(app, &options->settings);
  line->AddCommon(app);
}

void AddProgramOptions(CLI::App* app, ProgramOptionsCli* options) {
  app->add_option(
      "--setup", options->setup,
      "Command that prepares the directory; its writes are treated as synced");
  app->add_option("--run", options->run, "Command to test");
  app->add_option("--verify", options->verify,
                  "Command that fails if data is corrupted or lost");
  app->add_option("--ack", options->ack_pattern,
                  "Also treat output lines that match this regular expression "
                  "as acknowledgements");
  app->add_option(
         "--also", options->further_tests,
         "Also test: recovery (a power loss during recovery), again (a second "
         "run after the crash), full (a full disk and failed syncs)")
      ->delimiter(',')
      ->check(CLI::IsMember({"recovery", "again", "full"}));
  app->add_option("--html", options->html, "Write an HTML report to this file");
  app->add_option("--junit", options->junit, "Write JUnit XML to this file");
  app->add_option(
      "--real", options->real_file_systems,
      "Also test on real file systems (requires root): ext4,xfs,btrfs");
  AddSeconds(app, "--for", &options->seconds, /*min=*/0,
             "Time limit for testing a program, such as 90 (seconds) or 5min; "
             "0: no limit (default: 60s)");
  AddSeconds(app, "--run-limit", &options->run_seconds, /*min=*/1,
             "Time limit for the --run command (default: two thirds of --for, "
             "at most 10min)");
  app->add_flag("--score", options->score,
                "After a pass, drop or delay each sync in turn, and count how "
                "many of the resulting bugs are detected");
  AddSeconds(app, "--verify-limit", &options->verify_seconds, /*min=*/1,
             "Time limit for each run of the --verify command (default: 30s)");
  app->add_flag("--network", options->host_network,
                "Allow the commands to use the host network");
}

void AddCrashcheck(CommandLine* line) {
  const auto program = std::make_shared<ProgramOptionsCli>();
  const auto run = [program](const CommonOptions& common,
                             const CrashcheckOptions& given) {
    return program->has_any_command()
               ? CrashcheckProgram(common, *program, given)
               : Crashcheck(common, given);
  };
  const auto options = std::make_shared<CrashcheckOptions>();
  CLI::App* app = line->Add(
      "crashcheck",
      "Test a program, a storage engine or a scenario for crash consistency",
      run, options);
  app->footer(
      "Testing a program (--run and --verify): the program runs once, and the "
      "--verify command\n"
      "runs on the crash states that a power loss could leave. Both run in a "
      "separate directory,\n"
      "$WRINGER_DIR. Each line that the program appends to $WRINGER_ACKS is an "
      "acknowledgement,\n"
      "and is passed to the --verify command. See "
      "docs/how-to/crashcheck.md.\n\n"
      "Testing a storage engine (the default): runs a few operations and "
      "simulates a power loss\n"
      "after every disk change. Any part of the unsynced data may be lost. "
      "After recovery from\n"
      "each crash state, all durable batches must be present, and no batch may "
      "be out of order.\n\n"
      "Testing a scenario: runs it many times, each time with an additional "
      "power loss on one\n"
      "replica, and sometimes a second one during recovery. Accepts --seed, "
      "--set and --runs.");
  app->add_option("scenario", options->scenario, "A TOML scenario");
  AddProgramOptions(app, program.get());
  AddSettings(app, &options->settings);
  AddCountOption(
      app, "--runs", &options->runs,
      "Max crash states to test for a program (default: no limit) or a "
      "scenario (default: 500)");
  app->add_option(
      "--engine", options->engine,
      "Storage engine: lsm, btree, sqlite or memory (default: lsm)");
  AddCountOption(app, "--ops", &options->operations,
                 "Number of operations (default: 24)");
  app->add_option("--file-system", options->file_system,
                  "File system model: posix-strict, ext4-ordered, xfs-like, "
                  "...; with --run, a list such as ext4,xfs,btrfs");
  AddCountOption(
      app, "--states", &options->states,
      "Max states per crash point; larger sets are sampled (default: 64)");
  AddSeed(app, &options->seed);
  AddRepeatedOption(app, "--mutant", &options->mutants, "Enable a planted bug");
  app->add_option("--case", options->only_case,
                  "Run a single case, such as 17.5");
  app->parse_complete_callback([app, options] {
    for (const CLI::Option* option : app->get_options()) {
      if (option->count() > 0)
        options->given_options.push_back(option->get_name());
    }
  });
  line->AddCommon(app);
}

void AddCompare(CommandLine* line) {
  const auto options = std::make_shared<sim::CompareOptions>();
  CLI::App* app = line->Add(
      "compare", "Compare designs under identical workloads and faults",
      CompareDesigns, options);
  app->add_option("scenario", options->scenario, "A TOML scenario")->required();
  AddRepeatedOption(
      app, "--axis", &options->axes,
      "KEY=A,B: setting to vary, such as storage.engine=btree,lsm "
      "(default: the scenario's [matrix])");
  AddSettings(app, &options->settings);
  AddSeeds(app, "Seeds for each design: A..B, or N for the first N",
           [options](std::uint64_t first, std::uint64_t count) {
             options->first_seed = first;
             options->seeds = count;
           });
  AddRepeatedOption(
      app, "--where", &options->constraints,
      "Conditions that a design must meet in every run: lost_acks==0, "
      "write_p99<5ms, linearizable");
  AddRepeatedOption(app, "--best", &options->ranking_metrics,
                    "Recommend the design that is best in this metric, such as "
                    "throughput; further metrics break ties");
  app->add_flag_callback(
      "--fuzz", [options] { options->fuzz = true; },
      "Also test each design under the same generated faults (default: if "
      "[expect] has a guarantee)");
  app->add_flag_callback(
      "--no-fuzz", [options] { options->fuzz = false; },
      "Use only the written faults");
  app->add_option("--a-year", options->yearly_failure_rates,
                  "Estimate yearly downtime and data loss from failure rates: "
                  "failures=4,repair=1h,disks=1.57%,rebuild=6h");
  AddCountOption(app, "-j,--jobs", &options->workers,
                 "Number of workers (default: one per core)");
  app->add_option("--format", options->format, "text, json, csv or md")
      ->check(CLI::IsMember({"text", "json", "csv", "md"}));
  app->add_option("--html", options->html, "Write an HTML report to this file");
  AddPartOptions(app, &options->parts);
  app->add_option("--resume", options->resume,
                  "Reuse the runs in this results directory, from the same "
                  "comparison started with --parts");
  line->AddCommon(app);
}

void AddDeploy(CommandLine* line) {
  const auto options = std::make_shared<DeployOptions>();
  CLI::App* app = line->Add(
      "deploy", "Deploy a scenario as a real cluster: plan, up, status ...",
      Deploy, options);
  app->footer(
      "  plan     Show what `up` would do and how many node failures the "
      "cluster tolerates;\n"
      "           also previews a change: `plan FILE add|replace n3|remove "
      "n3`\n"
      "  up       Create and start the nodes that are not running\n"
      "  status   Show the state of each node; exit code 1 if any is "
      "unhealthy\n"
      "  restart  Restart the nodes one at a time, the leader last\n"
      "  add      Add a node\n"
      "  replace  Replace a node with a new one: `replace FILE n3`\n"
      "  remove   Remove a node: `remove FILE n3`\n"
      "  rotate   Rotate keys without downtime: `rotate FILE "
      "secret|certificates|authority`\n"
      "  down     Stop the nodes and keep their data\n"
      "  rescue   Rebuild the cluster from the remaining data after most disks "
      "are lost\n"
      "  backup   Back up the running cluster to a new directory: `backup FILE "
      "saved`;\n"
      "           for an incremental backup, add the previous one: `backup "
      "FILE new saved`\n"
      "  restore  Create a new cluster from backups: `restore FILE saved new`");
  app->add_option("verb", options->verb)
      ->required()
      ->option_text(
          "plan|up|status|restart|add|replace|remove|rotate|down|rescue|backup|"
          "restore");
  app->add_option("scenario", options->scenario,
                  "A TOML scenario with a [deployment] table")
      ->required();
  app->add_option("nodes", options->nodes,
                  "Nodes to act on, such as n2 n3; or backup directories");
  app->add_option("--binary", options->binary,
                  "Path of the wringerd binary (default: from this build)");
  AddSettings(app, &options->settings);
  line->AddCommon(app);
}

void AddPlayground(CommandLine* line) {
  const auto run = [](const CommonOptions&, const PlaygroundOptions& given) {
    return ServePlayground(given);
  };
  const auto options = std::make_shared<PlaygroundOptions>();
  CLI::App* app = line->Add("playground",
                            "Watch a cluster and inject faults in the browser",
                            run, options);
  app->add_option("directory", options->directory,
                  "The directory to serve (default: that of this build)");
  app->add_option("--port", options->port, "Local port (default: 8931)")
      ->check(CLI::Range(1, 65535));
}

void AddCheck(CommandLine* line) {
  const auto options = std::make_shared<CheckOptionsCli>();
  CLI::App* app = line->Add("check", "Check a history file for consistency",
                            CheckHistoryFile, options);
  app->add_option("history", options->history, "A history file, or -")
      ->required();
  app->add_option(
      "--model", options->model,
      "Data model of a Jepsen history: cas-register, multi-register, mutex, "
      "kv, list-append, rw-register, bank, set, set-full, counter, queue");
  app->add_option("--model-command", options->model_command,
                  "Shell command that starts a model of your own");
  app->add_option("--level", options->level,
                  "Checks to run: linearizable or all (default: linearizable)");
  app->add_option("--format", options->format,
                  "wringer, jepsen-edn, jepsen-json, jepsen-log (jepsen.log or "
                  "history.txt), porcupine-kv (default: "
                  "auto-detect). The file may be compressed with gzip or zstd");
  app->add_option("--initial", options->initial,
                  "Initial value of a register (default: nil) or counter "
                  "(default: 0), or the total balance of a bank");
  app->add_option("--nil-reads", options->nil_reads,
                  "Meaning of a Jepsen read of nil: any (the value is unknown) "
                  "or absent (there was no value) (default: absent in a log, "
                  "otherwise both must pass)");
  app->add_flag("--negative-balances", options->negative_balances,
                "The accounts of a bank may be overdrawn");
  app->add_option(
      "--isolation", options->isolation,
      "Isolation level to check: strict-serializable (default), serializable, "
      "snapshot-isolation, repeatable-read, causal, read-atomic, "
      "read-committed, read-uncommitted, or an Elle consistency model name");
  app->add_option("--order", options->order,
                  "Additional ordering constraint on transactions: none, "
                  "session or real-time");
  app->add_option("--sort-by", options->sort_by,
                  "Event order of a Jepsen history: lines or time (default: "
                  "lines, unless :time contradicts them)");
  app->add_option("--html", options->html,
                  "Write an HTML report with a diagram of each finding");
  app->add_option("--budget", options->budget, "Max search steps");
  line->AddCommon(app);
}

void AddExamples(CLI::App* top) {
  top->footer(absl::StrCat(
      "To get started:\n  ", sim::ProgramName(), " init\n  ",
      sim::ProgramName(),
      " first.toml\n\n"
      "Exit codes: 0 pass, 1 failure, 2 invalid input, 4 inconclusive (full "
      "list: `help --format man`)."));
  for (CLI::App* app : top->get_subcommands({})) {
    const std::string more = app->get_footer();
    app->footer(absl::StrCat(more, more.empty() ? "" : "\n\n",
                             ExamplesOf(app->get_name())));
  }
}

void AddToolCommands(CommandLine* line) {
  AddInit(line);
  AddMutantList(line);
  AddScore(line);
  AddDoctor(line);
  AddBundle(line);
  AddCompare(line);
  AddCrashcheck(line);
  AddQuery(line);
  AddDeploy(line);
  AddPlayground(line);
  AddCheck(line);
  AddMaelstrom(line);
}

int ReplayProgramFinding(const CommonOptions& common,
                         const RunOptionsCli& options) {
  const std::string& path = options.scenario;
  if (!options.force && !IsOwnProgramFinding(path)) return sim::kUsage;
  return options.shell ? OpenProgramFinding(path) : ReplayProgram(common, path);
}

}  // namespace
}  // namespace wringer::cli

int main(int argc, char** argv) {
  namespace cli = wringer::cli;
  return cli::Main(
      argc, argv,
      {cli::AddToolCommands, cli::AddExamples, cli::IsProgramFinding,
       cli::ReplayProgramFinding, cli::OpenBundle});
}

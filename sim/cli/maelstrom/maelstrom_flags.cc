// The flags have the names of `maelstrom test`, so that the command of an
// exercise carries over.
#include "sim/cli/maelstrom_flags.h"

#include <CLI/CLI.hpp>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/slice.h"
#include "sim/cli/campaign_flags.h"
#include "sim/cli/maelstrom/maelstrom_command.h"

namespace wringer::cli {
namespace {

// Adds a flag whose value is a count, for a key of [maelstrom].
void AddWorkloadCountOption(CLI::App* app, MaelstromOptions* options,
                            const char* flag, const char* key,
                            const char* about) {
  AddParsedOption(app, flag, about, [options, key](const std::string& value) {
    if (!CheckCount(value).empty()) {
      return absl::StrCat("expected a non-negative integer, got \"", value,
                          "\"");
    }
    options->workload_settings.push_back(
        absl::StrCat("maelstrom.", key, "=", value));
    return std::string();
  });
}

void AddWorkloadFlags(CLI::App* app, MaelstromOptions* options) {
  app->add_option(
      "-w,--workload", options->workload,
      "echo, unique-ids, broadcast, g-set, g-counter, pn-counter, "
      "kafka, lin-kv, txn-rw-register or txn-list-append (default: lin-kv)");
  app->add_option("--time-limit", options->time_limit,
                  "Simulated seconds of load and faults (default: 20)")
      ->check(CLI::Range(0.001, 1e5).description(""));
  app->add_option("--rate", options->rate,
                  "Total requests per second across all clients (default: 5)")
      ->check(CLI::Range(0.0, 1e5).description(""));
  app->add_option("--concurrency", options->concurrency,
                  "Number of clients, or 2n for two per node (default: 1n)");
  AddParsedOption(
      app, "--topology",
      "broadcast: grid, line, total, tree (or tree2), tree3 or tree4 "
      "(default: grid)",
      [options](const std::string& name) {
        options->workload_settings.push_back("maelstrom.topology=" +
                                             (name == "tree" ? "tree2" : name));
        return std::string();
      });
  AddCountOption(app, "--key-count", &options->key_count,
                 "Number of active keys (default: 3 for lin-kv, otherwise 8)");
  AddWorkloadCountOption(app, options, "--max-txn-length", "max_txn_length",
                         "Max operations per transaction (default: 4)");
  AddWorkloadCountOption(
      app, options, "--max-writes-per-key", "writes_per_key",
      "Approximate number of writes before a key is replaced (default: 16)");
}

// Returns what is wrong, or "".
std::string SetNodes(Slice list, MaelstromOptions* options) {
  const std::vector<Slice> names = absl::StrSplit(list, ',');
  options->nodes = std::uint32_t(names.size());
  options->first_node = names.front() == "n0" ? 0 : 1;
  for (std::uint32_t i = 0; i < options->nodes; ++i) {
    if (names[i] == absl::StrCat("n", options->first_node + i)) continue;
    return "nodes must be named n0, n1 ... or n1, n2 ...";
  }
  return "";
}

void AddClusterFlags(CLI::App* app, MaelstromOptions* options) {
  app->add_option("--node-count", options->nodes,
                  "Number of nodes (default: 5)")
      ->check(CLI::Range(1, 200).description(""));
  AddParsedOption(
      app, "--nodes", "Node names: n0,n1,n2 or n1,n2,n3",
      [options](const std::string& names) { return SetNodes(names, options); });
  app->add_option("--latency", options->latency,
                  "Mean latency between nodes in milliseconds (default: 0, "
                  "meaning LAN latency)")
      ->check(CLI::Range(0.0, 1e6).description(""));
  app->add_option("--latency-dist", options->latency_dist,
                  "Distribution of the latency (default: constant)")
      ->check(CLI::IsMember({"constant", "uniform", "exponential"}));
  AddRepeatedOption(app, "--nemesis", &options->nemesis,
                    "Comma-separated faults")
      ->delimiter(',')
      ->check(CLI::IsMember({"partition", "one-way", "loss", "duplicate",
                             "delay", "stragglers", "crash", "kill",
                             "power-loss", "pause"}));
  app->add_option("--nemesis-interval", options->nemesis_interval,
                  "Mean seconds between faults (default: a quarter of the run, "
                  "at most 10)")
      ->check(CLI::Range(0.01, 1e5).description(""));
}

void AddCheckFlags(CLI::App* app, MaelstromOptions* options) {
  AddParsedOption(
      app, "--consistency-models",
      "Comma-separated consistency models (default: strict-serializable)",
      [options](const std::string& models) {
        options->workload_settings.push_back("maelstrom.consistency=" + models);
        return std::string();
      });
  app->add_option(
      "--availability", options->availability,
      "Fraction of requests that must succeed, such as 0.9, or total");
}

void AddSeedFlags(CLI::App* app, MaelstromOptions* options) {
  AddSeed(app, &options->run.seed);
  app->add_option("--html", options->run.files.html,
                  "Write an HTML report with a sequence diagram to this file");
  app->add_option("--history", options->run.history,
                  "Write the history to this file, in Wringer's format");
  app->add_flag("--log-stderr", options->log_stderr, "Print the nodes' logs");
  app->add_flag("--log-net-send,--log-net-recv", options->log_messages,
                "Print each message when it is sent and received");
  AddReruns(app, &options->run.reruns);
  AddNegatedFlag(app, "--no-keep", &options->run.save_findings,
                 "Do not save findings");
  app->add_option("--seeds,--test-count", options->sweep.last_seed,
                  "Sweep the first N seeds, instead of one run")
      ->check(CLI::Range(1, 1'000'000'000).description(""))
      ->excludes("--seed", "--html", "--history", "--no-keep");
  AddCountOption(app, "-j,--jobs", &options->sweep.workers,
                 "Number of workers (default: one per core)");
}

}  // namespace

void AddMaelstrom(CommandLine* line) {
  const auto options = std::make_shared<MaelstromOptions>();
  CLI::App* app =
      line->Add("maelstrom", "Test a program that speaks Maelstrom's protocol",
                TestMaelstrom, options);
  app->footer(
      "Each node runs the program, which reads and writes JSON lines; its "
      "working directory\nis its disk. See docs/how-to/maelstrom.md, and "
      "the "
      "course "
      "in scenarios/course.");
  app->add_option("--bin", options->program, "The program that each node runs")
      ->required();
  app->add_option("arguments", options->positional_args,
                  "Arguments of the program; a leading `test` is ignored");
  AddRepeatedOption(app, "--folder", &options->directories,
                    "An additional directory that the program may read");
  AddWorkloadFlags(app, options.get());
  AddClusterFlags(app, options.get());
  AddCheckFlags(app, options.get());
  AddSeedFlags(app, options.get());
  // As in Maelstrom, the last of two equal options counts.
  for (CLI::Option* option : app->get_options()) {
    if (!option->get_positional() && option->get_items_expected_max() == 1 &&
        option->get_multi_option_policy() == CLI::MultiOptionPolicy::Throw)
      option->take_last();
  }
  AddSettings(app, &options->run.settings);
  line->AddCommon(app);
}

}  // namespace wringer::cli

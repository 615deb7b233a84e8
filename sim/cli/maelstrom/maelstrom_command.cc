#include "sim/cli/maelstrom/maelstrom_command.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "engine/base/hash.h"
#include "engine/settings/toml_text.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;
using Settings = std::vector<std::string>;

// For programs that are not executable.
constexpr std::pair<Slice, Slice> kScriptRunners[] = {
    {".py", "python3"}, {".js", "node"}, {".rb", "ruby"}, {".sh", "sh"}};

std::string Microseconds(double seconds) {
  return absl::StrCat(std::llround(seconds * 1e6), "us");
}

std::string RangeOf(double low_seconds, double high_seconds) {
  return Microseconds(low_seconds) + ".." + Microseconds(high_seconds);
}

// The nodes see the directory of the program, and those that its links lead to.
std::set<std::string> ProgramDirectories(const fs::path& program) {
  std::error_code error;
  std::set<std::string> directories = {program.parent_path()};
  for (fs::directory_iterator it(program.parent_path(), error), end;
       !error && it != end; it.increment(error)) {
    std::error_code broken;
    if (!it->is_symlink(broken) || !it->is_regular_file(broken)) continue;
    const fs::path target = fs::canonical(it->path(), broken);
    if (target.extension() == program.extension()) {
      directories.insert(target.parent_path());
    }
  }
  return directories;
}

// The Add functions complain and return false if an option is wrong.
bool AddProgramSettings(const MaelstromOptions& options, Settings* out) {
  std::error_code error;
  const fs::path program = fs::canonical(options.program, error);
  if (error || !fs::is_regular_file(program, error)) {
    PrintError(absl::StrCat("--bin: file not found: \"", options.program, "\""),
               "give the path of the program that a node runs");
    return false;
  }
  std::string run = "exec ";
  if (::access(program.c_str(), X_OK) != 0) {
    const auto known = absl::c_find_if(kScriptRunners, [&](const auto& one) {
      return one.first == program.extension().string();
    });
    if (known == std::end(kScriptRunners)) {
      PrintError(
          absl::StrCat("--bin: \"", options.program, "\" is not executable"),
          "compile it, or use chmod +x");
      return false;
    }
    absl::StrAppend(&run, known->second, " ");
  }
  run += ShellQuoted(program.string());
  for (const std::string& word : options.positional_args) {
    if (&word == &options.positional_args[0] && word == "test") continue;
    absl::StrAppend(&run, " ", ShellQuoted(word));
  }
  std::set<std::string> directories = ProgramDirectories(program);
  for (const std::string& directory : options.directories) {
    directories.insert(
        fs::weakly_canonical(fs::absolute(directory, error), error));
  }
  out->push_back("maelstrom.run=" + settings::Quoted(run));
  out->push_back(
      absl::StrCat("maelstrom.folders=[",
                   absl::StrJoin(directories, ", ",
                                 [](std::string* text, const std::string& one) {
                                   *text += settings::Quoted(one);
                                 }),
                   "]"));
  out->push_back("name=" +
                 settings::Quoted(absl::StrCat(program.filename().string(),
                                               " under ", options.workload)));
  return true;
}

bool AddLoadSettings(const MaelstromOptions& options, Settings* out) {
  Slice count = options.concurrency;
  const bool for_each_node = absl::ConsumeSuffix(&count, "n");
  std::uint32_t clients = 0;
  if (!absl::SimpleAtoi(count, &clients) || clients == 0 || clients > 1000) {
    PrintError("--concurrency must be a number of clients from 1 to 1000",
               "give a number such as 10, or 2n for two per node");
    return false;
  }
  const std::uint32_t keys = options.key_count > 0          ? options.key_count
                             : options.workload == "lin-kv" ? 3
                                                            : 8;
  out->insert(
      out->end(),
      {"maelstrom.workload=" + options.workload,
       absl::StrCat("maelstrom.first_node=", options.first_node),
       "maelstrom.gap=" +
           Microseconds(options.rate == 0 ? 0 : 1 / options.rate),
       "run.length=" + Microseconds(options.time_limit),
       absl::StrCat("cluster.nodes=", options.nodes),
       absl::StrCat("workload.clients=",
                    clients * (for_each_node ? options.nodes : 1)),
       absl::StrCat("workload.keys.count=", keys), "workload.timeout=5s"});
  if (options.availability.empty()) return true;
  double share = 1;
  if (options.availability != "total" &&
      (!absl::SimpleAtod(options.availability, &share) ||
       !(share >= 0 && share <= 1))) {
    PrintError(
        "invalid --availability value",
        "give the fraction of requests that must succeed (0 to 1), or total");
    return false;
  }
  out->push_back(absl::StrCat(
      "maelstrom.availability=", std::llround(share * 1e6), "ppm"));
  return true;
}

// As in Maelstrom, the latency is that between servers: clients are close by.
void AddNetworkSettings(const MaelstromOptions& options, Settings* out) {
  out->push_back("network.order=any");
  if (options.latency == 0) return;
  const std::string mean = Microseconds(options.latency / 1000);
  out->push_back(
      absl::StrCat("network.latency=", options.latency_dist == "constant" ? mean
                                       : options.latency_dist == "uniform"
                                           ? RangeOf(0, options.latency / 500)
                                           : "0us + exp " + mean));
  out->push_back(
      R"(network.links=[{between = ["clients", "all"], latency = "100us"}])");
}

void AddNemesisSettings(const MaelstromOptions& options, Settings* out) {
  if (options.nemesis.empty()) return;
  const auto has = [&options](Slice name) {
    return absl::c_linear_search(options.nemesis, name) ||
           (name == "crash" && absl::c_linear_search(options.nemesis, "kill"));
  };
  if (has("stragglers")) {
    out->push_back(absl::StrCat(
        R"(faults.timeline=[{id = "stragglers", at = "0s", do = "link", from = "all", )",
        R"(to = "all", delay = "0s..1s", stragglers = "15%", for = ")",
        Microseconds(options.time_limit), "\"}]"));
    if (options.nemesis.size() == 1) return;
  }
  const auto set = [out](Slice key, Slice value) {
    out->push_back(absl::StrCat("faults.random.", key, "=", value));
  };
  const auto add = [&set](const std::string& kind, Slice length) {
    set(kind + ".weight", "1");
    set(kind + ".for", length);
  };
  // Even a short run must have some faults.
  const double gap =
      options.nemesis_interval.value_or(std::min(10.0, options.time_limit / 4));
  const std::string about_gap = RangeOf(gap / 2, gap * 3 / 2);
  set("gap", about_gap);
  set("at_most.down", absl::StrCat(options.nodes));
  if (has("partition") || has("one-way")) {
    add("partition", about_gap);
    set("partition.shapes",
        absl::StrCat(
            "[",
            has("partition") ? R"("isolate-one", "halves", "bridge",)" : "",
            has("one-way") ? R"("one-way")" : "", "]"));
  }
  if (has("loss") || has("duplicate") || has("delay")) {
    add("link", about_gap);
    set("link.hold", "0%");
    set("link.loss", has("loss") ? "30%" : "0%");
    set("link.duplicate", has("duplicate") ? "30%" : "0%");
    set("link.delay", has("delay") ? "0ms..200ms" : "0ms");
  }
  for (const char* kind : {"crash", "power-loss", "pause"}) {
    if (has(kind)) add(kind, RangeOf(gap / 20, gap));
  }
}

// Saves the scenario under a name that its content decides, so that the
// commands which a report prints stay valid.
absl::StatusOr<std::string> SaveScenario(const CommonOptions& common,
                                         const std::string& workload,
                                         const sim::Scenario& scenario) {
  const std::string text =
      "# Written by `wringer maelstrom`.\n" + sim::DumpDifferences(scenario);
  const std::string directory = common.output_directory + "/maelstrom";
  const std::string path = absl::StrFormat(
      "%s/%s-%08x.toml", directory, workload, std::uint32_t(Hash64(text)));
  absl::Status status = sim::CreateDirectories(directory);
  if (status.ok()) status = sim::WriteFile(path, text);
  if (!status.ok()) return status;
  return path;
}

}  // namespace

int TestMaelstrom(const CommonOptions& common,
                  const MaelstromOptions& options) {
  sim::ParseOptions parse;
  Settings& all = parse.settings;
  if (!AddProgramSettings(options, &all) || !AddLoadSettings(options, &all)) {
    return sim::kUsage;
  }
  AddNetworkSettings(options, &all);
  AddNemesisSettings(options, &all);
  absl::c_copy(options.workload_settings, std::back_inserter(all));
  absl::c_copy(options.run.settings, std::back_inserter(all));
  const sim::ParseResult parsed = sim::ParseScenario(
      "format = 1\nsystem = \"maelstrom\"\n", "options", parse);
  if (!parsed.ok()) {  // the saved file repeats the warnings
    PrintDiagnostics(common, parsed.diagnostics);
    return sim::kUsage;
  }
  const auto path = SaveScenario(common, options.workload, *parsed.scenario);
  if (!path.ok()) return PrintToolError(path.status());
  if (options.sweep.last_seed) {
    if (options.log_stderr || options.log_messages) {
      PrintStderr(
          "note: logs are not printed when several tests run. They are saved "
          "with each finding.\n");
    }
    sim::SweepOptions sweep = options.sweep;
    sweep.scenarios = {*path};
    sweep.reruns = options.run.reruns;
    return SweepScenarios(common, sweep);
  }
  RunOptionsCli run = options.run;
  run.scenario = *path;
  run.settings.clear();
  if (options.log_stderr) run.log_filter.push_back("node");
  if (options.log_messages) run.log_filter.push_back("client");
  return RunScenario(common, run);
}

}  // namespace wringer::cli

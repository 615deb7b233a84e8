// wringer deploy: runs the nodes of a scenario as real processes.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <numeric>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/check.h"
#include "engine/server/deploy/local_state.h"
#include "engine/server/deploy/tasks.h"
#include "engine/settings/binder.h"
#include "engine/settings/parse_toml.h"
#include "sim/cli/commands.h"
#include "sim/cli/deploy/show.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/scenario/file/read_file.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/scenario/file/settings.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/schema.h"

namespace wringer::cli {
namespace {

struct DeployVerb {
  Slice name;
  deploy::Outcome (*run)(const deploy::Request&);
};
constexpr DeployVerb kVerbs[] = {
    {"plan", ShowPlan},
    {"up", deploy::Up},
    {"status",
     [](const deploy::Request& request) { return ShowStatus(request, false); }},
    {"restart", deploy::Restart},
    {"add", deploy::ChangeNodes},
    {"replace", deploy::ChangeNodes},
    {"remove", deploy::ChangeNodes},
    {"rotate", deploy::Rotate},
    {"down", deploy::Down},
    {"rescue", deploy::Rescue},
    {"backup", deploy::BackUp},
    {"restore", deploy::Restore}};

int ExitCodeOf(deploy::Outcome outcome) {
  switch (outcome) {
    case deploy::Outcome::kDone:
      return sim::kHeld;
    case deploy::Outcome::kRefused:
      return sim::kUsage;
    case deploy::Outcome::kUnhealthy:
      return sim::kFinding;
    case deploy::Outcome::kFailed:
      break;
  }
  return sim::kToolFailed;
}

// The keys that the file and --set contain. REQUIRES: the scenario has loaded.
settings::DocValue WrittenKeys(const DeployOptions& options) {
  settings::DocValue written;
  settings::DiagnosticLog log;
  WR_CHECK(!settings::ParseToml(
      sim::ReadWholeFile(options.scenario).value_or(""), 0, &written));
  for (const std::string& setting : options.settings) {
    sim::ApplySetting(sim::ScenarioTable(), setting, 1, &written, &log);
  }
  return written;
}

// The node settings for the scenario's design. Storage and WAL options that the
// scenario does not write get the default of a real server, and so does
// `keep_log`. But `engine`, `gather` and `delay` are always copied.
daemon::NodeFile SettingsOf(const sim::Scenario& scenario,
                            const settings::DocValue& written) {
  daemon::NodeFile file;
  settings::DiagnosticLog log;
  if (const settings::DocEntry* storage = written.Find("storage")) {
    Bind(settings::StorageOptionTable(), storage->value, &file.storage, &log);
  }
  if (const settings::DocEntry* wal = written.Find("wal")) {
    Bind(settings::WalOptionTable(), wal->value, &file.wal, &log);
  }
  file.storage.engine = sim::Kv(scenario).storage.engine;
  file.wal.gather = sim::Kv(scenario).wal.gather;
  file.wal.delay = sim::Kv(scenario).wal.delay;
  const settings::ReplicationSpec server = file.replication;
  file.replication = sim::Kv(scenario).replication;
  file.overload = sim::Kv(scenario).overload;
  const settings::DocEntry* replication = written.Find("replication");
  if (replication == nullptr || !replication->value.Find("keep_log")) {
    file.replication.keep_log = server.keep_log;
  }
  // Real nodes always run a failure detector.
  if (!sim::RunsDetector(scenario)) file.replication.detector = server.detector;
  return file;
}

// Looks for wringerd beside this program (in an installation), then in
// engine/server/daemon of the build tree.
std::string FindBinary() {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path here = sim::ExecutablePath().parent_path();
  const fs::path places[] = {here / "wringerd",
                             here / "../../engine/server/daemon/wringerd"};
  for (const fs::path& place : places) {
    if (::access(place.c_str(), X_OK) == 0) return fs::canonical(place, error);
  }
  return "";
}

// Parses `add`, `replace n3` or `remove n3`. Returns false for anything else.
bool ParseMembershipChange(const std::vector<std::string>& words,
                           std::optional<deploy::RosterChange>* change) {
  const std::string& verb = words.front();
  const bool adds = verb != "remove";
  const bool names_node = verb != "add";
  std::uint32_t node = 0;
  if (words.size() != (names_node ? 2u : 1u)) return false;
  if (names_node &&
      (words[1][0] != 'n' || !absl::SimpleAtoi(words[1].substr(1), &node) ||
       node == 0)) {
    return false;
  }
  *change = {.adds_node = adds, .node_to_remove = node};
  return true;
}

// Returns the arguments for ParseMembershipChange. Returns an empty list unless
// the command executes or plans an `add`, `replace` or `remove`.
std::vector<std::string> MembershipChangeArguments(
    const DeployOptions& options) {
  std::vector<std::string> words = options.nodes;
  if (options.verb != "plan") words.insert(words.begin(), options.verb);
  constexpr Slice kChanges[] = {"add", "replace", "remove"};
  const bool changes =
      !words.empty() && absl::c_linear_search(kChanges, words.front());
  return changes ? words : std::vector<std::string>{};
}

// Adds the indexes of the named nodes to `request->chosen`; no names means all
// nodes. Returns the first unknown name, or "".
std::string SelectNodes(const std::vector<std::string>& names,
                        deploy::Request* request) {
  const std::vector<deploy::DeployedNode>& nodes = request->deployment.nodes;
  if (names.empty()) {
    request->selected_nodes.resize(nodes.size());
    std::iota(request->selected_nodes.begin(), request->selected_nodes.end(),
              std::size_t{0});
  }
  for (const std::string& name : names) {
    const auto node = absl::c_find_if(
        nodes,
        [&name](const deploy::DeployedNode& one) { return one.name == name; });
    if (node == nodes.end()) return name;
    request->selected_nodes.push_back(std::size_t(node - nodes.begin()));
  }
  return "";
}

deploy::Request RequestOf(const sim::Scenario& scenario,
                          const DeployOptions& options,
                          const deploy::Roster& roster) {
  deploy::Request request{
      .name = scenario.name,
      .spec = *sim::Kv(scenario).deployment,
      .initial_node_count = scenario.cluster.nodes,
      .settings = SettingsOf(scenario, WrittenKeys(options)),
      .deployment = {.binary =
                         options.binary.empty() ? FindBinary() : options.binary,
                     .authority_dir = {},
                     .nodes = {}},
      .selected_nodes = {},
      .roster = roster,
      .change = {},
      .dry_run = false,
      .backups = {},
      .program = sim::ProgramName(),
      .file =
          ShellQuoted(options.scenario) + sim::FormatSetFlags(options.settings),
      .print_progress = PrintStdout,
      .print_warning = PrintStderr,
      .print_error = [](Slice what, Slice remedy) {
        PrintError(what, remedy);
      }};
  // Remove a final slash, because names like FOLDER.rescued are built from it.
  while (request.spec.folder.ends_with('/')) request.spec.folder.pop_back();
  if (!request.spec.hosts.empty() && request.spec.certificates.empty()) {
    request.deployment.authority_dir = request.spec.folder + "/authority";
  }
  request.deployment.nodes =
      deploy::NodesOf(request.spec, request.settings, request.roster);
  return request;
}

// Runs `backup` or `restore`, whose arguments are backup directories, not
// nodes.
int RunBackupOrRestore(const DeployVerb& verb, const DeployOptions& options,
                       deploy::Request* request) {
  const bool writes = verb.run == deploy::BackUp;
  if (options.nodes.empty() || (writes && options.nodes.size() > 2)) {
    return PrintError(
        absl::StrCat("deploy ", verb.name, " requires a directory"),
        absl::StrCat("for example: ", request->CommandFor(verb.name),
                     " saved-monday"));
  }
  request->backups = options.nodes;
  return ExitCodeOf(verb.run(*request));
}

// `wringer deploy task WORDS`: runs a task that another machine has requested.
int RunRemoteTask(const DeployOptions& options) {
  std::vector<std::string> words = options.nodes;
  words.insert(words.begin(), options.scenario);
  std::string input;
  // These tasks get stdin as `input`. `import` is not listed, because it reads
  // /dev/stdin itself.
  constexpr Slice kWithInput[] = {"format", "certify", "write", "start"};
  if (absl::c_linear_search(kWithInput, words[0])) {
    input.assign(std::istreambuf_iterator<char>(std::cin), {});
  }
  const absl::StatusOr<std::string> result =
      deploy::DoTask(words, input, FindBinary());
  PrintStdout(result.ok() ? Slice(*result) : result.status().message());
  return result.ok() ? sim::kHeld : sim::kFinding;
}

// Locks the deployment, unless the verb only reads. Returns false if another
// `deploy` command holds the lock.
bool LockUnlessReadOnly(const DeployVerb& verb, const std::string& folder) {
  if (verb.name == "plan" || verb.name == "status") return true;
  // A backup may take hours. So it has its own lock, and blocks only backups.
  const bool backs_up = verb.run == deploy::BackUp;
  return deploy::LockDeployment(backs_up ? folder + "/backup" : folder);
}

// Whether the command is refused while a `rescue` or `restore` is unfinished.
bool NeedsCompleteData(const DeployVerb& verb) {
  return verb.name != "status" && verb.run != deploy::Down &&
         verb.run != deploy::Rescue && verb.run != deploy::Restore;
}

// Checks the request, and hashes its passwords. Prints an error and returns
// false if the command cannot begin.
bool PrepareRequest(const DeployVerb& verb, deploy::Request& request) {
  if (NeedsCompleteData(verb) && RejectWhileUnfinished(request)) return false;
  const std::string& binary = request.deployment.binary;
  if (binary.empty()) {
    request.PrintError(
        "wringerd not found next to this program",
        "build it (ninja wringerd), or specify it with --binary");
    return false;
  }
  if (::access(binary.c_str(), X_OK) != 0) {
    request.PrintError(
        absl::StrCat("cannot run ", binary, ": ", std::strerror(errno)),
        "--binary must be the path of the wringerd executable");
    return false;
  }
  // These commands start no node, so they work with wrong settings too.
  if (verb.name == "status" || verb.name == "down" || verb.name == "backup" ||
      verb.name == "rotate")
    return true;
  for (const deploy::DeployedNode& node : request.deployment.nodes) {
    if (const auto refusal = deploy::CheckSettings(node)) {
      request.PrintError(refusal->what, refusal->remedy);
      return false;
    }
  }
  const absl::Status hashed = deploy::HashPasswords(&request);
  if (!hashed.ok())
    request.PrintError(hashed.message(), "use a wringerd of the same version");
  return hashed.ok();
}

// Prints why, and returns nothing, if the file cannot be deployed.
std::optional<sim::Scenario> LoadDeployScenario(const CommonOptions& common,
                                                const DeployOptions& options) {
  const auto [scenario, diagnostics] =
      sim::LoadScenario(options.scenario, {.settings = options.settings});
  PrintDiagnostics(common, diagnostics);
  if (!scenario) return std::nullopt;
  std::error_code error;
  // WrittenKeys reads the file again, and a pipe would be empty by then.
  if (!std::filesystem::is_regular_file(options.scenario, error)) {
    PrintError(absl::StrCat(options.scenario, " is not a regular file"),
               "save the scenario in a file; later commands need it too");
  } else if (!sim::Kv(*scenario).deployment) {
    PrintError(absl::StrCat(options.scenario, " has no [deployment] table"),
               "add a table, for example: [deployment] folder = "
               "\"/var/lib/wringer/orders\"");
  } else {
    return scenario;
  }
  return std::nullopt;
}

}  // namespace

int Deploy(const CommonOptions& common, const DeployOptions& options) {
  if (options.verb == "task") return RunRemoteTask(options);
  const DeployVerb* const verb =
      std::find_if(std::begin(kVerbs), std::end(kVerbs),
                   [&](const DeployVerb& v) { return v.name == options.verb; });
  if (verb == std::end(kVerbs)) {
    return PrintError(
        absl::StrCat("unknown deploy subcommand \"", options.verb, "\""),
        "use plan, up, status, restart, add, replace, remove, "
        "rotate, down, rescue, backup or restore");
  }
  if (common.json && verb->name != "status") {
    return PrintError(
        absl::StrCat("deploy ", verb->name, " does not support --json"),
        "use `deploy status --json` for machine-readable output");
  }
  const std::optional<sim::Scenario> scenario =
      LoadDeployScenario(common, options);
  if (!scenario) return sim::kUsage;
  if (!LockUnlessReadOnly(*verb, sim::Kv(*scenario).deployment->folder)) {
    return PrintError("another `deploy` command is running on this cluster",
                      "wait for it to finish");
  }
  const absl::StatusOr<deploy::Roster> roster = deploy::LoadRoster(
      sim::Kv(*scenario).deployment->folder, scenario->cluster.nodes);
  if (!roster.ok()) {
    return PrintError(roster.status().message(),
                      "correct this file, which lists the cluster's nodes");
  }
  deploy::Request request = RequestOf(*scenario, options, *roster);
  request.dry_run = verb->name == "plan";
  if (!PrepareRequest(*verb, request)) return sim::kUsage;
  if (verb->run == deploy::Rotate) {
    request.rotation_target = absl::StrJoin(options.nodes, " ");
    return ExitCodeOf(verb->run(request));
  }
  const std::vector<std::string> change = MembershipChangeArguments(options);
  if (!change.empty()) {
    if (ParseMembershipChange(change, &request.change))
      return ExitCodeOf(verb->run(request));
    return PrintError(absl::StrCat("invalid membership change `",
                                   absl::StrJoin(change, " "), "`"),
                      "use add FILE, replace FILE n3, or remove FILE n3");
  }
  if (verb->run == deploy::BackUp || verb->run == deploy::Restore) {
    return RunBackupOrRestore(*verb, options, &request);
  }
  const std::string unknown = SelectNodes(options.nodes, &request);
  if (!unknown.empty()) {
    return PrintError(
        absl::StrCat("unknown node \"", unknown, "\""),
        absl::StrCat("the nodes are ",
                     absl::StrJoin(request.deployment.nodes, ", ",
                                   [](std::string* out,
                                      const deploy::DeployedNode& node) {
                                     *out += node.name;
                                   })));
  }
  if (common.json) return ExitCodeOf(ShowStatus(request, true));
  return ExitCodeOf(verb->run(request));
}

}  // namespace wringer::cli

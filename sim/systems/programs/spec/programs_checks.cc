#include "sim/systems/programs/spec/programs_checks.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/linux/guests.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

using settings::DiagnosticsByPath;

bool IsServer(const Scenario& scenario, Slice name) {
  return NodeNamed(scenario, name) != kNoNode;
}

void CheckRoles(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const std::vector<GuestSpec>& guests = ProgramsSpecOf(scenario).guests;
  for (std::size_t i = 0; i < guests.size(); ++i) {
    const GuestSpec& group = guests[i];
    const std::string path = absl::StrCat("guests.", i);
    const NodeRole role = RoleOf(group);
    if (role == NodeRole::kDriver &&
        (!group.run.empty() || group.entrypoint || group.command)) {
      diagnostics->Error(path + ".role", "a driver runs only [[commands]]",
                         "move the command there, or remove `role`");
    } else if ((role == NodeRole::kJob || role == NodeRole::kExternal) &&
               group.run.empty() && group.image.empty()) {
      diagnostics->Error(path,
                         role == NodeRole::kJob ? "this job has no program"
                                                : "this service has no program",
                         "add run = \"COMMAND\"");
    } else if (role == NodeRole::kJob &&
               (group.restart == RestartPolicy::kAlways ||
                HasReadyCondition(group))) {
      diagnostics->Error(path, "a job is ready when it has exited with code 0",
                         "remove `ready` and restart = \"always\"");
    }
  }
}

void CheckGuests(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const std::vector<GuestSpec>& guests = ProgramsSpecOf(scenario).guests;
  if (absl::c_all_of(guests, [](const GuestSpec& one) {
        return one.run.empty() && one.image.empty();
      })) {
    return diagnostics->Error(
        "guests", "no program specified",
        "add [[guests]] with nodes = [\"n1\"] and run = \"COMMAND\"");
  }
  StringSet named;
  for (std::size_t i = 0; i < guests.size(); ++i) {
    const std::string path = absl::StrCat("guests.", i, ".nodes");
    for (const std::string& name : guests[i].nodes) {
      if (const Slice why = WhyInvalidHostName(name); !why.empty()) {
        diagnostics->Error(
            path, absl::StrCat("the node name \"", name, "\" ", why),
            "choose another name; `aliases` can keep this one for lookups");
      } else if (!named.insert(name).second) {
        diagnostics->Error(
            path, absl::StrCat("duplicate node name \"", name, "\""),
            "name each node once; `a & exec b` starts two programs");
      }
    }
  }
  const std::vector<std::string> names = HostNames(scenario);
  if (absl::c_linear_search(names, "")) {
    diagnostics->Error("guests", "node numbers must be consecutive",
                       "list n1, n2 and so on, each once");
  } else if (!names.empty() &&
             !IsReplica(NodeId(std::uint32_t(names.size())))) {
    diagnostics->Error("guests", "too many nodes", "remove some");
  }
}

void CheckStartDate(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  if (ParseStartDate(StartDateOf(scenario))) return;
  diagnostics->Error("start_date", "invalid date",
                     "write \"YYYY-MM-DD\", with a year from 1971 to 2090");
}

void CheckStopSignals(const Scenario& scenario,
                      DiagnosticsByPath* diagnostics) {
  const std::vector<GuestSpec>& guests = ProgramsSpecOf(scenario).guests;
  for (std::size_t i = 0; i < guests.size(); ++i) {
    const std::string& name = guests[i].stop_signal;
    if (name.empty() || ParseSignal(name)) continue;
    diagnostics->Error(absl::StrCat("guests.", i, ".stop_signal"),
                       absl::StrCat("unknown signal \"", name, "\""),
                       "write a name such as \"SIGINT\"");
  }
}

void CheckHealthChecks(const Scenario& scenario,
                       DiagnosticsByPath* diagnostics) {
  const std::vector<GuestSpec>& guests = ProgramsSpecOf(scenario).guests;
  for (std::size_t i = 0; i < guests.size(); ++i) {
    const ReadySpec& ready = guests[i].ready;
    // An image may supply the command, which HealthSpecOf checks.
    if (!SelectsDockerRules(ready) || !ready.command.empty() ||
        (!guests[i].image.empty() && ready.healthcheck != false)) {
      continue;
    }
    diagnostics->Error(absl::StrCat("guests.", i, ".ready"),
                       "this table requires a health check",
                       "add `command`, or remove the keys of the health check");
  }
}

void CheckDependencies(const Scenario& scenario,
                       DiagnosticsByPath* diagnostics) {
  const std::vector<GuestSpec>& guests = ProgramsSpecOf(scenario).guests;
  std::set<NodeId> started;
  const auto can_start = [&](const GuestSpec& group) {
    return absl::c_all_of(group.depends_on, [&](const std::string& name) {
      return absl::c_all_of(
          NodesWithNameOrAlias(scenario, name),
          [&](NodeId node) { return started.contains(node); });
    });
  };
  for (std::size_t count = ~std::size_t{0}; count != started.size();) {
    count = started.size();
    for (const GuestSpec& group : guests) {
      if (!can_start(group)) continue;
      for (const std::string& name : group.nodes)
        started.insert(NodeNamed(scenario, name));
    }
  }
  for (std::size_t i = 0; i < guests.size(); ++i) {
    const std::string path = absl::StrCat("guests.", i, ".depends_on");
    for (const std::string& name : guests[i].depends_on) {
      if (!NodesWithNameOrAlias(scenario, name).empty()) continue;
      diagnostics->Error(path, absl::StrCat("unknown node \"", name, "\""),
                         "use a name or an alias from [[guests]]");
    }
    if (can_start(guests[i])) continue;
    diagnostics->Error(
        path,
        "these nodes never start, because `depends_on` leads "
        "to a cycle",
        "remove one dependency; independent nodes start together");
  }
}

void CheckImages(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const std::vector<GuestSpec>& guests = ProgramsSpecOf(scenario).guests;
  for (std::size_t i = 0; i < guests.size(); ++i) {
    const GuestSpec& group = guests[i];
    const std::string path = absl::StrCat("guests.", i, ".");
    const std::pair<const char*, bool> keys[] = {
        {"entrypoint", group.entrypoint.has_value()},
        {"command", group.command.has_value()},
        {"user", !group.user.empty()},
        {"workdir", !group.workdir.empty()},
        {"volumes", !group.volumes.empty()},
        {"tmpfs", !group.tmpfs.empty()},
        {"mounts", !group.mounts.empty()}};
    for (const auto& [key, is_set] : keys) {
      if (!is_set || !group.image.empty()) continue;
      diagnostics->Error(path + key,
                         absl::StrCat("`", key, "` requires an image"),
                         "add `image`, or use `run` and `folders`");
    }
    if (!group.run.empty() && (group.entrypoint || group.command)) {
      diagnostics->Error(path + "run",
                         "`run` replaces `entrypoint` and `command`",
                         "remove `run`, or remove both of the others");
    }
    for (const std::string& mount : group.mounts) {
      const std::size_t colon = mount.rfind(':');
      if (colon != 0 && colon != std::string::npos && mount[colon + 1] == '/')
        continue;
      diagnostics->Error(path + "mounts",
                         absl::StrCat("invalid mount \"", mount, "\""),
                         "write SOURCE:/TARGET; all mounts are read-only, and "
                         "`volumes` are writable");
    }
    for (const std::string& volume : group.volumes) {
      if (ParseVolume(volume)) continue;
      diagnostics->Error(
          path + "volumes", absl::StrCat("invalid volume \"", volume, "\""),
          "write /TARGET, NAME:/TARGET or ./PATH:/TARGET, and optionally :ro");
    }
  }
  const auto& bundle = ProgramsSpecOf(scenario).bundle;
  if (bundle && bundle->directory.empty()) {
    diagnostics->Error("bundle", "this capsule needs the files of its bundle",
                       "replay the bundle itself");
  }
}

void CheckSparedKinds(const Scenario& scenario,
                      DiagnosticsByPath* diagnostics) {
  const std::vector<GuestSpec>& guests = ProgramsSpecOf(scenario).guests;
  for (std::size_t i = 0; i < guests.size(); ++i) {
    for (const std::string& name : guests[i].spare_from) {
      if (name == "*" || FindName<FaultKind>(name)) continue;
      diagnostics->Error(
          absl::StrCat("guests.", i, ".exclude_faults"),
          absl::StrCat("unknown fault \"", name, "\""),
          "use a name that `do` accepts, such as \"crash\", or \"*\"");
    }
  }
}

void CheckOptions(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  StringSet names = {"node", "number", "ip", "servers", "variant", "here"};
  const std::vector<OptionSpec>& options = ProgramsSpecOf(scenario).options;
  for (std::size_t i = 0; i < options.size(); ++i) {
    const OptionSpec& option = options[i];
    const std::string path = absl::StrCat("options.", i);
    if (!IsIdentifier(option.name) || !names.insert(option.name).second) {
      diagnostics->Error(path + ".name",
                         absl::StrCat("invalid or duplicate option name \"",
                                      option.name, "\""),
                         "use a new name, with letters, digits, '-' and '_'");
    }
    if (option.values.empty()) {
      diagnostics->Error(path + ".values", "this option has no values",
                         "list at least one value");
    }
  }
}

void CheckFiles(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  StringSet names = {".", ".."};
  const std::vector<FileSpec>& files = ProgramsSpecOf(scenario).files;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const std::string& name = files[i].name;
    if (IsIdentifier(name) && names.insert(name).second) continue;
    diagnostics->Error(
        absl::StrCat("files.", i, ".name"),
        absl::StrCat("invalid or duplicate file name \"", name, "\""),
        "use each name once, with letters, digits, '-', '_' and "
        "'.'");
  }
}

void CheckCommands(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const std::vector<CommandSpec>& commands = ProgramsSpecOf(scenario).commands;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const CommandSpec& command = commands[i];
    const std::string path = absl::StrCat("commands.", i);
    if (command.node == "leader"
            ? !KnowsLeader(scenario)
            : command.node != "all" && command.node != "any" &&
                  !IsServer(scenario, command.node)) {
      diagnostics->Error(
          path + ".node", absl::StrCat("unknown node \"", command.node, "\""),
          "use a node from [[guests]], \"any\" or \"all\"; \"leader\" requires "
          "guests.leader_log");
    }
    if (command.run.empty()) {
      diagnostics->Error(path, "`run` is missing", "add run = \"COMMAND\"");
    }
    const bool random = command.at.phase == CommandTime::Phase::kRandom;
    if (random ? command.retry : command.every != CommandSpec{}.every) {
      diagnostics->Error(
          path,
          random ? "`retry` cannot be used with at = \"random\""
                 : "`every` requires at = \"random\"",
          random ? "remove `retry`" : "change `at`, or remove `every`");
    }
    if (command.copies > 1 && !random &&
        command.at.phase != CommandTime::Phase::kLoad) {
      diagnostics->Error(path + ".copies",
                         "commands before and after the load run one at a time",
                         "remove `copies`, or write at = \"0s\"");
    }
    if (command.copies == 0 && !random) {
      diagnostics->Error(path + ".copies",
                         "copies = 0 requires at = \"random\"",
                         "remove `copies`, or the whole command");
    }
    if (random && absl::StrContains(ExpandOptions(scenario, command.run),
                                    kReportsPlaceholder)) {
      diagnostics->Error(path + ".run",
                         "a command with at = \"random\" is allowed to fail, "
                         "so its tests would not count",
                         "change `at`, or print assertions instead");
    }
    if (command.at.since_load >= scenario.run.length) {
      diagnostics->Error(path + ".at", "this time is past the end of the load",
                         "raise run.length, or write at = \"end\"");
    }
  }
}

void CheckUsesOfLoggedOperations(const Scenario& scenario,
                                 DiagnosticsByPath* diagnostics) {
  const ProgramsSpec& spec = ProgramsSpecOf(scenario);
  const auto refuse_client = [&](const std::string& path) {
    if (!spec.client) return;
    diagnostics->Error(path,
                       "this needs logged operations, which cannot share a "
                       "history with [client]",
                       "remove [client], and log the operations in a driver");
  };
  for (std::size_t i = 0; i < spec.commands.size(); ++i) {
    if (UsesPlaceholder(spec.commands[i].run, kHistoryPlaceholder))
      refuse_client(absl::StrCat("commands.", i, ".run"));
  }
  if (!spec.model) return;
  refuse_client("model");
  if (!spec.model->node.empty() && !IsServer(scenario, spec.model->node)) {
    diagnostics->Error("model.node",
                       absl::StrCat("unknown node \"", spec.model->node, "\""),
                       "use a node from [[guests]]");
  }
}

void CheckClient(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  if (!ProgramsSpecOf(scenario).client) return;
  const GuestClientSpec& client = *ProgramsSpecOf(scenario).client;
  const GuestClientSpec unset;
  const bool redis = client.protocol == "redis";
  const bool sql = client.protocol == "postgres";
  const bool command = client.protocol == "command";
  if (!redis && !sql && !command && client.protocol != "etcd") {
    return diagnostics->Error("client.protocol", "unsupported client protocol",
                              "use \"redis\", \"etcd\" or \"postgres\"; or "
                              "\"command\", with your own client in `run`");
  }
  if (command ? client.run.empty() : client.port == 0) {
    diagnostics->Error(
        "client", absl::StrCat("`", command ? "run" : "port", "` is missing"),
        command ? "add run = \"python3 /files/client.py {servers}\""
                : "add the port on which the servers listen");
  }
  const std::pair<Slice, bool> misplaced[] = {
      {"port", command && client.port != 0},
      {"password", !redis && !sql && !client.password.empty()},
      {"sentinel", !redis && !client.sentinel.empty()},
      {"wait_for_replicas", !redis && client.wait_for_replicas > 0},
      {"user", !sql && client.user != unset.user},
      {"database", !sql && client.database != unset.database},
      {"run", !command && !client.run.empty()},
      {"folders", !command && !client.folders.empty()}};
  for (const auto& [key, is_misplaced] : misplaced) {
    if (!is_misplaced) continue;
    diagnostics->Error(absl::StrCat("client.", key),
                       absl::StrCat("protocol \"", client.protocol,
                                    "\" does not support `", key, "`"),
                       "remove it");
  }
  for (const std::string& name : client.nodes) {
    if (IsServer(scenario, name)) continue;
    diagnostics->Error("client.nodes",
                       absl::StrCat("unknown node \"", name, "\""),
                       "use nodes from [[guests]]");
  }
  for (const GuestSpec& group : ProgramsSpecOf(scenario).guests) {
    for (const std::string& name : group.nodes) {
      if (RoleOf(group) == NodeRole::kServer ||
          RoleOf(group) == NodeRole::kExternal ||
          !absl::c_linear_search(client.nodes, name)) {
        continue;
      }
      diagnostics->Warning(
          "client.nodes",
          absl::StrCat(name,
                       " is not a server, so it gets only network faults"),
          "start its server with `run`, or write role = \"server\"");
    }
  }
}

void CheckLoad(const Scenario& scenario, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& workload = scenario.workload;
  const auto& client = ProgramsSpecOf(scenario).client;
  if (client.has_value() != (workload.clients > 0)) {
    diagnostics->Error("workload.clients",
                       client ? "[client] requires at least one client"
                              : "workload.clients requires a [client] table",
                       "write both [client] and workload.clients, or neither");
  }
  if (!client) return;
  const bool command = client->protocol == "command";
  if (workload.mix.has_transactions() && !command &&
      client->protocol != "postgres") {
    diagnostics->Error("workload.mix",
                       "this client does not support transactions",
                       "use get, put and cas");
  }
  const MixSpec& mix = workload.mix;
  const bool all = command || client->protocol == "redis";
  const std::pair<Slice, bool> missing[] = {
      {"set", mix.set > 0 && !all},
      {"counter", mix.counter > 0 && !all},
      {"log", mix.log > 0 && !all && client->protocol != "etcd"},
      {"queue", mix.queue > 0 && !all},
      {"lock", mix.mutex > 0 && !all}};
  for (const auto& [name, is_missing] : missing) {
    if (!is_missing) continue;
    diagnostics->Error(
        absl::StrCat("workload.mix.", name),
        absl::StrCat("protocol \"", client->protocol,
                     "\" does not support the ", name, " workload"),
        "remove it, or write your own client with "
        "protocol = \"command\"");
  }
  if (workload.pinned_clients > 0 && !CanPinClients(scenario)) {
    diagnostics->Error("workload.pinned_clients",
                       "this client cannot be pinned to a node",
                       "pass {servers} to it in client.run");
  }
  const ReadLevelSpec::Kind read = workload.levels.read.kind;
  const bool has_local = command || client->protocol == "etcd";
  if (read != ReadLevelSpec::Kind::kStrong &&
      (read != ReadLevelSpec::Kind::kLocal || !has_local)) {
    diagnostics->Error("workload.levels.read",
                       "this client does not support this read level",
                       "use \"strong\"; the etcd and command protocols also "
                       "support \"local\"");
  }
}

void WarnOfDrivers(const Scenario& scenario, const FaultSpec& fault, Slice path,
                   DiagnosticsByPath* diagnostics) {
  if (InfoOf(fault.kind).fault_class == FaultClass::kPartition) return;
  for (const GuestSpec& group : ProgramsSpecOf(scenario).guests) {
    if (RoleOf(group) == NodeRole::kServer) continue;
    for (const std::string& name : group.nodes) {
      const Target node = Target::Node(NodeNamed(scenario, name));
      if (!absl::c_linear_search(fault.nodes, node)) continue;
      diagnostics->Warning(path,
                           absl::StrCat("this fault does not affect ", name,
                                        ", which is not a server"),
                           "write role = \"server\" in its [[guests]] group");
    }
  }
}

void CheckRecreatedNodes(const Scenario& scenario, const FaultSpec& fault,
                         Slice path, DiagnosticsByPath* diagnostics) {
  if (fault.kind != FaultKind::kRecreate) return;
  for (const GuestSpec& group : ProgramsSpecOf(scenario).guests) {
    if (!group.image.empty()) continue;
    for (const std::string& name : group.nodes) {
      const Target node = Target::Node(NodeNamed(scenario, name));
      if (!absl::c_linear_search(fault.nodes, node)) continue;
      diagnostics->Error(
          path, absl::StrCat(name, " has no image, so it cannot be recreated"),
          "name a container, or use \"shutdown\"");
    }
  }
}

bool DependsOnLeader(FaultSpec fault) {
  bool depends = false;
  ForEachTarget(&fault, [&depends](const Target& target) {
    using enum Role;
    for (const Role role :
         {kLeader, kLeaders, kOldLeader, kFollower, kFollowers}) {
      depends |= target == Target::Of(role);
    }
  });
  return depends;
}

void CheckFaultsOfGuests(const Scenario& scenario,
                         DiagnosticsByPath* diagnostics) {
  const std::vector<FaultSpec>& timeline = scenario.faults.timeline;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    const FaultSpec& fault = timeline[i];
    const std::string path = absl::StrCat("faults.timeline.", i);
    if (!KnowsLeader(scenario) && DependsOnLeader(fault)) {
      diagnostics->Error(path, "Wringer cannot tell which node is the leader",
                         "add leader_log = \"TEXT OF ITS LOG\" to [[guests]], "
                         "or name a node");
    }
    if (fault.trigger.kind == FaultTrigger::Kind::kEvent &&
        fault.trigger.event == FaultEvent::kDiskWrite) {
      diagnostics->Error(path + ".when",
                         "this trigger event is not supported for programs",
                         "use call = \"write\", or the event \"disk-sync\"");
    }
    WarnOfDrivers(scenario, fault, path, diagnostics);
    CheckRecreatedNodes(scenario, fault, path, diagnostics);
    if (fault.files != FileClass::kAny) {
      diagnostics->Error(path + ".files",
                         "`files` is not supported for programs",
                         "select files with `path` instead");
    }
    for (const auto& [key, file] :
         {std::pair(".when.file", &fault.trigger.file),
          std::pair(".path", &fault.path)}) {
      if (!file->starts_with(absl::StrCat(guest::kDataMountPoint, "/")))
        continue;
      diagnostics->Error(
          path + key, "this path is relative to the node's data directory",
          absl::StrCat("write \"",
                       file->substr(Slice(guest::kDataMountPoint).size() + 1),
                       "\""));
    }
    std::vector<Slice> calls;
    for (const auto& site : guest::kSiteSyscalls) calls.push_back(site.name);
    if (fault.trigger.kind == FaultTrigger::Kind::kCall &&
        !absl::c_linear_search(calls, fault.trigger.text)) {
      diagnostics->Error(
          path + ".when.call",
          absl::StrCat("a fault cannot be triggered by the syscall \"",
                       fault.trigger.text, "\""),
          "use one of " + absl::StrJoin(calls, ", "));
    }
  }
}

}  // namespace

Slice WhyInvalidHostName(Slice name) {
  constexpr std::size_t kMaxLength = 63;
  const bool numbered =
      name.size() > 1 && name.find_first_not_of("0123456789", 1) == Slice::npos;
  if (name.size() > kMaxLength) return "is longer than 63 characters";
  if (name.find_first_not_of("0123456789.") == Slice::npos ||
      absl::StartsWith(name, "0x")) {
    return "would be read as an IP address";
  }
  if (absl::c_linear_search(NamesOf<Role>().All(), name))
    return "is reserved as a fault target";
  if (name == "localhost" || (numbered && (name[0] == 'c' || name[0] == 'm'))) {
    return "is reserved";
  }
  return "";
}

std::vector<CrossCheck> ProgramsChecks() {
  return {
      {CheckGuests, {"guests"}},
      {CheckRoles, {"guests"}},
      {CheckDependencies, {"guests"}},
      {CheckStopSignals, {"guests"}},
      {CheckHealthChecks, {"guests"}},
      {CheckImages, {"guests", "bundle"}},
      {CheckSparedKinds, {"guests"}},
      {CheckStartDate, {"start_date"}},
      {CheckOptions, {"options"}},
      {CheckFiles, {"files"}},
      {CheckCommands, {"commands", "guests", "options", "run"}},
      {CheckUsesOfLoggedOperations, {"client", "commands", "guests", "model"}},
      {CheckClient, {"client", "guests"}},
      {CheckLoad, {"client", "workload"}},
      {CheckFaultsOfGuests, {"guests", "faults"}}};
}

}  // namespace wringer::sim

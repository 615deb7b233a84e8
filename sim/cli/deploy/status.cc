// wringer deploy status: shows the state of each node.
#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "engine/server/deploy/local_state.h"
#include "reports/history/json_writer.h"
#include "reports/render/style.h"
#include "reports/report/format_numbers.h"
#include "sim/cli/deploy/show.h"

namespace wringer::cli {
namespace {

using namespace deploy;  // NOLINT(google-build-using-namespace)

// The health of the cluster as the leaders of its groups see it.
struct Health {
  StringMap<std::uint64_t> tolerance;  // by group: how many more nodes may fail
  StringMap<std::string> problems;     // by node, such as "disk hangs"
};

Health HealthOf(const std::vector<NodeState>& states) {
  Health health;
  for (const NodeState& state : states) {
    for (const std::string& group : state.Groups()) {
      const std::optional<std::uint64_t> tolerance = state.ToleranceIn(group);
      // Without a leader, each node has its own view. The worst one counts.
      const bool judges = state.Leads(group) || state.options.model() != "raft";
      if (!tolerance || !judges) continue;
      std::uint64_t& least =
          health.tolerance.try_emplace(group, *tolerance).first->second;
      least = std::min(least, *tolerance);
      for (const auto& [node, problem] : state.ProblemsIn(group)) {
        health.problems[node] = absl::StrReplaceAll(problem, {{"_", " "}});
      }
    }
  }
  return health;
}

// A leader learns a moment later that a node serves again. So if all nodes
// serve, this waits a little for the leaders to agree.
std::vector<NodeState> QueryNodeStates(const Request& request) {
  std::vector<NodeState> states;
  WaitUntil(3, [&] {
    states = request.deployment.InspectAll();
    return HealthOf(states).problems.empty() ||
           !absl::c_all_of(states, [](const NodeState& state) {
             return state.is_serving();
           });
  });
  return states;
}

Slice StatusLabelOf(const DeployedNode& node, const NodeState& state,
                    const Health& health) {
  if (!state.unreachable_reason.empty()) return "away";
  if (!state.formatted) return "missing";
  if (state.pid == 0) return "down";
  if (state.hangs) return "hangs";
  if (state.metrics.empty()) return "starting";
  if (state.is_serving() && state.is_recovering()) return "recovering";
  const auto problem = health.problems.find(node.name);
  if (problem != health.problems.end()) return problem->second;
  if (state.is_serving()) return "serving";
  return state.options.model() == "raft" ? "no leader" : "not ready";
}

// The role of the node in the cluster, as reported by `leader`.
Slice RoleOf(const DeployedNode& node, const NodeState& state,
             const NodeState* leader) {
  if (state.leads_first_group()) return "leader";
  if (state.options.model() != "raft") return "peer";
  if (leader == nullptr) return "-";
  const std::string role = leader->RoleOf(node.name);
  if (role.empty()) return "no member";
  return role == "voter" || role == "next_voter" ? "follower" : "learner";
}

// The address for clients. A running node uses the address that it started
// with, even if the configured address has changed since.
Slice ClientAddressOf(const DeployedNode& node, const NodeState& state) {
  return state.pid == 0 ? node.options.listen.clients
                        : state.options.listen.clients;
}

void WriteJson(const Request& request, const std::vector<NodeState>& states,
               const NodeState* leader, const Health& health, bool well) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-deploy-status-1");
  json.Key("nodes").Array();
  for (const std::size_t i : request.selected_nodes) {
    const NodeState& state = states[i];
    json.Object().Field("node", request.deployment.nodes[i].name);
    json.Field("state",
               StatusLabelOf(request.deployment.nodes[i], state, health))
        .Field("leads", state.leads_first_group());
    json.Field("role", RoleOf(request.deployment.nodes[i], state, leader));
    json.Field("pid", std::uint64_t(state.pid));
    json.Field("clients", ClientAddressOf(request.deployment.nodes[i], state));
    json.Field("folder", request.deployment.nodes[i].folder);
    json.Field("applied", state.total_applied()).End();
  }
  json.End().Key("groups").Array();
  for (const auto& [group, tolerance] : health.tolerance) {
    json.Object().Field("group", Slice(group));
    json.Field("failure_tolerance", tolerance).End();
  }
  json.End().Field("well", well).End();
  request.print_progress(out + "\n");
}

std::string LineOf(const Request& request, const DeployedNode& node,
                   const NodeState& state, const Health& health, Slice role,
                   std::uint64_t newest) {
  std::string line =
      absl::StrCat("  ", reports::PadRight(node.name, 6),
                   reports::PadRight(StatusLabelOf(node, state, health), 11));
  if (state.hangs) {
    return absl::StrCat(line, "is not responding (pid ", state.pid, ")\n");
  }
  if (state.metrics.empty()) {
    if (!state.unreachable_reason.empty()) {
      return absl::StrCat(line, state.unreachable_reason, "\n");
    }
    const std::string log =
        state.formatted ? LastLogLine(request.deployment, node) : "";
    if (!log.empty()) absl::StrAppend(&line, "last log line: ", log);
    return absl::StrCat(absl::StripTrailingAsciiWhitespace(line), "\n");
  }
  const bool has_log = state.metrics.contains("applied_index{group=\"2\"}");
  const auto number = [has_log](std::uint64_t entries) {
    return reports::PadLeft(has_log ? absl::StrCat(entries) : "-", 8);
  };
  absl::StrAppend(
      &line, reports::PadRight(role, 10), number(state.total_applied()),
      number(newest - state.total_applied()),
      reports::PadLeft(reports::SizeText(state.Metric("engine_live_bytes")),
                       10),
      reports::PadLeft(absl::StrCat(state.Metric("uptime_seconds"), " s"), 10),
      "   ", ClientAddressOf(node, state), "\n");
  return line;
}

// Describes what needs a decision of the operator, even if all nodes serve.
std::string AlertsText(const Request& request,
                       const std::vector<NodeState>& states) {
  const std::vector<DeployedNode>& nodes = request.deployment.nodes;
  std::string text;
  if (const std::optional<Refusal> wrong = CheckIdentities(nodes, states)) {
    absl::StrAppend(&text, "  ! ", wrong->what, "\n    ", wrong->remedy, "\n");
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (states[i].importing) {
      absl::StrAppend(&text, "  ! ", nodes[i].name,
                      " rejects clients during an import. If the import has "
                      "finished, run: ",
                      request.CommandFor("up"), "\n");
    }
    for (const Slice group :
         absl::StrSplit(states[i].diverged_groups, ' ', absl::SkipEmpty())) {
      const std::string path = absl::StrCat(nodes[i].folder, "/", group);
      absl::StrAppend(
          &text, "  ! the cluster has lost writes that ", nodes[i].name,
          " had applied. They may have been acknowledged.\n"
          "    They are kept in ",
          path, "/log.damaged* and ", path,
          "/data.damaged*.\n"
          "    To clear this warning, move both out of the node's directory\n");
    }
  }
  return text;
}

std::string FaultToleranceLines(const Health& health) {
  std::string text;
  for (const auto& [group, tolerance] : health.tolerance) {
    absl::StrAppend(&text, health.problems.empty() ? "  " : "  ! ", "group ",
                    group, " tolerates ",
                    tolerance == 0 ? "no further failure"
                                   : Pluralize(tolerance, "more failure"),
                    "\n");
  }
  return text;
}

// Describes the problems of the cluster, and the commands that fix them.
std::string ProblemsText(const Request& request,
                         const std::vector<NodeState>& states,
                         const ServiceStatus& service, const Health& health) {
  std::string text;
  if (service.serving_voters < service.voters) {
    absl::StrAppend(&text, "  ! ", service.serving_voters, " of ",
                    service.voters, " nodes serving",
                    service.available ? "" : ": the cluster is down", "\n");
  }
  if (service.available) text += FaultToleranceLines(health);
  const bool down = absl::c_any_of(states, [](const NodeState& state) {
    return state.pid == 0 && state.unreachable_reason.empty();
  });
  if (down && !request.roster.changing()) {
    absl::StrAppend(&text, "  ! to start the stopped nodes: ",
                    request.CommandFor("up"), "\n");
  }
  for (const std::size_t i : request.selected_nodes) {
    if (!states[i].hangs) continue;
    text +=
        KillInstructions(request, request.deployment.nodes[i], states[i].pid);
  }
  for (const std::size_t i : request.selected_nodes) {
    const std::string& name = request.deployment.nodes[i].name;
    if (!states[i].is_restored_copy()) continue;
    absl::StrAppend(
        &text, "  ! ", name,
        " started from a possibly stale copy of its directory, and catches up "
        "from the other nodes.\n"
        "    If nothing was restored, check its disk. To clear this warning: ",
        request.CommandFor("restart"), " ", name, "\n");
  }
  if (request.roster.changing()) {
    absl::StrAppend(
        &text,
        "  ! a node is being added or removed; to continue: ", request.program,
        " deploy ", ResumeCommand(request.roster, request.file), "\n");
  }
  return text;
}

}  // namespace

Outcome ShowStatus(const Request& request, bool as_json) {
  const std::vector<DeployedNode>& nodes = request.deployment.nodes;
  const std::vector<NodeState> states = QueryNodeStates(request);
  const Health health = HealthOf(states);
  std::uint64_t newest = 0;
  const NodeState* leader = nullptr;
  for (const NodeState& state : states) {
    newest = std::max(newest, state.total_applied());
    if (state.leads_first_group()) leader = &state;
  }
  ServiceStatus service = ComputeServiceStatus(
      nodes, states,
      [&request](std::size_t n) { return ToleratedFailures(request, n); });
  // `ToleratedFailures` also protects stored data, so a leaderless cluster may
  // work with fewer nodes. Such a node serves only if it reaches enough of the
  // others.
  service.available |=
      request.settings.model() != "raft" && service.serving_voters > 0;
  // Report that a node was started with an old copy of its data, even if the
  // other nodes have brought it up to date since.
  const bool restored = absl::c_any_of(
      states, [](const NodeState& state) { return state.is_restored_copy(); });
  const std::string alarms = AlertsText(request, states);
  const bool well = !RejectWhileUnfinished(request) && alarms.empty() &&
                    health.problems.empty() &&
                    service.serving_voters == nodes.size() && !restored &&
                    !request.roster.changing();
  if (as_json) {
    WriteJson(request, states, leader, health, well);
    return well ? Outcome::kDone : Outcome::kUnhealthy;
  }
  std::string text =
      "  node  state      role       applied  behind      data        up   "
      "clients\n";
  for (const std::size_t i : request.selected_nodes) {
    text += LineOf(request, nodes[i], states[i], health,
                   RoleOf(nodes[i], states[i], leader), newest);
  }
  request.print_progress(text + ProblemsText(request, states, service, health) +
                         alarms);
  return well ? Outcome::kDone : Outcome::kUnhealthy;
}

}  // namespace wringer::cli

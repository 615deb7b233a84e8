#include "engine/server/deploy/request.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/posix/subprocess.h"
#include "engine/server/deploy/local_state.h"

namespace wringer::deploy {

std::string Request::CommandFor(Slice verb) const {
  return absl::StrCat(program, " deploy ", verb, " ", file);
}

void Request::PrintError(Slice what, Slice remedy) const {
  print_error(what, remedy);
}

Outcome Request::Refuse(Slice what, Slice remedy) const {
  PrintError(what, remedy);
  return Outcome::kRefused;
}

Outcome Request::Fail(const absl::Status& status) const {
  PrintError(status.message());
  return Outcome::kFailed;
}

absl::Status HashPasswords(Request* request) {
  DeploymentSpec& spec = request->spec;
  const std::string& binary = request->deployment.binary;
  bool failed = false;
  const auto hash = [&](Slice user, Slice password) {
    const posix::ProcessResult ended =
        posix::RunProgram({.argv = {binary, "hash", "--salt",
                                    absl::StrCat(user, " ", spec.folder)},
                           .stdin_text = absl::StrCat(password, "\n")});
    failed |= !ended.ok() || ended.stdout_text.empty();
    return std::string(absl::StripSuffix(ended.stdout_text, "\n"));
  };
  if (!spec.password.empty()) spec.password = hash("default", spec.password);
  spec.users = daemon::ReplacePasswords(spec.users, hash);
  if (failed)
    return absl::FailedPreconditionError(binary + " cannot hash passwords");
  request->deployment.nodes = NodesOf(spec, request->settings, request->roster);
  return absl::OkStatus();
}

int TimeoutWithElections(const Request& request, int seconds) {
  if (request.settings.model() != "raft") return seconds;
  // After a split vote, the nodes wait for another timeout.
  constexpr int kRounds = 8;
  const Nanos timeout = std::min(
      request.settings.replication.raft.election.high, 86'400 * kSecond);
  return std::max(seconds, int(kRounds * timeout / kSecond));
}

std::size_t ToleratedFailures(const Request& request, std::size_t nodes) {
  const replication::QuorumOptions& copies =
      request.settings.replication.quorum;
  if (request.settings.model() == "raft") return (nodes - 1) / 2;
  // Leaderless: assume that all failed nodes store the same key. Reads and
  // writes need max(w, r) of its n copies, and one of the w copies of a write
  // must survive.
  return std::min(copies.n - std::max(copies.w, copies.r), copies.w - 1);
}

std::size_t ToleratedDataLosses(const Request& request) {
  const replication::QuorumOptions& copies =
      request.settings.replication.quorum;
  // Leaderless: one of the w copies of a write must be left. With a larger
  // r + w, older keys may have been written with a lower w (CheckQuorum).
  if (request.settings.model() != "raft" &&
      copies.r + copies.w == copies.n + 1) {
    return copies.w - 1;
  }
  return ToleratedFailures(request, request.deployment.nodes.size());
}

bool RejectPlan(const Request& request, const Plan& plan) {
  for (const Refusal& refusal : plan.refusals) {
    request.PrintError(refusal.what, refusal.remedy);
  }
  return !plan.refusals.empty();
}

bool RejectWhileChanging(const Request& request) {
  if (!request.roster.changing()) return false;
  request.PrintError(
      "a node is being added or removed",
      absl::StrCat(
          "repeat the command that started the change: ", request.program,
          " deploy ", ResumeCommand(request.roster, request.file)));
  return true;
}

Plan PlanOf(const Request& request, const std::vector<NodeState>& states) {
  const std::vector<DeployedNode>& nodes = request.deployment.nodes;
  Plan plan = MakePlan(nodes, states, ToleratedDataLosses(request));
  const std::optional<Refusal> served = CheckNeverServed(request);
  if (served && plan.Has(Step::kCreate)) {
    // A leaderless node has no data before its first write. If few directories
    // are lost, the empty others prove that there was none.
    const auto lost = std::size_t(absl::c_count(plan.steps, Step::kCreate));
    if (request.settings.model() == "raft" ||
        lost > ToleratedDataLosses(request)) {
      plan.refusals.push_back(*served);
    }
    absl::c_replace(plan.steps, Step::kCreate, Step::kRestore);
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (states[i].pid != 0 || plan.steps[i] == Step::kJoinOrLeave ||
        plan.steps[i] == Step::kUnreachable) {
      continue;
    }
    const std::optional<Refusal> taken =
        CheckPorts(request.deployment, nodes[i]);
    if (taken) plan.refusals.push_back(*taken);
  }
  return plan;
}

std::string KillInstructions(const Request& request, const DeployedNode& node,
                             int pid) {
  return absl::StrCat("  ! ", node.name, " is not responding (pid ", pid,
                      "). To restart it: kill -9 ", pid, ", then ",
                      request.CommandFor("up"), "\n");
}

}  // namespace wringer::deploy

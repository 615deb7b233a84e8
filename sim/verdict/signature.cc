#include "sim/verdict/signature.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/types.h"

namespace wringer::sim {
namespace {

using reports::NodeEvent;
using reports::NodeEventKind;

Slice RoleName(NodeEventKind kind) {
  switch (kind) {
    case NodeEventKind::kLeader:
      return "leader";
    case NodeEventKind::kFollower:
      return "follower";
    case NodeEventKind::kCandidate:
      return "candidate";
    case NodeEventKind::kLearner:
      return "learner";
    case NodeEventKind::kPeer:
      return "peer";
    default:
      return "";
  }
}

// Sets the verdict's role and phase to those that `node` had at time `at`.
void Place(const RunResult& result, NodeId node, Nanos at, Verdict* verdict) {
  const std::string name = NodeName(node);
  bool recovering = false;
  for (const NodeEvent& event : result.history.node_events()) {
    if (event.ns > at) break;
    if (result.history.name(event.node) != Slice(name)) continue;
    const Slice role = RoleName(event.kind);
    if (!role.empty()) verdict->role = std::string(role);
    if (event.kind == NodeEventKind::kDown) verdict->role.clear();
    if (event.kind == NodeEventKind::kUp) recovering = true;
    if (!role.empty()) recovering = false;
  }
  verdict->phase = recovering ? "recovering" : "serving";
}

bool FromCheck(const Verdict& verdict, const reports::CheckResult& check) {
  for (const reports::Finding& finding : check.findings) {
    if (absl::StrCat("safety/", finding.kind) == verdict.id()) return true;
  }
  return absl::StrCat("safety/", check.id) == verdict.id();
}

}  // namespace

const Invariant* BrokenInvariant(const RunResult& result,
                                 const Verdict& verdict) {
  if (verdict.violations.empty()) return nullptr;
  const RuleResult& first = verdict.violations[0].result;
  if (Info(first.rule).kind != RuleKind::kInvariant) return nullptr;
  return &result.invariants[first.evidence];
}

void Sign(const RunResult& result, Verdict* verdict) {
  if (verdict->violations.empty()) return;
  const std::string id = verdict->id();
  if (const Invariant* const invariant = BrokenInvariant(result, *verdict)) {
    // The text of an exception may differ from run to run.
    verdict->rule = absl::StrCat("invariant ", invariant->name);
    return;
  }
  if (!result.findings.empty() &&
      id == absl::StrCat("safety/", result.findings[0].rule)) {
    const Finding& finding = result.findings[0];
    verdict->rule = absl::StrCat("oracle ", finding.rule);
    Place(result, finding.node, finding.at, verdict);
    return;
  }
  for (const reports::CheckResult& check : verdict->checks) {
    if (check.status != reports::CheckStatus::kViolated) continue;
    if (!FromCheck(*verdict, check)) continue;
    verdict->rule = absl::StrCat("check ", check.id);
    return;
  }
  verdict->rule = id;
}

}  // namespace wringer::sim

#include "sim/explain/incident.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

std::string IdOf(const reports::Finding& finding) {
  return absl::StrCat("safety/", finding.kind);
}

// Ranks findings; the lowest value is shown first. The `wanted` violation is
// preferred, or else lost writes, because they can cause stale reads. Findings
// that a client noticed during the run rank better, because they are easier to
// explain.
int EffortToFollow(const JudgedRun& run, const reports::Finding& finding,
                   Slice wanted) {
  // A wrong sum does not say which transactions conflicted. A cycle does.
  if (finding.kind == "changed-sum") return 9;
  if (wanted.empty()) wanted = "safety/lost-ack";
  int effort = IdOf(finding) == wanted ? 0 : 4;
  if (finding.victim_op == reports::kNoOp) effort += 2;
  if (finding.proof_op == reports::kNoOp) return effort + 2;
  const reports::Operation& proof = run.result.history.op(finding.proof_op);
  // A client cannot see that a delete was lost if the key has no value.
  if (finding.victim_op != reports::kNoOp && !proof.found &&
      run.result.history.op(finding.victim_op).kind ==
          reports::OpKind::kDelete) {
    return effort + 2;
  }
  const bool client = proof.client <= run.scenario.workload.clients;
  return effort + (proof.Observes() && client ? 0 : 1);
}

// Ignores guarantees that the design does not give, unless one is `wanted`.
const reports::Finding* EasiestFinding(const JudgedRun& run, Slice wanted) {
  const reports::Finding* best = nullptr;
  int least = 0;
  for (const reports::CheckResult& check : run.verdict.checks) {
    for (const reports::Finding& finding : check.findings) {
      if (!check.guaranteed && IdOf(finding) != wanted) continue;
      const int effort = EffortToFollow(run, finding, wanted);
      if (best != nullptr && effort >= least) continue;
      best = &finding;
      least = effort;
    }
  }
  return best;
}

const Violation* FindViolation(const Verdict& verdict, Slice id) {
  for (const Violation& violation : verdict.violations) {
    if (violation.id == id) return &violation;
  }
  return nullptr;
}

// Fills in what depends on the kind of the broken rule.
void AddEvidence(const JudgedRun& run, const RuleResult& broken,
                 Incident* incident) {
  const RunResult& result = run.result;
  const ServiceLevel& level = run.verdict.service_level;
  const auto waited = [incident](Nanos from, Nanos length) {
    incident->waited_from = from;
    incident->at = from + length;
  };
  if (Info(broken.rule).kind == RuleKind::kOracle) {
    incident->of_oracle = &result.findings[broken.evidence];
    incident->at = incident->of_oracle->at;
  } else if (Info(broken.rule).kind == RuleKind::kInvariant) {
    incident->invariant = &result.invariants[broken.evidence];
    incident->at = incident->invariant->failure->at;
  } else if (broken.rule == Rule::kNoHalt) {
    incident->at = result.halts[broken.evidence].at;
  } else if (broken.rule == Rule::kAvailable ||
             broken.rule == Rule::kRecoversInTime ||
             broken.rule == Rule::kMetastable) {
    const auto& time = result.liveness.outages[broken.evidence].time;
    waited(time.from_ns, time.length());
  } else if (broken.rule == Rule::kExpectAvailability &&
             run.scenario.expect.availability.window) {
    waited(level.window.from_ns, *run.scenario.expect.availability.window);
  } else if (broken.rule == Rule::kExpectWriteOutage) {
    waited(level.write_outage.time.from_ns, level.write_outage.time.length());
  } else if (broken.rule == Rule::kExpectReadOutage) {
    waited(level.read_outage.time.from_ns, level.read_outage.time.length());
  } else if (broken.rule == Rule::kExpectThroughput) {
    waited(level.throughput.window.from_ns, level.throughput.window.length());
  } else if (broken.rule == Rule::kExpectLag) {
    waited(level.behind.time.from_ns, level.behind.time.length());
  } else if (Info(broken.rule).kind == RuleKind::kExpectation) {
    incident->at = result.load_ended;
  }
}

}  // namespace

std::optional<Incident> IncidentOf(const JudgedRun& run, Slice id) {
  const Nanos end = run.result.ended - run.result.load_began;
  Incident incident{.id = std::string(id),
                    .violation = FindViolation(run.verdict, id),
                    .finding = EasiestFinding(run, id)};
  std::optional<Nanos> seen;
  for (const reports::CheckResult& check : run.verdict.checks) {
    for (const reports::Finding& finding : check.findings) {
      if (IdOf(finding) != id) continue;
      if (!seen || &finding == incident.finding) seen = finding.at_ns;
    }
  }
  incident.at = seen.value_or(end);
  if (incident.violation == nullptr) {
    return seen ? std::optional(incident) : std::nullopt;
  }
  const RuleResult& broken = incident.violation->result;
  if (broken.rule == Rule::kExpectMarks || broken.rule == Rule::kSometimes) {
    return std::nullopt;
  }
  AddEvidence(run, broken, &incident);
  // A wrong answer may follow from a bug in a node, but not from an outage.
  if (!incident.id.starts_with("safety/")) incident.finding = nullptr;
  if (incident.finding != nullptr) {
    incident.lost_value = TraceLostValue(run.result, *incident.finding,
                                         ReplicasOf(run.scenario).size());
  }
  incident.at = std::min(incident.at, end);
  return incident;
}

std::optional<Incident> IncidentOf(const JudgedRun& run) {
  const Verdict& verdict = run.verdict;
  if (const Violation* failing = verdict.failing()) {
    const reports::Finding* finding = EasiestFinding(run, "");
    const Violation* seen =
        finding == nullptr ? nullptr : FindViolation(verdict, IdOf(*finding));
    const bool stated = Info(failing->result.rule).kind == RuleKind::kInvariant;
    return IncidentOf(
        run, seen && !seen->waived && !stated ? seen->id : failing->id);
  }
  if (verdict.expected_seen) return IncidentOf(run, verdict.expected);
  if (!verdict.passed() || run.result.stuck_waived) return std::nullopt;
  for (const reports::CheckResult& check : verdict.checks) {
    if (check.id != "lost-acks" || check.findings.empty()) continue;
    return IncidentOf(run, IdOf(check.findings[0]));
  }
  return std::nullopt;
}

}  // namespace wringer::sim

#include "sim/explain/failure.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "sim/campaign/fingerprint.h"
#include "sim/explain/verdict_words.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

// Returns "lost-ack" for "safety/lost-ack".
Slice KindOf(const std::string& id) {
  const std::size_t slash = id.find('/');
  return slash == std::string::npos ? Slice(id) : Slice(id).substr(slash + 1);
}

std::uint64_t KeyNumber(const std::string& key) {
  std::uint64_t number = ~std::uint64_t{0};
  if (key.size() < 2 || !absl::SimpleAtoi(key.substr(1), &number)) {
    return ~std::uint64_t{0};
  }
  return number;
}

}  // namespace

Failure FailureOf(const Verdict& verdict) {
  Failure failure;
  if (verdict.failing() == nullptr && !verdict.passed() &&
      !verdict.undecided()) {
    failure.id = std::string(kNotSeen);
    failure.fingerprint = FingerprintOf({failure.id, verdict.expected, "", ""});
    failure.symptom = failure.fingerprint;
    return failure;
  }
  if (verdict.violations.empty()) return failure;
  FailureSignature signature{verdict.id(),    verdict.rule,
                             verdict.role,    verdict.phase,
                             verdict.message, verdict.circumstance};
  failure.fingerprint = FingerprintOf(signature);
  signature.circumstance.clear();
  failure.symptom = FingerprintOf(signature);
  failure.stuck = verdict.Shows(Info(Rule::kSettles).id);
  failure.id = verdict.violations[0].id;
  // If an unexpected violation fails the run, it is the first one in the list.
  if (verdict.expected.empty() || verdict.failing() != nullptr) return failure;
  failure.id = verdict.expected_seen ? verdict.expected : "";
  return failure;
}

Failure FailureOf(const JudgedRun& run) {
  Failure failure = FailureOf(run.verdict);
  if (failure.id == kNotSeen) {
    failure.summary =
        absl::StrCat(run.verdict.expected, " was expected and did not appear");
  }
  for (const Violation& violation : run.verdict.violations) {
    if (violation.id == failure.id) failure.summary = SummaryOf(run, violation);
  }
  return failure;
}

Failure FailureOf(const JobResult& death) {
  if (death.fate == JobFate::kAnswered) return {};
  const auto [signature, summary] = DeathOf(death);
  const std::string fingerprint = FingerprintOf(signature);
  return {signature.violation, fingerprint, summary, fingerprint};
}

const reports::Finding* FindingOf(const Verdict& verdict,
                                  const Failure& failure) {
  for (const reports::CheckResult& check : verdict.checks) {
    for (const reports::Finding& finding : check.findings) {
      if (absl::StrCat("safety/", finding.kind) == failure.id) {
        return &finding;
      }
    }
  }
  return nullptr;
}

Nanos SeenAt(const RunResult& result, const Verdict& verdict,
             const Failure& failure) {
  Nanos at = result.load_ended;
  if (const reports::Finding* finding = FindingOf(verdict, failure)) {
    at = finding->at_ns;
  } else if (const Invariant* invariant = BrokenInvariant(result, verdict)) {
    at = invariant->failure->at;
  } else if (!result.findings.empty()) {
    const auto named = absl::c_find_if(result.findings, [&](const Finding& f) {
      return absl::StrCat("safety/", f.rule) == failure.id;
    });
    at = (named != result.findings.end() ? *named : result.findings[0]).at;
  }
  return at >= result.load_ended ? -1 : std::max<Nanos>(0, at);
}

ProbeResult ProbeResultOf(const RunResult& result, const Verdict& verdict,
                          const Failure& wanted) {
  ProbeResult sight;
  const Failure own = FailureOf(verdict);
  sight.same = own.id == wanted.id && own.symptom == wanted.symptom;
  // If only this run is stuck, the failure counts as different: a stuck cluster
  // may show violations that do not come from the wanted bug.
  if (own.stuck && !wanted.stuck) sight.same = false;
  if (!sight.same) return sight;
  sight.seen_at = SeenAt(result, verdict, wanted);
  if (const reports::Finding* finding = FindingOf(verdict, wanted)) {
    sight.story_key = KeyNumber(finding->key_text);
    for (const reports::OpIndex op : finding->ops) {
      sight.story.push_back(result.history.op(op).op_id);
    }
  }
  return sight;
}

CapsuleVerdict CapsuleVerdictOf(const JudgedRun& run) {
  const Failure failure = FailureOf(run);
  Nanos at = SeenAt(run.result, run.verdict, failure);
  // A debugger can stop at these even if they come after the load.
  if (const Violation* failing = run.verdict.failing()) {
    const RuleResult& broken = failing->result;
    if (broken.rule == Rule::kNoHalt) at = run.result.halts[broken.evidence].at;
    if (broken.rule == Rule::kAlways)
      at = run.result.invariants[broken.evidence].failure->at;
  }
  return {.violation = failure.id,
          .fingerprint = failure.fingerprint,
          .summary = failure.summary,
          .at = std::max<Nanos>(0, at)};
}

std::string FindingName(const Verdict& verdict, const Failure& failure) {
  std::string name = std::string(KindOf(failure.id));
  const reports::Finding* finding = FindingOf(verdict, failure);
  if (finding != nullptr && KeyNumber(finding->key_text) != ~std::uint64_t{0}) {
    absl::StrAppend(&name, "-", finding->key_text);
  }
  return absl::StrCat(name, "-", failure.fingerprint);
}

}  // namespace wringer::sim

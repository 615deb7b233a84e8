#include "sim/explain/remarks.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "reports/report/format_numbers.h"
#include "sim/explain/explainer.h"
#include "sim/harness/system/system.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

using reports::LineSign;
using Lines = std::vector<reports::VerdictLine>;

bool ShowsViolation(const reports::CheckResult& check, const std::string& id) {
  if (check.status != reports::CheckStatus::kViolated) return false;
  if (check.findings.empty()) return ViolationIdOf(check) == id;
  return absl::c_any_of(check.findings, [&id](const reports::Finding& finding) {
    return ViolationIdOf(finding.kind) == id;
  });
}

void AddRemarkLine(LineSign sign, const char* name, std::string text,
                   Lines* lines) {
  if (!text.empty()) lines->push_back({sign, name, std::move(text), ""});
}

void AddIdleFaultsRemark(const JudgedRun& run, Lines* lines) {
  const FaultsSpec& faults = run.scenario.faults;
  if (faults.random && !faults.timeline.empty() &&
      run.result.ledger.entries().size() == faults.timeline.size()) {
    AddRemarkLine(LineSign::kWarning, "faults",
                  "[faults.random] generated no fault for this seed", lines);
  }
  if (run.verdict.Find(Rule::kBugsAreReached) != nullptr) return;
  for (const auto& [mutant, reached] : run.result.mutants) {
    if (reached > 0) continue;
    AddRemarkLine(LineSign::kWarning, "planted", UnreachedMutantText(mutant),
                  lines);
  }
}

// A halt that fails the run has its own line.
void AddHaltRemarks(const JudgedRun& run, Lines* lines) {
  constexpr std::size_t kMaxShown = 3;
  const bool violated = run.verdict.HasViolation(Info(Rule::kNoHalt).id) ||
                        run.verdict.HasViolation(Info(Rule::kSanitizer).id);
  StringSet told;
  for (const Halt& halt : run.result.halts) {
    std::string text = absl::StrCat(NodeName(halt.node), ": ", halt.Reason());
    if (!told.insert(text).second) continue;
    lines->push_back({LineSign::kWarning, "halted", std::move(text), "",
                      violated || told.size() > kMaxShown
                          ? reports::VerdictLine::kDetail
                          : reports::VerdictLine::kPlain});
  }
}

void AddShortPreloadRemark(const JudgedRun& run, Lines* lines) {
  if (!run.scenario.workload.preload) return;
  const auto written = static_cast<std::uint64_t>(absl::c_count_if(
      run.result.history.ops(), [](const reports::Operation& op) {
        return op.call_ns < 0 && op.outcome == reports::Outcome::kOk;
      }));
  const std::uint64_t keys = run.scenario.workload.keys.count;
  if (written >= keys) return;
  lines->push_back({LineSign::kWarning, "preload",
                    absl::StrCat("only ", reports::CountText(written), " of ",
                                 reports::CountText(keys),
                                 " keys were written before the load"),
                    ""});
}

}  // namespace

std::string UnreachedMutantText(Mutant mutant) {
  return absl::StrCat(Info(mutant).name,
                      " was never reached: this run does not test it");
}

std::string RegressionRemark(const JudgedRun& run) {
  if (!run.scenario.regression) return "";
  const std::string& id = run.scenario.regression->violation;
  const auto shows = [&id](const auto& check) {
    return ShowsViolation(check, id);
  };
  if (absl::c_none_of(run.verdict.checks, shows) ||
      run.verdict.HasViolation(id)) {
    return "";
  }
  return absl::StrCat(id,
                      " appears, but only where it is allowed; to forbid it "
                      "everywhere, configure [expect]");
}

void AddRemarks(const JudgedRun& run, Lines* lines) {
  AddHaltRemarks(run, lines);
  AddShortPreloadRemark(run, lines);
  AddIdleFaultsRemark(run, lines);
  ExplainerOf(run.scenario).AddRemarks(run, lines);
  for (auto& [name, text] :
       SystemOf(run.scenario).Remarks(run.scenario, run.result)) {
    lines->push_back({LineSign::kNeutral, name, std::move(text), ""});
  }
  AddRemarkLine(LineSign::kWarning, "regression", RegressionRemark(run), lines);
}

}  // namespace wringer::sim

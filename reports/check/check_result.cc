#include "reports/check/check_result.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

// Indexes of the faults that were active at some time in [start, end].
std::vector<std::uint32_t> FaultsActiveIn(const History& history,
                                          std::int64_t start,
                                          std::int64_t end) {
  std::vector<std::uint32_t> faults;
  for (std::uint32_t i = 0; i < history.faults().size(); ++i) {
    const FaultWindow& fault = history.faults()[i];
    if (fault.start_ns <= end && fault.stop_ns >= start) faults.push_back(i);
  }
  return faults;
}

}  // namespace

void CheckResult::AddExample(Finding finding) {
  status = CheckStatus::kViolated;
  violations += finding.count;
  for (Finding& example : findings) {
    if (example.kind != finding.kind) continue;
    example.count += finding.count;
    example.counted_all &= finding.counted_all;
    return;
  }
  findings.push_back(std::move(finding));
}

std::string CaseCountText(const Finding& finding) {
  return absl::StrCat(finding.counted_all ? "" : "at least ", finding.count);
}

std::string LinesText(const Finding& finding) {
  if (finding.lines.empty()) return "";
  return absl::StrCat(finding.lines.size() == 1 ? "line " : "lines ",
                      absl::StrJoin(finding.lines, ", "));
}

Slice CheckStatusName(CheckStatus status) {
  switch (status) {
    case CheckStatus::kHolds:
      return "holds";
    case CheckStatus::kViolated:
      return "violated";
    case CheckStatus::kInconclusive:
      return "inconclusive";
    case CheckStatus::kNotApplicable:
      break;
  }
  return "not applicable";
}

void SetUntested(std::string why, CheckResult* result) {
  if (!result->holds()) return;
  result->status = CheckStatus::kNotApplicable;
  result->summary = std::move(why);
}

Slice UntestedOrderReason(bool any_written, bool any_read) {
  if (!any_read) return "nothing was read";
  return any_written ? "no key was both written and read"
                     : "nothing was written";
}

void SortAndTrimFindings(CheckResult* result) {
  std::vector<Finding>& findings = result->findings;
  SortBy(findings,
         [](const Finding& a) { return std::tie(a.at_ns, a.key, a.ops); });
  if (findings.size() > CheckResult::kMaxFindings) {
    findings.resize(CheckResult::kMaxFindings);
  }
}

void CompleteFinding(const History& history, Finding* finding) {
  std::vector<OpIndex>& ops = finding->ops;
  absl::c_sort(ops, [&](OpIndex a, OpIndex b) {
    return std::tie(history.op(a).call_seq, a) <
           std::tie(history.op(b).call_seq, b);
  });
  ops.erase(std::unique(ops.begin(), ops.end()), ops.end());
  finding->key_text = KeyText(history, finding->key);
  if (ops.empty()) return;
  std::int64_t start = history.op(ops[0]).call_ns;
  std::int64_t end = start;
  for (const OpIndex op : ops) {
    start = std::min(start, history.op(op).call_ns);
    end = std::max(end, EndNs(history.op(op)));
  }
  finding->at_ns =
      finding->proof_op == kNoOp ? end : EndNs(history.op(finding->proof_op));
  finding->faults = FaultsActiveIn(history, start, end);
}

void SetVisibleAtEnd(const History& history, Finding* finding) {
  const FinalState& end = history.final_state();
  finding->at_ns = end.converged_ns == kNeverNs
                       ? end.healed_ns
                       : std::max(end.healed_ns, end.converged_ns);
  // The replicas may agree before the last clients of the load are answered.
  for (const Operation& op : history.ops()) {
    if (op.outcome != Outcome::kOk || op.call_ns >= end.healed_ns) continue;
    finding->at_ns = std::max(finding->at_ns, op.return_ns + 1);
  }
  if (finding->ops.empty()) return;
  finding->faults = FaultsActiveIn(history, history.op(finding->ops[0]).call_ns,
                                   finding->at_ns);
}

}  // namespace wringer::reports

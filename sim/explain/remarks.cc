#include "sim/explain/remarks.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "reports/report/figures.h"
#include "sim/harness/system/system.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

using reports::LineSign;
using Lines = std::vector<reports::VerdictLine>;

bool Shows(const reports::CheckResult& check, const std::string& id) {
  if (check.status != reports::CheckStatus::kViolated) return false;
  if (check.findings.empty()) return ViolationIdOf(check) == id;
  return absl::c_any_of(check.findings, [&id](const reports::Finding& finding) {
    return absl::StrCat("safety/", finding.kind) == id;
  });
}

void Tell(LineSign sign, const char* name, std::string text, Lines* lines) {
  if (!text.empty()) lines->push_back({sign, name, std::move(text), ""});
}

void TellIdlePlan(const JudgedRun& run, Lines* lines) {
  const FaultsSpec& faults = run.scenario.faults;
  if (faults.random && !faults.timeline.empty() &&
      run.result.ledger.entries().size() == faults.timeline.size()) {
    Tell(LineSign::kWarning, "faults",
         "[faults.random] drew no fault for this seed", lines);
  }
  if (run.verdict.Find(Rule::kBugsAreReached) != nullptr) return;
  for (const auto& [mutant, reached] : run.result.mutants) {
    if (reached > 0) continue;
    Tell(LineSign::kWarning, "planted", UnreachedText(mutant), lines);
  }
}

void TellShortPreload(const JudgedRun& run, Lines* lines) {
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
                                 " keys were written before the start"),
                    ""});
}

void TellConfigLoss(const JudgedRun& run, Lines* lines) {
  const auto lost = [](const LedgerEntry& entry) {
    return entry.effect.silent_losses > 0 &&
           absl::c_any_of(entry.nodes, IsConfigNode);
  };
  if (absl::c_none_of(run.result.ledger.entries(), lost)) return;
  lines->push_back(
      {LineSign::kWarning, "config service",
       absl::StrCat("it lost data, so it may appoint a primary that lacks "
                    "acknowledged writes",
                    run.result.term_reused
                        ? "; an epoch began twice, and oracles ended there"
                        : ""),
       ""});
}

// Reports how long writes waited for the storage engine, if that was more
// than 1% of the load's duration. This explains slow writes that no fault
// explains.
void TellStalls(const JudgedRun& run, Lines* lines) {
  const NodeMetrics* most = nullptr;
  for (const NodeMetrics& node : run.result.metrics.nodes) {
    if (most == nullptr || node.stalled > most->stalled) most = &node;
  }
  if (most == nullptr || most->stalled * 100 <= run.result.load_ended) return;
  lines->push_back({LineSign::kNeutral, "stalls",
                    absl::StrCat("writes on ", NodeName(most->node), " waited ",
                                 reports::ShortDuration(most->stalled),
                                 " for flushes and merges"),
                    ""});
}

}  // namespace

std::string UnreachedText(Mutant mutant) {
  return absl::StrCat(Info(mutant).name,
                      " was never reached: this run does not test it");
}

std::string ConflictsText(const WriteConflicts& conflicts) {
  std::string text = absl::StrCat(
      conflicts.lost, " of ", conflicts.answered,
      " acknowledged writes gave way to writes that did not know them");
  if (conflicts.changes > 0) {
    absl::StrAppend(&text, "; ", conflicts.changes_missing, " of ",
                    conflicts.changes,
                    " changes of counters and sets are missing");
  }
  if (conflicts.changes_doubled > 0) {
    absl::StrAppend(&text, "; ", Counted(conflicts.changes_doubled, "addition"),
                    " took effect twice");
  }
  if (conflicts.dropped > 0) {
    absl::StrAppend(&text, "; stores dropped ",
                    Counted(conflicts.dropped, "value"),
                    " for others that did not know them");
  }
  if (conflicts.revived > 0) {
    absl::StrAppend(&text, "; ", Counted(conflicts.revived, "value"),
                    " came back after a write had replaced it");
  }
  return text;
}

std::string RegressionRemark(const JudgedRun& run) {
  if (!run.scenario.regression) return "";
  const std::string& id = run.scenario.regression->violation;
  const auto shows = [&id](const auto& check) { return Shows(check, id); };
  if (absl::c_none_of(run.verdict.checks, shows) || run.verdict.Shows(id)) {
    return "";
  }
  return absl::StrCat(id,
                      " appears, but only where it is allowed; to forbid it "
                      "everywhere, say so in [expect]");
}

std::string SnapshotLoopRemark(const RunResult& result) {
  std::uint64_t count = 0;
  for (const auto& [mark, times] : result.marks) {
    if (mark == Mark::kRaftSnapshotInstalled ||
        mark == Mark::kPrimaryBackupSnapshot) {
      count += times;
    }
  }
  if (count < 5 + result.ledger.entries().size()) return "";
  for (const NodeCurve& curve : result.curves.nodes) {
    const Nanos busy = result.curves.bucket *
                       absl::c_count_if(curve.work, [](const NodeWork& work) {
                         return work.received > 0;
                       });
    if (4 * busy < result.load_ended) continue;
    return absl::StrCat("replicas needed ", count, " snapshots, and ",
                        NodeName(curve.node), " spent ",
                        reports::ShortDuration(busy),
                        " receiving them: the leader may delete its log faster "
                        "than a snapshot arrives; see replication.keep_log");
  }
  return "";
}

void AddRemarks(const JudgedRun& run, Lines* lines) {
  TellShortPreload(run, lines);
  TellIdlePlan(run, lines);
  Tell(LineSign::kNeutral, "snapshots", SnapshotLoopRemark(run.result), lines);
  TellConfigLoss(run, lines);
  TellStalls(run, lines);
  for (auto& [name, text] :
       SystemOf(run.scenario).Remarks(run.scenario, run.result)) {
    lines->push_back({LineSign::kNeutral, name, std::move(text), ""});
  }
  Tell(LineSign::kWarning, "regression", RegressionRemark(run), lines);
}

}  // namespace wringer::sim

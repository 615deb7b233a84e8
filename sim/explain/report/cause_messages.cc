#include "sim/explain/report/cause_messages.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/counted.h"
#include "reports/report/format_numbers.h"
#include "sim/explain/report/program.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

// True if run.core has failed nodes before the violation. Each rerun has these
// faults too.
bool FollowsPermanentFaults(const JudgedRun& run) {
  return !run.result.lost_nodes.empty() &&
         run.verdict.principal_violation()->time.to_ns >= run.result.load_ended;
}

// "2 of the 5 faults".
std::string NeededFaultsText(const Causes& causes) {
  const std::size_t needed = causes.faults.size();
  if (needed == 0) return "no fault";
  if (!causes.minimal()) {
    return absl::StrCat("at most ", Pluralize(needed, "fault"),
                        " (the budget ran out before each was tested)");
  }
  if (needed < causes.faults_fired)
    return absl::StrCat(needed, " of the ", causes.faults_fired, " faults");
  return needed == 1   ? "the fault"
         : needed == 2 ? "both faults"
                       : absl::StrCat("all ", needed, " faults");
}

std::string FaultEvidenceText(const Causes& causes) {
  const std::size_t needed = causes.faults.size();
  if (causes.faults_fired == 0) return "";
  if (needed == 0) return " It also occurs without faults.";
  std::string text;
  if (needed < causes.faults_fired) {
    text = absl::StrCat(" ", needed, " of the ", causes.faults_fired,
                        " faults that fired ", needed == 1 ? "is" : "are",
                        " enough to reproduce it.");
  }
  if (!causes.minimal()) return text;
  return absl::StrCat(
      text,
      needed == 1 ? " It does not occur in a run without faults."
                  : " Removing any one of the needed faults prevents it, "
                    "though some may only affect the timing.",
      needed < causes.faults_fired ? " Other faults may also be enough." : "");
}

std::string ExperimentSummaryText(const JudgedRun& run, const Causes& causes) {
  if (causes.runs == 0) return "";
  const Nanos outage = MinOutageToReproduce(run);
  std::string text = absl::StrCat(
      "Wringer repeated the run ", Pluralize(causes.runs, "time"),
      " with changes, looking for ", run.verdict.principal_violation()->id,
      outage == 0
          ? ""
          : " with an outage of at least " + reports::ShortDuration(outage),
      ".", FollowsPermanentFaults(run) ? "" : FaultEvidenceText(causes));
  const std::string shift = reports::ShortDuration(kCrashShift);
  if (causes.timing == TimingSensitivity::kMatters) {
    absl::StrAppend(&text, " The timing of the last crash matters: the run ",
                    "passes if it is moved by ", shift,
                    " in at least one direction.");
  } else if (causes.timing == TimingSensitivity::kDoesNotMatter) {
    absl::StrAppend(&text, " It also occurs if the last crash happens ", shift,
                    " earlier or later.");
  }
  if (causes.depends_on_seed) {
    absl::StrAppend(&text,
                    " It depends on timing: a second seed did not reproduce "
                    "it, so a changed setting may hide it by chance.");
  } else if (causes.failing_seeds > 1) {
    absl::StrAppend(&text, " It also occurs with ",
                    Pluralize(causes.failing_seeds - 1, "other seed"), ".");
  }
  if (!causes.budget_ended) return text;
  return absl::StrCat(text, " The budget ran out before ",
                      causes.minimal() ? "all settings were tried"
                                       : "each suspected fault was tested",
                      "; --reruns allows more runs.");
}

std::string WriteCostText(const WriteCost& then, const WriteCost& now) {
  using reports::ShortDuration;
  if (then.median_latency == 0 || now.median_latency == 0) return "";
  if (now.lost_leader && then.has_leader && !then.lost_leader) {
    return absl::StrCat("In this run, a write then takes ",
                        ShortDuration(then.median_latency), " instead of ",
                        ShortDuration(now.median_latency),
                        ". The faults missed its leader, so it did not "
                        "test its failover.");
  }
  std::vector<std::string> costs;
  for (const auto& [what, cost] :
       {std::pair("a write takes ", &WriteCost::median_latency),
        std::pair("the longest time without writes is ",
                  &WriteCost::longest_outage)}) {
    if (ShortDuration(then.*cost) == ShortDuration(now.*cost)) continue;
    costs.push_back(absl::StrCat(what, ShortDuration(then.*cost),
                                 " instead of ", ShortDuration(now.*cost)));
  }
  if (costs.empty()) return "It has no measurable cost in this run.";
  return absl::StrCat("In this run, ", absl::StrJoin(costs, ", and "), ".");
}

}  // namespace

void FillCauses(const JudgedRun& run, const Causes& causes,
                reports::RunReport* report) {
  using reports::ReportFault;
  for (ReportFault& fault : report->faults) {
    if (!fault.fired() || fault.is_heal()) continue;
    if (FollowsPermanentFaults(run) && fault.from_ns >= run.result.load_ended)
      continue;
    const CausingFault* cause = causes.Find(fault.id);
    fault.necessity = cause == nullptr ? ReportFault::kNotNeeded
                      : cause->proven  ? ReportFault::kNeeded
                                       : ReportFault::kSuspected;
  }
  reports::ReportCauses& out = report->causes;
  out = {.reruns = causes.runs,
         .budget_ended = causes.budget_ended,
         .needed_faults_text = NeededFaultsText(causes),
         .method = ExperimentSummaryText(run, causes)};
  if (FollowsPermanentFaults(run)) out.needed_faults_text += " during the load";
  if (causes.recovers_late)
    out.needed_faults_text.insert(
        0, "a recovery that takes longer than run.settle, after ");
  if (causes.needs_planted_bug) {
    absl::StrAppend(&out.method, " The run passes without its planted bug.");
  }
  out.needed_settings = causes.needed_kernel_choices;
  for (const Prevention& one : causes.preventions) {
    if (!one.needed_setting.empty() && one.runs_repaired == one.runs_tried)
      out.needed_settings.push_back(one.needed_setting);
    std::string detail =
        causes.is_bug
            ? "This only avoids the failure; it does not fix its cause."
            : WriteCostText(one.write_cost, WriteCostOf(run.result));
    if (one.clients > 0) {
      absl::StrAppend(&detail, " The clients then complete less work, so it ",
                      "was also tested with ", one.clients, " clients.");
    }
    out.remedies.push_back({one.change.description, std::move(detail),
                            FormatSetFlags(one.change.settings).substr(1),
                            one.runs_tried, one.runs_repaired});
  }
}

}  // namespace wringer::sim

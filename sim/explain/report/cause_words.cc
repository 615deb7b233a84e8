#include "sim/explain/report/cause_words.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/report/figures.h"
#include "sim/explain/report/program.h"
#include "sim/explain/report/words.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kFaultsNamed = 6;

// "Needed faults: n2 loses power at 1.000 s."
std::string NeededFaultsText(const Ledger& ledger, const Causes& causes) {
  if (causes.faults.empty()) return "No fault is needed.";
  std::vector<std::string> names;
  for (const CausingFault& fault : causes.faults) {
    if (names.size() == kFaultsNamed) {
      names.push_back(
          absl::StrCat("and ", causes.faults.size() - kFaultsNamed, " more"));
      break;
    }
    const LedgerEntry& entry = *ledger.Find(fault.id);
    names.push_back(absl::StrCat(WordsFor(entry).title, " ", FiredText(entry)));
    // It acts in the experiments, where the fault that masked it is gone.
    if (entry.verdict() == FaultVerdict::kMasked) {
      absl::StrAppend(
          &names.back(), " (in this run, ", entry.effect.masked,
          entry.interrupted.empty() ? "" : ", with a thread held at ",
          entry.interrupted, ")");
    }
  }
  return absl::StrCat(causes.minimal() ? "Needed" : "Suspected",
                      names.size() == 1 ? " fault: " : " faults: ",
                      absl::StrJoin(names, "; "), ".");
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

std::string MethodText(const RunResult& result, const Incident& incident,
                       const Causes& causes) {
  if (causes.runs == 0 && !causes.budget_ended) return "";
  const Nanos outage = LeastOutage(result, incident);
  std::string text =
      causes.runs == 0
          ? "Wringer did not repeat the run."
          : absl::StrCat("Wringer repeated the run ",
                         Counted(causes.runs, "time"),
                         " with changes, looking for ", incident.id,
                         outage == 0 ? ""
                                     : " with an outage of at least " +
                                           reports::ShortDuration(outage),
                         ".", FaultEvidenceText(causes));
  const std::string shift = reports::ShortDuration(kCrashShift);
  if (causes.timing == Timing::kMatters) {
    absl::StrAppend(&text, " The timing of the last crash matters: the run ",
                    "passes if it is moved by ", shift,
                    " in at least one direction.");
  } else if (causes.timing == Timing::kDoesNotMatter) {
    absl::StrAppend(&text, " It also occurs if the last crash happens ", shift,
                    " earlier or later.");
  }
  if (causes.depends_on_seed) {
    absl::StrAppend(&text,
                    " It depends on timing: a second seed did not reproduce "
                    "it, so a changed setting may hide it by chance.");
  } else if (causes.seeds > 1) {
    absl::StrAppend(&text, " It also occurs with ",
                    Counted(causes.seeds - 1, "other seed"), ".");
  }
  if (!causes.budget_ended) return text;
  return absl::StrCat(text, " The budget ran out before ",
                      causes.minimal() ? "all settings were tried"
                                       : "each suspected fault was tested",
                      "; --cause-runs allows more runs.");
}

std::string WriteCostText(const WriteCost& then, const WriteCost& now) {
  using reports::ShortDuration;
  if (then.write == 0 || now.write == 0) return "";
  if (now.lost_leader && then.has_leader && !then.lost_leader) {
    return absl::StrCat("A write then takes ", ShortDuration(then.write),
                        " instead of ", ShortDuration(now.write),
                        ". The faults missed its leader, so this run did not "
                        "test its failover.");
  }
  if (ShortDuration(then.write) == ShortDuration(now.write) &&
      ShortDuration(then.outage) == ShortDuration(now.outage)) {
    return "It has no measurable cost in this run.";
  }
  return absl::StrCat("A write then takes ", ShortDuration(then.write),
                      " instead of ", ShortDuration(now.write),
                      ", and the longest time without writes is ",
                      ShortDuration(then.outage), " instead of ",
                      ShortDuration(now.outage), ".");
}

}  // namespace

reports::ReportCauses ReportCausesOf(const JudgedRun& run,
                                     const Incident& incident,
                                     const Causes& causes) {
  reports::ReportCauses out{
      .needed = NeededFaultsText(run.result.ledger, causes),
      .method = MethodText(run.result, incident, causes)};
  if (!run.result.lost.empty() && incident.at >= run.result.load_ended) {
    if (causes.faults.empty()) out.needed = "No planned fault is needed.";
    absl::StrAppend(&out.needed, " At the end of the load, ",
                    NodeNames(run.result.lost),
                    " failed permanently, as configured by run.core.");
  }
  if (causes.needs_planted_bug) {
    absl::StrAppend(&out.method, " The run passes without its planted bug.");
  }
  std::vector<std::string> settings;
  for (const Prevention& one : causes.preventions) {
    if (!one.needed_setting.empty()) settings.push_back(one.needed_setting);
    std::string detail =
        causes.bug ? "This only avoids the failure; it does not fix its cause."
                   : WriteCostText(one.price, WriteCostOf(run.result));
    if (one.clients > 0) {
      absl::StrAppend(&detail, " The clients then complete less work, so it ",
                      "was also tested with ", one.clients, " clients.");
    }
    out.remedies.push_back({one.change.text, std::move(detail),
                            SetFlags(one.change.settings).substr(1)});
  }
  if (!settings.empty()) {
    const std::string needed = absl::StrCat(
        settings.size() == 1 ? "Needed setting: " : "Needed settings: ",
        absl::StrJoin(settings, "; "), ".");
    // What is needed comes before what is not.
    out.needed =
        causes.faults.empty()
            ? absl::StrCat(needed, " ",
                           absl::StrReplaceAll(
                               out.needed, {{"No fault", "No planned fault"}}))
            : absl::StrCat(out.needed, " ", needed);
  }
  return out;
}

std::string CausesText(const reports::ReportCauses& causes,
                       const std::string& why, const reports::Style& style) {
  if (causes.needed.empty()) return "";
  std::string text =
      absl::StrCat("\n", style.Paint(reports::Color::kBold, "Causes"), "\n");
  for (const std::string& part : {why, causes.needed, causes.method}) {
    if (part.empty()) continue;
    for (const std::string& line : reports::Fold(part, style.Columns() - 2)) {
      absl::StrAppend(&text, "  ", line, "\n");
    }
  }
  for (const reports::ReportRemedy& remedy : causes.remedies) {
    absl::StrAppend(&text, "  Prevented by ", remedy.settings, "\n");
  }
  if (causes.observations.empty()) return text;
  absl::StrAppend(&text, "\n",
                  style.Paint(reports::Color::kBold, "Observations"), "\n");
  for (const reports::ReportObservation& one : causes.observations) {
    for (const auto& line :
         reports::Fold(one.title + ":", style.Columns() - 2)) {
      absl::StrAppend(&text, "  ", line, "\n");
    }
    // Log lines are not wrapped, so that they can be searched for.
    for (const std::string& line : one.lines)
      absl::StrAppend(&text, "    ", line, "\n");
  }
  return text;
}

}  // namespace wringer::sim

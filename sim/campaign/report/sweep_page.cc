// Writes the result of a sweep as an HTML page: its failures first, then the
// properties, and which faults and marks the runs reached.
#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "reports/render/html.h"
#include "reports/render/html_text.h"
#include "sim/campaign/report/left_out_messages.h"
#include "sim/campaign/report/sweep_messages.h"
#include "sim/campaign/report/sweep_properties.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/explain/finding.h"
#include "sim/explain/report/program.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

using reports::HtmlEscaped;
using reports::InTag;

std::string PageHeader(const SweepOutcome& o) {
  std::vector<std::string> files;
  for (const PlannedScenario& planned : o.plan->scenarios()) {
    if (planned.unfuzzed_path.empty() && !planned.is_kept())
      files.push_back(planned.path);
  }
  const ExitCode code = o.exit_code();
  const auto [word, reason] = HeadlineOf(o);
  const std::vector<std::string> unchecked = UncheckedRuleLines(o);
  return absl::StrCat(
      "<header>\n<p class=\"ids\">", InTag("span", AbbreviatedList(files)), " ",
      InTag("span", BuildLine()),
      "</p>\n<div class=\"verdict\"><span class=\"flag",
      code == kHeld || code == kInconclusive ? "" : " fail", "\">", word,
      "</span>", InTag("h1", reason.empty() ? "No failure" : reason), "\n",
      InTag("p", absl::StrCat(Plural(o.tally->runs, "run"), ": ",
                              SweepCounts(o), ". ", SweepTime(o), ".")),
      unchecked.empty() || !o.failures.empty()
          ? ""
          : InTag("p", absl::StrCat("Not checked: ",
                                    absl::StrJoin(unchecked, ", "), ".")),
      "</div>\n<div class=\"repro\">", InTag("span", "Repeat the sweep"),
      InTag("code", o.command), "</div>\n</header>\n");
}

// Empty unless the file exists below `folder`.
std::string LinkTo(const std::string& file, Slice text,
                   const std::string& folder) {
  std::error_code error;
  if (!std::filesystem::exists(file, error)) return "";
  const std::filesystem::path path =
      std::filesystem::relative(file, folder.empty() ? "." : folder, error);
  if (path.empty() || *path.begin() == "..") return "";
  const std::string url = absl::StrReplaceAll(
      path.string(), {{"%", "%25"}, {"#", "%23"}, {"?", "%3F"}, {":", "%3A"}});
  return absl::StrCat("<a href=\"", HtmlEscaped(url), "\">", text, "</a> ");
}

std::string FailureDetailsHtml(const SweepOutcome& o,
                               const FailureBucket& bucket) {
  std::string out =
      "<details><summary>The runs as they were found, and the "
      "signature</summary><ol>";
  for (const FailureExample& one : bucket.examples) {
    absl::StrAppend(&out, "<li>", HtmlEscaped(one.summary), "<br>",
                    InTag("code", ReplayCommandOf(o, {one.seed, one.scenario})),
                    "</li>");
  }
  absl::StrAppend(&out, "</ol><p>",
                  InTag("code", SignatureText(bucket.signature)), "</p>");
  if (!bucket.also.empty())
    out += InTag(
        "p", "Also violated: " + absl::StrJoin(OtherViolations(bucket), ", "));
  return out + "</details>";
}

std::string FailuresHtml(const SweepOutcome& o, const std::string& folder) {
  if (o.failures.empty()) return "";
  std::string out =
      absl::StrCat("<section class=\"sweep\">",
                   InTag("h2", Plural(o.failures.size(), "failure")), "\n");
  for (const SweepFailure& failure : o.failures) {
    const std::string story = StoryText(failure);
    absl::StrAppend(
        &out, "<article class=\"failure\">", InTag("h3", failure.headline),
        "<p>Seen ", HtmlEscaped(OccurrenceText(o, *failure.bucket)), ". ",
        LinkTo(failure.directory + "/report.html", "See what happened", folder),
        LinkTo(failure.directory + "/bug-report.md", "Bug report", folder),
        LinkTo(failure.directory + "/" + kCapsuleFile, "Scenario", folder),
        "</p>\n", story.empty() ? "" : InTag("pre", story),
        "<div class=\"repro\">", InTag("span", "Repeat"),
        InTag("code", ReplayCommand(failure.directory)), "</div>",
        FailureDetailsHtml(o, *failure.bucket), "</article>\n");
  }
  return out + "</section>\n";
}

// Empty if there are no items.
std::string ListSection(Slice title, const std::vector<std::string>& items) {
  if (items.empty()) return "";
  std::string out =
      absl::StrCat("<section class=\"sweep\">", InTag("h2", title), "\n<ul>\n");
  for (const std::string& item : items)
    absl::StrAppend(&out, InTag("li", item), "\n");
  return out + "</ul></section>\n";
}

std::string RemarksHtml(const SweepOutcome& o) {
  std::vector<std::string> undecided;
  for (const UndecidedRun& run : o.tally->undecided) {
    undecided.push_back(absl::StrCat(
        run.summary,
        ". Repeat: ", ReplayCommandOf(o, {run.seed, run.scenario})));
  }
  if (o.tally->inconclusive > undecided.size()) {
    undecided.push_back(absl::StrCat(
        "and ", CountText(o.tally->inconclusive - undecided.size()), " more"));
  }
  std::vector<std::string> problems;
  for (const SweepProblem& problem : SweepProblems(o))
    problems.push_back(absl::StrCat(problem.label, ": ", problem.text, "."));
  return absl::StrCat(ListSection("Runs without a verdict", undecided),
                      ListSection("Problems with the sweep", problems),
                      o.divergence.empty() ? "" : InTag("pre", o.divergence),
                      ListSection("Warnings", SweepWarnings(o)),
                      ListSection("Known failures", KnownFailures(o)),
                      ListSection("Faults left out", LeftOutLines(o)),
                      ListSection("Notes", SweepNotes(o)));
}

std::string FaultsHtml(const SweepOutcome& o) {
  if (o.tally->faults.empty()) return "";
  std::string out =
      "<section><h2 id=\"faults\">Faults</h2>\n<table "
      "aria-labelledby=\"faults\"><thead><tr><th>kind</th><th>planned</th>"
      "<th>fired</th><th>had an effect</th></tr></thead><tbody>\n";
  for (const auto& [kind, n] : o.tally->faults) {
    absl::StrAppend(&out, "<tr>", InTag("th", kind),
                    InTag("td", CountText(n.planned)),
                    InTag("td", CountText(n.fired)),
                    InTag("td", CountText(n.effective)), "</tr>\n");
  }
  return absl::StrCat(out, "</tbody></table></section>\n");
}

// Lists the rarest marks first, because the sweep tests their code least.
std::string MarksHtml(const SweepOutcome& o) {
  std::vector<std::pair<std::uint64_t, std::string>> marks;
  for (const auto& [mark, runs] : o.tally->marks)
    marks.emplace_back(runs, mark);
  absl::c_sort(marks);
  std::size_t possible = 0;
  const std::vector<std::string> missing =
      MarksNotReached(*o.plan, *o.tally, &possible);
  if (marks.empty() && missing.empty()) return "";
  std::string out = absl::StrCat(
      "<section><h2 id=\"marks\">Coverage probes</h2>\n<details><summary>",
      marks.size(),
      " reached</summary><table "
      "aria-labelledby=\"marks\"><thead><tr><th>probe</th><th>reached in</th>"
      "</tr></thead><tbody>\n");
  for (const auto& [runs, mark] : marks) {
    absl::StrAppend(&out, "<tr>", InTag("th", mark),
                    InTag("td", Plural(runs, "run")), "</tr>\n");
  }
  absl::StrAppend(&out, "</tbody></table></details>\n");
  if (!missing.empty()) {
    absl::StrAppend(&out, "<details><summary>", missing.size(), " of ",
                    possible, " probes not reached</summary>",
                    InTag("p", absl::StrJoin(missing, ", ")), "</details>\n");
  }
  return absl::StrCat(out, "</section>\n");
}

}  // namespace

std::string SweepPage(const SweepOutcome& o, const std::string& folder) {
  return reports::FilledTemplate(
      InTag("title", SweepVerdict(o)),
      absl::StrCat("<main>\n", PageHeader(o), FailuresHtml(o, folder),
                   RemarksHtml(o), PropertiesHtml(o), CoverageHtml(*o.tally),
                   "<div class=\"two\">\n", FaultsHtml(o), MarksHtml(o),
                   "</div>\n</main>\n"));
}

}  // namespace wringer::sim

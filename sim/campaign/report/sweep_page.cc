// Writes the result of a sweep as an HTML page: the failure buckets, how many
// runs it takes to find each, and which faults and marks the runs reached.
#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/render/html.h"
#include "reports/render/html_text.h"
#include "sim/campaign/report/sweep_properties.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

using reports::HtmlEscaped;
using reports::InTag;
using sim::ComparedKind;
using sim::KindStatus;

// "a.toml, b.toml and 3 more".
std::string ScenariosOf(const sim::SweepOutcome& o) {
  constexpr std::size_t kNamed = 3;
  const std::vector<sim::PlannedScenario>& all = o.plan->scenarios();
  std::string text;
  for (std::size_t i = 0; i < std::min(kNamed, all.size()); ++i) {
    absl::StrAppend(&text, i == 0 ? "" : ", ", all[i].path);
  }
  if (all.size() > kNamed) {
    absl::StrAppend(&text, " and ", all.size() - kNamed, " more");
  }
  return text;
}

std::string PageHeader(const sim::SweepOutcome& o) {
  const sim::ExitCode code = o.exit_code();
  const std::string verdict = SweepVerdict(o);
  const char* const flag = verdict.starts_with("EXPECTED")
                               ? "<span class=\"flag fail\">VIOLATION</span>"
                           : code == sim::kHeld
                               ? "<span class=\"flag\">\u2713 PASS</span>"
                           : code == sim::kInconclusive
                               ? "<span class=\"flag\">? INCONCLUSIVE</span>"
                               : "<span class=\"flag fail\">\u2717 FAIL</span>";
  const sim::Tally& t = *o.tally;
  const std::vector<std::string> never = t.NeverChecked();
  // In "FAIL   2 failure buckets", skip the first word: `flag` already shows
  // it.
  const std::size_t rest = verdict.find("   ");
  const std::string head =
      rest == std::string::npos ? "No failure" : verdict.substr(rest + 3);
  return absl::StrCat(
      "<header>\n<p class=\"ids\">", InTag("span", ScenariosOf(o)), " ",
      InTag("span", sim::BuildLine()), "</p>\n<div class=\"verdict\">", flag,
      InTag("h1", head), "\n",
      InTag("p", absl::StrCat(sim::Plural(t.runs, "run"), ": ", SweepCounts(o),
                              ". ", SweepSpeed(o), ".")),
      never.empty() ? ""
                    : InTag("p", absl::StrCat("Not tested in any run: ",
                                              absl::StrJoin(never, ", "), ".")),
      "</div>\n<div class=\"repro\">", InTag("span", "Repeat"),
      InTag("code", o.command), "</div>\n</header>\n");
}

// "1 in 23": how many runs a sweep needs to find this kind, on average.
std::string Rarity(const sim::SweepOutcome& o, const sim::FailureKind& kind) {
  return absl::StrCat("1 in ", sim::CountText(std::max<std::uint64_t>(
                                   1, o.tally->runs / kind.count)));
}

std::string KindRow(const sim::SweepOutcome& o, const ComparedKind& listed,
                    const std::string& folder) {
  const sim::FailureKind& kind = listed.kind;
  std::string out = absl::StrCat(
      listed.status == KindStatus::kGone ? "<tr>" : "<tr class=\"bad\">",
      "<td>", InTag("b", sim::KindStatusName(listed.status)), "</td><td>",
      InTag("b", kind.Name()), "<br>", HtmlEscaped(kind.summary));
  if (const auto page = o.pages.find(listed.Id()); page != o.pages.end()) {
    absl::StrAppend(
        &out, " <a href=\"",
        HtmlEscaped(std::filesystem::proximate(page->second, folder).string()),
        "\">See what happened</a>");
  }
  const auto replay = o.replays.find(listed.Id());
  if (replay != o.replays.end()) {
    absl::StrAppend(&out, "<br>", InTag("code", replay->second));
  }
  for (const std::string& line : BucketTraits(kind)) {
    absl::StrAppend(&out, "<br>", HtmlEscaped(line));
  }
  if (kind.examples.size() > 1) {
    out += "<details><summary>Examples, most severe first</summary><ol>";
    for (const sim::FailureExample& one : kind.examples) {
      absl::StrAppend(&out, "<li>", HtmlEscaped(one.summary), "<br>",
                      InTag("code", ReplayOf(o, {one.seed, one.scenario})),
                      "</li>");
    }
    out += "</ol></details>";
  }
  return absl::StrCat(
      out, "</td>",
      listed.status == KindStatus::kGone
          ? "<td></td><td></td>"
          : absl::StrCat(InTag("td", sim::CountText(kind.count)),
                         InTag("td", Rarity(o, kind))),
      "</tr>\n");
}

std::string Kinds(const sim::SweepOutcome& o, const std::string& folder) {
  if (o.kinds.empty()) return "";
  std::string out =
      "<section class=\"kinds\"><h2 id=\"kinds\">Failure buckets</h2>\n"
      "<table aria-labelledby=\"kinds\"><thead><tr><th>since the last sweep"
      "</th><th>what happened, and how to reproduce it</th><th>runs</th>"
      "<th>seeds until found</th></tr></thead><tbody>\n";
  for (const ComparedKind& kind : o.kinds) {
    absl::StrAppend(&out, KindRow(o, kind, folder));
  }
  return absl::StrCat(out, "</tbody></table></section>\n");
}

std::string Undecided(const sim::SweepOutcome& o) {
  const std::vector<sim::UndecidedRun>& runs = o.tally->undecided;
  if (runs.empty()) return "";
  std::string out = "<section><h2>Runs without a verdict</h2>\n<ul>\n";
  for (std::size_t i = 0; i < runs.size(); ++i) {
    absl::StrAppend(&out, "<li>", HtmlEscaped(runs[i].summary));
    if (i < o.undecided_replays.size()) {
      absl::StrAppend(&out, "<br>", InTag("code", o.undecided_replays[i]));
    }
    absl::StrAppend(&out, "</li>\n");
  }
  if (o.tally->inconclusive > runs.size()) {
    absl::StrAppend(&out, "<li>and ",
                    sim::CountText(o.tally->inconclusive - runs.size()),
                    " more</li>\n");
  }
  return absl::StrCat(out, "</ul></section>\n");
}

std::string SelfTest(const sim::SweepOutcome& o) {
  std::vector<std::string> lines;
  for (const std::string& gap : NotTested(o)) {
    lines.push_back(absl::StrCat("Not tested: ", gap, "."));
  }
  for (const std::string& problem : CoverageGaps(o)) {
    lines.push_back(absl::StrCat("Not covered: ", problem, "."));
  }
  for (const std::string& name : o.unstable) {
    lines.push_back(absl::StrCat("Not deterministic: a second run of ", name,
                                 " had a different digest."));
  }
  if (lines.empty()) return "";
  std::string out = "<section><h2>Problems with the sweep</h2>\n<ul>\n";
  for (const std::string& line : lines) {
    absl::StrAppend(&out, InTag("li", line), "\n");
  }
  return absl::StrCat(out, "</ul></section>\n");
}

std::string Faults(const sim::SweepOutcome& o) {
  if (o.tally->faults.empty()) return "";
  std::string out =
      "<section><h2 id=\"faults\">Faults</h2>\n<table "
      "aria-labelledby=\"faults\"><thead><tr><th>kind</th><th>planned</th>"
      "<th>fired</th><th>had an effect</th></tr></thead><tbody>\n";
  for (const auto& [kind, n] : o.tally->faults) {
    absl::StrAppend(&out, "<tr>", InTag("th", kind),
                    InTag("td", sim::CountText(n.planned)),
                    InTag("td", sim::CountText(n.fired)),
                    InTag("td", sim::CountText(n.effective)), "</tr>\n");
  }
  return absl::StrCat(out, "</tbody></table></section>\n");
}

// Lists the rarest marks first, because the sweep tests their code least.
std::string RarePaths(const sim::SweepOutcome& o) {
  std::vector<std::pair<std::uint64_t, std::string>> marks;
  for (const auto& [mark, runs] : o.tally->marks)
    marks.emplace_back(runs, mark);
  absl::c_sort(marks);
  std::size_t possible = 0;
  const std::vector<std::string> missing =
      sim::MarksNotReached(*o.plan, *o.tally, &possible);
  if (marks.empty() && missing.empty()) return "";
  std::string out =
      "<section><h2 id=\"marks\">Coverage probes</h2>\n<table "
      "aria-labelledby=\"marks\"><thead><tr><th>probe</th><th>reached in</th>"
      "</tr></thead><tbody>\n";
  for (const auto& [runs, mark] : marks) {
    absl::StrAppend(&out, "<tr>", InTag("th", mark),
                    InTag("td", sim::Plural(runs, "run")), "</tr>\n");
  }
  absl::StrAppend(&out, "</tbody></table>\n");
  if (!missing.empty()) {
    absl::StrAppend(&out, "<details><summary>", missing.size(), " of ",
                    possible, " probes not reached</summary>",
                    InTag("p", absl::StrJoin(missing, ", ")), "</details>\n");
  }
  return absl::StrCat(out, "</section>\n");
}

}  // namespace

std::string SweepPage(const sim::SweepOutcome& o, const std::string& folder) {
  const std::string data =
      o.folder.empty() ? "" : absl::StrCat("Data: ", o.folder, "/summary.json");
  return reports::FilledTemplate(
      absl::StrCat("<title>", HtmlEscaped(SweepVerdict(o)), "</title>"),
      absl::StrCat("<main>\n", PageHeader(o), Kinds(o, folder), Undecided(o),
                   SelfTest(o), PropertiesHtml(o), CoverageHtml(*o.tally),
                   "<div class=\"two\">\n", Faults(o), RarePaths(o), "</div>\n",
                   data.empty() ? "" : "<p class=\"note\">", HtmlEscaped(data),
                   data.empty() ? "" : "</p>\n", "</main>\n"));
}

}  // namespace wringer::cli

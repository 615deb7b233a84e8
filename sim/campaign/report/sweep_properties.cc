#include "sim/campaign/report/sweep_properties.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "reports/render/html_text.h"
#include "reports/report/figures.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/explain/report/program.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::cli {
namespace {

struct PropertyRow {
  std::string name;
  std::string guarantee;  // empty for an assertion
  sim::PropertyTally results;
  std::uint64_t untested = 0;

  // A `sometimes` assertion cannot fail in one run, only in the whole sweep.
  bool fails() const {
    return results.failed > 0 || (results.passed == 0 &&
                                  Slice(name).find(sim::kSometimesPrefix) == 0);
  }
  const char* status() const {
    if (fails()) return "failing";
    if (results.allowed > 0) return "allowed";
    return results.passed == 0 ? "untested" : "passing";
  }
};

std::vector<PropertyRow> PropertyRows(const sim::Tally& tally) {
  std::vector<PropertyRow> rows;
  for (const auto& [name, results] : tally.properties) {
    PropertyRow row{
        name, "", results,
        tally.runs - results.passed - results.failed - results.allowed};
    for (std::size_t i = 0; i < sim::kRuleCount; ++i) {
      const sim::RuleInfo& rule = Info(sim::Rule(i));
      if (rule.id == name)
        row.guarantee = absl::StrCat("requires that ", rule.guarantee);
    }
    rows.push_back(std::move(row));
  }
  std::ranges::stable_sort(rows, {}, [](const PropertyRow& row) {
    return std::tuple(!row.fails(), row.results.allowed == 0,
                      row.results.passed > 0);
  });
  return rows;
}

std::string ExampleHtml(const sim::SweepOutcome& o, Slice label,
                        const std::optional<sim::RunName>& run) {
  if (!run) return "";
  return absl::StrCat(
      "<details><summary>", label, " seed ", sim::SeedName(run->first),
      o.plan->scenarios().size() > 1
          ? " of " + reports::InTag("span", run->second)
          : "",
      "</summary>", reports::InTag("code", ReplayOf(o, *run)), "</details>");
}

// A step chart. Both axes start at 0.
std::string CoverageChart(const sim::CoverageCurve& curve, std::uint64_t runs) {
  constexpr std::uint64_t kLeft = 36, kRight = 310, kTop = 10, kBottom = 110;
  const std::uint64_t items = curve.runs.size();
  std::string path = absl::StrCat("M", kLeft, " ", kBottom);
  for (std::uint64_t i = 0; i < items; ++i) {
    absl::StrAppend(&path, "H", kLeft + (kRight - kLeft) * curve.runs[i] / runs,
                    "V", kBottom - (kBottom - kTop) * (i + 1) / items);
  }
  const auto label = [](std::uint64_t x, std::uint64_t y, Slice text) {
    return absl::StrCat("<text x=\"", x, "\" y=\"", y,
                        "\" text-anchor=\"end\">", text, "</text>");
  };
  const std::string caption =
      absl::StrCat(curve.name, ": ", items, ", the last new one in run ",
                   reports::CountText(curve.runs.back()));
  return absl::StrCat(
      "<figure><svg viewBox=\"0 0 320 130\" role=\"img\" aria-label=\"",
      caption, "\"><path class=\"axis\" d=\"M", kLeft, " ", kTop, "V", kBottom,
      "H", kRight, "\"/><path class=\"curve\" d=\"", path, "H", kRight, "\"/>",
      label(kLeft - 6, kTop + 4, reports::CountText(items)),
      label(kLeft - 6, kBottom + 4, "0"),
      label(kRight, kBottom + 16, sim::Plural(runs, "run")), "</svg>",
      reports::InTag("figcaption", caption), "</figure>\n");
}

}  // namespace

std::string PropertiesHtml(const sim::SweepOutcome& o) {
  using reports::InTag;
  if (o.tally->properties.empty()) return "";
  std::string out =
      "<section class=\"kinds properties\"><h2 id=\"properties\">Properties"
      "</h2>\n<table aria-labelledby=\"properties\"><thead><tr><th>status</th>"
      "<th>rule or assertion</th><th>runs passed</th><th>failed</th>"
      "<th>violated but allowed</th>"
      "<th>untested</th><th>examples</th></tr></thead><tbody>\n";
  for (const PropertyRow& row : PropertyRows(*o.tally)) {
    absl::StrAppend(&out, row.fails() ? "<tr class=\"bad\">" : "<tr>",
                    InTag("td", row.status()), "<td>", InTag("b", row.name),
                    " ", InTag("span", row.guarantee), "</td>",
                    InTag("td", reports::CountText(row.results.passed)),
                    InTag("td", reports::CountText(row.results.failed)),
                    InTag("td", reports::CountText(row.results.allowed)),
                    InTag("td", reports::CountText(row.untested)), "<td>",
                    ExampleHtml(o, "fails:", row.results.first_failed),
                    ExampleHtml(o, "passes:", row.results.first_passed),
                    "</td></tr>\n");
  }
  return out + "</tbody></table></section>\n";
}

std::string PropertiesMarkdown(const sim::SweepOutcome& o) {
  if (o.tally->properties.empty()) return "";
  std::string out =
      "\n<details><summary>Properties</summary>\n\n"
      "| status | rule or assertion | runs passed | failed | violated but "
      "allowed | untested | "
      "example seed |\n|---|---|---|---|---|---|---|\n";
  for (const PropertyRow& row : PropertyRows(*o.tally)) {
    const auto& example = row.results.first_failed ? row.results.first_failed
                                                   : row.results.first_passed;
    absl::StrAppend(&out, "| ", row.status(), " | ",
                    absl::StrReplaceAll(row.name, {{"|", "\\|"}, {"<", "\\<"}}),
                    " | ", row.results.passed, " | ", row.results.failed, " | ",
                    row.results.allowed, " | ", row.untested, " | ",
                    example ? sim::SeedName(example->first) : "", " |\n");
  }
  return out + "\n</details>\n";
}

void WriteProperties(const sim::SweepOutcome& o, reports::JsonWriter* json) {
  const auto example = [json](Slice key, const auto& run) {
    if (!run) return;
    json->Key(key).Object().Field("scenario", run->second);
    json->Field("seed", sim::SeedName(run->first)).End();
  };
  json->Key("properties").Array();
  for (const PropertyRow& row : PropertyRows(*o.tally)) {
    json->Object().Field("name", row.name).Field("status", row.status());
    json->Field("passed", row.results.passed)
        .Field("failed", row.results.failed);
    json->Field("allowed", row.results.allowed).Field("untested", row.untested);
    example("passing_example", row.results.first_passed);
    example("failing_example", row.results.first_failed);
    json->End();
  }
  json->End().Key("coverage_over_time").Object();
  for (const sim::CoverageCurve& curve : o.tally->CoverageOverTime()) {
    json->Key(curve.name).Array();
    for (const std::uint64_t runs : curve.runs) json->Uint(runs);
    json->End();
  }
  json->End();
}

std::string CoverageHtml(const sim::Tally& tally) {
  std::string charts;
  for (const sim::CoverageCurve& curve : tally.CoverageOverTime()) {
    charts += CoverageChart(curve, tally.runs);
  }
  if (charts.empty()) return "";
  return absl::StrCat(
      "<section class=\"kinds\"><h2>Coverage over time</h2>\n"
      "<p class=\"note\">Runs are ordered by seed. If a curve is still rising "
      "at the end, a longer sweep will cover more.</p>\n"
      "<div class=\"coverage\">",
      charts, "</div></section>\n");
}

}  // namespace wringer::cli

#include "sim/campaign/report/sweep_properties.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/render/bug_report.h"
#include "reports/render/html_text.h"
#include "reports/report/format_numbers.h"
#include "sim/campaign/report/sweep_messages.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/explain/report/program.h"
#include "sim/scenario/rules/rules.h"

namespace wringer::sim {
namespace {

struct PropertyRow {
  std::string name;
  std::string guarantee;  // empty for an assertion
  PropertyTally results;
  std::uint64_t untested = 0;

  // A `sometimes` assertion cannot fail in one run, only in the whole sweep.
  bool fails() const {
    return results.failed > 0 ||
           (results.passed == 0 && Slice(name).find(kSometimesPrefix) == 0);
  }
  bool is_violated() const {
    return fails() || results.known + results.allowed > 0;
  }
  // A run that shows the status.
  const std::optional<RunKey>& example() const {
    for (const auto* run : {&results.first_failed, &results.first_known,
                            &results.first_allowed}) {
      if (*run) return *run;
    }
    return results.first_passed;
  }
  const char* status() const {
    if (fails()) return "failing";
    if (results.known > 0) return "known";
    if (results.allowed > 0) return "allowed";
    return results.passed == 0 ? "untested" : "passing";
  }
};

std::vector<PropertyRow> PropertyRows(const Tally& tally) {
  std::vector<PropertyRow> rows;
  for (const auto& [name, results] : tally.properties) {
    PropertyRow row{name, "", results,
                    tally.runs - results.passed - results.failed -
                        results.known - results.allowed};
    for (std::size_t i = 0; i < kRuleCount; ++i) {
      const RuleInfo& rule = Info(Rule(i));
      if (rule.id == name)
        row.guarantee = absl::StrCat("requires that ", rule.guarantee);
    }
    rows.push_back(std::move(row));
  }
  std::ranges::stable_sort(rows, {}, [](const PropertyRow& row) {
    return std::tuple(!row.fails(), row.results.known == 0,
                      row.results.allowed == 0, row.results.passed > 0);
  });
  return rows;
}

// "96 passed, 3 failed, 1 untested".
std::string ResultsText(const PropertyRow& row) {
  std::vector<std::string> parts;
  for (const auto& [count, name] :
       {std::pair(row.results.failed, " failed"),
        std::pair(row.results.known, " known"),
        std::pair(row.results.allowed, " permitted"),
        std::pair(row.results.passed, " passed"),
        std::pair(row.untested, " untested")}) {
    if (count > 0) parts.push_back(CountText(count) + name);
  }
  return absl::StrJoin(parts, ", ");
}

std::string PropertyRowHtml(const SweepOutcome& o, const PropertyRow& row) {
  using reports::InTag;
  std::string example;
  if (const auto& run = row.example()) {
    example =
        absl::StrCat("<details>", InTag("summary", RunText(o, *run)),
                     InTag("code", ReplayCommandOf(o, *run)), "</details>");
  }
  return absl::StrCat(row.fails() ? "<tr class=\"bad\">" : "<tr>", "<td>",
                      InTag("b", row.name), " ", InTag("span", row.guarantee),
                      "</td>", InTag("td", ResultsText(row)), "<td>", example,
                      "</td></tr>\n");
}

std::string PropertyGroupHtml(const SweepOutcome& o, Slice title, bool open,
                              const std::vector<PropertyRow>& rows) {
  if (rows.empty()) return "";
  std::string out = absl::StrCat(
      "<details", open ? " open" : "", "><summary>", title, ": ", rows.size(),
      "</summary>\n<table aria-label=\"", title,
      "\"><thead><tr><th>rule or "
      "assertion</th><th>runs</th><th>example</th></tr></thead><tbody>\n");
  for (const PropertyRow& row : rows) out += PropertyRowHtml(o, row);
  return out + "</tbody></table></details>\n";
}

// A step chart. Both axes start at 0.
std::string CoverageChart(const CoverageCurve& curve, std::uint64_t runs) {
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
      label(kRight, kBottom + 16, Plural(runs, "run")), "</svg>",
      reports::InTag("figcaption", caption), "</figure>\n");
}

}  // namespace

std::string PropertiesHtml(const SweepOutcome& o) {
  if (o.tally->properties.empty()) return "";
  std::vector<PropertyRow> failing, permitted, untested, passing;
  for (PropertyRow& row : PropertyRows(*o.tally)) {
    auto& group = row.fails()               ? failing
                  : row.is_violated()       ? permitted
                  : row.results.passed == 0 ? untested
                                            : passing;
    group.push_back(std::move(row));
  }
  return absl::StrCat(
      "<section class=\"sweep properties\"><h2>Properties</h2>\n",
      PropertyGroupHtml(o, "Failing", true, failing),
      PropertyGroupHtml(o, "Violated, but permitted or known", true, permitted),
      PropertyGroupHtml(o, "Not tested in any run", false, untested),
      PropertyGroupHtml(o, "Passing", false, passing), "</section>\n");
}

std::string PropertiesMarkdown(const SweepOutcome& o) {
  if (o.tally->properties.empty()) return "";
  std::string out =
      "\n<details><summary>Properties</summary>\n\n"
      "| status | rule or assertion | runs | example |\n|---|---|---|---|\n";
  for (const PropertyRow& row : PropertyRows(*o.tally)) {
    absl::StrAppend(
        &out, "| ", row.status(), " | ", reports::EscapeMarkdown(row.name),
        " | ", ResultsText(row), " | ",
        row.example() ? reports::EscapeMarkdown(RunText(o, *row.example()))
                      : "",
        " |\n");
  }
  return out + "\n</details>\n";
}

void WriteProperties(const SweepOutcome& o, reports::JsonWriter* json) {
  const auto example = [json](Slice key, const auto& run) {
    if (!run) return;
    json->Key(key).Object().Field("scenario", run->second);
    json->Field("seed", SeedText(run->first)).End();
  };
  json->Key("properties").Array();
  for (const PropertyRow& row : PropertyRows(*o.tally)) {
    json->Object().Field("name", row.name).Field("status", row.status());
    json->Field("passed", row.results.passed)
        .Field("failed", row.results.failed);
    json->Field("known", row.results.known)
        .Field("allowed", row.results.allowed)
        .Field("untested", row.untested);
    example("passing_example", row.results.first_passed);
    example("failing_example", row.results.first_failed);
    example("known_example", row.results.first_known);
    example("allowed_example", row.results.first_allowed);
    json->End();
  }
  json->End().Key("coverage_over_time").Object();
  for (const CoverageCurve& curve : o.tally->CoverageOverTime()) {
    json->Key(curve.name).Array();
    for (const std::uint64_t runs : curve.runs) json->Uint(runs);
    json->End();
  }
  json->End();
}

std::string CoverageHtml(const Tally& tally) {
  std::string charts;
  for (const CoverageCurve& curve : tally.CoverageOverTime()) {
    charts += CoverageChart(curve, tally.runs);
  }
  if (charts.empty()) return "";
  return absl::StrCat(
      "<section class=\"sweep\"><h2>Coverage over time</h2>\n"
      "<p class=\"note\">Runs are ordered by seed. If a curve is still rising "
      "at the end, a longer sweep will cover more.</p>\n"
      "<div class=\"coverage\">",
      charts, "</div></section>\n");
}

}  // namespace wringer::sim

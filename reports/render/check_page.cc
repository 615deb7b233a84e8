#include "reports/render/check_page.h"

#include "absl/strings/str_cat.h"
#include "reports/check/check_history.h"
#include "reports/render/figures/txn_figure.h"
#include "reports/render/html.h"
#include "reports/render/html_text.h"
#include "reports/report/check_labels.h"
#include "reports/transactions/levels.h"

namespace wringer::reports {
namespace {

// "G-single-process: a stale read, on :x"
std::string FindingTitle(const Finding& finding) {
  return absl::StrCat(
      finding.title.empty()
          ? FindingKindName(finding.kind)
          : absl::StrCat(FindingKindName(finding.kind), ": ", finding.title),
      finding.key_text.empty() ? "" : ", on ", finding.key_text);
}

std::string CheckHeadline(const std::vector<CheckResult>& results) {
  const CheckStatus overall = OverallStatus(results);
  for (const CheckResult& result : results) {
    if (!result.guaranteed || result.status != overall) continue;
    if (overall == CheckStatus::kViolated) {
      return "Check failed: " + CheckLabelsOf(result).violated_text;
    }
    if (overall == CheckStatus::kInconclusive) {
      return absl::StrCat("The check “", result.name, "” is inconclusive");
    }
    if (results.size() == 1) {
      return absl::StrCat("The history passes the check “", result.name, "”");
    }
  }
  return overall == CheckStatus::kHolds
             ? "The history passes all checks"
             : "The history contains nothing to check";
}

std::string StatusCell(CheckStatus status) {
  switch (status) {
    case CheckStatus::kHolds:
      return "<td>✓ holds</td>";
    case CheckStatus::kViolated:
      return "<td class=\"bad\"><b>✗ violated</b></td>";
    case CheckStatus::kInconclusive:
      return "<td>? inconclusive</td>";
    case CheckStatus::kNotApplicable:
      break;
  }
  return "<td>not checked</td>";
}

std::string FindingSection(const Finding& finding,
                           const std::string& operations, bool open) {
  std::string where = LinesText(finding);
  if (finding.count > 1 || !finding.counted_all) {
    where = absl::StrCat("cases: ", CaseCountText(finding),
                         where.empty() ? "" : "; this one in ", where);
  }
  std::string out = absl::StrCat(
      "<details class=\"finding\"", open ? " open" : "", "><summary>",
      InTag("h2", FindingTitle(finding)), " <span class=\"t\">", where,
      "</span></summary>\n", TxnFigure(finding.diagram), operations, "<ol>\n");
  // The figure has the sentences that describe the transactions.
  for (std::size_t i = finding.diagram.rows.size();
       i < finding.explanation.size(); ++i) {
    absl::StrAppend(&out, InTag("li", finding.explanation[i]), "\n");
  }
  return absl::StrCat(out, "</ol></details>\n");
}

std::string ResultsTable(const std::vector<CheckResult>& results) {
  std::string out =
      "<section><h2 id=\"checks\">Checks</h2>\n<table aria-labelledby="
      "\"checks\"><tbody>\n";
  std::string notes;
  for (const CheckResult& result : results) {
    absl::StrAppend(&out, "<tr>", InTag("td", CheckLabelsOf(result).property),
                    StatusCell(result.status), InTag("td", result.summary),
                    "</tr>\n");
    for (const std::string& note : result.notes) notes += InTag("li", note);
  }
  return absl::StrCat(
      out, "</tbody></table>\n",
      notes.empty() ? "" : absl::StrCat("<ul class=\"note\">", notes, "</ul>"),
      "</section>\n");
}

std::string LevelsTable(const std::vector<LevelResult>& levels) {
  if (levels.empty()) return "";
  std::string out =
      "<section><h2 id=\"levels\">Levels</h2>\n"
      "<table aria-labelledby=\"levels\"><thead><tr><th>Isolation</th><th>Any "
      "order</th><th>Session order</th><th>Real-time "
      "order</th></tr></thead><tbody>\n";
  for (std::size_t i = 0; i < kTxnIsolationCount; ++i) {
    const auto isolation = TxnIsolation(i);
    absl::StrAppend(&out, "<tr>", InTag("th", IsolationName(isolation)));
    for (const TxnOrder order : kTxnOrders) {
      out += StatusCell(levels[std::size_t(LevelOf(isolation, order))].status);
    }
    absl::StrAppend(&out, "</tr>\n");
  }
  return absl::StrCat(out, "</tbody></table></section>\n");
}

}  // namespace

std::string CheckPage(
    Slice file, Slice command, const std::vector<CheckResult>& results,
    Slice overview,
    absl::FunctionRef<std::string(const Finding&)> operations_of) {
  const CheckStatus overall = OverallStatus(results);
  const Finding* const first = FirstFinding(results);
  const std::string head = CheckHeadline(results);
  std::string body = absl::StrCat(
      "<main>\n<header>\n<p class=\"ids\">", InTag("span", file),
      "</p>\n<div class=\"verdict\">",
      overall == CheckStatus::kViolated
          ? "<span class=\"flag fail\">✗ FAIL</span>"
      : overall == CheckStatus::kHolds
          ? "<span class=\"flag\">✓ PASS</span>"
          : "<span class=\"flag\">? INCONCLUSIVE</span>",
      InTag("h1", head), "</div>\n<div class=\"repro\"><span>Reproduce</span>",
      InTag("code", command), "</div>\n</header>\n");
  if (first != nullptr) {
    body += FindingSection(*first, operations_of(*first), /*open=*/true);
  }
  std::string levels;
  for (const CheckResult& result : results) {
    for (const Finding& finding : result.findings) {
      if (&finding == first) continue;
      body += FindingSection(finding, operations_of(finding), /*open=*/false);
    }
    levels += LevelsTable(result.levels);
  }
  if (!overview.empty())
    absl::StrAppend(&body, "<section><h2>The whole history</h2>\n", overview,
                    "</section>\n");
  absl::StrAppend(&body, "<div class=\"two\">\n", ResultsTable(results), levels,
                  "</div>\n</main>\n");
  return FilledTemplate(InTag("title", head), body);
}

}  // namespace wringer::reports

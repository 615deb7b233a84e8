#include "reports/compare/page.h"

#include <iterator>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/compare/formats.h"
#include "reports/compare/recommendation.h"
#include "reports/compare/table.h"
#include "reports/compare/text.h"
#include "reports/render/html.h"
#include "reports/render/html_text.h"

namespace wringer::reports {
namespace {

std::string PageHeader(const Comparison& c) {
  std::string out = absl::StrCat(
      "<header>\n<p class=\"ids\">", InTag("span", c.path), " ",
      InTag("span", RunsText(c.cells.size(), c.cells[0].runs.size())), " ",
      InTag("span", c.version), "</p>\n<div id=\"answer\">",
      InTag("h1", c.title), "\n");
  if (!c.about.empty()) absl::StrAppend(&out, InTag("p", c.about), "\n");
  if (const std::string advice = Recommendation(c); !advice.empty()) {
    absl::StrAppend(&out, "<p class=\"advice\">", HtmlEscaped(advice),
                    "</p>\n");
  }
  return absl::StrCat(out, "</div>\n</header>\n");
}

// For browsers without JavaScript; the script replaces it with its own table.
std::string PlainTable(const Comparison& c) {
  std::string out = "<table><thead><tr><td></td>";
  for (const ComparedCell& cell : c.cells) {
    absl::StrAppend(&out, InTag("th", cell.name));
  }
  absl::StrAppend(&out, "</tr></thead>\n<tbody>\n");
  for (const ComparisonRow& row : ShortTable(FullTable(c))) {
    absl::StrAppend(&out, "<tr>", InTag("th", row.title));
    for (const ComparisonEntry& entry : row.entries) {
      absl::StrAppend(&out, InTag("td", entry.text));
    }
    absl::StrAppend(&out, "</tr>\n");
  }
  return absl::StrCat(out, "</tbody></table>\n");
}

std::string Section(Slice title, const std::vector<std::string>& notes) {
  if (notes.empty()) return "";
  std::string out =
      absl::StrCat("<section class=\"fair\"><h2>", title, "</h2>\n");
  for (const std::string& note : notes) absl::StrAppend(&out, InTag("p", note));
  return absl::StrCat(out, "</section>\n");
}

std::string TestedSection(const Comparison& c) {
  std::vector<std::string> notes = {c.conditions};
  absl::c_copy(c.tested, std::back_inserter(notes));
  absl::c_copy(FairnessNotes(c), std::back_inserter(notes));
  return absl::StrCat(
      Section("What was tested", notes),
      "<div class=\"repro\"><span>Reproduce</span><code id=\"command\">",
      HtmlEscaped(c.command), "</code></div>\n");
}

}  // namespace

std::string ComparisonPage(const Comparison& comparison) {
  const Style style{.color = false, .ascii = false, .width = 100};
  return FilledTemplate(
      InTag("title", absl::StrCat(comparison.title, " - wringer compare")),
      absl::StrCat(
          "<main>\n", PageHeader(comparison), "<div id=\"compare\">\n",
          PlainTable(comparison), "</div>\n", TestedSection(comparison),
          "<details class=\"text\"><summary>All results as text</summary><pre>",
          HtmlEscaped(ComparisonText(comparison, style, /*verbose=*/true)),
          "</pre></details>\n</main>\n",
          DataElement(ComparisonJson(comparison))));
}

}  // namespace wringer::reports

#include "reports/compare/page.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "reports/compare/answer.h"
#include "reports/compare/formats.h"
#include "reports/compare/text.h"
#include "reports/render/html.h"
#include "reports/render/html_text.h"

namespace wringer::reports {
namespace {

std::string PageHeader(const Comparison& c) {
  const std::size_t seeds = c.cells[0].runs.size();
  std::string out = absl::StrCat(
      "<header>\n<p class=\"ids\">", InTag("span", c.title), " ",
      InTag("span",
            absl::StrCat(c.cells.size(),
                         c.cells.size() == 1 ? " design" : " designs",
                         " \u00d7 ", seeds, seeds == 1 ? " seed" : " seeds")),
      " ", InTag("span", c.version), "</p>\n<div id=\"answer\">",
      InTag("h1", Headline(c)), "\n<ul>\n");
  for (const Answer& answer : AnswersOf(c)) {
    absl::StrAppend(&out, "<li>",
                    answer.load.empty()
                        ? ""
                        : HtmlEscaped(absl::StrCat("With ", answer.load, ", ")),
                    HtmlEscaped(answer.measure), ": ", InTag("b", answer.cell),
                    ", ", HtmlEscaped(answer.value),
                    answer.against.empty() ? "" : "; ",
                    HtmlEscaped(answer.against), "</li>\n");
  }
  for (const std::string& riskier : RiskierCells(c)) {
    absl::StrAppend(&out, InTag("li", absl::StrCat("Riskier: ", riskier)),
                    "\n");
  }
  return absl::StrCat(
      out,
      "</ul></div>\n<div class=\"repro\"><span>Reproduce</span>"
      "<code id=\"command\">",
      HtmlEscaped(c.command),
      "</code><button type=\"button\" id=\"copy\" hidden>Copy</button></div>\n"
      "</header>\n");
}

// For browsers without JavaScript; the script replaces it with its own table.
std::string PlainTable(const Comparison& c) {
  std::string out = "<table><thead><tr>";
  absl::StrAppend(&out, InTag("td", FiguresTitle(c)));
  for (const ComparedCell& cell : c.cells) {
    absl::StrAppend(&out, InTag("th", cell.name));
  }
  absl::StrAppend(&out, "</tr></thead>\n<tbody>\n");
  for (const std::size_t i : GuaranteesShown(c)) {
    absl::StrAppend(&out, "<tr>", InTag("th", Guarantees()[i].title));
    for (const ComparedCell& cell : c.cells) {
      absl::StrAppend(&out, InTag("td", GuaranteeText(cell, i)));
    }
    absl::StrAppend(&out, "</tr>\n");
  }
  for (const Measure measure : MeasuresShown(c)) {
    absl::StrAppend(&out, "<tr>", InTag("th", Info(measure).title));
    for (const ComparedCell& cell : c.cells) {
      absl::StrAppend(&out,
                      InTag("td", ValueText(Info(measure).unit,
                                            SpreadOf(cell, measure).figure)));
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
  std::vector<std::string> notes = c.years;
  notes.insert(notes.end(), c.tested.begin(), c.tested.end());
  for (const std::string& note : GuaranteeNotes(c)) notes.push_back(note);
  return Section("What was tested", notes);
}

std::string Notes(const Comparison& c) {
  std::vector<std::string> notes = FairnessOf(c);
  for (const std::string& left_out : c.left_out) {
    notes.push_back(absl::StrCat("Cannot run: ", left_out));
  }
  return Section("Is the comparison fair?", notes);
}

}  // namespace

std::string ComparisonPage(const Comparison& comparison) {
  const Style style{.color = false, .ascii = false, .width = 100};
  return FilledTemplate(
      InTag("title", absl::StrCat(comparison.title, " - wringer compare")),
      absl::StrCat("<main>\n", PageHeader(comparison), "<div id=\"compare\">\n",
                   PlainTable(comparison), "</div>\n",
                   TestedSection(comparison), Notes(comparison),
                   "<details class=\"text\"><summary>The same comparison as "
                   "text</summary><pre>",
                   HtmlEscaped(ComparisonText(comparison, style)),
                   "</pre></details>\n</main>\n",
                   DataElement(ComparisonJson(comparison))));
}

}  // namespace wringer::reports

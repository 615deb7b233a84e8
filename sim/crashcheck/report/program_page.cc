#include "sim/crashcheck/report/program_page.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "reports/render/html.h"
#include "reports/render/html_text.h"
#include "reports/render/junit.h"
#include "sim/crashcheck/report/program_text.h"
#include "sim/explain/report/program.h"
#include "sim/verdict/exit_code.h"

namespace wringer::sim {
namespace {

using reports::InTag;

std::string Headline(const ProgramCheckResult& result) {
  if (!result.findings.empty()) return result.findings.front().message;
  for (const RealFileSystemResult& real : result.real) {
    if (real.failed > 0) return real.message;
  }
  const ProgramVerdict verdict = VerdictOf(result);
  if (verdict == ProgramVerdict::kPass)
    return "The check succeeded in each tested crash state";
  return verdict == ProgramVerdict::kCutShort ? "The search was cut short"
                                              : "The test was inconclusive";
}

std::string PageHeader(const ProgramCheckOptions& options,
                       const ProgramCheckResult& result) {
  constexpr const char* kFlags[] = {
      // by ProgramVerdict
      "<span class=\"flag fail\">\u2717 FAIL</span>",
      "<span class=\"flag\">? INCONCLUSIVE</span>",
      "<span class=\"flag\">? CUT SHORT</span>",
      "<span class=\"flag\">\u2713 PASS</span>"};
  const char* const flag = kFlags[int(VerdictOf(result))];
  return absl::StrCat(
      "<header>\n<p class=\"ids\">", InTag("span", options.run), " ",
      InTag("span", BuildLine()), "</p>\n<div class=\"verdict\">", flag,
      InTag("h1", Headline(result)), "\n",
      InTag("p", SummaryText(options, result)), "</div>\n</header>\n");
}

// Lists the steps of the program, with the lost steps in red.
std::string StepsTable(const ProgramFinding& finding) {
  if (finding.steps.empty()) return "";
  std::string out = "<div><h2>What the program did</h2>\n<table><tbody>\n";
  for (const ProgramStep& step : finding.steps) {
    absl::StrAppend(&out, step.lost ? "<tr class=\"bad\">" : "<tr>",
                    "<td class=\"sign\">", step.lost ? "\u2717" : "",
                    "</td><td>", InTag("b", step.text), "</td><td class=\"t\">",
                    step.lost ? "lost" : "", "</td></tr>\n");
  }
  return absl::StrCat(out, "<tr><td class=\"sign\">\u26a1</td><td>power loss",
                      finding.needs_power_loss ? "" : ", or kill -9",
                      "</td><td></td></tr>\n</tbody></table></div>\n");
}

std::string FindingSection(const ProgramCheckOptions& options,
                           const ProgramCheckResult& result, std::size_t number,
                           const std::vector<std::string>& directories) {
  std::string out = absl::StrCat(
      "<section class=\"two\">", StepsTable(result.findings[number]), "<div>",
      InTag("h2", result.findings[number].message), "\n<table><tbody>\n");
  for (const auto& [name, text] :
       FindingLines(options, result, number, directories)) {
    absl::StrAppend(&out, "<tr>", InTag("th", name), InTag("td", text),
                    "</tr>\n");
  }
  return absl::StrCat(out, "</tbody></table></div></section>\n");
}

}  // namespace

std::string ProgramPage(const ProgramCheckOptions& options,
                        const ProgramCheckResult& result,
                        const std::vector<std::string>& directories) {
  std::string body = absl::StrCat("<main>\n", PageHeader(options, result));
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    absl::StrAppend(&body, FindingSection(options, result, i, directories));
  }
  const std::string rest = ClosingText({}, options, result);
  if (!rest.empty()) {
    absl::StrAppend(&body, "<section><ul>\n");
    for (const Slice line : absl::StrSplit(rest, '\n', absl::SkipEmpty())) {
      absl::StrAppend(&body, InTag("li", std::string(line)), "\n");
    }
    absl::StrAppend(&body, "</ul></section>\n");
  }
  return reports::FilledTemplate(InTag("title", Headline(result)),
                                 absl::StrCat(body, "</main>\n"));
}

std::string ProgramJUnit(const ProgramCheckOptions& options,
                         const ProgramCheckResult& result) {
  reports::JUnitSuite suite;
  suite.name = "wringer crashcheck";
  suite.real_ns = result.milliseconds * 1'000'000;
  reports::JUnitCase test;
  test.name = options.run;
  test.class_name = "crashcheck";
  test.real_ns = suite.real_ns;
  const int code = ExitCodeOf(result);
  if (code == kFinding) {
    test.failure = Headline(result);
    test.failure_type = "power loss";
    test.failure_text = ProgramText({.ascii = true}, options, result, {});
  } else if (code != kHeld) {
    test.skip_reason = ClosingText({.ascii = true}, options, result);
  }
  suite.cases.push_back(std::move(test));
  return reports::JUnitXml(suite);
}

}  // namespace wringer::sim

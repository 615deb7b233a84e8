#include "sim/explain/report/bug_report.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/describe.h"
#include "reports/history/utf8.h"
#include "reports/report/figures.h"
#include "sim/explain/report/program.h"
#include "sim/explain/report/words.h"

namespace wringer::sim {
namespace {

// The scenario is left out beyond this size, because GitHub limits an issue to
// 65,536 characters.
constexpr std::size_t kMaxInlineScenario = 40'000;

std::string CodeBlock(Slice text, Slice language = "text") {
  std::string fence = "```";
  while (absl::StrContains(text, fence)) fence += '`';
  return absl::StrCat(fence, language, "\n",
                      absl::StripTrailingAsciiWhitespace(text), "\n", fence,
                      "\n\n");
}

std::string VersionsSection(const JudgedRun& run,
                            const reports::RunReport& report) {
  constexpr std::size_t kMaxPrograms = 6;
  constexpr std::size_t kMaxLogLines = 3;
  std::string out =
      absl::StrCat("## Versions\n\n- Wringer ", report.version, " (",
                   report.commit, "), a deterministic simulator\n");
  if (const auto& host = run.scenario.host) {
    absl::StrAppend(&out, "- Host: ", Prose(host->machine), "\n");
    std::size_t programs = 0;
    for (const std::string& file : host->files) {
      const std::size_t space = file.find(' ');
      const bool tested =
          absl::StrContains(file, "bin/") ||
          (absl::StrContains(file, " /project/") &&
           !file.starts_with("missing") && !file.ends_with("/"));
      if (!tested || ++programs > kMaxPrograms) continue;
      absl::StrAppend(&out, "- Program: ", Prose(file.substr(space + 1)),
                      " (hash ", file.substr(0, space), ")\n");
    }
  }
  std::set<Slice> shown;
  for (const LogEntry& entry : run.result.log.entries()) {
    if (shown.size() < kMaxLogLines && absl::StrContains(entry.pattern, '#') &&
        absl::StrContains(absl::AsciiStrToLower(entry.pattern), "version") &&
        shown.insert(entry.pattern).second) {
      absl::StrAppend(
          &out, "- Logged: ", Prose(reports::PrintableText(entry.text)), "\n");
    }
  }
  return out + "\n";
}

std::string ConfigurationSection(const reports::RunReport& report) {
  std::string out =
      absl::StrCat("## Configuration\n\n", Prose(report.design), ".\n\n");
  std::string settings;
  for (const reports::ReportSetting& one : report.settings) {
    if (one.is_table) continue;  // the scenario has its rows
    absl::StrAppend(&settings, one.key, " = ", one.value, "\n");
  }
  return settings.empty() ? out : out + CodeBlock(settings);
}

std::string StepsSection(const reports::RunReport& report) {
  std::string out =
      "## Steps to reproduce\n\n1. Start the nodes and the workload. Times are "
      "relative to this point.\n";
  std::size_t number = 1;
  for (std::size_t i = 0;
       !report.stories.empty() && i < report.stories[0].steps.size(); ++i) {
    const reports::ReportStep& step = report.stories[0].steps[i];
    absl::StrAppend(&out, ++number, ". At ", reports::MomentText(step.at_ns),
                    ": ", Prose(step.text), step.detail.empty() ? "" : " ",
                    Prose(step.detail), "\n");
  }
  const reports::ReportCauses& causes = report.causes;
  if (!causes.needed.empty()) {
    absl::StrAppend(&out, "\n", Prose(causes.needed), " ", Prose(causes.method),
                    "\n");
  }
  for (const reports::ReportRemedy& remedy : causes.remedies) {
    absl::StrAppend(&out, "\nPrevented by ", Prose(remedy.settings), ". ",
                    Prose(remedy.detail), "\n");
  }
  return out + "\n";
}

std::string ResultsSection(const JudgedRun& run,
                           const reports::RunReport& report) {
  std::string expected = report.stories.empty() ? "" : report.stories[0].rule;
  if (expected.empty() && !run.verdict.violations.empty()) {
    const Rule rule = run.verdict.violations[0].result.rule;
    expected = Capital(absl::StrCat(Info(rule).guarantee, "."));
  }
  if (report.failing() == nullptr && !report.expected.empty()) {
    expected = absl::StrCat("The run shows ", report.expected, ".");
  }
  std::string out =
      absl::StrCat("## Expected result\n\n", Prose(expected),
                   "\n\n## Actual result\n\n", Prose(report.what),
                   report.why.empty() ? "" : " ", Prose(report.why), "\n\n");
  for (const reports::Violation& violation : report.violations) {
    if (violation.waived) continue;
    absl::StrAppend(&out, "- `", violation.id, "`: ", Prose(violation.summary),
                    "\n");
  }
  return out + "\n";
}

std::string LogsSection(const reports::RunReport& report) {
  std::string out;
  for (const auto& [title, lines] : report.causes.observations) {
    absl::StrAppend(&out, Prose(title), ":\n\n",
                    CodeBlock(absl::StrJoin(lines, "\n")));
  }
  // The lines just before the failure, whether they are usual or not.
  constexpr std::size_t kExcerptLines = 20;
  const Nanos until = report.stories.empty() ? kNever : report.stories[0].to_ns;
  std::vector<std::string> lines;
  std::string last_pattern;
  for (const reports::ReportLogLine& line : report.log) {
    if (line.kind != reports::ReportLogLine::kOutput || line.at_ns > until)
      continue;
    // Of a line that repeats, only the last one stays. A stack stays whole.
    if (const std::string pattern = line.node + LogTemplate(line.text);
        std::exchange(last_pattern, pattern) == pattern &&
        !absl::StrContains(line.text, "  at ")) {
      lines.pop_back();
    }
    if (lines.size() == kExcerptLines) lines.erase(lines.begin());
    lines.push_back(absl::StrCat(reports::MomentText(line.at_ns), "  ",
                                 line.node, "  ",
                                 reports::PrintableText(line.text)));
  }
  if (!lines.empty() && !absl::StrContains(out, lines.back())) {
    absl::StrAppend(&out, "The last log lines before the failure:\n\n",
                    CodeBlock(absl::StrJoin(lines, "\n")));
  }
  return out.empty() ? "" : "## Logs and observations\n\n" + out;
}

std::string ReplaySection(const reports::RunReport& report) {
  // Without the directory, which the reader does not have.
  std::string program(ProgramName());
  program.erase(0, program.rfind('/') + 1);
  std::string out = absl::StrCat(
      "## Replay\n\nWith the same versions, the attached `capsule.toml` "
      "reproduces the run exactly (seed ",
      report.seed, ", digest ", reports::DigestText(report.digest), "):\n\n",
      CodeBlock(absl::StrCat(program, " replay capsule.toml"), "sh"));
  if (report.scenario_text.size() > kMaxInlineScenario) return out;
  return absl::StrCat(out,
                      "<details><summary>Or save this scenario, and run "
                      "<code>",
                      program, " run scenario.toml</code></summary>\n\n",
                      CodeBlock(report.scenario_text, "toml"), "</details>\n");
}

}  // namespace

std::string Prose(Slice text) {
  std::string out;
  for (const char c : text.substr(0, text.find("\n  at "))) {
    if (absl::StrContains("\\`*_[]<@#|~$", c)) out += '\\';
    out += c == '\n' ? ' ' : c;
  }
  return out;
}

std::string BugReportMarkdown(const JudgedRun& run,
                              const reports::RunReport& report) {
  return absl::StrCat(
      "# ", Prose(report.head), "\n\n", VersionsSection(run, report),
      ConfigurationSection(report), StepsSection(report),
      ResultsSection(run, report), LogsSection(report), ReplaySection(report));
}

}  // namespace wringer::sim

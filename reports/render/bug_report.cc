#include "reports/render/bug_report.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/describe.h"
#include "reports/render/run_text.h"
#include "reports/report/format_numbers.h"

namespace wringer::reports {
namespace {

// With these limits, the sections other than the observations always fit.
constexpr std::size_t kMaxBugSteps = 12;
constexpr std::size_t kMaxBugLogLines = 8;
constexpr std::size_t kMaxBugRemedies = 2;
constexpr std::size_t kMaxBugSettings = 24;

std::string CodeBlock(const std::vector<std::string>& lines) {
  const std::string text = absl::StrJoin(lines, "\n");
  std::string fence = "```";
  while (absl::StrContains(text, fence)) fence += '`';
  return absl::StrCat(fence, "text\n", text, "\n", fence, "\n\n");
}

// A list item; empty if `text` is.
std::string ListItem(Slice label, Slice text) {
  return text.empty()
             ? ""
             : absl::StrCat("- ", label, ": ", EscapeMarkdown(text), "\n");
}

std::string ResultSection(const RunReport& report) {
  const ReportFailure& failure = *report.failure;
  std::string out = absl::StrCat(
      "## Result\n\n- Verdict: ", VerdictLabel(report), ", `", failure.id,
      "` (", failure.name, ")\n", ListItem("Expected", failure.guarantee),
      ListItem("Actual", failure.summary), ListItem("Observed", report.why),
      ListItem("Stack", absl::StrJoin(failure.stack, " < ")));
  if (report.lost_writes > 0u) {
    out += ListItem("Lost", absl::StrCat(CountText(*report.lost_writes), " of ",
                                         CountText(report.acknowledged_writes),
                                         " acknowledged writes"));
  }
  for (const auto& outage :
       {report.longest_write_outage, report.longest_read_outage}) {
    if (outage && outage->is_unusually_long)
      out += ListItem("Longest outage", OutageText(*outage));
  }
  return out + "\n";
}

std::string StepsSection(const RunReport& report) {
  if (report.stories.empty()) return "";
  std::vector<ReportStep> steps = report.stories[0].steps;
  for (const auto source : {ReportStep::kBackground, ReportStep::kNodeDetail}) {
    if (steps.size() <= kMaxBugSteps) break;
    std::erase_if(steps,
                  [=](const auto& step) { return step.source == source; });
  }
  // Without a fault, the steps would not reproduce the failure.
  const std::size_t before = steps.size();
  for (std::size_t i = 0; i < steps.size() && steps.size() > kMaxBugSteps;) {
    if (steps[i].fault != kNoIndex || i + 1 == steps.size()) {
      ++i;
    } else {
      steps.erase(steps.begin() + std::ptrdiff_t(i));
    }
  }
  const std::size_t omitted = before - steps.size();
  std::string out = absl::StrCat(
      "## Steps to reproduce\n\n1. Start the nodes and the workload. Times are "
      "relative to this point.",
      omitted == 0 ? ""
                   : absl::StrCat(" report.html has ",
                                  PluralizedCount(omitted, "more step"), "."),
      "\n");
  for (std::size_t i = 0; i < steps.size(); ++i) {
    absl::StrAppend(&out, i + 2, ". At ", TimestampText(steps[i].at_ns), ": ",
                    EscapeMarkdown(steps[i].text),
                    steps[i].detail.empty() ? "" : " ",
                    EscapeMarkdown(steps[i].detail), "\n");
  }
  const auto& shrunk = report.failure->shrunk_from;
  const ReportCauses& causes = report.causes;
  std::string list =
      absl::StrCat(ListItem("Origin", shrunk ? ShrunkText(*shrunk) : ""),
                   ListItem("Not shown", OmittedFaultsText(report.stories[0])),
                   ListItem("Needs", NeededCausesText(causes)),
                   ListItem("Experiments", causes.method));
  for (std::size_t i = 0; i < causes.remedies.size() && i < kMaxBugRemedies;
       ++i) {
    list += ListItem("Prevented by",
                     absl::StrCat(causes.remedies[i].settings, ", ",
                                  RepairedRunsText(causes.remedies[i]), ". ",
                                  causes.remedies[i].detail));
  }
  return absl::StrCat(out, "\n", list, list.empty() ? "" : "\n");
}

std::string EnvironmentSection(const RunReport& report) {
  std::vector<std::string> settings;
  for (const ReportSetting& one : report.settings) {
    if (!one.is_table) settings.push_back(one.key + " = " + one.value);
  }
  if (settings.size() > kMaxBugSettings) {
    settings.resize(kMaxBugSettings);
    settings.push_back("and more in capsule.toml");
  }
  std::string out = absl::StrCat(
      "## Environment\n\n- Wringer ", report.version, " (", report.commit,
      "), a deterministic simulator\n", ListItem("Cluster", report.design),
      ListItem("Settings", absl::StrJoin(settings, "; ")));
  for (const std::string& line : report.environment)
    absl::StrAppend(&out, "- ", EscapeMarkdown(line), "\n");
  return absl::StrCat(out, "\n## Replay\n\nWith the same versions, `",
                      report.program,
                      " replay capsule.toml` repeats the run exactly (seed ",
                      report.seed, ", digest ", DigestText(report.digest),
                      "). Attach that file; it is next to this one.\n");
}

// Has the observations that fit into `room` lines.
std::string LogsSection(const RunReport& report, std::ptrdiff_t room) {
  std::vector<ReportObservation> all = {
      {"Unusual log lines", LogExcerptLines(report, kMaxBugLogLines)}};
  absl::c_copy(report.causes.observations, std::back_inserter(all));
  const std::string heading = "## Logs and observations\n\n";
  std::string out = heading;
  for (const auto& [title, lines] : all) {
    const std::string more =
        absl::StrCat(out, EscapeMarkdown(title), ":\n\n", CodeBlock(lines));
    if (!lines.empty() && absl::c_count(more, '\n') <= room) out = more;
  }
  return out == heading ? "" : out;
}

}  // namespace

std::string EscapeMarkdown(Slice text) {
  std::string out;
  for (const char c : text) {
    if (absl::StrContains("\\`*_[]<@#|~$", c)) out += '\\';
    out += c == '\n' || c == '\r' ? ' ' : c;
  }
  return out;
}

std::string BugReportMarkdown(const RunReport& report) {
  const std::string top =
      absl::StrCat("# ", EscapeMarkdown(report.headline), "\n\n",
                   ResultSection(report), StepsSection(report));
  const std::string bottom = EnvironmentSection(report);
  const std::ptrdiff_t room = std::ptrdiff_t{kMaxBugReportLines} -
                              absl::c_count(top, '\n') -
                              absl::c_count(bottom, '\n');
  return absl::StrCat(top, LogsSection(report, room), bottom);
}

}  // namespace wringer::reports

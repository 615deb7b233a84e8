#include "sim/cli/program/program_text.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/json_writer.h"
#include "sim/cli/commands.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

using reports::Color;
using reports::Style;

// The common name of a profile's file system.
std::string FileSystemName(const std::string& profile) {
  if (profile == "ext4-ordered") return "ext4";
  if (profile == "xfs-like" || profile == "xfs") return "XFS";
  return profile;
}

std::string Listed(const std::vector<std::string>& profiles) {
  std::string out;
  for (std::size_t i = 0; i < profiles.size(); ++i) {
    const bool last = i + 1 == profiles.size();
    absl::StrAppend(&out,
                    i == 0 ? ""
                    : last ? " and "
                           : ", ",
                    FileSystemName(profiles[i]));
  }
  return out;
}

// True if the search found every folder state that a power loss can leave.
bool FoundAll(const sim::ProgramCheckResult& result) {
  return result.sampled == 0 && result.left_out == 0;
}

std::string CureText(const sim::TestedSync& cure) {
  if (cure.what.empty() || cure.checked == 0) return "";
  if (cure.still_fail > 0) {
    return absl::StrCat("not found: with \"", cure.what, "\", ",
                        CountText(cure.still_fail), " of ",
                        CountText(cure.checked), " folders still fail");
  }
  return absl::StrCat(
      cure.what, ". With this sync added, 0 of ", CountText(cure.checked),
      " fail",
      cure.other_fail == 0
          ? ""
          : absl::StrCat(" in this way, but ", CountText(cure.other_fail),
                         " for another reason"));
}

std::string FindingText(const Style& style,
                        const sim::ProgramCheckOptions& options,
                        const sim::ProgramCheckResult& result,
                        std::size_t number,
                        const std::vector<std::string>& folders) {
  const sim::ProgramFinding& finding = result.findings[number];
  std::string out = absl::StrCat(
      style.Paint(Color::kBad, style.Sign("✗", "x")), " after ",
      CountText(finding.states), " of ", Plural(finding.checked, "power cut"),
      finding.during.empty() ? "" : " ", finding.during,
      ", the check fails: ", style.Paint(Color::kBad, finding.message), "\n");
  for (const auto& [name, text] :
       FindingLines(options, result, number, folders)) {
    absl::StrAppend(&out, "    ", reports::PadRight(name + ":", 7), text, "\n");
  }
  return out;
}

}  // namespace

int ExitCodeOf(const sim::ProgramCheckResult& result) {
  if (!result.findings.empty()) return kFinding;
  for (const sim::RealResult& real : result.real) {
    if (real.failed > 0) return kFinding;
  }
  return result.unfollowed.empty() && result.flaky == 0 ? kHeld : kInconclusive;
}

std::string SummaryText(const sim::ProgramCheckOptions& options,
                        const sim::ProgramCheckResult& result) {
  std::string out = absl::StrCat(options.run, ": ",
                                 Plural(result.operations, "file operation"),
                                 ", ", Plural(result.syncs, "sync"));
  if (result.promises > 0) {
    absl::StrAppend(&out, ", ", Plural(result.promises, "acknowledgement"));
  }
  absl::StrAppend(
      &out, ". Power was cut at ", Plural(result.points, "moment"), ".\nOn ",
      Listed(options.profiles), " this can leave ",
      FoundAll(result) ? "" : "at least ",
      Plural(result.states, "different folder"), "; ",
      result.verified == result.states
          ? (FoundAll(result) ? "all" : CountText(result.states))
          : absl::StrCat("the most telling ", CountText(result.verified)),
      " were checked in ", DurationText(result.milliseconds * 1'000'000),
      result.verified == result.states ? ""
      : FoundAll(result)               ? " (--for 0: all)"
                                       : " (--for 0: more)",
      "\n");
  if (result.left_out > 0) {
    absl::StrAppend(
        &out, "not tested: power cuts at ", Plural(result.left_out, "moment"),
        ", on one or more of the file systems, because the run is too long",
        options.seconds > 0 ? " (--for 0: more)\n" : "\n");
  }
  if (result.sampled > 0) {
    absl::StrAppend(&out, "only a sample of the folders was taken at ",
                    Plural(result.sampled, "moment"), " (--states)\n");
  }
  return out;
}

std::string FurtherText(const sim::ProgramCheckResult& result) {
  std::string out;
  std::vector<std::string> tests;
  if (result.recoveries > 0) {
    tests.push_back(absl::StrCat("power cuts while it recovers (",
                                 Plural(result.recoveries, "time"), ")"));
  }
  if (result.repeats > 0) {
    tests.push_back(absl::StrCat("power cuts when it runs again (",
                                 Plural(result.repeats, "time"), ")"));
  }
  if (result.failing_runs > 0) {
    tests.push_back(absl::StrCat(Plural(result.failing_runs, "run"),
                                 " in which writes or syncs fail"));
  }
  if (!tests.empty()) {
    absl::StrAppend(&out, "also tested: ", absl::StrJoin(tests, ", "), "; ",
                    Plural(result.further_states, "more folder"), "\n");
  }
  if (result.time_states > 0) {
    absl::StrAppend(&out, "also tested: ", Plural(result.time_states, "folder"),
                    " in which the bytes and the modification time of a file "
                    "do not match\n");
  }
  if (!result.not_repeated.empty()) {
    absl::StrAppend(&out,
                    "not tested: a second run, because it fails also "
                    "without a power loss: ",
                    result.not_repeated, "\n");
  }
  for (const sim::RealResult& real : result.real) {
    absl::StrAppend(&out, "real ", FileSystemName(real.file_system), ": ",
                    CountText(real.failed), " of ",
                    Plural(real.crashes, "power cut"),
                    real.failed == 0 ? " fail" : " fail: ", real.message, "\n");
  }
  return out;
}

std::vector<std::pair<std::string, std::string>> FindingLines(
    const sim::ProgramCheckOptions& options,
    const sim::ProgramCheckResult& result, std::size_t number,
    const std::vector<std::string>& folders) {
  const sim::ProgramFinding& finding = result.findings[number];
  std::vector<std::pair<std::string, std::string>> lines;
  if (!finding.when.empty()) {
    lines.emplace_back("when", absl::StrCat("after the ", finding.when));
  }
  if (!finding.needs_power_loss) {
    lines.emplace_back("lost",
                       "nothing: ending the program with kill -9 at this "
                       "moment is enough");
  }
  for (const std::string& lost : finding.lost) lines.emplace_back("lost", lost);
  for (const std::string& kept : finding.kept) lines.emplace_back("kept", kept);
  const std::string cure =
      finding.advice.empty() ? CureText(finding.cure) : finding.advice;
  if (!cure.empty()) lines.emplace_back("cure", cure);
  if (!finding.seen_on.empty()) {
    lines.emplace_back(
        "real", absl::StrCat("the same happens on a real ",
                             Listed(finding.seen_on), " of this machine"));
  }
  std::vector<std::string> allowed;
  for (std::size_t i = 0; i < options.profiles.size(); ++i) {
    if (finding.by_profile[i] > 0) allowed.push_back(options.profiles[i]);
  }
  if (finding.needs_power_loss) {
    const bool portable = allowed == std::vector<std::string>{"posix-strict"};
    lines.emplace_back(
        "where", !portable
                     ? absl::StrCat("allowed by the rules of ", Listed(allowed))
                 : options.profiles.size() > 1
                     ? "allowed by POSIX only, not by the other file systems"
                     : "allowed by POSIX; ext4, XFS and btrfs lose less");
  }
  if (number < folders.size()) {
    const std::string tool = ShellQuoted(ProgramName());
    lines.emplace_back(
        "look", absl::StrCat(tool, " crashcheck --open ", folders[number]));
    lines.emplace_back("again",
                       absl::StrCat(tool, " replay ", folders[number]));
  }
  return lines;
}

std::string ProgramText(const Style& style,
                        const sim::ProgramCheckOptions& options,
                        const sim::ProgramCheckResult& result,
                        const std::vector<std::string>& folders) {
  std::string out = SummaryText(options, result);
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    absl::StrAppend(&out, FindingText(style, options, result, i, folders));
  }
  absl::StrAppend(&out, FurtherText(result));
  if (!result.outside.empty()) {
    absl::StrAppend(&out, "not tested: files outside $WRINGER_DIR, like ",
                    result.outside, "\n");
  }
  if (result.mapped_writes) {
    absl::StrAppend(&out,
                    "not tested: a power loss between two writes to the same "
                    "page of a mapping (mmap), unless a call that changes "
                    "files lies between them\n");
  }
  if (result.asynchronous) {
    absl::StrAppend(&out,
                    "io_uring and io_submit were refused, so the program used "
                    "plain calls\n");
  }
  for (const std::string& what : result.unfollowed) {
    absl::StrAppend(&out, style.Paint(Color::kWarn, "not followed: "), what,
                    "\n");
  }
  if (result.flaky > 0) {
    absl::StrAppend(&out, style.Paint(Color::kWarn, "unstable: "),
                    Plural(result.flaky, "folder"),
                    " failed the check once and passed it then\n");
  }
  if (ExitCodeOf(result) != kHeld) return out;
  // The tests of --also (`further_states`) check only a sample.
  const bool all = FoundAll(result) && result.verified == result.states &&
                   result.further_states == 0;
  return absl::StrCat(
      out, style.Paint(Color::kGood, style.Sign("✓", "ok")), " ",
      result.promises > 0 ? "no acknowledged line was lost, and the check"
                          : "the check",
      " succeeded in ", all ? "all " : "these ",
      Plural(result.verified + result.further_states, "folder"), "\n");
}

std::string FindingReadme(const sim::ProgramCheckOptions& options,
                          const sim::ProgramCheckResult& result,
                          std::size_t number) {
  std::string out = absl::StrCat(result.findings[number].message, "\n\n");
  for (const auto& [name, text] : FindingLines(options, result, number, {})) {
    absl::StrAppend(&out, reports::PadRight(name, 7), text, "\n");
  }
  return absl::StrCat(out,
                      "\nstate/ is the folder as the power loss left it, acks "
                      "what had been promised,\nand verify the command that "
                      "fails there.\n");
}

std::string ProgramJson(const sim::ProgramCheckOptions& options,
                        const sim::ProgramCheckResult& result,
                        const std::vector<std::string>& folders) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-program-check-1");
  json.Field("run", options.run).Field("verify", options.verify);
  json.Field("file_systems", options.profiles);
  json.Field("passed", ExitCodeOf(result) == kHeld);
  json.Field("operations", result.operations).Field("syncs", result.syncs);
  json.Field("acknowledgements", result.promises);
  json.Field("moments", result.points).Field("states", result.states);
  json.Field("moments_left_out", result.left_out);
  json.Field("moments_sampled", result.sampled);
  json.Field("checked", result.verified).Field("failed", result.failed);
  json.Field("unstable", result.flaky);
  json.Field("search_us", result.search_us);
  json.Field("not_followed", result.unfollowed);
  json.Field("written_outside", result.outside);
  json.Field("asynchronous_refused", result.asynchronous);
  json.Field("mapped_writes", result.mapped_writes);
  json.Key("findings").Array();
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    const sim::ProgramFinding& finding = result.findings[i];
    json.Object().Field("message", finding.message);
    if (i < folders.size()) json.Field("folder", folders[i]);
    json.Field("states", finding.states);
    json.Field("during", finding.during);
    json.Field("needs_power_loss", finding.needs_power_loss);
    json.Field("after", finding.when);
    json.Field("lost", finding.lost);
    json.Field("kept", finding.kept);
    json.Key("steps").Array();
    for (const sim::ProgramStep& step : finding.steps) {
      json.Object().Field("text", step.text);
      json.Field("lost", step.lost).End();
    }
    json.End();
    json.Field("seen_on_real", finding.seen_on);
    json.Field("missing_sync", finding.cure.what);
    json.Field("advice", finding.advice);
    json.Field("checked_with_sync", finding.cure.checked);
    json.Field("failed_with_sync", finding.cure.still_fail);
    json.Field("failed_otherwise_with_sync", finding.cure.other_fail);
    json.Key("by_file_system").Object();
    for (std::size_t p = 0; p < options.profiles.size(); ++p) {
      json.Field(options.profiles[p].c_str(), finding.by_profile[p]);
    }
    json.End().End();
  }
  json.End().End();
  return out + "\n";
}

}  // namespace wringer::cli

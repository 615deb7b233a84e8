#include "sim/crashcheck/report/program_text.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/json_writer.h"
#include "sim/explain/report/program.h"
#include "sim/verdict/exit_code.h"

namespace wringer::sim {
namespace {

using reports::Color;
using reports::Style;

// The common name of a profile's file system.
std::string FileSystemName(const std::string& profile) {
  if (profile == "ext4-ordered") return "ext4";
  if (profile == "xfs-like" || profile == "xfs") return "XFS";
  return profile;
}

std::string FileSystemList(const std::vector<std::string>& profiles) {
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

using Outcome = SyncChange::Outcome;

// By SearchStage: a name for programs, and what is covered after it.
constexpr std::pair<const char*, const char*> kStages[] = {
    {"preview", "a sample of typical crash points"},
    {"acknowledgements",
     "the loss of all unsynced changes after each acknowledgement"},
    {"kills", "kill -9 at each crash point"},
    {"single_losses",
     "the loss of each single change before a sync or an acknowledgement"},
    {"earlier_single_losses",
     "the loss of each single change at the other crash points"},
    {"combinations", "combinations of losses"},
    {"done", ""},
};
// By ProgramVerdict and by Outcome.
constexpr const char* kVerdictNames[] = {"fail", "inconclusive", "cut_short",
                                         "pass"};
constexpr const char* kOutcomeNames[] = {"found", "missed", "harmless",
                                         "undecided"};

std::size_t CountOf(const ProgramCheckResult& result, Outcome outcome) {
  return std::size_t(
      std::ranges::count(result.score, outcome, &SyncChange::outcome));
}

std::string FixText(const TestedSync& fix) {
  if (fix.what.empty()) return "";
  if (fix.failed_same_cause > 0) {
    return absl::StrCat("not found: with \"", fix.what, "\", ",
                        CountText(fix.failed_same_cause), " of ",
                        CountText(fix.checked),
                        " crash states still fail in this way");
  }
  if (!fix.complete) {
    return absl::StrCat(fix.what,
                        ". Not confirmed: the retest was stopped after ",
                        Plural(fix.checked, "crash state"));
  }
  return absl::StrCat(fix.what, ". With this sync ",
                      fix.with_earlier_fixes ? "and those above " : "",
                      "added, 0 of ", CountText(fix.checked), " fail",
                      fix.failed == 0 ? ""
                                      : absl::StrCat(" in this way, but ",
                                                     CountText(fix.failed),
                                                     " for another reason"));
}

// Says which stages of the search are complete.
std::string CoverageText(const ProgramCheckResult& result) {
  if (result.complete) return "";
  std::vector<std::string> covered;
  std::vector<std::string> open;
  const int last = int(SearchStage::kCombinations);
  for (int stage = 1; stage <= last; ++stage) {
    (stage < int(result.coverage.stage) ? covered : open)
        .push_back(kStages[stage].second);
  }
  if (open.empty()) return "";
  return absl::StrCat(
      "covered: ",
      covered.empty() ? "only a sample" : absl::StrJoin(covered, "; "),
      "\nnot fully covered: ", absl::StrJoin(open, "; "), "\n");
}

std::string UntestedText(const ProgramCheckOptions& options,
                         const ProgramCheckResult& result) {
  std::string out;
  const auto add = [&](const auto&... text) {
    absl::StrAppend(&out, "not tested: ", text..., "\n");
  };
  if (result.coverage.moments_sampled > 0) {
    add("all combinations of losses at ",
        Plural(result.coverage.moments_sampled, "crash point"),
        ", only a sample of ", CountText(options.states_per_point),
        " for each file system (--states)");
  }
  if (result.coverage.unread_changes > 0) {
    add(Plural(result.coverage.unread_changes, "change"),
        " to files that the check never reads");
  }
  if (result.accepts_initial_state && result.findings.empty()) {
    add("durability, because the check also accepts the old directory when "
        "$WRINGER_ACKS says \"done\"");
  }
  if (!result.file_written_outside.empty())
    add("files outside $WRINGER_DIR, such as ", result.file_written_outside);
  if (result.mapped_writes) {
    add("a power loss between two writes to the same page of a mapping (mmap), "
        "unless a syscall modifies a file between them");
  }
  if (result.tried_async_io)
    out +=
        "io_uring and io_submit were refused, so the program used ordinary "
        "syscalls\n";
  return out;
}

std::string ScoreText(const ProgramCheckResult& result) {
  std::string out;
  for (const SyncChange& change : result.score) {
    absl::StrAppend(
        &out, "    ", reports::PadRight(kOutcomeNames[int(change.outcome)], 10),
        change.what,
        change.states == 0 ? ""
                           : absl::StrCat(", in crash state ", change.states),
        "\n");
  }
  const std::size_t found = CountOf(result, Outcome::kFound);
  return absl::StrCat(
      out, "score: ", found, " of ",
      Plural(found + CountOf(result, Outcome::kMissed), "harmful change"),
      " found; ", CountOf(result, Outcome::kHarmless), " harmless, ",
      CountOf(result, Outcome::kUndecided), " undecided\n");
}

std::string FurtherTestsText(const ProgramCheckResult& result) {
  std::string out;
  std::vector<std::string> tests;
  if (result.recoveries > 0) {
    tests.push_back(absl::StrCat("power loss during recovery (",
                                 Plural(result.recoveries, "time"), ")"));
  }
  if (result.reruns > 0) {
    tests.push_back(absl::StrCat("power loss during a second run (",
                                 Plural(result.reruns, "time"), ")"));
  }
  if (result.io_error_runs > 0) {
    tests.push_back(absl::StrCat(Plural(result.io_error_runs, "run"),
                                 " in which writes or syncs fail"));
  }
  if (!tests.empty()) {
    absl::StrAppend(&out, "also tested: ", absl::StrJoin(tests, ", "), "; ",
                    Plural(result.further_states, "more crash state"), "\n");
  }
  if (result.mtime_states > 0) {
    absl::StrAppend(
        &out, "also tested: ", Plural(result.mtime_states, "crash state"),
        " in which a file's contents and modification time do not match\n");
  }
  if (!result.rerun_problem.empty()) {
    absl::StrAppend(&out,
                    "not tested: a second run, because it fails even without a "
                    "power loss: ",
                    result.rerun_problem, "\n");
  }
  for (const RealFileSystemResult& real : result.real) {
    absl::StrAppend(
        &out, "real ", FileSystemName(real.file_system),
        real.reordering ? ", on a disk that reorders writes: " : ": ");
    if (real.crashes == 0) {
      absl::StrAppend(&out, "not tested", real.message.empty() ? "" : ": ",
                      real.message, "\n");
      continue;
    }
    absl::StrAppend(&out, CountText(real.failed), " of ",
                    Plural(real.crashes, "crash state"),
                    real.failed == 0 ? " failed" : " failed: ", real.message,
                    "\n");
  }
  return out;
}

void WriteRealFsAndScoreResults(const ProgramCheckResult& result,
                                reports::JsonWriter* out) {
  reports::JsonWriter& json = *out;
  json.Key("real").Array();
  for (const RealFileSystemResult& real : result.real) {
    json.Object()
        .Field("file_system", real.file_system)
        .Field("late", real.reordering);
    json.Field("power_cuts", real.crashes).Field("failed", real.failed).End();
  }
  json.End().Key("score").Array();
  for (const SyncChange& change : result.score) {
    json.Object().Field("change", change.what).Field("states", change.states);
    json.Field("outcome", kOutcomeNames[int(change.outcome)]).End();
  }
  json.End();
}

std::string FindingText(const Style& style, const ProgramCheckOptions& options,
                        const ProgramCheckResult& result, std::size_t number,
                        const std::vector<std::string>& directories) {
  const ProgramFinding& finding = result.findings[number];
  std::string out = absl::StrCat(
      style.Colorize(Color::kBad, style.UnicodeOrAscii("✗", "x")), " in ",
      CountText(finding.states), " of ", Plural(finding.checked, "crash state"),
      finding.during.empty() ? "" : " ", finding.during,
      ", the check fails: ", style.Colorize(Color::kBad, finding.message),
      "\n");
  for (const auto& [name, text] :
       FindingLines(options, result, number, directories)) {
    absl::StrAppend(&out, "    ", reports::PadRight(name + ":", 9), text, "\n");
  }
  return out;
}

// The message of the first failure, and the number of other findings.
std::string FailureText(const ProgramCheckResult& result) {
  if (result.findings.empty()) return "the check failed on a real file system";
  const std::size_t more = result.findings.size() - 1;
  return absl::StrCat(
      "the check failed after a crash: ", result.findings.front().message,
      more == 0 ? ""
                : absl::StrCat(" (and ", Plural(more, "more finding"), ")"));
}

// The last line of the output. It always agrees with the exit code.
std::string VerdictLine(const Style& style, const ProgramCheckResult& result) {
  const auto line = [&](Color color, const std::string& word,
                        const std::string& reason) {
    return absl::StrCat(style.Colorize(color, word), "   ", reason, "\n");
  };
  switch (ExitCodeOf(result)) {
    case kHeld:
      return line(Color::kGood, "PASS",
                  absl::StrCat("no failure in ",
                               Plural(result.checked + result.further_states,
                                      "crash state")));
    case kFinding:
      return line(Color::kBad, "FAIL", FailureText(result));
    case kSelfTestFailed:
      return line(Color::kBad, "FAIL",
                  absl::StrCat("--score: the search missed ",
                               Plural(CountOf(result, Outcome::kMissed),
                                      "harmful change")));
    case kCutShort:
      return line(Color::kWarn, "INCONCLUSIVE",
                  "no failure found, but a limit cut the test short");
    default:
      return line(Color::kWarn, "INCONCLUSIVE",
                  "no failure found, but the test is unreliable (see above)");
  }
}

}  // namespace

int ExitCodeOf(const ProgramCheckResult& result) {
  if (CountOf(result, Outcome::kMissed) > 0) return kSelfTestFailed;
  if (CountOf(result, Outcome::kUndecided) > 0) return kCutShort;
  constexpr int kCodes[] = {kFinding, kInconclusive, kCutShort, kHeld};
  return kCodes[int(VerdictOf(result))];
}

std::string SummaryText(const ProgramCheckOptions& options,
                        const ProgramCheckResult& result) {
  std::string out = absl::StrCat(options.run, ": ",
                                 Plural(result.operations, "file operation"),
                                 ", ", Plural(result.syncs, "sync"));
  if (result.acknowledgements > 0) {
    absl::StrAppend(&out, ", ",
                    Plural(result.acknowledgements, "acknowledgement"));
  }
  return absl::StrCat(out, ", ", Plural(result.coverage.moments, "crash point"),
                      "\nChecked ", Plural(result.checked, "crash state"),
                      " for ", FileSystemList(options.profiles), " in ",
                      DurationText(result.milliseconds * 1'000'000), "\n");
}

std::string ClosingText(const Style& style, const ProgramCheckOptions& options,
                        const ProgramCheckResult& result) {
  std::string out =
      absl::StrCat(FurtherTestsText(result), UntestedText(options, result),
                   CoverageText(result));
  const ProgramVerdict verdict = VerdictOf(result);
  const auto warn = [&](const std::string& label, const std::string& text) {
    absl::StrAppend(&out, style.Colorize(Color::kWarn, label), text, "\n");
  };
  if (!result.left_running.empty()) warn("note: ", result.left_running);
  // A finding is a verdict, whatever else is doubtful.
  const bool failed = verdict == ProgramVerdict::kFail;
  const std::string doubt = failed ? "note: " : "inconclusive: ";
  for (const std::string& what : result.cut_short) warn("cut short: ", what);
  for (const std::string& what : result.untracked_actions)
    warn(doubt, "not traced: " + what);
  if (result.flaky > 0) {
    warn(doubt, absl::StrCat("the check is flaky: in ",
                             Plural(result.flaky, "crash state"),
                             " it failed once and then passed"));
  }
  for (const std::string& what : result.inconclusive_reasons) warn(doubt, what);
  if (verdict != ProgramVerdict::kPass) return out;
  // The tests of --also (`further_states`) check only a sample.
  const bool all =
      result.coverage.moments_sampled == 0 && result.further_states == 0;
  return absl::StrCat(
      out, style.Colorize(Color::kGood, style.UnicodeOrAscii("✓", "ok")), " ",
      result.acknowledgements > 0
          ? "no acknowledged write was lost, and the check"
          : "the check",
      " succeeded in ", all ? "all " : "these ",
      Plural(result.checked + result.further_states, "crash state"), "\n",
      options.score ? ScoreText(result) : "");
}

std::vector<std::pair<std::string, std::string>> FindingLines(
    const ProgramCheckOptions& options, const ProgramCheckResult& result,
    std::size_t number, const std::vector<std::string>& directories) {
  const ProgramFinding& finding = result.findings[number];
  std::vector<std::pair<std::string, std::string>> lines;
  if (!finding.when.empty()) {
    lines.emplace_back("when", absl::StrCat("after the ", finding.when));
  }
  if (!finding.needs_power_loss) {
    lines.emplace_back("lost",
                       finding.during.empty()
                           ? "nothing; kill -9 at this point is enough"
                           : "nothing; this happens without a power loss");
  }
  for (const std::string& lost : finding.lost) lines.emplace_back("lost", lost);
  for (const std::string& kept : finding.kept) lines.emplace_back("kept", kept);
  const std::string fix =
      finding.advice.empty() ? FixText(finding.fix) : finding.advice;
  lines.emplace_back(
      "fix",
      fix.empty()
          ? "not analyzed. Fix the other findings first, or allow more time"
          : fix);
  if (!finding.reproduced_on.empty()) {
    lines.emplace_back("real",
                       absl::StrCat("reproduced on real ",
                                    FileSystemList(finding.reproduced_on),
                                    " on this machine"));
  }
  std::vector<std::string> allowed;
  for (std::size_t i = 0; i < options.profiles.size(); ++i) {
    if (finding.states_by_profile[i] > 0)
      allowed.push_back(options.profiles[i]);
  }
  if (finding.needs_power_loss) {
    const bool portable = allowed == std::vector<std::string>{"posix-strict"};
    lines.emplace_back(
        "where",
        !portable ? absl::StrCat("possible on ", FileSystemList(allowed))
        : options.profiles.size() > 1
            ? "allowed by POSIX only, not by the other file systems"
            : "allowed by POSIX; ext4, XFS and btrfs give stronger guarantees");
  }
  if (number < directories.size()) {
    const std::string tool = ShellQuoted(ProgramName());
    lines.emplace_back(
        "inspect",
        absl::StrCat(tool, " replay ", directories[number], " --shell"));
    lines.emplace_back("replay",
                       absl::StrCat(tool, " replay ", directories[number]));
  }
  return lines;
}

std::string ProgramText(const Style& style, const ProgramCheckOptions& options,
                        const ProgramCheckResult& result,
                        const std::vector<std::string>& directories) {
  std::string out = SummaryText(options, result);
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    absl::StrAppend(&out, FindingText(style, options, result, i, directories));
  }
  return absl::StrCat(out, ClosingText(style, options, result),
                      VerdictLine(style, result));
}

std::string FindingReadme(const ProgramCheckOptions& options,
                          const ProgramCheckResult& result,
                          std::size_t number) {
  std::string out = absl::StrCat(result.findings[number].message, "\n\n");
  for (const auto& [name, text] : FindingLines(options, result, number, {})) {
    absl::StrAppend(&out, reports::PadRight(name, 7), text, "\n");
  }
  return absl::StrCat(
      out,
      "\nstate/ is the directory after the power loss. The file acks lists the "
      "acknowledgements,\nand the file verify contains the failing check.\n");
}

std::string ProgramJson(const ProgramCheckOptions& options,
                        const ProgramCheckResult& result,
                        const std::vector<std::string>& directories) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-program-check-2");
  json.Field("run", options.run).Field("verify", options.verify);
  json.Field("file_systems", options.profiles);
  const ProgramVerdict verdict = VerdictOf(result);
  json.Field("verdict", kVerdictNames[int(verdict)]);
  json.Field("passed", verdict == ProgramVerdict::kPass);
  json.Field("doubts", result.inconclusive_reasons)
      .Field("cut_short", result.cut_short);
  json.Field("operations", result.operations).Field("syncs", result.syncs);
  json.Field("acknowledgements", result.acknowledgements);
  json.Field("stage", kStages[int(result.coverage.stage)].first);
  json.Field("moments", result.coverage.moments);
  json.Field("moments_sampled", result.coverage.moments_sampled);
  json.Field("unread_changes", result.coverage.unread_changes);
  json.Field("accepts_old_folder", result.accepts_initial_state);
  json.Field("checked", result.checked).Field("failed", result.failed);
  json.Field("unstable", result.flaky);
  json.Field("not_followed", result.untracked_actions);
  json.Field("written_outside", result.file_written_outside);
  json.Field("left_running", result.left_running);
  json.Field("asynchronous_refused", result.tried_async_io);
  json.Field("mapped_writes", result.mapped_writes);
  WriteRealFsAndScoreResults(result, &json);
  json.Key("findings").Array();
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    const ProgramFinding& finding = result.findings[i];
    json.Object().Field("message", finding.message);
    if (i < directories.size()) json.Field("folder", directories[i]);
    json.Field("states", finding.states);
    json.Field("during", finding.during);
    json.Field("needs_power_loss", finding.needs_power_loss);
    json.Field("after", finding.when);
    json.Field("lost", finding.lost);
    json.Field("kept", finding.kept);
    json.Key("steps").Array();
    for (const ProgramStep& step : finding.steps) {
      json.Object().Field("text", step.text);
      json.Field("lost", step.lost).End();
    }
    json.End();
    json.Field("seen_on_real", finding.reproduced_on);
    json.Field("missing_sync", finding.fix.what);
    json.Field("advice", finding.advice);
    json.Field("checked_with_sync", finding.fix.checked);
    json.Field("failed_with_sync", finding.fix.failed_same_cause);
    json.Field("failed_otherwise_with_sync",
               finding.fix.failed -
                   std::min(finding.fix.failed, finding.fix.failed_same_cause));
    json.Field("cure_confirmed",
               finding.fix.complete && finding.fix.failed_same_cause == 0);
    json.Key("by_file_system").Object();
    for (std::size_t p = 0; p < options.profiles.size(); ++p) {
      json.Field(options.profiles[p].c_str(), finding.states_by_profile[p]);
    }
    json.End().End();
  }
  json.End().End();
  return out + "\n";
}

}  // namespace wringer::sim

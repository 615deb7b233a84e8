// Writes the summary of a sweep for a terminal.
#include "sim/campaign/report/sweep_report.h"

#include <algorithm>
#include <functional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/render/run_text.h"
#include "sim/campaign/report/left_out_messages.h"
#include "sim/campaign/report/sweep_functions.h"
#include "sim/campaign/report/sweep_messages.h"
#include "sim/explain/report/program.h"
#include "sim/harness/system/system.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

using reports::Color;
using reports::Style;
using Lines = std::vector<std::string>;

// Without -v, these keep a failing sweep on one screen.
constexpr std::size_t kFailuresShown = 5;
constexpr std::size_t kPermittedViolationsShown = 2;

// The same columns as in reports::ExplanationText. Empty if `lines` is.
std::string LabeledRows(Slice label, const Lines& lines) {
  std::string text;
  for (const std::string& line : lines) {
    absl::StrAppend(&text, "  ",
                    reports::PadRight(text.empty() ? label : "", 13), " ", line,
                    "\n");
  }
  return text;
}

std::string LabeledRow(Slice label, const std::string& line) {
  return line.empty() ? "" : LabeledRows(label, {line});
}

std::uint64_t RatePerUnit(std::uint64_t n, std::int64_t ns, std::int64_t unit) {
  const unsigned __int128 product =
      static_cast<unsigned __int128>(n) * static_cast<std::uint64_t>(unit);
  return static_cast<std::uint64_t>(
      product / static_cast<std::uint64_t>(std::max<std::int64_t>(1, ns)));
}

// Uses the real time in the run records, so the speed is right for a resumed
// sweep too.
std::string SpeedText(const SweepOutcome& o) {
  const Tally& t = *o.tally;
  const std::int64_t wall = std::max<std::int64_t>(1, t.real_ns / o.workers);
  const auto simulated = static_cast<std::uint64_t>(t.simulated_ns);
  const std::uint64_t per_second = RatePerUnit(t.runs, wall, kSecond);
  const bool slow = per_second < 10;
  return absl::StrCat(
      CountText(slow ? RatePerUnit(t.runs, wall, 3600 * kSecond) : per_second),
      slow ? " runs/h, " : " runs/s, ",
      CountText(RatePerUnit(t.events, wall, kSecond)), " events/s, ",
      CountText(RatePerUnit(simulated, wall, 1)), "x real time on ",
      Plural(static_cast<std::size_t>(o.workers), "worker"));
}

std::string CpuText(const SweepCpu& cpu) {
  return absl::StrCat(
      "runs ", DurationText(cpu.runs_ns), ", probes ",
      DurationText(cpu.probes_ns), ", replays ", DurationText(cpu.replays_ns),
      ", shrinking and explaining ", DurationText(cpu.failures_ns), ", other ",
      DurationText(cpu.other_ns));
}

std::string FaultsText(const Tally& tally) {
  std::size_t fired = 0;
  Lines quiet;
  for (const auto& [kind, n] : tally.faults) {
    if (n.fired > 0) ++fired;
    if (n.fired > 0 && n.effective == 0) quiet.push_back(kind);
  }
  if (fired == 0) return "";
  return absl::StrCat(
      Plural(fired, "kind"), " fired, ", fired - quiet.size(), " had an effect",
      quiet.empty() ? "" : "; no effect: " + AbbreviatedList(quiet));
}

std::string SitesText(const Tally& tally) {
  const auto sites = tally.SiteCoverage();
  if (sites.empty()) return "";
  Lines missed;
  for (const auto& [site, faults] : sites) {
    if (faults == 0) missed.push_back(site);
  }
  // Only the first few are shown, and a syscall says more than a log line.
  absl::c_stable_partition(missed, [](const std::string& site) {
    return !site.starts_with("log ");
  });
  return absl::StrCat(
      sites.size() - missed.size(), " of ",
      Plural(sites.size(), "fault injection site"), " covered",
      missed.empty() ? "" : "; not covered: " + AbbreviatedList(missed));
}

std::string MarksText(const SweepOutcome& o) {
  std::size_t possible = 0;
  const Lines missing = MarksNotReached(*o.plan, *o.tally, &possible);
  if (possible == 0) return "";
  return absl::StrCat(
      possible - missing.size(), " of ", possible, " reached",
      missing.empty() ? "" : "; not reached: " + AbbreviatedList(missing));
}

// "a (12 runs), b (7 runs) and 3 more": the first entries of `counts`, in their
// order.
std::string CountsText(const NamedCounts& counts) {
  std::vector<std::string> texts;
  for (const auto& [name, count] : counts) {
    texts.push_back(absl::StrCat(name, " (", Plural(count, "run"), ")"));
  }
  return AbbreviatedList(texts);
}

// The rules that the fewest runs tested, and the waivers that the most used.
// The JSON of a sweep has all of them.
std::string RuleRows(const Tally& tally) {
  if (tally.checks.empty()) return "";
  NamedCounts tested;
  for (const auto& [rule, count] : tally.checks) {
    if (count.tested > 0) tested.emplace_back(rule, count.tested);
  }
  std::ranges::stable_sort(tested, {}, &NamedCounts::value_type::second);
  std::string rules =
      absl::StrCat(tested.size(), " of ", tally.checks.size(), " tested");
  if (!tested.empty() && tested[0].second < tally.runs)
    absl::StrAppend(&rules, "; least tested: ", CountsText(tested));
  NamedCounts waivers(tally.waivers.begin(), tally.waivers.end());
  std::ranges::stable_sort(waivers, std::greater<>(),
                           &NamedCounts::value_type::second);
  return LabeledRow("rules", rules) +
         LabeledRow("waivers", CountsText(waivers));
}

std::string PermittedRows(const SweepOutcome& o, bool verbose) {
  Lines lines = PermittedViolations(o, verbose);
  if (lines.empty()) return "";
  if (const std::size_t all = lines.size();
      !verbose && all > kPermittedViolationsShown) {
    lines.resize(kPermittedViolationsShown);
    absl::StrAppend(&lines.back(), "; -v lists ",
                    Plural(all - kPermittedViolationsShown, "more rule"));
  }
  lines.insert(lines.begin(),
               "the design or the scenario allows these violations:");
  return LabeledRows("permitted", lines);
}

// What the runs have tested. It matters most if they have found nothing.
std::string CoverageRows(const SweepOutcome& o, bool verbose) {
  const Tally& t = *o.tally;
  const Lines unchecked = UncheckedRuleLines(o);
  return absl::StrCat(
      LabeledRow("faults", FaultsText(t)),
      LabeledRows("left out", LeftOutLines(o)),
      LabeledRow("sites", SitesText(t)),
      LabeledRows("code", FunctionLines(t, verbose)),
      verbose ? LabeledRow("probes", MarksText(o)) + RuleRows(t) : "",
      PermittedRows(o, verbose),
      LabeledRow("not checked", verbose ? absl::StrJoin(unchecked, ", ")
                                        : AbbreviatedList(unchecked)));
}

std::string SummaryRows(const SweepOutcome& o, bool verbose) {
  const Tally& t = *o.tally;
  std::string text =
      LabeledRow(Plural(t.runs, "run"),
                 SweepCounts(o) +
                     (o.resumed == 0 ? ""
                                     : absl::StrCat("; ", CountText(o.resumed),
                                                    " completed earlier")));
  if (t.runs == 0) return text;
  text += LabeledRow("time", SweepTime(o));
  if (verbose)
    absl::StrAppend(&text, LabeledRow("cpu", CpuText(o.cpu)),
                    LabeledRow("speed", SpeedText(o)));
  if (verbose || o.failures.empty()) text += CoverageRows(o, verbose);
  return absl::StrCat(text, LabeledRows("note", SweepNotes(o)),
                      LabeledRows("known", KnownFailures(o)));
}

std::string FailureSymbol(const Style& style) {
  return style.Colorize(Color::kBad, style.UnicodeOrAscii("\u2717", "x"));
}

std::string FailureText(const SweepOutcome& o, const SweepFailure& failure,
                        const Style& style, bool verbose) {
  const bool is_first = &failure == &o.failures[0];
  std::string text;
  if (failure.report && (is_first || verbose))
    text = reports::ExplanationText(*failure.report, {}, style);
  if (text.empty()) {
    text = absl::StrCat("\n", FailureSymbol(style), " ",
                        style.Colorize(Color::kBold, failure.name), "   ",
                        failure.headline, "\n");
  } else if (!is_first) {
    text += LabeledRow("Result",
                       failure.headline);  // the verdict has that of the first
  }
  const FailureBucket& bucket = *failure.bucket;
  absl::StrAppend(&text, LabeledRows("Also violated", OtherViolations(bucket)),
                  LabeledRow("Seen", OccurrenceText(o, bucket)),
                  LabeledRow("Repeat", failure.replay_command));
  if (!verbose) return text;
  Lines examples;
  for (const FailureExample& one : bucket.examples)
    examples.push_back(ReplayCommandOf(o, {one.seed, one.scenario}));
  return absl::StrCat(text, LabeledRows("As found", examples),
                      LabeledRow("Signature", SignatureText(bucket.signature)));
}

std::string FailuresText(const SweepOutcome& o, const Style& style,
                         bool verbose) {
  const std::size_t shown =
      verbose ? o.failures.size() : std::min(o.failures.size(), kFailuresShown);
  std::string text;
  for (std::size_t i = 0; i < shown; ++i) {
    text += FailureText(o, o.failures[i], style, verbose);
    if (i == 0) text += LabeledRow("Accept", o.failures[i].keep_command);
  }
  if (shown < o.failures.size())
    absl::StrAppend(&text, "\n  -v lists ",
                    Plural(o.failures.size() - shown, "more failure"), "\n");
  return text.empty() ? "" : text + "\n";
}

std::string ProblemsText(const SweepOutcome& o, const Style& style) {
  const std::string mark = style.Colorize(Color::kWarn, "!");
  std::string text;
  for (const UndecidedRun& run : o.tally->undecided) {
    const RunKey name(run.seed, run.scenario);
    absl::StrAppend(&text, "  ", mark, " No verdict for ", RunText(o, name),
                    ": ", run.summary, "\n");
    if (o.replay_command_of)
      absl::StrAppend(&text, "      ", ReplayCommandOf(o, name), "\n");
  }
  if (const std::uint64_t more =
          o.tally->inconclusive - o.tally->undecided.size();
      more > 0) {
    absl::StrAppend(&text, "      and ", CountText(more), " more\n");
  }
  for (const std::string& warning : SweepWarnings(o))
    absl::StrAppend(&text, "  ", mark, " Warning: ", warning, "\n");
  for (const SweepProblem& problem : SweepProblems(o)) {
    absl::StrAppend(&text, "  ",
                    problem.fails_sweep ? FailureSymbol(style) : mark, " ",
                    problem.label, ": ", problem.text, "\n");
  }
  return text + o.divergence;
}

}  // namespace

std::string SweepVerdict(const SweepOutcome& o) {
  const auto [word, reason] = HeadlineOf(o);
  return absl::StrCat(word, reason.empty() ? "" : "   ", reason);
}

std::string SweepFindingsText(const SweepOutcome& o, const Style& style,
                              bool verbose) {
  return absl::StrCat(
      FailuresText(o, style, verbose), ProblemsText(o, style),
      LabeledRow("Report", o.results_directory.empty()
                               ? ""
                               : o.results_directory + "/report.html"));
}

std::string SweepText(const SweepOutcome& o, const Style& style, bool verbose) {
  const ExitCode code = o.exit_code();
  const Color color = code == kHeld           ? Color::kGood
                      : code == kInconclusive ? Color::kWarn
                                              : Color::kBad;
  return absl::StrCat(SummaryRows(o, verbose),
                      SweepFindingsText(o, style, verbose),
                      style.Colorize(color, SweepVerdict(o)), "\n");
}

std::string FuzzedText(const Scenario& base) {
  const System& system = SystemOf(base);
  std::string text =
      base.faults.random
          ? "faults as written: nothing is added to [faults.random]"
      : base.faults.timeline.empty()
          ? "generated faults"
          : "generated faults, added to the timeline";
  if (!base.source.has_file())
    return text + "; all settings vary, except those of --set";
  const std::vector<std::string> released = base.fuzz.value_or(FuzzSpec{}).vary;
  std::vector<Slice> unwritten;
  for (const Slice table : system.FuzzableKeys()) {
    if (system.HasKey(table) &&
        system.IsEnvironmentSetting(absl::StrCat(table, ".")) &&
        !absl::c_linear_search(released, table)) {
      unwritten.push_back(table);
    }
  }
  if (!unwritten.empty()) {
    absl::StrAppend(&text, "; unwritten keys vary in ",
                    absl::StrJoin(unwritten, ", "));
  }
  if (!released.empty()) {
    absl::StrAppend(&text, "; all keys vary in ",
                    absl::StrJoin(released, ", "));
  }
  return text;
}

}  // namespace wringer::sim

#include "sim/campaign/report/sweep_report.h"

#include <algorithm>
#include <functional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "reports/history/utf8.h"
#include "reports/report/figures.h"
#include "sim/campaign/report/sweep_functions.h"
#include "sim/cli/terminal.h"
#include "sim/explain/failure.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/harness/system/system.h"

namespace wringer::cli {
namespace {

using reports::Color;
using reports::PadRight;
using reports::Style;
using sim::ComparedKind;
using sim::KindStatus;
using sim::Tally;

constexpr std::size_t kNamesShown = 3;
constexpr std::int64_t kSecond = 1'000'000'000;

std::uint64_t Per(std::uint64_t n, std::int64_t ns, std::int64_t unit) {
  const unsigned __int128 product =
      static_cast<unsigned __int128>(n) * static_cast<std::uint64_t>(unit);
  return static_cast<std::uint64_t>(
      product / static_cast<std::uint64_t>(std::max<std::int64_t>(1, ns)));
}

std::string SomeOf(const std::vector<std::string>& names) {
  const std::size_t shown = std::min(names.size(), kNamesShown);
  std::string text =
      absl::StrJoin(names.begin(), names.begin() + std::ptrdiff_t(shown), ", ");
  if (names.size() > shown) {
    absl::StrAppend(&text, " +", names.size() - shown);
  }
  return text;
}

std::string CountsLine(const sim::SweepOutcome& o) {
  const Tally& t = *o.tally;
  std::string line = absl::StrCat(" ", sim::Plural(t.runs, "run"), " in ",
                                  ClockText(o.real_ns), ", ", SweepCounts(o));
  if (o.resumed > 0) {
    absl::StrAppend(&line, "; ", sim::CountText(o.resumed),
                    " completed earlier");
  }
  return line + "\n";
}

std::string SpeedLines(const sim::SweepOutcome& o) {
  const Tally& t = *o.tally;
  return absl::StrFormat(
      " speed    %s; %s operations per simulated second\n"
      " cpu      %s per run\n",
      SweepSpeed(o), sim::CountText(Per(t.operations, t.simulated_ns, kSecond)),
      sim::DurationText(t.cpu_ns / std::int64_t(t.runs)));
}

std::string FaultsLine(const sim::SweepOutcome& o) {
  std::size_t fired = 0;
  std::size_t effective = 0;
  std::vector<std::string> quiet;
  for (const auto& [kind, n] : o.tally->faults) {
    if (n.fired > 0) ++fired;
    if (n.effective > 0) ++effective;
    if (n.fired > 0 && n.effective == 0) quiet.push_back(kind);
  }
  if (fired == 0) return "";
  std::string line = absl::StrCat(" faults   ", sim::Plural(fired, "kind"),
                                  " fired, ", effective, " had an effect");
  if (!quiet.empty()) absl::StrAppend(&line, "   no effect: ", SomeOf(quiet));
  return line + "\n";
}

std::string SitesLine(const sim::SweepOutcome& o) {
  const auto& sites = o.tally->sites;
  if (sites.empty()) return "";
  std::vector<std::string> missed;
  for (const auto& [site, faults] : sites) {
    if (faults == 0) missed.push_back(site);
  }
  return absl::StrCat(
      " sites    ", sites.size() - missed.size(), " of ",
      sim::Plural(sites.size(), "fault injection site"), " covered",
      missed.empty() ? "" : "   not covered: " + SomeOf(missed), "\n");
}

std::string MarksLine(const sim::SweepOutcome& o) {
  std::size_t possible = 0;
  const std::vector<std::string> missing =
      sim::MarksNotReached(*o.plan, *o.tally, &possible);
  if (possible == 0) return "";
  std::string line = absl::StrCat(" probes   ", possible - missing.size(),
                                  " of ", possible, " reached");
  if (!missing.empty()) {
    absl::StrAppend(&line, "   not reached: ", SomeOf(missing));
  }
  return line + "\n";
}

// "a (12 runs), b (7 runs) +3": the first entries of `counts`, in their order.
std::string CountsText(const sim::NamedCounts& counts) {
  std::vector<std::string> texts;
  for (const auto& [name, count] : counts) {
    texts.push_back(absl::StrCat(name, " (", sim::Plural(count, "run"), ")"));
  }
  return SomeOf(texts);
}

// The rules that the fewest runs tested, and the waivers that the most used.
// The JSON of a sweep has all of them.
std::string ChecksLine(const sim::SweepOutcome& o) {
  if (o.tally->checks.empty()) return "";
  sim::NamedCounts tested;
  for (const auto& [rule, count] : o.tally->checks) {
    if (count.tested > 0) tested.emplace_back(rule, count.tested);
  }
  std::ranges::stable_sort(tested, {},
                           [](const auto& one) { return one.second; });
  std::string text = absl::StrCat(" rules    ", tested.size(), " of ",
                                  o.tally->checks.size(), " tested");
  if (!tested.empty() && tested[0].second < o.tally->runs) {
    absl::StrAppend(&text, "; least tested: ", CountsText(tested));
  }
  sim::NamedCounts waivers(o.tally->waivers.begin(), o.tally->waivers.end());
  if (waivers.empty()) return text + "\n";
  std::ranges::stable_sort(waivers, std::greater<>(),
                           [](const auto& one) { return one.second; });
  return absl::StrCat(text, "\n waivers  ", CountsText(waivers), "\n");
}

// The rules that no run has tested.
std::string UntestedLine(const sim::SweepOutcome& o) {
  std::vector<std::string> never = o.tally->NeverChecked();
  // CoverageGaps() lists these.
  std::erase_if(never, [&](const std::string& name) {
    return std::ranges::count(o.marks_missed, name) > 0;
  });
  if (never.empty()) return "";
  return absl::StrCat(" untested ", absl::StrJoin(never, ", "), "\n");
}

std::string AllowedLine(const sim::SweepOutcome& o) {
  const auto allowed = o.tally->OnlyAllowed();
  if (allowed.empty()) return "";
  return absl::StrCat(" allowed  violations of ", absl::StrJoin(allowed, ", "),
                      "\n");
}

std::string CaveatLines(const sim::SweepOutcome& o) {
  std::string text;
  for (const std::string& caveat : SweepCaveats(o)) {
    absl::StrAppend(&text, text.empty() ? " note     " : "          ", caveat,
                    "\n");
  }
  return text;
}

// Shows the percentage of answers that would have failed the run if they were
// wrong. For the other answers, a fault would have waived the mistake.
std::string JudgedLine(const sim::SweepOutcome& o) {
  std::string line;
  for (const auto& [model, judged] : o.tally->judged) {
    if (judged.share() == 1'000'000) continue;
    absl::StrAppend(&line, line.empty() ? " checked  " : ", ", model, " ",
                    reports::ShareText(judged.share()));
  }
  return line.empty() ? line
                      : line +
                            " of the responses; the others are waived because "
                            "of faults\n";
}

std::string ResultsLine(const sim::SweepOutcome& o) {
  std::string text;
  if (!o.folder.empty()) absl::StrAppend(&text, " results  ", o.folder, "\n");
  if (!o.baseline.empty()) {
    absl::StrAppend(&text, " baseline ", o.baseline, ": ",
                    o.Count(KindStatus::kNew), " new, ",
                    o.Count(KindStatus::kOngoing), " ongoing, ",
                    o.Count(KindStatus::kGone), " gone\n");
  }
  if (o.torn > 0) {
    absl::StrAppend(&text, " torn     ", sim::Plural(o.torn, "record"),
                    " truncated and ignored, for example after a kill\n");
  }
  return text;
}

// Returns one line with the broken rule and what the node to blame was doing.
// Returns "" if the rule is unknown, for example because the run hung.
std::string SignatureText(const sim::FailureKind& kind) {
  if (kind.rule.empty() || kind.violation == sim::kNotSeen) return "";
  std::string text = absl::StrCat("detected by: ", kind.rule);
  if (!kind.role.empty()) absl::StrAppend(&text, "; node role: ", kind.role);
  if (!kind.phase.empty()) absl::StrAppend(&text, "; phase: ", kind.phase);
  return text + "\n";
}

std::string KindText(const sim::SweepOutcome& o, const ComparedKind& listed,
                     const Style& style) {
  const sim::FailureKind& kind = listed.kind;
  if (listed.status == KindStatus::kGone) {
    return absl::StrCat("  ", style.Sign("\u2713", "+"), " gone     ",
                        kind.Name(), "   ", kind.summary, "\n");
  }
  const bool blamed = listed.status == KindStatus::kNew || !o.baseline_asked;
  std::string text = absl::StrCat(
      "  ",
      style.Paint(blamed ? Color::kBad : Color::kWarn,
                  blamed ? style.Sign("\u2717", "x") : Slice("!")),
      " ", PadRight(sim::KindStatusName(listed.status), 9), kind.violation,
      "   ", style.Paint(Color::kBold, kind.Name()), "   seen ",
      sim::CountText(kind.count), "x\n      ", kind.summary, "\n");
  const std::string signature = SignatureText(kind);
  if (!signature.empty() && kind.rule != kind.violation) {
    absl::StrAppend(&text, "      ", signature);
  }
  for (const std::string& line : BucketTraits(kind)) {
    absl::StrAppend(&text, "      ", line, "\n");
  }
  const auto replay = o.replays.find(listed.Id());
  if (replay != o.replays.end()) {
    absl::StrAppend(&text, "      ", replay->second, "\n");
  }
  return text;
}

// The violation that all runs show as expected, in words.
std::string ExpectationText(const sim::SweepOutcome& o) {
  std::set<std::string> ids;
  for (const sim::PlannedScenario& planned : o.plan->scenarios()) {
    ids.insert(planned.scenario.expect.violation.value_or(""));
  }
  return ids.size() == 1 ? *ids.begin()
                         : "the violation that its scenario expects";
}

// The verdict for a sweep in which nothing failed and every run has a verdict,
// but something was not tested.
std::string UntestedVerdict(const sim::SweepOutcome& o) {
  const std::size_t scenarios = o.plan->scenarios().size();
  if (!o.untested.empty()) {
    return o.untested.size() == scenarios
               ? "INCONCLUSIVE   no run tested anything"
               : absl::StrCat("INCONCLUSIVE   ", o.untested.size(), " of ",
                              sim::Plural(scenarios, "scenario"),
                              " tested nothing");
  }
  return o.unreached.empty() ? "INCONCLUSIVE   no client made a request"
                             : "INCONCLUSIVE   no run executed a planted bug";
}

// "a.toml: " if the sweep has several files.
std::string FilePrefix(const sim::SweepOutcome& o, const std::string& file) {
  const bool alone = absl::c_all_of(
      o.plan->scenarios(),
      [&](const auto& planned) { return planned.file() == file; });
  return alone ? "" : file + ": ";
}

std::string StepText(const sim::SweepOutcome& o,
                     const sim::StepCoverage& step) {
  return absl::StrCat(FilePrefix(o, step.file), "step \"", step.id,
                      "\" happened in ", sim::CountText(step.happened), " of ",
                      sim::Plural(step.runs, "run"),
                      step.happened == 0 ? ": " + step.reason : "");
}

// Says what became of the keys of [expect] that generated runs do not judge.
void AddOutcomeNotes(const sim::SweepOutcome& o,
                     const sim::PlannedScenario& planned,
                     std::vector<std::string>* notes) {
  const auto ran = o.tally->scenarios.find(planned.path);
  if (planned.as_written.empty() || ran == o.tally->scenarios.end()) return;
  const sim::ExpectSpec& expect = planned.scenario.expect;
  const bool passed =
      ran->second.failed + ran->second.inconclusive == 0 &&
      absl::c_none_of(o.steps, [&](const sim::StepCoverage& step) {
        return step.file == planned.path;
      });
  const std::string prefix = FilePrefix(o, planned.file());
  std::vector<std::string> limits;
  for (const Slice key : sim::StatedKeys(expect)) {
    if (sim::ClassOfExpectation(key) == sim::ExpectationClass::kOutcome &&
        key != "violation") {
      limits.push_back(absl::StrCat("expect.", key));
    }
  }
  if (!limits.empty()) {
    notes->push_back(absl::StrCat(prefix, absl::StrJoin(limits, ", "),
                                  passed ? " held as written;" : ":",
                                  " not judged under generated faults"));
  }
  if (expect.violation) {
    notes->push_back(absl::StrCat(
        prefix, *expect.violation,
        " is expected as written, and permitted under generated faults"));
  }
}

std::string UndecidedText(const sim::SweepOutcome& o, const Style& style) {
  const std::vector<sim::UndecidedRun>& runs = o.tally->undecided;
  std::string text;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    absl::StrAppend(&text, "  ", style.Paint(Color::kWarn, "!"),
                    " no verdict  seed ", sim::SeedText(runs[i].seed), "   ",
                    runs[i].summary, "\n");
    if (i < o.undecided_replays.size()) {
      absl::StrAppend(&text, "      ", o.undecided_replays[i], "\n");
    }
  }
  if (o.tally->inconclusive > runs.size()) {
    absl::StrAppend(&text, "      and ",
                    sim::CountText(o.tally->inconclusive - runs.size()),
                    " more\n");
  }
  return text;
}

std::string SelfTestText(const sim::SweepOutcome& o, const Style& style) {
  std::string text;
  if (o.tally->runs > 0 && o.NeverRan() > 0) {
    absl::StrAppend(&text, "  ", style.Paint(Color::kWarn, "!"), " not run  ",
                    o.NeverRan(), " of ",
                    sim::Plural(o.plan->scenarios().size(), "scenario"),
                    " within the budget\n");
  }
  for (const std::string& gap : NotTested(o)) {
    absl::StrAppend(&text, "  ", style.Paint(Color::kWarn, "!"), " untested ",
                    gap, "\n");
  }
  for (const std::string& gap : CoverageGaps(o)) {
    absl::StrAppend(&text, "  ", style.Paint(Color::kWarn, "!"), " ", gap,
                    "\n");
  }
  const std::string sign = style.Paint(Color::kBad, style.Sign("\u2717", "x"));
  for (const std::string& name : o.unstable) {
    absl::StrAppend(&text, "  ", sign, " not deterministic  ", name,
                    ": a second run had a different digest\n");
  }
  for (const sim::PlannedRun& run : o.lost) {
    absl::StrAppend(
        &text, "  ", sign, " lost     ", o.plan->scenarios()[run.scenario].path,
        " seed ", sim::SeedText(run.seed),
        ": its record is missing, or its worker was killed externally twice "
        "(out of memory?); --resume tries again\n");
  }
  for (const sim::Part& part : o.missing) {
    absl::StrAppend(&text, "  ", sign, " part    ", part.number, "/",
                    part.count,
                    " did not finish: some of its runs are missing\n");
  }
  return text;
}

}  // namespace

std::string SweepCounts(const sim::SweepOutcome& o) {
  const Tally& t = *o.tally;
  std::string text = absl::StrCat(sim::CountText(t.passed()), " passed, ",
                                  sim::CountText(t.failed), " failed");
  if (!t.kinds.empty()) {
    absl::StrAppend(&text, " in ", sim::Plural(t.kinds.size(), "bucket"));
  }
  absl::StrAppend(&text, ", ", sim::CountText(t.inconclusive), " inconclusive");
  if (t.untested > 0) {
    absl::StrAppend(&text, ", ", sim::CountText(t.untested), " untested");
  }
  if (t.expected > 0) {
    absl::StrAppend(&text, ", ", sim::Plural(t.expected, "expected violation"));
  }
  return text;
}

std::vector<std::string> SweepCaveats(const sim::SweepOutcome& o) {
  std::vector<std::string> texts;
  for (const sim::PlannedScenario& planned : o.plan->scenarios()) {
    AddOutcomeNotes(o, planned, &texts);
  }
  for (const sim::StepCoverage& step : o.steps) {
    if (step.happened > 0) texts.push_back(StepText(o, step));
  }
  for (const auto& [caveat, runs] : o.tally->caveats) {
    texts.push_back(
        absl::StrCat("in ", sim::Plural(runs, "run"), ": ", caveat));
  }
  for (const auto& [path, scenario] : o.tally->scenarios) {
    if (scenario.untested == 0 || scenario.untested == scenario.runs) continue;
    texts.push_back(absl::StrCat(
        sim::Plural(scenario.untested, "run"),
        o.tally->scenarios.size() > 1 ? " of " + path : "",
        " tested nothing, for example: ", scenario.untested_because));
  }
  return texts;
}

std::vector<std::string> NotTested(const sim::SweepOutcome& o) {
  std::vector<std::string> texts;
  for (const std::string& path : o.untested) {
    const sim::ScenarioTally& scenario = o.tally->scenarios.at(path);
    texts.push_back(absl::StrCat(path, ": ", sim::Plural(scenario.runs, "run"),
                                 " tested nothing; ",
                                 scenario.untested_because));
  }
  for (const std::string& mutant : o.unreached) {
    texts.push_back(
        absl::StrCat(mutant, " was planted, but no run executed it"));
  }
  return texts;
}

std::vector<std::string> CoverageGaps(const sim::SweepOutcome& o) {
  std::vector<std::string> texts;
  for (const std::string& kind : o.without_effect) {
    texts.push_back(absl::StrCat("fault ", kind, " fired ",
                                 sim::CountText(o.tally->faults.at(kind).fired),
                                 "x and never had an effect"));
  }
  for (Slice mark : o.marks_missed) {
    texts.push_back(absl::ConsumePrefix(&mark, sim::kSometimesPrefix)
                        ? absl::StrCat("never true in ",
                                       sim::Plural(o.tally->runs, "run"), ": ",
                                       mark)
                        : absl::StrCat("no run reached the probe ", mark));
  }
  for (const sim::StepCoverage& step : o.steps) {
    if (step.happened == 0) texts.push_back(StepText(o, step));
  }
  return texts;
}

std::string FuzzedText(const sim::Scenario& base) {
  const sim::System& system = sim::SystemOf(base);
  std::string text =
      base.faults.random
          ? "faults as written: nothing is added to [faults.random]"
      : base.faults.timeline.empty()
          ? "generated faults"
          : "generated faults, added to the timeline";
  if (!base.source.has_file())
    return text + "; all settings vary, except those of --set";
  const std::vector<std::string> released =
      base.fuzz.value_or(sim::FuzzSpec{}).vary;
  std::vector<Slice> unwritten;
  for (const Slice table : {"network", "disk", "clocks", "workload"}) {
    if (system.HasKey(table) && !absl::c_linear_search(released, table)) {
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

std::string SweepSpeed(const sim::SweepOutcome& o) {
  const Tally& t = *o.tally;
  const std::int64_t wall = std::max<std::int64_t>(1, t.real_ns / o.workers);
  const auto simulated = static_cast<std::uint64_t>(t.simulated_ns);
  const std::uint64_t per_second = Per(t.runs, wall, kSecond);
  const bool slow = per_second < 10;
  return absl::StrCat(
      sim::CountText(slow ? Per(t.runs, wall, 3600 * kSecond) : per_second),
      slow ? " runs/h, " : " runs/s, ",
      sim::CountText(Per(t.events, wall, kSecond)), " events/s, ",
      sim::CountText(Per(simulated, wall, 1)), "x real time on ",
      sim::Plural(static_cast<std::size_t>(o.workers), "worker"));
}

std::string SweepVerdict(const sim::SweepOutcome& o) {
  const std::size_t kinds = o.tally->kinds.size();
  switch (o.exit_code()) {
    case sim::kInterrupted:
      return "INTERRUPTED   the results above are incomplete";
    case sim::kNotDeterministic:
      return "FAIL   not deterministic";
    case sim::kFinding: {
      std::string text =
          absl::StrCat("FAIL   ", sim::Plural(kinds, "failure bucket"));
      if (!o.baseline.empty()) {
        absl::StrAppend(&text, ", ", o.Count(KindStatus::kNew), " new");
      }
      return text;
    }
    case sim::kToolFailed:
      if (!o.missing.empty()) {
        return absl::StrCat("FAIL   ", sim::Plural(o.missing.size(), "part"),
                            " missing");
      }
      return absl::StrCat("FAIL   ", sim::Plural(o.lost.size(), "run"),
                          " lost");
    case sim::kInconclusive:
      if (const std::vector<std::string> gaps = CoverageGaps(o);
          !gaps.empty()) {
        return absl::StrCat(
            "INCONCLUSIVE   ", gaps[0],
            gaps.size() > 1 ? absl::StrCat(" (and ", gaps.size() - 1, " more)")
                            : "");
      }
      if (o.tally->runs == 0) return "FAIL   no runs were executed";
      if (o.unfinished)
        return "INCONCLUSIVE   not every seed ran: resume without a budget";
      if (o.NeverRan() > 0) {
        return "INCONCLUSIVE   not every scenario ran";
      }
      if (o.tally->inconclusive == 0) return UntestedVerdict(o);
      return absl::StrCat(
          "INCONCLUSIVE   ", sim::CountText(o.tally->inconclusive), " of ",
          sim::Plural(o.tally->runs, "run"), " without a verdict");
    default:
      break;
  }
  if (const Tally& t = *o.tally; kinds == 0 && t.expected > 0) {
    if (t.passed() == 0) {
      return "EXPECTED VIOLATION   Every run shows " + ExpectationText(o);
    }
    return absl::StrCat("PASS   No failure, and ",
                        sim::Plural(t.expected, "expected violation"));
  }
  if (kinds == 0) return "PASS";
  return absl::StrCat("PASS   nothing new; ",
                      sim::Plural(kinds, "failure bucket"),
                      kinds == 1 ? " was" : " were", " in the baseline, too");
}

std::string SweepText(const sim::SweepOutcome& o, const Style& style,
                      bool verbose) {
  std::string text = CountsLine(o);
  if (o.tally->runs > 0) {
    if (verbose)
      absl::StrAppend(&text, SpeedLines(o), MarksLine(o), ChecksLine(o));
    absl::StrAppend(&text, FaultsLine(o), SitesLine(o),
                    FunctionsText(*o.tally, verbose), JudgedLine(o),
                    UntestedLine(o), AllowedLine(o), CaveatLines(o));
  }
  absl::StrAppend(&text, ResultsLine(o));
  for (const ComparedKind& kind : o.kinds) {
    absl::StrAppend(&text, KindText(o, kind, style));
  }
  absl::StrAppend(&text, UndecidedText(o, style), SelfTestText(o, style));
  const sim::ExitCode code = o.exit_code();
  const Color color = code == sim::kHeld           ? Color::kGood
                      : code == sim::kInconclusive ? Color::kWarn
                                                   : Color::kBad;
  return absl::StrCat(text, style.Paint(color, SweepVerdict(o)), "\n");
}

std::vector<std::string> BucketTraits(const sim::FailureKind& kind) {
  std::vector<std::string> lines;
  if (!kind.message.empty() && !kind.rule.ends_with(kind.message)) {
    lines.push_back("message pattern: " + kind.message);
  }
  if (!kind.circumstance.empty()) {
    lines.push_back("in all runs: " +
                    reports::PrintableText(kind.circumstance));
  }
  sim::NamedCounts sites(kind.sites.begin(), kind.sites.end());
  std::ranges::stable_sort(sites, std::greater<>(),
                           [](const auto& one) { return one.second; });
  if (!sites.empty())
    lines.push_back("fault sites in these runs: " + CountsText(sites));
  return lines;
}

std::string ReplayOf(const sim::SweepOutcome& o, const sim::RunName& run) {
  return o.replay_of ? o.replay_of(run) : "";
}

std::string KindStory(const sim::SweepOutcome& o, const ComparedKind& listed) {
  const sim::FailureKind& kind = listed.kind;
  std::string text = absl::StrCat(kind.violation, "   ", kind.Name(), " (",
                                  sim::KindStatusName(listed.status), ", seen ",
                                  sim::CountText(kind.count), "x)\n\n",
                                  kind.summary, "\n", SignatureText(kind));
  for (const std::string& line : BucketTraits(kind)) text += line + "\n";
  absl::StrAppend(&text, "\nScenario  ", kind.scenario, "\nSeed      ",
                  sim::SeedText(kind.seed), "\n");
  if (kind.digest != 0) {
    absl::StrAppend(&text, "Digest    ", absl::StrFormat("%016x", kind.digest),
                    "\n");
  }
  auto replay = o.replays.find(absl::StrCat(listed.Id(), " ", kind.scenario));
  if (replay == o.replays.end()) replay = o.replays.find(listed.Id());
  if (replay != o.replays.end()) {
    absl::StrAppend(&text, "\nTo reproduce:\n  ", replay->second, "\n");
  }
  for (std::size_t i = 1; i < kind.examples.size(); ++i) {
    const sim::FailureExample& example = kind.examples[i];
    if (example.scenario != kind.scenario) continue;
    absl::StrAppend(&text, "\nAnother example: ", example.summary, "\n  ",
                    ReplayOf(o, {example.seed, example.scenario}), "\n");
  }
  return text;
}

}  // namespace wringer::cli

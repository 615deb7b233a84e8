#include "reports/compare/answer.h"

#include <algorithm>
#include <cstdlib>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "reports/compare/loads.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

// A difference without its sign.
std::string SizeText(const MeasureInfo& info, std::int64_t difference) {
  const std::string text = DifferenceText(info, std::abs(difference));
  return std::string(absl::StripPrefix(text, "+"));
}

// True if, in some run of the cell, the measure is determined by the clients'
// retry timeout, and not by the time that the cluster needed to recover.
bool ClientDecides(const ComparedCell& cell, Measure measure) {
  if (measure != Measure::kWriteOutage && measure != Measure::kCanWrite) {
    return false;
  }
  return absl::c_any_of(
      cell.runs, [](const ComparedRun& run) { return run.client_decides; });
}

bool ClientDecides(const Comparison& comparison, const Choice& choice) {
  return ClientDecides(comparison.cells[choice.cell], choice.measure) ||
         (choice.next &&
          ClientDecides(comparison.cells[*choice.next], choice.measure));
}

std::string AgainstText(const Comparison& comparison, const Choice& choice) {
  if (!choice.next) return "";
  const MeasureInfo& info = Info(choice.measure);
  const std::string& other = comparison.cells[*choice.next].name;
  const Difference& d = choice.difference;
  if (!d.known) return "";
  if (!d.clear() && ClientDecides(comparison, choice)) {
    return absl::StrCat("cannot compare with ", other,
                        ": determined by the client timeout");
  }
  if (d.blurred || (d.median == 0 && !d.clear())) {
    return absl::StrCat("as good as ", other);
  }
  if (d.has_interval && !d.clear()) {
    return absl::StrCat("no clear difference from ", other);
  }
  const std::int64_t near = std::min(std::abs(d.low), std::abs(d.high));
  const std::int64_t far = std::max(std::abs(d.low), std::abs(d.high));
  const std::string size = SizeText(info, d.median);
  std::string text = size.back() == 'x'
                         ? absl::StrCat(size, " ", other)
                         : absl::StrCat(size, d.median < 0 ? " less" : " more",
                                        " than ", other);
  if (info.worst) return absl::StrCat(text, " (worst run)");
  if (d.has_interval && size.back() != 'x') {
    absl::StrAppend(&text, " (", SizeText(info, near), " to ",
                    SizeText(info, far), ")");
  }
  return text;
}

bool AllEqual(const Comparison& comparison, Measure measure) {
  std::int64_t first = kNoValue;
  for (const std::size_t cell : SafestCells(comparison)) {
    const Spread spread = SpreadOf(comparison.cells[cell], measure);
    if (first == kNoValue) first = spread.figure;
    if (spread.figure != first) return false;
  }
  return true;
}

// Describes a missed condition, for example "acknowledged writes were lost".
std::string MissedText(const Need& need) {
  if (need.text == "lost_acks==0") return "acknowledged writes were lost";
  if (!need.is_guarantee) return absl::StrCat(need.text, " was not met");
  return absl::StrCat(Guarantees()[need.guarantee].title, " was violated");
}

std::string ReasonAgainst(const Comparison& comparison,
                          const ComparedCell& cell) {
  std::vector<std::string> reasons;
  const auto defects = absl::c_count_if(
      cell.runs, [](const ComparedRun& run) { return !run.defect.empty(); });
  if (defects > 0) {
    reasons.push_back(absl::StrCat("defects in ", defects, " of ",
                                   CountOf(cell.runs.size(), "run")));
  }
  for (const auto& [text, what] :
       {std::pair(&ComparedRun::dead, "did not recover"),
        std::pair(&ComparedRun::unmet, "did not meet [expect]")}) {
    std::vector<Slice> texts;
    for (const ComparedRun& run : cell.runs) {
      if (!(run.*text).empty()) texts.emplace_back(run.*text);
    }
    if (texts.empty()) continue;
    reasons.push_back(absl::StrCat(what, " in ", texts.size(), " of ",
                                   CountOf(cell.runs.size(), "run"), " (",
                                   texts[0], ")"));
  }
  for (const Need& need : comparison.needs) {
    if (!Tested(cell, need)) {
      reasons.push_back(absl::StrCat(need.text, " was not tested in any run"));
      continue;
    }
    const auto missed = absl::c_count_if(
        cell.runs,
        [&need](const ComparedRun& run) { return !Meets(run, need); });
    if (missed == 0) continue;
    reasons.push_back(absl::StrCat(MissedText(need), " in ", missed, " of ",
                                   CountOf(cell.runs.size(), "run")));
  }
  return absl::StrJoin(reasons, ", ");
}

bool WasHit(const ComparedCell& cell) {
  return absl::c_any_of(cell.runs, [](const ComparedRun& run) {
    return run.faults_effective > 0;
  });
}

// Describes the risks of the recommended designs, for example "It may lose
// acknowledged writes after a lost or damaged disk.". Empty if there are none.
std::string RisksOf(const Comparison& comparison,
                    const std::vector<std::string>& recommended) {
  std::vector<std::pair<std::string, std::vector<std::string>>> risks;
  for (const ComparedCell& cell : comparison.cells) {
    if (cell.risk.empty() || !absl::c_linear_search(recommended, cell.name)) {
      continue;
    }
    const auto same = absl::c_find_if(
        risks, [&](const auto& one) { return one.first == cell.risk; });
    if (same == risks.end()) {
      risks.push_back({cell.risk, {cell.name}});
    } else {
      same->second.push_back(cell.name);
    }
  }
  std::string text;
  for (const auto& [risk, names] : risks) {
    const std::string who = names.size() < recommended.size()
                                ? absl::StrJoin(names, " and ")
                            : names.size() == 1 ? "It"
                                                : "Each of them";
    absl::StrAppend(&text, " ", who, " ", risk, ".");
  }
  for (const ComparedCell& cell : comparison.cells) {
    if (!absl::c_linear_search(recommended, cell.name)) continue;
    if (const auto runs =
            std::ranges::count_if(cell.runs, &ComparedRun::unmeasured)) {
      absl::StrAppend(&text, " For ", cell.name,
                      ", [expect] was not checked in ", runs, " of ",
                      CountOf(cell.runs.size(), "run"), ".");
    }
    // For example, a fault on "leader" hits no node of a leaderless design.
    if (!WasHit(cell) && absl::c_any_of(comparison.cells, WasHit)) {
      absl::StrAppend(&text, " The faults had no effect on ", cell.name,
                      ", so the comparison may be unfair.");
    }
  }
  return text;
}

// The answer if the measures leave several designs.
std::string TieText(const Comparison& comparison,
                    const std::vector<std::size_t>& tied) {
  constexpr std::size_t kMaxNamed = 3;
  std::vector<std::string> names;
  for (const std::size_t i : tied) names.push_back(comparison.cells[i].name);
  const std::string risks = RisksOf(comparison, names);
  if (tied.size() < SafestCells(comparison).size() &&
      tied.size() <= kMaxNamed) {
    return absl::StrCat("Recommended: ", absl::StrJoin(names, ", or "),
                        ". They are equally good.", risks);
  }
  const bool hidden = absl::c_any_of(
      Choose(comparison),
      [&](const Choice& choice) { return ClientDecides(comparison, choice); });
  return absl::StrCat(
      "No clear difference between the best designs",
      hidden ? ", but the client timeout may hide one (see below)." : ".",
      risks);
}

// The answer if only one design may be recommended.
std::string OnlyText(const Comparison& comparison, const ComparedCell& only,
                     std::size_t eligible) {
  return absl::StrCat("Recommended: ", only.name,
                      eligible == 1
                          ? ". No other design meets the requirements."
                          : ". The other designs are riskier.",
                      RisksOf(comparison, {only.name}));
}

// The shortest timeout wins every comparison in which no healthy node is ever
// late. So such a comparison cannot recommend a timeout.
std::string UntestedTimeoutText(const Comparison& comparison,
                                const std::vector<std::size_t>& best) {
  std::vector<std::string> names;
  for (const std::size_t i : best) names.push_back(comparison.cells[i].name);
  return absl::StrCat("No recommendation for ", comparison.untested_timeout,
                      ". It was not tested with a pause or slow disk, and a "
                      "pause longer than the timeout looks like a failure. Add "
                      "\"pause\" faults that last as long as the stalls you "
                      "expect, including on the leader. Best without pauses: ",
                      absl::StrJoin(names, "; "), ".");
}

// Adds a note that names the designs with runs in which `flag` is set, if any.
void NoteRunsWith(const Comparison& comparison, bool ComparedRun::* flag,
                  Slice before, Slice after, std::vector<std::string>* notes) {
  std::vector<std::string> cells;
  for (const ComparedCell& cell : comparison.cells) {
    const auto runs = absl::c_count_if(
        cell.runs, [flag](const ComparedRun& run) { return run.*flag; });
    if (runs > 0) {
      cells.push_back(
          absl::StrCat(cell.name, " (", runs, " of ", cell.runs.size(), ")"));
    }
  }
  if (cells.empty()) return;
  notes->push_back(
      absl::StrCat(before, ": ", absl::StrJoin(cells, ", "), ". ", after));
}

// Explains why the measured outages may differ from those of the cluster.
void NoteOutages(const Comparison& comparison,
                 std::vector<std::string>* notes) {
  NoteRunsWith(comparison, &ComparedRun::client_decides,
               "The longest write outage ended with a client timeout, so the "
               "cluster may have recovered earlier",
               "Reduce workload.timeout to measure the actual recovery time.",
               notes);
  NoteRunsWith(comparison, &ComparedRun::ends_in_outage,
               "The load ended during a write outage, so the outage may be "
               "longer than measured",
               "Increase run.length to see whether it ends.", notes);
  NoteRunsWith(comparison, &ComparedRun::reads_blocked,
               "Clients issued no reads while they waited for writes, so read "
               "availability may be overstated",
               "Use an open-loop workload.pace and more clients to measure it.",
               notes);
}

// True if `axis` had no effect: cells that differ only in this axis had equal
// runs. False if there are no such cells.
bool ChangedNothing(const Comparison& comparison, std::size_t axis) {
  const auto same = [](const ComparedRun& a, const ComparedRun& b) {
    return a.defect.empty() && a.digest == b.digest && a.values == b.values;
  };
  bool compared = false;
  for (const ComparedCell& a : comparison.cells) {
    for (const ComparedCell& b : comparison.cells) {
      std::vector<std::string> values = a.values;
      values[axis] = b.values[axis];
      if (&a == &b || values != b.values) continue;
      if (!absl::c_equal(a.runs, b.runs, same)) return false;
      compared = true;
    }
  }
  return compared;
}

// How each measure changes from the first load to the last one.
std::vector<Answer> ChangesOf(const Comparison& comparison) {
  const std::vector<Comparison> loads = UnderEachLoad(comparison);
  std::vector<Answer> answers;
  for (const Curve& curve : CurvesOf(comparison)) {
    const std::int64_t first = curve.figures.front();
    const std::int64_t last = curve.figures.back();
    if (first == kNoValue || last == kNoValue) continue;
    const MeasureInfo& info = Info(curve.measure);
    const bool equal =
        ValueText(info.unit, first) == ValueText(info.unit, last);
    answers.push_back(
        {.measure = info.title,
         .cell = equal          ? "is equal"
                 : last > first ? "rises"
                                : "falls",
         .value = ValueText(info.unit, last),
         .against = absl::StrCat("with ", loads.back().title, "; ",
                                 ValueText(info.unit, first), " with ",
                                 loads.front().title)});
  }
  return answers;
}

// Returns the answers under each load. If each load has only one design,
// returns instead how the measures change with the load.
std::vector<Answer> AnswersByLoad(const Comparison& comparison) {
  std::vector<Answer> answers;
  const std::vector<Comparison> loads = UnderEachLoad(comparison);
  if (loads.size() == comparison.cells.size()) return ChangesOf(comparison);
  for (const Comparison& load : loads) {
    for (Answer& answer : AnswersOf(load)) {
      answer.load = load.title;
      answers.push_back(std::move(answer));
    }
  }
  return answers;
}

// Names the first measures in which an eligible design is clearly better than
// `taken`, each with the best such design.
std::string WriteCostOf(const Comparison& comparison,
                        const ComparedCell& taken) {
  constexpr std::size_t kNamed = 2;
  std::vector<std::string> prices;
  for (const Measure measure : comparison.best) {
    const MeasureInfo& info = Info(measure);
    const ComparedCell* best = &taken;
    for (const std::size_t i : EligibleCells(comparison)) {
      const Difference d = DifferenceOf(comparison.cells[i], *best, measure);
      if (d.clear() && (d.median > 0) == info.more_is_better) {
        best = &comparison.cells[i];
      }
    }
    if (best == &taken || prices.size() == kNamed) continue;
    prices.push_back(absl::StrCat(
        info.title, " ", ValueText(info.unit, SpreadOf(taken, measure).figure),
        " instead of ", ValueText(info.unit, SpreadOf(*best, measure).figure),
        " with ", best->name));
  }
  if (prices.empty()) return "";
  return absl::StrCat(" Trade-off: ", absl::StrJoin(prices, "; "), ".");
}

// A design that gives up early has low latencies. So warn if `taken` serves far
// less than another design, even if the user did not ask for availability, or
// has excluded that design. Leaves out what WriteCostOf names.
std::string LowAvailabilityOf(const Comparison& comparison,
                              const ComparedCell& taken) {
  constexpr std::int64_t kFarLess = 200'000;  // parts per million
  for (const Measure measure : {Measure::kCanWrite, Measure::kCanRead}) {
    const MeasureInfo& info = Info(measure);
    for (const ComparedCell& other : comparison.cells) {
      const Difference d = DifferenceOf(other, taken, measure);
      const bool is_price = absl::c_linear_search(comparison.best, measure) &&
                            Eligible(comparison, other);
      if (is_price || !d.clear() || d.median < kFarLess) continue;
      return absl::StrCat(" Its ", info.title, " is only ",
                          ValueText(info.unit, SpreadOf(taken, measure).figure),
                          ", compared to ",
                          ValueText(info.unit, SpreadOf(other, measure).figure),
                          " with ", other.name, ".");
    }
  }
  return "";
}

// A rare outage may appear in too few runs to decide the recommendation. Warns
// if the worst run of `taken` is far worse than that of the best design.
std::string UnconfirmedRiskOf(const Comparison& comparison,
                              const ComparedCell& taken) {
  constexpr std::int64_t kFarWorse = 2;
  constexpr std::int64_t kWholeShare = 1'000'000;
  for (const Choice& choice : Choose(comparison)) {
    const MeasureInfo& info = Info(choice.measure);
    const ComparedCell& best = comparison.cells[choice.cell];
    const Difference d = DifferenceOf(taken, best, choice.measure);
    if (!info.worst || !d.known || d.blurred || d.clear()) continue;
    const std::int64_t ours = SpreadOf(taken, choice.measure).figure;
    const std::int64_t theirs = SpreadOf(best, choice.measure).figure;
    const bool far_worse =
        info.more_is_better
            ? kWholeShare - ours > kFarWorse * (kWholeShare - theirs)
            : ours > kFarWorse * theirs;
    if (!far_worse) continue;
    return absl::StrCat(" More --seeds may change this: its worst run had ",
                        info.title, " ", ValueText(info.unit, ours),
                        " instead of ", ValueText(info.unit, theirs), " with ",
                        best.name, ", but too few runs confirm that.");
  }
  return "";
}

// A design that leads only by chance must not look like a second
// recommendation. So `taken` replaces it, unless it is clearly worse.
void PreferInTie(const Comparison& comparison, std::size_t taken,
                 Choice* choice) {
  if (choice->cell == taken) return;
  const Difference d = DifferenceOf(
      comparison.cells[taken], comparison.cells[choice->cell], choice->measure);
  if (!d.has_interval || d.clear()) return;
  *choice = {choice->measure, taken, choice->cell, d};
}

std::string DowntimesOf(const Comparison& comparison) {
  std::vector<std::string> times;
  for (const std::size_t i : EligibleCells(comparison)) {
    const ComparedCell& cell = comparison.cells[i];
    if (!cell.year) continue;
    times.push_back(
        absl::StrCat(DowntimeText(*cell.year), " with ", cell.name));
  }
  if (times.empty()) return "";
  return absl::StrCat(" Write downtime per year: ", absl::StrJoin(times, "; "),
                      ".");
}

}  // namespace

std::vector<Answer> AnswersOf(const Comparison& comparison) {
  if (!comparison.loads.empty()) return AnswersByLoad(comparison);
  std::vector<Answer> answers;
  const std::vector<std::size_t> best = BestCells(comparison);
  for (Choice choice : Choose(comparison)) {
    if (best.size() == 1) PreferInTie(comparison, best[0], &choice);
    const MeasureInfo& info = Info(choice.measure);
    const ComparedCell& cell = comparison.cells[choice.cell];
    Answer answer{
        .measure = info.title,
        .cell = cell.name,
        .value = ValueText(info.unit, SpreadOf(cell, choice.measure).figure)};
    if (choice.next && AllEqual(comparison, choice.measure)) {
      answer.cell = "all equal";
      if (ClientDecides(comparison, choice)) {
        answer.against = "determined by the client timeout";
      }
    } else {
      answer.against = AgainstText(comparison, choice);
      answer.clear = !choice.next || choice.difference.clear();
    }
    answers.push_back(std::move(answer));
  }
  return answers;
}

std::string Headline(const Comparison& comparison) {
  if (!comparison.loads.empty()) return LoadHeadline(comparison);
  auto [text, only] = Recommendation(comparison);
  for (const ComparedCell& cell : comparison.cells) {
    if (cell.name != only) continue;
    absl::StrAppend(&text, LowAvailabilityOf(comparison, cell),
                    UnconfirmedRiskOf(comparison, cell),
                    WriteCostOf(comparison, cell));
  }
  text += DowntimesOf(comparison);
  if (absl::StartsWith(text, "Recommended: ") &&
      !comparison.not_tried.empty()) {
    absl::StrAppend(&text, " Not tested: ", comparison.not_tried, ".");
  }
  return text;
}

Advice Recommendation(const Comparison& comparison) {
  const std::vector<Answer> answers = AnswersOf(comparison);
  const std::vector<std::size_t> eligible = EligibleCells(comparison);
  if (eligible.empty()) return {"No design meets the requirements."};
  if (answers.empty()) {
    return {"No run produced the metrics in --best: choose other metrics."};
  }
  if (comparison.cells.size() == 1) {
    return {comparison.left_out.empty()
                ? "Only one design was given, so there is nothing to compare."
                : absl::StrCat("Nothing to compare: only ",
                               comparison.cells[0].name,
                               " can run this scenario.")};
  }
  const std::vector<std::size_t> safest = SafestCells(comparison);
  if (safest.size() > 1 && !IntervalOfMedian(comparison.cells[0].runs.size())) {
    return {"Too few seeds to recommend a design: use --seeds 6 or more."};
  }
  const std::vector<std::size_t> best = BestCells(comparison);
  const bool decided = safest.size() == 1 || best.size() < safest.size();
  if (decided && !comparison.untested_timeout.empty()) {
    return {UntestedTimeoutText(comparison, best)};
  }
  if (best.size() > 1) return {TieText(comparison, best)};
  const ComparedCell& cell = comparison.cells[best[0]];
  if (safest.size() == 1) {
    return {OnlyText(comparison, cell, eligible.size()), cell.name};
  }
  return {absl::StrCat("Recommended: ", cell.name, ".",
                       RisksOf(comparison, {cell.name})),
          cell.name};
}

std::string TradeOffs(const Comparison& comparison) {
  const std::vector<std::size_t> front = Front(comparison);
  if (!comparison.loads.empty() || front.size() < 2 ||
      front.size() == SafestCells(comparison).size()) {
    return "";
  }
  std::vector<std::string> names;
  for (const std::size_t i : front) names.push_back(comparison.cells[i].name);
  return absl::StrCat("Best trade-offs: ", absl::StrJoin(names, "; "),
                      ". Every other design is worse than one of these in some "
                      "metric above, and clearly better in none.");
}

std::vector<std::string> RefusedCells(const Comparison& comparison) {
  std::vector<std::string> refused;
  for (const ComparedCell& cell : comparison.cells) {
    const std::string reason = ReasonAgainst(comparison, cell);
    if (!reason.empty() && !Eligible(comparison, cell)) {
      refused.push_back(absl::StrCat(cell.name, ": ", reason));
    }
  }
  return refused;
}

std::vector<std::string> RiskierCells(const Comparison& comparison) {
  const std::vector<std::size_t> safest = SafestCells(comparison);
  std::vector<std::string> riskier;
  for (const std::size_t i : EligibleCells(comparison)) {
    if (absl::c_linear_search(safest, i)) continue;
    const ComparedCell& cell = comparison.cells[i];
    std::vector<std::string> gains;
    // For each measure, compare with the best of the safest designs.
    for (const Choice& best : Choose(comparison)) {
      const Measure measure = best.measure;
      const ComparedCell& safe = comparison.cells[best.cell];
      const Difference d = DifferenceOf(cell, safe, measure);
      const MeasureInfo& info = Info(measure);
      if (!d.clear() || (d.median > 0) != info.more_is_better) continue;
      gains.push_back(absl::StrCat(
          info.title, " ", ValueText(info.unit, SpreadOf(cell, measure).figure),
          " instead of ",
          ValueText(info.unit, SpreadOf(safe, measure).figure)));
    }
    riskier.push_back(absl::StrCat(
        cell.name, " ", cell.risk, ". ",
        !gains.empty()
            ? absl::StrCat("Advantages: ", absl::StrJoin(gains, ", "))
        : IntervalOfMedian(cell.runs.size())
            ? "It has no measured advantage"
            : "Too few seeds to determine its advantages",
        "."));
  }
  return riskier;
}

std::vector<std::string> FairnessOf(const Comparison& comparison) {
  std::vector<std::string> notes;
  const std::size_t seeds = comparison.cells[0].runs.size();
  std::uint64_t planned = 0;
  std::uint64_t least = ~std::uint64_t{0};
  std::uint64_t most = 0;
  bool same_plan = true;
  for (const ComparedCell& cell : comparison.cells) {
    std::uint64_t all = 0;
    std::uint64_t effective = 0;
    for (const ComparedRun& run : cell.runs) {
      all += run.faults_planned;
      effective += run.faults_effective;
    }
    if (&cell != &comparison.cells[0] && all != planned) same_plan = false;
    planned = all;
    least = std::min(least, effective);
    most = std::max(most, effective);
  }
  if (!same_plan) {
    notes.push_back(
        "The number of faults differs between designs, so the ranking may be "
        "unfair.");
  } else if (planned > 0 && most == 0) {
    notes.push_back(
        absl::StrCat("No fault had an effect (", planned,
                     " planned), so fault tolerance was not tested."));
  } else if (planned > 0) {
    std::string note =
        absl::StrCat("Faults planned for each design: ", planned, "; ");
    absl::StrAppend(&note, least == most ? "" : absl::StrCat(least, " to "),
                    most, " had an effect.");
    const std::size_t others = SeedsWithOtherFaults(comparison);
    if (others > 0) {
      absl::StrAppend(&note, " For ", others, " of ", seeds,
                      " seeds, their targets or times differ between designs, "
                      "because they target a role or wait for an event.");
    }
    notes.push_back(std::move(note));
  }
  NoteOutages(comparison, &notes);
  for (std::size_t axis = 0; axis < comparison.axes.size(); ++axis) {
    if (!ChangedNothing(comparison, axis)) continue;
    notes.push_back(absl::StrCat(comparison.axes[axis],
                                 " had no effect in these runs: it is unused, "
                                 "or other settings override it."));
  }
  if (!IntervalOfMedian(seeds)) {
    notes.push_back(
        "Too few seeds to test differences for significance: use --seeds 6 or "
        "more.");
  }
  if (planned > 0 && seeds >= 6) {
    // Rule of three: an event that never happened in n runs has a probability
    // below 3/n, with a confidence of 95 %.
    notes.push_back(
        absl::StrCat(seeds,
                     " runs without a violation do not prove correctness: a "
                     "violation that occurs in 1 of ",
                     seeds / 3, " runs could still be missed."));
  }
  return notes;
}

std::string FiguresTitle(const Comparison& comparison) {
  const std::size_t runs = comparison.cells[0].runs.size();
  if (runs == 1) return "One run";
  return absl::StrCat("Median of ", runs,
                      " runs (worst run for data loss and outages)");
}

std::vector<Measure> MeasuresShown(const Comparison& comparison) {
  std::vector<Measure> shown;
  for (std::size_t i = 0; i < kMeasureCount; ++i) {
    const bool any =
        absl::c_any_of(comparison.cells, [i](const ComparedCell& cell) {
          return SpreadOf(cell, Measure(i)).runs > 0;
        });
    if (any) shown.push_back(Measure(i));
  }
  return shown;
}

std::size_t RunsWith(const ComparedCell& cell, std::size_t guarantee,
                     GuaranteeState state) {
  return static_cast<std::size_t>(
      absl::c_count_if(cell.runs, [&](const ComparedRun& run) {
        return run.guarantees[guarantee] == state;
      }));
}

std::string GuaranteeText(const ComparedCell& cell, std::size_t guarantee) {
  const auto with = [&](GuaranteeState state) {
    return RunsWith(cell, guarantee, state);
  };
  if (const std::size_t broken = with(GuaranteeState::kViolated)) {
    return absl::StrCat("violated in ", broken);
  }
  if (const std::size_t open = with(GuaranteeState::kUndecided)) {
    return absl::StrCat("undecided in ", open);
  }
  const std::size_t held = with(GuaranteeState::kHolds);
  if (held == 0) return "not checked";
  if (held == cell.runs.size()) return "holds";
  return absl::StrCat("holds in ", held, " of ", cell.runs.size());
}

std::vector<std::size_t> GuaranteesShown(const Comparison& comparison) {
  std::vector<std::size_t> shown;
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    std::size_t not_held = 0;
    std::size_t cells_tested = 0;
    for (const ComparedCell& cell : comparison.cells) {
      not_held += RunsWith(cell, i, GuaranteeState::kViolated) +
                  RunsWith(cell, i, GuaranteeState::kUndecided);
      cells_tested += RunsWith(cell, i, GuaranteeState::kHolds) > 0 ? 1u : 0u;
    }
    const bool differs =
        cells_tested > 0 && cells_tested < comparison.cells.size();
    if (not_held > 0 || differs) shown.push_back(i);
  }
  return shown;
}

std::vector<std::string> GuaranteeNotes(const Comparison& comparison) {
  const std::vector<std::size_t> shown = GuaranteesShown(comparison);
  std::vector<std::string> held;
  std::vector<std::string> partly;
  std::vector<std::string> untested;
  for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
    if (absl::c_linear_search(shown, i)) continue;
    const std::string title = Guarantees()[i].title;
    std::size_t runs = 0;
    std::size_t tested = 0;
    for (const ComparedCell& cell : comparison.cells) {
      runs += cell.runs.size();
      tested += RunsWith(cell, i, GuaranteeState::kHolds);
    }
    if (tested == runs) {
      held.push_back(title);
    } else if (tested > 0) {
      partly.push_back(absl::StrCat(title, " (", tested, " of ", runs, ")"));
    } else if (i < kGuaranteeCount - kRareGuarantees) {
      untested.push_back(title);
    }
  }
  std::vector<std::string> notes;
  const auto add = [&notes](Slice about, const std::vector<std::string>& list) {
    if (list.empty()) return;
    notes.push_back(absl::StrCat(about, ": ", absl::StrJoin(list, ", "), "."));
  };
  add("Held in every run", held);
  add("Held in the runs that tested it", partly);
  add("Not checked in any run", untested);
  return notes;
}

}  // namespace wringer::reports

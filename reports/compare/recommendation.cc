#include "reports/compare/recommendation.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "reports/compare/statistics.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

// Texts in the order of their first use, each with the names that it is about.
class NamesByText {
 public:
  using Group = std::pair<std::string, std::vector<std::string>>;

  void Add(const std::string& text, const std::string& name) {
    auto group = std::ranges::find(groups_, text, &Group::first);
    if (group == groups_.end()) group = groups_.insert(group, {text, {}});
    if (!absl::c_linear_search(group->second, name)) {
      group->second.push_back(name);
    }
  }
  const std::vector<Group>& groups() const { return groups_; }

 private:
  std::vector<Group> groups_;
};

// "a, b and c". Names that have commas themselves are separated by semicolons.
std::string JoinNames(std::vector<std::string> names) {
  const bool commas = absl::c_any_of(
      names, [](const std::string& name) { return name.contains(','); });
  if (commas || names.size() < 2) return absl::StrJoin(names, "; ");
  const std::string last = std::move(names.back());
  names.pop_back();
  return absl::StrCat(absl::StrJoin(names, ", "), " and ", last);
}

// Describes a missed condition, for example "acknowledged writes were lost".
std::string UnmetConstraintText(const Constraint& need) {
  if (need.text == "lost_acks==0") return "acknowledged writes were lost";
  if (!need.is_guarantee) return absl::StrCat(need.text, " was not met");
  return absl::StrCat(Guarantees()[need.guarantee].title, " was violated");
}

std::string IneligibilityReason(const Comparison& comparison,
                                const ComparedCell& cell) {
  std::vector<std::string> reasons;
  for (const std::size_t missing : MissingGuarantees(comparison, cell))
    reasons.push_back(
        absl::StrCat("does not guarantee ", Guarantees()[missing].title));
  const auto defects = absl::c_count_if(
      cell.AllRuns(),
      [](const ComparedRun* run) { return !run->defect.empty(); });
  if (defects > 0) {
    reasons.push_back(
        absl::StrCat("defects in ", defects, " of ",
                     PluralizedCount(cell.AllRuns().size(), "run")));
  }
  for (const auto& [text, what] :
       {std::pair(&ComparedRun::dead, "did not recover"),
        std::pair(&ComparedRun::unmet_expectation, "did not meet [expect]")}) {
    std::vector<Slice> texts;
    for (const ComparedRun& run : cell.runs) {
      if (!(run.*text).empty()) texts.emplace_back(run.*text);
    }
    if (texts.empty()) continue;
    reasons.push_back(absl::StrCat(what, " in ", texts.size(), " of ",
                                   PluralizedCount(cell.runs.size(), "run"),
                                   " (", texts[0], ")"));
  }
  for (const Constraint& need : comparison.needs) {
    if (!WasTested(cell, need)) {
      reasons.push_back(absl::StrCat(need.text, " was not tested in any run"));
      continue;
    }
    const std::vector<const ComparedRun*> runs = RunsThatJudge(cell, need);
    const auto missed = absl::c_count_if(runs, [&need](const ComparedRun* run) {
      return !MeetsConstraint(*run, need);
    });
    if (missed == 0) continue;
    reasons.push_back(absl::StrCat(UnmetConstraintText(need), " in ", missed,
                                   " of ",
                                   PluralizedCount(runs.size(), "run")));
  }
  return absl::StrJoin(reasons, ", ");
}

bool HadEffectiveFault(const ComparedCell& cell) {
  return absl::c_any_of(cell.runs, [](const ComparedRun& run) {
    return run.faults_effective > 0;
  });
}

// True if `axis` had no effect: cells that differ only in this axis had equal
// runs. False if there are no such cells.
bool AxisHadNoEffect(const Comparison& comparison, std::size_t axis) {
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

// Adds a note that names the designs for which `applies` is true, if any.
template <typename Applies>
void NoteDesigns(const Comparison& comparison, Applies applies, Slice before,
                 Slice after, std::vector<std::string>* notes) {
  std::vector<std::string> names;
  for (const ComparedCell& cell : comparison.cells) {
    if (applies(cell)) names.push_back(cell.name);
  }
  if (names.empty()) return;
  const bool all = names.size() > 1 && names.size() == comparison.cells.size();
  notes->push_back(
      absl::StrCat(before, all ? "all designs" : JoinNames(names), after));
}

bool BlocksReads(const ComparedCell& cell) {
  return std::ranges::any_of(cell.runs, &ComparedRun::reads_blocked);
}

// True if no design has read from its disk, and their speed is the same.
bool EnginesWereIdle(const Comparison& comparison) {
  const auto figure = [](const ComparedCell& cell, Measure measure) {
    return SummarizeMeasure(cell, measure).ranking_value;
  };
  return absl::c_all_of(comparison.cells, [&](const ComparedCell& cell) {
    const auto is_same = [&](Measure measure) {
      return IsWithinNoise(GetMeasureInfo(measure), figure(cell, measure),
                           figure(comparison.cells[0], measure));
    };
    return figure(cell, Measure::kDeviceRead) == 0 &&
           is_same(Measure::kThroughput) && is_same(Measure::kWriteP50);
  });
}

struct Advice {
  bool recommends = false;
  std::string text;  // if it recommends, what follows "Recommended: "
};

Advice AdviceAt(const Comparison& comparison, Slice load) {
  const DesignChoice choice = ChooseDesign(comparison, load);
  if (choice.cells.empty()) return {false, "No design meets the requirements."};
  std::vector<std::string> names;
  bool measured = false;
  for (const std::size_t i : choice.cells) {
    const ComparedCell& cell = comparison.cells[i];
    names.push_back(cell.design);
    for (const Measure measure : comparison.best) {
      measured |= SummarizeMeasure(cell, measure).run_count > 0;
    }
  }
  if (!measured) return {false, "No run measured the metrics of --best."};
  if (names.size() == 1) {
    return {true,
            absl::StrCat(
                names[0],
                choice.decided_by
                    ? absl::StrCat(", by ",
                                   GetMeasureInfo(*choice.decided_by).id, ".")
                    : ". No other design meets the requirements.")};
  }
  if (!IntervalOfMedian(comparison.cells[0].runs.size())) {
    return {false,
            "Too few seeds to recommend a design: use --seeds 6 or more."};
  }
  std::vector<std::string> ids;
  for (const Measure measure : comparison.best)
    ids.push_back(GetMeasureInfo(measure).id);
  return {false, absl::StrCat(
                     "No clear difference in ", absl::StrJoin(ids, " or "),
                     " between ", JoinNames(names),
                     ": they are within chance or the simulator's accuracy.")};
}

// The faults that were planned, and what became of them.
std::string FaultsNote(const Comparison& comparison) {
  std::vector<std::uint64_t> planned;
  std::vector<std::uint64_t> effective;
  for (const ComparedCell& cell : comparison.cells) {
    planned.push_back(0);
    effective.push_back(0);
    for (const ComparedRun& run : cell.runs) {
      planned.back() += run.faults_planned;
      effective.back() += run.faults_effective;
    }
  }
  const auto range = [](const std::vector<std::uint64_t>& counts) {
    const auto [low, high] = std::ranges::minmax(counts);
    return low == high ? absl::StrCat(low) : absl::StrCat(low, " to ", high);
  };
  std::string note =
      absl::StrCat("Faults planned for each design: ", range(planned), "; ",
                   range(effective), " had an effect.");
  if (const std::size_t others = SeedsWithOtherFaults(comparison)) {
    absl::StrAppend(&note, " For ", others, " of ",
                    comparison.cells[0].runs.size(),
                    " seeds, their targets or times differ between designs, "
                    "because they target a role or wait for an event.");
  }
  return note;
}

std::vector<std::string> UncheckedGuarantees(const Comparison& comparison) {
  std::vector<std::string> titles;
  for (std::size_t i = 0; i < kGuaranteeCount - kScanAndTxnGuaranteeCount;
       ++i) {
    const bool unchecked =
        absl::c_all_of(comparison.cells, [i](const ComparedCell& cell) {
          return CountRunsInState(cell, i, GuaranteeState::kUntested) ==
                 cell.AllRuns().size();
        });
    if (unchecked) titles.push_back(Guarantees()[i].title);
  }
  return titles;
}

bool HasFaults(const ComparedCell& cell) {
  return std::ranges::any_of(cell.runs, &ComparedRun::faults_planned);
}

}  // namespace

std::string Recommendation(const Comparison& comparison) {
  const bool one_design =
      absl::c_all_of(comparison.cells, [&](const ComparedCell& cell) {
        return cell.design == comparison.cells[0].design;
      });
  if (comparison.best.empty() || comparison.cells.size() == 1) return "";
  if (one_design) return "No design to recommend: only the load varies.";
  NamesByText loads;
  std::set<std::string> recommendations;
  for (const ComparedCell& cell : comparison.cells) {
    const Advice advice = AdviceAt(comparison, cell.load);
    loads.Add(advice.text, cell.load);
    if (advice.recommends) recommendations.insert(advice.text);
  }
  std::vector<std::string> parts;
  for (const auto& [text, names] : loads.groups()) {
    const bool recommends = recommendations.contains(text);
    if (loads.groups().size() == 1)
      return recommends ? "Recommended: " + text : text;
    parts.push_back(absl::StrCat(recommends ? "Recommended with " : "With ",
                                 JoinNames(names), ": ", text));
  }
  return absl::StrJoin(parts, " ");
}

std::vector<std::string> RiskNotes(const Comparison& comparison) {
  std::vector<std::pair<int, std::size_t>> order;
  for (std::size_t i = 0; i < comparison.cells.size(); ++i) {
    const ComparedCell& cell = comparison.cells[i];
    if (cell.risk.empty()) continue;
    const bool chosen =
        !comparison.best.empty() &&
        absl::c_linear_search(ChooseDesign(comparison, cell.load).cells, i);
    order.emplace_back((chosen ? 0 : 2) + (cell.may_lose_writes ? 0 : 1), i);
  }
  absl::c_sort(order);
  NamesByText risks;
  for (const auto& [rank, i] : order) {
    const ComparedCell& cell = comparison.cells[i];
    risks.Add(cell.risk, cell.design.empty() ? cell.name : cell.design);
  }
  std::vector<std::string> notes;
  for (const auto& [risk, names] : risks.groups()) {
    notes.push_back(absl::StrCat(JoinNames(names), ": ", risk, "."));
  }
  return notes;
}

std::vector<std::string> IneligibleCells(const Comparison& comparison) {
  std::vector<std::string> refused;
  for (const ComparedCell& cell : comparison.cells) {
    const std::string reason = IneligibilityReason(comparison, cell);
    if (!reason.empty() && !IsEligible(comparison, cell)) {
      refused.push_back(absl::StrCat(cell.name, ": ", reason));
    }
  }
  return refused;
}

std::vector<std::string> Warnings(const Comparison& comparison) {
  std::vector<std::string> notes;
  NoteDesigns(
      comparison,
      [](const ComparedCell& cell) {
        return HasFaults(cell) && !HadEffectiveFault(cell);
      },
      "The faults had no effect on ", ".", &notes);
  NoteDesigns(
      comparison,
      [](const ComparedCell& cell) {
        return absl::c_any_of(cell.runs, [](const ComparedRun& run) {
          return run.ends_in_outage && run.dead.empty();
        });
      },
      "The load ended during a write outage of ", ": raise run.length.",
      &notes);
  NoteDesigns(comparison, BlocksReads, "Read availability is unknown for ",
              ", whose clients all waited for writes: use an open "
              "workload.pace.",
              &notes);
  for (std::size_t axis = 0; axis < comparison.axes.size(); ++axis) {
    const std::string& key = comparison.axes[axis];
    if (AxisHadNoEffect(comparison, axis)) {
      notes.push_back(key +
                      " had no effect in these runs: it is unused, or other "
                      "settings override it.");
    } else if (key.starts_with("storage.") && EnginesWereIdle(comparison)) {
      notes.push_back(key +
                      " made no difference in speed: the data fits in the "
                      "caches, so no engine read from its disk. "
                      "scenarios/questions/btree-or-lsm.toml has more data.");
    }
  }
  return notes;
}

std::vector<std::string> FairnessNotes(const Comparison& comparison) {
  std::vector<std::string> notes;
  const std::vector<std::string> unchecked = UncheckedGuarantees(comparison);
  if (!unchecked.empty()) {
    notes.push_back(absl::StrCat(
        "Not checked in any run: ", absl::StrJoin(unchecked, ", "), "."));
  }
  const bool faults = absl::c_any_of(comparison.cells, HasFaults);
  if (faults) notes.push_back(FaultsNote(comparison));
  const std::size_t seeds = comparison.cells[0].runs.size();
  if (!IntervalOfMedian(seeds)) {
    notes.push_back(
        "Too few seeds to test differences for significance: use --seeds 6 or "
        "more.");
  } else if (faults) {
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

std::string RunsText(std::size_t cells, std::size_t seeds) {
  return absl::StrCat(PluralizedCount(cells, "design"), ", ",
                      seeds > 1 ? "median of " : "",
                      PluralizedCount(seeds, "seed"));
}

}  // namespace wringer::reports

#include "reports/compare/table.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "reports/compare/statistics.h"

namespace wringer::reports {
namespace {

using Sign = ComparisonEntry::Sign;

// Rows get a weight first, and the heaviest gets rank 1. A measure that differs
// weighs the size of the difference, in per mille.
constexpr std::int64_t kFullDifferenceWeight = 1'000;
constexpr std::int64_t kFixedWeight = 3 * kFullDifferenceWeight;

// "violated in 2 of 6".
ComparisonEntry RunCountEntry(Sign sign, Slice word, std::size_t count,
                              std::size_t runs) {
  return {sign, absl::StrCat(word, " in ", count, " of ", runs)};
}

template <typename Fails>
ComparisonEntry CheckEntry(const std::vector<const ComparedRun*>& runs,
                           Fails fails) {
  const auto failed = std::size_t(absl::c_count_if(
      runs, [&fails](const ComparedRun* run) { return fails(*run); }));
  if (failed == 0) return {Sign::kHeld, "met"};
  return RunCountEntry(Sign::kFailed, "missed", failed, runs.size());
}

template <typename Fails>
ComparisonEntry CheckEntry(const ComparedCell& cell, Fails fails) {
  std::vector<const ComparedRun*> runs = cell.AllRuns();
  runs.resize(cell.runs.size());
  return CheckEntry(runs, fails);
}

ComparisonEntry GuaranteeEntry(const ComparedCell& cell,
                               std::size_t guarantee) {
  const auto count = [&](GuaranteeState state) {
    return CountRunsInState(cell, guarantee, state);
  };
  const std::size_t runs = cell.AllRuns().size();
  if (const std::size_t violated = count(GuaranteeState::kViolated))
    return RunCountEntry(Sign::kFailed, "violated", violated, runs);
  if (count(GuaranteeState::kUntested) == runs) return {.text = "not checked"};
  if (cell.guarantees[guarantee]) return {Sign::kHeld, "guaranteed"};
  if (const std::size_t undecided = count(GuaranteeState::kUndecided))
    return RunCountEntry(Sign::kUndecided, "undecided", undecided, runs);
  const std::size_t tested = runs - count(GuaranteeState::kUntested);
  return {Sign::kHeld, tested == runs ? "not seen"
                                      : absl::StrCat("not seen (", tested,
                                                     " of ", runs, " tested)")};
}

ComparisonEntry ExpectationsEntry(const ComparedCell& cell) {
  const ComparisonEntry missed = CheckEntry(cell, [](const ComparedRun& run) {
    return !run.unmet_expectation.empty() && !run.expectation_unmeasured;
  });
  const auto unmeasured = std::size_t(
      std::ranges::count_if(cell.runs, &ComparedRun::expectation_unmeasured));
  if (missed.sign == Sign::kFailed || unmeasured == 0) return missed;
  return RunCountEntry(Sign::kUndecided, "undecided", unmeasured,
                       cell.runs.size());
}

ComparisonEntry BottleneckEntry(const ComparedCell& cell) {
  const std::optional<Measure> busiest = BottleneckOf(cell);
  if (!busiest) return {.text = "none"};
  return {.text = absl::StrCat(
              absl::StripSuffix(GetMeasureInfo(*busiest).title, " busy"), " ",
              SummarizeMeasure(cell, *busiest).ranking_value / 10'000, " %")};
}

bool HasSign(const ComparisonRow& row, Sign sign) {
  return absl::c_any_of(row.entries, [sign](const ComparisonEntry& entry) {
    return entry.sign == sign;
  });
}

class ComparisonTableBuilder {
 public:
  explicit ComparisonTableBuilder(const Comparison& comparison)
      : comparison_(comparison) {}

  std::vector<ComparisonRow> Make() {
    const std::vector<Measure> measures = MeasuresShown(comparison_);
    for (const Measure measure : measures) {
      if (IsLoss(measure)) AddMeasure(measure);
    }
    AddGuarantees();
    AddChecks();
    for (const Measure measure : measures) {
      if (!IsLoss(measure)) AddMeasure(measure);
    }
    if (absl::c_linear_search(measures, Measure::kDiskBusy)) {
      Add("bottleneck", BottleneckEntry).rank = 0;
    }
    absl::c_sort(by_weight_);
    for (std::size_t i = 0; i < by_weight_.size(); ++i) {
      rows_[by_weight_[i].second].rank = i + 1;
    }
    return std::move(rows_);
  }

 private:
  static bool IsLoss(Measure measure) { return measure <= Measure::kConflicts; }

  template <typename EntryOf>
  ComparisonRow& Add(std::string title, EntryOf entry_of) {
    ComparisonRow row{std::move(title)};
    for (const ComparedCell& cell : comparison_.cells) {
      row.entries.push_back(entry_of(cell));
    }
    return rows_.emplace_back(std::move(row));
  }

  template <typename Matches>
  bool HasUserConstraint(Matches matches) const {
    return absl::c_any_of(comparison_.needs, [&](const Constraint& need) {
      return !need.is_default && matches(need);
    });
  }

  void AddGuarantees() {
    for (std::size_t i = 0; i < kGuaranteeCount; ++i) {
      ComparisonRow& row = Add(
          Guarantees()[i].title,
          [i](const ComparedCell& cell) { return GuaranteeEntry(cell, i); });
      row.guarantee = i;
      const bool failed = HasSign(row, Sign::kFailed);
      if (failed || absl::c_linear_search(comparison_.written_guarantees, i) ||
          HasSign(row, Sign::kUndecided) ||
          HasUserConstraint([i](const Constraint& need) {
            return need.is_guarantee && need.guarantee == i;
          })) {
        row.rank = 0;
      } else if (!failed && !HasSign(row, Sign::kHeld)) {
        rows_.pop_back();
      }
    }
  }

  void AddChecks() {
    const auto keep_unless_held = [this](ComparisonRow& row) {
      row.rank = 0;
      if (!HasSign(row, Sign::kFailed) && !HasSign(row, Sign::kUndecided)) {
        rows_.pop_back();
      }
    };
    keep_unless_held(Add("free of defects", [](const ComparedCell& cell) {
      return CheckEntry(cell.AllRuns(), [](const ComparedRun& run) {
        return !run.defect.empty();
      });
    }));
    keep_unless_held(Add("recovery", [](const ComparedCell& cell) {
      return CheckEntry(
          cell, [](const ComparedRun& run) { return !run.dead.empty(); });
    }));
    keep_unless_held(Add("[expect]", ExpectationsEntry));
    for (const Constraint& need : comparison_.needs) {
      if (need.is_default || need.is_guarantee) continue;
      Add(need.text, [&need](const ComparedCell& cell) -> ComparisonEntry {
        if (!WasTested(cell, need)) return {.text = "not measured"};
        return CheckEntry(RunsThatJudge(cell, need),
                          [&need](const ComparedRun& run) {
                            return !MeetsConstraint(run, need);
                          });
      }).rank = 0;
    }
  }

  // The lowest and the highest figure of all designs.
  std::pair<std::int64_t, std::int64_t> RangeOf(Measure measure) const {
    std::vector<std::int64_t> figures;
    for (const ComparedCell& cell : comparison_.cells) {
      const MeasureSummary spread = SummarizeMeasure(cell, measure);
      if (spread.run_count > 0) figures.push_back(spread.ranking_value);
    }
    return {std::ranges::min(figures), std::ranges::max(figures)};
  }

  // True if there are enough seeds for a test, and no two designs pass it. A
  // tail latency that half of the runs reach has an arbitrary median.
  bool DiffersOnlyByChance(Measure measure) const {
    if (GetMeasureInfo(measure).worst) return false;
    const std::vector<ComparedCell>& cells = comparison_.cells;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) {
        const Difference difference = DifferenceOf(cells[i], cells[j], measure);
        if (!difference.has_interval || difference.is_significant())
          return false;
      }
    }
    return true;
  }

  // 0 if a short table should not have the measure.
  std::int64_t WeightOf(Measure measure) const {
    const MeasureInfo& info = GetMeasureInfo(measure);
    const auto [low, high] = RangeOf(measure);
    switch (info.visibility) {
      case RowVisibility::kAlways:
        return kFixedWeight + 1;
      case RowVisibility::kIfNonZero:
        return IsWithinNoise(info, 0, high) ? 0 : kFixedWeight;
      case RowVisibility::kIfItDiffers:
        if (DiffersOnlyByChance(measure)) return 0;
        break;
      case RowVisibility::kNever:
        return 0;
    }
    if (IsWithinNoise(info, low, high)) return 0;
    // What clients notice comes before what it costs.
    return (measure < Measure::kMessages ? kFullDifferenceWeight : 0) +
           (high - low) * kFullDifferenceWeight / high;
  }

  void AddMeasure(Measure measure) {
    const MeasureInfo& info = GetMeasureInfo(measure);
    const bool of_worst = info.worst && comparison_.cells[0].runs.size() > 1;
    ComparisonRow& row = Add(
        absl::StrCat(info.title, of_worst ? " (worst)" : ""),
        [&](const ComparedCell& cell) {
          return ComparisonEntry{
              .text = ValueText(info.unit,
                                SummarizeMeasure(cell, measure).ranking_value)};
        });
    row.measure = measure;
    const bool named = absl::c_linear_search(comparison_.best, measure) ||
                       HasUserConstraint([measure](const Constraint& need) {
                         return !need.is_guarantee && need.measure == measure;
                       });
    // After faults, it is also news that nothing was lost.
    const bool at_risk = measure == Measure::kLostAcks &&
                         comparison_.cells[0].runs[0].faults_planned > 0;
    const std::int64_t weight = WeightOf(measure);
    if (named || at_risk || (IsLoss(measure) && weight > 0)) {
      row.rank = 0;
    } else if (weight > 0) {
      by_weight_.emplace_back(-weight, rows_.size() - 1);
    }
  }

  const Comparison& comparison_;
  std::vector<ComparisonRow> rows_;
  // The negated weight and the index of each row that competes for a place.
  std::vector<std::pair<std::int64_t, std::size_t>> by_weight_;
};

}  // namespace

std::vector<ComparisonRow> FullTable(const Comparison& comparison) {
  return ComparisonTableBuilder(comparison).Make();
}

std::vector<ComparisonRow> ShortTable(std::vector<ComparisonRow> table,
                                      std::size_t rows) {
  const auto required = std::size_t(absl::c_count_if(
      table, [](const ComparisonRow& row) { return row.rank == 0u; }));
  const std::size_t last_rank = rows - std::min(rows, required);
  std::erase_if(table, [last_rank](const ComparisonRow& row) {
    return !row.rank || *row.rank > last_rank;
  });
  return table;
}

std::vector<Measure> MeasuresShown(const Comparison& comparison) {
  std::vector<Measure> shown;
  for (std::size_t i = 0; i < kMeasureCount; ++i) {
    const bool any =
        absl::c_any_of(comparison.cells, [i](const ComparedCell& cell) {
          return SummarizeMeasure(cell, Measure(i)).run_count > 0;
        });
    if (any) shown.push_back(Measure(i));
  }
  return shown;
}

}  // namespace wringer::reports

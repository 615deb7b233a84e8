#include "reports/compare/text.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "reports/compare/recommendation.h"
#include "reports/compare/statistics.h"
#include "reports/compare/table.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kMaxScreenLines = 24;  // below the title
constexpr std::size_t kMaxRisks = 2;
constexpr std::size_t kTitleColumns = 30;
constexpr std::size_t kColumnGap = 3;

// Shortens a dotted key from the front, because keys differ at their end:
// "primary_backup.ack" for "replication.primary_backup.ack".
std::string ShortenTitle(Slice title, std::size_t columns) {
  while (Utf8Columns(title) > columns) {
    const std::size_t dot = title.find('.');
    if (dot == Slice::npos) break;
    title.remove_prefix(dot + 1);
  }
  return Clip(title, columns);
}

std::size_t LinesOf(Slice text) {
  return std::size_t(absl::c_count(text, '\n'));
}

bool IsBroken(const ComparedRun& run) {
  return !run.defect.empty() || !run.dead.empty() ||
         absl::c_linear_search(run.guarantees, GuaranteeState::kViolated);
}

// A table whose first column is aligned left, and whose others right.
struct TextGrid {
  using Line = std::vector<ComparisonEntry>;
  std::vector<Line> head;
  std::vector<Line> body;
};

class TextPage {
 public:
  TextPage(const Comparison& comparison, const Style& style)
      : comparison_(comparison),
        style_(style),
        width_(style.Columns()),
        table_(FullTable(comparison)) {}

  std::string BriefText() {
    AddNotes(/*verbose=*/false);
    const std::string notes = std::exchange(out_, "\n");
    const std::size_t used = LinesOf(notes) + 1 + comparison_.axes.size();
    const TextGrid grid = DesignsAsColumns(ShortTable(
        table_, std::min(kShortTableRows,
                         kMaxScreenLines - std::min(used, kMaxScreenLines))));
    AddGrid(Fits(grid) ? grid : WidestWithDesignsAsRows());
    return out_ + notes;
  }

  std::string Verbose() {
    Line("");
    AddGrid(DesignsAsColumns(table_));
    AddNotes(/*verbose=*/true);
    AddDifferences();
    AddSection("Excluded", IneligibleCells(comparison_));
    AddSection("What was tested", comparison_.tested);
    AddSection("Is the comparison fair?", FairnessNotes(comparison_));
    return std::move(out_);
  }

 private:
  void Line(Slice text) { absl::StrAppend(&out_, text, "\n"); }
  void Paragraph(Slice text, Color color = Color::kPlain, Slice indent = "") {
    for (const std::string& line : WrapLines(text, width_ - indent.size())) {
      Line(absl::StrCat(indent, style_.Colorize(color, line)));
    }
  }
  void AddHeading(Slice text) {
    absl::StrAppend(&out_, "\n", style_.Colorize(Color::kBold, text), "\n");
  }

  TextGrid DesignsAsColumns(const std::vector<ComparisonRow>& rows) const {
    TextGrid grid;
    for (std::size_t axis = 0; axis < comparison_.axes.size(); ++axis) {
      TextGrid::Line& line = grid.head.emplace_back();
      line.push_back(
          {.text = ShortenTitle(comparison_.axes[axis], kTitleColumns)});
      for (const ComparedCell& cell : comparison_.cells) {
        line.push_back({.text = cell.labels[axis]});
      }
    }
    for (const ComparisonRow& row : rows) {
      TextGrid::Line& line = grid.body.emplace_back(row.entries);
      line.insert(line.begin(), {.text = row.title});
    }
    return grid;
  }

  // Each title is folded to the width of its column.
  TextGrid DesignsAsRows(const std::vector<ComparisonRow>& rows) const {
    constexpr std::size_t kTitleLines = 2;
    TextGrid grid;
    grid.head.assign(kTitleLines, TextGrid::Line(1));
    for (const ComparedCell& cell : comparison_.cells) {
      grid.body.push_back({{.text = cell.name}});
    }
    for (const ComparisonRow& row : rows) {
      std::size_t columns = 1;
      for (const Slice word : absl::StrSplit(row.title, ' ')) {
        columns = std::max(columns, Utf8Columns(word));
      }
      while (WrapLines(row.title, columns).size() > kTitleLines) ++columns;
      std::vector<std::string> title = WrapLines(row.title, columns);
      title.insert(title.begin(), kTitleLines - title.size(), "");
      for (std::size_t i = 0; i < kTitleLines; ++i) {
        grid.head[i].push_back({.text = title[i]});
      }
      for (std::size_t i = 0; i < comparison_.cells.size(); ++i) {
        grid.body[i].push_back(row.entries[i]);
      }
    }
    return grid;
  }

  TextGrid WidestWithDesignsAsRows() const {
    for (std::size_t rows = kShortTableRows;; --rows) {
      TextGrid grid = DesignsAsRows(ShortTable(table_, rows));
      if (rows == 0 || Fits(grid)) return grid;
    }
  }

  // Each width includes the gap before its column.
  std::vector<std::size_t> WidthsOf(const TextGrid& grid) const {
    std::vector<std::size_t> widths;
    for (const auto* lines : {&grid.head, &grid.body}) {
      for (const TextGrid::Line& line : *lines) {
        widths.resize(line.size());
        for (std::size_t i = 0; i < line.size(); ++i) {
          widths[i] = std::max(
              widths[i], Utf8Columns(line[i].text) + (i == 0 ? 0 : kColumnGap));
        }
      }
    }
    return widths;
  }

  bool Fits(const TextGrid& grid) const {
    return absl::c_accumulate(WidthsOf(grid), std::size_t{0}) <= width_;
  }

  // Prints as many columns side by side as fit; the others follow below.
  void AddGrid(const TextGrid& grid) {
    const std::vector<std::size_t> widths = WidthsOf(grid);
    for (std::size_t from = 1; from < widths.size();) {
      std::size_t to = from;
      std::size_t used = widths[0];
      while (to < widths.size() &&
             (to == from || used + widths[to] <= width_)) {
        used += widths[to++];
      }
      const auto add = [&](const TextGrid::Line& entries, Color color) {
        std::string line = PadRight(entries[0].text, widths[0]);
        for (std::size_t i = from; i < to; ++i) {
          const bool bad = entries[i].sign == ComparisonEntry::Sign::kFailed;
          line += style_.Colorize(bad ? Color::kBad : color,
                                  PadLeft(entries[i].text, widths[i]));
        }
        while (line.ends_with(' ')) line.pop_back();
        Line(line);
      };
      if (from > 1) Line("");
      for (const TextGrid::Line& line : grid.head) add(line, Color::kBold);
      for (const TextGrid::Line& line : grid.body) add(line, Color::kPlain);
      from = to;
    }
  }

  void AddNotes(bool verbose) {
    const auto add = [&](std::vector<std::string> notes, std::size_t most,
                         Slice before = "") {
      if (!verbose && notes.size() > most) {
        absl::StrAppend(&notes[most - 1], " (", notes.size() - most,
                        " more with -v)");
        notes.resize(most);
      }
      for (const std::string& note : notes) {
        Paragraph(absl::StrCat(before, note));
      }
    };
    Line("");
    if (const std::string advice = Recommendation(comparison_);
        !advice.empty()) {
      Paragraph(advice, Color::kBold);
    }
    add(RiskNotes(comparison_), kMaxRisks);
    for (const std::string& year : comparison_.years) Paragraph(year);
    add(comparison_.left_out, 1, "Cannot run ");
    for (const std::string& warning : Warnings(comparison_)) Paragraph(warning);
    AddWorstRuns(verbose);
    AddSavedViolations(verbose);
    Paragraph(
        verbose ? comparison_.conditions
                : absl::StrCat(comparison_.conditions, " -v shows all ",
                               MeasuresShown(comparison_).size(), " metrics."),
        Color::kDim);
  }

  // Prints the command that repeats the worst run of each cell, if that run hit
  // a bug, did not recover, or violated a guarantee. The short output does so
  // only for the first bug.
  void AddWorstRuns(bool verbose) {
    for (const ComparedCell& cell : comparison_.cells) {
      const ComparedRun& run = WorstRun(cell);
      if (verbose ? !IsBroken(run) : run.defect.empty()) continue;
      if (run.defect.empty()) {
        Paragraph(absl::StrCat("The worst run of ", cell.name, ":"));
      } else {
        Paragraph(absl::StrCat("DEFECT in ", cell.name, ": ", run.defect),
                  Color::kBad);
      }
      Line(absl::StrCat("  ", cell.command, " --seed ", run.seed));
      if (!verbose) return;
    }
  }

  // The short output has the first violation of each design, as far as they
  // fit.
  void AddSavedViolations(bool verbose) {
    std::size_t shown = 0;
    for (const ComparedCell& cell : comparison_.cells) {
      for (const SavedViolation& saved : cell.saved_violations) {
        if (!verbose && ++shown > kMaxRisks) return;
        Line(absl::StrCat(cell.name, ", ", saved.title, ": ", saved.command));
        if (!verbose) break;
      }
    }
  }

  void AddDifferences() {
    const ComparedCell& base = comparison_.cells[comparison_.baseline];
    if (comparison_.cells.size() < 2 || !IntervalOfMedian(base.runs.size()))
      return;
    AddHeading(absl::StrCat("Significant differences from ", base.name,
                            " (paired by seed, 95 % confidence intervals)"));
    for (const ComparedCell& cell : comparison_.cells) {
      if (&cell == &base) continue;
      std::vector<std::string> parts;
      for (const Measure m : MeasuresShown(comparison_)) {
        const Difference d = DifferenceOf(cell, base, m);
        if (!d.is_significant()) continue;
        const MeasureInfo& info = GetMeasureInfo(m);
        parts.push_back(absl::StrCat(
            PadRight(info.title, 27),
            PadLeft(DifferenceText(info, d.median), 9), " (",
            info.worst ? "worst run"
                       : absl::StrCat(DifferenceText(info, d.low), " .. ",
                                      DifferenceText(info, d.high)),
            ")"));
      }
      if (parts.empty()) parts.push_back("none");
      for (std::size_t i = 0; i < parts.size(); ++i) {
        Line(absl::StrCat("  ", PadRight(i == 0 ? Clip(cell.name, 26) : "", 28),
                          parts[i]));
      }
    }
  }

  void AddSection(const std::string& head,
                  const std::vector<std::string>& paragraphs) {
    if (paragraphs.empty()) return;
    AddHeading(head);
    for (const std::string& paragraph : paragraphs) {
      Paragraph(paragraph, Color::kPlain, "  ");
    }
  }

  const Comparison& comparison_;
  const Style& style_;
  const std::size_t width_;
  const std::vector<ComparisonRow> table_;
  std::string out_;
};

}  // namespace

std::string ComparisonText(const Comparison& comparison, const Style& style,
                           bool verbose) {
  TextPage page(comparison, style);
  return verbose ? page.Verbose() : page.BriefText();
}

}  // namespace wringer::reports

#include "reports/compare/text.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "reports/compare/answer.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kTitleColumns = 30;
constexpr std::size_t kGap = 2;
constexpr std::size_t kNarrowest = 9;

// Shortens a dotted key from the front, because keys differ at their end:
// "primary_backup.ack" for "replication.primary_backup.ack".
std::string Short(Slice title, std::size_t columns) {
  while (Utf8Columns(title) > columns) {
    const std::size_t dot = title.find('.');
    if (dot == Slice::npos) break;
    title.remove_prefix(dot + 1);
  }
  return Clip(title, columns);
}

class TextPage {
 public:
  TextPage(const Comparison& comparison, const Style& style)
      : c_(comparison), style_(style), width_(style.Columns()) {}

  std::string Write() {
    AddAnswer();
    AddTable();
    AddDifferences();
    AddWorst();
    AddSection("Yearly estimates", c_.years);
    AddSection("What was tested", c_.tested);
    AddSection("Is the comparison fair?", FairnessOf(c_));
    Line("\n  To export all runs, add --format json, csv or md");
    return std::move(out_);
  }

 private:
  void Line(Slice text) { absl::StrAppend(&out_, text, "\n"); }
  // Prints `text` indented, and breaks it into lines between words.
  void Paragraph(Slice text) {
    std::string line;
    for (const Slice word : absl::StrSplit(text, ' ')) {
      if (!line.empty() && Utf8Columns(line) + Utf8Columns(word) + 3 > width_) {
        Line("  " + line);
        line.clear();
      }
      absl::StrAppend(&line, line.empty() ? "" : " ", word);
    }
    Line("  " + line);
  }

  void Head(Slice text) {
    absl::StrAppend(&out_, "\n", style_.Paint(Color::kBold, text), "\n");
  }

  void AddAnswer() {
    const std::vector<Answer> answers = AnswersOf(c_);
    // The first sentence is the advice; the others qualify it.
    const std::string headline = Headline(c_);
    const std::size_t end =
        c_.loads.empty() ? headline.find(". ") : headline.npos;
    Head(headline.substr(0, end == headline.npos ? end : end + 1));
    if (end != headline.npos) Paragraph(headline.substr(end + 2));
    std::size_t cell_columns = 0;
    std::size_t value_columns = 0;
    for (const Answer& a : answers) {
      cell_columns = std::max(cell_columns, Utf8Columns(a.cell));
      value_columns = std::max(value_columns, Utf8Columns(a.value));
    }
    std::string load;
    for (const Answer& a : answers) {
      if (a.load != load) Line(absl::StrCat("  With ", a.load, ":"));
      load = a.load;
      std::string line =
          absl::StrCat("  ", PadRight(a.measure, kTitleColumns - 2),
                       style_.Paint(a.clear ? Color::kBold : Color::kPlain,
                                    PadRight(a.cell, cell_columns + kGap)),
                       PadLeft(a.value, value_columns), "   ", a.against);
      while (line.back() == ' ') line.pop_back();
      Line(line);
    }
    if (const std::string trade_offs = TradeOffs(c_); !trade_offs.empty()) {
      Paragraph(trade_offs);
    }
    for (const std::string& riskier : RiskierCells(c_)) {
      Paragraph("Riskier: " + riskier);
    }
    for (const std::string& refused : RefusedCells(c_)) {
      Paragraph("Excluded: " + refused);
    }
    for (const std::string& left_out : c_.left_out) {
      Paragraph("Cannot run: " + left_out);
    }
  }

  std::size_t ColumnsOf(const ComparedCell& cell) const {
    std::size_t columns = kNarrowest;
    for (const std::string& label : cell.labels) {
      columns = std::max(columns, Utf8Columns(label));
    }
    for (const Measure m : MeasuresShown(c_)) {
      const std::string text =
          ValueText(Info(m).unit, SpreadOf(cell, m).figure);
      columns = std::max(columns, Utf8Columns(text));
    }
    for (const std::size_t i : GuaranteesShown(c_)) {
      columns = std::max(columns, Utf8Columns(GuaranteeCell(cell, i)));
    }
    return columns + kGap;
  }

  std::string GuaranteeCell(const ComparedCell& cell, std::size_t i) const {
    const std::size_t broken = RunsWith(cell, i, GuaranteeState::kViolated);
    const std::size_t open = RunsWith(cell, i, GuaranteeState::kUndecided);
    if (broken > 0) {
      return absl::StrCat(style_.Sign("\u2717", "x"), " violated ", broken, "/",
                          cell.runs.size());
    }
    if (open > 0)
      return absl::StrCat("? undecided ", open, "/", cell.runs.size());
    const std::size_t held = RunsWith(cell, i, GuaranteeState::kHolds);
    if (held == 0) return "not checked";
    const Slice sign = style_.Sign("\u2713", "yes");
    if (held == cell.runs.size()) return std::string(sign);
    return absl::StrCat(sign, " ", held, "/", cell.runs.size());
  }

  // Prints as many cells side by side as fit; the others follow below.
  void AddTable() {
    Head(FiguresTitle(c_));
    for (std::size_t from = 0; from < c_.cells.size();) {
      std::size_t to = from;
      std::size_t used = kTitleColumns;
      while (to < c_.cells.size() &&
             (to == from || used + ColumnsOf(c_.cells[to]) <= width_)) {
        used += ColumnsOf(c_.cells[to++]);
      }
      if (from > 0) Line("");
      AddBlock(from, to);
      from = to;
    }
    for (const std::string& note : GuaranteeNotes(c_)) {
      Paragraph(note);
    }
  }

  template <typename TextOf>
  void Row(Slice title, std::size_t from, std::size_t to, Color color,
           TextOf text_of) {
    std::string line = PadRight(
        absl::StrCat("  ", Short(title, kTitleColumns - 2)), kTitleColumns);
    for (std::size_t i = from; i < to; ++i) {
      const std::string text = text_of(c_.cells[i]);
      const bool bad = text.rfind("\u2717", 0) == 0;
      absl::StrAppend(&line,
                      style_.Paint(bad ? Color::kBad : color,
                                   PadLeft(text, ColumnsOf(c_.cells[i]))));
    }
    Line(line);
  }

  void AddBlock(std::size_t from, std::size_t to) {
    for (std::size_t axis = 0; axis < c_.axes.size(); ++axis) {
      Row(c_.axes[axis], from, to, Color::kBold,
          [axis](const ComparedCell& cell) { return cell.labels[axis]; });
    }
    for (const std::size_t i : GuaranteesShown(c_)) {
      Row(Guarantees()[i].title, from, to, Color::kPlain,
          [this, i](const ComparedCell& cell) {
            return GuaranteeCell(cell, i);
          });
    }
    for (const Measure m : MeasuresShown(c_)) {
      Row(Info(m).title, from, to, Color::kPlain,
          [m](const ComparedCell& cell) {
            return ValueText(Info(m).unit, SpreadOf(cell, m).figure);
          });
    }
  }

  void AddDifferences() {
    const ComparedCell& base = c_.cells[c_.baseline];
    if (c_.cells.size() < 2 || !IntervalOfMedian(base.runs.size())) return;
    Head(absl::StrCat("Significant differences from ", base.name,
                      " (paired by seed, 95 % confidence intervals)"));
    for (const ComparedCell& cell : c_.cells) {
      if (&cell == &base) continue;
      std::vector<std::string> parts;
      for (const Measure m : MeasuresShown(c_)) {
        const Difference d = DifferenceOf(cell, base, m);
        if (!d.clear()) continue;
        const MeasureInfo& info = Info(m);
        parts.push_back(absl::StrCat(
            PadRight(info.title, 25),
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

  // Prints the command that repeats the worst run of each cell, if that run hit
  // a bug, did not recover, or violated a guarantee.
  void AddWorst() {
    bool first = true;
    for (const ComparedCell& cell : c_.cells) {
      const ComparedRun& run = WorstRun(cell);
      const bool broken =
          !run.defect.empty() || !run.dead.empty() ||
          absl::c_linear_search(run.guarantees, GuaranteeState::kViolated);
      if (!broken) continue;
      if (first) Head("Reproduce the worst run");
      first = false;
      Line(absl::StrCat("  ", cell.name, run.defect.empty() ? "" : ": DEFECT, ",
                        run.defect));
      Line(absl::StrCat("    ", cell.command, " --seed ", run.seed));
    }
  }

  void AddSection(const std::string& head,
                  const std::vector<std::string>& paragraphs) {
    if (paragraphs.empty()) return;
    Head(head);
    for (const std::string& paragraph : paragraphs) {
      Paragraph(paragraph);
    }
  }

  const Comparison& c_;
  const Style& style_;
  const std::size_t width_;
  std::string out_;
};

}  // namespace

std::string ComparisonText(const Comparison& comparison, const Style& style) {
  return TextPage(comparison, style).Write();
}

}  // namespace wringer::reports

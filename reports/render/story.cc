#include "reports/render/story.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kMaxNodeEvents = 8;
constexpr std::size_t kMaxStoryFaults = 8;

struct Row {
  std::int64_t ns = 0;
  int rank = 0;  // order at equal times: nodes, faults, operations
  std::string who;
  std::string what;
  std::string then;
};

// Returns the time at which the operation returned, or the time of its call if
// its outcome is unknown.
std::int64_t RowTime(const Operation& op) {
  return op.outcome == Outcome::kUnknown ? op.call_ns : op.return_ns;
}

std::string Title(const Finding& finding, const Style& style) {
  std::string title = "What happened";
  if (!finding.key_text.empty()) {
    absl::StrAppend(&title, " to ", finding.key_text);
  }
  return absl::StrCat(
      style.Colorize(Color::kBold, Clip(title, style.Columns())), "\n");
}

class Story {
 public:
  Story(const History& history, const Finding& finding, const Style& style)
      : history_(history), finding_(finding), style_(style) {}

  std::string Text() {
    for (const OpIndex i : finding_.ops) AddOpRow(history_.op(i));
    if (finding_.ops.empty()) SetFinalStateSpan();
    // No operation saw the error, so extend the story to the end of the run.
    if (finding_.proof_op == kNoOp && finding_.missed_write != kNoOp) {
      end_ = std::max(end_, finding_.at_ns);
    }
    AddFaultRows();
    AddNodeEventRows();
    SortBy(rows_,
           [](const Row& a) { return std::tie(a.ns, a.rank, a.who, a.what); });
    // Findings about sets, logs and queues are told by their proof alone.
    if (rows_.empty()) return "";
    std::string text = Title(finding_, style_);
    for (const Row& row : rows_) text.append(Line(row));
    return text;
  }

 private:
  void AddOpRow(const Operation& op) {
    start_ = rows_.empty() ? op.call_ns : std::min(start_, op.call_ns);
    end_ = std::max(end_, EndNs(op));
    rows_.push_back({RowTime(op), 2, ClientText(op), ActionText(history_, op),
                     OutcomeText(history_, op)});
  }

  // A finding without operations is about the final state. Its story lasts from
  // its first fault until the replicas converged.
  void SetFinalStateSpan() {
    start_ = finding_.at_ns;
    for (const std::uint32_t i : finding_.faults) {
      start_ = std::min(start_, history_.faults()[i].start_ns);
    }
    const std::int64_t agreed = history_.final_state().converged_ns;
    end_ =
        agreed == kNeverNs ? finding_.at_ns : std::max(finding_.at_ns, agreed);
  }

  void AddFaultRows() {
    std::size_t shown = 0;
    for (const std::uint32_t i : finding_.faults) {
      const FaultWindow& fault = history_.faults()[i];
      if (!fault.effective || ++shown > kMaxStoryFaults) continue;
      std::string what = absl::StrCat(fault.kind, " on ", fault.target);
      std::string then = "effective";
      if (!fault.effect.empty()) absl::StrAppend(&then, ": ", fault.effect);
      rows_.push_back(
          {fault.start_ns, 1, "fault", std::move(what), std::move(then)});
    }
  }

  void AddNodeEventRows() {
    std::size_t shown = 0;
    std::set<NameId> fallen;
    for (const NodeEvent& event : history_.node_events()) {
      if (event.kind == NodeEventKind::kDown) fallen.insert(event.node);
      // Skip the first boot of a node, because it is not a restart.
      const bool first_boot =
          event.kind == NodeEventKind::kUp && !fallen.contains(event.node);
      if (first_boot) continue;
      if (event.ns < start_ || event.ns > end_) continue;
      const std::string what = EventText(event);
      if (what.empty() || ++shown > kMaxNodeEvents) continue;
      rows_.push_back({event.ns, 0, std::string(history_.name(event.node)),
                       what,
                       event.note == kSyntheticTermNote ? "" : event.note});
    }
  }

  // Returns "" for events that do not help to understand the finding.
  static std::string EventText(const NodeEvent& event) {
    switch (event.kind) {
      case NodeEventKind::kLeader:
        return TermText(event).empty() ? "becomes leader"
                                       : "becomes leader, " + TermText(event);
      case NodeEventKind::kDown:
        return "goes down";
      case NodeEventKind::kUp:
        return "restarts";
      case NodeEventKind::kPaused:
        return "is paused";
      case NodeEventKind::kResumed:
        return "resumes";
      default:
        return "";
    }
  }

  std::string Line(const Row& row) const {
    const std::string head =
        absl::StrCat("  ", PadLeft(TimestampText(row.ns), 10), "  ",
                     PadRight(Clip(row.who, 14), 10), " ");
    const std::string text =
        row.then.empty() ? row.what
                         : absl::StrCat(PadRight(row.what, 28), " ", row.then);
    return WrapAfterPrefix(head, text, style_.Columns());
  }

  const History& history_;
  const Finding& finding_;
  const Style& style_;
  std::vector<Row> rows_;
  std::int64_t start_ = 0;
  std::int64_t end_ = 0;
};

std::string ExplanationSection(const Finding& finding, const Style& style) {
  std::string text =
      absl::StrCat(style.Colorize(Color::kBold, "Explanation"), "\n");
  for (std::size_t i = 0; i < finding.explanation.size(); ++i) {
    const std::string number = absl::StrCat("  ", i + 1, ". ");
    text.append(
        WrapAfterPrefix(number, finding.explanation[i], style.Columns()));
  }
  return text;
}

std::string TableText(const std::vector<std::vector<std::string>>& table,
                      const Style& style) {
  constexpr std::size_t kMinLastColumn = 20;
  std::vector<std::size_t> widths(table.empty() ? 0 : table[0].size());
  for (const std::vector<std::string>& row : table) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], Utf8Columns(row[i]));
    }
  }
  std::string text;
  for (const std::vector<std::string>& row : table) {
    std::string head = "  ";
    for (std::size_t i = 0; i + 1 < row.size(); ++i) {
      head += PadRight(row[i], widths[i] + 2);
    }
    text += WrapAfterPrefix(
        head, row.back(),
        std::max(style.Columns(), Utf8Columns(head) + kMinLastColumn));
  }
  return text;
}

}  // namespace

std::string WrapAfterPrefix(const std::string& head, const std::string& text,
                            std::size_t width) {
  std::string out;
  std::string before = head;
  const std::size_t indent = Utf8Columns(head);
  for (const std::string& line : WrapLines(text, width - indent)) {
    absl::StrAppend(
        &out, absl::StripTrailingAsciiWhitespace(absl::StrCat(before, line)),
        "\n");
    before = std::string(indent, ' ');
  }
  return out;
}

std::string SectionsText(const std::vector<ReportSection>& sections,
                         const Style& style) {
  std::string text;
  for (const ReportSection& section : sections) {
    absl::StrAppend(&text, "\n", style.Colorize(Color::kBold, section.title),
                    "\n");
    for (const std::string& paragraph : section.paragraphs) {
      text += WrapAfterPrefix("  ", paragraph, style.Columns());
    }
    text += TableText(section.table, style);
  }
  return text;
}

std::string StoryText(const History& history, const Finding& finding,
                      const Style& style) {
  return Story(history, finding, style).Text() +
         ExplanationSection(finding, style);
}

std::string ForeignStoryText(const ForeignHistory& history,
                             const Finding& finding, const Style& style) {
  constexpr std::size_t kMaxOps = 24;
  const std::size_t count = finding.ops.size();
  std::string text = count == 0 ? "" : Title(finding, style);
  const std::size_t skipped = count > kMaxOps ? count - kMaxOps : 0;
  if (skipped > 0) {
    absl::StrAppend(&text, "  (", PluralizedCount(skipped, "earlier operation"),
                    " omitted)\n");
  }
  for (std::size_t i = skipped; i < count; ++i) {
    const ForeignOp& op = history.ops[finding.ops[i]];
    absl::StrAppend(&text, WrapAfterPrefix("  ", ForeignOpText(history, op),
                                           style.Columns()));
  }
  return text + ExplanationSection(finding, style);
}

}  // namespace wringer::reports

#include "reports/render/foreign_timeline.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "reports/history/sort_by.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

constexpr std::uint32_t kOpenEnd = ~std::uint32_t{0};
constexpr std::size_t kMaxNameColumns = 38;
constexpr std::size_t kMaxLanes = 24;
constexpr std::size_t kMaxFaults = 6;

// A range of lines of the file. kOpenEnd: it goes on to the end of the file.
struct LabeledLineRange {
  std::string label;
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  char fill = '-';
};

// Returns the name (:f) of the event that ends the fault which the event `name`
// starts. Empty if no such name is known.
std::string EndEventName(const std::string& name) {
  constexpr std::array<std::pair<const char*, const char*>, 3> kPairs = {
      {{"start", "stop"}, {"kill", "start"}, {"pause", "resume"}}};
  for (const auto& [start, stop] : kPairs) {
    if (name == start) return stop;
  }
  Slice rest = name;
  return absl::ConsumePrefix(&rest, "start-") ? absl::StrCat("stop-", rest)
                                              : "";
}

// Returns the range of each fault, from its first event to the first event that
// ends it. Jepsen writes each event twice: when it is requested, and when it is
// done.
std::vector<LabeledLineRange> FaultLineRanges(const ForeignHistory& history) {
  std::vector<LabeledLineRange> lanes;
  // For each active fault: the :f that ends it, and its index in `lanes`.
  std::vector<std::pair<std::string, std::size_t>> open;
  std::string closed;  // :f of the previous event, if it has ended a fault
  for (const NemesisEvent& event : history.nemesis) {
    if (std::exchange(closed, "") == event.name) continue;
    const std::string end = EndEventName(event.name);
    bool known = false;
    for (auto it = open.begin(); it != open.end();) {
      if (it->first == event.name) {
        lanes[it->second].to = event.line;
        it = open.erase(it);
        closed = event.name;
        known = true;
      } else {
        known = known || (!end.empty() && it->first == end);  // duplicate
        ++it;
      }
    }
    if (known || absl::StartsWith(event.name, "stop")) continue;
    const std::string detail =
        event.detail.empty() ? "" : absl::StrCat(" ", event.detail);
    lanes.push_back({PrintableText(absl::StrCat(event.name, detail)),
                     event.line, end.empty() ? event.line : kOpenEnd, '%'});
    if (!end.empty()) open.emplace_back(end, lanes.size() - 1);
  }
  return lanes;
}

// The lines of the file between the first call and the last answer.
struct LineRange {
  std::uint32_t first = kOpenEnd;
  std::uint32_t last = 0;

  bool Overlap(const LabeledLineRange& other) const {
    return other.from <= last && other.to >= first;
  }
};

LineRange LinesOf(const ForeignHistory& history, const Finding& finding) {
  LineRange lines;
  for (const OpIndex i : finding.ops) {
    const ForeignOp& op = history.ops[i];
    lines.first = std::min(lines.first, op.call_line);
    lines.last = std::max(
        {lines.last, op.call_line, op.outcome_unknown ? 0 : op.ret_line});
  }
  return lines;
}

class Drawing {
 public:
  Drawing(std::vector<LabeledLineRange> lanes, const Style& style)
      : lanes_(std::move(lanes)) {
    for (const LabeledLineRange& lane : lanes_) {
      ticks_.push_back(lane.from);
      if (lane.to != kOpenEnd) ticks_.push_back(lane.to);
    }
    SortUnique(ticks_);
    name_columns_ = style.Columns() - kMaxNameColumns - 4;
    step_ = std::min<std::size_t>(8, name_columns_ / (ticks_.size() + 1));
  }

  std::string Text() const {
    if (step_ == 0) return "";
    std::string text = Axis();
    for (const LabeledLineRange& lane : lanes_) {
      const std::size_t from = Column(lane.from);
      const bool open = lane.to == kOpenEnd;
      const std::size_t to = open ? ticks_.size() * step_ : Column(lane.to);
      std::string bar(from, ' ');
      bar.append(to - from + 1, lane.fill);
      if (lane.fill == '-') {
        bar[from] = '|';
        bar[to] = open ? '>' : '|';
      }
      absl::StrAppend(
          &text, "  ",
          PadRight(Clip(lane.label, kMaxNameColumns), kMaxNameColumns), "  ",
          bar, "\n");
    }
    return text;
  }

 private:
  std::size_t Column(std::uint32_t line) const {
    const auto at = absl::c_lower_bound(ticks_, line);
    return static_cast<std::size_t>(at - ticks_.begin()) * step_;
  }

  std::string Axis() const {
    std::string axis;
    for (const std::uint32_t line : ticks_) {
      const std::size_t column = Column(line);
      const std::string number = absl::StrCat(line);
      const bool fits = axis.empty() || axis.size() < column;
      if (!fits || column + number.size() > name_columns_) continue;
      axis.resize(column, ' ');
      axis.append(number);
    }
    return absl::StrCat("  ", PadRight("line number", kMaxNameColumns), "  ",
                        axis, "\n");
  }

  const std::vector<LabeledLineRange> lanes_;
  std::vector<std::uint32_t> ticks_;  // lines where a Stretch begins or ends
  std::size_t name_columns_ = 0;
  std::size_t step_ = 0;  // columns from one tick to the next
};

}  // namespace

std::vector<std::string> ForeignFaults(const ForeignHistory& history,
                                       const Finding& finding) {
  std::vector<std::string> texts;
  const LineRange lines = LinesOf(history, finding);
  for (const LabeledLineRange& fault : FaultLineRanges(history)) {
    if (!lines.Overlap(fault)) continue;
    texts.push_back(absl::StrCat(
        fault.label,
        fault.to == kOpenEnd ? absl::StrCat(" (from line ", fault.from)
        : fault.to == fault.from
            ? absl::StrCat(" (line ", fault.from)
            : absl::StrCat(" (lines ", fault.from, " to ", fault.to),
        ")"));
  }
  return texts;
}

std::string ForeignTimelineText(const ForeignHistory& history,
                                const Finding& finding, const Style& style) {
  if (finding.ops.empty() || finding.ops.size() > kMaxLanes ||
      history.real_time_source != RealTimeSource::kLines) {
    return "";
  }
  std::vector<LabeledLineRange> lanes;
  for (const OpIndex i : finding.ops) {
    const ForeignOp& op = history.ops[i];
    lanes.push_back({ForeignCallText(history, op), op.call_line,
                     op.outcome_unknown ? kOpenEnd : op.ret_line, '-'});
  }
  const LineRange lines = LinesOf(history, finding);
  std::size_t faults = 0;
  for (LabeledLineRange& fault : FaultLineRanges(history)) {
    if (!lines.Overlap(fault)) continue;
    if (++faults > kMaxFaults) break;
    // Draw only the range of lines that the operations cover.
    fault.label = absl::StrCat("nemesis: ", fault.label);
    fault.from = std::max(fault.from, lines.first);
    if (fault.to > lines.last) fault.to = kOpenEnd;
    lanes.push_back(std::move(fault));
  }
  return Drawing(std::move(lanes), style).Text();
}

}  // namespace wringer::reports

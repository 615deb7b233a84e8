#include "reports/render/figures/txn_figure.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "reports/history/sort_by.h"
#include "reports/render/figures/svg.h"

namespace wringer::reports {
namespace {

// Each arrow runs in a track to the right of the rows, so it crosses no text.
class TxnDrawing {
 public:
  explicit TxnDrawing(const TxnDiagram& picture) : picture_(picture) {}

  std::string Draw() {
    for (const TxnDiagram::Row& row : picture_.rows) {
      right_ = std::max(right_, kIndent + Svg::Width(RowHeader(row)) + kPad);
      for (const std::string& step : row.steps) {
        right_ = std::max(right_, kIndent + Svg::Width(step) + 3 * kPad);
      }
    }
    for (const TxnDiagram::Row& row : picture_.rows) DrawRow(row);
    int x = right_ + 3 * kPad;
    for (const std::vector<Line>& track : Tracks()) {
      int width = 0;
      for (const Line& line : track) {
        DrawArrow(line, x);
        width = std::max(width, Svg::Width(line.arrow->label));
      }
      x += width + 3 * kPad;
    }
    const bool supports =
        absl::c_any_of(picture_.arrows, [](const auto& arrow) {
          return arrow.kind == TxnDiagram::Arrow::kEvidence;
        });
    return svg_.Figure(
        x - 2 * kPad, bottom_ - kGap + 1, "The transactions of the anomaly",
        absl::StrCat("Each box is a transaction, showing only the relevant "
                     "steps. Labels read in the direction of the arrow.",
                     supports ? " Dashed arrows show why one write is older "
                                "than another."
                              : ""));
  }

 private:
  static constexpr int kLineHeight = 26;
  static constexpr int kGap = 32;
  static constexpr int kPad = 8;
  static constexpr int kIndent = 40;

  struct Line {
    const TxnDiagram::Arrow* arrow = nullptr;
    int from = 0;  // heights
    int to = 0;
    int label = 0;
  };

  static std::string RowHeader(const TxnDiagram::Row& row) {
    if (row.omitted_step_count == 0) return row.description;
    return absl::StrCat(row.description, "; ", row.steps.size(), " of ",
                        row.steps.size() + row.omitted_step_count, " steps");
  }

  void DrawRow(const TxnDiagram::Row& row) {
    const int height = kLineHeight * static_cast<int>(row.steps.size() + 1) + 4;
    row_tops_.push_back(bottom_);
    svg_.Box("txn", 1, bottom_, right_ - 1, height);
    int y = bottom_ + kLineHeight / 2;
    svg_.Text("name", kPad, y, row.name);
    svg_.Text("about", kIndent, y, RowHeader(row));
    for (const std::string& step : row.steps) {
      y += kLineHeight;
      svg_.Box("step", kIndent, y - 11, right_ - kIndent, 22);
      svg_.Text("what", kIndent + kPad, y, step);
    }
    bottom_ += height + kGap;
  }

  int CenterY(const TxnDiagram::ArrowEndpoint& end) const {
    const int line = end.step == TxnDiagram::kWholeTxn ? 0 : int(end.step) + 1;
    return row_tops_[end.row] + line * kLineHeight + kLineHeight / 2;
  }

  // Arrows that end at the same step get different heights. Those that go up
  // get the upper ones, so that they do not cross.
  std::vector<Line> Lines() const {
    std::vector<Line> lines;
    for (const TxnDiagram::Arrow& arrow : picture_.arrows) {
      const int from = CenterY(arrow.from);
      const int to = CenterY(arrow.to);
      const std::size_t lower = std::max(arrow.from.row, arrow.to.row);
      lines.push_back({&arrow, from, to,
                       arrow.from.row == arrow.to.row
                           ? (from + to) / 2
                           : row_tops_[lower] - kGap / 2});
    }
    StableSortBy(lines,
                 [](const Line& one) { return std::abs(one.to - one.from); });
    std::map<int, std::vector<int*>> ends;  // by height; from top to bottom
    for (Line& line : lines) {
      const bool down = line.from < line.to;
      std::vector<int*>& upper = ends[std::min(line.from, line.to)];
      std::vector<int*>& lower = ends[std::max(line.from, line.to)];
      upper.insert(upper.begin(), down ? &line.from : &line.to);
      lower.push_back(down ? &line.to : &line.from);
    }
    for (const auto& [middle, all] : ends) {
      const int count = static_cast<int>(all.size());
      const int apart = std::min(10, 20 / count);
      int y = middle - apart * (count - 1) / 2;
      for (int* const end : all) *end = std::exchange(y, y + apart);
    }
    return lines;
  }

  // Short arrows get the inner tracks.
  std::vector<std::vector<Line>> Tracks() const {
    std::vector<std::vector<Line>> tracks;
    for (const Line& line : Lines()) {
      const auto overlaps = [&line](const Line& other) {
        return std::min(line.from, line.to) <= std::max(other.from, other.to) &&
               std::min(other.from, other.to) <= std::max(line.from, line.to);
      };
      auto track = absl::c_find_if(tracks, [&](const std::vector<Line>& one) {
        return absl::c_none_of(one, overlaps);
      });
      if (track == tracks.end()) track = tracks.emplace(track);
      track->push_back(line);
    }
    return tracks;
  }

  void DrawArrow(const Line& line, int x) {
    constexpr const char* kKinds[] = {"before", "wrong", "support"};
    const Slice kind = kKinds[line.arrow->kind];
    svg_.Path(absl::StrCat("line ", kind), "M", right_, " ", line.from, "H", x,
              "V", line.to, "H", right_ + 7);
    svg_.Path(kind, "M", right_, " ", line.to, "l9 -4v8z");
    svg_.Text(kind, x + 6, line.label, line.arrow->label);
  }

  const TxnDiagram& picture_;
  Svg svg_;
  std::vector<int> row_tops_;  // by row
  int right_ = 0;              // of the rows
  int bottom_ = 1;
};

}  // namespace

std::string TxnFigure(const TxnDiagram& picture) {
  return picture.rows.empty() ? "" : TxnDrawing(picture).Draw();
}

}  // namespace wringer::reports

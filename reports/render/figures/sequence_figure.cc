#include "reports/render/figures/sequence_figure.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "reports/render/figures/svg.h"

namespace wringer::reports {
namespace {

// column-reverse makes the box open at its end. The names of the lanes are a
// second picture, which stays at the top.
constexpr char kSequenceStyle[] = R"(<style>
.sequence>div{display:flex;flex-direction:column-reverse;max-height:72vh;overflow:auto;border:1px solid var(--line)}
.sequence>div>div{width:max-content;min-width:100%}
.sequence .lanes{position:sticky;top:0;background:var(--panel)}
.sequence text{white-space:pre}
.sequence svg .band{fill:var(--bad);opacity:.12}.sequence svg .band.hit{fill:var(--fault)}
.sequence svg .hit{color:var(--fault);fill:currentColor}
.sequence svg .lane{stroke:var(--line)}
.sequence>p{display:flex;flex-wrap:wrap;gap:4px 16px;align-items:center;margin:0 0 8px}
.sequence>p[hidden]{display:none}
.sequence input[type=search]{font:inherit;width:44ch;max-width:100%}
</style>)";

// The controls appear only if scripts run. The script moves the remaining rows
// together, and makes each arrow end before the same later row as before.
// Faults and highlighted rows always stay.
constexpr char kFilterControls[] = R"(<p hidden>
<input type="search" aria-label="Filter" placeholder="Filter, such as: n2 vote -false">
<label><input type="checkbox" checked> Hide heartbeats, repeats and refused client requests</label>
<output></output></p>)";
constexpr char kFilterScript[] =
    R"js(<script type="text/javascript">(figure => {
  const [search, hide] = figure.querySelectorAll('input');
  const rows = [...figure.querySelectorAll('g[data-row]')];
  const svg = rows[0].ownerSVGElement, height = 20;
  const move = (element, by) => element.setAttribute('transform', `translate(0 ${by * height})`);
  const filter = () => {
    const words = search.value.toLowerCase().split(/\s+/).filter(word => word && word != '-');
    const above = [0];
    rows.forEach((row, i) => {
      const text = row.querySelector('text').textContent.toLowerCase();
      const matches = words.every(word => word[0] == '-' ? !text.includes(word.slice(1)) : text.includes(word));
      const shown = row.dataset.row == 'kept' || (matches && !(hide.checked && row.dataset.row == 'routine'));
      row.style.display = shown ? '' : 'none';
      move(row, above[i] - i);
      above.push(above[i] + shown);
    });
    rows.forEach((row, i) => row.querySelectorAll('g[data-next]').forEach(arrow => {
      const [line, head] = arrow.children, next = +arrow.dataset.next;
      const end = above[next] - above[i] + i;
      line.setAttribute('d', line.getAttribute('d').replace(/\d+$/, end * height));
      move(head, end - next);
    }));
    const count = above[rows.length];
    svg.removeAttribute('viewBox');
    svg.setAttribute('height', count * height + height / 2);
    figure.querySelector('output').value = `${count} of ${rows.length} rows`;
  };
  hide.parentNode.hidden = !rows.some(row => row.dataset.row == 'routine');
  search.parentNode.hidden = false;
  search.oninput = hide.onchange = filter;
  filter();
})(document.currentScript.parentNode)</script>)js";

class SequenceDrawing {
 public:
  SequenceDrawing(const std::vector<std::string>& lanes,
                  const std::vector<SequenceRow>& rows)
      : lanes_(lanes), rows_(rows) {
    for (const std::string& lane : lanes) {
      lane_width_ = std::max(lane_width_, Svg::Width(lane) + 8);
    }
    for (const SequenceRow& row : rows) {
      width_ = std::max(width_, TextX() + Svg::Width(TextOf(row)) + 16);
    }
  }

  std::string Html() {
    Svg head;
    for (std::size_t i = 0; i < lanes_.size(); ++i) {
      head.Text("name", X(i) - Svg::Width(lanes_[i]) / 2, kRowHeight / 2 + 2,
                lanes_[i]);
      svg_.Path("lane", "M", X(i), " 0V", Y(rows_.size()));
    }
    for (std::size_t i = 0; i < rows_.size(); ++i) {
      const SequenceRow& row = rows_[i];
      svg_.BeginGroup(row.in_proof || row.kind == SequenceRow::kFault
                          ? "data-row=\"kept\""
                      : row.is_routine ? "data-row=\"routine\""
                                       : "data-row");
      DrawBand(i);
      DrawRow(i);
      svg_.EndGroup();
    }
    return absl::StrCat(
        kSequenceStyle, "<figure class=\"anomaly sequence\">", kFilterControls,
        "<div tabindex=\"0\" role=\"group\" "
        "aria-label=\"Sequence diagram\"><div><div class=\"lanes\">",
        head.Element(width_, kRowHeight + 4, "Lanes"), "</div>",
        svg_.Element(width_, Y(rows_.size()), "Messages and log lines"),
        "</div></div><figcaption>Time runs downward. Arrows are messages, "
        "dashed if they never arrived. Squares are log lines. The rows that "
        "show the violation are highlighted.</figcaption>",
        rows_.empty() ? "" : kFilterScript, "</figure>\n");
  }

 private:
  static constexpr int kRowHeight = 20;
  static constexpr int kLeftMargin = 100;  // room for the times

  int X(std::size_t lane) const {
    return kLeftMargin + lane_width_ * int(lane);
  }
  int TextX() const { return X(lanes_.size()); }
  static int Y(std::size_t row) {
    return kRowHeight * int(row) + kRowHeight / 2;
  }

  std::string TextOf(const SequenceRow& row) const {
    if (row.kind == SequenceRow::kLog) {
      return absl::StrCat(lanes_[row.from], ": ", row.text);
    }
    if (row.kind != SequenceRow::kMessage) return row.text;
    const std::size_t copies = row.arrivals_ns.size();
    return absl::StrCat(lanes_[row.from], " → ", lanes_[row.to],
                        copies == 0  ? " (not received)"
                        : copies > 1 ? " (duplicated)"
                                     : "",
                        " ", row.text);
  }

  void DrawBand(std::size_t i) {
    const SequenceRow& row = rows_[i];
    if (!row.in_proof && row.kind != SequenceRow::kFault) return;
    svg_.Box(row.in_proof ? "band" : "band hit", 0, kRowHeight * int(i), width_,
             kRowHeight);
  }

  void DrawRow(std::size_t i) {
    const SequenceRow& row = rows_[i];
    const bool plain =
        row.kind == SequenceRow::kMessage && !row.arrivals_ns.empty();
    const Slice color = row.in_proof                      ? "wrong"
                        : row.kind == SequenceRow::kFault ? "hit"
                        : row.kind == SequenceRow::kLog   ? "state"
                        : plain                           ? "before"
                                                          : "support";
    svg_.Text(color, TextX(), Y(i), TextOf(row));
    if (row.kind == SequenceRow::kGap) return;
    svg_.Text("about", 4, Y(i), TimestampText(row.at_ns));
    if (row.kind == SequenceRow::kLog) {
      svg_.Box(color, X(row.from) - 4, Y(i) - 4, 8, 8);
    }
    if (row.kind != SequenceRow::kMessage) return;
    if (row.arrivals_ns.empty()) {
      svg_.Path(absl::StrCat("line dashed ", color), "M", X(row.from), " ",
                Y(i), "H", (X(row.from) + 3 * X(row.to)) / 4);
    }
    for (const std::int64_t arrival : row.arrivals_ns) {
      DrawArrow(i, arrival, color);
    }
  }

  void DrawArrow(std::size_t i, std::int64_t arrival_ns, Slice color) {
    const SequenceRow& row = rows_[i];
    const auto later = absl::c_partition_point(
        rows_, [&](const SequenceRow& one) { return one.at_ns < arrival_ns; });
    const std::size_t next =
        std::max(i + 1, std::size_t(later - rows_.begin()));
    const int y = Y(next) - kRowHeight / 2;
    const int back = row.to < row.from ? 7 : -7;
    svg_.BeginGroup(absl::StrCat("data-next=\"", next, "\""));
    svg_.Path(absl::StrCat("line ", color), "M", X(row.from), " ", Y(i), "L",
              X(row.to) + back, " ", y);
    svg_.Path(color, "M", X(row.to), " ", y, "l", back, " -4v8z");
    svg_.EndGroup();
  }

  const std::vector<std::string>& lanes_;
  const std::vector<SequenceRow>& rows_;
  int lane_width_ = 44;
  int width_ = 0;
  Svg svg_;
};

}  // namespace

std::string SequenceFigure(const std::vector<std::string>& lanes,
                           const std::vector<SequenceRow>& rows) {
  return SequenceDrawing(lanes, rows).Html();
}

}  // namespace wringer::reports

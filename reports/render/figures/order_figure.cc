#include "reports/render/figures/order_figure.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/types/span.h"
#include "reports/check/check_foreign.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/render/figures/svg.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kMaxBars = 32;

struct OpBar {
  OpIndex op = kNoOp;  // kNoOp: it failed
  std::string lane{};
  std::string text{};
  std::uint64_t call = 0;
  std::uint64_t ret = ForeignOp::kNever;
  std::string call_text{};  // for the axis
  std::string ret_text{};
};

class OrderDrawing {
 public:
  OrderDrawing(std::vector<OpBar> bars, OpIndex wrong,
               std::vector<LinearizedOp> order)
      : bars_(std::move(bars)),
        impossible_op_(wrong),
        order_(std::move(order)) {}

  std::string Draw() {
    StableSortBy(bars_, &OpBar::call);
    for (const OpBar& bar : bars_) {
      if (!absl::c_linear_search(lanes_, bar.lane)) lanes_.push_back(bar.lane);
      left_ = std::max(left_, Svg::Width(bar.lane) + 16);
    }
    PlaceEvents();
    const int height =
        kAxisHeight + kLaneHeight * static_cast<int>(lanes_.size());
    for (const auto& [position, tick] : ticks_) {
      if (position == ForeignOp::kNever) continue;
      svg_.Path("grid", "M", tick.x, " ", kAxisHeight - 4, "V", height);
      svg_.Text("about", tick.x, 8, tick.text);
    }
    for (const std::string& lane : lanes_) svg_.Text("name", 0, Y(lane), lane);
    for (const OpBar& bar : bars_) DrawBar(bar);
    if (!order_.empty()) DrawOrder();
    return svg_.Figure(
        X(ForeignOp::kNever) + 8, height, "The operations of the violation",
        absl::StrCat("Each bar extends from a call to its response. Dashed "
                     "operations failed or got no response. Only the relevant "
                     "operations are shown.",
                     order_.empty()
                         ? ""
                         : " The line shows a valid order of the other "
                           "operations, with the value after each. No valid "
                           "order includes the red operation."));
  }

 private:
  static constexpr int kAxisHeight = 24;
  static constexpr int kLaneHeight = 60;
  static constexpr int kPointSpacing = 14;  // two points of the order

  struct Tick {
    std::string text{};
    int x = 0;
  };

  int X(std::uint64_t position) const { return ticks_.at(position).x; }
  int Y(const std::string& lane) const {
    return kAxisHeight + kLaneHeight / 2 +
           kLaneHeight *
               static_cast<int>(absl::c_find(lanes_, lane) - lanes_.begin());
  }
  const OpBar* BarOf(OpIndex op) const {
    const auto found = std::ranges::find(bars_, op, &OpBar::op);
    return found == bars_.end() ? nullptr : &*found;
  }

  // Each event is so far to the right that the texts before it have room. A
  // point of the order comes as early as it can.
  void PlaceEvents() {
    ticks_[ForeignOp::kNever];
    for (const OpBar& bar : bars_) {
      ticks_[bar.call].text = bar.call_text;
      if (bar.ret != ForeignOp::kNever) ticks_[bar.ret].text = bar.ret_text;
    }
    int x = left_;
    for (auto& [position, tick] : ticks_) {
      for (const OpBar& bar : bars_) {
        if (bar.ret != position) continue;
        const int least =
            bar.op == impossible_op_ ? Svg::Width("impossible") + 40 : 0;
        x = std::max(x,
                     X(bar.call) + std::max(Svg::Width(bar.text) + 8, least));
      }
      tick.x = x;
      while (points_.size() < order_.size() &&
             BarOf(order_[points_.size()].op)->call <= position) {
        x += kPointSpacing;
        points_.push_back(x);
        x += Svg::Width(order_[points_.size() - 1].state) + 4;
      }
      x = std::max(x + 2 * kPointSpacing, tick.x + Svg::Width(tick.text) + 12);
    }
  }

  void DrawBar(const OpBar& bar) {
    const bool sure = bar.op != kNoOp && bar.ret != ForeignOp::kNever;
    const bool wrong = bar.op == impossible_op_ && impossible_op_ != kNoOp;
    const int y = Y(bar.lane);
    svg_.Box(wrong  ? "bar bad"
             : sure ? "bar"
                    : "bar unsure",
             X(bar.call), y - 7, X(bar.ret) - X(bar.call), 14);
    svg_.Text(wrong ? "wrong" : "what", X(bar.call) + 3, y - 17, bar.text);
  }

  void DrawOrder() {
    std::string line;
    int y = 0;
    for (std::size_t i = 0; i < order_.size(); ++i) {
      y = Y(BarOf(order_[i].op)->lane);
      absl::StrAppend(&line, i == 0 ? "M" : "L", points_[i], " ", y);
      svg_.Box("point", points_[i] - 3, y - 9, 6, 18);
      svg_.Text("state", points_[i] + 5, y + 17, order_[i].state);
    }
    svg_.Path("line state", line);
    const OpBar& last = *BarOf(impossible_op_);
    const int x =
        std::max(points_.back() + kPointSpacing, X(last.call) + kPointSpacing);
    svg_.Path("line wrong dashed", "M", points_.back(), " ", y, "L", x, " ",
              Y(last.lane));
    svg_.Box("wrong", x - 3, Y(last.lane) - 9, 6, 18);
    svg_.Text("wrong", std::min(x, X(last.ret) - Svg::Width("impossible")),
              Y(last.lane) + 17, "impossible");
  }

  std::vector<OpBar> bars_;
  const OpIndex impossible_op_;
  const std::vector<LinearizedOp> order_;
  Svg svg_;
  std::vector<std::string> lanes_;
  std::map<std::uint64_t, Tick> ticks_;  // by position
  std::vector<int> points_;              // by place in `order_`
  int left_ = 0;
};

absl::Span<const OpIndex> DrawnOps(const Finding& finding) {
  return absl::MakeConstSpan(finding.ops)
      .last(std::min(finding.ops.size(), kMaxBars));
}

OpBar ForeignBar(const ForeignHistory& history, const ForeignOp& op,
                 OpIndex index) {
  return {index,
          absl::StrCat(
              "process ",
              PrintableText(history.processes.Text(op.process).substr(0, 24))),
          ForeignActionText(history, op) + (index == kNoOp ? ", failed" : ""),
          op.call_seq,
          op.return_seq,
          absl::StrCat("line ", op.call_line),
          absl::StrCat("line ", op.ret_line)};
}

// The same operation on a register whose values are versions.
ForeignOp AsRegisterOp(const Operation& op, Interner* values) {
  const auto version = [values](Tag tag) {
    return values->Intern(VersionText(tag));
  };
  ForeignOp out{.outcome_unknown = op.outcome != Outcome::kOk,
                .call_seq = 2 * op.call_seq};
  if (!out.outcome_unknown) out.return_seq = 2 * op.return_seq + 1;
  const bool writes = op.kind != OpKind::kGet && !op.ObservesVersion();
  out.value = version(writes ? op.op_id : op.observed_tag);
  if (writes)
    out.kind =
        op.kind == OpKind::kCas ? ForeignKind::kCas : ForeignKind::kWrite;
  out.expected = version(op.expected_tag);
  return out;
}

}  // namespace

std::string OrderFigure(const ForeignHistory& history, const Finding& finding) {
  if (finding.ops.empty()) return "";
  std::vector<OpBar> bars;
  for (const OpIndex i : DrawnOps(finding)) {
    bars.push_back(ForeignBar(history, history.ops[i], i));
  }
  for (const ForeignOp& op : history.failed_ops) {
    if (finding.kind == FindingKind::kDirtyRead && bars.size() < kMaxBars &&
        absl::c_linear_search(finding.lines, op.ret_line)) {
      bars.push_back(ForeignBar(history, op, kNoOp));
    }
  }
  return OrderDrawing(std::move(bars), finding.proof_op,
                      LegalOrder(history, finding))
      .Draw();
}

std::string OrderFigure(const History& history, const Finding& finding) {
  if (finding.ops.empty()) return "";
  ForeignHistory registers;
  registers.initial_value = registers.values.Intern(VersionText(kInitialTag));
  Finding own;  // its operations are indexes in `registers`
  std::vector<OpBar> bars;
  bool has_order = true;
  for (const OpIndex i : DrawnOps(finding)) {
    const Operation& op = history.op(i);
    const auto index = static_cast<OpIndex>(own.ops.size());
    has_order &=
        op.key == finding.key && op.tag_known && op.outcome != Outcome::kFail;
    own.ops.push_back(index);
    if (i == finding.proof_op) own.proof_op = index;
    const ForeignOp& copy =
        registers.ops.emplace_back(AsRegisterOp(op, &registers.values));
    bars.push_back({index, ClientText(op), ActionText(history, op),
                    copy.call_seq, copy.return_seq, TimestampText(op.call_ns),
                    TimestampText(EndNs(op))});
  }
  return OrderDrawing(std::move(bars), own.proof_op,
                      has_order ? LegalOrder(registers, own)
                                : std::vector<LinearizedOp>())
      .Draw();
}

}  // namespace wringer::reports

#include "reports/render/figures/latency_figure.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "reports/render/figures/svg.h"

namespace wringer::reports {
namespace {

struct TimedCall {
  std::int64_t call_ns;
  std::int64_t latency_ns;  // negative: it got no response
  bool ok;
};

std::string LatencyPlot(const std::vector<TimedCall>& calls,
                        const std::vector<CheckResult>& results) {
  constexpr std::size_t kMinCalls = 20;  // a finding's figure shows fewer
  constexpr int kLeft = 90, kWidth = 820, kTop = 36, kHeight = 150;
  if (calls.size() < kMinCalls) return "";
  std::int64_t from = kNeverNs, to = 0, low = kNeverNs, high = 1;
  for (const TimedCall& call : calls) {
    from = std::min(from, call.call_ns);
    to =
        std::max(to, call.call_ns + std::max<std::int64_t>(1, call.latency_ns));
    if (call.latency_ns > 0) low = std::min(low, call.latency_ns);
    high = std::max(high, call.latency_ns);
  }
  std::int64_t floor = 1;
  while (10 * floor <= std::min(low, high)) floor *= 10;
  const int decades = int(std::log10(double(high) / double(floor))) + 1;
  const auto x = [&](std::int64_t ns) {
    return kLeft + int(kWidth * double(std::clamp(ns, from, to) - from) /
                       double(to - from));
  };
  const auto y = [&](std::int64_t latency) {
    if (latency < 0) return kTop / 3;
    const double above =
        std::log10(double(std::max(latency, floor)) / double(floor));
    return kTop + kHeight - int(kHeight * above / decades);
  };
  Svg svg;
  svg.Text("about", 0, y(-1), "no response");
  for (std::int64_t i = 0, latency = floor; i <= decades; ++i, latency *= 10) {
    svg.Path("grid", "M", kLeft, " ", y(latency), "h", kWidth);
    svg.Text("about", 0, y(latency), DurationText(latency));
  }
  svg.Text("about", kLeft, kTop + kHeight + 16, TimestampText(from));
  svg.Text("about", kLeft + kWidth - Svg::Width(TimestampText(to)),
           kTop + kHeight + 16, TimestampText(to));
  for (const bool ok : {true, false}) {
    // Calls share dots, so the size of the figure is bounded.
    std::set<std::pair<int, int>> dots;
    for (const TimedCall& call : calls) {
      if (call.ok == ok)
        dots.emplace(x(call.call_ns) / 2 * 2, y(call.latency_ns) / 2 * 2);
    }
    std::string path;
    for (const auto& [left, top] : dots)
      absl::StrAppend(&path, "M", left, " ", top, "h0");
    svg.Path(ok ? "dots" : "dots bad", path);
  }
  for (const CheckResult& result : results) {
    for (const Finding& finding : result.findings) {
      if (finding.at_ns >= from)
        svg.Path("line wrong", "M", x(finding.at_ns), " 0v", kTop + kHeight);
    }
  }
  return svg.Figure(
      kLeft + kWidth + 4, kTop + kHeight + 28, "Latency over time",
      "Each dot is an operation: when it was called, and how long it "
      "took. Larger dots did not succeed. A vertical line marks a violation.");
}

}  // namespace

std::string LatencyFigure(const History& history,
                          const std::vector<CheckResult>& results) {
  std::vector<TimedCall> calls;
  const auto add = [&calls](const auto& all) {
    for (const auto& call : all) {
      calls.push_back({call.call_ns,
                       call.outcome == Outcome::kUnknown
                           ? -1
                           : call.return_ns - call.call_ns,
                       call.outcome == Outcome::kOk});
    }
  };
  add(history.ops());
  add(history.transactions());
  add(history.scans());
  add(history.exchanges());
  return LatencyPlot(calls, results);
}

std::string LatencyFigure(const ForeignHistory& history,
                          const std::vector<CheckResult>& results) {
  std::vector<TimedCall> calls;
  for (const auto* ops : {&history.ops, &history.failed_ops}) {
    for (const ForeignOp& op : *ops) {
      if (op.call_ns < 0) continue;
      calls.push_back({op.call_ns,
                       op.outcome_unknown ? -1 : op.ret_ns - op.call_ns,
                       ops == &history.ops && !op.outcome_unknown});
    }
  }
  return LatencyPlot(calls, results);
}

}  // namespace wringer::reports

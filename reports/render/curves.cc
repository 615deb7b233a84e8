#include "reports/render/curves.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "reports/report/format_numbers.h"
#include "reports/report/from_history.h"
#include "reports/report/node_series.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kMaxLeaderLines = 4;
constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
// Minimum scales of the lag and disk curves. Without a minimum, normal values,
// such as a lag of a few entries, would get the highest bar.
constexpr std::int64_t kMinLagScale = 30;
constexpr std::int64_t kMinDiskQueueScale = 1000;  // thousandths of a request

using Values = std::vector<std::int64_t>;

// The width of a curve. It divides kLoadBuckets, and leaves at least 40 columns
// for the rest of the line.
std::size_t ColumnsFor(const Style& style) {
  auto columns = static_cast<std::size_t>(std::clamp(style.width - 40, 20, 60));
  while (kLoadBuckets % columns != 0) --columns;
  return columns;
}

std::int64_t GreatestOf(const Values& values) {
  return values.empty() ? 0 : *absl::c_max_element(values);
}

// Returns one bar for each value, or a blank for 0. The value `full` gets the
// highest bar.
std::string Sparkline(const Values& values, std::int64_t full,
                      const Style& style) {
  static constexpr const char* kBars[] = {"\u2581", "\u2582", "\u2583",
                                          "\u2584", "\u2585", "\u2586",
                                          "\u2587", "\u2588"};
  static constexpr const char* kPlain[] = {".", ".", ":", ":",
                                           "+", "+", "#", "#"};
  constexpr std::int64_t kSteps = std::size(kBars);
  std::string line;
  for (const std::int64_t value : values) {
    const auto step =
        static_cast<std::size_t>(std::min(kSteps - 1, value * kSteps / full));
    absl::StrAppend(
        &line,
        value == 0 ? " " : style.UnicodeOrAscii(kBars[step], kPlain[step]));
  }
  return line;
}

// Returns the line of one curve, or "" if all values are 0. `tell` formats the
// greatest value. The highest bar stands for max(`scale`, greatest value).
template <typename Tell>
std::string CurveLine(Slice name, const Values& values, const Style& style,
                      Tell tell, std::int64_t scale = 1) {
  const std::int64_t greatest = GreatestOf(values);
  if (greatest == 0) return "";
  return absl::StrCat("  ", PadRight(name, 10),
                      Sparkline(values, std::max(scale, greatest), style),
                      "   ", tell(greatest), "\n");
}

// Merges the buckets of the load into one for each column.
Buckets MergeLoadBuckets(const RunReport& run, std::size_t columns) {
  const std::size_t size = kLoadBuckets / columns;
  Buckets merged{run.load_bucket_ns * std::int64_t(size),
                 std::vector<ReportBucket>(columns)};
  for (std::size_t i = 0; i < run.load_buckets.size(); ++i) {
    const ReportBucket& part = run.load_buckets[i];
    ReportBucket& sum = merged.list[i / size];
    sum.reads += part.reads;
    sum.writes += part.writes;
    sum.failed += part.failed;
    sum.unknown += part.unknown;
    sum.p99_ns = std::max(sum.p99_ns, part.p99_ns);
  }
  return merged;
}

std::string RatesText(const Buckets& buckets, const Style& style) {
  const auto rate = [&](Slice name, auto count_of) {
    Values values;
    for (const ReportBucket& bucket : buckets.list) {
      values.push_back(std::int64_t{count_of(bucket)} * kNanosPerSecond /
                       buckets.bucket_ns);
    }
    return CurveLine(name, values, style, [&](std::int64_t greatest) {
      return absl::StrCat(
          "up to ", CountText(static_cast<std::uint64_t>(greatest)), "/s");
    });
  };
  using B = ReportBucket;
  return absl::StrCat(rate("reads", [](const B& b) { return b.reads; }),
                      rate("writes", [](const B& b) { return b.writes; }),
                      rate("failed", [](const B& b) { return b.failed; }),
                      rate("unknown", [](const B& b) { return b.unknown; }));
}

std::string LatencyText(const Buckets& buckets, const Style& style) {
  Values values;
  for (const ReportBucket& bucket : buckets.list) {
    values.push_back(bucket.p99_ns);
  }
  return CurveLine("p99", values, style, [](std::int64_t greatest) {
    return absl::StrCat("up to ", ShortDuration(greatest));
  });
}

// Draws the name of each leader of one group, followed by a line for the time
// that it was leader.
std::string LeadersText(absl::Span<const ReportLeader> leaders,
                        std::int64_t length_ns, const Style& style) {
  if (leaders.size() < 2) return "";
  const std::size_t columns = ColumnsFor(style);
  const auto column = [&](std::int64_t at) {
    return std::min(columns, static_cast<std::size_t>(at / length_ns));
  };
  std::vector<std::string> signs(columns, " ");
  Slice last;
  std::size_t name_end = 0;
  for (const ReportLeader& leader : leaders) {
    const Slice name = leader.node == last ? "" : Slice(leader.node);
    // A name is written in full, even if its term is shorter.
    const std::size_t begin = std::max(name_end, column(leader.from_ns));
    name_end = begin + name.size();
    if (name_end > columns) break;
    const std::size_t end =
        std::max(name_end, column(leader.to_ns + length_ns - 1));
    for (std::size_t at = begin; at < end; ++at) {
      const bool named = at - begin < name.size();
      signs[at] = std::string(named ? name.substr(at - begin, 1)
                                    : style.UnicodeOrAscii("\u2500", "-"));
    }
    last = leader.node;
  }
  const std::uint32_t group = leaders.front().group;
  const std::string title =
      group == 0 ? "leader" : absl::StrCat("leader g", group);
  const std::string terms = leaders.back().term == 0
                                ? ""
                                : absl::StrCat("   term ", leaders.front().term,
                                               " to ", leaders.back().term);
  return absl::StrCat("  ", PadRight(title, 10), absl::StrJoin(signs, ""),
                      terms, "\n");
}

// A line for each group whose leader changed, up to kMaxLeaderLines lines.
std::string AllLeadersText(const std::vector<ReportLeader>& leaders,
                           std::int64_t length_ns, const Style& style) {
  std::string text;
  std::size_t lines = 0;
  for (auto from = leaders.begin(); from != leaders.end();) {
    const auto to =
        std::find_if(from, leaders.end(), [from](const ReportLeader& leader) {
          return leader.group != from->group;
        });
    const std::string line =
        LeadersText(absl::MakeSpan(&*from, static_cast<std::size_t>(to - from)),
                    length_ns, style);
    if (!line.empty() && ++lines <= kMaxLeaderLines)
      absl::StrAppend(&text, line);
    from = to;
  }
  return text;
}

// The maximum over all nodes in each column, and the node that had the peak.
std::pair<Values, std::string> MaximumLine(const std::vector<NodeSeries>& lines,
                                           std::size_t columns) {
  std::pair<Values, std::string> result{Values(columns), ""};
  std::int64_t greatest = 0;
  for (const NodeSeries& line : lines) {
    for (std::size_t i = 0; i < columns; ++i) {
      result.first[i] = std::max(result.first[i], line.values[i]);
    }
    if (GreatestOf(line.values) <= greatest) continue;
    greatest = GreatestOf(line.values);
    result.second = line.name;
  }
  return result;
}

std::string NodesText(const RunReport& run, std::int64_t length_ns,
                      const Style& style) {
  const std::size_t columns = ColumnsFor(style);
  const auto greatest_of = [&](NodeValues values) {
    return MaximumLine(NodeSeriesOf(run, values, length_ns, columns), columns);
  };
  const auto [lag, last] = greatest_of(&ReportNodeCurve::lag);
  const auto [queue, busiest] = greatest_of(&ReportNodeCurve::disk_queue);
  const auto lag_words = [&, &node = last](std::int64_t greatest) {
    return absl::StrCat("up to ",
                        CountText(static_cast<std::uint64_t>(greatest)), " ",
                        run.lag_unit, ", ", node);
  };
  const auto queue_words = [&node = busiest](std::int64_t greatest) {
    return absl::StrFormat("up to %d.%02d requests, %s", greatest / 1000,
                           greatest % 1000 / 10, node);
  };
  return absl::StrCat(
      CurveLine("lag", lag, style, lag_words, kMinLagScale),
      CurveLine("disk", queue, style, queue_words, kMinDiskQueueScale));
}

void WriteNodes(const RunReport& run, std::int64_t length_ns,
                JsonWriter* json) {
  const auto lag =
      NodeSeriesOf(run, &ReportNodeCurve::lag, length_ns, kLoadBuckets);
  const auto queue =
      NodeSeriesOf(run, &ReportNodeCurve::disk_queue, length_ns, kLoadBuckets);
  json->Field("lag_unit", Slice(run.lag_unit)).Key("nodes").Array();
  for (std::size_t i = 0; i < lag.size(); ++i) {
    json->Object().Field("node", Slice(lag[i].name));
    json->List("lag", lag[i].values);
    json->List("disk_queue_thousandths", queue[i].values);
    json->End();
  }
  json->End();
}

}  // namespace

std::string CurvesText(const RunReport& run, bool verbose, const Style& style) {
  const std::size_t columns = ColumnsFor(style);
  const Buckets buckets = MergeLoadBuckets(run, columns);
  std::size_t calls = 0;
  for (const ReportBucket& one : buckets.list)
    calls += one.reads + one.writes + one.failed + one.unknown;
  if (calls == 0 || (calls < columns && !verbose)) return "";
  const bool one_group = run.leaders.empty() ||
                         run.leaders.front().group == run.leaders.back().group;
  return absl::StrCat(
      RatesText(buckets, style), verbose ? LatencyText(buckets, style) : "",
      verbose || one_group
          ? AllLeadersText(run.leaders, buckets.bucket_ns, style)
          : "",
      verbose ? NodesText(run, buckets.bucket_ns, style) : "");
}

void WriteCurves(const RunReport& run, JsonWriter* json) {
  json->Object().Field("bucket_ns", run.load_bucket_ns);
  using B = ReportBucket;
  json->List("reads", run.load_buckets, &B::reads);
  json->List("writes", run.load_buckets, &B::writes);
  json->List("failed", run.load_buckets, &B::failed);
  json->List("unknown", run.load_buckets, &B::unknown);
  json->List("failed_reads", run.load_buckets, &B::failed_reads);
  json->List("unknown_reads", run.load_buckets, &B::unknown_reads);
  json->List("p50_ns", run.load_buckets, &B::p50_ns);
  json->List("p99_ns", run.load_buckets, &B::p99_ns);
  json->Key("leaders").Array();
  for (const ReportLeader& leader : run.leaders) {
    json->Object().Field("node", Slice(leader.node));
    if (leader.group != 0) json->Field("group", std::uint64_t{leader.group});
    json->Field("term", leader.term).Field("from_ns", leader.from_ns);
    json->Field("to_ns", leader.to_ns).End();
  }
  json->End();
  WriteNodes(run, run.load_bucket_ns, json);
  json->End();
}

}  // namespace wringer::reports

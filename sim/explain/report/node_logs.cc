#include "sim/explain/report/node_logs.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "reports/history/utf8.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/harness/invariant.h"
#include "sim/harness/logs/log_summary.h"
#include "sim/harness/system/host_system.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxLogLinesInReport = 2'000;  // of each kind
constexpr std::size_t kMaxLogLineBytes = 400;

std::vector<Nanos> KeyTimesOf(const reports::RunReport& report) {
  std::vector<Nanos> times = {0};
  for (const reports::ReportFault& fault : report.faults) {
    if (fault.fired()) times.insert(times.end(), {fault.from_ns, fault.to_ns});
  }
  if (report.stories.empty()) return times;
  for (const reports::ReportStep& step : report.stories[0].steps) {
    times.push_back(step.at_ns);
  }
  return times;
}

}  // namespace

void AddLogLine(const TraceLine& line, reports::RunReport* report) {
  using Line = reports::ReportLogLine;
  const Line::Kind kind =
      line.event_name == kConnectionTraceEvent ? Line::kConnection
      : line.event_name == kPayloadTraceEvent  ? Line::kMessage
                                               : Line::kOutput;
  if (kind == Line::kOutput && line.event_name != kLogTraceEvent) return;
  std::string text(line.detail.substr(0, kMaxLogLineBytes));
  if (text.size() < line.detail.size()) text += " ...";
  report->log.push_back(
      {.at_ns = line.in_preload ? line.at - report->boot_ns : line.at,
       .node = NodeName(line.node),
       .text = std::move(text),
       .kind = kind,
       .is_problem =
           kind == Line::kOutput && LevelOf(line.detail) != LogLevel::kInfo});
}

void FillLogExcerpt(const RunResult& result, Nanos until, Slice first_pattern,
                    reports::RunReport* report) {
  constexpr std::size_t kExcerptLines = 12;
  // Without such a fault, or with one before the load, the whole run counts.
  Nanos since = 0;
  for (const reports::ReportStep& step : report->stories[0].steps) {
    if (step.fault == reports::kNoIndex) continue;
    if (step.at_ns > 0) since = result.load_began + step.at_ns;
    break;
  }
  const auto is_first = [first_pattern](const LogEntry* entry) {
    return !first_pattern.empty() &&
           reports::PrintableText(entry->pattern) == first_pattern;
  };
  std::map<Slice, std::uint64_t> counts;
  std::vector<const LogEntry*> lines;
  for (const LogEntry& entry : result.log.entries()) {
    if (entry.first_line.starts_with(kHarnessLinePrefix)) continue;
    counts[entry.pattern] += entry.count;
    if (is_first(&entry) || (entry.first_at >= since &&
                             entry.first_at <= result.load_began + until))
      lines.push_back(&entry);
  }
  absl::c_reverse(lines);
  std::ranges::stable_sort(lines, {}, [&counts](const LogEntry* entry) {
    return counts[entry->pattern];
  });
  absl::c_stable_partition(lines, is_first);
  std::set<Slice> shown;
  for (const LogEntry* entry : lines) {
    if (shown.size() == kExcerptLines || !shown.insert(entry->pattern).second)
      continue;
    report->log_excerpt.push_back(
        {.at_ns = entry->first_at - result.load_began,
         .node = NodeName(entry->node),
         .text = reports::PrintableText(entry->first_line),
         .count = entry->count});
  }
}

void MarkNewLines(const RunResult& result, reports::RunReport* report) {
  Nanos first_fault = kNever;
  for (const reports::ReportFault& fault : report->faults) {
    if (fault.fired()) first_fault = std::min(first_fault, fault.from_ns);
  }
  std::set<std::string> usual = {""};
  for (const LogEntry& entry : result.log.entries()) {
    if (entry.first_at - result.load_began < first_fault)
      usual.insert(entry.pattern);
  }
  for (reports::ReportLogLine& line : report->log) {
    line.is_new = line.kind == reports::ReportLogLine::kOutput &&
                  line.at_ns >= first_fault &&
                  !usual.contains(LogTemplate(line.text));
  }
}

void ShortenLog(reports::RunReport* report) {
  const std::vector<Nanos> landmarks = KeyTimesOf(*report);
  const auto distance = [&landmarks](const reports::ReportLogLine& line) {
    Nanos least = kNever;
    for (const Nanos at : landmarks) {
      least = std::min<Nanos>(least, std::llabs(line.at_ns - at));
    }
    return least;
  };
  using Line = reports::ReportLogLine;
  for (const auto kind : {Line::kOutput, Line::kConnection, Line::kMessage}) {
    std::vector<Nanos> distances;
    for (const reports::ReportLogLine& line : report->log) {
      if (line.kind != kind) continue;
      distances.push_back(distance(line));
    }
    if (distances.size() <= kMaxLogLinesInReport) continue;
    std::ranges::sort(distances);
    report->log_lines_left_out +=
        std::erase_if(report->log, [&](const reports::ReportLogLine& line) {
          return line.kind == kind &&
                 distance(line) >= distances[kMaxLogLinesInReport];
        });
  }
}

}  // namespace wringer::sim

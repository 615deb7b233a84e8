#include "sim/explain/report/node_logs.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "sim/harness/invariant.h"
#include "sim/harness/logs/log_summary.h"
#include "sim/harness/system/runs_on_host.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kLogLinesOnAPage = 2'000;  // of each kind
constexpr std::size_t kMaxLogLineBytes = 400;

std::vector<Nanos> LandmarksOf(const reports::RunReport& report) {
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
  const Line::Kind kind = line.word == kConnectionWord ? Line::kConnection
                          : line.word == kPayloadWord  ? Line::kMessage
                                                       : Line::kOutput;
  if (kind == Line::kOutput && line.word != kLogWord) return;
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

void ShortenLog(reports::RunReport* report) {
  const std::vector<Nanos> landmarks = LandmarksOf(*report);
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
    if (distances.size() <= kLogLinesOnAPage) continue;
    std::ranges::sort(distances);
    report->log_lines_left_out +=
        std::erase_if(report->log, [&](const reports::ReportLogLine& line) {
          return line.kind == kind &&
                 distance(line) >= distances[kLogLinesOnAPage];
        });
  }
}

}  // namespace wringer::sim

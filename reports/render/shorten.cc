#include "reports/render/shorten.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"

namespace wringer::reports {
namespace {

using Span = std::pair<std::int64_t, std::int64_t>;

// Returns the time spans of the stories or, without stories, the moments at
// which faults fired.
std::vector<Span> RelevantSpans(const RunReport& report) {
  std::vector<Span> spans;
  for (const ReportStory& story : report.stories) {
    spans.push_back({story.from_ns, story.to_ns});
  }
  if (spans.empty()) {
    for (const ReportFault& fault : report.faults) {
      if (fault.fired()) spans.push_back({fault.from_ns, fault.from_ns});
    }
  }
  if (spans.empty()) spans.push_back({0, 0});
  return spans;
}

// How far [from, to] is from the nearest span.
std::int64_t Distance(const std::vector<Span>& spans, std::int64_t from,
                      std::int64_t to) {
  std::int64_t least = INT64_MAX;
  for (const auto& [begin, end] : spans) {
    least =
        std::min(least, std::max({std::int64_t{0}, begin - to, from - end}));
  }
  return least;
}

// For each operation, whether a story mentions it.
std::vector<bool> OperationsInStories(const RunReport& report) {
  std::vector<bool> mentioned(report.operations.size());
  const auto tell = [&mentioned](std::int32_t place) {
    if (place != kNoIndex) mentioned[static_cast<std::size_t>(place)] = true;
  };
  for (const ReportStory& story : report.stories) {
    tell(story.subject);
    for (const ReportStep& step : story.steps) tell(step.operation);
  }
  return mentioned;
}

// Updates every reference to an operation to its new index.
void RemapOperationIndexes(const std::vector<std::int32_t>& places,
                           RunReport* report) {
  const auto move = [&places](std::int32_t* place) {
    if (*place != kNoIndex) *place = places[static_cast<std::size_t>(*place)];
  };
  for (ReportStory& story : report->stories) {
    move(&story.subject);
    for (ReportStep& step : story.steps) move(&step.operation);
  }
}

void ShortenOperations(std::size_t most, RunReport* report) {
  const std::vector<Span> spans = RelevantSpans(*report);
  std::vector<std::int64_t> distances;
  distances.reserve(report->operations.size());
  for (const ReportOperation& op : report->operations) {
    distances.push_back(Distance(spans, op.call_ns, op.end_ns));
  }
  std::vector<std::int64_t> sorted = distances;
  const auto last = sorted.begin() + static_cast<std::ptrdiff_t>(
                                         std::min(most, sorted.size() - 1));
  std::nth_element(sorted.begin(), last, sorted.end());
  const std::int64_t reach = *last;  // closer operations stay
  const std::vector<bool> mentioned = OperationsInStories(*report);
  std::vector<std::int32_t> places(report->operations.size(), kNoIndex);
  std::vector<ReportOperation> kept;
  // If more than `most` operations overlap the spans, the last of them stay.
  auto surplus =
      absl::c_count(distances, 0) - static_cast<std::ptrdiff_t>(most);
  for (std::size_t i = 0; i < places.size(); ++i) {
    const bool near = distances[i] == 0 ? surplus-- <= 0 : distances[i] < reach;
    if (!near && !mentioned[i]) continue;
    places[i] = static_cast<std::int32_t>(kept.size());
    kept.push_back(report->operations[i]);
  }
  absl::StrAppend(
      &report->omitted_data_note, report->omitted_data_note.empty() ? "" : " ",
      "To keep this file small, ", report->operations.size() - kept.size(),
      " of ", report->operations.size(), " operations are omitted: only ",
      reach == 0 ? "those closest to "
                 : "those within " + DurationText(reach) + " of ",
      report->stories.empty() ? "a fault" : "the failure",
      " are shown individually.");
  report->operations = std::move(kept);
  RemapOperationIndexes(places, report);
}

// Keeps the last messages, because they are the closest to the failure.
void ShortenMessages(std::size_t most, RunReport* report) {
  std::vector<SceneMessage>& messages = report->scene.messages;
  if (messages.size() <= most) return;
  messages.erase(messages.begin(),
                 messages.end() - static_cast<std::ptrdiff_t>(most));
  if (most == 0) report->scene.events.clear();
  report->scene_from_ns =
      most == 0 ? report->scene_to_ns : messages.front().sent_ns;
}

}  // namespace

RunReport ShortenReport(const RunReport& report, std::size_t operations,
                        std::size_t messages) {
  RunReport shorter = report;
  ShortenMessages(messages, &shorter);
  if (operations < report.operations.size()) {
    ShortenOperations(operations, &shorter);
  }
  return shorter;
}

}  // namespace wringer::reports

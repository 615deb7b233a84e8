// An invented run for tests of the page: as many operations as asked for, one
// of them never answered, a crash, and a story with texts that try to break out
// of the page.
#ifndef WR_TESTS_REPORTS_PAGE_SAMPLE_H_
#define WR_TESTS_REPORTS_PAGE_SAMPLE_H_

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "reports/report/run_report.h"

namespace wringer::reports {

inline constexpr char kHostile[] = "</script><script>alert('x')</script>&\"";

inline ReportStory SampleStory(std::int64_t end_ns) {
  ReportStory story;
  story.title = absl::StrCat("What happened to ", kHostile);
  story.kind = "lost-ack";
  story.rule = "What was acknowledged stays.";
  story.error_label = "old value";
  story.from_ns = end_ns / 4;
  story.to_ns = end_ns / 2;
  return story;
}

// n2 is behind while it is down. REQUIRES: nodes and end_ns are set.
inline void AddCurves(RunReport* r) {
  r->bucket_ns = r->end_ns / 240 + 1;
  r->buckets.assign(
      240, {.reads = 10, .writes = 5, .p50_ns = 500'000, .p99_ns = 900'000});
  r->outages = {
      {.calls = "writes", .from_ns = r->end_ns / 3, .to_ns = r->end_ns / 2}};
  r->pace.assign(120, 100);
  r->pace.resize(240, 50);
  r->node_bucket_ns = r->bucket_ns;
  r->lag_unit = "entries";
  for (const std::string& node : r->nodes) {
    ReportNodeCurve& curve = r->node_curves.emplace_back();
    curve.node = node;
    curve.disk_queue.assign(r->buckets.size(), 150);
    curve.lag.assign(r->buckets.size(), 2);
    for (std::size_t i = 80; node == "n2" && i < 120; ++i) {
      curve.lag[i] = static_cast<std::int64_t>(i - 80) * 15;
    }
  }
}

// The first writes of the story, each with its request, a copy for n2, and its
// answer. REQUIRES: operations and stories are set.
inline void AddScene(RunReport* r) {
  constexpr std::int64_t kTrip = 90'000;  // ns
  r->scene_from_ns = r->stories[0].from_ns;
  r->scene_to_ns = r->stories[0].to_ns;
  r->scene.participants = {"n1", "n2", "n3"};
  for (std::uint32_t client = 1; client <= r->clients; ++client) {
    r->scene.participants.push_back(absl::StrCat("c", client));
  }
  std::uint64_t index = 0;
  for (const ReportOperation& op : r->operations) {
    if (op.kind != ReportOperation::kPut || op.call_ns < r->scene_from_ns ||
        index == 100) {
      continue;
    }
    const auto client = static_cast<std::int32_t>(op.client) + 2;
    const auto say = [&](std::int64_t after, std::int32_t from, std::int32_t to,
                         SceneMessage::Kind kind, std::uint64_t first) {
      r->scene.messages.push_back({.sent_ns = op.call_ns + after,
                                   .end_ns = op.call_ns + after + kTrip,
                                   .subject_id = first,
                                   .count = 1,
                                   .from = from,
                                   .to = to,
                                   .kind = kind});
    };
    ++index;
    say(0, client, 0, SceneMessage::kRequest, op.id);
    say(kTrip, 0, 1, SceneMessage::kEntries, index);
    say(2 * kTrip, 0, client, SceneMessage::kResponse, op.id);
    for (const std::int32_t node : {0, 1}) {
      r->scene.events.push_back({.at_ns = op.call_ns + (1 + node) * kTrip,
                                 .a = index,
                                 .b = op.id,
                                 .node = node,
                                 .kind = SceneEvent::kAppend});
    }
  }
  std::stable_sort(
      r->scene.messages.begin(), r->scene.messages.end(),
      [](const auto& a, const auto& b) { return a.sent_ns < b.sent_ns; });
  std::stable_sort(
      r->scene.events.begin(), r->scene.events.end(),
      [](const auto& a, const auto& b) { return a.at_ns < b.at_ns; });
}

inline RunReport SampleReport(std::size_t operations) {
  constexpr std::uint32_t kClients = 16;
  constexpr std::int64_t kEvery = 150'000;  // ns
  RunReport r;
  r.verdict = ReportVerdict::kFail;
  r.failure = {.id = "safety/lost-ack", .name = "lost-ack-7f3a9c"};
  r.headline = absl::StrCat("Raft lost ", kHostile);
  r.what = "Client 1 wrote k2 = v1.";
  r.replay = absl::StrCat("wringer run ", kHostile);
  r.scenario = "sample";
  r.nodes = {"n1", "n2", "n3"};
  r.clients = kClients;
  r.keys = {"k0", kHostile};
  r.end_ns = static_cast<std::int64_t>(operations) * kEvery + 1'000'000;
  r.load_to_ns = r.end_ns;
  for (std::size_t i = 0; i < operations; ++i) {
    ReportOperation op;
    op.call_ns = static_cast<std::int64_t>(i) * kEvery;
    op.end_ns =
        op.call_ns + 400'000 + static_cast<std::int64_t>(i * 7919 % 900) * 1000;
    op.id = i + 1;
    op.client = static_cast<std::uint32_t>(i % kClients) + 1;
    op.key = i % 2;
    op.node = 1;
    op.kind = i % 3 == 0 ? ReportOperation::kPut : ReportOperation::kGet;
    op.observed_version = op.kind == ReportOperation::kGet ? i : 0;
    if (i == operations / 3) op.outcome = ReportOperation::kUnknown;
    r.operations.push_back(op);
  }
  AddCurves(&r);
  for (std::int32_t node = 0; node < 3; ++node) {
    r.roles.push_back({.node = node,
                       .to_ns = r.end_ns,
                       .role = node == 0 ? "leader" : "follower",
                       .term = 1});
  }
  r.faults.push_back({.id = "down",
                      .kind = "crash",
                      .target = "n2",
                      .result = ReportFault::kEffective,
                      .from_ns = r.end_ns / 3,
                      .to_ns = r.end_ns / 2,
                      .effect = kHostile,
                      .masked = "",
                      .title = "n2 crashes",
                      .past_tense_title = "n2 crashed",
                      .nodes = {1},
                      .outcome = kHostile});
  if (operations < 100) return r;
  ReportStory story = SampleStory(r.end_ns);
  const auto write = static_cast<std::int32_t>(operations / 4 / 3 * 3);
  const auto read = static_cast<std::int32_t>(operations / 2 / 3 * 3 + 1);
  const auto at = [&r](std::int32_t op) {
    return r.operations[static_cast<std::size_t>(op)].end_ns;
  };
  story.subject = write;
  story.steps.push_back({.at_ns = at(write),
                         .text = "Client 1 writes.",
                         .operation = write,
                         .weight = ReportStep::kSubject});
  story.steps.push_back(
      {.at_ns = r.faults[0].from_ns, .text = "n2 crashes.", .fault = 0});
  story.steps.push_back({.at_ns = at(read),
                         .text = "Client 2 reads.",
                         .operation = read,
                         .weight = ReportStep::kWrong});
  r.stories.push_back(story);
  AddScene(&r);
  return r;
}

}  // namespace wringer::reports

#endif  // WR_TESTS_REPORTS_PAGE_SAMPLE_H_

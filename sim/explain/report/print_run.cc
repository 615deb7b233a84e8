#include "sim/explain/report/print_run.h"

#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "reports/render/story.h"
#include "sim/explain/failure.h"
#include "sim/explain/incident.h"
#include "sim/explain/liveness_messages.h"
#include "sim/explain/report/program.h"
#include "sim/explain/verdict_words.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/scenario/rules/guarantees.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

reports::ReportFault::Result ResultOf(FaultVerdict verdict) {
  switch (verdict) {
    case FaultVerdict::kPlanned:
      return reports::ReportFault::kPlanned;
    case FaultVerdict::kEffective:
      return reports::ReportFault::kEffective;
    case FaultVerdict::kMasked:
      return reports::ReportFault::kMasked;
    case FaultVerdict::kIdle:
      break;
  }
  return reports::ReportFault::kIdle;
}

void FillScenario(const PrintedRun& run, reports::RunReport* report) {
  report->version = Build().version;
  report->commit = Build().commit;
  report->compiler = Build().compiler;
  report->path = run.path;
  report->scenario = run.scenario.name;
  report->about = run.scenario.about;
  report->design = DesignLine(run.scenario);
  report->design_class =
      SystemOf(run.scenario).WordsFor(run.scenario).design_class;
  report->may_violate = GuaranteeText(run.verdict.allowed);
}

void FillFigures(const PrintedRun& run, reports::RunReport* report) {
  const RunResult& r = run.result;
  const WorkloadCounts& ops = r.metrics.operations;
  report->seed = SeedText(r.seed);
  report->digest = r.digest;
  report->events = r.events;
  report->boot_ns = r.load_began;
  report->end_ns = r.ended - r.load_began;
  report->real_ns = run.real_ns;
  report->called = ops.called;
  report->answered = ops.ok;
  report->failed = ops.failed;
  report->unknown = ops.unknown;
  for (const auto& [mark, count] : r.marks) {
    report->marks.emplace_back(Info(mark).name, count);
  }
  for (const auto& [mutant, reached] : r.mutants) {
    report->planted.emplace_back(Info(mutant).name, reached);
  }
}

void FillFaults(const RunResult& result, reports::RunReport* report) {
  for (const LedgerEntry& entry : result.ledger.entries()) {
    reports::ReportFault& fault = report->faults.emplace_back();
    fault.id = entry.fault.id;
    fault.kind = std::string(settings::NameOf(entry.fault.kind));
    fault.target = entry.target;
    fault.result = ResultOf(entry.verdict());
    if (entry.fired) {
      fault.from_ns = entry.fired_at;
      fault.to_ns = entry.instantaneous   ? entry.fired_at
                    : entry.ended_at >= 0 ? entry.ended_at
                                          : report->end_ns;
    }
    fault.effect = entry.effect.text;
    fault.masked = entry.effect.masked;
  }
}

std::vector<reports::ReportShard> ShardsOf(const ShardMap& map) {
  std::vector<reports::ReportShard> shards;
  for (const auto& [begin, end, keys, group] : map.Shards()) {
    shards.push_back(
        {.begin = begin, .end = end, .keys = keys, .group = group});
  }
  return shards;
}

// A shard that is unchanged in consecutive tables is reported only once.
void FillShards(const RunResult& result, reports::RunReport* report) {
  if (result.shards.empty()) return;
  const auto last = result.shards.back().map->Shards();
  if (last.size() == 1 && result.shards.size() == 1) return;
  for (const DatedShards& now : result.shards) {
    const std::vector<reports::ReportShard> rows = ShardsOf(*now.map);
    const auto stays = [&](const reports::ReportShard& shard) {
      return absl::c_any_of(rows, [&](const auto& row) {
        return row.begin == shard.begin && row.end == shard.end &&
               row.group == shard.group;
      });
    };
    for (reports::ReportShard& shard : report->shards) {
      if (shard.to_ns == report->end_ns && !stays(shard))
        shard.to_ns = now.since;
    }
    for (const reports::ReportShard& row : rows) {
      const bool known = absl::c_any_of(
          report->shards, [&](const reports::ReportShard& shard) {
            return shard.to_ns == report->end_ns && row.begin == shard.begin &&
                   row.end == shard.end;
          });
      if (known) continue;
      report->shards.push_back(row);
      report->shards.back().from_ns = now.since;
      report->shards.back().to_ns = report->end_ns;
    }
  }
}

std::string NamesOf(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) {
    const bool last = node == nodes.back();
    absl::StrAppend(&text,
                    text.empty() ? ""
                    : last       ? " and "
                                 : ", ",
                    NodeName(node));
  }
  return text;
}

// Describes the difference between two member lists of a group.
std::string ChangeText(const std::vector<NodeId>& before,
                       const std::vector<NodeId>& now, GroupId group) {
  std::vector<NodeId> joined;
  std::vector<NodeId> left;
  absl::c_set_difference(now, before, std::back_inserter(joined));
  absl::c_set_difference(before, now, std::back_inserter(left));
  const std::string where = absl::StrCat("group ", group.value());
  if (left.empty()) return absl::StrCat(NamesOf(joined), " joined ", where);
  if (joined.empty()) return absl::StrCat(NamesOf(left), " left ", where);
  return absl::StrCat(NamesOf(joined), " replaced ", NamesOf(left), " in ",
                      where);
}

void FillMembers(const RunResult& result, reports::RunReport* report) {
  std::map<GroupId, std::vector<NodeId>> members;
  for (const DatedMembers& now : result.members) {
    const auto [before, first] = members.try_emplace(now.group, now.members);
    if (first || before->second == now.members) continue;
    report->members_changes.push_back(
        {.at_ns = now.since,
         .group = now.group.value(),
         .text = ChangeText(before->second, now.members, now.group)});
    before->second = now.members;
  }
}

void FillNodeCurves(const PrintedRun& run, reports::RunReport* report) {
  const NodeCurves& curves = run.result.curves;
  report->node_bucket_ns = curves.bucket;
  report->lag_unit = TraitsOf(run.scenario).has_log ? "entries" : "keys";
  for (const NodeCurve& curve : curves.nodes) {
    report->node_curves.push_back(
        {.node = NodeName(curve.node),
         .lag = {curve.lag.begin(), curve.lag.end()},
         .disk_queue = {curve.disk_queue.begin(), curve.disk_queue.end()}});
  }
}

void FillVerdict(const PrintedRun& run, reports::RunReport* report) {
  const Verdict& v = run.verdict;
  report->verdict = v.passed()      ? reports::ReportVerdict::kPass
                    : v.undecided() ? reports::ReportVerdict::kInconclusive
                                    : reports::ReportVerdict::kFail;
  if (v.coverage) {
    report->with_guarantee = v.coverage->answers;
    report->judged = v.coverage->judged;
    report->not_judged = WhyNotJudged(v);
  }
  report->partly_judged =
      v.inconclusive || v.untested || !v.missed_steps.empty();
  report->stopped = v.stopped;
  report->expected = v.expected;
  report->expected_seen = v.expected_seen;
  report->fingerprint = FailureOf(v).fingerprint;
  for (const Violation& violation : v.violations) {
    report->violations.push_back(
        {violation.id, SummaryOf(run.judged(), violation), violation.waived});
  }
  report->lines = LinesOf(run.judged());
  for (const RuleResult& result : v.rules) {
    report->rules.push_back(
        {.id = std::string(Info(result.rule).id),
         .status = std::string(RuleStatusName(result.status)),
         .waiver = std::string(result.waiver ? Info(*result.waiver).id : ""),
         .violation = FirstViolationId(v, result)});
  }
  for (const ExpectationResult& result : v.expectations) {
    constexpr const char* kStatusNames[] = {"held", "violated", "unjudged"};
    report->expectations.push_back({std::string(result.key),
                                    kStatusNames[result.status],
                                    ReasonOf(run.judged(), result)});
  }
  report->recovery = std::string(RecoveryName(v.recovery));
  for (const Halt& halt : run.result.halts) {
    if (!absl::c_linear_search(report->halts, halt.text()))
      report->halts.push_back(halt.text());
  }
  report->stuck_because = WhyNoRecovery(run.judged());
  report->repro = run.replay;
}

// Where the sequence diagram ends if no message proves a violation.
std::optional<Nanos> EndOfSequence(const PrintedRun& run) {
  if (!run.result.halts.empty()) return run.result.halts[0].at;
  if (run.verdict.recovery == Recovery::kFailed) return kNever;
  return std::nullopt;
}

}  // namespace

reports::ReportSequence SequenceOf(const PrintedRun& run) {
  if (run.result.history.message_log().messages.empty()) return {};
  const std::optional<Incident> incident = IncidentOf(run.judged());
  return reports::SequenceOf(run.result.history,
                             incident ? incident->finding : nullptr,
                             EndOfSequence(run));
}

std::string DesignLine(const Scenario& s) {
  return absl::StrCat(
      Counted(s.cluster.nodes, "node"), ", ", SystemOf(s).WordsFor(s).summary,
      s.workload.clients == 0 ? ""
                              : ", " + Counted(s.workload.clients, "client"));
}

reports::RunReport BriefReportOf(const PrintedRun& run) {
  reports::RunReport report;
  FillScenario(run, &report);
  FillFigures(run, &report);
  FillFaults(run.result, &report);
  FillShards(run.result, &report);
  FillMembers(run.result, &report);
  FillNodeCurves(run, &report);
  FillVerdict(run, &report);
  return report;
}

std::string RunText(const PrintedRun& run, const reports::Style& style) {
  const reports::RunReport report = BriefReportOf(run);
  std::string text =
      reports::RunText({report, run.result.history, run.verdict.checks},
                       {.ledger = run.ledger, .verbose = run.verbose}, style);
  if (report.failing() == nullptr) return text;
  const std::string sections =
      reports::SectionsText(SequenceOf(run).sections, style);
  if (sections.empty()) return text;
  text.erase(text.find_last_not_of('\n') + 1);
  return absl::StrCat(text, "\n", sections, "\n");
}

std::string RunEnding(const PrintedRun& run, const reports::Style& style) {
  return reports::RunEnding(BriefReportOf(run), style);
}

std::string RunJson(const PrintedRun& run) {
  const reports::RunReport report = BriefReportOf(run);
  return reports::RunJson({report, run.result.history, run.verdict.checks});
}

}  // namespace wringer::sim

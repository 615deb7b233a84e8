#include "sim/explain/report/print_run.h"

#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/marks.h"
#include "reports/report/format_numbers.h"
#include "reports/report/from_history.h"
#include "sim/explain/liveness_messages.h"
#include "sim/explain/outages.h"
#include "sim/explain/report/cause_messages.h"
#include "sim/explain/report/node_logs.h"
#include "sim/explain/report/program.h"
#include "sim/explain/report/report_messages.h"
#include "sim/explain/report/stories.h"
#include "sim/explain/story_question.h"
#include "sim/explain/verdict_messages.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/scenario/rules/guarantees.h"
#include "sim/triage/signature.h"
#include "sim/verdict/evidence.h"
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

void FillScenario(const RunToReport& run, reports::RunReport* report) {
  report->version = GetBuildInfo().version;
  report->commit = GetBuildInfo().commit;
  report->compiler = GetBuildInfo().compiler;
  // The reader of a report does not have this directory.
  report->program = ProgramName().substr(ProgramName().rfind('/') + 1);
  report->path = run.path;
  report->scenario = run.scenario.name;
  report->about = run.scenario.about;
  report->design = DesignLine(run.scenario);
  report->design_class =
      SystemOf(run.scenario).DescriptionOf(run.scenario).design_class;
  report->may_violate = GuaranteeText(run.verdict.waived_guarantees);
}

void FillRunStatistics(const RunToReport& run, reports::RunReport* report) {
  const RunResult& r = run.result;
  const WorkloadCounts& ops = r.metrics.operations;
  report->seed = SeedText(r.seed);
  report->digest = r.digest;
  report->events = r.events;
  report->boot_ns = r.load_began;
  report->load_to_ns = r.load_ended;
  report->clients = static_cast<std::uint32_t>(run.scenario.workload.clients);
  report->end_ns = r.ended_at - r.load_began;
  report->real_ns = run.real_ns;
  report->called_in_load = CountLoad(r).called();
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

// Describes what the fault changed, or why it changed nothing.
std::string FaultOutcomeText(const LedgerEntry& entry) {
  if (!entry.fired) return "did not fire";
  if (!entry.effect.mask_reason.empty() && entry.effect.count == 0) {
    return entry.effect.mask_reason;
  }
  if (entry.effect.count == 0) return "no effect";
  return entry.effect.text;
}

void FillFaults(const RunResult& result, reports::RunReport* report) {
  for (const LedgerEntry& entry : result.ledger.entries()) {
    reports::ReportFault& fault = report->faults.emplace_back();
    fault.id = entry.fault.id;
    fault.kind = std::string(settings::NameOf(entry.fault.kind));
    fault.target = entry.target;
    fault.result = ResultOf(entry.verdict());
    if (entry.fired) {
      fault.from_ns = entry.fired_in_boot
                          ? *entry.fired_in_boot - result.load_began
                          : entry.fired_at;
      fault.to_ns = entry.instantaneous   ? fault.from_ns
                    : entry.ended_at >= 0 ? entry.ended_at
                                          : report->end_ns;
    }
    fault.effect = entry.effect.text;
    fault.masked = entry.effect.mask_reason;
    FaultDescription words = FaultDescriptionOf(entry);
    fault.title = std::move(words.present_tense);
    fault.past_tense_title = std::move(words.past_tense);
    fault.outcome = FaultOutcomeText(entry);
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
  if (result.shard_map_history.empty()) return;
  const auto last = result.shard_map_history.back().map->Shards();
  if (last.size() == 1 && result.shard_map_history.size() == 1) return;
  for (const TimestampedShardMap& now : result.shard_map_history) {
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
  for (const TimestampedMembers& now : result.membership_history) {
    const auto [before, first] = members.try_emplace(now.group, now.members);
    if (first || before->second == now.members) continue;
    report->members_changes.push_back(
        {.at_ns = now.since,
         .group = now.group.value(),
         .text = ChangeText(before->second, now.members, now.group)});
    before->second = now.members;
  }
}

void FillNodeCurves(const RunToReport& run, reports::RunReport* report) {
  const NodeCurves& curves = run.result.curves;
  report->node_bucket_ns = curves.bucket_width;
  report->lag_unit = TraitsOf(run.scenario).has_log ? "entries" : "keys";
  for (const NodeCurve& curve : curves.nodes) {
    report->node_curves.push_back(
        {.node = NodeName(curve.node),
         .lag = {curve.lag.begin(), curve.lag.end()},
         .disk_queue = {curve.disk_queue.begin(), curve.disk_queue.end()}});
  }
}

// Puts the scenario's limits beside what the checks of the history measured.
void AddCheckLimits(const ExpectSpec& expect, reports::RunReport* report) {
  for (reports::CheckResult& check : report->results.checks) {
    if (check.id == reports::kLostAcksCheck && expect.lost_acks > 0u) {
      absl::StrAppend(&check.summary, "; ", *expect.lost_acks, " tolerated");
    } else if (check.id == reports::kStalenessCheck && expect.staleness) {
      absl::StrAppend(&check.summary, " (limit ",
                      reports::ShortDuration(*expect.staleness), ")");
      // Otherwise the short output would only count it as held.
      check.is_performance_limit |= check.holds();
    }
  }
}

void FillVerdict(const RunToReport& run, reports::RunReport* report) {
  const Verdict& v = run.verdict;
  report->verdict = v.passed()      ? reports::ReportVerdict::kPass
                    : v.undecided() ? reports::ReportVerdict::kInconclusive
                                    : reports::ReportVerdict::kFail;
  if (v.coverage) {
    report->with_guarantee = v.coverage->responses;
    report->judged = v.coverage->judged;
    report->not_judged = WhyNotJudged(v);
  }
  report->partly_checked =
      v.inconclusive || v.untested || !v.missed_steps.empty();
  report->stopped_early = v.stopped_early;
  report->expected = v.expected;
  report->expected_violation_seen = v.expected_seen;
  report->headline = HeadlineOf(run.judged());
  if (v.undecided()) report->inconclusive_reason = WhyUndecided(run.judged());
  if (const reports::CheckResult* const lost = LostWritesCheck(v)) {
    report->lost_writes = lost->violations;
    report->acknowledged_writes = lost->coverage;
  }
  report->results = reports::ReportResultsOf(run.result.history, v.checks);
  AddCheckLimits(run.scenario.expect, report);
  for (const Violation& violation : v.violations) {
    report->violations.push_back(
        {violation.id, SummaryOf(run.judged(), violation), violation.waived});
  }
  report->verdict_lines = LinesOf(run.judged());
  for (const RuleResult& result : v.rules) {
    report->rules.push_back(
        {.id = std::string(Info(result.rule).id),
         .status = std::string(RuleStatusName(result.status)),
         .waiver = std::string(result.waiver ? Info(*result.waiver).id : ""),
         .violation = FirstViolationId(v, result)});
  }
  for (const ExpectationResult& result : v.expectations) {
    constexpr const char* kStatusNames[] = {"held", "violated", "unjudged"};
    report->expectations.push_back(
        {std::string(result.key), kStatusNames[static_cast<int>(result.status)],
         ReasonOf(run.judged(), result)});
  }
  report->recovery = std::string(RecoveryName(v.recovery));
  for (const Halt& halt : run.result.halts) {
    if (!absl::c_linear_search(report->halts, halt.Text()))
      report->halts.push_back(halt.Text());
  }
  report->stuck_reason = WhyRecoveryNotRequired(run.judged());
  report->replay = run.replay_command;
}

Nanos RestartAfter(const reports::History& history, const Halt& halt) {
  for (const reports::NodeEvent& event : history.node_events()) {
    if (event.ns >= halt.at && event.kind == reports::NodeEventKind::kDown &&
        history.name(event.node) == NodeName(halt.node)) {
      return event.ns;
    }
  }
  return reports::kNeverNs;
}

// A halted node takes no part in its group, whatever its last role was. A node
// with several replicas keeps its roles, because the others go on.
void MarkHalts(const JudgedRun& run, reports::RunReport* report) {
  if (TraitsOf(run.scenario).sharded) return;
  std::vector<reports::ReportRole>& roles = report->roles;
  for (const Halt& halt : run.result.halts) {
    const std::int32_t node = IndexOfNode(*report, NodeName(halt.node));
    auto role = absl::c_find_if(roles, [&](const reports::ReportRole& one) {
      return one.node == node && one.from_ns <= halt.at && halt.at < one.to_ns;
    });
    const Nanos restart = RestartAfter(run.result.history, halt);
    if (role == roles.end() || restart == halt.at) continue;
    if (role->from_ns < halt.at) {
      const reports::ReportRole rest{node, halt.at, role->to_ns, ""};
      role->to_ns = halt.at;
      role = roles.insert(role + 1, rest);
    }
    for (; role != roles.end() && role->node == node && role->from_ns < restart;
         ++role) {
      *role = {node, role->from_ns, role->to_ns, "halted"};
    }
  }
}

// A shrunk run may show a variant of the signature that names its failure.
std::optional<Signature> FailureNameSignature(const RunToReport& run) {
  const std::optional<CapsuleSpec>& capsule = run.scenario.capsule;
  const Violation* const principal = run.verdict.principal_violation();
  if (principal != nullptr && capsule && capsule->signature &&
      Matches(*capsule->signature, *principal))
    return capsule->signature;
  return SignatureOf(run.verdict);
}

void FillSignature(const Signature& signature,
                   reports::ReportFailure* failure) {
  failure->id = signature.rule;
  failure->name = FailureName(signature);
  failure->signature.emplace_back("rule", signature.rule);
  if (signature.exit)
    failure->signature.emplace_back("exit", std::uint64_t{*signature.exit});
  for (const auto& [key, value] :
       {std::pair("signal", signature.signal),
        std::pair("stack", signature.stack), std::pair("log", signature.log),
        std::pair("fate", signature.fate), std::pair("name", signature.name)}) {
    if (value) failure->signature.emplace_back(key, *value);
  }
}

// REQUIRES: `loss` is waived, or has a waiver.
std::string WhyLossIsPermitted(const Scenario& scenario,
                               const Violation& loss) {
  if (!loss.waiver) return "the scenario permits this";
  if (loss.waiver != Waiver::kScenario) {
    return loss.waiver == Waiver::kWeakDesign
               ? "the design permits this"
               : "the design permits this under these faults";
  }
  const std::uint64_t most = scenario.expect.lost_acks.value_or(0);
  return most > 0 ? absl::StrCat("expect.lost_acks = ", most, " permits this")
                  : "expect.consistency permits this";
}

void FillFailure(const RunToReport& run, reports::RunReport* report) {
  const std::optional<Signature> signature = FailureNameSignature(run);
  if (!signature || run.verdict.undecided()) return;
  report->fingerprint = FingerprintOf(*signature);
  reports::ReportFailure& failure = report->failure.emplace();
  FillSignature(*signature, &failure);
  failure.directory = run.saved_directory;
  if (!run.saved_directory.empty())
    failure.replay = ReplayCommand(run.saved_directory);
  if (run.scenario.capsule && run.scenario.capsule->shrunk_from) {
    const ShrunkFrom& from = *run.scenario.capsule->shrunk_from;
    failure.shrunk_from = {SeedText(from.seed), from.operations, from.faults,
                           from.complete};
  }
  const Violation* const violation = run.verdict.principal_violation();
  if (violation == nullptr) {
    failure.guarantee = "the run shows " + run.verdict.expected;
    failure.summary = "it did not appear";
    return;
  }
  failure.guarantee = GuaranteeOf(*violation);
  failure.summary = SummaryOf(run.judged(), *violation);
  failure.from_ns = violation->time.from_ns;
  failure.to_ns = violation->time.to_ns;
  if (violation->node != kNoNode) failure.node = NodeName(violation->node);
  if (const Halt* const halt = violation->Get<Halt>())
    failure.stack = halt->stack;
  if (run.verdict.passed() && violation->id != run.verdict.expected)
    failure.permitted_by = WhyLossIsPermitted(run.scenario, *violation);
}

// The messages and log lines that led to the violation. Empty unless the
// simulator understands the system's wire protocol.
reports::ReportSequence MessageSequenceOf(const JudgedRun& run) {
  if (run.result.history.message_log().messages.empty()) return {};
  // Where the diagram ends if no message proves a violation.
  std::optional<Nanos> until;
  if (run.verdict.recovery == Recovery::kFailed) until = kNever;
  if (!run.result.halts.empty()) until = run.result.halts[0].at;
  return reports::BuildMessageSequence(
      run.result.history,
      run.verdict.principal_violation() != nullptr
          ? AnomalyToReport(run.verdict)
          : nullptr,
      until);
}

}  // namespace

const Causes* RunToReport::tested_causes() const {
  if (causes == nullptr) return nullptr;
  const bool any =
      causes->runs > 0 || (!causes->faults.empty() && causes->minimal()) ||
      std::ranges::none_of(result.ledger.entries(), &LedgerEntry::fired);
  return any ? causes : nullptr;
}

void FillTimeline(const JudgedRun& run, reports::RunReport* report) {
  reports::FillFromHistory(run.result.history, report);
  if (!TraitsOf(run.scenario).white_box) {
    // These numbers only order the leaders. The nodes know nothing of them.
    for (reports::ReportRole& role : report->roles) role.term = 0;
  }
  MarkHalts(run, report);
  for (std::size_t i = 0; i < report->faults.size(); ++i) {
    for (const NodeId node : run.result.ledger.entries()[i].nodes) {
      const std::int32_t place = IndexOfNode(*report, NodeName(node));
      if (place != reports::kNoIndex) report->faults[i].nodes.push_back(place);
    }
  }
  report->sequence = MessageSequenceOf(run);
}

std::string DesignLine(const Scenario& s) {
  return absl::StrCat(Pluralize(s.cluster.nodes, "node"), ", ",
                      SystemOf(s).DescriptionOf(s).summary,
                      s.workload.clients == 0
                          ? ""
                          : ", " + Pluralize(s.workload.clients, "client"));
}

reports::RunReport BriefReportOf(const RunToReport& run) {
  reports::RunReport report;
  FillScenario(run, &report);
  FillRunStatistics(run, &report);
  FillFaults(run.result, &report);
  FillShards(run.result, &report);
  FillMembers(run.result, &report);
  FillNodeCurves(run, &report);
  reports::FillLoad(run.result.history, &report);
  FillOutages(run.result, &report);
  FillVerdict(run, &report);
  AddOutageLines(run.judged(), &report);
  FillFailure(run, &report);
  if (!report.failure || !HasTargetFailure(run.verdict)) return report;
  FillTimeline(run.judged(), &report);
  if (const Causes* const causes = run.tested_causes())
    FillCauses(run.judged(), *causes, &report);
  FillStories(run.judged(), &report);
  const Signature signature = SignatureOf(run.verdict).value_or(Signature{});
  FillLogExcerpt(run.result, EndOfStory(run.verdict),
                 signature.log.value_or(""), &report);
  return report;
}

}  // namespace wringer::sim

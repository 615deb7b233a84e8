#include "sim/explain/report/run_report_of.h"

#include <algorithm>
#include <functional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"
#include "reports/report/check_labels.h"
#include "reports/report/from_history.h"
#include "sim/explain/oracle_messages.h"
#include "sim/explain/report/node_logs.h"
#include "sim/explain/report/program.h"
#include "sim/explain/report/report_messages.h"
#include "sim/explain/report/settings.h"
#include "sim/explain/report/stories.h"
#include "sim/explain/story_question.h"
#include "sim/harness/system/host_system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/load_curve.h"
#include "sim/scenario/names.h"
#include "sim/triage/rerun.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/safety_rules.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {
namespace {

using reports::CheckResult;
using reports::CheckStatus;
using reports::LineSign;
using reports::ReportCheck;
using reports::ReportFault;
using reports::ReportStep;
using reports::ReportStory;
using reports::RunReport;

constexpr std::size_t kMaxKeptLogLines = 12;  // in a story

ReportCheck::Result ResultOf(CheckStatus status) {
  switch (status) {
    case CheckStatus::kHolds:
      return ReportCheck::kHolds;
    case CheckStatus::kViolated:
      return ReportCheck::kViolated;
    case CheckStatus::kNotApplicable:
      return ReportCheck::kInformational;
    case CheckStatus::kInconclusive:
      break;
  }
  return ReportCheck::kUndecided;
}

// Whether the scenario expects or allows what the check found.
bool IsWaived(const Verdict& verdict, const std::string& id) {
  return absl::c_any_of(verdict.violations, [&](const Violation& v) {
    return v.waived && v.id == id;
  });
}

void FillHistoryChecks(const Verdict& verdict, RunReport* report) {
  for (const CheckResult& check : verdict.checks) {
    ReportCheck& one = report->checks.emplace_back();
    one.name = reports::CheckLabelsOf(check).property;
    one.result = ResultOf(check.status);
    one.guaranteed = check.guaranteed;
    const bool applies = one.result != ReportCheck::kInformational;
    one.summary = absl::StrCat(applies ? "" : "not checked: ", check.summary);
    one.coverage = applies ? check.coverage : 0;
    if (!check.findings.empty()) {
      one.proof = check.findings[0].explanation;
      one.expected = !verdict.expected.empty() &&
                     IsWaived(verdict, ViolationIdOf(check.findings[0].kind));
    }
  }
}

void FillChecks(const RunToReport& run, RunReport* report) {
  const Verdict& verdict = run.verdict;
  FillHistoryChecks(verdict, report);
  std::set<std::string> rules;
  for (const OracleViolation& finding : run.result.findings) {
    if (!rules.insert(finding.rule).second) continue;
    const std::string id = absl::StrCat("safety/", finding.rule);
    report->checks.push_back(
        {.name = id,
         .result = ReportCheck::kViolated,
         .expected = IsWaived(verdict, id),
         .summary = TimestampedFindingText(finding),
         .proof = {absl::StrCat(
             "Violated property: ",
             Info(*FindRule(RuleKind::kOracle, finding.rule)).guarantee,
             ".")}});
  }
  for (const reports::VerdictLine& line : report->verdict_lines) {
    if (line.kind == reports::VerdictLine::kOracle) continue;
    ReportCheck& one = report->checks.emplace_back();
    one.name = line.sign == LineSign::kNeutral ? line.label() : line.name;
    one.summary = line.text;
    one.result =
        line.sign == LineSign::kViolated ? ReportCheck::kViolated
        : line.sign == LineSign::kHolds  ? ReportCheck::kHolds
        : line.sign == LineSign::kWarning && !line.verdict_label.empty()
            ? ReportCheck::kUndecided
            : ReportCheck::kInformational;
  }
}

// Summarizes the operations of the load, for a run that has no story to show.
std::string DescribeOperations(const RunResult& result,
                               const RunReport& report) {
  const LoadCounts load = CountLoad(result);
  return absl::StrCat(Plural(report.clients, "client"), " issued ",
                      Plural(load.called(), "operation"), " in ",
                      DurationText(report.load_to_ns), ": ",
                      load.ok() == load.called() ? "all" : CountText(load.ok()),
                      " succeeded.");
}

// Returns a note if the record of background work reached its limit, else "".
std::string TruncationNote(const RunReport& report) {
  if (report.background_jobs.size() != WriteCopyRecorder::kMaxBackgroundTasks)
    return "";
  return absl::StrCat("Background work is recorded only until ",
                      DurationText(report.background_jobs.back().to_ns), ".");
}

// Returns the log entries of the writes that the stories explain; none in a
// model without a log.
std::vector<WriteCopyRecorder::Entry> StoryLogEntries(const RunToReport& run) {
  const auto findings = FindingsToReport(run.verdict);
  if (findings.empty()) return {};
  const RunResult& result = run.result;
  const Streams streams(result);
  std::vector<WriteCopyRecorder::Entry> entries;
  for (std::size_t i = 0; i < findings.size(); ++i) {
    if (findings[i]->missed_write == reports::kNoOp) continue;
    const reports::Operation& op = result.history.op(findings[i]->missed_write);
    if (!op.log_position.present() || !op.WriteAcknowledged()) continue;
    // If the key moved during the write, the group of the entry is unknown.
    const std::uint32_t group = streams.GroupOf(op.key, op.return_ns);
    if (group != streams.GroupOf(op.key, op.call_ns)) continue;
    entries.push_back(
        {i,
         group == 0 ? kFirstDataGroup : GroupId(group),
         {Term(op.log_position.term), LogIndex(op.log_position.entry())}});
  }
  return entries;
}

Nanos LastResponseTime(const reports::History& history) {
  Nanos last = 0;
  for (const reports::Operation& op : history.ops()) {
    if (op.outcome == reports::Outcome::kOk)
      last = std::max(last, op.return_ns);
  }
  return last;
}

// If a run has no story, the page animates the time after a fault. Returns the
// fault with the id `wanted` if it fired. Otherwise returns the first fault;
// for a failed run, the first fault after the last successful answer, or else
// the last fault. Returns null if no fault fired.
const ReportFault* FaultToAnimate(const RunToReport& run,
                                  const RunReport& report, Slice wanted) {
  const Nanos after = run.verdict.failing_violation() == nullptr
                          ? 0
                          : LastResponseTime(run.result.history);
  const ReportFault* found = nullptr;
  for (const ReportFault& fault : report.faults) {
    if (!fault.fired()) continue;
    if (fault.id == wanted) return &fault;
    if (found == nullptr ||
        (found->from_ns < after && fault.from_ns > found->from_ns)) {
      found = &fault;
    }
  }
  return found;
}

// Returns the time window that the page animates: the first story, else the
// time after a fault, else the longest outage. To keep the page small, only the
// end of a long window is used.
std::pair<Nanos, Nanos> SceneWindow(const RunToReport& run,
                                    const RunReport& report, Slice wanted) {
  constexpr Nanos kAround = 20 * kMillisecond;
  constexpr Nanos kWithoutStory = 500 * kMillisecond;
  constexpr std::uint64_t kMaxMessages = 20'000;
  Nanos from = 0;
  Nanos to = kWithoutStory;
  const ReportFault* const fault = FaultToAnimate(run, report, wanted);
  if (!report.stories.empty()) {
    from = report.stories[0].from_ns;
    to = report.stories[0].to_ns + kAround;
  } else if (fault != nullptr) {
    from = fault->from_ns;
    to = from + kWithoutStory;
  } else if (!report.outages.empty()) {
    const reports::ReportEvidence wait = *LongestWaitOf(report);
    from = wait.from_ns;
    to = wait.to_ns;
  }
  const Nanos longest =
      report.end_ns /
      static_cast<Nanos>(report.messages_sent / kMaxMessages + 1);
  return {std::max({Nanos{0}, from - kAround, to - longest}), to};
}

std::vector<std::int64_t> LoadCurvePercentages(const RunToReport& run,
                                               Nanos bucket) {
  constexpr std::uint64_t kPercent = 10'000;  // in parts per million
  const LoadCurve curve(&run.scenario.workload);
  std::vector<std::int64_t> pace;
  for (Nanos at = bucket / 2; at < run.result.load_ended; at += bucket) {
    pace.push_back(static_cast<std::int64_t>(curve.FactorAt(at) / kPercent));
  }
  if (absl::c_adjacent_find(pace, std::not_equal_to()) == pace.end()) return {};
  return pace;
}

std::string RedactedScenarioToml(const RunToReport& run) {
  Scenario scenario = run.scenario;
  SystemOf(scenario).RemoveSecrets(&scenario);
  return DumpScenario(scenario, run.result.seed);
}

// The programs under test and their host, as far as a capsule records them, and
// the versions that they have logged.
std::vector<std::string> EnvironmentOf(const RunToReport& run) {
  constexpr std::size_t kMaxPrograms = 6;
  constexpr std::size_t kMaxLogLines = 3;
  std::vector<std::string> lines;
  if (const auto& host = run.scenario.host) {
    lines.push_back("Host: " + host->machine);
    for (const std::string& file : host->files) {
      const std::size_t space = file.find(' ');
      const bool tested =
          absl::StrContains(file, "bin/") ||
          (absl::StrContains(file, " /project/") &&
           !file.starts_with("missing") && !file.ends_with("/"));
      if (!tested || lines.size() > kMaxPrograms) continue;
      lines.push_back(absl::StrCat("Program: ", file.substr(space + 1),
                                   " (hash ", file.substr(0, space), ")"));
    }
  }
  std::set<Slice> shown;
  for (const LogEntry& entry : run.result.log.entries()) {
    if (shown.size() < kMaxLogLines && absl::StrContains(entry.pattern, '#') &&
        absl::StrContains(absl::AsciiStrToLower(entry.pattern), "version") &&
        shown.insert(entry.pattern).second) {
      lines.push_back("Logged: " + reports::PrintableText(entry.first_line));
    }
  }
  return lines;
}

// Sets `what` of a report that has nothing else to say at its top.
void DescribeLoad(const RunResult& result, RunReport* report) {
  report->what = DescribeOperations(result, *report);
  if (!report->outages.empty()) {
    const reports::ReportEvidence wait = *LongestWaitOf(*report);
    absl::StrAppend(&report->what, " ", wait.text,
                    wait.detail.empty() ? "" : " ", wait.detail);
  }
}

}  // namespace

Reporter::Reporter(const RunToReport& run, Slice fault)
    : run_(run), report_(BriefReportOf(run)) {
  const JudgedRun judged = run_.judged();
  if (report_.stories.empty()) FillTimeline(judged, &report_);
  report_.messages_sent = run_.result.metrics.network.messages;
  report_.pace = LoadCurvePercentages(run_, report_.bucket_ns);
  FillChecks(run_, &report_);
  const RecorderFactory& recorders = SystemOf(run_.scenario).recorders();
  std::vector<WriteCopyRecorder::Entry> entries;
  story_recorder_ = std::make_unique<StoryRecorder>();
  if (!report_.stories.empty()) {
    observation_recorder_.emplace(judged, run_.tested_causes());
    detail_recorder_.emplace(judged);
    entries = StoryLogEntries(run_);
    story_recorder_ = recorders.NewStoryRecorder(
        run_.scenario, StoryQuestionOf(judged, run_.tested_causes()));
  }
  std::vector<NodeId> nodes;
  for (const std::string& name : report_.nodes) {
    nodes.push_back(ParseNodeName(name));
  }
  copy_recorder_ = recorders.NewWriteCopyRecorder(entries, nodes);
  std::tie(report_.scene_from_ns, report_.scene_to_ns) =
      SceneWindow(run_, report_, fault);
  const Nanos began = run_.result.load_began;
  scene_recorder_ = recorders.NewSceneRecorder(
      run_.scenario, {.from = report_.scene_from_ns + began,
                      .to = report_.scene_to_ns + began});
}

std::vector<RunObserver*> Reporter::run_observers() {
  std::vector<RunObserver*> all = {&*copy_recorder_, &*scene_recorder_,
                                   &*story_recorder_};
  if (observation_recorder_) all.push_back(&*observation_recorder_);
  if (detail_recorder_)
    absl::c_copy(detail_recorder_->observers(), std::back_inserter(all));
  return all;
}

std::vector<env::Component> Reporter::TraceComponents() const {
  std::vector<env::Component> components;
  if (observation_recorder_)
    components = observation_recorder_->TraceComponents();
  if (detail_recorder_)
    absl::c_copy(detail_recorder_->TraceComponents(),
                 std::back_inserter(components));
  components.push_back(env::Component::kStorage);
  components.push_back(env::Component::kNode);
  if (HostSystemOf(run_.scenario) != nullptr) {
    components.push_back(env::Component::kNetwork);
  }
  return components;
}

void Reporter::OnTrace(const TraceLine& line) {
  if (observation_recorder_) observation_recorder_->OnTrace(line);
  if (detail_recorder_) detail_recorder_->OnTrace(line);
  copy_recorder_->OnTrace(line);
  AddLogLine(line, &report_);
  const bool state = line.event_name == kStateTraceEvent;
  if (report_.stories.empty() || (!state && line.event_name != kLogTraceEvent))
    return;
  // Real programs log too much for a story. The table of logs has their lines.
  if (!state && HostSystemOf(run_.scenario) != nullptr) return;
  const ReportStory& story = report_.stories[0];
  if (line.in_preload || line.at < story.from_ns || line.at > story.to_ns) {
    return;
  }
  const auto tells_it = [&line](const ReportStep& step) {
    return step.role != reports::kNoIndex && step.at_ns == line.at;
  };
  if (line.detail == "leader" && absl::c_any_of(story.steps, tells_it)) return;
  if (logged_steps_.size() == kMaxKeptLogLines)
    logged_steps_.erase(logged_steps_.begin());
  logged_steps_.push_back(
      {.at_ns = line.at,
       .text = absl::StrCat(NodeName(line.node), state ? " is " : " ",
                            line.detail, "."),
       .source = ReportStep::kBackground});
}

void Reporter::AddRecorderResults() {
  MarkNewLines(run_.result, &report_);
  ShortenLog(&report_);
  report_.background_jobs = copy_recorder_->TakeBackgroundTasks();
  report_.scene = scene_recorder_->TakeScene(run_.result.load_began);
  if (report_.stories.empty()) return;
  report_.causes.observations = observation_recorder_->Observations();
  report_.details = detail_recorder_->Details();
  std::vector<ReportStep>& steps = report_.stories[0].steps;
  steps.insert(steps.begin(), logged_steps_.begin(), logged_steps_.end());
  std::ranges::stable_sort(steps, {}, &ReportStep::at_ns);
  for (std::size_t i = 0; i < report_.stories.size(); ++i) {
    report_.stories[i].copies = copy_recorder_->CopiesOf(i);
  }
  CompleteStory(run_.judged(), story_recorder_->Narrative(run_.result.history),
                &report_);
}

RunReport Reporter::Finish(bool repeated) {
  if (repeated) {
    AddRecorderResults();
  } else {
    report_.log.clear();
  }
  report_.settings = SettingsOf(run_.scenario);
  report_.scenario_text = RedactedScenarioToml(run_);
  report_.environment = EnvironmentOf(run_);
  // A page with a sequence diagram has the whole proof below its top.
  const bool has_charts = report_.sequence.rows.empty();
  if (report_.what.empty() || !has_charts) DescribeLoad(run_.result, &report_);
  if (report_.why.empty() && !report_.stuck_reason.empty() &&
      report_.verdict != reports::ReportVerdict::kFail)
    report_.why = Capitalize(report_.stuck_reason + ".");
  report_.omitted_data_note = TruncationNote(report_);
  if (report_.verdict == reports::ReportVerdict::kPass &&
      report_.stories.empty() && has_charts) {
    report_.evidence = EvidenceFor(run_.judged(), report_, repeated);
    report_.limitations = SingleSeedCaveat(run_.path);
  }
  return std::move(report_);
}

RunReport RunReportOf(const RunToReport& run, Slice fault) {
  Reporter reporter(run, fault);
  // A run that exceeded its time limit is not repeated.
  if (run.result.end_reason == RunEnd::kWallLimit)
    return reporter.Finish(false);
  RunOptions options;
  if (run.result.end_reason == RunEnd::kStopped) {
    options.until = run.result.ended_at - run.result.load_began;
  }
  options.run_observers = reporter.run_observers();
  options.trace_filter.components = reporter.TraceComponents();
  options.trace_sink = [&reporter](const TraceLine& line) {
    reporter.OnTrace(line);
  };
  return reporter.Finish(RepeatRun(run.judged(), options).value_or(false));
}

}  // namespace wringer::sim

#include "sim/explain/report/stories.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/describe.h"
#include "reports/report/from_history.h"
#include "reports/report/story.h"
#include "sim/explain/oracle_messages.h"
#include "sim/explain/outages.h"
#include "sim/explain/report/report_messages.h"
#include "sim/explain/story_question.h"
#include "sim/explain/verdict_messages.h"
#include "sim/verdict/safety_rules.h"

namespace wringer::sim {
namespace {

using reports::kNoIndex;
using reports::ReportFault;
using reports::ReportStep;
using reports::ReportStory;
using reports::RunReport;

constexpr std::size_t kMaxStories = 4;
// Of the faults that no experiment has tested, the last ones become steps.
constexpr std::size_t kMaxUntestedFaults = 5;
constexpr std::size_t kOtherFaultsNamed = 5;
// The least time before a broken rule that the picture shows.
constexpr Nanos kMinTimeBeforeViolation = 200 * kMillisecond;

// A step that the picture marks in the lane of the node.
ReportStep StepOnNode(const RunReport& report, Nanos at, NodeId node,
                      std::string text, std::string detail) {
  ReportStep step{
      .at_ns = at, .text = std::move(text), .detail = std::move(detail)};
  if (node == kNoNode) return step;
  const std::int32_t place = IndexOfNode(report, NodeName(node));
  for (std::size_t i = 0; i < report.roles.size(); ++i) {
    const reports::ReportRole& role = report.roles[i];
    if (role.node == place && role.from_ns <= at && role.to_ns >= at) {
      step.role = static_cast<std::int32_t>(i);
    }
  }
  return step;
}

// Among the steps of one moment, `steps` come after faults and new leaders, but
// before the faults that they have triggered.
void InsertSteps(const std::vector<ReportStep>& steps, ReportStory* story) {
  const auto others =
      absl::c_stable_partition(story->steps, [](const ReportStep& step) {
        return step.fault != kNoIndex ||
               (step.role != kNoIndex && step.weight == ReportStep::kPlain);
      });
  story->steps.insert(others, steps.begin(), steps.end());
  absl::c_stable_sort(story->steps, [](const auto& a, const auto& b) {
    return std::tuple(a.at_ns, a.triggered, a.fault == kNoIndex) <
           std::tuple(b.at_ns, b.triggered, b.fault == kNoIndex);
  });
  for (const ReportStep& step : steps) {
    story->from_ns = std::min(story->from_ns, step.at_ns);
    story->to_ns = std::max(story->to_ns, step.at_ns);
  }
}

std::string RuleSentence(Slice guarantee) {
  return absl::StrCat("Violated property: ", guarantee, ".");
}

const RuleInfo& RuleOf(const OracleViolation& finding) {
  return Info(FindRule(RuleKind::kOracle, finding.rule).value());
}

ReportStep StepOfOracleFinding(const OracleViolation& finding,
                               const RunReport& report) {
  ReportStep step = StepOnNode(report, finding.at, finding.node,
                               Capitalize(FindingText(finding)) + ".",
                               RuleSentence(RuleOf(finding).guarantee));
  step.action = FindingText(finding);
  step.weight = ReportStep::kWrong;
  return step;
}

std::string InvariantText(const Invariant& invariant) {
  const Invariant::Failure& failure = *invariant.failure;
  const bool on_node = failure.node != kNoNode;
  return absl::StrCat(
      failure.title.empty()
          ? absl::StrCat(on_node ? NodeName(failure.node) : "the system",
                         " found that \"", invariant.name, "\" does not hold")
      : on_node
          ? absl::StrCat("on ", NodeName(failure.node), ", ", failure.title)
          : failure.title,
      failure.detail.empty() ? "" : ": ", failure.detail);
}

// The step of a violation that neither an oracle nor a client has seen.
ReportStep StepOfViolation(const JudgedRun& run, const RunReport& report) {
  const Violation& violation = *run.verdict.principal_violation();
  const reports::Interval& time = violation.time;
  std::string text = report.failure->summary;
  if (const Invariant* const invariant = violation.Get<Invariant>()) {
    text = InvariantText(*invariant);
  } else if (const Halt* const halt = violation.Get<Halt>()) {
    text = absl::StrCat(NodeName(halt->node), ": ", halt->Reason());
  } else if (Info(violation.rule).kind == RuleKind::kExpectation) {
    // The headline has the measurement.
    text = absl::StrCat(
        "the limit is missed",
        time.length() == 0
            ? " when the load ends"
            : " from " + reports::TimestampText(time.from_ns) + " until now");
  }
  ReportStep step = StepOnNode(report, time.to_ns, violation.node,
                               Capitalize(text) + ".", "");
  // In the terminal, the summary of this very run stands above the story.
  const bool told =
      Info(violation.rule).kind == RuleKind::kLiveness &&
      violation.Get<Halt>() == nullptr && violation.Get<Leak>() == nullptr &&
      violation.Get<LastingMode>() == nullptr && !report.failure->shrunk_from;
  step.action = told ? violation.id + " is reported" : std::move(text);
  step.weight = ReportStep::kWrong;
  return step;
}

ReportStep FaultStep(const Ledger& ledger, const RunReport& report,
                     std::size_t place, std::string need = "") {
  using Trigger = FaultTrigger::Kind;
  // By ReportFault::Necessity.
  constexpr const char* kNeeds[] = {
      "fault", "needed fault", "suspected fault",
      "fault that lost the write; others also lose writes"};
  const ReportFault& fault = report.faults[place];
  if (need.empty()) need = kNeeds[fault.necessity];
  const LedgerEntry& entry = *ledger.Find(fault.id);
  const FaultTrigger& trigger = entry.fault.trigger;
  // The messages that a link has delayed arrive after its fault has ended.
  const bool delays =
      entry.fault.kind == FaultKind::kLink && entry.effect.lingered_for > 0;
  const std::string until =
      delays
          ? ", delays until " +
                reports::TimestampText(fault.to_ns + entry.effect.lingered_for)
      : fault.to_ns > fault.from_ns && !entry.fired_in_boot
          ? ", until " + reports::TimestampText(fault.to_ns)
          : "";
  const std::string action = absl::StrCat(
      fault.title, entry.fired_in_boot ? " during the first start" : "");
  return {.at_ns = fault.from_ns,
          .text = Capitalize(action) + ".",
          .detail = absl::StrCat(
              Capitalize(need), ", named \u201c", fault.id, "\u201d", until,
              fault.outcome == fault.title ? "" : ". Effect: " + fault.outcome,
              "."),
          .fault = static_cast<std::int32_t>(place),
          .triggered = trigger.after == 0 && !entry.fired_in_boot &&
                       (trigger.kind == Trigger::kEvent ||
                        trigger.kind == Trigger::kRole),
          .action = action,
          .result = absl::StrCat(need,
                                 entry.interrupted_call.empty()
                                     ? ""
                                     : ", at " + entry.interrupted_call,
                                 until)};
}

bool IsUntested(const ReportFault& fault) {
  return fault.necessity == ReportFault::kSuspected ||
         (fault.necessity == ReportFault::kNotTested && fault.effective() &&
          !fault.is_heal());
}

// When the first of the last kMaxUntestedFaults faults before `until` fired, of
// those that experiments have neither confirmed nor ruled out.
Nanos FirstUntestedFaultTime(const RunReport& report, Nanos until) {
  std::vector<Nanos> times;
  for (const ReportFault& fault : report.faults) {
    if (IsUntested(fault) && fault.from_ns <= until)
      times.push_back(fault.from_ns);
  }
  absl::c_sort(times);
  return times.size() <= kMaxUntestedFaults
             ? -kNever
             : times[times.size() - kMaxUntestedFaults];
}

// The experiments are about the first story. The others get only the needed
// faults of their own time. `lost` is the write of the first story, if traced.
// `of_consequence`: the story is about another violation than the experiments,
// so it may need the faults that they have ruled out.
void AddFaults(const Ledger& ledger, const RunReport& report, bool first,
               bool of_consequence, const LostValue* lost, ReportStory* story) {
  const Nanos untested_from = FirstUntestedFaultTime(report, story->to_ns);
  std::vector<ReportStep> steps;
  std::vector<std::string> others;
  for (std::size_t i = 0; i < report.faults.size(); ++i) {
    const ReportFault& fault = report.faults[i];
    const bool then =
        fault.from_ns <= story->to_ns && fault.to_ns >= story->from_ns;
    const bool cause = fault.necessity == ReportFault::kNeeded ||
                       (IsUntested(fault) && fault.from_ns >= untested_from &&
                        fault.from_ns <= story->to_ns);
    const bool lost_it =
        first && lost && fault.effective() &&
        fault.from_ns == lost->node_stopped_at &&
        InfoOf(ledger.Find(fault.id)->fault.kind).resulting_state >=
            NodeState::kCrashed;
    if (lost_it || (cause && (first || then))) {
      steps.push_back(FaultStep(ledger, report, i));
    } else if (first && IsUntested(fault) && fault.from_ns < untested_from) {
      ++story->omitted_suspects;
    } else if (first && of_consequence && then && fault.effective() &&
               !fault.is_heal() && fault.necessity == ReportFault::kNotNeeded &&
               steps.size() < kMaxUntestedFaults) {
      steps.push_back(
          FaultStep(ledger, report, i,
                    "fault that " + report.failure->id + " does not need"));
    } else if (then && fault.effective()) {
      others.push_back(absl::StrCat(
          fault.title, " (", reports::TimestampText(fault.from_ns), ")"));
    }
  }
  InsertSteps(steps, story);
  if (others.size() > kOtherFaultsNamed + 1) {
    const std::size_t more = others.size() - kOtherFaultsNamed;
    others.resize(kOtherFaultsNamed);
    others.push_back(absl::StrCat("and ", more, " more"));
  }
  story->other_faults = absl::StrJoin(others, "; ");
}

// The story of a violation that no client has seen, without its steps.
ReportStory StoryOfNodes(const JudgedRun& run) {
  const Violation& violation = *run.verdict.principal_violation();
  const reports::Interval& time = violation.time;
  ReportStory story;
  story.title = "What happened";
  story.kind = violation.id.substr(violation.id.find('/') + 1);
  story.to_ns = time.to_ns;
  story.from_ns = std::max<Nanos>(
      0,
      time.length() > 0 ? time.from_ns : time.to_ns - kMinTimeBeforeViolation);
  return story;
}

// The mistake of a node that an oracle saw before the violation; may be empty.
std::string EarlierOracleViolation(const JudgedRun& run) {
  for (const OracleViolation* finding : OracleViolationsOf(run)) {
    // The headline has said it, and what follows it is no cause.
    if (IsPrincipalViolation(run.verdict, *finding)) break;
    const Slice cause = RuleOf(*finding).cause;
    if (!cause.empty())
      return absl::StrCat(NodeName(finding->node), " ", cause, ".");
  }
  return "";
}

// What the run itself shows of the cause; may be empty.
std::string ObservedCause(const JudgedRun& run) {
  const Violation& violation = *run.verdict.principal_violation();
  if (const auto time = UnservedTimeOf(run.result, violation))
    return OutageFacts(run, *time);
  if (const LostValue* const lost = violation.lost_value())
    return absl::StrCat("On ", NodeName(lost->node), ", ", lost->Text());
  if (std::string mistake = EarlierOracleViolation(run); !mistake.empty())
    return mistake;
  if (const auto* lost = UnderlyingLossCheck(run.verdict, violation))
    return absl::StrCat("Lost: ", lost->summary, ".");
  const reports::Finding* const anomaly = AnomalyToReport(run.verdict);
  return anomaly == nullptr ? "" : reports::ReasonSentence(*anomaly);
}

}  // namespace

std::vector<const reports::Finding*> FindingsToReport(const Verdict& verdict) {
  const reports::Finding* const first = AnomalyToReport(verdict);
  if (first == nullptr) return {};
  std::vector<const reports::Finding*> out = {first};
  for (const reports::CheckResult& check : verdict.checks) {
    for (const reports::Finding& finding : check.findings) {
      const bool told = absl::c_any_of(out, [&](const reports::Finding* other) {
        return other->key == finding.key;
      });
      if (!told && finding.kind == first->kind && out.size() < kMaxStories)
        out.push_back(&finding);
    }
  }
  return out;
}

void FillStories(const JudgedRun& run, RunReport* report) {
  const reports::History& history = run.result.history;
  const Violation& violation = *run.verdict.principal_violation();
  const auto findings = FindingsToReport(run.verdict);
  for (const reports::Finding* finding : findings) {
    report->stories.push_back(reports::BuildStory(history, *finding, *report));
  }
  if (findings.empty()) report->stories.push_back(StoryOfNodes(run));
  std::vector<ReportStep> wrong;
  for (const OracleViolation* finding : OracleViolationsOf(run)) {
    wrong.push_back(StepOfOracleFinding(*finding, *report));
  }
  if (violation.anomaly() == nullptr &&
      violation.Get<OracleViolation>() == nullptr) {
    wrong.push_back(StepOfViolation(run, *report));
  }
  ReportStory& first = report->stories[0];
  InsertSteps(wrong, &first);
  for (ReportStory& story : report->stories) {
    // Otherwise the checker's own sentence is the more exact one.
    if (findings.empty() || findings[0] != violation.anomaly() ||
        violation.id == kLostAckId)
      story.rule = RuleSentence(report->failure->guarantee);
    AddFaults(run.result.ledger, *report, &story == &first,
              !findings.empty() && findings[0] != violation.anomaly(),
              violation.lost_value(), &story);
  }
  // The story of key-value operations has its changes of leader already.
  if (findings.empty() || !findings[0]->exchanges.empty())
    InsertSteps(reports::LeaderChangeSteps(*report, first.from_ns, first.to_ns),
                &first);
  report->why = ObservedCause(run);
  if (!findings.empty()) {
    report->what =
        reports::ClientObservationText(history, *findings[0], report->clients);
    return;
  }
  const std::string summary = Capitalize(report->failure->summary);
  if (summary != report->headline && violation.Get<Halt>() == nullptr)
    report->what = summary + ".";
}

void CompleteStory(const JudgedRun& run, const NodeNarrative& account,
                   RunReport* report) {
  ReportStory& story = report->stories[0];
  const std::string seen = account.explanation.empty()
                               ? EarlierOracleViolation(run)
                               : account.explanation;
  const std::string lack = reports::CauseText(story, *report, seen.empty());
  const std::string inside =
      absl::StrCat(seen, seen.empty() || lack.empty() ? "" : " ", lack);
  if (UnservedTimeOf(run.result, *run.verdict.principal_violation())) {
    absl::StrAppend(&report->why,
                    report->why.empty() || inside.empty() ? "" : " ", inside);
  } else if (!inside.empty()) {
    report->why = inside;
  }
  std::vector<ReportStep> steps;
  const auto add = [&](const std::vector<NodeStep>& more,
                       ReportStep::Source source) {
    for (const auto& [at, node, text, detail] : more) {
      if (at < 0) continue;
      steps.push_back(StepOnNode(*report, at, node, text, detail));
      steps.back().source = source;
    }
  };
  // A story whose cause is known is clearer without events that are no cause.
  if (lack.empty() && account.explanation.empty())
    add(account.background_events, ReportStep::kBackground);
  if (lack.empty()) add(account.steps, ReportStep::kNodeDetail);
  add(account.votes, ReportStep::kNodeDetail);
  absl::c_copy(account.observations,
               std::back_inserter(report->causes.observations));
  InsertSteps(steps, &story);
}

}  // namespace wringer::sim

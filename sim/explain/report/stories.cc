#include "sim/explain/report/stories.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "reports/history/describe.h"
#include "reports/report/from_history.h"
#include "reports/report/story.h"
#include "sim/explain/oracle_words.h"
#include "sim/explain/report/words.h"
#include "sim/explain/story_question.h"
#include "sim/explain/verdict_words.h"

namespace wringer::sim {
namespace {

using reports::kNoPlace;
using reports::ReportFault;
using reports::ReportStep;
using reports::ReportStory;
using reports::RunReport;

constexpr std::size_t kMaxStories = 4;
// If the budget has left more suspected faults, they are not worth numbering.
constexpr std::size_t kMaxSuspects = 8;
constexpr std::size_t kOtherFaultsNamed = 5;
// The least time before a broken rule that the picture shows.
constexpr Nanos kBeforeViolation = 200 * kMillisecond;

// A step that the picture marks in the lane of the node.
ReportStep StepOnNode(const RunReport& report, Nanos at, NodeId node,
                      std::string text, std::string detail) {
  ReportStep step{
      .at_ns = at, .text = std::move(text), .detail = std::move(detail)};
  if (node == kNoNode) return step;
  const std::int32_t place = PlaceOfNode(report, NodeName(node));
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
void Insert(const std::vector<ReportStep>& steps, ReportStory* story) {
  const auto others =
      absl::c_stable_partition(story->steps, [](const ReportStep& step) {
        return step.fault != kNoPlace ||
               (step.role != kNoPlace && step.weight == ReportStep::kPlain);
      });
  story->steps.insert(others, steps.begin(), steps.end());
  absl::c_stable_sort(story->steps, [](const auto& a, const auto& b) {
    return std::tuple(a.at_ns, a.reaction, a.fault == kNoPlace) <
           std::tuple(b.at_ns, b.reaction, b.fault == kNoPlace);
  });
  for (const ReportStep& step : steps) {
    story->from_ns = std::min(story->from_ns, step.at_ns);
    story->to_ns = std::max(story->to_ns, step.at_ns);
  }
}

ReportStep WrongStep(const Finding& finding, const RunReport& report) {
  ReportStep step = StepOnNode(
      report, finding.at, finding.node, Capital(FindingText(finding)) + ".",
      absl::StrCat("Violated property: ", GuaranteeOf(finding.rule), "."));
  step.weight = ReportStep::kWrong;
  return step;
}

// The step of an incident that neither an oracle nor a client has seen.
ReportStep OwnStep(const JudgedRun& run, const Incident& incident,
                   const RunReport& report) {
  NodeId node;
  std::string text;
  if (const Invariant* invariant = incident.invariant) {
    const Invariant::Failure& failure = *invariant->failure;
    node = failure.node;
    if (failure.title.empty()) {
      text =
          absl::StrCat(node == kNoNode ? "The system" : NodeName(node),
                       " found that \"", invariant->name, "\" does not hold");
    } else {
      text = node == kNoNode
                 ? Capital(failure.title)
                 : absl::StrCat("On ", NodeName(node), ", ", failure.title);
    }
    if (!failure.detail.empty()) absl::StrAppend(&text, ": ", failure.detail);
  } else {
    text = Capital(SummaryOf(run, *incident.violation));
  }
  ReportStep step = StepOnNode(report, incident.at, node, text + ".", "");
  step.weight = ReportStep::kWrong;
  return step;
}

ReportStep FaultStep(const Ledger& ledger, const RunReport& report,
                     std::size_t place) {
  using Trigger = FaultTrigger::Kind;
  const ReportFault& fault = report.faults[place];
  const LedgerEntry& entry = *ledger.Find(fault.id);
  const FaultTrigger& trigger = entry.fault.trigger;
  std::string detail =
      absl::StrCat(fault.need == ReportFault::kNeeded ? "Needed fault"
                   : fault.need == ReportFault::kSuspected
                       ? "Suspected fault"
                       : "This fault lost the write, but other faults also "
                         "lose writes. Fault",
                   ", named \u201c", fault.id, "\u201d");
  if (fault.to_ns > fault.from_ns) {
    absl::StrAppend(&detail, ", until ", reports::MomentText(fault.to_ns));
  }
  if (fault.outcome != fault.title) {
    absl::StrAppend(&detail, ". Effect: ", fault.outcome);
  }
  return {.at_ns = fault.from_ns,
          .text = absl::StrCat(
              Capital(fault.title),
              entry.fired_in_boot ? " " + FiredText(entry) : "", "."),
          .detail = detail + ".",
          .fault = static_cast<std::int32_t>(place),
          .reaction = trigger.after == 0 && !entry.fired_in_boot &&
                      (trigger.kind == Trigger::kEvent ||
                       trigger.kind == Trigger::kRole)};
}

// The experiments are about the first story. The others get only the needed
// faults of their own time. `lost` is the write of the first story, if traced.
void AddFaults(const Ledger& ledger, const RunReport& report, bool first,
               const std::optional<LostValue>& lost, ReportStory* story) {
  const auto count = [&report](ReportFault::Need need) {
    return std::size_t(
        std::ranges::count(report.faults, need, &ReportFault::need));
  };
  const bool suspects = count(ReportFault::kSuspected) <= kMaxSuspects;
  std::vector<ReportStep> steps;
  std::vector<std::string> others;
  for (std::size_t i = 0; i < report.faults.size(); ++i) {
    const ReportFault& fault = report.faults[i];
    const bool then =
        fault.from_ns <= story->to_ns && fault.to_ns >= story->from_ns;
    const bool cause = fault.need == ReportFault::kNeeded ||
                       (fault.need == ReportFault::kSuspected && suspects);
    const bool lost_it =
        first && lost && fault.effective() && fault.from_ns == lost->at &&
        InfoOf(ledger.Find(fault.id)->fault.kind).causes >= NodeState::kCrashed;
    if (lost_it || (cause && (first || then))) {
      steps.push_back(FaultStep(ledger, report, i));
    } else if (then && fault.effective()) {
      others.push_back(absl::StrCat(fault.title, " (",
                                    reports::MomentText(fault.from_ns), ")"));
    }
  }
  Insert(steps, story);
  if (others.size() > kOtherFaultsNamed + 1) {
    const std::size_t more = others.size() - kOtherFaultsNamed;
    others.resize(kOtherFaultsNamed);
    others.push_back(absl::StrCat("and ", more, " more"));
  }
  story->other_faults = absl::StrJoin(others, "; ");
}

void MarkFaults(const Causes& causes, RunReport* report) {
  for (ReportFault& fault : report->faults) {
    if (!fault.fired() || fault.kind == "heal") continue;
    const CausingFault* cause = causes.Find(fault.id);
    fault.need = cause == nullptr ? ReportFault::kNotNeeded
                 : cause->proven  ? ReportFault::kNeeded
                                  : ReportFault::kSuspected;
  }
}

// The story of an incident that no client has seen, without its faults.
ReportStory StoryOfNodes(const JudgedRun& run, const Incident& incident,
                         const RunReport& report) {
  ReportStory story;
  story.title = "What happened";
  story.kind = incident.id.substr(incident.id.find('/') + 1);
  story.to_ns = incident.at;
  story.from_ns = std::max<Nanos>(
      0, incident.waited_from.value_or(incident.at - kBeforeViolation));
  if (incident.of_oracle != nullptr) return story;
  const Invariant* const invariant = incident.invariant;
  if (invariant == nullptr) {
    story.rule = Capital(
        absl::StrCat(Info(incident.violation->result.rule).guarantee, "."));
  } else if (invariant->failure->title.empty()) {
    story.rule =
        absl::StrCat("The assertion \"", invariant->name, "\" must hold.");
  } else {
    story.rule = Capital(invariant->name + ".");
  }
  story.steps.push_back(OwnStep(run, incident, report));
  return story;
}

}  // namespace

std::vector<const reports::Finding*> FindingsToTell(const Verdict& verdict,
                                                    const Incident& incident) {
  if (incident.finding == nullptr) return {};
  std::vector<const reports::Finding*> out = {incident.finding};
  for (const reports::CheckResult& check : verdict.checks) {
    const auto is_main = [&](const auto& one) { return &one == out[0]; };
    if (absl::c_none_of(check.findings, is_main)) continue;
    for (const reports::Finding& finding : check.findings) {
      const bool told = absl::c_any_of(out, [&](const reports::Finding* other) {
        return other->key == finding.key;
      });
      if (!told && out.size() < kMaxStories) out.push_back(&finding);
    }
  }
  return out;
}

void FillStories(const JudgedRun& run, const Incident& incident,
                 const Causes& causes, RunReport* report) {
  const reports::History& history = run.result.history;
  MarkFaults(causes, report);
  for (const auto* finding : FindingsToTell(run.verdict, incident)) {
    report->stories.push_back(reports::StoryOf(history, *finding, *report));
  }
  std::vector<ReportStep> wrong;
  for (const Finding* finding : WrongStepsOf(run.result, incident)) {
    wrong.push_back(WrongStep(*finding, *report));
  }
  if (incident.finding == nullptr) {
    report->stories.push_back(StoryOfNodes(run, incident, *report));
  } else if (incident.invariant != nullptr) {
    wrong.push_back(OwnStep(run, incident, *report));
  }
  ReportStory& first = report->stories[0];
  Insert(wrong, &first);
  for (ReportStory& story : report->stories) {
    AddFaults(run.result.ledger, *report, &story == &first, incident.lost_value,
              &story);
  }
  if (incident.finding != nullptr) {
    report->what =
        reports::WhatWasSeen(history, *incident.finding, report->clients);
    return;
  }
  Insert(reports::LeaderSteps(*report, first.from_ns, first.to_ns), &first);
  report->what = incident.of_oracle != nullptr
                     ? WrongStep(*incident.of_oracle, *report).text
                     : OwnStep(run, incident, *report).text;
}

std::string CauseSeen(const RunResult& result, const Incident& incident,
                      const NodeAccount& account) {
  if (!account.why.empty()) return account.why;
  for (const Finding* finding : WrongStepsOf(result, incident)) {
    // The headline has said it, and what follows it is no cause.
    if (finding == incident.of_oracle) break;
    const Slice cause =
        Info(FindRule(RuleKind::kOracle, finding->rule).value()).cause;
    if (cause.empty()) continue;
    return absl::StrCat(NodeName(finding->node), " ", cause, ".");
  }
  return "";
}

void CompleteStory(const JudgedRun& run, const Incident& incident,
                   const NodeAccount& account, RunReport* report) {
  ReportStory& story = report->stories[0];
  const std::string seen = CauseSeen(run.result, incident, account);
  const std::string lack = reports::CauseOf(story, *report, seen.empty());
  report->why =
      absl::StrCat(seen, seen.empty() || lack.empty() ? "" : " ", lack);
  std::vector<ReportStep> steps;
  const auto add = [&](const std::vector<NodeStep>& more) {
    for (const auto& [at, node, text, detail] : more) {
      if (at >= 0) steps.push_back(StepOnNode(*report, at, node, text, detail));
    }
  };
  // A story whose cause is known is clearer without events that are no cause.
  if (lack.empty() && account.why.empty()) add(account.context);
  if (lack.empty()) add(account.steps);
  add(account.votes);
  absl::c_copy(account.observations,
               std::back_inserter(report->causes.observations));
  Insert(steps, &story);
  if (report->why.empty() && incident.violation != nullptr) {
    if (const auto* lost = LossBehind(run.verdict, *incident.violation)) {
      report->why = absl::StrCat("Lost: ", lost->summary, ".");
    }
  }
  if (report->why.empty() && incident.finding != nullptr) {
    // Checkers do not know which client makes the final reads.
    report->why = absl::StrReplaceAll(
        reports::ReasonOf(*incident.finding),
        {{absl::StrCat("client ", report->clients + 1, " saw"),
          "the check after the run saw"}});
  }
}

}  // namespace wringer::sim

#include "sim/explain/report/node_details.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/describe.h"
#include "reports/render/style.h"
#include "sim/explain/oracle_messages.h"
#include "sim/explain/story_question.h"
#include "sim/harness/record/recorders.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

constexpr env::Component kEventComponents[] = {env::Component::kNode,
                                               env::Component::kReplication,
                                               env::Component::kMembership};

// Steps inside the nodes are microseconds apart, so all digits are shown.
std::string PreciseTimedLine(Nanos at, Slice nodes, Slice text) {
  return absl::StrCat(TimeText(at), " s  ", reports::PadRight(nodes, 4), " ",
                      text);
}

// Only the first findings of each rule, because they usually repeat.
reports::ReportObservation OracleFindings(const RunResult& result) {
  constexpr std::size_t kMaxLines = 8;
  constexpr std::size_t kMaxOfRule = 2;
  reports::ReportObservation out{"The first findings of the oracles"};
  std::map<std::string, std::size_t> counts;
  for (const OracleViolation& finding : result.findings) {
    if (++counts[finding.rule] > kMaxOfRule || out.lines.size() == kMaxLines)
      continue;
    out.lines.push_back(absl::StrCat(TimeText(finding.at), " s  rule \"",
                                     finding.rule,
                                     "\": ", FindingText(finding)));
  }
  return out;
}

// The nodes that have been candidates since the last leader was elected.
reports::ReportObservation LostElections(const reports::History& history,
                                         Nanos until) {
  std::map<std::string, std::vector<Nanos>> times;
  for (const reports::NodeEvent& event : history.node_events()) {
    if (event.ns > until) break;
    if (event.kind == reports::NodeEventKind::kLeader) times.clear();
    if (event.kind == reports::NodeEventKind::kCandidate)
      times[std::string(history.name(event.node))].push_back(event.ns);
  }
  reports::ReportObservation out{"Candidates that were not elected"};
  for (const auto& [node, all] : times) {
    out.lines.push_back(absl::StrCat(
        node, " was a candidate ", Pluralize(all.size(), "time"),
        all.size() == 1 ? ", at " : ", from ",
        reports::TimestampText(all.front()),
        all.size() == 1 ? "" : " to " + reports::TimestampText(all.back())));
  }
  return out;
}

}  // namespace

std::vector<NodeId> DescribedNodes(const Scenario& scenario) {
  std::vector<NodeId> nodes;
  for (std::uint32_t n = 1; n <= scenario.cluster.nodes; ++n)
    nodes.emplace_back(n);
  if (scenario.cluster.config_service != ConfigServiceKind::kRaft) return nodes;
  for (std::uint32_t n = 1; n <= scenario.cluster.config_nodes; ++n)
    nodes.emplace_back(kConfigNodeBase + n);
  return nodes;
}

std::string NodeStateText(NodeId node, const NodeAccess& nodes) {
  return absl::StrCat(reports::PadRight(NodeName(node), 4), "  ",
                      nodes.describe(node));
}

DetailRecorder::DetailRecorder(const JudgedRun& run)
    : run_(run),
      question_(PathQuestionOf(run)),
      path_(SystemOf(run.scenario).recorders().NewCausalPath(question_)),
      wants_events_(question_.calls.empty() &&
                    TraitsOf(run.scenario).white_box) {}

std::vector<RunObserver*> DetailRecorder::observers() {
  std::vector<RunObserver*> all = path_->observers();
  all.push_back(this);
  return all;
}

std::vector<env::Component> DetailRecorder::TraceComponents() const {
  std::vector<env::Component> components = {env::Component::kNetwork};
  if (wants_events_)
    absl::c_copy(kEventComponents, std::back_inserter(components));
  return components;
}

void DetailRecorder::OnTrace(const TraceLine& line) {
  constexpr Nanos kShownTime = 2 * kSecond;
  constexpr std::size_t kMaxEvents = 40;
  // The preload matters only if the run ended in it.
  if ((line.in_preload && run_.result.load_began > 0) ||
      line.at > question_.compare_logs_at)
    return;
  path_->OnTrace(line);
  if (!wants_events_ || line.at <= 0 ||
      line.at + kShownTime < question_.compare_logs_at ||
      !absl::c_linear_search(kEventComponents, line.component))
    return;
  std::string text = absl::StrCat(line.event_name, " ", line.detail);
  if (events_.empty() || events_.back().text != text)
    events_.push_back({line.at, {}, std::move(text)});
  std::vector<NodeId>& nodes = events_.back().nodes;
  if (!absl::c_linear_search(nodes, line.node)) nodes.push_back(line.node);
  if (events_.size() > kMaxEvents) events_.pop_front();
}

void DetailRecorder::AfterEvent(const EventRecord& event) {
  if (event.number != run_.result.events || !wants_events_ ||
      Info(run_.verdict.principal_violation()->rule).kind !=
          RuleKind::kLiveness)
    return;
  for (const NodeId node : DescribedNodes(run_.scenario))
    final_states_.push_back(NodeStateText(node, access_));
}

reports::ReportObservation DetailRecorder::EventsObservation() const {
  reports::ReportObservation out{"Node events shortly before the failure"};
  for (const auto& [at, nodes, text] : events_)
    out.lines.push_back(PreciseTimedLine(at, NodeNames(nodes), text));
  return out;
}

reports::ReportObservation DetailRecorder::CausalPathObservation() const {
  reports::ReportObservation out{"Related messages and disk operations"};
  const Nanos until = question_.compare_logs_at;
  for (const PathStep& step : path_->steps()) {
    if (step.at > until) break;
    out.lines.push_back(absl::StrCat(
        PreciseTimedLine(step.at, NodeName(step.node), step.what),
        step.further_losses == 0
            ? ""
            : absl::StrCat(" and ", step.further_losses, " more, until ",
                           TimeText(step.last_loss_at), " s"),
        step.cause.empty() ? "" : "   <- ", step.cause));
  }
  if (path_->omitted_steps() > 0)
    out.lines.push_back(absl::StrCat(
        "(", Pluralize(path_->omitted_steps(), "more step"), " omitted)"));
  for (const std::uint64_t index : question_.log_indexes) {
    const std::vector<NodeId> without =
        path_->ReplicasWithoutEntry(index, until);
    if (without.empty()) continue;
    out.lines.push_back(
        PreciseTimedLine(until, NodeNames(without),
                         absl::StrCat("had never received entry ", index)));
  }
  return out;
}

std::vector<reports::ReportObservation> DetailRecorder::Details() const {
  std::vector<reports::ReportObservation> all = {OracleFindings(run_.result)};
  if (wants_events_)
    all.push_back(
        LostElections(run_.result.history, question_.compare_logs_at));
  all.push_back(EventsObservation());
  all.push_back({"State of the nodes at the end", final_states_});
  if (question_.has_log)
    all.push_back({"Logs that differ", path_->DescribeLogDifferences()});
  all.push_back(CausalPathObservation());
  std::erase_if(all, [](const auto& one) { return one.lines.empty(); });
  return all;
}

}  // namespace wringer::sim

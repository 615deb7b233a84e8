// wringer explain: explains a failure step by step. Shows the requests of the
// clients, the faults and their effects, the messages and disk operations that
// led to the failure, and the rule that was broken.
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "reports/render/story.h"
#include "reports/render/timeline.h"
#include "sim/cli/commands.h"
#include "sim/cli/investigate.h"
#include "sim/cli/reproduce/explanation.h"
#include "sim/cli/reproduce/node_lines.h"
#include "sim/cli/run/one_run.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/explainer.h"
#include "sim/explain/failure.h"
#include "sim/explain/oracle_words.h"
#include "sim/explain/remarks.h"
#include "sim/explain/report/cause_words.h"
#include "sim/explain/report/observations.h"
#include "sim/explain/report/print_run.h"
#include "sim/explain/report/stories.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/explain/slow_periods.h"
#include "sim/explain/story_question.h"
#include "sim/harness/record/recorders.h"
#include "sim/harness/run.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/names.h"
#include "sim/verdict/judge.h"
#include "sim/triage/signature.h"
#include "sim/verdict/streams.h"

namespace wringer::cli {
namespace {

using reports::Style;

constexpr std::size_t kRulesShown = 8;
constexpr std::size_t kPlacesShown = 2;  // for each rule

bool HasLog(const sim::Scenario& scenario) {
  return sim::TraitsOf(scenario).has_log;
}

sim::PathQuestion QuestionOf(const sim::Scenario& scenario,
                             const sim::RunResult& result,
                             const reports::Finding& finding) {
  sim::PathQuestion question;
  question.has_log = HasLog(scenario);
  std::set<std::uint64_t> entries;
  const sim::Streams streams(result);
  for (const reports::OpIndex i : finding.ops) {
    const reports::Operation& op = result.history.op(i);
    // `op.place` is the log position that the answer reported. For a write,
    // this is its own entry. For a read, it is only the last entry that the
    // node had applied.
    if (question.has_log && op.place.present() && op.Writes()) {
      // Only the log of one group is followed. If the key moved during the
      // write, the group of the entry is unknown.
      const std::uint32_t owner = streams.GroupOf(op.key, op.return_ns);
      const GroupId group = std::max(GroupId(owner), kFirstDataGroup);
      if (entries.empty()) question.group = group;
      if (group == question.group &&
          owner == streams.GroupOf(op.key, op.call_ns)) {
        entries.insert(op.place.entry());
      }
    }
    question.calls.push_back(
        {.client = op.client,
         .node = sim::ParseNodeName(result.history.name(op.node)),
         .from = op.call_ns,
         .to = op.return_ns == reports::kNeverNs ? op.call_ns + kSecond
                                                 : op.return_ns});
  }
  question.entries.assign(entries.begin(), entries.end());
  return question;
}

// Returns only the first violations of each rule, because they usually repeat.
std::vector<ExplainedStep> RulesOf(const sim::RunResult& result) {
  std::vector<ExplainedStep> rules;
  std::map<std::string, std::set<std::string>> told;  // texts, by rule
  std::map<std::string, std::size_t> more;            // not shown, by rule
  for (const sim::Finding& finding : result.findings) {
    std::set<std::string>& texts = told[finding.rule];
    if (texts.contains(finding.text)) continue;
    if (texts.size() == kPlacesShown || rules.size() == kRulesShown) {
      ++more[finding.rule];
      continue;
    }
    texts.insert(finding.text);
    rules.push_back({finding.at, NodeName(finding.node), finding.rule,
                     sim::FindingText(finding)});
  }
  for (auto rule = rules.rbegin(); rule != rules.rend(); ++rule) {
    const std::size_t count = std::exchange(more[rule->what], 0);
    if (count > 0) absl::StrAppend(&rule->more, "; ", count, " more like this");
  }
  return rules;
}

// Collects the events on the nodes shortly before a failure: elections,
// membership changes, suspected failures, recoveries. They are shown if there
// are no client operations to show (Question::of_nodes). Leaves out the first
// start of the cluster and followers that only learn of a new term. Equal
// events on several nodes are merged into one line.
class NodesStory {
 public:
  explicit NodesStory(Nanos until) : until_(until) {}

  void OnTrace(const sim::TraceLine& line, bool matters) {
    if (line.component == env::Component::kNetwork) return;
    if (IsExpected(line) || !matters) return;
    if (line.at > until_ || line.at + kShown < until_) return;
    if (!events_.empty() && events_.back().what == line.word &&
        events_.back().more == line.detail) {
      if (merged_.insert(line.node).second) {
        absl::StrAppend(&events_.back().node, " ", NodeName(line.node));
      }
      return;
    }
    merged_ = {line.node};
    if (events_.size() == kMaxEvents) events_.erase(events_.begin());
    events_.push_back({line.at, NodeName(line.node), std::string(line.word),
                       std::string(line.detail)});
  }
  std::vector<ExplainedStep> Take() { return std::move(events_); }

 private:
  static constexpr Nanos kShown = 2 * kSecond;
  static constexpr std::size_t kMaxEvents = 40;

  // True for an event that says nothing about a failure.
  bool IsExpected(const sim::TraceLine& line) {
    if (line.word == "node.boot") {
      // Only the first boot of a node, before the load begins, is expected.
      if (line.at <= 0) return first_life_.insert(line.node).second;
      first_life_.erase(line.node);
      return false;
    }
    if (line.word == "node.recovered") return first_life_.contains(line.node);
    if (line.word != "node.role") return false;
    const bool led = leading_.contains(line.node);
    if (absl::StartsWith(line.detail, "leader ")) {
      leading_.insert(line.node);
      return false;
    }
    leading_.erase(line.node);
    return !led && !absl::StartsWith(line.detail, "candidate ") &&
           absl::StrContains(line.detail, " leader=-");
  }

  const Nanos until_;
  std::set<NodeId> first_life_;  // nodes that have not restarted
  std::set<NodeId> leading_;
  std::set<NodeId> merged_;  // the nodes of the last event
  std::vector<ExplainedStep> events_;
};

void AddFaults(const sim::RunResult& result, const sim::Causes& causes,
               Nanos until, Explanation* out) {
  for (const sim::LedgerEntry& entry : result.ledger.entries()) {
    const sim::CausingFault* const cause = causes.Find(entry.fault.id);
    if (!cause && (!entry.fired || entry.fired_at > until)) continue;
    if (!cause && entry.verdict() != sim::FaultVerdict::kEffective) {
      ++out->idle_faults;
      continue;
    }
    out->faults.push_back(
        {.at = entry.fired_at,
         .id = entry.fault.id,
         .kind = std::string(settings::NameOf(entry.fault.kind)),
         .target = entry.target,
         .effect = entry.effect.text,
         .need = !cause          ? ""
                 : cause->proven ? "needed"
                                 : "suspected"});
  }
  absl::c_stable_sort(out->faults,
                      [](const auto& a, const auto& b) { return a.at < b.at; });
}

// Returns the nodes that were candidates since the last leader was elected, and
// how often each was one.
std::vector<LostElections> ElectionsLost(const sim::RunResult& result,
                                         Nanos until) {
  std::map<std::string, LostElections> by_node;
  for (const reports::NodeEvent& event : result.history.node_events()) {
    if (event.ns > until) break;
    if (event.kind == reports::NodeEventKind::kLeader) by_node.clear();
    if (event.kind != reports::NodeEventKind::kCandidate) continue;
    const std::string node(result.history.name(event.node));
    LostElections& own = by_node[node];
    if (own.count++ == 0) own.first = event.ns;
    own.last = event.ns;
    own.node = node;
  }
  std::vector<LostElections> lost;
  for (auto& [node, own] : by_node) lost.push_back(std::move(own));
  return lost;
}

bool IsElection(const sim::PathStep& step) {
  return absl::StartsWith(step.what, "becomes leader");
}

// Adds the steps of `path` up to `until`. Leaves out an election if the next
// step is another election, or if no step follows.
void AddSteps(const sim::CausalPath& path, const sim::PathQuestion& question,
              Nanos until, Explanation* out) {
  const auto& steps = path.steps();
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const sim::PathStep& step = steps[i];
    if (step.at > until) break;
    const bool last = i + 1 == steps.size() || steps[i + 1].at > until;
    if (IsElection(step) && (last || IsElection(steps[i + 1]))) continue;
    std::string what = step.what;
    if (step.more > 0) {
      absl::StrAppend(&what, " and ", step.more, " more, until ",
                      sim::TimeText(step.last), " s");
    }
    out->steps.push_back(
        {step.at, NodeName(step.node), std::move(what), step.cause});
  }
  out->steps_cut = path.cut();
  for (const std::uint64_t index : question.entries) {
    std::string without = sim::NodeNames(path.Without(index, until));
    if (without.empty()) continue;
    out->steps.push_back({until, std::move(without),
                          absl::StrCat("had never received entry ", index),
                          ""});
  }
}

// Specifies the data that the second run must record.
struct Question {
  sim::PathQuestion path;
  Nanos until = 0;
  // True if there are no client operations to show, for example because an
  // oracle found the failure.
  bool of_nodes = false;
  // True for a liveness failure: an expected event had not happened when the
  // run ended.
  bool of_end = false;
};

// Repeats the run and records the details that matter for the finding.
absl::Status RunAgain(const sim::Scenario& scenario,
                      const sim::RunResult& result, const Question& question,
                      sim::StoryRecorder* story,
                      sim::ObservationRecorder* observer, Explanation* out) {
  sim::PathQuestion asked = question.path;
  asked.until = question.until;
  asked.last_event = result.events;
  const auto recorder = sim::SystemOf(scenario).recorders().NewPath(asked);
  sim::CausalPath& path = *recorder;
  NodesStory events(question.until);
  NodesAtEvent nodes(NodesOf(scenario), result.events);
  sim::RunOptions options;
  options.seed = result.seed;
  options.run_observers = path.observers();
  options.run_observers.push_back(&nodes);
  options.run_observers.push_back(story);
  options.trace_filter.components = {
      env::Component::kNetwork, env::Component::kNode,
      env::Component::kReplication, env::Component::kMembership};
  if (observer != nullptr) {
    options.run_observers.push_back(observer);
    absl::c_copy(observer->TraceComponents(),
                 std::back_inserter(options.trace_filter.components));
  }
  options.trace_sink = [&](const sim::TraceLine& line) {
    if (observer != nullptr) observer->OnTrace(line);
    if (line.component == env::Component::kDisk) return;
    // The preload matters only if the run ended in it.
    const bool matters = !line.in_preload || result.load_began == 0;
    if (matters) path.OnTrace(line);
    events.OnTrace(line, matters);
  };
  const auto again = sim::Run(scenario, options);
  if (!again.ok()) return again.status();
  if (again->digest != result.digest) {
    return absl::AbortedError(
        "the second run was different: not deterministic; see `verify`");
  }
  if (observer != nullptr) out->causes.observations = observer->Observations();
  AddSteps(path, question.path, question.until, out);
  if (question.of_nodes) out->events = events.Take();
  if (question.path.has_log) out->logs = path.DifferentLogs();
  if (!question.of_end) return absl::OkStatus();
  for (Slice line : absl::StrSplit(nodes.text(), '\n', absl::SkipEmpty())) {
    std::string& text =
        out->nodes.emplace_back(absl::StripLeadingAsciiWhitespace(line));
    // A node may have replicas of several groups, but its line shows only one.
    const Slice node = Slice(text).substr(0, text.find(' '));
    const bool halted =
        absl::c_any_of(out->halts, [node](const std::string& halt) {
          return absl::StartsWith(halt, absl::StrCat(node, ":"));
        });
    if (halted && !absl::StrContains(text, "halted")) {
      text.append("   (another replica halted)");
    }
  }
  return absl::OkStatus();
}

// Fills `out` from the first run. Returns what the second run must record.
Question Describe(const sim::Scenario& scenario, const sim::RunResult& result,
                  const sim::Verdict& verdict, const sim::Failure& failure,
                  const Style& style, Explanation* out) {
  Question question;
  question.until = result.ended - result.load_began;
  question.path.has_log = HasLog(scenario);
  const reports::Finding* finding = FindingOf(verdict, failure);
  if (finding != nullptr) {
    if (finding->at_ns > 0) question.until = finding->at_ns;
    question.path = QuestionOf(scenario, result, *finding);
    out->because = finding->explanation;
    out->story = absl::StrCat(
        "\n", reports::StoryText(result.history, *finding, style), "\n",
        reports::TimelineText(result.history, *finding, style));
    return question;
  }
  question.of_nodes = true;
  if (const sim::Invariant* invariant = BrokenInvariant(result, verdict)) {
    question.until = invariant->failure->at;
    return question;
  }
  question.of_end = absl::StartsWith(failure.id, "liveness/") &&
                    sim::TraitsOf(scenario).transparent;
  for (const sim::Violation& one : verdict.violations) {
    if (!question.of_end && one.id == failure.id &&
        one.result.rule == sim::Rule::kNoHalt) {
      question.until = result.halts[one.result.evidence].at;
    }
  }
  if (question.of_end || result.findings.empty()) return question;
  if (failure.missed_limit()) return question;
  const auto named = absl::c_find_if(result.findings, [&](const auto& one) {
    return absl::StrCat("safety/", one.rule) == failure.id;
  });
  const sim::Finding& first =
      named != result.findings.end() ? *named : result.findings[0];
  question.until = first.at;
  question.path.group = first.group;
  if (first.entry.value() != 0) {
    question.path.entries = {first.entry.value()};
  }
  out->rules = RulesOf(result);
  return question;
}

void AddAccount(const sim::NodeAccount& account, Explanation* out) {
  for (const auto* steps : {&account.context, &account.steps}) {
    for (const auto& [at, node, text, detail] : *steps) {
      out->account.push_back(
          {at, node == kNoNode ? "" : NodeName(node), text, detail});
    }
  }
  absl::c_copy(account.observations,
               std::back_inserter(out->causes.observations));
  absl::c_stable_sort(out->account,
                      [](const auto& a, const auto& b) { return a.at < b.at; });
}

// Fails if a repetition of the run differs.
absl::Status ExplainFailure(const sim::JudgedRun& run,
                            const sim::Failure& failure,
                            std::optional<std::uint64_t> cause_runs,
                            const Style& style, Explanation* out) {
  const Question question =
      Describe(run.scenario, run.result, run.verdict, failure, style, out);
  const auto incident = IncidentOf(run, failure.id);
  sim::Causes causes;
  auto story = std::make_unique<sim::StoryRecorder>();
  std::unique_ptr<sim::ObservationRecorder> observer;
  if (incident) {
    causes = Investigate(run, *incident, cause_runs);
    observer =
        std::make_unique<sim::ObservationRecorder>(run, *incident, causes);
    out->causes = sim::ReportCausesOf(run, *incident, causes);
    out->cause_runs = causes.runs;
    story =
        sim::SystemOf(run.scenario)
            .recorders()
            .NewStory(run.scenario, StoryQuestionOf(run, *incident, causes));
  }
  AddFaults(run.result, causes, question.until, out);
  for (const sim::Halt& halt : run.result.halts) {
    if (!absl::c_linear_search(out->halts, halt.text()))
      out->halts.push_back(halt.text());
  }
  if (question.of_nodes) {
    out->elections = ElectionsLost(run.result, question.until);
  }
  WR_RETURN_IF_ERROR(RunAgain(run.scenario, run.result, question, &*story,
                              observer.get(), out));
  const sim::NodeAccount account = story->Account(run.result.history);
  AddAccount(account, out);
  if (incident) out->why = sim::CauseSeen(run.result, *incident, account);
  return absl::OkStatus();
}

int Print(const CommonOptions& common, const Explanation& explanation) {
  Out(common.json ? ExplanationJson(explanation)
                  : ExplanationText(explanation, StyleFor(common, 1)));
  return explanation.undecided.empty() ? sim::kHeld : sim::kInconclusive;
}

}  // namespace

int ExplainScenario(const CommonOptions& common, const RunOptionsCli& options) {
  const auto chosen = ChooseRun(common, "explain", options.scenario,
                                options.swarm, options.settings, options.seed);
  if (!chosen) return sim::kUsage;
  const sim::Scenario& scenario = chosen->scenario;
  Explanation explanation;
  explanation.path = chosen->subject;
  explanation.seed = sim::SeedText(chosen->seed);
  if (!common.json) {
    OutHead(common, explanation.path, chosen->seed, sim::DesignLine(scenario));
  }
  sim::RunOptions run;
  run.seed = chosen->seed;
  const auto result = RunWithProgress(common, scenario, run);
  if (!result.ok()) return PrintError(result.status().message());
  if (result->end == sim::RunEnd::kWallLimit) {
    explanation.undecided = "limits: stopped by run.limits.wall";
    return Print(common, explanation);
  }
  const sim::Verdict verdict = Judge(scenario, *result);
  const sim::JudgedRun judged{scenario, *result, verdict};
  const sim::Failure failure = FailureOf(judged);
  for (const sim::SlowPeriod& spell :
       SlowPeriods(scenario, *result, sim::Streams(*result),
                   &explanation.slow_left_out)) {
    explanation.slow.push_back({spell.time.from_ns, "", spell.what, spell.why});
  }
  if (const std::string loop = sim::ExplainerOf(scenario).HiddenWork(*result);
      !loop.empty()) {
    explanation.snapshots = {loop};
  }
  if (!failure.happened()) {
    if (verdict.undecided()) explanation.undecided = WhyUndecided(judged);
    explanation.waived = WaivedViolations(judged);
    return Print(common, explanation);
  }
  explanation.violation = failure.id;
  explanation.fingerprint = failure.fingerprint;
  explanation.summary = failure.summary;
  if (failure.id == sim::kNotSeen) {
    explanation.story =
        "\nNo rule was violated. If the design now tolerates these faults, "
        "update [expect].\n"
        "Otherwise the faults no longer have the intended effect; `run "
        "--ledger` lists them.\n";
    return Print(common, explanation);
  }
  const absl::Status again = ExplainFailure(judged, failure, options.cause_runs,
                                            StyleFor(common, 1), &explanation);
  if (!again.ok()) {
    PrintError(again.message());
    return sim::kNotDeterministic;
  }
  return Print(common, explanation);
}

}  // namespace wringer::cli

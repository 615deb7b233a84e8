#include "reports/report/story.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "reports/history/sort_by.h"
#include "reports/report/from_history.h"

namespace wringer::reports {
namespace {

constexpr std::size_t kMaxLeaderSteps = 3;

std::string ObservedVersionText(const Operation& op) {
  return op.found || op.observed_tag == kInitialTag
             ? VersionText(op.observed_tag)
             : absl::StrCat("the tombstone ", VersionText(op.observed_tag));
}

// Checkers write their sentences for lists, and may begin with "client 3".
std::string Capitalized(std::string sentence) {
  if (absl::StartsWith(sentence, "client ")) sentence[0] = 'C';
  return sentence;
}

std::string CallerName(const Operation& op, std::uint32_t clients) {
  if (op.call_ns < 0) return "The preload";
  if (op.client == 0 || op.client > clients) return "The final check";
  return absl::StrCat("Client ", op.client);
}

std::string ShortCallerName(const Operation& op, std::uint32_t clients) {
  if (op.call_ns < 0) return "preload";
  return op.client == 0 || op.client > clients ? "final check" : ClientText(op);
}

// "Client 1 writes k2 = v197."
std::string CallSentence(const History& history, const Operation& op,
                         std::uint32_t clients) {
  const std::string key = KeyText(history, op.key);
  const std::string client = CallerName(op, clients);
  const bool ok = op.outcome == Outcome::kOk;
  switch (op.kind) {
    case OpKind::kGet:
      return ok ? absl::StrCat(client, " reads ", key, " and gets ",
                               ObservedVersionText(op))
                : absl::StrCat(client, " reads ", key);
    case OpKind::kPut:
      return absl::StrCat(client, " writes ", key, " = ",
                          VersionText(op.op_id));
    case OpKind::kDelete:
      return absl::StrCat(client, " deletes ", key);
    case OpKind::kCas:
      break;
  }
  if (ok && !op.cas_succeeded) {
    return absl::StrCat(
        client, " tries to replace ", VersionText(op.expected_tag), " of ", key,
        " and is refused: the key has ", ObservedVersionText(op));
  }
  return absl::StrCat(client, " replaces ", VersionText(op.expected_tag),
                      " of ", key, " with ", VersionText(op.op_id));
}

// "n1 acknowledged it as leader of term 1, after 2.6 ms."
std::string ResponseSentence(const History& history, const Operation& op) {
  if (op.outcome == Outcome::kUnknown) {
    return "There was no response, so the operation may take effect at any "
           "time, or never.";
  }
  if (op.outcome == Outcome::kFail)
    return "The operation was reported as failed, so it must have no effect.";
  std::string text =
      op.node == 0 ? "It was" : std::string(history.name(op.node));
  absl::StrAppend(&text, op.WriteAcknowledged() ? " acknowledged" : " served",
                  op.node != 0 ? " it" : "");
  if (const NodeEvent* role = RoleOfResponder(history, op)) {
    absl::StrAppend(&text, " as ", NodeEventName(role->kind));
    const std::string term = TermText(*role);
    absl::StrAppend(&text, term.empty() ? "" : " of ", term);
  }
  return absl::StrCat(text, ", after ", DurationText(op.return_ns - op.call_ns),
                      ".");
}

// Tells a replica that lagged from one that applied the write and lost it.
std::string LogPositionsText(const Operation& read, const Operation& write) {
  if (!read.log_position.present() || !write.log_position.present() ||
      read.log_position.epoch() != write.log_position.epoch())
    return "";
  return absl::StrCat(
      " It read the state as of entry ", read.log_position.entry(), " of term ",
      read.log_position.term, "; the write was entry ",
      write.log_position.entry(), " of term ", write.log_position.term, ".");
}

std::string ErrorLabel(FindingKind kind) {
  if (kind == FindingKind::kPhantom) return "never written";
  if (kind == FindingKind::kDuplicateApply) return "applied twice";
  if (kind == FindingKind::kLostUpdate) return "lost update";
  if (kind == FindingKind::kWrongRefusal) return "incorrectly refused";
  if (kind == FindingKind::kDirtyRead) return "older than an earlier read";
  return "not linearizable";
}

class StoryBuilder {
 public:
  StoryBuilder(const History& history, const Finding& finding,
               const RunReport& report)
      : history_(history), finding_(finding), report_(report) {}

  ReportStory Build() {
    story_.title = finding_.key_text.empty()
                       ? "What happened"
                       : absl::StrCat("What happened to ", finding_.key_text);
    story_.kind = FindingKindName(finding_.kind);
    story_.diagram = finding_.diagram;
    story_.error_label = ErrorLabel(finding_.kind);
    story_.proof = finding_.explanation;
    if (!story_.proof.empty()) {
      story_.rule = story_.proof.back();
      story_.proof.pop_back();
    }
    AddOperationSteps();
    AddMultiKeySteps();
    if (finding_.proof_op == kNoOp) AddFinalStep();
    // With two leaders, the second may have begun before the write.
    const std::int64_t since = finding_.kind == FindingKind::kSplitBrain
                                   ? from_
                                   : std::max(subject_ns_, from_);
    for (ReportStep& step : LeaderChangeSteps(report_, since, to_)) {
      story_.steps.push_back(std::move(step));
    }
    absl::c_stable_sort(story_.steps,
                        [](const ReportStep& a, const ReportStep& b) {
                          return a.at_ns < b.at_ns;
                        });
    SetTimeRange();
    return std::move(story_);
  }

 private:
  // A step stands at the time of its answer. But a write stands at its call if
  // a read of the story sees it before that answer.
  std::int64_t StepTime(const Operation& op) const {
    const auto sees_early = [&](OpIndex i) {
      const Operation& read = history_.op(i);
      return read.ObservesVersion() && read.observed_tag == op.op_id &&
             read.return_ns <= EndNs(op);
    };
    return absl::c_any_of(finding_.ops, sees_early) ? op.call_ns : EndNs(op);
  }

  void AddOperationSteps() {
    for (const OpIndex i : finding_.ops) {
      const Operation& op = history_.op(i);
      ReportStep step;
      step.at_ns = StepTime(op);
      step.text = CallSentence(history_, op, report_.clients);
      step.detail = ResponseSentence(history_, op);
      step.operation = IndexOfOperation(report_, op.op_id);
      step.action = absl::StrCat(ShortCallerName(op, report_.clients), ": ",
                                 ActionText(history_, op));
      step.result = OutcomeText(history_, op);
      if (i == finding_.missed_write) step.weight = ReportStep::kSubject;
      if (i == finding_.proof_op) {
        step.weight = ReportStep::kWrong;
        if (!op.ObservesVersion()) {
          story_.error_label = "replaced it";
        } else if (ReadsOlderVersion(history_, finding_)) {
          story_.error_label = "stale value";
          absl::StrAppend(&step.text, op.found ? ", a stale value" : "");
          absl::StrAppend(
              &step.result, ": misses ",
              VersionText(history_.op(finding_.missed_write).op_id));
          step.detail +=
              LogPositionsText(op, history_.op(finding_.missed_write));
        }
      }
      step.text.push_back('.');
      from_ = std::min(from_, step.at_ns);
      to_ = std::max(to_, step.at_ns);
      story_.steps.push_back(std::move(step));
    }
    if (finding_.missed_write != kNoOp) {
      const Operation& victim = history_.op(finding_.missed_write);
      story_.subject = IndexOfOperation(report_, victim.op_id);
      subject_ns_ = StepTime(victim);
    }
  }

  // Adds a step for each scan or transaction of the finding. No step is earlier
  // than the one before it, so the steps keep the order of the explanation.
  void AddMultiKeySteps() {
    std::int64_t at_ns = 0;
    for (std::size_t i = 0; i < finding_.proof_op_ids.size(); ++i) {
      const std::int32_t place =
          IndexOfOperation(report_, finding_.proof_op_ids[i]);
      const ReportOperation& call =
          report_.operations[static_cast<std::size_t>(place)];
      at_ns = std::max(at_ns, std::min(call.end_ns, finding_.at_ns));
      story_.steps.push_back({.at_ns = at_ns,
                              .text = Capitalized(finding_.explanation[i]),
                              .operation = place,
                              .weight = ReportStep::kWrong});
      story_.error_label = FindingKindName(finding_.kind);
      from_ = std::min(from_, call.call_ns);
      to_ = std::max(to_, at_ns);
    }
  }

  // Ends the story of a finding in which no single-key operation shows the
  // error, for example because only the final state of the replicas shows it.
  void AddFinalStep() {
    ReportStep step;
    step.at_ns = std::max(finding_.at_ns, to_);
    step.weight = ReportStep::kWrong;
    const std::vector<std::string>& said = finding_.explanation;
    const std::size_t told = finding_.proof_op_ids.size();
    if (told > 0 && told + 1 == said.size()) return;  // only the rule is left
    // A finding about transactions or replicas has no operations to show. So
    // its sentences are the steps.
    for (auto i = told; finding_.ops.empty() && i + 2 < said.size(); ++i) {
      story_.steps.push_back(
          {.at_ns = step.at_ns, .text = Capitalized(said[i])});
      MoveToItsExchange(i, &story_.steps.back());
    }
    // After its first sentence, a divergence only names the writers.
    step.text = finding_.kind == FindingKind::kDivergence ? said[0]
                : said.size() >= 2
                    ? Capitalized(said[said.size() - 2])
                    : "The final state of the replicas shows the violation.";
    to_ = std::max(to_, step.at_ns);
    MoveToItsExchange(said.size() - 2, &step);
    from_ = std::min(from_, step.at_ns);
    story_.steps.push_back(std::move(step));
  }

  void MoveToItsExchange(std::size_t sentence, ReportStep* step) const {
    for (const Finding::ShownExchange& call : finding_.exchanges) {
      if (call.sentence_index != sentence) continue;
      step->at_ns = call.call_ns;
      step->text.erase(
          0, absl::StrCat("At ", TimestampText(call.call_ns), " ").size());
    }
  }

  // Sets the interval of the story, so that it covers all steps and the calls
  // of all its operations.
  void SetTimeRange() {
    story_.from_ns = from_;
    story_.to_ns = to_;
    for (const ReportStep& step : story_.steps) {
      story_.from_ns = std::min(story_.from_ns, step.at_ns);
    }
    for (const OpIndex i : finding_.ops) {
      story_.from_ns = std::min(story_.from_ns, history_.op(i).call_ns);
    }
  }

  const History& history_;
  const Finding& finding_;
  const RunReport& report_;
  ReportStory story_;
  std::int64_t from_ = INT64_MAX;
  std::int64_t to_ = 0;
  std::int64_t subject_ns_ = 0;
};

// Returns why the node of `copy` did not have the write at `at_ns`, or "" if it
// had the write. The caller puts the node's name in front of the text.
std::string MissingWriteReason(const ReportWriteCopy& copy,
                               std::int64_t at_ns) {
  if (copy.from_ns < 0) {
    return copy.loss_reason.empty() ? "had never received the write"
                                    : "had never synced the write to its disk";
  }
  if (copy.loss_reason.empty() || copy.to_ns > at_ns) return "";
  // A fault may also have damaged the disk while the node was down.
  if (copy.loss_reason == "lost")
    return "came back without the write after it stopped at " +
           TimestampText(copy.to_ns);
  return absl::StrCat(
      "had lost the write at ", TimestampText(copy.to_ns),
      copy.loss_reason == "discarded"  ? ", when other log entries replaced it"
      : copy.loss_reason == "replaced" ? ", when a snapshot replaced it"
                                       : ", with its disk");
}

// The index of the node that acknowledged the story's write, or kNoIndex.
std::int32_t AckingNode(const ReportStory& story, const RunReport& report) {
  if (story.subject == kNoIndex) return kNoIndex;
  return report.operations[static_cast<std::size_t>(story.subject)].node - 1;
}

// Among the faults of the story up to `at_ns`, returns the last one that hit
// the node which had acknowledged the write. Returns null if there is none.
const ReportFault* FaultOnAckingNode(const ReportStory& story,
                                     const RunReport& report,
                                     std::int64_t at_ns) {
  const std::int32_t confirmed = AckingNode(story, report);
  const ReportFault* last = nullptr;
  for (const ReportStep& step : story.steps) {
    if (step.fault == kNoIndex || step.at_ns > at_ns) continue;
    const ReportFault& fault =
        report.faults[static_cast<std::size_t>(step.fault)];
    const bool hit = absl::c_linear_search(fault.nodes, confirmed);
    if (hit && !fault.past_tense_title.empty()) last = &fault;
  }
  return last;
}

}  // namespace

ReportStory BuildStory(const History& history, const Finding& finding,
                       const RunReport& report) {
  return StoryBuilder(history, finding, report).Build();
}

std::vector<ReportStep> LeaderChangeSteps(const RunReport& report,
                                          std::int64_t from_ns,
                                          std::int64_t to_ns) {
  std::vector<ReportStep> steps;
  for (std::size_t i = 0; i < report.roles.size(); ++i) {
    const ReportRole& role = report.roles[i];
    if (role.role != "leader" || role.from_ns <= from_ns ||
        role.from_ns > to_ns) {
      continue;
    }
    const bool resumes = i > 0 && report.roles[i - 1].node == role.node &&
                         report.roles[i - 1].role == "paused";
    if (resumes) continue;
    std::string text = absl::StrCat(
        report.nodes[static_cast<std::size_t>(role.node)],
        role.groups.empty() ? " becomes leader" : " leads group ", role.groups);
    if (role.term != 0) absl::StrAppend(&text, ", term ", role.term);
    steps.push_back({.at_ns = role.from_ns,
                     .text = text + ".",
                     .role = static_cast<std::int32_t>(i),
                     .action = text});
  }
  StableSortBy(steps, &ReportStep::at_ns);
  if (steps.size() > kMaxLeaderSteps) {
    const std::size_t skipped = steps.size() - kMaxLeaderSteps;
    steps.erase(steps.begin(), steps.end() - kMaxLeaderSteps);
    steps[0].detail = absl::StrCat("After ", skipped, " other ",
                                   skipped == 1 ? "change." : "changes.");
  }
  return steps;
}

bool ReadsOlderVersion(const History& history, const Finding& finding) {
  if (finding.proof_op == kNoOp || finding.missed_write == kNoOp) return false;
  const Operation& read = history.op(finding.proof_op);
  const Operation& write = history.op(finding.missed_write);
  if (!read.ObservesVersion() || !read.tag_known ||
      !write.WriteAcknowledged() || write.return_seq >= read.call_seq) {
    return false;
  }
  return read.observed_tag == kInitialTag ||
         absl::c_any_of(history.ops(), [&](const Operation& op) {
           return op.op_id == read.observed_tag &&
                  op.return_seq < write.call_seq;
         });
}

std::string ReasonSentence(const Finding& finding) {
  const std::vector<std::string>& said = finding.explanation;
  if (finding.cause_sentence_index != 0)
    return said[finding.cause_sentence_index];
  // The explanation of a cycle ends with its conclusion, and then the rule.
  return finding.diagram.rows.empty() || said.size() < 4
             ? ""
             : said[said.size() - 2];
}

std::string ClientObservationText(const History& history,
                                  const Finding& finding,
                                  std::uint32_t clients) {
  const std::vector<std::string>& said = finding.explanation;
  if (!ReadsOlderVersion(history, finding)) {
    // The sentences of the checker, without its reason and its rule.
    constexpr std::size_t kMaxSentences = 4;
    const bool brief = !finding.diagram.rows.empty() ||
                       finding.kind == FindingKind::kDivergence;
    std::string text;
    for (std::size_t i = 0;
         i + 1 < said.size() && i < (brief ? 2 : kMaxSentences); ++i) {
      if (i > 0 && i == finding.cause_sentence_index) break;
      absl::StrAppend(&text, i == 0 ? "" : " ", Capitalized(said[i]));
    }
    return text;
  }
  const Operation& write = history.op(finding.missed_write);
  const Operation& read = history.op(finding.proof_op);
  const std::string key = KeyText(history, write.key);
  std::string text = absl::StrCat(
      CallerName(write, clients),
      write.kind == OpKind::kDelete
          ? absl::StrCat(" deleted ", key)
          : absl::StrCat(" wrote ", key, " = ", VersionText(write.op_id)));
  if (write.node != 0) {
    absl::StrAppend(&text, ", and ", history.name(write.node),
                    " acknowledged it");
  }
  std::string reader = CallerName(read, clients);
  reader[0] = absl::ascii_tolower(static_cast<unsigned char>(reader[0]));
  return absl::StrCat(
      text, ". Later, ", reader, " read ",
      read.found ? absl::StrCat("the stale value ", ObservedVersionText(read))
      : read.observed_tag != kInitialTag
          ? absl::StrCat(key, " and found ", ObservedVersionText(read),
                         " of an older delete")
          : absl::StrCat(key, " and found no value",
                         write.kind == OpKind::kDelete ? " or tombstone" : ""),
      ".");
}

std::string CauseText(const ReportStory& story, const RunReport& report,
                      bool with_fault) {
  // The node to explain: the last leader, or the node that gave the wrong
  // answer.
  std::int32_t speaker = kNoIndex;
  std::int64_t led_from = -1;
  std::int64_t wrong_ns = story.to_ns;
  for (const ReportStep& step : story.steps) {
    if (step.weight == ReportStep::kWrong) wrong_ns = step.at_ns;
    // A wrong step inside a node also has a role, but is no change of leader.
    if (step.role != kNoIndex && step.weight == ReportStep::kPlain) {
      speaker = report.roles[static_cast<std::size_t>(step.role)].node;
      led_from = step.at_ns;
    }
    if (step.weight != ReportStep::kWrong || step.operation == kNoIndex) {
      continue;
    }
    const std::int32_t answered =
        report.operations[static_cast<std::size_t>(step.operation)].node - 1;
    if (answered == kNoIndex || answered == speaker) continue;
    speaker = answered;
    led_from = -1;
  }
  for (const ReportWriteCopy& copy : story.copies) {
    if (copy.node != speaker) continue;
    const std::string lack = MissingWriteReason(copy, wrong_ns);
    if (lack.empty()) return "";
    const std::string& node = report.nodes[static_cast<std::size_t>(speaker)];
    // A change of leader explains nothing if the write was made on that node.
    if (led_from < 0 || speaker == AckingNode(story, report))
      return absl::StrCat(node, " ", lack, ".");
    const ReportFault* fault =
        with_fault ? FaultOnAckingNode(story, report, led_from) : nullptr;
    return absl::StrCat(
        fault == nullptr ? "" : absl::StrCat(fault->past_tense_title, ", and "),
        node, " became leader. It ", lack, ".");
  }
  return "";
}

}  // namespace wringer::reports

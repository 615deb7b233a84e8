#include "sim/explain/story_question.h"

#include <algorithm>
#include <optional>
#include <set>

#include "reports/report/story.h"
#include "sim/scenario/names.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {
namespace {

// The key of the last write; empty if there was none.
std::string LastWrittenKey(const reports::History& history) {
  for (auto op = history.ops().rbegin(); op != history.ops().rend(); ++op) {
    if (op->Writes()) return std::string(history.key_name(op->key));
  }
  return "";
}

// The replica that has executed the fewest entries in the end; kNoNode if all
// are equal.
NodeId LaggingReplica(const reports::History& history) {
  std::vector<const reports::FinalReplica*> replicas;
  for (const reports::FinalReplica& one : history.final_state().replicas) {
    if (one.reachable) replicas.push_back(&one);
  }
  if (replicas.empty()) return kNoNode;
  const auto [least, most] =
      std::ranges::minmax(replicas, {}, &reports::FinalReplica::applied);
  if (least->applied == most->applied) return kNoNode;
  return ParseNodeName(history.name(least->node));
}

// Returns when the first operation of the finding was called.
Nanos AddClientOperations(const reports::History& history,
                          const reports::Finding& finding,
                          StoryQuery* question) {
  Nanos first = finding.at_ns;
  question->key = finding.key_text;
  question->writes = finding.proof_op_ids;
  for (const reports::OpIndex i : finding.ops) {
    const reports::Operation& op = history.op(i);
    question->writes.push_back(op.ObservesVersion() ? op.observed_tag
                                                    : op.op_id);
    first = std::min(first, op.call_ns);
  }
  for (const reports::Transaction& txn : history.transactions()) {
    if (std::ranges::count(finding.proof_op_ids, txn.op_id) == 0) continue;
    first = std::min(first, txn.call_ns);
  }
  if (finding.proof_op == reports::kNoOp) return first;
  const reports::Operation& proof = history.op(finding.proof_op);
  question->node = ParseNodeName(history.name(proof.node));
  if (reports::ReadsOlderVersion(history, finding)) {
    question->stale_write = proof.observed_tag;
    question->missed_write = history.op(finding.missed_write).op_id;
  }
  return first;
}

}  // namespace

const reports::Finding* AnomalyToReport(const Verdict& verdict) {
  const Violation& principal = *verdict.principal_violation();
  // A wrong sum does not say which transactions conflicted. A cycle does.
  const auto tells_much = [](const Violation& one) {
    return one.anomaly() != nullptr &&
           one.anomaly()->kind != reports::FindingKind::kChangedSum;
  };
  // A wrong response may follow from a bug in a node, but not from an outage.
  if (tells_much(principal) || !principal.id.starts_with("safety/"))
    return principal.anomaly();
  for (const Violation& other : verdict.violations) {
    if (tells_much(other) && !other.waiver) return other.anomaly();
  }
  return principal.anomaly();
}

Nanos EndOfStory(const Verdict& verdict) {
  const reports::Finding* const anomaly = AnomalyToReport(verdict);
  return std::max(verdict.principal_violation()->time.to_ns,
                  anomaly ? anomaly->at_ns : 0);
}

bool IsPrincipalViolation(const Verdict& verdict,
                          const OracleViolation& finding) {
  const OracleViolation* const own =
      verdict.principal_violation()->Get<OracleViolation>();
  return own != nullptr && own->event == finding.event &&
         own->rule == finding.rule && own->text == finding.text;
}

std::vector<const OracleViolation*> OracleViolationsOf(const JudgedRun& run) {
  constexpr std::size_t kRulesShown = 3;
  std::vector<const OracleViolation*> steps;
  std::set<std::string> rules;
  for (const OracleViolation& finding : run.result.findings) {
    const bool is_new = finding.at <= EndOfStory(run.verdict) &&
                        rules.insert(finding.rule).second;
    if (IsPrincipalViolation(run.verdict, finding)
            ? is_new || steps.empty()
            : is_new && steps.size() < kRulesShown) {
      steps.push_back(&finding);
    }
  }
  return steps;
}

StoryQuery StoryQuestionOf(const JudgedRun& run, const Causes* causes) {
  const Violation& violation = *run.verdict.principal_violation();
  StoryQuery question{
      .load_began = run.result.load_began,
      .first_violation_at = violation.time.to_ns,
      .until = EndOfStory(run.verdict),
      .about_missing_progress = !violation.id.starts_with("safety/")};
  question.about_shard_move = violation.id == Info(Rule::kMoveEnds).id;
  if (violation.id == Info(Rule::kSettles).id) {
    question.node = LaggingReplica(run.result.history);
  }
  std::optional<Nanos> from;
  if (violation.time.length() > 0) from = violation.time.from_ns;
  const auto begin_by = [&from](Nanos at) {
    from = std::min(from.value_or(at), at);
  };
  for (const LedgerEntry& entry : run.result.ledger.entries()) {
    if (causes == nullptr ? entry.fired
                          : causes->Find(entry.fault.id) != nullptr)
      begin_by(entry.fired_at);
  }
  if (const reports::Finding* const anomaly = AnomalyToReport(run.verdict)) {
    begin_by(AddClientOperations(run.result.history, *anomaly, &question));
  }
  const auto wrong = OracleViolationsOf(run);
  for (const OracleViolation* finding : wrong) {
    if (finding->transaction != 0)
      question.transactions.push_back(finding->transaction);
    if (finding->rule == ShortName(Rule::kShardMove)) {
      question.incomplete_move_at = finding->at;
    } else if (question.key.empty()) {
      question.key = finding->key;
    }
    if (question.entry != LogIndex()) continue;
    question.group = finding->group;
    question.entry = finding->entry;
  }
  if (!wrong.empty()) {
    question.first_violation_at = wrong[0]->at;
    question.node = wrong[0]->node;
    question.about_applying = wrong[0]->rule == ShortName(Rule::kLog);
    question.about_replica_state = wrong[0]->rule == ShortName(Rule::kState);
    question.about_copy_count = wrong[0]->rule == ShortName(Rule::kMajority) ||
                                wrong[0]->rule == ShortName(Rule::kClaim) ||
                                wrong[0]->rule == ShortName(Rule::kPromise);
  }
  // The oracle of conflicts only counts. It names no key.
  if (question.key.empty() && violation.id == Info(Rule::kConflict).id) {
    question.key = LastWrittenKey(run.result.history);
  }
  const bool begins = from && *from < question.first_violation_at;
  question.from = begins ? std::max<Nanos>(0, *from) : 0;
  return question;
}

CausalPathQuery PathQuestionOf(const JudgedRun& run) {
  const RunResult& result = run.result;
  CausalPathQuery question;
  question.has_log = TraitsOf(run.scenario).has_log;
  question.compare_logs_at = EndOfStory(run.verdict);
  question.last_event = result.events;
  if (const OracleViolation* const found =
          run.verdict.principal_violation()->Get<OracleViolation>()) {
    question.compare_logs_at = found->at;
    question.group = found->group;
    if (found->entry != LogIndex())
      question.log_indexes = {found->entry.value()};
    return question;
  }
  const reports::Finding* const anomaly = AnomalyToReport(run.verdict);
  if (anomaly == nullptr) return question;
  std::set<std::uint64_t> entries;
  const Streams streams(result);
  for (const reports::OpIndex i : anomaly->ops) {
    const reports::Operation& op = result.history.op(i);
    // For a read, `op.place` is only the last entry that the node had applied.
    if (question.has_log && op.log_position.present() && op.Writes()) {
      // Only the log of one group is followed. If the key moved during the
      // write, the group of the entry is unknown.
      const std::uint32_t owner = streams.GroupOf(op.key, op.return_ns);
      const GroupId group = std::max(GroupId(owner), kFirstDataGroup);
      if (entries.empty()) question.group = group;
      if (group == question.group &&
          owner == streams.GroupOf(op.key, op.call_ns)) {
        entries.insert(op.log_position.entry());
      }
    }
    question.calls.push_back(
        {.client = op.client,
         .node = ParseNodeName(result.history.name(op.node)),
         .from = op.call_ns,
         .to = op.return_ns == reports::kNeverNs ? op.call_ns + kSecond
                                                 : op.return_ns});
  }
  question.log_indexes.assign(entries.begin(), entries.end());
  return question;
}

}  // namespace wringer::sim

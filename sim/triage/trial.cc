#include "sim/triage/trial.h"

#include <algorithm>
#include <cstring>
#include <type_traits>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "reports/report/from_history.h"
#include "sim/triage/signature.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {
namespace {

static_assert(std::is_trivially_copyable_v<TrialMetrics>);

bool HasDataToCheck(const Verdict& verdict) {
  return verdict.rules_without_data.empty() &&
         absl::c_any_of(verdict.checks, [](const reports::CheckResult& check) {
           return check.holds() ||
                  check.status == reports::CheckStatus::kViolated;
         });
}

// See TargetFailure::severity. 0 for other violations.
std::int64_t LimitMissSeverity(const JudgedRun& run,
                               const Violation& violation) {
  const ServiceLevel& level = run.verdict.service_level;
  switch (violation.rule) {
    case Rule::kExpectAvailability:
      return 1'000'000 - std::int64_t{level.worst_window.availability_ppm};
    case Rule::kExpectLatency:
      return level.latency_above_limit.value_or(0);
    case Rule::kExpectThroughput:
      return std::int64_t(*run.scenario.expect.throughput.min -
                          level.throughput.per_second);
    case Rule::kExpectWriteOutage:
    case Rule::kExpectReadOutage:
    case Rule::kExpectLag:
      return violation.time.length();
    default:
      return 0;
  }
}

// Without load and data, the run would be inconclusive once the bug is fixed. A
// stuck cluster shows violations that do not come from the bug.
bool CanReplaceOriginal(const JudgedRun& run, const Violation& found,
                        const TargetFailure& target) {
  const Verdict& verdict = run.verdict;
  return found.waived == target.waived &&
         Matches(ExactPattern(target.signature), found) &&
         (!target.has_data || HasDataToCheck(verdict)) &&
         (!target.is_root_violation ||
          &found == verdict.principal_violation()) &&
         (target.stuck || !verdict.HasViolation(Info(Rule::kSettles).id)) &&
         (!target.has_load || CountLoad(run.result).called() > 0);
}

void AddWitnessOperations(const RunResult& result, const Violation& found,
                          Trial* trial) {
  const Nanos at = found.time.to_ns;
  if (at < result.load_ended)
    trial->detected_in_load_at = std::max<Nanos>(0, at);
  trial->detected_at = at;
  if (const LostValue* const lost = found.lost_value())
    trial->lost_at = lost->node_stopped_at;
  const reports::Finding* const anomaly = found.anomaly();
  if (anomaly == nullptr) return;
  std::uint64_t key = 0;
  if (!anomaly->key_text.empty() &&
      absl::SimpleAtoi(anomaly->key_text.substr(1), &key))
    trial->witness_key = key;
  for (const reports::OpIndex op : anomaly->ops)
    trial->witness_ops.push_back(result.history.op(op).op_id);
}

}  // namespace

WriteCost WriteCostOf(const RunResult& result) {
  WriteCost write_cost;
  std::vector<Nanos> writes;
  for (const reports::Operation& op : result.history.ops()) {
    if (op.WriteAcknowledged()) writes.push_back(op.return_ns - op.call_ns);
  }
  for (const reports::Transaction& txn : result.history.transactions()) {
    if (txn.outcome != reports::Outcome::kOk || txn.ReadsOnly()) continue;
    writes.push_back(txn.return_ns - txn.call_ns);
  }
  write_cost.writes = writes.size();
  if (!writes.empty()) {
    const auto middle =
        writes.begin() + static_cast<std::ptrdiff_t>(writes.size() / 2);
    std::nth_element(writes.begin(), middle, writes.end());
    write_cost.median_latency = *middle;
  }
  if (const auto longest =
          LongestOutageOf(result, Streams(result), /*reads=*/false))
    write_cost.longest_outage = longest->time.length();
  const Nanos end = result.load_ended;
  for (const auto& leader : reports::LeadersOf(result.history, end)) {
    write_cost.has_leader = true;
    write_cost.lost_leader |= leader.to_ns > 0 && leader.to_ns < end;
  }
  return write_cost;
}

bool HasTargetFailure(const Verdict& verdict) {
  const Violation* const principal = verdict.principal_violation();
  return principal != nullptr && principal->rule != Rule::kExpectMarks &&
         principal->rule != Rule::kSometimes;
}

TargetFailure TargetFailureOf(const JudgedRun& run) {
  const Violation& principal = *run.verdict.principal_violation();
  const Signature signature = SignatureOf(principal);
  // MakePrincipal may have changed the order of run.verdict.
  const bool may_be_reordered = FailingSignatures(run.verdict).size() > 1;
  return {.signature = signature,
          .waived = principal.waived,
          .is_root_violation =
              !may_be_reordered ||
              SignatureOf(Judge(run.scenario, run.result)) == signature,
          .stuck = run.verdict.HasViolation(Info(Rule::kSettles).id),
          .has_load = CountLoad(run.result).called() > 0,
          .has_data = HasDataToCheck(run.verdict),
          .severity = LimitMissSeverity(run, principal),
          .may_be_premature =
              principal.Get<Invariant>() != nullptr &&
              run.scenario.workload.clients == 0 &&
              principal.time.from_ns >=
                  run.result.liveness.healed_at + run.scenario.run.settle};
}

Trial TrialOf(const JudgedRun& run, const TargetFailure& target) {
  const Verdict& verdict = run.verdict;
  const Violation* found = FindMatch(target.signature, verdict);
  if (found != nullptr && 2 * LimitMissSeverity(run, *found) < target.severity)
    found = nullptr;
  // The limits of [expect] were chosen for the original design.
  const auto fails = [](const Violation& violation) {
    return !violation.waived &&
           Info(violation.rule).kind != RuleKind::kExpectation;
  };
  const auto violated = [](const reports::CheckResult& check) {
    return check.status == reports::CheckStatus::kViolated;
  };
  Trial trial{TrialMetrics{
      .shows_failure = found != nullptr,
      .can_replace_original =
          found != nullptr && CanReplaceOriginal(run, *found, target),
      .passes = FindMatch({target.signature.rule}, verdict) == nullptr &&
                !verdict.inconclusive &&
                absl::c_none_of(verdict.violations, fails),
      .all_checks_hold = absl::c_none_of(verdict.checks, violated),
      .events = run.result.events,
      .operations = run.result.metrics.operations.ok,
      .write_cost = WriteCostOf(run.result)}};
  if (found != nullptr) AddWitnessOperations(run.result, *found, &trial);
  for (const LedgerEntry& entry : run.result.ledger.entries()) {
    if (!entry.fired) continue;
    trial.fired_faults[entry.fault.id] = {
        entry.fired_at, entry.verdict() == FaultVerdict::kEffective};
  }
  return trial;
}

// The figures, then a line "ID" for each operation and "AT EFFECTIVE ID" for
// each fault.
std::string EncodeTrial(const Trial& trial) {
  const TrialMetrics& figures = trial;
  std::string bytes(reinterpret_cast<const char*>(&figures), sizeof(figures));
  for (const std::uint64_t id : trial.witness_ops)
    absl::StrAppend(&bytes, id, "\n");
  for (const auto& [id, fault] : trial.fired_faults)
    absl::StrAppend(&bytes, fault.at, " ", fault.effective, " ", id, "\n");
  return bytes;
}

Trial DecodeTrial(Slice bytes) {
  TrialMetrics figures;
  std::memcpy(&figures, bytes.data(), sizeof(figures));
  Trial trial{figures};
  for (const Slice line :
       absl::StrSplit(bytes.substr(sizeof(figures)), '\n', absl::SkipEmpty())) {
    const std::vector<Slice> words =
        absl::StrSplit(line, absl::MaxSplits(' ', 2));
    if (words.size() == 1) {
      WR_CHECK(absl::SimpleAtoi(line, &trial.witness_ops.emplace_back()));
      continue;
    }
    FiredFault& fault = trial.fired_faults[std::string(words[2])];
    WR_CHECK(absl::SimpleAtoi(words[0], &fault.at));
    fault.effective = words[1] == "1";
  }
  return trial;
}

}  // namespace wringer::sim

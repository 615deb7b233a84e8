#include "sim/verdict/expectations.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

struct KeyRules {
  std::vector<Rule> rules;
  // The judge reports these rules only if they are violated.
  bool holds_unless_reported = false;
};

KeyRules SessionRules(const SessionGuarantees& sessions) {
  KeyRules asked;
  for (const auto& [wanted, rule] :
       {std::pair(sessions.read_your_writes, Rule::kReadYourWrites),
        std::pair(sessions.monotonic_reads, Rule::kMonotonicReads),
        std::pair(sessions.monotonic_writes, Rule::kMonotonicWrites),
        std::pair(sessions.writes_follow_reads, Rule::kWritesFollowReads)}) {
    if (wanted) asked.rules.push_back(rule);
  }
  return asked;
}

KeyRules RulesOfKey(Slice key, const ExpectSpec& expect) {
  using enum Rule;
  if (key == "sessions") return SessionRules(expect.sessions);
  if (key == "consistency") {
    // In the order of the enum Consistency.
    constexpr Rule kRules[] = {kLinearizable, kRegular, kConvergence,
                               kPhantoms};
    return {{kRules[std::size_t(*expect.consistency)]}};
  }
  const std::pair<Slice, KeyRules> keys[] = {
      {"lost_acks", {{kLostAcks}, expect.lost_acks > 0u}},
      {"isolation", {{kTransactions}}},
      {"staleness", {{kStaleness}}},
      {"also", {{}, true}},
      {"converges", {{kSettlesInTime, kConvergence}}},
      {"survives", {{kSurvives}, true}},
      {"recovers_under_load", {{kMetastable}, true}},
      {"serves", {{kAvailable}}},
      {"nodes_recover", {{kNodesRecover}, !expect.nodes_recover}},
      {"queue_order", {{kWorkload}}},
      {"tolerates_loss_of",
       {{kNodeLoss},
        expect.tolerates_loss_of && expect.tolerates_loss_of->empty()}},
      {"crashes", {{kNoHalt}, true}},
      {"availability", {{kExpectAvailability}}},
      {"write_outage", {{kExpectWriteOutage}}},
      {"read_outage", {{kExpectReadOutage}}},
      {"latency", {{kExpectLatency}}},
      {"throughput", {{kExpectThroughput}}},
      {"lag", {{kExpectLag}}},
      {"disk_free", {{kExpectSpace}}},
      {"marks", {{kExpectMarks}}}};
  const auto row = absl::c_find_if(
      keys, [key](const auto& one) { return one.first == key; });
  WR_CHECK_MSG(row != std::end(keys), std::string(key));
  return row->second;
}

ExpectationResult::Status StatusOfExpectation(const RuleResult& result) {
  if (result.waiver == Waiver::kScenario)
    return ExpectationResult::Status::kHeld;
  if (!result.tested()) return ExpectationResult::Status::kUnjudged;
  return result.status == RuleStatus::kHeld
             ? ExpectationResult::Status::kHeld
             : ExpectationResult::Status::kViolated;
}

ExpectationResult ResultOfKey(Slice key, const ExpectSpec& expect,
                              const Verdict& verdict) {
  using enum ExpectationResult::Status;
  const bool ended = verdict.recovery != Recovery::kNotTested;
  if (key == "violation") {
    return {key, verdict.expected_seen ? kHeld : ended ? kViolated : kUnjudged};
  }
  const KeyRules asked = RulesOfKey(key, expect);
  ExpectationResult worst{
      key, asked.holds_unless_reported && ended ? kHeld : kUnjudged};
  for (const RuleResult& result : verdict.rules) {
    if (!absl::c_linear_search(asked.rules, result.rule)) continue;
    const ExpectationResult::Status status = StatusOfExpectation(result);
    if (!worst.decided_by || status == kViolated ||
        (status == kUnjudged && worst.status == kHeld)) {
      worst = {key, status, result};
    }
  }
  return worst;
}

}  // namespace

std::vector<ExpectationResult> ResultsOfExpectations(const Scenario& scenario,
                                                     const Verdict& verdict) {
  const ScenarioSource& source = scenario.source;
  std::vector<Slice> keys = NonDefaultExpectKeys(scenario.expect);
  // Generated runs set the first three themselves. The others may be written
  // with their default value.
  for (const Slice key :
       {"also", "survives", "recovers_under_load", "serves", "nodes_recover"}) {
    const bool written = source.IsWritten(absl::StrCat("expect.", key));
    if (source.generated && !written) std::erase(keys, key);
    if (written && key != "also" && !absl::c_linear_search(keys, key)) {
      keys.push_back(key);
    }
  }
  std::vector<ExpectationResult> results;
  for (const Slice key : keys) {
    results.push_back(ResultOfKey(key, scenario.expect, verdict));
  }
  for (const Slice key : source.dropped_expectations) {
    results.push_back({key, ExpectationResult::Status::kUnjudged});
  }
  return results;
}

bool WasCutShort(const LedgerEntry& entry, const RunResult& result) {
  return entry.fault.duration && entry.ended_at >= result.load_ended &&
         entry.ended_at - entry.fired_at < entry.fault.duration->low;
}

const ExpectationResult* UntestedGuarantee(const Scenario& scenario,
                                           const Verdict& verdict) {
  std::vector<Slice> stated = NonDefaultExpectKeys(scenario.expect);
  // These differ from their defaults only when they turn a check off.
  std::erase(stated, "survives");
  std::erase(stated, "recovers_under_load");
  for (const ExpectationResult& one : verdict.expectations) {
    // Every campaign also has runs with a full ending.
    if (scenario.run.ending == Ending::kShort && one.decided_by &&
        Info(one.decided_by->rule).kind == RuleKind::kLiveness) {
      continue;
    }
    if (one.status == ExpectationResult::Status::kUnjudged && one.decided_by &&
        one.decided_by->status == RuleStatus::kUntested &&
        ClassOfExpectation(one.key) == ExpectationClass::kGuarantee &&
        absl::c_linear_search(stated, one.key))
      return &one;
  }
  return nullptr;
}

}  // namespace wringer::sim

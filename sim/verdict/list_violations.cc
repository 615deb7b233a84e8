#include "sim/verdict/list_violations.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/scenario/system_schema.h"
#include "sim/verdict/safety_rules.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

// The time since the boot at which the node last started.
Nanos LastStart(const RunResult& result, NodeId node) {
  Nanos at = 0;
  for (const reports::NodeEvent& event : result.history.node_events()) {
    if (event.kind == reports::NodeEventKind::kUp && event.ns > 0 &&
        result.history.name(event.node) == Slice(NodeName(node))) {
      at = result.load_began + event.ns;
    }
  }
  return at;
}

std::vector<PrintedLine> OutputSinceLastStart(const RunResult& result) {
  Nanos first_fault = kNever;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.fired) first_fault = std::min(first_fault, entry.fired_at);
  }
  const Nanos since =
      result.load_began + (first_fault == kNever ? 0 : first_fault);
  std::set<Slice> usual;
  std::map<NodeId, Nanos> starts;
  std::vector<PrintedLine> lines;
  for (const LogEntry& entry : result.log.entries()) {
    if (entry.first_at < since) usual.insert(entry.pattern);
    if (IsClient(entry.node) ||
        entry.first_line.starts_with(kHarnessLinePrefix))
      continue;
    if (!starts.contains(entry.node))
      starts[entry.node] = LastStart(result, entry.node);
    if (entry.last_at < starts[entry.node]) continue;
    lines.push_back(
        {entry.node, entry.pattern, !usual.contains(entry.pattern)});
  }
  return lines;
}

// What tells two violations with the same id apart.
auto DeduplicationKey(const Violation& violation) {
  const CheckEvidence* const found = violation.Get<CheckEvidence>();
  const LostValue* const lost = violation.lost_value();
  return std::tuple(found != nullptr ? Slice(found->workload_check) : Slice(),
                    found != nullptr ? found->origin : std::nullopt,
                    lost != nullptr ? FateName(lost->fate) : Slice(),
                    Slice(violation.limit));
}

class ViolationList {
 public:
  ViolationList(const Scenario& scenario, const RunResult& result,
                Verdict* verdict)
      : scenario_(scenario),
        expect_(scenario.expect),
        result_(result),
        verdict_(*verdict),
        servers_(ReplicasOf(scenario).size()),
        lost_values_(TraceLostValues(result, verdict->checks, servers_)) {}

  void Fill() {
    bool has_outage = false;
    for (const RuleResult& result : verdict_.rules) {
      if (result.status != RuleStatus::kViolated) continue;
      if (result.Get<CheckEvidence>() != nullptr) {
        AddAnomalies(result);
        continue;
      }
      if (result.waiver || FollowsCrash(result)) continue;
      if (IsAboutOutage(result.rule) && std::exchange(has_outage, true))
        continue;
      Violation violation{result};
      violation.id = std::string(Info(result.rule).id);
      violation.waived = IsNamed(violation.id);
      Locate(&violation);
      if (IsAboutOutage(result.rule))
        violation.output = OutputSinceLastStart(result_);
      if (result.rule == Rule::kExpectLatency) {
        AddMissedLatencyLimits(std::move(violation));
      } else {
        Add(std::move(violation));
      }
    }
    absl::c_stable_partition(verdict_.violations,
                             [](const Violation& one) { return !one.waived; });
  }

 private:
  void AddMissedLatencyLimits(Violation violation) {
    const ServiceLevel& level = verdict_.service_level;
    const LatencySpec& spec = expect_.latency;
    for (const auto& [name, measured, limit] :
         {std::tuple("p50", level.p50, spec.p50),
          std::tuple("p99", level.p99, spec.p99),
          std::tuple("max", level.max_latency, spec.max)}) {
      violation.limit = name;
      if (limit && measured > *limit) Add(violation);
    }
  }

  // True if the scenario says that this violation may appear.
  bool IsNamed(const std::string& id) const {
    return expect_.violation == id || absl::c_linear_search(expect_.also, id);
  }

  Nanos end() const { return result_.ended_at - result_.load_began; }

  // A crash or a sanitizer's report is followed at once by the exit of the same
  // program.
  bool FollowsCrash(const RuleResult& result) {
    const Halt* const halt = result.Get<Halt>();
    if (halt == nullptr || halt->is_sanitizer_report) return false;
    const auto precedes = [halt](const Halt& other) {
      return other.node == halt->node && halt->at - other.at < kMillisecond;
    };
    const Halt* const before = std::exchange(last_halt_, halt);
    return (before != nullptr && precedes(*before)) ||
           absl::c_any_of(result_.halts, [&](const Halt& other) {
             return other.is_sanitizer_report && other.at <= halt->at &&
                    precedes(other);
           });
  }

  reports::Interval TimeOfLimit(Rule rule) const {
    const ServiceLevel& level = verdict_.service_level;
    const std::optional<Nanos>& window = expect_.availability.window;
    if (rule == Rule::kExpectAvailability && window)
      return {level.worst_window.from_ns, level.worst_window.from_ns + *window};
    if (rule == Rule::kExpectWriteOutage) return level.write_outage.time;
    if (rule == Rule::kExpectReadOutage) return level.read_outage.time;
    if (rule == Rule::kExpectThroughput) return level.throughput.window;
    if (rule == Rule::kExpectLag) return level.worst_lag.time;
    return {result_.load_ended, result_.load_ended};
  }

  // Sets the time and the node.
  void Locate(Violation* violation) const {
    const auto set = [&](Nanos at, NodeId node) {
      violation->time = {std::min(at, end()), std::min(at, end())};
      violation->node = node;
    };
    set(end(), kNoNode);
    if (const reports::Finding* const anomaly = violation->anomaly()) {
      set(anomaly->at_ns, kNoNode);
    } else if (const OracleViolation* const found =
                   violation->Get<OracleViolation>()) {
      set(found->at, found->node);
    } else if (const Invariant* const broken = violation->Get<Invariant>()) {
      set(broken->failure->at, broken->failure->node);
    } else if (const Halt* const halt = violation->Get<Halt>()) {
      set(halt->at, halt->node);
    } else if (const UnreadyNode* const unready =
                   violation->Get<UnreadyNode>()) {
      set(end(), unready->node);
    } else if (const Leak* const leak = violation->Get<Leak>()) {
      set(end(), leak->node);
    } else if (const LastingMode* const mode = violation->Get<LastingMode>()) {
      set(mode->to, mode->node);
    } else if (const auto* const outage = violation->Get<TestedOutage>()) {
      violation->time = outage->suspicion().time;
    } else if (Info(violation->rule).kind == RuleKind::kExpectation) {
      violation->time = TimeOfLimit(violation->rule);
    }
  }

  // Lower is easier. The easiest anomaly names its write, and a client of the
  // load has noticed it.
  int ReadabilityCost(const reports::Finding& finding) const {
    const bool has_victim = finding.missed_write != reports::kNoOp;
    const int effort = has_victim ? 0 : 2;
    if (finding.proof_op == reports::kNoOp) return effort + 2;
    const reports::Operation& proof = result_.history.op(finding.proof_op);
    // A client cannot see that a delete was lost if the key has no value.
    if (has_victim && !proof.found &&
        result_.history.op(finding.missed_write).kind ==
            reports::OpKind::kDelete) {
      return effort + 2;
    }
    const bool of_load = proof.client <= scenario_.workload.clients;
    return effort + (proof.ObservesVersion() && of_load ? 0 : 1);
  }

  std::optional<PhantomOrigin> OriginOf(const reports::Finding& finding) const {
    if (finding.kind != reports::FindingKind::kPhantom ||
        finding.proof_op == reports::kNoOp || TraitsOf(scenario_).white_box) {
      return std::nullopt;
    }
    if (finding.missed_write == reports::kNoOp) return PhantomOrigin::kNoWrite;
    const reports::Operation& write = result_.history.op(finding.missed_write);
    if (write.key != finding.key) return PhantomOrigin::kOtherKey;
    return write.outcome == reports::Outcome::kFail || write.WasRefused()
               ? PhantomOrigin::kFailedWrite
               : PhantomOrigin::kNoWrite;
  }

  // One piece of evidence for each fate. It is about a write that has this
  // fate, if the check has such an example. `findings` has the easiest first.
  std::vector<CheckEvidence> EvidenceByFate(
      CheckEvidence evidence,
      const std::vector<const reports::Finding*>& findings) const {
    std::vector<CheckEvidence> all;
    for (const LostValue& value : lost_values_) {
      const Slice fate = FateName(value.fate);
      const auto has_fate = [fate](const CheckEvidence& one) {
        return FateName(one.lost_value->fate) == fate;
      };
      if (absl::c_any_of(all, has_fate)) continue;
      all.push_back(evidence);
      all.back().lost_value = value;
      for (const reports::Finding* finding : findings) {
        if (finding->kind != evidence.finding->kind) continue;
        auto traced = TraceLostValue(result_, *finding, servers_);
        if (!traced || FateName(traced->fate) != fate) continue;
        all.back().finding = *finding;
        all.back().lost_value = std::move(traced);
        break;
      }
    }
    if (all.empty()) all.push_back(std::move(evidence));
    return all;
  }

  // One for each kind of anomaly, in the order in which the check found them.
  std::vector<CheckEvidence> AnomaliesOf(const RuleResult& result) const {
    const reports::CheckResult& check = *verdict_.CheckOf(result);
    CheckEvidence evidence = *result.Get<CheckEvidence>();
    if (check.id == ShortName(Rule::kWorkload))
      evidence.workload_check = check.name;
    if (check.findings.empty()) return {evidence};
    std::vector<const reports::Finding*> by_effort;
    for (const reports::Finding& one : check.findings)
      by_effort.push_back(&one);
    absl::c_stable_sort(by_effort, [this](const auto* a, const auto* b) {
      return ReadabilityCost(*a) < ReadabilityCost(*b);
    });
    std::vector<CheckEvidence> all;
    std::set<std::pair<reports::FindingKind, std::optional<PhantomOrigin>>>
        kinds;
    for (const reports::Finding& first : check.findings) {
      evidence.origin = OriginOf(first);
      if (!kinds.emplace(first.kind, evidence.origin).second) continue;
      evidence.finding = **absl::c_find_if(by_effort, [&](const auto* one) {
        return one->kind == first.kind && OriginOf(*one) == evidence.origin;
      });
      if (first.kind == reports::FindingKind::kLostAck) {
        absl::c_move(EvidenceByFate(evidence, by_effort),
                     std::back_inserter(all));
      } else {
        all.push_back(evidence);
      }
    }
    return all;
  }

  void AddAnomalies(const RuleResult& result) {
    // A violation that the design allows is listed only if the scenario looks
    // for one.
    const bool listed = !result.waiver || expect_.violation;
    if (!listed && result.rule != Rule::kLostAcks) return;
    // A limit of [expect] holds even if the violation itself is expected.
    const bool is_limit =
        result.rule == Rule::kStaleness ||
        (result.rule == Rule::kLostAcks && expect_.lost_acks.value_or(0) > 0);
    for (CheckEvidence& evidence : AnomaliesOf(result)) {
      Violation violation{result};
      violation.id = evidence.finding
                         ? ViolationIdOf(evidence.finding->kind)
                         : ViolationIdOf(*verdict_.CheckOf(result));
      violation.evidence = std::move(evidence);
      violation.waived = result.waiver || (IsNamed(violation.id) && !is_limit);
      Locate(&violation);
      if (listed) {
        Add(std::move(violation));
      } else if (!verdict_.permitted_loss) {
        verdict_.permitted_loss = std::move(violation);
      }
    }
  }

  // Two checks may find the same violation. It is waived only if it is waived
  // for both.
  void Add(Violation violation) {
    std::vector<Violation>& all = verdict_.violations;
    // Each assertion is listed once, and explains nothing.
    if (violation.Get<Invariant>() != nullptr)
      return all.push_back(std::move(violation));
    const auto known = absl::c_find_if(all, [&](const Violation& one) {
      return one.id == violation.id &&
             DeduplicationKey(one) == DeduplicationKey(violation) &&
             one.Get<Halt>() == nullptr && one.Get<Invariant>() == nullptr;
    });
    if (known != all.end()) {
      if (known->waived && !violation.waived) *known = std::move(violation);
      return;
    }
    const auto place = absl::c_find_if(all, [&](const Violation& other) {
      return other.id != violation.id && Explains(violation, other);
    });
    all.insert(place, std::move(violation));
  }

  // True if `cause` must be listed before `effect`. A lost write causes stale
  // reads. A program that has exited causes an outage, unfinished work, or a
  // later false assertion.
  bool Explains(const Violation& cause, const Violation& effect) const {
    if (cause.id == kLostAckId) return effect.Get<CheckEvidence>() != nullptr;
    if (cause.Get<Halt>() == nullptr || TraitsOf(scenario_).white_box)
      return false;
    if (effect.rule == Rule::kAlways)
      return effect.time.to_ns > cause.time.to_ns;
    return IsAboutOutage(effect.rule) || effect.rule == Rule::kInTheEnd;
  }

  const Scenario& scenario_;
  const ExpectSpec& expect_;
  const RunResult& result_;
  Verdict& verdict_;
  const std::size_t servers_;
  const std::vector<LostValue> lost_values_;  // one for each cause
  const Halt* last_halt_ = nullptr;
};

}  // namespace

void ListViolations(const Scenario& scenario, const RunResult& result,
                    Verdict* verdict) {
  ViolationList(scenario, result, verdict).Fill();
}

}  // namespace wringer::sim

#include "sim/campaign/compare/compared_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "engine/base/mul_div.h"
#include "reports/compare/measure_history.h"
#include "reports/report/check_labels.h"
#include "sim/campaign/compare/test_conditions.h"
#include "sim/explain/liveness_messages.h"
#include "sim/explain/service_level_messages.h"
#include "sim/explain/verdict_messages.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/regions.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/safety_rules.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {
namespace {

using reports::CheckResult;
using reports::ComparedRun;
using reports::GuaranteeState;
using reports::kNoValue;
using reports::Measure;

GuaranteeState StateOf(reports::CheckStatus status) {
  switch (status) {
    case reports::CheckStatus::kHolds:
      return GuaranteeState::kHolds;
    case reports::CheckStatus::kViolated:
      return GuaranteeState::kViolated;
    case reports::CheckStatus::kInconclusive:
      return GuaranteeState::kUndecided;
    case reports::CheckStatus::kNotApplicable:
      break;
  }
  return GuaranteeState::kUntested;
}

void FillGuarantees(const Scenario& scenario, const RunResult& result,
                    ComparedRun* run) {
  for (const CheckResult& check : MeasureGuarantees(scenario, result)) {
    const auto place = reports::FindGuarantee(check.id);
    if (!place) continue;
    const GuaranteeState state = StateOf(check.status);
    run->guarantees[*place] = state;
    if (check.id == reports::kLostAcksCheck &&
        state != GuaranteeState::kUntested) {
      run->values[std::size_t(Measure::kLostAcks)] =
          static_cast<std::int64_t>(check.violations);
    }
  }
  // A scan is a read too, so a wrong scan violates linearizability. The setting
  // `consistency = "linearizable"` in [expect] has the same rule.
  const auto state_of = [run](Slice id) -> GuaranteeState& {
    return run->guarantees[*reports::FindGuarantee(id)];
  };
  if (state_of("scans") == GuaranteeState::kViolated) {
    state_of("linearizable") = GuaranteeState::kViolated;
  }
}

// The average `amount` per operation, times `scale`.
std::int64_t PerOperation(std::uint64_t amount, std::uint64_t of,
                          std::uint64_t scale) {
  if (of == 0) return kNoValue;
  return static_cast<std::int64_t>(MulDiv(amount, scale, of));
}

constexpr std::uint64_t kThousand = 1'000;
constexpr std::uint64_t kMillion = 1'000'000;

void MeasureCosts(const RunMetrics& metrics, ComparedRun* run) {
  const auto set = [run](Measure measure, std::int64_t value) {
    run->values[std::size_t(measure)] = value;
  };
  const LoadCounters& load = metrics.load;
  set(Measure::kMessages,
      PerOperation(load.messages, load.operations, kThousand));
  set(Measure::kNetwork, PerOperation(load.message_bytes, load.operations, 1));
  set(Measure::kSyncs, PerOperation(load.syncs, load.writes, kThousand));
  set(Measure::kDiskWritten,
      PerOperation(load.file_bytes_written, load.writes, 1));
  set(Measure::kWriteAmplification,
      PerOperation(load.device_bytes_written, load.value_bytes_written,
                   kThousand));
  set(Measure::kDeviceRead,
      PerOperation(load.device_bytes_read, load.operations, 1));
  set(Measure::kDeviceRequests,
      PerOperation(load.device_requests, load.operations, kThousand));
  set(Measure::kReadSpeed,
      PerOperation(load.device_bytes_read, std::uint64_t(load.device_read_time),
                   kSecond));
  set(Measure::kCacheHits,
      PerOperation(load.cache_hits, load.cache_hits + load.cache_misses,
                   kMillion));
  set(Measure::kDiskUsed, static_cast<std::int64_t>(metrics.disk_bytes_used));
}

// Splits the bytes that were written to files between the storage engines and
// the replicated logs. Without such a log, the engine keeps its own journal.
void SplitAmplification(const SystemTraits& traits, const LoadCounters& load,
                        ComparedRun* run) {
  if (!traits.white_box) return;
  const std::uint64_t engine =
      std::min(load.engine_bytes_written, load.file_bytes_written);
  run->values[std::size_t(Measure::kEngineAmplification)] =
      PerOperation(engine, load.value_bytes_written, kThousand);
  if (!traits.has_log) return;
  run->values[std::size_t(Measure::kLogAmplification)] = PerOperation(
      load.file_bytes_written - engine, load.value_bytes_written, kThousand);
}

// The utilization of a resource is that of its busiest instance.
void MeasureUtilization(const SystemTraits& traits, const LoadCounters& load,
                        ComparedRun* run) {
  constexpr Measure kOfResource[] = {
      Measure::kCpuBusy,          Measure::kDiskBusy,
      Measure::kNetworkBusy,      Measure::kEngineReadsBusy,
      Measure::kEngineWritesBusy, Measure::kSyncsBusy};
  for (const auto& [instance, busy] : load.busy_time) {
    const Resource resource = instance.first;
    // The code of other systems takes no simulated time.
    if (resource == Resource::kCpu && !traits.white_box) continue;
    if (resource == Resource::kSyncs && !traits.syncs_before_ack) continue;
    std::int64_t& most =
        run->values[std::size_t(kOfResource[std::size_t(resource)])];
    most = std::max(
        most,
        PerOperation(std::uint64_t(std::clamp<Nanos>(busy, 0, load.elapsed)),
                     std::uint64_t(load.elapsed), kMillion));
  }
}

// The longest time from a fault that hit a leader until its group had the next
// leader. If several faults hit it, the last one counts.
std::int64_t ElectionTime(const RunResult& result) {
  const reports::History& history = result.history;
  std::vector<reports::GroupRole> roles = history.group_roles();
  if (roles.empty()) {
    for (const reports::NodeEvent& event : history.node_events()) {
      roles.push_back({.ns = event.ns, .node = event.node, .role = event.kind});
    }
  }
  std::map<std::uint32_t, reports::GroupRole> leaders;  // by group
  std::int64_t longest = kNoValue;
  for (const reports::GroupRole& next : roles) {
    if (next.role != reports::NodeEventKind::kLeader) continue;
    reports::GroupRole& old =
        leaders.try_emplace(next.group, next).first->second;
    std::optional<Nanos> hit_at;
    for (const LedgerEntry& entry : result.ledger.entries()) {
      const auto is_leader = [&](NodeId node) {
        return NodeName(node) == history.name(old.node);
      };
      if (entry.verdict() == FaultVerdict::kEffective &&
          entry.fired_at >= old.ns && entry.fired_at < next.ns &&
          absl::c_any_of(entry.nodes, is_leader)) {
        hit_at = std::max(hit_at.value_or(entry.fired_at), entry.fired_at);
      }
    }
    if (hit_at) longest = std::max(longest, next.ns - *hit_at);
    old = next;
  }
  return longest;
}

// False for a masked fault, and for a pause or slow disk that could make no
// server seem dead.
bool CountsAsTestedFault(const LedgerEntry& entry) {
  constexpr Nanos kMinStall = 10 * kMillisecond;
  const FaultKind kind = entry.fault.kind;
  if (kind != FaultKind::kPause && kind != FaultKind::kSlowDisk) {
    return entry.verdict() != FaultVerdict::kMasked;
  }
  return entry.verdict() == FaultVerdict::kEffective &&
         !absl::c_all_of(entry.nodes, IsClient) &&
         (entry.ended_at < 0 || entry.ended_at - entry.fired_at >= kMinStall);
}

void CountFaults(const RunResult& result, ComparedRun* run) {
  std::string hits;
  for (const LedgerEntry& entry : result.ledger.entries()) {
    if (entry.fired && CountsAsTestedFault(entry)) {
      run->fired_fault_kinds |= FaultKindBit(entry.fault.kind);
    }
    ++run->faults_planned;
    run->faults_effective +=
        entry.verdict() == FaultVerdict::kEffective ? 1u : 0u;
    absl::StrAppend(&hits, entry.fault.id, " ", entry.target, " ",
                    entry.fired_at, "\n");
  }
  run->fault_targets_hash = Hash64(hits);
}

// The scenario as far as it says what its user needs. The other entries of
// [expect] describe one design.
Scenario WithRequirementsOnly(Scenario scenario) {
  ExpectSpec& expect = scenario.expect;
  expect.violation.reset();
  expect.also.clear();
  expect.marks.clear();
  expect.survives = true;
  return scenario;
}

std::string TextOf(const JudgedRun& run, const Violation& violation) {
  return absl::StrCat(violation.id, ": ", SummaryOf(run, violation));
}

// Returns a failure that rules out any design: a guarantee of the design itself
// is broken, or the run exceeded its limits. Returns "" if there is none.
// `run`: judged without [expect].
std::string DisqualifyingFailure(const JudgedRun& run) {
  for (const Violation& broken : run.verdict.violations) {
    const Rule rule = broken.rule;
    // The first three are in ComparedRun::dead. A lock without fencing tokens
    // is the guarantee "fencing" of the comparison.
    const bool no_bug =
        rule == Rule::kSurvives || rule == Rule::kServes ||
        rule == Rule::kMetastable ||
        (rule == Rule::kFencing && !run.scenario.workload.fencing) ||
        broken.id == ViolationIdOf(reports::FindingKind::kLateConvergence) ||
        // Faults that were drawn for another design may exceed this one's.
        (run.scenario.source.generated && TraitsOf(run.scenario).white_box &&
         Info(rule).kind == RuleKind::kLiveness);
    // We do not know what another system guarantees, so we only measure it.
    const bool measured = broken.Get<CheckEvidence>() != nullptr &&
                          !TraitsOf(run.scenario).white_box;
    if (!broken.waived && !no_bug && !measured) return TextOf(run, broken);
  }
  if (run.scenario.source.generated) return "";
  if (run.result.end_reason == RunEnd::kEventLimit) {
    return "the run exceeded its event limit";
  }
  const std::vector<NodeId>& refusing = run.result.halted_by_corruption;
  if (!refusing.empty() && !TraitsOf(run.scenario).syncs_its_store) {
    return absl::StrCat(NodeName(refusing[0]),
                        " stopped permanently: its storage engine never syncs");
  }
  return "";
}

// Notes a guarantee or limit of [expect] that the run broke, or else one that
// it could not decide.
void RecordUnmetRequirement(const JudgedRun& run, ComparedRun* compared) {
  for (const Violation& broken : run.verdict.violations) {
    const bool limit = Info(broken.rule).kind == RuleKind::kExpectation;
    const bool told = !compared->defect.empty() || !compared->dead.empty();
    if (broken.waived || (told && !limit)) continue;
    compared->unmet_expectation =
        limit ? SummaryOf(run, broken) : TextOf(run, broken);
    return;
  }
  for (const RuleResult& result : run.verdict.rules) {
    if (result.status != RuleStatus::kUndecided || result.waiver) continue;
    if (run.verdict.CheckOf(result) != nullptr) {
      const CheckResult& check = *run.verdict.CheckOf(result);
      compared->unmet_expectation =
          absl::StrCat(reports::CheckLabelsOf(check).property, ": undecided, ",
                       check.summary);
      return;
    }
    if (Info(result.rule).kind == RuleKind::kExpectation ||
        result.rule == Rule::kFaultsAreSeen) {
      const reports::VerdictLine line = ServiceLevelLine(run, result);
      compared->unmet_expectation = absl::StrCat(line.name, ": ", line.text);
      compared->expectation_unmeasured =
          run.verdict.service_level.unmeasured.contains(result.rule);
      return;
    }
  }
}

// Uses the judge of `wringer run`: first without [expect], so that all designs
// have the same rules, and then with the user's needs.
void FillVerdicts(const Scenario& scenario, const RunResult& result,
                  ComparedRun* run) {
  Scenario plain = scenario;
  plain.expect = {};
  const Verdict by_design = Judge(plain, result);
  run->defect = DisqualifyingFailure({plain, result, by_design});
  run->dead = WhyNotRecovered({plain, result, by_design});
  for (const std::size_t step : by_design.missed_steps) {
    absl::StrAppend(&run->missed_steps, run->missed_steps.empty() ? "" : ",",
                    scenario.faults.timeline[step].id);
  }
  const Scenario needs = WithRequirementsOnly(scenario);
  if (needs.expect == plain.expect) return;
  RecordUnmetRequirement({needs, result, Judge(needs, result)}, run);
}

// Measures availability from `steady_from` to `clients_end`. With several
// groups, takes the worst value.
void MeasureAvailability(const Streams& streams, Nanos steady_from,
                         Nanos clients_end, ComparedRun* run) {
  for (const reports::StreamAvailability& stream : streams.all()) {
    const reports::ServiceAvailability& service = stream.service;
    std::int64_t& served = run->values[std::size_t(
        stream.is_read_stream ? Measure::kReadAvailability
                              : Measure::kWriteAvailability)];
    reports::Interval asked = service.load_interval();
    asked.to_ns = std::max(asked.from_ns, std::min(asked.to_ns, clients_end));
    if (steady_from < asked.to_ns) {
      asked.from_ns = std::max(asked.from_ns, steady_from);
    }
    const std::int64_t share =
        service.AvailabilityPpm(asked).value_or(service.TimeServedPpm(asked));
    served = served == kNoValue ? share : std::min(served, share);
  }
}

// Measures availability and the longest outages after start-up. Reads get no
// values if the clients tried none for a while, because all of them were
// waiting for writes.
void MeasureOutages(const RunResult& result, Nanos clients_end,
                    ComparedRun* run) {
  // A shorter silence is normal latency.
  constexpr Nanos kNoticeable = 100 * kMillisecond;
  const Streams streams(result);
  const Nanos steady_from =
      reports::SteadyState(result.history, {0, streams.end()}).from_ns;
  MeasureAvailability(streams, steady_from, clients_end, run);
  if (const auto writes =
          LongestOutageOf(result, streams, /*reads=*/false, steady_from)) {
    run->values[std::size_t(Measure::kWriteOutage)] = writes->time.length();
    run->ends_in_outage = writes->ongoing;
  }
  if (const auto reads =
          LongestOutageOf(result, streams, /*reads=*/true, steady_from)) {
    const Nanos length = reads->time.length();
    run->reads_blocked = reads->longest_blocked_time >=
                         std::max(length, steady_from) + kNoticeable;
    if (run->reads_blocked) {
      run->values[std::size_t(Measure::kReadAvailability)] = kNoValue;
    } else if (!reads->ongoing || run->ends_in_outage) {
      // Otherwise nothing would mark the value as a lower bound.
      run->values[std::size_t(Measure::kReadOutage)] = length;
    }
  }
}

// Numbers are decimal and end with a space. A text or a list begins with its
// length.
class RunEncoder {
 public:
  template <typename T>
  void Number(T& value) {
    absl::StrAppend(&text, static_cast<std::int64_t>(value), " ");
  }
  template <typename List>
  void Length(List& list) {
    absl::StrAppend(&text, list.size(), " ");
  }
  void Text(const std::string& value) {
    absl::StrAppend(&text, value.size(), " ", value);
  }

  std::string text;
};

class RunDecoder {
 public:
  explicit RunDecoder(Slice text) : rest_(text) {}

  template <typename T>
  void Number(T& value) {
    const std::size_t end = rest_.find(' ');
    std::int64_t number = 0;
    ok_ = ok_ && end != Slice::npos &&
          absl::SimpleAtoi(rest_.substr(0, end), &number);
    if (!ok_) return;
    rest_.remove_prefix(end + 1);
    value = static_cast<T>(number);
  }
  template <typename List>
  void Length(List& list) {
    std::size_t size = 0;
    Number(size);
    ok_ = ok_ && size <= rest_.size();
    if (ok_) list.resize(size);
  }
  void Text(std::string& value) {
    Length(value);
    if (!ok_) return;
    value = std::string(rest_.substr(0, value.size()));
    rest_.remove_prefix(value.size());
  }

  bool done() const { return ok_ && rest_.empty(); }

 private:
  Slice rest_;
  bool ok_ = true;
};

// Lists the fields once, for both directions.
template <typename Run, typename Coder>
void EncodeOrDecodeFields(Run& run, Coder* coder) {
  for (auto* number :
       {&run.seed, &run.digest, &run.faults_planned, &run.faults_effective,
        &run.fault_targets_hash, &run.fired_fault_kinds}) {
    coder->Number(*number);
  }
  for (auto* flag :
       {&run.expectation_unmeasured, &run.ends_in_outage, &run.reads_blocked}) {
    coder->Number(*flag);
  }
  for (auto& state : run.guarantees) coder->Number(state);
  for (auto& value : run.values) coder->Number(value);
  coder->Number(run.timeline.period_ns);
  for (auto* rates : {&run.timeline.reads, &run.timeline.writes}) {
    coder->Length(*rates);
    for (auto& rate : *rates) coder->Number(rate);
  }
  coder->Length(run.timeline.faults);
  for (auto& fault : run.timeline.faults) {
    coder->Text(fault.text);
    coder->Number(fault.from_ns);
    coder->Number(fault.to_ns);
  }
  for (auto* text :
       {&run.missed_steps, &run.unmet_expectation, &run.defect, &run.dead}) {
    coder->Text(*text);
  }
}

}  // namespace

ComparedRun MeasureDesign(const Scenario& scenario, std::uint64_t seed,
                          fiber::StackSlabCache* stacks) {
  ComparedRun run{.seed = seed};
  run.values.fill(kNoValue);
  RunOptions options;
  options.seed = seed;
  options.stack_cache = stacks;
  options.measures_usage = true;
  const auto result = Run(scenario, options);
  if (!result.ok()) {
    run.defect = std::string(result.status().message());
    return run;
  }
  run.digest = result->digest;
  FillVerdicts(scenario, *result, &run);
  FillGuarantees(scenario, *result, &run);
  const Nanos clients_end =
      result->metrics.finished_early
          ? reports::EndOfResponses(result->history, result->load_ended)
          : result->load_ended;
  MeasureOutages(*result, clients_end, &run);
  run.timeline = reports::MeasureTimeline(result->history, result->load_ended);
  reports::MeasureHistory(result->history, /*from_ns=*/0, clients_end,
                          TopologyOf(scenario) != nullptr ? kRegionCount : 0,
                          &run.values);
  MeasureCosts(result->metrics, &run);
  SplitAmplification(TraitsOf(scenario), result->metrics.load, &run);
  MeasureUtilization(TraitsOf(scenario), result->metrics.load, &run);
  run.values[std::size_t(Measure::kElectionTime)] = ElectionTime(*result);
  run.values[std::size_t(Measure::kCatchUpTime)] =
      result->metrics.catch_up_time.value_or(kNoValue);
  if (const auto& lost = result->metrics.lost_to_conflicts) {
    run.values[std::size_t(Measure::kConflicts)] =
        static_cast<std::int64_t>(*lost);
  }
  run.values[std::size_t(Measure::kConvergenceTime)] =
      result->converged_after.value_or(kNoValue);
  CountFaults(*result, &run);
  return run;
}

std::string EncodeComparedRun(const ComparedRun& run) {
  RunEncoder encoder;
  EncodeOrDecodeFields(run, &encoder);
  return std::move(encoder.text);
}

absl::StatusOr<ComparedRun> DecodeComparedRun(const std::string& text) {
  ComparedRun run;
  RunDecoder decoder(text);
  EncodeOrDecodeFields(run, &decoder);
  if (!decoder.done() ||
      std::ranges::max(run.guarantees) > GuaranteeState::kUndecided) {
    return absl::DataLossError("a worker returned an invalid result");
  }
  return run;
}

}  // namespace wringer::sim

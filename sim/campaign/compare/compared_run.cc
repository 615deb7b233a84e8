#include "sim/campaign/compare/compared_run.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/hash.h"
#include "reports/compare/measure_history.h"
#include "reports/report/check_labels.h"
#include "sim/campaign/compare/tested.h"
#include "sim/explain/liveness_messages.h"
#include "sim/explain/service_level_words.h"
#include "sim/explain/verdict_words.h"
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

// How many numbers EncodeComparedRun writes before the texts: seed, digest,
// five fault fields, four flags, the lengths of the first two texts,
// guarantees and measures.
constexpr std::size_t kNumbers =
    14 + reports::kGuaranteeCount + reports::kMeasureCount;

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
    if (check.id == "lost-acks" && state != GuaranteeState::kUntested) {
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
  return static_cast<std::int64_t>(amount * scale / of);
}

void MeasureCosts(const RunMetrics& metrics, ComparedRun* run) {
  constexpr std::uint64_t kThousand = 1'000;
  const auto set = [run](Measure measure, std::int64_t value) {
    run->values[std::size_t(measure)] = value;
  };
  const LoadWork& load = metrics.load;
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
  set(Measure::kDiskUsed, static_cast<std::int64_t>(metrics.disk_bytes_used));
}

// True if the last role of a target of the fault, before it, was leader.
bool HitsLeader(const reports::History& history, const LedgerEntry& entry) {
  return absl::c_any_of(entry.nodes, [&](NodeId node) {
    const std::string name = NodeName(node);
    bool leads = false;
    for (const reports::NodeEvent& event : history.node_events()) {
      if (event.ns >= entry.fired_at || history.name(event.node) != name)
        continue;
      leads = event.kind == reports::NodeEventKind::kLeader;
    }
    return leads;
  });
}

// False for a masked fault, and for a pause or slow disk that could make no
// server seem dead.
bool CountsAsTried(const LedgerEntry& entry) {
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
    if (entry.fired && CountsAsTried(entry)) {
      const std::uint64_t kind = BitOf(entry.fault.kind);
      run->kinds_fired |= kind;
      if (HitsLeader(result.history, entry)) run->kinds_at_leader |= kind;
    }
    ++run->faults_planned;
    run->faults_effective +=
        entry.verdict() == FaultVerdict::kEffective ? 1u : 0u;
    absl::StrAppend(&hits, entry.fault.id, " ", entry.target, " ",
                    entry.fired_at, "\n");
  }
  run->faults_hash = Hash64(hits);
}

// The scenario as far as it says what its user needs. The other entries of
// [expect] describe one design.
Scenario WithNeedsOnly(Scenario scenario) {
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
std::string DefectOf(const JudgedRun& run) {
  for (const Violation& broken : run.verdict.violations) {
    const Rule rule = broken.rule;
    // The first three are in ComparedRun::dead. A lock without fencing tokens
    // is the guarantee "fencing" of the comparison.
    const bool no_bug =
        rule == Rule::kSurvives || rule == Rule::kServes ||
        rule == Rule::kMetastable ||
        (rule == Rule::kFencing && !run.scenario.workload.fencing) ||
        broken.id == "safety/late-convergence";
    // We do not know what another system guarantees, so we only measure it.
    const bool measured = broken.Get<CheckEvidence>() != nullptr &&
                          !TraitsOf(run.scenario).transparent;
    if (!broken.waived && !no_bug && !measured) return TextOf(run, broken);
  }
  if (run.result.end == RunEnd::kEventLimit) {
    return "the run exceeded its event limit";
  }
  const std::vector<NodeId>& refusing = run.result.refusing;
  if (!refusing.empty() && !TraitsOf(run.scenario).syncs_its_store) {
    return absl::StrCat(NodeName(refusing[0]),
                        " stopped permanently: its storage engine never syncs");
  }
  return "";
}

// Notes a guarantee or limit of [expect] that the run broke, or else one that
// it could not decide.
void NoteUnmet(const JudgedRun& run, ComparedRun* compared) {
  for (const Violation& broken : run.verdict.violations) {
    const bool limit = Info(broken.rule).kind == RuleKind::kExpectation;
    const bool told = !compared->defect.empty() || !compared->dead.empty();
    if (broken.waived || (told && !limit)) continue;
    compared->unmet = limit ? SummaryOf(run, broken) : TextOf(run, broken);
    return;
  }
  for (const RuleResult& result : run.verdict.rules) {
    if (result.status != RuleStatus::kUndecided || result.waiver) continue;
    if (run.verdict.CheckOf(result) != nullptr) {
      const CheckResult& check = *run.verdict.CheckOf(result);
      compared->unmet = absl::StrCat(reports::CheckLabelsOf(check).property,
                                     ": undecided, ", check.summary);
      return;
    }
    if (Info(result.rule).kind == RuleKind::kExpectation ||
        result.rule == Rule::kFaultsAreSeen) {
      const reports::VerdictLine line = ServiceLevelLine(run, result);
      compared->unmet = absl::StrCat(line.name, ": ", line.text);
      compared->unmeasured =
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
  run->defect = DefectOf({plain, result, by_design});
  run->dead = WhyNotRecovered({plain, result, by_design});
  for (const std::size_t step : by_design.missed_steps) {
    absl::StrAppend(&run->missed_steps, run->missed_steps.empty() ? "" : ",",
                    scenario.faults.timeline[step].id);
  }
  const Scenario needs = WithNeedsOnly(scenario);
  if (needs.expect == plain.expect) return;
  NoteUnmet({needs, result, Judge(needs, result)}, run);
}

// True if a client's timeout may have set the length of the outage: the outage
// is about as long as `timeout`, and a retry after that timeout ended it. Then
// the cluster may have recovered earlier.
bool ClientDecides(const RunResult& result, const reports::Interval& outage,
                   Nanos timeout) {
  if (outage.length() < timeout / 2 || outage.length() > 2 * timeout) {
    return false;
  }
  const auto& ops = result.history.ops();
  return absl::c_any_of(ops, [&](const reports::Operation& op) {
    return op.return_ns == outage.to_ns && op.attempts > 1 &&
           op.outcome == reports::Outcome::kOk &&
           op.return_ns - op.call_ns >= timeout;
  });
}

// True if the workload has reads, but none was pending for half of `outage`.
bool BlocksReads(const RunResult& result, const reports::Interval& outage) {
  // A shorter wait is normal latency.
  if (outage.length() < 100 * kMillisecond) return false;
  bool has_reads = false;
  Nanos covered_to = outage.from_ns;
  Nanos longest_gap = 0;
  for (const reports::Operation& op : result.history.ops()) {  // by call_ns
    if (!reports::IsRead(op) || op.call_ns >= outage.to_ns) continue;
    has_reads = true;
    longest_gap = std::max(longest_gap, op.call_ns - covered_to);
    covered_to = std::max(covered_to, std::min(op.return_ns, outage.to_ns));
  }
  longest_gap = std::max(longest_gap, outage.to_ns - covered_to);
  return has_reads && longest_gap > outage.length() / 2;
}

// Measures availability after start-up. With several groups, takes the worst
// value.
void MeasureAvailability(const Streams& streams, Nanos steady_from,
                         ComparedRun* run) {
  for (const reports::ServedStream& stream : streams.all()) {
    const reports::Service& service = stream.service;
    std::int64_t& served = run->values[std::size_t(
        stream.reads ? Measure::kCanRead : Measure::kCanWrite)];
    reports::Interval asked = service.asked();
    if (steady_from < asked.to_ns) {
      asked.from_ns = std::max(asked.from_ns, steady_from);
    }
    const std::int64_t share =
        service.Available(asked).value_or(service.TimeServed(asked));
    served = served == kNoValue ? share : std::min(served, share);
  }
}

void MeasureOutages(const Scenario& scenario, const RunResult& result,
                    ComparedRun* run) {
  const Streams streams(result);
  const Nanos steady_from =
      reports::SteadyState(result.history, {0, streams.end()}).from_ns;
  MeasureAvailability(streams, steady_from, run);
  if (const auto reads =
          LongestOutageOf(result, streams, /*reads=*/true, steady_from))
    run->values[std::size_t(Measure::kReadOutage)] = reads->time.length();
  const auto writes =
      LongestOutageOf(result, streams, /*reads=*/false, steady_from);
  if (!writes) return;
  run->values[std::size_t(Measure::kWriteOutage)] = writes->time.length();
  run->client_decides =
      ClientDecides(result, writes->time, scenario.workload.timeout);
  run->reads_blocked = BlocksReads(result, writes->time);
  // Clients go on for a while if the load ends during an outage.
  const Streams seen(result,
                     std::max(result.load_ended, result.liveness.healed));
  for (const reports::ServedStream& stream : seen.all())
    run->ends_in_outage |=
        !stream.reads && OutageUntil(stream.service, seen.end());
}

}  // namespace

ComparedRun MeasureDesign(const Scenario& scenario, std::uint64_t seed,
                          fiber::StackReserve* stacks) {
  ComparedRun run{.seed = seed};
  run.values.fill(kNoValue);
  RunOptions options;
  options.seed = seed;
  options.stacks = stacks;
  const auto result = Run(scenario, options);
  if (!result.ok()) {
    run.defect = std::string(result.status().message());
    return run;
  }
  run.digest = result->digest;
  FillVerdicts(scenario, *result, &run);
  FillGuarantees(scenario, *result, &run);
  MeasureOutages(scenario, *result, &run);
  reports::MeasureHistory(result->history, /*from_ns=*/0, result->load_ended,
                          TopologyOf(scenario) != nullptr ? kRegions : 0,
                          &run.values);
  MeasureCosts(result->metrics, &run);
  if (const auto& lost = result->metrics.lost_to_conflicts) {
    run.values[std::size_t(Measure::kConflicts)] =
        static_cast<std::int64_t>(*lost);
  }
  run.values[std::size_t(Measure::kSettles)] =
      result->converged_after.value_or(kNoValue);
  CountFaults(*result, &run);
  return run;
}

std::string EncodeComparedRun(const ComparedRun& run) {
  std::string text = absl::StrCat(
      run.seed, " ", run.digest, " ", run.faults_planned, " ",
      run.faults_effective, " ", run.faults_hash, " ",
      run.client_decides ? 1 : 0, " ", run.ends_in_outage ? 1 : 0, " ",
      run.reads_blocked ? 1 : 0, " ", run.unmeasured ? 1 : 0, " ",
      run.dead.size(), " ", run.unmet.size(), " ", run.kinds_fired, " ",
      run.kinds_at_leader, " ", run.missed_steps.size());
  for (const GuaranteeState state : run.guarantees) {
    absl::StrAppend(&text, " ", static_cast<int>(state));
  }
  for (const std::int64_t value : run.values)
    absl::StrAppend(&text, " ", value);
  return absl::StrCat(text, " ", run.missed_steps, run.dead, run.unmet,
                      run.defect);
}

absl::StatusOr<ComparedRun> DecodeComparedRun(const std::string& text) {
  const std::vector<std::string> words =
      absl::StrSplit(text, absl::MaxSplits(' ', kNumbers));
  const absl::Status damaged =
      absl::DataLossError("a worker returned an invalid result");
  if (words.size() != kNumbers + 1) return damaged;
  ComparedRun run;
  std::uint64_t client_decides = 0;
  std::uint64_t ends_in_outage = 0;
  std::uint64_t reads_blocked = 0;
  std::uint64_t unmeasured = 0;
  std::uint64_t dead_bytes = 0;
  std::uint64_t unmet_bytes = 0;
  std::uint64_t steps_bytes = 0;
  std::uint64_t* const head[] = {&run.seed,
                                 &run.digest,
                                 &run.faults_planned,
                                 &run.faults_effective,
                                 &run.faults_hash,
                                 &client_decides,
                                 &ends_in_outage,
                                 &reads_blocked,
                                 &unmeasured,
                                 &dead_bytes,
                                 &unmet_bytes,
                                 &run.kinds_fired,
                                 &run.kinds_at_leader,
                                 &steps_bytes};
  std::size_t at = 0;
  for (std::uint64_t* number : head) {
    if (!absl::SimpleAtoi(words[at++], number)) return damaged;
  }
  for (GuaranteeState& state : run.guarantees) {
    int number = 0;
    if (!absl::SimpleAtoi(words[at++], &number) || number < 0 ||
        number > static_cast<int>(GuaranteeState::kUndecided)) {
      return damaged;
    }
    state = GuaranteeState(number);
  }
  for (std::int64_t& value : run.values) {
    if (!absl::SimpleAtoi(words[at++], &value)) return damaged;
  }
  if (steps_bytes > words[at].size()) return damaged;
  run.missed_steps = words[at].substr(0, steps_bytes);
  const std::string texts = words[at].substr(steps_bytes);
  if (dead_bytes > texts.size() || unmet_bytes > texts.size() - dead_bytes ||
      client_decides > 1 || ends_in_outage > 1 || reads_blocked > 1 ||
      unmeasured > 1)
    return damaged;
  run.client_decides = client_decides == 1;
  run.ends_in_outage = ends_in_outage == 1;
  run.reads_blocked = reads_blocked == 1;
  run.unmeasured = unmeasured == 1;
  run.dead = texts.substr(0, dead_bytes);
  run.unmet = texts.substr(dead_bytes, unmet_bytes);
  run.defect = texts.substr(dead_bytes + unmet_bytes);
  return run;
}

}  // namespace wringer::sim

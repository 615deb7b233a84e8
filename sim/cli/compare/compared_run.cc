#include "sim/cli/compare/compared_run.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/hash.h"
#include "reports/check/check_history.h"
#include "reports/compare/measure_history.h"
#include "reports/report/figures.h"
#include "reports/transactions/transactions.h"
#include "sim/cli/compare/tested.h"
#include "sim/design/design.h"
#include "sim/explore/materialise.h"
#include "sim/scenario/regions.h"
#include "sim/scenario/synced_store.h"
#include "sim/verdict/evidence.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/losses.h"
#include "sim/verdict/service_level.h"
#include "sim/verdict/serving.h"
#include "sim/verdict/streams.h"
#include "sim/verdict/why_unserved.h"

namespace wringer::cli {
namespace {

using reports::Check;
using reports::CheckResult;
using reports::ComparedRun;
using reports::GuaranteeState;
using reports::kNoValue;
using reports::Measure;

// How many numbers EncodeComparedRun writes before the texts: seed, digest,
// four fault fields, four flags, the lengths of the first two texts,
// guarantees and measures.
constexpr std::size_t kNumbers =
    12 + reports::kGuaranteeCount + reports::kMeasureCount;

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

void JudgeGuarantees(const sim::Scenario& scenario,
                     const sim::RunResult& result, ComparedRun* run) {
  std::vector<sim::FaultKind> kinds;
  for (const sim::LedgerEntry& entry : result.ledger.entries()) {
    kinds.push_back(entry.fault.kind);
  }
  const std::uint8_t may = MayViolate(scenario, kinds);
  reports::CheckOptions options;
  options.checks = {Check::kLinearizable, Check::kLostAcks,   Check::kPhantoms,
                    Check::kConvergence,  Check::kAtMostOnce, Check::kSessions};
  if (!result.history.scans().empty()) options.checks.push_back(Check::kScans);
  options.may_stay_apart = (may & sim::kConv) != 0;
  options.weak_quorums = sim::DesignOf(scenario).HasWeakQuorums(scenario);
  options.effects_may_be_undone =
      (may & sim::kDur) != 0 ||
      sim::DesignOf(scenario).ShowsUnacknowledgedWrites(scenario);
  std::vector<CheckResult> checks =
      reports::CheckHistory(result.history, options);
  if (result.lost_by_logs) {
    sim::AddLostByLogs(result.history, *result.lost_by_logs, &checks);
  }
  sim::AddLostTransactions(scenario, result, &checks);
  if (result.conflicts) sim::CorrectByConflicts(*result.conflicts, &checks);
  reports::AddTransactionChecks(result.history, /*level=*/std::nullopt,
                                &checks);
  MarkUntested(sim::ExpectSpec(), result, &checks);
  for (const CheckResult& check : checks) {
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

void MeasureCosts(const sim::RunMetrics& metrics, ComparedRun* run) {
  constexpr std::uint64_t kThousand = 1'000;
  const auto set = [run](Measure measure, std::int64_t value) {
    run->values[std::size_t(measure)] = value;
  };
  const sim::LoadWork& load = metrics.load;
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
bool HitsLeader(const reports::History& history,
                const sim::LedgerEntry& entry) {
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

void CountFaults(const sim::RunResult& result, ComparedRun* run) {
  std::string hits;
  for (const sim::LedgerEntry& entry : result.ledger.entries()) {
    if (entry.fired) {
      run->kinds_fired |= BitOf(entry.fault.kind);
      run->hit_leader = run->hit_leader || HitsLeader(result.history, entry);
    }
    ++run->faults_planned;
    run->faults_effective +=
        entry.verdict() == sim::FaultVerdict::kEffective ? 1u : 0u;
    absl::StrAppend(&hits, entry.fault.id, " ", entry.target, " ",
                    entry.fired_at, "\n");
  }
  run->faults_hash = Hash64(hits);
}

// Returns a failure that rules out any design, such as a finding of an oracle
// or a run that exceeded its event limit. Returns "" if there is none.
std::string DefectOf(const sim::Scenario& scenario,
                     const sim::RunResult& result) {
  if (!result.defects.empty()) return result.defects[0];
  if (!result.findings.empty()) {
    return absl::StrCat(result.findings[0].rule, ": ", result.findings[0].text);
  }
  if (result.end == sim::RunEnd::kStuck && result.stuck_because.empty()) {
    return absl::StrCat("stuck after all faults had ended: ", result.stuck_on);
  }
  if (result.end == sim::RunEnd::kEventLimit) {
    return "the run passed its limit of events";
  }
  if (!result.refusing.empty() && !sim::SyncsItsStore(scenario.storage)) {
    return absl::StrCat(NodeName(result.refusing[0]),
                        " stopped for good: its storage engine never syncs");
  }
  return "";
}

// Describes a guarantee of the design that the run broke, or returns "". Uses
// all checks of `wringer run`, not only the checks in reports::Guarantees().
std::string BrokenPromise(const sim::Scenario& scenario,
                          const sim::RunResult& result, bool dead) {
  sim::Scenario judged = scenario;
  judged.expect = {};
  const sim::Verdict verdict = Judge(judged, result);
  for (const reports::Violation& broken : verdict.violations) {
    // These violations are not bugs, and are reported elsewhere: the first by
    // UnmetGuarantee, the second as the guarantee "fencing", the third by
    // DeadOf.
    const bool no_bug =
        broken.id == "safety/late-convergence" ||
        (broken.id == "safety/stale-holder" && !scenario.workload.fencing) ||
        (dead && absl::StartsWith(broken.id, "liveness/"));
    if (broken.excused || no_bug) continue;
    return absl::StrCat(broken.id, ": ", broken.summary);
  }
  return "";
}

// True for a fault that is active at the end of the load, and that has no
// duration or a longer one than the whole load.
bool IsPermanent(const sim::LedgerEntry& entry, const sim::RunResult& result) {
  return entry.verdict() == sim::FaultVerdict::kEffective &&
         (!entry.fault.duration ||
          entry.fault.duration->low >= result.load_ended) &&
         (entry.ended_at < 0 || entry.ended_at >= result.load_ended);
}

Nanos RepairTimeOf(const sim::Scenario& scenario) {
  return sim::DesignOf(scenario).RepairTime(scenario) +
         scenario.workload.timeout;
}

// How long an outage at the end of the load must be to rule out a design.
Nanos LongOutage(const sim::Scenario& scenario, const sim::RunResult& result) {
  // A shorter outage may be only a failover.
  constexpr Nanos kFailover = 2 * kSecond;
  const Nanos end = result.load_ended;
  Nanos last_change = 0;
  for (const sim::LedgerEntry& entry : result.ledger.entries()) {
    if (entry.verdict() != sim::FaultVerdict::kEffective) continue;
    if (IsPermanent(entry, result)) {
      last_change = std::max(last_change, entry.fired_at);
    } else if (entry.ended_at <= end - kFailover) {
      last_change = std::max(last_change, entry.ended_at);
    }
  }
  // The outage cannot be longer than the time since its fault. Take only 3/4 of
  // this time, because the first calls after a fault may still succeed.
  const Nanos since_fault = (end - last_change) * 3 / 4;
  return std::max(kFailover,
                  std::min({end / 2, RepairTimeOf(scenario), since_fault}));
}

// A stream is the reads or the writes of one group. Describes a stream that got
// no answer in the last part of the load, or returns "". The state at the end
// of the run would hide this outage, because the simulator ends even permanent
// faults after the load.
std::string UnservedAtTheEnd(const sim::Scenario& scenario,
                             const sim::RunResult& result,
                             const sim::Streams& streams) {
  // Fewer failed calls may be only a failover.
  constexpr std::uint64_t kFewestCalls = 5;
  const Nanos end = result.load_ended;
  const Nanos length = LongOutage(scenario, result);
  if (length > end) return "";
  const reports::Interval last{end - length, end};
  // A temporary fault may still be active in the interval `last`. It excuses
  // the outage, but only if the stream got answers shortly before the fault.
  Nanos late_fault = end;
  for (const sim::LedgerEntry& entry : result.ledger.entries()) {
    const bool late = entry.ended_at < 0 || entry.ended_at > last.from_ns;
    const bool effective = entry.verdict() == sim::FaultVerdict::kEffective;
    if (effective && late && entry.fault.duration &&
        !IsPermanent(entry, result)) {
      late_fault = std::min(late_fault, entry.fired_at);
    }
  }
  for (const reports::ServedStream& stream : streams.all()) {
    const reports::Tally calls = stream.service.Open(last);
    const bool served_before =
        late_fault < length ||
        stream.service.Open({late_fault - length, late_fault}).ok > 0;
    if (calls.ok > 0 || (late_fault < end && served_before)) continue;
    if (calls.all >= kFewestCalls || stream.service.TimeServed(last) == 0) {
      return absl::StrCat("no ", streams.NameOf(stream),
                          " succeeded in the last ",
                          reports::ShortDuration(length), " of the load");
    }
  }
  return "";
}

// Describes a stream that is not served at the end of the load because the data
// has filled the disks, or returns "". Even a short outage counts, because full
// disks stay full.
std::string FullAtTheEnd(const sim::Scenario& scenario,
                         const sim::RunResult& result,
                         const sim::Streams& streams) {
  for (const reports::ServedStream& stream : streams.all()) {
    const auto outage = sim::OutageUntil(stream.service, result.load_ended);
    if (!outage) continue;
    const sim::Reason why =
        WhyUnserved(scenario, result, streams, stream, *outage);
    if (why.kind != sim::Reason::Kind::kNoSpace || why.names_fault) continue;
    return absl::StrCat("no ", streams.NameOf(stream), " succeeded from ",
                        reports::ShortDuration(outage->from_ns),
                        " on: ", why.text);
  }
  return "";
}

// Returns why the cluster did not recover, even if its design does not
// guarantee recovery. Returns "" if the cluster recovered.
std::string DeadOf(const sim::Scenario& scenario, const sim::RunResult& result,
                   const sim::Streams& streams) {
  if (result.end == sim::RunEnd::kStuck && !OnlyLacksRepair(scenario, result)) {
    return result.stuck_because.empty() ? result.stuck_on
                                        : result.stuck_because;
  }
  sim::Scenario judged = scenario;
  // Ignore [expect], so that all designs are judged by the same rules.
  judged.expect = {};
  sim::Verdict verdict;
  JudgeServing(judged, result, streams, &verdict);
  for (const reports::VerdictLine& line : verdict.lines) {
    if (line.word != sim::kNotJudged) return line.text;
  }
  const std::string full = FullAtTheEnd(scenario, result, streams);
  return full.empty() ? UnservedAtTheEnd(scenario, result, streams) : full;
}

// Describes a target of [expect], such as a latency limit, that the run missed
// or could not measure. Returns "" if there is none.
std::string UnmetOf(const sim::Scenario& scenario, const sim::RunResult& result,
                    const sim::Streams& streams) {
  sim::Verdict verdict;
  JudgeServiceLevel(scenario, result, streams, &verdict);
  for (const auto sign :
       {reports::LineSign::kViolated, reports::LineSign::kWarning}) {
    for (const reports::VerdictLine& line : verdict.lines) {
      if (line.sign == sign) return absl::StrCat(line.name, ": ", line.text);
    }
  }
  return "";
}

// Describes a guarantee of [expect], such as linearizability, that the run
// broke or could not decide. Returns "" if there is none.
std::string UnmetGuarantee(const sim::Scenario& scenario,
                           const sim::RunResult& result) {
  sim::Scenario judged = scenario;
  sim::ExpectSpec& expect = judged.expect;
  // These entries describe one design, not what the user needs.
  expect.violation.reset();
  expect.also.clear();
  expect.marks.clear();
  expect.survives = true;
  // UnmetOf judges these.
  expect.availability = {};
  expect.latency = {};
  expect.throughput = {};
  expect.lag = {};
  expect.disk_free.reset();
  if (expect == sim::ExpectSpec()) return "";
  const sim::Verdict verdict = Judge(judged, result);
  if (const reports::Violation* broken = verdict.failing()) {
    return absl::StrCat(broken->id, ": ", broken->summary);
  }
  for (const CheckResult& check : verdict.checks) {
    if (check.promised && check.status == reports::CheckStatus::kInconclusive) {
      return absl::StrCat(check.name, ": undecided, ", check.summary);
    }
  }
  return "";
}

// True if a client's timeout may have set the length of the outage: the outage
// is about as long as `timeout`, and a retry after that timeout ended it. Then
// the cluster may have recovered earlier.
bool ClientDecides(const sim::RunResult& result,
                   const reports::Interval& outage, Nanos timeout) {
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

// Measures availability. With several groups, takes the worst value.
void MeasureStreams(const sim::Streams& streams, const sim::RunResult& result,
                    Nanos timeout, ComparedRun* run) {
  for (const reports::ServedStream& stream : streams.all()) {
    const reports::Service& service = stream.service;
    std::int64_t& served = run->values[std::size_t(
        stream.reads ? Measure::kCanRead : Measure::kCanWrite)];
    std::int64_t& outage = run->values[std::size_t(
        stream.reads ? Measure::kReadOutage : Measure::kWriteOutage)];
    const std::int64_t share =
        service.Available(service.asked())
            .value_or(service.TimeServed(service.asked()));
    served = served == kNoValue ? share : std::min(served, share);
    run->ends_in_outage |=
        !stream.reads && sim::OutageUntil(service, result.load_ended);
    if (service.longest_wait().length() <= outage) continue;
    outage = service.longest_wait().length();
    if (!stream.reads) {
      run->client_decides =
          ClientDecides(result, service.longest_wait(), timeout);
    }
  }
}

// Sets `defect` and `unmet`, if they are still empty, to what the run broke.
// REQUIRES: `run->dead` is set.
void JudgePromises(const sim::Scenario& scenario, const sim::RunResult& result,
                   ComparedRun* run) {
  if (run->defect.empty()) {
    run->defect = BrokenPromise(scenario, result, !run->dead.empty());
  }
  if (run->defect.empty() && run->dead.empty() && run->unmet.empty()) {
    run->unmet = UnmetGuarantee(scenario, result);
  }
}

// If the load ends in a short outage during a permanent fault, the run does not
// show whether and when a failover would follow. So this repeats the run with a
// longer load, and takes the outages, losses and violations from there.
void MeasureLater(const sim::Scenario& scenario, const sim::RunResult& result,
                  const sim::Streams& streams, const sim::RunOptions& options,
                  ComparedRun* run) {
  const auto permanent = [&](const sim::LedgerEntry& entry) {
    return IsPermanent(entry, result);
  };
  const auto waits = [&](const reports::ServedStream& stream) {
    return sim::OutageUntil(stream.service, result.load_ended).has_value();
  };
  if (absl::c_none_of(result.ledger.entries(), permanent) ||
      absl::c_none_of(streams.all(), waits)) {
    return;
  }
  const sim::Scenario longer = sim::WithLongerLoad(scenario, result);
  const auto more = sim::Run(longer, options);
  if (!more.ok() || more->load_ended <= result.load_ended) return;
  run->repeated = true;
  const sim::Streams later(*more);
  ComparedRun whole;
  whole.values.fill(kNoValue);
  MeasureStreams(later, *more, scenario.workload.timeout, &whole);
  for (const Measure outage : {Measure::kWriteOutage, Measure::kReadOutage}) {
    run->values[std::size_t(outage)] = whole.values[std::size_t(outage)];
  }
  // The failover may lose writes.
  JudgeGuarantees(longer, *more, &whole);
  for (std::size_t i = 0; i < whole.guarantees.size(); ++i) {
    if (whole.guarantees[i] != GuaranteeState::kViolated) continue;
    run->guarantees[i] = GuaranteeState::kViolated;
  }
  const auto lost = std::size_t(Measure::kLostAcks);
  run->values[lost] = std::max(run->values[lost], whole.values[lost]);
  run->client_decides = whole.client_decides;
  run->ends_in_outage = whole.ends_in_outage;
  run->dead = UnservedAtTheEnd(longer, *more, later);
  // The limit of events is meant for the shorter run, so it is no defect here.
  if (more->end != sim::RunEnd::kEventLimit) {
    if (run->defect.empty()) run->defect = DefectOf(longer, *more);
    JudgePromises(longer, *more, run);
  }
  if (run->dead.empty()) return;
  absl::StrAppend(&run->dead, ", which was extended to ",
                  reports::ShortDuration(more->load_ended));
}

}  // namespace

ComparedRun MeasureDesign(const sim::Scenario& scenario, std::uint64_t seed,
                          fiber::StackReserve* stacks) {
  ComparedRun run{.seed = seed};
  run.values.fill(kNoValue);
  sim::RunOptions options;
  options.seed = seed;
  options.stacks = stacks;
  const auto result = sim::Run(scenario, options);
  if (!result.ok()) {
    run.defect = std::string(result.status().message());
    return run;
  }
  run.digest = result->digest;
  run.defect = DefectOf(scenario, *result);
  JudgeGuarantees(scenario, *result, &run);
  const sim::Streams streams(*result);
  run.dead = DeadOf(scenario, *result, streams);
  MeasureStreams(streams, *result, scenario.workload.timeout, &run);
  if (run.dead.empty()) MeasureLater(scenario, *result, streams, options, &run);
  JudgePromises(scenario, *result, &run);
  if (run.unmet.empty()) run.unmet = UnmetOf(scenario, *result, streams);
  reports::MeasureHistory(
      result->history, /*from_ns=*/0, result->load_ended,
      sim::TopologyOf(scenario) != nullptr ? sim::kRegions : 0, &run.values);
  MeasureCosts(result->metrics, &run);
  if (result->conflicts) {
    run.values[std::size_t(Measure::kConflicts)] =
        static_cast<std::int64_t>(result->conflicts->all_lost());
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
      run.repeated ? 1 : 0, " ", run.dead.size(), " ", run.unmet.size(), " ",
      run.kinds_fired, " ", run.hit_leader ? 1 : 0);
  for (const GuaranteeState state : run.guarantees) {
    absl::StrAppend(&text, " ", static_cast<int>(state));
  }
  for (const std::int64_t value : run.values)
    absl::StrAppend(&text, " ", value);
  return absl::StrCat(text, " ", run.dead, run.unmet, run.defect);
}

absl::StatusOr<ComparedRun> DecodeComparedRun(const std::string& text) {
  const std::vector<std::string> words =
      absl::StrSplit(text, absl::MaxSplits(' ', kNumbers));
  const absl::Status damaged =
      absl::DataLossError("a worker returned an invalid answer");
  if (words.size() != kNumbers + 1) return damaged;
  ComparedRun run;
  std::uint64_t client_decides = 0;
  std::uint64_t ends_in_outage = 0;
  std::uint64_t repeated = 0;
  std::uint64_t hit_leader = 0;
  std::uint64_t dead_bytes = 0;
  std::uint64_t unmet_bytes = 0;
  std::uint64_t* const head[] = {&run.seed,           &run.digest,
                                 &run.faults_planned, &run.faults_effective,
                                 &run.faults_hash,    &client_decides,
                                 &ends_in_outage,     &repeated,
                                 &dead_bytes,         &unmet_bytes,
                                 &run.kinds_fired,    &hit_leader};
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
  const std::string& texts = words[at];
  if (dead_bytes > texts.size() || unmet_bytes > texts.size() - dead_bytes ||
      client_decides > 1 || ends_in_outage > 1 || repeated > 1 ||
      hit_leader > 1)
    return damaged;
  run.client_decides = client_decides == 1;
  run.ends_in_outage = ends_in_outage == 1;
  run.repeated = repeated == 1;
  run.hit_leader = hit_leader == 1;
  run.dead = texts.substr(0, dead_bytes);
  run.unmet = texts.substr(dead_bytes, unmet_bytes);
  run.defect = texts.substr(dead_bytes + unmet_bytes);
  return run;
}

}  // namespace wringer::cli

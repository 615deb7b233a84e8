#include "sim/harness/experiments.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/mul_div.h"
#include "engine/base/status_macros.h"
#include "sim/harness/logs/log_summary.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/load_curve.h"

namespace wringer::sim {
namespace {

// Without faults, an outage of this length shows that the load is too high.
constexpr Nanos kControlOutage = 2 * kSecond;
constexpr Nanos kLongControlFactor = 3;
constexpr std::size_t kMaxInterventions = 4;
constexpr int kMaxHaltReruns = 3;

// The other waivers describe lasting damage, which no rerun undoes.
bool DependsOnActiveFaults(Waiver waiver) {
  constexpr Waiver kWaivers[] = {Waiver::kFaultActive, Waiver::kNoMajority,
                                 Waiver::kNeedsNodes,  Waiver::kNeedsOtherGroup,
                                 Waiver::kGrayFailure, Waiver::kClientsCutOff,
                                 Waiver::kBurst,       Waiver::kFaultsGoOn};
  return absl::c_linear_search(kWaivers, waiver);
}

// True if the fault stops a node or cuts a link, rather than degrading one.
bool IsHard(const FaultSpec& fault) {
  return InfoOf(fault.kind).causes != NodeState::kRunning ||
         fault.kind == FaultKind::kPartition;
}

// A heal, or an operator's reaction to another fault.
bool IsRepair(const FaultSpec& fault) {
  const FaultClass breaks = InfoOf(fault.kind).breaks;
  return breaks == FaultClass::kNone ||
         (breaks == FaultClass::kConfig && WaitsForFault(fault.trigger));
}

// The options of a rerun: nobody watches it, and it needs no oracles.
RunOptions QuietOptions(const RunOptions& options) {
  RunOptions quiet;
  quiet.seed = options.seed;
  quiet.out_of_time = options.out_of_time;
  quiet.oracles = false;
  quiet.inert = options.inert;
  quiet.replay_line = options.replay_line;
  quiet.stacks = options.stacks;
  return quiet;
}

// The faults that cause an outage may follow each other closely, so a rerun
// waits for this long before it intervenes.
Nanos MomentOf(const Outage& outage) { return outage.recovery_time / 8; }

Nanos InterventionTime(const Outage& outage) {
  return std::max(outage.time.from_ns, outage.last_answer) + MomentOf(outage);
}

bool IsUnwaived(const Outage& outage) { return !outage.waiver; }

// Without the load bursts that begin after `time`, and with the others ending
// then at the latest.
Scenario WithBurstsUntil(Scenario scenario, Nanos time) {
  std::vector<LoadChange> kept;
  for (LoadChange change : scenario.workload.changes) {
    if (IsBurst(change) && change.at < scenario.run.length) {
      if (change.at >= time) continue;
      const auto begun = std::uint32_t(
          change.every ? (time - change.at - 1) / *change.every + 1 : 1);
      if (change.every)
        change.times = std::min(begun, change.times.value_or(begun));
      if (begun == 1)
        change.duration = std::min(*change.duration, time - change.at);
    }
    kept.push_back(change);
  }
  scenario.workload.changes = std::move(kept);
  return scenario;
}

// True if the fault may have left the node's disk in a state that the node
// must refuse.
bool Harms(const LedgerEntry& entry, const Halt& halt,
           const Scenario& scenario) {
  // The ledger gives the time 0 to faults that fire before the load.
  if (!entry.fired || entry.fired_at > std::max<Nanos>(halt.at, 0) ||
      !entry.NamesDiskOf(halt.node)) {
    return false;
  }
  const bool active = entry.ended_at < 0 || entry.ended_at >= halt.at;
  if (!active && entry.verdict() != FaultVerdict::kEffective) return false;
  const FaultKind kind = entry.fault.kind;
  if (halt.disk_calls_succeeded) {
    if (kind == FaultKind::kIoError) return false;
    // A program can notice these without an error, but only while they last.
    if (kind == FaultKind::kDiskFull || kind == FaultKind::kIoHang)
      return active;
  }
  if (InfoOf(kind).breaks == FaultClass::kPowerLoss) {
    return !TraitsOf(scenario).syncs_before_ack ||
           !TraitsOf(scenario).syncs_its_store;
  }
  return InfoOf(kind).breaks == FaultClass::kDamage ||
         kind == FaultKind::kForeignDisk || kind == FaultKind::kIoHang;
}

// A program that dies without a message has arbitrary last words, so the time
// also identifies a halt.
bool Recurs(const Halt& a, const Halt& b) {
  constexpr Nanos kSameTime = 250 * kMillisecond;
  if (a.node != b.node || a.exit != b.exit) return false;
  if (!a.exit) return a.message == b.message;
  return std::abs(a.at - b.at) < kSameTime ||
         (LogTemplate(a.message) == LogTemplate(b.message) &&
          a.stack == b.stack);
}

// Sets Halt::remains_without_faults in `result`. Returns false if the limit of
// real time has ended a rerun.
bool TestWaivedHalts(const Scenario& scenario, RunOptions options,
                     const std::vector<FaultSpec>& plan, RunResult* result) {
  std::map<std::vector<std::string>, std::vector<Halt*>> by_faults;
  for (Halt& halt : result->halts) {
    const auto faults = FaultsThatWaive(halt, scenario, result->ledger);
    if (faults.empty()) return true;  // the run fails anyway
    by_faults[faults].push_back(&halt);
  }
  int reruns = 0;
  for (const auto& [faults, halts] : by_faults) {
    if (++reruns > kMaxHaltReruns) break;
    options.until =
        std::max<Nanos>(halts.back()->at, 0) + result->liveness.recovery_time;
    Runner rerun(&scenario, &options, &plan);
    if (!rerun.Run(faults).ok()) continue;
    if (rerun.result().end == RunEnd::kWallLimit) return false;
    for (const Halt& other : rerun.result().halts) {
      if (!FaultsThatWaive(other, scenario, rerun.result().ledger).empty())
        continue;
      for (Halt* halt : halts)
        halt->remains_without_faults |= Recurs(*halt, other);
    }
  }
  return true;
}

// Of a run that measures the capacity, only the second half counts, because
// caches and buffers absorb the first.
constexpr reports::Interval kMeasured{5 * kSecond, 10 * kSecond};
// An outage is the worst part of its run, so a short one may lack fewer answers
// than this by chance.
constexpr std::uint64_t kMinCapacity = 50;

// Never asks for more than `scenario` does.
Scenario WithPatientClients(Scenario scenario, std::uint32_t clients) {
  WorkloadSpec& load = scenario.workload;
  const Nanos pause = load.pace.kind == PaceSpec::Kind::kOpen
                          ? clients * kSecond / Nanos(load.pace.per_second)
                          : clients *
                                (load.pace.think.low + load.pace.think.high) /
                                2 / load.clients;
  load.pace = {.think = {pause, pause}};
  load.clients = clients;
  load.changes.clear();
  load.operations.reset();
  scenario.run.length = kMeasured.to_ns;
  return scenario;
}

class Experiments {
 public:
  Experiments(const Scenario& scenario, const RunOptions& options)
      : scenario_(scenario),
        options_(options),
        plan_(PlanFaults(scenario, options.seed)) {}

  absl::StatusOr<RunResult> Run() && {
    WR_RETURN_IF_ERROR(RunOriginal());
    if (!facts().start_failure.empty()) {
      WR_RETURN_IF_ERROR(
          Runner(&scenario_, &control_options_, &plan_).RunControl(0, {}));
    }
    // The oracles of a transparent system check why its nodes halt.
    if (result_.end == RunEnd::kCompleted && !TraitsOf(scenario_).transparent &&
        !TestWaivedHalts(scenario_, QuietOptions(options_), plan_, &result_)) {
      result_.end = RunEnd::kWallLimit;
    }
    if (!control_) return std::move(result_);
    const std::vector<Outage> before = facts().outages;
    const bool all_waived = absl::c_none_of(before, IsUnwaived);
    if (all_waived) TestWaiver();
    if (!RunControl(1)) RunControl(kLongControlFactor);
    // A load that is too high even without faults refutes no waiver.
    if (all_waived && facts().served_without_faults == false) {
      absl::c_copy(before, facts().outages.begin());
      facts().served_without_faults.reset();
    }
    if (facts().served_without_faults == false &&
        TraitsOf(scenario_).sheds_load &&
        !MeasureCapacity(*control_, control_options_, &facts().outages)) {
      result_.end = RunEnd::kWallLimit;
    }
    return std::move(result_);
  }

 private:
  LivenessFacts& facts() { return result_.liveness; }

  // Sets `control_` if experiments can still change the verdict. The runner is
  // destroyed before any rerun, because a process can host only one set of
  // guests at a time.
  absl::Status RunOriginal() {
    Runner runner(&scenario_, &options_, &plan_);
    WR_RETURN_IF_ERROR(runner.Run());
    result_ = std::move(runner.result());
    suspects_ = runner.suspects();
    can_overload_ = runner.deployment().workload().patient_client() != nullptr;
    control_options_ = QuietOptions(options_);
    const bool whole =
        result_.end == RunEnd::kCompleted || result_.end == RunEnd::kStuck;
    const auto failed = [](const Unanswered& one) { return !one.waived; };
    if (!whole || absl::c_any_of(facts().unanswered, failed) ||
        (facts().outages.empty() && suspects_.empty() &&
         facts().doubtful_nodes.empty())) {
      return absl::OkStatus();
    }
    const auto outage = absl::c_find_if(facts().outages, IsUnwaived);
    control_ = scenario_;
    std::erase_if(control_->workload.changes, [&](const LoadChange& change) {
      return EndOfBursts(change) <= scenario_.run.length;
    });
    runner.deployment().AdaptControlRun(outage != facts().outages.end()
                                            ? outage->time.to_ns
                                            : facts().clients_stopped,
                                        &*control_, &control_options_);
    return absl::OkStatus();
  }

  void NoteWallLimit(const RunResult& rerun) {
    if (rerun.end == RunEnd::kWallLimit) result_.end = RunEnd::kWallLimit;
  }

  void TestWaiver() {
    Outage* const outage = OutageToTest(&facts().outages);
    if (outage == nullptr) return;
    const RunOptions quiet = QuietOptions(options_);
    const Nanos at = InterventionTime(*outage);
    const Scenario calmer = WithBurstsUntil(scenario_, at);
    const bool had_bursts = calmer.workload != scenario_.workload;
    std::vector<Intervention> changes =
        InterventionsFor(*outage, result_.ledger);
    if (changes.empty() && had_bursts) changes.push_back({at});
    for (const Intervention& change : changes) {
      Runner rerun(&calmer, &quiet, &plan_);
      if (!rerun.RunWithIntervention(change, *outage).ok()) continue;
      NoteWallLimit(rerun.result());
      const auto remains = [&](const Outage& other) {
        return IsUnwaived(other) && other.stream == outage->stream &&
               other.time.to_ns > change.at;
      };
      if (absl::c_none_of(rerun.result().liveness.outages, remains)) continue;
      outage->waiver.reset();
      outage->follows_fault = false;
      for (const std::string& id : change.withdrawn) {
        const LedgerEntry& entry = *result_.ledger.Find(id);
        if (!entry.fired || entry.fired_at >= outage->time.to_ns) continue;
        outage->remains_without.push_back(id);
      }
      if (had_bursts)
        outage->remains_without.push_back("the later load bursts");
      return;
    }
  }

  // Runs `factor` times as long as the comparisons need. Returns false, and
  // concludes nothing about the suspects, if a factor of 1 is not enough.
  bool RunControl(Nanos factor) {
    std::vector<Outage>& outages = facts().outages;
    const bool tests_load =
        can_overload_ && absl::c_any_of(outages, IsUnwaived);
    const bool disturbed =
        control_->workload.changes != scenario_.workload.changes ||
        absl::c_any_of(result_.ledger.entries(),
                       [](const LedgerEntry& entry) { return entry.fired; });
    if (tests_load) facts().served_without_faults = false;
    const std::vector<NodeSample>& doubtful = facts().doubtful_nodes;
    if (!disturbed || (!tests_load && suspects_.empty() && doubtful.empty()))
      return true;
    // Without a fault, the queues need more time to fill.
    Nanos until = tests_load ? facts().clients_stopped + 2 * kControlOutage : 0;
    for (const Outage& suspect : suspects_) {
      until = std::max(until, suspect.time.to_ns);
    }
    if (!doubtful.empty()) until = std::max(until, scenario_.run.length);
    until *= factor;
    Runner control(&*control_, &control_options_, &plan_);
    const bool ran = control.RunControl(until, doubtful).ok();
    if (ran) NoteWallLimit(control.result());
    if (!ran || control.result().load_ended < until) {
      facts().rate_measured &= suspects_.empty();
      return true;
    }
    const CallsView calls = control.deployment().workload().Calls();
    if (tests_load) {
      facts().served_without_faults =
          CarriesLoad(calls.Since(0), until / factor);
    }
    const CallsByStream by_kind = calls.ByKindSince(0);
    std::vector<Outage> worse;
    for (Outage suspect : suspects_) {
      if (IsWorseThanControl(by_kind, until, scenario_.cluster.nodes, &suspect))
        worse.push_back(std::move(suspect));
    }
    if (factor == 1 && absl::c_any_of(worse, NeedsLongerControl)) return false;
    absl::c_move(worse, std::back_inserter(outages));
    // If the whole system is degraded, its nodes add nothing.
    if (absl::c_any_of(outages, IsUnwaived)) return true;
    const std::vector<NodeSample>& usual =
        control.result().liveness.doubtful_nodes;
    for (std::size_t i = 0; i < doubtful.size(); ++i) {
      std::string why = doubtful[i].counted
                            ? HowFewerServe(doubtful, usual, i)
                            : HowWorseThanControl(doubtful[i], usual[i]);
      if (why.empty()) continue;
      facts().unready.push_back(
          {doubtful[i].node, std::move(why), doubtful[i].at - facts().healed});
    }
    return true;
  }

  // True if the control run has no outage, and few failures, in the streams
  // that were down in the original run.
  bool CarriesLoad(const CallsByStream& control, Nanos end) {
    return absl::c_none_of(control, [&](const auto& one) {
      const auto& [stream, calls] = one;
      const Request request = stream.request;
      const bool matters =
          absl::c_any_of(facts().outages, [&](const Outage& outage) {
            return IsUnwaived(outage) && outage.stream.request == request;
          });
      return matters && (!calls.Outages({0, end}, kControlOutage).empty() ||
                         calls.ManyFail({end / 2, end}));
    });
  }

  const Scenario& scenario_;
  const RunOptions& options_;
  const std::vector<FaultSpec> plan_;
  RunResult result_;
  std::vector<Outage> suspects_;
  bool can_overload_ = false;
  std::optional<Scenario> control_;
  RunOptions control_options_;
};

}  // namespace

std::vector<std::string> FaultsThatWaive(const Halt& halt,
                                         const Scenario& scenario,
                                         const Ledger& ledger) {
  std::vector<std::string> ids;
  for (const LedgerEntry& entry : ledger.entries()) {
    if (!halt.faulted && Harms(entry, halt, scenario))
      ids.push_back(entry.fault.id);
  }
  return ids;
}

Outage* OutageToTest(std::vector<Outage>* outages) {
  Outage* longest = nullptr;
  for (Outage& outage : *outages) {
    if (!outage.waiver || !DependsOnActiveFaults(*outage.waiver)) continue;
    if (longest == nullptr || outage.time.length() > longest->time.length()) {
      longest = &outage;
    }
  }
  return longest;
}

std::vector<Intervention> InterventionsFor(const Outage& outage,
                                           const Ledger& ledger) {
  const Nanos at = InterventionTime(outage);
  Intervention mild{at};
  std::vector<const LedgerEntry*> hard;
  bool changes_something = false;
  for (const LedgerEntry& entry : ledger.entries()) {
    if (IsRepair(entry.fault)) continue;
    const bool later = !entry.fired || entry.fired_at > at;
    const bool active = !later && (entry.ended_at < 0 || entry.ended_at > at);
    if (active && IsHard(entry.fault)) {
      hard.push_back(&entry);
    } else if (active || later) {
      mild.withdrawn.push_back(entry.fault.id);
      changes_something |= entry.fired && entry.fired_at < outage.time.to_ns;
    }
  }
  std::vector<Intervention> all;
  if (changes_something) all.push_back(mild);
  // A single hard fault is the obvious cause, unless the waiver does not say
  // that the system needed what the fault took away.
  if (hard.size() == 1 && outage.waiver != Waiver::kFaultActive) return all;
  for (const LedgerEntry* entry : hard) {
    if (all.size() == kMaxInterventions) break;
    Intervention& change = all.emplace_back(mild);
    change.withdrawn.push_back(entry->fault.id);
    // This fault may have caused the outage. Ending it early would only test
    // the recovery from a shorter fault, which the scenario does not have.
    if (entry->fired_at >= outage.time.from_ns - MomentOf(outage)) {
      change.omitted.push_back(entry->fault.id);
    }
  }
  return all;
}

// Tells overload from collapse. A system with overload protection may refuse
// what it cannot serve, but must still serve about as much as it can. Clients
// that wait for each response measure that, because they build no queue.
bool MeasureCapacity(const Scenario& scenario, const RunOptions& options,
                     std::vector<Outage>* outages) {
  if (!scenario.workload.script.empty()) return true;
  // Few clients may leave the system idle, and many may conflict. Links may
  // name clients, so their number must then stay.
  std::vector<std::uint32_t> counts = {4, 32};
  if (!scenario.network.links.empty()) counts = {scenario.workload.clients};
  const std::vector<FaultSpec> no_faults;
  for (const std::uint32_t clients : counts) {
    const Scenario patient = WithPatientClients(scenario, clients);
    Runner runner(&patient, &options, &no_faults);
    if (!runner.RunControl(kMeasured.to_ns, {}).ok()) continue;
    if (runner.result().end == RunEnd::kWallLimit) return false;
    if (runner.result().load_ended < kMeasured.to_ns) continue;
    CallsByStream calls = runner.deployment().workload().Calls().Since(0);
    for (Outage& outage : *outages) {
      const std::uint64_t capacity =
          MulDiv(calls[outage.stream].Pending(kMeasured).ok,
                 std::uint64_t(outage.time.length()),
                 std::uint64_t(kMeasured.length()));
      if (outage.waiver || outage.kind != Outage::Kind::kDown) continue;
      outage.capacity = std::max(outage.capacity.value_or(0), capacity);
    }
  }
  // A small sample can show that the system serves, but not that it collapsed.
  for (Outage& outage : *outages) {
    if (!outage.capacity || *outage.capacity >= kMinCapacity) continue;
    if (3 * outage.calls.ok < kMinCapacity) outage.capacity.reset();
  }
  return true;
}

absl::StatusOr<RunResult> Run(const Scenario& scenario,
                              const RunOptions& options) {
  return Experiments(scenario, options).Run();
}

}  // namespace wringer::sim

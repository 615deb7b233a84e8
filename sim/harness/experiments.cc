#include "sim/harness/experiments.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "sim/harness/logs/log_summary.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/load_curve.h"

namespace wringer::sim {
namespace {

// Without faults, an outage of this length shows that the load is too high.
constexpr Nanos kMinOverloadOutage = 2 * kSecond;
constexpr Nanos kLongControlFactor = 3;
constexpr std::size_t kMaxInterventions = 4;
constexpr int kMaxHaltReruns = 3;
// Every outage without a waiver gets a rerun in a fair world. Of those with
// one, which most runs have, only the longest do.
constexpr int kMaxWaivedFairReruns = 2;

// The other waivers describe lasting damage, which no rerun undoes.
bool DependsOnActiveFaults(Waiver waiver) {
  constexpr Waiver kWaivers[] = {Waiver::kFaultActive, Waiver::kNoMajority,
                                 Waiver::kNoCopy,      Waiver::kNeedsNodes,
                                 Waiver::kOldNodes,    Waiver::kFaultsGoOn};
  return absl::c_linear_search(kWaivers, waiver);
}

// True if the fault stops a node or cuts a link, rather than degrading one.
bool IsHardFault(const FaultSpec& fault) {
  return InfoOf(fault.kind).resulting_state != NodeState::kRunning ||
         fault.kind == FaultKind::kPartition;
}

// A heal, or an operator's reaction to another fault.
bool IsRepair(const FaultSpec& fault) {
  const FaultClass breaks = InfoOf(fault.kind).fault_class;
  return breaks == FaultClass::kNone ||
         (breaks == FaultClass::kConfig && WaitsForFault(fault.trigger));
}

// The options of a rerun: nobody watches it, and it needs no oracles.
RunOptions OptionsForRerun(const RunOptions& options) {
  RunOptions quiet;
  quiet.seed = options.seed;
  quiet.out_of_time = options.out_of_time;
  quiet.on_progress = options.on_progress;
  quiet.enables_oracles = false;
  quiet.disabled_fault_kind = options.disabled_fault_kind;
  quiet.replay_line = options.replay_line;
  quiet.stack_cache = options.stack_cache;
  return quiet;
}

// The faults that cause an outage may follow each other closely, so a rerun
// waits for this long before it intervenes.
Nanos InterventionDelay(const Outage& outage) {
  return outage.recovery_time / 8;
}

Nanos InterventionTime(const Outage& outage) {
  return std::max(outage.time.from_ns, outage.last_response) +
         InterventionDelay(outage);
}

Nanos FairWorldStartTime(const Outage& outage) {
  return std::min(InterventionTime(outage),
                  outage.time.to_ns - RunLoop::kDefaultPollInterval);
}

bool IsUnwaived(const Outage& outage) {
  return !outage.waiver && !outage.only_poor_performance;
}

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
bool MayExplainHalt(const LedgerEntry& entry, const Halt& halt,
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
  if (InfoOf(kind).fault_class == FaultClass::kPowerLoss) {
    return !TraitsOf(scenario).syncs_before_ack ||
           !TraitsOf(scenario).syncs_its_store;
  }
  return InfoOf(kind).fault_class == FaultClass::kDiskDamage ||
         kind == FaultKind::kForeignDisk || kind == FaultKind::kIoHang ||
         kind == FaultKind::kUnreadableData;
}

// A program that dies without a message has arbitrary last words, so the time
// also identifies a halt.
bool IsSameHalt(const Halt& a, const Halt& b) {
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
    if (rerun.result().end_reason == RunEnd::kWallLimit) return false;
    for (const Halt& other : rerun.result().halts) {
      if (!FaultsThatWaive(other, scenario, rerun.result().ledger).empty())
        continue;
      for (Halt* halt : halts)
        halt->remains_without_faults |= IsSameHalt(*halt, other);
    }
  }
  return true;
}

bool IsSuccessfulExit(const Halt& halt) {
  const ProcessExit::Code* const code =
      halt.exit ? std::get_if<ProcessExit::Code>(&halt.exit->status) : nullptr;
  return code != nullptr && code->value == 0;
}

// A node whose program has done its work is no longer under test.
bool HasCompleted(NodeId node, Runner* runner) {
  return runner->deployment().nodes().IsDriver(node);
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
    WR_RETURN_IF_ERROR(TestCompletions());
    // The oracles of a transparent system check why its nodes halt.
    if (result_.end_reason == RunEnd::kCompleted &&
        !TraitsOf(scenario_).white_box &&
        !TestWaivedHalts(scenario_, OptionsForRerun(options_), plan_,
                         &result_)) {
      result_.end_reason = RunEnd::kWallLimit;
    }
    if (!control_) return std::move(result_);
    TraitsOf(scenario_).white_box ? DecideByFairWorld() : DecideByWaivers();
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
    suspects_ = runner.suspected_outages();
    for (const Halt& halt : result_.halts) {
      if (IsSuccessfulExit(halt) && HasCompleted(halt.node, &runner))
        completions_.push_back(halt);
    }
    can_overload_ = runner.deployment().workload().service_prober() != nullptr;
    control_options_ = OptionsForRerun(options_);
    const bool whole = result_.end_reason == RunEnd::kCompleted ||
                       result_.end_reason == RunEnd::kStuck;
    const auto failed = [](const UnservedRequest& one) { return !one.waived; };
    if (!whole || absl::c_any_of(facts().unserved_requests, failed) ||
        (facts().outages.empty() && suspects_.empty() &&
         facts().suspect_nodes.empty())) {
      return absl::OkStatus();
    }
    const auto outage = absl::c_find_if(facts().outages, IsUnwaived);
    control_ = scenario_;
    std::erase_if(control_->workload.changes, [&](const LoadChange& change) {
      return EndOfBursts(change) <= scenario_.run.length;
    });
    runner.deployment().AdaptControlRun(outage != facts().outages.end()
                                            ? outage->time.to_ns
                                            : facts().clients_stopped_at,
                                        &*control_, &control_options_);
    return absl::OkStatus();
  }

  void NoteWallLimit(const RunResult& rerun) {
    if (rerun.end_reason == RunEnd::kWallLimit)
      result_.end_reason = RunEnd::kWallLimit;
  }

  // A program that has exited with code 0 after a fault has completed its work
  // if it also does so without faults. That exit is then no halt. Most jobs are
  // faster without faults, so a short rerun comes first.
  absl::Status TestCompletions() {
    if (completions_.empty()) return absl::OkStatus();
    const RunOptions quiet = OptionsForRerun(options_);
    const Nanos soon = std::max<Nanos>(completions_.back().at, 0) + kSecond;
    std::vector<std::string> all;
    for (const FaultSpec& fault : plan_) all.push_back(fault.id);
    std::set<NodeId> nodes;
    for (const Halt& halt : completions_) nodes.insert(halt.node);
    std::set<NodeId> halted = nodes;
    for (const bool is_short : {true, false}) {
      if (halted.empty() || result_.end_reason == RunEnd::kWallLimit) break;
      Runner rerun(&scenario_, &quiet, &plan_);
      WR_RETURN_IF_ERROR(is_short ? rerun.RunControl(soon, {})
                                  : rerun.Run(all));
      NoteWallLimit(rerun.result());
      std::erase_if(halted,
                    [&](NodeId node) { return HasCompleted(node, &rerun); });
    }
    if (result_.end_reason == RunEnd::kWallLimit)
      halted.clear();  // nothing is proven
    std::erase_if(result_.halts, [&](const Halt& halt) {
      return IsSuccessfulExit(halt) && nodes.contains(halt.node) &&
             !halted.contains(halt.node);
    });
    return absl::OkStatus();
  }

  void DecideByWaivers() {
    const std::vector<Outage> before = facts().outages;
    const bool all_waived = absl::c_none_of(before, IsUnwaived);
    if (all_waived && scenario_.run.ending == Ending::kFull) TestWaiver();
    if (!RunControl(1)) RunControl(kLongControlFactor);
    // A load that is too high even without faults refutes no waiver.
    if (all_waived && facts().served_without_faults == false) {
      absl::c_copy(before, facts().outages.begin());
      facts().served_without_faults.reset();
    }
  }

  void DecideByFairWorld() {
    std::vector<Outage>& outages = facts().outages;
    absl::c_move(std::exchange(suspects_, {}), std::back_inserter(outages));
    if (FindStuckOutage()) {
      std::erase_if(outages, [](const Outage& outage) {
        return !outage.waiver && !outage.stuck();
      });
      return;
    }
    const bool under_load = scenario_.expect.recovers_under_load;
    for (Outage& outage : outages) {
      outage.only_poor_performance =
          !outage.waiver &&
          (!under_load || outage.under_faults ||
           !PersistsAfterTrigger(outage, scenario_, result_.ledger));
    }
    if (!under_load) return;
    // The control run may show that such a rate of errors is normal.
    const auto may_be_normal = [](const Outage& outage) {
      return outage.kind != Outage::Kind::kDown && !outage.waiver &&
             !outage.under_faults;
    };
    absl::c_copy_if(outages, std::back_inserter(suspects_), may_be_normal);
    std::erase_if(outages, may_be_normal);
    if (!RunControl(1)) RunControl(kLongControlFactor);
    const bool sheds_load = facts().served_without_faults == false &&
                            TraitsOf(scenario_).sheds_load;
    for (Outage& outage : outages) {
      if (outage.waiver == Waiver::kUnsteady ||
          (sheds_load && !outage.waiver)) {
        outage.waiver.reset();
        outage.only_poor_performance = true;
      }
    }
  }

  // Sets Outage::fair_rerun. Outages that begin together share a rerun. Stops
  // at the first one that is stuck, and then returns true.
  bool FindStuckOutage() {
    std::vector<Outage*> todo;
    for (Outage& outage : facts().outages) {
      if (!outage.waiver || DependsOnActiveFaults(*outage.waiver))
        todo.push_back(&outage);
    }
    std::ranges::stable_sort(todo, {}, [](const Outage* outage) {
      return std::pair(outage->waiver.has_value(), -outage->time.length());
    });
    for (int waived_reruns = 0; !todo.empty();) {
      const bool waived = todo.front()->waiver.has_value();
      if (waived && ++waived_reruns > kMaxWaivedFairReruns) break;
      const Nanos at = FairWorldStartTime(*todo.front());
      const auto others =
          absl::c_stable_partition(todo, [&](const Outage* one) {
            return one->waiver.has_value() == waived &&
                   std::abs(FairWorldStartTime(*one) - at) < kSecond;
          });
      if (IsStuck(at, {todo.begin(), others})) return true;
      todo.erase(todo.begin(), others);
    }
    return false;
  }

  bool IsStuck(Nanos at, const std::vector<Outage*>& outages) {
    std::set<Stream> streams;
    for (const Outage* outage : outages) streams.insert(outage->stream);
    const RunOptions quiet = OptionsForRerun(options_);
    Runner rerun(&scenario_, &quiet, &plan_);
    const FairRerun fair =
        rerun.RunInFairWorld(at, streams).value_or(FairRerun{});
    NoteWallLimit(rerun.result());
    if (fair.result != FairRerun::kStuck) {
      for (Outage* outage : outages) {
        outage->fair_rerun = fair;
        if (!outage->waiver) outage->waiver = fair.waiver;
      }
      return false;
    }
    const auto same = absl::c_find_if(outages, [&](const Outage* outage) {
      return WithWritesMerged(outage->stream) == WithWritesMerged(fair.stream);
    });
    Outage* const stuck = same != outages.end() ? *same : outages.front();
    stuck->fair_rerun = fair;
    stuck->waiver.reset();
    return true;
  }

  void TestWaiver() {
    Outage* const outage = OutageToTest(&facts().outages);
    if (outage == nullptr) return;
    const RunOptions quiet = OptionsForRerun(options_);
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
      for (const std::string& id : change.withdrawn_faults) {
        const LedgerEntry& entry = *result_.ledger.Find(id);
        if (!entry.fired || entry.fired_at >= outage->time.to_ns) continue;
        outage->ruled_out_faults.push_back(id);
      }
      if (had_bursts)
        outage->ruled_out_faults.push_back("the later load bursts");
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
    const std::vector<NodeSample>& doubtful = facts().suspect_nodes;
    if (!disturbed || (!tests_load && suspects_.empty() && doubtful.empty()))
      return true;
    // Without a fault, the queues need more time to fill.
    Nanos until =
        tests_load ? facts().clients_stopped_at + 2 * kMinOverloadOutage : 0;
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
          CarriesLoad(calls.ByStreamSince(0), until / factor);
    }
    std::vector<Outage> worse = WorseThanControl(calls.ByKindSince(0), until);
    const auto unsure = [](const Outage& one) {
      return !one.only_poor_performance && NeedsLongerControl(one);
    };
    if (factor == 1 && absl::c_any_of(worse, unsure)) return false;
    absl::c_move(worse, std::back_inserter(outages));
    // If the whole system is degraded, its nodes add nothing.
    if (absl::c_any_of(outages, IsUnwaived)) return true;
    const std::vector<NodeSample>& usual =
        control.result().liveness.suspect_nodes;
    for (std::size_t i = 0; i < doubtful.size(); ++i) {
      std::string why = doubtful[i].is_single_call_probe
                            ? DescribeFewerServingNodes(doubtful, usual, i)
                            : DescribeDegradation(doubtful[i], usual[i]);
      if (why.empty()) continue;
      facts().unready_nodes.push_back({doubtful[i].node, std::move(why),
                                       doubtful[i].at - facts().healed_at});
    }
    return true;
  }

  // The suspects that are worse than the control run, which ended at `end`. For
  // a transparent system, PersistsAfterTrigger has ruled out brief outages.
  std::vector<Outage> WorseThanControl(const CallsByStream& control,
                                       Nanos end) const {
    std::vector<Outage> worse;
    for (Outage suspect : suspects_) {
      if (!IsWorseThanControl(control, end, scenario_.cluster.nodes, &suspect))
        continue;
      if (!TraitsOf(scenario_).white_box && IsBasedOnFewOutages(suspect))
        suspect.waiver = Waiver::kUnsteady;
      worse.push_back(std::move(suspect));
    }
    return worse;
  }

  // True if the control run has no outage, and few failures, in the streams
  // that were down in the original run.
  bool CarriesLoad(const CallsByStream& control, Nanos end) {
    return absl::c_none_of(control, [&](const auto& one) {
      const auto& [stream, calls] = one;
      const RequestKind request = stream.request;
      const bool matters =
          absl::c_any_of(facts().outages, [&](const Outage& outage) {
            return IsUnwaived(outage) && outage.stream.request == request;
          });
      return matters && (!calls.Outages({0, end}, kMinOverloadOutage).empty() ||
                         calls.HasHighFailureRate({end / 2, end}));
    });
  }

  const Scenario& scenario_;
  const RunOptions& options_;
  const std::vector<FaultSpec> plan_;
  RunResult result_;
  std::vector<Outage> suspects_;
  std::vector<Halt> completions_;  // see TestCompletions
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
    if (!halt.crashed && MayExplainHalt(entry, halt, scenario))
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
    if (active && IsHardFault(entry.fault)) {
      hard.push_back(&entry);
    } else if (active || later) {
      mild.withdrawn_faults.push_back(entry.fault.id);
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
    change.withdrawn_faults.push_back(entry->fault.id);
    // This fault may have caused the outage. Ending it early would only test
    // the recovery from a shorter fault, which the scenario does not have.
    if (entry->fired_at >= outage.time.from_ns - InterventionDelay(outage)) {
      change.omitted_faults.push_back(entry->fault.id);
    }
  }
  return all;
}

bool PersistsAfterTrigger(const Outage& outage, const Scenario& scenario,
                          const Ledger& ledger) {
  if (outage.lasted_to_end) return true;
  const Nanos end = outage.time.to_ns;
  Nanos calm = outage.time.from_ns;
  const LoadCurve load(&scenario.workload);
  for (Nanos at = calm; at < end; at = load.NextChange(at)) {
    if (!load.InBurst(at)) continue;
    // A burst explains no more time than its requests take at the usual rate.
    const Nanos until = std::min(load.NextChange(at), end);
    const Nanos work =
        (until - at) / 1'000'000 * Nanos(load.FactorAt(at));  // ppm
    calm = std::min(until, calm + work);
  }
  for (const LedgerEntry& entry : ledger.entries()) {
    for (const Nanos change : {entry.fired_at, entry.ended_at}) {
      if (entry.fired && change < end) calm = std::max(calm, change);
    }
  }
  return end - calm >= kMaxRecoveryPeriods * outage.recovery_time;
}

absl::StatusOr<RunResult> Run(const Scenario& scenario,
                              const RunOptions& options) {
  return Experiments(scenario, options).Run();
}

}  // namespace wringer::sim

#include "sim/harness/runner.h"

#include <utility>

#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "sim/harness/liveness/fair_world.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/named_nodes.h"
#include "sim/scenario/names.h"
#include "sim/world/fault/fault_plan.h"
#include "sim/world/fault/node_disk.h"
#include "sim/world/machine/world_setup.h"

namespace wringer::sim {
namespace {

WorldOptions WorldOptionsOf(const Scenario& scenario, const RunOptions& options,
                            fiber::StackSlabCache* stacks) {
  WorldOptions result;
  result.stacks = options.stack_cache != nullptr ? options.stack_cache : stacks;
  result.seed = options.seed;
  result.max_events = scenario.run.limits.events;
  return result;
}

void CollectFaults(const Ledger& ledger, RunResult* result) {
  result->ledger = ledger;
  for (const LedgerEntry& entry : result->ledger.entries()) {
    if (!entry.fired) continue;
    reports::FaultWindow window;
    window.id = entry.fault.id;
    window.kind = std::string(NameOf(entry.fault.kind));
    window.target = entry.target;
    window.effect = entry.effect.text;
    window.start_ns = entry.fired_at;
    // Delayed messages block their links after the fault has ended.
    const Nanos longer =
        entry.fault.kind == FaultKind::kLink ? entry.effect.lingered_for : 0;
    if (entry.ended_at >= 0) window.stop_ns = entry.ended_at + longer;
    window.effective = entry.verdict() == FaultVerdict::kEffective;
    result->history.AddFault(std::move(window));
  }
}

void CollectWorldResults(const World& world, RunResult* result) {
  result->digest = world.digest();
  result->digest_marks = world.digest_checkpoints();
  result->events = world.events_run();
  result->ended_at = world.now();
  for (std::size_t i = 0; i < kMarkCount; ++i) {
    if (world.mark_counts[i] > 0) {
      result->marks.push_back({Mark(i), world.mark_counts[i]});
    }
  }
  for (std::size_t i = 0; i < kTotalMutantCount; ++i) {
    if (world.mutant_on[i]) {
      result->mutants.push_back({Mutant(i), world.mutant_counts[i]});
    }
  }
}

void AddUsage(FaultTarget* nodes, LoadCounters* work) {
  const Nanos now = nodes->world().now();
  for (const NodeId node : nodes->Replicas()) {
    const SimDisk& disk = nodes->Disk(node)->disk();
    work->device_requests += disk.device().requests();
    work->device_read_time += disk.stats().read_time.Until(now);
    work->busy_time[{Resource::kSyncs, node.value()}] =
        disk.stats().sync_time.Until(now);
    if (const NodeRuntime* runtime = nodes->Runtime(node)) {
      work->busy_time[{Resource::kCpu, node.value()}] = runtime->cpu_time();
    }
    const DeviceModel::Usage usage = disk.device().UsageUntil(now);
    work->busy_time[{Resource::kDisk, 2 * node.value()}] = usage.channels;
    work->busy_time[{Resource::kDisk, 2 * node.value() + 1}] = usage.bandwidth;
  }
  std::uint64_t number = 0;
  for (const Nanos time : nodes->network().SendingTimes()) {
    work->busy_time[{Resource::kNetwork, number++}] = time;
  }
}

}  // namespace

std::vector<FaultSpec> PlanFaults(const Scenario& scenario,
                                  std::uint64_t seed) {
  return BuildFaultPlan(scenario.faults,
                        {.seed = seed,
                         .replicas = ReplicasOf(scenario),
                         .has_leader = TraitsOf(scenario).has_leader,
                         .run_length = scenario.run.length,
                         .config_nodes = scenario.cluster.config_service ==
                                                 ConfigServiceKind::kRaft
                                             ? ConfigNodesOf(scenario)
                                             : std::vector<NodeId>{}});
}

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

Runner::Runner(const Scenario* scenario, const RunOptions* options,
               const std::vector<FaultSpec>* plan)
    : scenario_(*scenario),
      options_(*options),
      world_(WorldOptionsOf(*scenario, *options, &stack_cache_)),
      trace_(&world_),
      loop_(&world_, options),
      assertions_(&world_, &trace_),
      testbed_{*scenario, *options, *plan,       world_,
               trace_,    loop_,    assertions_, result_} {}

Runner::~Runner() = default;

absl::Status Runner::Run(const std::vector<std::string>& omitted) {
  WR_RETURN_IF_ERROR(Deploy());
  if (!omitted.empty()) fault_driver_->Withdraw(omitted);
  WR_RETURN_IF_ERROR(Boot());
  if (!result_.liveness.start_failure.empty()) return CollectResults();
  Workload& workload = deployment_->workload();
  if (!loop_.has_ended_early()) RunLoad(scenario_.run.length);
  if (!loop_.has_ended_early()) {
    RunLivenessPhase();
    liveness_->StopClients();
  }
  if (!loop_.has_ended_early()) deployment_->AwaitConvergence();
  if (!loop_.has_ended_early()) workload.RunFinalReadPhase();
  if (!loop_.has_ended_early()) deployment_->TestNodeLoss();
  if (!loop_.has_ended_early()) workload.ProbeRequests();
  if (!loop_.has_ended_early()) deployment_->RunFinalChecks();
  return CollectResults();
}

absl::Status Runner::RunControl(Nanos until,
                                const std::vector<NodeSample>& samples) {
  WR_RETURN_IF_ERROR(Deploy());
  std::vector<std::string> all;
  for (const FaultSpec& fault : testbed_.fault_plan) all.push_back(fault.id);
  fault_driver_->Withdraw(all);
  WR_RETURN_IF_ERROR(Boot());
  if (!loop_.has_ended_early() && until > 0) RunLoad(until);
  for (const NodeSample& sample : samples) {
    result_.liveness.suspect_nodes.push_back(
        deployment_->workload().Resample(sample));
  }
  return CollectResults();
}

absl::Status Runner::RunProbe(const std::function<void()>& at_end) {
  WR_RETURN_IF_ERROR(Deploy());
  WR_RETURN_IF_ERROR(Boot());
  if (!loop_.has_ended_early()) RunLoad(scenario_.run.length);
  at_end();
  return CollectResults();
}

absl::Status Runner::RunWithIntervention(const Intervention& intervention,
                                         const Suspicion& outage) {
  constexpr Nanos kSample = 500 * kMillisecond;
  WR_RETURN_IF_ERROR(Deploy());
  fault_driver_->Withdraw(intervention.omitted_faults);
  WR_RETURN_IF_ERROR(Boot());
  Nanos next = intervention.at;
  on_poll_ = [&, intervened = false]() mutable {
    const Nanos now = world_.scenario_now();
    if (now < next) return;
    next = now + kSample;
    if (!std::exchange(intervened, true)) {
      return fault_driver_->Withdraw(intervention.withdrawn_faults);
    }
    CallsByStream calls =
        deployment_->workload().Calls().ByStreamSince(now - kSample);
    if (calls[outage.stream].MostCallsAnswered({now - kSample, now}) ||
        now > outage.time.to_ns + outage.recovery_time) {
      loop_.Stop();
    }
  };
  if (!loop_.has_ended_early()) RunLoad(scenario_.run.length);
  if (!loop_.has_ended_early()) RunLivenessPhase();
  on_poll_ = nullptr;
  if (liveness_) liveness_->StopClients();
  return CollectResults();
}

absl::StatusOr<FairRerun> Runner::RunInFairWorld(
    Nanos at, const std::set<Stream>& suspects) {
  WR_RETURN_IF_ERROR(Deploy());
  WR_RETURN_IF_ERROR(Boot());
  bool reached = false;
  on_poll_ = [&] {
    reached = world_.scenario_now() >= at &&
              deployment_->workload().Counts().called > 0;
    if (reached) loop_.Stop();
  };
  if (!loop_.has_ended_early()) RunLoad(scenario_.run.length);
  if (!loop_.has_ended_early()) RunLivenessPhase();
  on_poll_ = nullptr;
  liveness_.reset();
  loop_.Resume();
  const FairRerun rerun =
      reached ? RunFairWorldPhase(suspects, &testbed_, deployment_.get())
              : FairRerun{};
  WR_RETURN_IF_ERROR(CollectResults());
  return rerun;
}

absl::Status Runner::Deploy() {
  UseNodeNames(scenario_);
  result_.seed = options_.seed;
  result_.client_timeout = scenario_.workload.timeout;
  world_.set_replay_line(options_.replay_line);
  world_.set_on_check_failed(options_.on_check_failed,
                             options_.on_check_failed_object);
  for (WorldObserver* observer : options_.observers) {
    world_.AddObserver(observer);
  }
  for (const Mutant mutant : scenario_.mutants) {
    world_.mutant_on[std::size_t(mutant)] = true;
  }
  if (options_.trace_sink) {
    trace_.Listen(options_.trace_filter, [this](TraceLine line) {
      line.in_preload =
          !liveness_ && (line.at > 0 || scenario_.workload.preload);
      options_.trace_sink(line);
    });
  }
  loop_.set_on_poll([this] { Poll(); });
  WR_ASSIGN_OR_RETURN(deployment_, SystemOf(scenario_).Deploy(&testbed_));
  fault_driver_ = std::make_unique<FaultDriver>(
      &deployment_->nodes(), testbed_.fault_plan,
      FaultDriverOptions{.inert_kind = options_.disabled_fault_kind,
                         .trace = trace_.ForNode(kNoNode)});
  testbed_.driver = fault_driver_.get();
  return absl::OkStatus();
}

void Runner::Poll() {
  deployment_->Observe();
  fault_driver_->CheckCommands();
  if (!liveness_) return;
  if (on_poll_) on_poll_();
  liveness_->Poll();
}

// A system that does not start without any fault points to a mistake in the
// scenario. After a fault, the same failure is a finding.
absl::Status Runner::Boot() {
  absl::Status booted = deployment_->Boot();
  if (booted.ok()) return booted;
  if (fault_driver_->change_count() == 0) {
    WR_RETURN_IF_ERROR(CollectResults());  // its error is the more basic one
    return booted;
  }
  std::vector<std::string> active;
  for (const ResolvedFault* fault : fault_driver_->ActiveFaults()) {
    active.push_back(fault->pinned.id);
  }
  if (!active.empty() || deployment_->AwaitsRestart()) {
    fault_driver_->Withdraw(active);
    booted = deployment_->Boot();
    if (booted.ok()) return booted;
  }
  result_.liveness.start_failure = std::string(booted.message());
  BeginLoad();
  return absl::OkStatus();
}

void Runner::BeginLoad() {
  result_.load_began = world_.now();
  world_.StartScenarioClock();
  result_.history.SetTimeOrigin(result_.load_began);
  for (Halt& halt : result_.halts) halt.at -= result_.load_began;
  liveness_.emplace(&testbed_, deployment_.get());
  deployment_->OnLoadBegins();
  fault_driver_->Start();
  loop_.StartLoad();
}

LoadCounters Runner::WorkSoFar() const {
  FaultTarget& nodes = deployment_->nodes();
  const WorkloadCounts counts = deployment_->workload().Counts();
  LoadCounters work{.elapsed = world_.now(),
                    .operations = counts.ok,
                    .writes = counts.writes_ok,
                    .value_bytes_written = counts.bytes_written,
                    .messages = nodes.network().stats().messages,
                    .message_bytes = nodes.network().stats().bytes};
  for (const NodeId node : nodes.Replicas()) {
    const DiskStats& disk = nodes.Disk(node)->disk().stats();
    work.syncs += disk.syncs;
    work.file_bytes_written += disk.bytes_written;
    work.device_bytes_written += disk.device_bytes_written;
    work.device_bytes_read += disk.device_bytes_read;
  }
  if (options_.measures_usage) {
    AddUsage(&nodes, &work);
    deployment_->AddEngineWork(&work);
  }
  return work;
}

void Runner::RunLoad(Nanos length) {
  const LoadCounters first = WorkSoFar();
  BeginLoad();
  liveness_->Poll();
  deployment_->workload().Start();
  const Nanos end = result_.load_began + length;
  const bool serves = loop_.RunUntil(end, [&] {
    return deployment_->workload().Counts().ok > first.operations;
  });
  // The calls that have piled up until then belong to the start-up too.
  const std::uint64_t early = deployment_->workload().Counts().called;
  if (serves) {
    loop_.RunUntil(end, [&] {
      const WorkloadCounts counts = deployment_->workload().Counts();
      return counts.ok + counts.failed + counts.unknown >= early;
    });
  }
  const LoadCounters started = WorkSoFar();
  const bool may_finish =
      scenario_.workload.operations || !scenario_.workload.script.empty();
  std::optional<LoadCounters> finished;
  if (serves) {
    loop_.RunUntil(end, [&] {
      if (may_finish && !finished && deployment_->workload().Finished()) {
        finished = WorkSoFar();
      }
      return false;
    });
  }
  result_.load_ended = world_.scenario_now();
  result_.liveness.healed_at = result_.load_ended;
  result_.liveness.clients_stopped_at = result_.load_ended;
  RunMetrics& metrics = result_.metrics;
  metrics.finished_early = finished.has_value();
  const LoadCounters last = finished ? *std::move(finished) : WorkSoFar();
  // The costs exclude start-up, unless no operation has succeeded after it.
  metrics.load =
      last.Since(last.operations > started.operations ? started : first);
  FaultTarget& nodes = deployment_->nodes();
  for (const NodeId node : nodes.Replicas()) {
    metrics.disk_bytes_used += nodes.Disk(node)->disk().used_bytes();
  }
}

void Runner::RunLivenessPhase() {
  liveness_->RunUnderPermanentFaults();
  if (!loop_.has_ended_early()) liveness_->RunRecoveryStage();
}

absl::Status Runner::CollectResults() {
  result_.end_reason = loop_.early_end().value_or(result_.end_reason);
  CollectFaults(fault_driver_->UpdateLedger(), &result_);
  CollectWorldResults(world_, &result_);
  result_.metrics.operations = deployment_->workload().Counts();
  result_.metrics.network = deployment_->nodes().network().stats();
  const absl::Status reported = deployment_->Report();
  testbed_.driver = nullptr;
  fault_driver_.reset();
  deployment_->ShutDown();
  result_.invariants = assertions_.Results(result_.load_began);
  result_.history.Seal();
  return reported;
}

}  // namespace wringer::sim

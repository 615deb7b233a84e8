#include "sim/systems/kv/run/kv_deployment.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/cluster/replica_text.h"
#include "sim/systems/kv/cluster/translate.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/oracle/cluster_observer.h"
#include "sim/systems/kv/run/background_work.h"
#include "sim/systems/kv/run/curve_recorder.h"
#include "sim/systems/kv/run/detector_agreement.h"
#include "sim/systems/kv/run/final_reads.h"
#include "sim/systems/kv/run/healing_monitor.h"
#include "sim/systems/kv/run/healthy_core.h"
#include "sim/systems/kv/run/leak_detector.h"
#include "sim/systems/kv/run/lost_writes.h"
#include "sim/systems/kv/run/probe_client.h"
#include "sim/systems/kv/run/recoverability.h"
#include "sim/systems/kv/run/required_service.h"
#include "sim/systems/kv/run/restart_timer.h"
#include "sim/systems/kv/run/run_oracles.h"
#include "sim/systems/kv/run/settling.h"
#include "sim/systems/kv/scenario/synced_store.h"

namespace wringer::sim {
namespace {

constexpr Nanos kBootPollInterval = 1 * kMillisecond;
constexpr Nanos kBootLimit = 1 * kSecond;
constexpr Nanos kPreloadLimit = 60 * kSecond;
// How long disk calls may still fail after the faults ended.
constexpr Nanos kLateDiskErrorWindow = 2 * kSecond;
constexpr Nanos kFinalReadsLimit = 30 * kSecond;
// Capacity reserved for the history; enough for a run of a minute. Unused
// reserved memory costs nothing, but a growing vector copies its elements.
constexpr std::size_t kReservedOperations = 1 << 17;

reports::GroupOfKeyFn MakeGroupLookup(std::vector<TimestampedShardMap> tables,
                                      const reports::History& history) {
  return [tables = std::move(tables), &history](reports::KeyId key, Nanos at) {
    auto table = absl::c_partition_point(
        tables,
        [at](const TimestampedShardMap& one) { return one.since <= at; });
    if (table != tables.begin()) --table;
    return table->map->GroupOf(history.key_name(key));
  };
}

class KvDeployment final : public Deployment,
                           private Workload,
                           private ServiceProber {
 public:
  explicit KvDeployment(Testbed* testbed)
      : testbed_(*testbed),
        scenario_(testbed->scenario),
        options_(testbed->options),
        result_(testbed->result),
        world_(testbed->world),
        loop_(testbed->loop),
        prober_(&scenario_, &world_, &loop_) {
    result_.history.Reserve(kReservedOperations);
  }

  absl::Status Create();

 private:
  // ---- Deployment ----
  FaultTarget& nodes() override { return *cluster_; }
  Workload& workload() override { return *this; }
  absl::Status Boot() override;
  void OnLoadBegins() override;
  void Observe() override;
  void AddEngineWork(LoadCounters* work) const override;
  RecoveryPolicy recovery_policy() const override;
  ServiceRequirement RequiredService(const FaultState& faults) override;
  Nanos HealFaults() override;
  bool RestartNodes() override;
  bool NeedsMoreLoad() override {
    return healing_->NeedsLoad(world_.scenario_now());
  }
  void AwaitConvergence() override;
  void RunFinalChecks() override;
  void BeginFairWorld(std::uint32_t calls_per_second) override {
    fair_ = true;
    cluster_->StopSupervisor();
    if (!clients_started_) cluster_->StartClients(world_.scenario_now());
    cluster_->BeginFairLoad(calls_per_second);
  }
  void AdaptControlRun(Nanos time, Scenario* control,
                       RunOptions* options) const override;
  absl::Status Report() override;
  void ShutDown() override;

  // ---- Workload ----
  void Start() override;
  void Stop() override;
  bool Finished() const override { return cluster_->ClientsFinished(); }
  WorkloadCounts Counts() const override {
    return cluster_->recorder().counts();
  }
  CallsView Calls() const override;
  ServiceProber* service_prober() override { return this; }
  void RunFinalReadPhase() override;
  void ProbeRequests() override;

  // ---- ServiceProber ----
  void AwaitIdle() override;
  std::optional<UnservedRequest> SendRequest(const Stream& stream) override {
    return prober_.SendRequest(cluster_.get(), stream);
  }

  void AddObserver(RunObserver* run_observer);
  void Preload();
  void NotePendingWork();
  void AwaitBackgroundWork();
  bool AwaitAgreement();
  void AwaitDetectors();
  void FindWhyStuck();
  bool LossBlocksMove();
  bool TermWasReused() const {
    return absl::c_any_of(oracles_, [](const auto& oracles) {
      return oracles->state_oracle().term_reused() ||
             oracles->config_oracle().findings_before_regrant().has_value();
    });
  }
  void ReadReplicas(FinalReads* final_reads);
  std::vector<NodeId> HealedNodes() const;
  Nanos LateDiskErrorDeadline() const;
  Nanos LinksFreeAt() const;
  NodeId ReferenceReplica(const std::vector<const SimNode*>& core) const;
  void AskQuery();
  void RunFinalReads();
  ProbeClient::ProbeContext ProbeContext() const;
  void CheckPurge();
  void CollectCopyChecks();
  void CollectOracles();
  void CollectMetrics();

  bool asks_query() const {
    return options_.system_options.As<KvOptions>().query.has_value();
  }
  bool over() const { return loop_.has_ended_early(); }
  // Waits until the cluster is ready, because a client's request to a booting
  // node would time out.
  void AwaitReady(Nanos deadline) {
    loop_.RunUntil(
        deadline, [this] { return cluster_->Ready(); }, kBootPollInterval);
  }
  // Runs the world until `done` returns true, while a client reads or writes
  // all keys. Gives up after a `period` in which only few operations succeeded.
  template <typename Done>
  bool RunScript(Nanos period, Done done) {
    constexpr std::uint64_t kMany = 500;
    for (;;) {
      const std::uint64_t before = cluster_->recorder().counts().ok;
      if (loop_.RunUntil(world_.now() + period, done)) return true;
      if (over() || cluster_->recorder().counts().ok < before + kMany)
        return false;
    }
  }
  std::optional<replica::ReplicaView> ViewOfNode(NodeId id) const {
    const SimNode* node = cluster_->FindProcess(id);
    if (node == nullptr || !node->up()) return std::nullopt;
    return node->Inspect();
  }

  Testbed& testbed_;
  const Scenario& scenario_;
  const RunOptions& options_;
  RunResult& result_;
  World& world_;
  RunLoop& loop_;
  std::deque<LifecycleRelay> relays_;
  ProbeClient prober_;
  // One for each group; empty if oracles are off. Declared before the cluster,
  // because the destructors of nodes still report to the oracles.
  std::vector<std::unique_ptr<RunOracles>> oracles_;
  GroupEvents events_;  // for the oracles
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<Recoverability> core_;
  std::optional<CurveRecorder> curves_;
  std::optional<LeakDetector> leaks_;
  std::optional<HealingMonitor> healing_;
  // While the clients run: since when no fault has had an effect.
  std::optional<Nanos> faults_ended_at_;
  std::optional<RestartTimer> restarts_;
  std::optional<DesignRequirement> requirement_;
  bool copies_collected_ = false;
  bool clients_started_ = false;
  bool fair_ = false;
  bool checks_done_ = false;  // only the last writes follow
  // Until then, healed faults may halt a node.
  Nanos late_disk_errors_until_ = 0;
  std::vector<std::uint64_t> unread_;  // keys whose final read failed
};

absl::Status KvDeployment::Create() {
  const bool watch_calls =
      options_.on_site ||
      absl::c_any_of(testbed_.fault_plan, [](const FaultSpec& fault) {
        return HoldsThread(fault.trigger);
      });
  WR_ASSIGN_OR_RETURN(
      cluster_, Cluster::Create(
                    scenario_,
                    {.report_disk_events = testbed_.WantsDiskEvents(),
                     .intercept_disk_calls = watch_calls,
                     .on_site = options_.on_site,
                     .links_may_duplicate =
                         LinksMayDuplicate(scenario_, testbed_.fault_plan),
                     .shards = options_.system_options.As<KvOptions>().shards},
                    &world_, &testbed_.trace, &result_.history));
  if (options_.enables_oracles) {
    for (const client::GroupNodes& group : cluster_->all_groups()) {
      oracles_.push_back(std::make_unique<RunOracles>(
          scenario_, cluster_.get(), &world_, &events_, group));
    }
    world_.AddObserver(&events_);
  }
  for (RunObserver* run_observer : options_.run_observers)
    AddObserver(run_observer);
  core_ = std::make_unique<Recoverability>(&scenario_, cluster_.get());
  curves_.emplace(cluster_.get(), scenario_.expect.lag.max);
  leaks_.emplace(&scenario_, cluster_.get(), core_.get(), &result_);
  healing_.emplace(&scenario_, cluster_.get(), &result_);
  return absl::OkStatus();
}

void KvDeployment::AddObserver(RunObserver* run_observer) {
  run_observer->Attach(
      &world_,
      {.describe = [this](NodeId id) { return ReplicaText(ViewOfNode(id)); },
       .disk =
           [this](NodeId id) {
             SimNode* const node = cluster_->FindProcess(id);
             return node == nullptr ? nullptr : &node->disk();
           }});
  world_.AddObserver(run_observer);
  cluster_->network().AddWatcher(run_observer);
  cluster_->AddObserver(&relays_.emplace_back(run_observer));
  auto* const inside = dynamic_cast<ClusterObserver*>(run_observer);
  if (inside == nullptr) return;
  inside->AttachReplicas([this](NodeId id) { return ViewOfNode(id); });
  cluster_->AddObserver(inside);
  const shard::Table table = InitialShardTable(scenario_);
  for (const client::GroupNodes& group : GroupsOf(scenario_)) {
    Oracle* const observer = inside->AttachGroup(
        {group.group, group.nodes, KeyRangesOf(table, group.group)});
    if (observer != nullptr) cluster_->AddObserver(observer, group.group);
  }
}

absl::Status KvDeployment::Boot() {
  cluster_->set_driver(testbed_.driver);
  requirement_.emplace(&scenario_, cluster_.get(), testbed_.driver,
                       core_.get());
  cluster_->BootAll();
  if (scenario_.workload.preload) Preload();
  return absl::OkStatus();
}

// Writes every key before the clock of the scenario starts, which happens at a
// whole second. If the cluster is very slow, preloading stops early.
void KvDeployment::Preload() {
  AwaitReady(world_.now() + kBootLimit);
  OpSource& source = cluster_->op_source();
  std::vector<PlannedOp> puts;
  for (std::uint64_t key = 0; key < source.key_count(); ++key) {
    puts.push_back(source.MakePut(key, ScriptOpId(kPreloadIds, key)));
  }
  // Shared with the callback, which may still run after this function returns.
  const auto done = std::make_shared<bool>(false);
  SimClient& client = cluster_->NewScriptClient();
  client.StartScript(std::move(puts), 16, [done] { *done = true; });
  if (!RunScript(kPreloadLimit, [&done] { return *done; })) client.Stop();
  if (over()) return;
  const Nanos second = (world_.now() + kSecond - 1) / kSecond * kSecond;
  loop_.RunTo(second);
}

// ---- the load and the liveness phase ----

void KvDeployment::OnLoadBegins() {
  curves_->Start(world_.now());
  if (options_.measures_usage && cluster_->capabilities().has_log) {
    restarts_.emplace(cluster_.get());
  }
}

void KvDeployment::Observe() {
  if (checks_done_) return;
  curves_->Poll(world_.now());
  if (restarts_) restarts_->Poll();
  leaks_->Poll();
  if (!faults_ended_at_) return;
  const Nanos now = world_.scenario_now();
  healing_->Poll(now, now < *faults_ended_at_ || TermWasReused() ||
                          !testbed_.driver->ActiveFaults().empty());
}

void KvDeployment::AddEngineWork(LoadCounters* work) const {
  for (const auto& node : cluster_->nodes()) {
    for (const auto& [group, one] : node->EngineWorkByGroup()) {
      const std::uint64_t instance =
          std::uint64_t{group.value()} << 32 | node->id().value();
      work->busy_time[{Resource::kEngineReads, instance}] = one.busy.reads;
      work->busy_time[{Resource::kEngineWrites, instance}] = one.busy.writes;
      work->engine_bytes_written += one.bytes_written;
      work->cache_hits += one.cache_hits;
      work->cache_misses += one.cache_misses;
    }
  }
}

void KvDeployment::Start() {
  AwaitReady(world_.now() + kBootLimit);
  if (world_.scenario_now() < scenario_.run.length && !over()) {
    clients_started_ = true;
    cluster_->StartClients(world_.scenario_now());
  }
}

void KvDeployment::Stop() {
  cluster_->StopClients();
  faults_ended_at_.reset();
  NotePendingWork();
}

CallsView KvDeployment::Calls() const {
  // Without a log there are no sessions, so a client cannot resend a write.
  const bool loses_writes = scenario_.network.quality.loss > 0 &&
                            !DesignOf(scenario_).facts().has_log;
  const bool evicts =
      Kv(scenario_.cluster).sessions <= scenario_.workload.clients;
  return {result_.history,
          cluster_->sharded()
              ? MakeGroupLookup(ShardMapsOf(cluster_->ShardTableHistory()),
                                result_.history)
              : nullptr,
          scenario_.workload.clients, loses_writes,
          fair_ && evicts ? "session unknown" : ""};
}

// Throughput is not compared, because it depends on where the leaders are.
RecoveryPolicy KvDeployment::recovery_policy() const {
  constexpr Nanos kGrace = 2 * kSecond;
  return {.recovery_time = RecoveryTimeOf(scenario_, /*silent=*/0),
          .max_observation_time = scenario_.run.length,
          .grace = kGrace,
          .max_grace = kGrace};
}

ServiceRequirement KvDeployment::RequiredService(const FaultState& faults) {
  NotePendingWork();
  if (result_.liveness.clients_stopped_at == 0)
    faults_ended_at_ = faults.stable_since;
  return requirement_->RequirementUnder(faults);
}

void KvDeployment::NotePendingWork() {
  std::vector<Rule>& seen = result_.liveness.work_seen;
  for (const BackgroundWork& work : PendingWork(scenario_, *cluster_, *core_)) {
    if (!absl::c_linear_search(seen, work.rule)) seen.push_back(work.rule);
  }
}

void KvDeployment::AwaitIdle() {
  constexpr int kMaxDrainSeconds = 120;
  for (int i = 0; i < kMaxDrainSeconds; ++i) {
    const Backlog before = BacklogOf(*core_, *cluster_);
    loop_.RunTo(world_.now() + kSecond);
    if (!IsBusy(before, BacklogOf(*core_, *cluster_))) break;
  }
}

Nanos KvDeployment::HealFaults() {
  cluster_->StopSupervisor();
  core_->NoteFaults(testbed_.driver->UpdateLedger());
  std::set<NodeId> lost;
  if (scenario_.run.core == HealedCore::kSmallest) {
    lost = DrawNodesToFail(scenario_, *cluster_, core_->corrupt_nodes(),
                           options_.seed);
  }
  FailPermanently(scenario_, *cluster_, lost, options_.seed, testbed_.driver);
  result_.lost_nodes.assign(lost.begin(), lost.end());
  core_->SetPermanentlyFailed(std::move(lost));
  late_disk_errors_until_ = std::max(LateDiskErrorDeadline(), LinksFreeAt());
  return late_disk_errors_until_;
}

// All nodes except those that failed permanently.
std::vector<NodeId> KvDeployment::HealedNodes() const {
  std::vector<NodeId> all = cluster_->Replicas();
  const std::vector<NodeId>& configs = cluster_->ConfigNodes();
  all.insert(all.end(), configs.begin(), configs.end());
  for (const NodeId node : result_.lost_nodes) std::erase(all, node);
  return all;
}

// Disk calls that began before the faults ended may still fail and halt their
// nodes. Returns the time until which that can happen; it is later for a slow
// disk.
Nanos KvDeployment::LateDiskErrorDeadline() const {
  Nanos until = world_.now() + kLateDiskErrorWindow;
  for (const NodeId node : HealedNodes()) {
    const SimNode* process = cluster_->FindProcess(node);
    if (process == nullptr) continue;
    until = std::max(until, process->disk().device().done_at() + kSecond);
  }
  return until;
}

// A delayed message blocks a fifo link until it arrives, even if its fault has
// ended. Returns the time of the last such arrival.
Nanos KvDeployment::LinksFreeAt() const {
  Nanos at = 0;
  for (const LedgerEntry& entry : testbed_.driver->UpdateLedger().entries()) {
    if (entry.fault.kind != FaultKind::kLink) continue;
    at = std::max(at, entry.ended_at + entry.effect.lingered_for);
  }
  return result_.load_began + at;
}

// Starts all nodes except those that failed permanently. Nodes that halted
// after a disk error are started too: the disk works again, and an operator
// would restart them. A node whose data is damaged halts again.
// Returns true if it started a node.
bool KvDeployment::RestartNodes() {
  bool started = false;
  for (const NodeId node : HealedNodes()) {
    if (cluster_->Paused(node)) cluster_->Resume(node);
    const SimNode* process = cluster_->FindProcess(node);
    if (process != nullptr && process->halted()) {
      cluster_->Kill(node, CrashType::kProcess, {});
    }
    if (cluster_->Up(node)) continue;
    cluster_->Restart(node);
    started = true;
  }
  return started;
}

// Sets `converged_after`, or else the facts about a stuck cluster. A cluster
// that makes progress is not stuck: a slow disk needs a long time to sync
// thousands of log entries one by one.
bool KvDeployment::AwaitAgreement() {
  const Nanos began = world_.now();
  AgreementTimer timer(scenario_.expect.converges);
  const auto settled = [&] {
    const bool agree = cluster_->ShardsAreIdle() &&
                       !HasLocks(*cluster_, *core_) && core_->CoreConverged();
    timer.Poll(world_.now() - began, agree);
    return agree && cluster_->ClientsIdle();
  };
  loop_.RunUntil(late_disk_errors_until_, settled);
  if (!over()) RestartNodes();
  Backlog backlog;
  for (int i = 0; !over(); ++i) {
    const Backlog now = BacklogOf(*core_, *cluster_);
    if (i > 0 && !ShouldKeepWaiting(i, backlog, now)) break;
    backlog = now;
    if (!loop_.RunFor(SettlePeriodOf(scenario_), settled)) continue;
    result_.converged_after = timer.time_to_agree();
    return true;
  }
  const Backlog now = BacklogOf(*core_, *cluster_);
  result_.stuck_wait_time = world_.now() - began;
  result_.stuck_on = DescribeUnsettledState(*core_, *cluster_);
  result_.still_making_progress = IsBusy(backlog, now);
  result_.only_locks_or_move_left = core_->CoreConverged();
  if (loop_.stop_reason() == StopReason::kDeadlock) {
    result_.stuck_on += ", and no events are pending (deadlock)";
  }
  if (DisksWereBusy(backlog, now)) {
    result_.stuck_on += "; the disks are saturated";
  }
  return false;
}

void KvDeployment::AwaitBackgroundWork() {
  const auto done = [&] {
    return absl::c_all_of(
        PendingWork(scenario_, *cluster_, *core_),
        [](const BackgroundWork& work) { return work.waiver.has_value(); });
  };
  NotePendingWork();
  for (int periods = 1;; ++periods) {
    const std::uint64_t work = WorkDone(*cluster_);
    const Backlog before = BacklogOf(*core_, *cluster_);
    if (loop_.RunFor(SettlePeriodOf(scenario_), done)) return;
    const bool worked =
        WorkDone(*cluster_) != work && periods < kMaxSettlePeriods;
    if (over() ||
        !(worked ||
          ShouldKeepWaiting(periods, before, BacklogOf(*core_, *cluster_)))) {
      return;
    }
  }
}

void KvDeployment::AwaitConvergence() {
  if (AwaitAgreement()) {
    // The checks that follow send messages, so wait until no delayed message
    // blocks a link.
    loop_.RunTo(LinksFreeAt());
    AwaitBackgroundWork();
    AwaitDetectors();
  } else if (!over()) {
    result_.end_reason = RunEnd::kStuck;
    FindWhyStuck();
  }
  if (over()) return;
  NotePendingWork();
  result_.liveness.unfinished_work = PendingWork(scenario_, *cluster_, *core_);
  result_.liveness.locked_keys = LockedKeys(*cluster_, *core_);
}

// True if a group may have forgotten a move, and a step of the current move is
// still being refused.
bool KvDeployment::LossBlocksMove() {
  if (oracles_.empty() || !oracles_.front()->OwnersMayDisagree()) return false;
  const auto& refusals =
      world_.mark_counts[std::size_t(Mark::kShardMoveBegunAnew)];
  return loop_.RunFor(scenario_.run.settle, [&refusals, before = refusals] {
    return refusals > before;
  });
}

void KvDeployment::FindWhyStuck() {
  std::optional<DetailedWaiver>& waived = result_.stuck_waiver;
  waived = core_->WhyNoRecovery();
  if (!waived && TermWasReused()) {
    waived = {Waiver::kSilentLoss,
              "a term was reused after a disk silently lost data, so replicas "
              "cannot distinguish its old entries from the new ones"};
  }
  if (!waived && LossBlocksMove()) {
    waived = {Waiver::kSilentLoss,
              "disks silently lost data, so a group and the directory "
              "disagree about who owns a shard, and the group refuses to move "
              "it"};
  }
}

void KvDeployment::AwaitDetectors() {
  DetectorAgreement agreement(scenario_, core_->CoreNodes());
  result_.detectors_checked = RunsDetector(scenario_);
  const auto agree = [&agreement] { return agreement.Reached(); };
  if (loop_.RunFor(agreement.timeout(), agree) || over()) return;
  result_.false_suspicion = agreement.DescribeFalseSuspicion();
}

// The replica whose data counts as the data of the cluster: the leader, or a
// replica of the core if the leader failed permanently.
NodeId KvDeployment::ReferenceReplica(
    const std::vector<const SimNode*>& core) const {
  if (cluster_->sharded()) return kNoNode;  // it depends on the key
  const NodeId leader = cluster_->Leader();
  const std::vector<NodeId>& lost = result_.lost_nodes;
  const bool is_lost = absl::c_linear_search(lost, leader);
  return is_lost && !core.empty() ? core.front()->id() : leader;
}

// ---- final reads and probes ----

void KvDeployment::RunFinalReadPhase() {
  asks_query() ? AskQuery() : RunFinalReads();
  CollectCopyChecks();
}

void KvDeployment::AskQuery() {
  const Nanos began = world_.now();
  SimClient& client = cluster_->NewScriptClient();
  client.StartScript({}, 1, nullptr);
  client.SendRequest(
      *options_.system_options.As<KvOptions>().query, ScriptOpId(kQueryIds, 0),
      [this](absl::StatusOr<query::QueryResult> answer, wire::ReadLevel) {
        Kv(result_).query_result = std::move(answer);
      });
  const Nanos limit =
      std::max(kFinalReadsLimit,
               options_.system_options.As<KvOptions>().query->time_limit);
  loop_.RunUntil(
      began + limit, [this] { return Kv(result_).query_result.has_value(); },
      kBootPollInterval);
  Kv(result_).query_duration = world_.now() - began;
}

void KvDeployment::RunFinalReads() {
  if (scenario_.workload.ttl > 0 && result_.converged_after) {
    loop_.RunTo(world_.now() + ExpiryTimeOf(scenario_, world_.now()));
    if (over()) return;
  }
  result_.halted_by_corruption = core_->NodesHaltedOnCorruption();
  const std::vector<const SimNode*> core = core_->CoreNodes();
  // The final reads are skipped only if the run is stuck and a node does not
  // serve or has failed permanently.
  const bool serving = result_.end_reason != RunEnd::kStuck ||
                       (result_.lost_nodes.empty() && cluster_->AllServing());
  FinalReads final_reads(cluster_.get(), core_.get(), &result_.history);
  if (scenario_.workload.final_reads && serving) {
    final_reads.StartReads();
    RunScript(kFinalReadsLimit,
              [&final_reads] { return final_reads.reads_done(); });
    unread_ = final_reads.UnreadKeys();
  }
  if (!over()) ReadReplicas(&final_reads);
  if (over()) return;
  if (!oracles_.empty()) final_reads.Audit(oracles_.front().get());
  final_reads.RecordFinalState(
      result_.liveness.clients_stopped_at, result_.converged_after,
      scenario_.expect.converges, ReferenceReplica(core));
  const bool log = cluster_->capabilities().has_log;
  // Leaderless stores may agree even in a stuck run, in which some nodes wait
  // forever for the rebuild of their data.
  const bool agree = result_.converged_after ||
                     (!log && result_.stuck_waiver && cluster_->Converged());
  if (agree && !oracles_.empty())
    CountLostWrites(*cluster_, *core_, oracles_, &result_);
  if (!agree && log && !cluster_->sharded())
    CountLostBeyondAllLogs(*cluster_, &result_);
  if (result_.converged_after) {
    result_.txn_versions =
        final_reads.TxnVersions(&Kv(result_).expired_txn_keys);
  }
  // In a stuck run, replicas with different data do not prove a loss. With a
  // log, StateOracle has already compared them entry by entry.
  if ((log || result_.stuck_waiver) && result_.end_reason == RunEnd::kStuck) {
    result_.history.final_state().at_rest = false;
  }
}

void KvDeployment::ProbeRequests() {
  if (asks_query()) return;
  // A cluster that is still busy with the load cannot show that it is alive.
  if (result_.still_making_progress && !result_.stuck_waiver) return;
  prober_.ProbeAll(ProbeContext(), &result_.liveness);
}

ProbeClient::ProbeContext KvDeployment::ProbeContext() const {
  const bool owners_differ =
      !oracles_.empty() && oracles_.front()->OwnersMayDisagree();
  return {cluster_.get(), core_.get(), Calls(), unread_,
          /*silent_loss=*/TermWasReused() || owners_differ};
}

void KvDeployment::RunFinalChecks() {
  leaks_->Finish(&loop_);
  CheckPurge();
  if (!scenario_.workload.final_reads || over() || !result_.converged_after ||
      !result_.liveness.all_requests_probed ||
      !result_.liveness.unserved_requests.empty()) {
    return;
  }
  checks_done_ = true;
  prober_.WriteEveryKey(ProbeContext(), &result_.liveness);
  loop_.RunFor(kSecond, [this] { return core_->CoreAgrees(); });
}

// Lets the replicas purge the tombstones that are left.
void KvDeployment::CheckPurge() {
  const bool purges =
      scenario_.workload.ttl > 0 ||
      (cluster_->purge_ledger() != nullptr && scenario_.workload.mix.del > 0);
  if (asks_query() || !purges || !result_.converged_after ||
      result_.end_reason != RunEnd::kCompleted ||
      !cluster_->capabilities().has_log) {
    return;
  }
  FinalReads final_reads(cluster_.get(), core_.get(), &result_.history);
  const auto dump_after = [&](Nanos pause) {
    loop_.RunTo(world_.now() + pause);
    if (!over()) ReadReplicas(&final_reads);
    return !over();
  };
  Kv(result_).purge =
      AwaitPurge(scenario_, *cluster_, *core_, final_reads, dump_after);
  if (!oracles_.empty()) final_reads.Audit(oracles_.front().get());
}

// Reads all data of each replica (a "dump"). An unanswered write may be
// executed meanwhile, so that the dumps differ. So they are repeated until
// nothing was executed during them. Without a log, the write may have reached
// only one replica, and repair must first copy it to the others.
void KvDeployment::ReadReplicas(FinalReads* final_reads) {
  const Nanos deadline =
      world_.now() + std::max(kFinalReadsLimit, RepairTimeOf(scenario_));
  const bool at_rest = result_.end_reason != RunEnd::kStuck;
  const bool has_log = cluster_->capabilities().has_log;
  std::uint64_t before = 0;
  const auto moved = [&] {
    return has_log ? core_->AppliedProgress() != before : !core_->CoreAgrees();
  };
  do {
    if (at_rest)
      loop_.RunUntil(deadline, [this] { return core_->CoreAgrees(); });
    before = core_->AppliedProgress();
    final_reads->StartDumps();
    const bool read =
        loop_.RunUntil(world_.now() + kFinalReadsLimit,
                       [final_reads] { return final_reads->dumps_done(); });
    if (!read) return;
  } while (at_rest && moved() && !over() && world_.now() < deadline);
}

void KvDeployment::CollectMetrics() {
  RunMetrics& metrics = result_.metrics;
  // The run is over, so operations without a response have an unknown outcome.
  metrics.operations.unknown += cluster_->recorder().open_call_count();
  if (restarts_) metrics.catch_up_time = restarts_->longest_catch_up();
  for (const auto& oracles : oracles_) {
    Kv(result_).promises_checked += oracles->promise_oracle().check_count();
    Kv(result_).shadow_recoveries +=
        oracles->promise_oracle().shadow_recoveries();
    Kv(result_).entries_checked += oracles->state_oracle().check_count();
  }
  for (const auto& node : cluster_->nodes()) {
    if (node->up()) {
      for (const auto& replica : node->replicas()) {
        // A replica that does not serve may have no open storage engine.
        if (replica->Inspect().state == replica::ReplicaState::kServing) {
          Kv(result_).write_stall_time[node->id()] +=
              replica->engine_stats().stall_time;
        }
      }
    }
  }
}

// Comes before the patient client's writes, which the history lacks.
void KvDeployment::CollectCopyChecks() {
  if (oracles_.empty() || std::exchange(copies_collected_, true)) return;
  oracles_.front()->CheckShards();
  Kv(result_).copy_coverage = oracles_.front()->CheckCopies(result_.history);
  Kv(result_).conflicts = oracles_.front()->CountConflicts(result_.history);
  if (const auto& conflicts = Kv(result_).conflicts) {
    result_.metrics.lost_to_conflicts = conflicts->all_lost();
  }
}

void KvDeployment::CollectOracles() {
  Kv(result_).term_reused = TermWasReused();
  if (Kv(result_).term_reused && !result_.stuck_waiver) {
    for (BackgroundWork& work : result_.liveness.unfinished_work) {
      if (!work.waiver) work.waiver = Waiver::kSilentLoss;
    }
  }
  for (const auto& oracles : oracles_) {
    std::vector<OracleViolation> found = oracles->findings().findings();
    // No oracle can judge what follows an epoch that was granted twice.
    const auto regrant = oracles->config_oracle().findings_before_regrant();
    found.resize(regrant.value_or(found.size()));
    for (OracleViolation& finding : found) finding.group = oracles->group();
    result_.findings.insert(result_.findings.end(), found.begin(), found.end());
    const std::vector<NodeId> losers = oracles->NodesWithSilentLoss();
    Kv(result_).nodes_with_silent_loss.insert(
        Kv(result_).nodes_with_silent_loss.end(), losers.begin(), losers.end());
    for (std::size_t i = 0; i < kRuleCount; ++i) {
      const RuleCheckStatus& use = oracles->findings().rule_usage()[i];
      RuleCheckStatus& all = result_.oracle_uses[i];
      all.checked |= use.checked;
      if (!all.waiver) all.waiver = use.waiver;
      if (regrant && use.checked) all.waiver = Waiver::kSilentLoss;
    }
  }
}

absl::Status KvDeployment::Report() {
  CollectCopyChecks();
  CollectMetrics();
  CollectOracles();
  Kv(result_).schedule = cluster_->op_source().schedule();
  Kv(result_).expiry_reads = cluster_->recorder().expiry_reads();
  result_.curves = curves_->Curves();
  result_.halts = cluster_->halts();
  result_.shard_map_history = ShardMapsOf(cluster_->ShardTableHistory());
  if (cluster_->sharded())
    result_.membership_history = cluster_->MembersOverTime();
  cluster_->set_driver(nullptr);
  return absl::OkStatus();
}

void KvDeployment::ShutDown() {
  // Destructors of nodes may still make forbidden calls, which count as
  // defects. So all nodes are destroyed before the defects are collected.
  for (const auto& node : cluster_->nodes()) {
    if (node->up()) node->Kill(CrashType::kProcess, {});
  }
  for (const auto& node : cluster_->config_members()) {
    if (node->up()) node->Kill(CrashType::kProcess, {});
  }
  result_.calls_from_down_nodes = cluster_->Defects();
}

void KvDeployment::AdaptControlRun(Nanos time, Scenario* control,
                                   RunOptions* options) const {
  // Without restarts no node would be upgraded, and the old program refuses a
  // part of the load.
  Kv(control->cluster).upgrade = false;
  // A move is no fault that ends: it may leave one group with too much load.
  std::vector<shard::Row> rows;
  for (const TimestampedTable& one : cluster_->ShardTableHistory()) {
    if (rows.empty() || one.since <= time) rows = one.table.rows();
  }
  if (rows.empty()) return;
  for (shard::Row& row : rows) row.since_epoch = {};
  options->system_options.As<KvOptions>().shards = *shard::Table::FromRows(
      std::move(rows), cluster_->shard_table().placement());
}

}  // namespace

absl::StatusOr<std::unique_ptr<Deployment>> DeployCluster(Testbed* testbed) {
  auto deployment = std::make_unique<KvDeployment>(testbed);
  WR_RETURN_IF_ERROR(deployment->Create());
  return deployment;
}

}  // namespace wringer::sim

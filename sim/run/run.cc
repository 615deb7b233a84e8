#include "sim/run/run.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/translate.h"
#include "sim/fault/fault_plan.h"
#include "sim/run/curve_recorder.h"
#include "sim/run/detector_agreement.h"
#include "sim/run/final_look.h"
#include "sim/run/healthy_core.h"
#include "sim/run/recoverability.h"
#include "sim/run/run_oracles.h"
#include "sim/run/settling.h"
#include "sim/scenario/names.h"
#include "sim/scenario/synced_store.h"

namespace wringer::sim {
namespace {

// How often a phase checks whether it is over. Such a check is called a look.
// It is not an event, so it does not change the digest.
constexpr Nanos kLookEvery = 10 * kMillisecond;
constexpr Nanos kBootLookEvery = 1 * kMillisecond;
// How often the run reads the real clock. One read costs as much as many
// events. There are two limits, because a busy phase runs many events between
// two looks, and a quiet phase almost none.
constexpr std::uint64_t kEventsBetweenTimeChecks = 4096;
constexpr int kLooksBetweenTimeChecks = 16;
constexpr Nanos kBootLimit = 1 * kSecond;
constexpr Nanos kPreloadLimit = 60 * kSecond;
// Settle waits in periods of run.settle or longer. While the cluster makes
// progress, it waits for at most this many periods.
constexpr int kSettlesMost = 10;
// How long disk calls may still fail after the faults ended.
constexpr Nanos kLastFailures = 2 * kSecond;
constexpr Nanos kLastLookLimit = 30 * kSecond;
// Capacity reserved for the history; enough for a run of a minute. Unused
// reserved memory costs nothing, but a growing vector copies its elements.
constexpr std::size_t kRoomForOperations = 1 << 17;

WorldOptions WorldOptionsOf(const Scenario& scenario, const RunOptions& options,
                            fiber::StackReserve* stacks) {
  WorldOptions result;
  result.stacks = options.stacks != nullptr ? options.stacks : stacks;
  result.seed = options.seed;
  result.max_events = scenario.run.limits.events;
  return result;
}

bool WantsDiskEvents(const std::vector<FaultSpec>& plan) {
  return absl::c_any_of(plan, [](const FaultSpec& fault) {
    return fault.trigger.kind == FaultTrigger::Kind::kEvent &&
           (fault.trigger.event == FaultEvent::kDiskWrite ||
            fault.trigger.event == FaultEvent::kDiskSync ||
            fault.trigger.event == FaultEvent::kDiskChange);
  });
}

// Measures how long the replicas need to agree after the load. They may agree
// early and then differ again, because the write of a client that still waits
// arrives late. The time between must not count. So the result is the longest
// single period in which they differed.
class AgreementTimer {
 public:
  explicit AgreementTimer(std::optional<Nanos> limit) : limit_(limit) {}

  // `now` counts from the end of the load.
  void Look(Nanos now, bool agree) {
    if (agree && differed_) {
      const Nanos length = now - agreed_at_;
      // If the limit is exceeded, record the time since the end of the load:
      // the report shows it as the moment at which the replicas agreed.
      took_ = std::max(took_, limit_ && length > *limit_ ? now : length);
    }
    if (agree) agreed_at_ = now;
    differed_ = !agree;
  }
  Nanos took() const { return took_; }

 private:
  const std::optional<Nanos> limit_;
  Nanos agreed_at_ = 0;
  Nanos took_ = 0;
  bool differed_ = true;
};

class Runner {
 public:
  Runner(const Scenario& scenario, const RunOptions& options)
      : scenario_(scenario),
        options_(options),
        world_(WorldOptionsOf(scenario, options, &stacks_)),
        trace_(&world_) {
    result_.history.Reserve(kRoomForOperations);
  }

  absl::StatusOr<RunResult> Run() {
    WR_RETURN_IF_ERROR(SetUp());
    Boot();
    if (!over()) Load();
    if (!over()) Settle();
    if (!over()) options_.query ? AskQuery() : LastLook();
    Collect();
    return std::move(result_);
  }

 private:
  absl::Status SetUp();
  void AddWitness(RunWitness* witness);
  void Boot();
  void Preload();
  void Load();
  void Settle();
  void HealCore();
  void AwaitDetectors();
  void FindWhyStuck();
  bool LossBlocksMove();
  bool TermWasReused() const {
    return absl::c_any_of(oracles_, [](const auto& oracles) {
      return oracles->states().term_reused() ||
             oracles->configs().before_regrant().has_value();
    });
  }
  void ReadKeys(FinalLook* look);
  void ReadReplicas(FinalLook* look);
  void CountLost(const std::vector<const SimNode*>& core);
  absl::flat_hash_map<OpId, bool> KeptByLogs(
      const std::vector<const SimNode*>& core);
  void StartCore();
  std::vector<NodeId> HealedNodes() const;
  Nanos LastFailures() const;
  Nanos LinksFreeAt() const;
  // Returns the groups that have a shard which accepts no write. If `all` is
  // false, returns only the first such group.
  std::set<GroupId> GroupsWithoutWrites(bool all);
  bool CoreWrites(std::uint64_t key);
  std::optional<std::uint64_t> KeyOf(const shard::KeyRange& keys) const;
  NodeId ReferenceReplica(const std::vector<const SimNode*>& core) const;
  void AskQuery();
  void LastLook();
  void Collect();
  LoadWork WorkSoFar() const;
  void MeasureLoad(const LoadWork& before);
  void CollectFaults();
  void CollectMetrics();

  bool over() const {
    return result_.end == RunEnd::kEventLimit ||
           result_.end == RunEnd::kWallLimit || result_.end == RunEnd::kStopped;
  }
  // `moment`, or the time of RunOptions::until if that is earlier.
  Nanos NotBeyondUntil(Nanos moment) const {
    return options_.until
               ? std::min(moment, result_.load_began + *options_.until)
               : moment;
  }
  // Runs until `done` returns true or until `deadline`. Returns true if done.
  // Ends early if no event is left, or at the limit of events or of real time.
  template <typename Done>
  bool RunUntil(Nanos deadline, Done done, Nanos look_every = kLookEvery);
  bool OutOfTime();
  // Waits until the cluster is ready, because a client's request to a booting
  // node would time out.
  void AwaitReady(Nanos deadline) {
    RunUntil(deadline, [this] { return cluster_->Ready(); }, kBootLookEvery);
  }
  // Runs the world until `done` returns true, while a client reads or writes
  // all keys. Gives up after a `period` in which only few operations succeeded.
  template <typename Done>
  bool RunScript(Nanos period, Done done) {
    constexpr std::uint64_t kMany = 500;
    for (;;) {
      const std::uint64_t before = cluster_->recorder().counts().ok;
      if (RunUntil(world_.now() + period, done)) return true;
      if (over() || cluster_->recorder().counts().ok < before + kMany)
        return false;
    }
  }
  void RunTo(Nanos deadline) {
    RunUntil(deadline, [] { return false; });
  }
  std::optional<replica::ReplicaView> Look(NodeId id) const {
    const SimNode* node = cluster_->FindProcess(id);
    if (node == nullptr || !node->up()) return std::nullopt;
    return node->Inspect();
  }

  const Scenario& scenario_;
  const RunOptions& options_;
  fiber::StackReserve stacks_;
  RunResult result_;
  World world_;
  TraceHub trace_;
  // One for each group; empty if oracles are off. Declared before the cluster,
  // because the destructors of nodes still report to the oracles.
  std::vector<std::unique_ptr<RunOracles>> oracles_;
  GroupEvents events_;  // for the oracles
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<FaultDriver> driver_;
  std::unique_ptr<Recoverability> core_;
  std::optional<CurveRecorder> curves_;
  std::uint32_t probes_ = 0;  // clients that sent test writes after the load
  // The real time is checked at this event number, or after this many looks.
  std::uint64_t next_time_check_ = 0;
  int looks_to_time_check_ = 0;
};

absl::Status Runner::SetUp() {
  result_.seed = options_.seed;
  world_.set_replay_line(options_.replay_line);
  world_.set_on_check_failed(options_.on_check_failed,
                             options_.on_check_failed_object);
  for (const Mutant mutant : scenario_.mutants) {
    world_.mutant_on[std::size_t(mutant)] = true;
  }
  if (options_.trace_sink) {
    trace_.Listen(options_.trace_filter, [this](TraceLine line) {
      line.in_preload = scenario_.workload.preload && result_.load_began == 0;
      options_.trace_sink(line);
    });
  }
  for (WorldObserver* observer : options_.observers) {
    world_.AddObserver(observer);
  }
  std::vector<FaultSpec> plan = PlanFaults(scenario_, options_.seed);
  WR_ASSIGN_OR_RETURN(
      cluster_,
      Cluster::Create(scenario_,
                      {.watch_files = WantsDiskEvents(plan),
                       .links_duplicate = LinksMayDuplicate(scenario_, plan)},
                      &world_, &trace_, &result_.history));
  if (options_.oracles) {
    for (const client::GroupNodes& group : cluster_->all_groups()) {
      oracles_.push_back(std::make_unique<RunOracles>(
          scenario_, cluster_.get(), &world_, &events_, group));
    }
    world_.AddObserver(&events_);
  }
  for (RunWitness* witness : options_.witnesses) AddWitness(witness);
  driver_ = std::make_unique<FaultDriver>(
      cluster_.get(), std::move(plan),
      FaultDriverOptions{.inert = options_.inert,
                         .trace = trace_.ForNode(kNoNode)});
  cluster_->set_driver(driver_.get());
  core_ = std::make_unique<Recoverability>(&scenario_, cluster_.get());
  curves_.emplace(cluster_.get(), scenario_.expect.lag.max);
  return absl::OkStatus();
}

void Runner::AddWitness(RunWitness* witness) {
  witness->Attach(&world_, [this](NodeId id) { return Look(id); });
  witness->AttachDisks([this](NodeId id) {
    SimNode* const node = cluster_->FindProcess(id);
    return node == nullptr ? nullptr : &node->disk();
  });
  cluster_->AddObserver(witness);
  const shard::Table table = TableOf(scenario_);
  for (const client::GroupNodes& group : GroupsOf(scenario_)) {
    Oracle* const observer = witness->AttachGroup(
        {group.group, group.nodes, KeysOf(table, group.group)});
    if (observer != nullptr) cluster_->AddObserver(observer, group.group);
  }
  world_.AddObserver(witness);
  cluster_->network().AddWatcher(witness);
}

bool Runner::OutOfTime() {
  const std::uint64_t events = world_.events_run();
  if (events < next_time_check_ && --looks_to_time_check_ > 0) return false;
  next_time_check_ = events + kEventsBetweenTimeChecks;
  looks_to_time_check_ = kLooksBetweenTimeChecks;
  return options_.out_of_time && options_.out_of_time();
}

template <typename Done>
bool Runner::RunUntil(Nanos deadline, Done done, Nanos look_every) {
  while (!done()) {
    if (world_.now() >= deadline) return false;
    const Nanos next = std::min(deadline, world_.now() + look_every);
    do {
      if (OutOfTime()) {
        result_.end = RunEnd::kWallLimit;
        return false;
      }
      if (options_.on_progress) options_.on_progress(world_.scenario_now());
      result_.stop = world_.RunUntil(next, kEventsBetweenTimeChecks);
    } while (result_.stop == StopReason::kPaused);
    curves_->Look(world_.now());
    if (result_.stop == StopReason::kEventLimit) {
      result_.end = RunEnd::kEventLimit;
      return false;
    }
    if (result_.stop == StopReason::kQuiet ||
        result_.stop == StopReason::kDeadlock) {
      return done();  // no event is left
    }
  }
  return true;
}

void Runner::Boot() {
  cluster_->BootAll();
  if (scenario_.workload.preload) Preload();
}

// Writes every key before the clock of the scenario starts, which happens at a
// whole second. If the cluster is very slow, preloading stops early.
void Runner::Preload() {
  AwaitReady(world_.now() + kBootLimit);
  OpSource& source = cluster_->source();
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
  RunTo(second);
}

LoadWork Runner::WorkSoFar() const {
  LoadWork work;
  const WorkloadCounts& counts = cluster_->recorder().counts();
  work.operations = counts.ok;
  work.writes = counts.writes_ok;
  work.value_bytes_written = counts.bytes_written;
  const NetworkStats& network = cluster_->network().stats();
  work.messages = network.messages;
  work.message_bytes = network.bytes;
  for (const auto& node : cluster_->nodes()) {
    const DiskStats& disk = node->disk().stats();
    work.syncs += disk.syncs;
    work.file_bytes_written += disk.bytes_written;
    work.device_bytes_written += disk.device_bytes_written;
    work.device_bytes_read += disk.device_bytes_read;
  }
  return work;
}

void Runner::MeasureLoad(const LoadWork& before) {
  LoadWork work = WorkSoFar();
  work.operations -= before.operations;
  work.writes -= before.writes;
  work.value_bytes_written -= before.value_bytes_written;
  work.messages -= before.messages;
  work.message_bytes -= before.message_bytes;
  work.syncs -= before.syncs;
  work.file_bytes_written -= before.file_bytes_written;
  work.device_bytes_written -= before.device_bytes_written;
  work.device_bytes_read -= before.device_bytes_read;
  result_.metrics.load = work;
  for (const auto& node : cluster_->nodes()) {
    result_.metrics.disk_bytes_used += node->disk().used_bytes();
  }
}

void Runner::Load() {
  result_.load_began = world_.now();
  world_.StartScenarioClock();
  curves_->Start(world_.now());
  result_.history.CountTimesFrom(result_.load_began);
  const LoadWork before = WorkSoFar();
  const Nanos end = world_.now() + scenario_.run.length;
  driver_->Start();
  AwaitReady(NotBeyondUntil(world_.now() + kBootLimit));
  const Nanos stop = NotBeyondUntil(end);
  if (world_.now() < stop) {
    cluster_->StartClients(world_.now() - result_.load_began);
    RunTo(stop);
  }
  MeasureLoad(before);
  result_.load_ended = world_.scenario_now();
  if (stop < end && !over()) {
    result_.end = RunEnd::kStopped;
    return;
  }
  cluster_->StopClients();
}

void Runner::HealCore() {
  core_->NoteFaults(driver_->Audit());
  std::set<NodeId> lost;
  if (scenario_.run.core == CoreRule::kSmallest) {
    lost = DrawLost(scenario_, *cluster_, core_->damaged(), options_.seed);
  }
  FailForGood(scenario_, *cluster_, lost, options_.seed, driver_.get());
  result_.lost.assign(lost.begin(), lost.end());
  core_->GiveUp(std::move(lost));
}

// All nodes except those that failed permanently.
std::vector<NodeId> Runner::HealedNodes() const {
  std::vector<NodeId> all = cluster_->Replicas();
  const std::vector<NodeId>& configs = cluster_->ConfigNodes();
  all.insert(all.end(), configs.begin(), configs.end());
  for (const NodeId node : result_.lost) std::erase(all, node);
  return all;
}

// Disk calls that began before the faults ended may still fail and halt their
// nodes. Returns the time until which that can happen; it is later for a slow
// disk.
Nanos Runner::LastFailures() const {
  Nanos until = world_.now() + kLastFailures;
  for (const NodeId node : HealedNodes()) {
    const SimNode* process = cluster_->FindProcess(node);
    if (process == nullptr) continue;
    until = std::max(until, process->disk().device().done_at() + kSecond);
  }
  return until;
}

// A delayed message blocks a fifo link until it arrives, even if its fault has
// ended. Returns the time of the last such arrival.
Nanos Runner::LinksFreeAt() const {
  Nanos at = 0;
  for (const LedgerEntry& entry : driver_->Audit().entries()) {
    if (entry.fault.kind != FaultKind::kLink) continue;
    at = std::max(at, entry.ended_at + entry.effect.lasted_longer);
  }
  return result_.load_began + at;
}

// Starts all nodes except those that failed permanently. Nodes that halted
// after a disk error are started too: the disk works again, and an operator
// would restart them. A node whose data is damaged halts again.
void Runner::StartCore() {
  for (const NodeId node : HealedNodes()) {
    if (cluster_->Paused(node)) cluster_->Resume(node);
    const SimNode* process = cluster_->FindProcess(node);
    if (process != nullptr && process->halted()) {
      cluster_->Kill(node, Death::kProcess, {});
    }
    if (!cluster_->Up(node)) cluster_->Restart(node);
  }
}

void Runner::Settle() {
  cluster_->StopSupervisor();
  HealCore();
  StartCore();
  AgreementTimer timer(scenario_.expect.converges);
  const auto settled = [this, &timer] {
    const bool agree =
        cluster_->ShardsRest() && !core_->HasLocks() && core_->CoreConverged();
    timer.Look(world_.scenario_now() - result_.load_ended, agree);
    return agree && cluster_->ClientsIdle();
  };
  RunUntil(NotBeyondUntil(std::max(LastFailures(), LinksFreeAt())), settled);
  StartCore();
  // A cluster that makes progress is not stuck: a slow disk needs a long time
  // to sync thousands of log entries one by one.
  const Nanos patience =
      std::max(scenario_.run.settle, RepairTimeOf(scenario_));
  Backlog backlog;
  Nanos deadline = 0;
  bool agreed = false;
  for (int i = 0; i < kSettlesMost && !agreed && !over(); ++i) {
    const Backlog before = std::exchange(backlog, BacklogOf(*core_, *cluster_));
    if (i > 0 && !MadeProgress(before, backlog)) break;
    deadline = world_.now() + patience;
    agreed = RunUntil(NotBeyondUntil(deadline), settled);
  }
  const Nanos took = timer.took();
  result_.settled_at = world_.scenario_now();
  // The checks that follow send messages, so wait until no delayed message
  // blocks a link.
  if (agreed) RunTo(NotBeyondUntil(LinksFreeAt()));
  if (agreed && !result_.lost.empty()) {
    agreed = GroupsWithoutWrites(/*all=*/false).empty();
    if (!agreed) result_.stuck_on = "no write is answered";
    agreed =
        agreed &&
        RunUntil(NotBeyondUntil(world_.now() + scenario_.run.settle), settled);
  }
  if (!agreed && result_.stuck_on.empty()) {
    result_.stuck_on = WhatIsMissing(*core_, *cluster_);
    result_.still_busy = IsBusy(backlog, BacklogOf(*core_, *cluster_));
    if (result_.stop == StopReason::kDeadlock) {
      result_.stuck_on += ", and no event is left: a deadlock";
    }
  }
  if (!agreed && DisksWereBusy(backlog, BacklogOf(*core_, *cluster_))) {
    result_.stuck_on += "; the disks are busy all the time";
  }
  if (agreed) {
    result_.converged_after = took;
    AwaitDetectors();
  } else if (!over()) {
    result_.end =
        NotBeyondUntil(deadline) < deadline ? RunEnd::kStopped : RunEnd::kStuck;
    if (result_.end == RunEnd::kStuck) FindWhyStuck();
  }
}

// True if a group may have forgotten a move, and a step of the current move is
// still being refused.
bool Runner::LossBlocksMove() {
  if (oracles_.empty() || !oracles_.front()->OwnersMayDisagree()) return false;
  const auto& refusals =
      world_.mark_counts[std::size_t(Mark::kShardMoveBegunAnew)];
  return RunUntil(NotBeyondUntil(world_.now() + scenario_.run.settle),
                  [&refusals, before = refusals] { return refusals > before; });
}

void Runner::FindWhyStuck() {
  result_.waited = world_.scenario_now() - result_.load_ended;
  result_.stuck_because = core_->WhyNot();
  if (result_.stuck_because.empty() && TermWasReused()) {
    result_.stuck_because =
        "a term began twice after a disk had lost data unnoticed, so replicas "
        "cannot tell its old entries from the new ones";
  }
  if (result_.stuck_because.empty() && LossBlocksMove()) {
    result_.stuck_because =
        "disks lost data unnoticed, so a group and the directory disagree "
        "about who owns a shard, and the group refuses to move it";
  }
  if (result_.stuck_because.empty()) return;
  if (!SyncsItsStore(scenario_.storage)) {
    result_.stuck_because += " (storage.sqlite.synchronous is \"off\")";
  }
  for (const GroupId group : GroupsWithoutWrites(/*all=*/true)) {
    result_.dead.push_back({group, core_->WhyNot(group)});
  }
  // GroupsWithoutWrites has sent test writes. Without a log, the data of the
  // replicas is compared later, so wait until these writes can have reached all
  // replicas.
  if (!cluster_->capabilities().has_log) {
    RunTo(NotBeyondUntil(world_.now() + RepairTimeOf(scenario_)));
  }
}

void Runner::AwaitDetectors() {
  DetectorAgreement agreement(scenario_, core_->Core());
  const Nanos deadline = world_.now() + agreement.patience();
  const auto agree = [&agreement] { return agreement.Reached(); };
  if (RunUntil(NotBeyondUntil(deadline), agree) || over()) return;
  if (NotBeyondUntil(deadline) < deadline) {
    result_.end = RunEnd::kStopped;
  } else {
    result_.false_suspicion = agreement.Accusation();
  }
}

// Replicas that agree may still refuse requests, so this sends a test write to
// each shard that has a key of the workload. It uses several clients in turn,
// because each client gives up after its retries.
std::set<GroupId> Runner::GroupsWithoutWrites(bool all) {
  std::set<GroupId> groups;
  const shard::Table table = cluster_->table();  // a copy; it may change
  for (const shard::Row& row : table.rows()) {
    if (groups.contains(row.group)) continue;
    const std::optional<std::uint64_t> key = KeyOf(row.keys);
    if (!key.has_value() || CoreWrites(*key)) continue;
    groups.insert(row.group);
    if (!all) break;
  }
  return groups;
}

// The first key of the workload in the range.
std::optional<std::uint64_t> Runner::KeyOf(const shard::KeyRange& keys) const {
  const shard::Placement placement = cluster_->table().placement();
  for (std::uint64_t i = 0; i < cluster_->source().key_count(); ++i) {
    if (keys.Contains(shard::RoutingKey(placement, OpSource::KeyName(i)))) {
      return i;
    }
  }
  return std::nullopt;
}

bool Runner::CoreWrites(std::uint64_t key) {
  const auto rounds = 2 * static_cast<Nanos>(cluster_->nodes().size() + 1);
  // A leader outside the core may be unable to execute entries. This is
  // detected only when a write arrives, so the first write may have to wait for
  // a new leader.
  const Nanos deadline = NotBeyondUntil(
      world_.now() + std::max(scenario_.run.settle, rounds * kProbeAttempt) +
      RepairTimeOf(scenario_));
  while (world_.now() < deadline && !over()) {
    const std::uint32_t number = probes_++;
    const std::uint64_t before = cluster_->recorder().counts().ok;
    const auto returned = std::make_shared<bool>(false);  // see Preload
    cluster_->NewProbeClient(number).StartScript(
        {cluster_->source().MakePut(key, ScriptOpId(kCoreWriteIds, number))}, 1,
        [returned] { *returned = true; });
    RunUntil(deadline, [&returned] { return *returned; });
    if (cluster_->recorder().counts().ok > before) return true;
  }
  return false;
}

// The replica whose data counts as the data of the cluster: the leader, or a
// replica of the core if the leader failed permanently.
NodeId Runner::ReferenceReplica(const std::vector<const SimNode*>& core) const {
  if (cluster_->sharded()) return kNoNode;  // it depends on the key
  const NodeId leader = cluster_->Leader();
  const std::vector<NodeId>& lost = result_.lost;
  const bool is_lost = absl::c_linear_search(lost, leader);
  return is_lost && !core.empty() ? core.front()->id() : leader;
}

void Runner::AskQuery() {
  const Nanos began = world_.now();
  SimClient& client = cluster_->NewScriptClient();
  client.StartScript({}, 1, nullptr);
  client.Ask(*options_.query, ScriptOpId(kQueryIds, 0),
             [this](absl::StatusOr<query::Answer> answer, wire::ReadLevel) {
               result_.answer = std::move(answer);
             });
  const Nanos limit = std::max(kLastLookLimit, options_.query->within);
  RunUntil(
      began + limit, [this] { return result_.answer.has_value(); },
      kBootLookEvery);
  result_.answer_took = world_.now() - began;
}

void Runner::LastLook() {
  if (scenario_.workload.ttl > 0 && result_.converged_after) {
    const Nanos end = world_.now() + ExpiryTimeOf(scenario_, world_.now());
    RunTo(NotBeyondUntil(end));
    if (!over() && NotBeyondUntil(end) < end) result_.end = RunEnd::kStopped;
    if (over()) return;
  }
  result_.refusing = core_->Refusing();
  const std::vector<const SimNode*> core = core_->Core();
  // The final reads are skipped only if the run is stuck and a node does not
  // serve or has failed permanently.
  const bool serving = result_.end != RunEnd::kStuck ||
                       (result_.lost.empty() && cluster_->AllServing());
  FinalLook look(cluster_.get(), core_.get(), &result_.history);
  if (scenario_.workload.final_reads && serving) ReadKeys(&look);
  ReadReplicas(&look);
  if (!oracles_.empty()) look.Audit(oracles_.front().get());
  look.Write(result_.load_ended, result_.converged_after,
             scenario_.expect.converges, ReferenceReplica(core));
  const bool log = cluster_->capabilities().has_log;
  // Leaderless stores may agree even in a stuck run, in which some nodes wait
  // forever for the rebuild of their data.
  const bool agree = result_.converged_after ||
                     (!log && !result_.dead.empty() && cluster_->Converged());
  if (agree && !oracles_.empty()) CountLost(core);
  if (result_.converged_after) {
    result_.txn_versions = look.TxnVersions(&result_.txn_expired);
  }
  // In a stuck run, replicas with different data do not prove a loss:
  // - With a log, StateOracle has already compared them entry by entry.
  // - A test write may have reached only some of them.
  if ((log || probes_ > 0) && result_.end == RunEnd::kStuck) {
    result_.history.final_state().at_rest = false;
  }
}

// The final reads. They run in parallel, which can overload a slow cluster. So
// one failed read is repeated later and alone, before it counts as a violation.
void Runner::ReadKeys(FinalLook* look) {
  const auto done = [look] { return look->reads_done(); };
  look->StartReads();
  RunScript(kLastLookLimit, done);
  const std::optional<std::uint64_t> key = look->UnreadKey();
  if (!key || !result_.converged_after) return;
  result_.unread_because = core_->WhyNoReads();
  if (!result_.unread_because.empty()) return;
  RunTo(world_.now() + RepairTimeOf(scenario_));
  look->StartRepeatedRead(*key);
  const std::uint64_t before = cluster_->recorder().counts().ok;
  // The client may wait for its timeout at each node before it finds the
  // leader.
  const auto attempts = 2 * static_cast<Nanos>(cluster_->nodes().size());
  RunScript(kLastLookLimit + attempts * scenario_.workload.timeout, done);
  // The read itself may have found damage that stops a node.
  result_.unread_because = core_->WhyNoReads();
  result_.stays_unread = !over() && result_.unread_because.empty() &&
                         cluster_->recorder().counts().ok == before;
}

// Reads all data of each replica (a "dump"). An unanswered write may be
// executed meanwhile, so that the dumps differ. So they are repeated until
// nothing was executed during them. Without a log, the write may have reached
// only one replica, and repair must first copy it to the others.
void Runner::ReadReplicas(FinalLook* look) {
  const Nanos deadline =
      world_.now() + std::max(kLastLookLimit, RepairTimeOf(scenario_));
  const bool at_rest = result_.end != RunEnd::kStuck;
  const bool has_log = cluster_->capabilities().has_log;
  std::uint64_t before = 0;
  const auto moved = [&] {
    return has_log ? core_->Progress() != before : !core_->CoreAgrees();
  };
  do {
    if (at_rest) RunUntil(deadline, [this] { return core_->CoreAgrees(); });
    before = core_->Progress();
    look->StartDumps();
    const bool read = RunUntil(world_.now() + kLastLookLimit,
                               [look] { return look->dumps_done(); });
    if (!read) return;
  } while (at_rest && moved() && world_.now() < deadline);
}

void Runner::CountLost(const std::vector<const SimNode*>& core) {
  absl::flat_hash_map<OpId, bool> kept;
  if (cluster_->capabilities().has_log) {
    kept = KeptByLogs(core);
  } else {
    std::set<NodeId> nodes;
    for (const SimNode* node : core) nodes.insert(node->id());
    for (const OpId op : cluster_->stores()->LostWrites(nodes)) {
      kept[op] = false;
    }
  }
  std::vector<reports::OpIndex>& lost = result_.lost_by_logs.emplace();
  const reports::History& history = result_.history;
  for (reports::OpIndex i = 0; i < history.size(); ++i) {
    const reports::Operation& op = history.op(i);
    if (!op.WriteAcknowledged()) continue;
    const auto entry = kept.find(OpId(op.op_id));
    if (entry != kept.end() && !entry->second) lost.push_back(i);
  }
}

// For each answered write whose log entry is known: whether a replica has it. A
// write that was sent to several groups is kept if one of them has it.
absl::flat_hash_map<OpId, bool> Runner::KeptByLogs(
    const std::vector<const SimNode*>& core) {
  absl::flat_hash_map<OpId, bool> kept;
  for (const auto& oracles : oracles_) {
    LineageOracle::Survivors survivors;
    for (const SimNode* node : core) {
      const replica::Replica* replica = node->Find(oracles->group());
      if (replica == nullptr || !node->Serves(oracles->group())) continue;
      if (!core_->IsMember(node->id(), oracles->group())) continue;
      if (node->id() == cluster_->Witness()) continue;
      survivors.emplace_back(node->id(), replica->Inspect().applied.index);
    }
    if (!cluster_->sharded()) result_.forks = oracles->ForksFrom(survivors);
    for (const auto& [op, has] : oracles->lineage().Kept(survivors)) {
      kept[op] |= has;
    }
  }
  return kept;
}

void Runner::CollectFaults() {
  result_.ledger = driver_->Audit();
  for (const LedgerEntry& entry : result_.ledger.entries()) {
    if (!entry.fired) continue;
    reports::FaultWindow window;
    window.id = entry.fault.id;
    window.kind = std::string(NameOf(entry.fault.kind));
    window.target = entry.target;
    window.effect = entry.effect.text;
    window.start_ns = entry.fired_at;
    // Delayed messages block their links after the fault has ended.
    const Nanos longer =
        entry.fault.kind == FaultKind::kLink ? entry.effect.lasted_longer : 0;
    if (entry.ended_at >= 0) window.stop_ns = entry.ended_at + longer;
    window.effective = entry.verdict() == FaultVerdict::kEffective;
    result_.history.AddFault(std::move(window));
  }
}

void Runner::CollectMetrics() {
  RunMetrics& metrics = result_.metrics;
  metrics.operations = cluster_->recorder().counts();
  // The run is over, so operations without an answer have an unknown outcome.
  metrics.operations.unknown += cluster_->recorder().open();
  metrics.network = cluster_->network().stats();
  for (const auto& oracles : oracles_) {
    metrics.promises_checked += oracles->promises().checked();
    metrics.shadows_checked += oracles->promises().shadows_checked();
    metrics.entries_checked += oracles->states().checked();
  }
  for (const auto& node : cluster_->nodes()) {
    NodeMetrics one;
    one.node = node->id();
    if (node->up()) {
      for (const auto& replica : node->replicas()) {
        // A replica that does not serve may have no open storage engine.
        if (replica->Inspect().state == replica::ReplicaState::kServing) {
          one.stalled += replica->engine_stats().stalled;
        }
      }
    }
    metrics.nodes.push_back(one);
  }
}

void Runner::Collect() {
  CollectFaults();
  CollectMetrics();
  result_.schedule = cluster_->source().schedule();
  result_.digest = world_.digest();
  result_.digest_marks = world_.digest_marks();
  result_.events = world_.events_run();
  result_.ended = world_.now();
  result_.curves = curves_->Curves();
  result_.term_reused = TermWasReused();
  if (!oracles_.empty()) {
    oracles_.front()->CheckShards();
    result_.copies = oracles_.front()->CheckCopies(result_.history);
    result_.conflicts = oracles_.front()->CountConflicts(result_.history);
  }
  for (const auto& oracles : oracles_) {
    std::vector<Finding> found = oracles->findings().findings();
    found.resize(oracles->configs().before_regrant().value_or(found.size()));
    for (Finding& finding : found) finding.group = oracles->group();
    result_.findings.insert(result_.findings.end(), found.begin(), found.end());
    const std::vector<NodeId> losers = oracles->SilentLosers();
    result_.silent_losers.insert(result_.silent_losers.end(), losers.begin(),
                                 losers.end());
  }
  for (std::size_t i = 0; i < kMarkCount; ++i) {
    if (world_.mark_counts[i] > 0) {
      result_.marks.push_back({Mark(i), world_.mark_counts[i]});
    }
  }
  for (std::size_t i = 0; i < kAllMutants; ++i) {
    if (world_.mutant_on[i]) {
      result_.mutants.push_back({Mutant(i), world_.mutant_counts[i]});
    }
  }
  result_.halts = cluster_->halts();
  result_.halted = cluster_->halted();
  result_.shards = cluster_->Tables();
  if (cluster_->sharded()) result_.members = cluster_->MembersOverTime();
  cluster_->set_driver(nullptr);
  driver_.reset();
  // Destructors of nodes may still make forbidden calls, which count as
  // defects. So all nodes are destroyed before the defects are collected.
  for (const auto& node : cluster_->nodes()) {
    if (node->up()) node->Kill(Death::kProcess, {});
  }
  for (const auto& node : cluster_->config_members()) {
    if (node->up()) node->Kill(Death::kProcess, {});
  }
  result_.defects = cluster_->Defects();
  result_.history.Seal();
}

}  // namespace

std::vector<FaultSpec> PlanFaults(const Scenario& scenario,
                                  std::uint64_t seed) {
  const absl::StatusOr<replication::Capabilities> capabilities =
      CapabilitiesOf(scenario);
  return BuildFaultPlan(
      scenario.faults,
      {.seed = seed,
       .replicas = ReplicasOf(scenario),
       .has_leader = capabilities.ok() && capabilities->has_leader,
       .run_length = scenario.run.length,
       .config_nodes =
           scenario.cluster.config_service == ConfigServiceKind::kRaft
               ? ConfigNodesOf(scenario)
               : std::vector<NodeId>{}});
}

absl::StatusOr<RunResult> Run(const Scenario& scenario,
                              const RunOptions& options) {
  return Runner(scenario, options).Run();
}

}  // namespace wringer::sim

#include "sim/systems/kv/run/run_oracles.h"

#include <initializer_list>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "sim/systems/kv/cluster/translate.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/run/shadow_recovery.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"
#include "sim/systems/kv/workload/recorder.h"

namespace wringer::sim {
namespace {

// The config group always syncs, even if the replicas do not.
constexpr OracleGuarantees kConfigGroupGuarantees = {.synced = true,
                                                     .applied_is_final = true};

// How long tombstones are kept; 0: forever. If versions are counters instead of
// clock times, the age of a tombstone is unknown, so it is kept forever.
Nanos TombstoneLifetime(const Scenario& s) {
  const bool by_clock = DesignOf(s).GuaranteesOfCopies(s).clock_versions;
  return by_clock ? Kv(s).replication.quorum.gc_grace : 0;
}

bool SurvivesPowerLosses(const Scenario& scenario) {
  return SyncsBeforeAck(Kv(scenario).wal) &&
         SyncsItsStore(Kv(scenario).storage);
}

// `members`: how many nodes the group has at first, including a witness.
ClaimOracle::Levels ClaimedLevels(const Scenario& s, std::size_t members) {
  const Design& design = DesignOf(s);
  return {.copies_for_all = members - (design.WitnessOf(s) == kNoNode ? 0 : 1),
          .check_requested_level =
              SyncsBeforeAck(Kv(s).wal) && !design.MayAckWithFewerCopies(s) &&
              RequiresSyncedCopies(s.workload.levels.write)};
}

}  // namespace

RunOracles::RunOracles(const Scenario& scenario, Cluster* cluster, World* world,
                       GroupEvents* events, const client::GroupNodes& group)
    : scenario_(scenario),
      cluster_(cluster),
      world_(world),
      group_(group),
      findings_(world),
      unsynced_losses_([this](NodeId node) {
        if (!absl::c_linear_search(group_.nodes, node)) return;
        cluster_->NotifyUnsyncedLoss(group_.group);
      }),
      promise_oracle_(OracleGuaranteesOf(scenario), this, &findings_),
      state_oracle_(OracleGuaranteesOf(scenario), &findings_),
      lineage_(OracleGuaranteesOf(scenario).witness),
      at_most_once_(&lineage_, &findings_),
      lock_oracle_(OracleGuaranteesOf(scenario), &findings_),
      log_oracle_(OracleGuaranteesOf(scenario), &findings_),
      leader_oracle_(OracleGuaranteesOf(scenario), &findings_),
      fence_oracle_(OracleGuaranteesOf(scenario), &findings_),
      corruption_oracle_(
          group.nodes, SurvivesPowerLosses(scenario),
          [cluster](NodeId id) {
            return cluster->FindProcess(id)->node_disk().HasHiddenLosses();
          },
          &findings_),
      lease_oracle_(OracleGuaranteesOf(scenario), this, &findings_),
      config_oracle_(&findings_),
      vote_oracle_(this, &findings_),
      config_state_oracle_(kConfigGroupGuarantees, &findings_),
      config_log_oracle_(kConfigGroupGuarantees, &findings_),
      config_leader_oracle_(kConfigGroupGuarantees, &findings_) {
  WatchReplicas();
  if (group.group == kFirstDataGroup) WatchConfigGroup();
  WatchLeases();
  WatchElections();
  if (group.group == kFirstDataGroup && cluster->sharded()) WatchShards();
  std::vector<NodeId> nodes = group_.nodes;
  const std::vector<NodeId>& configs = cluster_->ConfigNodes();
  nodes.insert(nodes.end(), configs.begin(), configs.end());
  events->Add(nodes, this);
}

void RunOracles::AfterEvent(const EventRecord& event) {
  if (claim_oracle_ != nullptr) claim_oracle_->AfterEvent(event);
  promise_oracle_.AfterEvent(event);
  if (watches_leases_) lease_oracle_.AfterEvent(event);
  const NodeId node = event.node;
  if (IsReplica(node)) {
    if (election_oracles_ != nullptr)
      UpdateElectionOracles(node, election_oracles_.get());
    if (version_oracle_ != nullptr)
      version_oracle_->AfterEvent(node, StatusOf(node));
    if (kept_log_oracle_ != nullptr) UpdateKeptLogOracle(node);
  } else if (IsConfigNode(node) && config_election_oracles_ != nullptr) {
    UpdateElectionOracles(node, config_election_oracles_.get());
  }
}

void RunOracles::UpdateElectionOracles(NodeId node,
                                       ElectionOracles* elections) {
  const replica::Replica* const replica = ReplicaOn(node);
  const std::pair now(replica,
                      replica != nullptr ? replica->change_count() : 0);
  const bool changed = std::exchange(last_seen_replicas_[node], now) != now;
  if (!changed && !elections->amnesia_oracle.has_pending_checks()) return;
  const replication::Status* const status =
      replica != nullptr ? replica->status() : nullptr;
  if (changed && status != nullptr) {
    const log_store::LogStore& log = replica->log();
    elections->losses.OnLogPositions(node, log.durable().log,
                                     log.loss_detectable_upto());
  }
  vote_oracle_.AfterEvent(node, status);
  if (IsReplica(node)) config_oracle_.AfterEvent(node, status);
  elections->commit_oracle.AfterEvent(node, status);
  elections->majority_oracle.AfterEvent(node, status);
  elections->amnesia_oracle.AfterEvent(node, status);
  elections->membership_oracle.AfterEvent(node, status);
}

void RunOracles::UpdateKeptLogOracle(NodeId node) {
  const replica::Replica* const replica = ReplicaOn(node);
  if (replica == nullptr || replica->status() == nullptr) return;
  // The replica's limit is twice the reserve. The rest allows for the space
  // that this event has freed.
  const std::uint64_t ample = 3 * replica->options().reserve_bytes();
  const LogIndex base = replica->log().base().index;
  kept_log_oracle_->AfterEvent(
      node, {.base = base,
             .bytes = replica->log().BytesAfter(base),
             .short_of_space =
                 cluster_->FindNode(node)->disk().free_bytes() < ample});
}

void RunOracles::WatchReplicas() {
  if (!OracleGuaranteesOf(scenario_).synced) Observe(&unsynced_losses_);
  for (Oracle* oracle : std::initializer_list<Oracle*>{
           &promise_oracle_, &state_oracle_, &log_oracle_, &leader_oracle_,
           &fence_oracle_, &config_oracle_, &corruption_oracle_}) {
    Observe(oracle);
  }
  if (cluster_->store_mirror() != nullptr) {
    WatchStores();
  } else {
    Observe(&lineage_);
    Observe(&leader_logs_);
    Observe(&at_most_once_);
    if (cluster_->sharded()) Observe(&lock_oracle_);
    const std::size_t members = cluster_->InitialMembers(group_.group).size();
    claim_oracle_ = std::make_unique<ClaimOracle>(
        group_.nodes, ClaimedLevels(scenario_, members), this, &findings_);
    Observe(claim_oracle_.get());
    cluster_->AddViewObserver(claim_oracle_.get());
    WatchAdmissions();
    if (const std::uint64_t keep = Kv(scenario_).replication.keep_log) {
      kept_log_oracle_ = std::make_unique<KeptLogOracle>(
          keep, SurvivesPowerLosses(scenario_), &findings_);
      Observe(kept_log_oracle_.get());
    }
  }
}

void RunOracles::WatchAdmissions() {
  if (!OracleGuaranteesOf(scenario_).in_sync_holds_all) return;
  admission_oracle_ =
      std::make_unique<AdmissionOracle>(group_.nodes, this, &findings_);
  Observe(admission_oracle_.get());
  cluster_->AddViewObserver(admission_oracle_.get());
}

void RunOracles::WatchStores() {
  const CopyGuarantees copies =
      DesignOf(scenario_).GuaranteesOfCopies(scenario_);
  hint_oracle_ = std::make_unique<HintOracle>(copies, cluster_->store_mirror(),
                                              world_, &findings_);
  Observe(hint_oracle_.get());
  overlap_oracle_ = std::make_unique<OverlapOracle>(
      copies, TombstoneLifetime(scenario_), cluster_->store_mirror(), world_,
      &findings_);
  Observe(overlap_oracle_.get());
  rebuild_oracle_ = std::make_unique<RebuildOracle>(
      copies.w, copies.synced, cluster_->store_mirror(), &findings_);
  Observe(rebuild_oracle_.get());
  if (copies.leaders_by_region) {
    conflict_oracle_ = std::make_unique<ConflictOracle>(world_);
    Observe(conflict_oracle_.get());
  }
  if (!copies.clock_versions) return;
  version_oracle_ = std::make_unique<VersionOracle>(
      OracleGuaranteesOf(scenario_), &findings_);
  Observe(version_oracle_.get());
}

void RunOracles::WatchConfigGroup() {
  for (Oracle* oracle : std::initializer_list<Oracle*>{
           &promise_oracle_, &config_state_oracle_, &config_log_oracle_,
           &config_leader_oracle_, &config_oracle_}) {
    cluster_->AddConfigObserver(oracle);
  }
  // The fence oracle watches the epochs that the config group grants, not the
  // elections within that group.
  cluster_->AddViewObserver(&fence_oracle_);
}

void RunOracles::WatchLeases() {
  if (!OracleGuaranteesOf(scenario_).uses_leases) return;
  watches_leases_ = true;
  Observe(&lease_oracle_);
  cluster_->AddViewObserver(&lease_oracle_);
}

void RunOracles::WatchElections() {
  if (!cluster_->config_members().empty()) {
    const std::vector<NodeId>& nodes = cluster_->ConfigNodes();
    config_election_oracles_ =
        std::make_unique<ElectionOracles>(this, nodes, nodes);
    cluster_->AddConfigObserver(&vote_oracle_);
    for (Oracle* oracle : config_election_oracles_->all()) {
      cluster_->AddConfigObserver(oracle);
    }
  }
  if (!DesignOf(scenario_).facts().has_elections) return;
  election_oracles_ = std::make_unique<ElectionOracles>(
      this, group_.nodes, cluster_->InitialMembers(group_.group));
  Observe(&vote_oracle_);
  for (Oracle* oracle : election_oracles_->all()) Observe(oracle);
}

void RunOracles::WatchShards() {
  owner_oracle_ =
      std::make_unique<OwnerOracle>(cluster_->shard_table(), &findings_);
  decision_oracle_ = std::make_unique<DecisionOracle>(&findings_);
  for (const client::GroupNodes& group : cluster_->groups()) {
    cluster_->AddObserver(owner_oracle_.get(), group.group);
    cluster_->AddObserver(decision_oracle_.get(), group.group);
  }
  cluster_->AddObserver(owner_oracle_.get(), kClusterGroup);
  cluster_->set_on_directory_change([this](const shard::Directory& directory) {
    owner_oracle_->OnTable(directory.table());
  });
}

void RunOracles::CheckShards() {
  if (owner_oracle_ != nullptr && cluster_->ShardsAreIdle())
    owner_oracle_->OnShardsIdle();
}

NodeId RunOracles::NodeOf(Slice name) const {
  for (const NodeId node : group_.nodes) {
    if (Slice(NodeName(node)) == name) return node;
  }
  return kNoNode;
}

std::optional<CopyCoverage> RunOracles::CheckCopies(
    const reports::History& history) {
  if (overlap_oracle_ == nullptr) return std::nullopt;
  CopyCoverage coverage;
  for (const reports::Operation& op : history.ops()) {
    if (op.outcome != reports::Outcome::kOk) continue;
    const OverlapOracle::Response answer{
        .op = OpId(op.op_id),
        .key = history.key_name(op.key),
        .call_event = Recorder::EventOf(op.call_seq),
        .response_event = Recorder::EventOf(op.return_seq),
        .at = op.return_ns,
        .responder = NodeOf(history.name(op.node)),
        .observed_write = OpId(op.observed_tag)};
    ++coverage.responses;
    const bool judged = op.kind == reports::OpKind::kGet
                            ? overlap_oracle_->JudgeRead(answer)
                            : overlap_oracle_->JudgeWrite(answer);
    if (judged) ++coverage.judged;
  }
  return coverage;
}

std::optional<WriteConflicts> RunOracles::CountConflicts(
    const reports::History& history) const {
  if (conflict_oracle_ == nullptr) return std::nullopt;
  ConflictOracle::CallEventByOp called;
  for (const reports::Operation& op : history.ops()) {
    if (!op.WriteAcknowledged()) continue;
    called.emplace(OpId(op.op_id), Recorder::EventOf(op.call_seq));
  }
  WriteConflicts conflicts = conflict_oracle_->CountConflicts(called);
  const MergeLosses merges =
      CompareMerges(history, conflict_oracle_->FinalMergedValues());
  conflicts.changes = merges.acknowledged;
  conflicts.changes_missing = merges.missing;
  conflicts.changes_duplicated = merges.applied_twice;
  return conflicts;
}

std::optional<LogForks> RunOracles::ForksFrom(
    const LineageOracle::Survivors& survivors) const {
  std::optional<LineageOracle::Forks> forks = lineage_.ForksFrom(survivors);
  if (!forks) return std::nullopt;
  LogForks result{.dropped = {},
                  .surviving_terms = std::move(forks->surviving_terms)};
  for (const LineageOracle::DroppedOp& dropped : forks->dropped) {
    result.dropped.push_back(
        {.op = dropped.op,
         .by_failover =
             !leader_logs_.LeaderHad(dropped.replacing_term, dropped.entry),
         .was_duplicate = dropped.was_duplicate,
         .reapplied_after_fork = dropped.reapplied_after_fork});
  }
  return result;
}

RunOracles::ElectionOracles::ElectionOracles(
    RunOracles* run, const std::vector<NodeId>& nodes,
    const std::vector<NodeId>& first_voters)
    : losses(run,
             [cluster = run->cluster_](NodeId id) {
               cluster->NotifySilentLoss(id, /*only_log=*/true);
             }),
      commit_oracle(nodes, run, &losses, &run->findings_),
      majority_oracle(OracleGuaranteesOf(run->scenario_), nodes, run,
                      &run->findings_,
                      nodes == run->group_.nodes ? run->world_ : nullptr),
      amnesia_oracle(run, &run->findings_),
      membership_oracle(first_voters, run, &run->findings_) {}

const replica::Replica* RunOracles::ReplicaOn(NodeId id) const {
  const SimNode* node = cluster_->FindProcess(id);
  if (node == nullptr) return nullptr;
  return node->FindReplica(IsConfigNode(id) ? kClusterGroup : group_.group);
}

std::optional<replica::ReplicaView> RunOracles::InspectReplica(
    NodeId id) const {
  const replica::Replica* const replica = ReplicaOn(id);
  if (replica == nullptr) return std::nullopt;
  return replica->InspectLog();
}

const replication::Status* RunOracles::StatusOf(NodeId id) const {
  const replica::Replica* const replica = ReplicaOn(id);
  return replica != nullptr ? replica->status() : nullptr;
}

replication::ElectionView RunOracles::ElectionOf(NodeId id) const {
  const replica::Replica* const replica = ReplicaOn(id);
  if (replica == nullptr || replica->status() == nullptr) return {};
  return replica->election();
}

MetaVersion RunOracles::DurableMetaOf(NodeId id) const {
  return ReplicaOn(id)->durable_meta();
}

Nanos RunOracles::LeaseLeft(NodeId id) const {
  const replication::Status* const status = StatusOf(id);
  if (status == nullptr) return 0;
  return status->lease_until - cluster_->FindNode(id)->runtime().Monotonic();
}

std::string RunOracles::MissingAfterPowerLoss(
    NodeId id, LogPosition log, MetaVersion meta,
    const std::vector<LogIndex>& known) const {
  SimNode* node = cluster_->FindProcess(id);
  // Skip the check if a fault has destroyed data and the node cannot detect
  // that yet. Missing data is then not a bug of the node.
  if (node->node_disk().HasHiddenLosses()) return "";
  log_store::LogStoreOptions options = ReplicaOn(id)->options().log;
  options.bootstrap = false;
  const absl::StatusOr<log_store::RecoveryResult> found =
      RecoverShadow(id, node->disk(), options, world_->stacks());
  if (!found.ok()) return std::string(found.status().message());
  const replication::RecoveredLog& held = found->log;
  if (log.index > held.base.index) {
    const std::uint64_t place = log.index - held.base.index - 1;
    if (place >= held.entries.size()) {
      return absl::StrCat("log entry ", log.index.value(),
                          " is missing (the log ends at entry ",
                          held.base.index.value() + held.entries.size(), ")");
    }
    for (const LogIndex corrupt : held.corrupt) {
      if (corrupt > log.index) break;
      if (absl::c_binary_search(known, corrupt)) continue;
      return absl::StrCat("log entry ", corrupt.value(), " is corrupt");
    }
    if (held.entries[place].term < log.term) {
      return absl::StrCat("log entry ", log.index.value(), " of term ",
                          log.term.value(), " is missing");
    }
  }
  if (found->meta.version < meta) {
    return absl::StrCat("hard state ", meta.value(), " is missing (found ",
                        found->meta.version.value(), ")");
  }
  return "";
}

}  // namespace wringer::sim

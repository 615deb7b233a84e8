// Builds a cluster with its clients and answers questions about its state.
// Faults are in cluster_faults.cc.
#include "sim/systems/kv/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/status_macros.h"
#include "engine/log_store/meta_cell.h"
#include "sim/scenario/regions.h"
#include "sim/systems/kv/cluster/journal_end.h"
#include "sim/systems/kv/cluster/translate.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

constexpr Slice kMetaCellPath = "/log/meta";

// Adds the "restored" marker file to each log directory, as wringerd does when
// it starts in a copied directory.
void MarkRestored(DurableImage* image) {
  for (const std::string& path : image->Files()) {
    if (!absl::EndsWith(path, kMetaCellPath)) continue;
    const std::string folder = path.substr(0, path.rfind('/') + 1);
    image->AddFile(folder + log_store::kRestoredMarkerFile,
                   image->AddContents(PageTable()));
  }
}

// Returns the node whose id is stored in the meta cell at `path`
// (log_store/meta_cell.h); kNoNode if there is none.
NodeId OwnerOf(const DurableImage& image, const std::string& path) {
  constexpr std::uint64_t kBytes = log_store::kMetaCopyBytes;
  const std::string bytes = image.Read(path).value_or("");
  for (std::uint32_t i = 0; (i + 1) * kBytes <= bytes.size(); ++i) {
    const auto copy = log_store::DecodeMetaCopy(
        {path, i}, Slice(bytes).substr(i * kBytes, kBytes));
    if (copy && copy->contents.node != kNoNode) return copy->contents.node;
  }
  return kNoNode;
}

// True if `node` would notice that it got the `foreign` disk instead of its
// `own`: each of its replicas would find the id of another node there.
bool RefusesDisk(NodeId node, const DurableImage& own,
                 const DurableImage& foreign) {
  bool rejects_foreign_disk = false;
  for (const std::string& path : own.Files()) {
    if (!absl::EndsWith(path, kMetaCellPath)) continue;
    const NodeId owner = OwnerOf(foreign, path);
    if (owner == kNoNode || owner == node) return false;
    rejects_foreign_disk = true;
  }
  return rejects_foreign_disk;
}

constexpr std::uint32_t kMaxClientAttempts = 20;
// How long after the load the clients may still follow their load curve.
constexpr Nanos kLongestLivenessPhase = 120 * kSecond;

// Returns the number of clients that are not part of the workload: one for
// preloading and final reads, and, with several groups, one for the
// ShardOperator.
std::uint32_t ExtraClients(const Scenario& scenario) {
  return Kv(scenario.cluster).groups > 1 ? 2 : 1;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Cluster>> Cluster::Create(
    const Scenario& scenario, const ClusterOptions& options, World* world,
    TraceHub* trace, reports::History* history) {
  WR_ASSIGN_OR_RETURN(const replication::Capabilities capabilities,
                      CapabilitiesOf(scenario));
  std::unique_ptr<Cluster> cluster(
      new Cluster(scenario, options, capabilities, world, trace, history));
  WR_RETURN_IF_ERROR(cluster->Build());
  return cluster;
}

Cluster::Cluster(const Scenario& scenario, const ClusterOptions& options,
                 const replication::Capabilities& capabilities, World* world,
                 TraceHub* trace, reports::History* history)
    : scenario_(scenario),
      options_(options),
      capabilities_(capabilities),
      world_(world),
      trace_(trace),
      history_(history),
      network_(world, NetworkOptionsOf(scenario, ExtraClients(scenario))),
      groups_(GroupsOf(scenario)),
      initial_members_(groups_),
      initial_shards_(options.shards ? *options.shards
                                     : InitialShardTable(scenario)),
      directory_(world, initial_shards_),
      replicas_(ReplicasOf(scenario)),
      config_nodes_(ConfigNodesOf(scenario)),
      op_source_(scenario.workload, world->seed(),
                 2 * scenario.run.length + kLongestLivenessPhase,
                 Kv(scenario.cluster).placement),
      recorder_(world, history, this,
                DesignOf(scenario).facts().has_log
                    ? 0
                    : Kv(scenario).replication.quorum.gc_grace),
      supervisor_(scenario.cluster.restart_halted, this, [this](NodeId node) {
        const SimNode* const process = FindProcess(node);
        return process != nullptr && process->halted();
      }) {}

Cluster::~Cluster() = default;

absl::Status Cluster::Build() {
  for (std::uint32_t i = 1; i <= scenario_.workload.clients; ++i) {
    client_ids_.push_back(NodeId(kClientNodeBase + i));
  }
  SetLinks(scenario_, this);
  if (!capabilities_.has_log) {
    store_mirror_ = std::make_unique<StoreMirror>(OwnersOf(scenario_));
  }
  if (sharded()) initial_members_.push_back(DirectoryGroupOf(scenario_));
  possible_members_ = initial_members_;
  if (replaces_dead_members()) {
    for (client::GroupNodes& group : possible_members_) group.nodes = replicas_;
  }
  WatchGroups();
  if (capabilities_.has_log && Kv(scenario_.cluster).keep_tombstones > 0) {
    WatchPurges();
  }
  for (const NodeId id : replicas_) {
    WR_ASSIGN_OR_RETURN(std::unique_ptr<SimNode> node, NewProcess(id));
    nodes_.push_back(std::move(node));
  }
  for (const NodeId id : config_nodes_) WR_RETURN_IF_ERROR(BuildConfig(id));
  BuildClients();
  if (sharded()) BuildShardOperator();
  return absl::OkStatus();
}

absl::Status Cluster::BuildConfig(NodeId id) {
  if (scenario_.cluster.config_service == ConfigServiceKind::kRaft) {
    WR_ASSIGN_OR_RETURN(std::unique_ptr<SimNode> node, NewProcess(id));
    config_members_.push_back(std::move(node));
    return absl::OkStatus();
  }
  config_host_ = std::make_unique<ConfigHost>(
      world_, &network_, trace_->ForNode(id), id,
      ConfigServiceOptionsOf(scenario_),
      NodeOptionsOf(scenario_, id, false, 0).cluster);
  config_host_->set_on_view([this, id](const replication::ClusterView& view) {
    config_monitor_->OnViewInstalled(
        {.node = id, .incarnation = {}, .view = &view});
  });
  network_.SetTrace(id, trace_->ForNode(id));
  return absl::OkStatus();
}

void Cluster::WatchGroups() {
  const auto record_roles = [this](GroupMonitor* watch) {
    role_recorders_.push_back(
        std::make_unique<RoleRecorder>(watch->group(), world_, history_));
    watch->AddObserver(role_recorders_.back().get());
  };
  GroupListener* const listener = this;
  GroupMonitorOptions options{
      .group = {},
      .has_log = capabilities_.has_log,
      .watches_store = store_mirror_ != nullptr || sharded(),
      .store_mirror = store_mirror_.get(),
      .write_copies = DesignOf(scenario_).CopiesWhenAcknowledged(scenario_)};
  for (const client::GroupNodes& group : initial_members_) {
    options.group = group.group;
    monitors_.push_back(std::make_unique<GroupMonitor>(options, listener));
  }
  if (store_mirror_ != nullptr) AddObserver(store_mirror_.get());
  if (sharded()) {
    AddObserver(&directory_, kClusterGroup);
    for (const auto& watch : monitors_) record_roles(watch.get());
  }
  if (config_nodes_.empty()) return;
  config_monitor_ = std::make_unique<GroupMonitor>(
      GroupMonitorOptions{.group = kClusterGroup}, listener);
  record_roles(config_monitor_.get());
}

void Cluster::WatchPurges() {
  purge_ledger_ =
      std::make_unique<PurgeLedger>(initial_shards_.placement(), Witness());
  for (const client::GroupNodes& group : groups_) {
    AddObserver(purge_ledger_->ObserverOf(group.group), group.group);
  }
  recorder_.set_purged_version(
      [this](GroupId group, LogPosition at, Slice key) {
        return purge_ledger_->LastPurged(group, at, key);
      });
}

GroupMonitor& Cluster::MonitorOf(GroupId group) const {
  if (group != kClusterGroup) {
    return *monitors_[group.value() - kFirstDataGroup.value()];
  }
  return config_monitor_ != nullptr ? *config_monitor_ : *monitors_.back();
}

void Cluster::AddObserver(Oracle* observer, GroupId group) {
  MonitorOf(group).AddObserver(observer);
}

void Cluster::ForEachGroupMonitor(
    NodeId node, absl::FunctionRef<void(GroupMonitor*)> callback) const {
  if (IsConfigNode(node)) return callback(config_monitor_.get());
  for (const auto& watch : monitors_) callback(watch.get());
}

void Cluster::ForEachOracle(NodeId node,
                            absl::FunctionRef<void(Oracle*)> callback) const {
  ForEachGroupMonitor(node, [callback](GroupMonitor* watch) {
    for (Oracle* oracle : watch->observers()) callback(oracle);
  });
}

node::NodeOptions Cluster::OptionsOf(NodeId id) const {
  const std::uint64_t seed = world_->seed();
  node::NodeOptions options;
  if (IsConfigNode(id)) {
    options.replicas = {NodeOptionsOf(scenario_, id, true, seed)};
    return options;
  }
  if (sharded()) options.txn_resolver = MakeTxnResolverOptions();
  for (const client::GroupNodes& group : initial_members_) {
    const bool member = absl::c_linear_search(group.nodes, id);
    if (!member && !replaces_dead_members()) continue;
    auto& replicas = member ? options.replicas : options.joinable_replicas;
    replicas.push_back(NodeOptionsOf(scenario_, id, member, seed, group));
    if (group.group == kClusterGroup) {
      options.shard_manager = MakeShardManagerOptions();
    } else if (sharded()) {
      replicas.back().initial_ranges =
          KeyRangesOf(initial_shards_, group.group);
    }
  }
  return options;
}

node::TxnResolverOptions Cluster::MakeTxnResolverOptions() const {
  node::TxnResolverOptions options{.client = RetryingClientOptions(),
                                   .first_op = {}};
  options.client.client.lane = 1;  // the shard manager uses lane 0
  if (!replaces_dead_members()) return options;
  // List all nodes, because a group's initial members may all have left by the
  // time this node resolves a transaction.
  for (client::GroupNodes& group : options.client.groups) {
    group.nodes = replicas_;
  }
  options.client.directory_nodes = replicas_;
  return options;
}

node::ShardManagerOptions Cluster::MakeShardManagerOptions() const {
  node::ShardManagerOptions options;
  options.client = RetryingClientOptions();
  options.balancer = Kv(scenario_.cluster).balancer;
  if (!replaces_dead_members()) return options;
  const std::vector<sim::Zone>& zones = scenario_.cluster.zones;
  for (const NodeId node : replicas_) {
    const auto zone = absl::c_find_if(zones, [node](const sim::Zone& one) {
      return absl::c_linear_search(one.nodes, node);
    });
    const auto number = static_cast<std::uint32_t>(zone - zones.begin()) + 1;
    options.nodes.push_back({node, zone == zones.end() ? 0 : number});
  }
  return options;
}

const std::vector<NodeId>& Cluster::InitialMembers(GroupId id) const {
  const auto group = absl::c_find_if(
      initial_members_, [id](const auto& one) { return one.group == id; });
  return group->nodes;
}

std::vector<TimestampedMembers> Cluster::MembersOverTime() const {
  std::vector<TimestampedMembers> all;
  for (const client::GroupNodes& group : initial_members_) {
    all.push_back({0, group.group, group.nodes});
  }
  const std::vector<TimestampedMembers> later = directory_.MembershipHistory();
  all.insert(all.end(), later.begin(), later.end());
  return all;
}

bool Cluster::HostsReplica(NodeId node, GroupId group) const {
  const SimNode& process = *FindNode(node);
  return process.HostsReplica(group) ||
         (absl::c_linear_search(InitialMembers(group), node) &&
          !process.HasLeft(group));
}

absl::StatusOr<std::unique_ptr<SimNode>> Cluster::NewProcess(NodeId id) {
  WR_ASSIGN_OR_RETURN(const DiskOptions disk,
                      DiskOptionsOf(scenario_, id, world_->seed()));
  SimNodeDependencies parts{
      .world = world_,
      .network = &network_,
      .trace = trace_->ForNode(id),
      .observer_of = [this](GroupId g) { return &MonitorOf(g); },
      .on_disk_event = {}};
  if (options_.report_disk_events) {
    parts.on_disk_event = [this](FaultEvent event, NodeId node) {
      if (driver_ != nullptr) driver_->OnEvent(event, node);
    };
  }
  if (options_.intercept_disk_calls && IsReplica(id)) {
    parts.before_disk_call = [this](NodeRuntime* runtime, Slice call,
                                    Slice path) {
      BeforeDiskCall(runtime, call, path);
    };
  }
  WR_RETURN_IF_ERROR(node::Validate(OptionsOf(id)));
  auto node = std::make_unique<SimNode>(parts, id, disk,
                                        [this, id] { return OptionsOf(id); });
  network_.SetTrace(id, trace_->ForNode(id));
  SetClocks(scenario_.clocks, &node->runtime());
  node->node_disk().on_losses = [this, id](const DiskLosses& losses) {
    NotifyDataLoss(id, losses);
  };
  node->node_disk().on_error = [this, id](bool read) {
    ForEachOracle(id, [=](Oracle* oracle) { oracle->OnDiskError(id, read); });
    if (read) return;
    ForEachGroupMonitor(id,
                        [=](GroupMonitor* watch) { watch->OnFailedWrite(id); });
  };
  node->disk().OnCorruptRead([this, process = node.get()](Slice path) {
    if (!process->serving()) process->node_disk().NotifyDetectableLosses();
    OnCorruptRead(*process, path);
  });
  node->node_disk().data_path = "/data";
  node->node_disk().looks_like_torn_tail = LooksLikeTornJournalTail;
  node->node_disk().rejects_foreign_disk = [id](const DurableImage& own,
                                                const DurableImage& foreign) {
    return RefusesDisk(id, own, foreign);
  };
  if (IsConfigNode(id) || capabilities_.restores_state) {
    node->node_disk().mark_as_restored = MarkRestored;
  }
  if (id.value() >= processes_.size()) processes_.resize(id.value() + 1);
  processes_[id.value()] = node.get();
  return node;
}

// The fiber polls instead of parking, because the database may unpark it for
// its own reasons.
void Cluster::BeforeDiskCall(NodeRuntime* runtime, Slice call, Slice path) {
  if (driver_ == nullptr) return;
  const Slice file = path.size() > 1 ? path.substr(1) : ".";
  if (options_.on_site) {
    options_.on_site(runtime->id(), call, file,
                     driver_->started() ? std::optional(world_->scenario_now())
                                        : std::nullopt);
  }
  const auto held = std::make_shared<bool>(true);
  const auto release = [held] { *held = false; };
  if (!driver_->OnCall(call, file, runtime->id(), world_->now(), release))
    return;
  while (*held && runtime->alive()) {
    runtime->BlockUntil(world_->now() + kMillisecond, EventKind::kDisk, 0);
  }
}

// ---- clients ----

namespace {

// How often clients ask the directory for the members of the groups; 0: never.
// If dead nodes are replaced (`replace_after` > 0), clients ask at least every
// 2 s, so that they soon learn of the new members.
Nanos MemberRefreshInterval(const Scenario& scenario) {
  return std::min(Kv(scenario.cluster).balancer.replace_after, 2 * kSecond);
}

}  // namespace

SimClientOptions Cluster::ClientOptions(std::uint32_t number) const {
  const WorkloadSpec& spec = scenario_.workload;
  SimClientOptions options;
  options.number = number;
  options.client = ClientOptionsOf(scenario_, capabilities_);
  if (TopologyOf(scenario_) != nullptr) {
    options.client.home_node =
        NodeInClientRegion(number, scenario_.cluster.nodes);
  }
  options.client.network_may_duplicate = options_.links_may_duplicate;
  options.write_level = WriteLevelOf(scenario_, capabilities_);
  options.read_level = ReadLevelOf(scenario_);
  options.isolation = spec.levels.isolation;
  options.through = spec.through;
  options.cluster_merges =
      Kv(scenario_).replication.quorum.versions == VersionScheme::kMergeCrdts;
  options.open_loop = spec.pace.kind == PaceSpec::Kind::kOpen;
  options.load_length = scenario_.run.length;
  options.log_hides_expired = !Kv(scenario_.cluster).upgrade;
  if (DesignOf(scenario_).PutsMayExpire(scenario_)) options.put_ttl = spec.ttl;
  if (number == 1) options.index_at = spec.index_at;
  if (sharded()) {
    options.groups = groups_;
    options.directory = initial_members_.back().nodes;
    options.initial_shards = initial_shards_;
    options.refresh_interval = MemberRefreshInterval(scenario_);
  }
  if (spec.operations) {
    // If the operations do not divide evenly, the first clients do one more
    // each.
    const std::uint64_t rest = *spec.operations % spec.clients;
    options.operations =
        *spec.operations / spec.clients + (number <= rest ? 1 : 0);
  }
  return options;
}

void Cluster::BuildClients() {
  for (std::uint32_t i = 1; i <= scenario_.workload.clients; ++i) {
    const NodeId id(kClientNodeBase + i);
    clients_.push_back(std::make_unique<ClientHost>(
        world_, &network_, trace_->ForNode(id), ClientOptions(i), &op_source_,
        &recorder_));
    network_.SetTrace(id, trace_->ForNode(id));
  }
}

client::ShardedOptions Cluster::RetryingClientOptions() const {
  client::ClientOptions client = ClientOptionsOf(scenario_, capabilities_);
  client.network_may_duplicate = options_.links_may_duplicate;
  client.max_attempts = std::max(client.max_attempts, kMaxClientAttempts);
  client.deadline = (client.attempt_timeout + client.backoff_max) *
                    static_cast<Nanos>(client.max_attempts);
  return {.client = client,
          .groups = groups_,
          .directory_nodes = initial_members_.back().nodes,
          .initial_shards = initial_shards_,
          .next_op = nullptr,
          .refresh_interval = MemberRefreshInterval(scenario_)};
}

void Cluster::BuildShardOperator() {
  const std::uint32_t number =
      scenario_.workload.clients + ExtraClients(scenario_);
  const NodeId id(kClientNodeBase + number);
  client::ClientOptions patient = RetryingClientOptions().client;
  patient.group = kClusterGroup;
  patient.nodes = initial_members_.back().nodes;
  operator_ = std::make_unique<ShardOperator>(
      world_, &network_, trace_->ForNode(id), id, patient, initial_shards_,
      MemberRefreshInterval(scenario_));
  network_.SetTrace(id, trace_->ForNode(id));
}

bool Cluster::HasPendingShardChange() const {
  return operator_ != nullptr &&
         (!operator_->idle() || !directory_.directory().tasks().empty());
}

bool Cluster::ShardsAreIdle() const {
  return !HasPendingShardChange() &&
         (operator_ == nullptr || directory_.directory().paused() ||
          !Kv(scenario_.cluster).balancer.on);
}

SimClientOptions Cluster::ScriptClientOptions() const {
  SimClientOptions options = ClientOptions(scenario_.workload.clients + 1);
  // Use the directory's current members, because the initial ones may have been
  // replaced.
  for (const shard::GroupMembers& row : directory_.directory().groups()) {
    if (row.group == kClusterGroup) options.directory = row.AllNodes();
  }
  options.through = ClientPath::kLibrary;
  options.isolation = txn::Isolation::kSerializable;
  options.open_loop = false;
  // Final reads go to the leader, because followers may be behind.
  if (capabilities_.has_leader) {
    options.client.read_routing = client::ReadRouting::kLeader;
  }
  options.read_level = capabilities_.default_read_level;
  return options;
}

SimClient& Cluster::ReplaceScriptClient(SimClientOptions options,
                                        Recorder* recorder) {
  script_client_.reset();
  // Use a new incarnation, so that the new client does not accept late answers
  // that were meant for the client that it replaces.
  options.client.incarnation = Incarnation(++script_clients_created_);
  script_client_ = std::make_unique<ClientHost>(
      world_, &network_,
      trace_->ForNode(NodeId(kClientNodeBase + options.number)), options,
      &op_source_, recorder);
  return script_client_->client();
}

SimClient& Cluster::NewScriptClient() {
  SimClientOptions options = ScriptClientOptions();
  // The outcome should depend on the state of the cluster, not on the timeouts
  // that the scenario sets for its own clients.
  client::ClientOptions& client = options.client;
  client.max_attempts = std::max(client.max_attempts, kMaxClientAttempts);
  client.attempt_timeout = std::max(client.attempt_timeout, kSecond);
  client.deadline = (client.attempt_timeout + client.backoff_max) *
                    static_cast<Nanos>(client.max_attempts);
  return ReplaceScriptClient(options, &recorder_);
}

SimClient& Cluster::NewProbeClient(std::uint32_t attempt, bool strong,
                                   Recorder* recorder) {
  SimClientOptions options = ScriptClientOptions();
  if (!strong) options.read_level = ReadLevelOf(scenario_);
  // Each probe is a new client, and has no time to learn of earlier moves.
  if (sharded()) options.initial_shards = shard_table();
  client::ClientOptions& client = options.client;
  client.home_node = replicas_[attempt % replicas_.size()];
  // Every probe guesses the leader at the same place of its list. Without the
  // rotation, all probes could open their sessions at a former leader.
  const auto rotate = [attempt](std::vector<NodeId>& nodes) {
    const auto steps = static_cast<std::ptrdiff_t>(attempt % nodes.size());
    absl::c_rotate(nodes, nodes.begin() + steps);
  };
  rotate(client.nodes);
  for (client::GroupNodes& group : options.groups) rotate(group.nodes);
  client.session_on_demand = sharded();
  client.max_attempts = kMaxClientAttempts;
  client.attempt_timeout = kProbeAttemptTimeout;
  // Allow enough time to look for the leader on every replica.
  const std::size_t tries = capabilities_.has_leader ? replicas_.size() + 1 : 1;
  client.deadline = kProbeAttemptTimeout * static_cast<Nanos>(tries);
  return ReplaceScriptClient(options, recorder);
}

void Cluster::StartClients(Nanos elapsed) {
  if (operator_ != nullptr) operator_->Start();
  for (auto& host : clients_) host->client().Start(elapsed);
}

void Cluster::StopClients() {
  // Start the operator here too: StartClients is not called if the load ends
  // before the cluster is ready.
  if (operator_ != nullptr) operator_->Start();
  if (Kv(scenario_.cluster).balancer.on || replaces_dead_members())
    operator_->PauseBalancer();
  for (auto& host : clients_) host->client().Stop();
}

void Cluster::BeginFairLoad(std::uint32_t calls_per_second) {
  op_source().BeginFairLoad(calls_per_second);
  for (auto& host : clients_) host->client().BeginFairLoad();
}

bool Cluster::ClientsIdle() const {
  return absl::c_all_of(clients_,
                        [](const auto& host) { return host->client().idle(); });
}

bool Cluster::ClientsFinished() const {
  return absl::c_all_of(
      clients_, [](const auto& host) { return host->client().finished(); });
}

// ---- startup and state ----

void Cluster::BootAll() {
  if (config_host_ != nullptr) config_host_->Boot();
  for (const auto& node : config_members_) Restart(node->id());
  for (auto& node : nodes_) Restart(node->id());
}

bool Cluster::AllServing() const {
  return absl::c_all_of(nodes_,
                        [](const auto& node) { return node->serving(); });
}

const std::vector<NodeId>& Cluster::NodesHostingKey(Slice key) const {
  const GroupId owner = shard_table().FindUserKey(key).group;
  return possible_members_[owner.value() - kFirstDataGroup.value()].nodes;
}

bool Cluster::Ready() const {
  if (!AllServing()) return false;
  if (!capabilities_.has_leader) return true;
  return absl::c_all_of(
      monitors_, [](const auto& watch) { return watch->leader() != kNoNode; });
}

bool Cluster::Converged() const {
  if (store_mirror_ != nullptr) {
    return AllServing() && store_mirror_->OwnersAgree() &&
           store_mirror_->HintsDelivered();
  }
  return absl::c_all_of(possible_members_, [this](const auto& group) {
    std::vector<const SimNode*> nodes;
    for (const NodeId id : group.nodes) nodes.push_back(FindNode(id));
    return ReplicasAgree(nodes, group.group);
  });
}

NodeId Cluster::Witness() const {
  return DesignOf(scenario_).WitnessOf(scenario_);
}

bool Cluster::ReplicasAgree(const std::vector<const SimNode*>& nodes,
                            GroupId group) const {
  const NodeId witness = Witness();
  const SimNode* first = nullptr;
  for (const SimNode* node : nodes) {
    if (!node->Serves(group)) return false;
    const replica::ReplicaView b = node->FindReplica(group)->Inspect();
    // A log entry that is not executed yet may still change the data.
    if (b.applied.index != b.log_last.index) return false;
    if (first == nullptr) {
      first = node;
      continue;
    }
    const replica::ReplicaView a = first->FindReplica(group)->Inspect();
    const bool same_data = a.state_digest == b.state_digest || b.id == witness;
    if (!same_data || a.applied.index != b.applied.index) return false;
  }
  return true;
}

const replication::ClusterView* Cluster::ConfigView() const {
  if (config_host_ != nullptr) return &config_host_->view();
  const replication::ClusterView* newest = nullptr;
  for (const auto& node : config_members_) {
    if (!node->up()) continue;
    const replication::ClusterView* view = node->first_replica().config_view();
    if (view == nullptr) continue;
    if (newest == nullptr || view->epoch > newest->epoch) newest = view;
  }
  return newest;
}

std::vector<std::string> Cluster::Defects() const {
  std::vector<std::string> defects;
  for (const auto* group : {&nodes_, &config_members_}) {
    for (const auto& node : *group) {
      for (const std::string& defect : node->runtime().defects()) {
        defects.push_back(absl::StrCat(NodeName(node->id()), ": ", defect));
      }
    }
  }
  return defects;
}

void Cluster::RecordNodeEvent(NodeId node, reports::NodeEventKind kind,
                              std::uint64_t term) {
  history_->AddNodeEvent({.ns = world_->scenario_now(),
                          .node = history_->InternName(NodeName(node)),
                          .kind = kind,
                          .term = term,
                          .note = {}});
}

// ---- reports from nodes and clients ----

void Cluster::OnServing(GroupId group, NodeId node) {
  // A node counts as up when the replica of its first group serves. Only a
  // restart can trigger a fault; the first boot of a node cannot.
  if (FindProcess(node)->first_replica().group() != group) return;
  const bool again = nodes_ever_down_.contains(node);
  if (again && driver_ != nullptr) driver_->OnEvent(FaultEvent::kNodeUp, node);
}

void Cluster::OnRole(GroupId group, const replica::RoleChanged& role) {
  if (IsConfigNode(role.node)) return;
  if (group == kFirstDataGroup) {
    RecordNodeEvent(role.node, KindOf(role.role), role.term.value());
  }
  if (driver_ == nullptr) return;
  if (role.role != replication::Role::kFollower) {
    followers_.erase({role.node, group});
  } else if (followers_.insert({role.node, group}).second) {
    driver_->OnRole(Role::kFollowers, role.node);
  }
  const bool leads = role.role == replication::Role::kLeader &&
                     role.term == MonitorOf(group).leader_term();
  if (leads) driver_->OnRole(Role::kLeader, role.node);
}

void Cluster::OnOwnership(const replica::OwnershipChanged& change) {
  if (driver_ == nullptr) return;
  const shard::Change::Kind kind = change.change->kind;
  if (kind == shard::Change::Kind::kFreeze) {
    driver_->OnEvent(FaultEvent::kShardFrozen, change.node);
  } else if (kind == shard::Change::Kind::kGrant) {
    driver_->OnEvent(FaultEvent::kShardGranted, change.node);
  }
}

void Cluster::OnHalted(const replica::ReplicaHalted& halted) {
  const Slice why = halted.why.message();
  // A node that is restarted may halt for the same reason many times.
  const bool known = absl::c_any_of(halts_, [&](const Halt& halt) {
    return halt.node == halted.node && halt.message == why;
  });
  if (!known) {
    const DiskStats& disk = FindProcess(halted.node)->disk().stats();
    halts_.push_back({.node = halted.node,
                      .at = world_->scenario_now(),
                      .message = std::string(why),
                      .data_diverged = halted.diverged,
                      .disk_was_full = disk.no_space_errors > 0});
  }
  supervisor_.OnHalted(halted.node);
}

// The group's oracles see a deleted replica as a disk wipe and a new boot.
void Cluster::OnDeleted(const replica::ReplicaDeleted& deleted) {
  SimNode* const process = FindNode(deleted.node);
  process->NoteLeftGroup(deleted.group);
  const Incarnation incarnation = process->runtime().incarnation();
  GroupMonitor& watch = MonitorOf(deleted.group);
  watch.OnDeath({.node = deleted.node,
                 .incarnation = incarnation,
                 .power_lost = true,
                 .disk_wiped = true});
  for (Oracle* const oracle : watch.observers()) {
    oracle->OnBoot(deleted.node, incarnation);
  }
}

void Cluster::OnWriteAcked(NodeId by) {
  if (driver_ != nullptr) driver_->OnEvent(FaultEvent::kWriteAcked, by);
}

void Cluster::OnSucceeded(const client::Completion& completion) {
  if (!sharded()) return;
  const client::Operation& operation = completion.operation;
  const std::string key =
      shard::RoutingKey(shard_table().placement(), operation.key);
  const KeysServed served{.node = completion.node,
                          .group = completion.group,
                          .keys = {key, key + '\0'},
                          .routing_epoch = operation.epoch,
                          .at = PositionOf(completion.reply).index};
  NotifyKeysServed(served);
}

void Cluster::OnScanned(OpId query, const query::QueryResult& answer) {
  if (!sharded()) return;
  for (const query::GroupResult& group : answer.groups) {
    for (const shard::Row& shard : group.shards) {
      const KeysServed served{.node = group.node,
                              .group = group.group,
                              .keys = shard.keys,
                              .routing_epoch = answer.epoch,
                              .at = group.read_position.index,
                              .query = query};
      NotifyKeysServed(served);
    }
  }
}

}  // namespace wringer::sim

#include "engine/server/daemon/process.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/check.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/stored_value.h"
#include "engine/server/daemon/backup.h"
#include "engine/server/daemon/users/passwords.h"
#include "engine/server/gateway/connection.h"

namespace wringer::daemon {
namespace {

constexpr std::size_t kLanes = 16;
static_assert(kLanes < posix::kClientsPerNode);  // the Monitor has the last id
constexpr Nanos kDrainTimeout = 5 * kSecond;
// How long a leader that shuts down tries to transfer its leadership.
constexpr Nanos kTransferTimeout = 2 * kSecond;
constexpr Nanos kDrainPollInterval = 5 * kMillisecond;
// A replica is stuck if it executes nothing for this long although committed
// entries are waiting.
constexpr Nanos kStuckAfter = 5 * kSecond;
constexpr Nanos kProbeInterval = 5 * kSecond;
// A disk hangs if the sync of ProbeDisk takes longer than this.
constexpr Nanos kDiskHangsAfter = 10 * kSecond;
// How often RenewStamp (data_dir.h) is called. A restore into the existing
// directory is detected only if the stamp was renewed after the backup was
// made.
constexpr std::uint64_t kStampIntervalSeconds = 10;
constexpr std::int64_t kDaySeconds = 24 * 3600;
constexpr std::int64_t kCertificateWarningDays = 30;
constexpr char kRecoveringMessage[] = "is recovering lost data from its peers";

// The first operation id. It is random because a counter in the directory could
// repeat after a restore from a backup. If two starts use 2^36 ids each, their
// ids overlap with a probability of about 2^-25. The id is below 2^62, so that
// the ids of all lanes stay below 2^63 (see wire::ExpiredTag).
OpId RandomFirstOpId() { return OpId{posix::Entropy() >> 2 | 1}; }

std::string SecondsText(Nanos d) {
  return absl::StrCat(d / kSecond, ".", d % kSecond / (100 * kMillisecond),
                      " s");
}

// Returns null if there is no certificate.
absl::StatusOr<std::shared_ptr<posix::TlsContext>> LoadTls(
    const TlsFiles& tls) {
  if (tls.certificate.empty()) return nullptr;
  return posix::TlsContext::Create({.certificate = tls.certificate,
                                    .key = tls.key,
                                    .authority = tls.authority});
}

CommitHint CommitHintOf(const replica::Replica& replica,
                        const NodeFile& options) {
  CommitHint note{.committed = replica.applied(), .known_durable = {}};
  if (replica.status() == nullptr || !wal::SyncsBeforeAck(options.wal))
    return note;
  // A replica may execute an entry before its own copy is durable.
  const LogPosition durable = replica.log().durable().log;
  if (replica.log().TermAt(durable.index) == durable.term) {
    note.known_durable = std::min(note.committed.index, durable.index);
  }
  return note;
}

}  // namespace

Process::Process(NodeFile options, std::unique_ptr<DataDir> folder,
                 std::function<absl::StatusOr<NodeFile>()> reload_options)
    : options_(std::move(options)),
      reload_options_(std::move(reload_options)),
      dir_(std::move(folder)),
      self_(dir_->identity().node) {}

Process::~Process() = default;

// ---- start ----

absl::Status Process::Start() {
  WR_ASSIGN_OR_RETURN(members_, MembersOf(options_, self_));
  WR_ASSIGN_OR_RETURN(announced_addresses_,
                      ReadMembers("announce", options_.announce));
  WR_ASSIGN_OR_RETURN(tls_, LoadTls(options_.tls));
  WR_ASSIGN_OR_RETURN(const replica::ReplicaOptions replica,
                      ReplicaOptionsOf(options_, dir_->identity()));
  posix::WorldOptions world;
  // Reads of uncached data must leave threads for the syncs of the log.
  world.disk_threads += replica.limits.read_fibers;
  world.folder = dir_->path();
  WR_ASSIGN_OR_RETURN(world.network, NetworkOptionsOf());
  WR_ASSIGN_OR_RETURN(world_, posix::World::Create(world));
  started_ = world_->loop().Monotonic();
  WR_RETURN_IF_ERROR(world_->log().SetLevel(options_.log));
  WR_ASSIGN_OR_RETURN(signals_, posix::Signals::Create(
                                    &world_->loop(), {SIGTERM, SIGINT, SIGHUP},
                                    [this](int signal) { OnSignal(signal); }));
  WR_RETURN_IF_ERROR(StartReplica(replica));
  if (replica_->capabilities().has_log) {
    for (const auto& group : node_->replicas()) {
      progress_[group->group()].last_progress_at = started_;
    }
  }
  world_->loop().Spawn("watch", [this] { WatchGroupProgress(); });
  world_->loop().Spawn("probe", [this] { ProbeDisk(); });
  Monitor::Host* const host = this;
  monitor_.emplace(self_, world_.get(), node_.get(), bus_.get(), &members_,
                   host);
  key_counter_.emplace(&world_->loop(), node_.get());
  reload_mutex_.emplace(&world_->loop());
  StartGateway();
  WR_RETURN_IF_ERROR(StartUsers());
  return Listen();
}

absl::StatusOr<posix::NetworkOptions> Process::NetworkOptionsOf() const {
  posix::NetworkOptions network{.self = self_,
                                .cluster = dir_->identity().cluster};
  // A single node without an address has no peers, and none can be added.
  if (members_.at(self_).empty()) return network;
  WR_ASSIGN_OR_RETURN(network.secret, ReadSecret(dir_->path()));
  network.listen_address = members_.at(self_);
  WR_ASSIGN_OR_RETURN(const posix::Address address,
                      posix::ResolveAddress(network.listen_address));
  if (!options_.tls.authority.empty()) network.tls = tls_;
  if (!posix::IsLoopback(address.storage) && network.tls == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(
        "members has ", NodeName(self_), "=", network.listen_address,
        ", which other machines can reach: set tls.certificate, tls.key and "
        "tls.authority, or use 127.0.0.1"));
  }
  for (const auto& [node, peer] : members_) {
    if (node != self_) network.peers.emplace(node, peer);
  }
  return network;
}

absl::Status Process::StartReplica(const replica::ReplicaOptions& options) {
  const std::uint32_t tables = options.engine.lsm.open_tables;
  if (options.engine.engine == "lsm" &&
      tables < options_.storage.lsm.open_tables) {
    world_->log().LogAlways(
        "node.files",
        absl::StrCat(
            "storage.lsm.open_tables is lowered to ", tables,
            ", which may slow reads down: raise `ulimit -Hn` or LimitNOFILE"));
  }
  quorum_options_ = options.replication.quorum;
  bus_ = world_->network().Join(self_);
  env_ = world_->EnvOf(self_, bus_.get());
  WR_ASSIGN_OR_RETURN(shard::Table initial_shards,
                      ParseShardTable(options_.split_at));
  WR_RETURN_IF_ERROR(dir_->StoreSplitKeys(options_.split_at));
  groups_.emplace(std::move(initial_shards), dir_->path(),
                  [this](const replica::ReplicaHalted& h) { OnHalted(h); });
  WR_ASSIGN_OR_RETURN(
      node_, node::Node::Create(
                 groups_->MakeNodeOptions(
                     options, Incarnation{dir_->identity().start_count},
                     RandomFirstOpId()),
                 &env_, [this](GroupId group) -> replica::ReplicaObserver* {
                   if (group == kFirstDataGroup) return this;
                   return groups_->ObserverOf(group);
                 }));
  replica_ = node_->replicas().front().get();
  node_->Boot();
  return absl::OkStatus();
}

void Process::StartGateway() {
  const replication::Capabilities& capabilities = replica_->capabilities();
  client::ClientOptions client;
  client.cluster = dir_->identity().cluster;
  for (const auto& [node, address] : members_) client.nodes.push_back(node);
  client.session_open_level = capabilities.default_write_level;
  client.incarnation = Incarnation{dir_->identity().start_count};
  // Reads that any replica may answer stay in this process, and need no leader.
  client.read_routing = client::ReadRouting::kHomeNode;
  client.reads_before_session = true;
  client.home_node = self_;
  client.overload_protection = options_.overload.protection;
  // Each lane detects a dead leader through this timeout.
  client.attempt_timeout = members_.size() == 1 ? kSecond : 300 * kMillisecond;
  client.deadline = options_.command_timeout;
  client.leaderless = !capabilities.has_leader;
  client.uses_sessions = capabilities.has_log;
  if (client.leaderless) {
    // Wait longer than the coordinator does: it answers after request_timeout,
    // even if no replica replied.
    client.attempt_timeout = 2 * quorum_options_.request_timeout;
    client.deadline = std::max(client.deadline, 2 * client.attempt_timeout);
  }
  std::vector<env::Env*> parties;
  for (std::size_t i = 0; i < kLanes; ++i) {
    const NodeId party = posix::FirstClientOf(self_) + std::uint32_t(i);
    lane_buses_.push_back(world_->network().Join(party));
    lane_envs_.push_back(std::make_unique<env::Env>(
        world_->EnvOf(party, lane_buses_.back().get())));
    parties.push_back(lane_envs_.back().get());
  }
  lanes_.emplace(groups_->MakeClientOptions(client), std::move(parties),
                 RandomFirstOpId(), RandomFirstOpId());
  const bool joins = !client.leaderless && !groups_->has_multiple_groups();
  batching_.emplace(&*lanes_, &world_->loop(), joins,
                    [this](Slice key, gateway::LocalValue* found) {
                      replica::StoredValue stored;
                      if (!replica_->ReadNow(key, &stored)) return false;
                      *found = {!stored.tombstone, stored.is_record,
                                stored.value};
                      return true;
                    });
  gateway::GatewayOptions gateway;
  gateway.node = NodeName(self_);
  gateway.deadline = client.deadline;
  gateway.leaderless = client.leaderless;
  const auto& operations = capabilities.operations;
  gateway.merges_counters =
      client.leaderless && std::find(operations.begin(), operations.end(),
                                     wire::OpKind::kBatch) != operations.end();
  gateway.redirect = options_.redirect && !client.leaderless;
  gateway.write_level = capabilities.default_write_level;
  gateway.read_level = capabilities.default_read_level;
  gateway.write_levels = capabilities.write_levels;
  gateway.read_levels = capabilities.read_levels;
  gateway.config = {{"appendonly", "yes"},
                    {"databases", "1"},
                    {"maxclients", absl::StrCat(MaxConnections())},
                    {"maxmemory", "0"},
                    {"save", ""},
                    {"slowlog-log-slower-than", "10000"},
                    {"slowlog-max-len", "128"},
                    {"timeout", "0"}};
  gateway::GatewayHost* const host = this;
  gateway_.emplace(std::move(gateway), &env_, host, &*batching_);
}

absl::StatusOr<gateway::Users> Process::UsersOf(const NodeFile& file) const {
  WR_ASSIGN_OR_RETURN(gateway::Users written,
                      ReadUsers(file.users, file.password));
  return WithHashedPasswords(std::move(written),
                             absl::StrCat(dir_->identity().cluster));
}

absl::Status Process::StartUsers() {
  users_.emplace(dir_->path(), world_.get(), replica_, &*lanes_,
                 [this] { OnUsersChanged(); });
  WR_ASSIGN_OR_RETURN(gateway::Users declared, UsersOf(options_));
  WR_RETURN_IF_ERROR(users_->Start(std::move(declared)));
  gateway_->options.users = users_->EffectiveUsers();
  accounts_.emplace(
      world_.get(), &*gateway_, &*users_,
      Accounts::PeerUserState{
          .knows_users = [this] { return monitor_->KnowsUsers(); },
          .users_are_propagated =
              [this] { return monitor_->UsersArePropagated(); }});
  gateway_->accounts = &*accounts_;
  return absl::OkStatus();
}

void Process::OnUsersChanged() {
  gateway_->options.users = users_->EffectiveUsers();
  for (const auto& [id, connection] : gateway_->connections) {
    connection->OnUsersChanged();
  }
  monitor_->SendReports();
}

absl::Status Process::Listen() {
  ClientServerOptions clients;
  clients.folder = dir_->path();
  clients.tls = tls_;
  WR_RETURN_IF_ERROR(CheckListenAddresses(options_));
  WR_ASSIGN_OR_RETURN(clients.address,
                      posix::ResolveAddress(options_.listen.clients));
  gateway_->options.is_public = !posix::IsLoopback(clients.address.storage);
  WR_ASSIGN_OR_RETURN(
      client_server_,
      ClientServer::Create(clients, &world_->loop(), &*gateway_));
  if (options_.listen.metrics.empty()) return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(const posix::Address address,
                      posix::ResolveAddress(options_.listen.metrics));
  WR_ASSIGN_OR_RETURN(
      status_server_,
      StatusServer::Create(address, &world_->loop(),
                           [this](Slice path) { return PageOf(path); }));
  return absl::OkStatus();
}

// ---- shutdown ----

int Process::Run() {
  world_->loop().Run();
  return exit_code_;
}

void Process::StopWithExitCode(int code) {
  exit_code_ = code;
  world_->loop().Stop();
}

void Process::OnSignal(int signal) {
  if (signal == SIGHUP) {
    world_->loop().Spawn("reload", [this] {
      const absl::Status done = Reload();
      if (!done.ok()) world_->log().LogAlways("node.reload", done.message());
    });
    return;
  }
  const char* const name = signal == SIGINT ? "SIGINT" : "SIGTERM";
  if (drain_until_ != 0) {
    world_->log().LogAlways("node.stopped",
                            absl::StrCat("immediately, after a second ", name));
    return StopWithExitCode(kExitStopped);
  }
  world_->log().LogAlways("node.stopping",
                          absl::StrCat(name, ": finishing open requests"));
  client_server_->Drain();
  const Nanos now = world_->loop().Monotonic();
  drain_until_ = now + kDrainTimeout;
  if (members_.size() > 1 && LeadsAny()) {
    transfer_until_ = now + kTransferTimeout;
    if (!TransferLeadership(kNoNode).empty()) transfer_until_ = now;
  }
  OnTimer(0);
}

void Process::OnTimer(std::uint64_t) {
  const Nanos now = world_->loop().Monotonic();
  const bool busy = batching_->has_unsent_batch() ||
                    lanes_->outstanding_operations() > 0 ||
                    client_server_->unread_reply_bytes() > 0 ||
                    (now < transfer_until_ && LeadsAny());
  if (now < drain_until_ && busy) {
    world_->loop().ArmTimer(kDrainPollInterval, this, 0);
    return;
  }
  for (const auto& replica : node_->replicas()) {
    if (replica->applied().index == LogIndex{0}) continue;
    WriteCommitHint(dir_->path(), replica->group(),
                    CommitHintOf(*replica, options_));
  }
  world_->log().LogAlways("node.stopped", "");
  StopWithExitCode(kExitStopped);
}

// ---- changes while the node runs ----

absl::Status Process::LoadSecretAndTls() {
  WR_ASSIGN_OR_RETURN(const auto renewed, LoadTls(options_.tls));
  if (!members_.at(self_).empty()) {
    WR_ASSIGN_OR_RETURN(const std::string secret, ReadSecret(dir_->path()));
    world_->network().SetSecret(secret);
  }
  if (renewed != nullptr) tls_->Swap(renewed.get());
  WatchCertificate();
  return absl::OkStatus();
}

std::string Process::ReloadKeys() {
  return std::string(LoadSecretAndTls().message());
}

absl::Status Process::Reload() {
  const env::MutexLock lock(&*reload_mutex_);
  WR_ASSIGN_OR_RETURN(const NodeFile file, reload_options_());
  WR_ASSIGN_OR_RETURN(Members members, MembersOf(file, self_));
  WR_ASSIGN_OR_RETURN(auto announced, ReadMembers("announce", file.announce));
  if (members.at(self_) != members_.at(self_)) {
    return absl::InvalidArgumentError(
        "`members` changes this node's address, which requires a restart");
  }
  NodeFile logins = file;  // only a restart removes the password
  if (file.password.empty()) logins.password = options_.password;
  const bool other_users =
      logins.password != options_.password || logins.users != options_.users;
  absl::StatusOr<gateway::Users> users = gateway::Users();
  if (other_users) world_->disk_pool().Run([&] { users = UsersOf(logins); });
  WR_RETURN_IF_ERROR(users.status());
  WR_RETURN_IF_ERROR(posix::LogTrace(&world_->loop(), "").SetLevel(file.log));
  // Other names of files need a restart, because they may turn TLS on or off.
  if (file.tls == options_.tls) WR_RETURN_IF_ERROR(LoadSecretAndTls());
  world_->log().SetLevel(file.log).IgnoreError();  // checked above
  options_.log = file.log;
  announced_addresses_ = std::move(announced);
  if (members != members_) ApplyMembers(std::move(members));
  options_.members = file.members;
  options_.announce = file.announce;
  options_.password = logins.password;
  options_.users = logins.users;
  if (other_users) users_->SetDeclared(*std::move(users));
  const std::vector<std::string> left = DifferingSettings(options_, file);
  world_->log().LogAlways(
      "node.reload", left.empty() ? "done"
                                  : absl::StrCat("restart required to apply ",
                                                 absl::StrJoin(left, ", ")));
  return absl::OkStatus();
}

void Process::ApplyMembers(Members members) {
  std::vector<NodeId> nodes;
  for (const auto& [node, address] : members) {
    nodes.push_back(node);
    if (node != self_) world_->network().SetPeer(node, address);
  }
  lanes_->SetNodes(nodes);
  node_->SetNodes(nodes);
  members_ = std::move(members);
}

std::string Process::ChangeMembers(std::vector<NodeId> voters,
                                   std::vector<NodeId> learners) {
  if (!HasLeader())
    return "has fixed members: membership changes require the raft model";
  if (options_.replication.raft.witness)
    return "has a witness, so its members are fixed";
  for (const std::vector<NodeId>* nodes : {&voters, &learners}) {
    for (const NodeId node : *nodes) {
      if (members_.contains(node)) continue;
      return absl::StrCat(
          "has no address for ", NodeName(node),
          ": add it to `members` in node.toml, and send SIGHUP");
    }
  }
  return SendAdminCommand([&](replica::Replica* replica) {
    return replica->ChangeMembers(
        {.ticket = {}, .voters = voters, .learners = learners});
  });
}

std::string Process::TransferLeadership(NodeId to) {
  if (!HasLeader()) return "has no leader: its model is quorum";
  return SendAdminCommand([to](replica::Replica* replica) {
    return replica->TransferLeadership(to);
  });
}

std::string Process::SendAdminCommand(
    absl::FunctionRef<Slice(replica::Replica*)> give) const {
  // If no replica leads, ask one anyway to get its error "not the leader".
  if (!LeadsAny()) return std::string(give(replica_));
  std::string refused;
  for (const auto& replica : node_->replicas()) {
    if (!replica->is_leader()) continue;
    const Slice why = give(replica.get());
    if (refused.empty()) refused = std::string(why);
  }
  return refused;
}

std::string Process::BackUp(Slice after) {
  if (!LeadsFirstGroup()) return "is not the leader";
  if (backup_running_) return "is already writing a backup";
  BackupPosition begin{.cluster = dir_->identity().cluster};
  if (!after.empty()) {
    const std::optional<BackupPosition> place = ParseBackupPosition(after);
    if (!place || place->cluster != begin.cluster) {
      return "belongs to a different cluster than that backup";
    }
    // Refuse if this directory was restored after the earlier backup: its log
    // may have different entries at the same indexes.
    if (place->unix_ms != 0 && dir_->FirstStartMs() > place->unix_ms) {
      return "was created or restored after that backup was written";
    }
    // After a power loss, other entries may have the indexes of lost ones.
    if (!wal::SyncsBeforeAck(options_.wal)) {
      return "acknowledges writes before it syncs (wal.sync), so its log may "
             "not continue that backup";
    }
    begin = *place;
  }
  backup_running_ = true;
  world_->loop().Spawn("backup", [this, begin] {
    users_->SaveFiles();  // `deploy backup` copies them
    std::vector<replica::Replica*> groups;
    for (const auto& replica : node_->replicas()) {
      if (replica->group() != kClusterGroup) groups.push_back(replica.get());
    }
    const absl::Status done = WriteBackup(
        world_.get(),
        [&] { return OpenConsistentViews(world_.get(), &*lanes_, groups); },
        begin, dir_->path() + "/backup");
    world_->log().LogAlways(done.ok() ? "backup.written" : "backup.failed",
                            done.message());
    backup_running_ = false;
  });
  return "";
}

std::vector<gateway::GatewayHost::Member> Process::Nodes() {
  const NodeId leader = HasLeader() ? Leader() : self_;
  std::vector<Member> members;
  if (leader == kNoNode) return members;
  for (const auto& [node, address] : announced_addresses_) {
    members.push_back(
        {.node = node,
         .address = address,
         .leads = node == leader,
         .reachable = node == self_ || world_->network().connected(node)});
  }
  const auto first =
      std::find_if(members.begin(), members.end(),
                   [](const Member& member) { return member.leads; });
  if (first == members.end()) {
    // The leader's address is not known. Name this node instead, because any
    // node accepts all commands.
    return {{.node = self_,
             .address = client_server_->listen_address(),
             .leads = true,
             .applied = std::int64_t(replica_->applied().index.value())}};
  }
  std::iter_swap(members.begin(), first);
  return members;
}

void Process::OnWebRequest(Slice from) {
  const Nanos now = world_->loop().Monotonic();
  if (now < next_http_warning_at_) return;
  next_http_warning_at_ = now + 60 * kSecond;
  world_->log().LogAlways(
      "client.refused",
      absl::StrCat(from,
                   " sent an HTTP request to the Redis port: possible "
                   "cross-protocol attack from a web page"));
}

// ---- events of the replica ----

// Records durably that the node may have promised something. From now on, an
// empty log means lost data; before, an empty log is expected.
void Process::SetHasServed() {
  const absl::Status has_served = dir_->SetHasServed();
  if (has_served.ok()) return;
  world_->log().LogAlways("node.halted", has_served.message());
  StopWithExitCode(kExitDiskFailed);
}

void Process::WatchGroupProgress() {
  for (std::uint64_t seconds = 1;; ++seconds) {
    world_->loop().Sleep(kSecond);
    // Writes to deleted files succeed, so the node would go on acknowledging.
    if (::access(dir_->path().c_str(), F_OK) != 0 && errno == ENOENT) {
      world_->log().LogAlways("node.halted",
                              "its directory was removed or renamed");
      return StopWithExitCode(kExitDiskFailed);
    }
    WatchSpace();
    if (seconds % kDaySeconds == 1) WatchCertificate();
    if (seconds % kStampIntervalSeconds == 0) {
      world_->disk_pool().Run([this] { RenewStamp(dir_->path()); });
    }
    if (!replica_->capabilities().has_log) continue;
    for (const auto& replica : node_->replicas()) {
      Progress& progress = progress_[replica->group()];
      const LogPosition applied = replica->applied();
      const replication::Status* const status = replica->status();
      if (applied != progress.applied || status == nullptr ||
          status->commit <= applied.index) {
        progress.last_progress_at = world_->loop().Monotonic();
      }
      if (std::exchange(progress.applied, applied) == applied) continue;
      const GroupId group = replica->group();
      const CommitHint note = CommitHintOf(*replica, options_);
      world_->disk_pool().Run(
          [&] { WriteCommitHint(dir_->path(), group, note); });
    }
  }
}

void Process::WatchSpace() {
  // The same threshold as in Replica::LacksSpace.
  const std::uint64_t least = 4 * options_.storage.memory.checkpoint_every;
  const std::uint64_t free = env_.files->FreeBytes();
  const bool full = free < least;
  if (std::exchange(disk_full_, full) == full) return;
  world_->log().LogAlways(
      full ? "disk.full" : "disk.space",
      absl::StrCat(free >> 20, " MiB are left for ", dir_->path(),
                   full ? absl::StrCat(": writes are refused until ",
                                       least >> 20, " MiB are free")
                        : ": writes are accepted again"));
}

void Process::ProbeDisk() {
  const std::string path = dir_->path() + "/probe";
  for (;;) {
    world_->loop().Sleep(kProbeInterval);
    disk_probe_began_at_ = world_->loop().Monotonic();
    // Only the time matters: a replica halts if its own writes fail.
    world_->disk_pool().Run([&path] {
      const posix::Fd file = posix::OpenFile(path, O_WRONLY | O_CREAT);
      if (::pwrite(file.get(), "\n", 1, 0) == 1) ::fdatasync(file.get());
    });
    disk_probe_began_at_ = 0;
  }
}

void Process::WatchCertificate() {
  if (tls_ == nullptr) return;
  const std::int64_t left = tls_->Expiry() - world_->loop().Wall() / kSecond;
  if (left >= kCertificateWarningDays * kDaySeconds) return;
  world_->log().LogAlways(
      left < 0 ? "tls.expired" : "tls.expiring",
      absl::StrCat(options_.tls.certificate,
                   left < 0 ? " has expired"
                            : absl::StrCat(" expires in ", left / 3600, " h"),
                   ": renew it, and send SIGHUP"));
}

void Process::OnServing(const replica::ReplicaView& view) {
  lanes_->Start();
  world_->log().LogAlways(
      "node.serving",
      absl::StrCat("after ", SecondsText(uptime()), ", log up to ",
                   view.log_last.index.value(), "   clients ",
                   client_server_->listen_address(), "   metrics ",
                   status_server_ == nullptr
                       ? "off"
                       : status_server_->listen_address()));
  if (!dir_->is_restored_copy() || members_.size() == 1) return;
  world_->log().LogAlways(
      "node.restored",
      "this node's files were copied from elsewhere and may be stale: the node "
      "catches up with its peers before it votes");
}

void Process::OnRoleChanged(const replica::RoleChanged& change) {
  if (change.role != replication::Role::kLeader) return;
  world_->log().LogAlways("raft.leader",
                          absl::StrCat("term=", change.term.value(), " after ",
                                       SecondsText(uptime())));
}

void Process::OnHalted(const replica::ReplicaHalted& halted) {
  world_->log().LogAlways("node.halted", halted.why.ToString());
  const bool damaged = absl::IsDataLoss(halted.why) && members_.size() > 1;
  restart_reason_ = absl::IsResourceExhausted(halted.why)
                        ? RestartReason::kNoSpace
                    : damaged ? RestartReason::kCorruption
                              : RestartReason::kNo;
  StopWithExitCode(kExitDiskFailed);
}

void Process::OnRejectedAsNonMember(NodeId by, bool certain) {
  if (!certain) {
    world_->log().LogAlways(
        "node.refused",
        absl::StrCat("this node is not a member, according to ", NodeName(by),
                     ": it was removed, or is missing from `members` in the "
                     "other nodes' node.toml"));
    return StopWithExitCode(kExitTemporaryFailure);
  }
  // Without the file, the next start would learn the same from the members.
  CreateMarkerFile(dir_->path(), "removed").IgnoreError();
  world_->log().LogAlways(
      "node.removed",
      absl::StrCat("this node was removed from its cluster, according to ",
                   NodeName(by), ". Shutting down; delete its directory"));
  StopWithExitCode(kExitBadDataDir);
}

// ---- health ----

Problem Process::OwnProblem() const {
  const Nanos now = world_->loop().Monotonic();
  if (disk_probe_began_at_ != 0 &&
      now - disk_probe_began_at_ > kDiskHangsAfter) {
    return Problem::kDiskHangs;
  }
  if (disk_full_) return Problem::kDiskFull;
  if (IsRecovering()) return Problem::kRecovering;
  for (const auto& replica : node_->replicas()) {
    if (replica->status() == nullptr) return Problem::kRecovering;
    if (HasLeader() && !WhyBehind(*replica).empty()) return Problem::kBehind;
  }
  return Problem::kNone;
}

std::string Process::WhyNotHealthy() const {
  if (HasMarkerFile(dir_->path(), "importing")) return "is importing a backup";
  if (std::string why = WhyNotServing(); !why.empty()) return why;
  if (IsRecovering()) return kRecoveringMessage;
  const Problem problem = monitor_->problem();
  // Clients of a single node have no other one for reads and deletions.
  const bool stays = problem == Problem::kDiskFull && members_.size() == 1;
  return problem == Problem::kNone || stays ? "" : std::string(TextOf(problem));
}

NodeId Process::Leader() const {
  const replication::Status* const status = replica_->status();
  return status == nullptr ? kNoNode : status->leader;
}

bool Process::LeadsAny() const {
  const auto& all = node_->replicas();
  return std::any_of(all.begin(), all.end(),
                     [](const auto& replica) { return replica->is_leader(); });
}

std::string Process::WhyNotServing() const {
  for (const auto& replica : node_->replicas()) {
    const replication::Status* const status = replica->status();
    if (status == nullptr) return "starting";
    if (!HasLeader()) break;
    const std::string why =
        status->leader == kNoNode ? WhyNoLeader(*status) : WhyBehind(*replica);
    if (why.empty()) continue;
    if (!groups_->has_multiple_groups()) return why;
    return absl::StrCat("group ", replica->group().value(), ": ", why);
  }
  if (HasLeader()) return "";
  const auto reached = std::size_t(std::count_if(
      members_.begin(), members_.end(), [this](const auto& member) {
        return member.first == self_ ||
               world_->network().connected(member.first);
      }));
  // Reads and writes need this many of the n copies of a key.
  const std::size_t needed = std::max(quorum_options_.w, quorum_options_.r);
  if (members_.size() - reached > quorum_options_.n - needed) {
    return absl::StrCat("reaches only ", reached, " of ", members_.size(),
                        " nodes");
  }
  return replica_->status()->lost_data ? kRecoveringMessage : "";
}

bool Process::IsRecovering() const {
  return absl::c_any_of(node_->replicas(), [this](const auto& replica) {
    const replication::Status* const status = replica->status();
    return status != nullptr &&
           (status->lost_data || absl::c_linear_search(status->demoted, self_));
  });
}

std::string Process::WhyNoLeader(const replication::Status& status) const {
  if (!status.lost_data) return "no leader";
  if (members_.size() == 1) {
    return "no leader; this node's log is corrupt or missing. Use another "
           "copy of its directory, or save what is left with `wringerd export`";
  }
  return dir_->is_restored_copy()
             ? "no leader; this node was restored from a copy, which may be "
               "stale, so it needs the other nodes: start all of them. "
               "If `members` names a node that was removed or never became a "
               "voter, remove it from the list"
             : "no leader; this node has lost data and needs the others. If "
               "they have rejected their data too, remove the cause and "
               "restart all nodes";
}

std::string Process::WhyBehind(const replica::Replica& replica) const {
  const LogIndex applied = replica.applied().index;
  const LogIndex commit = replica.status()->commit;
  const Nanos stuck = world_->loop().Monotonic() -
                      progress_.at(replica.group()).last_progress_at;
  if (commit <= applied || stuck < kStuckAfter) return "";
  return absl::StrCat("has applied nothing for ", stuck / kSecond,
                      " s; pending entries: ", commit - applied);
}

// ---- information for clients and monitoring ----

Page Process::PageOf(Slice path) const {
  if (path == "/metrics") return {.status = 200, .text = Metrics()};
  if (path != "/health") {
    return {.status = 404,
            .text = "not found; this server provides /metrics and /health\n"};
  }
  const std::string problem = WhyNotHealthy();
  Page page{.status = problem.empty() ? 200 : 503,
            .text = problem.empty() ? "ok\n" : problem + "\n"};
  for (const auto& replica : node_->replicas()) {
    if (replica->status() == nullptr) continue;
    const GroupHealth health = monitor_->HealthOf(*replica);
    absl::StrAppend(&page.text, "group ", replica->group().value(),
                    " tolerates ",
                    Pluralize(health.tolerated_failures, "more failure"));
    for (const auto& [node, why] : health.problems) {
      absl::StrAppend(&page.text, "; ", NodeName(node), " ", TextOf(why));
    }
    page.text += "\n";
  }
  return page;
}

}  // namespace wringer::daemon

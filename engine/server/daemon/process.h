// A real node: its replicas, the gateway in front of them, and the ports.
//
//   Redis clients ──> ClientServer ──> gateway ──> lanes ──┐ bus
//   other nodes   <──────────────────────────────> Network ┤
//   monitoring    ──> StatusServer                         └──> Node ──> disk
//
// Clients may use any node of a cluster: the lanes (the gateway's own cluster
// clients) find the leader.
//
// The fields of Process are declared in dependency order. No destructors run
// when the process exits. That is safe, because the node must survive `kill -9`
// at any time anyway.
#ifndef WR_ENGINE_SERVER_DAEMON_PROCESS_H_
#define WR_ENGINE_SERVER_DAEMON_PROCESS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/node/node.h"
#include "engine/posix/signals.h"
#include "engine/posix/world.h"
#include "engine/server/daemon/client_server.h"
#include "engine/server/daemon/data_dir.h"
#include "engine/server/daemon/groups.h"
#include "engine/server/daemon/metrics_text.h"
#include "engine/server/daemon/monitor/key_count.h"
#include "engine/server/daemon/monitor/monitor.h"
#include "engine/server/daemon/node_file.h"
#include "engine/server/daemon/replica_options.h"
#include "engine/server/daemon/status_server.h"
#include "engine/server/daemon/users/accounts.h"
#include "engine/server/daemon/users/user_store.h"
#include "engine/server/gateway/batching/batching_cluster.h"
#include "engine/server/gateway/gateway.h"
#include "engine/server/gateway/lanes.h"

namespace wringer::daemon {

inline constexpr int kExitStopped = 0;
// An invalid command line, option or address.
inline constexpr int kExitUsage = 2;
// The data directory cannot be used, or its node was removed from the cluster.
inline constexpr int kExitBadDataDir = 3;
// A system error that may be temporary: the port is in use, this machine
// does not have the address yet, DNS does not respond, or the disk is full.
inline constexpr int kExitTemporaryFailure = 4;
// The disk failed, or data is corrupt.
inline constexpr int kExitDiskFailed = 5;

class Process final : private replica::ReplicaObserver,
                      private gateway::GatewayHost,
                      private Monitor::Host,
                      private env::TimerTarget {
 public:
  // `reload_options` is called after SIGHUP and returns the current options.
  Process(NodeFile options, std::unique_ptr<DataDir> folder,
          std::function<absl::StatusOr<NodeFile>()> reload_options);
  ~Process() override;

  // Opens the ports and starts the replica. An error means that an option is
  // invalid or the system refused a request.
  absl::Status Start();
  // Serves until SIGTERM or SIGINT, or until a replica halts. Returns the exit
  // code.
  int Run();
  // Whether the process should restart after a failure, and why. kCorruption:
  // data is corrupt, and the next start may get it from the other nodes.
  // kNoSpace: the disk was full, or too many files were open. A node that was
  // asked to stop never restarts.
  enum class RestartReason : std::uint8_t { kNo, kCorruption, kNoSpace };
  RestartReason restart_reason() const {
    return drain_until_ == 0 ? restart_reason_ : RestartReason::kNo;
  }
  Nanos uptime() const { return world_->loop().Monotonic() - started_; }

 private:
  absl::StatusOr<posix::NetworkOptions> NetworkOptionsOf() const;
  absl::Status StartReplica(const replica::ReplicaOptions& options);
  void StartGateway();
  absl::Status StartUsers();
  // The users of `file`, with their passwords hashed, which takes time.
  absl::StatusOr<gateway::Users> UsersOf(const NodeFile& file) const;
  void OnUsersChanged();
  absl::Status Listen();
  void OnSignal(int signal);
  // Applies the settings that may change at run time, such as log, members and
  // password. May yield.
  absl::Status Reload();
  // Reads the secret and the files of [tls] again. Changes nothing on failure.
  absl::Status LoadSecretAndTls();
  void ApplyMembers(Members members);
  // Polls while the node shuts down.
  void OnTimer(std::uint64_t cookie) override;
  void StopWithExitCode(int code);

  void SetHasServed();
  // Runs on a fiber. Every second, it saves each group's committed position and
  // records whether the group is making progress.
  void WatchGroupProgress();
  // Logs a line when the disk becomes too full for writes, and when it has
  // enough space again.
  void WatchSpace();
  // Runs on a fiber. Syncs a small file every few seconds, so that a disk that
  // hangs is noticed even if no client writes.
  void ProbeDisk();
  // Logs a line if the certificate has expired or will expire soon.
  void WatchCertificate();

  // replica::ReplicaObserver.
  void OnPromise(const replica::PromiseSent&) override { SetHasServed(); }
  void OnApplied(const replica::EntryApplied&) override { SetHasServed(); }
  void OnStoreChanged(const replica::StoreChanged&) override { SetHasServed(); }
  void OnServing(const replica::ReplicaView& view) override;
  void OnRoleChanged(const replica::RoleChanged& change) override;
  void OnHalted(const replica::ReplicaHalted& halted) override;

  // gateway::GatewayHost.
  std::vector<Section> Info() override;
  NodeId Self() override { return self_; }
  std::vector<Member> Nodes() override;
  std::string ChangeMembers(std::vector<NodeId> voters,
                            std::vector<NodeId> learners) override;
  std::string TransferLeadership(NodeId to) override;
  std::string BackUp(Slice after) override;
  std::string ReloadKeys() override;
  void OnWebRequest(Slice from) override;

  // Monitor::Host.
  Problem OwnProblem() const override;
  std::uint64_t UsersVersion() const override { return users_->list().version; }
  std::string UsersText() const override {
    return UserListText(users_->list());
  }
  void OnUsers(Slice text) override { users_->AdoptIfNewer(text); }
  void OnRejectedAsNonMember(NodeId by, bool certain) override;

  Page PageOf(Slice path) const;
  // Returns why /health fails, or "" if it is ok.
  std::string WhyNotHealthy() const;
  // process_metrics.cc
  std::string Metrics() const;
  void AddReplicaMetrics(MetricsText& text) const;
  void AddHealthMetrics(MetricsText& text) const;
  Section ServerInfo() const;
  Section ReplicationInfo() const;
  bool LeadsFirstGroup() const { return replica_->is_leader(); }
  bool LeadsAny() const;
  // Calls `give`, which sends an admin command, for each replica that leads; if
  // none does, for replica_. Returns the first error message, or "".
  std::string SendAdminCommand(
      absl::FunctionRef<Slice(replica::Replica*)> give) const;
  NodeId Leader() const;  // of the first data group; 0 if unknown
  bool HasLeader() const { return replica_->capabilities().has_leader; }
  // Returns why clients cannot read and write now, or "" if they can.
  std::string WhyNotServing() const;
  // True while the node catches up after data loss or a restore from an old
  // copy, and may not vote yet. Clients can use the node, but the cluster has
  // one copy of the data less.
  bool IsRecovering() const;
  std::string WhyNoLeader(const replication::Status& status) const;
  // Returns a message if the replica is stuck behind the commit index, else "".
  std::string WhyBehind(const replica::Replica& replica) const;

  NodeFile options_;
  const std::function<absl::StatusOr<NodeFile>()> reload_options_;
  const std::unique_ptr<DataDir> dir_;
  const NodeId self_;
  Members members_;
  Members announced_addresses_;  // the members' addresses for clients
  std::shared_ptr<posix::TlsContext> tls_;  // null: no encryption
  std::unique_ptr<posix::World> world_;
  std::unique_ptr<env::MessageBus> bus_;
  env::Env env_;
  std::optional<Groups> groups_;
  std::unique_ptr<node::Node> node_;
  replica::Replica* replica_ = nullptr;  // in the first data group
  std::optional<Monitor> monitor_;
  replication::QuorumOptions quorum_options_;  // for the leaderless model
  std::vector<std::unique_ptr<env::MessageBus>> lane_buses_;
  std::vector<std::unique_ptr<env::Env>> lane_envs_;
  std::optional<gateway::Lanes> lanes_;
  std::optional<gateway::BatchingCluster> batching_;
  std::optional<gateway::Gateway> gateway_;
  std::optional<UserStore> users_;
  std::optional<Accounts> accounts_;
  std::optional<KeyCounter> key_counter_;
  std::optional<env::Mutex> reload_mutex_;
  std::unique_ptr<ClientServer> client_server_;
  std::unique_ptr<StatusServer> status_server_;
  std::unique_ptr<posix::Signals> signals_;
  Nanos started_ = 0;
  Nanos drain_until_ = 0;  // 0 until a signal arrives
  Nanos transfer_until_ = 0;
  bool disk_full_ = false;
  Nanos disk_probe_began_at_ = 0;   // 0 unless ProbeDisk waits for the disk
  Nanos next_http_warning_at_ = 0;  // limits HTTP warnings to one per minute
  struct Progress {
    LogPosition applied;
    // When the group last executed an entry, or had nothing to execute.
    Nanos last_progress_at = 0;
  };
  std::map<GroupId, Progress> progress_;
  int exit_code_ = kExitStopped;
  RestartReason restart_reason_ = RestartReason::kNo;
  bool backup_running_ = false;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_PROCESS_H_

// Builds the page /metrics of a node, and its part of the reply to INFO.
#include <sys/resource.h>
#include <unistd.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "engine/server/daemon/metrics_text.h"
#include "engine/server/daemon/process.h"
#include "engine/server/resp/commands.h"

namespace wringer::daemon {
namespace {

constexpr Slice kFirstGroupLabel = "group=\"2\"";

std::string GroupLabel(const replica::Replica& replica) {
  return absl::StrCat("group=\"", replica.group().value(), "\"");
}

std::string NodeLabel(NodeId node) {
  return absl::StrCat("node=\"", NodeName(node), "\"");
}

void AddMembers(const replication::Status& status, Slice group,
                MetricsText& text) {
  const auto list = [&](const std::vector<NodeId>& nodes, Slice role) {
    for (const NodeId node : nodes) {
      text.Add(
          absl::StrCat(group, ",", NodeLabel(node), ",role=\"", role, "\""), 1);
    }
  };
  list(status.voters, "voter");
  list(status.voters_next, "next_voter");
  list(status.learners, "learner");
  list(status.demoted, "demoted");
}

void AddLoopMetrics(const posix::LoopStats& loop, MetricsText& text) {
  text.Counter("loop_turns_total", "Event loop iterations").Add(loop.turns);
  text.Counter("loop_slow_turns_total",
               "Event loop iterations that took more than 10 ms")
      .Add(loop.slow_turns);
  text.Gauge("loop_longest_turn_microseconds",
             "Longest event loop iteration so far")
      .Add(std::uint64_t(loop.longest_turn / kMicrosecond));
}

void AddRequests(const gateway::GatewayStats& stats, MetricsText& text) {
  text.Counter("requests_total", "Client commands").Add(stats.commands);
  text.Counter("requests_failed_total", "Commands that were not executed")
      .Add(stats.failed_commands);
  text.Counter("requests_unknown_total",
               "Commands that may have taken effect, without a response")
      .Add(stats.unknown_outcomes);
  text.Counter("commands_total", "Client commands, by name");
  for (const resp::CommandInfo& command : resp::AllCommands()) {
    const std::uint64_t count = stats.calls_by_command[std::size_t(command.id)];
    if (count == 0) continue;
    text.Add(absl::StrCat("command=\"", command.name, "\""), count);
  }
  text.Histogram("request_duration_seconds",
                 "Latency of commands that access keys");
  using gateway::RequestKind;
  for (const auto& [work, name] : {std::pair(RequestKind::kRead, "read"),
                                   std::pair(RequestKind::kWrite, "write"),
                                   std::pair(RequestKind::kScan, "scan")}) {
    text.Add(absl::StrCat("class=\"", name, "\""),
             stats.durations[std::size_t(work)]);
  }
}

void AddOverload(const node::Node& node, MetricsText& text) {
  text.Counter("overload_total",
               "Requests that a group refused as overloaded, or dropped "
               "because their deadline had passed");
  for (const auto& replica : node.replicas()) {
    const std::string group = GroupLabel(*replica);
    text.Add(group + ",action=\"refused\"", replica->counters().requests_shed);
    text.Add(group + ",action=\"dropped\"",
             replica->counters().requests_expired);
  }
}

// "127.0.0.1:6379" -> {"127.0.0.1", "6379"}
std::pair<Slice, Slice> HostAndPort(Slice address) {
  const std::size_t colon = address.rfind(':');
  return {address.substr(0, colon), address.substr(colon + 1)};
}

// The data is on disk, so `used_memory` is the memory of the process.
std::vector<std::string> MemoryInfo(const rusage& used, std::uint64_t data) {
  const std::string statm = posix::ReadFile("/proc/self/statm").value_or("");
  const std::pair<Slice, Slice> pages = absl::StrSplit(statm, ' ');
  std::int64_t resident = 0;
  if (absl::SimpleAtoi(pages.second, &resident)) resident *= ::getpagesize();
  return {absl::StrCat("used_memory:", resident),
          absl::StrCat("used_memory_human:", resident >> 20, "M"),
          absl::StrCat("used_memory_rss:", resident),
          absl::StrCat("used_memory_peak:",
                       std::max<std::int64_t>(resident, used.ru_maxrss << 10)),
          absl::StrCat("used_memory_dataset:", data),
          "maxmemory:0",
          "maxmemory_policy:noeviction"};
}

std::vector<std::string> CpuInfo(const rusage& used) {
  return {absl::StrFormat("used_cpu_sys:%d.%06d", used.ru_stime.tv_sec,
                          used.ru_stime.tv_usec),
          absl::StrFormat("used_cpu_user:%d.%06d", used.ru_utime.tv_sec,
                          used.ru_utime.tv_usec)};
}

// Like Redis, has no line for an empty database.
std::vector<std::string> KeyspaceInfo(const KeyCounter::Count& count) {
  if (count.keys == 0) return {};
  const std::uint64_t mean =
      count.total_ttl_seconds / std::max<std::uint64_t>(1, count.expiring);
  return {absl::StrCat("db0:keys=", count.keys, ",expires=", count.expiring,
                       ",avg_ttl=", 1000 * mean)};
}

}  // namespace

// ---- INFO ----

gateway::GatewayHost::Section Process::ServerInfo() const {
  const std::string address = client_server_->listen_address();
  return {"Server",
          {"redis_version:7.0.15", absl::StrCat("wringer_version:", WR_VERSION),
           absl::StrCat("wringer_model:", options_.model()),
           options_.redirect ? "redis_mode:cluster" : "redis_mode:standalone",
           "os:Linux", absl::StrCat("process_id:", ::getpid()),
           absl::StrFormat("run_id:%016x%08x%016x", dir_->identity().cluster,
                           self_.value(), started_),
           absl::StrCat("tcp_port:", HostAndPort(address).second),
           absl::StrCat("uptime_in_seconds:", uptime() / kSecond),
           absl::StrCat("uptime_in_days:", uptime() / kSecond / 86'400)}};
}

// Describes the first data group. Offsets are indexes of its log.
gateway::GatewayHost::Section Process::ReplicationInfo() const {
  // In the leaderless model every node accepts writes, so it is a "master".
  if (!HasLeader())
    return {"Replication", {"role:master", "connected_slaves:0"}};
  const std::uint64_t applied = replica_->applied().index.value();
  std::vector<std::string> lines = {LeadsFirstGroup() ? "role:master"
                                                      : "role:slave"};
  std::size_t followers = 0;
  for (const auto& [node, peer] : members_) {
    if (node == self_ || !world_->network().connected(node)) continue;
    const auto [host, port] = HostAndPort(announced_addresses_.contains(node)
                                              ? announced_addresses_.at(node)
                                              : peer);
    if (node == Leader()) {
      lines.push_back(absl::StrCat("master_host:", host));
      lines.push_back(absl::StrCat("master_port:", port));
    }
    const Report* const report = monitor_->ReportOf(node);
    if (!LeadsFirstGroup() || report == nullptr ||
        !report->groups.contains(kFirstDataGroup))
      continue;
    lines.push_back(absl::StrCat(
        "slave", followers++, ":ip=", host, ",port=", port,
        ",state=online,offset=",
        report->groups.at(kFirstDataGroup).durable.value(), ",lag=0"));
  }
  if (!LeadsFirstGroup()) {
    lines.push_back(
        absl::StrCat("master_link_status:",
                     world_->network().connected(Leader()) ? "up" : "down"));
    lines.push_back(absl::StrCat("slave_repl_offset:", applied));
  }
  lines.push_back(absl::StrCat("connected_slaves:", followers));
  lines.push_back(absl::StrCat("master_repl_offset:", applied));
  return {"Replication", lines};
}

std::vector<gateway::GatewayHost::Section> Process::Info() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  std::uint64_t data = 0;
  std::uint64_t expired = 0;
  for (const auto& replica : node_->replicas()) {
    data += replica->engine_stats().live_bytes;
    expired += replica->keys_expired();
  }
  return {
      ServerInfo(),
      {"Clients", {absl::StrCat("maxclients:", MaxConnections())}},
      {"Memory", MemoryInfo(used, data)},
      {"Persistence",
       {"loading:0", "aof_enabled:1", "aof_rewrite_in_progress:0",
        disk_full_ ? "aof_last_write_status:err" : "aof_last_write_status:ok",
        absl::StrCat("rdb_bgsave_in_progress:", backup_running_ ? 1 : 0)}},
      {"Stats",
       {absl::StrCat("total_net_input_bytes:",
                     client_server_->received_bytes()),
        absl::StrCat("total_net_output_bytes:", client_server_->sent_bytes()),
        absl::StrCat("rejected_connections:",
                     client_server_->rejected_connections()),
        absl::StrCat("expired_keys:", expired)}},
      ReplicationInfo(),
      {"CPU", CpuInfo(used)},
      {"Cluster",
       {absl::StrCat("cluster_enabled:", options_.redirect ? 1 : 0)}},
      // A leaderless node has only some of the keys.
      {"Keyspace", KeyspaceInfo(HasLeader() ? key_counter_->Latest()
                                            : KeyCounter::Count())}};
}

// ---- /metrics ----

void Process::AddReplicaMetrics(MetricsText& text) const {
  // Adds one value for each group that has started.
  const auto gauge = [&](Slice name, Slice about, auto value) {
    text.Gauge(name, about);
    for (const auto& replica : node_->replicas()) {
      if (replica->status() != nullptr) value(*replica, GroupLabel(*replica));
    }
  };
  text.Gauge(
          "serving",
          "1 if clients can use this node; disk_full may still refuse writes")
      .Add(kFirstGroupLabel, WhyNotServing().empty() ? 1 : 0);
  text.Gauge("recovering",
             "1 while this node is recovering lost data from its peers")
      .Add(kFirstGroupLabel, IsRecovering() ? 1 : 0);
  if (HasLeader()) {
    gauge("role", "1 if this node leads the group",
          [&](const replica::Replica& replica, Slice group) {
            text.Add(absl::StrCat(group, ",role=\"leader\""),
                     replica.is_leader() ? 1 : 0);
          });
    gauge("leader", "Node number of the leader; 0 if unknown",
          [&](const replica::Replica& replica, Slice group) {
            text.Add(group, replica.status()->leader.value());
          });
  }
  text.Gauge("peer_up", "1 if this node is connected to the peer");
  for (const auto& [node, address] : members_) {
    if (node == self_) continue;
    text.Add(NodeLabel(node), world_->network().connected(node) ? 1 : 0);
  }
  gauge("voters", "Number of voters",
        [&](const replica::Replica& replica, Slice group) {
          text.Add(group, replica.status()->voters.size());
        });
  if (HasLeader()) {
    gauge("term", "Current Raft term",
          [&](const replica::Replica& replica, Slice group) {
            text.Add(group, replica.status()->term.value());
          });
  }
  gauge("member", "1 for each member of the group and its role",
        [&](const replica::Replica& replica, Slice group) {
          AddMembers(*replica.status(), group, text);
        });
  text.Gauge("restored_copy",
             "1 if this process found files that were copied from elsewhere")
      .Add(kFirstGroupLabel,
           dir_->is_restored_copy() && members_.size() > 1 ? 1 : 0);
  AddOverload(*node_, text);
  if (!replica_->capabilities().has_log) return;
  gauge("log_index", "Index of the last log entry",
        [&](const replica::Replica& replica, Slice group) {
          text.Add(group, replica.log().last().index.value());
        });
  gauge("durable_index", "Index of the last durable log entry",
        [&](const replica::Replica& replica, Slice group) {
          text.Add(group, replica.log().durable().log.index.value());
        });
  gauge("applied_index", "Index of the last applied log entry",
        [&](const replica::Replica& replica, Slice group) {
          text.Add(group, replica.applied().index.value());
        });
  gauge("format",
        "Log format version; a higher version requires a newer wringerd",
        [&](const replica::Replica& replica, Slice group) {
          text.Add(group, replica.format());
        });
}

void Process::AddHealthMetrics(MetricsText& text) const {
  text.Gauge("healthy", "1 if /health is ok")
      .Add(WhyNotHealthy().empty() ? 1 : 0);
  text.Gauge("disk_hangs", "1 if a sync on this node has been stalled for 10 s")
      .Add(OwnProblem() == Problem::kDiskHangs ? 1 : 0);
  std::map<std::string, GroupHealth> groups;  // by label
  for (const auto& replica : node_->replicas()) {
    if (replica->status() == nullptr) continue;
    groups[GroupLabel(*replica)] = monitor_->HealthOf(*replica);
  }
  text.Gauge("failure_tolerance",
             "Number of further node failures that the group can tolerate, "
             "according to its leader");
  for (const auto& [group, health] : groups)
    text.Add(group, health.tolerated_failures);
  text.Gauge("member_problem", "1 for each unhealthy member of the group");
  for (const auto& [group, health] : groups) {
    for (const auto& [node, problem] : health.problems) {
      text.Add(absl::StrCat(group, ",", NodeLabel(node), ",problem=\"",
                            NameOf(problem), "\""),
               1);
    }
  }
  text.Counter("peer_messages_refused_total",
               "Messages rejected because the sender is not a member")
      .Add(monitor_->filter().refused_messages());
}

std::string Process::Metrics() const {
  MetricsText text;
  AddReplicaMetrics(text);
  AddHealthMetrics(text);
  std::uint64_t live_bytes = 0;
  std::uint64_t checkpoints = 0;
  // If the cluster has lost writes that this node had executed, the node keeps
  // them in log.damaged. It serves the same data as the other nodes, so /health
  // stays ok, and only this metric reports the loss.
  text.Gauge("lost_writes",
             "1 while this node keeps writes that the cluster has lost");
  for (const auto& replica : node_->replicas()) {
    const std::string kept = DivergedSuffix(
        absl::StrCat(dir_->path(), "/g", replica->group().value()));
    text.Add(GroupLabel(*replica), kept.empty() ? 0 : 1);
    live_bytes += replica->engine_stats().live_bytes;
    checkpoints += replica->engine_stats().checkpoints;
  }
  text.Gauge("engine_live_bytes", "Size of the data").Add(live_bytes);
  text.Counter("checkpoints_total", "Checkpoints of the storage engine")
      .Add(checkpoints);
  text.Gauge("folder_first_start_milliseconds",
             "Unix time of the first start with this copy of the directory")
      .Add(std::uint64_t(dir_->FirstStartMs()));
  text.Gauge("uptime_seconds", "Time since the process started")
      .Add(std::uint64_t(uptime() / kSecond));
  if (tls_ != nullptr) {
    text.Gauge("certificate_expiry_seconds",
               "Unix time at which the certificate of this node expires")
        .Add(std::uint64_t(tls_->Expiry()));
  }
  text.Gauge("connections", "Open client connections")
      .Add(client_server_->connection_count());
  text.Counter("connections_total", "Accepted client connections")
      .Add(gateway_->stats.connections);
  text.Counter("clients_turned_away_total",
               "Client connections rejected at the connection limit")
      .Add(client_server_->rejected_connections());
  text.Counter("clients_closed_total", "Clients that were disconnected")
      .Add("reason=\"slow\"", client_server_->slow_clients_closed())
      .Add("reason=\"memory\"", client_server_->large_clients_closed());
  text.Gauge("clients_held_bytes", "Memory used by client commands and replies")
      .Add(client_server_->buffered_bytes());
  AddRequests(gateway_->stats, text);
  text.Counter("auth_failures_total", "Failed authentication attempts")
      .Add(gateway_->denials.denied_logins);
  text.Gauge("users_version",
             "Version of the user list; 0 if it comes from node.toml")
      .Add(UsersVersion());
  const posix::DiskStats& disk = world_->disk_pool().stats;
  text.Gauge("disk_free_bytes", "Free disk space").Add(env_.files->FreeBytes());
  text.Gauge("disk_full", "1 if this disk has too little space for writes")
      .Add(disk_full_ ? 1 : 0);
  text.Gauge("disk_jobs", "Pending disk operations")
      .Add(world_->disk_pool().waiting_fibers());
  text.Counter("disk_syncs_total", "File syncs")
      .Add(disk.sync_durations.total_count());
  text.Histogram("disk_sync_duration_seconds", "Duration of file syncs")
      .Add("", disk.sync_durations);
  text.Counter("disk_written_bytes_total", "Bytes written to files")
      .Add(disk.bytes_written);
  AddLoopMetrics(world_->loop().stats(), text);
  return text.text();
}

}  // namespace wringer::daemon

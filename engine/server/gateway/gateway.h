// What the connections of one process share: access to the data, the options,
// and the counters.
//
//   bytes ──> Connection ──> Run ──> Cluster (lanes.h) ──> engine/client
//
// This directory uses no sockets: a Connection takes bytes and gives bytes, so
// it works in the simulator as well as in a server.
#ifndef WR_ENGINE_SERVER_GATEWAY_GATEWAY_H_
#define WR_ENGINE_SERVER_GATEWAY_GATEWAY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/slice.h"
#include "engine/env/duration_counts.h"
#include "engine/env/env.h"
#include "engine/server/gateway/cluster.h"
#include "engine/server/gateway/cursors.h"
#include "engine/server/gateway/request.h"
#include "engine/server/gateway/slow_log.h"
#include "engine/server/gateway/users/denials.h"
#include "engine/server/gateway/users/user.h"
#include "engine/server/resp/commands.h"

namespace wringer::gateway {

struct GatewayOptions {
  std::string node;  // "n1"
  Users users = DefaultUsers();
  // True if other machines can connect. Every login then needs a password.
  bool is_public = false;
  RequestLimits limits;
  Nanos deadline = 3 * kSecond;  // of an operation; shown in error messages
  // If true, commands on keys are redirected to the leader
  // (cluster_command.cc).
  bool redirect = false;
  // True if the cluster executes only single-key operations: see
  // leaderless_run.h.
  bool leaderless = false;
  // True if a leaderless cluster merges changes of counters (versions =
  // "merge").
  bool merges_counters = false;
  // The default levels of a new connection.
  wire::WriteLevel write_level;
  wire::ReadLevel read_level;
  // The levels that a connection may choose.
  std::vector<wire::WriteLevelKind> write_levels;
  std::vector<wire::ReadLevelKind> read_levels;
  // The responses of CONFIG GET, by name.
  StringMap<std::string> config;
};

// What the gateway needs from its process: information about the cluster, and
// the commands for operators.
class GatewayHost {
 public:
  virtual ~GatewayHost() = default;
  // Sections of INFO: (name, lines "key:value").
  using Section = std::pair<std::string, std::vector<std::string>>;
  virtual std::vector<Section> Info() = 0;
  struct Member {
    NodeId node;
    std::string address{};  // for clients: "127.0.0.1:6379"
    bool leads = false;
    bool reachable = true;
    std::int64_t applied = 0;  // log index, if it is known
  };
  virtual NodeId Self() { return NodeId{1}; }
  // The nodes whose addresses are known, the leader first. Empty while there is
  // no leader. If the leader's address is unknown, lists only this node, as the
  // leader. In a leaderless cluster, this node is first.
  virtual std::vector<Member> Nodes() { return {}; }
  // Operator commands for the replicas. Each returns the reason for a refusal,
  // or an empty string if accepted. A host without replicas refuses all.
  virtual std::string ChangeMembers(std::vector<NodeId> /*voters*/,
                                    std::vector<NodeId> /*learners*/) {
    return "has no replica";
  }
  // If `to` is 0, this node chooses the next leader.
  virtual std::string TransferLeadership(NodeId /*to*/) {
    return "has no replica";
  }
  // Starts writing a backup into the node's directory. If `after` is the log
  // position of an earlier backup, only the changes since then are written.
  virtual std::string BackUp(Slice /*after*/) { return "has no replica"; }
  // Reads the secret of the cluster and the certificates again.
  virtual std::string ReloadKeys() { return "has no keys"; }
  // The client at the address `from` has sent an HTTP request. Its connection
  // is closed.
  virtual void OnWebRequest(Slice /*from*/) {}
};

// The kinds of requests, for latency statistics.
enum class RequestKind : std::uint8_t { kRead, kWrite, kScan };

struct GatewayStats {
  std::uint64_t connections = 0;  // accepted so far
  std::uint64_t commands = 0;
  // Number of calls of each known command, by CommandId.
  std::array<std::uint64_t, resp::kCommandCount> calls_by_command{};
  // How long clients waited for each command. The time of commands that are
  // executed together counts for the last of them.
  std::array<Nanos, resp::kCommandCount> time_by_command{};
  std::uint64_t hits = 0;    // keys that reading commands have found
  std::uint64_t misses = 0;  // keys that they have not found
  // The time from the start of a command to its reply, indexed by
  // `RequestKind`. Commands that are executed together get the same duration.
  std::array<DurationHistogram, 3> durations;
  std::uint64_t failed_commands = 0;   // commands that were not executed
  std::uint64_t unknown_outcomes = 0;  // commands with an unknown outcome
};

class Accounts;
class Connection;

struct Gateway {
  Gateway(GatewayOptions gateway_options, env::Env* gateway_env,
          GatewayHost* gateway_host, Cluster* gateway_cluster)
      : options(std::move(gateway_options)),
        env(gateway_env),
        host(gateway_host),
        cluster(gateway_cluster),
        cursors(*gateway_env) {}

  GatewayOptions options;  // only `users` and `config` change
  env::Env* const env;
  GatewayHost* const host;
  Cluster* const cluster;
  // commands/accounts.h. May stay null if no client sends a password or ACL.
  Accounts* accounts = nullptr;
  Denials denials;
  Cursors cursors;
  GatewayStats stats;
  SlowLog slow_log;
  std::size_t keys_reply_bytes = 0;  // bytes buffered for replies to KEYS
  std::map<std::uint64_t, Connection*> connections;  // by CLIENT ID
};

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_GATEWAY_H_

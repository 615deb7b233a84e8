// CLUSTER and redirections: how clients for Redis Cluster find the leader. They
// see one shard with all slots, whose master is the leader.
//
// Every node serves every command, so clients may use any node. With the option
// `redirect`, a node that is not the leader redirects commands on keys to the
// leader. It does not redirect reads if the connection has changed its read
// level.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/server/gateway/connection.h"
#include "engine/shard/placement.h"

namespace wringer::gateway {

using resp::Writer;
using Member = GatewayHost::Member;

namespace {

constexpr std::int64_t kLastSlot = 16'383;

// Redis names nodes by 40 hexadecimal digits.
std::string RedisNodeId(NodeId node) {
  return absl::StrCat(std::string(32, '0'),
                      absl::Hex(node.value(), absl::kZeroPad8));
}

// Splits "127.0.0.1:6379" into host and port. Removes the brackets of an IPv6
// address.
std::pair<std::string, std::int64_t> SplitHostPort(Slice address) {
  const std::size_t colon = address.rfind(':');
  if (colon == Slice::npos) return {std::string(address), 0};
  Slice host = address.substr(0, colon);
  if (host.size() > 1 && host.front() == '[') {
    host = host.substr(1, host.size() - 2);
  }
  std::int64_t port = 0;
  for (const char digit : address.substr(colon + 1)) {
    port = port * 10 + (digit - '0');
  }
  return {std::string(host), port};
}

void WriteNode(const Member& member, Writer& out) {
  const auto [host, port] = SplitHostPort(member.address);
  out.Array(4);
  out.Bulk(host);
  out.Integer(port);
  out.Bulk(RedisNodeId(member.node));
  out.Array(0);
}

void WriteShardNode(const Member& member, Writer& out) {
  const auto [host, port] = SplitHostPort(member.address);
  out.Map(7);
  out.Bulk("id");
  out.Bulk(RedisNodeId(member.node));
  out.Bulk("port");
  out.Integer(port);
  out.Bulk("ip");
  out.Bulk(host);
  out.Bulk("endpoint");
  out.Bulk(host);
  out.Bulk("role");
  out.Bulk(member.leads ? "master" : "replica");
  out.Bulk("replication-offset");
  out.Integer(member.applied);
  out.Bulk("health");
  out.Bulk(member.reachable ? "online" : "fail");
}

std::string NodeLines(const std::vector<Member>& members, NodeId self) {
  const std::string leader = RedisNodeId(members.front().node);
  std::string lines;
  for (const Member& member : members) {
    const auto [host, port] = SplitHostPort(member.address);
    absl::StrAppend(&lines, RedisNodeId(member.node), " ", host, ":", port, "@",
                    port, " ", member.node == self ? "myself," : "",
                    member.leads ? "master - " : "slave ",
                    member.leads ? "" : leader + " ", "0 0 1 ",
                    member.reachable ? "connected" : "disconnected",
                    member.leads ? absl::StrCat(" 0-", kLastSlot) : "", "\n");
  }
  return lines;
}

}  // namespace

std::string Connection::Redirection(const resp::CommandInfo& command) const {
  const bool may_be_old = command.access == resp::Access::kRead &&
                          read_level_.kind != gateway_->options.read_level.kind;
  if (!gateway_->options.redirect || command.first_key == 0 || may_be_old) {
    return {};
  }
  const std::vector<Member> members = gateway_->host->Nodes();
  if (members.empty() || members.front().node == gateway_->host->Self()) {
    return {};
  }
  return absl::StrCat("MOVED ",
                      shard::SlotOf(parser_[std::size_t(command.first_key)]),
                      " ", members.front().address);
}

void Connection::HandleCluster(Writer& out) const {
  const std::string word = absl::AsciiStrToUpper(parser_[1]);
  if (word == "KEYSLOT" && parser_.size() == 3) {
    return out.Integer(shard::SlotOf(parser_[2]));
  }
  const NodeId self = gateway_->host->Self();
  if (word == "MYID") return out.Bulk(RedisNodeId(self));
  const std::vector<Member> members = gateway_->host->Nodes();
  if (word == "INFO") {
    return out.VerbatimString(absl::StrCat(
        "cluster_state:", members.empty() ? "fail" : "ok",
        "\r\ncluster_slots_assigned:", kLastSlot + 1,
        "\r\ncluster_slots_ok:", members.empty() ? 0 : kLastSlot + 1,
        "\r\ncluster_known_nodes:", members.size(), "\r\ncluster_size:1\r\n"));
  }
  if (members.empty()) return out.Error("CLUSTERDOWN there is no leader");
  if (word == "NODES") return out.VerbatimString(NodeLines(members, self));
  if (word == "SLOTS") {
    out.Array(1);
    out.Array(2 + members.size());
    out.Integer(0);
    out.Integer(kLastSlot);
    for (const Member& member : members) WriteNode(member, out);
  } else if (word == "SHARDS") {
    out.Array(1);
    out.Map(2);
    out.Bulk("slots");
    out.Array(2);
    out.Integer(0);
    out.Integer(kLastSlot);
    out.Bulk("nodes");
    out.Array(members.size());
    for (const Member& member : members) WriteShardNode(member, out);
  } else {
    out.Error(absl::StrCat(
        "ERR unknown CLUSTER subcommand '", parser_[1].substr(0, 128),
        "'; supported: INFO, KEYSLOT, MYID, NODES, SHARDS "
        "and SLOTS. Use `wringer deploy` to manage the cluster"));
  }
}

}  // namespace wringer::gateway

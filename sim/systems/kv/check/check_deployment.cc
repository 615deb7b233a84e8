// Checks whether real processes can run the design as the file describes it.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/check/checks.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

using deploy::AddressOfNode;
using deploy::IsPublic;
using deploy::PublicAddressOf;

// Tombstones (kept for gc_grace) should last at least this long. A node that is
// down for longer than gc_grace can bring deleted keys back.
constexpr Nanos kMinTombstoneLifetime = 3600 * kSecond;

void CheckAddresses(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const DeploymentSpec& d = *Kv(s).deployment;
  const std::pair<Slice, const std::string*> first[] = {
      {"deployment.clients", &d.clients},
      {"deployment.peers", &d.peers},
      {"deployment.metrics", &d.metrics}};
  std::vector<std::string> taken;
  for (const auto& [path, address] : first) {
    if (AddressOfNode(*address, s.cluster.nodes).empty()) {
      diagnostics->Error(path,
                         absl::StrCat("invalid address \"", *address, "\" for ",
                                      Pluralize(s.cluster.nodes, "node")),
                         "use HOST:PORT, such as \"127.0.0.1:6379\"; the nodes "
                         "use consecutive ports");
      continue;
    }
    for (std::uint32_t node = 1; node <= s.cluster.nodes; ++node) {
      std::string one = AddressOfNode(*address, node);
      if (absl::c_linear_search(taken, one)) {
        diagnostics->Error(
            path, absl::StrCat(one, " is used twice, here for n", node),
            absl::StrCat("leave ", s.cluster.nodes,
                         " ports between the addresses of n1"));
        break;
      }
      taken.push_back(std::move(one));
    }
  }
}

// Reports public addresses without a password or certificates. Real nodes would
// refuse to start.
void CheckPublicAddresses(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const DeploymentSpec& d = *Kv(s).deployment;
  const auto is_public = [&s, &d](Slice address) {
    return !AddressOfNode(address, s.cluster.nodes).empty() &&
           IsPublic(PublicAddressOf(d, address, 1));
  };
  if (is_public(d.clients) && d.password.empty()) {
    diagnostics->Error(
        "deployment.clients",
        absl::StrCat(
            d.clients,
            " is reachable from other machines, but no password is set"),
        "set deployment.password, or use 127.0.0.1");
  }
  if (d.hosts.empty() && !d.certificates.empty()) {
    diagnostics->Error(
        "deployment.certificates",
        "without deployment.hosts, certificates are not used and traffic is "
        "not encrypted",
        "list the machines in deployment.hosts, or remove `certificates`");
  }
  if (d.hosts.empty() && is_public(d.peers)) {
    diagnostics->Error(
        "deployment.peers",
        absl::StrCat(d.peers,
                     " is reachable from other machines, but the nodes have no "
                     "certificates"),
        "use 127.0.0.1, or list the machines in deployment.hosts");
  }
}

// Real nodes do not know which keys the workload uses, so the file must give
// the first key of each group's range (deployment.split_at).
void CheckSplitKeys(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const std::vector<std::string> keys =
      absl::StrSplit(Kv(s).deployment->split_at, ' ', absl::SkipEmpty());
  if (keys.size() + 1 != Kv(s.cluster).groups) {
    diagnostics->Error(
        "deployment.split_at",
        absl::StrCat("\"", Kv(s).deployment->split_at, "\" defines ",
                     Pluralize(keys.size() + 1, "group"),
                     ", but cluster.groups is ", Kv(s.cluster).groups),
        "list the first key of each group except the first, such as \"m t\" "
        "for "
        "three groups");
  } else if (Kv(s.cluster).groups > 1 &&
             Kv(s.cluster).copies < s.cluster.nodes) {
    diagnostics->Error(
        "cluster.copies",
        "a deployment requires a replica of every group on every node",
        absl::StrCat("set copies = ", s.cluster.nodes));
  }
}

// Warns about settings that only the simulator uses.
void WarnOfSimulatorOnlySettings(const Scenario& s,
                                 DiagnosticsByPath* diagnostics) {
  const auto warn = [&](bool used, Slice path, const char* help) {
    if (!used) return;
    diagnostics->Warning(path, absl::StrCat("real nodes ignore ", path), help);
  };
  constexpr char kFixed[] =
      "each group has a fixed key range, and nodes are replaced only by "
      "`deploy replace`";
  const ClusterSpec& cluster = s.cluster;
  warn(Kv(cluster).placement != shard::Placement::kRange, "cluster.placement",
       kFixed);
  warn(Kv(cluster).shards > Kv(cluster).groups, "cluster.shards", kFixed);
  warn(
      Kv(cluster).balancer.on || shard::ReplacesDeadNodes(Kv(cluster).balancer),
      "cluster.balancer", kFixed);
  warn(Kv(cluster).sessions != KvCluster().sessions, "cluster.sessions",
       "they always use the default");
  warn(Kv(s).replication.raft.lease != RaftOptions().lease,
       "replication.raft.lease", "they do not support lease reads");
  // The default read level of a leaderless cluster is `quorum`.
  LevelsSpec usual;
  if (s.workload.levels.read.kind == ReadLevelSpec::Kind::kQuorum) {
    usual.read = s.workload.levels.read;
  }
  warn(s.workload.levels != usual, "workload.levels",
       "each connection chooses its levels with the LEVELS command");
}

// Reports options that would harm real nodes, or that they do not support.
void CheckOptions(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const QuorumOptions& quorum = Kv(s).replication.quorum;
  const Nanos grace = quorum.gc_grace;
  const bool collects = !DesignOf(s).facts().has_log &&
                        quorum.versions == VersionScheme::kLastWriterWins &&
                        grace > 0;
  if (collects && grace < kMinTombstoneLifetime) {
    diagnostics->Warning(
        "replication.quorum.gc_grace",
        absl::StrCat("a real node that is down for more than ",
                     DurationText(grace), " can resurrect deleted keys"),
        "use several days, or \"0s\" to keep tombstones forever");
  }
  if (Kv(s).wal.sync == SyncPolicy::kInterval) {
    diagnostics->Error("wal.sync", "real nodes do not support interval syncs",
                       "use \"group\", \"every\" or \"none\"");
  }
}

}  // namespace

void CheckDeployment(const Scenario& s, DiagnosticsByPath* diagnostics) {
  if (!Kv(s).deployment) return;
  if (!absl::StartsWith(Kv(s).deployment->folder, "/")) {
    diagnostics->Error("deployment.folder",
                       "the deployment directory must be an absolute path",
                       "for example, \"/var/lib/wringer/orders\"");
  }
  if (!Kv(s).deployment->users.empty() && Kv(s).deployment->password.empty()) {
    diagnostics->Error("deployment.password",
                       "`users` requires a password: without one, every client "
                       "has full access",
                       "set deployment.password");
  }
  if (!DesignOf(s).facts().deployable) {
    diagnostics->Error(
        "replication.model",
        absl::StrCat("model \"", NameOf(Kv(s).replication.model),
                     "\" is supported only in the simulator"),
        "set model = \"raft\" or \"quorum\", or remove [deployment]");
    return;
  }
  CheckSplitKeys(s, diagnostics);
  for (const std::string& host : HostsOf(*Kv(s).deployment)) {
    const std::size_t colon = std::min(host.find(':'), host.size());
    const auto port = host.begin() + std::ptrdiff_t(colon);
    const bool valid =
        host[0] != '-' && colon > 0 &&
        std::all_of(
            host.begin(), port,
            [](char c) {
              return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                     absl::StrContains("-_.@", c);
            }) &&
        (port == host.end() ||
         std::all_of(port + 1, host.end(), absl::ascii_isdigit));
    if (valid) continue;
    diagnostics->Error("deployment.hosts",
                       absl::StrCat("invalid host name \"", host, "\""),
                       "for example, \"10.0.0.1 ann@10.0.0.2\"");
  }
  const std::size_t hosts = HostsOf(*Kv(s).deployment).size();
  if (hosts > 0 && hosts < s.cluster.nodes) {
    diagnostics->Error("deployment.hosts",
                       absl::StrCat("only ", Pluralize(hosts, "host"), " for ",
                                    s.cluster.nodes, " nodes"),
                       "list one host per node; a host may be repeated");
  }
  CheckAddresses(s, diagnostics);
  CheckPublicAddresses(s, diagnostics);
  CheckOptions(s, diagnostics);
  WarnOfSimulatorOnlySettings(s, diagnostics);
}

}  // namespace wringer::sim

#include "engine/server/daemon/replica_options.h"

#include <sys/resource.h>

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/posix/socket.h"
#include "engine/server/daemon/groups.h"
#include "engine/server/gateway/request.h"

namespace wringer::daemon {
namespace {

absl::Status InvalidOptionError(Slice option, Slice text, Slice remedy) {
  return absl::InvalidArgumentError(
      absl::StrCat(option, " = \"", text, "\": ", remedy));
}

// One replication model cannot read the data of another.
absl::Status CheckModel(const NodeFile& file, const Identity& identity) {
  if (file.model() == identity.model) return absl::OkStatus();
  return InvalidOptionError(
      "replication.model", file.model(),
      absl::StrCat("this directory was created for the model \"",
                   identity.model, "\": use that model, or create a new node"));
}

absl::Status SetQuorum(const NodeFile& file, replica::ReplicaOptions* options) {
  const std::vector<NodeId>& members = options->replication.members;
  if (file.replication.quorum.n > members.size()) {
    return InvalidOptionError("replication.quorum.n",
                              absl::StrCat(file.replication.quorum.n),
                              absl::StrCat("the cluster has only ",
                                           Pluralize(members.size(), "node")));
  }
  options->detector = file.replication.detector;
  options->detector.self = options->replication.self;
  options->detector.members = members;
  options->detector.random_key =
      RandomKey(options->cluster, PurposeId("detector"),
                options->replication.self.value());
  options->engine.journal = true;  // there is no replicated log
  return absl::OkStatus();
}

// The tables of all groups may use a quarter of the limit of open files. Half
// of it is for clients (MaxConnections), and the rest for logs and peers.
absl::Status LimitOpenTables(const NodeFile& file, std::uint32_t* open_tables) {
  WR_ASSIGN_OR_RETURN(const shard::Table table, ParseShardTable(file.split_at));
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return absl::OkStatus();
  *open_tables = std::uint32_t(std::clamp<rlim_t>(
      limit.rlim_cur / 4 / table.rows().size(), 1, *open_tables));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Members> ReadMembers(Slice option, const std::string& text) {
  Members members;
  for (const Slice word : absl::StrSplit(text, ' ', absl::SkipWhitespace())) {
    const std::pair<Slice, Slice> parts =
        absl::StrSplit(word, absl::MaxSplits('=', 1));
    std::uint32_t number = 0;
    const bool valid = parts.first.size() > 1 && parts.first[0] == 'n' &&
                       absl::SimpleAtoi(parts.first.substr(1), &number) &&
                       IsReplica(NodeId(number)) && !parts.second.empty();
    if (!valid) {
      return InvalidOptionError(
          option, text,
          "list nodes and addresses, such as n1=127.0.0.1:7379 "
          "n2=127.0.0.1:7380");
    }
    const absl::Status address = posix::CheckAddress(parts.second);
    if (!address.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(option, ": ", address.message()));
    }
    members[NodeId(number)] = std::string(parts.second);
  }
  return members;
}

absl::StatusOr<Members> MembersOf(const NodeFile& file, NodeId self) {
  if (file.members.empty()) return Members{{self, ""}};
  WR_ASSIGN_OR_RETURN(Members members, ReadMembers("members", file.members));
  if (!members.contains(self)) {
    return InvalidOptionError(
        "members", file.members,
        absl::StrCat("add ", NodeName(self),
                     ", to which this directory belongs"));
  }
  return members;
}

absl::Status CheckListenAddresses(const NodeFile& file) {
  const auto resolve = [](Slice option, const std::string& text) {
    absl::StatusOr<posix::Address> address = posix::ResolveAddress(text);
    if (address.ok()) return address;
    return absl::StatusOr<posix::Address>(
        absl::Status(address.status().code(),
                     absl::StrCat(option, ": ", address.status().message())));
  };
  WR_ASSIGN_OR_RETURN(const posix::Address clients,
                      resolve("listen.clients", file.listen.clients));
  if (!posix::IsLoopback(clients.storage) && file.password.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "listen.clients is ", file.listen.clients,
        ", which other machines can reach: set a password, or listen on "
        "127.0.0.1"));
  }
  if (file.listen.metrics.empty()) return absl::OkStatus();
  return resolve("listen.metrics", file.listen.metrics).status();
}

absl::StatusOr<replica::ReplicaOptions> ReplicaOptionsOf(
    const NodeFile& file, const Identity& identity) {
  replica::ReplicaOptions options;
  WR_RETURN_IF_ERROR(CheckModel(file, identity));
  WR_ASSIGN_OR_RETURN(const Members members, MembersOf(file, identity.node));
  options.cluster = identity.cluster;
  // Every group begins with the oldest log format. Its leader changes to a
  // newer one when all nodes support that.
  options.initial_format = kFirstFormat;
  if (file.format != 0) {
    options.newest_format = std::min(file.format, kNewestFormat);
  }
  options.replication.model = file.model();
  options.replication.raft = file.replication.raft;
  options.replication.quorum = file.replication.quorum;
  options.replication.self = identity.node;
  for (const auto& [node, address] : members) {
    options.replication.members.push_back(node);
  }
  options.replication.members_are_current = true;
  options.replication.random_key = RandomKey(
      identity.cluster, PurposeId("replication"), identity.node.value());
  options.replication.bootstrap = !identity.has_served;
  options.replication.durable_level = wal::SyncsBeforeAck(file.wal)
                                          ? wire::WriteLevelKind::kLocal
                                          : wire::WriteLevelKind::kOs;
  options.log.directory = "/g2/log";
  options.log.wal = file.wal;
  options.engine = settings::EngineOptionsOf(file.storage, file.wal);
  WR_RETURN_IF_ERROR(LimitOpenTables(file, &options.engine.lsm.open_tables));
  options.engine.directory = "/g2/data";
  options.engine.journal = false;  // the replicated log replaces it
  options.checkpoint_bytes = file.storage.memory.checkpoint_every;
  options.checkpoint_entries = file.replication.raft.snapshot_every;
  options.scrub_bytes_per_second = file.storage.scrub;
  options.keep_log = file.replication.keep_log;
  options.overload_protection = file.overload.protection;
  options.keep_tombstones = replica::kServerTombstoneRetention;
  replica::TuneForServer(&options);
  // A request stores a whole batch as one value, so this limit must be high.
  // The gateway has a smaller limit for single values.
  options.limits.value_bytes = gateway::kMaxBatchBytes;
  if (file.model() == "quorum") WR_RETURN_IF_ERROR(SetQuorum(file, &options));
  return options;
}

}  // namespace wringer::daemon

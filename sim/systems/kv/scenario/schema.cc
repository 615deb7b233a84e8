#include "sim/systems/kv/scenario/schema.h"

#include "absl/algorithm/container.h"
#include "engine/design/server_defaults.h"
#include "engine/replica/contract/options.h"
#include "engine/settings/enum_names.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::settings {
WR_ENUM_NAMES(shard::Placement, kHash, "placement",
              {"range", "neighbouring keys are in one shard"},
              {"hash", "by Redis slot: keys are spread over all shards"})
}  // namespace wringer::settings

namespace wringer::sim {
namespace {

// The key is bound before the tables whose values it sets, so written keys
// override it. A dump has these values, and does not need the key.
struct DefaultsCodec {
  using Type = Scenario;
  static constexpr Slice kType = "choice";
  static constexpr bool kTextual = true;
  static constexpr Slice kServer = "wringerd";
  static void Read(const DocValue& value, const Field& field, Scenario* s,
                   DiagnosticLog* log) {
    if (!value.is_string() || value.text != kServer) {
      ReportWrongType(value, field, "a set of defaults", "write \"wringerd\"",
                      log);
      return;
    }
    UseServerDefaults(s);
  }
  static std::optional<std::string> Write(const Scenario&) { return {}; }
  static std::string Json(const Field&) {
    return ChoiceSchema(std::vector<Slice>{kServer});
  }
};

const Table& BalancerTable() {
  using S = shard::BalancerOptions;
  static const Table kTable = InlineTable<S>(
      "Splits, moves and merges shards to balance data and load across groups.",
      {Value<FlagCodec, &S::on>("on", "enable automatic shard balancing"),
       Value<DurationCodec, &S::every>("every",
                                       "interval between balancing checks")
           .AtLeast(1),
       Value<DurationCodec, &S::rest>("cooldown",
                                      "min time between two moves of a shard"),
       Value<SizeCodec, &S::split_above>("split_above",
                                         "size above which a shard is split")
           .AtLeast(1 << 10),
       Value<Count32, &S::hot>(
           "hot",
           "max load difference between two groups, in requests per second")
           .AtLeast(1),
       Value<DurationCodec, &S::replace_after>(
           "replace_after",
           "time after which an unresponsive node is replaced in all its "
           "groups, even if `on` is false; 0s disables replacement",
           "\"30s\"")});
  return kTable;
}

const Table& KvClusterTable() {
  using S = ClusterSpec;
  static const Table kTable = Section<S>(
      "The nodes, n1 to nN, and the config service.",
      {*ClusterTable().Find("nodes"), *ClusterTable().Find("zones"),
       Value<Count32, &S::system_data, kAs<KvCluster>, &KvCluster::groups>(
           "groups",
           "number of replica groups, each with its own log and part of the "
           "key space; with 1, every node stores all data",
           "6")
           .Between(1, 999),
       Value<Count32, &S::system_data, kAs<KvCluster>, &KvCluster::copies>(
           "copies",
           "number of replicas per group, if there are multiple groups")
           .Between(1, 9),
       Value<Count32, &S::system_data, kAs<KvCluster>, &KvCluster::shards>(
           "shards",
           "initial number of shards, assigned to the groups round-robin; 0 "
           "means one per group")
           .Between(0, 100'000),
       Value<ChoiceCodec<shard::Placement>, &S::system_data, kAs<KvCluster>,
             &KvCluster::placement>("placement",
                                    "how keys are divided into shards"),
       SubTable<&S::system_data, kAs<KvCluster>, &KvCluster::balancer>(
           "balancer", BalancerTable),
       Value<ChoiceCodec<ConfigServiceKind>, &S::config_service>(
           "config_service",
           "service that grants epochs and stores the in-sync set"),
       Value<Count32, &S::config_nodes>(
           "config_nodes",
           "number of members of a Raft config service, named m1 to mN")
           .Between(1, 9),
       Value<Count32, &S::system_data, kAs<KvCluster>, &KvCluster::sessions>(
           "sessions",
           "max number of client sessions per replica; the least recently used "
           "session is evicted")
           .Between(1, 1'000'000),
       Value<DurationCodec, &S::restart_halted>(
           "restart_halted",
           "delay before a supervisor restarts a node that halted on a disk "
           "error; with 0s, the node stays down until the settle phase"),
       Value<FlagCodec, &S::system_data, kAs<KvCluster>, &KvCluster::upgrade>(
           "upgrade",
           "simulate a rolling upgrade: each node starts on the previous "
           "version and switches to the new one when it restarts"),
       Value<DurationCodec, &S::system_data, kAs<KvCluster>,
             &KvCluster::keep_tombstones>(
           "keep_tombstones",
           "age at which the leader purges tombstones in models with a log "
           "(wringerd uses 10 s); 0s disables purging under load",
           "\"10s\""),
       Value<FlagCodec, &S::system_data, kAs<KvCluster>,
             &KvCluster::server_tuning>(
           "server_tuning",
           "use wringerd's replica settings: a longer backlog and no state "
           "digest, which the safety/state and safety/once checks require; "
           "`wringer compare` turns it on unless it is written")});
  return kTable;
}

const Table& DeploymentTable() {
  using S = DeploymentSpec;
  static const Table kTable = Section<S>(
      "Settings for `wringer deploy`, which runs the nodes as real processes. "
      "They do not affect the simulation.",
      {Value<TextCodec, &S::folder>(
           "folder", "parent directory of the node directories, n1 to nN",
           "\"/var/lib/wringer/orders\"")
           .Required(),
       Value<TextCodec, &S::clients>(
           "clients",
           "address on which n1 listens for Redis clients; the other nodes use "
           "consecutive ports"),
       Value<TextCodec, &S::peers>("peers",
                                   "address on which n1 listens for peers"),
       Value<TextCodec, &S::metrics>(
           "metrics", "address on which n1 serves /metrics and /health"),
       Value<TextCodec, &S::password>(
           "password",
           "password for Redis clients; if empty, none is required"),
       Value<TextCodec, &S::users>(
           "users", "additional users, as in node.toml; requires `password`",
           "\"ann:read:secret1 bob:write:secret2\""),
       Value<FlagCodec, &S::redirect>(
           "redirect",
           "redirect clients to the leader with -MOVED; requires clients in "
           "cluster mode"),
       Value<DurationCodec, &S::command_timeout>(
           "command_timeout",
           "time after which a command fails with -TRYAGAIN or -UNKNOWN")
           .AtLeast(kSecond),
       Value<TextCodec, &S::hosts>(
           "hosts",
           "SSH hosts, one per node in order, which replace the hosts in the "
           "addresses above; if empty, all nodes run locally",
           "\"10.0.0.1 ann@10.0.0.2 10.0.0.3\""),
       Value<TextCodec, &S::certificates>(
           "certificates",
           "directory on each host that contains node.pem, node.key and "
           "ca.pem; if empty and `hosts` is set, `wringer deploy` generates "
           "them"),
       Value<FlagCodec, &S::systemd>("systemd",
                                     "run the nodes as systemd services, which "
                                     "restart after a crash or reboot"),
       Value<TextCodec, &S::split_at>(
           "split_at",
           "split keys between groups, if cluster.groups is greater than 1",
           "\"m t\""),
       Value<Count32, &S::format>(
           "format",
           "max log format version; 0 means the newest supported. Pin the "
           "current version before an upgrade to allow a rollback")});
  return kTable;
}

template <auto kMember>
Field KvSubTable(Slice key, const Table& (*table)()) {
  return SubTable<&Scenario::system_data, kAs<KvSpec>, kMember>(key, table);
}

}  // namespace

void UseServerDefaults(Scenario* scenario) {
  const settings::ServerDefaults server;
  Kv(*scenario).storage = server.storage;
  Kv(*scenario).wal = server.wal;
  Kv(*scenario).replication = server.replication;
  Kv(scenario->cluster).keep_tombstones = replica::kServerTombstoneRetention;
  Kv(scenario->cluster).server_tuning = true;
}

const Table& ScenarioTable() {
  static const Table kTable = [] {
    Table table = CommonTable();
    const auto place = [&table](Slice key) {
      return absl::c_find_if(
          table.fields, [key](const Field& one) { return one.key == key; });
    };
    place("cluster")->table = KvClusterTable;
    table.fields.insert(
        place("run"),
        WholeObjectField<DefaultsCodec>(
            "defaults",
            "give the unwritten keys of [cluster], [storage], [wal] and "
            "[replication] the defaults of the real server; a written "
            "`wal.delay` turns an unwritten `wal.gather` off",
            "\"wringerd\""));
    table.fields.insert(
        place("network"),
        {KvSubTable<&KvSpec::storage>("storage", StorageOptionTable),
         KvSubTable<&KvSpec::wal>("wal", WalOptionTable),
         KvSubTable<&KvSpec::replication>("replication",
                                          ReplicationOptionTable),
         KvSubTable<&KvSpec::overload>("overload", OverloadOptionTable)});
    table.fields.insert(
        place("regression"),
        KvSubTable<&KvSpec::deployment>("deployment", DeploymentTable));
    return table;
  }();
  return kTable;
}

}  // namespace wringer::sim

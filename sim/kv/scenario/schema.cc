// The keys of [cluster].
#include "sim/scenario/scenario.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/scenario/schema/schema.h"

namespace wringer::sim {
namespace {

const Table& BalancerTable() {
  using S = shard::BalancerOptions;
  static const Table kTable = InlineTable<S>(
      "Splits, moves and merges shards, so that the groups are equally "
      "full and busy.",
      {Value<FlagCodec, &S::on>("on", "whether it changes shards"),
       Value<DurationCodec, &S::every>("every",
                                       "how often it looks at the groups")
           .AtLeast(1),
       Value<DurationCodec, &S::rest>(
           "rest", "a shard that it moved is left alone so long"),
       Value<SizeCodec, &S::split_above>("split_above",
                                         "a larger shard is split")
           .AtLeast(1 << 10),
       Value<Count32, &S::hot>(
           "hot",
           "requests a second by which the load of two groups may "
           "differ")
           .AtLeast(1),
       Value<DurationCodec, &S::replace_after>(
           "replace_after",
           "a node that is silent so long is replaced by another one in "
           "all its groups, even if `on` is false; 0s: never",
           "\"30s\"")});
  return kTable;
}

}  // namespace

const Table& ClusterTable() {
  using S = ClusterSpec;
  static const Table kTable = Section<S>(
      "The nodes, n1 to nN, and the config service.",
      {Value<Count32, &S::nodes>("nodes", "how many: n1 .. nN", "5")
           .Between(1, 999),
       Value<ZonesCodec, &S::zones>(
           "zones", "groups of nodes, for links and faults",
           "{ east = [\"n1\", \"n2\"], west = [\"n3\"] }"),
       Value<Count32, &S::groups>(
           "groups",
           "groups of replicas, each with a log and a part of the keys; "
           "1: every node has all data",
           "6")
           .Between(1, 999),
       Value<Count32, &S::copies>(
           "copies", "replicas of each group, if there are several")
           .Between(1, 9),
       Value<Count32, &S::shards>(
           "shards",
           "parts of the keys at the beginning, dealt out to the groups "
           "in turn; 0: one for each group")
           .Between(0, 100'000),
       Value<ChoiceCodec<shard::Placement>, &S::placement>(
           "placement", "how keys are divided into shards"),
       SubTable<&S::balancer>("balancer", BalancerTable),
       Value<ChoiceCodec<ConfigServiceKind>, &S::config_service>(
           "config_service", "what grants epochs and keeps the in-sync set"),
       Value<Count32, &S::config_nodes>(
           "config_nodes", "members m1 .. mN of a raft config service")
           .Between(1, 9),
       Value<Count32, &S::sessions>(
           "sessions",
           "client sessions that a replica remembers; the one that was "
           "unused for longest is evicted")
           .Between(1, 1'000'000),
       Value<DurationCodec, &S::restart_halted>(
           "restart_halted",
           "time after which a supervisor restarts a node that halted "
           "because of its disk; 0s: it stays down until settling"),
       Value<FlagCodec, &S::upgrade>(
           "upgrade",
           "all nodes begin with the former version of the program, and "
           "each runs the new one from its next start on")});
  return kTable;
}

}  // namespace wringer::sim

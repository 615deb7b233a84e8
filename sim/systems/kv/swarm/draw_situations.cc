// Draws situations of a swarm run that need several faults, each at the right
// moment. Independently drawn faults almost never produce them.
//
//   late      Replies to a leader arrive seconds late, after it was replaced
//             and became leader again.
//   client    A client pauses for seconds while its requests are in flight.
//   quiet     All clients pause, so nothing is written for a while.
//   bridge    Only one node connects two halves of the cluster, and that node
//             restarts.
//   rolling   Nodes fail in turn, each when the previous one has restarted.
//   slow      A slow disk and a large state make a checkpoint or a snapshot
//             take long, and the node crashes in the middle of it.
//   return    An isolated leader reconnects just as its successor fails.
//   outrun    An isolated follower reconnects just as the leader fails.
//   amnesia   A leader loses power and soon leads again, while replies about
//             the entries that it lost are still in flight.
//   deaf      Clients get no replies while a range moves or a leader changes,
//             so their retries go to another node.
//   deaf-move Clients get no replies, and then a range moves.
//   copies    Duplicates of requests arrive after their clients have finished
//             these requests, and perhaps lost their sessions.
//   creep     A partition grows link by link. The nodes lose the config service
//             at other times than each other.
//   echo      A node restarts several times while its messages arrive late, so
//             it gets responses that were meant for an earlier process.
//   parts     Parts of transactions reach a node so late that the other groups
//             have already ended these transactions.
//   orders    Messages that a node sends during a range move arrive seconds
//             late.
//   frozen    A disk is slow while a range is closed for writes.
//   tables    Writes of a storage engine fail, and soon the node restarts.
//   upgrade   All nodes start with an old version and restart with the new one.
//   tight     Leases and clock drift are at their allowed maximum, while only
//             clients can reach the leader.
//   long      A lease lasts longer than an election of the config service.
//   segments  Much data goes into many small WAL segments; each write is
//             synced.
//   rollback  SQLite uses a rollback journal, with any replication model.
//   hot       A node's CPU is so slow that its replies come too late, but the
//             node never stops.
//   suspect   A node pauses until a failure detector suspects it. It resumes,
//             shows that it is alive, and then restarts.
//   left-out  The replicas form a chain: each forwards entries to the next. One
//             of them is cut off from all but the clients, until the other
//             replicas continue without it.
//   site      One disk call of a node stalls, or the node dies before the call.
//   cold      A disk call fails, of any kind and on any file: also one that
//             only recovery, a compaction, a snapshot or a cache miss makes.
//   read-only A file system fails to commit its journal, and turns read-only.
//   held      The next messages of a node that has reached a mark arrive late.
//   burst     For a short time, the load is several times as high.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {

namespace {

void AddLateResponses(Draw draw, Scenario* s) {
  FaultSpec late = FaultWithDuration("late", FaultKind::kLink,
                                     draw.Between(20, 300) * kMillisecond);
  late.trigger.at = draw.FaultTime(s->run.length / 2);
  late.link.from = {Target::Of(Role::kOthers)};
  late.link.to = {Target::Of(Role::kLeader)};
  const Nanos delay = draw.Between(800, 2500) * kMillisecond;
  late.link.delay = {delay, delay + 500 * kMillisecond, 0};
  // Pause the leader for so long that its followers time out and replace it.
  FaultSpec deposed = FaultWithDuration("late-deposed", FaultKind::kPause,
                                        draw.Between(500, 1200) * kMillisecond);
  deposed.nodes = {Target::Of(Role::kLeader)};
  TriggerAfter(late, FaultTrigger::Kind::kFaultEnd, 0, &deposed);
  const bool raft = DesignOf(*s).facts().has_elections;
  FaultSpec back = InstantFault(
      "late-back", raft ? FaultKind::kMembership : FaultKind::kConfig);
  if (raft) back.membership_action = MembershipAction::kTransferLeader;
  back.nodes = {Target::Of(Role::kOldLeader)};
  TriggerAfter(deposed, FaultTrigger::Kind::kFaultEnd,
               draw.Between(20, 200) * kMillisecond, &back);
  for (FaultSpec* fault : {&late, &deposed, &back}) {
    s->faults.timeline.push_back(std::move(*fault));
  }
}

void DrawLateResponses(Draw draw, Scenario* s) {
  if (!draw.PercentChance(25) || !DesignOf(*s).facts().leader_changes) return;
  AddLateResponses(draw, s);
}

void DrawClientPauses(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(30);
  const std::uint32_t count = draw.CountBetween(1, 3);
  for (std::uint32_t i = 1; on && i <= count; ++i) {
    FaultSpec pause =
        FaultWithDuration(absl::StrCat("client-", i), FaultKind::kPause,
                          draw.Between(1000, 4000) * kMillisecond);
    const std::uint32_t client = draw.CountBetween(1, s->workload.clients);
    pause.nodes = {Target::Node(NodeId(kClientNodeBase + client))};
    pause.trigger.at = draw.FaultTime(s->run.length - 1);
    s->faults.timeline.push_back(std::move(pause));
  }
}

void DrawQuietPhase(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(15);
  FaultSpec quiet = FaultWithDuration("quiet", FaultKind::kPause,
                                      draw.Between(500, 2500) * kMillisecond);
  quiet.nodes = {Target::Of(Role::kClients)};
  quiet.trigger.at = draw.FaultTime(s->run.length * 2 / 3);
  if (on) s->faults.timeline.push_back(std::move(quiet));
}

void DrawBridgeRestart(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(15);
  const auto bridge =
      Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
  FaultSpec cut = FaultWithDuration("bridge", FaultKind::kPartition,
                                    draw.Between(600, 2000) * kMillisecond);
  cut.partition.shape = PartitionShape::kBridge;
  cut.partition.bridge = bridge;
  cut.trigger.at = draw.FaultTime(s->run.length * 3 / 4);
  const Nanos down = draw.Between(5, 300) * kMillisecond;
  FaultSpec restart = FaultWithDuration(
      "bridge-restart",
      draw.PercentChance(50) ? FaultKind::kCrash : FaultKind::kPowerLoss, down);
  restart.nodes = {bridge};
  TriggerAfter(cut, FaultTrigger::Kind::kFault,
               draw.Between(20, 400) * kMillisecond, &restart);
  if (!on || s->cluster.nodes < 3) return;
  s->faults.timeline.push_back(std::move(cut));
  s->faults.timeline.push_back(std::move(restart));
}

void DrawUpgrade(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(15);
  if (!on || !DesignOf(*s).facts().has_log) return;
  Kv(s->cluster).upgrade = true;
  s->workload.newest = true;
}

void DrawRollingFailures(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(15) || Kv(s->cluster).upgrade;
  const std::uint32_t count = draw.CountBetween(2, 2 * s->cluster.nodes);
  const std::uint32_t first = draw.CountBetween(0, s->cluster.nodes - 1);
  FaultSpec last;
  for (std::uint32_t i = 0; on && i < count; ++i) {
    const Nanos down = draw.Between(20, 500) * kMillisecond;
    FaultSpec falls = FaultWithDuration(
        absl::StrCat("rolling-", i + 1),
        draw.PercentChance(60) ? FaultKind::kCrash : FaultKind::kPowerLoss,
        down);
    falls.nodes = {Target::Node(NodeId(1 + (first + i) % s->cluster.nodes))};
    const Nanos after = draw.Between(0, 60) * kMillisecond;
    if (i == 0) {
      falls.trigger.at = draw.FaultTime(s->run.length / 2);
    } else {
      TriggerAfter(last, FaultTrigger::Kind::kFaultEnd, after, &falls);
    }
    last = falls;
    s->faults.timeline.push_back(std::move(falls));
  }
}

void DrawSlowWork(Draw draw, Scenario* s) {
  const std::uint32_t count = draw.CountBetween(1, 3);
  for (std::uint32_t i = 1; HasLargeState(s->workload) && i <= count; ++i) {
    const auto node =
        Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
    FaultSpec slow =
        FaultWithDuration(absl::StrCat("slow-", i), FaultKind::kSlowDisk,
                          draw.Between(500, 2000) * kMillisecond);
    slow.nodes = {node};
    slow.factor = draw.CountBetween(50, 400);
    slow.trigger.at = draw.FaultTime(s->run.length * 3 / 4);
    FaultSpec dies =
        FaultWithDuration(absl::StrCat("slow-dies-", i), FaultKind::kCrash,
                          draw.Between(5, 300) * kMillisecond);
    dies.nodes = {node};
    TriggerAfter(slow, FaultTrigger::Kind::kFault,
                 draw.Between(50, 500) * kMillisecond, &dies);
    s->faults.timeline.push_back(std::move(slow));
    s->faults.timeline.push_back(std::move(dies));
  }
}

void DrawSlowCpu(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(10);
  FaultSpec hot = FaultWithDuration("hot", FaultKind::kSlowCpu,
                                    draw.Between(200, 2000) * kMillisecond);
  const NodeId node(draw.CountBetween(1, s->cluster.nodes));
  const bool leader = draw.PercentChance(50) && DesignOf(*s).facts().has_leader;
  hot.nodes = {leader ? Target::Of(Role::kLeader) : Target::Node(node)};
  hot.factor = draw.CountBetween(20, 1000);
  hot.trigger.at = draw.FaultTime(s->run.length * 3 / 4);
  if (on) s->faults.timeline.push_back(std::move(hot));
}

void DrawSuspectedNodeRestart(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(50);
  const DetectorOptions& detector = Kv(*s).replication.detector;
  const auto node =
      Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
  FaultSpec still = FaultWithDuration(
      "suspect", FaultKind::kPause, detector.timeout * draw.Between(2, 6) / 4);
  still.nodes = {node};
  still.trigger.kind = FaultTrigger::Kind::kEvent;
  still.trigger.event = FaultEvent::kWriteAcked;
  still.trigger.count = draw.CountBetween(1, 20);
  FaultSpec restart =
      FaultWithDuration("suspect-restart", FaultKind::kCrash,
                        detector.timeout * draw.Between(2, 6) / 4);
  restart.nodes = {node};
  TriggerAfter(still, FaultTrigger::Kind::kFaultEnd,
               draw.Between(50, 500) * kMillisecond, &restart);
  const bool detects = detector.kind != DetectorKind::kNone &&
                       !DesignOf(*s).facts().has_elections;
  if (!on || !detects || s->cluster.nodes < 2) return;
  s->faults.timeline.push_back(std::move(still));
  s->faults.timeline.push_back(std::move(restart));
}

void DrawOldLeaderRejoin(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(20);
  if (!on || !DesignOf(*s).facts().leader_changes) return;
  FaultSpec cut = FaultWithDuration("return", FaultKind::kPartition,
                                    draw.Between(300, 2000) * kMillisecond);
  cut.partition.shape = PartitionShape::kIsolate;
  cut.partition.isolate = {Target::Of(Role::kLeader)};
  cut.trigger.at = draw.FaultTime(s->run.length * 2 / 3);
  const Nanos down = draw.Between(200, 1500) * kMillisecond;
  FaultSpec fails = FaultWithDuration(
      "return-fails",
      draw.PercentChance(50) ? FaultKind::kCrash : FaultKind::kPause, down);
  fails.nodes = {Target::Of(Role::kLeader)};
  TriggerAfter(cut, FaultTrigger::Kind::kFaultEnd,
               draw.Between(0, 10) * kMillisecond, &fails);
  s->faults.timeline.push_back(std::move(cut));
  s->faults.timeline.push_back(std::move(fails));
}

void DrawFollowerRejoinAtFailover(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(15);
  const auto node =
      Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
  FaultSpec cut = FaultWithDuration("outrun", FaultKind::kLink,
                                    draw.Between(200, 2000) * kMillisecond);
  cut.trigger.at = draw.FaultTime(s->run.length * 2 / 3);
  cut.link.from = {Target::Of(Role::kOthers)};
  cut.link.to = {node};
  cut.link.loss = 1'000'000;
  FaultSpec fails = FaultWithDuration("outrun-fails", FaultKind::kPause,
                                      draw.Between(200, 1200) * kMillisecond);
  fails.nodes = {Target::Of(Role::kLeader)};
  TriggerAfter(cut, FaultTrigger::Kind::kFaultEnd,
               draw.Between(0, 5) * kMillisecond, &fails);
  const bool possible =
      DesignOf(*s).facts().leader_changes && s->cluster.nodes >= 3;
  if (!on || !possible) return;
  s->faults.timeline.push_back(std::move(cut));
  s->faults.timeline.push_back(std::move(fails));
}

void DrawAmnesia(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(15);
  FaultSpec late = FaultWithDuration("amnesia", FaultKind::kLink,
                                     draw.Between(200, 1500) * kMillisecond);
  late.trigger.at = draw.FaultTime(s->run.length * 2 / 3);
  late.link.from = {Target::Of(Role::kOthers)};
  late.link.to = {Target::Of(Role::kLeader)};
  const Nanos delay = draw.Between(20, 400) * kMillisecond;
  late.link.delay = {delay, 2 * delay, 0};
  FaultSpec dark = FaultWithDuration("amnesia-dark", FaultKind::kPowerLoss,
                                     draw.Between(1, 30) * kMillisecond);
  dark.nodes = {Target::Of(Role::kLeader)};
  dark.keep = draw.PercentChance(70) ? 0 : 500'000;
  TriggerAfter(late, FaultTrigger::Kind::kFault,
               draw.Between(5, 150) * kMillisecond, &dark);
  if (!on || !DesignOf(*s).facts().leader_changes) return;
  s->faults.timeline.push_back(std::move(late));
  s->faults.timeline.push_back(std::move(dark));
}

// Triggers the fault when a replica stops serving a range or, with only one
// group, when a leader was elected.
void TriggerDuringChange(Draw* draw, const Scenario& s, FaultSpec* fault) {
  fault->trigger.kind = FaultTrigger::Kind::kEvent;
  fault->trigger.event = Kv(s.cluster).groups > 1 ? FaultEvent::kShardFrozen
                                                  : FaultEvent::kLeaderChanged;
  fault->trigger.count = draw->CountBetween(1, 6);
  fault->trigger.after = draw->Between(0, 5) * kMillisecond;
}

void DrawFaultDuringChange(Draw draw, Scenario* s) {
  const std::uint32_t which = draw.CountBetween(0, 99);
  const NodeId node(draw.CountBetween(1, s->cluster.nodes));
  FaultSpec deaf = FaultWithDuration("deaf", FaultKind::kLink,
                                     draw.Between(50, 600) * kMillisecond);
  TriggerDuringChange(&draw, *s, &deaf);
  deaf.link.from = {Target::Of(Role::kAll)};
  deaf.link.to = {Target::Of(Role::kClients)};
  deaf.link.loss = 1'000'000;
  FaultSpec orders = FaultWithDuration("orders", FaultKind::kLink,
                                       draw.Between(300, 2500) * kMillisecond);
  TriggerDuringChange(&draw, *s, &orders);
  orders.link.from = {Target::Node(node)};
  orders.link.to = {Target::Of(Role::kOthers)};
  orders.link.hold = true;
  FaultSpec frozen = FaultWithDuration("frozen", FaultKind::kSlowDisk,
                                       draw.Between(100, 800) * kMillisecond);
  TriggerDuringChange(&draw, *s, &frozen);
  frozen.nodes = {Target::Node(node)};
  frozen.factor = draw.CountBetween(50, 400);
  const bool changes =
      DesignOf(*s).facts().leader_changes && s->cluster.nodes >= 3;
  const std::uint32_t often = Kv(s->cluster).groups > 1 ? 60 : 20;
  if (!changes || which >= often) return;
  FaultSpec* const faults[] = {&deaf, &orders, &frozen};
  s->faults.timeline.push_back(std::move(*faults[which % 3]));
}

// Replies are lost while a shard moves. So clients send retries to the new
// owner, although the old owner has already executed these requests.
void DrawLostRepliesDuringMove(Draw draw, Scenario* s) {
  const bool on = Kv(s->cluster).groups > 1 && draw.PercentChance(60);
  const std::uint32_t rounds = draw.CountBetween(1, 4);
  for (std::uint32_t i = 1; on && i <= rounds; ++i) {
    FaultSpec deaf =
        FaultWithDuration(absl::StrCat("deaf-", i), FaultKind::kLink,
                          draw.Between(50, 600) * kMillisecond);
    deaf.trigger.at = draw.FaultTime(s->run.length - 1);
    deaf.link.from = {Target::Of(Role::kAll)};
    deaf.link.to = {Target::Of(Role::kClients)};
    deaf.link.loss = 1'000'000;
    FaultSpec move =
        InstantFault(absl::StrCat("deaf-move-", i), FaultKind::kMoveShard);
    move.key = absl::StrCat(
        "k", draw.Between(0, std::int64_t(s->workload.keys.count) - 1));
    move.group = draw.CountBetween(2, Kv(s->cluster).groups + 1);
    TriggerAfter(deaf, FaultTrigger::Kind::kFault,
                 draw.Between(5, 200) * kMillisecond, &move);
    s->faults.timeline.push_back(std::move(deaf));
    s->faults.timeline.push_back(std::move(move));
  }
}

void DrawLateDuplicates(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(12);
  FaultSpec copies = FaultWithDuration("copies", FaultKind::kLink,
                                       draw.Between(200, 2000) * kMillisecond);
  copies.trigger.at = draw.FaultTime(s->run.length * 2 / 3);
  copies.link.from = {Target::Of(Role::kClients)};
  copies.link.to = {Target::Of(Role::kAll)};
  copies.link.duplicate = draw.CountBetween(20, 100) * 10'000;
  copies.link.delay = {0, draw.Between(20, 500) * kMillisecond, 0};
  const bool evicts = draw.PercentChance(40);
  if (!on) return;
  s->network.order = MessageOrder::kAny;
  if (evicts) {
    // The original is often on time, so the session is used and evicted first.
    // The late messages mostly keep their order.
    copies.link.stragglers = 500'000;
    copies.link.duplicate = 1'000'000;
    copies.link.delay.low = copies.link.delay.high * 2 / 3;
    Kv(s->cluster).sessions = 2;  // Reconcile leaves room for half the clients
  }
  s->faults.timeline.push_back(std::move(copies));
}

// Partial partitions: Alfatafta et al., "Toward a Generic Fault Tolerance
// Technique for Partial Network Partitioning", OSDI 2020.
void DrawGrowingPartition(Draw draw, Scenario* s) {
  const Design& design = DesignOf(*s);
  if (!draw.PercentChance(25) || !design.UsesConfigEpochs(*s) ||
      s->cluster.nodes < 3) {
    return;
  }
  const Nanos timeout = Kv(*s).replication.primary_backup.failover_timeout;
  const Nanos end = 2 * timeout + draw.Between(100, 500) * kMillisecond;
  const Target config = Target::Of(Role::kConfig);
  FaultSpec first = FaultWithDuration("creep", FaultKind::kLink, end);
  first.trigger.at = draw.FaultTime(s->run.length / 2);
  first.link.from = {Target::Of(Role::kLeader)};
  first.link.to = {config};
  first.link.loss = 1'000'000;
  s->faults.timeline.push_back(first);
  // Cuts more links at about the time of the failover.
  const auto cut = [&](Slice name, std::vector<Target> from,
                       std::vector<Target> to) {
    const Nanos after = draw.Between(timeout / 2, timeout * 5 / 4);
    FaultSpec next = FaultWithDuration(absl::StrCat("creep-", name),
                                       FaultKind::kLink, end - after);
    next.link.from = std::move(from);
    next.link.to = std::move(to);
    next.link.loss = 1'000'000;
    TriggerAfter(first, FaultTrigger::Kind::kFault, after, &next);
    s->faults.timeline.push_back(std::move(next));
  };
  std::vector<Target> with_config;
  std::vector<Target> without;
  for (std::uint32_t i = 1; i <= s->cluster.nodes; ++i) {
    (draw.PercentChance(40) ? with_config : without)
        .push_back(Target::Node(NodeId(i)));
  }
  if (with_config.empty() || without.empty()) return;
  cut("config", {config}, without);
  cut("in", with_config, without);
  cut("out", without, with_config);
}

void DrawResponsesToEarlierBoot(Draw draw, Scenario* s) {
  if (!draw.PercentChance(8) || s->cluster.nodes < 3) return;
  const auto node =
      Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
  const Nanos delay = draw.Between(100, 1200) * kMillisecond;
  const std::uint32_t restarts = draw.CountBetween(2, 3);
  FaultSpec last =
      FaultWithDuration("echo", FaultKind::kLink, delay * (restarts + 1));
  last.trigger.at = draw.FaultTime(s->run.length / 3);
  last.link.from = {Target::Of(Role::kOthers)};
  last.link.to = {node};
  last.link.delay = {delay, delay, 0};
  s->faults.timeline.push_back(last);
  for (std::uint32_t i = 1; i <= restarts; ++i) {
    FaultSpec restart =
        FaultWithDuration(absl::StrCat("echo-", i), FaultKind::kCrash,
                          draw.Between(1, 30) * kMillisecond);
    restart.nodes = {node};
    TriggerAfter(
        last,
        i == 1 ? FaultTrigger::Kind::kFault : FaultTrigger::Kind::kFaultEnd,
        draw.Between(delay / 2, delay), &restart);
    last = restart;
    s->faults.timeline.push_back(std::move(restart));
  }
}

// Single messages between nodes arrive after timeouts and elections, while the
// others are on time. An active fault waives availability, so this one covers
// only a part of the run.
void DrawStragglers(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(12);
  const Nanos length = s->run.length;
  FaultSpec fault = FaultWithDuration("stragglers", FaultKind::kLink,
                                      draw.Between(length / 4, length * 2 / 3));
  fault.trigger.at = draw.FaultTime(length / 2);
  fault.link.from = fault.link.to = {Target::Of(Role::kAll)};
  fault.link.delay = {0, draw.LogUniform(100 * kMillisecond, 2 * kSecond), 0};
  fault.link.stragglers = Ppm(draw.LogUniform(20'000, 400'000));
  if (!on) return;
  // On a FIFO link, a late message would hold up all that follow it.
  s->network.order = MessageOrder::kAny;
  s->faults.timeline.push_back(std::move(fault));
}

void AddLateTxnMessages(Draw draw, Scenario* s) {
  // Groups end an unfinished transaction after about a second, so delay longer.
  const Nanos delay = draw.Between(1200, 2500) * kMillisecond;
  // A transaction reads before it sends its parts. The reads are delayed too,
  // so the fault must last longer than `delay`.
  FaultSpec parts =
      FaultWithDuration("parts", FaultKind::kLink,
                        delay + draw.Between(400, 2000) * kMillisecond);
  parts.trigger.at = draw.FaultTime(s->run.length / 3);
  parts.link.from = {Target::Of(Role::kClients)};
  parts.link.to = {Target::Of(Role::kLeader)};
  parts.link.delay = {delay, delay + 200 * kMillisecond, 0};
  if (Kv(s->cluster).groups < 2 || s->workload.mix.transfer == 0) return;
  s->workload.timeout = 4 * kSecond;
  s->faults.timeline.push_back(std::move(parts));
}

void DrawLateTxnMessages(Draw draw, Scenario* s) {
  if (draw.PercentChance(25)) AddLateTxnMessages(draw, s);
}

void DrawStorageFileErrors(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(15);
  const auto node =
      Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
  FaultSpec error = FaultWithDuration("tables", FaultKind::kIoError,
                                      draw.Between(20, 500) * kMillisecond);
  error.trigger.at = draw.FaultTime(s->run.length * 3 / 4);
  error.nodes = {node};
  error.files = FileClass::kStorage;
  error.on.write = draw.PercentChance(50);
  error.on.names = draw.PercentChance(30);
  error.on.sync = !error.on.write || draw.PercentChance(50);
  error.errors = draw.CountBetween(1, 3);
  FaultSpec restart = FaultWithDuration("tables-restart", FaultKind::kCrash,
                                        draw.Between(5, 200) * kMillisecond);
  restart.nodes = {node};
  TriggerAfter(error, FaultTrigger::Kind::kFaultEnd,
               draw.Between(0, 200) * kMillisecond, &restart);
  if (!on) return;
  s->faults.timeline.push_back(std::move(error));
  s->faults.timeline.push_back(std::move(restart));
}

void DrawChainMemberIsolation(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(30);
  FaultSpec cut = FaultWithDuration("left-out", FaultKind::kPartition,
                                    draw.Between(1000, 3000) * kMillisecond);
  cut.partition.shape = PartitionShape::kIsolate;
  // Isolate the last node, which is the tail of the chain unless it is the
  // primary.
  cut.partition.isolate = {Target::Node(NodeId(s->cluster.nodes))};
  cut.partition.except = {Target::Of(Role::kClients)};
  cut.trigger.at = draw.FaultTime(s->run.length / 2);
  const DesignFacts& facts = DesignOf(*s).facts();
  const bool chain =
      facts.leader_changes && !facts.has_elections &&
      replication::IsChain(Kv(*s).replication.primary_backup.ship);
  if (!on || !chain) return;
  // Use lease reads, because the tail of a chain may answer them itself.
  s->workload.levels.read = {.kind = ReadLevelSpec::Kind::kLease};
  s->faults.timeline.push_back(std::move(cut));
}

void DrawTightLeases(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(12);
  constexpr Ppm kBounds[] = {1'000, 20'000, 100'000};
  const Ppm bound = draw.Of(kBounds);
  FaultSpec slow =
      FaultWithDuration("tight-slow", FaultKind::kClockDrift, s->run.length);
  slow.nodes = {Target::Of(Role::kLeader)};
  slow.rate = -static_cast<std::int64_t>(bound);
  slow.trigger.at = draw.FaultTime(s->run.length / 3);
  FaultSpec fast =
      FaultWithDuration("tight-fast", FaultKind::kClockDrift, s->run.length);
  fast.nodes = {Target::Of(Role::kOthers)};
  fast.rate = bound;
  TriggerAfter(slow, FaultTrigger::Kind::kFault, 0, &fast);
  FaultSpec cut = FaultWithDuration("tight", FaultKind::kPartition,
                                    draw.Between(400, 2000) * kMillisecond);
  cut.partition.shape = PartitionShape::kIsolate;
  cut.partition.isolate = {Target::Of(Role::kLeader)};
  cut.partition.except = {Target::Of(Role::kClients)};
  TriggerAfter(fast, FaultTrigger::Kind::kFault,
               draw.Between(100, 1000) * kMillisecond, &cut);
  const bool possible =
      DesignOf(*s).facts().leader_changes && s->cluster.nodes >= 3;
  if (!on || !possible) return;
  s->workload.levels.read = {.kind = ReadLevelSpec::Kind::kLease};
  s->workload.route = ClientRoute::kRandom;
  ReplicationSpec& replication = Kv(*s).replication;
  replication.raft.lease = replication.raft.election.low;
  replication.primary_backup.lease =
      replication.primary_backup.failover_timeout;
  for (const ReplicationModel model : AllModels()) {
    DesignOf(model).AllowForDrift(bound, &replication);
  }
  for (FaultSpec* fault : {&slow, &fast, &cut}) {
    s->faults.timeline.push_back(std::move(*fault));
  }
}

// The usual leases end before the config service has elected a new leader. With
// this lease, the new leader must respect a lease of its predecessor.
void DrawLongLease(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(50);
  const Nanos lease = draw.Between(6, 12) * 100 * kMillisecond;
  if (!on || s->cluster.config_service != ConfigServiceKind::kRaft ||
      s->workload.levels.read.kind != ReadLevelSpec::Kind::kLease) {
    return;
  }
  Kv(*s).replication.primary_backup.lease = lease;
}

void DrawSmallSegments(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(10);
  const std::uint64_t largest = draw.PowerOfTwoMultiple(1 * kKiB, 4 * kKiB);
  if (!on) return;
  Kv(*s).wal.sync = SyncPolicy::kEvery;
  Kv(*s).wal.segment = 16 * kKiB;
  if (!HasLargeState(s->workload)) s->workload.values = {512, largest};
  s->workload.mix.put = 80;
}

void DrawRollbackJournal(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(4);
  constexpr JournalMode kModes[] = {
      JournalMode::kDelete, JournalMode::kTruncate, JournalMode::kPersist};
  const JournalMode mode = draw.Of(kModes);
  if (!on) return;
  Kv(*s).storage.engine = "sqlite";
  Kv(*s).storage.sqlite.journal_mode = mode;
}

// ../site_targeting.h replaces this trigger and the next by sites that the run
// reaches.
void DrawSiteFaults(Draw draw, Scenario* s) {
  const std::uint32_t count =
      draw.PercentChance(20) ? draw.CountBetween(1, 3) : 0;
  constexpr FaultKind kKinds[] = {FaultKind::kPowerLoss, FaultKind::kCrash,
                                  FaultKind::kStall, FaultKind::kStall,
                                  FaultKind::kStall};
  for (std::uint32_t i = 1; i <= count; ++i) {
    const FaultKind kind = draw.Of(kKinds);
    const Nanos from = draw.FaultTime(s->run.length * 3 / 4);
    for (FaultSpec& fault :
         DrawFaultAtSync(&draw, absl::StrCat(kTriggeredFaultPrefix, "site-", i),
                         kind, from, *s)) {
      s->faults.timeline.push_back(std::move(fault));
    }
  }
}

// Random errors almost always hit the log, because it has most of the calls.
// ../site_targeting.h gives this error any call that the run makes, however
// rare.
void DrawErrorsAtRareSites(Draw draw, Scenario* s) {
  if (!draw.PercentChance(15)) return;
  // The node recovers from its disk, and may then need a snapshot.
  const Nanos down = draw.LogUniform(5 * kMillisecond, 600 * kMillisecond);
  FaultSpec restart = FaultWithDuration(
      "cold-restart",
      draw.PercentChance(50) ? FaultKind::kCrash : FaultKind::kPowerLoss, down);
  restart.nodes = {
      Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)))};
  restart.trigger.kind = FaultTrigger::Kind::kEvent;
  restart.trigger.event = FaultEvent::kWriteAcked;
  restart.trigger.from = kWarmUpTime;
  restart.trigger.count = draw.CountBetween(1, 20);
  s->faults.timeline.push_back(std::move(restart));
  const Nanos from = draw.FaultTime(s->run.length * 3 / 4);
  for (FaultSpec& fault :
       DrawFaultAtSync(&draw, absl::StrCat(kTriggeredFaultPrefix, "cold"),
                       FaultKind::kIoError, from, *s)) {
    s->faults.timeline.push_back(std::move(fault));
  }
  // Old keys that are rarely used: nothing writes them again if the error loses
  // them, and they are in no cache.
  WorkloadSpec& load = s->workload;
  const std::uint64_t keys = draw.CountBetween(64, 150);
  if (draw.PercentChance(30) || load.keys.count >= keys) return;
  load.keys = {keys, {KeyDistribution::Kind::kZipf, 900'000}};
  load.values.high =
      std::clamp<std::uint64_t>(256, load.values.low, load.values.high);
  load.preload = true;
}

void DrawReadOnlyRemount(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(4);
  FaultSpec error = FaultWithDuration("read-only", FaultKind::kIoError,
                                      draw.Between(100, 1000) * kMillisecond);
  error.trigger.at = draw.FaultTime(s->run.length * 3 / 4);
  error.nodes = {Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)))};
  error.on.journal = true;
  if (on) s->faults.timeline.push_back(std::move(error));
}

void DrawHeldMessages(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(10);
  FaultSpec held =
      FaultWithDuration("held", FaultKind::kLink,
                        draw.LogUniform(2 * kMillisecond, 60 * kMillisecond));
  held.trigger.kind = FaultTrigger::Kind::kMark;
  held.trigger.mark = Mark::kStorageCheckpoint;
  held.trigger.node = Target::Of(Role::kAny);
  held.link.from = {Target::Of(Role::kTriggerNode)};
  held.link.to = {Target::Of(Role::kOthers)};
  const Nanos delay = draw.LogUniform(100 * kMillisecond, 3 * kSecond);
  held.link.delay = {delay, delay, 0};
  if (!on) return;
  s->network.order = MessageOrder::kAny;
  s->faults.timeline.push_back(std::move(held));
}

// FitLoad lowers only the usual rate, so the burst often exceeds the capacity.
// Only clients that do not wait for responses can overload a cluster.
void DrawBurst(Draw draw, Scenario* s) {
  const bool on = draw.PercentChance(8);
  const Nanos length = draw.Between(100, 1000) * kMillisecond;
  const LoadChange burst{.at = draw.FaultTime(s->run.length / 2),
                         .load = draw.CountBetween(3, 12) * Ppm{1'000'000},
                         .duration = std::min(length, s->run.length / 2)};
  const std::uint64_t rate = draw.CountBetween(2, 6) * 50u;
  if (!on) return;
  s->workload.changes = {burst};
  s->workload.pace = {
      .kind = PaceSpec::Kind::kOpen, .think_time = {0, 0}, .per_second = rate};
}

struct Situation {
  void (*draw)(Draw, Scenario*);
  // The number of its random stream. The nemesis uses the lower numbers.
  std::uint64_t stream;
  FaultOrigin origin = FaultOrigin::kOther;
};

// The order matters, because a situation sees what earlier ones have changed.
constexpr Situation kSituations[] = {
    {DrawLateResponses, 2000},
    {DrawClientPauses, 2001},
    {DrawQuietPhase, 2002},
    {DrawBridgeRestart, 2003},
    {DrawUpgrade, 2011},
    {DrawRollingFailures, 2004, FaultOrigin::kRollingFailures},
    {DrawSlowWork, 2005},
    {DrawSlowCpu, 2019},
    {DrawSuspectedNodeRestart, 2020},
    {DrawOldLeaderRejoin, 2006, FaultOrigin::kOldLeaderRejoin},
    {DrawFollowerRejoinAtFailover, 2007},
    {DrawAmnesia, 2008},
    {DrawFaultDuringChange, 2009},
    {DrawLostRepliesDuringMove, 2016},
    {DrawLateDuplicates, 2017},
    {DrawLateTxnMessages, 2018},
    {DrawStorageFileErrors, 2010},
    {DrawChainMemberIsolation, 2012, FaultOrigin::kChainMemberIsolation},
    {DrawTightLeases, 2013},
    {DrawSmallSegments, 2014},
    {DrawRollbackJournal, 2015},
    {DrawLongLease, 2021},
    {DrawStragglers, 2030},
    {DrawSiteFaults, 2031},
    {DrawHeldMessages, 2032},
    {DrawBurst, 2033},
    {DrawGrowingPartition, 2034},
    {DrawResponsesToEarlierBoot, 2035},
    {DrawErrorsAtRareSites, 2036},
    {DrawReadOnlyRemount, 2037}};

}  // namespace

void StageLateResponses(std::uint64_t seed, Scenario* scenario) {
  DisableRandomFaults(scenario);
  AddLateResponses(DrawForStagedFaults(seed), scenario);
}

void StageLateTxnMessages(std::uint64_t seed, Scenario* scenario) {
  DisableRandomFaults(scenario);
  AddLateTxnMessages(DrawForStagedFaults(seed), scenario);
}

void DrawSituations(std::uint64_t seed, Scenario* scenario,
                    FaultOrigins* origins) {
  for (const Situation& situation : kSituations) {
    origins->Track(situation.origin, *scenario, [&] {
      situation.draw(Draw(seed, SwarmGroup::kTriggeredFaults, situation.stream),
                     scenario);
    });
  }
}

}  // namespace wringer::sim::swarm

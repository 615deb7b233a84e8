#include "tests/sim/scenario/random_scenario.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

class Draw {
 public:
  explicit Draw(RandomStream* random) : random_(*random) {}

  std::int64_t In(std::int64_t low, std::int64_t high) {
    return random_.Between(low, high);
  }
  std::uint32_t Small(std::uint32_t low, std::uint32_t high) {
    return static_cast<std::uint32_t>(In(low, high));
  }
  // Sizes and times over many orders of magnitude.
  std::int64_t Wide(std::int64_t low, std::int64_t high) {
    const std::int64_t cut = In(0, 40);
    return low + In(0, (high - low) >> cut);
  }
  bool Coin() { return random_.Chance(500'000); }
  Ppm Share() { return Small(0, kAlwaysPpm); }
  template <typename E>
  E Any() {
    E out{};
    do {
      out = static_cast<E>(random_.Below(
          static_cast<std::uint64_t>(NamesOf<E>().choices.size())));
    } while (!NamesOf<E>().at(static_cast<std::size_t>(out)).implemented);
    return out;
  }
  template <typename T>
  Range<T> RangeIn(std::int64_t low, std::int64_t high) {
    std::int64_t a = Wide(low, high);
    std::int64_t b = Coin() ? a : In(low, high);
    if (a > b) {
      std::swap(a, b);
    }
    return {static_cast<T>(a), static_cast<T>(b)};
  }
  Delay AnyDelay() {
    const NanosRange range = RangeIn<Nanos>(0, kSecond);
    const Nanos tail = Coin() ? Wide(0, kSecond) : 0;
    return {range.low, range.high, tail};
  }
  std::string Text() {
    constexpr Slice kBits[] = {"a",  " ",  "\"", "\\", "\n",   "\t", "é",
                               "\r", "\'", "#",  "=",  "\x01", "]",  "\"\"\""};
    std::string out;
    for (std::int64_t n = In(0, 12); n > 0; --n) {
      absl::StrAppend(&out, kBits[random_.Below(14)]);
    }
    return out;
  }
  template <typename T>
  T Flags() {
    T out{};
    for (const auto& one : FlagsOf<T>().flags) out.*one.flag = Coin();
    return out;
  }

 private:
  RandomStream& random_;
};

Target AnyReplica(Draw* d, const Scenario& s) {
  constexpr Role kRoles[] = {Role::kLeader, Role::kFollowers, Role::kAny,
                             Role::kMinority, Role::kAll};
  return d->Coin() ? Target::Node(NodeId{d->Small(1, s.cluster.nodes)})
                   : Target::Of(kRoles[d->In(0, 4)]);
}

void DrawDesign(Draw* d, Scenario* s) {
  s->cluster.nodes = d->Small(3, 9);
  s->cluster.config_service =
      d->Coin() ? ConfigServiceKind::kScripted : ConfigServiceKind::kRaft;
  s->cluster.config_nodes = d->Small(1, 9);
  if (d->Coin()) {
    s->cluster.zones = {{"east", {NodeId{1}, NodeId{3}}}, {"we.st", {}}};
  }
  Kv(*s).storage.memory.checkpoint_every =
      static_cast<std::uint64_t>(d->Wide(4096, 1 << 30));
  Kv(*s).wal.sync = d->Coin() ? SyncPolicy::kEvery : SyncPolicy::kGroup;
  Kv(*s).wal.delay = d->Wide(0, kSecond);
  Kv(*s).wal.gather = d->Coin();
  Kv(*s).wal.prefill = static_cast<std::uint64_t>(d->Wide(0, 1 << 20));
  Kv(*s).wal.segment = static_cast<std::uint64_t>(d->Wide(16384, 1 << 30));
  Kv(*s).replication.model =
      d->Coin() ? ReplicationModel::kPrimaryBackup : ReplicationModel::kRaft;
  PrimaryBackupOptions& pb = Kv(*s).replication.primary_backup;
  pb.ack = d->Any<AckRule>();
  pb.k = d->Small(1, s->cluster.nodes - 1);
  pb.acked_by = d->Any<AckedBy>();
  pb.ship = d->Any<ShipTopology>();
  pb.visible = d->Any<Visibility>();
  pb.degrade = d->Any<DegradeRule>();
  pb.failover = d->Any<FailoverRule>();
  pb.heartbeat = d->Wide(1, 400 * kMillisecond);
  pb.primary = NodeId{d->Small(1, s->cluster.nodes)};
  RaftOptions& raft = Kv(*s).replication.raft;
  raft.election = d->RangeIn<Nanos>(120 * kMillisecond, 5 * kSecond);
  raft.heartbeat = d->Wide(1, 100 * kMillisecond);
  raft.pre_vote = d->Coin();
  raft.thrifty = d->Wide(0, 10 * kMillisecond);
  raft.snapshot_every = static_cast<std::uint64_t>(d->Wide(0, 1'000'000));
  raft.drift_bound = d->Small(0, 500'000);
  raft.on_corrupt_entry = d->Any<CorruptEntryRule>();
  Kv(*s).replication.quorum.versions = d->Any<VersionScheme>();
  Kv(*s).replication.quorum.repair = d->Any<RepairRule>();
  Kv(*s).replication.quorum.anti_entropy = d->Wide(0, 3600 * kSecond);
  pb.drift_bound = d->Small(0, 400'000);
  if (replication::IsChain(pb.ship)) {
    pb.ack = AckRule::kSync;
    pb.visible = Visibility::kAfterAck;
    pb.degrade = DegradeRule::kBlock;
  }
  // Only a config service can make the in-sync set smaller.
  if (pb.degrade == DegradeRule::kShrink && !UsesConfigService(pb)) {
    pb.degrade = DegradeRule::kBlock;
  }
  // Detectors that the model uses.
  if (pb.failover == FailoverRule::kUnfenced ||
      Kv(*s).replication.model != ReplicationModel::kPrimaryBackup) {
    Kv(*s).replication.detector.kind = d->Any<DetectorKind>();
  } else if (pb.failover == FailoverRule::kFenced) {
    Kv(*s).replication.detector.kind = DetectorKind::kPhi;
  }
  Kv(*s).replication.detector.interval = d->Wide(1, kSecond);
}

void DrawWorld(Draw* d, Scenario* s) {
  s->network.profile = d->Any<NetworkProfile>();
  s->network.order = MessageOrder::kAny;
  s->network.quality = {.latency = d->AnyDelay(),
                        .loss = d->Share(),
                        .duplicate = d->Share(),
                        .reorder = d->Share(),
                        .reorder_by = d->Wide(0, kSecond),
                        .bandwidth = static_cast<std::uint64_t>(
                            d->Wide(0, std::int64_t{1} << 40))};
  if (d->Coin()) {
    LinkSpec link;
    link.between = {Target::Node(NodeId{1}), Target::Of(Role::kClients)};
    link.latency = d->AnyDelay();
    link.bandwidth = 0;
    LinkSpec one_way;
    one_way.from = {Target::Node(NodeId{1}), Target::Node(NodeId{2})};
    one_way.to = {Target::Of(Role::kAll)};
    one_way.loss = d->Share();
    s->network.links = {link, one_way};
  }
  s->disk.device = d->Any<DiskDevice>();
  if (d->Coin()) s->disk.flush = NanosRange{kMillisecond, kSecond};
  s->disk.file_system = d->Any<FileSystemProfile>();
  s->disk.capacity =
      static_cast<std::uint64_t>(d->Wide(1 << 20, std::int64_t{1} << 42));
  s->disk.sector = d->Coin() ? 512 : 4096;
  s->disk.torn_writes = d->Coin() ? 0 : std::uint64_t{512} << d->In(0, 3);
  if (s->disk.torn_writes > 0) {
    s->disk.torn_garbage = d->Share();
    s->disk.neighbour_damage = d->Coin();
  }
  s->disk.after_fsync_error = d->Any<AfterFsyncError>();
  s->clocks.offset = d->RangeIn<Nanos>(-kSecond, kSecond);
  s->clocks.drift = d->RangeIn<std::int64_t>(-500'000, 500'000);
  Kv(*s).overload.protection = d->Coin();
  s->cpu = {d->Wide(0, kSecond), d->Wide(0, kSecond), d->Wide(0, kSecond)};
}

void DrawScript(Draw* d, WorkloadSpec* w) {
  const std::uint32_t count = d->Small(0, 5);
  for (std::uint32_t i = 1; i <= count; ++i) {
    ScriptedOp op;
    op.id = i * 3;
    op.client = d->Small(1, w->clients);
    op.at = d->Wide(0, kSecond);
    op.kind = d->Coin() ? ScriptKind::kPut : ScriptKind::kDelete;
    op.key = static_cast<std::uint64_t>(
        d->Wide(0, static_cast<std::int64_t>(w->keys.count) - 1));
    op.value = d->Small(8, 1 << 20);
    w->script.push_back(op);
  }
}

void DrawWorkload(Draw* d, Scenario* s) {
  WorkloadSpec& w = s->workload;
  w.clients = d->Small(1, 64);
  w.keys.count = static_cast<std::uint64_t>(d->Wide(1, 1'000'000));
  if (d->Coin()) {
    w.keys.pick = {KeyDistribution::Kind::kZipf, d->Small(1, 9'999'999)};
  } else if (d->Coin()) {
    w.keys.pick.kind = KeyDistribution::Kind::kAscending;
  }
  w.values = d->RangeIn<std::uint64_t>(8, 1 << 20);
  w.mix = {d->Small(1, 99), d->Small(0, 99), d->Small(0, 99), d->Small(0, 99),
           d->Small(0, 99)};
  w.records = d->Small(0, 1) == 1;
  if (d->Coin()) {
    w.pace = {PaceSpec::Kind::kOpen,
              {0, 0},
              static_cast<std::uint64_t>(d->Wide(1, 10'000'000))};
  } else {
    w.pace.think_time = d->RangeIn<Nanos>(0, kSecond);
  }
  if (d->Coin()) {
    w.levels.read = {ReadLevelSpec::Kind::kBounded, d->Wide(1, kSecond)};
  }
  w.route = d->Any<ClientRoute>();
  w.through = d->Any<ClientPath>();
  if (w.through == ClientPath::kResp) {
    w.mix.cas = w.mix.scan = 0;
    w.records = false;
  }
  w.timeout = d->Wide(kMicrosecond, kSecond);
  w.backoff = d->RangeIn<Nanos>(0, kSecond);
  w.preload = d->Coin();
  if (d->Coin()) {
    w.operations = static_cast<std::uint64_t>(d->Wide(1, 1'000'000));
  } else {
    DrawScript(d, &w);
  }
}

// A fault that hits no call is a mistake.
IoCalls SomeCalls(Draw* d) {
  IoCalls calls = d->Flags<IoCalls>();
  if (!calls.read && !calls.write) calls.sync = true;
  calls.journal = calls.write_back = false;
  return calls;
}

void DrawDiskParameters(Draw* d, const Scenario& s, FaultSpec* f) {
  switch (f->kind) {
    case FaultKind::kDiskFull:
      f->spare = static_cast<std::uint64_t>(
          d->Wide(0, static_cast<std::int64_t>(s.disk.capacity) - 1));
      break;
    case FaultKind::kIoError:
      f->on = SomeCalls(d);
      f->errors = d->Small(0, 9);
      f->files = d->Any<FileClass>();
      f->on.journal = f->files == FileClass::kAny && d->Coin();
      f->on.write_back = d->Coin();
      break;
    case FaultKind::kIoHang:
      f->on = SomeCalls(d);
      f->files = d->Any<FileClass>();
      break;
    case FaultKind::kSlowCpu:
    case FaultKind::kSlowDisk:
      f->factor = d->Small(2, 1000);
      break;
    case FaultKind::kLostWrite:
      f->writes = d->Small(0, 9);
      f->misdirected = d->Coin();
      f->files = d->Any<FileClass>();
      break;
    case FaultKind::kMisdirectedRead:
      f->reads = d->Small(0, 9);
      f->sticky = d->Coin();
      f->files = d->Any<FileClass>();
      break;
    case FaultKind::kOldDisk:
      f->duration = d->RangeIn<Nanos>(1, kSecond);
      f->snapshot = d->Coin();
      break;
    case FaultKind::kBadSector:
      f->files = d->Any<FileClass>();
      break;
    case FaultKind::kBitRot:
      f->bits = d->RangeIn<std::uint64_t>(1, 4096);
      break;
    default:
      break;
  }
}

void DrawParameters(Draw* d, const Scenario& s, FaultSpec* f) {
  switch (f->kind) {
    case FaultKind::kPartition:
      f->nodes.clear();
      f->partition.shape = d->Any<FaultKind>() < FaultKind::kLink
                               ? PartitionShape::kIsolate
                               : PartitionShape::kSides;
      if (f->partition.shape == PartitionShape::kIsolate) {
        f->partition.isolate = {AnyReplica(d, s)};
        if (d->Coin()) f->partition.except = {Target::Of(Role::kConfig)};
      } else {
        f->partition.sides = {{Target::Of(Role::kLeader)},
                              {Target::Of(Role::kOthers)}};
      }
      break;
    case FaultKind::kLink:
      f->nodes.clear();
      f->link.from = {AnyReplica(d, s)};
      f->link.to = {Target::Node(NodeId{1}), Target::Node(NodeId{2})};
      f->link.delay = d->AnyDelay();
      f->link.hold = true;
      f->link.bandwidth = static_cast<std::uint64_t>(d->Wide(0, 1 << 30));
      break;
    case FaultKind::kPowerLoss:
    case FaultKind::kOsCrash:
      f->keep = d->Share();
      break;
    case FaultKind::kClockStep:
      f->by = d->In(-kSecond, kSecond);
      break;
    case FaultKind::kClockDrift:
      f->rate = d->In(-500'000, 500'000);
      break;
    case FaultKind::kHeal:
      f->nodes.clear();
      if (d->Coin()) {
        f->faults = {"f0"};
      }
      break;
    case FaultKind::kMembership:
      f->membership_action = d->Any<MembershipAction>();
      break;
    default:
      DrawDiskParameters(d, s, f);
      break;
  }
}

void DrawTrigger(Draw* d, const Scenario& s, FaultTrigger* t) {
  switch (d->In(0, 4)) {
    case 0:
      t->kind = FaultTrigger::Kind::kMark;
      t->mark = static_cast<Mark>(
          d->In(0, static_cast<std::int64_t>(kMarkCount) - 1));
      break;
    case 1:
      t->kind = FaultTrigger::Kind::kEvent;
      t->event = d->Any<FaultEvent>();
      break;
    case 2:
      t->kind = d->Coin() ? FaultTrigger::Kind::kFault
                          : FaultTrigger::Kind::kFaultEnd;
      t->fault = "f0";
      break;
    case 3:
      t->kind = FaultTrigger::Kind::kRole;
      t->role = d->Coin() ? Role::kLeader : Role::kFollowers;
      break;
    default:
      t->at = d->Wide(0, s.run.length - 1);
      return;
  }
  const bool once = t->kind == FaultTrigger::Kind::kFault ||
                    t->kind == FaultTrigger::Kind::kFaultEnd;
  t->count = once ? 1 : d->Small(1, 9);
  t->after = d->Wide(0, kSecond);
  if (d->Coin()) {
    t->node = Target::Node(NodeId{d->Small(1, s.cluster.nodes)});
  }
}

void DrawFaults(Draw* d, Scenario* s) {
  FaultSpec first;
  first.id = "f0";
  first.trigger.at = 0;
  first.kind = FaultKind::kHeal;
  s->faults.timeline.push_back(first);
  for (std::int64_t n = d->In(0, 6); n > 0; --n) {
    FaultSpec f;
    f.id = absl::StrCat("f", s->faults.timeline.size());
    do {
      f.kind = d->Any<FaultKind>();
      if (InfoOf(f.kind).needs_guests) f.kind = FaultKind::kCrash;
    } while (f.kind == FaultKind::kConfig || IsShardFault(f.kind) ||
             (f.kind == FaultKind::kMembership &&
              Kv(*s).replication.model != ReplicationModel::kRaft));
    DrawTrigger(d, *s, &f.trigger);
    if (f.kind < FaultKind::kClockStep && d->Coin()) {
      f.duration = d->RangeIn<Nanos>(1, kSecond);
    }
    f.nodes = {AnyReplica(d, *s)};
    DrawParameters(d, *s, &f);
    // Roles only: a named node could be hit while it is down already.
    for (Target& target : f.nodes) {
      target =
          target.kind == Target::Kind::kNode ? Target::Of(Role::kAny) : target;
    }
    s->faults.timeline.push_back(std::move(f));
  }
  if (d->Coin()) {
    RandomFaultsSpec& r = s->faults.random.emplace();
    r.gap = d->RangeIn<Nanos>(s->run.length / 1'000'000 + 1, kSecond);
    r.at_most = {{false, 9}, 100, 9};
    r.crash = {d->Small(1, 9), d->RangeIn<Nanos>(0, kSecond)};
    r.partition.shapes = d->Flags<PartitionShapes>();
    r.link.delay = d->AnyDelay();
    r.io_error.on = d->Flags<IoCalls>();
    r.io_hang.on = SomeCalls(d);
    r.clock_step.by = d->RangeIn<Nanos>(-kSecond, kSecond);
    r.clock_drift.rate = d->RangeIn<std::int64_t>(-500'000, 500'000);
    r.bit_rot.bits = d->RangeIn<std::uint64_t>(1, 4096);
    r.lost_write.writes = d->RangeIn<std::uint64_t>(1, 99);
    r.lost_write.misdirected = d->Share();
    r.misdirected_read.reads = d->RangeIn<std::uint64_t>(1, 99);
    r.misdirected_read.sticky = d->Share();
  }
}

void DrawExpectations(Draw* d, Scenario* s) {
  ExpectSpec& e = s->expect;
  if (d->Coin()) {
    e.consistency = d->Any<Consistency>();
    e.lost_acks = d->Small(0, 9);
    e.latency.p99 = d->Wide(0, kSecond);
  } else {
    e.violation = "safety/lost-ack";
  }
  e.sessions = d->Flags<SessionGuarantees>();
  if (d->Coin()) {
    if (DesignOf(*s).ReplicationFactor(*s) > 1) {
      e.converges = d->Wide(0, s->run.settle);
    }
    e.staleness = d->Wide(0, kSecond);
    e.marks = {Mark::kWalTornTail};
    e.availability.min = d->Share();
    e.availability.window = d->Wide(kMillisecond, s->run.length);
    e.availability.outside_faults = d->Coin();
    e.write_outage = d->Wide(0, s->run.length - 1);
    s->fuzz = FuzzSpec{{"workload"}, {FaultKind::kWipe}};
  }
  if (d->Coin()) {
    s->matrix = MatrixSpec{{{"cluster.nodes", {"3", "5"}},
                            {"wal.sync", {"\"every\"", "\"group\""}}},
                           {},
                           d->Small(1, 99),
                           {{"wal.sync", "\"every\""}},
                           {"linearizable", "write_p99<10ms"},
                           {"throughput"}};
  }
  if (d->Coin()) {
    s->capsule = CapsuleSpec{.format = 1,
                             .build = d->Text(),
                             .faults = d->Small(0, 99),
                             .operations = d->Small(0, 99),
                             .digest = d->Text(),
                             .events = d->Small(0, 99),
                             .violation = d->Text(),
                             .fingerprint = d->Text(),
                             .summary = d->Text(),
                             .at = d->Wide(0, kSecond),
                             .checkpoints = {"1.2.3", "4.5.6"}};
  }
  if (s->capsule && d->Coin()) {
    s->capsule->signature = {
        "liveness/halt", d->Small(0, 9), d->Text(), {}, d->Text()};
    s->capsule->shrunk_from = {~std::uint64_t{0} >> d->Small(0, 1), 1, 2, true};
  }
  if (!e.violation && d->Coin()) {
    s->regression =
        RegressionSpec{"safety/stale-read", d->Text(), d->Text(), {"a.toml"}};
    s->known = KnownFailuresSpec{
        d->Text(), 150'000, {{.rule = "safety/stale-read", .name = d->Text()}}};
  }
}

}  // namespace

Scenario DrawScenario(RandomStream* random) {
  Draw d(random);
  Scenario s;
  s.name = d.Text();
  s.about = d.Text();
  if (d.Coin()) {
    s.tags = {"a", "b-c"};
    s.mutants = {Mutant::kWalAckBeforeSync};
    s.seed = random->Next();
  }
  s.run.length = d.Wide(2 * kSecond, 100 * kSecond);
  s.run.settle = d.Wide(0, 100 * kSecond);
  DrawDesign(&d, &s);
  DrawWorld(&d, &s);
  DrawWorkload(&d, &s);
  DrawFaults(&d, &s);
  DrawExpectations(&d, &s);
  return s;
}

}  // namespace wringer::sim

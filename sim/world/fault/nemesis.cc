#include "sim/world/fault/nemesis.h"

#include <algorithm>
#include <array>
#include <limits>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "sim/scenario/names.h"
#include "sim/scenario/random_kinds.h"

namespace wringer::sim {
namespace {

// A kind of fault that the nemesis may draw, and its options.
struct Family {
  FaultKind kind;
  const RandomFault* common;
};

std::vector<Family> FamiliesOf(const RandomFaultsSpec& spec) {
  std::vector<Family> families;
  for (const auto& [kind, common] : RandomKindsOf(&spec)) {
    families.push_back({kind, common});
  }
  return families;
}

bool MayStopNodes(FaultKind kind) {
  return InfoOf(kind).resulting_state != NodeState::kRunning;
}

// An old disk counts as a wipe, because the node also loses data that it has
// acknowledged.
bool LosesAcknowledgedData(FaultKind kind) {
  return kind == FaultKind::kWipe || kind == FaultKind::kOldDisk;
}

// BeginOf and EndOf require that the fault has a fixed time.
Nanos BeginOf(const FaultSpec& fault) {
  return fault.trigger.at + fault.trigger.after;
}
Nanos EndOf(const FaultSpec& fault) {
  return fault.duration ? BeginOf(fault) + fault.duration->high
                        : std::numeric_limits<Nanos>::max();
}

// Like EndOf, but one of the `heals` may end the fault earlier.
Nanos HealedEndOf(const FaultSpec& fault, const std::vector<FaultSpec>& heals) {
  Nanos end = EndOf(fault);
  for (const FaultSpec& heal : heals) {
    const bool names =
        heal.faults.empty() || absl::c_linear_search(heal.faults, fault.id);
    if (names && BeginOf(heal) > BeginOf(fault))
      end = std::min(end, BeginOf(heal));
  }
  return end;
}

// How much one fault counts toward a limit in `at_most`. For example, it keeps
// `count` nodes down from `begin` to `end`, both included.
struct LimitUse {
  Nanos begin;
  Nanos end;
  std::size_t count;
};

// The greatest sum of the `uses` at one time while `fault` is in force.
std::size_t PeakUseDuring(const FaultSpec& fault,
                          const std::vector<LimitUse>& uses) {
  std::vector<LimitUse> overlapping;
  for (const LimitUse& use : uses) {
    if (use.begin <= EndOf(fault) && use.end >= BeginOf(fault))
      overlapping.push_back(use);
  }
  std::size_t most = 0;
  for (const LimitUse& one : overlapping) {
    // The sum grows only when a use begins.
    std::size_t sum = 0;
    for (const LimitUse& use : overlapping) {
      if (use.begin <= one.begin && one.begin <= use.end) sum += use.count;
    }
    most = std::max(most, sum);
  }
  return most;
}

Nanos DrawIn(const NanosRange& range, RandomStream* random) {
  return random->Between(range.low, range.high);
}

std::uint64_t DrawIn(const CountRange& range, RandomStream* random) {
  return range.low + random->Below(range.high - range.low + 1);
}

// Returns a bound of the range that is not 0. Used if a clock fault has drawn
// the value 0, which would have no effect.
template <typename T>
T NonZeroBound(const Range<T>& range) {
  return range.high != 0 ? range.high : range.low;
}

class Nemesis {
 public:
  Nemesis(const RandomFaultsSpec& spec, const NemesisInput& input)
      : spec_(spec), input_(input), families_(FamiliesOf(spec)) {
    const auto count = static_cast<std::uint32_t>(input.replicas.size());
    down_limit_ =
        spec.at_most.down.minority ? (count - 1) / 2 : spec.at_most.down.count;
  }

  void CountTimelineFaults(const std::vector<FaultSpec>& timeline) {
    std::vector<FaultSpec> heals;
    for (const FaultSpec& fault : timeline) {
      const bool timed = fault.trigger.kind == FaultTrigger::Kind::kAt;
      if (timed && fault.kind == FaultKind::kHeal) heals.push_back(fault);
    }
    for (const FaultSpec& fault : timeline)
      Count(fault, HealedEndOf(fault, heals));
  }

  std::vector<FaultSpec> Draw() {
    const Nanos until =
        std::min(spec_.until.value_or(input_.run_length), input_.run_length);
    const Random gaps(input_.seed, PurposeId("nemesis.gap"));
    Nanos at = spec_.from;
    for (std::uint64_t slot = 0;; ++slot) {
      RandomDraw draw = gaps.At(slot);
      const Nanos gap = draw.Between(spec_.gap.low, spec_.gap.high);
      at += std::max<Nanos>(gap, 1);
      if (at >= until) break;
      const Family* family = ChooseFamily(slot);
      if (family == nullptr) break;
      FaultSpec fault = DrawFault(*family, slot, at);
      if (!Allowed(fault)) continue;
      Count(fault, EndOf(fault));
      result_.push_back(std::move(fault));
    }
    return std::move(result_);
  }

 private:
  // Chooses a kind for the fault with the index `slot`, in proportion to the
  // weights. Each kind draws an exponentially distributed `wait`; the least
  // wait / weight wins.
  const Family* ChooseFamily(std::uint64_t slot) const {
    const Family* winner = nullptr;
    std::uint64_t best = 0;
    for (const Family& family : families_) {
      if (family.common->weight == 0) continue;
      const Random pick(input_.seed, PurposeId("nemesis.pick"),
                        static_cast<std::uint64_t>(family.kind));
      const std::uint64_t wait = ExponentialQuantile32(pick.At(slot).Next());
      // Compares wait / weight with that of the winner, without the division.
      if (winner == nullptr ||
          static_cast<unsigned __int128>(wait) * winner->common->weight <
              static_cast<unsigned __int128>(best) * family.common->weight) {
        winner = &family;
        best = wait;
      }
    }
    return winner;
  }

  FaultSpec DrawFault(const Family& family, std::uint64_t slot, Nanos at) {
    RandomStream random(input_.seed, PurposeId("nemesis.fault"),
                        static_cast<std::uint64_t>(family.kind), slot);
    FaultSpec fault;
    fault.id = absl::StrCat(NameOf(family.kind), "-r", slot);
    fault.kind = family.kind;
    fault.optional = true;
    fault.trigger.kind = FaultTrigger::Kind::kAt;
    fault.trigger.at = at;
    const Nanos length = DrawIn(family.common->duration, &random);
    fault.duration = NanosRange{length, length};
    if (family.kind == FaultKind::kPartition) {
      DrawPartition(&random, &fault.partition);
    } else if (family.kind == FaultKind::kLink) {
      DrawLink(&random, &fault.link);
    } else {
      fault.nodes = {Victim(&random)};
      MaybeTargetConfigNode(slot, &fault);
      DrawParameters(&random, &fault);
    }
    return fault;
  }

  // A third of the faults are aimed at the node that leads when they fire,
  // because most bugs are in the leader. The others hit a random node.
  Target Victim(RandomStream* random) const {
    const bool leader = random->Below(3) == 0;
    const NodeId node = OneReplica(random);
    return leader && input_.has_leader ? Target::Of(Role::kLeader)
                                       : Target::Node(node);
  }

  // With probability `spec_.config`, redirects the fault to a config node. Uses
  // a separate random stream, so that other draws do not change.
  void MaybeTargetConfigNode(std::uint64_t slot, FaultSpec* fault) const {
    if (spec_.config == 0 || input_.config_nodes.empty()) return;
    RandomStream random(input_.seed, PurposeId("nemesis.config"),
                        static_cast<std::uint64_t>(fault->kind), slot);
    if (!random.Chance(spec_.config)) return;
    const bool leader = random.Below(2) == 0;
    const std::uint64_t i = random.Below(input_.config_nodes.size());
    const NodeId node = input_.config_nodes[static_cast<std::size_t>(i)];
    fault->nodes = {leader ? Target::Of(Role::kConfigLeader)
                           : Target::Node(node)};
  }

  NodeId OneReplica(RandomStream* random) const {
    const std::uint64_t i = random->Below(input_.replicas.size());
    return input_.replicas[static_cast<std::size_t>(i)];
  }

  void DrawPartition(RandomStream* random, PartitionParams* partition) const {
    enum Shape { kIsolateOne, kHalves, kBridge, kOneWay };
    const PartitionShapes& allowed = spec_.partition.shapes;
    std::vector<Shape> shapes;
    if (allowed.isolate_one) shapes.push_back(kIsolateOne);
    if (allowed.halves) shapes.push_back(kHalves);
    if (allowed.bridge && input_.replicas.size() > 2) shapes.push_back(kBridge);
    if (allowed.one_way) shapes.push_back(kOneWay);
    if (shapes.empty()) shapes.push_back(kIsolateOne);
    const Shape shape = shapes[random->Below(shapes.size())];
    const Target victim = Victim(random);
    const std::vector<NodeId> order = Shuffled(random);
    const std::size_t half = order.size() / 2;
    switch (shape) {
      case kIsolateOne:
        partition->shape = PartitionShape::kIsolate;
        partition->isolate = {victim};
        break;
      case kHalves:
        partition->shape = PartitionShape::kSides;
        partition->sides = {Targets(order, 0, half),
                            Targets(order, half, order.size())};
        break;
      case kBridge:
        partition->shape = PartitionShape::kBridge;
        partition->bridge = Target::Node(order[0]);
        partition->sides = {Targets(order, 1, 1 + half),
                            Targets(order, 1 + half, order.size())};
        break;
      case kOneWay:
        partition->shape = PartitionShape::kOneWay;
        partition->from = {victim};
        partition->to = {Target::Of(Role::kOthers)};
        if (random->Below(2) == 1) std::swap(partition->from, partition->to);
        break;
    }
  }

  std::vector<NodeId> Shuffled(RandomStream* random) const {
    std::vector<NodeId> order = input_.replicas;
    for (std::size_t i = order.size(); i > 1; --i) {
      std::swap(order[i - 1], order[random->Below(i)]);
    }
    return order;
  }

  static std::vector<Target> Targets(const std::vector<NodeId>& order,
                                     std::size_t from, std::size_t to) {
    std::vector<NodeId> nodes(order.begin() + static_cast<std::ptrdiff_t>(from),
                              order.begin() + static_cast<std::ptrdiff_t>(to));
    std::sort(nodes.begin(), nodes.end());
    std::vector<Target> targets;
    for (const NodeId node : nodes) targets.push_back(Target::Node(node));
    return targets;
  }

  void DrawLink(RandomStream* random, LinkParams* link) const {
    const bool hold = random->Chance(spec_.link.hold);
    link->from = {Victim(random)};
    link->to = {Target::Of(Role::kOthers)};
    if (random->Below(2) == 1) std::swap(link->from, link->to);
    link->hold = hold;
    if (hold) return;
    link->delay = spec_.link.delay;
    link->loss = spec_.link.loss;
    link->duplicate = spec_.link.duplicate;
  }

  void DrawParameters(RandomStream* random, FaultSpec* fault) const {
    switch (fault->kind) {
      case FaultKind::kPowerLoss:
        fault->keep = spec_.power_loss.keep;
        break;
      case FaultKind::kOsCrash:
        fault->keep = spec_.os_crash.keep;
        break;
      case FaultKind::kClockStep:
        fault->by = DrawIn(spec_.clock_step.by, random);
        if (fault->by == 0) fault->by = NonZeroBound(spec_.clock_step.by);
        fault->duration.reset();
        break;
      case FaultKind::kClockDrift:
        fault->rate = random->Between(spec_.clock_drift.rate.low,
                                      spec_.clock_drift.rate.high);
        if (fault->rate == 0)
          fault->rate = NonZeroBound(spec_.clock_drift.rate);
        break;
      case FaultKind::kIoError:
        fault->on = OneCall(spec_.io_error.on, random);
        fault->errors = DrawIn(spec_.io_error.errors, random);
        break;
      case FaultKind::kIoHang:
        fault->on = OneCall(spec_.io_hang.on, random);
        break;
      case FaultKind::kSlowDisk:
        fault->factor =
            static_cast<std::uint32_t>(DrawIn(spec_.slow_disk.factor, random));
        break;
      case FaultKind::kLostWrite:
        fault->writes = DrawIn(spec_.lost_write.writes, random);
        fault->misdirected = random->Chance(spec_.lost_write.misdirected);
        break;
      case FaultKind::kMisdirectedRead:
        fault->reads = DrawIn(spec_.misdirected_read.reads, random);
        fault->sticky = random->Chance(spec_.misdirected_read.sticky);
        break;
      case FaultKind::kBitRot: {
        const std::uint64_t bits = DrawIn(spec_.bit_rot.bits, random);
        fault->bits = {bits, bits};
        fault->duration.reset();
        break;
      }
      case FaultKind::kBadSector:
        fault->duration.reset();
        break;
      default:
        break;
    }
  }

  static IoCalls OneCall(const IoCalls& allowed, RandomStream* random) {
    std::array<bool IoCalls::*, 7> calls{};
    std::size_t count = 0;
    for (bool IoCalls::* call :
         {&IoCalls::read, &IoCalls::write, &IoCalls::sync, &IoCalls::names,
          &IoCalls::journal, &IoCalls::write_back, &IoCalls::lookup}) {
      if (allowed.*call) calls[count++] = call;
    }
    IoCalls on;
    if (count == 0) return on;
    on.*calls[random->Below(count)] = true;
    return on;
  }

  // How many replicas, or members of the config group, a target may name.
  std::size_t CountOf(const Target& target, bool config) const {
    const std::size_t replicas = config ? 0 : input_.replicas.size();
    if (target.kind == Target::Kind::kNode) {
      return config ? IsConfigNode(target.node) : IsReplica(target.node);
    }
    if (target.kind == Target::Kind::kZone) return replicas;
    switch (target.role) {
      case Role::kClients:
        return 0;
      case Role::kConfig:
        return config ? input_.config_nodes.size() : 0;
      case Role::kConfigLeader:
        return config ? 1 : 0;
      case Role::kLeader:
      case Role::kOldLeader:
      case Role::kFollower:
      case Role::kAny:
        return config ? 0 : 1;
      case Role::kMinority:
        return config ? 0 : (replicas - 1) / 2;
      case Role::kFollowers:
        return config ? 0 : replicas - 1;
      case Role::kAll:
      case Role::kOthers:
      case Role::kLeaders:
      case Role::kTriggerNode:
        break;
    }
    return replicas;
  }

  std::size_t CountOf(const FaultSpec& fault, bool config) const {
    std::size_t count = 0;
    for (const Target& target : fault.nodes) count += CountOf(target, config);
    return count;
  }

  // Makes the fault count against the limits. `end`: when it ends at the
  // latest.
  void Count(const FaultSpec& fault, Nanos end) {
    if (LosesAcknowledgedData(fault.kind))
      wiped_ += CountOf(fault, false) + CountOf(fault, true);
    if (fault.trigger.kind != FaultTrigger::Kind::kAt) return;
    const Nanos begin = BeginOf(fault);
    if (fault.kind == FaultKind::kPartition) {
      partitions_.push_back({begin, end, 1});
    } else if (MayStopNodes(fault.kind)) {
      replicas_down_.push_back({begin, end, CountOf(fault, false)});
      config_down_.push_back({begin, end, CountOf(fault, true)});
    }
  }

  // Replicas and the config group are counted separately.
  bool Allowed(const FaultSpec& fault) const {
    const FaultLimits& limits = spec_.at_most;
    if (fault.kind == FaultKind::kPartition) {
      return PeakUseDuring(fault, partitions_) < limits.partitions;
    }
    if (LosesAcknowledgedData(fault.kind) && wiped_ >= limits.wiped)
      return false;
    if (!MayStopNodes(fault.kind)) return true;
    if (CountOf(fault, /*config=*/true) > 0) {
      return PeakUseDuring(fault, config_down_) <
             (input_.config_nodes.size() - 1) / 2;
    }
    return PeakUseDuring(fault, replicas_down_) < down_limit_;
  }

  const RandomFaultsSpec& spec_;
  const NemesisInput& input_;
  std::vector<Family> families_;
  std::uint32_t down_limit_ = 0;
  std::vector<LimitUse> replicas_down_;
  std::vector<LimitUse> config_down_;
  std::vector<LimitUse> partitions_;
  std::size_t wiped_ = 0;
  std::vector<FaultSpec> result_;
};

}  // namespace

std::vector<FaultSpec> DrawFaults(const RandomFaultsSpec& spec,
                                  const NemesisInput& input,
                                  const std::vector<FaultSpec>& timeline) {
  if (input.replicas.empty()) return {};
  Nemesis nemesis(spec, input);
  if (spec.at_most.with_timeline) nemesis.CountTimelineFaults(timeline);
  return nemesis.Draw();
}

}  // namespace wringer::sim

// Checks faults against each other. Only faults with a fixed time and named
// nodes can be checked before the run.
#include <algorithm>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/settings/units.h"
#include "sim/scenario/file/checks.h"
#include "sim/scenario/names.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim {
namespace {

constexpr Nanos kNever = std::numeric_limits<Nanos>::max();

// A period during which one node is certainly down.
struct Outage {
  std::size_t fault;
  NodeId node;
  FaultKind kind;
  Nanos begin;
  Nanos end;  // earliest possible end; kNever: lasts until settling
};

using Heals = std::vector<FaultSpec>;

Heals HealsOf(const std::vector<FaultSpec>& timeline) {
  Heals heals;
  for (const FaultSpec& fault : timeline) {
    if (fault.kind == FaultKind::kHeal) heals.push_back(fault);
  }
  return heals;
}

// The time at which a later `heal` ends the fault; kNever if there is none.
Nanos HealedAt(const Heals& heals, const FaultSpec& fault) {
  Nanos at = kNever;
  for (const FaultSpec& heal : heals) {
    const bool names =
        heal.faults.empty() || absl::c_linear_search(heal.faults, fault.id);
    if (!names) {
      continue;
    }
    if (heal.trigger.kind != FaultTrigger::Kind::kAt) {
      return fault.trigger.at;  // heal time unknown: assume the earliest
    }
    if (heal.trigger.at >= fault.trigger.at) {
      at = std::min(at, heal.trigger.at);
    }
  }
  return at;
}

Nanos EndOf(const Heals& heals, const FaultSpec& fault) {
  const Nanos healed = HealedAt(heals, fault);
  return fault.duration
             ? std::min(healed, fault.trigger.at + fault.duration->low)
             : healed;
}

std::vector<Outage> OutagesOf(const std::vector<FaultSpec>& timeline) {
  const Heals heals = HealsOf(timeline);
  std::vector<Outage> out;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    const FaultSpec& fault = timeline[i];
    if (!StopsNodes(fault.kind) ||
        fault.trigger.kind != FaultTrigger::Kind::kAt) {
      continue;
    }
    for (const Target& target : fault.nodes) {
      if (target.kind == Target::Kind::kNode) {
        out.push_back({i, target.node, fault.kind, fault.trigger.at,
                       EndOf(heals, fault)});
      }
    }
  }
  absl::c_sort(out, [](const Outage& a, const Outage& b) {
    return std::pair(a.begin, a.fault) < std::pair(b.begin, b.fault);
  });
  return out;
}

// The outages of each node, sorted by start time.
class NodeOutages {
 public:
  explicit NodeOutages(const std::vector<Outage>& outages) {
    for (const Outage& outage : outages) {
      std::vector<Item>& items = of_[outage.node];
      const Nanos end = items.empty() ? 0 : items.back().latest_end;
      items.push_back({&outage, std::max(end, outage.end)});
    }
  }

  // Returns the first outage that prevents `fault` from affecting `node`; null
  // if there is none. `i` is the index of `fault` in the timeline.
  const Outage* Covering(NodeId node, const FaultSpec& fault,
                         std::size_t i) const {
    const auto found = of_.find(node);
    if (found == of_.end()) return nullptr;
    const std::vector<Item>& items = found->second;
    auto at = absl::c_partition_point(items, [&](const Item& item) {
      return std::pair(item.outage->begin, item.outage->fault) <
             std::pair(fault.trigger.at, i);
    });
    const Outage* first = nullptr;
    while (at != items.begin() && (--at)->latest_end > fault.trigger.at) {
      const Outage& outage = *at->outage;
      if (fault.trigger.at < outage.end &&
          InfoOf(fault.kind).worst_affected_state <
              InfoOf(outage.kind).resulting_state) {
        first = &outage;
      }
    }
    return first;
  }

 private:
  struct Item {
    const Outage* outage;
    Nanos latest_end;  // the latest end of this and all earlier outages
  };
  std::map<NodeId, std::vector<Item>> of_;
};

void WarnOfOutage(const Scenario& s, std::size_t i, NodeId node,
                  const Outage& outage, DiagnosticsByPath* diagnostics) {
  const std::vector<FaultSpec>& timeline = s.faults.timeline;
  const std::string& cause = timeline[outage.fault].id;
  // This is only a warning. Random faults may also hit a node that is down, and
  // a file that lists the random faults of a run must be valid.
  diagnostics->Warning(
      absl::StrCat("faults.timeline.", i, ".node"),
      absl::StrCat("fault \"", timeline[i].id, "\" targets ", NodeName(node),
                   ", which has been ",
                   outage.kind == FaultKind::kWipe ? "wiped" : "down",
                   " since ", DurationText(outage.begin), " (\"", cause, "\")"),
      outage.end == kNever
          ? absl::StrCat("\"", cause,
                         "\" has no `for`, so the node stays down until the "
                         "settle phase; add one")
          : absl::StrCat("that fault ends at ", DurationText(outage.end),
                         "; move this fault after it"));
}

void CheckTargetsAreUp(const Scenario& s, const std::vector<Outage>& outages,
                       DiagnosticsByPath* diagnostics) {
  const NodeOutages by_node(outages);
  const std::vector<FaultSpec>& timeline = s.faults.timeline;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    if (timeline[i].trigger.kind != FaultTrigger::Kind::kAt ||
        timeline[i].optional) {
      continue;
    }
    for (const Target& target : timeline[i].nodes) {
      if (target.kind != Target::Kind::kNode) continue;
      const Outage* outage = by_node.Covering(target.node, timeline[i], i);
      if (outage != nullptr)
        WarnOfOutage(s, i, target.node, *outage, diagnostics);
    }
  }
}

// Reports an outage at whose start more nodes are down than the limit allows.
void CheckNodesDownLimit(const Scenario& s, const FaultLimits& limits,
                         const std::vector<Outage>& outages,
                         DiagnosticsByPath* diagnostics) {
  const std::uint32_t most =
      limits.down.minority ? (s.cluster.nodes - 1) / 2 : limits.down.count;
  for (const Outage& at : outages) {
    if (!IsReplica(at.node)) continue;
    std::vector<NodeId> down;
    for (const Outage& other : outages) {
      if (IsReplica(other.node) && other.begin <= at.begin &&
          at.begin < other.end && !absl::c_linear_search(down, other.node)) {
        down.push_back(other.node);
      }
    }
    if (down.size() > most) {
      diagnostics->Error(
          absl::StrCat("faults.timeline.", at.fault, ".at"),
          absl::StrCat("the timeline takes ", Pluralize(down.size(), "node"),
                       " down at ", DurationText(at.begin),
                       ", but faults.random.at_most.down allows ", most),
          "the limits also apply to the timeline: raise at_most.down, or move "
          "this fault");
      return;
    }
  }
}

void CheckWipeLimit(const FaultLimits& limits,
                    const std::vector<Outage>& outages,
                    DiagnosticsByPath* diagnostics) {
  std::uint32_t wiped = 0;
  for (const Outage& outage : outages) {
    wiped += outage.kind == FaultKind::kWipe ? 1u : 0u;
    if (outage.kind == FaultKind::kWipe && wiped > limits.wiped) {
      diagnostics->Error(
          absl::StrCat("faults.timeline.", outage.fault, ".at"),
          absl::StrCat("the timeline wipes ", Pluralize(wiped, "node"),
                       ", but faults.random.at_most.wiped allows ",
                       limits.wiped),
          "the limits also apply to the timeline: raise at_most.wiped");
      return;
    }
  }
}

void CheckPartitions(const Scenario& s, const FaultLimits& limits,
                     DiagnosticsByPath* diagnostics) {
  const std::vector<FaultSpec>& timeline = s.faults.timeline;
  const Heals heals = HealsOf(timeline);
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    if (timeline[i].kind != FaultKind::kPartition ||
        timeline[i].trigger.kind != FaultTrigger::Kind::kAt) {
      continue;
    }
    const Nanos at = timeline[i].trigger.at;
    std::uint32_t open = 0;
    for (const FaultSpec& other : timeline) {
      const bool is_open = other.kind == FaultKind::kPartition &&
                           other.trigger.kind == FaultTrigger::Kind::kAt &&
                           other.trigger.at <= at && at < EndOf(heals, other);
      open += is_open ? 1u : 0u;
    }
    if (open > limits.partitions) {
      diagnostics->Error(
          absl::StrCat("faults.timeline.", i, ".at"),
          absl::StrCat("the timeline has ", Pluralize(open, "partition"),
                       " active at ", DurationText(at),
                       ", but faults.random.at_most.partitions allows ",
                       limits.partitions),
          "the limits also apply to the timeline: raise at_most.partitions");
      return;
    }
  }
}

}  // namespace

void CheckTimeline(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const std::vector<Outage> outages = OutagesOf(s.faults.timeline);
  // A capsule lists drawn faults, which nobody is to move.
  if (!diagnostics->IsWritten("capsule"))
    CheckTargetsAreUp(s, outages, diagnostics);
  if (s.faults.random) {
    const FaultLimits& limits = s.faults.random->at_most;
    CheckNodesDownLimit(s, limits, outages, diagnostics);
    CheckWipeLimit(limits, outages, diagnostics);
    CheckPartitions(s, limits, diagnostics);
  }
}

}  // namespace wringer::sim

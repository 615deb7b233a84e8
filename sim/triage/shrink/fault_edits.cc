// Edits of faults and nodes.
#include <algorithm>
#include <set>
#include <utility>

#include "engine/base/check.h"
#include "sim/harness/system/system.h"
#include "sim/triage/shrink/edits.h"

namespace wringer::sim {
namespace {

using Edit = void (*)(FaultSpec* fault);

// Edits that each make one parameter weaker or simpler.
constexpr Edit kParameterEdits[] = {
    [](FaultSpec* f) {  // the fault fires only once
      f->every.reset();
      f->times.reset();
    },
    [](FaultSpec* f) {
      if (f->every && f->times.value_or(3) > 2) f->times = 2;
    },
    [](FaultSpec* f) {  // the syscall is not held before the fault
      if (f->trigger.kind == FaultTrigger::Kind::kCall) f->trigger.after = 0;
    },
    [](FaultSpec* f) { f->link.delay = Delay{}; },
    [](FaultSpec* f) { f->link.stragglers.reset(); },
    [](FaultSpec* f) { f->link.loss = 0; },
    [](FaultSpec* f) { f->link.duplicate = 0; },
    [](FaultSpec* f) { f->link.reorder = 0; },
    [](FaultSpec* f) { f->link.bandwidth = 0; },
    [](FaultSpec* f) { f->link.loss = f->link.loss > 0 ? kAlwaysPpm : 0; },
    [](FaultSpec* f) {
      f->link.duplicate = f->link.duplicate > 0 ? kAlwaysPpm : 0;
    },
    [](FaultSpec* f) { f->link.hold = false; },
    [](FaultSpec* f) { f->state = 0; },
    [](FaultSpec* f) { f->keep = 0; },
    [](FaultSpec* f) { f->keep = kAlwaysPpm; },
    [](FaultSpec* f) { f->keep_root = f->kind == FaultKind::kRecreate; },
    [](FaultSpec* f) { f->by /= 2; },
    [](FaultSpec* f) { f->rate /= 2; },
    [](FaultSpec* f) { f->spare = 0; },
    [](FaultSpec* f) { f->errors = 1; },
    [](FaultSpec* f) { f->writes = 1; },
    [](FaultSpec* f) { f->misdirected = false; },
    [](FaultSpec* f) { f->reads = 1; },
    [](FaultSpec* f) { f->sticky = false; },
    [](FaultSpec* f) { f->snapshot = false; },
    [](FaultSpec* f) { f->bits = CountRange{1, 1}; },
    [](FaultSpec* f) { f->factor = std::max(2u, f->factor / 2); },
    [](FaultSpec* f) { f->on.read = false; },
    [](FaultSpec* f) { f->on.write = false; },
    [](FaultSpec* f) { f->on.sync = false; },
    [](FaultSpec* f) { f->on.names = false; },
    [](FaultSpec* f) { f->on.journal = false; },
    [](FaultSpec* f) { f->on.write_back = false; },
    [](FaultSpec* f) { f->on.lookup = false; },
};

void ProposeShorter(const Scenario& scenario, std::size_t fault,
                    std::vector<Scenario>* proposals) {
  const auto& length = scenario.faults.timeline[fault].duration;
  if (!length) return;
  for (const Nanos divisor : {16, 4, 2}) {
    const Nanos shorter = length->high / divisor;
    if (shorter < kMillisecond) continue;
    Scenario next = scenario;
    next.faults.timeline[fault].duration = NanosRange{shorter, shorter};
    proposals->push_back(std::move(next));
  }
}

void DropTarget(std::vector<Target>* targets, NodeId node) {
  std::erase_if(*targets, [node](const Target& target) {
    return target.kind == Target::Kind::kNode && target.node == node;
  });
}

// Calls `visit` for every list of targets that the fault hits.
template <typename Visit>
void VisitTargets(FaultSpec* fault, const Visit& visit) {
  visit(&fault->nodes);
  for (auto& side : fault->partition.sides) visit(&side);
  visit(&fault->partition.isolate);
  visit(&fault->partition.from);
  visit(&fault->partition.to);
  visit(&fault->link.between);
  visit(&fault->link.from);
  visit(&fault->link.to);
}

void RenumberAfterRemoval(NodeId* node, NodeId gone) {
  if (IsReplica(*node) && *node > gone) *node = NodeId(node->value() - 1);
}

void RenumberAfterRemoval(Target* target, NodeId gone) {
  if (target->kind == Target::Kind::kNode)
    RenumberAfterRemoval(&target->node, gone);
}

// Removes the node from the fault's targets and renumbers the higher nodes.
// Returns false if the fault needs the node. That is so if the node was the
// last one in a list of targets, or if `partition.bridge`, `trigger.node` or
// `disk_of` names it.
bool RemoveNodeFromFault(FaultSpec* fault, NodeId gone) {
  std::size_t emptied = 0;
  VisitTargets(fault, [&](std::vector<Target>* targets) {
    const bool had = !targets->empty();
    DropTarget(targets, gone);
    emptied += had && targets->empty();
    for (Target& target : *targets) RenumberAfterRemoval(&target, gone);
  });
  // A partition stays valid if its `except` list becomes empty.
  DropTarget(&fault->partition.except, gone);
  for (Target& target : fault->partition.except)
    RenumberAfterRemoval(&target, gone);
  std::optional<Target>& watched = fault->trigger.node;
  for (std::optional<Target>* one : {&watched, &fault->partition.bridge}) {
    if (!*one) continue;
    if (**one == Target::Node(gone)) return false;
    RenumberAfterRemoval(&**one, gone);
  }
  if (fault->kind == FaultKind::kForeignDisk) {
    if (fault->disk_of == gone) return false;
    RenumberAfterRemoval(&fault->disk_of, gone);
  }
  std::erase(fault->in_sync, gone);
  for (NodeId& node : fault->in_sync) RenumberAfterRemoval(&node, gone);
  return emptied == 0;
}

std::vector<Target> UnionOf(std::vector<Target> a,
                            const std::vector<Target>& b) {
  for (const Target& target : b) {
    if (std::find(a.begin(), a.end(), target) == a.end()) a.push_back(target);
  }
  return a;
}

bool Mergeable(const FaultSpec& a, const FaultSpec& b) {
  return a.kind == b.kind && !InfoOf(a.kind).is_instant &&
         a.trigger.kind == FaultTrigger::Kind::kAt &&
         b.trigger.kind == FaultTrigger::Kind::kAt && a.duration && b.duration;
}

}  // namespace

std::vector<Scenario> WeakerFaults(const Scenario& scenario,
                                   std::size_t fault) {
  std::vector<Scenario> proposals;
  const FaultSpec& old = scenario.faults.timeline[fault];
  const auto propose = [&](const FaultSpec& changed) {
    if (changed == old) return;
    Scenario next = scenario;
    next.faults.timeline[fault] = changed;
    proposals.push_back(std::move(next));
  };
  // Try a milder kind first. For example, a wipe becomes a power loss that
  // keeps no unsynced bytes.
  if (const auto milder = InfoOf(old.kind).milder_kind) {
    FaultSpec changed = old;
    changed.kind = *milder;
    changed.keep = milder == FaultKind::kPowerLoss ? 0 : FaultSpec{}.keep;
    changed.keep_root = false;
    propose(changed);
  }
  for (const Edit edit : kParameterEdits) {
    FaultSpec changed = old;
    edit(&changed);
    propose(changed);
  }
  if (old.nodes.size() > 1) {
    for (std::size_t i = 0; i < old.nodes.size(); ++i) {
      FaultSpec changed = old;
      changed.nodes.erase(changed.nodes.begin() +
                          static_cast<std::ptrdiff_t>(i));
      propose(changed);
    }
  }
  ProposeShorter(scenario, fault, &proposals);
  return proposals;
}

std::vector<Scenario> MergedFaults(const Scenario& scenario) {
  std::vector<Scenario> proposals;
  const std::vector<FaultSpec>& timeline = scenario.faults.timeline;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    for (std::size_t j = i + 1; j < timeline.size(); ++j) {
      if (!Mergeable(timeline[i], timeline[j])) continue;
      Scenario next = scenario;
      FaultSpec& one = next.faults.timeline[i];
      const FaultSpec& other = timeline[j];
      const Nanos begin = std::min(one.trigger.at, other.trigger.at);
      const Nanos end = std::max(one.trigger.at + one.duration->high,
                                 other.trigger.at + other.duration->high);
      one.trigger.at = begin;
      one.duration = NanosRange{end - begin, end - begin};
      one.nodes = UnionOf(one.nodes, other.nodes);
      next.faults.timeline.erase(next.faults.timeline.begin() +
                                 static_cast<std::ptrdiff_t>(j));
      proposals.push_back(std::move(next));
    }
  }
  return proposals;
}

std::optional<Scenario> WithoutNode(const Scenario& scenario, NodeId node) {
  if (scenario.cluster.nodes <= 1) return std::nullopt;
  Scenario next = scenario;
  next.cluster.nodes -= 1;
  for (Zone& zone : next.cluster.zones) {
    std::erase(zone.nodes, node);
    for (NodeId& one : zone.nodes) RenumberAfterRemoval(&one, node);
  }
  std::erase_if(next.cluster.zones,
                [](const Zone& zone) { return zone.nodes.empty(); });
  for (LinkSpec& link : next.network.links) {
    for (auto* targets : {&link.between, &link.from, &link.to}) {
      for (Target& target : *targets) {
        if (target == Target::Node(node)) return std::nullopt;
        RenumberAfterRemoval(&target, node);
      }
    }
  }
  if (!SystemOf(next).RemoveNode(node, &next)) return std::nullopt;
  std::set<std::string> gone;
  std::vector<FaultSpec> kept;
  for (FaultSpec& fault : next.faults.timeline) {
    if (RemoveNodeFromFault(&fault, node)) {
      kept.push_back(fault);
    } else {
      gone.insert(fault.id);
    }
  }
  for (FaultSpec& fault : kept) {
    std::erase_if(fault.faults,
                  [&](const std::string& id) { return gone.contains(id); });
  }
  next.faults.timeline = std::move(kept);
  return next;
}

}  // namespace wringer::sim

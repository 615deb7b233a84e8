#include "sim/systems/programs/external_faults.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/harness/nemesis/draw.h"
#include "sim/harness/nemesis/faults.h"
#include "sim/harness/run.h"
#include "sim/scenario/names.h"
#include "sim/systems/programs/spec/programs_spec.h"

namespace wringer::sim {
namespace {

// Timeouts of clients vary from milliseconds to the length of a run.
FaultSpec DrawExternalFault(NodeId node, Nanos load, swarm::Draw* draw) {
  const Target service = Target::Node(node);
  const Nanos start = draw->Between(0, load * 3 / 4);
  const Nanos length = draw->LogUniform(load / 16 + 1, load + 1);
  FaultSpec fault;
  fault.optional = true;
  fault.duration = NanosRange{length, length};
  fault.trigger.at = start;
  fault.kind = FaultKind::kLink;
  const std::uint32_t choice = draw->CountBetween(0, 3);
  if (choice == 0) {
    fault.kind = FaultKind::kPartition;
    fault.partition.shape = PartitionShape::kSides;
    fault.partition.sides = {{service}, {Target::Of(Role::kOthers)}};
    return fault;
  }
  fault.link.from = {service};
  fault.link.to = {Target::Of(Role::kOthers)};
  if (choice == 1) {
    fault.link.delay = {length / 4 + 1, length / 4 + 1, 0};
    return fault;
  }
  fault.link.loss = 1'000'000;
  fault.trigger = {};
  fault.trigger.kind = FaultTrigger::Kind::kCall;
  fault.trigger.text = "write";
  fault.trigger.file = kAnySocket;
  fault.trigger.node = service;
  fault.trigger.from = start;
  return fault;
}

bool ExcludesExternalFault(const Scenario& s, const GuestSpec& group,
                           FaultKind kind) {
  return (s.fuzz && absl::c_linear_search(s.fuzz->exclude, kind)) ||
         absl::c_any_of(group.spare_from, [kind](Slice name) {
           return name == "*" || settings::FindName<FaultKind>(name) == kind;
         });
}

}  // namespace

void AddFaultsOfExternalServices(std::uint64_t seed, Scenario* scenario) {
  swarm::Draw draw(seed, SwarmGroup::kNetworkFaults, 9);
  std::vector<FaultSpec> added;
  for (const GuestSpec& group : ProgramsSpecOf(*scenario).guests) {
    if (RoleOf(group) != NodeRole::kExternal) continue;
    for (const std::string& name : group.nodes) {
      for (std::uint32_t left = draw.CountBetween(0, 3); left > 0; --left) {
        FaultSpec fault = DrawExternalFault(NodeNamed(*scenario, name),
                                            scenario->run.length, &draw);
        fault.id = absl::StrCat("external-", added.size() + 1);
        if (!ExcludesExternalFault(*scenario, group, fault.kind))
          added.push_back(std::move(fault));
      }
    }
  }
  if (added.empty()) return;
  scenario->faults = {.timeline = PlanFaults(*scenario, seed), .random = {}};
  absl::c_move(added, std::back_inserter(scenario->faults.timeline));
}

}  // namespace wringer::sim

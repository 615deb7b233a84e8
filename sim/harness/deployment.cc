#include "sim/harness/deployment.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace wringer::sim {

bool Testbed::WantsDiskEvents() const {
  return absl::c_any_of(fault_plan, [](const FaultSpec& fault) {
    return fault.trigger.kind == FaultTrigger::Kind::kEvent &&
           (fault.trigger.event == FaultEvent::kDiskWrite ||
            fault.trigger.event == FaultEvent::kDiskSync ||
            fault.trigger.event == FaultEvent::kDiskChange);
  });
}

Nanos Testbed::FirstFaultTime() const {
  Nanos time = scenario.run.length;
  for (const LedgerEntry& entry : driver->UpdateLedger().entries()) {
    if (entry.fired) time = std::min(time, entry.fired_at);
  }
  return time;
}

Nanos Testbed::FullEndingTime(Nanos idle) const {
  const LivenessFacts& facts = result.liveness;
  return result.load_began +
         std::max(facts.clients_stopped_at, facts.full_ending_until) + idle;
}

std::optional<Waiver> ServiceRequirement::WaiverOf(const Stream& stream) const {
  if (waiver) return waiver;
  const auto found = waivers.find(WithWritesMerged(stream));
  return found == waivers.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace wringer::sim

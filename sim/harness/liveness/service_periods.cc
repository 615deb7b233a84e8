#include "sim/harness/liveness/service_periods.h"

#include <algorithm>
#include <utility>

namespace wringer::sim {
namespace {

// How often the requirement is read while the faults stay the same.
constexpr Nanos kRequirementInterval = 100 * kMillisecond;

}  // namespace

void ServicePeriods::Poll() {
  const Nanos now = testbed_.world.scenario_now();
  if (!periods_.empty()) periods_.back().time.to_ns = now;
  const std::uint64_t changes = testbed_.driver->change_count();
  const bool changed =
      std::exchange(last_fault_change_count_, changes) != changes;
  if (changed || now >= next_poll_) Update(changed);
}

void ServicePeriods::NoteRestart() {
  periods_.back().time.to_ns = testbed_.world.scenario_now();
  Update(/*changed=*/true);
}

void ServicePeriods::Update(bool changed) {
  const Nanos now = testbed_.world.scenario_now();
  next_poll_ = now + kRequirementInterval;
  if (changed) {
    stable_since_ = std::max(stable_since_, now);
    for (const LedgerEntry& entry : testbed_.driver->UpdateLedger().entries()) {
      if (entry.ended_at < 0) continue;
      stable_since_ =
          std::max(stable_since_, entry.ended_at + entry.effect.lingered_for);
    }
  }
  ServiceRequirement required =
      deployment_.RequiredService({now, changed, stable_since_});
  if (changed || periods_.empty() ||
      required.waiver != current().requirement.waiver ||
      required.waivers != current().requirement.waivers) {
    periods_.push_back({.time = {now, now},
                        .requirement = std::move(required),
                        .fault_free = testbed_.driver->ActiveFaults().empty(),
                        .after_fault = testbed_.driver->change_count() > 0});
    return;
  }
  ServiceRequirement& known = periods_.back().requirement;
  known.recovery_time = std::max(known.recovery_time, required.recovery_time);
}

}  // namespace wringer::sim

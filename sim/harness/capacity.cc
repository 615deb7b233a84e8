// Tells overload from collapse. A system with overload protection may refuse
// what it cannot serve, but must still serve about as much as it can. Reruns
// with a few clients that wait for each response measure that capacity: such
// clients build no queue.
#include <algorithm>

#include "engine/base/mul_div.h"
#include "sim/harness/experiments.h"

namespace wringer::sim {
namespace {

// Only the second half counts, because caches and buffers absorb the first.
constexpr reports::Interval kMeasured{5 * kSecond, 10 * kSecond};
// An outage is the worst part of its run, so a short one may lack fewer answers
// than this by chance.
constexpr std::uint64_t kMinCapacity = 50;

// Never asks for more than `scenario` does.
Scenario WithPatientClients(Scenario scenario, std::uint32_t clients) {
  WorkloadSpec& load = scenario.workload;
  const Nanos pause = load.pace.kind == PaceSpec::Kind::kOpen
                          ? clients * kSecond / Nanos(load.pace.per_second)
                          : clients *
                                (load.pace.think.low + load.pace.think.high) /
                                2 / load.clients;
  load.pace = {.think = {pause, pause}};
  load.clients = clients;
  load.changes.clear();
  load.operations.reset();
  scenario.run.length = kMeasured.to_ns;
  return scenario;
}

}  // namespace

bool MeasureCapacity(const Scenario& scenario, const RunOptions& options,
                     std::vector<Outage>* outages) {
  if (!scenario.workload.script.empty()) return true;
  // Few clients may leave the system idle, and many may conflict. Links may
  // name clients, so their number must then stay.
  std::vector<std::uint32_t> counts = {4, 32};
  if (!scenario.network.links.empty()) counts = {scenario.workload.clients};
  const std::vector<FaultSpec> no_faults;
  for (const std::uint32_t clients : counts) {
    const Scenario patient = WithPatientClients(scenario, clients);
    Runner runner(&patient, &options, &no_faults);
    if (!runner.RunControl(kMeasured.to_ns, {}).ok()) continue;
    if (runner.result().end == RunEnd::kWallLimit) return false;
    if (runner.result().load_ended < kMeasured.to_ns) continue;
    CallsByStream calls = runner.deployment().workload().Calls().Since(0);
    for (Outage& outage : *outages) {
      const std::uint64_t capacity =
          MulDiv(calls[outage.stream].Pending(kMeasured).ok,
                 std::uint64_t(outage.time.length()),
                 std::uint64_t(kMeasured.length()));
      if (outage.waiver || outage.kind != Outage::Kind::kDown ||
          capacity < kMinCapacity)
        continue;
      outage.capacity = std::max(outage.capacity.value_or(0), capacity);
    }
  }
  return true;
}

}  // namespace wringer::sim

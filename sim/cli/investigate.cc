#include "sim/cli/investigate.h"

#include <cstring>
#include <limits>
#include <type_traits>
#include <utility>

#include "sim/campaign/worker_pool.h"
#include "sim/harness/system/runs_on_host.h"

namespace wringer::cli {
namespace {

static_assert(std::is_trivially_copyable_v<sim::Trial>);

std::optional<sim::Trial> InWorker(const std::function<sim::Trial()>& work,
                                   Nanos limit) {
  sim::WorkerPool pool({.job_real_ns = limit}, [&work](std::uint64_t) {
    const sim::Trial trial = work();
    return std::string(reinterpret_cast<const char*>(&trial), sizeof(trial));
  });
  std::optional<std::uint64_t> job = 0;
  std::optional<sim::Trial> trial;
  pool.Run([&job] { return std::exchange(job, std::nullopt); },
           [&trial](const sim::JobResult& result) {
             if (result.fate != sim::JobFate::kAnswered) return;
             std::memcpy(&trial.emplace(), result.output.data(),
                         sizeof(sim::Trial));
           },
           [] { return true; });
  return trial;
}

}  // namespace

sim::Causes Investigate(const sim::JudgedRun& run,
                        const sim::Incident& incident,
                        std::optional<std::uint64_t> runs) {
  sim::ExperimentOptions options;
  // An event of real programs takes far more time than one of our own code.
  if (sim::HostSystemOf(run.scenario) != nullptr) options.events /= 20;
  if (runs) {
    options.runs = *runs;
    options.events = std::numeric_limits<std::uint64_t>::max();
  }
  options.isolate = [&run](const std::function<sim::Trial()>& work) {
    return InWorker(work, run.scenario.run.limits.wall);
  };
  return FindCauses(run, incident, options);
}

sim::Causes Investigate(const sim::JudgedRun& run,
                        std::optional<std::uint64_t> runs) {
  const auto incident = IncidentOf(run);
  return incident ? Investigate(run, *incident, runs) : sim::Causes();
}

}  // namespace wringer::cli

#include "sim/cli/investigate.h"

#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/triage/worker_pool.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/runs_on_host.h"

namespace wringer::cli {
namespace {

std::optional<std::string> InWorker(const std::function<std::string()>& work,
                                    Nanos limit) {
  sim::WorkerPool pool({.job_real_ns = limit},
                       [&work](std::uint64_t) { return work(); });
  std::optional<std::uint64_t> job = 0;
  std::optional<std::string> output;
  pool.Run([&job] { return std::exchange(job, std::nullopt); },
           [&output](const sim::JobResult& result) {
             if (result.fate == sim::JobFate::kAnswered) output = result.output;
           },
           [] { return true; });
  return output;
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
  StatusLine status{CommonOptions()};
  std::uint64_t started = 0;
  options.isolate = [&](const std::function<std::string()>& work) {
    ++started;
    if (status.Due()) {
      status.Show(absl::StrCat("finding the causes: run ", started,
                               " of at most ", options.runs));
    }
    return InWorker(work, run.scenario.run.limits.wall);
  };
  sim::Causes causes = FindCauses(run, incident, options);
  status.Clear();
  return causes;
}

sim::Causes Investigate(const sim::JudgedRun& run,
                        std::optional<std::uint64_t> runs) {
  const auto incident = IncidentOf(run);
  return incident ? Investigate(run, *incident, runs) : sim::Causes();
}

}  // namespace wringer::cli

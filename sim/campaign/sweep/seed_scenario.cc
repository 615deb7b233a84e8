#include "sim/campaign/sweep/seed_scenario.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/campaign/sweep/probes.h"
#include "sim/explain/report/program.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/triage/files.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {
namespace {

ParseResult DrawScenarioOfSeed(const SwarmFlags& flags, const Scenario& base,
                               std::uint64_t seed, bool probes) {
  if (!flags.enabled) return {base, {}};
  if (probes) return Probes(&base, flags).Generate(seed);
  return GenerateRun(base, seed,
                     {flags.beyond_fault_tolerance, flags.feature, probes});
}

}  // namespace

ParseResult LoadSwarm(const std::string& path,
                      const std::vector<std::string>& settings) {
  if (!path.empty() && path != kSwarmPath)
    return LoadScenarioFile(path, settings);
  // The settings need not fit the defaults, because those are drawn.
  ParseResult base = WithoutPasswords(ParseScenario(
      "format = 1\nname = \"swarm\"\n", kSwarmPath,
      {.settings = settings, .run_cross_checks = false, .is_file = false}));
  if (!base.ok()) return base;
  for (const Slice key : NonDefaultExpectKeys(base.scenario->expect)) {
    if (ClassOfExpectation(key) != ExpectationClass::kOutcome) continue;
    base.diagnostics.push_back(base.scenario->source.ErrorAt(
        absl::StrCat("expect.", key),
        absl::StrCat("generated runs do not judge `expect.", key, "`"),
        "write it in a scenario file, with the faults that it applies to"));
  }
  if (HasErrors(base.diagnostics)) base.scenario.reset();
  return base;
}

ParseResult ScenarioOfSeed(const SwarmFlags& flags, const Scenario& base,
                           std::uint64_t seed) {
  return DrawScenarioOfSeed(flags, base, seed, /*probes=*/true);
}

ParseResult UnprobedScenarioOfSeed(const SwarmFlags& flags,
                                   const Scenario& base, std::uint64_t seed) {
  return DrawScenarioOfSeed(flags, base, seed, /*probes=*/false);
}

ParseResult ScenarioOfFatalSeed(const SwarmFlags& flags, const Scenario& base,
                                std::uint64_t seed) {
  if (!flags.enabled) return {base, {}};
  bool survives = false;
  std::optional<std::uint64_t> job = 0;
  WorkerPool({},
             [&](std::uint64_t) {
               ScenarioOfSeed(flags, base, seed);
               return std::string();
             })
      .Run([&job] { return std::exchange(job, std::nullopt); },
           [&survives](const JobResult& result) {
             survives = result.outcome == JobOutcome::kCompleted;
           },
           [] { return true; });
  return DrawScenarioOfSeed(flags, base, seed, /*probes=*/survives);
}

std::string SwarmFlagsText(const SwarmFlags& flags) {
  return absl::StrCat(flags.beyond_fault_tolerance ? " --beyond" : "",
                      flags.feature.empty() ? "" : " --feature ",
                      flags.feature);
}

std::string RunCommandLine(Slice command, const SwarmFlags& swarm,
                           const std::string& path, std::uint64_t seed,
                           const std::vector<std::string>& settings) {
  return absl::StrCat(ProgramName(), " ", swarm.enabled ? "fuzz" : command,
                      SwarmFlagsText(swarm),
                      path.empty() ? "" : " " + ShellQuoted(path), " --seed ",
                      SeedText(seed), FormatSetFlags(settings));
}

}  // namespace wringer::sim

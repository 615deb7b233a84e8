#include "sim/systems/library/wringer.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <map>
#include <set>

#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/campaign/sweep/probes.h"
#include "sim/explain/report/program.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/library/simulated.h"

namespace wringer {
namespace {

// The seed of the current run, for a failed assertion to print.
std::string* abort_message = nullptr;

void PrintSeed(int signal) {
  [[maybe_unused]] const ssize_t written =
      write(STDERR_FILENO, abort_message->data(), abort_message->size());
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

// Empty if the run passes.
std::string FailureText(const sim::RunRecord& record,
                        const std::string& finding) {
  if (record.verdict == sim::RunVerdict::kPassed) return "";
  return absl::StrCat(
      record.signature.rule.empty() ? "inconclusive" : record.signature.rule,
      ": ", finding.empty() ? record.summary : finding);
}

enum class Runs : std::uint8_t {
  kGenerated,
  kAsWritten,
  kBeforeFuzzing,  // as written; coverage is left to the generated runs
};

// Returns the first failure in the runs of `base`, or in runs generated from
// it. `happened` collects the ids of the steps that have happened in any run.
std::string FirstFailureOf(const sim::Scenario& base, std::uint64_t seeds,
                           Runs runs, std::set<std::string>* happened) {
  const char* const asked = std::getenv("WRINGER_SEED");
  const auto only = asked == nullptr ? std::nullopt : sim::ParseSeed(asked);
  const bool pinned =
      runs == Runs::kBeforeFuzzing && !sim::NeedsEverySeedAsWritten(base);
  std::string again;
  abort_message = &again;
  const auto on_abort = std::signal(SIGABRT, PrintSeed);
  const absl::Cleanup restore = [on_abort] { std::signal(SIGABRT, on_abort); };
  fiber::StackSlabCache stacks;
  sim::Probes probes(&base, {.enabled = true});
  std::string untested = "no seed was run";
  std::map<std::string, std::uint64_t> checks;
  std::map<std::string, std::string> missed;  // why, by the id of the step
  for (std::uint64_t i = 1; i <= (only ? 1 : seeds); ++i) {
    const std::uint64_t seed =
        pinned ? base.seed.value_or(1) : only.value_or(i);
    again = absl::StrCat("repeat it with WRINGER_SEED=", seed, "\n");
    const sim::ParseResult drawn = runs == Runs::kGenerated
                                       ? probes.Generate(seed)
                                       : sim::ParseResult{base, {}};
    if (!drawn.ok()) return settings::Render(drawn.diagnostics);
    std::string finding;
    const sim::RunRequest run{.scenario = *drawn.scenario,
                              .seed = seed,
                              .replay_command = again,
                              .defers_coverage_checks = true,
                              .stacks = &stacks,
                              .finding = &finding};
    const sim::RunRecord record = sim::RunAndJudge(run);
    probes.RecordReachedSites(seed, record);
    const bool replays = i == 1 || i == seeds;
    if (replays && sim::RunAndJudge(run).digest != record.digest) {
      return absl::StrCat(
          "seed ", seed,
          ": two runs differ, so the code is not deterministic. "
          "Use Node's clock and random numbers, and no globals");
    }
    const std::string failure = FailureText(record, finding);
    if (!failure.empty()) {
      return absl::StrCat("seed ", seed, ": ", failure, "; ", again);
    }
    happened->insert(record.steps.begin(), record.steps.end());
    missed.insert(record.missed_steps.begin(), record.missed_steps.end());
    if (runs == Runs::kBeforeFuzzing && !sim::HasLimitsToJudge(base)) return "";
    if (!untested.empty()) untested = record.untested;
    for (const auto& [check, tested] : record.checks) checks[check] += tested;
  }
  for (const auto& [id, why] : missed) {
    if (!happened->contains(id))
      return absl::StrCat("step \"", id, "\" did not happen in any run: ", why);
  }
  if (!untested.empty()) return "nothing was tested: " + untested;
  if (runs == Runs::kBeforeFuzzing) return "";
  for (const auto& [check, tested] : checks) {
    if (only || tested > 0 || !absl::StartsWith(check, sim::kSometimesPrefix)) {
      continue;
    }
    return absl::StrCat("no run reached ", check);
  }
  return "";
}

// Calls `search` with the parsed scenario, or returns its errors.
std::string WithScenario(
    const Simulation::Parts& parts, Slice text,
    absl::FunctionRef<std::string(const sim::Scenario&)> search) {
  if (parts.servers == 0) return "call Servers() first";
  const sim::LibrarySystem system(&parts);
  const sim::SystemRegistration known(&system,
                                      sim::SystemRegistration::kDefault);
  const sim::ParseResult base = sim::ParseScenario(
      text, "scenario", {.settings = {"format=1", "name=test"}});
  return base.ok() ? search(*base.scenario)
                   : settings::Render(base.diagnostics);
}

}  // namespace

Simulation& Simulation::Servers(std::uint32_t count, Body body) {
  parts_.servers = count;
  parts_.server = std::move(body);
  return *this;
}

Simulation& Simulation::Clients(std::uint32_t count, Body body) {
  parts_.clients = count;
  parts_.client = std::move(body);
  return *this;
}

Simulation& Simulation::StoreClients(std::uint32_t count, Connect connect) {
  parts_.clients = count;
  parts_.store = std::move(connect);
  return *this;
}

std::string Simulation::FirstFailure(std::uint64_t seeds,
                                     Slice scenario) const {
  return WithScenario(parts_, scenario, [seeds](const sim::Scenario& base) {
    std::set<std::string> happened;
    if (sim::NeedsRunAsWritten(base)) {
      const std::string failure =
          FirstFailureOf(base, sim::NeedsEverySeedAsWritten(base) ? seeds : 1,
                         Runs::kBeforeFuzzing, &happened);
      if (!failure.empty()) return "as written, " + failure;
    }
    return FirstFailureOf(base, seeds, Runs::kGenerated, &happened);
  });
}

std::string Simulation::FirstFailureAsWritten(std::uint64_t seeds,
                                              Slice scenario) const {
  return WithScenario(parts_, scenario, [seeds](const sim::Scenario& base) {
    std::set<std::string> happened;
    return FirstFailureOf(base, seeds, Runs::kAsWritten, &happened);
  });
}

}  // namespace wringer

// wringer verify: runs a scenario twice and compares every event.
#include <array>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "reports/history/json_writer.h"
#include "sim/cli/commands.h"
#include "sim/explain/divergence_report.h"
#include "sim/cli/run/one_run.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/report/print_run.h"
#include "sim/harness/run.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/world/core/divergence.h"

namespace wringer::cli {
namespace {

constexpr char kUsualCauses[] =
    "Look at the code that ran just before. The usual causes:\n"
    "  a global or static variable, which keeps its value from the last run\n"
    "  the real clock, rand() or std::random_device, instead of the node's "
    "clock and random numbers\n"
    "  an order that depends on addresses: pointers as keys, Abseil's hash "
    "maps\n"
    "  uninitialized memory, threads, or real files and sockets\n";

// Two runs, and the events where they begin to differ.
struct Comparison {
  std::array<sim::RunResult, 2> runs;
  // False if the time limit stopped a run, so that the runs were not compared.
  bool compared = true;
  std::optional<sim::EventWindow> window;
  std::optional<sim::CallComparison> calls;  // if the nodes are programs

  bool calls_differ() const { return calls && !calls->difference.empty(); }
  // Equal runs prove little if a limit stopped them early.
  bool cut_short() const {
    return !compared || runs[0].end == sim::RunEnd::kEventLimit;
  }
  int code() const {
    if (window || calls_differ()) return sim::kNotDeterministic;
    return cut_short() ? sim::kInconclusive : sim::kHeld;
  }
};

absl::StatusOr<Comparison> RunTwice(const CommonOptions& common,
                                    const sim::Scenario& scenario,
                                    std::uint64_t seed) {
  sim::RunOptions options;
  options.seed = seed;
  const sim::RunsOnHost* const host = sim::HostSystemOf(scenario);
  if (host != nullptr) host->RecordCalls(&options);
  Comparison both;
  for (sim::RunResult& run : both.runs) {
    auto result = RunWithProgress(common, scenario, options);
    if (!result.ok()) return result.status();
    run = *std::move(result);
    both.compared = run.end != sim::RunEnd::kWallLimit;
    if (!both.compared) return both;
  }
  both.window =
      sim::FirstDifference(TrailOf(both.runs[0]), TrailOf(both.runs[1]));
  if (host != nullptr) {
    both.calls = host->CompareCalls(both.runs[0], both.runs[1]);
  }
  return both;
}

std::string VerifyJson(const std::string& path, std::uint64_t seed,
                       const Comparison& both) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-verify-1");
  json.Field("scenario", path).Field("seed", sim::SeedText(seed));
  json.Field("passed", both.code() == sim::kHeld);
  json.Field("inconclusive", both.code() == sim::kInconclusive);
  json.Key("digests").Array();
  for (const sim::RunResult& run : both.runs) {
    if (both.compared) json.Hex(run.digest);
  }
  json.End().Field("events", both.compared ? both.runs[0].events : 0);
  json.Key("differ_between_events").Array();
  if (both.window) json.Uint(both.window->after).Uint(both.window->last);
  json.End();
  if (both.calls) {
    json.Field("system_calls", both.calls->calls);
    json.Key("digest_of_calls").Hex(both.calls->digest);
    json.Field("first_differing_call", both.calls->difference);
  }
  json.End();
  return out + "\n";
}

std::string VerifyText(const sim::Scenario& scenario, std::uint64_t seed,
                       const Comparison& both) {
  const auto& [first, second] = both.runs;
  if (!both.compared) {
    return absl::StrCat("INCONCLUSIVE   a run was stopped after ",
                        sim::DurationText(scenario.run.limits.wall),
                        " of real time (run.limits.wall)\n");
  }
  if (both.calls_differ()) {
    return "FAIL   not deterministic\n" + both.calls->difference;
  }
  if (!both.window && both.cut_short()) {
    return absl::StrCat(
        "INCONCLUSIVE   the runs are identical, but both were stopped after ",
        sim::CountText(first.events), " events (run.limits.events)\n");
  }
  if (!both.window) {
    return absl::StrCat(
        "PASS   two runs of ", sim::CountText(first.events),
        " events, same digest ", sim::DigestText(first.digest),
        both.calls ? absl::StrCat("; all ", sim::CountText(both.calls->calls),
                                  " syscalls are identical, digest ",
                                  sim::DigestText(both.calls->digest))
                   : "",
        "\n");
  }
  return absl::StrCat("FAIL   not deterministic: digests ",
                      sim::DigestText(first.digest), " and ",
                      sim::DigestText(second.digest), "\n",
                      DivergenceReport(scenario, seed, *both.window),
                      sim::TraitsOf(scenario).transparent ? "" : kUsualCauses);
}

}  // namespace

int VerifyScenario(const CommonOptions& common, const VerifyOptions& options) {
  const auto chosen = ChooseRun(common, "verify", options.scenario,
                                options.swarm, options.settings, options.seed);
  if (!chosen) return sim::kUsage;
  const auto& [scenario, seed, subject] = *chosen;
  if (!common.json) {
    OutHead(common, subject, seed);
  }
  const auto both = RunTwice(common, scenario, seed);
  if (!both.ok()) return PrintError(both.status().message());
  Out(common.json ? VerifyJson(subject, seed, *both)
                  : VerifyText(scenario, seed, *both));
  return both->code();
}

}  // namespace wringer::cli

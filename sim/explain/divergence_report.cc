#include "sim/explain/divergence_report.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_writer.h"
#include "sim/explain/report/print_run.h"
#include "sim/explain/report/program.h"
#include "sim/harness/system/host_system.h"
#include "sim/triage/capsule.h"

namespace wringer::sim {
namespace {

constexpr char kUsualCauses[] =
    "Look at the code that ran just before. The usual causes:\n"
    "  a global or static variable, which keeps its value from the last run\n"
    "  the real clock, rand() or std::random_device, instead of the node's "
    "clock and random numbers\n"
    "  an order that depends on addresses: pointers as keys, Abseil's hash "
    "maps\n"
    "  uninitialized memory, threads, or real files and sockets\n";

constexpr std::uint64_t kEventsShown = 6;

bool RunWithRecorder(const Scenario& scenario, std::uint64_t seed,
                     WindowRecorder* recorder) {
  RunOptions options;
  options.seed = seed;
  options.observers.push_back(recorder);
  return Run(scenario, options).ok();
}

std::string WindowText(EventWindow window) {
  return absl::StrCat("equal up to event ", CountText(window.after),
                      ", different by event ", CountText(window.last));
}

DigestTrail DigestTrailOfRun(const RunResult& result) {
  return {result.digest_marks, result.events, result.digest};
}

std::string SyscallDivergenceReport(const Scenario& scenario,
                                    std::uint64_t seed) {
  const HostSystem* const host = HostSystemOf(scenario);
  if (host == nullptr) return "";
  RunOptions options;
  options.seed = seed;
  host->RecordSyscalls(&options);
  const auto first = Run(scenario, options);
  const auto second = Run(scenario, options);
  if (!first.ok() || !second.ok()) return "";
  const std::string difference =
      host->CompareSyscalls(*first, *second).difference;
  return difference.empty() ? "  Two more runs made identical syscalls.\n"
                            : difference;
}

std::string DivergenceReport(const Scenario& scenario, std::uint64_t seed,
                             EventWindow window) {
  if (HostSystemOf(scenario) != nullptr) {
    return SyscallDivergenceReport(scenario, seed);
  }
  WindowRecorder left(window);
  WindowRecorder right(window);
  const std::string where = absl::StrCat("  ", WindowText(window), "\n");
  if (!RunWithRecorder(scenario, seed, &left) ||
      !RunWithRecorder(scenario, seed, &right)) {
    return where;
  }
  return absl::StrCat(where, DivergenceText(CompareWindows(left, right)));
}

// A capsule stores no events, only digests at some points. So this shows the
// last point at which both runs agree, and the next events of this build.
std::string CapsuleDivergenceReport(const Scenario& capsule, std::uint64_t seed,
                                    EventWindow window) {
  EventWindow shown;
  shown.after = window.after == 0 ? 0 : window.after - 1;
  shown.last = std::min(window.last, window.after + kEventsShown);
  WindowRecorder recorder(shown);
  std::string out = absl::StrCat("  ", WindowText(window), "\n");
  if (!RunWithRecorder(capsule, seed, &recorder)) return out;
  for (const EventRecord& event : recorder.events()) {
    const bool agreed = event.number <= window.after;
    absl::StrAppend(&out, agreed ? "  last match   " : "  this build   ",
                    EventText(event), "\n");
  }
  if (recorder.events().empty()) {
    absl::StrAppend(&out, "  this build's run had ended by then\n");
  }
  return out;
}

}  // namespace

std::string NondeterminismText(const Scenario& scenario, std::uint64_t seed) {
  return "NOT DETERMINISTIC: a second run was different; see `replay "
         "--twice`.\n" +
         SyscallDivergenceReport(scenario, seed);
}

absl::StatusOr<std::string> DifferenceFromCapsule(const FinishedRun& run,
                                                  bool other_host) {
  const Scenario& scenario = run.scenario;
  const std::uint64_t seed = run.result.seed;
  WR_ASSIGN_OR_RETURN(const DigestTrail trail,
                      sim::DigestTrailOf(*scenario.capsule));
  const auto window = FirstDifference(trail, run.result, !run.ran_to_end());
  if (!window) return "";
  // If files have changed, the first different event explains nothing.
  std::string text =
      other_host ? "" : CapsuleDivergenceReport(scenario, seed, *window);
  // A second run tells whether this build is nondeterministic, or only another
  // one.
  const auto again = RunOnce(scenario, seed);
  const auto own = again.ok() ? FirstDifference(DigestTrailOfRun(again->result),
                                                run.result, !run.ran_to_end())
                              : std::nullopt;
  if (own)
    return absl::StrCat(text, "  Two runs of this build differ as well:\n",
                        DivergenceReport(scenario, seed, *own));
  if (other_host)
    return text +
           "  The run is deterministic here, so see the warnings above for the "
           "cause.\n";
  if (HostSystemOf(scenario) != nullptr &&
      scenario.capsule->build == BuildLine()) {
    return text +
           "  Two runs here agree, and no file that the capsule lists has "
           "changed.\n  The times or modes of files may differ; a bundle keeps "
           "them.\n";
  }
  return absl::StrCat(text,
                      "  Two runs of this build agree, so the capsule is from "
                      "a different build:\n  ",
                      scenario.capsule->build, "\n");
}

absl::StatusOr<RunComparison> RunTwice(const Scenario& scenario,
                                       RunOptions options) {
  const HostSystem* const host = HostSystemOf(scenario);
  if (host != nullptr) host->RecordSyscalls(&options);
  RunComparison both;
  for (RunResult& result : both.runs) {
    WR_ASSIGN_OR_RETURN(FinishedRun run, RunOnce(scenario, options));
    result = std::move(run.result);
    both.compared = result.end_reason != RunEnd::kWallLimit;
    if (!both.compared) return both;
  }
  both.window = FirstDifference(DigestTrailOfRun(both.runs[0]),
                                DigestTrailOfRun(both.runs[1]));
  if (host != nullptr)
    both.syscalls = host->CompareSyscalls(both.runs[0], both.runs[1]);
  return both;
}

std::string RunComparisonJson(const std::string& path, std::uint64_t seed,
                              const RunComparison& both) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-verify-1");
  json.Field("scenario", path).Field("seed", SeedText(seed));
  json.Field("passed", both.exit_code() == kHeld);
  json.Field("inconclusive", both.exit_code() == kInconclusive);
  json.Key("digests").Array();
  for (const RunResult& run : both.runs) {
    if (both.compared) json.Hex(run.digest);
  }
  json.End().Field("events", both.compared ? both.runs[0].events : 0);
  json.Key("differ_between_events").Array();
  if (both.window) json.Uint(both.window->after).Uint(both.window->last);
  json.End();
  if (both.syscalls) {
    json.Field("system_calls", both.syscalls->calls);
    json.Key("digest_of_calls").Hex(both.syscalls->digest);
    json.Field("first_differing_call", both.syscalls->difference);
  }
  json.End();
  return out + "\n";
}

std::string RunComparisonText(const Scenario& scenario, std::uint64_t seed,
                              const RunComparison& both) {
  const auto& [first, second] = both.runs;
  if (!both.compared) {
    return absl::StrCat("INCONCLUSIVE   a run was stopped after ",
                        DurationText(scenario.run.limits.wall),
                        " of real time (run.limits.wall)\n");
  }
  if (both.syscalls_differ()) {
    return "FAIL   not deterministic\n" + both.syscalls->difference;
  }
  if (!both.window && both.cut_short()) {
    return absl::StrCat(
        "INCONCLUSIVE   the runs are identical, but both were stopped after ",
        CountText(first.events), " events (run.limits.events)\n");
  }
  if (!both.window) {
    return absl::StrCat(
        "PASS   two runs of ", CountText(first.events), " events, same digest ",
        reports::DigestText(first.digest),
        both.syscalls ? absl::StrCat("; all ", CountText(both.syscalls->calls),
                                     " syscalls are identical, digest ",
                                     reports::DigestText(both.syscalls->digest))
                      : "",
        "\n");
  }
  return absl::StrCat("FAIL   not deterministic: digests ",
                      reports::DigestText(first.digest), " and ",
                      reports::DigestText(second.digest), "\n",
                      DivergenceReport(scenario, seed, *both.window),
                      TraitsOf(scenario).white_box ? "" : kUsualCauses);
}

}  // namespace wringer::sim

#include "sim/explain/divergence_report.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/runs_on_host.h"

namespace wringer::cli {
namespace {

constexpr std::uint64_t kEventsShown = 6;

bool Record(const sim::Scenario& scenario, std::uint64_t seed,
            sim::WindowRecorder* recorder) {
  sim::RunOptions options;
  options.seed = seed;
  options.observers.push_back(recorder);
  return sim::Run(scenario, options).ok();
}

std::string WindowText(sim::EventWindow window) {
  return absl::StrCat("equal up to event ", sim::CountText(window.after),
                      ", different by event ", sim::CountText(window.last));
}

}  // namespace

sim::DigestTrail TrailOf(const sim::RunResult& result) {
  return {result.digest_marks, result.events, result.digest};
}

std::string CallDivergenceReport(const sim::Scenario& scenario,
                                 std::uint64_t seed) {
  const sim::RunsOnHost* const host = sim::HostSystemOf(scenario);
  if (host == nullptr) return "";
  sim::RunOptions options;
  options.seed = seed;
  host->RecordCalls(&options);
  const auto first = sim::Run(scenario, options);
  const auto second = sim::Run(scenario, options);
  if (!first.ok() || !second.ok()) return "";
  const std::string difference = host->CompareCalls(*first, *second).difference;
  return difference.empty() ? "  Two more runs made identical syscalls.\n"
                            : difference;
}

std::string DivergenceReport(const sim::Scenario& scenario, std::uint64_t seed,
                             sim::EventWindow window) {
  if (sim::HostSystemOf(scenario) != nullptr) {
    return CallDivergenceReport(scenario, seed);
  }
  sim::WindowRecorder left(window);
  sim::WindowRecorder right(window);
  const std::string where = absl::StrCat("  ", WindowText(window), "\n");
  if (!Record(scenario, seed, &left) || !Record(scenario, seed, &right)) {
    return where;
  }
  return absl::StrCat(where,
                      sim::DivergenceText(sim::CompareWindows(left, right)));
}

std::string CapsuleDivergenceReport(const sim::Scenario& capsule,
                                    std::uint64_t seed,
                                    sim::EventWindow window) {
  sim::EventWindow shown;
  shown.after = window.after == 0 ? 0 : window.after - 1;
  shown.last = std::min(window.last, window.after + kEventsShown);
  sim::WindowRecorder recorder(shown);
  std::string out = absl::StrCat("  ", WindowText(window), "\n");
  if (!Record(capsule, seed, &recorder)) return out;
  for (const sim::EventRecord& event : recorder.events()) {
    const bool agreed = event.number <= window.after;
    absl::StrAppend(&out, agreed ? "  last match   " : "  this build   ",
                    sim::EventText(event), "\n");
  }
  if (recorder.events().empty()) {
    absl::StrAppend(&out, "  this build's run had ended by then\n");
  }
  return out;
}

}  // namespace wringer::cli

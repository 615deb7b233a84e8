// The simulator as a WebAssembly program: reads a scenario from stdin and
// writes the output of `wringer run` to stdout.
//
//   playground_program FORMAT NAME SEED [--no-expect] [KEY=VALUE]...
//
// In WebAssembly it is a library. Its function `answer` can be called many
// times, each time with new arguments and streams.
//
// FORMAT is digest, text, json, scene (scene_json.h) or page. "page" prints a
// line with the verdict (scene_json.h), then the report as HTML. NAME is the
// file name shown in messages. Each KEY=VALUE is a setting, as with --set.
// --no-expect works as in `wringer run`. If the scenario has a mistake, the
// program prints messages to stderr and exits with code 2.
#include <array>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "reports/render/html.h"
#include "reports/render/run_text.h"
#include "sim/explain/report/print_run.h"
#include "sim/explain/report/program.h"
#include "sim/explain/report/run_report_of.h"
#include "sim/harness/run.h"
#include "sim/playground/scene_json.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/systems/kv/record/cluster_scene.h"
#include "sim/triage/causes.h"
#include "sim/verdict/judge.h"

#ifdef __wasi__
#include <wasi/api.h>
#endif

namespace wringer::cli {
namespace {

struct Request {
  std::string format;
  std::string name;
  std::uint64_t seed = 0;
  bool expect = true;
  std::vector<std::string> settings;
};

std::string ReadInput() {
  std::clearerr(stdin);  // clear the EOF flag of the previous call
  std::string text;
  std::array<char, 1 << 14> block{};
  while (const std::size_t n =
             std::fread(block.data(), 1, block.size(), stdin)) {
    text.append(block.data(), n);
  }
  return text;
}

int PrintError(const std::string& message) {
  std::fputs(message.c_str(), stderr);
  return sim::kUsage;
}

std::string CommandOf(const Request& request) {
  std::string line = absl::StrCat("wringer run ", ShellQuoted(request.name),
                                  " --seed ", sim::SeedText(request.seed));
  line += sim::FormatSetFlags(request.settings);
  if (!request.expect) absl::StrAppend(&line, " --no-expect");
  return line;
}

// Returns the ID of the last setting of the form "faults.timeline.ID={...}".
std::string LastTimelineFaultId(const std::vector<std::string>& settings) {
  constexpr Slice kPlace = "faults.timeline.";
  for (std::size_t i = settings.size(); i-- > 0;) {
    const std::size_t end = settings[i].find("={");
    if (end == Slice::npos || !absl::StartsWith(settings[i], kPlace)) continue;
    return settings[i].substr(kPlace.size(), end - kPlace.size());
  }
  return "";
}

std::string PageOf(const Request& request, sim::RunToReport run) {
  sim::Causes causes;
  if (sim::HasTargetFailure(run.verdict)) {
    sim::TrialRunner reruns(run.scenario, sim::TargetFailureOf(run.judged()),
                            {});
    // The user waits for the page after each change, so the budget is small.
    reruns.SetBudget({.events = 2'000'000, .min_runs = 3, .max_runs = 30});
    causes =
        FindCauses(run.judged(), sim::SettingTrials::kSuggestedFixes, &reruns);
  }
  run.causes = &causes;
  reports::RunReport report =
      sim::RunReportOf(run, LastTimelineFaultId(request.settings));
  // Only VerdictForPage has expected the violation.
  if (!request.expect) report.expected_violation_seen = false;
  return absl::StrCat(playground::VerdictJson(run), "\n",
                      reports::RunPage(report));
}

std::string Respond(const Request& request, const sim::RunToReport& run) {
  const std::string& format = request.format;
  const reports::Style style{.color = false, .ascii = false, .width = 80};
  if (format == "text") {
    const reports::RunReport report = sim::BriefReportOf(run);
    return absl::StrCat(reports::RunSummaryText(report, {}, style),
                        reports::ExplanationText(report, {}, style),
                        reports::RunFooterText(report, style));
  }
  if (format == "json") return reports::RunJson(sim::BriefReportOf(run)) + "\n";
  if (format == "page") return PageOf(request, run);
  return reports::DigestText(run.result.digest) + "\n";
}

// A design may violate guarantees that it does not promise. The page must show
// these violations, but not as a failure. Judge reports them only if the
// scenario expects a violation. So first expect an arbitrary violation, and
// then expect all violations that Judge has found.
sim::Verdict VerdictForPage(const sim::RunResult& result,
                            sim::Scenario* scenario) {
  sim::Verdict promised = sim::Judge(*scenario, result);
  if (!promised.violations.empty()) return promised;
  scenario->expect.violation = "safety/lost-ack";
  const sim::Verdict seen = sim::Judge(*scenario, result);
  scenario->expect = {};
  if (seen.violations.empty()) return promised;
  scenario->expect.violation = seen.id();
  for (const sim::Violation& violation : seen.violations) {
    scenario->expect.also.push_back(violation.id);
  }
  return sim::Judge(*scenario, result);
}

int Respond(const Request& request) {
  sim::ParseResult parsed = sim::ParseScenario(ReadInput(), request.name,
                                               {.settings = request.settings});
  if (!parsed.ok()) return PrintError(sim::Render(parsed.diagnostics));
  if (!request.expect) parsed.scenario->expect = {};
  sim::RunOptions options;
  options.seed = request.seed;
  options.replay_line = CommandOf(request);
  sim::ClusterScene recorder(
      *parsed.scenario, {.records_files = parsed.scenario->cluster.nodes == 1});
  const bool scene = request.format == "scene";
  if (scene) options.run_observers.push_back(&recorder);
  const auto result = sim::Run(*parsed.scenario, options);
  if (!result.ok()) {
    return PrintError(absl::StrCat("error: ", result.status().message(), "\n"));
  }
  const sim::Verdict verdict = request.format == "page" && !request.expect
                                   ? VerdictForPage(*result, &*parsed.scenario)
                                   : sim::Judge(*parsed.scenario, *result);
  const sim::RunToReport run{*parsed.scenario, *result, verdict, request.name,
                             options.replay_line};
  const std::string answer =
      scene ? playground::SceneJson(run, recorder.TakeScene(result->load_began))
            : Respond(request, run);
  std::fwrite(answer.data(), 1, answer.size(), stdout);
  return sim::ExitCodeOf(verdict);
}

int RespondToArguments(const std::vector<std::string>& words) {
  const auto seed = words.size() < 3 ? std::nullopt : sim::ParseSeed(words[2]);
  if (!seed) {
    return PrintError(
        "usage: playground_program FORMAT NAME SEED [--no-expect] "
        "[KEY=VALUE]...\n");
  }
  const bool expect = words.size() < 4 || words[3] != "--no-expect";
  return Respond({.format = words[0],
                  .name = words[1],
                  .seed = *seed,
                  .expect = expect,
                  .settings = {words.begin() + (expect ? 3 : 4), words.end()}});
}

}  // namespace
}  // namespace wringer::cli

#ifdef __wasi__
extern "C" [[clang::export_name("answer")]] int WringerAnswer() {
  std::size_t count = 0;
  std::size_t size = 0;
  if (__wasi_args_sizes_get(&count, &size) != 0) return wringer::sim::kUsage;
  std::vector<std::uint8_t*> words(count);
  std::vector<std::uint8_t> text(size);
  if (__wasi_args_get(words.data(), text.data()) != 0) {
    return wringer::sim::kUsage;
  }
  std::vector<std::string> read;
  for (const std::uint8_t* word : words) {
    read.emplace_back(reinterpret_cast<const char*>(word));
  }
  const int code = wringer::cli::RespondToArguments(read);
  std::fflush(stdout);
  return code;
}
#else
int main(int argc, char** argv) {
  return wringer::cli::RespondToArguments({argv + 1, argv + argc});
}
#endif

// wringer shrink: finds the smallest scenario that still fails in the same
// way.
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/counted.h"
#include "reports/history/json_writer.h"
#include "sim/campaign/sweep/host.h"
#include "sim/campaign/sweep/kept_failures.h"
#include "sim/cli/commands.h"
#include "sim/cli/failure_reference.h"
#include "sim/cli/load.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/shrink_failure.h"
#include "sim/triage/signature.h"

namespace wringer::cli {
namespace {

constexpr std::int64_t kShrinkBudget = 300 * kSecond;
// Additional time for testing which values matter.
constexpr std::int64_t kValueProbeBudget = 30 * kSecond;

std::string SizeText(const sim::ShrinkSize& size) {
  return absl::StrCat(
      Pluralize(size.faults, "fault"), "   ",
      size.operations > 0 ? sim::Plural(size.operations, "operation")
                          : "generated operations",
      "   ", Pluralize(size.clients, "client"), "   ",
      Pluralize(size.nodes, "node"), "   ", sim::DurationText(size.length));
}

void WriteSize(const sim::ShrinkSize& size, reports::JsonWriter* json) {
  json->Object().Field("faults", std::uint64_t{size.faults});
  json->Field("operations", std::uint64_t{size.operations});
  json->Field("clients", std::uint64_t{size.clients});
  json->Field("nodes", std::uint64_t{size.nodes});
  json->Field("length_ns", std::int64_t{size.length});
  json->Field("settings", std::uint64_t{size.settings}).End();
}

// A finding may come from anybody. Wringer saves links only within the disks,
// nodes/NODE/, which it replaces as a whole.
std::optional<std::filesystem::path> LinkInFinding(
    const std::filesystem::path& directory) {
  std::error_code error;
  for (const std::filesystem::path& parent : {directory, directory / "nodes"}) {
    for (const auto& entry :
         std::filesystem::directory_iterator(parent, error)) {
      if (entry.is_symlink(error) ||
          (entry.is_regular_file(error) && entry.hard_link_count(error) > 1))
        return entry.path();
    }
  }
  return std::nullopt;
}

class ShrinkCommand {
 public:
  ShrinkCommand(const CommonOptions& common, const ShrinkOptionsCli& options,
                const ChosenRun& run)
      : common_(common),
        options_(options),
        input_(run.scenario_path),
        found_in_(sim::ScenariosOf(run.scenario_path, run.scenario)),
        recorded_(run.scenario.capsule ? run.scenario.capsule->signature
                                       : std::nullopt),
        status_(common, StatusLine::kEveryHalfMinute),
        deadline_ns_(options.time_budget_ns.value_or(kShrinkBudget)),
        shrinker_(
            run.scenario, run.scenario_path,
            {.workers = options.workers > 0 ? options.workers : sim::Cores(),
             .tick = [this](std::uint64_t runs) { return Tick(runs); }}) {}

  int Run() {
    CatchInterrupts();
    if (const auto error = shrinker_.FindFailure()) return Fail(*error);
    has_failure_ = true;
    if (!PrepareOutput()) return sim::kUsage;
    if (recorded_ && *recorded_ != shrinker_.signature()) {
      PrintWarning(absl::StrCat(
          "the capsule recorded ", sim::SignatureText(*recorded_),
          ", but this run shows ", sim::SignatureText(shrinker_.signature())));
    }
    PrintProgress(absl::StrCat("  ", sim::FailureName(shrinker_.signature()),
                               "   ", SizeText(sim::SizeOf(shrinker_.best())),
                               "\n"));
    if (const auto error = shrinker_.Shrink(
            [this](const sim::PassReport& pass) { PrintPass(pass); }))
      return Fail(*error);
    if (shrinker_.needs_random_operations()) {
      PrintWarning(
          "the failure does not occur when the scenario lists each operation "
          "of the run, so only whole clients were removed; please report this "
          "as a bug");
    }
    deadline_ns_ = status_.elapsed_ns() + kValueProbeBudget;
    const std::vector<Slice> dropped = shrinker_.AnalyzeShrunkRun(
        options_.probe_sensitivity && interrupted == 0);
    status_.Clear();
    if (!dropped.empty())
      PrintStderr(absl::StrCat("note: the shrunk scenario cannot test expect.",
                               absl::StrJoin(dropped, ", expect."), "\n"));
    const absl::Status written = Write();
    if (absl::IsFailedPrecondition(written)) {
      PrintError(written.message(),
                 "the saved failure is unchanged; let `shrink` run for longer");
      return interrupted != 0 ? sim::kInterrupted : sim::kInconclusive;
    }
    if (!written.ok()) return PrintError(written.message());
    const std::optional<sim::ShrinkError> error =
        shrinker_.VerifyRegressionFile(OutputPath());
    status_.Clear();
    if (error) PrintError(error->message, error->help);
    PrintStdout(common_.json ? ResultJson(!error) : ResultText(!error));
    return interrupted != 0 ? sim::kInterrupted
           : error          ? error->code
                            : sim::kHeld;
  }

 private:
  bool Tick(std::uint64_t runs) {
    if (status_.IsRedrawDue()) {
      status_.Show(absl::StrCat(
          "  ",
          has_failure_ ? SizeText(sim::SizeOf(shrinker_.best())) + "   " : "",
          Pluralize(runs, "run"), "   ",
          sim::DurationText(status_.elapsed_ns())));
    }
    return interrupted == 0 &&
           (!has_failure_ || status_.elapsed_ns() < deadline_ns_);
  }

  void PrintProgress(const std::string& text) {
    status_.Clear();
    if (!common_.json && !common_.quiet) PrintStdout(text);
  }

  void PrintPass(const sim::PassReport& pass) {
    if (pass.before == pass.after || common_.verbose == 0) return;
    PrintProgress(absl::StrCat("  ", reports::PadRight(pass.name, 12), " ",
                               pass.before, " -> ", pass.after, "   in ",
                               Pluralize(pass.runs, "run"), "\n"));
  }

  int Fail(const sim::ShrinkError& error) {
    status_.Clear();
    if (interrupted != 0) return sim::kInterrupted;
    PrintError(error.message, error.help);
    return error.code;
  }

  bool is_finding() const { return input_.filename() == sim::kCapsuleFile; }

  std::string InputDirectory() const {
    return input_.has_parent_path() ? input_.parent_path().string() : ".";
  }

  std::string OutputPath() const {
    if (!options_.output.empty()) return options_.output;
    if (is_finding()) return (input_.parent_path() / "min.toml").string();
    return absl::StrCat(common_.output_directory, "/", input_.stem().string(),
                        "-", sim::FingerprintOf(shrinker_.signature()),
                        ".toml");
  }

  // Makes the directory of the output. Prints an error and returns false if the
  // file cannot be written, or is the input or a scenario that found it.
  bool PrepareOutput() const {
    const std::filesystem::path path = OutputPath();
    std::error_code error;
    std::vector<std::string> inputs = found_in_;
    inputs.push_back(input_.string());
    for (const std::string& input : inputs) {
      if (!std::filesystem::equivalent(path, input, error)) continue;
      PrintError(absl::StrCat("-o would overwrite the input \"", input, "\""),
                 "choose another output file");
      return false;
    }
    const auto link = is_finding() && options_.output.empty()
                          ? LinkInFinding(InputDirectory())
                          : std::nullopt;
    if (link) {
      PrintError(absl::StrCat("the saved failure has a link, \"",
                              link->string(), "\""),
                 "delete the link, or write the result elsewhere with -o");
      return false;
    }
    std::filesystem::create_directories(path.parent_path(), error);
    return std::filesystem::is_regular_file(path, error) ||
           CanWriteTo(path.string(), "-o");
  }

  // Without -o, the result also becomes the saved run of a finding.
  absl::Status Write() {
    const absl::Status written = sim::WriteScenarioFile(
        OutputPath(), RegressionToml(shrinker_.story(), found_in_));
    if (!written.ok() || !is_finding() || !options_.output.empty() ||
        !options_.settings.empty() || options_.seed)
      return written;
    const std::string directory = InputDirectory();
    // A sweep of several scenarios may have added a label to the name.
    const std::string name = sim::FailureName(shrinker_.signature());
    const std::string saved_as = input_.parent_path().filename().string();
    return shrinker_.UpdateFinding(
        {directory, input_.string(),
         ReplayCommandLine(common_,
                           saved_as.starts_with(name) ? saved_as : name,
                           directory)});
  }

  std::string ResultText(bool verified) const {
    const sim::ShrinkReport story = shrinker_.story();
    const bool complete = story.shrunk.complete;
    return absl::StrCat("  shrunk to ", SizeText(story.shrunk.after), "\n\n",
                        NeededStepsText(story), "\n", NotNeededText(story),
                        "\n",
                        interrupted != 0 ? "INTERRUPTED   after "
                        : complete       ? "Done in "
                                         : "Stopped early after ",
                        sim::DurationText(status_.elapsed_ns()), " (",
                        sim::Plural(shrinker_.runs(), "run"), "). ",
                        complete ? "" : "A smaller scenario may exist. ",
                        verified ? "Same symptom." : "NOT verified.", "\n  ",
                        sim::ReplayCommand(OutputPath()), "\n");
  }

  std::string ResultJson(bool verified) const {
    const sim::ShrinkResult& shrunk = shrinker_.story().shrunk;
    std::string out;
    reports::JsonWriter json(&out);
    json.Object().Field("format", "wringer-shrink-1");
    json.Field("violation", shrinker_.signature().rule);
    json.Field("fingerprint", sim::FingerprintOf(shrinker_.signature()));
    sim::WriteSignature(shrinker_.signature(), &json.Key("signature"));
    WriteSize(shrunk.before, &json.Key("before"));
    WriteSize(shrunk.after, &json.Key("after"));
    json.Field("operations_listed", !shrunk.scenario.workload.script.empty());
    json.Field("complete", shrunk.complete).Field("verified", verified);
    json.Field("runs", shrinker_.runs()).Field("file", OutputPath());
    json.Key("environment")
        .Object()
        .Field("real_ns", status_.elapsed_ns())
        .End()
        .End();
    return out + "\n";
  }

  const CommonOptions& common_;
  const ShrinkOptionsCli& options_;
  const std::filesystem::path input_;
  const std::vector<std::string> found_in_;
  const std::optional<sim::Signature> recorded_;  // by the capsule
  StatusLine status_;
  std::int64_t deadline_ns_;  // by the clock of `status_`
  bool has_failure_ = false;
  sim::FailureShrinker shrinker_;
};

}  // namespace

int ShrinkScenario(const CommonOptions& common,
                   const ShrinkOptionsCli& options) {
  auto chosen = ChooseRun(common, "shrink", options.scenario, /*swarm=*/{},
                          options.settings, options.seed);
  if (!chosen) return sim::kUsage;
  chosen->scenario.seed = chosen->seed;
  if (!common.json) PrintHeader(common, chosen->scenario_path, chosen->seed);
  return ShrinkCommand(common, options, *chosen).Run();
}

}  // namespace wringer::cli

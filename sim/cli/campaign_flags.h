// Helpers that declare commands and their flags. Also declares the flags of
// sweep. The commands get plain options.
#ifndef WR_SIM_CLI_CAMPAIGN_FLAGS_H_
#define WR_SIM_CLI_CAMPAIGN_FLAGS_H_

#include <CLI/CLI.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/cli/commands.h"

namespace wringer::cli {

// Returns an error message if `text` is not a count, and "" otherwise.
std::string CheckCount(const std::string& text);
template <typename T>
void AddCountOption(CLI::App* app, const char* name, T* count,
                    const char* about) {
  app->add_option(name, *count, about)->check(CheckCount);
}

// Adds an option that takes one value each time it is given.
CLI::Option* AddRepeatedOption(CLI::App* app, const char* name,
                               std::vector<std::string>* values,
                               const char* about);

// Adds a flag that sets `*on` to false. CLI11's own notation for this,
// "!--flag", would show "--flag{false}" to users.
void AddNegatedFlag(CLI::App* app, const char* flag, bool* on,
                    const char* about);

// --reruns N.
void AddReruns(CLI::App* app, std::optional<std::uint64_t>* reruns);

// --set KEY=VALUE.
void AddSettings(CLI::App* app, std::vector<std::string>* settings);

// --mutant NAME, which adds to `settings`. Call it after AddSettings.
void AddMutants(CLI::App* app, std::vector<std::string>* settings);

// --runner, --parts, --sshlogin, --part.
void AddPartOptions(CLI::App* app, sim::PartFlags* flags);

// The scenarios and the options that `sweep` and `fuzz` share.
void AddCampaignOptions(CLI::App* app, sim::SweepOptions* sweep);

// Runs the sweep, unless its flags contradict each other.
int ValidateAndRunSweep(const CommonOptions& common,
                        const sim::SweepOptions& sweep);

// --beyond, --feature.
void AddGeneratorOptions(CLI::App* app, sim::SwarmFlags* flags);
CLI::Option* AddFeature(CLI::App* app, std::string* feature);

// --seed S.
void AddSeed(CLI::App* app, std::optional<std::uint64_t>* seed,
             const char* about = "Seed, in decimal or hexadecimal (0x...)");

// --seeds A..B, or --seeds N for the first N. Calls `store` with the first seed
// and the number of seeds.
void AddSeeds(CLI::App* app, const char* about,
              std::function<void(std::uint64_t, std::uint64_t)> store);

// Adds an option whose value `read` converts and stores. `read` returns an
// error message, or "".
void AddParsedOption(CLI::App* app, const char* name, const char* about,
                     std::function<std::string(const std::string&)> read);
// Adds an option whose value is a duration, such as 5min.
void AddDuration(CLI::App* app, const char* name,
                 std::optional<std::int64_t>* ns, const char* about);
// Like AddDuration, but a bare number means seconds. Rounds up to whole seconds
// and requires at least `min`.
void AddSeconds(CLI::App* app, const char* name, int* seconds, int min,
                const char* about);

// The commands of `wringer`, and the options that most of them share.
class CommandLine {
 public:
  explicit CommandLine(CLI::App* top);
  CommandLine(const CommandLine&) = delete;
  CommandLine& operator=(const CommandLine&) = delete;

  // Adds a command, which calls `run(common, *options)`. The caller then binds
  // the flags of the command to `*options`.
  template <typename Function, typename Options>
  CLI::App* Add(const char* name, const char* about, Function run,
                std::shared_ptr<Options> options) {
    actions_[name] = [this, run, options] { return run(common_, *options); };
    return root_app_->add_subcommand(name, about);
  }
  // Adds the flags of CommonOptions.
  void AddCommon(CLI::App* app);

  // Runs the command that was parsed, and returns its exit code.
  int Run() const;

 private:
  CLI::App* const root_app_;
  CommonOptions common_;
  std::map<std::string, std::function<int()>> actions_;  // by name
};

void AddSweep(CommandLine* line);

// The commands and hooks that an executable adds to the common command line.
struct CliExtensions {
  std::function<void(CommandLine*)> add_commands;
  // Called when all commands exist: gives them their help texts.
  std::function<void(CLI::App* top)> add_help_texts;
  // A crashcheck finding is a directory of files, not a run.
  std::function<bool(const std::string& path)> is_crashcheck_finding;
  std::function<int(const CommonOptions&, const RunOptionsCli&)>
      replay_crashcheck_finding;
  // Returns the capsule in the bundle at `path`, or any other `path` itself;
  // nullopt after it has printed an error.
  std::function<std::optional<std::string>(const CommonOptions&,
                                           const std::string& path)>
      open_bundle;
};

// Runs the command, and returns the exit code.
int Main(int argc, char** argv, const CliExtensions& extras);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CAMPAIGN_FLAGS_H_

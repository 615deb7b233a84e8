// The command line of sweep, score, doctor, corpus and bisect. Only this file
// and main.cc use CLI11; the commands get plain options.
#ifndef WR_SIM_CLI_CAMPAIGN_FLAGS_H_
#define WR_SIM_CLI_CAMPAIGN_FLAGS_H_

#include <CLI/CLI.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/cli/commands.h"

namespace wringer::cli {

// AddCount adds an option whose value is a count. CheckCount returns the error
// message for `text`, or "".
std::string CheckCount(const std::string& text);
template <typename T>
void AddCount(CLI::App* app, const char* name, T* count, const char* about) {
  app->add_option(name, *count, about)->check(CheckCount);
}

// Adds an option that takes one value each time it is given.
CLI::Option* AddRepeated(CLI::App* app, const char* name,
                         std::vector<std::string>* values, const char* about);

// --set KEY=VALUE.
void AddSettings(CLI::App* app, std::vector<std::string>* settings);

// --runner, --shards, --sshlogin, --shard.
void AddShards(CLI::App* app, ShardFlags* flags);

// --swarm, --beyond, --model.
void AddSwarm(CLI::App* app, SwarmFlags* flags);

struct CampaignFlags {
  std::string seeds;
  std::string seeds_from;
  std::string duration;
  std::string score_duration;
  std::string run_limit;
  std::string memory;
  std::string seed;  // of corpus and bisect
  SweepOptions sweep;
  ScoreOptions score;
  DoctorOptions doctor;
  CorpusOptions corpus;
  BisectOptions bisect;
};

// `add_common` adds the flags that every command has. `flags` must outlive
// `top`.
void AddCampaignCommands(CLI::App* top,
                         const std::function<void(CLI::App*)>& add_common,
                         CampaignFlags* flags);

// Parses the values that CLI11 stored as text. If one is wrong, returns false
// and sets `*complaint`.
bool SettleCampaign(CampaignFlags* flags, std::string* complaint);

// Runs the command `name`. Returns nullopt if AddCampaignCommands did not add
// this command.
std::optional<int> RunCampaignCommand(const std::string& name,
                                      const CommonOptions& common,
                                      const CampaignFlags& flags);

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_CAMPAIGN_FLAGS_H_

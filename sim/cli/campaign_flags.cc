#include "sim/cli/campaign_flags.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/settings/units.h"
#include "sim/cli/terminal.h"
#include "sim/design/design.h"
#include "sim/scenario/names.h"

namespace wringer::cli {
namespace {

std::vector<std::string> ModelNames() {
  std::vector<std::string> names;
  for (const sim::ReplicationModel model : sim::AllModels()) {
    names.emplace_back(settings::NameOf(model));
  }
  return names;
}

template <typename T>
bool Quantity(const char* flag, const std::string& text,
              settings::Dimension dimension, T* out, std::string* complaint) {
  if (text.empty()) return true;
  std::int64_t value = 0;
  const settings::Mistake said =
      settings::ParseQuantity(text, dimension, &value);
  if (said.ok()) {
    *out = static_cast<std::uint64_t>(value);
    return true;
  }
  *complaint = absl::StrCat(flag, ": ", said.message, "; ", said.help);
  return false;
}

// Rejects an empty value: most often a script forgot to set a variable.
std::string NotEmpty(const std::string& text) {
  return text.empty() ? "the value is empty" : "";
}

void AddSweep(CLI::App* app, CampaignFlags* flags) {
  SweepOptions* sweep = &flags->sweep;
  app->add_option("scenarios", sweep->scenarios, "Files or directories");
  app->add_option("--seeds", flags->seeds,
                  "A..B, both included; N: the first N")
      ->check(&NotEmpty);
  app->add_option("--seeds-from", flags->seeds_from,
                  "commit: derive the first seed from the current commit")
      ->check(CLI::IsMember({"commit"}));
  app->add_option("--for", flags->duration, "Real time to spend")
      ->check(&NotEmpty);
  AddCount(app, "--runs", &sweep->runs, "Runs to make");
  AddCount(app, "-j", &sweep->workers, "Workers (one per core)");
  app->add_option(
         "--worker-memory", flags->memory,
         "Memory limit of a worker, such as 2GiB; exceeding it is a finding")
      ->check(&NotEmpty);
  app->add_option("--run-limit", flags->run_limit,
                  "Real-time limit of a run; exceeding it is a finding")
      ->check(&NotEmpty);
  AddSettings(app, &sweep->settings);
  AddSwarm(app, &sweep->swarm);
  app->add_flag("--guided", sweep->guided,
                "With --swarm: prefer seeds that may reach something new")
      ->needs("--swarm");
  app->add_option("--resume", sweep->resume,
                  "Continue the interrupted sweep of this results directory");
  app->add_flag("--force", sweep->force, "Resume although the build differs");
  AddShards(app, &sweep->shards);
  app->add_option("--baseline", sweep->baseline,
                  "Earlier results or a findings.json: failures listed there "
                  "do not fail this sweep");
  app->add_option("--junit", sweep->junit, "Write JUnit XML here");
  app->add_option("--html", sweep->html, "Write an HTML page here");
  app->add_flag("--github", sweep->github, "Annotations for GitHub Actions");
  app->add_flag("--jsonl", sweep->jsonl,
                "Print each run on stdout when it ends");
  app->add_option("--corpus", sweep->corpus,
                  "A file of seeds: run first, and failing ones are added");
  AddCount(app, "--keep-runs", &sweep->keep_runs,
           "Sweeps whose runs are kept; findings are never removed (20)");
}

void AddScore(CLI::App* app, CampaignFlags* flags) {
  ScoreOptions* score = &flags->score;
  AddRepeated(app, "--mutant", &score->mutants, "A planted bug to score (all)");
  AddRepeated(app, "--may-miss", &score->may_miss,
              "A planted bug that may stay undetected");
  AddCount(app, "--runs", &score->runs,
           "Runs of each planted bug, at most (100)");
  app->add_option("--first-seed", score->first_seed, "First seed (1)");
  app->add_option("--for", flags->score_duration, "Real time to spend")
      ->check(&NotEmpty);
  AddCount(app, "-j", &score->workers, "Workers (one per core)");
  AddSettings(app, &score->settings);
}

void AddCorpus(CLI::App* app, CampaignFlags* flags) {
  CorpusOptions* corpus = &flags->corpus;
  app->add_option("verb", corpus->verb, "list, add, verify or prune")
      ->required();
  app->add_option("files", corpus->files, "add: scenarios or capsules");
  app->add_option("--dir", corpus->folder, "Directory of the regressions");
  app->add_option("--seeds-file", corpus->seeds_file, "File of the seeds");
  app->add_option("--seed", flags->seed, "add: keep this seed of the file");
  app->add_option("--name", corpus->name, "add: the regression's file name");
  app->add_option("--fixed-in", corpus->fixed_in, "add: the fixing commit");
  app->add_flag("--force", corpus->force, "add: even if it still fails");
}

void AddBisect(CLI::App* app, CampaignFlags* flags) {
  BisectOptions* bisect = &flags->bisect;
  app->add_option("scenario", bisect->scenario, "A capsule or a scenario")
      ->required();
  app->add_option("--good", bisect->good, "A revision in which it passed");
  app->add_option("--bad", bisect->bad, "A revision in which it fails (HEAD)");
  app->add_option("--seed", flags->seed, "Decimal or 0x...");
  AddSettings(app, &bisect->settings);
  app->add_option(
      "--violation", bisect->violation,
      "Violation to look for (that of the capsule or of the bad revision)");
  app->add_option("--build", bisect->build, "Command that builds a revision");
  app->add_option("--tool", bisect->tool,
                  "Path of the tool that --build makes");
  app->add_flag("--step", bisect->step, "Judge the revision checked out here");
}

// Accepts "7..9", or "100" for the first 100.
bool SettleSeeds(CampaignFlags* flags, std::string* complaint) {
  flags->sweep.seeds_from_commit = flags->seeds_from == "commit";
  if (flags->seeds.empty()) return true;
  if (flags->sweep.seeds_from_commit) {
    *complaint = "--seeds and --seeds-from cannot be combined";
    return false;
  }
  const std::size_t dots = flags->seeds.find("..");
  const bool range = dots != std::string::npos;
  const auto first =
      range ? ParseSeed(flags->seeds.substr(0, dots)) : std::uint64_t{1};
  const auto last =
      ParseSeed(range ? flags->seeds.substr(dots + 2) : flags->seeds);
  if (!first || !last || *first > *last) {
    *complaint = absl::StrCat("\"", flags->seeds,
                              "\" is not a range of seeds: give A..B, or how "
                              "many");
    return false;
  }
  flags->sweep.first_seed = *first;
  flags->sweep.last_seed = *last;
  return true;
}

// A resumed sweep reads its runs from the results directory.
bool SettleResume(const SweepOptions& sweep, std::string* complaint) {
  const bool chooses_runs = sweep.last_seed || sweep.seeds_from_commit ||
                            !sweep.settings.empty() || !sweep.corpus.empty();
  if (sweep.resume.empty() || !chooses_runs) return true;
  *complaint =
      "--resume continues the runs that the sweep began with: omit --seeds, "
      "--seeds-from, --set and --corpus, or start a new sweep";
  return false;
}

bool SettleGuide(const SweepOptions& sweep, std::string* complaint) {
  if (!sweep.guided) return true;
  const bool budget = sweep.runs || sweep.real_ns;
  if (!budget || sweep.last_seed || sweep.shards.shards > 0 ||
      !sweep.corpus.empty() || sweep.scenarios.size() > 1) {
    *complaint =
        "--guided chooses the seeds itself: give --runs or --for, at most one "
        "scenario, and neither --seeds, --shards nor --corpus";
    return false;
  }
  return true;
}

}  // namespace

std::string CheckCount(const std::string& text) {
  std::uint32_t count = 0;
  if (absl::SimpleAtoi(text, &count)) return "";
  return "\"" + text + "\" is not a valid number";
}

CLI::Option* AddRepeated(CLI::App* app, const char* name,
                         std::vector<std::string>* values, const char* about) {
  // Otherwise CLI11 takes all following words as values, including the
  // scenario.
  return app->add_option(name, *values, about)
      ->take_all()
      ->expected(1)
      ->allow_extra_args(false);
}

void AddSettings(CLI::App* app, std::vector<std::string>* settings) {
  AddRepeated(app, "--set", settings,
              "KEY=VALUE, such as replication.model=raft");
}

void AddShards(CLI::App* app, ShardFlags* flags) {
  app->add_option("--runner", flags->runner,
                  "Who starts the shards: local (one after another), slurm, or "
                  "parallel (GNU parallel)")
      ->check(CLI::IsMember({"local", "slurm", "parallel"}));
  AddCount(app, "--shards", &flags->shards,
           "Divide the runs into N shards, which may run on other machines");
  app->add_option("--sshlogin", flags->hosts,
                  "A file of hosts for --runner parallel, one a line")
      ->check(CLI::ExistingFile);
  app->add_option("--shard", flags->shard,
                  "K/N: make only the runs of shard K, with --resume");
}

void AddSwarm(CLI::App* app, SwarmFlags* flags) {
  CLI::Option* swarm =
      app->add_flag("--swarm", flags->on,
                    "Draw the design, the load and the faults from the seed");
  app->add_flag("--beyond", flags->beyond,
                "Also draw faults that the design does not promise to survive")
      ->needs(swarm);
  app->add_option("--model", flags->model, "Draw only this replication model")
      ->check(CLI::IsMember(ModelNames()))
      ->needs(swarm);
}

void AddCampaignCommands(CLI::App* top,
                         const std::function<void(CLI::App*)>& add_common,
                         CampaignFlags* flags) {
  CLI::App* sweep =
      top->add_subcommand("sweep", "Run many seeds in worker processes");
  AddSweep(sweep, flags);
  CLI::App* score = top->add_subcommand(
      "score", "Test how many planted bugs the swarm finds");
  AddScore(score, flags);
  CLI::App* doctor = top->add_subcommand(
      "doctor", "Check that this build gives reliable verdicts");
  doctor->add_flag("--deep", flags->doctor.deep,
                   "Also compare the digests of all compilers");
  CLI::App* corpus = top->add_subcommand(
      "corpus", "Keep regressions and seeds, and run them again");
  AddCorpus(corpus, flags);
  CLI::App* bisect =
      top->add_subcommand("bisect", "Find the commit that broke a scenario");
  AddBisect(bisect, flags);
  for (CLI::App* app : {sweep, score, doctor, corpus, bisect}) add_common(app);
}

bool SettleCampaign(CampaignFlags* flags, std::string* complaint) {
  using settings::Dimension;
  SweepOptions* sweep = &flags->sweep;
  if (!Quantity("--for", flags->duration, Dimension::kDuration, &sweep->real_ns,
                complaint) ||
      !Quantity("--for", flags->score_duration, Dimension::kDuration,
                &flags->score.real_ns, complaint) ||
      !Quantity("--run-limit", flags->run_limit, Dimension::kDuration,
                &sweep->run_ns, complaint) ||
      !Quantity("--worker-memory", flags->memory, Dimension::kSize,
                &sweep->worker_bytes, complaint)) {
    return false;
  }
  if (!flags->seed.empty()) {
    flags->corpus.seed = ParseSeed(flags->seed);
    flags->bisect.seed = flags->corpus.seed;
    if (!flags->corpus.seed) {
      *complaint = absl::StrCat("\"", flags->seed,
                                "\" is not a seed: give a number up to 2^64-1, "
                                "or 0x...");
      return false;
    }
  }
  return SettleSeeds(flags, complaint) && SettleResume(*sweep, complaint) &&
         SettleGuide(*sweep, complaint);
}

std::optional<int> RunCampaignCommand(const std::string& name,
                                      const CommonOptions& common,
                                      const CampaignFlags& flags) {
  if (name == "sweep") {
    const bool named = !flags.sweep.scenarios.empty() || flags.sweep.swarm.on;
    if (named == flags.sweep.resume.empty()) {
      return SweepScenarios(common, flags.sweep);
    }
    return Complain(
        named ? "--resume takes no scenarios" : "a sweep needs scenarios",
        "give scenarios or directories, or --swarm, or --resume RESULTS");
  }
  if (name == "score") return ScoreMutants(common, flags.score);
  if (name == "doctor") return Doctor(common, flags.doctor);
  if (name == "corpus") return CorpusTool(common, flags.corpus);
  if (name == "bisect") return Bisect(common, flags.bisect);
  return std::nullopt;
}

}  // namespace wringer::cli

#include "sim/campaign/score/score_board.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "engine/base/marks.h"

namespace wringer::sim {
namespace {

struct MutantModelPrefix {
  Slice prefix;
  const char* model;
};
constexpr MutantModelPrefix kMutantModelPrefixes[] = {
    {"single_", "single"},         {"pb_", "primary_backup"},
    {"config_", "primary_backup"}, {"raft_", "raft"},
    {"snapshot_", "raft"},         {"quorum_", "quorum"},
    {"dots_", "quorum"},           {"shard_", "raft"},
};

bool ReachedMutant(const RunRecord& record) {
  for (const auto& [name, count] : record.mutants) {
    if (count > 0) return true;
  }
  // The counters of a run that died are lost. Assume that the mutant was
  // reached, because it is the most likely cause.
  return record.signature.rule == "engine/crash" ||
         record.signature.rule == "engine/hang" ||
         record.signature.rule == "engine/memory";
}

// The smallest value that is at least as great as `percent` of the values.
template <typename T>
T Percentile(std::vector<T> values, std::size_t percent) {
  if (values.empty()) return 0;
  absl::c_sort(values);
  const std::size_t rank = (values.size() * percent + 99) / 100;
  return values[std::max<std::size_t>(rank, 1) - 1];
}

}  // namespace

std::string ModelOf(Mutant mutant) {
  for (const MutantModelPrefix& home : kMutantModelPrefixes) {
    if (absl::StartsWith(Info(mutant).name, home.prefix)) return home.model;
  }
  return "";
}

void ScoreBoard::AddCleanRun(const std::string& model, std::uint64_t seed,
                             RunRecord record) {
  clean_runs_by_model_[model].insert_or_assign(seed, std::move(record));
  for (const auto& [mutant, runs] : runs_by_mutant_)
    NoteDetection(mutant, seed);
}

void ScoreBoard::AddMutantRun(std::size_t mutant, std::uint64_t seed,
                              RunRecord record) {
  runs_by_mutant_[mutant].insert_or_assign(seed, std::move(record));
  NoteDetection(mutant, seed);
}

const RunRecord* ScoreBoard::FindCleanRun(std::size_t mutant,
                                          std::uint64_t seed) const {
  const auto model = clean_runs_by_model_.find(ModelOf(mutants_[mutant]));
  if (model == clean_runs_by_model_.end()) return nullptr;
  const auto record = model->second.find(seed);
  return record == model->second.end() ? nullptr : &record->second;
}

bool ScoreBoard::Detects(std::size_t mutant, std::uint64_t seed,
                         const RunRecord& record) const {
  const RunRecord* clean = FindCleanRun(mutant, seed);
  return clean != nullptr && clean->verdict == RunVerdict::kPassed &&
         record.verdict == RunVerdict::kFailed;
}

void ScoreBoard::NoteDetection(std::size_t mutant, std::uint64_t seed) {
  const std::map<std::uint64_t, RunRecord>& runs = runs_by_mutant_.at(mutant);
  const auto run = runs.find(seed);
  if (run != runs.end() && Detects(mutant, seed, run->second)) {
    detected_.insert(mutant);
  }
}

MutantScore ScoreBoard::ScoreOf(std::size_t mutant) const {
  MutantScore score;
  score.mutant = mutants_[mutant];
  const auto runs = runs_by_mutant_.find(mutant);
  if (runs == runs_by_mutant_.end()) return score;
  for (const auto& [seed, record] : runs->second) {
    const RunRecord* clean = FindCleanRun(mutant, seed);
    // Skip the seed if the command was interrupted before its clean run ended.
    if (clean == nullptr) continue;
    const bool detects = Detects(mutant, seed, record);
    const bool reached = ReachedMutant(record);
    const bool differs = detects || record.digest != clean->digest;
    ++score.runs;
    score.reached += reached ? 1 : 0;
    score.infected += reached && differs ? 1 : 0;
    score.detected += detects ? 1 : 0;
    score.simulated_ns += record.simulated_ns;
    if (!detects) continue;
    score.seed = seed;
    score.check = record.signature.rule;
    break;  // ignore later runs
  }
  return score;
}

DetectionCost ScoreBoard::MeasureDetectionCost() const {
  std::vector<std::uint64_t> runs;
  std::vector<std::int64_t> simulated;
  for (std::size_t i = 0; i < mutants_.size(); ++i) {
    const MutantScore score = ScoreOf(i);
    if (score.detected == 0) continue;
    runs.push_back(score.runs);
    simulated.push_back(score.simulated_ns);
  }
  return {Percentile(runs, 50), Percentile(runs, 95), Percentile(simulated, 50),
          Percentile(simulated, 95)};
}

std::uint64_t ScoreBoard::clean_runs() const {
  std::uint64_t count = 0;
  for (const auto& [model, runs] : clean_runs_by_model_) count += runs.size();
  return count;
}

std::vector<RunRecord> ScoreBoard::FalseAlarms() const {
  std::vector<RunRecord> alarms;
  for (const auto& [model, runs] : clean_runs_by_model_) {
    for (const auto& [seed, record] : runs) {
      if (record.verdict != RunVerdict::kFailed) continue;
      alarms.push_back(record);
      alarms.back().scenario = model;
      alarms.back().seed = seed;
    }
  }
  return alarms;
}

std::uint64_t ScoreBoard::clean_inconclusive() const {
  std::uint64_t count = 0;
  for (const auto& [model, runs] : clean_runs_by_model_) {
    for (const auto& [seed, record] : runs) {
      const bool open = record.verdict == RunVerdict::kInconclusive ||
                        !record.untested.empty();
      count += open ? 1 : 0;
    }
  }
  return count;
}

Slice StageName(const MutantScore& score) {
  if (score.detected > 0) return "detected";
  if (score.infected > 0) return "infected";
  return score.reached > 0 ? "reached" : "not reached";
}

}  // namespace wringer::sim
